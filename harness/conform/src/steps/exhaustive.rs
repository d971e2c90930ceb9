//! The cluster of the model-driven tests, explored up to the first violation.

use super::links::build;
use super::missing::Missing;
use super::{Cluster, Event, Protocol, REFINES, State, TAKES_ALL};
use crate::counts::Counts;
use crate::links::{Link, LinkResult, Plan};
use crate::mismatch::Mismatch;
use crate::outcome::{ConformVerdict, Conformance, FoundDivergence};
use proofmark_check::counterexample_file::{self, Saved};
use proofmark_check::verdict::{CheckRequest, Judgement};
use proofmark_check::{Engine, Options, Watch, check};
use proofmark_input::names::InputError;
use proofmark_vocabulary::{Constants, Model};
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

/// The cluster of a protocol with these constants, as a counterexample names it.
pub(super) fn check_request<P: Protocol>(plan: &Plan<'_>, constants: Constants) -> CheckRequest {
    CheckRequest {
        model: format!("{}.cluster", P::NAME),
        bound: P::bounds()[0].name.to_owned(),
        constants,
        mutant: plan.mutant.map(ToOwned::to_owned),
        expected: Vec::new(),
        engine: Engine::Native,
        threads: 1,
        symmetry: false,
    }
}

/// Explores the cluster of model-driven testing up to the first violation of a property.
fn explore<P: Protocol>(
    plan: &Plan<'_>,
    property: &'static str,
    watch: &dyn Watch,
) -> Result<(Arc<Cluster<P>>, Judgement), InputError> {
    let (cluster, constants) = build::<P>(plan, P::driven())?;
    let (cluster, check_request) = (Arc::new(cluster), check_request::<P>(plan, constants));
    let options = Options { fail_fast: true, ..Options::default() };
    let refused = |why| InputError::new(format!("{}: {why}", P::NAME));
    let outcome = check(&cluster, |name| name == property, &options, watch).map_err(refused)?;
    Ok((cluster, Judgement::new(check_request, outcome, &|_, _| None)))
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
        let missing = missing(saved);
        let step = missing.as_ref();
        let why = "no event of the code takes this step";
        found.verdict = ConformVerdict::Diverged;
        found.divergence = Some(FoundDivergence {
            at: "a step of the model".to_owned(),
            property: TAKES_ALL.to_owned(),
            evidence: step.map_or(TAKES_ALL, |missing| missing.kind).to_owned(),
            id: id.clone(),
            event: step.map(|missing| format!("{why}: {}", missing.action)),
            explanation: step.map(|missing| format!("the step is enabled in {}", missing.at)),
            mismatch: step.map_or_default(|missing| Mismatch::MissingStep {
                why: why.to_owned(),
                action: missing.action.clone(),
            }),
            events: saved.steps.len() - 1,
            ..FoundDivergence::default()
        });
    } else if !judgement.complete {
        found.verdict = ConformVerdict::Incomplete;
    } else if found.witnessed.is_empty() {
        found.verdict = ConformVerdict::Vacuous;
    }
    (found, kept)
}
