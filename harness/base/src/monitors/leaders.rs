//! Election Safety: Ongaro, *Consensus: Bridging Theory and Practice* (2014), Figure 3.2.

use crate::monitors::Violation;
use std::collections::BTreeMap;
use std::fmt::Display;

/// Requires at most one leader for each term.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Leaders<N = usize> {
    by_term: BTreeMap<u64, N>,
}

impl<N: Copy + Display + Ord> Leaders<N> {
    /// Returns a monitor that has seen nothing.
    pub fn new() -> Self {
        Self { by_term: BTreeMap::new() }
    }

    /// Observes that a node leads in a term.
    ///
    /// # Errors
    /// `one leader per term` if another node has ever led in it.
    pub fn lead(&mut self, node: N, term: u64) -> Result<(), Violation> {
        let first = *self.by_term.entry(term).or_insert(node);
        if first == node {
            return Ok(());
        }
        let detail = format!("nodes {first} and {node} have both led term {term}");
        Err(Violation { rule: "one leader per term", detail })
    }
}

impl<N: Copy + Display + Ord> Default for Leaders<N> {
    fn default() -> Self {
        Self::new()
    }
}
