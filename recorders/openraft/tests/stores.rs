//! Storages that take time, wait for threads and write files, with and without bugs.

mod disk;
#[cfg(unix)]
mod processes;
mod storage;

use disk::{Batch, Contents, Disk, Syncs};
use proofmark_openraft::v0_9::Store;
use proofmark_openraft::v0_9::openraft::Config;
use proofmark_openraft::{Counts, Finding, Simulation, StoreRun, on_all_processors};
use std::collections::BTreeMap;
use std::error::Error;
use std::fs;
use std::panic::catch_unwind;
use std::path::Path;
use std::sync::Mutex;
use std::thread::JoinHandle;
use storage::{Bug, Storage, Types};

#[derive(Clone, Copy, Debug)]
enum Medium {
    Slow,
    Threads,
    Files(Syncs),
    /// `open` fails.
    Missing,
}

struct Stores {
    medium: Medium,
    bug: Option<Bug>,
    contents: Mutex<BTreeMap<u64, Contents>>,
    threads: Mutex<BTreeMap<u64, JoinHandle<()>>>,
}

impl Stores {
    fn new(medium: Medium, bug: Option<Bug>) -> Self {
        Self { medium, bug, contents: Mutex::default(), threads: Mutex::default() }
    }

    fn storage(&self, id: u64, directory: &Path) -> Result<Storage, Box<dyn Error>> {
        let contents = self.contents.lock().unwrap().entry(id).or_default().clone();
        let disk = match self.medium {
            Medium::Slow => Disk::slow(contents),
            Medium::Threads => {
                let (disk, thread) = Disk::with_thread(contents);
                self.threads.lock().unwrap().insert(id, thread);
                disk
            }
            Medium::Files(syncs) => Disk::in_directory(directory, syncs)?,
            Medium::Missing => return Err("there is no disk".into()),
        };
        Ok(Storage::new(disk, self.bug))
    }
}

impl Store for Stores {
    type Types = Types;
    #[cfg(feature = "storage-v2")]
    type Log = Storage;
    #[cfg(feature = "storage-v2")]
    type Machine = Storage;
    #[cfg(not(feature = "storage-v2"))]
    type Storage = Storage;

    #[cfg(feature = "storage-v2")]
    async fn open(&self, id: u64, directory: &Path) -> Result<(Storage, Storage), Box<dyn Error>> {
        self.storage(id, directory).map(|storage| (storage.clone(), storage))
    }

    #[cfg(not(feature = "storage-v2"))]
    async fn open(&self, id: u64, directory: &Path) -> Result<Storage, Box<dyn Error>> {
        self.storage(id, directory)
    }

    async fn crash(&self, id: u64) {
        let thread = self.threads.lock().unwrap().remove(&id);
        if let Some(thread) = thread {
            thread.join().unwrap();
        }
    }

    fn command(&self, number: u64) -> u64 {
        number
    }

    async fn digest(&self, storage: &Storage) -> String {
        storage.state().to_string()
    }
}

fn run(medium: Medium, bug: Option<Bug>, seed: u64) -> StoreRun {
    Simulation::new().run_store(Stores::new(medium, bug), &Config::default(), seed)
}

/// Asserts that no seed has a finding, that every tenth repeats its run, and that the faults have happened.
fn raises_no_alarm(medium: Medium) {
    let all = on_all_processors(crate::seeds(10), |seed| {
        let first = run(medium, None, seed);
        assert_eq!(first.finding, None, "seed {seed}");
        if seed % 10 == 0 {
            // On a busy machine, a thread may stall for so long that one run takes it for a lock.
            let again = || run(medium, None, seed).trace;
            let second = again();
            let is_repeated = second == first.trace
                || (matches!(medium, Medium::Threads) && [&first.trace, &second].contains(&&again()));
            assert!(is_repeated, "the runs of seed {seed} differ");
        }
        first.counts
    });
    let sum = |count: fn(&Counts) -> u64| all.iter().map(count).sum::<u64>();
    let sums =
        [sum(|run| run.crashes), sum(|run| run.crashes_in_calls), sum(|run| run.snapshots), sum(|run| run.changes)];
    println!("{medium:?}, {} seeds: crashes, crashes in calls, snapshots, changes: {sums:?}", all.len());
    assert!(sums.iter().all(|sum| *sum >= all.len() as u64), "{sums:?}");
}

#[test]
fn slow_writes_raise_no_alarm() {
    raises_no_alarm(Medium::Slow);
}

#[test]
fn writes_in_a_thread_raise_no_alarm() {
    raises_no_alarm(Medium::Threads);
}

#[test]
fn writes_to_files_raise_no_alarm() {
    // openraft requires no sync of a truncation.
    raises_no_alarm(Medium::Files(|batch| batch.iter().any(|(_, value)| value.is_some())));
}

#[test]
fn a_failure_is_found_in_files_whose_entries_are_not_synced() {
    let directory = tempfile::tempdir().unwrap();
    let syncs = |batch: &Batch| batch.iter().any(|(key, _)| key[0] != 0);
    let report = report_of(Simulation::new().shrinking(false), Medium::Files(syncs), None, &directory.path().join("t"));
    assert!(report.starts_with("last_log_") && report.contains("`synced` had not reported"), "{report}");
}

