//! Large tests. Limits on memory apply to a whole process, so each test runs in its own.

use super::files::page_of;
use super::{STEPS, fails_with, violates};
use proofmark_check::memory;
use proofmark_test_support::reports::file_in;
use proofmark_test_support::with_address_space;
use proofmark_testing::nodes::{Network, Nodes};
use std::fs;
use std::mem::take;

#[test]
fn a_long_search_of_a_large_cluster_takes_little_memory() {
    with_memory_cap(100 << 20, || {
        let coverage = padded_log(10_000, true).sizes([11]).steps(10 * STEPS).assert_ok();
        assert!(coverage.steps >= 10 * STEPS, "{coverage}");
    });
}

#[test]
fn the_report_of_large_messages_is_small() {
    with_memory_cap(200 << 20, || {
        let report = violates(padded_log(100_000, false).sizes([3]).steps(STEPS), "no lost decision");
        assert!(report.contains("receives from 0: ([") && !report.contains("cut short"), "{report}");

        let saved = fs::read_to_string(file_in(&report)).unwrap();
        let sizes = [report.len(), saved.len(), page_of(&report).to_string().len()];
        assert!(sizes.iter().all(|&size| size < 100_000), "{sizes:?}");
    });
}

#[test]
fn messages_in_flight_count_against_the_memory_limit() {
    with_memory_cap(2 << 30, || reaches_memory_limit(flood().max_memory(300 << 20)));
}

/// The default follows from the limit on the address space.
#[test]
fn messages_in_flight_count_against_the_default_memory_limit() {
    with_memory_cap(2 << 30, || reaches_memory_limit(flood()));
}

#[track_caller]
fn reaches_memory_limit<N, S>(test: Nodes<N, S>) {
    let start = "The `Nodes` test is incomplete: it reached its `max_memory` of ";
    let report = fails_with(test.known_failure("incomplete"), start);
    assert!(report.contains("messages in flight") && !report.contains("saved as"), "{report}");
}

/// Returns nodes that answer each message with two. The 100,000 that a run may have in flight would take 100 GB.
fn flood() -> Nodes<Vec<(usize, Vec<u8>)>, ()> {
    let receive = |outbox: &mut Vec<_>, from: usize, message: Vec<u8>| {
        outbox.extend([(from, message.clone()), (from, message)]);
    };
    let test = Nodes::new(Network::Reliable, |_, ()| vec![(0, vec![7; 1 << 20])], take, receive);
    test.invariant("true", |_| true).threads(2)
}

struct Replica {
    id: usize,
    nodes: usize,
    log: Vec<u64>,
    outbox: Vec<(usize, Message)>,
}

/// A log, and further bytes.
type Message = (Vec<u64>, Vec<u8>);

/// Returns a log whose primary keeps sending it to the others, with this many further bytes in each message.
fn padded_log(padding: usize, ignores_older_logs: bool) -> Nodes<Replica, Vec<u64>> {
    Nodes::new(
        Network::Datagrams,
        |start, disk: &mut Vec<u64>| Replica {
            id: start.id,
            nodes: start.nodes,
            log: disk.clone(),
            outbox: Vec::new(),
        },
        |replica| take(&mut replica.outbox),
        move |replica, _, (log, _)| {
            if log.len() > replica.log.len() || !ignores_older_logs {
                replica.log = log;
            }
        },
    )
    .crash(|replica, disk, _| disk.clone_from(&replica.log))
    .tick(1, move |replica| {
        if replica.id == 0 {
            replica.outbox.extend((1..replica.nodes).map(|peer| (peer, (replica.log.clone(), vec![7; padding]))));
        }
    })
    .replicated_log(
        |replica, value| replica.log.extend((replica.id == 0).then_some(value)),
        |replica| replica.log.clone(),
    )
    .may_stay_down(|_, id| id != 0)
    .threads(2)
}

/// Runs a test in a process of its own, whose resident memory must stay below a cap. A wider limit on its address space
/// protects the machine.
fn with_memory_cap(cap: u64, test: fn()) {
    with_address_space(2_500_000, &[], || {
        test();
        assert!(memory::high_water() < cap, "the test has taken {} bytes", memory::high_water());
    });
}
