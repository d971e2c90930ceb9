//! Stored failures of `drive!`.

use super::data;
use super::queue::{Action, Queue};
use proofmark_test_support::reports::failure_starts;
use proofmark_testing::driver::Driver;
use proofmark_testing::{Config, drive};
use serde_json::Value;
use std::collections::VecDeque;
use std::fs;

#[test]
fn a_pin_repeats_all_its_steps_and_catches_its_bug() {
    for file in ["driver-pins/d6af6282/pops-newest.json", "driver-pins/d6af6282/lifo-6fd0d0e423.json"].map(data) {
        let stored: Value = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
        let report = failure_starts(|| driver(VecDeque::pop_back).pin_file(&file).assert_ok(), "lifo diverges");
        assert!(report.ends_with(&format!("pinned in: {}", file.display())), "{report}");

        let mut rest = report.as_str();
        for (number, step) in stored["steps"].as_array().unwrap().iter().enumerate().skip(1) {
            let line = format!("{number}  {}", step["action"].as_str().unwrap());
            rest = rest.split_once(&line).unwrap_or_else(|| panic!("`{line}` is missing in:\n{report}")).1;
        }
        for line in stored["explanation"].as_str().unwrap().lines() {
            assert!(report.contains(line.trim()), "`{line}` is missing in:\n{report}");
        }

        driver(VecDeque::pop_front).pin_file(&file).assert_ok();
    }
}

fn driver(pop: fn(&mut VecDeque<u8>) -> Option<u8>) -> Driver<Queue, VecDeque<u8>> {
    drive!(Queue { limit: 2 }, Config::new().name("lifo"))
        .create(|_| Ok(VecDeque::new()))
        .perform(move |queue, action, step| match *action {
            Action::Push(item) => {
                queue.push_back(item);
                Ok(())
            }
            Action::Pop => step.returns(pop(queue), |model| model.before.first().copied()),
            Action::Flush | Action::Restart => unreachable!("these actions are excluded"),
        })
        .agree(|queue, model| model.equals("length", queue.len(), Vec::len))
        .exclude(|action| matches!(action, Action::Flush | Action::Restart))
        .walk_steps(0)
}
