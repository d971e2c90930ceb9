//! Assumed steps, in traces of a store that must flush a write before it acknowledges it.

use crate::external_trace::{Input, TraceOptions, TraceResult, follow};
use proofmark_base::Verdict;
use proofmark_check::AnyModel;
use proofmark_vocabulary::{Model, Plain};
use serde::Serialize;
use serde_json::json;
use std::sync::Arc;

struct Store;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct State {
    cache: Option<u8>,
    disk: Option<u8>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Action {
    Write { value: u8 },
    Flush,
    Acknowledge(u8),
    Crash,
}

impl Model for Store {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        actions.extend([Action::Flush, Action::Crash]);
        actions.extend((0..2).flat_map(|value| [Action::Write { value }, Action::Acknowledge(value)]));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Write { value } => next.cache = Some(value),
            Action::Flush => next.disk = Some(next.cache.take()?),
            Action::Acknowledge(value) if state.disk != Some(value) => return None,
            Action::Acknowledge(_) => {}
            Action::Crash => next.cache = None,
        }
        Some(next)
    }
}

fn trace_of(actions: &[Action]) -> String {
    actions.iter().map(|action| json!({"node": 0, "action": action}).to_string() + "\n").collect()
}

fn check(text: &str, assume_steps: bool) -> TraceResult {
    let options = TraceOptions { max_states: 100_000, assume_steps };
    follow("store", &AnyModel::new(Arc::new(Plain(Store))), &[Input::text("trace", text)], &options).unwrap()
}

#[test]
fn a_run_that_lost_a_write_conforms_only_by_an_assumed_flush() {
    let lossy = trace_of(&[Action::Write { value: 1 }, Action::Acknowledge(1), Action::Crash]);
    let result = check(&lossy, true);
    assert_eq!(result.found.verdict, Verdict::Ok);
    assert_eq!(result.assumed(), ["assumed steps: Flush 1"]);

    let found = check(&lossy, false).found;
    assert_eq!(found.verdict, Verdict::Diverged);
    assert_eq!(found.divergence.unwrap().evidence, "Acknowledge");
}

#[test]
fn a_run_that_records_its_flush_needs_no_assumption() {
    let correct = trace_of(&[Action::Write { value: 1 }, Action::Flush, Action::Acknowledge(1)]);
    let of_tla = "{\"event\":\"Write\"}\n{\"event\":\"Flush\"}\n{\"event\":\"Acknowledge\"}";
    for (text, assume_steps) in [(correct.as_str(), true), (&correct, false), (of_tla, true), (of_tla, false)] {
        let result = check(text, assume_steps);
        assert_eq!(result.found.verdict, Verdict::Ok, "{text}");
        assert!(result.assumed_steps.unwrap().is_empty(), "{text}");
    }
}

#[test]
fn assumed_steps_are_counted_beyond_the_window() {
    let result = check(&trace_of(&[Action::Acknowledge(0), Action::Acknowledge(1)]).repeat(600), true);
    assert_eq!(result.assumed(), ["assumed steps: Flush 1,200, Write 1,200"]);
    assert_eq!(result.found.witnessed["steps"], 1_200);
}

#[test]
fn a_step_that_only_a_later_event_needs_is_counted() {
    for crashes in [1, 999, 1_000, 1_100] {
        let text = trace_of(&[Action::Write { value: 1 }])
            + &trace_of(&[Action::Crash]).repeat(crashes)
            + &trace_of(&[Action::Acknowledge(1)]);
        let result = check(&text, true);
        assert_eq!(result.found.verdict, Verdict::Ok, "{crashes}");
        assert_eq!(result.assumed(), ["assumed steps: Flush 1"], "{crashes}");
    }
}

#[test]
fn an_event_without_an_action_is_at_most_one_step() {
    let durable = r#"{"node":0,"state":{"cache":null,"disk":1}}"#;
    assert_eq!(check(durable, false).found.verdict, Verdict::Diverged);

    // The first event is taken for a stuttering step, until the second shows that it was a write.
    let found = check(&format!("{{\"node\":0}}\n{durable}"), false).found;
    assert_eq!((found.verdict, found.witnessed["steps"]), (Verdict::Ok, 2));
}
