//! A simulated run as its clients see it.

use super::{Event, Node};
use crate::links::{BUDGET, why_not_linearizable};
use proofmark_core::Core;
use proofmark_history::{History, Linearizability, OperationId, Sequential, linearize};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// A simulated run, as clients and applications see it.
pub struct Run<C: Core> {
    steps: Vec<ObservedEvent<C>>,
    nodes: Vec<Node<C>>,
    /// Whether a check of the run has reached its limit.
    incomplete: AtomicBool,
}

/// An event of a run, with the replies that the node gave in that step.
pub struct ObservedEvent<C: Core> {
    /// The event.
    pub event: Event<C>,
    /// The replies, in order.
    pub replies: Vec<C::Reply>,
}

impl<C: Core> Run<C> {
    pub(super) fn new(steps: Vec<ObservedEvent<C>>, nodes: Vec<Node<C>>) -> Self {
        Self { steps, nodes, incomplete: AtomicBool::new(false) }
    }

    /// Returns the events, in the order in which they happened.
    pub fn steps(&self) -> &[ObservedEvent<C>] {
        &self.steps
    }

    /// Returns the nodes at the end. By then, faults have ceased for [`FAULT_FREE_PERIOD`](super::FAULT_FREE_PERIOD).
    pub fn nodes(&self) -> &[Node<C>] {
        &self.nodes
    }

    /// Checks that the requests and replies are linearizable. `answers` returns whether a reply belongs to a request.
    /// Only the first reply to a request counts; a request without one may or may not have taken effect. If the search
    /// reaches its limit, this returns `Ok`, and the link's verdict is *incomplete*.
    ///
    /// # Errors
    /// An explanation, if no order of the operations explains the replies, or if a reply belongs to no request.
    ///
    /// # Panics
    /// If a reply belongs to several requests. Give each an ID with [`Scenario::numbered`](super::Scenario::numbered).
    pub fn check_linearizable<S: Sequential<Operation = C::Request, Response = C::Reply>>(
        &self,
        specification: &S,
        answers: impl Fn(&C::Request, &C::Reply) -> bool,
    ) -> Result<(), String> {
        let mut history = History::new();
        let mut invoked: Vec<(&C::Request, OperationId)> = Vec::new();
        for ObservedEvent { event, replies } in &self.steps {
            if let Event::Request(_, request) = event {
                invoked.push((request, history.invoke(request.clone())));
            }
            for reply in replies {
                let mut answered = invoked.iter().filter(|(request, _)| answers(request, reply));
                let (first, id) = answered.next().ok_or_else(|| format!("the reply {reply:?} answers no request"))?;
                // A guess could narrow an operation's interval, and so raise a false alarm.
                if let Some((second, _)) = answered.next() {
                    panic!(
                        "the reply {reply:?} answers both {first:?} and {second:?}: give each request an ID with \
                         `Scenario::numbered`, repeat it in the reply, and compare the two"
                    );
                }
                history.respond(*id, reply.clone());
            }
        }
        match linearize(specification, &history, BUDGET) {
            Linearizability::Linearizable(_) => {}
            Linearizability::NotLinearizable { stuck } => return Err(why_not_linearizable(&stuck, &history)),
            Linearizability::Unknown => self.incomplete.store(true, Relaxed),
        }
        Ok(())
    }

    /// Returns whether a check of the run has reached its limit.
    pub(super) fn is_incomplete(&self) -> bool {
        self.incomplete.load(Relaxed)
    }
}
