//! Two common locks that are known to be broken. Each is a key on a server, without an owner and without expiry.
//!
//! - *Set if absent* is "Design pattern: Locking with SETNX" in the Redis documentation of `SETNX`, without the expiry
//!   time that the pattern stores in the key. The client that creates the key holds the lock. Unlike in the pattern,
//!   each client deletes the key when it has finished, even if it gave up waiting and never held the lock.
//! - *Holder table* adds a table to each client, which lists the locks that it holds. A client deletes only those keys.
//!   But the table can disagree with the server.
//!
//! The bounds show three failures: a crashed holder blocks all others for ever, a client releases another's lock, and a
//! failover to an asynchronous replica grants the lock twice. Without these, the model refines
//! [`mutual_exclusion`](proofmark_model_problems::mutual_exclusion) without sequencers.
//!
//! # Omitted
//!
//! - Messages: a request is answered at once or not at all. Delays would only add failures to locks that already fail.
//! - Expiry, which the model `lease-lock` adds.
//! - The restart of a client, since it would return as a new client.

mod picture;
mod refinement;

use self::refinement::ExcludesMutually;
use proofmark_model_parts::declare::{choice, number};
use proofmark_model_parts::{Map, each, each_two, guarded, guards, kinds, mutate, off_if, small};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{
    Bound, BoundRow, Catalogued, Clause, Constant, ConstantError, Constants, Counts, Describe, Fairness, Fault, Model,
    Mutant, Picture, Property, Scene, Temporal, Value,
};

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct NaiveLock {
    /// Whether a client checks its own table of locks before it deletes the key.
    pub holder_table: bool,
    /// Whether the server answers before its replica has the write.
    pub asynchronous: bool,
    /// Number of clients.
    pub clients: usize,
    /// Maximum number of clients that crash.
    pub crashes: usize,
    /// Maximum number of failovers to the replica.
    pub failovers: u8,
    /// The bug.
    pub bug: Option<Bug>,
}

/// The variables. The owner of a key is a history variable, which the server does not know.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// Phase of each client.
    pub client: Map<Client>,
    /// The key at the server: absent, or created by this client.
    pub key: Option<u8>,
    /// The key at the replica.
    pub replica: Option<u8>,
    /// Number of failovers so far.
    pub failovers: u8,
}

/// Phase of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Client {
    /// The client does not need the lock.
    Idle,
    /// The client polls for the lock.
    Waiting,
    /// The client believes that it holds the lock.
    Holding,
    /// The client has crashed, and does not restart.
    Crashed,
}

/// The actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A client begins to wait for the lock.
    Try(usize),
    /// A client finds no key and creates it.
    Acquire(usize),
    /// A holder finishes and deletes the key.
    Release(usize),
    /// A client stops waiting, and cleans up.
    GiveUp(usize),
    /// A client crashes.
    Crash(usize),
    /// The replica copies the server's state.
    Replicate,
    /// The server is lost and the replica takes over.
    Failover,
}

guards! {
    NaiveLock, Never:
    /// The client is idle.
    Idle = "idle",
    /// The acquiring client is waiting.
    Waiting = "waiting",
    /// The server has no key.
    KeyAbsent = "key-absent",
    /// The client believes that it holds the lock.
    Holding = "holding",
    /// The client that gives up is waiting.
    StillWaiting = "still-waiting",
}

/// The actions. `c` is a client.
impl NaiveLock {
    /// The client begins to wait for the lock.
    fn try_lock(&self, s: &State, c: usize) -> Result<State, Guard> {
        self.require(s.client.get(c) == Client::Idle, Guard::Idle)?;

        Ok(State { client: s.client.with(c, Client::Waiting), ..*s })
    }

