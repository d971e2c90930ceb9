//! The actions of the model that can explain an event.

use super::reads::ReadKind;
use super::{Raft, Server, is_in_own_term};
use proofmark_conform::cluster::Envelope;
use proofmark_conform::steps::Event;
use proofmark_model_raft::{Action, ProgressState, Role, State};
use proofmark_protocols::raft::{Message, Request, Timer};

/// The explanations of an event at a server.
pub(super) struct Explained<'a> {
    raft: &'a Raft,
    /// The state of the model before the event.
    from: &'a State,
    /// The server.
    i: usize,
    /// The actions that send what the server has sent, except answers. They come last.
    sends: Vec<Action>,
}

impl<'a> Explained<'a> {
    pub(super) fn new(raft: &'a Raft, from: &'a State, event: &Event<Server>, sent: &[Envelope<Message<u8>>]) -> Self {
        let mut sends = Vec::new();
        for (position, envelope) in sent.iter().enumerate() {
            let (i, j) = (envelope.from.index(), envelope.to.index());
            // All parts of a snapshot are one message of the model.
            if sends.last() == Some(&Action::InstallSnapshot(i, j)) {
                continue;
            }
            let is_append = |earlier: &Envelope<_>| {
                matches!(earlier.message, Message::AppendEntries { .. }) && earlier.to == envelope.to
            };
            if matches!(envelope.message, Message::AppendEntries { .. } | Message::InstallSnapshot { .. })
                && !sent[..position].iter().any(is_append)
            {
                sends.extend(resuming(from, event, i, j));
            }
            sends.extend(match envelope.message {
                Message::PreVote { .. } | Message::RequestVote { .. } => Some(Action::RequestVote(i, j)),
                Message::AppendEntries { .. } => Some(Action::Replicate(i, j)),
                Message::InstallSnapshot { .. } => Some(Action::InstallSnapshot(i, j)),
                Message::TimeoutNow { .. } => Some(Action::TimeoutNow(i, j)),
                Message::ReadIndex { .. } if !raft.lease => Some(Action::ForwardReadIndex(i, j)),
                _ => None,
            });
        }
        Self { raft, from, i: event.node().index(), sends }
    }

    /// The sequences of actions that can explain the event.
    pub(super) fn by(&self, event: &Event<Server>, sent: &[Envelope<Message<u8>>]) -> Vec<Vec<Action>> {
        let i = self.i;
        match event {
            Event::Restart(_) => vec![vec![Action::Restart(i)]],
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
        let (i, view) = (self.i, &self.raft.view.reads);
        let (serve, begin, answer) = (Action::ServeRead(i), Action::ReadIndex(i), Action::AnswerReadIndex(i));
        let request = view.request(self.from).map(|request| Action::Receive(request, false));
        let reads: &[&[Action]] = match (view.kind, request) {
            (ReadKind::Leader, _) if self.raft.reads > 0 => {
                &[&[], &[serve], &[begin], &[serve, begin], &[begin, serve], &[serve, begin, serve]]
            }
            (ReadKind::Follower, Some(begin)) => {
                &[&[begin], &[answer, begin], &[begin, answer], &[answer, begin, answer]]
            }
            (ReadKind::Follower, None) => &[&[], &[answer]],
            _ => &[&[]],
        };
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
        if matches!(received.message, Message::ReadIndex { .. }) {
            return self.read();
        }
        let Some(message) = self.raft.view.message(received) else { return vec![self.sends.clone()] };
        let receive = Action::Receive(message, false);
        match received.message {
            Message::PreVoteResponse { .. } => {
                vec![vec![receive], self.then(&[receive, Action::BecomeCandidate(i)])]
            }
            Message::RequestVoteResponse { .. } => {
                vec![vec![receive], self.then(&[receive, Action::BecomeLeader(i)])]
            }
            Message::Match { .. } | Message::Mismatch { .. } => {
                [self.then_change(&[receive]), self.then_change(&[receive, Action::AdvanceCommit(i)])].concat()
            }
            Message::TimeoutNow { .. } => vec![self.then(&[receive])],
            // To the model, a snapshot of which parts are missing is lost.
            Message::InstallSnapshot { .. } if asks_for_part(sent) => vec![vec![Action::Lose(message)]],
            _ if self.from.reading.get(i) > 0 => vec![vec![receive], self.then(&[receive, Action::ServeRead(i)])],
            _ => vec![vec![receive]],
        }
    }

    fn request(&self, request: &Request<u8>) -> Vec<Vec<Action>> {
        let i = self.i;
        // A leader that hands over refuses most requests.
        let is_refused = self.from.role.get(i) != Role::Leader || self.from.transferee.get(i).is_some();
        match request {
            Request::Read(_) => self.read(),
            Request::Compact { .. } => {
                vec![Vec::new(), vec![Action::Compact(i, self.raft.view.index(self.raft.view.start))]]
            }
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
        let (view, begin) = (&self.raft.view.reads, Action::ReadIndex(i));
        match view.kind {
            _ if view.is_at_once && self.raft.lease => vec![self.then(&[Action::LeaseRead(i)])],
            ReadKind::Leader if begins => vec![self.then(&[begin]), self.then(&[begin, Action::ServeRead(i)])],
            ReadKind::Leader => vec![Vec::new()],
            ReadKind::Follower | ReadKind::Lease => self.then_reads(&[], &[]),
        }
    }

    fn fire(&self, timer: Timer) -> Vec<Vec<Action>> {
        let i = self.i;
        match timer {
            Timer::Heartbeat => self.then_reads(&[], &[]),
            Timer::Read => vec![Vec::new()],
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
