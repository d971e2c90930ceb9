//! No statement of a test is dropped silently, and a weak pass is visible.

use crate::{TIMEOUT, add_idle_client, forever, plan};
use proofmark_sim::{FaultKind, Simulation};
use std::process::Command;
use std::{env, thread};

fn idle() -> Simulation {
    let simulation = Simulation::new(|cluster| {
        cluster.server("a", forever);
        add_idle_client(cluster);
    });
    simulation.timeout(TIMEOUT).seeds(3)
}

#[test]
fn all_faults_keeps_an_earlier_exclusion_unless_the_kind_is_named_again() {
    let has_crashes = |simulation: Simulation| simulation.all_faults().seeds(0).run().to_string().contains("crash");
    assert!(has_crashes(idle()));
    assert!(!has_crashes(idle().without([FaultKind::Crash])));
    assert!(has_crashes(idle().without([FaultKind::Crash]).faults([FaultKind::Crash])));
}

#[test]
fn only_a_weak_pass_prints_past_the_capture() {
    if env::var_os("IS_CHILD").is_some() {
        idle().faults([FaultKind::Kill, FaultKind::Crash]).faults([FaultKind::Kill]).assert_ok();
        idle().faults([FaultKind::Crash]).faults([FaultKind::Kill]).assert_ok();
        let unused_disk = plan(7, &[("slow-disk", 10, 20, r#""hosts":["a"],"amount_ms":5"#)]);
        idle().faults([]).pin(&unused_disk.to_json()).pin_seeds(4).assert_ok();
        return;
    }

    let mut command = Command::new(env::current_exe().unwrap());
    command.args(["--exact", thread::current().name().unwrap()]).env("IS_CHILD", "1").env_remove("PROOFMARK_SEEDS");
    let output = command.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let errors = String::from_utf8(output.stderr).unwrap();
    let clauses: Vec<_> = errors.lines().filter_map(|line| Some(line.split_once(" passes, but ")?.1)).collect();
    let expected = [
        "a later call of `faults` has dropped crash (list all kinds in one call)",
        "5 of its 8 runs were vacuous, and the pinned plan of seed 7 is vacuous",
    ];
    assert_eq!(clauses, expected);
}
