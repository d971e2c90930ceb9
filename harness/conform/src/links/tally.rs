//! Combines the verdicts of trace validation and client histories on simulated runs.

use super::guide::{Features, Guide};
use super::{Link, LinkResult, Plan, judge_seeds};
use crate::mismatch::Mismatch;
use crate::outcome::{Conformance, FoundDivergence, UNJUDGED};
use crate::sim::{Course, Fault, FaultCounts, RecoveryCheck, SAME_RECOVERY};
use crate::trace::TraceCoverage;
use proofmark_base::Verdict;
use proofmark_check::counterexample_file::Saved;
use proofmark_check::internal::compact;
use proofmark_check::{Phase, Progress, Watch, memory};
use proofmark_core::Core;
use proofmark_history::Drawing;
use proofmark_input::names::InputError;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Instant;

/// The simulated runs of a system, with its type erased.
pub(crate) struct Seeds<'a> {
    pub(crate) system: &'static str,
    /// The kinds of the model's actions that the code has.
    pub(crate) kinds: Vec<&'static str>,
    pub(crate) faults: Vec<Fault>,
    pub(crate) judge: &'a JudgeRun<'a>,
    pub(crate) shrink: &'a ShrinkRun<'a>,
}

/// Judges a run by some links.
type JudgeRun<'a> = dyn Fn(&Course, &[Link]) -> Result<Tally, InputError> + Sync + 'a;

/// Shortens a run in which a link found a divergence, if it can be shown as a counterexample.
type ShrinkRun<'a> = dyn Fn(&Course, Link, &FoundDivergence) -> Result<Option<Shrunk>, InputError> + 'a;

/// A shortened run.
pub(crate) struct Shrunk {
    /// The counterexample with its ID.
    pub(crate) kept: (String, Saved),
    /// The mismatch that the counterexample explains in words.
    pub(crate) mismatch: Mismatch,
    /// Drawing of the client history, if it is not linearizable.
    pub(crate) drawing: Option<Drawing>,
}

/// The verdicts of the links on a run, or on several.
#[derive(Default)]
pub(crate) struct Tally {
    pub(crate) runs: usize,
    pub(crate) steps: u64,
    /// Number of steps for which the model has no room.
    pub(crate) undecided: u64,
    pub(crate) validated: TraceCoverage,
    pub(crate) fired: FaultCounts,
    /// The first divergence that each link has found.
    pub(crate) divergences: BTreeMap<Link, FoundDivergence>,
    /// The links that reached a limit.
    pub(crate) incomplete: BTreeSet<Link>,
    /// Number of runs that ended early, whose client histories are not checked.
    pub(crate) ended_early: u64,
    /// The features of one run, if it is guided.
    pub(crate) features: Features,
    /// The run in which one link diverged.
    pub(crate) diverging: Option<Course>,
}

