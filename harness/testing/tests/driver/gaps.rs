//! Code that agrees with its model by doing little is vacuous. A test can accept the lesser gaps.

use super::log::{correct, fails_with, gaps};
use crate::machine::Machine;
use Op::{Accept, Deliver, Reject};
use proofmark_testing::driver::Driver;
use proofmark_testing::{Adapted, check, drive};
use std::fmt::Debug;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Op {
    Accept,
    Reject,
    Deliver(u8),
}

#[derive(Clone, Copy, Debug, PartialEq)]
struct Request {
    op: Op,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Hash)]
struct Counts {
    accepted: u8,
    delivered: u8,
}

/// Accepts up to three messages, and delivers them in order.
#[expect(clippy::trivially_copy_pass_by_ref, reason = "a model gets its state by reference")]
fn next(&Counts { accepted, delivered }: &Counts, op: Op) -> Option<Counts> {
    match op {
        Accept if accepted < 3 => Some(Counts { accepted: accepted + 1, delivered }),
        Deliver(number) if number == delivered && number < accepted => Some(Counts { accepted, delivered: number + 1 }),
        Reject => Some(Counts { accepted, delivered }),
        _ => None,
    }
}

/// Returns a driver whose code has the same effect for each request.
fn driver<A>(model: Machine<Counts, A>, effect: fn(&mut Counts)) -> Driver<Machine<Counts, A>, Counts>
where
    A: Clone + Debug + PartialEq + Send + Sync + 'static,
{
    drive!(model)
        .create(|&initial| Ok(initial))
        .perform(move |counts, _, _| {
            effect(counts);
            Ok(())
        })
        .agree(|counts, model| model.equals("counts", *counts, |state| *state))
        .walk_steps(100)
}

fn accept(counts: &mut Counts) {
    counts.accepted = 3.min(counts.accepted + 1);
}

fn requests(actions: fn(&Counts) -> Vec<Request>) -> Machine<Counts, Request> {
    Machine::new(actions, |counts, request| next(counts, request.op))
}

fn outbox() -> Machine<Counts, Op> {
    Machine::new(|counts| vec![Accept, Deliver(counts.delivered)], next)
}

#[test]
fn code_that_rejects_everything_is_vacuous_whatever_the_type_of_its_actions() {
    let flat = Machine::new(|_| vec![Accept, Reject], next);
    fails_with(driver(flat, |_| {}).may_choose(|_, _| true), "Machine is vacuous: the code never took `Accept`");

    let nested = || driver(requests(|_| vec![Request { op: Accept }, Request { op: Reject }]), |_| {});
    let start = "Machine is vacuous: the code never took `Request Accept`";
    fails_with(nested().may_choose(|_, _| true), start);
    fails_with(nested().may_choose(|_, _| true).max_transitions(1).sample(500), start);

    let numbers = Machine::new(|_| vec![0, 1], |counts, index: usize| next(counts, [Accept, Reject][index]));
    fails_with(driver(numbers, |_| {}).may_choose(|_, _| true), "Machine is vacuous: `action` never changed the state");
}

#[test]
fn code_that_gets_only_forbidden_requests_is_vacuous() {
    let stuck = Machine::new(|_| vec![Deliver(0)], next);
    let refusing = drive!(stuck).create(|_| Ok(())).perform(|(), _, _| Err("refused".into())).walk_steps(0);
    fails_with(refusing.try_forbidden(|_| [Deliver(0)]), "Machine is vacuous: the code refused or ignored every");
}

#[test]
fn code_that_never_leaves_its_initial_state_is_vacuous() {
    let idle = driver(Machine::new(|_| vec![Accept, Reject], next), |_| {}).internal(|&op| op == Accept);
    fails_with(idle, "Machine is vacuous: the code never left its initial state");
}

#[test]
fn a_nested_refusal_need_not_be_chosen() {
    let actions = |counts: &Counts| match counts.accepted {
        3 => Vec::new(),
        _ => vec![Request { op: Accept }, Request { op: Reject }],
    };
    let accepting = || driver(requests(actions), accept).may_choose(|_, _| true);
    assert!(gaps(accepting()).is_empty());
    assert_eq!(accepting().assert_ok().actions.keys().collect::<Vec<_>>(), ["Request"]);
}

