//! Real files stay as they are, on whatever way the code tries to reach them.

use crate::log::{Log, Register};
use crate::report::fails;
use crate::warnings::{printed_by, warns};
use proofmark_testing::crash_points::{CrashTest, Reopen};
use proofmark_testing::sim::{Reply, Simulation, Verdict, workload};
use std::env;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, Sender, TryRecvError};
use std::sync::{Arc, Barrier, Mutex, OnceLock};
use std::thread::{self, JoinHandle, Thread};
use std::time::Duration;
use tempfile::TempDir;
use tokio::runtime::{Builder, Runtime};

#[test]
fn the_blocking_pool_of_an_earlier_runtime_overwrites_nothing() {
    only_reports(|| {
        let real = Real::new();
        let runtime = runtime();
        runtime.block_on(tokio::fs::metadata(".")).unwrap();
        let file = real.file();
        fails(
            doing(move || _ = runtime.block_on(tokio::fs::write(&file, "test"))),
            &[REFUSED, "/value", "`real_files`"],
        );
        real.assert_unchanged();
    });
}

#[test]
fn a_shared_runtime_removes_nothing_and_still_serves_later_work() {
    only_reports(|| {
        let real = Real::new();
        let runtime = runtime();
        let shared = Arc::clone(&runtime);
        let directory = real.0.path().to_owned();
        fails(doing(move || _ = shared.block_on(shared.spawn(tokio::fs::remove_dir_all(directory)))), &[REFUSED]);
        real.assert_unchanged();

        let later = Real::new();
        runtime.block_on(runtime.spawn(tokio::fs::write(later.file(), "later"))).unwrap().unwrap();
        assert_eq!(fs::read_to_string(later.file()).unwrap(), "later");
    });
}

#[test]
fn the_runtime_of_the_test_removes_nothing_afterwards() {
    warns("which was refused", || {
        let real = Real::new();
        Builder::new_current_thread().build().unwrap().block_on(async {
            let handle = tokio::runtime::Handle::current();
            let file = real.file();
            let task = async move { [fs::remove_file(&file).is_err(), tokio::fs::remove_file(&file).await.is_err()] };
            let (sender, spawned) = mpsc::channel();
            doing(move || sender.send(handle.spawn(task)).unwrap()).assert_ok();
            assert_eq!(spawned.recv().unwrap().await.unwrap(), [true; 2]);

            real.assert_unchanged();
            real.0.close().expect("the test itself still reaches its files");
        });
    });
}

#[test]
fn a_woken_thread_changes_nothing_even_after_the_test() {
    warns("which was refused", || {
        let real = Real::new();
        let file = real.file();
        let mut replacement = tempfile::NamedTempFile::new().unwrap();
        replacement.write_all(b"test").unwrap();
        let (end, ended) = mpsc::channel::<()>();
        let job = move || {
            _ = ended.recv();
            assert!(fs::write(file.with_file_name("new"), "test").is_err());
            assert!(Command::new("rm").arg(&file).status().is_err());
            // This is a direct system call.
            if cfg!(target_arch = "x86_64") {
                assert!(replacement.persist(&file).is_err());
            }
            assert!(thread::spawn(|| fs::remove_file(file)).join().unwrap().is_err());
        };

        let (sender, receiver) = mpsc::channel();
        let worker = thread::spawn(move || {
            sender.send(fs::canonicalize("/proc/thread-self").unwrap()).unwrap();
            thread::park();
            job();
        });
        await_parked(&receiver.recv().unwrap());
        let parked = worker.thread().clone();
        doing(move || parked.unpark()).assert_ok();
        drop(end);
        worker.join().unwrap();
        real.assert_unchanged();
    });
}

#[test]
fn a_polling_thread_removes_nothing() {
    warns("which was refused", || {
        let real = Real::new();
        let file = real.file();
        let (jobs, poller) = poller();
        let test = doing(move || jobs.send(Box::new(|| assert!(fs::remove_file(file).is_err()))).unwrap());
        // The verdict depends on whether the attempt comes before the end of the test.
        if let Err(report) = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| test.assert_ok())) {
            writeln!(io::stderr(), "{}", report.downcast::<String>().unwrap()).unwrap();
        }
        assert_eq!(poller.join().unwrap(), 1);
        real.assert_unchanged();
    });
}

#[test]
fn a_polling_thread_for_which_the_code_waits_creates_nothing() {
    only_reports(|| {
        let real = Real::new();
        let file = real.0.path().join("new");
        let (jobs, _) = poller();
        let test = doing(move || {
            let host = fs::canonicalize("/proc/thread-self").unwrap();
            let (reply, replied) = mpsc::channel();
            let job = move || {
                await_parked(&host);
                _ = reply.send(fs::write(file, "test"));
            };
            jobs.send(Box::new(job)).unwrap();
            _ = replied.recv();
        });
        fails(test, &[REFUSED, "/new"]);
        real.assert_unchanged();
    });
}

