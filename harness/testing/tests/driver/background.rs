//! The code's tasks, threads and thread-locals.

use super::log::Action::{self, Sync};
use super::log::{
    Code, Log, Records, correct, fails_with, gaps, lossy, performing, steps, with_effect, without_create,
};
use super::process::passes_alone;
use crate::machine::Machine;
use proofmark_test_support::reports::{file_in, line_of};
use proofmark_testing::drive;
use proofmark_testing::driver::Driver;
use proofmark_testing::stateright::Model;
use std::cell::Cell;
use std::panic::catch_unwind;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, mpsc};
use std::thread;
use std::time::{Duration, Instant};
use tokio::runtime::{Builder, Runtime};

fn runtime() -> Runtime {
    Builder::new_current_thread().enable_time().start_paused(true).build().unwrap()
}

fn on_tokio<C: 'static>(driver: Driver<Log, C>) -> Driver<Log, C> {
    driver.runtime(|run| runtime().block_on(run))
}

/// Returns a driver whose code starts a task in each action, and never waits for it.
pub(super) fn dying_task() -> Driver<Log, Code> {
    on_tokio(with_effect(|_, action| {
        tokio::spawn(async move {
            tokio::task::yield_now().await;
            assert!(action != Sync, "bad flush");
        });
    }))
}

#[test]
fn a_task_runs_although_no_call_waits() {
    let start = "Log diverges: the code panics in the background, after Sync\n  in another task: bad flush";
    assert_eq!(steps(&fails_with(dying_task(), start)), ["Append", "Sync"]);

    fails_with(dying_task().accept_panic("bad job"), start);
    assert_eq!(dying_task().accept_panic("bad flush").accept_panic("bad job").assert_ok().taken, 28);
}

#[test]
fn a_paused_clock_stands_still_between_steps() {
    let driver = with_effect(|_, _| {
        tokio::spawn(async {
            tokio::time::sleep(Duration::from_millis(1)).await;
            panic!("time has passed");
        });
    });
    assert_eq!(on_tokio(driver).assert_ok().taken, 28);
}

fn apply(records: &Mutex<Records>, action: Action) {
    let mut code = Code::default();
    code.records = *records.lock().unwrap();
    code.apply(action);
    *records.lock().unwrap() = code.records;
}

/// Returns a driver whose code shares its records with its tasks.
fn sharing(perform: fn(Arc<Mutex<Records>>, Action)) -> Driver<Log, Arc<Mutex<Records>>> {
    on_tokio(drive!(Log))
        .create(|_| Ok(Arc::new(Mutex::new(Records::default()))))
        .perform(move |records, &action, _| {
            perform(Arc::clone(records), action);
            Ok(())
        })
        .agree(|records, model| model.equals("records", *records.lock().unwrap(), |records| *records))
        .walk_steps(500)
}

#[test]
fn a_reply_before_the_work_is_found_and_can_be_pinned() {
    let early = || sharing(|records, action| drop(tokio::spawn(async move { apply(&records, action) })));
    let start = "Log diverges: `records` disagrees with the model after Append";
    let message = fails_with(early(), start);
    assert!(message.contains("only if background tasks do not run between the steps"), "{message}");

    let file = line_of(&message, "saved as: ");
    assert!(fails_with(early().pin_file(file), start).contains("pinned in: "));
    fails_with(early().walk_steps(0), start);
}

#[test]
fn an_action_may_schedule_the_tasks_but_excuses_only_its_own_effect() {
    // Each append starts a task, which must end before the next request. A sync only waits for it.
    let scheduling = |work: &'static [Action]| {
        let actions = |records: &Records| match records {
            Records { buffered: 1, .. } => vec![Sync],
            Records { durable: 0, .. } => vec![Action::Append],
            _ => Vec::new(),
        };
        drive!(Machine::new(actions, |records, action| Log.next_state(records, action)))
            .runtime(|run| runtime().block_on(run))
            .create(|_| Ok(Arc::new(Mutex::new(Records::default()))))
            .perform_async(async move |records, &action, _| {
                if action == Sync {
                    while records.lock().unwrap().buffered > 0 {
                        tokio::task::yield_now().await;
                    }
                    return Ok(());
                }
                apply(records, action);
                let records = Arc::clone(records);
                tokio::spawn(async move {
                    for &action in work {
                        apply(&records, action);
                        tokio::task::yield_now().await;
                    }
                });
                Ok(())
            })
            .agree(|records, model| model.equals("records", *records.lock().unwrap(), |records| *records))
            .walk_steps(20)
    };

    let message = fails_with(scheduling(&[Sync, Sync, Action::Truncate]), "Machine diverges");
    assert!(message.contains("only if background tasks run between the steps"), "{message}");

    let file = line_of(&message, "saved as: ");
    for driver in [scheduling(&[Sync]), scheduling(&[Sync]).pin_file(file)] {
        assert!(gaps(driver).concat().starts_with("background tasks ran only while an action waited"));
    }
}

