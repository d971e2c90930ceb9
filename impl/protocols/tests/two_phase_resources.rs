//! The rules of the coordinator of resources that its model cannot express, and the cases that drivers rely on.

use proofmark_core::{Core, Effects, Input, MemoryLog, NodeId, Output, Time};
use proofmark_protocols::two_phase::resources::{Config, Message, Record, Request, ResourceCoordinator, Timer};
use proofmark_protocols::two_phase::{Decision, TransactionId};
use proptest::prelude::*;
use std::collections::BTreeSet;
use std::num::NonZeroUsize;

const COORDINATOR: NodeId = NodeId(0);
const ONE: NodeId = NodeId(1);
const TWO: NodeId = NodeId(2);
const COMMIT: Option<Decision> = Some(Decision::Commit);
const ABORT: Option<Decision> = Some(Decision::Abort);

/// A coordinator of two resources, with a window of two commits.
struct Host {
    core: ResourceCoordinator,
    log: MemoryLog<Record>,
}

/// The effects of a step.
#[derive(Debug, Default, PartialEq)]
struct Step {
    records: Vec<Record>,
    /// The calls that need not wait for the log.
    early: Vec<(NodeId, Message)>,
    /// The calls that wait for it.
    synced: Vec<(NodeId, Message)>,
    replies: Vec<Decision>,
}

impl Host {
    fn recover(records: &[Record]) -> Self {
        let mut config = Config::new(COORDINATOR, [ONE, TWO]);
        config.window = NonZeroUsize::new(2).unwrap();
        let (core, effects) = ResourceCoordinator::recover(&config, records);
        let mut host = Self { core, log: MemoryLog::new() };
        assert_eq!(host.carry_out(effects).synced, [(COORDINATOR, Message::Started)]);
        host
    }

    fn start(records: &[Record]) -> Self {
        let mut host = Self::recover(records);
        assert_eq!(host.receive(COORDINATOR, Message::Started).early, to_both(&Message::List));
        host
    }

    fn step(&mut self, input: Input<ResourceCoordinator>) -> Step {
        let effects = self.core.step(Time::default(), input);
        self.carry_out(effects)
    }

    fn carry_out(&mut self, mut effects: Effects<ResourceCoordinator>) -> Step {
        let mut step = Step { records: effects.records().to_vec(), ..Step::default() };
        let early = effects.take_early();
        for (outputs, calls) in [(early, &mut step.early), (effects.release(&mut self.log).unwrap(), &mut step.synced)]
        {
            for output in outputs {
                match output {
                    Output::Send { to, message } => calls.push((to, message)),
                    Output::Reply(reply) => step.replies.push(reply.decision),
                    Output::Arm { .. } | Output::Disarm(_) => {}
                }
            }
        }
        step
    }

    fn receive(&mut self, from: NodeId, message: Message) -> Step {
        self.step(Input::Receive { from, message })
    }

    fn request(&mut self, resources: &[NodeId]) -> Step {
        self.step(Input::Request(Request::new(7, resources.iter().copied())))
    }

    /// Commits the next transaction, and returns the step that decides it.
    fn commit(&mut self, transaction: TransactionId) -> Step {
        self.request(&[ONE, TWO]);
        self.receive(ONE, Message::Yes { transaction });
        self.receive(TWO, Message::Yes { transaction })
    }

    /// Commits the next transaction, which both resources acknowledge.
    fn finish(&mut self, transaction: TransactionId) {
        self.commit(transaction);
        for resource in [ONE, TWO] {
            self.receive(resource, Message::Committed { transaction });
        }
    }

    fn abort(&mut self, transaction: TransactionId) {
        self.request(&[ONE, TWO]);
        self.receive(ONE, Message::No { transaction });
    }

