//! Shrinks a failing plan.

use crate::{Fault, FaultKind, Plan, Traffic};
use proofmark_base::shrink::{Attempt, Schedule};
use std::ops::Range;

impl Plan {
    /// Shrinks a plan that is known to fail. `fails` runs a candidate, and returns whether it fails in the same way.
    ///
    /// This deletes faults, shortens the run, gives each fault fewer hosts and less time, simplifies the traffic,
    /// and turns off preemption and the bound on socket buffers. It ends when none of these helps, or after 1,000
    /// candidates.
    pub fn shrink(&mut self, mut fails: impl FnMut(&Self) -> bool) {
        let mut shrinker = Shrinker { plan: self, fails: &mut fails, attempts: 0 };
        loop {
            let before = shrinker.plan.clone();
            // This comes first since it makes the other attempts faster.
            shrinker.reduce(earlier_ends);
            shrinker.reduce(|plan| vec![Plan { preemption: false, fine_preemption: false, ..plan.clone() }]);
            shrinker.reduce(|plan| vec![Plan { socket_buffer: None, ..plan.clone() }]);
            shrinker.delete_faults();
            if shrinker.plan.faults.len() > FEW_FAULTS {
                // Making each fault milder would use up the attempts.
                shrinker.delete_faults_with_shifts();
            }
            shrinker.reduce(later_starts);
            shrinker.reduce(with_simpler_traffic);
            for index in 0..shrinker.plan.faults.len() {
                shrinker.reduce(|plan| with_milder_fault(plan, index));
            }
            if *shrinker.plan == before && before.faults.len() <= FEW_FAULTS {
                shrinker.delete_faults_with_shifts();
            }
            if *shrinker.plan == before {
                // This comes last since it makes runs slower.
                shrinker.accepts(Plan { skips_idle_time: false, ..before });
                return;
            }
        }
    }

    /// Like [`shrink`](Self::shrink), for runs that are slow and do not repeat their timing. It makes one pass, begins
    /// with the deletion of faults, tries no shifts by a few milliseconds, and keeps the traffic.
    pub fn shrink_coarsely(&mut self, mut fails: impl FnMut(&Self) -> bool) {
        let mut shrinker = Shrinker { plan: self, fails: &mut fails, attempts: 0 };
        shrinker.delete_faults();
        shrinker.accepts(earlier_ends(shrinker.plan).swap_remove(0));
        later_starts(shrinker.plan).into_iter().step_by(3).any(|candidate| shrinker.accepts(candidate));
        for index in 0..shrinker.plan.faults.len() {
            let count = |plan: &Plan| plan.faults[index].hosts.len() + plan.faults[index].peers.len();
            shrinker.reduce(|plan| {
                with_milder_fault(plan, index).into_iter().filter(|candidate| count(candidate) < count(plan)).collect()
            });
        }
    }
}

struct Shrinker<'a> {
    plan: &'a mut Plan,
    fails: &'a mut dyn FnMut(&Plan) -> bool,
    attempts: usize,
}

impl Shrinker<'_> {
    fn delete_faults(&mut self) {
        proofmark_base::shrink::delete_chunks(self.plan.faults.len(), Schedule::FromWhole, &mut |chunk| {
            let mut candidate = self.plan.clone();
            candidate.faults.drain(chunk);
            // The deleted faults may have skipped most of their time, which would now have to pass.
            if self.plan.is_paced() {
                let longest_ms = calms(self.plan).iter().map(|calm| calm.end - calm.start).max();
                candidate = with_calms_up_to(&candidate, longest_ms.unwrap_or(1));
            }
            if self.accepts(candidate) { Attempt::Fails(self.plan.faults.len()) } else { Attempt::Passes }
        });
    }

    /// Deletes each fault without which the plan fails if the others come a little later. A fault often seems to be
    /// needed only because it changes the timing, so that another one hits a narrow window.
    fn delete_faults_with_shifts(&mut self) {
        for index in (0..self.plan.faults.len()).rev() {
            let mut without = self.plan.clone();
            without.faults.remove(index);
            if !without.faults.is_empty() {
                (1..=LONGEST_SHIFT_MS).any(|shift| self.accepts(shifted(&without, |time| time + shift)));
            }
        }
    }

    /// Replaces the plan by the first of its candidates that fails, for as long as there is one.
    fn reduce(&mut self, candidates: impl Fn(&Plan) -> Vec<Plan>) {
        while candidates(self.plan).into_iter().any(|candidate| self.accepts(candidate)) {}
    }

    fn accepts(&mut self, mut candidate: Plan) -> bool {
        // Reordering has no effect without torn writes, so it is deleted with them.
        candidate.reordering &= candidate.has(FaultKind::TornWrite);
        if candidate == *self.plan || self.attempts == MOST_ATTEMPTS {
            return false;
        }
        self.attempts += 1;
        let fails = (self.fails)(&candidate);
        if fails {
            *self.plan = candidate;
        }
        fails
    }
}

