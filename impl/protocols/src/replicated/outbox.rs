//! The effects of a step, while the server adds to them.

use proofmark_core::{Core, Effects, NodeId, Output, Time, Wait};

/// The effects of a step, and its time.
pub struct Outbox<'a, C: Core> {
    /// The time of the step.
    pub now: Time,
    effects: &'a mut Effects<C>,
}

impl<'a, C: Core> Outbox<'a, C> {
    /// Creates an outbox that adds to these effects.
    pub fn new(now: Time, effects: &'a mut Effects<C>) -> Self {
        Self { now, effects }
    }

    /// Writes a record.
    #[inline]
    pub fn write(&mut self, record: C::Record) {
        self.effects.push_record(record);
    }

    /// Sends a message once the records are durable.
    #[inline]
    pub fn send(&mut self, to: NodeId, message: C::Message) {
        self.effects.push(Output::Send { to, message });
    }

    /// Sends a message without waiting for the records.
    #[inline]
    pub fn send_early(&mut self, to: NodeId, message: C::Message) {
        self.effects.push_early(to, message);
    }

    /// Replies to the application once the records are durable.
    #[inline]
    pub fn reply(&mut self, reply: C::Reply) {
        self.effects.push(Output::Reply(reply));
    }

    /// Starts or restarts a timer.
    #[inline]
    pub fn arm(&mut self, timer: C::Timer, wait: Wait) {
        self.effects.push(Output::Arm { timer, wait });
    }

    /// Stops a timer.
    pub fn disarm(&mut self, timer: C::Timer) {
        self.effects.push(Output::Disarm(timer));
    }
}
