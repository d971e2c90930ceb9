//! Directed graphs of dependencies: a topological order, and shortest paths.

use super::levels::Timing;
use super::{Id, NONE};
use std::collections::VecDeque;

/// A dependency between two nodes.
///
/// The first nodes are the transactions. Auxiliary nodes follow. They keep the number of edges linear where each of
/// many transactions precedes each of many others.
#[derive(Clone, Copy, Debug)]
pub(super) struct Edge {
    pub(super) from: Id,
    pub(super) to: Id,
    pub(super) kind: Kind,
    /// The version that `from` wrote or read.
    pub(super) earlier: Id,
    /// The version that `to` wrote.
    pub(super) later: Id,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    WriteWrite,
    WriteRead,
    /// An anti-dependency.
    ReadWrite,
    /// The order of one process.
    Process,
    RealTime,
    /// A write dependency that follows from the real-time order of a key.
    KeyOrder,
    /// Continues an anti-dependency from an auxiliary node.
    ToWriter,
    /// Continues a real-time edge from an auxiliary node.
    ToLater,
    /// Continues the order of a process from an auxiliary node.
    ToNext,
    /// Continues a read dependency from an auxiliary node.
    ToReader,
}

impl Kind {
    pub(super) fn is_continuation(self) -> bool {
        matches!(self, Self::ToWriter | Self::ToLater | Self::ToNext | Self::ToReader)
    }

    /// Returns the order of time that an edge of this kind rests on.
    pub(super) fn timing(self) -> Timing {
        match self {
            Self::Process | Self::ToNext => Timing::Process,
            Self::RealTime | Self::ToLater | Self::KeyOrder => Timing::RealTime,
            Self::WriteWrite | Self::WriteRead | Self::ReadWrite | Self::ToWriter | Self::ToReader => Timing::None,
        }
    }

    pub(super) fn abbreviation(self) -> &'static str {
        match self {
            Self::WriteWrite | Self::KeyOrder => "ww",
            Self::WriteRead | Self::ToReader => "wr",
            Self::Process | Self::ToNext => "po",
            Self::ReadWrite | Self::ToWriter => "rw",
            Self::RealTime | Self::ToLater => "rt",
        }
    }
}

/// The vertices that represent a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shape {
    /// One vertex.
    Atomic,
    /// A vertex for the start and one for the commit. An anti-dependency leads from a start to a commit, and any other
    /// edge from a commit to a start. So exactly the cycles without two adjacent anti-dependencies remain.
    Split,
}

impl Shape {
    pub(super) fn start(self, node: Id) -> Id {
        if self == Self::Split { 2 * node } else { node }
    }

    pub(super) fn commit(self, node: Id) -> Id {
        if self == Self::Split { 2 * node + 1 } else { node }
    }

    pub(super) fn node(self, vertex: Id) -> Id {
        if self == Self::Split { vertex / 2 } else { vertex }
    }

    /// Returns the vertices that an edge connects.
    pub(super) fn ends(self, edge: &Edge) -> (Id, Id) {
        match edge.kind {
            Kind::ReadWrite => (self.start(edge.from), self.commit(edge.to)),
            Kind::ToWriter => (self.commit(edge.from), self.commit(edge.to)),
            _ => (self.commit(edge.from), self.start(edge.to)),
        }
    }
}

/// An entry of an adjacency list. `edge` is an index, or `NONE` between the start and the commit of a node.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Link {
    pub(super) to: Id,
    pub(super) edge: Id,
}

/// Adjacency lists in one array.
pub(super) struct Graph {
    shape: Shape,
    offsets: Vec<Id>,
    links: Vec<Link>,
}

impl Graph {
    /// Builds the graph of the edges whose kind is included.
    pub(super) fn new(nodes: Id, edges: &[Edge], shape: Shape, includes: impl Fn(Kind) -> bool) -> Self {
        let split = if shape == Shape::Split { 0..nodes } else { 0..0 };
        let inner = split.map(|node| (shape.start(node), Link { to: shape.commit(node), edge: NONE }));
        let outer = edges.iter().zip(0..).filter(|(edge, _)| includes(edge.kind));
        let all = inner.chain(outer.map(|(edge, index)| {
            let (from, to) = shape.ends(edge);
            (from, Link { to, edge: index })
        }));

        // `for_each` runs each half of the chain as a loop of its own, which `for` does not.
        let mut offsets = vec![0; shape.start(nodes) as usize + 2];
        all.clone().for_each(|(from, _)| offsets[from as usize + 2] += 1);
        for vertex in 1..offsets.len() {
            offsets[vertex] += offsets[vertex - 1];
        }
        let mut links = vec![Link::default(); offsets[offsets.len() - 1] as usize];
        all.for_each(|(from, link)| {
            let free = &mut offsets[from as usize + 1];
            links[*free as usize] = link;
            *free += 1;
        });
        offsets.pop();
        Self { shape, offsets, links }
    }

