//! Each system records its runs, and its model explains them.

use crate::scope;
use proofmark_harness::conform::ConformVerdict;
use proofmark_harness::links::Plan;

#[test]
fn a_seed_gives_one_trace_which_the_model_explains() {
    let registry = crate::registry();
    for system in scope::systems(&registry) {
        for seed in 0..if scope::is_deep() { 20 } else { 5 } {
            let record = || system.links.record(&Plan::default(), seed).unwrap();
            let text = record();
            assert_eq!(text, record(), "{}, seed {seed}", system.name);

            let found = system.links.validate("trace", &text).unwrap();
            assert_eq!(found.verdict, ConformVerdict::Ok, "{}, seed {seed}: {:?}", system.name, found.divergence);
            assert_eq!(found.steps as usize, text.lines().count() - 2);
        }
    }
}
