//! Simulations of a user's store: correct ones raise no alarm, and each bug is named by its evidence.

pub(crate) mod journal;
pub(crate) mod table;

use journal::{InFile, InMemory, Threaded};
use proofmark_raft_rs::{Simulation, StoreContext, StoreResult, on_all_processors};
use raft::Config;
use std::panic::catch_unwind;
use std::time::Duration;
use table::{Bug, TableStore};

/// The evidence for each bug, written down before it was run for the first time.
const EXPECTED: [(Bug, &str); 7] = [
    // The stored commit index is then beyond the log, and raft-rs refuses to start.
    (Bug::DeletesLogBeforeSnapshot, "panic"),
    (Bug::WritesSnapshotDataLast, "state-machine-safety"),
    (Bug::InstallsWithoutCommitIndex, "panic"),
    (Bug::LittleEndianKeys, "last_log_index"),
    (Bug::ShortKeys, "last_log_index"),
    (Bug::KeepsConflictingTail, "last_log_index"),
    (Bug::HardStateNotSynced, "voted_for"),
];

/// The file for the trace of a test that fails.
const REPORT: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/store.jsonl");

/// Returns a simulation of so many seeds, unless `PROOFMARK_SEEDS` is set.
fn simulation(seeds: u64) -> Simulation {
    Simulation::new().seeds(crate::seeds(seeds))
}

fn in_memory(bug: Option<Bug>) -> impl Fn(&StoreContext) -> StoreResult<TableStore<InMemory>> + Copy {
    move |context| TableStore::open(InMemory::default(), Some(context), bug)
}

/// Returns a store in a real file, which another thread writes.
fn in_file(sync_time: Duration) -> impl Fn(&StoreContext) -> StoreResult<TableStore<Threaded<InFile>>> {
    move |context| {
        let file = InFile::open(&context.directory().join("journal"))?;
        TableStore::open(Threaded::new(file, sync_time), Some(context), None)
    }
}

#[test]
fn a_store_that_loses_unsynced_writes_raises_no_alarm() {
    simulation(20).assert_store(in_memory(None), &Config::default(), REPORT);
}

#[test]
fn a_store_that_waits_for_a_thread_and_a_file_raises_no_alarm() {
    simulation(4).assert_store(in_file(Duration::ZERO), &Config::default(), REPORT);
}

#[test]
fn a_seed_repeats_however_long_the_store_takes() {
    let run =
        |millis| Simulation::new().ticks(100).run_store(in_file(Duration::from_millis(millis)), &Config::default(), 3);
    let (fast, slow) = (run(0), run(20));
    assert!(fast.counts.answered > 1 && fast.trace == slow.trace, "the runs of a seed differ");
}

#[test]
fn the_users_configuration_is_used_and_raises_no_alarm() {
    let default = Config::default;
    let strict = Config { pre_vote: true, check_quorum: true, batch_append: true, ..default() };
    let configs = [
        Config { election_tick: 3, heartbeat_tick: 1, ..strict.clone() },
        Config { election_tick: 100, heartbeat_tick: 10, max_size_per_msg: raft::NO_LIMIT, ..strict },
        Config { min_election_tick: 200, max_election_tick: 400, max_inflight_msgs: 1, ..default() },
        Config { max_uncommitted_size: 20, max_committed_size_per_ready: 1, skip_bcast_commit: true, ..default() },
    ];
    for config in configs {
        simulation(2).assert_store(in_memory(None), &config, REPORT);
        let run = Simulation::new().run_store(in_memory(None), &config, 0);
        assert_eq!(run.trace.contains("PreVote"), config.pre_vote);
    }
}

#[test]
#[should_panic(expected = "raft-rs refuses the configuration: election tick must be greater than heartbeat tick")]
fn an_invalid_configuration_is_refused() {
    Simulation::new().assert_store(in_memory(None), &Config { election_tick: 1, ..Config::default() }, REPORT);
}

#[test]
fn each_bug_is_named_by_its_evidence() {
    let named = on_all_processors(EXPECTED.len() as u64, |number| {
        let (bug, expected) = EXPECTED[number as usize];
        let mut others = Vec::new();
        let found = (0..100).find(|&seed| {
            let finding = Simulation::new().run_store(in_memory(Some(bug)), &Config::default(), seed).finding();
            let is_expected = finding.as_ref().is_some_and(|finding| finding.evidence == expected);
            others.extend(finding.filter(|_| !is_expected));
            is_expected
        });
        println!("{bug:?}: {expected} with seed {found:?}, before it {others:?}");
        (bug, found)
    });
    assert!(named.iter().all(|(_, seed)| seed.is_some()), "not every bug shows as expected: {named:?}");
}

#[test]
fn a_store_that_cannot_be_opened_is_a_finding() {
    let open = |_: &StoreContext| -> StoreResult<TableStore<InMemory>> { Err("no space left".into()) };
    let run = Simulation::new().run_store(open, &Config::default(), 0);
    assert_eq!(run.panic.as_deref(), Some("`open` of the store of node 1 failed: no space left"));
    assert_eq!(run.finding().unwrap().evidence, "panic");
}

#[test]
fn a_failure_is_reported_with_its_page_and_its_seed() {
    let directory = tempfile::TempDir::new().unwrap();
    let (open, file) = (in_memory(Some(Bug::WritesSnapshotDataLast)), directory.path().join("raft.jsonl"));
    let failure = catch_unwind(|| Simulation::new().assert_store(open, &Config::default(), &file)).unwrap_err();
    let report = failure.downcast::<String>().unwrap();
    assert!(report.starts_with("state-machine-safety: ") && report.contains("The events before it:"), "{report}");
    assert!(file.with_extension("jsonl.html").exists() && report.contains("raft.jsonl.html"), "{report}");
    let seed = report.split_once("PROOFMARK_SEED=").unwrap().1.split(' ').next().unwrap().parse().unwrap();
    let repeated = Simulation::new().run_store(open, &Config::default(), seed);
    assert!(std::fs::read_to_string(file).unwrap().ends_with(&repeated.trace), "seed {seed} gives another run");
}
