mod actor_views;
mod advice;
mod gaps;
mod pins;
mod refinement;
mod size;
mod verify;

use super::*;
use clap::CommandFactory;
use proofmark_check::verdict::{Judgement, PropertyVerdict, Verdict};
use proofmark_check::{self as check, Engine, Options, Phase, Progress, Watch};
use proofmark_vocabulary::{Model, Plain, Property};
use std::sync::Arc;
use std::time::Duration;

/// Returns a model that counts to three.
fn counter() -> Chain {
    Chain::new(vec![0], 3, || vec![Property::always("small", |_, count| *count < 4)])
}

/// Returns a model that counts to three, and panics there.
fn breaking_counter() -> Chain {
    Chain { breaks_at_end: true, ..counter() }
}

fn registry() -> Registry {
    Registry::new().plain("counts", "to three", counter).plain("breaks", "at three", breaking_counter)
}

/// A chain from each initial state to `end`, with the given properties.
struct Chain {
    initial: Vec<u8>,
    end: u8,
    claims: fn() -> Vec<Property<Chain>>,
    breaks_at_end: bool,
}

impl Chain {
    fn new(initial: Vec<u8>, end: u8, claims: fn() -> Vec<Property<Chain>>) -> Self {
        Self { initial, end, claims, breaks_at_end: false }
    }
}

impl Model for Chain {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        self.initial.clone()
    }

    fn actions(&self, _: &u8, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, count: &u8, (): ()) -> Option<u8> {
        assert!(!self.breaks_at_end || *count < self.end, "the counter broke");
        (*count < self.end).then(|| count + 1)
    }

    fn within_boundary(&self, count: &u8) -> bool {
        *count < 100
    }

    fn properties(&self) -> Vec<Property<Self>> {
        (self.claims)()
    }
}

fn chain(initial: Vec<u8>, claims: fn() -> Vec<Property<Chain>>) -> Registry {
    Registry::new().plain("chain", "", move || Chain::new(initial.clone(), 9, claims))
}

/// The one judgement of a model, by each engine.
fn judged(registry: &Registry) -> Vec<Judgement> {
    let case = registry.models()[0].case(None, &[], None).unwrap();
    let engines = [Engine::Native, Engine::Stateright];
    engines.map(|engine| case.check(&Options { engine, ..Options::default() }, &()).unwrap()).into()
}

#[test]
fn one_state_is_counted_in_the_singular() {
    let figures = |initial| super::human::figures(&judged(&chain(vec![initial], Vec::new))[0]);
    assert!(figures(9).starts_with("1 distinct state, "));
    assert!(figures(8).starts_with("2 distinct states, "));
}

#[test]
fn what_checks_nothing_is_vacuous() {
    let never: fn() -> Vec<Property<Chain>> = || vec![Property::always("never", |_, _| false)];
    let nowhere: fn() -> Vec<Property<Chain>> = || vec![Property::eventually("somewhere", |_, _| false)];
    for (initial, claims, why) in [
        (vec![], never, "the model has no initial state within its boundary"),
        (vec![100, 200], never, "the model has no initial state within its boundary"),
        (vec![], nowhere, "the model has no initial state within its boundary"),
        (vec![0], Vec::new, "there are no properties to check"),
    ] {
        let registry = chain(initial, claims);
        for judgement in judged(&registry) {
            let unknown =
                judgement.engine == "stateright" && judgement.properties.iter().any(|p| p.kind == "eventually");
            assert_eq!(
                judgement.verdict,
                if unknown { Verdict::Incomplete } else { Verdict::Vacuous },
                "{judgement:?}"
            );
            assert!(judgement.vacuities.iter().any(|message| message == why), "{judgement:?}");
            assert!(judgement.properties.iter().all(|p| p.verdict != PropertyVerdict::Holds), "{judgement:?}");
        }
        assert_eq!(ends(registry, &["check", "chain", "--quiet"]), exit::VACUOUS);
    }
    assert_eq!(ends(chain(vec![0], never), &["mutants"]), exit::VACUOUS);
}

