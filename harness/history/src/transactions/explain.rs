//! Explains anomalies in sentences.

use super::anomaly::{Anomaly, Cycle};
use super::graph::{Edge, Kind};
use super::key_order::{KeyOrder, StaleRead, Use};
use super::search::{Basis, Refutation, Step};
use super::table::{Access, Table};
use super::versions::{Ambiguity, Flaw, Observation, Version, Versions};
use super::visibility::Miss;
use super::{Consistency, Id, NONE, RepeatedWrite, Workload};
use crate::Value;
use std::fmt::Write;

/// An anomaly with its explanation.
#[derive(Debug)]
pub(super) struct Finding {
    pub(super) kind: Anomaly,
    pub(super) explained: crate::Anomaly,
}

pub(super) struct Explainer<'a> {
    pub(super) table: &'a Table,
    pub(super) versions: &'a Versions,
    pub(super) key_order: &'a KeyOrder,
    pub(super) workload: Workload,
}

impl Explainer<'_> {
    pub(super) fn flaw(&self, anomaly: Anomaly, flaw: Flaw) -> Finding {
        let writer = |version| self.versions.get(version).writer;
        let (read, other, rest) = match flaw {
            Flaw::Unwritten { read, value } => {
                (read, NONE, format!("no transaction wrote {} to that key", self.table.value(value)))
            }
            Flaw::Duplicate { read, value } => {
                (read, NONE, format!("{} was appended only once", self.table.value(value)))
            }
            Flaw::Aborted { read, version } => {
                let name = self.name(writer(version));
                let value = self.value(version);
                (read, writer(version), format!("{name}, which wrote {value}, failed"))
            }
            Flaw::Intermediate { read, version } => {
                let name = self.name(writer(version));
                let value = self.value(version);
                let next = self.value(self.versions.get(version).own_next);
                (read, writer(version), format!("that is an intermediate state: {name} wrote {value} and then {next}"))
            }
            Flaw::MissesOwnWrite { read, version } => {
                (read, NONE, format!("it had itself {} before", self.describe_write(version)))
            }
            Flaw::SeesOwnFuture { read, version } => {
                (read, NONE, format!("it {} only later", self.describe_write(version)))
            }
            Flaw::NotRepeatable { read, first } => {
                (read, NONE, format!("it had read {} before, and its own writes do not explain that", self.seen(first)))
            }
            Flaw::NoPrefix { read, longest, position, values } => {
                (read, longest.reader, self.divergence(read, longest, position, values))
            }
            Flaw::OutOfOrder { read, version } => {
                let name = self.name(writer(version));
                let value = self.value(version);
                let previous = self.value(self.versions.get(version).own_previous);
                (read, writer(version), format!("{name} appended {previous} before {value}"))
            }
            Flaw::LostUpdate { read, updates } => return self.lost_update(read, updates),
        };
        let key = self.table.key(self.table.steps[read.step as usize].key);
        let summary = format!("{} read key {key} as {}, but {rest}.", self.name(read.reader), self.seen(read));
        let transactions = [read.reader, other].into_iter().filter(|&id| id != NONE).collect();
        finding(anomaly, summary, transactions, Vec::new())
    }

    fn divergence(&self, read: Observation, longest: Observation, position: usize, values: [Id; 2]) -> String {
        let [one, other] = values.map(|value| self.table.value(value));
        let name = self.name(longest.reader);
        let list = self.seen(longest);
        let is_counted = [read, longest].map(|read| self.table.values_read(read.step)[position]) == values;
        let element = if is_counted { "element" } else { "committed element" };
        format!("{name} read it as {list}: {element} {} is {one} in one and {other} in the other", position + 1)
    }

    pub(super) fn stale_read(&self, StaleRead { older, newer, read }: StaleRead) -> Finding {
        let mut summary = format!("{}, but {} before it was invoked.", self.describe_use(read), self.ended(newer));
        if older.transaction != NONE {
            let newer = self.name(newer.transaction);
            write!(summary, " That is the later version, since {} before {newer} was invoked.", self.ended(older))
                .expect("a string takes any text");
        }
        let transactions = [older, newer, read].map(|used| used.transaction).into_iter().filter(|&id| id != NONE);
        finding(Anomaly::StaleRead, summary, transactions.collect(), Vec::new())
    }

    pub(super) fn miss(&self, Miss { cycle, reason, premises }: Miss) -> Finding {
        let is_direct = |cycle: &Vec<Edge>| cycle.len() == 2 && cycle[1].kind == Kind::WriteRead;
        let rests_on_process = reason.iter().flatten().any(|edge| edge.kind == Kind::Process);
        let is_fractured = is_direct(&cycle) && premises.iter().all(is_direct) && !rests_on_process;
        let anomaly = if is_fractured { Anomaly::FracturedRead } else { Anomaly::CausalityViolation };
        let involved = cycle.iter().chain(reason.iter().flatten()).chain(premises.iter().flatten());
        let mut transactions: Vec<_> = involved.map(|edge| edge.from).collect();
        transactions.extend(self.witness(&cycle[0]));
        let mut steps: Vec<_> = cycle.iter().map(|&edge| Step { edge, basis: Basis::Observed }).collect();
        steps[0].basis = reason.map_or(Basis::Observed, Basis::Cycle);
        let summary = format!(
            "{} must see the writes of {}, but misses one: {}.",
            self.name(cycle[0].from),
            self.name(cycle[0].to),
            self.path(&cycle)
        );
        let edges = steps.iter().map(|step| self.explained(&step.edge, self.inferred_reason(step))).collect();
        let mut found = finding(anomaly, summary, transactions, edges);
        for premise in &premises {
            let Edge { from: reader, to: writer, earlier: returned, later: seen, .. } = premise[0];
            let involved = [reader, writer, self.versions.get(returned).writer];
            let [reader, writer, later] = involved.map(|id| self.name(id));
            let [seen, read] = [self.describe_write(seen), self.describe_read(returned)];
            let sight = self.path(&premise[1..]);
            let text = format!("{writer} precedes {later}, since it {seen}, and {reader} {read} after {sight}.");
            found.explained = found.explained.sentence(text, &involved.map(|id| id as usize));
        }
        found
    }

    fn lost_update(&self, read: Id, updates: [Id; 2]) -> Finding {
        let writers = updates.map(|version| self.versions.get(version).writer);
        let [one, other] = writers.map(|id| self.name(id));
        let [first, second] = updates.map(|id| self.value(id));
        let read = self.describe_read(read);
        let summary = format!("{one} and {other} both {read}, then wrote {first} and {second} to it, and committed.");
        finding(Anomaly::LostUpdate, summary, writers.into(), Vec::new())
    }

    pub(super) fn cycle(&self, anomaly: Anomaly, edges: &[Edge]) -> Finding {
        let cycle = edges.iter().map(|edge| self.explained(edge, format!("{}.", self.reason(edge)))).collect();
        let timed = edges.iter().filter(|edge| edge.kind == Kind::KeyOrder);
        let timed = timed.flat_map(|edge| self.key_order.evidence(edge.earlier, edge.later));
        let witnesses = edges.iter().filter_map(|edge| self.witness(edge)).chain(timed.map(|used| used.transaction));
        let mut found = finding(anomaly, self.summary(edges), edges.iter().map(|edge| edge.from).collect(), cycle);
        found.explained = found.explained.involving(&witnesses.map(|id| id as usize).collect::<Vec<_>>());
        found
    }

    fn summary(&self, cycle: &[Edge]) -> String {
        format!("Each of these transactions must precede the next: {}.", self.path(cycle))
    }

    /// Explains the cycle with more anti-dependencies. The other one is the reason for its first edge.
    pub(super) fn refutation(
        &self,
        Refutation { cycles, transactions, .. }: Refutation,
        level: Consistency,
    ) -> Finding {
        let edges = |steps: &[Step]| steps.iter().map(|step| step.edge).collect::<Vec<_>>();
        let Some(mut cycles) = cycles else {
            let names: Vec<_> = transactions.iter().take(MOST_NAMES).map(|&id| self.name(id)).collect();
            let more = if transactions.len() > MOST_NAMES { ", ..." } else { "" };
            let count = transactions.len();
            let names = names.join(", ");
            let summary = format!(
                "Every order of the writes closes a forbidden cycle among these {count} transactions: {names}{more}."
            );
            return finding(Anomaly::NoVersionOrder, summary, Vec::from_iter(transactions), Vec::new());
        };
        let anti_dependencies = |steps: &[Step]| steps.iter().filter(|step| step.edge.kind == Kind::ReadWrite).count();
        cycles.sort_by_key(|steps| anti_dependencies(steps));
        if anti_dependencies(&cycles[1]) == 0 {
            let is_forbidden = |steps: &Vec<Step>| level.forbids_cycle(Anomaly::of_cycle(&edges(steps)));
            if let Some(stale) = self.stale_update(&cycles[1]).filter(is_forbidden) {
                cycles[1] = stale;
            } else if let Some(stale) = self.stale_update(&cycles[0]).filter(is_forbidden) {
                cycles[0] = stale;
                cycles.reverse();
            }
        }
        let [other, mut steps] = cycles;
        steps[0].basis = Basis::Cycle(edges(&other));
        let anomaly = match Anomaly::of_cycle(&edges(&steps)) {
            // These names would claim that the history is not even read committed.
            Anomaly::Cycle { cycle: Cycle::G0 | Cycle::G1c, .. } => Anomaly::NoVersionOrder,
            anomaly => anomaly,
        };
        let cycle = steps.iter().map(|step| self.explained(&step.edge, self.inferred_reason(step))).collect();
        finding(anomaly, self.summary(&edges(&steps)), Vec::from_iter(transactions), cycle)
    }

    /// Restates a cycle that starts with a write dependency as one that starts with a stale read.
    ///
    /// That is possible if the cycle reaches a transaction that read a version of the same chain and overwrote it.
    fn stale_update(&self, steps: &[Step]) -> Option<Vec<Step>> {
        let closing = steps[0].edge;
        let chain = self.versions.chain_to(closing.earlier).map(|id| self.versions.get(id));
        let updates = chain.filter(|version| version.has_previous() && self.workload == Workload::RwRegister);
        let arrivals =
            updates.clone().filter_map(|it| Some((steps.iter().position(|step| step.edge.to == it.writer)?, it)));
        let (end, update) = arrivals.min_by_key(|&(end, _)| end)?;
        let mut steps = steps[..=end].to_vec();
        // An edge of time may lead to earlier transactions of the chain too, and the first one is the cause.
        let arrival = &mut steps[end].edge;
        let source = &self.table.transactions[arrival.from as usize];
        let is_reached = |update: &&Version| {
            let writer = &self.table.transactions[update.writer as usize];
            let is_ordered =
                arrival.kind == Kind::RealTime || (arrival.kind == Kind::Process && writer.process == source.process);
            is_ordered && source.committed_by() < writer.invoked
        };
        let update = updates.filter(is_reached).last().unwrap_or(update);
        arrival.to = update.writer;
        steps[0].edge = Edge { from: update.writer, kind: Kind::ReadWrite, earlier: update.previous, ..closing };
        Some(steps)
    }

    /// Returns an edge with its reason, and with the read or write at each of its ends.
    fn explained(&self, edge: &Edge, reason: String) -> crate::Edge {
        let Edge { from, to, kind, earlier, later } = *edge;
        let (from_step, to_step) = match kind {
            Kind::WriteRead | Kind::ToReader => (self.find_write(from, earlier), self.find_read(to, earlier)),
            Kind::WriteWrite | Kind::KeyOrder => (self.find_write(from, earlier), self.find_write(to, later)),
            Kind::ReadWrite | Kind::ToWriter => (self.find_read(from, earlier), self.find_write(to, later)),
            Kind::RealTime | Kind::ToLater | Kind::Process | Kind::ToNext => (None, None),
        };
        crate::Edge { from: from as usize, to: to as usize, kind: kind.abbreviation(), reason, from_step, to_step }
    }

    /// Returns the index in a transaction of the step that wrote a version.
    fn find_write(&self, writer: Id, version: Id) -> Option<usize> {
        let Version { key, value, .. } = *self.versions.get(version);
        let mut steps = self.table.steps_of(writer);
        steps.position(|(_, step)| step.key == key && matches!(step.access, Access::Write(it) if it == value))
    }

    /// Returns the index in a transaction of the first read of a version, or else of a list that has it as a prefix.
    fn find_read(&self, reader: Id, version: Id) -> Option<usize> {
        let Version { key, value, writer, .. } = *self.versions.get(version);
        let wanted = if writer == NONE { None } else { Some(&value) };
        let mut own_appends = 0;
        let mut longer = None;
        for (index, (id, step)) in self.table.steps_of(reader).enumerate().filter(|(_, (_, step))| step.key == key) {
            if matches!(step.access, Access::Write(_)) {
                own_appends += usize::from(self.workload == Workload::ListAppend);
                continue;
            }
            let values = self.table.values_read(id);
            if values.iter().nth_back(own_appends) == wanted {
                return Some(index);
            }
            if longer.is_none() && values.contains(&value) {
                longer = Some(index);
            }
        }
        longer
    }

    fn inferred_reason(&self, Step { edge, basis }: &Step) -> String {
        let cycle = match basis {
            Basis::Observed => return format!("{}.", self.reason(edge)),
            Basis::Cycle(edges) => format!("the cycle {}", self.path(edges)),
            Basis::Cases => "a cycle in every order of the other writes".to_owned(),
        };
        let (earlier, later) = (self.value(edge.earlier), self.value(edge.later));
        format!("{}. Writing {later} before {earlier} would close {cycle}.", self.reason(edge))
    }

    fn reason(&self, edge: &Edge) -> String {
        let (from, to) = (self.name(edge.from), self.name(edge.to));
        match edge.kind {
            Kind::WriteRead | Kind::ToReader => {
                format!("{from} {}, and {to} read that", self.describe_write(edge.earlier))
            }
            Kind::WriteWrite => {
                format!("{from} {}, and {to} {}", self.describe_write(edge.earlier), self.later_write(edge))
            }
            Kind::ReadWrite | Kind::ToWriter => {
                let key = self.versions.get(edge.earlier).key;
                let first = self.table.steps_of(edge.from).find(|(_, step)| step.key == key);
                let has_appended = first.is_some_and(|(_, step)| matches!(step.access, Access::Write(_)));
                let own = if has_appended { ", apart from its own appends" } else { "" };
                format!("{from} {}{own}, and {to} {}", self.describe_read(edge.earlier), self.later_write(edge))
            }
            Kind::RealTime | Kind::ToLater => format!("{from} completed before {to} was invoked"),
            Kind::Process | Kind::ToNext => format!("one process ran {from} and later {to}"),
            Kind::KeyOrder => {
                let [earlier, later] = self.key_order.evidence(edge.earlier, edge.later);
                let (written, value) = (self.describe_write(edge.earlier), self.value(edge.later));
                let verb = self.verb_of_writes();
                let (ended, began) = (self.ended(earlier), self.describe_use(later));
                format!("{from} {written}, and {to} {verb} {value} later, since {ended} before {began}")
            }
        }
    }

    fn describe_use(&self, Use { version, transaction }: Use) -> String {
        let is_write = self.versions.get(version).writer == transaction;
        let access = if is_write { self.describe_write(version) } else { self.describe_read(version) };
        format!("{} {access}", self.name(transaction))
    }

    fn ended(&self, used: Use) -> String {
        format!("{} and completed", self.describe_use(used))
    }

    /// Describes the later write of an edge, with the read that shows it to be later.
    fn later_write(&self, edge: &Edge) -> String {
        let earlier = self.versions.get(edge.earlier);
        let value = self.value(edge.later);
        let is_next = earlier.next == edge.later;
        if self.workload == Workload::RwRegister {
            return if is_next {
                format!("read the same and overwrote it with {value}")
            } else {
                format!("wrote {value} later")
            };
        }
        match self.witness(edge).map(|witness| self.name(witness)) {
            Some(witness) if is_next => format!("appended {value} next, as the read of {witness} shows"),
            Some(witness) => format!("appended {value} later, as the read of {witness} lacks it"),
            None => format!("appended {value} later"),
        }
    }

    /// Returns the transaction whose read of a list shows the order of an edge's versions.
    fn witness(&self, edge: &Edge) -> Option<Id> {
        if self.workload == Workload::RwRegister
            || !matches!(edge.kind, Kind::WriteWrite | Kind::ReadWrite | Kind::ToWriter)
        {
            return None;
        }
        let earlier = self.versions.get(edge.earlier);
        let is_shown = earlier.next == edge.later || (edge.kind == Kind::WriteWrite && earlier.has_previous());
        is_shown.then_some(self.versions.longest[earlier.key as usize].reader)
    }

    fn path(&self, edges: &[Edge]) -> String {
        let hops = edges.iter().map(|edge| format!(" -{}-> {}", edge.kind.abbreviation(), self.name(edge.to)));
        self.name(edges[0].from) + &hops.collect::<Vec<_>>().concat()
    }

    fn verb_of_writes(&self) -> &'static str {
        if self.workload == Workload::ListAppend { "appended" } else { "wrote" }
    }

    fn describe_write(&self, version: Id) -> String {
        let verb = self.verb_of_writes();
        format!("{verb} {} to key {}", self.value(version), self.table.key(self.versions.get(version).key))
    }

    fn describe_read(&self, version: Id) -> String {
        let Version { key, writer, .. } = *self.versions.get(version);
        let key = self.table.key(key);
        match (self.workload, writer) {
            (Workload::ListAppend, NONE) => format!("read key {key} as empty"),
            (Workload::ListAppend, _) => format!("read key {key} up to {}", self.value(version)),
            (Workload::RwRegister, NONE) => format!("read key {key} in its initial state"),
            (Workload::RwRegister, _) => format!("read key {key} as {}", self.value(version)),
        }
    }

    /// Returns the result of a read. A long list is shortened to its end.
    fn seen(&self, read: Observation) -> String {
        let values = self.table.values_read(read.step);
        let omitted = values.len().saturating_sub(MOST_NAMES);
        let shown =
            values[omitted..].iter().map(|&value| self.table.value(value).to_string()).collect::<Vec<_>>().join(" ");
        match self.workload {
            Workload::ListAppend if omitted > 0 => format!("[... {shown}]"),
            Workload::ListAppend => format!("[{shown}]"),
            Workload::RwRegister if values.is_empty() => self.table.initial.to_string(),
            Workload::RwRegister => shown,
        }
    }

    fn value(&self, version: Id) -> Value {
        self.table.value(self.versions.get(version).value)
    }

    fn name(&self, transaction: Id) -> String {
        format!("T{}", self.table.number(transaction))
    }
}

fn finding(kind: Anomaly, summary: String, transactions: Vec<Id>, cycle: Vec<crate::Edge>) -> Finding {
    let mut operations: Vec<usize> = transactions.into_iter().map(|id| id as usize).collect();
    operations.dedup();
    let mut anomaly = crate::Anomaly::new(kind.name()).sentence(summary, &operations);
    for edge in cycle {
        anomaly = anomaly.involving(&[edge.from, edge.to]);
        anomaly.cycle.push(edge);
    }
    Finding { kind, explained: anomaly }
}

/// Says why a history with a repeated write cannot be checked.
pub(super) fn ambiguity(table: &Table, Ambiguity([first, second]): &Ambiguity) -> RepeatedWrite {
    let value = table.value(second.value);
    let key = table.key(second.key);
    let number = table.number(first.writer);
    let message = format!("{value} was already written to key {key} by T{number}; give each write its own value");
    RepeatedWrite { transaction: second.writer as usize, message }
}

/// Maximum number of values or transactions that a sentence lists.
const MOST_NAMES: usize = 12;
