//! Names the cause of a failure, by which failures are grouped and accepted.
//!
//! An error or a panic has one cause, its message. Wrong data looks alike whatever has led to it, so each circumstance
//! of such a failure is a possible cause. Shrinking removes those that do not matter, and the first that remains names
//! the group. A failure belongs to each group whose name is among its causes.
//!
//! Nearly every failure has an action and a crash. So those are causes only if it [needs no other fault](super::lossless).
//! A restart is a cause only if the failure needs no interrupted action either.
//!
//! Users write these texts into `known_failure`, so they must never be reworded.

use super::failure::{Crash, Failure};
use super::host::Recording;
use super::recorder::{Place, only_reads};
use super::report::stage_name;
use crate::kernel::fs::call::{Call, CallKind};
use crate::kernel::fs::disk::Loss;
use proofmark_engine::internal::link::{Rule, Stage};

/// Returns the possible causes of a failure, the likeliest first. It has none if the search cannot go on after it.
pub(super) fn causes(failure: &Failure) -> Vec<String> {
    causes_with(failure, &torn_sectors(failure))
}

/// Returns those of the [`causes`] that a disk with atomic sectors can have too.
pub(super) fn causes_without_tears(failure: &Failure) -> Vec<String> {
    causes_with(failure, &[])
}

/// Returns the causes that wrong data may have if its crashes lose nothing, and it has no other fault.
pub(super) fn lossless_causes(failure: &Failure) -> Vec<String> {
    let crashes = || failure.crashes.iter().rev();
    after_each(failure, crashes().filter_map(interruption).chain(crashes().flat_map(restarts)).collect())
}

/// Returns the cause of an error, a panic or an abort.
pub(super) fn cause_of_error(failure: &Failure) -> Option<String> {
    let symptom = failure.symptom();
    let in_stage = || format!("{} in {}", symptom.summary, kind_of_stage(&failure.last, failure.failed_stage()));
    match symptom.rule {
        Rule::NoError | Rule::NoPanic => {
            let lines: Vec<_> = symptom.details.iter().take(MAX_LINES).map(String::as_str).collect();
            let message: String = generalise(&lines.join(" ")).chars().take(MAX_CHARACTERS).collect();
            Some(if message.is_empty() { in_stage() } else { message })
        }
        Rule::NoAbort => Some(in_stage()),
        _ => None,
    }
}

fn causes_with(failure: &Failure, tears: &[String]) -> Vec<String> {
    let symptom = failure.symptom();
    // Each hang takes long, and leaves a thread behind.
    if !failure.has_fault() || matches!(symptom.rule, Rule::NoHang | Rule::Undecided) {
        return Vec::new();
    }
    if let Some(cause) = cause_of_error(failure) {
        return vec![cause];
    }

    let mut circumstances = other_faults(failure);
    circumstances.extend(failure.crashes.iter().skip(1).filter(|it| it.point().stage == 0).filter_map(interruption));
    circumstances.extend_from_slice(tears);
    for crash in failure.crashes.iter().rev() {
        circumstances.extend(crash.losses().iter().map(|loss| kind_of_loss(crash, loss)));
    }

    let crashes = || failure.crashes.iter().rev();
    if failure.has_only_restarts() {
        circumstances.extend(crashes().flat_map(restarts));
    } else if failure.is_lossless() {
        circumstances.extend(crashes().filter_map(interruption));
    }
    after_each(failure, circumstances)
}

/// Returns a cause for each distinct circumstance.
fn after_each(failure: &Failure, circumstances: Vec<String>) -> Vec<String> {
    let mut causes = Vec::new();
    for circumstance in circumstances {
        let cause = format!("{} after {circumstance}", failure.symptom().summary);
        if !causes.contains(&cause) {
            causes.push(cause);
        }
    }
    causes
}

/// Returns a phrase for each fault that is not a crash.
fn other_faults(failure: &Failure) -> Vec<String> {
    let mut phrases = Vec::new();
    for (index, recording) in failure.recordings().enumerate() {
        let made = failure.crashes.get(index).map_or(usize::MAX, |crash| crash.point().calls);
        let failed = recording.log.calls.iter().take(made).filter(|logged| logged.fault.is_some());
        phrases.extend(failed.map(|logged| failure_of_call(&logged.call)));
    }
    if let Some(chance) = failure.overtaking() {
        phrases.push(format!("a switch of threads at {}", generalise(&chance.path.to_string_lossy())));
    }
    if failure.has_clock_jump() {
        phrases.push("a jump of the clock".to_owned());
    }
    if failure.has_pause() {
        phrases.push("a pause of the caller".to_owned());
    }
    phrases
}

/// Returns a phrase such as `a failed sync of #.log`. Code mostly handles the errors of similar calls in one place.
fn failure_of_call(call: &Call) -> String {
    let kind = match call.kind {
        _ if only_reads(call) => "read",
        CallKind::Sync(_) => "sync",
        _ => "change",
    };
    format!("a failed {kind} of {}", generalise(&call.path.to_string_lossy()))
}

fn torn_sectors(failure: &Failure) -> Vec<String> {
    let torn = failure.crashes.iter().rev().filter(|crash| crash.tears_sector());
    let partial = torn.flat_map(Crash::losses).filter(|loss| !loss.is_whole);
    partial.map(|loss| format!("a torn sector of {}", generalise(&loss.path.to_string_lossy()))).collect()
}

