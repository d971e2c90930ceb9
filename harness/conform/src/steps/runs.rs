//! Simulated runs: trace validation checks each step, and client histories check the replies.

use super::framed::{Alarm, Framed, setup};
use super::judge::Judge;
use super::node::{Step, sent};
use super::nodes::Nodes;
use super::{Cluster, Event, ModelAction, Node, ObservedEvent, Protocol, REFINES, Run};
use crate::cluster::Event as ClusterEvent;
use crate::links::{Features, Link, Tally, feature, options, variants};
use crate::outcome::FoundDivergence;
use crate::sim::{self, Course, RecoveryCheck, Summary};
use proofmark_core::{Core, Output, Time};
use proofmark_vocabulary::Divergence;
use std::ops::ControlFlow;
use std::time::Duration;

/// The name of the property that messages do not multiply. Protocols with properties of runs have it too.
pub const NO_MESSAGE_STORM: &str = "messages do not multiply";
/// The greatest number of events in a run. A few thousand are usual.
const MAX_EVENTS: u64 = 50_000;

/// The usual number of requests in a run.
pub(super) const REQUESTS: usize = 20;

/// Simulated time without faults at the end of a run, at least.
pub const FAULT_FREE_PERIOD: Duration = Duration::from_secs(15);

/// Simulated time until faults cease, at most.
const FAULT_PERIOD: Duration = Duration::from_secs(20);

/// The actions that explain a step, or why there are none.
type Explained<P> = Result<Vec<ModelAction<P>>, Divergence>;

/// The steps that a node has taken since it last changed. Most steps of a run, such as heartbeats, repeat one of them.
struct Idle<P: Protocol>(Vec<IdleStep<P>>);

struct IdleStep<P: Protocol> {
    event: Event<P::Core>,
    outputs: Vec<Output<P::Core>>,
    verdict: Option<Explained<P>>,
}

impl<P: Protocol> Idle<P> {
    /// Returns the verdict of [`Judge::decide`].
    fn decide(
        &mut self,
        judge: &Judge<P>,
        before: &Node<P::Core>,
        event: &Event<P::Core>,
        step: &Step<P::Core>,
    ) -> Option<Explained<P>> {
        if judge.code.scenario.relies_on_clocks || *before != *step.after {
            self.0.clear();
            return judge.decide(before, event, step);
        }
        if let Some(known) =
            self.0.iter().rev().take(16).find(|known| known.event == *event && known.outputs == step.outputs)
        {
            return known.verdict.clone();
        }
        let verdict = judge.decide(before, event, step);
        self.0.push(IdleStep { event: event.clone(), outputs: step.outputs.clone(), verdict: verdict.clone() });
        verdict
    }
}

impl Tally {
    /// Counts the verdict on a step of a run.
    pub(super) fn step<P: Protocol>(
        &mut self,
        judge: &Judge<P>,
        event: &Event<P::Core>,
        verdict: Option<&Explained<P>>,
    ) {
        self.steps += 1;
        match verdict {
            None => self.undecided += 1,
            Some(Ok(actions)) => {
                for action in actions {
                    self.witness(judge.kind(action));
                }
            }
            Some(Err(why)) => {
                let steps = self.steps;
                self.offer(Link::TraceValidation, &|| FoundDivergence {
                    mismatch: why.into(),
                    ..fault(REFINES, steps, event.in_words(), why.to_string())
                });
            }
        }
    }

    fn witness(&mut self, kind: &'static str) {
        *self.validated.witnessed.entry(kind).or_default() += 1;
    }
}

/// Returns a divergence without its place.
pub(super) fn fault(evidence: &str, events: u64, event: String, why: String) -> FoundDivergence {
    FoundDivergence { events: events as usize, ..FoundDivergence::new(evidence, event, why) }
}

