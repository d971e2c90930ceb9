//! Searches for an order of the versions that the reads leave unordered.
//!
//! A *chain* is a sequence of versions that must be adjacent. Of two chains of a key, one comes first, and its last
//! writer and readers then precede the first writer of the other. The search keeps a topological order of the graph,
//! and only looks at pairs of chains that overlap in it. If one order of a pair would close a cycle, the other is
//! inferred. If neither would, one is guessed. If both would, the latest guess that they rest on is reversed, and only
//! what rests on that guess is withdrawn (Ginsberg, *Dynamic Backtracking*, 1993).

use super::anomaly::Anomaly;
use super::dependencies::Dependencies;
use super::graph::{Edge, Graph, Kind, Link, Paths, Shape, inverse, join};
use super::versions::{Read, Versions};
use super::{Id, NONE, Stopped};
use std::collections::BTreeSet;
use std::ops::Range;

/// The proof that every order of the versions has a forbidden cycle.
pub(super) struct Refutation {
    /// The cycles that the two orders of one pair of chains close, unless the proof needs more cases. The first edge of
    /// each follows from the order.
    pub(super) cycles: Option<[Vec<Step>; 2]>,
    /// All transactions that the proof uses.
    pub(super) transactions: BTreeSet<Id>,
    /// The kinds of all its cycles. Every order has a cycle of one of them.
    pub(super) kinds: BTreeSet<Anomaly>,
}

/// An edge of a cycle.
#[derive(Clone)]
pub(super) struct Step {
    pub(super) edge: Edge,
    pub(super) basis: Basis,
}

/// The reason for the order of an edge's versions.
#[derive(Clone)]
pub(super) enum Basis {
    /// The reads show it.
    Observed,
    /// The opposite order would close this cycle.
    Cycle(Vec<Edge>),
    /// The opposite order closes a cycle in each of several cases.
    Cases,
}

/// Completes the order of the versions, or returns the proof that none is valid. The dependencies must have no cycle.
pub(super) fn refute(
    dependencies: Dependencies,
    versions: &Versions,
    shape: Shape,
    work: usize,
    must_stop: &dyn Fn() -> bool,
) -> Result<Option<Refutation>, Stopped> {
    let mut keys: Vec<Vec<Chain>> = (dependencies.unordered.iter())
        .filter(|firsts| firsts.len() > 1)
        .map(|firsts| firsts.iter().map(|&first| Chain::starting_at(first, versions)).collect())
        .collect();
    if keys.is_empty() {
        return Ok(None);
    }
    let mut search = Search::new(dependencies, versions, shape);
    for chain in keys.iter_mut().flatten() {
        let before = |version: Id| search.reads.partition_point(|read| read.version < version) as Id;
        chain.reads_start = before(chain.last);
        chain.reads_end = before(chain.last + 1);
    }
    search.choose_first_order(&mut keys);
    loop {
        let overlaps = search.overlaps(&mut keys);
        if overlaps.is_empty() {
            return Ok(None);
        }
        for order in overlaps {
            while !search.holds(order) && !search.holds(order.reversed()) {
                if must_stop() {
                    return Err(Stopped::Limit);
                }
                if search.paths.work > work {
                    return Err(Stopped::Work);
                }
                if let Err(refutation) = search.order_pair(order) {
                    return Ok(Some(refutation));
                }
            }
        }
    }
}

#[derive(Clone, Copy)]
struct Chain {
    first: Id,
    last: Id,
    /// The range of `Search::reads` that read the last version.
    reads_start: Id,
    reads_end: Id,
}

impl Chain {
    fn starting_at(first: Id, versions: &Versions) -> Self {
        let mut last = first;
        while versions.get(last).next != NONE {
            last = versions.get(last).next;
        }
        Self { first, last, reads_start: 0, reads_end: 0 }
    }
}

/// The statement that one chain precedes another.
#[derive(Clone, Copy)]
struct Order {
    before: Chain,
    after: Chain,
}

impl Order {
    fn reversed(self) -> Self {
        Self { before: self.after, after: self.before }
    }
}

/// An order that was guessed or inferred.
struct Choice {
    order: Order,
    edges: Range<usize>,
    /// `None` for a guess.
    proof: Option<Proof>,
    /// The choices that have this one as a premise.
    consequences: Vec<Id>,
    is_withdrawn: bool,
}