    pub(super) fn vertices(&self) -> usize {
        self.offsets.len() - 1
    }

    pub(super) fn links(&self, vertex: Id) -> &[Link] {
        &self.links[self.offsets[vertex as usize] as usize..self.offsets[vertex as usize + 1] as usize]
    }

    /// Finds the strongly connected components, with Tarjan's algorithm.
    pub(super) fn components(&self) -> Components {
        let mut found = Components { of: vec![NONE; self.vertices()], finished: Vec::new(), count: 0 };
        let mut low = vec![NONE; self.vertices()];
        let mut open = Vec::new();
        let mut calls = Vec::new();
        // Most edges lead to later transactions, so starting with the last keeps the stacks small.
        for root in (0..self.vertices() as Id).rev() {
            let mut entering = (low[root as usize] == NONE).then_some(root);
            loop {
                if let Some(vertex) = entering.take() {
                    low[vertex as usize] = open.len() as Id;
                    calls.push(Call { vertex: vertex as usize, height: open.len(), links: self.links(vertex) });
                    open.push(vertex);
                }
                let Some(Call { vertex, height, links }) = calls.last_mut() else { break };
                if let Some((link, rest)) = links.split_first() {
                    if low[link.to as usize] == NONE {
                        entering = Some(link.to);
                        continue;
                    }
                    if found.of[link.to as usize] == NONE {
                        low[*vertex] = low[*vertex].min(low[link.to as usize]);
                    }
                    *links = rest;
                } else {
                    if low[*vertex] as usize == *height {
                        found.add(open.drain(*height..));
                    }
                    calls.pop();
                }
            }
        }
        found
    }

    /// Returns the position of each vertex's component in a topological order that stays close to real time.
    ///
    /// A component is placed at the earliest completion of any transaction that it reaches.
    pub(super) fn ranks(&self, completions: &[u64]) -> Vec<Id> {
        let components = self.components();
        let mut due = vec![u64::MAX; components.count as usize];
        for &vertex in &components.finished {
            let own = completions.get(self.shape.node(vertex) as usize).copied().unwrap_or(u64::MAX);
            let reached = self.links(vertex).iter().map(|link| due[components.of[link.to as usize] as usize]);
            let earliest = reached.fold(own, u64::min);
            let due = &mut due[components.of[vertex as usize] as usize];
            *due = earliest.min(*due);
        }
        let mut order: Vec<Id> = (0..components.count).rev().collect();
        order.sort_by_key(|&component| due[component as usize]);
        let ranks = inverse(&order);
        components.of.iter().map(|&component| ranks[component as usize]).collect()
    }

    /// Returns the vertices of an acyclic graph in a topological order that needs no times.
    ///
    /// A vertex is placed halfway between the longest path that ends there and the longest one that starts there.
    pub(super) fn sorted_by_depth(&self) -> Vec<Id> {
        let mut sorted = self.components().finished;
        let mut heights = vec![0_i64; self.vertices()];
        for &vertex in &sorted {
            let below = self.links(vertex).iter().map(|link| heights[link.to as usize] + 1);
            heights[vertex as usize] = below.max().unwrap_or(0);
        }
        let mut depths = vec![0; self.vertices()];
        for &vertex in sorted.iter().rev() {
            for link in self.links(vertex) {
                depths[link.to as usize] = depths[link.to as usize].max(depths[vertex as usize] + 1);
            }
        }
        sorted.sort_by_key(|&vertex| depths[vertex as usize] - heights[vertex as usize]);
        sorted
    }
}

/// A frame of the depth-first search in Tarjan's algorithm.
struct Call<'a> {
    vertex: usize,
    /// The position of the vertex on the stack of vertices that have no component yet.
    height: usize,
    /// The links that remain to be followed.
    links: &'a [Link],
}

