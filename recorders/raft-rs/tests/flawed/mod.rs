//! The samples, each with a bug as users write them.

mod disk;
mod machine;
mod transport;

use disk::FlawedDisk;
use machine::FlawedMachine;
use proofmark_raft_rs::parts::{SimRng, System};
use proofmark_raft_rs::sample::{Registers, Sample, SampleDisk, SampleTransport};
use raft::eraftpb::{ConfState, HardState};
use transport::FlawedTransport;

/// A bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Bug {
    /// A vote leaves before the disk has it.
    VotesEarly,
    /// Entries are acknowledged before the disk has them.
    MatchesEarly,
    /// No message waits for the disk.
    AllEarly,
    /// Once a ready is durable, the messages of the next one leave as well.
    NextLeavesToo,
    /// Acknowledgements go to another node than the leader.
    WrongNode,
    /// Only the first entry of a message arrives.
    EntriesCutOff,
    /// The vote is not read after a restart.
    VoteForgotten,
    /// The hard state is not written if only the vote has changed.
    VoteNotWritten,
    /// The hard state is written only with entries.
    HardStateOnlyWithEntries,
    /// A sync does not cover the entries of the last write.
    EntriesSyncedLate,
    /// Of the entries that conflict with new ones, one stays.
    KeepsOneEntry,
    /// With a snapshot, one entry too many is deleted.
    DeletesTooMuch,
    /// A snapshot has the state of the snapshot before.
    StaleSnapshot,
    /// After a restart, the node acts by the initial members.
    MembersForgotten,
    /// A node that joins starts as a cluster of its own.
    JoinsAlone,
    /// Nodes apply the same command differently.
    NodesDiffer,
    /// Entries are applied again to the state that has them.
    AppliedTwice,
    /// Snapshots are made rarely, and not when a member was added. The new member refuses one that does not name it.
    RareSnapshots,
}

/// The system of the samples with a bug.
pub(crate) struct Flawed(pub(crate) Bug);

impl System for Flawed {
    type Disk = FlawedDisk;
    type Transport = FlawedTransport;
    type Machine = FlawedMachine;

    fn disk(&self, id: u64, voters: &[u64]) -> FlawedDisk {
        let is_alone = self.0 == Bug::JoinsAlone && !voters.contains(&id);
        let voters = if is_alone { vec![id] } else { voters.to_vec() };
        FlawedDisk {
            bug: self.0,
            sample: SampleDisk::new(&voters),
            initial: ConfState { voters, ..ConfState::default() },
            hard_state: HardState::default(),
        }
    }

    fn transport(&self, _: u64) -> FlawedTransport {
        FlawedTransport { bug: self.0, sample: SampleTransport::default() }
    }

    fn machine(&self, id: u64) -> FlawedMachine {
        FlawedMachine { bug: self.0, id, sample: Registers::default() }
    }

    fn command(&self, number: u64, dice: &mut SimRng) -> Vec<u8> {
        Sample.command(number, dice)
    }

    fn query(&self, dice: &mut SimRng) -> Vec<u8> {
        Sample.query(dice)
    }
}
