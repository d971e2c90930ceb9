//! Acquiring and releasing the lock: the requests of a client `c`, and the master's handling of them.
//!
//! A client numbers its attempts to get the lock, so that the master can recognise repeated and late requests.

use super::{Bug, Command, Guard, LockService, Phase, Resource, Session, State, Watch, Wire, attempt_of};
use proofmark_model_parts::mutate;
use proofmark_model_problems::mutual_exclusion::Mode;

/// Actions of a client.
impl LockService {
    /// The client begins a new attempt, and asks for the lock.
    ///
    /// `lock_actions` lists this action only for an idle client that is not in jeopardy and has attempts left.
    pub(super) fn request(&self, s: &State, c: usize, mode: Mode) -> State {
        let attempt = if self.attempts > 0 { s.attempt.get(c) + 1 } else { 0 };
        let index = attempt_of(c, attempt);
        State {
            phase: s.phase.with(c, Phase::Waiting),
            attempt: s.attempt.with(c, attempt),
            shared: if mode == Mode::Shared { s.shared.with(index) } else { s.shared.without(index) },
            wire: s.wire.with(c, Wire::Acquire),
            ..*s
        }
    }

    /// The client receives the grant with its sequencer.
    pub(super) fn learn_grant(&self, s: &State, c: usize) -> Result<State, Guard> {
        self.require(s.grant.get(c).is_some(), Guard::GrantOnItsWay)?;

        // The mutant that drops the guard has no grant, and assumes the next generation.
        let sequencer = s.grant.get(c).unwrap_or(s.cell.began);
        Ok(Self::become_holder(s, c, Some(sequencer)))
    }

    /// The client stops waiting. It sends a release, since the lock may have been granted in the meantime.
    pub(super) fn cancel(s: &State, c: usize) -> State {
        let after = State { phase: s.phase.with(c, Phase::Releasing), wire: s.wire.with(c, Wire::Release), ..*s };
        Self::stop_waiting(&after, c)
    }

    /// The holder releases the lock. Unless the resource checks sequencers, the holder first waits for the answer to
    /// its request there, which could otherwise be executed after the next holder's.
    pub(super) fn release(&self, s: &State, c: usize) -> Result<State, Guard> {
        let is_safe = self.resource == Resource::Sequencers || s.operation.get(c).is_none();
        self.require(is_safe, Guard::OperationsAnswered)?;

        Ok(State { known: s.known.with(c, None), ..Self::cancel(s, c) })
    }

    /// The client learns that its release is committed.
    pub(super) fn learn_release(&self, s: &State, c: usize) -> Result<State, Guard> {
        let mut is_released = s.cell.handled.get(c) >= s.attempt.get(c) && !s.cell.has_node(c);
        mutate!(self, AnswersBeforeCommit if s.wire.get(c) == Wire::None => is_released = true);
        self.require(is_released, Guard::Released)?;

        Ok(State { phase: s.phase.with(c, Phase::Idle), ..*s })
    }

    /// The client repeats a request that has not been answered.
    ///
    /// `lock_actions` lists this action only while the client waits or releases, and has no request in flight.
    pub(super) fn resend(s: &State, c: usize) -> State {
        let wire = if s.phase.get(c) == Phase::Waiting { Wire::Acquire } else { Wire::Release };
        State { wire: s.wire.with(c, wire), ..*s }
    }

    /// The client's request is lost. The client keeps its phase, so it can repeat the request.
    ///
    /// `lock_actions` lists this action only while fewer than `losses` messages have been lost.
    pub(super) fn lose_request(&self, s: &State, c: usize) -> State {
        let mut after = State { wire: s.wire.with(c, Wire::None), lost: s.lost + 1, ..*s };
        mutate!(self, ForgetsOnLoss if s.phase.get(c) == Phase::Releasing => after.phase.set(c, Phase::Idle));
        after
    }

    pub(super) fn become_holder(s: &State, c: usize, sequencer: Option<u8>) -> State {
        let after = State { phase: s.phase.with(c, Phase::Holding), known: s.known.with(c, sequencer), ..*s };
        Self::stop_waiting(&after, c)
    }

