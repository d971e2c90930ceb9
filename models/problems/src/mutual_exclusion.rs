//! Mutual exclusion, from section 2.4 of Burrows, *The Chubby Lock Service for Loosely-Coupled Distributed Systems*
//! (OSDI 2006). Either one client holds the lock in exclusive mode, or any number hold it in shared mode. Each holder
//! has a sequencer, which is the lock's generation at the time of its grant.
//!
//! The specification omits how clients ask and wait, and why a grant ends, such as by a release or a lost session. The
//! algorithms that refine it define that.
//!
//! The constant `generations` bounds the search: once that many have begun, the lock is not acquired again. With 0,
//! there are no sequencers and no such limit.

mod picture;

use proofmark_model_parts::declare::number;
use proofmark_model_parts::{Map, each_two, guarded, guards, kinds, mutate};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{
    BitSet, Bound, BoundRow, Catalogued, Clause, Constant, ConstantError, Constants, Counts, Describe, Model, Mutant,
    Picture, Property, Scene, Temporal, Value,
};

const KEEPS_MODE_AND_SEQUENCER: &str = "a held lock keeps its mode and sequencer";
const SEQUENCERS_INCREASE: &str = "sequencers increase between conflicting grants";

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct MutualExclusion {
    /// Number of clients.
    pub clients: usize,
    /// Maximum number of times that the lock goes from free to held; 0 is unlimited, and then all sequencers are 0.
    pub generations: u8,
    /// The bug.
    pub bug: Option<Bug>,
}

/// The variables.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// The sequencer of each client that holds the lock.
    pub sequencer: Map<Option<u8>>,
    /// The holders in exclusive mode.
    pub exclusive: BitSet,
    /// History variable: the greatest sequencer of any exclusive grant.
    pub last_exclusive: Option<u8>,
    /// History variable: the greatest sequencer of any shared grant.
    pub last_shared: Option<u8>,
}

/// The mode in which a client holds the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// No other client may hold the lock.
    Exclusive,
    /// Any number of clients may hold the lock in this mode.
    Shared,
}

/// The actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A client takes the lock.
    Acquire(usize, Mode),
    /// A client releases the lock.
    Release(usize),
}

guards! {
    MutualExclusion, Never:
    /// The client does not hold the lock.
    NotHolding = "not-holding",
    /// No other client holds the lock in a mode that conflicts.
    Compatible = "compatible",
}

impl MutualExclusion {
    /// The client acquires the lock, if its mode conflicts with no other holder's.
    fn acquire(&self, s: &State, client: usize, mode: Mode) -> Result<State, Guard> {
        let conflicts = |other| mode == Mode::Exclusive || s.exclusive.contains(other);
        self.require(s.sequencer.get(client).is_none(), Guard::NotHolding)?;
        self.require(!self.others(s, client).any(conflicts), Guard::Compatible)?;

        let mut after = *s;
        after.exclusive = if mode == Mode::Exclusive { s.exclusive.with(client) } else { s.exclusive.without(client) };
        if !self.has_sequencers() {
            after.sequencer.set(client, Some(0));
            return Ok(after);
        }

        let sequencer = Some(self.next_sequencer(s, client, mode));
        after.sequencer.set(client, sequencer);
        match mode {
            Mode::Exclusive => after.last_exclusive = s.last_exclusive.max(sequencer),
            Mode::Shared => after.last_shared = s.last_shared.max(sequencer),
        }
        Ok(after)
    }

    /// Returns the sequencer of a new holder. The lock generation increases when the lock goes from free to held
    /// (section 2.3), so a client that joins shared holders gets their sequencer.
    fn next_sequencer(&self, s: &State, client: usize, mode: Mode) -> u8 {
        let mut joins = mode == Mode::Shared && self.others(s, client).next().is_some();
        mutate!(self, JoinerCounts => joins = false);
        mutate!(self, ExclusiveForgets if mode == Mode::Exclusive => return s.last_exclusive.map_or(0, |n| n + 1));
        if joins { s.generations() - 1 } else { s.generations() }
    }

    /// The client releases the lock. That changes nothing if it does not hold the lock, so there is no guard.
    fn release(&self, s: &State, client: usize) -> State {
        mutate!(self, StrangerReleases => return State { sequencer: Map::default(), exclusive: BitSet::new(), ..*s });
        State { sequencer: s.sequencer.with(client, None), exclusive: s.exclusive.without(client), ..*s }
    }

    const fn has_sequencers(&self) -> bool {
        self.generations > 0
    }

