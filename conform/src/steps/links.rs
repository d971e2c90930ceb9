//! The links of a protocol.

use super::beside::Shown;
use super::explored::{asked, drive, follow, refine};
use super::node::sent;
use super::runs::{Judged, judge, run, shortest};
use super::{Cluster, Event, Protocol, REFINES, Recorder, trace};
use crate::beside::Beside;
use crate::links::{Link, Linkage, Links, Plan, Wrong, judge_seeds, planted};
use crate::outcome::{ConformVerdict, Conformance};
use crate::sim;
use proofmark_check::saved::{self, Saved};
use proofmark_check::{Counterexample, Step, Watch};
use proofmark_input::excerpt::FileError;
use proofmark_input::names::{self, InputError};
use proofmark_vocabulary::{Catalogued, Change, Constants, Describe, Model, Value};
use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

/// Returns the number of steps that are not decided, with the reason.
pub(super) fn undecided(steps: u64) -> BTreeMap<&'static str, u64> {
    let reason = "the model has no room for numbers this large";
    (steps > 0).then_some((reason, steps)).into_iter().collect()
}

/// Returns the links of a protocol, its type forgotten.
pub fn links_of<P: Protocol>() -> Box<dyn Links> {
    Box::new(StepLinks::<P>(PhantomData))
}

struct StepLinks<P>(PhantomData<fn() -> P>);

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
    let constants = names::choose(P::NAME, &P::constants(), &start, plan.set)?;
    let bug = planted(P::NAME, P::MUTANTS, plan.mutant)?;
    let protocol = P::new(&constants, bug).map_err(|refused| InputError::new(format!("{}: {refused}", P::NAME)))?;
    let wrong_model = plan.guard.and_then(|(guard, wrong)| {
        let (_, [loosened, tightened]) = protocol.wrong_guards().into_iter().nth(guard)?;
        Some(if wrong == Wrong::Loosened { loosened } else { tightened })
    });
    let model = wrong_model.unwrap_or_else(|| protocol.model());
    Ok((Cluster::judged_by(protocol, model), constants))
}

/// Shortens the run of a seed, and keeps it as a counterexample of the cluster. `None` if it needs a clock, which
/// clusters do not have.
fn keep<P: Protocol>(plan: &Plan<'_>, seed: u64) -> Result<Option<(String, Saved)>, InputError> {
    let (cluster, constants) = build::<P>(plan, P::simulated(seed))?;
    let mut state = cluster.init_states().swap_remove(0);
    let mut steps = vec![Step { action: None, kind: None, state: cluster.value(&state) }];
    let mut why = None;
    for event in shortest(&cluster, seed) {
        if matches!(&event, Event::Receive(message) if state.network().all(|sent| sent != message)) {
            return Ok(None);
        }
        let node = state.shared(event.node());
        let step = cluster.step(node, &event);
        let judged = step.and_then(|step| cluster.judge().decide(node, &event, &step));
        why = judged.and_then(Result::err).map(|why| why.to_string());
        let (action, kind) = (Some(event.in_words()), Some(cluster.action_kinds()[event.kind()].to_owned()));
        let Some(next) = cluster.next_state(&state, event) else { break };
        state = next;
        steps.push(Step { action, kind, state: cluster.value(&state) });
    }
    let found = why.map(|why| Counterexample { steps, back_to: None, explanation: Some(why) });
    Ok(found.map(|found| saved::keep(&asked::<P>(plan, constants), REFINES, "refinement", found)))
}

impl<P: Protocol> Links for StepLinks<P> {
    fn offered(&self) -> Vec<Link> {
        let of_runs = (!P::RUN_PROPERTIES.is_empty()).then_some(Link::L5);
        [Link::L1, Link::L2, Link::L3].into_iter().chain(of_runs).collect()
    }

