//! Allowed dependencies between crates. That model and code are independent witnesses is a fact of the manifests, and
//! it is read here: dev- and build-dependencies count as much as any other.

use cargo_metadata::{MetadataCommand, Package};
use std::collections::BTreeMap;
use std::path::Path;

/// The allowed imports of each of our crates: our crates by name, and whether Stateright. A crate that is not listed is
/// a violation, so a new one is entered here before it is built.
const RULE: &[Row] = &[
    Row { name: SUPPORT, ours: &[], stateright: false },
    Row { name: "proofmark-core", ours: &[], stateright: false },
    Row { name: "proofmark-ring-core", ours: &[], stateright: false },
    Row { name: "proofmark-text", ours: &[], stateright: false },
    Row { name: "proofmark-ring", ours: &["proofmark-ring-core", "proofmark-text"], stateright: false },
    Row { name: "proofmark-ring-cli", ours: &["proofmark-ring", "proofmark-input"], stateright: false },
    Row { name: "proofmark-protocols", ours: &["proofmark-core"], stateright: false },
    Row {
        name: "proofmark-protocols-tests",
        ours: &["proofmark-protocols", "proofmark-core", "proofmark-loom", "proofmark-shuttle", "proofmark-threads"],
        stateright: false,
    },
    Row {
        name: "proofmark-impl",
        ours: &["proofmark-core", "proofmark-protocols", "proofmark-ring-core"],
        stateright: false,
    },
    Row {
        name: "proofmark-impl-tests",
        ours: &["proofmark-core", "proofmark-ring-core", "proofmark-impl", "proofmark-testing"],
        stateright: false,
    },
    Row { name: "proofmark-kv", ours: &["proofmark-core", "proofmark-impl", "proofmark-input"], stateright: false },
    // The sources of the lock table, compiled against other threads.
    Row { name: "proofmark-loom", ours: &[], stateright: false },
    Row { name: "proofmark-shuttle", ours: &[], stateright: false },
    Row { name: "proofmark-stress", ours: &[], stateright: false },
    // Programs of users depend on it.
    Row { name: "proofmark-recorder", ours: &[], stateright: false },
    Row { name: "proofmark-vocabulary", ours: &[], stateright: true },
    Row { name: "proofmark-input", ours: &["proofmark-text"], stateright: false },
    Row { name: "proofmark-shrink", ours: &[], stateright: false },
    Row {
        name: "proofmark-check",
        ours: &["proofmark-vocabulary", "proofmark-child", "proofmark-shrink", "proofmark-threads"],
        stateright: true,
    },
    Row {
        name: "proofmark-engine",
        ours: &["proofmark-vocabulary", "proofmark-check", "proofmark-child", "proofmark-text"],
        stateright: true,
    },
    // The tests of users depend on it alone.
    Row {
        name: "proofmark-testing",
        ours: &[
            "proofmark-vocabulary",
            "proofmark-check",
            "proofmark-threads",
            "proofmark-engine",
            "proofmark-nodes",
            "proofmark-sim",
            "proofmark-explore",
            "proofmark-registry",
        ],
        stateright: true,
    },
    Row {
        name: "proofmark-nodes",
        ours: &["proofmark-vocabulary", "proofmark-check", "proofmark-child", "proofmark-engine", "proofmark-monitors"],
        stateright: true,
    },
    Row {
        name: "proofmark-threads",
        ours: &[
            "proofmark-check",
            "proofmark-child",
            "proofmark-engine",
            "proofmark-hooks",
            "proofmark-linearizability",
        ],
        stateright: false,
    },
    Row { name: "proofmark-monitors", ours: &[], stateright: false },
    Row { name: "proofmark-disk", ours: &[], stateright: false },
    Row { name: "proofmark-child", ours: &["proofmark-text"], stateright: false },
    Row { name: "proofmark-linearizability", ours: &["proofmark-shrink"], stateright: false },
    Row { name: "proofmark-network", ours: &["proofmark-check"], stateright: false },
    // Programs of users depend on it alone.
    Row {
        name: "proofmark-history",
        ours: &["proofmark-linearizability", "proofmark-shrink", "proofmark-text"],
        stateright: false,
    },
    Row {
        name: "proofmark-scenario",
        ours: &["proofmark-history", "proofmark-shrink", "proofmark-text"],
        stateright: false,
    },
    Row { name: "proofmark-ptrace", ours: &[], stateright: false },
    Row {
        name: "proofmark-faults",
        ours: &[
            "proofmark-child",
            "proofmark-disk",
            "proofmark-history",
            "proofmark-input",
            "proofmark-ptrace",
            "proofmark-scenario",
            "proofmark-text",
        ],
        stateright: false,
    },
    Row {
        name: "proofmark-conform",
        ours: &[
            "proofmark-core",
            "proofmark-vocabulary",
            "proofmark-input",
            "proofmark-check",
            "proofmark-child",
            "proofmark-history",
            "proofmark-linearizability",
            "proofmark-row",
        ],
        stateright: false,
    },
    Row {
        name: "proofmark-row",
        ours: &["proofmark-vocabulary", "proofmark-input", "proofmark-check", "proofmark-text"],
        stateright: false,
    },
    Row {
        name: "proofmark-registry",
        ours: &[
            "proofmark-vocabulary",
            "proofmark-input",
            "proofmark-check",
            "proofmark-conform",
            "proofmark-row",
            "proofmark-engine",
        ],
        stateright: false,
    },
    Row {
        name: "proofmark-report",
        ours: &[
            "proofmark-vocabulary",
            "proofmark-check",
            "proofmark-conform",
            "proofmark-registry",
            "proofmark-engine",
        ],
        stateright: false,
    },
    Row { name: "proofmark-export", ours: &["proofmark-vocabulary", "proofmark-conform"], stateright: false },
    Row {
        name: "proofmark-explore",
        ours: &[
            "proofmark-vocabulary",
            "proofmark-input",
            "proofmark-check",
            "proofmark-conform",
            "proofmark-registry",
            "proofmark-shrink",
            "proofmark-export",
            "proofmark-text",
        ],
        stateright: false,
    },
    // Stateright is for its tests, which compare the two checkers. The guides among them use `proofmark-testing`.
    Row {
        name: "proofmark-harness",
        ours: &[
            "proofmark-testing",
            "proofmark-core",
            "proofmark-vocabulary",
            "proofmark-input",
            "proofmark-check",
            "proofmark-network",
            "proofmark-conform",
            "proofmark-registry",
            "proofmark-report",
            "proofmark-export",
            "proofmark-explore",
            "proofmark-faults",
            "proofmark-engine",
        ],
        stateright: true,
    },
    Row { name: "proofmark-model-parts", ours: &["proofmark-vocabulary"], stateright: false },
    Row {
        name: "proofmark-model-problems",
        ours: &["proofmark-vocabulary", "proofmark-model-parts", "proofmark-row"],
        stateright: false,
    },
    // A protocol's model knows the specifications and makes its row, but knows no code and no conformance check.
    Row {
        name: "proofmark-model-*",
        ours: &["proofmark-vocabulary", "proofmark-model-parts", "proofmark-model-problems", "proofmark-row"],
        stateright: false,
    },
    // All models under one name. Its tests compare our checker with Stateright's.
    Row { name: "proofmark-models", ours: &["proofmark-vocabulary", "proofmark-model-*"], stateright: true },
    // The mappings are where code and models meet.
    Row {
        name: "proofmark-mapping-*",
        ours: &[
            "proofmark-core",
            "proofmark-protocols",
            "proofmark-impl",
            "proofmark-ring",
            "proofmark-loom",
            "proofmark-shuttle",
            "proofmark-stress",
            "proofmark-vocabulary",
            "proofmark-conform",
            "proofmark-scenario",
            "proofmark-faults",
            "proofmark-model-*",
            "proofmark-monitors",
            "proofmark-mapping-lock-service",
            "proofmark-mapping-paxos",
            "proofmark-mapping-raft-traces",
            "proofmark-mapping-replicated-log",
            "proofmark-check",
            "proofmark-engine",
            "proofmark-input",
            "proofmark-row",
        ],
        stateright: false,
    },
    Row {
        name: "proofmark",
        ours: &[
            "proofmark-vocabulary",
            "proofmark-check",
            "proofmark-models",
            "proofmark-mapping-*",
            "proofmark-harness",
            "proofmark-kv",
            "proofmark-ring-cli",
            "proofmark-engine",
            "proofmark-history",
            "proofmark-input",
            "proofmark-registry",
            "proofmark-scenario",
            "quickstart",
            "quorum",
        ],
        stateright: false,
    },
    Row {
        name: "quickstart",
        ours: &[
            "proofmark-harness",
            "proofmark-model-*",
            "proofmark-mapping-*",
            "proofmark-check",
            "proofmark-vocabulary",
        ],
        stateright: false,
    },
    // Only its tests import the simulator.
    Row {
        name: "proofmark-hooks",
        ours: &["proofmark-shrink", "proofmark-sim", "proofmark-testing"],
        stateright: false,
    },
    // All but the first six are optional, or only for its tests.
    Row {
        name: "proofmark-sim",
        ours: &[
            "proofmark-child",
            "proofmark-disk",
            "proofmark-history",
            "proofmark-hooks",
            "proofmark-monitors",
            "proofmark-scenario",
            "proofmark-check",
            "proofmark-conform",
            "proofmark-export",
            "proofmark-recorder",
            "proofmark-testing",
            "proofmark-vocabulary",
            "proofmark-engine",
        ],
        stateright: false,
    },
    Row {
        name: "proofmark-simulation-tests",
        ours: &["proofmark-core", "proofmark-impl", "proofmark-scenario", "proofmark-sim", "proofmark-testing"],
        stateright: false,
    },
    Row { name: "quorum", ours: &["proofmark-sim"], stateright: false },
    Row { name: "outbox", ours: &["proofmark-testing"], stateright: true },
    Row { name: "spsc", ours: &["proofmark-testing"], stateright: false },
    Row { name: "tutorials", ours: &["outbox", "proofmark-testing"], stateright: true },
    Row { name: "proofmark-bench-launcher", ours: &[], stateright: false },
    // A workspace of its own: nothing else builds it, and nothing may import it.
    Row {
        name: "proofmark-protocol-benches",
        ours: &[
            "proofmark-core",
            "proofmark-lock-table-benches",
            "proofmark-protocols",
            "proofmark-replication-benches",
        ],
        stateright: false,
    },
    Row {
        name: "proofmark-benches",
        ours: &["proofmark-check", "proofmark-measurement", "proofmark-model-two-phase-commit", "proofmark-vocabulary"],
        stateright: true,
    },
    Row {
        name: "proofmark-replication-benches",
        ours: &["proofmark-core", "proofmark-measurement", "proofmark-protocols"],
        stateright: false,
    },
    Row {
        name: "proofmark-lock-table-benches",
        ours: &["proofmark-measurement", "proofmark-protocols"],
        stateright: false,
    },
    Row {
        name: "proofmark-detector-benches",
        ours: &["proofmark-core", "proofmark-impl", "proofmark-measurement"],
        stateright: false,
    },
    Row {
        name: "proofmark-store-benches",
        ours: &["proofmark-core", "proofmark-impl", "proofmark-measurement"],
        stateright: false,
    },
    Row { name: "proofmark-large-benches", ours: &["proofmark-input", "proofmark-measurement"], stateright: true },
    Row { name: "proofmark-ring-benches", ours: &["proofmark-ring-core", "proofmark-measurement"], stateright: false },
    Row { name: "proofmark-bench-runner", ours: &["proofmark-measurement", "proofmark-text"], stateright: false },
    Row {
        name: "proofmark-actor-benches",
        ours: &["proofmark-check", "proofmark-measurement", "proofmark-vocabulary"],
        stateright: true,
    },
    Row {
        name: "proofmark-driver-benches",
        ours: &["proofmark-check", "proofmark-measurement", "proofmark-testing"],
        stateright: false,
    },
    Row {
        name: "proofmark-plain-benches",
        ours: &["proofmark-check", "proofmark-measurement", "proofmark-vocabulary"],
        stateright: true,
    },
    Row {
        name: "proofmark-history-benches",
        ours: &["proofmark-check", "proofmark-history", "proofmark-measurement"],
        stateright: true,
    },
    Row { name: "proofmark-measurement", ours: &[], stateright: false },
    Row { name: "transfers", ours: &["proofmark-impl"], stateright: false },
    // Another workspace of its own, with the libraries that it records.
    Row {
        name: "proofmark-raft-runs",
        ours: &[
            "proofmark-child",
            "proofmark-conform",
            "proofmark-export",
            "proofmark-mapping-raft-traces",
            "proofmark-scenario",
        ],
        stateright: false,
    },
    Row {
        name: "proofmark-raft-rs",
        ours: &["proofmark-conform", "proofmark-raft-runs", "proofmark-testing"],
        stateright: false,
    },
    Row { name: "proofmark-openraft", ours: &["proofmark-conform", "proofmark-raft-runs"], stateright: false },
    Row { name: "counter", ours: &["proofmark-raft-rs"], stateright: false },
    Row { name: "tally", ours: &["proofmark-openraft"], stateright: false },
];

