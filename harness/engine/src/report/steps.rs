//! Behaviours as lines of text that are safe in a terminal and in the log of a CI job.

pub use proofmark_base::terminal::plain;

use proofmark_check::Step;
use proofmark_check::steps_text::{Format, UNSTYLED};
use proofmark_check::text::{abridge, count};
use proofmark_vocabulary::Value;
use std::fmt::Write as _;

/// Returns the lines of a behaviour, without indentation.
pub fn lines(format: &Format<'_>, steps: &[Step], back_to: Option<usize>) -> Vec<String> {
    with_split_nodes(format, steps, format.behaviour(steps, back_to))
}

/// Returns the lines of a behaviour for a test's report, without indentation. A long one has only some of its steps.
pub(super) fn excerpt(steps: &[Step], back_to: Option<usize>) -> Vec<String> {
    let format = Format { escape: plain, ..UNSTYLED };
    with_split_nodes(&format, steps, format.excerpt(steps, back_to))
}

/// Replaces the initial state in the lines of a behaviour, if it is that of a cluster.
fn with_split_nodes(format: &Format<'_>, steps: &[Step], mut lines: Vec<String>) -> Vec<String> {
    if let Some(first) = steps.first()
        && let Some(split) = split_nodes(&first.state)
    {
        let indent = indent_of_changes(steps);
        let state = format.state(&split).into_iter().map(|line| format!("{indent}{line}"));
        lines.splice(1..=format.state(&first.state).len(), state);
    }
    lines
}

/// Returns the indented lines of an [`excerpt`]. Each step shows at most `max_lines` lines of its state or its changes,
/// and long lines are truncated.
pub(crate) fn abridged(steps: &[Step], back_to: Option<usize>, max_lines: usize) -> String {
    let lines = excerpt(steps, back_to);
    let indent = indent_of_changes(steps);

    let mut text = String::new();
    for step in lines.chunk_by(|_, next| next.starts_with(&indent)) {
        let (shown, omitted) = step.split_at(step.len().min(1 + max_lines));
        for line in shown {
            let _ = writeln!(text, "  {}", abridge(line, MAX_CHARACTERS));
        }
        if !omitted.is_empty() {
            let _ = writeln!(text, "  {indent}and {} more", count(omitted.len() as u64));
        }
    }
    text
}

/// Returns the spaces before those [`lines`] that show a state or its changes.
fn indent_of_changes(steps: &[Step]) -> String {
    " ".repeat(steps.len().saturating_sub(1).to_string().len() + 4)
}

/// Returns the state of a cluster with a field for each part of each node, such as `nodes[0].disk`. Returns `None` for
/// other states.
fn split_nodes(state: &Value) -> Option<Value> {
    let Value::Record(fields) = state else { return None };
    let mut fields = fields.clone();
    let Value::List(nodes) = fields.remove("nodes")? else { return None };
    nodes.first()?;
    for (index, node) in nodes.into_iter().enumerate() {
        match node {
            Value::Record(parts) if parts.contains_key("unsynced") => {
                fields.extend(parts.into_iter().map(|(name, part)| (format!("nodes[{index}].{name}"), part)));
            }
            _ => return None,
        }
    }
    Some(Value::Record(fields))
}

/// Applies [`plain`] to each line of a text.
pub fn plain_lines(text: &str) -> String {
    text.lines().map(plain).collect::<Vec<_>>().join("\n")
}

/// Number of characters after which a report truncates a line.
const MAX_CHARACTERS: usize = 1_000;

#[cfg(test)]
mod tests {
    use super::plain;

    #[test]
    fn a_name_is_no_command() {
        assert_eq!(plain("a\n::error::b\u{1b}[31m \u{202e}ä"), "a\\n::error::b\\u{1b}[31m \\u{202e}ä");
        assert_eq!(plain("  ::error::pwned"), "\\  ::error::pwned");
        assert_eq!(plain("see ##[error] so"), "see #\\#[error] so");
    }
}
