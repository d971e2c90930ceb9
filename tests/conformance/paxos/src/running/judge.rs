//! One server of the model, which runs beside a node from its start to its crash.
//!
//! In the model, a sync makes all earlier writes durable. A real node takes further steps during a sync. So here a sync
//! covers only the state at the start of its write, and releases only the messages that were waiting then.

use super::{Event, Line, Observed, SYNCED, Stored};
use crate::explanation::Explanation;
use crate::view;
use proofmark_conform::cluster::Envelope;
use proofmark_conform::steps::REFINES;
use proofmark_core::NodeId;
use proofmark_model_multi_paxos::{
    self as model, Action, Body, Budget, Configuration, Count, Messages, MultiPaxos, Record, Role, Server, Slot, State,
    Step,
};
use proofmark_protocols::paxos::{Config, Message};
use proofmark_vocabulary::{Describe, Divergence, Model};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// Compares the steps and messages of one node with the model. Its identifier must be below 5.
pub struct Judge {
    id: NodeId,
    window: u64,
    /// The configuration before any stop sign. A node that joins later does not know it.
    first: Configuration,
    /// The model's state, in which the node is server `id`. Its network is empty between steps.
    state: State,
    /// The promises and acknowledgements of its own ballot that it has received.
    answers: Messages,
    /// The messages that the model has sent.
    sent: Messages,
    /// The writes that are not synced yet, oldest first.
    writes: VecDeque<Write>,
    /// The number of allowed steps that the trace does not report yet.
    unreported_steps: u64,
    /// The number of actions of each kind in those steps.
    unreported_actions: BTreeMap<&'static str, u64>,
    /// Whether the node has diverged, or exceeded the model's integers.
    has_stopped: bool,
    sink: Arc<dyn Fn(String) + Send + Sync>,
}

/// A write that is not synced yet.
struct Write {
    number: u64,
    /// The state that it makes durable.
    record: Record,
    /// The messages that wait for it.
    waiting: Messages,
}

impl Judge {
    /// Creates the judge of a node that has just recovered. `server` must contain all of its votes. `sink` gets each
    /// line of the trace, without a line break.
    ///
    /// # Panics
    /// If the model has no server with the node's identifier.
    pub fn new(config: &Config, server: &Observed, sink: Arc<dyn Fn(String) + Send + Sync>) -> Self {
        let voters = config.members.voters().iter().map(|id| id.index()).collect();
        let mut judge = Self {
            id: config.id,
            window: config.limits.window_entries,
            first: Configuration { number: 0, slot: 0, voters },
            state: MODEL.init_states().swap_remove(0),
            answers: Messages::default(),
            sent: Messages::default(),
            writes: VecDeque::new(),
            unreported_steps: 0,
            unreported_actions: BTreeMap::new(),
            has_stopped: false,
            sink,
        };
        if judge.can_judge(server) {
            *judge.server_mut() = judge.goal(server);
            judge.record(Event::Start(judge.stored()));
        }
        judge
    }

    /// Returns the slot after which [`Self::stepped`] needs the node's votes.
    pub fn chosen(&self) -> u64 {
        self.server().chosen.into()
    }

    /// Checks a step of the node. `received` is the message that has caused it, if any, with its sender.
    pub fn stepped(&mut self, received: Option<(NodeId, Message<u8>)>, server: &Observed) {
        if !self.can_judge(server) {
            return;
        }

        let goal = self.goal(server);
        let received = received.map(|(from, message)| Envelope { from, to: self.id, message });
        if received.is_none() && is_same(self.server(), &goal) {
            return;
        }

        let mut before = self.state.clone();
        before.network = self.inbox(received.as_ref());
        let message = received.as_ref().map(|envelope| &envelope.message);
        let explain = |last_round| self.explain(before.clone(), message, &goal, last_round);
        let explained = match self.server().role {
            // A leader may begin a round of reads in the step in which it steps down.
            Role::Leader { rounds, .. } if !goal.leads() => explain(rounds + 1).or_else(|_| explain(0)),
            _ => explain(0),
        };

        match explained {
            Ok((state, steps)) => self.advance(state, &steps),
            Err(reason) => {
                let event = match received {
                    Some(Envelope { from, message, .. }) => format!("receives {message:?} from {from}"),
                    None => "takes a step".to_owned(),
                };
                self.diverge(REFINES, event, reason);
            }
        }
    }

