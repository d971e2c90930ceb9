//! The task that runs the core, and connects it with the callers, the resources and the log.

use super::caller::{Caller, Order};
use super::catalog::{COORDINATOR, Catalog, Origin};
use super::identity::{IdentityGuard, NewIdentity};
use super::link::{Answer, Calls, Failure, Link};
use super::log::{Checkpoint, DecisionLog, Effects, Output, Started, split};
use super::recovered::{Listing, RecoveredCommits};
use super::resource::Prepare;
use super::timers::Timers;
use super::{Branch, Bug, Committed, Error, InDoubt, OpenError, Options, Resources};
use crate::two_phase::resources::{Message, Record, Request, ResourceCoordinator, Timer};
use crate::two_phase::{Decision, TransactionId};
use proofmark_core::{Core, Input, NodeId, Time};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::path::Path;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use std::{io, mem, panic};
use tokio::sync::{mpsc, oneshot};
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::Instant;

/// A request of a handle.
pub(super) enum Command {
    Commit { branches: Vec<Branch>, order: Order, reply: oneshot::Sender<Result<Committed, Error>> },
    InDoubt(oneshot::Sender<Vec<InDoubt>>),
    Resolve(oneshot::Sender<Result<(), Error>>),
    Close,
}

pub(super) struct Driver {
    core: ResourceCoordinator,
    /// The identifier that the core gives to the next transaction. Its number is also the ticket of its request.
    next: TransactionId,
    options: Options,
    catalog: Arc<Catalog>,
    timers: Timers,
    callers: BTreeMap<TransactionId, Caller>,

    links: BTreeMap<NodeId, Link>,
    nodes: BTreeMap<Arc<str>, NodeId>,
    calls: Calls,
    recovered: RecoveredCommits,
    /// Number of calls of `resolve`. Each needs listings that began after it.
    round: u64,
    /// The calls of `resolve` that wait, with their rounds.
    resolvers: Vec<(u64, oneshot::Sender<Result<(), Error>>)>,

    /// The log, unless the job in `disk` has it.
    log: Option<DecisionLog>,
    /// At most one job, which returns the log and the outputs that it has released.
    disk: JoinSet<(DecisionLog, io::Result<Vec<Output>>)>,
    /// The effects of the steps since the last job began. Their outputs wait for all records so far.
    batch: Effects,
    identity_requests: mpsc::UnboundedReceiver<NewIdentity>,
    /// The requests that have arrived since the last job began. A prepare waits for each.
    new_identities: Vec<NewIdentity>,
    /// The time from which the log's mark may be advanced again.
    next_mark: Instant,

    is_closing: bool,
    failure: Arc<OnceLock<String>>,
}

impl Driver {
    pub(super) async fn recover(
        directory: &Path,
        resources: &Resources,
        options: Options,
        failure: Arc<OnceLock<String>>,
    ) -> Result<Self, OpenError> {
        let names: Vec<_> = resources.all.iter().map(|named| Arc::clone(&named.name)).collect();
        let job = {
            let directory = directory.to_owned();
            let names = names.clone();
            let options = options.clone();
            spawn_blocking(move || DecisionLog::start(&directory, &names, &options))
        };
        let started = match job.await.map_err(tokio::task::JoinError::try_into_panic) {
            Ok(started) => started?,
            Err(Ok(panic)) => panic::resume_unwind(panic),
            Err(Err(_)) => return Err(OpenError::Invalid { problem: "the runtime is shutting down".to_owned() }),
        };
        let Started { log, catalog, core, incarnation, nodes, outputs } = started;

        let (requests, identity_requests) = mpsc::unbounded_channel();
        let mut links = BTreeMap::new();
        for (&node, named) in nodes.iter().zip(&resources.all) {
            let guard = IdentityGuard::new(node, named.clone(), log.identity(node), requests.clone());
            links.insert(node, Link::new(node, named.clone(), guard, Arc::clone(&catalog), options.timeout));
        }
        let recovered = RecoveredCommits::new(core.in_doubt(), &nodes);
        let mut driver = Self {
            core,
            next: TransactionId { coordinator: COORDINATOR, incarnation, number: 0 },
            options,
            catalog,
            timers: Timers::new(),
            callers: BTreeMap::new(),
            links,
            nodes: names.into_iter().zip(nodes).collect(),
            calls: Calls::new(),
            recovered,
            round: 0,
            resolvers: Vec::new(),
            log: Some(log),
            disk: JoinSet::new(),
            batch: Effects::none(),
            identity_requests,
            new_identities: Vec::new(),
            next_mark: Instant::now() + MARK_INTERVAL,
            is_closing: false,
            failure,
        };
        driver.carry_out(outputs);
        Ok(driver)
    }