    /// `SETNX`: if the key is absent, the client creates it and holds the lock.
    fn acquire(&self, s: &State, c: usize) -> Result<State, Guard> {
        self.require(s.client.get(c) == Client::Waiting, Guard::Waiting)?;
        self.require(s.key.is_none(), Guard::KeyAbsent)?;

        let holding = State { client: s.client.with(c, Client::Holding), ..*s };
        mutate!(self, GrantsWithoutKey => return Ok(self.write_key(&holding, None)));
        Ok(self.write_key(&holding, u8::try_from(c).ok()))
    }

    /// `DEL`: the holder deletes the key, which may meanwhile belong to another client.
    fn release(&self, s: &State, c: usize) -> Result<State, Guard> {
        self.require(s.client.get(c) == Client::Holding, Guard::Holding)?;

        let idle = State { client: s.client.with(c, Client::Idle), ..*s };
        mutate!(self, AnswersWithoutDeleting => return Ok(idle));
        Ok(self.write_key(&idle, None))
    }

    /// The client stops waiting. Its `try { … } finally { delete(key) }` deletes the key even if another client holds
    /// the lock, unless the client first consults its holder table.
    fn give_up(&self, s: &State, c: usize) -> Result<State, Guard> {
        self.require(s.client.get(c) == Client::Waiting, Guard::StillWaiting)?;

        let idle = State { client: s.client.with(c, Client::Idle), ..*s };
        let mut deletes_key = !self.holder_table;
        mutate!(self, ReleaseUnchecked => deletes_key = true);
        Ok(if deletes_key { self.write_key(&idle, None) } else { idle })
    }

    /// The client crashes, and its key stays. A second crash changes nothing, so there is no guard.
    fn crash(s: &State, c: usize) -> State {
        State { client: s.client.with(c, Client::Crashed), ..*s }
    }

    /// The replica catches up with the server.
    fn replicate(s: &State) -> State {
        State { replica: s.key, ..*s }
    }

    /// The replica becomes the server, and gets a new replica that is up to date.
    fn failover(s: &State) -> State {
        State { key: s.replica, failovers: s.failovers.saturating_add(1), ..*s }
    }

    /// Sets or deletes the key at the server and, if replication is synchronous, at the replica.
    fn write_key(&self, s: &State, key: Option<u8>) -> State {
        if self.is_asynchronous() { State { key, ..*s } } else { State { key, replica: key, ..*s } }
    }

    fn is_asynchronous(&self) -> bool {
        mutate!(self, AnswersBeforeReplication => return true);
        self.asynchronous
    }

    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::Try(c) => self.try_lock(s, c),
            Action::Acquire(c) => self.acquire(s, c),
            Action::Release(c) => self.release(s, c),
            Action::GiveUp(c) => self.give_up(s, c),
            Action::Crash(c) => Ok(Self::crash(s, c)),
            Action::Replicate => Ok(Self::replicate(s)),
            Action::Failover => Ok(Self::failover(s)),
        }
    }

    fn count_in_phase(&self, s: &State, phase: Client) -> usize {
        s.client.values(self.clients).filter(|&client| client == phase).count()
    }
}

impl Client {
    /// Returns the name of the phase.
    pub const fn name(self) -> &'static str {
        match self {
            Client::Idle => "idle",
            Client::Waiting => "waiting",
            Client::Holding => "holding",
            Client::Crashed => "crashed",
        }
    }
}

small!(Client, 2 bits: 0 => Idle, 1 => Waiting, 2 => Holding, _ => Crashed);

