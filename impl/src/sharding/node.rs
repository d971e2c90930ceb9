//! A shard, a router and a replica of the views, as one service.

use super::{Call, Config, Key, Message, Phase, Publish, Published, Record, Router, RouterConfig, Shard, View, Views};
use crate::replicated::nested::{Names, pass_on_as};
use crate::replicated::{
    self, Fingerprint, Operation, Proposal, ReplicatedLog, Response, Schema, Server, Service, StateMachine, Status,
};
use proofmark_core::{Core, Effects, Input, NodeId, Time, Wait};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::time::Duration;

/// A node of a sharded service whose views are in a replicated log of type `L`. Every node is a voter or a learner of
/// that log. Any node takes commands for keys, and needs no leader for them.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Node<L, S: StateMachine> {
    views: Server<L, Views>,
    shard: Shard<S>,
    router: Router<S>,
}

/// The configuration of a node.
#[derive(Clone, Debug)]
pub struct NodeConfig<L> {
    /// The configuration of its log.
    pub log: L,
    /// The configuration of its shard. The router has the same settings.
    pub shard: Config,
}

/// A command of a client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Command<C> {
    /// Executes a command at a key.
    Apply(Key, C),
    /// Publishes the next view. Only the leader takes this. All owners must be members of the log.
    Publish(Published),
    /// Begins to change the members of the log. Only the leader takes this. Repeat it until [`Progress::log`] has them.
    /// Remove a node only when it is settled in a view that gives it nothing. The leader cannot check the first.
    SetMembers {
        /// The nodes that vote.
        voters: BTreeSet<NodeId>,
        /// The nodes that only get the views.
        learners: BTreeSet<NodeId>,
    },
    /// Returns the progress of this node.
    Progress,
}

/// The result of a command.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Outcome<O> {
    /// The output of a key's state machine.
    Applied(O),
    /// The view is published, or the change of members has begun.
    Done,
    /// The command has no effect, for this reason.
    Rejected(String),
    /// The progress of the node.
    Progress(Box<Progress>),
}

/// The progress of a node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Progress {
    /// The newest view that it knows.
    pub newest: Published,
    /// Whether it has carried that view out: see [`Shard::is_settled`].
    pub is_settled: bool,
    /// The number of keys in the arcs that it holds.
    pub keys: u64,
    /// Its view of the log.
    pub log: Status,
}

/// A message, record or timer of one of the parts of a node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum NodePart<L, S, R> {
    /// Of the log.
    Log(L),
    /// Of the shard.
    Shard(S),
    /// Of the router.
    Router(R),
}

impl<L: ReplicatedLog<Proposal<Publish>>, S: StateMachine + Default> Core for Node<L, S> {
    type Config = NodeConfig<L::Config>;
    /// The variant names the part that receives it.
    type Message = NodePart<L::Message, Message<S>, Message<S>>;
    type Record = NodePart<L::Record, Record<S>, u64>;
    type Request = Operation<Command<S::Command>>;
    type Reply = Response<Outcome<S::Output>>;
    type Timer = NodePart<L::Timer, super::ArcId, ()>;

    /// # Panics
    /// If [`Settings::validate`](super::Settings::validate) fails, or the configuration of the log is invalid or is
    /// that of another node than the shard.
    fn recover(config: &Self::Config, records: &[Self::Record]) -> (Self, Effects<Self>) {
        if let Err(error) = config.shard.settings.validate() {
            panic!("{error}");
        }
        let (mut of_log, mut of_shard, mut of_router) = (Vec::new(), Vec::new(), Vec::new());
        for record in records.iter().cloned() {
            match record {
                NodePart::Log(record) => of_log.push(record),
                NodePart::Shard(record) => of_shard.push(record),
                NodePart::Router(record) => of_router.push(record),
            }
        }
        let server = replicated::Config { id: config.shard.id, log: config.log.clone(), snapshot_every: u64::MAX };
        let (views, from_views) = Server::recover(&server, &of_log);
        let (shard, from_shard) = Shard::recover(&config.shard, &of_shard);
        // A node that is joining knows no members yet.
        let Status { voters, learners, .. } = views.status();
        let is_gone = |owner: &NodeId| !voters.is_empty() && !voters.contains(owner) && !learners.contains(owner);
        let gone = shard.views.iter().flat_map(View::owners).copied().filter(is_gone).collect();
        let router = RouterConfig { views: shard.views.clone(), gone, settings: shard.settings };
        let (router, from_router) = Router::recover(&router, &of_router);
        let (mut node, mut effects) = (Self { views, shard, router }, Effects::none());
        Self::after_shard(from_shard, &mut effects);
        Self::after_router(from_router, &mut effects);
        node.after_views(Time::default(), from_views, &mut effects);
        (node, effects)
    }

