//! Measures the processor time of checking linearizability, beside the crate `porcupine-rs`, and compares the verdicts.
//!
//! Reading is not measured.

use crate::clock::timed;
use fastrand::Rng;
use porcupine_rs::CheckResult as PeerResult;
use procfs_core::FromRead as _;
use procfs_core::process::Status;
use proofmark_bench_runner::{Measurement, Skipped, json};
use proofmark_history::objects::{Model, Options, check};
use proofmark_history::{HistoryBuilder, Limits, Operation, Outcome, Place, RecordedHistory, Validity, Value};
use std::collections::{BTreeMap, VecDeque};
use std::path::Path;
use std::time::Duration;

/// Runs the cases whose names begin with one of `names`, or all if there is none.
pub fn run(names: &[String]) {
    let is_selected = |case: &str| names.is_empty() || names.iter().any(|name| case.starts_with(name));
    // The peak of the process only rises, so this comes first.
    if is_selected("memory") {
        memory();
    }
    porcupine(&is_selected);
    for (name, model) in [("register", Model::Register), ("cas", Model::CasRegister)] {
        let short =
            |fault| Workload { operations: 300, unanswered: 48, values: Values::Few, fault, ..Workload::of(model) };
        for (verdict, fault) in [("valid", Fault::None), ("wrong", Fault::Invented)] {
            let case = format!("unanswered-{name}-{verdict}");
            if is_selected(&case) {
                measure(&case, model, &[short(fault).record(1)], Some(peer::<Cas>));
            }
        }
        let case = format!("unanswered-{name}-random");
        if is_selected(&case) {
            let faults = [5, 10, 20, 40].map(|percent| Fault::Random { percent }).into_iter().cycle();
            sample(&case, model, (0..500).zip(faults).map(|(seed, fault)| short(fault).record(seed)));
        }
    }
    for (name, model, values) in [
        ("multi-register", Model::MultiRegister, Values::Counted),
        ("multi-register-few", Model::MultiRegister, Values::Few),
        ("kv", Model::Kv, Values::Counted),
        ("kv-few", Model::Kv, Values::Few),
    ] {
        let case = format!("timeouts-{name}");
        if is_selected(&case) {
            let long = |fault| Workload { operations: 2_000, unanswered: 100, values, fault, ..Workload::of(model) };
            let faults = [Fault::None, Fault::Stale].into_iter().cycle();
            sample(&case, model, (0..4).zip(faults).map(|(seed, fault)| long(fault).record(seed)));
        }
    }
    if is_selected("repeated-100k") {
        let few =
            Workload { operations: 100_000, unanswered: 1_000, values: Values::Few, ..Workload::of(Model::Register) };
        measure("repeated-100k", Model::Register, &[few.record(1)], None);
    }
    for (name, model, values) in [
        ("register", Model::Register, Values::Counted),
        ("scattered", Model::Register, Values::Scattered),
        ("cas", Model::CasRegister, Values::Counted),
        ("queue", Model::Queue, Values::Counted),
    ] {
        for (size, operations) in [("100k", 100_000), ("1m", 1_000_000)] {
            let case = format!("unique-{name}-{size}");
            if is_selected(&case) {
                let workload = Workload { operations, unanswered: operations / 100, values, ..Workload::of(model) };
                measure(&case, model, &[workload.record(1)], None);
            }
        }
    }
}

/// Measures the peak of resident memory, with the history, for a million operations with unique values.
fn memory() {
    for (case, fault) in [("memory-valid", Fault::None), ("memory-wrong", Fault::Stale)] {
        let history = Workload { fault, ..Workload::of(Model::Register) }.record(1);
        let is_valid = decide(&history, Model::Register, &Options::default()) == Validity::Valid;
        assert_eq!(is_valid, fault == Fault::None);
        let Ok(Status { vmhwm: Some(kibibytes), .. }) = Status::from_file("/proc/self/status") else {
            return Skipped::new(BENCH, "the peak of memory is measured only on Linux").print();
        };
        let operations = u32::try_from(history.operations().len()).expect("there are a million");
        let bytes = kibibytes as f64 * 1024.0 / f64::from(operations);
        let params = json!({"case": case, "operations": operations});
        Measurement::of(BENCH, "proofmark", params, "bytes/operation", vec![bytes]).print();
    }
}

