//! Goes on after a failure, and reports one failure for each [cause](super::causes).
//!
//! The search ends at each new failure. That is shrunk and becomes a group, and the search starts again with a filter
//! that skips the group. It soon gets back to its place, since it remembers the tests that have passed.

use super::causes::{cause_of_error, causes};
use super::failure::Failure;
use super::output::Rerun;
use super::report::Numbers;
use super::search::{Search, Stop};
use super::severity::{Milder, Severity, find_milder};
use super::shrink::{Shrunk, shrink};
use super::test::Test;
use super::{advice, events, page, pins, report};
use crate::campaign::statics;
use proofmark_check::text::duration;
use proofmark_engine::internal::link::{Divergence, Rule, Symptom};
use proofmark_engine::internal::page::{Page, Section, Written, with_pin_advice};
use proofmark_scenario::disk::Durability;
use std::mem;
use std::time::{Duration, Instant};

/// The failures with one cause, and the report of the mildest.
pub(super) struct Group {
    /// The possible causes of that failure. The first names the group.
    causes: Vec<String>,
    rank: Rank,
    has_wrong_data: bool,
    /// Whether a further search could not skip it, or not be trusted.
    ends_search: bool,
    pub(super) headline: String,
    lines: Vec<String>,
    page: Page,
    divergence: Option<Divergence>,
    /// `None` if the failure hangs or does not repeat.
    rerun: Option<Rerun>,
}

/// The failures that a search skips, besides the user's known failures.
#[derive(Clone, Default)]
pub(super) struct Filter {
    /// The names of the groups, each with the rank of the failure that has been shrunk for it.
    pub(super) reported: Vec<(String, Rank)>,
    /// The only cause that is of interest, if a power loss shows it.
    pub(super) wanted: Option<String>,
    /// The causes of a pin, if only those are of interest.
    pub(super) pinned: Vec<String>,
}

/// The harshness of a failure's faults. Of two failures with one cause, the lower is reported.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Rank {
    severity: Severity,
    crashes: usize,
}

