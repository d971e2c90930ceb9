//! Liveness is owed to the fairness that it states: without it, or without one kind of it, the claim is false.

use crate::scope;
use proofmark_harness::check::{Finding, Options, check};
use proofmark_models::failover::Failover;
use proofmark_models::failure_detector::FailureDetector;
use proofmark_models::locks::lease::LeaseLock;
use proofmark_models::locks::service::LockService;
use proofmark_models::paxos::Paxos;
use proofmark_models::paxos_commit::PaxosCommit;
use proofmark_models::raft::Raft;
use proofmark_models::sharding::Sharding;
use proofmark_models::transactions::Transactions;
use proofmark_vocabulary::{Bound, Catalogued, Constants, Describe, Fairness, Formula, Model, Temporal, Value};
use std::collections::BTreeSet;
use std::sync::Arc;

/// A model with the liveness properties of another one, but with fewer fairness assumptions.
struct Unfair<M> {
    model: M,
    /// The kind of fairness that is not owed, such as `Sync`; `None` for all of them.
    dropped: Option<&'static str>,
}

impl<M: Catalogued> Model for Unfair<M> {
    type State = M::State;
    type Action = M::Action;

    fn init_states(&self) -> Vec<M::State> {
        self.model.init_states()
    }

    fn actions(&self, state: &M::State, actions: &mut Vec<M::Action>) {
        self.model.actions(state, actions);
    }

    fn next_state(&self, state: &M::State, action: M::Action) -> Option<M::State> {
        self.model.next_state(state, action)
    }
}

impl<M: Catalogued> Describe for Unfair<M> {
    fn action_kinds(&self) -> &'static [&'static str] {
        self.model.action_kinds()
    }

    fn action_kind(&self, action: &M::Action) -> usize {
        self.model.action_kind(action)
    }

    fn action_in_words(&self, action: &M::Action) -> String {
        self.model.action_in_words(action)
    }

    fn value(&self, state: &M::State) -> Value {
        self.model.value(state)
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let owed = |fairness: Vec<Fairness<M>>| {
            let owed = fairness.into_iter();
            let owed = owed.filter(|fair| self.dropped.is_some_and(|kind| kind_of(&fair.name) != kind));
            owed.map(|Fairness { name, strength, includes }| Fairness { name, strength, includes }).collect()
        };
        let weaker = |claim: Temporal<M>| match claim.formula {
            Formula::LeadsTo(from, to, fairness) => {
                let from = move |unfair: &Self, state: &M::State| from(&unfair.model, state);
                let to = move |unfair: &Self, state: &M::State| to(&unfair.model, state);
                Some(Temporal::leads_to(claim.name, from, to, owed(fairness)))
            }
            Formula::EventuallyAlways(goal, fairness) => {
                let goal = move |unfair: &Self, state: &M::State| goal(&unfair.model, state);
                Some(Temporal::eventually_always(claim.name, goal, owed(fairness)))
            }
            _ => None,
        };
        self.model.temporal().into_iter().filter_map(weaker).collect()
    }
}

/// `Sync(2)` is of the kind `Sync`, and `server 0 asks server 1` of the kind `server asks server`.
fn kind_of(class: &str) -> String {
    let class = class.split('(').next().unwrap_or(class);
    let words = class.split(' ').filter(|word| word.parse::<usize>().is_err());
    words.collect::<Vec<_>>().join(" ")
}

/// Returns the model at a place: the name of a bound, and constants that are changed there, such as `ci terms=1`.
fn at<M: Catalogued>(place: &str) -> (M, Bound) {
    let mut words = place.split(' ');
    let name = words.next();
    let bound = M::bounds().into_iter().find(|bound| Some(bound.name) == name).expect("the bound exists");
    let constants = Constants::choose(&M::constants(), &bound.constants, words.filter_map(|set| set.split_once('=')));
    (M::new(&constants.expect("the constants exist"), None).expect("the constants fit together"), bound)
}