/// The proof that an order is impossible.
#[derive(Default)]
struct Proof {
    /// The choices that it rests on.
    premises: Vec<Id>,
    /// The cycle that the order closes. It is empty if the proof has cases.
    cycle: Vec<ProofEdge>,
    transactions: Vec<Id>,
    kinds: Vec<Anomaly>,
}

struct ProofEdge {
    edge: Edge,
    /// The choice that added the edge. It is `NONE` if the reads show the edge, or if the edge closes the cycle.
    choice: Id,
}

/// Edges that point backwards in the topological order. They all lead to one vertex.
struct BackwardEdges {
    edges: Vec<Edge>,
    /// The vertex at which each edge starts, in ascending order.
    sources: Vec<Id>,
    target: Id,
}

struct Search<'a> {
    versions: &'a Versions,
    /// Sorted by version.
    reads: Vec<Read>,
    shape: Shape,
    graph: Graph,
    /// The edges of `graph`, and then those of the choices.
    edges: Vec<Edge>,
    /// The links of the choices, for each vertex.
    added: Vec<Vec<Link>>,
    choices: Vec<Choice>,
    /// The vertices in a topological order, and the position of each in it.
    sorted: Vec<Id>,
    positions: Vec<Id>,
    paths: Paths,
}

impl<'a> Search<'a> {
    fn new(dependencies: Dependencies, versions: &'a Versions, shape: Shape) -> Self {
        let graph = Graph::new(dependencies.nodes, &dependencies.edges, shape, |_| true);
        let positions = graph.ranks(&dependencies.completions);
        let sorted = inverse(&positions);
        let mut reads: Vec<_> = versions.reads.iter().copied().filter(|read| !read.is_excused).collect();
        reads.sort_by_key(|read| read.version);
        let added = vec![Vec::new(); graph.vertices()];
        let paths = Paths::new(graph.vertices());
        let edges = dependencies.edges;
        Self { versions, reads, shape, graph, edges, added, choices: Vec::new(), sorted, positions, paths }
    }

    /// Replaces the order of the times by that of the graph, if fewer chains overlap in that. The times of a history
    /// that was merged from several logs may mean little.
    fn choose_first_order(&mut self, keys: &mut [Vec<Chain>]) {
        let overlaps = self.overlaps(keys).len();
        if overlaps > 0 {
            let by_time = self.reorder(self.graph.sorted_by_depth());
            if self.overlaps(keys).len() >= overlaps {
                self.reorder(by_time);
            }
        }
    }

    /// Replaces the topological order, and returns the old one.
    fn reorder(&mut self, sorted: Vec<Id>) -> Vec<Id> {
        self.positions = inverse(&sorted);
        std::mem::replace(&mut self.sorted, sorted)
    }

    fn position(&self, chain: Chain) -> Id {
        self.positions[self.shape.commit(self.versions.get(chain.first).writer) as usize]
    }

    /// Returns the neighbouring chains that overlap in the topological order, earliest first.
    fn overlaps(&self, keys: &mut [Vec<Chain>]) -> Vec<Order> {
        let mut overlaps = Vec::new();
        for chains in keys {
            chains.sort_by_key(|&chain| self.position(chain));
            overlaps.extend(
                chains
                    .windows(2)
                    .map(|pair| Order { before: pair[0], after: pair[1] })
                    .filter(|&order| !self.holds(order)),
            );
        }
        overlaps.sort_by_key(|order| self.position(order.after));
        overlaps
    }

    /// Returns the edges that follow from an order: a write dependency, and then the anti-dependencies.
    fn edges_of(&self, Order { before, after }: Order) -> impl Iterator<Item = Edge> {
        let (earlier, later) = (before.last, after.first);
        let to = self.versions.get(later).writer;
        let readers = self.reads[before.reads_start as usize..before.reads_end as usize].iter();
        let sources = [(self.versions.get(earlier).writer, Kind::WriteWrite)].into_iter();
        let sources = sources.chain(readers.map(|read| (read.reader, Kind::ReadWrite)));
        sources.map(move |(from, kind)| Edge { from, to, kind, earlier, later })
    }

    /// Whether the topological order agrees with an order of chains.
    fn holds(&self, order: Order) -> bool {
        let mut ends = self.edges_of(order).map(|edge| self.shape.ends(&edge));
        ends.all(|(from, to)| self.positions[from as usize] < self.positions[to as usize])
    }

