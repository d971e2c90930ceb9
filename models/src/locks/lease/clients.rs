//! The basic protocol at a client `c`. The steps are those of "The Redlock Algorithm" in the Redis documentation.

use super::{Bug, Client, Guard, Key, LeaseLock, Operation, Phase, Request, State};
use proofmark_model_parts::mutate;

/// The actions.
impl LeaseLock {
    /// Steps 1 and 2: the client notes the time, and asks every server to set the key to a value that is unique to this
    /// request. Its clock will lose `slow` ticks during the lease.
    pub(super) fn ask(&self, s: &State, c: usize, slow: u8) -> Result<State, Guard> {
        self.require(s.clients[c].phase == Phase::Idle, Guard::Idle)?;

        let request = s.asked + 1;
        let left = self.validity_time(slow);
        let mut after = State { asked: request, ..*s };
        after.requests[usize::from(request)] = Request { client: c as u8, ..Request::default() };
        after.clients[c] = Client { phase: Phase::Waiting, request, left, ..Client::default() };
        Ok(after)
    }

    /// Steps 3 and 4: the client holds the lock once a majority of the servers has granted it. The time since the
    /// request has already been subtracted from its lease. It checks that some time is left before each operation.
    pub(super) fn acquire(&self, s: &State, c: usize) -> Result<State, Guard> {
        let client = s.clients[c];
        self.require(client.phase == Phase::Waiting, Guard::Waiting)?;

        let grants = s.requests[usize::from(client.request)].granted.len();
        let mut has_majority = grants >= self.majority();
        mutate!(self, HalfGrants => has_majority = grants >= self.servers / 2);
        self.require(has_majority, Guard::MajorityGranted)?;

        let mut after = *s;
        after.clients[c].phase = Phase::Holding;
        mutate!(self, CountsFromAnswer => after.clients[c].left = self.validity_time(0));
        mutate!(self, ExpireApart => after = self.send_renewal(&after, c, 0));
        Ok(after)
    }

    /// Step 5: a client that fails to acquire the lock unlocks all servers, even those that have not granted it.
    pub(super) fn give_up(&self, s: &State, c: usize) -> Result<State, Guard> {
        self.require(s.clients[c].phase == Phase::Waiting, Guard::StillWaiting)?;

        let mut after = self.unlock_all(s, c);
        mutate!(self, GivesUpInSilence => after.requests[usize::from(s.clients[c].request)].released = false);
        Ok(after)
    }

    /// The holder sends an operation to the resource, if its lease is valid by its own clock.
    ///
    /// `client_actions` lists this action only if the client has no other operation in flight.
    pub(super) fn operate(&self, s: &State, c: usize, operation: Operation) -> Result<State, Guard> {
        self.require_valid_lease(s, c)?;

        Ok(Self::send_operation(s, c, operation))
    }

    /// "Releasing the Lock": the holder unlocks all servers. It first waits until the resource has answered its
    /// operation, or its lease has expired.
    pub(super) fn release(&self, s: &State, c: usize) -> Result<State, Guard> {
        let client = s.clients[c];
        self.require(client.phase == Phase::Holding, Guard::HoldingToRelease)?;

        let is_answered = s.requests[usize::from(client.request)].operation == Operation::Nothing;
        self.require(is_answered || client.left == 0, Guard::Answered)?;

        let mut after = self.unlock_all(s, c);
        mutate!(self, ReleaseUnchecked => after.keys.fill(Key::default()));
        Ok(after)
    }
}

/// Parts of the actions.
impl LeaseLock {
    /// Returns the number of ticks for which a client relies on its lease: the time to live minus the drift bound. A
    /// clock that loses `slow` ticks makes the client rely on it for that much longer.
    pub(super) fn validity_time(&self, slow: u8) -> u8 {
        let mut validity = self.ttl - self.drift;
        mutate!(self, IgnoresDrift => validity = self.ttl);
        validity + slow
    }

    pub(super) fn require_valid_lease(&self, s: &State, c: usize) -> Result<(), Guard> {
        self.require(s.clients[c].phase == Phase::Holding, Guard::HoldingToOperate)?;
        self.require(s.clients[c].left > 0, Guard::LeaseValid)
    }

    pub(super) fn send_operation(s: &State, c: usize, operation: Operation) -> State {
        // The client has a request unless a mutant has dropped a guard.
        let Some(request) = s.request(c) else { return *s };

        let mut after = *s;
        after.requests[request].operation = operation;
        after
    }

    /// Asks all servers to delete the client's key, and makes the client idle, which stops its watchdog. The deletes
    /// need not arrive, since the keys expire.
    fn unlock_all(&self, s: &State, c: usize) -> State {
        let Some(request) = s.request(c) else { return *s };

        let mut after = *s;
        after.requests[request].released = true;
        after.clients[c] = Client::default();
        mutate!(self, WatchdogOutlives => after.clients[c].request = s.clients[c].request);
        after
    }
}
