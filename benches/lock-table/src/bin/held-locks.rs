//! Measures the memory of many held locks, with an allocator that counts.

use clap::Parser;
use peak_alloc::PeakAlloc;
use proofmark_lock_table_benches::held::Hold;

#[global_allocator]
static ALLOCATOR: PeakAlloc = PeakAlloc;

fn main() {
    proofmark_measurement::print_line(&Hold::parse().run(ALLOCATOR));
}
