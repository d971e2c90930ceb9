//! Bugs planted on purpose.

use std::fmt;
use std::marker::PhantomData;

/// Plants a bug in production code: runs a statement if that bug is planted and an optional condition holds.
///
/// ```text
/// let mut can_vote = self.voted_for.is_none_or(|candidate| candidate == from);
/// mutate!(self.config, VotesAgain => can_vote = true);
/// mutate!(self.config, LearnerRefuses if !self.members().is_voter(self.config.id) => can_vote = false);
/// ```
///
/// The first argument is a value with a field `planted`, or `in` and a [`Planted`]. The bugs, separated by `|`, are
/// variants of the `Bug` in scope.
///
/// Deleting all lines with this macro must leave the correct program. So state the rule first, and change its result on
/// the next line. A bug that omits a step returns before it. Code that does not fit on the line goes into a function.
///
/// Without the feature `mutants`, [`Planted::is`] is always false: the statement is type-checked and optimised away.
#[cfg_attr(not(threads), doc(hidden), macro_export)]
macro_rules! mutate {
    (in $planted:expr, $($bug:ident)|+ $(if $condition:expr)? => $change:expr) => {
        if ($($planted.is(Bug::$bug))||+) $(&& $condition)? {
            $change;
        }
    };
    ($owner:expr, $($rest:tt)+) => {
        mutate!(in $owner.planted, $($rest)+)
    };
}

/// The bug that is planted in a core, if any. Without the feature `mutants` there is none, and it takes no
/// space.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Planted<B> {
    #[cfg(feature = "mutants")]
    bug: Option<B>,
    of: PhantomData<B>,
}

impl<B> Planted<B> {
    /// Returns the absence of a bug.
    pub const fn none() -> Self {
        Self {
            #[cfg(feature = "mutants")]
            bug: None,
            of: PhantomData,
        }
    }

    /// Plants a bug.
    #[cfg(feature = "mutants")]
    pub const fn some(bug: B) -> Self {
        Self { bug: Some(bug), of: PhantomData }
    }

    /// Returns whether no bug is planted.
    ///
    /// Only then does a core check its invariants, and ignore the messages that would break them. So a mutant runs on
    /// until a link reports the evidence that it names.
    #[inline]
    pub const fn is_none(&self) -> bool {
        #[cfg(feature = "mutants")]
        return self.bug.is_none();
        #[cfg(not(feature = "mutants"))]
        true
    }
}

impl<B: Copy + PartialEq> Planted<B> {
    /// Returns whether this bug is planted.
    #[inline]
    pub fn is(&self, bug: B) -> bool {
        #[cfg(feature = "mutants")]
        return self.bug == Some(bug);
        #[cfg(not(feature = "mutants"))]
        {
            let _ = bug;
            false
        }
    }
}

impl<B> Default for Planted<B> {
    fn default() -> Self {
        Self::none()
    }
}

impl<B: fmt::Debug> fmt::Debug for Planted<B> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        #[cfg(feature = "mutants")]
        return self.bug.fmt(f);
        #[cfg(not(feature = "mutants"))]
        f.write_str("None")
    }
}
