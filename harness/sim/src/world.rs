//! The state of a run that sockets and files can reach. Each run has a thread of its own, which lends the state to the
//! [threads](crate::threads) of its hosts.

use crate::clock::Clock;
use crate::event::{Event, EventKind};
use crate::fs::Buffered;
use crate::fs::call::FaultState;
use crate::fs::disk::Disk;
use crate::leader::Leader;
use crate::network::Packet;
use crate::process::Pace;
use crate::run::Failure;
use crate::shared::Shared;
use crate::signal::Signals;
use crate::socket::Sockets;
use crate::sync_crashes::SyncCrashes;
use crate::system::Table;
use crate::threads::Thread;
use crate::threads::futex::Disturbance;
use crate::{Fault, FaultKind, Plan, Rng, guard};
use proofmark_scenario::Aim;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::net::{IpAddr, Ipv4Addr};
use std::path::PathBuf;
use std::sync::Arc;
use std::task::Waker;
use std::time::Duration;

pub(crate) struct World {
    pub(crate) plan: Plan,
    pub(crate) options: Options,
    pub(crate) now_ms: u64,
    /// The time at which the last message, sync or restart that a fault has delayed is due.
    pub(crate) delayed_until_ms: u64,
    /// The servers, and then the clients.
    pub(crate) hosts: Vec<Host>,
    /// The number of servers.
    pub(crate) servers: usize,
    pub(crate) names: Vec<String>,
    pub(crate) addresses: Vec<IpAddr>,
    /// The host whose code runs.
    pub(crate) current: Option<usize>,
    /// The random numbers of the test's own code: its setup and its invariants.
    randomness: Randomness,
    /// The real time for which that code has waited. Its clocks are ahead by this.
    pub(crate) test_lead: Duration,
    /// The real paths that it has changed.
    pub(crate) test_paths: BTreeSet<PathBuf>,
    /// The real files that hosts have written to, although `real_files` does not name them.
    pub(crate) real_logs: BTreeSet<PathBuf>,
    pub(crate) shared: Arc<Shared>,
    /// The source of all faults in a test of crash points.
    #[cfg(feature = "crash-points")]
    pub(crate) recorder: Option<crate::crash_points::Recorder>,
    /// The faults of the plan, in its order.
    pub(crate) faults: Vec<Injection>,
    /// Indices of the faults that have started and not ended.
    active: Vec<usize>,
    /// The messages that the network has not collected.
    pub(crate) outbox: Vec<Packet>,
    /// The tasks to wake as soon as the world is not in use.
    pub(crate) wakers: Vec<Waker>,
    pub(crate) violation: Option<Failure>,
    pub(crate) disturbance: Disturbance,
    /// Whether any host has started a thread.
    pub(crate) has_started_thread: bool,
    /// Whether a process has ended while a thread waited for a mutex. That is a disturbance, or a deadlock.
    pub(crate) may_be_disturbed: bool,
    /// Whether the tasks of a process that has ended are being dropped. Their destructors must have no effect.
    pub(crate) is_dropping: bool,
    /// The source of the faults that aim at steps, or `None` if the plan is complete.
    pub(crate) aim: Option<Aim>,
    pub(crate) leader: Leader,
    pub(crate) sync_crashes: Option<SyncCrashes>,
    /// The step of each fault that has been added to the plan.
    pub(crate) aimed: Vec<&'static str>,
}

/// The settings of a simulation that its hosts need.
#[derive(Clone)]
pub(crate) struct Options {
    /// Whether the program must survive a sync that fails.
    pub(crate) syncs_may_fail: bool,
    pub(crate) disk: proofmark_disk::Settings,
    /// The most bytes of a connection that are written and not read.
    pub(crate) socket_buffer: usize,
    /// Whether the only host runs without a driver, so that nothing but its own threads can end a wait.
    pub(crate) is_alone: bool,
    /// The time that a process has to stop.
    pub(crate) grace_ms: u64,
    /// Absolute paths.
    pub(crate) real_files: Vec<PathBuf>,
}

#[derive(Default)]
pub(crate) struct Host {
    /// Whether it has lost power.
    pub(crate) is_crashed: bool,
    pub(crate) disk: Disk,
    /// The time of its latest blocking sync.
    pub(crate) blocking_sync_ms: Option<u64>,
    pub(crate) clock: Clock,
    pub(crate) randomness: Randomness,
    pub(crate) sockets: Sockets,
    /// The number of times that any of its descriptors may have become more ready.
    pub(crate) changes: u64,

