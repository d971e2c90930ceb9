//! Matches reads with writes, infers what they show of the order of versions, and finds the anomalies that are no
//! cycles.

use super::anomaly::Anomaly;
use super::levels::Isolation;
use super::table::{Access, Status, Table};
use super::{Id, NONE, Options, Workload};
use foldhash::fast::FixedState;
use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap, HashSet};

/// All versions of all keys. The initial version of a key has the key's ID.
pub(super) struct Versions {
    pub(super) all: Vec<Version>,
    /// The versions of others that committed transactions read, in the order of the readers and their steps.
    pub(super) reads: Vec<Read>,
    /// For each key, the last version whose position is known. All versions without a known position follow it. It is
    /// `NONE` if the reads of the key contradict each other.
    pub(super) last_known: Vec<Id>,
    /// For each key of a list, the longest read.
    pub(super) longest: Vec<Observation>,
    /// Whether each transaction committed: it says so, or one of its writes was read.
    pub(super) committed: Vec<bool>,
    /// The first example of each anomaly.
    pub(super) flaws: BTreeMap<Anomaly, Flaw>,
}

/// The state of a key after one write.
#[derive(Clone, Copy)]
pub(super) struct Version {
    pub(super) key: Id,
    pub(super) value: Id,
    pub(super) writer: Id,
    /// The writer's previous version of the key.
    pub(super) own_previous: Id,
    /// The writer's next version of the key.
    pub(super) own_next: Id,
    /// The version that is known to come next.
    pub(super) next: Id,
    /// The version of the first transaction that read this one and then wrote the key.
    pub(super) update: Id,
    /// The version whose `next` this is.
    pub(super) previous: Id,
    /// The length of the list that ends with this version, or `NONE` if no read shows it.
    pub(super) position: Id,
}

#[derive(Clone, Copy)]
pub(super) struct Read {
    pub(super) version: Id,
    pub(super) reader: Id,
    /// Whether the reader went on to write the key.
    pub(super) updates: bool,
    /// Whether the read may precede any other write, because it is part of an accepted anomaly.
    pub(super) is_excused: bool,
}

/// A step of a transaction that reads.
#[derive(Clone, Copy)]
pub(super) struct Observation {
    pub(super) reader: Id,
    pub(super) step: Id,
}

/// The evidence of an anomaly that is no cycle.
#[derive(Clone, Copy)]
pub(super) enum Flaw {
    Unwritten { read: Observation, value: Id },
    Duplicate { read: Observation, value: Id },
    Aborted { read: Observation, version: Id },
    Intermediate { read: Observation, version: Id },
    MissesOwnWrite { read: Observation, version: Id },
    SeesOwnFuture { read: Observation, version: Id },
    NotRepeatable { read: Observation, first: Observation },
    NoPrefix { read: Observation, longest: Observation, position: usize, values: [Id; 2] },
    OutOfOrder { read: Observation, version: Id },
    LostUpdate { read: Id, updates: [Id; 2] },
}

impl Flaw {
    fn anomaly(self) -> Anomaly {
        match self {
            Self::Unwritten { .. } => Anomaly::UnwrittenValue,
            Self::Duplicate { .. } => Anomaly::DuplicateElement,
            Self::Aborted { .. } => Anomaly::AbortedRead,
            Self::Intermediate { .. } => Anomaly::IntermediateRead,
            Self::MissesOwnWrite { .. } | Self::SeesOwnFuture { .. } | Self::NotRepeatable { .. } => Anomaly::Internal,
            Self::NoPrefix { .. } | Self::OutOfOrder { .. } => Anomaly::IncompatibleOrder,
            Self::LostUpdate { .. } => Anomaly::LostUpdate,
        }
    }
}

/// Two writes of the same value to the same key, neither of which failed.
pub(super) struct Ambiguity(pub(super) [Version; 2]);

/// The reason why no versions were inferred.
pub(super) enum Failure {
    Ambiguous(Ambiguity),
    Limit,
}

