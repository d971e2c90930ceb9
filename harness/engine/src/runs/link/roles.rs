//! The user's statements about the actions of the model.

use super::generator::Generator;
use proofmark_check::{AnyAction, AnyState};
use std::sync::Arc;

/// The user's statements about the actions. By default, an action is requested where it is enabled.
#[derive(Clone, Default)]
pub(crate) struct Roles {
    assigned: Vec<(Role, Predicate)>,
    /// The bits of the roles that are assigned. Each step asks for them several times.
    bits: u8,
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

impl Role {
    const fn bit(self) -> u8 {
        1 << self as u8
    }
}

impl Usage {
    /// The usage of an action that has no role.
    const PLAIN: Self = Self { is_requested: true, initiative: Initiative::Never, is_tried_if_ignored: false };

    pub(super) fn is_internal(self) -> bool {
        !matches!(self.initiative, Initiative::Never)
    }

    pub(super) fn is_excluded(self) -> bool {
        !self.is_requested && !self.is_internal()
    }
}

impl Roles {
    /// Gives a role to the actions that a predicate selects.
    pub(crate) fn assign(&mut self, role: Role, selects: Predicate) {
        self.assigned.push((role, selects));
        self.bits |= role.bit();
    }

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
        if self.bits == 0 {
            return Usage::PLAIN;
        }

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
        let mut actions = Vec::new();
        for list in &self.forbidden {
            actions.append(&mut list(state));
        }
        actions
    }

    pub(super) fn has(&self, role: Role) -> bool {
        self.bits & role.bit() != 0
    }

    pub(super) fn has_internal_steps(&self) -> bool {
        self.bits & INTERNAL_BITS != 0
    }

    /// Returns whether the requests alone decide the model's state.
    pub(super) fn is_deterministic(&self) -> bool {
        self.choices.is_empty() && !self.has_internal_steps()
    }
}

const INTERNAL_BITS: u8 = Role::Internal.bit() | Role::InternalOrRequested.bit() | Role::InternalOnDemand.bit();
