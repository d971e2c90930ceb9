//! Judges the claims once a search has ended, and the liveness properties on a prefix of its graph.
//!
//! A prefix has all steps of each expanded state, so it knows what these states enable. A behaviour that stays among
//! them is therefore maximal and fair in the prefix exactly if it is so in the whole graph. A state that was not
//! expanded may lead anywhere, and is part of no counterexample.

use super::failure::Failed;
use super::sorted_retry::Observed;
use super::state::SearchState;
use crate::control::{Details, Phase};
use crate::identity::collision_probability;
use crate::liveness::{Coverage, Form, Graph, GraphClaim, Stopped, counterexample, needs_probe, probe_beyond_boundary};
use crate::model::Evidence;
use crate::paths::{Path, Question};
use crate::results::{ActionCoverage, Compared, Comparison, Cut, Finding, Outcome, PropertyOutcome, Undecided};
use crate::runtime::memory;
use proofmark_vocabulary::{Describe, Formula};
use std::cell::Cell;
use std::time::{Duration, Instant};

/// Judges every claim once the search has ended. `witnessed` is what `Claims::witnessed` gives, and `of_behaviours` has
/// the claims that are judged over the graph. Their violations are added to `observed`.
///
/// A depth-first search has no paths to its states. A claim that needs one, for a counterexample or to look beyond the
/// boundary, stays unknown.
pub(crate) fn outcome(
    mut search: SearchState<'_>,
    mut cut: Option<Cut>,
    witnessed: Vec<Vec<(&'static str, u64)>>,
    of_behaviours: &[GraphClaim],
    observed: &mut Observed,
) -> Result<Outcome, Failed> {
    if cut.is_none() {
        search.of_successors.absorb(&mut search.near_limit);
    }
    if Cut::is_bound_or_none(cut.as_ref()) {
        // A search that is repeated in another order must not pass without them.
        observed.violated.extend(search.of_successors.iter().map(|(claim, _)| claim));
        search.findings.absorb(&mut search.of_successors);
    }
    let graph = search.graph.take();
    let mut properties = safety(&search, witnessed, cut.is_none())?;
    let compared = search.compared();
    let mut undecided = Vec::new();
    let is_settled = cut == Some(Cut::FirstViolation) && search.first_violation().is_some();
    if let Some(mut graph) = graph.filter(|_| !is_settled) {
        let has_paths = graph.roots.is_none();
        let shortage = shorten_to_memory(&mut graph, &search);
        cut = after_judging(cut, shortage.clone());
        if has_paths || shortage.is_none() {
            let initial = graph.roots.clone().unwrap_or_else(|| first_states(&graph, &search));
            let judged = Liveness { graph: &graph, initial, has_paths, claims: of_behaviours, search: &search };
            let stopped = judged.judge(&mut properties, cut.is_none(), observed, &mut undecided)?;
            cut = after_judging(cut, stopped);
        }
    }
    let counts = search.coverage().map(|(generated, distinct)| (generated, Some(distinct)));
    Ok(Outcome {
        cut,
        generated: search.tally.generated,
        distinct: search.distinct,
        depth: search.depth,
        left_boundary: search.tally.left_boundary,
        state_bytes: search.any.state_bytes() as u64,
        elapsed: search.elapsed(),
        collision_probability: match compared {
            Compared::All => 0.0,
            _ => collision_probability(search.distinct, search.options.fingerprint),
        },
        properties,
        actions: ActionCoverage::of(search.any, counts),
        comparison: Comparison { compared, ..Comparison::default() },
        undecided,
        ..Outcome::default()
    })
}

/// Returns the reason why a check has ended, given that of its search and that of the judging of its graph.
fn after_judging(of_search: Option<Cut>, of_judging: Option<Cut>) -> Option<Cut> {
    match (of_search, of_judging) {
        // A limit of depth or states promises that the part within it was judged.
        (Some(Cut::Depth(_) | Cut::States(_)), Some(unjudged @ (Cut::Memory(_) | Cut::Timeout(_)))) => Some(unjudged),
        (of_search, of_judging) => of_search.or(of_judging),
    }
}

/// Returns whether the states that a breadth-first search has expanded so far violate a liveness property that is not
/// tolerated. The answer is false if there is no time or memory to find out.
pub(super) fn is_prefix_violating(search: &SearchState<'_>, claims: &[GraphClaim]) -> bool {
    let Some(graph) = search.graph.as_ref().filter(|graph| judging_bytes(graph) <= room(search)) else { return false };
    let initial = first_states(graph, search);
    let stop = now_and_then(|| search.stop().now());
    let mut intolerable = claims.iter().filter(|claim| search.claims.is_intolerable(claim.claim, search.options));
    intolerable.any(|claim| matches!(counterexample(graph, &claim.form, &initial, &stop), Ok(Some(_))))
}

/// Returns the expanded initial states of a breadth-first search.
fn first_states(graph: &Graph, search: &SearchState<'_>) -> Vec<u32> {
    (0..search.log.initial_states().min(graph.expanded()) as u32).collect()
}

/// Reduces a graph to a prefix if there is no memory to judge all of it, and then returns the limit.
fn shorten_to_memory(graph: &mut Graph, search: &SearchState<'_>) -> Option<Cut> {
    let room = room(search);
    if judging_bytes(graph) <= room {
        return None;
    }

    let limit = search.memory_limit()?;
    // The visited set was freed, even if the allocator has kept its pages.
    let room = room.max(search.distinct * VISITED_BYTES_PER_STATE);
    while judging_bytes(graph) > room {
        graph.truncate(graph.expanded() * 3 / 4);
    }
    Some(Cut::Memory(limit))
}

/// Returns the bytes by which the process may still grow.
fn room(search: &SearchState<'_>) -> u64 {
    search.memory_limit().map_or(u64::MAX, |limit| limit.saturating_sub(memory::resident()))
}

/// Returns the bytes that are needed to judge one liveness property.
fn judging_bytes(graph: &Graph) -> u64 {
    let pruning = if graph.has_fair_steps() { PRUNING_BYTES_PER_STEP } else { 0 };
    graph.expanded() as u64 * JUDGING_BYTES_PER_STATE + graph.step_count() * (REVERSED_BYTES_PER_STEP + pruning)
}

/// Returns a function that asks `must_stop` in one of 1,024 calls, since reading the clock in each would be slow.
fn now_and_then(must_stop: impl Fn() -> bool) -> impl Fn() -> bool {
    let calls = Cell::new(0_u32);
    move || {
        calls.set(calls.get().wrapping_add(1));
        calls.get().is_multiple_of(1024) && must_stop()
    }
}

/// Returns the outcome of each claim that the search itself decides, and leaves those of behaviours unknown.
/// `witnessed` has for each claim of the list how often a refinement took each action of its specification.
fn safety(
    search: &SearchState<'_>,
    mut witnessed: Vec<Vec<(&'static str, u64)>>,
    exhaustive: bool,
) -> Result<Vec<PropertyOutcome>, Failed> {
    let model = search.model().original();
    let claims = search.claims;
    let shown = |claim: usize, evidence: &Evidence| {
        let (number, action, explanation) = match evidence {
            Evidence::State(number, explanation) => (*number, None, explanation),
            Evidence::Step(number, index, explanation) => (*number, Some(*index), explanation),
        };
        search.describe(Question::Counterexample { claim, action }, number, || {
            let mut path = Path::to(model, &search.log, number)?;
            if let Some(index) = action {
                path.take(model, index)?;
            }
            path.verified_counterexample(model, claims, claim, None, explanation.clone())
        })
    };
    let outcome = |at| {
        let is_can = claims.is_can(at);
        let is_of_behaviours = claims
            .list
            .get(at)
            .is_some_and(|claim| claim.formula.needs_graph() || matches!(claim.formula, Formula::Run(..)));
        let finding = match search.findings.get(at) {
            _ if is_of_behaviours => Finding::Unknown,
            Some(_) if is_can => Finding::Holds,
            Some(evidence) => shown(at, evidence)?,
            None if !exhaustive => Finding::Unknown,
            None if is_can => Finding::Unmet,
            None => Finding::Holds,
        };
        let witnessed = witnessed.get_mut(at).map_or_default(std::mem::take);
        Ok(PropertyOutcome { name: claims.name(at).to_owned(), kind: claims.kind(at), finding, witnessed })
    };
    (0..claims.len()).map(outcome).collect()
}

/// All that is needed to judge liveness properties once the states are explored.
struct Liveness<'a, 'b> {
    graph: &'a Graph,
    /// The expanded initial states.
    initial: Vec<u32>,
    /// Whether the trace log has the path to each state.
    has_paths: bool,
    claims: &'a [GraphClaim],
    search: &'a SearchState<'b>,
}

impl Liveness<'_, '_> {
    /// Judges the liveness properties, and returns the limit that stopped it, if any. A violation in the explored part
    /// is real, so a search that was cut gets the same time again to find one.
    fn judge(
        &self,
        properties: &mut [PropertyOutcome],
        exhaustive: bool,
        observed: &mut Observed,
        undecided: &mut Vec<Undecided>,
    ) -> Result<Option<Cut>, Failed> {
        let spent = if exhaustive { self.search.elapsed() } else { Duration::ZERO };
        let deadline = self.search.options.timeout.map(|timeout| (timeout, timeout.saturating_sub(spent)));
        let started = Instant::now();
        let is_late = || deadline.is_some_and(|(_, left)| started.elapsed() >= left);
        let must_stop = || self.search.watch.interrupted() || is_late();
        let cut = || deadline.filter(|_| is_late()).map_or(Cut::Interrupted, |(timeout, _)| Cut::Timeout(timeout));
        if must_stop() {
            return Ok(Some(cut()));
        }
        let stop = now_and_then(must_stop);
        let model = self.search.model().original();
        for claim in self.claims {
            self.search.watch.progress(&self.search.progress_in(Phase::Liveness));
            let Ok(violation) = counterexample(self.graph, &claim.form, &self.initial, &stop) else {
                return Ok(Some(cut()));
            };
            let outcome = &mut properties[claim.claim];
            outcome.finding = match violation {
                Some(behaviour) => {
                    observed.violated.push(claim.claim);
                    if !self.has_paths {
                        return Ok(None);
                    }
                    let question = Question::Counterexample { claim: claim.claim, action: None };
                    let shown = self.search.describe(question, behaviour.start.into(), || {
                        let (path, back_to) = behaviour.replay(model, &self.search.log)?;
                        let explanation = matches!(claim.form, Form::AlwaysCan { .. })
                            .then(|| "no allowed behaviour from the last state reaches the goal".to_owned());
                        path.verified_counterexample(model, self.search.claims, claim.claim, back_to, explanation)
                    });
                    shown.map_err(|failed| match failed {
                        Failed::Unsteady(why) if self.search.compared() == Compared::Sample => Failed::Misled(why),
                        failed => failed,
                    })?
                }
                None if !exhaustive => Finding::Unknown,
                None => {
                    let Ok(finding) = self.unviolated(claim, outcome, undecided, &stop) else {
                        return Ok(Some(cut()));
                    };
                    finding?
                }
            };
            self.search.watch.details(&|| self.details(properties));
            let is_violated = matches!(properties[claim.claim].finding, Finding::Violated(_));
            if is_violated
                && self.search.options.fail_fast
                && self.search.claims.is_intolerable(claim.claim, self.search.options)
            {
                return Ok(Some(Cut::FirstViolation));
            }
        }
        Ok(None)
    }

    /// Judges a claim without a counterexample in the whole graph, by what the boundary may hide.
    fn unviolated(
        &self,
        claim: &GraphClaim,
        outcome: &mut PropertyOutcome,
        undecided: &mut Vec<Undecided>,
        stop: &dyn Fn() -> bool,
    ) -> Result<Result<Finding, Failed>, Stopped> {
        let coverage = Coverage::of(self.graph, &claim.form, &self.initial, stop)?;
        outcome.witnessed = coverage.counts();
        if !coverage.is_tested {
            return Ok(Ok(Finding::Unmet));
        }
        if outcome.witnessed.is_empty() || self.search.any.trusts_boundary(&outcome.name) {
            return Ok(Ok(Finding::Holds));
        }
        if !self.has_paths {
            let is_open = needs_probe(self.graph, &claim.form, &coverage.pending, stop)?;
            return Ok(Ok(if is_open { Finding::Unknown } else { Finding::Holds }));
        }
        let property = &self.search.claims.list[claim.claim];
        let log = &self.search.log;
        let probed = probe_beyond_boundary(
            self.graph,
            &claim.form,
            &coverage.pending,
            property,
            self.search.model(),
            log,
            stop,
        )?;
        Ok(match probed {
            Ok(None) => Ok(Finding::Holds),
            Ok(Some(out_of_reach)) => {
                undecided.push(out_of_reach);
                Ok(Finding::Unknown)
            }
            Err(unsteady) => Err(unsteady.into()),
        })
    }

    /// Properties decided so far, and the coverage of actions.
    fn details(&self, properties: &[PropertyOutcome]) -> Details {
        let decided = properties.iter().enumerate().filter_map(|(at, property)| match property.finding {
            Finding::Holds => Some((self.search.claims.name(at), true)),
            Finding::Violated(_) => Some((self.search.claims.name(at), false)),
            Finding::Unmet | Finding::Unknown => None,
        });
        Details { actions: self.search.coverage().collect(), decided: decided.collect() }
    }
}

/// Bytes per state that the visited set of a search with a graph has at least.
const VISITED_BYTES_PER_STATE: u64 = 12;

/// Bytes per state for distances, paths, components and indices while one liveness property is judged.
const JUDGING_BYTES_PER_STATE: u64 = 96;

/// Bytes per step for the reversed graph.
const REVERSED_BYTES_PER_STEP: u64 = 4;

/// Bytes per step for the incoming steps and the enabling states of a component, if steps have fairness classes.
const PRUNING_BYTES_PER_STEP: u64 = 24;

#[cfg(test)]
mod tests {
    use super::{Cut, after_judging};

    #[test]
    fn a_bound_does_not_hide_that_its_graph_was_not_judged() {
        assert_eq!(after_judging(Some(Cut::States(9)), Some(Cut::Memory(1))), Some(Cut::Memory(1)));
        assert_eq!(after_judging(Some(Cut::Depth(9)), None), Some(Cut::Depth(9)));
        assert_eq!(after_judging(Some(Cut::Interrupted), Some(Cut::Memory(1))), Some(Cut::Interrupted));
    }
}
