//! Errors in input files, each shown with the line that is wrong.

use crate::names::InputError;
use crate::read::DEEPEST;
use annotate_snippets::{AnnotationKind, Group, Level, Renderer, Snippet, Title};
use std::fmt;
use std::ops::Range;

/// Error for a file that was refused. Its text shows the line with a caret under the mistake. Like any error, it
/// leaves the prefix `error: ` to the program that prints it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileError(String);

impl FileError {
    /// An error that is not about one line.
    pub fn new(text: String) -> Self {
        Self(text)
    }
}

/// An error in a text: what is wrong, where, and what to do.
#[derive(Debug)]
pub struct Wrong {
    /// The problem.
    pub what: String,
    /// The note under the caret.
    pub label: String,
    /// The bytes of the text that are wrong.
    pub place: Range<usize>,
    /// Lines behind the excerpt.
    pub more: Vec<String>,
}

/// Returns the range of `part` within `text`, of which it is a slice.
pub fn offset(text: &str, part: &str) -> Range<usize> {
    let start = (part.as_ptr() as usize).saturating_sub(text.as_ptr() as usize).min(text.len());
    start..(start + part.len()).min(text.len())
}

/// Returns the range of the character at `start`.
pub fn first_of(text: &str, start: usize) -> Range<usize> {
    start..start + text[start..].chars().next().map_or(0, char::len_utf8)
}

/// Returns the range of the character at which the parser stopped.
pub fn place_of(error: &serde_json::Error, text: &str) -> Range<usize> {
    let before: usize = text.split_inclusive('\n').take(error.line().saturating_sub(1)).map(str::len).sum();
    let mut start = (before + error.column().saturating_sub(1)).min(text.len());
    while !text.is_char_boundary(start) {
        start -= 1;
    }
    first_of(text, start)
}

/// Returns the parser's message without the position, which the caret shows.
pub fn describe(error: &serde_json::Error) -> String {
    let text = error.to_string();
    match text.rsplit_once(" at line ") {
        Some(("recursion limit exceeded", _)) => format!("this is nested deeper than the limit of {DEEPEST} levels"),
        Some((what, _)) => what.to_owned(),
        None => text,
    }
}

impl Wrong {
    /// An error without further lines.
    pub fn new(what: impl Into<String>, label: impl Into<String>, place: Range<usize>) -> Self {
        Self { what: what.into(), label: label.into(), place, more: Vec::new() }
    }

    /// Returns the error for a name or a constant at that place which does not exist or does not fit.
    pub fn from_input_error(error: &InputError, place: Range<usize>) -> Self {
        match error.details() {
            // Without a list of what there is, each part exists and they do not go together: the text says why.
            [] => Self::new("invalid constants", error.problem(), place),
            details => Self::new(error.problem(), details.join("\n  "), place),
        }
    }

    /// Adds lines below the excerpt, such as what to do.
    #[must_use]
    pub fn with(mut self, more: impl IntoIterator<Item = String>) -> Self {
        self.more.extend(more);
        self
    }

    /// Renders the error with the lines of the text that it is about.
    pub fn show(&self, path: &str, text: &str) -> FileError {
        self.show_from(path, 1, text)
    }

    /// Renders the error like [`show`](Self::show), for a part of a file that starts at the line `first_line`.
    pub fn show_from(&self, path: &str, first_line: usize, text: &str) -> FileError {
        // The renderer goes over all that it is given, and a file may be large: it is given these lines alone.
        let start = text[..self.place.start].rfind('\n').map_or(0, |end| end + 1);
        let end = text[self.place.end..].find('\n').map_or(text.len(), |end| self.place.end + end);
        let line = text[..start].matches('\n').count() + first_line;
        if end - start > LONGEST_EXCERPT {
            let column = text[start..self.place.start].chars().count() + 1;
            return self.show_without_excerpt(&format!("{path}:{line}:{column}"));
        }

        let place = self.place.start - start..self.place.end - start;
        let snippet = Snippet::source(&text[start..end])
            .line_start(line)
            .path(path)
            .fold(true)
            .annotation(AnnotationKind::Primary.span(place).label(self.label.as_str()));
        let shown = Renderer::plain().render(&[title(&self.what).element(snippet)]);
        FileError(std::iter::once(shown).chain(self.more.iter().cloned()).collect::<Vec<_>>().join("\n  "))
    }

    /// Renders the error with its position alone. Its texts are cut, because they may quote the file.
    fn show_without_excerpt(&self, position: &str) -> FileError {
        let cut = |text: &String| match text.char_indices().nth(LONGEST_QUOTE) {
            Some((end, _)) => format!("{}...", &text[..end]),
            None => text.clone(),
        };
        // The renderer replaces the control characters in a title.
        let title = |text| Renderer::plain().render(&[Group::with_title(title(&cut(text)))]);
        let mut lines = vec![format!("{}\n --> {position}", title(&self.what))];
        if !self.label.is_empty() {
            lines.push(title(&self.label));
        }
        lines.extend(self.more.iter().map(cut));
        FileError(lines.join("\n  "))
    }
}

/// Returns the heading of an error. Its further lines stand below the first, once the program has added its prefix.
fn title(text: &str) -> Title<'static> {
    Level::ERROR.no_name().primary_title(text.replace('\n', "\n       "))
}

impl fmt::Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl std::error::Error for FileError {}

/// Largest number of bytes that the renderer gets. It needs many times their memory, and half a second for a megabyte.
const LONGEST_EXCERPT: usize = 1 << 20;

/// Largest number of characters of each text in an error without an excerpt.
const LONGEST_QUOTE: usize = 500;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_huge_line_gets_a_short_error_with_its_position() {
        let text = format!("one\n{}!", "ä".repeat(LONGEST_EXCERPT));
        let wrong = Wrong::new("wrong", format!("\u{1b}{}", &text[4..]), text.len() - 1..text.len());
        let shown = wrong.with(["do so".to_owned()]).show("file", &text).to_string();
        assert!(shown.starts_with("wrong\n --> file:2:1048577\n  "), "{shown}");
        assert!(shown.ends_with("ää...\n  do so") && shown.len() < 2_000 && !shown.contains('\u{1b}'), "{shown}");
    }

    #[test]
    fn the_excerpt_is_the_line_of_the_error_alone() {
        let text = "one\ntwo\nthree\n".repeat(3);
        let at = text.rfind("two").unwrap();
        let shown = Wrong::new("wrong", "here", at..at + 3).with(["do so".to_owned()]).show("file", &text).to_string();
        assert_eq!(shown, "wrong\n --> file:8:1\n  |\n8 | two\n  | ^^^ here\n  do so");
        // What is missing at the end stands behind the last line.
        let end = Wrong::new("wrong", "here", text.len()..text.len()).show("file", &text).to_string();
        assert!(end.contains("file:10:1"), "{end}");
        assert!(Wrong::new("wrong", "here", 0..0).show("file", "").to_string().contains("file:1:1"));
    }
}
