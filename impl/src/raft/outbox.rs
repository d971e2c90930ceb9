//! The effects of a step, while the server adds to them.

use super::{Message, Raft, Record, Reply, Timer};
use proofmark_core::{Effects, NodeId, Output, Part, Time, Wait};

/// The effects of a step, and its time.
pub(super) struct Outbox<'a, C: Part> {
    pub(super) now: Time,
    effects: &'a mut Effects<Raft<C>>,
}

impl<'a, C: Part> Outbox<'a, C> {
    pub(super) fn new(now: Time, effects: &'a mut Effects<Raft<C>>) -> Self {
        Self { now, effects }
    }

    #[inline]
    pub(super) fn write(&mut self, record: Record<C>) {
        self.effects.push_record(record);
    }

    #[inline]
    pub(super) fn send(&mut self, to: NodeId, message: Message<C>) {
        self.effects.push(Output::Send { to, message });
    }

    #[inline]
    pub(super) fn send_early(&mut self, to: NodeId, message: Message<C>) {
        self.effects.push_early(to, message);
    }

    #[inline]
    pub(super) fn reply(&mut self, reply: Reply<C>) {
        self.effects.push(Output::Reply(reply));
    }

    #[inline]
    pub(super) fn arm(&mut self, timer: Timer, wait: Wait) {
        self.effects.push(Output::Arm { timer, wait });
    }

    pub(super) fn disarm(&mut self, timer: Timer) {
        self.effects.push(Output::Disarm(timer));
    }
}
