//! All that is written to standard output and standard error.
//!
//! A closed pipe (`| head`) silently ends the output, but not the work: the exit code and the reports still have the
//! verdict.

pub(super) use proofmark_engine::internal::steps::{plain, plain_lines};

use anstream::{AutoStream, ColorChoice};
use anstyle::{AnsiColor, Style};
use std::fmt::Display;
use std::io::{self, Stdout, Write};

/// Standard output.
pub(super) struct Output {
    stream: AutoStream<Stdout>,
    state: State,
}

/// Whether output still arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Open,
    /// The reader has closed the pipe, which is no error.
    Closed,
    /// The output is lost to an error, such as a full disk.
    Failed,
}

impl Output {
    pub(super) fn new(color: clap::ColorChoice) -> Self {
        Self { stream: AutoStream::new(io::stdout(), choice(color)), state: State::Open }
    }

    /// Writes a line, or several.
    pub(super) fn line(&mut self, text: impl Display) {
        self.text(format_args!("{text}\n"));
    }

    /// Writes text that brings its own ends of lines.
    pub(super) fn text(&mut self, text: impl Display) {
        if self.state != State::Open {
            return;
        }
        // Formatted first, so that a line is written as one piece.
        let text = text.to_string();
        if let Err(cause) = self.stream.write_all(text.as_bytes()).and_then(|()| self.stream.flush()) {
            if cause.kind() == io::ErrorKind::BrokenPipe {
                self.state = State::Closed;
            } else {
                self.state = State::Failed;
                note(format_args!("cannot write the output ({cause}); the exit code will be 70, whatever is found"));
            }
        }
    }

    /// Whether output was lost to an error other than that nobody reads it.
    pub(super) fn failed(&self) -> bool {
        self.state == State::Failed
    }
}

/// Writes a line to standard error, with the program's name before it. Where nobody listens it is lost.
pub(super) fn note(text: impl Display) {
    let mut lock = anstream::stderr().lock();
    let _ = writeln!(lock, "{text}");
}

/// Colours of standard error follow the same choice.
pub(super) fn choose_colors(color: clap::ColorChoice) {
    choice(color).write_global();
}

fn choice(color: clap::ColorChoice) -> ColorChoice {
    match color {
        clap::ColorChoice::Auto => ColorChoice::Auto,
        clap::ColorChoice::Always => ColorChoice::AlwaysAnsi,
        clap::ColorChoice::Never => ColorChoice::Never,
    }
}

/// Style of a success.
pub(super) const GOOD: Style = AnsiColor::Green.on_default().bold();
/// Style of a failure.
pub(super) const BAD: Style = AnsiColor::Red.on_default().bold();
/// Style of an unknown or expected result.
pub(super) const DOUBT: Style = AnsiColor::Yellow.on_default().bold();
/// Style of emphasis.
pub(super) const STRONG: Style = Style::new().bold();
/// Style of secondary text.
pub(super) const FAINT: Style = Style::new().dimmed();
