//! Races that need an interruption of a task or a thread, and their correct twins.

use crate::{TIMEOUT, forever, passes, serving, sleep};
use proofmark_sim::{FaultKind, Plan, Simulation, Verdict, violation};
use std::fs::File;
use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::SystemTime;
use tokio::net::UdpSocket;

/// Returns a server that repeats a round of work, which returns whether its result is right.
fn rounds(round: impl AsyncFn() -> io::Result<bool> + Copy + Send + Sync + 'static) -> Simulation {
    let simulation = serving(async move || {
        for _ in 0..8 {
            if !round().await? {
                violation("no race", "two steps were not atomic");
            }
            sleep(1).await;
        }
        forever().await
    });
    simulation.duration(TIMEOUT).faults([FaultKind::ClockJump]).seeds(12)
}

/// Asserts that only preemption shows the race, that its plan replays, and that the twin passes.
#[track_caller]
fn assert_needs_preemption(racy: &Simulation, correct: &Simulation) {
    let report = racy.run();
    assert_eq!(report.rule(), Some("no race"), "{report}");
    assert!(!report.to_string().contains("differs"), "{report}");
    let mut plan = Plan::from_json(&report.plan().unwrap().to_json()).unwrap();
    assert!(plan.preemption && plan.faults.is_empty(), "{report}");
    assert_eq!(racy.replay(&plan).unwrap().rule(), Some("no race"));
    plan.preemption = false;
    assert_eq!(racy.replay(&plan).unwrap().rule(), None);
    for report in [racy.clone().preemption(false).run(), correct.run()] {
        assert_eq!(report.verdict(), Verdict::Ok, "{report}");
    }
}

/// Increments a counter, either under one lock or under two.
async fn increment(counter: &tokio::sync::Mutex<u8>, is_atomic: bool) {
    let mut guard = counter.lock().await;
    let earlier = *guard;
    if !is_atomic {
        drop(guard);
        guard = counter.lock().await;
    }
    *guard = earlier + 1;
}

#[test]
fn a_task_that_has_read_a_socket_may_yield_at_a_free_lock() {
    let [racy, correct] = [false, true].map(|is_atomic| {
        rounds(async move || {
            let counter = Arc::new(tokio::sync::Mutex::new(0));
            let serve = |counter: Arc<_>| async move {
                let socket = UdpSocket::bind("127.0.0.1:0").await?;
                socket.send_to(b"x", socket.local_addr()?).await?;
                socket.recv(&mut [0]).await?;
                increment(&counter, is_atomic).await;
                io::Result::Ok(())
            };
            for task in [(); 3].map(|()| tokio::spawn(serve(Arc::clone(&counter)))) {
                task.await??;
            }
            Ok(*counter.lock().await == 3)
        })
    });
    assert_needs_preemption(&racy, &correct);
}

#[test]
#[cfg(tokio_unstable)]
fn with_tokio_unstable_any_task_may_yield_at_a_free_lock() {
    let [racy, correct] = [false, true].map(|is_atomic| {
        rounds(async move || {
            let counter = Arc::new(tokio::sync::Mutex::new(0));
            let serve = |counter: Arc<_>| async move { increment(&counter, is_atomic).await };
            for task in [(); 3].map(|()| tokio::spawn(serve(Arc::clone(&counter)))) {
                task.await?;
            }
            Ok(*counter.lock().await == 3)
        })
    });
    assert_needs_preemption(&racy, &correct);
}

/// Runs a function on two threads at once, and returns their results.
fn twice<T: Send>(work: impl Fn() -> T + Sync) -> [T; 2] {
    thread::scope(|scope| [(); 2].map(|()| scope.spawn(&work)).map(|thread| thread.join().unwrap()))
}

