//! The monitor of atomic commitment and the model `transaction-commit`.
//!
//! The monitor accepts two observations that the model refuses, and both are stuttering steps: the phase that a node
//! already has, and `Prepared` after its decision.

use crate::monitors::{actions, bounds, broken_rule, search};
use proofmark_base::monitors::{AtomicCommitment, Phase};
use proofmark_model_problems::transaction_commit::{self as model, Action, State, TransactionCommit};
use proofmark_vocabulary::Model;
use std::collections::HashSet;

#[test]
fn a_phase_is_accepted_exactly_if_the_model_allows_it_or_it_stutters() {
    for (model, states) in bounds::<TransactionCommit>() {
        let initial = (State::default(), AtomicCommitment::new(0..model.participants));
        let reached = search(initial, Clone::clone, |(state, before)| {
            let mut successors = Vec::new();
            for action in actions(&model, state) {
                let (node, phase, target) = match action {
                    Action::Prepare(node) => (node, Phase::Prepared, model::Phase::Prepared),
                    Action::Commit(node) => (node, Phase::Committed, model::Phase::Committed),
                    Action::Abort(node) => (node, Phase::Aborted, model::Phase::Aborted),
                };
                let mut monitor = before.clone();
                let is_accepted = monitor.observe(node, phase).is_ok();

                if let Some(next) = model.next_state(state, action) {
                    assert!(is_accepted, "{action:?} in {state:?}");
                    successors.push((next, monitor));
                } else {
                    let own = state.phases.get(node);
                    let stutters = own == target || (phase == Phase::Prepared && own.is_final());
                    assert_eq!((is_accepted, &monitor), (stutters, before), "{action:?} in {state:?}");
                }
            }
            successors
        });
        assert_eq!(reached.iter().map(|(state, _)| state).collect::<HashSet<_>>().len(), states);
    }
}

#[test]
fn a_coordinator_needs_no_vote_but_obeys_each_rule() {
    let mut monitor = AtomicCommitment::new(["bank"]);
    assert_eq!(broken_rule(monitor.observe("coordinator", Phase::Committed)), Some("AC3 commit validity"));
    monitor.observe("bank", Phase::Prepared).unwrap();
    assert_eq!(monitor.decision(), None);

    monitor.observe("coordinator", Phase::Committed).unwrap();
    assert_eq!((monitor.decision(), monitor.decision_of("bank")), (Some(Phase::Committed), None));
    assert_eq!(broken_rule(monitor.observe("bank", Phase::Aborted)), Some("AC1 agreement"));
    assert_eq!(broken_rule(monitor.observe("coordinator", Phase::Aborted)), Some("AC2 stability"));
}
