//! Looks for a goal by random walks, and shortens the paths that they find.
//!
//! The walks prefer progress. Most of them also slow down some kinds of action and some processes, chosen anew for each
//! walk, as in swarm testing (Groce et al., ISSTA 2012). Walk number *n* has the seed *n*, so a search is repeatable.

use super::Way;
use super::matcher::Matcher;
use crate::loaded::Past;
use crate::{Budget, WalkGuard};
use proofmark_base::shrink::{Attempt, Schedule, shrink};
use proofmark_check::state_space::{Breadth, Edge, StateId, Walk};
use proofmark_conform::sim::SimRng;
use proofmark_vocabulary::Scene;
use std::collections::HashMap;

/// The random walks of one search.
#[derive(Default)]
pub(super) struct Walker {
    /// Number of walks so far.
    pub(super) walks: u64,
    /// The way to the start of the search, once it was needed.
    approach: Option<Approach>,
}

/// A path from an initial state.
struct Approach {
    /// Index of the initial state in the model's order.
    initial: usize,
    way: Way,
}

impl Walker {
    /// Runs one round of walks from a state of `shared`, and returns the shortest path to the goal that they yield.
    ///
    /// The walks explore `scratch`, an unexplored copy of the model, so that their many states do not stay in memory.
    pub(super) fn search(
        &mut self,
        shared: &mut WalkGuard<'_>,
        mut scratch: Walk,
        from: StateId,
        matcher: &mut Matcher,
        budget: &Budget,
    ) -> Option<Way> {
        if self.approach.is_none() {
            self.approach = Approach::to(shared, from);
        }
        let approach = self.approach.as_ref()?;
        let initial = *scratch.initial().get(approach.initial)?;
        let copied = copy(shared, &approach.way, &mut scratch, initial)?;
        let start = copied.last().and_then(|(_, edge)| edge.to()).unwrap_or(initial);

        let mut round = Round { space: &mut scratch, start, matcher: &mut *matcher, budget, steps: 0 };
        let found = WalkGuard::unlocked(shared, || round.run(&mut self.walks))?;

        // Unequal states may have the same hash, so the copy is judged again.
        let path = copy(&scratch, &found, shared, from)?;
        let &(before, edge) = path.last()?;
        if matcher.matches_step(shared, before, edge) { Some(path) } else { None }
    }
}

impl Approach {
    /// Returns a path to a state along steps that were explored before.
    fn to(walk: &Walk, target: StateId) -> Option<Self> {
        let mut breadth = Breadth::from(walk, walk.initial());
        while let Some((place, state)) = breadth.take() {
            if state == target {
                let (start, way) = breadth.way(place);
                return Some(Self { initial: walk.initial().iter().position(|&id| id == start)?, way: way.into() });
            }
            for &edge in walk.known_edges(state).as_deref().unwrap_or_default() {
                if let Some(to) = edge.to() {
                    breadth.offer(to, Some((place, edge)));
                }
            }
        }
        None
    }
}

/// Takes the steps of a path of `source` in `target`, which is another copy of the model, from its state `start`.
fn copy(source: &Walk, way: &Way, target: &mut Walk, start: StateId) -> Option<Way> {
    let mut copied = Vec::new();
    let mut state = start;
    for &(before, original) in way {
        let action = source.action(before, original);
        let [hash, _] = source.aliases(original.to()?);
        let edge = target.edges(state).iter().copied().find(|&edge| {
            target.action(state, edge) == action && edge.to().is_some_and(|to| target.aliases(to)[0] == hash)
        })?;
        copied.push((state, edge));
        state = edge.to()?;
    }
    Some(copied)
}

/// The walks between two rounds of the breadth-first search.
struct Round<'a> {
    space: &'a mut Walk,
    start: StateId,
    matcher: &'a mut Matcher,
    budget: &'a Budget,
    /// Number of random steps so far.
    steps: usize,
}