#[test]
fn a_descriptor_from_outside_overwrites_its_file_only_if_that_is_named() {
    only_reports(|| {
        let real = Real::new();
        let using = |change: fn(File) -> io::Result<()>| {
            let file = File::options().write(true).open(real.file()).unwrap();
            doing(move || change(file).unwrap())
        };
        fails(using(|mut file| file.write_all(b"gra")), &["is incomplete: the writes to the real ", "were discarded"]);
        using(|mut file| file.write_all(b"gra")).accept(["discarded-writes"]).assert_ok();
        fails(using(|file| file.set_len(0)), &["is incomplete: the code calls `ftruncate` for the real"]);
        real.assert_unchanged();

        using(|mut file| file.write_all(b"gra")).real_files([real.file()]).assert_ok();
        assert_eq!(fs::read_to_string(real.file()).unwrap(), "gracious");
    });
}

#[test]
fn an_earlier_child_process_gets_no_input() {
    let real = Real::new();
    let output = File::options().append(true).open(real.file()).unwrap();
    let mut child = Command::new("cat").stdin(Stdio::piped()).stdout(output).spawn().unwrap();
    let mut input = child.stdin.take().unwrap();
    fails(doing(move || _ = input.write_all(b"test")), &["is incomplete: the code calls `write` for the real pipe"]);
    child.wait().unwrap();
    real.assert_unchanged();
}

#[test]
fn an_earlier_child_process_gets_no_signal() {
    let child = Arc::new(Mutex::new(Command::new("cat").stdin(Stdio::piped()).spawn().unwrap()));
    let shared = Arc::clone(&child);
    fails(doing(move || _ = shared.lock().unwrap().kill()), &["is incomplete", "or signals one"]);
    assert!(child.lock().unwrap().wait().unwrap().success());
}

#[test]
fn an_outside_thread_reaches_its_own_files_and_named_ones() {
    let real = Real::new();
    let named = real.file();
    let (jobs, poller) = poller();
    let job = move || {
        let own = Real::new();
        fs::write(own.file(), "own").unwrap();
        fs::copy(own.file(), named).unwrap();
        own.0.close().unwrap();
    };
    doing(move || jobs.send(Box::new(job)).unwrap()).real_files([real.file()]).assert_ok();
    poller.join().unwrap();
    assert_eq!(fs::read_to_string(real.file()).unwrap(), "own");
}

#[test]
fn a_polling_thread_rewrites_only_the_files_that_it_wrote_before_and_fails_no_test() {
    warns("are discarded", || {
        let progress = Real::new();
        let real = Real::new();
        let files = [progress.file(), real.file()];
        let (jobs, poller) = poller();
        let (reply, replied) = mpsc::channel();
        let first = progress.file();
        jobs.send(Box::new(move || reply.send(fs::write(first, "begun")).unwrap())).unwrap();
        replied.recv().unwrap().unwrap();

        let job = move || files.iter().try_for_each(|file| fs::write(file, "under way")).unwrap();
        let coverage = doing(move || jobs.send(Box::new(job)).unwrap()).assert_ok();
        // The coverage has the sentence if the write comes before the end of the test.
        writeln!(io::stderr(), "{coverage}").unwrap();
        poller.join().unwrap();
        assert_eq!(fs::read_to_string(progress.file()).unwrap(), "under way");
        real.assert_unchanged();
    });
}

/// The two tests of this module must overlap, so they run in a process of their own.
mod neighbours {
    use super::{Barrier, Command, OnceLock, PathBuf, Real, Thread, await_parked, doing, env, fs, mpsc, thread};

    #[test]
    fn a_host_that_wakes_the_worker_of_another_test_passes() {
        in_own_process(|| {
            let real = Real::new();
            PROTECTED.set(real.file()).unwrap();
            let worker = WORKER.wait();
            // For the hooks, this is the same as the release of a lock of `parking_lot`.
            let test = doing(|| worker.unpark());
            let result = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| test.assert_ok()));
            worker.unpark();
            MEETING.wait();
            MEETING.wait();
            assert!(result.is_ok());
            real.assert_unchanged();
        });
    }

    #[test]
    fn a_worker_that_another_test_has_woken_reaches_only_its_own_files() {
        in_own_process(|| {
            let (sender, receiver) = mpsc::channel();
            let worker = thread::spawn(move || {
                sender.send(fs::canonicalize("/proc/thread-self").unwrap()).unwrap();
                thread::park();
                let during = tempfile::tempdir();
                MEETING.wait();
                during.unwrap().close().unwrap();
                Real::new().assert_unchanged();
                assert!(Command::new("true").status().unwrap().success());
                assert!(fs::write(PROTECTED.wait(), "test").is_err());
            });
            await_parked(&receiver.recv().unwrap());
            WORKER.set(worker.thread().clone()).unwrap();
            let result = worker.join();
            MEETING.wait();
            result.unwrap();
        });
    }

    fn in_own_process(test: fn()) {
        if env::var_os(IS_CHILD).is_some() {
            return test();
        }
        let mut command = Command::new(env::current_exe().unwrap());
        let output = command.args(["::neighbours::", "--test-threads=2"]).env(IS_CHILD, "1").output().unwrap();
        assert!(String::from_utf8_lossy(&output.stdout).contains(" 2 passed"), "{output:?}");
    }

    static WORKER: OnceLock<Thread> = OnceLock::new();
    static PROTECTED: OnceLock<PathBuf> = OnceLock::new();
    /// The tests meet after the simulation, and after the worker's end.
    static MEETING: Barrier = Barrier::new(2);

    const IS_CHILD: &str = "RUNS_NEIGHBOURS";
}

