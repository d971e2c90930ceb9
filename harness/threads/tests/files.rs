//! The saved file and the output of a failure, and the environment variables.

use crate::fails;
use crate::histories::{counter, losing_counter};
use crate::processes::INNER;
use proofmark_base::output::{END, START};
use proofmark_test_support::reports::{file_in, line_of, printed, this_test};
use proofmark_threads::Threads;
use std::path::Path;
use std::sync::atomic::Ordering::SeqCst;
use std::{env, fs};

#[test]
fn a_saved_failure_is_a_pin_with_readable_steps() {
    let report = fails(losing_counter(), &["\npage: ", "\nrepeat: PROOFMARK_PIN=", "`.pin_file(FILE)`"]);
    let file = &file_in(&report);
    let text = fs::read_to_string(file).unwrap();
    assert!(text.contains(r#""action": "main thread: get → 1""#), "{text}");

    let pinned = fails(losing_counter().max_calls(0).pin_file(file), &[&format!("\npinned in: {file}")]);
    assert_eq!(pinned.split("\npage: ").next(), report.split("\npage: ").next());
    let mended = counter().operation("bump", |counter, _| _ = counter.fetch_add(1, SeqCst));
    assert_eq!(mended.max_calls(0).pin_file(file).assert_ok().scenarios, 1);
    fails(counter().pin_file(file), &["is vacuous", "`bump` is none of the calls"]);
}

#[test]
fn a_failure_without_calls_can_be_pinned() {
    let test = || Threads::loom(|| panic!("planted")).operation("rest", |_: &mut std::sync::Arc<()>, _| ());
    let report = fails(test().max_calls(2), &["panics: planted"]);
    fails(test().max_calls(0).pin_file(file_in(&report)), &["panics: planted"]);
}

#[test]
fn a_file_that_is_no_failure_of_threads_is_refused() {
    fails(counter().pin_file("missing.json"), &["cannot run: the pin missing.json is invalid"]);
    let of_nodes = "../../tests/data/node-pins/bc0cc689/older-log.json";
    fails(counter().pin_file(of_nodes), &["not a failure of a `Threads` test"]);
}

#[test]
fn a_hang_has_a_page() {
    let test = Threads::loom(|| ()).operation("sleep", |_, _| std::thread::sleep(std::time::Duration::MAX));
    let report = fails(test.run_timeout(std::time::Duration::from_millis(200)), &["an interleaving hangs"]);
    assert!(Path::new(line_of(&report, "page: ")).is_file());
}

#[test]
fn the_variables_select_the_runs_and_the_output_of_the_failure_comes_last() {
    if let Ok(version) = env::var(INNER) {
        let test = Threads::shuttle(shuttle::sync::atomic::AtomicUsize::default).operation("take", move |next, _| {
            let ticket = if version == "broken" { next.load(SeqCst) } else { next.fetch_add(1, SeqCst) };
            next.fetch_max(ticket + 1, SeqCst);
            println!("out {ticket}");
            eprintln!("err {ticket}");
            ticket
        });
        test.max_calls(2).random_scenarios(0, 0).runs(40).assert_ok();
        return;
    }

    let found = run_inner("broken", ("PROOFMARK_SEED", "5"));
    let output = format!("{START}\nout 0\nerr 0\nout 0\nerr 0\n{END}");
    assert!(found.contains(&output), "{found}");
    let file = &file_in(&found);
    assert!(fs::read_to_string(file).unwrap().contains(r#""seed": 5"#));

    let repeated = run_inner("broken", ("PROOFMARK_PIN", file));
    assert!(repeated.contains(&format!("pinned in: {file}")) && repeated.contains(&output), "{repeated}");
    assert!(run_inner("mended", ("PROOFMARK_PIN", file)).contains("note: the test ran only PROOFMARK_PIN"));
    let foreign = format!("{file}.foreign");
    fs::write(&foreign, fs::read_to_string(file).unwrap().replace(r#""test": ""#, r#""test": "other::"#)).unwrap();
    let searched = run_inner("mended", ("PROOFMARK_PIN", &foreign));
    assert!(searched.contains("belongs to the test other::") && !searched.contains("ran only"), "{searched}");
    assert!(run_inner("mended", ("PROOFMARK_TIME_LIMIT", "0.001ms")).contains("has reached its `time_limit`"));
    assert!(run_inner("mended", ("PROOFMARK_SEED", "x")).contains("cannot run: PROOFMARK_SEED is `x`"));
}

#[test]
fn a_pin_that_passes_on_real_threads_does_not_end_the_test() {
    let test =
        |is_broken: bool| Threads::real(|| ()).operation("rest", move |_, _| assert!(!is_broken)).max_calls(2).runs(1);
    if env::var_os(INNER).is_some() {
        test(false).random_scenarios(0, 0).accept(["one-processor"]).assert_ok();
        return;
    }

    let report = fails(test(true), &["panics"]);
    let output = run_inner("mended", ("PROOFMARK_PIN", &file_in(&report)));
    assert!(output.contains("did not recur") && !output.contains("ran only"), "{output}");
}

/// Runs the current test again with a variable, and returns all that it prints.
fn run_inner(version: &str, (name, value): (&str, &str)) -> String {
    printed(this_test().env(INNER, version).env(name, value))
}