impl Model for NaiveLock {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        let of_one = |c| [Action::Try(c), Action::Acquire(c), Action::Release(c), Action::GiveUp(c)];
        actions.extend((0..self.clients).flat_map(of_one));
        if self.count_in_phase(s, Client::Crashed) < self.crashes {
            actions.extend((0..self.clients).map(Action::Crash));
        }
        if self.is_asynchronous() && self.failovers > 0 {
            actions.push(Action::Replicate);
        }
        if s.failovers < self.failovers {
            actions.push(Action::Failover);
        }
    }

    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let mut properties = vec![
            Property::always(EXCLUSION_AT_SERVER, |m: &Self, s: &State| m.count_in_phase(s, Client::Holding) <= 1),
            Property::always(GRANT_IS_NEVER_LOST, grant_is_never_lost),
            Property::sometimes("can hold", |m, s| m.count_in_phase(s, Client::Holding) > 0),
        ];
        if self.crashes > 0 {
            properties.push(Property::sometimes("can crash while holding", |_, s| holder_crashed(s)));
        }
        if self.failovers > 0 {
            let name = "can fail over while the lock is held";
            properties.push(Property::sometimes(name, survives_failover));
        }
        properties
    }
}

/// At most one client believes that it holds the lock.
const EXCLUSION_AT_SERVER: &str = "mutual exclusion at the server";
const GRANT_IS_NEVER_LOST: &str = "a grant is never lost";
const RESPONSE_IS_CORRECT: &str = "a response is correct when it is sent";
const ONLY_OWNER_RELEASES: &str = "only the owner releases";
const REFINES_MUTUAL_EXCLUSION: &str = "refines mutual-exclusion";
const CRASHED_HOLDERS_LOCK_IS_FREED: &str = "a crashed holder's lock is freed";
const WAITER_IS_GRANTED_OR_LEAVES: &str = "waiter 0 is granted, times out or is cancelled";

/// If the key exists, the client that created it believes that it holds the lock.
fn grant_is_never_lost(_: &NaiveLock, s: &State) -> bool {
    s.key.is_none_or(|owner| s.client.get(owner.into()) == Client::Holding)
}

fn holder_crashed(s: &State) -> bool {
    s.key.is_some_and(|owner| s.client.get(owner.into()) == Client::Crashed)
}

/// Returns whether a failover can happen now, and would keep the key of a holder.
fn survives_failover(m: &NaiveLock, s: &State) -> bool {
    let kept = NaiveLock::failover(s).key;
    s.failovers < m.failovers && kept.is_some_and(|owner| s.client.get(owner.into()) == Client::Holding)
}

/// A client deletes only the key that it created.
fn only_owner_releases(_: &NaiveLock, before: &State, action: &Action, after: &State) -> bool {
    match *action {
        Action::Release(c) | Action::GiveUp(c) if after.key.is_none() => {
            before.key.is_none_or(|owner| usize::from(owner) == c)
        }
        _ => true,
    }
}

/// A client that is told that its key was created has the key, and one that is told that it was deleted does not.
fn response_is_correct(_: &NaiveLock, _: &State, action: &Action, after: &State) -> bool {
    let owns = |c| after.key.is_some_and(|owner| usize::from(owner) == c);
    match *action {
        Action::Acquire(c) => owns(c),
        Action::Release(c) => !owns(c),
        _ => true,
    }
}

fn never_comes_back(m: &NaiveLock, before: &State, _: &Action, after: &State) -> bool {
    (0..m.clients).all(|c| before.client.get(c) != Client::Crashed || after.client.get(c) == Client::Crashed)
}

impl NaiveLock {
    /// Returns the fairness that a running holder releases the lock.
    fn releases(&self) -> impl Iterator<Item = Fairness<Self>> {
        (0..self.clients).map(|c| Fairness::weak(format!("Release({c})"), move |a| *a == Action::Release(c)))
    }

    /// Whether or not others use the lock, a crashed holder's key goes away.
    fn crashed_holders_lock_is_freed(&self) -> Temporal<Self> {
        let acquires =
            (0..self.clients).map(|c| Fairness::weak(format!("Acquire({c})"), move |a| *a == Action::Acquire(c)));
        let fairness = self.releases().chain(acquires).collect();
        Temporal::leads_to(CRASHED_HOLDERS_LOCK_IS_FREED, |_, s| holder_crashed(s), |_, s| !holder_crashed(s), fairness)
    }

