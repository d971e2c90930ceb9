//! A cluster that takes events.
//!
//! The contract is enforced here and nowhere else: an event that it excludes has no effect. So neither a schedule, nor
//! shrinking, nor a pin can blame the code for such a fault.

mod crashes;
mod network;
mod time;

use crate::nodes::checker::{AnyNode, Checked, Checker, Cluster, Failure, FailureKind, Purpose};
use crate::nodes::event::{Event, Numbered};
use crate::nodes::links::{AnyMessage, LinkSet, Links, MAX_NODES};
use crate::nodes::story::Story;
use crate::nodes::test::Test;
use crate::nodes::{Clock, Fault};
use fastrand::Rng;
use proofmark_base::lock;
use proofmark_check::text::{all_of, bytes, plural};
use std::any::Any;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard, OnceLock};
use std::time::Duration;

pub(crate) struct World<'a> {
    pub(crate) test: &'a Test,
    pub(crate) cluster: Cluster,
    /// A checker for each of the test's specifications.
    pub(crate) checkers: Vec<Box<dyn Checker>>,
    pub(crate) links: Links,
    /// The links whose connection is broken, in both directions.
    pub(crate) broken: LinkSet,
    /// The links to nodes that are down.
    pub(crate) unreachable: LinkSet,
    pub(crate) counts: Counts,
    /// Nanoseconds that have passed for all nodes together.
    pub(crate) time: u64,
    pub(crate) journal: &'a Journal,
    /// The memory limit, once the process has exceeded it.
    exceeded_limit: &'a OnceLock<u64>,
    is_cancelled: &'a dyn Fn() -> bool,
    /// The nodes that have crashed. They stay until the run ends, since a destructor may write to the storage.
    pub(crate) crashed: Vec<AnyNode>,
    pub(crate) seed: u64,
    hosts: Vec<Host>,
    /// Whether the contract includes each of [`Fault::ALL`].
    allowed: [bool; Fault::ALL.len()],
    /// The number of the current event.
    number: u32,
    /// An empty buffer for a node's outgoing messages.
    outbox: Vec<(usize, AnyMessage)>,
}

/// The part of a run that is fixed before its first event.
#[derive(Clone, Copy, Default)]
pub(crate) struct Setup {
    pub(crate) servers: usize,
    pub(crate) seed: u64,
    /// The nanoseconds at which each node's clock starts.
    pub(crate) clocks: [u64; MAX_NODES],
}

/// The part of a run that another thread can read if it hangs. It has a cache line of its own.
#[derive(Default)]
#[repr(align(128))]
pub(crate) struct Journal {
    trace: Mutex<Trace>,
    /// Number of inputs in all runs of this thread.
    pub(crate) inputs: AtomicU64,
}

/// All that is needed to repeat a run.
#[derive(Clone, Default)]
pub(crate) struct Trace {
    pub(crate) setup: Setup,
    pub(crate) events: Vec<Numbered>,
}

#[derive(Clone, Copy, Default)]
pub(crate) struct Counts {
    pub(crate) inputs: u64,
    /// Number of messages between different nodes.
    pub(crate) messages: u64,
    /// For each of [`Fault::ALL`], the number that have hit a message or a node.
    pub(crate) faults: [u64; Fault::ALL.len()],
    pub(crate) stops: u64,
}

/// The state of a node's machine.
struct Host {
    storage: Box<dyn Any>,
    rng: Rng,
    starts: u64,
    is_stopped: bool,
    pending_crash: Option<crashes::PendingCrash>,

    clock: Clock,
    /// The millionths by which the clock is fast.
    drift: u64,
    /// The time on that clock at which the next timer is due, and at which the last one fired.
    next_timer: Option<u64>,
    last_timer: Option<u64>,
    is_paused: bool,

    /// Number of further inputs after which its outputs are not taken.
    batch_left: u8,
    /// Whether it has had an input since its outputs were taken.
    is_in_batch: bool,
    /// Number of messages that it has sent, also to itself.
    sent: u64,
}

impl<'a> World<'a> {
    /// Returns a world without nodes. It calls none of the user's closures.
    pub(crate) fn new(
        test: &'a Test,
        setup: Setup,
        journal: &'a Journal,
        exceeded_limit: &'a OnceLock<u64>,
        is_cancelled: &'a dyn Fn() -> bool,
        is_told: bool,
    ) -> Self {
        let size = setup.servers + test.clients;
        let mut trace = journal.trace();
        trace.setup = setup;
        trace.events.clear();

        let cluster = Cluster {
            nodes: (0..size).map(|_| None).collect(),
            servers: setup.servers,
            open_batches: 0,
            decisions: 0,
            leaders: Vec::new(),
            signals: Vec::new(),
            story: Story::new(is_told, test.code.deadline.is_some()),
        };
        Self {
            test,
            cluster,
            checkers: Vec::new(),
            links: Links::new(size),
            broken: 0,
            unreachable: 0,
            counts: Counts::default(),
            time: 0,
            journal,
            exceeded_limit,
            is_cancelled,
            crashed: Vec::new(),
            hosts: Vec::new(),
            seed: setup.seed,
            allowed: Fault::ALL.map(|fault| test.allows(fault)),
            number: 0,
            outbox: Vec::new(),
        }
    }

