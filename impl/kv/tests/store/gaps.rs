//! Multi-Paxos can lose a leader's command and choose a later one, or choose it after those of the next leader. These
//! tests remove and reorder the votes on a node's disk.

use proofmark_core::{Core, Input, MemoryLog, NodeId, Output, Time};
use proofmark_impl::drive::{Identity, Storage};
use proofmark_impl::kv::*;
use proofmark_impl::paxos::{self, Members, Paxos, Record};
use proofmark_impl::replicated::{self, Operation, ReplicatedLog};
use proofmark_impl::{Planted, wal};
use std::collections::VecDeque;
use std::time::Duration;

/// The only member of a cluster. Its votes count only when `settle` delivers them.
struct Leader {
    node: Node<Paxos<Entry>>,
    disk: MemoryLog<Record<Entry>>,
    messages: VecDeque<paxos::Message<Entry>>,
    now: Time,
    answer: Option<Outcome>,
    calls: u64,
}

impl Leader {
    fn elect(records: &[Record<Entry>]) -> Self {
        let log = paxos::Config::new(ID, Members::new([ID], []));
        let server = replicated::Config { id: ID, log, snapshot_every: u64::MAX };
        let founders = [(ID, "127.0.0.1:1".to_owned())].into();
        let config = Config {
            server,
            founders,
            limits: Limits::default(),
            planted: Planted::none(),
            planted_in_locks: Planted::none(),
        };
        let (node, (messages, now)) = (Node::recover(&config, records).0, Default::default());
        let mut leader = Self { node, disk: MemoryLog::new(), messages, now, answer: None, calls: 0 };
        leader.step(Input::Fired(Timer::Log(paxos::Timer::Election)));
        while !leader.node.log().leads() {
            leader.deliver();
        }
        leader
    }

    fn step(&mut self, input: Input<Node<Paxos<Entry>>>) {
        for output in self.node.step(self.now, input).release(&mut self.disk).unwrap() {
            match output {
                Output::Send { message, .. } => self.messages.push_back(message),
                Output::Reply(replicated::Response::Done { output, .. }) => self.answer = Some(output),
                _ => {}
            }
        }
    }

    fn deliver(&mut self) {
        let message = self.messages.pop_front().unwrap();
        self.step(Input::Receive { from: ID, message });
    }

    fn settle(&mut self) {
        while !self.messages.is_empty() {
            self.deliver();
        }
    }

    fn submit(&mut self, session: Option<(u64, u64)>, request: Request) {
        self.calls += 1;
        self.step(Input::Request(Operation { id: self.calls, command: Call { session, ..request.into() } }));
    }

    fn call(&mut self, request: Request) -> Response {
        self.settle();
        self.submit(None, request);
        self.settle();
        self.answer.take().unwrap().unwrap()
    }

    /// Returns its records without the vote for a slot.
    fn without(&self, slot: u64) -> Vec<Record<Entry>> {
        let is_lost = |record: &Record<_>| matches!(record, Record::Accepted { after, .. } if after + 1 == slot);
        let (lost, kept): (Vec<_>, _) = self.disk.durable().iter().cloned().partition(is_lost);
        assert_eq!(lost.len(), 1);
        kept
    }

    /// Returns a leader that finds the last two proposals in the opposite order.
    fn reordered(&self) -> Self {
        let mut records = self.disk.durable().to_vec();
        let [.., Record::Accepted { values: first, .. }, Record::Accepted { values: second, .. }] = &mut records[..]
        else {
            panic!("no two proposals")
        };
        std::mem::swap(first, second);
        Self::elect(&records)
    }
}

fn put(key: &'static str) -> Request {
    Request::Put(PutRequest { key: key.into(), ..PutRequest::default() })
}

#[test]
fn the_founders_survive_the_loss_of_the_first_command() {
    let mut leader = Leader::elect(&[]);
    leader.submit(None, Request::MemberAdd { id: NodeId(2), address: "127.0.0.1:2".to_owned(), is_learner: false });
    let view = Leader::elect(&leader.without(1)).call(Request::MemberList);
    assert!(matches!(view, Response::Status(view) if view.members.contains_key(&ID)));
}

#[test]
fn an_abandoned_write_has_no_effect_after_the_next_one_of_its_session() {
    let mut leader = Leader::elect(&[]);
    let Response::Session(session) = leader.call(Request::SessionOpen) else { panic!("no session") };
    leader.submit(Some((session, 1)), put("abandoned"));
    leader.submit(Some((session, 2)), put("next"));
    let all = leader.reordered().call(Request::Range(KeyRange::prefix("").into()));
    assert!(matches!(all, Response::Range(all) if all.kvs.iter().map(|kv| &kv.key).eq(["next"])));
}

#[test]
fn an_expiry_has_no_effect_after_a_later_renewal() {
    let mut leader = Leader::elect(&[]);
    leader.call(Request::LeaseGrant { ttl_ms: 1_000 });
    // The first tick starts the time of the lease, and the last one proposes its end.
    for _ in 0..=10 {
        leader.settle();
        leader.now = leader.now + Duration::from_millis(100);
        leader.step(Input::Fired(Timer::Tick));
    }
    leader.submit(None, Request::LeaseKeepAlive(1));
    assert!(matches!(leader.reordered().call(Request::LeaseTimeToLive(1)), Response::LeaseTimeToLive(_)));
    leader.settle();
    assert_eq!(leader.answer, Some(Err(Rejection::LeaseNotFound(1))), "in the original order, the lease ends");
}

#[test]
fn a_salvaged_snapshot_ends_at_the_first_gap() {
    let (mut leader, directory) = (Leader::elect(&[]), tempfile::tempdir().unwrap());
    for key in ["slot 2", "slot 3", "slot 4"] {
        leader.submit(None, put(key));
    }
    let identity = Identity { node: ID, protocol: Protocol::Paxos.to_string(), ..Identity::default() };
    Storage::create(directory.path(), wal::Options::default(), &identity, &leader.without(3)).unwrap();
    let saved = salvage(&[directory.path().into()], Copies::MayBeOld).unwrap();
    assert_eq!(Backup::read(&saved.file).unwrap().keys(), 1);
}

const ID: NodeId = NodeId(1);
