//! The ready models, on a map in one file and a log with a file for each entry.

use crate::report::fails;
use proofmark_testing::driver::Driver;
use proofmark_testing::ready::{Log, Map};
use proofmark_testing::sim::FaultKind;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{ErrorKind, Result, Write};
use std::time::Duration;

type Tree = BTreeMap<Vec<u8>, Vec<u8>>;

/// The stores do not handle errors, and a crash that loses all changes or none shows their bugs.
const OTHER_FAULTS: [FaultKind; 4] =
    [FaultKind::FailingDisk, FaultKind::FullDisk, FaultKind::TornWrite, FaultKind::Kill];

/// Leaves out the long walk, and lets no test depend on the speed of the machine.
fn short<M, C>(driver: Driver<M, C>) -> Driver<M, C> {
    driver.sample(32).walk_steps(0).timeout(Duration::from_secs(10_000))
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
    let coverage = flushed.configure(|driver| driver.sample(16)).reopen(load).without(OTHER_FAULTS).run();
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
    log(true).reopen(open_log).without(OTHER_FAULTS).run();
    let gap = log(false).reopen(open_log).without(OTHER_FAULTS);
    fails(gap, &["Log diverges: after ", "TruncateBack("]);
}
