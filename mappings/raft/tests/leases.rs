//! A leader that has told another server to stand for election must not read under its lease (tikv/raft-rs#234).
//!
//! The message can be late, and the other server is then elected although all have promised not to vote. Simulated runs
//! rarely come to this, so the test plays it.

use proofmark_core::{Core, Input, MemoryLog, NodeId, Output, Time, Wait};
use proofmark_impl::Planted;
use proofmark_impl::raft::{Bug, Config, Membership, Message, Raft, Reply, Request, Role, Timer};
use std::time::Duration;

type Server = Raft<u8>;

/// Three servers, and the messages between them.
struct Cluster {
    servers: Vec<Server>,
    in_flight: Vec<(NodeId, NodeId, Message<u8>)>,
    now: Time,
}

impl Cluster {
    fn new(planted: Planted<Bug>) -> Self {
        let millis = Duration::from_millis;
        let config = |id| Config {
            id,
            members: Membership::new((0..3).map(NodeId), []),
            election: Wait { least: millis(300), most: millis(600) },
            heartbeat: Wait::of(millis(100)),
            batch: 4,
            window: 8,
            uncommitted: 100,
            keep: 0,
            snapshot_part: 1,
            pre_vote: true,
            check_quorum: true,
            lease: Some(millis(290)),
            follower_reads: false,
            planted,
        };
        let servers = (0..3).map(NodeId).map(|id| Server::recover(&config(id), &[]).0).collect();
        Self { servers, in_flight: Vec::new(), now: Time::default() }
    }

    /// Gives a server an input. Returns its replies.
    fn take(&mut self, id: u16, input: Input<Server>) -> Vec<Reply<u8>> {
        let effects = self.servers[usize::from(id)].step(self.now, input);
        let mut replies = Vec::new();
        for output in effects.release(&mut MemoryLog::new()).expect("it is in memory") {
            match output {
                Output::Send { to, message } => self.in_flight.push((NodeId(id), to, message)),
                Output::Reply(reply) => replies.push(reply),
                _ => {}
            }
        }
        replies
    }

    /// Delivers all messages but those from or to a server that is cut off.
    fn deliver(&mut self, cut_off: Option<u16>) {
        while !self.in_flight.is_empty() {
            let (from, to, message) = self.in_flight.remove(0);
            if cut_off.is_none_or(|id| from.0 != id && to.0 != id || from == to) {
                self.take(to.0, Input::Receive { from, message });
            }
        }
    }

    fn fire(&mut self, id: u16, timer: Timer) {
        self.take(id, Input::Fired(timer));
    }
}

/// Returns whether the first leader answers a read although the next one has committed more.
fn reads_too_little(planted: Planted<Bug>) -> bool {
    let mut cluster = Cluster::new(planted);
    cluster.fire(0, Timer::Election);
    cluster.deliver(None);
    cluster.fire(0, Timer::Heartbeat);
    cluster.deliver(None);
    let read = |number| Input::Request(Request::Read(vec![number]));
    assert_eq!(cluster.take(0, read(1)), [Reply::Readable(vec![1])], "it has a lease");

    cluster.take(0, Input::Request(Request::Transfer(NodeId(1))));
    let late = cluster.in_flight.pop().expect("server 1 is to stand");
    assert!(matches!(late.2, Message::TimeoutNow { .. }));
    cluster.fire(0, Timer::Transfer);
    cluster.now = cluster.now + Duration::from_millis(100);
    cluster.fire(0, Timer::Heartbeat);
    cluster.deliver(None);

    // The message arrives, and server 0 is cut off.
    let (from, _, message) = late;
    cluster.take(1, Input::Receive { from, message });
    cluster.deliver(Some(0));
    assert!(matches!(cluster.servers[1].role(), Role::Leader(_)));
    cluster.take(1, Input::Request(Request::Propose(vec![7])));
    cluster.deliver(Some(0));
    assert!(cluster.servers[1].commit() > cluster.servers[0].commit());
    !cluster.take(0, read(2)).is_empty()
}

#[test]
fn a_late_message_to_stand_makes_no_read_wrong() {
    assert!(!reads_too_little(Planted::none()));
    assert!(reads_too_little(Planted::some(Bug::TransferKeepsLease)), "the test finds the planted bug");
}
