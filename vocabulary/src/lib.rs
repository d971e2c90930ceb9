//! Traits and types with which a model states more than Stateright's allow.
//!
//! Stateright gives a model its states, its actions and three kinds of property. This crate adds what a
//! published specification also says: properties of steps and of whole behaviours ([`Temporal`]), fairness
//! ([`Fairness`]), refinement of another model ([`Refinement`]), what a model says of itself to people
//! ([`Describe`]), and its constants, bounds and mutants ([`Catalogued`]).
//!
//! A plain Stateright model needs none of it: [`Plain`] makes it checkable as it is, and [`Adapted`] adds fairness
//! and symmetry to it.

#![forbid(unsafe_code)]

mod adapted;
mod bits;
mod catalogue;
mod constants;
mod describe;
mod described;
mod fairness;
mod link;
pub mod picture;
mod property;
mod refinement;
mod scene;
mod value;

pub use adapted::Adapted;
pub use bits::BitSet;
pub use catalogue::{Bound, BoundRow, Catalogued, Counts, Mutant, Profile, PropertySet};
pub use constants::{Constant, ConstantError, Constants, Domain};
pub use describe::{Checkable, Describe, Plain};
pub use described::refuse_described;
pub use fairness::{ActionFairness, ClassIds};
pub use link::Link;
pub use picture::Picture;
pub use property::{
    ActionPredicate, Fairness, Formula, RunPredicate, StatePredicate, StepPredicate, Strength, Temporal,
};
pub use refinement::{ActionOf, AnyRefinement, Divergence, Refinement, StateOf, follow};
pub use scene::{Clause, Fault, Message, Scene};
pub use value::{Change, Value};

/// The traits of Stateright that a model implements, so that a model needs one import.
pub use stateright::{Expectation, Model, Property};
