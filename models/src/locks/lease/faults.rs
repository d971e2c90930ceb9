//! Faults of clients, servers, clocks and the network. Each has a budget, which is 0 unless a bound sets it.

use super::{Bug, By, Client, Comeback, Guard, Key, LeaseLock, Operation, Phase, State, Store};
use proofmark_model_parts::mutate;

/// Faults of clients.
impl LeaseLock {
    /// The holder is paused after it has checked its lease, and before it sends the operation.
    pub(super) fn pause(&self, s: &State, c: usize, operation: Operation) -> Result<State, Guard> {
        self.require_valid_lease(s, c)?;

        let mut after = *s;
        after.clients[c].phase = if operation == Operation::Read { Phase::PausedToRead } else { Phase::PausedToWrite };
        after.spent.pauses += 1;
        Ok(after)
    }

    /// The client resumes, and sends the operation without checking its lease again.
    pub(super) fn resume(&self, s: &State, c: usize) -> Result<State, Guard> {
        let phase = s.clients[c].phase;
        self.require(phase.is_paused(), Guard::Paused)?;

        let operation = if phase == Phase::PausedToRead { Operation::Read } else { Operation::Write };
        let mut after = Self::send_operation(s, c, operation);
        after.clients[c].phase = Phase::Holding;
        Ok(after)
    }

    /// The client crashes, and so does its watchdog.
    pub(super) fn crash(s: &State, c: usize) -> State {
        let mut after = *s;
        after.clients[c] = Client { phase: Phase::Crashed, ..Client::default() };
        after.spent.crashes += 1;
        after
    }
}

/// Faults of servers ("Performance, Crash Recovery and fsync" in the Redis documentation).
impl LeaseLock {
    /// The server crashes. A key in memory is lost, and a key on disk continues to expire.
    pub(super) fn crash_server(&self, s: &State, i: usize) -> Result<State, Guard> {
        self.require_up(s, i)?;

        let mut after = *s;
        after.down = s.down.with(i);
        after.spent.server_crashes += 1;
        if self.store == Store::Memory {
            after.keys[i] = Key::default();
        }
        mutate!(self, KeysInMemory => after.keys[i] = Key::default());
        mutate!(self, CounterInMemory => after.counter = 0);

        // Extension (late restart): the server stays down until all keys that it may have lost would have expired.
        if self.comeback == Comeback::Late {
            after.waits[i] = self.ttl;
        }
        Ok(after)
    }

    pub(super) fn restart(&self, s: &State, i: usize) -> Result<State, Guard> {
        self.require(s.down.contains(i), Guard::Down)?;
        self.require(s.waits[i] == 0, Guard::WaitedOut)?;

        let mut after = *s;
        after.down = s.down.without(i);
        after.waits[i] = 0;
        Ok(after)
    }

    /// The server's wall clock jumps forward, so that its key expires early.
    pub(super) fn jump(s: &State, i: usize) -> State {
        let mut after = *s;
        after.keys[i] = Key::default();
        after.spent.jumps += 1;
        after
    }
}

/// Network faults.
impl LeaseLock {
    /// A duplicate of a request arrives, and the server treats it like a new request.
    pub(super) fn grant_duplicate(&self, s: &State, i: usize, by: By) -> Result<State, Guard> {
        let mut after = *s;
        after.spent.duplicates += 1;
        mutate!(self, RepeatsGrant if !s.down.contains(i) => return Ok(after));
        self.grant(&after, i, by)
    }

    /// The resource accepts an operation, and a delayed duplicate of it stays in flight.
    pub(super) fn accept_and_duplicate(&self, s: &State, by: By) -> Result<State, Guard> {
        let mut after = self.accept(s, by)?;
        after.requests[by.request].operation = s.requests[by.request].operation;
        after.requests[by.request].held_up = true;
        after.spent.duplicates += 1;
        Ok(after)
    }

    /// The network delays an operation, so that time can pass before it arrives.
    pub(super) fn delay(s: &State, by: By) -> State {
        let mut after = *s;
        after.requests[by.request].held_up = true;
        after.spent.delays += 1;
        after
    }
}
