//! Behaviours as text: each action in words and what it changed.

use super::outcome::Step;
use crate::display::state_text;
use crate::display::text::plural;
use proofmark_vocabulary::{Change, Value};
use similar::DiffTag;
use similar::algorithms::{Capture, Replace, myers};
use std::fmt::Display;
use std::ops::Range;

/// Format of a behaviour's text. A style is displayed before the text that it applies to, and with `{:#}` after it.
#[derive(Clone, Copy)]
pub struct Format<'a> {
    /// Style of actions.
    pub strong: &'a dyn Display,
    /// Style of remarks.
    pub faint: &'a dyn Display,
    /// Style of the sign before a line that was removed.
    pub removed: &'a dyn Display,
    /// Style of the sign before a line that was added.
    pub added: &'a dyn Display,
    /// Escapes a line of the model's text.
    pub escape: fn(&str) -> String,
}

/// Format without styles and escapes.
pub const UNSTYLED: Format<'static> =
    Format { strong: &"", faint: &"", removed: &"", added: &"", escape: str::to_owned };

impl Format<'_> {
    /// Returns the lines of a behaviour, without indentation. `back_to` is the step to which a lasso returns.
    pub fn behaviour(&self, steps: &[Step], back_to: Option<usize>) -> Vec<String> {
        self.parts(steps, back_to, std::slice::from_ref(&(0..steps.len())))
    }

    /// Like [`Self::behaviour`], but a long behaviour has only its first and last steps, and the start of its loop.
    pub fn excerpt(&self, steps: &[Step], back_to: Option<usize>) -> Vec<String> {
        let length = steps.len();
        if length <= MAX_WHOLE_STEPS {
            return self.behaviour(steps, back_to);
        }
        let start_of_loop =
            back_to.map_or(0..0, |start| start.min(length)..length.min(start.saturating_add(LOOP_STEPS)));
        let tail = length - END_STEPS..length;
        let start_of_loop = if start_of_loop.start < tail.start { start_of_loop } else { 0..0 };
        self.parts(steps, back_to, &[0..END_STEPS, start_of_loop, tail])
    }

    /// Returns the lines of the steps in some ranges, which may overlap, and counts the steps between them.
    fn parts(&self, steps: &[Step], back_to: Option<usize>, ranges: &[Range<usize>]) -> Vec<String> {
        let Self { strong, faint, .. } = self;
        let mut lines = Vec::new();
        let width = steps.len().saturating_sub(1).to_string().len();
        let mut next = 0;
        for range in ranges {
            if range.start > next {
                let omitted = plural(range.start - next, "more step", "more steps");
                lines.push(format!("{:>width$}  {faint}{omitted}{faint:#}", "…"));
            }
            for at in next.max(range.start)..range.end {
                let action = (self.escape)(steps[at].action.as_deref().unwrap_or("initially"));
                lines.push(format!("{at:>width$}  {strong}{action}{strong:#}"));
                lines.extend(self.effect(steps, at).into_iter().map(|line| format!("{:width$}    {line}", "")));
            }
            next = next.max(range.end);
        }
        match back_to {
            Some(start) if start + 1 == steps.len() => lines.push("and stays there for ever".to_owned()),
            Some(start) => lines.push(format!("then back to step {start}, for ever")),
            None => {}
        }
        lines
    }

    /// Returns the changes of the step with this index, or its whole state if there are no two states to compare.
    fn effect(&self, steps: &[Step], at: usize) -> Vec<String> {
        let step = &steps[at];
        let before = steps[..at].last().filter(|before| !before.is_state_omitted() && !step.is_state_omitted());
        let Some(before) = before else { return self.state(&step.state) };
        let changes = self.changes(&before.state, &step.state);
        let faint = self.faint;
        if changes.is_empty() { vec![format!("{faint}nothing changes{faint:#}")] } else { changes }
    }

    /// Returns the lines of a whole state, one for each field.
    pub fn state(&self, state: &Value) -> Vec<String> {
        if let Some(fields) = state_text::short_fields(state) {
            let width = fields.iter().map(|(path, _)| path.len()).max().unwrap_or(0).min(WIDE_PATH);
            return fields
                .iter()
                .map(|(path, value)| (self.escape)(format!("{path:width$}  {value}").trim_start()))
                .collect();
        }
        match state {
            Value::Record(fields) => {
                let width = fields.keys().map(String::len).max().unwrap_or(0);
                fields.iter().map(|(name, value)| self.escape_lines(&format!("{name:width$}  {value}"))).collect()
            }
            Value::Text(text) => text.lines().map(self.escape).collect(),
            other => vec![self.escape_lines(&other.to_string())],
        }
    }

    /// Returns the differences between two states as lines of text.
    fn changes(&self, before: &Value, after: &Value) -> Vec<String> {
        let messages = state_text::network_changes(before, after);
        let changes = match (&state_text::debug_text(before), &state_text::debug_text(after)) {
            (Some(before), Some(after)) => {
                let Some(changes) = state_text::changes(before, after) else {
                    let messages = messages.iter().map(|message| self.escape_lines(message));
                    return self.line_changes(before, after).into_iter().chain(messages).collect();
                };
                changes
            }
            _ => before.changes(after),
        };
        let mut rows: Vec<_> = changes.iter().map(|change| (change.path.as_str(), becomes(change))).collect();
        rows.extend(messages.into_iter().map(|message| ("network", message)));
        let width = rows.iter().map(|(path, _)| path.len()).max().unwrap_or(0).min(WIDE_PATH);
        let lines = rows.into_iter().map(|(path, change)| match path {
            "" => change,
            path => format!("{path:width$}  {change}"),
        });
        lines.map(|line| self.escape_lines(&line)).collect()
    }

    fn line_changes(&self, before: &str, after: &str) -> Vec<String> {
        let Self { removed, added, .. } = self;
        let (before, after): (Vec<_>, Vec<_>) = (before.lines().collect(), after.lines().collect());
        let mut difference = Replace::new(Capture::new());
        // Not `TextDiff`, which would compile every algorithm of the crate.
        let Ok(()) = myers::diff(&mut difference, &before, 0..before.len(), &after, 0..after.len());
        let mut told = Vec::new();
        for operation in difference.into_inner().into_ops() {
            let (tag, gone, come) = operation.as_tag_tuple();
            if tag != DiffTag::Equal {
                let line = |line: &&str| (self.escape)(line.trim_end());
                told.extend(before[gone].iter().map(line).map(|line| format!("{removed}-{removed:#} {line}")));
                told.extend(after[come].iter().map(line).map(|line| format!("{added}+{added:#} {line}")));
            }
        }
        told
    }

    fn escape_lines(&self, text: &str) -> String {
        text.lines().map(self.escape).collect::<Vec<_>>().join("\n")
    }
}

