//! A phase of a run: a partition, the nodes whose time passes, and the moment at which it ends.

use super::plan::{Plan, Rates, happens, pick};
use crate::nodes::checker::{Purpose, Signal};
use crate::nodes::links::LinkSet;
use crate::nodes::world::World;
use fastrand::Rng;

pub(super) struct Phase {
    /// The links on which messages arrive.
    pub(super) open: LinkSet,
    /// The links on which they arrive only when no other message can.
    pub(super) slow: LinkSet,
    /// The nodes whose time passes. The first one's passes fastest, so it is likely to win an election.
    pub(super) active: Vec<usize>,
    pub(super) max_steps: usize,
    /// The signal that ends the phase, and the number of steps that follow it.
    pub(super) last_signal: Option<Signal>,
    pub(super) steps_after_signal: usize,
}

impl Phase {
    /// `focus` is the node that has most recently done something important, and is likely to be cut off.
    pub(super) fn draw(rng: &mut Rng, plan: &Plan, world: &World<'_>, focus: usize) -> Self {
        let rates = &plan.rates;
        let size = world.cluster.size();
        let mut active: Vec<_> = (0..size).collect();
        rng.shuffle(&mut active);

        let open = if !happens(rng, rates.partition) {
            LinkSet::MAX
        } else if happens(rng, rates.bare_quorum) {
            let quorum = draw_quorum(rng, rates, world, focus);
            let open = world.links.select(|from, to| quorum.contains(&from) == quorum.contains(&to));
            if happens(rng, 750) {
                active = quorum;
            }
            open
        } else {
            draw_uneven_partition(rng, world, focus)
        };

        let slow_node = if happens(rng, rates.slow_node) { Some(focus) } else { None };
        let has_slow_disk = |node| plan.has_slow_disks && (node == active[0] || node == focus);
        let slow = world.links.select(|from, to| Some(to) == slow_node || (from == to && has_slow_disk(to)));

        let election = if world.test.has(Purpose::Leaders) { Signal::Election } else { Signal::Broadcast };
        let signals = [
            election,
            election,
            election,
            Signal::Decision,
            Signal::Decision,
            Signal::Decision,
            Signal::Promise,
            Signal::Broadcast,
        ];
        let last_signal = if happens(rng, rates.end_at_signal) { Some(pick(rng, &signals)) } else { None };
        let steps_per_node = if last_signal.is_some() { 10 * plan.stretch } else { pick(rng, &[3, 10, 30]) };
        Self {
            open,
            slow,
            active,
            max_steps: rng.usize(steps_per_node * size / 2..=steps_per_node * size * 3 / 2),
            last_signal,
            steps_after_signal: if happens(rng, 600) { 0 } else { rng.usize(..3 * size) },
        }
    }
}

/// Returns a majority of the servers in random order, with some of the clients.
fn draw_quorum(rng: &mut Rng, rates: &Rates, world: &World<'_>, focus: usize) -> Vec<usize> {
    let servers = world.cluster.servers;
    let excluded = if servers > 1 && happens(rng, rates.exclude_focus) { Some(focus) } else { None };

    let mut side: Vec<_> = (0..servers).filter(|&node| Some(node) != excluded).collect();
    rng.shuffle(&mut side);
    side.truncate(servers / 2 + 1);
    for client in servers..world.cluster.size() {
        if Some(client) != excluded && happens(rng, 750) {
            side.push(client);
        }
    }
    side
}

fn draw_uneven_partition(rng: &mut Rng, world: &World<'_>, focus: usize) -> LinkSet {
    let links = &world.links;
    let node = if rng.bool() { focus } else { rng.usize(..world.cluster.size()) };
    let coins = rng.u128(..);
    let coin = |index: usize| coins >> index & 1 == 1;
    match rng.u32(..8) {
        // One node is cut off, cannot send, or cannot receive.
        0 | 1 => links.select(|from, to| (from == node) == (to == node)),
        2 => links.select(|from, to| from != node || from == to),
        3 => links.select(|from, to| to != node || from == to),
        // Two sides of any size, without or with a node that reaches both.
        4 => links.select(|from, to| coin(from) == coin(to)),
        5 => links.select(|from, to| coin(from) == coin(to) || from == node || to == node),
        // A node's messages to itself wait, which may stand for a slow disk.
        6 => links.select(|from, to| from != node || (to != node && (coin(node) || coin(to)))),
        _ => coins | rng.u128(..),
    }
}
