//! Simulates the clients of each object with a coarse clock.

use crate::objects::{self, Model, Specification};
use crate::{CheckResult, Gap, Limits, Operation, RecordedHistory, Validity};
use std::collections::{HashSet, VecDeque};
use std::fmt::Write as _;

#[test]
fn a_correct_object_has_no_anomaly_and_no_gap() {
    for kind in [Kind::BuiltIn(Model::Queue), Kind::BuiltIn(Model::Kv)] {
        for seed in 0..500 {
            Clients { tick: 5, ..Clients::of(kind, 5, 60) }.assert_checked_in_full(seed);
        }
    }
}

#[test]
fn many_clients_with_a_coarse_clock_take_few_steps() {
    for kind in Kind::all().filter(|&kind| kind != Kind::Stack) {
        let clients = Clients { patience: 50, ..Clients::of(kind, 30, 2_000) };
        let values = if kind == Kind::BuiltIn(Model::CasRegister) { 5 } else { usize::MAX };
        for tick in [30, 200] {
            // An unanswered `add` or `remove` stays a candidate for ever.
            let patience = if kind == Kind::Set { usize::MAX } else { clients.patience };
            let steps = Clients { tick, values, patience, ..clients }.assert_checked_in_full(1);
            assert!(steps < 20, "{kind:?}, {tick}: {steps}");
        }
    }
    let long =
        Clients { tick: 100, patience: 50, backlog: 1_000, ..Clients::of(Kind::BuiltIn(Model::Queue), 30, 10_000) };
    assert!(long.assert_checked_in_full(1) < 20);
}

#[test]
fn the_verdict_on_each_object_is_that_of_trying_every_order() {
    for kind in Kind::all() {
        let needs_order = (0..300).filter(|&seed| {
            let random = &mut fastrand::Rng::with_seed(seed);
            let values = if random.u8(..4) == 0 { 2 } else { usize::MAX };
            let clients = Clients { tick: random.usize(5..12), values, patience: 6, ..Clients::of(kind, 3, 20) };
            clients.compare_with_brute_force(seed)
        });
        assert!(needs_order.count() > 2, "{kind:?}");
    }
}

/// The clock is so coarse that the searches must often go back, and some steps are unanswered.
#[test]
fn nogoods_and_restarts_lose_no_order() {
    for (model, values) in [(Model::Queue, usize::MAX), (Model::MultiRegister, usize::MAX), (Model::CasRegister, 4)] {
        let clients = Clients { values, patience: 8, ..Clients::of(Kind::BuiltIn(model), 4, 26) };
        for seed in 0..120 {
            let clients = Clients { tick: 5 + seed as usize % 6, backlog: seed as usize % 3, ..clients };
            clients.compare_with_brute_force(seed);
            Clients { processes: 6, steps: 200, tick: 4 * clients.tick, ..clients }.assert_checked_in_full(seed);
        }
    }
}

fn has_unchecked_order(result: &CheckResult) -> bool {
    result.gaps.iter().any(|&(gap, _)| gap == Gap::UncheckedOrder)
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Kind {
    BuiltIn(Model),
    Stack,
    Set,
}

impl Kind {
    fn all() -> impl Iterator<Item = Self> {
        Model::ALL.iter().copied().map(Self::BuiltIn).chain([Self::Stack, Self::Set])
    }

    fn check(self, history: &RecordedHistory, limits: &Limits) -> CheckResult {
        match self {
            Self::BuiltIn(model) => objects::check(history, model, &objects::Options::default(), limits).unwrap(),
            Self::Stack | Self::Set => objects::check_with(history, &Collection, limits).unwrap(),
        }
    }
}

/// The model of a stack or a set.
struct Collection;

impl Specification for Collection {
    type State = Vec<i64>;
    /// The function, its value, and whether it was answered.
    type Action = (String, Option<i64>, bool);

    fn initial(&self) -> Vec<i64> {
        Vec::new()
    }

    fn action(&self, operation: &Operation) -> Result<Option<Self::Action>, String> {
        Ok(Some((operation.function().to_owned(), operation.value().as_int(), operation.completed().is_some())))
    }

    fn step(&self, items: &Vec<i64>, action: &Self::Action) -> impl IntoIterator<Item = Vec<i64>> {
        let (function, value, is_answered) = action;
        let mut items = items.clone();
        let result = match (function.as_str(), items.binary_search(&value.unwrap_or_default())) {
            ("push", _) => value.inspect(|&value| items.push(value)),
            ("pop", _) => items.pop(),
            ("add", Err(at)) => value.inspect(|&value| items.insert(at, value)),
            ("remove", Ok(at)) => Some(items.remove(at)),
            _ => return None,
        };
        (result == *value || !is_answered).then_some(items)
    }
}

/// A sequential object, written independently of the models.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Object {
    is_fenced: bool,
    items: VecDeque<usize>,
    /// 0 stands for `nil`.
    registers: [usize; 3],
    text: String,
    holder: Option<usize>,
    token: usize,
}