    /// There is no queue, so only strong fairness keeps a faster client from starving a waiter. Clients are symmetric,
    /// so the first stands for all.
    fn waiter_is_granted_or_leaves(&self) -> Temporal<Self> {
        let waits = |_: &Self, s: &State| s.client.get(0) == Client::Waiting;
        let mut fairness: Vec<_> = self.releases().collect();
        fairness.push(Fairness::strong("Acquire(0)", |a| *a == Action::Acquire(0)));
        Temporal::leads_to(WAITER_IS_GRANTED_OR_LEAVES, waits, move |m, s| !waits(m, s), fairness)
    }
}

impl Describe for NaiveLock {
    kinds! { Action: Try, Acquire, Release, GiveUp, Crash, Replicate, Failover }

    fn action_in_words(&self, action: &Action) -> String {
        match action {
            Action::Try(c) => format!("client {c} begins to wait for the lock"),
            Action::Acquire(c) => format!("client {c} finds no key, creates it and holds the lock"),
            Action::Release(c) => format!("client {c} is through and deletes the key"),
            Action::GiveUp(c) => format!("client {c} waits no longer and cleans up"),
            Action::Crash(c) => format!("client {c} crashes"),
            Action::Replicate => "the replica learns what the server knows".into(),
            Action::Failover => "the server is lost and the replica takes over".into(),
        }
    }

    /// The clients, the server and its replica.
    fn processes(&self) -> Vec<String> {
        (0..self.clients).map(|c| format!("client {c}")).chain(["server".into(), "replica".into()]).collect()
    }

    fn scene(&self, _: &State, action: &Action, _: &State) -> Scene {
        match *action {
            Action::Try(c) | Action::Acquire(c) | Action::Release(c) | Action::GiveUp(c) => Scene::at(c),
            Action::Crash(c) => Scene::at(c).fault(Fault::Crash),
            Action::Replicate => Scene::at(self.clients + 1),
            // The replica takes over in the same step, so the server is shown as restarting.
            Action::Failover => Scene::at(self.clients).fault(Fault::Restart),
        }
    }

    fn clauses(&self, claim: &str, s: &State) -> Vec<Clause> {
        let is_in = |c, phase| s.client.get(c) == phase;
        let owns = |c| s.key.is_some_and(|owner| usize::from(owner) == c);
        match claim {
            EXCLUSION_AT_SERVER => each_two(self.clients, |c, d| {
                let both = is_in(c, Client::Holding) && is_in(d, Client::Holding);
                (format!("clients {c} and {d} do not both hold the lock"), !both)
            }),
            GRANT_IS_NEVER_LOST => each(self.clients, |c| {
                (format!("client {c} holds the lock if the key is its own"), !owns(c) || is_in(c, Client::Holding))
            }),
            CRASHED_HOLDERS_LOCK_IS_FREED => each(self.clients, |c| {
                (format!("client {c} has not crashed if the key is its own"), !owns(c) || !is_in(c, Client::Crashed))
            }),
            _ => Vec::new(),
        }
    }

    fn value(&self, s: &State) -> Value {
        Value::record([
            ("clients", Value::list(s.client.values(self.clients).map(Client::name))),
            ("key", s.key.into()),
            ("replica", s.replica.into()),
            ("failovers", s.failovers.into()),
        ])
    }

    fn switched_off(&self) -> Vec<&'static str> {
        off_if(&[
            (self.crashes == 0, &["Crash"]),
            (!self.is_asynchronous() || self.failovers == 0, &["Replicate"]),
            (self.failovers == 0, &["Failover"]),
        ])
    }

    guarded!();

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        vec![
            Temporal::step(ONLY_OWNER_RELEASES, only_owner_releases),
            Temporal::step(RESPONSE_IS_CORRECT, response_is_correct),
            Temporal::step("a crashed client never comes back", never_comes_back),
            Temporal::refinement(REFINES_MUTUAL_EXCLUSION, ExcludesMutually::of(self)),
            self.crashed_holders_lock_is_freed(),
            self.waiter_is_granted_or_leaves(),
        ]
    }
}

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A client that gives up deletes the key without checking its table.
    ReleaseUnchecked,
    /// A server with synchronous replication answers before its replica has the write.
    AnswersBeforeReplication,
    /// A server answers that the key is created, and creates none.
    GrantsWithoutKey,
    /// A server answers that the key is deleted, and deletes none.
    AnswersWithoutDeleting,
    /// A guard never holds.
    Never(Guard),
}

