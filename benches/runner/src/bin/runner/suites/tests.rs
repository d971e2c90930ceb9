//! Each suite builds only what it measures. These tests ask `cargo tree` and `cargo metadata`, and compile no suite.

use super::{PROTOCOLS, SUITES};
use crate::launch::workspace;
use proofmark_bench_runner::Json;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

/// The crates that a suite may build, as names that spaces separate.
struct Allowed {
    suite: &'static str,
    /// Our crates, without the prefix `proofmark-`. The suite's package and the runner's library are implied.
    ours: &'static str,
    /// The peers, their clients, and other large crates. Only the suites that name such a crate may build it.
    others: &'static str,
}

const CHECKER: &str = "base check input vocabulary";
const IMPL: &str = "core impl protocols ring-core";
const SERVERS: &str = "core impl protocols ring-core test-support";

const ALLOWED: &[Allowed] = &[
    Allowed {
        suite: "check",
        ours: "base check input vocabulary row model-parts model-problems model-two-phase-commit",
        others: "stateright",
    },
    Allowed { suite: "plain", ours: CHECKER, others: "stateright" },
    Allowed { suite: "unoptimised", ours: CHECKER, others: "stateright" },
    Allowed { suite: "actors", ours: CHECKER, others: "stateright" },
    Allowed { suite: "large", ours: "input", others: "stateright" },
    Allowed {
        suite: "driver",
        ours: "base check engine input testing vocabulary",
        others: "proptest-state-machine stateright",
    },
    Allowed { suite: "history", ours: "base check history input vocabulary", others: "stateright todc-utils" },
    Allowed { suite: "linearizability", ours: "base history input", others: "porcupine-rs" },
    Allowed { suite: "transactions", ours: "base history input", others: "adya" },
    Allowed { suite: "replication", ours: "core protocols", others: "omnipaxos raft" },
    Allowed { suite: "log", ours: IMPL, others: "okaywal raft-engine redb tokio" },
    Allowed { suite: "cluster", ours: IMPL, others: "openraft rustls tokio" },
    Allowed { suite: "kv", ours: SERVERS, others: "rustls tokio tonic" },
    Allowed { suite: "http", ours: SERVERS, others: "rustls tokio tonic" },
    Allowed { suite: "locks", ours: SERVERS, others: "redis-async rustls tokio tonic" },
    Allowed { suite: "shards", ours: SERVERS, others: "rustls tokio tokio-postgres" },
    Allowed { suite: "stalls", ours: SERVERS, others: "rustls tokio" },
    Allowed { suite: "lock-table", ours: "core protocols", others: "lockable tokio" },
    Allowed { suite: "ring", ours: "ring-core", others: "hashring jumphash maglev" },
    Allowed { suite: "detector/simulate", ours: IMPL, others: "foca" },
    Allowed { suite: "detector/failover", ours: SERVERS, others: "rustls tokio" },
];

