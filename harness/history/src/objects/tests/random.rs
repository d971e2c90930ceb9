//! Compares verdicts and explanations with brute force, on seeded random histories.

mod first;

use super::super::decide::Finite;
use super::super::sweep::Swept;
use super::super::usage::Precision;
use super::*;
use crate::{Linearizability, linearize};
use proofmark_test_support::{is_deep, leave_to_deep};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Once;

/// The objects of all models, written independently of `Spec`.
#[derive(Clone, Default)]
struct Object {
    registers: BTreeMap<Value, Value>,
    text: String,
    holder: Option<usize>,
    token: i64,
    queue: VecDeque<Value>,
}

impl Object {
    /// Runs an operation and returns its result, or `None` if it fails.
    fn run(&mut self, case: &Case, process: usize, function: &str, input: &Value) -> Option<Value> {
        let register = self.registers.entry(Value::NIL).or_insert(case.options.initial.clone());
        match function {
            "read" => return Some(register.clone()),
            "write" => *register = input.clone(),
            "cas" => *register = input.as_tuple().filter(|[old, _]| old == register)?[1].clone(),
            "txn" => {
                let parts = input.items()?.map(|part| {
                    let [function, key, value] = part.as_tuple().unwrap();
                    let register = self.registers.entry(key.clone()).or_insert(case.options.initial.clone());
                    if function == "w".into() {
                        *register = value;
                    }
                    Value::list([function, key, register.clone()])
                });
                return Some(Value::list(parts));
            }
            "get" => return Some(self.text.as_str().into()),
            "put" => self.text = input.as_text()?.into(),
            "append" => self.text += input.as_text()?,
            "acquire" if self.holder.is_none() => {
                self.holder = Some(process);
                return Some((self.token + 1).into());
            }
            "release" => _ = self.holder.take_if(|holder| case.model == Model::Mutex || *holder == process)?,
            "enqueue" => self.queue.push_back(input.clone()),
            "dequeue" => return Some(self.queue.pop_front().into()),
            _ => return None,
        }
        Some(input.clone())
    }

    /// Returns the object after a recorded operation, if its result is possible.
    fn after(&self, case: &Case, operation: &Operation) -> Option<Self> {
        let mut next = self.clone();
        let output = operation.output();
        let result = next.run(case, operation.process(), operation.function(), operation.input());
        let reads = |seen: &Value, real: &Value| seen == real || seen.is_nil() && case.options.nil_reads_anything;
        let is_possible = match (operation.outcome(), operation.function()) {
            (Outcome::Fail, _) => return result.is_none().then(|| self.clone()),
            (Outcome::Ok, "read") => reads(output, &result?),
            (Outcome::Ok, "txn") => (output.items()?.zip(result?.items()?))
                .all(|(seen, real)| reads(&seen.as_tuple::<3>().unwrap()[2], &real.as_tuple::<3>().unwrap()[2])),
            (Outcome::Ok, "get" | "dequeue") => *output == result?,
            (Outcome::Ok, "acquire") if case.model == Model::FencedLock => {
                next.token = output.as_int()?;
                result.is_some() && next.token > self.token
            }
            _ => result.is_some(),
        };
        is_possible.then_some(next)
    }
}

struct Case {
    model: Model,
    options: Options,
    /// Whether no value is written twice.
    is_unique: bool,
    /// A client gives up at one in this many of its turns.
    patience: u8,
    /// Five in this many operations run on a wrong state.
    reliability: u8,
    random: fastrand::Rng,
}