/// By its name alone a property is selected, judged by Stateright's checker, kept and replayed.
#[test]
fn two_properties_of_one_name_are_refused() {
    let twice = || vec![Property::always("x", |_, _| true), Property::always("x", |_, count| *count < 5)];
    let twins = Arc::new(chain(vec![0], twice));
    for arguments in [&["check", "chain"][..], &["check", "chain", "--engine", "stateright"], &["mutants"], &["verify"]]
    {
        let ended = ends(Arc::clone(&twins), arguments);
        assert_eq!(ended, if arguments[0] == "mutants" { exit::VACUOUS } else { exit::USAGE }, "{arguments:?}");
    }
    let refused = twins.models()[0].case(None, &[], None).err().unwrap().to_string();
    assert_eq!(refused, "chain: two properties are named `x`; give one of them another name");
    let twins = || vec![Property::always("x", |_, _| true), Property::sometimes("x", |_, _| true)];
    let model = Plain(Chain::new(vec![0], 9, twins));
    let refused = check::check(&Arc::new(model), |_| true, &Options::default(), &()).unwrap_err();
    assert_eq!(refused, "two properties are named `x`; give one of them another name");
}

/// Stateright stops once every property that it was given is discovered; ours adds one that never is.
#[test]
fn no_name_ends_the_search_of_stateright() {
    let named = chain(vec![0], || vec![Property::always("every state is explored", |_, _| false)]);
    assert!(judged(&named).iter().all(|judgement| judgement.distinct == 10 && judgement.verdict == Verdict::Violated));
}

fn ends(registry: impl Into<Arc<Registry>>, arguments: &[&str]) -> u8 {
    let arguments: Vec<_> = std::iter::once("toy").chain(arguments.iter().copied()).map(OsString::from).collect();
    run(&registry.into(), &Added::default(), &arguments)
}

/// The exit code of a command, and its reports. A report that was not written is empty.
struct Reports {
    code: u8,
    junit: String,
    page: String,
}

/// Runs a command with `--junit` and `--report`.
fn reports(registry: impl Into<Arc<Registry>>, arguments: &[&str]) -> Reports {
    let here = tempfile::tempdir().unwrap();
    let [junit, page] = ["results.xml", "index.html"].map(|name| here.path().join(name));
    let outputs = ["--quiet", "--report", here.path().to_str().unwrap(), "--junit", junit.to_str().unwrap()];
    let code = ends(registry, &[arguments, &outputs].concat());
    let [junit, page] = [junit, page].map(|file| std::fs::read_to_string(file).unwrap_or_default());
    Reports { code, junit, page }
}

#[test]
fn a_plain_model_gets_the_command_line() {
    for arguments in [&["list"][..], &["check", "counts", "--quiet"], &["check", "counts", "--format", "json"]] {
        assert_eq!(ends(registry(), arguments), exit::OK, "{arguments:?}");
    }
    assert_eq!(ends(registry(), &["check", "counts", "--quiet", "--max-states", "2"]), exit::INCOMPLETE);
    assert_eq!(ends(registry(), &["check", "counts", "--set", "n=1"]), exit::USAGE);
}

#[test]
fn a_model_that_panics_is_an_internal_error_and_no_verdict() {
    for engine in ["native", "stateright"] {
        assert_eq!(ends(registry(), &["check", "breaks", "--engine", engine]), exit::INTERNAL, "{engine}");
    }
    assert_eq!(ends(registry(), &["check", "--all", "--quiet"]), exit::INTERNAL);
}

/// The other models are checked and reported, even if a model panics while it lists its properties.
#[test]
fn a_model_that_panics_costs_no_other_its_verdict() {
    let here = tempfile::tempdir().unwrap();
    let (file, page) = (here.path().join("results.xml"), here.path().join("report"));
    let args = ["check", "--all", "--quiet", "--junit", file.to_str().unwrap(), "--report", page.to_str().unwrap()];
    std::fs::write(&file, "stale").unwrap();
    assert_eq!(ends(registry(), &args), exit::INTERNAL);
    let results = std::fs::read_to_string(&file).unwrap();
    for text in
        ["counts at ci", "an internal error while checking breaks at ci: the model panicked", "the counter broke"]
    {
        assert!(results.contains(text), "{results}");
        assert!(std::fs::read_to_string(page.join("index.html")).unwrap().contains(text));
    }

    let first = Registry::new().plain("first", "", breaking_counter);
    let silent = first.plain("silent", "", || Chain::new(vec![0], 9, || panic!("no claims")));
    let last = Arc::new(silent.plain("last", "", counter));
    for command in [&args[..], &[&["verify"], &args[2..]].concat()] {
        assert_eq!(ends(Arc::clone(&last), command), exit::INTERNAL);
        let results = std::fs::read_to_string(&file).unwrap();
        for text in
            ["while checking first at ci: the model panicked", "while constructing silent: no claims", "last at ci"]
        {
            assert!(results.contains(text), "{text}: {results}");
        }
    }
}

