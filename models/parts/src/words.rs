//! Phrases for the pictures of states. They are not generic, so that they are compiled once.

use std::fmt::Write;

/// Returns `none`, `server 0`, `servers 0 and 2` or `servers 0, 1 and 2`.
pub fn listed(noun: &str, numbers: &mut dyn Iterator<Item = usize>) -> String {
    let Some(first) = numbers.next() else { return "none".to_owned() };
    let Some(mut last) = numbers.next() else { return format!("{noun} {first}") };

    let mut text = format!("{noun}s {first}");
    for next in numbers {
        let _ = write!(text, ", {last}");
        last = next;
    }
    format!("{text} and {last}")
}

/// Returns `none` or `ballot 1`.
pub fn numbered(noun: &str, number: Option<u8>) -> String {
    match number {
        Some(number) => format!("{noun} {number}"),
        None => "none".to_owned(),
    }
}

/// Returns the remaining time of a lease: `expired`, `1 tick left` or `2 ticks left`.
pub fn time_left(ticks: u8) -> String {
    match ticks {
        0 => "expired".to_owned(),
        1 => "1 tick left".to_owned(),
        _ => format!("{ticks} ticks left"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_of_any_length_are_english() {
        let lists = [0, 1, 2, 4].map(|count| listed("server", &mut (0..count)));
        assert_eq!(lists, ["none", "server 0", "servers 0 and 1", "servers 0, 1, 2 and 3"]);
    }
}
