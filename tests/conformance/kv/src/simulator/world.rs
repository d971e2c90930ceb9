//! The state of a simulated run, and its event loop.

use super::clients::{Client, ClientEvent};
use super::faults::{ActiveFault, FaultEvent, LATENCY};
use super::hosts::{Host, HostEvent};
use super::lockers::{Locker, LockerEvent};
use super::random::{Draw, Stream};
use super::settings::Settings;
use super::upgrade::Upgrade;
use crate::recording::Recording;
use crate::specification::State;
use crate::{Load, locks, mutants, workload};
use proofmark_conform::outcome::FoundDivergence;
use proofmark_core::{Core, NodeId};
use proofmark_impl::Planted;
use proofmark_impl::drive::Observer;
use proofmark_impl::kv::{Bug, Config, Consensus, Entry, Node, Store};
use proofmark_impl::locks::fence::Mark;
use proofmark_impl::locks::service;
use proofmark_impl::replicated::Sessions;
use proofmark_mapping_replicated_log::{Inspect, compare_disks};
use proofmark_scenario::{Plan, Rng};
use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

pub(super) struct World<L: Consensus> {
    pub(super) now: Duration,
    pub(super) rng: Rng,
    pub(super) settings: Settings,
    pub(super) hosts: Vec<Host<L>>,
    pub(super) clients: Vec<Client>,
    pub(super) lockers: Vec<Locker>,
    /// The fence of each lock's resource.
    pub(super) fences: BTreeMap<&'static str, Mark>,
    pub(super) planted_in_locks: Planted<service::Bug>,
    pub(super) plan: Plan,
    pub(super) active_faults: Vec<ActiveFault>,
    pub(super) recording: Recording,
    pub(super) trace: (Sender<String>, Receiver<String>),
    pub(super) new_recorder: Option<NewRecorder<L>>,
    /// It replays the log on a correct state machine, so it is left out if that has a planted bug.
    pub(super) compare_disks: Option<CompareDisks<L>>,
    /// Returns the commands of a log after its snapshot.
    pub(super) commands: fn(&L) -> Vec<Option<Entry>>,
    pub(super) upgrade: Upgrade,
    /// The future events, by their time and a serial number.
    queue: BTreeMap<(Duration, u64), Event<L>>,
    serial: u64,
}

/// Makes an observer that sends the lines of a node's trace to a channel.
pub(super) type NewRecorder<L> = fn(NodeId, Sender<String>) -> Box<dyn Observer<Node<L>>>;

/// The function [`compare_disks`] for a node of the store.
type CompareDisks<L> = fn(
    &Config<<L as Core>::Config>,
    &<L as Core>::Config,
    &[<L as Core>::Record],
    &[<L as Core>::Record],
) -> Result<(), String>;

