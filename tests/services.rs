//! The commands of the key-value store in this program, and its fault tests.

use serde_json::Value;
use std::fs;
use std::path::Path;
use std::process::Command;
use tempfile::tempdir;

fn command(directory: &Path, arguments: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_proofmark"));
    command.args(arguments.split(' ')).current_dir(directory).env("TMPDIR", directory);
    command
}

/// Checks the exit code, and returns the standard output, or the standard error of a usage error.
fn run(directory: &Path, arguments: &str, code: i32) -> String {
    let output = command(directory, arguments).output().unwrap();
    assert_eq!(output.status.code(), Some(code), "{arguments}: {output:?}");
    String::from_utf8(if code == 2 { output.stderr } else { output.stdout }).unwrap()
}

#[test]
fn added_commands_are_documented_and_have_only_their_own_options() {
    let here = tempdir().unwrap();
    let output = |arguments| run(here.path(), arguments, 0);
    let help = output("--help");
    for group in ["checking:\n  verify ", "running the store:\n  serve ", "Other commands:\n  bench "] {
        assert!(help.contains(group), "{help}");
    }
    assert_eq!(["\n  check ", "\n  kv ", "\n  ring "].map(|command| help.matches(command).count()), [1; 3]);
    assert!(output("completions zsh").contains("--peers"));
    assert!(!output("serve --help").contains("--junit"));
    let page = output("man");
    let (own, added) = page.split_once(".SH PROOFMARK SERVE").unwrap();
    assert!(own.contains("junit") && !added.contains("junit") && added.contains(".SH PROOFMARK KV MEMBER ADD"));
}

#[test]
fn options_that_do_not_apply_are_refused() {
    let here = tempdir().unwrap();
    for (arguments, message) in [
        ("--quiet kv get a", "`kv` must be the first argument"),
        ("conform kv --link refinement", "kv has no refinement"),
        ("conform kv --set nodes=5", "neither --set nor --record"),
        ("conform kv --guided", "a service does not take --guided"),
        ("mutants --guided two-phase-commit", "no system with a guided search is named"),
        ("conform kv --mutant late", "late-sync"),
        ("conform kv.simulator --duration 1m", "--duration applies only"),
        ("conform raft --duration 1m", "--duration applies only"),
    ] {
        assert!(run(here.path(), arguments, 2).contains(message), "{arguments}");
    }
}

#[test]
fn every_bug_has_its_evidence_in_the_list() {
    let service: Value = serde_json::from_str(&run(tempdir().unwrap().path(), "list kv --format json", 0)).unwrap();
    let mutants = service["suites"].as_array().unwrap().iter().flat_map(|suite| suite["mutants"].as_array().unwrap());
    assert_eq!(mutants.filter(|mutant| mutant["expected"][0]["evidence"].is_string()).count(), 47);
}

#[test]
fn a_seed_determines_the_recording_of_a_violation() {
    let record = || {
        let here = tempdir().unwrap();
        let output = run(here.path(), "conform kv --mutant reads-locally --seed 0 --junit kv.xml --report report", 12);
        let directory = ".proofmark/recordings/kv.simulator-0";
        assert!(output.contains(directory), "{output}");
        assert!(fs::read_to_string(here.path().join("kv.xml")).unwrap().contains("operations are linearizable"));
        ["trace.jsonl", "history.txt"].map(|file| fs::read(here.path().join(directory).join(file)).unwrap())
    };
    assert_eq!(record(), record());
}

#[test]
fn a_simulated_failure_has_its_rule_a_shrunk_plan_and_a_command_that_repeats_it() {
    let here = tempdir().unwrap();
    let output = run(here.path(), "conform kv --mutant compares-early --link client-histories", 12);
    let (_, report) = output.split_once("violated: operations are linearizable").unwrap();
    let (_, plan) = report.split_once("shrunk to ").unwrap();
    let counts: Vec<u32> = plan.lines().next().unwrap().split(' ').filter_map(|word| word.parse().ok()).collect();
    // This run needs a crash of followers.
    assert!((1..counts[1] / 2).contains(&counts[0]), "{output}");
    assert!(plan.contains("crash of follower") && plan.contains("/shrunk-client-histories"), "{output}");
    let (_, command) = plan.trim_end().split_once("reproduce: proofmark ").unwrap();
    assert!(run(here.path(), command, 12).ends_with(report));
}