/// Strongly connected components. No edge leads to a component with a higher number.
pub(super) struct Components {
    /// The component of each vertex.
    pub(super) of: Vec<Id>,
    /// The vertices, sorted by component.
    finished: Vec<Id>,
    count: Id,
}

impl Components {
    pub(super) fn has_cycle(&self) -> bool {
        (self.count as usize) < self.of.len()
    }

    fn add(&mut self, members: impl Iterator<Item = Id>) {
        for member in members {
            self.of[member as usize] = self.count;
            self.finished.push(member);
        }
        self.count += 1;
    }
}

/// A breadth-first search that can be repeated in time proportional to what it visits. Continuations have length 0.
pub(super) struct Paths {
    visits: Vec<Visit>,
    /// The vertices that the last search reached.
    pub(super) reached: Vec<Id>,
    /// The vertices to expand, each with its distance.
    queue: VecDeque<(Id, Id)>,
    /// Number of links that all searches have examined.
    pub(super) work: usize,
}

#[derive(Clone, Copy)]
struct Visit {
    distance: Id,
    parent: Id,
    edge: Id,
}

impl Paths {
    pub(super) fn new(vertices: usize) -> Self {
        Self { visits: vec![UNVISITED; vertices], reached: Vec::new(), queue: VecDeque::new(), work: 0 }
    }

    /// Searches for the nearest goal that is at most `longest` edges away, and returns it.
    pub(super) fn search<'a, L: Iterator<Item = &'a Link>>(
        &mut self,
        edges: &[Edge],
        from: Id,
        longest: Id,
        links: impl Fn(Id) -> L,
        may_enter: impl Fn(Id) -> bool,
        is_goal: impl Fn(Id) -> bool,
    ) -> Option<Id> {
        for vertex in self.reached.drain(..) {
            self.visits[vertex as usize] = UNVISITED;
        }
        self.queue.clear();
        self.visits[from as usize].distance = 0;
        self.reached.push(from);
        self.queue.push_back((from, 0));
        while let Some((vertex, distance)) = self.queue.pop_front() {
            if is_goal(vertex) {
                return Some(vertex);
            }
            if distance > self.visits[vertex as usize].distance {
                continue;
            }
            for link in links(vertex) {
                self.work += 1;
                if !may_enter(link.to) {
                    continue;
                }
                let is_free = link.edge == NONE || edges[link.edge as usize].kind.is_continuation();
                let distance = distance + Id::from(!is_free);
                let visit = &mut self.visits[link.to as usize];
                if distance > longest || distance >= visit.distance {
                    continue;
                }
                if visit.distance == NONE {
                    self.reached.push(link.to);
                }
                *visit = Visit { distance, parent: vertex, edge: link.edge };
                if !is_free {
                    self.queue.push_back((link.to, distance));
                } else if is_goal(link.to) {
                    return Some(link.to);
                } else {
                    self.queue.push_front((link.to, distance));
                }
            }
        }
        None
    }

    pub(super) fn has_reached(&self, vertex: Id) -> bool {
        self.visits[vertex as usize].distance != NONE
    }

    /// Returns the indices of the edges by which the last search reached a vertex.
    pub(super) fn path_to(&self, mut vertex: Id) -> Vec<Id> {
        let mut path = Vec::new();
        while let Visit { parent, edge, .. } = self.visits[vertex as usize]
            && parent != NONE
        {
            if edge != NONE {
                path.push(edge);
            }
            vertex = parent;
        }
        path.reverse();
        path
    }
}

/// Turns the vertices in some order into the position of each vertex, or the reverse.
pub(super) fn inverse(permutation: &[Id]) -> Vec<Id> {
    let mut inverse = vec![0; permutation.len()];
    for (&item, index) in permutation.iter().zip(0..) {
        inverse[item as usize] = index;
    }
    inverse
}

/// Joins each edge of a path with its continuations, so that only transactions remain.
pub(super) fn join(path: impl IntoIterator<Item = Edge>) -> Vec<Edge> {
    let mut joined: Vec<Edge> = Vec::new();
    for edge in path {
        match joined.last_mut() {
            Some(last) if edge.kind.is_continuation() => (last.to, last.later) = (edge.to, edge.later),
            _ => joined.push(edge),
        }
    }
    joined
}

const UNVISITED: Visit = Visit { distance: NONE, parent: NONE, edge: NONE };
