//! The table of suites. A suite is a program of this workspace that prints the lines of `proofmark-measurement`, and
//! exits with 2 if an option is wrong. It only measures: the runner builds, saves and draws.

use crate::options::Options;
use anyhow::{Result, ensure};

/// All suites, in the order in which they run.
pub const SUITES: &[Suite] = &[
    Suite::new("check", "two-phase commit, against Stateright", "--release -p proofmark-benches --bin check --")
        .with_parts()
        .with_helpers("--release -p proofmark-benches --bin with-mimalloc --bin with-system-allocator")
        .taking(&["--runs", "--participants", "--large"]),
    Suite::new("plain", "models with maps and vectors, against Stateright", "--release -p proofmark-plain-benches --")
        .with_parts()
        .taking(&["--runs"]),
    Suite::new("actors", "actor models, against Stateright", "--release -p proofmark-actor-benches --")
        .with_parts()
        .taking(&["--runs"]),
    Suite::new("large", "large searches, against Stateright and TLC", "--release -p proofmark-large-benches --")
        .taking(&["--participants"])
        .needing(&[Need::Linux])
        .building("proofmark", "--program"),
    Suite::new(
        "history",
        "linearizability, against other checkers",
        "--release -p proofmark-history-benches -- history",
    )
    .with_parts()
    .with_helpers("--release -p proofmark-history-benches --bin history-with-mimalloc")
    .taking(&["--runs"])
    .needing(&[Need::Unix]),
    Suite::new(
        "linearizability",
        "recorded histories, against porcupine-rs",
        "--release -p proofmark-history-benches -- linearizability",
    )
    .needing(&[Need::Unix]),
    Suite::new(
        "transactions",
        "transaction isolation, against adya",
        "--release -p proofmark-history-benches -- transactions",
    )
    .needing(&[Need::Unix]),
    Suite::new(
        "replication",
        "the replicated log, against raft-rs and omnipaxos",
        "--release -p proofmark-benches --bin replication --",
    )
    .taking(&["--runs"]),
    Suite::new("log", "the write-ahead log, against other logs", "--profile store -p proofmark-store-benches -- log")
        .taking(&["--runs"])
        .needing(&[Need::Unix]),
    Suite::new(
        "cluster",
        "three nodes in one process, against openraft",
        "--profile store -p proofmark-store-benches -- cluster",
    )
    .taking(TIMED)
    .needing(&[Need::Unix]),
    Suite::new("kv", "three durable nodes, against etcd", "--profile store -p proofmark-store-benches -- kv")
        .taking(TIMED)
        .needing(&[Need::Unix, ETCD])
        .building("proofmark-kv", "--server"),
    Suite::new("http", "the HTTP API, against etcd's gateway", "--profile store -p proofmark-store-benches -- http")
        .taking(TIMED)
        .needing(&[Need::Unix, ETCD])
        .building("proofmark-kv", "--server"),
    Suite::new(
        "locks",
        "the lock service, against etcd and Redis",
        "--profile store -p proofmark-store-benches -- locks",
    )
    .taking(TIMED)
    .needing(&[Need::Unix, ETCD, REDIS])
    .building("proofmark-kv", "--server"),
    Suite::new(
        "shards",
        "shards and transactions, against the store without shards and PostgreSQL",
        "--profile store -p proofmark-store-benches -- shards",
    )
    .taking(TIMED)
    .needing(&[Need::Linux])
    .building("proofmark-kv", "--server"),
    Suite::new(
        "stalls",
        "pauses, memory and restarts with a full quota",
        "--profile store -p proofmark-store-benches -- stalls",
    )
    .taking(&["--runs"])
    .needing(&[Need::Linux])
    .building("proofmark-kv", "--server"),
    Suite::new(
        "lock-table",
        "the lock table, against other tables",
        "--release -p proofmark-benches --bin lock-table --",
    )
    .with_parts()
    .with_helpers("--release -p proofmark-benches --bin held-locks --bin busy")
    .taking(&["--runs", "--milliseconds", "--large"]),
    Suite::new("ring", "consistent hashing, against other crates", "--release -p proofmark-ring-benches --"),
    Suite::new(
        "detector/simulate",
        "the failure detector, against foca",
        "--profile store -p proofmark-detector-benches -- simulate",
    ),
    Suite::new(
        "detector/failover",
        "the crash of a leader, with and without the detector",
        "--profile store -p proofmark-detector-benches -- failover",
    )
    .taking(&["--runs"]),
];

