//! Extension: disks whose writes are durable only after a sync (sections 3.8 and 10.2.1).
//!
//! Without `async_disk`, every write is durable at once, and [`State::disk`] is unused.

use super::{Bug, Log, Message, Raft, Role, State};
use proofmark_model_parts::mutate;

impl Raft {
    /// Sends a response. Figure 2 updates the persistent state on stable storage before it responds, so the message is
    /// held back until the sender has synced.
    pub(super) fn reply(&self, s: &mut State, response: Message) {
        let mut is_held = !self.is_synced(s, response.from());
        mutate!(self, AnswersBeforeSync => is_held = false);
        s.network.insert(response.held(is_held));
    }

    /// Makes a server's writes durable, and sends the responses that have waited for that.
    pub(super) fn sync(&self, s: &mut State, i: usize) {
        s.disk.current_term.set(i, s.current_term.get(i));
        s.disk.voted_for.set(i, s.voted_for.get(i));
        s.disk.log[i] = s.log[i];
        s.disk.snapshot_configuration.set(i, s.snapshot_configuration.get(i));

        let release = |message: Message| if message.from() == i { message.held(false) } else { message };
        s.network = s.network.iter().map(release).collect();

        // A leader's next quorum check must know that its disk works.
        if s.role.get(i) == Role::Leader {
            self.mark_active(s, i, i);
        }
    }

    /// Undoes a server's writes since its last sync, and drops the responses that were waiting for them.
    pub(super) fn lose_unsynced(s: &mut State, i: usize) {
        s.current_term.set(i, s.disk.current_term.get(i));
        s.voted_for.set(i, s.disk.voted_for.get(i));
        s.log[i] = s.disk.log[i];
        s.snapshot_configuration.set(i, s.disk.snapshot_configuration.get(i));

        s.network = s.network.iter().filter(|message| !(message.is_held() && message.from() == i)).collect();
    }

    /// Returns whether all writes of a server are durable.
    #[inline]
    pub(super) fn is_synced(&self, s: &State, i: usize) -> bool {
        !self.async_disk || (self.is_vote_synced(s, i) && s.disk.log[i] == s.log[i])
    }

    /// Returns whether a server's term and vote are durable.
    #[inline]
    pub(super) fn is_vote_synced(&self, s: &State, i: usize) -> bool {
        !self.async_disk
            || (s.disk.current_term.get(i) == s.current_term.get(i) && s.disk.voted_for.get(i) == s.voted_for.get(i))
    }

    /// Returns the last durable index of a server's log.
    #[inline]
    pub(super) fn synced_to(&self, s: &State, i: usize) -> u8 {
        if self.async_disk { s.log[i].common(s.disk.log[i]) } else { s.log[i].last_index() }
    }

    /// Returns the log that a server would find after a crash.
    #[inline]
    pub(super) fn durable_log(&self, s: &State, i: usize) -> Log {
        if self.async_disk { s.disk.log[i] } else { s.log[i] }
    }

    /// Returns the term that a server would find after a crash.
    #[inline]
    pub(super) fn durable_term(&self, s: &State, i: usize) -> u8 {
        if self.async_disk { s.disk.current_term.get(i) } else { s.current_term.get(i) }
    }
}