    fn holders(&self, s: &State) -> impl Iterator<Item = usize> {
        (0..self.clients).filter(|&client| s.sequencer.get(client).is_some())
    }

    fn others(&self, s: &State, client: usize) -> impl Iterator<Item = usize> {
        self.holders(s).filter(move |&other| other != client)
    }

    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::Acquire(client, mode) => self.acquire(s, client, mode),
            Action::Release(client) => Ok(self.release(s, client)),
        }
    }
}

impl State {
    /// Returns the number of times that the lock has gone from free to held, which is the next unused sequencer.
    fn generations(&self) -> u8 {
        self.last_exclusive.max(self.last_shared).map_or(0, |last| last + 1)
    }
}

impl Model for MutualExclusion {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        actions.extend((0..self.clients).map(Action::Release));
        if !self.has_sequencers() || s.generations() < self.generations {
            let both = |client| [Action::Acquire(client, Mode::Exclusive), Action::Acquire(client, Mode::Shared)];
            actions.extend((0..self.clients).flat_map(both));
        }
    }

    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let mut properties: Vec<Property<Self>> = vec![
            Property::always("compatible modes only", compatible_modes),
            Property::always("shared holders share a generation", shared_generation),
            Property::sometimes("can hold in exclusive mode", held_exclusively),
        ];
        if self.clients > 1 {
            properties.push(Property::sometimes("can share", |m, s| m.holders(s).count() > 1));
        }
        if self.generations > 1 {
            let both = |_: &Self, s: &State| s.last_exclusive.is_some() && s.last_shared.is_some();
            properties.push(Property::sometimes("can pass from one mode to the other", both));
        }
        properties
    }
}

fn compatible_modes(m: &MutualExclusion, s: &State) -> bool {
    s.exclusive.is_empty() || m.holders(s).count() == 1
}

fn held_exclusively(_: &MutualExclusion, s: &State) -> bool {
    !s.exclusive.is_empty()
}

fn shared_generation(m: &MutualExclusion, s: &State) -> bool {
    let mut shared = m.holders(s).filter(|&client| !s.exclusive.contains(client)).map(|c| s.sequencer.get(c));
    let first = shared.next();
    shared.all(|sequencer| Some(sequencer) == first)
}

/// A new grant has a greater sequencer than every earlier grant that it conflicts with.
fn sequencers_increase(m: &MutualExclusion, before: &State, _: &Action, after: &State) -> bool {
    let grows = |client| {
        let conflicting = if after.exclusive.contains(client) { before.last_shared } else { None };
        before.sequencer.get(client).is_some() || after.sequencer.get(client) > before.last_exclusive.max(conflicting)
    };
    m.holders(after).all(grows)
}

/// A client stops holding the lock only by its own release.
fn only_owner_releases(m: &MutualExclusion, before: &State, action: &Action, after: &State) -> bool {
    let ended = |&client: &usize| after.sequencer.get(client).is_none();
    m.holders(before).filter(ended).all(|client| *action == Action::Release(client))
}

/// A client's mode and sequencer do not change while it holds the lock.
fn keeps_mode_and_sequencer(m: &MutualExclusion, before: &State, _: &Action, after: &State) -> bool {
    let both = |&client: &usize| after.sequencer.get(client).is_some();
    m.holders(before).filter(both).all(|client| {
        before.sequencer.get(client) == after.sequencer.get(client)
            && before.exclusive.contains(client) == after.exclusive.contains(client)
    })
}

impl Describe for MutualExclusion {
    kinds! { Action: Acquire, Release }

    fn action_in_words(&self, action: &Action) -> String {
        match action {
            Action::Acquire(client, Mode::Exclusive) => format!("client {client} takes the lock in exclusive mode"),
            Action::Acquire(client, Mode::Shared) => format!("client {client} takes the lock in shared mode"),
            Action::Release(client) => format!("client {client} gives the lock back"),
        }
    }

    fn processes(&self) -> Vec<String> {
        (0..self.clients).map(|client| format!("client {client}")).collect()
    }

    fn scene(&self, _: &State, action: &Action, _: &State) -> Scene {
        let (Action::Acquire(client, _) | Action::Release(client)) = *action;
        Scene::at(client)
    }

