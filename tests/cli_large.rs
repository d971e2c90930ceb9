//! `check` with a disk, with checkpoints, on several processes, and as random walks.

use crate::program::{expect, proofmark};
use proofmark_test_support::{assert_contains, reserve_address};
use serde_json::Value;
use std::fs;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::LazyLock;
use std::time::{Duration, Instant};

/// Two-phase commit with 1,745,408 states, by fingerprints also in memory.
const EIGHT: &str = "two-phase-commit --bound textbook --set participants=8 --fingerprint 64";

/// The result of a search of [`EIGHT`] in memory.
static OF_EIGHT: LazyLock<(Option<i32>, Value)> =
    LazyLock::new(|| run(tempfile::tempdir().unwrap().path(), EIGHT).result());

/// The exit code, the JSON line and the errors of a run.
struct Run {
    code: Option<i32>,
    json: Value,
    errors: String,
}

fn start(directory: &Path, arguments: &str) -> Child {
    spawn(&mut proofmark(directory, &format!("check --format json --quiet {arguments}")))
}

fn spawn(command: &mut Command) -> Child {
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
}

fn finish(child: Child) -> Run {
    let output = child.wait_with_output().unwrap();
    let json = serde_json::from_slice(&output.stdout).unwrap_or_default();
    Run { code: output.status.code(), json, errors: String::from_utf8(output.stderr).unwrap() }
}

fn run(directory: &Path, arguments: &str) -> Run {
    finish(start(directory, arguments))
}

impl Run {
    /// Returns everything but the measurements.
    fn result(&self) -> (Option<i32>, Value) {
        let mut json = self.json.as_object().unwrap_or_else(|| panic!("{}", self.errors)).clone();
        json.retain(|name, _| !["seconds", "peak_memory_bytes", "threads", "resources"].contains(&name.as_str()));
        // The steps that a refinement has explained are counted only until it fails.
        for property in json["properties"].as_array_mut().unwrap() {
            if property["verdict"] != "holds" {
                property.as_object_mut().unwrap().remove("witnessed");
            }
        }
        (self.code, json.into())
    }

    fn resource(&self, name: &str) -> u64 {
        self.json["resources"][name].as_u64().unwrap()
    }
}

/// Returns a memory limit that leaves a few megabytes for tables.
fn little_memory(directory: &Path) -> u64 {
    run(directory, "two-phase-commit --bound textbook").json["peak_memory_bytes"].as_u64().unwrap() + (28 << 20)
}

/// Waits until the checkpoint in `saved` has at least this number of states.
fn await_checkpoint(directory: &Path, states: u64) {
    let started = Instant::now();
    loop {
        let text = fs::read_to_string(directory.join("saved/checkpoint.jsonl")).unwrap_or_default();
        let saved = text.lines().nth(1).map(|line| serde_json::from_str::<Value>(line).unwrap());
        if saved.is_some_and(|saved| saved["distinct"].as_u64().unwrap() >= states) {
            return;
        }
        assert!(started.elapsed() < Duration::from_mins(5), "no checkpoint has {states} states");
        std::thread::sleep(Duration::from_millis(2));
    }
}

/// Writes the file `hosts` with two free ports.
fn write_hosts(directory: &Path) {
    let [one, other] = [reserve_address(), reserve_address()];
    fs::write(directory.join("hosts"), format!("\u{feff}# Hosts\r\n{one}\r\n\r\n{other}\r\n")).unwrap();
}

#[test]
fn json_names_the_skipped_properties() {
    let checked = run(tempfile::tempdir().unwrap().path(), "consensus --depth-first --property agreement");
    assert_eq!(checked.code, Some(0), "{}", checked.errors);
    let skipped: Vec<String> = serde_json::from_value(checked.json["skipped_properties"].clone()).unwrap();
    assert_eq!(skipped, ["can choose", "a chosen value never changes", "a value is chosen"]);
}

#[test]
fn a_search_spills_and_stays_within_its_memory() {
    let here = tempfile::tempdir().unwrap();
    let memory = little_memory(here.path());
    assert_eq!(run(here.path(), &format!("{EIGHT} --memory {memory}")).code, Some(20));
    let spilled = run(here.path(), &format!("{EIGHT} --memory {memory} --threads 2 --spill files"));
    assert_eq!(spilled.result(), *OF_EIGHT);
    // Memory is measured only between rounds.
    assert!(spilled.resource("peak_memory_bytes") <= memory + (4 << 20), "{}", spilled.json["resources"]);
    assert!((3..10).contains(&(spilled.resource("peak_disk_bytes") / 1_745_408)), "{}", spilled.json["resources"]);
    assert_eq!(here.path().join("files").read_dir().unwrap().count(), 0);
}

