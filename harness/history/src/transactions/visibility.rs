//! Decides monotonic atomic view, read atomicity and causal consistency, without a search.
//!
//! A read returns the latest version of those that its transaction *sees*. So each other version of the key that it
//! sees precedes the one that it read. The level holds if these orders close no cycle (Biswas and Enea, *On the
//! Complexity of Checking Transactional Consistency*, OOPSLA 2019).
//!
//! With monotonic atomic view (Bailis et al., *Highly Available Transactions*, VLDB 2014), a transaction sees those
//! whose writes it has read so far, and with read atomicity those whose writes it reads at all. With causal
//! consistency, it also sees the earlier ones of its process, and all that any of them sees.

use super::clocks::Clocks;
use super::decide::Task;
use super::dependencies::Dependencies;
use super::graph::{Edge, Graph, Kind, Paths, Shape, inverse, join};
use super::levels::Isolation;
use super::table::Table;
use super::versions::{Read, Versions};
use super::{Id, NONE, Stopped, Workload};

/// A read that misses a version which its transaction sees.
pub(super) struct Miss {
    /// An anti-dependency of the reader, and then the path by which it sees the writer.
    pub(super) cycle: Vec<Edge>,
    /// The cycle that shows the missed version to be the later one, unless the reads show that.
    pub(super) reason: Option<Vec<Edge>>,
    /// The other orders in that cycle that were inferred, each as a `cycle` like the first.
    pub(super) premises: Vec<Vec<Edge>>,
}

/// Returns a read that misses a version, if there is one. The dependencies must have no cycle.
pub(super) fn find_miss(
    Task { table, workload, must_stop, .. }: Task,
    dependencies: Dependencies,
    versions: &Versions,
    isolation: Isolation,
    work: usize,
) -> Result<Option<Miss>, Stopped> {
    let mut check = Check::new(dependencies, versions, workload, work);
    if isolation == Isolation::Causal {
        check.order_by_causes(table, must_stop)?;
    } else {
        check.order_by_writers(isolation, must_stop)?;
    }
    Ok(check.into_miss())
}

struct Check<'a> {
    versions: &'a Versions,
    is_list: bool,
    /// The limit on the size of the clocks in one round.
    work: usize,
    dependencies: Dependencies,
    /// The edges along which a transaction sees others.
    sights: Graph,
    /// The versions that each transaction installed, sorted by key.
    writes: Vec<Id>,
    /// The orders that follow from what transactions see. Their edges are the last of the dependencies.
    inferred: Vec<Inference>,
    /// A read that misses a version in every order.
    missed: Option<Inference>,
}

/// The fact that a reader sees another version of a key than it read.
#[derive(Clone, Copy)]
struct Inference {
    read: Read,
    seen: Id,
}

impl<'a> Check<'a> {
    fn new(mut dependencies: Dependencies, versions: &'a Versions, workload: Workload, work: usize) -> Self {
        let is_list = workload == Workload::ListAppend;
        if is_list {
            dependencies.add_elements(versions);
        }
        let is_sight = |kind| matches!(kind, Kind::WriteRead | Kind::ToReader | Kind::Process | Kind::ToNext);
        let sights = Graph::new(dependencies.nodes, &dependencies.edges, Shape::Atomic, is_sight);
        let mut writes: Vec<Id> = versions.installed().collect();
        writes.sort_by_key(|&id| (versions.get(id).writer, versions.get(id).key));
        Self { versions, is_list, work, dependencies, sights, writes, inferred: Vec::new(), missed: None }
    }

    /// Returns the offset of each transaction's items in a list that is sorted by transaction.
    fn offsets(&self, owners: impl Iterator<Item = Id>) -> Vec<usize> {
        let mut offsets = vec![0; self.dependencies.nodes as usize + 1];
        owners.for_each(|owner| offsets[owner as usize + 1] += 1);
        for index in 1..offsets.len() {
            offsets[index] += offsets[index - 1];
        }
        offsets
    }

    fn infer(&mut self, read: Read, seen: Id) {
        let [returned, other] = [read.version, seen].map(|id| self.versions.get(id));
        let is_listed = other.position <= returned.position || !self.versions.is_ordered(seen);
        if seen == read.version || (self.is_list && is_listed) {
            return;
        }
        if self.is_list || returned.writer == NONE {
            self.missed.get_or_insert(Inference { read, seen });
        } else {
            self.inferred.push(Inference { read, seen });
            let [from, to] = [other.writer, returned.writer];
            self.dependencies.edges.push(Edge { from, to, kind: Kind::WriteWrite, earlier: seen, later: read.version });
        }
    }

