//! Allowed dependencies between crates. That model and code are independent witnesses is a fact of the manifests, and
//! it is read here: dev- and build-dependencies count as much as any other.
//!
//! Our crates are named without `proofmark-`. A name that ends in `*` stands for all that begin like it.

use cargo_metadata::{MetadataCommand, Package};
use std::collections::BTreeMap;
use std::path::Path;

/// The harness from the bottom up. Each crate may import those before it, and [`SHARED`].
const HARNESS: &[&[&str]] = &[
    // The base. Of these, only the vocabulary knows Stateright.
    &["base", "hooks", "ptrace", "vocabulary"],
    // The checker.
    &["check", "row"],
    // The tools.
    &["history", "scenario", "faults", "conform", "export", "engine", "threads", "sim", "registry", "explore"],
    // The front door, and the command line.
    &["testing", "harness"],
];

/// The crates that both code and harness may import. They import none of ours.
const SHARED: &[&str] = &["core", "input", "recorder", "test-support"];

/// The production code. Each crate may import those before it, and [`SHARED`].
const CODE: &[&str] = &["ring-core", "ring", "protocols", "loom", "shuttle", "impl", "kv"];

/// What the other crates may import. The first row that covers a crate applies, and a crate without one is a violation.
const OTHERS: &[(&[&str], &[&[&str]])] = &[
    (&["model-parts"], &[&["vocabulary"]]),
    // A model knows the specifications and makes its row, but knows no code and no conformance check.
    (&["model-*"], &[&["vocabulary", "row", "model-parts", "model-problems"]]),
    (&["models"], &[&["vocabulary", "row", "model-*"]]),
    (&["models-tests"], &[&["vocabulary", "models", "test-support"]]),
    // The mappings are where code and models meet.
    (&["mapping-*"], &[SHARED, CODE, HARNESS[0], HARNESS[1], &["model*", "mapping-*"], MAPPINGS_TOOLS]),
    (
        &["protocols-tests", "impl-tests", "simulation-tests"],
        &[SHARED, CODE, &["scenario", "sim", "testing", "threads"]],
    ),
    // The installed programs must not contain the simulator.
    (&["proofmark", "quickstart"], &[SHARED, CODE, HARNESS[0], HARNESS[1], PROGRAMS_PARTS]),
    // The examples import what users do.
    (&["outbox", "spsc", "tutorials"], &[&["testing", "outbox"]]),
    (&["quorum"], &[&["sim"]]),
    (&["transfers"], &[&["impl", "test-support"]]),
    (&["counter", "tally"], &[&["raft-rs", "openraft"]]),
    // The recorders and the benchmarks have workspaces of their own, and nothing else may import them.
    (&["raft-runs"], &[&["base", "conform", "export", "mapping-raft-traces", "scenario"]]),
    (&["raft-rs", "openraft"], &[&["conform", "raft-runs", "testing"]]),
    (&["bench*"], &[SHARED, CODE, &["check", "history", "testing", "vocabulary", "model-*", "bench*"]]),
];

const MAPPINGS_TOOLS: &[&str] = &["conform", "engine", "faults", "scenario"];

const PROGRAMS_PARTS: &[&str] =
    &["engine", "harness", "history", "registry", "scenario", "model*", "mapping-*", "quickstart", "quorum"];

/// Imports against the order of [`HARNESS`]. Only tests can have them, since Cargo refuses other cycles.
const BACKWARDS: &[(&str, &str)] = &[("check", "threads"), ("hooks", "sim"), ("hooks", "testing"), ("sim", "testing")];

/// The crates that may import Stateright.
const WITH_STATERIGHT: &[&str] =
    &["vocabulary", "check", "engine", "testing", "harness", "models-tests", "outbox", "tutorials", "bench*"];

/// Packages by name, each with the names of everything that its manifest imports, whatever the section.
type Graph = BTreeMap<String, Vec<String>>;

/// Returns whether one of the patterns stands for a package.
fn covers(patterns: &[&str], package: &str) -> bool {
    let name = package.strip_prefix("proofmark-").unwrap_or(package);
    patterns.iter().any(|pattern| pattern.strip_suffix('*').map_or(*pattern == name, |start| name.starts_with(start)))
}

/// Returns which of our crates a package may import, or `None` if the rule does not know it.
fn allowed_imports(package: &str) -> Option<Vec<&'static str>> {
    if covers(SHARED, package) {
        return Some(Vec::new());
    }
    for chain in [HARNESS.concat(), CODE.to_vec()] {
        if let Some(place) = chain.iter().position(|name| covers(&[name], package)) {
            let backwards = BACKWARDS.iter().filter(|(from, _)| *from == chain[place]).map(|(_, to)| to);
            return Some(chain[..place].iter().chain(SHARED).chain(backwards).copied().collect());
        }
    }
    OTHERS.iter().find(|(names, _)| covers(names, package)).map(|(_, imports)| imports.concat())
}

