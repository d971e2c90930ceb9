//! The project of `docs/tutorials/check-code.md`, with the bugs and mistakes that the manual describes.

// The project is a program of its own, and each bug compiles its link again.
#![allow(unreachable_pub, clippy::duplicate_mod)]

use crate::child;
use proofmark_harness::links::{Link, Plan};
use proofmark_harness::node::{Never, NodeId, Time};
use proofmark_harness::registry::Registry;
use proofmark_harness::steps::{self, Cluster, Described, Envelope, Event, Node, PlainModel, Protocol, Run, Scenario};
use proofmark_harness::testing::{Checks, conform_protocol};
use proofmark_harness::vocabulary::{ConstantError, Constants, Temporal};
use proofmark_test_support::assert_contains;
use stateright::{Model, Property};
use std::fs;
use std::panic::catch_unwind;
use unchanged::link::PrimaryBackup;
use unchanged::model::{Action, Design, State};
use unchanged::replica::{BACKUP, Message, PRIMARY, Replica, Request};

/// Defines a module with the project's model and link, and with a replica that runs `$before` before each step. If
/// `$arms` is false, it arms no timer when it recovers.
macro_rules! variant {
    ($name:ident, $arms:expr, $before:expr) => {
        #[path = "../../examples/primary-backup/src"]
        mod $name {
            #[path = "replica.rs"]
            mod correct;
            pub mod link;
            pub mod model;
            mod register;

            pub mod replica {
                use super::correct;
                pub use super::correct::{BACKUP, Message, PRIMARY, Reply, Request};
                use proofmark_harness::node::{Core, Effects, Input, MemoryLog, NodeId, Output, Time};

                #[derive(Clone, Debug, PartialEq, Eq, Hash)]
                pub struct Replica(correct::Replica);

                impl std::ops::Deref for Replica {
                    type Target = correct::Replica;

                    fn deref(&self) -> &correct::Replica {
                        &self.0
                    }
                }

                impl Core for Replica {
                    type Config = NodeId;
                    type Message = Message;
                    type Record = (u64, u64);
                    type Request = Request;
                    type Reply = Reply;
                    type Timer = ();

                    fn recover(id: &NodeId, records: &[(u64, u64)]) -> (Self, Effects<Self>) {
                        let (replica, effects) = correct::Replica::recover(id, records);
                        (Self(replica), if $arms { convert(effects) } else { Effects::none() })
                    }

                    fn step(&mut self, now: Time, input: Input<Self>) -> Effects<Self> {
                        let mut input = match input {
                            Input::Receive { from, message } => Input::Receive { from, message },
                            Input::Request(request) => Input::Request(request),
                            Input::Fired(()) => Input::Fired(()),
                        };
                        let before: fn(&mut correct::Replica, &mut Input<correct::Replica>) = $before;
                        before(&mut self.0, &mut input);
                        convert(self.0.step(now, input))
                    }

                    fn compact(records: &mut Vec<(u64, u64)>) {
                        correct::Replica::compact(records);
                    }
                }

                fn convert(effects: Effects<correct::Replica>) -> Effects<Replica> {
                    let mut log = MemoryLog::new();
                    let outputs = effects.release(&mut log).unwrap();
                    let written = log.durable().iter().copied().fold(Effects::none(), Effects::write);
                    outputs.into_iter().fold(written, |effects, output| match output {
                        Output::Send { to, message } => effects.send(to, message),
                        Output::Reply(reply) => effects.reply(reply),
                        Output::Arm { timer: (), wait } => effects.arm((), wait),
                        Output::Disarm(()) => effects.disarm(()),
                    })
                }
            }
        }
    };
}

variant!(unchanged, true, |_, _| ());
// The backup stores every update, like the tutorial's first attempt:
// self.store(version, value).send(from, Message::Ack { version })
variant!(stores_old_version, true, |replica, input| {
    if let Input::Receive { message: Message::Update { .. }, .. } = input {
        replica.version = 0;
    }
});
variant!(forgets_timer, false, |_, _| ());
variant!(drops_value, true, |_, input| {
    if let Input::Receive { message: Message::Update { value, .. }, .. } = input {
        *value = 0;
    }
});
// The backup answers reads with an ID that no request has.
variant!(loses_id, true, |_, input| {
    if let Input::Request(Request::Read { id }) = input {
        *id = 0;
    }
});

