//! raft-rs, the Raft of TiKV, with synchronous and asynchronous writes.

use std::collections::BTreeSet;
use std::mem::take;

use proofmark_testing::nodes::{Network, Nodes, Start};
use protobuf::Message as _;
use raft::prelude::*;
use raft::{GetEntriesContext, NO_LIMIT, StateRole, StorageError};
use rand::{RngExt, SeedableRng, rngs::SmallRng};

use crate::{bit, decode, encode};

/// A known defect, whose workaround a test can omit.
#[derive(Clone, Copy, PartialEq)]
enum Defect {
    BatchWithGap,
    RemovedLeader,
    DemotedLeader,
    UnsyncedSnapshot,
}

#[derive(Clone, Default)]
struct Store {
    hard: HardState,
    compacted_index: u64,
    compacted_term: u64,
    entries: Vec<Entry>,
    applied: SnapshotMetadata,
    values: Vec<u64>,
}

/// What a `Ready` asks us to store.
#[derive(Default)]
struct Write {
    number: u64,
    snapshot: Snapshot,
    entries: Vec<Entry>,
    hard: Option<HardState>,
}

impl Store {
    fn offset(&self, index: u64) -> raft::Result<usize> {
        Ok(index.checked_sub(self.compacted_index + 1).ok_or(StorageError::Compacted)? as usize)
    }

    fn write(&mut self, write: &Write) {
        if !write.snapshot.is_empty() {
            self.applied = write.snapshot.get_metadata().clone();
            self.values = decode(&write.snapshot.data);
            (self.compacted_index, self.compacted_term) = (self.applied.index, self.applied.term);
            self.entries.clear();
        }
        for entry in &write.entries {
            let offset = self.offset(entry.index).unwrap();
            assert!(offset <= self.entries.len(), "the log has a gap");
            self.entries.truncate(offset);
            self.entries.push(entry.clone());
        }
        if let Some(hard) = &write.hard {
            assert!(hard.term >= self.hard.term && hard.commit >= self.hard.commit, "the hard state goes back");
            assert!(hard.term > self.hard.term || [0, hard.vote].contains(&self.hard.vote), "a vote changes");
            self.hard = hard.clone();
        }
    }
}

impl Storage for Store {
    fn initial_state(&self) -> raft::Result<RaftState> {
        Ok(RaftState::new(self.hard.clone(), self.applied.get_conf_state().clone()))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        let mut entries = self.entries[self.offset(low)?..self.offset(high)?].to_vec();
        raft::util::limit_size(&mut entries, max.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        if index == self.compacted_index {
            return Ok(self.compacted_term);
        }
        Ok(self.entries.get(self.offset(index)?).ok_or(StorageError::Unavailable)?.term)
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.compacted_index + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.compacted_index + self.entries.len() as u64)
    }

    fn snapshot(&self, at_least: u64, _: u64) -> raft::Result<Snapshot> {
        if self.applied.index < at_least {
            return Err(StorageError::SnapshotTemporarilyUnavailable.into());
        }
        let metadata = Some(self.applied.clone()).into();
        Ok(Snapshot { data: encode(&self.values).into(), metadata, ..Default::default() })
    }
}

#[derive(Clone, Debug)]
enum Packet {
    Raft(Box<Message>),
    SnapshotArrived,
    /// The node's own disk has synced the `Ready` with this number, so these messages may leave.
    Synced(u64, Vec<Message>),
}

struct Replica {
    start: Start,
    exposed: Option<Defect>,
    random: SmallRng,
    /// Its store is a cache, which also has the writes that are not yet on the disk.
    raw: RawNode<Store>,
    disk: Store,
    unsynced: Vec<Write>,
    outbox: Vec<(usize, Packet)>,
    snapshots_in_flight: BTreeSet<u64>,
    reads: Vec<ReadState>,
    forwarded_reads: BTreeSet<Vec<u8>>,
}

