//! Judges the pinned counterexample of a model, with and without its planted bug.

use super::{Recheck, Status};
use crate::replay::{Replay, departed};
use crate::store::Saved;
use crate::{Case, InputError, Registry};

/// The reason why a harmless trace cannot be a pin.
pub const NO_VIOLATION: &str = "this trace violates no safety property, so it would test nothing as a pin";

/// The result of a pin.
pub enum Pin {
    /// The verdict on its actions.
    Judged(Status),
    /// The reason why the pin no longer fails with its planted bug.
    Blind(String),
}

/// Judges a pin. `case` is the model that it names.
///
/// # Errors
/// If no behaviour can violate its property, or the model cannot be built without the planted bug.
pub fn judge(registry: &Registry, saved: &Saved, case: &Case) -> Result<Pin, InputError> {
    if saved.property.is_empty() {
        return Err(InputError::new(NO_VIOLATION));
    }
    if !case.subject.claims().iter().any(|claim| claim.name == saved.property && claim.kind != "can") {
        return Err(InputError::new(format!(
            "with this file's constants, {} no longer requires `{}` of each behaviour, so the file tests nothing; \
             remove it, or pin a new counterexample",
            saved.model, saved.property
        )));
    }

    let Recheck { exact, status } = Recheck::of(&*case.subject, saved);
    if saved.mutant.is_none() {
        return Ok(Pin::Judged(status));
    }
    Ok(match (status, exact) {
        (Status::Fails(_), _) => {
            let clean = registry.find(&saved.model)?.case(Some(&saved.bound), &saved.settings(), None)?;
            Pin::Judged(Recheck::with_known_actions(&*clean.subject, saved).status)
        }
        (Status::Passes { .. }, Replay::Harmless(why)) => Pin::Blind(why),
        (Status::Passes { .. }, Replay::Changed { step, departure }) => {
            let first = departed(saved, step, &departure).into_iter().next().unwrap_or_default();
            Pin::Blind(format!("at step {step}, {}", first.trim_end_matches(':')))
        }
        (status, _) => Pin::Judged(status),
    })
}
