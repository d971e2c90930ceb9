//! Linearizability of a register whose writes and compare-and-sets have distinct new values, in O(n log n).
//!
//! The condition is from Gibbons and Korach (*Testing shared memories*, 1997). A write begins a *chain*: the reads of
//! its value, the compare-and-set that replaces it, the reads of that value, and so on. The operations of a chain are
//! adjacent in any linearization, and in this order. One chain must precede another if one of its operations returned
//! before one of the other's was called. There is an order unless two must precede each other.
//!
//! An unanswered compare-and-set took effect if a completed operation depends on its value. Otherwise the next
//! completed operation after it is a write, or follows one, so it can be left out of any order.

use super::unique::{Access, NEVER};
use std::collections::VecDeque;

/// The reason why there is no linearization.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Conflict {
    /// A value was read that nobody wrote.
    Unwritten,
    /// A value was read that only a circle of compare-and-sets leads to.
    Circular,
    /// Two compare-and-sets replaced the same value.
    Fork,
    /// A read returned before the write of its value was called.
    Early,
    /// The access `later` returned before `earlier` was called, which precedes it in their chain.
    Reversed { earlier: u32, later: u32 },
    /// The access `stale` was called after `newer` returned, whose chain must follow its own. `root` is the write that
    /// begins its own, unless that begins with the initial value.
    Stale { stale: u32, newer: u32, root: Option<u32> },
}

/// A conflict, with the indices of the few accesses that show it.
pub(super) struct Evidence {
    pub(super) conflict: Conflict,
    pub(super) shown: Vec<u32>,
    /// The one of them whose result is impossible.
    pub(super) blamed: u32,
}

/// Returns a conflict if the accesses are not linearizable.
pub(super) fn conflict(accesses: &[Access], values: usize) -> Option<Evidence> {
    let mut register = Register { accesses, values: vec![Uses::default(); values] };
    register.find_witnesses();
    register.record_uses().and_then(|()| register.follow_chains()).and_then(|chains| register.check_order(chains)).err()
}

struct Register<'a> {
    accesses: &'a [Access],
    values: Vec<Uses>,
}

/// The accesses that concern a value.
#[derive(Clone, Copy, Default)]
struct Uses {
    writer: Option<u32>,
    /// A completed access that read the value, or one that unanswered compare-and-sets made from it.
    witness: Option<u32>,
    /// The compare-and-set that replaced it.
    successor: Option<u32>,
    /// The read that returned first, and the one that was called last.
    reads: Option<[u32; 2]>,
    is_in_chain: bool,
}

/// The first value of a chain, and its extreme events.
#[derive(Clone, Copy)]
struct Chain {
    root: u32,
    first_return: Event,
    last_call: Event,
}

/// The call or the return of an access. Events are ordered by time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Event {
    time: u32,
    /// `None` if the time is only a bound, such as the start of the history.
    access: Option<u32>,
}

