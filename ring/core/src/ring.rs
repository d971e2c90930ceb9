//! The ring of Karger et al., *Consistent Hashing and Random Trees* (1997).

use crate::arcs::{Arcs, VirtualNode};
use crate::preference::PreferenceList;
use crate::replicas::Domains;
use crate::{Error, Member, hash};
use std::fmt::{self, Write};
use std::ops::RangeInclusive;

/// An immutable ring of weighted members. To change the members, build another ring.
///
/// Virtual node `i` of a member is at the [`hash`] of `{name}#{i}`. A key belongs to the nearest virtual node *in
/// either direction*. Compared with taking the successor, this halves the variance of the load. Ties go to the lowest
/// name, so the order in which members are given does not matter.
#[derive(Clone, PartialEq, Eq)]
pub struct Ring {
    members: Vec<Member>,
    nodes: Vec<VirtualNode>,
    arcs: Arcs,
    domains: Domains,
}

/// An arc whose owner differs between two rings.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Handoff<'a> {
    /// The positions that move.
    pub arc: RangeInclusive<u64>,
    /// Their owner on the old ring.
    pub from: &'a Member,
    /// Their owner on the new ring.
    pub to: &'a Member,
}

impl Ring {
    /// Name of the placement algorithm. Store it with placed data, and compare it between clients.
    pub const ALGORITHM: &str = "ring-xxh3-v1";
    /// Number of virtual nodes per unit of weight that [`Ring::new`] uses.
    pub const DEFAULT_VIRTUAL_NODES: u32 = 160;
    /// Largest number of members.
    pub const MAX_MEMBERS: usize = 1 << 16;
    /// Largest number of virtual nodes of all members together.
    pub const MAX_VIRTUAL_NODES: u64 = 1 << 22;

    /// Builds a ring with [`Ring::DEFAULT_VIRTUAL_NODES`] virtual nodes per unit of weight.
    ///
    /// # Errors
    /// If there are no members, a name is empty or repeated, a weight is 0, or a limit is exceeded.
    pub fn new(members: impl IntoIterator<Item = Member>) -> Result<Self, Error> {
        Self::with_virtual_nodes(members, Self::DEFAULT_VIRTUAL_NODES)
    }

    /// Builds a ring with `per_weight` virtual nodes per unit of weight. All clients must use the same number.
    ///
    /// # Errors
    /// Like [`Ring::new`], and if `per_weight` is 0.
    pub fn with_virtual_nodes(members: impl IntoIterator<Item = Member>, per_weight: u32) -> Result<Self, Error> {
        let mut members: Vec<_> = members.into_iter().take(Self::MAX_MEMBERS + 1).collect();
        members.sort_unstable();
        validate(&members)?;
        let count = total_weight(&members).saturating_mul(per_weight.into());
        if !(1..=Self::MAX_VIRTUAL_NODES).contains(&count) {
            return Err(Error::VirtualNodes(count));
        }

        let mut nodes = Vec::with_capacity(count as usize);
        let mut label = String::new();
        for (number, member) in (0..=u16::MAX).zip(&members) {
            for i in 0..member.weight() * per_weight {
                label.clear();
                write!(label, "{}#{i}", member.name()).expect("writing to a string succeeds");
                nodes.push(VirtualNode { position: hash(label.as_bytes()), member: number });
            }
        }
        Ok(Self::from_nodes(members, nodes))
    }

    fn from_nodes(members: Vec<Member>, mut nodes: Vec<VirtualNode>) -> Self {
        nodes.sort_unstable();
        Self { arcs: Arcs::new(&nodes), domains: Domains::new(&members), members, nodes }
    }

    /// Returns the members, sorted by name.
    pub fn members(&self) -> &[Member] {
        &self.members
    }

    /// Returns the owner of a key, in constant expected time and without allocating.
    #[inline]
    pub fn owner(&self, key: &[u8]) -> &Member {
        self.owner_at(hash(key))
    }

    /// Returns the owner of a position.
    #[inline]
    pub fn owner_at(&self, position: u64) -> &Member {
        self.member(self.arcs.owner(position))
    }

