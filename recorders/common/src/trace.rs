//! The place that events are written to.

use crate::report::report;
use proofmark_base::lock;
use proofmark_conform::external_trace::{FileError, Input, Traces};
use proofmark_conform::gaps::Accepted;
use proofmark_conform::outcome::Conformance;
use proofmark_mapping_raft_traces::RaftTraces;
use serde::Serialize;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};

/// A trace: lines of JSON, in memory or in a file. Its clones write to the same place.
///
/// Nodes of one program can share a trace. Nodes on several machines write one each, and `proofmark trace raft` takes
/// all of them.
#[derive(Clone)]
pub struct Trace {
    sink: Arc<Mutex<Sink>>,
    accepted: Accepted,
}

struct Sink {
    target: Target,
    /// The first error. Nothing is written after it.
    failed: Option<io::Error>,
}

enum Target {
    Memory(Vec<u8>),
    Writer(Box<dyn Write + Send>),
}

impl Trace {
    /// Returns an empty trace in memory.
    pub fn in_memory() -> Self {
        Self::of(Target::Memory(Vec::new()))
    }

    /// Returns a trace that is written to a file or another writer, which should be buffered.
    pub fn to(writer: impl Write + Send + 'static) -> Self {
        Self::of(Target::Writer(Box::new(writer)))
    }

    /// Returns a trace that continues a file, or creates it. Use one file for each process.
    ///
    /// Each event is written at once, so none is lost if the process is killed. If the previous process was killed
    /// while it wrote a line, that line is removed.
    ///
    /// # Errors
    /// If the file cannot be opened. The error names it.
    pub fn append_to(file: impl AsRef<Path>) -> io::Result<Self> {
        let open = || {
            let mut file = OpenOptions::new().read(true).append(true).create(true).open(&file)?;
            let complete = complete_lines(&mut file)?;
            file.set_len(complete)?;
            Ok(Self::to(file))
        };
        open().map_err(|error| with_path(&error, file.as_ref()))
    }

    /// Returns a trace in memory with the events of these files, such as one for each process. A last line that was not
    /// finished is left out.
    ///
    /// # Errors
    /// If a file cannot be read. The error names it.
    pub fn from_files(files: impl IntoIterator<Item: AsRef<Path>>) -> io::Result<Self> {
        let mut all = Vec::new();
        for file in files {
            let bytes = fs::read(&file).map_err(|error| with_path(&error, file.as_ref()))?;
            all.extend_from_slice(&bytes[..after_last_line(&bytes).unwrap_or(0)]);
        }
        Ok(Self::of(Target::Memory(all)))
    }

    fn of(target: Target) -> Self {
        Self { sink: Arc::new(Mutex::new(Sink { target, failed: None })), accepted: Accepted::default() }
    }

    /// Returns the text of a trace in memory. That of any other is empty.
    pub fn text(&self) -> String {
        match &self.sink().target {
            Target::Memory(bytes) => String::from_utf8_lossy(bytes).into_owned(),
            Target::Writer(_) => String::new(),
        }
    }

    /// Writes what is buffered.
    ///
    /// # Errors
    /// The first error of the writer. The trace ends before it.
    pub fn flush(&self) -> io::Result<()> {
        let mut sink = self.sink();
        if let Some(failed) = sink.failed.take() {
            return Err(failed);
        }
        match &mut sink.target {
            Target::Memory(_) => Ok(()),
            Target::Writer(writer) => writer.flush(),
        }
    }

    /// Checks a trace in memory against the rules of Raft.
    ///
    /// # Errors
    /// If it has no events.
    pub fn check(&self) -> Result<Conformance, FileError> {
        check(&self.text())
    }