impl Register<'_> {
    fn find_witnesses(&mut self) {
        for (access, index) in self.accesses.iter().zip(0..) {
            if let Some(written) = access.written {
                self.values[written as usize].writer = Some(index);
            }
        }
        for (access, index) in self.accesses.iter().zip(0..).filter(|(access, _)| access.returned != NEVER) {
            let mut needed = access.read;
            while let Some(uses) = needed.map(|value| &mut self.values[value as usize])
                && uses.witness.is_none()
            {
                uses.witness = Some(index);
                let writer = uses.writer.map(|writer| self.accesses[writer as usize]);
                needed = writer.filter(|writer| writer.returned == NEVER).and_then(|writer| writer.read);
            }
        }
    }

    /// Records the reads and the successor of each value.
    fn record_uses(&mut self) -> Result<(), Evidence> {
        for (access, index) in self.accesses.iter().zip(0..) {
            let Some(value) = access.read else { continue };
            if self.witness(index).is_none() {
                continue;
            }
            let uses = &mut self.values[value as usize];
            if value != 0 && uses.writer.is_none() {
                return Err(self.evidence(Conflict::Unwritten, &[Some(index)]));
            }
            if access.written.is_none() {
                // Accesses are in the order of their calls.
                let first = uses.reads.map(|[first, _]| first);
                let earlier = first.filter(|&first| self.accesses[first as usize].returned < access.returned);
                uses.reads = Some([earlier.unwrap_or(index), index]);
            } else if let Some(other) = uses.successor.replace(index) {
                return Err(self.evidence(Conflict::Fork, &[Some(other), Some(index)]));
            }
        }
        Ok(())
    }

    fn follow_chains(&mut self) -> Result<Vec<Chain>, Evidence> {
        let writes = self.accesses.iter().filter(|access| access.read.is_none()).filter_map(|access| access.written);
        let mut chains = Vec::with_capacity(self.values.len());
        for root in [0].into_iter().chain(writes) {
            chains.push(self.follow_chain(root)?);
        }
        match self.values.iter().find(|uses| uses.witness.is_some() && !uses.is_in_chain) {
            Some(uses) => Err(self.evidence(Conflict::Circular, &[uses.witness])),
            None => Ok(chains),
        }
    }

    /// Follows a chain, and compares its order with real time.
    fn follow_chain(&mut self, root: u32) -> Result<Chain, Evidence> {
        // The initial value was written before everything else.
        let first_return = Event { time: if root == 0 { 0 } else { NEVER }, access: None };
        let mut chain = Chain { root, first_return, last_call: Event { time: 0, access: None } };
        let mut next = Some(root);
        while let Some(value) = next {
            self.values[value as usize].is_in_chain = true;
            let Uses { writer, reads, successor, .. } = self.values[value as usize];
            for [first, last] in [writer.map(|writer| [writer; 2]), reads].into_iter().flatten() {
                let returned = self.access(first).returned;
                if let Event { time: call, access: Some(earlier) } = chain.last_call
                    && returned < call
                {
                    let is_early = Some(earlier) == writer;
                    let conflict =
                        if is_early { Conflict::Early } else { Conflict::Reversed { earlier, later: first } };
                    return Err(self.evidence(conflict, &[Some(earlier), Some(first)]));
                }
                chain.first_return = chain.first_return.min(Event { time: returned, access: Some(first) });
                chain.last_call = chain.last_call.max(Event { time: self.access(last).call, access: Some(last) });
            }
            next = successor.and_then(|successor| self.access(successor).written);
        }
        Ok(chain)
    }

    /// Looks for two chains that must precede each other.
    fn check_order(&self, mut chains: Vec<Chain>) -> Result<(), Evidence> {
        chains.sort_unstable_by_key(|chain| chain.first_return.time);
        // The earlier chains whose last call follows this chain's first return, in ascending order of their last calls.
        // A chain is left out if an earlier one has a later call.
        let mut open: VecDeque<&Chain> = VecDeque::new();
        for chain in &chains {
            while open.front().is_some_and(|other| other.last_call.time < chain.first_return.time) {
                open.pop_front();
            }
            // This chain must precede all of them. If the first need not precede it, no other must.
            if let Some(other) = open.front().filter(|other| other.first_return.time < chain.last_call.time) {
                let (old, new) = if self.is_older(other, chain) { (*other, chain) } else { (chain, *other) };
                return Err(self.stale_evidence(old, new));
            }
            if open.back().is_none_or(|other| other.last_call < chain.last_call) {
                open.push_back(chain);
            }
        }
        Ok(())
    }

    /// Returns whether the stale access is in `first`, of two chains that must precede each other. `first` has the
    /// earlier return. Unless that precedes the write of `second`, either may be older, so the later response is stale.
    fn is_older(&self, first: &Chain, second: &Chain) -> bool {
        let write = self.values[second.root as usize].writer;
        let response = |chain: &Chain| Some(self.access(self.witness(chain.last_call.access?)?).returned);
        write.is_none_or(|write| first.first_return.time < self.access(write).call)
            || response(second) < response(first)
    }

    /// Shows that each of two chains must precede the other, with their writes where these suffice.
    fn stale_evidence(&self, old: &Chain, new: &Chain) -> Evidence {
        let [root, new_root] = [old, new].map(|chain| self.values[chain.root as usize].writer);
        let precedes = |first: u32, second: u32| self.access(first).returned < self.access(second).call;
        let stale = old.last_call.access.expect("the new chain has a return before it");
        let newer = [new_root, new.first_return.access].into_iter().flatten().find(|&newer| precedes(newer, stale));
        let mut shown = vec![root, new_root, Some(stale), newer];
        // The initial value precedes all others.
        if root.is_some() {
            let pairs = [new_root, newer, new.last_call.access]
                .map(|second| [[root, second], [old.first_return.access, second]]);
            let is_ordered = |pair: &&[Option<u32>; 2]| pair[0].zip(pair[1]).is_some_and(|(a, b)| precedes(a, b));
            shown.extend(pairs.as_flattened().iter().find(is_ordered).expect("the last pair is ordered"));
        }
        let newer = newer.expect("its first return precedes the stale access");
        self.evidence(Conflict::Stale { stale, newer, root }, &shown)
    }

    /// Returns a completed access which shows that this one took effect.
    fn witness(&self, index: u32) -> Option<u32> {
        let access = self.access(index);
        if access.returned == NEVER { self.values[access.written? as usize].witness } else { Some(index) }
    }

    /// Shows each access with the writer of the value that it read and, for a compare-and-set, with its witness.
    fn evidence(&self, conflict: Conflict, accesses: &[Option<u32>]) -> Evidence {
        let mut shown = Vec::new();
        for &index in accesses.iter().flatten() {
            shown.push(index);
            if let Some(value) = self.access(index).read {
                shown.extend([self.values[value as usize].writer, self.witness(index)].into_iter().flatten());
            }
        }
        let blamed = match conflict {
            Conflict::Stale { stale, .. } => Some(stale),
            Conflict::Early => accesses.last().copied().flatten(),
            _ => shown.iter().filter_map(|&index| self.witness(index)).max_by_key(|&index| self.access(index).returned),
        };
        Evidence { conflict, shown, blamed: blamed.expect("a conflict has a completed access") }
    }

    fn access(&self, index: u32) -> &Access {
        &self.accesses[index as usize]
    }
}
