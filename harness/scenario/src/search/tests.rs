use super::{Corpus, Distinct, Handover, Observation, Signature, Window};
use crate::run::Rule;
use crate::{Fault, FaultKind, Nemesis, Plan};

/// Returns a run with one window.
fn observation(nemesis: &Nemesis, plan: Plan, time_ms: u64) -> Observation {
    let is_steady = time_ms.is_multiple_of(2);
    let window = Window {
        time_ms,
        server: 0,
        peer: None,
        leader: Some(0),
        is_steady,
        is_timed: time_ms.is_multiple_of(3),
        timer_ms: Some(3),
    };
    Observation { nemesis: nemesis.clone(), plan, windows: [(time_ms, window)].into(), handover: None }
}

#[test]
fn variations_of_variations_are_valid_and_have_only_the_allowed_kinds() {
    for (servers, duration_ms) in [(1, 200), (2, 1), (2, 200), (3, 30), (5, 200)] {
        for kinds in [FaultKind::DEFAULT, &[FaultKind::Reset], &[FaultKind::Partition], &[]] {
            let hosts = Nemesis::new(&["a", "b", "c", "d", "e"][..servers], &["client"]);
            let nemesis = Nemesis { kinds: kinds.to_vec(), timeout_ms: 20, duration_ms, ..hosts };
            let mut corpus = Corpus::default();
            let mut plan = nemesis.plan(0);
            for round in 0..200 {
                let time_ms = round % duration_ms;
                let handover = Some(Handover { time_ms, gap_ms: -round.cast_signed() });
                corpus.add(Observation { handover, ..observation(&nemesis, plan, time_ms) });
                plan = corpus.vary().unwrap().plan;
                assert_eq!(plan.validate(&nemesis.servers, &nemesis.clients), Ok(()));
                assert_eq!(plan.validate_kinds(kinds), Ok(()));
                assert!(plan.duration_ms <= duration_ms);
            }
        }
    }
}

#[test]
fn a_strike_changes_nothing_before_its_window() {
    let nemesis = Nemesis::new(&["a", "b", "c"], &["client"]);
    for seed in 0..100 {
        let mut parent = nemesis.plan(seed);
        parent.traffic.backoff_until_ms = parent.duration_ms;
        let time_ms = 1 + 71 * seed;
        let mut corpus = Corpus::default();
        corpus.add(observation(&nemesis, parent.clone(), time_ms));
        for _ in 0..10 {
            assert_eq!(corpus.vary().unwrap().plan.ending_at(time_ms), parent.ending_at(time_ms));
        }
    }
}

#[test]
fn a_rare_situation_is_varied_more_often_than_a_common_one() {
    let nemesis = Nemesis::new(&["a"], &["client"]);
    let mut corpus = Corpus::default();
    assert_eq!(corpus.vary(), None);
    for seed in 0..300 {
        corpus.add(observation(&nemesis, Plan::new(seed, 100, Vec::new()), if seed == 7 { 3 } else { 1 }));
    }
    let rare = (0..200).filter(|_| corpus.vary().unwrap().plan.seed == 7).count();
    assert!(rare > 130, "{rare}");
}

#[test]
fn failures_differ_by_rule_and_origin_and_anomalies_also_by_the_faults_that_they_need() {
    use FaultKind::{Crash, Delay, Kill, Partition};
    let plan = Plan::new(0, 9, [Crash, Kill, Partition, Delay].map(|kind| Fault::new(kind, 1, 2)).into());
    let stale = Rule::Anomaly("stale".into());
    let mut distinct = Distinct::default();
    for (name, rule, origin, needed) in [
        ("delayed crash", &stale, "", &[Crash, Delay][..]),
        ("crash", &stale, "", &[Crash]),
        ("kill", &stale, "", &[Kill]),
        ("partition", &stale, "", &[Partition]),
        ("panic", &Rule::Panic, "a.rs:1", &[Crash]),
        ("same panic", &Rule::Panic, "a.rs:1", &[Delay]),
        ("other panic", &Rule::Panic, "a.rs:2", &[Crash]),
    ] {
        distinct.add(Signature::of(rule, origin, &plan, |plan| needed.iter().all(|&kind| plan.has(kind))), name);
    }
    assert_eq!(distinct.into_examples().collect::<Vec<_>>(), ["crash", "partition", "panic", "other panic"]);
}
