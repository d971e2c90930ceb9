//! Runs the code as the only host of a simulation. Each run has a new thread, so no thread-local state survives a crash.
//!
//! The host has no runtime but the user's, and time passes only while all its threads wait.

use super::Options;
use super::failure::Crash;
use super::recorder::{Log, Recorder, RecorderOptions};
use super::timers::{Activity, Pause};
use crate::campaign::simulation::Simulation;
use crate::faults::aiming::Aiming;
use crate::kernel::fence::TestFence;
use crate::kernel::fs::call::DiskObserver;
use crate::kernel::fs::disk::Disk;
use crate::kernel::guard::{self, Disturbed};
use crate::kernel::shared::{Death, DeathCause, Shared};
use crate::kernel::threads::overtaking;
use crate::kernel::threads::polling::Polling;
use crate::kernel::world::{self, World};
use crate::kernel::{fs, process, system, threads};
use proofmark_base::lock;
use proofmark_check::AnyState;
use proofmark_engine::internal::link::{
    Ended, Fatal, FatalKind, Incarnation, RecoveringLink, Simulator, Stage, Symptom,
};
use proofmark_hooks::Fence;
use proofmark_scenario::Plan;
use std::any::Any;
use std::panic::{self, AssertUnwindSafe};
use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, OnceLock, mpsc};
use std::{mem, thread};

/// The source of hosts for one test.
pub(super) struct Hosts {
    options: world::Options,
    seed: u64,
    /// The first thing that the code has done and that cannot be simulated.
    pub(super) escape: OnceLock<String>,
    /// The first real file to which the writes of the code were discarded.
    pub(super) discarded: OnceLock<PathBuf>,
    pub(super) polling: Arc<Polling>,
}

/// An incarnation with its surroundings.
#[derive(Clone)]
pub(super) struct Trial {
    pub(super) incarnation: Incarnation,
    /// `None` for an empty disk.
    pub(super) disk: Option<Arc<Disk>>,
    /// The crash that has left the disk.
    pub(super) origin: Option<Crash>,
    pub(super) boot: Boot,
    pub(super) options: RecorderOptions,
}

/// The clocks and the identity with which a process starts.
#[derive(Clone, Copy, Default)]
pub(super) struct Boot {
    pub(super) clock_ms: u64,
    /// The time by which the wall clock has been set back.
    pub(super) set_back_ms: u64,
    /// `None` for the ID of the test program.
    pub(super) process_id: Option<i32>,
}

/// A trial that has ended or hangs.
pub(super) struct Recording {
    pub(super) trial: Trial,
    pub(super) log: Log,
    pub(super) ended: Ended,
}

impl Boot {
    /// Returns the start that follows a crash at this time.
    pub(super) fn after_crash(self, clock_ms: u64) -> Self {
        Self { clock_ms: clock_ms + DOWNTIME_MS, process_id: self.process_id.map(|id| id + 1), ..self }
    }

    /// Sets the wall clock to a time before the creation of the code.
    pub(super) fn set_clock_back(&mut self) {
        self.set_back_ms = self.clock_ms + BEFORE_CREATION_MS;
    }
}

impl Hosts {
    pub(super) fn new(options: &Options, seed: u64) -> Self {
        let simulation = Simulation::new(|_| {})
            .durability(options.durability)
            .atomic_sectors(options.atomic_sectors)
            .real_files(&options.real_files);
        Self {
            options: world::Options { sync_ms: 0..1, max_memory: Some(options.max_run_memory), ..simulation.options() },
            seed,
            escape: OnceLock::new(),
            discarded: OnceLock::new(),
            polling: Arc::default(),
        }
    }

    /// Returns hosts for the same test, with the disk that these options describe.
    pub(super) fn with_disk(&self, options: &Options) -> Self {
        Self { polling: Arc::clone(&self.polling), ..Self::new(options, self.seed) }
    }

    /// Protects the real files from the threads to which the code may pass work.
    pub(super) fn fence(&self) -> TestFence {
        TestFence::new(&self.options.real_files)
    }

    pub(super) fn are_available() -> bool {
        proofmark_hooks::IS_AVAILABLE
    }

    /// Runs a trial. The result means nothing if [`escape`](Self::escape) is set afterwards.
    ///
    /// # Panics
    /// If anything but the code panics.
    pub(super) fn record(self: &Arc<Self>, link: &Arc<RecoveringLink>, trial: &Trial) -> Recording {
        self.record_within(u64::MAX, link, trial)
    }

    /// Like [`record`](Self::record), but takes no further snapshots once the process has grown beyond a size.
    pub(super) fn record_within(
        self: &Arc<Self>,
        max_memory: u64,
        link: &Arc<RecoveringLink>,
        trial: &Trial,
    ) -> Recording {
        let disturbance = |(_, is_disturbed): &(_, bool)| if *is_disturbed { Disturbed::Yes } else { Disturbed::No };
        let (recording, is_disturbed) = guard::undisturbed(|| self.attempt(max_memory, link, trial), disturbance);
        if is_disturbed {
            _ = self.escape.set(DISTURBED.to_owned());
        }
        recording
    }

