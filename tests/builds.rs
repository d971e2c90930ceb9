//! The documented commands and users' tests build only what they need, and nothing expensive twice.

use cargo_metadata::MetadataCommand;
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

/// Cargo compiles a crate again, with all that depends on it, if it has other features.
#[test]
fn the_tests_reuse_the_build_of_the_first_command() {
    assert_reused(&crates("-p quickstart --edges normal,build"), &of_main_tests());

    // The whole program gives the command line more features. It is not optimised, and compiles quickly.
    let optimised = crates("-p quickstart --edges normal,build --prune proofmark-harness");
    assert_reused(&optimised, &crates("--workspace"));
}

/// Only the command line and the crates that it adds may be compiled again. They are not optimised.
#[test]
fn the_explorer_reuses_the_build_of_the_first_command() {
    let (_, alias) = include_str!("../.cargo/config.toml").split_once("explore = \"run ").unwrap();
    let (selection, _) = alias.split_once(" -- ").unwrap();
    let with_explorer = crates(&format!("{selection} --edges normal,build"));
    assert!(with_explorer.iter().any(|line| name(line) == "axum"), "{with_explorer:#?}");

    let mut shared = crates("-p quickstart --edges normal,build --prune proofmark-harness");
    shared.retain(|line| name(line) != "quickstart");
    assert_reused(&shared, &with_explorer);
}

#[test]
fn the_first_command_builds_neither_the_store_nor_a_server() {
    let built = crates("-p quickstart --edges normal,build");
    assert_lacks(&built, STORE_AND_SERVERS);
    assert_lacks(&built, &["proofmark-testing", "tokio"]);
}

#[test]
fn the_main_tests_build_neither_the_store_nor_a_server() {
    assert_lacks(&of_main_tests(), STORE_AND_SERVERS);
}

/// Only `--workspace` gives them the features that the simulator needs.
#[test]
fn installed_programs_get_neither_the_simulator_nor_a_clock_that_can_be_paused() {
    let built = crates("-p proofmark -p proofmark-kv --edges normal,build");
    assert_lacks(&built, &["proofmark-hooks"]);

    let has_test_util = |line: &String| name(line) == "tokio" && line.contains("test-util");
    assert!(!built.iter().any(has_test_util));
    assert!(crates("--workspace").iter().any(has_test_util));
}

#[test]
fn the_store_and_the_ring_build_nothing_of_the_harness() {
    let built = crates("-p proofmark-kv -p proofmark-ring --features proofmark-ring/cli --edges normal,build");
    assert!(built.iter().any(|line| name(line) == "proofmark-input"), "{built:#?}");
    let harness = format!("({}", Path::new(env!("CARGO_MANIFEST_DIR")).join("harness").display());
    for line in &built {
        assert!(name(line) != "stateright" && !line.contains(&harness), "they build {line}");
    }
}

#[test]
fn an_edit_of_the_driver_rebuilds_no_model_and_no_mapping() {
    let users = crates("--workspace --invert proofmark-engine --edges normal,build");
    assert!(users.iter().any(|line| name(line) == "proofmark-registry"));
    for line in users {
        assert!(!line.starts_with("proofmark-mapping") && !line.starts_with("proofmark-model"), "{line}");
    }
}

#[test]
fn a_users_first_test_builds_few_crates() {
    let built = crates("-p proofmark-testing --edges normal,build");
    assert!(count(&built) <= MAX_CRATES, "{built:#?}");
    assert_lacks(&built, HEAVY);
    // It needs a C compiler. loom's coroutines depend on it, but use it only on rare targets.
    assert_lacks(&built, &["cc"]);
}

#[test]
fn loom_adds_few_crates() {
    let built = crates("-p proofmark-testing --features loom --edges normal,build");
    assert!(count(&built) <= MAX_CRATES + 25, "{built:#?}");
    assert_lacks(&built, HEAVY);
}

#[test]
fn the_explorer_of_a_test_builds_only_what_it_needs() {
    let built = crates("-p proofmark-testing --features explorer --edges normal,build");
    assert!(count(&built) <= MAX_CRATES + 75, "{built:#?}");
    assert_lacks(&built, &["proofmark-harness", "proofmark-faults"]);
    assert_lacks(&built, &["cc", "clap", "regex", "utoipa"]);
}

/// A user's program with `default-features = false` would lose the items that a new default feature covers.
#[test]
fn no_default_feature_is_added_unnoticed() {
    let metadata = MetadataCommand::new().no_deps().exec().unwrap();
    let mut defaults = BTreeSet::new();
    for package in &metadata.packages {
        let features = package.features.get("default").into_iter().flatten();
        defaults.extend(features.map(|feature| format!("{}/{feature}", package.name)));
    }
    assert_eq!(Vec::from_iter(defaults), DEFAULT_FEATURES);
}

#[track_caller]
fn assert_reused(earlier: &BTreeSet<String>, later: &BTreeSet<String>) {
    let differing: Vec<_> = earlier.difference(later).collect();
    let wanted: Vec<_> = later.iter().filter(|line| differing.iter().any(|other| name(other) == name(line))).collect();
    assert!(differing.is_empty(), "let quickstart enable the features of {wanted:#?} instead of {differing:#?}");
}

#[track_caller]
fn assert_lacks(built: &BTreeSet<String>, unwanted: &[&str]) {
    assert!(built.iter().any(|line| name(line) == "proofmark-check"), "{built:#?}");
    for line in built {
        assert!(!unwanted.contains(&name(line)), "it builds {line}");
    }
}

/// Returns the crates that `cargo test-main` builds.
fn of_main_tests() -> BTreeSet<String> {
    let lines = include_str!("../.cargo/config.toml").lines();
    crates(&lines.filter(|line| line.starts_with("    -p ")).collect::<String>())
}

/// Returns a line with the name, the version and the features of each crate that `cargo tree` lists.
fn crates(selection: &str) -> BTreeSet<String> {
    let options = ["tree", "--offline", "--prefix", "none", "--format", "{p} [{f}]"];
    let output = Command::new(env!("CARGO")).args(options).args(selection.split_whitespace()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let lines = String::from_utf8(output.stdout).unwrap();
    lines.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}

/// Counts a crate once, even if build scripts need it with other features.
fn count(built: &BTreeSet<String>) -> usize {
    built.iter().map(|line| line.split('[').next()).collect::<BTreeSet<_>>().len()
}

fn name(line: &str) -> &str {
    line.split(' ').next().unwrap_or_default()
}

const MAX_CRATES: usize = 90;

/// Crates that a user's test must not need. tokio also loses modules under `--cfg loom`.
const HEAVY: &[&str] = &["askama", "axum", "chrono", "clap", "shuttle", "tokio"];

const STORE_AND_SERVERS: &[&str] =
    &["axum", "cel", "proofmark-impl", "proofmark-ring", "rusqlite", "rustls", "timely", "utoipa"];

const DEFAULT_FEATURES: &[&str] = &[
    "proofmark-explore/server",
    "proofmark-export/openapi",
    "proofmark-harness/distributed",
    "proofmark-harness/explorer",
    "proofmark-harness/faults",
    "proofmark-loom/mutants",
    "proofmark-shuttle/mutants",
    "proofmark-sim/hooks",
    "proofmark-threads/loom",
    "proofmark-threads/shuttle",
];
