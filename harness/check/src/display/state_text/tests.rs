use super::*;
use proptest::prelude::*;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::fmt::Debug;

#[derive(Debug)]
#[expect(dead_code, reason = "it is shown by its `Debug` text")]
struct Unordered {
    list: Vec<u8>,
    set: HashSet<Option<u8>>,
    map: HashMap<(u8, char), HashSet<&'static str>>,
}

fn unordered(list: Vec<u8>, member: &'static str) -> Value {
    let set = (0..9).map(Some).chain([None]).collect();
    let map = (0..9).map(|key| ((key, '{'), HashSet::from(["a {", "b", "c\nd", member]))).collect();
    Value::Text(format!("{:#?}", Unordered { list, set, map }))
}

#[test]
fn the_order_of_sets_and_maps_does_not_count_and_all_else_does() {
    assert_ne!(unordered(vec![1, 2], "e"), unordered(vec![1, 2], "e"));
    assert!(alike(&unordered(vec![1, 2], "e"), &unordered(vec![1, 2], "e")));
    assert!(!alike(&unordered(vec![1, 2], "e"), &unordered(vec![2, 1], "e")));
    assert!(!alike(&unordered(vec![1, 2], "e"), &unordered(vec![1, 2], "f")));
}

#[derive(Clone, Debug)]
#[expect(dead_code, reason = "it is shown by its `Debug` text")]
enum Client {
    Idle,
    HasRead(u8),
    Waits { since: u8 },
}

#[derive(Clone, Debug)]
struct State {
    clients: [Client; 2],
    log: Vec<(&'static str, u8)>,
    votes: HashMap<(u8, u8), &'static str>,
    seen: HashSet<u8>,
    lease: Option<Box<State>>,
}

/// Returns the changes between two values, each as it is shown.
fn told(before: &impl Debug, after: &impl Debug) -> Option<Vec<String>> {
    let shown = |value: Option<Value>| value.map_or_else(|| "nothing".to_owned(), |value| value.to_string());
    let changes = changes(&format!("{before:#?}"), &format!("{after:#?}"))?.into_iter();
    Some(changes.map(|c| format!("{}: {} -> {}", c.path, shown(c.before), shown(c.after))).collect())
}

/// A change to a state, and how it is shown.
type Case = (fn(&mut State), &'static [&'static str]);

