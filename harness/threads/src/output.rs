//! Separates the output of one execution from that of all others.
//!
//! A child process runs many executions, and learns only afterwards which of them has failed. So it writes a separator
//! before each, and its parent keeps the parts between them. Both of the child's streams share one pipe.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Read, Write as _};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

/// Makes this child process write the separators.
pub(crate) fn separate_executions() {
    // A thread that is paused or abandoned may hold the lock of `Stdout`.
    if let Ok(pipe) = duplicate(io::stdout()) {
        PIPE.get_or_init(|| pipe);
    }
}

pub(crate) fn begin_execution() {
    EXECUTIONS.fetch_add(1, Ordering::Relaxed);
    if let Some(mut pipe) = PIPE.get() {
        let _ = pipe.write_all(SEPARATOR);
    }
}

/// Returns the number of executions that this process has begun, which is the number of the current part.
pub(crate) fn executions() -> u64 {
    EXECUTIONS.load(Ordering::Relaxed)
}

/// The output of a child process. Part 0 precedes its first execution.
#[derive(Default)]
pub(crate) struct Parts {
    /// The latest parts that are not empty, with their numbers.
    kept: VecDeque<(u64, Vec<u8>)>,
    bytes: usize,
    last: u64,
}

impl Parts {
    pub(crate) fn read(stream: impl Read) -> Self {
        let mut stream = BufReader::new(stream);
        let mut parts = Self::default();
        let mut line = Vec::new();
        while stream.by_ref().take(MAX_PART as u64).read_until(b'\n', &mut line).is_ok_and(|length| length > 0) {
            line.retain(|&byte| byte != PROBE);
            let before_separator = line.strip_suffix(SEPARATOR);
            parts.add(before_separator.unwrap_or(&line));
            parts.last += u64::from(before_separator.is_some());
            line.clear();
        }
        parts
    }

    /// Returns the end of the part with this number, or else of the last one.
    pub(crate) fn text(&self, number: Option<u64>) -> String {
        let number = number.unwrap_or(self.last);
        let Some((_, part)) = self.kept.iter().find(|(other, _)| *other == number) else { return String::new() };
        let start = part.len().saturating_sub(MAX_PART);
        let note = if start > 0 { "(the earlier output is left out)\n" } else { "" };
        format!("{note}{}", String::from_utf8_lossy(&part[start..]))
    }

    fn add(&mut self, text: &[u8]) {
        if text.is_empty() {
            return;
        }
        match self.kept.back_mut() {
            Some((number, part)) if *number == self.last => {
                part.extend_from_slice(text);
                if part.len() > 3 * MAX_PART {
                    self.bytes -= part.drain(..MAX_PART).len();
                }
            }
            _ => self.kept.push_back((self.last, text.to_vec())),
        }

        self.bytes += text.len();
        while self.bytes > MAX_BYTES
            && let Some((_, part)) = self.kept.pop_front()
        {
            self.bytes -= part.len();
        }
    }
}

#[cfg(not(windows))]
pub(crate) fn duplicate(stream: impl std::os::fd::AsFd) -> io::Result<File> {
    stream.as_fd().try_clone_to_owned().map(File::from)
}

#[cfg(windows)]
pub(crate) fn duplicate(stream: impl std::os::windows::io::AsHandle) -> io::Result<File> {
    stream.as_handle().try_clone_to_owned().map(File::from)
}

static EXECUTIONS: AtomicU64 = AtomicU64::new(0);
static PIPE: OnceLock<File> = OnceLock::new();

/// The byte with which a child tests whether its parent still reads. It is no part of the output.
pub(crate) const PROBE: u8 = 0;
const SEPARATOR: &[u8] = b"\x1eproofmark: next execution\n";
const MAX_PART: usize = 256 << 10;
const MAX_BYTES: usize = 64 << 20;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_early_part_survives_a_flood_of_later_output() {
        let flood = b"later\n".repeat(MAX_PART);
        let stream = [b"running 1 test\n", SEPARATOR, b"a\0b\nno end", SEPARATOR, SEPARATOR, &flood, b"last"].concat();
        let parts = Parts::read(stream.as_slice());

        assert_eq!(parts.text(Some(1)), "ab\nno end");
        assert_eq!(parts.text(Some(2)), "");
        let last = parts.text(None);
        assert!(last.starts_with("(the earlier output") && last.ends_with("later\nlast"));
        assert!(last.len() < 2 * MAX_PART);
    }
}
