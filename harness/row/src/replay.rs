//! Replays a behaviour on its model: a stored counterexample, or a handwritten script.
//!
//! A counterexample is judged again. If the model has changed since it was stored, the replay names the first step that
//! the model no longer allows.

mod play;
pub(crate) mod recheck;
mod rerun;
mod script;
pub(crate) mod story;

pub(crate) use play::play;
pub use play::{ScriptMismatch, ScriptOutcome, ScriptVerdict, Violation};
pub use proofmark_check::behaviour::{Departure, Replay};
pub(crate) use rerun::rerun;
pub use script::{ReplayedScript, Script, is_script, run_script};

use proofmark_check::behaviour::{Path, is_judged_by_end, judge};
use proofmark_check::counterexample_file::Saved;
use proofmark_check::distinct::same;
use proofmark_check::state_text::{alike, differences};
use proofmark_check::{AnyModel, Step};
use proofmark_vocabulary::{Change, Describe, Divergence, Formula};
use std::collections::HashSet;

/// Maximum number of states that a replay searches.
const MAX_SEARCHED: usize = 1_000_000;

/// Maximum number of indistinguishable behaviours that a replay follows.
const MAX_BRANCHES: usize = 256;

/// Maximum length of a behaviour that is judged again after each step, for a property that needs all of its steps.
const MAX_REJUDGED_STEPS: usize = 1_000;

/// The kinds of property that the last step of a behaviour is enough to judge.
const SAFETY_KINDS: [&str; 4] = ["always", "step", "refinement", "deadlock"];

/// A state that matches a stored step. There may be several, since only the displayed value of a state is stored.
struct Branch<D: Describe> {
    /// Index of the preceding branch, and the action that leads here.
    before: usize,
    action: Option<D::Action>,
    state: D::State,
}

/// Replays `saved` on `model`, which must have its constants and mutant. It is reproduced if any matching behaviour
/// violates the property.
pub(crate) fn replay<D: Describe>(model: &D, saved: &Saved) -> Replay {
    let levels = match retrace(model, saved) {
        Ok(levels) => levels,
        Err(ended) => return ended,
    };
    let last = levels.len() - 1;
    let paths = (0..levels[last].len()).map(|branch| path(&levels, branch, saved.back_to));
    let mut best = Replay::Changed { step: last, departure: Departure::NotClosed };
    for path in paths.filter(Path::is_closed) {
        let judged = judge(model, (&saved.property, &saved.kind), &path, MAX_SEARCHED);
        match (&best, &judged) {
            (_, Replay::Reproduced(_)) => return judged,
            (Replay::Changed { .. }, _) | (_, Replay::Undecided(_)) => best = judged,
            _ => {}
        }
    }
    best
}

/// Returns the divergence at the end of a counterexample to a refinement, of which `saved` has only the words. Returns
/// `None` if the property is no refinement, or if the model does not reproduce the counterexample.
pub fn divergence(model: &AnyModel, saved: &Saved) -> Option<Divergence> {
    let property = model.claims().into_iter().find(|property| property.name == saved.property)?;
    let Formula::Refinement(refinement) = property.formula else { return None };
    let levels = retrace(model, saved).ok()?;
    (0..levels.last()?.len()).find_map(|branch| {
        let end = end_of(&levels, branch);
        match (end.states.as_slice(), end.actions.last()) {
            ([before, after], Some(action)) => refinement.step(before, action, after).err(),
            (states, _) => refinement.initial(states.first()?).err(),
        }
    })
}

