//! The settings of a test, and the ways to run, repeat and shrink a plan.

use crate::campaign::cluster::Cluster;
use crate::campaign::report::{Report, ShownRun, Tally};
use crate::campaign::run::Run;
use crate::campaign::search::{self, Budget};
use crate::campaign::{exclusion, gaps, statics, test};
use crate::faults::plans::all_kinds;
use crate::kernel::fence::TestFence;
use crate::kernel::fs::disk::DEFAULT_SETTINGS;
use crate::kernel::world::Options;
use proofmark_base::gaps::{Accepted, Gap};
use proofmark_base::limits::processors;
use proofmark_base::lock;
use proofmark_base::parallel::find_first;
use proofmark_base::progress::{self, Pace};
use proofmark_scenario::disk::Durability;
use proofmark_scenario::run::Coverage;
use proofmark_scenario::saved;
use proofmark_scenario::{FaultKind, Nemesis, Plan, PlanError};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// A test that runs a cluster with many plans of faults.
#[derive(Clone)]
#[must_use = "call `assert_ok` or `run`"]
#[expect(clippy::struct_excessive_bools, reason = "these settings are independent")]
pub struct Simulation {
    pub(crate) setup: Arc<dyn Fn(&mut Cluster) + Send + Sync>,
    pub(crate) timeout_ms: u64,
    pub(crate) watchdog: Duration,
    pub(crate) operation_timeout_ms: Option<u64>,
    pub(crate) preempts: bool,
    pub(crate) distinct_instants: bool,
    duration_ms: Option<u64>,
    recovery_ms: Option<u64>,
    quiet_ms: Option<u64>,
    pub(super) seeds: Option<u64>,
    first_seed: u64,
    pub(super) time_limit: Option<Duration>,
    /// Number of variations for each seed.
    variations: Option<u64>,
    pub(crate) keeps_going: bool,
    shrinks: bool,
    pub(super) kinds: Vec<FaultKind>,
    /// The kinds that `without` has named, and no later call of `faults`.
    excluded: Vec<FaultKind>,
    /// The kinds that the last call of `faults` has named.
    pub(super) listed: Vec<FaultKind>,
    /// The kinds that one call of `faults` has named, and that another has replaced by new ones.
    replaced: Vec<FaultKind>,
    /// The size that the test has set, which replaces that of any plan.
    pub(super) socket_buffer: Option<usize>,
    disk: proofmark_scenario::disk::Settings,
    real_files: Vec<PathBuf>,
    pub(super) pinned: Vec<Plan>,
    pin_seeds: u64,
    pub(super) accepted: Accepted,
}

impl Simulation {
    /// Returns a simulation of the cluster that `setup` describes. It is called at least once for each run, and must
    /// only create state, which no two calls share.
    pub fn new(setup: impl Fn(&mut Cluster) + Send + Sync + 'static) -> Self {
        Self {
            setup: Arc::new(setup),
            timeout_ms: 1_000,
            watchdog: Duration::from_secs(60),
            operation_timeout_ms: None,
            preempts: true,
            distinct_instants: false,
            duration_ms: None,
            recovery_ms: None,
            quiet_ms: None,
            seeds: None,
            first_seed: 0,
            time_limit: None,
            variations: None,
            keeps_going: false,
            shrinks: true,
            kinds: all_kinds(),
            excluded: Vec::new(),
            listed: Vec::new(),
            replaced: Vec::new(),
            socket_buffer: None,
            disk: DEFAULT_SETTINGS,
            real_files: Vec::new(),
            pinned: Vec::new(),
            pin_seeds: saved::PIN_SEEDS,
            accepted: Accepted::default(),
        }
    }

    /// Sets the number of seeds. The default is 100. More follow while a kind of fault has not fired, or most runs are
    /// vacuous.
    ///
    /// If a cluster has [observers](Cluster::observers), and neither this nor [`variations`](Self::variations) is set,
    /// its 100 runs are 25 seeds with three variations each.
    pub fn seeds(self, seeds: u64) -> Self {
        Self { seeds: Some(seeds), ..self }
    }

    /// Sets the seed of the first run, from which those of the others follow. So another value gives other runs
    /// throughout. The default is 0, from which the seeds count upwards.
    pub fn seed(self, seed: u64) -> Self {
        Self { first_seed: seed, ..self }
    }