impl Replica {
    fn start(start: Start, mut disk: Store, exposed: Option<Defect>) -> Self {
        if !disk.applied.has_conf_state() {
            disk.applied.mut_conf_state().voters = (1..=start.nodes as u64).collect();
        }
        let option = |index| bit(start.run_seed, index);
        let config = Config {
            election_tick: 5,
            heartbeat_tick: 2,
            applied: disk.applied.index,
            pre_vote: option(0),
            check_quorum: option(1),
            max_size_per_msg: if option(2) { 0 } else { 48 },
            max_inflight_msgs: if option(3) { 2 } else { 16 },
            max_uncommitted_size: if option(4) { 48 } else { NO_LIMIT },
            max_committed_size_per_ready: if option(5) { 0 } else { NO_LIMIT },
            skip_bcast_commit: option(6),
            batch_append: exposed == Some(Defect::BatchWithGap),
            ..Config::new(start.id as u64 + 1)
        };
        Self {
            raw: RawNode::new(&config, disk.clone(), &slog::Logger::root(slog::Discard, slog::o!())).unwrap(),
            random: SmallRng::seed_from_u64(start.seed),
            start,
            exposed,
            disk,
            unsynced: Vec::new(),
            outbox: Vec::new(),
            snapshots_in_flight: BTreeSet::new(),
            reads: Vec::new(),
            forwarded_reads: BTreeSet::new(),
        }
    }

    fn outgoing(&mut self) -> Vec<(usize, Packet)> {
        let slow_disk = bit(self.start.run_seed, 7);
        while self.raw.has_ready() {
            let mut ready = self.raw.ready();
            let (number, snapshot) = (ready.number(), ready.snapshot().clone());
            self.send(ready.take_messages());
            self.write(Write { number, snapshot, entries: ready.take_entries(), hard: ready.hs().cloned() });
            self.reads.extend(ready.take_read_states());
            let mut committed = ready.take_committed_entries();
            if slow_disk {
                if !self.unsynced.is_empty() {
                    self.outbox.push((self.start.id, Packet::Synced(number, ready.take_persisted_messages())));
                }
                self.send(ready.take_persisted_messages());
                self.raw.advance_append_async(ready);
            } else {
                if ready.must_sync() {
                    self.sync(number);
                }
                self.send(ready.take_persisted_messages());
                let mut light = self.raw.advance_append(ready);
                let hard = light.commit_index().map(|commit| HardState { commit, ..self.raw.store().hard.clone() });
                self.write(Write { number, hard, ..Write::default() });
                self.send(light.take_messages());
                committed.extend(light.take_committed_entries());
            }
            committed.iter().for_each(|entry| self.apply(entry));
            self.report_applied();
        }
        take(&mut self.outbox)
    }

    fn write(&mut self, write: Write) {
        if write.hard.is_some() || !write.entries.is_empty() || !write.snapshot.is_empty() {
            self.raw.mut_store().write(&write);
            self.unsynced.push(write);
        }
    }

    /// A snapshot counts as applied only once it is on the disk.
    fn report_applied(&mut self) {
        let (applied, log) = (self.raw.store().applied.index, &self.raw.raft.raft_log);
        if log.applied < applied && applied <= log.persisted {
            self.raw.advance_apply_to(applied);
        }
    }

    fn sync(&mut self, number: u64) {
        self.unsynced.extract_if(.., |write| write.number <= number).for_each(|write| self.disk.write(&write));
    }

    fn send(&mut self, messages: Vec<Message>) {
        for message in messages {
            if message.msg_type == MessageType::MsgAppend
                && let Some(first) = message.entries.first()
            {
                assert_eq!(first.index, message.index + 1, "entries do not follow their anchor");
            }
            match message.msg_type {
                MessageType::MsgSnapshot => _ = self.snapshots_in_flight.insert(message.to),
                MessageType::MsgRequestVoteResponse if !message.reject => {
                    let HardState { term, vote, .. } = self.disk.hard;
                    assert!(term > message.term || (term, vote) == (message.term, message.to), "a vote is not stored");
                }
                MessageType::MsgAppend if message.entries.len() > 1 && self.exposed.is_none() => {
                    let size: u32 = message.entries.iter().map(Entry::compute_size).sum();
                    assert!(u64::from(size) <= self.raw.raft.max_msg_size, "a message is too large");
                }
                _ => {}
            }
            self.outbox.push((message.to as usize - 1, Packet::Raft(message.into())));
        }
    }