impl Case {
    fn invocation(&mut self, serial: i64, object: &Object) -> (&'static str, Value) {
        let random = &mut self.random;
        let number = if self.is_unique { serial + 1 } else { random.i64(0..3) };
        let current = match object.registers.get(&Value::NIL) {
            Some(value) if random.bool() => Some(value.clone()),
            _ => None,
        };
        let old = current.unwrap_or(if self.is_unique { serial + random.i64(-2..3) } else { random.i64(0..3) }.into());
        let text = ["", "a", "b", "ab", "ba", "é", "c"][random.usize(..7)];
        let text = Value::from(if self.is_unique { format!("{serial},") } else { text.to_owned() }.as_str());
        let mut part =
            || Value::list([["r", "w"][random.usize(..2)].into(), Value::from(random.i64(0..2)), number.into()]);
        let mut choices = match self.model {
            Model::Register => vec![("read", Value::NIL), ("write", number.into())],
            Model::CasRegister => {
                vec![("read", Value::NIL), ("write", number.into()), ("cas", Value::list([old, number.into()]))]
            }
            Model::MultiRegister => vec![("txn", Value::list([part(), part()]))],
            Model::Kv => vec![("get", Value::NIL), ("put", text.clone()), ("append", text.clone()), ("append", text)],
            Model::Mutex | Model::FencedLock => vec![("acquire", Value::NIL), ("release", Value::NIL)],
            Model::Queue => vec![("dequeue", Value::NIL), ("enqueue", number.into())],
        };
        choices.swap_remove(random.usize(..choices.len()))
    }

    /// Records clients of an object that sometimes falls back to an earlier state, or runs an operation twice.
    fn history(&mut self, operations: i64) -> RecordedHistory {
        let mut builder = HistoryBuilder::new();
        let mut object = Object::default();
        let mut past = vec![Object::default()];
        let mut clients = vec![None; self.random.usize(1..5)];
        let mut serial = 0;
        for _ in 0..3 * operations {
            let process = self.random.usize(..clients.len());
            clients[process] = match clients[process].take() {
                None => {
                    let (function, input) = self.invocation(serial, &object);
                    serial += 1;
                    Some((builder.invoke(i64::from(process as u32), function, input, Place::UNKNOWN), None))
                }
                Some((id, result)) if self.random.u8(..self.patience) == 0 => {
                    builder.complete(id, Outcome::Info, result.flatten(), Place::UNKNOWN);
                    None
                }
                Some((id, None)) => {
                    let operation = &builder.operations()[id];
                    let fault = self.random.u8(..self.reliability);
                    let earlier = self.random.usize(..past.len());
                    let run =
                        |it: &mut Object| it.run(self, operation.process(), operation.function(), operation.input());
                    match fault {
                        0..4 => object = past[earlier].clone(),
                        4 => _ = run(&mut object),
                        _ => {}
                    }
                    let result = run(&mut object);
                    object.token += i64::from(result.is_some() && operation.function() == "acquire");
                    past.push(object.clone());
                    Some((id, Some(result)))
                }
                Some((id, Some(result))) => {
                    // Some results are invented, such as one that is written later or never.
                    let is_invented = matches!(builder.operations()[id].function(), "read" | "dequeue")
                        && self.random.u16(..2 * u16::from(self.reliability)) == 0;
                    let result = if is_invented { Some((serial + self.random.i64(-3..3)).into()) } else { result };
                    let outcome = if result.is_some() { Outcome::Ok } else { Outcome::Fail };
                    builder.complete(id, outcome, result, Place::UNKNOWN);
                    None
                }
            };
        }
        builder.finish()
    }

    /// Returns whether there is an order in which at least the `required` operations take effect.
    fn brute_force(&self, history: &RecordedHistory, required: impl Fn(usize) -> bool) -> bool {
        let compares = |operation: &Operation| self.options.failed_cas_compares && operation.function() == "cas";
        let rest: Vec<_> = (history.operations().iter().enumerate())
            .filter(|(_, operation)| operation.outcome() != Outcome::Fail || compares(operation))
            .map(|(index, operation)| (operation, required(index) && operation.outcome() != Outcome::Info))
            .collect();
        self.has_order(&Object::default(), &rest)
    }

    fn has_order(&self, object: &Object, rest: &[(&Operation, bool)]) -> bool {
        let precedes = |first: &Operation, second: &Operation| {
            first.outcome() != Outcome::Info && first.completed() < Some(second.invoked())
        };
        rest.iter().all(|&(_, is_required)| !is_required)
            || rest.iter().any(|&(next, _)| {
                rest.iter().all(|&(other, is_required)| !is_required || !precedes(other, next))
                    && object.after(self, next).is_some_and(|object| {
                        let is_left = |other: &Operation| other.invoked() != next.invoked() && !precedes(other, next);
                        self.has_order(
                            &object,
                            &rest.iter().copied().filter(|(other, _)| is_left(other)).collect::<Vec<_>>(),
                        )
                    })
            })
    }
}

