//! Checks scenes and clauses in all states at small bounds, for each model and each of its bugs, since only a bug makes
//! a clause false.

use crate::scope;
use proofmark::registry;
use proofmark_harness::explore::{Breadth, StateId, Step, Truth, Walk};
use proofmark_harness::registry::{Case, InputError, ModelEntry};
use proofmark_vocabulary::{Bound, Clause, Fault, Message, Profile};
use rayon::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

/// The models that tell of no processes, and why.
const NOBODY: &[(&str, &str)] = &[("consensus", "that a value is chosen is all there is: nobody does it")];

/// The claims of states that have no parts worth a name, beside those that something can be: they are about one thing.
const WHOLE: &[(&str, &[&str])] = &[
    ("consensus", &["a value is chosen"]),
    ("single-decree-paxos", &["a lone proposer gets a value chosen"]),
    (
        "paxos",
        &[
            "a lone proposer gets a value chosen",
            "progress resumes after the leader crashes for good",
            "reads are linearizable",
        ],
    ),
    (
        "raft",
        &[
            "a joint configuration is left",
            "a lagging follower catches up",
            "a leader can be elected",
            "an unopposed, electable candidate is elected",
            "a leader hears from a quorum or steps down",
            "a membership change completes",
            "a rejected request is never committed",
            "a removed leader steps down",
            "a snapshot has the configuration of its index",
            "a leadership transfer ends",
            "an entry can commit",
            "an entry of a stable leader commits",
            "terms never decrease within a log",
            "running majorities can elect a leader",
            "appends in flight fit the window",
        ],
    ),
    ("multi-paxos", &["a server's voters are those of its last stop sign", "agreement on chosen values", "validity"]),
    ("paxos.cluster", &["servers agree on chosen values"]),
    (
        "lock-service.cluster",
        &[
            "a grant answers the waiting call at once",
            "clients never believe that they hold conflicting locks",
            "two holders never both write through the fence",
        ],
    ),
    ("failure-detector", &["a suspicion ends"]),
    ("distributed-transactions", &["an ended transaction holds no lock", "non-blocking"]),
    (
        "serializable-transactions",
        &[
            "a request takes effect once",
            "an answer is the logged outcome",
            "atomicity",
            "no deadlock",
            "no lock or decision is left behind",
            "strict serializability",
        ],
    ),
    ("naive-lock", &["waiter 0 is granted, times out or is cancelled"]),
    ("lease-lock", &["waiter 0 is granted, times out or is cancelled"]),
    (
        "lock-service",
        &[
            "a crashed holder's lock is freed",
            "a released lock is freed",
            "waiter 0 is granted, times out or is cancelled",
            "mutual exclusion at the resource",
            "the cell's state is the result of its log",
        ],
    ),
    ("failure-detector.cluster", &["no rumour has a later incarnation than its member"]),
    ("sharding", &["a read misses no acknowledged write"]),
    ("sharding.cluster", &["an acknowledged write is neither lost nor repeated", "at most one shard holds an arc"]),
    (
        "lock-table",
        &[
            "every deadlock has a victim",
            "every deadlock has a wounded waiter",
            "a released lock is freed",
            "a released lock is freed: owner 1",
            "a released lock is freed: owner 2",
            "a released lock is freed: owner 3",
            "a deadlock ends if its youngest owner is 1",
            "a deadlock ends if its youngest owner is 2",
            "a deadlock ends if its youngest owner is 3",
            "waiter 0 is granted, times out or is cancelled",
            "waiter 1 is granted, times out or is cancelled",
            "waiter 2 is granted, times out or is cancelled",
            "waiter 3 is granted, times out or is cancelled",
        ],
    ),
    ("raft.cluster", &["a snapshot matches the entries that it replaces", "servers agree on committed entries"]),
    (
        "two-phase-commit.cluster",
        &[
            "a reported commit is durable",
            "a client gets at most one response",
            "every decision is reported to its client",
        ],
    ),
];