    fn apply(&mut self, entry: &Entry) {
        let store = self.raw.mut_store();
        assert_eq!(entry.index, store.applied.index + 1, "entries are applied out of order");
        (store.applied.index, store.applied.term) = (entry.index, entry.term);
        if entry.entry_type == EntryType::EntryNormal {
            return store.values.extend(decode(&entry.data));
        }
        // Every node rejects the same changes, such as the removal of the last voter.
        if let Ok(members) = self.raw.apply_conf_change(&ConfChangeV2::parse_from_bytes(&entry.data).unwrap()) {
            self.raw.mut_store().applied.set_conf_state(members);
        }
        // Workaround: a leader that has lost its vote steps down.
        let raft = &mut self.raw.raft;
        let defect = if raft.prs().get(raft.id).is_some() { Defect::DemotedLeader } else { Defect::RemovedLeader };
        if raft.state == StateRole::Leader && !raft.promotable() && self.exposed != Some(defect) {
            raft.become_follower(raft.term, raft::INVALID_ID);
        }
    }

    fn receive(&mut self, from: usize, packet: Packet) {
        match packet {
            Packet::Raft(message) => {
                match message.msg_type {
                    MessageType::MsgSnapshot => self.outbox.push((from, Packet::SnapshotArrived)),
                    // Workaround: drop copies of a forwarded read.
                    MessageType::MsgReadIndex if !self.forwarded_reads.insert(message.entries[0].data.to_vec()) => {
                        return;
                    }
                    MessageType::MsgTimeoutNow if self.must_not_campaign() => return,
                    _ => {}
                }
                _ = self.raw.step(*message);
            }
            Packet::SnapshotArrived => {
                if self.snapshots_in_flight.remove(&(from as u64 + 1)) {
                    self.raw.report_snapshot(from as u64 + 1, SnapshotStatus::Finish);
                }
            }
            Packet::Synced(number, messages) => {
                self.sync(number);
                self.raw.on_persist_ready(number);
                self.report_applied();
                self.send(messages);
            }
        }
    }

    /// Workarounds: a node with a new snapshot, or a sole voter, waits for its disk before it campaigns.
    fn must_not_campaign(&self) -> bool {
        let raft = &self.raw.raft;
        if raft.raft_log.applied < raft.store().compacted_index {
            return self.exposed != Some(Defect::UnsyncedSnapshot);
        }
        raft.raft_log.persisted < raft.raft_log.last_index()
            && raft.prs().conf().voters().ids().iter().all(|id| id == raft.id)
    }

    fn tick(&mut self) {
        // Replace the timeout that the library draws from `thread_rng`.
        if self.raw.raft.election_elapsed == 0 {
            self.raw.raft.set_randomized_election_timeout(self.random.random_range(5..10));
        }
        for peer in take(&mut self.snapshots_in_flight) {
            self.raw.report_snapshot(peer, SnapshotStatus::Failure);
        }
        if !self.must_not_campaign() {
            self.raw.tick();
        }
    }

    /// Drops all or most applied entries, and syncs the whole store.
    fn compact(&mut self, random: u64) {
        let store = self.raw.mut_store();
        let index = store.applied.index.saturating_sub(random % 3);
        if let Ok(offset) = store.offset(index) {
            (store.compacted_index, store.compacted_term) = (index, store.entries[offset].term);
            store.entries.drain(..=offset);
        }
        self.disk = store.clone();
        self.unsynced.clear();
    }

    fn pick(&self, random: u64) -> u64 {
        random % self.start.nodes as u64 + 1
    }

    /// Proposes up to three changes. A proposal with none leaves a joint configuration.
    fn change_members(&mut self, random: u64) {
        use ConfChangeTransition::{Auto, Explicit, Implicit};
        use ConfChangeType::{AddLearnerNode, AddNode, RemoveNode};
        let mut random = SmallRng::seed_from_u64(random);
        let mut change = ConfChangeV2::default();
        for _ in 0..random.random_range(0..4) {
            let change_type = [AddNode, AddNode, AddLearnerNode, RemoveNode][random.random_range(0..4)];
            let node_id = self.pick(random.random());
            change.changes.push(ConfChangeSingle { change_type, node_id, ..Default::default() });
            change.transition = [Auto, Auto, Implicit, Explicit][random.random_range(0..4)];
        }
        _ = self.raw.propose_conf_change(Vec::new(), change);
    }

    fn members(&mut self) -> Vec<usize> {
        self.raw.raft.prs().iter().map(|(id, _)| *id as usize - 1).collect()
    }

