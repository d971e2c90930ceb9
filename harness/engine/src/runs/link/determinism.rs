//! Tests that a model gives the same answers when it is asked again.
//!
//! The graph asks once for each state. It would freeze random actions, and thousands of steps would then repeat a few
//! values. A model that only varies the order of its actions is accepted, and its lists are sorted.

use super::roles::Roles;
use fastrand::Rng;
use proofmark_check::distinct::same;
use proofmark_check::internal::debug_line;
use proofmark_check::text::abridge;
use proofmark_check::{AnyAction, AnyModel, AnyState, panics};
use proofmark_vocabulary::Model;
use std::collections::BTreeSet;
use std::fmt::Debug;

/// The order in which a graph takes the initial states, and the actions of a state.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Order {
    /// The model's own. It is preferred, since it costs nothing and decides between equally simple explanations.
    Listed,
    /// By their text, so that a seed repeats although the model iterates a hash table.
    Sorted,
}

impl Order {
    /// Takes some short walks through a model, and returns the order that it needs.
    ///
    /// # Errors
    /// If the model is random.
    pub(super) fn of(model: &AnyModel, roles: &Roles) -> Result<Self, String> {
        let mut probe = Probe { model, roles, rng: Rng::with_seed(0), order: Self::Listed, items: 0 };
        // A walk may go further than the test. If the test meets the same panic, it reports it.
        panics::isolate(|| probe.take_walks()).unwrap_or(Ok(()))?;
        Ok(probe.order)
    }

    pub(super) fn apply<T: Debug>(self, items: &mut [T]) {
        if self == Self::Sorted {
            items.sort_by_cached_key(|item| debug_line(item));
        }
    }
}

/// Refuses a model whose actions are random in a sample of these states. Short walks do not reach them all.
pub(super) fn check_states(model: &AnyModel, states: &[&AnyState]) -> Result<(), String> {
    for state in states.iter().rev().step_by(states.len() / STATES + 1) {
        steady_actions(model, state)?;
    }
    Ok(())
}

struct Probe<'a> {
    model: &'a AnyModel,
    roles: &'a Roles,
    rng: Rng,
    order: Order,
    /// Number of initial states and actions that were compared.
    items: usize,
}

impl Probe<'_> {
    fn take_walks(&mut self) -> Result<(), String> {
        let mut initial = self.model.init_states();
        for _ in 0..WALKS {
            // A copy of a hash table keeps its order, so the twin of a state must be built separately.
            let twins = self.model.init_states();
            self.compare_order(&initial, &twins);
            if let Some(state) = self.rng.choice(&initial).filter(|state| self.model.within_boundary(state)) {
                let twin = twins.iter().find(|twin| same(*twin, state)).unwrap_or(state);
                self.walk(state.clone(), twin.clone())?;
            }
            if self.items > MAX_ITEMS {
                break;
            }
            initial = twins;
        }
        Ok(())
    }

    /// Takes the same steps from two equal states.
    fn walk(&mut self, mut state: AnyState, mut twin: AnyState) -> Result<(), String> {
        let Self { model, roles, .. } = *self;
        for _ in 0..WALK_STEPS {
            let mut listed = steady_actions(model, &state)?;
            self.compare_order(&listed, &actions(model, &twin));
            self.compare_order(&roles.forbidden_in(&state), &roles.forbidden_in(&twin));

            self.rng.shuffle(&mut listed);
            let Some((action, next)) = first_transition(model, &state, listed)? else { break };
            twin = model.next_state(&twin, action).filter(|twin| same(twin, &next)).unwrap_or_else(|| next.clone());
            state = next;
        }
        Ok(())
    }

    fn compare_order<T: PartialEq>(&mut self, one: &[T], other: &[T]) {
        self.items += one.len();
        if one != other {
            self.order = Order::Sorted;
        }
    }
}

/// Returns the actions of a state, unless a second call lists others.
fn steady_actions(model: &AnyModel, state: &AnyState) -> Result<Vec<AnyAction>, String> {
    let first = actions(model, state);
    let second = actions(model, state);
    if first != second {
        let texts = |actions: &[AnyAction]| actions.iter().map(|action| debug_line(action)).collect::<BTreeSet<_>>();
        if let Some(action) = texts(&first).symmetric_difference(&texts(&second)).next() {
            let finding = format!("its actions are random, since only one of two calls of `actions` listed {action}");
            return Err(refusal(&finding, state));
        }
    }
    Ok(first)
}

/// Returns the first action that leads to a state within the boundary, unless a second call leads elsewhere.
fn first_transition(
    model: &AnyModel,
    state: &AnyState,
    actions: Vec<AnyAction>,
) -> Result<Option<(AnyAction, AnyState)>, String> {
    for action in actions {
        let next = model.next_state(state, action.clone());
        if !same(&next, &model.next_state(state, action.clone())) {
            let finding = format!("two calls of `next_state` gave unequal results for {}", debug_line(&action));
            return Err(refusal(&finding, state));
        }
        if let Some(next) = next.filter(|next| model.within_boundary(next)) {
            return Ok(Some((action, next)));
        }
    }
    Ok(None)
}

fn actions(model: &AnyModel, state: &AnyState) -> Vec<AnyAction> {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    actions
}

fn refusal(finding: &str, state: &AnyState) -> String {
    format!(
        "the model is not deterministic: {}\nThe state was {}\n\
         Use no random numbers, clocks or counters in a model. List an action for each value or outcome that matters; \
         the test chooses among them.",
        abridge(finding, MAX_CHARACTERS),
        abridge(&debug_line(state), MAX_CHARACTERS)
    )
}

const WALKS: usize = 24;
const WALK_STEPS: usize = 16;
/// Number of compared items after which no further walk starts.
const MAX_ITEMS: usize = 10_000;
/// Size of the sample of a graph's states.
const STATES: usize = 128;
const MAX_CHARACTERS: usize = 1_000;