/// Measures Porcupine's test sets.
fn porcupine(is_selected: &dyn Fn(&str) -> bool) {
    let Some(public) = std::env::var_os("PROOFMARK_PUBLIC_DATA") else {
        return Skipped::new(BENCH, "Porcupine's test sets: PROOFMARK_PUBLIC_DATA is not set").print();
    };
    let root = Path::new(&public).join("histories/porcupine");
    let Ok(expected) = std::fs::read_to_string(root.join("expected.tsv")) else {
        return Skipped::new(BENCH, &format!("Porcupine's test sets: {} is absent", root.display())).print();
    };
    let sets = ["etcd", "c01-ok", "c01-bad", "c10-ok", "c10-bad", "c50-ok", "c50-bad"];
    for set in sets.into_iter().filter(|set| is_selected(set)) {
        let files = expected.lines().filter_map(|row| row.split('\t').next()).filter(|file| file.contains(set));
        let read = |file| std::fs::read_to_string(root.join(file)).expect("the listed files exist");
        let parse = |file| RecordedHistory::parse(&read(file)).expect("the files are histories");
        let histories: Vec<_> = files.map(parse).collect();
        match set {
            "etcd" => measure(set, Model::CasRegister, &histories, Some(peer::<Cas>)),
            _ => measure(set, Model::Kv, &histories, Some(peer::<Kv>)),
        }
    }
}

/// Measures each history once. Prints the median and the slowest of each verdict.
fn sample(case: &str, model: Model, histories: impl Iterator<Item = RecordedHistory>) {
    let (mut samples, mut operations) = (BTreeMap::<_, Vec<f64>>::new(), 0);
    for history in histories {
        let (verdict, seconds) = timed(|| decide(&history, model, &Options::default()));
        samples.entry(verdict.name()).or_default().push(seconds);
        operations = history.operations().len();
    }
    for (verdict, seconds) in samples {
        let params = json!({"case": case, "operations": operations, "verdict": verdict, "histories": seconds.len()});
        let slowest = seconds.iter().copied().fold(0.0, f64::max);
        Measurement::of(BENCH, "proofmark", params.clone(), "seconds", seconds).print();
        Measurement::of(BENCH, "proofmark", params, "seconds of the slowest", vec![slowest]).print();
    }
}

/// Measures repeated checks of all histories together.
fn measure(case: &str, model: Model, histories: &[RecordedHistory], peer: Option<fn(&[RecordedHistory]) -> Runs>) {
    let operations: usize = histories.iter().map(|history| history.operations().len()).sum();
    let print = |subject: &str, (verdicts, seconds): Runs| {
        let stopped = verdicts.contains(&Validity::Undecided).then_some("stopped");
        let params = json!({"case": case, "operations": operations});
        Measurement::of(BENCH, subject, params, "seconds", seconds).stopped(stopped).print();
        verdicts
    };
    let mut options = Options::default();
    options.failed_cas_compares = peer.is_some();
    let ours = print("proofmark", repeat(histories, |history| decide(history, model, &options)));
    let Some(peer) = peer else { return };
    let theirs = print("porcupine-rs 0.3", peer(histories));
    let agree =
        |(ours, theirs): (&Validity, &Validity)| ours == theirs || [ours, theirs].contains(&&Validity::Undecided);
    assert!(ours.iter().zip(&theirs).all(agree), "the verdicts on {case} differ");
}

fn decide(history: &RecordedHistory, model: Model, options: &Options) -> Validity {
    check(history, model, options, &Limits::default().with_timeout(LIMIT)).expect("the model fits").validity()
}

/// The verdicts, and the seconds of each run over all histories.
type Runs = (Vec<Validity>, Vec<f64>);

/// Checks all histories up to 21 times. It starts no run after a second.
fn repeat<'a, H>(histories: &'a [H], check: impl Fn(&'a H) -> Validity) -> Runs {
    let mut runs = Vec::new();
    loop {
        let (verdicts, seconds) = timed(|| histories.iter().map(&check).collect());
        runs.push(seconds);
        if runs.len() == 21 || runs.iter().sum::<f64>() > 1.0 {
            return (verdicts, runs);
        }
    }
}

/// Five clients of one object. Half of the unanswered operations take effect.
struct Workload {
    model: Model,
    operations: usize,
    unanswered: usize,
    values: Values,
    fault: Fault,
}

/// The values that are written. If they are unique, a `cas` expects the current one.
#[derive(Clone, Copy)]
enum Values {
    /// One of five.
    Few,
    /// The number of the operation.
    Counted,
    /// A large multiple of that number.
    Scattered,
}

/// The reads that return a wrong value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fault {
    None,
    /// Some return any of five values.
    Random {
        percent: u8,
    },
    /// One near the end returns a value that nobody wrote.
    Invented,
    /// One near the end sees the object as it was 100 operations earlier.
    Stale,
}

impl Workload {
    /// Returns a million correct operations with unique values, of which 1 % are unanswered.
    fn of(model: Model) -> Self {
        Self { model, operations: 1_000_000, unanswered: 10_000, values: Values::Counted, fault: Fault::None }
    }

