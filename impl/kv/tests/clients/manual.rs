//! The examples in the manual.

use std::fs;
use std::path::Path;

pub(crate) fn page(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs").join(path)).unwrap()
}

/// Returns the language and the text of each block of code.
pub(crate) fn blocks(page: &str) -> Vec<(&str, &str)> {
    page.split("```").skip(1).step_by(2).map(|block| block.split_once('\n').unwrap()).collect()
}

/// Replaces whole numbers, so that a new port is not mistaken for one that contains an old one.
pub(crate) fn replace_ports(page: &str, ports: &[(u16, u16)]) -> String {
    let replace = |run: &[u8]| {
        let text = str::from_utf8(run).unwrap();
        ports.iter().find(|(old, _)| text == old.to_string()).map_or(text.to_owned(), |(_, new)| new.to_string())
    };
    page.as_bytes().chunk_by(|left, right| left.is_ascii_digit() == right.is_ascii_digit()).map(replace).collect()
}
