//! Tests the assumption of symmetry reduction: reachable states with the same representative behave alike.
//!
//! It compares only states that the reduction would merge. Swapping two actors instead would raise false alarms where
//! actors have different roles, and the representative itself need not be a state that makes sense.

use crate::collections::compact;
use crate::collections::distinct::{Distinct, equal};
use crate::control::Watch;
use crate::display::state_text::value_on_one_line;
use crate::display::text::plural;
use crate::identity::fingerprint;
use crate::model::{AnyModel, AnyState, Claims, Order, successors};
use crate::results::Asymmetry;
use crate::runtime::panics::isolate;
use fastrand::Rng;
use foldhash::fast::FixedState;
use proofmark_vocabulary::{Describe, Formula, Model};
use std::collections::{BTreeSet, HashSet};
use std::mem::swap;

/// Refuses symmetry reduction for a model without a symmetry, and for liveness properties.
pub(crate) fn refuse_unsound(model: &AnyModel, claims: &Claims<AnyModel>) -> Result<(), String> {
    if model.init_states().iter().any(|state| model.canonical(state).is_none()) {
        return Err("the model has no symmetry with these constants: leave out --symmetry or `Config::symmetry`, or \
                    declare one with `Adapted::symmetric`, `Actors::symmetric` or `Describe::canonical`"
            .into());
    }
    let liveness: Vec<_> = claims.list.iter().filter(|claim| claim.formula.needs_graph()).map(|c| c.name).collect();
    if liveness.is_empty() {
        return Ok(());
    }
    Err(format!(
        "symmetry is not sound for liveness properties ({}): leave out --symmetry or `Config::symmetry`, or choose a \
         bound without them",
        liveness.join(", ")
    ))
}

/// Looks for an asymmetry among the first states of a search without the reduction, and then along random walks. The
/// result is the same on every run.
pub(crate) fn find_asymmetry(model: &AnyModel, claims: &Claims<AnyModel>, watch: &dyn Watch) -> Option<Asymmetry> {
    let mut tester = Tester {
        model,
        claims,
        watch,
        states: Distinct::of([]),
        representatives: Distinct::of([]),
        nodes: Vec::new(),
        first_members: Vec::new(),
        compared: HashSet::default(),
        futures_compared: 0,
        steps_left: 0,
        future_steps_left: 0,
    };
    let initial = Order::Sorted.initial(model).into_iter().filter(|state| model.within_boundary(state));
    let initial: Vec<_> = initial.take(BREADTH_STATES).map(|state| tester.number(&state)).collect();
    tester.search_breadth_first().and_then(|()| tester.walk_from(&initial)).err()
}

/// The explored part of the model's graph. States are named by their numbers.
struct Tester<'a> {
    model: &'a AnyModel,
    claims: &'a Claims<AnyModel>,
    watch: &'a dyn Watch,
    states: Distinct<AnyState>,
    representatives: Distinct<AnyState>,
    /// One for each state.
    nodes: Vec<Node>,
    /// The first state of each class. A class has the states with one representative.
    first_members: Vec<u32>,
    compared: HashSet<[u32; 2], FixedState>,
    futures_compared: usize,
    /// Number of steps that the current phase may still compute.
    steps_left: usize,
    /// The same for its comparisons of futures, which must not use up the steps of the phase itself.
    future_steps_left: usize,
}

struct Node {
    class: u32,
    /// The truth of each claim of states, or `None` if one of them panics.
    truths: Option<Vec<bool>>,
    steps: Option<Steps>,
}

/// The steps from a state.
#[derive(Clone, Default)]
struct Steps {
    /// The targets within the boundary, in an order that does not depend on that of the actions.
    targets: Vec<u32>,
    traits: Traits,
}

/// Facts about the steps from a state that no symmetry can change.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Traits {
    panics: bool,
    leaves_boundary: bool,
    is_deadlock: bool,
    /// The claims that a step violates.
    violated: BTreeSet<&'static str>,
}

