//! The coordinator: starts and ends a search, and writes its checkpoints.

mod rounds;

use super::checkpoint::{self, Checkpoint};
use super::files::Directory;
use super::frontier::Frontier;
use super::messages::{Command, Halt, Method, Reply, RunRecords, Witnessed, decode, encode};
use super::paths::{Family, PathPiece};
use super::rebuild::add_witnessed;
use super::recheck::{Rechecked, recheck};
use super::worker::Worker;
use super::{Disk, Failure, Plan, Resources, Searched};
use crate::collections::compact;
use crate::control::{Options, SearchStrategy};
use crate::identity::collision_probability;
use crate::model::{Order, Unsteady};
use crate::paths::IndexPath;
use crate::results::{Collision, Compared, Comparison, Cut, Outcome, Traversal};
use crate::search::{Child, Failed, Initial, Observed, SearchState, evaluation, initial_states};
use proofmark_vocabulary::Describe;
use rounds::Rounds;
use std::time::{Duration, Instant};

/// The part of a search that runs only in process 0.
pub(super) struct Coordinator<'a> {
    worker: Worker<'a>,
    plan: &'a Plan,
    frontier: Frontier,
    /// Whether a search has started. Another starts if the model's actions need sorting, or if states collide.
    has_started: bool,
    /// Observations of the first search, once it has ended. Checkpoints of the sorted search keep them.
    listed: Option<Observed>,
    comparison: Comparison,
    /// Time and counts of refinements of the runs before the checkpoint.
    earlier: (Duration, Witnessed),
    /// The time for the next checkpoint.
    due: Instant,
    saved_states: Option<u64>,
    resumed_states: Option<u64>,
    resources: Resources,
    failure: Option<Failure>,
}

/// A reason why rounds end early.
enum Ended {
    Failed(Failed),
    Halted(Halt),
}

impl<'a> Coordinator<'a> {
    pub(super) fn new(worker: Worker<'a>, plan: &'a Plan) -> Self {
        Self {
            worker,
            plan,
            frontier: Frontier::new(None, 0),
            has_started: false,
            listed: None,
            comparison: Comparison::default(),
            earlier: Default::default(),
            due: Instant::now(),
            saved_states: None,
            resumed_states: None,
            resources: Resources::default(),
            failure: None,
        }
    }

    /// Returns whether an earlier search has taken unequal states for one.
    pub(super) fn has_collision(&self) -> bool {
        self.comparison.collision.is_some()
    }

    /// Forgets what the searches before a collision have observed.
    pub(super) fn start_over(&mut self, collision: Collision) {
        (self.comparison.collision, self.listed) = (Some(collision), None);
    }

    /// Searches once.
    pub(super) fn search(&mut self, mut search: SearchState<'_>, observed: &mut Observed) -> Result<Outcome, Failed> {
        self.comparison.hash_omits = search.any.hash_omits();
        self.comparison.compared = search.any.compared();
        let explored = self.explore(&mut search);
        *observed = match search.order {
            Order::Listed => self.listed.get_or_insert_with(|| search.observed()).clone(),
            Order::Sorted => search.observed(),
        };
        let cut = match explored {
            Ok(cut) => cut,
            Err(Ended::Failed(Failed::Collided(collision))) if self.has_collision() => {
                self.comparison.collision = Some(collision);
                Some(self.give_up("unequal states have the same Debug text too", &search))
            }
            Err(Ended::Failed(failed)) => return Err(failed),
            Err(Ended::Halted(halt)) => Some(self.cut_by(halt, &search)),
        };
        // The findings stand without these counts.
        let counted = self.count().unwrap_or_default();
        let mut witnessed = self.worker.witnessed();
        for (own, all) in witnessed.iter_mut().zip(&counted) {
            for (kind, count) in own {
                *count = all.get(*kind).copied().unwrap_or(*count);
            }
        }
        let Options { fingerprint: width, strategy, .. } = *search.options;
        let mut outcome = evaluation::outcome(search, cut, witnessed, &[], observed)?;
        outcome.elapsed += self.earlier.0;
        outcome.collision_probability = match self.comparison.compared {
            Compared::All => 0.0,
            _ => collision_probability(outcome.distinct, width),
        };
        outcome.comparison = self.comparison.clone();
        if strategy == SearchStrategy::DepthFirst {
            outcome.traversal = Traversal::BreadthFirstForScale;
        }
        Ok(outcome)
    }

    /// Explores the states, and compares them all if they are few.
    fn explore(&mut self, search: &mut SearchState<'_>) -> Result<Option<Cut>, Ended> {
        const TEXTS_DIFFER: &str = "equal states have different Debug texts";
        if self.has_collision() && matches!(recheck(search, TRIAL_STATES), Rechecked::TextsDiffer) {
            return Ok(Some(self.give_up(TEXTS_DIFFER, search)));
        }
        self.start(search)?;
        let cut = Rounds::new(self, search).explore()?;
        if matches!(cut, None | Some(Cut::Depth(_) | Cut::States(_) | Cut::FirstViolation)) {
            match recheck(search, search.explored) {
                Rechecked::All => self.comparison.compared = Compared::All,
                Rechecked::Undecided => {}
                Rechecked::Collided(collision) => return Err(Failed::Collided(collision).into()),
                Rechecked::TextsDiffer => return Ok(Some(self.give_up(TEXTS_DIFFER, search))),
            }
        }
        Ok(cut)
    }

