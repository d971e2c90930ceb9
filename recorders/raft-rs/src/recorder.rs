//! A node of raft-rs that records its events.

use crate::event::Event;
use crate::recorded_raft::RecordedRaft;
use crate::trace::NodeTrace;
use proofmark_raft_runs::Trace;
use raft::eraftpb::{ConfState, Message, Snapshot};
use raft::{Config, GetEntriesContext, LightReady, RawNode, Ready, Result, SnapshotStatus, Status, Storage};
use raft_proto::ConfChangeI;
use slog::Logger;

/// A [`RawNode`] that writes its events to a [`Trace`]. It has the same methods and the field `raft`, and behaves the
/// same.
///
/// The node cannot see what its transport, its storage and its state machine do. They record it themselves, with
/// [`Recorder::trace`].
pub struct Recorder<S: Storage> {
    /// See [`RawNode::raft`].
    pub raft: RecordedRaft<S>,
}

impl<S: Storage> Recorder<S> {
    /// Creates a node, and records that it starts or restarts.
    ///
    /// In place of `RawNode::with_default_logger`, pass `&raft::default_logger()`.
    ///
    /// # Errors
    /// Those of [`RawNode::new`].
    pub fn new(config: &Config, store: S, logger: &Logger, trace: &Trace) -> Result<Self> {
        let node = RawNode::new(config, store, logger)?;
        Ok(Self { raft: RecordedRaft::start(node, NodeTrace::new(trace, config.id)) })
    }

    /// Returns the handle with which the node's transport, storage and state machine record their events.
    pub fn trace(&self) -> NodeTrace {
        self.raft.trace().clone()
    }

    /// Returns the node, for code that takes `&RawNode`.
    pub const fn node(&self) -> &RawNode<S> {
        self.raft.node()
    }

    /// See [`RawNode::status`].
    pub fn status(&self) -> Status<'_> {
        self.node().status()
    }

    /// See [`RawNode::snap`].
    pub fn snap(&self) -> Option<&Snapshot> {
        self.node().snap()
    }

    /// See [`RawNode::store`].
    pub fn store(&self) -> &S {
        self.node().store()
    }

    /// See [`RawNode::mut_store`].
    pub fn mut_store(&mut self) -> &mut S {
        self.raft.unrecorded().mut_store()
    }

    /// See [`RawNode::step`]. Records that the message was received.
    ///
    /// # Errors
    /// Those of [`RawNode::step`].
    pub fn step(&mut self, received: Message) -> Result<()> {
        self.raft.receive(received, RawNode::step)
    }

    /// See [`RawNode::tick`].
    pub fn tick(&mut self) -> bool {
        self.raft.call(RawNode::tick)
    }

    /// Sets the election timeout. The library draws it at random whenever the node changes its role or its term, so set
    /// it after each call to make a run repeatable.
    ///
    /// # Panics
    /// If the number is not within the bounds of the configuration.
    pub fn set_election_timeout(&mut self, ticks: usize) {
        self.raft.unrecorded().raft.set_randomized_election_timeout(ticks);
    }

    /// See [`RawNode::campaign`].
    ///
    /// # Errors
    /// Those of [`RawNode::campaign`].
    pub fn campaign(&mut self) -> Result<()> {
        self.raft.call(RawNode::campaign)
    }

    /// See [`RawNode::propose`].
    ///
    /// # Errors
    /// Those of [`RawNode::propose`].
    pub fn propose(&mut self, context: Vec<u8>, data: Vec<u8>) -> Result<()> {
        self.raft.call(|node| node.propose(context, data))
    }

    /// See [`RawNode::propose_conf_change`].
    ///
    /// # Errors
    /// Those of [`RawNode::propose_conf_change`].
    pub fn propose_conf_change(&mut self, context: Vec<u8>, change: impl ConfChangeI) -> Result<()> {
        self.raft.call(|node| node.propose_conf_change(context, change))
    }

    /// See [`RawNode::apply_conf_change`].
    ///
    /// # Errors
    /// Those of [`RawNode::apply_conf_change`].
    pub fn apply_conf_change(&mut self, change: &impl ConfChangeI) -> Result<ConfState> {
        self.raft.call(|node| node.apply_conf_change(change))
    }

    /// See [`RawNode::read_index`].
    pub fn read_index(&mut self, context: Vec<u8>) {
        self.raft.call(|node| node.read_index(context));
    }

    /// See [`RawNode::transfer_leader`].
    pub fn transfer_leader(&mut self, to: u64) {
        self.raft.call(|node| node.transfer_leader(to));
    }

    /// See [`RawNode::ping`].
    pub fn ping(&mut self) {
        self.raft.call(RawNode::ping);
    }

    /// See [`RawNode::request_snapshot`].
    ///
    /// # Errors
    /// Those of [`RawNode::request_snapshot`].
    pub fn request_snapshot(&mut self) -> Result<()> {
        self.raft.call(RawNode::request_snapshot)
    }

    /// See [`RawNode::report_unreachable`].
    pub fn report_unreachable(&mut self, id: u64) {
        self.raft.call(|node| node.report_unreachable(id));
    }

    /// See [`RawNode::report_snapshot`].
    pub fn report_snapshot(&mut self, id: u64, status: SnapshotStatus) {
        self.raft.call(|node| node.report_snapshot(id, status));
    }

    /// See [`RawNode::on_entries_fetched`].
    pub fn on_entries_fetched(&mut self, context: GetEntriesContext) {
        self.raft.call(|node| node.on_entries_fetched(context));
    }

    /// See [`RawNode::set_priority`].
    pub fn set_priority(&mut self, priority: i64) {
        self.raft.unrecorded().set_priority(priority);
    }

    /// See [`RawNode::skip_bcast_commit`].
    pub fn skip_bcast_commit(&mut self, skip: bool) {
        self.raft.unrecorded().skip_bcast_commit(skip);
    }

    /// See [`RawNode::set_batch_append`].
    pub fn set_batch_append(&mut self, batch: bool) {
        self.raft.unrecorded().set_batch_append(batch);
    }

    /// See [`RawNode::has_ready`].
    pub fn has_ready(&self) -> bool {
        self.node().has_ready()
    }

    /// See [`RawNode::ready`]. Records a write if the `Ready` has a hard state, entries or a snapshot.
    pub fn ready(&mut self) -> Ready {
        let ready = self.raft.call(RawNode::ready);
        if ready.hs().is_some() || !ready.entries().is_empty() || !ready.snapshot().is_empty() {
            let trace = self.raft.trace();
            trace.write(&Event::writes(trace.id(), ready.number()));
        }
        ready
    }

    /// See [`RawNode::advance`].
    pub fn advance(&mut self, ready: Ready) -> LightReady {
        self.raft.call(|node| node.advance(ready))
    }

    /// See [`RawNode::advance_append`].
    pub fn advance_append(&mut self, ready: Ready) -> LightReady {
        self.raft.call(|node| node.advance_append(ready))
    }

    /// See [`RawNode::advance_append_async`].
    pub fn advance_append_async(&mut self, ready: Ready) {
        self.raft.call(|node| node.advance_append_async(ready));
    }

    /// See [`RawNode::on_persist_ready`].
    pub fn on_persist_ready(&mut self, number: u64) {
        self.raft.call(|node| node.on_persist_ready(number));
    }

    /// See [`RawNode::advance_apply`].
    pub fn advance_apply(&mut self) {
        self.raft.call(RawNode::advance_apply);
    }

    /// See [`RawNode::advance_apply_to`].
    pub fn advance_apply_to(&mut self, applied: u64) {
        self.raft.call(|node| node.advance_apply_to(applied));
    }
}
