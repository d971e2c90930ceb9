//! Makes random calls on the real kernel and in the simulator. All results and error numbers must be equal.
//!
//! `PROOFMARK_SEEDS` sets the number of seeds. Each gives one sequence for files, and one for loopback sockets.
//! The temporary directory must support holes and `RENAME_NOREPLACE`, as ext4, overlayfs and tmpfs do.
//!
//! # Left out
//! - What depends on the user: permissions and owners.
//! - What depends on the file system: times, `O_DIRECT`, the order of a listing, the numbers of inodes, the length,
//!   links and position of a directory, and mapped bytes beyond the end of a file.
//! - What depends on time or on the kernel's settings: calls that wait, full buffers, and the numbers of ports.
//! - What depends on the kernel's version: `O_CREAT` with `O_DIRECTORY`, and the order of two errors of `rename`.
//! - Escapes, such as symbolic links and closed descriptors.
//! - The limits in docs/reference/simulated-hosts.md, such as the locks of `fcntl`, `POLLHUP`, `POLLERR`, and the
//!   `shutdown` of anything but a connection.
//! - IPv6, epoll, reads of zero bytes from a socket, and all faults.

mod files;
mod sockets;

use crate::support;
use proofmark_base::shrink::{Attempt, Schedule, shrink};
use proofmark_sim::{Rng, Verdict};
use std::collections::BTreeSet;
use std::fmt::{Debug, Write};
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{fs, io, mem, thread};

/// The descriptors of a process, and the calls that it can make with them.
trait Process: Sized + 'static {
    type Call: Clone + Debug + Send + Sync;
    /// The pauses of successive real attempts. A sequence fails only if each attempt differs.
    const REAL_PAUSES_MS: &[u64];
    /// The errors that a few hundred seeds must reach.
    const ERRORS: &[i32];

    fn generate(rng: &mut Rng) -> Vec<Self::Call>;
    /// Returns the simulated time that a call takes at most.
    fn duration_ms(call: &Self::Call) -> u64;
    /// Returns whether a pause must follow a call, in which its packets and their answers arrive.
    fn may_send(call: &Self::Call) -> bool;
    fn start(directory: &Path) -> Self;
    /// Returns `None` for a call that cannot be made, such as one for an empty slot.
    fn call(&mut self, call: &Self::Call) -> Option<io::Result<String>>;
}

/// The result of a call, with the number of an error.
type Outcome = Option<Result<String, i32>>;

#[test]
fn files_agree_with_linux() {
    compare::<files::Files>();
}

#[test]
fn sockets_agree_with_linux() {
    compare::<sockets::Sockets>();
}

fn compare<P: Process>() {
    let seeds = std::env::var("PROOFMARK_SEEDS").map_or(DEFAULT_SEEDS, |text| text.parse().expect("a number"));
    let mut count = 0;
    let mut errors = Vec::new();
    let simulate_batch = |first: u64| {
        let batch: Vec<_> = (first..seeds).take(BATCH).map(|seed| P::generate(&mut Rng::of(seed, &[]))).collect();
        simulate_all::<P>(batch.clone()).into_iter().zip(batch)
    };
    for (seed, (simulated, calls)) in (0..seeds).step_by(BATCH).flat_map(simulate_batch).enumerate() {
        if let Some(real) = differing::<P>(&calls, &simulated, P::REAL_PAUSES_MS) {
            panic!("seed {seed} differs:\n{}", explain::<P>(calls, real));
        }
        count += simulated.iter().flatten().count();
        errors.extend(simulated.into_iter().flatten().filter_map(Result::err));
    }

    let reached: BTreeSet<_> = errors.iter().collect();
    println!("{seeds} seeds: {count} calls agree, of which {} fail, with the errors {reached:?}", errors.len());
    if seeds >= DEFAULT_SEEDS {
        assert_eq!(reached, P::ERRORS.iter().collect());
    }
}

