//! Vector clocks that say which writers a transaction causally follows.
//!
//! The writers are divided into *chains*, in which each sees the one before, and a clock has an entry for each chain.
//! One chain for each process would do, but tests replace their processes all the time. So a version is on a chain only
//! as long as reads of earlier versions are still to come in the topological order, and chains are used again.

use super::Id;
use super::table::Table;
use super::versions::Versions;
use std::rc::Rc;

/// For each chain, the number of its writers that a node sees.
pub(super) type Clock = Rc<Vec<Id>>;

pub(super) struct Clocks<'a> {
    table: &'a Table,
    versions: &'a Versions,
    ranks: &'a [Id],
    /// For the key and the place of each version that was read, in order: the rank of the last read of that version or
    /// an earlier one.
    last_reads: Vec<((Id, Id), Id)>,
    chains: Vec<Chain>,
    /// The clock of each node that is still to come, as far as its predecessors have been passed.
    pending: Vec<Option<Clock>>,
    /// The clock of each writer.
    of_writer: Vec<Clock>,
    /// Number of entries in those clocks.
    pub(super) entries: usize,
    /// For each key, its versions on each chain that has some.
    of_key: Vec<Vec<Writes>>,
}

#[derive(Clone, Copy, Default)]
struct Chain {
    length: Id,
    /// Number of writers that belong to earlier uses of the chain.
    expired: Id,
    process: Id,
    /// The rank of the last read that may miss one of its versions.
    needed_until: Id,
}

/// The versions of one key on one chain.
struct Writes {
    chain: usize,
    /// Each has the number of writers that precede it on the chain, and the version.
    versions: Vec<(Id, Id)>,
}

impl<'a> Clocks<'a> {
    /// Returns the clocks for a pass in the order of `ranks`. A read counts as one of an earlier version unless the
    /// rank of that version's writer is greater by at least `margin`.
    pub(super) fn new(table: &'a Table, versions: &'a Versions, ranks: &'a [Id], margin: Id) -> Self {
        let reads = versions.reads.iter().map(|read| {
            let version = versions.get(read.version);
            let written = ranks.get(version.writer as usize).map_or(0, |&rank| (rank + 1).saturating_sub(margin));
            ((version.key, written), ranks[read.reader as usize])
        });
        let mut last_reads: Vec<_> = reads.collect();
        last_reads.sort_unstable();
        for of_key in last_reads.chunk_by_mut(|((one, _), _), ((other, _), _)| one == other) {
            for index in 1..of_key.len() {
                of_key[index].1 = of_key[index].1.max(of_key[index - 1].1);
            }
        }
        Self {
            table,
            versions,
            ranks,
            last_reads,
            chains: Vec::new(),
            entries: 0,
            pending: vec![None; ranks.len()],
            of_writer: vec![Clock::default(); table.transactions.len()],
            of_key: (0..table.keys).map(|_| Vec::new()).collect(),
        }
    }

    /// Returns the clock of a node whose predecessors have all been passed.
    pub(super) fn take(&mut self, node: usize) -> Clock {
        self.pending[node].take().unwrap_or_default()
    }

    /// Puts those versions of a node on a chain that a later read may miss, and advances its clock.
    pub(super) fn add(&mut self, node: usize, written: &[Id], clock: &mut Clock) {
        let rank = self.ranks[node];
        let mut own = None;
        for &version in written {
            let key = self.versions.get(version).key;
            let earlier = &self.last_reads[..self.last_reads.partition_point(|&(read, _)| read <= (key, rank))];
            let Some(&(_, needed_until)) = earlier.last().filter(|((read, _), last)| *read == key && *last > rank)
            else {
                continue;
            };
            let chain = *own.get_or_insert_with(|| self.extend_chain(node, clock));
            self.chains[chain].needed_until = needed_until.max(self.chains[chain].needed_until);
            let of_key = &mut self.of_key[key as usize];
            let index = of_key.iter().position(|writes| writes.chain == chain).unwrap_or_else(|| {
                of_key.push(Writes { chain, versions: Vec::new() });
                of_key.len() - 1
            });
            of_key[index].versions.push((self.chains[chain].length - 1, version));
        }
        if !written.is_empty() {
            self.of_writer[node] = clock.clone();
            self.entries += clock.len();
        }
    }

    /// Adds a writer to the chain of its process, or to one that is no longer needed, and returns the chain.
    fn extend_chain(&mut self, writer: usize, clock: &mut Clock) -> usize {
        let process = self.table.transactions[writer].process;
        let is_own = |(chain, &seen): (&Chain, &Id)| chain.process == process && chain.length == seen;
        let index = self.chains.iter().zip(clock.iter()).position(is_own).unwrap_or_else(|| {
            let free = self.chains.iter().position(|chain| chain.needed_until <= self.ranks[writer]);
            let index = free.unwrap_or(self.chains.len());
            self.chains.resize(self.chains.len().max(index + 1), Chain::default());
            self.chains[index] = Chain { process, expired: self.chains[index].length, ..self.chains[index] };
            index
        });
        self.chains[index].length += 1;
        let entries = Rc::make_mut(clock);
        entries.resize(entries.len().max(index + 1), 0);
        entries[index] = self.chains[index].length;
        index
    }

    /// Lets a node see all that a predecessor sees.
    pub(super) fn pass(&mut self, clock: &Clock, node: Id) {
        let Some(own) = &mut self.pending[node as usize] else {
            self.pending[node as usize] = Some(clock.clone());
            return;
        };
        let own = Rc::make_mut(own);
        own.resize(own.len().max(clock.len()), 0);
        own.iter_mut().zip(clock.iter()).for_each(|(own, &other)| *own = other.max(*own));
    }

    /// Returns the latest version of a key on each chain that a reader sees, unless the writer of `read` saw it too.
    pub(super) fn rivals(&self, read: Id, clock: &[Id]) -> impl Iterator<Item = Id> {
        let read = self.versions.get(read);
        let known = self.of_writer.get(read.writer as usize).map_or([].as_slice(), |clock| clock);
        self.of_key[read.key as usize].iter().filter_map(move |Writes { chain, versions }| {
            let [seen, known] = [clock, known].map(|clock| clock.get(*chain).copied().unwrap_or(0));
            let versions = (seen > known).then_some(versions)?;
            let &(index, version) = versions[..versions.partition_point(|&(index, _)| index < seen)].last()?;
            (index >= known.max(self.chains[*chain].expired)).then_some(version)
        })
    }
}
