//! A bounded, wait-free queue of numbers for one producer and one consumer.

use std::sync::Arc;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};

#[cfg(test)]
use loom::sync::atomic::AtomicUsize;
#[cfg(not(test))]
use std::sync::atomic::AtomicUsize;

/// Returns the two ends of an empty queue.
///
/// # Panics
/// Unless the capacity is a power of two, which lets the counters wrap around.
pub fn queue(capacity: usize) -> (Producer, Consumer) {
    assert!(capacity.is_power_of_two(), "the capacity must be a power of two");
    let slots = (0..capacity).map(|_| AtomicUsize::new(0)).collect();
    let ring = Arc::new(Ring { slots, head: AtomicUsize::new(0), tail: AtomicUsize::new(0) });
    (Producer { ring: Arc::clone(&ring) }, Consumer { ring })
}

/// The end that adds numbers.
pub struct Producer {
    ring: Arc<Ring>,
}

impl Producer {
    /// Appends a number. Returns false if the queue is full.
    pub fn push(&mut self, number: usize) -> bool {
        let tail = self.ring.tail.load(Relaxed);
        if tail.wrapping_sub(self.ring.head.load(Acquire)) == self.ring.slots.len() {
            return false;
        }

        self.ring.slot(tail).store(number, Relaxed);
        self.ring.tail.store(tail.wrapping_add(1), Release);
        true
    }
}

/// The end that removes numbers.
pub struct Consumer {
    ring: Arc<Ring>,
}

impl Consumer {
    /// Removes the oldest number, if there is one.
    pub fn pop(&mut self) -> Option<usize> {
        let head = self.ring.head.load(Relaxed);
        if head == self.ring.tail.load(Acquire) {
            return None;
        }

        let number = self.ring.slot(head).load(Relaxed);
        self.ring.head.store(head.wrapping_add(1), Release);
        Some(number)
    }
}

struct Ring {
    slots: Box<[AtomicUsize]>,
    /// Count of removed numbers. Only the consumer writes it, which hands a slot to the producer.
    head: AtomicUsize,
    /// Count of added numbers. Only the producer writes it, which hands a slot to the consumer.
    tail: AtomicUsize,
}

impl Ring {
    fn slot(&self, count: usize) -> &AtomicUsize {
        &self.slots[count % self.slots.len()]
    }
}

#[cfg(test)]
mod tests;
