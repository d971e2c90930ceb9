//! The leader of a shard. It executes requests within the shard, takes part in transactions, and has a coordinator.

use super::coordinator::Coordinator;
use super::queue::Queue;
use super::work::is_local;
use super::{Actions, Answer, Command, Finish, Message, Operation, Origin, Output, Prepare, Reads, Shard, Vote};
use crate::Planted;
use crate::kv::shards::{Bug, ShardId};
use crate::kv::{Call, Limits};
use proofmark_core::NodeId;
use std::sync::Arc;

/// The state of a replica while it leads in one term. Drop it as soon as the replica stops leading, together with its
/// operations that are not completed. Gateways and other shards repeat their requests and messages to its successor.
///
/// Each method takes the replica's state machine. That may be ahead of the operations that are completed, and behind
/// those of earlier leaders.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Leader {
    config: LeaderConfig,
    /// The coordinator, once the takeover is committed.
    pub(super) coordinator: Option<Coordinator>,
    /// Whether the log has refused the takeover.
    ///
    /// Invariant: it is false once there is a coordinator.
    pub(super) must_take_over: bool,
    pub(super) queue: Queue,
}

/// The configuration of a leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LeaderConfig {
    /// Its shard.
    pub shard: ShardId,
    /// The number of shards.
    pub shards: u16,
    /// Its node.
    pub node: NodeId,
    /// The limits of the shard.
    pub limits: Limits,
    /// The planted bug.
    pub planted: Planted<Bug>,
}

impl Leader {
    /// Returns a leader that begins to take over.
    pub fn new(config: LeaderConfig, actions: &mut Actions) -> Self {
        actions.operations.push(Command::TakeOver(config.limits).into());
        Self { config, coordinator: None, must_take_over: false, queue: Queue::default() }
    }

    /// Takes a request that [`route`](super::route) sends to this shard. A write needs a session to be repeatable.
    pub fn request(&mut self, shard: &Shard, origin: Origin, call: Call, actions: &mut Actions) {
        self.handle_request(shard, origin, call, None, actions);
        self.end_step();
    }

    /// Takes a request that needs an unavailable shard. It aborts without asking for locks, unless it has begun before.
    pub fn abort(&mut self, shard: &Shard, origin: Origin, call: Call, unavailable: ShardId, actions: &mut Actions) {
        self.handle_request(shard, origin, call, Some(unavailable), actions);
        self.end_step();
    }

    /// Takes a message from the leader of a shard. It is ignored unless it is from or for its attempt's coordinator.
    pub fn receive(&mut self, shard: &Shard, from: ShardId, message: Message, actions: &mut Actions) {
        if self.is_misdirected(from, &message) {
            return;
        }
        match (message, &mut self.coordinator) {
            (Message::Prepare(prepare), _) => self.handle_prepare(shard, prepare, actions),
            (Message::Finish(finish), _) => self.handle_finish(shard, finish, actions),
            (Message::Vote(attempt, vote), Some(coordinator)) => coordinator.handle_vote(from, attempt, vote, actions),
            (Message::Acknowledge(attempt), Some(coordinator)) => {
                coordinator.handle_acknowledgement(shard, from, attempt);
            }
            (Message::Inquire(attempt), Some(coordinator)) => coordinator.handle_inquiry(shard, from, attempt, actions),
            (_, None) => {}
        }
        self.end_step();
    }

    /// Takes the result of an operation, or `None` if the log has refused it, so that it never takes effect.
    pub fn completed(&mut self, shard: &Shard, operation: Operation, output: Option<Output>, actions: &mut Actions) {
        self.handle_output(shard, operation, output, actions);
        self.end_step();
    }