/// Returns a sentence for each import that the rule does not allow.
fn violations(graph: &Graph) -> Vec<String> {
    let mut found = Vec::new();
    for (name, imports) in graph {
        let Some(allowed) = allowed_imports(name) else {
            found.push(format!("{name} has no row in the rule"));
            continue;
        };
        // A crate imports itself to enable features for its tests.
        for import in imports.iter().filter(|import| *import != name) {
            let is_ours = import.starts_with("proofmark") || graph.contains_key(import);
            let is_allowed = if import == "stateright" {
                covers(WITH_STATERIGHT, name)
            } else {
                !is_ours || covers(&allowed, import)
            };
            if !is_allowed {
                found.push(format!("{name} may not import {import}"));
            }
        }
    }
    found
}

/// The packages of a workspace of ours. Only manifests are read: no dependency is resolved or downloaded.
fn workspace(manifest: &Path) -> Graph {
    let metadata = MetadataCommand::new().manifest_path(manifest).no_deps().exec().unwrap();
    let imports = |package: &Package| package.dependencies.iter().map(|import| import.name.clone()).collect();
    metadata.packages.iter().map(|package| (package.name.to_string(), imports(package))).collect()
}

fn graph(edges: &[(&str, &[&str])]) -> Graph {
    let owned = |imports: &[&str]| imports.iter().map(ToString::to_string).collect();
    edges.iter().map(|(name, imports)| ((*name).to_owned(), owned(imports))).collect()
}

#[test]
fn imports_follow_the_rule() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let packages: Graph = [".", "benches", "recorders"]
        .iter()
        .flat_map(|folder| workspace(&root.join(folder).join("Cargo.toml")))
        .collect();
    assert_eq!(violations(&packages), Vec::<String>::new());

    let others = OTHERS.iter().flat_map(|(names, _)| *names);
    for name in HARNESS.concat().iter().chain(SHARED).chain(CODE).chain(others) {
        assert!(packages.keys().any(|package| covers(&[name], package)), "{name} is in the rule, but does not exist");
    }
}

#[test]
fn a_planted_violation_is_noticed() {
    let planted = [
        ("proofmark-harness", "proofmark-models"),
        ("proofmark-check", "proofmark-engine"),
        ("proofmark-base", "stateright"),
        ("proofmark-conform", "proofmark-engine"),
        ("proofmark-threads", "proofmark-testing"),
        ("proofmark-kv", "proofmark-base"),
        ("proofmark-conform", "proofmark-harness"),
        ("proofmark-registry", "proofmark-explore"),
        ("proofmark-models", "proofmark-harness"),
        ("proofmark-models", "proofmark"),
        ("proofmark-model-raft", "proofmark-impl"),
        ("proofmark-model-raft", "proofmark-registry"),
        ("proofmark-row", "proofmark-conform"),
        ("proofmark-model-raft", "proofmark-model-paxos"),
        ("proofmark-model-raft", "proofmark-mapping-raft"),
        ("proofmark-vocabulary", "proofmark-models"),
        ("proofmark", "proofmark-bench-runner"),
        ("proofmark", "proofmark-sim"),
        ("quickstart", "proofmark-sim"),
        ("proofmark-models", "proofmark-impl"),
        ("proofmark-impl", "stateright"),
        ("proofmark-impl", "proofmark-vocabulary"),
        // Also one that has no row yet.
        ("proofmark-impl", "proofmark-explorer"),
    ];
    for (name, import) in planted {
        let expected = format!("{name} may not import {import}");
        assert_eq!(violations(&graph(&[(name, &["serde", import])])), [expected]);
    }
    let unlisted = graph(&[("proofmark-explorer", &["stateright"])]);
    assert_eq!(violations(&unlisted), ["proofmark-explorer has no row in the rule"]);
}

/// The section of a manifest makes no difference: a dev-dependency that breaks the rule breaks it.
#[test]
fn every_section_of_a_manifest_is_read() {
    let directory = tempfile::tempdir().unwrap();
    let manifest = directory.path().join("Cargo.toml");
    std::fs::create_dir(directory.path().join("src")).unwrap();
    std::fs::write(directory.path().join("src/lib.rs"), "").unwrap();
    std::fs::write(&manifest, MANIFEST).unwrap();

    let mut found = violations(&workspace(&manifest));
    found.sort();
    assert_eq!(
        found,
        ["harness", "impl", "models"].map(|name| format!("proofmark-vocabulary may not import proofmark-{name}"))
    );
}

const MANIFEST: &str = r#"
[package]
name = "proofmark-vocabulary"
version = "0.0.0"
[dependencies]
renamed = { package = "proofmark-models", version = "0" }
[build-dependencies]
proofmark-impl = "0"
[target.'cfg(unix)'.dev-dependencies]
proofmark-harness = "0"
[workspace]
"#;
