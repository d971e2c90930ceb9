//! Puts the data of a failure into the prebuilt page. `data.ts` of the front end reads it.

use super::{Compared, Fault, Message, Page, Step, Value, source};
use serde_json::{Map, Value as Json, json};
use std::fs;
use std::path::Path;

/// Returns the page. It offers the saved file for download, unless that is too large to carry.
pub(super) fn render(page: &Page, saved: &Path, command: &str) -> String {
    let is_small = fs::metadata(saved).is_ok_and(|file| file.len() <= MAX_SAVED_BYTES);
    let text = if is_small { fs::read_to_string(saved).ok() } else { None };
    let name = saved.file_name().unwrap_or_default().to_string_lossy();

    let mut steps = Vec::new();
    let mut before = None;
    for step in &page.steps {
        steps.push(step_data(step, before));
        before = step.state.as_ref().or(before);
    }

    let sections: Vec<_> = page.sections.iter().map(|it| json!({ "title": it.title, "text": it.text })).collect();
    let data = json!({
        "tool": page.tool,
        "title": page.title,
        "rule": page.rule,
        "explanation": page.explanation,
        "stated": page.stated.as_ref().map(ToString::to_string),
        "source": page.stated.as_ref().and_then(source::statement),
        "lanes": page.lanes,
        "steps": steps,
        "failing": page.failing,
        "loop": page.back_to,
        "sections": sections,
        "notes": page.notes,
        "output": page.output,
        "command": command,
        "saved": { "name": name, "text": text },
    });
    // JSON has `<` only in strings. Without it, no text can end the element or start a comment.
    TEMPLATE.replacen("@DATA@", &data.to_string().replace('<', "\\u003c"), 1)
}

fn step_data(step: &Step, before: Option<&Value>) -> Json {
    let compared = |it: &Compared| json!({ "name": it.name, "code": it.code, "expected": it.expected });
    json!({
        "action": step.action,
        "patch": step.state.as_ref().map(|state| patch(before, state)),
        "scene": {
            "process": step.scene.process,
            "sent": messages(&step.scene.sent),
            "received": messages(&step.scene.received),
            "lost": messages(&step.scene.lost),
            "fault": step.scene.fault.map(fault_name),
        },
        "invokedAt": step.invoked_at,
        "mark": step.mark,
        "compared": step.compared.iter().map(compared).collect::<Json>(),
    })
}

/// Returns a value as its difference from an earlier one, so that a long run with large states gives a small page.
///
/// `[VALUE]` replaces a value. An object has the patches of the fields or elements that differ, and for a list its new
/// `length`.
fn patch(before: Option<&Value>, after: &Value) -> Json {
    let mut parts = Map::new();
    match (before, after) {
        (Some(before), _) if before == after => {}
        (Some(Value::Record(old)), Value::Record(new)) if old.keys().eq(new.keys()) => {
            for (name, value) in new.iter().filter(|&(name, value)| old[name] != *value) {
                parts.insert(name.clone(), patch(old.get(name), value));
            }
        }
        (Some(Value::List(old)), Value::List(new)) => {
            parts.insert("length".to_owned(), json!([new.len()]));
            for (index, value) in new.iter().enumerate().filter(|&(index, value)| old.get(index) != Some(value)) {
                parts.insert(index.to_string(), patch(old.get(index), value));
            }
        }
        (Some(Value::Variant(old_tag, old)), Value::Variant(tag, new)) if old_tag == tag => {
            parts.insert("value".to_owned(), patch(Some(old), new));
        }
        _ => return json!([after]),
    }
    Json::Object(parts)
}

fn messages(messages: &[Message]) -> Json {
    messages.iter().map(|message| json!({ "from": message.from, "to": message.to, "text": message.text })).collect()
}

fn fault_name(fault: Fault) -> &'static str {
    match fault {
        Fault::Crash => "crash",
        Fault::Restart => "restart",
        Fault::Drop => "drop",
        Fault::Duplicate => "duplicate",
        Fault::Partition => "partition",
        Fault::Heal => "heal",
    }
}

/// `npm run build` in `harness/explore/page` writes it.
const TEMPLATE: &str = include_str!("../../../dist/page.html");

const MAX_SAVED_BYTES: u64 = 8 << 20;
