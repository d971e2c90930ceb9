//! The text of a panic in a model: how to get there, and what the model was asked.

use proofmark_check::{AnyModel, Cut, Options, SearchStrategy, check, panics};
use proofmark_vocabulary::{Describe, Formula, Model, Plain, Property, Temporal, Value};
use std::collections::HashSet;
use std::sync::{Arc, Mutex, PoisonError};

/// Function of [`Tree`] that panics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Broken {
    InitStates,
    Boundary,
    Actions,
    NextState,
    Property,
    StepProperty,
    Liveness,
    FormatAction,
    FormatState,
}

/// A binary tree whose nodes are numbered level by level, which is the order of the search. Every seventh node from
/// `from` on is broken.
#[derive(Clone, Copy)]
struct Tree {
    broken: Broken,
    from: u64,
    /// The node that violates a property.
    wrong: Option<u64>,
}

impl Tree {
    fn panic_if(&self, broken: Broken, node: u64) {
        assert!(self.broken != broken || node < self.from || !node.is_multiple_of(7), "node {node} is broken");
    }
}

impl Model for Tree {
    type State = u64;
    /// Right or left.
    type Action = bool;

    fn init_states(&self) -> Vec<u64> {
        self.panic_if(Broken::InitStates, 0);
        vec![0]
    }

    fn actions(&self, &node: &u64, actions: &mut Vec<bool>) {
        self.panic_if(Broken::Actions, node);
        actions.extend([false, true]);
    }

    fn next_state(&self, &node: &u64, right: bool) -> Option<u64> {
        if right {
            self.panic_if(Broken::NextState, node);
        }
        (node < 20_000).then(|| node * 2 + 1 + u64::from(right))
    }

    fn within_boundary(&self, &node: &u64) -> bool {
        self.panic_if(Broken::Boundary, node);
        true
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("in range", |tree, &node| {
            tree.panic_if(Broken::Property, node);
            tree.wrong != Some(node)
        })]
    }
}

impl Describe for Tree {
    fn action_kinds(&self) -> &'static [&'static str] {
        &["Descend"]
    }

    fn action_kind(&self, _: &bool) -> usize {
        0
    }

    fn action_in_words(&self, &right: &bool) -> String {
        assert!(self.broken != Broken::FormatAction, "no words for {right}");
        format!("go {}", if right { "right" } else { "left" })
    }

    fn value(&self, &node: &u64) -> Value {
        assert!(self.broken != Broken::FormatState, "no fields of {node}");
        Value::record([("node", Value::from(node as usize)), ("odd", (node % 2 == 1).into())])
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let goes = Formula::Step(Box::new(|tree: &Self, &node: &u64, _: &bool, _: &u64| {
            tree.panic_if(Broken::StepProperty, node);
            true
        }));
        let arrives = Formula::Inevitable(Box::new(|tree: &Self, &node: &u64| {
            tree.panic_if(Broken::Liveness, node);
            node >= 20_000
        }));
        vec![Temporal { name: "goes down", formula: goes }, Temporal { name: "arrives", formula: arrives }]
    }
}

/// Checks a model that panics. Returns the message of the command line, without the source position.
fn told<D: Describe>(model: D, options: &Options) -> String {
    told_with(model, &|_| true, options)
}

fn told_with<D: Describe>(model: D, selected: &dyn Fn(&str) -> bool, options: &Options) -> String {
    static ALONE: Mutex<()> = Mutex::new(());
    let alone = ALONE.lock().unwrap_or_else(PoisonError::into_inner);
    panics::install();
    let told = panics::catch(|| check(&Arc::new(model), selected, options, &()));
    // Failed assertions are printed as usual.
    drop(std::panic::take_hook());
    drop(alone);
    let told = told.expect_err("a panic");
    let (text, place) = told.rsplit_once(" (").expect("a source position");
    assert!(place.starts_with("harness/check/tests/panics.rs:"), "{told}");
    text.to_owned()
}

fn threads(threads: usize) -> Options {
    Options { threads, ..Options::default() }
}

/// The steps to node 14, and the state there.
const TO_14: &str = "the model panicked
  steps:
    0  initially
         node  0
         odd   false
    1  go right
         node  0 -> 2
    2  go right
         node  2 -> 6
    3  go right
         node  6 -> 14
  state:
    node  14
    odd   false
";

/// Checks the text of the panic, which is the same with any number of threads.
#[track_caller]
fn assert_told(model: Tree, context: &str, rest: &str) {
    for count in [1, 4] {
        assert_eq!(told(model, &threads(count)), format!("{context}{rest}"), "{count} threads");
    }
}

#[test]
fn a_panic_tells_the_steps_the_state_and_what_was_asked() {
    for (broken, asked) in [
        (Broken::Actions, "  while: listing the actions"),
        (Broken::NextState, "  action: go right"),
        (Broken::Property, "  property: in range"),
        (Broken::StepProperty, "  action: go left\n  property: goes down"),
        (Broken::Liveness, "  property: arrives"),
    ] {
        assert_told(Tree { broken, from: 9, wrong: None }, TO_14, &format!("{asked}\n  panic: node 14 is broken"));
    }
}

fn told_depth_first(model: Tree, options: Options) -> String {
    let options = Options { strategy: SearchStrategy::DepthFirst, ..options };
    told_with(model, &|name| name != "arrives", &options)
}

