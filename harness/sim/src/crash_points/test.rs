//! Runs the passes over the tour, and turns their verdict into a panic.

use super::gaps::{MOSTLY_KNOWN_FAILURES, PANIC_AFTER_ERROR, PARTLY_JUDGED, STATE_IN_DOUBT, UNREPEATABLE_CHOICES};
use super::groups::{Filter, Group};
use super::host::{Boot, Hosts, Trial};
use super::minimum::Minimum;
use super::passes::Pass;
use super::pins::{self, Given};
use super::schedule::Run;
use super::search::{Search, Stop};
use super::{Coverage, Options, process_ids};
use crate::campaign::gaps::{of_discarded_writes, of_machine};
use crate::campaign::statics;
use proofmark_base::{lock, progress};
use proofmark_check::internal::MemoryLimit;
use proofmark_check::text::{count, duration, plural};
use proofmark_engine::internal::environment::{Environment, Pin};
use proofmark_engine::internal::gaps::Gap;
use proofmark_engine::internal::link::test::{self, GivenPin};
use proofmark_engine::internal::link::{Link, Pace, Path, RecoveringLink, Recovery, Rule};
use proofmark_engine::internal::pool;
use proofmark_engine::internal::search::in_turn;
use proofmark_engine::internal::steps::plain_lines;
use proofmark_scenario::FaultKind;
use std::convert::Infallible;
use std::mem;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

#[track_caller]
pub(super) fn run(mut link: Link, recovery: Recovery, options: &Options) -> Coverage {
    // Without the hooks, the code would change real files.
    assert!(Hosts::are_available(), "{} is incomplete: crash points need Linux with glibc", link.name());
    let environment = Environment::of_test();
    test::prepare(&mut link, &environment);
    let pin = match test::given_pin(&link, &environment) {
        GivenPin::Unused => None,
        GivenPin::EndsTest => return Coverage { reservations: vec![test::ONLY_PIN.to_owned()], ..Coverage::default() },
        GivenPin::OfCode(pin) => Some(*pin),
    };

    let hosts = Arc::new(Hosts::new(options, link.options().seed));
    let fence = hosts.fence();
    // `run_on` replaces a missing value by its own default.
    let long_walk_steps = link.options().walk_steps;
    link.run_on(hosts.clone());
    // This installs the panic hook, which must not happen during the runs of another driver.
    let mut recovering = in_turn(link.name(), || RecoveringLink::new(&link, recovery));
    let given =
        pin.and_then(|pin| in_turn(link.name(), || Ok::<_, Infallible>(Given::new(pin, &link, &options.faults))));
    if let Some(given) = &given {
        link.pin_first(given.pin.file.clone());
    }

    let timeout = link.options().timeout;
    let outcome = link.run_before_faults();
    let name = link.name();
    if outcome.divergence.as_ref().is_some_and(|divergence| divergence.failure.rule == Rule::NoHang) {
        hosts.note_hang();
    }
    // Any failure may be a result of the escape.
    if let Some(escape) = hosts.escape.get() {
        panic!("{name} is incomplete: {}", plain_lines(escape));
    }
    if let Some(divergence) = &outcome.divergence
        && let Some(text) = statics::explain(&divergence.text_after_verdict())
    {
        panic!("{name} is incomplete: {text}");
    }
    test::require_conformance(&link, &outcome);
    recovering.learn_from(&outcome);

    let verdict = in_turn(name, || {
        let deadline = timeout.and_then(|timeout| Instant::now().checked_add(timeout));
        let tally = Mutex::default();
        let max_memory = options.max_memory.map_or_else(|| link.max_memory(), |bytes| MemoryLimit::new(Some(bytes)));
        let search = Search {
            link: Arc::new(recovering),
            hosts,
            options,
            deadline,
            memory_limit: Some(pool::memory_limit(max_memory)),
            pass: Pass::Crashes,
            samples_each_point: false,
            pace: Pace::Yielding,
            is_in_rounds: false,
            boot: Boot::default(),
            filter: Filter::default(),
            time_to_shrink: TIME_TO_SHRINK,
            tally,
        };
        let test = Test {
            search,
            paths: &outcome.paths,
            long_walk_steps,
            late_runs: None,
            timeout,
            max_targets: None,
            deadline,
            groups: Vec::new(),
            has_failed_pin: false,
            ends_after_pins: false,
            is_failure_of_long_walk: false,
            keeps_process_id: false,
            start: Instant::now(),
            progress_pace: progress::Pace::default(),
            notices_loss: false,
            minimum: Minimum::default(),
            changed_runs: 0,
            passed: None,
        };
        Ok::<_, Infallible>(test.judge(given.as_ref(), &outcome.gaps))
    });
    match verdict {
        Ok(mut coverage) => {
            coverage.reservations.extend(fence.discarded());
            println!("{name} conforms: {coverage}\nWithout faults, {}", plain_lines(&outcome.coverage.to_string()));
            Coverage { tour: outcome.coverage, ..coverage }
        }
        Err(text) => panic!("{name} {}", plain_lines(&text)),
    }
}

