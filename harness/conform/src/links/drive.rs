//! Model-driven tests: checks that the code can be driven through every step of the model.
//!
//! A set of paths covers every step of the model at a bound. For each step, the driver searches for an event of the
//! real cluster that the mapping explains by that action, possibly after some stuttering events. A step that no reached
//! state of the code can take is a divergence, unless the mapping declares it omitted or optional. An omitted step that
//! the code does take is a divergence too.

use super::runs::{LinkResult, Plan, build, enabled_kinds};
use super::{Link, Linked, SpecOf};
use crate::cluster::{Cluster, State, System};
use crate::counts::Counts;
use crate::mapping::{Mapping, Refines, SpecAction, SpecState};
use crate::outcome::{Conformance, FoundDivergence};
use foldhash::fast::FixedState;
use proofmark_base::Verdict;
use proofmark_check::Watch;
use proofmark_check::distinct::Distinct;
use proofmark_check::internal::cover;
use proofmark_check::text::plural;
use proofmark_input::names::InputError;
use proofmark_vocabulary::{Describe, Model, follow};
use std::collections::{BTreeMap, HashSet, VecDeque};
use std::time::Instant;

/// Drives the paths of a system's model.
pub(super) fn drive<S: Linked>(plan: &Plan<'_>, watch: &dyn Watch) -> Result<LinkResult, InputError> {
    let started = Instant::now();
    let built = build::<S>(&S::driven(), plan)?;
    let graph = Graph::<S>::of(&built.mapping);
    let mut driver = Driver {
        cluster: &built.cluster,
        refines: Refines::instance(built.cluster.system().mapping(), 0),
        reached: vec![Vec::new(); graph.states.len()],
        driven: graph.steps.iter().map(|steps| vec![0; steps.len()]).collect(),
        graph,
        events: 0,
    };
    let start = built.cluster.init_states().swap_remove(0);
    driver.reached[0].push(start.clone());
    let successors: Vec<Vec<u32>> =
        driver.graph.steps.iter().map(|steps| steps.iter().map(|s| s.to).collect()).collect();
    let paths = cover(&successors, &[0], MAX_PATH_LENGTH);
    let runs = paths.len();
    for path in paths {
        if watch.interrupted() {
            break;
        }
        driver.drive_path(&start, &path.edges);
    }
    while !watch.interrupted() && driver.retry_undriven() {}
    driver.retry_from_other_starts(&start, watch);

    let mut found = Conformance::new(S::NAME, Link::ModelDrivenTests, runs, driver.events);
    found.mutant = plan.mutant.map(ToOwned::to_owned);
    found.witnessed = driver.witnessed();
    found.left_out = driver.left_out();
    if watch.interrupted() {
        found.verdict = Verdict::Incomplete;
    } else if let Some(divergence) = driver.refused().or_else(|| driver.wrongly_left_out()) {
        found.verdict = Verdict::Diverged;
        found.divergence = Some(divergence);
    } else if driver.graph.cut {
        found.verdict = Verdict::Incomplete;
    }
    found.seconds = started.elapsed().as_secs_f64();
    Ok((found, None))
}

/// The state graph of the model, without stuttering steps and omitted steps.
struct Graph<S: Linked> {
    states: Vec<SpecState<S::Mapping>>,
    steps: Vec<Vec<Step<S>>>,
    /// The steps that the mapping omits, each with the index of its state.
    not_driven: Vec<(usize, SpecAction<S::Mapping>)>,
    /// Number of omitted steps for each reason.
    left_out: BTreeMap<&'static str, u64>,
    /// Whether the model has more states than the limit.
    cut: bool,
}

/// A step of the model.
struct Step<S: Linked> {
    action: SpecAction<S::Mapping>,
    to: u32,
    /// The reason why the code need not take the step, if any.
    open: Option<&'static str>,
}

