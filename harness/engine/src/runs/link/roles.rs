//! The user's statements about the actions of the model.

use super::generator::Generator;
use proofmark_check::{AnyAction, AnyState};
use std::sync::Arc;

/// The user's statements about the actions. By default, an action is requested where it is enabled.
#[derive(Clone, Default)]
pub(crate) struct Roles {
    pub(crate) assigned: Vec<(Role, Predicate)>,
    pub(crate) choices: Vec<Choice>,
    pub(crate) forbidden: Vec<Listing>,
    pub(crate) generator: Option<Arc<dyn Generator>>,
    /// Whether the model is a state machine of proptest, which cannot list its actions.
    pub(crate) lacks_listed_actions: bool,
}

pub(crate) type Predicate = Arc<dyn Fn(&AnyAction) -> bool + Send + Sync>;
type Choice = Arc<dyn Fn(&AnyAction, &AnyAction) -> bool + Send + Sync>;
type Listing = Arc<dyn Fn(&AnyState) -> Vec<AnyAction> + Send + Sync>;

/// A role of an action. Each has a method of `Driver`, which describes it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    Excluded,
    Internal,
    InternalOrRequested,
    InternalOnDemand,
    TriedIfIgnored,
}

/// The combined effect of the roles of one action.
#[derive(Clone, Copy)]
pub(super) struct Usage {
    pub(super) is_requested: bool,
    pub(super) initiative: Initiative,
    pub(super) is_tried_if_ignored: bool,
}

/// The occasions on which the code takes an action by itself.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Initiative {
    Never,
    AnyTime,
    /// At any time, but at the latest when a request needs it.
    OnDemand,
}

impl Usage {
    pub(super) fn is_internal(self) -> bool {
        self.initiative != Initiative::Never
    }

    pub(super) fn is_excluded(self) -> bool {
        !self.is_requested && !self.is_internal()
    }
}

impl Roles {
    /// Refuses the statements that have no effect in this model.
    pub(super) fn validate(&self) -> Result<(), String> {
        if self.has_internal_steps() {
            self.require_listed_actions("an internal action")?;
        }
        if !self.choices.is_empty() {
            self.require_listed_actions("`may_choose`")?;
        }
        Ok(())
    }

    /// Refuses a feature that selects among the listed actions, if the model cannot list any.
    pub(super) fn require_listed_actions(&self, feature: &str) -> Result<(), String> {
        if self.lacks_listed_actions {
            return Err(format!(
                "{feature} needs a model that lists its actions, but `drive_state_machine!` only generates them\n\
                 Write a `Model` that lists such actions in `actions`, and use `drive!` with `generate`."
            ));
        }
        Ok(())
    }

    pub(super) fn usage(&self, action: &AnyAction) -> Usage {
        let has = |role| self.assigned.iter().any(|(assigned, selects)| *assigned == role && selects(action));
        let initiative = if has(Role::InternalOnDemand) {
            Initiative::OnDemand
        } else if has(Role::Internal) || has(Role::InternalOrRequested) {
            Initiative::AnyTime
        } else {
            Initiative::Never
        };
        Usage {
            is_requested: !has(Role::Excluded) && (initiative == Initiative::Never || has(Role::InternalOrRequested)),
            initiative,
            is_tried_if_ignored: has(Role::TriedIfIgnored),
        }
    }

    pub(super) fn may_choose(&self, requested: &AnyAction, other: &AnyAction) -> bool {
        self.choices.iter().any(|allows| allows(requested, other))
    }

    /// Returns the actions that are tried in a state, unless the model enables them.
    pub(super) fn forbidden_in(&self, state: &AnyState) -> Vec<AnyAction> {
        self.forbidden.iter().flat_map(|list| list(state)).collect()
    }

    pub(super) fn has(&self, role: Role) -> bool {
        self.assigned.iter().any(|(assigned, _)| *assigned == role)
    }

    pub(super) fn has_internal_steps(&self) -> bool {
        self.assigned.iter().any(|(role, _)| INTERNAL.contains(role))
    }

    /// Returns whether the requests alone decide the model's state.
    pub(super) fn is_deterministic(&self) -> bool {
        self.choices.is_empty() && !self.has_internal_steps()
    }
}

const INTERNAL: [Role; 3] = [Role::Internal, Role::InternalOrRequested, Role::InternalOnDemand];
