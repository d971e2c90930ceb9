//! The links of a protocol.

use super::alignment::Aligner;
use super::exhaustive::{drive, follow, refine};
use super::invariants::check_invariants;
use super::node::sent;
use super::runs::{client_events, judge, run, shortest};
use super::{Cluster, Event, Protocol, REFINES, Recorder, TAKES_ALL, trace};
use crate::alignment::AlignedRun;
use crate::links::{GuardMutation, Link, LinkResult, Links, Plan, Seeds, Shrunk};
use crate::mismatch::Mismatch;
use crate::mutant::planted;
use crate::outcome::Conformance;
use crate::sim::{self, Course};
use proofmark_check::counterexample_file::{self, Saved};
use proofmark_check::verdict::Judgement;
use proofmark_check::{Counterexample, Step, Watch};
use proofmark_input::excerpt::FileError;
use proofmark_input::names::InputError;
use proofmark_row::internal::{choose_constants, input_error};
use proofmark_vocabulary::{Catalogued, Change, Constants, Model, Value};
use std::marker::PhantomData;
use std::ops::ControlFlow;

/// Returns the links of a protocol, with its type erased.
pub fn links_of<P: Protocol>() -> Box<dyn Links> {
    Box::new(StepLinks::<P> { check_model: check_invariants::<P>, protocol: PhantomData })
}

/// Returns the links of a protocol whose model has constants. They never search that model, so no search is compiled
/// for it.
pub(crate) fn links_without_model<P: Protocol>() -> Box<dyn Links> {
    assert!(!P::Model::constants().is_empty(), "the invariants of the model of {} would not be checked", P::NAME);
    Box::new(StepLinks::<P> { check_model: |_, _, _| Ok(()), protocol: PhantomData })
}

struct StepLinks<P> {
    check_model: fn(&[Judgement], &mut Conformance, &dyn Watch) -> Result<(), InputError>,
    protocol: PhantomData<fn() -> P>,
}

/// Returns the cluster for the run of a seed.
fn cluster<P: Protocol>(plan: &Plan<'_>, seed: u64) -> Result<Cluster<P>, InputError> {
    Ok(build(plan, P::simulated(seed))?.0)
}

/// Returns the cluster with changed constants, and with the bugs of a plan in the code and in the model.
pub(super) fn build<P: Protocol>(
    plan: &Plan<'_>,
    changes: Vec<(&'static str, Value)>,
) -> Result<(Cluster<P>, Constants), InputError> {
    let start: Vec<_> = P::bounds()[0].constants.iter().cloned().chain(changes).collect();
    let constants = choose_constants(P::NAME, &P::constants(), &start, plan.set)?;
    let bug = planted(P::NAME, P::MUTANTS, plan.mutant)?;
    let protocol = P::new(&constants, bug).map_err(|refused| input_error(P::NAME, &refused))?;
    let wrong_model = plan.guard.and_then(|(guard, wrong)| {
        let (_, [loosened, tightened]) = protocol.wrong_guards().into_iter().nth(guard)?;
        Some(if wrong == GuardMutation::Loosened { loosened } else { tightened })
    });
    let model = wrong_model.unwrap_or_else(|| protocol.model());
    Ok((Cluster::judged_by(protocol, model), constants))
}

/// Returns the cluster of a stored counterexample.
fn cluster_of<P: Protocol>(saved: &Saved) -> Result<Cluster<P>, InputError> {
    let plan = Plan { mutant: saved.mutant.as_deref(), set: &saved.settings(), ..Plan::default() };
    Ok(build(&plan, Vec::new())?.0)
}

/// Shortens a run, and keeps it as a counterexample of the cluster. `None` if it needs a clock or
/// numbered requests, which clusters do not have.
fn shrunk_counterexample<P: Protocol>(plan: &Plan<'_>, course: &Course) -> Result<Option<Shrunk>, InputError> {
    let (cluster, constants) = build::<P>(plan, P::simulated(course.seed))?;
    let mut state = cluster.init_states().swap_remove(0);
    let mut steps = vec![Step::of(&cluster, None, &state)];
    let mut why = None;
    for event in shortest(&cluster, course) {
        if matches!(&event, Event::Receive(message) if state.network().all(|sent| sent != message)) {
            return Ok(None);
        }
        if matches!(event, Event::Request(..)) && cluster.scenario().number.is_some() {
            return Ok(None);
        }
        let node = state.shared(event.node());
        let step = cluster.step(node, &event);
        let judged = step.and_then(|step| cluster.judge().decide(node, &event, &step));
        why = judged.and_then(Result::err);
        let Some(next) = cluster.next_state(&state, event.clone()) else { break };
        state = next;
        steps.push(Step::of(&cluster, Some(&event), &state));
    }
    let Some(why) = why else { return Ok(None) };
    let found = Counterexample { steps, back_to: None, explanation: Some(why.to_string()) };
    let kept =
        counterexample_file::keep(&plan.request(P::NAME, P::bounds()[0].name, constants), REFINES, "refinement", found);
    Ok(Some(Shrunk { kept, mismatch: Mismatch::from(&why), drawing: None }))
}

type LinkResults = Result<Vec<LinkResult>, InputError>;

/// Gives the simulated runs of a protocol to a search.
fn with_runs<P: Protocol>(plan: &Plan<'_>, search: &dyn Fn(&Seeds<'_>) -> LinkResults) -> LinkResults {
    search(&Seeds {
        system: P::NAME,
        kinds: cluster::<P>(plan, plan.seeds.start)?.judge().kinds().collect(),
        faults: sim::Fault::of::<P::Core>().collect(),
        judge: &|course, links| {
            Ok(judge(&cluster::<P>(plan, course.seed)?, course, links, plan.checks_recovery(links, P::MUTANTS)))
        },
        shrink: &|course, link, _| {
            if link == Link::TraceValidation { shrunk_counterexample::<P>(plan, course) } else { Ok(None) }
        },
    })
}

