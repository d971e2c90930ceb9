use super::*;
use proptest::prelude::*;

/// Returns the event of a line in words, `skipped`, `header`, or the error.
fn read(line: &str) -> String {
    match GeneralFormat::new(["Vote"], ["voters", "type"]).read(line) {
        Ok(Line::Event(event)) => event.to_string(),
        Ok(Line::Header) => "header".to_owned(),
        Ok(Line::Other) => "skipped".to_owned(),
        Err(wrong) => format!("error: {}", wrong.show("trace", line)),
    }
}

/// The lines of tracing-subscriber 0.3.23 for one event in three spans: by default, with `flatten_event` and all
/// optional fields, and both without the target.
const LOGGED: [&str; 4] = [
    concat!(
        r#"{"timestamp":"2026-12-27T04:37:56.982841Z","level":"INFO","fields":{"message":"voted","action":"\"Vote\"","#,
        r#""voters":"[1, 2]","type":1,"sent":"{\"to\":\"b\"}","received":"ping"},"target":"proofmark","span":{"id":7,"#,
        r#""name":"request"},"spans":[{"node":"x","name":"outer"},{"node":"a","name":"server"},{"id":7,"#,
        r#""name":"request"}]}"#,
    ),
    concat!(
        r#"{"timestamp":"2026-12-27T04:37:56.991774Z","level":"INFO","message":"voted","action":"\"Vote\"","#,
        r#""voters":"[1, 2]","type":1,"sent":"{\"to\":\"b\"}","received":"ping","target":"proofmark","#,
        r#""filename":"src/main.rs","line_number":2,"span":{"id":7,"name":"request"},"spans":[{"node":"x","#,
        r#""name":"outer"},{"node":"a","name":"server"},{"id":7,"name":"request"}],"threadName":"main","#,
        r#""threadId":"ThreadId(1)"}"#,
    ),
    concat!(
        r#"{"fields":{"message":"voted","action":"\"Vote\"","voters":"[1, 2]","type":1,"sent":"{\"to\":\"b\"}","#,
        r#""received":"ping"},"span":{"id":7,"name":"request"},"spans":[{"node":"x","name":"outer"},{"node":"a","#,
        r#""name":"server"},{"id":7,"name":"request"}]}"#,
    ),
    concat!(
        r#"{"timestamp":"2026-12-27T04:37:56.992142Z","level":"INFO","message":"voted","action":"\"Vote\"","#,
        r#""voters":"[1, 2]","type":1,"sent":"{\"to\":\"b\"}","received":"ping","span":{"id":7,"name":"request"},"#,
        r#""spans":[{"node":"x","name":"outer"},{"node":"a","name":"server"},{"id":7,"name":"request"}]}"#,
    ),
];

const PLAIN: &str =
    r#"{"node":"a","action":"Vote","state":{"voters":[1,2],"type":1},"received":"ping","sent":[{"to":"b"}]}"#;

#[test]
fn all_layouts_of_tracing_give_the_plain_event() {
    let format = GeneralFormat::default();
    let expected = Line::Event(serde_json::from_str::<Event>(PLAIN).unwrap());
    for line in LOGGED.into_iter().chain([PLAIN]) {
        assert_eq!(format.read(line).unwrap(), expected, "{line}");
    }
}