/// Returns the names of the claims, and of those that fail. Returns `None` if the model is not in the scope of this
/// run, or if the bound is large and the run is not deep.
fn failing<M: Catalogued>(place: &str, dropped: Option<&'static str>) -> Option<(BTreeSet<String>, BTreeSet<String>)> {
    if !scope::includes(M::NAME) {
        return None;
    }
    let (model, bound) = at::<M>(place);
    if !scope::is_deep() && bound.counts.is_some_and(|counts| counts.distinct > 100_000) {
        proofmark_test_support::leave_to_deep(&[format!("{} at {}", M::NAME, bound.name)]);
        return None;
    }
    let model = Arc::new(Unfair { model, dropped });
    let found = check(&model, |_| true, &Options::default(), &()).expect("the options fit");
    assert!(found.cut.is_none());
    let fails = |finding: &Finding| matches!(finding, Finding::Violated(_));
    let failed = found.properties.iter().filter(|property| fails(&property.finding));
    let claimed = found.properties.iter().map(|property| property.name.clone());
    Some((claimed.collect(), failed.map(|property| property.name.clone()).collect()))
}

/// Asserts that the model has liveness properties at each place, and that all fail if nothing is owed.
#[track_caller]
fn assert_all_fail<M: Catalogued>(places: &[&str]) {
    for place in places {
        let Some((claimed, failed)) = failing::<M>(place, None) else { continue };
        assert!(!claimed.is_empty());
        assert_eq!(claimed, failed, "{place}, nothing owed");
    }
}

