//! The states of the model in which the code may be after a crash.

use super::candidates::MAX_CANDIDATES;
use super::code::Pending;
use super::graph::{RunGraph, StateId, Status};
use super::roles::Predicate;
use crate::runs::error::Result;
use proofmark_check::AnyAction;
use proofmark_check::internal::action_of;
use proofmark_vocabulary::Checkable;
use std::any::Any;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The user's statements about the recovery of the code.
pub struct Recovery {
    pub(super) reopen: Box<Reopen>,
    /// The actions with which the model restarts. Without any, a restart keeps the state.
    restarts: Vec<Predicate>,
    /// The actions that make all earlier ones durable. Without any, each action does.
    durable: Vec<Predicate>,
    /// Whether the code gets further requests after it has returned an error of the disk.
    pub continues_after_errors: bool,
    /// Whether the success of an action that retries or undoes a failed one ends the doubt about that one.
    pub settles_errors: bool,
    /// Whether its values are then compared, where the model says what they may be.
    pub(super) compares_after_errors: bool,
}

type Reopen = dyn Fn() -> Pending<'static, Box<dyn Any>> + Send + Sync;

pub(super) type StateSet = BTreeSet<StateId>;

/// The states that a recovery may reach. It is `None` if the model does not say, since it cannot restart in one of the
/// states before the crash, or internal steps leave its boundary.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Window(pub(super) Option<StateSet>);

impl Recovery {
    /// Takes the function that opens the code on its files.
    pub fn new<C: 'static>(reopen: impl AsyncFn() -> Result<C> + Send + Sync + 'static) -> Self {
        let reopen = Arc::new(reopen);
        let reopen: Box<Reopen> = Box::new(move || {
            let reopen = Arc::clone(&reopen);
            Box::pin(async move { Ok(Box::new(reopen().await?) as Box<dyn Any>) })
        });
        Self {
            reopen,
            restarts: Vec::new(),
            durable: Vec::new(),
            continues_after_errors: true,
            settles_errors: true,
            compares_after_errors: true,
        }
    }

    /// Selects actions with which the model restarts.
    pub fn add_restarts<M: Checkable>(&mut self, actions: impl Fn(&M::Action) -> bool + Send + Sync + 'static) {
        self.restarts.push(Arc::new(move |action| actions(action_of::<M>(action))));
    }

    /// Selects actions that make all earlier ones durable.
    pub fn add_durable<M: Checkable>(&mut self, actions: impl Fn(&M::Action) -> bool + Send + Sync + 'static) {
        self.durable.push(Arc::new(move |action| actions(action_of::<M>(action))));
    }

    /// Returns whether the user has named durable actions or restarts.
    pub fn is_customised(&self) -> bool {
        !self.restarts.is_empty() || !self.durable.is_empty()
    }

    pub(super) fn has_restarts(&self) -> bool {
        !self.restarts.is_empty()
    }

    /// Returns whether the code's values after an error must fit the state with or without the failed action. Code that
    /// has state which is not durable may also lose that in an error.
    pub(super) fn limits_values_after_errors(&self) -> bool {
        self.compares_after_errors && self.continues_after_errors && !self.is_customised()
    }

    pub(super) fn is_restart(&self, action: &AnyAction) -> bool {
        self.restarts.iter().any(|selects| selects(action))
    }

    /// Returns whether an action that has returned rules out the recovery of earlier states.
    ///
    /// By default, it must have changed something that survives a restart. Otherwise the code has no reason to sync,
    /// although a killed process or a failed action may have left unsynced changes.
    pub(super) fn is_durable(&self, action: &AnyAction, is_change: bool) -> bool {
        if self.durable.is_empty() { is_change } else { self.durable.iter().any(|selects| selects(action)) }
    }

    /// Returns the states that internal steps and then a restart lead to.
    pub(super) fn window(&self, graph: &mut RunGraph<'_>, states: impl IntoIterator<Item = StateId>) -> Window {
        let Some(states) = after_internal_steps(graph, states) else { return Window(None) };
        if self.restarts.is_empty() {
            return Window(Some(states));
        }

        let mut recovered = StateSet::new();
        for state in states {
            graph.expand(state);
            let enabled = graph.edges_of(state).iter().filter(|edge| edge.status == Status::Enabled);
            let mut restarts = enabled.filter(|edge| self.is_restart(graph.action(edge.action))).peekable();
            if restarts.peek().is_none() {
                return Window(None);
            }
            recovered.extend(restarts.map(|edge| edge.to));
        }
        Window(Some(recovered))
    }
}

impl Window {
    pub(super) fn union(&self, other: &Self) -> Self {
        Self(self.0.as_ref().zip(other.0.as_ref()).map(|(one, other)| one | other))
    }

    /// Returns the number of states.
    pub(super) fn size(&self) -> usize {
        self.0.as_ref().map_or(usize::MAX, StateSet::len)
    }
}

/// Returns the states that any number of internal steps lead to, or `None` if they are not all known.
pub(super) fn after_internal_steps(
    graph: &mut RunGraph<'_>,
    states: impl IntoIterator<Item = StateId>,
) -> Option<StateSet> {
    let mut reached: StateSet = states.into_iter().collect();
    if !graph.roles.has_internal_steps() {
        return Some(reached);
    }

    let mut pending: Vec<_> = reached.iter().copied().collect();
    while let Some(state) = pending.pop() {
        if !graph.is_inside(state) || reached.len() > MAX_CANDIDATES {
            return None;
        }
        graph.expand(state);
        for edge in graph.edges_of(state) {
            if graph.usage(edge.action).is_internal() && reached.insert(edge.to) {
                pending.push(edge.to);
            }
        }
    }
    Some(reached)
}
