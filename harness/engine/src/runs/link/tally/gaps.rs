//! The omissions that make a result vacuous, and the lesser gaps that a test can accept.
//!
//! Every outer kind must run. The rules for nested kinds are milder, since a nested variant may be a mere argument: no
//! model of locks enables `Upgrade(Shared)`.

use super::Tally;
use crate::report::gaps::{
    FEW_TRANSITIONS, Gap, INEFFECTIVE_ACTION, INITIAL_STATE_ONLY, MISSED_GOAL, UNSEEN_INTERNAL, UNTAKEN_ACTION,
    UNUSED_OPTION,
};
use crate::runs::coverage::Coverage;
use crate::runs::link::graph::{ActionId, Edge};
use crate::runs::link::kinds::Kind;
use crate::runs::link::liveness::{self, Need};
use crate::runs::link::moves::Moves;
use crate::runs::link::roles::Role;
use proofmark_check::internal::debug_line;
use proofmark_check::internal::debug_tokens::{SingleQuotes, tokens};
use proofmark_check::text::count;
use std::collections::BTreeSet;

/// Returns the reason why the actions make the result vacuous, with advice, if they do.
pub(in crate::runs::link) fn vacuity(tally: &Tally<'_>, is_complete: bool) -> Option<String> {
    untested_actions(tally)
        .or_else(|| declined_actions(tally, is_complete))
        .or_else(|| missing_internal_kind(tally))
        .or_else(|| standstill(tally))
}

/// Returns the gaps of a result that is not vacuous.
pub(in crate::runs::link) fn of_pass(tally: &Tally<'_>, coverage: &Coverage) -> Vec<Gap> {
    let mut gaps = Vec::new();
    gaps.extend(few_transitions(tally, coverage));

    for name in tally.outermost(is_unseen_internal) {
        gaps.push(UNSEEN_INTERNAL.gap_of(name, format!("no run showed the internal `{name}`")));
    }
    let is_untested = |kind: &Kind, moves: &Moves| {
        // Correct code need never choose an outcome that changes nothing, such as a refusal.
        let is_optional = kind.is_enabled && !kind.has_change && !tally.graph.roles.choices.is_empty();
        is_missing(kind, moves) && !is_optional
    };
    for name in tally.outermost(is_untested) {
        gaps.push(UNTAKEN_ACTION.gap_of(name, format!("the code never took `{name}`")));
    }
    for name in tally.outermost(|_, moves| moves.taken > 0 && is_always_declined(moves)) {
        gaps.push(INEFFECTIVE_ACTION.gap_of(name, format!("`{name}` never changed the state")));
    }
    // This is right for a queue that delivers at once, so a test can accept it.
    if !tally.has_left_initial && tally.total().internal > 0 {
        gaps.push(INITIAL_STATE_ONLY.gap("no comparison showed the code outside its initial state"));
    }
    if coverage.is_complete {
        gaps.extend(missed_goals(tally));
        gaps.extend(unchosen_flags(tally));
    }
    if tally.graph.roles.generator.is_some() && tally.generated_runs == 0 {
        let reason = "`generate` has no effect, since `walk_steps` or `sample` leaves no steps for its walks";
        gaps.push(UNUSED_OPTION.gap_of("generate", reason));
    }
    gaps
}

/// Finds code that stays within a small part of the model. A short sample takes few transitions too, but it is weak
/// only if its steps mostly repeat each other.
fn few_transitions(tally: &Tally<'_>, coverage: &Coverage) -> Option<Gap> {
    let is_small_share_of = |all: u64| coverage.taken * 100 < all * MIN_PERCENT;
    let may_be_stuck = if coverage.is_complete {
        // Without choices, a complete tour leaves out only what the test excludes.
        !tally.graph.roles.is_deterministic()
    } else {
        is_small_share_of(coverage.steps - coverage.generated)
    };
    if !may_be_stuck {
        return None;
    }

    let known = tally.graph.edges.iter().filter(|edge| edge.is_transition()).count() as u64;
    if !is_small_share_of(known - coverage.excluded) {
        return None;
    }
    let at_least = if coverage.transitions.is_some() { "" } else { "at least " };
    let reason = format!("the code took only {} of {at_least}{} transitions", count(coverage.taken), count(known));
    Some(FEW_TRANSITIONS.gap(reason))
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
/// prefers `Route(Primary)` to `Route(Backup)` has done its work, and has only a gap.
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
        unmet_needs(tally, &is_unseen).first()?.reason
    ))
}