#[test]
fn the_work_of_a_task_is_an_internal_step() {
    let syncing = || {
        sharing(|records, action| {
            apply(&records, action);
            tokio::spawn(async move { apply(&records, Sync) });
        })
    };
    let message = fails_with(syncing(), "Log diverges: `records` disagrees with the model after Append");
    assert!(message.contains("only if background tasks run between the steps"), "{message}");

    let coverage = syncing().internal(|&action| action == Sync).assert_ok();
    assert!(coverage.is_complete && coverage.actions["Sync"] > 0, "{coverage}");
}

#[test]
fn a_task_panics_in_the_runtime_of_a_blocking_client() {
    let driver = with_effect(|_, action| {
        runtime().block_on(async {
            tokio::spawn(async move { assert!(action != Sync, "bad flush") });
            tokio::task::yield_now().await;
        });
    });
    let message = fails_with(driver, "Log diverges: the code panics in Sync\n  in another task: bad flush");
    assert!(message.contains(".accept_panic("), "{message}");
}

#[test]
fn only_a_panic_that_is_caught_can_be_accepted() {
    let catching = with_effect(|_, _| drop(catch_unwind(|| panic!("bad job"))));
    assert!(gaps(catching.accept_panic("bad job")).is_empty());
    fails_with(with_effect(|_, _| panic!("bad job")).accept_panic("bad job"), "Log diverges: the code panics");
}

#[test]
fn a_caught_panic_can_be_a_refusal() {
    let driver = performing(|code, action| {
        catch_unwind(|| assert!(action != Sync || code.records.buffered > 0)).or(Err("refused"))?;
        code.apply(action);
        Ok(())
    });
    assert!(gaps(driver.try_forbidden(|_| [Sync]).refuses_with("refused")).is_empty());
}

#[test]
fn the_death_of_a_task_is_no_refusal() {
    let driver = performing(|code, action| {
        let is_allowed = action != Sync || code.records.buffered > 0;
        runtime().block_on(async { tokio::spawn(async move { assert!(is_allowed, "bad request") }).await })?;
        code.apply(action);
        Ok(())
    });
    let message = fails_with(driver.try_forbidden(|_| [Sync]), "Log diverges: the code panics in Sync");
    assert!(message.contains("in another task: bad request"), "{message}");
}

#[test]
fn a_panic_that_the_code_catches_fails_the_run() {
    let guarded = with_effect(|_, action| drop(catch_unwind(|| assert!(action != Sync, "bad job"))));
    let message =
        fails_with(guarded, "Log diverges: the code panics in Sync\n  the code has caught this panic: bad job");
    assert!(message.contains(".accept_panic("), "{message}");
    assert_eq!(steps(&message), ["Append", "Sync"]);
}

#[test]
#[cfg(target_os = "linux")]
fn a_worker_may_end_at_its_closed_channel_before_the_drop() {
    let restarting = with_effect(|_, _| {
        let (_, jobs) = mpsc::channel::<()>();
        thread::spawn(move || jobs.recv().unwrap()).join().unwrap_err();
    });
    assert!(gaps(restarting.walk_steps(0)).is_empty());
}

#[test]
#[cfg(target_os = "linux")]
fn a_panic_on_a_thread_of_the_code_fails_the_run() {
    let start = "Log diverges: the code panics in Sync\n  in another thread: bad flush";
    let joining = || with_effect(|_, action| drop(thread::spawn(move || assert!(action != Sync, "bad flush")).join()));
    assert_eq!(steps(&fails_with(joining(), start)), ["Append", "Sync"]);
    assert_eq!(joining().accept_panic("bad flush").walk_steps(0).assert_ok().taken, 28);
}

#[test]
#[cfg(target_os = "linux")]
fn a_thread_may_panic_during_the_drop_only_at_a_closed_channel() {
    struct Worker(fn());

    impl Drop for Worker {
        fn drop(&mut self) {
            _ = thread::spawn(self.0).join();
        }
    }

    let closing = |last_job: fn()| {
        drive!(Log).create(move |_| Ok((Code::default(), Worker(last_job)))).walk_steps(0).perform(
            |(code, _), &action, step| {
                code.apply(action);
                step.returns(code.records, |model| *model.after)
            },
        )
    };
    let message = fails_with(closing(|| panic!("bad flush")), "Log diverges: the code panics when it is dropped");
    assert!(message.contains("in another thread: bad flush"), "{message}");

    let replying = closing(|| {
        let (reply, _) = mpsc::channel();
        reply.send(()).unwrap();
    });
    assert!(gaps(replying).is_empty());

    let late_flush = || closing(|| panic!("cannot flush: AlreadyClosed"));
    fails_with(late_flush(), "Log diverges: the code panics when it is dropped");
    assert!(gaps(late_flush().accept_panic("AlreadyClosed")).is_empty());
}

