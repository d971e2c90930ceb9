//! The interface between a protocol node and its driver.
//!
//! A protocol is a [`Core`]: a plain value without input or output, clock, thread or randomness. It takes one
//! [`Input`] and answers with one value of [`Effects`]; whoever drives it (a server, the simulator, the model
//! checker) carries the effects out. So the code that is checked is the code that is shipped.
//!
//! The types enforce that records are on disk before anything is sent: the outputs of a step are private, and leave by
//! [`Effects::release`] or [`Effects::drain`], after its records have been synced.

mod effects;
mod log;

pub use effects::{Effects, Output, Wait};
pub use log::{Log, MemoryLog};

use serde::{Deserialize, Serialize};
use std::fmt::{self, Debug};
use std::hash::Hash;
use std::ops::{Add, Sub};
use std::time::Duration;

/// The code of one node: a deterministic state machine without I/O.
///
/// Equal cores must behave alike, so derive `Eq` and `Hash`. Use [`Never`] for the messages, records or timers of a
/// core that has none.
pub trait Core: Clone + Debug + Eq + Hash + Send + Sync + 'static {
    /// Configuration of a node, such as its identity and its timeouts.
    type Config: Clone + Debug + Send + Sync + 'static;
    /// Messages between nodes.
    type Message: Part;
    /// Records of the write-ahead log.
    type Record: Part;
    /// Requests of clients.
    type Request: Part;
    /// Replies to clients. A reply identifies its request.
    type Reply: Part;
    /// Names of timers.
    type Timer: Part;

    /// Rebuilds a node from its durable records, in the order in which they were written. On the first start there
    /// are none. A crash cancels all timers, so the effects must arm those that the node needs.
    fn recover(config: &Self::Config, records: &[Self::Record]) -> (Self, Effects<Self>);

    /// Takes one input. Any input may come at any time, and none is an error.
    fn step(&mut self, now: Time, input: Input<Self>) -> Effects<Self>;

    /// Takes one input, and adds its effects to those of earlier steps, so that they share a sync. With
    /// [`Effects::drain`], a driver can use one buffer for all steps.
    fn step_into(&mut self, now: Time, input: Input<Self>, effects: &mut Effects<Self>) {
        *effects = std::mem::take(effects).then(self.step(now, input));
    }

    /// Removes the records that recovery does not need: from what is left, [`Self::recover`] returns the same node. A
    /// driver may do this at any time, and replaces its log with what is left in one step.
    fn compact(records: &mut Vec<Self::Record>) {
        let _ = records;
    }
}

/// A protocol whose nodes are alike: a cluster whose nodes are renamed behaves as before, up to the names. A search
/// needs only one of the states that differ in names alone.
///
/// Each method returns a value as it would be if node `i` were named `names[i]`. The defaults are for values that name
/// no node.
pub trait Symmetric: Core {
    /// Renames the nodes that a node knows of, itself included.
    #[must_use]
    fn renamed(&self, names: &[NodeId]) -> Self;

    /// Renames the nodes in a message.
    fn renamed_message(message: &Self::Message, names: &[NodeId]) -> Self::Message {
        let _ = names;
        message.clone()
    }

    /// Renames the nodes in a record.
    fn renamed_record(record: &Self::Record, names: &[NodeId]) -> Self::Record {
        let _ = names;
        record.clone()
    }

    /// Renames the nodes in an answer to a client.
    fn renamed_reply(reply: &Self::Reply, names: &[NodeId]) -> Self::Reply {
        let _ = names;
        reply.clone()
    }
}

/// A part of a core's inputs and outputs: it can be compared, shown, stored and serialised.
pub trait Part:
    Clone + Debug + Eq + Ord + Hash + Serialize + for<'de> Deserialize<'de> + Send + Sync + 'static
{
}

impl<T> Part for T where
    T: Clone + Debug + Eq + Ord + Hash + Serialize + for<'de> Deserialize<'de> + Send + Sync + 'static
{
}

/// The type of messages, records or timers of a core that has none. It has no values, so the core's types show which
/// events cannot happen to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Never {}

/// An input of a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Input<C: Core> {
    /// A message has arrived.
    Receive {
        /// The sender.
        from: NodeId,
        /// The message.
        message: C::Message,
    },
    /// A client's request has arrived.
    Request(C::Request),
    /// A timer has fired. It is no longer armed.
    Fired(C::Timer),
}

/// Identifier of a node in its cluster, from 0.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct NodeId(pub u16);

impl NodeId {
    /// Returns the identifier as an index.
    pub fn index(self) -> usize {
        self.0.into()
    }
}

/// As short as `Display`, since it is in everything that is shown.
impl Debug for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}

/// A moment on one node's clock, which never goes back: nanoseconds since an origin that nobody may rely on.
/// Clocks of two nodes, and of one node before and after a restart, have nothing in common.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Time(u64);

impl Time {
    /// Returns the moment that many nanoseconds after the origin.
    pub const fn from_nanos(nanos: u64) -> Self {
        Self(nanos)
    }

    /// Nanoseconds since the origin.
    pub const fn as_nanos(self) -> u64 {
        self.0
    }
}

impl Add<Duration> for Time {
    type Output = Self;

    /// The later moment; the last one there is when that would be beyond it, after 584 years.
    fn add(self, duration: Duration) -> Self {
        let nanos = u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX);
        Self(self.0.saturating_add(nanos))
    }
}

impl Sub for Time {
    type Output = Duration;

    /// The time between, or none when `earlier` is the later.
    fn sub(self, earlier: Self) -> Duration {
        Duration::from_nanos(self.0.saturating_sub(earlier.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn moments_neither_wrap_nor_go_back() {
        let last = Time::from_nanos(u64::MAX);
        assert_eq!(last + Duration::from_secs(1), last);
        assert_eq!(Time::from_nanos(1) - last, Duration::ZERO);
        assert_eq!(Time::from_nanos(7) + Duration::from_nanos(3) - Time::from_nanos(7), Duration::from_nanos(3));
    }
}