/// The crate that all tests may import. It imports none of ours.
const SUPPORT: &str = "proofmark-test-support";

/// Packages that are workspaces of their own, with their directories.
const ALONE: &[(&str, &str)] = &[
    ("proofmark-benches", "benches"),
    ("proofmark-protocol-benches", "benches"),
    ("proofmark-replication-benches", "benches"),
    ("proofmark-lock-table-benches", "benches"),
    ("proofmark-history-benches", "benches"),
    ("proofmark-detector-benches", "benches"),
    ("proofmark-store-benches", "benches"),
    ("proofmark-large-benches", "benches"),
    ("proofmark-ring-benches", "benches"),
    ("proofmark-actor-benches", "benches"),
    ("proofmark-driver-benches", "benches"),
    ("proofmark-plain-benches", "benches"),
    ("proofmark-bench-runner", "benches"),
    ("proofmark-measurement", "benches"),
    ("transfers", "benches"),
    ("proofmark-raft-runs", "recorders"),
    ("proofmark-raft-rs", "recorders"),
    ("proofmark-openraft", "recorders"),
    ("counter", "recorders"),
    ("tally", "recorders"),
];

/// A package and its allowed imports. A name that ends in `*` stands for all that begin like it and have no row before
/// it.
struct Row {
    name: &'static str,
    ours: &'static [&'static str],
    stateright: bool,
}