    fn simulate(&self, plan: &Plan<'_>, links: &[Link], watch: &dyn Watch) -> Result<Vec<Linkage>, InputError> {
        let started = Instant::now();
        let kinds: Vec<_> = cluster::<P>(plan, plan.seeds.start)?.judge().kinds().collect();
        let mut of_links: BTreeMap<Link, Judged> = links.iter().map(|&link| (link, Judged::default())).collect();
        // L2 ends with the first seed that diverges, while L5 may continue.
        let diverged = AtomicU64::new(u64::MAX);
        let judge = |seed| {
            let compares = links.contains(&Link::L2) && seed <= diverged.load(Ordering::Relaxed);
            let judged = judge(&cluster::<P>(plan, seed)?, seed, compares);
            if judged.faults.contains_key(&Link::L2) {
                diverged.fetch_min(seed, Ordering::Relaxed);
            }
            Ok(judged)
        };
        let stopped = judge_seeds(&plan.seeds, watch, judge, |batch| {
            for run in &batch {
                for (_, all) in of_links.iter_mut().filter(|(link, all)| !all.faults.contains_key(link)) {
                    all.add(run);
                }
            }
            if of_links.iter().all(|(link, all)| all.faults.contains_key(link)) {
                return ControlFlow::Break(());
            }
            ControlFlow::Continue(of_links.values().map(|all| all.steps).max().unwrap_or_default())
        })?;
        // Of one run, or of broken code, it is not expected that everything happens.
        let owes = plan.seeds.end - plan.seeds.start > 1 && plan.mutant.is_none() && plan.guard.is_none();
        let seconds = started.elapsed().as_secs_f64();
        let conclude = |(link, judged): (Link, Judged)| {
            let mut found = Conformance::begun(P::NAME, link, judged.runs, judged.steps);
            found.mutant = plan.mutant.map(ToOwned::to_owned);
            found.seconds = seconds;
            found.fired = sim::Fault::of::<P::Core>().map(|fault| (fault, judged.fired.of(fault))).collect();
            if link == Link::L2 {
                found.witnessed = kinds.iter().map(|&kind| (kind, 0)).collect();
                found.witnessed.extend(judged.witnessed);
                let silent = found.witnessed.iter().filter(|(_, times)| **times == 0).map(|(&kind, _)| kind);
                found.unwitnessed = silent.filter(|_| owes).collect();
                found.left_out = undecided(judged.undecided);
            }
            let silent = found.fired.values().any(|&times| times == 0) || !found.unwitnessed.is_empty();
            found.divergence = judged.faults.into_iter().find_map(|(of, fault)| (of == link).then_some(fault));
            let mut kept = None;
            if let Some(divergence) = found.divergence.as_mut().filter(|_| link == Link::L2 && plan.shrink)
                && let Some(seed) = divergence.seed
                && let Some((id, saved)) = keep::<P>(plan, seed)?
            {
                (divergence.id, divergence.events) = (id.clone(), saved.steps.len() - 1);
                divergence.event = saved.steps.last().and_then(|step| step.action.clone());
                divergence.explanation.clone_from(&saved.explanation);
                kept = Some((id, saved));
            }
            found.verdict = match found.divergence {
                Some(_) if link == Link::L2 => ConformVerdict::Diverged,
                Some(_) => ConformVerdict::Violated,
                None if stopped => ConformVerdict::Incomplete,
                None if owes && silent => ConformVerdict::Vacuous,
                None => ConformVerdict::Ok,
            };
            Ok((found, kept))
        };
        of_links.into_iter().map(conclude).collect()
    }

    fn model(&self) -> &'static str {
        P::Model::NAME
    }

    fn guards(&self) -> Vec<&'static str> {
        let names = |(cluster, _): (Cluster<P>, _)| {
            cluster.protocol().wrong_guards().into_iter().map(|(name, _)| name).collect()
        };
        build(&Plan::default(), Vec::new()).map(names).unwrap_or_default()
    }

    fn explore(&self, plan: &Plan<'_>, watch: &dyn Watch) -> Result<Conformance, InputError> {
        refine::<P>(plan, watch)
    }

    fn drive(&self, plan: &Plan<'_>, watch: &dyn Watch) -> Result<Linkage, InputError> {
        drive::<P>(plan, watch)
    }

    fn trace_version(&self) -> u32 {
        trace::VERSION
    }

    fn record(&self, plan: &Plan<'_>, seed: u64) -> Result<String, InputError> {
        let (cluster, constants) = build::<P>(plan, P::simulated(seed))?;
        let mut recorder = Recorder::new();
        run(&cluster, seed, |(clock, _, event, step)| {
            let sent = sent(event.node(), &step.outputs).collect();
            recorder.record(clock, event, sent);
            ControlFlow::Continue(())
        });
        Ok(recorder.finish(P::NAME, &constants))
    }

    fn tell(&self, shown: &str, text: &str) -> Result<Vec<(String, Vec<String>)>, FileError> {
        let trace = trace::read::<P>(shown, text)?;
        let mut told = Vec::new();
        // Whether the code does the same again is for `validate` to say.
        let _ = trace.replay(|line, before, step| {
            let compared = trace.cluster().judge().compare(before, &line.event, step);
            let changes = compared.map(|compared| compared.code).unwrap_or_default();
            let change = |change: Change| Some(format!("{} {}", change.path, change.after?));
            told.push((line.event.in_words(), changes.into_iter().filter_map(change).collect()));
            true
        });
        Ok(told)
    }

    fn validate(&self, shown: &str, text: &str) -> Result<Conformance, FileError> {
        Ok(trace::read::<P>(shown, text)?.judge())
    }

    fn beside_run(&self, plan: &Plan<'_>, seed: u64) -> Result<Beside, InputError> {
        let cluster = cluster::<P>(plan, seed)?;
        let mut shown = Shown::new(cluster.judge());
        run(&cluster, seed, |(_, before, event, step)| {
            if shown.add(before, &event, step) { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        Ok(shown.finish())
    }

    fn beside_trace(&self, shown: &str, text: &str) -> Result<Beside, FileError> {
        let trace = trace::read::<P>(shown, text)?;
        let mut shown = Shown::new(trace.cluster().judge());
        let _ = trace.replay(|line, before, step| shown.add(before, &line.event, step));
        Ok(shown.finish())
    }

    fn beside_kept(&self, saved: &Saved) -> Result<Beside, InputError> {
        let set = saved.settings();
        let plan = Plan { mutant: saved.mutant.as_deref(), set: &set, ..Plan::default() };
        let (cluster, _) = build::<P>(&plan, Vec::new())?;
        let mut shown = Shown::new(cluster.judge());
        follow(&cluster, saved, |state, event| {
            let step = cluster.step(state.shared(event.node()), event);
            step.is_none_or(|step| shown.add(state.node(event.node()), event, &step))
        });
        Ok(shown.finish())
    }
}