    /// Ends a search by text that cannot tell states apart.
    fn give_up(&mut self, why: &str, search: &SearchState<'_>) -> Cut {
        self.comparison.unresolved = Some(format!(
            "a search on disk or on several processes cannot keep these states apart, because {why}: make Hash cover \
             the variables that == compares, or search in memory"
        ));
        Cut::States(search.distinct)
    }

    /// Lets the workers go.
    pub(super) fn end(mut self, outcome: Result<Outcome, String>) -> Result<Searched, String> {
        // The result stands even if a worker is lost now.
        let _ = self.tell(&Command::End(outcome.as_ref().err().cloned()));
        let resources =
            Resources { processes: self.worker.size(), resumed_states: self.resumed_states, ..self.resources };
        let Self { failure, saved_states, .. } = self;
        Ok(Searched { outcome: outcome?, failure, resources, saved_states })
    }

    fn cut_by(&mut self, halt: Halt, search: &SearchState<'_>) -> Cut {
        self.failure = match halt {
            Halt::Memory => return Cut::Memory(search.options.memory.or(self.plan.buffers).unwrap_or_default()),
            Halt::Disk(error) => Some(Failure::Disk(error)),
            Halt::Network(error) => Some(Failure::Network(error)),
        };
        Cut::Interrupted
    }

    /// Starts the workers, from the checkpoint or from the initial states.
    fn start(&mut self, search: &mut SearchState<'_>) -> Result<(), Ended> {
        let is_first = !std::mem::replace(&mut self.has_started, true);
        if is_first {
            self.open().map_err(Failed::Refused)?;
        }
        self.frontier.clear();
        (self.earlier, self.resumed_states) = Default::default();
        if let Disk::Resume(directory) = &self.plan.disk {
            let checkpoint = Checkpoint::read(directory, &self.worker.identity).map_err(Failed::Refused)?;
            if let Some(collision) = checkpoint.collision.clone().filter(|_| !self.has_collision()) {
                return Err(Failed::Collided(collision).into());
            }
            // A checkpoint from before a collision lacks states.
            let is_valid = checkpoint.collision.is_some() == self.has_collision();
            if is_valid && checkpoint.order == search.order {
                return self.restore(search, checkpoint);
            } else if is_valid && checkpoint.order == Order::Sorted {
                self.listed = checkpoint.listed;
                let unsteady = Unsteady::new("it had other states or violations before the checkpoint");
                return Err(Failed::Unsteady(unsteady).into());
            }
        }
        self.start_workers(search, RunRecords::new(), is_first && matches!(self.plan.disk, Disk::Checkpoint(_)))?;
        let initial = initial_states(search)?;
        for number in search.findings.iter().map(|(_, evidence)| evidence.state()) {
            search.log.paths.insert(number, IndexPath { initial: initial[number as usize].index, actions: Vec::new() });
        }
        self.tell(&Command::Insert(initial.iter().map(|state| state.print).collect()))?;
        let child = |state: Initial| Child { print: state.print.short(), parent: 0, action: state.index as u32 };
        let states: Vec<_> = initial.into_iter().map(child).collect();
        PathPiece::initial(&states).try_for_each(|piece| self.append(search, piece))?;
        Ok(self.save(search, false)?)
    }

    /// Opens and locks the directory of the frontier.
    fn open(&mut self) -> Result<(), String> {
        if let Disk::Resume(directory) = &self.plan.disk
            && !checkpoint::exists(directory)
        {
            return Err(checkpoint::missing(directory));
        }
        let directory = Directory::open(&self.plan.disk, "frontier", &self.worker.usage)?;
        self.frontier = Frontier::new(directory, self.worker.budget.level());
        Ok(())
    }

    fn start_workers(&mut self, search: &SearchState<'_>, runs: RunRecords, is_new: bool) -> Result<(), Ended> {
        let compares = search.any.compared() == Compared::Sample;
        let method = Method { order: search.order, by_text: self.has_collision(), compares };
        match self.tell(&Command::Start { identity: self.worker.identity.clone(), method, runs, is_new }) {
            Ok(_) => Ok(()),
            Err(Halt::Disk(error)) => Err(Failed::Refused(error).into()),
            Err(halt) => Err(halt.into()),
        }
    }

    fn restore(&mut self, search: &mut SearchState<'_>, checkpoint: Checkpoint) -> Result<(), Ended> {
        self.frontier.restore(checkpoint.frontier).map_err(Failed::Refused)?;
        self.start_workers(search, checkpoint.runs, false)?;
        (search.distinct, search.explored, search.depth) = (checkpoint.distinct, checkpoint.explored, checkpoint.depth);
        (search.levels, search.tally) = (checkpoint.levels, checkpoint.tally);
        (search.findings, search.log.paths) = (checkpoint.findings, checkpoint.paths);
        self.earlier = (checkpoint.elapsed, checkpoint.witnessed);
        self.resumed_states = Some(search.distinct);
        self.saved_states = self.resumed_states;
        self.schedule_checkpoint(Duration::ZERO);
        Ok(self.prune()?)
    }

