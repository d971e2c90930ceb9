//! Scripted behaviours.

use super::{Directory, assert_fields, data, name};
use proofmark::registry;
use proofmark_harness::replay;
use serde_json::json;
use std::fs;

/// Each file, with today's name of the last property that it violates, the step of that, and the exit code.
const SCRIPTS: &[(&str, &str, usize, i32)] = &[
    ("scripts/f218c26/duel.behaviour", "agreement", 12, 12),
    ("scripts/23e537b/lock-service-late-request.behaviour", "mutual exclusion at the resource", 15, 12),
    (
        "scripts/f92a1dbb/failure-detector-split.behaviour",
        "all nodes can come to consider a running node alive",
        18,
        13,
    ),
];

#[test]
fn replay_reports_the_violation_that_a_script_names() {
    for &(file, property, step, code) in SCRIPTS {
        let text = fs::read_to_string(data(file)).unwrap();
        let header = |field: &str| text.lines().find_map(|line| line.strip_prefix(field));
        let expected = json!({
            "model": header("model: "), "bound": header("bound: "), "mutant": header("mutant: "),
            "property": property, "step": step, "verdict": "reproduced", "as_said": true,
        });
        assert_fields(&Directory::with(&[file]).run(&format!("replay {}", name(file)), code), &expected);
    }
}

#[test]
fn the_correct_model_takes_each_step_and_refuses_each_refused_action() {
    let registry = registry();
    for &(file, ..) in SCRIPTS {
        let text = fs::read_to_string(data(file)).unwrap();
        let is_step = |line: &&str| {
            let others = ["#", "model: ", "bound: ", "set: ", "mutant: ", "violated: ", "refused by "];
            !line.is_empty() && !others.iter().any(|start| line.starts_with(start))
        };
        let steps: Vec<_> = text.lines().filter(is_step).collect();

        let played = replay::run(&registry, &data(file)).unwrap().played;
        let taken: Vec<_> = played.steps.iter().filter_map(|step| step.action.as_deref()).collect();
        assert_eq!(taken, steps, "{file}");
        assert_eq!(played.refused, text.lines().filter(|line| line.starts_with("refused by ")).count(), "{file}");
    }
}
