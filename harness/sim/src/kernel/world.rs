//! The state of a run that sockets and files can reach. Each run has a thread of its own, which lends the state to the
//! [threads](super::threads) of its hosts.

use super::clock::{self, Clock};
use super::event::EventKind;
use super::failure::Failure;
use super::fs::Buffered;
use super::fs::call::{Device, DiskObserver};
use super::fs::disk::Disk;
use super::guard;
use super::network::Packet;
use super::process::{Pace, idle};
use super::random::Randomness;
use super::roster::Roster;
use super::shared::Shared;
use super::signals::Signals;
use super::socket::{Sockets, Stack};
use super::system::{Memory, Table};
use super::threads::{Thread, Threading};
use crate::faults::aiming::Aiming;
use crate::faults::schedule::{Change, Schedule};
use proofmark_scenario::Rng;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::mem::take;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering, compiler_fence};
use std::task::Waker;
use std::time::Duration;

/// The parts of a run. Its methods are the operations that need several of them.
pub(crate) struct World {
    pub(crate) options: Options,
    pub(crate) now_ms: u64,
    pub(crate) shared: Arc<Shared>,

    /// The servers, and then the clients.
    pub(crate) hosts: Vec<Host>,
    pub(crate) roster: Roster,
    pub(crate) test: TestCode,
    /// The messages that the network has not collected.
    pub(super) outbox: Vec<Packet>,
    /// The real files that hosts have written to, although `real_files` does not name them.
    pub(crate) real_logs: BTreeSet<PathBuf>,

    pub(crate) faults: Schedule,
    pub(crate) aiming: Aiming,
    pub(crate) disk_observer: Option<Box<dyn DiskObserver>>,

    /// The host whose code runs.
    pub(super) current: Option<usize>,
    /// Whether the tasks of a process that has ended are being dropped. Their destructors must have no effect.
    pub(crate) is_dropping: bool,
    /// The tasks to wake as soon as the world is not in use.
    pub(crate) wakers: Vec<Waker>,
    pub(crate) threading: Threading,
    pub(super) memory: Memory,
}

/// The state of the test's own code: its setup and its checks.
#[derive(Default)]
pub(crate) struct TestCode {
    randomness: Randomness,
    /// The real time for which it has waited. Its clocks are ahead by this.
    pub(super) lead: Duration,
    /// The real paths that it has changed.
    pub(super) paths: BTreeSet<PathBuf>,
    /// The first violation that has been reported, until the driver takes it.
    pub(crate) violation: Option<Failure>,
}

/// The settings of a simulation that its hosts need.
#[derive(Clone)]
pub(crate) struct Options {
    /// Whether the program must survive a sync that fails.
    pub(crate) syncs_may_fail: bool,
    pub(crate) disk: proofmark_scenario::disk::Settings,
    /// The most bytes of a connection that are written and not read.
    pub(crate) socket_buffer: usize,
    /// The possible latencies of a sync without faults.
    pub(crate) sync_ms: Range<u64>,
    /// The time that a process has to stop.
    pub(crate) grace_ms: u64,
    /// Whether idle hosts run too, whatever the plan says.
    pub(crate) needs_every_tick: bool,
    /// The bytes by which the hosts of a run may let the program grow.
    pub(crate) max_memory: Option<u64>,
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
    /// Its ID, unless it has that of the test program.
    pub(crate) process_id: Option<i32>,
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

thread_local! {
    static WORLD: RefCell<Option<Box<World>>> = const { RefCell::new(None) };
    /// Whether this thread has used the world. It is atomic since a signal handler reads it.
    static IS_USED: AtomicBool = const { AtomicBool::new(false) };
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
    note_use();
    WORLD.try_with(|world| Some(function(world.try_borrow_mut().ok()?.as_mut()?))).ok()?
}

fn note_use() {
    IS_USED.with(|is_used| is_used.store(true, Ordering::Relaxed));
    compiler_fence(Ordering::SeqCst);
}

/// Returns whether this thread has begun to use the world since the previous call.
pub(super) fn take_use() -> bool {
    IS_USED.with(|is_used| is_used.swap(false, Ordering::Relaxed))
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
/// their violations and their file operations are ignored.
pub(crate) fn drop_tasks(function: impl FnOnce()) {
    let earlier = with(|world| {
        world.is_dropping = true;
        world.test.violation.take()
    });
    guard::ignore_panics(function);
    with(|world| (world.is_dropping, world.test.violation) = (false, earlier));
}

/// Returns the host whose running process is the caller.
pub(crate) fn current_host() -> Option<usize> {
    peek(|world| if world.is_dropping { None } else { world.current })?
}

impl World {
    /// Creates the world of this thread, without hosts.
    pub(crate) fn install(shared: Arc<Shared>, options: Options, aiming: Aiming) {
        let world = Self {
            faults: Schedule::new(Arc::clone(&shared.plan)),
            aiming,
            disk_observer: None,
            options,
            now_ms: 0,
            shared,
            hosts: Vec::new(),
            roster: Roster::default(),
            test: TestCode::default(),
            outbox: Vec::new(),
            real_logs: BTreeSet::new(),
            current: None,
            is_dropping: false,
            wakers: Vec::new(),
            threading: Threading::default(),
            memory: Memory::default(),
        };
        replace(Some(Box::new(world)));
    }

    pub(crate) fn add_hosts(&mut self, names: &[String], servers: usize) {
        self.hosts = names.iter().map(|_| Host { disk: Disk::new(self.options.disk), ..Host::default() }).collect();
        self.roster = Roster::new(names, servers);
        self.faults.set_hosts(names, servers);
        self.shared.names.get_or_init(|| names.to_vec());
    }

    /// Lends the parts that the calls of sockets need.
    pub(crate) fn stack(&mut self) -> Stack<'_> {
        Stack {
            hosts: &mut self.hosts,
            roster: &self.roster,
            faults: &mut self.faults,
            outbox: &mut self.outbox,
            wakers: &mut self.wakers,
            shared: &self.shared,
            now_ms: self.now_ms,
            buffer_bytes: self.options.socket_buffer,
        }
    }

    /// Lends the parts that the calls of one host's disk need.
    pub(crate) fn device(&mut self, host: usize) -> Device<'_> {
        Device {
            host,
            state: &mut self.hosts[host],
            faults: &mut self.faults,
            sync_crashes: self.aiming.sync_crashes.as_mut(),
            observer: self.disk_observer.as_deref_mut(),
            shared: &self.shared,
            now_ms: self.now_ms,
        }
    }

