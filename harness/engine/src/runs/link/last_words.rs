//! Reports a run whose code is about to end the process.

use super::context::{Context, Label};
use super::divergence::Divergence;
use super::job::Monitor;
use super::journal::Entry;
use super::record::{Cause, Fatal, Record};
use super::test;
use proofmark_base::repeat;
use std::io::{self, Write as _};
use std::sync::Mutex;
use std::time::Duration;
use std::{process, thread};

/// Prints the steps and aborts, so that no exit code of the code passes for success. A child process only adds the
/// cause to its journal.
pub(super) fn report(context: &Context, monitor: &Monitor, fatal: Fatal) {
    // Other runs that fail in the same way wait here for the end.
    static FIRST: Mutex<()> = Mutex::new(());

    if let Some(journal) = context.journal {
        return Entry::Fatal(fatal).add_to(journal);
    }
    let _first = FIRST.lock();
    if let Some(mut record) = record_of(monitor) {
        let remark = format!("The test program ends here, since the code {}. {ADVICE}", fatal.kind);
        if !record.ends_search() {
            record.cause = Some(Cause::Fatal(fatal));
        }
        let mut divergence = Divergence::new(&context.graph, &context.code, &record);
        divergence.remarks.push(remark);

        // libtest would lose the text of `eprintln!`.
        let Label { name, place, test: test_name } = &context.label;
        repeat::report_for(test_name.clone());
        let _ = writeln!(io::stderr(), "\n{name} {}driven in: {place}", divergence.text());
        let _ = writeln!(io::stderr(), "{}", test::save(name, &divergence));
    }
    process::abort();
}

/// Returns `None` if the record stays locked, as it does when the model has aborted on this thread.
fn record_of(monitor: &Monitor) -> Option<Record> {
    for _ in 0..ATTEMPTS {
        if let Ok(record) = monitor.record.try_lock() {
            return Some(record.clone());
        }
        thread::sleep(INTERVAL);
    }
    None
}

const ADVICE: &str = "To shrink the run and let other tests go on, add `.child_process()`.";
const ATTEMPTS: usize = 100;
const INTERVAL: Duration = Duration::from_millis(10);