impl Round<'_> {
    /// Returns the shortest of the first few paths, since shortening one of them may end in a local minimum.
    fn run(&mut self, walks: &mut u64) -> Option<Way> {
        let mut paths = Vec::new();
        while self.steps < STEPS_PER_ROUND && paths.len() < MAX_PATHS && !self.must_stop() {
            *walks += 1;
            if let Some(path) = self.walk(*walks) {
                paths.push(self.shorten(path));
            }
        }
        paths.into_iter().min_by_key(Vec::len)
    }

    fn must_stop(&self) -> bool {
        self.budget.is_spent(0, &*self.space)
    }

    /// Takes a walk, and returns its path if it reaches the goal.
    fn walk(&mut self, seed: u64) -> Option<Way> {
        let mut rng = SimRng::of(seed, "find");
        let length = WALK_LENGTHS[rng.index(WALK_LENGTHS.len())?];
        let mut delays = Delays::new(seed);
        let mut past = Past::default();

        let mut path = Vec::new();
        let mut state = self.start;
        while path.len() < length && !self.must_stop() {
            self.steps += 1;
            let edge = past.choose(self.space, state, &mut rng, &mut |kind, scene| delays.divisor(kind, scene))?;
            path.push((state, edge));
            if self.matcher.matches_step(self.space, state, edge) {
                return Some(path);
            }
            state = edge.to()?;
        }
        None
    }

    /// Deletes steps of a path while the rest still ends at the goal.
    fn shorten(&mut self, mut path: Way) -> Way {
        for likeness in [Likeness::Equal, Likeness::ExceptNumbers] {
            shrink(&mut path, Schedule::FromHalves, |candidate| {
                if self.must_stop() { Attempt::Stop } else { self.replay(&candidate, likeness).into() }
            });
        }

        // A replay judges only its last step.
        let first_match = path.iter().position(|&(state, edge)| self.matcher.matches_step(self.space, state, edge));
        path.truncate(first_match.map_or(path.len(), |index| index + 1));
        path
    }

    /// Takes those of the actions that are enabled in turn, and returns the path if it ends at the goal.
    fn replay(&mut self, steps: &Way, likeness: Likeness) -> Option<Way> {
        let mut path = Vec::new();
        let mut state = self.start;
        for &(before, original) in steps {
            let edge = if state == before { Some(original) } else { self.similar(before, original, state, likeness) };
            if let Some(edge) = edge {
                path.push((state, edge));
                state = edge.to()?;
            }
        }

        let &(before, edge) = path.last()?;
        if self.matcher.matches_step(self.space, before, edge) { Some(path) } else { None }
    }

    /// Returns the step from `state` that is most like the step `original` from the state `before`.
    fn similar(&mut self, before: StateId, original: Edge, state: StateId, likeness: Likeness) -> Option<Edge> {
        let (wanted, _) = self.space.action(before, original);
        let edges = self.space.edges(state);
        let candidates = edges.iter().filter(|edge| edge.to().is_some()).filter_map(|&edge| {
            let (action, _) = self.space.action(state, edge);
            Some((likeness.differences(&wanted, &action)?, edge))
        });
        candidates.min_by(|(one, _), (other, _)| one.cmp(other)).map(|(_, edge)| edge)
    }
}

/// The rule for replacing an action in a replay.
#[derive(Clone, Copy)]
enum Likeness {
    Equal,
    /// Deleting a step may change the terms, ballots or indices in the text of later ones.
    ExceptNumbers,
}

impl Likeness {
    /// Returns for each character whether it differs, or `None` if the actions are not alike.
    ///
    /// The least result keeps the first numbers, which usually name the process.
    fn differences(self, wanted: &str, action: &str) -> Option<Vec<bool>> {
        let pairs = || wanted.bytes().zip(action.bytes());
        let is_alike = match self {
            Self::Equal => wanted == action,
            Self::ExceptNumbers => {
                wanted.len() == action.len() && pairs().all(|(a, b)| a == b || a.is_ascii_digit() && b.is_ascii_digit())
            }
        };
        if is_alike { Some(pairs().map(|(a, b)| a != b).collect()) } else { None }
    }
}

/// The kinds of action and the processes that one walk slows down.
struct Delays {
    rng: SimRng,
    /// Probability that a kind or a process is slow.
    per_mille: u16,
    slow_kinds: HashMap<Option<&'static str>, bool>,
    slow_processes: HashMap<Option<usize>, bool>,
}

impl Delays {
    fn new(seed: u64) -> Self {
        Self {
            rng: SimRng::of(seed, "delays"),
            per_mille: SLOW_PER_MILLE[seed as usize % SLOW_PER_MILLE.len()],
            slow_kinds: HashMap::new(),
            slow_processes: HashMap::new(),
        }
    }

    /// Returns the number by which the weight of a step is divided.
    fn divisor(&mut self, kind: Option<&'static str>, scene: &Scene) -> u64 {
        let mut divisor = 1;
        if *self.slow_kinds.entry(kind).or_insert_with(|| self.rng.per_mille(self.per_mille)) {
            divisor *= SLOW_KIND_DIVISOR;
        }
        if *self.slow_processes.entry(scene.process).or_insert_with(|| self.rng.per_mille(self.per_mille)) {
            divisor *= SLOW_PROCESS_DIVISOR;
        }
        divisor
    }
}

const STEPS_PER_ROUND: usize = 4_000;
/// Number of paths that a round shortens.
const MAX_PATHS: usize = 6;
/// Maximum lengths of walks. Short ones try many beginnings, and long ones reach deep states.
const WALK_LENGTHS: [usize; 5] = [25, 25, 50, 100, 200];
/// Probabilities that a kind or a process is slow, for the walks in turn.
const SLOW_PER_MILLE: [u16; 4] = [0, 200, 350, 500];
const SLOW_KIND_DIVISOR: u64 = 1 << 12;
const SLOW_PROCESS_DIVISOR: u64 = 1 << 5;