/// A limit on the size of files stands for a full disk.
#[cfg(unix)]
#[test]
fn a_full_disk_is_incomplete_and_the_search_continues_later() {
    let here = tempfile::tempdir().unwrap();
    let script = format!("trap '' XFSZ; ulimit -f 200; exec \"$0\" check {EIGHT} --format json $1");
    for options in [
        format!("--spill files --memory {}", little_memory(here.path())),
        "--checkpoint saved --checkpoint-every 1ms".to_owned(),
    ] {
        let mut command = Command::new("sh");
        let full =
            finish(spawn(command.args(["-c", &script, env!("CARGO_BIN_EXE_proofmark"), &options]).current_dir(&here)));
        assert_eq!((full.code, &full.json["verdict"]), (Some(20), &"incomplete".into()), "{}", full.errors);
        assert!(full.json["cut"].as_str().unwrap().starts_with("cannot write to"), "{}", full.json["cut"]);
    }
    assert_eq!(run(here.path(), &format!("{EIGHT} --resume saved")).result(), *OF_EIGHT);
}

#[test]
fn a_search_that_is_killed_twice_has_the_same_result() {
    let here = tempfile::tempdir().unwrap();
    let case = format!("{EIGHT} --mutant commit-on-majority");
    let options = format!("--memory {} --threads 2 --checkpoint-every 20ms", little_memory(here.path()));
    for (how, states) in [("--checkpoint saved", 200_000), ("--resume saved --processes 2", 900_000)] {
        let mut child = start(here.path(), &format!("{case} {options} {how}"));
        await_checkpoint(here.path(), states);
        child.kill().unwrap();
        // This also waits for the process that it has started, which shares its standard error.
        finish(child);
    }
    let resumed = run(here.path(), &format!("{case} {options} --resume saved"));
    assert_eq!(resumed.result(), run(here.path(), &case).result());
    assert!(resumed.code == Some(12) && resumed.resource("resumed_states") >= 900_000);
}

#[test]
fn results_are_the_same_on_1_2_and_4_processes() {
    let here = tempfile::tempdir().unwrap();
    for case in [
        "two-phase-commit --bound five",
        "two-phase-commit --bound five --symmetry",
        "two-phase-commit --bound five --mutant vote-before-durable --fingerprint 128",
        "two-phase-commit --bound five --mutant commit-on-majority --fail-fast",
        "two-phase-commit --bound five --max-states 5000",
    ] {
        let expected = run(here.path(), case).result();
        for processes in [1, 2, 4] {
            let found = run(here.path(), &format!("{case} --processes {processes} --spill files"));
            assert_eq!(found.result(), expected, "{case} on {processes}");
            assert_eq!((found.resource("processes"), found.errors.as_str()), (processes, ""));
            assert_eq!(found.resource("network_bytes") > 0, processes > 1);
        }
    }
}

#[test]
fn hosts_search_together_if_they_agree() {
    let here = tempfile::tempdir().unwrap();
    fs::write(here.path().join("secret"), "5f1d7c0a9be34d6288a1c47e03b6f925\n").unwrap();
    let both = |cases: [&str; 2]| {
        write_hosts(here.path());
        let command = |rank: usize| format!("{} --hosts hosts --secret-file secret --rank {rank}", cases[rank]);
        [1, 0].map(|rank| start(here.path(), &command(rank))).map(finish)
    };
    let five = "two-phase-commit --bound five";
    let [worker, first] = both([five, five]);
    assert_eq!((worker.code, first.result()), (Some(0), run(here.path(), five).result()));
    let [worker, first] = both([five, "two-phase-commit --bound five --set participants=4"]);
    assert_eq!((worker.code, first.code), (Some(2), Some(2)));
    assert_contains(&first.errors, &["process 1: it runs another search: constant participants is `4`"]);
}

