//! Reads Jepsen's histories: EDN, JSON and text logs.

mod edn;
mod json;
#[cfg(test)]
mod tests;

use crate::{HistoryBuilder, HistoryError, Outcome, Place, RecordedHistory, Value};
use edn::Cursor;
use foldhash::fast::FixedState;
use std::collections::HashMap;

impl RecordedHistory {
    /// Reads events in EDN or JSON, in one list or one after another, or a text log of Jepsen.
    ///
    /// # Errors
    /// If the text is malformed or cut off within an event, or a completion has no invocation.
    pub fn parse(text: &str) -> Result<Self, HistoryError> {
        let text = normalised(text);
        let mut events = Events::default();
        let mut cursor = Cursor::new(&text);
        let read = match cursor.peek() {
            None | Some(b'[' | b'(' | b'{' | b'#') => events.read_maps(&mut cursor),
            Some(_) => events.read_log(&text),
        };
        read.map_err(|problem| HistoryError::new(format!("line {}: {problem}", events.line)))?;
        Ok(events.builder.finish())
    }
}

/// Returns the text without a byte-order mark, and with LF for CR LF and CR.
fn normalised(text: &str) -> std::borrow::Cow<'_, str> {
    let text = text.trim_start_matches('\u{feff}');
    if text.contains('\r') { text.replace("\r\n", "\n").replace('\r', "\n").into() } else { text.into() }
}

/// Pairs invocations with completions.
#[derive(Default)]
struct Events {
    builder: HistoryBuilder,
    /// The operation of each process that awaits its completion.
    open: HashMap<Value, usize, FixedState>,
    /// The line on which the current event starts.
    line: usize,
}

impl Events {
    fn read_maps(&mut self, cursor: &mut Cursor<'_>) -> Result<(), String> {
        let close = if cursor.eat(b'[') { Some(b']') } else { cursor.eat(b'(').then_some(b')') };
        loop {
            let next = cursor.peek();
            self.line = cursor.line();
            if next == close {
                break;
            }
            let event = if json::is_object(cursor.rest()) {
                let (event, length) = json::first(cursor.rest())?;
                cursor.skip(length);
                event
            } else {
                cursor.value(0)?
            };
            let entries = event.entries().ok_or_else(|| format!("expected a map, found `{}`", event.brief()))?;
            let field = |name: &str| {
                let named = |key: &Value| key.as_text().is_some_and(|key| key.eq_ignore_ascii_case(name));
                entries.iter().find(|(key, _)| named(key)).map(|(_, value)| value.clone()).unwrap_or_default()
            };
            self.push(["process", "type", "f", "value"].map(field), field("key"), field("time").as_int())?;
        }
        if close.is_some_and(|close| cursor.eat(close)) && cursor.peek().is_some() {
            self.line = cursor.line();
            return Err("text follows the list of events".to_owned());
        }
        Ok(())
    }

    /// Reads lines of the form `PREFIX - PROCESS :TYPE :F VALUE`. The prefix is optional.
    fn read_log(&mut self, text: &str) -> Result<(), String> {
        let mut skipped = Vec::new();
        for (index, line) in text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty()) {
            self.line = index + 1;
            let is_event = |rest: &&str| {
                let kind = rest.split_whitespace().nth(1).unwrap_or_default();
                [":invoke", ":ok", ":fail", ":info"].iter().any(|name| name.eq_ignore_ascii_case(kind))
            };
            let after_prefix = || line.split_once(" - ").map(|(_, rest)| rest).filter(is_event);
            let Some(event) = Some(line).filter(is_event).or_else(after_prefix) else {
                skipped.push(self.line);
                continue;
            };
            let mut cursor = Cursor::new(event);
            let [process, kind, function] = [cursor.value(0)?, cursor.value(0)?, cursor.value(0)?];
            // The nemesis logs free text.
            let value = if is_nemesis(&process) { cursor.rest().trim().into() } else { cursor.value(0)? };
            self.push([process, kind, function, value], Value::NIL, None)?;
        }
        if let Some(&first) = skipped.first() {
            if self.builder.operations().is_empty() {
                self.line = first;
                return Err("this is no history in EDN or JSON, and no log of Jepsen".to_owned());
            }
            self.builder.note(format!("Skipped lines without an event: {}, from line {first} on.", skipped.len()));
        }
        Ok(())
    }

    fn push(&mut self, event: [Value; 4], key: Value, time: Option<i64>) -> Result<(), String> {
        let [process, kind, function, value] = event;
        let (function, at) = (function.as_text().unwrap_or_default(), Place::new(Some(self.line), time));
        if is_nemesis(&process) {
            self.builder.fault(function, value, at);
            return Ok(());
        }
        let is = |name: &str| kind.as_text().is_some_and(|kind| kind.eq_ignore_ascii_case(name));
        if is("invoke") {
            if self.open.contains_key(&process) {
                return Err(format!("process {process} invokes an operation before its previous one has completed"));
            }
            let operation = self.builder.invoke(process.clone(), function, value, at);
            self.builder.set_key(operation, key);
            self.open.insert(process, operation);
            return Ok(());
        }
        let outcome = [Outcome::Ok, Outcome::Fail, Outcome::Info].into_iter().find(|outcome| is(outcome.name()));
        let outcome =
            outcome.ok_or_else(|| format!("`type` must be invoke, ok, fail or info, not {}", kind.brief()))?;
        let operation = self.open.remove(&process);
        let operation =
            operation.ok_or_else(|| format!("process {process} completes an operation without invoking it"))?;
        let invoked = &self.builder.operations()[operation];
        if !(function.is_empty() || function.eq_ignore_ascii_case(invoked.function())) {
            return Err(format!("process {process} completes `{function}`, but has invoked `{invoked}`"));
        }
        if !key.is_nil() && key != *invoked.key() {
            return Err(format!("process {process} completes the key {}, but has invoked `{invoked}`", key.brief()));
        }
        self.builder.complete(operation, outcome, value, at);
        Ok(())
    }
}

fn is_nemesis(process: &Value) -> bool {
    process.as_text().is_some_and(|name| name.eq_ignore_ascii_case("nemesis"))
}
