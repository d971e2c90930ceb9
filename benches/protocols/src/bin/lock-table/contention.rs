//! Blocking threads that contend for few keys, on an idle machine or next to busy processes.

use crate::{Entrant, TIMED_RUNS};
use anyhow::Result;
use proofmark_bench_protocols::lock_table::contender::{Calls, EVENTUAL, LOCKABLE, OURS, SHARDED};
use proofmark_bench_protocols::lock_table::crowd::{Crowd, Done, Pass};
use proofmark_bench_protocols::lock_table::keys::Keys;
use proofmark_bench_runner::options::TimedRuns;
use proofmark_bench_runner::{Better, Measurement, child, json};
use std::process::{Child, Stdio};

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

/// A process that keeps a core busy until this is dropped.
struct Busy(Child);

impl Busy {
    fn start() -> Result<Self> {
        Ok(Self(child::helper("busy")?.stdin(Stdio::piped()).spawn()?))
    }
}

impl Drop for Busy {
    fn drop(&mut self) {
        // `wait` closes the standard input first, which ends the program.
        let _ = self.0.wait();
    }
}

/// Measures every case under a load.
pub(crate) fn measure(load: Load, timed: TimedRuns) -> Result<()> {
    let _busy = match load {
        Load::Idle => None,
        Load::Busy => Some([Busy::start()?, Busy::start()?]),
    };
    for keys in [Keys::Zipf16, Keys::One] {
        for threads in [2, 4, 8] {
            measure_case(load.suite(), keys, threads, timed)?;
        }
    }
    Ok(())
}

fn measure_case(suite: &str, keys: Keys, threads: usize, timed: TimedRuns) -> Result<()> {
    // Shares mean little unless a run spans many time slices of each thread.
    let duration = 3 * timed.duration();
    eprintln!("{suite}: {}, {threads} threads, {} runs of {duration:?} each", keys.words(), timed.runs.get());
    let crowd = Crowd::of(threads, keys);
    let mut entrants = Entrant::all();
    entrants.retain(|entrant| entrant.contender.calls == Calls::Blocking && SUBJECTS.contains(&entrant.contender.name));
    let counted = timed.runs.alternate(&entrants, |entrant| Ok(entrant.run(&crowd, Pass::Count, duration)))?;
    // The longest cycle includes the release, because a table may make its caller wait there too.
    let longest_wait = |entrant: &Entrant| Ok(entrant.run(&crowd, Pass::Time, duration).latencies.max() as f64);
    let waits = TIMED_RUNS.alternate(&entrants, longest_wait)?;

    for ((entrant, counted), waits) in entrants.iter().zip(counted).zip(waits) {
        let params = json!({ "keys": keys.words(), "threads": threads });
        let line = |metric, values| Measurement::of(suite, entrant.contender.name, params.clone(), metric, values);
        line("cycles/s", counted.iter().map(Done::rate).collect()).print();
        line("least share", counted.iter().map(Done::least_share).collect()).better(Better::Higher).print();
        line("longest wait nanoseconds", waits).print();
    }
    Ok(())
}

const SUBJECTS: [&str; 4] = [OURS, EVENTUAL, SHARDED, LOCKABLE];
