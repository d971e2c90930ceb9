//! The variables of the model that a node holds.

use super::{Raft, Server};
use proofmark_conform::steps::Node;
use proofmark_core::NodeId;
use proofmark_model_raft::{self as model, ProgressState, Servers, State};
use proofmark_protocols::raft::{self, Role};

impl Raft {
    /// Sets all variables that a node holds.
    pub(super) fn hold(&self, state: &mut State, node: NodeId, held: &Node<Server>) {
        let i = node.index();
        if self.async_disk {
            let durable = self.on_disk(node, held);
            state.disk.current_term.set(i, self.view.term(durable.term()));
            state.disk.voted_for.set(i, durable.voted_for().map(number));
            state.disk.log[i] = self.view.log(&durable);
            state.disk.snapshot_configuration.set(i, self.view.first_configuration(&durable));
        }
        let server = &*self.in_memory(node, held);
        let (role, votes) = match server.role() {
            _ if held.core().is_none() => (model::Role::Down, None),
            Role::Follower => (model::Role::Follower, None),
            Role::PreCandidate(votes) => (model::Role::PreCandidate, Some(votes)),
            Role::Candidate(votes) => (model::Role::Candidate, Some(votes)),
            Role::Leader(_) => (model::Role::Leader, None),
        };
        state.role.set(i, role);
        state.votes.set(i, votes.into_iter().flatten().map(|vote| vote.index()).collect());
        state.current_term.set(i, self.view.term(server.term()));
        state.voted_for.set(i, server.voted_for().map(number));
        state.log[i] = self.view.log(server);
        state.configuration.set(i, self.members.number(server.members()));
        state.snapshot_configuration.set(i, self.view.first_configuration(server));
        state.commit_index.set(i, self.view.index(server.commit()));
        state.transferee.set(i, server.transferee().map(number));
        set(&mut state.ordered, i, server.is_successor());
        set(&mut state.yielded, i, server.has_yielded());
        // A promise survives a crash, although no disk has it.
        if role != model::Role::Down || !self.lease {
            set(&mut state.fresh, i, server.hears_leader());
        }
        self.hold_progress(state, server);
        self.hold_messages(state, node, held);
        self.view.reads.hold(state, server, |index| self.view.index(index));
    }

    fn hold_progress(&self, state: &mut State, server: &Server) {
        let i = server.config().id.index();
        let (mut active, mut progress) = (Servers::NONE, model::Progress::default());
        for known in server.role().progress() {
            let j = known.id.index();
            set(&mut active, j, known.active && (j != i || self.async_disk));
            if j == i {
                // The model also has an entry for the leader itself, which nothing reads.
                progress = progress.with_next(i, state.progress[i].next(i));
                continue;
            }
            let sends = match known.state {
                raft::ProgressState::Probe => ProgressState::Probe,
                raft::ProgressState::Replicate => ProgressState::Replicate,
                raft::ProgressState::Snapshot => ProgressState::Snapshot,
            };
            progress = progress.with_match(j, self.view.index(known.matched)).becoming(j, sends);
            progress = progress.with_next(j, self.view.index(known.next - 1) + 1).pausing(j, known.paused);
        }
        state.active.set(i, active);
        state.progress[i] = progress;
    }

    /// Replaces the messages from a server by those that wait for its disk. The link adds those that it has sent, so it
    /// also notices an answer that is missing.
    fn hold_messages(&self, state: &mut State, node: NodeId, held: &Node<Server>) {
        let allowed = state.network;
        state.network = allowed.iter().filter(|sent| sent.from() != node.index()).collect();
        for waiting in held.unsent(node).iter().filter_map(|waiting| self.view.message(waiting)) {
            // The model may send it earlier than the code does.
            let is_sent = allowed.contains(waiting);
            state.network.insert(waiting.held(!is_sent));
            if allowed.contains(waiting.held(true)) {
                state.network.insert(waiting.held(true));
            }
        }
    }
}

/// Returns the number of a server in the model.
pub(super) fn number(server: NodeId) -> u8 {
    server.0 as u8
}

/// Adds a server to a set, or removes it.
pub(super) fn set(servers: &mut Servers, i: usize, contains: bool) {
    *servers = if contains { servers.with(i) } else { servers.without(i) };
}
