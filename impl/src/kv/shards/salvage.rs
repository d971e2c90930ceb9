//! A snapshot file from the logs of the surviving nodes, for a cluster in which a group has lost its quorum for good.
//!
//! Each group continues from its most up-to-date log, and commits all of it, as a replica would that is elected with
//! that log. If the replicas that were read are a quorum of the log's latest members, that election could have
//! happened. The log then has every committed entry (Leader Completeness), and the group is *complete*. The argument
//! needs no placement, so it holds during a move, and for replicas that a node has deleted but still has in its log.
//!
//! A prepared transaction then commits if any of the chosen logs shows its decision, and aborts otherwise. If all
//! shards are complete, that is the result of two-phase commit with presumed abort.

#[cfg(test)]
mod tests;

use super::placement::{Placement, ReplicaId, Replicas};
use super::record::RecordsByGroup;
use super::replica::Entry;
use super::{AttemptId, Branch, Command, Decision, Finish, Output, Record, Shard, ShardId, Work, mover};
use crate::drive::Identity;
use crate::kv::backup::sharded::{Chunk, Writer};
use crate::kv::backup::{PART_BYTES, Safeguards, Trailer};
use crate::kv::{self, KeyRange, RequestOp, Store};
use crate::locks::service::Locks;
use crate::raft::{self, Log, Membership, Raft};
use crate::replicated::{Bytes, Proposal, Sessions, StateMachine};
use proofmark_core::{Core, NodeId, Part};
use proofmark_protocols::internal::cause;
use std::collections::{BTreeMap, BTreeSet};

/// The account of what a salvaged file has, and what it may lack.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct SalvageReport {
    /// The shards, in order.
    pub shards: Vec<SalvagedShard>,
    /// Whether the data of the locks has all acknowledged writes.
    pub has_all_locks: bool,
}

/// The account of one shard.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct SalvagedShard {
    /// The node whose replica is in the file. Without one, the file lacks the whole shard.
    pub source: Option<NodeId>,
    /// Whether a majority of its voters was read, so that it has all acknowledged writes.
    pub is_complete: bool,
    /// The number of its keys in the file.
    pub keys: u64,
    /// The nodes that have a replica of it, and were not read.
    pub unread: Vec<NodeId>,
    /// The number of transactions that have committed in another shard, and are known to be missing in this one.
    pub missing_transactions: usize,
    /// The keys that dropped transactions would have written, although these may have committed in other shards.
    pub doubtful_writes: Vec<KeyRange>,
}

/// The best logs among the nodes that were read so far.
pub(in crate::kv) struct Survivors {
    nodes: BTreeSet<NodeId>,
    /// The latest placement that any of them knows.
    placement: Placement,
    control: Group<kv::Entry>,
    /// The random number that tells clusters with the same addresses apart, with a node that has it.
    incarnation: Option<(u64, NodeId)>,
    shards: Vec<Group<Entry>>,
}

/// The surviving members of one Raft group.
struct Group<C> {
    /// The identifiers in the group of those whose records are current.
    read: BTreeSet<ReplicaId>,
    best: Option<Survivor<C>>,
}

/// The durable state of one member of a group.
struct Survivor<C> {
    node: NodeId,
    log: Log<C>,
    /// The state before the first entry of the log, unless that is the initial one.
    snapshot: Option<Bytes>,
}

/// The ends of transactions that the chosen logs show. A shard forgets them, so its last state is not enough.
#[derive(Default)]
struct Outcomes {
    commits: BTreeMap<AttemptId, Branch>,
    /// The committed attempts that write in each shard, as far as their coordinators tell.
    writes: BTreeMap<ShardId, BTreeSet<AttemptId>>,
    /// The prepared attempts that a shard has ended without writing.
    released: BTreeSet<(ShardId, AttemptId)>,
}

impl Survivors {
    pub(in crate::kv) fn new(shards: u16) -> Self {
        Self {
            nodes: BTreeSet::new(),
            placement: Placement::default(),
            control: Group::new(),
            incarnation: None,
            shards: (0..shards).map(|_| Group::new()).collect(),
        }
    }

