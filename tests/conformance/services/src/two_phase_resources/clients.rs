//! Checks the client history of a simulated run, from the replies and the final state of the resources. This uses no
//! model.

use crate::two_phase_resources::COORDINATOR;
use crate::two_phase_resources::nodes::{Node, Request};
use proofmark_conform::steps::{Event, Run};
use proofmark_core::NodeId;
use proofmark_protocols::two_phase::Decision;
use std::collections::{BTreeMap, BTreeSet};

pub(crate) const ATOMIC: &str = "all resources commit or none, as the reply says";
pub(crate) const ONE_REPLY: &str = "a request gets one reply, unless the coordinator crashes";
pub(crate) const NONE_IN_DOUBT: &str = "nothing stays in doubt after faults cease";

type Verdict = Result<(), (&'static str, String)>;
/// The outcome of each ticket at each resource, which is `None` while it is prepared.
type Outcomes = BTreeMap<(NodeId, u64), Option<Decision>>;

/// Checks that each request has its reply, and that its resources have all committed or all aborted accordingly. A
/// branch whose outcome the coordinator has lost may stay prepared, since it can still get the right one.
pub(crate) fn judge(run: &Run<Node>) -> Verdict {
    let replies = replies(run)?;
    let outcomes = outcomes(run)?;

    for step in run.steps() {
        let Event::Request(_, Request::Commit(request)) = &step.event else { continue };
        let ticket = request.ticket;
        let count_of = |outcome| {
            request.resources.iter().filter(|&&resource| outcomes.get(&(resource, ticket)) == Some(&outcome)).count()
        };
        let count = count_of(Some(Decision::Commit));
        let can_all_commit = count + count_of(None) == request.resources.len();

        let reply = replies.get(&ticket);
        let is_atomic = match reply {
            Some(Decision::Commit) => can_all_commit,
            Some(Decision::Abort) => count == 0,
            None => count == 0 || can_all_commit,
        };
        if !is_atomic {
            let reason = format!("{count} of the resources of {request:?} have committed; the reply is {reply:?}");
            return Err((ATOMIC, reason));
        }
    }
    Ok(())
}

/// Returns the reply to each ticket that has one.
fn replies(run: &Run<Node>) -> Result<BTreeMap<u64, Decision>, (&'static str, String)> {
    let mut waiting = BTreeSet::new();
    let mut replies = BTreeMap::new();
    for step in run.steps() {
        match &step.event {
            Event::Request(_, Request::Commit(request)) => drop(waiting.insert(request.ticket)),
            Event::Crash(COORDINATOR) => waiting.clear(),
            _ => {}
        }
        for reply in &step.replies {
            if !waiting.remove(&reply.ticket) {
                return Err((ONE_REPLY, format!("{reply:?} answers no pending request")));
            }
            replies.insert(reply.ticket, reply.decision);
        }
    }

    match waiting.first() {
        Some(ticket) => Err((ONE_REPLY, format!("the request with ticket {ticket} has no reply"))),
        None => Ok(replies),
    }
}

/// Returns the outcomes, provided that every transaction has finished whose outcome the coordinator knows.
fn outcomes(run: &Run<Node>) -> Result<Outcomes, (&'static str, String)> {
    // Only these requests may cost the coordinator an outcome.
    let has_losses =
        run.steps().iter().any(|step| matches!(step.event, Event::Request(_, Request::Forget | Request::Doubt)));
    let mut coordinator = None;
    let mut outcomes = BTreeMap::new();
    for (node, held) in (0..).map(NodeId).zip(run.nodes()) {
        match held.core() {
            Some(Node::Coordinator(driver)) => {
                if let Some(open) = driver.core.in_doubt().next() {
                    return Err((NONE_IN_DOUBT, format!("the coordinator still has {open:?} in doubt")));
                }
                coordinator = Some(&driver.core);
            }
            Some(Node::Resource(resource)) => {
                for (transaction, branch) in &resource.branches {
                    let is_lost = has_losses && coordinator.is_some_and(|core| core.is_unknown(*transaction));
                    if branch.outcome.is_none() && !is_lost {
                        return Err((NONE_IN_DOUBT, format!("{transaction} is still prepared at node {node}")));
                    }
                    outcomes.insert((node, branch.ticket), branch.outcome);
                }
            }
            None => return Err((NONE_IN_DOUBT, format!("node {node} is down"))),
        }
    }
    Ok(outcomes)
}
