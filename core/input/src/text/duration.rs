//! Parses durations. One that probably means something else than its author thinks is refused, with the cause.

use std::time::Duration;

/// Parses a duration such as `90s`, `1h30m` or `0`.
///
/// # Errors
/// If it is malformed, too long for a clock, or ambiguous: `5M` could be minutes or months.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    let text = text.trim();
    for term in terms(text) {
        let (number, unit) = term.split_at(term.find(char::is_alphabetic).unwrap_or(term.len()));
        let number = number.trim();
        if number.contains(char::is_whitespace) {
            // humantime would read `1 30m` as 130 minutes.
            return Err(format!("the number `{number}` contains a space; {DURATION_FORM}"));
        }
        match humantime::parse_duration(term) {
            Ok(_) if unit.trim() == "M" => {
                return Err(format!("the unit `M` would mean months; write {number}m for minutes, or {number}months"));
            }
            Ok(time) if time > LONGEST => return Err("a time can be at most a million years".to_owned()),
            // The error for the whole text has the right position.
            _ => {}
        }
    }
    humantime::parse_duration(text).map_err(|error| format!("{error}; {DURATION_FORM}"))
}

/// Parses a duration that must not be zero, such as a timeout or a period.
///
/// # Errors
/// If [`parse_duration`] refuses the text, or the duration is zero.
pub fn parse_positive_duration(text: &str) -> Result<Duration, String> {
    let zero = || format!("the time must be more than 0, which does not mean no limit; {DURATION_FORM}");
    Some(parse_duration(text)?).filter(|time| !time.is_zero()).ok_or_else(zero)
}

/// Splits a duration after each unit: `1h 30m` has the terms `1h` and ` 30m`.
fn terms(mut text: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let rest = text.trim_start_matches(|c: char| !c.is_alphabetic()).trim_start_matches(char::is_alphabetic);
        let term = &text[..text.len() - rest.len()];
        text = rest;
        Some(term).filter(|term| !term.is_empty())
    })
}

const DURATION_FORM: &str = "write a time with its unit, such as 90s or 1h30m";
/// A million years. Adding much more to the current time would overflow.
const LONGEST: Duration = Duration::from_hours(1_000_000 * 8_766);

#[cfg(test)]
mod tests;
