//! The report of a shrunk failure has the call of `without` that excludes its faults.

use crate::{TIMEOUT, add_counter_client, add_idle_client, forever, passes, serving, sleep};
use proofmark_sim::FaultKind::{Crash, FailingDisk, FullDisk, GracefulStop, Kill, Pause};
use proofmark_sim::fs::blocking;
use proofmark_sim::net::TcpListener;
use proofmark_sim::{Simulation, Verdict, now, signal, violation};
use std::cell::Cell;
use std::io;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

#[test]
fn a_server_without_files_is_told_to_exclude_each_end_of_a_process() {
    let simulation = crate::simulate(|cluster| {
        cluster.server("a", count_in_memory);
        add_counter_client(cluster);
    });
    let simulation = simulation.timeout(TIMEOUT).seeds(10);
    let advice = "a wrote no file. If the program keeps its data only in memory, add";
    advises(
        &simulation,
        &format!("{advice} `.without([FaultKind::Crash, FaultKind::Kill, FaultKind::GracefulStop])`."),
    );
    let simulation = simulation.without([Crash, Kill]);
    advises(&simulation, &format!("{advice} `.without([FaultKind::GracefulStop])`."));

    _ = passes(&simulation.without([GracefulStop]));
}

#[test]
fn a_kill_is_excluded_with_the_faults_that_would_stand_in_for_it() {
    let stopping = |listens: bool| {
        serving(async move || {
            if blocking::exists("running")? {
                violation("stops cleanly", "its file remains");
            }
            blocking::write("running", "")?;
            if listens { signal::ctrl_c().await } else { forever().await }?;
            blocking::remove_file("running")
        })
        .faults([Kill, GracefulStop])
    };
    advises(&stopping(false), &format!("{ONE_KIND} `.without([FaultKind::Kill, FaultKind::GracefulStop])`."));
    advises(&stopping(true), &format!("{ONE_KIND} `.without([FaultKind::Kill])`."));
}

#[test]
fn each_kind_that_a_failure_needs_has_its_own_call() {
    let needing = |needs_full_disk: bool| {
        serving(async move || {
            let (mut was_paused, mut was_full) = (false, false);
            while !was_paused || needs_full_disk && !was_full {
                let start = now();
                sleep(1).await;
                was_paused |= now() > start + TIMEOUT / 4;
                was_full |= proofmark_sim::disk_fault(FullDisk).is_some();
            }
            violation("is undisturbed", "it has met its faults");
            forever().await
        })
        .faults([FullDisk, Pause])
    };
    advises(&needing(false).without([FullDisk]), &format!("{ONE_KIND} `.without([FaultKind::Pause])`."));
    advises(&needing(true), "add `.without([FaultKind::FullDisk])` or `.without([FaultKind::Pause])`.");
}

#[test]
fn a_panic_after_a_disk_error_has_one_call_for_both_kinds() {
    let simulation = serving(async || {
        loop {
            blocking::write("file", "text").unwrap();
            sleep(5).await;
        }
    });
    let call = "add `.without([FaultKind::FailingDisk, FaultKind::FullDisk])`.";
    advises(&simulation.faults([FailingDisk, FullDisk]), call);
}

#[test]
fn a_failure_without_faults_and_a_pin_have_no_call() {
    let exiting = serving(async || Ok(())).run();
    assert!(exiting.rule() == Some("exit") && !exiting.to_string().contains(".without("), "{exiting}");

    let restarting = crate::simulate(|cluster| {
        let has_started = Cell::new(false);
        cluster.server("a", async move || if has_started.replace(true) { Ok(()) } else { forever().await });
        add_idle_client(cluster);
    });
    let pin = crate::plan(0, &[("kill", 10, 20, crate::faults::A)]);
    let pinned = restarting.pin(&pin.to_json()).run();
    assert!(pinned.rule() == Some("exit") && !pinned.to_string().contains(".without("), "{pinned}");
}

/// Requires a violation whose report has this advice at the end of a line, and no other call of `without`.
#[track_caller]
fn advises(simulation: &Simulation, advice: &str) {
    let report = simulation.run();
    let text = report.to_string();
    let lines: Vec<_> = text.lines().filter(|line| line.contains(".without(")).collect();
    assert!(report.verdict() == Verdict::Violated && lines.len() == 1 && lines[0].ends_with(advice), "{report}");
}

async fn count_in_memory() -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:1").await?;
    let mut count = 0;
    loop {
        let (mut stream, _) = listener.accept().await?;
        if let Ok(amount) = stream.read_i64().await {
            count += amount;
            _ = stream.write_i64(count).await;
        }
    }
}

const ONE_KIND: &str = "If the program need not survive this kind of fault, add";
