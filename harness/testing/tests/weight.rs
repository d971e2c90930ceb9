//! A user's first test builds few crates.

use std::collections::BTreeSet;
use std::process::Command;

#[test]
fn the_default_features_need_few_crates() {
    assert_light("", MAX_CRATES);
}

#[test]
fn loom_adds_few_crates() {
    assert_light("loom", MAX_CRATES + 25);
}

fn assert_light(features: &str, max_crates: usize) {
    let arguments = ["tree", "--offline", "--package=proofmark-testing", "--edges=normal,build", "--prefix=none"];
    let output = Command::new(env!("CARGO")).args(arguments).args(["--features", features]).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let tree = String::from_utf8(output.stdout).unwrap();
    let crates: BTreeSet<_> = tree.lines().map(|line| line.trim_end_matches(" (*)")).collect();
    assert!(crates.len() <= max_crates, "{} crates: {crates:#?}", crates.len());

    let has = |name: &str| crates.iter().any(|line| line.split(' ').next() == Some(name));
    assert!(has("stateright"));
    // `cc` needs a C compiler. loom's coroutines depend on it, but use it only on rare targets.
    assert!(!has("cc") || features == "loom", "it builds cc");
    // tokio also loses modules under `--cfg loom`.
    for heavy in ["askama", "axum", "chrono", "clap", "shuttle", "tokio"] {
        assert!(!has(heavy), "it builds {heavy}");
    }
}

const MAX_CRATES: usize = 90;
