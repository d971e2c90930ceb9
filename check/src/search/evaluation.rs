//! Judges the claims once a search has ended.

use crate::claims::{DEADLOCK, Evidence};
use crate::crash::Question;
use crate::found::{Failed, Found};
use crate::graph::{Form, Graph, GraphClaim};
use crate::liveness::Stopped;
use crate::path::Path;
use crate::retry::Observed;
use crate::scope::Scope;
use crate::{
    ActionCoverage, Compared, Cut, Details, Finding, Outcome, PropertyOutcome, fingerprint, liveness, memory, probe,
};
use proofmark_vocabulary::{Describe, Formula};
use std::time::{Duration, Instant};

/// Judges every claim once the search has ended. `witnessed` is what [`Claims::witnessed`](crate::claims::Claims)
/// gives, and `of_behaviours` has the claims that are judged over the graph. Their violations are added to `observed`.
pub(super) fn outcome(
    mut found: Found<'_>,
    mut cut: Option<Cut>,
    witnessed: Vec<Vec<(&'static str, u64)>>,
    of_behaviours: &[GraphClaim],
    observed: &mut Observed,
) -> Result<Outcome, Failed> {
    let graph = found.graph.take();
    let mut properties = safety(&found, witnessed, cut.is_none())?;
    if let Some(graph) = graph.filter(|_| cut != Some(Cut::FirstViolation)) {
        let judged = Liveness { graph: &graph, claims: of_behaviours, found: &found };
        let stopped = judged.judge(&mut properties, cut.is_none(), observed)?;
        cut = cut.or(stopped);
    }
    let switched_off = found.any.switched_off();
    let kinds = found.any.action_kinds().iter().zip(found.coverage());
    let actions = kinds.map(|(&name, (generated, distinct))| ActionCoverage {
        name,
        generated,
        distinct: Some(distinct),
        switched_off: switched_off.contains(&name),
    });
    Ok(Outcome {
        cut,
        generated: found.generated(),
        distinct: found.distinct,
        depth: found.depth,
        left_boundary: found.left_boundary(),
        state_bytes: found.any.state_bytes() as u64,
        elapsed: found.elapsed(),
        collision_probability: match found.compared() {
            Compared::All => 0.0,
            _ => fingerprint::collision_probability(found.distinct, found.options.fingerprint),
        },
        properties,
        actions: actions.collect(),
    })
}

/// Returns the outcome of each claim that the search itself decides, and leaves those of behaviours unknown.
/// `witnessed` has for each claim of the list how often a refinement took each action of its specification.
fn safety(
    found: &Found<'_>,
    mut witnessed: Vec<Vec<(&'static str, u64)>>,
    exhaustive: bool,
) -> Result<Vec<PropertyOutcome>, Failed> {
    let (asked, claims) = ((found.any.original(), found.order), found.claims);
    let shown = |claim: usize, evidence: &Evidence| {
        let (number, action, explanation) = match evidence {
            Evidence::State(number, explanation) => (*number, None, explanation),
            Evidence::Step(number, index, explanation) => (*number, Some(*index), explanation),
        };
        found.describe(Question::Counterexample { claim, action }, number, || {
            let mut path = Path::to(asked, &found.log, number)?;
            if let Some(index) = action {
                path.take(asked, index)?;
            }
            path.shows(asked, claims.told(claim), None, explanation.clone())
        })
    };
    let of_list = claims.list.iter().enumerate().map(|(at, claim)| {
        let is_can = claims.is_can(at);
        let finding = match found.findings.get(at) {
            _ if claim.formula.needs_graph() || matches!(claim.formula, Formula::Run(..)) => Finding::Unknown,
            Some(_) if is_can => Finding::Holds,
            Some(evidence) => shown(at, evidence)?,
            None if !exhaustive => Finding::Unknown,
            None if is_can => Finding::Unmet,
            None => Finding::Holds,
        };
        let witnessed = witnessed.get_mut(at).map(std::mem::take).unwrap_or_default();
        Ok(PropertyOutcome { name: claim.name.to_owned(), kind: claim.formula.kind(), finding, witnessed })
    });
    let deadlock = claims.deadlock.then(|| {
        let finding = match found.findings.get(claims.list.len()) {
            Some(evidence) => shown(claims.list.len(), evidence)?,
            None if exhaustive => Finding::Holds,
            None => Finding::Unknown,
        };
        Ok(PropertyOutcome { name: DEADLOCK.to_owned(), kind: DEADLOCK, finding, witnessed: Vec::new() })
    });
    of_list.chain(deadlock).collect()
}

/// All that is needed to judge claims of behaviours once the states are explored.
struct Liveness<'a, 'b> {
    graph: &'a Graph,
    claims: &'a [GraphClaim],
    found: &'a Found<'b>,
}

impl Liveness<'_, '_> {
    /// Judges the liveness properties, and returns the limit that stopped it, if any. A violation in the explored part
    /// is real, so a search that was cut gets the same time again to find one.
    fn judge(
        &self,
        properties: &mut [PropertyOutcome],
        exhaustive: bool,
        observed: &mut Observed,
    ) -> Result<Option<Cut>, Failed> {
        if let Some(limit) = self.found.options.memory.filter(|&limit| self.needs_more_than(limit)) {
            return Ok(Some(Cut::Memory(limit)));
        }
        let spent = if exhaustive { self.found.elapsed() } else { Duration::ZERO };
        let deadline = self.found.options.timeout.map(|timeout| (timeout, timeout.saturating_sub(spent)));
        let started = Instant::now();
        let is_late = || deadline.is_some_and(|(_, left)| started.elapsed() >= left);
        let must_stop = || self.found.watch.interrupted() || is_late();
        let cut = || deadline.filter(|_| is_late()).map_or(Cut::Interrupted, |(timeout, _)| Cut::Timeout(timeout));
        if must_stop() {
            return Ok(Some(cut()));
        }
        let asked = std::cell::Cell::new(0_u32);
        let stop = || {
            // The clock is asked now and then only.
            asked.set(asked.get().wrapping_add(1));
            asked.get().is_multiple_of(1024) && must_stop()
        };
        let asked = (self.found.any.original(), self.found.order);
        for claim in self.claims {
            self.found.watch.progress(&self.found.liveness_progress());
            let initial = self.found.log.initial_states();
            let Ok(found) = liveness::counterexample(self.graph, &claim.form, initial, &stop) else {
                return Ok(Some(cut()));
            };
            let outcome = &mut properties[claim.claim];
            outcome.finding = match found {
                Some(behaviour) => {
                    observed.violated.push(claim.claim);
                    let question = Question::Counterexample { claim: claim.claim, action: None };
                    let shown = self.found.describe(question, behaviour.start.into(), || {
                        let (path, back_to) = Path::along(asked, &self.found.log, &behaviour)?;
                        let explanation = matches!(claim.form, Form::AlwaysCan { .. })
                            .then(|| "no allowed behaviour from the last state reaches the goal".to_owned());
                        path.shows(asked, self.found.claims.told(claim.claim), back_to, explanation)
                    });
                    shown.map_err(|failed| match failed {
                        Failed::Unsteady(why) if self.found.compared() == Compared::Sample => Failed::Misled(why),
                        failed => failed,
                    })?
                }
                None if !exhaustive => Finding::Unknown,
                None => {
                    let Ok(finding) = self.unviolated(claim, outcome, observed, &stop) else {
                        return Ok(Some(cut()));
                    };
                    finding?
                }
            };
            self.found.watch.details(&|| self.details(properties));
            let is_violated = matches!(properties[claim.claim].finding, Finding::Violated(_));
            if is_violated
                && self.found.options.fail_fast
                && self.found.claims.is_intolerable(claim.claim, self.found.options)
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
        observed: &mut Observed,
        stop: &dyn Fn() -> bool,
    ) -> Result<Result<Finding, Failed>, Stopped> {
        let scope = Scope::of(self.graph, &claim.form, self.found.log.initial_states(), stop)?;
        outcome.witnessed = scope.counts();
        if !scope.is_tested {
            return Ok(Ok(Finding::Unmet));
        }
        if outcome.witnessed.is_empty() || self.found.any.trusts_boundary(&outcome.name) {
            return Ok(Ok(Finding::Holds));
        }
        Ok(probe::undecided(self.graph, claim, self.found, stop)?.map(|undecided| {
            let finding = if undecided.is_some() { Finding::Unknown } else { Finding::Holds };
            observed.undecided.extend(undecided);
            finding
        }))
    }

    /// Properties decided so far, and the coverage of actions.
    fn details(&self, properties: &[PropertyOutcome]) -> Details {
        let decided = properties.iter().enumerate().filter_map(|(at, property)| match property.finding {
            Finding::Holds => Some((self.found.claims.told(at).0, true)),
            Finding::Violated(_) => Some((self.found.claims.told(at).0, false)),
            Finding::Unmet | Finding::Unknown => None,
        });
        Details { actions: self.found.coverage().collect(), decided: decided.collect() }
    }

    /// Whether judging would take the process beyond the limit.
    fn needs_more_than(&self, limit: u64) -> bool {
        let needed = self.graph.expanded() as u64 * JUDGING_BYTES_PER_STATE + self.graph.bytes() / 3 * 2;
        let pruning = if self.graph.has_fair_steps() { self.graph.step_count() * PRUNING_BYTES_PER_STEP } else { 0 };
        memory::resident() + needed + pruning > limit
    }
}

/// Bytes per state for distances, paths, components and indices while one liveness property is judged. The reversed
/// steps add two thirds of the size of the graph.
const JUDGING_BYTES_PER_STATE: u64 = 64;

/// Bytes per step for the incoming steps and the enabling states of a component, if steps have fairness classes.
const PRUNING_BYTES_PER_STEP: u64 = 24;