/// Returns the states that match each stored step.
fn retrace<D: Describe>(model: &D, saved: &Saved) -> Result<Vec<Vec<Branch<D>>>, Replay> {
    let changed = |step: usize| move |departure| Replay::Changed { step, departure };
    let Some((first, rest)) = saved.steps.split_first() else {
        return Err(changed(0)(Departure::NotInitial(Vec::new())));
    };
    // Where the end alone is judged, it does not matter by which way a state was reached.
    let is_of_end = is_judged_by_end(&saved.kind);
    let mut levels = vec![initial(model, saved, first).map_err(changed(0))?];
    for (at, step) in rest.iter().enumerate() {
        let merges = is_of_end && at + 1 < rest.len();
        let is_named = |words: &str| step.action.as_deref() == Some(words);
        let compare = |next: D::State| {
            matching(model, saved, &next, step).ok_or_else(|| differences(&step.state, &model.value(&next)))
        };
        let reached = successors(model, &levels[at], merges, is_named, compare).map_err(|dead_end| match dead_end {
            DeadEnd::Departed(departure) => changed(at + 1)(departure),
            DeadEnd::TooMany => Replay::Undecided(too_many()),
        })?;
        levels.push(reached);
    }
    Ok(levels)
}

impl<D: Describe> Branch<D> {
    /// Returns whether two branches are equivalent. If `merges`, the steps that reached them are ignored.
    fn is_like(&self, other: &Self, merges: bool) -> bool {
        same(&self.state, &other.state) && (merges || (self.before == other.before && self.action == other.action))
    }
}

/// The behaviour that ends in that branch of the last step.
fn path<D: Describe>(levels: &[Vec<Branch<D>>], mut branch: usize, back_to: Option<usize>) -> Path<D> {
    let mut path = Path::<D> { states: Vec::new(), actions: Vec::new(), back_to };
    for level in levels.iter().rev() {
        let Branch { before, action, state } = &level[branch];
        path.states.push(state.clone());
        path.actions.extend(action.clone());
        branch = *before;
    }
    path.states.reverse();
    path.actions.reverse();
    path
}

/// The last step of the behaviour that ends in that branch.
fn end_of<D: Describe>(levels: &[Vec<Branch<D>>], branch: usize) -> Path<D> {
    path(&levels[levels.len().saturating_sub(2)..], branch, None)
}

fn initial<D: Describe>(model: &D, saved: &Saved, step: &Step) -> Result<Vec<Branch<D>>, Departure> {
    let states: Vec<_> = model.init_states().into_iter().filter(|state| model.within_boundary(state)).collect();
    let mut found: Vec<Branch<D>> = Vec::new();
    for state in states.iter().filter_map(|state| matching(model, saved, state, step)).take(MAX_BRANCHES) {
        let branch = Branch { before: 0, action: None, state };
        if !found.iter().any(|known| known.is_like(&branch, true)) {
            found.push(branch);
        }
    }
    if found.is_empty() {
        let first = states.first();
        return Err(Departure::NotInitial(
            first.map_or_else(Vec::new, |state| differences(&step.state, &model.value(state))),
        ));
    }
    Ok(found)
}

/// The reason why a replay cannot continue.
enum DeadEnd {
    /// The model does not allow the step.
    Departed(Departure),
    /// The number of matching states exceeds the limit.
    TooMany,
}

/// Returns the next level of branches: the steps whose action satisfies `is_named`, and whose state `compare` accepts.
fn successors<D: Describe>(
    model: &D,
    level: &[Branch<D>],
    merges: bool,
    is_named: impl Fn(&str) -> bool,
    compare: impl Fn(D::State) -> Result<D::State, Vec<Change>>,
) -> Result<Vec<Branch<D>>, DeadEnd> {
    let (mut reached, mut departed): (Vec<Branch<D>>, _) = (Vec::new(), None);
    for (before, branch) in level.iter().enumerate() {
        match follow(model, (before, &branch.state), &is_named, &compare) {
            Ok(found) => {
                for branch in found {
                    if !reached.iter().any(|known| known.is_like(&branch, merges)) {
                        reached.push(branch);
                    }
                }
            }
            Err(departure) => departed = departed.or(Some(departure)),
        }
        if reached.len() > MAX_BRANCHES {
            return Err(DeadEnd::TooMany);
        }
    }
    match departed.filter(|_| reached.is_empty()) {
        Some(departure) => Err(DeadEnd::Departed(departure)),
        None => Ok(reached),
    }
}

fn too_many() -> String {
    format!("more than {MAX_BRANCHES} behaviours match this one")
}

