//! Raft's limits of messages and memory, with commands of different sizes. The model knows no sizes.

mod growth;
mod instructions;
mod protocol;

use proofmark_core::{Core, Effects, Input, Log, NodeId, Output, Time};
use proofmark_impl::raft::{Bytes, Config, ENTRY_BYTES, Limits, Membership, Message, Raft, Reply, Request, Timer};
use proofmark_impl::replicated::{self, Proposal, StateMachine};
use proptest::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::io;
use std::time::Duration;

type Server = Raft<Bytes>;

/// A disk for servers that never restart.
struct NoDisk;

impl<R> Log<R> for NoDisk {
    fn append(&mut self, _: &[R]) -> io::Result<()> {
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Three servers, of which server 0 leads. Each gets its messages when the test says so.
struct Cluster {
    servers: [Server; 3],
    inboxes: [VecDeque<(NodeId, Message<Bytes>)>; 3],
    effects: Effects<Server>,
}

fn config(id: u16) -> Config {
    Config::new(NodeId(id), Membership::new((0..3).map(NodeId), []))
}

impl Cluster {
    fn new(change: impl Fn(&mut Limits)) -> Self {
        let servers = [0, 1, 2].map(config).map(|mut config| {
            change(&mut config.limits);
            Server::recover(&config, &[]).0
        });
        let mut cluster = Self { servers, inboxes: Default::default(), effects: Effects::none() };
        cluster.take(0, Input::Fired(Timer::Election));
        cluster.deliver(&[0, 1, 2]);
        cluster
    }

    /// Gives a server an input, and returns its last reply.
    fn take(&mut self, id: usize, input: Input<Server>) -> Option<Reply<Bytes>> {
        self.servers[id].step_into(Time::default(), input, &mut self.effects);
        let mut last = None;
        for output in self.effects.drain(&mut NoDisk).unwrap() {
            match output {
                Output::Send { to, message } => self.inboxes[to.index()].push_back((NodeId(id as u16), message)),
                Output::Reply(reply) => last = Some(reply),
                _ => {}
            }
        }
        last
    }

    fn deliver_one(&mut self, id: usize) {
        let (from, message) = self.inboxes[id].pop_front().expect("the server has a message");
        self.take(id, Input::Receive { from, message });
    }

    /// Delivers messages to these servers until they have none.
    fn deliver(&mut self, ids: &[usize]) {
        while let Some(&id) = ids.iter().find(|&&id| !self.inboxes[id].is_empty()) {
            self.deliver_one(id);
        }
    }

    /// Proposes entries of these sizes. The length of each command takes one byte.
    fn propose(&mut self, sizes: &[u64]) -> Option<Reply<Bytes>> {
        let command = |size: &u64| Bytes::from_static(&[7; 127][..(size - ENTRY_BYTES - 1) as usize]);
        self.take(0, Input::Request(Request::Propose(sizes.iter().map(command).collect())))
    }

    /// Commits an entry of 20 bytes without server 2, and gives the leader a snapshot.
    fn commit_and_compact(&mut self) {
        self.propose(&[20]);
        self.deliver(&[0, 1]);
        let snapshot = Bytes::from_static(b"state");
        self.take(0, Input::Request(Request::Compact { index: self.servers[0].commit(), snapshot }));
    }

    /// Returns the sizes of the entries in each message to server 2.
    fn in_flight(&self) -> Vec<Vec<u64>> {
        let sizes = |(_, message): &(_, Message<Bytes>)| match message {
            Message::AppendEntries { entries, .. } => {
                entries.iter().map(|entry| entry.command().unwrap().len() as u64 + ENTRY_BYTES + 1).collect()
            }
            other => panic!("server 2 is sent {other:?}"),
        };
        self.inboxes[2].iter().map(sizes).collect()
    }
}

proptest! {
    #[test]
    fn a_leader_fills_its_window_and_never_exceeds_it(
        sizes in proptest::collection::vec(20..140_u64, 1..40),
        message in (1..6_u64, 0..400_u64),
        window in (1..6_u64, 1..12_u64, 1..800_u64),
    ) {
        let mut cluster = Cluster::new(|limits| {
            (limits.message_entries, limits.message_bytes) = message;
            (limits.window_messages, limits.window_entries, limits.window_bytes) = window;
        });
        cluster.propose(&sizes);
        while !cluster.inboxes[2].is_empty() {
            let messages = cluster.in_flight();
            for sizes in &messages {
                prop_assert!(sizes.len() as u64 <= message.0);
                prop_assert!(sizes.len() == 1 || sizes.iter().sum::<u64>() <= message.1);
            }
            let entries = messages.concat();
            let (messages, count, bytes) = (messages.len() as u64, entries.len() as u64, entries.iter().sum::<u64>());
            prop_assert!(messages <= window.0 && count <= window.1 && bytes - entries.last().unwrap() < window.2);
            let is_all = cluster.servers[2].log().last() + count == cluster.servers[0].log().last();
            prop_assert!(is_all || messages == window.0 || count == window.1 || bytes >= window.2);
            cluster.deliver_one(2);
            cluster.deliver(&[0]);
        }
        prop_assert_eq!(cluster.servers[0].commit(), 1 + sizes.len() as u64);
    }
}

#[test]
fn uncommitted_bytes_are_limited() {
    let mut cluster = Cluster::new(|limits| limits.uncommitted_bytes = 100);
    assert_eq!([cluster.propose(&[99]), cluster.propose(&[20])], [None, None]);
    assert!(matches!(cluster.propose(&[20]), Some(Reply::Busy(_))));
    cluster.deliver(&[0, 1]);
    assert_eq!(cluster.propose(&[140]), None, "a command beyond the limit is not refused for ever");
}

#[test]
fn unanswered_reads_are_limited() {
    for id in [0, 1] {
        let mut cluster = Cluster::new(|limits| limits.reads = 2);
        let read = |number| Input::Request(Request::Read(vec![number]));
        assert_eq!(
            [1, 2, 3].map(|number| cluster.take(id, read(number))),
            [None, None, Some(Reply::ReadsBusy(vec![3]))]
        );
        cluster.deliver(&[0, 1, 2]);
        assert_eq!(cluster.take(id, read(4)), None);
    }
}

/// The follower is always a few entries behind. It needs no snapshot, and the log stays short.
#[test]
fn entries_are_kept_for_a_slow_follower() {
    let mut cluster =
        Cluster::new(|limits| (limits.message_entries, limits.window_entries, limits.keep_entries) = (1, 1, 8));
    cluster.propose(&[20; 5]);
    for _ in 0..100 {
        cluster.commit_and_compact();
        assert_eq!(cluster.in_flight(), [[20]]);
        cluster.deliver_one(2);
        assert!(cluster.servers[0].log().after(0).len() <= 2 * 8);
    }
}

#[test]
fn entries_are_kept_up_to_a_limit() {
    for keep in [(5, u64::MAX), (u64::MAX, 100)] {
        let mut cluster = Cluster::new(|limits| (limits.keep_entries, limits.keep_bytes) = keep);
        for _ in 0..5 {
            cluster.commit_and_compact();
        }
        assert_eq!(cluster.servers[0].log().start(), 0);
        for _ in 0..100 {
            cluster.commit_and_compact();
            assert!(cluster.servers[0].log().after(0).len() <= 5);
        }
        cluster.inboxes[2].clear();
        cluster.take(0, Input::Fired(Timer::Heartbeat));
        cluster.deliver(&[0, 1, 2]);
        assert_eq!(cluster.servers[2].log(), cluster.servers[0].log());
    }
}

/// The link to server 2 carries one part for each heartbeat.
#[test]
fn a_snapshot_fills_the_window_of_a_slow_link_without_repeats() {
    let mut cluster =
        Cluster::new(|limits| (limits.snapshot_part_bytes, limits.window_bytes, limits.keep_entries) = (10, 80, 0));
    cluster.propose(&[20]);
    cluster.deliver(&[0, 1]);
    cluster.take(0, Input::Request(Request::Compact { index: 2, snapshot: vec![7; 1_000].into() }));
    cluster.inboxes[2].clear();
    let size = |(_, message): &(_, _)| if let Message::InstallSnapshot { part, .. } = message { part.len() } else { 0 };
    let (mut carried, mut most_queued) = (0, 0);
    for _ in 0..110 {
        cluster.take(0, Input::Fired(Timer::Heartbeat));
        most_queued = most_queued.max(cluster.inboxes[2].iter().map(size).sum());
        let before = carried;
        while carried == before
            && let Some(next) = cluster.inboxes[2].front()
        {
            carried += size(next);
            cluster.deliver_one(2);
            cluster.deliver(&[0, 1]);
        }
    }
    assert_eq!((cluster.servers[2].log().start(), carried, most_queued), (2, 1_000, 80));
}

#[test]
fn single_commands_are_replicated_without_allocations() {
    let mut cluster = Cluster::new(|_| {});
    let mut commit = |count| {
        for _ in 0..count {
            cluster.propose(&[20]);
            cluster.take(0, Input::Fired(Timer::Heartbeat));
            cluster.deliver(&[0, 1, 2]);
        }
    };
    // The logs grow to room for 2,048 entries.
    commit(1_030);
    assert_eq!(allocation_counter::measure(|| commit(1_000)).count_total, 0);
    assert_eq!(cluster.servers[0].commit(), 2_031);
}

/// A state machine that ignores its commands.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Ignore;

impl StateMachine for Ignore {
    type Command = Vec<u8>;
    type Output = ();

    fn apply(&mut self, _: &Vec<u8>) {}
}

#[test]
fn a_server_copies_a_command_only_for_its_log_in_memory() {
    type Node = replicated::Server<Raft<Proposal<Vec<u8>>>, Ignore>;
    const SIZE: u64 = 100_000;
    let id = NodeId(0);
    let log = Config::new(id, Membership::new([id], []));
    let (mut node, _) = Node::recover(&replicated::Config { id, log, snapshot_every: u64::MAX }, &[]);
    let mut inputs = vec![Input::Fired(Timer::Election)];
    while let Some(input) = inputs.pop() {
        for output in node.step(Time::default(), input).release(&mut NoDisk).unwrap() {
            if let Output::Send { message, .. } = output {
                inputs.push(Input::Receive { from: id, message });
            }
        }
    }
    let request = Input::Request(replicated::Operation { id: 1, command: vec![7; SIZE as usize] });
    let allocated = allocation_counter::measure(|| assert_eq!(node.step(Time::default(), request).writes(), 1));
    assert_eq!(allocated.bytes_total / SIZE, 1);
}

#[test]
fn a_wrong_setting_is_named() {
    let error = |change: fn(&mut Config)| {
        let mut config = config(0);
        change(&mut config);
        config.validate().unwrap_err().to_string()
    };
    assert!(error(|config| config.limits.window_bytes = 0).ends_with("`limits.window_bytes` must be greater than 0"));
    assert!(error(|config| config.lease = Some(config.election.least)).contains("`lease` must be shorter"));
    let unchecked = error(|config| (config.lease, config.check_quorum) = (Some(Duration::from_millis(1)), false));
    assert!(unchecked.ends_with("`lease` needs `check_quorum`"));
}
