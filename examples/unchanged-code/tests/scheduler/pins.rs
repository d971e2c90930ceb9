//! Pins with a schedule.

use crate::{SEARCHED, add_atomically, add_in_two_steps, briefly, counter, fails, only, passes, pin_of};
use proofmark_testing::threads::Threads;

#[test]
fn a_pin_repeats_its_failure_exactly_without_a_search() {
    let report = fails(only("; add | add;", counter(add_in_two_steps)), &["is not linearizable"]);
    assert_eq!(fails(replay(pin_of(&report), counter(add_in_two_steps)), &[]), report);

    // Without its schedule, the same pin runs one thread after the other.
    fails(replay("; add | add;", counter(add_in_two_steps)), &["is vacuous"]);
}

#[test]
fn a_stored_schedule_catches_its_bug_without_a_search() {
    let pin = include_str!("../../../../tests/data/thread-pins/f92a1dbb/lost-update.txt");
    let report = fails(replay(pin, counter(add_in_two_steps)), &["is not linearizable"]);
    assert_eq!(pin_of(&report), pin);
    passes(only(pin, counter(add_atomically)), &[SEARCHED]);

    let file = "../../tests/data/thread-pins/f92a1dbb/lost-update.json";
    let report = fails(briefly(counter(add_in_two_steps)).max_calls(0).runs(0).pin_file(file), &["pinned in: "]);
    assert_eq!(pin_of(&report), pin);
}

#[test]
fn a_schedule_that_no_longer_fits_is_searched_again() {
    let stale = include_str!("../../../../tests/data/thread-pins/7d092412/stale-schedule.txt");
    let report = fails(only(stale, counter(add_in_two_steps)), &["is not linearizable"]);
    assert_ne!(pin_of(&report), stale);
    passes(only(stale, counter(add_atomically)), &[SEARCHED, STALE]);
}

#[test]
fn a_schedule_that_still_fits_the_mended_code_is_not_called_stale() {
    let report = fails(only("; add | add;", counter(add_in_two_steps)), &["is not linearizable"]);
    let summary = passes(only(pin_of(&report), counter(add_atomically)), &[SEARCHED]);
    assert!(!summary.contains(STALE), "{summary}");
}

#[test]
fn a_saved_failure_keeps_its_schedule_and_is_repeated_by_the_alias() {
    let report =
        fails(briefly(counter(add_in_two_steps)), &[" cargo test-threads -p unchanged-code --test scheduler "]);
    let file = report.lines().find_map(|line| line.strip_prefix("saved as: ")).unwrap();
    let test = briefly(counter(add_in_two_steps)).max_calls(0).runs(0).pin_file(file);
    assert_eq!(pin_of(&fails(test, &["pinned in: "])), pin_of(&report));
}

#[test]
fn a_malformed_schedule_is_refused() {
    for schedule in ["", "1.2", "1>2", "1.2>x", "1.2>2; 1.3!"] {
        let pin = format!("; add | add; ; {schedule}");
        fails(only(&pin, counter(add_atomically)), &["cannot run", "is invalid: it must have the form"]);
    }
}

/// Limits a test to the schedule of a pin, and to the one without preemptions.
pub(crate) fn replay<T, H>(pin: &str, test: Threads<T, H>) -> Threads<T, H> {
    briefly(test).max_calls(0).runs(0).pin(pin)
}

const STALE: &str = "searched again: 1 pin whose schedule no longer fits the code";
