//! The lines that describe a run. Only a run that is to be reported formats them.

use proofmark_check::text::{all_of, plural};
use std::collections::BTreeMap;
use std::time::Duration;

#[derive(Default)]
pub(crate) struct Story {
    is_told: bool,
    /// Whether the timers are deadlines, and not ticks.
    has_deadlines: bool,
    lines: Vec<Line>,
    /// For each node, the number of its timers since the last line.
    timers: BTreeMap<usize, usize>,
    /// The time since the last line, for all nodes and for single ones.
    elapsed: BTreeMap<Option<usize>, Duration>,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Line {
    Event(String),
    /// An observation after the event above it.
    Result(String),
    /// The start of the recovery.
    FaultsEnd,
}

impl Story {
    pub(crate) fn new(is_told: bool, has_deadlines: bool) -> Self {
        Self { is_told, has_deadlines, ..Self::default() }
    }

    pub(crate) fn event(&mut self, text: impl FnOnce() -> String) {
        if self.is_told {
            self.add(Line::Event(text()));
        }
    }

    pub(crate) fn result(&mut self, text: impl FnOnce() -> String) {
        if self.is_told {
            self.add(Line::Result(text()));
        }
    }

    /// Counts a tick or a deadline. Consecutive ones share a line.
    pub(crate) fn timer(&mut self, node: usize) {
        if self.is_told {
            *self.timers.entry(node).or_default() += 1;
        }
    }

    /// Adds time that passes for one node, or else for all.
    pub(crate) fn elapse(&mut self, node: Option<usize>, nanos: u64) {
        if self.is_told && self.has_deadlines && nanos > 0 {
            *self.elapsed.entry(node).or_default() += Duration::from_nanos(nanos);
        }
    }

    pub(crate) fn add(&mut self, line: Line) {
        self.add_timers();
        self.lines.push(line);
    }

    pub(crate) fn take(&mut self) -> Vec<Line> {
        self.add_timers();
        std::mem::take(&mut self.lines)
    }

    fn add_timers(&mut self) {
        let clause = |(node, &count): (&usize, &usize)| match (self.has_deadlines, count) {
            (true, _) => format!("node {node} reaches {}", plural(count, "deadline", "deadlines")),
            (false, 1) => format!("node {node} ticks"),
            (false, _) => format!("node {node} ticks {count} times"),
        };
        let elapsed = self.elapsed.iter().map(|(node, time)| match node {
            Some(node) => format!("{time:.1?} pass for node {node}"),
            None => format!("{time:.1?} pass"),
        });
        let clauses: Vec<_> = elapsed.chain(self.timers.iter().map(clause)).collect();
        if !clauses.is_empty() {
            self.lines.push(Line::Event(all_of(&clauses)));
        }
        self.timers.clear();
        self.elapsed.clear();
    }
}
