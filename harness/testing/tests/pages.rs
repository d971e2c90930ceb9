//! The page of a failed test, the command that repeats it, and the variables of the environment.

use crate::driver::log::{Action, by_equality, correct, lossy, uncompared_lossy, with_effect};
use crate::models::{Lamps, Lit, counting};
use proofmark_base::output;
use proofmark_check::{Counterexample, Options, counterexample_file};
use proofmark_engine::internal::page::{MARKUP, Page, keep_for_browser};
use proofmark_engine::internal::search::request;
use proofmark_test_support::reports::{assert_has, failure, line_of, printed};
use proofmark_testing::stateright::actor::{Actor, ActorModel, Id, Network, Out};
use proofmark_testing::stateright::{Expectation, Property};
use proofmark_testing::{Config, check, checker, drive};
use std::borrow::Cow;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::{env, fs, process, thread};
use tempfile::TempDir;

/// Actor 0 sends two letters to actor 1.
struct Mailbox;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Received {
    letters: u8,
}

impl Actor for Mailbox {
    type Msg = &'static str;
    type State = Received;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> Received {
        if id == Id::from(0) {
            out.send(Id::from(1), "hello");
            out.send(Id::from(1), MARKUP);
        }
        Received { letters: 0 }
    }

    fn on_msg(&self, _: Id, state: &mut Cow<Received>, _: Id, _: &'static str, _: &mut Out<Self>) {
        state.to_mut().letters += 1;
    }
}

