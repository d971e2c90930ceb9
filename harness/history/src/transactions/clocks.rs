//! Vector clocks that say which writers a transaction causally follows.
//!
//! The writers are divided into *chains*, in which each sees the one before. A clock has an entry for each chain. One
//! chain for each process would do, but tests replace their processes all the time. So a new process continues the
//! chain of one that has ended, as soon as it sees all of it.
//!
//! That may never happen, since a process can end with writes that nobody reads. The *horizon* of a node is the rank of
//! the last node that sees it, in the topological order. The writers of a chain have the same horizon, and the chain is
//! used again after it.

use super::Id;
use super::table::Table;
use super::versions::Versions;
use foldhash::fast::FixedState;
use std::collections::HashMap;
use std::rc::Rc;

/// For each chain, the number of its writers that a node sees.
pub(super) type Clock = Rc<Vec<Id>>;

pub(super) struct Clocks<'a> {
    table: &'a Table,
    versions: &'a Versions,
    horizons: Vec<Id>,
    chains: Vec<Chain>,
    /// The last writer of each process with each horizon.
    last_writers: HashMap<(Id, Id), Id, FixedState>,
    /// The clock of each node that is still to come, as far as its predecessors have been passed.
    pending: Vec<Option<Clock>>,
    /// The clock of each writer.
    of_writer: Vec<Clock>,
    /// For each key, its versions on each chain that has some.
    of_key: Vec<Vec<Writes>>,
}

#[derive(Clone, Copy, Default)]
struct Chain {
    length: Id,
    /// Number of writers that belong to earlier uses of the chain. No node that is still to come sees them.
    expired: Id,
    last_writer: Id,
}

/// The versions of one key on one chain.
struct Writes {
    chain: usize,
    /// Each has the number of writers that precede it on the chain, and the version.
    versions: Vec<(Id, Id)>,
}

impl<'a> Clocks<'a> {
    pub(super) fn new(table: &'a Table, versions: &'a Versions, horizons: Vec<Id>) -> Self {
        let writers = versions.installed().map(|version| versions.get(version).writer);
        let owner = |writer: Id| (table.transactions[writer as usize].process, horizons[writer as usize]);
        Self {
            table,
            versions,
            chains: Vec::new(),
            last_writers: writers.map(|writer| (owner(writer), writer)).collect(),
            pending: vec![None; horizons.len()],
            of_writer: vec![Clock::default(); table.transactions.len()],
            of_key: (0..table.keys).map(|_| Vec::new()).collect(),
            horizons,
        }
    }

    /// Returns the clock of a node whose predecessors have all been passed.
    pub(super) fn take(&mut self, node: usize) -> Clock {
        self.pending[node].take().unwrap_or_default()
    }

    /// Puts a writer at the end of a chain, and advances its clock.
    pub(super) fn add(&mut self, writer: Id, rank: Id, written: &[Id], clock: &mut Clock) {
        let chain = self.chain_to_continue(writer, clock).unwrap_or_else(|| self.empty_chain(rank));
        let length = self.chains[chain].length;
        for &version in written {
            let of_key = &mut self.of_key[self.versions.get(version).key as usize];
            let index = of_key.iter().position(|writes| writes.chain == chain).unwrap_or_else(|| {
                of_key.push(Writes { chain, versions: Vec::new() });
                of_key.len() - 1
            });
            of_key[index].versions.push((length, version));
        }
        self.chains[chain] = Chain { length: length + 1, last_writer: writer, ..self.chains[chain] };
        let entries = Rc::make_mut(clock);
        entries.resize(entries.len().max(chain + 1), 0);
        entries[chain] = length + 1;
        self.of_writer[writer as usize] = clock.clone();
    }

    fn chain_to_continue(&self, writer: Id, clock: &[Id]) -> Option<usize> {
        let owner = |writer: Id| (self.table.transactions[writer as usize].process, self.horizons[writer as usize]);
        let seen = self.chains.iter().zip(clock).enumerate().filter(|(_, (chain, seen))| chain.length == **seen);
        let mut ends = seen.map(|(index, (chain, _))| (index, chain.last_writer));
        let own = ends.clone().find(|&(_, last)| owner(last) == owner(writer));
        let is_free = |last| owner(last).1 == owner(writer).1 && self.last_writers[&owner(last)] == last;
        own.or_else(|| ends.find(|&(_, last)| is_free(last))).map(|(index, _)| index)
    }

    fn empty_chain(&mut self, rank: Id) -> usize {
        let expired = self.chains.iter().position(|chain| self.horizons[chain.last_writer as usize] < rank);
        let index = expired.unwrap_or_else(|| {
            self.chains.push(Chain::default());
            self.chains.len() - 1
        });
        self.chains[index].expired = self.chains[index].length;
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
