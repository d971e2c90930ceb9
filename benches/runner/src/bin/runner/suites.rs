//! The table of suites. A suite is a program of this workspace that prints the lines of this package's library, and
//! exits with 2 if an option is wrong. It only measures: the runner builds, saves and draws.
//!
//! To add a suite, give it a row in `SUITES`. It may build only the code that it measures and its own peers, so give it
//! a Cargo feature that enables them, and add that feature to its package's feature `suites`.

#[cfg(test)]
mod tests;

use crate::options::Options;
use anyhow::{Result, ensure};

/// All suites, in the order in which they run.
pub const SUITES: &[Suite] = &[
    Suite::new("check", "two-phase commit and planted bugs, against Stateright", CHECKERS)
        .with_parts()
        .with_helpers(&["with-mimalloc", "with-system-allocator"])
        .taking(&["--runs", "--participants", "--large"]),
    Suite::new("plain", "models with maps and vectors, against Stateright", CHECKERS).with_parts().taking(&["--runs"]),
    Suite::new("unoptimised", "smaller such models, built as `cargo test` builds them", CHECKERS)
        .unoptimised("plain")
        .with_parts()
        .taking(&["--runs"]),
    Suite::new("actors", "actor models, against Stateright", CHECKERS).with_parts().taking(&["--runs"]),
    Suite::new("large", "large searches, against Stateright and TLC", CHECKERS)
        .taking(&["--participants"])
        .needing(&[Need::Linux])
        .building("proofmark", "--program"),
    Suite::new("driver", "model-driven tests, against proptest-state-machine", CHECKERS)
        .with_parts()
        .taking(&["--runs"])
        .needing(&[Need::Unix]),
    Suite::new("history", "linearizability, against other checkers", CHECKERS)
        .with_subcommand("history", "history")
        .with_parts()
        .with_helpers(&["history-with-mimalloc"])
        .taking(&["--runs"])
        .needing(&[Need::Unix]),
    Suite::new("linearizability", "recorded histories, against porcupine-rs", CHECKERS)
        .with_subcommand("history", "linearizability")
        .needing(&[Need::Unix]),
    Suite::new("transactions", "transaction isolation, against adya", CHECKERS)
        .with_subcommand("history", "transactions")
        .needing(&[Need::Unix]),
    Suite::new("replication", "the replicated log, against raft-rs and omnipaxos", PROTOCOLS).taking(&["--runs"]),
    Suite::new("log", "the write-ahead log, against other logs", STORE)
        .with_subcommand("store", "log")
        .taking(&["--runs"])
        .needing(&[Need::Unix]),
    Suite::new("cluster", "three nodes in one process, against openraft", STORE)
        .with_subcommand("store", "cluster")
        .taking(TIMED)
        .needing(&[Need::Unix]),
    Suite::new("kv", "three durable nodes, against etcd", STORE)
        .with_subcommand("store", "kv")
        .taking(TIMED)
        .needing(&[Need::Unix, ETCD])
        .building("proofmark-kv", "--server"),
    Suite::new("http", "the HTTP API, against etcd's gateway", STORE)
        .with_subcommand("store", "http")
        .taking(TIMED)
        .needing(&[Need::Unix, ETCD])
        .building("proofmark-kv", "--server"),
    Suite::new("locks", "the lock service, against etcd and Redis", STORE)
        .with_subcommand("store", "locks")
        .taking(TIMED)
        .needing(&[Need::Unix, ETCD, REDIS])
        .building("proofmark-kv", "--server"),
    Suite::new("shards", "shards and transactions, against the store without shards and PostgreSQL", STORE)
        .with_subcommand("store", "shards")
        .taking(TIMED)
        .needing(&[Need::Linux])
        .building("proofmark-kv", "--server"),
    Suite::new("stalls", "pauses, memory and restarts with a full quota", STORE)
        .with_subcommand("store", "stalls")
        .taking(&["--runs"])
        .needing(&[Need::Linux])
        .building("proofmark-kv", "--server"),
    Suite::new("lock-table", "the lock table, against other tables", PROTOCOLS)
        .with_parts()
        .with_helpers(&["held-locks", "busy"])
        .taking(&["--runs", "--milliseconds", "--large"]),
    Suite::new("ring", "consistent hashing, against other crates", STORE),
    Suite::new("detector/simulate", "the failure detector, against foca", STORE)
        .with_subcommand("detector", "simulate"),
    Suite::new("detector/failover", "the crash of a leader, with and without the detector", STORE)
        .with_subcommand("detector", "failover")
        .taking(&["--runs"]),
];

const CHECKERS: &str = "proofmark-bench-checkers";
const PROTOCOLS: &str = "proofmark-bench-protocols";
const STORE: &str = "proofmark-bench-store";

const TIMED: &[&str] = &["--runs", "--milliseconds"];
const ETCD: Need = Need::Program { name: "etcd", flag: "--etcd", package: "etcd-server" };
const REDIS: Need = Need::Program { name: "redis-server", flag: "--redis", package: "redis-server" };

/// A row of the table.
pub struct Suite {
    pub name: &'static str,
    pub about: &'static str,
    package: &'static str,
    /// The program of that package that runs the suite.
    pub program: &'static str,
    /// The only feature of that package with which the suite is built.
    feature: &'static str,
    /// The Cargo profile in which it is built.
    profile: &'static str,
    /// The subcommand of a program that has several suites.
    pub subcommand: Option<&'static str>,
    /// Whether the program takes the beginnings of names, such as `check/two`, as arguments.
    pub has_parts: bool,
    /// The other programs of the package that the suite starts.
    pub helpers: &'static [&'static str],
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
    /// Returns a suite whose program and feature have its name.
    const fn new(name: &'static str, about: &'static str, package: &'static str) -> Self {
        Self {
            name,
            about,
            package,
            program: name,
            feature: name,
            profile: "release",
            subcommand: None,
            has_parts: false,
            helpers: &[],
            takes: &[],
            needs: &[],
            builds: None,
        }
    }

    /// Runs the program of another suite, without optimisation.
    const fn unoptimised(self, suite: &'static str) -> Self {
        Self { program: suite, feature: suite, profile: "dev", ..self }
    }

    /// Runs a subcommand of a program. The feature has the subcommand's name.
    const fn with_subcommand(self, program: &'static str, subcommand: &'static str) -> Self {
        Self { program, feature: subcommand, subcommand: Some(subcommand), ..self }
    }

    const fn with_parts(self) -> Self {
        Self { has_parts: true, ..self }
    }

    const fn with_helpers(self, helpers: &'static [&'static str]) -> Self {
        Self { helpers, ..self }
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

    /// Returns the arguments for `cargo build` and `cargo run`.
    pub fn build_arguments(&self) -> Vec<&'static str> {
        [vec!["--profile", self.profile], self.package_arguments()].concat()
    }

    /// Returns cargo's arguments that select the package, without the features of its other suites.
    fn package_arguments(&self) -> Vec<&'static str> {
        vec!["-p", self.package, "--no-default-features", "--features", self.feature]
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
