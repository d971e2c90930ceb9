//! Applies the tutorials' diffs to copies of their examples, so that an example needs no switch for its bugs.

use std::path::Path;
use std::{env, fs};

fn main() {
    ordinary_code();
    threads();
}

fn ordinary_code() {
    let [bug, production_size, pin, no_sync] = &diffs("docs/tutorials/ordinary-code.md");
    let code = read("examples/ordinary-code/src/lib.rs");
    let test = read("examples/ordinary-code/tests/conformance.rs");
    let crashes = read("examples/ordinary-code/tests/crashes.rs");
    let crashes = replace_once(&crashes, "#[test]\nfn the_outbox_survives_crashes()", "pub fn run()");

    let modules = [
        ("faulty_outbox", apply(bug, &code)),
        ("correct", callable(&test, "::outbox")),
        ("faulty", callable(&test, "crate::faulty_outbox")),
        ("faulty_with_production_size", callable(&apply(production_size, &test), "crate::faulty_outbox")),
        ("faulty_with_pin", callable(&apply(pin, &test), "crate::faulty_outbox")),
        ("correct_with_pin", callable(&apply(pin, &test), "::outbox")),
        ("unsynced_outbox", format!("#![allow(dead_code)]\n{}", apply(no_sync, &code))),
        ("unsynced", with_outbox(&crashes, "crate::unsynced_outbox")),
    ];
    write("ordinary_code.rs", &modules);
}

fn threads() {
    let [relaxed, early, pin] = &diffs("docs/tutorials/threads.md");
    let code = read("examples/threads/src/lib.rs");
    let test = read("examples/threads/src/tests.rs");
    let only_pin =
        replace_once(&apply(pin, &test), "\"early-release.json\")", "crate::SAVED.get().unwrap()).max_calls(0)");

    let version = |code: &str, test: &str| {
        let test = as_function(test, "queue", "threads");
        replace_once(code, "mod tests;", &format!("pub mod tests {{\n{test}}}"))
    };
    let modules = [
        ("correct", version(&code, &test)),
        ("early", version(&apply(early, &code), &test)),
        ("relaxed", version(&apply(relaxed, &code), &test)),
        ("early_with_pin", version(&apply(early, &code), &only_pin)),
        ("correct_with_pin", version(&code, &only_pin)),
    ];
    write("threads.rs", &modules);
}

fn diffs<const N: usize>(path: &str) -> [String; N] {
    let text = read(path);
    let diffs: Vec<_> = text.split("```").filter_map(|block| block.strip_prefix("diff\n")).map(str::to_owned).collect();
    diffs.try_into().unwrap_or_else(|_| panic!("{path} must have {N} diffs"))
}

fn write(file: &str, modules: &[(&str, String)]) {
    let modules: Vec<_> = modules.iter().map(|(name, source)| format!("mod {name} {{\n{source}}}\n")).collect();
    fs::write(Path::new(&env::var_os("OUT_DIR").unwrap()).join(file), modules.concat()).unwrap();
}

/// Reads a file of the repository.
fn read(path: &str) -> String {
    println!("cargo::rerun-if-changed=../../{path}");
    fs::read_to_string(Path::new("../..").join(path)).unwrap()
}

/// Applies one hunk, which has no header.
fn apply(diff: &str, source: &str) -> String {
    let without = |mark| -> String {
        diff.split_inclusive('\n').filter(|line| !line.starts_with(mark)).map(|line| &line[1..]).collect()
    };
    replace_once(source, &without('+'), &without('-'))
}

/// Turns a test into a function `run`, which returns the `Coverage` of this module of `proofmark_testing`.
fn as_function(test: &str, name: &str, module: &str) -> String {
    let signature = format!("pub fn run() -> proofmark_testing::{module}::Coverage");
    let test = replace_once(test, &format!("#[test]\nfn {name}()"), &signature);
    test.replace(".assert_ok();", ".assert_ok()")
}

/// Turns the outbox's test into a function that tests the given version of the outbox.
fn callable(test: &str, outbox: &str) -> String {
    with_outbox(&as_function(test, "the_outbox_follows_its_model", "driver"), outbox)
}

/// Makes a test import the shared model and the given version of the outbox.
fn with_outbox(test: &str, outbox: &str) -> String {
    let test = replace_once(test, "mod model;", "use crate::model;");
    replace_once(&test, "use outbox::", &format!("use {outbox}::"))
}

fn replace_once(source: &str, old: &str, new: &str) -> String {
    assert_eq!(source.matches(old).count(), 1, "the example must have this text once:\n{old}");
    source.replace(old, new)
}
