//! The messages in flight. A *link* leads from one node to another, or to itself.

use crate::nodes::event::MessageId;
use std::any::Any;
use std::collections::VecDeque;
use std::fmt::Debug;

/// A set of links, with a bit for each.
pub(crate) type LinkSet = u128;
/// The most nodes whose links fit into a [`LinkSet`].
pub(crate) const MAX_NODES: usize = 11;

pub(crate) type AnyMessage = Box<dyn Message>;

pub(crate) trait Message: Any + Debug {
    fn duplicate(&self) -> AnyMessage;
}

impl<M: Any + Clone + Debug> Message for M {
    fn duplicate(&self) -> AnyMessage {
        Box::new(self.clone())
    }
}

pub(crate) struct Links {
    nodes: usize,
    queues: Vec<Queue>,
    /// The links with a message that is not delayed.
    pub(crate) ready: LinkSet,
    /// The links with a delayed message.
    pub(crate) delayed: LinkSet,
    pub(crate) in_flight: usize,
}

#[derive(Default)]
struct Queue {
    /// The messages, in the order in which they were sent.
    messages: VecDeque<(MessageId, AnyMessage)>,
    /// Number of messages at the front that the schedule holds back. This does not affect the meaning of any event.
    delayed: usize,
    last_sent: Option<MessageId>,
}

impl Links {
    pub(crate) fn new(nodes: usize) -> Self {
        let queues = (0..nodes * nodes).map(|_| Queue::default()).collect();
        Self { nodes, queues, ready: 0, delayed: 0, in_flight: 0 }
    }

    pub(crate) fn link(&self, from: usize, to: usize) -> usize {
        from * self.nodes + to
    }

    /// Returns the sender and the receiver of a link.
    pub(crate) fn ends(&self, link: usize) -> (usize, usize) {
        (link / self.nodes, link % self.nodes)
    }

    /// Returns the links whose sender and receiver meet a condition.
    pub(crate) fn select(&self, mut is_selected: impl FnMut(usize, usize) -> bool) -> LinkSet {
        let mut set = 0;
        for link in 0..self.queues.len() {
            let (from, to) = self.ends(link);
            if is_selected(from, to) {
                set |= 1 << link;
            }
        }
        set
    }

    pub(crate) fn send(&mut self, from: usize, to: usize, event: u32, message: AnyMessage) -> MessageId {
        let link = self.link(from, to);
        let queue = &mut self.queues[link];
        let index = match queue.last_sent {
            Some(last) if last.event == event => last.index + 1,
            _ => 0,
        };
        let id = MessageId { from, to, event, index };
        queue.last_sent = Some(id);
        queue.messages.push_back((id, message));
        self.ready |= 1 << link;
        self.in_flight += 1;
        id
    }

    pub(crate) fn len(&self, link: usize) -> usize {
        self.queues[link].messages.len()
    }

    /// Returns the position of the first message that is not delayed.
    pub(crate) fn first_ready(&self, link: usize) -> usize {
        self.queues[link].delayed
    }

    pub(crate) fn id(&self, link: usize, position: usize) -> MessageId {
        self.queues[link].messages[position].0
    }

    pub(crate) fn position(&self, id: MessageId) -> Option<usize> {
        let queue = &self.queues[self.link(id.from, id.to)];
        if queue.delayed < queue.messages.len() && queue.messages[queue.delayed].0 == id {
            return Some(queue.delayed);
        }
        queue.messages.binary_search_by_key(&(id.event, id.index), |(id, _)| (id.event, id.index)).ok()
    }

    pub(crate) fn copy(&self, link: usize, position: usize) -> AnyMessage {
        (*self.queues[link].messages[position].1).duplicate()
    }

    pub(crate) fn remove(&mut self, link: usize, position: usize) -> AnyMessage {
        let queue = &mut self.queues[link];
        let removed = if position == 0 { queue.messages.pop_front() } else { queue.messages.remove(position) };
        let delayed = if position < queue.delayed { queue.delayed - 1 } else { queue.delayed };
        self.in_flight -= 1;
        self.delay(link, delayed);
        removed.expect("the position exists").1
    }

    pub(crate) fn clear(&mut self, link: usize) {
        self.in_flight -= self.len(link);
        self.queues[link].messages.clear();
        self.delay(link, 0);
    }

    /// Sets the number of messages at the front of a link that are delayed.
    pub(crate) fn delay(&mut self, link: usize, count: usize) {
        let queue = &mut self.queues[link];
        queue.delayed = count;
        let bit = 1 << link;
        self.ready = if count < queue.messages.len() { self.ready | bit } else { self.ready & !bit };
        self.delayed = if count > 0 { self.delayed | bit } else { self.delayed & !bit };
    }

    /// Returns the oldest message on these links, which must all be ready.
    pub(crate) fn oldest(&self, links: LinkSet) -> Option<MessageId> {
        let mut oldest: Option<MessageId> = None;
        for link in members(links) {
            let id = self.id(link, self.first_ready(link));
            if oldest.is_none_or(|oldest| id.event < oldest.event) {
                oldest = Some(id);
            }
        }
        oldest
    }
}

/// Returns the links in a set.
pub(crate) fn members(mut set: LinkSet) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        if set == 0 {
            return None;
        }
        let link = set.trailing_zeros() as usize;
        set &= set - 1;
        Some(link)
    })
}