#[test]
fn a_task_may_panic_after_the_drop_only_at_a_closed_channel() {
    let closing = |last_job: fn()| {
        let create = move |_: &Records| {
            let (jobs, mut queue) = tokio::sync::mpsc::channel::<()>(1);
            tokio::spawn(async move {
                queue.recv().await;
                last_job();
            });
            Ok((Code::default(), jobs))
        };
        on_tokio(drive!(Log).create(create).walk_steps(0).perform(|(code, _), &action, step| {
            code.apply(action);
            step.returns(code.records, |model| *model.after)
        }))
    };
    let start = "Log diverges: the code panics when it is dropped, after `create`\n  in another task: bad flush";
    fails_with(closing(|| panic!("bad flush")), start);

    assert!(gaps(closing(|| panic!("bad flush")).accept_panic("bad flush")).is_empty());
    assert!(gaps(closing(|| mpsc::channel().0.send(()).unwrap())).is_empty());
    assert!(
        gaps(closing(|| {
            let (_, mut receiver) = tokio::sync::broadcast::channel::<()>(1);
            receiver.try_recv().unwrap();
        }))
        .is_empty()
    );
}

#[test]
fn an_executor_need_not_catch_a_panic_after_the_drop() {
    thread_local!(static IS_OPEN: Cell<bool> = const { Cell::new(false) });
    struct Channel;

    impl Drop for Channel {
        fn drop(&mut self) {
            IS_OPEN.set(false);
        }
    }

    let driver = drive!(Log)
        .runtime(|mut run| {
            while run.as_mut().poll(&mut std::task::Context::from_waker(std::task::Waker::noop())).is_pending() {
                assert!(IS_OPEN.get(), "the channel is closed");
            }
        })
        .create(|_| {
            IS_OPEN.set(true);
            Ok((Code::default(), Channel))
        })
        .perform(|(code, _), &action, step| {
            code.apply(action);
            step.returns(code.records, |model| *model.after)
        });
    let message = fails_with(driver.walk_steps(0), "Log diverges: the code panics when it is dropped");
    assert!(message.contains("in another task: the channel is closed"), "{message}");
}

#[test]
fn a_task_panics_on_a_runtime_that_existed_before() {
    let shared = Builder::new_multi_thread().worker_threads(1).build().unwrap();
    let driver = with_effect(move |_, action| {
        drop(shared.block_on(shared.spawn(async move { assert!(action != Sync, "bad flush") })));
    });
    let message = fails_with(driver, "Log diverges: the code panics in Sync\n  in another thread: bad flush");
    assert_eq!(steps(&message), ["Append", "Sync"]);
}

#[test]
fn the_panic_of_another_test_blames_no_run() {
    passes_alone(|| {
        for name in ["another::test", "pool-of-another-test"] {
            let (start, started) = mpsc::channel();
            let other = thread::Builder::new().name(name.to_owned()).spawn(move || {
                started.recv().unwrap();
                panic!("this is expected");
            });

            // The other thread panics in the middle of the first step.
            let other = Mutex::new(other.ok());
            let driver = with_effect(move |_, _| {
                if let Some(other) = other.lock().unwrap().take() {
                    start.send(()).unwrap();
                    other.join().unwrap_err();
                }
            });
            assert_eq!(driver.assert_ok().taken, 28);
        }
    });
}

#[test]
#[cfg(target_os = "linux")]
fn a_detached_thread_that_panics_after_the_drop_fails_its_run() {
    passes_alone(|| {
        let create = |_: &Records| {
            let (jobs, queue) = mpsc::channel();
            thread::spawn(move || {
                let actions: Vec<_> = queue.iter().collect();
                // As on a busy machine, the thread is ready to run, but the search ends first.
                let start = Instant::now();
                while start.elapsed() < Duration::from_millis(9) {
                    thread::yield_now();
                }
                assert!(!actions.contains(&Sync), "bad summary");
            });
            Ok((Code::default(), jobs))
        };
        let driver = || {
            drive!(Log).create(create).walk_steps(100).perform(|(code, jobs), &action, step| {
                code.apply(action);
                jobs.send(action)?;
                step.returns(code.records, |model| *model.after)
            })
        };
        // A thread that is very late has no steps.
        let message = fails_with(driver(), "Log ");
        assert!(message.contains("bad summary") && message.contains(".accept_panic("), "{message}");

        let pin_with_sync = file_in(&fails_with(lossy(), "Log diverges"));
        let message = fails_with(driver().pin_file(pin_with_sync), "Log diverges");
        assert!(message.contains("bad summary") && message.contains("pinned in"), "{message}");
    });
}