#[test]
fn a_failure_is_reported_for_files_that_are_never_synced_but_not_for_their_twin() {
    let directory = tempfile::tempdir().unwrap();
    let (simulation, file) = (Simulation::new().seeds(1), directory.path().join("raft.jsonl"));
    let report = report_of(simulation, Medium::Files(|_| false), None, &file);
    assert!(report.starts_with("incomplete: ") && report.ends_with(r#"`.accept(["no-power-loss"])`."#), "{report}");
    simulation.assert_store(|| Stores::new(Medium::Files(|_| true), None), &Config::default(), file);
}

#[test]
fn long_timeouts_raise_no_alarm() {
    let times = Config {
        heartbeat_interval: 500,
        election_timeout_min: 1_500,
        election_timeout_max: 3_000,
        ..Config::default()
    };
    for seed in 0..5 {
        let run = Simulation::new().run_store(Stores::new(Medium::Slow, None), &times, seed);
        assert_eq!(run.finding, None, "seed {seed}");
        assert!(run.counts.answered > 1, "seed {seed}");
    }
}

/// Events of one node after those of another are what separate files give.
#[test]
fn the_order_between_nodes_does_not_matter() {
    for seed in 0..crate::seeds(4).min(50) {
        let trace = run(Medium::Slow, None, seed).trace;
        let mut lines: Vec<_> = trace.lines().collect();
        for sign in [1, -1] {
            lines.sort_by_cached_key(|line| {
                line.split_once("\"node\":").map(|(_, rest)| sign * i16::from(rest.as_bytes()[0]))
            });
            assert_eq!(Finding::of_trace(&lines.join("\n")), None, "seed {seed}");
        }
    }
}

/// Asserts that the first finding in the default number of seeds has this evidence.
fn is_found(medium: Medium, bug: Bug, evidence: &str) {
    let found = (0..100).find_map(|seed| Some((seed, run(medium, Some(bug), seed).finding?)));
    println!("{bug:?}, {medium:?}: {found:?}");
    assert_eq!(found.map(|(_, finding)| finding.evidence).as_deref(), Some(evidence), "{bug:?}, {medium:?}");
}

#[test]
fn an_installation_that_is_not_atomic_is_found() {
    is_found(Medium::Slow, Bug::InstallsInTwoWrites, "state-machine-safety");
    is_found(Medium::Threads, Bug::InstallsInTwoWrites, "state-machine-safety");
    is_found(Medium::Files(|_| true), Bug::InstallsInTwoWrites, "state-machine-safety");
}

#[test]
fn an_installation_that_fails_is_found() {
    // openraft purges the log although the installation has failed. A node that crashes before it stops by itself then
    // restarts without its members, and that is found first.
    let findings = (0..100).filter_map(|seed| run(Medium::Slow, Some(Bug::InstallationFails), seed).finding);
    let evidence = findings.map(|finding| finding.evidence).find(|evidence| evidence != "latest_voters");
    assert_eq!(evidence.as_deref(), Some("panic"));
}

#[test]
fn a_vote_that_is_lost_altogether_is_found() {
    is_found(Medium::Slow, Bug::VoteIsNotRead, "current_term");
}

#[test]
fn a_snapshot_that_races_with_apply_is_found() {
    is_found(Medium::Slow, Bug::BuildsDuringApply, "state-machine-safety");
}

#[test]
fn keys_that_sort_wrongly_beyond_255_are_found() {
    is_found(Medium::Slow, Bug::LittleEndianKeys, "log-read");
}

/// Returns the message with which a store fails its test.
fn report_of(simulation: Simulation, medium: Medium, bug: Option<Bug>, file: &Path) -> String {
    let failure = catch_unwind(|| simulation.assert_store(|| Stores::new(medium, bug), &Config::default(), file));
    *failure.unwrap_err().downcast().unwrap()
}

#[test]
fn a_failure_is_shrunk_and_saved_and_its_plan_replays() {
    let directory = tempfile::tempdir().unwrap();
    let [shrunk, replayed] = ["shrunk.jsonl", "replayed.jsonl"].map(|name| directory.path().join(name));
    let report = report_of(Simulation::new(), Medium::Slow, Some(Bug::VoteIsNotRead), &shrunk);
    println!("{report}");
    assert!(report.starts_with("current_term: ") && report.contains("The faults, shrunk from "), "{report}");
    let plan =
        fs::read_to_string(report.split_once("PROOFMARK_PLAN='").unwrap().1.split_once('\'').unwrap().0).unwrap();
    assert_eq!(plan.matches("kind").count(), 1, "{report}");
    let pinned = Simulation::new().seeds(0).pin(&plan).pin_seeds(4).accept(["no-power-loss"]);
    let replay = report_of(pinned, Medium::Slow, Some(Bug::VoteIsNotRead), &replayed);
    assert_eq!(replay.lines().next(), report.lines().next());
    assert!(fs::read(shrunk).unwrap() == fs::read(&replayed).unwrap(), "the plan gives another run");
    pinned.assert_store(|| Stores::new(Medium::Slow, None), &Config::default(), replayed);
}

#[test]
#[should_panic(expected = "(full disk of leader from 1 to 2 ms) is of a kind that this tool cannot inject")]
fn a_plan_with_another_kind_of_fault_is_refused() {
    let fault = r#"{"kind":"full-disk","start_ms":1,"end_ms":2,"hosts":["leader"]}"#;
    _ = Simulation::new().pin(&format!(r#"{{"version":1,"seed":0,"duration_ms":9,"faults":[{fault}]}}"#));
}

#[test]
fn a_failure_is_reported_with_its_page_and_seed() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("raft.jsonl");
    let report = |medium, bug| report_of(Simulation::new().shrinking(false), medium, bug, &file);
    let message = report(Medium::Missing, None);
    assert!(message.starts_with("open: node 1: the store cannot be opened: there is no disk\n"), "{message}");
    let message = report(Medium::Slow, Some(Bug::LittleEndianKeys));
    for part in ["log-read: node ", "The events before it:", "raft.jsonl.html", "PROOFMARK_SEED="] {
        assert!(message.contains(part), "{message}");
    }
    assert!(directory.path().join("raft.jsonl.html").exists());
}
