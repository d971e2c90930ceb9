//! The check is sharp: a correct run in which one value of one event is altered does not conform.
//!
//! With `PROOFMARK_DEEP` and `--nocapture`, these tests print how many alterations of each field are rejected.

use super::{Trace, is_deep, judge, own_runs, public_runs, server_of};
use proofmark_conform::outcome::ConformVerdict;
use serde_json::Value;

/// A run with one altered value.
struct Alteration<'a> {
    name: &'a str,
    lines: &'a [&'a str],
    at: usize,
    /// The event as it was recorded, and as it is altered.
    events: [&'a Value; 2],
    field: &'a str,
    is_incomplete: bool,
}

/// Alters a field of random events by one, or a vote to another server's. `excuse` must accept each run that is not
/// rejected.
fn alter(runs: &[Trace], field: &str, excuse: impl Fn(&Alteration<'_>) -> bool) {
    let mut random = fastrand::Rng::with_seed(field.bytes().map(u64::from).sum());
    let cases = if is_deep() { 1000 } else { 25 };
    let (mut rejected, mut incomplete, mut accepted) = (0, 0, 0);
    let runs: Vec<_> = runs.iter().map(|(name, text)| (name, text.lines().collect::<Vec<_>>())).collect();
    while rejected + incomplete + accepted < cases {
        let (name, lines) = &runs[random.usize(..runs.len())];
        let at = random.usize(..lines.len());
        let recorded: Value = serde_json::from_str(lines[at]).unwrap();
        let mut altered = recorded.clone();
        let Some(value) = altered["event"].pointer_mut(field) else { continue };
        *value = match (value.as_u64(), value.as_str()) {
            (Some(number), _) => if number > 0 && random.bool() { number - 1 } else { number + 1 }.into(),
            (_, vote) => ((vote.unwrap().parse::<u64>().unwrap() + random.u64(1..4)) % 4).to_string().into(),
        };
        if altered == recorded {
            continue;
        }
        let line = altered.to_string();
        let found = judge(&[[&lines[..at], &[&line], &lines[at + 1..]].concat().join("\n")]);
        let events = [&recorded["event"], &altered["event"]];
        match found.verdict {
            ConformVerdict::Diverged => rejected += 1,
            ConformVerdict::Incomplete => incomplete += 1,
            _ => accepted += 1,
        }
        let is_incomplete = found.verdict == ConformVerdict::Incomplete;
        let alteration = Alteration { name, lines, at, events, field, is_incomplete };
        assert!(
            found.verdict == ConformVerdict::Diverged || excuse(&alteration),
            "{alteration}: {:?}",
            found.divergence
        );
    }
    println!("{field}: {rejected} rejected, {incomplete} incomplete, {accepted} accepted in {} runs", runs.len());
    assert!(rejected * 10 >= cases * 8, "{field}: only {rejected} of {cases} are rejected");
}

impl Alteration<'_> {
    /// Returns the number of events with this message whose name starts with a prefix.
    fn count(&self, prefix: &str, message: &Value) -> usize {
        let named = self.lines.iter().filter(|line| line.contains(&format!("\"name\":\"{prefix}")));
        named.filter(|line| serde_json::from_str::<Value>(line).unwrap()["event"]["msg"] == *message).count()
    }
}

impl std::fmt::Display for Alteration<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}, {}: {}", self.name, self.at + 1, self.field, self.events[1])
    }
}

/// Returns whether the event has a value that is inferred, and the server then crashes, changes its role or has no more
/// events.
fn is_unconfirmed(&Alteration { lines, at, events, .. }: &Alteration<'_>) -> bool {
    let next = lines[at + 1..].iter().find(|line| server_of(line) == server_of(lines[at]));
    let is_inferred = ["InitState", "BecomeFollower", "Commit"].iter().any(|name| events[0]["name"] == *name);
    is_inferred && next.is_none_or(|line| line.contains("\"InitState\"") || line.contains("\"Become"))
}

fn runs() -> Vec<Trace> {
    [own_runs(), if is_deep() { public_runs() } else { Vec::new() }].concat()
}

/// A value that the reader infers is confirmed by the server's next event, unless there is none or that replaces it.
#[test]
fn an_altered_state_is_rejected() {
    let runs = runs();
    for field in ["/state/term", "/state/vote", "/state/commit", "/log"] {
        alter(&runs, field, is_unconfirmed);
    }
}

/// A receipt can turn into that of another message that was sent, perhaps outside the trace, and a sending into another
/// that is allowed. The original must then be one that nobody receives, or that another event sends too.
#[test]
fn an_altered_message_is_rejected() {
    let runs = runs();
    for field in ["/msg/term", "/msg/index", "/msg/logTerm", "/msg/commit", "/msg/entries"] {
        alter(&runs, field, |alteration| {
            let [recorded, altered] = alteration.events.map(|event| &event["msg"]);
            let is_receipt = alteration.events[0]["name"].as_str().unwrap().starts_with("Receive");
            // The application may replace a snapshot.
            recorded["type"] == "MsgSnap"
                || is_receipt && (alteration.is_incomplete || alteration.count("Send", altered) > 0)
                || !is_receipt && (alteration.count("Receive", recorded) == 0 || alteration.count("Send", recorded) > 1)
        });
    }
}