    fn clauses(&self, claim: &str, s: &State) -> Vec<Clause> {
        let holds = |client| s.sequencer.get(client).is_some();
        let shares = |client| holds(client) && !s.exclusive.contains(client);
        match claim {
            "compatible modes only" => each_two(self.clients, |c, d| {
                let alone = s.exclusive.contains(c) || s.exclusive.contains(d);
                (
                    format!("clients {c} and {d} do not hold the lock in conflicting modes"),
                    !(holds(c) && holds(d) && alone),
                )
            }),
            "shared holders share a generation" => each_two(self.clients, |c, d| {
                let same = s.sequencer.get(c) == s.sequencer.get(d);
                (
                    format!("clients {c} and {d} have one generation if both share the lock"),
                    !(shares(c) && shares(d)) || same,
                )
            }),
            "can pass from one mode to the other" => vec![
                Clause::new("the lock was held in exclusive mode", s.last_exclusive.is_some()),
                Clause::new("the lock was held in shared mode", s.last_shared.is_some()),
            ],
            _ => Vec::new(),
        }
    }

    fn value(&self, s: &State) -> Value {
        let holder = |client: usize| {
            let mode = if s.exclusive.contains(client) { "exclusive" } else { "shared" };
            Value::record([
                ("client", client.into()),
                ("mode", mode.into()),
                ("sequencer", s.sequencer.get(client).into()),
            ])
        };
        Value::record([
            ("holders", Value::set(self.holders(s).map(holder))),
            ("last_exclusive", s.last_exclusive.into()),
            ("last_shared", s.last_shared.into()),
        ])
    }

    guarded!();

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let mut claims = vec![
            Temporal::step("only the owner releases", only_owner_releases),
            Temporal::step(KEEPS_MODE_AND_SEQUENCER, keeps_mode_and_sequencer),
        ];
        if self.has_sequencers() {
            claims.push(Temporal::step(SEQUENCERS_INCREASE, sequencers_increase));
        }
        claims
    }
}

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A client that joins a shared group gets a generation of its own.
    JoinerCounts,
    /// The sequencer of an exclusive grant ignores earlier shared grants.
    ExclusiveForgets,
    /// A release frees the lock even if another client holds it.
    StrangerReleases,
    /// A guard never holds.
    Never(Guard),
}

impl Catalogued for MutualExclusion {
    type Bug = Bug;

    const NAME: &'static str = "mutual-exclusion";
    const ABOUT: &'static str = "Mutual exclusion (Burrows, Chubby, section 2.4): one exclusive holder or only shared \
                                 ones, and sequencers that increase between conflicting grants.";
    const MUTANTS: &'static [Mutant<Bug>] = &[
        Mutant::new("joiner-counts", Bug::JoinerCounts)
            .killed_by("shared holders share a generation")
            .lesson("the generation increases only when a free lock is taken, so readers share a sequencer"),
        Mutant::new("exclusive-forgets-shared", Bug::ExclusiveForgets)
            .killed_by(SEQUENCERS_INCREASE)
            .lesson("a writer's sequencer must exceed those of earlier readers, or a late read is accepted"),
        Mutant::new("stranger-releases", Bug::StrangerReleases)
            .killed_by("only the owner releases")
            .lesson("a release must not free another client's lock"),
        Mutant::new("drop-not-holding", Bug::Drop(Guard::NotHolding))
            .killed_by(KEEPS_MODE_AND_SEQUENCER)
            .lesson("a holder must release the lock before it acquires it again"),
        Mutant::new("drop-compatible", Bug::Drop(Guard::Compatible))
            .killed_by("compatible modes only")
            .lesson("a client must not acquire the lock while another holds it in a conflicting mode"),
        Mutant::new("never-grants", Bug::Never(Guard::Compatible))
            .killed_by("can hold in exclusive mode")
            .lesson("a lock that is never granted is safe, but useless"),
    ];

    fn constants() -> Vec<Constant> {
        vec![
            number("clients", 1, 8, "how many clients there are"),
            number(
                "generations",
                0,
                9,
                "how many times the lock may go from free to held; 0 is unlimited, without sequencers",
            ),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let generations = u8::try_from(constants.number("generations")).unwrap_or(u8::MAX);
        Ok(Self { clients: constants.number("clients"), generations, bug })
    }
}

/// Returns the model as a row of a registry.
#[inline]
pub fn row() -> ModelEntry {
    ModelEntry::of::<MutualExclusion>()
}

const DEFAULTS: &str = "clients=3 generations=0";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .set("clients=2 generations=3")
        .counts(Counts { generated: 115, distinct: 40, depth: 7 })
        .about("two clients, which share the lock or hold it in turn"),
    BoundRow::new("three")
        .set("generations=4")
        .counts(Counts { generated: 448, distinct: 105, depth: 9 })
        .about("three clients, so that one can leave a shared group before another joins"),
    BoundRow::new("endless")
        .counts(Counts { generated: 49, distinct: 11, depth: 4 })
        .about("unlimited grants, without sequencers"),
];
