//! A node of the store, without I/O: a replicated [`Store`], and all that needs a clock or belongs to one node.

mod bug;
mod clock;
mod floor;
mod host;
mod leases;
mod locks;
mod metrics;
mod rights;
mod status;

use super::backup::Downloads;
use super::expiry::Expiry;
use super::validate::validate;
use super::watches::{Detail, Watches};
use super::{
    Bug, Call, Command, LeaseResponse, Limits, Outcome, Rejection, Request, Response, StatusResponse, Store,
    WatchRequest,
};
use crate::Planted;
use crate::locks::service::{self, Master};
use crate::replicated::{
    self, Fingerprint, Operation, Prepared, Proposal, ReplicatedLog, Server, Service, SessionCommand, SessionOutput,
    Sessions, Status, Task, nested,
};
use clock::QuorumClock;
pub(super) use floor::clock;
pub(super) use host::{Host, Hosted};
use proofmark_core::{Core, Effects, Input, NodeId, Output, Time, Wait};
use rights::Revocations;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// A node of the store, on a replicated log of type `L`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Node<L> {
    id: NodeId,
    server: Inner<L>,
    founders: Arc<BTreeMap<NodeId, String>>,
    limits: Limits,
    is_disk_full: bool,
    /// Whether it led after the last step.
    ///
    /// Invariant: the log says the same.
    leads: bool,
    /// Whether it has become the leader, and its log has not taken its `Configure` yet.
    must_configure: bool,
    /// The index of its latest `Configure`.
    configured_at: u64,
    /// The revision at which the watches were last polled.
    ///
    /// Invariant: it is the store's revision.
    revision: u64,
    /// The commit index at the last tick. A member that has this entry counts as caught up.
    recent_commit: u64,
    watches: Watches,
    /// The entry for whose commit a follower's watches wait, until the next tick.
    ///
    /// Invariant: it is `last_awaited`, if any.
    awaited: Option<u64>,
    /// The last entry that they have waited for.
    last_awaited: u64,
    clock: QuorumClock,
    /// The deadlines of the leases, by `clock`.
    expiry: Expiry,
    downloads: Downloads,
    revocations: Revocations,
    /// The master of the lock service.
    ///
    /// Invariant: it exists exactly while the node leads.
    master: Option<Master>,
    /// The time up to which the master has had a quorum, or has postponed its countdowns for the lack of one.
    master_settled: Time,
    /// The last index at the node's election, until that entry is applied.
    inherited_index: Option<u64>,
    host: Host,
    planted: Planted<Bug>,
    planted_in_locks: Planted<service::Bug>,
}

/// The configuration of a node.
#[derive(Clone, Debug)]
pub struct Config<L> {
    /// The configuration of its log.
    pub server: replicated::Config<L>,
    /// The addresses of the log's first voters. A node that joins later has none.
    pub founders: BTreeMap<NodeId, String>,
    /// The limits that it sets when it becomes the leader.
    pub limits: Limits,
    /// The planted bug.
    pub planted: Planted<Bug>,
    /// The bug that is planted in the master of the lock service.
    pub planted_in_locks: Planted<service::Bug>,
}

/// A timer of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer<T> {
    /// A timer of the log.
    Log(T),
    /// The node looks after leases, watches and members, ten times a second.
    Tick,
    /// A countdown of the lock service is due before the next tick.
    Locks,
}

/// The type of the commands in a node's log.
pub type Entry = Proposal<SessionCommand<Command>>;

type Inner<L> = Server<L, Sessions<Store>>;
type Reply<O = Outcome> = replicated::Response<O>;

impl<L: ReplicatedLog<Entry>> Core for Node<L> {
    type Config = Config<L::Config>;
    type Message = L::Message;
    type Record = L::Record;
    type Request = Operation<Call>;
    type Reply = Reply;
    type Timer = Timer<L::Timer>;