    /// Limits the real time of the seeds and their variations. If that cuts them short, the result is
    /// [incomplete](crate::Verdict::Incomplete). A run that has begun ends first. Pins and shrinking do not count.
    pub fn time_limit(self, limit: Duration) -> Self {
        Self { time_limit: Some(limit), ..self }
    }

    /// Adds this number of variations for each seed. 8 suits programs with leases or elections. There are none by
    /// default, unless the cluster has observers and the number of [`seeds`](Self::seeds) is not set.
    ///
    /// A variation repeats an earlier run up to a moment such as a timer, a message in flight or a restart, and aims
    /// new faults at that moment. It prefers the situations that few runs have reached.
    pub fn variations(self, variations: u64) -> Self {
        Self { variations: Some(variations), ..self }
    }

    /// Sets whether the seeds continue after a failure. The report then has each distinct failure once, the later ones
    /// as its [`others`](Report::others). The default is false.
    pub fn keep_going(self, keeps_going: bool) -> Self {
        Self { keeps_going, ..self }
    }

    /// Names the longest timeout of the program. The default is 1 s. Most faults last up to four times as long.
    /// This is simulated time; [`time_limit`](Self::time_limit) limits the test.
    ///
    /// # Panics
    /// If it is less than 20 ms or more than an hour.
    #[track_caller]
    pub fn timeout(self, timeout: Duration) -> Self {
        Self { timeout_ms: millis("timeout", timeout, 20, 3_600_000), ..self }
    }

    /// Sets the time after which a client gives up an operation, or an attempt to connect. The default is 2 timeouts.
    ///
    /// # Panics
    /// If it is less than 1 ms or more than a day.
    #[track_caller]
    pub fn operation_timeout(self, timeout: Duration) -> Self {
        Self { operation_timeout_ms: Some(millis("timeout of operations", timeout, 1, DAY_MS)), ..self }
    }

    /// Sets the length of the phase with faults. The default is 10 timeouts.
    ///
    /// # Panics
    /// If it is less than 1 ms or more than a day.
    #[track_caller]
    pub fn duration(self, duration: Duration) -> Self {
        Self { duration_ms: Some(millis("duration", duration, 1, DAY_MS)), ..self }
    }

    /// Sets the time after the faults within which each client and each function must succeed. The default is 20
    /// timeouts, or 10 timeouts of operations if that is longer.
    ///
    /// # Panics
    /// If it is less than 1 ms or more than a day.
    #[track_caller]
    pub fn recovery(self, recovery: Duration) -> Self {
        Self { recovery_ms: Some(millis("recovery", recovery, 1, DAY_MS)), ..self }
    }

    /// Sets the idle time before the final requests, in which replicas can converge. The default is 2 timeouts.
    ///
    /// # Panics
    /// If it is more than a day.
    #[track_caller]
    pub fn quiet_time(self, time: Duration) -> Self {
        Self { quiet_ms: Some(millis("quiet time", time, 0, DAY_MS)), ..self }
    }

    /// Sets the real time within which a run must notice that simulated time stands still. One simulated millisecond
    /// may take half of it, and the checks after a run ten times as long. The default is a minute.
    ///
    /// # Panics
    /// If it is less than 1 s or more than a day.
    #[track_caller]
    pub fn watchdog(self, watchdog: Duration) -> Self {
        Self { watchdog: Duration::from_millis(millis("watchdog", watchdog, 1_000, DAY_MS)), ..self }
    }

    /// Sets whether a failure is shrunk, which takes up to 1,000 runs. The default is true.
    pub fn shrinking(self, shrinks: bool) -> Self {
        Self { shrinks, ..self }
    }

    /// Sets whether half of the seeds interrupt the tasks and threads of servers. The default is true. Turn it off for
    /// a program that runs on one thread, and relies on tokio not to yield at an operation that can complete.
    pub fn preemption(self, preempts: bool) -> Self {
        Self { preempts, ..self }
    }

    /// Sets whether each reading of `std::time::Instant` advances it by a nanosecond, for code that orders events by
    /// it. The default is false, so that elapsed times are whole milliseconds.
    pub fn distinct_instants(self, distinct_instants: bool) -> Self {
        Self { distinct_instants, ..self }
    }

    /// Allows each kind of fault that [`without`](Self::without) has not named, as by default. It also limits the
    /// [buffers of connections](Self::socket_buffer) to 256 KiB in saved plans that state no size.
    pub fn all_faults(mut self) -> Self {
        self.socket_buffer.get_or_insert(SOCKET_BUFFER);
        self.kinds = all_kinds().into_iter().filter(|kind| !self.excluded.contains(kind)).collect();
        self
    }