impl Seeds<'_> {
    /// Judges the runs of a plan by some links. A link ends with the least seed in which it finds a divergence.
    pub(crate) fn judge(
        &self,
        plan: &Plan<'_>,
        links: &[Link],
        watch: &dyn Watch,
    ) -> Result<Vec<LinkResult>, InputError> {
        let started = Instant::now();
        let mut tallies: BTreeMap<_, _> = compact::collect(links.iter().map(|&link| (link, Tally::default())));
        let last_seeds: Vec<_> = links.iter().map(|&link| (link, AtomicU64::new(u64::MAX))).collect();
        let judge = |seed| {
            let open = last_seeds.iter().filter(|(_, last)| seed <= last.load(Relaxed));
            let open: Vec<_> = open.map(|(link, _)| *link).collect();
            let run = if open.is_empty() { Tally::default() } else { (self.judge)(&Course::of(seed), &open)? };
            for (_, last) in last_seeds.iter().filter(|(link, _)| run.has_diverged(*link)) {
                last.fetch_min(seed, Relaxed);
            }
            Ok((seed, run))
        };
        let stopped = judge_seeds(&plan.seeds, watch, judge, |batch| {
            for (seed, run) in &batch {
                for (link, tally) in tallies.iter_mut().filter(|(link, tally)| !tally.has_diverged(**link)) {
                    tally.add(*link, &Course::of(*seed), run);
                }
            }
            if tallies.iter().all(|(link, tally)| tally.has_diverged(*link)) {
                return ControlFlow::Break(());
            }
            ControlFlow::Continue(tallies.values().map(|tally| tally.steps).max().unwrap_or_default())
        })?;
        let seconds = started.elapsed().as_secs_f64();
        tallies.into_iter().map(|(link, tally)| self.conclude(plan, link, tally, stopped, seconds)).collect()
    }

    /// Judges runs that a [`Guide`] chooses. The choice depends neither on the links nor on the number of runs, so a
    /// shorter search by one link finds the same divergence.
    pub(crate) fn judge_guided(
        &self,
        plan: &Plan<'_>,
        links: &[Link],
        watch: &dyn Watch,
    ) -> Result<Vec<LinkResult>, InputError> {
        let (started, mut guide, judge) = (Instant::now(), Guide::new(plan.seeds.start), self.judge);
        let mut tallies: BTreeMap<_, _> = compact::collect(links.iter().map(|&link| (link, Tally::default())));
        let (mut open, mut stopped) = (links.to_vec(), false);
        let (mut done, all) = (0, plan.seeds.end.saturating_sub(plan.seeds.start));
        while done < all && !open.is_empty() && !stopped {
            let courses = guide.batch();
            let batch = 0..(all - done).min(courses.len() as u64);
            let judge = |index| Ok((&courses[index as usize], judge(&courses[index as usize], &open)?));
            judge_seeds(&batch, &(), judge, |runs| {
                for (course, run) in runs {
                    guide.learn(course, &run.features);
                    for (link, tally) in tallies.iter_mut().filter(|(link, tally)| !tally.has_diverged(**link)) {
                        tally.add(*link, course, &run);
                    }
                }
                let is_done = tallies.iter().all(|(link, tally)| tally.has_diverged(*link));
                if is_done { ControlFlow::Break(()) } else { ControlFlow::Continue(0) }
            })?;
            open.retain(|link| !tallies[link].has_diverged(*link));
            done += batch.end;
            stopped = done < all && watch.interrupted();
            watch.progress(&Progress {
                phase: Phase::Runs,
                generated: tallies.values().map(|tally| tally.steps).max().unwrap_or_default(),
                distinct: done,
                queue: Some(all - done),
                depth: 0,
                memory: memory::resident(),
                elapsed: started.elapsed(),
            });
        }
        let seconds = started.elapsed().as_secs_f64();
        tallies.into_iter().map(|(link, tally)| self.conclude(plan, link, tally, stopped, seconds)).collect()
    }

    fn conclude(
        &self,
        plan: &Plan<'_>,
        link: Link,
        mut tally: Tally,
        stopped: bool,
        seconds: f64,
    ) -> Result<LinkResult, InputError> {
        let mut found = Conformance::new(self.system, link, tally.runs, tally.steps);
        found.mutant = plan.mutant.map(ToOwned::to_owned);
        found.seconds = seconds;
        found.divergence = tally.divergences.remove(&link);
        found.count_faults(&self.faults, &tally.fired);
        if link == Link::TraceValidation {
            found.left_out = tally.left_out();
            found.compared = tally.validated.compared;
            if found.divergence.is_none() {
                found.count_actions(&self.kinds, tally.validated.witnessed, plan.expects_coverage());
            }
        }
        if link == Link::ClientHistories && tally.ended_early > 0 {
            found.left_out.insert("guided runs that ended too early for this link", tally.ended_early);
        }
        found.verdict = match found.divergence {
            Some(_) if link == Link::TraceValidation => Verdict::Diverged,
            Some(_) => Verdict::Violated,
            None if stopped || tally.incomplete.contains(&link) => Verdict::Incomplete,
            None if plan.expects_coverage() && found.lacks_coverage() => Verdict::Vacuous,
            None => Verdict::Ok,
        };
        let kept = match found.divergence.as_mut().zip(tally.diverging) {
            // Checkpoints are no events of a cluster, so only the seed reproduces them.
            Some((divergence, course)) if plan.shrink && divergence.evidence != SAME_RECOVERY => {
                self.shorten(link, &course, divergence)?
            }
            _ => None,
        };
        Ok((found, kept))
    }

    /// Makes a divergence describe its shortened run, and returns that as a counterexample.
    fn shorten(
        &self,
        link: Link,
        course: &Course,
        divergence: &mut FoundDivergence,
    ) -> Result<Option<(String, Saved)>, InputError> {
        let Some(Shrunk { kept, mismatch, drawing }) = (self.shrink)(course, link, divergence)? else {
            return Ok(None);
        };
        let (id, saved) = &kept;
        divergence.id.clone_from(id);
        divergence.event = saved.steps.last().and_then(|step| step.action.clone());
        divergence.explanation.clone_from(&saved.explanation);
        divergence.mismatch = mismatch;
        divergence.events = saved.steps.len() - 1;
        divergence.drawing = drawing;
        Ok(Some(kept))
    }
}