    /// Runs a trial, and also returns whether a thread outside of the host has decided its order.
    fn attempt(self: &Arc<Self>, max_memory: u64, link: &Arc<RecoveringLink>, trial: &Trial) -> (Recording, bool) {
        let shared = shared(trial.incarnation.seed);
        let log = Arc::default();
        let work = {
            let recorder = Recorder::new(Arc::clone(&log), trial.options, max_memory);
            let hosts = Arc::clone(self);
            let shared = Arc::clone(&shared);
            let link = Arc::clone(link);
            let trial = trial.clone();
            move || {
                hosts.install(shared, recorder, trial.disk.as_deref(), trial.boot);
                run_as_host(|| link.run(&trial.incarnation, &*hosts))
            }
        };

        let timeout = link.link().options().step_timeout;
        let result = guard::watch(timeout.saturating_mul(2), &shared, work);
        self.note_escape(&shared);
        let mut log: Log = mem::take(&mut *lock(&log));
        log.has_read_process_id = shared.has_read_process_id.load(Ordering::Relaxed);
        let last_stage = log.stages.len().saturating_sub(1);

        let (mut ended, is_disturbed) = if let Ok((ended, is_disturbed)) = result {
            (ended.unwrap_or_else(|text| panic!("outside the code under test: {text}")), is_disturbed)
        } else if let Some(death) = shared.death.get() {
            (end_by_death(&mut log, death), false)
        } else {
            self.note_hang();
            let mut hung = Ended::default();
            hung.symptom = Some((last_stage, Symptom::hang(timeout)));
            (hung, false)
        };
        // That panic is likelier to be the cause than what the main thread has seen of it.
        if let Some((stage, message)) = log.panics_of_threads.iter().find(|(_, text)| !link.link().accepts_panic(text))
        {
            ended.symptom = Some((*stage, Symptom::panic(message.clone())));
        }
        (Recording { trial: trial.clone(), log, ended }, is_disturbed)
    }

    /// Gives this thread a world with one host.
    fn install(&self, shared: Arc<Shared>, recorder: Recorder, disk: Option<&Disk>, boot: Boot) {
        fastrand::seed(shared.plan().seed);
        World::install(shared, self.options.clone(), Aiming::default());
        world::with(|world| {
            world.add_hosts(&[NAME.to_owned()], 1);
            world.roster.is_standalone = true;
            world.now_ms = boot.clock_ms;
            world.threading.polling = Some(Arc::clone(&self.polling));
            world.disk_observer = Some(Box::new(recorder));

            let host = &mut world.hosts[HOST];
            if let Some(disk) = disk {
                host.disk = disk.fork();
            }
            // The name of a new directory needs a sync of its parent.
            host.disk.syncs_origins = false;
            host.clock.set_back_ms = boot.set_back_ms;
            host.process_id = boot.process_id;
            if let Some(id) = boot.process_id {
                // This fails only if the real machine has no `/proc` either.
                _ = host.disk.add_process(id);
            }
        });
        system::enter();
    }

    /// Takes the blame for a hang if another thread could have run.
    pub(super) fn note_hang(&self) {
        if self.polling.is_starving.load(Ordering::Relaxed) {
            _ = self.escape.set(STARVING.to_owned());
        }
    }

    fn note_escape(&self, shared: &Shared) {
        if let Some(escape) = Fence::refusal().or_else(|| shared.escape.get().map(|cause| cause.text().to_owned())) {
            _ = self.escape.set(escape);
        }
        if let Some(path) = shared.discarded.get() {
            _ = self.discarded.set(path.clone());
        }
    }
}

impl Simulator for Hosts {
    /// Ignores the panics of the code's threads. The search reports them when it repeats the run.
    fn run(&self, run: &mut (dyn FnMut() + Send), on_death: &dyn Fn(Fatal)) {
        let shared = shared(self.seed);
        let (sender, ended) = mpsc::channel();
        let wake = sender.clone();
        _ = shared.on_death.set(Box::new(move || _ = wake.send(())));
        let work = AssertUnwindSafe(|| {
            let recorder = Recorder::new(Arc::new(Mutex::default()), RecorderOptions::default(), u64::MAX);
            self.install(Arc::clone(&shared), recorder, None, Boot::default());
            run_as_host(run);
        });
        let work = move || {
            let result = panic::catch_unwind(work);
            _ = sender.send(());
            result.unwrap_or_else(|panic| panic::resume_unwind(panic));
        };

        thread::scope(|scope| {
            guard::new_thread().spawn_scoped(scope, work).expect("cannot start a thread");
            _ = ended.recv();
            self.note_escape(&shared);
            if let Some(death) = shared.death.get() {
                on_death(fatal(death));
            }
        });
    }

    fn allow(&self, stage: usize, states: Option<Arc<[AnyState]>>) {
        with_recorder(|recorder| recorder.allow(stage, states));
    }

