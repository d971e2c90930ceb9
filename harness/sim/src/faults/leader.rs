//! Finds the leader, and aims the episodes of a seed at it.
//!
//! The leader is the server that has answered the latest successful operations alone. An episode names a server that
//! stands for it. Before that episode has any effect, the two swap their names in the rest of the plan. So the finished
//! plan repeats the run without aiming.

use crate::faults::chase::Chase;
use crate::faults::schedule::Schedule;
use proofmark_scenario::Plan;
use proofmark_scenario::run::Aliases;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem::take;

#[derive(Default)]
pub(crate) struct Leader {
    /// The starts of the faults that aim at it, each with the name that stands for it.
    aims: VecDeque<(u64, String)>,
    /// The hosts from which each host has got data since its latest request.
    senders: BTreeMap<usize, BTreeSet<usize>>,
    /// The only server of the latest successful operation, and the number of such operations in a row.
    streak: Option<(usize, u32)>,
    pub(crate) chase: Option<Chase>,
}

impl Leader {
    /// Takes the aims out of a plan.
    pub(crate) fn take_from(plan: &mut Plan, chase: Option<Chase>) -> Self {
        let aimed = plan.faults.iter_mut().filter(|fault| !fault.leader.is_empty());
        Self { aims: aimed.map(|fault| (fault.start_ms, take(&mut fault.leader))).collect(), chase, ..Self::default() }
    }

    /// Leaves the plan as it is, since the program has seen it.
    pub(crate) fn stop_aiming(&mut self) {
        self.aims.clear();
        self.chase = None;
    }

    /// Forgets the aims of the faults that start before a time.
    pub(crate) fn stop_aiming_before(&mut self, time_ms: u64) {
        self.aims.retain(|(start_ms, _)| *start_ms >= time_ms);
    }

    pub(crate) fn note_request(&mut self, client: usize) {
        self.senders.remove(&client);
    }

    pub(crate) fn note_data(&mut self, from: usize, to: usize) {
        if !self.aims.is_empty() || self.chase.is_some() {
            self.senders.entry(to).or_default().insert(from);
        }
    }

    pub(crate) fn note_success(&mut self, client: usize, now_ms: u64) {
        let only = self.senders.get(&client).filter(|senders| senders.len() == 1).and_then(BTreeSet::first);
        self.streak = only.map(|&server| match self.streak {
            Some((earlier, count)) if earlier == server => (server, count + 1),
            _ => (server, 1),
        });
        if let (Some(chase), Some((server, count))) = (&mut self.chase, self.streak) {
            chase.note_streak(server, count, now_ms);
        }
    }

    /// Aims the faults that start in the next millisecond. A crash can already interrupt a sync in this one.
    pub(crate) fn aim(&mut self, schedule: &mut Schedule, now_ms: u64) {
        while self.aims.front().is_some_and(|(start_ms, _)| *start_ms <= now_ms + 1)
            && let Some((start_ms, named)) = self.aims.pop_front()
        {
            let Some((leader, LEAST_STREAK..)) = self.streak else { continue };
            if start_ms > now_ms && leader < schedule.servers {
                let mut aliases = Aliases::default();
                aliases.assign(&named, &schedule.names[leader]);
                self.rename(schedule, start_ms, &aliases);
            }
        }
    }

    fn rename(&mut self, schedule: &mut Schedule, start_ms: u64, aliases: &Aliases) {
        let first = schedule.plan.faults.partition_point(|fault| fault.start_ms < start_ms);
        for fault in &mut schedule.plan.faults[first..] {
            aliases.apply(fault);
        }
        for (_, name) in &mut self.aims {
            aliases.resolve(name);
        }
        schedule.inject_from(first);
    }
}

/// The number of operations in a row that make a server the leader.
pub(crate) const LEAST_STREAK: u32 = 3;
