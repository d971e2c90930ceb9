//! Makes the runs of a campaign, and decides which of their results count.

use super::budget::Budget;
use super::pool::{Executor, Finished, Job, Jobs, Pool};
use super::promises::Promises;
use super::summary::Summary;
use super::triage::{KnownFailures, leave_undecided};
use crate::config::Test;
use crate::error::Error;
use crate::gaps::UNCONFIRMED_VIOLATION;
use crate::run::Run;
use crate::verdict::Finding;
use proofmark_base::Verdict;
use proofmark_base::gaps::Gap;
use proofmark_scenario::Plan;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::thread;
use std::time::{Duration, Instant};

/// The settings of a series of runs.
pub struct Campaign<'a> {
    /// The test.
    pub test: &'a Test,
    /// The plan of all runs. Without one, each has that of the next seed.
    pub plan: Option<Plan>,
    /// The seed of the first run.
    pub first_seed: u64,
    /// The greatest number of runs, without repetitions and further runs for gaps.
    pub max_runs: Option<u64>,
    /// The time of the whole campaign. It is exceeded only for a first verdict, and to close gaps.
    pub time: Option<Duration>,
    /// The number of clusters at a time.
    pub jobs: Jobs,
    /// Whether the runs continue after a failure.
    pub keeps_going: bool,
}

/// Something that a campaign has to report.
pub enum Event {
    /// A run whose verdict counts.
    Judged {
        /// The run.
        run: Run,
        /// The time that it took.
        time: Duration,
        /// Whether it is the last of the campaign. This is set only if it is ok.
        is_last: bool,
    },
    /// A run whose result does not count, but may be worth a look.
    SetAside {
        /// Its plan.
        plan: Plan,
        /// The run, which is *incomplete*, or its error.
        result: Result<Run, Error>,
        /// A sentence that says what it has shown, and why that does not count.
        reason: String,
    },
    /// The error of the run with this plan, which ends the campaign.
    Failed(Plan, Error),
    /// A sentence that says why the campaign takes longer than its time.
    Overtime(String),
    /// A line about a gap of the whole campaign: that it gets a further run, or that it is accepted.
    Note(String),
    /// The gaps of the whole campaign that the test does not accept. Each of its runs was ok.
    Refused {
        /// The verdict of the campaign.
        verdict: Verdict,
        /// The reason on the first line, followed by advice and the options that accept the gaps.
        text: String,
    },
}

struct Search<'scope, 'env> {
    campaign: &'env Campaign<'env>,
    executor: &'env dyn Executor,
    pool: Pool<'scope, 'env>,
    budget: Budget,
    started: Instant,
    /// Number of runs that have started, without repetitions.
    started_runs: u64,
    /// Number of those that were added to close gaps. They run alone, and have no time limit.
    further_runs: u32,
    promises: Promises,
    /// The runs that wait to be repeated alone. No new run starts while there is one.
    suspects: VecDeque<Finished>,
    /// The suspect that is being repeated. Invariant: the pool then has only its repetition.
    repeated: Option<Finished>,
    /// Number of repetitions that have not confirmed each rule.
    misses: BTreeMap<String, u32>,
    /// The gaps of unconfirmed violations that have been reported.
    unconfirmed: BTreeSet<String>,
    known: KnownFailures,
    /// The verdicts that have been reported.
    verdicts: Vec<Verdict>,
    /// The latest run and its time, if it is ok and may turn out to be the last.
    held: Option<(Run, Duration)>,
    events: Vec<Event>,
    /// Whether a failure or an error has ended the campaign.
    is_over: bool,
    has_announced_overtime: bool,
    next_status: Duration,
    summary: Summary,
}

