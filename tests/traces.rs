//! `trace` reads logs as people have them: compressed, piped, with extra fields and with other lines in between.

use crate::program::{decode, proofmark};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Stdio;

fn samples() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cli/trace.in")
}

fn sample(name: &str) -> Vec<u8> {
    std::fs::read(samples().join(name)).unwrap()
}

/// Returns the exit code, standard output and standard error.
fn run(directory: &Path, arguments: &str, input: &[u8]) -> (i32, String, String) {
    let mut command = proofmark(directory, arguments);
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(input).unwrap();
    decode(child.wait_with_output().unwrap())
}

fn trace(arguments: &str, input: &[u8]) -> (i32, String, String) {
    run(&samples(), &format!("trace two-phase-commit {arguments}"), input)
}

#[test]
fn a_log_has_the_same_result_in_a_file_and_in_a_pipe() {
    for (file, steps, skips) in [
        ("extra-fields.jsonl", "1 step,", false),
        ("other-lines.jsonl", "5 steps,", true),
        ("plain.jsonl.gz", "5 steps,", false),
        ("tracing-json.jsonl", "2 steps,", true),
    ] {
        let trace = |name: &str, input: &[u8]| trace(&format!("{name} --accept skipped-lines"), input);
        for (name, (code, out, err)) in [(file, trace(file, b"")), ("stdin", trace("-", &sample(file)))] {
            assert!(code == 0 && out.contains(steps), "{file}: {out}{err}");
            assert_eq!(out.contains(&format!("skipped 1 line that is not an event: {name}:1")), skips, "{out}");
        }
    }
}

#[test]
fn json_output_leaves_the_skipped_lines_to_standard_error() {
    let (code, out, err) = trace("other-lines.jsonl --accept skipped-lines --format json", b"");
    assert_eq!((code, err.as_str()), (0, "note: skipped 1 line that is not an event: other-lines.jsonl:1\n"));
    assert_eq!(serde_json::from_str::<serde_json::Value>(&out).unwrap()["steps"], 5);
}

#[test]
fn damaged_input_is_refused_with_its_cause() {
    let (gzip, log) = (sample("plain.jsonl.gz"), sample("tracing-json.jsonl"));
    let misspelt = String::from_utf8(log.clone()).unwrap().replace("action", "acton");
    for (input, cause) in [
        (&gzip[..gzip.len() - 4], "cannot read stdin: the gzip data is cut off"),
        (&log[..log.len() - 9], "stdin:3:"),
        (misspelt.as_bytes(), "stdin:2: no variable of two-phase-commit is named `acton`"),
        (b"starting up\n{\"msg\":\"listening\"}\n", "stdin has no events"),
        (b"", "the trace has no events"),
    ] {
        let (code, out, err) = trace("-", input);
        assert!(code == 2 && out.is_empty() && err.contains(cause), "{cause}: {out}{err}");
    }
    assert!(trace("- -", b"").2.contains("standard input can be read only once"));
}

#[test]
fn a_log_in_a_pipe_is_shortened_shown_and_replayed() {
    let here = tempfile::tempdir().unwrap();
    let log = [b"starting up\n".as_slice(), &sample("named.jsonl"), b"{\"msg\":\"stopping\"}\n"].concat();
    let arguments = "trace two-phase-commit - --shrink short.jsonl --page page.html";
    let (code, out, err) = run(here.path(), arguments, &log);
    assert!(code == 30 && out.contains("where: stdin:8") && out.contains("skipped 2 lines"), "{out}{err}");
    assert!(std::fs::read_to_string(here.path().join("page.html")).unwrap().contains("\"verdict\":\"diverges\""));
    assert!(!std::fs::read_to_string(here.path().join("short.jsonl")).unwrap().contains("starting up"));
    assert_eq!(run(here.path(), "replay short.jsonl", b"").0, 30);

    std::fs::write(here.path().join("log"), log).unwrap();
    let (code, out, err) = run(here.path(), "replay log", b"");
    assert!(code == 30 && out.contains("where: log:8") && out.contains("skipped 2 lines"), "{out}{err}");
}

