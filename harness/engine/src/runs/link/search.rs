//! The tour and the walks.
//!
//! The runs come in rounds. Each round is planned from the seed and the results of earlier rounds alone, so the number
//! of threads changes nothing.

mod verdict;

use super::context::Context;
use super::experiments;
use super::graph::{ActionId, EdgeId, Graph, StateId};
use super::job::{Finished, Job, Mode};
use super::late_threads::LateThreads;
use super::map::{Hop, Map};
use super::options::{Kept, Options};
use super::outcome::{self, Outcome};
use super::plan::Plan;
use super::progress::RunsProgress;
use super::record::{Pace, Record};
use super::starts::Starts;
use super::tally::{Tally, gaps};
use super::tour_length::min_tour_steps;
use super::workers::Control;
use crate::runs::coverage::Coverage;
use fastrand::Rng;
use proofmark_base::Verdict;
use proofmark_check::internal::{Path, cover_lazily};
use proofmark_check::{Watch, memory};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Tests the code, up to its first failure. The outcome has neither the model's check nor the pins.
///
/// `adapts_to` returns true if it has removed the cause of a failure. The search then starts again.
pub(super) fn search(
    context: &Arc<Context>,
    spent: &Spent,
    adapts_to: &dyn Fn(&Record) -> bool,
    watch: &dyn Watch,
) -> Outcome {
    let graph = &context.graph;
    if graph.allows_tour() {
        graph.look_for_omitted_variables((0..graph.edges.len() as EdgeId).collect(), SAMPLE_BYTES);
    }

    let options = &context.options;
    let mut search = Search {
        context,
        options,
        spent,
        watch,
        paths: Vec::new(),
        start: Instant::now(),
        rng: Rng::with_seed(options.seed),
        tally: Tally::new(graph, &context.properties.expected_failures),
        starts: Starts::default(),
        map: Arc::default(),
        learns: false,
        recent_jobs: Vec::new(),
        late_threads: LateThreads::from_now(),
        walks: 0,
        planned_steps: 0,
        tour_cut: Some(Cut::Unfinished),
        undecided: None,
    };
    let ended = search.run().and_then(|()| search.judge_late_threads());
    if let Err(Stop::Failed(record)) = &ended
        && (reveals_omitted_variable(graph, record) || adapts_to(record))
    {
        return self::search(context, spent, adapts_to, watch);
    }
    if search.tour_cut.is_none()
        && let Some(edge) = search.tally.withheld().next()
    {
        search.tour_cut = Some(Cut::Withheld { state: edge.from, action: edge.action });
    }

    let is_complete = search.is_complete();
    let has_only_generated = graph.edges.is_empty() && search.tally.generated > 0;
    let mut coverage = search.tally.coverage(is_complete && !has_only_generated);
    if has_only_generated {
        coverage.transitions = None;
    }
    let time = search.start.elapsed();
    let outcome = search.verdict(ended);
    let mut gaps = Vec::new();
    if outcome.verdict == Verdict::Ok {
        if !is_complete {
            coverage.reservations.insert(0, "this is a sample, not a complete tour".to_owned());
        }
        gaps = gaps::of_pass(&search.tally, &coverage);
        gaps.extend(experiments::relaxed_rules(context));
    }
    spent.add_to(&mut coverage);
    Outcome { coverage, gaps, paths: search.paths, omits_variables: graph.omits_variables(), time, ..outcome }
}

/// The walks that have come before a search. They count towards its limits.
#[derive(Default)]
pub(super) struct Spent {
    pub(super) coverage: Coverage,
    pub(super) time: Duration,
}

impl Spent {
    /// Adds the counts of the steps and the runs. The transitions are left out, since the search may repeat them.
    fn add_to(&self, total: &mut Coverage) {
        total.steps += self.coverage.steps;
        total.generated += self.coverage.generated;
        total.runs += self.coverage.runs;
        total.refused += self.coverage.refused;
        total.ignored += self.coverage.ignored;
        for (kind, taken) in &self.coverage.actions {
            *total.actions.entry(kind.clone()).or_default() += taken;
        }
    }
}

