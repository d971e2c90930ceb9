//! Stands in for `symbols::weak_exchanges`, which needs the hooks and x86-64.

use std::ops::Range;

/// Finds nothing.
pub fn find_weak_exchanges() -> Vec<Range<isize>> {
    Vec::new()
}

/// Does nothing.
pub fn fail_weak_exchanges(_functions: &[Range<isize>]) {}