    /// Runs until the coordinator is closed or its log fails.
    pub(super) async fn run(mut self, mut commands: mpsc::UnboundedReceiver<Command>) {
        if let Err(error) = self.serve(&mut commands).await {
            tracing::error!(%error, "the coordinator stops");
            let _ = self.failure.set(error.to_string());
        }

        // Whoever learns that the coordinator has stopped can open the directory again at once.
        self.calls.shutdown().await;
        self.disk.shutdown().await;
        let log = self.log.take();
        let _ = spawn_blocking(|| drop(log)).await;

        commands.close();
        for caller in mem::take(&mut self.callers).into_values() {
            let mut may_have_committed = caller.is_unanimous();
            mutate!(self.options, FailedSyncReportedAsAbort => may_have_committed = false);
            caller.answer(&self.catalog, || match self.failure.get() {
                Some(cause) if may_have_committed => Error::Unknown { cause: cause.clone() },
                _ => Error::stopped(&self.failure),
            });
        }
        while let Some(command) = commands.recv().await {
            if let Command::Commit { reply, .. } = command {
                let _ = reply.send(Err(Error::stopped(&self.failure)));
            }
        }
    }

    async fn serve(&mut self, commands: &mut mpsc::UnboundedReceiver<Command>) -> io::Result<()> {
        let mut has_handles = true;
        while !(self.is_closing && self.callers.is_empty() && self.log.is_some()) {
            // Work that has begun comes before new work.
            tokio::select! {
                biased;
                Some(job) = self.disk.join_next() => self.handle_written(job?)?,
                Some(answer) = self.calls.join_next() => self.handle_answer(answer?),
                timer = self.timers.fired() => self.handle_timer(timer),
                Some(request) = self.identity_requests.recv() => self.new_identities.push(request),
                command = commands.recv(), if has_handles => {
                    has_handles = command.is_some();
                    self.handle_command(command.unwrap_or(Command::Close));
                }
            }
            // The votes that have already arrived share the next sync. This ends, since it begins no transaction.
            while let Some(answer) = self.calls.try_join_next() {
                self.handle_answer(answer?);
            }
            self.write_batch(false);
            self.answer_resolvers();
        }

        // Otherwise the next run would repeat the last commits, and need their resources.
        self.write_batch(true);
        if let Some(job) = self.disk.join_next().await {
            self.handle_written(job?)?;
        }
        Ok(())
    }

    fn handle_command(&mut self, command: Command) {
        match command {
            Command::Commit { reply, .. } if self.is_closing => drop(reply.send(Err(Error::stopped(&self.failure)))),
            Command::Commit { branches, order, reply } => match self.place(branches) {
                Ok(branches) if branches.is_empty() => drop(reply.send(Ok(Committed::default()))),
                Ok(branches) => self.begin(branches, order, reply),
                Err(problem) => drop(reply.send(Err(Error::Invalid { problem }))),
            },
            Command::InDoubt(reply) => drop(reply.send(self.in_doubt())),
            Command::Resolve(reply) => {
                self.round += 1;
                self.resolvers.push((self.round, reply));
                for link in self.links.values_mut() {
                    link.list(self.round, &mut self.calls);
                }
            }
            Command::Close => self.is_closing = true,
        }
    }

    /// Finds the node of each branch.
    fn place(&self, branches: Vec<Branch>) -> Result<Vec<(NodeId, Prepare)>, String> {
        let mut placed: Vec<(NodeId, Prepare)> = Vec::with_capacity(branches.len());
        for Branch { target, prepare } in branches {
            let is_same = |node: &&NodeId| Arc::ptr_eq(&self.links[node].target.resource, &target.resource);
            let Some(&node) = self.nodes.get(&target.name).filter(is_same) else {
                return Err(format!("the coordinator was not opened with this resource `{}`", target.name));
            };
            if placed.iter().any(|(other, _)| *other == node) {
                return Err(format!("it has two branches for `{}`; put their work into one", target.name));
            }
            placed.push((node, prepare));
        }
        Ok(placed)
    }

