//! `replay` and `verify` agree on a counterexample after each kind of change to its model.

use super::{chain, counter, ends};
use crate::cli::exit;
use proofmark_check::{Options, Step};
use proofmark_registry::store::{Saved, counterexamples};
use proofmark_registry::{ModelEntry, Registry, Subject};
use proofmark_vocabulary::{Bound, BoundRow, Model, Plain, Property};
use std::sync::Arc;

/// A lift whose bugs show only from its second initial state. It can go too high, or up and down for ever.
#[derive(Clone, Copy)]
struct Lift {
    verb: &'static str,
    top_floor: u32,
    /// Number of moves that the state counts.
    counted_moves: u32,
}

const ORIGINAL: Lift = Lift { verb: "go", top_floor: 2, counted_moves: 0 };
const STAYS_LOW: &str = "stays low";
const STOPS: &str = "stops";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct State {
    is_on: bool,
    floor: u32,
    moves_left: u32,
}

impl Model for Lift {
    type State = State;
    type Action = u32;

    fn init_states(&self) -> Vec<State> {
        [false, true].map(|is_on| State { is_on, floor: 0, moves_left: self.counted_moves }).into()
    }

    fn actions(&self, state: &State, actions: &mut Vec<u32>) {
        actions.extend((0..=self.top_floor).filter(|floor| state.is_on && floor.abs_diff(state.floor) == 1));
    }

    fn format_action(&self, floor: &u32) -> String {
        format!("{} to {floor}", self.verb)
    }

    fn next_state(&self, state: &State, floor: u32) -> Option<State> {
        Some(State { floor, moves_left: state.moves_left.saturating_sub(1), ..*state })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(STAYS_LOW, |_, state: &State| state.floor < 2),
            Property::eventually(STOPS, |_, state: &State| !state.is_on),
        ]
    }
}

/// Returns a registry in which only pins can fail: the search of `verify` leaves out the lift's bound.
fn registry(lift: Lift) -> Registry {
    let build = move |_: &_, _: Option<&str>| Ok(Box::new(Arc::new(Plain(lift))) as Box<dyn Subject>);
    let mut entry = ModelEntry::new("lift", "", build);
    entry.bounds = Bound::from_rows(&[], "", &[BoundRow::new("deep")]);
    Registry::new().model_entry(entry).plain("counts", "", counter)
}

fn counterexample(property: &str) -> Saved {
    let mut case = registry(ORIGINAL).models()[0].case(None, &[], None).unwrap();
    case.select(&[property.to_owned()], &[]).unwrap();
    let judgement = case.check(&Options::default(), &()).unwrap();
    counterexamples(&judgement).next().unwrap().1
}

/// Returns the exit codes of `replay` and `verify` for a counterexample of the original lift.
fn codes(property: &str, changed: Lift) -> [u8; 2] {
    codes_with(property, changed, &[])
}

fn codes_with(property: &str, changed: Lift, options: &[&str]) -> [u8; 2] {
    let here = tempfile::tempdir().unwrap();
    let directory = here.path().to_str().unwrap();
    let file = format!("{directory}/pin.json");
    std::fs::write(&file, serde_json::to_string(&counterexample(property)).unwrap()).unwrap();
    let commands: [&[&str]; 2] = [&["replay", &file], &["verify", "--corpus", directory, "--report", directory]];
    commands.map(|command| ends(registry(changed), &[command, &["--quiet"], options].concat()))
}

#[test]
fn a_bug_remains_if_only_the_states_change() {
    for lift in [ORIGINAL, Lift { counted_moves: 3, ..ORIGINAL }] {
        assert_eq!(codes(STAYS_LOW, lift), [exit::SAFETY; 2]);
        assert_eq!(codes(STOPS, lift), [exit::LIVENESS; 2]);
    }
}

#[test]
fn a_disabled_step_is_a_fix_and_a_renamed_action_is_vacuous() {
    for counted_moves in [0, 3] {
        assert_eq!(codes(STAYS_LOW, Lift { top_floor: 1, counted_moves, ..ORIGINAL }), [exit::OK; 2]);
        assert_eq!(codes(STAYS_LOW, Lift { verb: "move", counted_moves, ..ORIGINAL }), [exit::VACUOUS; 2]);
    }
}

#[test]
fn an_action_that_a_truncated_search_does_not_find_is_a_gap() {
    let endless = Lift { verb: "move", counted_moves: u32::MAX, ..ORIGINAL };
    assert_eq!(codes(STAYS_LOW, endless), [exit::INCOMPLETE; 2]);
    assert_eq!(codes_with(STAYS_LOW, endless, &["--accept", "unmatched-action:pin"]), [exit::OK; 2]);
}

#[test]
fn a_trace_without_a_property_fails_in_its_initial_state() {
    let registry = chain(vec![0], || vec![Property::always("has started", |_, count| *count > 0)]);
    let case = registry.models()[0].case(None, &[], None).unwrap();
    let judgement = case.check(&Options::default(), &()).unwrap();
    let (_, mut trace) = counterexamples(&judgement).next().unwrap();
    trace.property.clear();
    trace.kind.clear();
    trace.steps.push(Step { action: Some("()".to_owned()), kind: None, state: "1".into() });

    let here = tempfile::tempdir().unwrap();
    let file = here.path().join("trace.json");
    std::fs::write(&file, serde_json::to_string(&trace).unwrap()).unwrap();
    assert_eq!(ends(registry, &["replay", "--quiet", file.to_str().unwrap()]), exit::SAFETY);
}
