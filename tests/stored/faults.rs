//! Test files and plans of `faults`. Scripts in this folder play the programs that the test files name.

use super::{Directory, data, name, read_json};
use proofmark_scenario::Plan;
use proofmark_test_support::{has_ptrace, report_missing};
use serde_json::{Value, json};
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;
use std::{env, fs};

#[test]
fn plans_of_version_1_inject_their_faults_and_catch_a_volatile_set() {
    let Some(test) = FaultTest::of("fault-tests/ee811736/set.toml") else { return };
    let result = test.passes("fault-plans/ee811736/every-kind.json");
    let kinds = ["kill", "pause", "partition", "one-way-partition", "delay", "reset", "close", "pause-client"];
    assert_eq!(injected(&result), kinds, "{result}");

    test.passes("fault-plans/ee811736/seed-3.json");
    test.loses_elements("fault-plans/ee811736/seed-3.json", &["--set", "memory=volatile"]);
}

#[test]
fn plans_of_versions_2_and_4_catch_an_upgrade_that_discards_the_data() {
    let Some(test) = FaultTest::of("fault-tests/65fabde5/set.toml") else { return };
    for plan in ["fault-plans/65fabde5/version-2.json", "fault-plans/65fabde5/version-4.json"] {
        test.passes(plan);
        test.loses_elements(plan, &["--set", "upgraded=volatile"]);
    }
}

#[test]
fn a_plan_of_version_3_catches_a_missing_sync() {
    if !has_ptrace() {
        return;
    }
    let Some(test) = FaultTest::of("fault-tests/65fabde5/set.toml") else { return };
    let plan = "fault-plans/65fabde5/version-3.json";
    let result = test.loses_elements(plan, &[]);
    assert_eq!(injected(&result), ["wall-clock-jump", "crash"], "{result}");

    fs::write(test.directory.join("programs/syncs"), "").unwrap();
    test.passes(plan);
}

#[test]
fn a_plan_of_version_7_keeps_its_pace_and_catches_a_volatile_set() {
    let Some(test) = FaultTest::of("fault-tests/d6af6282/set.toml") else { return };
    let plan = "fault-plans/d6af6282/version-7.json";
    // The plan's deadline ends it before its last fault, which would lose all elements.
    assert_eq!(injected(&test.passes(plan)), ["mark", "kill"]);
    test.loses_elements(plan, &["--set", "memory=volatile"]);
}

/// A stored test file, with its programs.
struct FaultTest {
    directory: Directory,
}

impl FaultTest {
    /// Returns `None` if Python is missing.
    fn of(file: &str) -> Option<Self> {
        if !Command::new("python3").args(["-S", "-c", ""]).status().is_ok_and(|status| status.success()) {
            report_missing("python3");
            return None;
        }

        let directory = Directory::with(&[file]);
        fs::create_dir(directory.join("programs")).unwrap();
        for (program, script) in [("ee811736-set", "tcp_set.py"), ("d6af6282-queue", "stdin_set.py")] {
            let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stored").join(script);
            symlink(script, directory.join("programs").join(program)).unwrap();
        }
        Some(Self { directory })
    }

    #[track_caller]
    fn passes(&self, plan: &str) -> Value {
        self.run(plan, &[], 0)
    }

    #[track_caller]
    fn loses_elements(&self, plan: &str, options: &[&str]) -> Value {
        let result = self.run(plan, options, 12);
        assert_eq!(result["rule"], "lost-element", "{plan}: {result}");
        result
    }

    /// Requires that nothing of a plan is lost when it is read, and runs it.
    #[track_caller]
    fn run(&self, plan: &str, options: &[&str], code: i32) -> Value {
        let read = Plan::from_json(&fs::read_to_string(data(plan)).unwrap()).unwrap();
        assert_eq!(json!(read), read_json(&data(plan)), "{plan}");

        fs::copy(data(plan), self.directory.join(name(plan))).unwrap();
        let others = env::var_os("PATH").unwrap_or_default();
        let path = env::join_paths([self.directory.join("programs")].into_iter().chain(env::split_paths(&others)));
        let mut command = self.directory.command(&format!("faults set.toml --plan {}", name(plan)));
        crate::program::json(command.args(options).env("PATH", path.unwrap()), code)
    }
}

fn injected(result: &Value) -> Vec<&str> {
    result["faults"].as_array().unwrap().iter().map(|fault| fault["kind"].as_str().unwrap()).collect()
}