    /// Records the hash of the node's state machine after it has applied all chosen slots.
    pub fn applied(&self, hash: u64) {
        if !self.has_stopped {
            self.record(Event::Applied(self.chosen(), hash));
        }
    }

    /// Records that the node begins to write the records of all steps so far.
    pub fn writing(&mut self, write: u64) {
        if !self.has_stopped {
            let waiting = std::mem::take(&mut self.server_mut().unsent);
            self.writes.push_back(Write { number: write, record: self.server().memory.clone(), waiting });
            self.record(Event::Write(write, self.stored()));
        }
    }

    /// Records that all writes up to this one are durable.
    pub fn synced(&mut self, write: u64) {
        while let Some(Write { record, waiting, .. }) = self.writes.pop_front_if(|oldest| oldest.number <= write) {
            let server = self.server_mut();
            server.disk = if record == server.memory { None } else { Some(record) };

            // The messages of later steps that have changed nothing wait only for this write.
            let later = if server.disk.is_none() { std::mem::take(&mut server.unsent) } else { Messages::default() };
            waiting.iter().chain(later.iter()).for_each(|message| self.sent.insert(message));
        }
        self.record(Event::Sync(write));
    }

    /// Checks that the model has sent a message that the node is about to send.
    pub fn sending(&mut self, to: NodeId, message: Message<u8>) {
        if self.has_stopped {
            return;
        }

        let envelope = Envelope { from: self.id, to, message };
        let parts = view::messages(&envelope, self.first);
        let Some(missing) = parts.into_iter().find(|part| !self.sent.contains(*part)) else { return };

        let waits_for_disk =
            self.server().unsent.contains(missing) || self.writes.iter().any(|write| write.waiting.contains(missing));
        let (property, reason) = if waits_for_disk {
            (SYNCED, "still waits for the disk in the model")
        } else {
            (REFINES, "is not sent by the model")
        };
        self.diverge(property, format!("sends {:?} to {to}", envelope.message), format!("{missing:?} {reason}"));
    }

    /// Returns the messages that the next step may use: the received one, and the earlier answers to its ballot.
    fn inbox(&mut self, received: Option<&Envelope<Message<u8>>>) -> Messages {
        let parts = received.map_or_default(|received| view::messages(received, self.first));
        let is_answer = |part: &&model::Message| {
            matches!(part.body, Body::Promise(_) | Body::Report(..) | Body::UpTo(Count::Accepted | Count::Confirmed, _))
        };
        parts.iter().filter(is_answer).for_each(|part| self.answers.insert(*part));

        let mut inbox = self.answers.clone();
        for part in parts {
            inbox.insert(part);
        }
        inbox
    }

    /// Returns the model's state after the actions that bring the server into the state `goal`, and these actions.
    fn explain(
        &self,
        from: State,
        received: Option<&Message<u8>>,
        goal: &Server,
        last_round: u16,
    ) -> Result<(State, Vec<Step>), String> {
        let i = self.id.index();
        let mut found = Explanation::new(MODEL, from, i, goal, last_round);
        if let Some(message) = received {
            found.receive(message, self.window);
        }

        if let Err(step) = found.reach_goal() {
            let guard = match Divergence::not_enabled(&MODEL, &found.state, &Action(i, step)) {
                Divergence::NotEnabled { guard: Some(guard), .. } => format!(": `{guard}` does not hold"),
                _ => String::new(),
            };
            return Err(format!("the model does not allow “{}”{guard}", MODEL.action_in_words(&Action(i, step))));
        }

        if is_same(&found.state.servers[i], goal) {
            return Ok((found.state, found.steps));
        }

        let [model, code] =
            [&*found.state.servers[i], goal].map(|Server { role, chosen, memory, .. }| (role, chosen, memory));
        Err(format!(
            "after {:?}, the model has (role, chosen, record) = {model:?}, but the node has {code:?}",
            found.steps
        ))
    }

