//! The interface between the simulator and a failure detector.

use rand::rngs::SmallRng;
use std::time::Duration;

/// A node of a failure detector. Nodes are numbered from 0, and time is counted from the start of the run.
pub trait Contender: Sized {
    type Settings;
    type Message;
    type Timer;

    /// Starts a node that knows all members, and takes them to be alive.
    fn start(id: u16, nodes: u16, settings: &Self::Settings, random: SmallRng, out: &mut Outputs<Self>) -> Self;

    fn receive(&mut self, now: Duration, from: u16, message: Self::Message, out: &mut Outputs<Self>);

    fn fire(&mut self, now: Duration, timer: Self::Timer, out: &mut Outputs<Self>);
}

/// The outputs of a step.
pub type Outputs<C> = Vec<Output<C>>;

pub enum Output<C: Contender> {
    /// A message, with its size in postcard's encoding.
    Send { to: u16, message: C::Message, bytes: usize },
    /// A timer. It cannot be cancelled.
    Arm { timer: C::Timer, after: Duration },
    /// A new opinion about another member.
    Report(Report),
}

/// An opinion about an incarnation of a member. Each death and each return must be reported, but of a suspicion only
/// the failed probe that begins it.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Report {
    pub member: u16,
    pub incarnation: u64,
    pub verdict: Verdict,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub enum Verdict {
    Alive,
    Suspect,
    Dead,
}
