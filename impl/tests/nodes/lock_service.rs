//! The lock service: three servers with Raft, `Locks` and `Master`, and three clients with a `Session` each.
//!
//! The store, which hosts these parts in production, cannot plant most of their bugs. So they have small drivers here.

mod client;
mod server;

use super::assert_passes;
use super::host::Packet;
use super::log::minority;
use super::mutants::Mutants;
use client::Client;
use proofmark_impl::locks::service::{Bug, Request, Response};
use proofmark_impl::replicated::ReplicatedLog;
use proofmark_impl::{Planted, raft};
use proofmark_testing::nodes::{Network, Nodes, Start};
use server::{Entry, Server};
use std::time::Duration;

type Records = Vec<raft::Record<Entry>>;
type Test = Nodes<Node, Records>;

#[test]
fn passes() {
    assert_passes(test(Planted::none()));
}

#[test]
fn mutants_are_killed() {
    MUTANTS.assert_killed();
}

fn test(planted: Planted<Bug>) -> Test {
    Test::new(
        Network::Datagrams,
        move |start, records| Node::new(start, records, planted),
        Node::outgoing,
        Node::receive,
    )
    .sizes([3])
    .clients(3)
    .tolerated_failures(minority)
    // `Session::safe_until` promises to tolerate this much.
    .max_drift(0.25)
    .crash(|node, records, random| {
        if let Node::Server(server) = node {
            server.log.crash(records, random);
        }
    })
    .deadline(client::LONG_LEASE, |node| node.next_deadline(), Node::fire)
    .leaders(|node| node.server().log.core.term(), |node| node.server().log.core.leads())
    .lock(|node, random| node.client().acquire(random), |node| node.client().release(), |node| node.client().state())
    .call("cancel", |node, _| {
        if let Node::Client(client) = node {
            client.release();
        }
    })
}

enum Node {
    Server(Box<Server>),
    Client(Box<Client>),
}

#[derive(Clone, Debug)]
enum Message {
    Log(Packet<raft::Message<Entry>>),
    Request { call: u64, request: Request },
    Response { call: u64, response: Response },
}

impl Node {
    fn new(start: Start, records: &mut Records, planted: Planted<Bug>) -> Self {
        if start.id < start.nodes {
            Self::Server(Box::new(Server::new(start, records, planted)))
        } else {
            Self::Client(Box::new(Client::new(start, planted)))
        }
    }

    fn receive(&mut self, from: usize, message: Message) {
        match message {
            Message::Log(packet) => self.server().log.receive(from, packet),
            Message::Request { call, request } => self.server().receive(from, call, request),
            Message::Response { call, response } => self.client().receive(from, call, &response),
        }
    }

    fn outgoing(&mut self) -> Vec<(usize, Message)> {
        match self {
            Self::Server(server) => server.outgoing(),
            Self::Client(client) => client.outgoing(),
        }
    }

    fn next_deadline(&self) -> Option<Duration> {
        match self {
            Self::Server(server) => server.next_deadline(),
            Self::Client(client) => Some(client.next_tick),
        }
    }

    fn fire(&mut self) {
        match self {
            Self::Server(server) => server.fire(),
            Self::Client(client) => client.tick(),
        }
    }

    fn server(&mut self) -> &mut Server {
        let Self::Server(server) = self else { panic!("a client is taken for a server") };
        server
    }

    fn client(&mut self) -> &mut Client {
        let Self::Client(client) = self else { panic!("a server is taken for a client") };
        client
    }
}

/// If the other holder has let go by then, only the token shows the conflict.
const TWO_HOLDERS: &[&str] = &["mutual exclusion", "rising tokens"];
const STUCK: &[&str] = &["progress"];

const MUTANTS: Mutants<Bug, Test> = Mutants {
    source: include_str!("../../src/locks/service/bug.rs"),
    eligible: &[
        (Bug::ReleaseIgnoresAttempt, test, TWO_HOLDERS),
        (Bug::GrantsToWaiter, test, TWO_HOLDERS),
        (Bug::RenewalKeepsCheckpoint, test, TWO_HOLDERS),
        (Bug::RevokesRenewedLease, test, TWO_HOLDERS),
        (Bug::FailoverGivesNoLease, test, TWO_HOLDERS),
        (Bug::CountsFromAnswer, test, TWO_HOLDERS),
        (Bug::NoDriftMargin, test, TWO_HOLDERS),
        (Bug::WaitsToBeTold, test, TWO_HOLDERS),
        (Bug::TakesStaleGrant, test, TWO_HOLDERS),
        (Bug::SequencersRestart, test, &["rising tokens"]),
        (Bug::OpenStartsNoLease, test, STUCK),
        (Bug::EarlyReleaseForgotten, test, STUCK),
        (Bug::DelayEndServesNobody, test, STUCK),
        (Bug::ExpiryKeepsWaiter, test, STUCK),
        (Bug::ReleaseSentOnce, test, STUCK),
        (Bug::RenewsLostSession, test, STUCK),
    ],
    excluded: &[
        (Bug::RepeatRequeues, "the specification has no order of waiters"),
        (Bug::NoLockDelay, "a lock-delay protects the resource, and begins when the holder has already stopped"),
        (Bug::GrantsInLockDelay, "it only shortens a lock-delay"),
        (Bug::LatestDelayWins, "it only shortens a lock-delay"),
        (Bug::NoCheckpoints, "the lease still ends under the stable leader that follows the faults"),
        (Bug::MissesWakeup, "the waiter learns of its grant when it asks again"),
        (Bug::NonceIgnored, "numbers of sessions repeat only in a cluster that is created again"),
        (Bug::CountsWithoutQuorum, "a session still lasts for its whole lease"),
        (Bug::SecondWriteLost, "the specification has no data"),
        (Bug::FenceAdmitsAll, "the specification has no resource"),
        (Bug::ReturnsLapsedLock, "it is in the async client, which does I/O and cannot be a node"),
        (Bug::RenewalsEndAtTimeout, "it is in the async client, which does I/O and cannot be a node"),
    ],
    survivors: &[Bug::RevokesRenewedLease],
    quick: &[],
};
