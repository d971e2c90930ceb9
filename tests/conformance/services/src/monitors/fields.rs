//! Reads the fields in the `state` of an event.

use crate::monitors::MonitoredTraces;
use proofmark_conform::external_trace::Event;
use proofmark_input::names::InputError;
use proofmark_vocabulary::Value;

/// An event whose action and fields have known names.
pub(crate) struct Fields<'a> {
    pub(crate) action: &'static str,
    event: &'a Event,
}

impl<'a> Fields<'a> {
    /// Checks the names in an event. Returns `None` if it only has messages.
    pub(crate) fn of(event: &'a Event, kind: &MonitoredTraces) -> Result<Option<Self>, String> {
        let Some(name) = &event.action else {
            return if event.state.is_empty() { Ok(None) } else { Err("missing field `action`".to_owned()) };
        };
        let Some(action) = kind.action(name) else {
            let known = kind.actions.iter().map(|action| action.name);
            return Err(InputError::unknown("action", name, known).to_string());
        };
        if let Some(field) = event.state.keys().find(|field| !action.fields.contains(&field.as_str())) {
            return Err(InputError::unknown("field", field, action.fields.iter().copied()).to_string());
        }
        Ok(Some(Self { action: action.name, event }))
    }

    pub(crate) fn get(&self, name: &str) -> Option<&'a Value> {
        self.event.state.get(name)
    }

    pub(crate) fn value(&self, name: &str) -> Result<&'a Value, String> {
        self.get(name).ok_or_else(|| format!("`{}` needs the field `{name}` in its `state`", self.action))
    }

    pub(crate) fn number(&self, name: &str) -> Result<u64, String> {
        // The reader turns numbers beyond `i64` into texts.
        let text = self.value(name)?.to_string();
        text.parse().map_err(|_| format!("field `{name}`: expected an unsigned number of 64 bits, found {text}"))
    }

    pub(crate) fn boolean(&self, name: &str) -> Result<bool, String> {
        match self.value(name)? {
            Value::Boolean(value) => Ok(*value),
            other => Err(format!("field `{name}`: expected true or false, found {}", serde_json::json!(other))),
        }
    }
}
