//! Stores with threads of their own. The value is the length of a file.

use crate::report::fails;
use crate::stores::{Store, byte, load, replace, sync, test_of};
use crate::{BEYOND_CRASHES, OF_TIME};
use proofmark_testing::sim::FaultKind;
use std::fs::{self, File};
use std::io::{Error, Result};
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;
use std::time::Duration;

type Reply = Result<()>;

/// Starts a thread that serves each request with `write`. The caller gets the reply with `wait`.
fn open(write: fn(&File, u64, &Sender<Reply>), wait: fn(&Receiver<Reply>) -> Reply) -> Result<Store> {
    let file = File::options().append(true).create(true).open("/length")?;
    sync("/")?;
    let value = u8::try_from(file.metadata()?.len()).unwrap();

    let (requests, queue) = mpsc::channel();
    let (reply, replies) = mpsc::channel();
    thread::spawn(move || {
        for length in queue {
            write(&file, length, &reply);
        }
    });
    Ok(Store::new(value, move |value| {
        requests.send(value.into()).map_err(Error::other)?;
        wait(&replies)
    }))
}

fn reply_last(file: &File, length: u64, reply: &Sender<Reply>) {
    _ = reply.send(file.set_len(length).and_then(|()| file.sync_all()));
}

fn reply_before_sync(file: &File, length: u64, reply: &Sender<Reply>) {
    _ = reply.send(file.set_len(length));
    while file.sync_all().is_err() {}
}

fn block(replies: &Receiver<Reply>) -> Reply {
    replies.recv().map_err(Error::other)?
}

fn poll(replies: &Receiver<Reply>, between: impl Fn()) -> Reply {
    loop {
        if let Ok(reply) = replies.try_recv() {
            return reply;
        }
        between();
    }
}

#[test]
fn the_caller_overtakes_a_thread_that_replies_early() {
    let parts = ["after a thread switch and a crash", "a thread begins to sync /length", "before Set(1) returns"];
    fails(test_of(byte(1), || open(reply_before_sync, block)), &parts);

    let reply_first = |file: &File, length, reply: &Sender<Reply>| {
        _ = reply.send(Ok(()));
        file.set_len(length).and_then(|()| file.sync_all()).unwrap();
    };
    fails(test_of(byte(1), move || open(reply_first, block)), &["a thread is about to change /length"]);
    assert_eq!(test_of(byte(2), || open(reply_last, block)).without(BEYOND_CRASHES).assert_ok().overtaken_calls, 0);
}

#[test]
fn harmless_work_may_be_overtaken() {
    let write = |file: &File, length, reply: &Sender<Reply>| {
        reply_last(file, length, reply);
        _ = fs::write("/statistics", "1");
    };
    assert!(test_of(byte(1), move || open(write, block)).without(BEYOND_CRASHES).assert_ok().overtaken_calls > 0);
}

#[test]
fn a_worker_may_panic_at_the_channel_that_the_drop_closes() {
    struct Worker(Option<(Sender<()>, thread::JoinHandle<()>)>);
    impl Drop for Worker {
        fn drop(&mut self) {
            let (requests, thread) = self.0.take().unwrap();
            drop(requests);
            _ = thread.join();
        }
    }

    let test = |work: fn(Receiver<()>)| {
        let open = move || {
            let (requests, queue) = mpsc::channel();
            let worker = Worker(Some((requests, thread::spawn(move || work(queue)))));
            Ok(Store::new(load("/value")?, move |value| {
                // The closure owns the worker.
                std::hint::black_box(&worker);
                replace("/value", value)
            }))
        };
        test_of(byte(1), open).without(BEYOND_CRASHES)
    };
    assert!(test(|queue| queue.recv().unwrap()).assert_ok().states > 0);
    fails(test(|queue| assert!(queue.recv().is_ok(), "no request")), &["the code panics in `drop`", "no request"]);
}

