//! The monitor of a log and the model `replicated-log`.
//!
//! If all values are proposed, `decide` is exactly the model's `Commit`. `observe` is any number of them, so an
//! unchanged log is a stuttering step.

use crate::monitors::{actions, bounds, broken_rule, search};
use proofmark_base::monitors::{Leaders, ReplicatedLog};
use proofmark_model_problems::replicated_log::{self as model, Action, Prefix, State};
use proofmark_vocabulary::Model;
use std::collections::HashSet;

type Product = (State, ReplicatedLog<u8>);

fn with_proposals(values: u8) -> ReplicatedLog<u8> {
    let mut monitor = ReplicatedLog::new();
    for value in 0..values {
        monitor.propose(value);
    }
    monitor
}

#[test]
fn a_decision_is_accepted_exactly_if_the_model_allows_it() {
    for (model, states) in bounds::<model::ReplicatedLog>() {
        // This omits the first decider of each entry, which only messages use. The next test includes it.
        let key = |(state, monitor): &Product| {
            let lengths: Vec<_> = (0..model.servers).map(|server| monitor.length(server)).collect();
            (*state, monitor.decided().to_vec(), lengths)
        };
        let reached = search((State::default(), with_proposals(model.values)), key, |(state, before)| {
            let mut successors = Vec::new();
            for action in actions(&model, state) {
                let Action::Commit(server, value) = action;
                let mut monitor = before.clone();
                let rule = broken_rule(monitor.decide(server, &value));
                if let Some(next) = model.next_state(state, action) {
                    assert_eq!(rule, None, "{action:?} in {state:?}");
                    successors.push((next, monitor));
                } else {
                    assert_eq!((rule, &monitor), (Some("agreement"), before), "{action:?} in {state:?}");
                }
            }
            successors
        });
        assert_eq!(reached.len(), states);
    }
}

#[test]
fn a_whole_log_is_accepted_exactly_if_commits_lead_to_it() {
    let (model, states) = bounds::<model::ReplicatedLog>().next().unwrap();
    let logs = search(Prefix::default(), Clone::clone, |log| {
        if log.len() == model.length { Vec::new() } else { (0..model.values).map(|value| log.with(value)).collect() }
    });

    let reached = search((State::default(), with_proposals(model.values)), Clone::clone, |(state, before)| {
        let mut successors = Vec::new();
        for server in 0..model.servers {
            let own = state.committed[server];
            for log in &logs {
                let commit = |state, value| model.next_state(&state, Action::Commit(server, value));
                let next = log.iter().skip(own.len()).try_fold(*state, commit);
                let next = next.filter(|next| next.committed[server] == *log);

                let mut monitor = before.clone();
                let result = monitor.observe(server, &log.iter().collect::<Vec<_>>());
                assert_eq!(result.is_ok(), next.is_some(), "{log:?} at server {server} in {state:?}");
                if *log == own {
                    assert_eq!(monitor, *before);
                }
                successors.extend(next.map(|next| (next, monitor)));
            }
        }
        successors
    });
    assert_eq!(reached.iter().map(|(state, _)| state).collect::<HashSet<_>>().len(), states);
}

#[test]
fn only_a_proposed_value_is_decided() {
    let mut log = with_proposals(1);
    assert_eq!(broken_rule(log.observe(0, &[0, 1])), Some("validity"));
    log.propose(1);
    assert_eq!(log.observe(0, &[0, 1, 1]), Ok(()));
}

#[test]
fn a_log_shrinks_only_in_a_crash_of_its_node() {
    let mut log = with_proposals(2);
    log.observe(0, &[0, 1]).unwrap();
    log.crash(1);
    assert_eq!(broken_rule(log.observe(0, &[0])), Some("no lost decision"));
    log.crash(0);
    assert_eq!(log.observe(0, &[0]), Ok(()));
}

#[test]
fn a_decision_outlives_every_node_that_knew_it() {
    let mut log = with_proposals(2);
    log.decide(0, &0).unwrap();
    log.crash(0);
    assert_eq!(broken_rule(log.decide(0, &1)), Some("agreement"));
    assert_eq!(broken_rule(log.decide(1, &1)), Some("agreement"));
}

#[test]
fn a_snapshot_has_only_decided_entries() {
    let mut log = with_proposals(2);
    log.observe(0, &[0, 1]).unwrap();
    assert_eq!(broken_rule(log.restore(1, 3)), Some("validity"));
    log.restore(1, 2).unwrap();
    log.restore(1, 1).unwrap();
    assert_eq!(broken_rule(log.decide(1, &0)), Some("agreement"));
    assert_eq!(log.decide(1, &1), Ok(()));
}

#[test]
fn a_log_has_any_length() {
    let mut values: Vec<u32> = (0..70_000).collect();
    let mut log = ReplicatedLog::new();
    for &value in &values {
        log.propose(value);
    }
    log.observe("a", &values).unwrap();

    values[69_999] = 0;
    let violation = log.observe("b", &values).unwrap_err();
    assert_eq!(violation.to_string(), "`agreement`: node b has 0 at position 69999, where node a decided 69999");
}

#[test]
fn a_term_has_one_leader_for_ever() {
    let mut leaders = Leaders::new();
    for (node, term) in [(0, 1), (1, 3), (0, 1), (2, 2), (0, 4)] {
        assert_eq!(leaders.lead(node, term), Ok(()));
    }
    assert_eq!(broken_rule(leaders.lead(1, 1)), Some("one leader per term"));
}
