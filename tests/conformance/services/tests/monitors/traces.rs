//! Traces that the monitors judge.

use proofmark_conform::external_trace::{FileError, Input, Source, TraceResult, Traces, shrink};
use proofmark_conform::outcome::ConformVerdict;
use proofmark_mapping_services::monitors::MonitoredTraces;
use proofmark_model_problems::{mutual_exclusion, replicated_log, transaction_commit};
use proofmark_vocabulary::Catalogued;
use serde_json::{Map, Value, json};
use std::time::Duration;

/// Turns events such as `a Decide value=1; b Unlock` into lines of JSON.
fn lines(events: &str) -> String {
    let line = |event: &str| {
        let words: Vec<_> = event.split_whitespace().collect();
        let mut state = Map::new();
        for field in &words[2..] {
            let (name, value) = field.split_once('=').unwrap();
            state.insert(name.to_owned(), value.parse::<Value>().unwrap());
        }
        json!({"node": words[0], "action": words[1], "state": state}).to_string() + "\n"
    };
    events.split(';').map(line).collect()
}

fn judge_files(kind: MonitoredTraces, files: &[String]) -> Result<TraceResult, FileError> {
    let inputs: Vec<_> = files.iter().map(|text| Input::text("run", text)).collect();
    assert!(kind.recognises_inputs(&inputs).unwrap(), "{files:?}");
    kind.judge(&inputs)
}

/// Judges events, where `|` begins another file.
fn judge(kind: MonitoredTraces, events: &str) -> Result<TraceResult, FileError> {
    judge_files(kind, &events.split('|').map(lines).collect::<Vec<_>>())
}

/// Asserts the broken rule, or else the verdict.
#[track_caller]
fn expect(kind: MonitoredTraces, events: &str, expected: &str) {
    let found = judge(kind, events).unwrap().found;
    match found.verdict {
        ConformVerdict::Diverged => assert_eq!(found.divergence.unwrap().property, expected),
        verdict => assert_eq!(format!("{verdict:?}"), expected),
    }
}

