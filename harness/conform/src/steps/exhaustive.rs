//! The cluster of the model-driven tests, explored up to the first violation.

use super::links::build;
use super::missing::Missing;
use super::{Cluster, Event, Protocol, REFINES, State, TAKES_ALL};
use crate::counts::Counts;
use crate::links::{Link, LinkResult, Plan, find_violation};
use crate::outcome::{Conformance, FoundDivergence};
use proofmark_base::Verdict;
use proofmark_check::Watch;
use proofmark_check::counterexample_file::{self, Saved};
use proofmark_check::verdict::Judgement;
use proofmark_input::names::InputError;
use proofmark_vocabulary::Model;
use std::sync::Arc;

/// Takes the steps of a kept counterexample, as long as they are possible and `see` returns true for the state before
/// the step. Returns the last state.
pub(super) fn follow<P: Protocol>(
    cluster: &Cluster<P>,
    saved: &Saved,
    mut see: impl FnMut(&State<P::Core>, &Event<P::Core>) -> bool,
) -> State<P::Core> {
    let (mut state, mut enabled) = (cluster.init_states().swap_remove(0), Vec::new());
    for words in saved.steps.iter().filter_map(|step| step.action.as_ref()) {
        enabled.clear();
        cluster.actions(&state, &mut enabled);
        let Some(event) = enabled.iter().find(|event| event.in_words() == *words) else { break };
        let Some(next) = cluster.next_state(&state, event.clone()) else { break };
        if !see(&state, event) {
            break;
        }
        state = next;
    }
    state
}

/// Explores the cluster of model-driven testing up to the first violation of a property.
fn explore<P: Protocol>(
    plan: &Plan<'_>,
    property: &'static str,
    watch: &dyn Watch,
) -> Result<(Arc<Cluster<P>>, Judgement), InputError> {
    let (cluster, constants) = build::<P>(plan, P::driven())?;
    let (cluster, request) = (Arc::new(cluster), plan.request(P::NAME, P::bounds()[0].name, constants));
    let judgement = find_violation(&cluster, &|name| name == property, request, watch)?;
    Ok((cluster, judgement))
}

/// Checks refinement: compares the steps of the code with the model.
pub(super) fn refine<P: Protocol>(plan: &Plan<'_>, watch: &dyn Watch) -> Result<Conformance, InputError> {
    let (_, judgement) = explore::<P>(plan, REFINES, watch)?;
    Ok(Conformance::of_clusters(P::NAME, &[judgement]))
}

/// Runs the model-driven tests: compares the steps that the model allows with those of the code.
pub(super) fn drive<P: Protocol>(plan: &Plan<'_>, watch: &dyn Watch) -> Result<LinkResult, InputError> {
    let (cluster, judgement) = explore::<P>(plan, TAKES_ALL, watch)?;
    let mut found = Conformance::new(P::NAME, Link::ModelDrivenTests, 0, 0);
    let (mut taken, mut left_out) = (Counts::default(), Counts::default());
    cluster.judge().each_options(|node| {
        found.runs += usize::from(node.events > 0);
        found.steps += node.events;
        taken.add(&node.taken);
        left_out.add(&node.left_out);
    });
    (found.witnessed, found.left_out) = (taken.0, left_out.0);
    Ok(conclude(found, &judgement, &|saved| cluster.missing(&follow(&cluster, saved, |_, _| true))))
}

/// Adds the verdict of model-driven testing. `missing` returns the step that the code lacks at the end of a
/// counterexample.
fn conclude(mut found: Conformance, judgement: &Judgement, missing: &dyn Fn(&Saved) -> Option<Missing>) -> LinkResult {
    found.mutant.clone_from(&judgement.mutant);
    found.seconds = judgement.seconds;
    let kept = counterexample_file::counterexamples(judgement).next();
    if let Some((id, saved)) = &kept {
        let why = "no event of the code takes this step";
        let divergence = missing(saved).map_or_else(
            || FoundDivergence::new(TAKES_ALL, None, None),
            |Missing { kind, action, at }| FoundDivergence::of_missing_step(kind, why, action, &at),
        );
        found.verdict = Verdict::Diverged;
        let (at, id, events) = ("a step of the model".to_owned(), id.clone(), saved.steps.len() - 1);
        found.divergence = Some(FoundDivergence { at, id, events, ..divergence });
    } else if !judgement.complete {
        found.verdict = Verdict::Incomplete;
    } else if found.witnessed.is_empty() {
        found.verdict = Verdict::Vacuous;
    }
    (found, kept)
}
