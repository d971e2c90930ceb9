//! The file of a failure works in a downloaded report, without its property, and in a program that lacks its model.

use crate::program::expect;
use proofmark_harness::cli;
use proofmark_harness::registry::Registry;
use proofmark_harness::store::Saved;
use proofmark_test_support::assert_contains;
use serde_json::{Value, json};
use std::path::Path;
use std::process::Command;
use std::{env, fs, thread};

/// Returns a counterexample in which two values are chosen.
fn two_values() -> Value {
    let step = |action: Option<&str>, chosen: &[u8]| json!({ "action": action, "kind": null, "state": { "chosen": { "#set": chosen } } });
    json!({
        "schema": 1, "model": "consensus", "bound": "ci", "constants": {}, "mutant": "drop-nothing-chosen",
        "property": "agreement", "kind": "always", "symmetry": false, "loop": null, "explanation": null,
        "steps": [step(None, &[]), step(Some("value 0 is chosen"), &[0]), step(Some("value 1 is chosen"), &[0, 1])],
    })
}

#[test]
fn the_commands_of_a_report_work_in_its_directory() {
    for (command, code) in [
        ("check two-phase-commit --mutant commit-on-majority", 12),
        ("conform two-phase-commit --link refinement --mutant 2pc-heuristic-decision", 30),
        ("conform two-phase-commit --link trace-validation --mutant 2pc-heuristic-decision", 30),
    ] {
        let here = tempfile::tempdir().unwrap();
        // Only the report leaves a machine of CI, and there the store may not even be writable.
        fs::write(here.path().join(".proofmark"), "").unwrap();
        expect(here.path(), &format!("{command} --report report --junit report/junit.xml"), code);

        let report = here.path().join("report");
        let junit = fs::read_to_string(report.join("junit.xml")).unwrap();
        let id = junit.split("proofmark replay ").nth(1).unwrap().lines().next().unwrap();
        let page = fs::read_to_string(report.join("index.html")).unwrap();
        assert_contains(&page, &[&format!("href=\"counterexamples/{id}.json\""), &format!("counterexample-{id}.html")]);

        expect(&report, &format!("replay {id}"), code);
        expect(here.path(), &format!("replay report/counterexamples/{id}.json"), code);
        expect(&report, &format!("pin {id}"), 0);
        let [pinned, uploaded] =
            ["corpus", "counterexamples"].map(|folder| fs::read(report.join(format!("{folder}/{id}.json"))).unwrap());
        assert_eq!(pinned, uploaded);
    }
}

/// Returns two-phase commit with two mutants, of the model and of the code, that name another evidence than they have.
fn with_wrong_evidence() -> Registry {
    let mut model = proofmark_models::two_phase::row();
    model.mutants.retain(|mutant| mutant.name == "commit-on-majority");
    model.mutants[0].expected[0].1 = "a vote is stable";

    let mut system = proofmark_mapping_two_phase_commit::row();
    system.cluster.mutants.retain(|mutant| mutant.name == "2pc-heuristic-decision");
    system.cluster.mutants[0].expected.retain(|(_, evidence)| *evidence == "rm_state");
    system.cluster.mutants[0].expected[0].1 = "tm_state";
    Registry::new().model_entry(model).system_entry(system)
}

#[test]
fn a_report_has_the_files_of_mutants_with_wrong_evidence() {
    // A child process runs the command, since it writes into its working directory.
    if env::var_os("WRONG_EVIDENCE").is_some() {
        let command = "proofmark verify --profile quick --mutant commit-on-majority --mutant 2pc-heuristic-decision";
        let arguments: Vec<_> = command.split(' ').collect();
        assert_eq!(cli::main_with_arguments(with_wrong_evidence(), &arguments), 31.into());
        return;
    }
    let here = tempfile::tempdir().unwrap();
    let mut child = Command::new(env::current_exe().unwrap());
    child.args([thread::current().name().unwrap(), "--exact"]).env("WRONG_EVIDENCE", "1").current_dir(&here);
    let output = child.output().unwrap();
    assert!(output.status.success(), "{output:?}");

    let report = here.path().join(".proofmark/report");
    let page = fs::read_to_string(report.join("index.html")).unwrap();
    let mut mutants = Vec::new();
    for rest in page.split("href=\"counterexamples/").skip(1) {
        let file = format!("counterexamples/{}", rest.split('"').next().unwrap());
        let saved: Saved = serde_json::from_slice(&fs::read(report.join(&file)).unwrap()).unwrap();
        if let Some(mutant) = saved.mutant {
            expect(&report, &format!("replay {file}"), if saved.model == "two-phase-commit" { 12 } else { 30 });
            mutants.push(mutant);
        }
    }
    assert_eq!(mutants, ["commit-on-majority", "2pc-heuristic-decision"]);
}

