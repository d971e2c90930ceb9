//! The basic protocol at a server `i`, from "Correct Implementation with a Single Instance" in the Redis documentation,
//! and the expiry of leases.

use super::{Bug, By, FOREVER, Guard, Key, LeaseLock, Phase, State};
use proofmark_model_parts::{Few, mutate};

/// The actions.
impl LeaseLock {
    /// `SET key value NX PX ttl`: the server sets the key if it is absent, and the key expires after `ttl` ticks. A
    /// refusal changes nothing, so it is not a step.
    ///
    /// `server_actions` lists this action only until the server has granted the request. After that, the request can
    /// arrive only as a duplicate.
    pub(super) fn grant(&self, s: &State, i: usize, by: By) -> Result<State, Guard> {
        self.require_up(s, i)?;
        mutate!(self, TakesForCopy if s.has_granted_before(i, by) => return Err(Guard::KeyAbsent));
        self.require(s.keys[i].request == 0, Guard::KeyAbsent)?;

        let mut after = *s;
        after.keys[i] = Key { request: by.request as u8, left: self.ttl };
        mutate!(self, ExpireApart => after.keys[i].left = FOREVER);

        // Extension (sequencers): each grant takes the next value of a counter.
        if self.sequencer {
            after.counter += 1;
            mutate!(self, NoFencing => after.counter = s.counter);
        }

        // Extension (duplicates): a client ignores the answer to a duplicate, unless it is still waiting.
        let request = s.requests[by.request];
        if request.granted.contains(i) && !s.waits_for(by) {
            return Ok(after);
        }

        let answered = &mut after.requests[by.request];
        answered.granted = request.granted.with(i);
        answered.sequencer = after.counter;
        mutate!(self, CopyKeepsSequencer if request.sequencer > 0 => answered.sequencer = request.sequencer);

        self.record_generation(&mut after, by);
        Ok(after)
    }

    /// The server deletes the key only if its value is that of the request which is released.
    ///
    /// `server_actions` lists this action only if the client has released the request, or given up.
    pub(super) fn delete(&self, s: &State, i: usize, by: By) -> Result<State, Guard> {
        self.require_up(s, i)?;

        let mut value_matches = usize::from(s.keys[i].request) == by.request;
        mutate!(self, ValueNamesClient => value_matches = s.owner(i) == Some(by.client));
        mutate!(self, DeletesNothing => value_matches = false);
        self.require(value_matches, Guard::OwnToDelete)?;

        let mut after = *s;
        after.keys[i] = Key::default();
        Ok(after)
    }

    /// All clocks advance by one tick. A key is deleted when its time to live is over.
    ///
    /// `actions` lists this action only if the network has delayed every operation that is in flight.
    pub(super) fn tick(&self, s: &State) -> State {
        let mut after = *s;
        for key in &mut after.keys {
            mutate!(self, ExpireApart if key.left == FOREVER => continue);
            key.left = key.left.saturating_sub(1);
            if key.left == 0 {
                *key = Key::default();
            }
        }

        for client in &mut after.clients {
            client.left = client.left.saturating_sub(1);

            // Extension (watchdog): a renewal is dropped when the lease that it asked for is over.
            client.renewed = client.renewed.saturating_sub(1);
            if client.renewed == 0 {
                client.renewing = Few::NONE;
                client.renewers = Few::NONE;
            }
        }

        // Extension (late restart).
        for wait in &mut after.waits {
            *wait = wait.saturating_sub(1);
        }
        after
    }
}

/// Parts of the actions.
impl LeaseLock {
    pub(super) fn require_up(&self, s: &State, i: usize) -> Result<(), Guard> {
        self.require(!s.down.contains(i), Guard::Up)
    }

    pub(super) fn majority(&self) -> usize {
        self.servers / 2 + 1
    }

    /// Updates the history variables: a request gets the next generation when a majority has granted it. If a single
    /// server grants a duplicate, that is a new generation too.
    fn record_generation(&self, s: &mut State, by: By) {
        let request = &mut s.requests[by.request];
        if request.granted.len() == self.majority() && (request.generation == 0 || self.servers == 1) {
            s.generations += 1;
            request.generation = s.generations;
        }
    }
}

impl State {
    /// Returns whether the client is waiting for the answer to this request.
    pub(super) fn waits_for(&self, by: By) -> bool {
        self.clients[by.client].phase == Phase::Waiting && self.request(by.client) == Some(by.request)
    }

    /// Returns whether the server has granted an earlier request of the same client. Only a planted bug asks this.
    fn has_granted_before(&self, i: usize, by: By) -> bool {
        let is_earlier = |old: &By| old.client == by.client && old.request < by.request;
        self.all_requests().filter(is_earlier).any(|old| self.requests[old.request].granted.contains(i))
    }
}
