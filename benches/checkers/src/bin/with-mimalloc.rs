//! Measures one check of a model with the allocator of the `proofmark` program.

use clap::Parser;
use proofmark_bench_checkers::check::sample::Measure;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() {
    Measure::parse().run();
}
