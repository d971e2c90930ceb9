//! The depth-first search: each thread has a stack, and all share one visited set.
//!
//! Threads run freely within a round, which lasts some milliseconds. Between two rounds, one thread merges their
//! results, checks the limits and lets the visited set grow.

mod continuation;
mod exchange;
mod worker;

use super::dead_ends::Goals;
use super::failure::Failed;
use super::handover::Inherited;
use super::held::Known;
use super::ids::Ids;
use super::initial_states::{Initial, initial_states};
use super::round::{Round, print_and_visit};
use super::stack::Stack;
use super::state::SearchState;
use super::stepper::AnyStepper;
use super::visited::{PARTITIONS, Partition, owner};
use crate::identity::{Key, Print, Sample, Sampler, SharedSample};
use crate::liveness::Graph;
use crate::model::{AnyState, Evidence};
use crate::paths::Panicked;
use crate::results::Cut;
use crate::runtime::threads::{self, each};
use exchange::Exchange;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::{Duration, Instant};
use worker::{Task, Worker};

/// A depth-first search in progress.
pub(crate) struct DepthFirst<'a> {
    stepper: &'a dyn AnyStepper,
    partitions: Vec<Partition>,
    workers: Vec<Worker>,
    exchange: Exchange<Stack>,
    pool: Option<rayon::ThreadPool>,
    /// The IDs of the initial states, if the state graph is kept.
    roots: Vec<u32>,
    /// The frontier of the breadth-first search that it continues, if any.
    inherited: Option<Inherited>,
    /// The goals that a path must pass before it ends, if a dead end is to end the search.
    goals: Option<Goals>,
    /// The [work](SearchState::work) after which the search pauses for good.
    most_work: u64,
    search: SearchState<'a>,
}

/// The end of a depth-first search.
pub(crate) enum Descent {
    /// The search has found no violation, in all states or up to this limit.
    Ended(Option<Cut>),
    /// The search has met something that a breadth-first search shows better.
    Abandoned(Lead),
    /// The search has used up its time, and can continue.
    Paused,
}

/// The reason to search breadth first after all. A path leads from an initial state to the state in question.
pub(crate) enum Lead {
    /// The last state of the path, or a step from there, violates the claim of this index.
    Violation { claim: usize, path: Vec<AnyState> },
    /// The model has panicked in the last state of the path.
    Panic { panicked: Panicked, path: Vec<AnyState> },
    /// A path is so long, or the stacks are so large, that the model may be infinite.
    TooDeep,
    /// The state graph violates the liveness property of this index.
    Lasso { claim: usize },
    /// The result may depend on the order of the search, because of a limit, the boundary or the model's `==`.
    Inconclusive,
}

impl<'a> DepthFirst<'a> {
    /// Returns a search that begins at the initial states.
    pub(crate) fn new(stepper: &'a dyn AnyStepper, search: SearchState<'a>) -> Result<Self, String> {
        let is_wide = search.round().fingerprinter.is_wide();
        let partitions = (0..PARTITIONS).map(|_| Partition::new(is_wide, search.graph.is_some())).collect();
        let sample = search.sample.is_active().then(|| SharedSample::new(search.any, search.options.memory));
        let threads = search.options.threads;
        let mut new = Self::with(stepper, search, partitions, threads)?;
        if let Some(sample) = sample {
            new.share_sample(sample);
        }
        Ok(new)
    }

    /// Returns a search whose partitions have the states that `search` has counted.
    fn with(
        stepper: &'a dyn AnyStepper,
        search: SearchState<'a>,
        partitions: Vec<Partition>,
        threads: usize,
    ) -> Result<Self, String> {
        let threads = threads.max(1);
        let mut workers: Vec<_> = (0..threads).map(|_| Worker::new(stepper, search.empty_report())).collect();
        if search.graph.is_some() {
            let taken = Arc::new(AtomicU64::new(search.distinct));
            for worker in &mut workers {
                worker.work.held.ids = Some(Ids::new(Arc::clone(&taken)));
            }
        }

        Ok(Self {
            stepper,
            partitions,
            workers,
            exchange: Exchange::new(threads),
            pool: threads::start(threads)?,
            roots: Vec::new(),
            inherited: None,
            goals: None,
            most_work: u64::MAX,
            search,
        })
    }

    fn share_sample(&mut self, sample: SharedSample) {
        let sample = Arc::new(sample);
        for worker in &mut self.workers {
            worker.work.sampler = Some(Sampler::new(Arc::clone(&sample)));
        }
    }

