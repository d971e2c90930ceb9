//! The task that runs a node.

mod admin;
mod checkpoints;
mod migrations;
mod slow_links;
mod waiting;

use super::admission::Admission;
use super::detector::Hosted;
use super::disk::{Disk, Job, Report};
use super::handle::{Call, Caller, Inbox, MESSAGES};
use super::pauses::{Pauses, Start};
use super::tasks::{Tasks, free_in_background};
use super::timers::Timers;
use super::versions::{NewSchema, Versions};
use super::{Bug, Error, Handle, Network, Observer, Ping, Refusal, RoleUse, Storage};
use crate::replicated::{Operation, Prepared, Response, Service, Status};
use crate::{Planted, failure_detector};
use admin::Admin;
use checkpoints::Checkpoints;
use foldhash::fast::FixedState;
use metrics::{Counter, counter, gauge};
use proofmark_core::{Effects, Input, Log, NodeId, Output, Time, Wait};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::Instant;
use waiting::{any, requeue};

/// A node that has recovered and can run.
pub struct Driver<S: Service> {
    id: NodeId,
    pub(crate) node: S,
    /// The effects of the steps since the last write began, except those in `held`.
    effects: Effects<S>,
    /// Earlier effects that wait for the current write. They are kept apart, so that no flush searches them again.
    held: Effects<S>,
    handle: Handle<S>,
    inbox: Inbox<S>,
    admin: Box<Admin>,
    disk: Option<Disk<S>>,
    /// The number of writes that have begun.
    writes: u64,
    is_writing: bool,
    /// The time at which the last write began.
    write_began: Instant,
    checkpoints: Checkpoints,
    tasks: Tasks<Prepared<S::Message>>,
    /// Whether a tick has passed or a task has ended since the last call of [`Service::maintain`].
    needs_maintenance: bool,
    pauses: Pauses,
    space: Space,
    timers: Timers<Timer<S::Timer>>,
    /// The timer that begins an election, and at which a leader checks its quorum, if the driver knows it.
    pub(crate) election_timer: Option<S::Timer>,
    detector: Option<Hosted>,
    start: Instant,
    now: Instant,
    /// The hasher is fixed, so that callers are dropped in the same order in each run of a simulation.
    callers: HashMap<u64, Caller<S::Output>, FixedState>,
    /// The identifier of the last operation.
    last_id: u64,
    /// The leader and the addresses at the last tick.
    leader: Option<NodeId>,
    /// The voters at the last tick.
    voters: BTreeSet<NodeId>,
    addresses: BTreeMap<NodeId, String>,
    /// The member for which a migration has last had to wait, so that it is logged once.
    outdated_member: Option<NodeId>,
    observer: Option<Arc<dyn Observer<S>>>,
    requests: Counter,
}

/// The settings of a driver.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Options {
    /// The bytes of unanswered commands at which the node answers *busy*. Each counts its size plus 8 KiB.
    pub queue_bytes: usize,
    /// The growth of the log after which a checkpoint replaces it, or the size of the last checkpoint if that is more.
    pub checkpoint_bytes: u64,
    /// The settings of a failure detector for the service's members. When it declares the leader dead, the node does
    /// not wait for its election timeout. By default there is none.
    pub failure_detector: Option<failure_detector::Settings>,
    /// The planted bug.
    pub planted: Planted<Bug>,
    pub(crate) roles: RoleUse,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Timer<T> {
    Node(T),
    /// The driver looks at the node's status.
    Tick,
}

#[derive(Default)]
struct Space {
    is_full: bool,
    refuses_writes: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            queue_bytes: 64 << 20,
            checkpoint_bytes: 64 << 20,
            failure_detector: None,
            planted: Planted::none(),
            roles: RoleUse::Absent,
        }
    }
}

impl<S: Service> Driver<S> {
    /// Rebuilds a node from its storage. It must be called within a tokio runtime.
    ///
    /// # Errors
    /// If the records cannot be read or are of another service or node, or no thread can be started for the disk.
    /// Also if the types of the state machine do not [fit](crate::replicated::Schema) those that the directory has.
    ///
    /// # Panics
    /// If the configuration of the log is invalid. Its method `validate` returns the same message as an error.
    pub fn recover(storage: Storage, config: &S::Config, options: Options) -> Result<Self, Error> {
        Self::recover_observed(storage, config, options, None)
    }

