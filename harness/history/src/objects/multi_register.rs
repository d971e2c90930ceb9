//! Decides the model `multi-register`, after settling as many unanswered transactions as the reads allow.
//!
//! An unanswered transaction only writes, since its reads have no results. No order needs it if none of its values was
//! read. If it is the only source of a value that was read, it took effect before that read completed. So none remains
//! unanswered if values are unique.
//!
//! The search and the sweeps copy all registers in each step. So if values are unique, the search of [`learning`] runs
//! first, and they only explain a violation among few registers.

use super::budget::Budget;
use super::decide::Key;
use super::learning::{self, Registers};
use super::prefix::{Effort, Prefix};
use super::spec::{Action, Cell, Spec};
use super::{Completion, Step, Verdict, explain, precedes, returned};
use crate::{Limits, Value};
use foldhash::fast::FixedState;
use std::collections::{BTreeMap, HashMap, HashSet};

/// Checks the transactions of a key. `initial` is the value of each register before its first write.
pub(super) fn check(
    history: &Prefix,
    spec: &Spec,
    initial: &Value,
    steps: &[Step<Action>],
    effort: &Effort,
) -> Verdict {
    if let Some(registers) = Registers::of(initial, steps, effort.limits) {
        let is_small = registers.count() <= FEW_REGISTERS;
        let budget = if is_small { Budget::of(steps.len()).impatient() } else { Budget::of(steps.len()) };
        match learning::check(history, steps, registers, explain::unreduced, budget, effort.limits) {
            Some(Ok(Some(_))) if is_small => {}
            Some(verdict) => return verdict,
            None => {}
        }
    }

    let read = values_read(history, initial, steps, effort.limits)?;
    let mut needed = Vec::with_capacity(steps.len());
    let mut witnesses = BTreeMap::new();
    for &Step { index, action } in steps {
        if returned(history, index).is_none() {
            let values: Vec<_> = action.writes().iter().filter_map(|written| read.get(written)).collect();
            if values.is_empty() {
                continue;
            }
            let first = values.iter().filter(|value| value.sources == 1).map(|value| value.first_read).min();
            // A read that completed even earlier is a violation, which the search finds.
            if let Some(first) = first
                && !precedes(history, first.index, index)
            {
                witnesses.insert(index, first);
            }
        }
        needed.push(Step { index, action });
    }
    drop(read);
    effort.limits.advance(0)?;
    let deadline = |index| witnesses.get(&index).map(|witness| witness.position);
    let key = Key::with_deadlines(history, &needed, &deadline, effort);
    let Some(mut refutation) = key.check_finite(spec, spec)? else { return Ok(None) };

    // The proof may rely on the deadline of a transaction that it shows, or whose value one of those has read.
    if witnesses.is_empty() {
        return Ok(Some(refutation));
    }
    let shown = refutation.anomaly.operations.clone();
    let is_shown = |index: usize| shown.binary_search(&index).is_ok();
    let seen: HashSet<_, FixedState> =
        needed.iter().filter(|step| is_shown(step.index)).flat_map(|step| step.action.reads()).collect();
    for &Step { index, action } in &needed {
        if let Some(witness) = witnesses.get(&index)
            && (is_shown(index) || action.writes().iter().any(|written| seen.contains(written)))
        {
            refutation = explain::witnessed(history, refutation, index, witness.index);
        }
    }
    Ok(Some(refutation))
}

/// A value that was read from a register.
struct ValueRead {
    /// The earliest completion among its reads.
    first_read: Completion,
    /// Number of its writes, plus one if it is the initial value.
    sources: usize,
}

fn values_read<'a>(
    history: &Prefix,
    initial: &Value,
    steps: &[Step<'a, Action>],
    limits: &Limits,
) -> Result<HashMap<Cell<'a>, ValueRead, FixedState>, String> {
    let poller = limits.poller();
    let mut read: HashMap<_, _, FixedState> = HashMap::default();
    // Only unanswered transactions need them.
    if steps.iter().all(|step| returned(history, step.index).is_some()) {
        return Ok(read);
    }
    for &Step { index, action } in steps {
        let Some(first_read) = Completion::of(history, index) else { continue };
        for cell in action.reads() {
            poller.poll().or_else(|_| limits.advance(0))?;
            let sources = usize::from(cell.value == initial);
            let value = read.entry(cell).or_insert(ValueRead { first_read, sources });
            value.first_read = value.first_read.min(first_read);
        }
    }
    for cell in steps.iter().flat_map(|step| step.action.writes()) {
        read.entry(cell).and_modify(|value| value.sources += 1);
    }
    Ok(read)
}

/// Largest number of registers that are cheap to copy.
const FEW_REGISTERS: usize = 64;