    fn answers(&mut self) -> Vec<(u64, usize)> {
        let store = self.raw.store();
        let due = self.reads.extract_if(.., |read| read.index <= store.applied.index);
        due.map(|read| (decode(&read.request_ctx)[0], store.values.len())).collect()
    }

    fn leads(&self) -> bool {
        self.raw.raft.state == StateRole::Leader
    }
}

/// A leader has every entry that was applied in its term or before, including the protocol's own entries.
fn leader_completeness(nodes: &[Option<&Replica>]) -> bool {
    nodes.iter().flatten().filter(|node| node.leads()).all(|leader| {
        let log = leader.raw.store();
        let stores = nodes.iter().flatten().map(|node| node.raw.store());
        stores
            .filter(|store| store.hard.term <= log.hard.term && store.applied.index >= log.compacted_index)
            .all(|store| log.term(store.applied.index) == Ok(store.applied.term))
    })
}

fn cluster(exposed: Option<Defect>) -> Nodes<Replica, Store> {
    let start = move |start, disk: &mut Store| Replica::start(start, disk.clone(), exposed);
    Nodes::new(Network::Datagrams, start, Replica::outgoing, Replica::receive)
        .crash(|node, disk, random| {
            *disk = node.disk.clone();
            node.unsynced[..random as usize % (node.unsynced.len() + 1)].iter().for_each(|write| disk.write(write));
        })
        .tick(10, Replica::tick)
        .call("compact", Replica::compact)
        .call("transfer leadership", |node, random| node.raw.transfer_leader(node.pick(random)))
        .call("report unreachable", |node, random| node.raw.report_unreachable(node.pick(random)))
        .replicated_log(
            |node, value| _ = node.raw.propose(Vec::new(), encode(&[value])),
            |node| node.raw.store().values.clone(),
        )
        .leaders(|node| node.raw.raft.term, |node| node.leads())
        .reads(|node, id| node.raw.read_index(encode(&[id])), Replica::answers)
        .invariant("leader completeness", leader_completeness)
        .sometimes("a snapshot is sent", |nodes| {
            nodes.iter().flatten().any(|node| !node.snapshots_in_flight.is_empty())
        })
        .describe(|node| {
            let raft = &node.raw.raft;
            let options = node.start.run_seed as u8;
            format!("options {options:08b}, {}, {:?}", raft.raft_log.to_string(), raft.store().applied)
        })
}

fn changing_cluster(exposed: Option<Defect>) -> Nodes<Replica, Store> {
    cluster(exposed).call("change members", Replica::change_members).members(Replica::members).eventually(
        "the joint configuration ends",
        |nodes| {
            // A removed node may keep deposing leaders, so this does not ask for one.
            let applied = nodes.iter().flatten().map(|node| &node.raw.store().applied);
            applied.max_by_key(|applied| applied.index).is_some_and(|latest| !latest.get_conf_state().auto_leave)
        },
    )
}

#[test]
fn passes_with_fixed_members() {
    cluster(None).assert_ok();
}

#[test]
fn passes_with_changing_members() {
    changing_cluster(None)
        .may_stay_down(|nodes, id| nodes.iter().flatten().all(|node| node.raw.raft.prs().get(id as u64 + 1).is_none()))
        .assert_ok();
}

#[test]
#[should_panic(expected = "entries do not follow their anchor")]
fn finds_a_batch_with_a_gap() {
    cluster(Some(Defect::BatchWithGap))
        .call("report unreachable and propose", |node, random| {
            node.raw.report_unreachable(node.pick(random));
            _ = node.raw.propose(Vec::new(), Vec::new());
        })
        .assert_ok();
}

#[test]
#[should_panic(expected = "on a `None` value")]
fn finds_a_panic_of_a_removed_leader() {
    // A removed leader that does not panic stays in office and refuses proposals.
    changing_cluster(Some(Defect::RemovedLeader)).known_failure("`progress`").assert_ok();
}

#[test]
#[should_panic(expected = "`fresh reads`")]
fn finds_a_stale_read_of_a_demoted_leader() {
    changing_cluster(Some(Defect::DemotedLeader)).assert_ok();
}

#[test]
#[should_panic(expected = "error getting unapplied entries")]
fn finds_a_panic_with_an_unsynced_snapshot() {
    cluster(Some(Defect::UnsyncedSnapshot)).assert_ok();
}
