//! The lock table with a choice of fairness: strict order, or overtaking until a waiter's time is up (rules 10 to 13).
//!
//! There is no clock. The time of a queue's head may be up at any moment, and by weak fairness it is at some moment.

mod catalogue;

use super::properties::{self, Table};
use super::{Action, LockTable, Mode, State, Waiters, scene};
use proofmark_vocabulary::{Clause, Describe, Model, Picture, Property, Scene, Temporal, Value};
use std::fmt;

/// The constants of [`LockTable`], and the order of grants.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct FairTable {
    /// The other constants, and the bug.
    pub rules: LockTable,
    /// Whether fairness is eventual. If not, states and steps are exactly those of `rules`.
    pub eventual: bool,
}

/// The actions of [`FairTable`].
#[derive(Clone, Copy, Eq)]
#[non_exhaustive]
pub enum Step {
    /// Rules 1 to 8.
    Table(Action),
    /// Rule 12: a woken waiter tries to take its key.
    Retry(usize),
    /// Rule 13: a waiter reaches its time limit, and may no longer be overtaken.
    Expire(usize),
    /// Rule 5, by an owner that waits for another key. Rule 5 allows this, but a blocked thread never does it, so
    /// fairness must not demand it. Fairness sees only actions, hence the variant. It equals [`Action::Release`].
    #[doc(hidden)]
    BlockedRelease(usize, usize),
}

impl FairTable {
    /// Returns the model with these constants.
    pub const fn of(rules: LockTable, eventual: bool) -> Self {
        Self { rules, eventual }
    }

    /// Rule 10: an owner that joins the queue will have to retry.
    fn take(&self, s: &State, action: Action) -> Option<State> {
        let mut after = self.rules.next_state(s, action)?;
        if self.eventual
            && let Action::Request(o, k, _) = action
        {
            after.waiters[k] = after.waiters[k].with_retries(o);
        }
        Some(after)
    }

    /// Rule 12: a woken head serves the key. For any other owner this changes nothing, like a spurious wakeup.
    fn retry(&self, s: &State, o: usize) -> State {
        let Some(k) = key_headed_by(s, o).filter(|&k| s.waiters[k].is_woken()) else { return *s };
        let mut awake = *s;
        awake.waiters[k] = s.waiters[k].with_woken(false);
        self.rules.heal(&self.rules.grant_while(&awake, k, |_| true))
    }

    /// Rule 13: the head becomes due. Other waiters need no timer, since the head has waited longest.
    fn expire(s: &State, o: usize) -> State {
        let mut after = *s;
        if let Some(k) = key_headed_by(s, o) {
            after.waiters[k] = s.waiters[k].with_due(true);
        }
        after
    }
}

impl Step {
    /// Returns the action of [`LockTable`], if it is one.
    pub const fn action(self) -> Option<Action> {
        match self {
            Step::Table(action) => Some(action),
            Step::BlockedRelease(o, k) => Some(Action::Release(o, k)),
            Step::Retry(_) | Step::Expire(_) => None,
        }
    }
}

/// Equates both forms of a release, so that a refinement mapping need not know whether its owner waits.
impl PartialEq for Step {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Step::Retry(o), Step::Retry(p)) | (Step::Expire(o), Step::Expire(p)) => o == p,
            _ => self.action().is_some() && self.action() == other.action(),
        }
    }
}

impl From<Action> for Step {
    fn from(action: Action) -> Self {
        Step::Table(action)
    }
}

/// Omits `Table`, so that an action has the same name in both models.
impl fmt::Debug for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Step::Table(action) => action.fmt(f),
            Step::BlockedRelease(o, k) => Action::Release(*o, *k).fmt(f),
            Step::Retry(o) => f.debug_tuple("Retry").field(o).finish(),
            Step::Expire(o) => f.debug_tuple("Expire").field(o).finish(),
        }
    }
}

impl Table for FairTable {
    fn rules(&self) -> &LockTable {
        &self.rules
    }

    fn is_eventual(&self) -> bool {
        self.eventual
    }
}

impl Model for FairTable {
    type State = State;
    type Action = Step;

    fn init_states(&self) -> Vec<State> {
        self.rules.init_states()
    }

    fn actions(&self, s: &State, steps: &mut Vec<Step>) {
        self.rules.list_actions(s, |action| match action {
            Action::Release(o, k) if s.asking.contains(o) => steps.push(Step::BlockedRelease(o, k)),
            _ => steps.push(Step::Table(action)),
        });
        if self.eventual {
            steps.extend((0..self.rules.owners).flat_map(|o| [Step::Retry(o), Step::Expire(o)]));
        }
    }

