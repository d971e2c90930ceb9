//! Ownership: the specification of a service whose keys are spread over nodes. At most one node serves a key, and an
//! acknowledged write survives every handoff. Karger et al., *Consistent Hashing and Random Trees* (STOC 1997), assign
//! each key to one node; Adya et al., *Slicer* (OSDI 2016), move keys while they are in use.
//!
//! The model omits the placement of keys, the transfer of data between nodes, and reads, which
//! [`register`](super::register) specifies. An unacknowledged write may be lost. Write `w` writes key `w` modulo the
//! number of keys. Writes do not replace each other: a key must keep all of them.

use proofmark_model_parts::declare::number;
use proofmark_model_parts::{Few, each, guarded, guards, kinds};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{
    BitSet, Bound, BoundRow, Catalogued, Clause, Constant, ConstantError, Constants, Counts, Describe, Model, Mutant,
    Property, Scene, Temporal, Value,
};

const CAN_SERVE_ACKNOWLEDGED: &str = "a node can serve an acknowledged write";
const ONLY_OWNER_WRITES: &str = "only the owner of a key writes it";

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct Ownership {
    /// Number of nodes, at most eight.
    pub nodes: usize,
    /// Number of keys, at most [`MOST_KEYS`].
    pub keys: usize,
    /// Number of writes, at most eight.
    pub writes: usize,
    /// The bug.
    pub bug: Option<Bug>,
}

/// Maximum number of keys.
pub const MOST_KEYS: usize = 4;

/// The variables.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// The nodes that serve each key.
    pub serving: [Few; MOST_KEYS],
    /// The writes that their key's owner has, or that are in transit to its next owner.
    pub written: BitSet,
    /// The writes that have been acknowledged.
    pub acknowledged: BitSet,
}

/// The actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A node begins to serve a key.
    Take(usize, usize),
    /// A node stops serving a key.
    Yield(usize, usize),
    /// A node applies a write to a key that it serves.
    Write(usize, usize),
    /// The write is acknowledged to its client.
    Acknowledge(usize),
    /// A write is lost.
    Lose(usize),
}

guards! {
    Ownership, Never:
    /// No other node serves the key.
    NobodyServes = "nobody-serves",
    /// The node serves the key of the write.
    Serves = "serves",
    /// The write has been applied.
    Written = "written",
    /// The write has not been acknowledged.
    NotAcknowledged = "not-acknowledged",
}

impl Ownership {
    /// Creates the specification with these constants.
    pub const fn of(nodes: usize, keys: usize, writes: usize) -> Self {
        Self { nodes, keys, writes, bug: None }
    }

    fn begin(&self, s: &State, node: usize, key: usize) -> Result<State, Guard> {
        self.require(s.serving[key].without(node).is_empty(), Guard::NobodyServes)?;
        let mut after = *s;
        after.serving[key] = s.serving[key].with(node);
        if self.bug == Some(Bug::BeginsEmpty) {
            after.written = (key..self.writes).step_by(self.keys).fold(s.written, BitSet::without);
        }
        Ok(after)
    }

    /// Stops serving a key. There is no guard, since this changes nothing if the node does not serve it.
    fn end(s: &State, node: usize, key: usize) -> State {
        let mut after = *s;
        after.serving[key] = s.serving[key].without(node);
        after
    }

    fn write(&self, s: &State, node: usize, write: usize) -> Result<State, Guard> {
        self.require(s.serving[write % self.keys].contains(node), Guard::Serves)?;
        Ok(State { written: s.written.with(write), ..*s })
    }

    fn acknowledge(&self, s: &State, write: usize) -> Result<State, Guard> {
        self.require(s.written.contains(write), Guard::Written)?;
        Ok(State { acknowledged: s.acknowledged.with(write), ..*s })
    }

    fn lose(&self, s: &State, write: usize) -> Result<State, Guard> {
        self.require(!s.acknowledged.contains(write), Guard::NotAcknowledged)?;
        Ok(State { written: s.written.without(write), ..*s })
    }

    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::Take(node, key) => self.begin(s, node, key),
            Action::Yield(node, key) => Ok(Self::end(s, node, key)),
            Action::Write(node, write) => self.write(s, node, write),
            Action::Acknowledge(write) => self.acknowledge(s, write),
            Action::Lose(write) => self.lose(s, write),
        }
    }
}

impl Model for Ownership {
    type State = State;
    type Action = Action;

    /// Initially, each key has one owner or none.
    fn init_states(&self) -> Vec<State> {
        let choices = self.nodes + 1;
        let given = |mut number: usize| {
            let mut initial = State::default();
            for serving in &mut initial.serving[..self.keys] {
                *serving = (0..self.nodes).filter(|&node| node + 1 == number % choices).collect();
                number /= choices;
            }
            initial
        };
        (0..choices.pow(self.keys as u32)).map(given).collect()
    }

    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        for node in 0..self.nodes {
            actions.extend((0..self.keys).flat_map(|key| [Action::Take(node, key), Action::Yield(node, key)]));
            actions.extend((0..self.writes).map(|write| Action::Write(node, write)));
        }
        actions.extend((0..self.writes).flat_map(|write| [Action::Acknowledge(write), Action::Lose(write)]));
    }

    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(ONE_NODE_SERVES, |m: &Self, s: &State| {
                s.serving[..m.keys].iter().all(|nodes| nodes.len() <= 1)
            }),
            Property::always(WRITES_NEVER_LOST, |_, s: &State| s.acknowledged.is_subset(&s.written)),
            Property::sometimes(CAN_SERVE_ACKNOWLEDGED, |m: &Self, s: &State| {
                s.acknowledged.iter().any(|write| s.serving[write % m.keys].contains(m.nodes - 1))
            }),
            Property::sometimes("a written key can be without an owner", |m: &Self, s: &State| {
                s.acknowledged.iter().any(|write| s.serving[write % m.keys].is_empty())
            }),
        ]
    }
}

