//! A worker: expands pieces, and owns the partitions whose index is its rank modulo the number of processes.

mod round;

use super::budget::Budget;
use super::checkpoint;
use super::files::{Directory, Usage};
use super::messages::{Bits, Command, Halt, Identity, Method, Reply, RunRecords, decode, encode};
use super::partition::Spilling;
use super::paths::PathPiece;
use super::rebuild::{Kept, MakeRebuilders, Rebuilder, add_witnessed};
use super::runs::Runs;
use super::width::Width;
use super::{Failure, Network, Plan, Resources};
use crate::control::{Options, Watch};
use crate::identity::{Key, Print, Sample};
use crate::runtime::{memory, threads};
use crate::search::{Child, PARTITIONS, owner, owner_of_short};
use rayon::ThreadPool;
use round::Grace;
use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex};

/// The part of a search that runs in every process.
pub(super) struct Worker<'a> {
    make_rebuilders: &'a MakeRebuilders<'a>,
    options: &'a Options,
    plan: &'a Plan,
    pub(super) identity: Identity,
    network: &'a mut dyn Network,
    grace: Grace<'a>,
    pub(super) budget: Budget,
    pub(super) usage: Arc<Usage>,
    width: Width,
    pool: Option<ThreadPool>,
    rebuilders: Vec<Rebuilder>,
    key: Key<'static>,
    /// A sample of the successors that this process has generated. States cannot be sent to another.
    sample: Mutex<Sample>,
    /// The depth of the level that the sample is in.
    depth: u64,
    /// The own partitions, with their indices.
    partitions: Vec<(usize, Spilling)>,
    /// Expanded pieces with their tentative children, the oldest first.
    pending: VecDeque<(PathPiece, Vec<Child>)>,
    pending_bytes: u64,
    /// States of pieces with long paths, by the number of their first.
    kept: Kept,
    /// The end of the search, once the coordinator has announced it.
    ended: Option<Result<(), String>>,
}

impl<'a> Worker<'a> {
    pub(super) fn new(
        make_rebuilders: &'a MakeRebuilders<'a>,
        (options, plan): (&'a Options, &'a Plan),
        identity: Identity,
        network: &'a mut dyn Network,
        watch: &'a dyn Watch,
    ) -> Result<Self, String> {
        Ok(Self {
            make_rebuilders,
            options,
            plan,
            identity,
            network,
            grace: Grace::new(watch),
            pool: threads::start(options.threads)?,
            budget: Budget::new(options, plan),
            usage: Arc::default(),
            width: Width::of(options.fingerprint),
            rebuilders: Vec::new(),
            key: Key::Hash,
            sample: Mutex::new(Sample::none()),
            depth: 0,
            partitions: Vec::new(),
            pending: VecDeque::new(),
            pending_bytes: 0,
            kept: BTreeMap::new(),
            ended: None,
        })
    }

    pub(super) fn rank(&self) -> usize {
        self.network.rank()
    }

    pub(super) fn size(&self) -> usize {
        self.network.size()
    }

    /// Follows the commands of the coordinator until the search ends or a process is lost.
    pub(super) fn serve(&mut self) -> Result<Option<Failure>, String> {
        loop {
            if let Some(ended) = self.ended.take() {
                return ended.map(|()| None);
            }
            if let Err(Halt::Network(error)) = self.turn(Vec::new()) {
                return Ok(Some(Failure::Network(error)));
            }
        }
    }

    /// Sends the commands, follows its own, and returns all replies. Only the coordinator has commands and gets
    /// replies.
    pub(super) fn turn(&mut self, commands: Vec<Vec<u8>>) -> Result<Vec<Vec<u8>>, Halt> {
        let command = decode(&self.exchange(commands)?[0])?;
        let mut reply = Reply::default();
        match self.follow(command, &mut reply) {
            Err(lost @ Halt::Network(_)) => return Err(lost),
            _ if self.ended.is_some() => return Ok(Vec::new()),
            followed => reply.halt = followed.err(),
        }
        reply.is_interrupted = self.grace.is_requested();
        self.exchange(vec![encode(&reply)])
    }

    /// Follows a command. After a failure it still takes part in each exchange, since the others wait for it.
    fn follow(&mut self, command: Command, reply: &mut Reply) -> Result<(), Halt> {
        match command {
            Command::Start { identity, method, runs, is_new } => {
                self.refuse_other_search(&identity, is_new)?;
                self.start(method, &runs)?;
            }
            Command::Insert(prints) => self.insert(&prints)?,
            Command::Expand { pieces, workers, findings, has_steps, level } => {
                self.enter(level, &findings);
                self.round(pieces, &workers, (&findings, has_steps), reply)?;
            }
            Command::Confirm => self.confirm()?,
            Command::Collect(count) => {
                let (pending, rank): (Vec<_>, _) = (self.pending.drain(..count).collect(), self.rank());
                let pool = self.pool.as_ref().filter(|_| count > 1);
                reply.found = threads::map(pool, pending, |(piece, children)| piece.successors(&children, rank));
            }
            Command::Save { is_finished } => {
                for (index, files) in self.each_partition(true, |index, partition| (index, partition.save(is_finished)))
                {
                    reply.runs.insert(index, files?);
                }
            }
            Command::Prune => self.partitions.iter_mut().try_for_each(|(_, partition)| partition.prune())?,
            Command::Count => {
                add_witnessed(&mut reply.witnessed, self.witnessed());
                reply.resources = self.resources();
            }
            Command::End(refused) => self.ended = Some(refused.map_or(Ok(()), Err)),
        }
        Ok(())
    }