#[test]
fn a_nested_kind_that_is_never_enabled_is_a_gap() {
    let test = || driver(requests(|_| vec![Request { op: Accept }, Request { op: Deliver(9) }]), accept);
    assert_eq!(gaps(test()), ["the code never took `Request Deliver`"]);
    assert!(gaps(test().exclude(|request| request.op != Accept)).is_empty());
}

#[test]
fn an_internal_action_that_a_goal_needs_must_be_taken() {
    let test = |effect| {
        driver(outbox().eventually("goal", |_, counts| counts.delivered == 3), effect).internal(|&op| op != Accept)
    };
    fails_with(test(accept), "Machine is vacuous: no run showed the internal Deliver(2), which `goal` needs");

    let delivers_all = test(|counts| {
        accept(counts);
        counts.delivered = counts.accepted;
    });
    assert!(gaps(delivers_all).is_empty());

    let keeps_the_last = || {
        test(|counts| {
            counts.delivered = counts.accepted;
            accept(counts);
        })
    };
    let reason = "no run showed the internal Deliver(2), which `goal` needs";
    fails_with(keeps_the_last(), &format!("Machine is vacuous: {reason}"));
    assert_eq!(gaps(keeps_the_last()), [reason]);
}

#[test]
fn giving_up_before_the_goal_is_a_gap() {
    let model = Machine::new(
        |_| vec![true, false],
        |counts: &Counts, accepts| next(counts, if accepts { Accept } else { Deliver(counts.delivered) }),
    );
    let delivers_once = driver(model.eventually("goal", |_, counts| counts.delivered == 3), |counts| {
        accept(counts);
        counts.delivered = 1;
    });
    assert_eq!(gaps(delivers_once.internal(|accepts| !accepts)), ["no run reached the goal of `goal`"]);
}

#[test]
fn code_may_prefer_one_nested_kind_to_another() {
    let actions = |counts: &Counts| match counts.accepted {
        3 => Vec::new(),
        _ => vec![Request { op: Accept }, Request { op: Deliver(0) }],
    };
    let accepting = driver(requests(actions), accept).may_choose(|_, _| true);
    assert_eq!(gaps(accepting), ["the code never took `Request Deliver`"]);
}

#[test]
fn an_internal_action_that_no_goal_needs_is_a_gap() {
    let test =
        driver(outbox().eventually("goal", |_, counts| counts.accepted == 3), accept).internal(|&op| op != Accept);
    assert_eq!(gaps(test), ["no run showed the internal `Deliver`"]);
}

#[test]
fn a_cache_that_keeps_nothing_is_a_gap() {
    #[derive(Clone, Copy, Debug, PartialEq)]
    enum Action {
        Put,
        Get,
        Evict,
    }

    let cache = |keeps: bool| {
        let next = |&is_cached: &bool, action| match action {
            Action::Put => Some(true),
            Action::Get => Some(is_cached),
            Action::Evict => is_cached.then_some(false),
        };
        drive!(Machine::new(|_| vec![Action::Put, Action::Get, Action::Evict], next))
            .create(|_| Ok(false))
            .perform(move |is_cached, &action, step| {
                if action == Action::Put {
                    *is_cached = keeps;
                    return Ok(());
                }
                // A hit evicts the entry.
                step.returns(std::mem::take(is_cached), |model| *model.before)
            })
            .internal(|&action| action == Action::Evict)
            .walk_steps(100)
    };
    let compared = |keeps| cache(keeps).agree(|is_cached, model| model.equals("cached", *is_cached, |state| *state));

    for test in [&cache as &dyn Fn(bool) -> _, &compared] {
        fails_with(test(false), "Machine is vacuous: no comparison showed the code outside");
        assert_eq!(gaps(test(false)), ["no comparison showed the code outside its initial state"]);
        assert!(gaps(test(true)).is_empty());
    }
}

#[test]
fn getting_stuck_in_a_model_too_large_to_count_is_a_gap() {
    let counter = |limit: u32| {
        let next = |&count: &u32, op| Some(count + u32::from(op == Accept));
        drive!(Machine::new(|_| vec![Accept, Reject], next))
            .create(|_| Ok(0))
            .perform(move |count, &op, _| {
                *count = limit.min(*count + u32::from(op == Accept));
                Ok(())
            })
            .agree(|count, model| model.equals("count", *count, |state| *state))
            .may_choose(|_, &other| other == Reject)
            .max_transitions(99)
            .sample(200)
    };
    assert_eq!(gaps(counter(1)), ["the code took only 3 of at least 100 transitions"]);
    assert!(gaps(counter(u32::MAX)).is_empty());
}

