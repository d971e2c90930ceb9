//! Kinds of faults, their rates, and counts of those that fired.

use super::SimRng;
use crate::cluster::is_never;
use proofmark_core::Core;
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

/// A kind of fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fault {
    /// A message is lost.
    Loss,
    /// A message arrives twice.
    Duplication,
    /// A message takes far longer than others, which overtake it.
    Delay,
    /// A message between two sets of nodes is lost, as all are for a while.
    Partition,
    /// A partition drops a message. Messages in the other direction still pass.
    OneWayPartition,
    /// A node starts whose clock runs faster or slower than others.
    Drift,
    /// A clock jumps forward.
    Jump,
    /// A node stops between two events.
    Crash,
    /// A node crashes during a write. Any prefix of the records may survive.
    TornWrite,
    /// A node finds no space on its disk, and stops.
    FullDisk,
    /// A node's disk reports an error, which leaves the write in an unknown state. The node stops.
    FailingDisk,
}

/// Rates and sizes of faults.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Faults {
    /// Probability, per mille, that a message is lost.
    pub loss: u16,
    /// Probability, per mille, that a message is duplicated.
    pub duplication: u16,
    /// Probability, per mille, that a message is delayed.
    pub delay: u16,
    /// Maximum additional delay.
    pub longest_delay: Duration,
    /// Symmetric partitions.
    pub partition: RecurringFault,
    /// One-way partitions.
    pub one_way_partition: RecurringFault,
    /// Maximum clock drift in parts per million. It is always less than a half.
    pub drift: u32,
    /// Jumps of a clock, and how far.
    pub jump: RecurringFault,
    /// Crashes between two events.
    pub crash: RecurringFault,
    /// Probability, per mille, that a write is torn.
    pub torn_write: u16,
    /// Disks without space.
    pub full_disk: RecurringFault,
    /// Disks that report errors.
    pub failing_disk: RecurringFault,
    /// Mean downtime of a node that has stopped for any reason.
    pub down: Duration,
}

/// A fault of a node or of the network that recurs at random times.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RecurringFault {
    /// Mean time between two occurrences; zero for never.
    pub every: Duration,
    /// Mean duration. Crashes ignore it.
    pub length: Duration,
}

/// Number of times that each fault fired. A fault is counted only if it changed the run: a partition that drops no
/// message does not count.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct FaultCounts(BTreeMap<Fault, u64>);

impl Fault {
    /// All kinds of fault.
    pub const ALL: [Self; 11] = [
        Self::Loss,
        Self::Duplication,
        Self::Delay,
        Self::Partition,
        Self::OneWayPartition,
        Self::Drift,
        Self::Jump,
        Self::Crash,
        Self::TornWrite,
        Self::FullDisk,
        Self::FailingDisk,
    ];

    /// Returns the faults that can affect a core, judged by whether its types allow it to send, write and set timers. A
    /// core that neither sends nor writes is not crashed, since it runs in the process of its callers.
    pub fn of<C: Core>() -> impl Iterator<Item = Self> {
        let (sends, writes) = (!is_never::<C::Message>(), !is_never::<C::Record>());
        let waits = !is_never::<C::Timer>();
        Self::ALL.into_iter().filter(move |fault| match fault {
            Self::Loss | Self::Duplication | Self::Delay | Self::Partition | Self::OneWayPartition => sends,
            Self::Drift | Self::Jump => waits,
            Self::Crash => sends || writes,
            Self::TornWrite | Self::FullDisk | Self::FailingDisk => writes,
        })
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Loss => "message loss",
            Self::Duplication => "message duplication",
            Self::Delay => "message delay",
            Self::Partition => "partition",
            Self::OneWayPartition => "one-way partition",
            Self::Drift => "clock drift",
            Self::Jump => "clock jump",
            Self::Crash => "node crash",
            Self::TornWrite => "torn write",
            Self::FullDisk => "full disk",
            Self::FailingDisk => "disk error",
        })
    }
}

impl RecurringFault {
    /// A fault that never occurs.
    pub const NEVER: Self = Self { every: Duration::ZERO, length: Duration::ZERO };

    /// Returns a fault with this mean interval and mean duration, in milliseconds.
    pub const fn millis(every: u64, length: u64) -> Self {
        Self { every: Duration::from_millis(every), length: Duration::from_millis(length) }
    }
}

