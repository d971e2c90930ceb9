//! A log whose primary sends its backup one missing entry at a time.

use super::{is_vacuous, passes, violates};
use proofmark_test_support::reports::file_in;
use proofmark_testing::nodes::{Fault, Network, Nodes};
use std::mem::take;

#[test]
fn a_backlog_may_take_any_time() {
    // A backup needs more than 200 ticks for these entries.
    let backlog = |node: &mut Node, _| {
        if let (0, &[only]) = (node.id, &node.log[..]) {
            node.log.resize(250, only);
        }
    };
    passes(replicas(true).call("repeat the first entry", backlog));
}

#[test]
fn a_backup_must_catch_up_without_a_further_proposal() {
    let report = violates(replicas(false), "catching up");
    assert!(report.lines().next().unwrap().ends_with("after the last request"), "{report}");
    assert!(report.contains(OPT_OUT), "{report}");
    passes(replicas(false).needs_requests_to_catch_up());
    is_vacuous(
        replicas(false).needs_requests_to_catch_up().pin_file(file_in(&report)),
        "`catches_up_without_requests`",
    );
}

#[test]
fn a_test_that_states_the_rule_is_not_told_to_drop_it() {
    let report = violates(replicas(false).catches_up_without_requests(), "catching up");
    assert!(!report.contains(OPT_OUT), "{report}");
    passes(replicas(true).catches_up_without_requests());
}

fn replicas(repairs_at_tick: bool) -> Nodes<Node, ()> {
    let propose = |node: &mut Node, value| {
        if node.id == 0 {
            node.log.push(value);
            node.send_next_entry();
        }
    };
    let receive = |node: &mut Node, _, message| match message {
        Message::Entry { position, value } => {
            if position == node.log.len() {
                node.log.push(value);
            }
            node.outbox.push((0, Message::Length(node.log.len())));
        }
        Message::Length(length) => node.acknowledged = node.acknowledged.max(length),
    };
    let tick = move |node: &mut Node| {
        if repairs_at_tick && node.id == 0 {
            node.send_next_entry();
        }
    };

    Nodes::new(
        Network::Datagrams,
        |start, ()| Node { id: start.id, ..Node::default() },
        |node| take(&mut node.outbox),
        receive,
    )
    .sizes([2])
    .without([Fault::Restart])
    .tick(1, tick)
    .replicated_log(propose, |node| node.log.clone())
}

#[derive(Clone, Debug)]
enum Message {
    Entry { position: usize, value: u64 },
    Length(usize),
}

#[derive(Default)]
struct Node {
    id: usize,
    log: Vec<u64>,
    /// The length of the backup's log, as far as the primary knows.
    acknowledged: usize,
    outbox: Vec<(usize, Message)>,
}

impl Node {
    fn send_next_entry(&mut self) {
        if let Some(&value) = self.log.get(self.acknowledged) {
            self.outbox.push((1, Message::Entry { position: self.acknowledged, value }));
        }
    }
}

const OPT_OUT: &str = "add `.needs_requests_to_catch_up()`";
