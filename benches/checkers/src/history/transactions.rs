//! Measures the processor time of checking transactions, beside the crate `adya`, and compares the verdicts.
//!
//! Both checkers read the same JSON lines.

use crate::clock::timed;
use adya::r#gen::{GenOpts, Kind};
use adya::sim::{Isolation, SimOpts};
use proofmark_bench_runner::{Measurement, json};
use proofmark_history::transactions::{Consistency, Options, Workload, check};
use proofmark_history::{Limits, RecordedHistory, Validity};
use std::time::Duration;

/// Runs all cases with these numbers of transactions, or with the default ones if there is none.
pub fn run(sizes: &[usize]) {
    for &size in if sizes.is_empty() { &[100_000] } else { sizes } {
        for (kind, isolation, levels) in CASES {
            measure(kind, isolation, levels, size);
        }
    }
    if sizes.is_empty() {
        let (kind, isolation, levels) = CASES[0];
        measure(kind, isolation, levels, 1_000_000);
    }
}

fn measure(kind: Kind, isolation: Isolation, levels: &[Consistency], size: usize) {
    let (name, ours, theirs) = match kind {
        Kind::ListAppend => ("transactions/list-append", Workload::ListAppend, adya::Workload::ListAppend),
        Kind::RwRegister => ("transactions/rw-register", Workload::RwRegister, adya::Workload::RwRegister),
    };
    let r#gen = GenOpts { kind, ..GenOpts::default() };
    let text = adya::sim::run(&SimOpts { isolation, processes: 10, txns: size, r#gen, ..SimOpts::default() });
    let (theirs_read, theirs_seconds) = timed(|| adya::History::from_json(&text).expect("adya reads its own history"));
    let (history, reading_seconds) = timed(|| RecordedHistory::parse(&text).expect("the history is JSON lines"));
    drop(text);
    for &level in levels {
        let params = json!({"transactions": size, "database": format!("{isolation:?}"), "level": level.name()});
        let print = |subject: &str, stopped, reading: f64, checking: f64| {
            for (metric, seconds) in [("seconds to check", checking), ("seconds to read and check", reading + checking)]
            {
                Measurement::of(name, subject, params.clone(), metric, vec![seconds]).stopped(stopped).print();
            }
        };
        let (result, seconds) =
            timed(|| check(&history, ours, level, &Options::default(), &Limits::default().with_timeout(LIMIT)));
        let result = result.expect("the writes are unique");
        print("proofmark", result.undecided.is_some().then_some("stopped"), reading_seconds, seconds);

        let options = adya::Opts { models: vec![level.name().to_owned()], ..adya::Opts::default() };
        let (report, seconds) = timed(|| adya::check(&theirs_read, theirs, &options));
        print("adya 0.1", None, theirs_seconds, seconds);
        let found: Vec<_> = result.anomalies.iter().map(|anomaly| &anomaly.name).collect();
        eprintln!("{name} {params}: proofmark found {found:?}, adya {:?}", report.anomaly_types);
        assert!(
            report.valid != adya::Valid::False || result.validity() != Validity::Valid,
            "only adya found an anomaly"
        );
    }
}

/// The workload, the isolation that the database provides, and the levels that are checked.
const CASES: [(Kind, Isolation, &[Consistency]); 5] = [
    (Kind::ListAppend, Isolation::Serializable, &[Consistency::Serializable, Consistency::StrictSerializable]),
    (Kind::ListAppend, Isolation::SnapshotIsolation, &[Consistency::SnapshotIsolation, Consistency::Serializable]),
    (Kind::ListAppend, Isolation::ReadCommitted, &[Consistency::StrictSerializable]),
    (Kind::RwRegister, Isolation::Serializable, &[Consistency::Serializable, Consistency::StrictSerializable]),
    (Kind::RwRegister, Isolation::SnapshotIsolation, &[Consistency::SnapshotIsolation]),
];

const LIMIT: Duration = Duration::from_mins(1);
