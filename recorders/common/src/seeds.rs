//! Runs of many seeds.

use crate::Finding;
use crate::report::report;
use proofmark_scenario::saved;
use proofmark_scenario::search::{find_first, processors};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;

/// Fails a test unless the runs of the first `seeds` seeds have no finding. `run` returns the trace of a seed and its
/// finding, which includes that of [`Finding::of_trace`].
///
/// The report is that of [`Trace::assert_valid`](crate::Trace::assert_valid) for the lowest seed that fails, and ends
/// with the command that repeats it. If the environment variable `PROOFMARK_SEED` is set, only that seed is run.
///
/// # Panics
/// If a run has a finding or panics, if `seeds` is 0, or if `PROOFMARK_SEED` is not a number.
#[track_caller]
pub fn assert_seeds(seeds: u64, file: &Path, run: impl Fn(u64) -> (String, Option<Finding>) + Sync) {
    assert!(seeds > 0, "the number of seeds is 0, so nothing would be checked");
    let failure = |seed| {
        let (trace, finding) = run(seed);
        finding.map(|finding| (seed, trace, finding))
    };
    let first = match saved::number("PROOFMARK_SEED") {
        Ok(Some(seed)) => failure(seed),
        Ok(None) => find_first(processors(), seeds, failure),
        Err(error) => panic!("{error}"),
    };
    let Some((seed, trace, finding)) = first else { return };
    let report = report(&trace, Some(&finding), file).unwrap_or_default();
    panic!("{report}\nto repeat this run: {}", saved::command(&format!("PROOFMARK_SEED={seed}")));
}

/// Does something with the first seeds, on all processors, and returns the results in any order.
///
/// # Panics
/// If a run panics.
pub fn on_all_processors<R: Send>(seeds: u64, run: impl Fn(u64) -> R + Sync) -> Vec<R> {
    let next = AtomicU64::new(0);
    let work = || {
        let seeds = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed)).take_while(|seed| *seed < seeds);
        seeds.map(&run).collect::<Vec<_>>()
    };
    thread::scope(|scope| {
        let threads: Vec<_> = (0..processors()).map(|_| scope.spawn(work)).collect();
        threads.into_iter().flat_map(|thread| thread.join().expect("the run of a seed panicked")).collect()
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::panic::catch_unwind;
    use std::{env, fs};

    #[test]
    fn the_lowest_failing_seed_is_reported_with_its_page_and_command() {
        let directory = env::temp_dir().join(format!("proofmark-seeds-{}", std::process::id()));
        fs::create_dir_all(&directory).unwrap();
        let start = "{\"node\":\"a\",\"action\":\"Start\",\"state\":{\"voters\":[\"a\"]}}\n";
        assert_eq!(Finding::of_run(start, None, true, "1 s").unwrap().evidence, "vacuous");
        assert_eq!(Finding::of_run(start, Some("it ends"), true, "1 s").unwrap().evidence, "panic");
        let trace = &format!("{start}{}\n", r#"{"node":"a","state":{"role":"candidate","current_term":1}}"#);
        let run = |seed| (trace.to_owned(), Finding::of_run(trace, None, seed < 7, "1 s"));
        let file = directory.join("raft.jsonl");
        assert_seeds(7, &file, run);
        assert!(!file.exists());
        let message = catch_unwind(|| assert_seeds(100, &file, run)).unwrap_err().downcast::<String>().unwrap();
        assert!(message.starts_with("liveness: no command") && message.contains("node a: Start"), "{message}");
        assert!(message.contains("PROOFMARK_SEED=7 cargo test"), "{message}");
        let page = fs::read_to_string(directory.join("raft.jsonl.html")).unwrap();
        assert!(page.contains("\"verdict\":\"diverges\"") && page.contains("no command is answered"));
        fs::remove_dir_all(directory).unwrap();
    }
}
