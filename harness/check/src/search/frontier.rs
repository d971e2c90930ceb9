//! The frontier: states that were found and are to be expanded.

use crate::identity::estimate_bytes;
use crate::model::{AnyState, Stored};
use std::any::Any;
use std::fmt::Debug;
use std::hash::Hash;

/// Consecutive states of one level, in the order of the search.
///
/// A found state is either kept whole, as its own parent, or as the action by which its parent reached it. Then it is
/// computed again when it is expanded, which saves memory: in a large space fewer parents have a new child than there
/// are new children. Its fingerprint is kept too, since a model may list its actions in another order when it is asked
/// again.
pub(crate) struct Piece {
    /// The number of the first state.
    pub(crate) first: u64,
    /// The parents that were kept.
    pub(crate) parents: Box<dyn States>,
    /// The other parents, which are computed again from the trace log.
    pub(crate) dropped: Vec<Dropped>,
    pub(crate) children: Vec<Child>,
}

/// A parent that a piece has not kept: its index among all parents of the piece, and its number in the search.
#[derive(Clone, Copy)]
pub(crate) struct Dropped {
    pub(crate) place: u32,
    pub(crate) number: u64,
}

/// A found state: its short fingerprint, its parent's index in the piece and the index of the action that leads there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Child {
    pub(crate) print: u32,
    pub(crate) parent: u32,
    pub(crate) action: u32,
}

/// A vector of states, with their type erased.
pub(crate) trait States: Any + Send + Sync {
    fn len(&self) -> usize;

    /// Returns a copy of the state at that index.
    fn copy(&self, index: usize) -> Option<AnyState>;

    /// Estimates the bytes of the last state.
    fn bytes_of_last(&self) -> usize;

    /// Appends a copy of a state of the same model.
    fn push_copy(&mut self, state: &AnyState);

    /// Moves the states of the same model from `other` to the end.
    fn append(&mut self, other: &mut dyn States);

    /// Removes all states, and returns those of each group. The indices ascend, also from one group to the next.
    fn split(&mut self, groups: &[Vec<u32>]) -> Vec<Box<dyn States>>;

    /// Returns a copy of all states.
    fn duplicate(&self) -> Box<dyn States>;

    /// Removes and returns all states.
    fn take(&mut self) -> Box<dyn States>;

    /// Removes and returns the states with odd indices.
    fn take_odd(&mut self) -> Box<dyn States>;
}

impl Piece {
    /// Returns a piece that has all its parents.
    pub(crate) fn new(first: u64, parents: Box<dyn States>, children: Vec<Child>) -> Self {
        Self { first, parents, dropped: Vec::new(), children }
    }

    pub(crate) fn len(&self) -> usize {
        self.children.len()
    }

    /// Returns a copy, unless the piece needs the trace log for its parents.
    pub(crate) fn duplicate(&self) -> Option<Self> {
        self.dropped.is_empty().then(|| Self::new(self.first, self.parents.duplicate(), self.children.clone()))
    }

    /// Returns the numbers of the parents that were not kept.
    pub(crate) fn dropped_numbers(&self) -> Vec<u64> {
        self.dropped.iter().map(|dropped| dropped.number).collect()
    }

    /// Returns the number and the fingerprint of the last state.
    pub(crate) fn last(&self) -> Option<(u64, u32)> {
        Some((self.first + self.children.len() as u64 - 1, self.children.last()?.print))
    }

    /// Appends the piece that follows. Returns it if the two have too many states for one.
    pub(crate) fn join(&mut self, mut next: Self) -> Option<Self> {
        if self.len() + next.len() > FULL {
            return Some(next);
        }
        let shift = (self.parents.len() + self.dropped.len()) as u32;
        self.dropped.extend(next.dropped.iter().map(|&dropped| Dropped { place: dropped.place + shift, ..dropped }));
        self.parents.append(next.parents.as_mut());
        let shifted = |child: Child| Child { parent: child.parent + shift, ..child };
        self.children.extend(next.children.into_iter().map(shifted));
        None
    }
}

impl Child {
    /// Returns an initial state, which is its own parent.
    pub(crate) fn initial(print: u32, parent: usize) -> Self {
        Self { print, parent: parent as u32, action: INITIAL }
    }

    /// Returns this state as its own parent. An action of this kind has led to it.
    pub(crate) fn whole(self, kind: u32) -> Self {
        Self { action: WHOLE + kind, ..self }
    }

    pub(crate) fn is_initial(self) -> bool {
        self.action == INITIAL
    }

    /// Returns whether the state is initial or kept whole.
    pub(crate) fn is_own_parent(self) -> bool {
        self.action >= WHOLE
    }

    /// Returns the kind of the action that has led to a state that is kept whole.
    pub(crate) fn kind(self) -> usize {
        (self.action - WHOLE) as usize
    }
}

impl dyn States {
    pub(crate) fn typed<S: 'static>(&self) -> &[Stored<S>] {
        (self as &dyn Any).downcast_ref::<Vec<Stored<S>>>().expect("a search has the states of one model")
    }

    pub(crate) fn typed_mut<S: 'static>(&mut self) -> &mut Vec<Stored<S>> {
        (self as &mut dyn Any).downcast_mut().expect("a search has the states of one model")
    }
}

impl<S: Clone + PartialEq + Hash + Debug + Send + Sync + 'static> States for Vec<Stored<S>> {
    fn len(&self) -> usize {
        Vec::len(self)
    }

    fn copy(&self, index: usize) -> Option<AnyState> {
        Some(AnyState::new(self.get(index)?.get().clone()))
    }

    fn bytes_of_last(&self) -> usize {
        match self.last() {
            Some(state) if std::mem::needs_drop::<S>() => estimate_bytes(state.get()),
            _ => size_of::<S>(),
        }
    }

    fn push_copy(&mut self, state: &AnyState) {
        self.push(Stored::Own(state.get::<S>().clone()));
    }

    fn append(&mut self, other: &mut dyn States) {
        Vec::append(self, other.typed_mut());
    }

    fn split(&mut self, groups: &[Vec<u32>]) -> Vec<Box<dyn States>> {
        let mut states = self.drain(..).zip(0..);
        let mut all: Vec<Box<dyn States>> = Vec::new();
        for group in groups {
            let mut kept = Vec::with_capacity(group.len());
            while let Some(&wanted) = group.get(kept.len())
                && let Some((state, index)) = states.next()
            {
                if wanted == index {
                    kept.push(state);
                }
            }
            all.push(Box::new(kept));
        }
        all
    }

    fn duplicate(&self) -> Box<dyn States> {
        Box::new(self.clone())
    }

    fn take(&mut self) -> Box<dyn States> {
        Box::new(std::mem::take(self))
    }

    fn take_odd(&mut self) -> Box<dyn States> {
        Box::new(take_odd(self))
    }
}

/// Removes and returns the items with odd indices.
pub(crate) fn take_odd<T>(items: &mut Vec<T>) -> Vec<T> {
    let mut odd = Vec::new();
    for (index, item) in std::mem::take(items).into_iter().enumerate() {
        if index % 2 == 0 { &mut *items } else { &mut odd }.push(item);
    }
    odd
}

/// The action of an initial state.
const INITIAL: u32 = u32::MAX;

/// The least action of a state that is kept whole.
const WHOLE: u32 = 1 << 31;

/// Number of states in a full piece: enough to be worth a task, few enough that their successors stay in cache.
pub(crate) const FULL: usize = 256;