    fn record(&self, seed: u64) -> RecordedHistory {
        let (mut builder, mut random) = (HistoryBuilder::new(), Rng::with_seed(seed));
        let (mut clients, mut object, mut lost) = ([const { None }; 5], Object::default(), 0);
        let (late, mut earlier) = (self.operations / 10 * 9, None);
        while builder.operations().len() < self.operations || clients.iter().any(Option::is_some) {
            let (client, serial) = (random.u8(..5), builder.operations().len());
            let slot = &mut clients[usize::from(client)];
            *slot = match slot.take() {
                None if serial == self.operations => None,
                None => {
                    if serial + 100 == late {
                        earlier = Some(object.clone());
                    }
                    let (function, input) = self.invocation(serial, &object, &mut random);
                    Some((builder.invoke(i64::from(client), function, input, Place::UNKNOWN), None))
                }
                Some((id, None)) => {
                    let operation = &builder.operations()[id];
                    let is_read = matches!(operation.function(), "read" | "get");
                    let completion = match (self.fault, earlier.take_if(|_| is_read && id >= late)) {
                        _ if !is_read && lost < self.unanswered && lost * self.operations <= id * self.unanswered => {
                            lost += 1;
                            if random.bool() {
                                object.run(operation);
                            }
                            (Outcome::Info, Value::NIL)
                        }
                        (Fault::Random { percent }, _) if is_read && random.u8(..100) < percent => {
                            (Outcome::Ok, random.i64(0..5).into())
                        }
                        (Fault::Invented, Some(_)) => (Outcome::Ok, (-1).into()),
                        (Fault::Stale, Some(mut earlier)) => earlier.run(operation),
                        _ => object.run(operation),
                    };
                    Some((id, Some(completion)))
                }
                Some((id, Some((outcome, output)))) => {
                    builder.complete(id, outcome, output, Place::UNKNOWN);
                    None
                }
            };
        }
        builder.finish()
    }

    fn invocation(&self, serial: usize, object: &Object, random: &mut Rng) -> (&'static str, Value) {
        let serial = i64::try_from(serial).expect("there are at most a million");
        let [old, new]: [Value; 2] = match self.values {
            Values::Few => [(); 2].map(|()| random.i64(0..5).into()),
            Values::Counted => [object.registers[0].clone(), serial.into()],
            Values::Scattered => [object.registers[0].clone(), (serial * 1_000_003).into()],
        };
        let parts = |function: &str, value: &Value, first: i64| {
            Value::list([first, (first + 1) % 3].map(|key| Value::list([function.into(), key.into(), value.clone()])))
        };
        match (self.model, random.u8(..2 + u8::from(self.model == Model::CasRegister))) {
            (Model::Queue, 0) => ("dequeue", Value::NIL),
            (Model::Queue, _) => ("enqueue", new),
            (Model::Kv, 0) => ("get", Value::NIL),
            (Model::Kv, _) => (if random.u8(..5) == 0 { "put" } else { "append" }, format!("{new},").as_str().into()),
            (Model::MultiRegister, 0) => ("read", parts("r", &Value::NIL, random.i64(0..3))),
            (Model::MultiRegister, _) => ("write", parts("w", &new, random.i64(0..3))),
            (_, 0) => ("read", Value::NIL),
            (_, 1) => ("write", new),
            _ => ("cas", Value::list([old, new])),
        }
    }
}

/// The objects of all models. A single register is the first.
#[derive(Clone, Default)]
struct Object {
    registers: [Value; 3],
    text: String,
    queue: VecDeque<Value>,
}

impl Object {
    /// Applies an operation, and returns its completion.
    fn run(&mut self, operation: &Operation) -> (Outcome, Value) {
        let (input, text) = (operation.input().clone(), operation.input().as_text().unwrap_or_default());
        match (operation.function(), input.as_tuple::<2>()) {
            ("get", _) => return (Outcome::Ok, self.text.as_str().into()),
            ("put", _) => text.clone_into(&mut self.text),
            ("append", _) => self.text += text,
            ("dequeue", _) => return (Outcome::Ok, self.queue.pop_front().into()),
            ("enqueue", _) => self.queue.push_back(input.clone()),
            ("read", None) => return (Outcome::Ok, self.registers[0].clone()),
            ("write", None) => self.registers[0] = input.clone(),
            ("cas", Some([old, new])) if old == self.registers[0] => self.registers[0] = new,
            ("read" | "write", Some(parts)) => return (Outcome::Ok, Value::list(parts.map(|it| self.access(&it)))),
            _ => return (Outcome::Fail, input),
        }
        (Outcome::Ok, input)
    }

    /// Applies a part of a transaction, and returns it with its result.
    fn access(&mut self, part: &Value) -> Value {
        let [function, key, value] = part.as_tuple().expect("a part has a function, a key and a value");
        let index = key.as_int().and_then(|key| usize::try_from(key).ok()).expect("a key is an index");
        if function.as_text() == Some("w") {
            self.registers[index] = value;
        }
        Value::list([function, key, self.registers[index].clone()])
    }
}

/// A model of the peer, with the same rules as in Porcupine's tests.
trait Peer: porcupine_rs::Model {
    fn operation(operation: &Operation) -> Option<Self::Op>;
}

fn peer<M: Peer>(histories: &[RecordedHistory]) -> Runs {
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
const LIMIT: Duration = Duration::from_secs(5);