    fn recover(config: &Self::Config, records: &[L::Record]) -> (Self, Effects<Self>) {
        Self::start(config, Server::recover(&config.server, records))
    }

    fn step(&mut self, now: Time, input: Input<Self>) -> Effects<Self> {
        let mut effects = Effects::none();
        self.step_into(now, input, &mut effects);
        effects
    }

    fn step_into(&mut self, now: Time, input: Input<Self>, effects: &mut Effects<Self>) {
        let input = match input {
            Input::Request(operation) => return self.submit(now, [operation], effects),
            Input::Fired(Timer::Tick) => return self.tick(now, effects),
            Input::Fired(Timer::Locks) => return self.run_master(now, effects),
            Input::Fired(Timer::Log(timer)) => Input::Fired(timer),
            Input::Receive { from, message } => Input::Receive { from, message },
        };
        self.with_server(now, effects, |server, inner| server.step_into(now, input, inner));
    }

    fn compact(records: &mut Vec<L::Record>) {
        L::compact(records);
    }
}

impl<L: ReplicatedLog<Entry>> Service for Node<L> {
    type Command = Call;
    type Output = Outcome;

    fn recover_from_checkpoint<E>(
        config: &Self::Config,
        records: Vec<L::Record>,
        read_log: impl FnOnce(&mut Vec<L::Record>) -> Result<(), E>,
    ) -> Result<(Self, Effects<Self>), E> {
        Ok(Self::start(config, Server::recover_from_checkpoint(&config.server, records, read_log)?))
    }

    fn submit(&mut self, now: Time, operations: impl IntoIterator<Item = Self::Request>, effects: &mut Effects<Self>) {
        let route = |call| self.route(now, call, effects).and_then(|operation| self.hold_back(operation));
        let for_log: Vec<_> = operations.into_iter().filter_map(route).collect();
        self.with_server(now, effects, |server, inner| server.submit(now, for_log, inner));
    }

    fn writes(&self, call: &Call) -> bool {
        call.request.writes()
    }

    fn status(&self) -> Status {
        self.server.status()
    }

    fn checkpoint(&mut self, now: Time, effects: &mut Effects<Self>) -> Vec<L::Record> {
        self.with_server(now, effects, |server, inner| server.checkpoint(now, inner))
    }

    fn begin_checkpoint(&mut self, now: Time, effects: &mut Effects<Self>) -> Task<Vec<L::Record>> {
        mutate!(self, CheckpointOfEarlierClone => return self.checkpoint_earlier_clone(now, effects));
        self.with_server(now, effects, |server, inner| server.begin_checkpoint(now, inner))
    }

    fn postpones_checkpoint(&self) -> bool {
        self.server.postpones_checkpoint()
    }

    fn maintain(&mut self, now: Time, effects: &mut Effects<Self>) -> Option<Task<Prepared<L::Message>>> {
        self.with_server(now, effects, |server, inner| server.maintain(now, inner))
    }

    fn screen(&mut self, now: Time, from: NodeId, message: &mut L::Message) -> Option<Task<Prepared<L::Message>>> {
        self.server.screen(now, from, message)
    }

    fn finish(&mut self, prepared: Prepared<L::Message>) -> Option<(NodeId, L::Message)> {
        self.server.finish(prepared)
    }

    fn take_installed(&mut self) -> Option<Vec<L::Record>> {
        self.server.take_installed()
    }

    fn hand_over(&mut self, now: Time, to: &[NodeId], effects: &mut Effects<Self>) -> bool {
        self.with_server(now, effects, |server, inner| server.hand_over(now, to, inner))
    }

    fn leader_failed(&mut self, now: Time, wait: Wait, effects: &mut Effects<Self>) {
        self.with_server(now, effects, |server, inner| server.leader_failed(now, wait, inner));
    }

    fn set_disk_full(&mut self, is_full: bool) {
        self.is_disk_full = is_full;
    }