/// A register, as a user's model.
struct Register {
    may_ignore_writes: bool,
}

impl Specification for Register {
    type State = Value;
    type Action = (bool, Value);

    fn initial(&self) -> Value {
        Value::NIL
    }

    fn action(&self, operation: &Operation) -> Result<Option<Self::Action>, String> {
        let writes = operation.function() == "write";
        Ok((writes || operation.outcome() == Outcome::Ok).then(|| (writes, operation.value().clone())))
    }

    fn step(&self, state: &Value, (writes, value): &Self::Action) -> impl IntoIterator<Item = Value> {
        let ignored = (*writes && self.may_ignore_writes).then(|| state.clone());
        (*writes || state == value).then(|| value.clone()).into_iter().chain(ignored)
    }
}

/// Returns histories that are short enough for brute force.
fn cases(model: Model) -> impl Iterator<Item = (Case, RecordedHistory)> {
    longer_cases(model, 9, 400)
}

fn longer_cases(model: Model, operations: u8, count: u64) -> impl Iterator<Item = (Case, RecordedHistory)> {
    static REPORT: Once = Once::new();
    let count = if is_deep() {
        50 * count
    } else {
        REPORT.call_once(|| leave_to_deep(&["further seeds of all random histories of objects".to_owned()]));
        count
    };

    (0..count).map(move |seed| {
        let mut random = fastrand::Rng::with_seed(seed);
        let initial = random.bool().then_some(0).into();
        let options = Options { initial, nil_reads_anything: random.bool(), failed_cas_compares: random.bool() };
        let is_unique = random.bool();
        let patience = if random.bool() { 5 } else { 16 };
        let mut case = Case { model, options, is_unique, patience, reliability: 2 * operations, random };
        let history = case.history(operations.into());
        (case, history)
    })
}

/// Calls a function with the specification and all steps of a history that has one key.
fn with_all_steps<T>(case: &Case, history: &RecordedHistory, test: impl FnOnce(&Spec, &[Step<Action>]) -> T) -> T {
    let rules = Rules::of(history, case.model, &case.options);
    let operations = history.operations();
    let indices: Vec<_> = (0..operations.len()).collect();
    let action = |index: usize| rules.action(&operations[index]).unwrap();
    with_steps(&indices, action, |steps| test(&Spec::of(case.model, &case.options), steps))
}

/// Returns the verdict of the general search alone, unless that takes more steps than the budget.
fn searched(case: &Case, history: &RecordedHistory, budget: u64) -> Option<bool> {
    with_all_steps(case, history, |spec, steps| {
        let (whole, limits) = (Prefix::whole(history), Limits::default());
        match linearize(spec, Key::new(&whole, steps, &Effort::full(&limits)).searched(), budget) {
            Linearizability::Unknown => None,
            found => Some(matches!(found, Linearizability::Linearizable(_))),
        }
    })
}

/// The budget of a search that may give up.
const SHORT: u64 = 5_000;

#[test]
fn verdicts_and_explanations_agree_with_brute_force() {
    for &model in Model::ALL {
        let mut verdicts = [0, 0];
        for (case, history) in cases(model) {
            let result = check(&history, model, &case.options, &Limits::default()).unwrap();
            let is_valid = case.brute_force(&history, |_| true);
            assert_eq!(result.anomalies.is_empty(), is_valid, "{:?} {history:?} {result:?}", case.options);
            assert!(result.undecided.as_ref().is_none_or(|reason| reason.ends_with("nothing was checked.")));
            verdicts[usize::from(is_valid)] += 1;
            // The search must decide, since it takes no longer than brute force.
            assert_eq!(searched(&case, &history, 100_000_000), Some(is_valid), "{history:?}");
            // A count of acquisitions is about operations that are not shown.
            for anomaly in result.anomalies.iter().filter(|it| !format!("{it:?}").contains("the count of")) {
                let is_proof = !case.brute_force(&history, |index| anomaly.operations.contains(&index));
                assert!(is_proof && is_reduced(anomaly), "{history:?} {anomaly:?}");
            }
        }
        assert!(verdicts.iter().all(|&count| count > 20), "{model:?}: {verdicts:?}");
    }
}