    /// Continues from the model's state after a step, which these actions have explained.
    fn advance(&mut self, mut state: State, steps: &[Step]) {
        // A node sends its own messages. It may also pass on that another server's ballot has begun.
        let may_send = |message: &model::Message| u16::from(message.from) == self.id.0 || message.body == Body::Prepare;
        state.network.iter().filter(may_send).for_each(|message| self.sent.insert(message));

        // Answers to a ballot are useless once the node has given it up.
        let server = state.servers.swap_remove(self.id.index());
        if server.role == Role::Follower || steps.contains(&Step::Prepare) {
            self.answers = Messages::default();
        }

        let before = std::mem::replace(&mut self.state.servers[self.id.index()], server);
        if steps.contains(&Step::Trim) && !steps.iter().copied().any(needs_record) {
            self.trim_without_record(&before);
        }

        self.count(steps);
    }

    /// Counts an allowed step with its actions, and writes a line when enough steps have accumulated.
    fn count(&mut self, steps: &[Step]) {
        self.unreported_steps += 1;
        for &step in steps {
            let kind = MODEL.action_kinds()[MODEL.action_kind(&Action(0, step))];
            *self.unreported_actions.entry(kind).or_default() += 1;
        }

        if self.unreported_steps == STEPS_PER_LINE {
            let actions = std::mem::take(&mut self.unreported_actions);
            let actions = actions.into_iter().map(|(kind, times)| (kind.into(), times)).collect();
            self.record(Event::Allowed(self.unreported_steps, actions));
            self.unreported_steps = 0;
        }
    }

    /// Treats a trim as needing no write. The node's disk may keep the trimmed slots, so its messages wait only for
    /// earlier writes.
    fn trim_without_record(&mut self, before: &Server) {
        let trimmed = self.server().memory.clone();
        if before.disk.is_none() {
            self.server_mut().disk = None;
        } else if let Some(last) = self.writes.back_mut()
            && last.record == before.memory
        {
            last.record = trimmed;
        }
    }

    /// Returns the model's server for an observed one. The observation omits the votes for slots that were already
    /// chosen, so those come from the model.
    fn goal(&self, server: &Observed) -> Server {
        let trimmed = server.trimmed as Slot;
        let last_omitted = (server.last - server.votes.len() as u64) as Slot;
        let earlier = (trimmed + 1..=last_omitted).map(|slot| self.server().memory.vote(slot));
        let votes = earlier.chain(server.votes.iter().copied()).collect();
        let memory = Record { promised: server.promised, trimmed, base: server.base.unwrap_or(self.first), votes };
        Server { role: server.role, chosen: server.chosen as Slot, memory, ..Server::default() }
    }

    /// Returns the part of the server's state that must survive a crash.
    fn stored(&self) -> Stored {
        let server @ Server { memory, chosen, .. } = self.server();
        let text = |model::Vote { ballot, value }| format!("{}.{} {value:?}", ballot.round, ballot.proposer);
        Stored {
            promised: (memory.promised.round, memory.promised.proposer),
            chosen: *chosen,
            accepted: server.accepted(),
            votes: (chosen + 1..=memory.last()).map(|slot| text(memory.vote(slot))).collect(),
        }
    }

    /// Returns whether the node's steps are still compared, and stops if it has exceeded the model's integers.
    fn can_judge(&mut self, server: &Observed) -> bool {
        if !self.has_stopped && server.last.max(server.rounds) > MAX_COMPARED {
            self.record(Event::OutOfRange);
            self.has_stopped = true;
        }
        !self.has_stopped
    }

