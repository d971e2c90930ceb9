//! The costs of `check!` and of its reports at large sizes. Memory is measured for a whole process, so each check runs
//! in a child, whose address space is limited.
#![cfg(target_os = "linux")]

use crate::machine::Machine;
use proofmark_check::counterexample_file::Saved;
use proofmark_check::memory;
use proofmark_test_support::reports::{assert_has, failure, line_of};
use proofmark_testing::stateright::{Model, Property};
use proofmark_testing::{Config, check, checker};
use std::fmt::{self, Debug};
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::{env, fs};
use tempfile::TempDir;

#[test]
fn a_long_counterexample_shows_its_ends_and_replays() {
    let project = Project::new();
    let found = project.run("deep", None);
    let replayed = project.run("deep", Some(found.path("saved as: ")));
    assert_eq!(found.saved().steps.len(), STEPS + 1);
    assert_eq!(replayed.path("pinned in: "), found.path("saved as: "));

    for report in [found, replayed] {
        report.has(&["Chain violates `below the top`", "\n       1  Tick\n", "99,901 more steps", "99999 -> 100000"]);
        report.is_small();
        let page = fs::read_to_string(report.path("page: ")).unwrap();
        assert!(page.contains("step 100,000: Tick") && page.len() < 100 * STEPS, "{} bytes", page.len());
    }
}