/// The kinds of action that something never takes, for code in one process has no network, no timers and no disk; or
/// takes behind more states than are looked at.
const NEVER: &[(&str, &[&str])] = &[
    ("raft", &["AnswerReadIndex", "HandleReadIndex", "HandleReadIndexResponse", "LeaseRead", "ServeRead"]),
    ("lock-table.cluster", &["Crash", "Fire", "Receive", "Restart", "Torn"]),
    ("lock-service.cluster", &["Crash", "Fire", "Lose", "Receive", "Restart", "Sync"]),
    ("sharding.cluster", &["Sync"]),
    ("distributed-transactions.cluster", &["Sync"]),
    ("failure-detector.cluster", &["Request", "Sync"]),
    ("two-phase-resources.cluster", &["Lose", "Sync"]),
];

/// The claims whose parts are false behind more states than are looked at.
const LATE: &[(&str, &[&str])] = &[
    (
        "raft",
        &[
            "AppendEntries describes its sender's log",
            "leader completeness",
            "followers have the entries up to their match index",
            "one valid lease at a time",
        ],
    ),
    ("multi-paxos", &["one value per ballot"]),
    ("raft-rules", &["state machine safety"]),
    ("paxos-commit", &["AC1 agreement"]),
    ("lock-service", &["the first waiter waits only for a conflict or a lock-delay"]),
];

/// As many states as a small bound has.
const SMALL: u64 = 12_000;
/// As many states are looked at, breadth first, where there are too many.
const SOME: usize = 1_500;
/// In about as many of them it is asked for what is not enabled.
const FEW: usize = 60;
/// A mutant repeats most steps of its model. Unless the run is deep, those of one in this many states are drawn.
const MUTANT_STRIDE: usize = 8;

/// Observations of a model at all of its bounds and with all of its bugs.
#[derive(Default)]
struct Seen {
    processes: bool,
    /// The kinds of action that it has, and those that were taken.
    kinds: BTreeSet<&'static str>,
    taken: BTreeSet<&'static str>,
    /// Its claims of states, with their kinds, and whether they have parts.
    claims: BTreeMap<(&'static str, &'static str), bool>,
    /// Those of them with a part that was false somewhere.
    falsified: BTreeSet<&'static str>,
}

/// The actions that were taken, by their words, with where each happens and the fault that it is.
type Actions = BTreeMap<String, (Option<usize>, Option<Fault>)>;

impl Seen {
    /// Looks at a model at its small bounds, and with each of its bugs at the bound that shows it.
    fn of(row: &ModelEntry) -> Self {
        let is_small = |bound: &&Bound| {
            bound.profile == Profile::Ci && bound.counts.is_some_and(|counts| counts.distinct <= SMALL)
        };
        let bounds = row.bounds.iter().filter(is_small);
        let bounds = bounds.map(|bound| (bound.name, row.case(Some(bound.name), &[], None), usize::MAX));
        let mutants = row.mutants.iter().map(|mutant| (mutant.name, row.case(None, &[], Some(mutant.name)), SOME));
        // In a run of the simulator more can happen.
        let simulated = row.constants.iter().filter(|constant| constant.name == "simulated").map(|constant| {
            let set = [(constant.name.to_owned(), "true".to_owned())];
            (constant.name, row.case(None, &set, None), SOME)
        });
        let mut cases: Vec<_> = bounds.collect();
        if cases.is_empty() {
            // No bound is small enough for all its states.
            cases.push(("ci", row.case(None, &[], None), SOME));
        }
        cases.extend(mutants.chain(simulated));
        let seen = cases.into_par_iter().map(|(at, case, most)| Self::at(at, &case, most, scope::is_deep()));
        let mut seen = seen.reduce(Self::default, Self::and);

        // The samples may have missed a rare kind of action.
        for mutant in &row.mutants {
            if !seen.processes || seen.not_taken() == never_taken(row.name) {
                break;
            }
            seen = seen.and(Self::at(mutant.name, &row.case(None, &[], Some(mutant.name)), SOME, true));
        }
        seen
    }

