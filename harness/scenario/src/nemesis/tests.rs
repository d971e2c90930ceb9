use super::coverage::shapes_among;
use super::deck::Deck;
use super::{Abilities, Coverage, Nemesis};
use crate::{Fault, FaultKind, Plan, Rng};
use std::collections::{BTreeMap, BTreeSet};

const SERVERS: [&str; 7] = ["a", "b", "c", "d", "e", "f", "g"];
const TIMEOUT_MS: u64 = 1_000;

fn simulator(servers: usize) -> Nemesis {
    Nemesis::new(&SERVERS[..servers], &["client-0", "client-1", "client-2"])
}

/// Returns a generator with all kinds and abilities.
pub(super) fn processes(servers: usize) -> Nemesis {
    use FaultKind::{Command, Corruption, GracefulStop, Pause, PauseClient, Upgrade, WallClockJump};
    let mut nemesis = simulator(servers);
    nemesis.kinds.extend([Pause, PauseClient, Command, GracefulStop, Upgrade, Corruption, WallClockJump]);
    nemesis.commands = ["promote", "leave"].map(|name| (name.to_owned(), vec!["a".to_owned()])).into();
    nemesis.abilities = Abilities {
        knows_leader: true,
        sees_steps: true,
        runs_processes: true,
        has_locks: true,
        progress_ms: Some(5_000),
        overlapping_commands: vec!["leave".to_owned()],
        has_disk_model: true,
        has_observers: false,
    };
    nemesis.duration_ms = 3_600_000;
    nemesis
}

/// Returns the percentage of the first plans whose partitions and restarts have a pattern.
fn share(nemesis: &Nemesis, has_pattern: impl Fn(&[Fault]) -> bool) -> usize {
    let outages = |seed| {
        let mut faults = nemesis.plan(seed).faults;
        faults.retain(|fault| fault.kind.restarts() || fault.kind == FaultKind::Partition);
        faults
    };
    (0..1_000).filter(|&seed| has_pattern(&outages(seed))).count() / 10
}

fn is_long(fault: &Fault) -> bool {
    fault.end_ms - fault.start_ms >= TIMEOUT_MS
}

/// Returns whether a fault is a long partition of three servers that spares the clients.
fn isolates(fault: &Fault) -> bool {
    is_long(fault) && fault.hosts.len() == 1 && fault.peers.len() == 2 && fault.peers.iter().all(|it| it.len() == 1)
}

fn restarts_one(fault: &Fault) -> bool {
    fault.kind.restarts() && fault.hosts.len() == 1
}

fn any_pair(faults: &[Fault], is_match: impl Fn(&Fault, &Fault) -> bool) -> bool {
    faults.windows(2).any(|pair| is_match(&pair[0], &pair[1]))
}

fn follows_soon(first: &Fault, second: &Fault) -> bool {
    (first.end_ms..first.end_ms + TIMEOUT_MS / 2).contains(&second.start_ms)
}

#[test]
fn every_plan_is_valid_whatever_the_hosts_kinds_and_times() {
    for seed in 0..1_500 {
        let mut rng = Rng::of(seed, &[]);
        let mut nemesis = processes(1 + rng.below(7) as usize);
        nemesis.clients.truncate(rng.below(4) as usize);
        let rarity = 1 + rng.below(6);
        nemesis.kinds.retain(|_| rng.one_in(rarity));
        nemesis.timeout_ms = *rng.pick(&[0, 1, 10, 1_000, 3_600_000, u64::MAX]).unwrap();
        nemesis.duration_ms = (nemesis.timeout_ms.saturating_mul(rng.below(300)) / 10).clamp(1, 86_400_000);
        if rng.one_in(2) {
            nemesis.abilities = Abilities { has_disk_model: true, ..Abilities::default() };
        }
        let seed = if rng.one_in(4) { u64::MAX - seed } else { seed };
        for plan in [nemesis.plan(seed), nemesis.rounds(seed), nemesis.round(seed)] {
            assert_eq!(plan.validate(&nemesis.servers, &nemesis.clients), Ok(()), "{nemesis:?}");
            assert!(plan.faults.iter().all(|fault| nemesis.kinds.contains(&fault.kind)), "{plan}");
            assert!(plan.faults.is_sorted_by_key(|fault| fault.start_ms), "{plan}");
            assert_eq!(Plan::from_json(&plan.to_json()), Ok(plan));
        }
    }
}

