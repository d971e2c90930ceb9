//! Finds the lines of a log that explain why a program has ended.
//!
//! They are seldom the last ones, since a stack trace or the messages of a shutdown follow. The search is a heuristic,
//! and never decides a verdict.

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

/// The strength of a line as an explanation.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Severity {
    /// An error, which the program may have handled.
    Error,
    /// A message of a logger's highest level. Some servers use it for the end of a mere session.
    Fatal,
    /// A panic, a failed assertion, a deadly signal or an uncaught exception.
    Abort,
}

/// Returns the lines that explain an exit and the last lines, in their order. An ellipsis stands for those in between.
pub(crate) fn explain_exit(lines: &[&str], last: usize) -> Vec<String> {
    let mut shown: BTreeSet<_> = causes(lines).into_iter().flat_map(|cause| with_details(lines, cause)).collect();
    shown.extend(lines.len().saturating_sub(last)..lines.len());

    let mut excerpt = Vec::new();
    for &index in &shown {
        if !excerpt.is_empty() && !shown.contains(&(index - 1)) {
            excerpt.push("…".to_owned());
        }
        excerpt.push(lines[index].to_owned());
    }
    excerpt
}

/// Returns the best explanation as one line, if there is any.
pub(super) fn origin(lines: &[&str]) -> Option<String> {
    let parts: Vec<_> =
        with_details(lines, *causes(lines).first()?).into_iter().map(|index| lines[index].trim()).collect();
    Some(parts.join(" "))
}

/// Returns the indices of the lines that may explain an exit, the best first.
fn causes(lines: &[&str]) -> Vec<usize> {
    // A stack trace can have any length, so its lines do not count towards a distance.
    let messages = (0..lines.len()).rev().filter(|&index| !is_of_trace(lines[index])).take(FATAL_DISTANCE);
    let rated: Vec<_> = messages.map(|index| (index, severity(lines[index]))).collect();
    let near = |start: usize, wanted| {
        let window = rated[start..].iter().take(NEAR_DISTANCE);
        window.filter(move |(_, severity)| *severity == Some(wanted)).map(|&(index, _)| index)
    };

    // One panic often causes others, as with a poisoned mutex, so the first of a series is the best.
    let mut causes = Vec::new();
    let mut is_explained = false;
    for wanted in [Severity::Abort, Severity::Fatal] {
        if let Some(position) = rated.iter().position(|(_, severity)| *severity == Some(wanted)) {
            causes.extend(near(position, wanted).rev().take(SHOWN_ERRORS - 1));
            causes.push(rated[position].0);
            // The program may have survived a distant message, such as the panic of one thread.
            is_explained |= position < NEAR_DISTANCE;
        }
    }
    if !is_explained {
        causes.extend(near(0, Severity::Error).take(SHOWN_ERRORS));
    }
    causes
}

fn severity(line: &str) -> Option<Severity> {
    let lower = line.to_ascii_lowercase();
    let has_word = |words: &[&str]| {
        lower.split(|c: char| !c.is_alphanumeric() && !"_-/.".contains(c)).any(|word| words.contains(&word))
    };
    let is_assertion = (lower.contains("assertion") || lower.contains("invariant")) && lower.contains("fail");
    if is_assertion || has_word(ABORT_WORDS) || ABORT_TEXTS.iter().any(|text| line.contains(text)) {
        return Some(Severity::Abort);
    }
    if has_word(FATAL_WORDS) {
        return Some(Severity::Fatal);
    }

    let names_exception = line.split([' ', ':']).any(|word| word.ends_with("Error") || word.ends_with("Exception"));
    (names_exception || line.starts_with(TRACEBACK) || has_word(ERROR_WORDS)).then_some(Severity::Error)
}

/// Returns the index of a message, and those of the lines that complete it.
fn with_details(lines: &[&str], index: usize) -> Vec<usize> {
    let line = lines[index];
    let mut later = index + 1..lines.len();
    let detail = if line.starts_with(TRACEBACK) {
        // Python names the exception after its frames.
        later.find(|&next| !is_of_trace(lines[next]))
    } else if line.ends_with(':') || line.starts_with("terminate called") {
        later.find(|&next| lines[next].contains(char::is_alphanumeric))
    } else {
        // Java names the root cause last.
        later.take_while(|&next| is_of_trace(lines[next])).filter(|&next| lines[next].starts_with(CAUSED_BY)).last()
    };
    [index].into_iter().chain(detail).collect()
}

/// Returns whether a line belongs to a stack trace. Only Go does not indent its frames.
fn is_of_trace(line: &str) -> bool {
    let is_call = line.ends_with(')') && line.split_once('(').is_some_and(|(function, _)| !function.contains(' '));
    line.is_empty()
        || is_call
        || ["  ", "\t", "goroutine ", "created by ", CAUSED_BY].iter().any(|start| line.starts_with(start))
}

const ABORT_WORDS: &[&str] = &["panic", "panicked", "sigsegv", "sigabrt", "sigbus"];
const ABORT_TEXTS: &[&str] = &[
    "fatal error: ",
    "Exception in thread",
    "terminate called",
    "Sanitizer: ",
    "stack smashing detected",
    "double free",
    "crashed by signal",
];
const FATAL_WORDS: &[&str] = &["fatal", "ftl", "critical"];
const ERROR_WORDS: &[&str] = &["error", "err", "exception", "failed", "cannot", "unable", "corrupt", "corrupted"];
const TRACEBACK: &str = "Traceback (most recent call last)";
const CAUSED_BY: &str = "Caused by: ";
/// Number of messages that may follow a fatal one. A crash report of Redis has hundreds.
const FATAL_DISTANCE: usize = 1_000;
/// Number of messages within which two are taken to belong to one failure.
const NEAR_DISTANCE: usize = 30;
const SHOWN_ERRORS: usize = 3;
