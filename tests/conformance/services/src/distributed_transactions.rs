//! Transactions over shards: each step of the store's `Shard` and `Leader` is one of
//! `proofmark_models::serializable_transactions`.
//!
//! Shard `i` of the model is node `i`, a group of replicas with one key. Replication is assumed to be correct: the
//! system `raft` checks it.
//!
//! | model | implementation |
//! |---|---|
//! | `value` | the key in the shard's store |
//! | `prepared`, `finished`, `horizons`, `epoch`, `decisions`, `sessions` | the fields of `Shard` with these names |
//! | `coordinators` | the coordinator of each leader; an attempt's `phase` is the operation that it has proposed |
//! | `network` | the messages and answers of the step, the operations that are proposed or queued, the requests of running attempts, and the acknowledgements that are counted |
//! | `spent`, `begun`, `follows`, `written`, `repeated` | nothing: budgets and history variables |

mod bounds;
mod clients;
mod explanation;
mod group;
mod mutants;
mod requests;
mod view;

use explanation::Explanation;
use group::{Config, Group, Turn};
use proofmark_conform::internal::SystemEntry;
use proofmark_conform::links::CodeMutant;
use proofmark_conform::steps::{Cluster, Envelope, Event, Node, Protocol, Run, Scenario, State as ClusterState};
use proofmark_core::{Input, NodeId, Time};
use proofmark_impl::Planted;
use proofmark_impl::kv::shards::{Answer, Bug, Leader, Message, ShardId};
use proofmark_model_parts::Few;
use proofmark_models::serializable_transactions::{
    self as model, Action, Body, Budget, Guard, SerializableTransactions, State, Step,
};
use proofmark_vocabulary::{Bound, Constant, ConstantError, Constants, Temporal, Value};
use requests::{Keys, Kind, Request};
use std::sync::Arc;

/// A cluster with the constants of [`bounds::constants`].
#[derive(Clone, Debug)]
struct Transactions {
    keys: Keys,
    kinds: &'static [Kind],
    attempts: u64,
    proposed: usize,
    messages: usize,
    crashes: u32,
    timeouts: bool,
    refusals: bool,
    deposals: bool,
    bug: Option<Bug>,
    /// The calls of the leaders in the step that is being explained, if there is one.
    turns: Option<Vec<Turn>>,
}

impl Transactions {
    fn config(&self, node: NodeId) -> Config {
        let Self { keys, timeouts, refusals, deposals, bug, .. } = *self;
        let planted = bug.map_or_else(Planted::none, Planted::some);
        Config { id: ShardId(node.0), keys, timeouts, refusals, deposals, planted }
    }
}

impl Protocol for Transactions {
    type Core = Group;
    type Model = SerializableTransactions;
    type Bug = Bug;