/// Any model can have events of the general format, so other lines before them must not make it a trace of Raft.
#[test]
fn replay_does_not_guess_the_model_of_a_log() {
    let (code, _, err) = run(&samples(), "replay tracing-json.jsonl", b"");
    assert!(code == 2 && err.contains("names its model in the first line"), "{err}");
}

#[cfg(unix)]
#[test]
fn the_first_interrupt_ends_a_check_that_waits_for_input() {
    use proofmark_test_support::wait_for;
    use rustix::process::{Pid, Signal, kill_process};

    let mut child = proofmark(&samples(), "trace two-phase-commit -").stdin(Stdio::piped()).spawn().unwrap();
    let mut input = child.stdin.take().unwrap();
    // This exceeds the pipe's buffer, so the program is reading when the write returns.
    input.write_all("starting up\n".repeat(50_000).as_bytes()).unwrap();
    kill_process(Pid::from_child(&child), Signal::INT).unwrap();
    // The input stays open meanwhile.
    assert_eq!(wait_for("its end", || child.try_wait().unwrap()).code(), Some(130));
}

#[test]
fn a_set_may_be_an_array() {
    for (prepared, code) in [("[]", 0), ("[1]", 30)] {
        let event = format!(r#"{{"node":"bank","action":"RMPrepare","state":{{"tm_prepared":{prepared}}}}}"#);
        assert_eq!(trace("-", event.as_bytes()).0, code, "{event}");
    }
}

/// A participant learns of an abort that nobody has recorded.
const UNRECORDED_ABORT: &[u8] = br#"{"node":"bank","action":"RMPrepare"}
{"node":"bank","action":"RMRcvAbortMsg"}"#;

#[test]
fn each_output_counts_the_assumed_steps() {
    let here = tempfile::tempdir().unwrap();
    let command = "trace two-phase-commit - --accept assumed-step:TMAbort --quiet \
                   --report . --junit junit.xml --github --page page.html";
    let (code, out, err) = run(here.path(), command, UNRECORDED_ABORT);
    assert!(code == 0 && out.contains("assumed steps: TMAbort 1"), "{out}{err}");
    for file in ["index.html", "junit.xml", "summary.md", "page.html"] {
        let text = std::fs::read_to_string(here.path().join(file)).unwrap();
        assert!(text.contains("TMAbort 1"), "{file}");
    }

    let (_, out, _) = trace("- --format json", UNRECORDED_ABORT);
    let result: serde_json::Value = serde_json::from_str(&out).unwrap();
    assert_eq!(result["assumed_steps"], serde_json::json!({"TMAbort": 1}));
}

#[test]
fn an_option_forbids_assumed_steps() {
    let (code, out, _) = trace("- --no-assumed-steps", UNRECORDED_ABORT);
    assert!(code == 30 && out.contains("where: stdin:2"), "{out}");
    assert_eq!(trace("coordinator.jsonl commit.jsonl --no-assumed-steps", b"").0, 0);

    let start = br#"{"node":"a","action":"Start","state":{"voters":["a"]}}"#;
    let (code, _, err) = run(&samples(), "trace raft - --no-assumed-steps", start);
    assert!(code == 2 && err.contains("the check infers them"), "{err}");
}

/// The first event does not say which participant prepares.
#[test]
fn no_step_is_assumed_if_the_trace_needs_none() {
    let events = br#"{"node":0,"action":"RMPrepare"}
{"node":0,"action":{"TmRcvPrepared":3}}"#;
    let (code, out, _) = trace("- --set participants=4 --format json", events);
    let result: serde_json::Value = serde_json::from_str(&out).unwrap();
    assert_eq!((code, &result["assumed_steps"]), (0, &serde_json::json!({})));
}

#[test]
fn a_variable_need_not_be_in_the_initial_state() {
    for (variable, pauses, code) in [("spent", 1, 0), ("spent", 2, 30), ("spend", 1, 2)] {
        let event = format!(r#"{{"node":0,"action":"Pause","state":{{"{variable}":{{"pauses":{pauses}}}}}}}"#);
        let arguments = "trace lease-lock --bound paused - --accept assumed-step";
        let found = run(&samples(), arguments, event.as_bytes());
        assert_eq!(found.0, code, "{found:?}");
    }
}

/// Checks commits against the replicated log. Each has a server and a value.
fn commits(events: &[[u8; 2]], set: &str) -> (i32, String) {
    let line = |commit: &[u8; 2]| serde_json::json!({"node": commit[0], "action": {"Commit": commit}}).to_string();
    let text = events.iter().map(line).collect::<Vec<_>>().join("\n");
    let (code, out, err) = run(&samples(), &format!("trace replicated-log - --set {set}"), text.as_bytes());
    (code, out + &err)
}

#[test]
fn a_trace_that_leaves_the_bound_is_incomplete_and_names_the_constant() {
    let rounds = |count| [[0, 1], [1, 1], [2, 1]].repeat(count);
    for (events, set, expected) in [
        (rounds(3), "length=2", "`length=2`, but all events are explained with `length=3`"),
        (rounds(9), "length=2", "`length=2`, but this event is explained with `length=8`"),
        (rounds(9), "length=8", "`length=8`, and the model allows no larger `length`"),
        (vec![[4, 7]], "length=2", "the bound `servers=3` and `values=2`, but"),
    ] {
        let (code, out) = commits(&events, set);
        assert!(code == 20 && out.contains(expected), "{out}");
    }

    let (code, out, _) = trace("- --bound crash-free", br#"{"node":0,"action":"RMCrash"}"#);
    assert!(code == 20 && out.contains("`crashes=true`"), "{out}");
}

#[test]
fn monitors_judge_decisions_votes_and_grants() {
    for (model, action, first, second, rule) in [
        ("replicated-log", "Decide", r#"{"value":1000}"#, r#"{"value":1001}"#, "agreement"),
        ("transaction-commit", "Decide", r#"{"commit":true}"#, r#"{"commit":false}"#, "AC1 agreement"),
        ("mutual-exclusion", "Grant", r#"{"token":1000}"#, r#"{"token":1001}"#, "mutual exclusion"),
    ] {
        let directory = tempfile::tempdir().unwrap();
        let line = |node: &str, state: &str| format!(r#"{{"node":"{node}","action":"{action}","state":{state}}}"#);
        let correct =
            run(directory.path(), &format!("trace {model} - --accept assumption"), line("a", first).as_bytes());
        assert_eq!(correct.0, 0, "{correct:?}");

        let wrong = [line("a", first), line("b", second)].join("\n");
        let arguments = format!("trace {model} - --shrink short.jsonl --page run.html");
        let checked = run(directory.path(), &arguments, wrong.as_bytes());
        let replayed = run(directory.path(), "replay short.jsonl", b"");
        for (code, out, err) in [checked, replayed] {
            assert!(code == 30 && out.contains(&format!("violated: {rule}")), "{out}{err}");
        }
    }
}

#[test]
fn a_wrong_step_at_the_bound_still_diverges() {
    for (length, set) in [(2, "length=2"), (8, "length=8"), (2, "servers=5"), (2, "values=9")] {
        let mut events = [[0, 1], [1, 1]].repeat(length - 1);
        events.extend([[0, 1], [1, 0]]);
        let (code, out) = commits(&events, set);
        assert!(code == 30 && out.contains("same-value"), "{out}");
    }
}

#[test]
fn a_hidden_fault_that_the_bound_rules_out_excuses_nothing() {
    let events = br#"{"node":0,"action":{"Acquire":0}}
{"node":1,"action":{"Acquire":1},"state":{"clients[0]":"holding"}}"#;
    for (failovers, code) in [("failovers=0", 30), ("failovers=1", 0)] {
        let command = format!("trace naive-lock - --bound failover --set {failovers} --accept assumed-step");
        let found = run(&samples(), &command, events);
        assert_eq!(found.0, code, "{found:?}");
    }
}
