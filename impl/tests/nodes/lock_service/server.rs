//! A server of the lock service. It calls its `Master` as the documentation of that type says.

use super::{Message, Records};
use crate::nodes::host::{Host, node_id, now};
use proofmark_core::{Time, Wait};
use proofmark_impl::Planted;
use proofmark_impl::locks::service::{Bug, Command, Locks, Master, Request};
use proofmark_impl::raft::{self, Config, Membership, Raft, Reply};
use proofmark_impl::replicated::{ReplicatedLog, StateMachine};
use proofmark_testing::nodes::Start;
use std::collections::BTreeMap;
use std::time::Duration;

pub(super) struct Server {
    pub(super) log: Host<Raft<Entry>>,
    locks: Locks,
    master: Option<Master>,
    /// The client of each call that waits for this server's answer.
    callers: BTreeMap<u64, usize>,
    planted: Planted<Bug>,
}

/// A command, with its call unless it is the master's own.
pub(super) type Entry = (Option<u64>, Command);

impl Server {
    pub(super) fn new(start: Start, records: &mut Records, planted: Planted<Bug>) -> Self {
        let mut config = Config::new(node_id(start.id), Membership::new((0..start.nodes).map(node_id), []));
        config.heartbeat = Wait::of(Duration::from_millis(200));
        let log = Host::new(start, &config, records);
        Self { log, locks: Locks::new(planted), master: None, callers: BTreeMap::new(), planted }
    }

    pub(super) fn receive(&mut self, client: usize, call: u64, request: Request) {
        if self.log.core.leads() {
            self.callers.insert(call, client);
            self.log.request(raft::Request::Propose([(Some(call), Command::Client(request))].into()));
        }
    }

    pub(super) fn outgoing(&mut self) -> Vec<(usize, Message)> {
        let now = now(&self.log.start.clock);
        let mut messages: Vec<_> =
            self.log.outgoing().into_iter().map(|(to, packet)| (to, Message::Log(packet))).collect();
        if !self.log.core.leads() {
            self.master = None;
        } else if self.master.is_none() {
            self.master = Some(Master::new(now, &self.locks, self.planted));
        }

        let mut answers = Vec::new();
        for reply in self.log.replies.drain(..) {
            let Reply::Committed { commands, .. } = reply else { continue };
            for (call, command) in commands.into_iter().flatten() {
                let response = self.locks.apply(&command);
                if let (Some(master), Some(call)) = (&mut self.master, call) {
                    answers.extend(master.answer(now, call, response, &self.locks));
                }
            }
        }
        if let Some(master) = &mut self.master {
            answers.extend(master.observe(now, &self.locks));
            answers.extend(master.end_waits(now, &self.locks));
        }

        for (call, response) in answers {
            if let Some(client) = self.callers.remove(&call) {
                messages.push((client, Message::Response { call, response }));
            }
        }
        messages
    }

    pub(super) fn next_deadline(&self) -> Option<Duration> {
        let countdown = self.master.as_ref().and_then(Master::next_deadline).map(|time| time - Time::default());
        self.log.next_deadline().into_iter().chain(countdown).min()
    }

    pub(super) fn fire(&mut self) {
        self.log.fire();
        let Some(master) = &mut self.master else { return };
        for command in master.due(now(&self.log.start.clock), &self.locks) {
            self.log.request(raft::Request::Propose([(None, command)].into()));
        }
    }
}