const TIMED: &[&str] = &["--runs", "--milliseconds"];
const ETCD: Need = Need::Program { name: "etcd", flag: "--etcd", package: "etcd-server" };
const REDIS: Need = Need::Program { name: "redis-server", flag: "--redis", package: "redis-server" };

/// A row of the table.
pub struct Suite {
    pub name: &'static str,
    pub about: &'static str,
    /// The arguments of `cargo run`, including `--`.
    pub command: &'static str,
    /// Whether the program takes the beginnings of names, such as `check/two`, as arguments.
    pub has_parts: bool,
    /// The arguments of `cargo build` for the other programs of this workspace that the suite starts.
    pub helpers: Option<&'static str>,
    /// The options from [`Options::shared`] that the program takes.
    pub takes: &'static [&'static str],
    pub needs: &'static [Need],
    /// A package of the main workspace that is built first, and the option that receives the path of its program.
    pub builds: Option<(&'static str, &'static str)>,
}

/// A condition without which a suite is skipped.
pub enum Need {
    Linux,
    Unix,
    /// A program on the `PATH`, the suite's option that names another one, and Debian's package.
    Program {
        name: &'static str,
        flag: &'static str,
        package: &'static str,
    },
}

impl Suite {
    const fn new(name: &'static str, about: &'static str, command: &'static str) -> Self {
        Self { name, about, command, has_parts: false, helpers: None, takes: &[], needs: &[], builds: None }
    }

    const fn with_parts(self) -> Self {
        Self { has_parts: true, ..self }
    }

    const fn with_helpers(self, helpers: &'static str) -> Self {
        Self { helpers: Some(helpers), ..self }
    }

    const fn taking(self, takes: &'static [&'static str]) -> Self {
        Self { takes, ..self }
    }

    const fn needing(self, needs: &'static [Need]) -> Self {
        Self { needs, ..self }
    }

    const fn building(self, package: &'static str, flag: &'static str) -> Self {
        Self { builds: Some((package, flag)), ..self }
    }

    /// Returns the suite's name if `names` ask for all of it, and otherwise the names that ask for its parts.
    pub fn selection<'a>(&self, names: &'a [String]) -> Vec<&'a str> {
        if names.is_empty() || names.iter().any(|name| self.name.starts_with(name.as_str())) {
            return vec![self.name];
        }
        let is_part = |name: &&str| name.strip_prefix(self.name).is_some_and(|rest| rest.starts_with('/'));
        names.iter().map(String::as_str).filter(is_part).filter(|_| self.has_parts).collect()
    }
}

/// Returns the suites that the options ask for.
pub fn choose(options: &Options) -> Result<Vec<&'static Suite>> {
    let matching = |names| SUITES.iter().filter(move |suite| !suite.selection(names).is_empty());
    for name in &options.names {
        let known = || SUITES.iter().map(|suite| suite.name).collect::<Vec<_>>().join(", ");
        let is_known = matching(std::slice::from_ref(name)).next().is_some();
        ensure!(is_known, "no suite is named `{name}`; the suites are {}", known());
    }
    let chosen: Vec<_> = matching(&options.names).collect();
    ensure!(options.own.is_empty() || chosen.len() == 1, "the options of a suite's own program need exactly one suite");
    for (flag, _) in options.shared() {
        if !chosen.iter().any(|suite| suite.takes.contains(&flag)) {
            eprintln!("warning: {flag} has no effect on these suites");
        }
    }
    Ok(chosen)
}