#[test]
fn a_seed_decides_its_plan_which_has_faults_and_needs_no_abilities() {
    for (servers, duration_ms) in [(1, 1), (2, 70), (3, 10_000), (5, 86_400_000)] {
        let nemesis = Nemesis { duration_ms, ..simulator(servers) };
        for seed in 0..100 {
            let plan = nemesis.plan(seed);
            assert!((1..200).contains(&plan.faults.len()), "{plan}");
            assert_eq!(plan.validate_without_aims(), Ok(()));
            assert_eq!(plan, nemesis.plan(seed));
        }
    }
}

#[test]
fn each_kind_is_in_a_quarter_of_the_plans_or_more_with_short_and_long_faults() {
    let nemesis = simulator(3);
    let plans: Vec<_> = (0..400).map(|seed| nemesis.plan(seed)).collect();
    for &kind in FaultKind::DEFAULT {
        let with = plans.iter().filter(|plan| plan.faults.iter().any(|fault| fault.kind == kind)).count();
        assert!((100..340).contains(&with), "{kind}: {with}");
        let faults = plans.iter().flat_map(|plan| &plan.faults).filter(|fault| fault.kind == kind);
        let lengths: Vec<_> = faults.map(|fault| fault.end_ms - fault.start_ms).collect();
        assert!(lengths.iter().any(|&length| length < 100));
        assert_eq!(lengths.iter().any(|&length| length > 3_000), kind.has_duration());
    }
}

#[test]
fn the_disk_model_adds_the_fields_of_version_5_and_changes_nothing_else() {
    let without = simulator(3);
    let mut with = simulator(3);
    with.abilities.has_disk_model = true;

    let plans: Vec<_> = (0..200).map(|seed| with.plan(seed)).collect();
    assert!((160..195).contains(&plans.iter().filter(|plan| plan.reordering).count()));
    let faults = || plans.iter().flat_map(|plan| &plan.faults);
    assert!(faults().any(|it| it.free_bytes == Some(0)) && faults().any(|it| it.free_bytes > Some(8_192)));
    assert!(faults().any(|it| it.failing_call == Some(1)) && faults().any(|it| it.failing_call > Some(16)));

    let timed_faults = |plan: Plan| -> Vec<_> {
        let timed = plan.faults.into_iter().filter(|fault| fault.kind != FaultKind::TornWrite);
        timed.map(|fault| Fault { free_bytes: None, failing_call: None, ..fault }).collect()
    };
    for plan in plans {
        let plain = without.plan(plan.seed);
        assert_eq!(plain.validate_without_disk_model(), Ok(()));
        assert_eq!(plan.reordering, plan.has(FaultKind::TornWrite));
        assert_eq!(timed_faults(plan), timed_faults(plain));
    }
}

#[test]
fn the_patterns_of_real_failures_are_frequent() {
    let each_in_turn = |faults: &[Fault], is_outage: fn(&Fault) -> bool| {
        faults.windows(3).any(|run| {
            let victims: BTreeSet<_> = run.iter().map(|fault| &fault.hosts).collect();
            run.iter().all(is_outage) && victims.len() == 3
        })
    };
    let three = &simulator(3);
    let shares = [
        ("a is isolated", 12, share(three, |faults| faults.iter().any(|it| isolates(it) && it.hosts == ["a"]))),
        ("a bridge", 20, share(three, |faults| faults.iter().any(|it| is_long(it) && it.peers.len() == 1))),
        (
            "an outage that needs a snapshot",
            5,
            share(three, |faults| faults.iter().any(|it| restarts_one(it) && it.end_ms - it.start_ms >= 4_000)),
        ),
        (
            "a restart inside a partition",
            5,
            share(three, |faults| {
                any_pair(faults, |one, other| {
                    !one.peers.is_empty() && other.kind.restarts() && other.end_ms < one.end_ms
                })
            }),
        ),
        (
            "two minorities",
            2,
            share(three, |faults| {
                any_pair(faults, |one, other| isolates(one) && isolates(other) && one.hosts != other.hosts)
            }),
        ),
        (
            "a restart of all, and a partition",
            3,
            share(three, |faults| {
                any_pair(faults, |one, other| one.kind.restarts() && one.hosts.len() == 3 && !other.peers.is_empty())
            }),
        ),
        (
            "a second kill during a start",
            5,
            share(three, |faults| {
                any_pair(faults, |one, other| {
                    restarts_one(other) && one.hosts == other.hosts && follows_soon(one, other)
                })
            }),
        ),
        ("a rolling restart", 2, share(three, |faults| each_in_turn(faults, restarts_one))),
        ("each isolated in turn", 1, share(three, |faults| each_in_turn(faults, |it| it.peers.len() > 1))),
    ];
    assert!(shares.iter().all(|(_, least, share)| share >= least), "{shares:#?}");
}