/// Returns whether a failed run is the first to show that `==` omits a variable. It may then have got wrong states.
fn reveals_omitted_variable(graph: &Graph, record: &Record) -> bool {
    if !graph.allows_tour() || graph.omits_variables() || record.is_generated {
        return false;
    }
    let mut edges: Vec<_> = record.moves.iter().filter_map(|candidate| candidate.edge).collect();
    edges.sort_unstable();
    edges.dedup();
    graph.look_for_omitted_variables(edges, usize::MAX);
    graph.omits_variables()
}

struct Search<'a> {
    context: &'a Arc<Context>,
    options: &'a Options,
    spent: &'a Spent,
    watch: &'a dyn Watch,
    /// The runs that have passed, if the tactics keep them.
    paths: Vec<outcome::Path>,
    start: Instant,
    rng: Rng,
    tally: Tally<'a>,
    starts: Starts,
    map: Arc<Map>,
    /// Whether runs are added to the map. A tour that is planned in advance needs none.
    learns: bool,
    recent_jobs: Vec<Job>,
    late_threads: LateThreads,
    /// Number of walks so far.
    walks: u64,
    /// Number of steps at which the current phase will have ended, at the earliest.
    planned_steps: u64,
    /// The reason why the tour is not complete.
    tour_cut: Option<Cut>,
    /// The first run that could not be judged.
    undecided: Option<Record>,
}

/// The source of a walk's actions.
#[derive(Clone, Copy)]
enum Walk {
    Listed,
    Generated,
}

/// Whether the user's time limit may stop some runs.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TimeLimit {
    Applies,
    /// A sample that has used up its time still needs these runs for its verdict.
    Ignored,
}

/// A reason why the search ends early.
enum Stop {
    Failed(Box<Record>),
    Timeout,
    /// The process has exceeded this limit.
    Memory(u64),
    Interrupted,
}

/// A reason why a tour is not complete.
#[derive(Clone, Copy)]
enum Cut {
    Unfinished,
    LargeModel,
    LongTour,
    ManyPositions,
    Unrepeatable,
    Withheld { state: StateId, action: ActionId },
}

