//! A saved counterexample of a model: its replay as a pin, and its page.

mod route;

use super::failure;
use super::search::name_in_files;
use crate::report::environment::Pin;
use crate::report::explanation::explanation;
use crate::report::page::{Page, Place, Section, Step};
use proofmark_check::AnyModel;
use proofmark_check::behaviour::{self, Replay};
use proofmark_check::counterexample_file::Saved;
use proofmark_check::internal::DEADLOCK;
use proofmark_check::text::{count, plural};
use proofmark_vocabulary::Describe;
use route::{Route, follow};

/// Returns whether a file has a counterexample to a property of the model with this name.
pub(crate) fn belongs_to(saved: &Saved, name: &str, model: &AnyModel) -> bool {
    let has_property = if saved.kind == DEADLOCK {
        model.forbids_deadlock()
    } else {
        model.claims().iter().any(|claim| claim.name == saved.property && claim.formula.kind() == saved.kind)
    };
    saved.model == name_in_files(name) && has_property
}

/// Replays a pin that [belongs to](belongs_to) a model, whose properties are stated in `file`. Returns whether the test
/// ends with it.
///
/// # Panics
/// If its actions still violate the property.
#[track_caller]
pub(crate) fn replay(pin: &Pin, name: &str, model: &AnyModel, file: &str) -> bool {
    let Saved { property, kind, .. } = &pin.saved;
    let routes = match follow(model, &pin.saved) {
        Ok(routes) => routes,
        Err(reason) => {
            pin.does_not_fit(&reason);
            return false;
        }
    };

    let mut doubt = None;
    for route in &routes {
        let replay = behaviour::judge(model, (property, kind), &route.judged_path(model, &pin.saved), MAX_SEARCHED);
        match replay {
            Replay::Reproduced(explanation) => {
                // The model may have changed, so the report has today's states.
                let saved = Saved { steps: route.describe(model), explanation, ..pin.saved.clone() };
                let stated = Some(Place::of(file, property, kind)).filter(|place| place.line.is_some());
                let lines = page(name, &saved, stated.as_ref(), Some(model)).save_for_pin(&pin.file).lines;
                panic!("{}{lines}", failure::counterexample(name, &saved, stated.as_ref()));
            }
            Replay::Undecided(reason) => doubt = Some(reason),
            Replay::Harmless(_) | Replay::Changed { .. } => {}
        }
    }
    if let Some(reason) = doubt {
        pin.does_not_fit(&reason);
        return false;
    }
    pin.passes()
}

/// Describes a counterexample. With its model, the page has lanes and the parts of the property.
pub(super) fn page(title: &str, saved: &Saved, stated: Option<&Place>, model: Option<&AnyModel>) -> Page {
    let reasons = [meaning(saved).map(str::to_owned), saved.explanation.as_deref().map(explanation)];
    let mut page = Page {
        tool: "check!",
        title: title.to_owned(),
        rule: format!("{title} violates `{}`", saved.property),
        explanation: reasons.into_iter().flatten().collect::<Vec<_>>().join("\n"),
        stated: stated.cloned(),
        ..Page::default()
    };
    add_steps(&mut page, saved);
    let Some(model) = model else { return page };
    let Some(route) = follow(model, saved).ok().and_then(|routes| routes.into_iter().next()) else { return page };

    // The arrows and crashes in the lanes need every step.
    if page.steps.len() == saved.steps.len() {
        add_lanes(&mut page, model, &route);
    }

    let clauses = model.clauses(&saved.property, route.last());
    if !clauses.is_empty() {
        let lines: Vec<_> = clauses.iter().map(|clause| format!("{:<5}  {}", clause.holds, clause.name)).collect();
        page.sections.push(Section { title: "Parts of the property, at the end".to_owned(), text: lines.join("\n") });
    }
    page
}

/// Adds the steps and the loop. In a long behaviour, one row stands for all steps but the first and the last ones.
fn add_steps(page: &mut Page, saved: &Saved) {
    let steps = &saved.steps;
    if steps.iter().any(proofmark_check::Step::is_state_omitted) {
        page.notes
            .push("Some states are omitted because of their size. `discovery` of `checker!` returns all.".to_owned());
    }
    if steps.len() <= MAX_PAGE_STEPS {
        page.steps = steps.iter().map(Step::from).collect();
        page.back_to = saved.back_to;
        return;
    }

    let gap = END_STEPS..steps.len() - END_STEPS;
    page.steps = steps[..gap.start].iter().map(Step::from).collect();
    page.steps.push(Step {
        action: format!("… {}", plural(gap.len(), "more step", "more steps")),
        ..Step::from(&steps[gap.end - 1])
    });
    for (number, step) in steps.iter().enumerate().skip(gap.end) {
        let action = format!("step {}: {}", count(number as u64), step.action.as_deref().unwrap_or_default());
        page.steps.push(Step { action, ..Step::from(step) });
    }
    page.notes.push("The page has only the first and the last steps. The saved file has all.".to_owned());

    if let Some(start) = saved.back_to {
        page.back_to = Some(if start + 1 >= gap.end { start + 1 - gap.len() } else { start.min(gap.start - 1) });
        page.notes.push(format!("The loop returns to step {}.", count(start as u64)));
    }
}

/// Adds the model's processes, and the messages and faults of each step.
fn add_lanes(page: &mut Page, model: &AnyModel, route: &Route) {
    page.lanes = model.processes();
    let mut before = None;
    for (step, (action, state)) in page.steps.iter_mut().zip(route.steps(model)) {
        match before.as_ref().zip(action) {
            Some((before, action)) => step.scene = model.scene(before, action, &state),
            None => step.scene.sent = model.initial_messages(&state),
        }
        before = Some(state);
    }
}

/// Returns a sentence that says how a behaviour violates a property, unless only its explanation can.
fn meaning(saved: &Saved) -> Option<&'static str> {
    let has_loop = saved.back_to.is_some_and(|start| start + 1 < saved.steps.len());
    Some(match saved.kind.as_str() {
        "always" => "The property must hold in every state, and is false in the last one.",
        "step" => "The property must hold for every step, and is false for the last one.",
        "always-can" => "The property's goal must stay reachable, but no path from the last state leads to it.",
        "eventually-always" => {
            "The property must eventually hold for ever, but the loop has a state in which it is false."
        }
        "eventually" | "leads-to" if has_loop => {
            "The goal must be reached, but the loop can repeat for ever without it."
        }
        "eventually" | "leads-to" => {
            "The goal must be reached, but the behaviour can end in its last state without it."
        }
        DEADLOCK => "No action is enabled in the last state.",
        _ => return None,
    })
}

/// Number of steps up to which a page has all, and the number that it otherwise has at each end.
const MAX_PAGE_STEPS: usize = 10_000;
const END_STEPS: usize = 1_000;

/// Maximum number of states that are searched to judge an `always-can` property in the last state.
pub(super) const MAX_SEARCHED: usize = 1_000_000;