#[test]
fn in_a_ring_each_server_reaches_a_majority_of_its_own() {
    for servers in 4..=7 {
        let nemesis = Nemesis { kinds: vec![FaultKind::Partition], ..simulator(servers) };
        let is_ring = |faults: &[Fault]| {
            let is_cut = |one: &String, other: &String| {
                let cuts = |it: &Fault, one, other| it.hosts.contains(one) && it.peers.contains(other);
                faults.iter().any(|it| cuts(it, one, other) || cuts(it, other, one))
            };
            let view = |one| nemesis.servers.iter().filter(|other| !is_cut(one, other)).collect::<Vec<_>>();
            let views: BTreeSet<_> = nemesis.servers.iter().map(view).collect();
            views.len() == servers && views.iter().all(|view| (servers / 2 + 1..servers).contains(&view.len()))
        };
        let rings = share(&nemesis, |faults| faults.chunk_by(|one, other| one.start_ms == other.start_ms).any(is_ring));
        assert!(rings >= 15, "{servers} servers: {rings} %");
    }
}

#[test]
fn each_shape_can_be_recognised_in_its_faults() {
    let mut without_locks = processes(3);
    without_locks.abilities.has_locks = false;
    for nemesis in [simulator(1), simulator(2), simulator(3), processes(3), processes(5), without_locks] {
        let deck = Deck::new(&nemesis);
        for shape in deck.shapes() {
            let has_shape = |seed| {
                let faults = nemesis.episode(&deck, shape, 0, &mut Rng::of(seed, &[]));
                assert!(faults.len() >= 2 && faults.chunk_by(|a, b| a.start_ms == b.start_ms).count() <= 4);
                shapes_among(&nemesis, &faults).contains(&shape)
            };
            let count = (0..20).filter(|&seed| has_shape(seed)).count();
            assert!(count >= 10, "{count} of 20 episodes have {shape:?}");
        }
    }
}

#[test]
fn consecutive_seeds_get_the_shapes_that_are_missing() {
    let mut nemesis = processes(3);
    nemesis.abilities.progress_ms = None;
    let deck = Deck::new(&nemesis);
    for first_seed in [0, 123_456] {
        let mut counts: BTreeMap<_, usize> = deck.shapes().map(|shape| (shape, 0)).collect();
        for seed in first_seed..first_seed + 100 {
            for shape in deck.hand(seed, 0) {
                *counts.entry(shape).or_default() += 1;
            }
            let is_missing = |first| counts.iter().any(|(shape, &count)| shape.first == first && count == 0);
            assert!(counts.iter().all(|(shape, &count)| count < 2 || !is_missing(shape.first)));
        }
        assert!(counts.values().all(|&count| count > 0));
    }
}

#[test]
fn episodes_cover_more_shapes_than_independent_faults() {
    let nemesis = simulator(3);
    let covered = |plan_of: fn(&Nemesis, u64) -> Plan| {
        let mut coverage = Coverage::default();
        (0..100).for_each(|seed| coverage.add(&Coverage::of(&nemesis, &plan_of(&nemesis, seed).faults)));
        coverage
    };
    let (with, without) = (covered(Nemesis::plan), covered(Nemesis::unstructured));
    assert!(2 * with.covered() > 3 * without.covered(), "{with}; {without}");
    assert_eq!(Coverage::of(&nemesis, []).to_string(), format!("shapes of episodes: 0 of {}", with.possible()));
}

