//! The search with a disk or several processes finds exactly what the search in memory finds.

mod checkpoints;
mod maze;
pub(crate) mod processes;

use crate::models::Graph;
use crate::{result, search as in_memory, when};
use maze::Maze;
use processes::Processes;
use proofmark_check::large::{Disk, Failure, Plan};
use proofmark_check::{Cut, Finding, Fingerprint, Options, Outcome, panics};
use proptest::prelude::*;
use std::mem::discriminant;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

pub(crate) fn plan(disk: Disk, buffers: u64) -> Plan {
    let mut plan = Plan::default();
    (plan.disk, plan.buffers) = (disk, Some(buffers));
    plan
}

fn mazes() -> impl Strategy<Value = Maze> {
    let initial = prop_oneof![4 => 1..4_u64, 1 => 0..700_u64];
    (any::<u64>(), 10..12_000_u64, initial, 20..20_000_u64).prop_map(|(seed, size, initial, rarity)| Maze {
        seed,
        initial,
        rarity,
        ..Maze::new(size)
    })
}

fn options() -> impl Strategy<Value = Options> {
    let limits = (prop::option::weighted(0.2, 1..12_u64), prop::option::weighted(0.3, 1..5_000_u64));
    (1..4_usize, any::<bool>(), limits, prop::bool::weighted(0.2)).prop_map(|(threads, is_wide, limits, fail_fast)| {
        Options {
            threads,
            fingerprint: if is_wide { Fingerprint::Bits128 } else { Fingerprint::Bits64 },
            max_depth: limits.0,
            max_states: limits.1,
            fail_fast,
            ..Options::default()
        }
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(150))]

    #[test]
    fn results_do_not_depend_on_memory_threads_or_processes(
        maze in mazes(),
        options in options(),
        buffers in prop_oneof![1..30_000_u64, 30_000..400_000_u64, Just(1 << 30)],
        processes in prop::sample::select(vec![1, 1, 2, 3, 4, 16]),
    ) {
        let (model, directory) = (maze.graph(), tempfile::tempdir().unwrap());
        let disk = if buffers == 1 << 30 { Disk::Unused } else { Disk::Spill(directory.path().to_owned()) };
        let searched = Processes(processes, None).search(&model, (&options, &plan(disk, buffers)), &());
        let mut found = searched.unwrap().outcome;
        let mut expected = in_memory(&model, &options);
        if expected.cut.is_some() {
            // Both searches count the steps of pieces that a limit drops.
            found.properties.iter_mut().chain(&mut expected.properties).for_each(|property| property.witnessed.clear());
        }
        prop_assert_eq!(result(&found), result(&expected));
        prop_assert_eq!(directory.path().read_dir().unwrap().count(), 0);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(30))]

    #[test]
    fn a_model_that_only_changes_its_order_has_the_same_verdicts(
        maze in mazes(),
        options in options(),
        processes in 1..4_usize,
    ) {
        let verdicts = |outcome: &Outcome| {
            let findings: Vec<_> = outcome.properties.iter().map(|of| discriminant(&of.finding)).collect();
            // What a cut search finds depends on the order.
            outcome.cut.is_none().then_some((outcome.distinct, outcome.generated, outcome.depth, findings))
        };
        let expected = verdicts(&in_memory(&maze.graph(), &options));
        let model = Maze { shuffles: true, ..maze }.graph();
        let large = Processes(processes, None).search(&model, (&options, &Plan::default()), &()).unwrap();
        prop_assert_eq!(&verdicts(&large.outcome), &expected);
        prop_assert_eq!(&verdicts(&in_memory(&model, &options)), &expected);
    }
}

#[test]
fn the_disk_is_used_only_when_memory_is_short_and_traffic_is_small() {
    let (model, directory) = (Maze::new(300_000).graph(), tempfile::tempdir().unwrap());
    let (options, disk) = (Options::default(), Disk::Spill(directory.path().to_owned()));
    let expected = in_memory(&model, &options);
    assert!(expected.properties.iter().filter(|property| property.counterexample().is_some()).count() >= 2);
    let search = |processes, buffers| {
        let searched =
            Processes(processes, None).search(&model, (&options, &plan(disk.clone(), buffers)), &()).unwrap();
        assert_eq!(result(&searched.outcome), result(&expected));
        searched.resources
    };
    let on_disk = search(1, 1 << 20).peak_disk_bytes;
    // Two levels of the frontier are most of this graph.
    assert!((7 * expected.distinct..14 * expected.distinct).contains(&on_disk), "{on_disk}");
    let roomy = search(2, 1 << 30);
    assert_eq!(roomy.peak_disk_bytes, 0);
    // Half of the fingerprints cross, and half of the paths in each direction.
    assert!(roomy.network_bytes < 5 * expected.generated + 14 * expected.distinct, "{roomy:?}");
}