impl Catalogued for NaiveLock {
    type Bug = Bug;

    const NAME: &'static str = "naive-lock";
    const ABOUT: &'static str = "Two common locks that are known to be broken: set-if-absent without an owner or \
                                 expiry, and the same with a holder table at each client.";
    const STEPPING: &'static str = "clients=3";
    const MUTANTS: &'static [Mutant<Bug>] = &[
        Mutant::new("lock-release-not-owner", Bug::ReleaseUnchecked).killed_by(ONLY_OWNER_RELEASES).at("calm").lesson(
            "a client that gives up deletes the holder's key; lease-lock shows the same after an expiry \
                 (lukas-krecan/ShedLock#2583)",
        ),
        Mutant::new("lock-async-failover-loses-lock", Bug::AnswersBeforeReplication)
            .killed_by(EXCLUSION_AT_SERVER)
            .at("synchronous")
            .lesson(
                "a failover loses a grant that was not replicated, so the lock is granted twice \
                 (mike-marcacci/node-redlock#16)",
            ),
        Mutant::new("grants-without-key", Bug::GrantsWithoutKey)
            .killed_by(RESPONSE_IS_CORRECT)
            .at("calm")
            .lesson("a grant that the server has not stored excludes nobody"),
        Mutant::new("answers-without-deleting", Bug::AnswersWithoutDeleting)
            .killed_by(RESPONSE_IS_CORRECT)
            .at("calm")
            .lesson("a client does not repeat a confirmed release, so its key stays for ever"),
        Mutant::new("refuses-requests", Bug::Never(Guard::KeyAbsent))
            .killed_by("can hold")
            .at("calm")
            .lesson("a server that grants nothing satisfies every safety property"),
        Mutant::new("drop-idle", Bug::Drop(Guard::Idle))
            .killed_by(GRANT_IS_NEVER_LOST)
            .at("calm")
            .lesson("a holder that asks again waits for its own lock"),
        Mutant::new("drop-waiting", Bug::Drop(Guard::Waiting))
            .killed_by("a crashed client never comes back")
            .at("crash")
            .lesson("a crashed client cannot acquire the lock"),
        Mutant::new("drop-key-absent", Bug::Drop(Guard::KeyAbsent))
            .killed_by(EXCLUSION_AT_SERVER)
            .at("calm")
            .lesson("a server that overwrites an existing key grants the lock twice"),
        Mutant::new("drop-holding", Bug::Drop(Guard::Holding))
            .killed_by(ONLY_OWNER_RELEASES)
            .at("calm")
            .lesson("only the holder may release the lock"),
        Mutant::new("drop-still-waiting", Bug::Drop(Guard::StillWaiting))
            .killed_by(GRANT_IS_NEVER_LOST)
            .at("calm")
            .lesson("a holder that gives up like a waiter leaves its key behind"),
    ];

    fn constants() -> Vec<Constant> {
        vec![
            choice(
                "lock",
                &["set-if-absent", "holder-table"],
                "whether a client checks its own table of locks before it deletes the key",
            ),
            choice(
                "replication",
                &["asynchronous", "synchronous"],
                "whether the server answers before its replica has the write",
            ),
            number("clients", 1, 9, "how many clients there are"),
            number("crashes", 0, 9, "how many clients may crash"),
            number("failovers", 0, 9, "how many times the replica may take over"),
        ]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        Ok(Self {
            holder_table: constants.choice("lock") == "holder-table",
            asynchronous: constants.choice("replication") == "asynchronous",
            clients: constants.number("clients"),
            crashes: constants.number("crashes"),
            failovers: u8::try_from(constants.number("failovers")).unwrap_or(u8::MAX),
            bug,
        })
    }
}

