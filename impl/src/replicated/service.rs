//! The interface between a replicated service and its driver.

use super::{Fingerprint, Operation, Prepared, Response, Schema, Status};
use proofmark_core::{Core, Effects, NodeId, Part, Time, Wait};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Slow work that does not need the node, so that a driver can do it on another thread.
pub type Task<T> = Box<dyn FnOnce() -> T + Send + Sync>;

/// A node of a replicated service, such as a [`Server`](super::Server). It answers each operation exactly once, unless
/// it crashes. Drivers never use 0 as the identifier of an operation.
pub trait Service:
    Core<Request = Operation<<Self as Service>::Command>, Reply = Response<<Self as Service>::Output>>
{
    /// A command of a client.
    type Command: Part;
    /// The result of a command.
    type Output: Part;

    /// The size of the largest message that a node accepts from a peer.
    const MESSAGE_BYTES: usize = 4 << 20;

    /// Does the same as [`Core::recover`] with the records of a checkpoint and those that `read_log` appends. A
    /// node can decode and free the checkpoint's snapshot first, so that it is not in memory together with the log.
    ///
    /// A driver that calls this must also call [`Self::maintain`], as after [`Self::begin_checkpoint`].
    ///
    /// # Errors
    /// That of `read_log`.
    fn recover_from_checkpoint<E>(
        config: &Self::Config,
        mut records: Vec<Self::Record>,
        read_log: impl FnOnce(&mut Vec<Self::Record>) -> Result<(), E>,
    ) -> Result<(Self, Effects<Self>), E> {
        read_log(&mut records)?;
        Ok(Self::recover(config, &records))
    }

    /// Takes several operations in one step, so that they share records and messages.
    fn submit(&mut self, now: Time, operations: impl IntoIterator<Item = Self::Request>, effects: &mut Effects<Self>);

    /// Returns whether a command needs disk space.
    fn writes(&self, command: &Self::Command) -> bool;

    /// Returns the node's view of the cluster.
    fn status(&self) -> Status;

    /// Returns a count that grows by 1 with each entry that the node applies, in any of its logs. A driver takes a
    /// checkpoint after a number of them.
    fn applied_entries(&self) -> u64 {
        self.status().commit_index
    }

    /// Compacts the log in memory, and returns records that can replace those of all steps so far. No output waits for
    /// them, so a driver can write them in the background, or not at all.
    fn checkpoint(&mut self, now: Time, effects: &mut Effects<Self>) -> Vec<Self::Record>;

    /// Does the same as [`Self::checkpoint`], but may leave the slow part to a task. Its records replace those of all
    /// steps up to this call, whenever it runs.
    ///
    /// A driver that calls this must also call [`Self::maintain`] and [`Self::screen`], and give the results of their
    /// tasks to [`Self::finish`]. Otherwise no follower gets a snapshot.
    fn begin_checkpoint(&mut self, now: Time, effects: &mut Effects<Self>) -> Task<Vec<Self::Record>> {
        let records = self.checkpoint(now, effects);
        Box::new(|| records)
    }

    /// Returns whether a checkpoint that is not urgent should wait, because the node needs its memory for a follower.
    fn postpones_checkpoint(&self) -> bool {
        false
    }

    /// Compacts the log in memory if it has grown, and returns a task if a follower needs a snapshot. Call it about ten
    /// times a second and after each task, while no write is in flight. It also applies the next part of a long log,
    /// and may write a record with the commit index.
    fn maintain(&mut self, now: Time, effects: &mut Effects<Self>) -> Option<Task<Prepared<Self::Message>>> {
        let _ = (now, effects);
        None
    }

    /// Looks at a message of another node before the step that takes it. If the message would complete a snapshot, it
    /// becomes one that does not, and the task decodes the snapshot. If it would commit more entries at once than fit
    /// into a message, it commits only the first of them.
    fn screen(
        &mut self,
        now: Time,
        from: NodeId,
        message: &mut Self::Message,
    ) -> Option<Task<Prepared<Self::Message>>> {
        let _ = (now, from, message);
        None
    }

    /// Takes the result of a task. If it returns a message and its sender, the next step must take that without
    /// [`Self::screen`], and [`Self::take_installed`] must follow.
    fn finish(&mut self, prepared: Prepared<Self::Message>) -> Option<(NodeId, Self::Message)> {
        drop(prepared);
        None
    }

    /// Returns a checkpoint if the message from [`Self::finish`] has installed a snapshot. A driver may write it instead
    /// of the records of all steps so far, of which one has the whole snapshot. The outputs then wait for it.
    fn take_installed(&mut self) -> Option<Vec<Self::Record>> {
        None
    }

    /// Begins to transfer the leadership to one of these nodes. Returns false if this one does not lead, or none can.
    fn hand_over(&mut self, now: Time, to: &[NodeId], effects: &mut Effects<Self>) -> bool;

    /// Returns whether [`Self::hand_over`] still waits for new leaders of other groups than that of [`Self::status`].
    fn is_handing_over(&self) -> bool {
        false
    }

    /// Learns that a failure detector has declared a peer dead, or has heard from it again. Groups that it has led may
    /// elect another leader after `wait`. For the group of [`Self::status`], the driver calls [`Self::leader_failed`].
    fn set_peer_dead(&mut self, now: Time, peer: NodeId, is_dead: bool, wait: Wait, effects: &mut Effects<Self>) {
        let _ = (now, peer, is_dead, wait, effects);
    }

    /// Learns that a failure detector has declared the leader dead: see
    /// [`ReplicatedLog::leader_failed`](super::ReplicatedLog::leader_failed).
    fn leader_failed(&mut self, now: Time, wait: Wait, effects: &mut Effects<Self>) {
        let _ = (now, wait, effects);
    }

    /// Takes the next step of a change of the members. The driver calls it ten times a second until the change is
    /// complete or fails. Only the services of this crate implement it.
    #[cfg(feature = "drive")]
    #[doc(hidden)]
    fn change_members(
        &mut self,
        now: Time,
        change: &mut super::Change,
        peers: &super::Peers,
        effects: &mut Effects<Self>,
    ) -> Result<std::task::Poll<()>, super::AdminError> {
        let _ = (now, change, peers, effects);
        Err(super::AdminError::Unsupported)
    }

    /// Returns the node in the service's configuration, so that the driver can refuse the storage of another.
    #[doc(hidden)]
    fn configured_node(&self) -> Option<NodeId> {
        None
    }

    /// Learns whether the node's disk is full, in order to tell operators.
    fn set_disk_full(&mut self, is_full: bool) {
        let _ = is_full;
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

    /// Returns the settings that must fit those of the peers. The driver asks once, and refuses peers that do not fit.
    /// A service that contains a [`Server`](super::Server) should return the server's.
    fn fingerprint(&self) -> Option<Fingerprint> {
        None
    }

    /// Returns the description of its state machine's types. The driver then refuses a directory, a peer or a client
    /// whose types do not fit. A service that contains a [`Server`](super::Server) should return the server's, and
    /// pass the next three methods on too. By default nothing is compared.
    fn schema() -> Option<Schema> {
        None
    }

    /// Checks the snapshot in a node's records. The driver calls it before a recovery if the schema has changed.
    ///
    /// # Errors
    /// The reason why the state machine cannot read the snapshot.
    fn check_snapshot(config: &Self::Config, records: &[Self::Record]) -> Result<(), String> {
        let _ = (config, records);
        Ok(())
    }

    /// Returns the [version](super::Upgrade) of its state. The driver sends nothing to a peer that lacks it.
    fn version_of_state(&self) -> u32 {
        1
    }

    /// Returns the version to which a command would migrate the state, if it would. A leader's driver answers *busy*
    /// until all members have that version.
    fn migration_by(&self, command: &Self::Command) -> Option<u32> {
        let _ = command;
        None
    }

    /// Learns that slow links have delayed the messages to or from these peers. Returns the timers that wait for those
    /// messages, which the driver postpones by `delay`. A service that contains a server should return the server's.
    fn postpone_timeouts(&mut self, slow_peers: &BTreeSet<NodeId>, delay: Duration) -> Vec<Self::Timer> {
        let _ = (slow_peers, delay);
        Vec::new()
    }

    /// Removes the large contents from a message that a timer has caused, because the link still carries an earlier
    /// one. Returns whether anything is left to send. By default the message stays as it is.
    fn strip_retransmission(message: &mut Self::Message) -> bool {
        let _ = message;
        true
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
