//! Extension: waiters watch their predecessors, as in "Simple Locks without Herd Effect" (Hunt et al., section 2.4).
//!
//! Each holder and waiter has an ephemeral node, and the nodes are ordered like the queue.

use super::{Bug, Guard, LockService, State, Watch};
use proofmark_model_parts::mutate;

impl LockService {
    /// The client reads the queue. It holds the lock if its node is the lowest. Otherwise it sets a watch on the node
    /// just before its own. If that node were gone by then, the client would read again, so both are one step.
    ///
    /// `watch_actions` lists this action only once the node has been created, and again after each watch event.
    pub(super) fn look(&self, s: &State, c: usize) -> Result<State, Guard> {
        mutate!(self, GrantsToEnded if s.grant.get(c).is_some() => return self.learn_grant(s, c));
        self.require(s.cell.has_node(c), Guard::OwnNode)?;

        // The mutant that drops the guard has no node, and finds none before its own.
        let is_lowest = s.cell.holds(c) || !s.cell.has_node(c);
        if is_lowest {
            return Ok(Self::become_holder(s, c, s.cell.sequencer.get(c)));
        }

        let predecessor = s.cell.predecessor(self, c).map(|other| other as u8);
        Ok(State { watch: s.watch.with(c, Watch::Set), watched: s.watched.with(c, predecessor), ..*s })
    }

    /// The client waits for the watch event.
    pub(super) fn sleep(s: &State, c: usize) -> State {
        State { watch: s.watch.with(c, Watch::Asleep), ..*s }
    }

    /// The client receives the watch event, and will read the queue again. The event may arrive before it sleeps.
    pub(super) fn notify(&self, s: &State, c: usize) -> State {
        let mut after = State { fired: s.fired.without(c), ..*s };
        mutate!(self, MissesWatch if s.watch.get(c) == Watch::Set => return after);
        after.watch.set(c, Watch::Looking);
        after
    }

    /// Sends a watch event to each client that watches the deleted node of client `owner`. A watch fires only once.
    pub(super) fn fire_watches(&self, s: &State, after: &mut State, owner: usize) {
        for c in 0..self.clients {
            let mut fires = s.watched.get(c) == Some(owner as u8);
            mutate!(self, FiresForAny => fires = s.watched.get(c).is_some());
            if fires {
                after.watched.set(c, None);
                after.fired = after.fired.with(c);
                mutate!(self, GrantsToEnded if after.cell.is_free(self) => after.grant.set(c, Some(after.cell.began)));
            }
        }
    }
}
