//! The state of a run that sockets and files can reach. Each run has a thread of its own.

use crate::aim::Aiming;
use crate::event::{Event, EventKind};
use crate::fs::disk::Disk;
use crate::net::Connection;
use crate::run::Failure;
use crate::{Fault, FaultKind, Plan, Rng, guard};
use std::cell::RefCell;
use std::net::IpAddr;
use std::sync::Weak;
use std::task::Waker;
use tokio::runtime::{Handle, Id};

pub(crate) struct World {
    pub(crate) plan: Plan,
    pub(crate) now_ms: u64,
    /// The time at which the last message or sync that a fault has delayed is due.
    pub(crate) delayed_until_ms: u64,
    /// The servers, and then the clients.
    pub(crate) hosts: Vec<Host>,
    pub(crate) names: Vec<String>,
    pub(crate) addresses: Vec<IpAddr>,
    pub(crate) events: Vec<Event>,
    /// The faults of the plan, in its order.
    pub(crate) faults: Vec<Injection>,
    /// Indices of the faults that have started and not ended.
    active: Vec<usize>,
    /// The ends of TCP connections.
    pub(crate) connections: Vec<Weak<Connection>>,
    pub(crate) violation: Option<Failure>,
    /// Whether the tasks of a process that has ended are being dropped. Their destructors must have no effect.
    pub(crate) is_dropping: bool,
    /// Whether the program must survive a sync that fails.
    syncs_may_fail: bool,
    /// `None` if the plan is complete.
    pub(crate) aiming: Option<Aiming>,
    /// The step of each fault that has been added to the plan.
    pub(crate) aimed: Vec<&'static str>,
}

#[derive(Default)]
pub(crate) struct Host {
    pub(crate) runtime: Option<Id>,
    /// Whether it has lost power.
    pub(crate) is_crashed: bool,
    pub(crate) disk: Disk,
    /// Whether the running process has got an error from its disk.
    pub(crate) has_disk_error: bool,
    /// The time of its latest blocking sync.
    pub(crate) blocking_sync_ms: Option<u64>,
    /// The reason why the process has exited.
    pub(crate) exit: Option<String>,
    /// The time that its clock has gained since the start of the run.
    pub(crate) clock_lead_ms: u64,
    /// The time by which its clock must advance, and the task that does so.
    pub(crate) clock_gain_ms: u64,
    pub(crate) clock_task: Option<Waker>,
    /// The time of its latest random stream, and the number of streams at that time.
    streams: (u64, u64),
}

/// A fault with the indices of its hosts.
pub(crate) struct Injection {
    /// Its index in the plan.
    pub(crate) index: usize,
    pub(crate) kind: FaultKind,
    pub(crate) start_ms: u64,
    end_ms: u64,
    pub(crate) amount_ms: u64,
    hosts: Vec<usize>,
    peers: Vec<usize>,
    /// Whether it has changed the run.
    pub(crate) has_fired: bool,
}

thread_local! {
    static WORLD: RefCell<Option<World>> = const { RefCell::new(None) };
}

/// Calls a function with the world of this thread. The function must not run users' code.
pub(crate) fn with<R>(function: impl FnOnce(&mut World) -> R) -> R {
    WORLD.with_borrow_mut(|world| function(world.as_mut().expect(OUTSIDE)))
}

/// Like [`with`], and also passes the index of the running host.
pub(crate) fn with_host<R>(function: impl FnOnce(&mut World, usize) -> R) -> R {
    let host = current_host().expect(OUTSIDE);
    with(|world| function(world, host))
}

/// Calls a function that drops the tasks of processes. A real process would not run their destructors, so their panics,
/// their violations and their calls of files are ignored.
pub(crate) fn drop_tasks(function: impl FnOnce()) {
    let earlier = with(|world| {
        world.is_dropping = true;
        world.violation.take()
    });
    guard::ignore_panics(function);
    with(|world| (world.is_dropping, world.violation) = (false, earlier));
}

pub(crate) fn current_host() -> Option<usize> {
    let runtime = Some(Handle::try_current().ok()?.id());
    WORLD.try_with(|world| world.try_borrow().ok()?.as_ref()?.hosts.iter().position(|it| it.runtime == runtime)).ok()?
}

impl World {
    /// Creates the world of this thread.
    pub(crate) fn install(plan: &Plan, names: &[String], syncs_may_fail: bool, aiming: Option<Aiming>) {
        let mut world = Self {
            plan: plan.clone(),
            now_ms: 0,
            delayed_until_ms: 0,
            hosts: names.iter().map(|_| Host::default()).collect(),
            names: names.to_vec(),
            addresses: Vec::new(),
            events: Vec::new(),
            faults: Vec::new(),
            active: Vec::new(),
            connections: Vec::new(),
            violation: None,
            is_dropping: false,
            syncs_may_fail,
            aiming,
            aimed: Vec::new(),
        };
        (0..plan.faults.len()).for_each(|index| world.inject(index));
        WORLD.set(Some(world));
    }

