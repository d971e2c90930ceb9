//! Links the code `proofmark_protocols::locks::table` to the model `lock-table`.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! Refinement, trace validation, model-driven tests and client histories use one node, `entries.rs`, which runs the
//! table's entries without threads. Any owner may make any valid request at any time. `TableMapping` maps the node's
//! state to the variables below, and each request to the model's actions.
//!
//! On that node, an owner learns of its grant in the step that grants it. The check of interleavings covers the time
//! between the two, with the whole table and its threads: see `cases.rs` and `history.rs`.
//!
//! | model | implementation |
//! |---|---|
//! | `held`, `sequencer` | the holders of each entry; the model counts generations from 0, and the code from 1 |
//! | `waiters` | the queue of each entry |
//! | `woken` | whether the entry has woken the head of its queue |
//! | `due` | whether the time of that waiter is up, which the node keeps in place of a clock |
//! | `known` | the holders, since each learns of its grant at once |
//! | `asking` | the owners that wait |
//! | `last`, `fresh` | history variables of the sequencers that were granted, which the node keeps |
//! | `grant`, `wounded` | nothing: no grant is in flight, and the policy `Detect` wounds no owner |

#![forbid(unsafe_code)]

mod cases;
mod clients;
mod entries;
mod history;
mod mutants;
mod threads;

use clients::Locks;
use entries::{Config, Entries, Key, Operation, Reply, Request, number};
use proofmark_conform::cluster::{Cluster, Envelope, Event, Member, RequestFilter, State, System};
use proofmark_conform::interleave::Interleavings;
use proofmark_conform::internal::SystemEntry;
use proofmark_conform::links::{self, CodeMutant, Linked};
use proofmark_conform::mapping::{Field, Mapping, Refines, Whole};
use proofmark_conform::sim::SimRng;
use proofmark_core::{Never, NodeId};
use proofmark_model_lock_table::{
    self as model, Action, Guard, MOST_GENERATIONS, Policy, of_generation, of_mode, place,
};
use proofmark_protocols::Planted;
use proofmark_protocols::locks::table::entry::{Entry, Waiting};
use proofmark_protocols::locks::table::{Bug, Mode};
use proofmark_vocabulary::{
    Bound, BoundRow, Clause, Constant, ConstantError, Constants, Counts, Domain, Model, Refinement, Temporal, Value,
};

/// The constants of a table and its owners, and the bug planted in its code or its model, if any.
#[derive(Clone, Debug)]
pub(crate) struct LockTable {
    owners: usize,
    keys: usize,
    modes: &'static [Mode],
    /// The same modes, in the model's type.
    model_modes: &'static [model::Mode],
    generations: u8,
    eventual: bool,
    simulated: bool,
    bug: Option<Bug>,
    model_bug: Option<model::Bug>,
}

const TABLE: NodeId = NodeId(0);

impl LockTable {
    /// Returns the reachability properties that the constants allow. Each needs enough generations for its grants.
    fn reachability(&self) -> Vec<Temporal<Cluster<Self>>> {
        let mut properties = Vec::new();
        if self.owners < 2 {
            return properties;
        }

        let has_generations = |needed| self.generations == 0 || self.generations >= needed;
        let can_upgrade = self.modes.len() > 1;
        if has_generations(2) {
            properties.push(Temporal::can("can wait", |_, s| waiters(s).next().is_some()));
        }
        if can_upgrade && has_generations(3) {
            properties.push(Temporal::can("can wait for an upgrade", |_, s| waiters(s).any(|waiter| waiter.upgrades)));
        }

        // Two owners deadlock if they lock two keys in opposite orders, or if both upgrade a key that they share.
        let can_deadlock_on_keys = self.keys > 1 && has_generations(2);
        let can_deadlock_on_upgrades = can_upgrade && has_generations(5);
        if can_deadlock_on_keys || can_deadlock_on_upgrades {
            let is_deadlocked = |cluster: &Cluster<Self>, s: &State<Entries>| {
                (0..cluster.system().owners).any(|owner| search_finds_cycle(s, owner))
            };
            properties.push(Temporal::can("can deadlock", is_deadlocked));
        }
        properties
    }