/// Returns plans whose faults end earlier.
fn earlier_ends(plan: &Plan) -> Vec<Plan> {
    let last_end = plan.faults.iter().map(|fault| fault.end_ms.max(fault.start_ms + 1)).max().unwrap_or(0);
    let shorter = [2, 4, 8].map(|divisor| plan.duration_ms - plan.duration_ms / divisor);
    [last_end.min(plan.duration_ms)].into_iter().chain(shorter).map(|end_ms| plan.ending_at(end_ms)).collect()
}

/// Returns plans that omit a part of the time before the first fault.
fn later_starts(plan: &Plan) -> Vec<Plan> {
    let idle = plan.faults.iter().filter(|fault| is_timed(fault)).map(|fault| fault.start_ms).min().unwrap_or(0);
    (1..8).rev().map(|eighths| shifted(plan, |time| time.saturating_sub(idle / 8 * eighths))).collect()
}

/// Returns the times in which no fault is active.
fn calms(plan: &Plan) -> Vec<Range<u64>> {
    let mut times: Vec<_> = plan.faults.iter().map(|fault| (fault.start_ms, fault.end_ms)).collect();
    times.push((plan.duration_ms, plan.duration_ms));
    times.sort_unstable();

    let mut calms = Vec::new();
    let mut calm_from_ms = 0;
    for (start_ms, end_ms) in times {
        if calm_from_ms < start_ms {
            calms.push(calm_from_ms..start_ms);
        }
        calm_from_ms = calm_from_ms.max(end_ms);
    }
    calms
}

fn with_calms_up_to(plan: &Plan, longest_ms: u64) -> Plan {
    let mut long = calms(plan);
    long.retain(|calm| calm.end - calm.start > longest_ms);
    shifted(plan, |time| {
        let removed = long.iter().map(|calm| time.min(calm.end).saturating_sub(calm.start + longest_ms));
        time - removed.sum::<u64>()
    })
}

fn shifted(plan: &Plan, shift: impl Fn(u64) -> u64) -> Plan {
    let mut faults = plan.faults.clone();
    for fault in faults.iter_mut().filter(|fault| is_timed(fault)) {
        (fault.start_ms, fault.end_ms) = (shift(fault.start_ms), shift(fault.end_ms));
    }
    let mut traffic = plan.traffic.clone();
    traffic.move_times(&shift);
    Plan { duration_ms: shift(plan.duration_ms), faults, traffic, ..*plan }
}

/// Returns plans whose traffic is the default, wholly or in one respect.
fn with_simpler_traffic(plan: &Plan) -> Vec<Plan> {
    let traffic = || plan.traffic.clone();
    let simpler = [
        Traffic::default(),
        Traffic { bursts: Vec::new(), ..traffic() },
        Traffic { readers: Vec::new(), ..traffic() },
        Traffic { one_key: false, ..traffic() },
        Traffic { backoff_until_ms: 0, ..traffic() },
    ];
    simpler.into_iter().map(|traffic| Plan { traffic, ..plan.clone() }).collect()
}

fn is_timed(fault: &Fault) -> bool {
    !fault.kind.lasts_whole_run()
}