    /// Orders a pair of chains, or reverses a guess that prevents it.
    fn order_pair(&mut self, order: Order) -> Result<(), Refutation> {
        match (self.disprove(order), self.disprove(order.reversed())) {
            (None, proof) => self.choose(order, proof),
            (proof, None) => self.choose(order.reversed(), proof),
            (Some(one), Some(other)) => return self.backtrack([one, other]),
        }
        Ok(())
    }

    /// Searches from a vertex for any of the goals, which are sorted, among the vertices up to the last of them.
    fn find_goal(&mut self, from: Id, goals: &[Id]) -> Option<Id> {
        let Self { graph, added, positions, .. } = self;
        let bound = goals.iter().map(|&goal| positions[goal as usize]).max()?;
        let links = |vertex| graph.links(vertex).iter().chain(&added[vertex as usize]);
        let may_enter = |vertex: Id| positions[vertex as usize] <= bound;
        self.paths.search(&self.edges, from, NONE, links, may_enter, |vertex| goals.binary_search(&vertex).is_ok())
    }

    /// Returns the edges of an order that have this kind and point backwards, if there are any.
    fn backward_edges(&self, order: Order, kind: Kind) -> Option<BackwardEdges> {
        let points_back = |edge: &Edge| {
            let (from, to) = self.shape.ends(edge);
            edge.kind == kind && self.positions[from as usize] > self.positions[to as usize]
        };
        let edges: Vec<Edge> = self.edges_of(order).filter(points_back).collect();
        let (_, target) = self.shape.ends(edges.first()?);
        let sources = edges.iter().map(|edge| self.shape.ends(edge)).map(|(from, _)| from).collect();
        Some(BackwardEdges { edges, sources, target })
    }

    /// Returns a cycle that an order would close.
    fn disprove(&mut self, order: Order) -> Option<Proof> {
        [Kind::WriteWrite, Kind::ReadWrite].into_iter().find_map(|kind| {
            let BackwardEdges { edges, sources, target } = self.backward_edges(order, kind)?;
            let source = self.find_goal(target, &sources)?;
            let closing = edges[sources.partition_point(|&other| other < source)];
            let mut cycle = vec![ProofEdge { edge: closing, choice: NONE }];
            let path = self.paths.path_to(source).into_iter().map(|index| index as usize);
            cycle.extend(path.map(|index| ProofEdge { edge: self.edges[index], choice: self.choice_of(index) }));
            let premises = cycle.iter().map(|step| step.choice).filter(|&choice| choice != NONE).collect();
            let joined = edges_of(&cycle);
            let mut transactions: Vec<Id> = joined.iter().map(|edge| edge.from).collect();
            transactions.push(self.versions.get(order.before.last).writer);
            Some(Proof { premises, cycle, transactions, kinds: vec![Anomaly::of_cycle(&joined)] })
        })
    }

    fn choice_of(&self, edge: usize) -> Id {
        let started = self.choices.partition_point(|choice| choice.edges.start <= edge);
        started.checked_sub(1).map_or(NONE, |choice| choice as Id)
    }

    /// Adds the edges of an order that closes no cycle.
    fn choose(&mut self, order: Order, proof: Option<Proof>) {
        for kind in [Kind::WriteWrite, Kind::ReadWrite] {
            if let Some(BackwardEdges { sources, target, .. }) = self.backward_edges(order, kind) {
                self.postpone(target, &sources);
            }
        }
        let id = self.choices.len() as Id;
        let start = self.edges.len();
        for edge in self.edges_of(order).collect::<Vec<_>>() {
            let (from, to) = self.shape.ends(&edge);
            self.added[from as usize].push(Link { to, edge: self.edges.len() as Id });
            self.edges.push(edge);
        }
        for &premise in proof.iter().flat_map(|proof| &proof.premises) {
            self.choices[premise as usize].consequences.push(id);
        }
        let edges = start..self.edges.len();
        self.choices.push(Choice { order, edges, proof, consequences: Vec::new(), is_withdrawn: false });
    }

