//! The spread of news (SWIM, section 4.1), and the exchange of all members, which repairs what gossip has missed.

use super::node::sample;
use super::{Bug, Claim, Detector, Kind, Message, Outbox, Status, Timer};
use proofmark_core::{NodeId, Wait};

/// The members about which a node has news, each with the number of times that it was sent. The least sent are first.
/// Rumours are made when they are sent, so none is outdated.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct News(Vec<(NodeId, u32)>);

impl News {
    fn add(&mut self, node: NodeId) {
        self.remove(node);
        self.0.insert(0, (node, 0));
    }

    pub(super) fn remove(&mut self, node: NodeId) {
        self.0.retain(|(other, _)| *other != node);
    }

    /// Returns the members for one message, and drops the news that has now been sent often enough.
    fn take(&mut self, count: usize, transmissions: u32) -> Vec<NodeId> {
        let send = |(node, sent): &mut (NodeId, u32)| {
            *sent += 1;
            *node
        };
        let taken = self.0.iter_mut().take(count).map(send).collect();
        self.0.retain(|(_, sent)| *sent < transmissions);
        self.0.sort_by_key(|(_, sent)| *sent);
        taken
    }
}

impl Detector {
    /// Begins to spread the state of a member.
    pub(super) fn spread(&mut self, node: NodeId, out: &mut Outbox) {
        if self.news.0.is_empty() && self.settings.fanout > 0 {
            out.arm(Timer::Gossip, Wait::of(self.settings.gossip_interval));
        }
        self.news.add(node);
    }

    /// Sends a message with the latest news. A member that is held dead is probably down, so it uses up none.
    pub(super) fn send(&mut self, to: NodeId, kind: Kind, out: &mut Outbox) {
        let transmissions = self.settings.transmissions.saturating_mul((self.live.len() + 1).ilog10() + 1);
        let count = if self.status(to).is_some_and(Status::is_live) { self.settings.message_rumours } else { 0 };
        let news = self.news.take(count, transmissions);
        out.send(to, self.message(to, kind, news.into_iter()));
    }

    /// Sends all members but the removed ones.
    pub(super) fn send_members(&self, to: NodeId, kind: Kind, out: &mut Outbox) {
        let listed = self.members.iter().filter(|(_, member)| member.status != Status::Removed);
        out.send(to, self.message(to, kind, listed.map(|(&node, _)| node)));
    }

    /// Every message tells the sender's incarnation, and its view of the receiver. So a suspect learns at the next ping
    /// that it must refute (Lifeguard, section IV.C), and so does a dead or restarted member at the next answer.
    fn message(&self, to: NodeId, kind: Kind, others: impl Iterator<Item = NodeId>) -> Message {
        let about = [self.id, to].into_iter().chain(others.filter(|&node| node != self.id && node != to));
        let mut rumours: Vec<_> = about.filter_map(|node| self.rumour(node)).collect();
        mutate!(self.settings, DeadNotTold => rumours.retain(|it| (it.about, it.claim) != (to, Claim::Dead)));
        Message { kind, rumours }
    }

    pub(super) fn gossip(&mut self, out: &mut Outbox) {
        for to in sample(self.random(out.now), self.live.iter().copied(), self.settings.fanout) {
            if !self.news.0.is_empty() {
                self.send(to, Kind::Gossip, out);
            }
        }
        if !self.news.0.is_empty() {
            out.arm(Timer::Gossip, Wait::of(self.settings.gossip_interval));
        }
    }

    /// The exchange with a dead or removed member reunites the sides of a partition.
    pub(super) fn sync(&mut self, out: &mut Outbox) {
        let Some(interval) = self.settings.sync_interval else { return };
        out.arm(Timer::Sync, Wait { least: interval / 2, most: interval * 3 / 2 });
        let not_live = self.members.iter().filter(|(_, member)| !member.status.is_live());
        let live = sample(self.random(out.now), self.live.iter().copied(), 1);
        let mut dead = sample(self.random(out.now), not_live.map(|(&node, _)| node), 1);
        mutate!(self.settings, NeverReconnects => dead.clear());
        for to in live.into_iter().chain(dead) {
            self.send_members(to, Kind::Sync, out);
        }
    }
}
