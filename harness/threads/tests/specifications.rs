//! Several specifications, and flawed ones.

use crate::fails;
use crate::histories::counter;
use proofmark_threads::{Call, Sequential, Threads};
use std::hash::{Hash, Hasher};

/// A specification that starts in the default state.
struct Rule<S>(fn(&S, &str, Option<&String>) -> Option<S>);

impl<S: Clone + Default + Eq + Hash> Sequential for Rule<S> {
    type State = S;
    type Operation = Call;
    type Response = String;

    fn initial(&self) -> S {
        S::default()
    }

    fn after(&self, state: &S, call: &Call, response: Option<&String>) -> Option<S> {
        self.0(state, call.name(), response)
    }
}

fn count(count: usize, name: &str, response: Option<&String>) -> Option<usize> {
    if name == "add" {
        return Some(count + 1);
    }
    response.is_none_or(|response| *response == count.to_string()).then_some(count)
}

#[test]
fn all_specifications_must_hold() {
    let right = || Rule(|&state, name, response| count(state, name, response));
    let wrong = || Rule(|_, name, response| count(0, name, response));
    let test = || counter().max_calls(0).pin("add;; get");
    test().specification(right()).specification(right()).assert_ok();
    fails(test().specification(wrong()).specification(right()), &["is not linearizable"]);
    fails(test().specification(right()).specification(wrong()), &["is not linearizable"]);
}

#[test]
fn a_contradiction_is_refused_if_it_can_hide_a_lost_wakeup() {
    let needs_response = || Rule(|&state, name, response| count(state, name, Some(response?)));
    counter().specification(needs_response()).assert_ok();

    let test = || counter().future("wait", async |_, _| 0).specification(needs_response());
    fails(test().pin("; wait;"), &["cannot run: the specification contradicts itself", "`wait → 0`"]);
    fails(test(), &["contradicts itself", "`add → ()`"]);
}

#[test]
fn a_result_that_gives_up_waiting_must_be_declared() {
    let test = || {
        let rule = Rule(|(), _, response| response.is_some_and(|response| response == "false").then_some(()));
        counter().future("wait", async |_, _| false).specification(rule).max_calls(0).pin("; wait;")
    };
    fails(test(), &["add `.may_fail(false)`"]);
    test().may_fail(false).assert_ok();
}

#[test]
fn a_field_that_equality_omits_raises_no_false_alarm() {
    #[derive(Clone, Default, Eq)]
    struct Ignored(usize);

    impl PartialEq for Ignored {
        fn eq(&self, _: &Self) -> bool {
            true
        }
    }

    impl Hash for Ignored {
        fn hash<H: Hasher>(&self, _: &mut H) {}
    }

    let rule = Rule(|state: &Ignored, name, response| count(state.0, name, response).map(Ignored));
    assert_eq!(counter().specification(rule).assert_ok().scenarios, 6);
}

#[test]
fn a_specification_that_rejects_the_implicit_drop_gets_advice() {
    let rule = Rule(|&state, name, response| count(state, name, response));
    let test = Threads::loom(|| ()).role("user", 1, |()| ()).specification(rule);
    fails(test.pin("; user#0.drop;"), &["Each role has the operation `drop`", "`without_drop()`"]);
}
