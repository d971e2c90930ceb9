//! The extension that the constant `crashes` switches on: crashes and restarts.
//!
//! Resource managers and acceptors write to disk before they send a message, so a crash loses nothing. A restarted
//! leader would use a new ballot, so the model treats it as the leader of that ballot, and leaders never restart.

use super::encoding::AcceptorState;
use super::{Bug, Guard, Node, PaxosCommit, Phase, State};
use proofmark_model_parts::mutate;

impl PaxosCommit {
    /// A running node crashes.
    ///
    /// `actions` lists this action only while fewer than `crashes` have happened, and never for the last leader.
    pub(super) fn crash(&self, s: &State, node: Node) -> Result<State, Guard> {
        self.require_up(s, node)?;

        Ok(State { down: s.down.with(node.number()), crashed: s.crashed + 1, ..*s })
    }

    /// A crashed node restarts with the state that it had.
    pub(super) fn restart(&self, s: &State, node: Node) -> Result<State, Guard> {
        self.require(s.is_down(node), Guard::Down)?;

        let mut next = State { down: s.down.without(node.number()), ..*s };
        mutate!(self, AcceptorForgets => self.reset_acceptor(&mut next, node, |_| AcceptorState::default()));
        mutate!(self, PromiseInMemory => self.reset_acceptor(&mut next, node, without_promise));
        mutate!(self, VoteInMemory => forget_vote(&mut next, node));
        Ok(next)
    }

    #[inline]
    pub(super) fn require_up(&self, s: &State, node: Node) -> Result<(), Guard> {
        self.require(!s.is_down(node), Guard::Up)
    }

    /// Returns the nodes that can restart: the resource managers and the acceptors.
    pub(super) fn restartable(&self) -> impl Iterator<Item = Node> + use<> {
        (0..self.managers).map(Node::Manager).chain((0..self.acceptors).map(Node::Acceptor))
    }
}

// Code that only planted bugs call.

impl PaxosCommit {
    /// Replaces the node's state in every instance, if the node is an acceptor.
    fn reset_acceptor(&self, s: &mut State, node: Node, recovered: fn(AcceptorState) -> AcceptorState) {
        if let Node::Acceptor(a) = node {
            for rm in 0..self.managers {
                *s = self.with_a_state(s, rm, a, recovered(self.a_state(s, rm, a)));
            }
        }
    }
}

fn without_promise(acceptor: AcceptorState) -> AcceptorState {
    AcceptorState { mbal: acceptor.bal.unwrap_or(0), ..acceptor }
}

/// Returns a prepared resource manager to the phase `Working`.
fn forget_vote(s: &mut State, node: Node) {
    if let Node::Manager(rm) = node
        && s.rm_state.get(rm) == Phase::Prepared
    {
        s.rm_state.set(rm, Phase::Working);
    }
}
