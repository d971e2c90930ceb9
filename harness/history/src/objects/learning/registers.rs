//! The waits of transactions that write each value of a register at most once.

use super::{Object, Order, Wait};
use crate::objects::Step;
use crate::objects::lookahead::set_member;
use crate::objects::spec::{Action, Cell};
use crate::{Limits, Value};
use foldhash::fast::FixedState;
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// A *version* is a register with its writer, which is `None` for the initial value.
type Version = (usize, Option<usize>);

pub(in crate::objects) struct Registers {
    /// The versions of other writers that each step has read. An unanswered transaction has no reads.
    reads: Vec<Vec<Version>>,
    /// The steps that have read a value which no order gives them.
    impossible: BTreeSet<usize>,
    /// The registers that each step writes.
    writes: Vec<Vec<usize>>,
    /// The writers of each register that were taken, in order.
    writers: Vec<Vec<usize>>,
    /// The remaining steps, after each version that they have read.
    readers: BTreeSet<(Version, usize)>,
}

impl Registers {
    /// Returns `None` if a value that was read has several sources, or if a limit is reached.
    pub(in crate::objects) fn of(initial: &Value, steps: &[Step<Action>], limits: &Limits) -> Option<Self> {
        let poller = limits.poller();
        let mut numbers: HashMap<_, _, FixedState> = HashMap::default();
        let mut number = |register: Option<&Value>| {
            let next = numbers.len();
            *numbers.entry(register.cloned()).or_insert(next)
        };
        // The writer of each value, or `None` if it has several sources.
        let mut sources: HashMap<_, _, FixedState> = HashMap::default();
        let mut writes = Vec::with_capacity(steps.len());
        for (writer, step) in steps.iter().enumerate() {
            let mut last = BTreeMap::new();
            for cell in step.action.writes() {
                poller.poll().ok()?;
                last.insert(number(cell.register), cell);
            }
            for &cell in last.values() {
                poller.poll().ok()?;
                let source = (cell.value != initial).then_some(writer);
                sources.entry(cell).and_modify(|known| *known = None).or_insert(source);
            }
            writes.push(last.into_keys().collect());
        }

        let mut reads = Vec::with_capacity(steps.len());
        let mut impossible = BTreeSet::new();
        let mut readers = BTreeSet::new();
        for (reader, step) in steps.iter().enumerate() {
            let mut versions = Vec::new();
            let cells = external_reads(step.action);
            if cells.is_none() {
                impossible.insert(reader);
            }
            for cell in cells.unwrap_or_default() {
                poller.poll().ok()?;
                let origin = match sources.get(&cell) {
                    Some(&source) => Some(source?),
                    None if cell.value == initial => None,
                    None => {
                        impossible.insert(reader);
                        break;
                    }
                };
                versions.push((number(cell.register), origin));
            }
            readers.extend(versions.iter().map(|&version| (version, reader)));
            reads.push(versions);
        }
        Some(Self { reads, impossible, writes, writers: vec![Vec::new(); numbers.len()], readers })
    }

    /// Returns the number of registers.
    pub(in crate::objects) fn count(&self) -> usize {
        self.writers.len()
    }
}

impl Object for Registers {
    fn wait(&self, step: usize, order: &Order) -> Option<Wait> {
        if self.impossible.contains(&step) {
            return Some(Wait { steps: Vec::new(), given: Vec::new() });
        }
        order.spend(self.reads[step].len() + self.writes[step].len());
        if let Some(writer) = self.reads[step].iter().filter_map(|version| version.1).find(|&it| !order.is_taken(it)) {
            return Some(Wait::always(writer));
        }
        self.writes[step].iter().find_map(|&register| {
            let writer = self.writers[register].last().copied();
            let version = (register, writer);
            let &(_, reader) = self.readers.range((version, 0)..(version, usize::MAX)).rfind(|it| it.1 != step)?;
            Some(writer.map_or_else(|| Wait::always(reader), |writer| Wait::given([writer, step], reader)))
        })
    }

    fn set_taken(&mut self, step: usize, is_taken: bool, _: &Order) {
        for &version in &self.reads[step] {
            set_member(&mut self.readers, (version, step), !is_taken);
        }
        for &register in &self.writes[step] {
            if is_taken {
                self.writers[register].push(step);
            } else {
                self.writers[register].pop();
            }
        }
    }
}

/// Returns the reads of a transaction that do not follow its own write of their register, or `None` if another read
/// misses that write.
fn external_reads(action: &Action) -> Option<Vec<Cell<'_>>> {
    let Action::Transaction(parts) = action else { return None };
    let mut written = BTreeMap::new();
    let mut reads = Vec::new();
    for (register, part) in parts.iter() {
        match (part, written.get(register)) {
            (Action::Write(value), _) => _ = written.insert(register, value),
            (Action::Read(value), None) => reads.push(Cell { register: Some(register), value }),
            (Action::Read(value), Some(&own)) if value == own => {}
            _ => return None,
        }
    }
    Some(reads)
}