impl Tester<'_> {
    fn search_breadth_first(&mut self) -> Result<(), Asymmetry> {
        self.steps_left = PHASE_STEPS;
        self.future_steps_left = PHASE_STEPS;
        let mut state = 0;
        while (state as usize) < self.nodes.len().min(BREADTH_STATES) && !self.must_stop() {
            self.visit(state)?;
            state += 1;
        }
        Ok(())
    }

    /// Takes random steps. Once a walk has a twin, which is another state of its class, both step together.
    fn walk_from(&mut self, initial: &[u32]) -> Result<(), Asymmetry> {
        self.steps_left = PHASE_STEPS;
        self.future_steps_left = PHASE_STEPS;
        let mut rng = Rng::with_seed(0);
        for _ in 0..WALKS {
            let Some(mut state) = rng.choice(initial).copied() else { break };
            let mut twin = state;
            for _ in 0..WALK_STEPS {
                if self.must_stop() {
                    return Ok(());
                }
                self.visit(state)?;
                self.compare(twin, state)?;
                let targets = self.steps(state).targets;
                let Some(&next) = rng.choice(targets.iter().filter(|&&next| next != state).collect::<Vec<_>>()) else {
                    break;
                };
                let class = self.nodes[next as usize].class;
                let mut twins = self.steps(twin).targets;
                twins.retain(|&other| other != next && self.nodes[other as usize].class == class);
                state = next;
                twin = rng.choice(twins).unwrap_or(self.first_members[class as usize]);
            }
        }
        Ok(())
    }

    /// Compares a state with the first of its class, and the truths of its successors with those of theirs.
    fn visit(&mut self, state: u32) -> Result<(), Asymmetry> {
        self.compare(self.first_member(state), state)?;
        let targets = self.steps(state).targets;
        targets.into_iter().try_for_each(|target| self.compare_truths([self.first_member(target), target]))
    }

    fn compare(&mut self, one: u32, other: u32) -> Result<(), Asymmetry> {
        let pair = [one, other];
        if one == other || !self.compared.insert(pair) {
            return Ok(());
        }
        self.compare_truths(pair)?;
        let steps = pair.map(|state| self.steps(state));
        if let Some(difference) = steps[0].traits.difference(&steps[1].traits) {
            return Err(self.asymmetry(pair, difference));
        }
        let classes = |steps: &Steps| steps.targets.iter().map(|&to| self.nodes[to as usize].class).collect();
        let [of_one, of_other]: [HashSet<u32, FixedState>; 2] = steps.each_ref().map(classes);
        if of_one == of_other {
            return Ok(());
        }
        // An orbit may have several representatives, so other classes of successors prove nothing yet.
        swap(&mut self.steps_left, &mut self.future_steps_left);
        let compared = self.compare_futures(pair);
        swap(&mut self.steps_left, &mut self.future_steps_left);
        compared
    }

    fn compare_truths(&self, pair: [u32; 2]) -> Result<(), Asymmetry> {
        let difference = match pair.map(|state| &self.nodes[state as usize].truths) {
            [one, other] if one == other => return Ok(()),
            [Some(one), Some(other)] => {
                let claim = (0..one.len()).find(|&claim| one[claim] != other[claim]).unwrap_or_default();
                format!("`{}` is true in only one of them", self.claims.name(claim))
            }
            _ => "a property panics in only one of them".to_owned(),
        };
        Err(self.asymmetry(pair, difference))
    }

    /// Searches breadth first from both states. A symmetry maps each level of one search onto that of the other, so the
    /// levels must agree in all that does not depend on names. The first pairs get the deepest searches.
    fn compare_futures(&mut self, pair: [u32; 2]) -> Result<(), Asymmetry> {
        self.futures_compared += 1;
        let most_states = FUTURE_STATES / self.futures_compared;
        let mut seen = pair.map(|state| HashSet::<_, FixedState>::from_iter([state]));
        let mut levels = pair.map(|state| vec![state]);
        for distance in 1.. {
            for (level, seen) in levels.iter_mut().zip(&mut seen) {
                let targets: Vec<_> = level.iter().flat_map(|&state| self.steps(state).targets).collect();
                *level = targets.into_iter().filter(|&target| seen.insert(target)).collect();
            }
            let away = plural(distance, "step", "steps");
            let [one, other] = levels.each_ref().map(Vec::len);
            if one != other {
                let difference = format!("they reach {one} and {other} new states after {away}");
                return Err(self.asymmetry(pair, difference));
            }
            let is_last = one == 0 || seen[0].len() > most_states || self.must_stop();
            let [one, other] = levels.each_ref().map(|level| self.profile(level, !is_last));
            if one != other {
                return Err(
                    self.asymmetry(pair, format!("the states {away} away from them differ in their properties"))
                );
            }
            if is_last {
                break;
            }
        }
        Ok(())
    }

    /// Returns the truths of some states, and perhaps the traits of their steps, without their order.
    fn profile(&mut self, states: &[u32], has_traits: bool) -> Vec<(Option<Vec<bool>>, Option<Traits>)> {
        let of_state =
            |&state: &u32| (self.nodes[state as usize].truths.clone(), has_traits.then(|| self.steps(state).traits));
        let mut profile: Vec<_> = states.iter().map(of_state).collect();
        compact::sort_by(&mut profile, Ord::cmp);
        profile
    }

    /// Returns the number of a state within the boundary.
    fn number(&mut self, state: &AnyState) -> u32 {
        let number = self.states.insert(state.clone());
        if number as usize == self.nodes.len() {
            let representative = isolate(|| self.model.canonical(state)).ok().flatten();
            let class = self.representatives.insert(representative.unwrap_or_else(|| state.clone()));
            if class as usize == self.first_members.len() {
                self.first_members.push(number);
            }
            let truth = |formula: &Formula<AnyModel>| match formula {
                Formula::Always(holds) | Formula::Can(holds) => holds(self.model, state),
                _ => true,
            };
            let truths = isolate(|| self.claims.list.iter().map(|claim| truth(&claim.formula)).collect()).ok();
            self.nodes.push(Node { class, truths, steps: None });
        }
        number
    }

    /// Returns the steps of a state, and computes them the first time.
    fn steps(&mut self, number: u32) -> Steps {
        if let Some(steps) = &self.nodes[number as usize].steps {
            return steps.clone();
        }
        let state = self.states.all()[number as usize].clone();
        let (targets, traits) = isolate(|| self.take_steps(&state))
            .unwrap_or_else(|_| (Vec::new(), Traits { panics: true, ..Traits::default() }));
        self.steps_left = self.steps_left.saturating_sub(targets.len());
        let steps = Steps { targets: targets.iter().map(|target| self.number(target)).collect(), traits };
        self.nodes[number as usize].steps.insert(steps).clone()
    }

    fn take_steps(&self, state: &AnyState) -> (Vec<AnyState>, Traits) {
        let model = self.model;
        let mut targets = Vec::new();
        let mut traits = Traits::default();
        for (action, next) in successors(model, state) {
            if !model.within_boundary(&next) {
                traits.leaves_boundary = true;
                continue;
            }
            let violated =
                self.claims.of_steps().filter(|(_, claim)| claim.judge(model, state, &action, &next).is_err());
            traits.violated.extend(violated.map(|(claim, _)| self.claims.name(claim)));
            targets.push(next);
        }
        traits.is_deadlock =
            self.claims.deadlock && targets.is_empty() && !traits.leaves_boundary && !model.may_end(state);
        compact::sort_by_key(&mut targets, fingerprint);
        targets.dedup_by(|one, other| equal(one, other));
        (targets, traits)
    }

    fn first_member(&self, state: u32) -> u32 {
        self.first_members[self.nodes[state as usize].class as usize]
    }

    fn must_stop(&self) -> bool {
        self.steps_left == 0 || self.watch.interrupted()
    }

    fn asymmetry(&self, pair: [u32; 2], difference: String) -> Asymmetry {
        let states = pair.map(|state| value_on_one_line(&self.model.value(&self.states.all()[state as usize])));
        Asymmetry { states, difference }
    }
}

impl Traits {
    fn difference(&self, other: &Self) -> Option<String> {
        let flags = [
            (self.panics != other.panics, "the model panics in only one of them"),
            (self.leaves_boundary != other.leaves_boundary, "only one of them has a step out of the boundary"),
            (self.is_deadlock != other.is_deadlock, "only one of them is a deadlock"),
        ];
        let flag = flags.into_iter().find_map(|(differs, difference)| differs.then(|| difference.to_owned()));
        let claim = self.violated.symmetric_difference(&other.violated).next();
        flag.or_else(|| Some(format!("only one of them has a step that violates `{}`", claim?)))
    }
}

/// Number of states that the breadth-first phase compares.
const BREADTH_STATES: usize = 1_000;

/// Number of random walks, and of steps in each.
const WALKS: usize = 25;
const WALK_STEPS: usize = 40;

/// Number of steps of the model that each of the two phases may compute, and as many for futures.
const PHASE_STEPS: usize = 20_000;

/// Number of states in the future of the first pair whose successors have other classes. The nth pair gets an nth.
const FUTURE_STATES: usize = 500;