impl Faults {
    /// Returns settings without faults.
    pub fn none() -> Self {
        Self::default()
    }

    /// Returns settings with all faults. A run of a few seconds sees most of them, and nodes can still make progress.
    pub const fn all() -> Self {
        Self {
            loss: 50,
            duplication: 50,
            delay: 50,
            longest_delay: Duration::from_secs(3),
            partition: RecurringFault::millis(3_000, 1_000),
            one_way_partition: RecurringFault::millis(3_000, 1_000),
            drift: 10_000,
            jump: RecurringFault::millis(4_000, 1_500),
            crash: RecurringFault::millis(3_000, 0),
            torn_write: 30,
            full_disk: RecurringFault::millis(4_000, 1_500),
            failing_disk: RecurringFault::millis(4_000, 1_000),
            down: Duration::from_millis(500),
        }
    }

    /// Returns these settings with one fault disabled.
    #[must_use]
    pub const fn without(mut self, fault: Fault) -> Self {
        match fault {
            Fault::Loss => self.loss = 0,
            Fault::Duplication => self.duplication = 0,
            Fault::Delay => self.delay = 0,
            Fault::Partition => self.partition = RecurringFault::NEVER,
            Fault::OneWayPartition => self.one_way_partition = RecurringFault::NEVER,
            Fault::Drift => self.drift = 0,
            Fault::Jump => self.jump = RecurringFault::NEVER,
            Fault::Crash => self.crash = RecurringFault::NEVER,
            Fault::TornWrite => self.torn_write = 0,
            Fault::FullDisk => self.full_disk = RecurringFault::NEVER,
            Fault::FailingDisk => self.failing_disk = RecurringFault::NEVER,
        }
        self
    }

    /// Draws the faults of one run. Each kind that can affect the core is enabled with probability one half, and one
    /// run in eight has none. A fault that is always enabled hides bugs: with heavy message loss, for example, no long
    /// exchange ever completes.
    pub(super) fn drawn<C: Core>(self, rng: &mut SimRng) -> Self {
        let calm = rng.below(8) == 0;
        let left_out = |fault: &Fault| rng.per_mille(500) || calm || Fault::of::<C>().all(|other| other != *fault);
        Fault::ALL.into_iter().filter(left_out).fold(self, Self::without)
    }

    /// Makes each fault once, twice or four times as frequent.
    pub(super) fn intensified(mut self, rng: &mut SimRng) -> Self {
        for rate in [&mut self.loss, &mut self.duplication, &mut self.delay, &mut self.torn_write] {
            *rate = rate.saturating_mul(1 << rng.below(3));
        }
        let Self { partition, one_way_partition, jump, crash, full_disk, failing_disk, .. } = &mut self;
        for recurring in [partition, one_way_partition, jump, crash, full_disk, failing_disk] {
            recurring.every /= 1 << rng.below(3);
        }
        self
    }

    /// Returns the faults that recur at random times.
    pub(super) fn recurring_faults(&self) -> [(Fault, RecurringFault); 6] {
        [
            (Fault::Partition, self.partition),
            (Fault::OneWayPartition, self.one_way_partition),
            (Fault::Jump, self.jump),
            (Fault::Crash, self.crash),
            (Fault::FullDisk, self.full_disk),
            (Fault::FailingDisk, self.failing_disk),
        ]
    }
}

impl FaultCounts {
    /// Adds what has fired in another run.
    pub fn add(&mut self, other: &Self) {
        for (&fault, times) in &other.0 {
            *self.0.entry(fault).or_default() += times;
        }
    }

    /// Returns the number of times that a fault fired.
    pub fn of(&self, fault: Fault) -> u64 {
        self.0.get(&fault).copied().unwrap_or_default()
    }

    /// Returns the faults that never fired, and whose handling is therefore untested.
    pub fn never_fired(&self) -> Vec<Fault> {
        Fault::ALL.into_iter().filter(|&fault| self.of(fault) == 0).collect()
    }

    /// Counts one occurrence of a fault.
    pub fn count(&mut self, fault: Fault) {
        *self.0.entry(fault).or_default() += 1;
    }
}
