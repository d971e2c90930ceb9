//! The interface between a replicated service and its driver.

use super::{Operation, Response, Status};
use proofmark_core::{Core, Effects, NodeId, Part, Time, Wait};
use std::collections::BTreeMap;

/// A node of a replicated service, such as a [`Server`](super::Server). It answers each operation exactly once, unless
/// it crashes. Drivers never use 0 as the identifier of an operation.
pub trait Service:
    Core<Request = Operation<<Self as Service>::Command>, Reply = Response<<Self as Service>::Output>>
{
    /// A command of a client.
    type Command: Part;
    /// The result of a command.
    type Output: Part;

    /// Takes several operations in one step, so that they share records and messages.
    fn submit(&mut self, now: Time, operations: impl IntoIterator<Item = Self::Request>, effects: &mut Effects<Self>);

    /// Returns whether a command needs disk space.
    fn writes(&self, command: &Self::Command) -> bool;

    /// Returns the node's view of the cluster.
    fn status(&self) -> Status;

    /// Compacts the log in memory, and returns records that can replace those of all steps so far. No output waits for
    /// them, so a driver can write them in the background, or not at all.
    fn checkpoint(&mut self, now: Time, effects: &mut Effects<Self>) -> Vec<Self::Record>;

    /// Begins to transfer the leadership to one of these nodes. Returns false if this one does not lead, or none can.
    fn hand_over(&mut self, now: Time, to: &[NodeId], effects: &mut Effects<Self>) -> bool;

    /// Learns that a failure detector has declared the leader dead: see
    /// [`ReplicatedLog::leader_failed`](super::ReplicatedLog::leader_failed).
    fn leader_failed(&mut self, now: Time, wait: Wait, effects: &mut Effects<Self>) {
        let _ = (now, wait, effects);
    }

    /// Learns whether the node's disk is full, in order to tell operators.
    fn set_disk_full(&mut self, is_full: bool) {
        let _ = is_full;
    }

    /// Learns the latest version of the protocol that it shares with all peers that are up. It must not begin to use
    /// features of later ones.
    fn set_version(&mut self, version: u16) {
        let _ = version;
    }

    /// Learns the version that it shares with each member that is up.
    fn set_peer_versions(&mut self, versions: &BTreeMap<NodeId, u16>) {
        let _ = versions;
    }

    /// Returns the names and values of gauges for operators. The driver publishes them ten times a second.
    fn gauges(&self) -> Vec<(&'static str, u64)> {
        Vec::new()
    }

    /// Returns a random number that the cluster has committed when it began, once the node knows it. It keeps apart two
    /// clusters that were started with the same settings.
    fn incarnation(&self) -> Option<u64> {
        None
    }

    /// Checks a command before it is queued. By default, all are valid.
    ///
    /// # Errors
    /// The reason why no node would accept the command.
    fn validate(command: &Self::Command) -> Result<(), String> {
        let _ = command;
        Ok(())
    }

    /// Returns the addresses of the members, if the service stores them. Otherwise the configured ones are used.
    fn addresses(&self) -> BTreeMap<NodeId, String> {
        BTreeMap::new()
    }
}
