//! Drops the parts of a loop that fairness does not need.
//!
//! Finding the shortest fair loop is NP-hard. Instead, each part of the loop is replaced by a shortest path between its
//! ends, if the loop then stays fair. That path is empty for a part that returns to its first state.
//!
//! A part that only restores a variable, such as the mode of a client's last request, remains if the shortest path
//! around it also skips a step that fairness needs. A second pass drops such parts.

use super::reachability::{Subgraph, Taken};
use std::collections::BTreeMap;

/// Returns a fair loop within the subgraph that is no longer than `cycle`. A loop starts at the target of its last step,
/// and the result may start elsewhere. `is_fair` never gets an empty loop.
pub(super) fn shorten(subgraph: &Subgraph<'_>, cycle: Vec<Taken>, is_fair: &dyn Fn(&[Taken]) -> bool) -> Vec<Taken> {
    let mut shortener = Shortener { subgraph, is_fair, cycle, work: 0 };
    shortener.apply_at_each_start(Shortener::replace_first_steps);
    shortener.apply_at_each_start(|shortener| shortener.drop_first_steps() || shortener.replace_first_steps());
    shortener.cycle
}

struct Shortener<'a> {
    subgraph: &'a Subgraph<'a>,
    is_fair: &'a dyn Fn(&[Taken]) -> bool,
    cycle: Vec<Taken>,
    /// Number of states visited and steps judged so far.
    work: usize,
}

impl Shortener<'_> {
    /// Rotates the loop until `shortens` has failed at each of its states.
    fn apply_at_each_start(&mut self, shortens: fn(&mut Self) -> bool) {
        let mut failed_starts = 0;
        while failed_starts < self.cycle.len() && self.work < MAX_WORK {
            if shortens(self) {
                failed_starts = 0;
            } else {
                self.cycle.rotate_left(1);
                failed_starts += 1;
            }
        }
    }

    /// Replaces as many of the loop's first steps as possible by fewer ones. Returns whether it has replaced any.
    fn replace_first_steps(&mut self) -> bool {
        let length = self.cycle.len();
        let paths = self.subgraph.nearby(self.cycle[length - 1].to, MAX_NEARBY_STATES);
        self.work += paths.len() + length;

        for replaced in (1..length).rev() {
            let Some(mut candidate) = paths.to(self.cycle[replaced - 1].to) else { continue };
            self.work += candidate.len();
            if candidate.len() < replaced {
                candidate.extend(&self.cycle[replaced..]);
                self.work += candidate.len();
                if (self.is_fair)(&candidate) {
                    self.cycle = candidate;
                    return true;
                }
            }
            if self.work >= MAX_WORK {
                break;
            }
        }
        false
    }

    /// Drops as many of the loop's first steps as possible. Returns whether it has dropped any.
    fn drop_first_steps(&mut self) -> bool {
        let Some(shorter) = (1..self.cycle.len()).rev().find_map(|dropped| self.without(dropped)) else { return false };
        self.cycle = shorter;
        true
    }

    /// Returns a fair loop without the first steps. It takes steps of the same fairness classes as the following ones,
    /// until it rejoins the loop.
    fn without(&mut self, dropped: usize) -> Option<Vec<Taken>> {
        let Subgraph { graph, component } = self.subgraph;
        let start = self.cycle[self.cycle.len() - 1].to;
        let mut walks_by_end = BTreeMap::new();
        walks_by_end.insert(start, Vec::new());

        for (index, original) in self.cycle.iter().enumerate().skip(dropped) {
            if !(1..=MAX_WALKS).contains(&walks_by_end.len()) || self.work >= MAX_WORK {
                break;
            }
            for (end, walk) in std::mem::take(&mut walks_by_end) {
                self.work += 1 + walk.len();
                for (place, (to, label)) in graph.steps(end).enumerate() {
                    if label == original.label && component.binary_search(&to).is_ok() {
                        walks_by_end.entry(to).or_insert_with(|| [&walk[..], &[Taken { place, label, to }]].concat());
                    }
                }
            }

            if let Some(walk) = walks_by_end.get(&original.to) {
                let candidate = [walk, &self.cycle[index + 1..]].concat();
                self.work += candidate.len();
                return (self.is_fair)(&candidate).then_some(candidate);
            }
        }
        None
    }
}

/// Number of walks beyond which an attempt to rejoin the loop ends.
const MAX_WALKS: usize = 1 << 8;

/// Number of states after which the search for shortcuts from one state ends.
const MAX_NEARBY_STATES: usize = 1 << 12;

/// The work after which a loop stays as it is. It is no time, so that the loop is the same on every machine.
const MAX_WORK: usize = 1 << 20;
