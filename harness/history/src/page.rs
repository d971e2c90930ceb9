//! One HTML page for a checked history, which needs neither a server nor the network.
//!
//! The script is in `harness/explore/page/src/history`, and `data.ts` there has the types of the data.

use crate::recorded::Clock;
use crate::step::Step;
use crate::{Anomaly, CheckResult, Fault, Operation, Place, RecordedHistory, Value};
use serde_json::json;
use std::collections::BTreeSet;

/// Returns a page with the verdict, its explanation and a timeline.
///
/// Of more than 200,000 operations, it has those of the anomalies and 200,000 around the one that shows the first
/// anomaly, and says so.
pub fn html(title: &str, history: &RecordedHistory, result: &CheckResult) -> String {
    let operations = history.operations();
    let moment =
        |position: usize, place: Place| (position, place.line(), place.time().map(|at| time(at, history.clock())));
    let clients = window(operations.len(), &result.anomalies, WINDOW).into_iter().map(|id| {
        let operation = &operations[id];
        let process = history.processes()[operation.process()].brief();
        let start = moment(operation.invoked(), operation.invocation());
        let end = operation.completed().map(|position| moment(position, operation.completion()));
        json!([
            id,
            result.numbering.map_or_else(|| history.label(id), |names| format!("T{}", names.number(history, id))),
            process,
            operation.outcome().name(),
            text(operation),
            keys(operation),
            start,
            end
        ])
    });
    let faults = bands(history.faults()).into_iter().zip(operations.len()..).map(|((start, end), id)| {
        let value = if start.value.is_nil() { String::new() } else { format!(" {}", start.value.brief()) };
        let [from, to] = [start, end].map(|event| moment(event.position, event.place));
        json!([id, "fault", "nemesis", "fault", format!("{}{value}", start.function), [], from, to])
    });
    let levels = result.describe_levels();
    let sentences = result.undecided.iter().chain(&levels).chain(&result.notes).chain(history.notes());
    let head = json!({
        "title": title,
        "verdict": result.validity().name(),
        "summary": sentences.map(String::as_str).collect::<Vec<_>>().join(" "),
        "total": operations.len(),
        "violations": result.anomalies.iter().map(|anomaly| violation(history, anomaly)).collect::<Vec<_>>(),
    });
    // Only `<` can begin markup inside a script element.
    let escaped = |data: serde_json::Value| data.to_string().replace('<', "\\u003c");
    let (before, after) = TEMPLATE.split_once("@DATA@").unwrap_or((TEMPLATE, ""));
    let mut page = format!("{before}[{},[", escaped(head));
    for (index, entry) in clients.chain(faults).enumerate() {
        page.extend([if index == 0 { "" } else { "," }, &escaped(entry)]);
    }
    page + "]]" + after
}

/// Returns a time as a number of nanoseconds, or as text if it is a date or has another unit.
fn time(ticks: i64, clock: Clock) -> serde_json::Value {
    match clock {
        Clock::Elapsed => ticks.into(),
        Clock::Date { is_utc } => {
            let date = chrono::DateTime::from_timestamp_nanos(ticks).naive_utc();
            format!("{date}{}", if is_utc { " UTC" } else { "" }).into()
        }
        Clock::Number { places: 0 } => ticks.to_string().into(),
        Clock::Number { places } => {
            let (sign, magnitude, one) = (if ticks < 0 { "-" } else { "" }, ticks.unsigned_abs(), 10_u64.pow(places));
            format!("{sign}{}.{:02$}", magnitude / one, magnitude % one, places as usize).into()
        }
    }
}

fn violation(history: &RecordedHistory, anomaly: &Anomaly) -> serde_json::Value {
    let Anomaly { name, sentences, operations, cycle, .. } = anomaly;
    let sentences: Vec<_> = sentences.iter().map(|s| json!({"text": s.text, "operations": s.operations})).collect();

    let mut edges = Vec::new();
    for (previous, edge) in cycle.last().into_iter().chain(cycle).zip(cycle) {
        let operation = history.operations().get(edge.from);
        let steps = operation.map_or_default(|it| marked_steps(it, previous.to_step, edge.from_step));
        edges.push(json!({"from": edge.from, "to": edge.to, "kind": edge.kind, "reason": edge.reason, "steps": steps}));
    }
    json!({"name": name, "operations": operations, "sentences": sentences, "cycle": edges})
}

