//! Puts the data of a failure into the prebuilt page. `data.ts` of the front end reads it.

use super::{Compared, Message, Page, Step, Value, value_of};
use proofmark_base::quotes;
use serde::Serialize;
use serde_json::{Map, Value as Json, json};
use std::borrow::Cow;
use std::fs;
use std::path::Path;

/// Returns the page. It offers the saved file for download, unless that is too large to carry.
pub(super) fn render(page: &Page, saved: &Path, command: &str) -> String {
    let is_small = fs::metadata(saved).is_ok_and(|file| file.len() <= MAX_SAVED_BYTES);
    let text = if is_small { fs::read_to_string(saved).ok() } else { None };
    let name = saved.file_name().unwrap_or_default().to_string_lossy();

    let stated = page.stated.as_ref().and_then(|place| Some((place.file.as_str(), place.line?)));
    let quotes = quotes::at_locations(&format!("{}\n{}", page.explanation, page.rule), stated);
    let sections = quotes.iter().chain(&page.sections);
    let sections: Vec<_> = sections.map(|it| json!({ "title": it.title, "text": it.text })).collect();
    let data = json!({
        "tool": page.tool,
        "title": page.title,
        "rule": page.rule,
        "explanation": page.explanation,
        "stated": page.stated.as_ref().map(ToString::to_string),
        "source": stated.and_then(quotes::statement),
        "lanes": page.lanes,
        "failing": page.failing,
        "loop": page.back_to,
        "sections": sections,
        "notes": page.notes,
        "output": page.output,
        "command": command,
        "saved": { "name": name, "text": text },
    });

    let (head, tail) = TEMPLATE.split_once("@DATA@").expect("the page has a place for its data");
    let mut html = format!("{head}{{\"steps\":[");
    push_steps(&mut html, &page.steps);
    html += "],";
    // The other fields continue the same object.
    html += &escaped(&data)[1..];
    html + tail
}

/// Appends the steps one by one, since a tree of JSON values takes kilobytes for each.
fn push_steps(html: &mut String, steps: &[Step]) {
    let mut before: Option<Cow<Value>> = None;
    for (index, step) in steps.iter().enumerate() {
        let state = step.state.as_ref().map(|state| match state {
            Value::Text(text) => Cow::Owned(value_of(text)),
            state => Cow::Borrowed(state),
        });
        let patch = state.as_deref().map(|state| patch(before.as_deref(), state));
        if index > 0 {
            html.push(',');
        }
        *html += &escaped(&step_data(step, patch.as_ref()));
        before = state.or(before);
    }
}

/// Returns JSON without `<`, which it has only in strings. Then no text can end the element or start a comment.
fn escaped(json: &Json) -> String {
    json.to_string().replace('<', "\\u003c")
}

fn step_data(step: &Step, patch: Option<&Json>) -> Json {
    let compared = |it: &Compared| json!({ "name": it.name, "code": it.code, "expected": it.expected });
    // The front end knows a fault by the name of its variant, in lower case.
    let fault = step.scene.fault.map(|fault| format!("{fault:?}").to_lowercase());
    json!({
        "action": step.action,
        "patch": patch,
        "scene": {
            "process": step.scene.process,
            "sent": messages(&step.scene.sent),
            "received": messages(&step.scene.received),
            "lost": messages(&step.scene.lost),
            "fault": fault,
        },
        "invokedAt": step.invoked_at,
        "mark": step.mark,
        "compared": step.compared.iter().map(compared).collect::<Json>(),
    })
}

/// Returns a value as its difference from an earlier one, so that a long run with large states gives a small page.
///
/// | Patch | Effect |
/// | --- | --- |
/// | `[VALUE]` | replaces the value |
/// | `[START, COUNT, VALUES]` | replaces that many elements of a list |
/// | `{KEY: PATCH, …}` | patches fields or elements; `null` removes a field |
fn patch(before: Option<&Value>, after: &Value) -> Json {
    let mut parts = Map::new();
    match (before, after) {
        (Some(before), _) if before == after => {}
        (Some(Value::Record(old)), Value::Record(new)) => {
            for (name, value) in new.iter().filter(|&(name, value)| old.get(name) != Some(value)) {
                parts.insert(name.clone(), patch(old.get(name), value));
            }
            parts.extend(old.keys().filter(|&name| !new.contains_key(name)).map(|name| (name.clone(), Json::Null)));
        }
        (Some(Value::List(old)), Value::List(new)) if old.len() == new.len() => {
            for (index, (old, new)) in old.iter().zip(new).enumerate().filter(|(_, (old, new))| old != new) {
                parts.insert(index.to_string(), patch(Some(old), new));
            }
        }
        (Some(Value::List(old)), Value::List(new)) => return splice(old, new),
        (Some(Value::Set(old)), Value::Set(new)) => {
            parts.insert("#set".to_owned(), splice(&Vec::from_iter(old), &Vec::from_iter(new)));
        }
        (Some(Value::Variant(old_tag, old)), Value::Variant(tag, new)) if old_tag == tag => {
            parts.insert("value".to_owned(), patch(Some(old), new));
        }
        _ => return json!([after]),
    }
    Json::Object(parts)
}

fn splice<T: PartialEq + Serialize>(old: &[T], new: &[T]) -> Json {
    let start = old.iter().zip(new).take_while(|(old, new)| old == new).count();
    let end = old[start..].iter().rev().zip(new[start..].iter().rev()).take_while(|(old, new)| old == new).count();
    json!([start, old.len() - start - end, new[start..new.len() - end]])
}

fn messages(messages: &[Message]) -> Json {
    messages.iter().map(|message| json!({ "from": message.from, "to": message.to, "text": message.text })).collect()
}

/// `npm run build` in `harness/explore/page` writes it.
const TEMPLATE: &str = include_str!("../../../dist/page.html");

const MAX_SAVED_BYTES: u64 = 8 << 20;

#[cfg(test)]
mod tests {
    use super::{Value, json, patch};

    #[test]
    fn a_patch_has_only_the_differences() {
        let state = |log: &[u8], seen: &[u8], flag| {
            let log = Value::list(log.iter().copied());
            Value::record([("log", log), ("seen", Value::set(seen.iter().copied())), (flag, true.into())])
        };
        let before = state(&[1, 2], &[1, 5], "old");
        let after = state(&[1, 2, 3], &[5], "new");
        assert_eq!(
            patch(Some(&before), &after),
            json!({ "log": [2, 0, [3]], "seen": { "#set": [0, 1, []] }, "old": null, "new": [true] })
        );
        assert_eq!(patch(Some(&after), &after), json!({}));
    }
}