    /// Compares the reads of each transaction with the writes of those that it read from.
    fn order_by_writers(&mut self, isolation: Isolation, must_stop: &dyn Fn() -> bool) -> Result<(), Stopped> {
        let versions = self.versions;
        let key = |version: Id| versions.get(version).key;
        let all_writes = std::mem::take(&mut self.writes);
        let offsets = self.offsets(all_writes.iter().map(|&id| versions.get(id).writer));
        let mut last_reader = vec![NONE; offsets.len()];
        for (reads, count) in versions.reads.chunk_by(|one, other| one.reader == other.reader).zip(0..) {
            if (count % POLL_INTERVAL == 0 || reads.len() > POLL_INTERVAL) && must_stop() {
                return Err(Stopped::Limit);
            }
            let mut reads: Vec<_> = reads.iter().copied().zip(0..).collect();
            let reader = reads[0].0.reader;
            if isolation == Isolation::Atomic {
                reads.sort_by_key(|(read, _)| key(read.version));
            }

            // Each writer, with the number of the first read that must see it.
            let mut writers = Vec::new();
            for &(read, number) in &reads {
                let shown = if self.is_list && versions.is_ordered(read.version) { usize::MAX } else { 1 };
                for version in versions.chain_to(read.version).take(shown) {
                    let writer = versions.get(version).writer as usize;
                    if std::mem::replace(&mut last_reader[writer], reader) != reader {
                        writers.push((writer, if isolation == Isolation::Monotonic { number + 1 } else { 0 }));
                    }
                }
            }

            reads.sort_by_key(|(read, _)| key(read.version));
            for (writer, first) in writers {
                self.compare(&reads, first, &all_writes[offsets[writer]..offsets[writer + 1]]);
            }
            for (&(earlier, _), &(later, _)) in reads.iter().zip(reads.iter().skip(1)) {
                if key(earlier.version) == key(later.version) && versions.get(earlier.version).writer != NONE {
                    self.infer(later, earlier.version);
                }
            }
        }
        Ok(())
    }

    /// Compares the writes of one transaction with the reads of another, from the number `first` on. Both are sorted
    /// by key. The earliest such read of a key is enough, since each later one must see what its predecessor read.
    fn compare(&mut self, reads: &[(Read, Id)], first: Id, writes: &[Id]) {
        let versions = self.versions;
        let key = |version: Id| versions.get(version).key;
        // One large transaction may meet many small ones, so the shorter list is the one to go through.
        if writes.len() < reads.len() {
            for &write in writes {
                let index = reads.partition_point(|&(read, number)| (key(read.version), number) < (key(write), first));
                if let Some(&(read, _)) = reads.get(index).filter(|(read, _)| key(read.version) == key(write)) {
                    self.infer(read, write);
                }
            }
        } else {
            for &(read, _) in reads.iter().filter(|&&(_, number)| number >= first) {
                if let Ok(index) = writes.binary_search_by_key(&key(read.version), |&write| key(write)) {
                    self.infer(read, writes[index]);
                }
            }
        }
    }

    /// Infers orders of versions until a topological order agrees with all that transactions see, or none exists.
    ///
    /// Only a version that follows the one that was read can contradict the order, so a round looks at few. If one
    /// does, the order changes, and another round follows. Late rounds also look at versions that come earlier, and at
    /// last at all, which bounds their number.
    fn order_by_causes(&mut self, table: &Table, must_stop: &dyn Fn() -> bool) -> Result<(), Stopped> {
        let growing = std::iter::successors(Some(1_024), |margin: &Id| Some(margin.saturating_mul(16)));
        for margin in std::iter::repeat_n(0, NARROW_ROUNDS).chain(growing) {
            let Dependencies { nodes, edges, completions, .. } = &self.dependencies;
            let ranks = Graph::new(*nodes, edges, Shape::Atomic, |_| true).ranks(completions);
            // The nodes of a cycle share a rank.
            if !ranks.contains(&nodes.saturating_sub(1)) {
                break;
            }
            let known = self.dependencies.edges.len();
            self.pass_clocks(table, &ranks, margin, must_stop)?;
            let agrees = |edge: &Edge| ranks[edge.from as usize] < ranks[edge.to as usize];
            if self.missed.is_some() || self.dependencies.edges[known..].iter().all(agrees) {
                break;
            }
        }
        Ok(())
    }