    // The other fields belong to the running process.
    pub(crate) pace: Option<Pace>,
    pub(crate) threads: Vec<Thread>,
    pub(crate) descriptors: Table,
    pub(crate) signals: Signals,
    /// The files of [`fs`](crate::fs) that may have a pending write.
    pub(crate) writes: Vec<Arc<Buffered>>,
    /// Whether it has got an error from its disk.
    pub(crate) has_disk_error: bool,
    /// The reason why it has exited.
    pub(crate) exit: Option<String>,
}

/// The numbers of random streams that were drawn in one millisecond.
#[derive(Clone, Copy, Default)]
pub(crate) struct Randomness {
    /// Those of the simulator.
    streams: Draws,
    /// Those of the chances for preemption.
    pub(crate) chances: Draws,
    /// Those of the program's requests to the system, by their lengths. A library that asks only once in the life
    /// of the test program then changes few other answers.
    entropy: (u64, [u64; 17]),
}

/// The time of the latest draw, and the number of earlier ones at that time.
#[derive(Clone, Copy, Default)]
pub(crate) struct Draws(u64, u64);

/// A fault with the indices of its hosts.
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
    /// The state of a fault of disks, by host.
    pub(crate) disks: BTreeMap<usize, FaultState>,
}

thread_local! {
    static WORLD: RefCell<Option<Box<World>>> = const { RefCell::new(None) };
}

/// Calls a function with the world of this thread. The function must not run users' code.
pub(crate) fn with<R>(function: impl FnOnce(&mut World) -> R) -> R {
    try_with(function).expect(OUTSIDE)
}

/// Like [`with`], but returns `None` if this thread has no world, or is using it.
pub(crate) fn try_with<R>(function: impl FnOnce(&mut World) -> R) -> Option<R> {
    let (result, wakers) = peek(|world| (function(world), take(&mut world.wakers)))?;
    // Waking a runtime makes calls that need the world.
    wakers.into_iter().for_each(Waker::wake);
    Some(result)
}

/// Like [`try_with`], for a function that wakes no task. It does not allocate.
pub(crate) fn peek<R>(function: impl FnOnce(&mut World) -> R) -> Option<R> {
    WORLD.try_with(|world| Some(function(world.try_borrow_mut().ok()?.as_mut()?))).ok()?
}

/// Adds a task to those that wait for something, unless it is among them.
pub(crate) fn add_waker(wakers: &mut Vec<Waker>, waker: &Waker) {
    // `will_wake` may miss an equal waker. That costs only a second call, which does not change the run.
    if !wakers.iter().any(|known| known.will_wake(waker)) {
        wakers.push(waker.clone());
    }
}

/// Sets the world of this thread, and returns the former one.
pub(crate) fn replace(world: Option<Box<World>>) -> Option<Box<World>> {
    WORLD.replace(world)
}

