//! Builds the part of Adya's serialization graph that follows directly from the reads.

use super::graph::{Edge, Kind};
use super::key_order::{KeyOrder, Use};
use super::levels::{Isolation, Timing};
use super::table::{Table, Transaction};
use super::versions::{Version, Versions};
use super::{Consistency, Id, NONE, Workload};

/// The dependencies between the committed transactions that matter at a consistency level.
pub(super) struct Dependencies {
    /// Number of transactions and auxiliary nodes.
    pub(super) nodes: Id,
    pub(super) edges: Vec<Edge>,
    /// The time of each transaction's completion, or `u64::MAX` if it is not known to have committed by then.
    pub(super) completions: Vec<u64>,
    /// For each key, the first version of each chain whose position is unknown.
    pub(super) unordered: Vec<Vec<Id>>,
}

/// One end of an edge: a node, and the version that it wrote or read.
#[derive(Clone, Copy)]
struct End {
    node: Id,
    version: Id,
}

impl End {
    fn writer_of(version: Id, versions: &Versions) -> Self {
        Self { node: versions.get(version).writer, version }
    }

    fn without_version(node: Id) -> Self {
        Self { node, version: NONE }
    }
}

impl Dependencies {
    pub(super) fn of(table: &Table, versions: &Versions, workload: Workload, level: Consistency) -> Self {
        let mut graph = Self {
            nodes: table.transactions.len() as Id,
            edges: Vec::new(),
            completions: table.transactions.iter().map(Transaction::committed_by).collect(),
            unordered: unordered(table, versions, workload),
        };
        if level.isolation() >= Isolation::Committed {
            for read in &versions.reads {
                graph.add(Kind::WriteRead, End::writer_of(read.version, versions), End::without_version(read.reader));
            }
        }
        if workload == Workload::ListAppend {
            graph.add_write_dependencies(versions);
        }
        if level.isolation() >= Isolation::Snapshot {
            graph.add_anti_dependencies(versions);
        }
        let mut committed: Vec<_> = (0..table.transactions.len() as Id).collect();
        committed.retain(|&id| versions.committed[id as usize]);
        let times = |id: Id| {
            let transaction = &table.transactions[id as usize];
            [transaction.invoked, transaction.committed_by()]
        };
        if level.timing() == Timing::RealTime {
            graph.add_time_order(&committed, &times, [Kind::RealTime, Kind::ToLater]);
        }
        if level.timing() == Timing::Process || (level.timing() == Timing::RealTime && !table.turns.is_empty()) {
            let turns = |id: Id| match (table.turns.get(id as usize).copied().flatten(), times(id)) {
                (Some(turn), [_, u64::MAX]) => [turn.into(), u64::MAX],
                (Some(turn), _) => [turn.into(); 2],
                (None, times) => times,
            };
            let process = |&id: &Id| table.transactions[id as usize].process;
            committed.sort_by_key(process);
            for members in committed.chunk_by(|one, other| process(one) == process(other)) {
                graph.add_time_order(members, &turns, [Kind::Process, Kind::ToNext]);
            }
        }
        graph
    }

    /// Adds an edge, unless it is a loop or starts at an initial version, which has no writer.
    fn add(&mut self, kind: Kind, from: End, to: End) {
        if from.node != NONE && from.node != to.node {
            self.edges.push(Edge { from: from.node, to: to.node, kind, earlier: from.version, later: to.version });
        }
    }

    fn add_node(&mut self) -> Id {
        self.nodes += 1;
        self.nodes - 1
    }

    /// Adds an edge to the writer of each chain of a key whose position is unknown.
    fn add_to_unordered(&mut self, kind: Kind, from: End, key: Id, versions: &Versions) {
        for index in 0..self.unordered[key as usize].len() {
            let later = self.unordered[key as usize][index];
            self.add(kind, from, End::writer_of(later, versions));
        }
    }

    fn add_write_dependencies(&mut self, versions: &Versions) {
        for (&Version { key, writer, next, .. }, id) in versions.all.iter().zip(0..) {
            let from = End { node: writer, version: id };
            match versions.last_known[key as usize] {
                NONE => {}
                last if last == id => self.add_to_unordered(Kind::WriteWrite, from, key, versions),
                _ if next != NONE => self.add(Kind::WriteWrite, from, End::writer_of(next, versions)),
                _ => {}
            }
        }
    }