/// Asserts for each row that at a place, and without one kind of fairness, exactly these properties fail.
#[track_caller]
fn assert_needs<M: Catalogued>(rows: &[(&str, &'static str, &[&str])]) {
    for &(place, dropped, expected) in rows {
        let Some((_, failed)) = failing::<M>(place, Some(dropped)) else { continue };
        assert_eq!(failed, expected.iter().map(ToString::to_string).collect(), "{place} without {dropped}");
    }
}

/// Every liveness property of multi-decree Paxos fails if nothing is owed, and needs each kind of what it states.
#[test]
fn paxos_needs_the_fairness_that_it_states() {
    assert_all_fail::<Paxos>(&["live", "recovery"]);
    let proposer: &[&str] =
        &["a lone proposer gets a value chosen", "a lone proposer gets all submitted values chosen"];
    let replica: &[&str] = &["a lagging replica catches up"];
    assert_needs::<Paxos>(&[
        ("live", "BecomeLeader", proposer),
        ("live", "Propose", proposer),
        ("live", "Promise", proposer),
        ("live", "Accept", proposer),
        ("live", "Forward", proposer),
        ("live", "Apply", replica),
        ("live", "CatchUp", replica),
        ("recovery", "Sync", proposer),
        ("recovery", "Restart", proposer),
        ("failover", "Prepare", &["progress resumes after the leader crashes for good"]),
        ("failover", "Learn", &["progress resumes after the leader crashes for good"]),
        // No claim is owed anything of this kind.
        ("live", "Learn", &[]),
    ]);
}

/// Every claim that something comes to pass in Raft fails if nothing is owed, and needs each kind of what it states.
#[test]
fn raft_needs_the_fairness_that_it_states() {
    const ELECTED: &str = "an unopposed, electable candidate is elected";
    const COMMITS: &str = "an entry of a stable leader commits";
    const CATCHES_UP: &str = "a lagging follower catches up";
    const LEFT: &str = "a joint configuration is left";
    const COMPLETES: &str = "a membership change completes";
    const DISK: &str = "ci async-disk=true";
    const CRASH: &str = "ci terms=1 crashes=1";
    const STEPS_DOWN: &str = "a leader hears from a quorum or steps down";
    let [ci, joint, transfer, quorum, bridge] = ["ci", "joint", "transfer", "check-quorum-single", "bridge"];
    assert_all_fail::<Raft>(&[ci, joint, transfer, quorum, bridge, DISK, CRASH]);
    let basic: &[&str] = &[ELECTED, COMMITS, CATCHES_UP];
    let of_joint: &[&str] = &[ELECTED, COMMITS, CATCHES_UP, LEFT, COMPLETES];
    assert_needs::<Raft>(&[
        (ci, "server goes on", &[ELECTED, COMMITS][..]),
        (ci, "server asks server", basic),
        (ci, "server hears server", basic),
        (ci, "server is answered by server", basic),
        (joint, "server goes on", &[ELECTED, COMMITS, LEFT, COMPLETES]),
        (joint, "server asks server", of_joint),
        (joint, "server hears server", of_joint),
        (joint, "server is answered by server", of_joint),
        (joint, "StepDown", &["a removed leader steps down"]),
        // A leader that never gives up handing over may tell the follower that alone.
        (transfer, "server goes on", &[ELECTED, COMMITS, CATCHES_UP, "a leadership transfer ends"]),
        (quorum, "CheckQuorum", &[STEPS_DOWN]),
        (bridge, "CheckQuorum", &[ELECTED, STEPS_DOWN]),
        (bridge, "Expire", &[ELECTED]),
        (DISK, "Sync", basic),
        // What is in flight to who is down is in the way of all else, until it is lost.
        (CRASH, "the network moves", basic),
        (ci, "the network moves", &[]),
    ]);
}

/// Every liveness property of the failure detector fails if nothing is owed, and needs each kind of what it states.
#[test]
fn the_failure_detector_needs_the_fairness_that_it_states() {
    const COMPLETENESS: &str = "strong completeness";
    const ACCURACY: &str = "eventual accuracy";
    const ALIVE_AGAIN: &str = "a restarted node is alive again everywhere";
    const ENDS: &str = "a suspicion ends";
    const LEAVES: &str = "a crashed node is removed from every member list";
    const AGREE: &str = "live nodes agree on every node";
    const SPREADS: &str = "gossip spreads a death until the node is removed";
    assert_all_fail::<FailureDetector>(&["ci", "restart", "rejoin", "false-death", "pair"]);
    assert_needs::<FailureDetector>(&[
        ("rejoin", "Timeout", &[COMPLETENESS, LEAVES, AGREE][..]),
        ("rejoin", "Probe", &[COMPLETENESS, LEAVES, AGREE]),
        ("rejoin", "Confirm", &[ENDS, LEAVES, AGREE]),
        ("rejoin", "Remove", &[LEAVES]),
        ("rejoin", "Gossip", &[ALIVE_AGAIN, ENDS, ACCURACY, AGREE, SPREADS]),
        ("rejoin", "Join", &[ALIVE_AGAIN, ACCURACY, AGREE]),
        ("rejoin", "Stabilise", &[ACCURACY, AGREE]),
    ]);
}

/// Every liveness property of distributed transactions fails if nothing is owed, and needs each kind of what it
/// states.
#[test]
fn transactions_need_the_fairness_that_they_state() {
    const FREED: &str = "an ended transaction holds no lock";
    const ANSWERED: &str = "the application is told the outcome, or that it is unknown";
    let [single, replicated, contention] = ["ci", "replicated", "contention"];
    for place in [single, replicated, contention] {
        let Some((claimed, failed)) = failing::<Transactions>(place, None) else { continue };
        assert_eq!(
            claimed,
            ["AC4 non-triviality", "AC5 termination", FREED, "non-blocking", ANSWERED].map(String::from).into()
        );
        assert_eq!(claimed, failed, "{place:?}, nothing owed");
    }
    let decided: &[&str] = &["AC5 termination", FREED, "non-blocking"];
    let told: &[&str] = &["AC4 non-triviality", "AC5 termination", FREED, "non-blocking"];
    assert_needs::<Transactions>(&[
        (replicated, "Vote", &["AC4 non-triviality"][..]),
        (replicated, "Commit", &["AC4 non-triviality"]),
        (replicated, "Tell", &["AC4 non-triviality", "AC5 termination", FREED, "non-blocking", ANSWERED]),
        (replicated, "ReceiveCommit", told),
        (replicated, "ReceiveAbort", decided),
        (replicated, "TimeOut", &["AC5 termination", FREED, "non-blocking", ANSWERED]),
        (replicated, "Answer", decided),
        (replicated, "Inquire", decided),
        (replicated, "TakeOver", decided),
        (replicated, "Refuse", &["AC5 termination", "non-blocking"]),
        (replicated, "Restart", &["AC5 termination"]),
        (single, "Restart", decided),
    ]);
}

/// Every claim that something comes to pass at the lock service fails if nothing is owed, and needs each kind of what it
/// states.
#[test]
fn the_lock_service_needs_the_fairness_that_it_states() {
    const CRASHED: &str = "a crashed holder's lock is freed";
    const RELEASED: &str = "a released lock is freed";
    const WAITER: &str = "waiter 0 is granted, times out or is cancelled";
    assert_all_fail::<LockService>(&["queue", "watch", "faults"]);
    assert_needs::<LockService>(&[
        ("faults", "Tick", &[CRASHED, RELEASED, WAITER][..]),
        ("faults", "Expire", &[CRASHED, RELEASED, WAITER]),
        ("faults", "Receive", &[RELEASED, WAITER]),
        ("faults", "Resend", &[RELEASED, WAITER]),
        ("faults", "Release", &[WAITER]),
        ("faults", "LearnEnd", &[WAITER]),
        ("faults", "EndDelay", &[WAITER]),
        ("queue", "LearnGrant", &[WAITER]),
        ("watch", "Look", &[WAITER]),
        ("watch", "Notify", &[WAITER]),
        ("checkpoints", "Checkpoint", &[CRASHED, WAITER]),
        ("checkpoints", "Expire", &[CRASHED, WAITER]),
        // No claim is owed anything of these kinds.
        ("faults", "GiveUp", &[]),
        ("watch", "Sleep", &[]),
    ]);
}

/// Every claim that something comes to pass in sharding fails if nothing is owed, and needs each kind of what it states.
#[test]
fn sharding_needs_the_fairness_that_it_states() {
    const ENDS: &str = "every handoff ends";
    const LEARNS: &str = "every router learns the newest view";
    const ACKNOWLEDGED: &str = "every write is acknowledged";
    const ABORTS: &str = "a handoff to a dead receiver can be aborted";
    const GIVES_UP: &str = "a receiver stops waiting for an aborted handoff";
    let [crash, disk, chain] = ["crash", "disk", "chain-crash"];
    assert_all_fail::<Sharding>(&[crash, disk, chain]);
    let both: &[&str] = &[ENDS, ACKNOWLEDGED];
    assert_needs::<Sharding>(&[
        (crash, "Advance", both),
        (crash, "Copy", both),
        (crash, "Receive", both),
        (crash, "Count", both),
        (crash, "Freeze", both),
        (crash, "Switch", both),
        (crash, "Install", both),
        (crash, "Restart", both),
        (disk, "Sync", both),
        (crash, "Finish", &[ENDS]),
        // Neither is owed for the other's sake: an abort needs no restart, and a handoff that ends no abort.
        (chain, "Abort", &[ABORTS]),
        (chain, "Advance", &[ABORTS, ENDS, ACKNOWLEDGED]),
        (chain, "Restart", &[GIVES_UP, ENDS, ACKNOWLEDGED]),
        (chain, "GiveUp", &[GIVES_UP]),
        (crash, "Learn", &[LEARNS, ACKNOWLEDGED]),
        (crash, "Send", &[ACKNOWLEDGED]),
        (crash, "Serve", &[ACKNOWLEDGED]),
        // No claim is owed that data are deleted.
        (crash, "CleanUp", &[]),
    ]);
}

/// Every claim that something comes to pass at the lease lock fails if nothing is owed, and needs each kind of what it
/// states.
#[test]
fn the_lease_lock_needs_the_fairness_that_it_states() {
    const CRASHED: &str = "a crashed holder's lock is freed";
    const RELEASED: &str = "a released lock is freed";
    const OVER: &str = "an expired lease is freed";
    const DELETED: &str = "a delete that arrives frees the lock";
    const WAITER: &str = "waiter 0 is granted, times out or is cancelled";
    assert_all_fail::<LeaseLock>(&["crash", "paused", "watchdog", "fenced-restart", "redlock-paused"]);
    assert_needs::<LeaseLock>(&[
        ("crash", "Tick", &[CRASHED, RELEASED, OVER, WAITER][..]),
        // The key of who has released by a message that is lost comes free in time.
        ("crash", "Arrive", &[CRASHED, OVER, WAITER]),
        ("crash", "Delete", &[DELETED]),
        ("crash", "Grant", &[WAITER]),
        ("crash", "Acquire", &[WAITER]),
        ("watchdog", "Arrive", &[CRASHED, RELEASED, OVER, WAITER]),
        ("watchdog", "Release", &[WAITER]),
        ("fenced-restart", "Restart", &[WAITER]),
        // To give up is owed by nobody.
        ("crash", "GiveUp", &[]),
    ]);
}

/// Every claim that something comes to pass in Paxos Commit fails if nothing is owed, and needs each kind of what it
/// states.
#[test]
fn paxos_commit_needs_the_fairness_that_it_states() {
    let all = ["AC4 non-triviality", "AC5 termination", "non-blocking"];
    let Some((claimed, failed)) = failing::<PaxosCommit>("ci", None) else { return };
    assert_eq!(claimed, all.map(String::from).into());
    assert_eq!(claimed, failed, "nothing owed");
    let decided = &all[1..];
    assert_needs::<PaxosCommit>(&[
        ("ci", "RMPrepare", &all[..1]),
        ("ci", "Phase1a", decided),
        ("ci", "Phase1b", decided),
        ("ci", "Phase2a", decided),
        ("ci", "Phase2b", &all),
        ("ci", "Commit", &all),
        ("ci", "Abort", decided),
        ("ci", "RMRcvCommitMsg", &all),
        ("ci", "RMRcvAbortMsg", decided),
        ("ci", "Restart", &all[1..2]),
    ]);
}

/// Every claim that something comes to pass in a failover fails if nothing is owed, and needs each kind of what it
/// states.
#[test]
fn failover_needs_the_fairness_that_it_states() {
    const REPLACED: &str = "a crashed master is replaced";
    const CRASHED: &str = "a crashed holder's lock is freed";
    const GRANT: &str = "a grant is never lost";
    const RELEASED: &str = "a released lock is freed";
    const STEPS_DOWN: &str = "a refused master steps down";
    const DECIDED: [&str; 2] = ["AC5 termination", "non-blocking"];
    let [crash, restart] = ["crash", "restart"];
    assert_all_fail::<Failover>(&[crash, restart]);
    for (place, dropped, decides, expected) in [
        (crash, "TakeOver", true, &[REPLACED, GRANT, RELEASED][..]),
        (crash, "ReadLog", true, &[CRASHED, REPLACED, GRANT, RELEASED]),
        (crash, "Append", true, &[CRASHED, RELEASED]),
        (crash, "Refuse", true, &[RELEASED, STEPS_DOWN]),
        (crash, "TellGrant", false, &[GRANT]),
        (crash, "Hold", false, &[GRANT]),
        (crash, "Propose release", false, &[RELEASED]),
        (crash, "Propose revoke", false, &[CRASHED]),
        (crash, "Propose decision", true, &[]),
        (crash, "TellOutcome", true, &[]),
        (crash, "Vote", true, &[]),
        (crash, "Learn", true, &[]),
        // Without it nobody learns that a holder or a master has crashed.
        (crash, "Suspect", false, &["non-blocking", CRASHED, REPLACED, GRANT, RELEASED]),
        (restart, "Restart", true, &[REPLACED]),
        // The participant that has crashed need not come back.
        (crash, "Restart", false, &["AC5 termination"]),
    ] {
        let Some((_, failed)) = failing::<Failover>(place, Some(dropped)) else { continue };
        let decides = DECIDED.iter().filter(|_| decides);
        let expected = decides.chain(expected).map(ToString::to_string).collect();
        assert_eq!(failed, expected, "{place:?} without {dropped}");
    }
}
