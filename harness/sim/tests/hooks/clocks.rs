//! Clocks and random numbers.

use super::{ms, on_thread};
use crate::faults::{A, observe};
use crate::{forever, passes, plan, serving, sleep};
use proofmark_sim::{Verdict, note};
use std::collections::{BTreeSet, HashSet};
use std::time::{Instant, SystemTime, UNIX_EPOCH};

fn wall_ms() -> i128 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis().cast_signed() - 1_735_689_600_000
}

#[test]
fn the_clocks_of_a_host_follow_its_faults() {
    let jump = format!(r#"{A},"amount_ms":70"#);
    let back = format!(r#"{A},"amount_ms":900,"backward":true"#);
    let faults = [("clock-jump", 20, 20, &*jump), ("wall-clock-jump", 40, 100, &*back)];
    let (log, _) = observe(&plan(0, &faults), async |is_a, log| {
        let (start, tokio_start) = (Instant::now(), tokio::time::Instant::now());
        for _ in 0..2 {
            sleep(if is_a { 120 } else { 60 }).await;
            assert_eq!(start.elapsed(), tokio_start.elapsed());
            log.add(&format_args!("{is_a} {:?} {}", start.elapsed(), wall_ms()));
        }
        Ok(())
    });
    assert_eq!(log.texts(), ["true 120ms -780", "false 60ms 60", "false 120ms 120", "true 240ms 240"]);
}

#[test]
fn the_wall_clock_seldom_repeats_and_a_loop_that_waits_for_a_clock_ends() {
    let (log, _) = observe(&plan(0, &[]), async |is_a, log| {
        assert!(SystemTime::now() < SystemTime::now());
        let start = Instant::now();
        while is_a && start.elapsed() < ms(3) {}
        sleep(1).await;
        log.add(&is_a);
        Ok(())
    });
    assert_eq!((log.time_of("false"), log.time_of("true")), (Some(1), Some(3)));
}

#[test]
fn a_long_busy_wait_needs_few_readings() {
    let mut plan = plan(0, &[]);
    plan.skips_idle_time = true;
    let (log, _) = observe(&plan, async |_, log| {
        let start = Instant::now();
        let readings = (0..u32::MAX).take_while(|_| start.elapsed() < ms(50)).count();
        log.add(&(readings < 200_000));
        Ok(())
    });
    assert_eq!(log.texts(), ["true"; 2]);
}

#[test]
fn instants_are_distinct_and_no_sleep_seems_too_short() {
    let simulation = serving(async || {
        let instants = [(); 100].map(|()| Instant::now());
        assert!(instants.is_sorted_by(|earlier, later| earlier < later));
        sleep(5).await;
        assert!((ms(5)..ms(6)).contains(&instants[99].elapsed()));
        forever().await
    });
    let simulation = simulation.faults([]).seeds(4);
    let report = simulation.run();
    assert!(report.to_string().contains("call `Simulation::distinct_instants(true)`"), "{report}");

    _ = passes(&simulation.distinct_instants(true));
}

#[test]
fn the_seed_decides_all_random_numbers() {
    // A replay runs twice, and compares the notes.
    let drawn = |seed| {
        let (log, _) = observe(&plan(seed, &[]), async |_, log| {
            let draw = || {
                let mut bytes = [0; 8];
                std::io::Read::read_exact(&mut std::fs::File::open("/dev/urandom")?, &mut bytes)?;
                let order = format!("{:?}", (0..30).collect::<HashSet<_>>());
                Ok([
                    rand::random::<u64>().to_string(),
                    old_rand::random::<u64>().to_string(),
                    order,
                    format!("{bytes:?}"),
                ])
            };
            for text in [draw()?, on_thread(log, move |_| draw()).await?]
                .concat()
                .into_iter()
                .chain([fastrand::u64(..).to_string()])
            {
                note(&text);
                log.add(&text);
            }
            Ok(())
        });
        log.texts()
    };
    assert_eq!([drawn(0), drawn(1)].concat().into_iter().collect::<BTreeSet<_>>().len(), 2 * 2 * 9);
}

#[test]
fn the_test_itself_keeps_the_real_clock() {
    let (log, _) = observe(&plan(0, &[]), async |_, log| {
        log.add(&wall_ms());
        Ok(())
    });
    assert_eq!(log.texts(), ["0"; 2]);
    assert!(wall_ms() > 365 * 24 * 3_600_000);
}

#[test]
fn a_static_that_the_first_run_initialises_is_no_nondeterminism() {
    static TABLE: std::sync::LazyLock<HashSet<u8>> = std::sync::LazyLock::new(HashSet::new);
    let (_, report) = observe(&plan(0, &[]), async |_, _| {
        note(format_args!("{} {:?}", TABLE.len(), (0..30).collect::<HashSet<_>>()));
        Ok(())
    });
    assert_eq!(report.verdict(), Verdict::Ok);
}
