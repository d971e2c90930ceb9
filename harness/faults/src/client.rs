//! A client's process, and the JSON lines that it reads and writes.

mod stdin;

pub(crate) use stdin::NodeStreams;

use crate::process::{Launch, Process};
use crate::record::OUTCOMES;
use proofmark_history::{Outcome, Value};
use proofmark_input::text::Decoder;
use proofmark_scenario::Request;
use proofmark_scenario::run::{Answer, Returns, returns, to_json};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::{ioctl_fionbio, ioctl_fionread};
use serde_json::{Value as Json, json};
use std::io::{self, ErrorKind, Read, Write};
use std::process::{ChildStdin, ChildStdout};
use std::time::Duration;

/// One process of a client.
pub(crate) struct Connection {
    pub(crate) process: Process,
    pub(crate) pipes: Pipes,
}

/// The standard input and output of a process. They never block, so a process that hangs cannot hold up the test.
#[derive(Debug)]
pub(crate) struct Pipes {
    stdin: ChildStdin,
    stdout: ChildStdout,
    unsent: Vec<u8>,
    received: Vec<u8>,
    /// The number of received bytes that are known to have no line break.
    searched: usize,
}

/// The result of waiting for a line.
pub(crate) enum Received {
    Line(String),
    Nothing,
    /// The client has closed its output.
    End,
}

impl Connection {
    pub(crate) fn open(launch: &Launch) -> io::Result<Self> {
        let mut process = launch.clone().piped_stdin().piped_stdout().spawn()?;
        let pipes = Pipes::of(&mut process)?;
        Ok(Self { process, pipes })
    }
}

impl Pipes {
    fn of(process: &mut Process) -> io::Result<Self> {
        let (stdin, stdout) = process.stdin.take().zip(process.stdout.take()).ok_or(ErrorKind::BrokenPipe)?;
        ioctl_fionbio(&stdin, true)?;
        ioctl_fionbio(&stdout, true)?;
        Ok(Self { stdin, stdout, unsent: Vec::new(), received: Vec::new(), searched: 0 })
    }

    /// Starts to send a request. [`receive`](Self::receive) sends what does not fit into the pipe.
    pub(crate) fn send(&mut self, Request { function, key, value, .. }: &Request) {
        let line = format!("{{\"f\":{},\"key\":{},\"value\":{}}}\n", json!(function), to_json(key), to_json(value));
        self.unsent = line.into_bytes();
        self.flush();
    }

    /// Returns whether the client has certainly not read all of its request. Only Linux tells what a pipe holds.
    pub(crate) fn has_unread(&self) -> bool {
        // A client may act on a request without having read the line break.
        let in_pipe = if cfg!(target_os = "linux") { ioctl_fionread(&self.stdin).unwrap_or(0) } else { 0 };
        self.unsent.len() as u64 + in_pipe > 1
    }

    /// Returns the next line that is not blank, after waiting for at most `time`. The error says what is wrong.
    pub(crate) fn receive(&mut self, time: Duration) -> Result<Received, String> {
        self.flush();
        if self.line_end().is_none() {
            // An interrupted wait is only shorter.
            let _ = poll(&mut [PollFd::new(&self.stdout, PollFlags::IN)], Timespec::try_from(time).ok().as_ref());
            let room = (LONGEST_LINE + 1).saturating_sub(self.received.len());
            let is_closed = (&mut self.stdout).take(room as u64).read_to_end(&mut self.received).is_ok();
            if self.line_end().is_none() {
                return match (self.received.len() > LONGEST_LINE, is_closed) {
                    (true, _) => Err(format!("has written a line of more than {} MiB", LONGEST_LINE >> 20)),
                    (_, true) => Ok(Received::End),
                    _ => Ok(Received::Nothing),
                };
            }
        }
        let end = std::mem::take(&mut self.searched);
        decode_line(self.received.drain(..=end).as_slice())
    }

    /// Returns whether no process can read a request any more.
    fn has_no_reader(&self) -> bool {
        let mut input = [PollFd::new(&self.stdin, PollFlags::OUT)];
        poll(&mut input, Some(&Timespec::default())).is_ok() && input[0].revents().contains(PollFlags::ERR)
    }

    fn line_end(&mut self) -> Option<usize> {
        self.searched += self.received[self.searched..].iter().take_while(|&&byte| byte != b'\n').count();
        (self.searched < self.received.len()).then_some(self.searched)
    }

    fn flush(&mut self) {
        if let Ok(written) = self.stdin.write(&self.unsent) {
            self.unsent.drain(..written);
        }
    }
}

/// Decodes a line. A node may log any bytes, but replacing them in an answer could make different values equal.
fn decode_line(bytes: &[u8]) -> Result<Received, String> {
    let mut line = String::new();
    let mut is_malformed = false;
    Decoder::default().push_lossy(bytes, true, &mut line, |_| is_malformed = true);
    match line.trim() {
        "" => Ok(Received::Nothing),
        line if is_malformed && line.starts_with('{') => {
            Err(format!("has written `{}`, which is not UTF-8; write JSON in UTF-8", brief(line)))
        }
        line => Ok(Received::Line(line.to_owned())),
    }
}