    /// Drops the client's watch, and the grant or notification in flight to it, which it would now ignore.
    pub(super) fn stop_waiting(s: &State, c: usize) -> State {
        State {
            grant: s.grant.with(c, None),
            watch: s.watch.with(c, Watch::Looking),
            watched: s.watched.with(c, None),
            fired: s.fired.without(c),
            ..*s
        }
    }
}

/// Actions of the master.
impl LockService {
    /// The master receives the client's request.
    pub(super) fn receive(&self, s: &State, c: usize) -> Result<State, Guard> {
        let attempt = s.attempt.get(c);
        let received = State { wire: s.wire.with(c, Wire::None), ..*s };
        match s.wire.get(c) {
            Wire::Acquire => self.handle_acquire(&received, c, attempt),
            _ => self.handle_release(&received, c, attempt),
        }
    }

    /// The master commits the request of a live session, if its attempt is new. It answers a repeated request from the
    /// present state: a holder gets its grant again, and a waiter keeps its place.
    pub(super) fn handle_acquire(&self, s: &State, c: usize, attempt: u8) -> Result<State, Guard> {
        let session = s.cell.session.get(c);
        let latest = s.cell.handled.get(c);
        let is_repeated = attempt == latest;
        mutate!(self, GrantsToEnded if is_repeated && session == Session::Ended => return Ok(self.fake_grant(s, c)));
        self.require(session == Session::Live, Guard::SessionLiveToAcquire)?;

        if is_repeated && s.cell.has_node(c) {
            mutate!(self, GrantsToWaiter if !s.cell.holds(c) => return Ok(self.fake_grant(s, c)));
            return Ok(self.send_grant(s, c, s.cell.sequencer.get(c)));
        }

        self.require(attempt > latest || self.attempts == 0, Guard::NewAttempt)?;
        Ok(self.commit(s, Command::Acquire(c, attempt, s.mode(c, attempt))))
    }

    /// The master commits a release, unless its attempt has already ended. A release that overtakes its request is
    /// committed too, so that the request is refused when it arrives.
    pub(super) fn handle_release(&self, s: &State, c: usize, attempt: u8) -> Result<State, Guard> {
        let latest = s.cell.handled.get(c);
        self.require(attempt >= latest, Guard::NotOlder)?;

        let mut has_ended = attempt == latest && !s.cell.has_node(c);
        mutate!(self, ReleaseFreesAnyone => has_ended = false);
        if has_ended {
            return Ok(*s);
        }

        mutate!(self, AnswersBeforeCommit => return Ok(*s));
        Ok(self.commit(s, Command::Release(c, attempt)))
    }

    /// Commits a command, applies it to the cell, and sends a grant to each new holder.
    pub(super) fn commit(&self, s: &State, command: Command) -> State {
        let mut after = State { cell: s.cell.apply(self, command), ..*s };
        if self.commands > 0 {
            after.log = s.log.with(command.value());
        }

        for c in 0..self.clients {
            if after.cell.holds(c) && !s.cell.holds(c) {
                after = self.send_grant(&after, c, after.cell.sequencer.get(c));
                self.record_grant(s, &mut after, c);
            }

            // Extension (watches).
            if self.watch && s.cell.has_node(c) && !after.cell.has_node(c) {
                self.fire_watches(s, &mut after, c);
            }
        }
        after
    }

    /// Sends a grant to a client that is waiting for it. Any other client would ignore it.
    pub(super) fn send_grant(&self, s: &State, c: usize, sequencer: Option<u8>) -> State {
        // Extension (watches): the master sends no grants, since waiters read the queue.
        if self.watch {
            return *s;
        }

        let is_waiting = s.phase.get(c) == Phase::Waiting && s.attempt.get(c) == s.cell.handled.get(c);
        if is_waiting { State { grant: s.grant.with(c, sequencer), ..*s } } else { *s }
    }
}