/// Returns the matching steps from the branch with the index `before` and the state `at`.
fn follow<D: Describe>(
    model: &D,
    (before, at): (usize, &D::State),
    is_named: impl Fn(&str) -> bool,
    compare: impl Fn(D::State) -> Result<D::State, Vec<Change>>,
) -> Result<Vec<Branch<D>>, Departure> {
    let (mut found, mut elsewhere, mut guard) = (Vec::<Branch<D>>::new(), None, None);
    let mut actions = Vec::new();
    model.actions(at, &mut actions);
    for action in actions.into_iter().filter(|action| is_named(&model.action_in_words(action))) {
        match model.next_state(at, action.clone()).filter(|next| model.within_boundary(next)).map(&compare) {
            Some(Ok(state)) => found.push(Branch { before, action: Some(action), state }),
            Some(Err(changes)) => elsewhere = elsewhere.or(Some(changes)),
            None => guard = guard.or(model.refusal(at, &action)),
        }
    }
    match elsewhere {
        _ if !found.is_empty() => Ok(found),
        Some(changes) => Err(Departure::WrongState(changes)),
        None => Err(Departure::NotEnabled { guard, enabled: enabled_in(model, at) }),
    }
}

/// The actions that are enabled in a state, in words.
fn enabled_in<D: Describe>(model: &D, state: &D::State) -> Vec<String> {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    let is_enabled =
        |action: &D::Action| model.next_state(state, action.clone()).is_some_and(|next| model.within_boundary(&next));
    actions.into_iter().filter(is_enabled).map(|action| model.action_in_words(&action)).collect()
}

/// Returns the state if it matches the step, or else its representative if symmetry reduction was used and that
/// matches.
fn matching<D: Describe>(model: &D, saved: &Saved, state: &D::State, step: &Step) -> Option<D::State> {
    if step.is_state_omitted() || alike(&model.value(state), &step.state) {
        return Some(state.clone());
    }
    let representative = model.canonical(state).filter(|_| saved.symmetry)?;
    alike(&model.value(&representative), &step.state).then_some(representative)
}

/// Describes what the model does instead of a step.
pub fn departed(saved: &Saved, step: usize, departure: &Departure) -> Vec<String> {
    let action = saved.steps[step].action.as_deref().unwrap_or("initially");
    match departure {
        Departure::NotInitial(changes) if changes.is_empty() => vec!["the model has no initial state".to_owned()],
        Departure::NotInitial(changes) => {
            let differs = changes.iter().map(|change| differs(change, ["in the file", "in the model"]));
            std::iter::once("no initial state matches; differences from the first one:".to_owned())
                .chain(differs)
                .collect()
        }
        Departure::NotEnabled { guard, enabled } => {
            let guard = guard.map_or_else(String::new, |guard| format!(": {guard} is false"));
            std::iter::once(format!("\"{action}\" is not enabled{guard}")).chain(enabled_there(enabled)).collect()
        }
        Departure::WrongState(changes) => {
            let differs = changes.iter().map(|change| differs(change, ["in the file", "in the model"]));
            std::iter::once(format!("\"{action}\" leads to another state:")).chain(differs).collect()
        }
        Departure::NotClosed => {
            let start = saved.back_to.unwrap_or(step);
            vec![format!("the behaviour does not return to step {start}")]
        }
    }
}

/// Lists the actions that are enabled somewhere, in words.
fn enabled_there(enabled: &[String]) -> Vec<String> {
    if enabled.is_empty() {
        return vec!["no action is enabled".to_owned()];
    }
    let (first, mut listed) = (std::iter::once("enabled actions:".to_owned()), HashSet::new());
    let once = enabled.iter().filter(|action| listed.insert(*action));
    first.chain(once.map(|action| format!("  {action}"))).collect()
}

/// Describes a difference between two states, with where each of them is.
fn differs(change: &Change, [first, second]: [&str; 2]) -> String {
    let shown = |value: &Option<_>| value.as_ref().map_or_else(|| "absent".to_owned(), ToString::to_string);
    let Change { path, before, after } = change;
    let place = if path.is_empty() { "the state" } else { path };
    format!("  {place}: {} {first}, {} {second}", shown(before), shown(after))
}
