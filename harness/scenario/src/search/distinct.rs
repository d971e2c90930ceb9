//! Tells failures apart, so that a campaign can report each once.

use crate::kind::Group;
use crate::run::Rule;
use crate::{FaultKind, Plan};
use std::collections::BTreeSet;

/// The properties by which failures differ.
#[derive(Clone, Debug)]
pub struct Signature {
    rule: String,
    origin: String,
    /// The classes of fault that the failure needs. Empty if the rule and the origin identify it.
    classes: BTreeSet<FaultKind>,
}

/// An example of each distinct failure, in the order of their discovery.
pub struct Distinct<T> {
    /// Invariant: no signature explains another.
    failures: Vec<(Signature, T)>,
}

impl Signature {
    /// Returns the signature of a plan's failure. `origin` is a detail such as the line of a panic, or nothing.
    ///
    /// Many bugs cause the same anomaly or stall. For those rules, this deletes each class of fault in turn, and asks
    /// `fails` whether the rest of the plan still fails in the same way.
    pub fn of(rule: &Rule, origin: &str, plan: &Plan, mut fails: impl FnMut(&Plan) -> bool) -> Self {
        let mut classes = BTreeSet::new();
        if matches!(rule, Rule::Anomaly(_) | Rule::Recovery { .. } | Rule::Progress) {
            let present: BTreeSet<_> = plan.faults.iter().map(|fault| class_of(fault.kind)).collect();
            let mut smallest = plan.clone();
            for class in present.into_iter().rev() {
                let mut candidate = smallest.clone();
                candidate.faults.retain(|fault| class_of(fault.kind) != class);
                if fails(&candidate) {
                    smallest = candidate;
                } else {
                    classes.insert(class);
                }
            }
        }
        Self { rule: rule.name().to_owned(), origin: origin.to_owned(), classes }
    }

    /// Returns whether the other failure may be this one. Its further faults may only shift the timing.
    pub fn explains(&self, other: &Self) -> bool {
        self.rule == other.rule && self.origin == other.origin && self.classes.is_subset(&other.classes)
    }
}

impl<T> Distinct<T> {
    /// Returns whether a known failure explains this one.
    pub fn contains(&self, signature: &Signature) -> bool {
        self.failures.iter().any(|(known, _)| known.explains(signature))
    }

    /// Adds a failure, unless a known one explains it. It replaces those that it explains.
    pub fn add(&mut self, signature: Signature, example: T) {
        if self.contains(&signature) {
            return;
        }
        self.failures.retain(|(known, _)| !signature.explains(known));
        self.failures.push((signature, example));
    }

    /// Returns the examples.
    pub fn into_examples(self) -> impl Iterator<Item = T> {
        self.failures.into_iter().map(|(_, example)| example)
    }
}

impl<T> Default for Distinct<T> {
    fn default() -> Self {
        Self { failures: Vec::new() }
    }
}

/// Returns the kind that stands for all kinds with a similar effect.
fn class_of(kind: FaultKind) -> FaultKind {
    match kind.traits().group {
        Group::Restart => FaultKind::Crash,
        Group::Partition => FaultKind::Partition,
        _ => kind,
    }
}
