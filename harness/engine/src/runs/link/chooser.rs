//! Finds the next request of a run.
//!
//! A lazy graph does not know its requests. There, a plan proposes actions until one turns out to be a request.

use super::candidates::Candidates;
use super::generator::{self, Generator, Wanted};
use super::graph::{ActionId, Graph, Growth, Listings, RunGraph, StateId};
use super::kinds::kind_name;
use super::panics;
use super::plan::{CHANGED_ARGUMENTS, Plan, Planner, Requests, is_same};
use super::record::{Record, Visit};
use super::swarm::{Drawn, Swarm};
use fastrand::Rng;
use proofmark_check::AnyAction;

/// The progress of a run in its plan.
pub(super) struct Chooser<'a> {
    plan: &'a Plan,
    /// The choices among listed actions.
    planner: Planner<'a>,
    listings: Listings,
    generator: Option<&'a dyn Generator>,
    /// The choices among generated actions, if the plan draws new ones.
    swarm: Option<Swarm<'a>>,
    rng: Rng,
    /// Number of the plan's generated actions that are used up.
    used: usize,
    /// Scratch space for the states and the requests of a position.
    states: Vec<StateId>,
    requests: Vec<ActionId>,
}

impl<'a> Chooser<'a> {
    pub(super) fn new(plan: &'a Plan, seed: u64, generator: Option<&'a dyn Generator>) -> Self {
        let mut rng = Rng::with_seed(seed);
        let swarm_rng = rng.fork();
        let swarm = match (plan, generator) {
            (Plan::Generate { .. }, Some(generator)) => Some(Swarm::new(generator.source(), swarm_rng)),
            _ => None,
        };
        let planner = Planner::new(plan, seed);
        Self {
            plan,
            planner,
            listings: Listings::default(),
            generator,
            swarm,
            rng,
            used: 0,
            states: Vec::new(),
            requests: Vec::new(),
        }
    }

    /// Returns the current position, and the next request unless the run ends. `retrace` calls [`retrace`] for the run.
    pub(super) fn next(
        &mut self,
        graph: &mut RunGraph<'_>,
        candidates: &mut Candidates,
        is_cancelled: bool,
        retrace: &dyn Fn(),
    ) -> (Visit, Option<ActionId>) {
        let key = candidates.key(graph);
        let mut visit = Visit { key, state: candidates.all[0].state, requests: 0, chosen: None };
        if !graph.is_lazy() {
            let (requests, index) = if let Some(state) = candidates.sole_state(graph) {
                (graph.requests_of(state), graph.index_of(state))
            } else {
                candidates.requests(graph, &mut self.requests);
                (&self.requests[..], None)
            };
            visit.requests = requests.len() as u32;
            if !is_cancelled {
                visit.chosen = self.planner.next(graph, key, visit.state, Requests { all: requests, index });
            }
            return (visit, visit.chosen.map(|chosen| requests[chosen as usize]));
        }

        self.states.clear();
        for candidate in &candidates.all {
            self.states.push(candidate.state);
        }
        let request = if is_cancelled {
            None
        } else if let Plan::Generate { length } = *self.plan {
            if self.used < length { self.next_drawn(graph, candidates) } else { None }
        } else if self.plan.is_generated() {
            self.next_regenerated(graph, candidates)
        } else if graph.may_omit_variables() {
            self.next_listed(graph, candidates, &mut visit)
        } else {
            // Here each state comes from the previous one, so a long walk may overflow a counter that `==` omits. The
            // run then ends. Any other panic of the model recurs, and fails the test.
            panics::tolerate(|| self.next_listed(graph, candidates, &mut visit)).unwrap_or_else(|| {
                retrace();
                None
            })
        };
        (visit, request)
    }

