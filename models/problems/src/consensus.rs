//! Consensus: Lamport's specification `Consensus.tla` (in tlaplus/Examples, `Paxos`).
//!
//! Every value counts as proposed. The specification has no processes, so it leaves to an algorithm how values are
//! proposed and learned.

mod picture;

use proofmark_model_parts::{each_two, guarded, guards};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{
    BitSet, Bound, BoundRow, Catalogued, Clause, Constant, ConstantError, Constants, Counts, Describe, Domain,
    Fairness, Model, Mutant, Picture, Property, Temporal, Value,
};

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct Consensus {
    /// Number of proposed values.
    pub values: usize,
    /// The bug.
    pub bug: Option<Bug>,
}

/// The variables.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// The values that have been chosen.
    pub chosen: BitSet,
}

/// The actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A value is chosen.
    Choose(usize),
}

guards! {
    Consensus, Never:
    /// `chosen = {}`.
    NothingChosen = "nothing-chosen",
}

impl Consensus {
    /// Returns the specification with that many values and no bug.
    pub const fn of(values: usize) -> Self {
        Self { values, bug: None }
    }

    /// `Next`: if no value has been chosen, any one value is chosen.
    fn choose(&self, s: &State, value: usize) -> Result<State, Guard> {
        self.require(s.chosen.is_empty(), Guard::NothingChosen)?;

        Ok(State { chosen: s.chosen.with(value) })
    }

    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::Choose(value) => self.choose(s, value),
        }
    }
}

impl Model for Consensus {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        actions.extend((0..self.values).map(Action::Choose));
    }

    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("agreement", agreement), Property::sometimes("can choose", has_chosen)]
    }
}

fn agreement(_: &Consensus, s: &State) -> bool {
    s.chosen.len() <= 1
}

fn has_chosen(_: &Consensus, s: &State) -> bool {
    !s.chosen.is_empty()
}

#[allow(clippy::trivially_copy_pass_by_ref, reason = "it is a predicate over steps, like any other")]
fn chosen_never_changes(_: &Consensus, before: &State, _: &Action, after: &State) -> bool {
    before.chosen.is_subset(&after.chosen)
}

impl Describe for Consensus {
    fn action_kinds(&self) -> &'static [&'static str] {
        &["Choose"]
    }

    fn action_kind(&self, _: &Action) -> usize {
        0
    }

    fn action_in_words(&self, Action::Choose(value): &Action) -> String {
        format!("value {value} is chosen")
    }

    // The specification has no processes, so it has no scenes.
    fn clauses(&self, claim: &str, s: &State) -> Vec<Clause> {
        let both = |v, w| s.chosen.contains(v) && s.chosen.contains(w);
        match claim {
            "agreement" => {
                each_two(self.values, |v, w| (format!("values {v} and {w} are not both chosen"), !both(v, w)))
            }
            _ => Vec::new(),
        }
    }

    fn value(&self, s: &State) -> Value {
        Value::record([("chosen", s.chosen.into())])
    }

    guarded!();

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        vec![
            Temporal::step("a chosen value never changes", chosen_never_changes),
            // Lamport's `Success`, under weak fairness of the whole next-state action.
            Temporal::eventually("a value is chosen", has_chosen, vec![Fairness::weak("Choose", |_| true)]),
        ]
    }
}

/// Bugs that can be planted in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// A guard is dropped.
    Drop(Guard),
    /// A guard never holds.
    Never(Guard),
}

impl Catalogued for Consensus {
    type Bug = Bug;

    const NAME: &'static str = "consensus";
    const ABOUT: &'static str =
        "Consensus (Lamport, Consensus.tla): at most one value is ever chosen, and it was proposed.";
    const MUTANTS: &'static [Mutant<Bug>] = &[
        Mutant::new("drop-nothing-chosen", Bug::Drop(Guard::NothingChosen))
            .killed_by("agreement")
            .lesson("a value may be chosen only if none has been chosen before"),
        Mutant::new("never-chooses", Bug::Never(Guard::NothingChosen))
            .killed_by("a value is chosen")
            .lesson("doing nothing is safe, so only liveness excludes it"),
    ];

    fn constants() -> Vec<Constant> {
        vec![Constant { name: "values", domain: Domain::Integer(1, 9), about: "how many values were proposed" }]
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&Self::constants(), DEFAULTS, BOUNDS)
    }

    fn new(constants: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        Ok(Self { values: constants.number("values"), bug })
    }
}

/// Returns the model as a row of a registry.
#[inline]
pub fn row() -> ModelEntry {
    ModelEntry::of::<Consensus>()
}

const DEFAULTS: &str = "values=2";

const BOUNDS: &[BoundRow] = &[
    BoundRow::new("ci")
        .counts(Counts { generated: 3, distinct: 3, depth: 2 })
        .about("two values, the fewest that can conflict"),
    BoundRow::new("textbook")
        .set("values=3")
        .counts(Counts { generated: 4, distinct: 4, depth: 2 })
        .about("the published bound"),
];
