//! The resources of the process: its memory, its threads and its panics.

pub mod memory;
pub mod panics;
pub(crate) mod sync;
pub(crate) mod threads;
pub(crate) mod write;

/// Returns the message in the payload of a panic, or `None` if the payload is not text.
pub fn panic_text(payload: &(dyn std::any::Any + Send)) -> Option<&str> {
    payload.downcast_ref::<&str>().copied().or_else(|| payload.downcast_ref().map(String::as_str))
}