/// The project's link without numbered requests. It checks client histories only if `CLIENTS` is true.
#[derive(Clone)]
struct Unnumbered<const CLIENTS: bool>;

impl<const CLIENTS: bool> Protocol for Unnumbered<CLIENTS> {
    type Core = Replica;
    type Model = Described<Design>;
    type Bug = Never;

    const NAME: &str = "unnumbered";
    const RUN_PROPERTIES: &[&str] = if CLIENTS { PrimaryBackup::RUN_PROPERTIES } else { &[] };

    fn new(_: &Constants, _: Option<Never>) -> Result<Self, ConstantError> {
        Ok(Self)
    }

    fn model(&self) -> Described<Design> {
        Described(Design)
    }

    fn scenario(&self) -> Scenario<Replica> {
        let scenario = Scenario::new(vec![PRIMARY, BACKUP]).crashes(1).within(|replica: &Replica| replica.version <= 1);
        scenario.requests(vec![(PRIMARY, Request::Write { value: 1 })], |_, _| true)
    }

    fn holds(&self, state: &mut State, id: NodeId, node: &Node<Replica>) {
        PrimaryBackup.holds(state, id, node);
    }

    fn sends(&self, state: &mut State, sent: &Envelope<Message>) {
        PrimaryBackup.sends(state, sent);
    }

    fn explanations(&self, from: &State, event: &Event<Replica>, sent: &[Envelope<Message>]) -> Vec<Vec<Action>> {
        PrimaryBackup.explanations(from, event, sent)
    }

    fn judge_run(&self, run: &Run<Replica>) -> Result<(), (&'static str, String)> {
        PrimaryBackup.judge_run(run)
    }
}

/// The project's model and link, with one of the mistakes below. The model's default value has no false property.
#[derive(Clone, Default)]
struct Mistaken<const MISTAKE: u8> {
    max_version: Option<u64>,
}

const FALSE_PROPERTY: u8 = 0;
const UNLISTED_ACTION: u8 = 1;
const NO_INITIAL_STATE: u8 = 2;
const MISSING_NODE: u8 = 3;
const DISABLED_ACTION: u8 = 4;

impl<const MISTAKE: u8> Model for Mistaken<MISTAKE> {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        if MISTAKE == NO_INITIAL_STATE { Vec::new() } else { Design.init_states() }
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        Design.actions(state, actions);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        Design.next_state(state, action)
    }

    fn within_boundary(&self, state: &State) -> bool {
        state.written <= self.max_version.unwrap_or(1)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("at most one write commits", |_, state: &State| state.committed <= 1)]
    }
}

impl<const MISTAKE: u8> PlainModel for Mistaken<MISTAKE> {
    const NAME: &str = "mistaken";
    const ACTIONS: &[&str] =
        if MISTAKE == UNLISTED_ACTION { &["Write", "Resend", "Commit", "CrashPrimary"] } else { Design::ACTIONS };

    fn nodes(&self) -> usize {
        Design.nodes()
    }

    fn node(&self, action: &Action) -> Option<NodeId> {
        Design.node(action)
    }
}

impl<const MISTAKE: u8> Protocol for Mistaken<MISTAKE> {
    type Core = Replica;
    type Model = Described<Self>;
    type Bug = Never;

    const NAME: &str = "mistaken";

    fn new(_: &Constants, _: Option<Never>) -> Result<Self, ConstantError> {
        Ok(Self { max_version: Some(3) })
    }

    fn model(&self) -> Described<Self> {
        Described(self.clone())
    }

    fn scenario(&self) -> Scenario<Replica> {
        let scenario = PrimaryBackup.scenario();
        if MISTAKE == MISSING_NODE {
            scenario.requests(vec![(NodeId(2), Request::Read { id: 1 })], |_, _| true)
        } else {
            scenario
        }
    }

    fn holds(&self, state: &mut State, id: NodeId, node: &Node<Replica>) {
        PrimaryBackup.holds(state, id, node);
    }

    fn sends(&self, state: &mut State, sent: &Envelope<Message>) {
        PrimaryBackup.sends(state, sent);
    }

    fn explanations(&self, from: &State, event: &Event<Replica>, sent: &[Envelope<Message>]) -> Vec<Vec<Action>> {
        if MISTAKE == DISABLED_ACTION {
            vec![vec![Action::Commit(9)]]
        } else {
            PrimaryBackup.explanations(from, event, sent)
        }
    }
}