impl Versions {
    pub(super) fn infer(
        table: &Table,
        workload: Workload,
        isolation: Isolation,
        options: &Options,
        must_stop: &dyn Fn() -> bool,
    ) -> Result<Self, Failure> {
        if must_stop() {
            return Err(Failure::Limit);
        }
        let versions = Self {
            all: (0..table.keys).map(|key| Version { position: 0, ..Version::new(key, NONE, NONE) }).collect(),
            reads: Vec::new(),
            last_known: (0..table.keys).collect(),
            longest: vec![NO_READ; table.keys as usize],
            committed: table.transactions.iter().map(|transaction| transaction.status == Status::Committed).collect(),
            flaws: BTreeMap::new(),
        };
        let mut inference = Inference {
            table,
            workload,
            isolation,
            must_stop,
            versions,
            by_value: Vec::new(),
            of_step: vec![NONE; table.steps.len()],
            orders: vec![Vec::new(); table.keys as usize],
            listed_by: Vec::new(),
            longest_values: vec![Cow::default(); table.keys as usize],
            ignored: HashSet::default(),
            has_retries: vec![false; table.keys as usize],
        };
        inference.index_writes()?;
        if workload == Workload::ListAppend {
            let flaws = [Anomaly::UnwrittenValue, Anomaly::DuplicateElement, Anomaly::AbortedRead];
            if flaws.into_iter().any(|flaw| options.accepts(flaw)) {
                inference.ignore_flawed_lists();
            }
            inference.order_lists()?;
        }
        let mut views = vec![View::of(NONE); table.keys as usize];
        for transaction in table.committed() {
            inference.replay(transaction, &mut views)?;
        }
        Ok(inference.versions)
    }

    pub(super) fn get(&self, version: Id) -> &Version {
        &self.all[version as usize]
    }

    /// Returns the last version that each committed transaction wrote to each key.
    pub(super) fn installed(&self) -> impl Iterator<Item = Id> {
        let written = self.all.iter().zip(0..).skip(self.last_known.len());
        written.filter(|(it, _)| it.own_next == NONE && self.committed[it.writer as usize]).map(|(_, id)| id)
    }

    /// Returns a version and those that are known to come right before it, from the last, without the initial one.
    pub(super) fn chain_to(&self, version: Id) -> impl Iterator<Item = Id> + Clone {
        let previous = |&id: &Id| Some(self.get(id).previous).filter(|&previous| previous != NONE);
        std::iter::successors(Some(version), previous).filter(|&id| self.get(id).writer != NONE)
    }

    /// Returns whether the reads of a version's key agree with each other.
    pub(super) fn is_ordered(&self, version: Id) -> bool {
        self.last_known[self.get(version).key as usize] != NONE
    }

    /// Allows the transactions of each lost update to overwrite versions that they have not seen.
    pub(super) fn excuse_lost_updates(&mut self, workload: Workload) {
        let mut updates = vec![0; self.all.len()];
        for read in self.reads.iter().filter(|read| read.updates) {
            updates[read.version as usize] += 1;
        }
        for read in self.reads.iter_mut().filter(|read| read.updates && updates[read.version as usize] > 1) {
            read.is_excused = true;
            let next = self.all[read.version as usize].next;
            if workload == Workload::RwRegister && next != NONE {
                self.all[read.version as usize].next = NONE;
                self.all[next as usize].previous = NONE;
            }
        }
    }

    fn report(&mut self, flaw: Flaw) {
        self.flaws.entry(flaw.anomaly()).or_insert(flaw);
    }

    fn link(&mut self, earlier: Id, later: Id) {
        self.all[earlier as usize].next = later;
        self.all[later as usize].previous = earlier;
    }
}

impl Version {
    fn new(key: Id, value: Id, writer: Id) -> Self {
        let [own_previous, own_next, next, update, previous, position] = [NONE; 6];
        Self { key, value, writer, own_previous, own_next, next, update, previous, position }
    }

    pub(super) fn has_previous(&self) -> bool {
        self.previous != NONE
    }
}

