//! The starts and crashes of nodes.

use super::World;
use crate::nodes::checker::Checked;
use crate::nodes::clock::TICK;
use crate::nodes::{Fault, Start};
use proofmark_vocabulary::Fault as Drawn;

/// The fields of an [`Event::CrashInStep`](crate::nodes::event::Event::CrashInStep) that waits for an input.
#[derive(Clone, Copy)]
pub(super) struct PendingCrash {
    pub(super) sent: Option<usize>,
    pub(super) random: u64,
}

impl World<'_> {
    /// Starts a node, but does not take its outputs.
    pub(super) fn start_node(&mut self, node: usize) {
        self.begin_input(node);
        let code = &self.test.code;
        let host = &mut self.hosts[node];
        let start = Start {
            id: node,
            nodes: self.cluster.servers,
            restarts: host.starts,
            seed: host.rng.u64(..),
            run_seed: self.seed,
            clock: host.clock.clone(),
        };
        host.starts += 1;
        if code.timer.is_some() && code.deadline.is_none() {
            // The ticks of different nodes are not aligned.
            host.next_timer = Some(host.clock.nanos() + TICK + host.rng.u64(..TICK));
        }
        self.cluster.nodes[node] = Some((code.start)(start, &mut *host.storage));
    }

    /// Starts a node again. Its connections return in events of their own.
    pub(super) fn restart(&mut self, node: usize) -> Checked {
        self.cluster.story.fault(Drawn::Restart, Some(node), || format!("node {node} restarts"));
        self.count(Fault::Restart);
        self.unreachable &= !self.links.select(|_, to| to == node);
        self.start_node(node);
        self.end_batch(node)?;

        // A new node takes its connections for granted, as it may at the start of the run.
        for peer in (0..self.cluster.size()).filter(|&peer| peer != node) {
            self.notify(node, peer, self.test.code.disconnected.as_deref())?;
        }
        Ok(())
    }

    pub(super) fn may_crash(&self, node: usize) -> bool {
        self.cluster.is_running(node) && self.test.may_crash.iter().all(|allows| allows(&self.cluster, node))
    }

    pub(super) fn may_stop(&self, node: usize) -> bool {
        let servers = self.cluster.servers;
        let (peers, limit) = if node < servers {
            (&self.hosts[..servers], self.test.max_stopped(servers))
        } else {
            (&self.hosts[servers..], self.test.clients - 1)
        };
        let stopped = peers.iter().filter(|host| host.is_stopped).count();
        (node < servers || self.test.states_failures())
            && stopped < limit
            && self.may_crash(node)
            && self.may_stay_down(node)
    }

    /// Returns whether a node stays down although the test no longer allows that.
    pub(crate) fn is_missed(&self, node: usize) -> bool {
        self.hosts[node].is_stopped && !self.may_stay_down(node)
    }

    /// Returns whether the messages to a node can be discarded, since it never returns or they may be lost anyway.
    pub(super) fn is_gone(&self, node: usize) -> bool {
        let may_return = || self.test.may_stay_down.is_some() && self.allows(Fault::Restart);
        self.hosts[node].is_stopped && (self.allows(Fault::Loss) || !may_return())
    }

    fn may_stay_down(&self, node: usize) -> bool {
        self.test.may_stay_down.as_ref().is_none_or(|allows| allows(&self.cluster, node))
    }

    pub(super) fn recall(&mut self, node: usize) -> Checked {
        self.hosts[node].is_stopped = false;
        self.cluster.story.result(|| format!("node {node} may no longer stay down"));
        self.restart(node)
    }

    pub(super) fn stop(&mut self, node: usize) -> Checked {
        self.hosts[node].is_stopped = true;
        self.counts.stops += 1;
        self.crash(node, 0, "crashes for good")
    }

    pub(super) fn crash_in_step(&mut self, node: usize, PendingCrash { sent, random }: PendingCrash) -> Checked {
        if !self.may_crash(node) {
            return self.end_batch(node);
        }
        let Some(sent) = sent else { return self.crash(node, random, "crashes before its outputs are taken") };

        self.close_batch(node);
        self.take_outputs(node)?;
        if !self.may_crash(node) {
            return self.send_outbox(node);
        }
        let predicate = if sent < self.outbox.len() {
            format!("crashes when it has sent {sent} of {} messages", self.outbox.len())
        } else {
            "crashes".to_owned()
        };
        self.outbox.truncate(sent);
        self.send_outbox(node)?;
        self.crash(node, random, &predicate)
    }

    pub(super) fn crash(&mut self, node: usize, random: u64, predicate: &str) -> Checked {
        let on_crash = &self.test.code.crash;
        self.cluster.story.fault(Drawn::Crash, Some(node), || match on_crash {
            Some(_) if random > 0 => format!("node {node} {predicate}, with the random number {random}"),
            _ => format!("node {node} {predicate}"),
        });

        if self.close_batch(node) {
            for checker in &mut self.checkers {
                checker.lose_outputs(&mut self.cluster, node);
            }
        }
        let host = &mut self.hosts[node];
        host.pending_crash = None;
        host.batch_left = 0;
        host.next_timer = None;
        let mut code = self.cluster.nodes[node].take().expect("the node is running");
        if let Some(on_crash) = on_crash {
            on_crash(&mut *code, &mut *host.storage, random);
        }
        self.crashed.push(code);

        self.cluster.leaders.retain(|&leader| leader != node);
        for checker in &mut self.checkers {
            checker.crash(node);
        }

        self.links.clear(self.links.link(node, node));
        self.unreachable |= self.links.select(|_, to| to == node);
        for peer in 0..self.cluster.size() {
            if self.has_connections() && peer != node && !self.is_broken(node, peer) {
                self.disconnect(node, peer)?;
            }
        }
        Ok(())
    }
}