    /// Rebuilds a node that reports its steps to an observer.
    ///
    /// # Errors
    /// Those of [`Self::recover`].
    pub fn recover_observed(
        mut storage: Storage,
        config: &S::Config,
        options: Options,
        observer: Option<Arc<dyn Observer<S>>>,
    ) -> Result<Self, Error> {
        let schema = S::schema();
        let new_schema = NewSchema::compare(schema.as_ref(), &storage)?;
        let checkpoint = match new_schema {
            Some(_) => NewSchema::take_checkpoint::<S>(&mut storage, config)?,
            None => storage.take_checkpoint()?,
        };
        let (node, effects) = S::recover_from_checkpoint(config, checkpoint, |records| {
            let mut frames = storage.read_frames()?;
            mutate!(options, LastFrameIgnored => frames.pop());
            records.extend(frames.into_iter().flatten());
            Ok::<_, Error>(())
        })?;
        storage.check_owner(node.configured_node())?;
        let (admission, wal) = Admission::open(&mut storage, node.fingerprint(), options.roles)?;
        if let Some((new_schema, wal)) = new_schema.zip(wal.as_ref()) {
            new_schema.store(wal)?;
        }
        let Storage { identity, sizes, .. } = storage;
        let probes = mpsc::channel(MESSAGES);
        let (mut handle, inbox) = Handle::new(options.queue_bytes, probes.0);
        handle.admission = Arc::new(admission);
        handle.versions = Arc::new(Versions::new(schema, node.version_of_state()));
        // The log and the network may still have operations of an earlier start.
        let mut last_id = fastrand::u64(..1 << 62);
        mutate!(options, OperationIdsRestart => last_id = 0);
        let start = Instant::now();
        Ok(Self {
            id: identity.node,
            addresses: node.addresses(),
            checkpoints: Checkpoints::after(node.applied_entries()),
            node,
            effects,
            handle,
            held: Effects::none(),
            inbox,
            admin: Box::new(Admin::new(identity.founders.clone())),
            observer: observer.clone(),
            detector: options.failure_detector.map(|settings| Hosted::start(identity.node, settings, probes.1)),
            disk: wal.map(|wal| Disk::start(wal, identity, sizes, options, observer)).transpose()?,
            writes: 0,
            is_writing: false,
            write_began: start,
            tasks: Tasks::new(),
            needs_maintenance: false,
            pauses: Pauses::default(),
            space: Space::default(),
            timers: Timers::new(),
            election_timer: None,
            start,
            now: start,
            callers: HashMap::default(),
            last_id,
            leader: None,
            voters: BTreeSet::new(),
            outdated_member: None,
            requests: counter!("proofmark_requests_total"),
        })
    }

    /// Returns a handle for clients and the network.
    pub fn handle(&self) -> Handle<S> {
        self.handle.clone()
    }

    /// Runs the node until `stop` completes. A leader then takes up to two seconds to hand over. Dropping the future is
    /// as safe as a crash.
    ///
    /// # Errors
    /// If the network has refused to start, as [`Tcp`](super::Tcp) does beyond loopback without TLS. The node has then
    /// taken no step.
    ///
    /// If a write or a sync fails. Neither is tried again: the system may have dropped the data and report success.
    ///
    /// It also fails with [`Error::Outdated`] when a peer proves that the node's directory has gone back in time.
    pub async fn run(mut self, mut network: impl Network<S>, stop: impl Future<Output = ()>) -> Result<(), Error> {
        let admission = self.handle.admission.clone();
        let result = match network.check_started() {
            Ok(()) => tokio::select! {
                biased;
                error = admission.objection() => Err(error),
                result = self.serve(&mut network, stop) => result.map_err(Error::Disk),
            },
            refusal => refusal,
        };
        drop(network);
        admission.store_sightings().await;
        if let Some(disk) = self.disk.take() {
            disk.close().await;
        }
        admission.close().await;
        result
    }

    async fn serve(&mut self, network: &mut dyn Network<S>, stop: impl Future<Output = ()>) -> io::Result<()> {
        self.observe(|observer| observer.started(&self.node));
        self.tick(network);
        tokio::select! {
            biased;
            result = self.run_until(network, |_| false) => result?,
            () = stop => {}
        }
        self.shut_down(network).await
    }

    async fn shut_down(&mut self, network: &mut dyn Network<S>) -> io::Result<()> {
        tracing::info!("stopping");
        self.now = Instant::now();
        let has_successor = self.hand_over(network);
        let is_done = |driver: &Self| {
            let is_replaced = driver.leader.is_some_and(|leader| leader != driver.id);
            !driver.node.is_handing_over() && if has_successor { is_replaced } else { !driver.is_writing }
        };
        tokio::time::timeout(HAND_OVER, self.run_until(network, is_done)).await.unwrap_or(Ok(()))?;
        // The connections send the last answers.
        tokio::task::yield_now().await;
        Ok(())
    }

