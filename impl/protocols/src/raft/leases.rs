//! Reads under a lease (thesis, section 6.4.1): the leader answers them without asking anybody.
//!
//! A server that answers an `AppendEntries` promises not to vote within the shortest election timeout. The leader
//! counts the time from when it sent the message. While a quorum has promised, no other server can be elected.
//! [`Config::lease`](super::Config::lease) states what this assumes of clocks.

use super::{Bug, Raft, Stamp};
use proofmark_core::{Part, Time};

impl<C: Part> Raft<C> {
    /// Whether the leader can answer reads at once. Like every leader, it first commits an entry of its own term.
    pub(super) fn has_lease(&self, now: Time) -> bool {
        let Some(lease) = self.config.lease else { return false };
        let promised = |server| self.progress(server).and_then(|peer| peer.promised);
        let is_valid = |server| server == self.config.id || promised(server).is_some_and(|sent| now < sent + lease);
        !self.yielded && self.has_committed_in_term() && self.is_quorum(is_valid)
    }

    /// Returns the stamp of an answer. A server without leases would not keep a promise, so it makes none.
    pub(super) fn stamp_of_answer(&self, stamp: Stamp) -> Stamp {
        Stamp { sent: self.config.lease.and(stamp.sent), ..stamp }
    }

    /// Whether a lease may depend on this server. That does not end with its term: a late answer can tell it a later
    /// term of which the leader does not know.
    pub(super) fn has_promised(&self) -> bool {
        let mut has_promised = self.config.lease.is_some() && self.hears_leader;
        mutate!(self.config, PromiseEndsWithTerm => has_promised = false);
        has_promised
    }

    /// Whether a server that starts may have made a promise before. Its term was durable by then.
    pub(super) fn may_have_promised(&self) -> bool {
        let mut may_have_promised = self.config.lease.is_some() && self.term > 0;
        mutate!(self.config, RestartForgetsLease => may_have_promised = false);
        may_have_promised
    }
}
