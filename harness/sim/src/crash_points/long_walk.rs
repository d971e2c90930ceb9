//! Reaches the work that code does only after many steps, such as a compaction or the start of a new segment.
//!
//! Faults in each step of a long walk would cost far too much. So the walk gets them only at its end, and in the steps
//! with a new combination of calls. A driver with generated actions gets a second walk with those, since a pin cannot
//! mix them with listed ones.

use super::causes::generalise;
use super::failure::Failure;
use super::host::{Recording, Trial};
use super::recorder::{STAGES_OF_STEP, only_reads};
use super::schedule::Run;
use super::search::Stop;
use super::test::Test;
use proofmark_engine::internal::link::{Pace, Path, RandomActions, Rule, Stage};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Instant;

impl Test<'_> {
    /// Returns the beginnings of the long walk that end shortly after such a step, and the whole walk.
    ///
    /// If the walk fails, only the first call returns that failure. Later calls return the steps before it.
    pub(super) fn late_runs(&mut self) -> Result<Vec<Run>, Stop> {
        if self.late_runs.is_none() {
            self.search.pace = Pace::Yielding;
            let mut failure = None;
            self.late_runs = Some(self.walk(&mut failure)?);
            if let Some(failure) = failure {
                self.is_failure_of_long_walk = true;
                return Err(Stop::Failed(failure));
            }
        }
        Ok(self.late_runs.clone().unwrap_or_default())
    }

    fn walk(&self, failure: &mut Option<Failure>) -> Result<Vec<Run>, Stop> {
        let length = self.long_walk_steps.unwrap_or(DEFAULT_STEPS);
        if length == 0 {
            return Ok(Vec::new());
        }
        let Some(initial) = self.paths.last().map(|path| path.initial.clone()) else { return Ok(Vec::new()) };
        let start = Instant::now();
        let mut known = BTreeSet::new();
        let mut steps = 0;
        // A short time limit must leave time for faults.
        let is_in_time = || self.timeout.is_none_or(|time| start.elapsed() < time / SHARES_OF_TIME);
        for path in self.paths.iter().rev().take(MAX_COMPARED_RUNS) {
            known.extend(kinds_of_steps(&*self.search.record_path(path)?).into_values());
            steps += path.actions.len();
            if !is_in_time() {
                break;
            }
        }

        let empty = Path { initial, actions: Vec::new(), is_pinned: false };
        let mut trial = self.search.trial_of(&empty);
        trial.options.records_points = false;
        trial.incarnation.random_steps = self.timeout.map_or(length as usize, |time| {
            let affordable = (time / SHARES_OF_TIME).as_nanos() * steps as u128 / start.elapsed().as_nanos().max(1);
            affordable.min(length.into()) as usize
        });

        let mut runs = self.runs_of_walk(&trial, &empty, &mut known, failure)?;
        if self.search.link.has_generator() && failure.is_none() {
            trial.incarnation.random_actions = RandomActions::Generated;
            runs.extend(self.runs_of_walk(&trial, &empty, &mut known, failure)?);
        }
        Ok(runs)
    }

    /// Takes one walk from the start of an empty path. `known` has the combinations of calls that other runs have.
    fn runs_of_walk(
        &self,
        trial: &Trial,
        empty: &Path,
        known: &mut BTreeSet<BTreeSet<String>>,
        failure: &mut Option<Failure>,
    ) -> Result<Vec<Run>, Stop> {
        let walk = match self.search.record(trial) {
            Err(Stop::Failed(end)) if end.symptom().rule == Rule::Undecided => end.last,
            Err(Stop::Failed(end)) if end.symptom().rule != Rule::NoHang => Arc::clone(&failure.insert(end).last),
            result => result?,
        };

        // The walk may reach states in which the model does not say what a crash leaves.
        let judged = walk.ended.allowed.iter().take_while(|allowed| allowed.is_some()).count();
        let judged = walk.ended.symptom.as_ref().map_or(judged, |(stage, _)| judged.min(*stage));
        let mut kinds = kinds_of_steps(&walk);
        kinds.retain(|&stage, _| stage + 1 < judged);
        let Some(&last) = kinds.keys().next_back() else { return Ok(Vec::new()) };

        kinds.retain(|_, kinds| known.insert(kinds.clone()));
        let mut stages: BTreeSet<_> = kinds.into_keys().take(MAX_NEW_STEPS).collect();
        stages.insert(last);
        let run = |first_stage: usize| {
            // The next step shows whether the new files are durable.
            let actions = walk.actions_until(last.min(first_stage + STAGES_OF_STEP));
            Run { path: Path { actions, ..empty.clone() }, first_stage }
        };
        Ok(stages.into_iter().map(run).collect())
    }
}

/// Returns the stage of each action, with the kinds of changes and syncs that it and the time after it have.
fn kinds_of_steps(run: &Recording) -> BTreeMap<usize, BTreeSet<String>> {
    let stages = &run.log.stages;
    let actions = (0..stages.len()).filter(|&stage| matches!(stages[stage], Stage::Perform(_)));
    let mut steps: BTreeMap<_, _> = actions.map(|stage| (stage, BTreeSet::new())).collect();
    for logged in run.log.calls.iter().filter(|it| !only_reads(&it.call) && stages[it.stage] != Stage::Drop) {
        if let Some((_, kinds)) = steps.range_mut(..=logged.stage).next_back() {
            kinds.insert(generalise(&logged.call.to_string()));
        }
    }
    steps
}

/// The usual length of the walk, which passes the common thresholds up to 256 steps.
const DEFAULT_STEPS: u64 = 400;
const MAX_NEW_STEPS: usize = 6;
/// Number of other runs with which the walk is compared.
const MAX_COMPARED_RUNS: usize = 32;
/// With a time limit, the comparison and the walk may each take one of this many shares.
const SHARES_OF_TIME: u32 = 20;