    /// Repeats what is unanswered, and forgets acknowledged decisions. Call it about twice a second.
    pub fn repeat(&mut self, shard: &Shard, actions: &mut Actions) {
        if std::mem::take(&mut self.must_take_over) {
            actions.operations.push(Command::TakeOver(self.config.limits).into());
        }
        if let Some(coordinator) = &mut self.coordinator {
            coordinator.retransmit(shard, actions);
        }
        self.queue.wake(shard, actions);
        mutate!(self.config, HeuristicAbort => return abort_prepared(shard, actions));
        actions.messages.extend(shard.prepared.keys().map(|&attempt| (attempt.coordinator, Message::Inquire(attempt))));
        self.end_step();
    }

    /// Aborts the attempts that have got no vote since the last call, and drops the waiting operations that nobody has
    /// repeated since then. Call it every few seconds.
    pub fn expire(&mut self, shard: &Shard, actions: &mut Actions) {
        if let Some(coordinator) = &mut self.coordinator {
            coordinator.expire(actions);
        }
        self.queue.expire();
        self.queue.wake(shard, actions);
        self.end_step();
    }

    fn end_step(&self) {
        if cfg!(debug_assertions) && self.config.planted.is_none() {
            self.check_invariants();
        }
    }

    fn check_invariants(&self) {
        if let Some(coordinator) = &self.coordinator {
            assert!(!self.must_take_over, "a leader takes over twice");
            coordinator.check_invariants();
        }
        self.queue.check_invariants();
    }

    /// Returns whether a message would let one shard decide the attempts of another.
    fn is_misdirected(&self, from: ShardId, message: &Message) -> bool {
        match message {
            Message::Prepare(Prepare { attempt, horizon, .. }) | Message::Finish(Finish { attempt, horizon, .. }) => {
                attempt.coordinator != from || horizon.coordinator != from
            }
            Message::Vote(attempt, _) | Message::Acknowledge(attempt) | Message::Inquire(attempt) => {
                attempt.coordinator != self.config.shard
            }
        }
    }

    fn handle_request(
        &mut self,
        shard: &Shard,
        origin: Origin,
        mut call: Call,
        unavailable: Option<ShardId>,
        actions: &mut Actions,
    ) {
        if !call.request.writes() {
            call.session = None;
        }
        if is_local(&call.request, self.config.shards) {
            return self.submit(Operation { origin: Some(origin), command: Command::Execute(call) }, actions);
        }
        let mut earlier = call.session.and_then(|session| shard.sessions.answer(session));
        mutate!(self.config, RetryCommitsAgain => earlier = None);
        match (earlier, &mut self.coordinator) {
            (Some(outcome), _) => actions.answers.push((origin, Answer::Done(outcome))),
            (None, Some(coordinator)) => coordinator.handle_request(origin, call, unavailable, actions),
            (None, None) => actions.answers.push((origin, Answer::Busy)),
        }
    }

    fn handle_output(&mut self, shard: &Shard, operation: Operation, output: Option<Output>, actions: &mut Actions) {
        match operation.command {
            Command::Execute(_) | Command::Prepare(_) if output == Some(Output::Locked) => {
                self.enqueue_or_refuse(&operation, actions);
            }
            Command::Execute(_) | Command::Prepare(_) => {
                let has_waited = self.queue.remove(&operation);
                // A backup is pinned only while it has its lock. After that, the store may have later writes.
                if let Command::Prepare(Prepare { attempt, work, .. }) = &operation.command
                    && work.is_backup
                    && shard.prepared.contains_key(attempt)
                {
                    actions.pins.push(*attempt);
                }
                self.send_result(&operation, output, actions);
                if !has_waited {
                    return;
                }
            }
            Command::Finish(finish) if output.is_some() => acknowledge(finish, actions),
            Command::TakeOver(_) => match output {
                Some(Output::Epoch(epoch)) => self.coordinator = Some(Coordinator::new(self.config, epoch)),
                _ => self.must_take_over = true,
            },
            command @ (Command::Decide { .. } | Command::Confirm(_)) => {
                if let Some(coordinator) = &mut self.coordinator {
                    coordinator.handle_output(command, output, actions);
                }
            }
            Command::Finish(_) | Command::Forget(_) | Command::Place { .. } | Command::SetFloor(_) => return,
        }
        self.queue.wake(shard, actions);
    }

