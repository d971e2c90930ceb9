//! Faults that aim at named steps, and at the leader.

use crate::{Reads, TIMEOUT, add_idle_client, forever, sleep};
use proofmark_scenario::Nemesis;
use proofmark_sim::fs::blocking::{self, File};
use proofmark_sim::history::CheckResult;
use proofmark_sim::net::UdpSocket;
use proofmark_sim::{Cluster, FaultKind, Plan, Reply, Simulation, Verdict, now, reached, violation};
use std::cell::Cell;
use std::io;
use std::rc::Rc;
use std::time::Duration;

/// Returns servers of which one makes a promise at 300 ms if it is up, and syncs it a millisecond later.
fn late_sync(names_step: bool, on_loss: fn()) -> Simulation {
    let simulation = crate::simulate(move |cluster| {
        let has_promised = Rc::new(Cell::new(false));
        cluster.server("a", forever);
        cluster.server("b", async move || {
            if has_promised.get() && !blocking::exists("promise")? {
                on_loss();
            }
            sleep(300_u64.saturating_sub(now().as_millis() as u64)).await;
            if now().as_millis() == 300 && !has_promised.replace(true) {
                File::create("promise")?;
                if names_step {
                    reached("promises");
                }
                sleep(1).await;
                File::open(".")?.sync_all()?;
            }
            forever().await
        });
        add_idle_client(cluster);
    });
    simulation.timeout(TIMEOUT).faults([FaultKind::Crash]).seeds(80)
}

#[test]
fn an_aimed_fault_hits_a_narrow_window_and_its_plan_shrinks_and_replays() {
    let simulation = |names_step| late_sync(names_step, || violation("promises are kept", "it is lost"));
    let blind = simulation(false).run();
    assert!(blind.verdict() == Verdict::Ok && !blind.to_string().contains("aimed"), "{blind}");
    let report = simulation(true).run();
    assert!(report.to_string().contains("300 ms  b reaches the step `promises`"), "{report}");
    let plan = Plan::from_json(&report.plan().unwrap().to_json()).unwrap();
    assert_eq!(plan.to_string(), "crash of b from 301 to 302 ms\nno faults from 302 ms on");
    assert_eq!(simulation(false).replay(&plan).unwrap().rule(), Some("promises are kept"));
}

#[test]
fn the_plan_of_a_hang_has_its_aimed_faults() {
    let simulation = late_sync(true, || {
        loop {
            std::thread::park();
        }
    });
    let report = simulation.watchdog(Duration::from_secs(2)).run();
    assert_eq!(report.rule(), Some("hang"));
    let mut nemesis = Nemesis::new(&["a", "b"], &["client-0"]);
    nemesis.kinds = vec![FaultKind::Crash];
    nemesis.timeout_ms = TIMEOUT.as_millis() as u64;
    nemesis.duration_ms = 10 * nemesis.timeout_ms;
    let plan = report.plan().unwrap();
    let drawn = nemesis.plan(plan.seed).faults;
    assert!(drawn.len() < plan.faults.len() && drawn.iter().all(|fault| plan.faults.contains(fault)), "{report}");
}

#[test]
fn a_plan_repeats_the_run_in_which_its_faults_were_aimed() {
    for seed in 0..30 {
        let simulation = failing_at(seed, |cluster| {
            for name in ["a", "b"] {
                cluster.server(name, async || -> io::Result<()> {
                    loop {
                        reached("starts to sync");
                        File::create("file")?.sync_all()?;
                        reached("has synced");
                        sleep(7).await;
                    }
                });
            }
            add_idle_client(cluster);
        });
        repeated_plan(&simulation.timeout(TIMEOUT).duration(TIMEOUT));
    }
}

#[test]
fn the_report_counts_the_aimed_faults_of_each_step() {
    let report = late_sync(true, || ()).run();
    assert!(report.to_string().contains("\n  faults aimed at steps: `promises` "), "{report}");
    // Outside of a simulation, this does nothing.
    reached("promises");
}

#[test]
fn an_episode_begins_at_the_server_that_answers_the_clients() {
    let begins_at = |seed, leader: &'static str| {
        let simulation = failing_at(seed, move |cluster| add_echoes(cluster, 4, move || leader));
        let simulation = simulation.timeout(2 * TIMEOUT).duration(4 * TIMEOUT).faults([FaultKind::Kill]);
        repeated_plan(&simulation).faults[0].hosts == [leader]
    };
    // Without aiming, a seed would have the same victim for each leader.
    assert!((0..12).any(|seed| NAMES.into_iter().all(|leader| begins_at(seed, leader))));
}

#[test]
fn some_seeds_isolate_one_leader_after_another() {
    // Each server leads for 100 ms in turn.
    let leader = || NAMES[now().as_millis() as usize / 100 % 3];
    let chased = |seed| {
        let simulation = failing_at(seed, move |cluster| add_echoes(cluster, 1, leader));
        repeated_plan(&simulation.timeout(TIMEOUT).faults([FaultKind::Partition])).faults.windows(4).any(|faults| {
            let is_seamless = faults.windows(2).all(|pair| pair[0].end_ms == pair[1].start_ms);
            is_seamless && faults.iter().zip(NAMES.iter().cycle()).all(|(fault, name)| fault.hosts == [*name])
        })
    };
    assert!((0..12).any(chased));
}

/// Returns a simulation whose run of one seed fails at its end. That run is then repeated from its plan, and compared.
fn failing_at(seed: u64, setup: impl Fn(&mut Cluster) + Send + Sync + 'static) -> Simulation {
    let simulation = crate::simulate(move |cluster| {
        setup(cluster);
        let fails = cluster.seed() == seed;
        cluster.final_check("the end", move || if fails { Err(String::new()) } else { Ok(()) });
    });
    simulation.quiet_time(Duration::ZERO).shrinking(false)
}

/// Returns the plan of that run, which must repeat it.
#[track_caller]
fn repeated_plan(simulation: &Simulation) -> Plan {
    let report = simulation.run();
    assert!(report.rule() == Some("the end") && !report.to_string().contains("differs"), "{report}");
    report.plan().unwrap().clone()
}

/// Adds three servers that answer each datagram, and clients that ask only the leader.
fn add_echoes(cluster: &mut Cluster, clients: usize, leader: impl Fn() -> &'static str + 'static) {
    for name in NAMES {
        cluster.server(name, async || -> io::Result<()> {
            let socket = UdpSocket::bind("0.0.0.0:1").await?;
            loop {
                socket.send_to(&[], socket.recv_from(&mut []).await?.1).await?;
            }
        });
    }
    let connect = async |_| Ok(UdpSocket::bind("0.0.0.0:0").await?);
    cluster.clients(clients, Reads(CheckResult::valid()), connect, async move |socket, _| {
        socket.send_to(&[], (leader(), 1)).await?;
        Ok(Reply::ok(socket.recv(&mut []).await.map(|_| 0)?))
    });
}

const NAMES: [&str; 3] = ["a", "b", "c"];
