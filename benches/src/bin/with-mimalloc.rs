//! Measures one check of a model with the allocator of the `proofmark` program.

use clap::Parser;
use proofmark_benches::sample::Measure;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() {
    Measure::parse().run();
}
