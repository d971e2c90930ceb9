//! The message of a test whose verdict is not *ok*.

use super::explanation::explanation;
use super::steps::{self, plain, plain_lines};
use super::{reservation, store, verdict};
use proofmark_check::counterexample_file::counterexamples;
use proofmark_check::steps_text::{Format, UNSTYLED};
use proofmark_check::text::count;
use proofmark_check::verdict::{Judgement, PropertyVerdict, Verdict};
use proofmark_check::{Comparison, Step};
use std::fmt::Write as _;

/// Fails the test unless the verdict is *ok*, and warns of a weak one. `next` says what to do about a violation.
///
/// # Panics
/// Unless the verdict is *ok*.
#[track_caller]
pub fn require_ok(title: &str, judgement: &Judgement, comparison: &Comparison, next: &str) {
    match judgement.verdict {
        Verdict::Ok => {
            if let Some(clause) = verdict::weakness(judgement) {
                reservation::print(&plain(&clause));
            }
        }
        Verdict::Violated => panic!("{}{}{next}", violation(title, judgement), save(judgement)),
        Verdict::Incomplete => panic!("{}", incomplete(title, judgement, comparison)),
        Verdict::Vacuous => panic!("{}", vacuous(title, judgement)),
    }
}

/// Returns the indented lines of a behaviour.
pub fn behaviour(steps: &[Step], back_to: Option<usize>) -> String {
    let lines = steps::lines(&Format { escape: plain, ..UNSTYLED }, steps, back_to);
    lines.iter().flat_map(|line| ["  ", line, "\n"]).collect()
}

/// Returns the first violated property with its counterexample, and the names of the others.
fn violation(title: &str, judgement: &Judgement) -> String {
    let mut text = String::new();
    let mut violated = judgement.properties.iter().filter(|property| property.verdict == PropertyVerdict::Violated);
    if let Some(property) = violated.next() {
        let _ = writeln!(text, "{title} violates `{}` ({}):", plain(&property.name), property.kind);
        if let Some(kept) = &property.counterexample {
            if let Some(reason) = &kept.behaviour.explanation {
                let _ = writeln!(text, "{}", plain_lines(&explanation(reason)));
            }
            text += &behaviour(&kept.behaviour.steps, kept.behaviour.back_to);
        }
        if let Some(place) = &property.stated {
            let _ = writeln!(text, "stated in: {place}");
        }
    }

    for property in violated {
        let _ = writeln!(text, "also violated: `{}` ({})", plain(&property.name), property.kind);
    }
    text
}

/// Saves the counterexample of each violated property, and returns a line for each file. An error is only reported,
/// so that it does not hide the violation.
fn save(judgement: &Judgement) -> String {
    let violated = judgement.properties.iter().filter(|property| property.verdict == PropertyVerdict::Violated);
    let names: Vec<_> = violated.map(|property| &property.name).collect();

    let mut text = String::new();
    for (id, saved) in counterexamples(judgement).filter(|(_, saved)| names.contains(&&saved.property)) {
        let _ = match store::save_for_test(&id, &saved) {
            Ok(file) => writeln!(text, "saved as: {}", file.display()),
            Err(error) => writeln!(text, "not saved: {error}"),
        };
    }
    text
}

pub(super) fn incomplete(title: &str, judgement: &Judgement, comparison: &Comparison) -> String {
    let mut text = format!("{title} is incomplete: {}\n", verdict::incomplete(judgement, verdict::unlabelled));
    if comparison.undecided.is_empty() {
        let _ = writeln!(text, "distinct states so far: {}", count(judgement.distinct));
        return text + "Choose smaller constants, limit the model by `within_boundary`, or raise the limit.";
    }

    for undecided in &comparison.undecided {
        let _ = writeln!(text, "`{}` is out of reach after these steps:", plain(&undecided.property));
        text += &behaviour(&undecided.steps, None);
    }
    text + verdict::BOUNDARY_ADVICE
}

pub(super) fn vacuous(title: &str, judgement: &Judgement) -> String {
    let advice = if judgement.properties.is_empty() {
        "State what must hold in `Model::properties`."
    } else if judgement.distinct == 0 {
        "Check `Model::init_states` and `Model::within_boundary`."
    } else {
        "Change the model or its constants so that this can happen, or remove what cannot."
    };
    format!("{title} is vacuous: {}\n{advice}", plain(&judgement.vacuities.join("; ")))
}
