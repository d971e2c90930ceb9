//! The parts of a snapshot: flow control at the leader, and their assembly at the follower.
//!
//! The window begins with one part and grows with each answer. So heartbeats do not wait behind a burst on a slow link.

use super::{Bytes, Limits, discard};
use std::ops::Range;

/// The state of a snapshot that a leader sends to a follower.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Parts {
    /// The number of bytes that the follower has.
    received: u64,
    /// The number of bytes that were sent.
    ///
    /// Invariant: `received <= sent <=` the length of the snapshot.
    sent: u64,
    /// The number of parts by which the window has grown since the last loss.
    grown: u64,
}

/// The bytes of a snapshot that a follower has received.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Assembly {
    bytes: Vec<u8>,
    /// After a preview: the number of bytes that were received, and the whole snapshot, into which they have moved.
    previewed: Option<(usize, Bytes)>,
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

    pub(crate) fn check_invariants(&self, snapshot: &[u8]) {
        assert!(self.received <= self.sent, "bytes of a snapshot were received but not sent");
        assert!(self.sent <= snapshot.len() as u64, "a transfer is beyond the end of the snapshot");
    }
}

impl Assembly {
    /// Returns the number of bytes that were received.
    pub(crate) fn received(&self) -> u64 {
        self.previewed.as_ref().map_or(self.bytes.len(), |(received, _)| *received) as u64
    }

    /// Adds the next part.
    pub(crate) fn push(&mut self, part: &[u8], limits: &Limits) {
        if self.bytes.capacity() == 0 && self.previewed.is_none() && !part.is_empty() {
            // Pages take no memory until they are written. If the system refuses, the buffer grows as usual.
            let _ = self.bytes.try_reserve_exact(limits.snapshot_bytes as usize);
        }
        self.append(part);
    }

    /// Returns the snapshot that a last part completes. That part does not count as received, and a second call with it
    /// copies nothing.
    pub(crate) fn complete(&mut self, last: &[u8]) -> Bytes {
        if let Some((received, whole)) = &self.previewed
            && whole[*received..] == *last
        {
            return whole.clone();
        }
        let received = self.received() as usize;
        self.undo_preview();
        self.append(last);
        self.previewed.insert((received, std::mem::take(&mut self.bytes).into())).1.clone()
    }

    fn append(&mut self, part: &[u8]) {
        if !part.is_empty() {
            self.undo_preview();
            self.bytes.extend_from_slice(part);
        }
    }

    /// Only a leader that cuts its snapshot into other parts than before causes this copy.
    fn undo_preview(&mut self) {
        if let Some((received, whole)) = self.previewed.take() {
            self.bytes = whole[..received].to_vec();
        }
    }
}

impl Drop for Assembly {
    fn drop(&mut self) {
        if self.received() > 0 {
            discard((std::mem::take(&mut self.bytes), self.previewed.take()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_preview_changes_nothing_that_the_leader_can_see() {
        let (mut assembly, limits) = (Assembly::default(), Limits { snapshot_bytes: 64, ..Limits::default() });
        assembly.push(b"ab", &limits);
        let place = assembly.bytes.as_ptr();
        assembly.push(b"cdefghijklm", &limits);
        assert_eq!(assembly.complete(b"no"), b"abcdefghijklmno"[..]);
        assembly.push(b"", &limits);
        assert_eq!((assembly.received(), assembly.complete(b"no").as_ptr()), (13, place));

        assert_eq!(assembly.complete(b""), b"abcdefghijklm"[..]);
        assembly.push(b"n", &limits);
        assert_eq!(assembly.received(), 14);
        assert_eq!(assembly.complete(b"o"), b"abcdefghijklmno"[..]);
    }
}