/// Returns the steps of a transaction in a cycle. Those at which the cycle enters and leaves it are never omitted.
fn marked_steps(operation: &Operation, enters: Option<usize>, leaves: Option<usize>) -> Vec<serde_json::Value> {
    let mut steps = Vec::new();
    let mut is_in_gap = false;
    for (index, step) in Step::all(operation.value()).enumerate() {
        let enters = enters == Some(index);
        let leaves = leaves == Some(index);
        let is_shown = index < MAX_STEPS_IN_CYCLE || enters || leaves;
        if is_shown {
            steps.push(json!({"text": step_text(&step), "enters": enters, "leaves": leaves}));
        } else if !is_in_gap {
            steps.push(json!({"text": "…"}));
        }
        is_in_gap = !is_shown;
    }
    steps
}

/// Returns the text of an operation. Each step of a transaction is shortened by itself, so that it hides no other.
fn text(operation: &Operation) -> String {
    let steps: Vec<_> = steps(operation).map(|step| step_text(&step)).collect();
    let is_cut = operation.value().as_mixed_list().is_some_and(|all| all.len() > MAX_STEPS);
    if steps.is_empty() { operation.to_string() } else { steps.join(" ") + if is_cut { " …" } else { "" } }
}

/// Returns the text of a step. A long list keeps its end, which identifies the version that was read.
fn step_text(Step { function, key, value }: &Step) -> String {
    let length = value.as_ints().map(<[_]>::len).or(value.as_mixed_list().map(<[_]>::len));
    let omitted = length.unwrap_or(0).saturating_sub(MAX_ELEMENTS);
    let end: Vec<_> = match (value.as_ints(), value.as_mixed_list()) {
        (Some(ints), _) if omitted > 0 => ints[omitted..].iter().map(i64::to_string).collect(),
        (_, Some(values)) if omitted > 0 => values[omitted..].iter().map(Value::brief).collect(),
        _ => return format!("[{function} {key} {}]", value.brief()),
    };
    format!("[{function} {key} [… {}]]", end.join(" "))
}

fn keys(operation: &Operation) -> BTreeSet<String> {
    let keys = steps(operation).map(|step| step.key).chain([operation.key()]);
    keys.filter(|key| !key.is_nil()).map(|key| key.as_text().map_or_else(|| key.to_string(), str::to_owned)).collect()
}

/// Returns the reads and writes of a transaction, such as `[r 1 nil]`.
fn steps(operation: &Operation) -> impl Iterator<Item = Step<'_>> {
    Step::all(operation.value()).take(MAX_STEPS)
}

/// Returns the operations of the anomalies, and `size` operations around the one that shows the first anomaly.
fn window(total: usize, anomalies: &[Anomaly], size: usize) -> BTreeSet<usize> {
    let centre = anomalies.first().and_then(|it| it.first_read.or(it.operations.last().copied())).unwrap_or(0);
    let first = centre.saturating_sub(size / 2).min(total.saturating_sub(size));
    (first..total).take(size).chain(anomalies.iter().flat_map(|anomaly| anomaly.operations.iter().copied())).collect()
}

/// Pairs the events that start and end each fault, by Jepsen's usual names. One without an end lasts an instant.
fn bands(events: &[Fault]) -> Vec<(&Fault, &Fault)> {
    let (mut bands, mut open) = (Vec::new(), Vec::<&Fault>::new());
    // Jepsen records both the invocation and the completion of each event.
    for event in events.chunk_by(|a, b| a.function == b.function).map(|same| &same[0]) {
        let name = event.function.as_str();
        let ends_all = matches!(name, "stop" | "heal" | "recover");
        let is_ended = |start: &mut &Fault| match name {
            "resume" => start.function == "pause",
            "start" | "restart" => start.function == "kill",
            _ => ends_all || name.strip_prefix("stop-").is_some_and(|fault| start.function == format!("start-{fault}")),
        };
        let before = bands.len();
        bands.extend(open.extract_if(.., is_ended).map(|start| (start, event)));
        if bands.len() == before && !ends_all && name != "resume" && !name.starts_with("stop-") {
            bands.extend(open.extract_if(.., |start| start.function == name).map(|start| (start, start)));
            open.push(event);
        }
    }
    bands.extend(open.into_iter().map(|start| (start, start)));
    bands
}

