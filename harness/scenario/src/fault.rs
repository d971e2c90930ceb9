//! Faults and their kinds.

use serde::{Deserialize, Serialize};
use std::fmt;

/// A fault of some hosts, or of the network between `hosts` and `peers`. Times count from the start of the run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Fault {
    /// The kind.
    pub kind: FaultKind,
    /// The name of a [`Command`](FaultKind::Command). It is empty for the other kinds.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// The first millisecond of the fault.
    pub start_ms: u64,
    /// The first millisecond after the fault. It equals `start_ms` if the kind has no duration.
    pub end_ms: u64,
    /// Names of the affected hosts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<String>,
    /// Names of the hosts on the other side, for a fault of the network.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub peers: Vec<String>,
    /// The longest delay, or the size of a clock's jump.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub amount_ms: u64,
}

/// A kind of fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum FaultKind {
    /// Hosts lose power and their unsynced writes, and restart at the end. Their peers are not told.
    Crash,
    /// Processes are killed, and restart at the end. Their connections close, and their unsynced writes stay readable.
    Kill,
    /// At each crash of the run, any prefix of each unsynced write may survive. It has neither hosts nor a duration.
    TornWrite,
    /// Nothing passes between the hosts and their peers. Datagrams are lost, and TCP segments wait for the end.
    Partition,
    /// Like a partition, but only from the hosts to their peers.
    OneWayPartition,
    /// Messages take longer.
    Delay,
    /// One datagram in three is lost.
    Loss,
    /// TCP connections are reset. It has no duration.
    Reset,
    /// A write to a TCP connection takes only a part of its buffer, so messages arrive in pieces.
    ShortWrite,
    /// Syncs take longer.
    SlowDisk,
    /// Half of all reads, writes and syncs fail.
    FailingDisk,
    /// Writes fail for lack of space, some after they have written a part.
    FullDisk,
    /// Clocks jump forward, so timers fire early. It has no duration.
    ClockJump,
    /// Clocks run 1 % fast.
    ClockDrift,
    /// Processes take no steps, while their clocks run on. It is not among [`ALL`](Self::ALL).
    Pause,
    /// One datagram in three arrives twice. It is not among [`ALL`](Self::ALL).
    Duplication,
    /// Like a pause, but of clients. It is not among [`ALL`](Self::ALL).
    PauseClient,
    /// A fault that the user has defined and named. It is not among [`ALL`](Self::ALL).
    Command,
}

impl Fault {
    /// Returns a fault without hosts, name or amount.
    pub fn new(kind: FaultKind, start_ms: u64, end_ms: u64) -> Self {
        Self { kind, name: String::new(), start_ms, end_ms, hosts: Vec::new(), peers: Vec::new(), amount_ms: 0 }
    }
}

impl FaultKind {
    /// All kinds that the simulator for tokio programs can inject.
    pub const ALL: &[Self] = &[
        Self::Crash,
        Self::Kill,
        Self::TornWrite,
        Self::Partition,
        Self::OneWayPartition,
        Self::Delay,
        Self::Loss,
        Self::Reset,
        Self::ShortWrite,
        Self::SlowDisk,
        Self::FailingDisk,
        Self::FullDisk,
        Self::ClockJump,
        Self::ClockDrift,
    ];

    /// Returns whether a fault of this kind lies between hosts and their peers. The others have only hosts.
    pub fn is_of_network(self) -> bool {
        matches!(
            self,
            Self::Partition
                | Self::OneWayPartition
                | Self::Delay
                | Self::Loss
                | Self::Duplication
                | Self::Reset
                | Self::ShortWrite
        )
    }

    /// Returns whether a fault of this kind lasts for some time.
    pub fn has_duration(self) -> bool {
        !matches!(self, Self::TornWrite | Self::Reset | Self::ClockJump)
    }

    pub(crate) fn has_amount(self) -> bool {
        matches!(self, Self::Delay | Self::SlowDisk | Self::ClockJump)
    }
}

impl fmt::Display for FaultKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Crash => "crash",
            Self::Kill => "kill",
            Self::TornWrite => "torn write",
            Self::Partition => "partition",
            Self::OneWayPartition => "one-way partition",
            Self::Delay => "message delay",
            Self::Loss => "datagram loss",
            Self::Reset => "connection reset",
            Self::ShortWrite => "short write",
            Self::SlowDisk => "slow disk",
            Self::FailingDisk => "failing disk",
            Self::FullDisk => "full disk",
            Self::ClockJump => "clock jump",
            Self::ClockDrift => "clock drift",
            Self::Pause => "pause",
            Self::Duplication => "datagram duplication",
            Self::PauseClient => "client pause",
            Self::Command => "command",
        })
    }
}

/// Writes a phrase such as `partition between a and b, c from 120 to 450 ms`.
impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { kind, start_ms, end_ms, amount_ms, .. } = self;
        let (hosts, peers) = (self.hosts.join(", "), self.peers.join(", "));
        match kind {
            FaultKind::TornWrite => return f.write_str("torn writes at each crash"),
            FaultKind::OneWayPartition => write!(f, "{kind} from {hosts} to {peers}")?,
            FaultKind::PauseClient => write!(f, "pause of {hosts}")?,
            FaultKind::Command => write!(f, "`{}` of {hosts}", self.name)?,
            _ if kind.is_of_network() => write!(f, "{kind} between {hosts} and {peers}")?,
            _ => write!(f, "{kind} of {hosts}")?,
        }
        match kind {
            FaultKind::ClockJump => write!(f, " by {amount_ms} ms")?,
            _ if kind.has_amount() => write!(f, " by up to {amount_ms} ms")?,
            _ => {}
        }
        if kind.has_duration() { write!(f, " from {start_ms} to {end_ms} ms") } else { write!(f, " at {start_ms} ms") }
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(number: &u64) -> bool {
    *number == 0
}
