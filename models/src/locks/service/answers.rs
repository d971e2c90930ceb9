//! Correctness of the service's responses, checked in the step that sends them.
//!
//! A modelled client looks at its own lease before it uses the lock, and so survives most false answers. A client that
//! trusts the answer alone does not (etcd-io/etcd#9921), so the answer itself is checked here.

use super::{Action, Call, LockService, Phase, Session, State};

/// Returns whether every response and notification that a step sends is true after that step.
pub(super) fn are_correct(m: &LockService, before: &State, action: &Action, after: &State) -> bool {
    let to_its_client = match *action {
        Action::OpenSession(c) | Action::Answer(c, _) => is_renewed(m, after, c),
        Action::LearnEnd(c) => before.cell.session.get(c) == Session::Ended,
        Action::LearnRelease(c) => !before.cell.has_node(c),
        // A client that reads the queue concludes that it holds the lock only if it does.
        Action::Look(c) => after.phase.get(c) != Phase::Holding || after.cell.holds(c),
        // A repeated grant may equal the one in flight, so the comparison below would miss it.
        Action::Receive(c) | Action::AcquireAgain(c, _) => is_granted(after, c),
        _ => true,
    };
    let grants = before.grant == after.grant
        || (0..m.clients).all(|c| before.grant.get(c) == after.grant.get(c) || is_granted(after, c));
    let notifications = before.fired == after.fired
        || after.fired.iter().all(|c| before.fired.contains(c) || is_gone(after, before.watched.get(c)));
    to_its_client && grants && notifications
}

/// Returns whether the grant in flight, if any, has the sequencer with which the client holds the lock.
fn is_granted(s: &State, c: usize) -> bool {
    s.grant.get(c).is_none() || s.grant.get(c) == s.cell.sequencer.get(c)
}

/// Returns whether the newest master keeps the session for as long as the client will rely on it.
fn is_renewed(m: &LockService, s: &State, c: usize) -> bool {
    let Call::Answered(age) = s.call.get(c) else { return true };
    s.cell.session.get(c) == Session::Live && s.granted.get(c) >= Some(m.lease_at_client() - age)
}

/// Whether the node that a client watched is gone.
fn is_gone(s: &State, watched: Option<u8>) -> bool {
    watched.is_some_and(|other| !s.cell.has_node(other.into()))
}