    /// Returns for each owner whether the code detects its deadlock. That is true unless the model may choose the owner
    /// as a victim, and the code's search finds no cycle through it.
    fn detects_deadlock<'a>(&'a self, s: &'a State<Entries>) -> impl Iterator<Item = bool> {
        let refines = Refines::instance(LockTable { model_bug: None, ..self.clone() }.mapping(), 0);
        let model_state = refines.abstraction(s);
        let is_victim = move |owner| refines.spec().next_state(&model_state, Action::Victim(owner)).is_some();
        (0..self.owners).map(move |owner| !is_victim(owner) || search_finds_cycle(s, owner))
    }
}

impl System for LockTable {
    type Core = Entries;
    type Bug = Bug;

    const NAME: &'static str = "lock-table";
    const ABOUT: &'static str = "The entries of a lock table inside one process (Gray and Reuter, section 7.8): five \
                                 modes, queues, upgrades, downgrades, cancellation and deadlock detection.";
    const MUTANTS: &'static [CodeMutant<Bug>] = mutants::MUTANTS;

    fn constants() -> Vec<Constant> {
        let constant = |name, domain, about| Constant { name, domain, about };
        let modes = Domain::Choice(&["X", "S-X", "S-U-X", "all"]);
        let generations = "how many generations a key may have; with 0 there is no limit, and the model omits \
                           sequencers, so that only client histories check them";
        vec![
            constant("owners", Domain::Integer(1, 4), "how many owners there are"),
            constant("keys", Domain::Integer(1, 3), "how many keys there are"),
            constant("modes", modes, "the lock modes that owners request"),
            constant("generations", Domain::Integer(0, MOST_GENERATIONS.into()), generations),
            constant("fairness", Domain::Choice(&["strict", "eventual"]), "whether a request may overtake waiters"),
            constant("simulated", Domain::Boolean, "whether this is a run of the simulator"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let (modes, model_modes): (&[Mode], &[model::Mode]) = match constants.choice("modes") {
            "X" => (&[Mode::X], &[model::Mode::Exclusive]),
            "S-X" => (&[Mode::S, Mode::X], &[model::Mode::Shared, model::Mode::Exclusive]),
            "S-U-X" => (&Mode::ALL[2..], &model::Mode::ALL[2..]),
            _ => (&Mode::ALL, model::Mode::ALL),
        };

        Ok(Self {
            owners: constants.number("owners"),
            keys: constants.number("keys"),
            modes,
            model_modes,
            generations: constants.number("generations") as u8,
            eventual: constants.choice("fairness") == "eventual",
            simulated: constants.is("simulated"),
            bug,
            model_bug: None,
        })
    }

    fn configs(&self) -> Vec<Config> {
        let planted = self.bug.map_or_else(Planted::none, Planted::some);
        vec![Config { keys: self.keys, generations: self.generations.into(), eventual: self.eventual, planted }]
    }

    fn requests(&self) -> Vec<(NodeId, Request)> {
        let mut operations = vec![Operation::Cancel, Operation::TimeOut, Operation::Search];
        if self.eventual {
            operations.extend([Operation::Retry, Operation::Expire]);
        }
        for key in 0..self.keys {
            operations.push(Operation::Release(key));
            for with_mode in [Operation::Request, Operation::Try, Operation::Upgrade, Operation::Downgrade] {
                operations.extend(self.modes.iter().map(|&mode| with_mode(key, mode)));
            }
        }

        let mut requests = Vec::new();
        for owner in 0..self.owners {
            requests.extend(operations.iter().map(|&operation| (TABLE, Request { owner, operation })));
        }
        requests
    }

    fn at_any_time(&self) -> Option<RequestFilter<Entries>> {
        Some(Entries::is_possible)
    }

    fn crashes(&self) -> u32 {
        0
    }

    fn is_simulated(&self) -> bool {
        self.simulated
    }

    /// Runs with even seeds are long, and their model omits sequencers. The others end when the generations are used
    /// up. Half of each kind have eventual fairness.
    fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
        let mut rng = SimRng::of(seed, "lock table");
        let generations = if seed.is_multiple_of(2) { 0 } else { MOST_GENERATIONS };
        let modes = if rng.per_mille(500) { "all" } else { "S-X" };
        vec![
            ("owners", (2 + rng.below(3)).cast_signed().into()),
            ("keys", (1 + rng.below(3)).cast_signed().into()),
            ("modes", modes.into()),
            ("generations", i64::from(generations).into()),
            ("fairness", if seed % 16 < 8 { "strict" } else { "eventual" }.into()),
            ("simulated", true.into()),
        ]
    }

    fn claims(&self) -> Vec<Temporal<Cluster<Self>>> {
        let mut claims = vec![
            Temporal::refinement(REFINES, Refines::instance(self.mapping(), 0)),
            Temporal::always(NO_UNUSED_ENTRY, |_, s| keys(s).all(has_no_unused_entry)),
            Temporal::always(DETECTS_DEADLOCK, deadlocks_are_detected),
        ];
        claims.extend(self.reachability());
        if self.simulated {
            claims.extend(links::claims(self));
        }
        claims
    }

    fn clauses(&self, claim: &str, s: &State<Entries>) -> Vec<Clause> {
        match claim {
            NO_UNUSED_ENTRY => {
                let clause = |(k, key)| Clause::new(format!("key {k} has no unused entry"), has_no_unused_entry(key));
                keys(s).enumerate().map(clause).collect()
            }
            DETECTS_DEADLOCK => {
                let clause = |(owner, holds)| Clause::new(format!("owner {owner} detects its deadlock, if any"), holds);
                self.detects_deadlock(s).enumerate().map(clause).collect()
            }
            _ => Vec::new(),
        }
    }

    fn file(&self) -> Option<&'static str> {
        Some(file!())
    }
}

