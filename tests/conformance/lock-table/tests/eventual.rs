//! Links with eventual fairness. The model-driven tests of `conform` use strict order by default.

use proofmark_conform::links::{Link, Plan};
use proofmark_conform::outcome::ConformVerdict;
use proofmark_mapping_lock_table::row;

#[test]
fn the_code_takes_every_step_of_the_model_and_no_other() {
    let set = [("fairness".to_owned(), "eventual".to_owned())];
    let links = row().links;
    let plan = Plan { seeds: 0..50, set: &set, ..Plan::default() };
    let simulated = links.simulate(&plan, &[Link::TraceValidation], &()).unwrap().remove(0);
    for (found, _) in [simulated, links.drive(&plan, &()).unwrap()] {
        assert_eq!(found.verdict, ConformVerdict::Ok, "{}: {:?}", found.link, found.divergence);
        assert!(found.witnessed["Retry"] > 0 && found.witnessed["Expire"] > 0, "{:?}", found.witnessed);
    }
}

/// Refinement and trace validation accept such a retry as a stuttering step, so only model-driven tests catch it.
#[test]
fn a_retry_that_changes_nothing_diverges() {
    let set = [("fairness".to_owned(), "eventual".to_owned())];
    let plan = Plan { set: &set, mutant: Some("retry-keeps-wakeup"), ..Plan::default() };
    let (found, _) = row().links.drive(&plan, &()).unwrap();
    assert_eq!(found.divergence.unwrap().evidence, "Retry");
}
