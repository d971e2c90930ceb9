//! Membership by heartbeats, under a rule of the user's own.

use super::{passes, violates};
use proofmark_testing::nodes::{Network, Nodes};
use std::mem::take;

#[test]
fn the_views_become_accurate() {
    passes(heartbeats(PERIOD + 1));
}

#[test]
fn a_failed_node_must_leave_the_views() {
    violates(heartbeats(u64::MAX).sizes([2]), "accurate views");
}

#[test]
fn the_views_must_not_flap() {
    violates(heartbeats(PERIOD).sizes([2]), "accurate views");
}

struct Member {
    id: usize,
    ticks: u64,
    /// The tick of each node's latest heartbeat.
    heard: Vec<u64>,
    outbox: Vec<(usize, ())>,
}

/// Returns members that suspect a peer after this many ticks of silence.
fn heartbeats(timeout: u64) -> Nodes<Member, ()> {
    Nodes::new(
        Network::Datagrams,
        |start, ()| Member { id: start.id, ticks: 0, heard: vec![0; start.nodes], outbox: Vec::new() },
        |member| take(&mut member.outbox),
        |member, from, ()| member.heard[from] = member.ticks,
    )
    .tick(PERIOD + 1, |member| {
        member.ticks += 1;
        member.heard[member.id] = member.ticks;
        if member.ticks.is_multiple_of(PERIOD) {
            member.outbox.extend((0..member.heard.len()).filter(|&to| to != member.id).map(|to| (to, ())));
        }
    })
    .tolerated_failures(|nodes| nodes - 1)
    .eventually("accurate views", move |nodes| {
        nodes.iter().flatten().all(|member| {
            let view = member.heard.iter().map(|heard| member.ticks - heard < timeout);
            view.eq(nodes.iter().map(Option::is_some))
        })
    })
}

const PERIOD: u64 = 2;
