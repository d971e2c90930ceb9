//! Servers whose state machine clones cheaply, so that snapshots are encoded and decoded by tasks.

use crate::protocol::Protocol;
use proofmark_core::{Core, Effects, Input, MemoryLog, NodeId, Output, Time};
use proofmark_impl::paxos::Paxos;
use proofmark_impl::raft::{self, Raft};
use proofmark_impl::replicated::{
    Bytes, Config, Limits, Operation, Prepared, Proposal, Server, Service, StateMachine, Task,
};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::time::Duration;

/// The sizes of the commands so far.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Sizes(Vec<usize>);

impl StateMachine for Sizes {
    type Command = Bytes;
    type Output = ();

    const CLONES_CHEAPLY: bool = true;

    fn apply(&mut self, command: &Bytes) {
        self.0.push(command.len());
    }
}

type Entry = Proposal<Bytes>;
type RaftLog = Raft<Entry>;

/// Three servers with instant disks and messages. Tasks run only when a test says so.
struct Cluster<L: Protocol<Entry>> {
    nodes: [Server<L, Sizes>; 3],
    /// The records of all steps, without checkpoints.
    disks: [Vec<L::Record>; 3],
    tasks: [VecDeque<Task<Prepared<L::Message>>>; 3],
    leader: usize,
    is_cut_off: bool,
    /// Whether [`LATE`] is cut off again after its next message.
    is_link_failing: bool,
    now: Time,
}

impl<L: Protocol<Entry>> Cluster<L> {
    /// Returns a cluster whose leader has compacted ten commands that [`LATE`] lacks, because it is cut off.
    fn new() -> Self {
        let nodes = [0, 1, 2].map(|id| Server::recover(&config::<L>(id), &[]).0);
        let mut cluster = Self {
            nodes,
            disks: Default::default(),
            tasks: Default::default(),
            leader: 0,
            is_cut_off: true,
            is_link_failing: false,
            now: Time::default(),
        };
        cluster.take(0, Input::Fired(L::ELECTION));
        (0..10).for_each(|size| cluster.write(&vec![0; size].into()));
        cluster.heartbeat();
        for at in [0, 1] {
            drop(cluster.step(at, Server::begin_checkpoint));
            assert_eq!(cluster.nodes[at].log().start(), cluster.nodes[at].status().commit_index);
        }
        cluster
    }

    /// Returns a cluster in which [`LATE`] has installed a snapshot and lacks nothing.
    fn caught_up() -> Self {
        let mut cluster = Self::new();
        cluster.catch_up_by_snapshot();
        cluster
    }

    fn write(&mut self, command: &Bytes) {
        let id = self.nodes[self.leader].status().last_index + 1;
        self.take(self.leader, Input::Request(Operation { id, command: command.clone() }));
    }

    /// Lets the leader send heartbeats, and then maintains all servers.
    fn heartbeat(&mut self) {
        for _ in 0..3 {
            self.take(self.leader, Input::Fired(L::HEARTBEAT));
        }
        for at in 0..3 {
            let task = self.step(at, Server::maintain);
            self.tasks[at].extend(task);
        }
    }

    /// Runs the only task of a server. Returns the checkpoint if that has installed a snapshot.
    fn run_task(&mut self, at: usize) -> Option<Vec<L::Record>> {
        assert_eq!(self.tasks[at].len(), 1);
        let (from, message) = self.nodes[at].finish(self.tasks[at].pop_front()?())?;
        self.step(at, |node, now, effects| {
            node.step_into(now, Input::Receive { from, message }, effects);
            node.take_installed()
        })
    }

    /// Connects [`LATE`], and sends it all parts of the leader's snapshot.
    fn send_snapshot(&mut self) {
        self.is_cut_off = false;
        self.heartbeat();
        assert!(self.run_task(self.leader).is_none());
        self.heartbeat();
    }

    fn catch_up_by_snapshot(&mut self) {
        self.send_snapshot();
        assert!(self.run_task(LATE).is_some());
        self.assert_caught_up();
    }

    fn take(&mut self, at: usize, input: Input<Server<L, Sizes>>) {
        self.step(at, |node, now, effects| node.step_into(now, input, effects));
    }

