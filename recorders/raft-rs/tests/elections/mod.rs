//! Three unchanged `RawNode`s take every transition of a model of Raft's elections.
//!
//! `model.rs` says what is omitted, and where raft-rs differs from the paper. `node.rs` is the application, and
//! `link.rs` connects the two. There are several small bounds, since their union is too large for a quick tour.

mod link;
mod model;
mod node;

use model::Bound;
use node::SaveHardState;
use raft::storage::MemStorageCore;

#[test]
fn three_candidates_have_different_logs() {
    assert_conforms(Bound { logs: DIFFERENT_LOGS, candidates: &[&[0, 1, 2]], ..Bound::default() }, 4_365);
}

#[test]
fn any_server_starts_a_second_election() {
    assert_conforms(Bound { candidates: &[&[0], &[0, 1, 2]], ..Bound::default() }, 16_020);
}

#[test]
fn one_of_two_candidates_tries_again() {
    assert_conforms(Bound { candidates: &[&[0, 1], &[0]], ..Bound::default() }, 7_497);
}

#[test]
fn messages_are_duplicated() {
    assert_conforms(Bound { candidates: &[&[0, 1]], duplicates: true, ..Bound::default() }, 6_536);
}

#[test]
fn servers_crash_and_restart() {
    assert_conforms(CRASHES, 11_367);
}

#[test]
fn an_application_that_never_saves_the_hard_state_loses_its_term() {
    assert_loses("current_term", |_, _| {});
}

/// A server must reject one candidate, vote for another in the same term, and then restart.
#[test]
fn an_application_that_saves_the_hard_state_only_for_a_new_term_loses_its_vote() {
    assert_loses("voted_for", |storage, hard_state| {
        if hard_state.term > storage.hard_state().term {
            storage.set_hardstate(hard_state);
        }
    });
}

#[track_caller]
fn assert_conforms(bound: Bound, transitions: u64) {
    let coverage = link::driver(bound, MemStorageCore::set_hardstate).assert_ok();

    assert!(coverage.is_complete);
    assert_eq!(coverage.transitions, Some(transitions));
    assert_eq!(coverage.taken, transitions);
}

/// Asserts that a field differs from the model after a restart.
#[track_caller]
fn assert_loses(field: &str, save: SaveHardState) {
    let panic =
        std::panic::catch_unwind(|| link::driver(CRASHES, save).assert_ok()).expect_err("the application is wrong");
    let report = panic.downcast_ref::<String>().expect("the report is a text");

    // The steps that follow the difference name every field.
    let (difference, _) = report.split_once("The model's steps").expect(report);
    for evidence in ["diverges", "Recover", field] {
        assert!(difference.contains(evidence), "no `{evidence}` in: {report}");
    }
}

/// The first log is the longest, but the last is the most up-to-date.
const DIFFERENT_LOGS: [&[u64]; 3] = [&[1, 1, 1], &[1], &[1, 2]];

const CRASHES: Bound = Bound { logs: DIFFERENT_LOGS, candidates: &[&[1, 2]], max_crashes: 1, duplicates: false };
