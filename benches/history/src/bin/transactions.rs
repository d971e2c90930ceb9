//! Measures the processor time of checking transactions, beside the crate `adya`, and compares the verdicts.
//!
//! Both checkers start from the history that `adya` has parsed, so our time includes a conversion. The arguments are
//! the numbers of transactions; the default is 100,000.

use adya::r#gen::{GenOpts, Kind};
use adya::history::{Mop, OpType, ReadValue};
use adya::sim::{Isolation, SimOpts};
use proofmark_history::transactions::{Consistency, Status, Transactions, Verdict, Workload};
use rustix::time::{ClockId, clock_gettime};
use serde_json::json;
use std::process::ExitCode;
use std::time::{Duration, Instant};

fn main() -> ExitCode {
    let Ok(mut sizes) = std::env::args().skip(1).map(|size| size.parse()).collect::<Result<Vec<usize>, _>>() else {
        eprintln!("usage: transactions [NUMBER OF TRANSACTIONS]...");
        return ExitCode::from(2);
    };
    if sizes.is_empty() {
        sizes.push(100_000);
    }
    for size in sizes {
        for (kind, isolation, levels) in CASES {
            measure(kind, isolation, levels, size);
        }
    }
    ExitCode::SUCCESS
}

fn measure(kind: Kind, isolation: Isolation, levels: &[Consistency], size: usize) {
    let (name, ours, theirs) = match kind {
        Kind::ListAppend => ("history/list-append", Workload::ListAppend, adya::Workload::ListAppend),
        Kind::RwRegister => ("history/rw-register", Workload::RwRegister, adya::Workload::RwRegister),
    };
    let r#gen = GenOpts { kind, ..GenOpts::default() };
    let text = adya::sim::run(&SimOpts { isolation, processes: 10, txns: size, r#gen, ..SimOpts::default() });
    let history = adya::History::from_json(&text).expect("adya reads its own histories");
    drop(text);
    for &level in levels {
        let params = json!({"transactions": size, "database": format!("{isolation:?}"), "level": level.name()});
        let print = |subject: &str, seconds: f64| {
            let line = json!({
                "bench": name, "subject": subject, "params": params, "metric": "processor seconds",
                "median": seconds, "low": seconds, "high": seconds,
            });
            println!("{line}");
        };
        let start = Instant::now();
        let (verdict, seconds) = timed(|| convert(&history, ours).check(level, &|| start.elapsed() > LIMIT));
        let found: Vec<_> = match verdict.expect("the writes are unique") {
            Verdict::Valid => Vec::new(),
            Verdict::Violated(findings) => findings.iter().map(|finding| finding.name).collect(),
            _ => vec!["undecided"],
        };
        print(if found == ["undecided"] { "proofmark, stopped" } else { "proofmark" }, seconds);

        let options = adya::Opts { models: vec![level.name().to_owned()], ..adya::Opts::default() };
        let (report, seconds) = timed(|| adya::check(&history, theirs, &options));
        print("adya 0.1", seconds);
        eprintln!("{name} {params}: proofmark found {found:?}, adya {:?}", report.anomaly_types);
        assert!(report.valid != adya::Valid::False || !found.is_empty(), "only adya found an anomaly");
    }
}

fn convert(history: &adya::History, workload: Workload) -> Transactions<u32, u32> {
    let mut transactions = Transactions::new(workload);
    for (index, invocation) in history.ops.iter().enumerate().filter(|(_, op)| op.kind == OpType::Invoke) {
        let (status, op) = match history.completion(index) {
            Some(op) if op.kind == OpType::Ok => (Status::Committed, op),
            Some(op) if op.kind == OpType::Fail => (Status::Failed, invocation),
            _ => (Status::Unknown, invocation),
        };
        let mut steps = transactions.add(index + 1, status, invocation.index..=op.index);
        for step in &op.value {
            match step {
                Mop::Append { key, value } | Mop::Write { key, value } => steps.write(*key, *value),
                Mop::Read { key, value: ReadValue::List(values) } => steps.read(*key, values.iter().copied()),
                Mop::Read { key, value: ReadValue::Scalar(value) } => steps.read(*key, [*value]),
                Mop::Read { key, value: ReadValue::Nil } => steps.read(*key, []),
            };
        }
    }
    transactions
}

fn timed<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let now = || Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).expect("processor time is positive");
    let (start, result) = (now(), work());
    (result, now().saturating_sub(start).as_secs_f64())
}

/// The workload, the isolation that the database provides, and the levels that are checked.
const CASES: [(Kind, Isolation, &[Consistency]); 5] = [
    (Kind::ListAppend, Isolation::Serializable, &[Consistency::Serializable, Consistency::StrictSerializable]),
    (Kind::ListAppend, Isolation::SnapshotIsolation, &[Consistency::SnapshotIsolation, Consistency::Serializable]),
    (Kind::ListAppend, Isolation::ReadCommitted, &[Consistency::StrictSerializable]),
    (Kind::RwRegister, Isolation::Serializable, &[Consistency::Serializable, Consistency::StrictSerializable]),
    (Kind::RwRegister, Isolation::SnapshotIsolation, &[Consistency::SnapshotIsolation]),
];

const LIMIT: Duration = Duration::from_secs(20);
