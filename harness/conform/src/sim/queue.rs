//! The event queue of a simulated run.

use std::collections::BTreeMap;

/// Entries by their time, and those of the same time in the order in which they were entered.
///
/// It is a map and not a heap, so that cancelled entries can be removed: the run is quiet when none is left.
pub(super) struct EventQueue<T> {
    order: Order,
    slots: Vec<Option<T>>,
}

/// The time of an entry in nanoseconds, and the number of entries added before it.
pub(super) type QueueKey = (u64, u64);

/// The order of the slots. It is compiled once for all types of entries.
#[derive(Default)]
struct Order {
    slots: BTreeMap<QueueKey, usize>,
    free: Vec<usize>,
    entered: u64,
}

impl<T> EventQueue<T> {
    pub(super) fn new() -> Self {
        Self { order: Order::default(), slots: Vec::new() }
    }

    pub(super) fn enter(&mut self, at: u64, entry: T) -> QueueKey {
        let (key, slot) = self.order.enter(at);
        match self.slots.get_mut(slot) {
            Some(free) => *free = Some(entry),
            None => self.slots.push(Some(entry)),
        }
        key
    }

    /// Returns the place of the first entry.
    pub(super) fn first(&self) -> Option<QueueKey> {
        self.order.first()
    }

    /// Removes the first entry, and returns it with its time.
    pub(super) fn pop(&mut self) -> Option<(u64, T)> {
        let (at, slot) = self.order.pop()?;
        Some((at, self.slots[slot].take()?))
    }

    pub(super) fn remove(&mut self, key: QueueKey) -> Option<T> {
        self.slots[self.order.remove(key)?].take()
    }

    /// Removes the entries for which `is_cancelled` holds.
    pub(super) fn cancel(&mut self, is_cancelled: impl Fn(&T) -> bool) {
        for (key, slot) in self.order.all() {
            if self.slots[slot].as_ref().is_some_and(&is_cancelled) {
                self.remove(key);
            }
        }
    }
}

impl Order {
    /// Returns the place of a new entry, and a slot that is free or one past the last.
    fn enter(&mut self, at: u64) -> (QueueKey, usize) {
        let (key, slot) = ((at, self.entered), self.free.pop().unwrap_or(self.slots.len()));
        self.entered += 1;
        self.slots.insert(key, slot);
        (key, slot)
    }

    fn first(&self) -> Option<QueueKey> {
        self.slots.keys().next().copied()
    }

    fn pop(&mut self) -> Option<(u64, usize)> {
        let ((at, _), slot) = self.slots.pop_first()?;
        self.free.push(slot);
        Some((at, slot))
    }

    fn remove(&mut self, key: QueueKey) -> Option<usize> {
        self.slots.remove(&key).inspect(|&slot| self.free.push(slot))
    }

    fn all(&self) -> Vec<(QueueKey, usize)> {
        self.slots.iter().map(|(&key, &slot)| (key, slot)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_come_by_time_and_then_in_order_of_entry() {
        let mut queue = EventQueue::new();
        let places = [(5, 'a'), (3, 'b'), (5, 'c'), (1, 'd')].map(|(at, entry)| queue.enter(at, entry));
        assert_eq!(queue.remove(places[1]), Some('b'));
        // It takes the slot of `b`, whose place must not remove it.
        queue.enter(5, 'e');
        assert_eq!(queue.remove(places[1]), None);
        queue.cancel(|&entry| entry == 'c');
        let left: String = std::iter::from_fn(|| Some(queue.pop()?.1)).collect();
        assert_eq!(left, "dae");
    }
}
