//! Excluded, chosen, internal, forbidden and ignored actions.

use super::log::Action::{Append, Crash, Sync, Truncate};
use super::log::{
    Code, Log, by_equality, correct, fails_with, gaps, performing, steps, uncompared, uncompared_lossy, with_effect,
    without_perform,
};
use proofmark_testing::driver::Driver;

#[test]
fn excluded_actions_are_counted_and_never_requested() {
    let coverage = with_effect(|_, action| assert_ne!(action, Sync)).exclude(|&action| action == Sync).assert_ok();
    assert_eq!((coverage.taken, coverage.excluded, coverage.transitions), (8, 5, Some(28)));
    assert_eq!(
        coverage.reservations,
        [
            "excluded: 5 transitions of `Sync`",
            "not taken: 15 transitions that only excluded actions lead to, of `Append`, `Crash`, `Truncate`"
        ]
    );
}

#[test]
fn a_relation_accepts_lazy_code_that_equality_rejects() {
    let lazy = || {
        uncompared(|code, action| {
            if action != Truncate || code.records.durable >= 2 {
                code.apply(action);
            }
            Ok(())
        })
    };
    fails_with(by_equality(lazy()), "Log diverges: `records` disagrees with the model after Truncate");

    let at_least = |driver: Driver<Log, Code>| {
        driver.agree(|code, model| model.allows("durable", code.records.durable, |&code, state| code >= state.durable))
    };
    assert_eq!(at_least(lazy()).assert_ok().taken, 28);

    let message =
        fails_with(at_least(uncompared_lossy()), "Log diverges: `durable` disagrees with the model after Crash");
    assert!(message.contains("code:  1\n    model: Records { buffered: 0, durable: 2 }\n"), "{message}");
}

/// Returns a driver whose code syncs as soon as its buffer is full.
fn eager() -> Driver<Log, Code> {
    by_equality(uncompared_eager())
}

fn uncompared_eager() -> Driver<Log, Code> {
    uncompared(|code, action| {
        code.apply(action);
        if code.records.buffered == 2 {
            code.apply(Sync);
        }
        Ok(())
    })
}

#[test]
fn an_internal_step_must_be_named() {
    fails_with(eager(), "Log diverges: `records` disagrees with the model after Append");

    // The code passes through the two states with a full buffer, so it cannot crash or truncate there.
    let coverage = eager().internal_or_requested(|&action| action == Sync).assert_ok();
    assert!(coverage.is_complete);
    assert_eq!(coverage.taken, 24);
    assert_eq!(
        coverage.reservations,
        ["not taken: 4 transitions that the code did not choose or reach, of `Crash`, `Truncate`"]
    );
}