#[test]
fn threads_switch_at_calls_of_files() {
    let with_parts = |parts: &'static [&'static str]| {
        rounds(async move || {
            let log = File::create("log")?;
            twice(|| parts.iter().for_each(|part| (&log).write_all(part.as_bytes()).unwrap()));
            Ok(std::fs::read_to_string("log")? == "key=value;key=value;")
        })
    };
    assert_needs_preemption(&with_parts(&["key=", "value;"]), &with_parts(&["key=value;"]));
}

#[test]
fn threads_switch_at_readings_of_the_wall_clock() {
    let [racy, correct] = [false, true].map(|is_atomic| {
        rounds(async move || {
            let is_taken = AtomicBool::new(false);
            let take_lease = || {
                let was_taken = is_taken.fetch_or(is_atomic, Ordering::Relaxed);
                let start = (!was_taken).then(SystemTime::now);
                is_taken.store(true, Ordering::Relaxed);
                start
            };
            Ok(twice(take_lease).contains(&None))
        })
    });
    assert_needs_preemption(&racy, &correct);
}

/// Tests a program that announces a value before it stores it, and its twin. `announce` starts a reader that calls the
/// first function once it is told to, tells it, calls the second function, and returns the reader's result.
#[track_caller]
fn assert_finds_early_announcement(announce: fn(Load, &dyn Fn()) -> bool) {
    let [racy, correct] = [false, true].map(|is_stored_first| {
        let round = async move || {
            let value = Arc::new(AtomicBool::new(is_stored_first));
            let copy = Arc::clone(&value);
            Ok(announce(Box::new(move || copy.load(Ordering::Relaxed)), &|| value.store(true, Ordering::Relaxed)))
        };
        rounds(round).seeds(24)
    });
    assert_needs_preemption(&racy, &correct);

    let mut plan = racy.run().plan().unwrap().clone();
    plan.fine_preemption = false;
    assert_eq!(racy.replay(&plan).unwrap().rule(), None);
}

type Load = Box<dyn Fn() -> bool + Send>;

#[test]
fn a_new_thread_may_run_at_once() {
    assert_finds_early_announcement(|load, store| {
        let reader = thread::spawn(load);
        store();
        reader.join().unwrap()
    });
}

#[test]
fn a_woken_thread_may_run_at_once() {
    assert_finds_early_announcement(|load, store| {
        let (sender, receiver) = std::sync::mpsc::channel();
        let reader = thread::spawn(move || receiver.recv().is_ok_and(|()| load()));
        thread::sleep(super::ms(1));
        sender.send(()).unwrap();
        store();
        reader.join().unwrap()
    });
}

#[test]
fn threads_switch_at_calls_of_sockets() {
    let [racy, correct] = [false, true].map(|is_atomic| {
        let round = async move || {
            let socket = std::net::UdpSocket::bind("127.0.0.1:1")?;
            let has_voted = AtomicBool::new(false);
            let vote = || {
                let is_first = !has_voted.fetch_or(is_atomic, Ordering::Relaxed);
                socket.send_to(&[is_first.into()], "127.0.0.1:1").unwrap();
                has_voted.store(true, Ordering::Relaxed);
                is_first
            };
            Ok(twice(vote).contains(&false))
        };
        rounds(round).seeds(24)
    });
    assert_needs_preemption(&racy, &correct);
}

#[test]
fn an_ok_with_threads_says_what_it_did_not_explore() {
    for has_threads in [false, true] {
        let report = passes(&rounds(async move || Ok(!has_threads || twice(|| 1) == [1, 1])));
        assert_eq!(report.to_string().contains("were not explored. Check such code with `Threads`"), has_threads);
    }
}

/// The database calls `fstat` under a mutex of the whole program. A switch there would be a hang.
#[test]
fn threads_do_not_switch_while_they_hold_a_lock_of_c_code() {
    let simulation = rounds(async || {
        let open = || rusqlite::Connection::open("empty.db")?.execute_batch("SELECT * FROM sqlite_schema");
        Ok(twice(open).iter().all(Result::is_ok))
    });
    _ = passes(&simulation);
}
