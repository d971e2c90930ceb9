//! Schedules and executes the events and faults of a run.

use super::clock::Clock;
use super::disk::Disk;
use super::network::Network;
use super::queue::{EventQueue, QueueKey};
use super::{Fault, FaultCounts, Faults, Options, SimEvent, SimRng};
use crate::cluster::{Envelope, Event, Member, Setup};
use proofmark_core::{Core, NodeId, Output, Time};
use std::time::Duration;

/// A run between two events.
pub(super) struct Schedule<'a, C: Core> {
    setup: &'a Setup<C>,
    options: &'a Options,
    /// The faults that are currently enabled.
    faults: Faults,
    rng: SimRng,
    fired: FaultCounts,
    now: u64,
    machines: Vec<Machine<C>>,
    network: Network,
    queue: EventQueue<Pending<C>>,
    crashes: u32,
    faults_ended: Option<Duration>,
}

/// A node with its clock, disk and timers.
struct Machine<C: Core> {
    member: Member<C>,
    clock: Clock,
    disk: Disk,
    /// The armed timers in order, each with its deadline on the node's clock and its key in the queue.
    alarms: Vec<(C::Timer, Time, QueueKey)>,
}

pub(super) enum Pending<C: Core> {
    /// A message arrives.
    Arrival(Envelope<C::Message>),
    /// A timer fires.
    Alarm(NodeId, C::Timer),
    /// A client makes the request with this index.
    Request(usize),
    /// A node that is down recovers.
    Recovery(NodeId),
    /// An occurrence of a recurring fault, with its mean interval and mean duration.
    RecurringFault(Fault, Duration, Duration),
    /// A cut of the network heals.
    Heal(u64),
    /// All faults end.
    EndOfFaults,
}

/// An event that has happened.
pub(super) struct Completed<C: Core> {
    pub(super) event: Event<C>,
    clock: Time,
    sent: Vec<Envelope<C::Message>>,
    replies: Vec<C::Reply>,
}

impl<'a, C: Core> Schedule<'a, C> {
    /// Starts the nodes, and schedules the first faults and the first request.
    pub(super) fn new(setup: &'a Setup<C>, options: &'a Options) -> Self {
        let mut rng = SimRng::of(options.seed, "schedule");
        let faults = options.faults.drawn::<C>(&mut rng);
        let machine = |_: &_| Machine {
            member: Member::empty(),
            clock: Clock::drawn(faults.drift, &mut rng),
            disk: Disk::default(),
            alarms: Vec::new(),
        };
        let machines: Vec<_> = setup.configs.iter().map(machine).collect();
        let mut schedule = Self {
            setup,
            options,
            // No fault comes before the run, whose first state is the model's.
            faults: Faults::none(),
            rng,
            fired: FaultCounts::default(),
            now: 0,
            machines,
            network: Network::default(),
            queue: EventQueue::new(),
            crashes: 0,
            faults_ended: None,
        };
        for node in (0..).map(NodeId).take(setup.configs.len()) {
            // What is sent is on its way, and no happening.
            schedule.input(Event::Restart(node));
        }
        schedule.enable(faults);
        schedule.client(0);
        schedule
    }

    /// Goes on with other random choices and other faults. Faults must not have ended.
    pub(super) fn fork(&mut self, seed: u64) {
        self.rng = SimRng::of(seed, "fork");
        self.queue.cancel(|due| matches!(due, Pending::RecurringFault(..)));
        let faults = self.options.faults.drawn::<C>(&mut self.rng).intensified(&mut self.rng);
        self.enable(faults);
    }

    /// Enables these faults, and schedules the first occurrence of those that recur.
    fn enable(&mut self, faults: Faults) {
        self.faults = faults;
        for (fault, recurring) in faults.recurring_faults() {
            if !recurring.every.is_zero() {
                let first = self.rng.about(recurring.every);
                self.after(first, Pending::RecurringFault(fault, recurring.every, recurring.length));
            }
        }
    }

    /// Returns the time at which faults ended, if they have.
    pub(super) fn faults_ended(&self) -> Option<Duration> {
        self.faults_ended
    }

    /// Returns the time of the next entry in the queue.
    pub(super) fn next_at(&self) -> Option<Duration> {
        self.queue.first().map(|(at, _)| Duration::from_nanos(at))
    }

