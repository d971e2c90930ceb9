//! Users' own models, which may be non-deterministic.

use super::decide::Key;
use super::prefix::{Effort, Prefix, first_violation};
use super::{Step, process_order, validate, with_steps};
use crate::{CheckResult, HistoryError, Limits, Operation, RecordedHistory, Sequential, evidence};
use std::hash::Hash;

/// The sequential specification of each key, for [`check_with`].
///
/// This counter may lose an increment, but never invents one:
///
/// ```
/// use proofmark_history::objects::{Specification, check_with};
/// use proofmark_history::{Limits, Operation, Outcome, RecordedHistory, Validity};
///
/// struct LossyCounter;
///
/// #[derive(Clone)]
/// enum Action {
///     Increment,
///     Read(i64),
/// }
///
/// impl Specification for LossyCounter {
///     type State = i64;
///     type Action = Action;
///
///     fn initial(&self) -> i64 {
///         0
///     }
///
///     fn action(&self, operation: &Operation) -> Result<Option<Action>, String> {
///         Ok(match (operation.function(), operation.outcome()) {
///             ("increment", Outcome::Ok | Outcome::Info) => Some(Action::Increment),
///             ("read", Outcome::Ok) => Some(Action::Read(operation.output().as_int().ok_or("expected an integer")?)),
///             ("increment" | "read", _) => None,
///             _ => return Err("expected `increment` or `read`".into()),
///         })
///     }
///
///     fn step(&self, &count: &i64, action: &Action) -> impl IntoIterator<Item = i64> {
///         match *action {
///             Action::Increment => vec![count, count + 1],
///             Action::Read(seen) if seen == count => vec![count],
///             Action::Read(_) => vec![],
///         }
///     }
/// }
///
/// for (seen, expected) in [(0, Validity::Valid), (1, Validity::Valid), (2, Validity::Violated)] {
///     let history = RecordedHistory::parse(&format!(
///         "{{:process 0, :type :invoke, :f :increment}} {{:process 0, :type :ok, :f :increment}}
///          {{:process 1, :type :invoke, :f :read}} {{:process 1, :type :ok, :f :read, :value {seen}}}"
///     ))?;
///     assert_eq!(check_with(&history, &LossyCounter, &Limits::default())?.validity(), expected);
/// }
/// # Ok::<(), proofmark_history::HistoryError>(())
/// ```
pub trait Specification: Sync {
    /// State of one key.
    type State: Clone + Ord + Hash;
    /// An operation together with its result.
    type Action: Clone + Sync;

    /// Returns the state before the first operation.
    fn initial(&self) -> Self::State;

    /// Returns the meaning of an operation, or `None` if it has no effect and shows nothing, as most failed ones.
    ///
    /// An action takes effect between the operation's invocation and its completion. If the outcome is
    /// [`Info`](crate::Outcome::Info), it takes effect at any later time or never, and must allow every result.
    /// This method is called more than once for an operation, and must return the same each time.
    ///
    /// # Errors
    /// If the model does not understand the operation. The text says what it expects.
    fn action(&self, operation: &Operation) -> Result<Option<Self::Action>, String>;

    /// Returns every state that can follow an action, or none if its result is impossible. A deterministic model can
    /// return an `Option`.
    fn step(&self, state: &Self::State, action: &Self::Action) -> impl IntoIterator<Item = Self::State>;
}

/// Checks each key against your own model, as [`check`](super::check) does against a built-in one.
///
/// # Errors
/// If the model does not understand an operation.
pub fn check_with<S: Specification>(
    history: &RecordedHistory,
    specification: &S,
    limits: &Limits,
) -> Result<CheckResult, HistoryError> {
    validate(history, &|operation| specification.action(operation).map(drop).map_err(Into::into))?;
    let action = |index: usize| specification.action(&history.operations()[index]).ok().flatten();
    // An action cannot be separated from its result, so one that completes after a prefix keeps it.
    let decide = |prefix: &Prefix, indices: &[usize], effort: &Effort| {
        with_steps(indices, action, |steps| Key::new(prefix, steps, effort).check(&Subsets(specification)))
    };
    let by_positions = |indices: &[usize]| first_violation(history, indices, limits, &decide);
    let search = |history: &Prefix, steps: &[Step<S::Action>], budget| {
        process_order::search(history, &Subsets(specification), steps, budget, limits)
    };
    let result = process_order::check(history, &action, &by_positions, &search, limits);
    Ok(evidence::mark_if_vacuous(result, history, None))
}

/// The subset construction: a deterministic model whose state is the sorted set of the possible states.
struct Subsets<'a, S>(&'a S);

impl<S: Specification> Sequential for Subsets<'_, S> {
    type State = Vec<S::State>;
    type Operation = S::Action;
    type Response = ();

    fn initial(&self) -> Self::State {
        vec![self.0.initial()]
    }

    fn after(&self, states: &Self::State, action: &S::Action, _: Option<&()>) -> Option<Self::State> {
        let mut next: Vec<_> = states.iter().flat_map(|state| self.0.step(state, action)).collect();
        next.sort_unstable();
        next.dedup();
        (!next.is_empty()).then_some(next)
    }
}