    const NAME: &'static str = "distributed-transactions";
    const ABOUT: &'static str = "The store's transactions over shards (Corbett et al., Spanner, section 4.2): locks, \
                                 two-phase commit, takeovers and sessions, assuming correct replicated logs.";
    const MUTANTS: &'static [CodeMutant<Bug>] = mutants::MUTANTS;
    const RUN_PROPERTIES: &'static [&'static str] = &[clients::SERIALIZABLE, clients::NO_LOCK_LEFT, clients::ANSWERED];

    fn constants() -> Vec<Constant> {
        bounds::constants()
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&bounds::constants(), bounds::DEFAULTS, bounds::BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        let (shards, kinds) = bounds::workload(constants.choice("workload"));
        Ok(Self {
            keys: Keys::new(shards),
            kinds,
            attempts: constants.number("attempts") as u64,
            proposed: constants.number("proposed"),
            messages: constants.number("messages"),
            crashes: constants.number("crashes") as u32,
            timeouts: constants.is("timeouts"),
            refusals: constants.is("refusals"),
            deposals: constants.is("deposals"),
            bug,
            turns: None,
        })
    }

    fn scenario(&self) -> Scenario<Group> {
        let Self { keys, attempts, proposed, .. } = *self;
        let within = move |group: &Group| {
            let begun: u64 = group.leaders.iter().filter_map(Leader::next_attempt).map(|next| next.number).sum();
            group.proposed.len() <= proposed && begun <= attempts
        };
        let requests = self.kinds.iter().copied().map(Request::first);
        let requests = requests.map(|request| (NodeId(keys.in_model(request).coordinator.into()), request));
        let scenario = Scenario::new((0..keys.shards).map(|id| self.config(NodeId(id))).collect())
            .requests(requests.collect(), |_, _| true)
            .numbered(|request: &Request, number| request.numbered(number))
            .requests_in_run(40)
            .crashes(self.crashes)
            .within(within);
        if self.messages == 0 { scenario } else { scenario.messages(self.messages) }
    }

    /// Budgets count the events of one step here, so they only switch features on.
    fn model(&self) -> SerializableTransactions {
        SerializableTransactions {
            shards: self.keys.shards.into(),
            coordinators: Few::below(self.keys.shards.into()),
            requests: Vec::new(),
            budget: Budget { retries: u8::MAX, timeouts: u8::MAX, crashes: 1, deposals: 1 },
            horizons: true,
            prunes: false,
            bug: None,
        }
    }

    /// Answers to clients are messages of the model, so those of the step are added here too. Outside a step, the
    /// network gets only the log's next operation, since model-driven tests require the code to take the model's steps
    /// for that operation only.
    fn holds(&self, state: &mut State, node: NodeId, held: &Node<Group>) {
        let group = held.core_or_recovered(&self.config(node));
        state.shards[node.index()] = Arc::new(view::shard(&group));
        let operations = if self.turns.is_some() { usize::MAX } else { group.proposed.len().min(1) };
        view::remember(&group, operations, &mut state.network);
        for (origin, answer) in self.turns.iter().flatten().flat_map(|turn| &turn.actions.answers) {
            if let Answer::Done(outcome) = answer {
                let id = Request::of_origin(*origin).id();
                state.network.insert(model::Message::Answer(id, self.keys.outcome(outcome)));
            }
        }
    }

    fn sends(&self, state: &mut State, Envelope { from, to, message }: &Envelope<Message>) {
        view::send(self.keys, ShardId(from.0), ShardId(to.0), message, &mut state.network);
    }

    /// The answers that `holds` has added are not sent before the step.
    fn brings(&self, state: &mut State, event: &Event<Group>) {
        state.network.retain(|message| !matches!(message, model::Message::Answer(..)));
        match event {
            Event::Receive(received) => self.sends(state, received),
            Event::Request(_, request) => state.network.insert(model::Message::Request(self.keys.in_model(*request))),
            _ => {}
        }
    }

    /// Repeats the step on a copy, to see its answers and its messages to itself.
    fn fitted(
        &self,
        _: Time,
        before: &Node<Group>,
        event: &Event<Group>,
        _: &Node<Group>,
        _: &[Envelope<Message>],
    ) -> Option<Self> {
        let input = match event.clone() {
            Event::Receive(Envelope { from, message, .. }) => Some(Input::Receive { from, message }),
            Event::Request(_, request) => Some(Input::Request(request)),
            Event::Fire(_, timer) => Some(Input::Fired(timer)),
            _ => None,
        };
        let turns = before.core().zip(input).map(|(group, input)| group.clone().turns(input));
        Some(Self { turns: Some(turns.unwrap_or_default()), ..*self })
    }

    fn explanations(&self, from: &State, event: &Event<Group>, _: &[Envelope<Message>]) -> Vec<Vec<Action>> {
        let (model, keys, i) = (&self.model(), self.keys, event.node().index());
        let mut explanation = Explanation { model, keys, i, state: from.clone(), actions: Vec::new() };
        self.turns.iter().flatten().for_each(|turn| explanation.add_turn(turn));
        if let Event::Crash(_) = event {
            explanation.if_enabled(Step::Crash);
        }
        vec![explanation.actions]
    }

    fn leaves_out(&self, state: &State, &Action(i, step): &Action) -> Option<&'static str> {
        let is_acknowledged = |id| {
            let mut writers = state.shards[i].decisions.iter().filter(|(of, _)| *of == id).map(|(_, of)| of.writers);
            let has_acknowledged =
                |writer| state.network.contains(model::Message::About(id, writer, Body::Acknowledge));
            writers.all(|writers| writers.iter().all(|writer| has_acknowledged(writer as u8)))
        };
        let is_first = |epoch| state.shards[i].coordinators.first().is_some_and(|first| first.next.epoch == epoch);
        Some(match step {
            Step::Decide(_) | Step::Confirm(_) if self.proposed > 1 => {
                "an outcome is not applied before the earlier operations in the log"
            }
            Step::Forget(id) if is_acknowledged(id) => "a leader forgets decisions only when it repeats messages",
            Step::Begin(epoch, _) if self.deposals && is_first(epoch) => "a deposed leader gets no requests",
            Step::Begin(_, request) if state.shards[i].sessions.iter().any(|(id, _)| *id == request.id) => {
                "a leader does not begin a request that it knows to be answered"
            }
            Step::Refuse(_) => "a participant votes no only after a conflict, or for an attempt that has ended",
            Step::Abandon(_) => "the test does not make the log refuse an operation in every state",
            Step::TimeOut(_) => "an attempt expires only after a whole period without progress",
            Step::TakeOver if self.refusals => "a takeover that was refused must be proposed again",
            Step::TakeOver if !state.shards[i].coordinators.is_empty() => {
                "the test does not depose a leader in every state"
            }
            Step::Tell(_, id) if is_acknowledged(id) => "a commit is repeated only until it is acknowledged",
            _ => return None,
        })
    }

    fn driven() -> Vec<(&'static str, Value)> {
        bounds::driven()
    }

    fn wrong_guards(&self) -> Vec<(&'static str, [SerializableTransactions; 2])> {
        let wrong = |bug| SerializableTransactions { bug: Some(bug), ..self.model() };
        let both = |&guard: &Guard| (guard.name(), [model::Bug::Drop(guard), model::Bug::Never(guard)].map(wrong));
        GUARDS.iter().map(both).collect()
    }

    fn simulated(seed: u64) -> Vec<(&'static str, Value)> {
        bounds::simulated(seed)
    }

    fn judge_run(&self, run: &Run<Group>) -> Result<(), (&'static str, String)> {
        clients::judge(self.keys, self.timeouts, run)
    }

    fn properties(&self) -> Vec<Temporal<Cluster<Self>>> {
        let writes = self.kinds.iter().any(|kind| self.keys.in_model(Request::first(*kind)).writes());
        let has_ended = move |group: &Group| {
            let has_committed = group.shard.answers().any(|(_, outcome)| outcome.is_ok());
            if writes { has_committed } else { group.shard.finished().next().is_some() }
        };
        let is_clean = |group: &Group| group.shard.prepared().is_empty() && group.shard.decisions().is_empty();
        vec![Temporal::can("a request can end, and leave no lock", move |_, state: &ClusterState<Group>| {
            let groups = || state.nodes().filter_map(Node::core);
            groups().any(has_ended) && groups().all(is_clean)
        })]
    }
}

/// Returns the code as a row of a registry.
pub fn row() -> SystemEntry {
    SystemEntry::of_protocol_with_constants::<Transactions>()
}

/// The guards whose absence model-driven testing notices. The others need an inquiry from another shard, or more
/// operations in the log.
const GUARDS: &[Guard] = &[
    Guard::NotBehindHorizon,
    Guard::NoConflict,
    Guard::Unlocked,
    Guard::AllVoted,
    Guard::CurrentEpoch,
    Guard::NotAnswered,
    Guard::AllAcknowledged,
];