    fn begin(
        &mut self,
        branches: Vec<(NodeId, Prepare)>,
        order: Order,
        reply: oneshot::Sender<Result<Committed, Error>>,
    ) {
        let transaction = self.next;
        self.next.number += 1;
        let request = Request::new(transaction.number, branches.iter().map(|(node, _)| *node));
        let deadline = Instant::now() + self.options.timeout;
        self.callers.insert(transaction, Caller::new(branches, order, deadline, reply));
        self.step(Input::Request(request));
    }

    fn handle_timer(&mut self, timer: Timer) {
        if let Timer::Votes(transaction) = timer {
            self.update_caller(transaction, Caller::record_timeout);
        }
        self.step(Input::Fired(timer));
    }

    fn handle_answer(&mut self, answer: Answer) {
        match answer {
            Answer::Vote { node, transaction, result } => self.handle_vote(node, transaction, result),
            Answer::Finish { node, transaction, decision, result } => {
                link(&mut self.links, node).handle_finish(transaction, &result);
                self.update_caller(transaction, |caller| caller.stop_waiting(node, result.is_ok()));
                if decision == Decision::Commit && result.is_ok() {
                    self.step(Input::Receive { from: node, message: Message::Committed { transaction } });
                }
            }
            Answer::Listing { node, round, result } => self.handle_listing(node, round, result),
        }
    }

    fn handle_vote(&mut self, from: NodeId, transaction: TransactionId, result: Result<(), Failure>) {
        let is_yes = result.is_ok();
        link(&mut self.links, from).handle_vote(transaction, is_yes, &mut self.calls);
        self.update_caller(transaction, |caller| {
            // The abort at a resource that hangs would probably take just as long.
            if result.as_ref().is_err_and(|failure| failure.is_timeout) {
                caller.stop_waiting(from, false);
            }
            caller.record_vote(from, result.map_err(|failure| failure.cause));
        });

        let message = if is_yes { Message::Yes { transaction } } else { Message::Unknown { transaction } };
        self.step(Input::Receive { from, message });
        self.start_due_branches(transaction);
    }

    fn handle_listing(&mut self, from: NodeId, round: u64, result: Result<Vec<String>, Failure>) {
        let is_first = !self.links[&from].was_tried();
        if let Ok(names) = &result {
            self.look_for_other_runs(names);
        }

        let is_unknown = |transaction| self.core.is_unknown(transaction) && !self.callers.contains_key(&transaction);
        if let Some(listing) = link(&mut self.links, from).handle_listing(round, result, is_unknown) {
            self.locate_recovered_commits(from, &listing);
            let transactions = listing.own.into_iter().collect();
            self.step(Input::Receive { from, message: Message::Listed { transactions } });
        }
        if round < self.round {
            // A call of `resolve` came while this listing ran, and needs a later one.
            link(&mut self.links, from).list(self.round, &mut self.calls);
        }
        if is_first && self.links.values().all(Link::was_tried) {
            // The core repeats the withheld aborts after the next listing, which need not wait for the timer.
            for (&node, link) in &mut self.links {
                if node != from && link.unfinished().any(|transaction| transaction.incarnation < self.next.incarnation)
                {
                    link.list(self.round, &mut self.calls);
                }
            }
        }
    }

    /// A run that the log does not have shows that the log may be an older one, even if its files do not.
    fn look_for_other_runs(&mut self, names: &[String]) {
        if names.iter().any(|name| self.catalog.origin(name) == Origin::OtherRun) {
            let effects = self.core.doubt_earlier_runs();
            self.batch = mem::take(&mut self.batch).then(effects);
        }
    }

    /// Returns whether the abort of a transaction of an earlier run must wait, because a resource may yet show that the
    /// log is an older one. To the core, that is a lost message.
    fn withholds_abort(&self, transaction: TransactionId) -> bool {
        transaction.incarnation < self.next.incarnation && !self.links.values().all(Link::was_tried)
    }

