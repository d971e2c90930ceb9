//! The nodes and terms of a trace, and the numbers that the model has for them.

use proofmark_conform::external_trace::Event;
use proofmark_model_raft_rules::{Action, Configuration, Server, variables, words};
use proofmark_vocabulary::{BitSet, Value};
use std::collections::BTreeSet;

/// Nodes by their number. Terms are numbers already, or pairs of a number and the node that can lead it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Names {
    nodes: Vec<Value>,
    /// All pairs, in order. Term 1 is the first.
    pairs: Vec<Value>,
}

/// Fields that have a term.
const TERMS: [&str; 5] = ["current_term", "last_log_term", "term", "prev_log_term", "last_included_term"];

impl Names {
    /// Returns the names in a trace: its nodes, and its terms that are pairs.
    pub(crate) fn of(nodes: impl IntoIterator<Item = Value>, pairs: BTreeSet<Value>) -> Self {
        Self { nodes: nodes.into_iter().collect(), pairs: pairs.into_iter().collect() }
    }

    /// Returns the number of nodes.
    pub(crate) fn len(&self) -> usize {
        self.nodes.len()
    }

    pub(crate) fn number(&self, node: &Value) -> Option<usize> {
        self.nodes.binary_search(node).ok()
    }

    pub(crate) fn node(&self, i: usize) -> String {
        self.nodes[i].to_string()
    }

    /// Returns the number of a term, or nothing if the value is no term.
    pub(crate) fn term_number(&self, term: &Value) -> Option<u64> {
        match term {
            Value::Integer(0) => Some(0),
            Value::Integer(term) if self.pairs.is_empty() => u64::try_from(*term).ok(),
            _ => self.pairs.binary_search(term).ok().map(|at| at as u64 + 1),
        }
    }

    /// Returns a term as the trace has it.
    pub(crate) fn term(&self, number: u64) -> Value {
        let pair = number.checked_sub(1).and_then(|at| self.pairs.get(at as usize));
        pair.cloned().unwrap_or_else(|| (number as usize).into())
    }

    /// Returns the name of the candidate that a server voted for.
    pub(crate) fn vote(&self, vote: Option<usize>) -> String {
        vote.map_or_else(|| "none".to_owned(), |i| self.node(i))
    }

    /// Returns the names of voters.
    pub(crate) fn voters(&self, Configuration { voters, outgoing }: Configuration) -> String {
        let set = |voters: BitSet| voters.iter().map(|i| self.node(i)).collect::<Vec<_>>().join(" ");
        if outgoing.is_empty() { set(voters) } else { format!("{} with {}", set(voters), set(outgoing)) }
    }

    /// Returns what the diagrams call a node.
    pub(crate) fn server(&self, i: usize) -> String {
        format!("server {}", self.node(i))
    }

    /// Returns an action as a sentence.
    pub(crate) fn words(&self, action: Action) -> String {
        words(action, |i| self.server(i), |term| self.term(term))
    }

    /// Returns the variables of a server.
    pub(crate) fn variables(&self, server: &Server) -> Value {
        variables(server, |term| self.term(term))
    }
}

/// Returns the terms in an event that are pairs.
pub(crate) fn term_pairs(event: &Event) -> impl Iterator<Item = &Value> {
    let messages = event.sent.iter().chain(&event.received);
    let fields = messages.filter_map(|message| match message {
        Value::Record(fields) => Some(fields),
        _ => None,
    });
    let lists = fields.chain([&event.state]).flatten().filter(|(_, value)| matches!(value, Value::List(_)));
    let terms = lists.filter(|(name, _)| TERMS.contains(&name.as_str())).map(|(_, value)| value);
    let log = match event.state.get("log") {
        Some(Value::List(runs)) => runs.as_slice(),
        _ => &[],
    };
    terms.chain(log.iter().filter_map(first)).filter(|term| matches!(term, Value::List(_)))
}

/// Returns the first value of a list.
fn first(run: &Value) -> Option<&Value> {
    match run {
        Value::List(run) => run.first(),
        _ => None,
    }
}
