//! The result of a search that has found no bug, and its gaps.

use crate::explorer::{Clock, Options, Search, Strategy};
use crate::gaps::{
    FAILING_OPERATION, LOWERED_PREEMPTIONS, NO_INTERLEAVING, ONE_PROCESSOR, STOPPED_CLOCK, UNCHECKED_WRITE,
    UNFINISHED_OPERATION, UNINTERRUPTED_OPERATION, UNSHARED_VALUE, UNUSED_OPTION,
};
use crate::protocol::{Coverage, Report, Skip};
use crate::test::{Operation, Test};
use proofmark_base::gaps::Gap;
use proofmark_check::text::{abridge, all_of, plural};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::fmt::Write as _;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

impl Coverage {
    /// Sums up reports.
    pub(crate) fn of(test: &Test, reports: &[Report]) -> Self {
        let count = |is_counted: fn(&Report) -> bool| reports.iter().filter(|report| is_counted(report)).count();
        let scenarios = count(|report| report.skipped.is_none());
        let skipped = count(|report| report.skipped == Some(Skip::Blocks));
        let yielding = count(|report| report.has_yielded);
        let interleavings: u64 = reports.iter().map(|report| report.interleavings).sum();
        let histories: u64 = reports.iter().map(|report| report.histories).sum();

        let in_words = |scenarios| plural(scenarios, "scenario", "scenarios");
        let mut line = format!(
            "{}, {} and {} {}",
            in_words(scenarios),
            plural(interleavings as usize, "interleaving", "interleavings"),
            plural(histories as usize, "history", "histories"),
            test.explorer.place,
        );
        match test.capabilities().strategy {
            Strategy::Exhaustive => {
                let preemptions = plural(test.options.preemptions.into(), "preemption", "preemptions");
                let _ = write!(line, ", with at most {preemptions}");
                if test.options.runs_beyond_bound() > 0 {
                    let runs = plural(test.options.runs_beyond_bound(), "run", "runs");
                    let _ = write!(line, ", and up to {runs} in each pass with one more");
                }
            }
            Strategy::Adaptive => line += &searches(reports),
            Strategy::Sample => line += "; this is only a sample of the interleavings",
        }
        let Options { max_calls, max_threads, .. } = test.options;
        let _ =
            write!(line, "\n  bounds of the small scenarios: `max_calls({max_calls})`, `max_threads({max_threads})`");
        if test.capabilities().shares_thread() {
            line += UNSEEN_TYPES;
        }
        for operation in (0..test.operations.len()).filter(|&operation| is_listed(test, reports, operation)) {
            let _ = write!(line, "\n  `{}` returned {}", test.name_of(operation), list(&results(reports, operation)));
            if !test.operations[operation].checks_result {
                line += "; its results were not checked";
            }
        }
        if yielding > 0 && test.capabilities().detects_spins {
            let scenarios = in_words(yielding);
            let _ =
                write!(line, "\n  a thread spins in {scenarios}; the others then get their turns in one fixed order");
        } else if yielding > 0 {
            let _ = write!(
                line,
                "\n  a thread spins or yields in {}; the others then run first, so code \
                 that follows a bounded spin may be untested",
                in_words(yielding)
            );
        }
        if skipped > 0 {
            let _ =
                write!(line, "\n  left out: {} in which a thread may legitimately block for ever", in_words(skipped));
        }
        if !test.capabilities().takes_turns() {
            let listed = (0..test.operations.len()).filter(|&operation| is_listed(test, reports, operation));
            let missed = quoted_names(test, listed.filter(|&operation| !is_interrupted(reports, operation)));
            if !missed.is_empty() {
                let _ = write!(line, "\n  no thread happened to run in the middle of {}", all_of(&missed));
            }
        }
        Self {
            scenarios: scenarios as u64,
            interleavings,
            histories,
            skipped: skipped as u64,
            text: line,
            reservations: Vec::new(),
        }
    }
}

/// Says which searches the scheduler has run.
fn searches(reports: &[Report]) -> String {
    let mut counts = BTreeMap::new();
    for search in reports.iter().filter_map(|report| report.extent.search) {
        *counts.entry(search).or_insert(0) += 1;
    }

    let mut text = "\n  no weak memory: if the code chooses its own orderings, also test it under loom".to_owned();
    for (search, count) in counts.into_iter().rev() {
        let scenarios = plural(count, "scenario", "scenarios");
        let _ = match search {
            Search::Systematic { preemptions } => {
                let preemptions = plural(preemptions, "preemption", "preemptions");
                write!(
                    text,
                    "\n  systematic search in {scenarios}: all interleavings with at most {preemptions}, and a sample of the others"
                )
            }
            Search::Unrepeatable => write!(
                text,
                "\n  only a sample in {scenarios}: the code's steps depend on more than the schedule, such as statics, \
                 addresses or thread IDs"
            ),
            Search::Random => write!(text, "\n  random search in {scenarios}: only a sample of the interleavings"),
        };
    }
    if has_stopped_clock(reports) {
        text += "\n  no time passed, but the code or a library reads the clock";
    }
    let stale = reports.iter().filter(|report| report.extent.has_stale_schedule).count();
    if stale > 0 {
        let pins = plural(stale, "pin", "pins");
        let _ = write!(text, "\n  searched again: {pins} whose schedule no longer fits the code");
    }
    text
}

