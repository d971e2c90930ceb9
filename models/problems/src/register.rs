//! The linearizable register: Herlihy and Wing, *Linearizability: A Correctness Condition for Concurrent Objects*
//! (1990). Each put, compare-and-set and get takes effect at one instant between its invocation and its response.
//!
//! A put or a compare-and-set is one step, at its linearization point. A get has a step for its invocation and one for
//! its response, and returns a value that the register had between the two. The state keeps the history of writes for
//! that. The model omits the invocations and responses of writes, and a compare-and-set that fails, since it changes
//! nothing. Writes and gets have budgets.

use super::replicated_log::{MOST_SERVERS as MOST_CLIENTS, MOST_VALUES as MOST_WRITES, Prefix};
use proofmark_model_parts::declare::number;
use proofmark_model_parts::{each, guarded, guards, kinds};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{
    Bound, BoundRow, Catalogued, Clause, Constant, ConstantError, Constants, Counts, Describe, Model, Mutant, Property,
    Scene, Temporal, Value,
};

const EARLIER_WRITES_KEPT: &str = "writes that precede a get are never lost";
const WRITE_CAN_OVERLAP_GET: &str = "a write can overlap a get";
const CAS_EXPECTS_VALUE: &str = "a compare-and-set succeeds only on the expected value";

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct Register {
    /// Number of clients.
    pub clients: usize,
    /// Number of values that can be written.
    pub values: u8,
    /// Maximum number of writes.
    pub writes: usize,
    /// Maximum number of gets.
    pub gets: u8,
    /// The bug.
    pub bug: Option<Bug>,
}

/// The variables.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct State {
    /// History of writes; the last is the register's value.
    pub written: Prefix,
    /// Length of the history when each client's pending get began, if any.
    pub getting: [Option<u8>; MOST_CLIENTS],
    /// Number of gets that have begun.
    pub begun: u8,
}

/// The actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A client writes a value.
    Put(usize, u8),
    /// A client writes the second value, if the register has the first.
    CompareAndSet(usize, u8, u8),
    /// A client's get begins.
    BeginGet(usize),
    /// A client's get returns the register's value after this number of writes.
    EndGet(usize, u8),
    /// A client abandons its get.
    AbandonGet(usize),
}

guards! {
    Register:
    /// The register has the expected value.
    Expected = "expected",
    /// The get reflects all writes that preceded its invocation.
    NoOlder = "no-older",
    /// The get reflects only writes that have happened.
    Written = "written",
}

impl Register {
    /// Creates the specification for a refinement, with the largest possible budgets.
    pub const fn of(clients: usize, values: u8) -> Self {
        Self { clients, values, writes: MOST_WRITES, gets: u8::MAX, bug: None }
    }

    fn write(&self, s: &mut State, value: u8) {
        s.written = match self.bug {
            Some(Bug::LosesAWrite) if !s.written.is_empty() => s.written.iter().take(s.written.len() - 1).collect(),
            _ => s.written.with(value),
        };
    }

    fn compare_and_set(&self, s: &mut State, expected: u8, value: u8) -> Result<(), Guard> {
        self.require(s.value() == Some(expected), Guard::Expected)?;
        self.write(s, value);
        Ok(())
    }

    fn begin_get(s: &mut State, client: usize) {
        s.getting[client] = Some(s.written.len() as u8);
        s.begun += 1;
    }

    fn end_get(&self, s: &mut State, client: usize, shown: u8) -> Result<(), Guard> {
        self.require(s.getting[client].is_some_and(|began| shown >= began), Guard::NoOlder)?;
        self.require(usize::from(shown) <= s.written.len(), Guard::Written)?;
        s.getting[client] = None;
        Ok(())
    }

    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        let mut after = *s;
        match action {
            Action::Put(_, value) => self.write(&mut after, value),
            Action::CompareAndSet(_, expected, value) => self.compare_and_set(&mut after, expected, value)?,
            Action::BeginGet(client) => Self::begin_get(&mut after, client),
            Action::EndGet(client, shown) => self.end_get(&mut after, client, shown)?,
            Action::AbandonGet(client) => after.getting[client] = None,
        }
        Ok(after)
    }
}

impl State {
    /// The register's value: none before the first write.
    fn value(&self) -> Option<u8> {
        self.written.get(self.written.len().checked_sub(1)?)
    }
}

impl Model for Register {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        let is_blocked = self.bug == Some(Bug::GetBlocksWrites) && s.getting.iter().any(Option::is_some);
        for client in 0..self.clients {
            if s.getting[client].is_some() {
                actions.extend((0..=self.writes as u8).map(|shown| Action::EndGet(client, shown)));
                actions.push(Action::AbandonGet(client));
            } else if s.begun < self.gets {
                actions.push(Action::BeginGet(client));
            }
            if s.written.len() < self.writes && !is_blocked {
                let values = || 0..self.values;
                actions.extend(values().map(|value| Action::Put(client, value)));
                let pairs = values().flat_map(|expected| values().map(move |value| (expected, value)));
                actions.extend(pairs.map(|(expected, value)| Action::CompareAndSet(client, expected, value)));
            }
        }
    }

    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(EARLIER_WRITES_KEPT, stays_written),
            Property::sometimes("the maximum number of writes is reachable", |m: &Self, s: &State| {
                s.written.len() == m.writes
            }),
            Property::sometimes(WRITE_CAN_OVERLAP_GET, |m: &Self, s: &State| {
                s.getting[..m.clients].iter().flatten().any(|&began| usize::from(began) < s.written.len())
            }),
        ]
    }
}

