//! The faults: a server crashes, restarts, and may lose its disk.

use super::{Bug, Guard, Log, Paxos, Proposer, Record, Replica, State, StateMachine};
use proofmark_model_parts::{Few, mutate};

impl Paxos {
    /// A crash loses the memory: unsynced writes, the proposer's phase and proposals, and learned values that are in no
    /// checkpoint. The proposer still knows which ballots it has used, for which [`State::prepares`] stands.
    pub(super) fn crash(&self, s: &State, server: usize) -> Result<State, Guard> {
        self.require_up(s, server)?;

        let mut next = State { down: s.down.with(server), crashed: s.crashed + 1, ..*s };
        next.memory[server] = s.disk[server];
        next.proposers[server] = Proposer::default();

        let Replica { checkpoint, history, .. } = s.replicas[server];
        next.replicas[server] = Replica { applied: checkpoint, checkpoint, history, learned: Log::default() };
        next.machines[server].contents = s.machines[server].checkpoint;

        // Extensions (reads, forwarding): the requests of clients are only in memory.
        next.read = s.read_elsewhere(server);
        if self.forwarding {
            next.arrived[server] = Few::default();
        }
        Ok(next)
    }

    /// A server restarts with the promise and votes in its stable storage (*Paxos Made Simple*, section 2.5).
    pub(super) fn restart(&self, s: &State, server: usize) -> Result<State, Guard> {
        self.require(s.down.contains(server), Guard::Down)?;

        let mut record = s.disk[server];
        mutate!(self, LogLost => record = Record::default());
        mutate!(self, BalOverwritten => record = record.promising(record.accepted()));

        let mut next = State { down: s.down.without(server), ..*s };
        next.disk[server] = record;
        next.memory[server] = record;
        Ok(next)
    }

    /// Extension (disk loss): a server crashes and loses its disk. It no longer knows its promises, so it restarts only
    /// as a replica. Its applied entries stay in the history.
    pub(super) fn lose_disk(&self, s: &State, server: usize) -> Result<State, Guard> {
        let mut next = self.crash(s, server)?;
        next.disk[server] = Record::default();
        next.memory[server] = Record::default();
        next.replicas[server] = Replica { history: s.replicas[server].history, ..Replica::default() };
        next.machines[server] = StateMachine::default();

        next.lost = s.lost.with(server);
        mutate!(self, RebuildsByWatching => next.begun = self.slots_with_proposals(s));
        Ok(next)
    }

    #[inline]
    pub(super) fn require_disk(&self, s: &State, server: usize) -> Result<(), Guard> {
        self.require(!s.lost.contains(server), Guard::HasItsDisk)
    }

    #[inline]
    pub(super) fn require_up(&self, s: &State, server: usize) -> Result<(), Guard> {
        self.require(!s.down.contains(server), Guard::Up)
    }
}

/// Code that only planted bugs call.
impl Paxos {
    fn slots_with_proposals(&self, s: &State) -> Few {
        let has_proposal = |&(b, slot): &(u8, usize)| self.all_values().any(|v| self.is_proposed(s, b, slot, v));
        self.all_places().filter(has_proposal).map(|(_, slot)| slot).collect()
    }
}