#[test]
fn a_check_leaves_its_page_for_the_browser() {
    let model = ActorModel::new((), ()).actors([Mailbox, Mailbox]).init_network(Network::new_ordered([]));
    let model = model.property(Expectation::Always, "one letter", |_, state| state.actor_states[1].letters <= 1);
    let report = failure(|| check!(model));

    let page = fs::read_to_string(line_of(&report, "page: ")).unwrap();
    assert!(page.contains(r#""lanes":["actor 0","actor 1"]"#) && !page.contains("<img src=x"));
    keep_for_browser(&report, env!("CARGO_TARGET_TMPDIR"), "check");
}

#[test]
fn a_driver_leaves_its_page_for_the_browser() {
    let labelled = uncompared_lossy().agree(|_, model| model.equals("label", MARKUP, |_| MARKUP));
    let report = failure(|| by_equality(labelled).assert_ok());
    keep_for_browser(&report, env!("CARGO_TARGET_TMPDIR"), "drive");
}

/// The test that the others start in a child process. `SUBJECT` tells it what to do, and by default it passes.
#[test]
fn subject() {
    let lamps = |is_right: bool| {
        let holds: fn(&Lamps, &Lit) -> bool =
            if is_right { |_, lit| lit.count() <= 4 } else { |_, lit| lit.count() <= 1 };
        Lamps::new().with(Property::always("few", holds))
    };
    let noisy = || {
        with_effect(|code, action| {
            println!("performs {action:?}");
            if action == Action::Sync {
                eprintln!("performs a complaint");
            }
            code.records.durable -= u8::from(code.records.durable == 2);
        })
    };
    let dying = || {
        with_effect(|_, action| {
            eprintln!("performs {action:?}");
            if action == Action::Sync {
                process::exit(3);
            }
        })
    };
    let flaky = || {
        let calls = AtomicUsize::new(1);
        with_effect(move |_, action| assert!(action != Action::Crash || !calls.fetch_add(1, Relaxed).is_multiple_of(4)))
    };
    let endless = || drive!(counting(u64::MAX)).create(|_| Ok(())).perform(|(), (), _| Ok(()));
    match env::var("SUBJECT").unwrap_or_default().as_str() {
        "wrong model" => _ = check!(lamps(false)),
        "wrong checker" => checker!(lamps(false)).assert_no_discovery("few"),
        "walks" => _ = check!(lamps(false), Config::new().simulate(10)),
        "endless" => _ = check!(counting(u64::MAX)),
        "wrong code" => _ = lossy().assert_ok(),
        "wrong code in a child" => _ = lossy().child_process().assert_ok(),
        "noisy code" => _ = noisy().assert_ok(),
        "noisy code in a child" => _ = noisy().child_process().assert_ok(),
        "dying code" => _ = dying().child_process().assert_ok(),
        "flaky code" => _ = flaky().threads(1).assert_ok(),
        "code of an endless model" => _ = endless().sample(10_000).assert_ok(),
        "huge file" => {
            let found = Counterexample { steps: Vec::new(), back_to: None, explanation: Some("x".repeat(65 << 20)) };
            let (id, saved) =
                counterexample_file::keep(&request("Huge", &Options::default()), "small", "always", found);
            println!("{}", Page::default().save(&id, &saved).lines);
        }
        "code" => _ = correct().assert_ok(),
        "code in a child" => _ = correct().child_process().assert_ok(),
        "endless sample" => _ = correct().sample(u64::MAX).accept(["unused-option:walk_steps"]).assert_ok(),
        "endless code" => _ = correct().walk_steps(u64::MAX).assert_ok(),
        _ => println!("distinct states: {}", check!(lamps(true)).distinct_states),
    }
}

/// A directory in which [`subject`] runs. A shell must quote its name.
struct Project(TempDir);

impl Project {
    fn new() -> Self {
        Self(tempfile::Builder::new().prefix("it's $a project").tempdir().unwrap())
    }

    /// Returns the output of the test, which the command names exactly.
    fn run(&self, subject: &str, variables: &[(&str, &str)]) -> String {
        self.run_with(&["--exact", "pages::subject"], subject, variables)
    }

    fn run_with(&self, arguments: &[&str], subject: &str, variables: &[(&str, &str)]) -> String {
        let mut command = Command::new(env::current_exe().unwrap());
        self.output(command.args(arguments).arg("--show-output").envs(variables.iter().copied()), subject)
    }

    fn output(&self, command: &mut Command, subject: &str) -> String {
        command.env("SUBJECT", subject).env_remove("NEXTEST").env_remove("NEXTEST_TEST_NAME");
        printed(command.current_dir(&self.0))
    }
}

/// A function stands in for Cargo, which would build again. It checks the selection, and starts this program.
#[cfg(unix)]
#[test]
fn the_printed_command_repeats_only_the_failure() {
    let project = Project::new();
    for subject in ["wrong model", "wrong checker", "wrong code", "wrong code in a child"] {
        let first = project.run(subject, &[]);
        let command = line_of(&first, "repeat: ");
        assert_has(command, &[" cargo test -p proofmark-testing --test all ", "nodes"]);
        assert!(command.ends_with(" -- --exact pages::subject"), "{command}");

        let cargo = r#"cargo() { while [ "$1" != -- ]; do shift; done; shift; export PROOFMARK_PIN; "$0" "$@"; }"#;
        let mut shell = Command::new("sh");
        shell.arg("-c").arg(format!("{cargo}; {command}")).arg(env::current_exe().unwrap());
        let again = project.output(&mut shell, subject);
        assert_has(&again, &["1 failed"]);
        assert_eq!(line_of(&again, "pinned in: "), line_of(&first, "saved as: "));
        assert!(Path::new(line_of(&again, "page: ")).is_file());
    }
}

#[test]
fn a_test_that_ran_only_its_pin_says_so() {
    let project = Project::new();
    for (wrong, mended) in [("wrong model", "model"), ("wrong code", "code"), ("wrong code", "code in a child")] {
        let report = project.run(wrong, &[]);
        let pin = [("PROOFMARK_PIN", line_of(&report, "saved as: "))];
        let note = "note: the test ran only PROOFMARK_PIN";
        assert_has(&project.run(mended, &pin), &["1 passed", note]);

        // Without `--exact`, the pin may be that of another test.
        let among_others = project.run_with(&["pages::subject"], mended, &pin);
        assert!(among_others.contains("distinct states: 16") || among_others.contains("28 of 28"), "{among_others}");
        assert!(!among_others.contains("PROOFMARK_PIN"), "{among_others}");
    }
}

#[test]
fn the_pin_of_another_model_leaves_a_test_as_it_is() {
    let project = Project::new();
    let of_model = project.run("wrong model", &[]);
    let of_code = project.run("wrong code", &[]);
    let pin = |report| [("PROOFMARK_PIN", line_of(report, "saved as: "))];

    assert_has(&project.run("code", &pin(&of_model)), &["1 passed", "28 of 28", "is not used"]);
    assert_has(&project.run("model", &pin(&of_code)), &["1 passed", "distinct states: 16", "is not used"]);
    assert_has(&project.run("wrong code", &pin(&of_model)), &["1 failed", "Log diverges", "saved as: "]);
}

#[test]
fn variables_set_the_seed_and_the_time() {
    let project = Project::new();
    let result = |subject, start, seed| line_of(&project.run(subject, &[("PROOFMARK_SEED", seed)]), start).to_owned();
    for (subject, start) in [("walks", "saved as: "), ("code", "Log conforms: ")] {
        let usual = line_of(&project.run(subject, &[]), start).to_owned();
        assert_eq!(result(subject, start, "0"), usual);
        assert!(["1", "2", "3", "4"].into_iter().any(|seed| result(subject, start, seed) != usual), "{usual}");
    }

    let limit = [("PROOFMARK_TIME_LIMIT", "20ms")];
    assert_has(&project.run("endless", &limit), &["Machine is incomplete"]);
    assert_has(&project.run("endless code", &limit), &["Log is incomplete: the runs reached their `time_limit`"]);
    let of_model = project.run("code of an endless model", &[("PROOFMARK_TIME_LIMIT", "0.000001ms")]);
    let (_, cut) = of_model.split_once("the check of the model's own properties was cut short: ").expect(&of_model);
    assert!(cut.lines().next().unwrap().contains("time"), "{of_model}");
    assert_has(&project.run("code", &[("PROOFMARK_TIME_LIMIT", "5")]), &["1 failed", "PROOFMARK_TIME_LIMIT is `5`"]);
}

#[test]
fn a_sample_that_the_variable_cuts_short_says_so() {
    let output = Project::new().run("endless sample", &[("PROOFMARK_TIME_LIMIT", "300ms")]);

    // On a busy machine, the time may be over before the sample has tested anything.
    if !output.contains("Log is vacuous") {
        assert_has(&output, &["1 passed", "PROOFMARK_TIME_LIMIT ended the sample after"]);
    }
}

#[test]
fn a_failure_that_cannot_be_saved_has_no_advice_on_its_page() {
    let project = Project::new();
    fs::write(project.0.path().join(".proofmark"), "").unwrap();
    for subject in ["wrong model", "wrong code"] {
        let output = project.run(subject, &[]);
        assert_has(&output, &["1 failed", "not saved: "]);
        assert!(!output.contains("Open the page"), "{output}");
    }
}

#[test]
fn a_failure_without_a_page_has_no_advice_on_it() {
    let project = Project::new();
    for subject in ["wrong model", "wrong code"] {
        let page = line_of(&project.run(subject, &[]), "page: ").to_owned();
        fs::remove_file(&page).unwrap();
        fs::create_dir(&page).unwrap();

        let output = project.run(subject, &[]);
        assert_has(&output, &["\nno page: ", "\nsaved as: "]);
        assert!(!output.contains("Open the page"), "{output}");
        assert_eq!(output.contains(".pin_file(FILE)"), subject == "wrong code", "{output}");
    }
}

/// A full disk leaves such a directory.
#[test]
fn git_ignores_the_failures_in_a_directory_that_was_empty() {
    let project = Project::new();
    let directory = project.0.path().join(".proofmark/counterexamples");
    fs::create_dir_all(&directory).unwrap();
    project.run("wrong model", &[]);
    assert_eq!(fs::read_to_string(directory.join(".gitignore")).unwrap(), "*\n");
}

#[test]
fn a_file_that_is_too_large_for_a_pin_gets_the_command_of_the_whole_test() {
    let output = Project::new().run("huge file", &[]);
    assert_has(&output, &["too large for a pin", "\nrepeat: PROOFMARK_PIN='' "]);
}

#[test]
fn the_output_of_the_shrunk_run_is_marked_and_comes_last() {
    let noise = "\nperforms Append\nperforms Append\nperforms Sync\nperforms a complaint\n";
    for (subject, expected) in
        [("noisy code", noise), ("noisy code in a child", noise), ("dying code", "\nperforms Append\n")]
    {
        let printed = Project::new().run(subject, &[]);
        let (_, marked) = printed.split_once(output::START).expect(&printed);
        let (marked, rest) = marked.split_once(output::END).unwrap();
        assert_eq!(marked, expected);
        assert!(rest.contains("Log diverges") && !rest.contains("\nperforms"), "{rest}");
    }
}

#[test]
fn only_the_repetition_of_flaky_code_that_fails_is_called_so() {
    let printed = Project::new().run("flaky code", &[]);
    assert_has(&printed, &["---- repetition 1 of the flaky run ----"]);
    assert!(printed.matches("==== repetition ").count() == 1 && !printed.contains(output::START), "{printed}");
}

#[test]
fn tests_with_the_same_failure_have_their_own_pages() {
    let report = || failure(|| lossy().assert_ok());
    let own = report();
    let other = thread::Builder::new().name("worker".to_owned()).spawn(report).unwrap().join().unwrap();
    assert_eq!(line_of(&own, "saved as: "), line_of(&other, "saved as: "));
    assert_ne!(line_of(&own, "page: "), line_of(&other, "page: "));

    // The name of that thread would select no test.
    assert_has(line_of(&own, "repeat: "), &[" --exact pages::tests_with_the_same_failure_have_their_own_pages"]);
    assert!(!line_of(&other, "repeat: ").contains("--exact worker"), "{other}");
}

#[test]
fn a_pin_that_would_fill_the_memory_is_refused() {
    let project = Project::new();
    let file = project.0.path().join("dense.json");
    fs::write(&file, format!("[{}0]", "{},".repeat(2_500_000))).unwrap();
    assert_has(&failure(|| correct().pin_file(&file).assert_ok()), &["cannot use the pin", "it has too many values"]);
}
