//! Mirrokni, Thorup and Zadimoghaddam, *Consistent Hashing with Bounded Loads* (2018).

use crate::ring::total_weight;
use crate::{Error, Member, Ring, hash};

/// A ring on which a key goes to the first member of its preference list that is not full.
///
/// With `total` keys, a member's capacity is `ceil(percent / 100 * total * weight / total weight)`. A lower limit
/// gives a better balance and sends more keys away from their owners.
///
/// ```
/// # use proofmark_ring_core as proofmark_ring;
/// use proofmark_ring::{BoundedLoads, Member, Ring};
///
/// let ring = Ring::new(["a", "b", "c", "d"].map(Member::new))?;
/// let mut balancer = BoundedLoads::new(&ring, 125)?;
/// for _ in 0..80 {
///     balancer.acquire(b"hot key");
/// }
/// assert_eq!(balancer.loads().map(|(_, load)| load).max(), Some(25));
/// # Ok::<(), proofmark_ring::Error>(())
/// ```
#[derive(Clone, Debug)]
pub struct BoundedLoads<'a> {
    ring: &'a Ring,
    percent: u32,
    total_weight: u64,
    loads: Vec<u64>,
    total_load: u64,
}

impl<'a> BoundedLoads<'a> {
    /// Starts without load. `percent` is the limit relative to a member's fair share, such as 125.
    ///
    /// # Errors
    /// If `percent` is below 100.
    pub fn new(ring: &'a Ring, percent: u32) -> Result<Self, Error> {
        if percent < 100 {
            return Err(Error::LoadLimit(percent));
        }
        let members = ring.members();
        Ok(Self { ring, percent, total_weight: total_weight(members), loads: vec![0; members.len()], total_load: 0 })
    }

    /// Adds one unit of load, such as a request, and returns the member that takes it.
    ///
    /// The result depends on the current loads, so the caller must remember it for [`release`](Self::release).
    pub fn acquire(&mut self, key: &[u8]) -> &'a Member {
        self.place(hash(key), self.total_load + 1)
    }

    /// Adds one unit of load for each key, and returns their members in the order of `keys`.
    ///
    /// The keys are placed in the order of their positions, with the capacities for the final load. Clients that start
    /// without load and have the same set of keys therefore get the same result.
    pub fn acquire_all<K: AsRef<[u8]>>(&mut self, keys: &[K]) -> Vec<&'a Member> {
        let total = self.total_load + keys.len() as u64;
        let mut order: Vec<_> = keys.iter().map(K::as_ref).zip(0..).map(|(key, i)| (hash(key), key, i)).collect();
        order.sort_unstable();
        let mut members = vec![self.ring.member(0); keys.len()];
        for (position, _, i) in order {
            members[i] = self.place(position, total);
        }
        members
    }

    /// Removes one unit of load from the member with this name.
    ///
    /// Other load stays where it is, so members may be above the new, lower capacity. They get no load until they are
    /// below it.
    ///
    /// # Errors
    /// If there is no such member, or it has no load.
    pub fn release(&mut self, name: &str) -> Result<(), Error> {
        match self.ring.members().binary_search_by_key(&name, Member::name) {
            Ok(number) if self.loads[number] > 0 => {
                self.loads[number] -= 1;
                self.total_load -= 1;
                Ok(())
            }
            _ => Err(Error::NoLoad(name.to_owned())),
        }
    }

    /// Returns each member, sorted by name, with its load.
    pub fn loads(&self) -> impl Iterator<Item = (&'a Member, u64)> {
        self.ring.members().iter().zip(self.loads.iter().copied())
    }

    fn place(&mut self, position: u64, total: u64) -> &'a Member {
        // For integers, `load < ceil(a / b)` is equivalent to `load * b < a`.
        let has_room = |&number: &u16| {
            let (load, weight) = (self.loads[usize::from(number)], self.ring.member(number).weight());
            u128::from(load) * 100 * u128::from(self.total_weight)
                < u128::from(self.percent) * u128::from(total) * u128::from(weight)
        };
        let number = self.ring.preference_list_at(position).find(has_room);
        let number = number.expect("the capacities add up to more than the current load");
        self.loads[usize::from(number)] += 1;
        self.total_load += 1;
        self.ring.member(number)
    }
}