pub(crate) fn has_interleaved(reports: &[Report]) -> bool {
    reports.iter().any(|report| !report.interrupted.is_empty())
}

fn is_interrupted(reports: &[Report], operation: usize) -> bool {
    reports.iter().any(|report| report.interrupted.contains(&operation))
}

/// Returns whether an operation uses a lasting `Value`, as through a guard. That is checked even without an interruption.
fn uses_value(reports: &[Report], operation: usize) -> bool {
    reports.iter().any(|report| report.value_users.contains(&operation))
}

fn has_returned(reports: &[Report], operation: usize) -> bool {
    reports.iter().any(|report| report.results.contains_key(&operation))
}

/// Returns whether a response is none of those that usually mean that a call has done nothing.
pub(crate) fn is_success(operation: &Operation, response: &String) -> bool {
    !REFUSALS.contains(&variant(response)) && !operation.failures.contains(response)
}

fn has_stopped_clock(reports: &[Report]) -> bool {
    reports.iter().map(|report| report.extent.clock).max() == Some(Clock::Still)
}

fn quoted_names(test: &Test, operations: impl IntoIterator<Item = usize>) -> Vec<String> {
    operations.into_iter().map(|operation| format!("`{}`", test.name_of(operation))).collect()
}

fn is_listed(test: &Test, reports: &[Report], operation: usize) -> bool {
    !test.operations[operation].is_drop() && has_returned(reports, operation)
}

fn results(reports: &[Report], operation: usize) -> BTreeSet<&String> {
    reports.iter().filter_map(|report| report.results.get(&operation)).flatten().collect()
}

/// Returns the rules that the explorer could not apply in full. `unpaused` has the places of the writes that did not
/// pause.
pub(crate) fn gaps_of_explorer(test: &Test, reports: &[Report], unpaused: &[String]) -> Vec<Gap> {
    let mut gaps = Vec::new();
    let lowered = reports.iter().filter(|report| report.extent.has_lower_bound).count();
    if lowered > 0 {
        let scenarios = plural(lowered, "scenario", "scenarios");
        let preemptions = test.options.preemptions;
        let reason = format!("loom finished only 1 of {preemptions} `preemptions` in {scenarios} whose threads spin");
        gaps.push(LOWERED_PREEMPTIONS.gap(reason));
    }
    if !unpaused.is_empty() {
        gaps.push(UNCHECKED_WRITE.gap(format!("a write to a value ({}) is not checked for races", all_of(unpaused))));
    }
    if !test.capabilities().takes_turns() {
        gaps.extend(gaps_of_real_threads(&test.options));
    }
    gaps
}

/// Returns the gaps that follow from the options and the machine. Whether calls have overlapped depends on the load, so
/// only the summary states that.
fn gaps_of_real_threads(options: &Options) -> Vec<Gap> {
    let mut gaps = Vec::new();
    for (name, is_stated) in
        [("preemptions", options.stated.preemptions), ("max_branches", options.stated.max_branches)]
    {
        if is_stated {
            gaps.push(UNUSED_OPTION.gap_of(name, format!("`{name}` has no effect on real threads")));
        }
    }
    if options.processors == 1 {
        gaps.push(ONE_PROCESSOR.gap("the real threads had only one processor"));
    }
    gaps
}

/// Returns the gap of scenarios with several threads, if the explorer has not interleaved the user's operations.
pub(crate) fn gap_of_interleavings(test: &Test, reports: &[Report], has_searched: bool) -> Option<Gap> {
    const REASON: &str = "no thread ever ran in the middle of another's call";
    if !test.capabilities().takes_turns() {
        return None;
    }
    if !has_interleaved(reports) {
        return Some(NO_INTERLEAVING.gap(format!("{REASON} {}", test.explorer.place)));
    }

    // A test whose own operations only use a shared value is about the drops, as that of a reference count is.
    let own = || (0..test.operations.len()).filter(|&operation| is_listed(test, reports, operation));
    let tests_drops = own().all(|operation| uses_value(reports, operation));
    if !has_searched || tests_drops || own().any(|operation| is_interrupted(reports, operation)) {
        return None;
    }
    Some(NO_INTERLEAVING.gap(format!("{REASON}, except `drop`")))
}