#[test]
fn a_simulated_server_changes_nothing_through_a_shared_runtime() {
    only_reports(|| {
        let real = Real::new();
        let file = real.file();
        let runtime = runtime();
        let handle = runtime.handle().clone();
        let report = server(move || {
            let file = file.clone();
            let (reply, replied) = mpsc::channel();
            handle.spawn(async move { reply.send(fs::write(file, "test")) });
            _ = replied.recv();
        })
        .run();
        assert_eq!(report.verdict(), Verdict::Incomplete, "{report}");
        drop(runtime);
        real.assert_unchanged();
    });
}

/// A real directory with one file.
struct Real(TempDir);

type Job = Box<dyn FnOnce() + Send>;

impl Real {
    fn new() -> Self {
        let real = Self(tempfile::tempdir().unwrap());
        fs::write(real.file(), "precious").unwrap();
        real
    }

    fn file(&self) -> PathBuf {
        self.0.path().join("value")
    }

    #[track_caller]
    fn assert_unchanged(&self) {
        assert_eq!(fs::read_to_string(self.file()).unwrap(), "precious");
        assert_eq!(fs::read_dir(&self.0).unwrap().count(), 1);
    }
}

/// Runs the current test in a process of its own, and requires that the fence prints nothing beside the report.
#[track_caller]
fn only_reports(test: fn()) {
    if let Some(printed) = printed_by(test) {
        assert!(!printed.contains("`real_files`"), "{printed}");
    }
}

/// Returns a short test of a correct log, whose first recovery also does something else.
fn doing(job: impl FnOnce() + Send + 'static) -> CrashTest<Register, Log> {
    let job = Mutex::new(Some(job));
    let test = crate::driver(None).threads(1).reopen(move || {
        let first = job.lock().unwrap().take();
        if let Some(job) = first {
            job();
        }
        Ok(Log::open(None)?)
    });
    test.without(crate::BEYOND_CRASHES)
}

/// Returns a simulation of a server that calls a function at each start.
pub(super) fn server(start: impl Fn() + Clone + Send + Sync + 'static) -> Simulation {
    let simulation = Simulation::new(move |cluster| {
        let start = start.clone();
        cluster.server("a", async move || {
            start();
            std::future::pending::<io::Result<()>>().await
        });
        cluster.clients(1, workload::counter(), async |_| Ok(()), async |(), _| Ok(Reply::fail("it is idle")));
    });
    simulation.timeout(Duration::from_millis(20)).seeds(1).faults([])
}

fn runtime() -> Arc<Runtime> {
    let mut builder = Builder::new_multi_thread();
    // The blocking thread must live until the code runs, also on a busy machine.
    builder.thread_keep_alive(Duration::from_secs(100_000));
    Arc::new(builder.worker_threads(1).max_blocking_threads(1).enable_all().build().unwrap())
}

/// Starts a thread that never waits to be woken, and that returns the number of its jobs.
fn poller() -> (Sender<Job>, JoinHandle<usize>) {
    let (sender, receiver) = mpsc::channel::<Job>();
    let poller = thread::spawn(move || {
        let mut jobs = 0;
        loop {
            match receiver.try_recv() {
                Ok(job) => {
                    job();
                    jobs += 1;
                }
                Err(TryRecvError::Empty) => thread::sleep(Duration::from_millis(1)),
                Err(TryRecvError::Disconnected) => return jobs,
            }
        }
    });
    (sender, poller)
}

/// Waits until the thread with this directory in /proc is in the system call of `thread::park`.
fn await_parked(thread: &Path) {
    let is_parked = |call: &str| call.split(' ').nth(3).is_some_and(|expected| expected.ends_with("ffffffff"));
    while !is_parked(&fs::read_to_string(thread.join("syscall")).unwrap()) {
        thread::sleep(Duration::from_millis(1));
    }
}

const REFUSED: &str = "is incomplete: A thread outside of the simulation tried to change the real ";
