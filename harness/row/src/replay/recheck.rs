//! Decides what a stored counterexample says about the current model. `replay`, `verify` and the explorer all use this.
//!
//! A step that the model does not take may be disabled by a fix, or its action may have been renamed. A model lists its
//! actions only for a given state, so telling the two apart takes a search.

use super::Replay;
use super::rerun::Rerun;
use crate::Subject;
use proofmark_check::AnyModel;
use proofmark_check::counterexample_file::Saved;
use proofmark_check::distinct::Distinct;
use proofmark_check::internal::debug_tokens::{Kind, SingleQuotes, tokens};
use proofmark_check::text::count;
use proofmark_vocabulary::{Describe, Model};

/// The result of a stored counterexample.
pub struct Recheck {
    /// The result of the stored steps, with exactly their states.
    pub exact: Replay,
    /// The result of the stored actions, whatever states they lead to.
    pub status: Status,
}

/// The verdict on the actions of a stored counterexample.
#[derive(Debug, PartialEq, Eq)]
pub enum Status {
    /// They violate the property. The text explains that, if more is known.
    Fails(Option<String>),
    /// They are disabled or harmless.
    Passes {
        /// A clause that says why the bug may remain.
        reservation: Option<String>,
    },
    /// One of them no longer exists, as the text explains.
    Stale(String),
    /// Judging them would take too long, for this reason.
    Undecided(String),
}

impl Recheck {
    /// Judges a counterexample on a subject with its constants and its mutant.
    pub fn of(subject: &dyn Subject, saved: &Saved) -> Self {
        let mut recheck = Self::with_known_actions(subject, saved);
        if matches!(recheck, Self { exact: Replay::Changed { .. }, status: Status::Passes { .. } })
            && let Some(status) = missing_action(&subject.model(), saved)
        {
            recheck.status = status;
        }
        recheck
    }

    /// Judges a counterexample whose actions are known to exist, if only with a planted bug.
    pub fn with_known_actions(subject: &dyn Subject, saved: &Saved) -> Self {
        let exact = subject.replay(saved);
        let rerun = if matches!(exact, Replay::Reproduced(_)) { exact.clone() } else { subject.rerun(saved) };
        let status = match (&exact, &rerun) {
            (_, Replay::Reproduced(why)) => Status::Fails(why.clone()),
            (Replay::Undecided(why), _) | (Replay::Changed { .. }, Replay::Undecided(why)) => {
                Status::Undecided(why.clone())
            }
            _ => Status::Passes { reservation: None },
        };
        Self { exact, status }
    }
}

/// Searches for the action of the first step that the model does not take, and returns a status unless it is found.
/// Later steps do not count, since they may exist only as results of the bug.
fn missing_action(model: &AnyModel, saved: &Saved) -> Option<Status> {
    let mut run = Rerun::start(model, saved)?;
    let index = (1..saved.steps.len()).find(|&index| !run.take(&saved.steps[index]))?;
    let words = saved.steps[index].action.as_deref()?;
    let wanted = without_data(words);

    let mut states = Distinct::of(run.into_states().chain(model.init_states()));
    let mut is_truncated = false;
    let mut actions = Vec::new();
    let mut visited = 0;
    while let Some(state) = states.all().get(visited).cloned() {
        visited += 1;
        model.actions(&state, &mut actions);
        for action in actions.drain(..) {
            if without_data(&model.action_in_words(&action)) == wanted {
                return None;
            }
            if states.all().len() >= MAX_STATES {
                is_truncated = true;
            } else if let Some(next) = model.next_state(&state, action).filter(|next| model.within_boundary(next)) {
                states.insert(next);
            }
        }
    }

    let action = format!("an action like \"{words}\" (step {index})");
    Some(if is_truncated {
        let searched = count(visited as u64);
        let clause =
            format!("none of the nearest {searched} states has {action}; if it was renamed, the bug may remain");
        Status::Passes { reservation: Some(clause) }
    } else {
        Status::Stale(format!(
            "the file tests nothing: no state of the model has {action}; if it was renamed, rename it in the file too, \
             and otherwise remove the file"
        ))
    })
}

/// Returns the text of an action without the numbers, strings and lists among its arguments. A fix can make some of
/// those unreachable, such as the term in a message.
fn without_data(words: &str) -> String {
    let mut kept = String::new();
    let mut open_lists = 0_usize;
    // An action may be just a string, which is then its name.
    for token in tokens(words.strip_prefix('"').unwrap_or(words), SingleQuotes::Character) {
        match token.text {
            _ if token.kind == Kind::UnclosedQuote => break,
            "[" => open_lists += 1,
            "]" => open_lists = open_lists.saturating_sub(1),
            text if open_lists > 0 || text.starts_with('"') => {}
            text => {
                for letter in text.chars() {
                    // The digit in a name such as `Phase1` is no argument.
                    if !matches!(letter, '0'..='9' | '-') || kept.ends_with(char::is_alphanumeric) {
                        kept.push(letter);
                    }
                }
            }
        }
    }
    kept
}

/// Maximum number of states that are searched for an action.
const MAX_STATES: usize = 50_000;