    /// Starts all nodes.
    pub(crate) fn start(&mut self) -> Checked {
        for specification in &self.test.specifications {
            self.checkers.push((specification.new_checker)(&self.cluster, &self.test.log));
        }

        let setup = self.journal.trace().setup;
        let clocks = &setup.clocks[..self.cluster.size()];
        if setup.has_offsets() {
            let times = || Vec::from_iter(clocks.iter().map(|&nanos| format!("{:.1?}", Duration::from_nanos(nanos))));
            self.cluster.story.result(|| format!("the clocks of the nodes start at {}", all_of(&times())));
        }

        let mut rng = Rng::with_seed(self.seed);
        for (node, &time) in clocks.iter().enumerate() {
            self.hosts.push(Host {
                storage: (self.test.code.new_storage)(),
                rng: Rng::with_seed(rng.u64(..)),
                starts: 0,
                is_stopped: false,
                pending_crash: None,
                clock: Clock::new(time),
                drift: if rng.bool() { self.test.max_drift.unwrap_or(0) } else { 0 },
                next_timer: None,
                last_timer: None,
                is_paused: false,
                batch_left: 0,
                is_in_batch: false,
                sent: 0,
            });
            self.start_node(node);
        }
        (0..self.cluster.size()).try_for_each(|node| self.end_batch(node))
    }

    /// Returns the storages and then the nodes, whose drop runs the user's code.
    pub(crate) fn into_parts(self) -> Vec<Box<dyn Any>> {
        self.hosts.into_iter().map(|host| host.storage).chain(self.cluster.nodes.into_iter().flatten()).collect()
    }

    pub(crate) fn allows(&self, fault: Fault) -> bool {
        self.allowed[fault as usize]
    }

    /// Takes the next event.
    pub(crate) fn take(&mut self, event: Event) -> Checked {
        self.take_numbered(Numbered { number: self.number + 1, event })
    }

    /// Takes an event of a trace, unless it does not apply.
    pub(crate) fn take_numbered(&mut self, numbered: Numbered) -> Checked {
        self.cluster.signals.clear();
        if !self.applies(numbered.event) {
            return Ok(());
        }
        self.number = numbered.number;
        self.journal.trace().events.push(numbered);

        match numbered.event {
            Event::Deliver(id) => self.deliver(id, false)?,
            Event::Duplicate(id) => self.deliver(id, true)?,
            Event::Lose(id) => self.lose(id),
            Event::LoseAll { from, to } => self.lose_all(from, to),
            Event::Disconnect(a, b) => self.break_connection(a, b)?,
            Event::Connect(a, b) => self.connect(a, b)?,
            Event::Tick(node) => self.pass_time(time::Until::Timer(node))?,
            Event::Timeout(node) => self.pass_time(time::Until::MessageOf(node))?,
            Event::Wait => self.pass_time(time::Until::AnyMessage)?,
            Event::Pause(node) => self.pause(node),
            Event::Request { node, specification, random } => {
                self.begin_input(node);
                self.checkers[specification].request(&mut self.cluster, node, random)?;
                self.end_input(node)?;
            }
            Event::Batch { node, inputs } => self.hosts[node].batch_left = inputs,
            Event::Crash { node, random } => self.crash(node, random, "crashes")?,
            Event::CrashInStep { node, sent, random } => {
                self.hosts[node].pending_crash = Some(crashes::PendingCrash { sent, random });
            }
            Event::Stop(node) => self.stop(node)?,
            Event::Restart(node) => self.restart(node)?,
            Event::Recall(node) => self.recall(node)?,
            Event::Resume => self.resume()?,
        }
        Ok(())
    }

