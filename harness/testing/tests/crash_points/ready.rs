//! The ready models, on a map in one file and a log with a file for each entry.

use crate::report::fails;
use proofmark_test_support::reports::line_of;
use proofmark_testing::crash_points::CrashTest;
use proofmark_testing::driver::Driver;
use proofmark_testing::ready::{Log, LogModel, Map, MapModel};
use proofmark_testing::sim::FaultKind;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{ErrorKind, Result, Write};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

type Tree = BTreeMap<Vec<u8>, Vec<u8>>;

/// Most stores do not handle errors, and a crash that loses all changes or none shows their bugs.
const OTHER_FAULTS: [FaultKind; 6] = [
    FaultKind::FailingDisk,
    FaultKind::FullDisk,
    FaultKind::TornWrite,
    FaultKind::Kill,
    FaultKind::WallClockJump,
    FaultKind::PauseClient,
];

/// Leaves out the long walk, and lets no test depend on the speed of the machine.
fn short<M, C>(driver: Driver<M, C>) -> Driver<M, C> {
    driver.sample(32).walk_steps(0).time_limit(Duration::from_secs(10_000))
}

fn sync_directory() -> Result<()> {
    File::open("/")?.sync_all()
}

/// Replaces a file atomically. The new name is not yet durable.
fn replace(path: &str, bytes: &[u8]) -> Result<()> {
    let mut file = File::create("/new")?;
    file.write_all(bytes)?;
    file.sync_all()?;
    fs::rename("/new", path)
}

fn load() -> proofmark_testing::driver::Result<Tree> {
    sync_directory()?;
    match fs::read("/map") {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Tree::new()),
        bytes => Ok(serde_json::from_slice::<Vec<_>>(&bytes?)?.into_iter().collect()),
    }
}

fn save(tree: &Tree) -> Result<()> {
    replace("/map", &serde_json::to_vec(&tree.iter().collect::<Vec<_>>())?)
}

/// Returns a map that keeps its changes in memory.
fn map() -> Map<Tree> {
    Map::new(load)
        .key_sizes(1..=1)
        .value_sizes(1..=1)
        .put(|tree, key, value| Ok(_ = tree.insert(key.to_vec(), value.to_vec())))
        .scan(|tree| Ok(tree.clone().into_iter().collect()))
        .configure(short)
}

#[test]
fn with_a_flush_only_the_changes_before_it_must_survive() {
    let flushed = map().flush(|tree| Ok(save(tree).and_then(|()| sync_directory())?));
    let coverage = flushed.configure(|driver| driver.sample(16)).reopen(load).without(OTHER_FAULTS).assert_ok();
    assert!(coverage.states > 0, "{coverage}");

    fails(map().flush(|tree| Ok(save(tree)?)).reopen(load), &["Map diverges", "Put(", "Flush"]);
    fails(map().reopen(load), &["Map diverges", "Put("]);
}

#[test]
fn a_batch_must_be_atomic() {
    let one_by_one = Map::new(load)
        .key_sizes(1..=1)
        .value_sizes(1..=1)
        .batch(|tree, changes| {
            for &(key, value) in changes {
                match value {
                    Some(value) => tree.insert(key.to_vec(), value.to_vec()),
                    None => tree.remove(key),
                };
                save(tree)?;
                sync_directory()?;
            }
            Ok(())
        })
        .get(|tree, key| Ok(tree.get(key).cloned()))
        .configure(short);
    fails(one_by_one.reopen(load).without(OTHER_FAULTS), &["Map diverges: after ", "Batch(["]);
}

#[test]
fn a_remove_must_undo_a_failed_put() {
    let store = |tree: &mut Tree, next: Tree| save(&next).and_then(|()| sync_directory()).map(|()| *tree = next);
    let skips_absent_keys = Map::new(load)
        .key_sizes(1..=1)
        .value_sizes(1..=1)
        .put(move |tree, key, value| {
            let mut next = tree.clone();
            next.insert(key.to_vec(), value.to_vec());
            Ok(store(tree, next)?)
        })
        .remove(move |tree, key| {
            let mut next = tree.clone();
            if next.remove(key).is_some() { Ok(store(tree, next)?) } else { Ok(()) }
        })
        .get(|tree, key| Ok(tree.get(key).cloned()))
        .configure(|driver| short(driver).sample(4));
    let others = OTHER_FAULTS.into_iter().filter(|&kind| kind != FaultKind::FailingDisk);
    let test = skips_absent_keys.reopen(load).without(others);
    fails(test, &["Map diverges: after a failed call", "Put(", "which fails", "Remove(", "RetryOrUndoAfterError"]);
}

#[test]
fn a_recovery_meets_keys_with_the_same_value() {
    // The file has each value once, with its keys.
    type KeysByValue = BTreeMap<Vec<u8>, Vec<Vec<u8>>>;
    let test = |restores_all_keys: bool, steps: u64| {
        let open = move || -> proofmark_testing::driver::Result<Tree> {
            let mut tree = Tree::new();
            for (value, keys) in load()? {
                let keys: Vec<Vec<u8>> = serde_json::from_slice(&keys)?;
                let restored = if restores_all_keys { keys.len() } else { 1 };
                tree.extend(keys.into_iter().take(restored).map(|key| (key, value.clone())));
            }
            Ok(tree)
        };
        Map::new(open)
            .key_sizes(1..=1)
            .value_sizes(8..=8)
            .put(|tree, key, value| {
                tree.insert(key.to_vec(), value.to_vec());
                let mut keys_by_value = KeysByValue::new();
                for (key, value) in tree {
                    keys_by_value.entry(value.clone()).or_default().push(key.clone());
                }
                let encode = |(value, keys)| (value, serde_json::to_vec(&keys).unwrap());
                Ok(save(&keys_by_value.into_iter().map(encode).collect()).and_then(|()| sync_directory())?)
            })
            .scan(|tree| Ok(tree.clone().into_iter().collect()))
            .configure(move |driver| short(driver).sample(steps))
            .reopen(open)
            .without(OTHER_FAULTS)
    };
    let report = fails(test(false, 400), &["Map diverges", "8 shared bytes)", "8 shared bytes)"]);
    let pin = line_of(&report, "saved as: ");
    assert!(test(true, 4).pin_file(pin).assert_ok().states > 0);
}