    /// Takes a step, and delivers all messages that follow.
    fn step<T>(
        &mut self,
        at: usize,
        step: impl FnOnce(&mut Server<L, Sizes>, Time, &mut Effects<Server<L, Sizes>>) -> T,
    ) -> T {
        let mut effects = Effects::none();
        let result = step(&mut self.nodes[at], self.now, &mut effects);
        let mut queue = VecDeque::from([(NodeId(at as u16), effects)]);
        while let Some((from, effects)) = queue.pop_front() {
            self.disks[from.index()].extend_from_slice(effects.records());
            for output in effects.release(&mut MemoryLog::new()).unwrap() {
                let Output::Send { to, mut message } = output else { continue };
                if !(self.is_cut_off && [from.index(), to.index()].contains(&LATE)) {
                    self.is_cut_off |= self.is_link_failing && from.index() == LATE;
                    let node = &mut self.nodes[to.index()];
                    self.tasks[to.index()].extend(node.screen(self.now, from, &mut message));
                    queue.push_back((to, node.step(self.now, Input::Receive { from, message })));
                }
            }
        }
        result
    }

    fn assert_caught_up(&mut self) {
        self.heartbeat();
        assert_eq!(self.nodes[LATE].machine(), self.nodes[self.leader].machine());
        assert!(self.tasks.iter().all(VecDeque::is_empty));
    }
}

fn config<L: Protocol<Entry>>(id: u16) -> Config<L::Config> {
    let mut limits = Limits::default();
    (limits.keep_entries, limits.snapshot_part_bytes) = (0, 3);
    config_with::<L>(id, limits)
}

fn config_with<L: Protocol<Entry>>(id: u16, limits: Limits) -> Config<L::Config> {
    let mut log = L::configure(NodeId(id), (0..3).map(NodeId).collect(), limits);
    L::skip_pre_vote(&mut log);
    Config { id: NodeId(id), log, snapshot_every: u64::MAX }
}

macro_rules! with_each_protocol {
    ($test:ident) => {
        mod $test {
            #[test]
            fn raft() {
                super::$test::<super::Raft<_>>();
            }

            #[test]
            fn paxos() {
                super::$test::<super::Paxos<_>>();
            }
        }
    };
}

with_each_protocol!(a_checkpoint_has_the_state_at_its_beginning);
fn a_checkpoint_has_the_state_at_its_beginning<L: Protocol<Entry>>() {
    let mut cluster = Cluster::<L>::new();
    cluster.write(&"before".into());
    let expected = cluster.nodes[0].clone().checkpoint(cluster.now, &mut Effects::none());
    let task = cluster.step(0, Server::begin_checkpoint);
    cluster.write(&"after".into());
    assert_eq!(task(), expected);
}

with_each_protocol!(a_snapshot_is_encoded_on_request_and_installed_once_it_is_decoded);
fn a_snapshot_is_encoded_on_request_and_installed_once_it_is_decoded<L: Protocol<Entry>>() {
    let mut cluster = Cluster::<L>::new();
    let compacted = cluster.nodes[0].machine().clone();
    cluster.write(&"later".into());
    cluster.heartbeat();
    assert!(cluster.tasks[0].is_empty(), "a snapshot is encoded for a node that does not answer");

    cluster.send_snapshot();
    // The leader repeats the last part with each heartbeat.
    cluster.heartbeat();
    assert_eq!(cluster.nodes[LATE].status().commit_index, 0);
    let checkpoint = cluster.run_task(LATE).unwrap();
    assert_eq!(*Server::<L, Sizes>::recover(&config::<L>(2), &checkpoint).0.machine(), compacted);
    cluster.assert_caught_up();
}

with_each_protocol!(the_leader_keeps_its_log_until_a_receiver_has_caught_up_or_is_silent);
fn the_leader_keeps_its_log_until_a_receiver_has_caught_up_or_is_silent<L: Protocol<Entry>>() {
    let large = Bytes::from(vec![0; 40 << 20]);
    for is_silent in [false, true] {
        let mut cluster = Cluster::<L>::new();
        let start = cluster.nodes[0].log().start();
        cluster.send_snapshot();
        (0..2).for_each(|_| cluster.write(&large));
        cluster.heartbeat();
        // No checkpoint was needed for the other follower to compact its log.
        assert_eq!([0, 1].map(|at| cluster.nodes[at].log().start()), [start, start + 2]);
        assert!(cluster.nodes[0].postpones_checkpoint());
        drop(cluster.step(0, Server::begin_checkpoint));
        assert_eq!(cluster.nodes[0].log().start(), start);

        if is_silent {
            (cluster.is_cut_off, cluster.now) = (true, cluster.now + Duration::from_mins(1));
            cluster.heartbeat();
        } else {
            assert!(cluster.run_task(LATE).is_some());
            cluster.assert_caught_up();
        }
        assert_eq!((cluster.nodes[0].log().start(), cluster.nodes[0].postpones_checkpoint()), (start + 2, false));
    }
}

