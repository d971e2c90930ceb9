//! A log with reads. Node 0 is the primary, and keeps sending its log to the backups.

use super::{is_incomplete, is_vacuous, passes, violates};
use proofmark_testing::nodes::{Network, Nodes, Start};
use proofmark_testing::stateright::{Model, Property};
use std::cell::RefCell;
use std::mem::take;
use std::rc::Rc;

#[test]
fn the_log_passes_with_one_node_and_with_eleven() {
    let test = log(None).at_most_once().reads(Node::read, |node| take(&mut node.answers)).sizes([1, 3, 11]);
    passes(test.sometimes("one", |nodes| nodes.len() == 1).sometimes("eleven", |nodes| nodes.len() == 11));
}

#[test]
fn each_safety_rule_of_a_log_can_fail() {
    violates(log(Some(Bug::TakesOlderLog)), "no lost decision");
    violates(log(Some(Bug::AppendsCopies)).at_most_once(), "at most once");
    violates(log(Some(Bug::ReadsAtBackup)).reads(Node::read, |node| take(&mut node.answers)), "fresh reads");
    violates(log(None).call("append", |node, _| node.propose(0)), "validity");
}

#[test]
fn an_answer_must_fit_a_read_and_the_log() {
    let answering = |answer: fn(u64) -> (u64, usize)| {
        log(None).reads(move |node, id| node.answers.push(answer(id)), |node| take(&mut node.answers))
    };
    assert!(violates(answering(|id| (id + 1_000, 0)), "fresh reads").contains("no such read"));
    assert!(violates(answering(|id| (id, 1_000)), "fresh reads").contains("the log has only"));
}

#[test]
fn a_crash_runs_no_destructor() {
    violates(log(Some(Bug::StoresOnlyInDrop)), "agreement");
    violates(log(Some(Bug::StoresOnlyInDrop)).crash(|_, _, _| {}), "agreement");
}

#[test]
fn only_members_must_catch_up() {
    let skipping = || log(Some(Bug::SkipsFirstBackup));
    violates(skipping(), "catching up");
    violates(skipping().needs_requests_to_catch_up(), "catching up");
    passes(skipping().members(|_| vec![0, 2]));
    is_incomplete(skipping().members(|_| Vec::new()), "`members` returns []");
}

/// The primary may crash when it has stored an entry, but has not yet reported that action.
#[test]
fn the_log_follows_its_model() {
    passes(following(UNBOUNDED));
    violates(following(UNBOUNDED).call("skip", |node, _| node.appended.push(1_000)), "model");
}

#[test]
fn the_properties_and_the_boundary_of_a_model_are_judged() {
    violates(following(Length { limit: 2, ..UNBOUNDED }), "short");
    is_incomplete(following(Length { boundary: 2, ..UNBOUNDED }), "boundary");
    violates(replicas(None).model(|_| UNBOUNDED, |_| Vec::new()), "long");
    is_vacuous(log(None).model(|_| Length { goal: 0, ..UNBOUNDED }, |_| Vec::new()), "no node performed an action");
}

#[test]
fn a_goal_of_a_model_that_holds_from_the_start_is_vacuous() {
    is_vacuous(following(Length { goal: 0, ..UNBOUNDED }), "`long` was never false");
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Bug {
    TakesOlderLog,
    AppendsCopies,
    ReadsAtBackup,
    StoresOnlyInDrop,
    SkipsFirstBackup,
}

pub(super) fn log(bug: Option<Bug>) -> Nodes<Node, Disk> {
    log_with_defaults(bug).tolerated_failures(|_| 0)
}

/// Returns a test that does not say that the log needs its primary.
pub(super) fn log_with_defaults(bug: Option<Bug>) -> Nodes<Node, Disk> {
    replicas(bug).replicated_log(Node::propose, |node| node.log.clone())
}

/// Returns the nodes without a specification.
pub(super) fn replicas(bug: Option<Bug>) -> Nodes<Node, Disk> {
    let start = move |start, disk: &mut Disk| Node {
        start,
        bug,
        disk: disk.clone(),
        log: disk.borrow().clone(),
        appended: Vec::new(),
        answers: Vec::new(),
        outbox: Vec::new(),
    };
    Nodes::new(Network::Datagrams, start, |node| take(&mut node.outbox), Node::receive).tick(1, Node::tick)
}

fn following(model: Length) -> Nodes<Node, Disk> {
    log(None).model(move |_| model, |node| take(&mut node.appended))
}

pub(super) type Disk = Rc<RefCell<Vec<u64>>>;

#[derive(Clone, Debug)]
enum Message {
    Propose(u64),
    Log(Vec<u64>),
    Read(u64),
    Answer(u64, usize),
}

pub(super) struct Node {
    pub(super) start: Start,
    pub(super) log: Vec<u64>,
    bug: Option<Bug>,
    disk: Disk,
    /// The positions of the primary's new entries.
    appended: Vec<usize>,
    answers: Vec<(u64, usize)>,
    outbox: Vec<(usize, Message)>,
}

impl Node {
    pub(super) fn propose(&mut self, value: u64) {
        if self.start.id != 0 {
            self.outbox.push((0, Message::Propose(value)));
        } else if !self.log.contains(&value) || self.bug == Some(Bug::AppendsCopies) {
            self.appended.push(self.log.len());
            self.log.push(value);
            if self.bug != Some(Bug::StoresOnlyInDrop) {
                self.disk.borrow_mut().push(value);
            }
        }
    }

    fn read(&mut self, id: u64) {
        let server = usize::from(self.bug == Some(Bug::ReadsAtBackup));
        self.outbox.push((server, Message::Read(id)));
    }

    fn tick(&mut self) {
        if self.start.id == 0 {
            let first = if self.bug == Some(Bug::SkipsFirstBackup) { 2 } else { 1 };
            self.outbox.extend((first..self.start.nodes).map(|to| (to, Message::Log(self.log.clone()))));
        }
    }

    fn receive(&mut self, from: usize, message: Message) {
        match message {
            Message::Propose(value) => self.propose(value),
            Message::Log(log) if log.len() > self.log.len() || self.bug == Some(Bug::TakesOlderLog) => self.log = log,
            Message::Log(_) => {}
            Message::Read(id) => self.outbox.push((from, Message::Answer(id, self.log.len()))),
            Message::Answer(id, length) => self.answers.push((id, length)),
        }
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.disk.replace(take(&mut self.log));
    }
}

/// A model of the log's length. An action appends at a position.
#[derive(Clone, Copy)]
struct Length {
    limit: usize,
    goal: usize,
    boundary: usize,
}

impl Model for Length {
    type State = usize;
    type Action = usize;

    fn init_states(&self) -> Vec<usize> {
        vec![0]
    }

    fn actions(&self, length: &usize, actions: &mut Vec<usize>) {
        actions.push(*length);
    }

    fn next_state(&self, length: &usize, _: usize) -> Option<usize> {
        Some(length + 1)
    }

    fn within_boundary(&self, length: &usize) -> bool {
        *length <= self.boundary
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::<Self>::always("short", |model, length| *length <= model.limit),
            Property::<Self>::eventually("long", |model, length| *length >= model.goal),
        ]
    }
}

const UNBOUNDED: Length = Length { limit: usize::MAX, goal: 1, boundary: usize::MAX };
