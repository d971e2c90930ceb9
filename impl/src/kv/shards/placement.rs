//! The placement: the nodes that hold the replicas of each shard. All functions here are pure.

use super::ShardId;
use proofmark_core::NodeId;
use proofmark_ring_core::{Member, Ring, hash};
use serde::{Deserialize, Serialize};
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, VecDeque};

/// The identifier of a replica in its shard's Raft group. A shard never uses one twice, so a node that gets a shard
/// back is a new server to Raft, and cannot break the promises of a replica that it has deleted.
pub(super) type ReplicaId = NodeId;

/// The failure domain of each node on the ring. It is empty if the node is a domain of its own.
pub(super) type Domains = BTreeMap<NodeId, String>;

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Placement {
    /// The number of times that the control group has stored a placement.
    pub(super) number: u64,
    /// The domain that each member has announced. A founder is listed before that, without one.
    pub(super) domains: BTreeMap<NodeId, Option<String>>,
    /// The replicas of each shard. A node that joins has none until it gets a placement from the control group.
    ///
    /// Invariant: otherwise, it has the configured number of shards.
    pub(super) shards: Vec<Replicas>,
}

/// The replicas of one shard, with their nodes.
///
/// Invariant: no replica and no node is listed twice in `voters` and `leaving` together.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Replicas {
    /// The number of times that `voters` has changed.
    pub(super) version: u64,
    /// The replicas that are the group's voters, or will be after the move.
    ///
    /// Invariant: there is at least one.
    pub(super) voters: BTreeMap<ReplicaId, NodeId>,
    /// The replicas that the group may need until the move is complete.
    ///
    /// Invariant: there are none unless `is_moving`.
    pub(super) leaving: BTreeMap<ReplicaId, NodeId>,
    /// Whether the shard's leader has yet to report that the group has these voters.
    pub(super) is_moving: bool,
    /// The first replica that the current move has added. All later ones are new too.
    ///
    /// Invariant: it is at most `next_id`.
    first_added: u16,
    /// The identifier of the next replica.
    ///
    /// Invariant: it exceeds those of all replicas.
    next_id: u16,
}

impl Placement {
    /// Returns the placement of a new cluster. All founders compute it, so shards need not wait for the control group.
    pub(super) fn first(founders: impl Iterator<Item = NodeId>, shards: u16) -> Self {
        let domains: Domains = founders.map(|founder| (founder, String::new())).collect();
        let replicas = |nodes: Vec<NodeId>| Replicas {
            next_id: nodes.len() as u16,
            voters: (0..).map(NodeId).zip(nodes).collect(),
            ..Replicas::default()
        };
        let shards = targets(&domains, shards).into_iter().map(replicas).collect();
        Self { number: 0, domains: domains.into_keys().map(|founder| (founder, None)).collect(), shards }
    }

    /// Returns whether this is a placement of that many shards, in which the invariants of each hold.
    pub(super) fn is_valid(&self, shards: u16) -> bool {
        self.shards.len() == usize::from(shards) && self.shards.iter().all(Replicas::is_valid)
    }