with_each_protocol!(the_leader_waits_longer_for_a_receiver_that_acknowledges_entries);
fn the_leader_waits_longer_for_a_receiver_that_acknowledges_entries<L: Protocol<Entry>>() {
    let (mut cluster, large) = (Cluster::<L>::new(), Bytes::from(vec![0; 40 << 20]));
    let start = cluster.nodes[0].log().start();
    cluster.send_snapshot();
    (0..2).for_each(|_| cluster.write(&large));
    (cluster.is_link_failing, cluster.now) = (true, cluster.now + Duration::from_secs(50));
    assert!(cluster.run_task(LATE).is_some());
    let starts = [(); 3].map(|()| {
        cluster.heartbeat();
        cluster.now = cluster.now + Duration::from_secs(50);
        cluster.nodes[0].log().start()
    });
    assert_eq!(starts, [start, start, start + 2]);
}

with_each_protocol!(a_snapshot_of_a_former_leader_is_not_installed);
fn a_snapshot_of_a_former_leader_is_not_installed<L: Protocol<Entry>>() {
    let mut cluster = Cluster::<L>::new();
    cluster.send_snapshot();
    cluster.leader = 1;
    cluster.take(1, Input::Fired(L::ELECTION));
    cluster.send_snapshot();
    assert!(cluster.run_task(LATE).is_none());
    assert_eq!(*cluster.nodes[LATE].machine(), Sizes::default());

    cluster.heartbeat();
    assert!(cluster.run_task(LATE).is_some());
    cluster.assert_caught_up();
}

with_each_protocol!(a_server_sends_the_snapshot_that_it_has_recovered);
fn a_server_sends_the_snapshot_that_it_has_recovered<L: Protocol<Entry>>() {
    let mut cluster = Cluster::<L>::new();
    let checkpoint = cluster.step(0, Server::begin_checkpoint)();
    cluster.nodes[0] = Server::recover(&config::<L>(0), &checkpoint).0;
    cluster.take(0, Input::Fired(L::ELECTION));
    cluster.heartbeat();
    cluster.catch_up_by_snapshot();
}

with_each_protocol!(a_server_frees_the_snapshot_of_its_checkpoint_before_it_reads_the_log);
fn a_server_frees_the_snapshot_of_its_checkpoint_before_it_reads_the_log<L: Protocol<Entry>>() {
    let mut cluster = Cluster::<L>::new();
    let (index, expected) = (cluster.nodes[0].status().commit_index, cluster.nodes[0].machine().clone());
    let snapshot = Bytes::from(postcard::to_vec(&expected).unwrap());
    let checkpoint = cluster.nodes[0].log().checkpoint(index, snapshot.clone());
    let read_log = |_: &mut Vec<_>| snapshot.is_unique().then_some(()).ok_or("the snapshot is still in memory");
    cluster.nodes[0] = Server::recover_from_checkpoint(&config::<L>(0), checkpoint, read_log).unwrap().0;
    assert_eq!(*cluster.nodes[0].machine(), expected);

    cluster.take(0, Input::Fired(L::ELECTION));
    cluster.heartbeat();
    cluster.catch_up_by_snapshot();
}

with_each_protocol!(a_later_snapshot_in_the_log_replaces_that_of_the_checkpoint);
fn a_later_snapshot_in_the_log_replaces_that_of_the_checkpoint<L: Protocol<Entry>>() {
    let mut cluster = Cluster::<L>::new();
    let checkpoint = cluster.step(0, Server::begin_checkpoint)();
    cluster.write(&"later".into());
    let later = cluster.step(0, Server::begin_checkpoint)();
    let read_log = |records: &mut Vec<_>| {
        records.extend(later);
        Ok::<_, ()>(())
    };
    let (server, _) = Server::<L, Sizes>::recover_from_checkpoint(&config::<L>(0), checkpoint, read_log).unwrap();
    assert_eq!(server.machine(), cluster.nodes[0].machine());
}

with_each_protocol!(a_leader_keeps_only_the_end_of_a_long_recovered_log_for_a_late_follower);
fn a_leader_keeps_only_the_end_of_a_long_recovered_log_for_a_late_follower<L: Protocol<Entry>>() {
    let (mut cluster, large) = (Cluster::<L>::caught_up(), Bytes::from(vec![0; 40 << 20]));
    let start = cluster.nodes[0].status().commit_index;
    let snapshot = postcard::to_vec(cluster.nodes[0].machine()).unwrap();
    (0..9).for_each(|_| cluster.write(&large));

    let records = cluster.nodes[0].log().checkpoint(start, snapshot.into());
    let config = config_with::<L>(0, Limits::default());
    (cluster.nodes[0], cluster.is_cut_off) = (Server::recover(&config, &records).0, true);
    cluster.take(0, Input::Fired(L::ELECTION));
    cluster.write(&"later".into());
    cluster.heartbeat();
    assert_eq!(cluster.nodes[0].log().start(), start + 8);

    cluster.is_cut_off = false;
    cluster.assert_caught_up();
}

