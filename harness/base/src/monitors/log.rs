//! The replicated log: Ongaro, *Consensus: Bridging Theory and Practice* (2014), State Machine Safety in Figure 3.2.

use crate::monitors::Violation;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{Debug, Display};

/// Requires that all nodes decide the same proposed values in the same order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ReplicatedLog<V, N = usize> {
    proposed: BTreeSet<V>,
    /// The longest log that any node has ever had.
    decided: Vec<V>,
    /// For each of its entries, the first node to decide it. Only messages use this.
    deciders: Vec<N>,
    /// The length of each node's log since its latest start.
    lengths: BTreeMap<N, usize>,
}

impl<V: Clone + Debug + Ord, N: Copy + Display + Ord> ReplicatedLog<V, N> {
    /// Returns a monitor that has seen nothing.
    pub fn new() -> Self {
        Self { proposed: BTreeSet::new(), decided: Vec::new(), deciders: Vec::new(), lengths: BTreeMap::new() }
    }

    /// Allows a value to be decided.
    pub fn propose(&mut self, value: V) {
        self.proposed.insert(value);
    }

    /// Observes that a node appends a value to its decided log.
    ///
    /// # Errors
    /// `agreement` if another value was decided at that position, and `validity` if this one was not proposed.
    pub fn decide(&mut self, node: N, value: &V) -> Result<(), Violation> {
        let position = self.length(node);
        if position < self.decided.len() {
            self.require_agreement(node, position, value)?;
        } else if self.proposed.contains(value) {
            self.decided.push(value.clone());
            self.deciders.push(node);
        } else {
            let detail = format!("node {node} has decided {value:?}, which nobody has proposed");
            return Err(Violation { rule: "validity", detail });
        }

        self.lengths.insert(node, position + 1);
        Ok(())
    }

    /// Observes the whole decided log of a node.
    ///
    /// # Errors
    /// Those of [`Self::decide`], and `no lost decision` if the log has become shorter without a crash.
    pub fn observe(&mut self, node: N, log: &[V]) -> Result<(), Violation> {
        let known = self.length(node);
        if log.len() < known {
            let detail = format!("the decided log of node {node} has shrunk from length {known} to {}", log.len());
            return Err(Violation { rule: "no lost decision", detail });
        }

        // One comparison of slices is much faster than the loop, which only finds the position.
        if log[..known] != self.decided[..known] {
            for (position, value) in log[..known].iter().enumerate() {
                self.require_agreement(node, position, value)?;
            }
        }
        for value in &log[known..] {
            self.decide(node, value)?;
        }
        Ok(())
    }

    /// Lets a node forget its log. It must decide the same values again.
    pub fn crash(&mut self, node: N) {
        self.lengths.remove(&node);
    }

    /// Observes that a node continues after the first `length` entries, as when it loads a snapshot.
    ///
    /// # Errors
    /// `validity` if fewer have been decided.
    pub fn restore(&mut self, node: N, length: usize) -> Result<(), Violation> {
        let longest = self.decided.len();
        if length > longest {
            let detail = format!("node {node} restores a log of length {length}, but the longest so far has {longest}");
            return Err(Violation { rule: "validity", detail });
        }
        self.lengths.insert(node, length);
        Ok(())
    }

    /// Returns the longest log that any node has ever had.
    pub fn decided(&self) -> &[V] {
        &self.decided
    }

    /// Returns the length of a node's log.
    pub fn length(&self, node: N) -> usize {
        self.lengths.get(&node).copied().unwrap_or(0)
    }

    fn require_agreement(&self, node: N, position: usize, value: &V) -> Result<(), Violation> {
        let earlier = &self.decided[position];
        if value == earlier {
            return Ok(());
        }
        let first = self.deciders[position];
        let decider = if first == node { "it had".to_owned() } else { format!("node {first}") };
        let detail = format!("node {node} has {value:?} at position {position}, where {decider} decided {earlier:?}");
        Err(Violation { rule: "agreement", detail })
    }
}

impl<V: Clone + Debug + Ord, N: Copy + Display + Ord> Default for ReplicatedLog<V, N> {
    fn default() -> Self {
        Self::new()
    }
}
