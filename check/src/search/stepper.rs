//! The inner loops of the search: computes the states of a piece, judges them, and generates their successors.
//!
//! This is compiled for each model, so everything that does not need the model's type is elsewhere.

use super::frontier::{Child, Piece, States};
use super::round::{Round, Work, print, print_and_offer};
use super::visited::Origin;
use crate::liveness::Classes;
use crate::model::{Claims, Evidence, StateClaim, StepClaim, Unsteady};
use crate::paths::Question;
use proofmark_vocabulary::Describe;

/// A model with its claims, and its type erased.
pub(crate) trait AnyStepper: Sync {
    /// Returns an empty vector for the model's states.
    fn empty_states(&self) -> Box<dyn States>;

    /// Replaces `states` with those of a piece, and judges them.
    fn judge_states(&self, piece: Piece, states: &mut dyn States, round: &Round<'_>, work: &mut Work);

    /// Generates and judges the steps from some states. The first has the number `first`.
    fn expand_states(&self, first: u64, states: &dyn States, round: &Round<'_>, work: &mut Work);

    /// Returns [`Claims::witnessed`].
    fn witnessed(&self) -> Vec<Vec<(&'static str, u64)>>;
}

/// A model with its claims.
pub(crate) struct Stepper<'a, D: Describe> {
    pub(crate) model: &'a D,
    pub(crate) claims: &'a Claims<D>,
    /// The predicates and classes of actions that the graph of steps records, if it is kept.
    pub(crate) classes: Option<&'a Classes<'a, D>>,
}

/// The claims of steps that have no finding yet.
struct Open<'a, D: Describe> {
    of_steps: Vec<(usize, StepClaim<'a, D>)>,
    of_deadlock: Option<usize>,
    /// Whether an action is needed after it was taken.
    keeps_actions: bool,
}

impl<D: Describe> AnyStepper for Stepper<'_, D> {
    fn empty_states(&self) -> Box<dyn States> {
        Box::new(Vec::<D::State>::new())
    }

    fn judge_states(&self, mut piece: Piece, states: &mut dyn States, round: &Round<'_>, work: &mut Work) {
        let states = states.typed_mut::<D::State>();
        states.clear();
        let restored = self.restore(&mut piece, round);
        let unfolded =
            restored.and_then(|()| self.unfold(piece.parents.typed_mut(), &piece.children, states, round, work));
        work.report.unsteady = unfolded.err();
        if let Some(unsteady) = &mut work.report.unsteady {
            // A parent that was computed in another order of actions is another state, so its children prove nothing.
            unsteady.may_be_order |= !piece.dropped.is_empty();
        }
        work.report.stopped |= work.report.unsteady.is_some();
        let of_states = self.claims.of_states(round.findings);
        for (state, number) in states.iter().zip(piece.first..) {
            work.number = number;
            for &StateClaim { claim, predicate, deciding } in &of_states {
                work.question = Question::Claim(claim);
                if predicate(self.model, state) == deciding {
                    work.report.of_states.offer(claim, || Evidence::State(number, None));
                }
            }
            if let Some(classes) = self.classes {
                let marks = classes.marks(self.model, state, |claim| work.question = Question::Claim(claim));
                work.recording.marks.push(marks);
            }
        }
    }

    fn expand_states(&self, first: u64, states: &dyn States, round: &Round<'_>, work: &mut Work) {
        let open = Open {
            of_steps: self.claims.of_steps().filter(|&(claim, _)| round.findings.get(claim).is_none()).collect(),
            of_deadlock: self.claims.of_deadlock(round.findings),
            keeps_actions: !self.model.action_kinds().is_empty() || self.claims.judges_actions(),
        };
        let mut actions = Vec::new();
        for (at, state) in states.typed::<D::State>().iter().enumerate() {
            work.report.stopped |= round.stop.now();
            if work.report.stopped || at % MANY_STATES == MANY_STATES - 1 && work.must_stop(&round.stop) {
                break;
            }
            work.number = first + at as u64;
            work.question = Question::Actions;
            round.order.list(self.model, state, &mut actions);
            self.expand_state(at as u32, state, &mut actions, &open, round, work);
        }
    }

    fn witnessed(&self) -> Vec<Vec<(&'static str, u64)>> {
        self.claims.witnessed()
    }
}

impl<D: Describe> Stepper<'_, D> {
    /// Computes the parents that a piece has dropped, and puts them in their places.
    fn restore(&self, piece: &mut Piece, round: &Round<'_>) -> Result<(), Unsteady> {
        let Some(origins) = round.origins.filter(|_| !piece.dropped.is_empty()) else { return Ok(()) };
        let numbers: Vec<_> = piece.dropped.iter().map(|dropped| dropped.number).collect();
        for (state, dropped) in origins.states(self.model, &numbers)?.into_iter().zip(&piece.dropped) {
            piece.parents.typed_mut().insert(dropped.place as usize, state);
        }
        Ok(())
    }

