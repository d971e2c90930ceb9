//! The events of messages and connections.

use super::World;
use crate::nodes::checker::{Checked, Failure, FailureKind, Signal};
use crate::nodes::event::MessageId;
use crate::nodes::links::{AnyMessage, LinkSet};
use crate::nodes::test::Notify;
use crate::nodes::{Fault, Network};
use proofmark_check::text::count;
use proofmark_vocabulary::Fault as Drawn;

impl World<'_> {
    pub(crate) fn has_connections(&self) -> bool {
        self.test.network == Network::Connections
    }

    pub(crate) fn is_ordered(&self, from: usize, to: usize) -> bool {
        from == to || !self.allows(Fault::Reordering)
    }

    pub(super) fn may_lose(&self, from: usize, to: usize) -> bool {
        from != to && self.allows(Fault::Loss) && !self.has_connections()
    }

    pub(super) fn is_broken(&self, from: usize, to: usize) -> bool {
        self.broken & (1 << self.links.link(from, to)) != 0
    }

    pub(super) fn send_outbox(&mut self, from: usize) -> Checked {
        if self.outbox.is_empty() {
            return Ok(());
        }

        let mut outbox = std::mem::take(&mut self.outbox);
        self.hosts[from].sent += outbox.len() as u64;
        for (to, message) in outbox.drain(..) {
            if to >= self.cluster.size() {
                let last = self.cluster.size() - 1;
                let detail = format!("node {from} sends to node {to}, but the nodes are 0 to {last}: {message:?}");
                return Err(Failure::new(FailureKind::Incomplete, "receiver", detail));
            }
            if to != from {
                self.counts.messages += 1;
            }
            if !self.is_broken(from, to) && !self.is_gone(to) {
                let id = self.links.send(from, to, self.number, message);
                self.cluster.story.send(id);
            }
        }
        self.outbox = outbox;

        if self.links.in_flight > MAX_IN_FLIGHT {
            let detail = format!("more than {} messages are in flight", count(MAX_IN_FLIGHT as u64));
            return Err(Failure::new(FailureKind::Incomplete, "flood", detail));
        }
        Ok(())
    }

    pub(super) fn deliver(&mut self, id: MessageId, stays: bool) -> Checked {
        let link = self.links.link(id.from, id.to);
        // An earlier message may lead to a crash, and so to the loss of this one.
        while let Some(position) = self.links.position(id)
            && self.cluster.is_running(id.to)
        {
            if position > 0 && self.is_ordered(id.from, id.to) {
                let earlier = self.links.id(link, 0);
                let message = self.links.remove(link, 0);
                self.receive(earlier, message, false)?;
                continue;
            }

            if position > 0 {
                self.count(Fault::Reordering);
            }
            if stays {
                self.count(Fault::Duplication);
                return self.receive(id, self.links.copy(link, position), true);
            }
            let message = self.links.remove(link, position);
            return self.receive(id, message, false);
        }
        Ok(())
    }

    fn receive(&mut self, id: MessageId, message: AnyMessage, is_copy: bool) -> Checked {
        let MessageId { from, to, .. } = id;
        self.cluster.story.receive(id, &message, is_copy);
        let messages = self.counts.messages;
        self.begin_input(to);
        (self.test.code.receive)(self.cluster.erased(to), from, message);
        self.end_input(to)?;
        if self.counts.messages > messages + 1 {
            self.cluster.signals.push((Signal::Broadcast, to));
        }
        Ok(())
    }

    pub(super) fn lose(&mut self, id: MessageId) {
        let Some(position) = self.links.position(id) else { return };
        let message = self.links.remove(self.links.link(id.from, id.to), position);
        self.cluster.story.lose(id, &message);
        self.count(Fault::Loss);
    }

    pub(super) fn lose_all(&mut self, from: usize, to: usize) {
        let link = self.links.link(from, to);
        while self.links.len(link) > 0 {
            self.lose(self.links.id(link, 0));
        }
    }

    pub(super) fn break_connection(&mut self, a: usize, b: usize) -> Checked {
        self.cluster.story.fault(Drawn::Partition, None, || format!("the connection between nodes {a} and {b} breaks"));
        self.count(Fault::Loss);
        self.disconnect(a, b)
    }

    pub(super) fn disconnect(&mut self, a: usize, b: usize) -> Checked {
        self.broken |= self.both_links(a, b);
        self.links.clear(self.links.link(a, b));
        self.links.clear(self.links.link(b, a));
        self.notify_both(a, b, self.test.code.disconnected.as_deref())
    }

    pub(super) fn connect(&mut self, a: usize, b: usize) -> Checked {
        // Messages that were meant for the old connection must not travel on the new one.
        self.end_batch(a)?;
        self.end_batch(b)?;

        self.cluster.story.fault(Drawn::Heal, None, || format!("nodes {a} and {b} reconnect"));
        self.broken &= !self.both_links(a, b);
        self.notify_both(a, b, self.test.code.reconnected.as_deref())
    }

    fn notify_both(&mut self, a: usize, b: usize, notify: Option<&Notify>) -> Checked {
        self.notify(a, b, notify)?;
        self.notify(b, a, notify)
    }

    pub(super) fn notify(&mut self, node: usize, peer: usize, notify: Option<&Notify>) -> Checked {
        let Some(notify) = notify else { return Ok(()) };
        if !self.cluster.is_running(node) {
            return Ok(());
        }
        // A crash would break the connection before the other end has heard of this change, so it is put off.
        let pending_crash = self.hosts[node].pending_crash.take();
        self.begin_input(node);
        notify(self.cluster.erased(node), peer);
        self.end_input(node)?;
        self.hosts[node].pending_crash = pending_crash;
        Ok(())
    }

    fn both_links(&self, a: usize, b: usize) -> LinkSet {
        (1 << self.links.link(a, b)) | (1 << self.links.link(b, a))
    }
}

const MAX_IN_FLIGHT: usize = 100_000;
