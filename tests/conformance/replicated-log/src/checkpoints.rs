//! Compares the checkpoints of a replicated log with its full log.
//!
//! A checkpoint has a snapshot at the commit index, which the log need not record. So the full log gets the same
//! snapshot as a record, built without the code of checkpoints. Both must then recover equal nodes.

use proofmark_conform::sim::{Checkpoint, compare_recoveries};
use proofmark_core::{Core, MemoryLog, Output, Part};
use proofmark_protocols::paxos::{self, Paxos};
use proofmark_protocols::raft::{self, Raft};
use proofmark_protocols::replicated::{Bytes, Proposal, ReplicatedLog, Reply, StateMachine};

/// Access to the entries of a replicated log, committed or not.
pub trait Inspect<C: Part>: ReplicatedLog<C> {
    /// Returns the index of the last entry that its snapshot replaces, 0 if it has none.
    fn start(&self) -> u64;

    /// Returns the commands of the entries after its snapshot.
    fn commands(&self) -> Vec<Option<C>>;

    /// Returns the record that replaces the entries up to `index`, which is after [`Self::start`], by a snapshot.
    fn snapshot_record(&self, index: u64, snapshot: Bytes) -> Self::Record;
}

impl<C: Part> Inspect<C> for Raft<C> {
    fn start(&self) -> u64 {
        self.log().start()
    }

    fn commands(&self) -> Vec<Option<C>> {
        self.log().after(0).iter().map(|entry| entry.command().cloned()).collect()
    }

    fn snapshot_record(&self, index: u64, snapshot: Bytes) -> raft::Record<C> {
        let (term, members) = (self.log().term(index), Box::new(self.log().membership_at(index).clone()));
        raft::Record::Snapshot { index, term, members, snapshot }
    }
}

impl<C: Part> Inspect<C> for Paxos<C> {
    fn start(&self) -> u64 {
        self.log().start()
    }

    fn commands(&self) -> Vec<Option<C>> {
        self.log().after(0).iter().map(|vote| vote.value.command().cloned()).collect()
    }

    fn snapshot_record(&self, slot: u64, bytes: Bytes) -> paxos::Record<C> {
        let (log, votes) = (self.log(), self.log().after(0));
        let stops = votes.iter().take((slot - log.start()) as usize).filter_map(|vote| vote.value.stop());
        let stop = stops.last().or(log.snapshot().stop.as_ref()).cloned();
        paxos::Record::Snapshot(Box::new(paxos::Snapshot { slot, stop, bytes }))
    }
}

/// Returns the checkpoint of a server whose clients make snapshots of this number of parts.
pub fn checkpoint<L: Inspect<u8>>(server: &L, parts: usize) -> Checkpoint<L> {
    let index = server.status().commit_index;
    let snapshot = Bytes::from(crate::snapshot(index, parts.max(1)));
    Checkpoint::new(server.checkpoint(index, snapshot.clone())).with_unlogged(move |from_log: &L| {
        Vec::from_iter((index > from_log.start()).then(|| from_log.snapshot_record(index, snapshot.clone())))
    })
}

/// Compares the recoveries of a service `N`, which runs the state machine `S` on the log `L`. `disk` is a checkpoint
/// with the records after it. Its snapshot must be the state to which the commands of the full log lead.
///
/// # Errors
/// The difference.
pub fn compare_disks<N, L, S>(
    config: &N::Config,
    log_config: &L::Config,
    full_log: &[L::Record],
    disk: &[L::Record],
) -> Result<(), String>
where
    N: Core<Record = L::Record>,
    L: Inspect<Proposal<S::Command>>,
    S: StateMachine + Default,
{
    let mut expected = full_log.to_vec();
    let (log, first) = recover::<_, L>(log_config, full_log);
    if let Some((index, snapshot)) = recover::<_, L>(log_config, disk).1.filter(|(index, _)| *index > log.start()) {
        let commands = log.commands();
        let replaced = commands.get(..(index - log.start()) as usize);
        let replaced =
            replaced.ok_or_else(|| format!("the snapshot replaces entry {index}, which the full log lacks"))?;
        let mut machine = first.map_or_else(|| Ok(S::default()), |(_, first)| decode(&first))?;
        for proposal in replaced.iter().flatten() {
            machine.apply(proposal.command());
        }
        compare_recoveries(&machine, &decode(&snapshot)?).map_err(|why| format!("after entry {index}, {why}"))?;
        expected.push(log.snapshot_record(index, snapshot));
    }
    compare_recoveries(&N::recover(config, &expected).0, &N::recover(config, disk).0)
}

/// Recovers a log. Returns it, and the snapshot from which its application must continue, with the index.
fn recover<C: Part, L: ReplicatedLog<C>>(config: &L::Config, records: &[L::Record]) -> (L, Option<(u64, Bytes)>) {
    let (log, effects) = L::recover(config, records);
    let restored = effects.release(&mut MemoryLog::new()).into_iter().flatten().find_map(|output| match output {
        Output::Reply(Reply::Restored { index, snapshot }) => Some((index, snapshot)),
        _ => None,
    });
    (log, restored)
}

fn decode<S: StateMachine>(snapshot: &[u8]) -> Result<S, String> {
    postcard::from_bytes(snapshot).map_err(|error| format!("the snapshot cannot be decoded: {error}"))
}
