//! A shard's group of replicas as one node: the store's `Shard` and `Leader`, on a log that is assumed to work.

use super::requests::{Keys, Request};
use super::view;
use proofmark_core::{Core, Effects, Input, NodeId, Time, Wait};
use proofmark_impl::Planted;
use proofmark_impl::kv::shards::{
    Actions, Answer, Bug, Leader, LeaderConfig, Message, Operation, Output, Shard, ShardId, route,
};
use proofmark_impl::kv::{self, Limits};
use proofmark_impl::replicated::StateMachine;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::time::Duration;

/// A group. Its disk is the replicated state, and a crash is a failover to a replica that has moved here.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Group {
    pub(super) config: Config,
    pub(super) shard: Shard,
    /// The leaders, oldest first: a deposed one that has not noticed, if any, and then the current one.
    pub(super) leaders: Vec<Leader>,
    /// The operations that are not committed, each with the position of the leader that has proposed it.
    pub(super) proposed: VecDeque<(usize, Operation)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Config {
    pub(super) id: ShardId,
    pub(super) keys: Keys,
    /// Whether attempts expire.
    pub(super) timeouts: bool,
    /// Whether the log may refuse an operation.
    pub(super) refusals: bool,
    /// Whether a second leader may take over while the first one runs.
    pub(super) deposals: bool,
    pub(super) planted: Planted<Bug>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) enum Timer {
    /// The log commits the first proposed operation.
    Commit,
    /// The log refuses the first proposed operation.
    Refuse,
    /// The leader resends its unanswered messages.
    Repeat,
    /// The leader aborts the attempts that have made no progress.
    Expire,
    /// A second leader begins to take over.
    Depose,
}

/// The answer to a call. It has no outcome if the leader is busy.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Reply(pub(super) Request, pub(super) Option<kv::Outcome>);

/// One call of a method of a leader. A step has several if there are two leaders, or messages to the same shard.
#[derive(Clone, Debug)]
pub(super) struct Turn {
    /// The leader's epoch, if it has taken over.
    pub(super) epoch: Option<u8>,
    pub(super) cause: Cause,
    pub(super) actions: Actions,
}

#[derive(Clone, Debug)]
pub(super) enum Cause {
    Request(Request),
    Receive(ShardId, Message),
    Completed(Operation, Option<Output>),
    Repeat,
    Expire,
}

impl Group {
    /// Takes an input, and then all messages to its own shard.
    pub(super) fn turns(&mut self, input: Input<Self>) -> Vec<Turn> {
        let mut causes = VecDeque::new();
        match input {
            Input::Request(request) => causes.extend(self.receivers(Cause::Request(request))),
            Input::Receive { from, message } => causes.extend(self.receivers(Cause::Receive(ShardId(from.0), message))),
            Input::Fired(Timer::Repeat) => causes.extend(self.receivers(Cause::Repeat)),
            Input::Fired(Timer::Expire) => causes.extend(self.receivers(Cause::Expire)),
            Input::Fired(Timer::Depose) => self.add_leader(),
            Input::Fired(timer) => causes.extend(self.proposed.pop_front().map(|(leader, operation)| {
                let output = (timer == Timer::Commit).then(|| self.shard.apply(&operation.command));
                (leader, Cause::Completed(operation, output))
            })),
        }
        let mut turns = Vec::new();
        while let Some((leader, cause)) = causes.pop_front() {
            let epoch = self.leaders[leader].next_attempt().map(|next| view::id(next).epoch);
            let actions = self.call_leader(leader, cause.clone());
            self.proposed.extend(actions.operations.iter().map(|operation| (leader, operation.clone())));
            let to_itself = actions.messages.iter().filter(|(to, _)| *to == self.config.id);
            causes.extend(to_itself.flat_map(|(from, message)| self.receivers(Cause::Receive(*from, message.clone()))));
            turns.push(Turn { epoch, cause, actions });
        }
        turns
    }

    /// Returns the operations that are proposed, in the order of the log, and then those that wait for a lock.
    pub(super) fn pending(&self) -> impl Iterator<Item = &Operation> {
        self.proposed.iter().map(|(_, operation)| operation).chain(self.leaders.iter().flat_map(Leader::waiting))
    }

    /// Returns the leaders that get an input. A deposed one continues as a coordinator, but takes no new work.
    fn receivers(&self, cause: Cause) -> impl Iterator<Item = (usize, Cause)> + use<> {
        let is_work = matches!(cause, Cause::Request(_) | Cause::Receive(_, Message::Prepare(_) | Message::Finish(_)));
        let first = if is_work { self.leaders.len() - 1 } else { 0 };
        (first..self.leaders.len()).map(move |leader| (leader, cause.clone()))
    }

