//! Traces whose values `serde_json` has written.

use crate::external_trace::{Input, TraceOptions, follow};
use proofmark_base::Verdict;
use proofmark_check::AnyModel;
use proofmark_vocabulary::{Describe, Model, Plain, Value};
use serde::Serialize;
use serde_json::{Value as Json, json};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::fmt::{self, Debug};
use std::sync::Arc;

/// The `Debug` text of a value. With it, one model serves for all types.
#[derive(Clone, PartialEq, Eq, Hash)]
struct DebugText(String);

impl Debug for DebugText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A model whose variable `x` never changes, and whose only action has `x` as its argument.
struct Constant {
    x: DebugText,
    described: Value,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct State {
    x: DebugText,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Action<T> {
    ReadValue(T),
}

impl Model for Constant {
    type State = State;
    type Action = Action<DebugText>;

    fn init_states(&self) -> Vec<State> {
        vec![State { x: self.x.clone() }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Self::Action>) {
        actions.push(Action::ReadValue(state.x.clone()));
    }

    fn next_state(&self, state: &State, _: Self::Action) -> Option<State> {
        Some(state.clone())
    }
}

impl Describe for Constant {
    fn action_kinds(&self) -> &'static [&'static str] {
        &["ReadValue"]
    }

    fn action_kind(&self, _: &Self::Action) -> usize {
        0
    }

    fn action_in_words(&self, _: &Self::Action) -> String {
        "the value is read".to_owned()
    }

    fn value(&self, _: &State) -> Value {
        Value::record([("x", self.described.clone())])
    }
}

fn plain(x: &dyn Debug) -> AnyModel {
    AnyModel::new(Arc::new(Plain(Constant { x: DebugText(format!("{x:#?}")), described: Value::record([]) })))
}

fn described(x: &dyn Debug, described: Value) -> AnyModel {
    AnyModel::new(Arc::new(Constant { x: DebugText(format!("{x:#?}")), described }))
}

fn conforms(model: &AnyModel, event: &Json) -> bool {
    let result =
        follow("constant", model, &[Input::text("trace", &event.to_string())], &TraceOptions::new(100)).unwrap();
    assert!(matches!(result.found.verdict, Verdict::Ok | Verdict::Diverged), "{event}");
    result.found.verdict == Verdict::Ok
}

fn shows(model: &AnyModel, path: &str, value: &Json) -> bool {
    conforms(model, &json!({"node": 0, "action": "ReadValue", "state": {path: value}}))
}

/// Asserts that each value conforms to its own model and to no other, wherever an event has it.
fn assert_only_own_model(cases: &[(Json, AnyModel)]) {
    for (recorded, _) in cases {
        let action = json!(Action::ReadValue(recorded));
        let events = [
            json!({"node": 0, "action": "ReadValue", "state": {"x": recorded}, "sent": [recorded]}),
            json!({"node": 0, "action": action}),
            // The layer of the recorder, and tracing-subscriber.
            json!({"node": 0, "action": "\"read_value\"", "state": {"x": recorded.to_string()}}),
            json!({"target": "proofmark", "fields": {"node": 0, "action": "ReadValue", "x": recorded.to_string()}}),
            json!({"target": "proofmark", "fields": {"node": 0, "action": action.to_string()}}),
        ];
        for (modelled, model) in cases {
            for event in &events {
                assert_eq!(conforms(model, event), recorded == modelled, "{event} against {modelled}");
            }
        }
    }
}

fn assert_plain<T: Debug + Serialize>(values: &[T]) {
    let cases: Vec<_> = values.iter().map(|value| (json!(value), plain(value))).collect();
    assert_only_own_model(&cases);
}

fn assert_described<T: Debug + Serialize>(values: &[T], describe: impl Fn(&T) -> Value) {
    let cases: Vec<_> = values.iter().map(|value| (json!(value), described(value, describe(value)))).collect();
    assert_only_own_model(&cases);
    assert_plain(values);
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
enum Message {
    Ping,
    Pong,
    Vote(u8),
    Veto(u8),
    Append(u8, u8),
    Accept { slot: u8 },
    Reject { slot: u8 },
}

const MESSAGES: [Message; 10] = [
    Message::Ping,
    Message::Pong,
    Message::Vote(1),
    Message::Vote(2),
    Message::Veto(1),
    Message::Append(1, 2),
    Message::Append(2, 1),
    Message::Accept { slot: 1 },
    Message::Accept { slot: 2 },
    Message::Reject { slot: 1 },
];

impl From<Message> for Value {
    fn from(message: Message) -> Self {
        let variant = |name: &str, content| Self::Variant(name.to_owned(), Box::new(content));
        match message {
            Message::Ping => "ping".into(),
            Message::Pong => variant("Pong", Self::record([])),
            Message::Vote(node) => variant("Vote", node.into()),
            Message::Veto(node) => variant("Veto", node.into()),
            Message::Append(term, index) => variant("Append", Self::list([term, index])),
            Message::Accept { slot } => variant("Accept", Self::record([("slot", slot.into())])),
            Message::Reject { slot } => variant("Reject", Self::record([("slot", slot.into())])),
        }
    }
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
struct Newtype<T>(T);

#[derive(Debug, Serialize)]
struct Server {
    leader: Option<Newtype<u8>>,
    inboxes: BTreeMap<&'static str, BTreeSet<Message>>,
}

fn server(leader: Option<u8>, messages: &[Message]) -> Server {
    Server { leader: leader.map(Newtype), inboxes: [("a", messages.iter().copied().collect())].into() }
}

#[test]
fn an_array_is_a_set_in_any_order_or_a_list_in_its_order() {
    let lists = [vec![], vec![1_u8], vec![2], vec![1, 2], (0..20).collect()];
    assert_described(&lists.map(HashSet::<u8>::from_iter), |set| Value::set(set.clone()));
    assert_described(&[vec![], vec![1_u8, 2], vec![2, 1], vec![1, 2, 2]], |list| Value::list(list.clone()));
    assert!(!shows(&plain(&BTreeSet::from([1, 2])), "x", &json!([1, 1])));
}

#[test]
fn an_object_is_a_map_with_any_keys() {
    let maps = [vec![], vec![(0, 5)], vec![(0, 5), (1, 6)], vec![(0, 6), (1, 5)]].map(BTreeMap::<u8, u8>::from_iter);
    assert_described(&maps, |map| Value::fields(map.iter().map(|(key, &value)| (key.to_string(), value.into()))));
    assert_described(&maps, |map| Value::list(map.values().copied()));
    assert_described(&maps, |map| Value::set(map.iter().map(|(&key, &value)| Value::list([key, value]))));

    assert_plain(&[Message::Ping, Message::Pong].map(|key| BTreeMap::from([(key, 1)])));
    assert_plain(&[-1, 1, 10].map(|key| BTreeMap::from([(Newtype(key), 1)])));
    assert_plain(&["a", "A", "b"].map(|key| BTreeMap::from([(Newtype(key), 1)])));
    assert_plain(&["a", "A", "a: b", "f(a)", "#1", "type"].map(|key| HashMap::from([(key, "v"), ("z", "w")])));
}

#[test]
fn options_tuples_and_newtypes_are_compared_by_their_content() {
    #[derive(Debug, Serialize)]
    struct Ballot(u8, u8);

    assert_described(&[None, Some(0_u8), Some(1)], |&option| option.into());
    assert_described(&[Ballot(1, 2), Ballot(2, 1)], |ballot| Value::list([ballot.0, ballot.1]));
    assert_described(&[0, usize::MAX - 1, usize::MAX].map(Newtype), |number| number.0.into());
    assert_plain(&[None, Some(vec![]), Some(vec![None]), Some(vec![Some((1,))])]);
    assert_plain(&[(true, 'a', ()), (true, 'A', ()), (false, 'a', ()), (false, '\'', ())]);
    assert_plain(&[Ok(Ok(1)), Ok(Err(1)), Err(1)]);
}

#[test]
fn strings_are_compared_exactly() {
    assert_plain(&["", "ann", "Ann", "a_nn", "1", "it's \"so\"\n", "a\\b", "é"]);
    assert!(!shows(&plain(&Some("None")), "x", &Json::Null));
}

#[test]
fn a_variant_must_have_its_name_and_its_content() {
    assert_described(&MESSAGES, |&message| message.into());
    assert_described(&MESSAGES.map(|message| BTreeSet::from([None, Some(message)])), |set| Value::set(set.clone()));
    assert!(!shows(&described(&(), Message::Vote(1).into()), "x", &json!(1)));
}

#[test]
fn variants_may_be_renamed_and_have_a_tag() {
    #[derive(Debug, Serialize)]
    #[serde(tag = "type", rename_all = "snake_case", rename_all_fields = "camelCase")]
    enum Internal {
        NotStarted,
        Leads { since_term: u8 },
        Follows { since_term: u8 },
    }

    #[derive(Debug, Serialize)]
    #[serde(tag = "tag", content = "value", rename_all = "UPPERCASE")]
    enum Adjacent {
        Idle,
        Reads(u8, u8),
        Writes(u8, u8),
    }

    let leads = |since_term| Internal::Leads { since_term };
    assert_plain(&[Internal::NotStarted, leads(1), leads(2), Internal::Follows { since_term: 1 }]);
    assert_plain(&[Adjacent::Idle, Adjacent::Reads(1, 2), Adjacent::Reads(2, 1), Adjacent::Writes(1, 2)]);
}

#[test]
fn values_may_be_nested() {
    assert_plain(&[
        server(None, &[]),
        server(Some(1), &[]),
        server(Some(1), &MESSAGES),
        server(Some(1), &MESSAGES[..9]),
    ]);
}

#[test]
fn a_path_leads_through_options_structs_and_maps() {
    #[derive(Debug, Serialize)]
    struct Tagged {
        tag: Message,
        value: u8,
    }

    let model = plain(&(
        Some(server(Some(1), &[Message::Ping])),
        BTreeSet::from(["a"]),
        Tagged { tag: Message::Ping, value: 3 },
    ));
    for (path, right, wrong) in [
        ("x.0.leader", json!(1), Json::Null),
        ("x.0.inboxes[a]", json!(["Ping"]), json!([])),
        ("x.0.inboxes[\"a\"][Pong]", json!(false), json!(true)),
        ("x.1[a]", json!(true), json!(false)),
        ("x.2", json!({"tag": "Ping", "value": 3}), json!({"tag": "Pong", "value": 3})),
        ("x.2.tag", json!("Ping"), json!("Pong")),
        ("x.2.value", json!(3), json!(4)),
    ] {
        assert!(shows(&model, path, &right) && !shows(&model, path, &wrong), "{path}");
    }
}

#[test]
fn a_value_may_be_written_as_in_itf_or_as_the_model_shows_it() {
    let model = |name| plain(&Some(BTreeSet::from([name])));
    for recorded in [json!({"tag": "Some", "value": {"#set": ["\"a\""]}}), json!("Some({\"a\"})")] {
        assert!(shows(&model("a"), "x", &recorded) && !shows(&model("b"), "x", &recorded), "{recorded}");
    }
}
