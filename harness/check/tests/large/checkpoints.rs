//! A search continues from any checkpoint with the same result, and refuses those that do not fit.

use super::maze::Maze;
use super::processes::Processes;
use super::{in_memory, plan};
use crate::models::Graph;
use crate::{result, when};
use proofmark_check::large::{Disk, Failure, Plan, Searched};
use proofmark_check::{Cut, Fingerprint, Options};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// Returns a plan with little memory and a checkpoint after each round.
fn eager(disk: Disk) -> Plan {
    let mut plan = plan(disk, 60_000);
    plan.checkpoint_every = Duration::ZERO;
    plan
}

fn resume(model: &Arc<Graph>, options: &Options, directory: &Path, processes: usize) -> Result<Searched, String> {
    Processes(processes, None).search(model, (options, &plan(Disk::Resume(directory.to_owned()), 100_000)), &())
}

fn files(directory: &Path) -> Vec<PathBuf> {
    let entries = directory.read_dir().unwrap().map(|entry| entry.unwrap().path());
    entries.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

fn copy(from: &Path) -> tempfile::TempDir {
    let copy = tempfile::tempdir().unwrap();
    for file in files(from) {
        let to = copy.path().join(file.strip_prefix(from).unwrap());
        fs::create_dir_all(to.parent().unwrap()).unwrap();
        fs::copy(file, to).unwrap();
    }
    copy
}

/// Returns a checkpoint from the middle of a search.
fn half_way(model: &Arc<Graph>, options: &Options) -> tempfile::TempDir {
    let directory = tempfile::tempdir().unwrap();
    let start = plan(Disk::Checkpoint(directory.path().to_owned()), 60_000);
    let stopped = Processes(1, None)
        .search(model, (options, &start), &when(|now| now.distinct > model.last.div_ceil(2)))
        .unwrap();
    assert_eq!((stopped.outcome.cut, stopped.saved_states), (Some(Cut::Interrupted), Some(stopped.outcome.distinct)));
    directory
}

/// A copy of the directory is what a kill leaves behind.
#[test]
fn a_kill_after_any_round_changes_nothing() {
    let model = Maze::new(6_000).graph();
    for fingerprint in [Fingerprint::Bits64, Fingerprint::Bits128] {
        let (options, directory) = (Options { fingerprint, ..Options::default() }, tempfile::tempdir().unwrap());
        let expected = result(&in_memory(&model, &options));
        let copies = Mutex::new(Vec::new());
        let watch = when(|_| {
            copies.lock().unwrap().push(copy(directory.path()));
            false
        });
        let plan = eager(Disk::Checkpoint(directory.path().to_owned()));
        assert_eq!(result(&Processes(2, None).search(&model, (&options, &plan), &watch).unwrap().outcome), expected);
        drop(watch);
        let mut copies = copies.into_inner().unwrap();
        assert!(copies.len() > 20);
        copies.push(directory);
        let mut last = 0;
        for (copy, processes) in copies.iter().zip([1, 4, 3].into_iter().cycle()) {
            let found = resume(&model, &options, copy.path(), processes).unwrap();
            assert_eq!(result(&found.outcome), expected);
            assert!(found.resources.resumed_states >= Some(last));
            last = found.resources.resumed_states.unwrap();
            // A finished search keeps only its result.
            assert!(files(copy.path()).iter().map(|file| file.metadata().unwrap().len()).sum::<u64>() < 2_000);
        }
        assert!(last > 5_000);
    }
}

#[test]
fn a_search_continues_after_losing_a_process_again_and_again() {
    let (model, options, directory) = (Maze::new(20_000).graph(), Options::default(), tempfile::tempdir().unwrap());
    // Each run dies one exchange later, so that every kind of exchange is the last one of some run.
    for (life, processes) in (20..200).zip([2, 4, 3].into_iter().cycle()) {
        let plan = eager(Disk::resume_or_start(directory.path().to_owned()));
        let found = Processes(processes, Some(life)).search(&model, (&options, &plan), &()).unwrap();
        let Some(failure) = found.failure else {
            assert!(life > 45, "{life}");
            let found = resume(&model, &options, directory.path(), 1).unwrap();
            return assert_eq!(result(&found.outcome), result(&in_memory(&model, &options)));
        };
        assert_eq!(failure, Failure::Network(format!("process {} was lost", processes - 1)));
        assert!(found.outcome.cut.is_some());
    }
    panic!("the search makes no progress");
}

#[test]
fn a_search_continues_beyond_its_limits() {
    let model = Maze { initial: 40, ..Maze::new(6_000) }.graph();
    let expected = result(&in_memory(&model, &Options::default()));
    for limited in [
        Options { max_depth: Some(4), ..Options::default() },
        Options { max_states: Some(2_000), ..Options::default() },
        Options { max_states: Some(10), max_depth: Some(1), ..Options::default() },
        Options { fail_fast: true, ..Options::default() },
        Options { timeout: Some(Duration::ZERO), ..Options::default() },
    ] {
        let directory = tempfile::tempdir().unwrap();
        let search = |options| {
            let plan = eager(Disk::resume_or_start(directory.path().to_owned()));
            Processes(1, None).search(&model, (&options, &plan), &()).unwrap().outcome
        };
        assert!(search(limited).cut.is_some());
        assert_eq!(result(&search(Options::default())), expected);
    }
}

#[test]
fn a_checkpoint_of_another_search_is_refused_and_kept() {
    let (model, options) = (Maze::new(6_000).graph(), Options::default());
    let directory = half_way(&model, &options);
    let path = directory.path().to_owned();
    let refusal = |options: &Options, plan: Plan| Processes(1, None).search(&model, (options, &plan), &()).unwrap_err();
    let mut other = eager(Disk::Resume(path.clone()));
    other.identity.insert("model".to_owned(), "other".to_owned());
    assert!(refusal(&options, other).ends_with("another search: model is `none` there and `other` here"));
    let wide = Options { fingerprint: Fingerprint::Bits128, ..Options::default() };
    assert!(refusal(&wide, eager(Disk::Resume(path.clone()))).contains("fingerprint is `64` there and `128` here"));
    assert!(refusal(&options, eager(Disk::Checkpoint(path.clone()))).contains("already has a checkpoint"));
    assert!(refusal(&options, eager(Disk::Resume(path.join("none")))).contains("there is no checkpoint"));
    for (old, new, error) in
        [("\"checkpoint\":1", "\"checkpoint\":2", "format version 2"), (" build ", " build 0", "same executable")]
    {
        let manifest = copy(&path);
        let text = fs::read_to_string(path.join("checkpoint.jsonl")).unwrap();
        fs::write(manifest.path().join("checkpoint.jsonl"), text.replace(old, new)).unwrap();
        assert!(resume(&model, &options, manifest.path(), 1).unwrap_err().contains(error));
    }
    fs::write(path.join("frontier/notes.txt"), "mine").unwrap();
    assert_eq!(result(&resume(&model, &options, &path, 1).unwrap().outcome), result(&in_memory(&model, &options)));
    assert!(path.join("frontier/notes.txt").exists());
}

#[test]
fn any_damage_to_a_checkpoint_is_refused() {
    let (model, options) = (Maze::new(6_000).graph(), Options::default());
    let (directory, mut random) = (half_way(&model, &options), fastrand::Rng::with_seed(26));
    for file in files(directory.path()).iter().filter(|file| !file.ends_with("lock")) {
        let sound = fs::read(file).unwrap();
        for _ in 0..if file.ends_with("checkpoint.jsonl") { 200 } else { 3 } {
            let (mut bytes, at) = (sound.clone(), random.usize(..sound.len() - 1));
            match random.u8(..5) {
                0 => fs::remove_file(file).unwrap(),
                1 => fs::write(file, &bytes[..at]).unwrap(),
                _ => {
                    bytes[at] ^= 1 << random.u8(..8);
                    fs::write(file, bytes).unwrap();
                }
            }
            let error = resume(&model, &options, directory.path(), 2).unwrap_err();
            assert!(error.contains("checkpoint"), "{}: {error}", file.display());
            fs::write(file, &sound).unwrap();
        }
    }
    assert_eq!(resume(&model, &options, directory.path(), 2).unwrap().outcome.cut, None);
}

#[test]
fn two_searches_cannot_share_a_directory() {
    let (model, options, directory) = (Maze::new(100).graph(), Options::default(), tempfile::tempdir().unwrap());
    let second = std::sync::OnceLock::new();
    let watch = when(|_| second.get_or_init(|| resume(&model, &options, directory.path(), 1)).is_err());
    Processes(1, None)
        .search(&model, (&options, &eager(Disk::Checkpoint(directory.path().to_owned()))), &watch)
        .unwrap();
    assert!(second.get().unwrap().as_ref().unwrap_err().contains("another search is using"));
}
