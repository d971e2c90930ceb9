//! Finds the counterexample of a mutant. Its judgement keeps none, since a killed mutant is no failure.

use crate::mutants::{MutantResult, SEEDS};
use crate::store::{Saved, counterexamples};
use crate::{Case, InputError, Registry};
use proofmark_check::{Options, Watch};
use proofmark_conform::links::{Link, Plan};

/// Repeats the check that gave a result, and returns its counterexample with the ID. `case` has the planted bug.
///
/// # Errors
/// If the options do not fit the model, or the registry lacks the system.
pub fn counterexample(
    registry: &Registry,
    case: &Case,
    result: &MutantResult,
    options: &Options,
    watch: &dyn Watch,
) -> Result<Option<(String, Saved)>, InputError> {
    let plan = Plan { mutant: Some(&result.mutant), seeds: 0..SEEDS, shrink: true, ..Plan::default() };
    let system = || registry.find_system(&result.target);
    Ok(match result.link {
        Link::Model | Link::Refinement => {
            let symmetry = result.link == Link::Refinement && case.takes_symmetry();
            let judgement = case.check(&Options { symmetry, ..options.clone() }, watch).map_err(InputError::new)?;
            counterexamples(&judgement).find(|(_, saved)| result.by.as_ref() == Some(&saved.property))
        }
        Link::TraceValidation | Link::ClientHistories => {
            system()?.links.simulate(&plan, &[result.link], watch)?.pop().and_then(|(_, kept)| kept)
        }
        Link::ModelDrivenTests => system()?.links.drive(&plan, watch)?.1,
        // An interleaving has no file.
        Link::Interleavings => None,
    })
}
