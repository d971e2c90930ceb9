//! Crash points of code that calls the C library.

use crate::support::Mapping;
use proofmark_sim::FaultKind;
use proofmark_testing::crash_points::{CrashTest, Reopen};
use proofmark_testing::driver::Result;
use proofmark_testing::stateright::Model;
use std::fs::{self, File};
use std::panic::catch_unwind;

/// A byte that changes from 0 to 1.
struct Flag;

impl Model for Flag {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, _: &u8, (): ()) -> Option<u8> {
        Some(1)
    }
}

fn open() -> Result<File> {
    let file = File::options().read(true).write(true).create(true).truncate(false).open("/flag")?;
    file.set_len(2 * PAGE as u64)?;
    file.sync_all()?;
    File::open("/")?.sync_all()?;
    Ok(file)
}

fn test(open: fn() -> Result<File>, set: fn(&File) -> Result) -> CrashTest<Flag, File> {
    proofmark_testing::drive!(Flag)
        .create(move |_| open())
        .perform(move |file, (), _| set(file))
        .agree(|_, model| model.equals("flag", fs::read("/flag")?[0], |flag| *flag))
        .walk_steps(0)
        .reopen(open)
        .without([FaultKind::TornWrite, FaultKind::FailingDisk, FaultKind::FullDisk])
}

/// Sets the first byte, and syncs the page at an offset.
fn store(file: &File, synced: usize) -> Result {
    let mapping = Mapping::new(file, 2 * PAGE, libc::PROT_READ | libc::PROT_WRITE, libc::MAP_SHARED)?;
    mapping.store(0, 1)?;
    Ok(mapping.sync(synced)?)
}

#[test]
fn a_lost_store_is_not_blamed_on_another_call() {
    let panic = catch_unwind(|| test(open, |file| store(file, PAGE)).assert_ok()).unwrap_err();
    let report = panic.downcast::<String>().unwrap();
    for part in ["5  store to 0..4096 of /flag", "6  sync 4096..", "of call 5", "A sync of /flag after call 5"] {
        assert!(report.contains(part), "{report}");
    }
}

#[test]
fn kill_finds_only_the_current_process() {
    let open = || {
        // SAFETY: The signal 0 has no effect.
        let is_alive = |id| unsafe { libc::kill(id, 0) } == 0;
        let is_locked = || fs::read_to_string("/pid").is_ok_and(|text| text.parse().is_ok_and(is_alive));
        assert!(!is_locked());
        fs::write("/pid", std::process::id().to_string())?;
        assert!(is_locked());
        open()
    };
    assert!(test(open, |file| store(file, 0)).assert_ok().states > 0);
}

const PAGE: usize = 4_096;
