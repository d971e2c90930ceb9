//! The kinds of fault, and the table of their traits.
//!
//! A new kind is a variant and a row in `FaultKind::traits`. The rest of this crate names, draws, validates, describes
//! and shrinks a fault by its row alone. A tool lists the kinds that it can inject, and refuses the others.

use serde::{Deserialize, Serialize};
use std::fmt;

/// A kind of fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum FaultKind {
    /// Hosts lose power and their unsynced writes, and restart at the end. Their peers are not told.
    Crash,
    /// Processes are killed, and restart at the end. Their connections close, and their unsynced writes stay readable.
    Kill,
    /// At each crash of the run, a part of the unsynced changes may survive. It has neither hosts nor a duration.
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
    /// Half of all reads, writes and syncs fail, or only the [`failing_call`](crate::Fault::failing_call).
    FailingDisk,
    /// Writes fail for lack of space, some after they have written a part. The disk may have some
    /// [`free_bytes`](crate::Fault::free_bytes) left.
    FullDisk,
    /// Clocks jump forward, so timers fire early. It has no duration.
    ClockJump,
    /// Clocks run 1 % fast.
    ClockDrift,
    /// Processes take no steps, while their clocks run on.
    Pause,
    /// One datagram in three arrives twice.
    Duplication,
    /// Like a pause, but of clients.
    PauseClient,
    /// A fault that the user has defined and named.
    Command,
    /// Processes are asked to stop, and restart at the end.
    GracefulStop,
    /// Like a graceful stop, but the processes restart as another version.
    Upgrade,
    /// Processes are killed, a file of theirs is damaged, and they restart at the end.
    Corruption,
    /// Only the wall clock jumps, in either direction, and jumps back at the end.
    WallClockJump,
    /// Each sync that a failing disk fails discards the writes that it covers. It has neither hosts nor a duration.
    DiscardingSync,
}

/// The properties of a kind of fault that do not depend on the tool that injects it.
pub(crate) struct Traits {
    /// The noun in reports. The name in files is that of the variant.
    noun: &'static str,
    pub(crate) target: Target,
    pub(crate) timing: Timing,
    pub(crate) amount: Amount,
    pub(crate) group: Group,
    /// The first version of the format of plans that has it.
    pub(crate) version: u64,
    /// Whether it ends most roles, such as that of a leader. Episodes and aimed faults prefer these kinds.
    pub(crate) is_severe: bool,
}

/// The kinds that can take each other's place in an episode.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Group {
    Partition,
    /// Processes are down during the fault.
    Restart,
    Pause,
    /// All hosts keep running, and can reach each other.
    Disturbance,
    ClientPause,
    Command,
}

/// The part of a system that a fault affects.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Target {
    Servers,
    Clients,
    /// The links between the hosts and their peers, in both directions.
    Links,
    /// The links from the hosts to their peers.
    OneWayLinks,
    /// The servers that the user has listed for a fault of this name.
    UserDefined,
}

/// The time for which a fault is active.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Timing {
    Interval,
    Instant,
    /// The fault changes the effect of others, and has neither times nor hosts. The text is its whole description.
    WholeRun(&'static str),
}

/// The meaning of a fault's `amount_ms`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Amount {
    Unused,
    UpperBound,
    Exact,
}

impl FaultKind {
    /// The kinds from which a new [`Nemesis`](crate::Nemesis) chooses. The simulator for tokio programs has more.
    pub const DEFAULT: &[Self] = &[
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

    pub(crate) fn traits(self) -> Traits {
        use Target::{Clients, Links, OneWayLinks, Servers, UserDefined};
        let of = Traits::new;
        let restart = |noun| Traits { group: Group::Restart, ..of(noun, Servers) };
        match self {
            Self::Crash => Traits { is_severe: true, ..restart("crash") },
            Self::Kill => restart("kill"),
            Self::TornWrite => Traits { timing: TORN_WRITES, ..of("torn write", Servers) },
            Self::Partition => Traits { group: Group::Partition, is_severe: true, ..of("partition", Links) },
            Self::OneWayPartition => Traits { group: Group::Partition, ..of("one-way partition", OneWayLinks) },
            Self::Delay => Traits { amount: Amount::UpperBound, ..of("message delay", Links) },
            Self::Loss => of("datagram loss", Links),
            Self::Reset => Traits { timing: Timing::Instant, ..of("connection reset", Links) },
            Self::ShortWrite => of("short write", Links),
            Self::SlowDisk => Traits { amount: Amount::UpperBound, ..of("slow disk", Servers) },
            Self::FailingDisk => of("failing disk", Servers),
            Self::FullDisk => of("full disk", Servers),
            Self::ClockJump => Traits { timing: Timing::Instant, amount: Amount::Exact, ..of("clock jump", Servers) },
            Self::ClockDrift => of("clock drift", Servers),
            Self::Pause => Traits { group: Group::Pause, ..of("pause", Servers) },
            Self::Duplication => of("datagram duplication", Links),
            Self::PauseClient => Traits { group: Group::ClientPause, ..of("client pause", Clients) },
            Self::Command => Traits { group: Group::Command, ..of("command", UserDefined) },
            Self::GracefulStop => Traits { version: 2, ..restart("graceful stop") },
            Self::Upgrade => Traits { version: 2, ..restart("upgrade") },
            Self::Corruption => Traits { version: 3, ..restart("corruption") },
            Self::WallClockJump => Traits { version: 3, amount: Amount::Exact, ..of("wall clock jump", Servers) },
            Self::DiscardingSync => Traits { version: 4, timing: DISCARDING_SYNCS, ..of("discarding sync", Servers) },
        }
    }

    /// Returns whether a fault of this kind lies between hosts and their peers. The others have only hosts.
    pub fn is_of_network(self) -> bool {
        matches!(self.traits().target, Target::Links | Target::OneWayLinks)
    }

    /// Returns whether a fault of this kind lasts for some time.
    pub fn has_duration(self) -> bool {
        self.traits().timing == Timing::Interval
    }

    /// Returns whether processes are down during a fault of this kind.
    pub fn restarts(self) -> bool {
        self.traits().group == Group::Restart
    }

    pub(crate) fn has_amount(self) -> bool {
        self.traits().amount != Amount::Unused
    }

    pub(crate) fn lasts_whole_run(self) -> bool {
        matches!(self.traits().timing, Timing::WholeRun(_))
    }
}

impl fmt::Display for FaultKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.traits().noun)
    }
}

impl Traits {
    /// Returns the traits of a disturbance that lasts for an interval and has no amount.
    fn new(noun: &'static str, target: Target) -> Self {
        Self {
            noun,
            target,
            timing: Timing::Interval,
            amount: Amount::Unused,
            group: Group::Disturbance,
            version: 1,
            is_severe: false,
        }
    }
}

/// Returns the name of a kind in plans and test files, such as `one-way-partition`.
pub fn kind_name(kind: FaultKind) -> String {
    serde_json::json!(kind).as_str().unwrap_or_default().to_owned()
}

const TORN_WRITES: Timing = Timing::WholeRun("torn writes at each crash");
const DISCARDING_SYNCS: Timing = Timing::WholeRun("each failed sync discards its data");
