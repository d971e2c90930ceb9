//! Benchmarks of small checks, compared with Stateright. docs/reference/benchmarks.md discusses the results.
//! This package's binary measures the larger sizes, each in its own process.

use clap::ValueEnum;
use criterion::{BenchmarkId, Criterion, Throughput, criterion_group, criterion_main};
use proofmark_benches::subjects::{Allocator, Checked, Contender, Subject};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn check(c: &mut Criterion) {
    for &subject in Subject::value_variants() {
        let mut group = c.benchmark_group(subject.name());
        group.sample_size(10);
        for participants in [5, 6] {
            let generated = subject.explore(Checked::Proofmark, participants, 1).generated;
            group.throughput(Throughput::Elements(generated));
            for &by in Checked::value_variants() {
                let contender = Contender { by, allocator: Allocator::Mimalloc };
                let id = BenchmarkId::new(contender.name(), participants);
                group.bench_function(id, |b| b.iter(|| subject.explore(by, participants, 2)));
            }
        }
        group.finish();
    }
}

criterion_group!(benches, check);
criterion_main!(benches);
