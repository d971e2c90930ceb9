//! Chooses the requests of a run.

use super::generator::{self, Origin};
use super::graph::{ActionId, Graph, Index, StateId};
use super::kinds::kind_name;
use super::map::{Hop, Map};
use fastrand::Rng;
use foldhash::quality::FixedState;
use proofmark_check::AnyAction;
use proofmark_check::internal::debug_line;
use std::collections::HashSet;
use std::hash::BuildHasher;
use std::sync::Arc;

/// The way in which a run chooses its requests.
#[derive(Clone)]
pub(super) enum Plan {
    /// Requests these actions of the shared graph.
    Path(Vec<ActionId>),
    /// Requests these actions, and skips those that cannot be requested.
    Actions(Vec<AnyAction>),
    /// Requests actions of the same kinds as these, with other arguments where it must, and sometimes where it need not.
    Similar(Vec<AnyAction>),
    /// Requests the actions with these `Debug` texts, and ends at one that cannot be requested.
    Script(Vec<String>),
    /// Follows a route as long as the code does, and then goes from one untried request to the next.
    Explore { route: Vec<Hop>, map: Arc<Map>, length: usize },
    /// Requests random actions. With a map, it prefers untried ones.
    Walk { length: usize, map: Option<Arc<Map>> },
    /// Requests generated actions.
    Generate { length: usize },
    /// Like `Script`, for generated actions.
    Regenerate(Vec<(String, Origin)>),
}

impl Plan {
    /// Returns the plan for the texts of saved actions. Listed actions have no origins.
    pub(super) fn of_script(texts: &[String], origins: &[Origin]) -> Self {
        if origins.is_empty() {
            return Self::Script(texts.to_vec());
        }
        Self::Regenerate(texts.iter().cloned().zip(origins.iter().cloned()).collect())
    }

    /// Returns the usual number of steps of a run, or 0 if that is not known.
    pub(super) fn expected_steps(&self) -> usize {
        match self {
            Self::Path(actions) => actions.len(),
            Self::Walk { length, .. } | Self::Generate { length } => *length,
            Self::Actions(_) | Self::Similar(_) | Self::Script(_) | Self::Explore { .. } | Self::Regenerate(_) => 0,
        }
    }

    /// Returns whether the actions are generated. A run has either only those, or none.
    pub(super) fn is_generated(&self) -> bool {
        match self {
            Self::Generate { .. } | Self::Regenerate(_) => true,
            Self::Actions(actions) | Self::Similar(actions) => actions.first().and_then(generator::origin).is_some(),
            Self::Path(_) | Self::Script(_) | Self::Explore { .. } | Self::Walk { .. } => false,
        }
    }
}

/// The actions that can be requested at a position.
#[derive(Clone, Copy)]
pub(super) struct Requests<'a> {
    pub(super) all: &'a [ActionId],
    /// Their index, if they are those of one state that has many. It makes the choices faster, but changes none.
    pub(super) index: Option<&'a Index>,
}

impl<'a> Requests<'a> {
    pub(super) fn of(all: &'a [ActionId]) -> Self {
        Self { all, index: None }
    }

    fn position(self, action: ActionId) -> Option<usize> {
        match self.index {
            Some(index) => index.position(action),
            None => self.all.iter().position(|&request| request == action),
        }
    }

    /// Like [`Self::position`], for an action that may come from another graph.
    fn find(self, graph: &Graph, action: &AnyAction) -> Option<usize> {
        if let Some(index) = self.index
            && let Some(id) = graph.find_by_text(action)
        {
            return index.position(id);
        }
        self.all.iter().position(|&request| is_same(graph.action(request), action))
    }

    /// Calls a function for each kind, in the order of their first requests. `counts` gets the number of each.
    fn count_kinds(self, graph: &Graph, counts: &mut [u32], mut visit: impl FnMut(usize)) {
        if let Some(index) = self.index {
            for (kind, positions) in &index.kinds {
                counts[*kind] = positions.len() as u32;
                visit(*kind);
            }
            return;
        }
        for &action in self.all {
            let kind = graph.kind(action);
            counts[kind] += 1;
            if counts[kind] == 1 {
                visit(kind);
            }
        }
    }

    /// Returns the position of the request that follows this many others of its kind.
    fn nth_of_kind(self, graph: &Graph, kind: usize, number: usize) -> usize {
        let position = match self.index {
            Some(index) => index.kinds.iter().find(|(other, _)| *other == kind).map(|(_, all)| all[number] as usize),
            None => (0..self.all.len()).filter(|&position| graph.kind(self.all[position]) == kind).nth(number),
        };
        position.expect("the kind has that many actions")
    }
}

