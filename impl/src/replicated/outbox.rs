//! The effects of a step, while the server adds to them.

use proofmark_core::{Core, Effects, NodeId, Output, Time, Wait};

/// The effects of a step, and its time.
pub(crate) struct Outbox<'a, C: Core> {
    pub(crate) now: Time,
    effects: &'a mut Effects<C>,
}

impl<'a, C: Core> Outbox<'a, C> {
    pub(crate) fn new(now: Time, effects: &'a mut Effects<C>) -> Self {
        Self { now, effects }
    }

    #[inline]
    pub(crate) fn write(&mut self, record: C::Record) {
        self.effects.push_record(record);
    }

    #[inline]
    pub(crate) fn send(&mut self, to: NodeId, message: C::Message) {
        self.effects.push(Output::Send { to, message });
    }

    #[inline]
    pub(crate) fn send_early(&mut self, to: NodeId, message: C::Message) {
        self.effects.push_early(to, message);
    }

    #[inline]
    pub(crate) fn reply(&mut self, reply: C::Reply) {
        self.effects.push(Output::Reply(reply));
    }

    #[inline]
    pub(crate) fn arm(&mut self, timer: C::Timer, wait: Wait) {
        self.effects.push(Output::Arm { timer, wait });
    }

    pub(crate) fn disarm(&mut self, timer: C::Timer) {
        self.effects.push(Output::Disarm(timer));
    }
}
