//! A gap fails the test, and the line that its report prints accepts it.

use super::backup::{log, log_with_defaults};
use super::{STEPS, fails_with, passes};
use crate::machine::Machine;
use proofmark_testing::nodes::{Fault, Network, Nodes, Start};
use std::mem::take;

#[test]
fn no_node_stays_down() {
    let with_members = || log_with_defaults(None).members(|node| (0..node.start.nodes).collect());
    has_gap(|| with_members().steps(STEPS), "no-permanent-crash", "vacuous: no node stayed down, since");
    passes(with_members().tolerated_failures(|_| 0));

    let never = || log_with_defaults(None).may_stay_down(|_, _| false).steps(STEPS);
    has_gap(never, "no-permanent-crash", "vacuous: no node stayed down, although");
}

#[test]
fn a_fault_has_no_effect() {
    let test = || log(None).may_crash(|_, _| false).steps(STEPS);
    has_gap(test, "ineffective-fault:Restart", "vacuous: the fault `Restart` never had an effect");
}

#[test]
fn a_leader_is_not_replaced() {
    // A backup calls itself a leader after a restart, but only the primary decides.
    let test = || {
        let test = log(None).steps(STEPS);
        test.leaders(|node| node.start.id as u64, |node| node.start.id == 0 || node.start.restarts > 0)
    };
    has_gap(test, "no-failover", "incomplete: with 3 nodes, nothing is decided");
}

#[test]
fn few_runs_decide_anything_under_faults() {
    #[derive(Default)]
    struct Node {
        id: usize,
        /// Number of ticks until it takes proposals. In most runs, the faults do not last that long.
        delay: u64,
        value: Option<u64>,
        outbox: Vec<(usize, Option<u64>)>,
    }

    let test = || {
        let start = |start: Start, (): &mut ()| Node {
            id: start.id,
            delay: if start.run_seed.is_multiple_of(25) { 0 } else { 1_000 },
            ..Node::default()
        };
        let receive = |node: &mut Node, _, value: Option<u64>| node.value = node.value.or(value);
        let propose = |node: &mut Node, value| {
            if node.id == 0 && node.delay == 0 {
                node.value.get_or_insert(value);
            }
        };
        Nodes::new(Network::Datagrams, start, |node| take(&mut node.outbox), receive)
            .sizes([2])
            .without([Fault::Restart])
            .tick(10, |node| {
                node.delay = node.delay.saturating_sub(1);
                node.outbox.push((1 - node.id, node.value));
            })
            .consensus(propose, |node| node.value)
            .steps(600_000)
    };
    has_gap(test, "few-decisions", "vacuous: only ");
}

#[test]
fn crashes_leave_too_many_states_of_the_model() {
    // The action is always enabled, so no later action shows how many a crash has undone.
    let counter = |_| Machine::new(|_| vec![()], |count: &u64, ()| Some(count + 1));
    let test = |actions_per_step| log(None).model(counter, move |_| vec![(); actions_per_step]).steps(STEPS);
    has_gap(|| test(40), "partly-judged", "incomplete: the model judged only a part of most runs");
    passes(test(1));
}

#[test]
fn most_runs_end_with_a_known_failure() {
    let test = || {
        let test = log(None).sizes([3, 5, 5, 5, 5]).steps(STEPS);
        test.invariant("small", |nodes| nodes.len() < 5).known_failure("`small`")
    };
    has_gap(test, "mostly-known-failures", "vacuous: most runs ended with a known failure");
}

/// Requires that a test has exactly this gap.
#[track_caller]
fn has_gap<N, S>(test: impl Fn() -> Nodes<N, S>, name: &str, verdict: &str) {
    let report = fails_with(test(), &format!("The `Nodes` test is {verdict}"));
    assert!(report.contains(&format!("add `.accept([{name:?}])`")), "{report}");
    assert_eq!(test().accept([name]).assert_ok().reservations.len(), 1);
}
