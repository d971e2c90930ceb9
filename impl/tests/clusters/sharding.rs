//! Whole nodes of a sharded service on Raft, at sizes for which the model has no room.

use super::virtual_time::Cluster;
use proofmark_core::{Core, Effects, Input, MemoryLog, NodeId, Output, Time};
use proofmark_impl::raft::{self, Membership, Raft};
use proofmark_impl::replicated::{Operation, Proposal, Response, Service, StateMachine};
use proofmark_impl::sharding::*;
use proofmark_ring_core::{Member, Ring};
use proofmark_test_support::{is_deep, leave_to_deep};
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;
use std::time::Duration;

/// A command appends zeros, and returns their total number. Appending none is a query.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
struct Zeros(Vec<u8>);

impl StateMachine for Zeros {
    type Command = usize;
    type Output = usize;

    fn apply(&mut self, count: &usize) -> usize {
        self.0.resize(self.0.len() + count, 0);
        self.0.len()
    }

    fn query(&self, count: &usize) -> Option<usize> {
        (*count == 0).then_some(self.0.len())
    }
}

type Node = proofmark_impl::sharding::Node<Raft<Proposal<Publish>>, Zeros>;

/// Five nodes and 16 arcs. Node 0 owns all at first. Nodes 0 to 2 vote, node 3 learns, and node 4 is no member.
struct Five {
    cluster: Cluster<Node>,
    last_id: u64,
}

impl Five {
    fn start(seed: u64) -> Self {
        let mut settings = Settings::default();
        (settings.batch_keys, settings.entry_bytes) = (NonZeroUsize::new(3).unwrap(), 10_000);
        (settings.patience, settings.handoffs) = (3, NonZeroUsize::new(2).unwrap());
        let config = |id| {
            let members =
                if id < 4 { Membership::new((0..3).map(NodeId), [NodeId(3)]) } else { Membership::new([], []) };
            let shard = Config { id: NodeId(id), first: view(&[0]), settings };
            NodeConfig { log: raft::Config::new(NodeId(id), members), shard }
        };
        let mut cluster = Cluster::start(seed, (0..5).map(config));
        cluster.run_for(5 * SECOND);
        Self { cluster, last_id: 0 }
    }

    fn submit(&mut self, node: u16, command: Command<usize>) -> u64 {
        self.last_id += 1;
        self.cluster.input(NodeId(node), Input::Request(Operation { id: self.last_id, command }));
        self.last_id
    }

    /// Returns the outcome of a command, or `None` if it is refused or given up.
    fn call(&mut self, node: u16, command: Command<usize>) -> Option<Outcome<usize>> {
        self.cluster.replies.clear();
        self.submit(node, command);
        for _ in 0..60_000 {
            match self.cluster.replies.pop() {
                Some((_, Response::Done { output, .. })) => return Some(output),
                Some(_) => return None,
                None => self.cluster.run_for(SECOND / 1_000),
            }
        }
        panic!("no answer");
    }

    fn call_leader(&mut self, command: &Command<usize>) -> Outcome<usize> {
        let up: Vec<_> = (0..3).filter(|&node| self.cluster.nodes[usize::from(node)].core.is_some()).collect();
        up.into_iter().find_map(|node| self.call(node, command.clone())).expect("a node leads")
    }

    fn publish(&mut self, number: u64, owners: &[u16]) -> Outcome<usize> {
        self.call_leader(&Command::Publish(Published { number, view: view(owners) }))
    }

    fn add(&mut self, node: u16, key: usize, count: usize) -> Option<Outcome<usize>> {
        self.call(node, Command::Apply(key.to_string().into(), count))
    }

    fn progress(&mut self, node: u16) -> Progress {
        match self.call(node, Command::Progress) {
            Some(Outcome::Progress(progress)) => *progress,
            other => panic!("{other:?}"),
        }
    }

