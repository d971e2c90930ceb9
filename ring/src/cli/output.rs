//! Formats results as text or JSON. Text from users is escaped before it reaches a terminal.

use crate::Ring;
use crate::cli::args::Format;
use crate::cli::input::Input;
use serde_json::{Value, json};
use std::io::{self, Write};

/// The result of a command.
pub(crate) trait Report {
    fn text(&self) -> String;

    /// Returns a JSON object.
    fn json(&self) -> Value;
}

/// The alignment of a column.
#[derive(Clone, Copy)]
pub(crate) enum Align {
    Left,
    Right,
}

pub(crate) fn render(report: &dyn Report, format: Format, input: &Input) -> String {
    match format {
        Format::Text => report.text(),
        Format::Json => {
            let ignored = input.ignored.iter().map(|(source, ignored)| {
                json!({ "source": source, "line": ignored.line, "text": ignored.text, "reason": ignored.reason })
            });
            let mut json = report.json();
            json["algorithm"] = Ring::ALGORITHM.into();
            json["virtual_nodes"] = input.virtual_nodes.into();
            json["ignored"] = ignored.collect();
            format!("{json}\n")
        }
    }
}

/// Writes a message to standard error, which may be closed.
pub(crate) fn note(level: &str, message: &str) {
    let _ = writeln!(io::stderr(), "{level}: {}", escape(message));
}

/// Formats rows under their titles.
pub(crate) fn table<const N: usize>(columns: [(&str, Align); N], rows: impl Iterator<Item = [String; N]>) -> String {
    let titles = columns.map(|(title, _)| title.to_owned());
    let rows: Vec<_> = [titles].into_iter().chain(rows.map(|row| row.map(|cell| escape(&cell)))).collect();
    // One long cell must not widen all rows.
    let width = |column: usize| rows.iter().map(|row| row[column].chars().count()).filter(|&len| len <= 80).max();
    let widths: [_; N] = std::array::from_fn(|column| width(column).unwrap_or(0));
    let mut text = String::new();
    for row in &rows {
        let cells: [_; N] = std::array::from_fn(|i| match columns[i].1 {
            Align::Left if i + 1 == N => row[i].clone(),
            Align::Left => format!("{:<1$}", row[i], widths[i]),
            Align::Right => format!("{:>1$}", row[i], widths[i]),
        });
        text += &cells.join("  ");
        text.push('\n');
    }
    text
}

/// Replaces characters that control a terminal, reorder text or are invalid in XML with escapes such as `\u{1b}`.
pub(crate) fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        let reorders =
            matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        if c.is_control() || reorders || matches!(c, '\u{fffe}' | '\u{ffff}') {
            escaped.extend(c.escape_default());
        } else {
            escaped.push(c);
        }
    }
    escaped
}

/// Cuts a text off after `len` characters.
pub(crate) fn shorten(text: &str, len: usize) -> String {
    text.char_indices().nth(len).map_or_else(|| text.to_owned(), |(end, _)| format!("{}...", &text[..end]))
}

/// Formats a fraction with at least two significant digits.
pub(crate) fn percent(fraction: f64) -> String {
    let percent = 100.0 * fraction;
    let decimals = (1..8).find(|&decimals| percent == 0.0 || percent * 10_f64.powi(decimals) >= 10.0).unwrap_or(8);
    format!("{percent:.0$}%", decimals.unsigned_abs() as usize)
}

/// Returns "1 key" or "2 keys".
pub(crate) fn count(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
