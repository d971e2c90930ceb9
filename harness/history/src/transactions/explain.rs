//! Explains anomalies in sentences.

use super::anomaly::{Anomaly, Cycle};
use super::graph::{Edge, Kind};
use super::search::{Basis, Refutation, Step};
use super::table::Table;
use super::versions::{Ambiguity, Flaw, Observation, Version, Versions};
use super::{Id, NONE, RepeatedWrite, Workload};
use crate::Value;

pub(super) struct Explainer<'a> {
    pub(super) table: &'a Table,
    pub(super) versions: &'a Versions,
    pub(super) workload: Workload,
}

impl Explainer<'_> {
    pub(super) fn flaw(&self, anomaly: Anomaly, flaw: Flaw) -> crate::Anomaly {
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
            Flaw::NoPrefix { read, longest } => (read, longest.reader, self.divergence(read, longest)),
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

    fn divergence(&self, read: Observation, longest: Observation) -> String {
        let pairs = self.table.values_read(read.step).iter().zip(self.table.values_read(longest.step));
        let position = pairs.take_while(|(one, other)| one == other).count();
        let [one, other] = [read, longest].map(|read| self.table.value(self.table.values_read(read.step)[position]));
        let name = self.name(longest.reader);
        let list = self.seen(longest);
        format!("{name} read it as {list}: element {} is {one} in one and {other} in the other", position + 1)
    }

    fn lost_update(&self, read: Id, updates: [Id; 2]) -> crate::Anomaly {
        let writers = updates.map(|version| self.versions.get(version).writer);
        let [one, other] = writers.map(|id| self.name(id));
        let [first, second] = updates.map(|id| self.value(id));
        let read = self.describe_read(read);
        let summary = format!("{one} and {other} both {read}, then wrote {first} and {second} to it, and committed.");
        finding(Anomaly::LostUpdate, summary, writers.into(), Vec::new())
    }

    pub(super) fn cycle(&self, anomaly: Anomaly, edges: &[Edge]) -> crate::Anomaly {
        let cycle = edges.iter().map(|edge| (*edge, format!("{}.", self.reason(edge)))).collect();
        let witnesses: Vec<_> = edges.iter().filter_map(|edge| Some(self.witness(edge)? as usize)).collect();
        finding(anomaly, self.summary(edges), edges.iter().map(|edge| edge.from).collect(), cycle).involving(&witnesses)
    }

    fn summary(&self, cycle: &[Edge]) -> String {
        format!("Each of these transactions must precede the next: {}.", self.path(cycle))
    }

    /// Explains the cycle with more anti-dependencies. The other one is the reason for its first edge.
    pub(super) fn refutation(&self, Refutation { cycles, transactions }: Refutation) -> crate::Anomaly {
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
        cycles.sort_by_key(|steps| steps.iter().filter(|step| step.edge.kind == Kind::ReadWrite).count());
        let [other, mut steps] = cycles;
        steps[0].basis = Basis::Cycle(edges(&other));
        let anomaly = match Anomaly::of_cycle(&edges(&steps)) {
            // These names would claim that the history is not even read committed.
            Anomaly::Cycle { cycle: Cycle::G0 | Cycle::G1c, .. } => Anomaly::NoVersionOrder,
            anomaly => anomaly,
        };
        let cycle = steps.iter().map(|step| (step.edge, self.inferred_reason(step))).collect();
        finding(anomaly, self.summary(&edges(&steps)), Vec::from_iter(transactions), cycle)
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
            Kind::WriteRead => format!("{from} {}, and {to} read that", self.describe_write(edge.earlier)),
            Kind::WriteWrite => {
                format!("{from} {}, and {to} {}", self.describe_write(edge.earlier), self.later_write(edge))
            }
            Kind::ReadWrite | Kind::ToWriter => {
                format!("{from} {}, and {to} {}", self.describe_read(edge.earlier), self.later_write(edge))
            }
            Kind::RealTime | Kind::ToLater => format!("{from} completed before {to} was invoked"),
        }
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
        let is_shown = earlier.next == edge.later || (edge.kind == Kind::WriteWrite && earlier.has_previous);
        is_shown.then_some(self.versions.longest[earlier.key as usize].reader)
    }

    fn path(&self, edges: &[Edge]) -> String {
        let hops = edges.iter().map(|edge| format!(" -{}-> {}", edge.kind.abbreviation(), self.name(edge.to)));
        self.name(edges[0].from) + &hops.collect::<Vec<_>>().concat()
    }

    fn describe_write(&self, version: Id) -> String {
        let verb = if self.workload == Workload::ListAppend { "appended" } else { "wrote" };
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
            Workload::RwRegister if values.is_empty() => "nil".to_owned(),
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

fn finding(kind: Anomaly, summary: String, transactions: Vec<Id>, cycle: Vec<(Edge, String)>) -> crate::Anomaly {
    let mut operations: Vec<usize> = transactions.into_iter().map(|id| id as usize).collect();
    operations.dedup();
    let mut anomaly = crate::Anomaly::new(kind.name()).sentence(summary, &operations);
    for (edge, reason) in cycle {
        anomaly = anomaly.edge(edge.from as usize, edge.to as usize, edge.kind.abbreviation(), reason);
    }
    anomaly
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