    /// Allows only these kinds of fault, in place of any earlier choice. By default, all kinds are allowed.
    ///
    /// Each of them must have an effect. A later call may narrow the list, but one that swaps kinds leaves a gap.
    ///
    /// # Panics
    /// If the simulator cannot inject a kind.
    #[track_caller]
    pub fn faults(mut self, kinds: impl IntoIterator<Item = FaultKind>) -> Self {
        let wanted: Vec<_> = kinds.into_iter().collect();
        for kind in &wanted {
            assert!(all_kinds().contains(kind), "the simulator cannot inject a {kind}");
        }

        // A list with new kinds does not merely narrow the earlier one, and may be meant to extend it.
        if wanted.iter().any(|kind| !self.listed.contains(kind)) {
            self.replaced.append(&mut self.listed);
        }
        self.excluded.retain(|kind| !wanted.contains(kind));
        self.kinds = all_kinds().into_iter().filter(|kind| wanted.contains(kind)).collect();
        Self { listed: wanted, ..self }
    }

    /// Excludes kinds of fault that the program need not survive.
    pub fn without(mut self, kinds: impl IntoIterator<Item = FaultKind>) -> Self {
        self.excluded.extend(kinds);
        self.kinds.retain(|kind| !self.excluded.contains(kind));
        self
    }

    /// Lets a write to a connection wait while its peer has not read this many bytes. With `usize::MAX`, it never
    /// waits. By default, the plan of a seed has 256 KiB, and a saved plan keeps its own size.
    ///
    /// # Panics
    /// If the number is 0.
    #[track_caller]
    pub fn socket_buffer(self, bytes: usize) -> Self {
        assert!(bytes > 0, "the buffer of a connection must have at least one byte");
        Self { socket_buffer: Some(bytes), ..self }
    }

    /// Sets the rules for the changes that a crash may lose. The default is [`Durability::Strict`].
    pub fn durability(mut self, durability: Durability) -> Self {
        self.disk.durability = durability;
        self
    }

    /// Sets whether a write to a sector of 512 bytes survives a crash wholly or not at all. The default is false.
    pub fn atomic_sectors(mut self, are_atomic: bool) -> Self {
        self.disk.atomic_sectors = are_atomic;
        self
    }

    /// Lets the hosts change these real files, and those in these directories. They have no faults, and all runs share
    /// them, so this suits only logs and the like.
    ///
    /// # Panics
    /// If a path is empty.
    #[track_caller]
    pub fn real_files(mut self, paths: impl IntoIterator<Item = impl AsRef<Path>>) -> Self {
        for path in paths {
            let absolute = std::path::absolute(path).expect("the path of a real file cannot be made absolute");
            // The system reports the path of an open file without symbolic links and `..`. This one may not exist yet.
            let resolve = |start: &Path| Some(start.canonicalize().ok()?.join(absolute.strip_prefix(start).ok()?));
            self.real_files.extend(absolute.ancestors().find_map(resolve));
            self.real_files.push(absolute);
        }
        self
    }

    /// Adds a saved plan as a regression test, which runs before the seeds. Cargo runs tests in the directory of their
    /// package, so a relative path starts there.
    ///
    /// Any change of the program or its libraries can shift the timing of the saved run. So if that run passes, its
    /// faults also run under [further seeds](Self::pin_seeds).
    ///
    /// # Panics
    /// If the file cannot be read, or has no plan for this cluster.
    #[track_caller]
    pub fn pin_file(mut self, file: impl AsRef<Path>) -> Self {
        let file = file.as_ref();
        match saved::read(file).and_then(|json| self.parse(&json).map_err(|error| error.to_string())) {
            Ok(plan) => self.pinned.push(plan),
            Err(error) => panic!("cannot use the pin {}: {error}", file.display()),
        }
        self
    }

    /// Like [`pin_file`](Self::pin_file), with the text of the file.
    ///
    /// # Panics
    /// If the text is no plan for this cluster.
    #[track_caller]
    pub fn pin(mut self, json: &str) -> Self {
        match self.parse(json) {
            Ok(plan) => self.pinned.push(plan),
            Err(error) => panic!("cannot pin the plan: {error}"),
        }
        self
    }

