//! Compares the checker with brute force on random graphs with weak and strong classes, and with excuses.

use super::outcome;
use crate::engines_agree::assert_same_depth_first;
use proofmark_check::behaviour::{Path, Replay, judge};
use proofmark_check::{Counterexample, Finding, Options};
use proofmark_vocabulary::{ActionFairness, Describe, Strength, Value};
use stateright::{Model, Property};

/// Number of states that are not the goal. They are the numbers below it.
const STATES: u8 = 5;
/// The set of those states.
const ALL: u8 = (1 << STATES) - 1;
const GOAL: u8 = STATES;
const OUTSIDE: u8 = STATES + 1;
const NOWHERE: u8 = STATES + 2;
const CLASSES: u32 = 4;
const STRENGTHS: [Strength; 2] = [Strength::Weak, Strength::Strong];

/// A graph whose actions are the indices of its edges.
#[derive(Clone, Debug)]
struct Graph {
    edges: Vec<Edge>,
    /// Changes the IDs of the classes and their order.
    id_mask: u32,
}

#[derive(Clone, Copy, Debug)]
struct Edge {
    from: u8,
    /// [`NOWHERE`] if the action is not enabled.
    to: u8,
    /// The weak and the strong class.
    classes: [Option<u32>; 2],
    /// The edge that it excuses.
    excuses: Option<usize>,
}

impl Graph {
    fn random(seed: u64) -> Self {
        let mut rng = fastrand::Rng::with_seed(seed);
        let mut edges = Vec::new();
        for from in 0..STATES {
            for _ in 0..if rng.u8(..16) == 0 { 0 } else { rng.u8(2..5) } {
                let classes = [(); 2].map(|()| rng.bool().then(|| rng.u32(..CLASSES)));
                edges.push(Edge { from, to: rng.u8(..=OUTSIDE), classes, excuses: None });
            }
        }
        for _ in 0..if edges.is_empty() { 0 } else { rng.u8(..4) } {
            let (edge, excuses) = (rng.usize(..edges.len()), Some(rng.usize(..edges.len())));
            if rng.bool() {
                edges[edge].excuses = excuses;
            } else {
                edges.push(Edge { to: NOWHERE, excuses, ..edges[edge] });
            }
        }
        Self { edges, id_mask: 0 }
    }

    /// Returns whether a behaviour is fair that repeats these edges, and no others, for ever.
    fn is_fair(&self, repeated: &[Edge]) -> bool {
        (0..2).flat_map(|strength| (0..CLASSES).map(move |class| (strength, class))).all(|(strength, class)| {
            let moves = |edge: &Edge| ![edge.from, NOWHERE].contains(&edge.to) && edge.classes[strength] == Some(class);
            let excuses = |edge: &Edge| edge.excuses.is_some_and(|it| self.edges[it].classes[strength] == Some(class));
            let is_visited = |edge: &&Edge| edge.to == NOWHERE && repeated.iter().any(|visit| visit.from == edge.from);
            let is_excused = repeated.iter().chain(self.edges.iter().filter(is_visited)).any(excuses);
            let enables = |visit: &Edge| self.edges.iter().any(|edge| edge.from == visit.from && moves(edge));
            let is_owed = if strength == 0 { repeated.iter().all(enables) } else { repeated.iter().any(enables) };
            !is_owed || is_excused || repeated.iter().any(moves)
        })
    }

    /// Returns whether a proper part of a loop is a fair loop too.
    fn has_fair_part(&self, repeated: &[Edge]) -> bool {
        let twice = repeated.repeat(2);
        let mut parts = (1..repeated.len()).flat_map(|length| twice.windows(length));
        parts.any(|part| part[0].from == part[part.len() - 1].to && self.is_fair(part))
    }

    /// Returns the number of steps from a state to each other one, within a set of states.
    fn distances(&self, from: u8, set: u8) -> [Option<usize>; STATES as usize] {
        let mut distances = [None; STATES as usize];
        distances[from as usize] = Some(0);
        for distance in 0..STATES as usize {
            for edge in self.edges.iter().filter(|edge| set >> edge.to & 1 == 1) {
                if distances[edge.from as usize] == Some(distance) {
                    distances[edge.to as usize].get_or_insert(distance + 1);
                }
            }
        }
        distances
    }

    /// Tries every set of states, and returns the distance of the nearest in which a fair maximal path can stay. The
    /// set must have one of the states `among`.
    fn nearest_trap(&self, among: u8) -> Option<usize> {
        let members = |set: u8| (0..STATES).filter(move |state| set >> state & 1 == 1);
        let is_trap = |&set: &u8| {
            let leaving: Vec<_> =
                self.edges.iter().copied().filter(|edge| set >> edge.from & 1 == 1 && edge.to != NOWHERE).collect();
            let inner: Vec<_> = leaving.iter().copied().filter(|edge| set >> edge.to & 1 == 1).collect();
            members(set).all(|from| self.distances(from, set).iter().flatten().count() == members(set).count())
                && (leaving.is_empty() || !inner.is_empty() && self.is_fair(&inner))
        };
        let distances = self.distances(0, ALL);
        let traps = (1..=ALL).filter(|set| set & among != 0).filter(is_trap);
        traps.flat_map(members).filter_map(|state| distances[state as usize]).min()
    }

