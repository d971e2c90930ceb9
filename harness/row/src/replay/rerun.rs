//! Repeats the actions of a counterexample on a model whose states may have changed since it was stored.

use super::{Branch, MAX_BRANCHES, MAX_REJUDGED_STEPS, MAX_SEARCHED, Replay, SAFETY_KINDS, end_of, path, too_many};
use proofmark_check::Step;
use proofmark_check::behaviour::{Path, judge_among};
use proofmark_check::counterexample_file::Saved;
use proofmark_check::state_text::{differences, structured};
use proofmark_vocabulary::{Describe, Value};

/// The behaviours that have the stored actions so far.
pub(super) struct Rerun<'a, D: Describe> {
    model: &'a D,
    /// The initial states, and the states after each step that was taken. No level is empty.
    levels: Vec<Vec<Branch<D>>>,
    /// Whether a level had more branches than are followed.
    is_truncated: bool,
}

/// Repeats the enabled actions of `saved`, whatever states they lead to, and judges the resulting behaviours. This
/// serves as a regression test for changed code.
pub(crate) fn rerun<D: Describe>(model: &D, saved: &Saved) -> Replay {
    let Some(mut run) = Rerun::start(model, saved) else {
        return Replay::Harmless("the model has no initial state".into());
    };
    let claims = model.claims();
    let judge = |path: Path<D>| judge_among(&claims, model, (&saved.property, &saved.kind), &path, MAX_SEARCHED);
    let is_reproduced = |judged: &Replay| matches!(judged, Replay::Reproduced(_));
    let is_safety = SAFETY_KINDS.contains(&saved.kind.as_str());

    let mut loop_starts = Vec::new();
    for (index, step) in saved.steps.iter().enumerate() {
        // The property may fail before the end.
        if index > 0
            && run.take(step)
            && (is_safety || run.steps() <= MAX_REJUDGED_STEPS)
            && let Some(found) = run.paths(is_safety).map(judge).find(is_reproduced)
        {
            return found;
        }
        if saved.back_to == Some(index) {
            loop_starts.push(run.steps());
        }
    }
    let mut results: Vec<_> = run.paths(is_safety).map(judge).collect();

    // With a new variable, such as a flag that the first round sets, a loop may close only in a later round.
    let round = saved.back_to.and_then(|start| saved.steps.get(start + 1..)).unwrap_or_default();
    while !round.is_empty() && loop_starts.len() <= MAX_ROUNDS {
        for &start in &loop_starts {
            let lassos = run.paths(false).map(|path| Path { back_to: Some(start), ..path });
            if let Some(found) = lassos.filter(Path::is_closed).map(judge).find(is_reproduced) {
                return found;
            }
        }
        loop_starts.push(run.steps());
        for step in round {
            run.take(step);
        }
    }

    if run.is_truncated {
        results.push(Replay::Undecided(too_many()));
    }
    let undecided = results.iter().position(|judged| matches!(judged, Replay::Undecided(_)));
    let worst = results.iter().position(is_reproduced).or(undecided);
    results.swap_remove(worst.unwrap_or(0))
}

impl<'a, D: Describe> Rerun<'a, D> {
    /// Returns `None` if the model or the file has no initial state.
    pub(super) fn start(model: &'a D, saved: &Saved) -> Option<Self> {
        let initial = model.init_states().into_iter().map(|state| Branch { before: 0, action: None, state });
        let mut run = Self { model, levels: Vec::new(), is_truncated: false };
        run.add_level(initial.collect(), saved.steps.first()?).then_some(run)
    }

    /// Takes the action of a step if it is enabled, and returns whether it was.
    pub(super) fn take(&mut self, step: &Step) -> bool {
        let mut reached = Vec::new();
        let mut actions = Vec::new();
        for (before, branch) in self.levels[self.steps()].iter().enumerate() {
            self.model.actions(&branch.state, &mut actions);
            for action in actions.drain(..) {
                if step.action == Some(self.model.action_in_words(&action))
                    && let Some(state) = self.model.next_state(&branch.state, action.clone())
                {
                    reached.push(Branch { before, action: Some(action), state });
                }
            }
        }
        self.add_level(reached, step)
    }

    /// Returns all states so far, the latest first.
    pub(super) fn into_states(self) -> impl Iterator<Item = D::State> {
        self.levels.into_iter().rev().flatten().map(|branch| branch.state)
    }

    /// Keeps the branches whose states differ least from the stored one. Returns whether there are any.
    fn add_level(&mut self, mut reached: Vec<Branch<D>>, stored: &Step) -> bool {
        if reached.is_empty() {
            return false;
        }
        if reached.len() > 1 {
            let stored = fields(stored.state.clone());
            let distance = |branch: &Branch<D>| differences(&stored, &fields(self.model.value(&branch.state))).len();
            let least = reached.iter().map(distance).min();
            reached.retain(|branch| Some(distance(branch)) == least);
        }

        let mut level: Vec<Branch<D>> = Vec::new();
        for branch in reached {
            if level.iter().any(|known| known.is_like(&branch, true)) {
                continue;
            }
            if level.len() == MAX_BRANCHES {
                self.is_truncated = true;
                break;
            }
            level.push(branch);
        }
        self.levels.push(level);
        true
    }

    /// Returns the number of steps that were taken.
    fn steps(&self) -> usize {
        self.levels.len() - 1
    }

    fn paths(&self, only_last_step: bool) -> impl Iterator<Item = Path<D>> {
        let levels = &self.levels;
        let branches = 0..levels[self.steps()].len();
        branches.map(move |branch| if only_last_step { end_of(levels, branch) } else { path(levels, branch, None) })
    }
}

/// Returns a state with its fields apart. A plain model has only its `Debug` text.
fn fields(state: Value) -> Value {
    match state {
        Value::Text(text) => structured(&text),
        other => other,
    }
}

/// Maximum number of rounds within which the loop of a lasso must close.
const MAX_ROUNDS: usize = 8;
