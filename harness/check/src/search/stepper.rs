//! The inner loops of the searches: they judge states, and generate their successors.
//!
//! This is compiled for each model, so everything that does not need the model's type is elsewhere. A user's
//! test compiles it without optimisation, so the loops over claims match slices instead of calling an iterator.

use super::frontier::{Child, Piece, States};
use super::held::{Known, Successor};
use super::round::{Round, Work, print, print_and_visit};
use super::stack::Stack;
use super::visited::Origin;
use crate::collections::compact;
use crate::identity::{Key, Table};
use crate::liveness::{ClassSet, Classes};
use crate::model::{Claims, Evidence, StateClaim, StepClaim, Stored, Unsteady};
use crate::paths::Question;
use crate::runtime::panics::tolerate;
use proofmark_vocabulary::Describe;
use std::mem::needs_drop;
use std::sync::atomic::Ordering::Relaxed;

/// A model with its claims, and its type erased.
pub(crate) trait AnyStepper: Sync {
    /// Returns an empty vector for the model's states.
    fn empty_states(&self) -> Box<dyn States>;

    /// Replaces `states` with those of a piece. Some are missing if the report says that the round was stopped.
    fn compute_states(&self, piece: Piece, states: &mut dyn States, round: &Round<'_>, work: &mut Work);

    /// Does the same, and judges them.
    fn judge_states(&self, piece: Piece, states: &mut dyn States, round: &Round<'_>, work: &mut Work);

    /// Generates and judges the steps from some states, of which the first has the number `first`. If the round keeps
    /// successors, they or their parents are added to `kept`. `states` is then reversed, and loses each expanded state.
    fn expand_states(
        &self,
        first: u64,
        states: &mut dyn States,
        kept: &mut dyn States,
        round: &Round<'_>,
        work: &mut Work,
    );

    /// Judges and expands up to `most` states from the top of a stack, and counts them in the report. Returns earlier
    /// if the last state of the path has evidence, or if the visited set may have no room for the next successors.
    fn descend(&self, stack: &mut Stack, most: u64, round: &Round<'_>, work: &mut Work);

    /// Returns [`Claims::witnessed`].
    fn witnessed(&self) -> Vec<Vec<(&'static str, u64)>>;
}

/// A model with its claims.
pub(crate) struct Stepper<'a, D: Describe> {
    pub(crate) model: &'a D,
    pub(crate) claims: &'a Claims<D>,
    /// The predicates and classes of actions that the state graph records, if it is kept.
    pub(crate) classes: Option<&'a Classes<'a, D>>,
}

/// The claims and the buffers with which some states are expanded.
struct Expansion<'a, D: Describe> {
    /// The claims of steps that have no finding yet.
    of_steps: Vec<(usize, StepClaim<'a, D>)>,
    /// The invariants that have no finding yet, if the round judges successors.
    of_successors: Vec<StateClaim<'a, D>>,
    of_deadlock: Option<usize>,
    /// Whether an action is needed after it was taken.
    needs_actions: bool,
    /// The classes with which the steps of the current state are recorded, if they are.
    classes: Option<&'a Classes<'a, D>>,
    /// The table that takes new successors without a copy, if there is one.
    sharing: Option<&'a Table>,
    /// The actions of the current state.
    actions: Vec<D::Action>,
    /// The successors that are kept, followed by those that are held.
    kept: &'a mut Vec<Stored<D::State>>,
}

impl<D: Describe> AnyStepper for Stepper<'_, D> {
    fn empty_states(&self) -> Box<dyn States> {
        Box::new(Vec::<Stored<D::State>>::new())
    }

    fn compute_states(&self, mut piece: Piece, states: &mut dyn States, round: &Round<'_>, work: &mut Work) {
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
    }

    fn judge_states(&self, piece: Piece, states: &mut dyn States, round: &Round<'_>, work: &mut Work) {
        let first = piece.first;
        self.compute_states(piece, states, round, work);
        let of_states = self.claims.of_states(round.findings);
        for (state, number) in states.typed::<D::State>().iter().zip(first..) {
            let state = state.get();
            work.number = number;
            self.judge_state(state, &of_states, round, work);
            if let Some(classes) = self.classes {
                let marks = self.marks(classes, state, work);
                work.recording.marks.push(marks);
            }
        }
    }

    fn expand_states(
        &self,
        first: u64,
        states: &mut dyn States,
        kept: &mut dyn States,
        round: &Round<'_>,
        work: &mut Work,
    ) {
        let mut expansion = self.expansion(kept.typed_mut(), round);
        let states = states.typed_mut::<D::State>();
        let most_whole = match round.known {
            Some(Known::Unchanging { most_whole, .. }) if needs_drop::<D::State>() => Some(most_whole),
            _ => None,
        };
        if most_whole.is_some() {
            states.reverse();
        }
        for at in 0..states.len() {
            work.report.stopped |= round.stop.now();
            if work.report.stopped || at % MANY_STATES == MANY_STATES - 1 && work.must_stop(&round.stop) {
                break;
            }
            work.number = first + at as u64;
            work.question = Question::Actions;
            let state = states[if most_whole.is_some() { states.len() - 1 } else { at }].get();
            let place = expansion.kept.len();
            round.order.list(self.model, state, &mut expansion.actions);
            self.expand_state(at as u32, state, &mut expansion, round, work);
            if let Some(most_whole) = most_whole {
                // What is not kept is dropped now, while it is in the cache.
                let parent = states.pop();
                let family = expansion.kept.len() - place;
                let is_whole = family <= most_whole
                    || expansion.sharing.is_some() && count_own(&expansion.kept[place..]) <= most_whole;
                work.held.place_family(family, place, is_whole);
                if !is_whole {
                    expansion.kept.truncate(place);
                    expansion.kept.extend(parent);
                }
            }
        }
    }

    fn descend(&self, stack: &mut Stack, most: u64, round: &Round<'_>, work: &mut Work) {
        let of_states = &self.claims.of_states(round.findings)[..];
        let path = stack.path.typed_mut::<D::State>();
        let mut expansion = self.expansion(stack.waiting.typed_mut(), round);

        let mut taken = 0;
        while taken < most {
            taken += 1;
            if round.stop.now() || taken % FEW_STATES == 0 && work.must_stop(&round.stop) {
                return;
            }
            let Some(state) = expansion.kept.pop() else { return };
            let ancestors = stack.marks.enter(expansion.kept.len());
            path.truncate(ancestors);
            path.push(state);
            let stored = &path.as_slice()[ancestors];
            let state = stored.get();
            self.judge_state(state, of_states, round, work);
            work.question = Question::Actions;
            round.order.list(self.model, state, &mut expansion.actions);
            if !work.report.of_states.is_empty() || !work.held.may_insert(expansion.actions.len()) {
                // It waits again. The path keeps it until the next call, and so leads to any evidence.
                expansion.kept.push(stored.clone());
                stack.marks.pop();
                return;
            }

            if let Some(sampler) = &mut work.sampler {
                sampler.set_depth(ancestors + 1);
            }
            let mut marks = 0;
            if let Some(classes) = self.classes {
                marks = self.marks(classes, state, work);
                expansion.classes = if classes.needs_steps(marks) { self.classes } else { None };
            }
            let is_final = self.expand_state(0, state, &mut expansion, round, work);
            if self.classes.is_some() {
                let id = work.record_expanded(marks, &mut stack.ids);
                if let Some(goals) = round.goals {
                    stack.pending_goals.truncate(ancestors);
                    goals.follow(&mut stack.pending_goals, id, marks, is_final, &mut work.report.of_steps);
                }
            }
            work.report.taken += 1;
            if !work.report.of_steps.is_empty() {
                return;
            }
        }
    }

    fn witnessed(&self) -> Vec<Vec<(&'static str, u64)>> {
        self.claims.witnessed()
    }
}

impl<D: Describe> Stepper<'_, D> {
    fn expansion<'a>(&'a self, kept: &'a mut Vec<Stored<D::State>>, round: &Round<'a>) -> Expansion<'a, D> {
        let of_steps = self.claims.of_steps().filter(|&(claim, _)| round.findings.get(claim).is_none());
        let of_steps = compact::to_vec(of_steps);
        let has_classes = self.classes.is_some_and(Classes::depend_on_actions);
        let mut of_successors = self.claims.of_states(round.findings);
        of_successors.retain(|of_state| round.invariants_hold.is_some() && !of_state.deciding);
        Expansion {
            needs_actions: has_classes || !of_steps.is_empty() || !self.model.action_kinds().is_empty(),
            of_steps,
            of_successors,
            of_deadlock: self.claims.of_deadlock(round.findings),
            classes: self.classes,
            sharing: match round.key {
                // With symmetry, the table has representatives, and the search expands the states themselves.
                Key::Exact(table) if table.shares_states && !round.symmetry => Some(table),
                _ => None,
            },
            actions: Vec::new(),
            kept,
        }
    }

    #[inline]
    fn judge_state(&self, state: &D::State, mut claims: &[StateClaim<'_, D>], round: &Round<'_>, work: &mut Work) {
        // The thread that has generated the state has cleared the flag before it passed the state on.
        let has_passed = matches!(round.invariants_hold, Some(hold) if hold.load(Relaxed));
        while let &[StateClaim { claim, predicate, deciding }, ref others @ ..] = claims {
            claims = others;
            if has_passed && !deciding {
                continue;
            }
            work.question = Question::Claim(claim);
            if predicate(self.model, state) == deciding {
                work.report.of_states.offer(claim, || Evidence::State(work.number, None));
            }
        }
    }

    /// Records the step by the action with this index if it leads to a state that violates an invariant. A panic is
    /// left to the state's own turn, which reports the steps to it. Returns whether the state has passed.
    #[inline(never)]
    fn judge_successor(&self, next: &D::State, claims: &[StateClaim<'_, D>], index: usize, work: &mut Work) -> bool {
        let mut holds = true;
        let returned = tolerate(|| {
            let mut claims = claims;
            while let [StateClaim { claim, predicate, .. }, others @ ..] = claims {
                claims = others;
                if !predicate(self.model, next) {
                    holds = false;
                    work.report.of_successors.offer(*claim, || Evidence::Step(work.number, index, None));
                }
            }
        });
        holds && returned.is_some()
    }

    /// Returns the predicates of the liveness properties that hold in a state.
    #[inline(never)]
    fn marks(&self, classes: &Classes<'_, D>, state: &D::State, work: &mut Work) -> u64 {
        classes.marks(self.model, state, |claim| work.question = Question::Claim(claim))
    }

    /// Computes the parents that a piece has dropped, and puts them in their places.
    fn restore(&self, piece: &mut Piece, round: &Round<'_>) -> Result<(), Unsteady> {
        let Some(origins) = round.origins.filter(|_| !piece.dropped.is_empty()) else { return Ok(()) };
        let numbers = piece.dropped_numbers();
        for (state, dropped) in origins.states(self.model, &numbers)?.into_iter().zip(&piece.dropped) {
            piece.parents.typed_mut().insert(dropped.place as usize, Stored::<D::State>::Own(state));
        }
        Ok(())
    }

    /// Puts the states of a piece into `states`, in order, unless the round is stopped. Those that were not kept whole
    /// are computed again.
    ///
    /// # Errors
    /// If the model leads to another state than before.
    fn unfold(
        &self,
        parents: &mut Vec<Stored<D::State>>,
        mut children: &[Child],
        states: &mut Vec<Stored<D::State>>,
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
            if let Some(child) = children.first().filter(|child| child.is_own_parent()) {
                // A search on disk asks the model for its initial states again.
                if child.is_initial() && print(self.model, round, parent.get()).short() != child.print {
                    return Err(Unsteady::new("an initial state is missing"));
                }
                if let Some(led) = work.report.tally.led.get_mut(child.kind()).filter(|_| !child.is_initial()) {
                    *led += 1;
                }
                children = &children[1..];
                if keep(parent, work) {
                    return Ok(());
                }
                continue;
            }
            let parent = parent.get();
            round.order.list(self.model, parent, &mut actions);
            for (index, action) in actions.drain(..).enumerate() {
                let [child, others @ ..] = children else { break };
                if child.parent as usize != place || child.action as usize != index {
                    continue;
                }
                children = others;
                let reached = self.model.next_state(parent, action.clone());
                let found = reached.as_ref().map(|state| print(self.model, round, state).short());
                let Some(state) = reached.filter(|_| found == Some(child.print)) else {
                    return Err(self.ask_again(round, parent, child.print, Some((action, found))));
                };
                if !work.report.tally.led.is_empty()
                    && let Some(led) = work.report.tally.led.get_mut(self.model.action_kind(&action))
                {
                    *led += 1;
                }
                if keep(Stored::Own(state), work) {
                    return Ok(());
                }
            }
            if let Some(child) = children.first().filter(|child| child.parent as usize == place) {
                return Err(self.ask_again(round, parent, child.print, None));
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
        let unsteady = Unsteady::new(difference).at(self.model, parent, led.as_ref().map(|(action, _)| action));
        let is_constant = led.is_none_or(|(action, found)| reach(action) == found);
        let mut actions = Vec::new();
        round.order.list(self.model, parent, &mut actions);
        let is_reordered = actions.into_iter().any(|action| reach(action) == Some(expected));
        Unsteady { may_be_order: is_constant && is_reordered, ..unsteady }
    }

    /// Takes the actions of the state with the index `parent` in its piece. Returns whether none is enabled.
    #[inline(never)]
    fn expand_state(
        &self,
        parent: u32,
        state: &D::State,
        expansion: &mut Expansion<'_, D>,
        round: &Round<'_>,
        work: &mut Work,
    ) -> bool {
        let Expansion { of_steps, of_successors, of_deadlock, needs_actions, classes, sharing, actions, kept } =
            expansion;
        let of_successors = of_successors.as_slice();
        let mut is_final = true;
        let mut leaving = 0;
        let mut escapes = 0;
        let interval = const { actions_between_polls::<D::State>() };
        for (index, action) in actions.drain(..).enumerate() {
            // A state may have more successors than there is time or memory for.
            if index % interval == interval - 1 && work.must_stop(&round.stop) {
                // One of the other actions may be enabled.
                is_final = false;
                break;
            }
            work.question = Question::Action(index);
            let copy = if *needs_actions { Some(action.clone()) } else { None };
            // By reference: moving the state out of the option costs more than making it.
            let reached = self.model.next_state(state, action);
            let Some(next) = &reached else {
                if let (Some(Classes { asks_fairness: true, .. }), Some(action)) = (*classes, &copy) {
                    self.record_excuses(state, action, None, work);
                }
                continue;
            };
            is_final = false;

            let is_within_boundary = self.model.within_boundary(next);
            let label = match (*classes, &copy) {
                (Some(classes), Some(action)) => {
                    let next = if is_within_boundary { Some(next) } else { None };
                    Some(self.classify(classes, state, action, next, work))
                }
                (Some(_), None) => Some(0),
                (None, _) => None,
            };
            if !is_within_boundary {
                work.report.tally.left_boundary += 1;
                if let (Some(classes), Some(label)) = (*classes, label) {
                    leaving |= label;
                    escapes |= classes.escape(label);
                }
                continue;
            }
            work.report.tally.generated += 1;
            let mut kind = 0;
            if let Some(action) = &copy {
                kind = self.model.action_kind(action);
                work.report.tally.count_taken(kind);
                if !of_steps.is_empty() {
                    self.judge_step(of_steps, (state, action, next), index, work);
                }
            }
            if let (Some(hold), [_, ..]) = (round.invariants_hold, of_successors)
                && !self.judge_successor(next, of_successors, index, work)
            {
                hold.store(false, Relaxed);
            }

            let origin = Origin { parent, action: index as u32 };
            let kind = kind as u32;
            if const { needs_drop::<D::State>() }
                && let Some(table) = *sharing
            {
                let Some(next) = reached else { unreachable!("the action is enabled") };
                let (print, next) = table.share(round.fingerprinter.print(&next), next);
                work.offer(round, print, next.get());
                if work.add(round, Successor { print, origin, kind }, label) {
                    kept.push(next);
                }
            } else {
                let print = print_and_visit(self.model, round, next, |print, state| work.offer(round, print, state));
                if work.add(round, Successor { print, origin, kind }, label)
                    && let Some(next) = reached
                {
                    kept.push(Stored::Own(next));
                }
            }
            if work.held.is_full() {
                drop_known(kept, round, work);
            }
        }

        if work.held.len() > 0 {
            drop_known(kept, round, work);
        }
        if is_final && let Some(claim) = *of_deadlock {
            work.question = Question::End { claim };
            if !self.model.may_end(state) {
                work.report.of_steps.offer(claim, || Evidence::State(work.number, None));
            }
        }
        if self.classes.is_some() {
            work.recording.push_parent(leaving, escapes);
        }
        is_final
    }

    /// Returns the classes of an enabled action, and records its fairness. `after` is `None` beyond the boundary.
    #[inline]
    fn classify(
        &self,
        classes: &Classes<'_, D>,
        before: &D::State,
        action: &D::Action,
        after: Option<&D::State>,
        work: &mut Work,
    ) -> ClassSet {
        if classes.asks_fairness {
            work.recording.push_fairness(&self.model.fairness(action), after.is_some());
            if after.is_some() {
                self.record_excuses(before, action, after, work);
            }
        }
        classes.label(action)
    }

    /// Judges the step by the action with this index.
    #[inline]
    fn judge_step(
        &self,
        claims: &[(usize, StepClaim<'_, D>)],
        (before, action, after): (&D::State, &D::Action, &D::State),
        index: usize,
        work: &mut Work,
    ) {
        for (claim, of_step) in claims {
            work.question = Question::Step { action: index, claim: *claim };
            if let Err(explanation) = of_step.judge(self.model, before, action, after) {
                work.report.of_steps.offer(*claim, || Evidence::Step(work.number, index, explanation));
            }
        }
        work.question = Question::Action(index);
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

/// Returns the number of actions of one state after which its expansion asks whether to stop. Asking reads the clock, so
/// it is rare for small states without a heap, which cannot fill the memory in between.
const fn actions_between_polls<S>() -> usize {
    if needs_drop::<S>() || size_of::<S>() > 1024 { 32 } else { 1024 }
}

/// Returns the number of states that take memory of their own, beside that of the table.
fn count_own<S>(states: &[Stored<S>]) -> usize {
    states.iter().filter(|state| matches!(state, Stored::Own(_))).count()
}

/// Drops those of the held successors that are known, while they are still in the cache. They are the last of `kept`.
#[inline(never)]
fn drop_known<S>(kept: &mut Vec<S>, round: &Round<'_>, work: &mut Work) {
    let first = kept.len() - work.held.len();
    let mut new = work.sift(round);
    let mut end = first;
    while new != 0 {
        let at = first + new.trailing_zeros() as usize;
        if at != end {
            kept.swap(end, at);
        }
        end += 1;
        new &= new - 1;
    }
    kept.truncate(end);
}

/// Number of states between two readings of the clock and, if due, of the memory.
const MANY_STATES: usize = 16;

/// The same in a depth-first search, which keeps all new successors.
const FEW_STATES: u64 = 8;