/// The progress of a run in a plan of listed actions.
pub(super) struct Planner<'a> {
    plan: &'a Plan,
    rng: Rng,
    /// Number of the plan's items that are used up.
    used: usize,
    /// The actions so far.
    history: Vec<ActionId>,
    /// The requests that this run has tried, and that the map does not know yet.
    tried: HashSet<Hop, FixedState>,
    /// Number of steps since the last untried request.
    detour: usize,
    /// Number of steps of a walk in states that only refuse or ignore requests.
    idle: usize,
    bias: Bias,
}

/// The preferences of one walk.
///
/// Uniform walks rarely fill a buffer or go long without a restart. So each walk favours some actions and nearly omits
/// others (Groce et al., *Swarm Testing*, 2012).
struct Bias {
    is_skewed: bool,
    /// The weight of each kind that the walk has met.
    weights: Vec<u32>,
    /// Scratch space for the number of requests of each kind.
    counts: Vec<u32>,
    /// Selects the half of the actions that the walk avoids, if it does.
    avoided: Option<FixedState>,
    /// The length of the sequences that the walk tends to repeat, if it does.
    period: Option<usize>,
}

impl<'a> Planner<'a> {
    pub(super) fn new(plan: &'a Plan, seed: u64) -> Self {
        let mut rng = Rng::with_seed(seed);
        let bias = Bias {
            is_skewed: rng.f32() < SKEWED_WALKS,
            weights: Vec::new(),
            counts: Vec::new(),
            avoided: if rng.f32() < AVOIDING_WALKS { Some(FixedState::with_seed(rng.u64(..))) } else { None },
            period: if rng.f32() < REPEATING_WALKS { Some(rng.usize(1..=MAX_PERIOD)) } else { None },
        };
        let history = Vec::with_capacity(if plan.is_generated() { 0 } else { plan.expected_steps() });
        Self { plan, rng, used: 0, history, tried: HashSet::default(), detour: 0, idle: 0, bias }
    }

    /// Returns the index of the next request at the position with this key and simplest state, or `None` if the run ends.
    pub(super) fn next(&mut self, graph: &Graph, key: u64, state: StateId, requests: Requests<'_>) -> Option<u32> {
        if requests.all.is_empty() {
            return None;
        }

        let step = self.history.len();
        let plan = self.plan;
        let index = match plan {
            Plan::Path(actions) => requests.position(*actions.get(step)?).expect("a tour follows the graph"),
            Plan::Actions(actions) => loop {
                let action = actions.get(self.used)?;
                self.used += 1;
                if let Some(index) = requests.find(graph, action) {
                    break index;
                }
            },
            Plan::Similar(actions) => self.imitate(graph, actions, requests)?,
            Plan::Script(texts) => {
                let text = texts.get(step)?;
                requests.all.iter().position(|&request| debug_line(graph.action(request)) == *text)?
            }
            Plan::Explore { length, .. } if step >= *length => return None,
            Plan::Explore { route, map, .. } => self.explore(route, map, key, requests.all.len())?,
            Plan::Walk { length, .. } if step == *length || self.is_at_dead_end(graph, state) => return None,
            Plan::Walk { map: None, .. } => self.draw(graph, requests),
            Plan::Walk { map: Some(map), .. } => self.draw_untried(graph, map, key, requests.all),
            Plan::Generate { .. } | Plan::Regenerate(_) => unreachable!("generated actions are not listed"),
        };
        self.history.push(requests.all[index]);
        Some(index as u32)
    }

    /// Takes the last request back, since it cannot be made, and removes it from `requests`.
    ///
    /// A walk keeps the kind that it has drawn if it can. So this also removes the other actions of that kind, and
    /// returns them in a random order. [`Self::insert`] notes the one that is taken.
    pub(super) fn retract(&mut self, graph: &Graph, requests: &mut Vec<ActionId>) -> Vec<ActionId> {
        let refused = self.history.pop().expect("a request comes first");
        requests.retain(|&request| request != refused);
        if !matches!(self.plan, Plan::Walk { .. } | Plan::Similar(_)) {
            return Vec::new();
        }
        let mut others: Vec<_> = requests.extract_if(.., |other| graph.kind(*other) == graph.kind(refused)).collect();
        self.rng.shuffle(&mut others);
        others
    }

    pub(super) fn insert(&mut self, request: ActionId) {
        self.history.push(request);
    }

    fn imitate(&mut self, graph: &Graph, actions: &[AnyAction], requests: Requests<'_>) -> Option<usize> {
        loop {
            let action = actions.get(self.used)?;
            self.used += 1;
            let same = requests.find(graph, action);
            if same.is_some() && self.rng.f32() >= CHANGED_ARGUMENTS {
                return same;
            }

            let name = kind_name(&graph.model, action);
            let Some(kind) = graph.kinds.iter().position(|kind| !kind.is_nested && *kind.name == name) else {
                continue;
            };
            let mut counts = vec![0; graph.kinds.len()];
            requests.count_kinds(graph, &mut counts, |_| ());
            if counts[kind] > 0 {
                return Some(requests.nth_of_kind(graph, kind, self.rng.usize(..counts[kind] as usize)));
            }
        }
    }