with_each_protocol!(a_new_leader_keeps_its_latest_entries_for_a_follower_that_has_not_answered);
fn a_new_leader_keeps_its_latest_entries_for_a_follower_that_has_not_answered<L: Protocol<Entry>>() {
    let (mut cluster, mut limits) = (Cluster::<L>::caught_up(), Limits::default());
    limits.keep_entries = 3;
    let config = config_with::<L>(1, limits);
    cluster.nodes[1] = Server::recover(&config, &cluster.disks[1]).0;
    cluster.heartbeat();

    (cluster.leader, cluster.is_cut_off) = (1, true);
    cluster.take(1, Input::Fired(L::ELECTION));
    cluster.write(&"later".into());
    drop(cluster.step(1, Server::begin_checkpoint));
    cluster.is_cut_off = false;
    cluster.assert_caught_up();
}

with_each_protocol!(followers_need_no_snapshot_after_an_idle_cluster_restarts);
fn followers_need_no_snapshot_after_an_idle_cluster_restarts<L: Protocol<Entry>>() {
    let mut cluster = Cluster::<L>::caught_up();
    cluster.write(&"last".into());
    (0..2).for_each(|_| cluster.heartbeat());
    let disks = cluster.disks.clone();
    (0..2).for_each(|_| cluster.heartbeat());
    assert_eq!(cluster.disks, disks, "an idle cluster keeps writing");

    cluster.disks[0] = cluster.step(0, Server::begin_checkpoint)();
    cluster.nodes = [0, 1, 2].map(|id| Server::recover(&config::<L>(id), &cluster.disks[usize::from(id)]).0);
    cluster.take(0, Input::Fired(L::ELECTION));
    cluster.write(&"later".into());
    cluster.assert_caught_up();
}

with_each_protocol!(no_server_applies_its_long_log_in_one_step_after_all_restart);
fn no_server_applies_its_long_log_in_one_step_after_all_restart<L: Protocol<Entry>>() {
    let mut cluster = Cluster::<L>::caught_up();
    (0..5_000).for_each(|_| cluster.write(&"a".into()));
    let expected = cluster.nodes[0].machine().clone();
    cluster.nodes = [0, 1, 2].map(|id| Server::recover(&config::<L>(id), &cluster.disks[usize::from(id)]).0);
    for node in &cluster.nodes {
        let left = expected.0.len() - node.machine().0.len();
        assert!(left <= 1_024, "{left} entries are left to apply");
    }
    cluster.take(0, Input::Fired(L::ELECTION));
    cluster.assert_caught_up();
    assert_eq!(*cluster.nodes[0].machine(), expected);
}

with_each_protocol!(a_follower_frees_its_long_log_before_it_hears_from_a_leader);
fn a_follower_frees_its_long_log_before_it_hears_from_a_leader<L: Protocol<Entry>>() {
    // Few entries that are large, and so many that the rest of the log stays in its buffer.
    for (count, bytes) in [(9, 40 << 20), (28_000, 4 << 10)] {
        let mut cluster = Cluster::<L>::caught_up();
        let [first, later] = [0, 1].map(|byte| Bytes::from(vec![byte; bytes]));
        cluster.write(&first);
        (1..count).for_each(|_| cluster.write(&later));
        let (follower, _) = Server::<L, Sizes>::recover(&config::<L>(2), &cluster.disks[LATE]);
        drop(cluster);
        assert!(first.is_unique(), "a log that begins after {} still holds its first command", follower.log().start());
    }
}

#[test]
fn a_stored_commit_index_of_raft_changes_nothing_else_and_survives_compaction() {
    let mut cluster = Cluster::<RaftLog>::new();
    (0..2_500).for_each(|_| cluster.write(&"a".into()));
    cluster.heartbeat();
    let recover = |records: &[_]| RaftLog::recover(&config::<RaftLog>(0).log, records).0;
    let mut records = cluster.disks[0].clone();
    let recovered = recover(&records);
    assert_eq!(recovered.commit(), 2_048);

    // Stored logs have this format: records without entries, after the end of the log.
    let stored = [1_024, 2_048]
        .map(|index| raft::Record::Entries { previous: (1 << 63) + index, entries: [].into_iter().collect() });
    let mut older = records.clone();
    older.retain(|record| !stored.contains(record));
    assert_eq!((older.len() + 2, recover(&older).commit()), (records.len(), 0));
    assert_eq!(recover(&older).log(), recovered.log());

    RaftLog::compact(&mut records);
    assert_eq!(recover(&records), recovered);
    assert_eq!(recover(&stored).commit(), 0, "entries that the disk has lost count as committed");
}