#[test]
fn an_internal_step_that_never_happens_is_a_gap() {
    let test = || with_effect(|_, action| assert_ne!(action, Sync)).internal(|&action| action == Sync);
    let message = fails_with(test(), "Log is vacuous: no run showed the internal `Sync`\nShrink the code's sizes");
    assert!(message.contains(r#"add `.accept(["unseen-internal:Sync"])`"#), "{message}");
    fails_with(test().accept(["unseen-internal:Crash", "untaken-action"]), "Log is vacuous");

    for name in ["unseen-internal:Sync", "unseen-internal"] {
        let coverage = test().accept([name]).assert_ok();
        assert!(coverage.to_string().contains("accepted: no run showed the internal `Sync`"), "{coverage}");
    }
}

#[test]
fn a_hidden_step_is_resolved_by_a_later_comparison() {
    // Only a crash shows whether the records were synced.
    let by_total = |driver: Driver<Log, Code>| {
        driver.internal_or_requested(|&action| action == Sync).agree(|code, model| {
            model.equals("total", code.records.buffered + code.records.durable, |state| state.buffered + state.durable)
        })
    };
    assert!(by_total(uncompared_eager()).assert_ok().is_complete);

    let message =
        fails_with(by_total(uncompared_lossy()), "Log diverges: `total` disagrees with the model after Crash");
    assert_eq!(steps(&message), ["Append", "Append", "Sync", "Crash"]);
}

#[test]
fn a_comparison_may_panic_for_a_state_that_the_code_is_not_in() {
    // After an internal sync, the model's buffer would have no last record.
    let comparing_last = |error: u8| {
        let driver = uncompared_eager().internal(|&action| action == Sync).agree(move |code, model| {
            let Some(last) = code.records.buffered.checked_sub(1) else { return Ok(()) };
            model.equals("last", last + error, |state| state.buffered.checked_sub(1).unwrap())
        });
        by_equality(driver)
    };
    assert!(comparing_last(0).assert_ok().is_complete);
    fails_with(comparing_last(1), "Log diverges: `last` disagrees with the model after Append");

    let always = without_perform().internal(|&action| action == Sync);
    let always = always.perform(|_, _, step| step.allows(0, |_, _| panic!("oops")));
    assert!(fails_with(always, "Log diverges: the code panics").contains("oops"));
}

#[test]
fn a_request_that_is_always_in_doubt_makes_the_tour_incomplete() {
    // After two appends, the buffer may be full or synced.
    let unobserved = || {
        uncompared_eager()
            .agree(|code, model| {
                model.equals("total", code.records.buffered + code.records.durable, |state| {
                    state.buffered + state.durable
                })
            })
            .exclude(|action| matches!(action, Crash | Truncate))
    };
    let start = "Log is incomplete: Append was never requested in a state that the code may have reached";
    fails_with(unobserved().internal(|&action| action == Sync), start);
    assert!(unobserved().internal_on_demand(|&action| action == Sync).assert_ok().is_complete);
}

#[test]
fn a_step_on_demand_enables_a_request() {
    let making_room = |room| {
        performing(move |code, action| {
            if action == Append && code.records.buffered == 2 {
                code.apply(room);
            }
            code.apply(action);
            Ok(())
        })
        .internal_on_demand(|&action| action == Sync)
    };
    assert!(making_room(Sync).assert_ok().actions["Sync"] > 0);

    let message = fails_with(making_room(Crash), "Log diverges: `records` disagrees with the model after Append");
    assert_eq!(steps(&message), ["Append", "Append", "Sync (internal)", "Append"]);
}

#[test]
fn a_result_tells_which_action_the_code_has_chosen() {
    // A sync of a full buffer fails, and loses the buffer.
    let reporting = |is_honest: bool| {
        without_perform().may_choose(|&requested, &other| requested == Sync && other == Crash).perform(
            move |code, &action, step| {
                let taken = if action == Sync && code.records.buffered == 2 { Crash } else { action };
                code.apply(taken);
                step.returns(if is_honest { taken } else { action }, |model| *model.action)
            },
        )
    };
    assert_eq!(reporting(true).assert_ok().taken, 26);
    fails_with(reporting(false), "Log diverges: `records` disagrees with the model after Sync");
}

#[test]
fn code_that_always_chooses_another_action_is_vacuous() {
    let never_syncs = performing(|code, action| {
        code.apply(if action == Sync { Crash } else { action });
        Ok(())
    });
    fails_with(never_syncs.may_choose(|_, &other| other == Crash), "Log is vacuous: the code never took `Sync`");
}

#[test]
fn a_tour_returns_to_states_that_need_a_long_history() {
    let late = with_effect(|code, _| {
        if code.crashes >= 30 && code.records.buffered == 1 {
            code.apply(Sync);
        }
    });
    let coverage = late.internal(|&action| action == Sync).assert_ok();
    assert!(coverage.is_complete && coverage.actions["Sync"] > 0, "{coverage}");
}

#[test]
fn a_forbidden_action_must_be_refused_without_an_effect() {
    let trying = |driver: Driver<Log, Code>| {
        driver.try_forbidden(|state| if state.buffered == 2 { vec![Append] } else { vec![] }).refuses_with("full")
    };
    let refusing = |has_effect: bool| {
        performing(move |code, action| {
            let is_refused = action == Append && code.records.buffered == 2;
            if !is_refused || has_effect {
                code.apply(action);
            }
            if is_refused { Err("full".into()) } else { Ok(()) }
        })
    };
    assert!(trying(refusing(false)).assert_ok().refused >= 2);
    let able_to_sync = trying(refusing(false)).internal_on_demand(|&action| action == Sync);
    fails_with(able_to_sync, "Log diverges: the code returns an error in Append");
    fails_with(trying(refusing(true)), "Log diverges: `records` disagrees with the model after Append");

    let message = fails_with(trying(correct()), "Log diverges: the code accepts Append, which the model forbids");
    assert_eq!(steps(&message), ["Append", "Append", "Append (forbidden)"]);

    let panicking = with_effect(|code, _| assert!(code.records.buffered <= 2));
    fails_with(trying(panicking), "Log diverges: the code panics in Append");
    fails_with(correct().try_forbidden(|_| [Crash]), "Log is vacuous: no forbidden action was tried");
}

#[test]
fn an_error_of_the_test_is_told_from_a_refusal() {
    // The code answers a forbidden request with this reply, which the test decodes.
    let replying = |reply: Result<&'static str, &'static str>| {
        let driver = performing(move |code, action| {
            if action == Append && code.records.buffered == 2 {
                reply?.parse::<u8>()?;
            }
            code.apply(action);
            Ok(())
        });
        driver.try_forbidden(|state| if state.buffered == 2 { vec![Append] } else { vec![] })
    };
    let message = fails_with(replying(Ok("")), "Log is incomplete: the test lacks `refuses_with`");
    assert!(message.contains("\n  ParseIntError { kind: Empty }"), "{message}");
    let message = fails_with(replying(Err("full")), "Log is incomplete");
    assert!(message.contains(r#"as in `.refuses_with("full")`"#), "{message}");
    fails_with(replying(Ok("")).refuses_with("full"), "Log diverges: the code returns an error in Append");

    // The name of this file is a part of the error's place, but not of the error.
    fails_with(replying(Ok("")).refuses_with("actions"), "Log diverges: the code returns an error in Append");
    assert!(gaps(replying(Ok("")).refuses_with("ParseIntError")).is_empty());
    assert!(replying(Err("full")).refuses_with("full").refuses_with("closed").assert_ok().refused >= 2);
}

#[test]
fn an_ignored_action_must_change_nothing() {
    assert!(correct().try_ignored(|&action| action == Sync).assert_ok().ignored >= 4);

    let message = fails_with(correct().try_ignored(|&action| action == Append), "Log diverges");
    assert_eq!(steps(&message).last(), Some(&"Append (ignored)"));
    fails_with(correct().try_ignored(|&action| action == Crash), "Log is vacuous: no ignored action was tried");
}
