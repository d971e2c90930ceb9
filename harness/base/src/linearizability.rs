//! Histories of clients' operations, and the check that they are linearizable.
//!
//! The check is Wing and Gong's search (*Testing and Verifying Concurrent Objects*, JPDC 1993) with Lowe's memoisation
//! of visited configurations (*Testing for linearizability*, Concurrency and Computation: Practice and Experience
//! 29(4), 2017). As in Lowe's just-in-time linearization, a pending operation is tried only if no completed one leads
//! further. Independent [parts](Part) of an object are checked separately (Horn and Kroening, *Faster linearizability
//! checking via P-compositionality*, FORTE 2015). Two further rules prune the search, and are justified in their
//! modules: a read is taken as soon as it is allowed (`search`), and a configuration subsumes those with more pending
//! operations (`visited`).
//!
//! Histories come from the simulator's clients or from real threads ([`Recording`]). One that is not linearizable can
//! be made small ([`minimise`]). `proofmark-history` re-exports this module, and draws histories.

#[doc(hidden)]
pub mod internal;
mod minimal;
mod recording;
mod search;
#[cfg(test)]
mod tests;
mod visited;

pub use minimal::{Violation, minimise};
pub use recording::{Client, Recording};

use foldhash::fast::FixedState;
use search::{Search, SearchOp};
use std::collections::HashMap;
use std::hash::{BuildHasher, Hash};

/// A sequential specification: the object that clients should observe.
///
/// *Strict serializability* is linearizability of an object whose operations are whole transactions. So an operation
/// may be a transaction with all its reads and writes, and its response the values that it read. An aborted transaction
/// leaves the state unchanged.
///
/// The response must determine the next state: a nondeterministic object reveals its choice in the response. All
/// methods must be deterministic.
pub trait Sequential {
    /// State of the object.
    type State: Clone + Eq + Hash;
    /// An operation on the object.
    type Operation;
    /// The response to an operation.
    type Response;

    /// Its state before the first operation.
    fn initial(&self) -> Self::State;

    /// Returns the state after an operation with this response, or `None` if the response is not allowed. For a pending
    /// operation, `response` is `None`, and the result is the state after it took effect.
    fn after(
        &self,
        state: &Self::State,
        operation: &Self::Operation,
        response: Option<&Self::Response>,
    ) -> Option<Self::State>;

    /// Returns whether an operation with this response, or without one, leaves every state unchanged. Declaring reads
    /// speeds up the search, especially if many overlap. Returning false is always correct.
    fn only_reads(&self, _operation: &Self::Operation, _response: Option<&Self::Response>) -> bool {
        false
    }

    /// Returns the part of the object that an operation concerns, such as a key of a map or one of many locks. `None`
    /// means the whole object; a history with such an operation is not split.
    ///
    /// Parts must be independent: an operation on one may affect neither the responses of another nor whether its
    /// operations are allowed. The state is still that of the whole object. Each part is checked as if the others had
    /// no operations.
    fn part(&self, _operation: &Self::Operation) -> Option<Part> {
        None
    }
}

/// An independent part of an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Part(u64);

impl Part {
    /// Returns the part with this key. If two keys have the same hash, they are checked together, which is slower but
    /// still correct.
    pub fn of(key: impl Hash) -> Self {
        Self(FixedState::default().hash_one(key))
    }
}

/// Identifies an operation in its history by the number of earlier invocations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct OperationId(usize);

impl OperationId {
    /// Returns the ID as an index.
    pub fn index(self) -> usize {
        self.0
    }
}

/// An invocation or a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    /// The operation was invoked.
    Invoked(OperationId),
    /// The operation returned.
    Answered(OperationId),
}

/// Invocations and responses in the order of real time.
///
/// An operation without a response is *pending*: it may take effect at any time after its invocation, or never. Record
/// an invocation no later than it happens, and a response no earlier. A wider interval never makes a linearizable
/// history look non-linearizable.
#[derive(Clone, Debug)]
pub struct History<O, R> {
    operations: Vec<Operation<O, R>>,
    /// Number of invocations and responses so far. It serves as the clock.
    events: usize,
}