#[test]
fn a_change_has_the_path_of_its_fields() {
    let inner = State {
        clients: [Client::Idle, Client::Waits { since: 1 }],
        log: vec![("a: {", 1)],
        votes: (0..9).map(|from| ((0, from), "y: (")).collect(),
        seen: HashSet::from([2, 10]),
        lease: None,
    };
    let state = State { lease: Some(Box::new(inner.clone())), ..inner };
    let cases: [Case; 9] = [
        (|_| (), &[]),
        (|s| s.clients[0] = Client::HasRead(0), &["clients[0]: Idle -> HasRead(0)"]),
        (|s| s.clients[1] = Client::Waits { since: 2 }, &["clients[1].since: 1 -> 2"]),
        (|s| s.log.push(("b", 2)), &[r#"log: [("a: {", 1)] -> [("a: {", 1), ("b", 2)]"#]),
        (|s| s.log[0].1 = 3, &[r#"log[0]: ("a: {", 1) -> ("a: {", 3)"#]),
        (
            |s| {
                s.votes.retain(|vote, _| *vote != (0, 4));
                s.votes.extend([((0, 3), "no"), ((1, 0), "]")]);
            },
            &[
                r#"votes[(0, 3)]: "y: (" -> "no""#,
                r#"votes[(0, 4)]: "y: (" -> nothing"#,
                r#"votes[(1, 0)]: nothing -> "]""#,
            ],
        ),
        (|s| s.seen.extend([3]), &["seen: {2, 10} -> {2, 3, 10}"]),
        (|s| s.lease.as_mut().unwrap().seen.clear(), &["lease.seen: {2, 10} -> {}"]),
        (
            |s| s.lease.as_mut().unwrap().log.extend([("a long entry", 2), ("a longer entry", 3), ("the last one", 4)]),
            &[
                r#"lease.log[1]: nothing -> ("a long entry", 2)"#,
                r#"lease.log[2]: nothing -> ("a longer entry", 3)"#,
                r#"lease.log[3]: nothing -> ("the last one", 4)"#,
            ],
        ),
    ];
    for (change, expected) in cases {
        let mut after = state.clone();
        change(&mut after);
        assert_eq!(told(&state, &after).unwrap(), expected);
    }
    assert_eq!(told(&1, &2).unwrap(), [": 1 -> 2"]);
    assert_eq!(told(&[[0; 2]; 2], &[[0, 0], [1, 0]]).unwrap(), ["[1][0]: 0 -> 1"]);
}

/// Text that a hand-written `Debug` may write.
#[test]
fn other_text_is_not_read() {
    for text in [
        "",
        "two\nlines",
        "Open {",
        "Open {\n    a: 1",
        "A {\n    a: 1,\n}\n",
        "A {\n  a: 1,\n}",
        "[\n    1,\n)",
        "A {\n    1,\n}",
    ] {
        assert_eq!(changes(text, text).is_some(), text.is_empty(), "{text:?}");
    }
    let deep = "[\n".repeat(1 << 20);
    assert_eq!(changes(&deep, &deep), None);
    let partly = |data: u8| std::sync::Mutex::new(data);
    assert_eq!(told(&partly(1), &partly(2)).unwrap(), ["data: 1 -> 2"]);
}

/// A value of every shape that `derive(Debug)` and the standard library's collections write.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Shape {
    Unit,
    Number(i8),
    Text(String),
    Character(char),
    Pair(Box<Shape>, Box<Shape>),
    Fields { first: Box<Shape>, r#second: Box<Shape> },
    Option(Option<Box<Shape>>),
    Tuple((Box<Shape>,)),
    Nothing(()),
    List(Vec<Shape>),
    Set(BTreeSet<Shape>),
    Map(BTreeMap<Shape, Shape>),
}

fn any_shape() -> impl Strategy<Value = Shape> {
    let text = r#"[a-b0-1"':,(){}\[\] \\\n\t.é]{0,6}"#;
    let leaf = prop_oneof![
        Just(Shape::Unit),
        Just(Shape::Nothing(())),
        any::<i8>().prop_map(Shape::Number),
        text.prop_map(Shape::Text),
        any::<char>().prop_map(Shape::Character),
        prop::sample::select(vec!['"', '\'', '{', ':', '\\']).prop_map(Shape::Character),
    ];
    leaf.prop_recursive(4, 32, 4, |inner| {
        let boxed = inner.clone().prop_map(Box::new);
        prop_oneof![
            (boxed.clone(), boxed.clone()).prop_map(|(one, other)| Shape::Pair(one, other)),
            (boxed.clone(), boxed.clone()).prop_map(|(first, second)| Shape::Fields { first, second }),
            prop::option::of(boxed.clone()).prop_map(Shape::Option),
            boxed.prop_map(|only| Shape::Tuple((only,))),
            prop::collection::vec(inner.clone(), 0..4).prop_map(Shape::List),
            prop::collection::btree_set(inner.clone(), 0..4).prop_map(Shape::Set),
            prop::collection::btree_map(inner.clone(), inner, 0..4).prop_map(Shape::Map),
        ]
    })
}

/// Returns the characters of a text in order: a set is shown in another order than it has.
fn characters(text: &str) -> Vec<char> {
    let mut characters: Vec<_> = text.chars().collect();
    characters.sort_unstable();
    characters
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2_000))]

    /// A value that is read from `{:#?}` is written as `{:?}` writes it.
    #[test]
    fn every_shape_is_read(shape in any_shape()) {
        let text = format!("{shape:#?}");
        let read = Tree::read(&text);
        prop_assert!(read.is_some(), "{text}");
        let written = read.map_or_default(|tree| tree.to_string());
        prop_assert_eq!(characters(&written), characters(&format!("{shape:?}")), "{}", written);
    }

    /// There is a change exactly where two values differ.
    #[test]
    fn changes_tell_unequal_values_apart(same in any_shape(), one in any_shape(), other in any_shape()) {
        let found = told(&[&same, &one], &[&same, &other]).unwrap_or_default();
        prop_assert_eq!(found.is_empty(), one == other);
        prop_assert!(found.iter().all(|change| change.starts_with("[1]")), "{:?}", found);
        prop_assert_eq!(told(&one, &one), Some(Vec::new()));
    }

    /// A text that lost, repeats or changed a piece is read or refused.
    #[test]
    fn a_damaged_text_does_no_harm(
        shape in any_shape(),
        damage in prop::collection::vec((any::<prop::sample::Index>(), 0..4_u8, any::<prop::sample::Index>()), 1..5),
    ) {
        let whole = format!("{shape:#?}");
        let mut text: Vec<char> = whole.chars().collect();
        for (place, how, other) in damage {
            let at = place.index(text.len() + 1);
            let end = at + other.index(text.len() - at + 1);
            match how {
                0 => drop(text.drain(at..end)),
                1 => text.extend_from_within(at..end),
                2 => text.insert(at, ['\n', ' ', '{', ')', '"', ':', ',', '['][other.index(8)]),
                _ => text.truncate(at),
            }
        }
        let text: String = text.into_iter().collect();
        let found = changes(&whole, &text);
        prop_assert!(found.is_none_or(|changes| !changes.is_empty() || sorted(&whole) == sorted(&text)), "{}", text);
    }
}

#[test]
fn a_text_becomes_a_value_with_the_same_parts() {
    #[derive(Debug)]
    #[expect(dead_code, reason = "only shown")]
    struct Server {
        term: u64,
        leads: bool,
        vote: Option<u8>,
        log: Vec<(u8, &'static str)>,
        known: BTreeSet<u8>,
        sent: BTreeMap<u8, f32>,
    }
    let server = Server {
        term: 7,
        leads: true,
        vote: Some(2),
        log: vec![(1, "a: b")],
        known: [3, 1].into(),
        sent: [(4, 0.5)].into(),
    };
    let text = |text: &str| Value::Text(text.to_owned());
    let expected = Value::record([
        ("term", 7_i64.into()),
        ("leads", true.into()),
        ("vote", Value::Variant("Some".to_owned(), Box::new(2_i64.into()))),
        ("log", Value::list([Value::list([1_i64.into(), text("\"a: b\"")])])),
        ("known", Value::set([1_i64, 3])),
        ("sent", Value::record([("4", text("0.5"))])),
    ]);
    assert_eq!(structured(&format!("{server:#?}")), expected);
    assert_eq!(structured("what {\nno one can read"), text("what {\nno one can read"));
}