/// An operation with its result.
#[derive(Clone)]
struct Effect {
    function: &'static str,
    /// The value that it writes, or its token.
    number: usize,
    /// The register that a transaction reads and the one that it writes, or the value that a `cas` expects.
    operands: [usize; 2],
    /// The cell `value` of its row.
    value: String,
}

impl Object {
    fn new(kind: Kind) -> Self {
        let is_fenced = kind == Kind::BuiltIn(Model::FencedLock);
        Self { is_fenced, items: VecDeque::new(), registers: [0; 3], text: String::new(), holder: None, token: 0 }
    }

    /// Runs an operation. Returns the cell `value`, or `None` if the operation is not allowed now.
    fn run(&mut self, process: usize, effect: &Effect, is_answered: bool) -> Option<String> {
        let Effect { function, number, operands: [first, second], .. } = *effect;
        let name = |value: usize| if value == 0 { "nil".to_owned() } else { value.to_string() };
        let cell = |value: Option<usize>| Some(value.map_or_default(|value| value.to_string()));
        match function {
            "read" => return cell(Some(self.registers[0]).filter(|&value| value != 0)),
            "write" => self.registers[0] = number,
            "cas" if self.registers[0] == first => {
                self.registers[0] = number;
                return Some(format!("[{} {number}]", name(first)));
            }
            "txn" => {
                let seen = name(self.registers[first]);
                self.registers[second] = number;
                return Some(format!("[[r {first} {seen}] [w {second} {number}]]"));
            }
            "get" => return Some(self.text.clone()),
            "put" | "append" => {
                let piece = format!("v{number}.");
                self.text = if function == "put" { piece.clone() } else { self.text.clone() + &piece };
                return Some(piece);
            }
            "acquire" if self.holder.is_none() => {
                if self.is_fenced && is_answered {
                    self.token = (number > self.token).then_some(number)?;
                }
                self.holder = Some(process);
            }
            "release" => _ = self.holder.take_if(|it| *it == process || !self.is_fenced)?,
            "enqueue" | "push" => self.items.push_back(number),
            "dequeue" => return cell(self.items.pop_front()),
            "pop" => return cell(self.items.pop_back()),
            "add" if !self.items.contains(&number) => self.items.push_back(number),
            "remove" => _ = self.items.remove(self.items.iter().position(|&item| item == number)?),
            _ => return None,
        }
        cell(Some(number))
    }
}

#[derive(Clone)]
struct Row {
    process: usize,
    effect: Effect,
    call: usize,
    returned: Option<usize>,
}

/// Clients that call a correct object again as soon as it has answered.
#[derive(Clone, Copy, Debug)]
struct Clients {
    kind: Kind,
    processes: usize,
    steps: usize,
    /// Number of steps that have the same time.
    tick: usize,
    /// Number of distinct values.
    values: usize,
    /// One in this many operations is unanswered.
    patience: usize,
    /// Number of values below which a queue gets no dequeues.
    backlog: usize,
}

impl Clients {
    fn of(kind: Kind, processes: usize, steps: usize) -> Self {
        Self { kind, processes, steps, tick: processes, values: usize::MAX, patience: usize::MAX, backlog: 0 }
    }

    /// Returns the number of steps of the check for each operation.
    #[track_caller]
    fn assert_checked_in_full(self, seed: u64) -> u64 {
        let history = history_of(&self.simulate(&mut fastrand::Rng::with_seed(seed)));
        let limits = Limits::default();
        let result = self.kind.check(&history, &limits);
        let is_decided = result.validity() == Validity::Valid || result.is_vacuous();
        assert!(is_decided && !has_unchecked_order(&result), "{self:?}, seed {seed}: {result:?}");
        limits.steps() / history.operations().len() as u64
    }