/// Calls a function whose code belongs to a host.
pub(crate) fn as_host<R>(host: usize, function: impl FnOnce() -> R) -> R {
    struct Leave;
    impl Drop for Leave {
        fn drop(&mut self) {
            peek(|world| world.set_current(None));
        }
    }
    with(|world| world.set_current(Some(host)));
    let _leave = Leave;
    function()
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

/// Returns the host whose running process is the caller.
pub(crate) fn current_host() -> Option<usize> {
    peek(|world| world.current.filter(|_| !world.is_dropping))?
}

impl World {
    /// Creates the world of this thread, without hosts.
    pub(crate) fn install(shared: Arc<Shared>, options: Options, aim: Option<Aim>, leader: Leader) {
        let world = Self {
            plan: shared.plan(),
            options,
            now_ms: 0,
            delayed_until_ms: 0,
            hosts: Vec::new(),
            servers: 0,
            names: Vec::new(),
            addresses: Vec::new(),
            current: None,
            randomness: Randomness::default(),
            test_lead: Duration::ZERO,
            test_paths: BTreeSet::new(),
            real_logs: BTreeSet::new(),
            shared,
            #[cfg(feature = "crash-points")]
            recorder: None,
            faults: Vec::new(),
            active: Vec::new(),
            outbox: Vec::new(),
            wakers: Vec::new(),
            violation: None,
            disturbance: Disturbance::default(),
            has_started_thread: false,
            may_be_disturbed: false,
            is_dropping: false,
            aim,
            leader,
            sync_crashes: None,
            aimed: Vec::new(),
        };
        replace(Some(Box::new(world)));
    }

    /// Adds the hosts. One whose name is no address gets the next of 192.168.0.0/16.
    pub(crate) fn add_hosts(&mut self, names: &[String], servers: usize) {
        self.servers = servers;
        let given: Vec<_> = names.iter().map(|name| name.parse::<IpAddr>().ok()).collect();
        let private =
            (1..).map(|number| IpAddr::from((Ipv4Addr::new(192, 168, 0, 0).to_bits() + number).to_be_bytes()));
        let mut free = private.filter(|address| !given.contains(&Some(*address)));
        self.addresses = given.iter().filter_map(|address| address.or_else(|| free.next())).collect();
        self.hosts = names.iter().map(|_| Host { disk: Disk::new(self.options.disk), ..Host::default() }).collect();
        self.names = names.to_vec();
        self.shared.names.get_or_init(|| names.to_vec());
        self.inject_from(0);
    }

    /// Prepares the faults of the plan anew from an index on. None of them may have started.
    pub(crate) fn inject_from(&mut self, first: usize) {
        self.faults.truncate(first);
        (first..self.plan.faults.len()).for_each(|index| self.inject(index));
        self.shared.set_plan(&self.plan);
    }

    /// Prepares the fault that has been inserted into the plan at this index.
    pub(crate) fn inject(&mut self, index: usize) {
        let Fault { kind, start_ms, end_ms, amount_ms, ref hosts, ref peers, .. } = self.plan.faults[index];
        let indices = |hosts: &[String]| (0..self.names.len()).filter(|&it| hosts.contains(&self.names[it])).collect();
        let (hosts, peers) = (indices(hosts), indices(peers));
        self.faults[index..].iter_mut().for_each(|later| later.index += 1);
        let disks = BTreeMap::new();
        let injection = Injection { index, kind, start_ms, end_ms, amount_ms, hosts, peers, has_fired: false, disks };
        self.faults.insert(index, injection);
    }

    /// Starts and ends the faults of this millisecond. A fault without duration is active for that millisecond.
    pub(crate) fn update_faults(&mut self) {
        self.chase_leader();
        self.aim_at_leader();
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

    /// Returns all such faults.
    pub(crate) fn server_faults(&self, kind: FaultKind, server: usize) -> impl Iterator<Item = &Injection> {
        let active = self.active.iter().map(|&index| &self.faults[index]);
        active.filter(move |fault| fault.kind == kind && fault.hosts.contains(&server))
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
        if self.options.syncs_may_fail {
            self.aim_at_sync(server);
        }
        self.hosts[server].blocking_sync_ms = Some(self.now_ms);
        let is_next = |it: &Injection| it.kind == FaultKind::Crash && it.start_ms == self.now_ms + 1;
        let crashes = self.faults.iter().any(|fault| is_next(fault) && fault.hosts.contains(&server));
        self.options.syncs_may_fail && crashes && self.rng(server).one_in(2)
    }

    /// Returns the fault of a kind that lasts for the whole run, if the plan has it.
    pub(crate) fn lasting_fault(&mut self, kind: FaultKind) -> Option<&mut Injection> {
        self.faults.iter_mut().find(|fault| fault.kind == kind)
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
        let count = self.hosts[host].randomness.streams.count(self.now_ms);
        Rng::of(self.plan.seed, &[host as u64, self.now_ms, count])
    }

    /// Returns a new stream for a request of the running code for some random bytes.
    pub(crate) fn entropy(&mut self, length: usize) -> Rng {
        let randomness = self.current.map_or(&mut self.randomness, |host| &mut self.hosts[host].randomness);
        let (time_ms, counts) = &mut randomness.entropy;
        if std::mem::replace(time_ms, self.now_ms) != self.now_ms {
            counts.fill(0);
        }
        let class = length % counts.len();
        counts[class] += 1;
        Rng::of(self.plan.seed, &[self.current.unwrap_or(usize::MAX) as u64, self.now_ms, counts[class], class as u64])
    }

    /// Appends an event, and returns its index.
    pub(crate) fn record(&mut self, host: impl Into<Option<usize>>, kind: EventKind) -> usize {
        let mut events = self.shared.events();
        events.push(Event { time_ms: self.now_ms, host: host.into(), kind });
        events.len() - 1
    }

    fn set_current(&mut self, host: Option<usize>) {
        self.current = host;
        self.shared.set_host(host);
    }
}

impl Draws {
    /// Counts a draw, and returns a number that no earlier one in this millisecond has got.
    pub(crate) fn count(&mut self, now_ms: u64) -> u64 {
        *self = Self(now_ms, if self.0 == now_ms { self.1 + 1 } else { 0 });
        self.1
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
                       server or client, and with the hooks also in its threads";
