//! The gaps that make a result vacuous, or a pass much weaker than it looks.
//!
//! Every outer kind must run. The rules for nested kinds are milder, since a nested variant may be a mere argument: no
//! model of locks enables `Upgrade(Shared)`.

use super::Tally;
use crate::driver::Coverage;
use crate::internal::link::graph::{ActionId, Edge};
use crate::internal::link::kinds::Kind;
use crate::internal::link::liveness::{self, Need};
use crate::internal::link::moves::Moves;
use crate::internal::link::roles::Role;
use proofmark_check::internal::debug_line;
use proofmark_check::text::count;
use std::collections::BTreeSet;

/// Returns the reason why the actions make the result vacuous, with advice, if they do.
pub(in crate::internal::link) fn vacuity(tally: &Tally<'_>, is_complete: bool) -> Option<String> {
    untested_actions(tally)
        .or_else(|| declined_actions(tally, is_complete))
        .or_else(|| missing_internal_kind(tally))
        .or_else(|| standstill(tally))
}

/// Returns the clauses that make a pass much weaker than it looks. Adds those to the coverage that it does not show.
pub(in crate::internal::link) fn weaknesses(tally: &Tally<'_>, coverage: &mut Coverage) -> Vec<String> {
    let mut clauses = Vec::new();
    // Each step of a test of crash points is repeated for hundreds of crashes, so a small sample is usual there.
    let is_sample_of_crashes = tally.context.link.code.machine.is_some() && !coverage.is_complete;
    if !is_sample_of_crashes {
        clauses.extend(small_share(tally, coverage));
    }
    if let Some(names) = tally.names(is_unseen_internal) {
        clauses.push(format!("no run showed the internal {names}"));
    }

    let shown = clauses.len();
    let is_untested = |kind: &Kind, moves: &Moves| {
        // Correct code need never choose an outcome that changes nothing, such as a refusal.
        let is_optional = kind.is_enabled && !kind.has_change && !tally.graph.roles.choices.is_empty();
        is_missing(kind, moves) && !is_optional
    };
    if let Some(names) = tally.names(is_untested) {
        clauses.push(format!("the code never took {names}"));
    }
    if let Some(names) = tally.names(|_, moves| moves.taken > 0 && is_always_declined(moves)) {
        clauses.push(format!("{names} never changed the state"));
    }
    // This is right for a queue that delivers at once, so it is not vacuous.
    if !tally.has_left_initial && tally.total().internal > 0 {
        clauses.push("no comparison showed the code outside its initial state".to_owned());
    }
    if coverage.is_complete {
        clauses.extend(missing_internal_action(tally).or_else(|| missed_goal(tally)));
        clauses.extend(unchosen_flag(tally));
    }
    clauses.extend(weaknesses_of_runs(tally));
    coverage.reservations.extend_from_slice(&clauses[shown..]);
    clauses
}

fn small_share(tally: &Tally<'_>, coverage: &Coverage) -> Option<String> {
    let is_small_share_of = |all: u64| coverage.taken * 100 < all * MIN_PERCENT;
    let all = match coverage.transitions {
        Some(all) if is_small_share_of(all) => count(all),
        // Any sample of an endless model is a small share, so it is weak only if its steps mostly repeat each other.
        None if is_small_share_of(coverage.steps - coverage.generated) => {
            let known = tally.graph.edges.iter().filter(|edge| tally.graph.is_transition(edge)).count() as u64;
            if !is_small_share_of(known) {
                return None;
            }
            format!("at least {}", count(known))
        }
        _ => return None,
    };
    Some(format!("the code took only {} of {all} transitions", count(coverage.taken)))
}

fn weaknesses_of_runs(tally: &Tally<'_>) -> Vec<String> {
    let code = &tally.context.link.code;
    let mut clauses = Vec::new();
    if tally.context.conditions().needs_new_threads {
        clauses
            .push("each run got a new thread, since the thread-local state of one run made the next one fail".into());
    }
    if code.runtime.is_some() && !code.yields() {
        clauses.push(
            "background tasks ran only while an action waited, since the model allows their work only then".into(),
        );
    }
    clauses.extend(code.refusals.weakness());
    // A test of crash points asks after its recoveries.
    if code.machine.is_none() {
        clauses.extend(code.panics.weakness());
    }
    clauses
}

pub(super) fn is_unseen_internal(kind: &Kind, moves: &Moves) -> bool {
    kind.has_internal_change && moves.internal == 0
}

fn is_missing(kind: &Kind, moves: &Moves) -> bool {
    let has_run = moves.taken > 0 || (!kind.is_enabled && moves.refused + moves.ignored > 0);
    kind.is_required && !has_run
}

fn is_always_declined(moves: &Moves) -> bool {
    moves.declined > 0 && moves.changes == 0
}

fn untested_actions(tally: &Tally<'_>) -> Option<String> {
    if let Some(names) = tally.outer_names(|kind, moves| !kind.is_enabled && is_missing(kind, moves)) {
        let source = if tally.graph.roles.lacks_listed_actions { "strategy" } else { "constants" };
        return Some(format!("the model never enables {names}\nChange its {source}, or `exclude` such actions."));
    }
    if let Some(names) = tally.outer_names(is_missing) {
        return Some(format!(
            "the code never took {names}\nIf it cannot, or only after excluded actions, `exclude` such actions."
        ));
    }
    if tally.generated_runs > 0 && tally.generated == 0 {
        return Some(
            "no generated action was requested\nCheck the strategy, the guards and the exclusions.".to_owned(),
        );
    }
    if tally.steps == 0 {
        return Some("no action was requested\nCheck the initial states, the boundary and the exclusions.".to_owned());
    }

    let roles = &tally.graph.roles;
    if !roles.forbidden.is_empty() && tally.total().refused == 0 {
        return Some("no forbidden action was tried\nList one in `try_forbidden` that is not enabled.".to_owned());
    }
    if roles.has(Role::TriedIfIgnored) && tally.total().ignored == 0 {
        return Some("no ignored action was tried\nSelect one in `try_ignored` that has no next state.".to_owned());
    }
    None
}