impl<S: Linked> Graph<S> {
    fn of(mapping: &S::Mapping) -> Self {
        let spec = mapping.spec();
        let mut graph = Self {
            states: Vec::new(),
            steps: Vec::new(),
            not_driven: Vec::new(),
            left_out: BTreeMap::new(),
            cut: false,
        };
        let mut states = Distinct::of(spec.init_states());
        let mut actions = Vec::new();
        while graph.steps.len() < states.all().len() && !graph.cut {
            let at = graph.steps.len();
            let state = states.all()[at].clone();
            let mut steps = Vec::new();
            spec.actions(&state, &mut actions);
            for action in actions.drain(..) {
                let Some(next) = spec.next_state(&state, action.clone()).filter(|next| *next != state) else {
                    continue;
                };
                if let Some(reason) = mapping.leaves_out(&state, &action) {
                    *graph.left_out.entry(reason).or_default() += 1;
                    graph.not_driven.push((at, action));
                    continue;
                }
                let open = mapping.leaves_open(&state, &action);
                steps.push(Step { action, to: states.insert(next), open });
            }
            graph.steps.push(steps);
            graph.cut = states.all().len() > MAX_STATES;
        }
        graph.states = states.into_vec();
        graph.steps.resize_with(graph.states.len(), Vec::new);
        graph
    }
}

/// The actions that explain an event, and the state of the code after it.
type Advance<S> = (Vec<SpecAction<<S as Linked>::Mapping>>, State<<S as System>::Core>);

/// A predicate on the actions that explain an event, which selects the goal of a search.
type IsWanted<'a, S> = dyn Fn(&[SpecAction<<S as Linked>::Mapping>]) -> bool + 'a;

struct Driver<'a, S: Linked> {
    cluster: &'a Cluster<S>,
    refines: Refines<S::Mapping>,
    graph: Graph<S>,
    /// States of the code that stand for each state of the model, a few of each.
    reached: Vec<Vec<State<S::Core>>>,
    /// Number of times that each step was driven.
    driven: Vec<Vec<u64>>,
    events: u64,
}

