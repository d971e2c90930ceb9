//! Traces of a small model.

use super::matching::Modelled;
use super::{FileError, Source, TraceOptions, TraceResult, follow, shrink};
use proofmark_base::Verdict;
use proofmark_check::AnyModel;
use proofmark_vocabulary::{Model, Plain, Value};
use std::borrow::Cow;
use std::sync::Arc;
use std::time::Duration;

/// Two clients take a lock in turn.
struct Lock;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct State {
    holder: Option<usize>,
    grants: [u8; 2],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Action {
    Acquire(usize),
    Release(usize),
}

impl Model for Lock {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        actions.extend((0..2).flat_map(|client| [Action::Acquire(client), Action::Release(client)]));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Acquire(client) if state.holder.is_none() => {
                next.holder = Some(client);
                next.grants[client] += 1;
            }
            Action::Release(client) if state.holder == Some(client) => next.holder = None,
            _ => return None,
        }
        Some(next)
    }
}

fn followed(sources: &[Source<'_>], states: usize) -> Result<TraceResult, FileError> {
    follow("lock", &AnyModel::new(Arc::new(Plain(Lock))), &Source::inputs(sources), &TraceOptions::new(states))
}

fn judge(lines: &[&str], states: usize) -> (Verdict, Option<String>) {
    let followed = followed(&[Source { name: "trace", text: &lines.join("\n") }], states).unwrap();
    (followed.found.verdict, followed.found.divergence.map(|divergence| divergence.at))
}

const ACQUIRE: &str = r#"{"node":"a","action":"Acquire","state":{"grants[0]":1}}"#;

#[test]
fn what_is_not_recorded_is_inferred() {
    // The first client has released the lock in between.
    let second = r#"{"node":"b","action":"Acquire","state":{"grants[1]":1}}"#;
    assert_eq!(judge(&[ACQUIRE, "", second], 100), (Verdict::Ok, None));
    assert_eq!(judge(&[r#"{"node":"a","state":{"grants[0]":3,"grants[1]":2}}"#], 1_000).0, Verdict::Ok);
}

#[test]
fn an_action_that_is_recorded_happens_only_there() {
    let released = r#"{"node":"a","action":"Release"}"#;
    let second = r#"{"node":"b","action":"Acquire","state":{"grants[1]":1}}"#;
    assert_eq!(judge(&[ACQUIRE, released, second], 100).0, Verdict::Ok);
    let diverged = (Verdict::Diverged, Some("trace:2".to_owned()));
    assert_eq!(judge(&[ACQUIRE, second, released], 100), diverged);
}

#[test]
fn a_search_that_is_cut_decides_nothing() {
    // No number of steps leads there, and the grants grow for ever.
    let impossible = r#"{"node":"a","state":{"grants[0]":255,"holder":"None","grants[1]":300}}"#;
    assert_eq!(judge(&[impossible], 50).0, Verdict::Incomplete);
}

#[test]
fn a_part_of_a_state_has_a_path() {
    let state = Value::record([
        ("clients", Value::list([Value::record([("holds", true.into())])])),
        ("down", Value::set([2_i64, 5])),
    ]);
    let state = Modelled::of_state(state);
    let part = |path| state.at(path).map(Cow::into_owned);
    assert_eq!(part("clients[0].holds"), Some(true.into()));
    assert_eq!((part("down[2]"), part("down[3]")), (Some(true.into()), Some(false.into())));
    assert_eq!((part("clients[1]"), part("clients[0].waits"), part("up")), (None, None, None));
}

/// Two grants in a row are wrong whatever happened before them. One release stays, so that it cannot have happened
/// unrecorded.
#[test]
fn a_path_that_is_no_path_is_refused() {
    for path in ["grants[0", "grants[0]]", "grants[0]x"] {
        let text = format!("{{\"node\":\"a\",\"state\":{{\"{path}\":1}}}}");
        let refused = followed(&[Source { name: "trace", text: &text }], 100).unwrap_err().to_string();
        assert!(refused.contains("invalid variable"), "{refused}");
    }
}

#[test]
fn a_shorter_trace_fails_in_the_same_event() {
    let event = |action: &str, client| format!("{{\"node\":{client},\"action\":\"{action}({client})\"}}\n");
    let before: String =
        (0..40).flat_map(|round| ["Acquire", "Release"].map(|action| event(action, round % 2))).collect();
    let text = before + &event("Acquire", 0) + &event("Acquire", 1) + &event("Release", 0);
    let source = Source { name: "trace", text: &text };
    let limit = Duration::from_mins(10);
    let header = "{\"trace\":3,\"model\":\"lock\"}";
    let shorter = shrink(header, &[source], limit, |sources| followed(sources, 1_000)).unwrap();
    let (shorter, is_shortest) = shorter.expect("the trace fails");
    assert!(is_shortest);
    let expected =
        ["{\"trace\":3,\"model\":\"lock\"}\n", &event("Acquire", 1), &event("Acquire", 1), &event("Release", 0)]
            .concat();
    assert_eq!(shorter, expected);
    let fine = Source { name: "trace", text: &event("Acquire", 1) };
    assert_eq!(shrink(header, &[fine], limit, |sources| followed(sources, 1_000)).unwrap(), None);
}

/// The explorer shows a behaviour that goes through all recorded states.
#[test]
fn events_are_shown_beside_a_behaviour() {
    let text = "{\"node\":\"a\",\"state\":{\"grants[0]\":1}}\n{\"node\":\"b\",\"state\":{\"grants[1]\":1}}";
    let beside = followed(&[Source { name: "trace", text }], 1_000).unwrap().beside.unwrap();
    let actions: Vec<_> = beside.events.iter().map(|event| event.instances[0].actions.clone()).collect();
    assert_eq!(actions, [vec!["Acquire(0)"], vec!["assumed: Release(0)", "Acquire(1)"]]);
}

#[test]
fn the_header_may_follow_other_lines_of_the_log() {
    let text = "{\"action\":\"login\",\"user\":\"x\"}\n{\"trace\":3,\"model\":\"lock\"}";
    assert_eq!(super::header(text).unwrap().model.as_deref(), Some("lock"));
}