    /// Lets [`assert_valid`](Self::assert_valid) accept gaps, by the names that it prints, such as `assumption:syncs`.
    /// A gap is a rule that the recorded events cannot check. A name that matches none is ignored.
    #[must_use]
    pub fn accept<'a>(mut self, names: impl IntoIterator<Item = &'a str>) -> Self {
        self.accepted.extend(names);
        self
    }

    /// Fails a test unless a trace in memory keeps the rules of Raft. The message has the rule, the event that breaks
    /// it and the events before.
    ///
    /// A trace that fails is written to `file`, such as `raft.jsonl`. Next to it, `raft.jsonl.html` shows each event
    /// beside the state of the rules. Any browser opens it.
    ///
    /// # Panics
    /// Unless the trace is valid, and all its gaps are [accepted](Self::accept).
    #[track_caller]
    pub fn assert_valid(&self, file: impl AsRef<Path>) {
        if let Some(report) = report(&self.text(), None, &self.accepted, file.as_ref()) {
            panic!("{report}");
        }
    }

    /// Writes an event.
    pub fn write(&self, event: &impl Serialize) {
        let mut sink = self.sink();
        if sink.failed.is_some() {
            return;
        }
        let written = match &mut sink.target {
            Target::Memory(bytes) => line(bytes, event),
            Target::Writer(writer) => line(writer, event),
        };
        sink.failed = written.err();
    }

    fn sink(&self) -> MutexGuard<'_, Sink> {
        // A line is written completely or not at all, whoever panics.
        lock(&self.sink)
    }
}

fn line(writer: &mut dyn Write, event: &impl Serialize) -> io::Result<()> {
    let mut text = serde_json::to_vec(event)?;
    text.push(b'\n');
    writer.write_all(&text)
}

/// Returns the length of a file without a last line that is not finished.
fn complete_lines(file: &mut File) -> io::Result<u64> {
    let mut block = [0; 4096];
    let mut end = file.metadata()?.len();
    while end > 0 {
        let start = end.saturating_sub(block.len() as u64);
        let block = &mut block[..(end - start) as usize];
        file.seek(SeekFrom::Start(start))?;
        file.read_exact(block)?;
        if let Some(length) = after_last_line(block) {
            return Ok(start + length as u64);
        }
        end = start;
    }
    Ok(0)
}

fn after_last_line(bytes: &[u8]) -> Option<usize> {
    bytes.iter().rposition(|byte| *byte == b'\n').map(|at| at + 1)
}

fn with_path(error: &io::Error, path: &Path) -> io::Error {
    io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}

/// Checks the text of a trace against the rules of Raft, as `proofmark trace raft` does.
///
/// # Errors
/// If a line cannot be read.
pub fn check(text: &str) -> Result<Conformance, FileError> {
    RaftTraces.judge(&[Input::text("trace", text)]).map(|followed| followed.found)
}

#[cfg(test)]
mod tests {
    use super::Trace;
    use serde_json::json;
    use std::fs;
    use std::panic::{AssertUnwindSafe, catch_unwind};

    #[test]
    fn a_trace_that_fails_is_kept_with_its_page() {
        let trace = Trace::in_memory();
        trace.write(&json!({"node": "a", "action": "Start", "state": {"voters": ["a", "b", "c"]}}));
        trace.write(&json!({"node": "a", "state": {"role": "leader", "current_term": 1}}));
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("raft.jsonl");
        let failed = catch_unwind(AssertUnwindSafe(|| trace.assert_valid(&file))).unwrap_err();
        let message = failed.downcast::<String>().unwrap();
        assert!(message.contains("role = leader") && message.contains("raft.jsonl.html"), "{message}");
        assert!(fs::read_to_string(&file).unwrap().contains("\"role\":\"leader\""));
        let page = fs::read_to_string(directory.path().join("raft.jsonl.html")).unwrap();
        assert!(page.contains("\"verdict\":\"diverges\""));
    }

    #[test]
    fn an_unfinished_line_is_left_out() {
        let file = std::env::temp_dir().join(format!("proofmark-unfinished-{}.jsonl", std::process::id()));
        for (complete, unfinished) in [("", 0), ("", 5_000), ("1\n", 0), ("1\n2\n", 3), ("1\n", 4_096), ("1\n", 9_000)]
        {
            fs::write(&file, format!("{complete}{}", "x".repeat(unfinished))).unwrap();
            assert_eq!(Trace::from_files([&file]).unwrap().text(), complete);
            Trace::append_to(&file).unwrap().write(&7);
            assert_eq!(fs::read_to_string(&file).unwrap(), format!("{complete}7\n"));
        }
        fs::remove_file(&file).unwrap();
        let error = Trace::from_files([&file]).err().unwrap();
        assert!(error.to_string().contains("proofmark-unfinished"), "{error}");
    }
}
