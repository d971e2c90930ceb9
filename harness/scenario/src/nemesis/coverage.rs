//! Counts the shapes of episodes that a campaign has covered.
//!
//! A shape counts by the faults that had an effect, whatever the generator intended. So it does not count if the plan
//! ended too early or a fault met nothing, and it does count in a written plan.

use super::Nemesis;
use super::deck::Deck;
use super::shape::{Extent, LONG, Onset, Outage, Sequel, Shape, Victim};
use crate::Fault;
use crate::kind::Group;
use std::collections::BTreeSet;
use std::fmt;

/// The shapes that a test can have, and those that its runs have had. It prints `shapes of episodes: 7 of 120`.
#[derive(Clone, Debug, Default)]
pub struct Coverage {
    possible: BTreeSet<Shape>,
    covered: BTreeSet<Shape>,
}

/// A fault with its effect on the servers.
struct Seen<'a> {
    fault: &'a Fault,
    outage: Outage,
    victims: BTreeSet<&'a String>,
}

impl Coverage {
    /// Returns the coverage of one run, in which these faults had an effect.
    pub fn of<'a>(nemesis: &Nemesis, faults: impl IntoIterator<Item = &'a Fault>) -> Self {
        let possible: BTreeSet<_> = Deck::new(nemesis).shapes().collect();
        let covered = shapes_among(nemesis, faults).intersection(&possible).copied().collect();
        Self { possible, covered }
    }

    /// Adds the shapes of other runs.
    pub fn add(&mut self, other: &Self) {
        self.possible.extend(&other.possible);
        self.covered.extend(&other.covered);
    }

    /// Returns the number of shapes that have occurred.
    pub fn covered(&self) -> usize {
        self.covered.len()
    }

    /// Returns the number of all shapes.
    pub fn possible(&self) -> usize {
        self.possible.len()
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "shapes of episodes: {} of {}", self.covered(), self.possible())
    }
}

/// Returns the shapes of the faults that follow each other, with at most disturbances in between.
pub(super) fn shapes_among<'a>(nemesis: &Nemesis, faults: impl IntoIterator<Item = &'a Fault>) -> BTreeSet<Shape> {
    let timed = faults.into_iter().filter(|fault| !fault.kind.lasts_whole_run());
    let mut seen: Vec<_> = timed.map(|fault| Seen::new(nemesis, fault)).collect();
    seen.sort_by_key(|it| it.fault.start_ms);
    // The partitions of a ring are one outage.
    seen.dedup_by_key(|it| (it.outage, it.fault.start_ms, it.fault.end_ms));
    let mut shapes = BTreeSet::new();
    for (index, first) in seen.iter().enumerate() {
        for second in &seen[index + 1..] {
            if let Some(then) = first.sequel(second, nemesis) {
                shapes.extend(first.extents(nemesis).map(|extent| Shape { first: first.outage, extent, then }));
            }
            if second.outage != Outage::Disturbance || first.is_forgotten_at(second.fault.start_ms, nemesis) {
                break;
            }
        }
    }
    shapes
}

impl<'a> Seen<'a> {
    fn new(nemesis: &Nemesis, fault: &'a Fault) -> Self {
        let servers = &nemesis.servers;
        let named = fault.hosts.iter().chain(&fault.peers).filter(|name| servers.contains(name)).count();
        let outage = match fault.kind.traits().group {
            Group::Partition if fault.isolates(servers) => Outage::Isolation,
            Group::Partition if named == servers.len() => Outage::LostAnswers,
            Group::Partition if named > 1 => Outage::PartialPartition,
            Group::Partition | Group::Disturbance => Outage::Disturbance,
            Group::Restart => Outage::Restart,
            Group::Pause => Outage::Pause,
            Group::ClientPause => Outage::ClientPause,
            Group::Command => Outage::Command,
        };
        let victims = if outage == Outage::Disturbance {
            fault.hosts.iter().filter(|name| servers.contains(name)).collect()
        } else {
            fault.victims(servers).into_iter().collect()
        };
        Self { fault, outage, victims }
    }

    /// Returns the extents that this fault has as the first of an episode. The others must have time to notice it.
    fn extents(&self, nemesis: &Nemesis) -> impl Iterator<Item = Extent> {
        let length_ms = self.fault.end_ms - self.fault.start_ms;
        let is_noticed =
            length_ms >= nemesis.timeout_ms || matches!(self.outage, Outage::Restart | Outage::Disturbance);
        let is_one = self.victims.len() == 1 || !self.outage.has_free_victim();
        [
            (is_one && is_noticed).then_some(Extent::One),
            (is_one && length_ms >= LONG * nemesis.timeout_ms).then_some(Extent::Long),
            (self.victims.len() == nemesis.servers.len()).then_some(Extent::All),
        ]
        .into_iter()
        .flatten()
    }

    /// Returns the relation of a later fault to this one, if they have one.
    fn sequel(&self, later: &Self, nemesis: &Nemesis) -> Option<Sequel> {
        let is_rest = self.victims.is_disjoint(&later.victims)
            && self.victims.len() + later.victims.len() == nemesis.servers.len();
        let victim = match later.victims.len() {
            _ if !self.outage.has_free_victim() || !later.outage.has_free_victim() => Victim::Same,
            _ if self.victims == later.victims => Victim::Same,
            1 => Victim::Another,
            _ if is_rest => Victim::Rest,
            _ => return None,
        };
        let Fault { start_ms, end_ms, .. } = *later.fault;
        let onset = match start_ms.checked_sub(self.fault.end_ms) {
            None if end_ms <= self.fault.end_ms => Onset::During,
            None => Onset::AtEnd,
            Some(gap_ms) if gap_ms < nemesis.timeout_ms => Onset::JustAfter,
            Some(_) if self.is_forgotten_at(start_ms, nemesis) => return None,
            Some(_) => Onset::AfterTimeout,
        };
        Some(Sequel { outage: later.outage, victim, onset })
    }

    fn is_forgotten_at(&self, time_ms: u64, nemesis: &Nemesis) -> bool {
        time_ms > self.fault.end_ms + 2 * nemesis.timeout_ms
    }
}
