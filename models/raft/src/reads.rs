//! Extension: reads that bypass the log, known as `ReadIndex`. The numbers are those of the steps in section 6.4.
//!
//! A server handles one read at a time, and a new read replaces the previous one.

use super::{Bug, Guard, Kind, Message, READS, Raft, Role, Servers, State};
use proofmark_model_parts::mutate;

/// Reads at the leader.
impl Raft {
    /// Accepts a client's read.
    pub(super) fn read_index(&self, s: &mut State, i: usize) -> Result<(), Guard> {
        // 1. Wait until an entry of the current term is committed.
        self.require(Self::has_committed_in_term(s, i), Guard::ReadInOwnTerm)?;
        self.begin_read(s, i);

        // 2. Save the commit index as `readIndex`.
        s.read_index.set(i, s.commit_index.get(i));

        // 3. Start a new round of heartbeats: from now on, `replicate` sends the number of this read.
        s.read_acks.set(i, Servers::one(i));
        s.read_for.set(i, None);
        Ok(())
    }

    /// Numbers a new read, so that responses to earlier heartbeats do not confirm it.
    fn begin_read(&self, s: &mut State, i: usize) {
        Self::spend(s, READS);
        s.reading.set(i, s.spent.get(READS));
        mutate!(self, ReadContextReused => s.reading.set(i, 1));

        s.read_floor.set(i, s.committed.last_index());
    }

    /// Counts a response to a request that the leader sent after its current read began.
    #[inline]
    pub(super) fn acknowledge_read(s: &mut State, response: Message) {
        let i = response.to();
        if s.reading.get(i) > 0 && response.read_number() == s.reading.get(i) {
            s.read_acks.set(i, s.read_acks.get(i).with(response.from()));
        }
    }

    /// Answers the read of a leader or follower.
    pub(super) fn serve_read(&self, s: &mut State, i: usize) -> Result<(), Guard> {
        // 3. Wait until a majority has acknowledged the heartbeats. For a follower, its leader has done that.
        let is_confirmed = s.role.get(i) == Role::Follower || self.is_quorum(s, i, s.read_acks.get(i));
        self.require(is_confirmed, Guard::ReadConfirmed)?;

        // 4. Wait until the state machine has advanced as far as `readIndex`.
        self.require(self.applied(s, i) >= s.read_index.get(i), Guard::ReadApplied)?;

        // 5. Reply to the client.
        Self::forget_read(s, i);
        Ok(())
    }

    /// Clears the state of a server's read.
    pub(super) fn forget_read(s: &mut State, i: usize) {
        s.reading.set(i, 0);
        s.read_for.set(i, None);
        s.read_index.set(i, 0);
        s.read_floor.set(i, 0);
        s.read_acks.set(i, Servers::NONE);
    }
}

/// Reads at followers: the leader takes steps 1 to 3, and the follower steps 4 and 5.
impl Raft {
    /// Accepts a client's read at follower `j`, and asks leader `i` for a read index.
    pub(super) fn forward_read_index(&self, s: &mut State, j: usize, i: usize) {
        self.begin_read(s, j);

        let request = Message::new(Kind::ReadIndex, j, i, s.current_term.get(j));
        s.network.insert(request.with_read_number(s.reading.get(j)));
    }

    /// Begins to confirm a follower's read, as `read_index` does for the leader's own.
    pub(super) fn handle_read_index(&self, s: &mut State, request: Message) {
        let i = request.to();
        let is_leader = s.role.get(i) == Role::Leader && s.current_term.get(i) == request.term();
        if !is_leader || self.require(Self::has_committed_in_term(s, i), Guard::ReadInOwnTerm).is_err() {
            return;
        }

        s.read_index.set(i, s.commit_index.get(i));
        mutate!(self, AnswersApplied => s.read_index.set(i, self.applied(s, i)));

        s.reading.set(i, request.read_number());
        s.read_floor.set(i, 0);
        s.read_acks.set(i, Servers::one(i));
        s.read_for.set(i, Some(request.from() as u8));
    }

    /// Sends the follower the read index, once a majority has acknowledged the heartbeats.
    pub(super) fn answer_read_index(&self, s: &mut State, i: usize) -> Result<(), Guard> {
        self.require(self.is_quorum(s, i, s.read_acks.get(i)), Guard::ReadConfirmed)?;

        if let Some(j) = s.read_for.get(i) {
            let response = Message::new(Kind::ReadIndexResponse, i, j.into(), s.current_term.get(i));
            s.network.insert(response.with_read_index(s.read_index.get(i)).with_read_number(s.reading.get(i)));
        }
        Self::forget_read(s, i);
        Ok(())
    }

    /// Saves the read index, if the response belongs to the follower's current read and term.
    pub(super) fn handle_read_index_response(s: &mut State, response: Message) {
        let j = response.to();
        let is_awaited = s.reading.get(j) > 0 && response.read_number() == s.reading.get(j);
        if s.role.get(j) == Role::Follower && is_awaited && response.term() == s.current_term.get(j) {
            s.read_index.set(j, response.read_index());
        }
    }
}