    fn counterexample(self, threads: usize) -> Option<Counterexample> {
        match outcome(self, &Options { threads, ..Options::default() }).properties.remove(0).finding {
            Finding::Violated(found) => Some(*found),
            _ => None,
        }
    }

    /// Returns a random path up to its first repeated state, unless it ends before that.
    fn lasso(&self, rng: &mut fastrand::Rng) -> Option<Path<Self>> {
        let mut path = Path::<Self> { states: vec![0], actions: Vec::new(), back_to: None };
        while path.back_to.is_none() {
            let mut actions = Vec::new();
            self.actions(path.states.last()?, &mut actions);
            let action = rng.choice(actions).filter(|&edge| self.edges[edge].to != NOWHERE)?;
            path.back_to = path.states.iter().position(|&state| state == self.edges[action].to);
            path.states.push(self.edges[action].to);
            path.actions.push(action);
        }
        Some(path)
    }
}

impl Model for Graph {
    type State = u8;
    type Action = usize;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, &state: &u8, actions: &mut Vec<usize>) {
        actions.extend((0..self.edges.len()).filter(|&edge| self.edges[edge].from == state));
    }

    fn next_state(&self, _: &u8, edge: usize) -> Option<u8> {
        Some(self.edges[edge].to).filter(|&to| to != NOWHERE)
    }

    fn within_boundary(&self, &state: &u8) -> bool {
        state != OUTSIDE
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::eventually("goal", |_, &state| state == GOAL)]
    }
}

impl Describe for Graph {
    fn action_kinds(&self) -> &'static [&'static str] {
        &[]
    }

    fn action_kind(&self, _: &usize) -> usize {
        0
    }

    fn action_in_words(&self, edge: &usize) -> String {
        edge.to_string()
    }

    fn value(&self, state: &u8) -> Value {
        Value::Text(state.to_string())
    }

    fn excuses(&self, _: &u8, &edge: &usize, _: Option<&u8>, excused: &mut Vec<usize>) {
        excused.extend(self.edges[edge].excuses);
    }

    fn fairness(&self, &edge: &usize) -> ActionFairness {
        let classes = STRENGTHS.into_iter().zip(self.edges[edge].classes);
        classes.fold(ActionFairness::NONE, |fairness, (strength, class)| {
            class.map_or(fairness, |class| fairness.assume(strength, class ^ self.id_mask))
        })
    }
}

#[test]
fn verdicts_and_loops_agree_with_brute_force() {
    let seeds = if proofmark_test_support::is_deep() { 20_000 } else { 2_000 };
    let (mut holding, mut extended) = (0, 0);
    for seed in 0..seeds {
        let graph = Graph::random(seed);
        let found = graph.clone().counterexample(1);
        let last = found.as_ref().map(|found| found.steps.last().unwrap().state.to_string().parse::<u8>().unwrap());
        let nearest = graph.nearest_trap(ALL);
        assert_eq!(last.map(|last| graph.nearest_trap(1 << last)), nearest.map(Some), "seed {seed}: {graph:?}");
        let Some(found) = found else {
            holding += 1;
            continue;
        };
        let steps = found.steps[found.back_to.unwrap() + 1..].iter();
        let repeated: Vec<_> =
            steps.map(|step| graph.edges[step.action.as_ref().unwrap().parse::<usize>().unwrap()]).collect();
        assert!(repeated.is_empty() || graph.is_fair(&repeated), "seed {seed}: {repeated:?}");
        assert!(!graph.has_fair_part(&repeated), "seed {seed}: {repeated:?}");

        let distances = graph.distances(0, ALL);
        let visited = repeated.iter().map(|edge| edge.to).chain(last);
        assert_eq!(found.back_to, visited.filter_map(|state| distances[state as usize]).min(), "seed {seed}");
        if repeated.len() > 2 {
            extended += 1;
            assert_eq!(Graph { id_mask: 0x5003, ..graph }.counterexample(2), Some(found), "seed {seed}");
        }
    }
    assert!(holding > seeds / 10 && extended > seeds / 40, "{holding} hold, and {extended} have a long loop");
}

#[test]
fn a_depth_first_search_has_the_same_results() {
    for (seed, threads) in (0..1_500).zip([1, 2, 1, 3].into_iter().cycle()) {
        assert_same_depth_first(&Graph::random(seed), &|_| true, Options { threads, ..Options::default() });
    }
}

#[test]
fn a_stored_loop_is_reproduced_only_if_it_is_fair() {
    let mut counts = [0; 2];
    for seed in 0..2_000 {
        let graph = Graph::random(seed);
        let Some(path) = graph.lasso(&mut fastrand::Rng::with_seed(!seed)) else { continue };
        let repeated: Vec<_> = path.actions[path.back_to.unwrap()..].iter().map(|&edge| graph.edges[edge]).collect();
        let is_reproduced = matches!(judge(&graph, ("goal", "eventually"), &path, 0), Replay::Reproduced(_));
        assert_eq!(is_reproduced, graph.is_fair(&repeated), "seed {seed}");
        counts[usize::from(is_reproduced)] += 1;
    }
    assert!(counts.iter().all(|&count| count > 20), "{counts:?}");
}
