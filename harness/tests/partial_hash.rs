//! Code and a model whose `Hash` omits their only variable, in clusters, traces, tests and the explorer.

use crate::common::Toy;
use proofmark_core::{Core, Effects, Input, Never, NodeId, Time};
use proofmark_engine::{Config, check};
use proofmark_harness::check::{Compared, Options};
use proofmark_harness::cluster::Envelope;
use proofmark_harness::explore::ExplorerState;
use proofmark_harness::explore::view::{AskedCase, AskedPath, AskedStep, StartView};
use proofmark_harness::links::CodeMutant;
use proofmark_harness::registry::{Registry, SystemEntry};
use proofmark_harness::steps::{Event, Node, Protocol, REFINES, Scenario};
use proofmark_harness::store::Store;
use proofmark_harness::testing;
use proofmark_harness::verdict::Verdict;
use proofmark_vocabulary::{
    Adapted, Bound, BoundRow, Catalogued, Constant, ConstantError, Constants, Describe, Model, Mutant, Property, Value,
};
use std::collections::HashSet;
use std::convert::Infallible;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

/// The state of the model, and the node of the code.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Count(u8);

impl Hash for Count {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

/// Counts to ten.
struct Counter;

impl Model for Counter {
    type State = Count;
    type Action = ();

    fn init_states(&self) -> Vec<Count> {
        vec![Count(0)]
    }

    fn actions(&self, count: &Count, actions: &mut Vec<()>) {
        actions.extend((count.0 < 10).then_some(()));
    }

    fn next_state(&self, count: &Count, (): ()) -> Option<Count> {
        Some(Count(count.0 + 1))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("below ten", |_, count: &Count| count.0 < 10)]
    }
}

impl Describe for Counter {
    fn action_kinds(&self) -> &'static [&'static str] {
        &["Add"]
    }

    fn action_kind(&self, (): &()) -> usize {
        0
    }

    fn action_in_words(&self, (): &()) -> String {
        "add one".to_owned()
    }

    fn value(&self, count: &Count) -> Value {
        Value::record([("count", count.0.into())])
    }
}

impl Catalogued for Counter {
    type Bug = Infallible;

    const NAME: &'static str = "counter";
    const ABOUT: &'static str = "Counts to ten.";
    const MUTANTS: &'static [Mutant<Infallible>] = &[];

    fn constants() -> Vec<Constant> {
        Vec::new()
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&[], "", &[BoundRow::new("ci")])
    }

    fn new(_: &Constants, _: Option<Infallible>) -> Result<Self, ConstantError> {
        Ok(Self)
    }
}

/// The code skips from 3 to 5.
impl Core for Count {
    type Config = ();
    type Message = Never;
    type Record = Never;
    type Request = ();
    type Reply = Never;
    type Timer = Never;

    fn recover((): &(), _: &[Never]) -> (Self, Effects<Self>) {
        (Count(0), Effects::none())
    }

    fn step(&mut self, _: Time, _: Input<Self>) -> Effects<Self> {
        self.0 += if self.0 == 3 { 2 } else { 1 };
        Effects::none()
    }
}

#[derive(Clone)]
struct Skipping;

impl Protocol for Skipping {
    type Core = Count;
    type Model = Counter;
    type Bug = Infallible;

    const NAME: &'static str = "skipping";
    const ABOUT: &'static str = "A counter that skips a number.";
    const MUTANTS: &'static [CodeMutant<Infallible>] = &[];

    fn constants() -> Vec<Constant> {
        Vec::new()
    }

    fn bounds() -> Vec<Bound> {
        Counter::bounds()
    }

    fn new(_: &Constants, _: Option<Infallible>) -> Result<Self, ConstantError> {
        Ok(Self)
    }

    fn scenario(&self) -> Scenario<Count> {
        Scenario::new(vec![()]).requests(vec![(NodeId(0), ())], |count: &Count, ()| count.0 < 10)
    }

    fn model(&self) -> Counter {
        Counter
    }