    pub(super) fn get(&self, shard: ShardId) -> Option<&Replicas> {
        self.shards.get(shard.index())
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (ShardId, &Replicas)> {
        (0..).map(ShardId).zip(&self.shards)
    }

    /// Returns whether a node has a replica of any shard.
    pub(super) fn uses(&self, node: NodeId) -> bool {
        self.shards.iter().any(|replicas| replicas.on(node).is_some())
    }

    pub(super) fn moves(&self) -> usize {
        self.shards.iter().filter(|replicas| replicas.is_moving).count()
    }

    /// Drops the leaving replicas of a shard whose group has the voters of `version`, unless these have changed since.
    pub(super) fn finish_move(&mut self, shard: ShardId, version: u64) {
        if let Some(replicas) = self.shards.get_mut(shard.index()).filter(|shard| shard.version == version) {
            replicas.leaving.clear();
            replicas.is_moving = false;
        }
    }

    /// Returns the number of moves that can complete without the dead nodes.
    pub(super) fn active_moves(&self, is_dead: impl Fn(NodeId) -> bool) -> usize {
        self.shards.iter().filter(|replicas| replicas.is_moving && !replicas.is_blocked(&is_dead)).count()
    }

    /// Begins to move up to `room` shards to their targets on `ring`. No move begins that would wait for a dead node.
    ///
    /// Shards with a replica on a node that has left the ring go first. If one of them is moving already, it gets its
    /// new target at once, since it may be waiting for that node.
    pub(super) fn begin_moves(
        &mut self,
        ring: &Domains,
        targets: &[Vec<NodeId>],
        mut room: usize,
        is_dead: impl Fn(NodeId) -> bool,
    ) {
        for is_first_pass in [true, false] {
            for (replicas, target) in self.shards.iter_mut().zip(targets) {
                let is_urgent = replicas.voters.values().any(|node| !ring.contains_key(node));
                if replicas.has_voters(target) || is_urgent != is_first_pass {
                    continue;
                }
                let is_redirected = replicas.is_moving && is_urgent && has_majority(target.iter().copied(), &is_dead);
                let may_begin = room > 0 && (!replicas.is_moving || replicas.is_blocked(&is_dead));
                if (is_redirected || may_begin)
                    && let Some(next) = replicas.moving_to(target)
                    && (is_redirected || !next.is_blocked(&is_dead))
                {
                    *replicas = next;
                    room -= usize::from(may_begin);
                }
            }
        }
    }

    /// Returns the node that should lead each shard.
    ///
    /// A hash picks one of each shard's voters, so that a small change of the placement changes few leaders. Shards
    /// then pass along chains of voters until the leaders are spread as evenly as the placement allows.
    pub(super) fn preferred_leaders(&self) -> Vec<NodeId> {
        let mut led = BTreeMap::<NodeId, Vec<usize>>::new();
        for (shard, replicas) in self.iter() {
            for node in replicas.voters.values() {
                led.entry(*node).or_default();
            }
            let rank = |node: &NodeId| hash([shard.0.to_le_bytes(), node.0.to_le_bytes()].as_flattened());
            let leader = replicas.voters.values().copied().min_by_key(rank).expect("a shard has a voter");
            led.entry(leader).or_default().push(shard.index());
        }
        let nodes: Vec<_> = led.keys().copied().collect();
        let mut has_changed = true;
        // Each chain lowers the sum of the squares of the nodes' numbers of shards, so this ends.
        while std::mem::take(&mut has_changed) {
            for node in &nodes {
                has_changed |= self.shift_leaders_from(*node, &mut led);
            }
        }
        let mut leaders = vec![NodeId::default(); self.shards.len()];
        for (node, shards) in led {
            for shard in shards {
                leaders[shard] = node;
            }
        }
        leaders
    }

    /// Looks for the shortest chain from a node to one that leads at least two shards fewer, in which each node leads a
    /// shard with a voter on the next. Passes these shards on, and returns whether there is such a chain.
    fn shift_leaders_from(&self, first: NodeId, led: &mut BTreeMap<NodeId, Vec<usize>>) -> bool {
        let is_end = |shards: &Vec<usize>| shards.len() + 2 <= led[&first].len();
        if !led.values().any(is_end) {
            return false;
        }
        let mut queue = VecDeque::from([first]);
        // For each node that the search has reached, the node and the shard through which it has.
        let mut reached = BTreeMap::from([(first, None)]);
        let mut last = loop {
            let Some(node) = queue.pop_front() else { return false };
            if is_end(&led[&node]) {
                break node;
            }
            for &shard in &led[&node] {
                for &next in self.shards[shard].voters.values() {
                    if let Entry::Vacant(entry) = reached.entry(next) {
                        entry.insert(Some((node, shard)));
                        queue.push_back(next);
                    }
                }
            }
        };
        while let Some((previous, shard)) = reached[&last] {
            led.entry(previous).or_default().retain(|other| *other != shard);
            led.entry(last).or_default().push(shard);
            last = previous;
        }
        true
    }
}

impl Replicas {
    /// Returns the voters and the leaving replicas, with their nodes.
    pub(super) fn all(&self) -> impl Iterator<Item = (ReplicaId, NodeId)> {
        self.voters.iter().chain(&self.leaving).map(|(id, node)| (*id, *node))
    }

    /// Returns the replica that a node has.
    pub(super) fn on(&self, node: NodeId) -> Option<ReplicaId> {
        self.all().find(|(_, holder)| *holder == node).map(|(id, _)| id)
    }

