//! The parts of a node that its user writes: storage, transport and state machine.

pub use proofmark_conform::sim::SimRng;
pub use proofmark_raft_runs::Machine;
use raft::eraftpb::{Message, Snapshot};
use raft::{Ready, Storage};

/// A storage whose syncs are explicit, so that a simulated crash can lose the rest.
pub trait Disk: Storage + Clone {
    /// Writes the hard state, the entries and the snapshot of a ready. [`Storage`] shows them from now on.
    fn write(&mut self, ready: &Ready);

    /// Syncs what was written of readies up to this number.
    fn sync(&mut self, ready: u64);

    /// Stores a snapshot of the state machine, synced, and removes the entries that it replaces.
    fn compact(&mut self, snapshot: Snapshot);

    /// Returns the latest snapshot, an empty one if there is none.
    fn latest(&self) -> Snapshot;

    /// Returns what is left after a crash: all that was synced, and so many of the writes after it.
    #[must_use]
    fn crash(self, survivors: usize) -> Self;
}

/// A message on its way to a node.
#[derive(Clone, Debug, PartialEq)]
pub struct Envelope {
    /// The node to which it is delivered.
    pub to: u64,
    /// The message.
    pub message: Message,
}

/// Sends the messages of a node.
pub trait Transport {
    /// Takes the messages of a ready: those that may leave at once, and those that may leave only when the disk has the
    /// ready. Returns what leaves now.
    fn ready(&mut self, number: u64, at_once: Vec<Message>, after_sync: Vec<Message>) -> Vec<Envelope>;

    /// The disk has all readies up to this number. Returns what leaves now.
    fn synced(&mut self, number: u64) -> Vec<Envelope>;

    /// Returns a message that has arrived as the node gets it.
    fn receive(&mut self, message: Message) -> Message {
        message
    }
}

/// A system to simulate: the parts of its nodes, and what its clients ask.
pub trait System {
    /// Its storage.
    type Disk: Disk;
    /// Its transport.
    type Transport: Transport;
    /// Its state machine.
    type Machine: Machine;

    /// Returns the empty storage of a node, in a cluster that starts with these voters.
    fn disk(&self, id: u64, voters: &[u64]) -> Self::Disk;

    /// Returns the transport of a node.
    fn transport(&self, id: u64) -> Self::Transport;

    /// Returns the initial state machine of a node.
    fn machine(&self, id: u64) -> Self::Machine;

    /// Returns the next command of a client. The number is different for each.
    fn command(&self, number: u64, dice: &mut SimRng) -> Vec<u8>;

    /// Returns the next query of a client.
    fn query(&self, dice: &mut SimRng) -> Vec<u8>;
}
