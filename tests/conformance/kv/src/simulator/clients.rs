//! Simulated clients. Each has a session, and repeats a call at other nodes until it gets the answer.

use super::faults::Endpoint;
use super::hosts::HostEvent;
use super::world::{Caller, Event, System, World};
use crate::history::{LAST_VOTER, refuses_last_voter};
use crate::recording::{Completion, REMOVAL};
use crate::workload::Workload;
use proofmark_core::NodeId;
use proofmark_impl::kv::{Call, Outcome, Rejection, Request, Response, SnapshotResponse};
use proofmark_impl::replicated::{Response as Reply, Service};
use std::time::Duration;

pub(super) struct Client {
    pub(super) workload: Box<dyn Workload>,
    pub(super) has_finished: bool,
    session: u64,
    /// The number of the last call.
    number: u64,
    /// The call that still waits for its answer.
    call: Option<Call>,
    /// The index of the last operation in the recording.
    operation: Option<usize>,
    /// The node that gets the next attempt. Without one, any node does.
    node: Option<NodeId>,
    /// The number of attempts that have gone to the next node in turn.
    turns: usize,
    /// The number of replies to the last call that have named a leader.
    redirects: u32,
    /// The serial number of the event that starts the next attempt.
    retry: u64,
    /// The copies of the call that are on their way or may be in a log. A real client counts them by its connections.
    in_doubt: usize,
    /// The parts of a snapshot so far.
    file: Vec<u8>,
}

#[derive(Clone)]
pub(super) enum ClientEvent {
    Invoke(Request),
    Retry,
    /// A node's reply to the call with this number.
    Reply(NodeId, u64, Reply<Outcome>),
    /// The timeout of the call with this number.
    GiveUp(u64),
}

impl Client {
    pub(super) fn new(workload: Box<dyn Workload>) -> Self {
        let (has_finished, session, number, call, operation, node, turns, retry, in_doubt, file) = Default::default();
        Self {
            workload,
            has_finished,
            session,
            number,
            call,
            operation,
            node,
            turns,
            redirects: 0,
            retry,
            in_doubt,
            file,
        }
    }

    /// Notes that a copy of a call can no longer take effect, if a node's reply says so.
    pub(super) fn count_refusal(&mut self, number: u64, reply: &Reply<Outcome>) {
        let is_refusal = matches!(reply, Reply::Busy { .. } | Reply::NotLeader { .. });
        self.in_doubt -= usize::from(is_refusal && self.awaits(number));
    }

    /// Replaces the call by the next one.
    fn begin(&mut self, request: Request) {
        (self.number, self.in_doubt, self.redirects) = (self.number + 1, 0, 0);
        // Requests of the lock service can be repeated without a session.
        let needs_session = request.writes() && !matches!(request, Request::Lock(_));
        self.call = Some(Call { session: needs_session.then_some((self.session, self.number)), ..request.into() });
    }

    fn awaits(&self, number: u64) -> bool {
        self.call.is_some() && self.number == number
    }
}

impl<S: System> World<S> {
    pub(super) fn open_session(&mut self, index: usize) {
        self.clients[index].call = Some(Request::SessionOpen.into());
        self.attempt(index);
    }

    pub(super) fn client_event(&mut self, index: usize, serial: u64, event: ClientEvent) {
        let client = &mut self.clients[index];
        match event {
            ClientEvent::Invoke(request) => self.invoke(index, request),
            ClientEvent::Retry if client.retry == serial => self.attempt(index),
            ClientEvent::GiveUp(number) if client.awaits(number) => self.proceed(index),
            ClientEvent::Reply(from, number, reply) if client.awaits(number) => match reply {
                Reply::Done { output: Err(Rejection::SessionExpired), .. } if self.recording.shards.ends_sessions => {
                    self.replace_session(index);
                }
                Reply::Done { output, .. } => self.take_answer(index, from, output),
                _ if client.in_doubt == 0
                    && client.workload.accepts_refusal()
                    && let Some(operation) = client.operation =>
                {
                    self.recording.operations[operation].completion = Completion::Failed;
                    self.proceed(index);
                }
                Reply::NotLeader { leader: Some(leader), .. } => {
                    // Two nodes can name each other. Without a pause, duplicated replies would then multiply the calls.
                    client.redirects += 1;
                    let pause = if client.redirects > 4 { BACKOFF } else { Duration::ZERO };
                    self.retry(index, Some(leader), pause);
                }
                _ => self.retry(index, None, BACKOFF),
            },
            _ => {}
        }
    }

    /// Gives up a write whose session has ended, and opens another. Only an earlier copy can have taken effect.
    fn replace_session(&mut self, index: usize) {
        let client = &mut self.clients[index];
        if let Some(operation) = client.operation.take().filter(|_| client.in_doubt == 1) {
            self.recording.operations[operation].completion = Completion::Failed;
        }
        (client.number, client.in_doubt) = (client.number + 1, 0);
        self.recording.count(ENDED_SESSION);
        self.open_session(index);
    }

