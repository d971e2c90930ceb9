//! Variations, distinct failures, and the measures that make runs cheaper.

use crate::faults::{A, observe};
use crate::{TIMEOUT, add_idle_client, forever, plan, serving, sleep};
use proofmark_sim::net::UdpSocket;
use proofmark_sim::{Cluster, FaultKind, Plan, Reply, Simulation, Verdict, now, violation};
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::io;
use std::rc::Rc;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::Notify;

/// Returns a cluster that fails if `b` is back within 2 ms of the only message that `a` sends.
fn narrow_window(has_observers: bool) -> Simulation {
    let simulation = crate::simulate(move |cluster| {
        let sent_at = Rc::new(Cell::new(None));
        let seen = Rc::clone(&sent_at);
        cluster.server("a", async move || {
            let socket = UdpSocket::bind("0.0.0.0:1").await?;
            sleep(9).await;
            if sent_at.get().is_none() {
                sent_at.set(Some(now()));
                socket.send_to(&[], "b:1").await?;
            }
            forever().await
        });
        cluster.server("b", async move || {
            if seen.get().is_some_and(|time| now() <= time + Duration::from_millis(2)) {
                violation("the window", "b has restarted while the message was in flight");
            }
            forever().await
        });
        add_idle_client(cluster);
        if has_observers {
            cluster.observers(async |_| Ok(()), async |(), _| Ok(Reply::ok(0)));
        }
    });
    simulation.timeout(TIMEOUT).faults([FaultKind::Kill]).shrinking(false)
}

#[test]
fn a_variation_hits_a_window_that_its_seeds_miss_and_replays() {
    assert_eq!(narrow_window(false).seeds(6).run().verdict(), Verdict::Ok);

    let report = narrow_window(false).seeds(6).variations(16).run();
    assert!(report.to_string().contains("This is variation "), "{report}");
    let plan = Plan::from_json(&report.plan().unwrap().to_json()).unwrap();
    assert_eq!(narrow_window(false).replay(&plan).unwrap().rule(), Some("the window"));
}

#[test]
fn another_first_seed_gives_other_runs() {
    let seeds_from = |first| {
        let seeds = Arc::new(Mutex::new(BTreeSet::new()));
        let noted = Arc::clone(&seeds);
        let simulation = serving(async move || {
            noted.lock().unwrap().insert(proofmark_sim::plan().seed);
            forever().await
        });
        _ = simulation.faults([FaultKind::Kill]).seeds(3).seed(first).run();
        seeds.lock().unwrap().clone()
    };
    assert_eq!(seeds_from(0), [0, 1, 2].into());

    let [one, two] = [1, 2].map(seeds_from);
    assert!(one.len() == 3 && one.contains(&1) && two.contains(&2) && one.is_disjoint(&two), "{one:?} {two:?}");
}

#[test]
fn a_search_that_the_time_limit_cuts_short_is_incomplete() {
    let endless = narrow_window(false).faults([FaultKind::Delay]).seeds(u64::MAX);
    let report = endless.time_limit(Duration::from_millis(20)).run();
    assert_eq!(report.verdict(), Verdict::Incomplete, "{report}");
    assert!(report.to_string().starts_with("incomplete: the search reached its `time_limit` of 20ms"), "{report}");

    assert_eq!(narrow_window(false).seeds(6).time_limit(Duration::MAX).run().verdict(), Verdict::Ok);
}

#[test]
#[should_panic(expected = "cannot use the pin missing.json: ")]
fn a_pin_without_its_file_is_refused() {
    _ = narrow_window(false).pin_file("missing.json");
}

#[test]
fn with_observers_the_default_runs_hit_a_window_that_as_many_seeds_miss() {
    let report = narrow_window(true).run();
    assert_eq!(report.rule(), Some("the window"), "{report}");
    assert!(report.to_string().contains("This is variation "), "{report}");

    let seeds = narrow_window(true).seeds(100).run().to_string();
    assert!(seeds.starts_with("ok: ") && seeds.contains("runs: 100,") && !seeds.contains("variations"), "{seeds}");
}

#[test]
fn only_observers_bring_variations_and_only_if_no_number_is_set() {
    let summary = |simulation: Simulation, duration| {
        let short = simulation.duration(duration).quiet_time(Duration::ZERO);
        short.faults([FaultKind::Pause]).run().to_string()
    };
    let default = summary(narrow_window(true), TIMEOUT);
    assert!(default.contains("runs: 100,") && default.contains("variations: 75,"), "{default}");

    // In the last case, the faults end before there is anything to vary.
    for text in [
        summary(narrow_window(false), TIMEOUT),
        summary(narrow_window(true).variations(0), TIMEOUT),
        summary(narrow_window(true), TIMEOUT / 4),
    ] {
        assert!(text.contains("runs: 100,") && !text.contains("variations"), "{text}");
    }
}

