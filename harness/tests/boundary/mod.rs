//! A liveness property holds only if its goal is within reach of each state, if need be beyond the boundary.

mod lost_request;

use lost_request::{Action, LostRequest, Request};
use proofmark_check::{AnyModel, Finding, LEFT, Options, PropertyOutcome, Undecided, check};
use proofmark_harness::testing::{self, Checks};
use proofmark_vocabulary::{
    Adapted, Bound, BoundRow, Catalogued, Constant, ConstantError, Constants, Describe, Fairness, Model, Mutant, Plain,
    Temporal, Value,
};
use std::convert::Infallible;
use std::panic::catch_unwind;
use std::sync::Arc;

const CORRECT: LostRequest = LostRequest { is_lossy: false, delay: 1, breaks_at: u32::MAX };
const LOSSY: LostRequest = LostRequest { is_lossy: true, ..CORRECT };

fn judge<D: Describe>(model: D) -> (Vec<PropertyOutcome>, Vec<Undecided>) {
    let model = Arc::new(AnyModel::new(Arc::new(model)));
    let outcome = check(&model, |_| true, &Options::default(), &()).unwrap();
    assert_eq!(outcome.cut, None);
    (outcome.properties, outcome.undecided)
}

#[track_caller]
fn assert_holds_in_part<D: Describe>(model: D) {
    let (properties, undecided) = judge(model);
    assert_eq!(undecided, []);
    for property in properties {
        assert!(matches!(property.finding, Finding::Holds), "{property:?}");
        assert!(property.witnessed.iter().any(|&(name, _)| name == LEFT), "{property:?}");
    }
}

#[test]
fn a_clock_does_not_hide_a_lost_request() {
    let (properties, undecided) = judge(Plain(LOSSY));
    assert!(matches!(properties[0].finding, Finding::Unknown), "{properties:?}");
    assert_eq!(undecided[0].steps.len(), 5);
    assert!(undecided[0].to_string().ends_with("100 steps beyond it, from the state (Lost, 3)"), "{}", undecided[0]);
    assert_holds_in_part(Adapted::new(LOSSY).trust_boundary("the request is answered"));
}

#[test]
fn an_answer_beyond_the_boundary_is_found() {
    for delay in [1, 3] {
        assert_holds_in_part(Plain(LostRequest { delay, ..CORRECT }));
    }
}

#[test]
fn a_panic_beyond_the_boundary_ends_only_its_path() {
    assert_holds_in_part(Plain(LostRequest { breaks_at: 4, ..CORRECT }));
    for model in [LostRequest { breaks_at: 6, ..LOSSY }, LostRequest { delay: 3, breaks_at: 4, ..CORRECT }] {
        let undecided = judge(Plain(model)).1;
        assert!(undecided[0].to_string().ends_with("a panic of the model ended some of these paths"), "{undecided:?}");
    }
}

/// The same model with a property of each other kind.
struct Temporals(LostRequest);

impl Model for Temporals {
    type State = (Request, u32);
    type Action = Action;

    fn init_states(&self) -> Vec<Self::State> {
        self.0.init_states()
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Action>) {
        self.0.actions(state, actions);
    }

    fn next_state(&self, state: &Self::State, action: Action) -> Option<Self::State> {
        self.0.next_state(state, action)
    }

    fn within_boundary(&self, state: &Self::State) -> bool {
        self.0.within_boundary(state)
    }
}

impl Describe for Temporals {
    fn action_kinds(&self) -> &'static [&'static str] {
        &[]
    }

    fn action_kind(&self, _: &Action) -> usize {
        0
    }

    fn action_in_words(&self, action: &Action) -> String {
        format!("{action:?}")
    }

    fn value(&self, state: &Self::State) -> Value {
        Value::Text(format!("{state:?}"))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let is_answered = |_: &Self, state: &Self::State| state.0 == Request::Answered;
        let fairness = || vec![Fairness::weak("any", |_| true)];
        vec![
            Temporal::eventually("eventually", is_answered, fairness()),
            Temporal::leads_to(
                "leads to",
                |_, state: &Self::State| state.0 == Request::InFlight,
                is_answered,
                fairness(),
            ),
            Temporal::always_can("always can", is_answered, None),
        ]
    }
}

#[test]
fn the_other_kinds_of_liveness_are_probed_too() {
    assert_holds_in_part(Temporals(CORRECT));
    let names: Vec<_> = judge(Temporals(LOSSY)).1.into_iter().map(|undecided| undecided.property).collect();
    assert_eq!(names, ["eventually", "leads to", "always can"]);
}

impl Catalogued for Temporals {
    type Bug = Infallible;

    const NAME: &'static str = "request";
    const ABOUT: &'static str = "A request is answered after a tick.";
    const MUTANTS: &'static [Mutant<Infallible>] = &[];

    fn constants() -> Vec<Constant> {
        Vec::new()
    }

    fn bounds() -> Vec<Bound> {
        Bound::from_rows(&[], "", &[BoundRow::new("ci").about("three ticks").skip(&["leads to", "always can"])])
    }

    fn new(_: &Constants, _: Option<Infallible>) -> Result<Self, ConstantError> {
        Ok(Self(CORRECT))
    }
}

#[test]
fn a_partly_tested_property_fails_the_check_of_a_bound_unless_it_is_accepted() {
    let report = catch_unwind(testing::check_bounds::<Temporals>).unwrap_err().downcast::<String>().unwrap();
    assert!(report.contains("is incomplete: the model's boundary leaves `eventually` only partly tested"), "{report}");
    assert!(report.contains(r#"add `.accept(["partly-tested:eventually"])`"#), "{report}");

    Checks::new().accept(["partly-tested:eventually"]).check_bounds::<Temporals>();
}