/// Packages by name, each with the names of everything that its manifest imports, whatever the section.
type Graph = BTreeMap<String, Vec<String>>;

fn covers(pattern: &str, name: &str) -> bool {
    pattern.strip_suffix('*').map_or(pattern == name, |start| name.starts_with(start))
}

/// Every import that the rule does not allow, as a sentence.
fn violations(graph: &Graph) -> Vec<String> {
    let mut found = Vec::new();
    for (name, imports) in graph {
        let Some(row) = RULE.iter().find(|row| covers(row.name, name)) else {
            found.push(format!("{name} has no row in the rule"));
            continue;
        };
        for import in imports {
            let ours = import.starts_with("proofmark") || graph.contains_key(import);
            let allowed = match import.as_str() {
                "stateright" => row.stateright,
                SUPPORT => true,
                // A crate imports itself to enable features for its tests.
                _ if import == name => true,
                _ if ours => row.ours.iter().any(|pattern| covers(pattern, import)),
                _ => true,
            };
            if !allowed {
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
    let workspace = workspace(&root.join("Cargo.toml"));
    for member in RULE.iter().map(|row| row.name).filter(|&name| ALONE.iter().all(|(alone, _)| *alone != name)) {
        assert!(workspace.keys().any(|name| covers(member, name)), "{member} was not read");
    }
    assert_eq!(violations(&workspace), Vec::<String>::new());
}

#[test]
fn workspaces_of_their_own_follow_it_too() {
    for &(_, directory) in ALONE {
        let manifest = Path::new(env!("CARGO_MANIFEST_DIR")).join(directory).join("Cargo.toml");
        if manifest.exists() {
            assert_eq!(violations(&workspace(&manifest)), Vec::<String>::new());
        }
    }
}

#[test]
fn a_planted_violation_is_noticed() {
    let planted = [
        ("proofmark-harness", "proofmark-models"),
        ("proofmark-check", "proofmark-report"),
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
        ("proofmark", "proofmark-benches"),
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