    fn gauges(&self) -> Vec<(&'static str, u64)> {
        self.read_gauges()
    }

    fn incarnation(&self) -> Option<u64> {
        self.store().tail.incarnation
    }

    fn fingerprint(&self) -> Option<Fingerprint> {
        self.server.fingerprint()
    }

    fn postpone_timeouts(&mut self, slow_peers: &BTreeSet<NodeId>, delay: Duration) -> Vec<Self::Timer> {
        self.server.postpone_timeouts(slow_peers, delay).into_iter().map(Timer::Log).collect()
    }

    fn strip_retransmission(message: &mut L::Message) -> bool {
        L::strip_retransmission(message)
    }

    fn validate(call: &Call) -> Result<(), String> {
        if matches!(*call.request, Request::Shards | Request::Scan(_)) {
            return Err("this cluster has no shards".to_owned());
        }
        validate(&call.request)
    }

    fn addresses(&self) -> BTreeMap<NodeId, String> {
        self.store().members.addresses(&self.status())
    }
}

impl<L: ReplicatedLog<Entry>> Node<L> {
    /// Returns the state machine.
    pub fn store(&self) -> &Store {
        self.server.machine().machine()
    }

    /// Returns the node of the log.
    pub fn log(&self) -> &L {
        self.server.log()
    }

    /// Returns a node for a server that has recovered.
    fn start(config: &Config<L::Config>, (server, recovered): (Inner<L>, Effects<Inner<L>>)) -> (Self, Effects<Self>) {
        let mut node = Self {
            id: config.server.id,
            clock: QuorumClock::new(&server.status(), config.planted),
            server,
            founders: Arc::new(config.founders.clone()),
            limits: config.limits,
            is_disk_full: false,
            leads: false,
            must_configure: false,
            configured_at: 0,
            revision: 0,
            recent_commit: 0,
            watches: Watches::default(),
            awaited: None,
            last_awaited: 0,
            expiry: Expiry::new(config.planted),
            downloads: Downloads::default(),
            revocations: Revocations::default(),
            master: None,
            master_settled: Time::default(),
            inherited_index: None,
            host: Host::default(),
            planted: config.planted,
            planted_in_locks: config.planted_in_locks,
        };
        let mut effects = Effects::none().arm(Timer::Tick, TICK);
        node.react(Time::default(), recovered, &mut effects);
        (node, effects)
    }

    /// Handles an operation here, or returns it for the log.
    fn route(
        &mut self,
        now: Time,
        Operation { mut id, command: call }: Operation<Call>,
        effects: &mut Effects<Self>,
    ) -> Option<Operation<SessionCommand<Command>>> {
        let done = move |output| Reply::Done { id, output };
        let reply = match &*call.request {
            Request::RestoreDelay => {
                done(Ok(Response::RestoreDelay(self.restore_delay(self.host.restore_http_lock_delay, now))))
            }
            Request::Status => done(Ok(self.describe_with_founders())),
            _ if !self.leads && self.store().members.is_removed(self.id) => self.not_leader(id),
            Request::RangeAt { revision, .. } if *revision > self.store().revision() => Reply::Busy { id },
            request if self.reads_locally(request) => done(self.store().read(&call.request)),
            _ if !self.leads && self.is_disk_full => self.not_leader(id),
            Request::Watch(watch) => self.watch(now, id, watch.clone(), Detail::Events)?,
            Request::WatchWithPrevious(watch) => self.watch(now, id, watch.clone(), Detail::WithPrevious)?,
            Request::SnapshotPart { id, offset } => done(self.downloads.part(*id, *offset, now)),
            Request::MoveLeader(_) | Request::Restricted(_) if !self.leads => self.not_leader(id),
            Request::Restricted(restricted) => {
                return self.route_restricted(now, id, call.session, restricted, effects);
            }
            Request::MoveLeader(to) => done(self.move_leader(now, *to, effects)),
            // Multi-Paxos may choose this command and lose the `Configure` before it. The founders would then be lost.
            Request::MemberAdd { .. } if self.leads && self.store().members.0.is_empty() => Reply::Busy { id },
            _ if self.store().tail.awaits_floor => self.refuse_before_floor(id),
            Request::Lock(service::Request::Acquire(..))
                if self.leads && !self.restore_delay(self.host.restore_lock_delay, now).is_zero() =>
            {
                Reply::Busy { id }
            }
            _ => {
                mutate!(self, AckBeforeQuorum => id = self.acknowledge_early(id, &call.request, effects));
                mutate!(self, GrantsBeforeQuorum => id = self.grant_early(id, &call.request, effects));
                return Some(Operation { id, command: self.command(call) });
            }
        };
        effects.push_early_reply(reply);
        None
    }

