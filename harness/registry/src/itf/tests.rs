use super::*;
use itf::de::{As, Integer};
use proofmark_check::Step;
use proofmark_check::counterexample_file::{Origin, Run};
use proptest::prelude::*;
use serde::Deserialize;

fn saved(states: Vec<Value>) -> Saved {
    let step =
        |(at, state)| Step { action: (at > 0).then(|| "goes on".into()), kind: (at > 0).then(|| "Go".into()), state };
    Saved {
        schema: proofmark_check::counterexample_file::SCHEMA,
        model: "toy".into(),
        bound: "ci".into(),
        constants: BTreeMap::from([("participants".into(), Value::Integer(2)), ("crashes".into(), false.into())]),
        mutant: None,
        property: "agreement".into(),
        kind: "always".into(),
        symmetry: false,
        steps: states.into_iter().enumerate().map(step).collect(),
        back_to: Some(1),
        explanation: None,
        run: Box::default(),
    }
}

fn variant(tag: &str, value: impl Into<Value>) -> Value {
    Value::Variant(tag.into(), Box::new(value.into()))
}

/// A state with a value of every kind, and with names that are none in other languages.
fn every_kind() -> Value {
    Value::record([
        ("ready", true.into()),
        ("count", Value::Integer(i64::MIN)),
        ("small", Value::Integer(-3)),
        ("names", Value::set(["a", "b"])),
        ("votes", Value::list([1_i64, 2])),
        ("prepared", variant("Prepared", 0_i64)),
        ("promise", variant("Promise", Value::record([("ballot", 1_i64.into())]))),
        ("phase", variant("1a", Value::record([("ballot", 1_i64.into())]))),
        ("sent", Value::record([("from", 0_i64.into()), ("#to", 1_i64.into())])),
    ])
}

/// Apalache's ADR 015, "The ITF Format", as a JSON schema.
fn schema() -> jsonschema::Validator {
    let schema = serde_json::from_str(include_str!("schema.json")).unwrap();
    jsonschema::validator_for(&schema).unwrap()
}

#[test]
fn every_kind_of_value_is_an_expression_of_the_format() {
    let trace = trace(&saved(vec![every_kind(), every_kind()]));

    let problems: Vec<_> = schema().iter_errors(&trace).map(|error| error.to_string()).collect();
    assert_eq!(problems, Vec::<String>::new(), "{trace:#}");
    assert_eq!(trace["params"], json!(["crashes", "participants"]));
    assert_eq!(trace["loop"], json!(1));
    let [first, second] = [0, 1].map(|at| &trace["states"][at]);
    assert_eq!(first["participants"], json!({ "#bigint": "2" }));
    assert_eq!(second["#meta"], json!({ "index": 1, "action": "goes on", "kind": "Go" }));
    assert_eq!(second["count"], json!({ "#bigint": i64::MIN.to_string() }));
    assert_eq!(second["prepared"], json!({ "tag": "Prepared", "value": { "value": { "#bigint": "0" } } }));
    assert_eq!(second["promise"], json!({ "tag": "Promise", "value": { "ballot": { "#bigint": "1" } } }));
    assert_eq!(second["phase"], json!({ "#tup": ["1a", { "ballot": { "#bigint": "1" } }] }));
    assert_eq!(second["sent"], json!({ "#map": [["#to", { "#bigint": "1" }], ["from", { "#bigint": "0" }]] }));
}

#[test]
fn a_state_without_fields_is_one_variable() {
    let trace = trace(&saved(vec![Value::from("State { .. }"), Value::from("Done")]));

    assert!(schema().is_valid(&trace), "{trace:#}");
    assert_eq!(trace["vars"], json!(["state"]));
    assert_eq!(trace["states"][1]["state"], json!("Done"));
}

#[test]
fn the_schema_refuses_what_is_not_itf() {
    for wrong in [
        json!({ "vars": ["x"] }),
        json!({ "vars": ["x"], "states": [{ "x": 1.5 }] }),
        json!({ "vars": ["x"], "states": [{ "x": 1 }] }),
        json!({ "vars": ["x"], "states": [{ "x": { "#set": 1 } }] }),
        json!({ "vars": ["x"], "states": [{ "x": null }] }),
        json!({ "vars": ["x"], "states": [], "loop": "0" }),
    ] {
        assert!(!schema().is_valid(&wrong), "{wrong}");
    }
}