    /// Replaces a node's records by its checkpoint. With the checkpoint's snapshot of the views, they must recover the
    /// same node.
    fn checkpoint(&mut self, node: NodeId) {
        let (host, mut effects) = (&mut self.cluster.nodes[node.index()], Effects::none());
        if let Some(core) = &mut host.core {
            let checkpoint = core.checkpoint(self.cluster.now, &mut effects);
            let is_snapshot = |record: &&_| matches!(record, NodePart::Log(raft::Record::Snapshot { .. }));
            host.disk.extend(checkpoint.iter().filter(is_snapshot).cloned());
            assert_eq!(Node::recover(&host.config, &checkpoint).0, Node::recover(&host.config, &host.disk).0);
            host.disk = checkpoint;
            self.cluster.carry_out(node, effects);
        }
    }
}

fn view(owners: &[u16]) -> View {
    let ring = Ring::new(owners.iter().map(|id| Member::new(id.to_string()))).unwrap();
    View::of_ring(16, &ring, |member| NodeId(member.name().parse().unwrap()))
}

fn sent<C: Core>(effects: Effects<C>) -> Vec<(NodeId, C::Message)> {
    let outputs = effects.release(&mut MemoryLog::new()).unwrap().into_iter();
    outputs
        .filter_map(|output| if let Output::Send { to, message } = output { Some((to, message)) } else { None })
        .collect()
}

fn rejected(text: &str) -> Outcome<usize> {
    Outcome::Rejected(text.to_owned())
}

/// Each answer to an addition is a new total of its key. In the end, a key has at least all answered additions, and at
/// most all that were made.
#[test]
fn nothing_is_lost_or_repeated_under_faults() {
    if !is_deep() {
        leave_to_deep(&["further seeds".to_owned()]);
    }
    for seed in 0..if is_deep() { 30 } else { 8 } {
        let (mut five, mut keys) = (Five::start(seed), BTreeMap::new());
        five.cluster.loss = 10;
        for _ in 0..3_000 {
            let random = &mut five.cluster.random;
            let (node, key, owners) = (random.u16(..4), random.usize(..100), random.u8(1..16));
            match random.u16(..1_000) {
                0..5 => five.cluster.crash(NodeId(node)),
                5..25 => five.cluster.restart(NodeId(node)),
                25..35 => five.checkpoint(NodeId(node)),
                35..55 if five.cluster.nodes[usize::from(node)].core.is_some() => {
                    let replies = std::mem::take(&mut five.cluster.replies);
                    let number = five.progress(node).newest.number + 1;
                    five.cluster.replies = replies;
                    let owners: Vec<_> = (0..4).filter(|id| owners >> id & 1 == 1).collect();
                    five.submit(node, Command::Publish(Published { number, view: view(&owners) }));
                }
                _ => drop(keys.insert(five.submit(node, Command::Apply(key.to_string().into(), 1)), key)),
            }
            five.cluster.run_for(SECOND / 100);
        }
        five.cluster.loss = 0;
        (0..4).for_each(|node| five.cluster.restart(NodeId(node)));
        five.cluster.run_for(60 * SECOND);
        let mut totals = vec![BTreeSet::new(); 100];
        for (_, reply) in std::mem::take(&mut five.cluster.replies) {
            if let Response::Done { id, output: Outcome::Applied(total) } = reply {
                assert!(totals[keys[&id]].insert(total), "seed {seed}: an addition was lost");
            }
        }
        assert!(totals.iter().map(BTreeSet::len).sum::<usize>() > 300, "seed {seed}");
        for (key, totals) in totals.iter().enumerate() {
            let possible = totals.last().copied().unwrap_or(0)..=keys.values().filter(|&&other| other == key).count();
            let found = five.add(3, key, 0);
            assert!(
                matches!(found, Some(Outcome::Applied(total)) if possible.contains(&total)),
                "seed {seed}: {found:?}"
            );
        }
        assert!(
            (0..4).map(|node| five.progress(node)).all(|end| end.is_settled && end.newest.number > 0),
            "seed {seed}"
        );
    }
}