impl Test<'_> {
    /// Searches for further failures, and returns the text that follows the model's name in a panic.
    pub(super) fn report(&mut self, first: Failure) -> String {
        if let Err(text) = self.outside_timeout(|test| test.add_group(first)) {
            return text;
        }
        let remark = self.find_further_groups();

        let mut groups = mem::take(&mut self.groups);
        groups.sort_by_key(Group::urgency);
        if let Some(rerun) = groups.first().and_then(|group| group.rerun.as_ref()) {
            rerun.perform(&self.search.link);
        }

        let name = self.search.link.link().name();
        let count = groups.len();
        let mut lines = Vec::new();
        let mut written = Written::Nothing;
        for (index, group) in groups.iter_mut().enumerate() {
            lines.push(match index {
                0 => format!("diverges: {}", group.headline),
                _ => format!("\nFailure {} of {count}: {}", index + 1, group.headline),
            });
            lines.append(&mut group.lines);
            if let Some(divergence) = &group.divergence {
                let (id, saved) = divergence.saved(name);
                let files = group.page.save(&id, &saved);
                written = written.max(files.written);
                lines.push(files.lines);
            }
        }
        lines = vec![with_pin_advice(lines.join("\n"), written)];

        if count > 1 {
            lines.push(format!("\nThe {count} failures, each with the mildest fault that shows it:"));
            for (index, group) in groups.iter().enumerate() {
                let cause = group.causes.first().unwrap_or(&group.headline);
                lines.push(format!("  {}. {}: {cause}", index + 1, group.rank.severity));
            }
        }
        lines.extend(remark);
        lines.join("\n")
    }

    /// Adds groups until the search or its budget ends. Returns a sentence if there may be more.
    fn find_further_groups(&mut self) -> Option<String> {
        let max_failures = self.search.options.max_failures;
        if max_failures == 1 || self.has_failed_pin || self.groups.iter().any(|group| group.ends_search) {
            return None;
        }
        let ended = |reason: &str| Some(format!("The search for further failures ended {reason}"));

        if self.timeout.is_none() {
            self.max_targets = Some(EXTRA_TARGETS);
            self.deadline = Some(Instant::now() + EXTRA_TIME);
        }
        // Shrinking now takes its time from the search.
        self.search.time_to_shrink /= 2;

        while self.groups.len() < max_failures {
            match self.find_failure() {
                Ok(()) => return None,
                Err(Stop::Failed(failure)) => {
                    if let Err(text) = self.add_group(failure) {
                        return ended(&format!("early, since the test then {text}"));
                    }
                    if self.groups.iter().any(|group| group.ends_search) {
                        return ended("early, at a failure that it cannot skip.");
                    }
                }
                Err(Stop::Incomplete(reason)) => return ended(&format!("early, since {reason}")),
                Err(Stop::Timeout) if self.timeout.is_some() => return ended("at the test's `time_limit`."),
                Err(Stop::Timeout) if self.is_late() => {
                    return ended(&format!("after {}. {LONGER}", duration(EXTRA_TIME.as_secs_f64())));
                }
                Err(Stop::Timeout) => return ended(&format!("after a sample of each kind of fault. {LONGER}")),
            }
        }
        ended("at `max_failures`.")
    }

    /// Shrinks a failure, and makes it a group or the new example of one. An error is the report of an incomplete test.
    fn add_group(&mut self, failure: Failure) -> Result<(), String> {
        let Symptom { summary, details, .. } = failure.symptom();
        let text = format!("{summary}\n{}", details.join("\n"));
        if let Some(text) = statics::explain(&text) {
            return Err(format!("is incomplete: {text}"));
        }
        if self.has_spread(&failure) {
            return Err(format!("is incomplete: {text}\n{SHARED_STATE}"));
        }

        let shrunk = shrink(&mut self.search, failure);
        if shrunk.failure.symptom().rule == Rule::Undecided {
            let events = events::of(&shrunk.failure, &Numbers::new(&shrunk.failure));
            let text = report::symptom_and_events(&shrunk.failure, &events).join("\n");
            return Err(format!("is incomplete: {}\n{text}", report::headline(&shrunk.failure)));
        }
        let mut group = self.label(&shrunk);
        // The group may show a run on another disk, which the test's own need not find in its samples.
        group.divergence = divergence(&self.search, &shrunk, &group);
        if mem::take(&mut self.is_failure_of_long_walk) && shrunk.is_repeatable {
            group.ends_search = false;
            // Runs with faults may meet the same error.
            let cause = cause_of_error(&shrunk.failure);
            self.search.filter.reported.extend(cause.map(|cause| (cause, group.rank)));
        }
        if self.keeps_process_id {
            group.lines.push(SAME_PROCESS_ID.to_owned());
            group.page.notes.push(SAME_PROCESS_ID.to_owned());
            group.ends_search = true;
        }

        // The filter cannot tell whether ext4 allows a loss. The group may show a milder failure than the shrunk one.
        let mut severity = group.rank.severity;
        if severity == Severity::PowerLossOnExt4 {
            severity = Severity::PowerLoss;
        }
        let reported = &mut self.search.filter.reported;
        reported.extend(group.causes.first().map(|name| (name.clone(), Rank { severity, ..group.rank })));
        reported.extend(causes(&shrunk.failure).into_iter().next().map(|name| (name, Rank::of(&shrunk.failure))));

        if !self.groups.iter().any(|other| other.covers(&group)) {
            self.groups.retain(|other| !group.covers(other));
            self.groups.push(group);
        }
        Ok(())
    }

    /// Returns the group of a failure, with the mildest fault that shows it in the same actions.
    fn label(&self, shrunk: &Shrunk) -> Group {
        let severity = Severity::of(&shrunk.failure);
        let options = self.search.options;
        if severity == Severity::PowerLoss && options.durability == Durability::Ext4 && options.atomic_sectors {
            return Group::new(&self.search, shrunk, Severity::PowerLossOnExt4);
        }

        let milder = if shrunk.is_repeatable { find_milder(&self.search, &shrunk.failure) } else { None };
        match milder {
            Some(Milder { severity: milder, mut search, failure })
                if severity == Severity::TornSector || failure.is_lossless() =>
            {
                let shrunk = shrink(&mut search, failure);
                Group::new(&search, &shrunk, milder.min(Severity::of(&shrunk.failure)))
            }
            Some(milder) => Group::new(&self.search, shrunk, milder.severity),
            None => Group::new(&self.search, shrunk, severity),
        }
    }

    /// Returns whether a run that has passed now has the same error or panic each time, which its files cannot explain.
    fn has_spread(&mut self, failure: &Failure) -> bool {
        let Some(passed) = &self.passed else { return false };
        let symptom = failure.symptom();
        self.search.deadline = None;
        let fails_too = |_| match self.search.record(passed) {
            Err(Stop::Failed(other)) => other.symptom().details == symptom.details,
            _ => false,
        };
        matches!(symptom.rule, Rule::NoError | Rule::NoPanic) && (0..REPETITIONS).all(fails_too)
    }
}

