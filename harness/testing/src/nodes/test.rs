//! A test without the types of its nodes, storage and messages, so that a user's test compiles only its own closures.

use crate::nodes::checker::log::{self, LogOptions};
use crate::nodes::checker::{AnyNode, Cluster, Purpose, Specification};
use crate::nodes::clock::TICK;
use crate::nodes::links::AnyMessage;
use crate::nodes::{Clock, Fault, Network};
use proofmark_base::gaps::Accepted;
use proofmark_check::text::{duration, plural};
use std::any::Any;
use std::path::PathBuf;
use std::time::Duration;

/// The arguments for starting a node.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Start {
    /// The node's number, from 0.
    pub id: usize,
    /// Number of nodes, without the [clients](crate::nodes::Nodes::clients). Those have the numbers from here on.
    pub nodes: usize,
    /// Number of times that this node has started before.
    pub restarts: u64,
    /// A seed for the node's random numbers, which differs for each node and each start.
    pub seed: u64,
    /// A random number that all nodes of a run share. Use it to vary their configuration between runs.
    pub run_seed: u64,
    /// The node's clock.
    pub clock: Clock,
}

pub(crate) struct Test {
    /// The name of the test function.
    pub(crate) name: Option<String>,

    pub(crate) code: Code,
    pub(crate) specifications: Vec<Specification>,
    pub(crate) log: LogOptions,

    pub(crate) network: Network,
    pub(crate) excluded: Vec<Fault>,
    pub(crate) sizes: Vec<usize>,
    pub(crate) clients: usize,
    /// The protocol's longest timeout, in nanoseconds.
    pub(crate) longest_timeout: u64,
    /// The bound on the clocks' drift, in millionths; `None` if they are independent.
    pub(crate) max_drift: Option<u64>,
    /// The bound on the difference between the clocks at the start, in nanoseconds.
    pub(crate) max_offset: Option<u64>,
    pub(crate) may_crash: Vec<Box<MayCrash>>,
    pub(crate) may_stay_down: Option<Box<MayCrash>>,
    pub(crate) tolerated_failures: Option<Box<dyn Fn(usize) -> usize + Send + Sync>>,

    pub(crate) seed: u64,
    pub(crate) steps: u64,
    pub(crate) threads: usize,
    pub(crate) time_limit: Option<Duration>,
    pub(crate) step_timeout: Duration,
    pub(crate) max_memory: Option<u64>,
    pub(crate) pins: Vec<PathBuf>,
    pub(crate) known_failures: Vec<String>,
    pub(crate) accepted: Accepted,
    pub(crate) accepted_panics: Vec<String>,
}

/// The closures of [`Nodes`](crate::nodes::Nodes) that operate a node.
pub(crate) struct Code {
    pub(crate) new_storage: fn() -> Box<dyn Any>,
    pub(crate) has_storage: bool,
    pub(crate) start: Box<StartNode>,
    pub(crate) receive: Box<Receive>,
    pub(crate) outgoing: Box<Outgoing>,
    pub(crate) crash: Option<Box<Crash>>,
    /// The tick, or the handler of a deadline.
    pub(crate) timer: Option<Box<OfNode<()>>>,
    pub(crate) deadline: Option<Box<OfNode<Option<Duration>>>>,
    pub(crate) disconnected: Option<Box<Notify>>,
    pub(crate) reconnected: Option<Box<Notify>>,
    pub(crate) describe: Option<Box<OfNode<String>>>,
}

type StartNode = dyn Fn(Start, &mut dyn Any) -> AnyNode + Send + Sync;
type Receive = dyn Fn(&mut dyn Any, usize, AnyMessage) + Send + Sync;
type Outgoing = dyn Fn(&mut dyn Any, &mut Vec<(usize, AnyMessage)>) + Send + Sync;
type Crash = dyn Fn(&mut dyn Any, &mut dyn Any, u64) + Send + Sync;
type MayCrash = dyn Fn(&Cluster, usize) -> bool + Send + Sync;
type OfNode<T> = dyn Fn(&mut dyn Any) -> T + Send + Sync;
pub(crate) type Notify = dyn Fn(&mut dyn Any, usize) + Send + Sync;

impl Test {
    pub(crate) fn allows(&self, fault: Fault) -> bool {
        // A node that counts ticks cannot tell a pause from a slow clock.
        let is_possible = fault != Fault::Pause || self.code.deadline.is_some();
        is_possible && !self.excluded.contains(&fault)
    }

    pub(crate) fn has(&self, purpose: Purpose) -> bool {
        self.specifications.iter().any(|specification| specification.purpose == purpose)
    }

    pub(crate) fn has_log(&self) -> bool {
        self.specifications
            .iter()
            .any(|specification| specification.purpose == Purpose::Decisions && specification.name == log::NAME)
    }

    /// Returns the smallest size from 3 on, which a majority can survive, or else the largest.
    pub(crate) fn measured_size(&self) -> usize {
        let sizes = self.sizes.iter().copied();
        sizes.clone().filter(|&size| size >= 3).min().or(sizes.max()).expect("a test has a size")
    }

    /// Returns whether the test says which nodes may stay down, or how many.
    pub(crate) fn states_failures(&self) -> bool {
        self.tolerated_failures.is_some() || self.may_stay_down.is_some()
    }

    /// Returns the most servers that may stay down at once.
    pub(crate) fn max_stopped(&self, servers: usize) -> usize {
        let stopped = match &self.tolerated_failures {
            Some(tolerated) => tolerated(servers),
            None if self.may_stay_down.is_some() => servers,
            // Only the protocol knows the quorums of members that change.
            None if self.has_log() && self.log.members.is_none() => (servers - 1) / 2,
            None => 0,
        };
        stopped.min(servers - 1)
    }

    /// Returns whether some run should have a server that stays down.
    pub(crate) fn promises_stops(&self) -> bool {
        self.sizes.iter().any(|&size| self.max_stopped(size) > 0)
    }

    /// Returns a time in the unit of this protocol.
    pub(crate) fn time_text(&self, nanos: u64) -> String {
        if self.code.deadline.is_some() {
            duration(Duration::from_nanos(nanos).as_secs_f64())
        } else {
            plural(nanos.div_ceil(TICK) as usize, "tick", "ticks")
        }
    }
}