#[test]
fn an_arc_is_served_while_it_waits_for_a_dead_receiver_and_a_later_view_ends_the_wait() {
    let mut five = Five::start(0);
    five.cluster.crash(NodeId(3));
    assert_eq!(five.publish(1, &[3]), Outcome::Done);
    five.cluster.run_for(10 * SECOND);
    assert!((0..50).all(|key| five.add(1, key, 1) == Some(Outcome::Applied(1))));
    five.cluster.restart(NodeId(2));
    assert!((0..50).all(|key| five.add(2, key, 0) == Some(Outcome::Applied(1))), "a restarted router finds the donor");
    five.cluster.run_for(5 * SECOND);
    assert_eq!(five.publish(2, &[2]), Outcome::Done);
    assert!((0..50).all(|key| five.add(1, key, 1) == Some(Outcome::Applied(2))));
    five.cluster.run_for(5 * SECOND);
    assert!(five.progress(0).is_settled, "the receiver may never return");
    five.cluster.restart(NodeId(0));
    five.cluster.restart(NodeId(3));
    five.cluster.run_for(5 * SECOND);
    let ends = [0, 1, 2, 3].map(|node| five.progress(node)).map(|end| (end.is_settled, end.keys));
    assert_eq!(ends, [(true, 0), (true, 0), (true, 50), (true, 0)]);
}

#[test]
fn a_node_joins_and_the_old_owner_is_shut_down() {
    let mut five = Five::start(0);
    assert!((0..50).all(|key| five.add(1, key, 7) == Some(Outcome::Applied(7))));
    assert_eq!(five.publish(1, &[4]), rejected("node 4 is not a member of the log; add it first"));
    let members = |voters: &[u16]| Command::SetMembers {
        voters: voters.iter().copied().map(NodeId).collect(),
        learners: [3, 4].map(NodeId).into(),
    };
    assert_eq!(five.call_leader(&members(&[1, 2])), rejected("node 0 owns arcs; publish a view without it"));
    assert_eq!(five.call_leader(&members(&[0, 1, 2])), Outcome::Done);
    five.cluster.run_for(SECOND);
    assert_eq!(five.publish(1, &[4]), Outcome::Done);
    five.cluster.run_for(5 * SECOND);
    assert!(five.progress(0).is_settled);
    // No refusal tells the router of node 1 where the keys are.
    five.cluster.crash(NodeId(0));
    let begun = five.cluster.now;
    assert!((0..50).all(|key| five.add(1, key, 0) == Some(Outcome::Applied(7))));
    assert!(five.cluster.now - begun < SECOND, "the router waits for the old owner once, not for each arc");
}

#[test]
fn a_node_that_was_removed_too_early_hands_its_keys_off_when_it_is_added_again() {
    let mut five = Five::start(0);
    assert_eq!(five.publish(1, &[3]), Outcome::Done);
    assert!((0..50).all(|key| five.add(1, key, 1) == Some(Outcome::Applied(1))));
    five.cluster.run_for(5 * SECOND);
    five.cluster.crash(NodeId(3));
    assert_eq!(five.publish(2, &[1]), Outcome::Done);
    for learners in [[].into(), [NodeId(3)].into()] {
        five.call_leader(&Command::SetMembers { voters: (0..3).map(NodeId).collect(), learners });
        five.cluster.run_for(5 * SECOND);
        five.cluster.restart(NodeId(3));
    }
    assert!((0..50).all(|key| five.add(2, key, 0) == Some(Outcome::Applied(1))));
}

#[test]
fn an_abort_is_repeated_after_a_restart() {
    let config = |id| Config { id: NodeId(id), first: View::new([NodeId(0)]), settings: Settings::default() };
    let mut cluster = Cluster::<Shard<Zeros>>::start(0, [0, 1].map(config));
    cluster.reaches = |from, _| from == NodeId(0);
    for (number, owner) in [(1, 1), (2, 0)] {
        for node in [0, 1].map(NodeId) {
            cluster.input(node, Input::Request(Published { number, view: View::new([NodeId(owner)]) }));
        }
    }
    cluster.run_for(SECOND);
    cluster.crash(NodeId(1));
    cluster.run_for(5 * SECOND);
    cluster.restart(NodeId(0));
    cluster.restart(NodeId(1));
    assert!(!cluster.core(1).is_settled());
    cluster.run_for(5 * SECOND);
    assert!(cluster.core(1).is_settled());
}

