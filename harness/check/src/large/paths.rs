//! Pieces of the frontier as paths. States cannot be serialised, but the actions that lead to them can.

use crate::paths::{IndexPath, put, take};
use crate::search::{Child, FULL};
use serde::{Deserialize, Serialize};

/// Consecutive states of one level. It has the same states as the piece of a search in memory.
///
/// The bytes list *families*: a parent and its new children. A path is the index of an initial state and of each
/// action. Initial states are the children of the empty path. A family has these numbers, in LEB128:
///
/// 1. the parent's number;
/// 2. the bytes that its path shares with the previous one, the number of further bytes, and those bytes;
/// 3. the number of children, and for each its action and four bytes of its fingerprint.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct PathPiece {
    /// The number of the first state.
    pub(super) first: u64,
    /// The number of states. After a limit was reached, the bytes may have more.
    pub(super) len: usize,
    /// The process that expanded the parents.
    pub(super) home: usize,
    #[serde(with = "serde_bytes")]
    bytes: Vec<u8>,
}

/// The current family while pieces are read.
#[derive(Default)]
pub(super) struct Family {
    /// The number of the parent.
    pub(super) parent: u64,
    /// The path to the parent.
    pub(super) path: Vec<u8>,
    /// The number of bytes that the path shares with the previous one.
    pub(super) shared: usize,
    pub(super) children: Vec<Child>,
}

/// The part of a piece that is not yet read.
pub(super) struct Families<'a> {
    bytes: &'a [u8],
    left: usize,
}

impl PathPiece {
    /// Returns the pieces of the initial states. Each child's action is the index of the state.
    pub(super) fn initial(states: &[Child]) -> impl Iterator<Item = Self> {
        states.chunks(FULL).map(|children| {
            let mut piece = Self::default();
            piece.push(0, &[], 0, children);
            piece
        })
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes.len()
    }

    /// Returns the number of the first parent.
    pub(super) fn first_parent(&self) -> u64 {
        take(&mut self.bytes.as_slice())
    }

    pub(super) fn families(&self) -> Families<'_> {
        Families { bytes: &self.bytes, left: self.len }
    }

    /// Takes in the piece that follows, unless the two are too many for one; returns it then.
    pub(super) fn join(&mut self, next: Self) -> Option<Self> {
        if self.len + next.len > FULL {
            return Some(next);
        }
        self.bytes.extend_from_slice(&next.bytes);
        self.len += next.len;
        None
    }

    /// Returns the pieces of these new states, which are sorted by their parent's place in this piece.
    pub(super) fn successors(&self, children: &[Child], home: usize) -> Vec<Self> {
        let mut pieces: Vec<Self> = Vec::new();
        let mut new_families = children.chunk_by(|one, other| one.parent == other.parent).peekable();
        let (mut family, mut families) = (Family::default(), self.families());
        // `shared` counts the bytes that the current path shares with the one that was written last.
        let (mut first, mut shared) = (0, 0);
        while new_families.peek().is_some() && families.read(&mut family) {
            let (end, length) = (first + family.children.len(), family.path.len());
            shared = shared.min(family.shared);
            while let Some(new) = new_families.next_if(|new| (new[0].parent as usize) < end) {
                if pieces.last().is_none_or(|piece| piece.len >= FULL) {
                    pieces.push(Self { home, ..Self::default() });
                    shared = 0;
                }
                let place = new[0].parent as usize;
                put(&mut family.path, family.children[place - first].action.into());
                if let Some(piece) = pieces.last_mut() {
                    piece.push(self.first + place as u64, &family.path, shared, new);
                }
                family.path.truncate(length);
                shared = length;
            }
            first = end;
        }
        pieces
    }

    /// Returns the path to one of the states: the index of the initial state, then of each action.
    pub(super) fn path(&self, number: u64) -> Option<IndexPath> {
        let mut place = number.checked_sub(self.first)? as usize;
        let (mut family, mut families) = (Family::default(), self.families());
        while families.read(&mut family) {
            if let Some(child) = family.children.get(place) {
                let mut bytes = family.path.as_slice();
                let indices = std::iter::from_fn(|| (!bytes.is_empty()).then(|| take(&mut bytes) as usize));
                let mut indices = indices.chain([child.action as usize]);
                return Some(IndexPath { initial: indices.next()?, actions: indices.collect() });
            }
            place -= family.children.len();
        }
        None
    }

    fn push(&mut self, parent: u64, path: &[u8], shared: usize, children: &[Child]) {
        for number in [parent, shared as u64, (path.len() - shared) as u64] {
            put(&mut self.bytes, number);
        }
        self.bytes.extend_from_slice(&path[shared..]);
        put(&mut self.bytes, children.len() as u64);
        for child in children {
            put(&mut self.bytes, child.action.into());
            self.bytes.extend_from_slice(&child.print.to_le_bytes());
        }
        self.len += children.len();
    }
}

impl Families<'_> {
    /// Reads the next family over the previous one, and returns whether there is one.
    pub(super) fn read(&mut self, family: &mut Family) -> bool {
        if self.left == 0 {
            return false;
        }
        family.parent = take(&mut self.bytes);
        let (shared, more) = (take(&mut self.bytes) as usize, take(&mut self.bytes) as usize);
        let (suffix, rest) = self.bytes.split_at(more);
        self.bytes = rest;
        // The first path of a piece is written in full, but may share bytes with the last one of another piece.
        let also = common_prefix(&family.path[shared..], suffix);
        family.shared = shared + also;
        family.path.truncate(family.shared);
        family.path.extend_from_slice(&suffix[also..]);
        family.children.clear();
        for _ in 0..self.left.min(take(&mut self.bytes) as usize) {
            let action = take(&mut self.bytes) as u32;
            let (print, rest) = self.bytes.split_first_chunk().expect("a child has a fingerprint");
            self.bytes = rest;
            family.children.push(Child { print: u32::from_le_bytes(*print), parent: 0, action });
        }
        self.left -= family.children.len();
        true
    }
}

/// Returns the length of the common prefix. Paths of deep searches are long, so it compares many bytes at once.
fn common_prefix(one: &[u8], other: &[u8]) -> usize {
    let chunks = one.as_chunks::<32>().0.iter().zip(other.as_chunks::<32>().0);
    let start = chunks.take_while(|(one, other)| one == other).count() * 32;
    start + one[start..].iter().zip(&other[start..]).take_while(|(one, other)| one == other).count()
}
