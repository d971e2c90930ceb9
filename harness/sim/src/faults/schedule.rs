//! Keeps track of the faults of a plan while it runs.

use proofmark_base::lock;
use proofmark_scenario::disk::Space;
use proofmark_scenario::{Fault, FaultKind, Plan};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

pub(crate) struct Schedule {
    pub(crate) plan: Plan,
    /// A copy of the plan, which remains if the run hangs.
    published: Arc<Mutex<Plan>>,
    /// The state of each fault of the plan, in its order.
    pub(crate) injections: Vec<Injection>,
    /// Indices of the faults that have started and not ended.
    active: Vec<usize>,
    /// The time at which the last message, sync or restart that a fault has delayed is due.
    pub(crate) delayed_until_ms: u64,
    /// The kinds of fault of disks, networks and signals that could have affected something that the program has done.
    pub(crate) occasions: BTreeSet<FaultKind>,
    /// The names that the plan can use: the servers, and then the clients.
    pub(super) names: Vec<String>,
    /// The number of servers.
    pub(super) servers: usize,
}

/// A fault with the indices of its hosts, in ascending order.
pub(crate) struct Injection {
    /// Its index in the plan.
    pub(crate) index: usize,
    pub(crate) kind: FaultKind,
    pub(crate) start_ms: u64,
    pub(crate) end_ms: u64,
    pub(crate) amount_ms: u64,
    hosts: Vec<usize>,
    peers: Vec<usize>,
    /// Whether it has changed the run.
    pub(crate) has_fired: bool,
    /// Whether it is a graceful stop whose signal has reached a process that listens.
    pub(crate) has_signalled: bool,
    /// The state of a fault of disks, by host.
    pub(crate) disks: BTreeMap<usize, FaultState>,
}

/// The state of a failing or full disk on one of its hosts.
#[derive(Default)]
pub(crate) struct FaultState {
    /// The number of calls since the start of a failing disk.
    pub(crate) calls: u64,
    /// The rest of the budget of a full disk, from its first call on.
    pub(crate) space: Option<Space>,
}

/// The start or the end of the fault with an index.
pub(crate) enum Change {
    Starts(usize),
    Ends(usize),
}

impl Schedule {
    /// Returns the schedule of a plan, and keeps that plan up to date.
    pub(crate) fn new(published: Arc<Mutex<Plan>>) -> Self {
        let plan = lock(&published).clone();
        Self {
            plan,
            published,
            injections: Vec::new(),
            active: Vec::new(),
            delayed_until_ms: 0,
            occasions: BTreeSet::new(),
            names: Vec::new(),
            servers: 0,
        }
    }

    pub(crate) fn set_hosts(&mut self, names: &[String], servers: usize) {
        self.names = names.to_vec();
        self.servers = servers;
        self.inject_from(0);
    }

    /// Starts and ends the faults of a millisecond. A fault without duration is active for that millisecond.
    pub(crate) fn advance(&mut self, now_ms: u64) -> Vec<Change> {
        let mut changes = Vec::new();
        for &Injection { index, kind, start_ms, end_ms, .. } in &self.injections {
            if now_ms == start_ms {
                self.active.push(index);
                changes.push(Change::Starts(index));
            } else if now_ms == end_ms.max(start_ms + 1) {
                self.active.retain(|&other| other != index);
                if kind.has_duration() {
                    changes.push(Change::Ends(index));
                }
            }
        }
        changes
    }

    /// Returns whether a crash of a server starts at a time.
    pub(crate) fn crashes_at(&self, server: usize, time_ms: u64) -> bool {
        let mut crashes = self.injections.iter().filter(|fault| fault.kind == FaultKind::Crash);
        crashes.any(|crash| crash.start_ms == time_ms && crash.hosts.contains(&server))
    }

    /// Returns an active fault of a kind that affects a server.
    pub(crate) fn server_fault(&mut self, kind: FaultKind, server: usize) -> Option<&mut Injection> {
        self.active_fault(kind, |fault| fault.hosts.contains(&server))
    }

    /// Returns all such faults.
    pub(crate) fn server_faults(&self, kind: FaultKind, server: usize) -> impl Iterator<Item = &Injection> {
        let active = self.active.iter().map(|&index| &self.injections[index]);
        active.filter(move |fault| fault.kind == kind && fault.hosts.contains(&server))
    }

