//! A crate of a user's own: Stateright's `2pc` example in a crate outside the workspace gets the whole command line
//! by the one call of `harness::cli::main`.
//!
//! The example is taken out of Stateright's published sources, so that it is checked unchanged and none of its code
//! is copied into this repository.

use crate::project::{self, write};
use cargo_metadata::Metadata;
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const NAME: &str = "own-crate";

/// The user's additions to the example: a property that fails, a model with a boundary, and the command line.
const ADDED: &str = r#"
/// The same model with a claim that fails.
struct Hopeful(TwoPhaseSys);

impl Model for Hopeful {
    type State = TwoPhaseState;
    type Action = Action;

    fn init_states(&self) -> Vec<TwoPhaseState> {
        self.0.init_states()
    }

    fn actions(&self, state: &TwoPhaseState, actions: &mut Vec<Action>) {
        self.0.actions(state, actions);
    }

    fn next_state(&self, state: &TwoPhaseState, action: Action) -> Option<TwoPhaseState> {
        self.0.next_state(state, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::<Self>::always("nobody aborts", |_, state| !state.rm_state.contains(&RmState::Aborted))]
    }
}

/// Counts for ever, and is checked up to 2.
struct Bounded;

impl Model for Bounded {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, count: &u8, _: ()) -> Option<u8> {
        Some(count + 1)
    }

    fn within_boundary(&self, count: &u8) -> bool {
        *count < 3
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::<Self>::always("small", |_, count| *count < 3)]
    }
}

fn main() -> std::process::ExitCode {
    let registry = proofmark_harness::registry::Registry::new()
        .plain("2pc", "Stateright's example of two-phase commit", || TwoPhaseSys { rms: 0..3 })
        .plain("bounded", "A counter with a boundary", || Bounded)
        .plain("hopeful", "The same, with a claim that fails", || Hopeful(TwoPhaseSys { rms: 0..3 }));
    proofmark_harness::cli::main(registry)
}
"#;

#[test]
fn a_crate_of_ones_own_gets_the_command_line() {
    let own = Own::build();

    let (code, found) = own.json(&["check", "2pc", "--format", "json"]);
    assert_eq!((code, &found["verdict"]), (0, &"ok".into()), "{found}");
    assert_eq!((&found["distinct"], &found["generated"]), (&288.into(), &1146.into()), "{found}");

    let reservation = "1 step leaves the model's boundary; nothing beyond it was checked";
    let (code, told) = own.run(&["check", "bounded", "--quiet"]);
    assert!(code == 0 && told.contains(reservation), "{code}: {told}");
    let (_, found) = own.json(&["check", "bounded", "--format", "json"]);
    assert_eq!(found["reservations"], Value::from([reservation]), "{found}");

    let (code, found) = own.json(&["check", "hopeful", "--format", "json"]);
    assert_eq!((code, &found["verdict"]), (12, &"violated".into()), "{found}");
    let property = &found["properties"][0];
    // One action is the shortest way to abort.
    assert_eq!(property["counterexample"]["steps"].as_array().map(Vec::len), Some(2), "{property}");
    // The registry stands in the same file as the model, so the line is found.
    let file = Path::new(NAME).join("src").join("main.rs");
    assert_eq!(property["stated"]["file"], file.to_str().unwrap());
    let line = property["stated"]["line"].as_u64().and_then(|line| usize::try_from(line).ok()).unwrap();
    let text = fs::read_to_string(own.directory.join(file)).unwrap();
    assert!(text.lines().nth(line - 1).unwrap().contains("\"nobody aborts\""), "{line}");

    let id = property["counterexample"]["id"].as_str().unwrap();
    let (code, told) = own.run(&["replay", id]);
    assert!(code == 12 && told.contains("reproduced: nobody aborts is violated"), "{code}: {told}");

    // Without arguments everything is verified, and the report is where everything is kept.
    let (code, told) = own.run(&[]);
    assert_eq!(code, 12, "{told}");
    let read = |file: &str| fs::read_to_string(own.directory.join(".proofmark/report").join(file)).unwrap();
    let page = ["index.html", "model-2pc.html", "model-hopeful.html"].map(read).concat();
    for told in ["2pc", "hopeful", "nobody aborts", "Stateright&#39;s example of two-phase commit"] {
        assert!(page.contains(told), "the report does not tell of {told}");
    }
    without_a_place_for_the_report(&own);
}

/// A file stands where the directory should be made: that costs a warning and no verdict.
fn without_a_place_for_the_report(own: &Own) {
    fs::remove_dir_all(own.directory.join(".proofmark")).unwrap();
    write(&own.directory.join(".proofmark"), "");
    let ended = Command::new(&own.program).args(["verify", "--quiet"]).current_dir(&own.directory).output().unwrap();
    let told = String::from_utf8_lossy(&ended.stderr).into_owned();
    assert!(ended.status.code() == Some(12) && told.contains("warning: no report was written"), "{told}");
    fs::remove_file(own.directory.join(".proofmark")).unwrap();
}

/// Writes the crate into the workspace of users' projects, and returns its directory.
pub(crate) fn generate(metadata: &Metadata) -> PathBuf {
    let directory = project::workspace().join(NAME);
    let stateright = metadata.packages.iter().find(|package| package.name == "stateright").unwrap();
    let example = stateright.manifest_path.with_file_name("examples").join("2pc.rs");
    let example = fs::read_to_string(&example).unwrap_or_else(|error| panic!("cannot read {example}: {error}"));
    let (model, _) = example.split_once("fn main()").expect("the example has a main function");
    write(&directory.join("src").join("main.rs"), format!("#![allow(unused)]\n{model}{ADDED}"));

    let harness = "../harness";
    // The guide enables this feature. In a shared build, it would give all projects a global allocator.
    let features: &[&str] = if proofmark_test_support::is_deep() { &["mimalloc"] } else { &[] };
    let manifest = format!(
        "[package]\nname = {NAME:?}\nedition = \"2024\"\n\n[[bin]]\nname = {NAME:?}\ntest = false\n\n\
         [dependencies]\nproofmark-harness = {{ path = {harness:?}, features = {features:?} }}\nstateright = \"={}\"\n",
        stateright.version,
    );
    write(&directory.join("Cargo.toml"), manifest);
    directory
}

/// The user's crate, built.
struct Own {
    /// The root of its workspace.
    directory: PathBuf,
    program: PathBuf,
}

impl Own {
    fn build() -> Self {
        let own = Self { directory: project::workspace(), program: project::program(NAME) };
        let _ = fs::remove_dir_all(own.directory.join(".proofmark"));
        own
    }

    /// Runs the program in its workspace: its exit code and what it prints.
    fn run(&self, arguments: &[&str]) -> (i32, String) {
        let output = Command::new(&self.program).args(arguments).current_dir(&self.directory).output().unwrap();
        let told = String::from_utf8(output.stdout).unwrap();
        let code = output.status.code();
        (code.unwrap_or_else(|| panic!("{arguments:?}: {}", output.status)), told)
    }

    fn json(&self, arguments: &[&str]) -> (i32, Value) {
        let (code, told) = self.run(arguments);
        (code, serde_json::from_str(&told).unwrap_or_else(|error| panic!("{arguments:?}: {error}: {told}")))
    }
}