/// The erased model has states on the heap, of which the search keeps many instead of computing them again.
#[test]
fn the_text_is_the_same_with_kept_states_and_after_a_depth_first_search() {
    for broken in [Broken::Actions, Broken::NextState, Broken::Boundary, Broken::Property, Broken::StepProperty] {
        let model = Tree { broken, from: 9_000, wrong: None };
        let expected = told(model, &threads(1));
        for count in [1, 4] {
            assert_eq!(told(AnyModel::new(Arc::new(model)), &threads(count)), expected);
            assert_eq!(told_depth_first(model, threads(count)), expected);
        }
    }
}

#[test]
fn a_panic_that_only_the_depth_first_search_reaches_has_its_steps() {
    let model = Tree { broken: Broken::Property, from: 9_000, wrong: None };
    let text = told_depth_first(model, Options { max_states: Some(100), ..threads(1) });
    assert!(text.contains("    13  go right\n          node  8189 -> 16380\n"), "{text}");
    assert!(text.ends_with("  property: in range\n  panic: node 16380 is broken"), "{text}");
}

/// The depth-first search meets the panic first. The default search has stopped judging the property by then.
#[test]
fn a_panic_in_a_property_does_not_hide_its_violation() {
    let model = Arc::new(Tree { broken: Broken::Property, from: 9_000, wrong: Some(1) });
    let options = Options { strategy: SearchStrategy::DepthFirst, ..threads(1) };
    let outcome = check(&model, |name| name == "in range", &options, &()).unwrap();
    assert_eq!(outcome.properties[0].counterexample().unwrap().steps.len(), 2);
}

#[test]
fn a_panic_in_the_first_state_shows_it_once() {
    let context = "the model panicked\n  steps:\n    0  initially\n         node  0\n         odd   false\n";
    let rest = "  action: go right\n  panic: node 0 is broken";
    assert_told(Tree { broken: Broken::NextState, from: 0, wrong: None }, context, rest);
}

#[test]
fn a_panic_before_the_search_tells_what_was_asked() {
    let listing = "  while: listing the initial states\n  panic: node 0 is broken";
    assert_told(Tree { broken: Broken::InitStates, from: 0, wrong: None }, "the model panicked\n", listing);
    let examining = "  while: examining an initial state\n  state:\n    node  0\n    odd   false\n";
    let rest = format!("{examining}  panic: node 0 is broken");
    assert_told(Tree { broken: Broken::Boundary, from: 0, wrong: None }, "the model panicked\n", &rest);
}

/// A model without words for its actions or states is shown by their `Debug` text.
#[test]
fn a_panic_over_the_words_of_a_counterexample_leaves_the_steps() {
    let expected = "the model panicked
  steps:
    0  initially
         node  0
         odd   false
    1  true
         node  0 -> 2
  state:
    node  2
    odd   false
  property: in range
  while: describing the counterexample
";
    let wordless = Tree { broken: Broken::FormatAction, from: 0, wrong: Some(2) };
    assert_told(wordless, expected, "  panic: no words for true");
    let wordless = Tree { broken: Broken::FormatState, from: 0, wrong: Some(2) };
    let text = told(wordless, &threads(1));
    assert!(text.contains("    1  go right\n         0 -> 2\n"), "{text}");
    assert!(text.ends_with("  panic: no fields of 0"), "{text}");
}

/// Several workers panic in one round, and the first state in the order of the search is shown.
#[test]
fn the_first_of_several_panics_is_shown() {
    let model = Tree { broken: Broken::NextState, from: 5000, wrong: None };
    let first = told(model, &threads(1));
    assert!(first.ends_with("  action: go right\n  panic: node 5005 is broken"), "{first}");
    for _ in 0..5 {
        assert_eq!(told(model, &threads(4)), first);
    }
}

/// A search that ends at a violation does not get as far as the panic, whatever the workers have done by then.
#[test]
fn a_panic_behind_the_end_of_the_search_does_not_count() {
    let model = Arc::new(Tree { broken: Broken::NextState, from: 7600, wrong: Some(5000) });
    for count in [1, 4] {
        let outcome = check(&model, |_| true, &Options { fail_fast: true, ..threads(count) }, &()).unwrap();
        assert_eq!(outcome.cut, Some(Cut::FirstViolation), "{count} threads");
    }
}

/// Lists its actions in another order each time.
struct Unordered;

impl Model for Unordered {
    type State = u64;
    type Action = u64;

    fn init_states(&self) -> Vec<u64> {
        vec![0]
    }

    fn actions(&self, _: &u64, actions: &mut Vec<u64>) {
        actions.extend((1..=1000).collect::<HashSet<_>>());
    }

    fn next_state(&self, &state: &u64, by: u64) -> Option<u64> {
        assert!(state < 500 || by.is_multiple_of(2), "{state} is no good for {by}");
        Some(state * 1000 + by)
    }
}

#[test]
fn the_order_of_actions_does_not_change_what_is_told() {
    let model = AnyModel::new(Arc::new(Plain(Unordered)));
    let first = told(model.clone(), &threads(1));
    assert!(first.starts_with("the model panicked\n  steps:\n    0  initially\n         0\n    1  "), "{first}");
    assert!(first.contains("\n  action: 1\n  panic: ") && first.ends_with(" is no good for 1"), "{first}");
    for count in [1, 4, 4] {
        assert_eq!(told(model.clone(), &threads(count)), first);
    }
}