    /// Returns an active fault of a kind that affects the messages from one host to another.
    pub(crate) fn link_fault(&mut self, kind: FaultKind, from: usize, to: usize) -> Option<&mut Injection> {
        self.active_fault(kind, |fault| {
            let leads = |from, to| fault.hosts.binary_search(&from).is_ok() && fault.peers.binary_search(&to).is_ok();
            leads(from, to) || kind != FaultKind::OneWayPartition && leads(to, from)
        })
    }

    /// Returns whether there is such a fault, and notes that it has changed the run.
    pub(crate) fn fires_on_link(&mut self, kind: FaultKind, from: usize, to: usize) -> bool {
        self.link_fault(kind, from, to).map(Injection::fire).is_some()
    }

    /// Returns the fault of a kind that lasts for the whole run, if the plan has it.
    pub(crate) fn lasting_fault(&mut self, kind: FaultKind) -> Option<&mut Injection> {
        self.injections.iter_mut().find(|fault| fault.kind == kind)
    }

    /// Notes that these kinds could affect what a host does. Few faults start in the first quarter of a plan, so what a
    /// program does only at its first start does not count.
    pub(crate) fn note_occasion(&mut self, kinds: &[FaultKind], host: usize, now_ms: u64) {
        if host < self.servers && (self.plan.duration_ms / 4..self.plan.duration_ms).contains(&now_ms) {
            self.occasions.extend(kinds);
        }
    }

    /// Notes that these kinds could affect a message. Each fault of the network has a server on one side.
    pub(crate) fn note_link_occasion(&mut self, kinds: &[FaultKind], from: usize, to: usize, now_ms: u64) {
        if from != to {
            self.note_occasion(kinds, from.min(to), now_ms);
        }
    }

    /// Notes that a host listens for the signal of a graceful stop from now on. If it begins late, stops may miss that.
    pub(crate) fn note_listener(&mut self, host: usize, now_ms: u64) {
        if host < self.servers && now_ms < self.plan.duration_ms / 2 {
            self.occasions.insert(FaultKind::GracefulStop);
        }
    }

    /// Returns whether no fault is active.
    pub(crate) fn is_calm(&self) -> bool {
        self.active.is_empty()
    }

    pub(crate) fn is_active(&self, kind: FaultKind) -> bool {
        self.active.iter().any(|&index| self.injections[index].kind == kind)
    }

    fn active_fault(&mut self, kind: FaultKind, affects: impl Fn(&Injection) -> bool) -> Option<&mut Injection> {
        let index = self
            .active
            .iter()
            .find(|&&index| self.injections[index].kind == kind && affects(&self.injections[index]))?;
        Some(&mut self.injections[*index])
    }

    /// Adds a fault that starts in a later millisecond to the plan.
    pub(super) fn add(&mut self, fault: Fault) {
        // The faults behind it have not started, so no event has their indices.
        let index = self.plan.faults.partition_point(|other| other.start_ms <= fault.start_ms);
        self.plan.faults.insert(index, fault);
        self.publish();
        self.inject(index);
    }

    /// Prepares the faults of the plan anew from an index on. None of them may have started.
    pub(super) fn inject_from(&mut self, first: usize) {
        self.injections.truncate(first);
        (first..self.plan.faults.len()).for_each(|index| self.inject(index));
        self.publish();
    }

    /// Prepares the fault that has been inserted into the plan at this index.
    fn inject(&mut self, index: usize) {
        let Fault { kind, start_ms, end_ms, amount_ms, ref hosts, ref peers, .. } = self.plan.faults[index];
        let indices = |hosts: &[String]| (0..self.names.len()).filter(|&it| hosts.contains(&self.names[it])).collect();
        let (hosts, peers) = (indices(hosts), indices(peers));
        self.injections[index..].iter_mut().for_each(|later| later.index += 1);
        let injection = Injection {
            index,
            kind,
            start_ms,
            end_ms,
            amount_ms,
            hosts,
            peers,
            has_fired: false,
            has_signalled: false,
            disks: BTreeMap::new(),
        };
        self.injections.insert(index, injection);
    }

    fn publish(&self) {
        lock(&self.published).clone_from(&self.plan);
    }
}

impl Injection {
    /// Notes that the fault has changed the run, and returns its amount.
    pub(crate) fn fire(&mut self) -> u64 {
        self.has_fired = true;
        self.amount_ms
    }

    /// Returns whether it is a graceful stop that has only killed processes, since none of them listened.
    pub(crate) fn is_killing_stop(&self) -> bool {
        self.kind == FaultKind::GracefulStop && self.has_fired && !self.has_signalled
    }
}
