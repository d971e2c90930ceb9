//! Refuses a step of a lock or a string as soon as a later result rules it out. Without that, the search for the order
//! within processes would notice a wrong choice only many steps later.

use super::learning::Timing;
use super::prefix::Prefix;
use super::spec::Action;
use super::{Model, Step};
use crate::Value;
use std::collections::BTreeSet;

/// Knowledge about the remaining steps of a key whose states have the type `T`. At first, no step remains.
pub(super) trait Lookahead<T> {
    /// Takes a step, or takes it back.
    fn set_remaining(&mut self, step: usize, remains: bool);

    /// Returns false if no order of the other remaining steps can follow this one, which leads to `state`.
    fn allows(&self, step: usize, state: &T) -> bool;

    /// Returns the cost of a step that leads to this state, relative to an ordinary one.
    fn cost(&self, _state: &T) -> usize {
        0
    }

    /// Returns the number of steps that the search can take back. It keeps a state for each.
    fn longest_path(&self) -> usize {
        usize::MAX
    }
}

/// Returns the lookahead for the steps of a fenced lock, or of a string with appends.
pub(super) fn of(history: &Prefix, model: Model, steps: &[Step<Action>]) -> Option<Box<dyn Lookahead<Value>>> {
    match model {
        Model::FencedLock => {
            let token = |step: &Step<Action>| if let Action::Acquire(_, token) = step.action { *token } else { None };
            Some(Box::new(Tokens { of_step: steps.iter().map(token).collect(), remaining: BTreeSet::new() }))
        }
        Model::Kv if steps.iter().any(|step| matches!(step.action, Action::Append(_))) => {
            let actions = steps.iter().map(|step| step.action.clone()).collect();
            let timings = steps.iter().map(|step| Timing::of(history, step.index)).collect();
            Some(Box::new(Text { actions, timings, gets: BTreeSet::new(), puts: BTreeSet::new() }))
        }
        _ => None,
    }
}

/// Adds a member to a set, or removes it.
pub(super) fn set_member<T: Ord>(members: &mut BTreeSet<T>, member: T, is_member: bool) {
    if is_member {
        members.insert(member);
    } else {
        members.remove(&member);
    }
}

/// Tokens must be granted in ascending order.
struct Tokens {
    of_step: Vec<Option<i64>>,
    remaining: BTreeSet<i64>,
}

impl Lookahead<Value> for Tokens {
    fn set_remaining(&mut self, step: usize, remains: bool) {
        if let Some(token) = self.of_step[step] {
            set_member(&mut self.remaining, token, remains);
        }
    }

    fn allows(&self, step: usize, _: &Value) -> bool {
        self.of_step[step].is_none_or(|token| self.remaining.first() == Some(&token))
    }
}

/// The next get must extend the string, or the text of a put that can precede it.
struct Text {
    actions: Vec<Action>,
    timings: Vec<Timing>,
    /// The remaining gets, each after the position of its return.
    gets: BTreeSet<(usize, usize)>,
    /// The remaining puts, in the order of their calls.
    puts: BTreeSet<usize>,
}

impl Lookahead<Value> for Text {
    fn set_remaining(&mut self, step: usize, remains: bool) {
        match (&self.actions[step], self.timings[step].returned) {
            (Action::Read(_), Some(returned)) => set_member(&mut self.gets, (returned, step), remains),
            (Action::Write(_), _) => set_member(&mut self.puts, step, remains),
            _ => {}
        }
    }

    fn allows(&self, step: usize, state: &Value) -> bool {
        let text = |step: usize| match &self.actions[step] {
            Action::Read(value) | Action::Write(value) => value.as_text().unwrap_or_default(),
            _ => "",
        };
        // A get leaves the string as it is, and the search takes an allowed one without alternatives.
        if matches!(self.actions[step], Action::Read(_)) {
            return true;
        }
        let Some(&(returned, get)) = self.gets.first() else { return true };
        let mut puts = self.puts.iter().take_while(|&&put| self.timings[put].invoked < returned);
        text(get).starts_with(state.as_text().unwrap_or_default())
            || puts.any(|&put| put != step && text(get).starts_with(text(put)))
    }

    fn cost(&self, state: &Value) -> usize {
        state.size() / ORDINARY_SIZE
    }

    fn longest_path(&self) -> usize {
        LONGEST_PATH
    }
}

/// Size of a state up to which its step counts as ordinary.
const ORDINARY_SIZE: usize = 256;
/// Number of steps that the search of a string can take back.
const LONGEST_PATH: usize = 4096;
