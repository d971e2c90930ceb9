//! Drivers in a registry, through the whole command line. Each command runs in a child process, with a directory of its
//! own.

use crate::child;
use proofmark_harness::corpus::{self, PinnedResult};
use proofmark_harness::explore::ExplorerState;
use proofmark_harness::explore::view::{AskedRun, StartView};
use proofmark_harness::registry::Registry;
use proofmark_harness::replay;
use proofmark_harness::store::Store;
use proofmark_harness::testing::{drive, driver::Driver};
use proofmark_test_support::assert_contains;
use serde_json::{Value, json};
use stateright::{Model, Property};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;
use std::{fs, thread};

/// Counts up to `limit`, and claims to stay below `claim`.
struct Counter {
    limit: u64,
    claim: u64,
}

#[derive(Clone, Debug, PartialEq)]
enum Action {
    Add,
    Reset,
}

impl Model for Counter {
    type State = u64;
    type Action = Action;

    fn init_states(&self) -> Vec<u64> {
        vec![0]
    }

    fn actions(&self, _: &u64, actions: &mut Vec<Action>) {
        actions.extend([Action::Add, Action::Reset]);
    }

    fn next_state(&self, &count: &u64, action: Action) -> Option<u64> {
        match action {
            Action::Add if count == self.limit => None,
            Action::Add => Some(count + 1),
            Action::Reset => Some(0),
        }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("small", |model, count| *count < model.claim)]
    }
}

const SMALL: Counter = Counter { limit: 3, claim: 4 };
const INFINITE: Counter = Counter { limit: u64::MAX, claim: u64::MAX };

/// Drives a counter that is reset by this function.
fn counter(model: Counter, reset: fn(u64) -> u64) -> Driver<Counter, u64> {
    drive!(model)
        .create(|_| Ok(0))
        .perform(move |count, action, step| {
            let before = *count;
            *count = if *action == Action::Add { before + 1 } else { reset(before) };
            step.returns(before, |model| *model.before)
        })
        .agree(|count, model| model.equals("count", *count, |state| *state))
        .max_transitions(100)
        .walk_steps(100)
}

fn broken() -> Driver<Counter, u64> {
    counter(SMALL, |count| count / 2)
}

fn hang(_: u64) -> u64 {
    loop {
        thread::park();
    }
}

/// Returns the drivers of one version of a program.
fn registry(version: &str) -> Registry {
    let registry = Registry::new();
    match version {
        "broken" => registry.driver("counter", "A counter", broken),
        "fixed" => registry.driver("counter", "A counter", || counter(SMALL, |_| 0)),
        "smaller" => registry.driver("counter", "A counter", || counter(Counter { limit: 1, ..SMALL }, |_| 0)),
        "excluded" => registry.driver("counter", "A counter", || broken().exclude(|action| *action == Action::Reset)),
        "unseen" => registry
            .driver("counter", "A counter", || counter(SMALL, |_| 0).internal(|action| *action == Action::Reset)),
        _ => registry
            .driver("panics", "", || counter(SMALL, |_| 0).exclude(|_| panic!("no selection")))
            .driver("sound", "A counter", || counter(SMALL, |_| 0))
            .driver("broken", "", broken)
            .driver("hangs", "", || counter(SMALL, hang).step_timeout(Duration::from_millis(200)))
            .driver("wrong", "", || counter(Counter { claim: 2, ..SMALL }, |_| 0))
            .driver("idle", "", || counter(SMALL, |_| 0).exclude(|_| true))
            .driver("large", "", || counter(INFINITE, |_| 0))
            .driver("sample", "", || counter(INFINITE, |_| 0).sample(100).accept(["unused-option:walk_steps"]))
            .driver("endless", "", || counter(SMALL, |_| 0).walk_steps(u64::MAX)),
    }
}

/// The directory of a test.
struct Project(tempfile::TempDir);

impl Project {
    /// Returns a new directory. In a child process, it runs the command instead, and does not return.
    fn new() -> Self {
        if let Some((version, command)) = child::command() {
            if command == "test" {
                broken().assert_ok();
            }
            child::serve(registry(&version), &command);
        }
        Self(tempfile::tempdir().unwrap())
    }

    /// Runs a command that must end with this code, and returns both its outputs.
    #[track_caller]
    fn run(&self, version: &str, command: &str, code: i32) -> String {
        child::run(self.0.path(), version, command, code)
    }