#[test]
fn a_thread_overtakes_the_caller() {
    // The sync does not wait for the change that it is meant for.
    let open = || {
        let file = File::options().append(true).create(true).open("/length")?;
        sync("/")?;
        Ok(Store::new(u8::try_from(file.metadata()?.len()).unwrap(), move |value| {
            let syncer = thread::spawn(|| sync("/length"));
            file.set_len(value.into())?;
            syncer.join().unwrap()
        }))
    };
    fails(test_of(byte(1), open), &["a thread is about to change /length", "fsync /length", "resize /length"]);
}

#[test]
fn a_thread_that_cleans_up_after_a_restart_is_overtaken() {
    // Each value needs a file. The cleanup removes that of the other value, without excluding new writes.
    let open = || {
        let value = load("/current")?;
        let unused = format!("/value-{}", 3 - value);
        if value > 0 {
            fs::metadata(format!("/value-{value}"))?;
            thread::spawn(move || {
                if load("/current")? == value {
                    fs::remove_file(unused)?;
                }
                Reply::Ok(())
            });
        }
        Ok(Store::new(value, |value| {
            File::create(format!("/value-{value}"))?;
            sync("/")?;
            replace("/current", value)
        }))
    };
    let test = test_of(byte(2), open).without([FaultKind::TornWrite, FaultKind::FailingDisk, FaultKind::FullDisk]);
    fails(test, &["after a thread switch and 2 crashes", "`reopen`", "a thread is about to change /value-"]);
}

#[test]
fn sleeps_and_timeouts_end_during_a_slow_call() {
    const PATIENCE: Duration = Duration::from_millis(50);
    let test = |write: fn(&File, u64, &Sender<Reply>), wait: fn(&Receiver<Reply>) -> Reply| {
        let others = [FaultKind::FailingDisk, FaultKind::DiscardingSync, FaultKind::WallClockJump];
        test_of(byte(1), move || open(write, wait)).without(others).skip_creation().stop_after_errors()
    };
    let parts = ["after a slow call and a crash", "SlowDisk"];
    fails(test(reply_before_sync, |replies| poll(replies, || thread::sleep(PATIENCE))), &parts);

    let ignores_timeout = || test(reply_last, |replies| replies.recv_timeout(PATIENCE).unwrap_or(Ok(())));
    assert_eq!(ignores_timeout().without([FaultKind::SlowDisk]).assert_ok().overtaken_calls, 0);
    fails(ignores_timeout(), &parts);

    let reports_timeout = test(reply_last, |replies| replies.recv_timeout(PATIENCE).map_err(Error::other)?);
    assert!(reports_timeout.assert_ok().overtaken_calls > 0);
}

/// Requires that a caller which waits in this way lets the writer run, and overtakes it. Returns the coverage.
fn check_polling(wait: fn(&Receiver<Reply>) -> Reply) -> String {
    let test = |write| {
        test_of(byte(1), move || open(write, wait)).without([FaultKind::FailingDisk]).without(OF_TIME).skip_creation()
    };
    fails(test(reply_before_sync as fn(&File, u64, &Sender<Reply>)), &["a thread begins to sync /length"]);
    test(reply_last).assert_ok().to_string()
}

#[test]
fn a_caller_may_poll_with_calls() {
    let coverage = check_polling(|replies| poll(replies, || _ = fs::exists("/length")));
    assert!(coverage.contains("after a thread was overtaken"), "{coverage}");
}

#[cfg(all(target_arch = "x86_64", not(feature = "mimalloc")))]
#[test]
fn a_caller_may_spin() {
    check_polling(|replies| {
        let start = std::time::Instant::now();
        poll(replies, || assert!(start.elapsed().as_millis() < 100))
    });
    let coverage = check_polling(|replies| poll(replies, std::hint::spin_loop));
    assert!(coverage.contains("a thread spun without a system call"), "{coverage}");
}