/// The project's link with two gaps, of which it accepts one. The boundary leaves a property partly tested, and the
/// model has no room for the second write.
#[derive(Clone)]
struct Narrow;

impl Protocol for Narrow {
    type Core = Replica;
    type Model = Described<Design>;
    type Bug = Never;

    const NAME: &str = "narrow";
    const ACCEPTED_GAPS: &[(&str, &str)] = &[("partly-tested:stays ordered", "the versions have no end")];

    fn new(_: &Constants, _: Option<Never>) -> Result<Self, ConstantError> {
        Ok(Self)
    }

    fn model(&self) -> Described<Design> {
        Described(Design)
    }

    fn scenario(&self) -> Scenario<Replica> {
        Unnumbered::<false>.scenario()
    }

    fn holds(&self, state: &mut State, id: NodeId, node: &Node<Replica>) {
        PrimaryBackup.holds(state, id, node);
    }

    fn sends(&self, state: &mut State, sent: &Envelope<Message>) {
        PrimaryBackup.sends(state, sent);
    }

    fn explanations(&self, from: &State, event: &Event<Replica>, sent: &[Envelope<Message>]) -> Vec<Vec<Action>> {
        PrimaryBackup.explanations(from, event, sent)
    }

    fn fitted(
        &self,
        _: Time,
        before: &Node<Replica>,
        _: &Event<Replica>,
        _: &Node<Replica>,
        _: &[Envelope<Message>],
    ) -> Option<Self> {
        before.core().is_none_or(|replica| replica.version <= 1).then_some(Self)
    }

    fn properties(&self) -> Vec<Temporal<Cluster<Self>>> {
        let is_ordered = |_: &Cluster<Self>, state: &steps::State<Replica>| {
            state.nodes().filter_map(Node::core).all(|replica| replica.committed <= replica.version)
        };
        ["stays ordered", "settles"].map(|name| Temporal::eventually_always(name, is_ordered, Vec::new())).into()
    }
}

fn failure(check: fn()) -> String {
    *catch_unwind(check).expect_err("the check passes").downcast().unwrap()
}

#[test]
fn the_tutorial_quotes_the_divergence() {
    let said = failure(conform_protocol::<stores_old_version::link::PrimaryBackup>);
    let page = include_str!("../../docs/tutorials/check-code.md");
    let quoted = page.split("```").find_map(|block| block.strip_prefix("text\n")).unwrap();
    for part in quoted.lines().flat_map(|line| line.split("...")) {
        assert!(said.contains(part.trim()), "check-code.md quotes `{part}`, but the output is:\n{said}");
    }

    // The initial state has a line for each part of a node.
    let mut initial = said.lines().take_while(|line| !line.contains("a client asks"));
    assert!(initial.any(|line| line.split_whitespace().eq(["nodes[1].disk", "<<>>"])), "{said}");
}

#[test]
fn a_timer_that_recovery_does_not_arm_is_found() {
    let said = failure(conform_protocol::<forgets_timer::link::PrimaryBackup>);
    assert!(said.contains("can take every step") && said.contains("node 0 restarts"), "{said}");
    assert!(said.contains("no event of the code takes this step: Resend"), "{said}");
}

#[test]
fn a_wrong_value_is_found_although_the_model_has_none() {
    let said = failure(conform_protocol::<drops_value::link::PrimaryBackup>);
    assert!(said.contains("`linearizable`") && said.contains("the longest valid order:"), "{said}");
    let first = said.lines().skip_while(|line| !line.starts_with("  impossible")).nth(1).unwrap();
    assert!(first.starts_with("    Read {") && first.ends_with("value: 0 }"), "{said}");

    // The history comes with its events and its seed.
    assert_contains(&said, &["a client asks node 1: Read", "; it replies Value"]);
    assert_contains(&said, &["`conform primary-backup --link client-histories --seed "]);
}

#[test]
fn a_reply_without_a_request_is_a_violation() {
    let said = failure(conform_protocol::<loses_id::link::PrimaryBackup>);
    assert!(said.contains("answers no request"), "{said}");
}

#[test]
fn client_histories_are_optional() {
    conform_protocol::<Unnumbered<false>>();
}

#[test]
fn a_link_that_the_system_lacks_is_refused() {
    if let Some((_, command)) = child::command() {
        child::serve(Registry::new().protocol::<Unnumbered<false>>(), &command);
    }
    let here = tempfile::tempdir().unwrap();
    for (systems, error) in [("unnumbered", "unnumbered has no"), ("--all", "no system has")] {
        let printed = child::run(here.path(), "", &format!("conform {systems} --link client-histories"), 2);
        assert_contains(&printed, &[&format!("{error} client histories")]);
    }
}

