//! A search with symmetry reduction has the verdict of one without, even if the model is not symmetric.

mod random;
mod timer_with_id;

use crate::large::processes::Processes;
use crate::models::script::search_packed;
use crate::{erased, steps};
use proofmark_check::actors::{self, Actors};
use proofmark_check::large::Plan;
use proofmark_check::{Options, Outcome};
use proofmark_vocabulary::Adapted;
use random::{Flaw, System};
use std::sync::Arc;

fn options(symmetry: bool) -> Options {
    Options { symmetry, threads: 1, max_states: Some(20_000), ..Options::default() }
}

#[test]
fn an_id_in_a_timer_is_noticed() {
    let model = Arc::new(Actors::new(timer_with_id::model()).symmetric());
    let plain = erased(Adapted::new(timer_with_id::model()).symmetric());
    let reduced = options(true);
    for outcome in [actors::check(&model, |_| true, &reduced, &()).unwrap(), crate::search(&plain, &reduced)] {
        assert_eq!(steps(&outcome), Some(2));
        let asymmetry = outcome.comparison.asymmetry.unwrap();
        assert_eq!(asymmetry.difference, "`the holder is watched` is true in only one of them");
        assert_ne!(asymmetry.states[0], asymmetry.states[1]);
    }
    let large = Processes(1, None)
        .run(&|network| actors::search(&model, &|_| true, (&options(true), &Plan::default()), network, &()));
    assert!(large.err().unwrap().starts_with("the model is not symmetric"));
}

#[test]
fn random_systems_lose_no_violation_and_raise_no_false_alarm() {
    let seeds = if proofmark_test_support::is_deep() { 1_000 } else { 60 };
    let (mut saved, mut reduced) = (0, 0);
    for (seed, flaw) in (0..seeds).flat_map(|seed| Flaw::ALL.map(|flaw| (seed, flaw))) {
        let system = System { seed, flaw };
        let [all, outcome] = [false, true].map(|symmetry| search_packed(system.model(), &options(symmetry)));
        let is_violated = |outcome: &Outcome| outcome.properties[0].counterexample().is_some();
        assert!(all.cut.is_some() || is_violated(&all) == is_violated(&outcome), "{system:?}");
        if matches!(flaw, Flaw::None | Flaw::Roles) {
            assert_eq!(outcome.comparison.asymmetry, None, "{system:?}");
            reduced += u64::from(outcome.distinct < all.distinct);
        }
        saved += u64::from(outcome.comparison.asymmetry.is_some() && is_violated(&outcome));
    }
    assert!(saved > seeds / 10 && reduced > seeds / 2, "{saved} asymmetric violations, {reduced} reductions");
}
