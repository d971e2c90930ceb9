//! The page of each failure, the command that repeats it, and the environment variables.

use crate::driver;
use crate::log::Log;
use crate::machine::Machine;
use crate::report::{fails, reports};
use proofmark_base::output::{END, START};
use proofmark_engine::internal::page::{MARKUP, keep_for_browser};
use proofmark_testing::crash_points::Reopen;
use proofmark_testing::{Config, drive};
use serde_json::Value;
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::process::Command;
use std::time::Duration;
use std::{env, io};

/// Returns a note that is written once.
fn model() -> Machine<String, Save> {
    let actions = |text: &String| if text.is_empty() { vec![Save(MARKUP)] } else { Vec::new() };
    Machine::new(actions, |_, Save(text)| Some(text.to_owned()))
        .always("short", |_, text| text.is_empty() || env::var_os(WRONG_MODEL).is_none())
}

#[derive(Clone, Debug, PartialEq)]
struct Save(&'static str);

/// The syncs that the code of a note makes.
#[derive(Clone, Copy)]
struct Syncs {
    file: bool,
    directory: bool,
}

fn save(text: &str, syncs: Syncs) -> io::Result<()> {
    println!("the code saves");
    let mut file = File::create("/draft")?;
    file.write_all(text.as_bytes())?;
    if syncs.file {
        file.sync_all()?;
    }
    fs::rename("/draft", "/note")?;
    if syncs.directory {
        File::open("/")?.sync_all()?;
    }
    Ok(())
}

fn load() -> io::Result<String> {
    println!("the code loads");
    match fs::read("/note") {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(String::new()),
        bytes => Ok(String::from_utf8_lossy(&bytes?).into_owned()),
    }
}

fn note(syncs: Syncs) -> proofmark_testing::crash_points::CrashTest<Machine<String, Save>, String> {
    drive!(model(), Config::new().name("Note"))
        .create(|_| Ok(String::new()))
        .perform(move |note, Save(text), _| {
            save(text, syncs)?;
            if env::var_os(FORGETS).is_none() {
                (*text).clone_into(note);
            }
            Ok(())
        })
        .agree(|note, model| model.equals("text", note.clone(), String::clone))
        .walk_steps(0)
        .reopen(|| Ok(load()?))
        .without(crate::BEYOND_TORN_WRITES)
        .states_per_point(4)
}

#[test]
fn a_page_for_the_browser_has_the_loss_the_values_and_the_advice() {
    let report = fails(note(Syncs { file: true, directory: false }), &["\npage: ", "\nrepeat: ", "\nsaved as: "]);
    keep_for_browser(&report, env!("CARGO_TARGET_TMPDIR"), "crash-points");

    let page = fs::read_to_string(values(&report, "page: ")[0]).unwrap();
    for part in ["rename /draft to /note", r#""mark":"lost""#, "The power fails", r#""name":"text""#, "A sync of / "] {
        assert!(page.contains(part), "the page lacks `{part}`");
    }
    assert!(page.contains("onerror=alert(1)") && !page.contains(MARKUP));
}

/// The tests below run this one in a child process, with bugs or with variables.
#[test]
fn as_a_user_would() {
    let has_syncs = env::var_os(PLANT).is_none();
    let coverage = note(Syncs { file: has_syncs, directory: has_syncs }).assert_ok();
    // The pin of a model runs no code.
    assert!(coverage.states > 0 || coverage.reservations == ["only PROOFMARK_PIN was run"]);
}

#[test]
fn each_failure_in_the_same_actions_has_its_own_page_and_command() {
    let report = in_child(&[(PLANT, "1")]).unwrap_err();
    let causes = values(&report, "To accept it, add ");
    let pages = values(&report, "page: ");
    let files = values(&report, "saved as: ");
    assert!(causes.len() > 1 && pages.len() == causes.len() && pages[0] != pages[1], "{report}");

    for ((cause, file), command) in causes.iter().zip(files).zip(values(&report, "repeat: ")) {
        assert!(command.starts_with("PROOFMARK_PIN=") && command.contains(file), "{command}");
        assert!(command.ends_with("--exact repeating::as_a_user_would"), "{command}");
        let repeated = in_child(&[(PLANT, "1"), ("PROOFMARK_PIN", file)]).unwrap_err();
        assert_eq!(values(&repeated, "To accept it, add "), [*cause], "{repeated}");

        let fixed = in_child(&[("PROOFMARK_PIN", file)]).unwrap();
        assert!(fixed.contains("note: the test ran only PROOFMARK_PIN"), "{fixed}");
    }
}

#[test]
fn the_output_of_the_first_failure_is_marked_and_comes_last() {
    let report = in_child(&[(PLANT, "1"), ("PROOFMARK_SEED", "5")]).unwrap_err();
    let (marked, rest) = report.split_once(START).unwrap().1.split_once(END).unwrap();
    let lines: Vec<_> = marked.trim().lines().map(|line| line.split([';', ',']).next().unwrap()).collect();
    assert_eq!(lines, ["the code saves", "---- the crash point", "---- the restart ----", "the code loads"]);
    assert!(!rest.contains("the code saves") && !rest.contains("the code loads"), "{rest}");
    assert!(values(&report, "repeat: ")[0].contains(" PROOFMARK_SEED=5 "), "{report}");
}

#[test]
fn a_wrong_variable_is_named_and_the_pin_of_another_model_is_not_used() {
    assert!(in_child(&[("PROOFMARK_TIME_LIMIT", "5")]).unwrap_err().contains("PROOFMARK_TIME_LIMIT is `5`"));
    assert!(in_child(&[("PROOFMARK_TIME_LIMIT", "0.000001ms")]).unwrap_err().contains("`time_limit`"));

    let other = fails(crate::with_bug(crate::log::Bug::NoSync), &[]);
    let output = in_child(&[("PROOFMARK_PIN", values(&other, "saved as: ")[0])]).unwrap();
    assert!(output.contains("is not used, so the whole check runs"), "{output}");
}

#[test]
fn a_failure_without_faults_has_marked_output_and_a_command_that_repeats_it() {
    for bug in [FORGETS, WRONG_MODEL] {
        let report = in_child(&[(bug, "1")]).unwrap_err();
        assert_eq!(report.matches(START).count(), usize::from(bug == FORGETS), "{report}");

        let file = values(&report, "saved as: ")[0];
        assert_eq!(values(&in_child(&[(bug, "1"), ("PROOFMARK_PIN", file)]).unwrap_err(), "pinned in: "), [file]);
        assert!(in_child(&[("PROOFMARK_PIN", file)]).unwrap().contains("ran only PROOFMARK_PIN"));
    }
}

#[test]
fn a_pin_that_is_flaky_or_ends_early_does_not_end_the_test() {
    let report = in_child(&[(PLANT, "1")]).unwrap_err();
    let saved: Value = serde_json::from_slice(&fs::read(values(&report, "saved as: ")[0]).unwrap()).unwrap();
    let mut flaky = saved.clone();
    flaky["run"]["is_flaky"] = true.into();
    let mut longer = saved.clone();
    longer["steps"].as_array_mut().unwrap().push(saved["steps"][1].clone());

    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("pin.json");
    for (pin, note) in [(flaky, "did not recur"), (longer, "the model now disables step 2")] {
        fs::write(&file, pin.to_string()).unwrap();
        let output = in_child(&[("PROOFMARK_PIN", file.to_str().unwrap())]).unwrap();
        assert!(output.contains(note) && !output.contains("ran only"), "{output}");
    }
}

#[test]
fn the_settings_of_the_driver_may_follow_reopen() {
    let faulty = || note(Syncs { file: false, directory: true });
    let report = fails(faulty().seed(3), &["diverges"]);
    let pinned = reports(faulty().pin_file(values(&report, "saved as: ")[0]), &["diverges"]);
    assert_eq!(pinned.lines().next(), report.lines().next());

    let correct = driver(None).reopen(|| Ok(Log::open(None)?));
    fails(correct.time_limit(Duration::ZERO), &["is incomplete", "`time_limit`"]);
}

/// Runs `as_a_user_would` with these variables, and returns its output as an error if it fails.
fn in_child(variables: &[(&str, &str)]) -> Result<String, String> {
    let mut test = Command::new(env::current_exe().unwrap());
    test.args(["--exact", "repeating::as_a_user_would"]).env_clear().envs(variables.iter().copied());
    let output = test.output().unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    if output.status.success() { Ok(printed) } else { Err(printed) }
}

/// Returns the rest of each line that has this start.
fn values<'a>(report: &'a str, start: &str) -> Vec<&'a str> {
    report.lines().filter_map(|line| line.strip_prefix(start)).collect()
}

const PLANT: &str = "PLANT_A_BUG";
const FORGETS: &str = "PLANT_A_BUG_WITHOUT_FAULTS";
const WRONG_MODEL: &str = "PLANT_A_BUG_IN_THE_MODEL";