/// The name of the refinement.
const REFINES: &str = "refines lock-table";
/// The name of the property that entries do not leak. The model has no entries, so no link detects that.
const NO_UNUSED_ENTRY: &str = "a key that nobody holds or waits for has no entry";

/// The name of the property that deadlocks are found. The model need not search for cycles, so no link detects a missed
/// one.
const DETECTS_DEADLOCK: &str = "a deadlocked owner detects the deadlock";

fn deadlocks_are_detected(cluster: &Cluster<LockTable>, s: &State<Entries>) -> bool {
    cluster.system().detects_deadlock(s).all(|holds| holds)
}

/// Returns whether the code's search finds a cycle of waits through an owner.
fn search_finds_cycle(s: &State<Entries>, owner: usize) -> bool {
    let search = Request { owner, operation: Operation::Search };
    s.node(TABLE).core.as_ref().is_some_and(|core| core.is_possible(&search))
}

fn keys(s: &State<Entries>) -> impl Iterator<Item = &Key> {
    s.node(TABLE).core.iter().flat_map(Entries::keys)
}

fn waiters(s: &State<Entries>) -> impl Iterator<Item = &Waiting<Operation>> {
    keys(s).filter_map(|key| key.entry.as_ref()).flat_map(Entry::waiters)
}

fn has_no_unused_entry(key: &Key) -> bool {
    let is_used = |entry: &Entry<Operation>| !entry.holdings().is_empty() || entry.waiters().next().is_some();
    key.entry.as_ref().is_none_or(is_used)
}

impl Linked for LockTable {
    type Mapping = TableMapping;
    type Service = Locks;

    fn mapping(&self) -> TableMapping {
        let Self { owners, keys, model_modes: modes, generations, model_bug: bug, .. } = *self;
        let rules =
            model::LockTable { owners, keys, policy: Policy::Detect, modes, generations, eventual: self.eventual, bug };
        TableMapping(rules)
    }

    fn with_model_bug(self, bug: model::Bug) -> Self {
        Self { model_bug: Some(bug), ..self }
    }

    /// Returns the guards that the model-driven tests reach. The others belong to wait-die and wound-wait, or need a
    /// grant that is in flight while its request times out.
    fn guards() -> Vec<(&'static str, [model::Bug; 2])> {
        let unreached = [Guard::NotWounded, Guard::OldEnough, Guard::WoundedWaiter, Guard::StillWaiting];
        let bugs = |&guard: &Guard| (guard.name(), [model::Bug::Drop(guard), model::Bug::Never(guard)]);
        Guard::ALL.iter().filter(|guard| !unreached.contains(guard)).map(bugs).collect()
    }

