//! Blocking threads that contend for few keys, on an idle machine or next to busy processes.

use super::locks::{Effort, Entrant, TIMED_RUNS};
use super::programs::Background;
use proofmark_benches::locks::contender::{Calls, EVENTUAL, LOCKABLE, OURS, SHARDED};
use proofmark_benches::locks::crowd::{Crowd, Pass};
use proofmark_benches::locks::keys::Keys;
use proofmark_measurement::{Better, Measurement};
use serde_json::{Value as Json, json};
use std::time::Duration;

/// Other work on the machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Load {
    Idle,
    /// Two processes that compute without a pause.
    Busy,
}

impl Load {
    pub(crate) const fn suite(self) -> &'static str {
        match self {
            Load::Idle => "lock-table/contention/idle",
            Load::Busy => "lock-table/contention/busy",
        }
    }
}

/// Measures every case under a load.
pub(crate) fn measure(load: Load, effort: Effort) -> Result<Vec<Measurement>, String> {
    let _busy = match load {
        Load::Idle => None,
        Load::Busy => Some([Background::start(BUSY)?, Background::start(BUSY)?]),
    };
    Ok(cases().flat_map(|(keys, threads)| measure_case(load.suite(), keys, threads, effort)).collect())
}

/// Returns the keys and the number of threads of each case.
pub(crate) fn cases() -> impl Iterator<Item = (Keys, usize)> {
    [Keys::Zipf16, Keys::One].into_iter().flat_map(|keys| [2, 4, 8].map(|threads| (keys, threads)))
}

/// Returns the parameters that name a case in the output.
pub(crate) fn params(keys: Keys, threads: usize) -> Json {
    json!({ "keys": keys.words(), "threads": threads })
}

fn measure_case(suite: &str, keys: Keys, threads: usize, effort: Effort) -> Vec<Measurement> {
    // Shares mean little unless a run spans many time slices of each thread.
    let duration = 3 * Duration::from_millis(effort.milliseconds.into());
    eprintln!("{suite}: {}, {threads} threads, {} runs of {duration:?} each", keys.words(), effort.runs);
    let crowd = Crowd::of(threads, keys);
    let mut entrants = Entrant::all();
    entrants.retain(|entrant| entrant.contender.calls == Calls::Blocking && SUBJECTS.contains(&entrant.contender.name));
    let mut figures = vec![[const { Vec::new() }; 3]; entrants.len()];
    for _ in 0..effort.runs {
        for (entrant, [rates, shares, _]) in entrants.iter().zip(&mut figures) {
            let done = entrant.run(&crowd, Pass::Count, duration);
            rates.push(done.rate());
            shares.push(done.least_share());
        }
    }
    for _ in 0..TIMED_RUNS {
        for (entrant, [_, _, waits]) in entrants.iter().zip(&mut figures) {
            waits.push(entrant.run(&crowd, Pass::Time, duration).latencies.max() as f64);
        }
    }
    let mut measured = Vec::new();
    for (entrant, figures) in entrants.iter().zip(figures) {
        for (metric, values) in [RATE, LEAST_SHARE, LONGEST_WAIT].into_iter().zip(figures) {
            let line = Measurement::of(suite, entrant.contender.name, params(keys, threads), metric, values);
            measured.push(if metric == LEAST_SHARE { line.better(Better::Higher) } else { line });
        }
    }
    measured
}

/// The program that keeps a core busy.
pub(crate) const BUSY: &str = "busy";

pub(crate) const SUBJECTS: [&str; 4] = [OURS, EVENTUAL, SHARDED, LOCKABLE];

pub(crate) const RATE: &str = "cycles/s";
pub(crate) const LEAST_SHARE: &str = "least share";
/// The longest cycle. It includes the release, because a table may make its caller wait there too.
pub(crate) const LONGEST_WAIT: &str = "longest wait nanoseconds";
