//! A server that grants leases to its clients.

use super::{fails_with, is_vacuous, passes, violates};
use proofmark_test_support::reports::file_in;
use proofmark_testing::nodes::{Clock, Fault, LockState, Network, Nodes, Start};
use std::mem::take;
use std::time::Duration;

#[test]
fn a_lease_tolerates_only_the_drift_that_its_margin_covers() {
    passes(lease(None).tolerated_failures(|_| 0));
    violates(lease(None).max_drift(1.0), "mutual exclusion");
}

#[test]
fn a_paused_holder_misses_the_end_of_its_lease() {
    violates(lease(Some(Bug::TrustsItsTimer)), "mutual exclusion");
    passes(lease(Some(Bug::TrustsItsTimer)).without([Fault::Pause]));
}

#[test]
fn a_lease_counts_from_its_request() {
    let report = violates(lease(Some(Bug::CountsFromGrant)), "mutual exclusion");
    assert!(!report.contains("start at"), "{report}");
}

#[test]
fn a_lease_must_not_compare_two_clocks() {
    // A client whose clock is ahead never holds its lease, which breaks `progress`.
    let report = violates(comparing_clocks().known_failure("`progress`"), "mutual exclusion");
    assert!(report.contains("the clocks of the nodes start at "), "{report}");
    assert!(report.contains("add `.max_offset(DURATION)`"), "{report}");

    let file = file_in(&report);
    assert!(violates(comparing_clocks().pin_file(&file), "mutual exclusion").contains("pinned in"));
    is_vacuous(comparing_clocks().max_offset(MARGIN).pin_file(file), "needs a `max_offset` of");
}

/// No option is needed for that, also if the server adds an offset of its own to its clock.
#[test]
fn by_default_a_lease_that_compares_two_clocks_has_two_holders() {
    for offset in [Duration::ZERO, Duration::from_secs(3_600)] {
        let test = |bug| with_offset(bug, offset).without([Fault::Restart]).max_drift(0.0001);
        // The seed decides whether the failure of `progress` comes first.
        fails_with(test(Some(Bug::CountsOnServerClock)), "The nodes violate ");
        violates(test(Some(Bug::CountsOnServerClock)).known_failure("`progress`"), "mutual exclusion");
        passes(test(None));
    }
}

#[test]
fn a_stored_pin_keeps_the_offsets_of_its_clocks() {
    // Never edit this file: it stands for the pins that users have stored.
    let file = "../../tests/data/node-pins/87267415/compared-clocks.json";
    let report = violates(comparing_clocks().pin_file(file), "mutual exclusion");
    assert!(report.ends_with(&format!("pinned in: {file}")), "{report}");
    passes(lease(None).pin_file(file));
}

#[test]
fn a_lease_tolerates_only_the_offset_that_its_margin_covers() {
    passes(comparing_clocks().max_offset(MARGIN));
    violates(comparing_clocks().max_offset(MARGIN * 2), "mutual exclusion");
}

#[test]
fn a_lock_with_one_client_is_vacuous() {
    is_vacuous(lease(None).clients(1), "only one node asks for the lock");
}

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    TrustsItsTimer,
    CountsFromGrant,
    CountsOnServerClock,
}

/// The clocks run at the same rate, so only their offsets can do harm.
fn comparing_clocks() -> Nodes<Node, u64> {
    lease(Some(Bug::CountsOnServerClock)).max_drift(0.0)
}

fn lease(bug: Option<Bug>) -> Nodes<Node, u64> {
    with_offset(bug, Duration::ZERO)
}

/// The storage has the server's latest token. The server adds the offset to the times that it sends.
fn with_offset(bug: Option<Bug>, offset: Duration) -> Nodes<Node, u64> {
    let start = move |start: Start, token: &mut u64| {
        // The server may have granted a lease just before its crash.
        let end = if start.id == 0 && start.restarts > 0 { Some(start.clock.now() + LEASE + MARGIN) } else { None };
        Node { clock: start.clock, offset, bug, token: *token, end, outbox: Vec::new() }
    };
    Nodes::new(Network::Datagrams, start, |node| take(&mut node.outbox), Node::receive)
        .sizes([1])
        .clients(2)
        .max_drift(0.1)
        .crash(|node, token, _| *token = node.token)
        .deadline(LEASE + MARGIN, |node| node.end, |node| node.end = None)
        .lock(
            |node, _| node.outbox.push((0, Message::Ask(node.clock.now()))),
            |node| node.end = None,
            |node| node.state(),
        )
}

#[derive(Clone, Copy, Debug)]
enum Message {
    Ask(Duration),
    Grant { since: Duration, token: u64 },
}

struct Node {
    clock: Clock,
    offset: Duration,
    bug: Option<Bug>,
    token: u64,
    /// The end of the lease that it has granted, or holds.
    end: Option<Duration>,
    outbox: Vec<(usize, Message)>,
}

impl Node {
    fn receive(&mut self, from: usize, message: Message) {
        let now = self.clock.now();
        match message {
            Message::Ask(since) if self.end.is_none() => {
                let since = if self.bug == Some(Bug::CountsOnServerClock) { now + self.offset } else { since };
                self.token += 1;
                self.end = Some(now + LEASE + MARGIN);
                self.outbox.push((from, Message::Grant { since, token: self.token }));
            }
            Message::Grant { since, token } if now < since + LEASE => {
                self.token = token;
                self.end = Some(since + LEASE);
                if self.bug == Some(Bug::CountsFromGrant) {
                    self.end = Some(now + LEASE);
                }
            }
            _ => {}
        }
    }

    fn state(&self) -> LockState {
        match self.end {
            Some(end) if self.clock.now() < end || self.bug == Some(Bug::TrustsItsTimer) => {
                LockState::Exclusive(Some(self.token))
            }
            _ => LockState::Idle,
        }
    }
}

const LEASE: Duration = Duration::from_secs(10);
const MARGIN: Duration = Duration::from_millis(1_001);
