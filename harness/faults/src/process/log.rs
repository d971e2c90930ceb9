//! The output of processes, with times and a bounded size.

use proofmark_base::lock;
use std::collections::VecDeque;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// A log that several processes can share. Its clones are the same log.
///
/// A full log keeps its first lines, which show how the program was started, and its latest ones.
#[derive(Clone, Debug)]
pub struct Log(Arc<Mutex<Contents>>);

/// A line of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Line {
    /// The time at which the line was received.
    pub at: Duration,
    /// The text, without the line ending. Bytes that are not UTF-8 are replaced.
    pub text: String,
}

#[derive(Debug)]
struct Contents {
    started: Instant,
    limit_bytes: usize,
    bytes: usize,
    first: Vec<Line>,
    latest: VecDeque<Line>,
    omitted: u64,
}

impl Log {
    /// Returns an empty log, whose times count from `started`.
    pub fn new(started: Instant, limit_bytes: usize) -> Self {
        let (first, latest) = (Vec::new(), VecDeque::new());
        Self(Arc::new(Mutex::new(Contents { started, limit_bytes, bytes: 0, first, latest, omitted: 0 })))
    }

    /// Adds a line.
    pub fn push(&self, text: impl Into<String>) {
        let log = &mut *lock(&self.0);
        let line = Line { at: log.started.elapsed(), text: text.into() };
        log.bytes += line.size();
        if log.latest.is_empty() && log.omitted == 0 && log.bytes <= log.limit_bytes / 4 {
            log.first.push(line);
        } else {
            log.latest.push_back(line);
        }
        while log.bytes > log.limit_bytes
            && let Some(oldest) = log.latest.pop_front()
        {
            log.bytes -= oldest.size();
            log.omitted += 1;
        }
    }

    /// Returns the lines that are kept, in order.
    pub fn lines(&self) -> Vec<Line> {
        let log = lock(&self.0);
        log.first.iter().chain(&log.latest).cloned().collect()
    }

    /// Returns the lines that are kept after the first `read` of all, and sets `read` to the number of all lines.
    pub(crate) fn lines_after(&self, read: &mut u64) -> Vec<Line> {
        let log = lock(&self.0);
        let first = log.first.iter().skip(*read as usize);
        let before_latest = log.first.len() as u64 + log.omitted;
        let latest = log.latest.iter().skip(read.saturating_sub(before_latest) as usize);
        *read = before_latest + log.latest.len() as u64;
        first.chain(latest).cloned().collect()
    }

    /// Returns the number of lines before those that are not kept.
    pub(crate) fn omitted_after(&self) -> usize {
        lock(&self.0).first.len()
    }

    /// Returns the number of lines that are not kept.
    pub fn omitted(&self) -> u64 {
        lock(&self.0).omitted
    }
}

impl Line {
    fn size(&self) -> usize {
        size_of::<Self>() + self.text.len()
    }
}
