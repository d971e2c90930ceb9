//! augrim: two-phase commit, with one transaction in each epoch. Node 0 coordinates.

use std::mem::take;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use augrim::two_phase_commit::{
    Participant, TwoPhaseCommitAction as Action, TwoPhaseCommitActionNotification as Notice, TwoPhaseCommitAlgorithm,
    TwoPhaseCommitContext, TwoPhaseCommitContextBuilder, TwoPhaseCommitEvent as Event,
    TwoPhaseCommitMessage as Message, TwoPhaseCommitState as State,
};
use augrim::{Algorithm, TimeSource};
use proofmark_testing::nodes::{Network, Nodes, Phase, Start, Transaction};

/// A known defect, whose workaround a test can omit.
#[derive(Clone, Copy, PartialEq)]
enum Defect {
    InventedCommit,
    ForgottenCommit,
    IgnoredRequest,
    LostAlarm,
    StrayAck,
}

pub type Context = TwoPhaseCommitContext<u64, SystemTime>;

#[derive(Clone)]
pub struct Now(pub SystemTime);

impl TimeSource for Now {
    type Time = SystemTime;

    fn now(&self) -> SystemTime {
        self.0
    }
}

/// Participants vote only in an epoch after their own, so the coordinator starts one ahead.
pub fn first_context(id: u64, nodes: u64) -> Context {
    let builder = TwoPhaseCommitContextBuilder::new().with_coordinator(0).with_this_process(id);
    let builder = if id == 0 {
        let participants = (1..nodes).map(Participant::new).collect();
        builder.with_epoch(1).with_state(State::WaitingForStart).with_participants(participants)
    } else {
        builder.with_epoch(0).with_state(State::WaitingForVoteRequest).with_participant_processes((1..nodes).collect())
    };
    builder.build().unwrap()
}

#[derive(Clone, Copy, Debug, Default)]
struct Work {
    id: u64,
    refuser: Option<usize>,
}

impl augrim::Value for Work {}

#[derive(Clone, Debug)]
enum Packet {
    Protocol(Message<Work>),
    /// The node's own application is ready to vote.
    Vote,
}

/// The actions of one event are stored atomically.
#[derive(Clone)]
struct Disk {
    context: Context,
    alarm: Option<SystemTime>,
    work: Work,
    phases: Vec<(u64, Phase)>,
}

struct Process {
    start: Start,
    exposed: Option<Defect>,
    disk: Disk,
    may_begin: bool,
    reported_phases: usize,
    outbox: Vec<(usize, Packet)>,
}

impl Process {
    fn start(start: Start, disk: Option<Disk>, exposed: Option<Defect>) -> Self {
        let context = first_context(start.id as u64, start.nodes as u64);
        let disk = disk.unwrap_or(Disk { context, alarm: None, work: Work::default(), phases: Vec::new() });
        let mut node = Self { start, exposed, disk, may_begin: false, reported_phases: 0, outbox: Vec::new() };
        match node.disk.context.state() {
            State::WaitingForVote if node.start.id != 0 => node.outbox.push((node.start.id, Packet::Vote)),
            State::WaitingForVote | State::WaitingForStart => node.handle(Event::Alarm()),
            _ => {}
        }
        node
    }

    fn avoids(&self, defect: Defect) -> bool {
        self.exposed != Some(defect)
    }

    fn enter(&mut self, phase: Phase) {
        self.disk.phases.push((self.disk.work.id, phase));
    }

    fn handle(&mut self, event: Event<u64, Work>) {
        let algorithm = TwoPhaseCommitAlgorithm::new(Now(UNIX_EPOCH + self.start.clock.now()));
        let before = self.disk.context.clone();
        let committed = matches!(self.disk.phases.last(), Some((_, Phase::Committed)));
        let context = self.context_for(&event);
        for action in algorithm.event(event, context).unwrap() {
            match action {
                Action::Update { context, alarm } => {
                    // Workaround: the coordinator keeps its alarm while it collects votes or acknowledgements.
                    let collects = self.start.id == 0 && context.state() == self.disk.context.state();
                    if alarm.is_some() || !(collects && self.avoids(Defect::LostAlarm)) {
                        self.disk.alarm = alarm;
                    }
                    self.disk.context = context;
                }
                Action::SendMessage(peer, message) => self.send(peer, message),
                Action::Notify(Notice::RequestForStart()) => self.may_begin = true,
                Action::Notify(Notice::CoordinatorRequestForVote()) => self.outbox.push((0, Packet::Vote)),
                Action::Notify(Notice::ParticipantRequestForVote(work)) => {
                    self.disk.work = work;
                    self.outbox.push((self.start.id, Packet::Vote));
                }
                Action::Notify(Notice::Commit()) => self.enter(Phase::Committed),
                Action::Notify(Notice::Abort()) => self.enter(Phase::Aborted),
                Action::Notify(Notice::MessageDropped(_)) => {}
            }
        }
        // Workarounds: correct the record of the last commit when an epoch ends.
        if self.disk.context.epoch() != before.epoch() {
            if self.start.id == 0 && committed && self.avoids(Defect::ForgottenCommit) {
                self.disk.context.set_last_commit_epoch(Some(*before.epoch()));
            } else if self.start.id != 0 && !committed && self.avoids(Defect::InventedCommit) {
                self.disk.context.set_last_commit_epoch(*before.last_commit_epoch());
            }
        }
    }