    fn begin(&self, stage: Stage) {
        note_panic_of_thread();
        let is_idle = matches!(stage, Stage::Agree);
        let lets_threads_run = world::with(|world| {
            let clock_ms = world.clock_ms(HOST);
            if let Some(recorder) = world.disk_observer.as_deref_mut().map(as_recorder) {
                let stages = recorder.begin_stage(stage, &mut world.hosts[HOST].disk, clock_ms);
                world.shared.heartbeat.beat(stages as u64);
            }
            world.threading.polls = 0;
            // Work in the background, such as a compaction, sometimes keeps up and sometimes falls behind.
            is_idle && world.rng(HOST).one_in(2)
        });
        let catches_up = is_idle && with_recorder(|recorder| recorder.has_overtaken_by_action()) && overtaking::end();
        if lets_threads_run || catches_up {
            with_recorder(|recorder| recorder.is_in_background = true);
            fs::complete_writes(HOST);
            threads::run_until_blocked(HOST);
            with_recorder(|recorder| recorder.is_in_background = false);
        }
    }

    fn set_background(&self, is_in_background: bool) {
        with_recorder(|recorder| recorder.is_in_background = is_in_background);
    }

    fn sleep(&self, has_tasks: bool) -> bool {
        let (clock_ms, stamp, turns) =
            world::with(|world| (world.clock_ms(HOST), world.hosts[HOST].disk.stamp(), world.threading.turns));
        let next = with_recorder(|recorder| {
            let now = Activity { clock_ms, stamp, calls: recorder.calls(), turns };
            recorder.pause.get_or_insert_with(|| Pause::new(now, has_tasks)).next_sleep(now)
        });
        let Some(time) = next else { return false };
        threads::sleep(HOST, time);
        true
    }

    fn has_failed(&self) -> bool {
        with_recorder(|recorder| recorder.has_failed)
    }
}

/// Calls a function as the main thread of the host, and then ends the host's process. Also returns whether a thread
/// outside of the host has decided its order.
fn run_as_host<R>(function: impl FnOnce() -> R) -> (R, bool) {
    guard::install_hook();
    let result = world::as_host(HOST, function);

    note_panic_of_thread();
    let is_disturbed = world::with(|world| {
        let mut observer = world.disk_observer.take().expect("the host has a recorder");
        let clock_ms = world.clock_ms(HOST);
        observer.end_process(&mut world.hosts[HOST].disk, clock_ms);
        world.hosts[HOST].exit = Some("the code was dropped".to_owned());
        world.threading.disturbance.load(Ordering::Relaxed)
    });

    overtaking::end();
    process::finish(HOST, || {});
    // The thread-local values of the code are dropped last.
    world::with(|world| world.is_dropping = true);
    (result, is_disturbed)
}

/// Returns the result of an incarnation that has aborted or exited. After a failed call, that is merely a crash.
fn end_by_death(log: &mut Log, death: &Death) -> Ended {
    log.has_died = true;
    let mut ended = Ended::default();
    ended.allowed = mem::take(&mut log.allowed);
    ended.allowed.truncate(log.stages.len());
    let has_fault = log.has_slow_call || log.calls.iter().any(|call| call.fault.is_some());
    if death.cause == DeathCause::OutOfMemory || !has_fault {
        ended.symptom = Some((log.stages.len().saturating_sub(1), Symptom::fatal(fatal(death))));
    }
    ended
}

fn fatal(death: &Death) -> Fatal {
    let kind = match death.cause {
        DeathCause::Abort | DeathCause::Assertion(_) => FatalKind::Abort,
        DeathCause::Exit(_) => FatalKind::Exit,
        DeathCause::OutOfMemory => FatalKind::OutOfMemory,
    };
    Fatal { kind, message: death.details().join("\n"), place: None }
}

/// Passes the panic of a thread that the code has started to the recorder. The driver sees only those of its own.
fn note_panic_of_thread() {
    if let Some((_, failure)) = guard::replace_panic(None) {
        with_recorder(|recorder| recorder.note_panic(format!("A thread{}", failure.explanation[0])));
    }
}

fn with_recorder<R>(function: impl FnOnce(&mut Recorder) -> R) -> R {
    world::with(|world| function(as_recorder(world.disk_observer.as_deref_mut().expect("the host has a recorder"))))
}

fn as_recorder(observer: &mut dyn DiskObserver) -> &mut Recorder {
    <dyn Any>::downcast_mut(observer).expect("the observer is a recorder")
}

fn shared(seed: u64) -> Arc<Shared> {
    let mut plan = Plan::new(seed, 0, Vec::new());
    plan.distinct_instants = true;
    Arc::new(Shared::new(plan))
}

const HOST: usize = 0;
/// Time between a crash and the next start.
pub(super) const DOWNTIME_MS: u64 = 1_000;
/// Time before `create` to which the wall clock is set back. Correct code may wait until the clock has caught up, so
/// this time is short.
const BEFORE_CREATION_MS: u64 = 10_000;
const STARVING: &str = "a thread of the code polls while another is ready to run. It cannot be interrupted, since it \
                        holds a pthread lock or the test has an allocator of its own. Let the loop sleep or yield.";
const NAME: &str = "the code";
const DISTURBED: &str = "the code waits for a thread that it has not started, such as one of a global pool. Let each \
                         instance start its own threads.";
