//! The packing of acceptors' states and of crashed nodes into bits.

use super::{Node, PaxosCommit, State, Vote};
use proofmark_model_parts::Optional;

/// `aState[rm][a]`: the state of one acceptor in one instance. [`State`] documents the fields.
#[derive(Clone, Copy, Default)]
pub(super) struct AcceptorState {
    pub(super) mbal: u8,
    pub(super) bal: Option<u8>,
    pub(super) val: Option<Vote>,
}

impl PaxosCommit {
    /// Returns the index of an acceptor's variables in an instance.
    #[inline]
    pub fn place(&self, rm: usize, a: usize) -> usize {
        rm * self.acceptors + a
    }

    /// Returns `aState[rm][a]`.
    #[inline]
    pub(super) fn a_state(&self, s: &State, rm: usize, a: usize) -> AcceptorState {
        let place = self.place(rm, a);
        AcceptorState { mbal: s.mbal.get(place), bal: s.bal.get(place), val: s.val.get(place) }
    }

    /// Returns the state in which `aState[rm][a]` is replaced.
    #[inline]
    pub(super) fn with_a_state(&self, s: &State, rm: usize, a: usize, acceptor: AcceptorState) -> State {
        let place = self.place(rm, a);
        State {
            mbal: s.mbal.with(place, acceptor.mbal),
            bal: s.bal.with(place, acceptor.bal),
            val: s.val.with(place, acceptor.val),
            ..*s
        }
    }
}

impl State {
    #[inline]
    pub(super) fn is_down(&self, node: Node) -> bool {
        self.down.contains(node.number())
    }
}

impl Optional for Vote {
    const BITS: u32 = 2;

    #[inline]
    fn some_bits(self) -> u64 {
        1 + self as u64
    }

    #[inline]
    fn option_of(bits: u64) -> Option<Self> {
        match bits {
            0 => None,
            1 => Some(Vote::Prepared),
            _ => Some(Vote::Aborted),
        }
    }
}

impl Node {
    /// Returns the node's number in [`State::down`].
    pub(super) fn number(self) -> usize {
        match self {
            Node::Manager(rm) => rm,
            Node::Acceptor(a) => 8 + a,
            Node::Leader(b) => 16 + usize::from(b),
        }
    }
}
