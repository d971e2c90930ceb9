use std::time::{Duration, SystemTime, UNIX_EPOCH};

use augrim::Algorithm;
use augrim::two_phase_commit::TwoPhaseCommitAction::{self, SendMessage, Update};
use augrim::two_phase_commit::TwoPhaseCommitEvent::{self, Alarm, Deliver, Start, Vote};
use augrim::two_phase_commit::{TwoPhaseCommitAlgorithm, TwoPhaseCommitMessage::*};

use crate::augrim::{Now, first_context};

/// Gives a process one event each minute, and returns the actions for the last.
fn play(
    id: u64,
    nodes: u64,
    events: Vec<TwoPhaseCommitEvent<u64, ()>>,
) -> Vec<TwoPhaseCommitAction<u64, (), SystemTime>> {
    let (mut stored, mut now, mut actions) = (first_context(id, nodes), UNIX_EPOCH, Vec::new());
    for event in events {
        now += Duration::from_secs(60);
        actions = TwoPhaseCommitAlgorithm::new(Now(now)).event(event, stored.clone()).unwrap();
        for action in &actions {
            if let Update { context, .. } = action {
                stored = context.clone();
            }
        }
    }
    actions
}

/// A participant records each past epoch as its last commit, whatever the outcome.
#[test]
fn invented_commit() {
    let events = vec![
        Deliver(0, VoteRequest(1, ())),
        Vote(false),
        Deliver(0, VoteRequest(2, ())),
        Deliver(2, DecisionRequest(1)),
    ];
    assert_eq!(play(1, 3, events), [SendMessage(2, Commit(1))]);
}

/// The coordinator records a commit only if the epoch ends in `Commit`, but it ends in `WaitingForDecisionAck`.
#[test]
fn forgotten_commit() {
    let events =
        vec![Start(()), Deliver(1, VoteResponse(1, true)), Vote(true), Alarm(), Deliver(1, DecisionRequest(1))];
    assert_eq!(play(0, 2, events), [SendMessage(1, Abort(1))]);
}

/// The check of the sender has `any` where it needs `all`.
#[test]
fn ignored_request() {
    let actions = play(0, 3, vec![Start(()), Alarm(), Alarm(), Deliver(1, DecisionRequest(1))]);
    assert!(format!("{actions:?}").contains("sender process is not a participant"));
}

/// Recording the first vote unsets the alarm, so a missing second vote never times out.
#[test]
fn lost_alarm() {
    assert!(matches!(play(0, 3, vec![Start(()), Deliver(1, VoteResponse(1, true))])[..], [Update { alarm: None, .. }]));
}

/// The acknowledgement goes to whoever sent the decision, but is an error for a participant.
#[test]
#[should_panic(expected = "DecisionAck message cannot be handled")]
fn stray_acknowledgement() {
    let actions = play(1, 3, vec![Deliver(0, VoteRequest(1, ())), Vote(true), Deliver(2, Commit(1))]);
    assert!(actions.contains(&SendMessage(2, DecisionAck(1))));
    play(2, 3, vec![Deliver(1, DecisionAck(1))]);
}
