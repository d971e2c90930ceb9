//! Sessions and their leases (Burrows, section 2.8), and the passing of time. `c` is a client.

use super::{Bug, Call, Command, Guard, LockService, Master, Phase, Session, State};
use proofmark_model_parts::{Map, mutate};

/// Actions of a client.
impl LockService {
    /// The client sends a `KeepAlive`. Its first one asks for a session.
    ///
    /// `session_actions` lists this action only if the client has no `KeepAlive` in flight, and less than a full lease.
    pub(super) fn keep_alive(&self, s: &State, c: usize) -> Result<State, Guard> {
        self.require(s.phase.get(c).is_alive(), Guard::Alive)?;

        Ok(State { call: s.call.with(c, Call::Sent(0)), ..*s })
    }

    /// The client receives the answer, and extends its local lease. That is a conservative approximation of the
    /// master's lease: the answer may have been in flight for long, so the client counts from its request.
    ///
    /// A session in jeopardy is safe again after this step, since its local lease is valid.
    pub(super) fn renew(&self, s: &State, c: usize) -> State {
        let mut left = match s.call.get(c) {
            Call::Answered(age) => self.lease_at_client() - age,
            _ => 0,
        };
        mutate!(self, CountsFromAnswer => left = self.lease_at_client());

        let mut after = *s;
        after.lease.set(c, left.max(s.lease.get(c)));
        after.call.set(c, Call::None);
        if s.phase.get(c) == Phase::Fresh {
            after.phase.set(c, Phase::Idle);
        }

        after.record_renewal(c);
        after
    }

    /// Returns whether the client's local lease is valid. Otherwise its session is in jeopardy: the client cannot know
    /// whether the master has ended it, so it begins no new attempt and does not use the lock.
    pub(super) fn is_lease_valid(&self, s: &State, c: usize) -> bool {
        mutate!(self, WaitsToBeTold => return true);
        s.lease.get(c) > 0
    }

    /// The grace period of a session in jeopardy ends, and the client assumes that the session has expired.
    ///
    /// `session_actions` lists this action only in jeopardy: the client has a session, and `is_lease_valid` is false.
    /// The grace period has no length, so it may end at any time after that.
    pub(super) fn give_up(s: &State, c: usize) -> State {
        Self::lose_session(s, c, Phase::Over)
    }

    /// The client learns from the master that its session has ended.
    ///
    /// `session_actions` lists this action only if time is modelled (`lease > 0`).
    pub(super) fn learn_end(&self, s: &State, c: usize) -> Result<State, Guard> {
        self.require(s.cell.session.get(c) == Session::Ended, Guard::SessionEnded)?;

        Ok(Self::lose_session(s, c, Phase::Over))
    }

    /// The client crashes. If time is not modelled, its lease at the master expires at once.
    ///
    /// `actions` lists this action only for a client that has a session, and for at most `crashes` clients.
    pub(super) fn crash(&self, s: &State, c: usize) -> State {
        let mut after = Self::lose_session(s, c, Phase::Crashed);
        if self.lease == 0 {
            after.granted.set(c, Some(0));
        }
        after
    }

    /// Clears the client's session, lock and incoming messages. The requests that it has sent stay in flight.
    fn lose_session(s: &State, c: usize, phase: Phase) -> State {
        let mut after = Self::stop_waiting(s, c);
        after.phase.set(c, phase);
        after.lease.set(c, 0);
        after.known.set(c, None);
        if matches!(s.call.get(c), Call::Answered(_)) {
            after.call.set(c, Call::None);
        }
        after
    }
}

/// Actions of the master.
impl LockService {
    /// The master commits a new session, starts its lease, and answers the client's first `KeepAlive`.
    pub(super) fn open_session(&self, s: &State, c: usize) -> Result<State, Guard> {
        self.require(s.cell.session.get(c) == Session::New, Guard::SessionNew)?;

        let mut after = self.commit(s, Command::Open(c));
        after.granted.set(c, Some(self.lease_at_master()));
        after.answer_call(c);
        Ok(after)
    }

