//! Uses parts of the API of `f218c26` that its frozen program does not. `23e537b` lacks them, and so do its listings.

use proofmark_harness::check::{Options, Outcome, Watch};
use proofmark_harness::explore::Walk;
use proofmark_harness::explore::graph::Abstraction;
use proofmark_harness::explore::predicate::Predicate;
use proofmark_harness::judgement::Verdict;
use proofmark_harness::registry::{Case, Claim, Subject};
use proofmark_harness::replay::{Replay, Script, ScriptMismatch, ScriptOutcome};
use proofmark_harness::store::{Saved, counterexamples};
use proofmark_models::raft::{Bug, Guard, Progress, ProgressState, Raft};
use proofmark_vocabulary::{Catalogued, Constants};
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;

/// A subject with the methods that `f218c26` required, and no other.
struct Forwarding(Box<dyn Subject>);

impl Subject for Forwarding {
    fn claims(&self) -> Vec<Claim> {
        Subject::claims(&*self.0)
    }

    fn file(&self) -> Option<&'static str> {
        self.0.file()
    }

    fn has_symmetry(&self) -> bool {
        self.0.has_symmetry()
    }

    fn check(&self, selected: &dyn Fn(&str) -> bool, options: &Options, watch: &dyn Watch) -> Result<Outcome, String> {
        self.0.check(selected, options, watch)
    }

    fn replay(&self, saved: &Saved) -> Replay {
        self.0.replay(saved)
    }

    fn rerun(&self, saved: &Saved) -> Replay {
        self.0.rerun(saved)
    }

    fn play(
        &self,
        script: &Script,
        planted: bool,
        selected: &dyn Fn(&str) -> bool,
    ) -> Result<ScriptOutcome, ScriptMismatch> {
        self.0.play(script, planted, selected)
    }

    fn walk(&self) -> Box<dyn Walk> {
        self.0.walk()
    }
}

fn forwarded() -> Case {
    let registry = proofmark::registry();
    let mut case = registry.find("two-phase-commit").unwrap().case(None, &[], Some("commit-on-majority")).unwrap();
    case.subject = Box::new(Forwarding(case.subject));
    case
}

#[test]
fn a_subject_without_a_model_is_checked_and_replayed() {
    let case = forwarded();
    let judgement = case.check(&Options::default(), &()).unwrap();
    assert_eq!(judgement.verdict, Verdict::Violated);
    let (_, saved) = counterexamples(&judgement).next().unwrap();
    assert!(matches!(case.subject.replay(&saved), Replay::Reproduced(_)));
}

#[test]
#[should_panic(expected = "Forwarding` must implement `Subject::model`")]
fn a_subject_without_a_model_names_what_it_lacks() {
    forwarded().subject.model();
}

#[test]
fn a_lost_message_is_marked() {
    let replicating = Progress::new(3, 1).becoming(2, ProgressState::Replicate);
    assert!(!replicating.has_lost(2) && replicating.losing(2).has_lost(2));
}

#[test]
fn drifting_clocks_are_the_bug_that_drops_the_guard_of_leases() {
    let bounds = Raft::bounds();
    let leases = bounds.iter().find(|bound| bound.name == "leases").unwrap();
    let constants = Constants::choose(&Raft::constants(), &leases.constants, []).unwrap();
    let [drifting, dropped] = [Bug::ClocksDrift, Bug::Drop(Guard::LeaseOver)].map(|bug| {
        let model = Arc::new(Raft::new(&constants, Some(bug)).unwrap());
        let options = Options { fail_fast: true, threads: 1, ..Options::default() };
        let outcome = Subject::check(&model, &|name| name == "one valid lease at a time", &options, &()).unwrap();
        format!("{:?}", outcome.properties[0].finding)
    });
    assert!(drifting.starts_with("Violated"), "{drifting}");
    assert_eq!(drifting, dropped);
}

/// Predicates can be passed to `catch_unwind`, or this does not compile.
const _: () = {
    const fn is_unwind_safe<T: UnwindSafe + RefUnwindSafe>() {}
    is_unwind_safe::<Predicate>();
    is_unwind_safe::<Abstraction>();
};

/// These types had implementations of their own, and now have them through a blanket implementation or an alias.
const _: () = {
    use proofmark_models::locks::table::{Grant, Mode};
    use proofmark_models::{Small, paxos_commit::Vote, raft::Servers};
    const fn is_small<T: Small>() {}
    is_small::<Option<u8>>();
    is_small::<Option<Grant>>();
    is_small::<Option<Mode>>();
    is_small::<Option<Vote>>();
    is_small::<Servers>();
};