    /// Returns whether a read is served from this node's store, without the log.
    fn reads_locally(&self, request: &Request) -> bool {
        let mut is_local = request.is_serializable();
        mutate!(self, ReadsLocally => is_local |= matches!(request, Request::Range(_)));
        is_local
    }

    fn command(&self, Call { mut session, mut request }: Call) -> SessionCommand<Command> {
        mutate!(self, ComparesEarly => request = self.compare_early(request));
        let command = match &*request {
            Request::SessionOpen => return SessionCommand::Open { most: SESSIONS },
            Request::SessionClose(session) => return SessionCommand::Close { session: *session },
            _ => Command::Client(request),
        };
        mutate!(self, SessionIgnored => session = None);
        match session {
            Some((session, number)) => SessionCommand::Apply { session, number, command },
            None => SessionCommand::Idempotent(command),
        }
    }

    fn watch(&mut self, now: Time, id: u64, mut watch: WatchRequest, detail: Detail) -> Option<Reply> {
        if self.watches.is_full() {
            return Some(Reply::Busy { id });
        }
        mutate!(self, WatchIgnoresCompaction => self.skip_compacted(&mut watch));
        self.watches
            .start(id, watch, detail, now, self.server.machine().machine())
            .map(|output| Reply::Done { id, output })
    }

    fn move_leader(&mut self, now: Time, to: NodeId, effects: &mut Effects<Self>) -> Outcome {
        if !self.status().voters.contains(&to) {
            return Err(Rejection::Members(format!("node {to} is not a voter")));
        }
        let inner = self.server.transfer(now, to);
        self.react(now, inner, effects);
        Ok(Response::Done)
    }

    fn not_leader(&self, id: u64) -> Reply {
        Reply::NotLeader { id, leader: self.status().leader }
    }

    fn describe(&self) -> Response {
        Response::Status(Box::new(StatusResponse {
            id: self.id,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            revision: self.store().revision(),
            db_size: self.store().size(),
            is_disk_full: self.is_disk_full,
            members: self.store().members.0.clone(),
            log: self.status(),
        }))
    }

    fn tick(&mut self, now: Time, effects: &mut Effects<Self>) {
        effects.push(Output::Arm { timer: Timer::Tick, wait: TICK });
        if self.awaited.take().is_some_and(|index| self.status().commit_index < index) {
            self.watches.end_oldest(now);
        }
        self.end_watches(now, effects);
        if let Some((id, output)) = self.watches.take_turn() {
            effects.push_early_reply(Reply::Done { id, output });
        }
        self.downloads.expire(now);
        self.server.machine_mut().machine_mut().tick();
        self.run_leases(now, effects);
        if self.leads {
            self.change_members(now, effects);
        }
        self.end_step();
    }

