//! The search, compared with one that keeps every state.

use crate::external_trace::{Input, TraceOptions, follow};
use proofmark_base::Verdict;
use proofmark_check::AnyModel;
use proofmark_vocabulary::{Describe, Model, Plain, Value};
use proptest::prelude::*;
use std::collections::BTreeSet;
use std::fmt::Write;
use std::sync::Arc;

/// Interchangeable workers. Each goes from phase 0 to 1 to 2, or gives up (3) before that. All can start again once all
/// have finished.
struct Workers {
    count: usize,
    is_symmetric: bool,
}

const KINDS: &[&str] = &["Begin", "Finish", "GiveUp", "Restart", "Idle"];

impl Model for Workers {
    type State = Vec<u8>;
    /// A kind and a worker.
    type Action = (usize, usize);

    fn init_states(&self) -> Vec<Vec<u8>> {
        vec![vec![0; self.count]]
    }

    fn actions(&self, _: &Vec<u8>, actions: &mut Vec<(usize, usize)>) {
        actions
            .extend((0..3).flat_map(|kind| (0..self.count).map(move |worker| (kind, worker))).chain([(3, 0), (4, 0)]));
    }

    fn next_state(&self, phases: &Vec<u8>, (kind, worker): (usize, usize)) -> Option<Vec<u8>> {
        let mut next = phases.clone();
        match (kind, phases[worker]) {
            (0, 0) | (1, 1) => next[worker] += 1,
            (2, 0 | 1) => next[worker] = 3,
            (3, _) if phases.iter().all(|phase| *phase == 2) => next.fill(0),
            (4, _) => {}
            _ => return None,
        }
        Some(next)
    }
}

impl Describe for Workers {
    fn action_kinds(&self) -> &'static [&'static str] {
        KINDS
    }

    fn action_kind(&self, action: &(usize, usize)) -> usize {
        action.0
    }

    fn action_in_words(&self, (kind, worker): &(usize, usize)) -> String {
        format!("{}({worker})", KINDS[*kind])
    }

    fn value(&self, phases: &Vec<u8>) -> Value {
        Value::record([("phase", Value::list(phases.clone()))])
    }

    fn canonical(&self, phases: &Vec<u8>) -> Option<Vec<u8>> {
        let mut sorted = phases.clone();
        sorted.sort_unstable();
        self.is_symmetric.then_some(sorted)
    }
}

/// An event: the kind of its action, and a worker with its phase afterwards. Either may be missing.
type Event = (Option<usize>, Option<(usize, u8)>);

/// Returns the verdict and the number of events that are explained.
fn check(model: Workers, events: &[Event], limit: usize) -> (Verdict, usize) {
    let mut text = String::new();
    for (kind, phase) in events {
        let action = kind.map_or_default(|kind| format!(",\"action\":\"{}\"", KINDS[kind]));
        let state = phase.map_or_default(|(worker, phase)| format!("\"phase[{worker}]\":{phase}"));
        writeln!(text, "{{\"node\":0{action},\"state\":{{{state}}}}}").unwrap();
    }
    let model = AnyModel::new(Arc::new(model));
    let found = follow("workers", &model, &[Input::text("trace", &text)], &TraceOptions::new(limit)).unwrap().found;
    (found.verdict, found.divergence.map_or(events.len(), |divergence| divergence.events))
}

/// Returns the number of events that are explained, by the definition.
fn explained(model: &Workers, events: &[Event]) -> usize {
    let successors = |state: &Vec<u8>, is_taken: &dyn Fn(usize) -> bool| {
        let mut actions = Vec::new();
        model.actions(state, &mut actions);
        actions.retain(|action| is_taken(action.0));
        actions.into_iter().filter_map(|action| model.next_state(state, action)).collect::<Vec<_>>()
    };
    let is_hidden = |kind| events.iter().all(|event| event.0 != Some(kind));
    let mut states = model.init_states();
    for (at, (named, phase)) in events.iter().enumerate() {
        let mut before = BTreeSet::new();
        while let Some(state) = states.pop() {
            if before.insert(state.clone()) {
                states.extend(successors(&state, &is_hidden));
            }
        }
        states
            .extend(before.iter().flat_map(|state| successors(state, &|kind| named.is_none_or(|named| named == kind))));
        states.retain(|state| phase.is_none_or(|(worker, phase)| state[worker] == phase));
        if states.is_empty() {
            return at;
        }
    }
    events.len()
}

const BEGIN: Option<usize> = Some(0);
const FINISH: Option<usize> = Some(1);
const RESTART: Option<usize> = Some(3);
const IDLE: Option<usize> = Some(4);

