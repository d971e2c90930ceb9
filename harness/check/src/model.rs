//! A model as the checker sees it: without its type, with selected properties, and with its actions in an order.

mod actions;
mod any_action;
mod any_state;
pub mod behaviour;
mod erased;
mod fairness;
mod faults;
mod properties;
mod query;
mod state_list;
mod stored;

pub(crate) use actions::{Order, OrderedModel, Unsteady, repeat_step, successors};
pub use any_action::{ActionList, ActionRef, AnyAction, action_of, erase_action, erase_generated, origin_of};
pub use any_state::{AnyState, state_of};
pub(crate) use any_state::{ErasedState, are_alike, innermost};
pub use erased::{AnyModel, list_actions, successor, with_query};
pub(crate) use fairness::{Class, Excuse, Obligations, StepClasses};
pub(crate) use properties::{Claims, Evidence, Findings, StateClaim, StepClaim};
pub use properties::{DEADLOCK, twin, two_of_one_name};
pub use query::{FoundPaths, Query, Sought};
pub(crate) use state_list::{SharedStates, StateList};
pub(crate) use stored::Stored;