    fn not_taken(&self) -> Vec<&'static str> {
        self.kinds.difference(&self.taken).copied().collect()
    }

    /// Looks at so many states of a model, breadth first.
    fn at(at: &str, case: &Result<Case, InputError>, most: usize, draws_all: bool) -> Self {
        let case = case.as_ref().expect("what is registered fits");
        let place = format!("{} {at}", case.model);
        let mut walk = case.subject.walk();
        let (kinds, _) = walk.names();
        let mut seen =
            Self { processes: !walk.processes().is_empty(), kinds: kinds.into_iter().collect(), ..Self::default() };
        let breadth = breadth(&mut walk, most);
        seen.claims_are_their_parts(&walk, &place, &breadth);
        if seen.processes {
            let stride = if case.mutant.is_some() && !draws_all { MUTANT_STRIDE } else { 1 };
            let actions = seen.scenes_fit(&mut walk, &place, &breadth, stride);
            scenes_fit_where_nothing_happens(&mut walk, &place, &breadth, &actions);
        }
        seen
    }

    /// Adds what was seen at another bound or with another bug.
    fn and(mut self, other: Self) -> Self {
        self.processes |= other.processes;
        self.kinds.extend(other.kinds);
        self.taken.extend(other.taken);
        self.falsified.extend(other.falsified);
        for (claim, has_parts) in other.claims {
            *self.claims.entry(claim).or_default() |= has_parts;
        }
        self
    }

    fn claims_are_their_parts(&mut self, walk: &Walk, place: &str, breadth: &Breadth) {
        let names = |clauses: &[Clause]| clauses.iter().map(|clause| clause.name.clone()).collect::<Vec<_>>();
        let parts = |truth: Truth| (truth.claim, names(&truth.clauses));
        let parts: BTreeMap<_, _> = truths(walk, breadth.at(0).0).map(parts).collect();
        for (claim, names) in &parts {
            assert_eq!(names.iter().collect::<BTreeSet<_>>().len(), names.len(), "{place}: {claim}");
        }
        for Truth { claim, kind, clauses, .. } in truths(walk, breadth.at(0).0) {
            self.claims.insert((claim, kind), !clauses.is_empty());
        }

        for at in 0..breadth.len() {
            let id = breadth.at(at).0;
            for Truth { claim, holds, clauses, .. } in truths(walk, id) {
                let has_same_parts = clauses.iter().map(|clause| &clause.name).eq(&parts[claim]);
                assert!(has_same_parts, "{place}: {claim} has other parts in {}", walk.value(id));
                let all = clauses.iter().all(|clause| clause.holds);
                assert!(clauses.is_empty() || all == holds, "{place}: {claim} in {}: {clauses:?}", walk.value(id));
                if !all {
                    self.falsified.insert(claim);
                }
            }
        }
        assert!(!parts.is_empty(), "{place} claims nothing of states");
    }

    /// Every step happens at a process, an action always at the same one. What is received was sent on the way by which
    /// the state was met first, or in the step itself; that it was on every other way too follows from the messages'
    /// being a part of the state. No initial state has messages.
    fn scenes_fit(&mut self, walk: &mut Walk, place: &str, breadth: &Breadth, stride: usize) -> Actions {
        let processes = walk.processes().len();
        let mut actions = Actions::new();
        // For each state, the messages of the step that first led to it.
        let mut sent: Vec<Option<Vec<Message>>> = vec![None; breadth.len()];
        for at in (0..breadth.len()).step_by(stride) {
            let mut path = Vec::new();
            let mut after = at;
            while let Some((before, edge)) = breadth.at(after).1 {
                sent[after].get_or_insert_with(|| walk.scene(breadth.at(before).0, edge).sent);
                path.push(after);
                after = before;
            }
            let earlier: Vec<_> = path.iter().flat_map(|&state| &sent[state]).flatten().collect();

            let id = breadth.at(at).0;
            for &edge in &*walk.edges(id) {
                let ((action, kind), scene) = (walk.action(id, edge), walk.scene(id, edge));
                let step = || format!("{place}: {action} in {}: {scene:?}", walk.value(id));
                let within = |message: &Message| message.from < processes && message.to.is_none_or(|to| to < processes);
                assert!(scene.process.is_some_and(|process| process < processes), "{}", step());
                assert!([&scene.sent, &scene.received, &scene.lost].into_iter().flatten().all(within), "{}", step());
                let arrives = |message| earlier.contains(&message) || scene.sent.contains(message);
                assert!(scene.received.iter().chain(&scene.lost).all(arrives), "{}", step());
                let known = actions.entry(action.clone()).or_insert((scene.process, scene.fault));
                assert_eq!(*known, (scene.process, scene.fault), "{}", step());
                self.taken.extend(kind);
            }
        }
        actions
    }
}

