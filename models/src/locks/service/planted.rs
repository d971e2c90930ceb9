//! Code that only planted bugs call.

use super::{LockService, State};

impl LockService {
    /// Sends a grant that the cell has not made, with the next generation as its sequencer.
    pub(super) fn fake_grant(&self, s: &State, c: usize) -> State {
        self.send_grant(s, c, Some(s.cell.began))
    }

    /// Lets the stalled master ask the newest one to end the client's session.
    pub(super) fn forward_expiry(s: &State, c: usize) -> State {
        State { revokes: s.revokes.with(c), ..*s }
    }

    pub(super) fn lose_last_command(&self, s: &mut State) {
        s.log = s.log.iter().take(s.log.len().saturating_sub(1)).collect();
        s.cell = self.replay(s.log);
    }
}