    /// Returns whether an event is possible now, and within the contract.
    fn applies(&self, event: Event) -> bool {
        let runs = |node| self.cluster.is_running(node);
        match event {
            Event::Deliver(id) => runs(id.to) && self.links.position(id).is_some(),
            Event::Duplicate(id) => {
                self.allows(Fault::Duplication) && id.from != id.to && self.applies(Event::Deliver(id))
            }
            Event::Lose(id) => self.may_lose(id.from, id.to) && self.links.position(id).is_some(),
            Event::LoseAll { from, to } => self.may_lose(from, to) && self.links.len(self.links.link(from, to)) > 0,
            Event::Disconnect(a, b) => {
                self.has_connections() && self.allows(Fault::Loss) && a != b && !self.is_broken(a, b)
            }
            Event::Connect(a, b) => self.is_broken(a, b) && runs(a) && runs(b),
            Event::Tick(node) | Event::Timeout(node) => runs(node),
            Event::Pause(node) => self.allows(Fault::Pause) && runs(node),
            Event::Request { node, specification, .. } => {
                let is_call = self.test.specifications[specification].purpose == Purpose::Call;
                runs(node) && (is_call || self.cluster.requesters().contains(&node))
            }
            Event::Batch { node, .. } => self.allows(Fault::Batching) && runs(node),
            Event::Crash { node, .. } | Event::CrashInStep { node, .. } => {
                self.allows(Fault::Restart) && self.may_crash(node)
            }
            Event::Stop(node) => self.may_stop(node),
            Event::Restart(node) => !runs(node) && !self.hosts[node].is_stopped,
            Event::Recall(node) => self.allows(Fault::Restart) && self.is_missed(node),
            Event::Wait | Event::Resume => true,
        }
    }

    fn resume(&mut self) -> Checked {
        for node in 0..self.cluster.size() {
            let host = &mut self.hosts[node];
            host.pending_crash = None;
            host.is_paused = false;
            host.batch_left = 0;
            self.end_batch(node)?;
        }
        Ok(())
    }

    fn begin_input(&mut self, node: usize) {
        self.counts.inputs += 1;
        self.journal.inputs.store(self.journal.inputs.load(Relaxed) + 1, Relaxed);

        let host = &mut self.hosts[node];
        host.is_paused = false;
        if host.is_in_batch {
            self.count(Fault::Batching);
        } else {
            host.is_in_batch = true;
            self.cluster.open_batches += 1;
        }
    }

    fn end_input(&mut self, node: usize) -> Checked {
        let host = &mut self.hosts[node];
        if host.batch_left > 0 {
            host.batch_left -= 1;
            self.cluster.story.result(|| format!("the outputs of node {node} are not taken yet"));
            return Ok(());
        }
        match host.pending_crash.take() {
            Some(crash) => self.crash_in_step(node, crash),
            None => self.end_batch(node),
        }
    }

    /// Sends a node's messages and judges it, if it has had an input.
    fn end_batch(&mut self, node: usize) -> Checked {
        if self.close_batch(node) {
            self.take_outputs(node)?;
            self.send_outbox(node)?;
        }
        Ok(())
    }

    /// Returns whether a node was in a batch.
    fn close_batch(&mut self, node: usize) -> bool {
        let was_open = std::mem::replace(&mut self.hosts[node].is_in_batch, false);
        if was_open {
            self.cluster.open_batches -= 1;
        }
        was_open
    }

    /// Fills the outbox, and judges the node.
    fn take_outputs(&mut self, node: usize) -> Checked {
        self.check_limits()?;
        (self.test.code.outgoing)(self.cluster.erased(node), &mut self.outbox);
        self.read_deadline(node);

        let mut result = Ok(());
        for (checker, specification) in self.checkers.iter_mut().zip(&self.test.specifications) {
            // A report shows the node's role after the failing step.
            if result.is_ok() || specification.purpose == Purpose::Leaders {
                result = result.and(checker.observe(&mut self.cluster, node));
            }
        }
        result
    }

    fn check_limits(&self) -> Checked {
        if (self.is_cancelled)() {
            return Err(Failure::new(FailureKind::Cancelled, "cancelled", String::new()));
        }
        let Some(&limit) = self.exceeded_limit.get() else { return Ok(()) };
        let messages = plural(self.links.in_flight, "message", "messages");
        let detail = format!("it reached its `max_memory` of {} in a run with {messages} in flight", bytes(limit));
        Err(Failure::new(FailureKind::Memory, "memory", detail))
    }

    fn count(&mut self, fault: Fault) {
        self.counts.faults[fault as usize] += 1;
    }
}

impl Setup {
    /// Returns a setup in which all clocks start at zero.
    pub(crate) fn new(servers: usize, seed: u64) -> Self {
        Self { servers, seed, ..Self::default() }
    }

    /// Lets the clocks start at different times. Many are at an end of the range, where a bound is most likely to fail.
    pub(crate) fn with_offsets(mut self, test: &Test) -> Self {
        // The nodes' own seeds come from another sequence.
        let mut rng = Rng::with_seed(self.seed.rotate_left(32));
        let latest = test.max_offset.unwrap_or_else(|| test.longest_timeout * [1, 10, 1_000][rng.usize(..3)]);
        for time in &mut self.clocks[..self.servers + test.clients] {
            *time = [0, latest, rng.u64(..=latest)][rng.usize(..3)];
        }
        self
    }

    pub(crate) fn has_offsets(&self) -> bool {
        self.clocks.iter().any(|&time| time > 0)
    }
}

impl Journal {
    /// Returns the trace of the current run. It is never locked during a call of the code.
    pub(crate) fn trace(&self) -> MutexGuard<'_, Trace> {
        lock(&self.trace)
    }
}
