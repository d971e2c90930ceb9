//! The store without the checker: `proofmark-kv serve` and `proofmark-kv kv`.

use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    proofmark_kv::main()
}
