//! Compares verdicts and explanations with brute force, on seeded random histories.

use super::super::sweep::Swept;
use super::*;
use std::collections::{BTreeMap, VecDeque};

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
        let (mut next, output) = (self.clone(), operation.output());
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
    random: fastrand::Rng,
}

impl Case {
    fn invocation(&mut self, serial: i64) -> (&'static str, Value) {
        let random = &mut self.random;
        let number = if self.is_unique { serial } else { random.i64(0..3) };
        let text = ["", "a", "b", "ab", "ba", "é", "c"][random.usize(..7)];
        let text = Value::from(if self.is_unique { format!("{serial},") } else { text.to_owned() }.as_str());
        let mut part =
            || Value::list([["r", "w"][random.usize(..2)].into(), Value::from(random.i64(0..2)), number.into()]);
        let mut choices = match self.model {
            Model::Register => vec![("read", Value::NIL), ("write", number.into())],
            Model::CasRegister => {
                vec![("read", Value::NIL), ("write", number.into()), ("cas", Value::list([random.i64(0..3), number]))]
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
        let (mut builder, mut object, mut past) = (HistoryBuilder::new(), Object::default(), vec![Object::default()]);
        let mut clients = vec![None; self.random.usize(1..5)];
        let mut serial = 0;
        for _ in 0..3 * operations {
            let process = self.random.usize(..clients.len());
            clients[process] = match clients[process].take() {
                None => {
                    let (function, input) = self.invocation(serial);
                    serial += 1;
                    Some((builder.invoke(i64::from(process as u32), function, input, Place::UNKNOWN), None))
                }
                Some((id, result)) if self.random.u8(..12) == 0 => {
                    builder.complete(id, Outcome::Info, result.flatten(), Place::UNKNOWN);
                    None
                }
                Some((id, None)) => {
                    let operation = &builder.operations()[id];
                    let (fault, earlier) = (self.random.u8(..16), self.random.usize(..past.len()));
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
                        self.has_order(&object, &rest.iter().copied().filter(|it| is_left(it.0)).collect::<Vec<_>>())
                    })
            })
    }
}

/// A register that may ignore a write, as a user's model.
struct Forgetful;

impl Specification for Forgetful {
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
        (*writes || state == value).then(|| [state.clone(), value.clone()]).into_iter().flatten()
    }
}

fn cases(model: Model) -> impl Iterator<Item = (Case, RecordedHistory)> {
    let count = if std::env::var_os("PROOFMARK_DEEP").is_some() { 20_000 } else { 1_000 };
    (0..count).map(move |seed| {
        let mut random = fastrand::Rng::with_seed(seed);
        let initial = random.bool().then_some(0).into();
        let options = Options { initial, nil_reads_anything: random.bool(), failed_cas_compares: random.bool() };
        let mut case = Case { model, options, is_unique: random.bool(), random };
        let history = case.history(9);
        (case, history)
    })
}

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
            // A count of acquisitions is about operations that are not shown.
            for anomaly in result.anomalies.iter().filter(|it| !format!("{it:?}").contains("the count of")) {
                let is_proof = !case.brute_force(&history, |index| anomaly.operations.contains(&index));
                assert!(is_proof && is_reduced(anomaly), "{history:?} {anomaly:?}");
            }
        }
        assert!(verdicts.iter().all(|&count| count > 50), "{model:?}: {verdicts:?}");
    }
}

/// The search decides short histories before a sweep has its turn.
#[test]
fn relaxations_refute_only_wrong_histories_and_the_last_is_exact() {
    for model in [Model::CasRegister, Model::MultiRegister, Model::Mutex, Model::FencedLock] {
        for (case, history) in cases(model) {
            let (spec, limits) = (Spec::of(model, &case.options), Limits::default());
            let is_valid = case.brute_force(&history, |_| true);
            let compare = |steps: &[Step<Action>]| {
                let sweeps = Key::new(&history, steps, &limits).sweeps(&spec);
                assert_eq!(sweeps.last() == Some(&Swept::Possible), is_valid, "{history:?}");
                assert!(!is_valid || sweeps.iter().all(|&swept| swept == Swept::Possible), "{history:?}");
                Ok(None)
            };
            each_key(&history, &limits, |operation| Action::of(operation, model, &case.options), compare).unwrap();
        }
    }
}

#[test]
fn a_non_deterministic_model_agrees_with_brute_force() {
    let mut verdicts = [0, 0];
    for (case, history) in cases(Model::Register) {
        let case = Case { options: Options::default(), ..case };
        let is_valid = case.brute_force(&history, |index| history.operations()[index].function() == "read");
        let result = check_with(&history, &Forgetful, &Limits::default()).unwrap();
        assert_eq!(result.validity() != Validity::Violated, is_valid, "{history:?}");
        verdicts[usize::from(is_valid)] += 1;
    }
    assert!(verdicts.iter().all(|&count| count > 50), "{verdicts:?}");
}

#[test]
fn a_wrong_register_with_many_unanswered_writes_takes_few_steps() {
    let (mut builder, mut random) = (HistoryBuilder::new(), fastrand::Rng::with_seed(1));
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
    let (history, limits) = (builder.finish(), Limits::default());
    let result = check(&history, Model::CasRegister, &Options::default(), &limits).unwrap();
    assert_eq!(result.anomalies[0].operations, [history.operations().len() - 1]);
    assert!(limits.steps() < 1_000_000, "{}", limits.steps());
}
