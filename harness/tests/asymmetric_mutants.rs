//! Mutants are searched with symmetry reduction first, which must not hide a bug that breaks the symmetry.

use proofmark_harness::check::Options;
use proofmark_harness::mutants::{self, MutantVerdict};
use proofmark_harness::registry::ModelEntry;
use proofmark_vocabulary::{
    Bound, BoundRow, Catalogued, Constant, ConstantError, Constants, Counts, Describe, Model, Mutant, Property, Value,
};

/// Two counters that count to 1.
struct Counters(Option<Bug>);

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    /// The second counter counts to 2 while the first is 0. The reduction explores `[1, 0]` instead of `[0, 1]`.
    SecondAlone,
    /// Both count to 2, which has no representative.
    NoRepresentative,
}

impl Model for Counters {
    type State = [u8; 2];
    type Action = usize;

    fn init_states(&self) -> Vec<[u8; 2]> {
        vec![[0, 0]]
    }

    fn actions(&self, _: &[u8; 2], actions: &mut Vec<usize>) {
        actions.extend([0, 1]);
    }

    fn next_state(&self, counts: &[u8; 2], counter: usize) -> Option<[u8; 2]> {
        let mut next = *counts;
        next[counter] += 1;
        let is_planted = self.0.is_some_and(|bug| bug == Bug::NoRepresentative || next == [0, 2]);
        (next[counter] <= 1 + u8::from(is_planted)).then_some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("small", |_, counts: &[u8; 2]| !counts.contains(&2))]
    }
}

impl Describe for Counters {
    fn action_kinds(&self) -> &'static [&'static str] {
        &["Count"]
    }

    fn action_kind(&self, _: &usize) -> usize {
        0
    }

    fn action_in_words(&self, counter: &usize) -> String {
        format!("counter {counter} counts")
    }

    fn value(&self, counts: &[u8; 2]) -> Value {
        Value::list(*counts)
    }

    fn canonical(&self, &[first, second]: &[u8; 2]) -> Option<[u8; 2]> {
        assert!(first < 2, "the first counter counts to 1");
        Some([first.min(second), first.max(second)])
    }
}

impl Catalogued for Counters {
    type Bug = Bug;

    const NAME: &'static str = "counters";
    const ABOUT: &'static str = "Two counters.";
    const MUTANTS: &'static [Mutant<Bug>] = &[
        Mutant { name: "second-alone", bug: Bug::SecondAlone, bound: "ci", property: "small", lesson: "" },
        Mutant { name: "no-representative", bug: Bug::NoRepresentative, bound: "ci", property: "small", lesson: "" },
    ];

    fn constants() -> Vec<Constant> {
        Vec::new()
    }

    fn bounds() -> Vec<Bound> {
        let counts = Counts { generated: 5, distinct: 4, depth: 3 };
        Bound::from_rows(&[], "", &[BoundRow::new("ci").counts(counts).about("two counters")])
    }

    fn new(_: &Constants, bug: Option<Bug>) -> Result<Self, ConstantError> {
        Ok(Self(bug))
    }
}

#[test]
fn bugs_that_break_the_symmetry_are_killed() {
    let row = ModelEntry::of::<Counters>();
    let cases: Vec<_> = row.mutants.iter().map(|mutant| mutants::case(&row, mutant).unwrap()).collect();
    let options = Options { symmetry: true, ..Options::default() };
    let judgement = cases[0].check(&options, &()).unwrap();
    assert!(
        judgement.comparison.asymmetry.is_some() && !judgement.symmetry && judgement.exit_code() == 12,
        "{}",
        judgement.comparison
    );
    for (mutant, case) in row.mutants.iter().zip(&cases) {
        let result = mutants::judge(&row, mutant, case, &Options::default(), &()).unwrap().unwrap();
        assert_eq!((result.verdict, result.events), (MutantVerdict::Killed, Some(2)), "{}", mutant.name);
    }
}