    /// Moves the members of the log towards those of the store.
    fn change_members(&mut self, now: Time, effects: &mut Effects<Self>) {
        let status = self.status();
        let caught_up = std::mem::replace(&mut self.recent_commit, status.commit_index);
        let members = &self.store().members;
        if !status.is_settled || members.0.is_empty() {
            return;
        }
        let has_entries = |id| status.match_index.get(id).is_some_and(|&index| index > 0);
        let started = members.0.iter().filter(|(id, member)| !member.has_started && has_entries(*id));
        let started = started.map(|(id, _)| Command::Started(*id)).collect();
        let request = members.next_request(self.id, &status, caught_up);
        self.propose(now, started, effects);
        let inner = self.server.request(now, request);
        self.react(now, inner, effects);
    }

    fn propose(&mut self, now: Time, commands: Vec<Command>, effects: &mut Effects<Self>) {
        let operation = |command| Operation { id: NO_CLIENT, command: SessionCommand::Idempotent(command) };
        let operations: Vec<_> = commands.into_iter().map(operation).collect();
        self.with_server(now, effects, |server, inner| server.submit(now, operations, inner));
    }

    /// Lets the server take a step, and reacts to it.
    fn with_server<T>(
        &mut self,
        now: Time,
        effects: &mut Effects<Self>,
        step: impl FnOnce(&mut Inner<L>, &mut Effects<Inner<L>>) -> T,
    ) -> T {
        let mut inner = Effects::none();
        let result = step(&mut self.server, &mut inner);
        self.react(now, inner, effects);
        result
    }

    fn react(&mut self, now: Time, inner: Effects<Inner<L>>, effects: &mut Effects<Self>) {
        nested::pass_on(inner, effects, Timer::Log, |reply, effects| {
            let (id, reply) = match reply {
                Reply::Done { id, output: SessionOutput::Done(Ok(Response::Lock(response))) } if id != NO_CLIENT => {
                    return self.answer_lock_request(now, id, response, effects);
                }
                Reply::Done { id, output } => (id, self.complete(now, id, output)),
                Reply::Busy { id } => (id, Reply::Busy { id }),
                Reply::Unknown { id } => (id, Reply::Unknown { id }),
                Reply::NotLeader { id, leader } => (id, Reply::NotLeader { id, leader }),
            };
            if id != NO_CLIENT {
                effects.push_early_reply(reply);
            }
        });
        mutate!(self, LastVoterRemoved | RemovedIdReused | QuotaCheckedPerPut => self.plant_in_store());
        mutate!(self, NestedConditionsSeeWrites | ConditionChecksFirstKey | CountCutByLimit => self.plant_in_store());
        mutate!(self, LimitBeforeSort | PreviousReadAfterPut | CountIncludesHiddenKeys => self.plant_in_store());
        mutate!(self, ChosenLeaseReplacesOther | AutomaticLeaseCollides => self.plant_in_store());
        mutate!(self, DeletedKeysStayAttached | PreviousKeysAssumed => self.plant_in_store());
        mutate!(self, DownloadReadsLiveStore => self.downloads.continue_from(self.server.machine().machine()));
        self.update_master(now, effects);
        if self.revision != self.store().revision() {
            self.revision = self.store().revision();
            let answer = |id, output| effects.push_early_reply(Reply::Done { id, output });
            self.watches.poll(self.server.machine().machine(), self.planted, answer);
        }
        let led = std::mem::replace(&mut self.leads, self.server.log().leads());
        let must_configure = std::mem::take(&mut self.must_configure) || !led;
        if self.leads && must_configure {
            self.configure(now, effects);
        }
        self.decide_revocations(now, effects);
        self.await_commit(effects);
        self.end_step();
    }

    fn end_step(&self) {
        if cfg!(debug_assertions) && self.planted.is_none() && self.planted_in_locks.is_none() {
            self.check_invariants();
        }
    }

    fn check_invariants(&self) {
        assert!(self.leads == self.log().leads(), "the node and its log disagree on whether it leads");
        assert!(self.master.is_some() == self.leads, "the master of the locks does not follow the leadership");
        assert!(self.revision == self.store().revision(), "the watches were not polled");
        assert!(self.awaited.is_none_or(|index| index == self.last_awaited), "the watches await another entry");
        self.watches.check_invariants(self.store());
        self.expiry.check_invariants();
    }