    fn handle_prepare(&mut self, shard: &Shard, prepare: Prepare, actions: &mut Actions) {
        mutate!(self.config, VotesBeforeLogging => self.vote_early(shard, &prepare, actions));
        let attempt = prepare.attempt;
        let operation = Command::Prepare(prepare).into();
        // A repeated or late prepare needs no new locks, so it does not wait for its turn.
        if shard.prepared.contains_key(&attempt) || shard.has_ended(attempt) {
            actions.operations.push(operation);
        } else {
            self.submit(operation, actions);
        }
    }

    fn handle_finish(&mut self, shard: &Shard, finish: Finish, actions: &mut Actions) {
        self.queue.remove_attempt(finish.attempt);
        if shard.has_ended(finish.attempt) {
            acknowledge(finish, actions);
            self.queue.wake(shard, actions);
        } else {
            actions.operations.push(Command::Finish(finish).into());
        }
    }

    /// Gives an operation to the log even if its keys are locked, since the entry that releases them may be on its way.
    fn submit(&mut self, operation: Operation, actions: &mut Actions) {
        if self.queue.renew(&operation) {
            return;
        }
        if self.queue.blocks(&operation) {
            self.enqueue_or_refuse(&operation, actions);
        } else {
            actions.operations.push(operation);
        }
    }

    fn enqueue_or_refuse(&mut self, operation: &Operation, actions: &mut Actions) {
        let may_wait = !matches!(operation.command, Command::Prepare(Prepare { waits: false, .. }));
        if !(may_wait && self.queue.enqueue(operation)) {
            self.send_result(operation, Some(Output::Locked), actions);
        }
    }

    /// Answers a request or a prepare.
    fn send_result(&self, operation: &Operation, output: Option<Output>, actions: &mut Actions) {
        let answer = match (&operation.command, output) {
            (Command::Prepare(prepare), Some(Output::Prepared(reads))) => {
                return self.vote_yes(prepare, reads, actions);
            }
            (Command::Prepare(Prepare { attempt, .. }), Some(_)) => {
                return actions.messages.push((attempt.coordinator, Message::Vote(*attempt, Vote::No)));
            }
            (_, Some(Output::Answered(outcome))) => Answer::Done(outcome),
            _ => Answer::Busy,
        };
        // A prepare has no origin. If the log has refused it, the coordinator repeats it.
        if let Some(origin) = operation.origin {
            actions.answers.push((origin, answer));
        }
    }

    fn vote_yes(&self, Prepare { attempt, work, .. }: &Prepare, reads: Arc<Reads>, actions: &mut Actions) {
        let vote = Vote::Yes { reads, pinned_at: work.is_backup.then_some(self.config.node) };
        actions.messages.push((attempt.coordinator, Message::Vote(*attempt, vote)));
    }
}

/// Acknowledges a commit. Aborts are presumed, so they need no acknowledgement.
fn acknowledge(Finish { attempt, commit, .. }: Finish, actions: &mut Actions) {
    if commit.is_some() {
        actions.messages.push((attempt.coordinator, Message::Acknowledge(attempt)));
    }
}

/// Code that only planted bugs call.
impl Leader {
    fn vote_early(&self, shard: &Shard, prepare: &Prepare, actions: &mut Actions) {
        if !shard.is_locked(&Command::Prepare(prepare.clone())) {
            self.vote_yes(prepare, Arc::new(prepare.work.preview(shard.store(), || 0)), actions);
        }
    }
}

/// Code that only planted bugs call.
fn abort_prepared(shard: &Shard, actions: &mut Actions) {
    let abort = |&attempt| Command::Finish(Finish { attempt, commit: None, horizon: attempt }).into();
    actions.operations.extend(shard.prepared.keys().map(abort));
}
