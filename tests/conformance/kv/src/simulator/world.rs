//! The state of a simulated run, and its event loop.

use super::clients::{Client, ClientEvent};
use super::faults::{ActiveFault, FaultEvent, LATENCY};
use super::hosts::{Host, HostEvent, Process};
use super::lockers::{Locker, LockerEvent};
use super::random::{Draw, Stream};
use super::settings::Settings;
use super::tuning::Applied;
use crate::recording::{Recording, violation};
use crate::{locks, workload};
use proofmark_conform::outcome::FoundDivergence;
use proofmark_core::{Core, NodeId};
use proofmark_impl::Planted;
use proofmark_impl::drive::Observer;
use proofmark_impl::kv::{Call, Outcome, Request};
use proofmark_impl::locks::fence::Mark;
use proofmark_impl::locks::service;
use proofmark_impl::replicated::Service;
use proofmark_scenario::{Plan, Rng};
use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

pub(super) struct World<S: System> {
    pub(super) system: S,
    pub(super) now: Duration,
    pub(super) rng: Rng,
    /// The source of the late copies of calls.
    pub(super) stragglers: Rng,
    pub(super) settings: Settings,
    pub(super) tuning: Applied,
    pub(super) hosts: Vec<Host<S>>,
    pub(super) clients: Vec<Client>,
    pub(super) lockers: Vec<Locker>,
    /// The fence of each lock's resource.
    pub(super) fences: BTreeMap<&'static str, Mark>,
    pub(super) planted_in_locks: Planted<service::Bug>,
    pub(super) plan: Plan,
    pub(super) active_faults: Vec<ActiveFault>,
    pub(super) recording: Recording,
    pub(super) trace: (Sender<String>, Receiver<String>),
    pub(super) new_recorder: Option<NewRecorder<S::Node>>,
    /// The future events, by their time and a serial number.
    queue: BTreeMap<(Duration, u64), Event<S::Node>>,
    serial: u64,
}

/// A kind of node that serves the store's API, with the checks that look into it. A value is the state of those checks.
pub(super) trait System: Sized {
    type Node: Service<Command = Call, Output = Outcome>;
    /// The facts that the checks keep about a process, and forget when it crashes.
    type Knowledge: Default;

    /// The time after the last fault within which a run must settle.
    const RECOVERY_LIMIT: Duration = Duration::from_secs(15);

    /// Returns the time after which a client without an answer tries another node.
    fn attempt_timeout(world: &World<Self>) -> Duration;

    /// Returns whether a timer is the node's tick, at which a driver does its periodic work.
    fn is_tick(timer: &Timer<Self>) -> bool;

    /// Returns whether a node can have the role `leader` in a fault plan.
    fn leads(node: &Self::Node) -> bool;

    /// Gives a node the inputs that its driver would. This is called when the node starts, and before each tick.
    fn inform(world: &mut World<Self>, process: &mut Process<Self>);

    /// Returns whether the members have nothing left to do, once all clients have finished.
    fn has_converged(world: &World<Self>) -> bool;

    /// Returns the violation of a run that has not settled in time.
    fn stall(world: &mut World<Self>) -> FoundDivergence {
        world.stalled_clients()
    }

    /// Checks the disk of a node. It is called when the node starts, and at the end of the run.
    fn check_recovery(_: &mut World<Self>, _: NodeId) {}

    /// Continues a run that has settled without a failure, with clients and faults of its own.
    fn settled(_: &mut World<Self>) {}

    /// Observes a node after each step.
    fn stepped(_: &mut World<Self>, _: &mut Process<Self>) {}

    /// Observes a message that a node sends to another.
    fn sending(_: &mut World<Self>, _: NodeId, _: &Message<Self>) {}

    /// Observes a node that has taken the operation with this identifier.
    fn called(_: &mut World<Self>, _: &mut Process<Self>, _: u64, _: &Request) {}

    /// Observes a refusal of that operation, which promises that it has no effect.
    fn refused(_: &mut World<Self>, _: NodeId, _: u64) {}
}

pub(super) type Config<S> = <<S as System>::Node as Core>::Config;
pub(super) type Message<S> = <<S as System>::Node as Core>::Message;
pub(super) type Record<S> = <<S as System>::Node as Core>::Record;
pub(super) type Timer<S> = <<S as System>::Node as Core>::Timer;

/// Makes an observer that sends the lines of a node's trace to a channel.
pub(super) type NewRecorder<N> = fn(NodeId, Sender<String>) -> Box<dyn Observer<N>>;

#[derive(Clone)]
pub(super) enum Event<N: Core> {
    Host(NodeId, HostEvent<N>),
    Client(usize, ClientEvent),
    Locker(usize, LockerEvent),
    Fault(FaultEvent),
}

/// The sender of a call.
#[derive(Clone, Copy)]
pub(super) enum Caller {
    Client(usize),
    Locker(usize),
}

