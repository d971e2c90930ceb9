//! The result of a test that passes.

use crate::protocol::{Report, Skip, Summary};
use crate::test::{Options, Test};
use proofmark_check::text::plural;
use std::fmt::{self, Write as _};

/// The counts of a test that has passed. `Display` also states its bounds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Coverage {
    /// Number of scenarios that were checked.
    pub scenarios: u64,
    /// Number of interleavings that have run, including repeated ones.
    pub interleavings: u64,
    /// Number of histories that were judged.
    pub histories: u64,
    /// Number of scenarios that were left out because a thread may rightly block for ever.
    pub skipped: u64,
    text: String,
}

impl fmt::Display for Coverage {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.text)
    }
}

impl Summary {
    pub(crate) fn of(test: &Test, reports: &[Report]) -> Self {
        let count = |is_counted: fn(&Report) -> bool| reports.iter().filter(|report| is_counted(report)).count();
        let scenarios = count(|report| report.skipped.is_none());
        let skipped = count(|report| report.skipped == Some(Skip::Blocks));
        let lowered = count(|report| report.has_lower_bound);
        let interleavings: u64 = reports.iter().map(|report| report.interleavings).sum();
        let histories: u64 = reports.iter().map(|report| report.histories).sum();

        let in_words = |scenarios| plural(scenarios, "scenario", "scenarios");
        let mut line = format!(
            "{}, {} and {} {}",
            in_words(scenarios),
            plural(interleavings as usize, "interleaving", "interleavings"),
            plural(histories as usize, "history", "histories"),
            test.explorer.place(),
        );
        if test.explorer.is_exhaustive() {
            let _ =
                write!(line, ", with at most {}", plural(test.options.preemptions.into(), "preemption", "preemptions"));
        } else {
            line += "; this is only a sample of the interleavings";
        }
        let Options { max_calls, max_threads, .. } = test.options;
        let _ =
            write!(line, "\n  bounds of the small scenarios: `max_calls({max_calls})`, `max_threads({max_threads})`");
        if lowered > 0 {
            let _ = write!(line, "\n  only 1 preemption in {} of three threads that spin", in_words(lowered));
        }
        if skipped > 0 {
            let _ = write!(line, "\n  left out: {} in which a thread may rightly block for ever", in_words(skipped));
        }
        if test.explorer.is_exhaustive() && max_calls >= 2 {
            for (index, operation) in test.operations.iter().enumerate() {
                let has_run = reports.iter().any(|report| report.returned.contains(&index));
                if has_run && !operation.is_drop() && !reports.iter().any(|report| report.interrupted.contains(&index))
                {
                    let _ = write!(
                        line,
                        "\n  no thread ran in the middle of `{}`; check that it uses loom's types",
                        operation.name
                    );
                }
            }
        }
        Self { scenarios: scenarios as u64, interleavings, histories, skipped: skipped as u64, text: line }
    }

    pub(crate) fn into_coverage(self) -> Coverage {
        let Self { scenarios, interleavings, histories, skipped, text } = self;
        Coverage { scenarios, interleavings, histories, skipped, text }
    }
}