/// All workers but the last begin and finish. Any of them may give up at any time, unrecorded.
fn early_restart(count: usize) -> Vec<Event> {
    let work = |worker| [(BEGIN, Some((worker, 1))), (FINISH, Some((worker, 2)))];
    (0..count - 1).flat_map(work).chain([(RESTART, None)]).collect()
}

#[test]
fn symmetry_decides_what_a_search_of_all_states_cannot() {
    let events = early_restart(16);
    assert_eq!(check(Workers { count: 16, is_symmetric: true }, &events, 10_000), (Verdict::Diverged, 30));
    assert_eq!(check(Workers { count: 16, is_symmetric: false }, &events, 10_000), (Verdict::Incomplete, 30));
}

#[test]
fn symmetry_keeps_the_one_explanation() {
    // Only the last workers may begin at the first events, which the search tries last.
    let named = (0..5).map(|worker| (BEGIN, Some((worker, 1)))).chain((0..5).map(|_| (FINISH, Some((0, 1)))));
    let mut events: Vec<Event> = (0..5).map(|_| (BEGIN, None)).chain(named).collect();
    events.extend((0..5).map(|_| (FINISH, None)).chain([(RESTART, None)]));
    assert_eq!(check(Workers { count: 10, is_symmetric: true }, &events, 100_000), (Verdict::Ok, 21));
}

#[test]
fn a_choice_before_the_window_is_revised() {
    let workers = || Workers { count: 2, is_symmetric: false };
    let mut events = vec![(BEGIN, None)];
    events.extend(std::iter::repeat_n((IDLE, None), 1_500));
    events.push((FINISH, Some((1, 2))));
    assert_eq!(check(workers(), &events, 100_000), (Verdict::Ok, 1_502));
    events.push((FINISH, None));
    assert_eq!(check(workers(), &events, 100_000), (Verdict::Diverged, 1_502));
}

/// A flag that is set or not from the start, and a counter that ticks without end.
struct Ticks;

impl Model for Ticks {
    type State = Ticking;
    type Action = &'static str;

    fn init_states(&self) -> Vec<Ticking> {
        [false, true].map(|flag| Ticking { flag, ticks: 0 }).into()
    }

    fn actions(&self, _: &Ticking, actions: &mut Vec<&'static str>) {
        actions.push("tick");
    }

    fn next_state(&self, state: &Ticking, _: &'static str) -> Option<Ticking> {
        Some(Ticking { ticks: state.ticks + 1, ..*state })
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Ticking {
    flag: bool,
    ticks: u64,
}

#[test]
fn endless_hidden_steps_do_not_hide_an_old_choice() {
    let text = "{\"node\":0,\"state\":{\"ticks\":0}}\n".repeat(1_100) + "{\"node\":0,\"state\":{\"flag\":true}}";
    assert_eq!(follow_ticks(&(text + "\n{\"node\":0,\"state\":{\"ticks\":1}}")), Verdict::Ok);
}

#[test]
fn a_trace_without_a_step_is_vacuous() {
    for (ticks, verdict) in [(0, Verdict::Vacuous), (1, Verdict::Ok), (3, Verdict::Ok)] {
        assert_eq!(follow_ticks(&format!("{{\"node\":0,\"state\":{{\"ticks\":{ticks}}}}}\n").repeat(2)), verdict);
    }
}

fn follow_ticks(text: &str) -> Verdict {
    let model = AnyModel::new(Arc::new(Plain(Ticks)));
    follow("ticks", &model, &[Input::text("trace", text)], &TraceOptions::new(5_000)).unwrap().found.verdict
}

#[test]
fn the_limit_does_not_bound_the_length_of_a_trace() {
    let round = [(BEGIN, None), (FINISH, None), (RESTART, None)];
    assert_eq!(check(Workers { count: 1, is_symmetric: false }, &round.repeat(1_000), 100), (Verdict::Ok, 3_000));
}

proptest! {
    #[test]
    fn the_search_explains_what_the_definition_does(
        events in prop::collection::vec((prop::option::of(0..4_usize), prop::option::of((0..3_usize, 0..4_u8))), 1..8),
    ) {
        let model = Workers { count: 3, is_symmetric: true };
        let expected = explained(&model, &events);
        let stutters = events.iter().all(|&(kind, phase)| kind.is_none() && phase.is_none_or(|(_, phase)| phase == 0));
        let verdict = match expected == events.len() {
            true if stutters => Verdict::Vacuous,
            true => Verdict::Ok,
            false => Verdict::Diverged,
        };
        prop_assert_eq!(check(model, &events, 100_000), (verdict, expected));
    }
}
