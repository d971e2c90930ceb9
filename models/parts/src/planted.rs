//! Bugs planted on purpose.

/// Plants a bug in a model: runs a statement if the model has that bug and an optional condition holds.
///
/// ```text
/// let mut can_vote = voted_for.is_none_or(|candidate| candidate == from);
/// mutate!(self, VotesAgain => can_vote = true);
/// mutate!(self, LearnerRefuses if !is_voter => can_vote = false);
/// ```
///
/// The first argument is a value with a field `bug: Option<Bug>`. The bugs, separated by `|`, are variants of the `Bug`
/// in scope.
///
/// Deleting all lines with this macro must leave the correct model. So state the rule first, and change its result on
/// the next line. A bug that omits a step returns before it. Code that does not fit on the line goes into a function.
#[doc(hidden)]
#[macro_export]
macro_rules! mutate {
    ($model:expr, $($bug:ident)|+ $(if $condition:expr)? => $change:expr) => {
        if matches!($model.bug, Some($(Bug::$bug)|+)) $(&& $condition)? {
            $change;
        }
    };
}