/// Lost output is an error, and outputs that are known to be unwritable are refused beforehand.
#[test]
fn outputs_that_cannot_be_written_fail_the_run() {
    let here = tempfile::tempdir().unwrap();
    let at = |name: &str| here.path().join(name).to_str().unwrap().to_owned();
    std::fs::create_dir_all(at("report/index.html")).unwrap();
    let check = |options: &[&str]| ends(registry(), &[&["check", "counts", "--quiet"], options].concat());
    assert_eq!(check(&["--report", &at("report")]), exit::USAGE);
    assert_eq!(check(&["--junit", &at("new/")]), exit::USAGE);
    assert!(!here.path().join("new").exists());
    assert_eq!(check(&["--report", &at("other"), "--junit", &at("./other/index.html")]), exit::USAGE);
    assert_eq!(check(&["--report", &at("other"), "--junit", &at("results.xml")]), exit::OK);
    #[cfg(target_os = "linux")]
    assert_eq!(check(&["--junit", "/dev/full"]), exit::INTERNAL);
    #[cfg(unix)]
    assert_eq!(check(&["--junit", "/dev/null"]), exit::OK);
}

#[test]
fn a_registry_that_makes_no_sense_is_refused() {
    assert_eq!(ends(Registry::new(), &["list"]), exit::USAGE);
    assert_eq!(ends(registry().plain("counts", "", counter), &["list"]), exit::USAGE);
}

#[test]
fn a_plain_line_of_progress_comes_every_ten_seconds() {
    let watcher = watch::Watcher::new("toy at ci".to_owned(), true, None);
    let at = |seconds: u64, distinct: u64, queue: u64| Progress {
        phase: Phase::States,
        generated: 3 * distinct,
        distinct,
        queue: Some(queue),
        depth: 4,
        memory: 300 << 20,
        elapsed: Duration::from_secs(seconds),
    };
    let every = Duration::from_secs(10);
    assert_eq!(watcher.renewed(&at(9, 5, 5), every), None);
    assert_eq!(
        watcher.renewed(&at(10, 20_000, 500), every).unwrap(),
        "toy at ci: 20,000 states, 2 thousand states/s, queue 500 and growing, depth 4, 300 MiB, 10.0 s"
    );
    assert_eq!(watcher.renewed(&at(19, 30_000, 400), every), None);
    assert!(
        watcher.renewed(&at(20, 30_000, 400), every).unwrap().contains("1 thousand states/s, queue 400 and shrinking")
    );
    watcher.progress(&at(40, 1, 1));
    // Stateright's checker does not tell how long its queue is.
    let text = watcher.renewed(&Progress { queue: None, ..at(50, 40_000, 0) }, every).unwrap();
    assert_eq!(text, "toy at ci: 40,000 states, 333 states/s, depth 4, 300 MiB, 50.0 s");
}

/// An unexpected violation is reported once, as soon as the search runs long; an expected one is not.
#[test]
fn a_violation_is_told_while_the_search_goes_on() {
    let watcher = watch::Watcher::new("toy at ci".to_owned(), false, Some(&["known to fail"]));
    let decided = vec![("safe", false), ("known to fail", false), ("small", true)];
    let details = || check::Details { actions: Vec::new(), decided: decided.clone() };
    let told_after = |seconds| {
        let (distinct, elapsed) = (1, Duration::from_secs(seconds));
        let (phase, queue, generated, depth, memory) = (Phase::States, None, 1, 1, 1);
        watcher.progress(&Progress { phase, generated, distinct, queue, depth, memory, elapsed });
        watcher.new_violations(&details)
    };
    assert!(told_after(1).is_empty());
    let text = told_after(3);
    assert!(text.len() == 1 && text[0].contains("after 3.00 s: safe; the search continues"), "{text:?}");
    assert!(told_after(5).is_empty());
}

#[test]
fn the_command_line_is_well_formed() {
    Cli::command().debug_assert();
}
