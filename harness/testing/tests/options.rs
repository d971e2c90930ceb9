//! The methods of `Config`.

use crate::models::{Counter, Lamps, Lit, failure};
use proofmark_testing::stateright::{Model, Property};
use proofmark_testing::{Adapted, Config, check};
use std::path::MAIN_SEPARATOR;
use std::sync::{Arc, Mutex};
use std::time::Duration;

#[test]
fn a_search_that_reaches_a_limit_fails() {
    let limits = [
        (Config::new().max_states(100), "100 states"),
        (Config::new().max_depth(7), "depth"),
        (Config::new().max_memory(1), "memory"),
        (Config::new().time_limit(Duration::from_millis(1)), "time"),
    ];
    for (config, reason) in limits {
        let message = failure(|| check!(Counter { boundary: u64::MAX }, config));
        assert!(message.starts_with("Counter is incomplete: ") && message.contains(reason), "{message}");
    }
}

#[test]
fn only_symmetry_changes_the_counts() {
    let model = || Adapted::new(Lamps::new()).symmetric();
    for config in [Config::new(), Config::new().threads(3), Config::new().depth_first(), Config::new().fingerprints()] {
        assert_eq!(check!(model(), config.clone()).distinct_states, 16);
        assert_eq!(check!(model(), config.symmetry()).distinct_states, 5);
    }

    let message = failure(|| check!(Lamps::new(), Config::new().symmetry()));
    assert!(message.contains("the model has no symmetry") && message.contains("`Config::symmetry`"), "{message}");
}

/// Two counters below [`SIDE`]. It records the sum of each state that is judged.
struct Square(Arc<Mutex<Vec<u64>>>);

const SIDE: u64 = 260;

impl Model for Square {
    type State = [u64; 2];
    type Action = usize;

    fn init_states(&self) -> Vec<[u64; 2]> {
        vec![[0, 0]]
    }

    fn actions(&self, counters: &[u64; 2], actions: &mut Vec<usize>) {
        actions.extend((0..2).filter(|&at| counters[at] + 1 < SIDE));
    }

    fn next_state(&self, counters: &[u64; 2], at: usize) -> Option<[u64; 2]> {
        let mut next = *counters;
        next[at] += 1;
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::<Self>::eventually("is full", |model, counters| {
            model.0.lock().unwrap().push(counters[0] + counters[1]);
            *counters == [SIDE - 1; 2]
        })]
    }
}

#[test]
fn a_large_model_is_finished_depth_first_by_default() {
    let is_breadth_first = |config: Config| {
        let sums = Arc::default();
        assert_eq!(check!(Square(Arc::clone(&sums)), config.threads(1)).distinct_states, SIDE * SIDE);
        sums.lock().unwrap().is_sorted()
    };
    assert!(!is_breadth_first(Config::new()));
    assert!(is_breadth_first(Config::new().breadth_first()));
    assert!(is_breadth_first(Config::new().max_memory(1 << 40)));
}

fn with_two_violations() -> Lamps {
    Lamps::new()
        .with(Property::always("dark", |_, lit: &Lit| lit.count() == 0))
        .with(Property::always("dim", |_, lit: &Lit| lit.count() < 4))
}

#[test]
fn a_search_stops_at_the_first_violation_unless_it_keeps_going() {
    let first = failure(|| check!(with_two_violations()));
    assert!(first.starts_with("Lamps violates `dark`") && !first.contains("`dim`"), "{first}");

    let all = failure(|| check!(with_two_violations(), Config::new().keep_going()));
    assert!(all.contains("also violated: `dim` (always)"), "{all}");
    assert_eq!(all.matches("saved as: ").count(), 2, "{all}");
}

#[test]
fn exactly_the_expected_properties_must_fail() {
    let one = Config::new().expect_failure("dark");
    let both = one.clone().expect_failure("dim");
    check!(with_two_violations(), both.clone());

    let other = failure(|| check!(with_two_violations(), one));
    assert!(other.starts_with("Lamps violates `dim`"), "{other}");
    assert_eq!(other.matches("saved as: ").count(), 1, "{other}");

    let holding = failure(|| check!(with_two_violations(), both.clone().expect_failure("all are on")));
    assert!(holding.contains("`all are on` was expected to fail but holds"), "{holding}");

    let unknown = failure(|| check!(with_two_violations(), both.expect_failure("bright")));
    assert!(unknown.contains(r#"names "bright", but the model's properties are ["all are on", "#), "{unknown}");
}

#[test]
fn a_name_is_used_in_the_message_and_the_file() {
    let message = failure(|| check!(with_two_violations(), Config::new().name("hall-4")));
    let file = format!("counterexamples{MAIN_SEPARATOR}hall-4-");
    assert!(message.starts_with("hall-4 violates") && message.contains(&file), "{message}");

    let refusal = failure(|| check!(Lamps::new(), Config::new().name("../hall")));
    assert!(refusal.starts_with("invalid model name"), "{refusal}");
}