    /// Removes the next entry from the queue, and advances the time to it.
    pub(super) fn next(&mut self) -> Option<Pending<C>> {
        let (at, due) = self.queue.pop()?;
        self.now = at;
        Some(due)
    }

    /// Executes an entry of the queue. Returns the event of the cluster, if it causes one.
    pub(super) fn execute(&mut self, due: Pending<C>) -> Option<Completed<C>> {
        match due {
            Pending::Arrival(envelope) => {
                let arrives = self.network.lets_through(envelope.from, envelope.to, &mut self.fired);
                if arrives { self.input(Event::Receive(envelope)) } else { None }
            }
            Pending::Alarm(node, timer) => {
                self.machines[node.index()].alarms.retain(|(armed, ..)| *armed != timer);
                self.input(Event::Fire(node, timer))
            }
            Pending::Request(index) => {
                self.client(index + 1);
                let (to, request) = self.request(index)?;
                // A client that finds its node down gives up.
                self.input(Event::Request(to, request))
            }
            Pending::Recovery(node) => self.input(Event::Restart(node)),
            Pending::RecurringFault(fault, every, length) => {
                let next = self.rng.about(every);
                self.after(next, Pending::RecurringFault(fault, every, length));
                self.inject(fault, length)
            }
            Pending::Heal(cut) => {
                self.network.heal(cut);
                None
            }
            Pending::EndOfFaults => {
                self.end_faults();
                None
            }
        }
    }

    /// Returns the public view of a completed event.
    pub(super) fn sim_event<'b>(&'b self, done: &'b Completed<C>) -> SimEvent<'b, C> {
        let Completed { event, clock, sent, replies } = done;
        let (at, node) = (Duration::from_nanos(self.now), event.node());
        let after = &self.machines[node.index()].member;
        SimEvent { at, clock: *clock, event, node, after, sent, replies }
    }

    /// Returns the number of times that each fault fired.
    pub(super) fn fired(&self) -> &FaultCounts {
        &self.fired
    }

    /// Schedules an entry after `wait` nanoseconds.
    fn after(&mut self, wait: u64, due: Pending<C>) -> QueueKey {
        self.queue.enter(self.now.saturating_add(wait), due)
    }

    /// Returns the next request: the system's request with this index or, if clients make them at any time, a random
    /// possible one.
    fn request(&mut self, index: usize) -> Option<(NodeId, C::Request)> {
        let Some(possible) = self.setup.at_any_time else { return self.setup.requests.get(index).cloned() };
        let core = |node: NodeId| self.machines.get(node.index())?.member.core.as_ref();
        let offered: Vec<_> = self.setup.offered(possible, core).collect();
        let index = self.rng.index(offered.len())?;
        Some(offered[index].clone())
    }

    /// Schedules the request with this index or, after the last one, the end of faults.
    fn client(&mut self, index: usize) {
        let all = if self.setup.at_any_time.is_some() { self.options.requests } else { self.setup.requests.len() };
        let (wait, due) = if index < all {
            (self.options.pause, Pending::Request(index))
        } else {
            (self.options.aftermath, Pending::EndOfFaults)
        };
        let wait = self.rng.wait(wait);
        self.after(wait, due);
    }

    /// Delivers an event to its node, and applies the effects unless the write fails. Returns `None` if the node is
    /// down or does not exist.
    fn input(&mut self, event: Event<C>) -> Option<Completed<C>> {
        let node = event.node();
        let spare = self.crashes < self.setup.crashes;
        let machine = self.machines.get_mut(node.index())?;
        if matches!(event, Event::Restart(_)) && machine.member.core.is_none() {
            machine.clock.start(self.now, &mut self.rng);
            if machine.clock.drifts() {
                self.fired.count(Fault::Drift);
            }
        }
        let clock = machine.clock.show(self.now);
        let effects = machine.member.take(&self.setup.configs[node.index()], clock, event.clone())?;
        // Every crash that there may be has been: disks are sound from now on.
        let (disk, torn) = if spare { (machine.disk.clone(), self.faults.torn_write) } else { (Disk::default(), 0) };
        let mut write = disk.write(self.now, torn, &mut self.rng, &mut self.fired);
        let outputs = effects.release(&mut write);
        let written = write.durable;
        let kept = written.len();
        machine.member.disk.extend(written);
        let mut done = Completed { event, clock, sent: Vec::new(), replies: Vec::new() };
        if let Ok(outputs) = outputs {
            for output in outputs {
                self.apply_outputs(&mut done, output);
            }
        } else {
            self.stop(node);
            done.event = Event::Torn { cause: Box::new(done.event), kept };
        }
        Some(done)
    }