/// Reads a client's line. The error says why it is no answer to the request.
pub(crate) fn parse_answer(line: &str, request: &Request) -> Result<Answer, String> {
    let Ok(Json::Object(fields)) = serde_json::from_str(line) else {
        return Err("it is not a JSON object in UTF-8; write other output to standard error".to_owned());
    };
    if let Some(name) = fields.keys().find(|name| !["type", "value", "error", "f", "key"].contains(&name.as_str())) {
        return Err(format!(
            "it has the field `{name}`; an answer has only `type`, `value` and `error`, so log to standard error"
        ));
    }
    if fields.get("f").is_some_and(|function| function != request.function) {
        return Err("its `f` is not that of the request".to_owned());
    }
    let name = fields.get("type").and_then(Json::as_str).unwrap_or_default();
    let outcome = OUTCOMES.into_iter().find(|it| it.name().eq_ignore_ascii_case(name));
    let outcome = outcome.ok_or(r#"its `type` must be "ok", "fail" or "info""#)?;
    let result = returns(request.function);
    let has_result = result != Returns::Nothing;
    let value = match fields.get("value") {
        // An interrupted drain may list the values that it has taken.
        Some(taken @ Json::Array(_)) if outcome == Outcome::Info && request.function == "drain" => from_json(taken),
        _ if outcome != Outcome::Ok => request.value.clone(),
        Some(value) if result == Returns::Integers => {
            // The checker would blame the system for a value that nobody has written.
            if let Some(number) = disguised_integer(value) {
                return Err(format!("{number} must be an integer, without quotes or a decimal point"));
            }
            from_json(value)
        }
        Some(value) if has_result || !value.is_null() => from_json(value),
        None if has_result => {
            return Err(format!("a `{}` that is ok needs a `value`, which may be null", request.function));
        }
        _ => request.value.clone(),
    };
    let text = |error: &Json| brief(&error.as_str().map_or_else(|| error.to_string(), str::to_owned));
    let error = fields.get("error").filter(|error| !error.is_null()).map(text);
    Ok(Answer { outcome, value, error: error.filter(|error| !error.is_empty()) })
}

/// Returns a part of a value that is an integer in another form, such as `"7"` or `7.0`.
fn disguised_integer(json: &Json) -> Option<&Json> {
    match json {
        Json::String(text) => text.parse::<i64>().is_ok().then_some(json),
        Json::Number(number) => number.to_string().ends_with(".0").then_some(json),
        Json::Array(items) => items.iter().find_map(disguised_integer),
        Json::Object(fields) => fields.values().find_map(disguised_integer),
        Json::Null | Json::Bool(_) => None,
    }
}

/// Returns the start of a client's text.
pub(crate) fn brief(text: &str) -> String {
    let end = text.floor_char_boundary(LONGEST_ERROR);
    format!("{}{}", &text[..end], if end < text.len() { "…" } else { "" })
}

fn from_json(json: &Json) -> Value {
    match json {
        Json::Null => Value::NIL,
        Json::Bool(value) => (*value).into(),
        Json::Number(number) => Value::number(&number.to_string()),
        Json::String(text) => text.as_str().into(),
        Json::Array(items) => Value::list(items.iter().map(from_json)),
        Json::Object(fields) => Value::map(fields.iter().map(|(name, value)| (name.as_str(), from_json(value)))),
    }
}

/// The time after which a thread that waits looks for changes.
pub(crate) const TICK: Duration = Duration::from_millis(10);
/// The final read of the longest history must fit.
const LONGEST_LINE: usize = 32 << 20;
const LONGEST_ERROR: usize = 200;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_line_of_the_log_may_have_malformed_bytes() {
        let line = |bytes: &[u8]| match decode_line(bytes)? {
            Received::Line(line) => Ok(line),
            Received::Nothing | Received::End => Err("nothing".to_owned()),
        };
        assert_eq!(line("\u{feff}{\"value\":\"é\"}\r\n".as_bytes()).unwrap(), "{\"value\":\"é\"}");
        assert_eq!(line(b"caf\xe9\n").unwrap(), "caf\u{fffd}");
        assert!(line(b"{\"value\":\"\xe9\"}\n").unwrap_err().ends_with("is not UTF-8; write JSON in UTF-8"));
    }

    #[test]
    fn values_survive_json() {
        let json = json!([null, true, -7, 1.5, "nil", "7", [["r", 1, []]], {"a": [1, 2]}]);
        assert_eq!(to_json(&from_json(&json)), json);
    }

    #[test]
    fn empty_fields_are_absent_and_a_corrupt_value_is_left_to_the_checker() {
        let (cas, read) = (Request::new("cas", 1, Value::list([1, 2])), Request::new("read", 1, Value::NIL));
        let answer = parse_answer(r#"{"type":"ok","value":null,"error":""}"#, &cas).unwrap();
        assert_eq!((answer.value, answer.error), (cas.value, None));
        assert_eq!(parse_answer(r#"{"type":"ok","value":"3x"}"#, &read).unwrap().value, "3x".into());
    }

    #[test]
    fn a_line_that_could_be_misunderstood_is_refused() {
        let read = Request::new("read", 1, Value::NIL);
        assert_eq!(parse_answer(r#"{"f":"read","type":"OK","value":3}"#, &read).unwrap().value, 3.into());
        for (line, cause) in [
            ("connected", "not a JSON object"),
            (r#"{"type":"ok"}"#, "needs a `value`"),
            (r#"{"type":"ok","val":3}"#, "the field `val`"),
            (r#"{"type":"ok","value":"3"}"#, r#""3" must be an integer"#),
            (r#"{"type":"ok","value":[["r",1,[2,3.0]]]}"#, "3.0 must be an integer"),
            (r#"{"type":"error"}"#, "its `type` must be"),
            (r#"{"type":"ok","f":"write","value":3}"#, "not that of the request"),
        ] {
            let error = parse_answer(line, &read).unwrap_err();
            assert!(error.contains(cause), "{error}");
        }
    }
}