    fn is_valid(&self) -> bool {
        let is_listed_once =
            |id, node| self.all().filter(|(other, holder)| *other == id || *holder == node).count() == 1;
        !self.voters.is_empty()
            && (self.is_moving || self.leaving.is_empty())
            && self.first_added <= self.next_id
            && self.all().all(|(id, node)| id.0 < self.next_id && is_listed_once(id, node))
    }

    fn has_voters(&self, nodes: &[NodeId]) -> bool {
        self.voters.len() == nodes.len() && self.voters.values().all(|node| nodes.contains(node))
    }

    /// Returns the next version, with these nodes as its voters. One that has a leaving replica keeps it, with its log
    /// and its votes. A shard that has used up its identifiers or versions has no next version.
    fn moving_to(&self, nodes: &[NodeId]) -> Option<Self> {
        let added: Vec<_> = nodes.iter().copied().filter(|node| self.on(*node).is_none()).collect();
        let next_id = self.next_id.checked_add(added.len() as u16)?;
        let first_added = if self.is_moving { self.first_added } else { self.next_id };
        let all = self.all().chain((self.next_id..next_id).map(NodeId).zip(added));
        let (voters, leaving) = all.partition(|(_, node)| nodes.contains(node));
        Some(Self { version: self.version.checked_add(1)?, voters, leaving, is_moving: true, first_added, next_id })
    }

    /// Returns whether the move needs a dead node. Each added replica must catch up, and joint consensus needs a
    /// majority of the old voters and one of the new ones.
    fn is_blocked(&self, is_dead: &impl Fn(NodeId) -> bool) -> bool {
        let old = self.all().filter(|(id, _)| id.0 < self.first_added).map(|(_, node)| node);
        self.voters.range(NodeId(self.first_added)..).any(|(_, node)| is_dead(*node))
            || !has_majority(old, is_dead)
            || !has_majority(self.voters.values().copied(), is_dead)
    }
}

/// Returns whether more than half of these nodes are not dead.
pub(super) fn has_majority(nodes: impl Iterator<Item = NodeId>, is_dead: &impl Fn(NodeId) -> bool) -> bool {
    nodes.map(|node| if is_dead(node) { -1 } else { 1 }).sum::<i32>() > 0
}

/// Returns the nodes that the ring wants for each shard. An empty ring gives an empty list.
pub(super) fn targets(ring: &Domains, shards: u16) -> Vec<Vec<NodeId>> {
    let member = |(node, domain): (&NodeId, &String)| match Member::new(node.to_string()) {
        member if domain.is_empty() => member,
        member => member.with_domain(domain),
    };
    let Ok(ring) = Ring::new(ring.iter().map(member)) else { return Vec::new() };
    let node = |member: &Member| NodeId(member.name().parse().expect("a member is named after its node"));
    let target = |shard| ring.replicas(format!("shard-{shard}").as_bytes(), REPLICAS).into_iter().map(node).collect();
    (0..shards).map(target).collect()
}

/// The number of replicas of a shard, if there are that many nodes.
pub(super) const REPLICAS: usize = 3;

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    fn ring(nodes: impl IntoIterator<Item = u16>) -> Domains {
        nodes.into_iter().map(|node| (NodeId(node), String::new())).collect()
    }

    fn nodes(replicas: &Replicas) -> BTreeSet<NodeId> {
        replicas.voters.values().copied().collect()
    }

    fn begin(placement: &mut Placement, ring: &Domains, most: usize) {
        let room = most - placement.moves();
        placement.begin_moves(ring, &targets(ring, placement.shards.len() as u16), room, |_| false);
    }

    /// Completes all moves, two at a time.
    fn settle(mut placement: Placement, ring: &Domains) -> Placement {
        let targets = targets(ring, placement.shards.len() as u16);
        loop {
            placement.begin_moves(ring, &targets, 2, |_| false);
            let moving = placement.iter().filter(|(_, replicas)| replicas.is_moving);
            let moving: Vec<_> = moving.map(|(shard, replicas)| (shard, replicas.version)).collect();
            assert!(moving.len() <= 2);
            if moving.is_empty() {
                return placement;
            }
            for (shard, version) in moving {
                placement.finish_move(shard, version);
            }
        }
    }

    #[test]
    fn replicas_end_up_in_distinct_domains() {
        let racks: Domains = (0..9).map(|node| (NodeId(node), format!("rack-{}", node % 3))).collect();
        for replicas in settle(Placement::first(racks.keys().copied(), 64), &racks).shards {
            assert_eq!(nodes(&replicas).iter().map(|node| &racks[node]).collect::<BTreeSet<_>>().len(), 3);
        }
    }

