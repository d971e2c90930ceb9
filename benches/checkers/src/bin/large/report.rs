//! Prints the measurements of a search.

use crate::measurement::{Limit, Outcome};
use proofmark_bench_runner::{Measurement, Skipped, json};

/// Prints the result of one contender at one size. Bytes are per distinct state.
pub fn print(contender: &str, participants: u32, outcome: &Outcome) {
    let skip = |reason| Skipped::new(BENCH, &format!("{contender}, {participants} participants: {reason}")).print();
    let (note, search) = match *outcome {
        Outcome::Finished(search) => (None, search),
        Outcome::Stopped(Limit::Time, Some(search)) => (Some("stopped at the time limit"), search),
        Outcome::Stopped(Limit::Memory, Some(search)) => (Some("stopped at the memory limit"), search),
        Outcome::Stopped(_, None) => return skip("it was stopped before it reported progress"),
        Outcome::Skipped(reason) => return skip(reason),
    };

    let print = |metric, value| {
        let params = json!({ "participants": participants });
        Measurement::of(BENCH, contender, params, metric, vec![value]).stopped(note).print();
    };
    print("generated states/s", search.rate());
    if note.is_none() {
        print("seconds", search.elapsed.as_secs_f64());
    }
    let sizes = [
        ("peak bytes in memory/distinct state", search.memory_bytes),
        ("peak bytes on disk/distinct state", search.disk_bytes),
        ("bytes sent/distinct state", search.network_bytes),
    ];
    for (metric, bytes) in sizes.into_iter().filter(|&(_, bytes)| bytes > 0) {
        print(metric, bytes as f64 / search.counts.distinct as f64);
    }
}

const BENCH: &str = "large";