impl Campaign<'_> {
    /// Makes the runs, and calls `report` on this thread. No process is left when this returns.
    ///
    /// # Errors
    /// The first error of `report`, which ends the campaign.
    pub fn run<E>(
        &self,
        executor: &dyn Executor,
        mut report: impl FnMut(Event) -> Result<(), E>,
    ) -> Result<Summary, E> {
        thread::scope(|scope| {
            let mut search = Search::new(self, executor, Pool::new(scope, executor, self.jobs));
            loop {
                let next = search.next_run();
                search.events.drain(..).try_for_each(&mut report)?;
                match next {
                    Some((label, plan)) => search.pool.start(label, plan),
                    None if search.pool.is_empty() => break,
                    None => search.wait(),
                }
            }

            search.finish();
            search.events.drain(..).try_for_each(&mut report)?;
            Ok(search.summary)
        })
    }

    /// Returns the plan of the run with this index.
    fn plan_of(&self, index: u64) -> Plan {
        self.plan.clone().unwrap_or_else(|| self.test.plan(self.first_seed.wrapping_add(index)))
    }
}

impl<'scope, 'env> Search<'scope, 'env> {
    fn new(campaign: &'env Campaign<'env>, executor: &'env dyn Executor, pool: Pool<'scope, 'env>) -> Self {
        Self {
            campaign,
            executor,
            pool,
            budget: Budget::new(campaign.test, campaign.time, campaign.plan.as_ref()),
            started: Instant::now(),
            started_runs: 0,
            further_runs: 0,
            promises: Promises::of(campaign.test, campaign.plan.as_ref()),
            suspects: VecDeque::new(),
            repeated: None,
            misses: BTreeMap::new(),
            unconfirmed: BTreeSet::new(),
            known: KnownFailures::default(),
            verdicts: Vec::new(),
            held: None,
            events: Vec::new(),
            is_over: false,
            has_announced_overtime: false,
            next_status: STATUS_INTERVAL,
            summary: Summary::default(),
        }
    }

    /// Returns the label and the plan of a run that must start now.
    fn next_run(&mut self) -> Option<(String, Plan)> {
        if self.is_over || self.executor.is_interrupted() || self.repeated.is_some() || self.pool.is_reserved() {
            return None;
        }
        let next =
            if self.suspects.is_empty() { self.new_run().or_else(|| self.further_run()) } else { self.repetition() }?;
        self.release_held(false);
        Some(next)
    }

    fn new_run(&mut self) -> Option<(String, Plan)> {
        let has_all = self.further_runs > 0 || self.campaign.max_runs.is_some_and(|max| self.started_runs >= max);
        if has_all || !self.pool.has_room() {
            return None;
        }
        if !self.budget.allows_run(self.started.elapsed()) {
            if self.started_runs > 0 {
                return None;
            }
            let needed = self.budget.shortest_run().as_secs_f64().ceil();
            self.announce_overtime(&format!("one run may need {needed} s after the start of its nodes"));
        }
        Some(self.take_next_seed())
    }

    /// Returns a run that may close the gaps of a campaign which would otherwise end.
    fn further_run(&mut self) -> Option<(String, Plan)> {
        if !self.pool.is_empty() || self.further_runs == MAX_FURTHER_RUNS {
            return None;
        }
        let gap = self.gaps().into_iter().find(|gap| !self.campaign.test.accepted.includes(gap))?;
        self.further_runs += 1;
        self.budget.total = Duration::MAX;
        self.events.push(Event::Note(format!("So far {}. A further run will try again.", gap.reason)));
        Some(self.take_next_seed())
    }

    fn take_next_seed(&mut self) -> (String, Plan) {
        let plan = self.campaign.plan_of(self.started_runs);
        self.started_runs += 1;
        (format!("run {} (seed {})", self.started_runs, plan.seed), plan)
    }

    /// Returns the gaps of the whole campaign. It has none if it fails for another reason.
    fn gaps(&self) -> Vec<Gap> {
        let is_ok = self.summary.runs > 0 && self.verdicts.is_empty() && !self.is_over;
        if is_ok && !self.executor.is_interrupted() { self.promises.gaps() } else { Vec::new() }
    }

    fn repetition(&mut self) -> Option<(String, Plan)> {
        let has_time = self.budget.allows_run(self.started.elapsed());
        if !self.pool.is_empty() || !has_time && self.summary.runs > 0 {
            return None;
        }
        // Broken rules come first, since the time may not suffice for all.
        let index = self.suspects.iter().position(|suspect| suspect.rule().is_some()).unwrap_or(0);
        let suspect = self.repeated.insert(self.suspects.remove(index)?);
        let plan = suspect.result.as_ref().map_or(&suspect.job.plan, |run| &run.plan);
        Some((format!("{}, alone", suspect.job.label), plan.clone()))
    }