#[test]
fn decisions_get_their_verdicts() {
    expect(LOG, r#"a Decide value={"put":[null,-1]}; b Decide value={"put":[null,-1]}"#, "Ok");
    expect(LOG, r#"a Decide value=1 | b Decide value="1""#, "agreement");
    expect(LOG, "a Decide value=1 | b Propose value=1", "Ok");
    expect(LOG, "a Propose value=1; a Decide value=2", "validity");
    expect(LOG, "a Decide value=1; a Restore length=0; a Decide value=2", "agreement");
    expect(LOG, "a Decide value=1; a Decide value=2; b Restore length=1; b Decide value=2", "Ok");
    expect(LOG, "a Restore length=9; a Decide value=1", "Incomplete");
    expect(LOG, "a Lead term=7; b Lead term=7", "one leader per term");
    expect(LOG, "a Propose value=1; a Lead term=7; b Lead term=8", "Vacuous");
}

#[test]
fn votes_get_their_verdicts() {
    expect(COMMITMENT, r#"c Begin participants=["a"]; a Vote commit=true; c Decide commit=true"#, "Ok");
    expect(COMMITMENT, "a Vote commit=false; c Decide commit=true", "AC1 agreement");
    expect(COMMITMENT, "c Decide commit=true | a Vote commit=false", "AC1 agreement");
    expect(COMMITMENT, "a Vote transaction=1 commit=false; c Decide transaction=2 commit=true", "Ok");
    expect(COMMITMENT, "c Decide commit=true; c Decide commit=false", "AC2 stability");
    expect(COMMITMENT, "c Decide commit=true; a Vote commit=true", "AC3 commit validity");
    expect(COMMITMENT, r#"c Begin participants=["a"]; c Decide commit=true | a Vote commit=true"#, "Ok");
    expect(COMMITMENT, r#"c Begin participants=["a"] | a Decide commit=true"#, "AC3 commit validity");
    expect(COMMITMENT, r#"c Begin participants=["a"]; c Decide commit=true"#, "Incomplete");
    expect(COMMITMENT, "a Vote commit=true", "Vacuous");
}

#[test]
fn grants_get_their_verdicts() {
    expect(LOCK, "a Grant token=5; a Unlock; b Grant token=18446744073709551615", "Ok");
    expect(LOCK, "a Grant shared=true; b Grant shared=true; c Grant lock=2", "Ok");
    expect(LOCK, "a Grant shared=true; b Grant shared=false", "mutual exclusion");
    expect(LOCK, "a Grant token=5; a Unlock; a Grant token=5", "rising tokens");
    expect(LOCK, "a Grant token=5; a Suspend; a Grant token=5", "Ok");
    expect(LOCK, "a Unlock", "Vacuous");
}

#[test]
fn a_result_names_what_was_not_checked() {
    let assumptions = |kind, events| judge(kind, events).unwrap().assumptions;
    assert_eq!(assumptions(LOG, "a Decide value=1"), [("proposals", "each decided value was proposed".to_owned())]);
    assert_eq!(assumptions(LOG, "a Propose value=1; a Decide value=1").len(), 0);
    assert_eq!(assumptions(COMMITMENT, "a Vote commit=true | c Decide commit=true").len(), 2);
    assert_eq!(assumptions(COMMITMENT, r#"a Begin participants=["a"]; a Decide commit=false"#).len(), 0);
    assert_eq!(judge(LOCK, "a Grant").unwrap().missing, ["token"]);
}

#[test]
fn a_late_violation_is_shown_with_its_line_and_the_events_before_it() {
    let round = |value| lines(&format!("a Decide value={value}; b Decide value={value}"));
    let text = (0..1_000).map(round).collect::<String>() + &lines("a Decide value=1; b Decide value=2; c Lead term=1");
    let result = judge_files(LOG, &[text]).unwrap();
    assert_eq!(result.before().last(), Some(&"node a: Decide, value = 1"));

    let divergence = result.found.divergence.unwrap();
    assert_eq!((divergence.at.as_str(), divergence.events), ("run:2002", 2001));
    assert_eq!(divergence.explanation.unwrap(), "node b has 2 at position 1000, where node a decided 1");
}

#[test]
fn a_log_may_have_messages_other_lines_and_the_layout_of_tracing() {
    let text = r#"starting up
{"node":"c","received":"yes"}
{"level":"INFO","target":"proofmark","fields":{"node":"c","action":"decide","commit":true}}
{"node":"a","action":"Vote","state":{"commit":true},"sent":["yes"]}"#;
    let result = judge_files(COMMITMENT, &[text.to_owned()]).unwrap();
    assert_eq!((result.found.verdict, result.skipped.unwrap().lines), (ConformVerdict::Ok, 1));
}

#[test]
fn a_failure_shrinks_to_a_trace_with_a_header() {
    let header = r#"{"trace":3,"model":"mutual-exclusion"}"#;
    let text = lines("a Grant; a Unlock; b Grant; a Grant lock=2; c Grant; b Unlock");
    let sources = [Source { name: "run", text: &text }];
    let (short, _) =
        shrink(header, &sources, Duration::MAX, |sources| LOCK.judge(&Source::inputs(sources))).unwrap().unwrap();
    assert_eq!(short, format!("{header}\n{}", lines("b Grant; c Grant")));
    assert!(LOCK.recognises(&short) && !LOCK.recognises(&text));
}

#[test]
fn bad_input_is_refused() {
    for (kind, events, expected) in [
        (LOG, "a Decide", "run:1: `Decide` needs the field `value`"),
        (LOG, "a Decide value=0.5", "a whole number"),
        (LOG, "a Decide value=1; b Decide value=2; a Commit", "run:3: no action is named `Commit`"),
        (LOG, "a Lead term=-1", "field `term`: expected an unsigned number"),
        (COMMITMENT, r#"a Vote commit="true""#, r#"expected true or false, found "true""#),
        (COMMITMENT, "a Begin participants=[]", "expected a list of one or more nodes"),
        (LOCK, "a Grant tokne=1", "run:1: no field is named `tokne`"),
        (LOCK, "a Grant; a Unlock | b Grant", "merge them"),
    ] {
        let files: Vec<_> = events.split('|').map(lines).collect();
        let sources: Vec<_> = files.iter().map(|text| Source { name: "run", text }).collect();
        let error = kind.judge(&Source::inputs(&sources)).unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }

    for (line, expected) in [
        (r#"{"node":"a","action":"Gra"#, "cannot be read"),
        (r#"{"node":"a","action":"Grant","token":1}"#, "put it into `state`"),
        (r#"{"node":"a","state":{"token":1}}"#, "missing field `action`"),
        (r#"{"action":"Grant"}"#, "missing field `node`"),
    ] {
        let error = judge_files(LOCK, &[format!("{line}\n{}", lines("b Grant"))]).unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn the_actions_of_a_model_are_left_to_it() {
    fn check<M: Catalogued>(kind: MonitoredTraces) {
        let (model, _) = crate::monitors::bounds::<M>().next().unwrap();
        for &action in model.action_kinds() {
            for event in [json!({"node": 0, "action": action}), json!({"node": 0}), json!({"event": action})] {
                assert!(!kind.recognises_inputs(&[Input::text("run", &event.to_string())]).unwrap(), "{event}");
            }
        }
    }
    check::<replicated_log::ReplicatedLog>(LOG);
    check::<transaction_commit::TransactionCommit>(COMMITMENT);
    check::<mutual_exclusion::MutualExclusion>(LOCK);
}

#[test]
fn the_example_of_the_manual_breaks_agreement() {
    let (_, section) =
        include_str!("../../../../../docs/reference/traces.md").split_once("## Decisions, votes").unwrap();
    let (_, rest) = section.split_once("```json\n").unwrap();
    let (example, rest) = rest.split_once("```").unwrap();
    let divergence = judge_files(LOG, &[example.to_owned()]).unwrap().found.divergence.unwrap();
    assert!(rest.contains(&format!(
        "violated: {}\nthe model: {}",
        divergence.property,
        divergence.explanation.unwrap()
    )));
}

const LOG: MonitoredTraces = MonitoredTraces::LOG;
const COMMITMENT: MonitoredTraces = MonitoredTraces::COMMITMENT;
const LOCK: MonitoredTraces = MonitoredTraces::LOCK;