    /// Computes the states of a piece again, in order, unless the round is stopped.
    ///
    /// # Errors
    /// If the model leads to another state than before.
    fn unfold(
        &self,
        parents: &mut Vec<D::State>,
        mut children: &[Child],
        states: &mut Vec<D::State>,
        round: &Round<'_>,
        work: &mut Work,
    ) -> Result<(), Unsteady> {
        let mut actions = Vec::new();
        // Returns whether to stop.
        let mut keep = |state, work: &mut Work| {
            states.push(state);
            work.number += 1;
            states.len().is_multiple_of(MANY_STATES) && work.must_stop(&round.stop)
        };
        for (place, parent) in parents.drain(..).enumerate() {
            if let Some(child) = children.first().filter(|child| child.is_initial()) {
                // A search on disk asks the model for its initial states again.
                if print(self.model, round, &parent).short() != child.print {
                    return Err(Unsteady::new("an initial state is missing"));
                }
                children = &children[1..];
                if keep(parent, work) {
                    return Ok(());
                }
                continue;
            }
            round.order.list(self.model, &parent, &mut actions);
            for (index, action) in actions.drain(..).enumerate() {
                let [child, others @ ..] = children else { break };
                if child.parent as usize != place || child.action as usize != index {
                    continue;
                }
                children = others;
                let reached = self.model.next_state(&parent, action.clone());
                let found = reached.as_ref().map(|state| print(self.model, round, state).short());
                let Some(state) = reached.filter(|_| found == Some(child.print)) else {
                    return Err(self.ask_again(round, &parent, child.print, Some((action, found))));
                };
                if !work.report.tally.led.is_empty()
                    && let Some(led) = work.report.tally.led.get_mut(self.model.action_kind(&action))
                {
                    *led += 1;
                }
                if keep(state, work) {
                    return Ok(());
                }
            }
            if let Some(child) = children.first().filter(|child| child.parent as usize == place) {
                return Err(self.ask_again(round, &parent, child.print, None));
            }
        }
        Ok(())
    }

    /// Repeats a question to distinguish a model that only lists its actions in varying order, which can be searched,
    /// from a nondeterministic one.
    ///
    /// No action led from `parent` to the `expected` fingerprint where it should have. `led` is the action that was
    /// there instead, with the fingerprint of the state that it led to.
    #[cold]
    fn ask_again(
        &self,
        round: &Round<'_>,
        parent: &D::State,
        expected: u32,
        led: Option<(D::Action, Option<u32>)>,
    ) -> Unsteady {
        let difference = match led {
            None => "an action is missing",
            Some((_, None)) => "an action is no longer enabled",
            Some((_, Some(_))) => "an action leads to another state",
        };
        let reach: &dyn Fn(D::Action) -> Option<u32> =
            &|action| self.model.next_state(parent, action).map(|state| print(self.model, round, &state).short());
        let is_constant = led.is_none_or(|(action, found)| reach(action) == found);
        let mut actions = Vec::new();
        round.order.list(self.model, parent, &mut actions);
        let is_reordered = actions.into_iter().any(|action| reach(action) == Some(expected));
        Unsteady { difference: difference.to_owned(), may_be_order: is_constant && is_reordered }
    }

    /// Takes the actions of the state with the index `parent` in its piece.
    fn expand_state(
        &self,
        parent: u32,
        state: &D::State,
        actions: &mut Vec<D::Action>,
        open: &Open<'_, D>,
        round: &Round<'_>,
        work: &mut Work,
    ) {
        let model = self.model;
        let classes = self.classes;
        let number = work.number;
        let mut is_final = true;
        let mut leaving = 0;
        let mut escapes = 0;
        for (index, action) in actions.drain(..).enumerate() {
            // A state may have more successors than there is time or memory for.
            if index % MANY_ACTIONS == MANY_ACTIONS - 1 && work.must_stop(&round.stop) {
                break;
            }
            work.question = Question::Action(index);
            let kept = open.keeps_actions.then(|| action.clone());
            // By reference: moving the state out of the option costs more than making it.
            let reached = model.next_state(state, action);
            let fair = kept.as_ref().filter(|_| classes.is_some_and(|classes| classes.asks_fairness));
            let Some(next) = &reached else {
                if let Some(action) = fair {
                    self.record_excuses(state, action, None, work);
                }
                continue;
            };
            is_final = false;
            let label = classes.map(|classes| kept.as_ref().map_or(0, |action| classes.label(action)));
            let is_within_boundary = model.within_boundary(next);
            if let Some(action) = fair {
                work.recording.push_fairness(&model.fairness(action), is_within_boundary);
                if is_within_boundary {
                    self.record_excuses(state, action, Some(next), work);
                }
            }
            if !is_within_boundary {
                work.report.tally.left_boundary += 1;
                leaving |= label.unwrap_or(0);
                escapes |= classes.zip(label).map_or(0, |(classes, label)| classes.escape(label));
                continue;
            }
            work.report.tally.generated += 1;
            if let Some(action) = kept {
                if let Some(taken) = work.report.tally.taken.get_mut(model.action_kind(&action)) {
                    *taken += 1;
                }
                for (claim, of_step) in &open.of_steps {
                    work.question = Question::Step { action: index, claim: *claim };
                    if let Err(explanation) = of_step.judge(model, state, &action, next) {
                        work.report.of_steps.offer(*claim, || Evidence::Step(number, index, explanation));
                    }
                }
                work.question = Question::Action(index);
            }
            let print = print_and_offer(model, round, next, Some(&mut work.selected));
            work.push(round, print, Origin { parent, action: index as u32 }, label);
        }
        if let Some(claim) = open.of_deadlock.filter(|_| is_final) {
            work.question = Question::End { claim };
            if !model.may_end(state) {
                work.report.of_steps.offer(claim, || Evidence::State(number, None));
            }
        }
        if classes.is_some() {
            work.recording.push_parent(leaving, escapes);
        }
    }

    /// Records the classes that an action excuses, before its step is recorded.
    #[inline(never)]
    fn record_excuses(&self, before: &D::State, action: &D::Action, after: Option<&D::State>, work: &mut Work) {
        let mut excused = Vec::new();
        self.model.excuses(before, action, after, &mut excused);
        for action in &excused {
            work.recording.push_excuse(&self.model.fairness(action), after.is_some());
        }
    }
}

/// Number of states between two readings of the clock and, if due, of the memory.
const MANY_STATES: usize = 16;

/// Likewise after this many actions of one state.
const MANY_ACTIONS: usize = 1024;