#[test]
fn a_trace_without_a_property_is_judged_by_the_safety_properties() {
    let here = tempfile::tempdir().unwrap();
    let here = here.path();
    let mut trace = two_values();
    trace["property"] = json!("");
    trace["kind"] = json!("");
    fs::write(here.join("trace.json"), trace.to_string()).unwrap();
    assert_contains(&expect(here, "replay trace.json", 12), &["agreement is violated"]);
    expect(here, "pin trace.json", 0);
    assert_contains(&fs::read_to_string(here.join("corpus/trace.json")).unwrap(), &["\"property\": \"agreement\""]);

    trace["mutant"] = Value::Null;
    fs::write(here.join("disabled.json"), trace.to_string()).unwrap();
    assert_contains(&expect(here, "replay disabled.json", 21), &["no longer allows this trace", "is not enabled"]);

    trace["steps"].as_array_mut().unwrap().pop();
    fs::write(here.join("harmless.json"), trace.to_string()).unwrap();
    assert_contains(&expect(here, "replay harmless.json", 0), &["value 0 is chosen", "no safety property is violated"]);
    assert_contains(&expect(here, "replay harmless.json --format json", 0), &["\"verdict\":\"allowed\""]);
    assert_contains(&expect(here, "pin harmless.json", 2), &["it would test nothing"]);
}

#[test]
fn a_program_without_the_model_shows_the_recorded_steps() {
    let here = tempfile::tempdir().unwrap();
    let here = here.path();
    let mut foreign = two_values();
    foreign["model"] = json!("Election");
    foreign["explanation"] = json!("two leaders\n::error::\u{1b}[31m");
    fs::write(here.join("foreign.json"), foreign.to_string()).unwrap();

    let output = expect(here, "replay foreign.json", 2);
    let parts =
        ["2  value 1 is chosen", "{0} -> {0, 1}", "`agreement` is violated", "two leaders", "not checked again"];
    assert_contains(&output, &parts);
    assert!(!output.contains('\u{1b}') && !output.contains("\n  ::error"), "{output}");

    let output = expect(here, "replay foreign.json --format json", 2);
    let line: Value = serde_json::from_str(output.lines().next().unwrap()).unwrap();
    assert_eq!(line["verdict"], "unchecked");
    assert_eq!(line["steps"], foreign["steps"]);

    assert_contains(&expect(here, "pin foreign.json", 2), &["no model is named `Election`"]);
    assert_contains(&expect(here, "explore --at foreign.json --export .", 0), &["not checked again"]);
    assert_contains(&fs::read_to_string(here.join("foreign.html")).unwrap(), &["\"verdict\":\"unchecked\""]);

    assert_contains(
        &expect(here, "explore --at foreign.json --listen 127.0.0.1:0", 2),
        &["no model is named `Election`"],
    );

    // The page is named after the file, and its download after the format.
    fs::copy(here.join("foreign.json"), here.join("other.itf.json")).unwrap();
    expect(here, "explore --at other.itf.json --export .", 0);
    assert_contains(&fs::read_to_string(here.join("other.itf.html")).unwrap(), &["\"name\":\"other.json\""]);

    // A damaged file has no steps to show.
    for (field, value) in [("steps", json!([])), ("loop", json!(u64::MAX))] {
        let mut damaged = foreign.clone();
        damaged[field] = value;
        fs::write(here.join("damaged.json"), damaged.to_string()).unwrap();
        assert!(expect(here, "replay damaged.json", 2).starts_with("error: "));
    }
}

#[test]
fn the_failures_of_other_tests_are_shown_and_those_of_nodes_are_pinned() {
    let here = tempfile::tempdir().unwrap();
    let here = here.path();
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    fs::copy(root.join("tests/data/crash-point-pins/d6af6282/unsynced-rename.json"), here.join("crash.json")).unwrap();
    fs::copy(root.join("tests/data/node-pins/bc0cc689/older-log.json"), here.join("nodes.json")).unwrap();

    assert_contains(&expect(here, "replay crash.json", 2), &["initially", "not checked again", "of crash points"]);
    let output = expect(here, "replay nodes.json", 2);
    assert_contains(&output, &["Deliver", "`no lost decision` is violated", "only its test can repeat"]);
    assert!(!output.contains("nothing changes"), "{output}");

    assert_contains(&expect(here, "pin nodes.json", 0), &["add it to its test"]);
    assert_contains(&expect(here, "pin crash.json --format json", 0), &["\"needs_test\":true"]);
    assert_eq!(fs::read(here.join("corpus/nodes.json")).unwrap(), fs::read(here.join("nodes.json")).unwrap());
    assert_contains(
        &expect(here, "verify consensus --profile quick", 0),
        &["nodes.json: not run", "crash.json: not run", "2 pinned counterexamples, 2 not run"],
    );
}

#[test]
fn the_default_report_loses_only_those_earlier_failures_that_the_store_has() {
    let here = tempfile::tempdir().unwrap();
    let store = here.path().join(".proofmark/counterexamples");
    let report = here.path().join(".proofmark/report/counterexamples");
    for directory in [&store, &report] {
        fs::create_dir_all(directory).unwrap();
        for name in ["copied.json", "edited.json"] {
            fs::write(directory.join(name), two_values().to_string()).unwrap();
        }
    }
    for name in ["edited.json", "own.json"] {
        fs::write(report.join(name), "{}").unwrap();
    }

    expect(here.path(), "verify consensus --profile quick", 0);
    assert!(store.join("copied.json").exists() && !report.join("copied.json").exists());
    assert!(report.join("edited.json").exists() && report.join("own.json").exists());
}
