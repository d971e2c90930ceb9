//! Runs plans side by side, each on a thread and a cluster of its own.

use super::capacity::{Capacity, Sample};
use super::processors::Usage;
use crate::error::Error;
use crate::run::{Run, SecondChance, Watch};
use proofmark_base::limits::processors;
use proofmark_history::Limits;
use proofmark_scenario::Plan;
use rustix::process::{Resource, getrlimit, setrlimit};
use std::num::NonZero;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, OnceLock};
use std::thread::{self, Scope, ScopedJoinHandle};
use std::time::{Duration, Instant};
use std::{env, panic};

/// The number of clusters that may run at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Jobs {
    /// This many.
    Fixed(NonZero<usize>),
    /// As many as the machine has room for.
    Auto,
}

/// The program around a campaign.
pub trait Executor: Watch + Sync {
    /// Runs a plan, and makes all checks.
    ///
    /// # Errors
    /// As [`Test::run`](crate::Test::run).
    fn run(&self, plan: &Plan, watch: &dyn Watch) -> Result<Run, Error>;

    /// Returns the bytes of memory that are available, if that is known.
    fn free_memory(&self) -> Option<u64> {
        None
    }
}

/// The runs in progress. Dropping it cancels them.
pub(super) struct Pool<'scope, 'env> {
    scope: &'scope Scope<'scope, 'env>,
    executor: &'env dyn Executor,
    jobs: Jobs,
    running: Vec<Running<'scope>>,
    capacity: Capacity,
    /// The shortest time in which a cluster has started.
    quickest_start: Duration,
    created: Instant,
    /// The latest reading of the processors, and its time since `created`.
    usage: (Usage, Duration),
    /// The moment since which all clusters have waited for a second chance.
    all_stalled_since: Option<Instant>,
}

/// A run that has ended.
pub(super) struct Finished {
    pub(super) result: Result<Run, Error>,
    pub(super) job: Arc<Job>,
    pub(super) time: Duration,
    /// The greatest number of clusters during the run, including its own.
    pub(super) clusters: usize,
}

/// The state that a run shares with its campaign.
pub(super) struct Job {
    /// Its name in messages.
    pub(super) label: String,
    pub(super) plan: Plan,
    created: Instant,
    faults_start: OnceLock<Instant>,
    must_end_faults: AtomicBool,
    /// Whether the run has seen `must_end_faults`.
    was_cut: AtomicBool,
    is_cancelled: AtomicBool,
    /// The rule whose limit the cluster has missed first, and the final answer to that.
    missed_rule: OnceLock<&'static str>,
    second_chance: OnceLock<SecondChance>,
}

struct Running<'scope> {
    job: Arc<Job>,
    thread: ScopedJoinHandle<'scope, (Result<Run, Error>, Duration)>,
    /// Number of other clusters at its start.
    predecessors: usize,
    /// See [`Finished::clusters`].
    clusters: usize,
}

struct JobWatch<'a> {
    job: Arc<Job>,
    executor: &'a dyn Executor,
    is_parallel: bool,
}

impl Jobs {
    /// One cluster at a time.
    pub const ONE: Self = Self::Fixed(NonZero::<usize>::MIN);
}

impl<'scope, 'env> Pool<'scope, 'env> {
    pub(super) fn new(scope: &'scope Scope<'scope, 'env>, executor: &'env dyn Executor, jobs: Jobs) -> Self {
        let mut capacity = Capacity::new(processors(), Sample::default());
        if jobs != Jobs::ONE {
            capacity.limit((raise_file_limit() / FILES_PER_CLUSTER) as usize);
        }
        let usage = (Usage::read(Duration::ZERO), Duration::ZERO);
        Self {
            scope,
            executor,
            jobs,
            running: Vec::new(),
            capacity,
            quickest_start: Duration::MAX,
            created: Instant::now(),
            usage,
            all_stalled_since: None,
        }
    }

    pub(super) fn jobs(&self) -> impl ExactSizeIterator<Item = &Job> {
        self.running.iter().map(|running| &*running.job)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.running.is_empty()
    }

    /// Returns whether another run may start. An empty pool always has room.
    pub(super) fn has_room(&self) -> bool {
        let starting = self.jobs().filter(|job| job.time_since_faults_began().is_none()).count();
        match self.jobs {
            Jobs::Fixed(count) => self.running.len() < count.get(),
            Jobs::Auto => self.capacity.has_room(self.running.len(), starting) && !self.has_slow_start(),
        }
    }

    /// Returns whether a running cluster was slow to start, beside no more clusters than run now. That reveals limits
    /// which no counter shows, such as a slow disk or the quota of a virtual machine.
    fn has_slow_start(&self) -> bool {
        let limit = self.quickest_start.saturating_mul(SLOW_START_FACTOR).max(MIN_SLOW_START);
        // The first start may have met cold caches.
        let mut later = self.running.iter().filter(|running| (1..=self.running.len()).contains(&running.predecessors));
        later.any(|running| running.job.time_to_start().unwrap_or_else(|| running.job.created.elapsed()) > limit)
    }

