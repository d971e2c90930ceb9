//! Broken models that must fail `check!` with its default settings, each with a correct twin.

use crate::machine::Machine;
use proofmark_test_support::reports::failure;
use proofmark_testing::stateright::{Model, Property};
use proofmark_testing::vocabulary::{Adapted, Checkable, Describe, Value};
use proofmark_testing::{Config, check, checker, drive};
use std::hash::{Hash, Hasher};

/// A client sends a request, and the server may turn it away. Each step takes a tick, and the boundary limits the ticks.
fn retries(counts_refusals: bool) -> Machine<Request, &'static str> {
    let actions = |state: &Request| match state {
        Request { is_served: true, .. } => Vec::new(),
        Request { refusals: ..2, .. } => vec!["serve", "refuse"],
        _ => vec!["serve"],
    };
    let next = move |state: &Request, action| {
        let refusals = state.refusals + u8::from(action == "refuse" && counts_refusals);
        Some(Request { clock: state.clock + 1, refusals, is_served: action == "serve" })
    };
    Machine::new(actions, next).within(|state| state.clock <= 20).eventually("served", |_, state| state.is_served)
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Request {
    clock: u32,
    refusals: u8,
    is_served: bool,
}

/// The server forgets to count its refusals, so it can refuse for ever while the clock ticks.
#[test]
#[should_panic(expected = "partly-tested:served")]
fn broken_livelock_while_the_clock_ticks() {
    check!(retries(false));
}

#[test]
fn correct_retries_end() {
    check!(retries(true));
}

/// Two threads take two locks. The state has the number of steps that each has taken.
struct Locks {
    orders: [[usize; 2]; 2],
}

impl Model for Locks {
    type State = [usize; 2];
    type Action = usize;

    fn init_states(&self) -> Vec<[usize; 2]> {
        vec![[0, 0]]
    }

    fn actions(&self, _: &[usize; 2], actions: &mut Vec<usize>) {
        actions.extend([0, 1]);
    }

    fn next_state(&self, steps: &[usize; 2], thread: usize) -> Option<[usize; 2]> {
        let other = 1 - thread;
        let held = &self.orders[other][..steps[other] % 3];
        let is_blocked = self.orders[thread].get(steps[thread]).is_some_and(|lock| held.contains(lock));
        let mut next = *steps;
        next[thread] += 1;
        (steps[thread] < 3 && !is_blocked).then_some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("mutual exclusion", |_, steps| *steps != [2, 2])]
    }
}

impl Describe for Locks {
    fn action_kinds(&self) -> &'static [&'static str] {
        &["Step"]
    }

    fn action_kind(&self, _: &usize) -> usize {
        0
    }

    fn action_in_words(&self, thread: &usize) -> String {
        format!("thread {thread} takes a step")
    }

    fn value(&self, steps: &[usize; 2]) -> Value {
        Value::Text(format!("{steps:?}"))
    }

    fn forbids_deadlock(&self) -> bool {
        true
    }

    fn may_end(&self, steps: &[usize; 2]) -> bool {
        *steps == [3, 3]
    }
}

/// A helper that all tests of a project share.
fn verify<M: Describe>(model: M) {
    check!(model, Config::new().max_states(1_000_000));
}

/// The threads take the locks in opposite orders, and the model forbids deadlocks.
#[test]
#[should_panic(expected = "violates `deadlock`")]
fn broken_deadlock_behind_a_generic_helper() {
    verify(Locks { orders: [[0, 1], [1, 0]] });
}

#[test]
fn correct_locks_behind_a_generic_helper() {
    verify(Locks { orders: [[0, 1], [0, 1]] });
}

#[test]
fn a_helper_that_would_drop_the_rule_is_refused() {
    fn refusals<M: Checkable>(model: impl Fn() -> M) -> [String; 3] {
        [
            failure(|| check!(model())),
            failure(|| drop(checker!(model()))),
            failure(|| drop(drive!(model()).create(|_| Ok(())))),
        ]
    }

    let of_described = refusals(|| Locks { orders: [[0, 1], [1, 0]] });
    let of_adapted = refusals(|| Adapted::new(delivery(true)).ends_only_if(|_| false));
    for message in of_described.into_iter().chain(of_adapted) {
        assert!(message.contains("Make the function require `M: Describe`"), "{message}");
    }
}

#[test]
fn a_helper_for_plain_models_needs_no_description() {
    fn verify(model: impl Checkable) {
        check!(model);
    }

    verify(delivery(true));
}

/// Three producers fill a log. It is compacted when each has written half of its entries.
fn compacted_log(loses_an_entry: bool) -> Machine<Written, usize> {
    const ENTRIES: u8 = 40;
    const COMPACT: usize = 3;
    let next = move |state: &Written, action| {
        let mut next = state.clone();
        match action {
            COMPACT if state.counts == [ENTRIES / 2; 3] => next.has_lost |= loses_an_entry,
            producer @ 0..COMPACT if state.counts[producer] < ENTRIES => next.counts[producer] += 1,
            _ => return None,
        }
        Some(next)
    };
    Machine::new(|_| (0..=COMPACT).collect(), next).always("nothing is lost", |_, state| !state.has_lost)
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Written {
    counts: [u8; 3],
    /// This field was added after `Hash` had been written.
    has_lost: bool,
}

impl Hash for Written {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.counts.hash(hasher);
    }
}

/// The model has 69,000 states, more than the sample of a search by fingerprints. Its `Hash` omits the field that shows the bug.
#[test]
#[should_panic(expected = "violates `nothing is lost`")]
fn broken_hash_omits_a_field() {
    check!(compacted_log(true));
}

#[test]
fn correct_compacted_log() {
    check!(compacted_log(false));
}

/// A message is delivered, and may be delivered again before its acknowledgement arrives.
fn delivery(removes_duplicates: bool) -> Machine<Inbox, &'static str> {
    let actions = |state: &Inbox| match state {
        Inbox { is_acknowledged: true, .. } => Vec::new(),
        Inbox { is_seen: true, .. } => vec!["deliver", "acknowledge"],
        _ => vec!["deliver"],
    };
    let next = move |state: &Inbox, action| match action {
        "acknowledge" => Some(Inbox { is_acknowledged: true, ..*state }),
        _ if state.is_seen && removes_duplicates => Some(state.clone()),
        _ => Some(Inbox { is_seen: true, times_applied: state.times_applied + 1, ..*state }),
    };
    Machine::new(actions, next).always("at most once", |_, state| state.times_applied <= 1)
}

#[derive(Clone, Debug, Default)]
struct Inbox {
    is_seen: bool,
    is_acknowledged: bool,
    /// A history variable. `Hash` and `==` omit it, to keep the model small.
    times_applied: u8,
}

impl PartialEq for Inbox {
    fn eq(&self, other: &Self) -> bool {
        (self.is_seen, self.is_acknowledged) == (other.is_seen, other.is_acknowledged)
    }
}

impl Hash for Inbox {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (self.is_seen, self.is_acknowledged).hash(hasher);
    }
}

/// A duplicate is applied twice. The checker generates that state, and merges it with one that keeps the property.
#[test]
#[should_panic(expected = "violates `at most once`")]
fn broken_property_reads_a_field_that_eq_omits() {
    check!(delivery(false));
}

#[test]
fn correct_delivery() {
    check!(delivery(true));
}