    /// Begins to transfer the leadership to a node that is up and has space. Returns whether it does.
    fn hand_over(&mut self, network: &dyn Network<S>) -> bool {
        let is_fit = |voter: &NodeId| network.ping(*voter).is_some_and(|ping| !ping.is_full);
        let fit: Vec<_> = self.node.status().voters.into_iter().filter(is_fit).collect();
        self.step(|node, now, effects| node.hand_over(now, &fit, effects))
    }

    /// Takes inputs. It is safe to cancel.
    async fn run_until(&mut self, network: &mut dyn Network<S>, is_done: impl Fn(&Self) -> bool) -> io::Result<()> {
        let (mut calls, mut messages) = (Vec::new(), Vec::new());
        self.work(|driver, _| driver.flush(network))?;
        while !is_done(self) {
            if messages.is_empty() {
                requeue().await;
            } else {
                tokio::task::yield_now().await;
            }
            // Peers wait while the disk is far behind. Clients can still read.
            let has_room = self.held.outputs() + self.effects.outputs() < HELD_OUTPUTS;
            let (mut report, mut timer, mut has_probed) = (None, None, false);
            any(&mut [
                pin!(async { report = Some(next_report(self.disk.as_mut()).await) }),
                pin!(async {
                    if !has_room {
                        std::future::pending::<()>().await;
                    }
                    if messages.is_empty() {
                        self.inbox.messages.recv_many(&mut messages, BATCH).await;
                    }
                }),
                pin!(async { _ = self.inbox.calls.recv_many(&mut calls, BATCH).await }),
                pin!(async {
                    tokio::select! {
                        biased;
                        () = self.tasks.ended() => {}
                        _ = self.inbox.admin.recv_many(&mut self.admin.calls, BATCH) => {}
                    }
                }),
                pin!(async { timer = Some(self.timers.fired().await) }),
                pin!(async {
                    next_probe(self.detector.as_mut()).await;
                    has_probed = true;
                }),
            ])
            .await;
            self.now = Instant::now();
            self.work(|driver, start| {
                if let Some(report) = report {
                    driver.take_report(report?, network);
                }
                if has_probed {
                    driver.flush_detector(network);
                }
                // A follower that catches up applies a thousand entries for each message.
                let in_time = messages.extract_if(.., |_| !start.is_some_and(Start::is_long));
                in_time.for_each(|(from, message)| driver.screen_and_receive(from, message));
                if !calls.is_empty() {
                    driver.submit(&mut calls, network);
                }
                driver.take_admin_calls(network);
                match timer {
                    Some(Timer::Node(timer)) => driver.fire(timer, network),
                    Some(Timer::Tick) => driver.tick(network),
                    None => {}
                }
                driver.flush(network)
            })?;
        }
        Ok(())
    }

    /// Does the work between two waits, and measures it.
    fn work<T>(&mut self, work: impl FnOnce(&mut Self, Option<Start>) -> T) -> T {
        let start = Pauses::begin();
        let result = free_in_background(|| work(self, start));
        if let Some(start) = start {
            self.pauses.end(start);
        }
        result
    }

    fn fire(&mut self, timer: S::Timer, network: &mut dyn Network<S>) {
        if self.postpone_timeouts(Some(&timer), network) {
            return;
        }
        if self.election_timer.as_ref() == Some(&timer) && self.awaits_only_its_disk() {
            self.timers.arm(Timer::Node(timer), self.now, Wait::of(TICK));
        } else {
            self.step_timer(timer, network);
        }
    }

    /// Returns whether the node is the only voter, and waits for a write that is likely to end. An election cannot help
    /// then, and could repeat for ever: each one needs a sync, and Multi-Paxos writes its uncommitted values again.
    fn awaits_only_its_disk(&self) -> bool {
        let is_disk_working = self.is_writing && !self.space.is_full && self.now - self.write_began < LONGEST_WRITE;
        is_disk_working && self.node.status().voters.into_iter().eq([self.id])
    }

