//! The effects of a step, while the server adds to them.

use proofmark_core::{Core, Effects, NodeId, Output, Time, Wait};

/// The effects of a step, and its time.
pub struct Outbox<'a, C: Core> {
    pub now: Time,
    effects: &'a mut Effects<C>,
}

impl<'a, C: Core> Outbox<'a, C> {
    pub fn new(now: Time, effects: &'a mut Effects<C>) -> Self {
        Self { now, effects }
    }

    #[inline]
    pub fn write(&mut self, record: C::Record) {
        self.effects.push_record(record);
    }

    #[inline]
    pub fn send(&mut self, to: NodeId, message: C::Message) {
        self.effects.push(Output::Send { to, message });
    }

    #[inline]
    pub fn send_early(&mut self, to: NodeId, message: C::Message) {
        self.effects.push_early(to, message);
    }

    #[inline]
    pub fn reply(&mut self, reply: C::Reply) {
        self.effects.push(Output::Reply(reply));
    }

    #[inline]
    pub fn arm(&mut self, timer: C::Timer, wait: Wait) {
        self.effects.push(Output::Arm { timer, wait });
    }

    pub fn disarm(&mut self, timer: C::Timer) {
        self.effects.push(Output::Disarm(timer));
    }
}
