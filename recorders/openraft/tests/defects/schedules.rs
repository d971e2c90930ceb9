//! The schedules. Each has a parameter that omits the decisive event, and ends with a request of a client.
//!
//! Indexes count from 0, as in openraft. A wait of 1,000 ms lets leases and backoffs expire.

use super::cluster::{Call, Cluster, Node, Outcome, Settings, WriteKind, wait};
use super::network::{Fate, Kind};

/// A leader is deposed while it backs off from a follower. Then the request that it had queued may arrive.
///
/// Reads a register that the second leader has set to 1.
#[cfg(feature = "v0_9")]
pub(super) async fn deposed_leader<N: Node>(request_arrives: bool) -> Outcome {
    let mut cluster = Cluster::<N>::new(&[1, 2, 3, 4, 5], Settings::default()).await;
    // Only node 2 gets the entries 2 and 3.
    cluster.deliver(|message| message.is_within(&[1, 2]));
    cluster.begin_write(1);
    cluster.begin_write(1);
    wait(1000).await;
    // Node 1 fails to send entry 4 to node 2, and backs off.
    cluster.deliver(|message| message.is_within(&[3, 4, 5]));
    cluster.begin_write(1);
    wait(10).await;
    // Node 3 commits its own entries 2 to 4, and they replace those of node 1.
    cluster.deliver(|message| message.is_within(&[3, 4, 5]) || (message.from, message.to) == (3, 1));
    assert!(cluster.elect(3).await);
    assert_eq!(cluster.write(3, 0, 1).await, Some(0));
    assert_eq!(cluster.write(3, 1, 1).await, Some(0));
    wait(20).await;
    cluster.deliver(move |message| request_arrives && (message.from, message.to) == (1, 2));
    wait(1000).await;
    // Node 3 stays cut off. Node 2 campaigns first, and must lose.
    cluster.deliver(|message| message.is_within(&[1, 2, 4, 5]));
    for id in [2, 2, 4, 4] {
        if cluster.elect(id).await {
            let answer = cluster.read(id, 0).await;
            return cluster.outcome(answer);
        }
    }
    cluster.outcome(None)
}

/// During a membership change, a follower with conflicting entries receives a snapshot. It may crash after it has
/// truncated its log. Then the network is split into {1, 4, 5} and {2, 3}.
///
/// Reads a register that was set to 1 and then to 2. Also returns the nodes that acknowledge a write after that.
pub(super) async fn truncation_before_snapshot<N: Node>(crashes: bool) -> (Outcome, Vec<u64>) {
    let mut cluster = Cluster::<N>::new(&[1, 2, 3], Settings::default()).await;
    for id in [4, 5] {
        assert!(cluster.call(1, Call::AddLearner(id)).await);
    }
    assert_eq!(cluster.write(1, 0, 1).await, Some(0));
    wait(200).await;
    // The nodes 1, 2, 4 and 5 commit the joint configuration. Only node 1 knows that, and has the final one.
    let joint = cluster.status(1).last_index + 1;
    cluster.deliver(move |message| message.to != 3 && message.appends_up_to(joint) && !message.commits(joint));
    cluster.begin_call(1, Call::ChangeVoters { voters: &[1, 4, 5], retain: true });
    wait(100).await;
    assert_eq!([1, 2, 3].map(|id| cluster.status(id).last_index), [joint + 1, joint, joint - 1]);
    // Node 2 is elected, and appends entries that reach nobody. openraft 0.10 takes writes only after a heartbeat.
    cluster.deliver(|message| {
        message.from == 2 && message.to != 1 && matches!(message.kind, Kind::Vote | Kind::Append { last: None, .. })
    });
    wait(1000).await;
    assert!(cluster.elect(2).await);
    wait(500).await;
    for _ in 0..4 {
        cluster.begin_write(2);
    }
    // Node 1 is elected again, by the final configuration.
    cluster.deliver(|message| message.is_within(&[1, 4, 5]));
    wait(1000).await;
    assert!(cluster.elect(1).await);
    assert_eq!(cluster.write(1, 0, 2).await, Some(1));
    cluster.compact(1).await;
    // Node 2 gets the snapshot.
    if crashes {
        cluster.crash_after(2, WriteKind::Truncate);
    }
    cluster.deliver(|message| message.is_within(&[1, 4, 5]) || (message.from, message.to) == (1, 2));
    wait(1500).await;
    cluster.deliver(|message| message.is_within(&[1, 4, 5]) || message.is_within(&[2, 3]));
    cluster.restart(2).await;
    wait(1000).await;
    let reader = if cluster.elect(2).await { 2 } else { 1 };
    let answer = cluster.read(reader, 0).await;
    let mut leaders = Vec::new();
    for id in [1, 2] {
        leaders.extend(cluster.write(id, 1, id).await.map(|_| id));
    }
    (cluster.outcome(answer), leaders)
}

/// A lagging follower receives a snapshot. It crashes right after it has purged its log, or else a second later. If it
/// has an older snapshot of its own, its state machine restarts without reading the log, as a persistent one does.
///
/// Stops the other follower, so that the leader needs this one, and overwrites a register that has the value 3.
pub(super) async fn purge_before_snapshot<N: Node>(crashes_after_purge: bool, has_own_snapshot: bool) -> Outcome {
    let mut cluster = Cluster::<N>::new(&[1, 2, 3], Settings::default()).await;
    if has_own_snapshot {
        assert!(cluster.call(3, Call::Snapshot).await);
    }
    cluster.deliver(|message| message.to != 3);
    for value in 1..=3 {
        assert_eq!(cluster.write(1, 0, value).await, Some(value - 1));
    }
    cluster.compact(1).await;
    if crashes_after_purge {
        cluster.crash_after(3, WriteKind::Purge);
    }
    cluster.deliver(|_| true);
    wait(1000).await;
    cluster.restart(3).await;
    cluster.crash(2);
    let answer = cluster.write(1, 0, 4).await;
    cluster.outcome(answer)
}