impl Search<'_> {
    fn run(&mut self) -> Result<(), Stop> {
        let graph = &self.context.graph;
        if graph.initial == 0 {
            self.tour_cut = None;
            return Ok(());
        }

        let requests = graph.edges.iter().filter(|edge| edge.is_request).count() as u64;
        let tour_budget = self.options.sample.map_or(u64::MAX, |steps| steps / 2);
        let has_tour = graph.allows_tour() && requests <= tour_budget;
        self.learns = !(self.context.has_lazy_walks() || has_tour && graph.roles.is_deterministic());

        // This also tests the initial states that have no action.
        if has_tour {
            self.round((0..graph.initial).map(|initial| (initial, Plan::Path(Vec::new()))).collect(), Mode::Search)?;
        }
        self.tour_cut = match (has_tour, self.learns) {
            (false, _) => Some(Cut::LargeModel),
            (true, false) => self.planned_tour(tour_budget)?,
            (true, true) => self.adaptive_tour(tour_budget)?,
        };

        let walks_of_turn = self.walks_of_turn().len() as u64;
        if walks_of_turn == 0 {
            return Ok(());
        }

        let mut usual_steps = (walks_of_turn * self.tally.steps.max(MIN_WALK_STEPS)).min(MAX_WALK_STEPS);
        if self.context.has_lazy_walks() {
            usual_steps = usual_steps.min(graph.affordable_steps());
        }
        let rest_of_sample = self.options.sample.map(|steps| steps.saturating_sub(self.tally.steps));
        let walk_steps = rest_of_sample.or(self.options.walk_steps).unwrap_or(usual_steps);
        self.walk(walk_steps.saturating_sub(self.spent.coverage.steps), Mode::Search)?;
        self.try_decoys()?;

        // State that the model lacks may have led the walks to new positions.
        if self.tour_cut.is_none() && self.learns {
            let budget = self.options.sample.unwrap_or(u64::MAX).saturating_sub(self.spent.coverage.steps);
            self.tour_cut = self.adaptive_tour(budget)?;
        }
        self.hurry_recent_runs()
    }

    /// Repeats the last runs with tasks that fall behind, unless a walk has done that. They add no coverage.
    fn hurry_recent_runs(&mut self) -> Result<(), Stop> {
        if !self.context.can_hurry() || self.tally.has_hurried {
            return Ok(());
        }
        let jobs = self.recent_jobs.iter().map(|job| Job { pace: Pace::Hurried, ..job.clone() }).collect();
        self.perform_without_coverage(jobs, TimeLimit::Applies)
    }

    /// Waits for the threads that the last runs have left behind, and looks for the cause of their panics.
    fn judge_late_threads(&mut self) -> Result<(), Stop> {
        if self.context.machine.schedules_threads() {
            return Ok(());
        }
        let start = Instant::now();
        self.late_threads.wait(&|| {});
        // Other tests may have caused the wait, so it must not use up the time limit.
        self.start += start.elapsed();
        self.perform_without_coverage(Vec::new(), TimeLimit::Ignored)
    }

    fn perform_without_coverage(&mut self, jobs: Vec<Job>, time_limit: TimeLimit) -> Result<(), Stop> {
        let (runs, stop) = self.perform(jobs, time_limit);
        match runs.into_iter().find(|run| run.record.ends_search()) {
            Some(failed) => Err(Stop::Failed(Box::new(failed.record))),
            None => stop.map_or(Ok(()), Err),
        }
    }

    /// Takes every transition, along paths that are computed in advance.
    fn planned_tour(&mut self, budget: u64) -> Result<Option<Cut>, Stop> {
        let graph = &self.context.graph;
        // In the model's order, the same actions would follow each other in every state.
        let shuffled = |state| {
            let mut edges: Vec<_> = graph.edges_of(state).iter().filter(|edge| edge.is_request).collect();
            self.rng.shuffle(&mut edges);
            edges.iter().map(|edge| (edge.action, edge.to)).unzip()
        };
        let (actions, successors): (Vec<Vec<_>>, Vec<Vec<_>>) =
            (0..graph.states().len() as StateId).map(shuffled).unzip();
        let initial: Vec<_> = (0..graph.initial).collect();
        if min_tour_steps(&successors, &initial) > self.max_tour_steps() {
            self.learns = true;
            return Ok(Some(Cut::LongTour));
        }
        let mut paths = cover_lazily(&successors, &initial, self.options.tour_length(graph.depth as usize));

        let plan = |path: &Path| {
            let mut state = path.start as usize;
            let requests = path.edges.iter().map(|&index| {
                let action = actions[state][index as usize];
                state = successors[state][index as usize] as usize;
                action
            });
            (path.start, Plan::Path(requests.collect()))
        };

        // Most tours are a single batch, so one that exceeds the budget does not start.
        loop {
            let mut batch = Vec::new();
            let end = self.planned_steps + BATCH_STEPS;
            while self.planned_steps < end
                && let Some(path) = paths.next()
            {
                self.planned_steps += path.edges.len() as u64;
                if self.planned_steps > budget.min(self.max_tour_steps()) {
                    self.learns = true;
                    return Ok(Some(if self.planned_steps > budget { Cut::LargeModel } else { Cut::LongTour }));
                }
                batch.push(path);
            }
            if batch.is_empty() {
                return Ok(None);
            }

            for round in batch.chunks(MAX_ROUND as usize) {
                self.round(round.iter().map(plan).collect(), Mode::Search)?;
            }
        }
    }

    /// Tries every request at every position that the code reaches.
    fn adaptive_tour(&mut self, budget: u64) -> Result<Option<Cut>, Stop> {
        let run_length = self.options.tour_length(self.context.graph.depth as usize) as u64;
        // Its first rounds overlap much, so a small model gets more steps than its share.
        let max_steps = self.tally.steps.saturating_add(self.max_tour_steps().max(BATCH_STEPS));
        let mut gain_of_run = run_length;
        let mut runs_without_gain = 0;
        let mut rounds_without_gain = 0;
        while self.map.untried > 0 {
            if self.tally.steps >= budget {
                return Ok(Some(Cut::Unfinished));
            }
            if self.tally.steps > max_steps {
                return Ok(Some(Cut::LongTour));
            }
            if self.is_map_full() {
                return Ok(Some(Cut::ManyPositions));
            }
            // The second round repeats whole runs, which always works for deterministic code.
            if rounds_without_gain >= 2 && runs_without_gain >= MAX_RUNS_WITHOUT_GAIN {
                return Ok(Some(Cut::Unrepeatable));
            }

            // The runs of a round do not see each other. Aiming at a quarter of the requests keeps their overlap small.
            let runs = (self.map.untried / (4 * gain_of_run)).min((budget - self.tally.steps) / run_length);
            let routes = Arc::make_mut(&mut self.map).routes(runs.clamp(MIN_ROUND, MAX_ROUND));
            let targets: Vec<_> = routes.iter().filter_map(|route| route.hops.last().copied()).collect();
            let explore = |route: Vec<Hop>| Plan::Explore {
                length: self.options.tour_length(route.len()),
                route,
                map: Arc::clone(&self.map),
            };
            let plans = routes.into_iter().map(|route| (route.initial, explore(route.hops))).collect();

            let tried_before = self.map.tried;
            self.planned_steps = self.tally.steps + self.map.untried;
            self.round(plans, Mode::Search)?;
            Arc::make_mut(&mut self.map).note_misses(&targets);

            let gain = self.map.tried - tried_before;
            if gain == 0 {
                runs_without_gain += targets.len();
                rounds_without_gain += 1;
            } else {
                gain_of_run = gain.div_ceil(targets.len() as u64);
                runs_without_gain = 0;
                rounds_without_gain = 0;
            }
        }
        Ok(None)
    }

    /// Returns the walks of one turn, which all have the same length. It omits those that cannot take a step.
    fn walks_of_turn(&self) -> Vec<Walk> {
        let mut walks = Vec::new();
        if self.tour_cut.is_some() || self.tally.steps > self.tally.generated {
            walks.push(Walk::Listed);
        }
        if self.context.graph.roles.generator.is_some() {
            walks.extend(std::iter::repeat_n(Walk::Generated, self.options.tactics.generated_walks));
        }
        walks
    }

    /// Takes random walks with this many steps in all.
    fn walk(&mut self, steps: u64, mode: Mode) -> Result<(), Stop> {
        let walks = self.walks_of_turn();
        let prefers_untried = self.tour_cut.is_some() && !self.context.has_lazy_walks();
        let round_size = if prefers_untried { LEARNING_ROUND } else { MAX_ROUND };
        let end = self.tally.steps.saturating_add(steps);
        self.planned_steps = end;

        let mut runs_without_gain = 0;
        while self.tally.steps < end && runs_without_gain < MAX_RUNS_WITHOUT_GAIN {
            let before = self.tally.steps;
            let mut unplanned = end - before;
            let mut plans = Vec::new();
            while unplanned > 0 && (plans.len() as u64) < round_size {
                // Walks of twice the length are half as frequent, so each length gets the same share of the steps.
                let turn = self.walks / walks.len() as u64 + 1;
                let length = (MIN_WALK << turn.trailing_zeros().min(MAX_DOUBLINGS)).min(unplanned) as usize;
                let map = if prefers_untried { Some(Arc::clone(&self.map)) } else { None };
                let plan = match walks[self.walks as usize % walks.len()] {
                    Walk::Listed => Plan::Walk { length, map },
                    Walk::Generated => Plan::Generate { length },
                };
                self.walks += 1;
                unplanned -= length as u64;
                plans.push((self.rng.u32(..self.context.graph.initial), plan));
            }

            let runs = plans.len();
            self.round(plans, mode)?;
            runs_without_gain = if self.tally.steps == before { runs_without_gain + runs } else { 0 };
        }
        Ok(())
    }

    /// Walks until a comparison has rejected an unrelated state, unless one is known to be selective. That takes at most
    /// as many steps as the search so far.
    fn try_decoys(&mut self) -> Result<(), Stop> {
        if self.context.code.agree.is_empty() {
            return Ok(());
        }
        let mut remaining = self.tally.steps.min(MIN_WALK_STEPS);
        let mut steps = MIN_WALK;
        while !self.tally.is_selective && remaining > 0 {
            self.walk(steps.min(remaining), Mode::Decoys)?;
            remaining = remaining.saturating_sub(steps);
            steps *= 4;
        }
        Ok(())
    }

    fn round(&mut self, plans: Vec<(StateId, Plan)>, mode: Mode) -> Result<(), Stop> {
        let time_limit = if mode == Mode::Decoys { TimeLimit::Ignored } else { TimeLimit::Applies };
        if let Some(stop) = self.poll(0, time_limit) {
            return Err(stop);
        }

        let jobs =
            plans.into_iter().map(|(initial, plan)| self.context.job(initial, plan, self.rng.u64(..), mode)).collect();
        let (runs, stop) = self.perform(jobs, time_limit);

        for run in runs {
            self.tally.add(&run);
            self.starts.add(&run.record);
            if self.learns && !run.is_off_tour && !self.is_map_full() {
                Arc::make_mut(&mut self.map).learn(run.record.initial, &run.record.visits);
            }
            if run.record.ends_search() {
                return Err(Stop::Failed(Box::new(run.record)));
            }
            if run.record.cause.is_some() {
                self.undecided.get_or_insert(run.record);
            } else if mode == Mode::Search && self.options.tactics.kept == Kept::Requests {
                let initial = self.context.graph.state(run.record.initial).clone();
                self.paths.push(outcome::Path { initial, actions: run.record.requests, is_pinned: false });
            }
        }
        stop.map_or(Ok(()), Err)
    }

    /// Returns the runs up to the first failure, and the limit that has cut them short.
    fn perform(&mut self, jobs: Vec<Job>, time_limit: TimeLimit) -> (Vec<Finished>, Option<Stop>) {
        let mut stop = None;
        let mut recent = std::mem::take(&mut self.recent_jobs);
        let runs = experiments::perform(self.context, jobs, &mut recent, &mut |steps| {
            stop = self.poll(steps, time_limit).or(stop.take());
            match stop {
                None => Control::Continue,
                Some(Stop::Interrupted) => Control::Interrupt,
                Some(_) => Control::Stop,
            }
        });
        self.recent_jobs = recent;
        (runs, stop)
    }

    /// Returns the length of the longest tour. A sample has a limit of its own.
    fn max_tour_steps(&self) -> u64 {
        if self.options.sample.is_some() { u64::MAX } else { STEPS_FOR_TRANSITION * self.options.max_transitions }
    }

    fn is_complete(&self) -> bool {
        self.tour_cut.is_none() && self.map.untried == 0
    }

    /// Returns whether the map takes no more runs. It then keeps an untried request, so the tour stays incomplete.
    fn is_map_full(&self) -> bool {
        self.map.untried > 0 && self.map.tried > self.options.max_transitions
    }

    /// Reports the progress with the steps of the current round, and returns a reason to stop.
    fn poll(&self, steps_of_round: u64, time_limit: TimeLimit) -> Option<Stop> {
        let elapsed = self.start.elapsed();
        let steps = self.tally.steps + steps_of_round;
        let memory = memory::resident();
        let remaining_steps = self.planned_steps.saturating_sub(steps);
        self.watch
            .progress(&RunsProgress { steps, runs: self.tally.runs, remaining_steps, memory, elapsed }.for_watch());

        if self.watch.interrupted() {
            return Some(Stop::Interrupted);
        }
        let limit = self.context.conditions().memory_limit().current(memory);
        if memory > limit {
            return Some(Stop::Memory(limit));
        }
        let is_late = self.options.timeout.is_some_and(|timeout| self.spent.time + elapsed >= timeout);
        if is_late && time_limit == TimeLimit::Applies {
            return Some(Stop::Timeout);
        }
        None
    }
}

/// Length of the states' texts that are searched for omitted variables before the runs.
const SAMPLE_BYTES: usize = 128 << 10;

/// Bounds on the default number of steps of all walks.
const MIN_WALK_STEPS: u64 = 20_000;
const MAX_WALK_STEPS: u64 = 1_000_000;
/// Walks have from 16 to 4,096 steps.
const MIN_WALK: u64 = 16;
const MAX_DOUBLINGS: u32 = 8;

/// Bounds on the number of runs in a round, and the number for walks that prefer what earlier rounds have not tried.
const MIN_ROUND: u64 = 8;
const MAX_ROUND: u64 = 4_096;
const LEARNING_ROUND: u64 = 128;

/// Number of runs in a row that achieve nothing, after which a phase gives up.
const MAX_RUNS_WITHOUT_GAIN: usize = 1_000;
/// Number of steps that a tour may take for each transition that `max_transitions` allows.
const STEPS_FOR_TRANSITION: u64 = 100;
/// Number of steps of a tour that are planned at a time. They are held in memory.
const BATCH_STEPS: u64 = 1 << 22;