impl<S: Linked> Driver<'_, S> {
    /// Drives the code along a path as far as it goes.
    fn drive_path(&mut self, start: &State<S::Core>, path: &[u32]) {
        let (mut at, mut state, mut path) = (0, start.clone(), path);
        while let [edge, rest @ ..] = path {
            let Some((actions, after)) = self.advance(&state, at, *edge as usize) else { return };
            let Some(end) = self.take(at, &actions) else { return };
            self.keep(end, &after);
            // One event may do several steps of the model: the path goes on if they are its next ones.
            let ahead = 1 + self.agreeing(at, *edge, &actions, rest);
            if ahead < actions.len() {
                return;
            }
            (at, state, path) = (end, after, &path[ahead..]);
        }
    }

    /// Returns the number of the path's next edges that match the remaining actions of an event.
    fn agreeing(&self, at: usize, edge: u32, actions: &[SpecAction<S::Mapping>], rest: &[u32]) -> usize {
        let mut at = self.graph.steps[at][edge as usize].to as usize;
        let mut agreed = 0;
        for (edge, action) in rest.iter().zip(&actions[1..]) {
            let step = &self.graph.steps[at][*edge as usize];
            if step.action != *action {
                break;
            }
            (at, agreed) = (step.to as usize, agreed + 1);
        }
        agreed
    }

    /// Tries each undriven step from every known state of the code. Returns whether any succeeded.
    fn retry_undriven(&mut self) -> bool {
        let mut more = false;
        for at in 0..self.graph.states.len() {
            for edge in 0..self.graph.steps[at].len() {
                if self.driven[at][edge] > 0 {
                    continue;
                }
                for state in self.reached[at].clone() {
                    if let Some((actions, after)) = self.advance(&state, at, edge)
                        && let Some(end) = self.take(at, &actions)
                    {
                        self.keep(end, &after);
                        more = true;
                        break;
                    }
                }
            }
        }
        more
    }

    /// Retries the undriven steps from other states of the code that map to the model's initial state.
    fn retry_from_other_starts(&mut self, start: &State<S::Core>, watch: &dyn Watch) {
        let mut starts = Vec::new();
        self.search(start, &mut |state| starts.push(state.clone()), &|_| false);
        while let Some((at, edge)) = self.first_refused() {
            let shortest_path = self.shortest_path(at, edge as u32);
            for start in &starts {
                if watch.interrupted() || self.driven[at][edge] > 0 {
                    break;
                }
                self.drive_path(start, &shortest_path);
            }
            if self.driven[at][edge] == 0 {
                // One step that the code refuses is enough.
                return;
            }
        }
    }

    /// Returns the first required step that was not driven. Prefers one from a state that the code has reached.
    fn first_refused(&self) -> Option<(usize, usize)> {
        let is_required =
            |at: usize, edge: &usize| self.driven[at][*edge] == 0 && self.graph.steps[at][*edge].open.is_none();
        let not_driven =
            |at: usize| (0..self.driven[at].len()).find(|edge| is_required(at, edge)).map(|edge| (at, edge));
        let refused = (0..self.graph.states.len()).filter_map(not_driven);
        refused.min_by_key(|&(at, _)| (self.reached[at].is_empty(), at))
    }

    /// Returns a shortest path through the model that ends with this step.
    fn shortest_path(&self, at: usize, edge: u32) -> Vec<u32> {
        let mut back: Vec<Option<(usize, u32)>> = vec![None; self.graph.states.len()];
        let mut queue = VecDeque::from([0]);
        while let Some(from) = queue.pop_front().filter(|&from| from != at) {
            for (edge, step) in (0..).zip(&self.graph.steps[from]) {
                let to = step.to as usize;
                if to != 0 && back[to].is_none() {
                    back[to] = Some((from, edge));
                    queue.push_back(to);
                }
            }
        }
        let mut shortest_path = vec![edge];
        let mut here = at;
        while let Some((from, edge)) = back[here] {
            shortest_path.push(edge);
            here = from;
        }
        shortest_path.reverse();
        shortest_path
    }

    /// The actions of an event that begins with this step of the model, and the state of the code after it.
    fn advance(&mut self, state: &State<S::Core>, at: usize, edge: usize) -> Option<Advance<S>> {
        let wanted = self.graph.steps[at][edge].action.clone();
        self.search(state, &mut |_| (), &|actions| actions.first() == Some(&wanted))
    }

    /// Searches breadth first, through a limited number of stuttering events, for an event whose explanation is wanted.
    /// Passes each intermediate state to `passed`.
    fn search(
        &mut self,
        state: &State<S::Core>,
        passed: &mut dyn FnMut(&State<S::Core>),
        is_wanted: &IsWanted<'_, S>,
    ) -> Option<Advance<S>> {
        let mut seen = HashSet::with_hasher(FixedState::default());
        seen.insert(state.clone());
        let mut queue = VecDeque::from([(state.clone(), 0)]);
        let mut events = Vec::new();
        while let Some((before, depth)) = queue.pop_front() {
            self.cluster.actions(&before, &mut events);
            for event in std::mem::take(&mut events) {
                let Some(after) = self.cluster.next_state(&before, event.clone()) else { continue };
                self.events += 1;
                match follow(&self.refines, &before, &event, &after).ok() {
                    Some(actions) if actions.is_empty() => {
                        let is_near = depth < MAX_STUTTERS && seen.len() < MAX_SEEN;
                        if is_near && seen.insert(after.clone()) {
                            passed(&after);
                            queue.push_back((after, depth + 1));
                        }
                    }
                    Some(actions) if is_wanted(&actions) => return Some((actions, after)),
                    // Another step of the model, or none at all, which other links find.
                    _ => {}
                }
            }
        }
        None
    }

    /// Marks the steps of these actions as driven, and returns the last state. Returns `None` if the graph omits one.
    fn take(&mut self, mut at: usize, actions: &[SpecAction<S::Mapping>]) -> Option<usize> {
        for action in actions {
            let edge = self.graph.steps[at].iter().position(|step| step.action == *action)?;
            self.driven[at][edge] += 1;
            at = self.graph.steps[at][edge].to as usize;
        }
        Some(at)
    }

    /// Remembers a state of the code, if few are known that stand for the same.
    fn keep(&mut self, at: usize, state: &State<S::Core>) {
        let known = &mut self.reached[at];
        if known.len() < MAX_CODE_STATES && !known.contains(state) {
            known.push(state.clone());
        }
    }

    /// Returns the number of driven steps of each kind of action.
    fn witnessed(&self) -> BTreeMap<&'static str, u64> {
        let mut witnessed = Counts::of_kinds(&enabled_kinds(self.refines.mapping().spec()));
        for (steps, driven) in self.graph.steps.iter().zip(&self.driven) {
            for (step, _) in steps.iter().zip(driven).filter(|(_, times)| **times > 0) {
                witnessed.add(&[self.kind(&step.action)]);
            }
        }
        witnessed.0
    }

    /// Returns, for each reason, the number of steps that are omitted, or optional and not driven.
    fn left_out(&self) -> BTreeMap<&'static str, u64> {
        let mut left_out = self.graph.left_out.clone();
        for (steps, driven) in self.graph.steps.iter().zip(&self.driven) {
            let not_driven = steps.iter().zip(driven).filter(|(_, times)| **times == 0);
            for reason in not_driven.filter_map(|(step, _)| step.open) {
                *left_out.entry(reason).or_default() += 1;
            }
        }
        left_out
    }

    fn kind(&self, action: &SpecAction<S::Mapping>) -> &'static str {
        let spec = self.refines.mapping().spec();
        spec.action_kinds().get(spec.action_kind(action)).copied().unwrap_or("action")
    }

    /// The first step of the model that the code does not take.
    fn refused(&self) -> Option<FoundDivergence> {
        let (at, edge) = self.first_refused()?;
        let action = &self.graph.steps[at][edge].action;
        let why = match self.reached[at].len() {
            0 => "the code does not reach the state before this step".to_owned(),
            n => {
                let states = plural(n, "matching state", "matching states");
                format!("no event of the code takes this step, from {states}")
            }
        };
        Some(self.divergence(at, action, self.kind(action), &why))
    }

    /// A step that is left out by intention, and that the code takes.
    fn wrongly_left_out(&mut self) -> Option<FoundDivergence> {
        let left_out = std::mem::take(&mut self.graph.not_driven);
        left_out.iter().find_map(|(at, action)| {
            let states = self.reached[*at].clone();
            let taken = states.iter().any(|state| {
                self.search(state, &mut |_| (), &|actions| actions == std::slice::from_ref(action)).is_some()
            });
            taken.then(|| {
                self.divergence(*at, action, "left out", "the mapping exempts this step, but the code takes it")
            })
        })
    }

    fn divergence(&self, at: usize, action: &SpecAction<S::Mapping>, evidence: &str, why: &str) -> FoundDivergence {
        let spec: &SpecOf<S> = self.refines.mapping().spec();
        let state = spec.value(&self.graph.states[at]).to_string();
        FoundDivergence::of_missing_step(evidence, why, spec.action_in_words(action), &state)
    }
}

/// Maximum number of states of the model.
const MAX_STATES: usize = 50_000;
/// Maximum length of a path.
const MAX_PATH_LENGTH: usize = 60;
/// Maximum number of consecutive stuttering events that are tried.
const MAX_STUTTERS: usize = 4;
/// Maximum number of states of the code in one search.
const MAX_SEEN: usize = 400;
/// Maximum number of states of the code that are kept for one state of the model.
const MAX_CODE_STATES: usize = 4;