#[test]
fn the_long_walk_takes_each_kind_of_action_about_as_often() {
    // The model has far more puts than compactions, and only the long walk has this many steps.
    let test: CrashTest<MapModel, (Tree, usize)> = Map::new(|| Ok((load()?, 0)))
        .value_sizes(1..=1)
        .put(|(tree, _), key, value| {
            tree.insert(key.to_vec(), value.to_vec());
            Ok(save(tree).and_then(|()| sync_directory())?)
        })
        .scan(|(tree, _)| Ok(tree.clone().into_iter().collect()))
        .compact(|(_, compactions)| {
            *compactions += 1;
            if *compactions == 20 { Err("the twentieth compaction".into()) } else { Ok(()) }
        })
        .configure(|driver| driver.sample(4).time_limit(Duration::from_secs(10_000)))
        .reopen(|| Ok((load()?, 0)));
    fails(test.without(OTHER_FAULTS), &["the twentieth compaction", "saved as: "]);
}

/// Returns the indices of the log's entries.
fn indices() -> Result<Vec<u64>> {
    let mut indices = Vec::new();
    for file in fs::read_dir("/")? {
        indices.extend(file?.file_name().to_string_lossy().parse::<u64>());
    }
    indices.sort_unstable();
    Ok(indices)
}

fn open_log() -> proofmark_testing::driver::Result {
    Ok(sync_directory()?)
}

/// Returns a log that truncates its end one entry at a time.
fn log(removes_newest_first: bool) -> Log<()> {
    Log::new(open_log)
        .entry_sizes(1..=1)
        .append(|(), entry| {
            replace(&format!("/{}", indices()?.len()), entry)?;
            Ok(sync_directory()?)
        })
        .read(|()| indices()?.iter().map(|index| Ok(fs::read(format!("/{index}"))?)).collect())
        .truncate_back(move |(), start| {
            let mut removed: Vec<_> = indices()?.into_iter().filter(|&index| index >= start).collect();
            if removes_newest_first {
                removed.reverse();
            }
            for index in removed {
                fs::remove_file(format!("/{index}"))?;
                sync_directory()?;
            }
            Ok(())
        })
        .configure(short)
}

#[test]
fn an_interrupted_truncation_may_be_partial_but_must_leave_no_gap() {
    log(true).reopen(open_log).without(OTHER_FAULTS).assert_ok();
    let gap = log(false).reopen(open_log).without(OTHER_FAULTS);
    fails(gap, &["Log diverges: after ", "TruncateBack("]);
}

#[test]
fn a_truncation_may_be_partial_until_a_flush() {
    fn open() -> proofmark_testing::driver::Result<Vec<u8>> {
        sync_directory()?;
        Ok(if fs::exists("/log")? { fs::read("/log")? } else { Vec::new() })
    }

    // Each change makes the previous one durable.
    let test = |flush: fn(&[u8]) -> Result<()>| -> CrashTest<LogModel, Vec<u8>> {
        Log::new(open)
            .entry_sizes(1..=1)
            .append(|log, entry| {
                log.extend_from_slice(entry);
                Ok(sync_directory().and_then(|()| replace("/log", log))?)
            })
            .read(|log| Ok(log.iter().map(|&entry| vec![entry]).collect()))
            .truncate_back(|log, start| {
                while log.len() as u64 > start {
                    log.pop();
                    sync_directory().and_then(|()| replace("/log", log))?;
                }
                Ok(())
            })
            .flush(move |log| Ok(flush(log)?))
            .configure(|driver| short(driver).sample(100))
            .reopen(open)
            .without(OTHER_FAULTS)
    };
    assert!(test(|_| sync_directory()).assert_ok().states > 0);

    // This flush syncs an append, but not the removal of the last entry.
    let skips_empty_log = test(|log| if log.is_empty() { Ok(()) } else { sync_directory() });
    fails(skips_empty_log, &["Log diverges: after ", "TruncateBack(0)", "Flush"]);
}

#[test]
fn released_entries_do_not_count_towards_the_limit_of_a_log() {
    static MAX_APPENDS: AtomicUsize = AtomicUsize::new(0);
    Log::new(|| Ok(Vec::new()))
        .entry_sizes(1..=1)
        .append(|log, entry| {
            log.push(entry.to_vec());
            MAX_APPENDS.fetch_max(log.len(), Ordering::Relaxed);
            Ok(())
        })
        .read(|log| Ok(log.clone()))
        .truncate_front(|_, _| Ok(()))
        .configure(|driver| driver.sample(1_500).time_limit(Duration::from_secs(10_000)))
        .assert_ok();
    assert!(MAX_APPENDS.load(Ordering::Relaxed) > 128);
}
