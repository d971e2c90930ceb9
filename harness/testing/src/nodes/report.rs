//! The text of a failure: the broken rule, the events, and the state of each node.

use crate::nodes::checker::Failure;
use crate::nodes::run::Failed;
use crate::nodes::shrink::Shrunk;
use crate::nodes::story::Entry;
use crate::nodes::test::Test;
use crate::nodes::{Fault, pin};
use proofmark_base::repeat;
use proofmark_check::text::{abridge, count, plural};
use proofmark_engine::internal::steps::{plain, plain_lines};
use std::io::{self, Write as _};
use std::ops::Range;
use std::sync::Mutex;

pub(crate) fn text(test: &Test, shrunk: &Shrunk) -> String {
    let failed = &shrunk.failed;
    let mut lines = vec![abridge(&failed.failure.headline(), 4 * MAX_CHARACTERS), events(test, failed)];
    lines.extend(advice(test, shrunk));
    lines.join("\n")
}

/// Returns the sentences about likely mistakes in the test, and about the shrinking.
pub(crate) fn advice(test: &Test, shrunk: &Shrunk) -> Vec<String> {
    let failed = &shrunk.failed;
    let mut lines = Vec::new();
    if !test.code.has_storage && failed.counts.faults[Fault::Restart as usize] > 0 {
        lines.push(NO_STORAGE.to_owned());
    }
    if failed.failure.is_caught_panic {
        lines.push(CAUGHT_PANIC.to_owned());
    }
    if failed.counts.stops > 0 && !test.states_failures() {
        lines.push(MINORITY_DOWN.to_owned());
    }
    if failed.failure.is_lag_when_idle && test.log.catches_up_without_requests.is_none() {
        lines.push(LAG_WHEN_IDLE.to_owned());
    }
    // Only shrinking shows that the offsets matter.
    if failed.trace.setup.has_offsets() && test.max_offset.is_none() && failed.description.is_some() && !shrunk.is_flaky
    {
        lines.push(OFFSETS.to_owned());
    }
    let may_need_clocks = ["mutual exclusion", "rising tokens", "fresh reads"].contains(&failed.failure.rule.as_str());
    if may_need_clocks && test.code.timer.is_some() && test.max_drift.is_none() {
        lines.push(INDEPENDENT_CLOCKS.to_owned());
    }
    if shrunk.is_flaky {
        lines.push(FLAKY.to_owned());
    }
    if shrunk.is_cut_short {
        lines.push("Shrinking was cut short, so fewer events may fail too.".to_owned());
    }
    lines
}

pub(crate) fn vacuous(reason: &str) -> String {
    format!("The `Nodes` test is vacuous: {reason}")
}

/// Returns the report of a test at its memory limit. It has no run, since none would repeat that.
pub(crate) fn out_of_memory(failure: &Failure) -> String {
    format!(
        "{}\nSend smaller messages, set fewer `threads` or smaller `sizes`, or raise `max_memory`.",
        failure.headline()
    )
}

/// Returns the lines of the events, and those of the nodes at the end.
pub(crate) fn events(test: &Test, failed: &Failed) -> String {
    let setup = failed.trace.setup;
    let nodes = plural(setup.servers + test.clients, "node", "nodes");
    let mut lines = vec![format!("The events, with {nodes} and the `run_seed` {}:", setup.seed)];
    let told = failed.story();
    let end = told.entries.len();
    let Some(description) = &failed.description else {
        lines.extend(without_middle(numbered(&told.entries, 0..end), LINES_OF_RECOVERY));
        return lines.join("\n");
    };

    lines.extend(without_middle(numbered(&told.entries, 0..told.recovery.unwrap_or(end)), MAX_LINES));
    if let Some(start) = told.recovery {
        let mut recovery = vec!["The faults end here, and all messages arrive in time:".to_owned()];
        recovery.extend(numbered(&told.entries, start..end));
        lines.extend(without_middle(recovery, if failed.failure.is_endless() { LINES_OF_RECOVERY } else { MAX_LINES }));
    }

    if !description.nodes.is_empty() {
        lines.push("At the end:".to_owned());
        lines.extend(description.nodes.iter().map(|line| format!("  {}", abridge(line, 4 * MAX_CHARACTERS))));
    }
    lines.join("\n")
}

/// Reports a run whose code is about to end the process, and aborts so that no exit code passes for success.
pub(crate) fn print_and_abort(test: &Test, failed: Failed) -> ! {
    // Other runs that fail in the same way wait here for the end.
    static FIRST: Mutex<()> = Mutex::new(());
    let _first = FIRST.lock();

    let shrunk = Shrunk { failed, is_flaky: false, is_cut_short: false };
    repeat::report_for(test.name.clone());
    let report = format!("{}\n{}", text(test, &shrunk), pin::save(test, &shrunk).lines);
    // libtest would lose the text of `eprintln!`.
    let _ = writeln!(io::stderr(), "\n{}", plain_lines(&report));
    std::process::abort()
}

/// Returns the lines of some entries. The first entry is the start, which has only results.
fn numbered(entries: &[Entry], numbers: Range<usize>) -> Vec<String> {
    let shown = |text: &str| plain(&abridge(text, MAX_CHARACTERS));
    let mut lines = Vec::new();
    for number in numbers {
        let entry = &entries[number];
        if number > 0 {
            lines.push(format!("{number:>4}  {}", shown(&entry.text)));
        }
        lines.extend(entry.results.iter().map(|result| format!("        => {}", shown(result))));
    }
    lines
}

fn without_middle(mut lines: Vec<String>, limit: usize) -> Vec<String> {
    if lines.len() > limit + 1 {
        let middle = limit / 2..lines.len() - limit / 2;
        let note = format!("      ({} more lines)", count(middle.len() as u64));
        lines.splice(middle, [note]);
    }
    lines
}

const MAX_CHARACTERS: usize = 400;
const MAX_LINES: usize = 300;
const LINES_OF_RECOVERY: usize = 24;

const NO_STORAGE: &str = "The nodes have no storage, so a restart loses all their state. If the protocol does not \
    tolerate that, add `.without([Fault::Restart])`.";
const CAUGHT_PANIC: &str =
    "If the code is meant to handle this panic, add `.accept_panic(TEXT)` with a part of its message or file.";
const MINORITY_DOWN: &str = "By default, any minority of the nodes may stay down. If the protocol needs all of them, \
    add `.tolerated_failures(|_| 0)`. If it needs certain ones, such as a fixed primary, use `may_stay_down`.";
const LAG_WHEN_IDLE: &str = "Every member must learn the whole log without a further proposal. If the protocol does \
    not promise that, add `.needs_requests_to_catch_up()`.";
const OFFSETS: &str = "The nodes' clocks start at different times. If the protocol relies on synchronised clocks, add \
    `.max_offset(DURATION)`.";
const INDEPENDENT_CLOCKS: &str =
    "The nodes' clocks are independent. If the protocol relies on leases, add `.max_drift(FRACTION)`.";
const FLAKY: &str = "The code is flaky: the same events lead to different runs. Take random numbers from `Start::seed` \
    and the time from `Start::clock`, and sort messages whose order comes from a `HashMap`.";