    /// Chooses among the listed actions. The visit counts those instead of the requests.
    fn next_listed(
        &mut self,
        graph: &mut RunGraph<'_>,
        candidates: &mut Candidates,
        visit: &mut Visit,
    ) -> Option<ActionId> {
        let Self { planner, listings, states, requests: open, .. } = self;
        graph.list(states, listings);
        let listed = &listings.requestable;
        visit.requests = listed.len() as u32;

        let mut is_request = |graph: &mut RunGraph<'_>, action| {
            graph.offer_listed(listings, action);
            candidates.allow(graph, action)
        };
        open.clone_from(listed);
        let request = loop {
            let proposed = open[planner.next(graph, visit.key, visit.state, Requests::of(open))? as usize];
            if is_request(graph, proposed) {
                break proposed;
            }
            if let Some(other) = planner.retract(graph, open).into_iter().find(|&other| is_request(graph, other)) {
                planner.insert(other);
                break other;
            }
        };
        visit.chosen = listed.iter().position(|&action| action == request).map(|index| index as u32);
        Some(request)
    }

    /// Draws new actions until one can be requested.
    fn next_drawn(&mut self, graph: &mut RunGraph<'_>, candidates: &mut Candidates) -> Option<ActionId> {
        let swarm = self.swarm.as_mut()?;
        self.used += 1;
        swarm.begin_step(graph.state(self.states[0]));
        for _ in 0..MAX_DRAWS {
            let Some(Drawn { action, kind }) = swarm.draw(&graph.model) else { continue };
            let id = graph.offer_generated(&self.states, action, kind);
            if candidates.allow(graph, id) {
                return Some(id);
            }
        }
        None
    }

    /// Generates the plan's next action again, or one like it.
    fn next_regenerated(&mut self, graph: &mut RunGraph<'_>, candidates: &mut Candidates) -> Option<ActionId> {
        let generator = self.generator?;
        let Self { plan, rng, used, states, .. } = self;
        let state = &graph.state(states[0]).clone();
        let model = &graph.model.clone();

        let mut request = |action: AnyAction, kind: &str| {
            let id = graph.offer_generated(states, action, kind);
            candidates.allow(graph, id).then_some(id)
        };
        let step = *used;
        *used += 1;
        match plan {
            Plan::Regenerate(script) => {
                let (text, origin) = script.get(step)?;
                let action = generator::find(generator, state, Wanted::Text(text), origin)?;
                let kind = kind_name(model, &action);
                request(action, &kind)
            }
            Plan::Actions(actions) | Plan::Similar(actions) => (step..actions.len()).find_map(|index| {
                *used = index + 1;
                let wanted = &actions[index];
                let kind = kind_name(model, wanted);
                let may_vary = matches!(plan, Plan::Similar(_));
                if !may_vary || rng.f32() >= CHANGED_ARGUMENTS {
                    let found = generator::find(generator, state, Wanted::Action(wanted), generator::origin(wanted)?);
                    let same = found.and_then(|action| request(action, &kind));
                    if same.is_some() || !may_vary {
                        return same;
                    }
                }
                let drawn = (0..SIMILAR_DRAWS).filter_map(|_| generator::draw(generator, state, rng.u64(..)));
                drawn.filter(|action| kind_name(model, action) == kind).find_map(|action| request(action, &kind))
            }),
            Plan::Path(_) | Plan::Script(_) | Plan::Explore { .. } | Plan::Walk { .. } | Plan::Generate { .. } => {
                unreachable!("the plan has generated actions")
            }
        }
    }
}

/// Computes the successors of each state of a run whose requests alone decide the state. Like the shared graph, it
/// keeps the first of all equal states.
///
/// # Panics
/// If the model does.
pub(super) fn retrace(shared: &Graph, record: &Record) {
    let initial = vec![shared.state(record.initial).clone()];
    let mut graph = RunGraph::Own(Box::new(shared.starting_at(initial, Growth::WHOLE)));
    let mut state = 0;
    graph.expand(state);
    for request in &record.requests {
        let edge = graph.edges_of(state).iter().find(|edge| is_same(graph.action(edge.action), request));
        state = edge.map_or(state, |edge| edge.to);
        graph.expand(state);
    }
}

/// Number of generated actions that cannot be requested, after which a walk ends.
const MAX_DRAWS: usize = 200;
/// Number of draws in which a similar run looks for an action of a kind.
const SIMILAR_DRAWS: usize = 32;