    /// Moves a vertex, and what it reaches, behind all of the sources.
    fn postpone(&mut self, vertex: Id, sources: &[Id]) {
        assert!(self.find_goal(vertex, sources).is_none(), "an order that closes a cycle was chosen");
        let start = self.positions[vertex as usize];
        let end = sources.iter().map(|&source| self.positions[source as usize]).fold(start, Id::max);
        let window = &mut self.sorted[start as usize..=end as usize];
        self.paths.work += window.len() / 4;
        window.sort_by_key(|&vertex| self.paths.has_reached(vertex));
        for (&vertex, position) in window.iter().zip(start..) {
            self.positions[vertex as usize] = position;
        }
    }

    /// Resolves the conflict that both orders of a pair are impossible.
    fn backtrack(&mut self, mut conflict: [Proof; 2]) -> Result<(), Refutation> {
        loop {
            let support = self.support(&conflict);
            let Some(&guess) = support.iter().rfind(|&&id| self.choices[id as usize].proof.is_none()) else {
                let (transactions, kinds) = self.evidence(&conflict, &support);
                let has_cycles = conflict.iter().all(|proof| !proof.cycle.is_empty());
                let cycles = has_cycles.then(|| conflict.map(|proof| self.steps(&proof)));
                return Err(Refutation { cycles, transactions, kinds });
            };
            self.withdraw(guess);
            let (withdrawn, premises): (Vec<Id>, Vec<Id>) =
                support.iter().partition(|&&id| self.choices[id as usize].is_withdrawn);
            let (transactions, kinds) = self.evidence(&conflict, &withdrawn);
            let (transactions, kinds) = (Vec::from_iter(transactions), Vec::from_iter(kinds));
            let proof = Proof { premises, cycle: Vec::new(), transactions, kinds };
            let order = self.choices[guess as usize].order.reversed();
            let Some(other) = self.disprove(order) else {
                self.choose(order, Some(proof));
                return Ok(());
            };
            conflict = [proof, other];
        }
    }

    /// Returns all choices that the proofs rest on, directly or not.
    fn support(&self, proofs: &[Proof]) -> BTreeSet<Id> {
        let mut support = BTreeSet::new();
        let mut open: Vec<Id> = proofs.iter().flat_map(|proof| &proof.premises).copied().collect();
        while let Some(id) = open.pop() {
            if support.insert(id) {
                open.extend(self.choices[id as usize].proof.iter().flat_map(|proof| &proof.premises));
            }
        }
        support
    }

    /// Returns the transactions and the kinds of cycles in a conflict and in the proofs of some choices.
    fn evidence<'b>(
        &self,
        conflict: &[Proof],
        choices: impl IntoIterator<Item = &'b Id>,
    ) -> (BTreeSet<Id>, BTreeSet<Anomaly>) {
        let proofs: Vec<_> =
            choices.into_iter().flat_map(|&id| &self.choices[id as usize].proof).chain(conflict).collect();
        let transactions = proofs.iter().flat_map(|proof| &proof.transactions).copied().collect();
        (transactions, proofs.iter().flat_map(|proof| &proof.kinds).copied().collect())
    }

    /// Removes the edges of a choice and of its consequences. The topological order stays valid.
    fn withdraw(&mut self, choice: Id) {
        let mut open = vec![choice];
        while let Some(id) = open.pop() {
            let choice = &mut self.choices[id as usize];
            if !std::mem::replace(&mut choice.is_withdrawn, true) {
                open.append(&mut choice.consequences);
                for index in choice.edges.clone() {
                    let (from, _) = self.shape.ends(&self.edges[index]);
                    self.added[from as usize].retain(|link| link.edge as usize != index);
                }
            }
        }
    }

    fn steps(&self, proof: &Proof) -> Vec<Step> {
        let choices = proof.cycle.iter().filter(|step| !step.edge.kind.is_continuation());
        let bases =
            choices.map(|step| match self.choices.get(step.choice as usize).and_then(|choice| choice.proof.as_ref()) {
                None => Basis::Observed,
                Some(proof) if proof.cycle.is_empty() => Basis::Cases,
                Some(proof) => Basis::Cycle(edges_of(&proof.cycle)),
            });
        edges_of(&proof.cycle).into_iter().zip(bases).map(|(edge, basis)| Step { edge, basis }).collect()
    }
}

fn edges_of(cycle: &[ProofEdge]) -> Vec<Edge> {
    join(cycle.iter().map(|step| step.edge))
}