#[test]
fn an_outcome_that_a_bool_names_must_be_chosen_too() {
    #[derive(Clone, Copy, Debug, PartialEq)]
    struct Submit {
        is_accepted: bool,
    }

    // A refusal changes the state too, which has the number of requests and the last outcome.
    let limiter = |limit: u8| {
        let actions = |_: &(u8, bool)| vec![Submit { is_accepted: true }, Submit { is_accepted: false }];
        drive!(Machine::new(actions, |&(count, _), submit| (count < 2).then_some((count + 1, submit.is_accepted))))
            .create(|_| Ok(0))
            .perform(move |count, _, step| {
                *count += 1;
                step.returns(*count <= limit, |model| model.action.is_accepted)
            })
            .may_choose(|_, _| true)
            .walk_steps(20)
    };
    assert_eq!(gaps(limiter(0)), ["the code never took Submit { is_accepted: true }"]);
    assert!(gaps(limiter(1)).is_empty());
}

#[test]
fn a_complete_tour_of_a_small_part_of_the_model_is_a_gap() {
    // The specification may commit any value, but the test's cluster only ever commits one.
    let specification = Machine::new(
        |_| (0..30).collect(),
        |&counts, value: u8| Some(if value == 0 { counts } else { Counts { accepted: value, delivered: 0 } }),
    );
    let test = driver(specification, |counts| counts.accepted = 1).internal(|&value| value != 0);
    assert_eq!(gaps(test), ["the code took only 2 of 900 transitions"]);
}

#[test]
fn an_accepted_gap_hides_no_other_of_its_kind() {
    #[derive(Clone, Copy, Debug, PartialEq)]
    struct Reply(bool, bool);

    // The code counts its replies, and never sets either flag.
    let test = || {
        let replies = |_: &u8| vec![Reply(false, false), Reply(false, true), Reply(true, false)];
        drive!(Machine::new(replies, |&count, _| (count < 2).then_some(count + 1)))
            .create(|_| Ok(()))
            .perform(|(), _, step| step.returns(Reply(false, false), |model| *model.action))
            .may_choose(|_, _| true)
            .walk_steps(20)
    };
    assert_eq!(gaps(test()), ["the code never took Reply(false, true)", "the code never took Reply(true, false)"]);
    let accepting = test().accept(["untaken-action:Reply with flag 2 true"]);
    fails_with(accepting, "Machine is vacuous: the code never took Reply(true, false)");
}

#[test]
fn a_word_in_a_string_is_no_flag() {
    #[derive(Clone, Copy, Debug, PartialEq)]
    struct Reply(&'static str);

    let replies = |_: &u8| vec![Reply("false"), Reply("true")];
    let test = drive!(Machine::new(replies, |&count, _| (count < 2).then_some(count + 1)))
        .create(|_| Ok(()))
        .perform(|(), _, step| step.returns(Reply("false"), |model| *model.action))
        .may_choose(|_, _| true);
    test.walk_steps(20).assert_ok();
}

#[test]
fn a_short_sample_is_no_gap() {
    let counter = Machine::new(|_| vec![()], |&count: &u32, ()| (count < 5_000).then_some(count + 1));
    let test = drive!(counter).create(|_| Ok(0)).sample(20).perform(|count, (), step| {
        *count += 1;
        step.returns(*count, |model| *model.after)
    });
    assert!(gaps(test).is_empty());
}

#[test]
fn a_goal_that_the_boundary_hides_is_a_gap_of_the_driver_too() {
    let model = outbox().eventually("goal", |_, counts| counts.delivered == 1).within(|counts| counts.accepted < 3);
    let test = drive!(model).create(|&initial| Ok(initial)).walk_steps(0).perform(|counts, &op, step| {
        *counts = next(counts, op).unwrap();
        step.returns(*counts, |model| *model.after)
    });
    assert_eq!(gaps(test), ["the model's boundary leaves `goal` only partly tested"]);
}

#[test]
fn a_trusted_boundary_is_no_gap() {
    let model = outbox().eventually("goal", |_, counts| counts.delivered == 1).within(|counts| counts.accepted < 3);
    check!(Adapted::new(model).trust_boundary("goal"));
}

#[test]
fn an_unused_acceptance_changes_nothing() {
    assert_eq!(correct().accept(["few-transitions", "no-such-gap"]).assert_ok(), correct().assert_ok());
}
