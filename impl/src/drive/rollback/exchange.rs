//! The exchange of sightings between the handshake and the first message of a connection.

use super::{RollbackGuard, Sighting, Sightings};
use crate::drive::handshake::Rejected;
use crate::drive::progress::Receipt;
use crate::drive::tcp::Frame;
use crate::drive::wire::{Wire, Writer, in_time, invalid};
use crate::wal::Progress;
use proofmark_core::NodeId;
use std::io;

/// The side of the node that has accepted a peer's connection.
pub(in crate::drive) struct Witness<'a> {
    /// `None` for a volatile storage.
    guard: Option<&'a RollbackGuard>,
    peer: NodeId,
    /// The latest state that the peer has sent on this connection.
    latest: Option<Sighting>,
}

impl RollbackGuard {
    /// Takes the side of the node that has connected, and consumes the peer's first receipt. Fails if either node is
    /// outdated. Otherwise [`Self::introduce`] must follow.
    pub(in crate::drive) async fn compare(&self, peer: NodeId, wire: &mut Wire) -> io::Result<()> {
        let exchange = async {
            wire.writer.write(&Frame::<()>::Compare(self.sightings(peer))).await?;
            wire.reader.read::<Receipt>(ANSWER_BYTES).await?;
            wire.reader.read::<Result<Sightings, String>>(ANSWER_BYTES).await
        };
        match in_time("no answer to the sightings", exchange).await? {
            Some(Ok(sightings)) => self.take(peer, sightings).map(drop),
            Some(Err(reason)) => Err(Rejected::from_wire(reason)),
            None => Err(io::Error::other("closed by the peer")),
        }
    }

    /// Sends the node's present state, which covers all messages that are queued by now.
    pub(in crate::drive) async fn introduce(&self, peer: NodeId, wire: &mut Wire) -> io::Result<()> {
        wire.writer.write(&Frame::<()>::Sightings(self.sightings_and_own(peer))).await
    }
}

impl<'a> Witness<'a> {
    pub(in crate::drive) fn new(guard: Option<&'a RollbackGuard>, peer: NodeId) -> Self {
        Self { guard, peer, latest: None }
    }

    /// Answers [`Frame::Compare`] with the node's own sightings. Fails if the node is outdated.
    pub(in crate::drive) async fn answer(&mut self, sightings: Sightings, writer: &mut Writer) -> io::Result<()> {
        let own = self.guard.map_or_default(|guard| guard.sightings(self.peer));
        let answer = self.take(sightings).map(|()| own).map_err(|error| error.to_string());
        writer.write(&answer).await?;
        answer.map(drop).map_err(invalid)
    }

    /// Takes [`Frame::Sightings`]. Fails if the node is outdated.
    pub(in crate::drive) fn take(&mut self, sightings: Sightings) -> io::Result<()> {
        if let Some(guard) = self.guard {
            self.latest = guard.take(self.peer, sightings)?;
        }
        Ok(())
    }

    /// Takes the position in [`Frame::Stamped`].
    pub(in crate::drive) fn advance(&mut self, synced: Progress) {
        if let Some((guard, latest)) = self.guard.zip(self.latest.as_mut()) {
            guard.advance(self.peer, latest, synced);
        }
    }
}

impl Drop for Witness<'_> {
    /// The peer may have stopped, so this may be the state that its next start must have.
    fn drop(&mut self) {
        if let Some(guard) = self.guard
            && self.latest.is_some()
        {
            guard.store_soon();
        }
    }
}

const ANSWER_BYTES: usize = 64 << 10;