    /// Returns whether a stalled cluster needs the machine for itself.
    pub(super) fn is_reserved(&self) -> bool {
        self.jobs().any(|job| job.missed_rule.get().is_some() && job.second_chance() != SecondChance::Denied)
    }

    /// Returns the stalled job whose second chance begins now, since it is alone.
    ///
    /// Several stalled clusters first share the machine, so that those drop out which are only slow. If none does within
    /// the limit, only the oldest stays.
    pub(super) fn grant_second_chance(&mut self, limit: Duration) -> Option<&Job> {
        if self.is_empty() || !self.jobs().all(Job::awaits_second_chance) {
            self.all_stalled_since = None;
            return None;
        }

        let (oldest, others) = self.running.split_first()?;
        if oldest.clusters == 1 {
            oldest.job.answer(SecondChance::Denied);
        } else if others.is_empty() {
            oldest.job.answer(SecondChance::Granted);
            return Some(&oldest.job);
        } else if self.all_stalled_since.get_or_insert_with(Instant::now).elapsed() >= limit {
            for running in others {
                running.job.answer(SecondChance::Denied);
            }
        }
        None
    }

    pub(super) fn deny_second_chances_for(&self, rule: &str) {
        for job in self.jobs().filter(|job| job.missed_rule.get() == Some(&rule)) {
            job.answer(SecondChance::Denied);
        }
    }

    pub(super) fn deny_second_chances(&self) {
        self.jobs().for_each(|job| job.answer(SecondChance::Denied));
    }

    /// Keeps [`Jobs::Auto`] below a number of clusters that seems to have been too high.
    pub(super) fn back_off(&mut self, clusters: usize) {
        self.capacity.limit(clusters * 3 / 4);
    }

    pub(super) fn start(&mut self, label: String, plan: Plan) {
        if self.is_empty() {
            self.measure();
        }

        let job = Arc::new(Job {
            label,
            plan,
            created: Instant::now(),
            faults_start: OnceLock::new(),
            must_end_faults: AtomicBool::new(false),
            was_cut: AtomicBool::new(false),
            is_cancelled: AtomicBool::new(false),
            missed_rule: OnceLock::new(),
            second_chance: OnceLock::new(),
        });
        let watch = JobWatch { job: job.clone(), executor: self.executor, is_parallel: self.jobs != Jobs::ONE };
        let thread = self.scope.spawn(move || {
            let started = Instant::now();
            (watch.executor.run(&watch.job.plan, &watch), started.elapsed())
        });
        self.running.push(Running { job, thread, predecessors: self.running.len(), clusters: 0 });

        let clusters = self.running.len();
        for running in &mut self.running {
            running.clusters = running.clusters.max(clusters);
        }
    }

    /// Returns a run that has ended, or else waits for a moment.
    pub(super) fn poll(&mut self) -> Option<Finished> {
        let Some(index) = self.running.iter().position(|running| running.thread.is_finished()) else {
            thread::sleep(POLL_INTERVAL);
            if self.usage.1 + SAMPLE_INTERVAL <= self.created.elapsed() {
                self.measure();
            }
            return None;
        };
        let Running { job, thread, clusters, .. } = self.running.remove(index);
        let (result, time) = thread.join().unwrap_or_else(|panic| panic::resume_unwind(panic));
        Some(Finished { result, job, time, clusters })
    }

    fn measure(&mut self) {
        if self.jobs != Jobs::Auto {
            return;
        }
        self.quickest_start = self.jobs().filter_map(Job::time_to_start).fold(self.quickest_start, Duration::min);

        let now = self.created.elapsed();
        let (earlier, then) = std::mem::replace(&mut self.usage, (Usage::read(now), now));
        let disk = rustix::fs::statvfs(env::temp_dir()).ok().filter(|disk| disk.f_blocks > 0);
        let sample = Sample {
            clusters: self.running.len(),
            load: self.usage.0.load_since(&earlier),
            free_memory: self.executor.free_memory(),
            free_disk: disk.map(|disk| disk.f_bavail.saturating_mul(disk.f_frsize)),
        };
        self.capacity.add(sample, now.saturating_sub(then));
    }
}

impl Drop for Pool<'_, '_> {
    fn drop(&mut self) {
        self.jobs().for_each(Job::cancel);
    }
}

impl Job {
    /// Returns `None` until the cluster has started.
    pub(super) fn time_since_faults_began(&self) -> Option<Duration> {
        self.faults_start.get().map(Instant::elapsed)
    }