    /// Prepares the fault that has been inserted into the plan at this index.
    pub(crate) fn inject(&mut self, index: usize) {
        let Fault { kind, start_ms, end_ms, amount_ms, ref hosts, ref peers, .. } = self.plan.faults[index];
        let indices = |hosts: &[String]| (0..self.names.len()).filter(|&it| hosts.contains(&self.names[it])).collect();
        let (hosts, peers) = (indices(hosts), indices(peers));
        self.faults[index..].iter_mut().for_each(|later| later.index += 1);
        self.faults
            .insert(index, Injection { index, kind, start_ms, end_ms, amount_ms, hosts, peers, has_fired: false });
    }

    /// Starts and ends the faults of this millisecond. A fault without duration is active for that millisecond.
    pub(crate) fn update_faults(&mut self) {
        for index in 0..self.faults.len() {
            let Injection { kind, start_ms, end_ms, .. } = self.faults[index];
            if self.now_ms == start_ms {
                self.active.push(index);
                self.record(None, EventKind::FaultStarts(index));
            } else if self.now_ms == end_ms.max(start_ms + 1) {
                self.active.retain(|&other| other != index);
                if kind.has_duration() {
                    self.record(None, EventKind::FaultEnds(index));
                }
            }
        }
    }

    /// Returns an active fault of a kind that affects a server.
    pub(crate) fn server_fault(&mut self, kind: FaultKind, server: usize) -> Option<&mut Injection> {
        self.active_fault(kind, |fault| fault.hosts.contains(&server))
    }

    /// Returns an active fault of a kind that affects the messages from one host to another.
    pub(crate) fn link_fault(&mut self, kind: FaultKind, from: usize, to: usize) -> Option<&mut Injection> {
        self.active_fault(kind, |fault| {
            let leads = |from, to| fault.hosts.contains(&from) && fault.peers.contains(&to);
            leads(from, to) || kind != FaultKind::OneWayPartition && leads(to, from)
        })
    }

    /// Returns whether there is such a fault, and notes that it has changed the run.
    pub(crate) fn fires_on_link(&mut self, kind: FaultKind, from: usize, to: usize) -> bool {
        self.link_fault(kind, from, to).map(Injection::fire).is_some()
    }

    /// Decides whether a crash interrupts a blocking sync. It does so for half of those in the millisecond before it,
    /// so that it can also fall between two of them.
    ///
    /// The caller gets an error. If the sync returned `Ok`, a correct program could tell the test's checks that lost
    /// data is durable. If it unwound, a second panic in a destructor would abort the test.
    pub(crate) fn interrupts_sync(&mut self, server: usize) -> bool {
        self.hosts[server].blocking_sync_ms = Some(self.now_ms);
        let is_next = |it: &Injection| it.kind == FaultKind::Crash && it.start_ms == self.now_ms + 1;
        let crashes = self.faults.iter().any(|fault| is_next(fault) && fault.hosts.contains(&server));
        self.syncs_may_fail && crashes && self.rng(server).one_in(2)
    }

    pub(crate) fn host_at(&self, address: IpAddr) -> Option<usize> {
        self.addresses.iter().position(|&known| known == address)
    }

    /// Returns whether no fault is active.
    pub(crate) fn is_calm(&self) -> bool {
        self.active.is_empty()
    }

    pub(crate) fn is_active(&self, kind: FaultKind) -> bool {
        self.active.iter().any(|&index| self.faults[index].kind == kind)
    }

    fn active_fault(&mut self, kind: FaultKind, affects: impl Fn(&Injection) -> bool) -> Option<&mut Injection> {
        let index =
            self.active.iter().find(|&&index| self.faults[index].kind == kind && affects(&self.faults[index]))?;
        Some(&mut self.faults[*index])
    }

    /// Returns a new random stream. It does not depend on other hosts, nor on earlier milliseconds.
    pub(crate) fn rng(&mut self, host: usize) -> Rng {
        let (time_ms, count) = &mut self.hosts[host].streams;
        *count = if *time_ms == self.now_ms { *count + 1 } else { 0 };
        *time_ms = self.now_ms;
        Rng::of(self.plan.seed, &[host as u64, self.now_ms, *count])
    }

    /// Appends an event, and returns its index.
    pub(crate) fn record(&mut self, host: impl Into<Option<usize>>, kind: EventKind) -> usize {
        self.events.push(Event { time_ms: self.now_ms, host: host.into(), kind });
        self.events.len() - 1
    }
}

impl Injection {
    /// Notes that the fault has changed the run, and returns its amount.
    pub(crate) fn fire(&mut self) -> u64 {
        self.has_fired = true;
        self.amount_ms
    }
}

const OUTSIDE: &str = "the sockets, files and functions of proofmark-sim work only in the tasks of a simulated \
                       server or client, and not on another thread or runtime, such as that of `spawn_blocking`";
