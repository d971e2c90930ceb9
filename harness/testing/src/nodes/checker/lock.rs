//! The specification of a lock.

use super::{
    Checked, Checker, Cluster, Failure, FailureKind, GoalChoices, Purpose, Read, Request, Specification, Witnesses,
};
use proofmark_base::monitors::{Lock, Mode};
use std::ops::Range;

/// A node's view of the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum LockState {
    /// The node may ask for the lock.
    Idle,
    /// The node does not hold the lock, and waits for an answer.
    Waiting,
    /// The node holds the lock alone, with this fencing token if the lock has any.
    Exclusive(Option<u64>),
    /// The node holds the lock in shared mode, with this fencing token if the lock has any.
    Shared(Option<u64>),
}

impl LockState {
    fn is_held(self) -> bool {
        matches!(self, Self::Exclusive(_) | Self::Shared(_))
    }
}

pub(crate) fn specification<N: 'static>(
    acquire: Request<N>,
    release: Read<N, ()>,
    state: Read<N, LockState>,
) -> Specification {
    Specification::new("lock", Purpose::Decisions, move |cluster, _| LockChecker {
        acquire: acquire.clone(),
        release: release.clone(),
        state: state.clone(),
        monitor: Lock::new(),
        requesters: cluster.requesters(),
        states: vec![LockState::Idle; cluster.size()],
        is_served: vec![false; cluster.size()],
        random_for_goal: 0,
        has_been_exclusive: false,
    })
}

struct LockChecker<N> {
    acquire: Request<N>,
    release: Read<N, ()>,
    state: Read<N, LockState>,
    monitor: Lock,
    requesters: Range<usize>,
    states: Vec<LockState>,
    /// Whether each node has acquired the lock since the goal was set.
    is_served: Vec<bool>,
    random_for_goal: u64,
    has_been_exclusive: bool,
}

impl<N: 'static> Checker for LockChecker<N> {
    fn request(&mut self, cluster: &mut Cluster, node: usize, random: u64) -> Checked {
        self.observe(cluster, node)?;
        if self.states[node] == LockState::Idle {
            cluster.story.event(node, || "asks for the lock".to_owned());
            (self.acquire)(cluster.node(node), random);
        } else if self.states[node].is_held() {
            cluster.story.event(node, || "releases the lock".to_owned());
            (self.release)(cluster.node(node));
        }
        Ok(())
    }

    fn observe(&mut self, cluster: &mut Cluster, node: usize) -> Checked {
        if !self.requesters.contains(&node) {
            return Ok(());
        }
        let state = (self.state)(cluster.node(node));
        if state == self.states[node] {
            return Ok(());
        }
        let (mode, token) = match state {
            LockState::Exclusive(token) => (Mode::Exclusive, token),
            LockState::Shared(token) => (Mode::Shared, token),
            LockState::Idle | LockState::Waiting => {
                self.replace_state(cluster, node, state);
                return Ok(());
            }
        };

        // Another holder's lease may have ended without an input, or it may have let go within a batch.
        for other in self.requesters.clone() {
            if other != node && self.states[other].is_held() && (self.state)(cluster.node(other)) != self.states[other]
            {
                self.replace_state(cluster, other, LockState::Waiting);
            }
        }

        self.replace_state(cluster, node, state);
        cluster.story.result(|| format!("node {node} {}", predicate(state)));
        self.monitor.acquire(node, mode, token)?;
        self.is_served[node] = true;
        self.has_been_exclusive |= mode == Mode::Exclusive;
        cluster.add_decisions(node, 1);
        Ok(())
    }

    fn crash(&mut self, node: usize) {
        self.monitor.suspend(node);
        self.states[node] = LockState::Idle;
    }

    fn set_goal(&mut self, choices: GoalChoices) {
        self.is_served.fill(false);
        self.random_for_goal = choices.random;
    }

    fn random_for_goal(&self) -> u64 {
        self.random_for_goal
    }

    fn needs_request(&self, _: &Cluster, node: usize, is_retry_due: bool) -> bool {
        self.states[node].is_held() || (is_retry_due && !self.is_served[node])
    }

    fn check_goal(&mut self, cluster: &mut Cluster) -> Checked {
        match self.requesters.clone().find(|&node| cluster.is_running(node) && !self.is_served[node]) {
            Some(node) => {
                Err(Failure::new(FailureKind::Liveness, "progress", format!("node {node} does not get the lock")))
            }
            None => Ok(()),
        }
    }

    fn describe(&self, node: usize) -> Option<String> {
        if self.requesters.contains(&node) { Some(predicate(self.states[node])) } else { None }
    }

    fn witness(&self, witnesses: &mut Witnesses) {
        witnesses.require(self.requesters.len() > 1, "only one node asks for the lock");
        witnesses.require(self.has_been_exclusive, "the lock was never held in exclusive mode");
    }
}

impl<N> LockChecker<N> {
    fn replace_state(&mut self, cluster: &mut Cluster, node: usize, state: LockState) {
        if self.states[node].is_held() {
            cluster.story.result(|| format!("node {node} no longer holds the lock"));
            // Even a release only suspends: if it is lost, the server may rightly grant the same token again.
            self.monitor.suspend(node);
        }
        self.states[node] = state;
    }
}

fn predicate(state: LockState) -> String {
    match state {
        LockState::Idle => "is idle".to_owned(),
        LockState::Waiting => "waits".to_owned(),
        LockState::Exclusive(None) => "holds the lock".to_owned(),
        LockState::Shared(None) => "shares the lock".to_owned(),
        LockState::Exclusive(Some(token)) => format!("holds the lock with token {token}"),
        LockState::Shared(Some(token)) => format!("shares the lock with token {token}"),
    }
}
