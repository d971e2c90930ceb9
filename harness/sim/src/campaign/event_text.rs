//! Describes the events of a run in words.

use super::run::Run;
use crate::kernel::event::{Event, EventKind, Message, Status};
use proofmark_history::Outcome;
use proofmark_scenario::{Fault, Request};
use std::fmt::{self, Display};

impl Event {
    /// Returns a line with the time, the host and what happened.
    pub(crate) fn line(&self, run: &Run) -> String {
        format!("{:>6} ms  {}", self.time_ms, self.text(run))
    }

    /// Returns all that it says, which its line may abridge: the bytes of a message, or else its fields.
    pub(crate) fn contents(&self) -> Vec<u8> {
        match &self.kind {
            EventKind::Send { message: Message::Data(bytes) | Message::Datagram(bytes), .. } => bytes.to_vec(),
            EventKind::Note(text) | EventKind::Record(text) | EventKind::Exit(text) => text.clone().into_bytes(),
            other => format!("{other:?}").into_bytes(),
        }
    }

    /// Returns whether a report should show it although it lies far before the failure.
    pub(crate) fn is_notable(&self, run: &Run) -> bool {
        match self.kind {
            EventKind::Server(_) | EventKind::Discard(_) | EventKind::Loss { .. } => true,
            EventKind::Status(_) | EventKind::Exit(_) => self.host.is_some(),
            EventKind::Step(_) => run.plan.faults.iter().any(|fault| self.precedes(fault, run)),
            EventKind::Invoke { operation, .. } | EventKind::Complete { operation, .. } => run.is_involved(operation),
            _ => false,
        }
    }

    /// Returns whether a fault of its host starts soon after it.
    fn precedes(&self, fault: &Fault, run: &Run) -> bool {
        let is_hit = |host: usize| fault.hosts.iter().chain(&fault.peers).any(|name| *name == run.hosts[host]);
        (self.time_ms + 1..=self.time_ms + SOON_MS).contains(&fault.start_ms) && self.host.is_some_and(is_hit)
    }

    pub(crate) fn text(&self, run: &Run) -> String {
        let text = match &self.kind {
            EventKind::FaultStarts(fault) => run.actual_fault(*fault).to_string(),
            EventKind::FaultEnds(fault) => format!("end of the {}", run.actual_fault(*fault)),
            EventKind::Server(Status::Running) => "restarts".to_owned(),
            EventKind::Server(Status::Stopping) => "is asked to stop".to_owned(),
            EventKind::Server(Status::Killed) => "is killed".to_owned(),
            EventKind::Server(Status::Exited) => "is down".to_owned(),
            EventKind::Server(Status::Crashed) => "crashes".to_owned(),
            EventKind::Status(text) => (*text).to_owned(),
            EventKind::Exit(reason) => format!("exits: {reason}"),
            EventKind::Send { to, ports: [source, destination], message } => {
                format!("sends {message} from port {source} to {}:{destination}", run.hosts[*to])
            }
            EventKind::Receive { send } => format!("receives {}", sent(run, *send)),
            EventKind::Lose { send } => format!("never receives {}", sent(run, *send)),
            EventKind::Disk { action, path } => format!("{action} {}", path.0.display()),
            EventKind::Discard(path) => format!("loses its unsynced writes to {}", path.0.display()),
            EventKind::Loss { phrase, .. } => format!("loses {}", phrase.0),
            EventKind::Invoke { operation, request: Request { function, key, value, .. } } => {
                let key = if key.is_nil() { String::new() } else { format!(" {key}:") };
                let value = if value.is_nil() { String::new() } else { format!(" {}", value.brief()) };
                let request = format!("{function}{key}{value}");
                format!("invokes operation {}, `{}`", operation + 1, request.trim_end_matches(':'))
            }
            EventKind::Complete { operation, outcome, result } => match (outcome, result) {
                // A run that hangs has no history.
                (_, Ok(_)) if run.history.operations().is_empty() => format!("completes operation {}", operation + 1),
                (_, Ok(_)) => format!("completes operation {}, `{}`", operation + 1, run.operation(*operation)),
                (Outcome::Fail, Err(reason)) => format!("learns that operation {} failed: {reason}", operation + 1),
                (_, Err(reason)) => format!("does not know the outcome of operation {}: {reason}", operation + 1),
            },
            EventKind::Note(text) => format!("notes: {text}"),
            EventKind::Step(step) => format!("reaches the step `{step}`"),
            EventKind::Record(line) => format!("records {}", line.trim_end()),
        };
        self.host.map_or_else(|| text.clone(), |host| format!("{} {text}", run.hosts[host]))
    }
}

fn sent(run: &Run, send: usize) -> String {
    let Event { host: Some(from), kind: EventKind::Send { message, .. }, .. } = &run.events[send] else {
        unreachable!("the index is that of a message")
    };
    format!("{message} from {}", run.hosts[*from])
}

impl Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Syn => f.write_str("SYN"),
            Self::Fin => f.write_str("FIN"),
            Self::Rst => f.write_str("RST"),
            Self::Data(bytes) | Self::Datagram(bytes) => {
                match split_http(bytes) {
                    Some((line, [])) => write!(f, "{}", quote(line))?,
                    Some((line, body)) => write!(f, "{} with {}", quote(line), quote(body))?,
                    None if bytes.len() > SHOWN_BYTES => write!(f, "{}", quote(bytes))?,
                    None => return f.write_str(&quote(bytes)),
                }
                write!(f, " ({} bytes)", bytes.len())
            }
        }
    }
}

/// Returns the request line or the status line and the body, if the bytes begin a message of HTTP/1.
fn split_http(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let find = |part: &[u8]| bytes.windows(part.len()).position(|window| window == part);
    let line = &bytes[..find(b"\r\n")?];
    let is_http = line.starts_with(b"HTTP/1.") || line.ends_with(b" HTTP/1.1") || line.ends_with(b" HTTP/1.0");
    is_http.then(|| (line, find(b"\r\n\r\n").map_or(&[][..], |end| &bytes[end + 4..])))
}

/// Returns the first bytes in quotation marks.
fn quote(bytes: &[u8]) -> String {
    let rest = if bytes.len() > SHOWN_BYTES { "…" } else { "" };
    format!("\"{}{rest}\"", bytes[..bytes.len().min(SHOWN_BYTES)].escape_ascii())
}

const SHOWN_BYTES: usize = 64;
const SOON_MS: u64 = 10;
