use crate::nemesis::tests::processes;
use crate::{Fault, FaultKind, Nemesis, Plan, Rng};
use std::collections::BTreeSet;

/// Returns a generator without locks, commands, upgrades and corruptions.
fn store(servers: usize) -> Nemesis {
    let mut nemesis = processes(servers);
    nemesis.abilities.has_locks = false;
    nemesis.kinds.retain(|kind| !matches!(kind, FaultKind::Command | FaultKind::Upgrade | FaultKind::Corruption));
    nemesis
}

/// Returns the faults before the first deadline.
fn required(plan: Plan) -> Vec<Fault> {
    plan.faults.into_iter().take_while(|fault| fault.pace.deadline_ms == 0).collect()
}

#[test]
fn every_plan_is_valid_and_so_is_each_part_of_it() {
    for seed in 0..80 {
        let mut rng = Rng::of(seed, &[]);
        let mut nemesis = rng.choose([store, processes])(rng.choose([1, 1, 2, 3, 5]));
        nemesis.clients.truncate(rng.below(4) as usize);
        let rarity = 1 + rng.below(6);
        nemesis.kinds.retain(|_| rng.one_in(rarity));
        nemesis.timeout_ms = rng.choose([0, 10, 200, 3_600_000, u64::MAX]);
        let duration_ms = rng.choose([None, Some(nemesis.timeout_ms.clamp(1, 1_000) * 3)]);

        let mut plan = nemesis.paced(rng.choose([seed, u64::MAX - seed]), duration_ms);
        assert_eq!(plan.validate(&nemesis.servers, &nemesis.clients), Ok(()), "{nemesis:?}");
        assert!(plan.faults.iter().all(|fault| nemesis.kinds.contains(&fault.kind)), "{plan}");

        plan.truncate(1 + rng.below(plan.duration_ms));
        assert_eq!(plan.validate(&nemesis.servers, &nemesis.clients), Ok(()), "{nemesis:?}");
        assert_eq!(Plan::from_json(&plan.to_json()), Ok(plan));
    }
}

#[test]
fn no_deadline_cuts_off_a_kind() {
    for nemesis in [store(1), store(3), processes(3)] {
        for (seed, duration_ms) in (0..8).flat_map(|seed| [(seed, None), (seed, Some(5_000))]) {
            let kinds: BTreeSet<_> = required(nemesis.paced(seed, duration_ms)).iter().map(|it| it.kind).collect();
            assert_eq!(kinds, nemesis.kinds.iter().copied().collect());
        }
    }
}

#[test]
fn most_faults_after_a_restart_wait_for_the_server_and_some_do_not() {
    for servers in [1, 3] {
        let faults: Vec<_> = (0..8).flat_map(|seed| store(servers).paced(seed, None).faults).collect();
        let pairs = faults.windows(2).filter(|pair| pair[0].kind.restarts() && pair[0].end_ms <= pair[1].start_ms);
        let (waiting, others): (Vec<_>, Vec<_>) = pairs.partition(|pair| pair[1].pace.ready);
        assert!(waiting.len() > others.len() && others.len() > waiting.len() / 8);
    }
}

#[test]
fn consecutive_seeds_have_a_backlog_and_servers_that_return_one_by_one() {
    for seed in 0..16 {
        let faults = required(store(3).paced(seed, None));
        let has_backlog = faults.iter().any(|fault| fault.pace.end_after >= 300);
        let is_staggered = faults.windows(3).any(|faults| {
            faults.iter().all(|fault| fault.kind.restarts() && fault.start_ms < faults[0].end_ms)
                && faults[0].hosts.len() == 3
                && faults.is_sorted_by(|one, next| one.end_ms < next.end_ms)
        });
        assert_eq!(has_backlog, seed % 4 == 3);
        assert!(is_staggered || seed % 2 == 1);
    }
}

#[test]
fn a_test_with_any_one_kind_keeps_its_duration() {
    for kind in processes(3).kinds.into_iter().filter(|kind| !kind.lasts_whole_run()) {
        let mut nemesis = Nemesis { kinds: vec![kind], ..processes(3) };
        nemesis.abilities.overlapping_commands.clear();
        assert!(required(nemesis.paced(0, Some(10_000))).iter().all(|fault| fault.end_ms <= 10_000), "{kind}");
    }
}

#[test]
fn a_single_server_is_also_paused_and_cut_off_for_more_than_a_timeout() {
    let faults = required(store(1).paced(1, None));
    for kind in [FaultKind::Pause, FaultKind::Partition] {
        assert!(faults.iter().any(|fault| fault.kind == kind && fault.end_ms - fault.start_ms > 1_000), "{kind}");
    }
}

#[test]
fn shrinking_deletes_the_time_of_faults_with_them() {
    let nemesis = store(1);
    let mut plan = nemesis.paced(1, None);
    plan.shrink_coarsely(|plan| {
        assert_eq!(plan.validate(&nemesis.servers, &nemesis.clients), Ok(()));
        assert!(plan.duration_ms <= 5_000 * (plan.faults.len() as u64 + 1), "{plan}");
        plan.has(FaultKind::Crash)
    });
    assert_eq!(plan.faults.len(), 1);
}
