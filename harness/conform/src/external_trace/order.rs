//! The order of events that several nodes have recorded.

use foldhash::quality::FixedState;
use std::collections::{BTreeSet, HashMap, HashSet, VecDeque};
use std::hash::{BuildHasher, Hash};

/// Puts events in an order in which each message is sent before it is received. The events of a node keep their order.
/// Clocks play no part.
///
/// `node` returns the node of an event, `sent` and `received` the messages. A message that nobody sends does not hold up
/// its receiver for ever: it comes as late as possible.
#[cfg(test)]
pub(super) fn in_causal_order<E, M: Hash + Eq>(
    events: Vec<E>,
    node: impl Fn(&E) -> usize,
    sent: impl Fn(&E) -> Vec<M>,
    received: impl Fn(&E) -> Option<M>,
) -> Vec<E> {
    let nodes = events.iter().map(|event| node(event) + 1).max().unwrap_or(0);
    let mut merge = Merge::new(nodes, usize::MAX);
    for (rank, event) in events.into_iter().enumerate() {
        let (sent, received) = (sent(&event).iter().map(fingerprint).collect(), received(&event));
        let received = received.as_ref().map(fingerprint);
        merge.push(node(&event), Queued { rank, sent, received, bytes: 0, event });
    }
    std::iter::from_fn(|| {
        let (_, node) = merge.first_ready().or_else(|| merge.first_blocked())?;
        Some(merge.pop(node)?.event)
    })
    .collect()
}

/// A hash that stands for a message. With 128 bits, different messages of one trace do not collide in practice.
pub(super) type Fingerprint = u128;

pub(super) fn fingerprint(message: &impl Hash) -> Fingerprint {
    let [high, low] = [0x9e37_79b9_7f4a_7c15, 0xc2b2_ae3d_27d4_eb4f]
        .map(|seed| Fingerprint::from(FixedState::with_seed(seed).hash_one((seed, message))));
    high << 64 | low
}

/// An event that waits for its turn.
pub(super) struct Queued<R, E> {
    /// Of the events that can be next, the one with the lowest rank is.
    pub(super) rank: R,
    pub(super) sent: Vec<Fingerprint>,
    pub(super) received: Option<Fingerprint>,
    /// Length of its line.
    pub(super) bytes: usize,
    pub(super) event: E,
}

/// A queue of events for each node. The first event of a queue is *blocked* until the message that it receives is sent,
/// and otherwise *ready*.
pub(super) struct Merge<R, E> {
    queues: Vec<VecDeque<Queued<R, E>>>,
    /// The nodes whose first event is ready or blocked, by its rank.
    ready: BTreeSet<(R, usize)>,
    blocked: BTreeSet<(R, usize)>,
    /// The blocked nodes, by the message that they wait for.
    waiting: HashMap<Fingerprint, Vec<(R, usize)>, FixedState>,
    /// The messages that were sent. When `recent` has `remembered` of them, it replaces `older`.
    recent: HashSet<Fingerprint, FixedState>,
    older: HashSet<Fingerprint, FixedState>,
    remembered: usize,
    has_forgotten: bool,
    /// Bytes of the events behind the first of each queue.
    backlog: usize,
}

impl<R: Copy + Ord, E> Merge<R, E> {
    /// Returns empty queues. At least the last `remembered` different messages are known to be sent.
    pub(super) fn new(nodes: usize, remembered: usize) -> Self {
        Self {
            queues: (0..nodes).map(|_| VecDeque::new()).collect(),
            ready: BTreeSet::new(),
            blocked: BTreeSet::new(),
            waiting: HashMap::default(),
            recent: HashSet::default(),
            older: HashSet::default(),
            remembered,
            has_forgotten: false,
            backlog: 0,
        }
    }

    pub(super) fn queue(&self, node: usize) -> &VecDeque<Queued<R, E>> {
        &self.queues[node]
    }

    pub(super) fn first_ready(&self) -> Option<(R, usize)> {
        self.ready.first().copied()
    }

    pub(super) fn first_blocked(&self) -> Option<(R, usize)> {
        self.blocked.first().copied()
    }

    pub(super) fn backlog(&self) -> usize {
        self.backlog
    }

    /// Returns whether an event may be blocked although its message was sent.
    pub(super) fn has_forgotten(&self) -> bool {
        self.has_forgotten
    }

    pub(super) fn is_awaited(&self, message: Fingerprint) -> bool {
        self.waiting.contains_key(&message)
    }

    fn is_sent(&self, message: Fingerprint) -> bool {
        self.recent.contains(&message) || self.older.contains(&message)
    }