    /// Adds the records of a node, and keeps only the logs that are the best so far. Old records may
    /// lack entries that the node has acknowledged, so they make no group complete.
    pub(in crate::kv) fn add(
        &mut self,
        identity: &Identity,
        records: Vec<Record>,
        may_be_old: bool,
    ) -> Result<(), String> {
        let (node, founders) = (identity.node, || identity.founders.keys().copied());
        let RecordsByGroup { placement, control, mut replicas } = RecordsByGroup::new(records);
        let control = Survivor::recover(node, node, Membership::new(founders(), []), &control);
        let store = control.replay_control()?;
        if let Some(own) = store.tail.incarnation {
            let (first, other) = *self.incarnation.get_or_insert((own, node));
            if own != first {
                return Err(format!(
                    "it is of another cluster than the directory of node {other}, although both had the same \
                     addresses; give only the directories of one cluster"
                ));
            }
        }
        self.nodes.insert(node);
        self.control.add(node, control, may_be_old);

        let count = self.shards.len() as u16;
        let first = Placement::first(founders(), count);
        let placement = placement.as_deref().unwrap_or(&first);
        // A replica that has never written a record is a voter with an empty log.
        for (shard, listed) in placement.iter() {
            if let Some(id) = listed.on(node) {
                replicas.entry((shard, id)).or_default();
            }
        }
        for ((shard, id), records) in replicas {
            let founded = first.get(shard).filter(|founded| founded.voters.contains_key(&id));
            let members = Membership::new(founded.into_iter().flat_map(|founded| founded.voters.keys().copied()), []);
            let group = self.shards.get_mut(shard.index()).ok_or(format!("its log has an unknown shard {shard}"))?;
            group.add(id, Survivor::recover(node, id, members, &records), may_be_old);
        }
        for known in [Some(placement.clone()), mover::stored(&store, count)].into_iter().flatten() {
            if self.placement.shards.is_empty() || known.number > self.placement.number {
                self.placement = known;
            }
        }
        Ok(())
    }

    /// Returns the contents of the snapshot file, and its account.
    pub(in crate::kv) fn finish(self, safeguards: Safeguards) -> Result<(Vec<u8>, SalvageReport), String> {
        let has_all_locks = self.control.is_complete();
        let control = self.control.best.map(|best| best.replay_control()).transpose()?.unwrap_or_default();
        let trailer = Trailer::new(&control, safeguards);
        let mut locks = control.tail.locks;
        // A file without locks would start the sequencers at 1, but the lost nodes may have given out the first ones.
        if locks.is_unused() && !has_all_locks {
            locks = Locks::restore(locks.save());
        }

        let complete: Vec<_> = self.shards.iter().map(Group::is_complete).collect();
        let mut outcomes = Outcomes::default();
        let mut states = Vec::new();
        for ((shard, group), is_complete) in (0..).map(ShardId).zip(self.shards).zip(&complete) {
            // An empty log, such as that of a replica that has just been added, is no copy of the shard.
            let best = group.best.filter(|best| *is_complete || best.log.last() > 0);
            let state = best.as_ref().map(|best| outcomes.replay(shard, best)).transpose()?;
            states.push((shard, best.map(|best| best.node), state.unwrap_or_default()));
        }

        let (mut writer, mut file, mut shards) = (Writer::default(), Vec::new(), Vec::new());
        writer.begin(&mut file, &locks, trailer, states.len());
        for (shard, source, mut state) in states {
            let is_complete = complete[shard.index()];
            let missing_transactions = if source.is_some() { outcomes.count_missing(shard, &state) } else { 0 };
            // A coordinator forgets a commit that all writers have, so only a complete writer can presume an abort.
            let is_certain =
                |attempt: AttemptId| is_complete && complete.get(attempt.coordinator.index()) == Some(&true);
            let doubtful_writes = outcomes.finish_prepared(&mut state, is_certain);
            write_keys(&mut writer, &mut file, state.store());
            let holders = self.placement.get(shard).into_iter().flat_map(Replicas::all);
            let mut unread: Vec<_> = holders.map(|(_, node)| node).filter(|node| !self.nodes.contains(node)).collect();
            unread.sort_unstable();
            let keys = state.store().keys.len() as u64;
            shards.push(SalvagedShard { source, is_complete, keys, unread, missing_transactions, doubtful_writes });
        }
        let missing = (0..).zip(&shards).filter(|(_, shard)| shard.source.is_none());
        writer.end(&mut file, &missing.map(|(number, _)| number).collect::<Vec<_>>());
        Ok((file, SalvageReport { shards, has_all_locks }))
    }
}

impl<C: Part> Group<C> {
    fn new() -> Self {
        Self { read: BTreeSet::new(), best: None }
    }

    fn add(&mut self, id: ReplicaId, survivor: Survivor<C>, may_be_old: bool) {
        let rank = |survivor: &Survivor<C>| (survivor.log.last_term(), survivor.log.last());
        if !may_be_old {
            self.read.insert(id);
        }
        if self.best.as_ref().is_none_or(|best| rank(&survivor) > rank(best)) {
            self.best = Some(survivor);
        }
    }

    fn is_complete(&self) -> bool {
        self.best.as_ref().is_some_and(|best| best.log.membership().1.is_quorum(|id| self.read.contains(&id)))
    }
}

