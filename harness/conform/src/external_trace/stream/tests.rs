use super::*;
use crate::external_trace::order::in_causal_order;
use crate::external_trace::{GeneralFormat, Source};
use proptest::prelude::*;
use serde_json::json;

fn sends(node: usize, message: usize) -> String {
    json!({ "node": node, "sent": [message] }).to_string()
}

fn receives(node: usize, message: usize) -> String {
    json!({ "node": node, "received": message }).to_string()
}

/// The result of reading all events with some limits.
struct Outcome {
    order: Vec<(Place, Causality)>,
    largest_backlog: usize,
    searches: usize,
    has_doubt: bool,
}

fn read(files: &[Vec<String>], limits: Limits) -> Outcome {
    let texts: Vec<_> = files.iter().map(|lines| lines.join("\n")).collect();
    let inputs: Vec<_> = texts.iter().map(|text| Input::text("trace", text)).collect();
    let stream = Stream { limits, ..Stream::scan(GeneralFormat::default(), &inputs, |_, _| Ok(())).unwrap() };
    let (mut events, mut order, mut largest_backlog) = (stream.events(), Vec::new(), 0);
    while let Some(Ordered { place, causality, .. }) = events.next().transpose().unwrap() {
        order.push((place, causality));
        largest_backlog = largest_backlog.max(events.merge.backlog());
    }
    Outcome { order, largest_backlog, searches: events.searches, has_doubt: events.doubt().is_some() }
}

impl Outcome {
    fn lines(&self) -> Vec<usize> {
        self.order.iter().map(|(place, _)| place.line).collect()
    }

    fn is_causal(&self) -> bool {
        self.order.iter().all(|(_, causality)| *causality == Causality::Holds)
    }

    fn limit(&self) -> &str {
        match self.order.last() {
            Some((_, Causality::Unknown(limit))) => limit,
            _ => "",
        }
    }
}

/// The files of two nodes that exchange so many requests and responses.
fn ping_pong(rounds: usize) -> [Vec<String>; 2] {
    let client = (0..rounds).flat_map(|round| [sends(0, 2 * round), receives(0, 2 * round + 1)]);
    let server = (0..rounds).flat_map(|round| [receives(1, 2 * round), sends(1, 2 * round + 1)]);
    [client.collect(), server.collect()]
}

#[test]
fn concatenated_files_are_read_within_the_window() {
    let outcome = read(&[ping_pong(500).concat()], Limits { window: 300, messages: 10, ..LIMITS });
    assert!(outcome.is_causal() && outcome.order.len() == 2000);
    assert!(outcome.largest_backlog < 350, "{}", outcome.largest_backlog);
}

#[test]
fn a_full_window_ends_the_order_with_the_reason() {
    let limits = Limits { window: 300, largest_window: 900, readers: 0, ..LIMITS };
    assert!(read(&[ping_pong(10).concat()], limits).is_causal());
    let outcome = read(&[ping_pong(500).concat()], limits);
    assert!(outcome.limit().contains("wait for messages that are sent later"));
    assert_eq!(outcome.lines(), [1, 2]);
}

#[test]
fn a_receiver_with_its_own_file_keeps_up_with_a_sender_that_never_waits() {
    let files = [(0..1000).map(|at| sends(0, at)).collect(), (0..1000).map(|at| receives(1, at)).collect()];
    let outcome = read(&files, Limits { messages: 10, ..LIMITS });
    assert!(outcome.is_causal() && outcome.order.len() == 2000);
    assert_eq!((outcome.searches, outcome.has_doubt), (0, false));
}

#[test]
fn a_forgotten_message_is_told_from_one_that_was_never_sent() {
    let trace = |message| [(0..100).map(|at| sends(0, at)).chain([receives(1, message)]).collect()];
    let limits = Limits { messages: 10, ..LIMITS };
    let late = read(&trace(0), limits);
    assert!(late.is_causal() && late.order.len() == 101 && !late.has_doubt);
    assert_eq!(read(&trace(100), limits).order[100].1, Causality::NeverSent);
    for message in [0, 100] {
        assert!(read(&trace(message), Limits { searches: 0, ..limits }).limit().contains("not among the last 10"));
    }
}

#[test]
fn an_event_that_is_overtaken_because_its_message_was_forgotten_leaves_a_doubt() {
    let trace = [(0..100).map(|at| sends(0, at)).chain([receives(1, 0), sends(0, 100)]).collect()];
    let (exact, bounded) = (read(&trace, LIMITS), read(&trace, Limits { messages: 10, ..LIMITS }));
    assert_eq!((&exact.lines()[100..], exact.has_doubt), (&[101, 102][..], false));
    assert_eq!((&bounded.lines()[100..], bounded.has_doubt), (&[102, 101][..], true));
}

