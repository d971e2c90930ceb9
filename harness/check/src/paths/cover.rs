//! Computes paths that cover every edge of a finite graph, so that the code can be driven through every step of its
//! model.
//!
//! The algorithm is greedy; an optimal cover would be a directed Chinese postman tour, cut into pieces. A path follows
//! uncovered edges, or else the shortest path to the nearest one. If that is too far, a new path begins. The result is
//! deterministic.

use std::collections::VecDeque;

/// A path of a graph.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Path {
    /// The initial node that it starts at.
    pub start: u32,
    /// The edges, each as an index into the successors of the current node.
    pub edges: Vec<u32>,
}

/// Paths from initial nodes that take every edge that can be reached from there at least once.
///
/// A node is its index in `successors`. Parallel edges and loops are allowed. No path is longer than `longest` edges,
/// unless it is a shortest path to an edge that is further away. Every path covers at least one new edge.
///
/// # Panics
/// If an initial node or a successor is not a node of the graph.
pub fn cover(successors: &[Vec<u32>], initial: &[u32], longest: usize) -> Vec<Path> {
    cover_lazily(successors, initial, longest).collect()
}

/// Computes the paths of [`cover`] one at a time. Their total length can be quadratic in the size of the graph.
///
/// # Panics
/// As [`cover`] does.
pub fn cover_lazily(successors: &[Vec<u32>], initial: &[u32], longest: usize) -> impl Iterator<Item = Path> {
    let mut cover = Cover::of(successors);
    let reached = Reached::from(successors, initial);
    let mut next = 0;
    std::iter::from_fn(move || {
        // An edge that is taken stays taken, so a node that has no other left need not be looked at again.
        next += reached.nodes[next..].iter().position(|&node| cover.open(node))?;
        let node = reached.nodes[next];
        let mut path = reached.path_to(node);
        cover.extend(&mut path, node, longest);
        Some(path)
    })
}

/// Progress of the computation.
struct Cover<'a> {
    successors: &'a [Vec<u32>],
    /// Number of covered edges of each node. A node's edges are covered in order.
    taken: Vec<u32>,
    /// A lower bound on the distance from each node to an open one. It is 0 for an open node, and falls by at most 1
    /// along an edge. Nodes never open again, so a bound stays valid.
    bounds: Vec<u32>,
    /// The nodes that have an edge to each node.
    predecessors: Vec<Vec<u32>>,
    /// Number of nodes and edges of the graph.
    size: usize,
    /// Number of nodes and edges that were read to raise single bounds, since all bounds were exact.
    work: usize,
}

/// The distance of a node from which no open one can be reached.
const UNREACHABLE: u32 = u32::MAX;

impl<'a> Cover<'a> {
    fn of(successors: &'a [Vec<u32>]) -> Self {
        let nodes = successors.len();
        let mut predecessors = vec![Vec::new(); nodes];
        for (from, targets) in (0..).zip(successors) {
            for &to in targets {
                predecessors[to as usize].push(from);
            }
        }
        let size = nodes + successors.iter().map(Vec::len).sum::<usize>();
        Self { successors, taken: vec![0; nodes], bounds: vec![0; nodes], predecessors, size, work: 0 }
    }

    /// Whether an edge of this node is left to take.
    fn open(&self, node: u32) -> bool {
        (self.taken[node as usize] as usize) < self.successors[node as usize].len()
    }

    /// Appends an uncovered edge to a path, whatever its length, and extends it up to `longest` edges.
    fn extend(&mut self, path: &mut Path, mut node: u32, longest: usize) {
        loop {
            while self.open(node) {
                node = self.take(path, node);
                if path.edges.len() >= longest {
                    return;
                }
            }
            let Some(found) = self.go_to_nearest(path, node, longest - path.edges.len() - 1) else { return };
            node = found;
        }
    }

    fn take(&mut self, path: &mut Path, node: u32) -> u32 {
        let edge = self.taken[node as usize];
        self.taken[node as usize] += 1;
        path.edges.push(edge);
        self.successors[node as usize][edge as usize]
    }