    /// Returns the last line of JSON that a command prints.
    #[track_caller]
    fn json(&self, version: &str, command: &str, code: i32) -> Value {
        let text = self.run(version, &format!("{command} --format json"), code);
        serde_json::from_str(text.lines().rfind(|line| line.starts_with('{')).unwrap()).unwrap()
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.0.path().join(file)).unwrap()
    }

    fn store(&self) -> Store {
        Store::within(self.0.path())
    }
}

#[test]
fn the_command_line_accepts_the_gaps_of_a_driver() {
    let project = Project::new();
    for command in ["conform counter", "verify"] {
        assert_contains(&project.run("unseen", command, 21), &["unseen-internal:Reset"]);
        assert_contains(&project.run("unseen", &format!("{command} --accept unseen-internal:Reset"), 0), &["accepted"]);
    }
}

#[test]
fn every_format_has_the_coverage_the_reservations_and_the_reason() {
    let results: [(_, _, &[_]); 6] = [
        ("sound", 0, &["7 of 7 transitions"]),
        ("sample", 0, &["this is a sample", "own properties was cut short"]),
        ("large", 20, &["so it got only random walks", "the model has at least"]),
        ("idle", 21, &["0 of 7 transitions", "action was requested", "excluded: 7 transitions"]),
        ("broken", 30, &["of 7 transitions", "disagrees with the model after Reset", "code:  1", "broken-"]),
        ("wrong", 12, &["small", "so the code was not run", "wrong-"]),
    ];
    for (name, code, parts) in results {
        let project = Project::new();
        assert_contains(&project.run("all", &format!("conform {name}"), code), parts);

        let output = project.run("all", &format!("verify {name} --junit results.xml --report . --github"), code);
        for file in ["results.xml", "index.html", "summary.md"] {
            assert_contains(&project.read(file), parts);
        }
        assert_eq!(output.contains("ok: all properties hold"), name == "sound", "{output}");
        let annotations: String = output.lines().filter(|line| line.starts_with("::error")).collect();
        if code == 0 {
            assert_eq!(annotations, "");
        } else {
            assert_contains(&annotations, &[parts, &[".rs,line="]].concat());
        }
    }
}

#[test]
fn json_has_the_fields_of_a_link_and_those_of_the_driver() {
    let project = Project::new();
    let sound = project.json("fixed", "conform --all --link model-driven-tests --seed 5 --threads 1 --exact", 0);
    assert_eq!([&sound["system"], &sound["link"], &sound["verdict"]], ["counter", "L3", "ok"]);
    assert_eq!(["taken", "transitions", "seed"].map(|field| &sound["driver"][field]), [7, 7, 5]);

    let idle = &project.json("all", "conform idle", 21)["driver"];
    assert_contains(&idle["reason"].to_string(), &["no action was requested"]);
    assert_contains(&idle["reservations"].to_string(), &["excluded: 7 transitions"]);
}

#[test]
fn the_model_has_the_name_of_its_driver() {
    let project = Project::new();
    assert_contains(&project.run("fixed", "list", 0), &["counter (driver)  A counter"]);
    assert_eq!(project.json("fixed", "list", 0)["links"], json!(["L3"]));
    assert_eq!(project.json("broken", "check counter", 0)["distinct"], 4);
    project.run("broken", "explore counter --export .", 0);

    project.run("all", "conform wrong", 12);
    project.run("all", &format!("replay {}", project.store().ids()[0]), 12);
}

#[test]
fn options_without_effect_are_refused_before_anything_runs() {
    let project = Project::new();
    for option in [
        "--link refinement",
        "--set a=1",
        "--mutant m",
        "--record r --seed 1",
        "--guided",
        "--seeds 200",
        "--duration 1s",
    ] {
        for selection in ["counter", "--all"] {
            let output = project.run("broken", &format!("conform {selection} {option}"), 2);
            assert_contains(&output, &[option.split(' ').next().unwrap()]);
        }
    }
    assert!(project.store().ids().is_empty());
}

#[test]
fn a_panic_a_hang_and_a_time_limit_end_with_a_result() {
    let project = Project::new();
    let output = project.run("all", "conform panics sound", 70);
    assert_contains(&output, &["while running panics", "no selection", "7 of 7 transitions"]);
    assert_contains(&project.run("all", "conform hangs", 30), &["the code hangs"]);
    for command in ["conform", "verify"] {
        assert_contains(&project.run("all", &format!("{command} endless --timeout 50ms"), 20), &["time limit reached"]);
    }
}