#[test]
fn the_traffic_varies_and_bursts_surround_the_faults() {
    let nemesis = simulator(3);
    let mut variants = BTreeSet::new();
    for Plan { faults, traffic, .. } in (0..100).map(|seed| nemesis.plan(seed)) {
        variants.insert((traffic.one_key, traffic.readers.len(), traffic.bursts.is_empty()));
        for fault in faults.iter().filter(|it| !traffic.bursts.is_empty() && !it.kind.lasts_whole_run()) {
            assert_eq!(traffic.until_burst(fault.start_ms.saturating_sub(10)), Some(0));
            assert_eq!(traffic.until_burst(fault.end_ms.saturating_sub(1)), Some(0));
        }
    }
    assert_eq!(variants.len(), 8);
}

#[test]
fn rounds_have_every_kind_and_command_however_short_they_are() {
    for (servers, duration_ms) in [(1, 100), (2, 10_000), (3, 70_000), (3, 400_000)] {
        let nemesis = Nemesis { duration_ms, ..processes(servers) };
        for plan in (0..30).flat_map(|seed| [nemesis.rounds(seed), nemesis.round(seed)]) {
            let kinds: BTreeSet<_> = plan.faults.iter().map(|fault| (fault.kind, &fault.name)).collect();
            assert_eq!(kinds.len(), nemesis.kinds.len() + 1, "{plan}");
        }
    }
}

#[test]
fn in_each_round_a_bridge_and_each_severe_kind_meet_a_system_that_serves() {
    let nemesis = processes(3);
    for plan in (0..30).map(|seed| nemesis.round(seed)) {
        let first: Vec<_> = plan.faults.iter().filter(|fault| fault.when_serving).collect();
        assert!(
            [FaultKind::Kill, FaultKind::Pause].iter().all(|&kind| first.iter().any(|it| it.kind == kind)),
            "{plan}"
        );
        let partitions = || first.iter().filter(|fault| fault.kind == FaultKind::Partition);
        assert!(partitions().any(|fault| fault.isolates(&nemesis.servers)), "{plan}");
        let is_bridge = |fault: &Fault| fault.hosts.len() + fault.peers.len() == 2;
        assert!(partitions().any(|fault| is_bridge(fault) && fault.end_ms - fault.start_ms >= 3_000), "{plan}");
    }
}

#[test]
fn only_a_command_that_allows_it_overlaps_other_faults() {
    let nemesis = processes(3);
    let mut overlapping = BTreeSet::new();
    for Plan { faults, .. } in (0..20).map(|seed| nemesis.round(seed)) {
        for command in faults.iter().filter(|fault| fault.kind == FaultKind::Command) {
            let overlaps = |it: &Fault| it != command && it.start_ms < command.end_ms && command.start_ms < it.end_ms;
            if faults.iter().any(overlaps) {
                overlapping.insert((command.name.clone(), command.background));
            }
        }
    }
    assert_eq!(overlapping, [("leave".to_owned(), true)].into());
}

#[test]
fn a_round_aims_at_leaders_steps_and_waiting_clients_and_holds_a_fault_for_the_check_of_progress() {
    let nemesis = processes(3);
    let plans: Vec<_> = (0..20).map(|seed| nemesis.round(seed)).collect();
    let mut with_hold = 0;
    for Plan { faults, .. } in &plans {
        let pauses = faults.iter().filter(|fault| fault.kind == FaultKind::PauseClient);
        assert!(pauses.zip(["", "acquire", ""]).all(|(pause, step)| pause.step == step));
        assert!(faults.iter().filter(|fault| fault.when_serving).count() >= 4);
        let is_held = |fault: &Fault| {
            let is_earlier =
                |it: &Fault| it == fault || it.end_ms + 3_000 <= fault.end_ms || it.start_ms >= fault.end_ms;
            fault.end_ms - fault.start_ms >= 3_000 && faults.iter().all(is_earlier)
        };
        with_hold += usize::from(faults.iter().any(is_held));
    }
    assert!(with_hold >= 15, "{with_hold}");
    let faults = || plans.iter().flat_map(|plan| &plan.faults);
    let aimed = || faults().filter(|fault| restarts_one(fault) && !fault.leader.is_empty());
    let of_leader = aimed().filter(|fault| fault.hosts[0] == fault.leader).count();
    assert!(of_leader < aimed().count() && aimed().count() < 2 * of_leader);
    assert!(
        ["*", "acquire", "before a sync", "after a rename"]
            .iter()
            .all(|step| faults().any(|fault| fault.step == *step))
    );
}