#[test]
fn extra_fields_are_ignored() {
    for line in [
        r#"{"time":"10:00","level":"INFO","msg":"step","node":"a","action":"vote","target":"b"}"#,
        r#"{"node":"a","action":"Vote","took":0.5,"error":null,"code":3,"stage":"two","fields":{"x":1}}"#,
        r#"  {"trace":"4bf92f35","node":"a","action":"Vote","state":{},"type":"audit"}  "#,
    ] {
        assert_eq!(read(line), "node a: Vote", "{line}");
    }
    assert_eq!(read(r#"{"node":"a"}"#), "node a");
    assert_eq!(read(r#"{"model":"vote","trace":3}"#), "header");
}

#[test]
fn lines_without_a_sign_of_an_event_are_skipped() {
    for line in [
        "starting up",
        "}",
        "{1: 2}",
        r#"INFO read the "state" of {"peers":3}"#,
        r#"{"level":"info","msg":"listening","node":"a"}"#,
        r#"{"level":"info","action":"login","user":"ann"}"#,
        r#"{"level":"info","state":"ready","code":200,"sent":12}"#,
        r#"{"trace":"4bf92f35","msg":"request"}"#,
        r#"{"level":"INFO","fields":{"node":"a","action":"Buy"},"target":"shop"}"#,
        r#"{"level":"INFO","node":"a","state":"ready","target":"proofmark_impl::raft"}"#,
        r#"{"level":"INFO","fields":{"message":"listening"},"span":{"node":"a"}}"#,
    ] {
        assert_eq!(read(line), "skipped", "{line}");
    }
}

#[test]
fn what_may_be_a_damaged_event_is_an_error() {
    for (line, cause) in [
        (r#"{"node":"a","acton":"Vote"}"#, "unknown field `acton`; did you mean `action`?"),
        (r#"{"node":"a","action":"Vote","State":{}}"#, "did you mean `state`?"),
        (r#"{"node":"a","recieved":1}"#, "did you mean `received`?"),
        (r#"{"node":"a","action":"Vote","send":[1]}"#, "did you mean `sent`?"),
        (r#"{"ndoe":"a","acton":"Vote","msg":"step"}"#, "did you mean `node`?"),
        (r#"{"server":"a","action":"Vote"}"#, "missing field `node`"),
        (r#"{"server":"a","state":{"voters[0]":1}}"#, "missing field `node`"),
        (r#"{"node":"a","voters":[1]}"#, "`voters` is a variable of the model; put it into `state`"),
        (r#"{"node":"a","action":"Vote","action":"Vote"}"#, "duplicate field `action`"),
        (r#"{"node":"a","state":{"type":0.5}}"#, "field `state.type`: invalid type: floating point"),
        (r#"{"node":"a","action":"Vote"}{"node":"b"}"#, "trailing characters"),
        (r#"web | {"node":"a","action":"Vote"}"#, "the line does not start with `{`"),
        (r#"{node:"a","action":"Vote"}"#, "key must be a string"),
        (r#"{"level":"INFO","fields":{"node":"a"},"target":"proofmrak"}"#, "did you mean `proofmark`?"),
        (r#"{"level":"INFO","fields":{"node":"a","action":"Vote"},"target":"shop"}"#, "its target is not"),
        (r#"{"level":"INFO","fields":{"nod":"a"},"target":"proofmark"}"#, "nor its spans have the field `node`"),
        (r#"{"trace":3,"modle":"vote"}"#, "unknown field `modle`"),
        (r#"{"node":"a","action":[1]}"#, "expected a name, or an enum variant"),
        (r#"{"node":"a","acton":{"Vote":1}}"#, "did you mean `action`?"),
        (r#"{"server":"a","action":{"Vote":1}}"#, "missing field `node`"),
        (r#"{"trace":1}"#, "unsupported version"),
    ] {
        assert!(read(line).contains(cause), "{line}: {}", read(line));
    }
}

#[test]
fn a_cut_line_is_an_error() {
    for line in LOGGED.into_iter().chain([PLAIN]) {
        for end in 1..line.len() {
            assert!(read(&line[..end]).starts_with("error"), "{}", &line[..end]);
        }
        // Of the last few characters, nothing can be told.
        for start in 1..=line.rfind('"').unwrap() {
            assert!(read(&line[start..]).starts_with("error"), "{}", &line[start..]);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2000))]

    #[test]
    fn an_event_with_one_wrong_character_is_never_skipped(at in 0..PLAIN.len(), with in "[ -~é]?") {
        let line = format!("{}{with}{}", &PLAIN[..at], &PLAIN[at + 1..]);
        prop_assert_ne!(read(&line), "skipped", "{}", line);
    }

    #[test]
    fn an_error_is_shown_for_any_line(line in r#"([{}\[\]:,"é🦀 1\\]|"node"|"target":"proofmark"|"fields"){0,12}"#) {
        let result = read(&line);
        prop_assert!(result == "skipped" || result.starts_with("node ") || result.contains("trace:1:"), "{}", result);
    }
}