    /// Appends an event to the queue of its node.
    pub(super) fn push(&mut self, node: usize, event: Queued<R, E>) {
        self.backlog += event.bytes;
        self.queues[node].push_back(event);
        if self.queues[node].len() == 1 {
            self.schedule(node);
        }
    }

    /// Takes the first event of a node, even if it is blocked.
    pub(super) fn pop(&mut self, node: usize) -> Option<Queued<R, E>> {
        let first = self.queues[node].pop_front()?;
        let key = (first.rank, node);
        if !self.ready.remove(&key)
            && let Some(message) = first.received
        {
            self.blocked.remove(&key);
            let mut others = self.waiting.remove(&message).unwrap_or_default();
            others.retain(|other| *other != key);
            self.waiting.extend((!others.is_empty()).then_some((message, others)));
        }
        first.sent.iter().for_each(|&message| self.send(message));
        self.schedule(node);
        Some(first)
    }

    /// Notes that a message was sent, which unblocks its receivers.
    pub(super) fn send(&mut self, message: Fingerprint) {
        for key in self.waiting.remove(&message).into_iter().flatten() {
            self.blocked.remove(&key);
            self.ready.insert(key);
        }
        if self.recent.len() == self.remembered {
            self.has_forgotten |= !self.older.is_empty();
            std::mem::swap(&mut self.recent, &mut self.older);
            self.recent.clear();
        }
        self.recent.insert(message);
    }

    /// Drops all events of a node but the first, and returns their number.
    pub(super) fn drop_backlog(&mut self, node: usize) -> usize {
        let dropped = self.queues[node].split_off(1);
        self.queues[node].shrink_to_fit();
        self.backlog -= dropped.iter().map(|event| event.bytes).sum::<usize>();
        dropped.len()
    }

    /// Marks the event that has become the first of a node as ready or blocked.
    fn schedule(&mut self, node: usize) {
        let Some(&Queued { rank, received, bytes, .. }) = self.queues[node].front() else { return };
        self.backlog -= bytes;
        if let Some(message) = received.filter(|&message| !self.is_sent(message)) {
            self.waiting.entry(message).or_default().push((rank, node));
            self.blocked.insert((rank, node));
        } else {
            self.ready.insert((rank, node));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// An event: its node, the message that it sends or receives, and its number at the node.
    type Event = (usize, Option<i32>, usize);

    fn order(events: Vec<Event>) -> Vec<Event> {
        let sent = |event: &Event| event.1.filter(|message| *message > 0).into_iter().collect();
        let received = |event: &Event| event.1.filter(|message| *message < 0).map(|message| -message);
        in_causal_order(events, |event| event.0, sent, received)
    }

    #[test]
    fn a_message_is_received_after_it_is_sent() {
        let files = vec![(0, Some(-1), 0), (0, Some(2), 1), (1, Some(1), 0), (1, Some(-2), 1)];
        assert_eq!(order(files), [(1, Some(1), 0), (0, Some(-1), 0), (0, Some(2), 1), (1, Some(-2), 1)]);
    }

    #[test]
    fn a_message_that_nobody_sends_comes_last() {
        let files = vec![(0, Some(-9), 0), (0, Some(3), 1), (1, None, 0), (2, Some(-3), 0)];
        assert_eq!(order(files), [(1, None, 0), (0, Some(-9), 0), (0, Some(3), 1), (2, Some(-3), 0)]);
    }

    proptest! {
        /// Files of a real run, in whatever order they are read: the run had an order, so one is found.
        #[test]
        fn files_of_a_run_are_merged(
            steps in prop::collection::vec((0..4_usize, any::<prop::sample::Index>(), any::<bool>()), 0..60),
        ) {
            let (mut run, mut sent, mut recorded) = (Vec::new(), Vec::new(), [0; 4]);
            for (node, message, sends) in steps {
                let number = if sends {
                    sent.push(i32::try_from(run.len()).unwrap() + 1);
                    sent.last().copied()
                } else {
                    (!sent.is_empty()).then(|| -message.get(&sent))
                };
                run.push((node, number, recorded[node]));
                recorded[node] += 1;
            }
            let mut files = run.clone();
            files.sort_by_key(|event| event.0);
            let merged = order(files);
            prop_assert_eq!(merged.len(), run.len());
            let (mut known, mut next) = (HashSet::new(), [0; 4]);
            for (node, message, at) in merged {
                prop_assert_eq!(at, next[node]);
                next[node] += 1;
                match message {
                    Some(sent) if sent > 0 => drop(known.insert(sent)),
                    Some(received) => prop_assert!(known.contains(&-received)),
                    None => {}
                }
            }
        }
    }
}