    /// The master extends the lease of a live session when it answers a `KeepAlive`.
    pub(super) fn answer(&self, s: &State, c: usize) -> Result<State, Guard> {
        self.require(s.cell.session.get(c) == Session::Live, Guard::SessionLive)?;

        // Extension (stalled master): a master answers only during its own master lease.
        self.require(s.master_left > 0 || !self.stalled, Guard::MasterLease)?;

        let mut after = State { granted: self.extend_lease(s.granted, c), ..*s };
        after.answer_call(c);

        // Extension (checkpoints): the renewal voids the checkpoint, which would shorten the lease after a failover.
        mutate!(self, RenewalKeepsCheckpoint => return Ok(after));
        after.cell.checkpoints = s.cell.checkpoints.with(c, None);
        Ok(after)
    }

    /// The master ends a session when its lease has expired, and never earlier.
    ///
    /// `session_actions` lists this action only for a live session.
    pub(super) fn expire(&self, s: &State, c: usize, master: Master) -> Result<State, Guard> {
        let leases = if master == Master::Newest { s.granted } else { s.stalled };
        let mut has_expired = leases.get(c) == Some(0);
        mutate!(self, ForwardsRevokes if master == Master::Newest && s.revokes.contains(c) => has_expired = true);
        self.require(has_expired, Guard::LeaseOver)?;

        // Extension (stalled master): the log refuses a command of an earlier term.
        mutate!(self, ForwardsRevokes if master == Master::Stalled => return Ok(Self::forward_expiry(s, c)));
        self.require(master == Master::Newest, Guard::NewestTerm)?;

        let mut after = self.commit(s, Command::Expire(c));
        after.granted.set(c, None);
        mutate!(self, ForwardsRevokes => after.revokes = s.revokes.without(c));

        // Extension (lock-delay): the master starts the timer, which runs until the next tick.
        if s.cell.holds(c) && after.cell.delayed {
            after.delay = 1;
        }

        self.record_expiry(s, &mut after, c);
        Ok(after)
    }

    /// Extension (lock-delay, section 2.4): when its timer has run out, the master commits the end of the lock-delay.
    ///
    /// `actions` lists this action only during a lock-delay.
    pub(super) fn end_delay(&self, s: &State) -> Result<State, Guard> {
        self.require(s.delay == 0, Guard::DelayOver)?;

        Ok(State { delay: 0, ..self.commit(s, Command::EndDelay) })
    }

    /// Returns a master's leases with a full one for the client, if that master knows the client's session.
    ///
    /// No lease is longer than a full one, so this never shortens a lease (section 2.8).
    pub(super) fn extend_lease(&self, leases: Map<Option<u8>, u32>, c: usize) -> Map<Option<u8>, u32> {
        mutate!(self, AnswersWithoutRenewing => return leases);
        if leases.get(c).is_some() { leases.with(c, Some(self.lease_at_master())) } else { leases }
    }
}

/// Time.
impl LockService {
    /// All clocks advance by one tick.
    ///
    /// `actions` lists this action only if time is modelled (`lease > 0`).
    pub(super) fn tick(&self, s: &State) -> State {
        let count_down = |left: u8| left.saturating_sub(1);
        let mut after = State {
            lease: s.lease.map(count_down),
            call: s.call.map(|call| call.older(self.lease_at_client())),
            granted: s.granted.map(|left| left.map(count_down)),
            // Extension (lock-delay).
            delay: count_down(s.delay),
            settling: false,
            // Extension (stalled master).
            master_left: count_down(s.master_left),
            stalled: s.stalled.map(|left| left.map(count_down)),
            stalled_left: count_down(s.stalled_left),
            ..*s
        };
        self.age_operations(&mut after);
        after
    }

    /// Returns the number of true ticks for which a client relies on a lease. The client counts `lease` ticks on its
    /// own clock. In the worst case that clock is slow, and takes `drift` more true ticks to get there.
    ///
    /// The sum is therefore not a safety margin. `lease_at_master` has the margin that covers it.
    pub(super) fn lease_at_client(&self) -> u8 {
        self.lease.max(1) + self.drift
    }

    /// Returns the number of ticks for which the master keeps a lease. It includes a margin for the clients' drift.
    pub(super) fn lease_at_master(&self) -> u8 {
        let mut margin = self.drift;
        mutate!(self, NoMargin => margin = 0);
        self.lease.max(1) + margin
    }
}

impl State {
    /// Sends the answer to the client's `KeepAlive`, if one is in flight.
    pub(super) fn answer_call(&mut self, c: usize) {
        if let Call::Sent(age) = self.call.get(c) {
            self.call.set(c, Call::Answered(age));
        }
    }
}
