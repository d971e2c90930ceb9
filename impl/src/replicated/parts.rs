//! Flow control for the parts of a snapshot.
//!
//! The window begins with one part and grows with each answer. So heartbeats do not wait behind a burst on a slow link.

use super::Limits;
use std::ops::Range;

/// The state of a snapshot that a leader sends to a follower.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Parts {
    /// The number of bytes that the follower has.
    received: u64,
    /// The number of bytes that were sent.
    sent: u64,
    /// The number of parts by which the window has grown since the last loss.
    grown: u64,
}

impl Parts {
    /// Returns the next part of a snapshot of this length, if the window has room.
    pub(crate) fn peek(&self, length: u64, limits: &Limits) -> Option<Range<u64>> {
        let size = limits.snapshot_part_bytes;
        let window = size.saturating_mul(limits.window_messages.min(1 + self.grown)).min(limits.window_bytes);
        let has_room = self.sent < length && self.sent - self.received < window;
        has_room.then(|| self.sent..self.sent.saturating_add(size).min(length))
    }

    /// Returns the next part, and counts it as sent.
    pub(crate) fn take(&mut self, length: u64, limits: &Limits) -> Option<Range<u64>> {
        self.peek(length, limits).inspect(|part| self.sent = part.end)
    }

    /// Returns the part to send when a heartbeat finds no room. The first part after a loss is sent again. Otherwise an
    /// empty part asks whether those before it have arrived.
    pub(crate) fn probe(&self) -> Range<u64> {
        if self.grown == 0 { self.received..self.sent } else { self.sent..self.sent }
    }

    /// Records that the follower has `offset` bytes. All parts after a lost one report the gap, and only the first
    /// counts.
    pub(crate) fn acknowledge(&mut self, offset: u64, gap: bool) {
        if gap && (self.grown > 0 || offset != self.received) {
            *self = Self { received: offset, sent: offset, grown: 0 };
        } else if offset > self.received {
            *self = Self { received: offset, sent: self.sent.max(offset), grown: self.grown + 1 };
        }
    }
}
