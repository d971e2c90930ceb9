//! The positions that runs have reached, and the requests that they have tried there.
//!
//! If the code can choose, the model does not say where a request leads. The tour then learns that from the runs.

use super::graph::StateId;
use super::record::Visit;
use foldhash::fast::FixedState;
use std::collections::{HashMap, HashSet, VecDeque};
use std::sync::Arc;

/// The positions of all runs so far. It changes only between rounds, so a run does not depend on those beside it.
#[derive(Clone, Default)]
pub(super) struct Map {
    indices: HashMap<u64, usize, FixedState>,
    positions: Vec<Position>,
    /// The pairs of positions between which a run has stepped.
    steps: HashSet<(usize, usize), FixedState>,
    /// Number of requests that were tried, summed over the positions.
    pub(super) tried: u64,
    pub(super) untried: u64,
}

#[derive(Clone)]
pub(super) struct Position {
    key: u64,
    /// Whether each request was tried.
    pub(super) is_tried: Vec<bool>,
    /// The request that leads towards the nearest untried one, as of the last [`Map::routes`].
    pub(super) towards_untried: Option<u32>,
    /// The positions that have led here, each with its request.
    sources: Vec<(usize, u32)>,
    /// The end of the shortest known route, and its length. The length exceeds that of the route's previous position.
    arrival: Arrival,
    depth: usize,
    /// The run that has arrived here in the fewest steps.
    witness: Witness,
    /// Whether the last route to here has gone astray.
    was_missed: bool,
}

#[derive(Clone, Copy)]
enum Arrival {
    Initial(StateId),
    Step { from: usize, request: u32 },
}

#[derive(Clone)]
struct Witness {
    initial: StateId,
    visits: Arc<[Visit]>,
    steps: usize,
}

/// The way to an untried request, which is its last hop.
#[derive(Clone)]
pub(super) struct Route {
    pub(super) initial: StateId,
    pub(super) hops: Vec<Hop>,
}

/// A request at a position.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Hop {
    pub(super) key: u64,
    pub(super) request: u32,
}

impl Map {
    pub(super) fn get(&self, key: u64) -> Option<&Position> {
        self.indices.get(&key).map(|&index| &self.positions[index])
    }

    /// Adds the visits of a run.
    pub(super) fn learn(&mut self, initial: StateId, visits: &[Visit]) {
        let shared: Arc<[Visit]> = visits.into();
        let mut arrival = Arrival::Initial(initial);
        let mut depth = 0;
        for (steps, visit) in visits.iter().enumerate() {
            let witness = || Witness { initial, visits: Arc::clone(&shared), steps };
            let index = *self.indices.entry(visit.key).or_insert(self.positions.len());
            if index == self.positions.len() {
                self.untried += u64::from(visit.requests);
                self.positions.push(Position {
                    key: visit.key,
                    is_tried: vec![false; visit.requests as usize],
                    towards_untried: None,
                    sources: Vec::new(),
                    arrival,
                    depth,
                    witness: witness(),
                    was_missed: false,
                });
            }

            let position = &mut self.positions[index];
            if depth < position.depth {
                position.arrival = arrival;
                position.depth = depth;
            }
            if steps < position.witness.steps {
                position.witness = witness();
            }
            if let Arrival::Step { from, request } = arrival
                && self.steps.insert((from, index))
            {
                position.sources.push((from, request));
            }

            let Some(request) = visit.chosen else { break };
            if let Some(is_tried @ false) = position.is_tried.get_mut(request as usize) {
                *is_tried = true;
                self.tried += 1;
                self.untried -= 1;
            }
            arrival = Arrival::Step { from: index, request };
            depth = position.depth + 1;
        }
    }

    /// Returns routes to at most this many untried requests, which are spread evenly over all.
    pub(super) fn routes(&mut self, count: u64) -> Vec<Route> {
        let stride = self.untried.div_ceil(count);
        let mut routes = Vec::new();
        let mut open = VecDeque::new();
        let mut untried: u64 = 0;
        for (index, position) in self.positions.iter().enumerate() {
            let before = untried;
            for (request, _) in (0..).zip(&position.is_tried).filter(|(_, is_tried)| !**is_tried) {
                if untried.is_multiple_of(stride) {
                    routes.push(self.route(position, request));
                }
                untried += 1;
            }
            if untried > before {
                open.push_back(index);
            }
        }

        self.point_towards(open);
        routes
    }

    /// Notes the targets of a round's routes that are still untried.
    pub(super) fn note_misses(&mut self, targets: &[Hop]) {
        let mut noted = None;
        for target in targets {
            let position = &mut self.positions[self.indices[&target.key]];
            // If the witness has gone astray too, the code is random, and the shortest route is the likelier one.
            if !position.is_tried[target.request as usize] && noted.replace(target.key) != Some(target.key) {
                position.was_missed = !position.was_missed;
            }
        }
    }

    fn route(&self, target: &Position, request: u32) -> Route {
        let last = Hop { key: target.key, request };
        // A choice may depend on state that the model lacks. Deterministic code then still repeats a whole run.
        if target.was_missed {
            let Witness { initial, visits, steps } = &target.witness;
            let hops = visits[..*steps].iter().filter_map(|visit| Some(Hop { key: visit.key, request: visit.chosen? }));
            return Route { initial: *initial, hops: hops.chain([last]).collect() };
        }

        let mut hops = vec![last];
        let mut position = target;
        loop {
            match position.arrival {
                Arrival::Step { from, request } => {
                    position = &self.positions[from];
                    hops.push(Hop { key: position.key, request });
                }
                Arrival::Initial(initial) => {
                    hops.reverse();
                    return Route { initial, hops };
                }
            }
        }
    }

    /// Sets `towards_untried` by a breadth-first search backwards from the positions that have an untried request.
    fn point_towards(&mut self, mut queue: VecDeque<usize>) {
        let mut directions = vec![None; self.positions.len()];
        let mut is_seen = vec![false; self.positions.len()];
        for &index in &queue {
            is_seen[index] = true;
        }
        while let Some(index) = queue.pop_front() {
            for &(source, request) in &self.positions[index].sources {
                if !is_seen[source] {
                    is_seen[source] = true;
                    directions[source] = Some(request);
                    queue.push_back(source);
                }
            }
        }

        for (position, direction) in self.positions.iter_mut().zip(directions) {
            position.towards_untried = direction;
        }
    }
}