    /// Lets the runs go on for a moment, and takes the result of one that has ended.
    fn wait(&mut self) {
        let now = self.started.elapsed();
        self.keep_time(now);
        self.answer_stalls();
        if self.campaign.jobs != Jobs::ONE && self.next_status <= now && !self.is_over {
            self.next_status = now + STATUS_INTERVAL;
            let running = self.pool.jobs().len();
            self.executor.progress(&format!("{} s: {} done, {running} running", now.as_secs(), self.summary.runs));
        }

        let Some(finished) = self.pool.poll() else { return };
        self.summary.max_clusters = self.summary.max_clusters.max(finished.clusters);
        match self.repeated.take() {
            Some(suspect) => self.compare(suspect, finished),
            None if finished.has_stalled_alone() => self.confirm(finished),
            None => self.sort(finished),
        }
    }

    fn answer_stalls(&mut self) {
        // A rule that is known to be broken needs no further confirmation.
        for rule in self.summary.broken.keys() {
            self.pool.deny_second_chances_for(rule);
        }
        if let Some(job) = self.pool.grant_second_chance(self.campaign.test.recovery) {
            self.executor.progress(&format!("{}: it now runs alone, with a new time limit", job.label));
        }
    }

    /// Ends the faults in time for the recovery, and the runs when the time is over.
    fn keep_time(&mut self, now: Duration) {
        let has_verdict = self.summary.runs > 0;
        // A part of a plan could not clear it of a broken rule.
        let needs_whole_plan = self.repeated.as_ref().is_some_and(|suspect| suspect.rule().is_some());
        let is_late = !needs_whole_plan && self.budget.end_of_faults() <= now;
        // A suspect waits for all other runs. If only the time counts, new runs can make up for their rest.
        let has_suspect = !self.suspects.is_empty() || self.pool.is_reserved();
        let is_in_the_way = has_suspect && self.repeated.is_none() && self.campaign.max_runs.is_none();
        if self.budget.can_cut && (is_late || is_in_the_way) {
            let has_had_faults = |job: &Job| job.time_since_faults_began() >= Some(self.budget.min_faults);
            self.pool.jobs().filter(|job| is_late && has_verdict || has_had_faults(job)).for_each(Job::end_faults);
        }

        if self.budget.total <= now && !self.is_over {
            if has_verdict {
                self.pool.jobs().for_each(Job::cancel);
            } else {
                self.announce_overtime("no run has a verdict yet");
            }
        }
    }

    fn announce_overtime(&mut self, reason: &str) {
        if !std::mem::replace(&mut self.has_announced_overtime, true) {
            self.events
                .push(Event::Overtime(format!("The limit of {:?} may be exceeded: {reason}.", self.budget.total)));
        }
    }

    /// Decides what becomes of a run that has ended.
    fn sort(&mut self, finished: Finished) {
        let verdict = finished.verdict();
        let is_familiar = match &finished.result {
            Ok(run) if finished.rule().is_some() => self.known.contains(run),
            Ok(run) => self.verdicts.contains(&run.report.verdict()),
            Err(_) => false,
        };
        // Ctrl-C interrupts all runs, and one report of that is enough.
        if self.is_over || verdict == Some(Verdict::Interrupted) && is_familiar {
            return;
        }

        let is_cut_too_short = finished.job.was_cut() && verdict == Some(Verdict::Vacuous) && self.summary.runs > 0;
        if is_cut_too_short || finished.job.is_cancelled() && verdict == Some(Verdict::Interrupted) {
            let reason = format!("There was too little time for a verdict on {}.", finished.job.label);
            self.leave_open(finished, reason);
        } else if finished.is_suspect() && !is_familiar {
            self.executor.progress(&format!("{}, so it will be repeated alone.", suspicion(&finished)));
            self.suspects.push_back(finished);
        } else {
            self.judge(finished);
        }
    }

