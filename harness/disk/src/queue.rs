//! A method of `VecDeque` that Rust 1.88 lacks.

use std::collections::VecDeque;

/// Removes and returns the first element if it meets the condition.
pub(crate) fn pop_front_if<T>(queue: &mut VecDeque<T>, condition: impl FnOnce(&T) -> bool) -> Option<T> {
    if condition(queue.front()?) { queue.pop_front() } else { None }
}
