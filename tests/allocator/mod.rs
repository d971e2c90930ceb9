//! The program's allocator, for tests that explore state spaces in their own process.
//!
//! They also show that a program can choose its allocator: they would not compile if the library `proofmark` set one.

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