/// The built page: `npm run build` in `harness/explore/page` writes it.
const TEMPLATE: &str = include_str!("../dist/page.html");
/// Number of steps of a transaction that are shown.
const MAX_STEPS: usize = 1_000;
/// The same in a cycle, apart from the steps that form its edges.
const MAX_STEPS_IN_CYCLE: usize = 40;
/// Number of elements of a list that a step shows.
const MAX_ELEMENTS: usize = 16;
const WINDOW: usize = 200_000;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{HistoryBuilder, Outcome};

    #[test]
    fn a_large_history_keeps_the_anomaly_and_a_window_around_it() {
        let shown = |total, involved| Vec::from_iter(window(total, &[Anomaly::new("").involving(involved)], 4));
        assert_eq!(shown(100, &[3, 50]), [3, 48, 49, 50, 51]);
        assert_eq!(shown(100, &[99]), [96, 97, 98, 99]);
        assert_eq!(shown(100, &[]), [0, 1, 2, 3]);
        assert_eq!(shown(3, &[2]), [0, 1, 2]);
    }

    #[test]
    fn faults_are_paired_by_their_names() {
        let mut builder = HistoryBuilder::new();
        for name in ["start", "start", "stop", "stop", "kill", "start-partition", "start", "stop-partition", "bump"] {
            builder.fault(name, Value::NIL, Place::UNKNOWN);
        }
        let history = builder.finish();
        let found: Vec<_> = bands(history.faults()).iter().map(|(start, end)| (start.position, end.position)).collect();
        assert_eq!(found, [(0, 2), (4, 6), (5, 7), (8, 8)]);
    }

    #[test]
    fn the_times_of_rows_are_shown() {
        for (call, returned, expected) in [
            ("1700000000000000001", "1700000000000000002", ["1700000000000000001", "1700000000000000002"]),
            ("-0.25", "1700000000.000000001", ["-0.250000000", "1700000000.000000001"]),
            ("2026-01-31 12:00:00.5", "2026-01-31 12:00:01", ["2026-01-31 12:00:00.500", "2026-01-31 12:00:01"]),
            ("2026-01-31T00:30:00+01", "2026-01-31T00:00:00Z", ["2026-01-30 23:30:00 UTC", "2026-01-31 00:00:00 UTC"]),
        ] {
            let history = RecordedHistory::parse(&format!("process,f,value,call,return\n0,read,1,{call},{returned}"));
            let page = html("", &history.unwrap(), &CheckResult::valid());
            assert!(page.contains(&format!("[0,2,{:?}],[1,2,{:?}]", expected[0], expected[1])), "{call}");
        }
    }

    #[test]
    fn transactions_have_the_names_that_the_sentences_use() {
        use crate::transactions::{Consistency, Options, Workload, check};
        let history = RecordedHistory::parse("\n0 :invoke :txn [[:r 1 nil]]\n0 :ok :txn [[:r 1 [5]]]").unwrap();
        let result = check(
            &history,
            Workload::ListAppend,
            Consistency::default(),
            &Options::default(),
            &crate::Limits::default(),
        );
        let page = html("", &history, &result.unwrap());
        assert!(
            page.contains("T2 read key 1") && page.contains(r#"[[0,"T2","#) && page.contains("T2 completes at line 3")
        );
    }

    #[test]
    fn a_long_transaction_keeps_the_steps_of_its_cycle() {
        let steps = format!("[{} [:append 2 7] [:r 3] [:r 4] [:r 5 [{} 9]]]", "[:r 1] ".repeat(50), "8 ".repeat(99));
        let history = RecordedHistory::parse(&format!("0 :invoke :txn {steps}\n0 :ok :txn {steps}")).unwrap();
        let shown = marked_steps(&history.operations()[0], Some(53), Some(50));
        let read = format!("[r 5 [… {}9]]", "8 ".repeat(MAX_ELEMENTS - 1));
        assert_eq!(
            shown[MAX_STEPS_IN_CYCLE..],
            [
                json!({"text": "…"}),
                json!({"text": "[append 2 7]", "enters": false, "leaves": true}),
                json!({"text": "…"}),
                json!({"text": read, "enters": true, "leaves": false}),
            ]
        );
    }

    #[test]
    fn data_cannot_end_its_element() {
        let mut builder = HistoryBuilder::new();
        let read = builder.invoke(7, "</script>", Value::NIL, Place::new(Some(1), None));
        builder.complete(read, Outcome::Ok, 3, Place::new(Some(2), Some(5)));
        let page = html("<!--", &builder.finish(), &CheckResult::valid());
        assert!(page.contains(r#""title":"\u003c!--""#));
        assert!(page.contains(r#"},[[0,"line 2","7","ok","\u003c/script> 3",[],[0,1,null],[1,2,5]]]]</script>"#));
    }
}
