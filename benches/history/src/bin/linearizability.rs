//! Measures the processor time of checking linearizability, beside the crate `porcupine-rs`, and compares the verdicts.
//!
//! Reading is not measured. The arguments select cases by the beginning of their names; the default is all.

use porcupine_rs::CheckResult as PeerResult;
use proofmark_history::objects::{Model, Options, check};
use proofmark_history::{HistoryBuilder, Limits, Operation, Outcome, Place, RecordedHistory, Validity, Value};
use proofmark_history_benches::timed;
use proofmark_measurement::{Measurement, Skipped, json};
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

fn main() {
    let names: Vec<_> = std::env::args().skip(1).collect();
    let is_selected = |case: &str| names.is_empty() || names.iter().any(|name| case.starts_with(name));
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../shared/histories/porcupine");
    if let Ok(expected) = std::fs::read_to_string(root.join("expected.tsv")) {
        for set in ["etcd", "c01-ok", "c01-bad", "c10-ok", "c10-bad", "c50-ok", "c50-bad"] {
            let files = expected.lines().filter_map(|row| row.split('\t').next()).filter(|file| file.contains(set));
            let read = |file| std::fs::read_to_string(root.join(file)).expect("the listed files exist");
            let histories = files.map(|file| RecordedHistory::parse(&read(file)).expect("the files are histories"));
            if is_selected(set) {
                measure(
                    set,
                    if set == "etcd" { Model::CasRegister } else { Model::Kv },
                    &histories.collect::<Vec<_>>(),
                );
            }
        }
    } else {
        Skipped::new(BENCH, &format!("Porcupine's test sets: {} is absent", root.display())).print();
    }
    for (case, fault) in [("unanswered-valid", None), ("unanswered-wrong", Some(5))] {
        if is_selected(case) {
            measure(case, Model::CasRegister, &[register(300, 48, Some(5), fault)]);
        }
    }
    for (case, operations) in [("unique-100k", 100_000), ("unique-1m", 1_000_000)] {
        if is_selected(case) {
            measure(case, Model::Register, &[register(operations, operations / 100, None, None)]);
        }
    }
}

fn measure(case: &str, model: Model, histories: &[RecordedHistory]) {
    let operations: usize = histories.iter().map(|history| history.operations().len()).sum();
    let print = |subject: &str, (verdicts, seconds): (Vec<Validity>, Vec<f64>)| {
        let stopped = if verdicts.contains(&Validity::Undecided) { ", stopped" } else { "" };
        let params = json!({"case": case, "operations": operations});
        Measurement::of(BENCH, &format!("{subject}{stopped}"), params, "seconds", seconds).print();
        verdicts
    };
    let mut options = Options::default();
    options.failed_cas_compares = true;
    let ours = |history| check(history, model, &options, &Limits::default().with_timeout(LIMIT));
    let ours = print("proofmark", repeat(histories, |history| ours(history).expect("the model fits").validity()));
    // The peer keeps a set of all operations for each configuration, which takes gigabytes beyond this.
    if operations > 50_000 {
        return;
    }
    let theirs =
        print("porcupine-rs 0.3", if model == Model::Kv { peer::<Kv>(histories) } else { peer::<Cas>(histories) });
    let agree =
        |(ours, theirs): (&Validity, &Validity)| ours == theirs || [ours, theirs].contains(&&Validity::Undecided);
    assert!(ours.iter().zip(&theirs).all(agree), "the verdicts on {case} differ");
}

/// Returns the verdicts, and the seconds of each run over all histories. It starts no run after half a second.
fn repeat<'a, H>(histories: &'a [H], check: impl Fn(&'a H) -> Validity) -> (Vec<Validity>, Vec<f64>) {
    let mut runs = Vec::new();
    loop {
        let (verdicts, seconds) = timed(|| histories.iter().map(&check).collect());
        runs.push(seconds);
        if runs.len() == 21 || runs.iter().sum::<f64>() > 0.5 {
            return (verdicts, runs);
        }
    }
}