    /// Writes a checkpoint, if the search has them. No piece may be pending.
    fn save(&mut self, search: &SearchState<'_>, is_finished: bool) -> Result<(), Halt> {
        let Some(directory) = self.plan.disk.checkpoints() else { return Ok(()) };
        if search.state_limit_reached().is_some() {
            // States beyond the limit were dropped, so the search could not continue from here.
            return Ok(());
        }
        let started = Instant::now();
        let checkpoint = Checkpoint {
            runs: compact::collect(self.tell(&Command::Save { is_finished })?.into_iter().flat_map(|reply| reply.runs)),
            frontier: self.frontier.save()?,
            witnessed: self.count()?,
            distinct: search.distinct,
            explored: search.explored,
            depth: search.depth,
            elapsed: self.earlier.0 + search.elapsed(),
            order: search.order,
            collision: self.comparison.collision.clone(),
            levels: search.levels.clone(),
            listed: self.listed.clone(),
            tally: search.tally.clone(),
            findings: search.findings.clone(),
            paths: search.log.paths.clone(),
        };
        checkpoint.write(directory, &self.worker.identity)?;
        self.saved_states = Some(search.distinct);
        self.prune()?;
        self.schedule_checkpoint(started.elapsed());
        Ok(())
    }

    /// Sets the time of the next checkpoint, so that checkpoints take at most a fifth of the time.
    fn schedule_checkpoint(&mut self, last_took: Duration) {
        let every = self.plan.checkpoint_every.min(Duration::from_secs(u32::MAX.into()));
        self.due = Instant::now() + if every.is_zero() { every } else { every.max(last_took * 4) };
    }

    fn is_checkpoint_due(&self) -> bool {
        self.plan.disk.checkpoints().is_some() && Instant::now() >= self.due
    }

    fn prune(&mut self) -> Result<(), Halt> {
        self.frontier.prune()?;
        self.tell(&Command::Prune).map(drop)
    }

    /// Sums the resources of all workers, and returns the counts of refinements.
    fn count(&mut self) -> Result<Witnessed, Halt> {
        let replies = self.tell(&Command::Count).inspect_err(|_| self.resources = self.worker.resources())?;
        let mut witnessed = self.earlier.1.clone();
        self.resources = Resources::default();
        for reply in replies {
            add_witnessed(&mut witnessed, reply.witnessed);
            self.resources.peak_memory_bytes += reply.resources.peak_memory_bytes;
            self.resources.peak_disk_bytes += reply.resources.peak_disk_bytes;
            self.resources.network_bytes += reply.resources.network_bytes;
        }
        Ok(witnessed)
    }

    /// Numbers the states of a piece, as far as the limit allows, and appends them to the next level.
    fn append(&mut self, search: &mut SearchState<'_>, mut piece: PathPiece) -> Result<(), Halt> {
        let room = search.options.max_states.map_or(u64::MAX, |limit| limit.max(1).saturating_sub(search.distinct));
        (piece.first, piece.len) = (search.distinct, room.min(piece.len as u64) as usize);
        search.distinct += piece.len as u64;
        let (mut family, mut families) = (Family::default(), piece.families());
        while families.read(&mut family) {
            search.levels.add(family.children.iter().map(|child| child.print));
        }
        if piece.len > 0 {
            self.frontier.push(piece)?;
        }
        Ok(())
    }

    /// Gives each worker its command, and returns the replies.
    fn ask(&mut self, commands: impl Iterator<Item = Command>) -> Result<Vec<Reply>, Halt> {
        let replies = self.worker.turn(commands.map(|command| encode(&command)).collect())?;
        replies.iter().map(|reply| decode(reply)).collect()
    }

    /// Gives all workers the same command, and fails if one of them does.
    fn tell(&mut self, command: &Command) -> Result<Vec<Reply>, Halt> {
        let replies = self.ask(std::iter::repeat_n(command, self.worker.size()).cloned())?;
        first_halt(&replies).map_or(Ok(replies), Err)
    }
}

/// Number of states that are expanded to test their texts before a search by text begins.
const TRIAL_STATES: u64 = 2000;

/// Returns the first failure of a worker.
fn first_halt(replies: &[Reply]) -> Option<Halt> {
    replies.iter().enumerate().find_map(|(rank, reply)| match reply.halt.clone()? {
        Halt::Disk(error) if rank > 0 => Some(Halt::Disk(format!("process {rank}: {error}"))),
        halt => Some(halt),
    })
}

impl From<Failed> for Ended {
    fn from(failed: Failed) -> Self {
        Ended::Failed(failed)
    }
}

impl From<Halt> for Ended {
    fn from(halt: Halt) -> Self {
        Ended::Halted(halt)
    }
}