#[test]
fn the_variations_do_not_depend_on_the_order_in_which_runs_end() {
    let plans_with_slow_seeds = |parity| {
        let plans = Arc::new(Mutex::new(BTreeSet::new()));
        let shared = Arc::clone(&plans);
        let simulation = crate::simulate(move |cluster| {
            if cluster.seed() % 2 == parity {
                proofmark_hooks::outside(|| std::thread::sleep(Duration::from_millis(5)));
            }
            cluster.server("a", forever);
            add_idle_client(cluster);
            let plans = Arc::clone(&shared);
            cluster.final_check("the plan is noted", move || {
                let plan = proofmark_sim::plan().to_json();
                proofmark_hooks::outside(|| plans.lock().unwrap().insert(plan));
                Ok(())
            });
        });
        let report = simulation.timeout(TIMEOUT).faults([FaultKind::Kill]).seeds(8).variations(4).run().to_string();
        assert!(report.contains("runs: 40,") && report.contains("variations: 32,"), "{report}");
        plans.lock().unwrap().clone()
    };
    assert_eq!(plans_with_slow_seeds(0), plans_with_slow_seeds(1));
}

#[test]
fn a_simulation_that_keeps_going_reports_each_failure_once() {
    let simulation = crate::simulate(|cluster| {
        let rule = if cluster.seed() % 5 == 4 { "rare" } else { "common" };
        cluster.server("a", forever);
        add_idle_client(cluster);
        cluster.final_check(rule, || Err(String::new()));
    });
    let simulation = simulation.timeout(TIMEOUT).seeds(10);
    assert!(simulation.run().others().is_empty());

    let report = simulation.clone().keep_going(true).run();
    let text = report.to_string();
    let headlines: Vec<_> = text.lines().filter(|line| line.starts_with("violated")).collect();
    assert_eq!(headlines, ["violated: common, in the run of seed 0", "violated: rare, in the run of seed 4"]);
    let shrunk = report.others()[0].plan().unwrap();
    assert!(shrunk.faults.is_empty());
    assert_eq!(simulation.replay(shrunk).unwrap().rule(), Some("rare"));
}

#[test]
fn skipping_idle_time_delays_no_timer_and_no_wake_from_another_host() {
    let simulation = crate::simulate(|cluster| {
        let notify = Arc::new(Notify::new());
        let notified = Arc::clone(&notify);
        let times = Rc::new(RefCell::new(Vec::new()));
        let noted = Rc::clone(&times);
        cluster.server("a", async move || {
            for millis in [1, 2, 7, 70, 30, 50] {
                sleep(millis).await;
                notify.notify_one();
            }
            forever().await
        });
        cluster.server("b", async move || -> io::Result<()> {
            loop {
                notified.notified().await;
                noted.borrow_mut().push(now().as_millis());
                let notified = Arc::clone(&notified);
                tokio::spawn(async move { notified.notified().await }).await?;
                noted.borrow_mut().push(now().as_millis());
            }
        });
        add_idle_client(cluster);
        cluster.final_check("the times", move || {
            assert_eq!(*times.borrow(), [1, 3, 10, 80, 120, 150]);
            Ok(())
        });
    });
    let mut plan = plan(
        0,
        &[("pause", 100, 120, r#""hosts":["a"]"#), ("clock-jump", 130, 130, r#""hosts":["a"],"amount_ms":20"#)],
    );
    plan.distinct_instants = true;
    for skips in [false, true] {
        plan.skips_idle_time = skips;
        let report = simulation.replay(&plan).unwrap();
        assert_eq!(report.verdict(), Verdict::Ok, "{report}");
    }
}

#[test]
fn skipping_idle_time_delays_no_message_and_no_signal() {
    let mut plan = plan(0, &[("graceful-stop", 100, 200, A)]);
    plan.skips_idle_time = true;
    let (log, report) = observe(&plan, async |is_a, log| {
        let socket = UdpSocket::bind("0.0.0.0:1").await?;
        if is_a {
            // tokio wakes spawned and local tasks in different ways.
            let echo = async move {
                while let Ok((_, sender)) = socket.recv_from(&mut [0]).await {
                    socket.send_to(&[0], sender).await.unwrap();
                }
            };
            tokio::spawn(echo);
            proofmark_sim::signal::ctrl_c().await?;
            log.add(&"signal");
            return Err(io::ErrorKind::Interrupted.into());
        }
        for _ in 0..5 {
            socket.send_to(&[0], "a:1").await?;
            socket.recv_from(&mut [0]).await?;
        }
        log.add(&"echoed");
        Ok(())
    });

    // Each of the ten messages takes 1 to 4 ms.
    assert!(matches!(log.time_of("echoed"), Some(10..=40)), "{report}");
    assert_eq!(log.time_of("signal"), Some(100));
    assert!(!report.to_string().contains("idle time cannot be skipped"), "{report}");
}

#[test]
fn refused_observers_back_off_until_the_time_in_the_plan() {
    let setup = |cluster: &mut Cluster| {
        let counts = Rc::new(RefCell::new([0; 2]));
        let counted = Rc::clone(&counts);
        cluster.server("a", forever);
        add_idle_client(cluster);
        cluster.observers(
            async |_: &str| Ok(()),
            async move |(), _| {
                counted.borrow_mut()[usize::from(now().as_millis() >= 100)] += 1;
                Ok(Reply::fail("not the leader"))
            },
        );
        cluster.final_check("the requests", move || {
            let [before, after] = *counts.borrow();
            assert!((12..50).contains(&before) && after > 250, "{before}, then {after}");
            Ok(())
        });
    };
    let mut plan = plan(0, &[]);
    plan.traffic.bursts = vec![[0, 200]];
    plan.traffic.backoff_until_ms = 100;
    let report = crate::simulate(setup).timeout(TIMEOUT).replay(&plan).unwrap();
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");
}