/// Returns plans in which one fault has fewer hosts, less time or smaller numbers.
fn with_milder_fault(plan: &Plan, index: usize) -> Vec<Plan> {
    let mut candidates = Vec::new();
    let mut add = |change: &dyn Fn(&mut Fault)| {
        let mut candidate = plan.clone();
        change(&mut candidate.faults[index]);
        candidates.push(candidate);
    };
    let Fault { start_ms, end_ms, hosts, peers, .. } = &plan.faults[index];
    for host in (0..hosts.len()).filter(|_| hosts.len() > 1) {
        add(&|fault| _ = fault.hosts.remove(host));
    }
    for peer in (0..peers.len()).filter(|_| peers.len() > 1) {
        add(&|fault| _ = fault.peers.remove(peer));
    }
    let half = (end_ms - start_ms) / 2;
    add(&|fault| fault.end_ms -= half);
    add(&|fault| fault.start_ms += half);
    add(&|fault| fault.amount_ms = fault.amount_ms.div_ceil(2));
    // With these, the error comes earlier, so the fault can become shorter.
    add(&|fault| fault.free_bytes = fault.free_bytes.map(|bytes| bytes / 2));
    add(&|fault| fault.failing_call = fault.failing_call.map(|call| call.div_ceil(2)));
    candidates
}

const MOST_ATTEMPTS: usize = 1_000;
const FEW_FAULTS: usize = 5;
const LONGEST_SHIFT_MS: u64 = 48;

#[cfg(test)]
mod tests {
    use crate::{Fault, FaultKind, Nemesis, Plan};

    #[test]
    fn only_what_the_failure_needs_remains_and_each_candidate_is_valid() {
        let nemesis = Nemesis::new(&["a", "b", "c"], &["client"]);
        let is_long_crash = |fault: &Fault| {
            fault.kind == FaultKind::Crash && fault.hosts.contains(&"b".into()) && fault.end_ms - fault.start_ms >= 100
        };
        let fails = |plan: &Plan| {
            assert_eq!(plan.validate(&nemesis.servers, &nemesis.clients), Ok(()));
            plan.faults.iter().any(is_long_crash) && plan.faults.iter().any(|fault| fault.kind == FaultKind::TornWrite)
        };
        for mut plan in (0..).map(|seed| nemesis.plan(seed)).filter(fails).take(30) {
            plan.shrink(fails);
            assert!(fails(&plan) && plan.faults.len() == 2 && plan.duration_ms < 130, "{plan}");
            assert_eq!(plan.faults[1].hosts, ["b"]);
            assert!(plan.traffic.is_default());
        }
    }

    #[test]
    fn a_budget_shrinks_and_reordering_is_deleted_with_the_torn_writes() {
        let mut nemesis = Nemesis::new(&["a"], &["client"]);
        nemesis.abilities.has_disk_model = true;
        let has_budget = |plan: &Plan, bytes| plan.faults.iter().any(|fault| fault.free_bytes >= Some(bytes));
        let mut plan = (0..999).map(|seed| nemesis.plan(seed)).find(|it| it.reordering && has_budget(it, 999)).unwrap();
        plan.shrink(|plan| has_budget(plan, 100));
        assert!(plan.faults.len() == 1 && !has_budget(&plan, 200) && !plan.reordering, "{plan}");
    }

    #[test]
    fn coarse_shrinking_needs_few_runs() {
        let nemesis = Nemesis { duration_ms: 45_000, ..Nemesis::new(&["a", "b", "c"], &["client"]) };
        for seed in 0..30 {
            let (mut plan, mut runs) = (nemesis.rounds(seed), 0);
            plan.shrink_coarsely(|plan| {
                assert_eq!(plan.validate(&nemesis.servers, &nemesis.clients), Ok(()));
                runs += 1;
                plan.faults.iter().any(|fault| fault.kind == FaultKind::Partition)
            });
            let [fault] = &plan.faults[..] else { panic!("{plan}") };
            assert_eq!((fault.hosts.len(), fault.peers.len(), fault.end_ms), (1, 1, plan.duration_ms));
            assert!(runs <= 20, "{runs}");
        }
    }

    #[test]
    fn a_fault_that_only_changes_the_timing_is_deleted() {
        let crash = |plan: &Plan| plan.faults.iter().find(|it| it.kind == FaultKind::Crash).map(|it| it.start_ms);
        let fails = |plan: &Plan| crash(plan).is_some_and(|at| (at + 7 * plan.faults.len() as u64).is_multiple_of(40));
        let nemesis = Nemesis::new(&["a"], &["client"]);
        for lengths in [2..6, 6..10, 20..25] {
            let plans = (0..).map(|seed| nemesis.unstructured(seed));
            for mut plan in plans.filter(|plan| lengths.contains(&plan.faults.len()) && fails(plan)).take(2) {
                plan.shrink(fails);
                assert_eq!(plan.faults.len(), 1, "{plan}");
            }
        }
    }
}