#[test]
fn a_long_lasso_shows_the_start_of_its_loop_and_replays() {
    let project = Project::new();
    let found = project.run("lasso", None);
    let replayed = project.run("lasso", Some(found.path("saved as: ")));
    assert_eq!(replayed.path("pinned in: "), found.path("saved as: "));

    for report in [found, replayed] {
        report.has(&["49999 -> 50000", "100000 -> 50000", "then back to step 50000, for ever"]);
        report.is_small();
        // The row after the one with this index stands for the omitted steps.
        assert!(fs::read_to_string(report.path("page: ")).unwrap().contains(r#""loop":999"#));
    }
}

#[test]
fn large_states_are_kept_only_at_the_ends_of_a_counterexample() {
    let project = Project::new();
    let found = project.run("large states", None);
    found.has(&["Chain violates `below the top`", "(omitted to save space)"]);
    found.is_small();

    let is_omitted: Vec<_> = found.saved().steps.iter().map(proofmark_check::Step::is_state_omitted).collect();
    assert_eq!(is_omitted.len(), 10_001);
    assert_eq!([0, 5_000, 9_999, 10_000].map(|index| is_omitted[index]), [false, true, false, false]);

    let replayed = project.run("large states", Some(found.path("saved as: ")));
    replayed.has(&["Chain violates `below the top`", "pinned in: "]);
    replayed.is_small();
}

#[test]
fn a_violation_in_states_that_are_too_large_to_show_keeps_its_actions() {
    let project = Project::new();
    let found = project.run("huge states", None);
    found.has(&["Chain violates `below the top`", "\n  3  Tick\n"]);
    assert!(found.saved().steps.iter().all(proofmark_check::Step::is_state_omitted));
    project.run("huge states", Some(found.path("saved as: "))).has(&["Chain violates", "pinned in: "]);
}

#[test]
fn a_stored_counterexample_with_omitted_states_replays() {
    let file = std::path::absolute("../../tests/data/counterexamples/09966893/Chain-bf3cf300b4.json").unwrap();
    Project::new().run("huge states", Some(&file)).has(&["Chain violates `below the top`", "pinned in: "]);
}

#[test]
fn a_shortened_counterexample_is_a_whole_discovery() {
    let path = checker!(Chain { padding: HUGE, ..Chain::up_to(3) }).assert_any_discovery("below the top");
    assert_eq!(path.into_states().iter().map(|state| state.count).collect::<Vec<_>>(), [0, 1, 2, 3]);
}

#[test]
fn the_discoveries_of_many_properties_list_them_only_a_few_times() {
    let report = Project::new().run("discoveries", None);
    assert_eq!(report.number("discoveries: "), 1_000);
    assert!(report.number("lists of properties: ") < 50, "{}", report.0);
}

#[test]
fn a_panic_after_many_steps_shows_their_ends() {
    let report = Project::new().run("panic", None);
    report.has(&["the model panicked", "99,901 more steps", "99999 -> 100000"]);
    report.is_small();
}

#[test]
fn many_violated_properties_get_a_few_pages_and_all_their_names() {
    let project = Project::new();
    let report = project.run("properties", None);
    report.has(&["violates `rule 0`", "also violated: `rule 999`", "Only the first 5 of 1,000 counterexamples"]);
    assert_eq!(report.0.matches("also violated: ").count(), 999);
    assert!(report.number("lists of properties: ") < 50, "{}", report.0);

    // The other file is `.gitignore`.
    assert_eq!(fs::read_dir(project.0.path().join(".proofmark/counterexamples")).unwrap().count(), 2 * 5 + 1);
}

#[test]
fn the_work_grows_in_proportion_to_the_actions() {
    let [few, many] = ["1,000 actions", "10,000 actions"].map(|subject| {
        let report = Project::new().run(subject, None);
        report.has(&["Wide violates `small`", "saved as: "]);
        report.number("uses of actions: ")
    });
    assert!(many < 15 * few, "{few} and {many}");
}

#[test]
fn a_search_ends_as_incomplete_below_the_limits_of_its_process() {
    for limit in ["-v", "-d"] {
        let report = Project::new().run_with(limit, "endless", None);
        report.has(&["Machine is incomplete: the memory limit of "]);
        assert!(report.number("peak: ") < CAP_KIB * 1024 / 2, "{}", report.0);
    }
}

/// The test that the others start in a child process. `SUBJECT` tells it what to check, and by default it passes.
#[test]
fn subject() {
    // Each thread maps a heap of its own.
    let config = Config::new().threads(2);
    let limited = config.clone().max_memory(MAX_MEMORY);
    let chain = |chain: Chain| failure(|| check!(chain, limited.clone()));
    let wide = |actions| failure(|| check!(Wide(actions), limited.clone()));
    let message = match env::var("SUBJECT").unwrap_or_default().as_str() {
        "deep" => chain(Chain::up_to(STEPS)),
        "lasso" => chain(Chain { end: End::Loop, ..Chain::up_to(STEPS) }),
        "panic" => chain(Chain { end: End::Panic, ..Chain::up_to(STEPS) }),
        "large states" => chain(Chain { padding: 100_000, ..Chain::up_to(10_000) }),
        "huge states" => chain(Chain { padding: HUGE, ..Chain::up_to(3) }),
        "properties" => failure(|| check!(Rules::new(1_000), limited.clone())),
        "discoveries" => format!("discoveries: {}", checker!(Rules::new(1_000), limited.clone()).discoveries().len()),
        "1,000 actions" => wide(1_000),
        "10,000 actions" => wide(10_000),
        "endless" => failure(|| check!(table(), config.exact())),
        _ => return assert_eq!(check!(Wide(1)).distinct_states, 1),
    };
    println!("\n{message}\npeak: {}", memory::high_water());
    println!("lists of properties: {}\nuses of actions: {}", LISTS.load(Relaxed), USES.load(Relaxed));
}

/// A directory in which [`subject`] runs.
struct Project(TempDir);

impl Project {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn run(&self, subject: &str, pin: Option<&Path>) -> Report {
        self.run_with("-v", subject, pin)
    }

    /// Runs the test with this option of `ulimit`.
    fn run_with(&self, limit: &str, subject: &str, pin: Option<&Path>) -> Report {
        let script = format!(r#"ulimit {limit} {CAP_KIB} && exec "$0" --exact sizes::subject --nocapture"#);
        let mut command = Command::new("sh");
        command.arg("-c").arg(script).arg(env::current_exe().unwrap()).current_dir(&self.0);
        // A backtrace would load the symbols of the program.
        command.env("SUBJECT", subject).env("RUST_BACKTRACE", "0").envs(pin.map(|pin| ("PROOFMARK_PIN", pin)));
        let output = command.output().unwrap();
        assert!(output.status.success(), "{}: {}", output.status, String::from_utf8_lossy(&output.stderr));
        Report(String::from_utf8(output.stdout).unwrap())
    }
}

/// The output of [`subject`].
struct Report(String);

impl Report {
    #[track_caller]
    fn has(&self, parts: &[&str]) {
        assert_has(&self.0, parts);
    }

    /// Requires a short message from a process that has kept its limit.
    #[track_caller]
    fn is_small(&self) {
        assert!(self.0.lines().count() < 400, "{} lines", self.0.lines().count());
        assert!(self.number("peak: ") < MAX_MEMORY, "a peak of {} bytes", self.number("peak: "));
    }

    fn number(&self, start: &str) -> u64 {
        line_of(&self.0, start).parse().unwrap()
    }

    fn path(&self, start: &str) -> &Path {
        Path::new(line_of(&self.0, start))
    }

    fn saved(&self) -> Saved {
        serde_json::from_slice(&fs::read(self.path("saved as: ")).unwrap()).unwrap()
    }
}

/// Counts up to its top.
struct Chain {
    top: usize,
    end: End,
    /// Number of further bytes in the text of each state.
    padding: usize,
}

/// The flaw at the top of a [`Chain`].
#[derive(PartialEq)]
enum End {
    Violation,
    /// The count returns to half of the top.
    Loop,
    Panic,
}

#[derive(Clone, PartialEq, Hash)]
struct Count {
    count: usize,
    padding: usize,
}

#[derive(Clone, Debug, PartialEq)]
struct Tick;

impl Chain {
    fn up_to(top: usize) -> Self {
        Self { top, end: End::Violation, padding: 0 }
    }
}

impl Model for Chain {
    type State = Count;
    type Action = Tick;

    fn init_states(&self) -> Vec<Count> {
        vec![Count { count: 0, padding: self.padding }]
    }

    fn actions(&self, _: &Count, actions: &mut Vec<Tick>) {
        actions.push(Tick);
    }

    fn next_state(&self, state: &Count, _: Tick) -> Option<Count> {
        let count = match self.end {
            _ if state.count < self.top => state.count + 1,
            End::Violation => return None,
            End::Loop => self.top / 2,
            End::Panic => panic!("beyond the top"),
        };
        Some(Count { count, ..*state })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![match self.end {
            End::Loop => Property::eventually("passes the top", |chain: &Self, state: &Count| state.count > chain.top),
            _ => Property::always("below the top", |chain: &Self, state: &Count| {
                state.count < chain.top || chain.end == End::Panic
            }),
        }]
    }
}

impl Debug for Count {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.count, "x".repeat(self.padding))
    }
}

/// Has many properties, which the same state violates.
struct Rules(Vec<&'static str>);

impl Rules {
    fn new(count: usize) -> Self {
        Self((0..count).map(|index| &*format!("rule {index}").leak()).collect())
    }
}

impl Model for Rules {
    type State = u8;
    type Action = Tick;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<Tick>) {
        actions.push(Tick);
    }

    fn next_state(&self, count: &u8, _: Tick) -> Option<u8> {
        count.checked_add(1)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        LISTS.fetch_add(1, Relaxed);
        self.0.iter().map(|name| Property::always(name, |_, &count| count < 5)).collect()
    }
}

/// Has this number of actions in each state, all with the same words. Only the second one changes the state.
struct Wide(usize);

#[derive(Clone, Debug)]
struct Choice(usize);

impl PartialEq for Choice {
    fn eq(&self, other: &Self) -> bool {
        USES.fetch_add(1, Relaxed);
        self.0 == other.0
    }
}

impl Model for Wide {
    type State = u8;
    type Action = Choice;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<Choice>) {
        USES.fetch_add(self.0, Relaxed);
        actions.extend((0..self.0).map(Choice));
    }

    fn next_state(&self, count: &u8, choice: Choice) -> Option<u8> {
        USES.fetch_add(1, Relaxed);
        count.checked_add(u8::from(choice.0 == 1))
    }

    fn format_action(&self, _: &Choice) -> String {
        "chooses".to_owned()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("small", |_, &count| count < 5)]
    }
}

/// Returns a model with more states of 4 MB than fit into the memory of [`subject`].
fn table() -> Machine<(usize, String), Tick> {
    let model = Machine::new(|_| vec![Tick], |(writes, cells): &(usize, String), _| Some((writes + 1, cells.clone())));
    model.starting_in(vec![(0, "x".repeat(4_000_000))]).always("few writes", |_, (writes, _)| *writes < 1_000)
}

static LISTS: AtomicUsize = AtomicUsize::new(0);
static USES: AtomicUsize = AtomicUsize::new(0);

const STEPS: usize = 100_000;
/// Size of a state that is too large to show.
const HUGE: usize = 5 << 20;

const MAX_MEMORY: u64 = 200 << 20;
/// The limit of the child's address space or data.
const CAP_KIB: u64 = 800_000;
