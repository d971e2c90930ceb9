//! Which actions of the model can explain an event.

use super::{Raft, Server, is_in_own_term};
use proofmark_conform::cluster::Envelope;
use proofmark_conform::steps::Event;
use proofmark_impl::raft::{Message, Request, Timer};
use proofmark_model_raft::{Action, ProgressState, Role, State};

/// The explanations of an event at a server.
pub(super) struct Explained<'a> {
    raft: &'a Raft,
    /// The state of the model before the event.
    from: &'a State,
    /// The server.
    i: usize,
    /// The actions that send what the server has sent. They come last.
    sends: Vec<Action>,
}

impl<'a> Explained<'a> {
    pub(super) fn new(raft: &'a Raft, from: &'a State, event: &Event<Server>, sent: &[Envelope<Message<u8>>]) -> Self {
        let sends = sent.iter().flat_map(|sent| sending(from, event, sent)).collect();
        Self { raft, from, i: event.node().index(), sends }
    }

    /// The sequences of actions that can explain the event.
    pub(super) fn by(&self, event: &Event<Server>, sent: &[Envelope<Message<u8>>]) -> Vec<Vec<Action>> {
        let (i, role, lease) = (self.i, self.from.role.get(self.i), self.raft.lease);
        match event {
            Event::Restart(_) if lease => vec![Vec::new(), vec![Action::Restart(i)]],
            Event::Restart(_) => vec![vec![Action::Restart(i)]],
            // A server that takes no part after its start is down to the model.
            Event::Fire(_, Timer::Silence) if role == Role::Down => vec![vec![Action::Restart(i)]],
            _ if role == Role::Down => vec![Vec::new()],
            Event::Crash(_) => vec![vec![Action::Crash(i)]],
            Event::Sync(_) => self.sync(),
            Event::Receive(received) => self.receive(received, sent),
            Event::Request(_, request) => self.request(request),
            Event::Fire(_, timer) => self.fire(*timer),
            _ => Vec::new(),
        }
    }

    fn then(&self, actions: &[Action]) -> Vec<Action> {
        [actions, &self.sends].concat()
    }

    /// A leader may also end a round of reads and begin the next one, before it changes the members.
    fn then_reads(&self, actions: &[Action], change: &[Action]) -> Vec<Vec<Action>> {
        let (serve, begin) = (Action::ServeRead(self.i), Action::ReadIndex(self.i));
        let reads: &[&[Action]] =
            if self.raft.reads == 0 { &[&[]] } else { &[&[], &[serve], &[begin], &[serve, begin], &[begin, serve]] };
        reads.iter().map(|reads| self.then(&[actions, *reads, change].concat())).collect()
    }

    /// A leader may take the next step of a change of members, which a single voter commits at once.
    fn then_change(&self, actions: &[Action]) -> Vec<Vec<Action>> {
        let (i, members) = (self.i, &self.raft.members);
        let commit = vec![Action::AdvanceCommit(i)];
        let mut all = self.then_reads(actions, &[]);
        for step in members.steps(self.from, i) {
            all.extend(self.then_reads(actions, &[step]));
            all.push([self.then(&[actions, &[step]].concat()), commit.clone()].concat());
        }
        if self.raft.servers == 2 {
            let learns = Action::ChangeConfiguration(i, members.learning());
            let alone = [actions, &[Action::LeaveJoint(i), Action::AdvanceCommit(i), learns]].concat();
            all.push([self.then(&alone), commit].concat());
        }
        all
    }

    fn sync(&self) -> Vec<Vec<Action>> {
        let (sync, commit) = (Action::Sync(self.i), Action::AdvanceCommit(self.i));
        let elected = vec![self.then(&[sync, Action::BecomeLeader(self.i)])];
        [self.then_change(&[sync]), self.then_change(&[sync, commit]), elected].concat()
    }

    fn receive(&self, received: &Envelope<Message<u8>>, sent: &[Envelope<Message<u8>>]) -> Vec<Vec<Action>> {
        let i = self.i;
        let message = || self.raft.view.message(received);
        let receive = || Action::Receive(message(), false);
        match received.message {
            // A follower's reads are reads of the leader. The follower answers them when it has committed enough.
            Message::ReadIndex { .. } => self.read(),
            Message::ReadIndexResponse { .. } | Message::Lease { .. } | Message::LeaseResponse { .. } => {
                vec![Vec::new()]
            }
            Message::NextPart { .. } => vec![self.sends.clone()],
            Message::PreVoteResponse { .. } => {
                vec![vec![receive()], self.then(&[receive(), Action::BecomeCandidate(i)])]
            }
            Message::RequestVoteResponse { .. } => {
                vec![vec![receive()], self.then(&[receive(), Action::BecomeLeader(i)])]
            }
            Message::Match { .. } | Message::Mismatch { .. } => {
                [self.then_change(&[receive()]), self.then_change(&[receive(), Action::AdvanceCommit(i)])].concat()
            }
            Message::TimeoutNow { .. } => vec![self.then(&[receive()])],
            // To the model, a snapshot of which parts are missing is lost.
            Message::InstallSnapshot { .. } if asks_for_part(sent) => vec![vec![Action::Lose(message())]],
            _ => vec![vec![receive()]],
        }
    }

