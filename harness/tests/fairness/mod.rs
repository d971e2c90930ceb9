//! Fairness for Stateright's `eventually`, and symmetry by Stateright's `Representative`.

mod busy;
mod echo;
mod random;
mod restarted_timer;
mod restored_mode;
mod retransmit;

use crate::common::Toy;
use proofmark_check::actors::{self, Actors, CheckableActor};
use proofmark_check::{Counterexample, Finding, Options, Outcome, check};
use proofmark_vocabulary::{Adapted, Describe, Plain};
use stateright::{Expectation, Representative};
use std::sync::Arc;

fn outcome<D: Describe>(model: D, options: &Options) -> Outcome {
    let outcome = check(&Arc::new(model), |_| true, options, &()).unwrap();
    assert_eq!(outcome.cut, None);
    outcome
}

/// Returns the counterexample to the model's last property, or `None` if that holds.
fn violation<D: Describe>(model: D) -> Option<Counterexample> {
    match outcome(model, &Options::default()).properties.pop().unwrap().finding {
        Finding::Violated(found) => Some(*found),
        Finding::Holds => None,
        other => panic!("{other:?}"),
    }
}

#[track_caller]
fn assert_advises<D: Describe>(model: D, parts: &[&str]) {
    let explanation = violation(model).unwrap().explanation.unwrap();
    assert!(parts.iter().all(|part| explanation.contains(part)), "{explanation}");
}

#[test]
fn echo_is_answered_only_with_fair_delivery() {
    assert_advises(
        Actors::new(echo::model()),
        &["the loop is unfair", "'!'", "stays enabled", "Actors::fair_delivery"],
    );
    assert_advises(Plain(echo::model()), &["'!'", "`Adapted::weakly_fair`"]);
    assert!(violation(Actors::new(echo::model()).fair_timers()).is_some());
    assert!(violation(Actors::new(echo::model()).fair_delivery()).is_none());
}

#[test]
fn retransmission_overcomes_loss_with_fair_delivery() {
    let model = |retransmits| Actors::new(retransmit::model(retransmits));
    assert_advises(model(true).fair_timers(), &["actor 1 receives", "`Actors::fair_delivery`"]);
    assert!(violation(model(true).fair_delivery().fair_timers()).is_none());
    // No fairness helps a sender that gives up, so none is suggested.
    assert_eq!(violation(model(false).fair_delivery().fair_timers()).unwrap().explanation, None);
}

/// Returns the explanation of the violation that the searches of packed and of whole states both find.
fn explanation<A: CheckableActor>(model: impl Fn() -> Actors<A>) -> Option<String> {
    let packed = actors::check(&Arc::new(model()), |_| true, &Options::default(), &()).unwrap();
    let found = violation(model());
    assert_eq!(packed.properties[0].counterexample(), found.as_ref());
    found.map(|found| found.explanation.unwrap())
}

#[test]
fn a_timer_that_is_set_again_and_again_need_never_fire() {
    let model = || Actors::new(restarted_timer::model()).fair_delivery();
    for explanation in [explanation(model), explanation(|| model().fair_timers())].map(Option::unwrap) {
        assert!(explanation.starts_with("no fairness forces") && explanation.contains("come first"), "{explanation}");
    }
}

#[test]
fn a_message_may_always_arrive_while_it_is_ignored() {
    let model = |ignores| move || Actors::new(busy::model(ignores)).fair_delivery().fair_timers();
    assert_eq!(explanation(model(false)), None);
    let explanation = explanation(model(true)).unwrap();
    assert!(explanation.ends_with("it may always occur while it has no effect"), "{explanation}");
}

/// Four equal lamps.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Lamps([bool; 4]);

impl Representative for Lamps {
    fn representative(&self) -> Self {
        let mut sorted = self.0;
        sorted.sort_unstable();
        Self(sorted)
    }
}

#[test]
fn lamps_have_five_orbits() {
    let toggle = |&Lamps(mut lamps): &Lamps, lamp: usize| {
        lamps[lamp] ^= true;
        Some(Lamps(lamps))
    };
    let lamps = Toy::new(Lamps([false; 4]), |_| (0..4).collect(), toggle);
    let lamps = lamps.property(Expectation::Sometimes, "all are on", |_, lamps| lamps.0 == [true; 4]);
    let symmetric = Options { symmetry: true, ..Options::default() };
    assert_eq!(outcome(Adapted::new(lamps.clone()).symmetric(), &Options::default()).distinct, 16);
    let reduced = outcome(Adapted::new(lamps.clone()).symmetric(), &symmetric);
    assert_eq!(reduced.distinct, 5);
    assert!(matches!(reduced.properties[0].finding, Finding::Holds));
    let refusal = check(&Arc::new(Plain(lamps)), |_| true, &symmetric, &()).unwrap_err();
    assert!(refusal.contains("`Adapted::symmetric`") && refusal.contains("`Actors::symmetric`"), "{refusal}");
}

/// Returns a server that polls for ever, unless it takes this other action. Its state is whether it has stopped.
fn poller(other: &'static str) -> Toy<bool, &'static str> {
    Toy::new(false, move |_| vec!["Poll", other], move |&has_stopped, action| Some(has_stopped || action == other))
        .eventually("stops", |_, &has_stopped| has_stopped)
}

#[test]
fn no_fairness_is_advised_for_a_fault() {
    assert_advises(Plain(poller("Finish")), &["Finish", "`Adapted::weakly_fair`"]);
    for fault in ["Crash", "DropRequest"] {
        assert_eq!(violation(Plain(poller(fault))).unwrap().explanation, None);
    }
}

/// Counts to a limit, and may be reset on the way. An action is the number that it leads to.
fn counter<const LIMIT: u32>() -> Adapted<Toy<u32, u32>> {
    let toy = Toy::new(0, |count| vec![0, LIMIT.min(count + 1)], |_, next| Some(next));
    Adapted::new(toy.eventually("reaches the limit", |_, &count| count == LIMIT))
}

/// Each state is ruled out only by the removal of the next. A search for components after each would take minutes.
#[test]
fn a_long_chain_of_strong_classes_is_judged_quickly() {
    let increment = |&next: &u32| (next > 0).then_some(next);
    let options = Options { threads: 1, timeout: Some(std::time::Duration::from_mins(1)), ..Options::default() };
    let strong = outcome(counter::<10_000>().strongly_fair_per("increment", increment), &options);
    assert!(matches!(strong.properties[0].finding, Finding::Holds));
    let weak = counter::<3>().weakly_fair_per("increment", increment);
    assert_advises(weak, &["\"2\", which is enabled again and again", "`Adapted::strongly_fair`"]);
}

#[test]
#[should_panic(expected = "two fairness classes of the same strength, `any` and `reset`")]
fn overlapping_classes_of_one_strength_are_refused() {
    violation(counter::<3>().weakly_fair("any", |_| true).weakly_fair("reset", |&next| next == 0));
}