#[test]
fn other_lines_are_counted_and_a_file_of_nothing_else_is_refused() {
    let scan = |texts: [&str; 2]| {
        let inputs = [Input::text("a", texts[0]), Input::text("b", texts[1])];
        let stream = Stream::scan(GeneralFormat::default(), &inputs, |_, _| Ok(()));
        stream.map(|stream| stream.skipped().map(|skipped| skipped.to_string())).map_err(|error| error.to_string())
    };
    let event = sends(0, 0);
    assert_eq!(scan([&event, " \n"]), Ok(None));
    let log = format!("{{\"trace\":3}}\n\nstarting\n{event}\n{{\"msg\":\"done\"}}");
    assert_eq!(scan([&event, &log]), Ok(Some("skipped 2 lines that are not events, the first at b:3".to_owned())));
    assert!(scan([&event, "starting"]).unwrap_err().starts_with("b has no events: an event is a line such as"));
    assert_eq!(scan(["", "{\"trace\":3}"]), Err("the trace has no events".to_owned()));
}

#[test]
fn a_file_that_changes_between_the_passes_is_an_error() {
    let path = std::env::temp_dir().join(format!("proofmark-changing-trace-{}", std::process::id()));
    for changed in [sends(0, 1), [sends(0, 1), sends(1, 2)].join("\n")] {
        std::fs::write(&path, [sends(0, 1), sends(0, 2)].join("\n")).unwrap();
        let inputs = [Input::open(&path).unwrap()];
        let stream = Stream::scan(GeneralFormat::default(), &inputs, |_, _| Ok(())).unwrap();
        std::fs::write(&path, changed).unwrap();
        let error = stream.events().last().unwrap().unwrap_err().to_string();
        assert!(error.contains("has changed while it was read"), "{error}");
    }
    std::fs::remove_file(path).unwrap();
}

/// Events of four nodes in three files. Messages may be sent twice, late or never.
fn any_files() -> impl Strategy<Value = Vec<Vec<String>>> {
    let line = (0..4_usize, 0..12_usize, any::<bool>());
    let line =
        line.prop_map(|(node, message, is_sent)| if is_sent { sends(node, message) } else { receives(node, message) });
    let first = prop::collection::vec(line.clone(), 1..30);
    (first, prop::collection::vec(prop::collection::vec(line, 0..20), 0..3))
        .prop_map(|(first, others)| [vec![first], others].concat())
}

proptest! {
    #[test]
    fn any_window_gives_the_order_of_events_in_memory(files in any_files(), window in 1..400_usize) {
        let texts: Vec<_> = files.iter().map(|lines| lines.join("\n")).collect();
        let sources: Vec<_> = texts.iter().map(|text| Source { name: "trace", text }).collect();
        let expected = order_in_memory(&sources);
        let streamed = read(&files, Limits { window, ..LIMITS }).order;
        prop_assert_eq!(streamed.into_iter().map(|(place, _)| place).collect::<Vec<_>>(), expected);
    }

    #[test]
    fn causality_is_exact_however_few_messages_are_remembered(files in any_files(), messages in 1..6_usize) {
        let outcome = read(&files, Limits { window: 50, messages, searches: usize::MAX, ..LIMITS });
        prop_assert_eq!(outcome.order.len(), files.concat().len());
        let mut sent = Vec::new();
        for (place, causality) in &outcome.order {
            let event: serde_json::Value = serde_json::from_str(&files[place.file][place.line - 1]).unwrap();
            sent.extend(event["sent"][0].as_u64());
            let holds = event["received"].as_u64().is_none_or(|message| sent.contains(&message));
            prop_assert_eq!(causality, &if holds { Causality::Holds } else { Causality::NeverSent });
        }
    }
}

/// Reads all events into memory, and returns their places in causal order.
fn order_in_memory(sources: &[Source<'_>]) -> Vec<Place> {
    let mut events = Vec::new();
    let inputs = Source::inputs(sources);
    let scanned = Stream::scan(GeneralFormat::default(), &inputs, |place, event| {
        events.push((place, event));
        Ok(())
    });
    scanned.unwrap();

    let mut nodes: Vec<_> = events.iter().map(|(_, event)| event.node.clone()).collect();
    nodes.sort();
    nodes.dedup();
    let ordered = in_causal_order(
        events,
        |(_, event)| nodes.binary_search(&event.node).unwrap(),
        |(_, event)| event.sent.clone(),
        |(_, event)| event.received.clone(),
    );
    ordered.into_iter().map(|(place, _)| place).collect()
}
