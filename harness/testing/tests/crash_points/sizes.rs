//! Code that writes far more than usual. Each test has a process of its own, and judges its memory but not its time.

use crate::report::fails;
use crate::stores::{Byte, Set, byte, load, replace};
use crate::warnings::printed_by;
use proofmark_testing::crash_points::{CrashTest, Reopen};
use proofmark_testing::drive;
use proofmark_testing::driver::Driver;
use proofmark_testing::sim::Durability;
use std::fs::{self, File};
use std::hint::black_box;
use std::io::{Result, Write};
use std::os::unix::fs::FileExt;
use std::time::Duration;

/// A copy of all names at each crash point would take gigabytes.
#[test]
fn thousands_of_files_fit_into_little_memory() {
    within(MAX_MEMORY, || {
        let synced_files = || (0..3_000).try_for_each(|name| File::create(format!("/{name}"))?.sync_all());
        assert_records(Durability::Strict, synced_files);
        let unsynced_files = || (0..3_000).try_for_each(|name| fs::write(format!("/{name}"), "data"));
        assert_records(Durability::Ext4, unsynced_files);
    });
}

#[test]
fn thousands_of_unsynced_writes_fit_into_little_memory() {
    within(MAX_MEMORY, || {
        assert_records(Durability::Strict, || {
            let mut file = File::create("/data")?;
            (0..5_000).try_for_each(|_| file.write_all(b"data"))
        });
    });
}

/// The states of one crash point would take gigabytes together.
#[test]
fn the_time_limit_ends_a_search_of_thousands_of_losses() {
    within(MAX_MEMORY, || {
        let test = writing(|| (0..3_000).try_for_each(|name| fs::write(format!("/{name}"), "data")));
        fails(test.time_limit(Duration::from_secs(2)), &["is incomplete", "`time_limit`"]);
    });
}

#[test]
fn the_memory_limit_ends_a_run_whose_versions_do_not_fit() {
    within(2 * MAX_MEMORY, || {
        let test = writing(|| {
            let file = File::create("/data")?;
            (1..=u8::MAX).try_for_each(|byte| file.write_all_at(&vec![byte; 2 << 20], 0).and_then(|()| file.sync_all()))
        });
        fails(test, &OUT_OF_MEMORY);
    });
}

#[test]
fn the_memory_limit_ends_a_search_of_code_that_leaks() {
    within(2 * MAX_MEMORY, || {
        let test = crate::driver(None).threads(1).reopen(|| {
            black_box(vec![1_u8; 8 << 20].leak());
            Ok(crate::Log::open(None)?)
        });
        fails(test.max_memory(MAX_MEMORY), &OUT_OF_MEMORY);
    });
}

/// Runs the current test in a process of its own, and requires that this never grows beyond a size.
fn within(bytes: u64, test: fn()) {
    if printed_by(test).is_none() {
        let peak = proofmark_check::memory::high_water();
        assert!(peak < bytes, "the process grew to {} MiB", peak >> 20);
    }
}

/// Requires that all crash points of a run are recorded. The failure of the first recovery then ends the search.
#[track_caller]
fn assert_records(durability: Durability, write: fn() -> Result<()>) {
    fails(driver(write).reopen(|| Ok(0)).durability(durability).max_memory(MAX_MEMORY), &["after a clean restart"]);
}

fn writing(write: fn() -> Result<()>) -> CrashTest<Byte, u8> {
    driver(write).reopen(|| Ok(load("/value")?)).max_memory(MAX_MEMORY)
}

/// Returns the driver of a store that also writes other data in its first action.
fn driver(write: fn() -> Result<()>) -> Driver<Byte, u8> {
    drive!(byte(1))
        .create(|_| Ok(0))
        .perform(move |stored, &Set(value), _| {
            if *stored != value {
                write()?;
                replace("/value", value)?;
            }
            *stored = value;
            Ok(())
        })
        .agree(|stored, model| model.equals("value", *stored, |value| *value))
        .walk_steps(0)
        .threads(1)
        .step_timeout(Duration::from_mins(10))
}

const MAX_MEMORY: u64 = 300 << 20;
const OUT_OF_MEMORY: [&str; 3] = ["is incomplete: the process grew beyond", "while faults were tried", "`max_memory`"];
