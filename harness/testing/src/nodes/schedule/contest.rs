//! Chooses the events of a contest: a short run in which nodes compete for the only decision.
//!
//! An ordinary run spreads that decision in its first phases, and little can go wrong once all nodes know it. In a
//! contest, each phase is an attempt by a node that does not know it, and often ends when that node has heard from a
//! quorum. The nodes that know the decision tend to be cut off, so the others must find it in their votes. The run ends
//! when all know it.
//!
//! Some runs stay ordinary, since a node that knows the decision may still lose or replace it.

use super::Scheduler;
use super::phase::Phase;
use super::plan::{Plan, pick};
use crate::nodes::checker::{Checked, Signal};
use crate::nodes::event::Event;
use crate::nodes::links::LinkSet;
use fastrand::Rng;

impl Scheduler<'_, '_> {
    /// Runs the attempts of `plan`, and then the phases of `next` while nothing is decided.
    pub(super) fn run_contest(&mut self, plan: &Plan, next: &Plan) -> Checked {
        for &seed in &plan.phases {
            self.rng = Rng::with_seed(seed);
            let phase = self.draw_attempt();
            self.change_partition(phase.open)?;
            // A restart may make nodes forget the decision, and then the contest continues.
            self.strike_focus()?;
            if self.is_settled() {
                return Ok(());
            }

            if self.happens(self.rates.rivals) {
                let rival = self.any_node();
                self.begin_attempt(rival)?;
            }
            // Otherwise the messages of earlier attempts get the first turn.
            if self.happens(800) {
                self.begin_attempt(phase.active[0])?;
            }
            self.take_steps(phase)?;
        }

        // Some protocols need more nodes or more steps for a decision than an attempt has.
        self.rates = next.rates;
        for &seed in &next.phases {
            if self.world.cluster.decisions == 0 {
                self.run_phase(next, seed)?;
            }
        }
        Ok(())
    }

    /// Returns the number of nodes that know the decision.
    pub(super) fn informed(&self) -> usize {
        (0..self.world.cluster.size()).filter(|&node| self.is_informed(node)).count()
    }

    /// Draws a phase for a bare majority and some clients, with as few nodes as possible that know the decision.
    fn draw_attempt(&mut self) -> Phase {
        let servers = self.world.cluster.servers;
        let size = self.world.cluster.size();
        let mut majority: Vec<_> = (0..servers).collect();
        self.rng.shuffle(&mut majority);
        majority.sort_by_key(|&node| self.is_informed(node));
        majority.truncate(servers / 2 + 1);

        let mut clients: Vec<_> = (servers..size).filter(|&node| !self.is_informed(node)).collect();
        self.rng.shuffle(&mut clients);
        clients.truncate(self.rng.usize(1..=size));
        let active = [clients, majority].concat();

        // Before the decision, delays alone can let the attempts overlap.
        let open = if self.world.cluster.decisions > 0 || self.happens(self.rates.partition) {
            self.world.links.select(|from, to| active.contains(&from) == active.contains(&to))
        } else {
            LinkSet::MAX
        };
        let is_cut_short = self.happens(self.rates.end_at_signal);
        Phase {
            open,
            slow: 0,
            active,
            max_steps: pick(&mut self.rng, &[1, 10, 10]) * size,
            last_signal: is_cut_short.then_some(Signal::Broadcast),
            steps_after_signal: self.rng.usize(..size),
        }
    }

    /// Makes a request at a node, and lets it time out unless it sends a message at once.
    fn begin_attempt(&mut self, node: usize) -> Checked {
        let sent = self.world.counts.messages;
        self.request(false, Some(node))?;
        if self.world.counts.messages == sent { self.world.take(Event::Timeout(node)) } else { Ok(()) }
    }

    /// Returns whether all running nodes that get requests know the decision.
    fn is_settled(&self) -> bool {
        let cluster = &self.world.cluster;
        cluster.decisions > 0 && cluster.requesters().all(|node| self.is_informed(node) || !cluster.is_running(node))
    }

    fn is_informed(&self, node: usize) -> bool {
        self.world.checkers.iter().any(|checker| checker.knows_decision(node))
    }
}
