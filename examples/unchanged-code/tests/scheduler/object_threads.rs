//! Threads that the object starts.

use crate::{SEARCHED, add_atomically, fails, only, passes};
use proofmark_testing::threads::Threads;
use std::future::poll_fn;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, Mutex};
use std::task::{Poll, Waker};
use std::thread::{self, JoinHandle};
use std::time::Duration;

#[test]
fn a_worker_is_interleaved_with_the_calls_and_joined_on_drop() {
    let writer = |bug| {
        let test = Threads::scheduled(move || Writer::start(bug)).operation("write", |writer, _| writer.write());
        only("; write | write;", test).preemptions(1)
    };

    fails(writer(Some(Bug::RepliesEarly)), &["panics: nothing is written", ", of the object"]);
    fails(writer(Some(Bug::JoinsBeforeClosing)), &["deadlocks: all threads are blocked"]);
    passes(writer(None), &["systematic search in 1 scenario"]);
}

#[test]
fn a_detached_janitor_can_wake_in_the_middle_of_a_call() {
    let cache = |get: fn(&Mutex<Option<u8>>) -> u8| {
        let create = || {
            let cache = Arc::new(Mutex::new(None));
            let weak = Arc::downgrade(&cache);
            thread::spawn(move || {
                loop {
                    thread::sleep(Duration::from_secs(100));
                    let Some(cache) = weak.upgrade() else { return };
                    *cache.lock().unwrap() = None;
                }
            });
            cache
        };
        only("; get | get;", Threads::scheduled(create).operation("get", move |cache, _| get(cache)))
    };

    let with_two_locks = cache(|cache| {
        cache.lock().unwrap().get_or_insert(7);
        cache.lock().unwrap().expect("the entry is evicted")
    });
    fails(with_two_locks, &["panics: the entry is evicted", ", of the object"]);
    let with_one_lock = cache(|cache| *cache.lock().unwrap().get_or_insert(7));
    passes(with_one_lock.preemptions(1), &["systematic search in 1 scenario", "`get` returned 7"]);
}

#[test]
fn a_worker_can_wake_a_future() {
    let offload = |looks_again: bool| {
        let test = Threads::scheduled(|| ()).future("offload", async move |_, _| {
            let job = Arc::new((AtomicBool::new(false), Mutex::new(None::<Waker>)));
            let job_of_worker = Arc::clone(&job);
            thread::spawn(move || {
                let (is_done, waker) = &*job_of_worker;
                is_done.store(true, SeqCst);
                if let Some(waker) = waker.lock().unwrap().take() {
                    waker.wake();
                }
            });

            let (is_done, waker) = &*job;
            poll_fn(|context| {
                let was_done = is_done.load(SeqCst);
                *waker.lock().unwrap() = Some(context.waker().clone());
                if was_done || (looks_again && is_done.load(SeqCst)) { Poll::Ready(()) } else { Poll::Pending }
            })
            .await;
        });
        only("; offload | offload;", test).preemptions(1)
    };

    fails(offload(false), &["loses a wakeup: `offload` could continue", "of the object"]);
    passes(offload(true), &["systematic search in 1 scenario", "`offload` returned ()"]);
}

#[test]
fn a_future_that_waits_for_a_late_tick_proves_no_lost_wakeup() {
    // The first call is ready at once, unless it overlaps the other. It then waits for the timer.
    let test = Threads::scheduled(AtomicBool::default).future("enter", async |is_busy, _| {
        if !is_busy.swap(true, SeqCst) {
            return is_busy.store(false, SeqCst);
        }
        let mut has_waited = false;
        poll_fn(|context| {
            if std::mem::replace(&mut has_waited, true) {
                return Poll::Ready(());
            }
            let waker = context.waker().clone();
            thread::spawn(move || {
                for _ in 0..20 {
                    thread::sleep(Duration::from_millis(1));
                }
                waker.wake();
            });
            Poll::Pending
        })
        .await;
    });
    fails(only("; enter | enter;", test).preemptions(1), &["is incomplete", "still had a timer"]);
}

