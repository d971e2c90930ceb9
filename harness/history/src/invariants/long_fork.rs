//! Finds two reads that see two writes in opposite orders.
//!
//! Each key changes once, from `nil` to its value. So the reads of a group of keys fit one order of its writes exactly
//! if the sets of keys that they find written form a chain.

use super::{Checker, Indexed};
use crate::Value;
use crate::result::Halt;
use crate::step::Step;
use foldhash::fast::FixedState;
use std::collections::{HashMap, HashSet};

/// The index of a read, and the keys that it found written.
struct Snapshot {
    read: usize,
    written: Vec<Value>,
}

/// A key that was read.
struct KnownKey {
    group: usize,
    /// `nil` until a read finds the key written.
    value: Value,
}

impl Checker<'_> {
    pub(super) fn check_long_fork(&mut self, reads: &[Indexed<'_>], writes: &[Indexed<'_>]) -> Result<(), Halt> {
        let mut written: HashSet<Value, FixedState> = HashSet::default();
        for &Indexed { index, operation: write } in writes {
            let steps = steps(write.input(), "w").ok_or_else(|| self.refuse(index, "a write is [[w KEY VALUE]]"))?;
            for (key, _) in steps {
                self.poller.poll()?;
                if !written.insert(key) {
                    return Err(self.refuse(index, "its key was written before; write each key once"));
                }
            }
        }
        for mut snapshots in self.snapshots(reads)? {
            snapshots.sort_by_key(|snapshot| snapshot.written.len());
            for (fewer, more) in snapshots.iter().zip(snapshots.iter().skip(1)) {
                let only = |keys: &[Value], others: &[Value]| {
                    keys.iter().find(|key| others.binary_search(key).is_err()).map(Value::brief)
                };
                if let Some(x) = only(&fewer.written, &more.written)
                    && let Some(y) = only(&more.written, &fewer.written)
                {
                    self.report("long-fork", [fewer.read, more.read], |[a, b]| {
                        format!("The read at {a} sees the write of key {x} but not of key {y}, and {b} the reverse.")
                    });
                }
            }
        }
        Ok(())
    }

    /// Returns the snapshots of each group of keys.
    fn snapshots(&self, reads: &[Indexed<'_>]) -> Result<Vec<Vec<Snapshot>>, Halt> {
        let mut known: HashMap<Value, KnownKey, FixedState> = HashMap::default();
        let mut groups = Vec::new();
        let mut sizes = Vec::new();
        for &Indexed { index, operation: read } in reads {
            let refuse = |problem| self.refuse(index, problem);
            let steps = steps(read.output(), "r").ok_or_else(|| refuse("a read is a list of [r KEY VALUE]"))?;
            let (first_key, _) = &steps[0];
            let group = known.get(first_key).map_or(groups.len(), |key| key.group);
            let is_new = group == groups.len();
            if is_new {
                groups.push(Vec::new());
                sizes.push(steps.len());
            }
            for (key, value) in &steps {
                self.poller.poll()?;
                let is_member = known.get(key).map_or(is_new, |key| key.group == group && !is_new);
                if !is_member || steps.len() != sizes[group] {
                    return Err(refuse("two reads must have the same keys, or none in common"));
                }
                let seen = &mut known.entry(key.clone()).or_insert(KnownKey { group, value: Value::NIL }).value;
                if seen.is_nil() {
                    *seen = value.clone();
                } else if !value.is_nil() && value != seen {
                    return Err(refuse("a key had another value before; write each key once"));
                }
            }
            let written = steps.into_iter().filter(|(_, value)| !value.is_nil()).map(|(key, _)| key);
            groups[group].push(Snapshot { read: index, written: written.collect() });
        }
        Ok(groups)
    }
}

/// Returns the keys and values of one or more steps with this function and distinct keys, sorted by key.
fn steps(value: &Value, function: &str) -> Option<Vec<(Value, Value)>> {
    let step = |step: &Value| {
        let step = Step::parse(step)?;
        step.function.eq_ignore_ascii_case(function).then(|| (step.key.clone(), step.value.clone()))
    };
    let steps: Vec<_> = value.as_mixed_list()?.iter().map(step).collect::<Option<_>>()?;
    let length = steps.len();
    Value::map(steps).entries().filter(|entries| entries.len() == length).map(<[_]>::to_vec)
}
