//! Reconfiguration.

use super::cluster::{Cluster, ids};
use proofmark_protocols::paxos::{Members, Message, Reply, Timer, replace_lost_quorum};
use proofmark_protocols::replicated::ReplicatedLog;

#[test]
fn all_voters_are_replaced_without_a_timeout() {
    let mut cluster = Cluster::led(6, 3, |_| {});
    cluster.propose(0, "a");
    cluster.set_voters(0, 3..6);
    cluster.propose(0, "refused");
    assert!(matches!(cluster.nodes[0].replies[..], [Reply::Busy(_)]));
    cluster.deliver(|_| true);
    assert_eq!(cluster.leaders(), [3]);
    let status = cluster.nodes[3].server.status();
    assert_eq!((status.voters, status.is_settled), (ids(3..6), true));
    cluster.pass_time(&[0, 1, 2, 3, 4, 5], 5);
    assert_eq!(cluster.nodes[3].server.status().term, status.term, "the old voters depose nobody");

    (0..6).for_each(|at| cluster.restart(at));
    cluster.pass_time(&[4, 5], 5);
    assert_eq!((cluster.leaders().len(), &cluster.nodes[5].applied[0][..]), (1, "a"));
}

#[test]
fn a_server_that_is_down_stays_a_learner() {
    let mut cluster = Cluster::led(2, 1, |_| {});
    cluster.set_voters(0, [0, 1]);
    cluster.pass_time(&[0], 3);
    cluster.propose(0, "a");
    assert_eq!(cluster.nodes[0].applied, ["-", "-", "a"]);
    assert_eq!(cluster.nodes[0].server.status().learners, ids([1]));
    cluster.pass_time(&[0, 1], 1);
    assert_eq!(cluster.nodes[0].server.status().voters, ids([0, 1]));
}

#[test]
fn an_old_voter_tells_the_new_ones_after_a_crash() {
    let mut cluster = Cluster::led(2, 1, |_| {});
    cluster.set_voters(0, [1]);
    while cluster.nodes[0].server.leads() {
        let sent = cluster.network.pop_front().unwrap();
        cluster.receive(sent);
    }
    cluster.network.clear();
    cluster.restart(0);
    assert_eq!(cluster.nodes[0].server.members().voters(), &ids([1]));
    assert_ne!(cluster.nodes[1].server.members().voters(), &ids([1]));
    assert!(!cluster.nodes[0].server.status().is_settled, "the old voter is still needed");
    cluster.pass_time(&[0, 1], 3);
    assert_eq!(cluster.leaders(), [1]);
}

/// Returns servers that 1 leads without knowing of the two or three proposals of 0.
fn overtaken(third: fn(&mut Cluster)) -> Cluster {
    let mut cluster = Cluster::led(3, 3, |config| config.pre_vote = false);
    cluster.propose(0, "a");
    cluster.propose(0, "b");
    third(&mut cluster);
    cluster.fire(1, Timer::Election);
    cluster.among(&[1, 2]);
    cluster
}

#[test]
fn an_abandoned_stop_sign_does_not_undo_a_later_change() {
    let mut cluster = overtaken(|cluster| cluster.set_voters(0, [0, 2]));
    cluster.set_voters(1, [0, 1]);
    cluster.among(&[1, 2]);
    cluster.fire(1, Timer::Election);
    cluster.among(&[0, 1]);
    assert_eq!(cluster.nodes[1].applied, ["-", "b", "-"]);
    assert_eq!(cluster.nodes[1].server.members().voters(), &ids([0, 1]));
}

#[test]
fn old_voters_choose_nothing_after_a_stop_sign() {
    let mut cluster = overtaken(|_| {});
    cluster.set_voters(1, [1]);
    cluster.deliver(|sent| matches!(sent, (1, 2, Message::Accept { chosen: 0, .. }) | (2, 1, _)));
    assert_eq!(cluster.nodes[1].applied, ["-", "-"]);
    cluster.fire(2, Timer::Election);
    let arrived = cluster.among(&[0, 2]);
    assert_eq!(cluster.nodes[2].applied, ["-"]);
    assert!(arrived.iter().any(|sent| matches!(sent.2, Message::Promise { last: 2, .. })));
    assert_eq!(cluster.nodes[2].server.log().last(), 1);
}

#[test]
fn a_server_continues_after_the_loss_of_a_quorum() {
    let mut cluster = Cluster::led(3, 3, |_| {});
    for command in ["a", "b", "c"] {
        cluster.propose(0, command);
    }
    cluster.deliver(|sent| matches!(sent, (0, 2, Message::Accept { after: 0 | 2, .. })));
    let disk = &mut cluster.nodes[2].disk;
    disk.extend(replace_lost_quorum(disk, Members::new(ids([2]), [])));
    cluster.restart(2);
    cluster.fire(2, Timer::Election);
    cluster.propose(2, "d");
    cluster.nodes[2].applied.retain(|command| command != "-");
    assert_eq!(cluster.nodes[2].applied, ["a", "d"], "nothing after the gap is kept");
}

#[test]
fn an_acceptor_may_know_slots_beyond_the_leaders_stop_sign() {
    let mut cluster = Cluster::led(5, 5, |_| {});
    cluster.set_voters(0, [1]);
    let ballot = cluster.nodes[0].server.log().promised();
    for from in [1, 2] {
        cluster.receive((from, 0, Message::Accepted { ballot, accepted: 9, gap: false, round: 0 }));
        cluster.fire(0, Timer::Heartbeat);
    }
    assert_eq!(cluster.nodes[0].applied, ["-"]);
}