    fn request(&self, request: &Request<u8>) -> Vec<Vec<Action>> {
        let i = self.i;
        // A leader that hands over refuses most requests.
        let is_refused = self.from.role.get(i) != Role::Leader || self.from.transferee.get(i).is_some();
        match request {
            Request::Read(_) => self.read(),
            Request::Compact { index, .. } => vec![vec![Action::Compact(i, self.raft.view.index(*index))], Vec::new()],
            _ if is_refused => vec![Vec::new()],
            Request::SetMembers { .. } => self.then_change(&[]),
            Request::Transfer(to) => {
                let transfer = self.then(&[Action::Transfer(i, to.index())]);
                // A server that does not vote cannot lead.
                if self.raft.changes > 0 { vec![transfer, Vec::new()] } else { vec![transfer] }
            }
            _ => {
                let request = self.then(&[Action::ClientRequest(i)]);
                vec![request.clone(), [request, vec![Action::AdvanceCommit(i)]].concat()]
            }
        }
    }

    /// A leader begins a round of reads, unless one is under way. Under a lease, it asks nobody.
    fn read(&self) -> Vec<Vec<Action>> {
        let (i, from) = (self.i, self.from);
        let begins = from.role.get(i) == Role::Leader && is_in_own_term(from, i) && from.reading.get(i) == 0;
        if !begins {
            return vec![Vec::new()];
        }
        let begin = Action::ReadIndex(i);
        let confirmed = vec![self.then(&[begin]), self.then(&[begin, Action::ServeRead(i)])];
        if self.raft.lease { [confirmed, vec![Vec::new()]].concat() } else { confirmed }
    }

    fn fire(&self, timer: Timer) -> Vec<Vec<Action>> {
        let i = self.i;
        match timer {
            Timer::Heartbeat => self.then_reads(&[], &[]),
            Timer::Silence => vec![vec![Action::Expire(i)]],
            Timer::Transfer => self.then_change(&[Action::AbortTransfer(i)]),
            Timer::Election if self.from.role.get(i) == Role::Leader => vec![vec![Action::CheckQuorum(i)]],
            Timer::Election => {
                let stands = [Action::Timeout(i), Action::BecomeCandidate(i)];
                let stands = if self.raft.pre_vote { &stands[..] } else { &stands[..1] };
                // A single voter is elected as soon as its disk has its vote.
                let elected = self.then(&[stands, &[Action::BecomeLeader(i)]].concat());
                let committed = [elected, vec![Action::AdvanceCommit(i)]].concat();
                let mut all = vec![self.then(&stands[..1]), stands.to_vec(), committed];
                // A server that does not vote does not stand.
                all.extend((self.raft.changes > 0).then(Vec::new));
                all
            }
        }
    }
}

/// The actions by which a server sends a message that is no answer. A paused follower gets one after a heartbeat.
fn sending(from: &State, event: &Event<Server>, sent: &Envelope<Message<u8>>) -> Vec<Action> {
    let (i, j) = (sent.from.index(), sent.to.index());
    match sent.message {
        Message::PreVote { .. } | Message::RequestVote { .. } => vec![Action::RequestVote(i, j)],
        Message::AppendEntries { .. } => resuming(from, event, i, j).chain([Action::Replicate(i, j)]).collect(),
        Message::InstallSnapshot { .. } => resuming(from, event, i, j).chain([Action::InstallSnapshot(i, j)]).collect(),
        Message::TimeoutNow { .. } => vec![Action::TimeoutNow(i, j)],
        _ => Vec::new(),
    }
}

/// The actions by which a leader sends a follower something again.
fn resuming(from: &State, event: &Event<Server>, i: usize, j: usize) -> impl Iterator<Item = Action> {
    let waits_for_snapshot = from.progress[i].state(j) == ProgressState::Snapshot;
    let (is_paused, reported) = match event {
        Event::Fire(_, Timer::Heartbeat) => (from.progress[i].is_paused(j), waits_for_snapshot.then_some(true)),
        Event::Receive(Envelope { message: Message::NextPart { .. }, .. }) => (true, Some(false)),
        _ => (false, None),
    };
    let report = reported.map(|finished| Action::ReportSnapshot(i, j, finished));
    report.into_iter().chain(is_paused.then_some(Action::HeartbeatResponse(i, j)))
}

/// Whether a follower lacks parts of a snapshot.
fn asks_for_part(sent: &[Envelope<Message<u8>>]) -> bool {
    sent.iter().any(|sent| matches!(sent.message, Message::NextPart { .. }))
}
