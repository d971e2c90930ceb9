//! Threads, and the calls that block them.

use super::{ms, on_thread};
use crate::faults::{A, observe};
use crate::{forever, passes, plan, serving, sleep};
use proofmark_sim::{FaultKind, Verdict, note};
use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, ErrorKind, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Barrier, Mutex, mpsc};
use std::thread;
use std::time::Instant;

#[test]
fn threads_sleep_and_wait_in_simulated_time() {
    let (log, _) = observe(&plan(0, &[]), async |is_a, log| {
        let (sender, receiver) = mpsc::channel();
        thread::spawn(move || {
            thread::sleep(ms(100));
            sender.send(())
        });
        on_thread(log, move |log| {
            log.add(&format_args!("{is_a} {:?}", receiver.recv_timeout(ms(50))));
            log.add(&format_args!("{is_a} {:?}", receiver.recv()));
            Ok(())
        })
        .await
    });
    assert!((50..=51).contains(&log.time_of("true Err(Timeout)").unwrap()), "{:?}", log.texts());
    assert!((100..=102).contains(&log.time_of("true Ok(())").unwrap()), "{:?}", log.texts());
}

#[test]
fn the_seed_decides_the_order_of_threads() {
    let order = |seed| {
        let (log, _) = observe(&plan(seed, &[]), async |is_a, log| {
            let barrier = Barrier::new(3);
            let work = |name| {
                barrier.wait();
                note(name);
                log.add(&name);
            };
            is_a.then(|| thread::scope(|scope| (0..3).for_each(|name| _ = scope.spawn(move || work(name)))));
            Ok(())
        });
        log.texts().concat()
    };
    assert_eq!((0..40).map(order).collect::<BTreeSet<_>>().len(), 6);
}

#[test]
fn a_task_that_blocks_stops_only_its_own_host() {
    let (log, _) = observe(&plan(0, &[]), async |is_a, log| {
        let start = (Instant::now(), tokio::time::Instant::now());
        if is_a {
            let socket = tokio::net::UdpSocket::bind("0.0.0.0:1").await?;
            socket.writable().await?;
            thread::spawn(|| thread::sleep(ms(30))).join().unwrap();
            thread::sleep(ms(20));
            assert_eq!((start.0.elapsed(), start.1.elapsed()), (ms(50), ms(50)));
            socket.try_send_to(b"x", "192.168.0.2:1".parse().unwrap())?;
            sleep(10).await;
            log.add(&"has slept");
        } else {
            tokio::net::UdpSocket::bind("0.0.0.0:1").await?.recv(&mut [0]).await?;
            log.add(&"has received");
        }
        Ok(())
    });
    assert!((51..=54).contains(&log.time_of("has received").unwrap()));
    assert_eq!(log.time_of("has slept"), Some(60));
}

#[test]
fn blocking_sockets_and_further_runtimes_work_on_threads() {
    let (log, _) = observe(&plan(0, &[]), async |is_a, log| {
        let serve = |_: &_| {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            runtime.block_on(async {
                let (mut stream, _) = tokio::net::TcpListener::bind("0.0.0.0:1").await?.accept().await?;
                sleep(50).await;
                tokio::io::AsyncWriteExt::write_all(&mut stream, b"late\n").await
            })
        };
        let ask = |log: &crate::faults::Log| {
            thread::sleep(ms(5));
            let refused = TcpStream::connect_timeout(&"192.168.0.1:2".parse().unwrap(), ms(20));
            assert_eq!(refused.unwrap_err().kind(), ErrorKind::ConnectionRefused);
            let stream = TcpStream::connect("a:1")?;
            stream.set_read_timeout(Some(ms(30)))?;
            for line in BufReader::new(stream).lines() {
                log.add(&line.unwrap_or_else(|error| error.kind().to_string()));
            }
            Ok(())
        };
        if is_a { on_thread(log, serve).await } else { on_thread(log, ask).await }
    });
    assert_eq!(log.texts(), ["operation would block", "late"]);
}

#[test]
fn the_panic_of_a_thread_is_reported() {
    let simulation = serving(async || {
        thread::spawn(|| panic!("planted"));
        forever().await
    });
    let report = simulation.replay(&plan(0, &[])).unwrap().to_string();
    assert!(
        report.starts_with("violated: panic") && report.contains("a panicked at") && report.contains("planted"),
        "{report}"
    );
}