impl Tally {
    /// Returns the number of steps that are not decided, with the reason.
    pub(crate) fn left_out(&self) -> BTreeMap<&'static str, u64> {
        let mut left_out = BTreeMap::new();
        if self.undecided > 0 {
            left_out.insert(UNJUDGED, self.undecided);
        }
        left_out
    }

    /// Adds the result of a run's check of recovery to trace validation. A step that the model does not have takes
    /// precedence.
    pub(crate) fn add_recovery<C: Core>(&mut self, check: Option<RecoveryCheck<'_, C>>) {
        if let Some(divergence) = check.and_then(RecoveryCheck::finish) {
            self.offer(Link::TraceValidation, &|| divergence.clone());
        }
    }

    /// Keeps a divergence, unless the link has one.
    pub(crate) fn offer(&mut self, link: Link, divergence: &dyn Fn() -> FoundDivergence) {
        self.divergences.entry(link).or_insert_with(divergence);
    }

    /// Adds what a link has found in a run. A failure that is not certain only makes the link incomplete.
    pub(crate) fn add_failure(&mut self, link: Link, certain: bool, found: FoundDivergence) {
        if certain {
            self.divergences.insert(link, found);
        } else {
            self.incomplete.insert(link);
        }
    }

    fn has_diverged(&self, link: Link) -> bool {
        self.divergences.contains_key(&link)
    }

    /// Adds what a link says of a run.
    fn add(&mut self, link: Link, course: &Course, run: &Self) {
        self.runs += run.runs;
        self.steps += run.steps;
        self.undecided += run.undecided;
        self.ended_early += u64::from(course.ends_early);
        self.validated.add(&run.validated);
        self.fired.add(&run.fired);
        self.incomplete.extend(run.incomplete.get(&link));
        if let Some(found) = run.divergences.get(&link) {
            let seed = course.forks.is_empty().then_some(course.seed);
            let at = seed.map_or_else(|| format!("guided run {}", self.runs), |seed| format!("seed {seed}"));
            self.divergences.insert(link, FoundDivergence { at, seed, is_guided: seed.is_none(), ..found.clone() });
            self.diverging = Some(course.clone());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Mutex;

    /// Judges 100 seeds on one thread. Returns the verdicts, and the links that were asked about each seed.
    fn judge(run: impl Fn(u64) -> Result<Tally, InputError> + Sync) -> (Vec<Conformance>, Vec<Vec<Link>>) {
        let asked = Mutex::new(Vec::new());
        let judge = |course: &Course, links: &[Link]| {
            asked.lock().unwrap().push(links.to_vec());
            run(course.seed)
        };
        let found = rayon::ThreadPoolBuilder::new().num_threads(1).build().unwrap().install(|| {
            let shrink = &|_: &_, _, _: &_| Ok(None);
            let seeds = Seeds { system: "test", kinds: Vec::new(), faults: Vec::new(), judge: &judge, shrink };
            seeds.judge(
                &Plan { seeds: 0..100, ..Plan::default() },
                &[Link::TraceValidation, Link::ClientHistories],
                &(),
            )
        });
        (found.unwrap().into_iter().map(|(found, _)| found).collect(), asked.into_inner().unwrap())
    }

    fn diverging(links: &[(Link, bool)]) -> Tally {
        let divergences = links.iter().filter(|(_, does)| *does).map(|(link, _)| (*link, FoundDivergence::default()));
        Tally { runs: 1, divergences: divergences.collect(), ..Tally::default() }
    }

    #[test]
    fn a_link_is_not_asked_about_seeds_after_its_first_divergence() {
        let (found, asked) =
            judge(|seed| Ok(diverging(&[(Link::TraceValidation, seed >= 1), (Link::ClientHistories, seed >= 3)])));
        let both = vec![Link::TraceValidation, Link::ClientHistories];
        assert_eq!(asked, [both.clone(), both, vec![Link::ClientHistories], vec![Link::ClientHistories]]);
        let ends: Vec<_> =
            found.iter().map(|found| (found.verdict, found.runs, found.divergence.as_ref().unwrap().seed)).collect();
        assert_eq!(ends, [(Verdict::Diverged, 2, Some(1)), (Verdict::Violated, 4, Some(3))]);
    }

    #[test]
    fn a_guided_search_depends_neither_on_threads_nor_on_links_nor_on_its_length() {
        let judge = |course: &Course, _: &[Link]| {
            let fork = course.forks[course.forks.len() - 1];
            let found = diverging(&[
                (Link::TraceValidation, fork.seed.is_multiple_of(5)),
                (Link::ClientHistories, course.forks.len() > 4),
            ]);
            Ok(Tally { steps: fork.seed % 100, features: [(fork.seed % 50, fork.events + 1)].into(), ..found })
        };
        let search = |threads, links: &[Link], runs| {
            rayon::ThreadPoolBuilder::new().num_threads(threads).build().unwrap().install(|| {
                let shrink = &|_: &_, _, _: &_| Ok(None);
                let seeds = Seeds { system: "test", kinds: Vec::new(), faults: Vec::new(), judge: &judge, shrink };
                let mut found = seeds.judge_guided(&Plan { seeds: 0..runs, ..Plan::default() }, links, &()).unwrap();
                let (found, _) = found.pop().unwrap();
                (found.runs as u64, found.steps, found.divergence.unwrap().at)
            })
        };
        let found = search(1, &[Link::TraceValidation, Link::ClientHistories], 10_000);
        assert_eq!(found.2, format!("guided run {}", found.0));
        assert_eq!(search(4, &[Link::ClientHistories], found.0), found);
    }

    #[test]
    fn an_uncertain_failure_makes_its_link_incomplete_and_is_no_divergence() {
        let mut judged = Tally::default();
        judged.add_failure(Link::TraceValidation, false, FoundDivergence::default());
        judged.add_failure(Link::ClientHistories, true, FoundDivergence::default());
        assert_eq!(Vec::from_iter(judged.incomplete), [Link::TraceValidation]);
        assert_eq!(judged.divergences.into_keys().collect::<Vec<_>>(), [Link::ClientHistories]);
    }

    #[test]
    fn a_limit_in_one_run_makes_only_its_link_incomplete() {
        let cut = |seed| (seed == 40).then_some(Link::ClientHistories).into_iter().collect();
        let (found, _) = judge(|seed| Ok(Tally { incomplete: cut(seed), ..diverging(&[]) }));
        let ends: Vec<_> = found.iter().map(|found| (found.verdict, found.runs)).collect();
        assert_eq!(ends, [(Verdict::Ok, 100), (Verdict::Incomplete, 100)]);
    }
}