    /// Returns what the first resource is told when it lists each of the first `count` transactions.
    fn outcomes(&mut self, count: u64) -> Vec<Option<Decision>> {
        let outcome = |transaction| {
            let step = self.receive(ONE, listed(&[transaction]));
            let calls: Vec<_> = step.early.into_iter().chain(step.synced).map(|(_, call)| call).collect();
            let outcome = match [Message::Commit { transaction }, Message::Abort { transaction }]
                .map(|call| calls.contains(&call))
            {
                [true, false] => Some(Decision::Commit),
                [false, true] => Some(Decision::Abort),
                [false, false] => None,
                [true, true] => panic!("{transaction} has two outcomes"),
            };
            assert_eq!(self.core.is_unknown(transaction), outcome.is_none());
            outcome
        };
        (0..count).map(id).map(outcome).collect()
    }

    fn in_doubt(&self) -> Vec<(TransactionId, bool, Vec<NodeId>)> {
        self.core.in_doubt().map(|open| (open.transaction, open.is_committed, open.waits_for)).collect()
    }
}

fn id(number: u64) -> TransactionId {
    TransactionId { coordinator: COORDINATOR, incarnation: 1, number }
}

fn to_both(message: &Message) -> [(NodeId, Message); 2] {
    [ONE, TWO].map(|to| (to, message.clone()))
}

fn listed(transactions: &[TransactionId]) -> Message {
    Message::Listed { transactions: transactions.to_vec() }
}

#[test]
fn only_a_commit_waits_for_the_log() {
    let mut host = Host::start(&[]);
    let transaction = id(0);
    let early = to_both(&Message::Prepare { transaction, ticket: 7 }).into();
    assert_eq!(host.request(&[ONE, TWO]), Step { early, ..Step::default() });
    assert_eq!(host.receive(ONE, Message::Yes { transaction }), Step::default());

    let committed = Step {
        records: vec![Record::Committed { transaction, participants: vec![ONE, TWO] }],
        early: Vec::new(),
        synced: to_both(&Message::Commit { transaction }).into(),
        replies: vec![Decision::Commit],
    };
    assert_eq!(host.receive(TWO, Message::Yes { transaction }), committed);
}

#[test]
fn the_end_of_a_commit_is_written_with_the_next_commit() {
    let mut host = Host::start(&[]);
    host.commit(id(0));
    for resource in [ONE, TWO] {
        assert_eq!(host.receive(resource, Message::Committed { transaction: id(0) }), Step::default());
    }
    let next = Record::Committed { transaction: id(1), participants: vec![ONE, TWO] };
    assert_eq!(host.commit(id(1)).records, [Record::Ended { transaction: id(0) }, next]);
}

#[test]
fn a_resource_that_may_have_prepared_is_told_to_abort() {
    let transaction = id(0);
    for (input, told) in [
        (Input::Receive { from: ONE, message: Message::No { transaction } }, [TWO].as_slice()),
        (Input::Receive { from: ONE, message: Message::Unknown { transaction } }, &[ONE, TWO]),
        (Input::Fired(Timer::Votes(transaction)), &[ONE, TWO]),
    ] {
        let mut host = Host::start(&[]);
        host.request(&[ONE, TWO]);
        let early = told.iter().map(|&to| (to, Message::Abort { transaction })).collect();
        assert_eq!(host.step(input), Step { early, replies: vec![Decision::Abort], ..Step::default() });
        // The abort has overtaken this prepare.
        assert_eq!(host.receive(TWO, Message::Yes { transaction }).early, [(TWO, Message::Abort { transaction })]);
    }
}

#[test]
fn a_resource_that_takes_no_part_has_no_vote() {
    let mut host = Host::start(&[]);
    host.request(&[ONE]);
    let transaction = id(0);
    for vote in [Message::Yes { transaction }, Message::No { transaction }, Message::Unknown { transaction }] {
        assert_eq!(host.receive(TWO, vote), Step::default());
    }
    assert_eq!(host.in_doubt(), [(transaction, false, vec![ONE])]);
}

