//! Measures the overhead of recording, with a trace of Raft: three servers that replicate entries.
//!
//! `cargo run --release -p proofmark-recorder --features tracing --example overhead -- 100000 trace.jsonl`
//!
//! It leaves the trace behind, so that `proofmark trace raft trace.jsonl` shows how long checking it takes. With
//! `-` as the file, it measures nothing and writes a trace of any length to standard output.

use proofmark_recorder::{Layer, Recorder};
use serde_json::{Value, json};
use std::error::Error;
use std::fs::File;
use std::io::{BufWriter, Write};
use std::time::Instant;
use tracing_subscriber::layer::SubscriberExt;

const RUNS: usize = 7;

fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = std::env::args().skip(1);
    let (Some(events), Some(path)) = (arguments.next(), arguments.next()) else {
        return Err("usage: overhead EVENTS FILE".into());
    };
    let events = (0..events.parse()?).map(event);
    if path == "-" {
        let recorder = Recorder::to(BufWriter::new(std::io::stdout()));
        events.for_each(|event| record(&recorder, &[event]));
        return Ok(recorder.finish()?);
    }
    let events: Vec<Event> = events.collect();
    let mut nanoseconds = [const { Vec::new() }; 3];
    for _ in 0..RUNS {
        // The peer: lines that are ready to be written.
        record(&Recorder::create(&path)?, &events);
        let text = std::fs::read_to_string(&path)?;
        let mut file = File::create(&path)?;
        let started = Instant::now();
        for line in text.split_inclusive('\n') {
            file.write_all(line.as_bytes())?;
        }
        nanoseconds[0].push(started.elapsed().as_nanos() / events.len() as u128);

        let subscriber = tracing_subscriber::registry().with(Layer::new(Recorder::create(&path)?));
        let started = Instant::now();
        tracing::subscriber::with_default(subscriber, || events.iter().for_each(log));
        nanoseconds[1].push(started.elapsed().as_nanos() / events.len() as u128);

        let recorder = Recorder::create(&path)?;
        let started = Instant::now();
        record(&recorder, &events);
        recorder.finish()?;
        nanoseconds[2].push(started.elapsed().as_nanos() / events.len() as u128);
    }
    let [write, tracing, record] = nanoseconds.map(|mut times| {
        times.sort_unstable();
        times[RUNS / 2]
    });
    println!("nanoseconds per event: writing its line {write}, recording {record}, through tracing {tracing}");
    Ok(())
}

/// An event, as a program knows it.
struct Event {
    server: u64,
    action: Option<&'static str>,
    variables: Vec<(&'static str, Value)>,
    received: Option<Value>,
    sent: Option<Value>,
}

fn record(recorder: &Recorder, events: &[Event]) {
    for Event { server, action, variables, received, sent } in events {
        let mut event = recorder.event(server);
        if let Some(action) = action {
            event = event.action(*action);
        }
        for (variable, value) in variables {
            event = event.set(*variable, value);
        }
        if let Some(message) = received {
            event = event.received(message);
        }
        if let Some(message) = sent {
            event = event.sent(message);
        }
        event.record();
    }
}

/// Logs an event. Of the variables, it has the index alone.
fn log(event: &Event) {
    let Event { server, variables, received, sent, .. } = event;
    let index = variables.first().and_then(|(_, value)| value.as_u64());
    match (received, sent) {
        (Some(received), Some(sent)) => {
            tracing::info!(target: "proofmark", node = server, %received, %sent);
        }
        (Some(received), None) => tracing::info!(target: "proofmark", node = server, %received, commit_index = index),
        (None, Some(sent)) => tracing::info!(target: "proofmark", node = server, %sent, last_log_index = index),
        (None, None) => tracing::info!(target: "proofmark", node = server, action = event.action),
    }
}

/// Returns an event of a cluster whose first server is elected, and then replicates one entry after the other.
fn event(number: u64) -> Event {
    let request =
        json!({ "type": "RequestVote", "from": 0, "to": 1, "term": 1, "last_log_index": 0, "last_log_term": 0 });
    let vote = json!({ "type": "RequestVoteResponse", "from": 1, "to": 0, "term": 1, "vote_granted": true });
    let plain = |server| Event { server, action: None, variables: Vec::new(), received: None, sent: None };
    match number {
        0..3 => Event { action: Some("Start"), variables: vec![("voters", json!([0, 1, 2]))], ..plain(number) },
        3 => Event { variables: vec![("current_term", 1.into())], sent: Some(request), ..plain(0) },
        4 => Event { received: Some(request), sent: Some(vote), ..plain(1) },
        5 => Event { variables: vec![("role", "leader".into())], received: Some(vote), ..plain(0) },
        _ => {
            // The followers take turns, so each lacks two entries.
            let (index, follower) = (number / 3 - 1, 1 + number / 3 % 2);
            let previous = index.saturating_sub(2);
            let entries = json!({
                "type": "AppendEntries", "from": 0, "to": follower, "term": 1, "prev_log_index": previous,
                "prev_log_term": u64::from(previous > 0), "entries": index - previous, "leader_commit": index - 1,
            });
            let stored = json!({
                "type": "AppendEntriesResponse", "from": follower, "to": 0, "term": 1, "success": true,
                "match_index": index,
            });
            match number % 3 {
                0 => Event { variables: vec![("last_log_index", index.into())], sent: Some(entries), ..plain(0) },
                1 => Event { received: Some(entries), sent: Some(stored), ..plain(follower) },
                _ => Event { variables: vec![("commit_index", index.into())], received: Some(stored), ..plain(0) },
            }
        }
    }
}
