//! A breadth-first search of states that are explored on demand.

use super::{Edge, StateId, Walk};
use std::collections::VecDeque;

/// The order in which a search visits states: breadth first, each with the way there.
pub struct Breadth {
    /// The states in the order in which they were met, each with the place of the one before it and the edge between.
    met: Vec<(StateId, Option<(usize, Edge)>)>,
    /// Distance of each state from a start state.
    depths: Vec<u32>,
    seen: Vec<bool>,
    next: usize,
}

impl Breadth {
    /// A search from some states.
    pub fn from(walk: &Walk, start: &[StateId]) -> Self {
        let mut breadth = Self { met: Vec::new(), depths: Vec::new(), seen: vec![false; walk.met()], next: 0 };
        for &id in start {
            breadth.offer(id, None);
        }
        breadth
    }

    /// Adds a state to the queue unless it was reached before. Returns whether it is new.
    pub fn offer(&mut self, id: StateId, from: Option<(usize, Edge)>) -> bool {
        if self.seen.len() <= id {
            self.seen.resize((id + 1).next_power_of_two(), false);
        }
        let is_new = !std::mem::replace(&mut self.seen[id], true);
        if is_new {
            self.met.push((id, from));
            self.depths.push(from.map_or(0, |(before, _)| self.depths[before] + 1));
        }
        is_new
    }

    /// The next state to be expanded, by its place in the order.
    pub fn take(&mut self) -> Option<(usize, StateId)> {
        let (id, _) = *self.met.get(self.next)?;
        self.next += 1;
        Some((self.next - 1, id))
    }

    /// Adds the successors of the state at a place of the order.
    pub fn expand(&mut self, walk: &mut Walk, place: usize) {
        for &edge in walk.edges(self.met[place].0).iter() {
            if let Some(to) = edge.to() {
                self.offer(to, Some((place, edge)));
            }
        }
    }

    /// Number of steps from a start to the state at a place.
    pub fn depth(&self, place: usize) -> u32 {
        self.depths[place]
    }

    /// Number of states reached.
    pub fn len(&self) -> usize {
        self.met.len()
    }

    /// Returns whether no state was reached.
    pub fn is_empty(&self) -> bool {
        self.met.is_empty()
    }

    /// The state at a place, and how it was reached.
    pub fn at(&self, place: usize) -> (StateId, Option<(usize, Edge)>) {
        self.met[place]
    }

    /// The edges that lead from a start to the state at a place, each with the state that it leaves.
    pub fn way(&self, place: usize) -> (StateId, VecDeque<(StateId, Edge)>) {
        let mut at = place;
        let mut way = VecDeque::new();
        while let (_, Some((before, edge))) = self.met[at] {
            way.push_front((self.met[before].0, edge));
            at = before;
        }
        (self.met[at].0, way)
    }
}
