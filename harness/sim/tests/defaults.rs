//! Bugs that need one of the rarer faults. The default settings find each, and pass the program without it.

use crate::{TIMEOUT, serving, simulate, sleep};
use proofmark_sim::fs::blocking::{self, File};
use proofmark_sim::net::UdpSocket;
use proofmark_sim::{FaultKind, Reply, Simulation, Verdict, now, signal, system_time, violation, workload};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::time::{Duration, UNIX_EPOCH};
use tokio::time::Instant;

#[test]
fn a_pause_outlasts_a_lease() {
    let holder = async |has_bug: bool| {
        loop {
            let expiry = Instant::now() + LEASE;
            let true_expiry = now() + LEASE;
            sleep(5).await;
            let acts = has_bug || Instant::now() < expiry;
            if acts && now() >= true_expiry {
                violation(RULE, "it acts after its lease has expired");
            }
        }
    };
    needs(FaultKind::Pause, RULE, |has_bug| server(holder, has_bug));
}

#[test]
fn a_graceful_stop_drops_a_task_that_saves_the_state() {
    let store = async |has_bug| {
        if blocking::exists("clean")? && !blocking::exists("state")? {
            violation(RULE, "a clean stop has left no state");
        }
        signal::ctrl_c().await?;

        let saving = tokio::spawn(async { File::create("state").and_then(|_| File::open(".")?.sync_all()) });
        if has_bug {
            saving.abort();
        } else {
            saving.await??;
        }
        File::create("clean").map(drop)
    };
    needs(FaultKind::GracefulStop, RULE, |has_bug| server(store, has_bug));
}

#[test]
fn a_jump_of_the_wall_clock_reverses_timestamps() {
    let stamper = async |has_bug| {
        let mut last = UNIX_EPOCH;
        loop {
            let stamp = if has_bug { system_time() } else { system_time().max(last) };
            if stamp < last {
                violation(RULE, "a later event has an earlier timestamp");
            }
            last = stamp;
            sleep(5).await;
        }
    };
    needs(FaultKind::WallClockJump, RULE, |has_bug| server(stamper, has_bug));
}

#[test]
fn a_second_sync_does_not_save_discarded_data() {
    let writer = async |has_bug| {
        loop {
            let value = format!("{:?}", now());
            blocking::write("value", &value)?;
            let file = File::open("value")?;
            match file.sync_all() {
                Err(_) if has_bug => file.sync_all()?,
                result => result?,
            }
            if blocking::read("value")? != value.as_bytes() {
                violation(RULE, "a synced value is lost");
            }
            sleep(2).await;
        }
    };
    needs(FaultKind::DiscardingSync, RULE, |has_bug| server(writer, has_bug));
}

#[test]
fn a_duplicate_datagram_is_counted_twice() {
    needs(FaultKind::Duplication, "counter-out-of-range", counter);
}

/// Returns a counter that takes requests as datagrams, each from a new port. Its state survives all faults.
fn counter(has_bug: bool) -> Simulation {
    simulate(move |cluster| {
        let amounts = RefCell::new(BTreeMap::new());
        cluster.server("a", async move || -> io::Result<()> {
            let socket = UdpSocket::bind("0.0.0.0:1").await?;
            loop {
                let mut bytes = [0; 8];
                let (_, sender) = socket.recv_from(&mut bytes).await?;
                let earlier = amounts.borrow().get(&sender).copied().filter(|_| has_bug).unwrap_or(0);
                amounts.borrow_mut().insert(sender, earlier + i64::from_be_bytes(bytes));
                let sum: i64 = amounts.borrow().values().sum();
                socket.send_to(&sum.to_be_bytes(), sender).await?;
            }
        });
        let connect = async |_| Ok(());
        cluster.clients(1, workload::counter(), connect, async |(), request| {
            let socket = UdpSocket::bind("0.0.0.0:0").await?;
            let mut bytes = request.value.as_int().unwrap_or(0).to_be_bytes();
            socket.send_to(&bytes, "a:1").await?;
            socket.recv(&mut bytes).await?;
            Ok(Reply::ok(i64::from_be_bytes(bytes)))
        });
    })
}

fn server(main: impl AsyncFn(bool) -> io::Result<()> + Copy + Send + Sync + 'static, has_bug: bool) -> Simulation {
    serving(async move || main(has_bug).await)
}

/// Requires that a program breaks a rule only if it has its bug, and the test does not exclude a kind of fault.
#[track_caller]
fn needs(kind: FaultKind, rule: &str, program: impl Fn(bool) -> Simulation) {
    let simulation = |has_bug| program(has_bug).timeout(TIMEOUT).shrinking(false);
    let report = simulation(true).run();
    assert!(report.rule() == Some(rule) && !report.to_string().contains("differs"), "{report}");

    let excluded = simulation(true).without([kind]).seeds(20).run();
    assert_eq!(excluded.verdict(), Verdict::Ok, "{excluded}");

    let correct = simulation(false).seeds(20).run();
    assert!(correct.verdict() == Verdict::Ok && correct.fired(kind) > 0, "{correct}");
    let replayed = simulation(false).replay(report.plan().unwrap()).unwrap();
    assert_eq!(replayed.rule(), None, "{replayed}");
}

const RULE: &str = "the promise";
const LEASE: Duration = Duration::from_millis(20);