/// The leader of {1, 2} removes itself. It restarts after it has appended the final configuration, which may have
/// reached node 2. Then the network works for ten seconds.
///
/// Writes a fresh register at node 2.
pub(super) async fn removed_leader_restarts<N: Node>(is_replicated: bool) -> Outcome {
    let mut cluster = Cluster::<N>::new(&[1, 2], Settings { has_election_timers: true, ..Settings::default() }).await;
    let before_final = cluster.status(1).last_index + u64::from(N::REMOVES_IN_TWO_STEPS);
    cluster.deliver(move |message| is_replicated || message.appends_up_to(before_final));
    cluster.begin_call(1, Call::ChangeVoters { voters: &[2], retain: false });
    wait(100).await;
    assert_eq!([1, 2].map(|id| cluster.status(id).last_index > before_final), [true, is_replicated]);
    cluster.restart(1).await;
    cluster.deliver(|_| true);
    wait(10_000).await;
    let answer = cluster.write(2, 0, 1).await;
    cluster.outcome(answer)
}

/// The leader removes itself. This many milliseconds later, it is asked to add a learner. Then it is shut down.
///
/// Writes a fresh register at the next leader.
pub(super) async fn removed_leader_adds_learner<N: Node>(pause: u64) -> Outcome {
    let mut cluster = Cluster::<N>::new(&[1, 2, 3], Settings::default()).await;
    assert!(cluster.call(1, Call::ChangeVoters { voters: &[2, 3], retain: false }).await);
    wait(pause).await;
    cluster.call(1, Call::AddLearner(4)).await;
    wait(1000).await;
    cluster.crash(1);
    wait(1000).await;
    assert!(cluster.elect(2).await);
    let answer = cluster.write(2, 0, 1).await;
    cluster.outcome(answer)
}

/// The leader crashes. For ten seconds, all requests of the two other voters arrive, each after a millisecond.
///
/// Writes a fresh register at the next leader.
#[cfg(feature = "v0_9")]
pub(super) async fn failover<N: Node>(staggers_timeouts: bool) -> Outcome {
    let settings = Settings { has_election_timers: true, staggers_timeouts, ..Settings::default() };
    let mut cluster = Cluster::<N>::new(&[1, 2, 3], settings).await;
    cluster.route(|_| Fate::Delayed(1));
    cluster.crash(1);
    wait(10_000).await;
    let leader = if cluster.status(3).is_leader { 3 } else { 2 };
    let answer = cluster.write(leader, 0, 1).await;
    cluster.outcome(answer)
}

/// A follower has entry 2, and entry 3 if `is_ahead` is set, but its responses were lost. It receives a snapshot that
/// ends at entry 2.
///
/// Stops the other follower, so that the leader needs this one, and writes a fresh register.
pub(super) async fn snapshot_behind_log<N: Node>(is_ahead: bool) -> Outcome {
    let mut cluster = Cluster::<N>::new(&[1, 2, 3], Settings::default()).await;
    // Node 2 gets only entry 2, and slowly. Node 3 gets all that is sent before entry 2 is committed.
    cluster.route(|message| match message.to {
        2 if message.appends_up_to(2) => Fate::Delayed(if message.appends_up_to(1) { 0 } else { 25 }),
        3 if message.kind != Kind::Snapshot && !message.commits(2) => Fate::ResponseLost,
        _ => Fate::Unreachable,
    });
    cluster.begin_write(1);
    wait(1).await;
    if is_ahead {
        cluster.begin_write(1);
    }
    wait(100).await;
    assert_eq!([2, 3].map(|id| cluster.status(id).last_index), [2, 2 + u64::from(is_ahead)]);
    cluster.compact(1).await;
    cluster.deliver(|message| message.kind == Kind::Snapshot);
    wait(1000).await;
    cluster.crash(2);
    cluster.deliver(|_| true);
    wait(1000).await;
    let answer = cluster.write(1, 0, 1).await;
    cluster.outcome(answer)
}

/// The leader crashes after it has sent entry 2, but before its own disk has it. It restarts at once.
///
/// Sets a register to 1 at that node if it leads again, or else at node 3. Stops the leader, and reads the register at
/// the next one.
#[cfg(feature = "v0_10")]
pub(super) async fn leader_restarts<N: Node>(restores_leader: bool) -> Outcome {
    let mut cluster = Cluster::<N>::new(&[1, 2, 3], Settings { restores_leader, ..Settings::default() }).await;
    // Timers fire at whole milliseconds. The clock now stands between two, so no sync can complete until we wait.
    tokio::time::advance(std::time::Duration::from_micros(500)).await;
    cluster.begin_write(1);
    for _ in 0..100 {
        tokio::task::yield_now().await;
    }
    cluster.restart(1).await;
    assert_eq!([2, 3].map(|id| cluster.status(id).last_index), [2, 2]);
    wait(1000).await;
    let leader = if cluster.status(1).is_leader { 1 } else { 3 };
    assert!(cluster.elect(leader).await);
    assert_eq!(cluster.write(leader, 0, 1).await, Some(0));
    cluster.crash(leader);
    wait(1000).await;
    assert!(cluster.elect(2).await);
    let answer = cluster.read(2, 0).await;
    cluster.outcome(answer)
}
