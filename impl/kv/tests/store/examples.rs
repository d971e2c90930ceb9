//! The examples of fences that are no Rust programs.

use crate::cluster::{Cluster, assert_has, wait_until};
use proofmark_test_support::{Postgres, report_missing};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::{env, fs};
use tempfile::TempDir;
use tokio::io::AsyncWriteExt;
use tokio::process::Command;

fn example(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("examples").join(name)
}

#[tokio::test]
async fn the_last_step_of_the_guide_works_as_written() {
    if Command::new("setsid").args(["pkill", "-V"]).output().await.ok().is_none_or(|output| !output.status.success()) {
        return report_missing("setsid or pkill");
    }
    let guide = fs::read_to_string(example("../../../models/src/locks/service/TUTORIAL.md")).unwrap();
    let (cluster, programs) = (Cluster::single(), TempDir::new().unwrap());
    cluster.leader().await;
    std::os::unix::fs::symlink(env!("CARGO_BIN_EXE_proofmark-kv"), programs.path().join("proofmark-kv")).unwrap();
    for name in ["unsafe.sh", "safe.sh"] {
        let script = example("counter").join(name);
        assert_has(&guide, fs::read_to_string(&script).unwrap().split_once('\n').unwrap().1);
        let mut pause = Command::new(example("counter/pause.sh"));
        pause.arg(script).env("PROOFMARK_ENDPOINTS", cluster.nodes[&1].address());
        pause.env("PATH", format!("{}:{}", programs.path().display(), env::var("PATH").unwrap()));
        // The scripts have a lease of two seconds and work for one, so a stall can give them another outcome.
        wait_until(async || {
            let output = pause.output().await.unwrap();
            println!("{name}: {output:?}");
            let transcript = format!("/{name}\n{}```", String::from_utf8_lossy(&output.stdout));
            output.status.success() && guide.contains(&transcript)
        })
        .await;
    }
}

/// A server, with calls that do not block the test's runtime.
struct Database(Postgres);

impl Database {
    fn psql(&self) -> Command {
        self.0.psql().into()
    }

    /// Runs statements in one transaction.
    async fn run(&self, sql: &str) -> Result<String, String> {
        let output = self.psql().args(["-c", sql]).output().await.unwrap();
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
        if output.status.success() { Ok(text(&output.stdout)) } else { Err(text(&output.stderr)) }
    }

    async fn wait_for_session(&self, condition: &str) {
        let query = format!("SELECT count(*) FROM pg_stat_activity WHERE {condition}");
        wait_until(async || self.run(&query).await.unwrap() == "1").await;
    }
}

#[tokio::test]
async fn the_fence_in_postgres_rejects_a_former_holder() {
    let Some(postgres) = Postgres::create(TempDir::new().unwrap(), "fences").map(Database) else { return };
    postgres.run(&fs::read_to_string(example("fence.sql")).unwrap()).await.unwrap();
    postgres.run("CREATE TABLE counter AS SELECT 0 AS value").await.unwrap();
    a_sequencer_is_admitted_only_after_its_commit(&postgres).await;
    a_rollback_does_not_reopen_the_fence(&postgres).await;
    the_next_holder_waits_for_an_open_transaction(&postgres).await;
}

async fn a_sequencer_is_admitted_only_after_its_commit(postgres: &Database) {
    for (sql, error) in [
        ("BEGIN; SELECT enter_fence('a', 1); SELECT value FROM counter; ROLLBACK", "first run CALL advance_fence"),
        ("BEGIN; CALL advance_fence('a', 1); ROLLBACK", "invalid transaction termination"),
        ("CALL advance_fence('a', NULL)", "null value"),
    ] {
        assert_has(&postgres.run(sql).await.unwrap_err(), error);
    }
    for _ in 0..2 {
        postgres.run("CALL advance_fence('a', 1)").await.unwrap();
    }
    for sql in ["SELECT enter_fence('a', 2)", "SELECT enter_fence('b', 1)", "SELECT enter_fence('a', NULL)"] {
        assert_has(&postgres.run(sql).await.unwrap_err(), "first run CALL advance_fence");
    }
}

async fn a_rollback_does_not_reopen_the_fence(postgres: &Database) {
    postgres.run("CALL advance_fence('a', 2)").await.unwrap();
    let read = postgres.run("BEGIN; SELECT enter_fence('a', 2); SELECT value FROM counter; ROLLBACK").await;
    assert_eq!(read.unwrap(), "0");
    for late in ["SELECT enter_fence('a', 1); UPDATE counter SET value = 10", "CALL advance_fence('a', 1)"] {
        assert_has(&postgres.run(late).await.unwrap_err(), "sequencer 1 of lock a is stale");
    }
    assert_eq!(postgres.run("SELECT enter_fence('a', 2); SELECT value FROM counter").await.unwrap(), "0");
}

async fn the_next_holder_waits_for_an_open_transaction(postgres: &Database) {
    let mut former = postgres.psql().stdin(Stdio::piped()).stdout(Stdio::null()).spawn().unwrap();
    let mut input = former.stdin.take().unwrap();
    input.write_all(b"BEGIN; SELECT enter_fence('a', 2);\n").await.unwrap();
    postgres.wait_for_session("state = 'idle in transaction' AND query LIKE 'SELECT enter%'").await;
    let commit = async {
        postgres.wait_for_session("wait_event_type = 'Lock'").await;
        input.write_all(b"UPDATE counter SET value = 1; COMMIT;\n").await.unwrap();
    };
    tokio::join!(postgres.run("CALL advance_fence('a', 3)"), commit).0.unwrap();
    assert_eq!(postgres.run("SELECT enter_fence('a', 3); SELECT value FROM counter").await.unwrap(), "1");
}