    fn add_anti_dependencies(&mut self, versions: &Versions) {
        // For each key, the auxiliary node that precedes the writers of all its unordered chains.
        let mut hubs = vec![NONE; self.unordered.len()];
        for read in versions.reads.iter().filter(|read| !read.is_excused) {
            let Version { key, next, update, .. } = *versions.get(read.version);
            let from = End { node: read.reader, version: read.version };
            let last = versions.last_known[key as usize];
            if last != NONE && next != NONE {
                self.add(Kind::ReadWrite, from, End::writer_of(next, versions));
            } else if last != read.version || self.unordered[key as usize].is_empty() {
                // No later version is known.
            } else if !read.updates {
                if hubs[key as usize] == NONE {
                    hubs[key as usize] = self.add_node();
                    self.add_to_unordered(Kind::ToWriter, End::without_version(hubs[key as usize]), key, versions);
                }
                self.add(Kind::ReadWrite, from, End::without_version(hubs[key as usize]));
            } else if versions.get(update).writer == read.reader {
                // The hub would lead back to the reader. Any other reader that writes is a lost update already.
                self.add_to_unordered(Kind::ReadWrite, from, key, versions);
            }
        }
    }

    /// Orders each of these transactions after those that completed before it was invoked. It adds a chain of auxiliary
    /// nodes, one for each run of completions that no invocation interrupts. `times` returns those of an invocation and
    /// its completion.
    fn add_time_order(&mut self, members: &[Id], times: &dyn Fn(Id) -> [u64; 2], [kind, continuation]: [Kind; 2]) {
        let mut invoked: Vec<_> = members.iter().map(|&id| (times(id)[0], id)).collect();
        let mut completed: Vec<_> = members.iter().map(|&id| (times(id)[1], id)).collect();
        invoked.sort_unstable();
        completed.sort_unstable();
        let mut completed = completed.as_slice();
        let mut instant = NONE;
        for (time, transaction) in invoked {
            let (before, rest) = completed.split_at(completed.iter().take_while(|(end, _)| *end < time).count());
            completed = rest;
            if !before.is_empty() {
                let previous = std::mem::replace(&mut instant, self.add_node());
                self.add(continuation, End::without_version(previous), End::without_version(instant));
                for &(_, earlier) in before {
                    self.add(kind, End::without_version(earlier), End::without_version(instant));
                }
            }
            self.add(continuation, End::without_version(instant), End::without_version(transaction));
        }
    }

    /// Adds the write dependencies that follow from the real-time order of each key.
    pub(super) fn add_key_order(&mut self, order: &KeyOrder, versions: &Versions) {
        for &[earlier, later] in &order.pairs {
            let [from, to] = [earlier, later].map(|used| End::writer_of(used.version, versions));
            // The initial version is never the later one, except in a stale read.
            if to.node != NONE {
                self.add(Kind::KeyOrder, from, to);
            }
        }
        if let Some(Use { version, transaction }) = order.early {
            let [reader, writer] = [transaction, versions.get(version).writer].map(End::without_version);
            self.add(Kind::RealTime, reader, writer);
        }
    }

    /// Adds a read dependency on the writer of each element of a list, through an auxiliary node for each prefix.
    pub(super) fn add_elements(&mut self, versions: &Versions) {
        let first = self.nodes;
        let prefix = |version| End::without_version(first + version);
        self.nodes += versions.all.len() as Id;
        for (version, id) in versions.all.iter().zip(0..).filter(|(version, _)| version.has_previous()) {
            self.add(Kind::WriteRead, End::writer_of(id, versions), prefix(id));
            self.add(Kind::ToReader, prefix(version.previous), prefix(id));
        }
        for read in versions.reads.iter().filter(|read| versions.is_ordered(read.version)) {
            self.add(Kind::ToReader, prefix(read.version), End::without_version(read.reader));
        }
    }
}

fn unordered(table: &Table, versions: &Versions, workload: Workload) -> Vec<Vec<Id>> {
    let mut unordered = vec![Vec::new(); table.keys as usize];
    for (version, id) in versions.all.iter().zip(0..).skip(table.keys as usize) {
        let represents_writer = match workload {
            Workload::ListAppend => version.own_previous == NONE || versions.get(version.own_previous).has_previous(),
            Workload::RwRegister => version.own_next == NONE,
        };
        let is_open = represents_writer && !version.has_previous() && versions.is_ordered(id);
        if is_open && versions.committed[version.writer as usize] {
            unordered[version.key as usize].push(id);
        }
    }
    unordered
}