    /// Returns all members, ordered by their distance from a key.
    ///
    /// The first is the owner. Each other one becomes the owner if those before it leave.
    pub fn preference_list(&self, key: &[u8]) -> impl Iterator<Item = &Member> + use<'_> {
        self.preference_list_at(hash(key)).map(|number| self.member(number))
    }

    /// Returns `count` distinct members for a key, or all members if there are fewer. The first is the owner.
    ///
    /// They are the first members of the [preference list](Ring::preference_list) that are in distinct failure domains.
    /// If `count` exceeds [`Ring::domain_count`], no domain gets another replica while one with fewer has a member
    /// left. A higher `count` only appends to the result.
    pub fn replicas(&self, key: &[u8], count: usize) -> Vec<&Member> {
        let replicas = self.domains.choose(self.preference_list_at(hash(key)), count);
        replicas.map(|number| self.member(number)).collect()
    }

    /// Returns the number of failure domains. A member without a domain counts as one.
    pub fn domain_count(&self) -> usize {
        self.domains.count()
    }

    /// Returns the arcs with their owners, in ascending order from 0 to `u64::MAX`.
    ///
    /// Consecutive arcs have different owners. An arc that wraps around is returned in two parts, first and last.
    pub fn arcs(&self) -> impl Iterator<Item = (RangeInclusive<u64>, &Member)> {
        self.arcs.iter().map(|(arc, owner)| (arc, self.member(owner)))
    }

    /// Returns each member, sorted by name, with the fraction of all positions that it owns.
    pub fn shares(&self) -> impl Iterator<Item = (&Member, f64)> {
        let mut shares = vec![0.0; self.members.len()];
        for (arc, owner) in self.arcs.iter() {
            shares[usize::from(owner)] += fraction(&arc);
        }
        self.members.iter().zip(shares)
    }

    /// Returns the arcs whose owner has another name on the ring `new`, in ascending order.
    pub fn handoffs<'a>(&'a self, new: &'a Self) -> impl Iterator<Item = Handoff<'a>> {
        let (mut old, mut new) = (self.arcs().peekable(), new.arcs().peekable());
        let overlaps = std::iter::from_fn(move || {
            let ((old_arc, from), (new_arc, to)) = (old.peek()?.clone(), new.peek()?.clone());
            let arc = *old_arc.start().max(new_arc.start())..=*old_arc.end().min(new_arc.end());
            old.next_if(|_| old_arc.end() == arc.end());
            new.next_if(|_| new_arc.end() == arc.end());
            Some(Handoff { arc, from, to })
        });
        overlaps.filter(|handoff| handoff.from.name() != handoff.to.name())
    }

    pub(crate) fn preference_list_at(&self, position: u64) -> PreferenceList<'_> {
        PreferenceList::new(&self.nodes, self.members.len(), position)
    }

    #[inline]
    pub(crate) fn member(&self, number: u16) -> &Member {
        &self.members[usize::from(number)]
    }
}

impl Handoff<'_> {
    /// Returns the fraction of all positions that the arc covers.
    pub fn share(&self) -> f64 {
        fraction(&self.arc)
    }
}

impl fmt::Debug for Ring {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut ring = f.debug_struct("Ring");
        ring.field("members", &self.members).field("virtual_nodes", &self.nodes.len()).finish_non_exhaustive()
    }
}

/// Checks members that are sorted by name.
fn validate(members: &[Member]) -> Result<(), Error> {
    if members.is_empty() {
        return Err(Error::NoMembers);
    }
    if members.len() > Ring::MAX_MEMBERS {
        return Err(Error::TooManyMembers);
    }
    for member in members {
        if !(1..=Member::MAX_NAME_LEN).contains(&member.name().len()) {
            return Err(Error::NameLength(member.name().len()));
        }
        if member.weight() == 0 {
            return Err(Error::ZeroWeight(member.name().to_owned()));
        }
    }
    match members.windows(2).find(|pair| pair[0].name() == pair[1].name()) {
        Some(pair) => Err(Error::DuplicateName(pair[0].name().to_owned())),
        None => Ok(()),
    }
}

pub(crate) fn total_weight(members: &[Member]) -> u64 {
    members.iter().map(|member| u64::from(member.weight())).sum()
}

fn fraction(arc: &RangeInclusive<u64>) -> f64 {
    ((arc.end() - arc.start()) as f64 + 1.0) / 2_f64.powi(64)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Hashed positions almost never collide or tie, so these are chosen: adjacent, equidistant and around zero.
    const POSITIONS: [u64; 7] = [0, 1, 4, 1 << 63, (1 << 63) + 2, u64::MAX - 1, u64::MAX];

    #[test]
    fn every_small_layout_follows_the_specification() {
        let offsets = [0, 1, 2, 1_u64.wrapping_neg(), 2_u64.wrapping_neg()];
        let landmarks = [0, 3, 1 << 62, 1 << 63, (1 << 63) + 3, 3 << 62];
        let probes: Vec<u64> = landmarks.iter().flat_map(|at| offsets.map(|by| by.wrapping_add(*at))).collect();

        for holders in [&[0][..], &[0, 0], &[0, 1], &[0, 1, 2], &[0, 1, 1, 2], &[0, 0, 1, 2]] {
            let members: Vec<_> = (0..=holders[holders.len() - 1]).map(|n: u16| Member::new(n.to_string())).collect();
            for layout in 0..POSITIONS.len().pow(holders.len() as u32) {
                let position = |digit| POSITIONS[layout / POSITIONS.len().pow(digit) % POSITIONS.len()];
                let nodes =
                    (0..).zip(holders).map(|(digit, &member)| VirtualNode { position: position(digit), member });
                let ring = Ring::from_nodes(members.clone(), nodes.collect());
                let bounds = ring.arcs().flat_map(|(arc, _)| [*arc.start(), *arc.end()]);
                for probe in bounds.chain(probes.iter().copied()) {
                    let expected = by_distance(&ring.nodes, probe);
                    assert_eq!(ring.arcs.owner(probe), expected[0], "{:?} at {probe}", ring.nodes);
                    assert_eq!(ring.preference_list_at(probe).collect::<Vec<_>>(), expected, "{:?}", ring.nodes);
                }
            }
        }
    }

    fn by_distance(nodes: &[VirtualNode], position: u64) -> Vec<u16> {
        let distance = |at: u64| at.wrapping_sub(position).min(position.wrapping_sub(at));
        let mut nodes = nodes.to_vec();
        nodes.sort_by_key(|node| (distance(node.position), node.member));
        let mut members = Vec::new();
        for node in nodes {
            if !members.contains(&node.member) {
                members.push(node.member);
            }
        }
        members
    }
}