#[test]
fn the_threads_of_an_ended_process_return_or_stop_and_have_no_effect() {
    static POOLED: AtomicUsize = AtomicUsize::new(0);
    struct Counted;
    impl Drop for Counted {
        fn drop(&mut self) {
            POOLED.fetch_sub(1, Ordering::Relaxed);
        }
    }
    let (log, _) = observe(&plan(0, &[("kill", 50, 100, A)]), async |is_a, log| {
        if !is_a {
            return Ok(());
        }
        log.add(&(std::fs::read("/ticks").unwrap_or_default().len() / 10));
        thread::spawn(|| {
            loop {
                _ = std::fs::File::options().create(true).append(true).open("/ticks").and_then(|mut it| it.write(b"."));
                thread::sleep(ms(2));
            }
        });
        let listener = TcpListener::bind("0.0.0.0:1")?;
        thread::spawn(move || listener.incoming().for_each(drop));
        let (_sender, mut receiver) = tokio::sync::mpsc::channel::<()>(1);
        POOLED.fetch_add(1, Ordering::Relaxed);
        on_thread(log, move |_| Ok((Counted, receiver.blocking_recv()))).await.map(drop)
    });
    assert_eq!((log.texts(), POOLED.load(Ordering::Relaxed)), (vec!["0".to_owned(), "2".to_owned()], 0));
}

#[test]
fn a_lock_that_all_runs_share_does_not_change_them() {
    static SHARED: Mutex<u64> = Mutex::new(0);
    let simulation = serving(async || {
        let own = Arc::new(Mutex::new(()));
        loop {
            let work = |name: u8| {
                let own = Arc::clone(&own);
                tokio::task::spawn_blocking(move || {
                    let _held = own.lock();
                    thread::sleep(ms(1));
                    // Other runs find the lock taken for long enough to block.
                    let mut shared = SHARED.lock().unwrap();
                    *shared = (0..2_000).fold(*shared, |sum, step| std::hint::black_box(sum ^ step));
                    note(name);
                })
            };
            for task in [work(0), work(1)] {
                task.await?;
            }
        }
    });
    _ = passes(&simulation.faults([FaultKind::Kill]).seeds(6));
}

#[test]
fn a_task_can_join_a_thread_that_waits_for_a_lock_outside_the_run() {
    static SHARED: Mutex<()> = Mutex::new(());
    static ATTEMPTS: AtomicUsize = AtomicUsize::new(0);
    let simulation = serving(async || {
        let worker = thread::spawn(|| {
            ATTEMPTS.fetch_add(1, Ordering::SeqCst);
            drop(SHARED.lock());
        });
        worker.join().unwrap();
        forever().await
    });

    let held = SHARED.lock().unwrap();
    let run = thread::spawn(move || simulation.replay(&plan(0, &[])).unwrap());
    while ATTEMPTS.load(Ordering::SeqCst) == 0 && !run.is_finished() {
        thread::sleep(ms(1));
    }
    // The worker spins before it blocks.
    thread::sleep(ms(100));
    drop(held);

    let report = run.join().unwrap();
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");
}

#[test]
fn a_runtime_with_several_threads_runs_on_a_thread_and_can_be_killed() {
    let (log, _) = observe(&plan(0, &[("kill", 50, 60, A)]), async |is_a, log| {
        let serve = |log: &crate::faults::Log| {
            let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
            let log = log.clone();
            runtime.block_on(runtime.spawn(async move {
                tokio::task::block_in_place(|| thread::sleep(ms(5)));
                log.add(&"listens");
                tokio::net::TcpListener::bind("0.0.0.0:1").await?.accept().await.map(drop)
            }))?
        };
        if is_a { on_thread(log, serve).await } else { Ok(()) }
    });
    assert_eq!(log.texts(), ["listens"; 2]);
}

#[test]
fn a_lock_of_parking_lot_does_not_depend_on_earlier_runs() {
    let (log, _) = observe(&plan(0, &[]), async |is_a, log| {
        let lock = parking_lot::Mutex::new(());
        // Without a handover, a thread takes the lock again before the other one runs.
        let work = |name| {
            for _ in 0..20 {
                let _held = lock.lock();
                log.add(&name);
                thread::sleep(ms(2));
            }
        };
        is_a.then(|| thread::scope(|scope| (0..2).for_each(|name| _ = scope.spawn(move || work(name)))));
        Ok(())
    });
    assert_eq!(log.texts().chunk_by(PartialEq::eq).count(), 2, "{:?}", log.texts());
}
