//! Shows that a build script with atomics still links and runs under `cargo test-threads`.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

fn main() {
    let count = AtomicUsize::new(0);
    thread::scope(|scope| {
        for _ in 0..2 {
            scope.spawn(|| count.fetch_add(1, Ordering::Relaxed));
        }
    });
    println!("cargo::rustc-env=THREADS_OF_BUILD_SCRIPT={}", count.into_inner());
    println!("cargo::rerun-if-changed=build.rs");
}