    /// Checks a history in which some operations have changed places. Returns whether it is wrong, although it would be
    /// right without the order within processes.
    fn compare_with_brute_force(self, seed: u64) -> bool {
        let random = &mut fastrand::Rng::with_seed(!seed);
        let mut rows = self.simulate(random);
        for _ in 0..random.u8(..3) {
            // Most swaps are within a process, so that only its own order can show them.
            let [one, any] = [(); 2].map(|()| random.usize(..rows.len()));
            let other = (one + 1..rows.len()).find(|&at| rows[at].process == rows[one].process).unwrap_or(any);
            (rows[one].effect, rows[other].effect) = (rows[other].effect.clone(), rows[one].effect.clone());
        }

        let result = self.kind.check(&history_of(&rows), &Limits::default());
        let expected = has_order(&rows, 0, &Object::new(self.kind), &mut HashSet::new());
        assert_eq!(result.validity() != Validity::Violated, expected, "{self:?}, seed {seed}: {result:?}");
        assert!(!has_unchecked_order(&result), "{self:?}, seed {seed}");
        let mut sentences = result.anomalies.iter().flat_map(|anomaly| &anomaly.sentences);
        sentences.any(|sentence| sentence.text.starts_with("Every valid order"))
    }

    fn simulate(self, random: &mut fastrand::Rng) -> Vec<Row> {
        let mut rows: Vec<Row> = Vec::new();
        let mut object = Object::new(self.kind);
        // The call of each process, and its row once it has taken effect.
        let mut open = vec![(0, None::<usize>); self.processes];
        for step in 0..self.steps {
            let time = step / self.tick;
            let process = match object.holder {
                Some(holder) if random.bool() => holder,
                _ => random.usize(..self.processes),
            };
            let (call, row) = open[process];
            if let Some(row) = row {
                rows[row].returned = (random.usize(..self.patience) > 0).then_some(time);
                open[process] = (time, None);
                continue;
            }
            let mut effect = self.choose(random, &object, process, step);
            if let Some(value) = object.run(process, &effect, true) {
                effect.value = value;
                open[process].1 = Some(rows.len());
                rows.push(Row { process, effect, call, returned: None });
            }
        }
        rows
    }

    fn choose(self, random: &mut fastrand::Rng, object: &Object, process: usize, step: usize) -> Effect {
        let functions: &[_] = match self.kind {
            Kind::BuiltIn(Model::Register) => &["read", "write"],
            Kind::BuiltIn(Model::CasRegister) => &["read", "write", "cas"],
            Kind::BuiltIn(Model::MultiRegister) => &["txn"],
            Kind::BuiltIn(Model::Kv) => &["put", "append", "append", "append", "append", "get", "get", "get", "get"],
            Kind::BuiltIn(Model::Mutex | Model::FencedLock) if object.holder == Some(process) => &["release"],
            Kind::BuiltIn(Model::Mutex | Model::FencedLock) => &["acquire"],
            Kind::BuiltIn(Model::Queue) if object.items.len() < self.backlog => &["enqueue"],
            Kind::BuiltIn(Model::Queue) => &["enqueue", "dequeue"],
            Kind::Stack => &["push", "pop"],
            Kind::Set => &["add", "remove"],
        };
        let function = functions[random.usize(..functions.len())];
        let number = match function {
            "acquire" => 1 + step,
            "add" | "remove" => random.usize(1..4),
            _ => 1 + step % self.values,
        };
        let first = if function == "cas" { object.registers[0] } else { random.usize(..3) };
        Effect { function, number, operands: [first, random.usize(..3)], value: String::new() }
    }
}

fn history_of(rows: &[Row]) -> RecordedHistory {
    let mut text = "process,f,value,call,return\n".to_owned();
    // The order of the rows must not give the order of the effects away.
    let mut rows: Vec<_> = rows.iter().collect();
    fastrand::Rng::with_seed(0).shuffle(&mut rows);
    for Row { process, effect, call, returned } in rows {
        let returned = returned.map_or_default(|time| time.to_string());
        writeln!(text, "{process},{},{},{call},{returned}", effect.function, effect.value).unwrap();
    }
    RecordedHistory::parse(&text).unwrap()
}

/// Tries every order of the rows that are not in the bit set `taken`.
fn has_order(rows: &[Row], taken: u32, object: &Object, tried: &mut HashSet<(u32, Object)>) -> bool {
    let precedes = |first: &Row, second: &Row| {
        let Some(returned) = first.returned else { return false };
        let is_shared = first.call == second.returned.unwrap_or(second.call);
        returned < second.call || (first.process == second.process && returned == second.call && !is_shared)
    };
    let remaining: Vec<_> = rows.iter().enumerate().filter(|(at, _)| taken & (1 << at) == 0).collect();
    if remaining.iter().all(|(_, row)| row.returned.is_none()) {
        return true;
    }
    tried.insert((taken, object.clone()))
        && remaining.iter().any(|&(at, row)| {
            if remaining.iter().any(|(_, other)| precedes(other, row)) {
                return false;
            }
            let mut next = object.clone();
            let value = next.run(row.process, &row.effect, row.returned.is_some());
            value.is_some_and(|value| row.returned.is_none() || value == row.effect.value)
                && has_order(rows, taken | (1 << at), &next, tried)
        })
}
