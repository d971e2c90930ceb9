//! Crash points of code that calls the C library.

use crate::support::{self, Mapping};
use proofmark_sim::internal::GAP_OF_PLATFORM;
use proofmark_sim::{FaultKind, Verdict};
use proofmark_testing::crash_points::{CrashTest, Reopen};
use proofmark_testing::driver::Result;
use proofmark_testing::stateright::Model;
use std::fs::{self, File};
use std::panic::catch_unwind;
use std::process::Command;
use std::{env, thread};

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
        .without([FaultKind::WallClockJump, FaultKind::PauseClient])
        .accept(GAP_OF_PLATFORM)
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

/// The simulator keeps one record of the trap for the whole process, so this test runs in a process of its own.
#[test]
fn a_system_without_the_trap_is_a_gap() {
    const IS_CHILD: &str = "PROOFMARK_TEST_WITHOUT_TRAP";
    if GAP_OF_PLATFORM.is_some() {
        return println!("not tested: this platform never has the trap, so the tests accept that gap");
    }
    if env::var_os(IS_CHILD).is_none() {
        let mut child = Command::new(env::current_exe().unwrap());
        let output = child.args(["--exact", thread::current().name().unwrap()]).env(IS_CHILD, "1").output().unwrap();
        return assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
    }

    refuse_trap();
    let correct = || test(open, |file| store(file, 0));
    let report = catch_unwind(|| correct().assert_ok()).unwrap_err().downcast::<String>().unwrap();
    for part in ["is incomplete: this system cannot trap system calls", r#"`.accept(["no-system-call-trap"])`"#] {
        assert!(report.contains(part), "{report}");
    }
    assert!(correct().accept(["no-system-call-trap"]).assert_ok().states > 0);

    let simulated = support::run(10, None, |_| {});
    assert_eq!(simulated.verdict(), Verdict::Incomplete, "{simulated}");
    assert!(simulated.to_string().contains(r#"`.accept(["no-system-call-trap"])`"#), "{simulated}");
}

/// Lets `prctl` fail with `EINVAL` in this thread and its new ones, as Linux before 5.11 does for the trap.
fn refuse_trap() {
    let instruction = |code: u32, k, jf| libc::sock_filter { code: code as u16, jt: 0, jf, k };
    let mut filter = [
        // The number of the call is at the offset 0.
        instruction(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, 0, 0),
        instruction(libc::BPF_JMP | libc::BPF_JEQ | libc::BPF_K, libc::SYS_prctl as u32, 1),
        instruction(libc::BPF_RET | libc::BPF_K, libc::SECCOMP_RET_ERRNO | libc::EINVAL as u32, 0),
        instruction(libc::BPF_RET | libc::BPF_K, libc::SECCOMP_RET_ALLOW, 0),
    ];
    let program = libc::sock_fprog { len: filter.len() as u16, filter: filter.as_mut_ptr() };
    // SAFETY: The call has only numbers as arguments.
    assert_eq!(unsafe { libc::prctl(libc::PR_SET_NO_NEW_PRIVS, 1_u64, 0_u64, 0_u64, 0_u64) }, 0);
    let mode = u64::from(libc::SECCOMP_MODE_FILTER);
    // SAFETY: The program and its instructions outlive the call, which copies them.
    assert_eq!(unsafe { libc::prctl(libc::PR_SET_SECCOMP, mode, &raw const program) }, 0);
}

const PAGE: usize = 4_096;