/// Records five clients of a correct register. With a number of `values`, they also compare and set, as in Jepsen's
/// tests; otherwise each write has a value of its own. A last read returns `fault`, if there is one.
fn register(operations: usize, unanswered: usize, values: Option<i64>, fault: Option<i64>) -> RecordedHistory {
    let (mut builder, mut random) = (HistoryBuilder::new(), fastrand::Rng::with_seed(1));
    let (mut clients, mut state, mut lost) = ([const { None }; 5], Value::NIL, 0);
    while builder.operations().len() < operations || clients.iter().any(Option::is_some) {
        let (client, serial) = (random.u8(..5), builder.operations().len());
        let slot = &mut clients[usize::from(client)];
        *slot = match slot.take() {
            None if serial == operations => None,
            None => {
                let fresh = i64::try_from(serial).expect("the history fits into memory");
                let [old, new] = [(); 2].map(|()| values.map_or(fresh, |values| random.i64(0..values)));
                let (function, input) = match random.u8(..2 + u8::from(values.is_some())) {
                    0 => ("read", Value::NIL),
                    1 => ("write", new.into()),
                    _ => ("cas", Value::list([old, new])),
                };
                Some((builder.invoke(i64::from(client), function, input, Place::UNKNOWN), None))
            }
            Some((id, None)) => {
                let operation = &builder.operations()[id];
                let is_lost =
                    operation.function() != "read" && lost < unanswered && lost * operations <= id * unanswered;
                let (outcome, next) = match (operation.function(), operation.input().as_tuple()) {
                    ("read", _) => (Outcome::Ok, state.clone()),
                    (_, None) => (Outcome::Ok, operation.input().clone()),
                    (_, Some([old, new])) if old == state => (Outcome::Ok, new),
                    _ => (Outcome::Fail, state.clone()),
                };
                lost += usize::from(is_lost);
                if !is_lost || random.bool() {
                    state = next;
                }
                let output = if operation.function() == "read" { &state } else { operation.input() };
                Some((id, Some((if is_lost { Outcome::Info } else { outcome }, output.clone()))))
            }
            Some((id, Some((outcome, output)))) => {
                builder.complete(id, outcome, output, Place::UNKNOWN);
                None
            }
        };
    }
    if let Some(value) = fault {
        let id = builder.invoke(0, "read", Value::NIL, Place::UNKNOWN);
        builder.complete(id, Outcome::Ok, value, Place::UNKNOWN);
    }
    builder.finish()
}

/// A model of the peer, with the same rules as in Porcupine's tests.
trait Peer: porcupine_rs::Model {
    fn operation(operation: &Operation) -> Option<Self::Op>;
}

fn peer<M: Peer>(histories: &[RecordedHistory]) -> (Vec<Validity>, Vec<f64>) {
    let convert = |operation: &Operation| {
        let returned = operation.completed().filter(|_| operation.outcome() != Outcome::Info);
        Some(porcupine_rs::Operation::<M> {
            client_id: None,
            call_time: operation.invoked().try_into().ok()?,
            return_time: returned.and_then(|position| position.try_into().ok()).unwrap_or(i64::MAX),
            op: M::operation(operation)?,
            metadata: None,
        })
    };
    let histories: Vec<Vec<_>> =
        histories.iter().map(|it| it.operations().iter().filter_map(convert).collect()).collect();
    repeat(&histories, |history| match porcupine_rs::check_operations_timeout(history, LIMIT) {
        PeerResult::Ok => Validity::Valid,
        PeerResult::Illegal => Validity::Violated,
        PeerResult::Unknown => Validity::Undecided,
    })
}

#[derive(Clone, Debug)]
enum Cas {
    Read(Option<i64>),
    Write(i64),
    /// The old value, the new one, and the outcome.
    Swap(i64, i64, Outcome),
}

impl Peer for Cas {
    fn operation(operation: &Operation) -> Option<Self> {
        match (operation.function(), operation.input().as_ints()) {
            ("read", _) => (operation.outcome() == Outcome::Ok).then(|| Self::Read(operation.output().as_int())),
            (_, Some(&[old, new])) => Some(Self::Swap(old, new, operation.outcome())),
            _ => operation.input().as_int().map(Self::Write),
        }
    }
}

impl porcupine_rs::Model for Cas {
    type State = Option<i64>;
    type Op = Self;
    type Metadata = ();

    fn init() -> Option<i64> {
        None
    }

    fn step(&state: &Option<i64>, operation: &Self) -> (bool, Option<i64>) {
        match *operation {
            Self::Read(seen) => (seen == state, state),
            Self::Write(value) => (true, Some(value)),
            Self::Swap(old, new, outcome) if state == Some(old) => (outcome != Outcome::Fail, Some(new)),
            Self::Swap(_, _, outcome) => (outcome != Outcome::Ok, state),
        }
    }
}

#[derive(Clone, Debug)]
struct Kv {
    key: Value,
    /// The first letter of `get`, `put` or `append`.
    function: u8,
    text: Value,
}

impl Peer for Kv {
    fn operation(operation: &Operation) -> Option<Self> {
        let function = operation.function().bytes().next()?;
        let text = if function == b'g' { operation.output() } else { operation.input() };
        Some(Self { key: operation.key().clone(), function, text: text.clone() })
    }
}

impl porcupine_rs::Model for Kv {
    type State = String;
    type Op = Self;
    type Metadata = ();

    fn partition_operations(history: &[porcupine_rs::Operation<Self>]) -> Vec<Vec<porcupine_rs::Operation<Self>>> {
        let mut keys = BTreeMap::<_, Vec<_>>::new();
        for operation in history {
            keys.entry(&operation.op.key).or_default().push(operation.clone());
        }
        keys.into_values().collect()
    }

    fn init() -> String {
        String::new()
    }

    fn step(state: &String, operation: &Self) -> (bool, String) {
        match (operation.function, operation.text.as_text().unwrap_or_default()) {
            (b'g', seen) if seen == state => (true, state.clone()),
            (b'g', _) => (false, String::new()),
            (b'p', text) => (true, text.to_owned()),
            (_, suffix) => (true, [state, suffix].concat()),
        }
    }
}

const BENCH: &str = "linearizability";
/// The time after which the check of one history is stopped.
const LIMIT: Duration = Duration::from_secs(10);
