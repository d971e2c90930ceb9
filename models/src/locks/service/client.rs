//! State of a client, and the messages in flight between it and the master.

/// Phase of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Phase {
    /// The client has no session yet.
    Fresh,
    /// The client has a session, and does not need the lock.
    Idle,
    /// The client has asked for the lock.
    Waiting,
    /// The client has learned that it holds the lock.
    Holding,
    /// The client is releasing the lock, or cancelling its request.
    Releasing,
    /// The client considers its session lost.
    Over,
    /// The client has crashed, and does not restart.
    Crashed,
}

impl Phase {
    /// Whether the client has a session, or will have one.
    pub const fn is_alive(self) -> bool {
        !matches!(self, Phase::Over | Phase::Crashed)
    }

    /// Returns the name of the phase.
    pub const fn name(self) -> &'static str {
        match self {
            Phase::Fresh => "fresh",
            Phase::Idle => "idle",
            Phase::Waiting => "waiting",
            Phase::Holding => "holding",
            Phase::Releasing => "releasing",
            Phase::Over => "over",
            Phase::Crashed => "crashed",
        }
    }
}

/// A `KeepAlive` in flight, with the number of ticks since the client sent it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Call {
    /// There is none.
    None,
    /// The request is in flight to the master.
    Sent(u8),
    /// The answer is in flight to the client.
    Answered(u8),
}

impl Call {
    /// Returns the call one tick later. A call that is as old as a lease cannot renew it, and is dropped.
    #[must_use]
    pub const fn older(self, lease: u8) -> Self {
        match self {
            Call::Sent(age) if age + 1 < lease => Call::Sent(age + 1),
            Call::Answered(age) if age + 1 < lease => Call::Answered(age + 1),
            _ => Call::None,
        }
    }
}

/// The request of a client's current attempt that is in flight to the master.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Wire {
    /// There is none.
    None,
    /// A request to acquire the lock.
    Acquire,
    /// A request to release the lock, or to leave the queue.
    Release,
}

/// Next step of a client that waits by a watch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Watch {
    /// The client is about to look up its predecessor.
    Looking,
    /// The client has set the watch, and is about to sleep.
    Set,
    /// The client sleeps until the watch fires.
    Asleep,
}