/// An action that is not enabled is at the same process, and the same fault.
fn scenes_fit_where_nothing_happens(walk: &mut Walk, place: &str, breadth: &Breadth, actions: &Actions) {
    for at in (0..breadth.len()).step_by(1 + breadth.len() / FEW) {
        let id = breadth.at(at).0;
        for disabled in walk.disabled(id) {
            let told = (disabled.scene.process, disabled.scene.fault);
            let known = actions.get(&disabled.action);
            assert!(known.is_none_or(|known| *known == told), "{place}: {} in {}", disabled.action, walk.value(id));
        }
    }
}

fn never_taken(name: &str) -> &'static [&'static str] {
    NEVER.iter().find(|(model, _)| *model == name).map_or(&[], |(_, kinds)| kinds)
}

/// The states of a model, breadth first.
fn breadth(walk: &mut Walk, most: usize) -> Breadth {
    let initial = walk.initial().to_vec();
    let mut breadth = Breadth::from(walk, &initial);
    while breadth.len() < most
        && let Some((place, _)) = breadth.take()
    {
        breadth.expand(walk, place);
    }
    breadth
}

/// Returns the truth of each state predicate; for a `leads-to`, that of its goal.
fn truths(walk: &Walk, id: StateId) -> impl Iterator<Item = Truth> {
    walk.truths(id).into_iter().filter(|truth| truth.predicate != "from")
}

/// Every model and every cluster is drawn, claims are their parts, and what a model leaves out is listed above.
#[test]
fn models_are_drawn_and_their_claims_are_their_parts() {
    if !scope::is_deep() {
        proofmark_test_support::leave_to_deep(&["the scenes of mutants in most states".to_owned()]);
    }
    scope::rows(&registry()).into_par_iter().for_each(is_drawn);
}

fn is_drawn(row: &ModelEntry) {
    let (name, seen) = (row.name, Seen::of(row));
    let nobody = NOBODY.iter().any(|(model, _)| *model == name);
    assert_eq!(seen.processes, !nobody, "whether {name} tells of processes");
    assert!(nobody || seen.not_taken() == never_taken(name), "{name}: {:?}", seen.not_taken());
    let whole = seen.claims.iter().filter(|((_, kind), parts)| *kind != "can" && !**parts).map(|((claim, _), _)| claim);
    let listed: BTreeSet<_> =
        WHOLE.iter().filter(|(model, _)| *model == name).flat_map(|(_, claims)| *claims).collect();
    assert!(whole.clone().eq(listed), "{name}: {:?}", whole.collect::<Vec<_>>());
    let with_parts = seen.claims.iter().filter(|(_, parts)| **parts).map(|((claim, _), _)| *claim);
    let late: BTreeSet<_> = LATE.iter().filter(|(model, _)| *model == name).flat_map(|(_, claims)| *claims).collect();
    let expected: BTreeSet<_> = with_parts.filter(|claim| !late.contains(claim)).collect();
    assert_eq!(expected, seen.falsified, "{name}: a part is false somewhere");
}

/// In `Paxos.tla` a 2a is sent on the promises of one quorum, and these alone are drawn as read.
#[test]
fn a_proposer_reads_the_promises_of_one_quorum() {
    let registry = registry();
    let case = registry
        .find("single-decree-paxos")
        .and_then(|row| row.case(None, &[], None))
        .expect("what is registered fits");
    let mut walk = case.subject.walk();
    let (quorum, mut proposed) = (2, 0);
    let breadth = breadth(&mut walk, usize::MAX);
    for place in 0..breadth.len() {
        let steps = walk.steps(breadth.at(place).0);
        for Step { action, scene, .. } in steps.into_iter().filter(|step| step.kind == Some("Phase2a")) {
            let received = scene.received;
            let ballot = action.split_whitespace().nth(4).expect("a 2a names its ballot");
            let promises = received.iter().all(|read| read.text.starts_with(&format!("1b ballot {ballot},")));
            let from: BTreeSet<_> = received.iter().map(|read| read.from).collect();
            assert!(promises && from.len() == quorum && received.len() == quorum, "{action}: {received:?}");
            proposed += 1;
        }
    }
    assert!(proposed > 0);
}