#[derive(Clone, Debug)]
struct Operation<O, R> {
    /// The client, if known.
    client: Option<usize>,
    input: O,
    invoked: usize,
    answer: Option<Answer<R>>,
}

#[derive(Clone, Debug)]
struct Answer<R> {
    response: R,
    at: usize,
}

impl<O, R> History<O, R> {
    /// A history in which nothing has happened.
    pub fn new() -> Self {
        Self { operations: Vec::new(), events: 0 }
    }

    /// Appends the invocation of an operation.
    pub fn invoke(&mut self, operation: O) -> OperationId {
        self.push_invocation(None, operation)
    }

    /// Appends an invocation by a client. Clients matter only in drawings: a second invocation before the response is
    /// treated like one by another client.
    pub fn invoke_by(&mut self, client: usize, operation: O) -> OperationId {
        self.push_invocation(Some(client), operation)
    }

    fn push_invocation(&mut self, client: Option<usize>, operation: O) -> OperationId {
        self.operations.push(Operation { client, input: operation, invoked: self.events, answer: None });
        self.events += 1;
        OperationId(self.operations.len() - 1)
    }

    /// Appends the response to an operation. Only the first response counts, since the client acted on it. Returns
    /// false, and records nothing, for a second response or an unknown operation.
    pub fn respond(&mut self, id: OperationId, response: R) -> bool {
        let Some(operation) = self.operations.get_mut(id.0) else { return false };
        if operation.answer.is_some() {
            return false;
        }
        operation.answer = Some(Answer { response, at: self.events });
        self.events += 1;
        true
    }

    /// Returns the number of operations.
    pub fn len(&self) -> usize {
        self.operations.len()
    }

    /// Whether no operation was invoked.
    pub fn is_empty(&self) -> bool {
        self.operations.is_empty()
    }

    /// The invocations and the responses, in the order of real time.
    pub fn events(&self) -> Vec<Event> {
        let mut events: Vec<_> = (0..self.events).map(|_| None).collect();
        for (index, entry) in self.operations.iter().enumerate() {
            events[entry.invoked] = Some(Event::Invoked(OperationId(index)));
            if let Some(answer) = &entry.answer {
                events[answer.at] = Some(Event::Answered(OperationId(index)));
            }
        }
        events.into_iter().flatten().collect()
    }

    /// Returns an operation, or `None` if this history has no such ID.
    pub fn operation(&self, id: OperationId) -> Option<&O> {
        Some(&self.operations.get(id.0)?.input)
    }

    /// Returns the response to an operation, or `None` if it is pending.
    pub fn response(&self, id: OperationId) -> Option<&R> {
        self.operations.get(id.0)?.response()
    }

    /// Returns the client of an operation, if it was recorded.
    pub fn client(&self, id: OperationId) -> Option<usize> {
        self.operations.get(id.0)?.client
    }
}

impl<O, R> Default for History<O, R> {
    fn default() -> Self {
        Self::new()
    }
}

impl<O, R> Operation<O, R> {
    fn response(&self) -> Option<&R> {
        Some(&self.answer.as_ref()?.response)
    }
}

/// Whether a history is linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Linearizability {
    /// The operations took effect in this order. Pending operations that are not listed never took effect.
    Linearizable(Vec<OperationId>),
    /// No order of the operations explains the responses.
    NotLinearizable {
        /// The longest valid order, and the operations that cannot follow it.
        stuck: Stuck,
    },
    /// The budget was spent before the search ended. This is never a success.
    Unknown,
}

/// Evidence that a history is not linearizable: a longest valid order that cannot be extended. If the object has parts,
/// it concerns only the part that fails.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stuck {
    /// An order that the object allows and that no other exceeds in answered operations.
    pub prefix: Vec<OperationId>,
    /// The operation with the earliest response among those not in the prefix. Only operations invoked before that
    /// response can come next.
    pub overdue: OperationId,
    /// The operations that could come next in real time, in the order of their invocation: the overdue one, and those
    /// outside the prefix that overlap it.
    pub next: Vec<(OperationId, Obstacle)>,
}

