//! A depth-first search for a behaviour that has the events of a trace, in a window of the latest events.
//!
//! Each event has a layer: the states that the model may be in before it. The search keeps to the first explanation of
//! each event, and leaves the others open. Only if an event has no explanation does it take hidden steps, or go back to
//! an earlier layer. It never visits a state twice in one layer.

use super::nearest::Nearest;
use super::observation::{Hidden, Observation, Valued};
use super::symmetry::{self, DeadStates};
use super::tally::Tally;
use proofmark_check::distinct::Distinct;
use proofmark_check::{AnyAction, AnyModel, AnyState};
use proofmark_vocabulary::Model;
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

/// Number of events that the search can go back.
const WINDOW: usize = 1_000;
/// Number of tasks after which an event without an explanation makes the search go back, although later layers are
/// still open. Hidden steps may never end.
const PATIENCE: usize = 256;
/// Number of tasks for one event after which the search first uses symmetry. It does so again at each power of four.
const FIRST_SYMMETRY: usize = 4_096;
/// Ratio of the states that a search by symmetry may visit to the tasks that have failed before it.
const SYMMETRY_RATIO: usize = 16;

/// The search for one trace.
pub(crate) struct Search<'a> {
    model: &'a AnyModel,
    hidden: &'a Hidden,
    thoroughness: Thoroughness,
    /// Number of states that may be visited for the events of one window.
    limit: usize,
    /// Number of states that may still be visited.
    left: usize,
    /// Number of tasks since the latest event was read.
    effort: usize,
    /// Whether a layer had open tasks when it left the window.
    has_dropped_tasks: bool,
    /// The layers of the events in the window, and one for the states after the last of them.
    layers: VecDeque<Layer>,
    events: VecDeque<Box<dyn Observation>>,
    nearest: Nearest,
    /// The steps before the window, for each state of the first layer to which an event has led.
    earlier_steps: Tallies,
}

/// The steps that lead to states of a layer, by the index of the state.
type Tallies = BTreeMap<usize, Rc<Tally>>;

/// The open tasks of a layer that are done before it leaves the window. The others are forgotten.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Thoroughness {
    Nothing,
    /// All but hidden steps, which may never end.
    Events,
    Everything,
}

/// The reason why a search stopped at an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stop {
    /// No behaviour of the model has the events up to this one.
    NoBehaviour,
    /// No behaviour continues the explanations that were chosen for the events before the window.
    WindowExhausted,
    /// The search reached its limit of states.
    Limit,
}

/// An event with the steps that explain it.
pub(crate) struct Explained<'a> {
    pub(crate) event: &'a dyn Observation,
    /// The hidden steps before the event.
    pub(crate) assumed: Vec<&'a AnyAction>,
    /// The action of the event. A stuttering step has none.
    pub(crate) action: Option<&'a AnyAction>,
    pub(crate) after: &'a AnyState,
    /// Index of the state before these steps, in the event's layer.
    start: usize,
}

/// The states that are possible before an event.
struct Layer {
    states: Distinct<AnyState>,
    origins: Vec<Origin>,
    /// The tasks that are still to do. Those with fewer hidden steps come first.
    open: VecDeque<(usize, Task)>,
    dead: DeadStates,
}

/// The step that first led to a state.
enum Origin {
    Initial,
    /// The previous event, from a state of its layer. A stuttering step has no action.
    Event(usize, Option<AnyAction>),
    /// A hidden step from a state of the same layer.
    Hidden(usize, AnyAction),
}

/// The steps to try from a state.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Task {
    /// The steps that the event may be, up to the first that leads to a new state.
    Event,
    /// All steps that the event may be. A model may list its actions in another order each time.
    AllEvents,
    HiddenSteps,
}

impl<'a> Search<'a> {
    pub(super) fn new(model: &'a AnyModel, hidden: &'a Hidden, limit: usize, thoroughness: Thoroughness) -> Self {
        let mut first = Layer::new();
        for state in model.init_states() {
            let added = first.add(model, state, Origin::Initial);
            first.open.extend(added);
        }
        Self {
            model,
            hidden,
            thoroughness,
            limit,
            left: limit,
            effort: 0,
            has_dropped_tasks: false,
            layers: VecDeque::from([first]),
            events: VecDeque::new(),
            nearest: Nearest::default(),
            earlier_steps: Tallies::new(),
        }
    }

    /// Finds a behaviour that has the earlier events and this one. No event may follow one that has none.
    pub(super) fn advance(&mut self, event: Box<dyn Observation>) -> Result<(), Stop> {
        self.add_layer(event);
        if self.events.len() > WINDOW {
            self.drop_oldest_layer()?;
        }
        let last = self.events.len();
        let mut entered = None;
        while self.layers[last].origins.is_empty() {
            let Some(at) = entered.filter(|at| self.is_open(*at)).or_else(|| self.layer_to_resume()) else {
                return Err(if self.has_dropped_tasks { Stop::WindowExhausted } else { Stop::NoBehaviour });
            };
            entered = self.do_next_task(at)?.then_some(at + 1);
        }
        Ok(())
    }