    fn retry(&mut self, index: usize, node: Option<NodeId>, pause: Duration) {
        self.clients[index].node = node;
        self.clients[index].retry = self.schedule(pause, Event::Client(index, ClientEvent::Retry));
    }

    fn take_answer(&mut self, index: usize, from: NodeId, mut outcome: Outcome) {
        let Some(operation) = self.clients[index].operation else {
            if let Ok(Response::Session(session)) = outcome {
                self.clients[index].session = session;
            }
            return self.proceed(index);
        };
        if self.recording.operations[operation].request == Request::Snapshot {
            let Some(whole) = self.download(index, from, outcome) else { return };
            outcome = whole;
        }
        if matches!(&outcome, Ok(Response::ClientUrls(urls)) if !urls.is_empty()) {
            self.recording.count(URLS);
        }
        self.recording.operations[operation].completion = Completion::Answered(self.now, outcome);
        if refuses_last_voter(&self.recording.operations[operation]) {
            self.recording.count(LAST_VOTER);
        }
        self.proceed(index);
    }

    /// Takes a part of a snapshot. Asks for the next one after a pause, or returns the whole file as one part.
    fn download(&mut self, index: usize, from: NodeId, outcome: Outcome) -> Option<Outcome> {
        let client = &mut self.clients[index];
        match outcome {
            Ok(Response::Snapshot(part)) => {
                let is_first = client.file.is_empty();
                client.file.extend_from_slice(&part.blob);
                if part.remaining_bytes == 0 {
                    let blob = std::mem::take(&mut client.file).into();
                    if !is_first {
                        self.recording.count(LONG_DOWNLOAD);
                    }
                    return Some(Ok(Response::Snapshot(SnapshotResponse { blob, ..part })));
                }
                client.begin(Request::SnapshotPart { id: part.id, offset: client.file.len() as u64 });
            }
            // The node has restarted, or a retry has gone to another.
            Err(Rejection::SnapshotNotFound) => {
                client.file.clear();
                client.begin(Request::Snapshot);
            }
            _ => return Some(outcome),
        }
        self.retry(index, Some(from), BACKOFF);
        None
    }

    fn invoke(&mut self, index: usize, request: Request) {
        let (client, operation) = (&mut self.clients[index], self.recording.invoke(index, request.clone(), self.now));
        client.begin(request);
        client.operation = Some(operation);
        // The driver asks this before it passes a call on to its node.
        if client.call.as_ref().is_some_and(|call| S::Node::validate(call).is_err()) {
            self.recording.operations[operation].completion = Completion::Invalid;
            return self.proceed(index);
        }
        if let (Some(timeout), number) = (client.workload.timeout(), client.number) {
            self.schedule(timeout, Event::Client(index, ClientEvent::GiveUp(number)));
        }
        self.attempt(index);
    }

    fn attempt(&mut self, index: usize) {
        let Some(call) = self.clients[index].call.clone() else { return };
        let node = self.clients[index].node.take().unwrap_or_else(|| self.next_node(index));
        // A connection to a node that is down fails at once.
        let timeout = if self.hosts[node.index()].node().is_some() { S::attempt_timeout(self) } else { BACKOFF };
        let call = HostEvent::Call(Caller::Client(index), self.clients[index].number, call);
        let copies = self.transmit(Caller::Client(index).into(), Endpoint::Node(node), &Event::Host(node, call));
        self.clients[index].in_doubt += copies;
        self.clients[index].retry = self.schedule(timeout, Event::Client(index, ClientEvent::Retry));
    }

    fn next_node(&mut self, index: usize) -> NodeId {
        let client = &mut self.clients[index];
        if !client.workload.tries_nodes_in_turn() {
            return self.any_node();
        }
        client.turns += 1;
        NodeId((client.turns % self.hosts.len()) as u16)
    }

    /// Ends the current call, and plans the next.
    fn proceed(&mut self, index: usize) {
        let (faults_are_over, client) = (self.faults_are_over(), &mut self.clients[index]);
        client.call = None;
        let last = client.operation.map(|operation| &self.recording.operations[operation]);
        if let Some((pause, request)) = client.workload.next(last, faults_are_over) {
            self.schedule(pause, Event::Client(index, ClientEvent::Invoke(request)));
            return;
        }
        client.has_finished = true;
        for id in client.workload.removed().to_owned() {
            self.retire(id);
            self.recording.count(REMOVAL);
            self.recording.note(self.now, format_args!("node {id} is removed"));
        }
    }
}

pub(super) const ENDED_SESSION: &str = "session that a shard has ended";
pub(super) const URLS: &str = "list of URLs";
pub(super) const LONG_DOWNLOAD: &str = "download in several parts";

const BACKOFF: Duration = Duration::from_millis(20);