/// The crate `itf` reads what we write, into types of its user.
///
/// Python's `itf-py` 0.5.0 was given the same trace by hand, and the ITF of every counterexample that `check --all --itf`
/// writes: `itf_py.trace_from_json` reads them all. There `prepared` is `Prepared(value=0)`, `phase` is
/// `('1a', Rec(ballot=1))` and `sent` is `{'#to': 1, 'from': 0}`.
#[test]
fn the_crate_for_itf_reads_it() {
    #[derive(Debug, PartialEq, Deserialize)]
    struct State {
        ready: bool,
        #[serde(with = "As::<Integer>")]
        count: i64,
        names: BTreeSet<String>,
        #[serde(with = "As::<Vec<Integer>>")]
        votes: Vec<u8>,
        prepared: Message,
        promise: Message,
    }
    #[derive(Debug, PartialEq, Deserialize)]
    #[serde(tag = "tag", content = "value")]
    enum Message {
        Prepared {
            #[serde(with = "As::<Integer>")]
            value: u8,
        },
        Promise {
            #[serde(with = "As::<Integer>")]
            ballot: u8,
        },
    }
    let explained = Saved { mutant: Some("bug".into()), explanation: Some("why".into()), ..saved(vec![every_kind()]) };
    let read: itf::Trace<State> = itf::trace_from_value(trace(&explained)).unwrap();
    assert_eq!(read.meta.other["model"], "toy");
    assert_eq!(read.meta.other["constants"], "{\"crashes\":false,\"participants\":2}");
    assert_eq!(read.loop_index, Some(1));
    assert_eq!(read.states[0].meta.index, Some(0));
    let expected = State {
        ready: true,
        count: i64::MIN,
        names: BTreeSet::from(["a".into(), "b".into()]),
        votes: vec![1, 2],
        prepared: Message::Prepared { value: 0 },
        promise: Message::Promise { ballot: 1 },
    };
    assert_eq!(read.states[0].value, expected);
}

/// The form of commit f218c26.
#[test]
fn the_first_version_is_read() {
    let text = r##"{
      "#meta": {
        "bound": "ci", "constants": { "crashes": false, "participants": 2 }, "description": "`agreement` of toy fails",
        "format": "ITF", "format-description": "https://apalache-mc.org/docs/adr/015adr-trace.html",
        "kind": "always", "model": "toy", "mutant": null, "property": "agreement"
      },
      "params": ["participants"],
      "vars": ["large", "msgs", "sent"],
      "states": [
        { "#meta": { "index": 0 }, "participants": 2, "large": { "#bigint": "-9223372036854775808" },
          "msgs": { "#set": [{ "tag": "Prepared", "value": 0 }] }, "sent": { "#map": [["#to", 1]] } },
        { "#meta": { "index": 1, "action": "goes on" }, "large": 7, "msgs": { "#set": [] },
          "sent": { "tag": "Only", "value": { "value": 1 } } }
      ],
      "loop": 1
    }"##;
    let (read, _) = read(text).unwrap();
    let states = [
        Value::record([
            ("large", Value::Integer(i64::MIN)),
            ("msgs", Value::Set(BTreeSet::from([variant("Prepared", 0_i64)]))),
            ("sent", Value::record([("#to", 1_i64.into())])),
        ]),
        Value::record([
            ("large", 7_i64.into()),
            ("msgs", Value::Set(BTreeSet::new())),
            ("sent", variant("Only", Value::record([("value", 1_i64.into())]))),
        ]),
    ];
    let mut expected = Saved { symmetry: true, ..saved(states.into()) };
    expected.steps[1].kind = None;
    assert_eq!(read, expected);
}

fn any_value() -> impl Strategy<Value = Value> {
    let names = || prop_oneof!["[a-z]{1,3}", Just("value".to_owned()), Just("from".to_owned()), "[#_1 ]a?"];
    let leaf = prop_oneof![
        any::<bool>().prop_map(Value::from),
        any::<i64>().prop_map(Value::from),
        "[a-z]{0,4}".prop_map(Value::from),
    ];
    leaf.prop_recursive(3, 24, 4, move |inner| {
        prop_oneof![
            prop::collection::btree_set(inner.clone(), 0..4).prop_map(Value::Set),
            prop::collection::vec(inner.clone(), 0..4).prop_map(Value::List),
            prop::collection::btree_map(names(), inner.clone(), 0..4).prop_map(Value::Record),
            (names(), inner.clone()).prop_map(|(tag, value)| Value::Variant(tag, Box::new(value))),
            (names(), inner).prop_map(|(tag, value)| Value::record([("tag", tag.into()), ("value", value)])),
        ]
    })
}

#[test]
fn the_run_of_a_driver_is_read_back() {
    let origins = vec![Origin { seed: u64::MAX, moves: vec![true, false] }];
    let kept = saved(vec![every_kind()]).with_run(Run { origins, is_flaky: true, ..Run::default() });
    assert_eq!(read(&trace(&kept).to_string()).ok().map(|(back, _)| back), Some(kept));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(300))]

    /// A counterexample survives a round trip through ITF.
    #[test]
    fn what_is_written_is_read_back(first in any_value(), second in any_value(), symmetry in any::<bool>()) {
        for states in [vec![first.clone()], vec![first, second]] {
            let kept = Saved { symmetry, ..saved(states) };
            let text = serde_json::to_string_pretty(&trace(&kept)).unwrap();
            prop_assert!(schema().is_valid(&trace(&kept)), "{}", text);
            let (read, _) = read(&text).map_err(|wrong| TestCaseError::fail(format!("{wrong:?}: {text}")))?;
            prop_assert_eq!(read, kept);
        }
    }
}