    /// Compares each read with the latest version that it sees on each chain, in a topological order.
    fn pass_clocks(
        &mut self,
        table: &Table,
        ranks: &[Id],
        margin: Id,
        must_stop: &dyn Fn() -> bool,
    ) -> Result<(), Stopped> {
        let versions = self.versions;
        let write_offsets = self.offsets(self.writes.iter().map(|&id| versions.get(id).writer));
        let read_offsets = self.offsets(versions.reads.iter().map(|read| read.reader));
        let mut clocks = Clocks::new(table, versions, ranks, margin);
        for (rank, node) in inverse(ranks).into_iter().map(|node| node as usize).enumerate() {
            if rank % POLL_INTERVAL == 0 && must_stop() {
                return Err(Stopped::Limit);
            }
            if clocks.entries / ENTRIES_PER_STEP > self.work {
                return Err(Stopped::Work);
            }
            let mut clock = clocks.take(node);
            for &read in &versions.reads[read_offsets[node]..read_offsets[node + 1]] {
                for seen in clocks.rivals(read.version, &clock) {
                    self.infer(read, seen);
                }
            }
            clocks.add(node, &self.writes[write_offsets[node]..write_offsets[node + 1]], &mut clock);
            for link in self.sights.links(node as Id) {
                clocks.pass(&clock, link.to);
            }
        }
        Ok(())
    }

    fn into_miss(self) -> Option<Miss> {
        if let Some(missed) = self.missed {
            return Some(Miss { cycle: self.cycle_of(missed), reason: None, premises: Vec::new() });
        }
        let first = self.dependencies.edges.len() - self.inferred.len();
        let edges = &self.dependencies.edges;
        let graph = Graph::new(self.dependencies.nodes, edges, Shape::Atomic, |_| true);
        let components = graph.components();
        let component = |node: Id| components.of[node as usize];
        let mut paths = Paths::new(graph.vertices());
        let mut shortest: Option<Vec<Id>> = None;
        for (edge, index) in edges.iter().zip(0..).skip(first) {
            if component(edge.from) != component(edge.to) {
                continue;
            }
            let may_enter = |node| component(node) == component(edge.from);
            paths.search(edges, edge.to, NONE, |node| graph.links(node).iter(), may_enter, |node| node == edge.from);
            let cycle = [vec![index], paths.path_to(edge.from)].concat();
            shortest = shortest.filter(|shortest| shortest.len() <= cycle.len()).or(Some(cycle));
            if paths.work > edges.len() {
                break;
            }
        }
        let shortest = shortest?;
        let inferred = shortest.iter().filter_map(|&index| self.inferred.get((index as usize).checked_sub(first)?));
        let mut premises: Vec<_> = inferred.map(|&inference| self.cycle_of(inference)).collect();
        let reason = join(shortest.iter().map(|&index| edges[index as usize]));
        Some(Miss { cycle: premises.remove(0), reason: Some(reason), premises })
    }

    /// Returns the cycle that exists if the version that was read precedes the one that was seen.
    fn cycle_of(&self, Inference { read, seen }: Inference) -> Vec<Edge> {
        let edges = &self.dependencies.edges;
        let writer = self.versions.get(seen).writer;
        let mut paths = Paths::new(self.sights.vertices());
        paths.search(edges, writer, NONE, |node| self.sights.links(node).iter(), |_| true, |node| node == read.reader);
        let missed = Edge { from: read.reader, to: writer, kind: Kind::ReadWrite, earlier: read.version, later: seen };
        join([missed].into_iter().chain(paths.path_to(read.reader).into_iter().map(|index| edges[index as usize])))
    }
}

/// Number of entries of clocks that count as one step of work.
const ENTRIES_PER_STEP: usize = 4;
/// Number of rounds that look only at the versions that contradict the order.
const NARROW_ROUNDS: usize = 12;
/// Number of transactions between two looks at the limits.
const POLL_INTERVAL: usize = 256;
