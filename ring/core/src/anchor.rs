//! Mendelson et al., *`AnchorHash`: A Scalable Consistent Hash* (2021), in its array form.

use crate::{Error, hash};

/// Consistent hashing over numbered buckets of equal weight, without virtual nodes.
///
/// Every working bucket gets the same share of the keys. Any bucket can be removed. Changes take constant time, and
/// the state is at most 20 bytes per bucket of capacity.
///
/// Unlike on a [`Ring`](crate::Ring), placement depends on the order of removals. Clients agree if they have the same
/// [`capacity`](Self::capacity) and the same list of [`removed`](Self::removed) buckets.
///
/// ```
/// # use proofmark_ring_core as proofmark_ring;
/// let mut anchor = proofmark_ring::Anchor::new(5, 8)?;
/// let bucket = anchor.bucket(b"user:1");
/// anchor.remove(bucket)?;
/// assert_ne!(anchor.bucket(b"user:1"), bucket);
/// assert_eq!(anchor.add()?, bucket);
/// assert_eq!(anchor.bucket(b"user:1"), bucket);
/// # Ok::<(), proofmark_ring::Error>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Anchor {
    /// The paper's `A`: 0 for a working bucket, else the number of buckets that were working after its removal.
    remaining: Vec<u32>,
    /// `K`: the bucket that took the place of a removed bucket in `working`.
    successor: Vec<u32>,
    /// `W`: the working buckets, followed by entries that `add` needs to undo removals.
    working: Vec<u32>,
    /// `L`: the latest index of each bucket in `working`.
    location: Vec<u32>,
    /// `R`: the stack of removed buckets.
    removed: Vec<u32>,
}

impl Anchor {
    /// Name of the placement algorithm. Store it with placed data, and compare it between clients.
    pub const ALGORITHM: &str = "anchor-xxh3-v1";
    /// Largest capacity.
    pub const MAX_CAPACITY: u32 = 1 << 24;

    /// Starts with the buckets `0..buckets`, and room for `capacity` buckets.
    ///
    /// The capacity cannot change later. A lookup takes about `1 + ln(capacity / buckets)` steps.
    ///
    /// # Errors
    /// Unless `1 <= buckets <= capacity <= MAX_CAPACITY`.
    pub fn new(buckets: u32, capacity: u32) -> Result<Self, Error> {
        if buckets == 0 {
            return Err(Error::NoMembers);
        }
        if !(buckets..=Self::MAX_CAPACITY).contains(&capacity) {
            return Err(Error::Capacity(capacity));
        }
        let mut removed = Vec::with_capacity(capacity as usize);
        removed.extend((buckets..capacity).rev());
        Ok(Self {
            remaining: (0..capacity).map(|bucket| if bucket < buckets { 0 } else { bucket }).collect(),
            successor: (0..capacity).collect(),
            working: (0..capacity).collect(),
            location: (0..capacity).collect(),
            removed,
        })
    }

    /// Returns the working bucket of a key.
    #[inline]
    pub fn bucket(&self, key: &[u8]) -> u32 {
        self.bucket_at(hash(key))
    }

    /// Returns the working bucket for the [`hash`] of a key.
    #[inline]
    pub fn bucket_at(&self, position: u64) -> u32 {
        let mut bucket = scale(position, self.capacity());
        while let remaining @ 1.. = self.remaining[bucket as usize] {
            // Choose among the buckets that were working just after this one was removed.
            bucket = scale(rehash(position, bucket), remaining);
            while self.remaining[bucket as usize] >= remaining {
                bucket = self.successor[bucket as usize];
            }
        }
        bucket
    }

    /// Removes a bucket. Only its keys move, and they spread evenly over the other buckets.
    ///
    /// # Errors
    /// If the bucket is not working, or is the only one.
    pub fn remove(&mut self, bucket: u32) -> Result<(), Error> {
        if !self.is_working(bucket) {
            return Err(Error::NotWorking(bucket));
        }
        let remaining = self.working_count() - 1;
        if remaining == 0 {
            return Err(Error::NoMembers);
        }
        let (last, location) = (self.working[remaining as usize], self.location[bucket as usize]);
        self.working[location as usize] = last;
        self.location[last as usize] = location;
        self.successor[bucket as usize] = last;
        self.remaining[bucket as usize] = remaining;
        self.removed.push(bucket);
        Ok(())
    }

    /// Adds the most recently removed bucket, or else the lowest unused one, and returns it. Keys move only to it.
    ///
    /// # Errors
    /// If all buckets are working.
    pub fn add(&mut self) -> Result<u32, Error> {
        let count = self.working_count();
        let bucket = self.removed.pop().ok_or(Error::Full)?;
        self.location[self.working[count as usize] as usize] = count;
        self.working[self.location[bucket as usize] as usize] = bucket;
        self.successor[bucket as usize] = bucket;
        self.remaining[bucket as usize] = 0;
        Ok(bucket)
    }

    /// Returns whether keys can map to this bucket.
    pub fn is_working(&self, bucket: u32) -> bool {
        self.remaining.get(bucket as usize) == Some(&0)
    }

    /// Returns the number of working buckets.
    pub fn working_count(&self) -> u32 {
        self.capacity() - self.removed.len() as u32
    }

    /// Returns the number of buckets, working or not.
    #[inline]
    pub fn capacity(&self) -> u32 {
        self.remaining.len() as u32
    }

    /// Returns the buckets that are not working, in the order of removal. Unused buckets count as removed.
    ///
    /// To restore the state, call `Anchor::new(capacity, capacity)` and remove these buckets in order.
    pub fn removed(&self) -> &[u32] {
        &self.removed
    }
}

/// Maps a hash to `0..count` without a division.
#[inline]
fn scale(hash: u64, count: u32) -> u32 {
    ((u128::from(hash) * u128::from(count)) >> 64) as u32
}

/// Returns output number `bucket`, counted from 0, of `SplitMix64` with the seed `position`.
#[inline]
fn rehash(position: u64, bucket: u32) -> u64 {
    let z = position.wrapping_add((u64::from(bucket) + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15));
    let z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}
