//! The benchmarks of histories, with the system's allocator.

fn main() -> anyhow::Result<()> {
    proofmark_bench_checkers::history::run()
}