#[test]
fn the_gaps_of_links_fail_a_test_unless_they_are_accepted() {
    let said = failure(conform_protocol::<Narrow>);
    assert!(said.contains(r#"add `.accept(["partly-tested:settles"])`"#), "{said}");
    let said = failure(|| Checks::new().accept(["partly-tested"]).conform_protocol::<Narrow>());
    assert!(said.contains(r#"add `.accept(["unjudged-steps"])`"#), "{said}");
    Checks::new().accept(["partly-tested:settles", "unjudged-steps"]).conform_protocol::<Narrow>();
}

#[test]
fn the_gaps_of_links_fail_a_command_unless_they_are_accepted() {
    if let Some((_, command)) = child::command() {
        child::serve(Registry::new().protocol::<Narrow>(), &command);
    }
    let here = tempfile::tempdir().unwrap();
    let run = |command: &str, code| child::run(here.path(), "", command, code);

    for command in ["conform narrow", "conform narrow --format json", "verify narrow --profile quick --quiet"] {
        let printed = run(&format!("{command} --junit results.xml"), 20);
        for text in [printed, fs::read_to_string(here.path().join("results.xml")).unwrap()] {
            let has_both = text.contains("--accept partly-tested:settles`") && text.contains("--accept unjudged-steps");
            assert!(has_both && !text.contains("partly-tested:stays"), "{command}: {text}");
        }
        let printed = run(&format!("{command} --accept partly-tested:settles --accept unjudged-steps"), 0);
        assert!(printed.contains("only partly tested, since the versions have no end"), "{command}: {printed}");
    }

    run("conform narrow --seed 1 --record run.jsonl --accept unjudged-steps", 0);
    for command in ["conform --trace run.jsonl", "replay run.jsonl"] {
        assert!(run(command, 20).contains("--accept unjudged-steps"));
        run(&format!("{command} --accept unjudged-steps"), 0);
    }
}

#[test]
fn a_model_that_two_protocols_share_is_registered_once() {
    let registry = Registry::new().protocol::<PrimaryBackup>().protocol::<Unnumbered<false>>();
    registry.validate().unwrap();
    assert_eq!((registry.models().len(), registry.systems().len()), (1, 2));
}

#[test]
fn the_invariants_of_a_plain_model_are_checked_at_the_bounds_of_the_code() {
    proofmark_engine::check!(Mistaken::<FALSE_PROPERTY>::default());
    let said = failure(conform_protocol::<Mistaken<FALSE_PROPERTY>>);
    assert!(said.contains("violates `at most one write commits`") && said.contains("Commit(2)"), "{said}");
}

#[test]
fn a_divergence_with_numbered_requests_comes_with_a_shortened_run() {
    let system = proofmark_harness::steps::links_of::<stores_old_version::link::PrimaryBackup>();
    let plan = Plan { seeds: 0..200, shrink: true, ..Plan::default() };
    let (found, _) = system.simulate(&plan, &[Link::TraceValidation], &()).unwrap().remove(0);
    let lines = system.failed_run(&plan, &found).unwrap();
    assert!(lines.len() < found.divergence.unwrap().events / 2, "{lines:#?}");
    assert!(lines.last().unwrap().contains("node 1 receives from 0: Update"), "{lines:#?}");
}

#[test]
fn mistakes_in_a_link_are_refused_with_advice() {
    assert_contains(&failure(conform_protocol::<Unnumbered<true>>), &["`Scenario::numbered`"]);
    assert_contains(&failure(conform_protocol::<Mistaken<UNLISTED_ACTION>>), &["add \"Store\" to `ACTIONS`"]);
    assert_contains(&failure(conform_protocol::<Mistaken<NO_INITIAL_STATE>>), &["return one from `init_states`"]);
    assert_contains(&failure(conform_protocol::<Mistaken<MISSING_NODE>>), &["there is no node 2", "`Scenario::new`"]);
}

#[test]
fn a_divergence_shows_a_plain_state_with_the_names_of_its_types() {
    let said = failure(conform_protocol::<Mistaken<DISABLED_ACTION>>);
    assert!(said.contains("its state is State { written: 0,"), "{said}");
}
