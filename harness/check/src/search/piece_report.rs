//! Results of expanding one piece of the frontier, apart from the new states.

use crate::model::{Findings, Unsteady};
use crate::paths::Panicked;
use crate::results::Collision;
use serde::{Deserialize, Serialize};

/// Findings and counts of one piece.
#[derive(Serialize, Deserialize)]
pub(crate) struct PieceReport {
    /// Evidence in the states of the piece.
    pub(crate) of_states: Findings,
    /// Evidence in their steps.
    pub(crate) of_steps: Findings,
    /// Their steps to a state that violates an invariant. A search of several processes does not look for those.
    #[serde(skip)]
    pub(crate) of_successors: Findings,
    pub(crate) tally: Tally,
    /// Number of states in the piece.
    pub(crate) taken: u64,
    /// Whether the piece was left before its end.
    pub(crate) stopped: bool,
    /// The reason, if the model gave another answer than before.
    pub(crate) unsteady: Option<Unsteady>,
    /// Two unequal states of one fingerprint, one of which is a successor in this piece.
    pub(crate) collision: Option<Collision>,
    /// The panic of the model that ended the piece.
    pub(crate) panicked: Option<Panicked>,
}

/// Counts of steps.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Tally {
    pub(crate) generated: u64,
    pub(crate) left_boundary: u64,
    /// For each kind of action, its steps.
    pub(crate) taken: Vec<u64>,
    /// For each kind of action, its steps that led to a new state: counted when that state's turn comes.
    pub(crate) led: Vec<u64>,
}

impl PieceReport {
    pub(crate) fn new(claims: usize, kinds: usize) -> Self {
        Self {
            of_states: Findings::new(claims),
            of_steps: Findings::new(claims),
            of_successors: Findings::new(claims),
            tally: Tally::new(kinds),
            taken: 0,
            stopped: false,
            unsteady: None,
            collision: None,
            panicked: None,
        }
    }

    /// Returns the numbers of the states that the evidence and the panic are about.
    pub(crate) fn named_states(&self) -> impl Iterator<Item = u64> {
        let evidence = self.of_states.iter().chain(self.of_steps.iter()).map(|(_, evidence)| evidence.state());
        evidence.chain(self.panicked.as_ref().map(|panicked| panicked.number))
    }
}

impl Tally {
    pub(crate) fn new(kinds: usize) -> Self {
        Self { generated: 0, left_boundary: 0, taken: vec![0; kinds], led: vec![0; kinds] }
    }

    /// Counts a step by an action of this kind, if the model has kinds.
    #[inline]
    pub(crate) fn count_taken(&mut self, kind: usize) {
        if kind < self.taken.len() {
            self.taken[kind] += 1;
        }
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.generated += other.generated;
        self.left_boundary += other.left_boundary;
        self.taken.iter_mut().zip(&other.taken).for_each(|(mine, theirs)| *mine += theirs);
        self.add_led(other);
    }

    /// Adds what is known of states whose steps do not count.
    pub(crate) fn add_led(&mut self, other: &Self) {
        self.led.iter_mut().zip(&other.led).for_each(|(mine, theirs)| *mine += theirs);
    }

    pub(crate) fn clear(&mut self) {
        self.generated = 0;
        self.left_boundary = 0;
        self.taken.fill(0);
        self.led.fill(0);
    }
}
