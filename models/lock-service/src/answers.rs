//! Correctness of the service's responses, checked in the step that sends them.
//!
//! A modelled client looks at its own lease before it uses the lock, and so survives most false answers. A client that
//! takes the answer for the lock does not (etcd-io/etcd#9921), so the answer itself is checked here.

use super::{Action, Call, LockService, Phase, Session, State};

/// Whether everything that a step tells clients is true after it.
pub(super) fn are_true(m: &LockService, before: &State, action: &Action, after: &State) -> bool {
    let to_its_client = match *action {
        Action::OpenSession(c) | Action::Answer(c, _) => is_renewed(m, after, c),
        Action::LearnEnd(c) => before.cell.session.get(c) == Session::Ended,
        Action::LearnRelease(c) => !before.cell.has_node(c),
        // The queue says so to a client that looks at it.
        Action::Look(c) => after.phase.get(c) != Phase::Holding || after.cell.holds(c),
        // A repeated answer may look like the one that is still on its way.
        Action::Receive(c) | Action::AcquireAgain(c, _) => is_granted(after, c),
        _ => true,
    };
    let grants = before.grant == after.grant
        || (0..m.clients).all(|c| before.grant.get(c) == after.grant.get(c) || is_granted(after, c));
    let notifications = before.fired == after.fired
        || after.fired.iter().all(|c| before.fired.contains(c) || is_gone(after, before.watched.get(c)));
    to_its_client && grants && notifications
}

/// Whether a client that is told its sequencer holds the lock with it.
fn is_granted(s: &State, c: usize) -> bool {
    s.grant.get(c).is_none() || s.grant.get(c) == s.cell.sequencer.get(c)
}

/// Whether the newest master keeps the session for as long as its client will believe.
fn is_renewed(m: &LockService, s: &State, c: usize) -> bool {
    let Call::Answered(age) = s.call.get(c) else { return true };
    s.cell.session.get(c) == Session::Live && s.granted.get(c) >= Some(m.duration() - age)
}

/// Whether the node that a client watched is gone.
fn is_gone(s: &State, watched: Option<u8>) -> bool {
    watched.is_some_and(|other| !s.cell.has_node(other.into()))
}
