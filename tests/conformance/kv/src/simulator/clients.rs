//! Simulated clients. Each has a session, and repeats a call at other nodes until it gets the answer.

use super::faults::Endpoint;
use super::hosts::HostEvent;
use super::world::{Caller, Event, World};
use crate::history::{LAST_VOTER, refuses_last_voter};
use crate::recording::{Completion, REMOVAL};
use crate::workload::Workload;
use proofmark_core::NodeId;
use proofmark_impl::kv::{Call, Consensus, Node, Outcome, Request, Response};
use proofmark_impl::replicated::{Response as Reply, Service};
use std::time::Duration;

pub(super) struct Client {
    pub(super) workload: Box<dyn Workload>,
    pub(super) has_finished: bool,
    session: u64,
    /// The number of the last call.
    number: u64,
    /// That call, while it has no answer.
    call: Option<Call>,
    /// The index of the last operation in the recording.
    operation: Option<usize>,
    /// The node that gets the next attempt. Without one, any node does.
    node: Option<NodeId>,
    /// The serial number of the event that starts the next attempt.
    retry: u64,
}

#[derive(Clone)]
pub(super) enum ClientEvent {
    Invoke(Request),
    Retry,
    /// A reply to the call with this number.
    Reply(u64, Reply<Outcome>),
    /// The timeout of the call with this number.
    GiveUp(u64),
}

impl Client {
    pub(super) fn new(workload: Box<dyn Workload>) -> Self {
        Self { workload, has_finished: false, session: 0, number: 0, call: None, operation: None, node: None, retry: 0 }
    }

    fn awaits(&self, number: u64) -> bool {
        self.call.is_some() && self.number == number
    }
}

impl<L: Consensus> World<L> {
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
            ClientEvent::Reply(number, Reply::Done { output, .. }) if client.awaits(number) => {
                if let Some(operation) = client.operation {
                    self.recording.operations[operation].completion = Completion::Answered(self.now, output);
                    if refuses_last_voter(&self.recording.operations[operation]) {
                        self.recording.count(LAST_VOTER);
                    }
                } else if let Ok(Response::Session(session)) = output {
                    client.session = session;
                }
                self.proceed(index);
            }
            ClientEvent::Reply(number, refusal) if client.awaits(number) => {
                client.node = if let Reply::NotLeader { leader, .. } = refusal { leader } else { None };
                let pause = if client.node.is_some() { Duration::ZERO } else { BACKOFF };
                self.clients[index].retry = self.schedule(pause, Event::Client(index, ClientEvent::Retry));
            }
            _ => {}
        }
    }

    fn invoke(&mut self, index: usize, request: Request) {
        let client = &mut self.clients[index];
        client.number += 1;
        let (number, operation) = (client.number, self.recording.invoke(index, request.clone(), self.now));
        let call = Call { session: request.writes().then_some((client.session, number)), ..request.into() };
        client.operation = Some(operation);
        // The driver asks this before it passes a call on to its node.
        if Node::<L>::validate(&call).is_err() {
            self.recording.operations[operation].completion = Completion::Invalid;
            return self.proceed(index);
        }
        client.call = Some(call);
        if let Some(timeout) = client.workload.timeout() {
            self.schedule(timeout, Event::Client(index, ClientEvent::GiveUp(number)));
        }
        self.attempt(index);
    }

    fn attempt(&mut self, index: usize) {
        let Some(call) = self.clients[index].call.clone() else { return };
        let node = self.clients[index].node.take().unwrap_or_else(|| self.any_node());
        // A connection to a node that is down fails at once.
        let timeout = if self.hosts[node.index()].node().is_some() { ATTEMPT_TIMEOUT } else { BACKOFF };
        let call = HostEvent::Call(Caller::Client(index), self.clients[index].number, call);
        self.transmit(Caller::Client(index).into(), Endpoint::Node(node), &Event::Host(node, call));
        self.clients[index].retry = self.schedule(timeout, Event::Client(index, ClientEvent::Retry));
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
            self.crash(id);
            self.hosts[id.index()].is_retired = true;
            self.recording.count(REMOVAL);
            self.recording.note(self.now, format_args!("node {id} is removed"));
        }
    }
}

const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(150);
const BACKOFF: Duration = Duration::from_millis(20);