/// Finds kinds for which the code changed nothing whenever a request would have changed the state. Code that always
/// prefers `Route(Primary)` to `Route(Backup)` has done its work, and gets only a warning.
fn declined_actions(tally: &Tally<'_>, is_complete: bool) -> Option<String> {
    let is_declined = |moves: &Moves| {
        is_always_declined(moves) && moves.replaced == 0 && (is_complete || moves.declined >= MIN_DECLINED)
    };
    let reason = match tally.names(|_, moves| is_declined(moves) && moves.taken == 0) {
        Some(names) => format!("the code never took {names}"),
        None => format!("{} never changed the state", tally.outer_names(|_, moves| is_declined(moves))?),
    };
    Some(format!(
        "{reason}\nThe code always chose another action. If it never needs to take the requested one, `exclude` that."
    ))
}

fn missing_internal_kind(tally: &Tally<'_>) -> Option<String> {
    let is_unseen = |action| tally.graph.kinds_of(action).any(|kind| tally.kinds[kind].1.internal == 0);
    Some(format!(
        "{}\nGive the code the time and the sizes that it needs for this step, and compare its effect in `agree`.",
        unmet_need(tally, &is_unseen)?
    ))
}

/// Finds a needed action although others of its kind were taken. The code may only wait for a full batch.
fn missing_internal_action(tally: &Tally<'_>) -> Option<String> {
    if !tally.graph.roles.has_internal_steps() {
        return None;
    }
    let mut is_taken = vec![false; tally.graph.action_ids().len()];
    for (edge, used) in tally.graph.edges.iter().zip(&tally.edges) {
        is_taken[edge.action as usize] |= used.is_taken;
    }
    unmet_need(tally, &|action| !is_taken[action as usize])
}

/// Finds an outcome that the code never chose, if a `bool` names it and so gives it no kind of its own.
fn unchosen_flag(tally: &Tally<'_>) -> Option<String> {
    let graph = tally.graph;
    let mut taken = BTreeSet::new();
    let mut offered = BTreeSet::new();
    for (edge, used) in graph.edges.iter().zip(&tally.edges) {
        // Only kinds that have run, and for which the code has made a choice.
        let (_, moves) = &tally.kinds[graph.kind(edge.action)];
        if moves.taken == 0 || moves.declined == 0 {
            continue;
        }
        if used.is_taken {
            taken.insert(edge.action);
        } else if used.was_requested && edge.is_change() && !graph.usage(edge.action).is_internal {
            offered.insert(edge.action);
        }
    }

    // Each flag is a kind, a position among the action's `bool`s, and a value.
    let flags = |&action: &ActionId| -> Vec<(usize, usize, bool)> {
        let text = debug_line(graph.action(action));
        let values = text.split(|c: char| !c.is_alphanumeric() && c != '_').filter_map(|word| word.parse().ok());
        values.enumerate().map(|(position, value)| (graph.kind(action), position, value)).collect()
    };
    let mut chosen = BTreeSet::new();
    chosen.extend(taken.iter().flat_map(flags));
    let action = offered.into_iter().find(|action| flags(action).iter().any(|flag| !chosen.contains(flag)))?;
    Some(format!("the code never took {}", debug_line(graph.action(action))))
}

/// Finds code that takes each action that a goal needs, but gives up before it gets there.
fn missed_goal(tally: &Tally<'_>) -> Option<String> {
    if tally.graph.roles.is_deterministic() {
        return None;
    }
    let property = liveness::missed_goal(tally.context, &|edge| tally.edges[edge.id as usize].is_taken)?;
    Some(format!("no run reached the goal of `{property}`"))
}

fn unmet_need(tally: &Tally<'_>, is_unseen: &dyn Fn(ActionId) -> bool) -> Option<String> {
    let graph = tally.graph;
    let is_taken = |edge: &Edge| tally.edges[edge.id as usize].is_taken;
    let is_unseen = |action| graph.usage(action).is_internal && is_unseen(action);
    let Need { property, action } = liveness::unmet_need(tally.context, &is_taken, &is_unseen)?;
    Some(format!("no run showed the internal {}, which `{property}` needs", debug_line(graph.action(action))))
}

/// Finds code that has done nothing, whatever the kinds of its actions.
fn standstill(tally: &Tally<'_>) -> Option<String> {
    let total = tally.total();
    if total.taken == 0 {
        return Some(
            "the code refused or ignored every request\nCheck the model's guards, and the exclusions.".to_owned(),
        );
    }
    if total.changes > 0 {
        return None;
    }

    let graph = tally.graph;
    let leaves =
        |edge: &&Edge| edge.is_change() && graph.is_transition(edge) && !graph.usage(edge.action).is_excluded();
    let edge = (0..graph.initial).flat_map(|state| graph.edges_of(state)).find(leaves)?;
    Some(format!(
        "the code never left its initial state\nMake it take an action such as {}, and compare the effect.",
        debug_line(graph.action(edge.action))
    ))
}

/// Share of the transitions below which a pass is weak.
const MIN_PERCENT: u64 = 10;
/// Number of declined requests from which a sample shows that the code avoids a kind.
const MIN_DECLINED: u64 = 20;