#[test]
fn trace_validation_finds_a_bug_of_paxos_that_clients_do_not_see() {
    let here = tempdir().unwrap();
    let arguments = |link| format!("conform kv --mutant stale-round-counted-on-paxos --seed 0 --link {link}");
    assert!(run(here.path(), &arguments("client-histories"), 0).contains("kv.simulator on paxos"));
    assert!(run(here.path(), &arguments("trace-validation"), 30).contains("quorum-confirmed"));
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod disks {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_crash_shows_that_the_log_is_not_synced() {
        let Some(report) = faults("crash", 10, "mutant=no-fdatasync --set guards=off") else { return };
        assert_eq!(report["rule"], "lost-element", "{report}");
        assert!(report["faults"][0]["losses"].to_string().contains("n1 lost the bytes "), "{report}");
    }

    #[test]
    fn a_kill_does_not_show_that_the_log_is_not_synced() {
        let Some(report) = faults("kill", 10, "mutant=no-fdatasync") else { return };
        assert_eq!(report["verdict"], "ok", "{report}");
    }

    #[test]
    fn without_a_bug_a_crash_loses_no_write() {
        let Some(report) = faults("crash", 10, "mutant=none") else { return };
        assert_eq!(report["verdict"], "ok", "{report}");
    }

    #[test]
    fn the_nodes_outlast_full_disks() {
        let Some(report) = faults("full-disk", 1_000, "bytes=20000") else { return };
        assert_eq!(report["verdict"], "ok", "{report}");
        // A note would report a node that has stopped.
        assert_eq!(report["notes"], json!([]), "{report}");
    }

    /// Gives all nodes a fault twice, and returns the report. Returns `None` if this machine cannot run the test.
    fn faults(kind: &str, length_ms: u64, setting: &str) -> Option<Value> {
        // The probe also needs Python, as the clients do.
        if !proofmark_test_support::has_ptrace() {
            return None;
        }
        // Slow clients may write so little that the run tests nothing. The plan then gets longer.
        let mut stretch = 1;
        loop {
            let report = run_plan(kind, 300 * stretch, length_ms * stretch, setting);
            if report["verdict"] != "vacuous" || stretch == 64 {
                return Some(report);
            }
            stretch *= 2;
        }
    }

    fn run_plan(kind: &str, gap_ms: u64, length_ms: u64, setting: &str) -> Value {
        let here = tempdir().unwrap();
        let faults = [gap_ms, 2 * gap_ms + length_ms].map(|start_ms| {
            json!({
                "kind": kind, "start_ms": start_ms, "end_ms": start_ms + length_ms, "hosts": ["n1", "n2", "n3"],
                "when_serving": true,
            })
        });
        let plan = json!({"version": 3, "seed": 1, "duration_ms": 2 * (gap_ms + length_ms), "faults": faults});
        fs::write(here.path().join("plan.json"), plan.to_string()).unwrap();
        let mut command = command(here.path(), &format!("faults --plan plan.json --format json --set {setting}"));
        let output = command.args(["--set", PROGRAM, TEST]).output().unwrap();
        let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
        assert_eq!(report["left_out"], json!([]), "{report}");
        report
    }

    const PROGRAM: &str = concat!("program=", env!("CARGO_BIN_EXE_proofmark"));
    const TEST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/conformance/kv/disks/store.toml");
}

#[cfg(target_os = "linux")]
mod processes {
    use super::*;
    use proofmark_test_support::wait_until;
    use rustix::process::{Pid, Signal, kill_process};
    use std::process::Stdio;

    #[test]
    fn the_trace_of_a_divergence_can_be_checked_again() {
        let here = tempdir().unwrap();
        let output =
            run(here.path(), "conform kv --mutant late-sync --link trace-validation --seed 5 --format json", 30);
        assert_eq!(serde_json::from_str::<Value>(&output).unwrap()["divergence"]["evidence"], "vote-synced");
        run(here.path(), "trace raft .proofmark/recordings/kv.processes-5/trace.jsonl", 30);
    }

    #[test]
    fn no_node_outlives_the_command() {
        for (signal, code) in [(Signal::INT, Some(130)), (Signal::KILL, None)] {
            let here = tempdir().unwrap();
            let mut command = command(here.path(), "conform kv.processes --duration 2m");
            let mut parent = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
            wait_for_processes(here.path(), |count| count >= 5);
            kill_process(Pid::from_child(&parent), signal).unwrap();
            assert_eq!(parent.wait().unwrap().code(), code);
            wait_for_processes(here.path(), |count| count == 0);
            let left: Vec<_> = fs::read_dir(here.path()).unwrap().collect();
            assert!(code.is_none() || left.is_empty(), "files are left: {left:?}");
        }
    }

    /// Waits for a condition on the number of processes whose working directory is within `directory`.
    fn wait_for_processes(directory: &Path, holds: impl Fn(usize) -> bool) {
        let directory = directory.canonicalize().unwrap();
        let is_within =
            |entry: &fs::DirEntry| entry.path().join("cwd").read_link().is_ok_and(|cwd| cwd.starts_with(&directory));
        wait_until("a number of processes", || {
            holds(fs::read_dir("/proc").unwrap().flatten().filter(is_within).count())
        });
    }
}
