//! The actions of the model that explain a step.
//!
//! Where the model enables an action for an input, the code must take it. So code that ignores a vote, or does not take
//! a lock that is free, diverges too.

use super::group::{Cause, Turn};
use super::requests::{Keys, Request};
use super::view::{self, id};
use proofmark_impl::kv::shards::{AttemptId, Command, Finish, Message, Operation, Output, Prepare, ShardId, Vote};
use proofmark_models::serializable_transactions::{self as model, Action, SerializableTransactions, State, Step};
use proofmark_vocabulary::Model;

/// The actions so far, and the state after those that are enabled.
pub(super) struct Explanation<'a> {
    pub(super) model: &'a SerializableTransactions,
    pub(super) keys: Keys,
    pub(super) i: usize,
    pub(super) state: State,
    pub(super) actions: Vec<Action>,
}

impl Explanation<'_> {
    /// Adds the actions for a call of the leader.
    pub(super) fn add_turn(&mut self, turn: &Turn) {
        match &turn.cause {
            Cause::Request(request) => {
                let request = self.keys.in_model(*request);
                if !request.is_local()
                    && !self.if_enabled(Step::Recall(request))
                    && let Some(epoch) = turn.epoch
                {
                    self.if_enabled(Step::Begin(epoch, request));
                }
            }
            Cause::Receive(from, message) => self.receive(*from, message, turn),
            Cause::Completed(operation, Some(output)) => self.commit(operation, output),
            Cause::Completed(operation, None) => {
                if let Command::Decide { attempt, .. } | Command::Confirm(attempt) = operation.command {
                    self.add(Step::Abandon(id(attempt)));
                }
            }
            Cause::Repeat => turn.actions.messages.iter().for_each(|(_, message)| self.repeat(turn.epoch, message)),
            Cause::Expire => {
                for operation in &turn.actions.operations {
                    if let Command::Decide { attempt, .. } = operation.command {
                        self.add(Step::TimeOut(id(attempt)));
                    }
                }
            }
        }
        for (_, message) in &turn.actions.messages {
            if let Message::Vote(attempt, Vote::No) = message {
                self.add(Step::Refuse(id(*attempt)));
            }
        }
    }

    /// Adds a step if the model enables it, and returns whether it does.
    pub(super) fn if_enabled(&mut self, step: Step) -> bool {
        let Some(next) = self.model.next_state(&self.state, Action(self.i, step)) else { return false };
        self.state = next;
        self.actions.push(Action(self.i, step));
        true
    }

    /// Adds a step that the code has taken. If the model refuses it, the report names the guard.
    fn add(&mut self, step: Step) {
        if !self.if_enabled(step) {
            self.actions.push(Action(self.i, step));
        }
    }

    /// A participant acts on most messages only when its log has committed them.
    fn receive(&mut self, from: ShardId, message: &Message, turn: &Turn) {
        let sender = from.0 as u8;
        match *message {
            Message::Vote(attempt, _) if turn.epoch != Some(id(attempt).epoch) => {}
            Message::Vote(attempt, Vote::Yes { ref reads, .. }) => {
                self.if_enabled(Step::Count(id(attempt), sender, view::read(self.keys, from, reads)));
                self.if_enabled(Step::Conclude(id(attempt)));
            }
            Message::Vote(attempt, Vote::No) => drop(self.if_enabled(Step::Retry(id(attempt), sender))),
            Message::Inquire(attempt) => {
                if let Some(epoch) = turn.epoch {
                    self.if_enabled(Step::Resolve(epoch, id(attempt), sender));
                }
            }
            Message::Finish(Finish { attempt, commit, .. }) if !turn.actions.messages.is_empty() => {
                self.add(Step::Finish(id(attempt), commit.map(view::branch)));
            }
            _ => {}
        }
    }

    fn commit(&mut self, operation: &Operation, output: &Output) {
        match operation.command {
            Command::Execute(_) => {
                let origin = operation.origin.expect("a request has an origin");
                let request = self.keys.in_model(Request::of_origin(origin));
                if !self.if_enabled(Step::Recall(request)) {
                    self.attempt(Step::Execute(request), matches!(output, Output::Answered(_)));
                }
            }
            Command::Prepare(Prepare { attempt, ref work, horizon, .. }) => {
                self.raise_horizon(horizon);
                self.attempt(Step::Prepare(id(attempt), view::work(work)), matches!(output, Output::Prepared(_)));
            }
            Command::Finish(Finish { attempt, commit, horizon }) => {
                self.add(Step::Finish(id(attempt), commit.map(view::branch)));
                self.raise_horizon(horizon);
            }
            Command::TakeOver(_) => self.add(Step::TakeOver),
            Command::Decide { attempt, .. } => self.end(Step::Decide, attempt, matches!(output, Output::Answered(_))),
            Command::Confirm(attempt) => self.end(Step::Confirm, attempt, *output == Output::Done),
            Command::Forget(ref attempts) => {
                // An earlier entry may have forgotten some.
                for attempt in attempts.iter().copied().map(id) {
                    if self.state.shards[self.i].decisions.iter().any(|(decided, _)| *decided == attempt) {
                        self.add(Step::Forget(attempt));
                    }
                }
            }
            Command::Place { .. } | Command::SetFloor(_) => {}
        }
    }

    fn repeat(&mut self, epoch: Option<u8>, message: &Message) {
        match message {
            Message::Prepare(prepare) => self.add(Step::Resend(id(prepare.attempt))),
            Message::Finish(finish) => self.add(Step::Tell(epoch.unwrap_or_default(), id(finish.attempt))),
            Message::Inquire(attempt) => self.add(Step::Inquire(id(*attempt))),
            Message::Vote(..) | Message::Acknowledge(_) => {}
        }
    }

    /// Adds a step that the state machine may refuse, if the code has taken it or should have. Returns whether it did.
    fn attempt(&mut self, step: Step, has_succeeded: bool) -> bool {
        if has_succeeded {
            self.add(step);
        }
        has_succeeded || self.if_enabled(step)
    }

    /// Adds the step that ends an attempt, or else the attempt's abort.
    fn end(&mut self, step: fn(model::AttemptId) -> Step, attempt: AttemptId, has_succeeded: bool) {
        if !self.attempt(step(id(attempt)), has_succeeded) {
            self.add(Step::Abandon(id(attempt)));
        }
    }

    fn raise_horizon(&mut self, horizon: AttemptId) {
        self.if_enabled(Step::RaiseHorizon(id(horizon)));
    }
}
