//! Checks simulated runs by trace validation and by their client histories.

use super::alignment::align;
use super::shrink::TargetFailure;
use super::tally::{Seeds, Tally};
use super::{
    CodeMutant, EXPLAINED, Failure, GuardMutation, Link, Linked, Observation, Observer, QUIESCENCE, drive,
    judge_history, judge_trace, observe, planted, shrink,
};
use crate::alignment::AlignedRun;
use crate::cluster::{Cluster, Event};
use crate::mapping::Mapping;
use crate::mismatch::Mismatch;
use crate::outcome::{ConformVerdict, Conformance, FoundDivergence};
use crate::sim::{self, FaultCounts, Faults, RecoveryCheck, SAME_RECOVERY, SimEvent};
use crate::trace::{self, Header, LineOf, TraceCoverage, TraceOf};
use proofmark_check::counterexample_file::Saved;
use proofmark_check::verdict::Judgement;
use proofmark_check::{self as check, Options, PropertyOutcome, Watch};
use proofmark_core::Wait;
use proofmark_input::excerpt::FileError;
use proofmark_input::names::InputError;
use proofmark_row::internal::choose_constants;
use proofmark_vocabulary::{Catalogued, Constants, Describe, Model, Profile, Value};
use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::ops::{ControlFlow, Range};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Settings of a conformance check: planted bugs, constants and seeds.
#[derive(Clone, Debug, Default)]
pub struct Plan<'a> {
    /// The bug in the code, by its mutant's name.
    pub mutant: Option<&'a str>,
    /// Index of the model's guard that is made wrong, and the change.
    pub guard: Option<(usize, GuardMutation)>,
    /// Changes to the constants, as `--set` takes them.
    pub set: &'a [(String, String)],
    /// The seeds of the runs.
    pub seeds: Range<u64>,
    /// Whether a diverging run is shrunk.
    pub shrink: bool,
}

impl Plan<'_> {
    /// Returns whether every fault must fire and every action occur. One run, or code with a bug, need not show all.
    pub(crate) fn expects_coverage(&self) -> bool {
        self.seeds.end - self.seeds.start > 1 && self.mutant.is_none() && self.guard.is_none()
    }

    /// Returns whether runs that these links judge compare recoveries. A planted bug that omits a record also makes a
    /// checkpoint differ from the log. So that it keeps its own evidence, only mutants that name this one are checked.
    pub(crate) fn checks_recovery<B>(&self, links: &[Link], mutants: &[CodeMutant<B>]) -> bool {
        let names_it = |mutant: &CodeMutant<B>| mutant.expected.contains(&(Link::TraceValidation, SAME_RECOVERY));
        let planted = mutants.iter().find(|mutant| Some(mutant.name) == self.mutant);
        links.contains(&Link::TraceValidation) && self.guard.is_none() && planted.is_none_or(names_it)
    }
}

/// Result of a link, with its counterexample and that counterexample's ID, if there is one.
pub type LinkResult = (Conformance, Option<(String, Saved)>);

/// The links of a system, with its type erased.
pub trait Links: Send + Sync {
    /// Returns the available links in order, without the check of interleavings.
    fn offered(&self) -> Vec<Link> {
        vec![Link::Refinement, Link::TraceValidation, Link::ModelDrivenTests, Link::ClientHistories]
    }