struct Inference<'a> {
    table: &'a Table,
    workload: Workload,
    isolation: Isolation,
    must_stop: &'a dyn Fn() -> bool,
    versions: Versions,
    /// For each key, the version of each value. Most keys are used for a short time, so their maps stay in the cache.
    by_value: Vec<HashMap<Id, Id, FixedState>>,
    /// The version that each step writes.
    of_step: Vec<Id>,
    /// For each key of a list, the versions of its longest read, up to the first flaw.
    orders: Vec<Vec<Id>>,
    /// For each key of a list, the values of its longest read that count as evidence.
    longest_values: Vec<Cow<'a, [Id]>>,
    /// The reads that count as no evidence, since they have a flaw that may be accepted.
    ignored: HashSet<Id, FixedState>,
    /// For each version, the last step in whose list it was found.
    listed_by: Vec<Id>,
    /// For each key, whether a value of a failed transaction was written again.
    has_retries: Vec<bool>,
}

/// The earlier accesses of a transaction to one key.
#[derive(Clone, Copy)]
struct View {
    transaction: Id,
    snapshot: Option<Snapshot>,
    /// Index of the first read in `Versions::reads`.
    read: Id,
    last_write: Id,
    writes: usize,
}

/// A read, and the version of another transaction that it shows.
#[derive(Clone, Copy)]
struct Snapshot {
    read: Observation,
    version: Id,
}

impl View {
    fn of(transaction: Id) -> Self {
        Self { transaction, snapshot: None, read: NONE, last_write: NONE, writes: 0 }
    }
}

impl<'a> Inference<'a> {
    fn index_writes(&mut self) -> Result<(), Failure> {
        let table = self.table;
        let all = &mut self.versions.all;
        let has_failed = |version: &Version| table.status(version.writer) == Status::Failed;
        let mut latest: Vec<Id> = (0..table.keys).collect();
        let mut writes = vec![0; table.keys as usize];
        for step in &table.steps {
            writes[step.key as usize] += usize::from(matches!(step.access, Access::Write(_)));
        }
        all.reserve_exact(writes.iter().sum());
        self.by_value.reserve_exact(writes.len());
        for (size, key) in writes.into_iter().zip(0..) {
            poll(key, self.must_stop)?;
            self.by_value.push(HashMap::with_capacity_and_hasher(size, FixedState::default()));
        }
        for writer in 0..table.transactions.len() as Id {
            for (index, step) in table.steps_of(writer) {
                poll(index, self.must_stop)?;
                let Access::Write(value) = step.access else { continue };
                let id = all.len() as Id;
                let mut version = Version::new(step.key, value, writer);
                let previous = std::mem::replace(&mut latest[step.key as usize], id);
                if all[previous as usize].writer == writer {
                    (version.own_previous, all[previous as usize].own_next) = (previous, id);
                }
                all.push(version);
                self.of_step[index as usize] = id;
                // A client may write the values of a failed transaction again.
                let known = self.by_value[step.key as usize].entry(value).or_insert(id);
                self.has_retries[step.key as usize] |= *known != id;
                if has_failed(&all[*known as usize]) {
                    *known = id;
                } else if *known != id && !has_failed(&version) {
                    return Err(Failure::Ambiguous(Ambiguity([all[*known as usize], version])));
                }
            }
        }
        self.listed_by = vec![NONE; all.len()];
        Ok(())
    }

    /// Reports the flaws of single reads in advance, so that the other reads of their keys can still be compared.
    fn ignore_flawed_lists(&mut self) {
        let table = self.table;
        for reader in table.committed() {
            for (step, _) in table.steps_of(reader) {
                if self.resolve(Observation { reader, step }).len() < self.evidence(step).len() {
                    self.ignored.insert(step);
                }
            }
        }
        self.listed_by.fill(NONE);
    }