#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub(super) struct Test<'a> {
    pub(super) search: Search<'a>,
    /// The driver's runs without faults, the pins first.
    pub(super) paths: &'a [Path],
    /// The user's `walk_steps`.
    pub(super) long_walk_steps: Option<u64>,
    /// The parts of the long walk; `None` until that has been taken.
    pub(super) late_runs: Option<Vec<Run>>,
    /// The user's time limit.
    pub(super) timeout: Option<Duration>,
    /// Limit of the [targets](super::passes::Target). Unlike that of recoveries, their number does not depend on threads.
    pub(super) max_targets: Option<usize>,
    /// The end of the test's time. The search has earlier deadlines for parts of its work.
    pub(super) deadline: Option<Instant>,
    /// The failures so far.
    pub(super) groups: Vec<Group>,
    /// Whether the first failure is that of a pin, after which no other run may follow.
    pub(super) has_failed_pin: bool,
    /// Whether the schedule has only the pins.
    pub(super) ends_after_pins: bool,
    /// Whether the latest failure is that of the long walk without faults, which later searches do not repeat.
    pub(super) is_failure_of_long_walk: bool,
    /// Whether the latest failure may come from the process ID, which could not be changed.
    pub(super) keeps_process_id: bool,
    pub(super) start: Instant,
    pub(super) progress_pace: progress::Pace,
    /// Whether a comparison has rejected a disk without the data. In rounds, the code has also survived that point.
    pub(super) notices_loss: bool,
    pub(super) minimum: Minimum,
    /// Number of runs of the tour in which the code made other choices when they were repeated.
    pub(super) changed_runs: usize,
    /// The latest run without faults that has passed.
    pub(super) passed: Option<Trial>,
}