#[test]
fn a_lost_host_is_an_error_and_the_search_continues_on_more_processes() {
    let (here, case) = (tempfile::tempdir().unwrap(), format!("{EIGHT} --checkpoint-every 20ms"));
    write_hosts(here.path());
    let [first, mut worker] =
        [0, 1].map(|rank| start(here.path(), &format!("{case} --checkpoint saved --hosts hosts --rank {rank}")));
    await_checkpoint(here.path(), 50_000);
    worker.kill().unwrap();
    finish(worker);
    let lost = finish(first);
    assert_eq!((lost.code, &lost.json["verdict"]), (Some(70), &"incomplete".into()), "{}", lost.errors);
    assert!(lost.errors.starts_with("error: process 1 (127.0.0.1:"), "{}", lost.errors);
    assert_contains(&lost.errors, &["--resume"]);
    let resumed = run(here.path(), &format!("{EIGHT} --resume saved --processes 3"));
    assert_eq!((resumed.code, &resumed.json["distinct"]), (Some(0), &1_745_408.into()), "{}", resumed.errors);
    assert_eq!(resumed.result(), *OF_EIGHT);
    assert!(resumed.resource("resumed_states") >= 50_000);
}

#[cfg(unix)]
#[test]
fn a_signal_to_any_host_saves_all_states() {
    use rustix::process::{Pid, Signal, kill_process};
    let here = tempfile::tempdir().unwrap();
    let case = "two-phase-commit --bound deep --checkpoint saved --checkpoint-every 1h --hosts hosts";
    write_hosts(here.path());
    let [first, worker] = [0, 1].map(|rank| start(here.path(), &format!("{case} --rank {rank}")));
    await_checkpoint(here.path(), 1);
    kill_process(Pid::from_child(&worker), Signal::TERM).unwrap();
    let [first, _] = [first, worker].map(finish);
    assert_eq!(first.code, Some(130), "{}", first.errors);
    let resumed = run(here.path(), "two-phase-commit --bound deep --resume saved --max-depth 1");
    assert_eq!(first.json["distinct"], resumed.resource("resumed_states"));
}

#[test]
fn options_that_do_not_fit_are_refused_with_the_cause() {
    let here = tempfile::tempdir().unwrap();
    assert_eq!(run(here.path(), "two-phase-commit --bound five --checkpoint saved --max-depth 5").code, Some(20));
    fs::write(here.path().join("titled"), "My hosts\n").unwrap();
    fs::write(here.path().join("exposed"), "0.0.0.0:7100\n").unwrap();
    for (arguments, cause) in [
        ("two-phase-commit --bound textbook --resume saved", "bound is `five` there and `textbook` here"),
        ("two-phase-commit --bound five --set participants=4 --resume saved", "participants is `5` there and `4` here"),
        ("two-phase-commit --bound five --mutant drop-up --resume saved", "mutant is `none` there"),
        ("two-phase-commit --bound five --symmetry --resume saved", "symmetry is `off` there"),
        ("two-phase-commit --bound five --checkpoint saved", "already has a checkpoint"),
        ("two-phase-commit --bound five --checkpoint other --resume saved", "the same directory"),
        ("two-phase-commit --bound five --resume other", "there is no checkpoint in other"),
        ("two-phase-commit --bound five --spill titled", "cannot create the directory titled"),
        ("two-phase-commit --bound five --hosts titled --rank 0", "line 1: \"My\" is not an address"),
        ("two-phase-commit --bound five --hosts exposed --rank 0", "give all hosts the same --secret-file"),
        ("two-phase-commit --bound five --hosts exposed --rank 0 --secret-file titled", "needs at least 16"),
        ("two-phase-commit --bound five --processes 2 --engine stateright", "only the native engine"),
        ("two-phase-commit --spill files", "available: textbook, five, deep"),
        ("two-phase-commit --simulate --symmetry", "cannot be used with"),
    ] {
        let refused = run(here.path(), arguments);
        assert!(refused.code == Some(2) && refused.errors.contains(cause), "{arguments}: {}", refused.errors);
    }
    assert_eq!(run(here.path(), "two-phase-commit --bound five --checkpoint saved --resume saved").code, Some(0));
}

#[test]
fn random_walks_find_a_bug_that_can_be_replayed() {
    let here = tempfile::tempdir().unwrap();
    let case = "two-phase-commit --bound textbook --set participants=12 --simulate --walks 300";
    let sound = run(here.path(), case);
    assert_eq!((sound.code, &sound.json["simulation"]["walks"]), (Some(20), &300.into()));
    let broken = format!("{case} --mutant 2pc-heuristic-decision --fail-fast");
    let found = run(here.path(), &format!("{broken} --threads 1"));
    assert_eq!((found.code, found.result()), (Some(12), run(here.path(), &format!("{broken} --threads 3")).result()));
    let properties = found.json["properties"].as_array().unwrap();
    let id = properties.iter().find_map(|property| property["counterexample"]["id"].as_str()).unwrap();
    expect(here.path(), &format!("replay {id}"), 12);
}