/// Returns a change in words. A large set is described by the members that it gains and loses.
fn becomes(change: &Change) -> String {
    let shown = |value: &Option<Value>| value.as_ref().map_or_else(|| "nothing".to_owned(), ToString::to_string);
    let whole = format!("{} -> {}", shown(&change.before), shown(&change.after));
    match (&change.before, &change.after) {
        (Some(Value::Set(before)), Some(Value::Set(after))) if whole.chars().count() > WIDE => {
            let parts = [("gains", after, before), ("loses", before, after)];
            let told = parts.into_iter().filter_map(|(word, of, without)| {
                let members: Vec<_> = of.iter().filter(|member| !without.contains(member)).cloned().collect();
                (!members.is_empty()).then(|| format!("{word} {}", Value::set(members)))
            });
            told.collect::<Vec<_>>().join(", ")
        }
        _ => whole,
    }
}

/// Number of steps up to which an excerpt is the whole behaviour.
const MAX_WHOLE_STEPS: usize = 300;
/// Number of steps that an excerpt has at each end, and at the start of a loop.
const END_STEPS: usize = 50;
const LOOP_STEPS: usize = 10;

/// Characters beyond which a changed set is described by its difference.
const WIDE: usize = 72;
/// Characters to which shorter paths are padded at most: the key of a map may be a whole message.
const WIDE_PATH: usize = 40;

#[cfg(test)]
mod tests {
    use super::*;

    fn step(action: Option<&str>, state: Value) -> Step {
        Step { action: action.map(ToOwned::to_owned), kind: None, state }
    }

    #[test]
    fn a_step_tells_what_it_changed_and_a_lasso_where_it_returns() {
        let state = |held: bool, sent: i64| Value::record([("held", held.into()), ("sent", Value::set(0..sent))]);
        let steps = [
            step(None, state(false, 0)),
            step(Some("client 1 asks"), state(true, 1)),
            step(Some("nobody moves"), state(true, 1)),
            step(Some("everything is sent"), state(true, 40)),
        ];
        let told = UNSTYLED.behaviour(&steps, Some(1));
        assert_eq!(
            told[..8],
            [
                "0  initially",
                "     held  false",
                "     sent  {}",
                "1  client 1 asks",
                "     held  false -> true",
                "     sent  {} -> {0}",
                "2  nobody moves",
                "     nothing changes",
            ]
        );
        assert!(told[9].starts_with("     sent  gains {1, 2, "), "{}", told[9]);
        assert_eq!(told[10], "then back to step 1, for ever");
        assert_eq!(UNSTYLED.behaviour(&steps[..1], Some(0)).last().unwrap(), "and stays there for ever");
    }

    #[test]
    fn a_state_that_is_text_is_told_by_its_fields_or_else_by_its_lines() {
        let told = |before: &str, after: &str| {
            let steps = [step(None, Value::from(before)), step(Some("Commit"), Value::from(after))];
            UNSTYLED.behaviour(&steps, None).split_off(before.lines().count() + 2)
        };
        let state = |tm: &str| format!("State {{\n    tm: {tm},\n    n: 1,\n}}");
        assert_eq!(told(&state("Init"), &state("Done")), ["     tm  Init -> Done"]);
        assert_eq!(told("1", "2"), ["     1 -> 2"]);
        assert_eq!(told("{\n    1,\n    2,\n}", "{\n    2,\n    1,\n}"), ["     nothing changes"]);
        assert_eq!(told("tm: Init\nn: 1", "tm: Done\nn: 1"), ["     - tm: Init", "     + tm: Done"]);
        assert_eq!(told("tm: Init\nn: 1", "tm: Init\nn: 1"), ["     nothing changes"]);
    }
}
