//! Tests of how actor models are shown.

use super::{Registry, Reports, exit, reports};
use proofmark_check::actors::{Actors, CheckableActor, CheckableHistory};
use proofmark_check::state_space::Walk;
use proofmark_check::state_text::differences;
use proofmark_check::{AnyModel, Step, steps_text::UNSTYLED};
use proofmark_explore::predicate::Predicate;
use proofmark_vocabulary::{Describe, Fault, Model, Plain, Scene, Value};
use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Envelope, Id, LossyNetwork, Network, Out, model_timeout};
use stateright::semantics::register::{Register, RegisterOp, RegisterRet};
use stateright::semantics::{ConsistencyTester, LinearizabilityTester};
use std::borrow::Cow;
use std::sync::Arc;

struct Node;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Message {
    Data { number: u8 },
    Ack,
}

impl Actor for Node {
    type Msg = Message;
    type State = Vec<u8>;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> Vec<u8> {
        if id == Id::from(0) {
            out.send(Id::from(1), Message::Data { number: 1 });
        }
        Vec::new()
    }

    fn on_msg(&self, _: Id, got: &mut Cow<Vec<u8>>, from: Id, message: Message, out: &mut Out<Self>) {
        if let Message::Data { number } = message {
            got.to_mut().push(number);
            out.send(from, Message::Ack);
        }
    }
}

/// Actor 0 sends a message whenever it starts, and once more when its timer fires.
struct Pinger;

impl Actor for Pinger {
    type Msg = &'static str;
    type State = bool;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn name(&self) -> String {
        "<pinger>".to_owned()
    }

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> bool {
        if id == Id::from(0) {
            out.send(Id::from(1), "<b>");
            out.set_timer((), model_timeout());
        }
        false
    }

    fn on_msg(&self, _: Id, got: &mut Cow<bool>, _: Id, _: &'static str, _: &mut Out<Self>) {
        *got.to_mut() = true;
    }

    fn on_timeout(&self, _: Id, _: &mut Cow<bool>, (): &(), out: &mut Out<Self>) {
        out.send(Id::from(1), "<b>");
    }
}

fn pingers() -> ActorModel<Pinger> {
    let model =
        ActorModel::new((), ()).actors([Pinger, Pinger]).init_network(Network::new_unordered_nonduplicating([]));
    model.lossy_network(LossyNetwork::Yes).max_crashes(1).within_boundary(|(), state| state.network.len() <= 2)
}

/// Takes the actions with these words, and returns their scenes and the lines that follow the initial state.
fn take<A: CheckableActor, H: CheckableHistory>(
    model: ActorModel<A, (), H>,
    words: &[&str],
) -> (Vec<Scene>, Vec<String>) {
    let model = Actors::new(model);
    let mut state = model.init_states().remove(0);
    let (mut scenes, mut steps) = (Vec::new(), vec![Step::of(&model, None, &state)]);
    for words in words {
        let mut enabled = model.next_steps(&state).into_iter();
        let (action, next) = enabled.find(|(action, _)| model.action_in_words(action) == *words).expect(words);
        scenes.push(model.scene(&state, &action, &next));
        steps.push(Step::of(&model, Some(&action), &next));
        state = next;
    }
    (scenes, UNSTYLED.behaviour(&steps, None).into_iter().skip_while(|line| !line.starts_with('1')).collect())
}

fn relay() -> ActorModel<Node> {
    ActorModel::new((), ()).actors([Node, Node]).init_network(Network::new_ordered([]))
}

#[test]
fn a_step_has_a_sentence_a_scene_and_its_changes() {
    let model = Actors::new(relay());
    let before = model.init_states().remove(0);
    let (action, after) = model.next_steps(&before).remove(0);
    assert_eq!(model.scene(&before, &action, &after), Scene::at(1).receives(0, "Data { number: 1 }").sends(0, "Ack"));
    assert_eq!(model.scene(&after, &action, &after).sent, []);
    assert_eq!(
        UNSTYLED.behaviour(&[Step::of(&model, None, &before), Step::of(&model, Some(&action), &after)], None),
        [
            "0  initially",
            "     actor0   []",
            "     actor1   []",
            "     network  [(0 → 1: Data { number: 1 })]",
            "1  actor 1 receives Data { number: 1 } from actor 0",
            "     actor1   [] -> [1]",
            "     network  - (0 → 1: Data { number: 1 })",
            "     network  + (1 → 0: Ack)",
        ]
    );
    assert_eq!(UNSTYLED.state(&Plain(relay()).value(&before)).len(), 7);
}

