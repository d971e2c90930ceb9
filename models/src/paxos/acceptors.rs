//! Actions of the acceptors. Sections are those of *Paxos Made Simple*.

use super::{Bug, Disk, Guard, Paxos, Record, State, Vote};
use proofmark_model_parts::mutate;

impl Paxos {
    /// Phase 1b: an acceptor receives a prepare request whose ballot is higher than any that it has promised. It
    /// promises to accept no lower ballot (section 2.2). One promise covers all slots (section 3).
    pub(super) fn promise(&self, s: &State, a: usize, b: u8) -> Result<State, Guard> {
        self.require_up(s, a)?;
        self.require_disk(s, a)?;
        self.require(s.prepares.contains(b.into()), Guard::PrepareSent)?;

        let mut is_higher = Some(b) > s.memory[a].promised();
        mutate!(self, PromisesOnce => is_higher = s.memory[a].promised().is_none());
        self.require(is_higher, Guard::AbovePromise)?;

        Ok(self.write(s, a, s.memory[a].promising(Some(b))))
    }

    /// Phase 2b: an acceptor receives an accept request, and accepts the proposal unless it has promised a higher
    /// ballot (section 2.2). It need not have promised this one, but its vote also counts as that promise.
    pub(super) fn accept(&self, s: &State, a: usize, b: u8, slot: usize, v: u8) -> Result<State, Guard> {
        self.require_up(s, a)?;
        self.require_disk(s, a)?;
        self.require(self.is_proposed(s, b, slot, v), Guard::AcceptSent)?;

        let record = s.memory[a];
        let mut may_accept = Some(b) >= record.promised();
        mutate!(self, AcceptNeedsEqualBallot => may_accept = Some(b) == record.promised());
        mutate!(self, AcceptNeedsHigherBallot => may_accept = Some(b) > record.promised());
        self.require(may_accept, Guard::NotBelowPromise)?;

        // Extension (trimming): a late request must not fill a slot that was trimmed.
        self.require(slot >= record.floor.into(), Guard::NotTrimmed)?;

        Ok(self.write(s, a, record.promising(Some(b)).voting(slot, Vote::new(b, v))))
    }

    /// An acceptor records its response in stable storage before it sends it (section 2.5).
    pub(super) fn write(&self, s: &State, a: usize, record: Record) -> State {
        let mut next = *s;
        next.memory[a] = record;

        // Extension (asynchronous disks): both the write and the response wait for `sync`.
        if self.disk == Disk::Asynchronous {
            mutate!(self, AcknowledgesBeforeSync => self.respond(&mut next, a, s.memory[a]));
            return next;
        }

        next.disk[a] = record;
        self.respond(&mut next, a, s.memory[a]);
        next
    }

    /// Extension (asynchronous disks): the acceptor's writes become durable, and it sends their responses.
    pub(super) fn sync(&self, s: &State, a: usize) -> Result<State, Guard> {
        self.require_up(s, a)?;

        let mut next = *s;
        next.disk[a] = s.memory[a];
        self.respond(&mut next, a, s.disk[a]);
        Ok(next)
    }

    /// Sends the responses for all that an acceptor has written since its record was `old`.
    fn respond(&self, s: &mut State, a: usize, old: Record) {
        let new = s.memory[a];

        // Phase 1b: a promise reports the last vote for each slot. If the acceptor has already voted in the ballot, its
        // proposer has a quorum and needs no further promise.
        if let Some(b) = new.promised()
            && new.promised() != old.promised()
            && new.accepted() < Some(b)
        {
            let mut promise = new;
            mutate!(self, ReportsNothing => promise.votes = Record::default().votes);
            s.promises[usize::from(b)][a] = promise;
        }

        // Phase 2b: the learners are told of each new vote (section 2.3).
        for (slot, vote) in new.votes.iter().enumerate().filter(|(slot, vote)| **vote != old.votes[*slot]) {
            if let Some((b, v)) = vote.get() {
                self.send_accepted(s, a, b, slot, v);
            }
        }
    }
}
