//! Tests the recording of histories of real threads.

use super::*;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Barrier, Mutex, mpsc};
use std::thread;

/// A register behind a mutex. With the bug, a thread keeps reading the value that it wrote.
struct Shared {
    held: Mutex<u8>,
    is_stale: bool,
}

impl Shared {
    fn new(is_stale: bool) -> Self {
        Self { held: Mutex::new(0), is_stale }
    }

    fn apply(&self, access: Access, own: &mut Option<u8>) -> Reply {
        match (access, *own) {
            (Write(value), _) => {
                *self.held.lock().unwrap() = value;
                *own = Some(value);
                Written
            }
            (Read, Some(own)) if self.is_stale => Value(own),
            (Read, _) => Value(*self.held.lock().unwrap()),
        }
    }
}

/// Runs four threads until `stop` is set or they reach the limit `most`.
fn run_threads(register: &Shared, recording: &Recording<Access, Reply>, stop: &AtomicBool, most: usize) {
    let at_once = Barrier::new(4);
    thread::scope(|scope| {
        for thread in 0..4_u8 {
            let mut client = recording.client();
            let at_once = &at_once;
            scope.spawn(move || {
                let mut own = None;
                at_once.wait();
                for turn in 0..most {
                    let access = if turn % 3 == 0 { Write(thread * 60 + turn as u8 % 60) } else { Read };
                    client.call(access, || register.apply(access, &mut own));
                    if stop.load(Ordering::Relaxed) {
                        break;
                    }
                }
            });
        }
    });
}

#[test]
fn a_register_behind_a_mutex_is_linearizable() {
    let register = Shared::new(false);
    let recording = Recording::new();
    run_threads(&register, &recording, &AtomicBool::new(false), 2_000);
    let history = recording.finish();
    let clients: std::collections::BTreeSet<_> = (0..history.len()).map(|id| history.client(OperationId(id))).collect();
    assert_eq!((history.len(), clients.len()), (8_000, 4));
    let Linearizability::Linearizable(order) = linearize(&Register, &history, 1_000_000) else { panic!() };
    assert_eq!(order.len(), 8_000);
}

/// Each thread writes, and only then each reads: at most one of them has written last.
#[test]
fn a_register_with_stale_reads_is_not() {
    let register = Shared::new(true);
    let recording = Recording::new();
    let written = Barrier::new(4);
    thread::scope(|scope| {
        for thread in 1..=4 {
            let mut client = recording.client();
            let register = &register;
            let written = &written;
            scope.spawn(move || {
                let mut own = None;
                client.call(Write(thread), || register.apply(Write(thread), &mut own));
                written.wait();
                client.call(Read, || register.apply(Read, &mut own));
            });
        }
    });
    let history = recording.finish();
    refused(&Register, &history);
    // Two writes remain, with the stale read of the first or, if they overlapped, with a read of each.
    assert!(matches!(minimise(&Register, &history, BUDGET).unwrap().history.len(), 3 | 4));
}

/// A recording that ends while threads still run is well-formed: it has no effect without its invocation.
#[test]
fn a_recording_can_end_while_threads_go_on() {
    let register = Shared::new(false);
    let recording = Recording::new();
    let stop = AtomicBool::new(false);
    let begun = Barrier::new(5);
    thread::scope(|scope| {
        for thread in 0..4_u8 {
            let mut client = recording.client();
            let register = &register;
            let stop = &stop;
            let begun = &begun;
            scope.spawn(move || {
                begun.wait();
                // Without an end, the history would outgrow the budget if the main thread wakes late.
                for turn in 0..5_000_usize {
                    let access = if turn % 2 == 0 { Write(thread * 60 + turn as u8 % 60) } else { Read };
                    client.call(access, || register.apply(access, &mut None));
                    if stop.load(Ordering::Relaxed) {
                        break;
                    }
                }
            });
        }
        begun.wait();
        thread::sleep(std::time::Duration::from_millis(1));
        let history = recording.finish();
        stop.store(true, Ordering::Relaxed);
        assert!(matches!(linearize(&Register, &history, 1_000_000), Linearizability::Linearizable(_)));
    });
}

#[test]
fn who_waits_for_ever_or_panics_or_gives_up_is_pending() {
    let recording = Recording::new();
    let mut waits = recording.client();
    let mut panics = recording.client();
    let mut gives_up = recording.client();
    let (let_go, granted) = mpsc::channel::<()>();
    let (asked, has_asked) = mpsc::channel();
    let waiter = thread::spawn(move || {
        waits.invoke(Read);
        asked.send(()).unwrap();
        granted.recv().unwrap();
        // The recording has finished by now.
        waits.respond(Value(7))
    });
    has_asked.recv().unwrap();
    catch_unwind(AssertUnwindSafe(|| panics.call(Write(1), || panic!("as planned")))).unwrap_err();
    gives_up.invoke(Write(2));
    gives_up.call(Read, || Value(2));
    assert!(!gives_up.respond(Value(3)));
    let history = recording.finish();
    let_go.send(()).unwrap();
    assert!(!waiter.join().unwrap());

    let responses: Vec<_> = (0..history.len()).map(|id| history.response(OperationId(id)).is_some()).collect();
    assert_eq!(responses, [false, false, false, true]);
    assert!(matches!(linearize(&Register, &history, BUDGET), Linearizability::Linearizable(order) if order.len() == 2));
}