#[test]
fn some_requests_are_answered_without_a_call() {
    let only = |decision| Step { replies: vec![decision], ..Step::default() };
    assert_eq!(Host::recover(&[]).request(&[ONE]), only(Decision::Abort));
    assert_eq!(Host::start(&[]).request(&[ONE, NodeId(3)]), only(Decision::Abort));
    assert_eq!(Host::start(&[]).request(&[]), only(Decision::Commit));
}

#[test]
fn a_listed_transaction_is_committed_aborted_or_left() {
    let mut host = Host::start(&[]);
    host.commit(id(0));
    host.request(&[ONE, TWO]);
    let mut host = Host::start(host.log.durable());
    host.request(&[ONE, TWO]);
    let undecided = TransactionId { incarnation: 2, ..id(0) };
    let foreign = TransactionId { coordinator: NodeId(9), ..id(1) };

    let resolved = host.receive(ONE, listed(&[id(0), id(1), undecided, foreign]));
    assert_eq!(resolved.synced, [(ONE, Message::Commit { transaction: id(0) })]);
    assert_eq!(resolved.early, [(ONE, Message::Abort { transaction: id(1) })]);
    assert_eq!(host.in_doubt(), [(id(0), true, vec![ONE, TWO]), (undecided, false, vec![ONE, TWO])]);
}

#[test]
fn commits_are_sent_again_in_a_window_that_moves_on() {
    let mut host = Host::start(&[]);
    for number in 0..6 {
        host.commit(id(number));
    }
    let commits = |numbers: &[u64]| -> Vec<_> {
        numbers.iter().map(|&n| (ONE, Message::Commit { transaction: id(n) })).collect()
    };
    assert_eq!(
        host.step(Input::Fired(Timer::Poll(ONE))),
        Step { early: vec![(ONE, Message::List)], ..Step::default() }
    );
    assert_eq!(host.receive(ONE, listed(&[])).synced, commits(&[0, 1]));
    // Both fail, which must not keep the others waiting.
    assert_eq!(host.receive(ONE, listed(&[])).synced, commits(&[2, 3]));
    for (acknowledged, next) in [(2, [4].as_slice()), (3, &[5]), (4, &[]), (5, &[])] {
        assert_eq!(host.receive(ONE, Message::Committed { transaction: id(acknowledged) }).synced, commits(next));
    }
    assert_eq!(host.receive(ONE, listed(&[])).synced, commits(&[0, 1]));
}

#[test]
fn a_commit_waits_for_a_resource_that_is_no_longer_configured() {
    let removed = NodeId(3);
    let commit = Record::Committed { transaction: id(0), participants: vec![ONE, removed] };
    let mut host = Host::start(&[Record::Started { incarnation: 1 }, commit]);
    host.receive(ONE, Message::Committed { transaction: id(0) });
    assert_eq!(Host::start(&host.core.checkpoint()).in_doubt(), [(id(0), true, vec![removed])]);
}

#[test]
fn a_finished_transaction_that_is_listed_gets_its_outcome_again() {
    let mut host = Host::start(&[]);
    host.finish(id(0));
    host.abort(id(1));
    host.finish(id(2));
    assert_eq!(host.outcomes(3), [COMMIT, ABORT, COMMIT]);
    for records in [host.log.durable(), &host.core.checkpoint()] {
        assert_eq!(Host::start(records).outcomes(4), [COMMIT, ABORT, COMMIT, ABORT]);
    }
}

#[test]
fn a_forgotten_outcome_is_unknown_but_an_unacknowledged_commit_is_never_forgotten() {
    let mut host = Host::start(&[]);
    host.abort(id(0));
    host.commit(id(1));
    host.finish(id(2));
    host.abort(id(3));
    host.finish(id(4));
    host.core.forget_oldest(2);
    assert_eq!(host.outcomes(5), [ABORT, COMMIT, COMMIT, ABORT, COMMIT]);

    host.core.forget_oldest(1);
    assert_eq!(host.outcomes(5), [None, COMMIT, None, ABORT, COMMIT]);
    assert_eq!(Host::start(&host.core.checkpoint()).outcomes(5), [None, COMMIT, None, ABORT, COMMIT]);
}

