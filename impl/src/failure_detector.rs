//! A failure detector, as a sans-io core. Sources:
//!
//! - Das, Gupta and Motivala, *SWIM* (DSN 2002): probes, indirect probes, suspicion, incarnations and gossip;
//! - Dadgar, Phillips and Currey, *Lifeguard* (DSN 2018): local health, and suspicions that confirmations shorten;
//! - Hayashibara et al., *The phi accrual failure detector* (SRDS 2004): the timeout of a ping.
//!
//! As in hashicorp/memberlist, a member can refute its death. Omitted: metadata of members, and leaving on purpose. The
//! detector writes nothing: after a restart, it learns its last incarnation from the others. It refines the model
//! `failure-detector`.
//!
//! A [`Detector`] needs a network and timers. An [`Agent`] is a detector that the driver can run.
//!
//! ```
//! use proofmark_core::{Core, Input, NodeId, Time};
//! use proofmark_impl::failure_detector::{Config, Detector, Status, Timer};
//!
//! let (mut detector, _) = Detector::recover(&Config::new(NodeId(0), [NodeId(1)]), &[]);
//! // A probe begins, its ping times out, and so does its indirect part. Then the suspicion ends without a refutation.
//! for timer in [Timer::Probe, Timer::Probe, Timer::Probe, Timer::Suspicion(NodeId(1))] {
//!     let _ = detector.step(Time::default(), Input::Fired(timer));
//! }
//! assert_eq!(detector.member(NodeId(1)).map(|member| member.status), Some(Status::Dead));
//! ```
//!
#![doc = include_str!("failure_detector/README.md")]

mod accrual;
mod agent;
mod bug;
mod config;
mod gossip;
mod members;
mod node;
mod probe;

pub use accrual::Accrual;
pub use agent::{Agent, Command};
pub use bug::Bug;
pub use config::{Config, Settings};
pub use node::Detector;
pub use probe::Probe;

use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::time::Duration;

/// The state of a member, as one node sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Member {
    /// The incarnation. Only the member itself raises it, to refute an accusation.
    pub incarnation: u64,
    /// The status of that incarnation.
    pub status: Status,
}

/// The status of a member. Within an incarnation, it changes only in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Status {
    /// It is believed to be up.
    Alive,
    /// A probe of it has failed.
    Suspect,
    /// It has not refuted a suspicion in time.
    Dead,
    /// It has been dead for a while. Its incarnation is kept, so that old rumours cannot bring it back.
    Removed,
}

/// A message between detectors.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Message {
    /// The purpose.
    pub kind: Kind,
    /// The sender's view of itself, of the receiver, and of members about which it has news.
    pub rumours: Vec<Rumour>,
}

/// The purpose of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Kind {
    /// Asks the target for an `Ack`.
    Ping(ProbeId, Stage),
    /// The target's answer. A helper passes it on to the origin.
    Ack(ProbeId, Stage),
    /// Asks a helper to ping the target, and to wait this long for the answer.
    PingRequest(ProbeId, Duration),
    /// The helper has got no answer. This shows the origin that its own connections work.
    Nack(ProbeId),
    /// Carries only rumours.
    Gossip,
    /// Carries all members, and asks for those of the receiver.
    Sync,
}

/// The stage of a probe in which a ping was sent. Only answers from the first one measure a round trip.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Stage {
    /// The origin's first ping.
    Direct,
    /// The pings after its timeout: those of the helpers, and the origin's second one.
    Indirect,
}

/// The identifier of a probe. It tells a helper all that it needs, so helpers keep no state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ProbeId {
    /// The node that probes.
    pub origin: NodeId,
    /// The member that is probed.
    pub target: NodeId,
    /// The number of the probe since the origin's start.
    pub number: u64,
}

/// A claim about an incarnation of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Rumour {
    /// The member.
    pub about: NodeId,
    /// Its incarnation.
    pub incarnation: u64,
    /// The claim.
    pub claim: Claim,
}

/// The claim of a rumour.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Claim {
    /// The member is up.
    Alive,
    /// This node's probe of the member has failed.
    Suspect(NodeId),
    /// The member is dead.
    Dead,
}

/// A request to exchange all members with a node, which need not be known yet. One message is sent. Repeat the request
/// until the node is a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Join(pub NodeId);

/// A report that another member is new, or has a new status.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Change {
    /// The member.
    pub node: NodeId,
    /// Its status.
    pub status: Status,
}

/// A timer of a detector.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Timer {
    /// The next probe begins, or a stage of the current one times out.
    Probe,
    /// A helper's ping times out.
    Help(ProbeId),
    /// A suspect has not refuted in time.
    Suspicion(NodeId),
    /// A dead member is removed.
    Removal(NodeId),
    /// News is sent to some members.
    Gossip,
    /// All members are exchanged with a live member, and with a dead one.
    Sync,
}

type Outbox<'a> = crate::replicated::Outbox<'a, Detector>;

impl Status {
    /// Returns whether it is alive or suspect. Applications should use such members.
    pub fn is_live(self) -> bool {
        self <= Self::Suspect
    }
}

impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Alive => "alive",
            Self::Suspect => "suspect",
            Self::Dead => "dead",
            Self::Removed => "removed",
        })
    }
}

impl Claim {
    /// Returns the status that it claims.
    pub fn status(self) -> Status {
        match self {
            Self::Alive => Status::Alive,
            Self::Suspect(_) => Status::Suspect,
            Self::Dead => Status::Dead,
        }
    }
}
