//! The ways in which a search can end without a result.

use crate::model::Unsteady;
use crate::paths::ModelPanic;
use crate::results::Collision;

/// The reason why a search has no result.
#[derive(Debug)]
pub(crate) enum Failed {
    /// The options do not fit the model.
    Refused(String),
    /// The model did not give the same answer twice.
    Unsteady(Unsteady),
    /// Two unequal states have one fingerprint.
    Collided(Collision),
    /// A behaviour in the graph is not one of the model. Two states outside the sample may have one fingerprint.
    Misled(Unsteady),
    /// The model panicked.
    Panic(ModelPanic),
}

impl From<String> for Failed {
    fn from(refused: String) -> Self {
        Failed::Refused(refused)
    }
}

impl From<ModelPanic> for Failed {
    fn from(panic: ModelPanic) -> Self {
        Failed::Panic(panic)
    }
}

impl From<Unsteady> for Failed {
    fn from(unsteady: Unsteady) -> Self {
        Failed::Unsteady(unsteady)
    }
}