const ONE_NODE_SERVES: &str = "at most one node serves a key";
const WRITES_NEVER_LOST: &str = "an acknowledged write is never lost";

/// Only the node that serves a key applies a write to it.
fn only_the_server(m: &Ownership, before: &State, action: &Action, after: &State) -> bool {
    let new = after.written.iter().filter(|&write| !before.written.contains(write));
    let mut new = new.map(|write| (write, before.serving[write % m.keys]));
    new.all(|(write, serving)| serving.iter().any(|node| *action == Action::Write(node, write)))
}

/// An acknowledgement is never revoked.
fn not_taken_back(_: &Ownership, before: &State, _: &Action, after: &State) -> bool {
    before.acknowledged.is_subset(&after.acknowledged)
}

impl Describe for Ownership {
    kinds! { Action: Take, Yield, Write, Acknowledge, Lose }

    fn action_in_words(&self, action: &Action) -> String {
        match action {
            Action::Take(node, key) => format!("node {node} begins to serve key {key}"),
            Action::Yield(node, key) => format!("node {node} serves key {key} no longer"),
            Action::Write(node, write) => format!("node {node} takes write {write}"),
            Action::Acknowledge(write) => format!("write {write} is acknowledged"),
            Action::Lose(write) => format!("write {write} is lost"),
        }
    }

    /// The nodes, and the clients as one.
    fn processes(&self) -> Vec<String> {
        (0..self.nodes).map(|node| format!("node {node}")).chain(["clients".into()]).collect()
    }

    fn scene(&self, _: &State, action: &Action, _: &State) -> Scene {
        match *action {
            Action::Take(node, _) | Action::Yield(node, _) | Action::Write(node, _) => Scene::at(node),
            Action::Acknowledge(_) | Action::Lose(_) => Scene::at(self.nodes),
        }
    }

    fn clauses(&self, claim: &str, s: &State) -> Vec<Clause> {
        match claim {
            ONE_NODE_SERVES => {
                each(self.keys, |key| (format!("at most one node serves key {key}"), s.serving[key].len() <= 1))
            }
            WRITES_NEVER_LOST => each(self.writes, |write| {
                let kept = !s.acknowledged.contains(write) || s.written.contains(write);
                (format!("write {write} is stored if it is acknowledged"), kept)
            }),
            _ => Vec::new(),
        }
    }

    fn value(&self, s: &State) -> Value {
        Value::record([
            ("serving", Value::list(s.serving[..self.keys].iter().copied())),
            ("written", s.written.into()),
            ("acknowledged", s.acknowledged.into()),
        ])
    }

    guarded!();

    fn temporal(&self) -> Vec<Temporal<Self>> {
        vec![
            Temporal::step(ONLY_OWNER_WRITES, only_the_server),
            Temporal::step("an acknowledgement is never revoked", not_taken_back),
        ]
    }
}

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A node that takes a key over starts without its data.
    BeginsEmpty,
    /// A guard never holds.
    Never(Guard),
}

impl Catalogued for Ownership {
    type Bug = Bug;

    const NAME: &'static str = "ownership";
    const ABOUT: &'static str = "Ownership of keys (Karger et al., Consistent Hashing; Adya et al., Slicer): \
                                 at most one node serves a key, and an acknowledged write survives every \
                                 handoff.";
    const MUTANTS: &'static [Mutant<Bug>] = &[
        Mutant::new("begins-empty", Bug::BeginsEmpty)
            .killed_by(WRITES_NEVER_LOST)
            .lesson("a node that takes over a key must also take over its data"),
        Mutant::new("drop-nobody-serves", Bug::Drop(Guard::NobodyServes))
            .killed_by(ONE_NODE_SERVES)
            .lesson("a new owner must wait until the old one has stopped serving the key"),
        Mutant::new("drop-serves", Bug::Drop(Guard::Serves))
            .killed_by(ONLY_OWNER_WRITES)
            .lesson("a node must refuse a write to a key that it does not serve"),
        Mutant::new("drop-written", Bug::Drop(Guard::Written))
            .killed_by(WRITES_NEVER_LOST)
            .lesson("a write must be applied before it is acknowledged"),
        Mutant::new("drop-not-acknowledged", Bug::Drop(Guard::NotAcknowledged))
            .killed_by(WRITES_NEVER_LOST)
            .lesson("an acknowledged write must not be lost"),
        Mutant::new("never-acknowledges", Bug::Never(Guard::Written))
            .killed_by(CAN_SERVE_ACKNOWLEDGED)
            .lesson("a store that acknowledges nothing loses no acknowledged write"),
    ];

    fn constants() -> Vec<Constant> {
        vec![
            number("nodes", 1, 4, "how many nodes there are"),
            number("keys", 1, 4, "how many keys there are"),
            number("writes", 1, 4, "how many writes clients make"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let [nodes, keys, writes] = ["nodes", "keys", "writes"].map(|name| constants.number(name));
        Ok(Self { nodes, keys, writes, bug })
    }
}

/// Returns the model as a row of a registry.
#[inline]
pub fn row() -> ModelEntry {
    ModelEntry::of::<Ownership>()
}

const DEFAULTS: &str = "nodes=2 keys=1 writes=2";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .counts(Counts { generated: 201, distinct: 27, depth: 6 })
        .about("one key moves between two nodes"),
    BoundRow::new("two-keys")
        .set("nodes=3 keys=2")
        .counts(Counts { generated: 1_912, distinct: 144, depth: 7 })
        .about("two keys among three nodes"),
];