    #[test]
    fn only_the_replicas_of_a_node_that_joins_or_leaves_move() {
        let five = Placement::first((0..5).map(NodeId), 128);
        assert_eq!(settle(five.clone(), &ring(0..5)), five);
        let six = settle(five.clone(), &ring(0..6));
        let five_again = settle(six.clone(), &ring(0..5));
        for ((before, with), after) in five.shards.iter().zip(&six.shards).zip(&five_again.shards) {
            assert!(nodes(with).difference(&nodes(before)).all(|node| *node == NodeId(5)));
            assert_eq!(nodes(after), nodes(before));
            // A node that gets a shard back gets a new replica.
            let has_moved = with.on(NodeId(5)).is_some();
            assert_eq!(after.voters.contains_key(&NodeId(4)), has_moved);
            assert_eq!(after.version, 2 * u64::from(has_moved));
        }
        let moved = six.shards.iter().filter(|replicas| replicas.version > 0).count();
        assert!((48..=80).contains(&moved), "{moved} replicas have moved; the ideal is 64");
    }

    #[test]
    fn leaders_are_spread_evenly() {
        for (count, shards) in [(1, 4), (3, 16), (4, 8), (5, 16), (5, 256), (20, 200), (100, 1_000)] {
            let placement = Placement::first((0..count).map(NodeId), shards);
            let leaders = placement.preferred_leaders();
            assert!(leaders.iter().zip(&placement.shards).all(|(leader, replicas)| replicas.on(*leader).is_some()));
            let loads = (0..count).map(|node| leaders.iter().filter(|leader| leader.0 == node).count());
            let spread = loads.clone().max().unwrap() - loads.min().unwrap();
            assert!(spread <= 1, "{count} nodes, {shards} shards: {spread}");
        }
    }

    #[test]
    fn a_move_to_a_node_that_leaves_gets_another_target() {
        let first = Placement::first((0..3).map(NodeId), 16);
        let mut placement = first.clone();
        begin(&mut placement, &ring(0..4), 1);
        let (shard, _) = placement.iter().find(|(_, replicas)| replicas.is_moving).unwrap();
        begin(&mut placement, &ring(0..3), 1);
        // The report of the first move is late.
        placement.finish_move(shard, 1);
        let replicas = placement.get(shard).unwrap();
        assert_eq!(replicas.voters, first.get(shard).unwrap().voters);
        assert_eq!(replicas.leaving, [(NodeId(3), NodeId(3))].into());
        placement.finish_move(shard, 2);
        assert!(!placement.uses(NodeId(3)) && placement.moves() == 0);
    }

    #[test]
    fn a_move_whose_destination_dies_frees_its_place_and_takes_a_target_without_that_node() {
        let mut placement = Placement::first((0..3).map(NodeId), 16);
        begin(&mut placement, &ring(0..4), 16);
        let moves = placement.moves();
        let is_dead = |node| node == NodeId(3);
        // A dead replica that stays or leaves does not block a move.
        assert_eq!(placement.active_moves(|node| node == NodeId(0)), moves);
        assert_eq!(placement.active_moves(is_dead), 0);
        let ring = ring(0..6);
        let targets = targets(&ring, 16);
        placement.begin_moves(&ring, &targets, 16, is_dead);
        assert!(placement.shards.iter().any(|replicas| replicas.leaving.values().any(|node| is_dead(*node))));
        for (replicas, target) in placement.shards.iter().zip(&targets) {
            assert!(replicas.has_voters(target) || target.contains(&NodeId(3)));
        }
    }

    #[test]
    fn shards_of_a_node_that_leaves_go_first_and_none_goes_to_a_dead_node() {
        let mut placement = Placement::first((0..5).map(NodeId), 64);
        let ring = ring(1..7);
        placement.begin_moves(&ring, &targets(&ring, 64), 4, |node| node == NodeId(6));
        let moving: Vec<_> = placement.shards.iter().filter(|replicas| replicas.is_moving).collect();
        assert_eq!(moving.len(), 4);
        assert!(moving.iter().all(|replicas| replicas.leaving.values().any(|node| *node == NodeId(0))));
        assert!(!placement.uses(NodeId(6)));
    }
}
