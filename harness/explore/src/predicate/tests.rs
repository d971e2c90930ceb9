//! Predicates over a model whose states have a field of each kind.

use super::*;
use crate::{WalkGuard, find::shortest_path, view::Goal};
use proofmark_check::AnyModel;
use proofmark_vocabulary::{Describe, Model, Property};
use std::time::Duration;

/// Counts from 0 to 3. Only the last state has the field `last`.
struct Counter;

impl Model for Counter {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, state: &u8, actions: &mut Vec<()>) {
        actions.extend((*state < 3).then_some(()));
    }

    fn next_state(&self, state: &u8, (): ()) -> Option<u8> {
        Some(state + 1)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("small", |_, state: &u8| *state < 9)]
    }
}

impl Describe for Counter {
    fn action_kinds(&self) -> &'static [&'static str] {
        &["Count"]
    }

    fn action_kind(&self, (): &()) -> usize {
        0
    }

    fn action_in_words(&self, (): &()) -> String {
        "count".to_owned()
    }

    fn value(&self, state: &u8) -> Value {
        let mut fields = BTreeSet::from([
            ("count", Value::from(*state)),
            ("big", Value::Integer((1 << 53) + 1 + i64::from(*state))),
            ("least", Value::Integer(i64::MIN)),
            ("name", "server-1".into()),
            ("flag", true.into()),
            ("members", Value::set([1_i64, 2, 3])),
            ("log", Value::list(["put", "get"])),
            ("message", Value::Variant("Ack".into(), Box::new(Value::record([("ballot", 7_i64.into())])))),
            ("type", "follower".into()),
        ]);
        if *state == 3 {
            fields.insert(("last", true.into()));
        }
        Value::Record(fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
    }
}

fn holds(text: &str) -> Result<bool, String> {
    let predicate = Predicate::compile(text)?;
    let mut walk = Walk::of(AnyModel::new(Arc::new(Counter)));
    predicate.refuse_unknown(&mut walk).map_err(|refused| refused.to_string())?;
    predicate.holds(&walk, 0, None)
}

/// The standard definitions of CEL's language definition, over the fields of a state.
#[test]
fn the_standard_functions_and_macros_are_there() {
    for text in [
        "size(members) == 3 && log.size() == 2 && size(name) == 8 && message.size() == 2",
        r#"name.contains("ver") && name.startsWith("server") && name.endsWith("-1")"#,
        r#"name.matches("^server-[0-9]+$") && matches(name, "1")"#,
        r#"int("7") == 7 && int(2.9) == 2 && int(3u) == 3 && int(name.endsWith("1") ? "1" : "0") == 1"#,
        r#"uint(3) == 3u && uint("3") == 3u && double(count) == 0.0 && double("1.5") > 1.0"#,
        r#"string(count) == "0" && string(flag) == "true" && string(1.5) == "1.5" && bool("true")"#,
        r#"bytes("ab") == b"ab" && size(bytes(name)) == 8 && dyn(count) == 0"#,
        "type(count) == int && type(name) == string && type(members) == list && type(message) == map",
        r#"duration("90s") == duration("1m30s") && duration("90s").getSeconds() == 90"#,
        r#"duration("2h").getMinutes() == 120 && duration("2h").getHours() == 2"#,
        r#"timestamp("2026-01-02T03:04:05Z") + duration("1s") > timestamp("2026-01-02T03:04:05Z")"#,
        r#"timestamp("2026-01-02T03:04:05Z").getFullYear() == 2026 && timestamp("2026-01-02T03:04:05Z").getMonth() == 0"#,
        r#"timestamp("2026-01-02T03:04:05Z").getDate() == 2 && timestamp("2026-01-02T03:04:05Z").getDayOfMonth() == 1"#,
        r#"timestamp("2026-01-02T03:04:05Z").getDayOfWeek() == 5 && timestamp("2026-01-02T03:04:05Z").getDayOfYear() == 1"#,
        r#"timestamp("2026-01-02T03:04:05Z").getHours("+02:00") == 5"#,
        "members.all(m, m > 0) && members.exists(m, m == 2) && members.exists_one(m, m > 2)",
        "members.map(m, m * 2) == [2, 4, 6] && members.filter(m, m % 2 == 1) == [1, 3]",
        "members.map(m, m > 1, m * 2) == [4, 6]",
        "has(message.value.ballot) && !has(message.value.slot) && message.value.ballot == 7",
        r#"2 in members && !(9 in members) && "tag" in message && "put" in log"#,
        r#"(count == 0 ? "first" : "later") == "first" && log[1] == "get" && message["tag"] == "Ack""#,
        r#"state.count == 0 && properties["small"] && {"a": 1}.a == 1 && -(count - 1) == 1 && 7 / 2 == 3"#,
        // A field hides the type of its name.
        r#"type == "follower""#,
    ] {
        assert_eq!(holds(text), Ok(true), "{text}");
    }
}

/// A `double` has 53 bits, an integer of a state 64.
#[test]
fn integers_are_exact() {
    assert_eq!(holds("big == 9007199254740993"), Ok(true));
    assert_eq!(holds("big == 9007199254740992"), Ok(false));
    assert_eq!(holds("big in [9007199254740992]"), Ok(false));
    assert_eq!(holds("least == -9223372036854775808 && string(big) == '9007199254740993'"), Ok(true));
    let walk = Walk::of(AnyModel::new(Arc::new(Counter)));
    assert_eq!(Predicate::compile("big").unwrap().key(&walk, 0), "9007199254740993");
}

/// Also where the rest of the predicate would decide: `true || error` is true in CEL.
#[test]
fn what_is_undefined_is_named() {
    for (text, told) in [
        ("conut == 0", "no field of the state is named `conut`; did you mean `count`?"),
        ("true || conut == 0", "`conut`"),
        ("true || state.conut == 0", "`conut`"),
        ("true || state[\"conut\"] == 0", "`conut`"),
        ("true || properties[\"smal\"]", "did you mean `small`?"),
        ("members.all(m, n > 0)", "`n`"),
        ("has(conut.field)", "`conut`"),
        ("conut.size() == 0", "`conut`"),
        ("true || name.startswith('s')", "no CEL function is named `startswith`; did you mean `startsWith`?"),
        ("true || len(name) == 8", "no CEL function is named `len`"),
        ("name.upperAscii() == 'X'", "`upperAscii`"),
        ("contains(name, 's')", "call `contains` as in `text.contains(\"part\")`"),
        ("members.exists(m)", "call `exists` as in `list.exists(x, x > 0)`"),
        ("count + name == 0", "'add'"),
        ("name", "must be true or false"),
    ] {
        let refused = holds(text).expect_err(text);
        assert!(refused.contains(told), "{text}: {refused}");
    }
}

/// A model may have states of several forms.
#[test]
fn a_field_that_some_states_have_can_be_sought() {
    let walk = parking_lot::Mutex::new(Walk::of(AnyModel::new(Arc::new(Counter))));
    let budget = crate::Budget::new(100, Duration::from_mins(1), Arc::default());
    let mut walk: WalkGuard<'_> = walk.lock();
    let found = shortest_path(&mut walk, 0, &Goal::Predicate { text: "last".into() }, &budget).unwrap();
    assert_eq!(found.path.map(|path| path.steps.len()), Some(3));
    assert_eq!(found.failed, 3);
}