    /// Appends the way to the nearest open node, if that is at most `farthest` edges away, and returns the node. Of
    /// several shortest ways, it takes the one with the earliest edges.
    ///
    /// A breadth-first search for each call would take quadratic time once few nodes are open. So this follows falling
    /// bounds, and raises a bound that leads nowhere, as algorithms for maximum flow do with their distance labels.
    fn go_to_nearest(&mut self, path: &mut Path, start: u32, farthest: usize) -> Option<u32> {
        let mut way = Vec::new();
        let mut node = start;
        while !self.open(node) {
            let distance = self.bounds[start as usize];
            if distance == UNREACHABLE || distance as usize > farthest {
                return None;
            }

            let targets = &self.successors[node as usize];
            let bounds = targets.iter().map(|&to| self.bounds[to as usize]);
            if let Some(edge) = bounds.clone().position(|bound| bound < self.bounds[node as usize]) {
                way.push((node, edge as u32));
                node = targets[edge];
            } else if self.work < self.size {
                self.work += 1 + targets.len();
                self.bounds[node as usize] = bounds.min().unwrap_or(UNREACHABLE).saturating_add(1);
                node = way.pop().map_or(start, |(previous, _)| previous);
            } else {
                // Single bounds rise slowly in a cycle, and by now they have cost as much as computing all.
                self.make_bounds_exact();
                way.clear();
                node = start;
            }
        }
        path.edges.extend(way.iter().map(|&(_, edge)| edge));
        Some(node)
    }

    /// Computes all distances by a breadth-first search backwards from the open nodes.
    fn make_bounds_exact(&mut self) {
        self.work = 0;
        self.bounds.fill(UNREACHABLE);
        let mut queue: VecDeque<_> = (0..self.successors.len() as u32).filter(|&node| self.open(node)).collect();
        for &node in &queue {
            self.bounds[node as usize] = 0;
        }

        while let Some(to) = queue.pop_front() {
            for &from in &self.predecessors[to as usize] {
                if self.bounds[from as usize] == UNREACHABLE {
                    self.bounds[from as usize] = self.bounds[to as usize] + 1;
                    queue.push_back(from);
                }
            }
        }
    }
}

/// The reachable nodes in breadth-first order, with a shortest path to each.
struct Reached {
    nodes: Vec<u32>,
    /// The predecessor and edge by which each node was first reached; `None` for an initial node.
    parents: Vec<Option<(u32, u32)>>,
}

impl Reached {
    fn from(successors: &[Vec<u32>], initial: &[u32]) -> Self {
        let (mut known, mut parents) = (vec![false; successors.len()], vec![None; successors.len()]);
        let first_seen = |known: &mut Vec<bool>, node: u32| !std::mem::replace(&mut known[node as usize], true);
        let mut nodes: Vec<u32> = initial.iter().copied().filter(|&node| first_seen(&mut known, node)).collect();
        let mut next = 0;
        while let Some(&from) = nodes.get(next) {
            for (edge, &to) in (0..).zip(&successors[from as usize]) {
                if first_seen(&mut known, to) {
                    parents[to as usize] = Some((from, edge));
                    nodes.push(to);
                }
            }
            next += 1;
        }
        Self { nodes, parents }
    }

