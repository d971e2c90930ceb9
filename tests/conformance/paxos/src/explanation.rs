//! The actions of the model that explain a step of the code.
//!
//! An acceptor has no choice, so its actions follow from the message. Those of a proposer follow from its state after
//! the step. The harness then checks that they are enabled, lead to that state, and send its messages.

use super::{Paxos, Server, view};
use proofmark_conform::cluster::Envelope;
use proofmark_conform::steps::{Event, Protocol};
use proofmark_model_multi_paxos::{self as model, Action, MultiPaxos, Role, Slot, State, Step};
use proofmark_model_parts::Few;
use proofmark_protocols::paxos::Message;
use proofmark_vocabulary::Model;

/// Some actions of one server, and the state after them.
pub(super) struct Explanation<'a> {
    model: MultiPaxos,
    pub(super) state: State,
    i: usize,
    pub(super) steps: Vec<Step>,
    /// The server after the step of the code.
    goal: &'a model::Server,
    /// The last round of reads that it has begun, if it has stepped down since.
    last_round: u16,
}

/// Returns the actions. If the code has taken one that is not enabled, it is the last.
pub(super) fn of(paxos: &Paxos, from: &State, event: &Event<Server>, sent: &[Envelope<Message<u8>>]) -> Vec<Action> {
    let i = event.node().index();
    let round = |sent: &Envelope<_>| if let Message::Accept { round, .. } = sent.message { round as u16 } else { 0 };
    let last_round = sent.iter().map(round).max().unwrap_or(0);
    let mut found = Explanation::new(paxos.model(), from.clone(), i, &paxos.goal, last_round);
    match event {
        Event::Crash(_) => return vec![Action(i, Step::Crash)],
        Event::Restart(_) => return vec![Action(i, Step::Restart)],
        Event::Sync(_) => _ = found.attempt(Step::Sync),
        Event::Receive(received) => found.receive(&received.message, paxos.window),
        _ => {}
    }
    let refused = found.reach_goal().err();
    found.steps.extend(refused);
    let repeats = sent.iter().any(|sent| matches!(sent.message, Message::Accept { .. } | Message::Snapshot { .. }));
    let sends = |step: &Step| matches!(step, Step::BecomeLeader(_) | Step::Propose(_) | Step::Choose | Step::BeginRead);
    if repeats && !found.steps.iter().any(sends) {
        found.steps.insert(usize::from(found.steps.first() == Some(&Step::Sync)), Step::Heartbeat);
    }
    found.steps.into_iter().map(|step| Action(i, step)).collect()
}

impl<'a> Explanation<'a> {
    pub(super) fn new(model: MultiPaxos, state: State, i: usize, goal: &'a model::Server, last_round: u16) -> Self {
        Self { model, state, i, steps: Vec::new(), goal, last_round }
    }

    /// Takes the steps towards the goal that need no new message, or returns the first that is not enabled.
    pub(super) fn reach_goal(&mut self) -> Result<(), Step> {
        while let Some(step) = self.next_step() {
            // The model numbers commands as they are proposed.
            if let Step::Propose(model::Value::Command(command)) = step {
                self.state.spent.commands = command.saturating_sub(1);
            }
            if !self.attempt(step) {
                return Err(step);
            }
        }
        Ok(())
    }

    fn server(&self) -> &model::Server {
        &self.state.servers[self.i]
    }

    /// Takes a step if it is enabled.
    fn attempt(&mut self, step: Step) -> bool {
        let Some(next) = self.model.next_state(&self.state, Action(self.i, step)) else { return false };
        self.state = next;
        self.steps.push(step);
        true
    }

    /// Takes the steps of an acceptor and a learner.
    pub(super) fn receive(&mut self, message: &Message<u8>, window: u64) {
        let promised = self.server().memory.promised;
        match *message {
            Message::Prepare { ballot, .. } => _ = self.attempt(Step::Promise(view::ballot(ballot))),
            Message::Rejected(ballot) | Message::Accept { ballot, .. } | Message::Snapshot { ballot, .. } => {
                if view::ballot(ballot) > promised {
                    self.attempt(Step::Promise(view::ballot(ballot)));
                }
                self.follow(message, window);
            }
            // It may reject these, or ask for more votes.
            Message::PreVote { .. } | Message::Promise { .. } => {}
            _ => return,
        }
        self.attempt(Step::Answer);
    }

    /// Takes all that a leader's message allows.
    fn follow(&mut self, message: &Message<u8>, window: u64) {
        match *message {
            Message::Accept { after, ref values, .. } if after < u64::from(self.server().accepted()) + window => {
                for (slot, value) in (after as Slot + 1..).zip(values.iter()) {
                    self.attempt(Step::Accept(slot, view::value(value)));
                }
            }
            // The model has no parts. All but the last are lost messages there.
            Message::Snapshot { ref part, .. } if part.slot > u64::from(self.server().accepted()) => {
                self.attempt(Step::Restore(self.goal.memory.trimmed, self.goal.memory.base));
                return;
            }
            _ => {}
        }
        while self.attempt(Step::Learn) {}
        self.attempt(Step::Confirm);
    }

    /// Returns the next step towards the goal that needs no new message.
    fn next_step(&self) -> Option<Step> {
        let (server, goal) = (self.server(), self.goal);
        let (ballot, learns) = (server.memory.promised, goal.chosen > server.chosen);
        let proposal = goal.memory.vote(server.accepted() + 1);
        let prepares = goal.memory.promised > ballot && usize::from(goal.memory.promised.proposer) == self.i;
        let (read_rounds, is_answered) = self.reads();
        Some(match server.role {
            // A leader may choose a slot and trim it in one step.
            _ if server.memory.trimmed < goal.memory.trimmed && !(server.leads() && learns) => Step::Trim,
            _ if server.saved < goal.saved.min(server.chosen) && server.disk.is_none() => Step::SaveChosen,
            Role::Candidate if goal.leads() || learns => Step::BecomeLeader(self.quorum()),
            Role::Follower | Role::Candidate if prepares => Step::Prepare,
            Role::Leader { .. } if proposal.ballot == ballot => Step::Propose(proposal.value),
            Role::Leader { .. } if learns => Step::Choose,
            Role::Leader { rounds, reading: true, .. } if rounds < read_rounds || is_answered => Step::ServeRead,
            Role::Leader { rounds, .. } if rounds < read_rounds => Step::BeginRead,
            Role::Candidate | Role::Leader { .. } if goal.role == Role::Follower => Step::StepDown,
            _ => return None,
        })
    }

    /// Returns the rounds of reads that the code has begun, and whether it has answered the last one.
    fn reads(&self) -> (u16, bool) {
        if let Role::Leader { rounds, reading, .. } = self.goal.role {
            return (rounds, !reading);
        }
        (self.last_round, false)
    }

    /// Returns the voters whose promises have arrived completely.
    fn quorum(&self) -> Few {
        let (server, network) = (self.server(), &self.state.network);
        let ballot = server.memory.promised;
        let has_promised = |a: u8| {
            network
                .promise(ballot, a)
                .is_some_and(|last| (server.chosen + 1..=last).all(|slot| network.report(ballot, a, slot).is_some()))
        };
        server.configuration().voters.iter().filter(|&a| a == self.i || has_promised(a as u8)).collect()
    }
}