    fn locate_recovered_commits(&mut self, from: NodeId, listing: &Listing) {
        // The core repeats a resource's commits after its next listing, which need not wait for the timer.
        for node in self.recovered.handle_listing(from, listing) {
            if node != from {
                link(&mut self.links, node).list(self.round, &mut self.calls);
            }
        }
        for node in self.recovered.take_suspects() {
            tracing::warn!(
                resource = self.catalog.resource_name(node),
                "a committed transaction of this resource is prepared at another; check their addresses, or open the \
                 coordinator again if the transaction has been finished by other means"
            );
        }
    }

    fn in_doubt(&self) -> Vec<InDoubt> {
        let mut own = BTreeMap::new();
        for (&node, link) in &self.links {
            own.extend(link.prepared().map(|(transaction, decision)| ((transaction, node), decision)));
        }
        // A decision is durable once its transaction has no caller.
        for commit in self.core.in_doubt().filter(|commit| !self.callers.contains_key(&commit.transaction)) {
            own.extend(commit.waits_for.iter().map(|&node| ((commit.transaction, node), Some(Decision::Commit))));
        }

        let mut found = Vec::new();
        for ((transaction, node), decision) in own {
            let resource = self.catalog.resource_name(node).to_owned();
            found.push(InDoubt {
                resource,
                transaction: self.catalog.name(transaction, node),
                decision,
                is_foreign: false,
                is_unknown: false,
            });
        }
        for link in self.links.values() {
            for transaction in link.foreign.union(&link.unknown) {
                found.push(InDoubt {
                    resource: link.target.name.to_string(),
                    transaction: transaction.clone(),
                    decision: None,
                    is_foreign: link.foreign.contains(transaction),
                    is_unknown: link.unknown.contains(transaction),
                });
            }
        }
        found
    }

    fn answer_resolvers(&mut self) {
        self.resolvers.retain(|(_, reply)| !reply.is_closed());
        if self.resolvers.is_empty() {
            return;
        }
        for (round, reply) in mem::take(&mut self.resolvers) {
            match self.links.values().find_map(|link| link.wrong_identity_since(round)) {
                Some(error) => drop(reply.send(Err(Error::WrongIdentity(error.clone())))),
                None => self.resolvers.push((round, reply)),
            }
        }

        let remembered = self.core.in_doubt().map(|in_doubt| in_doubt.transaction);
        let mut unfinished = self.links.values().flat_map(Link::unfinished).chain(remembered);
        if unfinished.all(|transaction| self.callers.contains_key(&transaction)) {
            let is_listed = |round| self.links.values().all(|link| link.listed_round >= Some(round));
            let done: Vec<_> = self.resolvers.extract_if(.., |(round, _)| is_listed(*round)).collect();
            for (_, reply) in done {
                let branches: Vec<_> = self.in_doubt().into_iter().filter(|branch| branch.is_unknown).collect();
                let _ = reply.send(if branches.is_empty() { Ok(()) } else { Err(Error::InDoubt { branches }) });
            }
        }
    }

    /// Gives the core an input. The outputs that need no record are carried out at once, and the rest join the batch.
    fn step(&mut self, input: Input<ResourceCoordinator>) {
        let mut effects = self.core.step(NOW, input);
        let early = effects.take_early();
        self.carry_out(early);
        mutate!(self.options, CommitBeforeSync => self.carry_out(split(effects.clone()).1));
        self.batch = mem::take(&mut self.batch).then(effects);
    }

    /// Starts to write the batch, unless an earlier one is being written.
    fn write_batch(&mut self, is_last: bool) {
        let Some(mut log) = self.log.take() else { return };
        let batch = mem::take(&mut self.batch);
        let identities = mem::take(&mut self.new_identities);
        let compacts = is_last || log.needs_compaction();
        let advances_mark = log.is_ahead_of_mark() && Instant::now() >= self.next_mark;
        if batch.writes() == 0 && identities.is_empty() && !compacts && !advances_mark {
            // All earlier records are durable.
            self.log = Some(log);
            return self.carry_out(split(batch).1);
        }

        let checkpoint = if compacts { Some(Checkpoint { records: self.checkpoint(), is_last }) } else { None };
        if advances_mark {
            self.next_mark = Instant::now() + MARK_INTERVAL;
        }
        self.disk.spawn_blocking(move || {
            let mut outputs = log.store_identities(identities).and_then(|()| log.write(batch, checkpoint));
            if advances_mark {
                outputs = outputs.and_then(|outputs| log.advance_mark().map(|()| outputs));
            }
            (log, outputs)
        });
    }

