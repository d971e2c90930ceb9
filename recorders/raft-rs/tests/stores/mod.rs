//! Simulations of a user's store: correct ones raise no alarm, and each bug is named by its evidence.

pub(crate) mod journal;
pub(crate) mod table;

use journal::{InFile, InMemory, Syncs, Threaded};
use proofmark_raft_rs::{Simulation, StoreContext, StoreResult, on_all_processors};
use proofmark_raft_runs::sim::assert_named;
use raft::Config;
use std::fs;
use std::panic::catch_unwind;
use std::path::Path;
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

/// Returns a simulation of so many seeds.
fn simulation(seeds: u64) -> Simulation {
    Simulation::new().seeds(seeds)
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

/// Returns the message with which a store in a file fails its test, if it does.
fn failure_in_file(simulation: Simulation, syncs: Syncs) -> Option<String> {
    let open = |context: &StoreContext| {
        TableStore::open(InFile::with_syncs(&context.directory().join("journal"), syncs)?, Some(context), None)
    };
    let directory = tempfile::TempDir::new().unwrap();
    let file = directory.path().join("raft.jsonl");
    let result = catch_unwind(|| simulation.shrinking(false).assert_store(open, &Config::default(), file));
    result.err().map(|failure| *failure.downcast().unwrap())
}

#[test]
fn a_failure_is_found_in_a_store_that_omits_the_sync_of_its_file_or_its_directory() {
    for syncs in [Syncs { file: false, directory: true }, Syncs { file: true, directory: false }] {
        let report = failure_in_file(simulation(2).accept(["no-power-loss"]), syncs).expect("the store is broken");
        assert!(report.contains("last_log_index is 0,") && report.contains("`synced` had not reported"), "{report}");
    }
}

#[test]
fn a_failure_is_reported_for_a_store_that_never_syncs_unless_its_test_accepts_that() {
    let never = Syncs { file: false, directory: false };
    let report = failure_in_file(simulation(1), never).expect("the test has a gap");
    assert!(report.starts_with("incomplete: ") && report.ends_with(r#"`.accept(["no-power-loss"])`."#), "{report}");
    assert_eq!(failure_in_file(simulation(1).accept(["no-power-loss"]), never), None);
    assert_eq!(failure_in_file(simulation(1).without(["crash", "crash-in-call"]), never), None);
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
    on_all_processors(EXPECTED.len() as u64, |number| {
        let (bug, expected) = EXPECTED[number as usize];
        let run = |seed| Simulation::new().run_store(in_memory(Some(bug)), &Config::default(), seed).finding();
        assert_named(&bug, expected, 100, &run);
    });
}

#[test]
fn a_store_that_cannot_be_opened_is_a_finding() {
    let open = |_: &StoreContext| -> StoreResult<TableStore<InMemory>> { Err("no space left".into()) };
    let run = Simulation::new().run_store(open, &Config::default(), 0);
    assert_eq!(run.panic.as_deref(), Some("`open` of the store of node 1 failed: no space left"));
    assert_eq!(run.finding().unwrap().evidence, "panic");
}

/// Returns the message with which a store with a bug fails its test.
fn report_of(simulation: Simulation, bug: Bug, file: &Path) -> String {
    let failure = catch_unwind(|| simulation.assert_store(in_memory(Some(bug)), &Config::default(), file));
    *failure.unwrap_err().downcast().unwrap()
}

#[test]
fn a_failure_is_shrunk_and_saved_and_its_plan_replays() {
    let directory = tempfile::TempDir::new().unwrap();
    let [shrunk, replayed] = ["shrunk.jsonl", "replayed.jsonl"].map(|name| directory.path().join(name));
    let report = report_of(Simulation::new(), Bug::WritesSnapshotDataLast, &shrunk);
    println!("{report}");
    assert!(report.starts_with("state-machine-safety: ") && report.contains("The faults, shrunk from "), "{report}");
    let plan =
        fs::read_to_string(report.split_once("PROOFMARK_PLAN='").unwrap().1.split_once('\'').unwrap().0).unwrap();
    assert!(plan.contains("crash-in-call") && plan.matches("kind").count() <= 5, "{report}");
    let pinned = Simulation::new().seeds(0).pin(&plan).pin_seeds(4);
    assert_eq!(report_of(pinned, Bug::WritesSnapshotDataLast, &replayed).lines().next(), report.lines().next());
    assert!(fs::read(shrunk).unwrap() == fs::read(&replayed).unwrap(), "the plan gives another run");
    pinned.assert_store(in_memory(None), &Config::default(), replayed);
}

#[test]
#[should_panic(expected = "cannot pin the plan: fault 1 of the plan (crash of node-6 from 1 to 2 ms) names `node-6`")]
fn a_plan_with_an_unknown_host_is_refused() {
    let fault = r#"{"kind":"crash","start_ms":1,"end_ms":2,"hosts":["node-6"]}"#;
    _ = Simulation::new().pin(&format!(r#"{{"version":1,"seed":0,"duration_ms":9,"faults":[{fault}]}}"#));
}

#[test]
fn a_failure_is_reported_with_its_page_and_its_seed() {
    let directory = tempfile::TempDir::new().unwrap();
    let file = directory.path().join("raft.jsonl");
    let report = report_of(Simulation::new().shrinking(false), Bug::WritesSnapshotDataLast, &file);
    assert!(report.starts_with("state-machine-safety: ") && report.contains("The events before it:"), "{report}");
    assert!(file.with_extension("jsonl.html").exists() && report.contains("raft.jsonl.html"), "{report}");
    let seed = report.split_once("PROOFMARK_SEED=").unwrap().1.split(' ').next().unwrap().parse().unwrap();
    let repeated = Simulation::new().run_store(in_memory(Some(Bug::WritesSnapshotDataLast)), &Config::default(), seed);
    assert!(fs::read_to_string(file).unwrap().ends_with(&repeated.trace), "seed {seed} gives another run");
}