fn stays_written(m: &Register, s: &State) -> bool {
    (0..m.clients).all(|client| client_keeps(s, client))
}

fn client_keeps(s: &State, client: usize) -> bool {
    s.getting[client].is_none_or(|began| usize::from(began) <= s.written.len())
}

/// A get returns the register's value at some instant between its invocation and its response.
fn gets_are_linearizable(_: &Register, before: &State, action: &Action, _: &State) -> bool {
    match *action {
        Action::EndGet(client, shown) => {
            let began = before.getting[client].unwrap_or(u8::MAX);
            (usize::from(began)..=before.written.len()).contains(&usize::from(shown))
        }
        _ => true,
    }
}

fn sets_what_was_compared(_: &Register, before: &State, action: &Action, _: &State) -> bool {
    match *action {
        Action::CompareAndSet(_, expected, _) => before.written.iter().last() == Some(expected),
        _ => true,
    }
}

fn only_grows(_: &Register, before: &State, _: &Action, after: &State) -> bool {
    before.written.is_prefix_of(&after.written)
}

impl Describe for Register {
    kinds! { Action: Put, CompareAndSet, BeginGet, EndGet, AbandonGet }

    fn action_in_words(&self, action: &Action) -> String {
        match action {
            Action::Put(client, value) => format!("client {client} puts value {value}"),
            Action::CompareAndSet(client, expected, value) => {
                format!("client {client} sets value {value} in place of value {expected}")
            }
            Action::BeginGet(client) => format!("client {client} begins to get"),
            Action::EndGet(client, shown) => format!("client {client} gets what is there after {shown} writes"),
            Action::AbandonGet(client) => format!("client {client} is never told what it wanted to get"),
        }
    }

    fn processes(&self) -> Vec<String> {
        (0..self.clients).map(|client| format!("client {client}")).collect()
    }

    fn scene(&self, _: &State, action: &Action, _: &State) -> Scene {
        let (Action::Put(client, _)
        | Action::CompareAndSet(client, ..)
        | Action::BeginGet(client)
        | Action::EndGet(client, _)
        | Action::AbandonGet(client)) = *action;
        Scene::at(client)
    }

    fn clauses(&self, claim: &str, s: &State) -> Vec<Clause> {
        match claim {
            EARLIER_WRITES_KEPT => each(self.clients, |client| {
                (format!("no write that precedes the get of client {client} is lost"), client_keeps(s, client))
            }),
            _ => Vec::new(),
        }
    }

    fn value(&self, s: &State) -> Value {
        Value::record([
            ("written", Value::list(s.written.iter())),
            ("getting", Value::list(s.getting[..self.clients].iter().copied())),
            ("begun", s.begun.into()),
        ])
    }

    guarded!();

    fn temporal(&self) -> Vec<Temporal<Self>> {
        vec![
            Temporal::step("gets are linearizable", gets_are_linearizable),
            Temporal::step(CAS_EXPECTS_VALUE, sets_what_was_compared),
            Temporal::step("the history of writes is append-only", only_grows),
        ]
    }
}

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A write removes the previous one from the history.
    LosesAWrite,
    /// No write is possible during a get.
    GetBlocksWrites,
}

impl Catalogued for Register {
    type Bug = Bug;

    const NAME: &'static str = "register";
    const ABOUT: &'static str = "The register (Herlihy and Wing): put, get and compare-and-set behave as one atomic \
                                 object.";
    const MUTANTS: &'static [Mutant<Bug>] = &[
        Mutant::new("loses-a-write", Bug::LosesAWrite)
            .killed_by(EARLIER_WRITES_KEPT)
            .lesson("a write that has taken effect must not be undone"),
        Mutant::new("drop-expected", Bug::Drop(Guard::Expected))
            .killed_by(CAS_EXPECTS_VALUE)
            .lesson("a compare-and-set must compare and write atomically"),
        Mutant::new("drop-no-older", Bug::Drop(Guard::NoOlder))
            .killed_by("gets are linearizable")
            .lesson("a get must reflect every write that took effect before it began"),
        Mutant::new("drop-written", Bug::Drop(Guard::Written))
            .killed_by("gets are linearizable")
            .lesson("a get must not return a value that has not been written"),
        Mutant::new("get-blocks-writes", Bug::GetBlocksWrites)
            .killed_by(WRITE_CAN_OVERLAP_GET)
            .lesson("linearizability must allow operations to overlap"),
    ];

    fn constants() -> Vec<Constant> {
        vec![
            number("clients", 1, 3, "how many clients there are"),
            number("values", 1, 3, "how many values can be written"),
            number("writes", 1, 4, "how many writes there are at most"),
            number("gets", 1, 4, "how many gets begin at most"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let small = |name| u8::try_from(constants.number(name)).unwrap_or(u8::MAX);
        let clients = constants.number("clients");
        Ok(Self { clients, values: small("values"), writes: constants.number("writes"), gets: small("gets"), bug })
    }
}

/// Returns the model as a row of a registry.
#[inline]
pub fn row() -> ModelEntry {
    ModelEntry::of::<Register>()
}

const DEFAULTS: &str = "clients=2 values=2 writes=2 gets=2";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .counts(Counts { generated: 787, distinct: 134, depth: 7 })
        .about("two clients, two values, two writes"),
    BoundRow::new("three")
        .set("clients=3 writes=3 gets=3")
        .counts(Counts { generated: 22_885, distinct: 2_176, depth: 10 })
        .about("three clients"),
];