#[test]
fn a_failure_of_crash_points_needs_its_test_even_if_the_program_has_the_driver() {
    let project = Project::new();
    project.run("broken", "conform counter", 30);
    let id = &project.store().ids()[0];
    let file = project.store().path(id);
    let mut saved: serde_json::Value = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
    saved["explanation"] = "after a crash, `count` disagrees with the model once `reopen` has returned".into();
    fs::write(&file, saved.to_string()).unwrap();

    let output = project.run("fixed", &format!("replay {id}"), 2);
    assert_contains(&output, &["3  Reset", "not checked again", "a failure of crash points"]);
    assert_contains(&project.run("fixed", &format!("pin {id}"), 0), &["add it to its test"]);
    assert_contains(&project.run("fixed", "verify", 0), &["1 pinned counterexample, 1 not run"]);
    assert!(corpus::judge(&registry("fixed"), &file).is_err());
}

#[test]
fn a_failure_of_a_command_or_of_a_test_is_replayed_on_the_code() {
    for (command, code) in [("conform counter", 30), ("test", 101)] {
        let project = Project::new();
        project.run("broken", command, code);
        let id = &project.store().ids()[0];
        project.run("broken", &format!("pin {id}"), 0);

        for (version, code, verdict) in [
            ("broken", 30, "reproduced"),
            ("fixed", 0, "harmless"),
            ("smaller", 21, "changed"),
            ("excluded", 21, "changed"),
        ] {
            assert_eq!(project.json(version, &format!("replay {id}"), code)["verdict"], verdict);
            assert_eq!(project.json(version, "verify", code)["pinned"].is_string(), code != 0);
        }
        assert_eq!(project.json("smaller", &format!("replay {id} --accept partial-pin"), 0)["verdict"], "harmless");
        let judge = |version| corpus::judge(&registry(version), &project.store().path(id));
        assert!(matches!(judge("broken"), Ok(PinnedResult::Fails { .. })));
        assert!(matches!(judge("fixed"), Ok(PinnedResult::Holds)));
        assert!(judge("excluded").is_err());

        let error = if command == "test" { "several drivers have the model `Counter`" } else { "no driver is named" };
        assert_contains(&project.run("all", &format!("replay {id}"), 2), &[error, "3  Reset", "not checked again"]);
    }
}

#[test]
fn the_explorer_shows_a_failure_as_a_run_and_as_a_path() {
    let project = Project::new();
    project.run("broken", "conform counter --report . --itf .", 30);
    let id = &project.store().ids()[0];
    project.run("broken", &format!("replay {id}.itf.json"), 30);
    project.run("broken", &format!("explore --at {id} --export ."), 0);
    assert_eq!(project.read(&format!("{id}.html")), project.read(&format!("counterexample-{id}.html")));

    // The report and its page have the stored file.
    let file = project.read(&format!("counterexamples/{id}.json"));
    assert_eq!(file, fs::read_to_string(project.store().path(id)).unwrap());
    assert_contains(&project.read("index.html"), &[&format!("href=\"counterexamples/{id}.json\"")]);
    assert_contains(&project.read(&format!("{id}.html")), &[&json!(file).to_string().replace('<', "\\u003c")]);

    let registry = Arc::new(registry("broken"));
    let (saved, _) = replay::load(&registry, &project.store().path(id)).unwrap();
    let explorer = ExplorerState::new(registry, project.store(), "program".to_owned(), StartView::of(&saved));
    let run = explorer.run(&AskedRun::Counterexample { id: id.clone() }, &AtomicBool::new(false)).unwrap();
    let events: Vec<_> = run.events.iter().map(|event| &event.event).collect();
    assert_eq!(events, ["Add", "Add", "Reset"]);
    assert_eq!(run.diverges_at, Some(2));
    let last = &run.events[2].instances[0];
    assert_eq!(last.code.keys().collect::<Vec<_>>(), ["result"]);
    assert_eq!(last.allowed[0].differs[0].words, "count is 1 and should be 0");

    let path = explorer.counterexample(id).unwrap().path;
    assert_eq!(path.steps.len(), 3);
    assert!(path.changed.is_none());
}
