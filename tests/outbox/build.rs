//! Applies the tutorial's diffs to copies of the example, so that the example itself needs no switch for its bug.

use std::path::Path;
use std::{env, fs};

fn main() {
    let tutorial = read("docs/tutorials/ordinary-code.md");
    let diffs: Vec<_> = tutorial.split("```").filter_map(|block| block.strip_prefix("diff\n")).collect();
    let [bug, production_size, pin] = diffs[..] else { panic!("the tutorial must have three diffs") };
    let code = read("examples/ordinary-code/src/lib.rs");
    let test = read("examples/ordinary-code/tests/conformance.rs");

    let modules = [
        ("faulty_outbox", apply(bug, &code)),
        ("correct", callable(&test, "::outbox")),
        ("faulty", callable(&test, "crate::faulty_outbox")),
        ("faulty_with_production_size", callable(&apply(production_size, &test), "crate::faulty_outbox")),
        ("faulty_with_pin", callable(&apply(pin, &test), "crate::faulty_outbox")),
        ("correct_with_pin", callable(&apply(pin, &test), "::outbox")),
    ];
    let text = modules.map(|(name, source)| format!("mod {name} {{\n{source}}}\n")).concat();
    fs::write(Path::new(&env::var_os("OUT_DIR").unwrap()).join("versions.rs"), text).unwrap();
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

/// Turns the test into a function `run`, which tests the given version of the outbox and returns its coverage.
fn callable(test: &str, outbox: &str) -> String {
    let signature = "pub fn run() -> proofmark_testing::driver::Coverage";
    let test = replace_once(test, "#[test]\nfn the_outbox_follows_its_model()", signature);
    let test = replace_once(&test, ".run();", ".run()");
    let test = replace_once(&test, "mod model;", "use crate::model;");
    replace_once(&test, "use outbox::", &format!("use {outbox}::"))
}

fn replace_once(source: &str, old: &str, new: &str) -> String {
    assert_eq!(source.matches(old).count(), 1, "examples/ordinary-code must have this text once:\n{old}");
    source.replace(old, new)
}