#[test]
fn checks_of_unique_values_agree_with_the_search() {
    for model in [Model::Register, Model::CasRegister, Model::Queue] {
        let mut verdicts = [0, 0];
        for (case, history) in longer_cases(model, 24, 400).filter(|(case, _)| case.is_unique) {
            with_all_steps(&case, &history, |spec, steps| {
                let indices: Vec<_> = steps.iter().map(|step| step.index).collect();
                let action = |index| Some(steps[indices.binary_search(&index).ok()?].action.clone());
                let Some(finding) = unique::check(&Prefix::whole(&history), model, &spec.initial, &indices, &action)
                else {
                    return assert!(model == Model::CasRegister && case.options.failed_cas_compares, "{history:?}");
                };
                if let Some(is_valid) = searched(&case, &history, SHORT) {
                    let anomaly = finding.refutation(&Prefix::whole(&history), steps);
                    assert_eq!(anomaly.is_none(), is_valid, "{history:?} {anomaly:?}");
                    verdicts[usize::from(is_valid)] += 1;
                }
            });
        }
        assert!(verdicts.iter().all(|&count| count > 20), "{model:?}: {verdicts:?}");
    }
}

/// The general search gets all transactions as they were recorded, and strings as they are.
#[test]
fn checks_of_transactions_and_strings_agree_with_the_search() {
    for model in [Model::MultiRegister, Model::Kv] {
        let mut verdicts = [0, 0];
        for (case, history) in longer_cases(model, 24, 200) {
            let Some(is_valid) = searched(&case, &history, SHORT) else { continue };
            let result = check(&history, model, &case.options, &Limits::default()).unwrap();
            assert_eq!(result.anomalies.is_empty(), is_valid, "{history:?} {result:?}");
            verdicts[usize::from(is_valid)] += 1;
        }
        assert!(verdicts.iter().all(|&count| count > 20), "{model:?}: {verdicts:?}");
    }
}

/// The search decides short histories before a sweep has its turn, so they are called directly.
#[test]
fn sweeps_of_each_precision_agree_with_the_search() {
    let limits = Limits::default();
    let effort = Effort::full(&limits);
    let mut verdicts = [0, 0];
    let mut too_narrow = 0;
    for model in [Model::CasRegister, Model::MultiRegister, Model::Kv, Model::Mutex, Model::FencedLock] {
        for (case, history) in longer_cases(model, 20, if model == Model::CasRegister { 400 } else { 60 }) {
            with_all_steps(&case, &history, |spec, steps| {
                let whole = Prefix::whole(&history);
                let key = Key::new(&whole, steps, &effort);
                let Some(is_valid) = searched(&case, &history, SHORT) else { return };
                verdicts[usize::from(is_valid)] += 1;
                if model == Model::Kv {
                    let verdict = strings::with_key(&whole, steps, &effort, &mut |key, spec| {
                        too_narrow += compare_sweeps(&spec, key, is_valid, &history);
                        Ok(None)
                    });
                    assert!(!is_valid || verdict == Ok(None), "{history:?}");
                } else {
                    too_narrow += compare_sweeps(spec, &key, is_valid, &history);
                }
            });
        }
    }
    assert!(verdicts.iter().all(|&count| count > 80) && too_narrow > 20, "{verdicts:?} {too_narrow}");
}

/// Asserts that no sweep contradicts the verdict, and returns how many were too narrow.
fn compare_sweeps<S: Finite>(spec: &S, key: &Key<S::Operation>, is_valid: bool, history: &RecordedHistory) -> usize {
    let events = key.searched().events();
    let mut too_narrow = 0;
    let (sweeper, precisions) = key.sweeper(spec, &events);
    for precision in precisions {
        let counts_all = precision.counted.len() == sweeper.classes.is_last.len();
        for width in [1, 2, usize::MAX] {
            let precision = Precision { width, ..precision.clone() };
            match sweeper.sweep(&events, &precision, &|_| true, &mut |_, _| (), &mut { u64::MAX }) {
                Swept::Possible => assert!(is_valid || !counts_all, "{precision:?} {history:?}"),
                Swept::Refuted(_) => assert!(!is_valid, "{precision:?} {history:?}"),
                Swept::TooNarrow if width < usize::MAX => too_narrow += 1,
                swept => panic!("{swept:?} {precision:?} {history:?}"),
            }
        }
    }
    too_narrow
}

