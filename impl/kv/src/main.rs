//! The store and the lock service without the checker: `proofmark-kv serve`, `kv`, `lock` and `fence`.

use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    proofmark_kv::main()
}
