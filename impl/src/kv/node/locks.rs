//! Hosts the lock service. Its state is part of the store's, and its master runs while the node leads.

use super::clock::Progress;
use super::{Entry, Node, Reply, TICK, Timer};
use crate::kv::{Command, Response};
use crate::locks::service::{self, Bug, Master};
use crate::replicated::{ReplicatedLog, Service};
use proofmark_core::{Effects, Output, Time, Wait};
use std::time::Duration;

impl<L: ReplicatedLog<Entry>> Node<L> {
    /// Sends the state machine's answer, unless the master holds it back.
    pub(super) fn answer_lock_request(
        &mut self,
        now: Time,
        id: u64,
        response: service::Response,
        effects: &mut Effects<Self>,
    ) {
        let answer = match &mut self.master {
            Some(master) => master.answer(now, id, response, self.server.machine().machine().locks()),
            None => Some((id, response)),
        };
        if let Some(answer) = answer {
            effects.push_early_reply(reply(answer));
        }
    }

    /// Tells the master of a step, and starts or ends it with the leadership.
    pub(super) fn update_master(&mut self, now: Time, effects: &mut Effects<Self>) {
        mutate!(in self.planted_in_locks, LatestDelayWins | NonceIgnored | SecondWriteLost => self.plant_in_locks());
        let locks = self.server.machine().machine().locks();
        if self.server.log().leads() {
            if self.master.is_none() {
                self.master_settled = now;
                self.inherited_index = Some(self.server.status().last_index);
            }
            let master = self.master.get_or_insert_with(|| Master::new(now, locks, self.planted_in_locks));
            if self.inherited_index.take_if(|last| *last <= self.server.status().commit_index).is_some() {
                master.inherit(now, locks);
                self.master_settled = now;
            }
            master.observe(now, locks).into_iter().for_each(|answer| effects.push_early_reply(reply(answer)));
        } else if let Some(master) = self.master.take() {
            master.resign().for_each(|id| effects.push_early_reply(Reply::Unknown { id }));
        }
    }

    /// Gives the countdowns back the time in which the leader was paused, or has waited for a quorum or space.
    pub(super) fn stop_master_while_stalled(&mut self, now: Time, progress: Progress) {
        mutate!(in self.planted_in_locks, CountsWithoutQuorum => return);
        let Some(master) = &mut self.master else { return };
        let is_stalled = progress.is_stalled || self.is_disk_full && !progress.has_commit;
        if is_stalled {
            master.postpone(now - self.master_settled);
        }
        // Without countdowns there are no probes. A later countdown must not be given that time.
        if is_stalled || progress.has_commit || master.next_deadline().is_none() {
            self.master_settled = now;
        }
    }

    /// Ends the waits and the countdowns whose time is over. Countdowns end only while the leader has a quorum.
    pub(super) fn run_master(&mut self, now: Time, effects: &mut Effects<Self>) {
        let (Some(master), locks) = (&mut self.master, self.server.machine().machine().locks()) else { return };
        master.end_waits(now, locks).into_iter().for_each(|answer| effects.push_early_reply(reply(answer)));
        let mut has_quorum = self.clock.has_quorum(now);
        mutate!(in self.planted_in_locks, CountsWithoutQuorum => has_quorum = true);
        if !has_quorum {
            return;
        }
        let commands: Vec<_> = master.due(now, locks).into_iter().map(Command::Lock).collect();
        if let Some(wait) = master.next_deadline().map(|next| next - now).filter(|wait| *wait < TICK.least) {
            effects.push(Output::Arm { timer: Timer::Locks, wait: Wait::of(wait.max(SHORTEST_WAIT)) });
        }
        if !commands.is_empty() {
            self.propose(now, commands, effects);
        }
    }
}

pub(super) fn reply((id, response): (u64, service::Response)) -> Reply {
    Reply::Done { id, output: Ok(Response::Lock(response)) }
}

/// The shortest time between two runs of the master. With many sessions, some deadline is always near.
const SHORTEST_WAIT: Duration = Duration::from_millis(2);
