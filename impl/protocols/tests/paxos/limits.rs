//! Flow control, catch-up, and limits of memory.

use super::cluster::{Cluster, Sent};
use proofmark_protocols::paxos::{Config, Message, Reply, Request, Timer};

/// Proposes commands that count 100 bytes each.
fn fill(cluster: &mut Cluster, count: usize) {
    (0..count).for_each(|number| cluster.propose(0, &format!("{number:083}")));
}

/// Returns the number of values in each message to a server that has any.
fn values<'a>(messages: impl IntoIterator<Item = &'a Sent>, to: usize) -> Vec<usize> {
    let count = |sent: &Sent| if let Message::Accept { values, .. } = &sent.2 { values.len() } else { 0 };
    messages.into_iter().filter(|sent| sent.1 == to).map(count).filter(|&count| count > 0).collect()
}

#[test]
fn each_limit_closes_the_window() {
    let limits: [fn(&mut Config); 3] = [
        |config| config.limits.window_messages = 4,
        |config| config.limits.window_entries = 4,
        |config| config.limits.window_bytes = 400,
    ];
    for limit in limits {
        let mut cluster = Cluster::led(2, 2, limit);
        fill(&mut cluster, 20);
        assert_eq!(values(&cluster.network, 1), [1; 4]);
        cluster.deliver(|_| true);
        assert_eq!(cluster.nodes[0].applied.len(), 20);
    }
}

#[test]
fn a_leader_without_answers_becomes_busy() {
    let limits: [fn(&mut Config); 2] =
        [|config| config.limits.uncommitted_entries = 4, |config| config.limits.uncommitted_bytes = 400];
    for limit in limits {
        let mut cluster = Cluster::led(2, 2, |config| {
            limit(config);
            config.limits.reads = 2;
        });
        fill(&mut cluster, 5);
        (0..3).for_each(|read| cluster.request(0, Request::Read(vec![read])));
        assert!(matches!(cluster.nodes[0].replies[..], [Reply::Busy(_), Reply::ReadsBusy(_)]));
    }
}

#[test]
fn only_a_lost_message_is_sent_again() {
    let mut cluster = Cluster::led(2, 2, |_| {});
    (0..20).for_each(|number| cluster.request(0, Request::Propose(vec![number.to_string(); 3].into())));
    cluster.network.remove(3);
    assert_eq!(values(&cluster.deliver(|_| true), 1), [3; 20]);
    assert_eq!(cluster.nodes[0].applied.len(), 60);
}

#[test]
fn a_follower_catches_up_from_slots_that_were_kept_for_it() {
    let mut cluster = Cluster::led(3, 3, |config| config.limits.message_bytes = 450);
    fill(&mut cluster, 10);
    cluster.among(&[0, 1]);
    cluster.compact(0);
    cluster.fire(0, Timer::Heartbeat);
    assert_eq!(values(&cluster.deliver(|_| true), 2), [1, 4, 4, 1]);
    fill(&mut cluster, 1);
    cluster.among(&[0, 1]);
    cluster.compact(0);
    assert_eq!(cluster.nodes[0].server.log().start(), 10, "the earlier snapshot takes effect");
}

#[test]
fn a_snapshot_arrives_in_parts_that_can_be_lost() {
    let mut cluster =
        Cluster::led(3, 3, |config| (config.limits.keep_entries, config.limits.snapshot_part_bytes) = (0, 20));
    fill(&mut cluster, 10);
    cluster.among(&[0, 1]);
    cluster.compact(0);
    let mut parts = 0;
    for _ in 0..20 {
        cluster.fire(0, Timer::Heartbeat);
        cluster.deliver(|sent| {
            let is_part = matches!(sent.2, Message::Snapshot { .. });
            parts += usize::from(is_part);
            !is_part || parts % 13 != 1
        });
    }
    cluster.restart(2);
    assert_eq!(cluster.nodes[2].applied, cluster.nodes[0].applied);
    assert!((43..200).contains(&parts), "{parts} messages for 42 parts");
}

#[test]
fn a_long_promise_arrives_in_parts() {
    let mut cluster = Cluster::led(3, 3, |config| (config.pre_vote, config.limits.message_bytes) = (false, 450));
    fill(&mut cluster, 10);
    cluster.among(&[0, 1]);
    cluster.fire(2, Timer::Election);
    let votes = |sent: Sent| if let Message::Promise { votes, .. } = sent.2 { Some(votes.len()) } else { None };
    assert_eq!(cluster.among(&[1, 2]).into_iter().filter_map(votes).collect::<Vec<_>>(), [4, 4, 2]);
    assert_eq!(cluster.nodes[2].applied, cluster.nodes[0].applied);
}

#[test]
fn an_acceptor_that_cannot_report_trimmed_slots_leads_instead() {
    let mut cluster = Cluster::led(3, 3, |config| (config.pre_vote, config.limits.keep_entries) = (false, 0));
    fill(&mut cluster, 2);
    cluster.among(&[0, 1]);
    cluster.compact(0);
    cluster.restart(0);
    cluster.fire(2, Timer::Election);
    cluster.among(&[0, 2]);
    assert_eq!((cluster.leaders(), cluster.nodes[2].applied.len()), (vec![0], 2));
}

#[test]
fn no_voter_times_out_while_a_long_promise_arrives() {
    let mut cluster = Cluster::led(5, 5, |config| (config.pre_vote, config.limits.message_entries) = (false, 1));
    fill(&mut cluster, 10);
    cluster.among(&[0, 1]);
    cluster.fire(2, Timer::Election);
    let mut armed = [0; 5];
    while !cluster.leaders().contains(&2) {
        let sent @ (_, to @ 1..=3, _) = cluster.network.pop_front().unwrap() else { continue };
        cluster.nodes[to].timers.clear();
        cluster.receive(sent);
        armed[to] += cluster.nodes[to].timers.len();
    }
    assert!(armed[1..=3].iter().all(|&times| times >= 9), "{armed:?}");
}

#[test]
fn parts_of_different_snapshots_are_not_mixed() {
    for changes_leader in [false, true] {
        let mut cluster = Cluster::led(3, 3, |config| {
            (config.pre_vote, config.limits.keep_entries, config.limits.snapshot_part_bytes) = (false, 0, 1);
        });
        fill(&mut cluster, 2);
        cluster.among(&[0, 1]);
        cluster.request(0, Request::Compact { index: 1, snapshot: "old".into() });
        cluster.fire(0, Timer::Heartbeat);
        cluster.deliver(|sent| !matches!(sent.2, Message::Snapshot { is_last: true, .. }));
        let (leader, index, snapshot) = if changes_leader { (1, 1, "new") } else { (0, 2, "new two") };
        cluster.request(leader, Request::Compact { index, snapshot: snapshot.into() });
        cluster.fire(leader, if changes_leader { Timer::Election } else { Timer::Heartbeat });
        let offset = |sent: Sent| if let Message::Snapshot { offset, .. } = sent.2 { Some(offset) } else { None };
        assert_eq!(cluster.deliver(|_| true).into_iter().find_map(offset), Some(0));
        assert_eq!(cluster.nodes[2].applied[0], "new");
    }
}