    fn step(&mut self, now: Time, input: Input<Self>) -> Effects<Self> {
        let mut effects = Effects::none();
        self.step_into(now, input, &mut effects);
        effects
    }

    fn step_into(&mut self, now: Time, input: Input<Self>, effects: &mut Effects<Self>) {
        let input = match input {
            Input::Request(operation) => return self.execute(now, operation, effects),
            Input::Receive { from, message } => match message {
                NodePart::Log(message) => NodePart::Log(Input::Receive { from, message }),
                NodePart::Shard(message) => NodePart::Shard(Input::Receive { from, message }),
                NodePart::Router(message) => NodePart::Router(Input::Receive { from, message }),
            },
            Input::Fired(NodePart::Log(timer)) => NodePart::Log(Input::Fired(timer)),
            Input::Fired(NodePart::Shard(arc)) => NodePart::Shard(Input::Fired(arc)),
            Input::Fired(NodePart::Router(())) => NodePart::Router(Input::Fired(())),
        };
        match input {
            NodePart::Log(input) => self.with_views(now, effects, |views, inner| views.step_into(now, input, inner)),
            NodePart::Shard(input) => Self::after_shard(self.shard.step(now, input), effects),
            NodePart::Router(input) => Self::after_router(self.router.step(now, input), effects),
        }
    }
}

impl<L: ReplicatedLog<Proposal<Publish>>, S: StateMachine + Default> Service for Node<L, S> {
    type Command = Command<S::Command>;
    type Output = Outcome<S::Output>;

    fn submit(&mut self, now: Time, operations: impl IntoIterator<Item = Self::Request>, effects: &mut Effects<Self>) {
        for operation in operations {
            self.execute(now, operation, effects);
        }
    }

    /// Commands for keys are written at their owners, so this node's disk does not matter.
    fn writes(&self, command: &Self::Command) -> bool {
        matches!(command, Command::Publish(_) | Command::SetMembers { .. })
    }

    fn status(&self) -> Status {
        self.views.status()
    }

    fn checkpoint(&mut self, now: Time, effects: &mut Effects<Self>) -> Vec<Self::Record> {
        let of_log = self.with_views(now, effects, |views, inner| views.checkpoint(now, inner));
        let of_shard = self.shard.checkpoint().into_iter().map(NodePart::Shard);
        let of_router = NodePart::Router(self.router.last_ticket().start);
        of_log.into_iter().map(NodePart::Log).chain(of_shard).chain([of_router]).collect()
    }

    fn hand_over(&mut self, now: Time, to: &[NodeId], effects: &mut Effects<Self>) -> bool {
        self.with_views(now, effects, |views, inner| views.hand_over(now, to, inner))
    }

    fn leader_failed(&mut self, now: Time, wait: Wait, effects: &mut Effects<Self>) {
        self.with_views(now, effects, |views, inner| views.leader_failed(now, wait, inner));
    }

    fn fingerprint(&self) -> Option<Fingerprint> {
        self.views.fingerprint()
    }

    fn schema() -> Option<Schema> {
        Some(Schema::of_sharded_node::<S, Self::Command, Self::Output>())
    }

    fn postpone_timeouts(&mut self, slow_peers: &BTreeSet<NodeId>, delay: Duration) -> Vec<Self::Timer> {
        self.views.postpone_timeouts(slow_peers, delay).into_iter().map(NodePart::Log).collect()
    }

    fn strip_retransmission(message: &mut Self::Message) -> bool {
        if let NodePart::Log(message) = message { L::strip_retransmission(message) } else { true }
    }

    fn validate(command: &Self::Command) -> Result<(), String> {
        match command {
            Command::Apply(key, _) if key.len() > KEY_BYTES => {
                Err(format!("the key has {} bytes; the limit is {KEY_BYTES}", key.len()))
            }
            _ => Ok(()),
        }
    }
}

