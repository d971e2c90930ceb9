//! The benchmarks of histories, with the allocator of the `proofmark` program.

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> anyhow::Result<()> {
    proofmark_bench_checkers::history::run()
}
