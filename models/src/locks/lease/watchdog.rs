//! Extension: a watchdog renews its holder's lease ("Extending the lock" in the Redis documentation).

use super::{Bug, Client, Guard, LeaseLock, Phase, State};
use proofmark_model_parts::{Few, mutate};

impl LeaseLock {
    /// The watchdog asks all servers to extend the key. It stops when the lease has expired: otherwise it would keep
    /// the lock from all other clients, although its own client may not use it.
    ///
    /// `client_actions` lists this action only if the renewal would make the lease longer.
    pub(super) fn renew(&self, s: &State, c: usize, slow: u8) -> Result<State, Guard> {
        let client = s.clients[c];
        mutate!(self, WatchdogOutlives if client.has_orphaned_watchdog() => return Ok(self.send_renewal(s, c, slow)));
        self.require(client.phase == Phase::Holding, Guard::HoldingToRenew)?;
        self.require(client.left > 0, Guard::LeaseValidToRenew)?;

        Ok(self.send_renewal(s, c, slow))
    }

    /// A server resets the key's time to live, if the key exists and its value is still that of the client's request.
    ///
    /// `client_actions` lists this action only for a server to which the client's renewal is in flight.
    pub(super) fn extend(&self, s: &State, i: usize, c: usize) -> Result<State, Guard> {
        self.require_up(s, i)?;

        let exists = s.keys[i].request > 0;
        let mut value_matches = exists && s.keys[i].request == s.clients[c].request;
        mutate!(self, RenewsNothing if !exists => value_matches = true);
        self.require(value_matches, Guard::OwnToExtend)?;

        let mut after = *s;
        if exists {
            after.keys[i].left = self.ttl;
        }
        after.clients[c].renewing = s.clients[c].renewing.without(i);
        after.clients[c].renewers = s.clients[c].renewers.with(i);
        Ok(after)
    }

    /// The lease is renewed if a majority of the servers has extended the key within the validity time. A later
    /// confirmation does not count, since another client may have held the lock in between (see the README).
    pub(super) fn confirm_renewal(&self, s: &State, c: usize) -> Result<State, Guard> {
        let client = s.clients[c];
        self.require(client.phase == Phase::Holding, Guard::HoldingToRenew)?;
        self.require(client.renewers.len() >= self.majority(), Guard::MajorityExtended)?;
        self.require(client.left > 0, Guard::RenewedInTime)?;

        let mut left = client.left.max(client.renewed);
        mutate!(self, RenewsFromAnswer => left = client.left.max(self.validity_time(0)));

        let mut after = *s;
        after.clients[c] = Client { left, renewed: 0, renewing: Few::NONE, renewers: Few::NONE, ..client };
        Ok(after)
    }

    /// Sends a renewal to all servers. The renewed lease counts from now.
    pub(super) fn send_renewal(&self, s: &State, c: usize, slow: u8) -> State {
        let mut after = *s;
        after.clients[c].renewed = self.validity_time(slow);
        after.clients[c].renewing = Few::below(self.servers);
        after.clients[c].renewers = Few::NONE;
        after
    }
}

impl Client {
    /// Returns whether the client is idle but still has its request, which only a planted bug causes.
    fn has_orphaned_watchdog(self) -> bool {
        self.phase == Phase::Idle && self.request > 0
    }
}