    /// Takes the order of each key's versions from its longest read.
    fn order_lists(&mut self) -> Result<(), Failure> {
        let table = self.table;
        let mut lengths = vec![0; table.keys as usize];
        for reader in table.committed() {
            for (index, step) in table.steps_of(reader) {
                let length = self.evidence(index).len();
                if length > lengths[step.key as usize] && !self.ignored.contains(&index) {
                    lengths[step.key as usize] = length;
                    self.versions.longest[step.key as usize] = Observation { reader, step: index };
                }
            }
        }
        for (key, count) in (0..table.keys as usize).filter(|&key| lengths[key] > 0).zip(0..) {
            poll(count, self.must_stop)?;
            let order = self.resolve(self.versions.longest[key]);
            let mut last = key as Id;
            for (&version, position) in order.iter().zip(1..) {
                self.versions.link(last, version);
                self.versions.all[version as usize].position = position;
                last = version;
            }
            self.versions.last_known[key] = if order.len() == lengths[key] { last } else { NONE };
            self.orders[key] = order;
            self.longest_values[key] = self.evidence(self.versions.longest[key].step);
        }
        Ok(())
    }

    /// Returns the values that a step read, without those that a level with dirty reads may have taken back.
    fn evidence(&self, step: Id) -> Cow<'a, [Id]> {
        let table = self.table;
        let key = table.steps[step as usize].key as usize;
        let is_dirty = |value: &Id| {
            let writer = self.by_value[key].get(value).map(|&version| self.versions.get(version).writer);
            writer.is_some_and(|writer| self.has_retries[key] || table.status(writer) != Status::Committed)
        };
        if self.isolation == Isolation::Uncommitted {
            table.values_read(step).iter().copied().filter(|value| !is_dirty(value)).collect()
        } else {
            Cow::Borrowed(table.values_read(step))
        }
    }

    /// Returns the version of each value that a step read, up to the first flaw, which it reports.
    fn resolve(&mut self, read: Observation) -> Vec<Id> {
        let values = self.evidence(read.step);
        values.iter().map_while(|&value| self.resolve_value(read, value)).collect()
    }

    fn resolve_value(&mut self, read: Observation, value: Id) -> Option<Id> {
        let key = self.table.steps[read.step as usize].key;
        let Some(&version) = self.by_value[key as usize].get(&value) else {
            self.versions.report(Flaw::Unwritten { read, value });
            return None;
        };
        let Version { writer, own_previous, .. } = *self.versions.get(version);
        let is_listed = |version: Id| self.listed_by[version as usize] == read.step;
        let flaw = if self.table.status(writer) == Status::Failed {
            Flaw::Aborted { read, version }
        } else if is_listed(version) {
            Flaw::Duplicate { read, value }
        } else if self.workload == Workload::ListAppend && own_previous != NONE && !is_listed(own_previous) {
            Flaw::OutOfOrder { read, version }
        } else {
            self.listed_by[version as usize] = read.step;
            self.versions.committed[writer as usize] = true;
            return Some(version);
        };
        self.versions.report(flaw);
        None
    }

    /// Checks the steps of a committed transaction in their order.
    fn replay(&mut self, transaction: Id, views: &mut [View]) -> Result<(), Failure> {
        for (index, step) in self.table.steps_of(transaction) {
            poll(index, self.must_stop)?;
            let view = &mut views[step.key as usize];
            if view.transaction != transaction {
                *view = View::of(transaction);
            }
            let read = Observation { reader: transaction, step: index };
            match (step.access, self.workload) {
                (Access::Write(_), _) => self.replay_write(self.of_step[index as usize], view),
                (Access::Read { .. }, Workload::ListAppend) => self.replay_list_read(read, step.key, view),
                (Access::Read { .. }, Workload::RwRegister) => self.replay_register_read(read, step.key, view),
            }
        }
        Ok(())
    }

    fn replay_write(&mut self, mut version: Id, view: &mut View) {
        view.last_write = version;
        view.writes += 1;
        if view.writes > 1 || view.read == NONE || self.isolation < Isolation::Snapshot {
            return;
        }
        // Others see only the last value that a transaction writes to a register.
        while self.workload == Workload::RwRegister && self.versions.get(version).own_next != NONE {
            version = self.versions.get(version).own_next;
        }
        self.versions.reads[view.read as usize].updates = true;
        let read = self.versions.reads[view.read as usize].version;
        let Version { update, writer, .. } = *self.versions.get(read);
        if update != NONE {
            return self.versions.report(Flaw::LostUpdate { read, updates: [update, version] });
        }
        self.versions.all[read as usize].update = version;
        if self.workload == Workload::RwRegister && writer != NONE {
            self.versions.link(read, version);
        }
    }

    fn replay_register_read(&mut self, read: Observation, key: Id, view: &mut View) {
        let value = self.table.values_read(read.step).first();
        if let Some(&dirty) = value
            && self.evidence(read.step).is_empty()
        {
            if view.writes > 0 && self.versions.get(view.last_write).value != dirty {
                self.versions.report(Flaw::MissesOwnWrite { read, version: view.last_write });
            }
            return;
        }
        let Some(version) = value.map_or(Some(key), |&value| self.resolve_value(read, value)) else { return };
        if view.writes == 0 {
            self.record_read(read, version, view);
        } else if version != view.last_write {
            self.versions.report(Flaw::MissesOwnWrite { read, version: view.last_write });
        }
    }

    fn replay_list_read(&mut self, read: Observation, key: Id, view: &mut View) {
        let is_ambiguous = self.isolation == Isolation::Uncommitted && self.has_retries[key as usize];
        if is_ambiguous || self.ignored.contains(&read.step) {
            return;
        }
        let values = self.evidence(read.step);
        let longest = self.versions.longest[key as usize];
        let expected = &self.longest_values[key as usize];
        let resolved;
        let order = if expected.starts_with(&values) {
            &self.orders[key as usize]
        } else {
            let position = values.iter().zip(expected.iter()).take_while(|(one, other)| one == other).count();
            let values = [values[position], expected[position]];
            self.versions.report(Flaw::NoPrefix { read, longest, position, values });
            self.versions.last_known[key as usize] = NONE;
            resolved = self.resolve(read);
            &resolved
        };
        let Some(list) = order.get(..values.len()) else { return };
        let mut own = view.last_write;
        let mut rest = list.iter().rev();
        while own != NONE {
            if rest.next() != Some(&own) {
                return self.versions.report(Flaw::MissesOwnWrite { read, version: own });
            }
            own = self.versions.get(own).own_previous;
        }
        // The stronger levels find this as a cycle, unless it is the last element.
        if self.isolation == Isolation::Uncommitted
            && let Some(&version) = rest.clone().find(|&&version| self.versions.get(version).writer == read.reader)
        {
            return self.versions.report(Flaw::SeesOwnFuture { read, version });
        }
        let version = rest.next().copied().unwrap_or(key);
        self.record_read(read, version, view);
    }

    /// Records that a read shows this version, apart from the reader's earlier writes.
    fn record_read(&mut self, read: Observation, version: Id, view: &mut View) {
        let Version { writer, own_next, .. } = *self.versions.get(version);
        if writer == read.reader {
            return self.versions.report(Flaw::SeesOwnFuture { read, version });
        }
        if own_next != NONE && self.isolation >= Isolation::Committed {
            return self.versions.report(Flaw::Intermediate { read, version });
        }
        match view.snapshot {
            // With a monotonic view, a read that was right may be wrong when it is repeated.
            Some(earlier) if earlier.version == version && self.isolation != Isolation::Monotonic => return,
            Some(Snapshot { read: first, .. }) if self.isolation >= Isolation::Atomic => {
                return self.versions.report(Flaw::NotRepeatable { read, first });
            }
            _ => view.snapshot = Some(Snapshot { read, version }),
        }
        // With snapshots, the write dependency of an append says all that a read after it could.
        if view.writes == 0 || matches!(self.isolation, Isolation::Monotonic | Isolation::Atomic | Isolation::Causal) {
            view.read = self.versions.reads.len() as Id;
            self.versions.reads.push(Read { version, reader: read.reader, updates: false, is_excused: false });
        }
    }
}

/// Looks at the limits in some turns of a loop.
fn poll(turn: Id, must_stop: &dyn Fn() -> bool) -> Result<(), Failure> {
    if (turn + 1).is_multiple_of(POLL_INTERVAL) && must_stop() { Err(Failure::Limit) } else { Ok(()) }
}

/// Number of steps or keys between two looks at the limits.
const POLL_INTERVAL: Id = 1024;
const NO_READ: Observation = Observation { reader: NONE, step: NONE };