    fn holds(&self, state: &mut Count, _: NodeId, held: &Node<Count>) {
        *state = held.core().cloned().unwrap_or(Count(0));
    }

    fn sends(&self, _: &mut Count, _: &Envelope<Never>) {}

    fn explanations(&self, _: &Count, event: &Event<Count>, _: &[Envelope<Never>]) -> Vec<Vec<()>> {
        vec![matches!(event, Event::Request(..)).then_some(()).into_iter().collect()]
    }
}

fn registry() -> Registry {
    let registry = Registry::new().model::<Counter>().system_entry(SystemEntry::of_protocol::<Skipping>());
    let plain = Toy::new(Count(0), |count| vec![(); usize::from(count.0 < 10)], |count, ()| Some(Count(count.0 + 1)))
        .always("below ten", |_, count| count.0 < 10);
    registry.described("declared", "", move || Adapted::new(plain.clone()).hash_omits("the count"))
}

/// The steps of a node are computed once for each node, which its hash does not identify.
#[test]
fn a_cluster_keeps_nodes_with_one_hash_apart() {
    let case = registry().find("skipping.cluster").unwrap().case(None, &[], None).unwrap();
    let judgement = case.check(&Options::default(), &()).unwrap();
    assert_eq!((judgement.verdict, judgement.distinct), (Verdict::Violated, 10));
    let refines = judgement.properties.iter().find(|property| property.name == REFINES).unwrap();
    assert_eq!(refines.counterexample.as_ref().unwrap().behaviour.steps.len(), 5);
    assert!(judgement.comparison.collision.is_some());
}

/// The declaration is wrong, since the property reads the count.
#[test]
fn a_registry_takes_the_declaration_of_a_plain_model() {
    let case = registry().find("declared").unwrap().case(None, &[], None).unwrap();
    let judgement = case.check(&Options::default(), &()).unwrap();
    assert_eq!((judgement.verdict, judgement.distinct), (Verdict::Violated, 1));
    assert_eq!((judgement.comparison.compared, judgement.comparison.hash_omits), (Compared::None, Some("the count")));
}

#[test]
#[should_panic(expected = "violates `below ten`")]
fn a_test_fails() {
    check!(Counter);
}

#[test]
#[should_panic(expected = "violates `below ten`")]
fn an_exact_test_fails() {
    check!(Counter, Config::new().exact());
}

/// Only the states between the events explain the second one.
#[test]
fn a_trace_passes_through_states_with_one_hash() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let lines = [r#"{"node":0,"state":{"count":1}}"#, r#"{"node":0,"state":{"count":7}}"#];
    std::fs::write(&file, lines.join("\n")).unwrap();
    testing::Checks::new().accept(["assumed-step"]).trace(&registry(), "counter", &[file.path()]);
}

#[test]
fn the_explorer_names_each_state_and_tells_of_the_collision() {
    let directory = tempfile::tempdir().unwrap();
    let asked = AskedCase { model: "counter".into(), ..AskedCase::default() };
    let AskedCase { model, bound, set, mutant } = asked.clone();
    let start = StartView { model, bound, set, mutant, counterexample: None };
    let desk = ExplorerState::new(Arc::new(registry()), Store::within(directory.path()), "toy".into(), start);
    let open = desk.open(&asked).unwrap();
    let steps = (0..10).map(|_| AskedStep { action: "add one".into(), to: None }).collect();
    let names = open.path(&AskedPath { start: None, steps }).unwrap().states;
    assert_eq!(names.iter().collect::<HashSet<_>>().len(), 11);
    assert_eq!(open.state(&names[7]).unwrap().value, Counter.value(&Count(7)));

    #[cfg(feature = "explorer")]
    {
        desk.check(&open, &Options::default());
        let words = open.live.subscribe().borrow().words.clone().unwrap();
        assert!(words.starts_with("violated") && words.contains("have the same hash: Count(0); Count("), "{words}");
    }
}