    /// Workaround: while it answers a request for a decision, the coordinator sees no other participant.
    fn context_for(&self, event: &Event<u64, Work>) -> Context {
        let stored = &self.disk.context;
        match event {
            Event::Deliver(from, Message::DecisionRequest(_))
                if self.start.id == 0 && self.avoids(Defect::IgnoredRequest) =>
            {
                let sender = stored.participants().unwrap()[*from as usize - 1].clone();
                let builder = TwoPhaseCommitContextBuilder::new().with_coordinator(0).with_this_process(0);
                let builder = builder.with_epoch(*stored.epoch()).with_state(stored.state());
                let mut context = builder.with_participants(vec![sender]).build().unwrap();
                context.set_last_commit_epoch(*stored.last_commit_epoch());
                context
            }
            _ => stored.clone(),
        }
    }

    /// Also checks that votes and decisions are stored before they are sent.
    fn send(&mut self, peer: u64, message: Message<Work>) {
        let context = &self.disk.context;
        match message {
            Message::VoteResponse(_, true) => assert!(matches!(context.state(), State::Voted { vote: true, .. })),
            Message::Commit(epoch) if epoch == *context.epoch() => assert_eq!(context.state(), State::Commit),
            Message::Abort(epoch) if epoch == *context.epoch() => assert_eq!(context.state(), State::Abort),
            // Workaround: only the coordinator gets acknowledgements.
            Message::DecisionAck(_) if peer != 0 && self.avoids(Defect::StrayAck) => return,
            _ => {}
        }
        self.outbox.push((peer as usize, Packet::Protocol(message)));
    }

    fn receive(&mut self, from: usize, packet: Packet) {
        match packet {
            Packet::Protocol(message) => self.handle(Event::Deliver(from as u64, message)),
            Packet::Vote => {
                let yes = self.disk.work.refuser != Some(self.start.id);
                if yes {
                    self.enter(Phase::Prepared);
                }
                self.handle(Event::Vote(yes));
            }
        }
    }

    fn begin(&mut self, transaction: Transaction) -> Vec<usize> {
        if !take(&mut self.may_begin) {
            return Vec::new();
        }
        self.disk.work = Work { id: transaction.id, refuser: transaction.refuser };
        self.handle(Event::Start(self.disk.work));
        (0..self.start.nodes).collect()
    }

    fn phases(&mut self) -> Vec<(u64, Phase)> {
        let new = self.disk.phases[self.reported_phases..].to_vec();
        self.reported_phases = self.disk.phases.len();
        new
    }

    /// The library ignores an alarm that is exactly on time.
    fn deadline(&mut self) -> Option<Duration> {
        Some(self.disk.alarm?.duration_since(UNIX_EPOCH).unwrap() + Duration::from_millis(1))
    }

    fn ring(&mut self) {
        self.disk.alarm = None;
        self.handle(Event::Alarm());
    }
}

fn cluster(exposed: Option<Defect>) -> Nodes<Process, Option<Disk>> {
    let start = move |start, disk: &mut Option<Disk>| Process::start(start, disk.clone(), exposed);
    Nodes::new(Network::Datagrams, start, |node| take(&mut node.outbox), Process::receive)
        .sizes([2, 3, 4])
        .crash(|node, disk, _| {
            // Keep only the latest phase of each transaction.
            node.disk.phases = std::collections::BTreeMap::from_iter(take(&mut node.disk.phases)).into_iter().collect();
            *disk = Some(node.disk.clone());
        })
        .deadline(Duration::from_secs(31), Process::deadline, Process::ring)
        .atomic_commitment(Process::begin, Process::phases)
        .describe(|node| format!("epoch {}, {:?}", node.disk.context.epoch(), node.disk.context.state()))
}

#[test]
fn passes() {
    cluster(None).assert_ok();
}

#[test]
#[should_panic(expected = "`AC1 agreement`")]
fn finds_an_invented_commit() {
    cluster(Some(Defect::InventedCommit)).assert_ok();
}

#[test]
#[should_panic(expected = "`AC1 agreement`")]
fn finds_a_forgotten_commit() {
    cluster(Some(Defect::ForgottenCommit)).assert_ok();
}

#[test]
#[should_panic(expected = "`AC5 termination`")]
fn finds_an_ignored_request() {
    cluster(Some(Defect::IgnoredRequest)).assert_ok();
}

#[test]
#[should_panic(expected = "`AC5 termination`")]
fn finds_a_lost_alarm() {
    cluster(Some(Defect::LostAlarm)).assert_ok();
}

#[test]
#[should_panic(expected = "DecisionAck message cannot be handled")]
fn finds_a_stray_acknowledgement() {
    cluster(Some(Defect::StrayAck)).assert_ok();
}
