//! The methods of `Config`.

use crate::machine::Machine;
use crate::models::{Lamps, Lit, counting, increment};
use proofmark_test_support::reports::{failure, failure_starts};
use proofmark_testing::stateright::Property;
use proofmark_testing::{Adapted, Config, check};
use std::path::MAIN_SEPARATOR;
use std::sync::Mutex;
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
        let message = failure(|| check!(counting(u64::MAX), config));
        assert!(message.starts_with("Machine is incomplete: ") && message.contains(reason), "{message}");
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

#[test]
fn a_large_model_is_finished_depth_first_by_default() {
    const SIDE: u32 = 260;
    /// The sum of each state that is judged.
    static SUMS: Mutex<Vec<u32>> = Mutex::new(Vec::new());
    let square = Machine::new(|counters: &[u32; 2]| (0..2).filter(|&at| counters[at] + 1 < SIDE).collect(), increment);
    let square = square.eventually("is full", |_, counters| {
        SUMS.lock().unwrap().push(counters[0] + counters[1]);
        *counters == [SIDE - 1; 2]
    });

    let is_breadth_first = |config: Config| {
        assert_eq!(check!(square.clone(), config.threads(1)).distinct_states, u64::from(SIDE * SIDE));
        std::mem::take(&mut *SUMS.lock().unwrap()).is_sorted()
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

    let other = failure_starts(|| check!(with_two_violations(), one), "Lamps violates `dim`");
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

    failure_starts(|| check!(Lamps::new(), Config::new().name("../hall")), "invalid model name");
}