/// The second transaction may commit after the third, so a gap in a backup proves as little as its end does.
#[test]
fn a_doubted_log_proves_only_the_commits_of_earlier_runs() {
    let mut original = Host::start(&[]);
    original.finish(id(0));
    original.request(&[ONE, TWO]);
    original.finish(id(2));

    let mut copy = Host::start(&original.core.checkpoint());
    let effects = copy.core.doubt_earlier_runs();
    let before = TransactionId { incarnation: 2, ..id(0) };
    assert_eq!(copy.carry_out(effects).records, [Record::Incomplete { before }]);
    assert_eq!(copy.core.doubt_earlier_runs().writes(), 0);
    assert_eq!(copy.outcomes(4), [COMMIT, None, COMMIT, None]);

    let mut restarted = Host::start(&copy.core.checkpoint());
    assert_eq!(restarted.outcomes(4), [COMMIT, None, COMMIT, None]);
    assert_eq!(restarted.receive(ONE, listed(&[before])).early, [(ONE, Message::Abort { transaction: before })]);
}

fn any_input() -> impl Strategy<Value = Input<ResourceCoordinator>> {
    (0..12_u8, 1..3_u16, 0..4_u64).prop_map(|(kind, from, number)| {
        let (from, transaction) = (NodeId(from), id(number));
        let message = match kind {
            0 => return Input::Request(Request::new(number, [from])),
            1 => return Input::Request(Request::new(number, [ONE, TWO])),
            2 => return Input::Fired(Timer::Votes(transaction)),
            3 => Message::No { transaction },
            4 => listed(&[transaction]),
            5 => Message::Commit { transaction },
            6 | 7 => Message::Committed { transaction },
            _ => Message::Yes { transaction },
        };
        Input::Receive { from, message }
    })
}

proptest! {
    /// The model's messages are a set, so the links would not notice a prepare that is sent twice.
    #[test]
    fn no_input_repeats_a_prepare_or_changes_what_a_compacted_log_recovers(
        inputs in prop::collection::vec(any_input(), 0..60),
    ) {
        let mut host = Host::start(&[]);
        let mut prepares = Vec::new();
        for input in inputs {
            let step = host.step(input);
            let calls = step.early.into_iter().chain(step.synced);
            for call in calls.filter(|call| matches!(call.1, Message::Prepare { .. })) {
                prop_assert!(!prepares.contains(&call));
                prepares.push(call);
            }
        }
        let mut compacted = host.log.durable().to_vec();
        ResourceCoordinator::compact(&mut compacted);
        let recovered = Host::start(&compacted);
        let others = compacted.iter().filter(|record| !matches!(record, Record::Commits { .. }));
        prop_assert_eq!(others.count(), 1 + recovered.in_doubt().len());
        prop_assert_eq!(recovered.core, Host::start(host.log.durable()).core);
    }

    #[test]
    fn commits_in_any_order_become_the_fewest_ranges(numbers in prop::collection::vec(0..24_u64, 0..30)) {
        let mut records = vec![Record::Started { incarnation: 1 }];
        for transaction in numbers.iter().copied().map(id) {
            records.extend([Record::Committed { transaction, participants: vec![ONE] }, Record::Ended { transaction }]);
        }
        ResourceCoordinator::compact(&mut records);

        let committed = BTreeSet::from_iter(numbers);
        let ranges = committed.iter().filter(|&number| !committed.contains(&(number + 1))).count();
        prop_assert_eq!(records.len(), 1 + ranges);
        let expected: Vec<_> = (0..25).map(|n| if committed.contains(&n) { COMMIT } else { ABORT }).collect();
        prop_assert_eq!(Host::start(&records).outcomes(25), expected);
    }
}