    fn add_leader(&mut self) {
        // Watch events would only add distinct states.
        let limits = Limits { history_bytes: 0, ..Limits::default() };
        let (Config { id, keys, planted, .. }, mut actions) = (self.config, Actions::default());
        let config = LeaderConfig { shard: id, shards: keys.shards, node: NodeId(id.0), limits, planted };
        let position = self.leaders.len();
        self.leaders.push(Leader::new(config, &mut actions));
        self.proposed.extend(actions.operations.into_iter().map(|operation| (position, operation)));
    }

    fn call_leader(&mut self, position: usize, cause: Cause) -> Actions {
        let (Self { config, shard, leaders, .. }, mut actions) = (self, Actions::default());
        let leader = &mut leaders[position];
        match cause {
            Cause::Request(request) => {
                let call = config.keys.call(request);
                assert_eq!(route(&call.request, config.keys.shards), config.id, "the coordinator of {request:?}");
                leader.request(shard, request.origin(), call, &mut actions);
            }
            Cause::Receive(from, message) => leader.receive(shard, from, message, &mut actions),
            Cause::Completed(operation, output) => leader.completed(shard, operation, output, &mut actions),
            Cause::Repeat => leader.repeat(shard, &mut actions),
            Cause::Expire => leader.expire(shard, &mut actions),
        }
        actions
    }

    /// Sets the timers of the log for its first operation.
    fn await_log(&self) -> Effects<Self> {
        if self.proposed.is_empty() {
            return Effects::none().disarm(Timer::Commit).disarm(Timer::Refuse);
        }
        let effects = arm(Timer::Commit);
        if self.config.refusals { effects.then(arm(Timer::Refuse)) } else { effects }
    }
}

impl Core for Group {
    type Config = Config;
    type Message = Message;
    /// The state machine after an entry that has changed it.
    type Record = Shard;
    type Request = Request;
    type Reply = Reply;
    type Timer = Timer;

    fn recover(&config: &Config, records: &[Shard]) -> (Self, Effects<Self>) {
        let mut shard = records.last().map_or_else(Shard::default, |last| {
            let bytes = postcard::to_vec(last).expect("a snapshot can be serialised");
            postcard::from_bytes(&bytes).expect("a snapshot is readable")
        });
        shard.plant(config.planted);
        let mut group = Self { config, shard, leaders: Vec::new(), proposed: VecDeque::new() };
        group.add_leader();
        let effects = group.await_log().then(arm(Timer::Repeat));
        (group, if config.timeouts { effects.then(arm(Timer::Expire)) } else { effects })
    }

    fn step(&mut self, _: Time, input: Input<Self>) -> Effects<Self> {
        let fired = if let Input::Fired(timer) = input { Some(timer) } else { None };
        let (was_idle, before) = (self.proposed.is_empty(), (fired == Some(Timer::Commit)).then(|| self.shard.clone()));
        let turns = self.turns(input);
        let mut effects = Effects::none();
        if before.is_some_and(|before| before != self.shard) {
            effects = effects.write(self.shard.clone());
        }
        for Turn { cause, actions, .. } in turns {
            let has_taken_over = matches!(cause, Cause::Completed(_, Some(Output::Epoch(_))));
            if has_taken_over && self.config.deposals && self.leaders.len() == 1 {
                effects = effects.then(arm(Timer::Depose));
            }
            let to_others = actions.messages.into_iter().filter(|(to, _)| *to != self.config.id);
            effects = to_others.fold(effects, |effects, (to, message)| effects.send(NodeId(to.0), message));
            for (origin, answer) in actions.answers {
                let outcome = if let Answer::Done(outcome) = answer { Some(outcome) } else { None };
                effects = effects.reply(Reply(Request::of_origin(origin), outcome));
            }
        }
        if let Some(timer @ (Timer::Repeat | Timer::Expire)) = fired {
            effects = effects.then(arm(timer));
        }
        let has_next = was_idle && !self.proposed.is_empty() || matches!(fired, Some(Timer::Commit | Timer::Refuse));
        if has_next { effects.then(self.await_log()) } else { effects }
    }

    fn compact(records: &mut Vec<Shard>) {
        records.drain(..records.len().saturating_sub(1));
    }
}

/// The timers race: in simulated runs with refusals, about one operation in twenty is refused.
fn arm(timer: Timer) -> Effects<Group> {
    let [least, most] = match timer {
        Timer::Commit => [1, 40],
        Timer::Refuse => [1, 400],
        Timer::Repeat => [300, 700],
        Timer::Expire => [1_000, 2_000],
        Timer::Depose => [1, 8_000],
    }
    .map(Duration::from_millis);
    Effects::none().arm(timer, Wait { least, most })
}