    fn time_to_start(&self) -> Option<Duration> {
        Some(self.faults_start.get()?.duration_since(self.created))
    }

    /// Has the run skip the rest of its plan.
    pub(super) fn end_faults(&self) {
        self.must_end_faults.store(true, Relaxed);
    }

    /// Returns whether [`end_faults`](Self::end_faults) came before the end of the plan.
    pub(super) fn was_cut(&self) -> bool {
        self.was_cut.load(Relaxed)
    }

    fn second_chance(&self) -> SecondChance {
        self.second_chance.get().copied().unwrap_or(SecondChance::Pending)
    }

    fn awaits_second_chance(&self) -> bool {
        self.missed_rule.get().is_some() && self.second_chance() == SecondChance::Pending
    }

    fn answer(&self, chance: SecondChance) {
        self.second_chance.get_or_init(|| chance);
    }

    /// Interrupts the run.
    pub(super) fn cancel(&self) {
        self.is_cancelled.store(true, Relaxed);
    }

    pub(super) fn is_cancelled(&self) -> bool {
        self.is_cancelled.load(Relaxed)
    }
}

impl Watch for JobWatch<'_> {
    fn is_interrupted(&self) -> bool {
        self.job.is_cancelled() || self.executor.is_interrupted()
    }

    fn progress(&self, text: &str) {
        if !self.is_parallel {
            self.executor.progress(text);
        } else if self.job.faults_start.get().is_none() && !self.is_interrupted() {
            // The faults of several clusters would be unreadable, but the start may need the user's attention.
            let first_line = text.lines().next().unwrap_or_default();
            self.executor.progress(&format!("{}: {first_line}", self.job.label));
        }
    }

    fn checking(&self, limits: &Limits) {
        self.executor.checking(limits);
    }

    fn faults_begin(&self) {
        self.job.faults_start.get_or_init(Instant::now);
    }

    fn must_end_faults(&self) -> bool {
        let must_end = self.job.must_end_faults.load(Relaxed);
        self.job.was_cut.fetch_or(must_end, Relaxed);
        must_end
    }

    fn ask_for_second_chance(&self, rule: &'static str) -> SecondChance {
        let chance = self.job.second_chance();
        let is_news = self.job.missed_rule.set(rule).is_ok();
        if is_news && self.is_parallel && chance == SecondChance::Pending {
            self.executor.progress(&format!("{}: it missed the limit of `{rule}`", self.job.label));
        }
        chance
    }

    fn note_late_recovery(&self) {
        self.job.answer(SecondChance::Denied);
        self.executor.progress(&format!("{}: it has recovered late", self.job.label));
    }
}

/// Raises the soft limit of open files, which all clusters share, and returns it.
fn raise_file_limit() -> u64 {
    let mut limit = getrlimit(Resource::Nofile);
    let current = limit.current.unwrap_or(MAX_FILES);
    let mut wanted = limit.maximum.unwrap_or(MAX_FILES).min(MAX_FILES);
    // macOS refuses some values below the hard limit.
    while wanted > current {
        limit.current = Some(wanted);
        if setrlimit(Resource::Nofile, limit).is_ok() {
            return wanted;
        }
        wanted /= 2;
    }
    current
}

const POLL_INTERVAL: Duration = Duration::from_millis(20);
const SAMPLE_INTERVAL: Duration = Duration::from_millis(500);
const SLOW_START_FACTOR: u32 = 3;
const MIN_SLOW_START: Duration = Duration::from_secs(6);
const MAX_FILES: u64 = 1 << 16;
const FILES_PER_CLUSTER: u64 = 512;

#[cfg(test)]
mod tests {
    use super::*;

    /// An executor whose runs do nothing until they are cancelled.
    struct Idle;

    impl Watch for Idle {}

    impl Executor for Idle {
        fn run(&self, _plan: &Plan, watch: &dyn Watch) -> Result<Run, Error> {
            while !watch.is_interrupted() {
                thread::sleep(POLL_INTERVAL);
            }
            Err(Error::new("cancelled"))
        }
    }

    #[test]
    fn a_slow_cluster_does_not_take_the_second_chance_from_a_stuck_one() {
        let plan = Plan::default();
        thread::scope(|scope| {
            let mut pool = Pool::new(scope, &Idle, Jobs::ONE);
            pool.start("slow".to_owned(), plan.clone());
            pool.start("stuck".to_owned(), plan);
            pool.jobs().for_each(|job| job.missed_rule.set("recovery").unwrap());
            assert!(pool.grant_second_chance(Duration::MAX).is_none());
            assert!(pool.jobs().all(Job::awaits_second_chance));

            pool.running[0].job.cancel();
            while pool.poll().is_none() {}
            assert_eq!(pool.grant_second_chance(Duration::MAX).unwrap().label, "stuck");
        });
    }
}