impl Group {
    fn new(search: &Search<'_>, shrunk: &Shrunk, severity: Severity) -> Self {
        let failure = &shrunk.failure;
        let symptom = failure.symptom();
        let headline = report::headline(failure);
        let causes = search.all_causes(failure);

        let numbers = Numbers::new(failure);
        let events = events::of(failure, &numbers);
        let advice = advice::advise(search, shrunk, &numbers);

        let mut notes: Vec<_> = shrunk.remarks.iter().map(|&remark| remark.to_owned()).collect();
        if severity != Severity::NoFault {
            notes.push(format!("The mildest fault that shows it is {severity}."));
        }
        let mut lines = [&report::symptom_and_events(failure, &events)[..], &advice, &notes].concat();
        let mut page = Page { notes, ..page::describe(search.link.link(), failure, &events, &advice) };

        if let Some(cause) = causes.first() {
            let setting = format!(".known_failure({cause:?})");
            lines.push(format!("To accept it, add `{setting}`."));
            // A note would take the backticks in the cause for markup.
            page.sections.push(Section { title: "To accept this failure".to_owned(), text: setting });
        }

        Self {
            ends_search: causes.is_empty() || !shrunk.is_repeatable,
            causes,
            rank: Rank { severity, ..Rank::of(failure) },
            has_wrong_data: symptom.rule == Rule::Agreement,
            headline,
            lines,
            page,
            divergence: None,
            rerun: if shrunk.is_repeatable { Some(Rerun::new(&search.hosts, failure)) } else { None },
        }
    }

    /// Returns a key that is lowest for wrong or lost data under a mild fault, and then rises with the fault.
    fn urgency(&self) -> (bool, Severity, bool) {
        let is_urgent = self.has_wrong_data && self.rank.severity <= Severity::PowerLoss;
        (!is_urgent, self.rank.severity, !self.has_wrong_data)
    }

    /// Returns whether the failure of another group belongs to this one, and is no milder.
    fn covers(&self, other: &Self) -> bool {
        self.causes.first().is_some_and(|name| other.causes.contains(name)) && self.rank <= other.rank
    }
}

impl Filter {
    pub(super) fn has_group(&self, cause: &str) -> bool {
        self.reported.iter().any(|(name, _)| name == cause) || self.is_pinned(cause)
    }

    fn is_pinned(&self, cause: &str) -> bool {
        self.pinned.iter().any(|pinned| pinned == cause)
    }

    /// Returns whether a group has one of these causes, and a failure that is no harsher than this one.
    pub(super) fn has_reported(&self, failure: &Failure, causes: &[String]) -> bool {
        let rank = Rank::of(failure);
        self.reported.iter().any(|(name, reported)| causes.contains(name) && *reported <= rank)
    }

    /// Returns whether a failure with these causes is skipped.
    pub(super) fn skips(&self, failure: &Failure, causes: &[String]) -> bool {
        if causes.is_empty() {
            return false;
        }
        if !self.pinned.is_empty() && !causes.iter().any(|cause| self.is_pinned(cause)) {
            return true;
        }
        let is_unwanted = |wanted| !causes.contains(wanted) || Severity::of(failure) > Severity::PowerLoss;
        self.wanted.as_ref().is_some_and(is_unwanted) || self.has_reported(failure, causes)
    }
}

impl Rank {
    fn of(failure: &Failure) -> Self {
        Self { severity: Severity::of(failure), crashes: failure.crashes.len() }
    }
}

/// Returns the contents of a pin. It has only the actions, so it survives a change of the code's calls.
fn divergence(search: &Search<'_>, shrunk: &Shrunk, group: &Group) -> Option<Divergence> {
    let failure = &shrunk.failure;
    let path = failure.path();
    let run = match search.record_path(&path) {
        Ok(run) => run,
        Err(Stop::Failed(without_faults)) => without_faults.last,
        Err(Stop::Timeout | Stop::Incomplete(_)) => return None,
    };
    let mut divergence = search.link.divergence(&path, &run.ended, failure.symptom(), report::headline(failure));

    // Two groups may have the same actions. Each needs a file of its own, which repeats that group.
    let own_causes = search.all_causes(failure);
    let mut causes: Vec<_> = own_causes.first().into_iter().chain(group.causes.first()).cloned().collect();
    causes.dedup();
    pins::add_run(&mut divergence, shrunk, causes);
    Some(divergence)
}

/// The budget of the search after the first failure, unless the test has a `time_limit`.
const EXTRA_TARGETS: usize = 2_000;
const EXTRA_TIME: Duration = Duration::from_secs(60);
const LONGER: &str = "Set a `time_limit` to search for that long.";
const SAME_PROCESS_ID: &str = "The process ID stayed the same, since with a new one the code fails on intact files. \
    If it has a lock file with that ID, keep the ID out of the test's paths.";
/// Number of times that a run must fail, since nondeterministic code may do so by chance.
const REPETITIONS: usize = 4;
const SHARED_STATE: &str = "A run without faults has passed before, and now fails in the same way. So an earlier run \
    has left something in a `static` or a captured variable, such as a lock that a panic has poisoned.\n\
    A real restart would clear that. Reset it in `create` and `reopen`, as with `clear_poison`, and set `threads(1)`.";
