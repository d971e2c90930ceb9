//! Checks histories that are recorded from a real Postgres.

#![cfg(unix)]

#[path = "../examples/postgres/record.rs"]
mod record;

use proofmark_history::transactions::{Consistency, Workload, check};
use proofmark_history::{Limits, RecordedHistory};
use proofmark_test_support::report_missing;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Command;
use tempfile::TempDir;

#[test]
fn each_isolation_level_of_postgres_shows_its_anomalies() {
    let versions = fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
    let Some(programs) = versions.map(|version| version.path().join("bin")).find(|bin| bin.join("initdb").exists())
    else {
        return report_missing("PostgreSQL");
    };
    let postgres = Postgres::start(programs);
    let record = |level| record::record(&|| postgres.psql(), level, 300).unwrap();
    let anomalies = |text: &str, level| {
        let result = check(&RecordedHistory::parse(text).unwrap(), Workload::ListAppend, level, &Limits::default());
        let result = result.unwrap();
        assert_eq!(result.undecided, None);
        result.anomalies.into_iter().map(|anomaly| anomaly.name).collect::<Vec<_>>()
    };

    // Each history starts with a fixed schedule of two transactions, so these results do not depend on chance.
    let history = record("read committed");
    assert_eq!(anomalies(&history, Consistency::ReadCommitted), NOTHING, "{history}");
    let history = record("repeatable read");
    assert_eq!(anomalies(&history, Consistency::SnapshotIsolation), NOTHING, "{history}");
    assert_eq!(anomalies(&history, Consistency::Serializable), ["G2-item"], "{history}");
    let history = record("serializable");
    assert_eq!(anomalies(&history, Consistency::Serializable), NOTHING, "{history}");
    assert!(history.lines().any(|line| line.contains(":ok") && line.contains(":append")));
}

/// A server that listens only on a socket in its directory.
struct Postgres {
    programs: PathBuf,
    directory: TempDir,
    is_root: bool,
}

impl Postgres {
    fn start(programs: PathBuf) -> Self {
        let directory = TempDir::new().unwrap();
        let is_root = fs::metadata(&directory).unwrap().uid() == 0;
        if is_root {
            std::os::unix::fs::chown(&directory, Some(NOBODY), None).unwrap();
        }
        let postgres = Self { programs, directory, is_root };
        let options = format!("-F -h '' -k '{}'", postgres.directory.path().display());
        for output in [
            postgres.command("initdb").args(["-D", "data", "-U", "test", "--no-sync"]).output().unwrap(),
            postgres.command("pg_ctl").args(["start", "-D", "data", "-l", "log", "-o", &options]).output().unwrap(),
        ] {
            assert!(output.status.success(), "{output:?}");
        }
        postgres
    }

    /// The server refuses to run as root.
    fn command(&self, program: &str) -> Command {
        let mut command = Command::new(self.programs.join(program));
        if self.is_root {
            command.uid(NOBODY);
        }
        command.current_dir(&self.directory).env_clear();
        command
    }

    fn psql(&self) -> Command {
        let mut psql = self.command("psql");
        psql.args(["-U", "test", "-d", "postgres", "-h"]).arg(self.directory.path());
        psql
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        let _ = self.command("pg_ctl").args(["stop", "-D", "data", "-m", "immediate"]).output();
    }
}

const NOBODY: u32 = 65534;
const NOTHING: [&str; 0] = [];
