//! The guide shows the code of this project, and the reports that it prints. With `SNAPSHOTS=overwrite`, the test
//! rewrites those reports and the pinned plan.

use crate::replica::Bug;
use crate::tests::simulation;
use proofmark_sim::{Plan, Report, Verdict};
use std::{env, fs};

const GUIDE: &str = include_str!("../../../docs/how-to/tokio.md");
const PLAN_FILE: &str = "src/lost-write.json";
const PLAN: &str = include_str!("lost-write.json");

#[test]
fn the_guide_quotes_the_code() {
    let code = [include_str!("replica.rs"), include_str!("tests.rs")].concat();
    let code: String = code.split_inclusive('\n').filter(|line| !line.contains(r#"feature = "guide""#)).collect();
    let (steps, _) = GUIDE.split_once("## Check your own rules").unwrap();
    let blocks: Vec<_> = steps.split("```rust,ignore\n").skip(1).filter_map(|rest| rest.split("```").next()).collect();
    assert_eq!(blocks.len(), 4);
    for block in blocks {
        assert!(code.contains(block), "the project does not have this code:\n{block}");
    }
}

#[test]
fn the_guide_quotes_the_reports() {
    let overwrites = env::var_os("SNAPSHOTS").is_some_and(|value| value == "overwrite");
    // Finding and shrinking the failure takes longer than all other tests, so only long runs repeat that.
    let searches = overwrites || env::var_os("PROOFMARK_SEEDS").is_some();
    let faulty = simulation(Some(Bug::NoSync));
    let failure = if searches { faulty.run() } else { faulty.seeds(0).pin_file(PLAN_FILE).run() };
    assert_eq!(failure.rule(), Some("not-linearizable"), "{failure}");
    let success = simulation(None).run();
    assert_eq!(success.verdict(), Verdict::Ok, "{success}");

    let plan = failure.plan().unwrap();
    let mut guide = GUIDE.to_owned();
    replace_report(&mut guide, "ok: ", "```", &success);
    replace_report(&mut guide, "violated: ", "page: ", &failure);
    if !searches {
        // The report of a pin says neither from how many faults it was shrunk, nor how to exclude them.
        let heading = GUIDE.lines().find(|line| line.starts_with("The faults, shrunk")).unwrap();
        let exclusion = GUIDE.lines().find(|line| line.starts_with("If the program need not survive")).unwrap();
        guide = guide.replace("The faults:", heading);
        guide = guide.replace("\nThe main events", &format!("\n{exclusion}\nThe main events"));
    }
    let old_seed = Plan::from_json(PLAN).unwrap().seed;
    let guide = guide.replace(&format!("linearizable-{old_seed}."), &format!("linearizable-{}.", plan.seed));

    if overwrites {
        fs::write("../../docs/how-to/tokio.md", guide).unwrap();
        fs::write(PLAN_FILE, plan.to_json()).unwrap();
    } else {
        assert!(guide == GUIDE, "the guide does not have these reports:\n{success}\n{failure}");
        assert_eq!(plan.to_json(), PLAN);
    }
}

#[test]
fn the_pin_passes_without_the_bug() {
    simulation(None).seeds(0).pin_file(PLAN_FILE).pin_seeds(6).assert_ok();
}

/// Replaces the text from the line that begins with `start` up to the one that begins with `end`.
fn replace_report(guide: &mut String, start: &str, end: &str, report: &Report) {
    let start = guide.find(&format!("\n{start}")).unwrap() + 1;
    let end = start + guide[start..].find(&format!("\n{end}")).unwrap();
    // The notes depend on the build.
    guide.replace_range(start..end, report.to_string().split("\n  note: ").next().unwrap());
}