    fn apply_outputs(&mut self, done: &mut Completed<C>, output: Output<C>) {
        let node = done.event.node();
        match output {
            Output::Send { to, message } => {
                let envelope = Envelope { from: node, to, message };
                for wait in Network::copies(self.options.latency, &self.faults, &mut self.rng, &mut self.fired) {
                    self.after(wait, Pending::Arrival(envelope.clone()));
                }
                done.sent.push(envelope);
            }
            Output::Reply(reply) => done.replies.push(reply),
            Output::Arm { timer, wait } => {
                let wait = Duration::from_nanos(self.rng.wait(wait));
                let machine = &mut self.machines[node.index()];
                machine.member.timers.insert(timer.clone());
                self.queue.arm(machine, node, timer, done.clock + wait, self.now);
            }
            Output::Disarm(timer) => {
                let machine = &mut self.machines[node.index()];
                machine.member.timers.remove(&timer);
                self.queue.disarm(machine, &timer);
            }
        }
    }

    /// Injects a fault into the network or a random node.
    fn inject(&mut self, fault: Fault, length: Duration) -> Option<Completed<C>> {
        let length = self.rng.about(length);
        let until = self.now.saturating_add(length);
        if matches!(fault, Fault::Partition | Fault::OneWayPartition) {
            let one_way = fault == Fault::OneWayPartition;
            let cut = self.network.cut(self.machines.len(), one_way, &mut self.rng)?;
            self.after(length, Pending::Heal(cut));
            return None;
        }
        let node = self.rng.index(self.machines.len())?;
        let machine = &mut self.machines[node];
        match fault {
            Fault::FullDisk => machine.disk.full_until = until,
            Fault::FailingDisk => machine.disk.failing_until = until,
            Fault::Jump if machine.member.core.is_some() => {
                machine.clock.jump(self.now, length);
                self.fired.count(Fault::Jump);
                for (timer, at, _) in machine.alarms.clone() {
                    self.queue.arm(machine, NodeId(node as u16), timer, at, self.now);
                }
            }
            Fault::Crash if machine.member.core.is_some() && self.crashes < self.setup.crashes => {
                let (node, clock) = (NodeId(node as u16), machine.clock.show(self.now));
                self.fired.count(Fault::Crash);
                self.stop(node);
                return Some(Completed { event: Event::Crash(node), clock, sent: Vec::new(), replies: Vec::new() });
            }
            _ => {}
        }
        None
    }

    /// A node stops, and will recover.
    fn stop(&mut self, node: NodeId) {
        let machine = &mut self.machines[node.index()];
        machine.member.stop();
        for (.., key) in machine.alarms.drain(..) {
            self.queue.remove(key);
        }
        self.crashes += 1;
        let down = self.rng.about(self.faults.down);
        self.after(down, Pending::Recovery(node));
    }

    /// Ends all faults. Clocks keep drifting, and nodes that are down restart as scheduled.
    fn end_faults(&mut self) {
        self.faults = Faults { down: self.faults.down, ..Faults::none() };
        self.faults_ended = Some(Duration::from_nanos(self.now));
        self.network.heal_all();
        self.machines.iter_mut().for_each(|machine| machine.disk.repair());
        self.queue.cancel(|due| matches!(due, Pending::RecurringFault(..) | Pending::Heal(_)));
    }
}

impl<C: Core> EventQueue<Pending<C>> {
    /// Sets a timer of a node to fire as soon as the node's clock shows `shown`, instead of its earlier time.
    fn arm(&mut self, machine: &mut Machine<C>, node: NodeId, timer: C::Timer, shown: Time, now: u64) {
        let index = self.disarm(machine, &timer);
        let key = self.enter(machine.clock.when(shown).max(now), Pending::Alarm(node, timer.clone()));
        machine.alarms.insert(index, (timer, shown, key));
    }

    /// Cancels a timer. Returns the index at which it belongs among the alarms.
    fn disarm(&mut self, machine: &mut Machine<C>, timer: &C::Timer) -> usize {
        let found = machine.alarms.binary_search_by(|(armed, ..)| armed.cmp(timer));
        if let Ok(index) = found {
            self.remove(machine.alarms.remove(index).2);
        }
        found.unwrap_or_else(|index| index)
    }
}