#[test]
fn each_suite_builds_its_programs_and_only_what_it_measures() {
    let packages = packages();
    let restricted: BTreeSet<_> = ALLOWED.iter().flat_map(|allowed| allowed.others.split(' ')).collect();
    let mut problems = Vec::new();
    for suite in SUITES {
        let Some(allowed) = ALLOWED.iter().find(|allowed| allowed.suite == suite.name) else {
            panic!("add the suite {} to ALLOWED", suite.name);
        };
        let crates = crates(workspace(), &suite.package_arguments());
        assert!(crates["proofmark-bench-runner"].is_empty(), "{} builds the runner's dependencies", suite.name);

        let package = &packages[suite.package];
        let programs = enabled_programs(package, &crates[suite.package]);
        for program in suite.helpers.iter().chain([&suite.program]) {
            assert!(programs.contains(program), "the feature of {} does not enable {program}", suite.name);
        }
        // Otherwise the lints and .ci/deep would skip the suite.
        let listed = package["features"]["suites"].as_array().unwrap();
        assert!(listed.contains(&suite.feature.into()), "add {} to the feature `suites`", suite.feature);

        for (name, features) in &crates {
            let is_allowed = match name.strip_prefix("proofmark-") {
                Some("bench-runner") => true,
                Some(ours) => name == suite.package || lists(allowed.ours, ours),
                None => !restricted.contains(name.as_str()) || lists(allowed.others, name),
            };
            if !is_allowed {
                problems.push(format!("{} builds {name}", suite.name));
            }
            if features.contains("mutants") {
                problems.push(format!("{} builds {name} with planted bugs", suite.name));
            }
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

#[test]
fn cargo_bench_builds_only_the_protocols_without_planted_bugs() {
    let crates = crates(&workspace().join("protocols"), &["--edges=dev"]);
    let ours: Vec<_> = crates.keys().filter_map(|name| name.strip_prefix("proofmark-")).collect();
    assert_eq!(ours.join(" "), "bench-protocols bench-runner core protocols");
    assert!(!crates["proofmark-protocols"].contains("mutants"));

    // Cargo builds these with any benchmark of their package, even if they have `bench = false`.
    assert_eq!(enabled_programs(&packages()[PROTOCOLS], &crates[PROTOCOLS]), Vec::<&str>::new());
}

/// Any other target would be compiled with all its dependencies, and then refuse criterion's options.
#[test]
fn cargo_bench_at_the_root_builds_only_the_launcher() {
    let target = tempfile::tempdir().unwrap();
    let mut cargo = Command::new(env!("CARGO"));
    cargo.current_dir(workspace().join("..")).env("CARGO_TARGET_DIR", target.path());
    let output = cargo.args(["bench", "--locked", "--no-run", "--message-format=json"]).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let messages = serde_json::Deserializer::from_slice(&output.stdout).into_iter::<Json>().map(Result::unwrap);
    let artifacts = messages.filter(|message| message["reason"] == "compiler-artifact");
    let built: Vec<_> = artifacts.map(|artifact| artifact["target"]["name"].clone()).collect();
    assert_eq!(built, ["launcher"], "set `bench = false` for the other targets of the default members");
}

#[test]
fn the_measured_server_has_no_planted_bugs_and_no_checker() {
    let crates = crates(&workspace().join(".."), &["-p", "proofmark-kv"]);
    assert!(crates["proofmark-impl"].contains("kv"));
    assert!(!crates.contains_key("proofmark-check"));
    for (name, features) in crates {
        assert!(!features.contains("mutants"), "{name} has planted bugs");
    }
}

/// Returns the crates that cargo builds for these arguments, each with its features.
fn crates(workspace: &Path, arguments: &[&str]) -> BTreeMap<String, BTreeSet<String>> {
    let output = Command::new(env!("CARGO"))
        .current_dir(workspace)
        .args(["tree", "--locked", "--edges=normal,build", "--prefix=none", "--color=never", "--format={f} {p}"])
        .args(arguments)
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let mut crates = BTreeMap::<_, BTreeSet<_>>::new();
    for line in String::from_utf8(output.stdout).unwrap().lines() {
        let (features, package) = line.split_once(' ').unwrap();
        let (name, _version) = package.split_once(' ').unwrap();
        crates.entry(name.to_owned()).or_default().extend(features.split_terminator(',').map(str::to_owned));
    }
    crates
}

/// Returns the manifests of this workspace by the names of their packages, as `cargo metadata` describes them.
fn packages() -> BTreeMap<String, Json> {
    let mut cargo = Command::new(env!("CARGO"));
    let output = cargo.current_dir(workspace()).args(["metadata", "--no-deps", "--format-version=1"]).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let metadata: Json = serde_json::from_slice(&output.stdout).unwrap();
    let packages = metadata["packages"].as_array().unwrap();
    packages.iter().map(|package| (package["name"].as_str().unwrap().to_owned(), package.clone())).collect()
}

/// Returns the programs of a package that require no other features than these.
fn enabled_programs<'a>(package: &'a Json, features: &BTreeSet<String>) -> Vec<&'a str> {
    let mut programs = Vec::new();
    for target in package["targets"].as_array().unwrap() {
        let mut required = target["required-features"].as_array().into_iter().flatten();
        if target["kind"][0] == "bin" && required.all(|feature| features.contains(feature.as_str().unwrap())) {
            programs.push(target["name"].as_str().unwrap());
        }
    }
    programs
}

fn lists(names: &str, name: &str) -> bool {
    names.split(' ').any(|listed| listed == name)
}