    /// Brings the next tick forward if watches may wait for an entry that a follower has. Without further writes, the
    /// follower would learn of its commit only with the next heartbeat. The tick ends one watch, whose read asks for
    /// it.
    fn await_commit(&mut self, effects: &mut Effects<Self>) {
        if self.leads || self.watches.is_empty() || self.awaited.is_some() {
            return;
        }
        let Status { last_index, commit_index, .. } = self.status();
        if last_index > commit_index.max(self.last_awaited) {
            (self.awaited, self.last_awaited) = (Some(last_index), last_index);
            effects.push(Output::Arm { timer: Timer::Tick, wait: COMMIT_WAIT });
        }
    }

    /// Proposes the first command of a leader. The log refuses it while too many entries are uncommitted, or while its
    /// members change. The leader then tries again after each step, so that no command of a client comes before it.
    fn configure(&mut self, now: Time, effects: &mut Effects<Self>) {
        let incarnation = self.new_incarnation(now);
        let founders = self.founders.clone();
        let last = self.status().last_index;
        self.propose(now, vec![Command::Configure { founders, incarnation, limits: self.limits }], effects);
        self.configured_at = self.status().last_index;
        mutate!(self, ConfiguresOnce => return);
        self.must_configure = self.configured_at == last;
        if !self.must_configure {
            self.warn_of_wrong_clock(incarnation);
        }
    }

    /// Turns a result of the state machine into the answer for the client.
    fn complete(&mut self, now: Time, id: u64, output: SessionOutput<Outcome>) -> Reply {
        let store = self.server.machine().machine();
        let output = match output {
            SessionOutput::Done(Ok(Response::Snapshot(_))) if self.downloads.is_full() => return Reply::Busy { id },
            SessionOutput::Done(Ok(Response::Snapshot(_))) => {
                self.downloads.start(id, now, store, self.host.safeguards)
            }
            SessionOutput::Done(Ok(Response::LeaseTimeToLive(mut lease))) => {
                lease.ttl_ms = self.expiry.left(self.clock.estimate(now), lease, &store.leases);
                Ok(Response::LeaseTimeToLive(lease))
            }
            SessionOutput::Done(Ok(Response::LeaseDetails(mut lease))) => {
                let granted = LeaseResponse { id: lease.id, ttl_ms: lease.granted_ttl_ms };
                lease.ttl_ms = self.expiry.left(self.clock.estimate(now), granted, &store.leases);
                Ok(Response::LeaseDetails(lease))
            }
            SessionOutput::Done(Ok(Response::Status(_))) => Ok(self.describe()),
            SessionOutput::Done(outcome) => outcome,
            SessionOutput::Opened { session } => Ok(Response::Session(session)),
            SessionOutput::Closed => Ok(Response::Done),
            SessionOutput::NoSession | SessionOutput::Outdated => Err(Rejection::SessionExpired),
        };
        Reply::Done { id, output }
    }

    /// Turns the watches without events into linearizable reads. A node that is cut off or behind cannot answer those,
    /// so their clients go to another.
    fn end_watches(&mut self, now: Time, effects: &mut Effects<Self>) {
        let command = |watch| SessionCommand::Idempotent(Command::Client(Arc::new(watch)));
        let reads: Vec<_> =
            self.watches.overdue(now).map(|(id, watch)| Operation { id, command: command(watch) }).collect();
        self.with_server(now, effects, |server, inner| server.submit(now, reads, inner));
    }
}

const TICK: Wait = Wait::of(clock::TICK);
/// The time in which a leader normally commits an entry.
const COMMIT_WAIT: Wait = Wait::of(Duration::from_millis(10));
/// The identifier of the node's own operations.
const NO_CLIENT: u64 = 0;
/// The number of sessions at which the least recently used ones end.
const SESSIONS: u32 = 65_536;