#[test]
fn a_raft_leader_stores_no_entry_as_committed_that_only_it_has() {
    let mut cluster = Cluster::<RaftLog>::new();
    (0..1_100).for_each(|_| cluster.write(&"a".into()));
    for id in 10_000..13_000 {
        // Its messages are lost.
        let effects = cluster.nodes[0].step(cluster.now, Input::Request(Operation { id, command: "b".into() }));
        cluster.disks[0].extend_from_slice(effects.records());
    }
    let status = Server::<RaftLog, Sizes>::recover(&config::<RaftLog>(0), &cluster.disks[0]).0.status();
    assert_eq!((status.commit_index, status.last_index), (1_024, 4_111));
}

/// Returns a cluster in which server 1 has restarted without a stored commit index and begun to apply 5,000 entries,
/// and the number before them.
fn replaying_cluster() -> (Cluster<RaftLog>, usize) {
    let mut cluster = Cluster::<RaftLog>::new();
    let (mut records, applied) = (cluster.step(1, Server::begin_checkpoint)(), cluster.nodes[1].machine().0.len());
    let previous = cluster.nodes[1].status().last_index;
    (0..5_000).for_each(|_| cluster.write(&"a".into()));
    records.push(raft::Record::Entries { previous, entries: cluster.nodes[1].log().log().after(previous).into() });
    cluster.nodes[1] = Server::recover(&config::<RaftLog>(1), &records).0;
    cluster.take(0, Input::Fired(RaftLog::HEARTBEAT));
    assert!(cluster.nodes[1].postpones_checkpoint());
    (cluster, applied)
}

#[test]
fn a_raft_follower_stops_applying_in_steps_when_it_loses_its_leader() {
    let (mut cluster, applied) = replaying_cluster();
    // Its requests for votes are lost.
    drop(cluster.nodes[1].step(cluster.now, Input::Fired(raft::Timer::Election)));
    assert!(!cluster.nodes[1].postpones_checkpoint());
    cluster.take(1, Input::Fired(raft::Timer::Election));
    assert_eq!(cluster.nodes[1].machine().0.len() - applied, 5_000);
}

#[test]
fn a_raft_follower_applies_in_steps_only_what_the_leader_of_its_term_has_committed() {
    let (mut cluster, _) = replaying_cluster();
    let (term, last) = (cluster.nodes[1].status().term, cluster.nodes[1].status().last_index);
    let commit = cluster.nodes[1].status().commit_index;
    let mut replays_after_heartbeat = |leader, term_of_leader, index| {
        let mut message = raft::Message::AppendEntries {
            term: term_of_leader,
            previous: index,
            previous_term: term,
            entries: raft::Batch::new(),
            commit: index,
            stamp: raft::Stamp::default(),
        };
        drop(cluster.nodes[1].screen(cluster.now, NodeId(leader), &mut message));
        cluster.take(1, Input::Receive { from: NodeId(leader), message });
        cluster.nodes[1].postpones_checkpoint()
    };
    assert!(!replays_after_heartbeat(2, term + 1, commit), "it continues with the commit index of the last leader");
    assert!(!replays_after_heartbeat(0, term, last), "it follows a message that it has rejected");
    assert!(replays_after_heartbeat(2, term + 2, last), "it ignores the first message of a term");
}

#[test]
fn a_raft_follower_applies_a_long_log_in_steps_after_a_restart() {
    // One heartbeat is enough, since each step returns a task that leads to the next one.
    let (mut cluster, applied) = replaying_cluster();
    let mut steps = Vec::new();
    while !cluster.tasks[1].is_empty() {
        steps.push(cluster.nodes[1].machine().0.len() - applied);
        assert!(cluster.run_task(1).is_none());
        let task = cluster.step(1, Server::maintain);
        cluster.tasks[1].extend(task);
    }
    assert_eq!(steps, [1_024, 2_048, 3_072, 4_096, 5_000]);
    assert!(!cluster.nodes[1].postpones_checkpoint());
}

/// The server that needs a snapshot.
const LATE: usize = 2;