    fn service(&self) -> Locks {
        Locks
    }

    fn answers(request: &Request, reply: &Reply) -> bool {
        (request.owner, request.operation) == (reply.owner, reply.operation)
    }

    fn interleavings() -> Option<&'static dyn Interleavings> {
        Some(&cases::Cases)
    }

    fn driven() -> Vec<(&'static str, Value)> {
        vec![("generations", 0_i64.into())]
    }

    fn sizes() -> &'static [&'static str] {
        &["owners", "keys"]
    }
}

/// The refinement mapping. The whole table is one instance of the model, and the only node sets all of its variables.
pub(crate) struct TableMapping(model::LockTable);

const fn model_mode(mode: Mode) -> model::Mode {
    match mode {
        Mode::IS => model::Mode::IntentionShared,
        Mode::IX => model::Mode::IntentionExclusive,
        Mode::S => model::Mode::Shared,
        Mode::U => model::Mode::Update,
        Mode::X => model::Mode::Exclusive,
    }
}

impl TableMapping {
    /// Sets the model's variables for key `k`.
    fn map_key(&self, state: &mut model::State, k: usize, key: &Key) {
        let has_sequencers = self.0.generations > 0;
        for holding in key.entry.iter().flat_map(Entry::holdings) {
            let at = place(number(holding.owner), k);
            state.held = state.held.with(at, Some(model_mode(holding.mode)));
            state.known.insert(at);
            if has_sequencers {
                state.sequencer = state.sequencer.with(at, generation(holding.sequencer));
            }
        }

        let waiters = || key.entry.iter().flat_map(Entry::waiters);
        state.waiters[k] = waiters().map(|waiting| (number(waiting.owner), model_mode(waiting.mode))).collect();
        for waiting in waiters() {
            state.asking.insert(number(waiting.owner));
        }

        // With eventual fairness, the queue also marks the waiters that retry, and the state of the first of them.
        if let Some(head) = key.head() {
            let queue = key.retrying().map(number).fold(state.waiters[k], model::Waiters::with_retries);
            state.waiters[k] = queue.with_woken(key.woken() == Some(head)).with_due(key.due == Some(head));
        }

        if has_sequencers {
            for (mode, greatest) in Mode::ALL.into_iter().zip(key.greatest) {
                state.last = state.last.with(of_mode(k, model_mode(mode)), generation(greatest));
            }
            for fresh in key.fresh.iter().copied().filter_map(generation) {
                state.fresh.insert(of_generation(k, fresh));
            }
        }
    }

    /// Returns the sequences of an action that may grant waiters. Each of these then takes `Learn`. The event does not
    /// name them, so there is one sequence for each set of owners.
    fn with_learning(&self, action: Action) -> Vec<Vec<Action>> {
        let owners = self.0.owners;
        let sequence = |granted: usize| {
            let learns = (0..owners).filter(|owner| granted >> owner & 1 == 1).map(Action::Learn);
            std::iter::once(action).chain(learns).collect()
        };
        (0..1 << owners).map(sequence).collect()
    }
}

/// Returns the model's generation for a sequencer, or `None` before the first. The model has a limit, which faulty code
/// may exceed, so the result is capped.
fn generation(sequencer: u64) -> Option<u8> {
    sequencer.checked_sub(1).map(|generation| generation.min(MOST_GENERATIONS.into()) as u8)
}

impl Mapping for TableMapping {
    type Core = Entries;
    type Spec = model::LockTable;
    type Instance = Whole;

    fn spec(&self) -> &model::LockTable {
        &self.0
    }

    fn only(&self) -> Option<Whole> {
        Some(Whole)
    }

    fn said(&self, _: &mut model::State, envelope: &Envelope<Never>) {
        match envelope.message {}
    }

    fn holds(&self, state: &mut model::State, _: &Whole, _: NodeId, member: &Member<Entries>) {
        for (k, key) in member.core.iter().flat_map(Entries::keys).enumerate() {
            self.map_key(state, k, key);
        }
    }

