//! Tests of how actor models are shown.

use proofmark_check::actors::Actors;
use proofmark_check::walk::{Space, Walk};
use proofmark_check::{Step, steps_text::UNSTYLED};
use proofmark_explore::predicate::Predicate;
use proofmark_vocabulary::{Describe, Model, Plain, Scene};
use stateright::actor::{Actor, ActorModel, Id, Network, Out};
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
            "     actor1      [] -> [1]",
            "     network[0]  (0 → 1: Data { number: 1 }) -> (1 → 0: Ack)",
        ]
    );
    assert_eq!(UNSTYLED.state(&Plain(relay()).value(&before)).len(), 7);
}

#[test]
fn predicates_name_the_fields_of_actor_models_and_plain_models() {
    let holds = |walk: &mut dyn Walk, text: &str| {
        let predicate = Predicate::compile(text).unwrap();
        assert!(predicate.refuse_unknown(walk).is_ok(), "{text}");
        assert_eq!(predicate.holds(walk, 0, None), Ok(true), "{text}");
    };
    let sent = r#"actor1 == [] && network.exists(m, m.dst == 1 && m.msg.tag == "Data" && m.msg.number == 1)"#;
    holds(&mut Space::of(Arc::new(Actors::new(relay()))), sent);
    holds(&mut Space::of(Arc::new(Plain(relay()))), r#"actor_states[1] == [] && state.contains("Data")"#);
}