    /// Returns the steps that refinements have explained in this process.
    pub(super) fn witnessed(&self) -> Vec<Vec<(&'static str, u64)>> {
        self.rebuilders.first().map_or_default(Rebuilder::witnessed)
    }

    /// Returns the resources of this process.
    pub(super) fn resources(&self) -> Resources {
        Resources {
            processes: 1,
            peak_memory_bytes: memory::high_water(),
            peak_disk_bytes: self.usage.peak(),
            network_bytes: self.network.bytes_sent(),
            resumed_states: None,
        }
    }

    fn refuse_other_search(&self, identity: &Identity, is_new: bool) -> Result<(), String> {
        if let Some(difference) = checkpoint::difference(&self.identity, identity) {
            return Err(format!("it runs another search: {difference}"));
        }
        match self.plan.disk.checkpoints() {
            Some(directory) if is_new && checkpoint::exists(directory) => Err(format!(
                "{} already has a checkpoint; continue it with --resume, or choose another directory",
                directory.display()
            )),
            _ => Ok(()),
        }
    }

    fn start(&mut self, Method { order, by_text, compares }: Method, runs: &RunRecords) -> Result<(), String> {
        self.key = if by_text { Key::Text } else { Key::Hash };
        self.depth = 0;
        self.grace.restart(self.options.timeout);
        self.partitions.clear();
        self.pending.clear();
        self.kept.clear();
        self.pending_bytes = 0;
        self.rebuilders = (self.make_rebuilders)(order, self.options.threads.max(1) * REBUILDERS_PER_THREAD);
        let model = self.rebuilders[0].model();
        self.sample = Mutex::new(if compares { Sample::partial(model, self.options.memory) } else { Sample::none() });
        let owned: Vec<_> = (self.rank()..PARTITIONS).step_by(self.size()).collect();
        let limits = (self.budget.tables() / owned.len() as u64, self.budget.unwritten() / owned.len() as u64);
        let (disk, usage, width) = (&self.plan.disk, &self.usage, self.width);
        let opened = threads::map(self.pool.as_ref(), owned, |index| {
            let saved = runs.get(&index).map_or(&[][..], Vec::as_slice);
            let directory = Directory::open(disk, &format!("visited-{index:02}"), usage)?;
            let runs = directory.map(|directory| Runs::open(directory, index, width, saved)).transpose()?;
            Ok((index, Spilling::new(runs, saved.is_empty(), width, limits)))
        });
        self.partitions = opened.into_iter().collect::<Result<_, String>>()?;
        Ok(())
    }

    fn insert(&mut self, prints: &[Print]) -> Result<(), Halt> {
        for (index, partition) in &mut self.partitions {
            let own = prints.iter().copied().filter(|&print| owner(print) == *index);
            partition.absorb(0, own, &mut Bits::default())?;
            partition.confirm(1)?;
        }
        Ok(())
    }

    /// Confirms the tentative states of the own partitions, and drops the children that are not new.
    fn confirm(&mut self) -> Result<(), Halt> {
        if self.is_full() && self.partitions.iter().all(|(_, partition)| partition.has_spilled()) {
            self.budget.use_spare_memory();
        }
        let (size, spread) = (self.size(), self.pending.len() != 1);
        let confirmed = self.each_partition(spread, |_, partition| partition.confirm(size));
        let (answers, failure) = self.exchange_bits(confirmed)?;
        let mut read = [0; PARTITIONS];
        for (_, children) in &mut self.pending {
            children.retain(|child| {
                let partition = owner_of_short(child.print);
                read[partition] += 1;
                answers[partition].get(read[partition] - 1)
            });
        }
        self.pending_bytes = 0;
        failure.map_or(Ok(()), Err)
    }

    /// Sends the answers of the own partitions to the workers that they are for. Returns the answer of each partition
    /// to this worker, and the first failure of an own partition.
    fn exchange_bits(&mut self, answers: Vec<Result<Vec<Bits>, Halt>>) -> Result<(Vec<Bits>, Option<Halt>), Halt> {
        let size = self.size();
        let failure = answers.iter().find_map(|answer| answer.as_ref().err().cloned());
        let answers: Vec<_> =
            answers.into_iter().map(|bits| bits.unwrap_or_else(|_| vec![Bits::default(); size])).collect();
        let to = |worker: usize| encode(&answers.iter().map(|bits| &bits[worker]).collect::<Vec<_>>());
        let mut received = vec![Bits::default(); PARTITIONS];
        for (worker, message) in self.exchange((0..size).map(to).collect())?.iter().enumerate() {
            for (place, bits) in received.iter_mut().skip(worker).step_by(size).zip(decode::<Vec<Bits>>(message)?) {
                *place = bits;
            }
        }
        Ok((received, failure))
    }

    /// Sends the messages to the first workers, and empty ones to the others.
    fn exchange(&mut self, mut messages: Vec<Vec<u8>>) -> Result<Vec<Vec<u8>>, Halt> {
        messages.resize(self.size(), Vec::new());
        self.network.exchange(messages).map_err(Halt::Network)
    }

    /// Calls `work` with each own partition and its index, on all threads if `spread`.
    fn each_partition<R: Send>(&mut self, spread: bool, work: impl Fn(usize, &mut Spilling) -> R + Sync) -> Vec<R> {
        let partitions = self.partitions.iter_mut().collect();
        threads::map(self.pool.as_ref().filter(|_| spread), partitions, |(index, partition)| work(*index, partition))
    }
}

/// Enough rebuilders that no thread waits long for another.
const REBUILDERS_PER_THREAD: usize = 4;
