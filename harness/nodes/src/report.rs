//! The text of a failure: the broken rule, the events, and the state of each node.

use crate::checker::FailureKind;
use crate::run::Failed;
use crate::shrink::Shrunk;
use crate::story::Line;
use crate::test::Test;
use crate::{Fault, pin};
use proofmark_check::text::{abridge, count, plural};
use proofmark_engine::internal::steps::{plain, plain_lines};
use std::io::{self, Write as _};
use std::sync::Mutex;

pub(crate) fn text(test: &Test, shrunk: &Shrunk) -> String {
    let failed = &shrunk.failed;
    let mut lines = vec![abridge(&failed.failure.headline(), 4 * MAX_CHARACTERS), events(test, failed)];
    if !test.code.has_storage && failed.counts.faults[Fault::Restart as usize] > 0 {
        lines.push(NO_STORAGE.to_owned());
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
    lines.join("\n")
}

pub(crate) fn vacuous(reason: &str) -> String {
    format!("The test of nodes is vacuous: {reason}")
}

/// Returns the lines of the events, and those of the nodes at the end.
pub(crate) fn events(test: &Test, failed: &Failed) -> String {
    let setup = failed.trace.setup;
    let nodes = plural(setup.servers + test.clients, "node", "nodes");
    let mut lines = vec![format!("The events, with {nodes} and the `run_seed` {}:", setup.seed)];
    let Some(description) = &failed.description else {
        let story: Vec<_> =
            failed.trace.events.iter().map(|numbered| Line::Event(format!("{:?}", numbered.event))).collect();
        lines.extend(without_middle(numbered(&story), LINES_OF_RECOVERY));
        return lines.join("\n");
    };

    let mut story = numbered(&description.story);
    let end_of_faults = description.story.iter().position(|line| *line == Line::FaultsEnd);
    let recovery = story.split_off(end_of_faults.unwrap_or(story.len()));
    let is_endless = matches!(failed.failure.kind, FailureKind::Liveness | FailureKind::Incomplete);
    lines.extend(without_middle(story, MAX_LINES));
    lines.extend(without_middle(recovery, if is_endless { LINES_OF_RECOVERY } else { MAX_LINES }));

    if !description.nodes.is_empty() {
        lines.push("At the end:".to_owned());
        lines.extend(description.nodes.iter().map(|line| format!("  {}", abridge(line, 4 * MAX_CHARACTERS))));
    }
    lines.join("\n")
}

/// Reports a run whose code is about to end the process, and aborts so that no exit code passes for success.
pub(crate) fn print_and_abort(test: &Test, failed: &Failed) -> ! {
    // Other runs that fail in the same way wait here for the end.
    static FIRST: Mutex<()> = Mutex::new(());
    let _first = FIRST.lock();

    let report = [failed.failure.headline(), events(test, failed), pin::save(test, failed, false)].join("\n");
    // libtest would lose the text of `eprintln!`.
    let _ = writeln!(io::stderr(), "\n{}", plain_lines(&report));
    std::process::abort()
}

fn numbered(story: &[Line]) -> Vec<String> {
    let shown = |text: &str| plain(&abridge(text, MAX_CHARACTERS));
    let mut number = 0;
    let format = |line: &Line| match line {
        Line::Event(text) => {
            number += 1;
            format!("{number:>4}  {}", shown(text))
        }
        Line::Result(text) => format!("        => {}", shown(text)),
        Line::FaultsEnd => "The faults end here, and all messages arrive in time:".to_owned(),
    };
    story.iter().map(format).collect()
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
const INDEPENDENT_CLOCKS: &str =
    "The nodes' clocks are independent. If the protocol relies on leases, add `.max_drift(FRACTION)`.";
const FLAKY: &str = "The code is flaky: the same events lead to different runs. Take random numbers from `Start::seed` \
    and the time from `Start::clock`, and sort messages whose order comes from a `HashMap`.";