impl<S: System> World<S> {
    /// Returns a world with a host for each configuration, and without clients.
    pub(super) fn with_hosts(system: S, plan: &Plan, settings: &Settings, configs: Vec<Config<S>>) -> Self {
        Self {
            system,
            now: Duration::ZERO,
            rng: Stream::Timing.of(plan.seed, 0),
            stragglers: Stream::Stragglers.of(plan.seed, 0),
            settings: *settings,
            tuning: settings.tuning.apply(),
            hosts: configs.into_iter().map(Host::new).collect(),
            clients: Vec::new(),
            lockers: Vec::new(),
            fences: BTreeMap::new(),
            planted_in_locks: Planted::none(),
            plan: plan.clone(),
            active_faults: Vec::new(),
            recording: Recording { log: format!("{settings:?}\n"), ..Recording::default() },
            trace: channel(),
            new_recorder: None,
            queue: BTreeMap::new(),
            serial: 0,
        }
    }

    /// Adds the clients of the lock service.
    pub(super) fn add_lockers(&mut self, mix: &locks::Mix, planted: Planted<service::Bug>) {
        self.lockers = (0..locks::CLIENTS).map(|number| Locker::new(self.plan.seed, number, mix.clone())).collect();
        self.fences = locks::LOCKS.map(|lock| (lock, Mark::default().with_planted(planted))).into();
        self.planted_in_locks = planted;
    }

    pub(super) fn run(mut self) -> Recording {
        self.ids().for_each(|id| self.start(id));
        (0..self.clients.len()).for_each(|client| self.open_session(client));
        (0..self.lockers.len()).for_each(|locker| self.locker_event(locker, LockerEvent::Step));
        self.schedule_faults();
        self.settle(self.end_of_faults() + S::RECOVERY_LIMIT);
        if self.recording.failure.is_none() {
            S::settled(&mut self);
        }
        self.ids().for_each(|id| S::check_recovery(&mut self, id));
        self.recording.trace = self.trace.1.try_iter().map(|line| line + "\n").collect();
        self.recording
    }

    /// Takes events until the run has settled, and fails it if that takes until the deadline.
    pub(super) fn settle(&mut self, deadline: Duration) {
        while !self.has_settled() {
            if !self.take_event_before(deadline) {
                self.recording.failure = self.recording.failure.take().or_else(|| Some(S::stall(self)));
                break;
            }
        }
    }

    /// Lets time pass, and takes its events.
    pub(super) fn pass(&mut self, time: Duration) {
        let end = self.now + time;
        while self.take_event_before(end) {}
        self.now = end;
    }

    /// Takes the next event, and returns whether there was one before the deadline.
    pub(super) fn take_event_before(&mut self, deadline: Duration) -> bool {
        let Some(next) = self.queue.first_entry().filter(|next| next.key().0 < deadline) else { return false };
        let ((at, serial), event) = next.remove_entry();
        self.now = at;
        match event {
            Event::Host(id, _) if self.hosts[id.index()].paused_until > at => {
                let jitter = self.rng.time_below(LATENCY.most);
                self.queue.insert((self.hosts[id.index()].paused_until + jitter, serial), event);
            }
            Event::Host(id, event) => self.host_event(id, serial, event),
            Event::Client(client, event) => self.client_event(client, serial, event),
            Event::Locker(locker, event) => self.locker_event(locker, event),
            Event::Fault(event) => self.fault_event(event),
        }
        true
    }

    /// Schedules an event, and returns its serial number, which is never 0.
    pub(super) fn schedule(&mut self, after: Duration, event: Event<S::Node>) -> u64 {
        self.serial += 1;
        self.queue.insert((self.now + after, self.serial), event);
        self.serial
    }

    pub(super) fn ids(&self) -> impl Iterator<Item = NodeId> + use<S> {
        (0..self.hosts.len() as u16).map(NodeId)
    }

    pub(super) fn any_node(&mut self) -> NodeId {
        NodeId(self.rng.below(self.hosts.len() as u64) as u16)
    }

    /// Fails the run, unless it has failed already.
    pub(super) fn fail(&mut self, property: &str, observed: std::fmt::Arguments<'_>) {
        let observed = format!("at {:.6}, {observed}", self.now.as_secs_f64());
        self.recording.failure.get_or_insert(violation(property, observed));
    }

    /// Returns the violation of a run that has not settled, by the clients that have not finished.
    pub(super) fn stalled_clients(&self) -> FoundDivergence {
        let clients = self.clients.iter().enumerate().filter(|(_, client)| !client.has_finished);
        let unfinished: Vec<_> = clients.map(|(number, client)| (number, &*client.workload)).collect();
        match self.lockers.iter().filter(|locker| !locker.has_finished()).count() {
            0 => workload::stalled(&unfinished, S::RECOVERY_LIMIT),
            lockers => workload::starved(lockers, S::RECOVERY_LIMIT),
        }
    }

    fn has_settled(&self) -> bool {
        self.clients.iter().all(|client| client.has_finished)
            && self.lockers.iter().all(Locker::has_finished)
            && S::has_converged(self)
    }
}