fn kind_of_loss(crash: &Crash, loss: &Loss) -> String {
    if loss.is_name {
        return format!("the loss of {}", generalise(&loss.phrase));
    }

    // A missing sync is another bug than a recovery that trusts an unfinished write.
    let point = crash.point();
    let stage = crash.call_of(loss).map(|call| crash.recording.log.calls[call].stage);
    let is_unfinished = stage == Some(point.stage) && matches!(point.place, Place::BeforeChange | Place::BeforeSync);
    let age = if is_unfinished { "an unfinished" } else { "a finished" };
    let file = generalise(&loss.path.to_string_lossy());
    match loss.resize {
        Some(resize) => format!("the loss of {age} {resize} of {file}"),
        None => format!("the loss of {age} write to {file}"),
    }
}

fn interruption(crash: &Crash) -> Option<String> {
    let point = crash.point();
    if point.place == Place::Idle {
        return None;
    }
    Some(format!("a crash in {}", kind_of_stage(&crash.recording, point.stage)))
}

/// Returns a phrase for each action that has begun before a crash, the latest first, or else one for the opening.
fn restarts(crash: &Crash) -> Vec<String> {
    let stages = &crash.recording.log.stages[..=crash.point().stage];
    let mut actions: Vec<_> = (0..stages.len()).rev().filter(|&it| matches!(stages[it], Stage::Perform(_))).collect();
    if actions.is_empty() {
        actions.push(0);
    }
    let phrase = |stage| format!("{} and a restart", kind_of_stage(&crash.recording, stage));
    actions.into_iter().map(phrase).collect()
}

/// Returns the name of a stage, without the arguments of its action.
fn kind_of_stage(recording: &Recording, stage: usize) -> String {
    let name = stage_name(recording, stage);
    match recording.log.stages.get(stage) {
        Some(Stage::Perform(_)) => {}
        Some(Stage::Agree) => return format!("the work that follows {}", kind_of_stage(recording, stage - 1)),
        _ => return name,
    }
    match name.split(|it: char| !it.is_alphanumeric() && it != '_').next() {
        Some(variant) if variant.starts_with(char::is_alphabetic) => format!("`{variant}`"),
        _ => "an action".to_owned(),
    }
}

/// Removes what differs between runs and machines. A path loses its directories, and numbers become `#`.
pub(super) fn generalise(text: &str) -> String {
    let words: Vec<_> = text.split_whitespace().map(without_directories).collect();
    let mut general = String::new();
    for piece in words.join(" ").split_inclusive(|it: char| !it.is_ascii_alphanumeric()) {
        let word = piece.trim_end_matches(|it: char| !it.is_ascii_alphanumeric());
        let has_digit = word.contains(|it: char| it.is_ascii_digit());
        let is_hexadecimal = !word.is_empty() && word.chars().all(|it| it.is_ascii_hexdigit());
        // A checksum may happen to have only letters.
        let is_compared = !piece.ends_with(' ') && BEFORE_VALUES.iter().any(|phrase| general.ends_with(phrase));
        let is_number =
            word.starts_with(|it: char| it.is_ascii_digit()) || is_hexadecimal && (has_digit || is_compared);

        if is_number {
            general.push('#');
        } else if general.ends_with('.') && word.starts_with("tmp") && word.len() > "tmp".len() {
            // The crate tempfile adds random letters.
            general.push_str("tmp#");
        } else {
            general.extend(word.chars().map(|it| if it.is_ascii_digit() { '#' } else { it }));
        }
        general.push_str(&piece[word.len()..]);
    }

    for repetition in ["##", "#, #", "#-#", "#:#"] {
        while general.contains(repetition) {
            general = general.replace(repetition, "#");
        }
    }
    general
}

fn without_directories(word: &str) -> String {
    let path = word.trim_start_matches(['(', '[', '"', '\'', '`']);
    match path.rsplit_once('/') {
        Some((_, name)) if !name.is_empty() && (path.starts_with('/') || path.contains('.')) => {
            format!("{}{name}", &word[..word.len() - path.len()])
        }
        _ => word.to_owned(),
    }
}

/// The part of a message that counts. The first line of a thread's panic has only its place.
const MAX_LINES: usize = 2;
const MAX_CHARACTERS: usize = 160;
const BEFORE_VALUES: [&str; 4] = ["expected ", "got ", "found ", "actual "];

#[cfg(test)]
mod tests {
    use super::generalise;

    #[test]
    fn numbers_directories_and_random_names_are_removed() {
        assert_eq!(generalise("bad page 0x1f (/home/me/src/page.rs:231:9)"), "bad page # (page.rs:#)");
        assert_eq!(generalise("I/O error in \"db/segment12.log\": [1, 22, 3]"), "I/O error in \"segment#.log\": [#]");
        assert_eq!(generalise("the rename of /db/.tmpXqzWab to /db/e3b0c442"), "the rename of .tmp# to #");
        assert_eq!(generalise("expected a page, got af"), "expected a page, got #");
        assert_eq!(generalise("größer als /"), "größer als /");
    }
}
