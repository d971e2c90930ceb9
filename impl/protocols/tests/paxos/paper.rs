//! The rules of *Paxos Made Simple* and *Flexible Paxos*, and leader changes.

use super::cluster::{Cluster, ids};
use proofmark_core::NodeId;
use proofmark_protocols::paxos::{Config, Members, Message, Reply, Request, Timer};

fn eager(config: &mut Config) {
    config.pre_vote = false;
}

/// Section 3: a leader runs phase 1 once, for all slots. After that, a command takes one round trip.
#[test]
fn a_leader_needs_only_phase_2() {
    let mut cluster = Cluster::led(3, 3, eager);
    for command in ["a", "b"] {
        cluster.propose(0, command);
        let messages: Vec<_> = cluster.among(&[0, 1]).into_iter().map(|sent| sent.2).collect();
        assert!(matches!(messages[..], [Message::Accept { .. }, Message::Accepted { .. }]), "{messages:?}");
    }
    assert_eq!(cluster.nodes[0].applied, ["a", "b"]);
}

/// Section 3: a new leader fills the gaps with no-ops, so that later commands can be executed.
#[test]
fn gaps_get_no_ops() {
    let mut cluster = Cluster::led(3, 3, eager);
    for command in ["a", "b", "c"] {
        cluster.propose(0, command);
    }
    cluster.deliver(|sent| matches!(sent, (0, 2, Message::Accept { after: 0 | 2, .. })));
    cluster.fire(1, Timer::Election);
    cluster.among(&[1, 2]);
    assert_eq!(cluster.nodes[1].applied, ["a", "-", "c"]);
}

/// Section 2.2, P2c: the leader proposes the value of the highest ballot that its quorum reports. Section 2.5:
/// acceptors remember their votes after a restart.
#[test]
fn the_vote_of_the_highest_ballot_is_adopted() {
    let mut cluster = Cluster::led(3, 3, eager);
    cluster.propose(0, "old");
    cluster.fire(1, Timer::Election);
    cluster.among(&[1, 2]);
    cluster.propose(1, "new");
    cluster.among(&[1, 2]);
    (0..3).for_each(|at| cluster.restart(at));
    for _ in 0..2 {
        cluster.fire(0, Timer::Election);
        cluster.among(&[0, 2]);
    }
    assert_eq!(cluster.nodes[0].applied, ["new"]);
}

/// Section 2.2, P1a: an acceptor takes no proposal below its promise. So a replaced leader neither writes nor reads.
#[test]
fn a_replaced_leader_is_rejected() {
    let mut cluster = Cluster::led(3, 3, eager);
    cluster.fire(1, Timer::Election);
    cluster.among(&[1, 2]);
    cluster.propose(0, "late");
    cluster.request(0, Request::Read(vec![7]));
    cluster.request(1, Request::Read(vec![8]));
    cluster.deliver(|_| true);
    assert_eq!((cluster.leaders(), cluster.nodes[2].server.log().last()), (vec![1], 0));
    assert_eq!(cluster.nodes[0].replies, [Reply::ReadRefused { reads: vec![7], leader: None }]);
    assert_eq!(cluster.nodes[1].replies, [Reply::Readable(vec![8])]);
}

/// *Flexible Paxos*: only the quorums of different phases must meet.
#[test]
fn two_of_five_choose_if_four_promise() {
    let mut cluster = Cluster::led(5, 5, |config| config.members = config.members.clone().with_accept_quorum(2));
    cluster.propose(0, "a");
    cluster.among(&[0, 1]);
    assert_eq!(cluster.nodes[0].applied, ["a"]);
    cluster.restart(0);
    cluster.pass_time(&[2, 3, 4], 5);
    assert!(cluster.leaders().is_empty());
    cluster.pass_time(&[2, 3, 4, 1], 5);
    assert_eq!(cluster.nodes[4].applied, ["a"]);
}

#[test]
fn an_impossible_quorum_is_refused() {
    for size in [0, 4] {
        let config = Config::new(NodeId(0), Members::new(ids(0..3), []).with_accept_quorum(size));
        assert!(config.validate().unwrap_err().to_string().contains("accept quorum"));
    }
}

#[test]
fn a_server_that_is_cut_off_deposes_nobody() {
    let mut cluster = Cluster::led(3, 3, |_| {});
    let ballot = cluster.nodes[0].server.log().promised();
    cluster.pass_time(&[2], 5);
    cluster.fire(2, Timer::Election);
    cluster.deliver(|_| true);
    assert!(cluster.nodes.iter().all(|node| node.server.log().promised() == ballot));
    cluster.pass_time(&[0], 2);
    assert!(cluster.leaders().is_empty(), "a leader hears from a quorum or steps down");
}

#[test]
fn a_transfer_completes_open_commands_or_ends() {
    let mut cluster = Cluster::led(3, 3, |_| {});
    cluster.request(0, Request::Transfer(NodeId(2)));
    cluster.propose(0, "refused");
    assert!(matches!(cluster.nodes[0].replies[..], [Reply::NotLeader { leader: Some(NodeId(2)), .. }]));
    cluster.pass_time(&[0, 1], 1);
    cluster.propose(0, "a");
    let late = Message::TakeOver(cluster.nodes[0].server.log().promised());
    cluster.request(0, Request::Transfer(NodeId(1)));
    cluster.deliver(|_| true);
    cluster.receive((0, 2, late));
    cluster.deliver(|_| true);
    assert_eq!(cluster.leaders(), [1]);
    assert_eq!(cluster.nodes[0].applied, ["a"]);
}

#[test]
fn a_late_confirmation_answers_no_later_read() {
    let mut cluster = Cluster::led(3, 3, eager);
    cluster.request(0, Request::Read(vec![1]));
    let asked = cluster.network.pop_front().unwrap();
    cluster.receive(asked);
    let confirmed = cluster.network.pop_back().unwrap();
    cluster.request(0, Request::Read(vec![2]));
    cluster.receive(confirmed);
    assert_eq!(cluster.nodes[0].replies, [Reply::Readable(vec![1])]);
}

#[test]
fn a_leader_whose_disk_stalls_steps_down() {
    let mut cluster = Cluster::led(3, 3, |_| {});
    cluster.nodes[0].stalls = true;
    for command in ["a", "b"] {
        cluster.propose(0, command);
        cluster.deliver(|_| true);
        cluster.fire(0, Timer::Election);
    }
    assert_eq!((cluster.leaders().len(), cluster.nodes[0].applied.len()), (0, 2));
}

#[test]
fn no_ballot_begins_without_an_accept_quorum() {
    let mut cluster = Cluster::new(5, 5, |config| config.members = config.members.clone().with_accept_quorum(4));
    cluster.pass_time(&[0, 1, 2], 3);
    assert_eq!(cluster.nodes[0].server.log().promised().round(), 0);
}