    /// Returns whether a walk has spent some steps in a state that it cannot leave.
    fn is_at_dead_end(&mut self, graph: &Graph, state: StateId) -> bool {
        self.idle = if graph.may_leave(state) { 0 } else { self.idle + 1 };
        self.idle > MAX_IDLE_STEPS
    }

    fn explore(&mut self, route: &[Hop], map: &Map, key: u64, requests: usize) -> Option<usize> {
        let step = self.history.len();
        if self.used == step
            && let Some(&hop) = route.get(step).filter(|hop| hop.key == key)
        {
            self.used += 1;
            self.tried.insert(hop);
            return Some(hop.request as usize);
        }
        // After a longer detour, a new run would have been cheaper.
        if self.detour > route.len() {
            return None;
        }

        let untried = self.untried(map, key, requests);
        if let Some(index) = self.rng.choice(untried) {
            self.detour = 0;
            self.tried.insert(Hop { key, request: index as u32 });
            return Some(index);
        }
        self.detour += 1;
        match map.get(key).and_then(|position| position.towards_untried) {
            Some(request) => Some(request as usize),
            None => Some(self.rng.usize(..requests)),
        }
    }

    /// Returns the indices of the requests that no run has tried at a position.
    fn untried(&self, map: &Map, key: u64, requests: usize) -> Vec<usize> {
        let known = map.get(key).map_or(&[][..], |position| &position.is_tried);
        let is_tried =
            |index| known.get(index) == Some(&true) || self.tried.contains(&Hop { key, request: index as u32 });
        (0..requests).filter(|&index| !is_tried(index)).collect()
    }

    fn draw_untried(&mut self, graph: &Graph, map: &Map, key: u64, requests: &[ActionId]) -> usize {
        let untried = self.untried(map, key, requests.len());
        if untried.is_empty() {
            return self.draw(graph, Requests::of(requests));
        }
        let actions: Vec<_> = untried.iter().map(|&index| requests[index]).collect();
        let index = untried[self.draw(graph, Requests::of(&actions))];
        self.tried.insert(Hop { key, request: index as u32 });
        index
    }

    /// Returns the index of a random action. It draws the kind first, so a kind with many arguments is not favoured.
    fn draw(&mut self, graph: &Graph, actions: Requests<'_>) -> usize {
        let Self { rng, bias, history, .. } = self;
        if let Some(earlier) = bias.period.and_then(|period| history.len().checked_sub(period))
            && rng.f32() < REPEATED_STEPS
            && let Some(index) = actions.position(history[earlier])
        {
            return index;
        }

        bias.weights
            .resize_with(graph.kinds.len(), || if bias.is_skewed { WEIGHTS[rng.usize(..WEIGHTS.len())] } else { 1 });
        bias.counts.clear();
        bias.counts.resize(graph.kinds.len(), 0);
        // Reservoir sampling: each kind replaces the one so far with its share of the weight so far.
        let mut total = 0;
        let mut drawn = 0;
        actions.count_kinds(graph, &mut bias.counts, |kind| {
            total += bias.weights[kind];
            if rng.u32(..total) < bias.weights[kind] {
                drawn = kind;
            }
        });

        let mut index = 0;
        for _ in 0..DRAWS {
            index = actions.nth_of_kind(graph, drawn, rng.u32(..bias.counts[drawn]) as usize);
            if bias.avoided.as_ref().is_none_or(|avoided| avoided.hash_one(actions.all[index]).is_multiple_of(2)) {
                break;
            }
        }
        index
    }
}

/// Compares actions. Those with a NaN are not equal to themselves, and are compared by their text.
#[expect(clippy::eq_op, reason = "a NaN is not equal to itself")]
pub(super) fn is_same(one: &AnyAction, other: &AnyAction) -> bool {
    one == other || (other != other && debug_line(one) == debug_line(other))
}

/// Share of the walks whose kinds have different weights, and the weights that they draw from.
const SKEWED_WALKS: f32 = 0.75;
const WEIGHTS: [u32; 4] = [1, 256, 1_024, 4_096];
/// Share of the walks that avoid half of the actions, and how often they draw before they accept such an action.
const AVOIDING_WALKS: f32 = 0.3;
const DRAWS: usize = 4;
/// Share of the walks that repeat short sequences, and of their steps that do.
const REPEATING_WALKS: f32 = 0.2;
const REPEATED_STEPS: f32 = 0.9;
const MAX_PERIOD: usize = 4;
const MAX_IDLE_STEPS: usize = 4;
/// Share of the steps of a similar run that draw their arguments again without need.
pub(super) const CHANGED_ARGUMENTS: f32 = 0.2;