    /// Aims the faults of the next millisecond, and starts and ends those of this one.
    pub(crate) fn update_faults(&mut self) {
        self.aiming.leader.chase(&mut self.faults, self.now_ms);
        self.aiming.leader.aim(&mut self.faults, self.now_ms);
        for change in self.faults.advance(self.now_ms) {
            match change {
                Change::Starts(fault) => self.record(None, EventKind::FaultStarts(fault)),
                Change::Ends(fault) => self.record(None, EventKind::FaultEnds(fault)),
            };
        }
    }

    /// Records a step that the program has named, and sometimes aims a fault at it.
    pub(crate) fn reach(&mut self, host: usize, step: &'static str) {
        self.record(host, EventKind::Step(step));
        let has_synced = self.hosts[host].blocking_sync_ms == Some(self.now_ms);
        self.aiming.aim_at_step(&mut self.faults, step, host, self.now_ms, has_synced);
    }

    /// Sometimes adds a crash that interrupts the sync which a host is beginning.
    pub(super) fn aim_at_sync(&mut self, host: usize) {
        let Some(crashes) = &mut self.aiming.sync_crashes else { return };
        // A replay would let the crash interrupt a sync that has already succeeded.
        let has_synced = self.hosts[host].blocking_sync_ms == Some(self.now_ms);
        if !has_synced && !self.hosts[host].disk.is_synced() {
            crashes.aim(&mut self.faults, host, self.now_ms);
        }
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
        let crashes = self.faults.crashes_at(server, self.now_ms + 1);
        self.options.syncs_may_fail && crashes && self.rng(server).one_in(2)
    }

    /// Returns the true time that a host has reached.
    pub(crate) fn reached_ms(&self, host: usize) -> u64 {
        self.hosts[host].clock.reached_ms(self.now_ms)
    }

    /// Returns the time that a host's monotonic clock has measured since the start of the run.
    pub(crate) fn clock_ms(&self, host: usize) -> u64 {
        self.hosts[host].clock.elapsed_ms(self.now_ms)
    }

    /// Reads a clock of a host, or else that of the test.
    pub(super) fn read_clock(&mut self, host: Option<usize>, is_wall_clock: bool) -> Duration {
        match host {
            Some(host) if is_wall_clock => self.hosts[host].clock.read_wall(self.now_ms, &self.faults, host),
            Some(host) => {
                let is_distinct = self.faults.plan.distinct_instants && !idle::is_probing(self, host);
                self.hosts[host].clock.read_monotonic(self.now_ms, &self.faults, is_distinct)
            }
            None => {
                let start = if is_wall_clock { clock::START } else { clock::UPTIME };
                start + Duration::from_millis(self.now_ms) + self.test.lead
            }
        }
    }

    /// Returns a new random stream. It does not depend on other hosts, nor on earlier milliseconds.
    pub(crate) fn rng(&mut self, host: usize) -> Rng {
        self.hosts[host].randomness.stream(self.faults.plan.seed, host, self.now_ms)
    }

    /// Returns a new stream for a request of the running code for some random bytes.
    pub(crate) fn entropy(&mut self, length: usize) -> Rng {
        let randomness = self.current.map_or(&mut self.test.randomness, |host| &mut self.hosts[host].randomness);
        randomness.entropy(self.faults.plan.seed, self.current, self.now_ms, length)
    }

    /// Appends an event, and returns its index.
    pub(crate) fn record(&mut self, host: impl Into<Option<usize>>, kind: EventKind) -> usize {
        self.shared.record(self.now_ms, host.into(), kind)
    }

    fn set_current(&mut self, host: Option<usize>) {
        self.current = host;
        self.shared.set_host(host);
    }
}

const OUTSIDE: &str = "the sockets, files and functions of proofmark-sim work only in the tasks of a simulated \
                       server or client, and with the hooks also in its threads";
