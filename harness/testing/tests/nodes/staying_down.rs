//! The nodes that may stay down: a minority by default, or those that the state allows.

use super::backup::log_with_defaults;
use super::{is_vacuous, passes, violates};
use proofmark_test_support::reports::file_in;
use proofmark_testing::nodes::{Fault, Network, Nodes};
use std::mem::take;

#[test]
fn a_log_with_a_fixed_primary_must_say_that_it_needs_it() {
    let report = violates(log_with_defaults(None), "progress");
    assert!(report.contains("node 0 crashes for good"), "{report}");
    assert!(report.contains("add `.tolerated_failures(|_| 0)`"), "{report}");
    passes(log_with_defaults(None).tolerated_failures(|_| 0));
    passes(log_with_defaults(None).may_stay_down(|_, id| id != 0));
}

#[test]
fn a_stated_number_also_limits_the_nodes_that_the_state_allows() {
    let test = || {
        let test = log_with_defaults(None).without([Fault::Restart]).may_stay_down(|_, id| id != 0);
        test.invariant("one is down", |nodes| nodes.iter().filter(|node| node.is_none()).count() <= 1)
    };
    violates(test(), "one is down");
    passes(test().tolerated_failures(|_| 1));
}

#[test]
fn a_short_search_continues_until_a_node_has_stayed_down() {
    for seed in 0..5 {
        let test = log_with_defaults(None).may_crash(|_, id| id == 1).seed(seed).steps(1);
        let coverage = test.accept(["ineffective-fault"]).assert_ok();
        assert!(coverage.to_string().contains("permanent crashes"), "{coverage}");
    }
}

/// raft-rs had such a bug: after a change of members, progress needed a node that might be gone.
#[test]
fn a_removed_member_may_be_switched_off() {
    let test = |passes_news_on| handover(Network::Datagrams, passes_news_on).may_stay_down(is_retired);
    let report = violates(test(false), "progress");
    assert!(report.contains("node 0 crashes for good") && !report.contains("By default"), "{report}");

    let file = file_in(&report);
    assert!(violates(test(false).pin_file(&file), "progress").contains("pinned in"));
    passes(test(true).pin_file(&file));
    is_vacuous(handover(Network::Datagrams, false).may_stay_down(|_, _| false).pin_file(file), "`may_stay_down`");
}

#[test]
fn a_removed_member_may_be_the_only_one_that_crashes() {
    let test = |passes_news_on| {
        let test = handover(Network::Datagrams, passes_news_on).tolerated_failures(|_| 1);
        test.may_crash(|nodes, id| id == 0 && is_retired(&nodes[1..], id))
    };
    violates(test(false), "progress");
    passes(test(true));
}

/// Node 1 may crash while it is a backup, and then become the owner.
#[test]
fn a_node_returns_if_it_may_no_longer_stay_down() {
    let is_backup = |nodes: &[Option<&Node>], id| id == 1 && nodes[0].is_some_and(|node| node.state.owner == 0);
    for network in [Network::Datagrams, Network::Connections, Network::Reliable] {
        violates(handover(network, true).may_stay_down(|_, id| id == 1), "progress");
        passes(handover(network, true).may_stay_down(is_backup));
    }
    passes(handover(Network::Datagrams, true).may_stay_down(is_backup).without([Fault::Restart]));
}

fn is_retired(nodes: &[Option<&Node>], id: usize) -> bool {
    id == 0 && nodes.iter().flatten().any(|node| node.state.owner == 1)
}

/// Returns a log that node 0 owns, until it hands it over to node 1. The owners keep sending their state, and the third
/// node does so only if it `passes_news_on`.
fn handover(network: Network, passes_news_on: bool) -> Nodes<Node, State> {
    Nodes::new(
        network,
        |start, state: &mut State| Node { id: start.id, state: state.clone(), outbox: Vec::new() },
        |node| take(&mut node.outbox),
        |node, _, state: State| node.state = take(&mut node.state).max(state),
    )
    .sizes([NODES])
    .crash(|node, state, _| *state = node.state.clone())
    .tick(1, move |node| {
        if node.id <= node.state.owner || passes_news_on {
            node.outbox.extend((0..NODES).filter(|&to| to != node.id).map(|to| (to, node.state.clone())));
        }
    })
    .call("hand over", |node, _| node.state.owner |= usize::from(node.id == 0))
    .replicated_log(
        |node, value| node.state.log.extend((node.id == node.state.owner).then_some(value)),
        |node| node.state.log.clone(),
    )
}

/// The owner only rises and its log only grows, so the greater state is the later one.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    owner: usize,
    log: Vec<u64>,
}

struct Node {
    id: usize,
    state: State,
    outbox: Vec<(usize, State)>,
}

const NODES: usize = 3;