#[test]
fn a_copy_ends_at_its_limit_of_bytes() {
    let config = Config { id: NodeId(0), first: View::new([NodeId(0)]), settings: Settings::default() };
    let (mut shard, _) = Shard::<Zeros>::recover(&config, &[]);
    for key in 0..10 {
        let message = Message::Request { key: vec![key].into(), ticket: TICKET, view: 0, command: 100_000 };
        let _ = shard.step(Time::default(), Input::Receive { from: NodeId(2), message });
    }
    let sent = sent(shard.step(Time::default(), Input::Request(Published { number: 1, view: View::new([NodeId(1)]) })));
    assert!(matches!(&sent[..], [(_, Message::Copy { entries, .. })] if entries.len() == 3));
    let mut settings = Settings::default();
    settings.entry_bytes = 2 << 20;
    assert!(settings.validate().unwrap_err().to_string().contains("`entry_bytes` and `batch_bytes`"));
}

#[test]
fn a_router_stays_with_an_owner_that_refuses_and_takes_no_answer_from_before_its_restart() {
    let views = [0, 1].map(|owner| View::new([NodeId(owner)])).into();
    let config = RouterConfig { views, gone: [].into(), settings: Settings::default() };
    let (mut router, _) = Router::<Zeros>::recover(&config, &[TICKET.start]);
    let mut step = |input| sent(router.step(Time::default(), input));
    let receive = |message| Input::Receive { from: NodeId(0), message };
    step(Input::Request(Call::Apply("k".into(), Operation { id: 1, command: 0 })));
    step(receive(Message::Answer { key: "k".into(), ticket: TICKET, result: Ok(0) }));
    for _ in 0..100 {
        step(receive(Message::Refused { key: "k".into(), route: None }));
        assert!(matches!(step(Input::Fired(()))[..], [(NodeId(0), Message::Request { .. })]));
    }
}

#[test]
fn a_number_is_given_to_one_view() {
    let mut five = Five::start(0);
    let next = rejected("the next view must have the number 2");
    let outcomes = [(1, 1), (1, 1), (1, 2), (0, 2), (3, 2)].map(|(number, owner)| five.publish(number, &[owner]));
    assert_eq!(outcomes, [Outcome::Done, Outcome::Done, next.clone(), next.clone(), next]);
    let small = Command::Publish(Published { number: 2, view: View::new([NodeId(0)]) });
    assert_eq!(five.call_leader(&small), rejected("the view has 1 arcs, but the cluster has 16"));
}

#[test]
fn limits_refuse_without_an_effect() {
    let mut five = Five::start(0);
    assert_eq!(five.add(1, 0, 9_000), Some(Outcome::Applied(9_000)));
    assert_eq!(five.add(1, 0, 1_000), Some(rejected("the key's state or the answer would exceed the size limit")));
    assert_eq!(five.add(1, 0, 1), Some(Outcome::Applied(9_001)));
    assert!(Node::validate(&Command::Apply(vec![0; 4_097].into(), 1)).unwrap_err().contains("the limit is 4096"));
}

#[test]
fn an_answer_beyond_the_limit_is_refused() {
    let mut config = Config { id: NodeId(0), first: View::new([NodeId(0)]), settings: Settings::default() };
    config.settings.entry_bytes = 0;
    let (mut shard, _) = Shard::<Zeros>::recover(&config, &[]);
    let message = Message::Request { key: "k".into(), ticket: TICKET, view: 0, command: 0 };
    let sent = sent(shard.step(Time::default(), Input::Receive { from: NodeId(2), message }));
    assert!(matches!(sent[..], [(_, Message::Answer { result: Err(TooLarge), .. })]));
}