/// Returns a title and the numbered events, or the last ones if there are many.
fn listing(title: &str, events: &[(usize, String)]) -> Vec<String> {
    const MAX_LINES: usize = 60;
    let omitted = events.len().saturating_sub(MAX_LINES);
    let title = if omitted == 0 { format!("{title}:") } else { format!("{title}, without the first {omitted}:") };
    let lines = events[omitted..].iter().map(|(number, event)| format!("{number:>5}  {event}"));
    std::iter::once(title).chain(lines).collect()
}

impl<P: Protocol> Links for StepLinks<P> {
    fn offered(&self) -> Vec<Link> {
        let of_runs = (!P::RUN_PROPERTIES.is_empty()).then_some(Link::ClientHistories);
        [Link::Refinement, Link::TraceValidation, Link::ModelDrivenTests].into_iter().chain(of_runs).collect()
    }

    fn simulate(&self, plan: &Plan<'_>, links: &[Link], watch: &dyn Watch) -> Result<Vec<LinkResult>, InputError> {
        with_runs::<P>(plan, &|runs| runs.judge(plan, links, watch))
    }

    fn simulate_guided(&self, plan: &Plan<'_>, links: &[Link], watch: &dyn Watch) -> LinkResults {
        with_runs::<P>(plan, &|runs| runs.judge_guided(plan, links, watch))
    }

    fn gains_from_guidance(&self) -> bool {
        P::GAINS_FROM_GUIDANCE
    }

