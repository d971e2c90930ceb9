//! Measures the memory of many held locks, with an allocator that counts.

use clap::Parser;
use peak_alloc::PeakAlloc;
use proofmark_bench_protocols::lock_table::held::Hold;

#[global_allocator]
static ALLOCATOR: PeakAlloc = PeakAlloc;

fn main() {
    proofmark_bench_runner::print_line(&Hold::parse().run(ALLOCATOR));
}
