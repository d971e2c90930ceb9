//! The example of a protocol in one file: its links say what it names beforehand.

use super::registry;
use proofmark_harness::check::Options;
use proofmark_harness::conform::ConformVerdict;
use proofmark_harness::links::{Link, Plan};
use proofmark_harness::mutants;
use proofmark_harness::verdict::Verdict;

#[test]
fn the_model_and_the_code_are_sound() {
    let registry = registry();
    for row in registry.models_and_clusters() {
        let judgement = row.case(None, &[], None).unwrap().check(&Options::default(), &()).unwrap();
        assert_eq!(judgement.verdict, Verdict::Ok, "{}: {:?}", row.name, judgement.vacuities);
    }
    let [system] = registry.systems() else { panic!("one system") };
    let plan = Plan { seeds: 0..200, ..Plan::default() };
    let mut links = system.links.simulate(&plan, &[Link::TraceValidation, Link::ClientHistories], &()).unwrap();
    links.push(system.links.drive(&plan, &()).unwrap());
    for (found, _) in links {
        assert_eq!(found.verdict, ConformVerdict::Ok, "{}: {:?} {:?}", found.link, found.divergence, found.unwitnessed);
    }
}

#[test]
fn every_bug_is_noticed_as_it_says() {
    let registry = registry();
    let [system] = registry.systems() else { panic!("one system") };
    for mutant in &system.cluster.mutants {
        let case = mutants::case(&system.cluster, mutant).unwrap();
        let explored = mutants::judge(&system.cluster, mutant, &case, &Options::default(), &()).unwrap();
        for result in explored.into_iter().chain(mutants::judge_by_links(system, mutant, 1, &()).unwrap().unwrap()) {
            assert!(result.foreseen, "{} by {}: {:?}, by {:?}", result.mutant, result.link, result.verdict, result.by);
        }
    }
}
