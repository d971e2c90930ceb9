//! Extension: reads under a lease (section 6.4.1).
//!
//! A server that hears from a leader promises not to vote for the minimum election timeout. The leader counts that time
//! from when it sent its message, so its lease ends first, unless the clocks drift more than is allowed for. The model
//! has no clocks. The guard `lease-over` of `expire` states this order of the two timers instead.

use super::{Bug, Guard, Message, READS, Raft, Role, State};
use proofmark_model_parts::mutate;

impl Raft {
    /// Answers a read without any messages, while the leader holds a lease.
    pub(super) fn lease_read(&self, s: &mut State, i: usize) -> Result<(), Guard> {
        self.require(Self::has_committed_in_term(s, i), Guard::ReadInOwnTerm)?;
        self.require(self.has_lease(s, i), Guard::LeaseValid)?;
        self.require(self.applied(s, i) == s.commit_index.get(i), Guard::ReadApplied)?;
        self.require(!s.yielded.contains(i), Guard::NotYielded)?;

        Self::spend(s, READS);
        Ok(())
    }

    /// Returns whether a leader has unexpired promises from a majority, counting itself.
    pub(super) fn has_lease(&self, s: &State, i: usize) -> bool {
        s.role.get(i) == Role::Leader && self.is_quorum(s, i, s.lease.get(i).with(i))
    }

    /// Returns whether a server has promised not to vote. The promise also holds in a later term, since a late response
    /// can tell the server a term that its leader does not know.
    #[inline]
    pub(super) fn has_promised(&self, s: &State, i: usize) -> bool {
        self.leases && s.fresh.contains(i)
    }

    /// Counts the promise in a follower's response, unless it has expired on the way.
    #[inline]
    pub(super) fn renew_lease(&self, s: &mut State, response: Message) {
        let mut is_in_time = response.is_live();
        mutate!(self, LateAnswerExtendsLease if self.leases => is_in_time = true);
        if is_in_time {
            Self::extend_lease(s, response.to(), response.from());
        }
    }

    /// Records that leader `i` has a promise from server `j`.
    #[inline]
    pub(super) fn extend_lease(s: &mut State, i: usize, j: usize) {
        s.lease.set(i, s.lease.get(i).with(j));
    }

    /// Returns whether leader `i` relies on a promise from server `j`, or will once a response in flight arrives.
    pub(super) fn has_lease_from(s: &State, i: usize, j: usize) -> bool {
        let extends_lease = |message: Message| {
            message.is_live() && message.from() == j && message.to() == i && message.term() == s.current_term.get(i)
        };
        s.role.get(i) == Role::Leader && (s.lease.get(i).contains(j) || s.network.iter().any(extends_lease))
    }

    /// Ends the lease that leader `i` has from server `j`. Responses that are still in flight no longer extend it.
    pub(super) fn expire_lease(s: &mut State, i: usize, j: usize) {
        s.lease.set(i, s.lease.get(i).without(j));

        let expire =
            |message: Message| if message.from() == j && message.to() == i { message.live(false) } else { message };
        s.network = s.network.iter().map(expire).collect();
    }
}
