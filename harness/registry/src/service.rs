//! Services: complete programs that are tested from the outside, with faults injected.
//!
//! Unlike a system, a service has no model of its own, so it has neither refinement nor model-driven tests. Its tests
//! may start processes and listen on ports. They run only when the user names them, and are not part of `verify`.

pub use proofmark_check::{Progress, Watch};
pub use proofmark_conform::internal::{Plan, ServiceEntry, Suite};

use crate::MutantEntry;
use crate::mutants::{MutantResult, of_link};
use proofmark_conform::outcome::Conformance;

/// Plants a bug, and runs the links that must report it.
///
/// # Errors
/// If the suite cannot run.
pub fn judge_mutant(suite: &dyn Suite, mutant: &MutantEntry, watch: &dyn Watch) -> Result<Vec<MutantResult>, String> {
    let links = suite.links().iter().copied().filter(|&link| !mutant.evidence(link).is_empty());
    let mut plan = Plan::new(links.collect(), 0..MUTANT_SEEDS);
    plan.mutant = Some(mutant.name);
    let result = |found: &Conformance| {
        let seed = found.divergence.as_ref().and_then(|divergence| divergence.seed);
        let place = seed.map_or_else(|| mutant.bound.to_owned(), |seed| format!("seed {seed}"));
        MutantResult { events: None, ..of_link(mutant, found, place) }
    };
    Ok(suite.run(&plan, watch)?.iter().map(result).collect())
}

/// The number of seeds after which a mutant has survived.
const MUTANT_SEEDS: u64 = 200;