    fn diverge(&mut self, property: &str, event: String, reason: String) {
        self.record(Event::Diverged { property: property.to_owned(), event, reason });
        self.has_stopped = true;
    }

    fn record(&self, event: Event) {
        (self.sink)(serde_json::to_string(&Line { node: self.id.0, event }).expect("a line is plain data"));
    }

    fn server(&self) -> &Server {
        &self.state.servers[self.id.index()]
    }

    fn server_mut(&mut self) -> &mut Server {
        Arc::make_mut(&mut self.state.servers[self.id.index()])
    }
}

/// Returns whether a step changes a promise or a vote, or installs a snapshot.
fn needs_record(step: Step) -> bool {
    use Step::{Accept, BecomeLeader, Prepare, Promise, Propose, Restore};
    matches!(step, Prepare | Promise(_) | BecomeLeader(_) | Propose(_) | Accept(..) | Restore(..))
}

/// Returns whether two servers agree on the variables that a node has in memory.
fn is_same(one: &Server, other: &Server) -> bool {
    one.role == other.role && one.chosen == other.chosen && one.memory == other.memory
}

/// The model. Its budgets start afresh at each step of the node, and each judge sets the voters of its own server.
const MODEL: MultiPaxos = MultiPaxos {
    servers: 5,
    voters: 0,
    proposers: 5,
    accept_quorum: None,
    slots: Slot::MAX,
    budget: Budget { ballots: u8::MAX, commands: u8::MAX, changes: u8::MAX, reads: u8::MAX, crashes: 0 },
    async_disk: true,
    trimming: true,
    prunes: false,
    bug: None,
};
/// The last slot and the last round of reads that are compared. The model's numbers have 16 bits.
const MAX_COMPARED: u64 = 60_000;
/// Number of allowed steps that one line of the trace reports. A crash loses the count of those not yet reported.
const STEPS_PER_LINE: u64 = 32;

#[cfg(test)]
mod tests {
    use super::*;
    use proofmark_protocols::paxos::{Ballot, Members, Value};
    use std::sync::Mutex;

    /// Returns whether a follower may confirm a round after a step that trims, while its vote is being written.
    fn may_confirm_after_trim(is_synced: bool) -> bool {
        let leader = NodeId(1);
        let ballot = Ballot::new(1, leader);
        let vote = model::Vote { ballot: view::ballot(ballot), value: model::Value::NoOp };
        let follower = |promised, votes: &[model::Vote], chosen| Observed {
            role: Role::Follower,
            promised: view::ballot(promised),
            trimmed: chosen,
            base: None,
            chosen,
            votes: votes.to_vec(),
            last: chosen + votes.len() as u64,
            rounds: 0,
        };
        let trace = Arc::new(Mutex::new(String::new()));
        let lines = Arc::clone(&trace);
        let config = Config::new(NodeId(0), Members::new((0..3).map(NodeId), []));
        let sink = Arc::new(move |line: String| lines.lock().unwrap().push_str(&line));
        let mut judge = Judge::new(&config, &follower(Ballot::NONE, &[], 0), sink);

        let accept = Message::Accept { ballot, after: 0, values: [Value::NoOp].into(), chosen: 0, round: 0 };
        judge.stepped(Some((leader, accept)), &follower(ballot, &[vote], 0));
        judge.writing(1);
        let heartbeat = Message::Accept { ballot, after: 1, values: [].into(), chosen: 1, round: 1 };
        judge.stepped(Some((leader, heartbeat)), &follower(ballot, &[], 1));
        assert!(!judge.has_stopped, "{trace:?}");
        if is_synced {
            judge.synced(1);
        }
        judge.sending(leader, Message::Accepted { ballot, accepted: 1, gap: false, round: 1 });
        !judge.has_stopped
    }

    #[test]
    fn a_message_waits_for_an_earlier_write_but_not_for_a_trim() {
        assert!(may_confirm_after_trim(true));
        assert!(!may_confirm_after_trim(false));
    }
}