/// Finds code that never takes one action that a goal needs, although it takes others of that kind. It may only wait
/// for a full batch. Also finds code that takes each such action, but gives up before it gets to the goal.
fn missed_goals(tally: &Tally<'_>) -> Vec<Gap> {
    let graph = tally.graph;
    if graph.roles.is_deterministic() {
        return Vec::new();
    }
    let mut is_taken = vec![false; graph.action_ids().len()];
    for (edge, used) in graph.edges.iter().zip(&tally.edges) {
        is_taken[edge.action as usize] |= used.is_taken;
    }

    let mut gaps = unmet_needs(tally, &|action| !is_taken[action as usize]);
    for property in
        liveness::missed_goals(graph, tally.expected_failures, &|edge| tally.edges[edge.id as usize].is_taken)
    {
        let gap = MISSED_GOAL.gap_of(property, format!("no run reached the goal of `{property}`"));
        if gaps.iter().all(|other| other.name() != gap.name()) {
            gaps.push(gap);
        }
    }
    gaps
}

fn unmet_needs(tally: &Tally<'_>, is_unseen: &dyn Fn(ActionId) -> bool) -> Vec<Gap> {
    let graph = tally.graph;
    let is_taken = |edge: &Edge| tally.edges[edge.id as usize].is_taken;
    let is_unseen = |action| graph.usage(action).is_internal() && is_unseen(action);
    let gap = |Need { property, action }| {
        let action = debug_line(graph.action(action));
        MISSED_GOAL.gap_of(property, format!("no run showed the internal {action}, which `{property}` needs"))
    };
    liveness::unmet_needs(graph, tally.expected_failures, &is_taken, &is_unseen).into_iter().map(gap).collect()
}

/// The value of one `bool` in the actions of a kind.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Flag {
    kind: usize,
    /// The position among the action's `bool`s, from 1.
    position: usize,
    value: bool,
}

/// Finds the outcomes that the code never chose, if a `bool` names them and so gives them no kinds of their own.
fn unchosen_flags(tally: &Tally<'_>) -> Vec<Gap> {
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
        } else if used.was_requested && edge.is_change() && !graph.usage(edge.action).is_internal() {
            offered.insert(edge.action);
        }
    }

    let flags = |action: ActionId| -> Vec<Flag> {
        let text = debug_line(graph.action(action));
        let values = tokens(&text, SingleQuotes::String).filter_map(|token| token.text.parse().ok());
        values.zip(1..).map(|(value, position)| Flag { kind: graph.kind(action), position, value }).collect()
    };
    let mut seen: BTreeSet<_> = taken.into_iter().flat_map(flags).collect();
    let mut gaps = Vec::new();
    for action in offered {
        for Flag { kind, position, value } in flags(action).into_iter().filter(|&flag| seen.insert(flag)) {
            let subject = format!("{} with flag {position} {value}", graph.kinds[kind].name);
            let reason = format!("the code never took {}", debug_line(graph.action(action)));
            gaps.push(UNTAKEN_ACTION.gap_of(&subject, reason));
        }
    }
    gaps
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
    let leaves = |edge: &&Edge| edge.is_change() && edge.is_transition() && !graph.usage(edge.action).is_excluded();
    let edge = (0..graph.initial).flat_map(|state| graph.edges_of(state)).find(leaves)?;
    Some(format!(
        "the code never left its initial state\nMake it take an action such as {}, and compare the effect.",
        debug_line(graph.action(edge.action))
    ))
}

/// Share of the transitions below which a test has a gap.
const MIN_PERCENT: u64 = 10;
/// Number of declined requests from which a sample shows that the code avoids a kind.
const MIN_DECLINED: u64 = 20;
