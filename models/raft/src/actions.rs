//! The actions that a server may attempt in a state, given its role and the budgets. Their guards decide the rest.
//!
//! The order of the list decides which counterexample a search finds, and so its ID.

use super::{
    Action, Bug, CHANGES, COMPACTIONS, Change, ProgressState, READS, REQUESTS, Raft, Role, Servers, State, TRANSFERS,
};
use proofmark_model_parts::mutate;

/// The basic protocol. `has_room` says whether the network has room for another message.
impl Raft {
    /// Lists the actions of a server that is up.
    pub(super) fn actions_of(&self, s: &State, i: usize, has_room: bool, actions: &mut Vec<Action>) {
        let role = s.role.get(i);
        let has_terms_left = s.current_term.get(i) < self.terms;
        if role != Role::Leader && has_terms_left && self.candidates.contains(i) {
            actions.push(Action::Timeout(i));
        }

        match role {
            Role::Leader => self.actions_of_leader(s, i, has_room, actions),
            Role::Candidate => actions.push(Action::BecomeLeader(i)),
            Role::PreCandidate if has_terms_left => actions.push(Action::BecomeCandidate(i)),
            Role::Follower if self.follower_reads => self.list_follower_reads(s, i, has_room, actions),
            _ => {}
        }

        if has_room && matches!(role, Role::PreCandidate | Role::Candidate) {
            let others = self.voters(s, i).intersection(self.linked(s, i)).without(i);
            let missing = others.iter().filter(|&j| !s.votes.get(i).contains(j));
            actions.extend(missing.map(|j| Action::RequestVote(i, j)));
        }

        // A client may ask any server. The guard `is-leader` refuses, so that a mutant can drop it.
        if s.spent.get(REQUESTS) < self.requests && s.log[i].has_room() {
            actions.push(Action::ClientRequest(i));
        }
        if self.apply_lag && s.applied.get(i) < s.log[i].last_index() {
            actions.push(Action::Apply(i));
        }

        // Extension (snapshots): a log keeps the last entry of its snapshot, so one up to index 1 would change nothing.
        if s.spent.get(COMPACTIONS) < self.compactions {
            let compacted = s.log[i].snapshot_index().max(1);
            actions.extend((compacted + 1..=s.log[i].last_index()).map(|index| Action::Compact(i, index)));
        }

        // Extension (check-quorum).
        if s.fresh.contains(i) {
            actions.push(Action::Expire(i));
        }
    }

    fn actions_of_leader(&self, s: &State, i: usize, has_room: bool, actions: &mut Vec<Action>) {
        actions.push(Action::AdvanceCommit(i));
        if self.check_quorum {
            actions.push(Action::CheckQuorum(i));
        }

        let followers = self.in_force(s, i).members().intersection(self.linked(s, i)).without(i);
        if has_room {
            self.list_appends(s, i, followers, actions);
        }

        // Extensions (window, leases, membership, transfers, reads).
        if self.window > 0 {
            Self::list_reports(s, i, followers, actions);
        }
        if self.leases {
            let promisers = self.all().filter(|&j| Self::has_lease_from(s, i, j));
            actions.extend(promisers.map(|j| Action::ExpireLease(i, j)));
        }
        if self.change != Change::None {
            self.list_changes(s, i, actions);
        }
        self.list_transfers(s, i, has_room, actions);
        self.list_leader_reads(s, i, has_room, actions);
    }

    /// Lists one request to each follower. A leader may send it at any time, which covers heartbeats and retries.
    fn list_appends(&self, s: &State, i: usize, followers: Servers, actions: &mut Vec<Action>) {
        mutate!(self, RetiresEarly if !self.voters(s, i).contains(i) => return);
        let request =
            |j| if self.needs_snapshot(s, i, j) { Action::InstallSnapshot(i, j) } else { Action::Replicate(i, j) };
        actions.extend(followers.iter().map(request));
    }
}

/// The extensions.
impl Raft {
    /// Lists the heartbeat responses and the transport's reports that a leader may get.
    fn list_reports(s: &State, i: usize, followers: Servers, actions: &mut Vec<Action>) {
        let progress = s.progress[i];
        for j in followers.iter() {
            if progress.waits_for_heartbeat(j) {
                actions.push(Action::HeartbeatResponse(i, j));
            }
            match progress.state(j) {
                ProgressState::Probe => {}
                ProgressState::Replicate => actions.push(Action::ReportUnreachable(i, j)),
                ProgressState::Snapshot => {
                    actions.extend([false, true].map(|finished| Action::ReportSnapshot(i, j, finished)));
                }
            }
        }
    }

    fn list_changes(&self, s: &State, i: usize, actions: &mut Vec<Action>) {
        if s.log[i].has_room() {
            if s.spent.get(CHANGES) < self.changes {
                actions.extend(self.targets(s, i).map(|target| Action::ChangeConfiguration(i, target)));
            }
            if self.in_force(s, i).is_joint() {
                actions.push(Action::LeaveJoint(i));
            }
        }
        if self.is_removed(s, i) {
            actions.push(Action::StepDown(i));
        }
    }

    fn list_transfers(&self, s: &State, i: usize, has_room: bool, actions: &mut Vec<Action>) {
        if let Some(j) = s.transferee.get(i) {
            actions.push(Action::AbortTransfer(i));
            if has_room && self.linked(s, i).contains(j.into()) {
                actions.push(Action::TimeoutNow(i, j.into()));
            }
        } else if s.spent.get(TRANSFERS) < self.transfers {
            actions.extend(self.voters(s, i).without(i).iter().map(|j| Action::Transfer(i, j)));
        }
    }

    fn list_leader_reads(&self, s: &State, i: usize, has_room: bool, actions: &mut Vec<Action>) {
        match s.read_for.get(i) {
            Some(j) if has_room && self.linked(s, i).contains(j.into()) => actions.push(Action::AnswerReadIndex(i)),
            None if s.reading.get(i) > 0 => actions.push(Action::ServeRead(i)),
            _ => {}
        }
        if s.spent.get(READS) < self.reads && !self.follower_reads {
            actions.push(if self.leases { Action::LeaseRead(i) } else { Action::ReadIndex(i) });
        }
    }

    /// Lists the next step of a follower's read. It asks the leader that it has heard from, and does not repeat a lost
    /// request.
    fn list_follower_reads(&self, s: &State, j: usize, has_room: bool, actions: &mut Vec<Action>) {
        let can_begin = s.reading.get(j) == 0 && s.spent.get(READS) < self.reads && has_room;
        if s.read_index.get(j) > 0 {
            actions.push(Action::ServeRead(j));
        } else if can_begin
            && let Some(i) = s.leader.get(j)
            && self.linked(s, j).contains(i.into())
        {
            actions.push(Action::ForwardReadIndex(j, i.into()));
        }
    }
}
