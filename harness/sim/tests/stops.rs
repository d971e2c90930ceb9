//! Pauses and graceful stops.

use crate::faults::{A, observe, observe_with};
use crate::{TIMEOUT, forever, plan, serving, sleep};
use proofmark_sim::fs::blocking;
use proofmark_sim::net::{TcpListener, TcpStream};
use proofmark_sim::signal::unix::{SignalKind, signal};
use proofmark_sim::{FaultKind, Simulation, Verdict, signal};
use std::io;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::Instant;

#[test]
fn a_paused_process_takes_no_steps_while_its_clock_and_its_kernel_go_on() {
    let (log, report) = observe(&plan(0, &[("pause", 20, 120, A)]), async |is_a, log| {
        if is_a {
            let (listener, start) = (TcpListener::bind("0.0.0.0:1").await?, Instant::now());
            sleep(30).await;
            log.add(&format_args!("wakes after {:?}", start.elapsed()));
            log.add(&listener.accept().await?.0.read_u8().await?);
        } else {
            sleep(40).await;
            TcpStream::connect("a:1").await?.write_u8(7).await?;
            log.add(&"has sent");
        }
        Ok(())
    });
    assert!(log.time_of("has sent").unwrap() < 50 && report.fired(FaultKind::Pause) == 1);
    assert_eq!((log.time_of("wakes after 120ms"), log.time_of("7")), (Some(120), Some(120)));
}

#[test]
fn a_graceful_stop_signals_a_process_and_waits_for_it() {
    let short = |simulation: Simulation| simulation.timeout(TIMEOUT).duration(TIMEOUT);
    // The seed says how the process reacts.
    let seen = |seed| {
        let (log, _) = observe_with(short, &plan(seed, &[("graceful-stop", 10, 20, A)]), async |is_a, log| {
            let now_ms = || proofmark_sim::now().as_millis();
            if !is_a || now_ms() > 0 {
                is_a.then(|| log.add(&format_args!("restarts at {}", now_ms())));
                return Ok(());
            }
            let seed = proofmark_sim::plan().seed;
            match seed {
                0 => forever().await?,
                1 => signal::ctrl_c().await?,
                _ => signal(SignalKind::terminate())?.recv().await.unwrap(),
            }
            log.add(&format_args!("is asked at {}", now_ms()));
            sleep([0, 5, 30, 999][seed as usize]).await;
            Err(io::Error::other("it has stopped"))
        });
        log.texts().join(", ")
    };
    assert_eq!(seen(0), "restarts at 20");
    assert_eq!(seen(1), "is asked at 10, restarts at 20");
    assert_eq!(seen(2), "is asked at 10, restarts at 41");
    assert_eq!(seen(3), "is asked at 10, restarts at 171");
}

#[test]
fn after_a_graceful_stop_destructors_reach_the_files() {
    let (log, _) = observe(&plan(0, &[("graceful-stop", 10, 20, A)]), async |is_a, log| {
        is_a.then(|| log.add(&blocking::read_to_string("file").unwrap_or_default()));
        let mut writer = io::BufWriter::new(blocking::File::create("file")?);
        io::Write::write_all(&mut writer, b"buffered")?;
        tokio::spawn(async move { (forever().await, writer) });
        signal::ctrl_c().await.and(Err(io::Error::other("it has stopped")))
    });
    assert_eq!(log.texts(), ["", "buffered"]);
}

#[test]
fn a_graceful_stop_of_a_process_that_does_not_listen_counts_as_a_kill() {
    let report = serving(forever).without([FaultKind::Crash, FaultKind::Kill]).seeds(10).run();
    assert_eq!((report.verdict(), report.fired(FaultKind::GracefulStop)), (Verdict::Ok, 0), "{report}");
    assert!(report.fired(FaultKind::Kill) > 0 && !report.to_string().contains("was a kill"), "{report}");
}

#[test]
fn a_graceful_stop_is_shown_as_a_kill_until_its_process_listens() {
    let simulation = crate::simulate(|cluster| {
        cluster.server("a", async || {
            sleep(30).await;
            signal::ctrl_c().await
        });
        cluster.final_check("the end", || Err("it shows the run".to_owned()));
        crate::add_idle_client(cluster);
    });
    let plan = plan(0, &[("graceful-stop", 10, 20, A), ("graceful-stop", 100, 110, A)]);
    let report = simulation.timeout(TIMEOUT).replay(&plan).unwrap();
    assert_eq!([FaultKind::Kill, FaultKind::GracefulStop].map(|kind| report.fired(kind)), [1, 1]);
    let faults = "\n  kill of a from 10 to 20 ms\n  graceful stop of a from 100 to 110 ms\n";
    assert!(report.to_string().contains(faults), "{report}");

    // The saved plan must still signal a later version of the program that listens sooner.
    assert_eq!(report.plan().unwrap().to_json(), plan.to_json());
}

#[test]
fn further_runs_stop_a_process_that_listens() {
    for seed in 0..5 {
        let report = serving(signal::ctrl_c).seed(seed).seeds(1).run();
        assert!(report.verdict() == Verdict::Ok && report.fired(FaultKind::GracefulStop) > 0, "{report}");
    }
}