#[test]
#[cfg(target_os = "linux")]
fn a_panic_that_no_run_reproduces_counts_if_its_thread_is_the_codes_own() {
    // The first run starts a worker. It fails during the second one, and then ends or lives on like that of a pool.
    fn late(lives_on: bool) -> Driver<Log, Code> {
        let worker = Mutex::new(None);
        let runs = AtomicUsize::new(0);
        without_create().threads(1).create(move |_| {
            let mut worker = worker.lock().unwrap();
            match runs.fetch_add(1, Relaxed) {
                0 => {
                    let (jobs, queue) = mpsc::channel::<mpsc::Sender<()>>();
                    let work = move || {
                        for _reply in queue {
                            if catch_unwind(|| panic!("late job")).is_err() && !lives_on {
                                return;
                            }
                        }
                    };
                    *worker = Some((jobs, Some(thread::spawn(work))));
                }
                1 => {
                    let (jobs, thread) = worker.as_mut().unwrap();
                    let (reply, done) = mpsc::channel();
                    jobs.send(reply)?;
                    done.recv().unwrap_err();
                    if !lives_on {
                        thread.take().unwrap().join().unwrap();
                    }
                }
                _ => {}
            }
            Ok(Code::default())
        })
    }

    passes_alone(|| {
        let start = "Log is incomplete: a thread of the code has panicked after its run, but no run reproduces that";
        assert!(fails_with(late(false), start).contains("late job"));
        late(false).accept_panic("late job").assert_ok();
        late(true).assert_ok();
    });
}

#[test]
fn a_thread_local_that_fails_the_next_run_is_a_gap() {
    thread_local!(static CLOCK: Cell<u32> = const { Cell::new(0) });
    for threads in [1, 2] {
        let ticking = without_create().create(|_| {
            assert_eq!(CLOCK.replace(1), 0);
            Ok(Code::default())
        });
        let reason = gaps(ticking.threads(threads)).concat();
        assert!(reason.contains("thread-local state"), "{reason}");
    }
}

#[test]
fn a_single_failure_on_a_used_thread_is_not_excused() {
    thread_local!(static RUNS: Cell<u32> = const { Cell::new(0) });
    let has_failed = AtomicBool::new(false);
    let driver = without_create().threads(1).create(move |_| {
        RUNS.set(RUNS.get() + 1);
        assert!(RUNS.get() < 3 || has_failed.swap(true, Relaxed));
        Ok(Code::default())
    });
    assert!(fails_with(driver, "Log diverges: the code panics in `create`").contains("flaky"));
}

#[tokio::test]
async fn a_tokio_test_is_told_to_add_a_runtime() {
    let sleeping = || {
        correct().agree_async(async |_, _| {
            tokio::time::sleep(Duration::ZERO).await;
            Ok(())
        })
    };
    let message = fails_with(sleeping(), "Log is incomplete: the code needs a tokio runtime in `agree`");
    assert!(message.contains(".runtime(|run|"), "{message}");
    assert_eq!(on_tokio(sleeping()).assert_ok().taken, 28);
}

#[tokio::test]
async fn waiting_for_the_runtime_of_a_tokio_test_is_explained() {
    let handle = tokio::runtime::Handle::current();
    let driver = without_create().create_async(async move |_| {
        handle.spawn(async {}).await?;
        Ok(Code::default())
    });
    let message = fails_with(driver.step_timeout(Duration::from_millis(100)), "Log diverges: the code hangs");
    assert!(message.contains("`assert_ok` blocks the test's own tasks and timers"), "{message}");
}

#[test]
fn a_blocking_call_in_a_plain_closure_is_explained() {
    let blocking = with_effect(|_, _| runtime().block_on(async {}));
    let message = fails_with(on_tokio(blocking), "Log diverges: the code panics");
    assert!(message.contains("All closures run inside the `runtime`"), "{message}");
}

#[test]
fn a_timeout_names_the_paused_clock() {
    let waiting = correct().agree_async(async |_, _| {
        tokio::time::timeout(Duration::from_secs(1), std::future::pending::<()>()).await?;
        Ok(())
    });
    let message = fails_with(on_tokio(waiting), "Log diverges: the code returns an error");
    assert!(message.contains("remove `start_paused`"), "{message}");
}
