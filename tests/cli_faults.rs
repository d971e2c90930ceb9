//! `faults` with a real server: its traces, a machine without namespaces, and signals.

use crate::program::{expect, json};
use proofmark_test_support::wait_until;
use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::Value;
use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};
use tempfile::TempDir;

/// Both nodes record that they have prepared. When one restarts, it records its crash and the action `restart`.
const FILE: &str = r#"
[variables]
restart = "RMRestart"

[nodes]
names = ["server", "replica"]
network = "namespaces"
env = { FLAW = "none" }
start = ["sh", "{dir}/start"]

[nodes.files]
start = """
record() { echo '{"node":"{name}","action":"'$1'","state":{"rm_state[{index}]":"prepared"}}' >> '{dir}/trace'; }
if [ -e '{dir}/set' ]; then record RMCrash; record {restart}; else record RMPrepare; fi
exec python3 -S set.py server {address} '{dir}'
"""

[client]
count = 3
env = { FLAW = "none" }
command = ["python3", "-S", "set.py", "client", "{server.address}", "{shared}"]
timeout = "60s"

[workload]
name = "set"

[faults]
quiet = "10ms"
plan = "plan.json"

[trace]
model = "two-phase-commit"
file = "{dir}/trace"
"#;

const PARTITION: &str = r#"{"kind":"partition","start_ms":0,"end_ms":50,"hosts":["server"],"peers":["replica"]}"#;
const KILL: &str = r#"{"kind":"kill","start_ms":100,"end_ms":200,"hosts":["server"]}"#;

#[test]
fn the_traces_of_the_nodes_are_checked_and_saved() {
    let Some(here) = directory(300, KILL) else { return };
    let result = json(&mut faults(&[], here.path()), 0);
    assert_eq!(result["trace"], "valid");
    let result = json(faults(&[], here.path()).args(["--set", "restart=RMChooseToAbort"]), 30);
    assert_eq!([&result["verdict"], &result["rule"]], ["diverged", "trace"]);
    let saved = here.path().join(result["directory"].as_str().unwrap());
    expect(&saved, "trace two-phase-commit trace-1.jsonl trace-2.jsonl", 30);
    let result = json(faults(&[], here.path()).args(["--set", "restart=Unknown"]), 20);
    assert_eq!(result["trace"], "undecided");
}

