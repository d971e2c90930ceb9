//! Histories and traces that are wrong or show nothing must fail, and their correct twins must pass.

use crate::program;
use serde_json::Value;
use std::fs;

/// Runs a command on a file with this text. Returns its exit code, and its text, JSON and `JUnit` XML.
fn run(command: &str, text: &str) -> (i32, [String; 3]) {
    let here = tempfile::tempdir().unwrap();
    fs::write(here.path().join("file"), text).unwrap();
    let [(code, human, _), (json_code, json, _)] = ["human", "json"]
        .map(|format| program::run(here.path(), &format!("{command} file --format {format} --junit results.xml")));
    assert_eq!(code, json_code, "{command}");
    (code, [human, json, fs::read_to_string(here.path().join("results.xml")).unwrap()])
}

/// Requires that every format reports exactly these gaps, and that the printed options accept them.
#[track_caller]
fn assert_gaps(command: &str, text: &str, gaps: &[&str]) {
    let flags: Vec<_> = gaps.iter().map(|gap| format!("--accept {gap}")).collect();
    let flags = flags.join(" ");
    let (code, outputs) = run(command, text);
    assert_eq!(code, 20, "{outputs:?}");
    for output in &outputs {
        let unquoted = output.replace("&apos;", "").replace('\'', "");
        assert!(unquoted.contains(&format!("add `{flags}`")), "{output}");
    }
    let [human, json, xml] = outputs;
    let verdict = if command.starts_with("history") { "undecided" } else { "incomplete" };
    assert_eq!(serde_json::from_str::<Value>(&json).unwrap()["verdict"], verdict);
    assert!(human.starts_with(verdict) && xml.contains(&format!(r#"type="{verdict}""#)), "{human}{xml}");

    assert_passes(&format!("{command} {flags}"), text);
}

#[track_caller]
fn assert_passes(command: &str, text: &str) {
    let (code, [human, _, xml]) = run(command, text);
    assert!(code == 0 && !xml.contains("<failure"), "{human}{xml}");
}

/// Returns CSV with these rows, which spaces separate.
fn rows(rows: &str) -> String {
    format!("process,f,value,call,return\n{}\n", rows.replace(' ', "\n"))
}

/// Returns the lines of a text log for an operation of process 0.
fn operation(function: &str, input: &str, output: &str) -> String {
    format!("0 :invoke :{function} {input}\n0 :ok :{function} {output}\n")
}

#[test]
fn a_client_must_see_its_own_write_in_the_same_millisecond() {
    let history = |seen| rows(&format!("0,write,1,10,11 0,write,2,12,13 0,read,{seen},13,14"));
    assert_eq!(run("history register", &history(1)).0, 12);
    assert_passes("history register", &history(2));
}

#[test]
fn the_times_of_concatenated_text_logs_are_used() {
    let history = |seen| {
        let events = [
            (1, "0 :invoke :write 1"),
            (2, "0 :ok :write 1"),
            (5, "0 :invoke :read nil"),
            (6, &format!("0 :ok :read {seen}")),
            (3, "1 :invoke :write 2"),
            (4, "1 :ok :write 2"),
        ];
        events.map(|(second, event)| format!("2026-01-05 10:00:0{second},000 INFO  jepsen.util - {event}\n")).concat()
    };
    assert_eq!([1, 2].map(|seen| run("history register", &history(seen)).0), [2, 2]);
    assert_eq!([1, 2].map(|seen| run("history register --order-by time", &history(seen)).0), [12, 0]);

    let text = history(2);
    let mut lines: Vec<_> = text.split_inclusive('\n').collect();
    lines.sort_unstable();
    assert_passes("history register", &lines.concat());
}

#[test]
fn a_history_that_lacks_observations_has_a_gap() {
    let [add, write] = ["add", "write"].map(|function| operation(function, "1", "1"));
    let read = |seen| operation("read", "nil", seen);
    assert_gaps("history counter", &add, &["unread-counter"]);
    assert_passes("history counter", &(add + &read("1")));

    assert_gaps("history register", &(read("nil") + &write), &["unseen-updates"]);
    let complete = write + &read("1");
    assert_passes("history register", &complete);

    let failures = |count| "1 :invoke :write 2\n1 :fail :write 2\n".repeat(count) + &complete;
    assert_gaps("history register", &failures(19), &["few-successes"]);
    assert_passes("history register", &failures(18));

    let before = read("{0 5, 1 5}");
    assert_gaps("history bank", &before, &["no-transfers", "unchecked-total"]);
    assert_gaps("history bank --total 10", &before, &["no-transfers"]);
    let transfer = "{:from 0, :to 1, :amount 1}";
    assert_passes("history bank", &(before + &operation("transfer", transfer, transfer) + &read("{0 4, 1 6}")));

    let broadcast = |is_final| {
        let rows = format!("0,broadcast,1,1,2,\n1,read,[1],3,4,{is_final}\n");
        format!("process,f,value,call,return,final\n{rows}")
    };
    assert_gaps("history broadcast", &broadcast(false), &["no-final-reads"]);
    assert_passes("history broadcast", &broadcast(true));
}

#[test]
fn a_recording_that_may_hide_a_violation_has_a_gap() {
    assert_gaps("history register", &rows("0,write,1,1,4 0,read,1,3,5"), &["overlapping-operations"]);
    assert_passes("history register", &rows("0,write,1,1,4 1,read,1,3,5"));

    let instant = |seen| rows(&format!("0,write,1,1,2 0,write,2,5,5 0,read,{seen},5,5"));
    assert_gaps("history register", &instant(1), &["unchecked-order"]);
    assert_passes("history register", &instant(2));

    let log = operation("write", "1", "1") + &operation("read", "nil", "1");
    assert_gaps("history register", log.trim_end(), &["cut-off-line"]);
    assert_gaps("history register", &format!("{log}1 :invoke :read nil\n1 :ko :read 7\n"), &["skipped-lines"]);
    assert_gaps("history register", &format!("{log}1:invoke :read nil\n1:ok :read 7\n"), &["skipped-lines"]);
    assert_passes("history register", &format!("INFO starting\n{log}INFO done\n"));
}

#[test]
fn no_acceptance_hides_a_violation() {
    let stale = operation("write", "1", "1") + &operation("read", "nil", "nil");
    assert_eq!(run("history register --accept unseen-updates", &stale).0, 12);
    let unprepared = r#"{"node":"tm","action":"TMCommit"}"#;
    assert_eq!(run("trace two-phase-commit --no-assumed-steps --accept assumed-step", unprepared).0, 30);
}

const HEADER: &str = r#"{"trace":3,"model":"two-phase-commit","constants":{"participants":2}}
"#;
const VOTES: &str = r#"{"node":"a","action":{"RMPrepare":0}}
{"node":"b","action":{"RMPrepare":1}}
{"node":"tm","action":{"TMRcvPrepared":0}}
{"node":"tm","action":{"TMRcvPrepared":1}}
"#;
const COMMIT: &str = r#"{"node":"tm","action":"TMCommit"}
{"node":"a","action":{"RMRcvCommitMsg":0}}
{"node":"b","action":{"RMRcvCommitMsg":1}}
"#;

#[test]
fn a_commit_without_votes_names_each_assumed_step() {
    let (command, no_votes) = ("trace two-phase-commit", [HEADER, COMMIT].concat());
    assert_gaps(command, &no_votes, &["assumed-step:RMPrepare", "assumed-step:TMRcvPrepared"]);
    assert_gaps(&format!("{command} --accept assumed-step:RMPrepare"), &no_votes, &["assumed-step:TMRcvPrepared"]);

    let votes = [HEADER, VOTES, COMMIT].concat();
    assert_passes(command, &votes);
    assert_passes(&format!("{command} --no-assumed-steps"), &votes);
    assert_gaps(command, &(votes + "shutting down\n"), &["skipped-lines"]);
}

#[test]
fn the_assumption_of_a_monitor_is_a_gap() {
    let event = |action| format!(r#"{{"node":"a","action":"{action}","state":{{"value":1}}}}"#) + "\n";
    assert_gaps("trace replicated-log", &event("Decide"), &["assumption:proposals"]);
    assert_passes("trace replicated-log", &(event("Propose") + &event("Decide")));
}
