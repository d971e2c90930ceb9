//! Checks histories that are recorded from a real Postgres.

#![cfg(unix)]

#[path = "../examples/postgres/record.rs"]
mod record;

use proofmark_history::transactions::{Consistency, Options, Workload, check};
use proofmark_history::{Limits, RecordedHistory};
use proofmark_test_support::Postgres;
use tempfile::TempDir;

#[test]
fn each_isolation_level_of_postgres_shows_its_anomalies() {
    let Some(postgres) = Postgres::create(TempDir::new().unwrap(), "history") else { return };
    let record = |level| record::record(&|| postgres.psql(), level, 300).unwrap();
    let anomalies = |text: &str, level| {
        let result = check(
            &RecordedHistory::parse(text).unwrap(),
            Workload::ListAppend,
            level,
            &Options::default(),
            &Limits::default(),
        );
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

const NOTHING: [&str; 0] = [];