/// Returns the model as a row of a registry.
pub fn row() -> ModelEntry {
    ModelEntry::of::<NaiveLock>()
}

const DEFAULTS: &str = "lock=holder-table replication=asynchronous clients=2 crashes=0 failovers=0";

const BROKEN_BY_CRASH_AND_FAILOVER: &[&str] = &[
    EXCLUSION_AT_SERVER,
    GRANT_IS_NEVER_LOST,
    ONLY_OWNER_RELEASES,
    REFINES_MUTUAL_EXCLUSION,
    CRASHED_HOLDERS_LOCK_IS_FREED,
    WAITER_IS_GRANTED_OR_LEAVES,
];

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .set("lock=set-if-absent crashes=1 failovers=1")
        .expect_failures(BROKEN_BY_CRASH_AND_FAILOVER)
        .counts(Counts { generated: 794, distinct: 185, depth: 10 })
        .about("set-if-absent, with a crash and a failover"),
    BoundRow::new("holder-table")
        .set("crashes=1 failovers=1")
        .expect_failures(BROKEN_BY_CRASH_AND_FAILOVER)
        .counts(Counts { generated: 639, distinct: 154, depth: 11 })
        .about("the holder table, with a crash and a failover"),
    // Without crashes, the property about a crashed holder would be vacuous.
    BoundRow::new("stranger")
        .set("lock=set-if-absent replication=synchronous")
        .skip(&[CRASHED_HOLDERS_LOCK_IS_FREED])
        .expect_failures(&[EXCLUSION_AT_SERVER, ONLY_OWNER_RELEASES, REFINES_MUTUAL_EXCLUSION])
        .counts(Counts { generated: 35, distinct: 14, depth: 7 })
        .about("a client that gives up deletes the holder's key"),
    BoundRow::new("crash")
        .set("replication=synchronous crashes=1")
        .expect_failures(&[GRANT_IS_NEVER_LOST, CRASHED_HOLDERS_LOCK_IS_FREED, WAITER_IS_GRANTED_OR_LEAVES])
        .counts(Counts { generated: 49, distinct: 18, depth: 5 })
        .about("a crashed holder blocks all others for ever"),
    BoundRow::new("failover")
        .set("failovers=1")
        .skip(&[CRASHED_HOLDERS_LOCK_IS_FREED])
        .expect_failures(&[
            EXCLUSION_AT_SERVER,
            GRANT_IS_NEVER_LOST,
            ONLY_OWNER_RELEASES,
            REFINES_MUTUAL_EXCLUSION,
            WAITER_IS_GRANTED_OR_LEAVES,
        ])
        .counts(Counts { generated: 289, distinct: 78, depth: 10 })
        .about("the replica lags behind"),
    BoundRow::new("synchronous")
        .set("replication=synchronous failovers=1")
        .skip(&[CRASHED_HOLDERS_LOCK_IS_FREED])
        .counts(Counts { generated: 49, distinct: 16, depth: 5 })
        .about("the server waits for its replica"),
    BoundRow::new("calm")
        .set("replication=synchronous clients=3")
        .skip(&[CRASHED_HOLDERS_LOCK_IS_FREED])
        .counts(Counts { generated: 73, distinct: 20, depth: 5 })
        .about("without crashes and failovers, the holder table is correct"),
    BoundRow::new("deep")
        .set("clients=5 crashes=2 failovers=3")
        .expect_failures(BROKEN_BY_CRASH_AND_FAILOVER)
        .counts(Counts { generated: 532_825, distinct: 59_028, depth: 18 })
        .about("five clients, two crashes and three failovers"),
];
