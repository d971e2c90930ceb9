//! Reads under a lease (thesis, section 6.4.1): the leader answers them without asking anybody.
//!
//! A server that hears from a leader votes for nobody else within the shortest election timeout. With each heartbeat, the
//! leader asks for this promise, and counts the time from when it asked. While a quorum has promised, no other server can
//! be elected. This assumes that clocks do not jump, and that the lease is shorter than the election timeout by more than
//! they drift apart.

use super::node::Effects;
use super::{Bug, Message, Raft, Reply, Request, Role, Timer};
use proofmark_core::{Input, NodeId, Part, Time, Wait};
use std::collections::BTreeMap;

/// The promises that a leader has got.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Lease {
    /// When the leader asked for the latest promise of each server.
    promised: BTreeMap<NodeId, Time>,
    /// Whether the leader has told another server to stand, which the others then vote for. That message can be late, so
    /// there is no lease until the end of the term.
    pub(super) yielded: bool,
}

impl<C: Part> Raft<C> {
    /// Asks the voters for their promises.
    pub(super) fn ask_for_lease(&self, now: Time, effects: Effects<C>) -> Effects<C> {
        if self.config.lease.is_none() {
            return effects;
        }
        let ask = Message::Lease { term: self.term, asked: now };
        self.voters().fold(effects, |all, voter| all.send_early(voter, ask.clone()))
    }

    /// Promises the leader not to vote within the shortest election timeout.
    pub(super) fn handle_lease(&self, from: NodeId, term: u64, asked: Time) -> Effects<C> {
        if term != self.term || self.leader != Some(from) || !self.hears_leader {
            return Effects::none();
        }
        let promise = Effects::none().arm(Timer::Silence, Wait::of(self.config.election.least));
        promise.send_early(from, Message::LeaseResponse { term, asked })
    }

    pub(super) fn handle_lease_response(&mut self, from: NodeId, term: u64, asked: Time) -> Effects<C> {
        if term == self.term && matches!(self.role, Role::Leader(_)) {
            let latest = self.lease.promised.entry(from).or_default();
            *latest = asked.max(*latest);
        }
        Effects::none()
    }

    /// Whether the leader can answer reads at once. Like every leader, it first commits an entry of its own term.
    pub(super) fn has_lease(&self, now: Time) -> bool {
        let Some(lease) = self.config.lease else { return false };
        let yielded = self.lease.yielded && !self.config.planted.is(Bug::TransferKeepsLease);
        let is_valid = |server| self.lease.promised.get(&server).is_some_and(|&asked| asked + lease > now);
        !yielded && self.is_in_own_term() && self.is_quorum(|server| server == self.config.id || is_valid(server))
    }

    /// Whether a server takes no part at first after a restart, since it may have promised a leader not to vote.
    pub(super) fn must_rest(&self) -> bool {
        self.config.lease.is_some() && self.term > 0
    }

    /// Takes an input while the server takes no part. That ends with the shortest election timeout.
    pub(super) fn rest(&mut self, input: Input<Self>) -> Effects<C> {
        match input {
            Input::Fired(Timer::Silence) => {
                self.rests = false;
                Effects::none().arm(Timer::Election, self.election_wait())
            }
            Input::Request(Request::Propose(commands)) => {
                Effects::none().reply(Reply::NotLeader { commands, leader: None })
            }
            Input::Request(Request::Read(reads)) => Effects::none().reply(Reply::ReadRefused { reads, leader: None }),
            _ => Effects::none(),
        }
    }
}
