//! The order of events that several nodes have recorded.

use std::collections::{BTreeSet, HashMap, HashSet, VecDeque};
use std::hash::Hash;

/// Puts events in an order in which each message is sent before it is received. The events of a node keep their order.
/// Clocks play no part.
///
/// `node` returns the node of an event, `sent` and `received` the messages. A message that nobody sends does not hold up
/// its receiver for ever: it comes as late as possible.
pub fn in_causal_order<E, M: Hash + Eq>(
    events: Vec<E>,
    node: impl Fn(&E) -> usize,
    sent: impl Fn(&E) -> Vec<M>,
    received: impl Fn(&E) -> Option<M>,
) -> Vec<E> {
    let nodes = events.iter().map(|event| node(event) + 1).max().unwrap_or(0);
    let mut queues: Vec<VecDeque<(usize, E)>> = (0..nodes).map(|_| VecDeque::new()).collect();
    for (place, event) in events.into_iter().enumerate() {
        queues[node(&event)].push_back((place, event));
    }
    // The nodes whose next event can be taken, and those that wait for a message, by the place of that event.
    let heads = queues.iter().enumerate().filter_map(|(at, queue)| Some((queue.front()?.0, at)));
    let (mut ready, mut blocked): (BTreeSet<_>, BTreeSet<(usize, usize)>) = (heads.collect(), BTreeSet::new());
    let (mut known, mut waiting) = (HashSet::new(), HashMap::<M, Vec<(usize, usize)>>::new());
    let mut ordered = Vec::new();
    loop {
        let (next, forced) = match ready.pop_first() {
            Some(next) => (next, false),
            None => match blocked.pop_first() {
                Some(next) => (next, true),
                None => return ordered,
            },
        };
        let queue = &mut queues[next.1];
        let Some((_, event)) = queue.front() else { continue };
        if !forced
            && let Some(message) = received(event)
            && !known.contains(&message)
        {
            waiting.entry(message).or_default().push(next);
            blocked.insert(next);
            continue;
        }
        let Some((_, event)) = queue.pop_front() else { continue };
        if let Some(&(place, _)) = queue.front() {
            ready.insert((place, next.1));
        }
        for message in sent(&event) {
            for waits in waiting.remove(&message).into_iter().flatten() {
                // One that was taken by force no longer waits.
                if blocked.remove(&waits) {
                    ready.insert(waits);
                }
            }
            known.insert(message);
        }
        ordered.push(event);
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