    /// Takes a repetition of a suspect, whose result counts in its place.
    fn compare(&mut self, suspect: Finished, mut repetition: Finished) {
        if repetition.verdict() == Some(Verdict::Interrupted) {
            self.suspects.push_front(suspect);
            return;
        }
        if let Ok(run) = &mut repetition.result {
            run.report.record.notes.push(format!("{}. This run has repeated its plan alone.", suspicion(&suspect)));
        }

        if repetition.outcome() != suspect.outcome() {
            self.note_miss(suspect);
        }
        self.confirm(repetition);
    }

    /// Takes the result of a cluster that was alone. Suspects with the same outcome need no further confirmation.
    fn confirm(&mut self, finished: Finished) {
        let outcome = finished.outcome().to_owned();
        self.sort(finished);
        for suspect in self.take_suspects(&outcome) {
            self.sort(suspect);
        }
    }

    /// Decides on a suspect whose repetition has had another outcome.
    fn note_miss(&mut self, suspect: Finished) {
        if suspect.verdict() != Some(Verdict::Vacuous) {
            self.pool.back_off(suspect.clusters);
        }
        let Some(rule) = suspect.rule().map(str::to_owned) else {
            let cause = if suspect.result.is_err() { "Load, or a shared port or file," } else { "Load" };
            let reason = format!("{}, but not when run alone. {cause} may explain that.", suspicion(&suspect));
            return self.set_aside(suspect, reason);
        };

        // Overload fails many runs at once, so the suspects of a rule share its repetitions, and take turns.
        self.suspects.push_back(suspect);
        let misses = self.misses.entry(rule.clone()).or_default();
        *misses += 1;
        if !misses.is_multiple_of(REPETITIONS) {
            return;
        }

        for suspect in self.take_suspects(&rule) {
            let reason = format!("{}, but {REPETITIONS} isolated repetitions did not.", suspicion(&suspect));
            self.leave_unconfirmed(suspect, reason);
        }
    }

    /// Reports a suspect that has broken a rule. It makes the campaign *incomplete*, unless the test accepts that.
    fn leave_unconfirmed(&mut self, mut suspect: Finished, reason: String) {
        let Ok(Run { report, .. }) = &mut suspect.result else { return self.set_aside(suspect, reason) };
        let rules: BTreeSet<_> = report.findings.iter().filter_map(Finding::rule).collect();
        let gap = |rule| UNCONFIRMED_VIOLATION.gap_of(rule, format!("the violation of `{rule}` is not confirmed"));
        let gaps: Vec<_> = rules.into_iter().map(gap).collect();

        // Overload fails many runs at once, and one report of each gap is enough.
        let is_news = !self.is_over && gaps.iter().any(|gap| !self.unconfirmed.contains(&gap.name()));
        match self.campaign.test.accepted.check(&gaps) {
            Err(refusal) if is_news => {
                self.unconfirmed.extend(gaps.iter().map(Gap::name));
                leave_undecided(report, &reason);
                report.findings[0].sentences.extend(refusal.lines_with([]));
                self.judge(suspect);
            }
            _ => self.set_aside(suspect, reason),
        }
    }

    /// Removes the suspects with this outcome from the queue.
    fn take_suspects(&mut self, outcome: &str) -> VecDeque<Finished> {
        let (taken, others) = self.suspects.drain(..).partition(|suspect| suspect.outcome() == outcome);
        self.suspects = others;
        taken
    }