impl<C: Part> Survivor<C> {
    /// Reads the records of member `id`. `members` count until the log has others.
    fn recover(node: NodeId, id: ReplicaId, members: Membership, records: &[raft::Record<C>]) -> Self {
        let log = Raft::recover(&raft::Config::new(id, members), records).0.log().clone();
        let snapshot = records.iter().rev().find_map(|record| match record {
            raft::Record::Snapshot { index: index @ 1.., snapshot, .. } if *index == log.start() => {
                Some(snapshot.clone())
            }
            _ => None,
        });
        Self { node, log, snapshot }
    }

    fn first_state<S: StateMachine + Default>(&self) -> Result<S, String> {
        let Some(snapshot) = &self.snapshot else { return Ok(S::default()) };
        postcard::from_bytes(snapshot).map_err(|error| {
            format!(
                "a snapshot in the log of node {} is damaged: {}; leave its directory out",
                self.node,
                cause(&error)
            )
        })
    }

    fn commands(&self) -> impl Iterator<Item = &C> {
        self.log.after(self.log.start()).iter().filter_map(raft::Entry::command)
    }
}

impl Survivor<kv::Entry> {
    fn replay_control(&self) -> Result<Store, String> {
        let mut state: Sessions<Store> = self.first_state()?;
        for proposal in self.commands() {
            state.apply(proposal.command());
        }
        Ok(state.machine().clone())
    }
}

impl Outcomes {
    /// Returns the state of a shard after a whole log, and notes the ends of transactions on the way.
    fn replay(&mut self, shard: ShardId, survivor: &Survivor<Entry>) -> Result<Shard, String> {
        let mut state: Shard = survivor.first_state()?;
        for (attempt, decision) in state.decisions() {
            self.note_decision(*attempt, decision);
        }
        for command in survivor.commands().map(Proposal::command) {
            if let Command::Finish(Finish { attempt, commit, .. }) = command {
                if let Some(branch) = commit {
                    self.commits.insert(*attempt, *branch);
                } else if state.prepared().contains_key(attempt) {
                    self.released.insert((shard, *attempt));
                }
            }
            let output = state.apply(command);
            if let (Command::Decide { attempt, decision, .. }, Output::Answered(_)) = (command, output) {
                self.note_decision(*attempt, decision);
            }
        }
        Ok(state)
    }

    fn note_decision(&mut self, attempt: AttemptId, decision: &Decision) {
        // An abort is logged as a decision without writers.
        for writer in &decision.writers {
            self.commits.insert(attempt, decision.branch);
            self.writes.entry(*writer).or_default().insert(attempt);
        }
    }

    /// Returns the number of commits that a shard cannot finish: its log ends before the prepare, or it has aborted
    /// because the coordinator's later leaders never had the decision.
    fn count_missing(&self, shard: ShardId, state: &Shard) -> usize {
        let is_missing = |attempt: &&AttemptId| {
            let has_prepared = state.prepared().contains_key(attempt) || state.has_ended(**attempt);
            !has_prepared || self.released.contains(&(shard, **attempt))
        };
        self.writes.get(&shard).map_or(0, |attempts| attempts.iter().filter(is_missing).count())
    }

    /// Ends all prepared attempts of a shard. Returns the writes of those that it aborts without being certain.
    fn finish_prepared(&self, state: &mut Shard, is_certain: impl Fn(AttemptId) -> bool) -> Vec<KeyRange> {
        let mut doubtful = Vec::new();
        for (attempt, work) in state.prepared().clone() {
            let commit = self.commits.get(&attempt).copied();
            if commit.is_none() && !is_certain(attempt) {
                doubtful.extend(written_keys(&work));
            }
            state.apply(&Command::Finish(Finish { attempt, commit, horizon: AttemptId::default() }));
        }
        doubtful.sort_unstable();
        doubtful.dedup();
        doubtful
    }
}

/// Returns the keys that either branch writes.
fn written_keys(work: &Work) -> impl Iterator<Item = KeyRange> {
    work.txn.success.iter().chain(&work.txn.failure).filter_map(|op| match op {
        RequestOp::Range(_) => None,
        RequestOp::Put(put) => Some(KeyRange::key(put.key.clone())),
        RequestOp::DeleteRange(range) => Some(range.clone()),
    })
}

fn write_keys(writer: &mut Writer, file: &mut Vec<u8>, store: &Store) {
    let mut next = Some(Bytes::new());
    while let Some(first) = next {
        let chunk = Chunk::read(store, first, PART_BYTES as u64);
        writer.push(file, &chunk);
        next = chunk.next_key();
    }
}
