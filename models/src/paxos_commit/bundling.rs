//! The extension that the constant `bundled` switches on: phases 1a, 1b and 2a cover all instances in one step, so one
//! promise holds for the whole transaction.
//!
//! Without `bundled`, each set of instances has one member, and these steps are the specification's actions.

use super::{Bug, Guard, Node, PaxosCommit, Phase, State};
use proofmark_model_parts::{Few, mutate};

impl PaxosCommit {
    /// Returns the sets of instances that one step may cover.
    pub(super) fn bundles(&self) -> impl Iterator<Item = Few> + use<> {
        let size = if self.bundled { self.managers } else { 1 };
        Few::of_size(size, self.managers)
    }

    pub(super) fn phase_1a_in_each(&self, s: &State, b: u8, instances: Few) -> Result<State, Guard> {
        instances.iter().try_fold(*s, |s, rm| self.phase_1a(&s, b, rm))
    }

    pub(super) fn phase_1b_in_each(&self, s: &State, a: usize, b: u8, instances: Few) -> Result<State, Guard> {
        instances.iter().try_fold(*s, |s, rm| self.phase_1b(&s, a, b, rm))
    }

    pub(super) fn phase_2a_in_each(&self, s: &State, b: u8, instances: Few, majority: Few) -> Result<State, Guard> {
        let next = instances.iter().try_fold(*s, |s, rm| self.phase_2a(&s, b, rm, majority))?;
        mutate!(self, WaitsForTheManager if instances.iter().any(|rm| is_down_without_vote(s, rm)) => return Ok(*s));
        Ok(next)
    }

    /// Sets the acceptor's `mbal` in every instance.
    pub(super) fn promise_in_all_instances(&self, s: &mut State, a: usize, b: u8) {
        for rm in 0..self.managers {
            s.mbal.set(self.place(rm, a), b);
        }
    }
}

// Code that only planted bugs call.

fn is_down_without_vote(s: &State, rm: usize) -> bool {
    s.is_down(Node::Manager(rm)) && s.rm_state.get(rm) == Phase::Working
}