    fn flush_detector(&mut self, network: &mut dyn Network<S>) {
        let Some(detector) = &mut self.detector else { return };
        let (changes, wait) = (detector.flush(network), detector.election_wait());
        for (peer, is_dead) in changes {
            self.step(|node, now, effects| node.set_peer_dead(now, peer, is_dead, wait, effects));
            if is_dead && self.node.status().leader == Some(peer) {
                self.step(|node, now, effects| node.leader_failed(now, wait, effects));
            }
        }
    }

    fn take_report(&mut self, report: Report<S>, network: &mut dyn Network<S>) {
        match report {
            Report::Released(outputs) => {
                self.is_writing = false;
                self.effects = std::mem::take(&mut self.held).then(std::mem::take(&mut self.effects));
                self.carry_out(outputs, network);
            }
            Report::Full(is_full) => {
                tracing::warn!("{}", if is_full { "the disk is full" } else { "the disk has space again" });
                self.space.is_full = is_full;
                self.node.set_disk_full(is_full);
                self.tick(network);
            }
            Report::CheckpointDue => self.checkpoints.is_due = true,
            Report::CheckpointEnded => self.checkpoints.is_running = false,
        }
    }

    fn submit(&mut self, calls: &mut Vec<Call<S>>, network: &dyn Network<S>) {
        self.requests.increment(calls.len() as u64);
        let mut operations = Vec::with_capacity(calls.len());
        for (command, caller) in calls.drain(..) {
            if self.space.refuses_writes && self.node.writes(&command) {
                caller.answer(Err(Refusal::NoSpace));
            } else if self.awaits_upgrade(&command, network) {
                caller.answer(Err(Refusal::Busy));
            } else {
                self.last_id += 1;
                self.callers.insert(self.last_id, caller);
                operations.push(Operation { id: self.last_id, command });
            }
        }
        self.step(|node, now, effects| node.submit(now, operations, effects));
    }

    fn screen_and_receive(&mut self, from: NodeId, mut message: S::Message) {
        // A trace needs the message as it was sent.
        self.observe(|observer| observer.receiving(from, &message));
        self.tasks.add(self.node.screen(self.time(), from, &mut message));
        self.input(Input::Receive { from, message });
    }

    fn receive(&mut self, from: NodeId, message: S::Message) {
        self.observe(|observer| observer.receiving(from, &message));
        self.input(Input::Receive { from, message });
    }

    fn input(&mut self, input: Input<S>) {
        self.step(|node, now, effects| node.step_into(now, input, effects));
    }

    fn step<T>(&mut self, step: impl FnOnce(&mut S, Time, &mut Effects<S>) -> T) -> T {
        let now = self.time();
        let result = step(&mut self.node, now, &mut self.effects);
        self.observe(|observer| observer.stepped(&self.node));
        result
    }

    fn time(&self) -> Time {
        Time::default() + (self.now - self.start)
    }

    /// Carries out all effects that need not wait. Outputs wait for the records of earlier steps too, so there is only
    /// one write at a time.
    fn flush(&mut self, network: &mut dyn Network<S>) -> io::Result<()> {
        loop {
            let checkpoint = if self.is_writing { None } else { self.maintain() };
            let early = self.effects.take_early();
            if self.is_writing {
                self.held = std::mem::take(&mut self.held).then(std::mem::take(&mut self.effects));
            }
            self.carry_out(early, network);
            let needs_disk = self.effects.writes() > 0 || checkpoint.is_some();
            if self.is_writing || !needs_disk && self.effects.outputs() == 0 {
                return Ok(());
            }
            let effects = std::mem::take(&mut self.effects);
            if let Some(disk) = &self.disk
                && needs_disk
            {
                self.writes += 1;
                self.is_writing = true;
                self.write_began = self.now;
                self.observe(|observer| observer.writing(self.writes));
                disk.write(Job { number: self.writes, effects, checkpoint });
                return Ok(());
            }
            self.carry_out(effects.release(&mut NoDisk)?, network);
        }
    }

    fn carry_out(&mut self, outputs: Vec<Output<S>>, network: &mut dyn Network<S>) {
        for output in outputs {
            match output {
                Output::Send { to, message } if to == self.id => self.receive(to, message),
                Output::Send { to, message } => {
                    self.observe(|observer| observer.sending(to, &message));
                    network.send(to, message);
                }
                Output::Reply(response) => self.answer(response, network),
                Output::Arm { timer, wait } => self.timers.arm(Timer::Node(timer), self.now, wait),
                Output::Disarm(timer) => self.timers.disarm(&Timer::Node(timer)),
            }
        }
    }

