//! Clusters without clients, and monitors in their invariants.

use crate::{TIMEOUT, forever, passes, plan, sleep};
use proofmark_sim::monitors::ReplicatedLog;
use proofmark_sim::{Cluster, FaultKind, Reply, Simulation, Verdict, fs, now, reached};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io;
use std::rc::Rc;
use std::time::Duration;
use tokio::io::AsyncWriteExt;

/// The decided log of each server.
type Logs = RefCell<BTreeMap<&'static str, Vec<u8>>>;

fn simulation(setup: impl Fn(&mut Cluster) + Send + Sync + 'static) -> Simulation {
    crate::simulate(setup).timeout(TIMEOUT).seeds(3)
}

/// Appends numbers to a file, and announces each as decided.
async fn serve(logs: &Logs, syncs: bool) -> io::Result<()> {
    let mut file = fs::OpenOptions::new().create(true).append(true).open("/log").await?;
    fs::File::open("/").await?.sync_all().await?;
    loop {
        file.write_all(&[(now().as_millis() % 10) as u8]).await?;
        file.flush().await?;
        if syncs {
            file.sync_all().await?;
        }

        let log = fs::read("/log").await?;
        logs.borrow_mut().insert("a", log);
        sleep(33).await;
    }
}

fn monitor_logs(cluster: &mut Cluster, logs: Rc<Logs>) {
    let mut monitor = ReplicatedLog::new();
    for value in 0..10 {
        monitor.propose(value);
    }
    cluster.invariant("replicated log", move || {
        for (&server, log) in logs.borrow().iter() {
            monitor.observe(server, log)?;
        }
        Ok(())
    });
}

fn monitored_log(syncs: bool) -> Simulation {
    let simulation = simulation(move |cluster| {
        let logs = Rc::new(Logs::default());
        monitor_logs(cluster, Rc::clone(&logs));
        cluster.server("a", async move || serve(&logs, syncs).await);
    });
    simulation.faults([FaultKind::Crash])
}

#[test]
fn a_monitor_finds_a_decision_that_was_not_synced() {
    let report = monitored_log(false).run();
    assert_eq!(report.rule(), Some("replicated log"), "{report}");
    assert!(report.to_string().contains("`agreement`: node a has"), "{report}");
    assert_eq!(report.plan().unwrap().faults.len(), 1);
    report.save(tempfile::tempdir().unwrap().path().join("plan.json")).unwrap();

    monitored_log(true).assert_ok();
}

#[test]
fn the_guide_quotes_the_monitor() {
    let (_, section) = include_str!("../../../docs/how-to/tokio.md").split_once("### Monitors").unwrap();
    let (_, rest) = section.split_once("```rust,ignore\n").unwrap();
    let (code, _) = rest.split_once("```").unwrap();
    assert!(include_str!("no_clients.rs").contains(code), "{code}");
}

#[test]
fn servers_and_an_invariant_suffice() {
    let simulation = crate::simulate(|cluster| {
        cluster.server("a", forever);
        cluster.invariant("agreement", || Ok(()));
    });
    simulation.seeds(3).assert_ok();
}

#[test]
fn faults_are_aimed_without_clients() {
    for servers in 1..=3 {
        let simulation = simulation(move |cluster| {
            for server in 0..servers {
                cluster.server(format!("server-{server}"), async || {
                    sleep(50).await;
                    reached("becomes leader");
                    forever().await
                });
            }
            cluster.invariant("agreement", || Ok(()));
        });
        let report = passes(&simulation.seeds(10));
        assert!(report.to_string().contains("faults aimed at steps: `becomes leader`"), "{report}");
    }
}

#[test]
fn servers_without_a_check_are_vacuous() {
    let report = simulation(|cluster| cluster.server("a", forever)).run();
    assert_eq!(report.verdict(), Verdict::Vacuous, "{report}");
    assert!(report.to_string().contains("The cluster checks nothing."), "{report}");
}

#[test]
fn faults_without_an_effect_are_vacuous() {
    for names in [&["a", "b"][..], &["a"]] {
        let silent = simulation(move |cluster| {
            for &name in names {
                cluster.server(name, forever);
            }
            cluster.invariant("agreement", || Ok(()));
        });
        let report = silent.faults([FaultKind::Partition]).run();
        assert_eq!(report.verdict(), Verdict::Vacuous, "{report}");
    }
}

#[test]
fn the_only_server_gets_the_whole_recovery_time_before_a_final_check() {
    for (startup_ms, verdict) in [(490, Verdict::Ok), (600, Verdict::Violated)] {
        let simulation = simulation(move |cluster| {
            let is_ready = Rc::new(Cell::new(false));
            let observed = Rc::clone(&is_ready);
            cluster.server("a", async move || {
                sleep(startup_ms).await;
                is_ready.set(true);
                forever().await
            });
            cluster.final_check("ready", move || if observed.get() { Ok(()) } else { Err("not ready".to_owned()) });
        });
        let crash = plan(0, &[("crash", 10, 200, r#""hosts":["a"]"#)]);
        let report = simulation.recovery(Duration::from_millis(500)).replay(&crash).unwrap();
        assert_eq!(report.verdict(), verdict, "{report}");
    }
}

#[test]
#[should_panic(expected = "observers need a client")]
fn observers_need_clients() {
    let simulation = simulation(|cluster| {
        cluster.server("a", forever);
        cluster.observers(async |_| Ok(()), async |(), _| Ok(Reply::ok(0)));
    });
    simulation.assert_ok();
}