/// Shrinks a sequence that differs, and lists its calls with their results.
fn explain<P: Process>(mut calls: Vec<P::Call>, mut real: Vec<Outcome>) -> String {
    let short_pauses = &P::REAL_PAUSES_MS[..P::REAL_PAUSES_MS.len().min(2)];
    shrink(&mut calls, Schedule::Backward, |fewer| {
        let Some(outcomes) = differing::<P>(&fewer, &simulate::<P>(&fewer), short_pauses) else {
            return Attempt::Passes;
        };
        real = outcomes;
        Attempt::Fails(fewer)
    });

    let show = |outcome: Outcome| match outcome {
        None => "not made".to_owned(),
        Some(result) => result.unwrap_or_else(|number| io::Error::from_raw_os_error(number).to_string()),
    };
    let mut text = String::new();
    for ((call, real), simulated) in calls.iter().zip(real).zip(simulate::<P>(&calls)) {
        if real == simulated {
            writeln!(text, "  {call:?}: {}", show(real)).unwrap();
        } else {
            writeln!(text, "  {call:?}\n    Linux:     {}\n    simulator: {}", show(real), show(simulated)).unwrap();
        }
    }
    text
}

/// Returns the outcomes on the real kernel, unless an attempt has the simulated ones.
fn differing<P: Process>(calls: &[P::Call], simulated: &[Outcome], pauses_ms: &[u64]) -> Option<Vec<Outcome>> {
    let mut real = Vec::new();
    for &pause_ms in pauses_ms {
        real = perform::<P>(calls, tempfile::tempdir().unwrap().path(), pause_ms);
        if real == simulated {
            return None;
        }
    }
    Some(real)
}

fn simulate<P: Process>(calls: &[P::Call]) -> Vec<Outcome> {
    simulate_all::<P>(vec![calls.to_vec()]).remove(0)
}

/// Performs each sequence on its own thread of one host, since a run costs more than its calls.
fn simulate_all<P: Process>(sequences: Vec<Vec<P::Call>>) -> Vec<Vec<Outcome>> {
    let with_pause = |call| P::duration_ms(call) + if P::may_send(call) { SIMULATED_PAUSE_MS } else { 0 };
    let longest_ms: u64 = sequences.iter().map(|calls| calls.iter().map(with_pause).sum()).max().unwrap();
    let outcomes = Arc::new(Mutex::new(Vec::new()));
    let its_outcomes = Arc::clone(&outcomes);

    let report = support::run(START_MS + longest_ms, None, move |root| {
        thread::scope(|scope| {
            let mut threads = Vec::new();
            for (index, calls) in sequences.iter().enumerate() {
                let directory = root.join(index.to_string());
                fs::create_dir(&directory).unwrap();
                threads.push(scope.spawn(move || perform::<P>(calls, &directory, SIMULATED_PAUSE_MS)));
            }
            let outcomes = threads.into_iter().map(|thread| thread.join().unwrap()).collect();
            *its_outcomes.lock().unwrap() = outcomes;
        });
    });
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");
    mem::take(&mut outcomes.lock().unwrap())
}

fn perform<P: Process>(calls: &[P::Call], directory: &Path, pause_ms: u64) -> Vec<Outcome> {
    let mut process = P::start(directory);
    let perform = |call| {
        let result = process.call(call)?;
        if P::may_send(call) {
            thread::sleep(Duration::from_millis(pause_ms));
        }
        Some(result.map_err(|error| error.raw_os_error().expect("an error of the kernel")))
    };
    calls.iter().map(perform).collect()
}

fn pick<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    *rng.pick(choices).unwrap()
}

fn show(result: Result<impl Debug, impl Into<io::Error>>) -> io::Result<String> {
    result.map(|value| format!("{value:?}")).map_err(Into::into)
}

/// Returns each run of equal bytes as its value and its length.
fn runs(bytes: &[u8]) -> Vec<(u8, usize)> {
    bytes.chunk_by(u8::eq).map(|run| (run[0], run.len())).collect()
}

/// The time of a round trip on the simulated loopback.
const SIMULATED_PAUSE_MS: u64 = 2;
/// The time in which the simulated threads start and are joined.
const START_MS: u64 = 4 + BATCH as u64;
/// The number of sequences in one run.
const BATCH: usize = 16;
const DEFAULT_SEEDS: u64 = 300;