/// The reason why an operation cannot extend a prefix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// The specification does not allow this response after the prefix or, for a pending operation, its effect.
    Refused,
    /// The operation is pending and could take effect here, but no further completed operation could follow it.
    Fruitless,
}

/// Looks for an order of the operations that the object allows: each between its invocation and its response.
///
/// A *configuration* is a set of operations that took effect, with the resulting state. The search visits each once,
/// and returns [`Linearizability::Unknown`] after `budget` of them. Each takes the memory of a state and a few more
/// words. The result is deterministic.
///
/// If few operations overlap, finding an order takes about one configuration for each operation that may change the
/// state. Proving that there is none visits every reachable configuration. A pending operation overlaps all later ones.
/// Parts get equal shares of the budget, and the unused share of one goes to the others.
pub fn linearize<S: Sequential>(
    spec: &S,
    history: &History<S::Operation, S::Response>,
    mut budget: u64,
) -> Linearizability {
    let parts = parts(spec, history).into_iter();
    let search = |part: Vec<usize>| {
        Search::new(spec, history, part.into_iter().map(|operation| SearchOp::of(history, operation)).collect())
    };
    let mut open: Vec<_> = parts.map(search).collect();
    let mut orders = Vec::new();
    while !open.is_empty() {
        let mut undecided = Vec::new();
        let parts = open.len();
        for (before, mut search) in open.into_iter().enumerate() {
            let mut share = budget.div_ceil((parts - before) as u64);
            budget -= share;
            match search.run(&mut share) {
                Some(true) => orders.push(search.order()),
                Some(false) => return Linearizability::NotLinearizable { stuck: search.stuck() },
                None => undecided.push(search),
            }
            budget += share;
        }
        if budget == 0 && !undecided.is_empty() {
            return Linearizability::Unknown;
        }
        open = undecided;
    }
    Linearizability::Linearizable(merge_orders(orders, &|id| history.operations[id.0].invoked))
}

/// The operations by the part that they concern, in the order of the first operation of each.
fn parts<S: Sequential>(spec: &S, history: &History<S::Operation, S::Response>) -> Vec<Vec<usize>> {
    let part_of: Option<Vec<Part>> = history.operations.iter().map(|entry| spec.part(&entry.input)).collect();
    part_of.map_or_else(|| vec![(0..history.len()).collect()], group_by_part)
}

/// Returns the indices of equal parts.
fn group_by_part(part_of: Vec<Part>) -> Vec<Vec<usize>> {
    let mut known: HashMap<Part, usize, FixedState> = HashMap::default();
    let mut parts: Vec<Vec<usize>> = Vec::new();
    for (operation, part) in part_of.into_iter().enumerate() {
        let index = *known.entry(part).or_insert(parts.len());
        if index == parts.len() {
            parts.push(Vec::new());
        }
        parts[index].push(operation);
    }
    parts
}

/// One order of all parts (Herlihy and Wing: linearizability is local).
///
/// Each operation is placed at the latest invocation among itself and its predecessors in its part. That is before its
/// response, since no predecessor was invoked later. Operations of different parts never share such a time.
fn merge_orders(mut orders: Vec<Vec<OperationId>>, invoked: &dyn Fn(OperationId) -> usize) -> Vec<OperationId> {
    if orders.len() == 1 {
        return orders.swap_remove(0);
    }
    let mut placed: Vec<(usize, OperationId)> = Vec::new();
    for order in orders {
        let mut latest = 0;
        for id in order {
            latest = latest.max(invoked(id));
            placed.push((latest, id));
        }
    }
    placed.sort_by_key(|&(at, _)| at);
    placed.into_iter().map(|(_, id)| id).collect()
}
