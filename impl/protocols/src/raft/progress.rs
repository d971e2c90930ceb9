//! Flow control: how much a leader sends to a follower before it gets an answer.

use super::{Bug, Config, Limits, Log};
use crate::replicated::Parts;
use proofmark_core::{NodeId, Part, Time};
use std::collections::VecDeque;

/// A leader's record of a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Progress {
    /// The server.
    pub id: NodeId,
    /// `nextIndex`: the index of the next entry to send. The leader does not use its own.
    ///
    /// Invariant: `matched < next <= log.last() + 1`. In the state `Snapshot`, `next <= log.start() + 1`.
    pub next: u64,
    /// `matchIndex`: the index up to which the server's log is durable and matches the leader's.
    ///
    /// Invariant: `matched <= log.last()`.
    pub matched: u64,
    /// The way in which the leader brings it up to date.
    pub state: ProgressState,
    /// Whether the leader sends nothing until the next heartbeat or acknowledgement.
    pub paused: bool,
    /// With check-quorum: whether the server has answered since the last check. The leader itself counts if its disk
    /// had nothing to sync then, or has synced since.
    pub active: bool,
    /// With leases: the time at which the leader sent the latest message that the server has answered.
    pub promised: Option<Time>,
    /// Whether this learner has answered since the leader was asked to change the members.
    pub(super) is_alive: bool,
    pub(super) parts: Parts,
    /// The last index of each message in the window, in ascending order.
    ///
    /// Invariant: in the state `Replicate`, the messages have exactly the entries between `matched` and `next`, and
    /// exceed neither `window_messages` nor `window_entries`. In other states there are none.
    in_flight: VecDeque<u64>,
}

/// The way in which a leader brings a server up to date.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ProgressState {
    /// One entry at a time, to find where the logs match. Each heartbeat repeats it.
    Probe,
    /// Entries before earlier ones are acknowledged, as far as the window allows.
    Replicate,
    /// Parts of a snapshot, and no entries.
    Snapshot,
}

impl Progress {
    /// Returns the progress of a server of which nothing is known.
    pub(super) fn new(id: NodeId, next: u64) -> Self {
        Self {
            id,
            next,
            matched: 0,
            state: ProgressState::Probe,
            paused: false,
            active: false,
            promised: None,
            is_alive: false,
            parts: Parts::default(),
            in_flight: VecDeque::new(),
        }
    }

    /// Changes the state, with an empty window.
    pub(super) fn enter(&mut self, state: ProgressState, next: u64) {
        self.state = state;
        self.next = next;
        self.paused = false;
        self.in_flight.clear();
    }

    /// Whether the leader sends nothing but heartbeats.
    #[inline]
    pub(super) fn is_paused(&self) -> bool {
        self.paused || self.state == ProgressState::Snapshot
    }

    /// Returns the number of entries in the next message.
    pub(super) fn next_batch_size<C: Part>(&self, log: &Log<C>, config: &Config) -> u64 {
        let previous = self.next - 1;
        let most = if self.state == ProgressState::Replicate { config.limits.message_entries } else { 1 };
        let most = most.min(log.after(previous).len() as u64);
        let fits = |&count: &u64| {
            let fits_message = count == 1 || log.bytes(previous, previous + count) <= config.limits.message_bytes;
            fits_message && !self.is_full(previous + count - 1, log, config)
        };
        if most == 0 || fits(&most) { most } else { (1..most).take_while(fits).count() as u64 }
    }

    /// Records a message with this number of entries.
    pub(super) fn record_sent<C: Part>(&mut self, count: u64, log: &Log<C>, config: &Config) {
        if self.state != ProgressState::Replicate {
            self.paused = count > 0;
            return;
        }
        if count > 0 {
            self.next += count;
            self.in_flight.push_back(self.next - 1);
        }
        self.paused = self.is_full(self.next - 1, log, config);
    }

    /// Records that the logs match up to `index`. Returns whether that is news.
    pub(super) fn maybe_update<C: Part>(&mut self, index: u64, log: &Log<C>, config: &Config) -> bool {
        let is_new = index > self.matched;
        let mut has_snapshot = is_new && index >= log.start();
        mutate!(config, AwaitsPendingSnapshot => has_snapshot = index + 1 == self.next);
        let replicates = match self.state {
            ProgressState::Probe => index >= self.matched,
            ProgressState::Snapshot => has_snapshot,
            ProgressState::Replicate => false,
        };
        self.matched = self.matched.max(index);
        self.next = self.next.max(self.matched + 1);
        if replicates {
            self.enter(ProgressState::Replicate, self.matched + 1);
            self.parts = Parts::default();
        } else if is_new && self.state == ProgressState::Replicate {
            self.paused = false;
            mutate!(config, WindowNotFreed => return is_new);
            while self.in_flight.front().is_some_and(|&last| last <= index) {
                self.in_flight.pop_front();
            }
        }
        is_new
    }

    /// Whether a learner is alive, needs no snapshot, and lacks no more than one window of committed entries.
    pub(super) fn is_caught_up<C: Part>(&self, log: &Log<C>, commit: u64, limits: &Limits) -> bool {
        let entries = limits.window_entries.min(limits.window_messages.saturating_mul(limits.message_entries));
        self.state == ProgressState::Replicate
            && self.is_alive
            && self.matched >= log.start()
            && commit.saturating_sub(self.matched) <= entries
            && log.bytes(self.matched, commit) <= limits.window_bytes
    }

    /// Checks the progress of a follower.
    pub(super) fn check_invariants<C: Part>(&self, log: &Log<C>, limits: &Limits) {
        assert!(self.matched < self.next, "the next index is not after the match index");
        assert!(self.next <= log.last() + 1, "the next index is beyond the log");
        if self.state == ProgressState::Snapshot {
            assert!(self.next <= log.start() + 1, "a follower gets a snapshot in place of entries that the log has");
        }
        if self.state != ProgressState::Replicate {
            return assert!(self.in_flight.is_empty(), "a window is open without replication");
        }
        let sent = self.in_flight.back().copied().unwrap_or(self.matched);
        assert!(sent == self.next - 1, "the window does not end before the next index");
        assert!(self.in_flight.front().is_none_or(|&last| last > self.matched), "an acknowledged message is in flight");
        assert!(self.in_flight.len() as u64 <= limits.window_messages, "too many messages are in flight");
        assert!(sent - self.matched <= limits.window_entries, "too many entries are in flight");
    }

    /// Whether the window is full when the entries up to `last` are in flight.
    #[inline]
    fn is_full<C: Part>(&self, last: u64, log: &Log<C>, config: &Config) -> bool {
        let Limits { window_messages, window_entries, mut window_bytes, .. } = config.limits;
        mutate!(config, WindowBytesIgnored => window_bytes = u64::MAX);
        self.state == ProgressState::Replicate
            && (self.in_flight.len() as u64 >= window_messages
                || last - self.matched >= window_entries
                || log.bytes(self.matched, last) >= window_bytes)
    }
}
