//! Behaviours on the terminal.

use super::output::{BAD, FAINT, GOOD, STRONG, plain};
use proofmark_check::Step;
use proofmark_check::steps_text::Format;
use proofmark_vocabulary::Value;

const FORMAT: Format<'static> = Format { strong: &STRONG, faint: &FAINT, removed: &BAD, added: &GOOD, escape: plain };

/// Returns the lines of a behaviour, without indentation.
pub(crate) fn lines(steps: &[Step], back_to: Option<usize>) -> Vec<String> {
    let mut lines = FORMAT.behaviour(steps, back_to);
    if let Some(first) = steps.first()
        && let Some(split) = split_nodes(&first.state)
    {
        let indent = " ".repeat((steps.len() - 1).to_string().len() + 4);
        let state = FORMAT.state(&split).into_iter().map(|line| format!("{indent}{line}"));
        lines.splice(1..=FORMAT.state(&first.state).len(), state);
    }
    lines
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
