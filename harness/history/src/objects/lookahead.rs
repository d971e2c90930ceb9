//! Refuses a step of a queue or a string as soon as a later result rules it out. Without that, the search for the order
//! within processes would notice a wrong choice only many steps later.

use super::prefix::Prefix;
use super::spec::Action;
use super::{Model, Step, returned};
use crate::Value;
use foldhash::fast::FixedState;
use std::collections::{BTreeSet, HashMap};

/// Knowledge about the remaining steps of a key whose states have the type `T`. At first, no step remains.
pub(super) trait Lookahead<T> {
    /// Takes a step, or takes it back.
    fn set_remaining(&mut self, step: usize, remains: bool);

    /// Returns false if no order of the other remaining steps can follow this one, which leads to `state`.
    fn allows(&self, step: usize, state: &T) -> bool;

    /// Returns the cost of a step that leads to this state, relative to an ordinary one.
    fn cost(&self, state: &T) -> usize;
}

/// Returns the lookahead for the steps of a queue with unique values, or of a string with appends.
pub(super) fn of(history: &Prefix, model: Model, steps: &[Step<Action>]) -> Option<Box<dyn Lookahead<Value>>> {
    let timings: Vec<_> = steps.iter().map(|step| Timing::of(history, step.index)).collect();
    match model {
        Model::Queue => Some(Box::new(Queue::of(steps, &timings)?)),
        Model::Kv if steps.iter().any(|step| matches!(step.action, Action::Append(_))) => {
            let actions = steps.iter().map(|step| step.action.clone()).collect();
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

#[derive(Clone, Copy)]
struct Timing {
    invoked: usize,
    returned: Option<usize>,
    /// Its process and its turn.
    turn: Option<(usize, u32)>,
}

impl Timing {
    fn of(history: &Prefix, index: usize) -> Self {
        let operation = &history.operations()[index];
        let turn = history.turn(index).map(|turn| (operation.process(), turn));
        Self { invoked: operation.invoked(), returned: returned(history, index), turn }
    }
}

/// Values must enter a queue in the order in which they leave it.
struct Queue {
    /// For each enqueue, the dequeue that returned its value, or else the earliest that may have removed it.
    exits: Vec<Option<Timing>>,
    /// The returns of the dequeues of the values that remain to be enqueued.
    returns: BTreeSet<usize>,
    /// Their processes and turns, each with the step of the enqueue.
    turns: BTreeSet<(usize, u32, usize)>,
}

impl Queue {
    fn of(steps: &[Step<Action>], timings: &[Timing]) -> Option<Self> {
        let mut dequeues: HashMap<_, _, FixedState> = HashMap::default();
        let mut unanswered = Timing { invoked: usize::MAX, returned: None, turn: None };
        for (step, &timing) in steps.iter().zip(timings) {
            match (step.action, timing.returned) {
                (Action::Dequeue(value), Some(_)) => _ = dequeues.insert(value, timing),
                (Action::Dequeue(_), None) => unanswered.invoked = unanswered.invoked.min(timing.invoked),
                _ => {}
            }
        }

        let mut enqueued = BTreeSet::new();
        let mut exits = vec![None; steps.len()];
        for (step, exit) in steps.iter().zip(&mut exits) {
            if let Action::Enqueue(value) = step.action {
                if !enqueued.insert(value) {
                    return None;
                }
                *exit = Some(dequeues.get(value).copied().unwrap_or(unanswered));
            }
        }
        Some(Self { exits, returns: BTreeSet::new(), turns: BTreeSet::new() })
    }
}

impl Lookahead<Value> for Queue {
    fn set_remaining(&mut self, step: usize, remains: bool) {
        let Some(Timing { returned: Some(returned), turn, .. }) = self.exits[step] else { return };
        set_member(&mut self.returns, returned, remains);
        if let Some((process, turn)) = turn {
            set_member(&mut self.turns, (process, turn, step), remains);
        }
    }

    fn allows(&self, step: usize, _: &Value) -> bool {
        let Some(Timing { invoked, turn, .. }) = self.exits[step] else { return true };
        let is_first_of_process =
            turn.is_none_or(|(process, turn)| self.turns.range((process, 0, 0)..(process, turn, 0)).next().is_none());
        is_first_of_process && self.returns.first().is_none_or(|&first| invoked < first)
    }

    fn cost(&self, state: &Value) -> usize {
        state.size() / ORDINARY_SIZE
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
        let Some(&(returned, get)) = self.gets.first().filter(|_| !matches!(self.actions[step], Action::Read(_)))
        else {
            return true;
        };
        let mut puts = self.puts.iter().take_while(|&&put| self.timings[put].invoked < returned);
        text(get).starts_with(state.as_text().unwrap_or_default())
            || puts.any(|&put| put != step && text(get).starts_with(text(put)))
    }

    fn cost(&self, state: &Value) -> usize {
        state.size() / ORDINARY_SIZE
    }
}

/// Size of a state up to which its step counts as ordinary.
const ORDINARY_SIZE: usize = 256;