impl<L: ReplicatedLog<Proposal<Publish>>, S: StateMachine + Default> Node<L, S> {
    fn execute(&mut self, now: Time, Operation { id, command }: <Self as Core>::Request, effects: &mut Effects<Self>) {
        let done = |output| Response::Done { id, output };
        let reply = match command {
            Command::Apply(key, command) => {
                let call = Input::Request(Call::Apply(key, Operation { id, command }));
                return Self::after_router(self.router.step(now, call), effects);
            }
            Command::Progress => done(Outcome::Progress(Box::new(self.progress()))),
            _ if !self.views.log().leads() => Response::NotLeader { id, leader: self.status().leader },
            Command::Publish(published) => {
                let Some(problem) = self.problem_of(&published) else {
                    let operation = Operation { id, command: Publish(published) };
                    return self.with_views(now, effects, |views, inner| views.submit(now, [operation], inner));
                };
                done(Outcome::Rejected(problem))
            }
            Command::SetMembers { voters, learners } => {
                let is_left_out = |owner: &&NodeId| !voters.contains(owner) && !learners.contains(owner);
                match self.newest().view.owners().iter().find(is_left_out) {
                    Some(owner) => {
                        done(Outcome::Rejected(format!("node {owner} owns arcs; publish a view without it")))
                    }
                    None if voters.is_empty() => done(Outcome::Rejected("the log needs a voter".to_owned())),
                    None => {
                        self.with_views(now, effects, |views, inner| *inner = views.set_members(now, voters, learners));
                        done(Outcome::Done)
                    }
                }
            }
        };
        effects.push_early_reply(reply);
    }

    fn problem_of(&self, Published { view, .. }: &Published) -> Option<String> {
        let (arcs, Status { voters, learners, .. }) = (self.shard.arcs.len(), self.status());
        if view.owners().len() != arcs {
            return Some(format!("the view has {} arcs, but the cluster has {arcs}", view.owners().len()));
        }
        let stranger = view.owners().iter().find(|owner| !voters.contains(owner) && !learners.contains(owner))?;
        Some(format!("node {stranger} is not a member of the log; add it first"))
    }

    fn newest(&self) -> Published {
        let number = self.shard.newest();
        Published { number, view: self.shard.views[number as usize].clone() }
    }

    fn progress(&self) -> Progress {
        let held = self.shard.arcs.iter().filter(|arc| arc.role.phase == Phase::Serving);
        Progress {
            newest: self.newest(),
            is_settled: self.shard.is_settled(),
            keys: held.map(|arc| arc.entries.len() as u64).sum(),
            log: self.status(),
        }
    }

    fn with_views<T>(
        &mut self,
        now: Time,
        effects: &mut Effects<Self>,
        step: impl FnOnce(&mut Server<L, Views>, &mut Effects<Server<L, Views>>) -> T,
    ) -> T {
        let mut inner = Effects::none();
        let result = step(&mut self.views, &mut inner);
        self.after_views(now, inner, effects);
        result
    }

    /// Passes the effects of the log on, and tells the shard and the router of newly committed views.
    fn after_views(&mut self, now: Time, inner: Effects<Server<L, Views>>, effects: &mut Effects<Self>) {
        let names = Names { message: NodePart::Log, record: NodePart::Log, timer: NodePart::Log };
        let taken = |newest| Outcome::Rejected(format!("the next view must have the number {}", newest + 1));
        pass_on_as(inner, effects, &names, |reply, effects| {
            effects.push_early_reply(map(reply, |result| result.map_or_else(taken, |()| Outcome::Done)));
        });
        for published in self.views.machine().after(self.shard.newest()) {
            Self::after_shard(self.shard.step(now, Input::Request(published.clone())), effects);
            Self::after_router(self.router.step(now, Input::Request(Call::Learn(published))), effects);
        }
    }

    fn after_shard(inner: Effects<Shard<S>>, effects: &mut Effects<Self>) {
        let names = Names { message: Self::addressed, record: NodePart::Shard, timer: NodePart::Shard };
        pass_on_as(inner, effects, &names, |never, _| match never {});
    }

    fn after_router(inner: Effects<Router<S>>, effects: &mut Effects<Self>) {
        let names = Names { message: Self::addressed, record: NodePart::Router, timer: NodePart::Router };
        let too_large = |_| Outcome::Rejected("the key's state or the answer would exceed the size limit".to_owned());
        pass_on_as(inner, effects, &names, |reply, effects| {
            effects.push_early_reply(map(reply, |result| result.map_or_else(too_large, Outcome::Applied)));
        });
    }

    fn addressed(message: Message<S>) -> <Self as Core>::Message {
        if message.is_for_router() { NodePart::Router(message) } else { NodePart::Shard(message) }
    }
}

fn map<A, B>(response: Response<A>, convert: impl FnOnce(A) -> B) -> Response<B> {
    match response {
        Response::Done { id, output } => Response::Done { id, output: convert(output) },
        Response::Busy { id } => Response::Busy { id },
        Response::NotLeader { id, leader } => Response::NotLeader { id, leader },
        Response::Unknown { id } => Response::Unknown { id },
    }
}

const KEY_BYTES: usize = 4 << 10;
