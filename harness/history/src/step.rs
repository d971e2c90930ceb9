//! Parses one step of a recorded transaction.

use crate::Value;

/// A step as it was recorded, such as `[:append 1 8]`.
pub(crate) struct Step<'a> {
    pub(crate) function: &'a str,
    pub(crate) key: &'a Value,
    pub(crate) value: &'a Value,
}

impl<'a> Step<'a> {
    pub(crate) fn parse(step: &'a Value) -> Option<Self> {
        match step.as_mixed_list()? {
            [function, key, value] => Some(Self { function: function.as_text()?, key, value }),
            // As in Elle, a read may omit `nil`.
            [function, key] => Some(Self { function: function.as_text()?, key, value: &NIL }).filter(Self::is_read),
            _ => None,
        }
    }

    /// Returns the steps of a transaction, and skips all else that it has.
    pub(crate) fn all(transaction: &'a Value) -> impl Iterator<Item = Self> {
        transaction.as_mixed_list().unwrap_or_default().iter().filter_map(Self::parse)
    }

    pub(crate) fn is_read(&self) -> bool {
        self.function.eq_ignore_ascii_case("r") || self.function.eq_ignore_ascii_case("read")
    }
}

static NIL: Value = Value::NIL;
