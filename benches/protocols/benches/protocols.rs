//! The benchmarks of `cargo bench`: the main cases of the suites `replication` and `lock-table`, and the core of
//! two-phase commit, under criterion.

mod two_phase;

use criterion::measurement::WallTime;
use criterion::{BenchmarkGroup, BenchmarkId, Criterion, SamplingMode, Throughput};
use proofmark_bench_protocols::lock_table::crowd::{Crowd, Locks, Pass};
use proofmark_bench_protocols::lock_table::{Contender, Keys};
use proofmark_bench_protocols::replication::{Load, SUBJECTS};
use std::cell::LazyCell;
use std::sync::Arc;
use std::time::Duration;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() {
    // With criterion's defaults, a run would take five times as long. Its options override these settings.
    let mut criterion = Criterion::default()
        .warm_up_time(Duration::from_millis(300))
        .measurement_time(Duration::from_secs(1))
        .sample_size(20)
        .nresamples(10_000)
        .without_plots()
        .configure_from_args();

    replication(&mut criterion);
    two_phase_commit(&mut criterion);
    uncontended_locks(&mut criterion);
    contended_locks(&mut criterion);
    criterion.final_summary();
}

/// Measures commits. Each iteration has a new cluster, so the length of a log does not depend on the subject's speed.
fn replication(criterion: &mut Criterion) {
    for batch in [1, 64] {
        let load = Load { bytes: 16, batch };
        let mut group = group(criterion, &format!("replication/batch-{batch}"), COMMANDS);
        for subject in SUBJECTS {
            group.bench_function(subject.name, |bencher| {
                bencher.iter_custom(|runs| (0..runs).map(|_| (subject.time)(load, COMMANDS)).sum());
            });
        }
        group.finish();
    }
}

/// Measures the coordinator's own work. It has no peer, since other coordinators cannot run without I/O.
fn two_phase_commit(criterion: &mut Criterion) {
    let mut group = group(criterion, "two-phase-commit", COMMANDS);
    for clients in [1, 64] {
        group.bench_function(format!("clients-{clients}"), |bencher| {
            bencher.iter_custom(|runs| (0..runs).map(|_| two_phase::time(clients, COMMANDS)).sum());
        });
    }
    group.finish();
}

/// Measures one cycle of lock and unlock on a single thread.
fn uncontended_locks(criterion: &mut Criterion) {
    let keys = Keys::Uniform.draw(0);
    lock_tables(group(criterion, "lock-table/uncontended", 1), |table, cycles| {
        table.alone(&keys, usize::try_from(cycles).expect("a sample has fewer cycles than `usize::MAX`"))
    });
}

/// Measures the throughput of several workers that compete for few keys.
fn contended_locks(criterion: &mut Criterion) {
    let crowd = Crowd::of(WORKERS, Keys::Zipf16);
    let group = group(criterion, "lock-table/contended", CONTENDED_CYCLES);
    lock_tables(group, |table, periods| time_crowd(table, &crowd, periods));
}

/// Measures every table with a function that times a number of iterations.
fn lock_tables(mut group: BenchmarkGroup<'_, WallTime>, time: impl Fn(&dyn Locks, u64) -> Duration) {
    for contender in Contender::all() {
        // A table that the filter omits is neither checked nor made.
        let table = LazyCell::new(|| {
            contender.excludes().expect("only correct tables are compared");
            contender.table()
        });
        group.bench_function(BenchmarkId::new(contender.calls.name(), contender.name), |bencher| {
            // Criterion sizes its samples by the time spent in `iter_custom`, so the table is made before.
            let table = table.as_ref();
            bencher.iter_custom(|iterations| time(table, iterations));
        });
    }
    group.finish();
}

/// Runs a crowd for one period per iteration, and scales the time to [`CONTENDED_CYCLES`] per iteration.
///
/// All workers stop together. If each had a fixed number of cycles, the last one would finish without contention.
fn time_crowd(table: &dyn Locks, crowd: &Arc<Crowd>, periods: u64) -> Duration {
    let periods = periods as f64;
    loop {
        let rate = table.run(crowd, Pass::Count, PERIOD.mul_f64(periods)).rate();
        // On a busy machine, the time may pass before any worker is scheduled.
        if rate > 0.0 {
            return Duration::from_secs_f64(periods * CONTENDED_CYCLES as f64 / rate);
        }
    }
}

/// Starts a group whose samples are equally long, and whose iterations each have so many operations.
fn group<'a>(criterion: &'a mut Criterion, name: &str, operations: usize) -> BenchmarkGroup<'a, WallTime> {
    let mut group = criterion.benchmark_group(name);
    group.sampling_mode(SamplingMode::Flat).throughput(Throughput::Elements(operations as u64));
    group
}

/// Number of commands or transactions that commit in one iteration.
const COMMANDS: usize = 4096;

/// Number of threads or tasks that compete for keys.
const WORKERS: usize = 4;

/// Number of cycles whose time is reported for a crowd.
const CONTENDED_CYCLES: usize = 1000;

/// Time for which a crowd runs in one iteration.
const PERIOD: Duration = Duration::from_millis(20);
