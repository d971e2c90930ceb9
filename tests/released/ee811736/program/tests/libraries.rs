//! Uses the checkers of histories, the workloads and the fault plans as libraries.

use proofmark_history::invariants::{self, Invariant};
use proofmark_history::objects::{self, Model, Specification};
use proofmark_history::transactions::{self, Consistency};
use proofmark_history::{
    CheckResult, HistoryBuilder, HistoryError, Limits, Operation, Outcome, Place, RecordedHistory, Validity, Value,
};
use proofmark_scenario::workload::Selection;
use proofmark_scenario::{Fault, FaultKind, Nemesis, Plan, Request, Rng, Workload};
use std::process::Command;

/// A register that keeps the greatest value that it is offered. `offer` returns that value.
struct Maximum;

impl Specification for Maximum {
    type State = i64;
    type Action = (i64, Option<i64>);

    fn initial(&self) -> i64 {
        0
    }

    fn action(&self, operation: &Operation) -> Result<Option<Self::Action>, String> {
        let offered = operation.input().as_int().ok_or("expected an integer")?;
        Ok((operation.outcome() != Outcome::Fail).then(|| (offered, operation.output().as_int())))
    }

    fn step(&self, &before: &i64, &(offered, returned): &Self::Action) -> impl IntoIterator<Item = i64> {
        Some(before.max(offered)).filter(|&after| returned.is_none_or(|returned| returned == after))
    }
}

impl Workload for Maximum {
    fn generate(&mut self, _: usize, rng: &mut Rng) -> Request {
        Request::new("offer", Value::NIL, rng.below(1_000).cast_signed())
    }

    fn check(&self, history: &RecordedHistory, limits: &Limits) -> Result<CheckResult, HistoryError> {
        objects::check_with(history, self, limits)
    }
}

/// Lets two clients take turns at a system, and checks their history.
fn exercise(workload: &mut dyn Workload, system: &mut dyn FnMut(&Request) -> Value) -> CheckResult {
    let mut rng = Rng::of(1, &[]);
    let mut history = HistoryBuilder::new();
    for turn in 0..100 {
        let request = workload.generate(turn % 2, &mut rng);
        let operation =
            history.invoke(turn as i64 % 2, request.function, request.value.clone(), Place::new(None, None));
        history.set_key(operation, request.key.clone());
        let result = system(&request);
        workload.observe(turn % 2, Outcome::Ok, &result);
        history.complete(operation, Outcome::Ok, result, Place::new(None, None));
    }
    workload.check(&history.finish(), &Limits::default()).unwrap()
}

fn names(result: &CheckResult) -> Vec<&str> {
    result.anomalies.iter().map(|anomaly| anomaly.name.as_str()).collect()
}

#[test]
fn our_own_workload_checks_our_own_specification() {
    let mut greatest = 0;
    let mut correct = |request: &Request| {
        greatest = request.value.as_int().unwrap().max(greatest);
        greatest.into()
    };
    assert_eq!(exercise(&mut Maximum, &mut correct).validity(), Validity::Valid);
    assert_eq!(names(&exercise(&mut Maximum, &mut |request| request.value.clone())), ["not-linearizable"]);
}

#[test]
fn a_workload_is_chosen_by_its_name() {
    let mut workload = Selection::new("unique-ids").unwrap().build();
    assert_eq!(names(&exercise(&mut *workload, &mut |_| "always the same".into())), ["duplicate-id"]);
}

#[test]
fn each_checker_judges_a_parsed_history() -> Result<(), HistoryError> {
    let limits = Limits::default();
    let register = RecordedHistory::parse("process,f,value,call,return\n0,read,5,1,2\n1,write,6,3,4\n")?;
    let mut options = objects::Options::default();
    assert_eq!(objects::check(&register, Model::Register, &options, &limits)?.validity(), Validity::Violated);
    options.initial = 5.into();
    assert_eq!(objects::check(&register, Model::Register, &options, &limits)?.validity(), Validity::Valid);

    let counter = RecordedHistory::parse("process,f,value,call,return\n0,add,2,1,2\n1,read,3,3,4\n")?;
    let result = invariants::check(&counter, Invariant::Counter, &invariants::Options::default(), &limits)?;
    assert_eq!(names(&result), ["counter-out-of-range"]);
    assert!(proofmark_history::page::html("counter", &counter, &result).contains("counter-out-of-range"));

    let stale = RecordedHistory::parse(
        "{:process 0, :type :invoke, :value [[:append 3 1]]} {:process 0, :type :ok, :value [[:append 3 1]]}
         {:process 1, :type :invoke, :value [[:r 3 nil]]} {:process 1, :type :ok, :value [[:r 3 []]]}",
    )?;
    let check = |level| transactions::check(&stale, transactions::Workload::ListAppend, level, &limits);
    assert_eq!(check(Consistency::Serializable)?.validity(), Validity::Valid);
    assert_eq!(check(Consistency::StrictSerializable)?.anomalies[0].cycle.len(), 2);
    Ok(())
}

#[test]
fn a_plan_is_generated_shrunk_and_saved() {
    let mut nemesis = Nemesis::new(&["north", "south"], &["client-0"]);
    nemesis.kinds = vec![FaultKind::Kill, FaultKind::Pause, FaultKind::Partition];
    let mut plan = nemesis.rounds(4);
    let mut kill = Fault::new(FaultKind::Kill, 10, 20);
    kill.hosts.push("south".to_owned());
    plan.faults.push(kill);
    plan.validate(&nemesis.servers, &nemesis.clients).unwrap();
    plan.shrink(|plan| plan.faults.iter().any(|fault| fault.kind == FaultKind::Pause));
    assert_eq!(plan.faults.len(), 1);
    assert_eq!(Plan::from_json(&plan.to_json()), Ok(plan));
}

#[test]
fn the_actor_model_is_correct() {
    let output = Command::new(env!("CARGO_BIN_EXE_ee811736-tally")).arg("--assert").output().unwrap();
    assert!(output.status.success(), "{output:?}");
}
