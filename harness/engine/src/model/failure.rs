//! The message of a test whose verdict is not *ok*.

use super::model_failure;
use crate::report::explanation::explanation;
use crate::report::page::Written;
use crate::report::steps::{self, plain, plain_lines};
use crate::report::verdict;
use proofmark_check::counterexample_file::{Saved, counterexample_of};
use proofmark_check::source_location::Place;
use proofmark_check::text::count;
use proofmark_check::verdict::{Judgement, PropertyVerdict, Verdict};
use proofmark_check::{AnyModel, Step};
use std::fmt::Write as _;

/// Fails the test unless the verdict is *ok*. `next` says what to do about a violation.
///
/// # Panics
/// Unless the verdict is *ok*.
#[track_caller]
pub fn require_ok(title: &str, judgement: &Judgement, next: &str) {
    require_ok_of(None, title, judgement, next);
}

/// Fails the test unless the verdict is *ok*. With the model, the page of a violation can show its processes and
/// messages.
#[track_caller]
pub(crate) fn require_ok_of(model: Option<&AnyModel>, title: &str, judgement: &Judgement, next: &str) {
    match judgement.verdict {
        Verdict::Ok => {}
        Verdict::Violated => {
            let report = violation(title, judgement, model) + next;
            panic!("{}", report.trim_end_matches('\n'))
        }
        Verdict::Incomplete => panic!("{}", incomplete(title, judgement)),
        Verdict::Vacuous => panic!("{}", vacuous(title, judgement)),
    }
}

/// Returns the indented lines of a behaviour. A long one has only its first and its last steps.
pub fn behaviour(steps: &[Step], back_to: Option<usize>) -> String {
    steps::abridged(steps, back_to, MAX_LINES_OF_STEP)
}

/// Returns the report of a counterexample, without the lines about its files.
pub(super) fn counterexample(title: &str, saved: &Saved, stated: Option<&Place>) -> String {
    let mut text = format!("{title} violates `{}` ({}):\n", plain(&saved.property), plain(&saved.kind));
    if let Some(reason) = &saved.explanation {
        let _ = writeln!(text, "{}", plain_lines(&explanation(reason)));
    }
    text += &behaviour(&saved.steps, saved.back_to);
    if let Some(place) = stated {
        let _ = writeln!(text, "stated in: {place}");
    }
    text
}

/// Saves the counterexamples of the first violated properties. Returns the first one, the names of all others, the
/// lines about the files, and advice on the page.
fn violation(title: &str, judgement: &Judgement, model: Option<&AnyModel>) -> String {
    let mut text = String::new();
    let mut closing = String::new();
    let mut has_page = false;
    let mut counterexamples = 0;
    for property in judgement.properties.iter().filter(|property| property.verdict == PropertyVerdict::Violated) {
        counterexamples += usize::from(property.counterexample.is_some());
        let kept = if counterexamples <= MAX_SAVED { counterexample_of(judgement, property) } else { None };
        let stated = property.stated.as_ref();
        let name = plain(&property.name);
        let lines = match &kept {
            _ if !text.is_empty() => format!("also violated: `{name}` ({})\n", property.kind),
            Some((_, saved)) => counterexample(title, saved, stated),
            None => format!("{title} violates `{name}` ({}):\n", property.kind),
        };
        text += &lines;

        if let Some((id, saved)) = &kept {
            let files = model_failure::page(title, saved, stated, model).save(id, saved);
            has_page |= files.written == Written::FileAndPage;
            let _ = writeln!(closing, "{}", files.lines);
        }
    }

    if counterexamples > MAX_SAVED {
        let _ = writeln!(
            closing,
            "Only the first {MAX_SAVED} of {} counterexamples are saved. To see another, call \
             `assert_no_discovery` of `checker!` with its property.",
            count(counterexamples as u64)
        );
    }
    if has_page {
        closing += "Open the page to step through the counterexample.\n";
    }
    text + &closing
}

pub(super) fn incomplete(title: &str, judgement: &Judgement) -> String {
    let mut text = format!("{title} is incomplete: {}\n", verdict::incomplete(judgement));
    if judgement.undecided.is_empty() {
        let _ = writeln!(text, "distinct states so far: {}", count(judgement.distinct));
        return text + "Choose smaller constants, limit the model by `within_boundary`, or raise the limit.";
    }

    for undecided in &judgement.undecided {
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

/// Number of violated properties of one check that get a saved file and a page.
const MAX_SAVED: usize = 5;

/// Number of lines that a behaviour shows of a state or of its changes. The page has the whole states.
const MAX_LINES_OF_STEP: usize = 100;
