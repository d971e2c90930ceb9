//! Correct programs whose statics survive a restart, and bugs that resemble them.

use crate::{TIMEOUT, add_idle_client, forever, plan, sleep};
use proofmark_sim::{FaultKind, Reply, Report, Simulation, Verdict, fs, workload};
use std::io;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicI64, Ordering};

fn servers(count: usize, start: impl AsyncFn() -> io::Result<()> + Copy + Send + Sync + 'static) -> Simulation {
    let simulation = crate::simulate(move |cluster| {
        for index in 0..count {
            cluster.server(format!("s{index}"), async move || {
                start().await?;
                forever().await
            });
        }
        add_idle_client(cluster);
    });
    simulation.timeout(TIMEOUT).seeds(5).faults([FaultKind::Kill])
}

#[track_caller]
fn assert_blames_static(report: &Report) {
    assert_eq!((report.verdict(), report.rule()), (Verdict::Incomplete, None), "{report}");
    assert!(report.to_string().contains("Initialise such a value once"), "{report}");
}

#[test]
fn a_panic_at_the_second_initialisation_is_no_violation() {
    static CELLS: [OnceLock<()>; 3] = [const { OnceLock::new() }; 3];
    let setting = |count, index: usize| {
        servers(count, async move || {
            CELLS[index].set(()).unwrap();
            Ok(())
        })
    };
    assert_blames_static(&setting(1, 0).run());
    assert_blames_static(&setting(3, 1).run());
    assert_blames_static(&setting(1, 2).replay(&plan(0, &[])).unwrap());

    // A later test cannot tell this from a bug.
    assert!(setting(1, 0).run().to_string().contains("Run this test alone"));
}

#[test]
fn a_later_exit_for_that_reason_is_no_violation() {
    static CELL: OnceLock<()> = OnceLock::new();
    let simulation = servers(2, async || {
        sleep(15).await;
        CELL.set(()).map_err(|()| io::Error::other("no configuration"))
    });
    assert_blames_static(&simulation.run());
}

#[test]
fn the_error_of_a_common_library_needs_no_earlier_run() {
    let start = async || Err(io::Error::other("a global default trace dispatcher has already been set"));
    assert_blames_static(&servers(1, start).run());
}

#[test]
fn a_cell_that_another_test_has_set_is_named_unless_its_argument_panics() {
    static PORT: OnceLock<u16> = OnceLock::new();
    PORT.set(80).unwrap();
    let report_for = |text: &'static str| {
        let start = async move || {
            PORT.set(text.parse().unwrap()).expect("the port is set only once");
            Ok(())
        };
        servers(1, start).run()
    };

    let report = report_for("81");
    assert_blames_static(&report);
    assert!(report.to_string().contains("The static `PORT` was already set."), "{report}");
    assert_eq!(report_for("none").rule(), Some("panic"));
}

#[test]
fn data_of_an_earlier_run_is_no_anomaly() {
    static COUNT: AtomicI64 = AtomicI64::new(0);
    let simulation = crate::simulate(|cluster| {
        cluster.server("a", forever);
        let connect = async |_| Ok(());
        cluster.clients(1, workload::counter(), connect, async |(), request| {
            Ok(Reply::ok(COUNT.fetch_add(request.value.as_int().unwrap_or(0), Ordering::Relaxed)))
        });
    });
    assert_blames_static(&simulation.timeout(TIMEOUT).seeds(1).run());
}

#[test]
fn a_second_initialisation_of_the_disk_is_a_violation() {
    let simulation = servers(1, async || {
        fs::create_dir("data").await.expect("already initialized");
        Ok(())
    });
    let report = simulation.run();
    assert_eq!(report.rule(), Some("panic"), "{report}");
    assert!(!report.to_string().contains("`static`"), "{report}");
}
