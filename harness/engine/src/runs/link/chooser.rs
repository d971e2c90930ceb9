//! Finds the next request of a run.
//!
//! A lazy graph does not know its requests. There, a plan proposes actions until one turns out to be a request.

use super::candidates::Candidates;
use super::generator::{self, Wanted};
use super::graph::{ActionId, Graph, Growth, Listings, RunGraph};
use super::kinds::kind_name;
use super::panics;
use super::plan::{CHANGED_ARGUMENTS, Plan, Planner, Requests, is_same};
use super::record::{Record, Visit};
use super::swarm::Swarm;
use fastrand::Rng;
use proofmark_check::AnyAction;
use std::sync::Arc;

/// The progress of a run in its plan.
pub(super) struct Chooser<'a> {
    plan: &'a Plan,
    /// The choices among listed actions.
    planner: Planner<'a>,
    listings: Listings,
    /// The choices among generated actions.
    swarm: Swarm,
    rng: Rng,
    /// Number of the plan's generated actions that are used up.
    used: usize,
    /// Scratch space for the requests of a position.
    requests: Vec<ActionId>,
}

impl<'a> Chooser<'a> {
    pub(super) fn new(plan: &'a Plan, seed: u64) -> Self {
        let mut rng = Rng::with_seed(seed);
        let swarm = Swarm::new(rng.fork());
        let planner = Planner::new(plan, seed);
        Self { plan, planner, listings: Listings::default(), swarm, rng, used: 0, requests: Vec::new() }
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

        let request = if is_cancelled {
            None
        } else if self.plan.is_generated() {
            self.next_generated(graph, candidates)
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
        let states = candidates.states();
        let listed = graph.list(&states, &mut self.listings);
        visit.requests = listed.len() as u32;

        let Self { planner, listings, requests, .. } = self;
        let mut is_request = |graph: &mut RunGraph<'_>, action| {
            graph.offer_listed(&states, listings, action);
            candidates.requests(graph, requests);
            requests.contains(&action)
        };
        let mut open = listed.clone();
        let request = loop {
            let proposed = open[planner.next(graph, visit.key, visit.state, Requests::of(&open))? as usize];
            if is_request(graph, proposed) {
                break proposed;
            }
            if let Some(other) = planner.retract(graph, &mut open).into_iter().find(|&other| is_request(graph, other)) {
                planner.insert(other);
                break other;
            }
        };
        visit.chosen = listed.iter().position(|&action| action == request).map(|index| index as u32);
        Some(request)
    }

    fn next_generated(&mut self, graph: &mut RunGraph<'_>, candidates: &mut Candidates) -> Option<ActionId> {
        let generator = &*Arc::clone(graph.roles.generator.as_ref()?);
        let states = candidates.states();
        let state = &graph.state(states[0]).clone();
        let model = &graph.model.clone();

        let Self { plan, swarm, rng, used, requests, .. } = self;
        let mut request = |action: AnyAction, kind: &str| {
            let id = graph.offer_generated(&states, action, kind);
            candidates.requests(graph, requests);
            if requests.contains(&id) { Some(id) } else { None }
        };
        let step = *used;
        *used += 1;
        match plan {
            Plan::Generate { length } if step == *length => None,
            Plan::Generate { .. } => {
                swarm.begin_step();
                let mut found = None;
                generator.with_source(state, &mut |source| {
                    found = (0..MAX_DRAWS).find_map(|_| {
                        let (action, kind) = swarm.draw(source, model)?;
                        request(action, kind)
                    });
                });
                found
            }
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
            Plan::Path(_) | Plan::Script(_) | Plan::Explore { .. } | Plan::Walk { .. } => {
                unreachable!("the plan is generated")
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