/// An event of the simulator as events of a cluster. A node that stops while it writes has written all of a step or
/// none.
fn events<C: Core>(event: &ClusterEvent<Framed<C>>) -> Vec<Event<C>> {
    match event {
        ClusterEvent::Receive(message) => vec![Event::Receive(message.clone())],
        ClusterEvent::Request(node, request) => vec![Event::Request(*node, request.clone())],
        ClusterEvent::Fire(node, Alarm::Timer(timer)) => vec![Event::Fire(*node, timer.clone())],
        ClusterEvent::Fire(node, Alarm::Synced) => vec![Event::Sync(*node)],
        ClusterEvent::Crash(node) => vec![Event::Crash(*node)],
        ClusterEvent::Restart(node) => vec![Event::Restart(*node)],
        ClusterEvent::Torn { cause, kept } => {
            let written = if *kept > 0 { events(cause) } else { Vec::new() };
            written.into_iter().chain([Event::Crash(cause.node())]).collect()
        }
    }
}

/// A step of a run: the time on the node's clock, the node before the step, the event, and its effects.
pub(super) type RunStep<'a, C> = (Time, &'a Node<C>, Event<C>, &'a Step<C>);

/// Runs the simulator. `see` gets each step, and says whether the run goes on. Returns the nodes at the end
/// and, if the run has forks, its features until faults end.
pub(super) fn run<P: Protocol>(
    cluster: &Cluster<P>,
    course: &Course,
    see: &mut dyn FnMut(RunStep<'_, P::Core>) -> ControlFlow<()>,
) -> (Vec<Node<P::Core>>, Summary, Features) {
    let (seed, mut features, mut count) = (course.seed, Features::new(), 0);
    let mut nodes = Nodes::down(cluster.scenario());
    let starts = nodes.starts();
    let mut take = |clock: Time, event: Event<P::Core>, fork_at: Option<u64>| {
        let Some((before, step)) = nodes.take(clock, &event) else { return ControlFlow::Continue(()) };
        if let Some(events) = fork_at {
            let outputs = step.outputs.iter().map(variants).collect();
            note_feature(&mut features, feature(variants(&event), outputs, !step.synced.is_empty()), events);
        }
        see((clock, &before, event, &step))
    };
    // The nodes have started before the first event of the simulator.
    let _ = starts.map(|start| take(Time::default(), start, None)).try_for_each(|flow| flow);
    let simulated = setup::<P>(cluster.scenario(), seed);
    let requests = cluster.scenario().requests_per_run;
    let mut options = sim::Options {
        most_events: MAX_EVENTS,
        most_time: FAULT_PERIOD + FAULT_FREE_PERIOD,
        ..options(seed, requests)
    };
    if cluster.scenario().relies_on_clocks {
        options.faults = options.faults.without(sim::Fault::Jump);
    }
    // More requests do not take longer.
    options.pause.most = options.pause.most * REQUESTS as u32 / requests.max(REQUESTS) as u32;
    let summary = sim::follow(&simulated, &options, course, &mut |sim_event, faults_ended| {
        count += 1;
        let mut fork_at = (!course.forks.is_empty() && !faults_ended).then_some(count);
        events(sim_event.event).into_iter().try_for_each(|event| take(sim_event.clock, event, fork_at.take()))
    });
    (nodes.into_all(), summary, features)
}

/// Records after how many events a feature first occurred.
fn note_feature(features: &mut Features, feature: u64, events: u64) {
    features.entry(feature).or_insert(events);
}

/// Judges a run by some links. If `checks_recovery`, that includes a [`RecoveryCheck`].
pub(super) fn judge<P: Protocol>(
    cluster: &Cluster<P>,
    course: &Course,
    links: &[Link],
    checks_recovery: bool,
) -> Tally {
    let (compares, watches_clients) =
        (links.contains(&Link::TraceValidation), links.contains(&Link::ClientHistories) && !course.ends_early);
    let (mut found, mut steps) = (Tally { runs: 1, ..Tally::default() }, Vec::new());
    let mut idle: Vec<_> = cluster.scenario().configs.iter().map(|_| Idle(Vec::new())).collect();
    let mut recovery = checks_recovery.then(|| RecoveryCheck::<P::Core>::new(&cluster.scenario().configs, course.seed));
    let (nodes, summary, features) = run(cluster, course, &mut |(_, before, event, step)| {
        if let Some(recovery) = &mut recovery {
            let checkpoint =
                || cluster.protocol().checkpoint_of(step.after.core().filter(|_| !step.after.is_unsynced())?);
            recovery.see(event.node(), &step.synced, checkpoint, || event.in_words());
            if let Event::Crash(node) = event {
                recovery.crash(node);
            }
        }
        if compares {
            let verdict = idle[event.node().index()].decide(cluster.judge(), before, &event, step);
            found.step(cluster.judge(), &event, verdict.as_ref());
        } else {
            found.steps += 1;
        }
        if watches_clients {
            let reply =
                |output: &Output<P::Core>| if let Output::Reply(reply) = output { Some(reply.clone()) } else { None };
            steps.push(ObservedEvent { event, replies: step.outputs.iter().filter_map(reply).collect() });
        }
        ControlFlow::Continue(())
    });
    found.add_recovery(recovery);
    let of_clients = if !watches_clients {
        Ok(())
    } else if summary.total() >= MAX_EVENTS {
        Err((NO_MESSAGE_STORM, format!("the run has {MAX_EVENTS} events after {} s", summary.duration.as_secs())))
    } else {
        let run = Run::new(steps, nodes);
        let verdict = cluster.protocol().judge_run(&run);
        if run.is_incomplete() {
            found.incomplete.insert(Link::ClientHistories);
        }
        verdict
    };
    if let Err((evidence, why)) = of_clients {
        let events = found.steps;
        found.offer(Link::ClientHistories, &|| fault(evidence, events, String::new(), why.clone()).of_whole_run());
    }
    Tally { fired: summary.fired, features, ..found }
}

/// Describes the requests, crashes, restarts and events with replies in the run of a seed, each with its number.
pub(super) fn client_events<P: Protocol>(cluster: &Cluster<P>, seed: u64) -> Vec<(usize, String)> {
    let (mut shown, mut number) = (Vec::new(), 0);
    run(cluster, &Course::of(seed), &mut |(_, _, event, step)| {
        number += 1;
        let reply = |output: &Output<P::Core>| {
            if let Output::Reply(reply) = output { Some(format!("; it replies {reply:?}")) } else { None }
        };
        let replies: String = step.outputs.iter().filter_map(reply).collect();
        let is_start = number <= cluster.scenario().configs.len();
        if !replies.is_empty() || !is_start && matches!(event, Event::Request(..) | Event::Crash(_) | Event::Restart(_))
        {
            shown.push((number, format!("{}{replies}", event.in_words())));
        }
        ControlFlow::Continue(())
    });
    shown
}

/// The events of a run up to the first step that the model does not have, without those that are not needed for it.
/// The starts of the nodes are not among them.
pub(super) fn shortest<P: Protocol>(cluster: &Cluster<P>, course: &Course) -> Vec<Event<P::Core>> {
    let mut events = Vec::new();
    run(cluster, course, &mut |(clock, before, event, step)| {
        let diverges = matches!(cluster.judge().decide(before, &event, step), Some(Err(_)));
        events.push((clock, event));
        if diverges { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    events.drain(..cluster.scenario().configs.len());
    let events = crate::links::shrink_events(events, |events| still_diverges(cluster, events));
    events.into_iter().map(|(_, event)| event).collect()
}

/// Returns those of the events that can happen, up to the one that the model does not have, `None` if it has all.
fn still_diverges<P: Protocol>(
    cluster: &Cluster<P>,
    events: &[(Time, Event<P::Core>)],
) -> Option<Vec<(Time, Event<P::Core>)>> {
    let mut nodes = Nodes::down(cluster.scenario());
    let starts: Vec<_> = nodes.starts().map(|start| (Time::default(), start)).collect();
    let (mut in_flight, mut happened) = (Vec::new(), Vec::new());
    for (clock, event) in starts.iter().chain(events) {
        let is_possible = match event {
            Event::Receive(message) => in_flight.contains(message),
            Event::Request(node, request) => nodes.core(*node).is_some_and(|core| P::is_possible(core, request)),
            _ => true,
        };
        if !is_possible {
            continue;
        }
        let Some((before, step)) = nodes.take(*clock, event) else { continue };
        in_flight.extend(sent(event.node(), &step.outputs));
        happened.push((*clock, event.clone()));
        if let Some(Err(_)) = cluster.judge().decide(&before, event, &step) {
            happened.drain(..starts.len());
            return Some(happened);
        }
    }
    None
}
