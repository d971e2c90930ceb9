//! A search by fingerprints keeps few large states, and computes the others again.

use proofmark_check::{Finding, Options, Outcome, check};
use proofmark_vocabulary::{Model, Plain, Property};
use std::collections::HashSet;
use std::fmt::{self, Debug};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

/// Sets 16 bits in any order. Its states claim to be large if `text` is, and count their copies.
struct Bits {
    text: usize,
    /// Whether it lists its actions in another order each time.
    shuffles: bool,
    copies: Arc<()>,
    most_copies: AtomicUsize,
}

#[derive(Clone, PartialEq, Hash)]
struct State(u16, usize, Arc<()>);

impl Debug for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Counterexamples have the alternate form.
        write!(f, "{}{}", self.0, " ".repeat(if f.alternate() { 0 } else { self.1 }))
    }
}

impl Model for Bits {
    type State = State;
    type Action = u16;

    fn init_states(&self) -> Vec<State> {
        [0, 1 << 15].map(|bits| State(bits, self.text, Arc::clone(&self.copies))).into()
    }

    fn actions(&self, state: &State, actions: &mut Vec<u16>) {
        self.most_copies.fetch_max(Arc::strong_count(&self.copies), Relaxed);
        // The order changes only at a depth where parents are dropped.
        if self.shuffles && state.0.count_ones() == 7 {
            actions.extend((0..16).collect::<HashSet<u16>>());
        } else {
            actions.extend(0..16);
        }
    }

    fn next_state(&self, state: &State, bit: u16) -> Option<State> {
        (state.0 & 1 << bit == 0).then(|| State(state.0 | 1 << bit, state.1, Arc::clone(&state.2)))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("not this one", |_, state: &State| state.0 != 0x6f7b)]
    }
}

fn search(text: usize, shuffles: bool, threads: usize) -> (Outcome, usize) {
    let model = Arc::new(Plain(Bits { text, shuffles, copies: Arc::default(), most_copies: 0.into() }));
    let outcome =
        check(&model, |_| true, &crate::by_fingerprints(Options { threads, ..Options::default() }), &()).unwrap();
    (Outcome { collision_probability: 0.0, ..crate::without_method(&outcome) }, model.0.most_copies.load(Relaxed))
}

#[test]
fn a_level_of_large_states_is_not_kept() {
    let (expected, _) = search(0, false, 1);
    let (found, copies) = search(500_000, false, 1);
    assert_eq!(format!("{found:?}"), format!("{expected:?}"));
    // The widest level has 12,870 states with 6,435 parents, and a round has about 2,000 states.
    assert!(copies < 4_000, "{copies}");
    assert_eq!(format!("{:?}", search(500_000, false, 3).0), format!("{expected:?}"));
}

#[test]
fn the_order_of_actions_may_change_meanwhile() {
    let (found, _) = search(500_000, true, 2);
    assert_eq!((found.distinct, found.cut), (65_536, None));
    assert!(matches!(&found.properties[0].finding, Finding::Violated(path) if path.steps.len() == 13));
}