    /// Returns a behaviour with the explained events of the window.
    pub(crate) fn behaviour(&self) -> Vec<Explained<'_>> {
        let explained = self.layers.iter().rposition(|layer| !layer.origins.is_empty()).unwrap_or(0);
        let (mut steps, mut index) = (Vec::new(), 0);
        for at in (0..explained).rev() {
            let (before, after) = (&self.layers[at], &self.layers[at + 1]);
            let Origin::Event(from, action) = &after.origins[index] else { break };
            let after = &after.states.all()[index];
            let mut assumed = Vec::new();
            index = *from;
            while let Origin::Hidden(from, action) = &before.origins[index] {
                assumed.push(action);
                index = *from;
            }
            assumed.reverse();
            steps.push(Explained { event: &*self.events[at], assumed, action: action.as_ref(), after, start: index });
        }
        steps.reverse();
        steps
    }

    /// Ends the search at an event, without looking for an explanation.
    pub(super) fn give_up_at(&mut self, event: Box<dyn Observation>) -> Stop {
        self.add_layer(event);
        Stop::Limit
    }

    pub(crate) const fn model(&self) -> &AnyModel {
        self.model
    }

    pub(crate) fn latest_event(&self) -> Option<&dyn Observation> {
        self.events.back().map(|event| &**event)
    }

    /// Returns the steps that came nearest to explaining the latest event.
    pub(crate) const fn nearest(&self) -> &Nearest {
        &self.nearest
    }

    /// Returns whether a layer had open tasks when it left the window.
    pub(super) const fn has_dropped_tasks(&self) -> bool {
        self.has_dropped_tasks
    }

    /// Counts the steps of [`Self::behaviour`], and those that lead to it from an initial state.
    pub(super) fn tally(&self) -> Tally {
        let behaviour = self.behaviour();
        let earlier = behaviour.first().and_then(|first| self.earlier_steps.get(&first.start));
        let mut tally = earlier.map_or_else(Tally::default, |earlier| Tally::clone(earlier));
        for explained in behaviour {
            for action in explained.assumed {
                tally.assume(self.model, action);
            }
            if let Some(action) = explained.action {
                tally.witness(self.model, action);
            }
        }
        tally
    }

    fn add_layer(&mut self, event: Box<dyn Observation>) {
        (self.effort, self.nearest) = (0, Nearest::default());
        self.left = self.limit.min(self.left.saturating_add(self.limit.div_ceil(WINDOW)));
        self.events.push_back(event);
        self.layers.push_back(Layer::new());
    }

    fn is_open(&self, at: usize) -> bool {
        !self.layers[at].open.is_empty()
    }

    fn drop_oldest_layer(&mut self) -> Result<(), Stop> {
        while self.thoroughness != Thoroughness::Nothing
            && let Some((_, task)) = self.layers[0].open.front()
        {
            if *task == Task::HiddenSteps && self.thoroughness == Thoroughness::Events {
                self.layers[0].open.pop_front();
                self.has_dropped_tasks = true;
            } else {
                self.do_next_task(0)?;
            }
        }
        self.has_dropped_tasks |= self.is_open(0);
        self.count_oldest_layer();
        self.layers.pop_front();
        self.events.pop_front();
        Ok(())
    }

    /// Moves `earlier_steps` to the second layer. A later event may still choose any of its states.
    fn count_oldest_layer(&mut self) {
        let mut known = std::mem::take(&mut self.earlier_steps);
        for (index, origin) in self.layers[1].origins.iter().enumerate() {
            let Origin::Event(from, action) = origin else { continue };

            let mut start = *from;
            let mut assumed = Vec::new();
            while !known.contains_key(&start)
                && let Origin::Hidden(earlier, action) = &self.layers[0].origins[start]
            {
                assumed.push(action);
                start = *earlier;
            }
            let mut tally = known.get(&start).cloned().unwrap_or_default();
            for action in assumed {
                Rc::make_mut(&mut tally).assume(self.model, action);
            }
            known.insert(*from, Rc::clone(&tally));

            if let Some(action) = action {
                Rc::make_mut(&mut tally).witness(self.model, action);
            }
            self.earlier_steps.insert(index, tally);
        }
    }

    /// Chooses an open layer. At first that is the latest one. Later the `n`th from the end gets about `1 / n²` of the
    /// tasks, so that no layer starves the earlier ones.
    fn layer_to_resume(&self) -> Option<usize> {
        let turn = self.effort.saturating_sub(PATIENCE) as u32;
        // Reversed bits spread the turns evenly over all numbers.
        let rank = u32::MAX / (!turn.reverse_bits()).max(1);
        (0..self.events.len()).rev().filter(|at| self.is_open(*at)).take(rank as usize).last()
    }

    /// Does the first open task of a layer. Returns whether that added a state to the next layer.
    fn do_next_task(&mut self, at: usize) -> Result<bool, Stop> {
        self.effort += 1;
        if self.effort >= FIRST_SYMMETRY && self.effort == 4_usize.pow(self.effort.ilog(4)) {
            self.close_dead_states();
        }
        match self.layers[at].open.pop_front() {
            Some((from, Task::Event)) => {
                self.left = self.left.checked_sub(1).ok_or(Stop::Limit)?;
                if self.hidden.is_possible() {
                    self.layers[at].open.push_back((from, Task::HiddenSteps));
                }
                Ok(self.try_event(at, from, Task::Event))
            }
            Some((from, Task::AllEvents)) => Ok(self.try_event(at, from, Task::AllEvents)),
            Some((from, Task::HiddenSteps)) => {
                self.take_hidden_steps(at, from);
                Ok(false)
            }
            None => Ok(false),
        }
    }

    /// Adds states to which the layer's event can lead from one of its states. Returns whether any was new.
    fn try_event(&mut self, at: usize, from: usize, task: Task) -> bool {
        let (model, event) = (self.model, &self.events[at]);
        let before = Valued::new(model, self.layers[at].states.all()[from].clone());
        let mut nearest = (at + 1 == self.events.len()).then_some(&mut self.nearest);
        let steps = event.candidates(model, before.state());
        let (count, next, mut added) = (steps.len(), &mut self.layers[at + 1], Vec::new());
        if let (Some(nearest), 0) = (&mut nearest, count)
            && let Err(why) = event.differences(&before, &before)
        {
            nearest.note_mismatch(model, None, &before, Err(why));
        }
        let mut untried = None;
        for (index, action) in steps.into_iter().enumerate() {
            let after = match &action {
                Some(action) => model.next_state(before.state(), action.clone()),
                None => Some(before.state().clone()),
            };
            let Some(after) = after.map(|after| Valued::new(model, after)) else {
                if let (Some(nearest), Some(action), Some(_)) = (&mut nearest, &action, event.action()) {
                    nearest.note_disabled(model, before.state(), action);
                }
                continue;
            };
            match (event.differences(&before, &after), &mut nearest) {
                (Ok(differences), _) if differences.is_empty() => {
                    added.extend(next.add(model, after.into_state(), Origin::Event(from, action)));
                }
                (mismatch, Some(nearest)) => nearest.note_mismatch(model, action.as_ref(), &after, mismatch),
                (_, None) => {}
            }
            if task == Task::Event && !added.is_empty() {
                untried = (index + 1 < count).then_some((from, Task::AllEvents));
                break;
            }
        }
        for task in added.iter().rev() {
            next.open.push_front(*task);
        }
        if let Some(task) = untried {
            self.layers[at].open.push_front(task);
        }
        !added.is_empty()
    }

    fn take_hidden_steps(&mut self, at: usize, from: usize) {
        let (model, layer) = (self.model, &mut self.layers[at]);
        let state = layer.states.all()[from].clone();
        let mut actions = Vec::new();
        model.actions(&state, &mut actions);
        for action in actions.into_iter().filter(|action| self.hidden.contains(model, action)) {
            if let Some(next) = model.next_state(&state, action.clone()) {
                let added = layer.add(model, next, Origin::Hidden(from, action));
                layer.open.extend(added);
            }
        }
    }

    /// Removes the tasks of states from which, as the model's symmetry shows, the latest event cannot be reached.
    fn close_dead_states(&mut self) {
        // A small search would spend its limit before it came near the latest event.
        let skipped = self.events.len().saturating_sub(self.effort / SYMMETRY_RATIO);
        let layers = self.layers.iter().zip(&self.events).skip(skipped).map(|(layer, event)| {
            let open = layer.open.iter().map(|(index, _)| &layer.states.all()[*index]);
            (open, &**event)
        });
        let limit = self.limit.min(self.effort.saturating_mul(SYMMETRY_RATIO));
        let dead = symmetry::dead_states(self.model, self.hidden, layers, limit);
        for (layer, mut dead) in self.layers.iter_mut().skip(skipped).zip(dead) {
            layer.open.retain(|(index, _)| !dead.contains(self.model, &layer.states.all()[*index]));
            layer.dead = dead;
        }
    }
}

impl Layer {
    fn new() -> Self {
        Self { states: Distinct::of([]), origins: Vec::new(), open: VecDeque::new(), dead: DeadStates::none() }
    }

    /// Adds a state, and returns its first task. Returns `None` if the state is known or dead.
    fn add(&mut self, model: &AnyModel, state: AnyState, origin: Origin) -> Option<(usize, Task)> {
        let index = self.origins.len();
        if self.dead.contains(model, &state) || self.states.insert(state) as usize != index {
            return None;
        }
        self.origins.push(origin);
        Some((index, Task::Event))
    }
}