    /// Returns the number of visited states, including those of a search which this one continues.
    pub(crate) fn distinct(&self) -> u64 {
        self.search.distinct
    }

    pub(crate) fn has_visited(&self, print: Print) -> bool {
        self.partitions[owner(print)].has(print)
    }

    /// Searches until all states are explored, a limit is reached, there is a lead, or it is time to pause.
    pub(crate) fn run(&mut self, pause: Option<Instant>) -> Result<Descent, Failed> {
        let pool = self.pool.take();
        let descent = threads::within(pool.as_ref(), &mut || self.explore(pause));
        self.pool = pool;
        descent
    }

    /// Drops everything except the result. That has the state graph only if the search is complete.
    pub(crate) fn finish(mut self, is_complete: bool) -> SearchState<'a> {
        match &mut self.search.graph {
            Some(graph) if is_complete => {
                assert_eq!(graph.expanded() as u64, self.search.distinct, "the graph has each state");
                graph.resolve_ids(self.roots);
            }
            graph => *graph = None,
        }
        self.search
    }

    fn explore(&mut self, pause: Option<Instant>) -> Result<Descent, Failed> {
        if self.search.distinct == 0
            && let Some(lead) = self.start()?
        {
            return Ok(Descent::Abandoned(lead));
        }
        loop {
            if !self.has_waiting()
                && let Err(lead) = self.take_inherited_piece()
            {
                return Ok(Descent::Abandoned(lead));
            }
            if !self.has_waiting() {
                return Ok(Descent::Ended(self.search.state_limit_reached()));
            }
            if pause.is_some_and(|pause| Instant::now() >= pause) || self.search.work() >= self.most_work {
                return Ok(Descent::Paused);
            }
            if let Some(cut) = self.search.limit_reached().or_else(|| self.grow()) {
                return Ok(Descent::Ended(Some(cut)));
            }
            self.run_round(pause);
            let lead = self.merge()?;
            self.search.report_progress();
            if let Some(lead) = lead {
                return Ok(Descent::Abandoned(lead));
            }
            if self.workers.iter().any(|worker| worker.work.report.stopped) {
                return Ok(Descent::Ended(Some(self.search.cut_within_piece())));
            }
        }
    }

    fn has_waiting(&self) -> bool {
        self.workers.iter().any(|worker| worker.stack.waiting.len() > 0) || self.exchange.has_offer()
    }

    /// Gives the initial states to the first worker.
    fn start(&mut self) -> Result<Option<Lead>, Failed> {
        let states = initial_states(&mut self.search)?;
        // The workers have a sample of their own.
        self.search.sample = Sample::none();
        if let Some((claim, &Evidence::State(number, _))) = self.search.findings.iter().next() {
            return Ok(Some(Lead::Violation { claim, path: vec![states[number as usize].state.clone()] }));
        }

        let Worker { stack, work, .. } = &mut self.workers[0];
        for Initial { state, print, .. } in &states {
            let partition = &mut self.partitions[owner(*print)];
            partition.reserve(1);
            let shared = partition.share();
            if let Some(ids) = &mut work.held.ids {
                let id = ids.peek();
                shared.insert_with_id(*print, shared.home_word(*print), id);
                ids.assign(id);
                stack.ids.append(&mut ids.found);
            } else {
                shared.insert(*print, shared.home_word(*print));
            }
            partition.count(1);
            stack.waiting.push_copy(state);
            let round = self.search.round();
            print_and_visit(self.search.any, &round, state, |print, state| work.offer(&round, print, state));
        }
        self.roots.clone_from(&stack.ids);
        self.search.distinct = states.len() as u64;
        Ok(None)
    }

    /// Makes room in each partition and divides it among the workers, unless that exceeds the memory. One of the
    /// workers that have lacked room gets enough for the successors of its next state.
    fn grow(&mut self) -> Option<Cut> {
        let lacking = self.workers.iter().zip(0..).filter_map(|(worker, at)| Some((worker.work.held.lacked?, at)));
        let (lacked, favoured) = lacking.max().unwrap_or((0, 0));
        let more = self.workers.len() * LEAST_ROOM + lacked;
        // A partition that is nearly full grows too, or it would soon end another round.
        let more = |partition: &Partition| more + partition.len() / 32;
        let growth: u64 = self.partitions.iter().map(|partition| partition.growth(more(partition))).sum();
        if let Some(limit) = self.search.memory_limit().filter(|&limit| self.search.resident + growth > limit) {
            return Some(Cut::Memory(limit));
        }
        let spread = growth >= WORTH_THREADS && self.workers.len() > 1;
        each(spread, &mut self.partitions, &|_, partition| partition.reserve(more(partition)));
        let room = (self.partitions.iter().map(Partition::room).min().unwrap_or(0) - lacked) / self.workers.len();
        self.workers.iter_mut().for_each(|worker| worker.work.held.room = room);
        self.workers[favoured].work.held.room += lacked;
        None
    }

    fn run_round(&mut self, pause: Option<Instant>) {
        let threads = self.workers.len();
        let end = Instant::now() + ROUND;
        let quota = self.search.options.max_states.map(|limit| (limit - self.search.distinct).div_ceil(threads as u64));
        let shared: Vec<_> = self.partitions.iter_mut().map(Partition::share).collect();
        self.exchange.begin_round();
        let task = Task {
            model: self.search.any,
            stepper: self.stepper,
            round: Round { known: Some(Known::Shared(&shared)), goals: self.goals.as_ref(), ..self.search.round() },
            exchange: &self.exchange,
            quota,
            most_work: self.most_work - self.search.work(),
            end: pause.map_or(end, |pause| pause.min(end)),
        };
        threads::at_once(&mut self.workers, &|worker| worker.run(&task));
    }

    /// Returns a violation that a worker has found in this round, and if possible one that is not tolerated.
    fn violation(&self) -> Option<Lead> {
        let SearchState { claims, options, .. } = self.search;
        let decided = self.workers.iter().flat_map(|worker| {
            let report = &worker.work.report;
            report.of_states.iter().chain(report.of_steps.iter()).map(move |(claim, _)| (claim, worker))
        });
        let violated = decided.filter(|&(claim, _)| !claims.is_can(claim));
        let (claim, worker) = violated.min_by_key(|&(claim, _)| !claims.is_intolerable(claim, options))?;
        Some(Lead::Violation { claim, path: worker.stack.copy_path() })
    }

    /// Takes over the results of a round, and returns a lead if there is one. A violation is the best.
    fn merge(&mut self) -> Result<Option<Lead>, Failed> {
        let violation = self.violation();
        let search = &mut self.search;
        for worker in &mut self.workers {
            search.distinct += worker.found();
            search.take_expanded(&mut worker.work.report);
            for (partition, &inserted) in self.partitions.iter_mut().zip(&worker.work.held.inserted) {
                partition.count(inserted);
            }
        }
        search.depth = self.workers.iter().map(|worker| worker.stack.path.len() as u64).max().unwrap_or(0);
        if violation.is_some() {
            return Ok(violation);
        }
        for worker in &mut self.workers {
            if let Some(panicked) = worker.work.report.panicked.take() {
                return Ok(Some(Lead::Panic { panicked, path: worker.stack.copy_path() }));
            }
            worker.work.report.collision = worker.comparisons().and_then(|found| found.collision.take());
            search.propagate_failure(&mut worker.work.report)?;
            if let Some(graph) = &mut search.graph {
                graph.push_steps_by_id(&worker.work.recording)?;
            }
        }

        let is_cautious = self.inherited.is_some();
        if is_cautious && self.may_depend_on_order() {
            return Ok(Some(Lead::Inconclusive));
        }

        let stack_bytes = || self.workers.iter().map(|worker| worker.stack.bytes()).sum::<usize>();
        let is_too_deep = self.workers.iter().any(|worker| worker.is_too_deep);
        Ok((is_too_deep || is_cautious && stack_bytes() > MOST_STACK_BYTES).then_some(Lead::TooDeep))
    }

    /// Returns whether the order decides which of two equal states is explored, or where a liveness property is
    /// followed beyond the boundary.
    fn may_depend_on_order(&mut self) -> bool {
        self.workers.iter_mut().filter_map(Worker::comparisons).any(|found| found.is_equality_partial)
            || matches!(self.search.key, Key::Exact(table) if table.is_equality_partial())
            || self.search.graph.as_ref().is_some_and(Graph::leaves_boundary)
    }
}

/// The longest time between two reports of progress, unless a few states take longer.
const ROUND: Duration = Duration::from_millis(50);

/// Bytes of all stacks at which a search that continues a breadth-first one gives up. In a wide model, they hold far
/// more states than the paths.
const MOST_STACK_BYTES: usize = 256 << 20;

/// Number of fingerprints that each worker can add to each partition in a round, at least.
const LEAST_ROOM: usize = 64;

/// Bytes of new tables for which threads are woken.
const WORTH_THREADS: u64 = 1 << 17;
