//! Sorts actions into kinds, and counts their steps.

use super::ActionKind;
use super::multipliers::Event;
use crate::collections::compact;
use crate::display::state_text::with_names;
use crate::model::{AnyAction, AnyModel};
use proofmark_vocabulary::{Describe, Value};
use std::cmp::Reverse;
use std::collections::HashMap;

/// The kinds of action that have occurred.
#[derive(Default)]
pub(super) struct Kinds {
    /// The counts so far.
    running: Vec<ActionKind>,
    /// The counts at the end of the last complete level.
    complete: Vec<ActionKind>,
    /// Earlier results of [`Self::classify`], by the action's `Debug` text.
    known: HashMap<String, (usize, Event)>,
}

impl Kinds {
    /// Returns the kind of an action, and its meaning if it is one of an actor model.
    pub(super) fn classify(&mut self, model: &AnyModel, action: &AnyAction) -> (usize, Event) {
        if let Some(name) = model.action_kinds().get(model.action_kind(action)) {
            return (self.named(name), Event::Other);
        }
        let text = format!("{action:?}");
        if let Some(&known) = self.known.get(&text) {
            return known;
        }
        let value = with_names(&format!("{action:#?}"));
        let name = variants(&value).join(" ");
        let is_other = name.is_empty() || self.running.len() >= MOST_KINDS && self.position(&name).is_none();
        let class = (self.named(if is_other { "(unnamed)" } else { &name }), Event::of(&value));
        self.known.insert(text, class);
        class
    }

    pub(super) fn count_step(&mut self, kind: usize) {
        self.running[kind].steps += 1;
    }

    pub(super) fn count_new_state(&mut self, kind: Option<usize>) {
        if let Some(kind) = kind {
            self.running[kind].new_states += 1;
        }
    }

    pub(super) fn steps(&self) -> u64 {
        self.running.iter().map(|kind| kind.steps).sum()
    }

    pub(super) fn end_level(&mut self) {
        self.complete.clone_from(&self.running);
    }

    /// Returns the kinds that have steps from complete levels.
    pub(super) fn counted(mut self) -> Vec<ActionKind> {
        self.complete.retain(|kind| kind.steps > 0);
        compact::sort_by_key(&mut self.complete, |kind| Reverse((kind.new_states, kind.steps)));
        self.complete
    }

    fn position(&self, name: &str) -> Option<usize> {
        self.running.iter().position(|kind| kind.name == name)
    }

    fn named(&mut self, name: &str) -> usize {
        self.position(name).unwrap_or_else(|| {
            self.running.push(ActionKind { name: name.to_owned(), steps: 0, new_states: 0 });
            self.running.len() - 1
        })
    }
}

/// Returns the names of an action's variant and of those that it wraps, such as those of its message or its timer.
fn variants(value: &Value) -> Vec<&str> {
    match value {
        Value::Variant(name, content) => {
            let inner = match &**content {
                Value::List(members) if name == "Timeout" => members.last(),
                Value::Record(fields) => fields.get("msg"),
                Value::Variant(..) => Some(&**content),
                _ => None,
            };
            let own = Some(name.as_str()).filter(|&name| name != "Envelope");
            own.into_iter().chain(inner.into_iter().flat_map(variants)).collect()
        }
        Value::List(members) => members.iter().map(variants).find(|names| !names.is_empty()).unwrap_or_default(),
        Value::Text(text) if text.starts_with(char::is_alphabetic) => {
            text.split(|c: char| !c.is_alphanumeric() && c != '_').take(1).collect()
        }
        _ => Vec::new(),
    }
}

/// Number of kinds beyond which no further one is derived from a text.
const MOST_KINDS: usize = 64;