    fn model(&self) -> &'static str {
        P::Model::NAME
    }

    fn guards(&self) -> Vec<&'static str> {
        let names = |(cluster, _): (Cluster<P>, _)| {
            cluster.protocol().wrong_guards().into_iter().map(|(name, _)| name).collect()
        };
        build(&Plan::default(), Vec::new()).map_or_default(names)
    }

    fn explore(&self, plan: &Plan<'_>, watch: &dyn Watch) -> Result<Conformance, InputError> {
        refine::<P>(plan, watch)
    }

    fn drive(&self, plan: &Plan<'_>, watch: &dyn Watch) -> Result<LinkResult, InputError> {
        drive::<P>(plan, watch)
    }

    fn check_model(
        &self,
        explored: &[Judgement],
        found: &mut Conformance,
        watch: &dyn Watch,
    ) -> Result<(), InputError> {
        (self.check_model)(explored, found, watch)
    }

    fn failed_run(&self, plan: &Plan<'_>, found: &Conformance) -> Result<Vec<String>, InputError> {
        let Some(divergence) = found.divergence.as_ref().filter(|found| found.id.is_empty()) else {
            return Ok(Vec::new());
        };
        let Some(seed) = divergence.seed else { return Ok(Vec::new()) };
        let cluster = cluster::<P>(plan, seed)?;
        Ok(if found.link == Link::ClientHistories {
            // `judge_run` may rely on the end of a run, without faults, so a shortened run would prove nothing.
            listing("the requests, replies, crashes and restarts of the run", &client_events(&cluster, seed))
        } else if divergence.evidence == REFINES {
            let events: Vec<_> = (1..).zip(shortest(&cluster, &Course::of(seed)).iter().map(Event::in_words)).collect();
            listing("a shortened run that diverges at its last event", &events)
        } else {
            Vec::new()
        })
    }

    fn missing_step(&self, saved: &Saved) -> Option<String> {
        if saved.property != TAKES_ALL {
            return None;
        }
        let cluster = cluster_of::<P>(saved).ok()?;
        let missing = cluster.missing(&follow(&cluster, saved, |_, _| true))?;
        Some(format!("after the last event, no event of the code takes this step: {}", missing.action))
    }

    fn trace_version(&self) -> u32 {
        trace::VERSION
    }

    fn record(&self, plan: &Plan<'_>, seed: u64) -> Result<String, InputError> {
        let (cluster, constants) = build::<P>(plan, P::simulated(seed))?;
        let mut recorder = Recorder::new();
        run(&cluster, &Course::of(seed), &mut |(clock, _, event, step)| {
            let sent = sent(event.node(), &step.outputs).collect();
            recorder.record(clock, event, sent);
            ControlFlow::Continue(())
        });
        Ok(recorder.finish(P::NAME, &constants))
    }

    fn tell(&self, shown: &str, text: &str) -> Result<Vec<(String, Vec<String>)>, FileError> {
        let trace = trace::read::<P>(shown, text)?;
        let mut events = Vec::new();
        // Whether the code does the same again is for `validate` to say.
        let _ = trace.replay(&mut |line, before, step| {
            let compared = trace.cluster().judge().compare(before, &line.event, step);
            let changes = compared.map_or_default(|compared| compared.code);
            let change = |change: Change| Some(format!("{} {}", change.path, change.after?));
            events.push((line.event.in_words(), changes.into_iter().filter_map(change).collect()));
            true
        });
        Ok(events)
    }

    fn validate(&self, shown: &str, text: &str) -> Result<Conformance, FileError> {
        Ok(trace::read::<P>(shown, text)?.judge())
    }

    fn beside_run(&self, plan: &Plan<'_>, seed: u64) -> Result<AlignedRun, InputError> {
        let cluster = cluster::<P>(plan, seed)?;
        let mut shown = Aligner::new(cluster.judge());
        run(&cluster, &Course::of(seed), &mut |(_, before, event, step)| {
            if shown.add(before, &event, step) { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        Ok(shown.finish())
    }

    fn beside_trace(&self, shown: &str, text: &str) -> Result<AlignedRun, FileError> {
        let trace = trace::read::<P>(shown, text)?;
        let mut shown = Aligner::new(trace.cluster().judge());
        let _ = trace.replay(&mut |line, before, step| shown.add(before, &line.event, step));
        Ok(shown.finish())
    }

    fn beside_kept(&self, saved: &Saved) -> Result<AlignedRun, InputError> {
        let cluster = cluster_of::<P>(saved)?;
        let mut shown = Aligner::new(cluster.judge());
        follow(&cluster, saved, |state, event| {
            let step = cluster.step(state.shared(event.node()), event);
            step.is_none_or(|step| shown.add(state.node(event.node()), event, &step))
        });
        Ok(shown.finish())
    }
}