    fn checkpoint(&mut self) -> Vec<Record> {
        // An absent resource may hold aborted branches, while its absence causes more aborts that would displace them.
        let factor = if self.links.values().all(Link::is_listed) { 1 } else { HISTORY_FACTOR_DURING_ABSENCE };
        self.core.forget_oldest(self.options.history.saturating_mul(factor));

        let mut records = self.core.checkpoint();
        mutate!(self.options, CompactionLosesDecisions => records.truncate(1));
        mutate!(self.options, CompactionLosesHistory => records.retain(|kept| !matches!(kept, Record::Commits { .. })));
        records
    }

    fn handle_written(&mut self, (log, outputs): (DecisionLog, io::Result<Vec<Output>>)) -> io::Result<()> {
        self.log = Some(log);
        self.carry_out(outputs?);
        Ok(())
    }

    fn carry_out(&mut self, outputs: Vec<Output>) {
        for output in outputs {
            match output {
                Output::Send { to, message } => self.send(to, message),
                Output::Reply(reply) => {
                    let transaction = TransactionId { number: reply.ticket, ..self.next };
                    self.update_caller(transaction, |caller| caller.decide(reply.decision));
                }
                Output::Arm { timer, wait } => self.timers.arm(timer, Instant::now() + wait.least),
                Output::Disarm(timer) => self.timers.disarm(timer),
            }
        }
    }

    fn send(&mut self, to: NodeId, message: Message) {
        if to == COORDINATOR {
            return self.step(Input::Receive { from: to, message });
        }
        if matches!(message, Message::Abort { transaction } if self.withholds_abort(transaction)) {
            return;
        }
        let link = link(&mut self.links, to);
        match message {
            Message::Prepare { transaction, ticket } => {
                assert_eq!(transaction, TransactionId { number: ticket, ..self.next }, "tickets count transactions");
                self.update_caller(transaction, |caller| caller.ask(to));
                self.start_due_branches(transaction);
            }
            Message::Commit { transaction } if self.recovered.withholds(transaction, to) => {}
            Message::Commit { transaction } => link.finish(transaction, Decision::Commit, &mut self.calls),
            Message::Abort { transaction } => link.finish(transaction, Decision::Abort, &mut self.calls),
            Message::List => {
                mutate!(self.options, ListsOnlyOnce if link.listed_round.is_some() => return);
                link.list(self.round, &mut self.calls);
            }
            _ => unreachable!("the core does not send {message:?} to a resource"),
        }
    }

    fn start_due_branches(&mut self, transaction: TransactionId) {
        let Some(caller) = self.callers.get_mut(&transaction) else { return };
        while let Some((node, work)) = caller.take_due() {
            link(&mut self.links, node).prepare(transaction, work, caller.deadline, &mut self.calls);
        }
    }

    /// Changes the caller of a transaction, if it has one, and answers it if it waits for nothing more.
    fn update_caller(&mut self, transaction: TransactionId, update: impl FnOnce(&mut Caller)) {
        let Entry::Occupied(mut caller) = self.callers.entry(transaction) else { return };
        update(caller.get_mut());
        if caller.get().is_done() {
            caller.remove().answer(&self.catalog, || unreachable!("the core aborts only after a no or a timeout"));
        }
    }
}

fn link(links: &mut BTreeMap<NodeId, Link>, node: NodeId) -> &mut Link {
    links.get_mut(&node).expect("the core knows only resources that were given")
}

/// The least time between two renames of the log's mark, by which it notices a backup that is restored over its files.
const MARK_INTERVAL: Duration = Duration::from_secs(1);

const HISTORY_FACTOR_DURING_ABSENCE: usize = 64;

/// The core has timers, but never reads the clock.
const NOW: Time = Time::from_nanos(0);