#[derive(Clone)]
pub(super) enum Event<L: Consensus> {
    Host(NodeId, HostEvent<L>),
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

/// The bugs of the node and of the lock service.
pub(super) type Bugs = (Planted<Bug>, Planted<service::Bug>);

impl<L: Consensus> World<L> {
    pub(super) fn new(plan: &Plan, load: Load, planted: Bugs, new_recorder: Option<NewRecorder<L>>) -> Self
    where
        L: Inspect<Entry>,
    {
        let seed = plan.seed;
        let mut settings = Settings::draw(seed, load);
        // With this bug, a node would hide keys that it does not have, and panic before a client sees anything.
        settings.deletes_in_steps &= !planted.0.is(Bug::DeletedKeysStayAttached);
        let nodes = settings.nodes();
        let clients = workload::clients(seed, load, &nodes, PACE).into_iter().map(Client::new).collect();
        let host = |id, founders| Host::new(id, founders, &settings, planted);
        let mut hosts: Vec<_> = nodes.founders.keys().map(|&id| host(id, nodes.founders.clone())).collect();
        hosts.extend(nodes.spare.map(|(id, _)| host(id, BTreeMap::new())));
        let mut mix = locks::Mix::draw(seed, false);
        // This bug cuts lock-delays short too, which would be reported before any overlap of holders.
        if planted.1.is(service::Bug::FailoverGivesNoLease) {
            mix = mix.without_delays();
        }
        let initial = State::new(&nodes.founders, settings.store.quota_bytes);
        Self {
            now: Duration::ZERO,
            rng: Stream::Timing.of(seed, 0),
            settings,
            hosts,
            clients,
            lockers: (0..locks::CLIENTS)
                .filter(|_| load == Load::Locks)
                .map(|number| Locker::new(seed, number, mix.clone()))
                .collect(),
            fences: locks::LOCKS.map(|lock| (lock, Mark::default().with_planted(planted.1))).into(),
            planted_in_locks: planted.1,
            plan: plan.clone(),
            active_faults: Vec::new(),
            recording: Recording { initial, log: format!("{settings:?}\n"), ..Recording::default() },
            trace: channel(),
            new_recorder,
            compare_disks: (!mutants::is_in_state_machine(planted))
                .then_some(compare_disks::<Node<L>, L, Sessions<Store>>),
            commands: L::commands,
            upgrade: Upgrade::Unused,
            queue: BTreeMap::new(),
            serial: 0,
        }
    }

    pub(super) fn run(mut self) -> Recording {
        self.ids().for_each(|id| self.start(id));
        (0..self.clients.len()).for_each(|client| self.open_session(client));
        (0..self.lockers.len()).for_each(|locker| self.locker_event(locker, LockerEvent::Step));
        self.schedule_faults();
        let deadline = self.end_of_faults() + RECOVERY_LIMIT;
        while !self.has_settled() {
            let next = self.queue.pop_first().filter(|((at, _), _)| *at < deadline);
            let Some(((at, serial), event)) = next else {
                self.recording.failure = self.recording.failure.take().or_else(|| Some(self.stall()));
                break;
            };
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
        }
        self.ids().for_each(|id| self.check_recovery(id));
        self.recording.trace = self.trace.1.try_iter().map(|line| line + "\n").collect();
        self.recording
    }

    /// Schedules an event, and returns its serial number, which is never 0.
    pub(super) fn schedule(&mut self, after: Duration, event: Event<L>) -> u64 {
        self.serial += 1;
        self.queue.insert((self.now + after, self.serial), event);
        self.serial
    }

    pub(super) fn ids(&self) -> impl Iterator<Item = NodeId> + use<L> {
        (0..self.hosts.len() as u16).map(NodeId)
    }

    pub(super) fn any_node(&mut self) -> NodeId {
        NodeId(self.rng.below(self.hosts.len() as u64) as u16)
    }

    /// Returns the violation of a run that has not settled.
    fn stall(&self) -> FoundDivergence {
        let clients = self.clients.iter().enumerate().filter(|(_, client)| !client.has_finished);
        let unfinished: Vec<_> = clients.map(|(number, client)| (number, &*client.workload)).collect();
        match self.lockers.iter().filter(|locker| !locker.has_finished()).count() {
            0 => workload::stalled(&unfinished, RECOVERY_LIMIT),
            lockers => workload::starved(lockers, RECOVERY_LIMIT),
        }
    }

    /// Returns whether all clients have finished, and all members have the same revision.
    fn has_settled(&self) -> bool {
        let members = self.hosts.iter().filter(|host| !host.is_retired);
        let revisions = members.map(|host| host.node().map(|node| node.store().revision()));
        self.clients.iter().all(|client| client.has_finished)
            && self.lockers.iter().all(Locker::has_finished)
            && revisions.clone().min() == revisions.max()
    }
}

const PACE: Duration = Duration::from_millis(100);
/// The time after the last fault within which a run must settle.
const RECOVERY_LIMIT: Duration = Duration::from_secs(15);