#[test]
fn timeouts_losses_crashes_and_restarts_have_scenes_and_each_copy_of_a_message_counts() {
    let loss = r#"the network loses "<b>" from <pinger> 0 to <pinger> 1"#;
    let (scenes, lines) = take(pingers(), &["<pinger> 0 times out", loss, "<pinger> 0 crashes", "<pinger> 0 restarts"]);
    let sends = Scene::at(0).sends(1, r#""<b>""#);
    let dropped = Scene::default().fault(Fault::Drop).loses(sends.sent[0].clone());
    assert_eq!(scenes, [sends.clone(), dropped, Scene::at(0).fault(Fault::Crash), sends.fault(Fault::Restart)]);
    assert_eq!(
        lines,
        [
            "1  <pinger> 0 times out",
            "     timers[0]  {()} -> {}",
            "     network    + (0 → 1: <b>)",
            &format!("2  {loss}"),
            "     network  - (0 → 1: <b>)",
            "3  <pinger> 0 crashes",
            "     crashed  {} -> {0}",
            "4  <pinger> 0 restarts",
            "     crashed    {0} -> {}",
            "     timers[0]  {} -> {()}",
            "     network    + (0 → 1: <b>)",
        ]
    );
}

#[test]
fn a_duplicating_network_keeps_a_delivered_message() {
    let receipt = "actor 1 receives Data { number: 1 } from actor 0";
    let (scenes, lines) = take(relay().init_network(Network::new_unordered_duplicating([])), &[receipt, receipt]);
    assert_eq!(scenes[1], Scene::at(1).receives(0, "Data { number: 1 }").sends(0, "Ack"));
    assert_eq!(
        lines[1..],
        [
            "     actor1          [] -> [1]",
            "     last_delivered  None -> (0 → 1: Data { number: 1 })",
            "     network         + (1 → 0: Ack)",
            &format!("2  {receipt}"),
            "     actor1  [1] -> [1, 1]",
        ]
    );
}

#[test]
fn a_consistency_tester_is_shown_by_its_calls() {
    let mut history = LinearizabilityTester::new(Register('a'));
    history.on_invoke(Id::from(0), RegisterOp::Write('b')).unwrap();
    let model = ActorModel::new((), history).actors([Node, Node]).init_network(Network::new_ordered([]));
    let model = model.record_msg_in(|(), history, Envelope { src, .. }| {
        let mut history = history.clone();
        history.on_return(src, RegisterRet::WriteOk).ok()?.on_invoke(src, RegisterOp::Read).ok()?;
        Some(history)
    });
    assert_eq!(
        take(model, &["actor 1 receives Data { number: 1 } from actor 0"]).1[2..4],
        [
            "     history[actor 0, call 1]  Write(b) pending -> Write(b) returned WriteOk",
            "     history[actor 0, call 2]  nothing -> Read pending",
        ]
    );
}

#[test]
fn the_report_draws_lanes_and_arrows_and_escapes_their_texts() {
    let model = || pingers().property(Expectation::Always, "nothing arrives", |_, state| !*state.actor_states[1]);
    let Reports { code, page, .. } = reports(Registry::new().actors("pingers", "", model), &["check", "pingers"]);
    assert_eq!(code, exit::SAFETY);
    let paths = |class: &str| page.matches(&format!("<path class=\"{class}\"")).count();
    assert_eq!([paths("lane"), paths("received"), paths("step")], [2, 1, 1]);
    assert!(page.contains("<title>&#34;&#60;b&#62;&#34;</title>") && page.contains(">&#60;pinger&#62; 0</text>"));
    assert!(!page.contains("<b>") && !page.contains("<pinger>"));
}

#[test]
fn the_report_draws_an_initial_message_that_no_step_receives() {
    let model = || pingers().property(Expectation::Always, "nothing crashes", |_, state| !state.crashed[0]);
    let Reports { code, page, .. } = reports(Registry::new().actors("pingers", "", model), &["check", "pingers"]);
    assert_eq!(code, exit::SAFETY);
    assert_eq!(page.matches("<path class=\"in-flight\"").count(), 1);
}

#[test]
fn a_replay_on_a_changed_model_names_the_fields_and_messages_that_differ() {
    let model = Actors::new(relay());
    let before = model.init_states().remove(0);
    let (_, after) = model.next_steps(&before).remove(0);
    let shown = |value: Option<Value>| value.map_or_else(|| "absent".to_owned(), |value| value.to_string());
    let lines: Vec<_> = differences(&model.value(&before), &model.value(&after))
        .into_iter()
        .map(|change| format!("{}: {}, {}", change.path, shown(change.before), shown(change.after)))
        .collect();
    let messages = ["network: (0 → 1: Data { number: 1 }), absent", "network: absent, (1 → 0: Ack)"];
    assert_eq!(lines, [&["actor1: [], [1]"][..], &messages].concat());
}

#[test]
fn predicates_name_the_fields_of_actor_models_and_plain_models() {
    let holds = |walk: &mut Walk, text: &str| {
        let predicate = Predicate::compile(text).unwrap();
        assert!(predicate.refuse_unknown(walk).is_ok(), "{text}");
        assert_eq!(predicate.holds(walk, 0, None), Ok(true), "{text}");
    };
    let sent = r#"actor1 == [] && network.exists(m, m.dst == 1 && m.msg.tag == "Data" && m.msg.number == 1)"#;
    holds(&mut Walk::of(AnyModel::new(Arc::new(Actors::new(relay())))), sent);
    holds(&mut Walk::of(AnyModel::new(Arc::new(Plain(relay())))), r#"actor_states[1] == [] && state.contains("Data")"#);
}

#[test]
fn only_an_actor_model_that_is_registered_as_plain_gets_the_advice() {
    let registry = Registry::new().plain("plain", "", relay).actors("actors", "", relay).plain("other", "", || ());
    let advice = |name| registry.find(name).unwrap().case(None, &[], None).unwrap().subject.advice();
    assert!(advice("plain").unwrap().contains("`Registry::actors`"));
    assert_eq!((advice("actors"), advice("other")), (None, None));
}