    /// Counts the result of a run, and reports it unless it is a known failure.
    fn judge(&mut self, Finished { result, job, time, clusters }: Finished) {
        self.release_held(false);
        let mut run = match result {
            Ok(run) => run,
            Err(error) => {
                self.events.push(Event::Failed(job.plan.clone(), error));
                return self.stop();
            }
        };

        self.summary.runs += 1;
        self.summary.faults += run.report.record.faults.iter().filter(|fault| fault.had_effect).count();
        self.promises.add(&run.report);
        run.report.count_shapes(&mut self.summary.coverage);
        if job.was_cut() && !run.report.record.has_stalled_alone {
            let note = "The campaign ended the faults early, for lack of time or to examine another run alone.";
            run.report.record.notes.push(note.to_owned());
        }
        if clusters > 1 && run.report.is_exit() {
            let note = format!("Up to {clusters} clusters ran at a time. Check that they share no port or file.");
            run.report.record.notes.push(note);
        }

        if let Some(rule) = run.report.rule() {
            *self.summary.broken.entry(rule.to_owned()).or_default() += 1;
            if self.known.contains(&run) {
                return self.executor.progress(&format!("{}: `{rule}` again", job.label));
            }
            self.known.add(&run);
            if !self.campaign.keeps_going {
                self.stop();
            }
        }

        if run.report.verdict() == Verdict::Ok {
            self.budget.learn(&run.report.record, time);
            self.held = Some((run, time));
        } else {
            self.verdicts.push(run.report.verdict());
            self.events.push(Event::Judged { run, time, is_last: false });
        }
    }

    /// Reports a run that could not be decided. With a sign of a failure, it makes the campaign *incomplete*.
    fn leave_open(&mut self, mut finished: Finished, reason: String) {
        let has_sign = |run: &Run| {
            let record = &run.report.record;
            let has_anomaly = !record.checked.anomalies.is_empty();
            let is_stuck = record.is_interrupted && self.budget.is_overdue(record);
            // A run that ends while its final reads lack updates, or during its second chance, is truncated.
            has_anomaly || is_stuck || record.truncated.is_some()
        };
        let is_news = !self.is_over && !self.verdicts.contains(&Verdict::Incomplete);
        match &mut finished.result {
            Ok(run) if is_news && has_sign(run) => {
                leave_undecided(&mut run.report, &reason);
                self.judge(finished);
            }
            _ => self.set_aside(finished, reason),
        }
    }

    fn set_aside(&mut self, mut finished: Finished, reason: String) {
        *self.summary.set_aside.entry(finished.outcome().to_owned()).or_default() += 1;
        if let Ok(run) = &mut finished.result {
            leave_undecided(&mut run.report, &reason);
        }
        self.events.push(Event::SetAside { plan: finished.job.plan.clone(), result: finished.result, reason });
    }

    fn release_held(&mut self, is_last: bool) {
        if let Some((run, time)) = self.held.take() {
            self.events.push(Event::Judged { run, time, is_last });
        }
    }

    fn stop(&mut self) {
        self.is_over = true;
        self.pool.jobs().for_each(Job::cancel);
    }

    /// Reports the suspects that were not repeated, the last run, and the gaps.
    fn finish(&mut self) {
        while let Some(suspect) = self.suspects.pop_front() {
            let reason = format!("{}, and the campaign ended before it was repeated alone.", suspicion(&suspect));
            if suspect.rule().is_some() {
                self.leave_unconfirmed(suspect, reason);
            } else {
                self.leave_open(suspect, reason);
            }
        }
        self.release_held(true);
        match self.campaign.test.accepted.check(&self.gaps()) {
            Ok(lines) => self.events.extend(lines.into_iter().map(Event::Note)),
            Err(refusal) => {
                self.events.push(Event::Refused { verdict: refusal.verdict, text: refusal.text });
            }
        }
        self.summary.time = self.started.elapsed();
    }
}

fn suspicion(suspect: &Finished) -> String {
    let what = match (suspect.rule(), &suspect.result) {
        (Some(rule), _) => format!("broke the rule `{rule}`"),
        (None, Ok(run)) => format!("was {}", run.report.verdict().name()),
        (None, Err(_)) => "failed to start".to_owned(),
    };
    format!("With {} clusters running, {} {what}", suspect.clusters, suspect.job.label)
}

/// Number of runs alone that try to confirm a broken rule. A real failure may need timing that few runs have.
const REPETITIONS: u32 = 3;
/// Number of runs that a campaign adds to close its gaps.
const MAX_FURTHER_RUNS: u32 = 3;
const STATUS_INTERVAL: Duration = Duration::from_secs(15);