    /// Sets the number of further seeds under which each pinned plan runs. Half of them also delay all its faults, by
    /// up to four timeouts. The default is 200.
    pub fn pin_seeds(self, pin_seeds: u64) -> Self {
        Self { pin_seeds, ..self }
    }

    /// Accepts gaps by the names that a failed test prints, such as `ineffective-fault:loss` or `no-hooks`. A gap is a
    /// promise of the test that its runs have not checked. A name that matches none is ignored.
    pub fn accept<'a>(mut self, names: impl IntoIterator<Item = &'a str>) -> Self {
        self.accepted.extend(names);
        self
    }

    /// Runs the simulation, and fails the test unless its verdict is [`Ok`](crate::Verdict::Ok).
    ///
    /// The run that failed is saved in `.proofmark/sim`, and repeated last so that its output can be marked. These
    /// environment variables change what is run. The first four shorten only a test that `--exact` names.
    ///
    /// - `PROOFMARK_PIN`: first the plan in this file, as a pin. Other tests skip a plan with faults that they exclude.
    /// - `PROOFMARK_PLAN`: likewise, but without further seeds.
    /// - `PROOFMARK_SEED`: first this seed.
    /// - `PROOFMARK_SEEDS`: this number of seeds.
    /// - `PROOFMARK_TIME_LIMIT`: this [`time_limit`](Self::time_limit), such as `90s` or `5m`.
    ///
    /// # Panics
    /// With the report, or if a variable has a wrong value.
    #[track_caller]
    pub fn assert_ok(&self) {
        test::assert_ok(self);
    }

    /// Runs the pinned plans, and then the seeds on all processors. The report has the first seed or variation that
    /// fails, with its plan shrunk.
    ///
    /// # Panics
    /// If the cluster has no server, has a workload or observers but no client, or
    /// if `setup` or the workload's checker panics.
    pub fn run(&self) -> Report {
        let fence = TestFence::new(&self.real_files);
        let tally = Mutex::new(Tally::new(&self.kinds));
        let shown = match self.pinned.iter().find_map(|pin| self.run_pin(pin, &tally)) {
            Some(shown) => vec![shown],
            None => search::run(self, self.budget(), &tally).into_iter().map(|shown| self.shrink(shown)).collect(),
        };
        let tally = tally.into_inner().unwrap_or_else(PoisonError::into_inner);
        self.report(&fence, gaps::of_search(self, &tally), tally, shown)
    }

    /// Runs one plan twice, and does not shrink it. The report has its run even if that passes.
    ///
    /// # Errors
    /// If the plan does not fit the cluster.
    pub fn replay(&self, plan: &Plan) -> Result<Report, PlanError> {
        self.validate(plan)?;
        let fence = TestFence::new(&self.real_files);
        let run = Run::of(self, plan);
        Ok(self.report(&fence, Vec::new(), Tally::of(&run, true), vec![self.run_again(run)]))
    }

    pub(crate) fn options(&self) -> Options {
        Options {
            syncs_may_fail: self.kinds.contains(&FaultKind::FailingDisk),
            disk: self.disk,
            socket_buffer: self.socket_buffer.unwrap_or(usize::MAX),
            sync_ms: 1..4,
            grace_ms: 4 * self.timeout_ms,
            needs_every_tick: false,
            max_memory: None,
            real_files: self.real_files.clone(),
        }
    }

    pub(crate) fn duration_ms(&self) -> u64 {
        self.duration_ms.unwrap_or(10 * self.timeout_ms)
    }

    pub(crate) fn recovery_ms(&self) -> u64 {
        self.recovery_ms.unwrap_or((20 * self.timeout_ms).max(10 * self.operation_timeout_ms.unwrap_or(0)))
    }

    pub(crate) fn quiet_ms(&self) -> u64 {
        self.quiet_ms.unwrap_or(2 * self.timeout_ms)
    }

    fn budget(&self) -> Budget {
        let is_default = self.seeds.is_none() && self.variations.is_none();
        if is_default && Cluster::new(0, &*self.setup).observer.is_some() {
            return BUDGET_WITH_OBSERVERS;
        }
        Budget { seeds: self.seeds.unwrap_or(DEFAULT_RUNS), variations: self.variations.unwrap_or(0), min_runs: 0 }
    }

    /// Returns the kinds of fault that the test has asked for, and has lost without excluding them.
    pub(super) fn replaced_kinds(&self) -> Vec<FaultKind> {
        let is_lost = |kind: &FaultKind| {
            self.replaced.contains(kind) && !self.kinds.contains(kind) && !self.excluded.contains(kind)
        };
        all_kinds().into_iter().filter(is_lost).collect()
    }

    /// Returns whether the test allows each kind of fault in a plan.
    pub(super) fn injects_faults_of(&self, plan: &Plan) -> bool {
        plan.validate_kinds(&self.kinds).is_ok()
    }

    /// Runs one seed without the pins, and shrinks its failure.
    pub(super) fn run_only_seed(&self, seed: u64) -> Report {
        let fence = TestFence::new(&self.real_files);
        let (run, _) = self.run_seed(seed);
        self.report(&fence, Vec::new(), Tally::of(&run, false), vec![self.shrink(self.run_again(run))])
    }

    /// Runs a plan once more, only for what the program prints.
    pub(super) fn run_for_output(&self, plan: &Plan) {
        let _fence = TestFence::new(&self.real_files);
        Run::of(self, plan);
    }

    /// Returns the report of runs. `gaps` are those that only a whole search can have.
    fn report(&self, fence: &TestFence, mut gaps: Vec<Gap>, mut tally: Tally, mut shown: Vec<ShownRun>) -> Report {
        for shown in &mut shown {
            statics::diagnose(self, &tally.first_runs, &mut shown.run);
            if shown.other.is_none() {
                self.advise_on_instants(&mut shown.run);
                shown.run.exclusion = exclusion::advise(shown, &self.kinds, &tally);
            }
        }
        if !shown.iter().any(ShownRun::is_remarkable) {
            tally.discarded_outside = fence.discarded();
        }
        gaps.extend(gaps::of_runs(self, &tally));
        Report::new(tally, self.accepted.check(&gaps), shown)
    }

    /// Names `distinct_instants` in a failure that does not occur with it.
    fn advise_on_instants(&self, run: &mut Run) {
        if run.plan.distinct_instants || run.has_hung() {
            return;
        }
        let Some(failure) = &mut run.failure else { return };

        let mut plan = run.plan.clone();
        plan.distinct_instants = true;
        let repeated = Run::of(self, &plan);
        if repeated.failure.is_none() && repeated.escape.is_none() {
            failure.explanation.push(EQUAL_INSTANTS.to_owned());
        }
    }

    fn parse(&self, json: &str) -> Result<Plan, PlanError> {
        let plan = Plan::from_json(json)?;
        self.validate(&plan)?;
        Ok(plan)
    }

    pub(super) fn validate(&self, plan: &Plan) -> Result<(), PlanError> {
        let cluster = Cluster::new(plan.seed, &*self.setup);
        plan.validate_kinds(&all_kinds())?;
        plan.validate_without_aims()?;
        plan.validate(&cluster.server_names, &cluster.client_names)
    }

    /// Runs a pinned plan and its variations, and returns the first run that does not pass.
    fn run_pin(&self, pin: &Plan, tally: &Mutex<Tally>) -> Option<ShownRun> {
        let all_vacuous = AtomicBool::new(true);
        let run_plan = |plan: &Plan, repeats| {
            let run = Run::of(self, plan);
            lock(tally).add(&run, true);
            all_vacuous.fetch_and(run.is_vacuous(true), Ordering::Relaxed);
            Some(self.examine(run, repeats)).filter(ShownRun::is_remarkable)
        };
        if let Some(shown) = run_plan(pin, true) {
            return Some(shown);
        }

        let start = Instant::now();
        let pace = Pace::default();
        let shown = find_first(processors(), self.pin_seeds, |index| {
            if pace.is_due(start.elapsed()) {
                progress::note("simulation", &format!("starting a pin's further seed {index} of {}", self.pin_seeds));
            }
            let plan = saved::variation(pin, index, self.timeout_ms);
            let shown = run_plan(&plan, false)?;
            Some(ShownRun { variation: Some(saved::describe_variation(pin, &plan)), ..shown })
        });
        if all_vacuous.into_inner() {
            lock(tally).vacuous_pins.push(pin.seed);
        }
        shown
    }

    /// Returns the generator of faults for the cluster of a seed.
    pub(crate) fn nemesis(&self, seed: u64) -> Nemesis {
        let cluster = Cluster::new(seed, &*self.setup);
        let mut nemesis = Nemesis::new(&cluster.server_names, &cluster.client_names);
        nemesis.kinds.clone_from(&self.kinds);
        nemesis.abilities.knows_leader = true;
        nemesis.abilities.has_disk_model = true;
        nemesis.timeout_ms = self.timeout_ms;
        nemesis.duration_ms = self.duration_ms();
        nemesis.abilities.has_observers = cluster.observer_counts().count() > 0;
        nemesis
    }

    /// Returns the seed with this index. Two simulations with different first seeds below 2^32 share no later one.
    pub(crate) fn seed_at(&self, index: u64) -> u64 {
        if index == 0 { self.first_seed } else { self.first_seed.rotate_left(32).wrapping_add(index) }
    }

    /// Runs the plan of a seed, and returns it with the shapes of its episodes.
    pub(crate) fn run_seed(&self, seed: u64) -> (Run, Coverage) {
        let nemesis = self.nemesis(seed);
        let run = Run::of_seed(self, &nemesis, seed, false);
        let fired = run.plan.faults.iter().zip(&run.fired).filter_map(|(fault, has_fired)| has_fired.then_some(fault));
        let coverage = Coverage::of(&nemesis, fired);
        (run, coverage)
    }

    /// Repeats a run if it has failed or escaped, or if `repeats` is set.
    pub(crate) fn examine(&self, run: Run, repeats: bool) -> ShownRun {
        if repeats || run.failure.is_some() || run.escape.is_some() {
            return self.run_again(run);
        }
        ShownRun { run, other: None, shrunk_from: None, variation: None }
    }

    /// Runs a plan again. The first run of a test program may initialise statics, which changes the order of later hash
    /// maps. So a run that differs is replaced by the next three, unless that would lose its failure. If those differ
    /// too, their difference has the cause that remains.
    fn run_again(&self, run: Run) -> ShownRun {
        let first = self.compare(run);
        if first.other.is_none() {
            return first;
        }
        let second = self.compare(Run::of(self, &first.run.plan));
        let later = if second.other.is_none() { self.compare(second.run) } else { second };
        if later.run.failure.is_some() >= first.run.failure.is_some() { later } else { first }
    }

    fn compare(&self, run: Run) -> ShownRun {
        let other = (!run.has_hung() && run.escape.is_none()).then(|| Run::of(self, &run.plan));
        // A failure stands even if there is no room to repeat it.
        match other.filter(|other| !other.is_out_of_memory() || run.failure.is_none()) {
            Some(other) if other.has_hung() || other.escape.is_some() => {
                ShownRun { run: other, other: None, shrunk_from: None, variation: None }
            }
            Some(other) if other.failure.is_some() && run.failure.is_none() => {
                ShownRun { run: other, other: Some(run), shrunk_from: None, variation: None }
            }
            other => {
                let differs =
                    |other: &Run| other.events != run.events || other.failure.is_some() != run.failure.is_some();
                ShownRun { other: other.filter(differs), run, shrunk_from: None, variation: None }
            }
        }
    }

    /// Shrinks a failure that can be repeated. Each hang leaves a thread behind, so the first one ends this.
    fn shrink(&self, shown: ShownRun) -> ShownRun {
        if !self.shrinks || shown.run.failure.is_none() || shown.other.is_some() || shown.run.has_hung() {
            return shown;
        }
        let mut smallest = shown.run;
        let mut has_hung = false;
        let shrunk_from = Some(smallest.plan.faults.len());
        smallest.plan.clone().shrink(|candidate| {
            let Some(run) = (!has_hung).then(|| Run::of(self, candidate)) else { return false };
            has_hung = run.has_hung();
            let fails = run.fails_like(&smallest);
            if fails {
                smallest = run;
            }
            fails
        });
        ShownRun { shrunk_from, variation: shown.variation, ..self.run_again(smallest) }
    }
}

#[track_caller]
fn millis(setting: &str, time: Duration, least: u64, most: u64) -> u64 {
    let millis = u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    assert!((least..=most).contains(&millis), "the {setting} is {time:?}, but must be {least} to {most} ms");
    millis
}

pub(super) const DEFAULT_RUNS: u64 = 100;
pub(super) const SOCKET_BUFFER: usize = 256 << 10;
/// Observers suggest a leader or a lease, whose bugs often have a window that only a variation hits.
const BUDGET_WITH_OBSERVERS: Budget = Budget { seeds: DEFAULT_RUNS / 4, variations: 3, min_runs: DEFAULT_RUNS };
const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
const EQUAL_INSTANTS: &str = "This plan passes if no two readings of `Instant` are equal. If the program may rely on \
                              that, call `Simulation::distinct_instants(true)`.";