#[test]
fn a_command_for_a_dead_owner_ends_as_unknown() {
    let mut five = Five::start(0);
    five.cluster.crash(NodeId(0));
    assert_eq!(five.add(1, 0, 1), None);
    five.cluster.restart(NodeId(0));
    assert_eq!(five.add(1, 0, 1), Some(Outcome::Applied(1)));
}

#[test]
fn a_restart_ignores_a_changed_first_view() {
    let config = |owner| Config { id: NodeId(0), first: view(&[owner]), settings: Settings::default() };
    let (shard, _) = Shard::<Zeros>::recover(&config(0), &[]);
    assert_eq!(Shard::<Zeros>::recover(&config(1), &shard.checkpoint()).0, shard);
}

/// No input makes a shard panic. It recovers the same state from its records, compacted or not, and from its
/// checkpoint.
#[test]
fn any_input_is_taken() {
    let config = Config { id: NodeId(0), first: View::new([0, 1].map(NodeId)), settings: Settings::default() };
    for seed in 0..300 {
        let mut cluster = Cluster::<Shard<Zeros>>::start(seed, [config.clone()]);
        for _ in 0..200 {
            let (newest, random) = (cluster.core(0).newest(), &mut cluster.random.fork());
            let (key, view) = (Key::from(vec![random.u8(..4)]), random.u64(newest.saturating_sub(2)..newest + 2));
            let handoff = Handoff { arc: random.u16(..3), view };
            let span = random
                .bool()
                .then(|| Span { start: vec![0; random.usize(..2)].into(), end: random.bool().then(|| key.clone()) });
            let entries = cluster.core(0).arcs()[random.usize(..2)].entries.clone();
            let versions = entries.iter().map(|(key, entry)| (key.clone(), entry.version)).collect();
            let messages = [
                Message::Request { key, ticket: Ticket { start: 1, number: random.u64(..) }, view, command: 1 },
                Message::Copy { handoff, span: span.clone(), entries },
                Message::Receipt { handoff, span, versions },
                Message::Switch(handoff),
                Message::Installed(handoff),
                Message::Abort(handoff),
                Message::GaveUp(handoff),
            ];
            let owners = View::new((0..random.usize(1..3)).map(|_| NodeId(random.u16(..2))));
            let input = match random.u8(..10) {
                0 => Input::Request(Published { number: view, view: owners }),
                1 => Input::Fired(handoff.arc),
                _ => Input::Receive { from: NodeId(1), message: random.choice(messages).unwrap() },
            };
            cluster.input(NodeId(0), input);
        }
        let mut disk = cluster.nodes[0].disk.clone();
        Shard::compact(&mut disk);
        let recovered = [disk, cluster.core(0).checkpoint()].map(|records| Shard::recover(&config, &records).0);
        cluster.restart(NodeId(0));
        assert!(recovered.iter().all(|shard| shard == cluster.core(0)), "seed {seed}");
    }
}

#[test]
fn records_keep_their_bytes() {
    let config = Config { id: NodeId(5), first: View::new([NodeId(5)]), settings: Settings::default() };
    let (mut shard, _) = Shard::<Zeros>::recover(&config, &[]);
    let ticket = Ticket { start: 7, number: 8 };
    let message = Message::Request { key: "k".into(), ticket, view: 0, command: 2 };
    let _ = shard.step(Time::default(), Input::Receive { from: NodeId(6), message });
    let (view, role, entry) = ([0, 1, 5], [1, 0, 2, 0, 0, 0], [2, 0, 1, b'k', 1, 2, 0, 0, 1, 6, 7, 8, 0, 2]);
    assert_eq!(postcard::to_vec(&shard.checkpoint()).unwrap(), [&[3][..], &view, &role, &entry].concat());
}

/// Arcs are part of the stored data. The ring has golden vectors for the hash.
#[test]
fn keys_keep_their_arcs() {
    let (view, position) = (View::new([NodeId(0); 1_024]), proofmark_ring_core::hash(b"user:1"));
    assert_eq!(u64::from(view.arc_of(b"user:1")), position >> 54);
}

const TICKET: Ticket = Ticket { start: 1, number: 1 };
const SECOND: Duration = Duration::from_secs(1);
