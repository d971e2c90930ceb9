//! What users of a released version wrote and stored still works: see the README in this directory.

mod command_line;
mod corrections;
mod explorer;
mod http;
mod json;
mod program;
mod restored;
#[cfg(unix)]
mod store;

use crate::project::{self, copy};
use command_line::CommandLine;
use corrections::Outcome;
use program::{path_of, run_json, search_path};
use proofmark_harness::corpus::{self, PinnedResult};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Commands that are run one after the other in the same directory.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Session {
    /// `proofmark`, or a program of the release's crate.
    program: String,
    /// The release's program that a fault test starts as its nodes and clients. It is put on the `PATH`.
    #[serde(skip_serializing_if = "Option::is_none")]
    under_test: Option<String>,
    /// Whether a fault test has faults of disks or clocks, which need Linux on x86-64.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    needs_ptrace: bool,
    commands: Vec<Invocation>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Invocation {
    arguments: Vec<String>,
    /// The exit code; absent until it is recorded.
    code: Option<i32>,
    /// Each line that was printed, as JSON.
    #[serde(default)]
    printed: Vec<Value>,
}

#[test]
fn the_tests_of_each_crate_still_pass() {
    // A client without tests of its own runs only against the stored data.
    let stores = parts("store").into_iter().filter(|store| store.join("tests").exists());
    for directory in ["program", "sim", "guide"].into_iter().flat_map(parts).chain(stores) {
        project::test(&directory);
    }
}

#[test]
fn programs_still_build_and_behave_as_before() {
    let mut differences = Vec::new();
    for release in releases() {
        for file in files(&release.join("sessions"), "json") {
            differences.extend(repeat(&release, &file));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n\n"));
}

/// Sessions compare verdicts and broken rules, so each plan or counterexample that showed a bug must still show it.
#[test]
fn a_session_runs_each_plan_and_counterexample() {
    for release in releases() {
        let commands = commands_of(&release);
        for file in files(&release.join("files"), "json") {
            let is_run = commands.iter().any(|(_, command)| command.split(' ').any(|word| file.ends_with(word)));
            assert!(is_run, "no session runs {}", file.display());
        }
    }
}

#[test]
fn each_correction_belongs_to_one_frozen_result() {
    let mut results = Vec::new();
    for release in releases() {
        results.extend(commands_of(&release).into_iter().map(|(file, command)| (file, Some(command))));
    }
    for directory in parts("files/corpus") {
        results.extend(files(&directory, "json").into_iter().map(|file| (file, None)));
    }

    for correction in corrections::all() {
        let before = results.len();
        results.retain(|(file, command)| !correction.applies_to(file, command.as_deref()));
        let entry = format!("{} {}", correction.file, correction.command.unwrap_or_default());
        assert_eq!(before - results.len(), 1, "{entry} must match one result, which no other correction matches");
    }
}

#[test]
fn pinned_counterexamples_still_hold() {
    let outcome = |verdict: &str| Outcome { code: None, printed: serde_json::json!({ "verdict": verdict }) };
    for directory in parts("files/corpus") {
        let pinned = files(&directory, "json");
        assert!(!pinned.is_empty(), "{}: nothing is pinned", directory.display());
        for file in pinned {
            let judged = corpus::judge(&proofmark::registry(), &file).unwrap_or_else(|error| panic!("{error}"));
            let verdict = match judged {
                PinnedResult::Holds => "holds",
                PinnedResult::Blind(_) => "harmless",
                PinnedResult::Fails { .. } => "fails",
            };
            let compared = corrections::compare(&file, None, &outcome("holds"), &outcome(verdict));
            assert_eq!(compared, Ok(()), "{}: {judged:?}", file.display());
        }
    }
}

#[test]
fn links_to_the_explorer_still_open() {
    for file in parts("links.json") {
        explorer::follow(&read(&file));
    }
}

#[test]
fn the_command_line_has_all_that_it_had() {
    let here = tempfile::tempdir().unwrap();
    let today = CommandLine::of(&path_of("proofmark"), here.path());
    for file in recorded("command-line.json", &today) {
        let old: CommandLine = read(&file);
        assert!(old.exit_codes.len() > 10 && old.commands.len() > 10, "{old:?}");
        assert_eq!(old.lost(&today), Vec::<String>::new(), "removed since {}", file.display());
    }
}

#[test]
fn the_http_api_has_all_that_it_had() {
    let today: Value = serde_json::from_str(&proofmark_harness::explore::server::document()).unwrap();
    for file in recorded("http.json", &today) {
        assert_eq!(http::lost(&read(&file), &today), Vec::<String>::new(), "removed since {}", file.display());
    }
}

/// Runs the commands of a session again, and returns the differences in exit codes and JSON.
fn repeat(release: &Path, file: &Path) -> Vec<String> {
    let mut session: Session = read(file);
    if (session.under_test.is_some() && !cfg!(unix)) || (session.needs_ptrace && !proofmark_test_support::has_ptrace())
    {
        proofmark_test_support::skip(&format!("{} has faults that this platform lacks", file.display()));
        return Vec::new();
    }

    let here = tempfile::tempdir().unwrap();
    let stored = release.join("files");
    let names_a_file = |command: &Invocation| command.arguments.iter().any(|argument| stored.join(argument).is_file());
    if session.program == "proofmark" || session.commands.iter().any(names_a_file) {
        copy(&stored, here.path());
    }

    let mut differences = Vec::new();
    let mut is_new = false;
    for Invocation { arguments, code, printed } in &mut session.commands {
        let mut command = Command::new(path_of(&session.program));
        command.args(arguments.iter()).current_dir(&here);
        if let Some(name) = &session.under_test {
            command.env("PATH", search_path(name));
        }
        let (today, lines) = run_json(&mut command);
        if code.is_none() && is_recording(release) {
            (*code, *printed, is_new) = (Some(today), lines, true);
            continue;
        }

        let words = arguments.join(" ");
        let frozen = Outcome { code: *code, printed: printed.clone().into() };
        let today = Outcome { code: Some(today), printed: lines.into() };
        if let Err(difference) = corrections::compare(file, Some(&words), &frozen, &today) {
            differences.push(format!("{}: {} {words}: {difference}", file.display(), session.program));
        }
    }
    if is_new {
        write(file, &session);
    }
    differences
}

/// Returns the commands of a release: the file of the session, and the arguments with spaces between them.
fn commands_of(release: &Path) -> Vec<(PathBuf, String)> {
    let mut commands = Vec::new();
    for file in files(&release.join("sessions"), "json") {
        let session: Session = read(&file);
        commands.extend(session.commands.iter().map(|command| (file.clone(), command.arguments.join(" "))));
    }
    commands
}

fn directory() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released")
}

/// The directories of releases, each named after its commit.
pub(crate) fn releases() -> Vec<PathBuf> {
    let entries = fs::read_dir(directory()).unwrap();
    let mut releases: Vec<_> = entries.map(|entry| entry.unwrap().path()).filter(|path| path.is_dir()).collect();
    releases.sort();
    assert!(!releases.is_empty(), "the releases were lost");
    releases
}

/// Returns the file or directory of this name in each release that has it. A release omits what it has not changed.
fn parts(name: &str) -> Vec<PathBuf> {
    let parts: Vec<_> = releases().iter().map(|release| release.join(name)).filter(|part| part.exists()).collect();
    assert!(!parts.is_empty(), "no release has {name}");
    parts
}

fn files(directory: &Path, extension: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).unwrap_or_else(|error| panic!("{}: {error}", directory.display()));
    let paths = entries.map(|entry| entry.unwrap().path());
    let mut files: Vec<_> = paths.filter(|path| path.extension().is_some_and(|known| known == extension)).collect();
    files.sort();
    files
}

/// Returns the [`parts`] of this name. A release that is being recorded first gets one, unless that would be a copy.
fn recorded<T: DeserializeOwned + Serialize + PartialEq>(name: &str, today: &T) -> Vec<PathBuf> {
    if let Some(file) = releases().iter().find(|release| is_recording(release)).map(|release| release.join(name))
        && !file.exists()
        && parts(name).iter().all(|earlier| read::<T>(earlier) != *today)
    {
        write(&file, today);
    }
    parts(name)
}

/// Returns whether `RECORD_RELEASE` names this release. Its missing parts are then written, and nothing else changes.
fn is_recording(release: &Path) -> bool {
    std::env::var_os("RECORD_RELEASE").is_some_and(|commit| release.file_name() == Some(&commit))
}

fn read<T: DeserializeOwned>(file: &Path) -> T {
    let text = fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
    serde_json::from_str(&text).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
}

fn write(file: &Path, value: &impl Serialize) {
    fs::write(file, serde_json::to_string_pretty(value).unwrap() + "\n").unwrap();
}

/// The comparisons themselves: each removed field is noticed, and an added one is not.
mod comparisons {
    use super::*;

    #[test]
    fn a_removed_field_of_the_output_is_noticed() {
        for release in releases() {
            for file in files(&release.join("sessions"), "json") {
                let session: Session = read(&file);
                for line in session.commands.iter().flat_map(|command| &command.printed) {
                    assert_eq!(json::lost(line, line), None);
                    json::without_each_field(line, &mut |name, cut| {
                        assert!(json::lost(line, cut).is_some(), "{}: {name} may be removed", file.display());
                        assert_eq!(json::lost(cut, line), None, "{}: {name} may not be added", file.display());
                    });
                }
            }
        }
    }

    #[test]
    fn a_removed_command_option_or_value_is_noticed() {
        let of = |text: &str| serde_json::from_str::<CommandLine>(text).unwrap();
        let whole = of(r#"{"exit_codes":[0,2],"commands":{"check":{"--all":[],"--engine":["native","oracle"]}}}"#);
        assert_eq!(whole.lost(&whole), Vec::<String>::new());
        assert_eq!(of(r#"{"exit_codes":[0],"commands":{}}"#).lost(&whole), Vec::<String>::new());
        for (today, lost) in [
            (r#"{"exit_codes":[0],"commands":{"check":{"--all":[],"--engine":["native","oracle"]}}}"#, "exit code 2"),
            (r#"{"exit_codes":[0,2],"commands":{}}"#, "command check"),
            (r#"{"exit_codes":[0,2],"commands":{"check":{"--engine":["native","oracle"]}}}"#, "check --all"),
            (
                r#"{"exit_codes":[0,2],"commands":{"check":{"--all":[],"--engine":["native"]}}}"#,
                "check --engine oracle",
            ),
        ] {
            assert_eq!(whole.lost(&of(today)), [lost]);
        }
    }

    #[test]
    fn a_change_of_the_http_api_that_breaks_clients_is_noticed() {
        let whole: Value = serde_json::from_str(&proofmark_harness::explore::server::document()).unwrap();
        assert_eq!(http::lost(&whole, &whole), Vec::<String>::new());
        let changed = |change: &dyn Fn(&mut Value)| {
            let mut today = whole.clone();
            change(&mut today);
            http::lost(&whole, &today)
        };
        let schema = |today: &mut Value, name: &str| today["components"]["schemas"][name].take();
        let without_a_route = changed(&|today| drop(today["paths"].as_object_mut().unwrap().remove("/api/v1/models")));
        assert_eq!(without_a_route, ["GET /api/v1/models is missing"]);
        let without_a_field = changed(&|today| {
            let mut state = schema(today, "StateView");
            state["properties"].as_object_mut().unwrap().remove("steps").expect("a state has steps");
            today["components"]["schemas"]["StateView"] = state;
        });
        assert!(without_a_field.iter().any(|lost| lost.ends_with(".steps is missing")), "{without_a_field:?}");
        let with_a_duty = changed(&|today| {
            let mut asked = schema(today, "AskedCase");
            asked["properties"]["colour"] = serde_json::json!({ "type": "string" });
            asked["required"] = serde_json::json!(["model", "colour"]);
            today["components"]["schemas"]["AskedCase"] = asked;
        });
        assert!(with_a_duty.iter().any(|lost| lost.ends_with(".colour is now required")), "{with_a_duty:?}");
        let with_more = changed(&|today| {
            today["paths"]["/api/v1/new"] = today["paths"]["/api/v1/models"].clone();
            today["components"]["schemas"]["StateView"]["properties"]["colour"] =
                serde_json::json!({ "type": "string" });
        });
        assert_eq!(with_more, Vec::<String>::new());
    }
}
