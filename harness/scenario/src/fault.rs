//! Faults and their descriptions.

use crate::kind::{Amount, FaultKind, Group, Target, Timing};
use crate::pace::Pace;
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
    /// The name of a server that stands for the leader from this fault on, or nothing. At the start of the fault, that
    /// server and the leader swap their names in the plan.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub leader: String,
    /// The step that the fault waits for, or nothing. The host that takes the step becomes its victim. The step of a
    /// server is a part of a line in its log, or `*` for any. That of a client is the function of its open request.
    /// A crash can also wait for one of its victims to be `before a sync`, `after a sync`, `before a rename` or
    /// `after a rename`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub step: String,
    /// Whether the plan waits before this fault until the system completes updates again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub when_serving: bool,
    /// Whether the plan goes on while a [`Command`](FaultKind::Command) runs.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub background: bool,
    /// Whether a [`WallClockJump`](FaultKind::WallClockJump) sets the clock back at its start.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub backward: bool,
    /// A part of the path of the file that a [`Corruption`](FaultKind::Corruption) damages, or nothing for any file.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub file: String,
    /// The space that a [`FullDisk`](FaultKind::FullDisk) has left at its start, on each of its hosts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub free_bytes: Option<u64>,
    /// The only call that a [`FailingDisk`](FaultKind::FailingDisk) fails on each of its hosts. The first call after
    /// the start has the number 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failing_call: Option<u64>,
    /// The events that move its start and its end, in a test of processes.
    #[serde(default, skip_serializing_if = "Pace::is_default")]
    pub pace: Pace,
}

/// A step of any program that a crash can wait for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    /// A sync has been called, and has not made anything durable.
    BeforeSync,
    /// A sync has ended, and has not returned.
    AfterSync,
    /// A rename has been called.
    BeforeRename,
    /// A rename has been made, and has not returned.
    AfterRename,
}

impl Fault {
    /// Returns a fault without hosts, name or amount.
    pub fn new(kind: FaultKind, start_ms: u64, end_ms: u64) -> Self {
        Self {
            kind,
            name: String::new(),
            start_ms,
            end_ms,
            hosts: Vec::new(),
            peers: Vec::new(),
            amount_ms: 0,
            leader: String::new(),
            step: String::new(),
            when_serving: false,
            background: false,
            backward: false,
            file: String::new(),
            free_bytes: None,
            failing_call: None,
            pace: Pace::default(),
        }
    }

    /// Returns the servers that it hits. For a fault of the network, these are the side with fewer servers.
    pub fn victims(&self, servers: &[String]) -> Vec<&String> {
        let sides = [&self.hosts, &self.peers].map(|side| side.iter().filter(|it| servers.contains(it)).collect());
        sides.into_iter().filter(|side: &Vec<_>| !side.is_empty()).min_by_key(Vec::len).unwrap_or_default()
    }

    /// Returns whether it is a partition between servers in which none of them reaches both sides, or one that cuts the
    /// only server off.
    pub fn isolates(&self, servers: &[String]) -> bool {
        self.kind.traits().group == Group::Partition
            && servers.iter().all(|server| self.hosts.contains(server) || self.peers.contains(server))
            && (servers.len() == 1 || self.victims(servers).len() < servers.len())
    }

    /// Returns the moment that a crash waits for, if its step is one.
    pub fn moment(&self) -> Option<Moment> {
        let all = [Moment::BeforeSync, Moment::AfterSync, Moment::BeforeRename, Moment::AfterRename];
        all.into_iter().find(|moment| self.kind == FaultKind::Crash && self.step == moment.step())
    }

    /// Returns whether the run decides its victims or its start.
    pub(crate) fn is_aimed(&self) -> bool {
        !self.leader.is_empty() || !self.step.is_empty() || self.when_serving
    }
}

impl Moment {
    pub(crate) fn step(self) -> &'static str {
        match self {
            Self::BeforeSync => "before a sync",
            Self::AfterSync => "after a sync",
            Self::BeforeRename => "before a rename",
            Self::AfterRename => "after a rename",
        }
    }
}

/// Writes a phrase such as `partition between a and {b, c} from 120 to 450 ms`.
impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { kind, start_ms, end_ms, .. } = self;
        match kind.traits().timing {
            Timing::Interval => write!(f, "{} from {start_ms} to {end_ms} ms", describe(self)),
            Timing::Instant => write!(f, "{} at {start_ms} ms", describe(self)),
            Timing::WholeRun(description) => f.write_str(description),
        }
    }
}

/// Returns a phrase without the times of a fault, such as `partition between a and {b, c}`.
pub fn describe(fault: &Fault) -> String {
    let Fault { kind, name, hosts, peers, amount_ms, leader, step, backward, .. } = fault;
    let side = |names: &[String]| if let [name] = names { name.clone() } else { format!("{{{}}}", names.join(", ")) };
    let phrase = match kind.traits().target {
        Target::Servers | Target::Clients => format!("{kind} of {}", hosts.join(", ")),
        Target::Links => format!("{kind} between {} and {}", side(hosts), side(peers)),
        Target::OneWayLinks => format!("{kind} from {} to {}", side(hosts), side(peers)),
        Target::UserDefined => format!("`{name}` of {}", hosts.join(", ")),
    };
    let amount = match kind.traits().amount {
        Amount::Unused => String::new(),
        Amount::UpperBound => format!(" by up to {amount_ms} ms"),
        Amount::Exact if *backward => format!(" back by {amount_ms} ms"),
        Amount::Exact => format!(" by {amount_ms} ms"),
    };
    let disk = match (fault.free_bytes, fault.failing_call) {
        (Some(1), _) => " with 1 free byte".to_owned(),
        (Some(bytes), _) => format!(" with {bytes} free bytes"),
        (None, Some(call)) => format!(" (only call {call})"),
        (None, None) => String::new(),
    };
    let leader = if leader.is_empty() { String::new() } else { format!(" ({leader} leads)") };
    let step = match fault.moment() {
        Some(_) => format!(" just {step}"),
        None if step.is_empty() => String::new(),
        None => format!(" at `{step}`"),
    };
    format!("{phrase}{amount}{disk}{leader}{step}")
}

/// The step of a fault that lets the run choose one.
pub const ANY_STEP: &str = "*";

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
pub(crate) fn is_zero(number: &u64) -> bool {
    *number == 0
}
