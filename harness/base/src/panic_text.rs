//! The message and the source position of a panic.

use std::any::Any;
use std::panic::PanicHookInfo;

/// Returns the message in the payload of a panic, or `None` if the payload is not text.
pub fn panic_text(payload: &(dyn Any + Send)) -> Option<&str> {
    payload.downcast_ref::<&str>().copied().or_else(|| payload.downcast_ref().map(String::as_str))
}

/// Returns the message in the payload of a panic, or a phrase that says that it has none.
pub fn message_of(payload: &(dyn Any + Send)) -> &str {
    panic_text(payload).unwrap_or("a panic without a text")
}

/// Returns the file, line and column of a panic.
pub fn place_of(panic: &PanicHookInfo<'_>) -> String {
    panic.location().map_or_default(ToString::to_string)
}

/// Returns the message of a panic, with its place in parentheses.
pub fn text_of(panic: &PanicHookInfo<'_>) -> String {
    format!("{} ({})", message_of(panic.payload()), place_of(panic))
}

/// Returns the file and the line of a place such as `src/lib.rs:12:5`. Any text may follow the line's colon.
pub fn line_in(place: &str) -> Option<(&str, usize)> {
    let (rest, _column) = place.rsplit_once(':')?;
    let (file, line) = rest.rsplit_once(':')?;
    Some((file, line.parse().ok()?))
}
