//! Checks simulated runs by trace validation and by their client histories.

use super::alignment::align;
use super::shrink::TargetFailure;
use super::tally::{Seeds, Tally};
use super::{
    CodeMutant, GuardMutation, LINEARIZABLE, Link, Linked, Observation, Observer, QUIESCENCE, divergence_of, drive,
    judge_history, judge_trace, observe, shrink,
};
use crate::alignment::AlignedRun;
use crate::cluster::{Cluster, Event};
use crate::mapping::Mapping;
use crate::mutant::planted;
use crate::outcome::{Conformance, FoundDivergence};
use crate::sim::{self, FaultCounts, Faults, RecoveryCheck, SAME_RECOVERY, SimEvent};
use crate::trace::{self, Header, LineOf, TraceOf};
use proofmark_base::Verdict;
use proofmark_check::counterexample_file::Saved;
use proofmark_check::verdict::{CheckRequest, Judgement};
use proofmark_check::{Engine, Options, Watch, check};
use proofmark_core::Wait;
use proofmark_input::excerpt::FileError;
use proofmark_input::names::InputError;
use proofmark_row::internal::{choose_constants, input_error};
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
    /// Returns the cluster of a system with these constants, as a counterexample names it.
    pub(crate) fn request(&self, system: &str, bound: &str, constants: Constants) -> CheckRequest {
        CheckRequest {
            model: format!("{system}.cluster"),
            bound: bound.to_owned(),
            constants,
            mutant: self.mutant.map(ToOwned::to_owned),
            expected: Vec::new(),
            engine: Engine::Native,
            threads: 1,
            symmetry: false,
        }
    }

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
    let start: Vec<_> = S::bounds()[0].constants.iter().chain(changes).cloned().collect();
    let constants = choose_constants(S::NAME, &S::constants(), &start, plan.set)?;
    let bug = planted(S::NAME, S::MUTANTS, plan.mutant)?;
    let mut system = S::new(&constants, bug).map_err(|refused| input_error(S::NAME, &refused))?;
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
    let setup = &built.cluster.setup;
    let requests = if setup.at_any_time.is_some() { REQUESTS_PER_RUN } else { setup.requests.len() };
    let summary = sim::simulate(setup, &options(seed, requests), &mut |sim_event| {
        observer.on_event(sim_event.event, sim_event.node, sim_event.after, sim_event.sent, sim_event.replies);
        events.push(sim_event.event.clone());
        on_event(sim_event);
        ControlFlow::Continue(())
    });
    let observation = observer.observation;
    Run { built, events, observation, fired: summary.fired, cut: summary.end == sim::End::Limit }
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
    /// Returns the verdicts of these links on the run.
    pub(super) fn judge(&self, links: &[Link]) -> Tally {
        let steps = self.events.len() as u64;
        let mut judged = Tally { runs: 1, steps, fired: self.fired.clone(), ..Tally::default() };
        if links.contains(&Link::TraceValidation) {
            match judge_trace::<S>(&self.built.mapping, &self.observation) {
                Ok(validated) => judged.validated = validated,
                Err(mismatch) => judged.add_failure(Link::TraceValidation, mismatch.certain, divergence_of(*mismatch)),
            }
        }
        if links.contains(&Link::ClientHistories) {
            if self.cut {
                let why = format!("the system is still active after {steps} events, although the faults have stopped");
                judged.add_failure(Link::ClientHistories, true, FoundDivergence::new(QUIESCENCE, None, why));
            } else if let Err(failure) = judge_history::<S>(&self.built.cluster.system().service(), &self.observation) {
                let found = FoundDivergence::new(LINEARIZABLE, None, failure.why);
                judged.add_failure(Link::ClientHistories, failure.certain, found);
            }
        }
        judged
    }
}

/// Searches a cluster up to the first violation of a selected property.
pub(crate) fn find_violation<D: Describe>(
    cluster: &Arc<D>,
    selected: &dyn Fn(&str) -> bool,
    request: CheckRequest,
    watch: &dyn Watch,
) -> Result<Judgement, InputError> {
    let options = Options { fail_fast: true, ..Options::default() };
    let refused = |why| InputError::new(format!("{}: {why}", request.model));
    let outcome = check(cluster, selected, &options, watch).map_err(refused)?;
    Ok(Judgement::new(request, outcome, &|_, _| None))
}

impl<S: Linked> Links for LinksOf<S> {
    fn simulate(&self, plan: &Plan<'_>, links: &[Link], watch: &dyn Watch) -> Result<Vec<LinkResult>, InputError> {
        let seeds = Seeds {
            system: S::NAME,
            kinds: enabled_kinds(build::<S>(&S::simulated(plan.seeds.start), plan)?.mapping.spec()),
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
        let mut judgements = Vec::new();
        for bound in S::bounds().iter().filter(|bound| bound.profile == Profile::Ci) {
            let Built { cluster, constants, .. } = build::<S>(&bound.constants, plan)?;
            let request = plan.request(S::NAME, bound.name, constants);
            let claims = cluster.claims();
            let is_refinement =
                |name: &str| claims.iter().any(|claim| claim.name == name && claim.formula.kind() == "refinement");
            judgements.push(find_violation(&Arc::new(cluster), &is_refinement, request, watch)?);
            if Conformance::of_clusters(S::NAME, &judgements).divergence.is_some() {
                break;
            }
        }
        Ok(Conformance::of_clusters(S::NAME, &judgements))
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
        match trace::validate(&mapping, &trace.lines, &trace.nodes, None) {
            Ok(_) if steps == 0 => found.verdict = Verdict::Vacuous,
            Ok(validated) => {
                found.witnessed = validated.witnessed;
                found.compared = validated.compared;
            }
            Err(mismatch) => {
                found.verdict = if mismatch.certain { Verdict::Diverged } else { Verdict::Incomplete };
                // The header is line 1.
                let (at, events) = (format!("line {}", mismatch.at + 2), mismatch.at + 1);
                found.divergence = Some(FoundDivergence { at, events, ..divergence_of(*mismatch) });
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
    let configs = built.cluster.setup.configs.clone();
    let mut recovery = plan.checks_recovery(links, S::MUTANTS).then(|| RecoveryCheck::<S::Core>::new(&configs, seed));
    let run = watch_run(built, seed, &mut |SimEvent { event, node, after, .. }| {
        if let Some(recovery) = &mut recovery {
            recovery.see(*node, &after.disk[recovery.records(*node)..], || None, || event.in_words());
        }
    });
    let mut judged = run.judge(links);
    judged.add_recovery(recovery);
    Ok(judged)
}

/// The kinds of action that the model has, but for those that its constants switch off.
pub(super) fn enabled_kinds(spec: &impl Describe) -> Vec<&'static str> {
    let off = spec.switched_off();
    spec.action_kinds().iter().copied().filter(|kind| !off.contains(kind)).collect()
}

/// Number of requests in a run, if clients make them at any time.
const REQUESTS_PER_RUN: usize = 100;
