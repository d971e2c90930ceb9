//! A loop need not restore a variable that its first round has changed.

use super::violation;
use proofmark_vocabulary::{Describe, Fairness, Model, Temporal, Value};

/// A client that never finishes. The states 3 and 5 are 0 and 1 with another mode.
struct Client;

const STEPS: &[(usize, &str, usize)] = &[
    (0, "resend", 1),
    (1, "ask", 2),
    (2, "release", 3),
    (3, "ask in the first mode", 4),
    (4, "release", 0),
    (3, "ask", 2),
    (3, "resend", 5),
    (5, "ask", 2),
];

impl Model for Client {
    type State = usize;
    type Action = &'static str;

    fn init_states(&self) -> Vec<usize> {
        vec![0]
    }

    fn actions(&self, state: &usize, actions: &mut Vec<&'static str>) {
        actions.extend(STEPS.iter().filter(|(from, ..)| from == state).map(|&(_, name, _)| name));
    }

    fn next_state(&self, state: &usize, action: &'static str) -> Option<usize> {
        STEPS.iter().find(|(from, name, _)| from == state && *name == action).map(|&(.., to)| to)
    }
}

impl Describe for Client {
    fn action_kinds(&self) -> &'static [&'static str] {
        &["Step"]
    }

    fn action_kind(&self, _: &&'static str) -> usize {
        0
    }

    fn action_in_words(&self, action: &&'static str) -> String {
        (*action).to_owned()
    }

    fn value(&self, &state: &usize) -> Value {
        state.into()
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let fairness = vec![Fairness::strong("resend", |action| *action == "resend"), Fairness::weak("any", |_| true)];
        vec![Temporal::eventually("finishes", |_, _| false, fairness)]
    }
}

#[test]
fn steps_that_only_restore_a_variable_are_dropped() {
    let found = violation(Client).unwrap();
    let cycle: Vec<_> =
        found.steps[found.back_to.unwrap() + 1..].iter().filter_map(|step| step.action.as_deref()).collect();
    assert_eq!(cycle, ["release", "resend", "ask"]);
}