#[test]
fn threads_that_wake_each_other_let_a_sleeping_one_stop_them() {
    let test = Threads::scheduled(AtomicUsize::default).operation("rally", |counter, _| {
        let is_over = AtomicBool::new(false);
        let (serve, served) = mpsc::sync_channel(0);
        thread::scope(|scope| {
            scope.spawn(move || served.iter().count());
            scope.spawn(|| {
                thread::sleep(Duration::from_secs(1));
                is_over.store(true, SeqCst);
            });
            while !is_over.load(SeqCst) {
                serve.send(()).unwrap();
            }
            drop(serve);
        });
        add_atomically(counter)
    });
    passes(crate::briefly(test).max_calls(0).pin("; rally | rally;").runs(1), &["`rally` returned 0 and 1"]);
}

#[test]
fn too_many_leaked_threads_end_the_search() {
    let pool = |are_leaked: bool| {
        let create = move || {
            let workers = [(); 8].map(|()| thread::spawn(move || are_leaked.then(thread::park)));
            if !are_leaked {
                for worker in workers {
                    worker.join().unwrap();
                }
            }
            AtomicUsize::new(0)
        };
        let test = Threads::scheduled(create).operation("add", |counter, _| add_atomically(counter));
        crate::briefly(test).max_calls(0).pin("; add, add, add, add | add, add, add, add;").runs(1)
    };

    fails(pool(true), &["is incomplete", "more than 64 threads", "end them when it is dropped"]);
    passes(pool(false), &["random search in 1 scenario"]);
}

#[test]
fn a_wait_for_a_thread_that_started_before_the_run_is_no_deadlock() {
    // This thread is too slow to reply before the caller blocks.
    let (requests, received) = mpsc::channel::<Sender<()>>();
    thread::spawn(move || {
        for reply in received {
            thread::sleep(Duration::from_secs(100));
            _ = reply.send(());
        }
    });

    let test = Threads::scheduled(move || requests.clone()).operation("ask", |requests, _| {
        let (reply, replies) = mpsc::channel();
        requests.send(reply).unwrap();
        replies.recv().unwrap();
    });
    fails(only("; ask | ask;", test), &["is incomplete", "has started other threads before `assert_ok`"]);
}

#[test]
fn an_unrelated_thread_that_started_before_the_run_does_no_harm() {
    let (stop, stopped) = mpsc::channel::<()>();
    let bystander = thread::spawn(move || stopped.recv());
    passes(only("; add | add;", crate::counter(add_atomically)), &[SEARCHED]);

    stop.send(()).unwrap();
    bystander.join().unwrap().unwrap();
}

/// Hands each write to a worker, and waits for its reply.
struct Writer {
    requests: Option<Sender<Sender<()>>>,
    worker: Option<JoinHandle<()>>,
    is_written: Arc<AtomicBool>,
    bug: Option<Bug>,
}

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    RepliesEarly,
    JoinsBeforeClosing,
}

impl Writer {
    fn start(bug: Option<Bug>) -> Self {
        let (requests, received) = mpsc::channel::<Sender<()>>();
        let is_written = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&is_written);
        let worker = thread::spawn(move || {
            for reply in received {
                if bug == Some(Bug::RepliesEarly) {
                    _ = reply.send(());
                }
                flag.store(true, SeqCst);
                _ = reply.send(());
            }
        });
        Self { requests: Some(requests), worker: Some(worker), is_written, bug }
    }

    fn write(&self) {
        let (reply, replies) = mpsc::channel();
        self.requests.as_ref().unwrap().send(reply).unwrap();
        replies.recv().unwrap();
        assert!(self.is_written.load(SeqCst), "nothing is written");
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        if self.bug != Some(Bug::JoinsBeforeClosing) {
            self.requests = None;
        }
        self.worker.take().unwrap().join().unwrap();
    }
}