    #[inline]
    fn next_state(&self, s: &State, step: Step) -> Option<State> {
        match step {
            Step::Table(action) => self.take(s, action),
            Step::BlockedRelease(o, k) => self.take(s, Action::Release(o, k)),
            Step::Retry(o) => Some(self.retry(s, o)),
            Step::Expire(o) => Some(Self::expire(s, o)),
        }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let mut properties = properties::of_states(&self.rules);
        if self.eventual && self.rules.modes.contains(&Mode::Exclusive) {
            properties.push(properties::of_overtaking());
        }
        properties
    }
}

impl Describe for FairTable {
    fn action_kinds(&self) -> &'static [&'static str] {
        if self.eventual { &KINDS } else { self.rules.action_kinds() }
    }

    fn switched_off(&self) -> Vec<&'static str> {
        self.rules.switched_off()
    }

    fn action_kind(&self, step: &Step) -> usize {
        match step {
            Step::Table(action) => self.rules.action_kind(action),
            Step::BlockedRelease(o, k) => self.rules.action_kind(&Action::Release(*o, *k)),
            Step::Retry(_) => KINDS.len() - 2,
            Step::Expire(_) => KINDS.len() - 1,
        }
    }

    fn action_in_words(&self, step: &Step) -> String {
        match step {
            Step::Table(action) => self.rules.action_in_words(action),
            Step::BlockedRelease(o, k) => self.rules.action_in_words(&Action::Release(*o, *k)),
            Step::Retry(o) => format!("owner {o} wakes up and retries"),
            Step::Expire(o) => format!("owner {o} may no longer be overtaken"),
        }
    }

    fn value(&self, s: &State) -> Value {
        let heads =
            |is: fn(Waiters) -> bool| Value::set(s.waiters.into_iter().filter(|&w| is(w)).filter_map(Waiters::head));
        let mut value = self.rules.value(s);
        if self.eventual
            && let Value::Record(fields) = &mut value
        {
            fields.extend([("woken".to_owned(), heads(Waiters::is_woken)), ("due".to_owned(), heads(Waiters::is_due))]);
        }
        value
    }

    fn canonical(&self, s: &State) -> Option<State> {
        self.rules.canonical(s)
    }

    fn guards(&self) -> &'static [&'static str] {
        self.rules.guards()
    }

    fn guard_says(&self, guard: &str) -> Option<&'static str> {
        self.rules.guard_says(guard)
    }

    fn refusal(&self, s: &State, step: &Step) -> Option<&'static str> {
        self.rules.refusal(s, &step.action()?)
    }

    fn file(&self) -> Option<&'static str> {
        self.rules.file()
    }

    fn processes(&self) -> Vec<String> {
        self.rules.processes()
    }

    fn scene(&self, before: &State, step: &Step, after: &State) -> Scene {
        match *step {
            Step::Table(action) => self.rules.scene(before, &action, after),
            Step::BlockedRelease(o, k) => self.rules.scene(before, &Action::Release(o, k), after),
            Step::Retry(o) | Step::Expire(o) => {
                Scene { sent: scene::grants(&self.rules, before, after), ..Scene::at(o) }
            }
        }
    }

    fn clauses(&self, claim: &str, s: &State) -> Vec<Clause> {
        self.rules.clauses(claim, s)
    }

    fn picture(&self, s: &State) -> Option<Picture> {
        self.rules.picture(s)
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        properties::temporal(self)
    }
}

/// Returns the key in whose queue the owner is the head.
fn key_headed_by(s: &State, o: usize) -> Option<usize> {
    s.waiters.iter().position(|waiters| waiters.head() == Some(o))
}

/// A writer is woken only when the key has no holder, so a holder next to it has overtaken it.
pub(super) fn woken_in_vain(m: &FairTable, s: &State) -> bool {
    s.waiters.iter().enumerate().any(|(k, waiters)| {
        let writes = waiters.head().and_then(|o| waiters.mode_of(o)) == Some(Mode::Exclusive);
        writes && waiters.is_woken() && m.rules.holders(s, k).next().is_some()
    })
}

const KINDS: [&str; 12] = [
    "Request",
    "Try",
    "Upgrade",
    "Downgrade",
    "Release",
    "Learn",
    "Cancel",
    "TimeOut",
    "Victim",
    "Die",
    "Retry",
    "Expire",
];