    /// Checks the simulated runs of the plan's seeds by these links. `watch` receives the progress, and may
    /// stop it.
    ///
    /// # Errors
    /// If the mutant is unknown.
    fn simulate(&self, plan: &Plan<'_>, links: &[Link], watch: &dyn Watch) -> Result<Vec<LinkResult>, InputError>;

    /// Checks as many runs as the plan has seeds, and chooses them by coverage. The first seed determines the search.
    /// A divergence has no seed: the same search repeats it. By default, this is [`Self::simulate`].
    ///
    /// # Errors
    /// If the mutant is unknown.
    fn simulate_guided(
        &self,
        plan: &Plan<'_>,
        links: &[Link],
        watch: &dyn Watch,
    ) -> Result<Vec<LinkResult>, InputError> {
        self.simulate(plan, links, watch)
    }

    /// Returns whether [`Self::simulate_guided`] is known to find divergences sooner than [`Self::simulate`].
    fn gains_from_guidance(&self) -> bool {
        false
    }

    /// The name of the model.
    fn model(&self) -> &'static str;

    /// The names of the model's guards.
    fn guards(&self) -> Vec<&'static str>;

    /// Checks refinement at the bounds of the `ci` profile, up to the first divergence, with the bugs of a plan.
    ///
    /// # Errors
    /// If the mutant is unknown.
    fn explore(&self, plan: &Plan<'_>, watch: &dyn Watch) -> Result<Conformance, InputError>;

    /// Checks the invariants of a model without constants at the bounds of the `explored` clusters. A violation or a
    /// truncated search changes `found`, the result of refinement.
    ///
    /// # Errors
    /// If the constants do not fit the system.
    fn check_model(
        &self,
        explored: &[Judgement],
        found: &mut Conformance,
        watch: &dyn Watch,
    ) -> Result<(), InputError> {
        let _ = (explored, found, watch);
        Ok(())
    }

    /// Returns lines that show the events of a run that failed a link and has no stored counterexample.
    ///
    /// # Errors
    /// If the mutant is unknown.
    fn failed_run(&self, plan: &Plan<'_>, found: &Conformance) -> Result<Vec<String>, InputError> {
        let _ = (plan, found);
        Ok(Vec::new())
    }

    /// Names the step that the code cannot take at the end of a counterexample, if that is its violation.
    fn missing_step(&self, saved: &Saved) -> Option<String> {
        let _ = saved;
        None
    }

    /// Runs the model-driven tests: drives the code along the paths of the model.
    ///
    /// # Errors
    /// If the mutant is unknown.
    fn drive(&self, plan: &Plan<'_>, watch: &dyn Watch) -> Result<LinkResult, InputError>;

    /// The version of the format of its traces.
    fn trace_version(&self) -> u32 {
        trace::SCHEMA
    }

    /// The trace of the run of a seed.
    ///
    /// # Errors
    /// If the mutant is unknown.
    fn record(&self, plan: &Plan<'_>, seed: u64) -> Result<String, InputError>;

    /// Describes the events of a recorded trace, each with the fields of the model's state that its node determines.
    ///
    /// # Errors
    /// If it is damaged, or not of this system.
    fn tell(&self, shown: &str, text: &str) -> Result<Vec<(String, Vec<String>)>, FileError>;

    /// Judges a recorded trace, `shown` being the name of its file.
    ///
    /// # Errors
    /// If it is damaged, or not of this system.
    fn validate(&self, shown: &str, text: &str) -> Result<Conformance, FileError>;

    /// Aligns the simulated run of a seed with the model.
    ///
    /// # Errors
    /// If the mutant is unknown.
    fn beside_run(&self, plan: &Plan<'_>, seed: u64) -> Result<AlignedRun, InputError>;

    /// Aligns a recorded trace with the model. `shown` is the name of its file.
    ///
    /// # Errors
    /// If it is damaged, or not of this system.
    fn beside_trace(&self, shown: &str, text: &str) -> Result<AlignedRun, FileError>;

    /// Aligns a stored counterexample with the model, as far as its events can still happen.
    ///
    /// # Errors
    /// If it does not fit the system.
    fn beside_kept(&self, saved: &Saved) -> Result<AlignedRun, InputError>;
}

/// The links of `S`.
struct LinksOf<S>(PhantomData<fn() -> S>);

/// Returns the links of a system, with its type erased.
pub fn links_of<S: Linked>() -> Box<dyn Links> {
    Box::new(LinksOf::<S>(PhantomData))
}

/// A system with constants and bugs.
pub(super) struct Built<S: Linked> {
    pub(super) cluster: Cluster<S>,
    pub(super) mapping: S::Mapping,
    pub(super) constants: Constants,
}

/// A simulated run, with its trace and history.
pub(super) struct Run<S: Linked> {
    pub(super) built: Built<S>,
    pub(super) events: Vec<Event<S::Core>>,
    observation: Observation<S>,
    fired: FaultCounts,
    /// Whether a limit cut it.
    cut: bool,
}

/// The system with the changed constants, and with the bugs of a plan.
pub(super) fn build<S: Linked>(changes: &[(&'static str, Value)], plan: &Plan<'_>) -> Result<Built<S>, InputError> {
    let refused = |refused: &dyn std::fmt::Display| InputError::new(format!("{}: {refused}", S::NAME));
    let start: Vec<_> = S::bounds()[0].constants.iter().chain(changes).cloned().collect();
    let constants = choose_constants(S::NAME, &S::constants(), &start, plan.set)?;
    let mut system = S::new(&constants, planted(S::NAME, S::MUTANTS, plan.mutant)?).map_err(|error| refused(&error))?;
    if let Some((guard, wrong)) = plan.guard
        && let Some((_, [dropped, never])) = S::guards().into_iter().nth(guard)
    {
        system = system.with_model_bug(if wrong == GuardMutation::Loosened { dropped } else { never });
    }
    Ok(Built { mapping: system.mapping(), cluster: Cluster::of(system), constants })
}

/// The run of a seed.
pub(super) fn run<S: Linked>(built: Built<S>, seed: u64) -> Run<S> {
    watch_run(built, seed, &mut |_| ())
}

/// Returns the run of a seed, and shows each of its events to `on_event`.
fn watch_run<S: Linked>(built: Built<S>, seed: u64, on_event: &mut dyn FnMut(&SimEvent<'_, S::Core>)) -> Run<S> {
    let start = built.cluster.init_states().swap_remove(0);
    let mut observer = Observer::<S>::new(&built.mapping, &start);
    let mut events = Vec::new();
    let requests = if built.cluster.at_any_time.is_some() { REQUESTS_PER_RUN } else { built.cluster.requests.len() };
    let summary = sim::simulate(&built.cluster, &options(seed, requests), &mut |sim_event| {
        observer.on_event(sim_event.event, sim_event.node, sim_event.after, sim_event.sent, sim_event.replies);
        events.push(sim_event.event.clone());
        on_event(sim_event);
        ControlFlow::Continue(())
    });
    let watched = observer.observation;
    Run { built, events, observation: watched, fired: summary.fired, cut: summary.end == sim::End::Limit }
}

/// Returns the options of a simulated run: all faults, a few seconds of requests, and time to recover.
pub(crate) fn options(seed: u64, requests: usize) -> sim::Options {
    let millis = |least, most| Wait { least: Duration::from_millis(least), most: Duration::from_millis(most) };
    sim::Options {
        seed,
        faults: Faults::all(),
        latency: millis(1, 40),
        requests,
        pause: millis(10, 600),
        aftermath: millis(0, 3_000),
        most_events: 2_000 + 50 * requests as u64,
        most_time: Duration::from_hours(1),
    }
}

impl<S: Linked> Run<S> {
    /// Returns the failures that these links find in the run, and the coverage of its trace.
    pub(super) fn judge(&self, links: &[Link]) -> (Vec<Failure>, TraceCoverage) {
        let mut faults = Vec::new();
        let mut found = TraceCoverage::default();
        if links.contains(&Link::TraceValidation) {
            match judge_trace::<S>(&self.built.mapping, &self.observation) {
                Ok(validated) => found = validated,
                Err(fault) => faults.push(fault),
            }
        }
        if links.contains(&Link::ClientHistories) && self.cut && S::comes_to_rest() {
            faults.push(Failure {
                link: Link::ClientHistories,
                evidence: QUIESCENCE.to_owned(),
                at: None,
                event: None,
                why: format!(
                    "the system is still active after {} events, although the faults have stopped",
                    self.events.len()
                ),
                nearest: Vec::new(),
                certain: true,
            });
        } else if links.contains(&Link::ClientHistories) {
            faults.extend(judge_history::<S>(&self.built.cluster.system().service(), &self.observation).err());
        }
        (faults, found)
    }
}

impl<S: Linked> Links for LinksOf<S> {
    fn simulate(&self, plan: &Plan<'_>, links: &[Link], watch: &dyn Watch) -> Result<Vec<LinkResult>, InputError> {
        let seeds = Seeds {
            system: S::NAME,
            kinds: kinds::<S>(plan)?,
            faults: sim::Fault::of::<S::Core>().collect(),
            judge: &|course, links| judged::<S>(plan, course.seed, links),
            shrink: &|course, link, found| Ok(shrink::shrink::<S>(plan, course.seed, TargetFailure { link, found })),
        };
        seeds.judge(plan, links, watch)
    }

    fn model(&self) -> &'static str {
        <S::Mapping as Mapping>::Spec::NAME
    }

    fn guards(&self) -> Vec<&'static str> {
        S::guards().into_iter().map(|(name, _)| name).collect()
    }

    fn explore(&self, plan: &Plan<'_>, watch: &dyn Watch) -> Result<Conformance, InputError> {
        let started = Instant::now();
        let mut found = Conformance::new(S::NAME, Link::Refinement, 0, 0);
        for bound in S::bounds().iter().filter(|bound| bound.profile == Profile::Ci) {
            let built = build::<S>(&bound.constants, plan)?;
            let options = Options { fail_fast: true, ..Options::default() };
            let refusal = |refused: String| InputError::new(format!("{}: {refused}", S::NAME));
            let explored = check::check(&Arc::new(built.cluster), &|_: &str| true, &options, watch).map_err(refusal)?;
            found.runs += 1;
            found.steps += explored.generated;
            let is_divergence = |p: &&PropertyOutcome| p.kind == "refinement" && p.counterexample().is_some();
            if let Some(property) = explored.properties.iter().find(is_divergence) {
                let shown = property.counterexample();
                found.verdict = ConformVerdict::Diverged;
                found.divergence = Some(FoundDivergence {
                    at: bound.name.to_owned(),
                    property: property.name.clone(),
                    evidence: property.name.clone(),
                    event: shown.and_then(|shown| shown.steps.last()?.action.clone()),
                    explanation: shown.and_then(|shown| shown.explanation.clone()),
                    events: shown.map_or(0, |shown| shown.steps.len() - 1),
                    ..FoundDivergence::default()
                });
                break;
            }
            if explored.cut.is_some() {
                found.verdict = ConformVerdict::Incomplete;
            }
        }
        found.seconds = started.elapsed().as_secs_f64();
        Ok(found)
    }

    fn drive(&self, plan: &Plan<'_>, watch: &dyn Watch) -> Result<LinkResult, InputError> {
        drive::drive::<S>(plan, watch)
    }

    fn record(&self, plan: &Plan<'_>, seed: u64) -> Result<String, InputError> {
        let run = run(build::<S>(&S::simulated(seed), plan)?, seed);
        Ok(trace::write(&Header::new(trace::SCHEMA, S::NAME, &run.built.constants), &run.observation.lines))
    }

    fn tell(&self, shown: &str, text: &str) -> Result<Vec<(String, Vec<String>)>, FileError> {
        let (_, trace) = read::<S>(shown, text)?;
        let fields = |line: &LineOf<S::Mapping>| {
            let of_each = line.instances.iter().map(|of| {
                let fields: Vec<_> = of.fields.iter().map(|(name, value)| format!("{name} {value}")).collect();
                format!("{}: {}", of.instance, fields.join(", "))
            });
            of_each.collect()
        };
        Ok(trace.lines.iter().map(|line| (line.event.in_words(), fields(line))).collect())
    }

    fn beside_run(&self, plan: &Plan<'_>, seed: u64) -> Result<AlignedRun, InputError> {
        let run = run(build::<S>(&S::simulated(seed), plan)?, seed);
        Ok(align::<S>(&run.built.cluster, &run.built.mapping, &run.observation.lines, &BTreeMap::new()))
    }

    fn beside_trace(&self, shown: &str, text: &str) -> Result<AlignedRun, FileError> {
        let (system, trace) = read::<S>(shown, text)?;
        let mapping = system.mapping();
        Ok(align::<S>(&Cluster::of(system), &mapping, &trace.lines, &trace.nodes))
    }

    fn beside_kept(&self, saved: &Saved) -> Result<AlignedRun, InputError> {
        let set = saved.settings();
        let plan = Plan { mutant: saved.mutant.as_deref(), set: &set, ..Plan::default() };
        let built = build::<S>(&[], &plan)?;
        let mut states = vec![built.cluster.init_states().swap_remove(0)];
        let (mut events, mut enabled) = (Vec::new(), Vec::new());
        for words in saved.steps.iter().filter_map(|step| step.action.as_ref()) {
            let at = &states[states.len() - 1];
            built.cluster.actions(at, &mut enabled);
            let taken = enabled.drain(..).filter(|event| event.in_words() == *words);
            let Some((event, next)) =
                { taken }.find_map(|event| Some((event.clone(), built.cluster.next_state(at, event)?)))
            else {
                break;
            };
            states.push(next);
            events.push(event);
        }
        let observation = observe::<S>(&built.cluster, &built.mapping, &states, &events);
        Ok(align::<S>(&built.cluster, &built.mapping, &observation.lines, &BTreeMap::new()))
    }

    fn validate(&self, shown: &str, text: &str) -> Result<Conformance, FileError> {
        let started = Instant::now();
        let (system, trace) = read::<S>(shown, text)?;
        let mapping = system.mapping();
        let steps = trace.lines.len() as u64;
        let mut found = Conformance::new(S::NAME, Link::TraceValidation, 1, steps);
        match trace::validate(&mapping, &trace.lines, &trace.nodes) {
            Ok(_) if steps == 0 => found.verdict = ConformVerdict::Vacuous,
            Ok(validated) => {
                found.witnessed = validated.witnessed;
                found.compared = validated.compared;
            }
            Err(mismatch) => {
                found.verdict = if mismatch.certain { ConformVerdict::Diverged } else { ConformVerdict::Incomplete };
                found.divergence = Some(FoundDivergence {
                    property: EXPLAINED.to_owned(),
                    evidence: mismatch.evidence.clone(),
                    event: Some(mismatch.event.clone()),
                    // The header is line 1.
                    at: format!("line {}", mismatch.at + 2),
                    explanation: Some(mismatch.why()),
                    mismatch: Mismatch::Nearest(mismatch.nearest),
                    events: mismatch.at + 1,
                    ..FoundDivergence::default()
                });
            }
        }
        found.seconds = started.elapsed().as_secs_f64();
        Ok(found)
    }
}

/// The events of a recorded trace, with the system of the constants that it names.
fn read<S: Linked>(shown: &str, text: &str) -> Result<(S, TraceOf<S::Mapping>), FileError> {
    let refuse = |wrong: proofmark_input::excerpt::Wrong| wrong.show(shown, text);
    let constants = trace::settings(text, S::NAME, trace::SCHEMA).map_err(refuse)?;
    let unfit = |error: String| refuse(trace::in_header(text, "constants", &error));
    let constants = choose_constants(S::NAME, &S::constants(), &S::bounds()[0].constants, &constants)
        .map_err(|error| unfit(error.to_string()))?;
    let system = S::new(&constants, None).map_err(|error| unfit(error.to_string()))?;
    let mapping = system.mapping();
    let trace = trace::read(&mapping, text).map_err(refuse)?;
    Ok((system, trace))
}

fn judged<S: Linked>(plan: &Plan<'_>, seed: u64, links: &[Link]) -> Result<Tally, InputError> {
    let built = build::<S>(&S::simulated(seed), plan)?;
    let configs = built.cluster.configs.clone();
    let mut recovery = plan.checks_recovery(links, S::MUTANTS).then(|| RecoveryCheck::<S::Core>::new(&configs, seed));
    let run = watch_run(built, seed, &mut |SimEvent { event, node, after, .. }| {
        if let Some(recovery) = &mut recovery {
            recovery.see(*node, &after.disk[recovery.records(*node)..], || None, || event.in_words());
        }
    });
    let (faults, validated) = run.judge(links);
    let steps = run.events.len() as u64;
    let mut judged = Tally { runs: 1, steps, validated, fired: run.fired, ..Tally::default() };
    if run.cut && !S::comes_to_rest() {
        judged.incomplete.extend(links);
    }
    add_failures(&mut judged, faults);
    judged.add_recovery(recovery);
    Ok(judged)
}

/// Adds what the links found in a run. A fault that is not certain makes its link incomplete.
fn add_failures(judged: &mut Tally, faults: Vec<Failure>) {
    for Failure { link, evidence, event, why, nearest, certain, .. } in faults {
        if certain {
            let property = if link == Link::TraceValidation { EXPLAINED.to_owned() } else { evidence.clone() };
            let found = FoundDivergence {
                property,
                evidence,
                event,
                explanation: Some(why),
                mismatch: Mismatch::Nearest(nearest),
                ..FoundDivergence::default()
            };
            judged.divergences.insert(link, found);
        } else {
            judged.mark_incomplete(link);
        }
    }
}

/// The kinds of action that the model has, but for those that its constants switch off.
pub(super) fn kinds<S: Linked>(plan: &Plan<'_>) -> Result<Vec<&'static str>, InputError> {
    let built = build::<S>(&S::simulated(plan.seeds.start), plan)?;
    let spec = built.mapping.spec();
    let off = spec.switched_off();
    Ok(spec.action_kinds().iter().copied().filter(|kind| !off.contains(kind)).collect())
}

/// Number of requests in a run, if clients make them at any time.
const REQUESTS_PER_RUN: usize = 100;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_uncertain_fault_makes_its_link_incomplete_and_is_no_divergence() {
        let fault = |link, certain| Failure {
            link,
            evidence: "order".into(),
            at: None,
            event: None,
            why: String::new(),
            nearest: Vec::new(),
            certain,
        };
        let mut judged = Tally::default();
        add_failures(&mut judged, vec![fault(Link::TraceValidation, false), fault(Link::ClientHistories, true)]);
        assert_eq!(Vec::from_iter(judged.incomplete), [Link::TraceValidation]);
        assert_eq!(judged.divergences.into_keys().collect::<Vec<_>>(), [Link::ClientHistories]);
    }
}