impl Test<'_> {
    /// Returns the coverage, or the text that follows the model's name in a panic.
    fn judge(mut self, given: Option<&Given>, tour_gaps: &[Gap]) -> Result<Coverage, String> {
        let repeated = given.map_or(Ok(()), |given| self.repeat(&given.pin));
        if repeated.is_ok() && given.is_some_and(Given::ends_test) {
            let mut coverage = self.coverage();
            coverage.reservations.push("only the actions of PROOFMARK_PIN got faults".to_owned());
            return Ok(coverage);
        }

        let ended = match repeated.and_then(|()| self.find_failure()) {
            Err(Stop::Timeout) => self.work_overtime(),
            ended => ended,
        };
        let mut coverage = self.coverage();
        let link = self.search.link.link();
        let mut gaps = tour_gaps.to_vec();
        match ended {
            Ok(()) => {}
            Err(Stop::Failed(failure)) => return Err(self.report(failure)),
            Err(Stop::Incomplete(reason)) => return Err(format!("is incomplete: {reason}")),
            Err(Stop::Timeout) => gaps.extend(self.judge_timeout(&mut coverage)?),
        }

        if !self.notices_loss && self.is_partly_judged() {
            return Err(format!("is incomplete: {UNDECIDED}\n{UNDECIDED_ADVICE}\n{coverage}"));
        }
        if !self.notices_loss {
            return Err(format!("is vacuous: {BLIND}\n{coverage}"));
        }
        if coverage.states == 0 {
            return Err(format!("is vacuous: the code never recovered\n{coverage}"));
        }
        if let Some(reason) = pins::find_stale(link, &self.search.options.faults) {
            return Err(format!("is vacuous: {reason}"));
        }

        gaps.extend(self.gaps());
        match link.accepted().check(&gaps) {
            Ok(lines) => coverage.reservations.extend(lines),
            Err(refusal) => return Err(format!("is {}: {}\n{coverage}", refusal.verdict.name(), refusal.text)),
        }
        Ok(coverage)
    }

    /// Judges a search that the time limit has ended. That is usual for a sample, which must only have its minimum.
    fn judge_timeout(&self, coverage: &mut Coverage) -> Result<Option<Gap>, String> {
        let limit = duration(self.timeout.unwrap_or_default().as_secs_f64());
        let reason = format!("it reached its `time_limit` of {limit}");
        if self.search.link.link().options().sample.is_none() {
            let advice = "Choose smaller constants or fewer `states_per_point`, or ask for a `sample`.";
            return Err(format!("is incomplete: {reason}\n{advice}\n{coverage}"));
        }
        // No name accepts this, since code that never syncs would pass.
        if !self.notices_loss {
            return Err(format!("is vacuous: {reason} {NO_TELLING_CRASH}\n{coverage}"));
        }

        let gap = self.gap_of_minimum(&reason);
        if gap.is_none() {
            coverage.reservations.push(format!("these faults are a sample, since {reason}"));
        }
        Ok(gap)
    }

    /// Returns the gaps of the faults that were tried.
    fn gaps(&self) -> Vec<Gap> {
        let mut gaps = Vec::new();
        if self.is_partly_judged() {
            gaps.push(PARTLY_JUDGED.gap(UNDECIDED));
        } else if !lock(&self.search.tally).undecided_passes.is_empty() {
            gaps.push(STATE_IN_DOUBT.gap(IN_DOUBT));
        }
        if self.changed_runs > 0 {
            let runs = plural(self.changed_runs, "repeated run", "repeated runs");
            gaps.push(UNREPEATABLE_CHOICES.gap(format!("the code made other choices in {runs}")));
        }
        gaps.extend(of_machine(true, crate::kernel::system::sees_raw_calls));
        gaps.extend(self.search.hosts.discarded.get().map(|path| of_discarded_writes(path)));

        let tally = lock(&self.search.tally);
        gaps.extend(tally.panic.clone().map(|reason| PANIC_AFTER_ERROR.gap(reason)));
        let (skipped, recovered) = (tally.skipped_states as u64, tally.coverage.states as u64);
        if skipped > recovered {
            let (all, skipped) = (count(skipped + recovered), count(skipped));
            gaps.push(
                MOSTLY_KNOWN_FAILURES.gap(format!("{skipped} of its {all} recoveries ended with a known failure")),
            );
        }
        gaps
    }

    /// Returns whether the model does not say what some crash may leave, although no action has failed.
    fn is_partly_judged(&self) -> bool {
        lock(&self.search.tally).undecided_passes.iter().any(|pass| !pass.plan().fails_actions)
    }

    /// Tries the faults of `PROOFMARK_PIN`, which is the first path: first for its own cause, and then for any.
    fn repeat(&mut self, pin: &Pin) -> Result<(), Stop> {
        let paths = self.paths;
        self.paths = &paths[..1];
        self.ends_after_pins = true;

        self.search.filter.pinned = pins::causes(pin);
        if !self.search.filter.pinned.is_empty() {
            self.find_failure()?;
            // The search remembers the crash points whose failures it has skipped.
            self.search = Search { filter: Filter::default(), ..self.search.restarted() };
            self.minimum.restart();
        }
        self.find_failure()?;

        self.paths = paths;
        self.ends_after_pins = false;
        Ok(())
    }

    /// Runs the schedule, and again with new process IDs if the old one may be the cause of its failure.
    pub(super) fn find_failure(&mut self) -> Result<(), Stop> {
        let first = match self.run_schedule() {
            Err(Stop::Failed(failure)) => failure,
            ended => return ended,
        };
        let Some(search) = self.search.with_new_process_ids(&first) else { return Err(Stop::Failed(first)) };

        let former = mem::replace(&mut self.search, search);
        self.minimum.restart();
        match self.run_schedule() {
            Err(Stop::Failed(second)) if process_ids::may_come_from_paths(&second) => {
                self.search = former;
                self.keeps_process_id = true;
                Err(Stop::Failed(first))
            }
            ended => ended,
        }
    }

    fn coverage(&self) -> Coverage {
        let tally = lock(&self.search.tally);
        let options = self.search.options;
        let points = |number| plural(number, "crash point", "crash points");

        let mut reservations = Vec::new();
        for text in &options.known_failures {
            let runs = plural(tally.known_failures.get(text).copied().unwrap_or(0), "run", "runs");
            let data = if tally.accepted_data.contains(text) { ", which accepts wrong data" } else { "" };
            reservations.push(format!("{runs} ended with the known failure {text:?}{data}"));
        }
        if tally.coverage.sampled_points > 0 {
            reservations.push(format!(
                "{} had more than {} states, so single losses and samples were tried",
                points(tally.coverage.sampled_points),
                count(options.states_per_point as u64)
            ));
        }
        if !options.faults.includes(FaultKind::TornWrite) {
            reservations.push("each crash lost all unsynced changes or none".to_owned());
        }
        if self.search.hosts.polling.has_spun.load(Ordering::Relaxed) {
            reservations
                .push("a thread spun without a system call, so the order of threads depended on real time".to_owned());
        }
        if options.skips_creation {
            reservations.push("`create` had no faults, and all its changes counted as synced".to_owned());
        }
        Coverage { reservations, ..tally.coverage.clone() }
    }
}

const TIME_TO_SHRINK: Duration = Duration::from_secs(15);
const UNDECIDED: &str = "it skipped crash points at which the model cannot restart, or has left its boundary";
const IN_DOUBT: &str = "after some failed calls, the model's state was in doubt and later steps were not judged";
const UNDECIDED_ADVICE: &str = "Enable a restart in every state, also after a restart.";
const NO_TELLING_CRASH: &str = "before it tried a crash point at which lost data would show\n\
    Raise the limit, or optimise the code's build. Check that `agree` compares the stored data.";
const BLIND: &str = "it would also pass if a crash lost all changes since `create`\n\
    Compare the stored data in `agree`, and let `reopen` read it from files. `durable` and `restart` must select \
    actions of the model.";