    fn fields(&self, _: NodeId) -> Vec<Field> {
        let mut fields = vec!["holders", "waiters", "grants", "asking", "wounded", "last", "fresh"];
        if self.0.eventual {
            fields.extend(["woken", "due"]);
        }
        fields.into_iter().map(Field::Whole).collect()
    }

    fn explanations(&self, event: &Event<Entries>) -> Vec<Vec<Action>> {
        let Event::Request(_, Request { owner, operation }) = *event else { return Vec::new() };
        match operation {
            // These grant the key to their own owner at most.
            Operation::Request(key, mode) => vec![vec![Action::Request(owner, key, model_mode(mode))]],
            Operation::Try(key, mode) => vec![vec![Action::Try(owner, key, model_mode(mode))]],
            Operation::Upgrade(key, mode) => vec![vec![Action::Upgrade(owner, key, model_mode(mode))]],
            Operation::Expire => vec![vec![Action::Expire(owner)]],

            // These may grant the key to waiters.
            Operation::Downgrade(key, mode) => self.with_learning(Action::Downgrade(owner, key, model_mode(mode))),
            Operation::Release(key) => self.with_learning(Action::Release(owner, key)),
            Operation::Cancel => self.with_learning(Action::Cancel(owner)),
            Operation::TimeOut => self.with_learning(Action::TimeOut(owner)),
            Operation::Retry => self.with_learning(Action::Retry(owner)),

            // The victim need not be the owner that searches.
            Operation::Search => {
                (0..self.0.owners).flat_map(|victim| self.with_learning(Action::Victim(victim))).collect()
            }
        }
    }

    fn actor(&self, _: &Action) -> NodeId {
        TABLE
    }

    fn leaves_out(&self, state: &model::State, action: &Action) -> Option<&'static str> {
        let granted = (0..self.0.owners).find(|&owner| state.grant.get(owner).is_some())?;
        (*action != Action::Learn(granted)).then_some("an owner learns of its grant in the step that grants it")
    }

    fn leaves_open(&self, state: &model::State, action: &Action) -> Option<&'static str> {
        let Action::Victim(victim) = *action else { return None };
        let correct = model::LockTable { bug: None, ..self.0 };
        let is_victim = |owner| correct.next_state(state, Action::Victim(owner)).is_some();
        let has_other_victim = (0..self.0.owners).any(|other| other != victim && is_victim(other));
        has_other_victim.then_some("with several deadlocks, the order of the holders decides which is found first")
    }
}

/// Returns the code and its links as a row of a registry.
pub fn row() -> SystemEntry {
    SystemEntry::of::<LockTable>()
}

const DEFAULTS: &str = "owners=3 keys=1 modes=S-U-X generations=5 fairness=strict simulated=false";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .counts(Counts { generated: 102_241, distinct: 20_323, depth: 15 })
        .about("three owners that share, wait for and upgrade one key"),
    BoundRow::new("modes")
        .set("modes=all generations=3")
        .counts(Counts { generated: 96_319, distinct: 19_142, depth: 12 })
        .about("all five modes"),
    BoundRow::new("two-keys")
        .set("keys=2 modes=X generations=4")
        .counts(Counts { generated: 18_601, distinct: 2_941, depth: 17 })
        .about("deadlocks between two exclusive keys"),
    BoundRow::new("eventual")
        .set("fairness=eventual")
        .counts(Counts { generated: 376_141, distinct: 62_809, depth: 17 })
        .about("bounded overtaking"),
    BoundRow::new("eventual-two-keys")
        .set("keys=2 modes=X generations=4 fairness=eventual")
        .counts(Counts { generated: 131_839, distinct: 16_177, depth: 17 })
        .about("overtaking and deadlocks"),
    BoundRow::new("deep")
        .set("modes=all")
        .fingerprints()
        .counts(Counts { generated: 4_137_937, distinct: 748_182, depth: 17 })
        .about("all five modes, with five generations"),
    BoundRow::new("deep-two-keys")
        .set("keys=2 modes=S-X generations=4")
        .fingerprints()
        .counts(Counts { generated: 2_194_069, distinct: 248_040, depth: 17 })
        .about("two keys with shared holders, upgrades and deadlocks"),
];