    fn answer(&mut self, response: Response<S::Output>, network: &dyn Network<S>) {
        let (id, answer) = match response {
            Response::Done { id, output } => (id, Ok(output)),
            Response::Busy { id } => {
                self.handle.busy.increment(1);
                (id, Err(Refusal::Busy))
            }
            Response::Unknown { id } => (id, Err(Refusal::Unknown)),
            Response::NotLeader { id, leader } => {
                (id, Err(Refusal::NotLeader(leader.and_then(|leader| network.address(leader)))))
            }
        };
        if let Some(caller) = self.callers.remove(&id) {
            caller.answer(answer);
        }
    }

    fn tick(&mut self, network: &mut dyn Network<S>) {
        self.timers.arm(Timer::Tick, self.now, Wait::of(TICK));
        self.postpone_timeouts(None, network);
        self.needs_maintenance = true;
        self.handle.versions.set_version_of_state(self.node.version_of_state());
        let addresses = self.node.addresses();
        network.update(&addresses, Ping { is_full: self.space.is_full, incarnation: self.node.incarnation() });
        self.continue_action(network);
        // After a restart, the node needs the addresses before it can learn which entries are committed.
        self.checkpoints.lacks_addresses |= addresses != self.addresses;
        self.addresses = addresses;
        let Status { leader, term, commit_index, voters, learners, .. } = self.node.status();
        if let Some(detector) = &mut self.detector {
            detector.join(voters.union(&learners).copied());
            self.flush_detector(network);
        }
        self.checkpoints.record_applied(self.node.applied_entries());
        // A follower names the leader instead.
        self.space.refuses_writes = leader == Some(self.id) && !self.find_space(&voters, network);
        if std::mem::replace(&mut self.leader, leader) != leader {
            tracing::info!(term, "{} leads", leader.map_or("no node".to_owned(), |leader| format!("node {leader}")));
        }
        if !self.voters.is_empty() {
            self.voters.difference(&voters).for_each(|node| tracing::info!("node {node} is no longer a voter"));
            voters.difference(&self.voters).for_each(|node| tracing::info!("node {node} is now a voter"));
        }
        self.voters = voters;
        gauge!("proofmark_has_leader").set(u8::from(leader.is_some()));
        gauge!("proofmark_is_leader").set(u8::from(leader == Some(self.id)));
        gauge!("proofmark_disk_full").set(u8::from(self.space.is_full));
        gauge!("proofmark_term").set(term as f64);
        gauge!("proofmark_commit_index").set(commit_index as f64);
        gauge!("proofmark_pending_requests").set(self.callers.len() as f64);
        self.node.gauges().into_iter().for_each(|(name, value)| gauge!(name).set(value as f64));
    }

    /// Returns whether the cluster can take writes without its full disks. A leader with one hands over for that.
    fn find_space(&mut self, voters: &BTreeSet<NodeId>, network: &dyn Network<S>) -> bool {
        let is_full =
            |&voter| if voter == self.id { Some(self.space.is_full) } else { Some(network.ping(voter)?.is_full) };
        let up: Vec<_> = voters.iter().filter_map(is_full).collect();
        let with_space = up.iter().filter(|is_full| !**is_full).count();
        with_space == up.len() || 2 * with_space > voters.len() && (!self.space.is_full || self.hand_over(network))
    }

    fn observe(&self, tell: impl FnOnce(&dyn Observer<S>)) {
        if let Some(observer) = &self.observer {
            tell(observer.as_ref());
        }
    }
}

async fn next_report<S: Service>(disk: Option<&mut Disk<S>>) -> io::Result<Report<S>> {
    match disk {
        Some(disk) => disk.report().await,
        None => std::future::pending().await,
    }
}

async fn next_probe(detector: Option<&mut Hosted>) {
    match detector {
        Some(detector) => detector.take_input().await,
        None => std::future::pending().await,
    }
}

/// The log for effects without records, and for a volatile storage.
struct NoDisk;

impl<R> Log<R> for NoDisk {
    fn append(&mut self, _: &[R]) -> io::Result<()> {
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// The time between two looks at the node's status, and between two pings.
pub(super) const TICK: Duration = Duration::from_millis(100);
const HAND_OVER: Duration = Duration::from_secs(2);
/// The time after which the only voter stops waiting for a write. It then steps down, so that operators see the stall.
const LONGEST_WRITE: Duration = Duration::from_secs(30);
/// The number of calls or messages that are taken at once.
const BATCH: usize = 1_024;
/// The number of outputs that wait for the disk at which the node takes no more messages.
const HELD_OUTPUTS: usize = 16_384;
