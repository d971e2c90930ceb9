//! Tests of a test program's output and temporary files.

use crate::histories::counter;
use loom::sync::atomic::AtomicUsize;
use proofmark_threads::{Threads, Value};
use std::cell::RefCell;
use std::process::Command;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::{env, thread};

/// Returns the command that runs the current test again, with [`INNER`] set.
pub(crate) fn inner_test() -> Command {
    let mut command = Command::new(env::current_exe().unwrap());
    command.args([thread::current().name().unwrap(), "--exact"]).env(INNER, "1").env_remove("RUST_TEST_NOCAPTURE");
    command
}

/// Asserts that checks pass in a process of their own, and print exactly one warning with each of these endings.
fn assert_warnings(checks: fn(), endings: &[&str]) {
    if env::var_os(INNER).is_some() {
        return checks();
    }

    let output = inner_test().output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let printed = String::from_utf8(output.stderr).unwrap();
    let warnings: Vec<_> = printed.lines().filter(|line| line.contains(" passes, but ")).collect();
    assert_eq!(warnings.len(), endings.len(), "{printed}");
    assert!(warnings.iter().zip(endings).all(|(warning, ending)| warning.ends_with(ending)), "{printed}");
}

#[test]
fn only_a_weak_pass_prints_a_line_past_the_capture() {
    let checks = || {
        counter().assert_ok();
        let coverage = counter().operation("send", |_, _| None::<()>).assert_ok();
        assert!(coverage.to_string().contains("no thread ran in the middle of `send`"), "{coverage}");
    };
    assert_warnings(checks, &["but `send` returned only None, and no thread ran in the middle of `send` under loom"]);
}

#[test]
fn a_statement_without_effect_is_named() {
    let checks = || {
        Threads::loom(|| 0).role("user", 1, |_| ()).may_fail(false).pin("; user#0.drop;").assert_ok();
    };
    assert_warnings(checks, &["only to `drop`"]);
}

#[test]
#[should_panic(expected = "`wait` can have only one `nonblocking_form`")]
fn a_second_nonblocking_form_is_refused() {
    let test = counter().blocking("wait", |_, _| 2);
    test.nonblocking_form(|_, _| Some(1)).nonblocking_form(|_, _| Some(2)).assert_ok();
}

#[test]
fn a_pass_says_if_no_second_thread_has_reached_a_guarded_value() {
    let checks = || {
        let test = |calls| {
            Threads::loom(|| Arc::new((AtomicUsize::new(0), Value::new(0))))
                .role("user", 2, |object| (object.clone(), false))
                .without_drop()
                .operation("enter", |(object, has_entered), _| {
                    object.0.fetch_add(1, SeqCst);
                    *has_entered = true;
                })
                .when(|(_, has_entered)| !has_entered)
                .operation("read", |(object, _), _| object.1.get())
                .when(|(_, has_entered)| *has_entered)
                .max_calls(calls)
                .preemptions(1)
        };
        test(3).assert_ok();
        test(4).assert_ok();
    };
    assert_warnings(checks, &["`max_calls` is too low for a second thread to use the `Value` of `user.read`"]);
}

#[test]
fn a_write_under_a_lock_or_thread_local_of_std_passes_under_shuttle() {
    thread_local!(static SCRATCH: RefCell<()> = const { RefCell::new(()) });

    let checks = || {
        for pin in ["; locked | locked;", "; borrowed | borrowed;"] {
            Threads::shuttle(|| shuttle::sync::RwLock::new(Mutex::new(Value::new(0))))
                .operation("locked", |value, call| value.read().unwrap().lock().unwrap().replace(call.number()))
                .operation("borrowed", |value, call| {
                    let _guard = value.read().unwrap();
                    SCRATCH.with_borrow_mut(|()| drop(call.value()));
                })
                .pin(pin)
                .max_calls(0)
                .random_scenarios(0, 0)
                .runs(40)
                .assert_ok();
        }
    };
    assert_warnings(checks, &["it seems to hold a lock or `RefCell` of std"; 2]);
}

#[cfg(unix)]
#[test]
fn a_killed_test_leaves_no_file_and_no_process() {
    use std::io::Read as _;
    use std::os::unix::net::{UnixListener, UnixStream};
    use std::process::Stdio;
    use std::time::Duration;

    if env::var_os(INNER).is_some() {
        // The child holds a connection for as long as it lives.
        let wait = || UnixStream::connect(env::temp_dir().join("socket"))?.read(&mut [0]);
        Threads::real(|| ()).operation("wait", move |_, _| wait()).pin("wait;;").run_timeout(Duration::MAX).assert_ok();
        return;
    }

    let directory = tempfile::tempdir().unwrap();
    let listener = UnixListener::bind(directory.path().join("socket")).unwrap();
    let mut test = inner_test().env("TMPDIR", directory.path()).stdout(Stdio::null()).spawn().unwrap();
    let accepting = thread::spawn(move || listener.accept().unwrap().0);
    while !accepting.is_finished() {
        assert_eq!(test.try_wait().unwrap(), None, "the test has ended without a call");
        thread::sleep(Duration::from_millis(5));
    }
    let mut child = accepting.join().unwrap();
    child.set_read_timeout(Some(Duration::from_secs(100))).unwrap();
    test.kill().unwrap();
    test.wait().unwrap();

    assert_eq!(child.read(&mut [0]).expect("the child lives on"), 0);
    let files: Vec<_> = directory.path().read_dir().unwrap().map(|entry| entry.unwrap().file_name()).collect();
    assert_eq!(files, ["socket"]);
}

pub(crate) const INNER: &str = "PROOFMARK_INNER_TEST";
