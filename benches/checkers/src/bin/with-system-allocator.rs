//! Measures one check of a model with the system's allocator.

use clap::Parser;
use proofmark_bench_checkers::check::sample::Measure;

fn main() {
    Measure::parse().run();
}
