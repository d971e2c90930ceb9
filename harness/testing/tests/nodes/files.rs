//! The page, the saved file and the output of a failure, and the environment variables.

use super::backup::{Bug, Disk, Node, log};
use super::violates;
use proofmark_base::output::{END, START};
use proofmark_engine::internal::page::{MARKUP, keep_for_browser};
use proofmark_test_support::reports::{file_in, line_of, printed, this_test};
use proofmark_testing::nodes::{Network, Nodes};
use serde_json::{Value, json};
use std::{env, fs};

#[test]
fn a_page_of_nodes_for_the_browser() {
    let test = log(Some(Bug::TakesOlderLog)).describe(|node| format!("{:?} {MARKUP}", node.log));
    let report = violates(test, "no lost decision");
    keep_for_browser(&report, env!("CARGO_TARGET_TMPDIR"), "nodes");

    let page = page_of(&report);
    assert_eq!(page["rule"], report.lines().next().unwrap());
    assert_eq!(page["lanes"], json!(["node 0", "node 1", "node 2"]));

    // Each message is sent once, before it arrives.
    let mut in_flight = Vec::new();
    for step in page["steps"].as_array().unwrap() {
        for message in step["scene"]["received"].as_array().unwrap() {
            assert_eq!(step["scene"]["process"], message["to"]);
            in_flight.remove(in_flight.iter().position(|sent| *sent == message).unwrap());
        }
        in_flight.extend(step["scene"]["sent"].as_array().unwrap());
    }
    assert!(in_flight.is_empty(), "{in_flight:?}");
    assert!(page["steps"].as_array().unwrap().last().unwrap()["mark"].as_str().unwrap().starts_with("has decided"));
}

#[test]
fn a_page_shows_crashes_and_the_source_of_a_rule() {
    let test = log(None).invariant("first life", |nodes| nodes.iter().flatten().all(|node| node.start.restarts == 0));
    let page = page_of(&violates(test, "first life"));
    let faults: Vec<_> =
        page["steps"].as_array().unwrap().iter().filter_map(|it| it["scene"]["fault"].as_str()).collect();
    assert_eq!(faults, ["crash", "restart"]);
    assert!(page["source"].as_str().unwrap().contains("node.start.restarts == 0"), "{page}");
}

#[test]
fn a_page_omits_the_parts_of_long_messages_that_tell_nothing() {
    #[derive(Clone, Debug)]
    #[expect(dead_code, reason = "only `Debug` reads the fields")]
    struct Envelope {
        from: usize,
        to: usize,
        context: Vec<u8>,
        snapshot: Option<u64>,
        payload: Result<&'static str, ()>,
    }

    let letter = Envelope { from: 0, to: 1, context: Vec::new(), snapshot: None, payload: Ok("a greeting") };
    let test = Nodes::new(
        Network::Reliable,
        move |start, ()| (if start.id == 0 { vec![(1, letter.clone())] } else { Vec::new() }, false),
        |(outbox, _)| std::mem::take(outbox),
        |(_, has_mail), _, _| *has_mail = true,
    );
    let report = violates(test.invariant("no mail", |nodes| nodes.iter().flatten().all(|node| !node.1)), "no mail");
    assert!(report.contains("snapshot: None"), "{report}");
    assert_eq!(page_of(&report)["steps"][1]["action"], "node 1 receives from 0: Ok(a greeting)");
}

#[test]
fn the_page_of_an_endless_recovery_is_short() {
    let page = page_of(&violates(log(Some(Bug::SkipsFirstBackup)), "catching up"));
    let steps = page["steps"].as_array().unwrap();
    assert!(
        steps.len() < 30 && steps.iter().any(|step| step["action"].as_str().unwrap().ends_with("more events)")),
        "{page}"
    );
}

#[test]
fn the_saved_file_has_the_lines_of_the_report() {
    let report = violates(log(Some(Bug::TakesOlderLog)), "no lost decision");
    let saved: Value = serde_json::from_str(&fs::read_to_string(file_in(&report)).unwrap()).unwrap();
    for (number, step) in saved["steps"].as_array().unwrap().iter().enumerate().skip(1) {
        let event = step["action"].as_str().unwrap().split(" => ").next().unwrap();
        assert!(report.contains(&format!(" {number}  {event}\n")), "{event}\n{report}");
    }
}

#[test]
fn the_variables_select_the_runs_and_the_output_of_the_failure_comes_last() {
    if let Ok(version) = env::var(INNER) {
        printing(if version == "broken" { Some(Bug::TakesOlderLog) } else { None }).steps(25_000).assert_ok();
        return;
    }

    let found = run_inner("broken", ("PROOFMARK_SEED", "5"));
    let report = violates(printing(Some(Bug::TakesOlderLog)).steps(25_000).seed(5), "no lost decision");
    assert_eq!(file_in(&found), file_in(&report));
    let (_, rest) = found.split_once(START).unwrap();
    let (output, rest) = rest.split_once(END).unwrap();
    assert!(output.contains(STEP) && output.lines().count() < 30 && !rest.contains(STEP), "{output}{rest}");

    let file = file_in(&found);
    let repeated = run_inner("broken", ("PROOFMARK_PIN", &file));
    assert!(repeated.contains(&format!("pinned in: {file}")) && repeated.contains(output), "{repeated}");
    assert!(run_inner("mended", ("PROOFMARK_PIN", &file)).contains("note: the test ran only PROOFMARK_PIN"));
    let directory = tempfile::tempdir().unwrap();
    let changed = directory.path().join("pin.json");
    for (old, new, note) in [
        (r#""test": ""#, r#""test": "other::"#, "belongs to the test other::"),
        (r#"is_flaky": false"#, r#"is_flaky": true"#, "its flaky failure did not recur"),
    ] {
        fs::write(&changed, fs::read_to_string(&file).unwrap().replace(old, new)).unwrap();
        let output = run_inner("mended", ("PROOFMARK_PIN", changed.to_str().unwrap()));
        assert!(output.contains(note) && !output.contains("ran only"), "{output}");
    }
    assert!(run_inner("mended", ("PROOFMARK_TIME_LIMIT", "0.001ms")).contains("it reached its `time_limit`"));
    assert!(run_inner("mended", ("PROOFMARK_SEED", "x")).contains("PROOFMARK_SEED is `x`"));
}

fn printing(bug: Option<Bug>) -> Nodes<Node, Disk> {
    log(bug).invariant("prints", |_| {
        println!("{STEP}");
        true
    })
}

/// Runs the current test again with a variable, and returns all that it prints.
fn run_inner(version: &str, (name, value): (&str, &str)) -> String {
    printed(this_test().env(INNER, version).env(name, value))
}

/// Returns the data of the page that a report names.
pub(crate) fn page_of(report: &str) -> Value {
    let page = fs::read_to_string(line_of(report, "page: ")).unwrap();
    let (_, data) = page.split_once(r#"id="failure">"#).unwrap();
    serde_json::from_str(data.split_once("</script>").unwrap().0).unwrap()
}

const INNER: &str = "PROOFMARK_INNER_TEST";
const STEP: &str = "a node has taken a step";
