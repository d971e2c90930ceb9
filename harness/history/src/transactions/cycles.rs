//! Finds a short cycle of each kind that a consistency level forbids.
//!
//! One pass over the graph decides whether there is any. Only then are cycles searched for, with work that is linear in
//! the size of the graph.

use super::anomaly::{Anomaly, Cycle};
use super::dependencies::Dependencies;
use super::graph::{Edge, Graph, Kind, Paths, Shape, join};
use super::levels::Timing;
use super::{Consistency, Id, NONE};
use std::collections::BTreeMap;

/// Returns the shortest cycle that was found for each anomaly, or `None` if the level forbids no cycle of the graph.
/// The map is empty only if `must_stop` returned true.
pub(super) fn find(
    dependencies: &Dependencies,
    level: Consistency,
    must_stop: &dyn Fn() -> bool,
) -> Option<BTreeMap<Anomaly, Vec<Edge>>> {
    let shape = level.shape();
    let components = Graph::new(dependencies.nodes, &dependencies.edges, shape, |_| true).components();
    if !components.has_cycle() {
        return None;
    }
    let is_on_cycle = |edge: &Edge| {
        let (from, to) = shape.ends(edge);
        components.of[from as usize] == components.of[to as usize]
    };
    let edges: Vec<Edge> = dependencies.edges.iter().copied().filter(is_on_cycle).collect();

    let mut found = BTreeMap::new();
    // A cycle that needs the order of time adds nothing if one of its kind needs less of it.
    let is_implied = |found: &BTreeMap<Anomaly, _>, anomaly| {
        found.keys().any(|&other| other != anomaly && Anomaly::includes(other, anomaly))
    };
    for timing in [Timing::None, Timing::Process, Timing::RealTime] {
        if timing != Timing::None && edges.iter().all(|edge| edge.kind.timing() != timing) {
            continue;
        }
        for cycle in Cycle::ALL {
            if level.forbids(cycle) && !is_implied(&found, Anomaly::Cycle { timing, cycle }) && !must_stop() {
                search(dependencies, &edges, cycle, timing, &mut found);
            }
        }
    }
    for anomaly in found.keys().copied().collect::<Vec<_>>() {
        if is_implied(&found, anomaly) {
            found.remove(&anomaly);
        }
    }
    Some(found)
}

/// Searches for the shortest cycle through each edge that could close one of this kind, until the work is used up.
/// A cycle of another kind is kept too.
fn search(
    dependencies: &Dependencies,
    edges: &[Edge],
    cycle: Cycle,
    timing: Timing,
    found: &mut BTreeMap<Anomaly, Vec<Edge>>,
) {
    let (closing, shape) = match cycle {
        Cycle::G0 => (Kind::WriteWrite, Shape::Atomic),
        Cycle::G1c => (Kind::WriteRead, Shape::Atomic),
        Cycle::GSingle | Cycle::G2Item => (Kind::ReadWrite, Shape::Atomic),
        Cycle::GNonadjacent => (Kind::ReadWrite, Shape::Split),
    };
    let graph = Graph::new(dependencies.nodes, edges, shape, |kind| match kind {
        Kind::WriteWrite | Kind::ToWriter => true,
        Kind::WriteRead | Kind::ToReader => cycle >= Cycle::G1c,
        Kind::ReadWrite => cycle >= Cycle::GNonadjacent,
        Kind::Process | Kind::ToNext | Kind::RealTime | Kind::ToLater | Kind::KeyOrder => kind.timing() <= timing,
    });
    let ranks = graph.ranks(&dependencies.completions);
    let mut paths = Paths::new(graph.vertices());
    let is_closing = |edge: &&Edge| {
        edge.kind == closing || (edge.kind == Kind::KeyOrder && cycle == Cycle::G0 && timing == Timing::RealTime)
    };
    for edge in edges.iter().filter(is_closing) {
        let shortest = found.get(&Anomaly::Cycle { timing, cycle }).map_or(NONE, |edges| edges.len() as Id);
        if shortest == 2 || paths.work > 2 * edges.len() + SPARE_WORK {
            break;
        }
        let (from, to) = shape.ends(edge);
        let may_enter = |vertex: Id| ranks[vertex as usize] <= ranks[from as usize];
        if !may_enter(to) {
            continue;
        }
        let links = |vertex| graph.links(vertex).iter();
        if paths.search(edges, to, shortest - 2, links, may_enter, |vertex| vertex == from).is_some() {
            let path = paths.path_to(from).into_iter().map(|index| edges[index as usize]);
            let closed = first_loop(join([*edge].into_iter().chain(path)));
            let best = found.entry(Anomaly::of_cycle(&closed)).or_default();
            if best.is_empty() || closed.len() < best.len() {
                *best = closed;
            }
        }
    }
}

/// Returns the first loop of a closed path. In the split graph, a path can pass the commit of a transaction and later
/// its start. The part between them is a forbidden cycle itself.
fn first_loop(path: Vec<Edge>) -> Vec<Edge> {
    let mut arrivals = BTreeMap::new();
    let repeated = path.iter().enumerate().find_map(|(index, edge)| Some(arrivals.insert(edge.to, index)? + 1..=index));
    repeated.map(|range| path[range].to_vec()).unwrap_or(path)
}

/// Number of links that each search may examine beyond its linear share. It lets small histories be searched in full.
const SPARE_WORK: usize = 1_000_000;