/// The paths to the states of a level share little.
#[test]
fn long_paths_lead_to_the_same_counterexample() {
    let model = Arc::new(Graph { bad: 393 * 400 + 397, ..Graph::square(400) });
    let directory = tempfile::tempdir().unwrap();
    let plan = plan(Disk::Spill(directory.path().to_owned()), 300_000);
    let expected = result(&in_memory(&model, &Options::default()));
    for processes in [1, 3] {
        let found = Processes(processes, None).search(&model, (&Options::default(), &plan), &()).unwrap();
        assert_eq!(result(&found.outcome), expected);
    }
}

#[test]
fn actions_in_changing_order_are_sorted() {
    let (model, options) = (Maze { shuffles: true, ..Maze::new(5_000) }.graph(), Options::default());
    let directory = tempfile::tempdir().unwrap();
    let start = plan(Disk::Checkpoint(directory.path().to_owned()), 50_000);
    let stopped = Processes(2, None).search(&model, (&options, &start), &when(|now| now.distinct > 2_000)).unwrap();
    let resume = plan(Disk::Resume(directory.path().to_owned()), 50_000);
    let found = Processes(1, None).search(&model, (&options, &resume), &()).unwrap();
    assert_eq!(found.resources.resumed_states, Some(stopped.outcome.distinct));
    assert_eq!(result(&found.outcome), result(&in_memory(&model, &options)));
}

/// One initial state violates the property, and the other is beyond the boundary. They swap on each call.
#[test]
fn initial_states_in_changing_order_are_sorted() {
    let is_swapped = AtomicBool::new(false);
    let initial = Box::new(move || if is_swapped.fetch_not(Relaxed) { vec![1, 0] } else { vec![0, 1] });
    let model = Arc::new(Graph { initial, last: 0, bad: 0, ..Graph::new(|_| Vec::new()) });
    let options = Options::default();
    let found = Processes(1, None).search(&model, (&options, &Plan::default()), &()).unwrap();
    assert!(found.outcome.properties[0].counterexample().is_some(), "{:?}", found.outcome);
}

/// The only step leads to 1 the first time that it is taken, and to 2 afterwards.
#[test]
fn a_state_that_is_not_found_again_is_no_verdict_even_after_a_checkpoint() {
    let was_taken = AtomicBool::new(false);
    let step = move |at, _| (at == 0).then(|| 1 + u64::from(was_taken.swap(true, Relaxed)));
    let (model, options) = (Arc::new(Graph::new(|_| vec![0]).stepping(step)), Options::default());
    let directory = tempfile::tempdir().unwrap();
    for disk in [Disk::Checkpoint, Disk::Resume] {
        let plan = plan(disk(directory.path().to_owned()), 50_000);
        let told = panics::catch(|| Processes(2, None).search(&model, (&options, &plan), &())).unwrap_err();
        assert!(told.contains("the model gives different results for the same state"), "{told}");
    }
}

#[test]
fn a_panic_in_any_process_has_the_same_steps() {
    let options = Options::default();
    for seed in 0..6 {
        let model = Maze { seed, panics: true, rarity: 3_000, ..Maze::new(30_000) }.graph();
        let expected = panics::catch(|| in_memory(&model, &options)).unwrap_err();
        let found = panics::catch(|| Processes(4, None).search(&model, (&options, &Plan::default()), &()));
        assert!(expected.contains("take "), "{expected}");
        assert_eq!(found.unwrap_err(), expected);
    }
}

#[test]
fn without_a_disk_full_tables_end_the_search() {
    let options = (&Options::default(), &plan(Disk::Unused, 50_000));
    let found = Processes(2, None).search(&Maze::new(50_000).graph(), options, &()).unwrap();
    assert_eq!(found.outcome.cut, Some(Cut::Memory(50_000)));
    assert!(matches!(found.outcome.properties[0].finding, Finding::Unknown));
}

#[test]
fn a_disk_that_fails_ends_the_search_and_keeps_its_violations() {
    let (model, directory) = (Maze { rarity: 200, ..Maze::new(50_000) }.graph(), tempfile::tempdir().unwrap());
    let options = (&Options::default(), &plan(Disk::Spill(directory.path().to_owned()), 50_000));
    let remove = when(|now| {
        let _ = (now.distinct > 10_000).then(|| std::fs::remove_dir(directory.path()));
        false
    });
    let found = Processes(2, None).search(&model, options, &remove).unwrap();
    assert!(matches!(&found.failure, Some(Failure::Disk(error)) if error.contains("cannot create a file")));
    assert!(found.outcome.cut.is_some() && matches!(found.outcome.properties[0].finding, Finding::Unknown));
    assert_eq!(
        found.outcome.properties[1].counterexample(),
        in_memory(&model, options.0).properties[1].counterexample()
    );
}