    fn path_to(&self, node: u32) -> Path {
        let (mut start, mut edges) = (node, Vec::new());
        while let Some((from, edge)) = self.parents[start as usize] {
            edges.push(edge);
            start = from;
        }
        edges.reverse();
        Path { start, edges }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    fn path(start: u32, edges: &[u32]) -> Path {
        Path { start, edges: edges.to_vec() }
    }

    #[test]
    fn one_path_takes_the_edges_of_a_ring_with_a_chord() {
        assert_eq!(cover(&[vec![1], vec![2, 0], vec![0]], &[0], 100), [path(0, &[0, 0, 0, 0, 1])]);
    }

    #[test]
    fn a_path_that_is_too_long_is_cut() {
        let ring = [vec![1], vec![2, 0], vec![0]];
        assert_eq!(cover(&ring, &[0], 3), [path(0, &[0, 0, 0]), path(0, &[0, 1])]);
    }

    #[test]
    fn what_is_farther_away_than_the_longest_path_is_reached_all_the_same() {
        let line = [vec![1], vec![2], vec![3], vec![]];
        assert_eq!(cover(&line, &[0], 2), [path(0, &[0, 0]), path(0, &[0, 0, 0])]);
        assert_eq!(cover(&line, &[0], 0).len(), 3);
    }

    #[test]
    fn parallel_edges_and_loops_are_edges_and_what_is_not_reached_is_not() {
        let graph = [vec![0, 1, 1], vec![], vec![0]];
        assert_eq!(cover(&graph, &[0, 0], 9), [path(0, &[0, 1]), path(0, &[2])]);
        assert_eq!(cover(&graph, &[], 9), []);
        assert_eq!(cover(&[], &[], 9), []);
    }

    #[test]
    fn a_path_starts_at_the_nearest_initial_node() {
        let graph = [vec![1], vec![2], vec![3], vec![]];
        assert_eq!(cover(&graph, &[2, 0], 9), [path(2, &[0]), path(0, &[0, 0])]);
    }

    /// Covers a graph of realistic size, to catch quadratic running time.
    #[test]
    fn twenty_thousand_edges_are_covered() {
        let nodes = 5_000_u32;
        let successors: Vec<Vec<u32>> =
            (0..nodes).map(|node| (1..=4).map(|edge| (node * 7 + edge * edge * 13) % nodes).collect()).collect();
        for longest in [10, 100, 100_000] {
            covers(&successors, &[0], longest, &cover(&successors, &[0], longest)).unwrap();
        }
    }

    /// Checks that the paths are valid, cover all reachable edges, and keep to the limit on their length.
    fn covers(successors: &[Vec<u32>], initial: &[u32], longest: usize, paths: &[Path]) -> Result<(), TestCaseError> {
        let reached = Reached::from(successors, initial);
        let mut taken = BTreeSet::new();
        for path in paths {
            prop_assert!(initial.contains(&path.start));
            let (mut node, before) = (path.start, taken.len());
            let (mut last, mut last_is_new) = (node, false);
            for &edge in &path.edges {
                last = node;
                last_is_new = taken.insert((node, edge));
                let edges = &successors[node as usize];
                prop_assert!((edge as usize) < edges.len(), "no such edge");
                node = edges[edge as usize];
            }
            prop_assert!(taken.len() > before && last_is_new, "steps for nothing");
            let needed = reached.path_to(last).edges.len() + 1;
            prop_assert!(path.edges.len() <= longest.max(needed), "too long");
        }
        let edges = |&node: &u32| (0..successors[node as usize].len()).map(move |edge| (node, edge as u32));
        prop_assert_eq!(taken, reached.nodes.iter().flat_map(edges).collect());
        Ok(())
    }

    /// Checks that each detour over covered edges is the way that a breadth-first search finds to an uncovered one, and
    /// that a path ends only if that way is too long.
    fn is_greedy(successors: &[Vec<u32>], longest: usize, paths: &[Path]) -> Result<(), TestCaseError> {
        let mut taken = vec![0; successors.len()];
        for path in paths {
            let mut node = path.start;
            for (length, &edge) in (1..).zip(&path.edges) {
                let is_new = taken[node as usize] == edge as usize;
                taken[node as usize] += usize::from(is_new);
                node = successors[node as usize][edge as usize];

                let reached = Reached::from(successors, &[node]);
                let is_open = |node: &&u32| taken[**node as usize] < successors[**node as usize].len();
                if is_new && let Some(&nearest) = reached.nodes.iter().find(is_open) {
                    let way = reached.path_to(nearest).edges;
                    let rest = &path.edges[length..];
                    prop_assert_eq!(rest.is_empty(), length + way.len() >= longest);
                    prop_assert!(rest.is_empty() || rest.starts_with(&way));
                }
            }
        }
        Ok(())
    }

    fn graphs() -> impl Strategy<Value = (Vec<Vec<u32>>, Vec<u32>)> {
        (1..12_u32).prop_flat_map(|nodes| {
            let successors = prop::collection::vec(prop::collection::vec(0..nodes, 0..4), nodes as usize);
            (successors, prop::collection::vec(0..nodes, 0..3))
        })
    }

    proptest! {
        #[test]
        fn every_edge_that_is_reached_is_covered((successors, initial) in graphs(), longest in 0..20_usize) {
            let paths = cover(&successors, &initial, longest);
            covers(&successors, &initial, longest, &paths)?;
            is_greedy(&successors, longest, &paths)?;
        }
    }
}