/// A value that the explanation does not name as possible must not repair the history up to the culprit's response.
#[test]
fn the_values_that_an_explanation_names_include_all_possible_ones() {
    let mut count = 0;
    for (case, history) in cases(Model::CasRegister).filter(|(case, _)| !case.options.nil_reads_anything) {
        let result = check(&history, case.model, &case.options, &Limits::default()).unwrap();
        for sentence in result.anomalies.iter().flat_map(|anomaly| &anomaly.sentences) {
            let Some((_, named)) = sentence.text.trim_end_matches('.').split_once("can only have held ") else {
                continue;
            };
            count += 1;
            for value in (0..3).map(Value::from).chain([Value::NIL]) {
                let is_named = named.split(" or ").any(|name| name == value.brief());
                let repaired = prefix(&history, sentence.operations[0], Some(&value));
                assert!(is_named || !case.brute_force(&repaired, |_| true), "{value} {history:?} {result:?}");
            }
        }
    }
    assert!(count > 4, "{count}");
}

/// Returns the events up to the completion of an operation, which becomes a read if `read` has a value. Operations that
/// complete later have no result, and those that fail later are left out.
fn prefix(history: &RecordedHistory, last: usize, read: Option<&Value>) -> RecordedHistory {
    let mut builder = HistoryBuilder::new();
    let end = history.operations()[last].completed().unwrap();
    let mut ids = BTreeMap::new();
    for position in 0..=end {
        for (index, it) in history.operations().iter().enumerate() {
            let (function, outcome, output) = match read {
                Some(value) if index == last => ("read", Outcome::Ok, value),
                _ => (it.function(), it.outcome(), it.output()),
            };
            if it.invoked() == position && (it.outcome() != Outcome::Fail || it.completed() <= Some(end)) {
                let process = history.processes()[it.process()].clone();
                ids.insert(index, builder.invoke(process, function, it.input().clone(), Place::UNKNOWN));
            } else if it.completed() == Some(position) {
                builder.complete(ids[&index], outcome, output.clone(), Place::UNKNOWN);
            }
        }
    }
    builder.finish()
}

#[test]
fn a_non_deterministic_model_agrees_with_brute_force() {
    let mut verdicts = [0, 0];
    for (case, history) in cases(Model::Register) {
        let case = Case { options: Options::default(), ..case };
        let is_valid = case.brute_force(&history, |index| history.operations()[index].function() == "read");
        let result = check_with(&history, &Register { may_ignore_writes: true }, &Limits::default()).unwrap();
        assert_eq!(result.validity() != Validity::Violated, is_valid, "{history:?}");
        verdicts[usize::from(is_valid)] += 1;
    }
    assert!(verdicts.iter().all(|&count| count > 20), "{verdicts:?}");
}

#[test]
fn a_wrong_register_with_many_unanswered_writes_takes_few_steps() {
    let mut builder = HistoryBuilder::new();
    let mut random = fastrand::Rng::with_seed(1);
    let mut record = |function, value: Value, outcome| {
        let id = builder.invoke(0, function, value.clone(), Place::UNKNOWN);
        builder.complete(id, outcome, value, Place::UNKNOWN);
    };
    for _ in 0..24 {
        record("write", random.i64(0..5).into(), Outcome::Info);
        record("cas", Value::list([random.i64(0..5), random.i64(0..5)]), Outcome::Info);
        for function in ["write", "read"].repeat(5) {
            record(function, 1.into(), Outcome::Ok);
        }
        record("write", random.i64(0..5).into(), Outcome::Ok);
    }
    record("read", 5.into(), Outcome::Ok);
    let history = builder.finish();
    let limits = Limits::default();
    let result = check(&history, Model::CasRegister, &Options::default(), &limits).unwrap();
    assert_eq!(result.anomalies[0].operations, [history.operations().len() - 1]);
    assert!(limits.steps() < 1_000_000, "{}", limits.steps());
}