/// Returns what the scenarios have left untested about the operations. Only a finished search of generated scenarios
/// should exercise them all.
pub(crate) fn gaps_of_operations(test: &Test, reports: &[Report]) -> Vec<Gap> {
    let mut gaps = Vec::new();
    for operation in 0..test.operations.len() {
        let name = test.name_of(operation);
        let is_in =
            |set: fn(&Report) -> &BTreeSet<usize>| reports.iter().any(|report| set(report).contains(&operation));
        // On real threads, the successes include those before and after the threads, which need no luck.
        if !has_returned(reports, operation) && !is_in(|report| &report.successes) {
            gaps.push(UNFINISHED_OPERATION.gap_of(&name, format!("`{name}` never returned in a thread")));
        }
        if !is_listed(test, reports, operation) {
            continue;
        }

        if !is_in(|report| &report.successes) {
            let results = list(&results(reports, operation));
            gaps.push(FAILING_OPERATION.gap_of(&name, format!("`{name}` returned only {results}")));
        }

        // Whether real threads overlap is a matter of chance, so their summary only states it.
        if is_interrupted(reports, operation) || !test.capabilities().takes_turns() {
            continue;
        }
        if uses_value(reports, operation) {
            // A condition needs earlier calls, such as one that locks, so a scenario may be too small for two threads.
            if test.operations[operation].condition.is_some() && !is_in(|report| &report.value_sharers) {
                gaps.push(UNSHARED_VALUE.gap_of(&name, format!("no second thread used the `Value` of `{name}`")));
            }
        } else if !is_in(|report| &report.interruptible) {
            // An explorer rightly does not switch at an access that conflicts with no other, but it must see that.
            let reason = format!("no thread could run in the middle of `{name}` {}", test.explorer.place);
            gaps.push(UNINTERRUPTED_OPERATION.gap_of(&name, reason));
        }
    }

    // Locks read the clock under contention, to end a spin or to be fair. So only a read on one thread counts.
    let readers: BTreeSet<_> = reports.iter().flat_map(|report| &report.clock_readers).copied().collect();
    if has_stopped_clock(reports) && !readers.is_empty() {
        let readers = all_of(&quoted_names(test, readers));
        gaps.push(STOPPED_CLOCK.gap(format!("no time passed on the clock that is read by {readers}")));
    }
    gaps
}

/// Returns a short text that a summary shows like this response, and that differs from those of other responses.
pub(crate) fn digest(response: &str) -> String {
    if response.chars().nth(MAX_RESULT_CHARS).is_none() {
        return response.to_owned();
    }
    let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(response);
    format!("{}{hash:x}", abridge(response, MAX_RESULT_CHARS))
}

/// Lists some results. One of each variant comes first, so that many errors do not hide a success.
fn list(results: &BTreeSet<&String>) -> String {
    let mut variants = HashSet::new();
    let (first, others): (Vec<&String>, Vec<&String>) =
        results.iter().partition(|result| variants.insert(variant(result)));
    let shown = first.iter().chain(&others).take(MAX_RESULTS);
    let mut texts: Vec<_> = shown.map(|result| abridge(result, MAX_RESULT_CHARS).replace('\n', " ")).collect();
    texts.sort();
    if results.len() > MAX_RESULTS {
        texts.push(format!("{} more", results.len() - MAX_RESULTS));
    }
    all_of(&texts)
}

/// Returns the word at the start of a result, such as `Some`.
fn variant(result: &str) -> &str {
    result.split(|character: char| !character.is_alphabetic()).next().unwrap_or_default()
}

/// The results that usually mean that a call has done nothing.
const REFUSALS: [&str; 3] = ["None", "Err", "false"];
const UNSEEN_TYPES: &str =
    "\n  no switches at std's locks and atomics: if the code uses any, also test it with `Threads::scheduled`";
const MAX_RESULTS: usize = 6;
const MAX_RESULT_CHARS: usize = 40;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::explorer::REAL;

    #[test]
    fn real_threads_need_a_second_processor() {
        let gaps = |processors| gaps_of_real_threads(&Options { processors, ..Options::new(&REAL.capabilities) });
        assert_eq!(gaps(1).iter().map(Gap::name).collect::<Vec<_>>(), ["one-processor"]);
        assert_eq!(gaps(2), []);
    }

    #[test]
    fn the_digest_of_a_long_response_is_short_and_distinct() {
        let [one, other] = ["1", "2"].map(|end| "ä".repeat(10_000) + end);
        assert!(digest(&one).len() < 200 && digest(&one) != digest(&other));
        assert_eq!(list(&BTreeSet::from([&digest(&one)])), list(&BTreeSet::from([&one])));
    }
}