#[test]
fn without_namespaces_the_faults_that_are_left_out_are_named() {
    let Some(here) = directory(300, &format!("{PARTITION},{KILL}")) else { return };
    // This limit belongs to the new user namespace. Where that cannot be created, no limit is needed.
    let wrapper = ["unshare", "-Ur", "sh", "-c", r#"echo 0 > /proc/sys/user/max_user_namespaces && exec "$@""#, "sh"];
    let wrapper = if succeeds(&["unshare", "-Ur", "true"]) { &wrapper[..] } else { &[] };
    assert_eq!(json(&mut faults(wrapper, here.path()), 20)["verdict"], "incomplete");
    let result = json(faults(wrapper, here.path()).args(["--accept", "missing-fault:partition"]), 0);
    assert!(result["repeat"].as_str().unwrap().contains(" --accept missing-fault:partition "), "{result}");
    let result = json(faults(wrapper, here.path()).arg("--allow-missing-faults"), 0);
    assert_eq!(result["faults"].as_array().unwrap().len(), 1);
    let note = result["notes"][0].as_str().unwrap();
    assert!(note.contains("namespaces are not available") && note.ends_with(": partition."), "{note}");
}

#[test]
fn a_missing_tun_device_is_named_instead_of_the_namespaces() {
    let Some(here) = directory(300, &format!("{PARTITION},{KILL}")) else { return };
    let wrapper = ["unshare", "-Urm", "sh", "-c", r#"mount -t tmpfs none /dev/net && exec "$@""#, "sh"];
    if !succeeds(&[&wrapper[..], &["unshare", "-Un", "true"]].concat()) {
        return proofmark_test_support::skip("hiding a device needs namespaces");
    }
    let text = json(&mut faults(&wrapper, here.path()), 20).to_string();
    assert!(text.contains("since /dev/net/tun cannot be opened (No such file"), "{text}");
    assert!(text.contains("--device /dev/net/tun") && !text.contains("user namespaces"), "{text}");
}

#[test]
fn root_is_dropped_where_namespaces_are_denied() {
    let Some(here) = directory(300, KILL) else { return };
    // The kernel denies user namespaces to a process whose root directory was changed.
    let script = r#"mount --rbind / /mnt && exec unshare --root /mnt --wd "$PWD" "$@""#;
    let wrapper = ["unshare", "-m", "sh", "-c", script, "sh"];
    if !rustix::process::geteuid().is_root() || !succeeds(&[&wrapper[..], &["true"]].concat()) {
        return proofmark_test_support::skip("`drop_root` needs root, and its test needs to mount");
    }
    let check = "test $(id -u) = 65534 -a -O {dir} -a -O {dir}/start -a -w test.toml";
    let nodes = format!("[nodes]\ndrop_root = true\nsetup = [['sh', '-c', '{check} && ! unshare -U true']]");
    fs::write(here.path().join("test.toml"), FILE.replace("[nodes]", &nodes)).unwrap();
    assert_eq!(json(&mut faults(&wrapper, here.path()), 0)["verdict"], "ok");
}

#[test]
fn jobs_make_each_run_once_and_the_summary_counts_their_faults() {
    let Some(here) = directory(300, KILL) else { return };
    let output = faults(&[], here.path()).args(["--jobs", "auto", "--runs", "3", "--seed", "4"]).output().unwrap();
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    let reports = String::from_utf8_lossy(&output.stdout);
    for seed in 4..7 {
        assert_eq!(reports.matches(&format!(" and the seed {seed}\n")).count(), 1, "{reports}");
    }
    assert!(String::from_utf8_lossy(&output.stderr).contains("; faults with an effect: 3, or "), "{output:?}");
}

#[test]
fn a_campaign_makes_the_runs_that_fit_its_time_and_keeps_the_data_of_the_last() {
    let Some(here) = directory(300, KILL) else { return };
    let runs = |arguments: &[&str], code| {
        let output = faults(&[], here.path()).args(arguments).args(["--format", "json"]).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{output:?}");
        let lines = String::from_utf8(output.stdout).unwrap();
        lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect::<Vec<Value>>()
    };
    assert_eq!(runs(&["--for", "1ms"], 0).len(), 1);
    assert_eq!(runs(&["--for", "10m", "--set", "restart=RMChooseToAbort"], 30).len(), 1);
    let [first, last] = &runs(&["--for", "10m", "--runs", "2", "--seed", "4", "--keep-data"], 0)[..] else { panic!() };
    assert_eq!([&first["seed"], &last["seed"]], [4, 5]);
    assert!(first["directory"].is_null());
    assert!(here.path().join(last["directory"].as_str().unwrap()).join("nodes/server/set").is_file());
}

#[test]
fn no_process_is_left_after_ctrl_c_or_sigkill() {
    for (signal, jobs) in [(Signal::INT, 1), (Signal::INT, 2), (Signal::KILL, 2)] {
        let pause = r#"{"kind":"pause","start_ms":0,"end_ms":600000,"hosts":["server"]}"#;
        let Some(here) = directory(600_000, pause) else { return };
        let mut command = faults(&[], here.path());
        command.args(["--runs", "9", "--jobs", &jobs.to_string()]);
        let mut tool = command.process_group(0).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        let mut progress = BufReader::new(tool.stderr.take().unwrap()).lines();
        assert!(jobs > 1 || progress.any(|line| line.unwrap().contains("pause of server")));
        wait_until("the pauses", || states(here.path()).matches('T').count() >= jobs);
        kill_process_group(Pid::from_child(&tool), signal).unwrap();
        let status = tool.wait().unwrap();
        if signal == Signal::INT {
            assert_eq!((status.code(), states(here.path())), (Some(130), String::new()));
            assert_eq!(fs::read_dir(here.path().join("tmp")).unwrap().count(), 0);
        }
        wait_until("the end of all processes", || states(here.path()).is_empty());
    }
}

/// Returns a directory with the test and a plan, unless Python is missing.
fn directory(duration_ms: u64, faults: &str) -> Option<TempDir> {
    if !succeeds(&["python3", "-S", "-c", ""]) {
        proofmark_test_support::report_missing("python3");
        return None;
    }
    let here = tempfile::tempdir().unwrap();
    let plan = format!(r#"{{"version":1,"seed":8,"duration_ms":{duration_ms},"faults":[{faults}]}}"#);
    let server = include_str!("../harness/faults/tests/system/set.py");
    for (name, text) in [("test.toml", FILE), ("plan.json", &plan), ("set.py", server)] {
        fs::write(here.path().join(name), text).unwrap();
    }
    fs::create_dir(here.path().join("tmp")).unwrap();
    Some(here)
}

fn faults(wrapper: &[&str], here: &Path) -> Command {
    let mut command = Command::new("env");
    command.args(wrapper).args([env!("CARGO_BIN_EXE_proofmark"), "faults", "test.toml"]);
    command.current_dir(here).env("TMPDIR", here.join("tmp"));
    command
}

fn succeeds(command: &[&str]) -> bool {
    Command::new(command[0]).args(&command[1..]).output().is_ok_and(|output| output.status.success())
}

/// Returns the states of the processes that work in a directory.
fn states(directory: &Path) -> String {
    let directory = directory.canonicalize().unwrap();
    let all = procfs::process::all_processes().unwrap().flatten();
    let inside = all.filter(|process| process.cwd().is_ok_and(|cwd| cwd == directory));
    inside.filter_map(|process| process.stat().ok()).map(|stat| stat.state).collect()
}
