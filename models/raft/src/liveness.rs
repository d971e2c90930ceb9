//! Liveness of Raft in the greatest term, in which no further election can start, as after faults have stopped. A
//! server that obstructs a property's goal makes its premise false. The `always-can` properties look beyond that
//! term: see [`super::continuation`].

use super::continuation::Extended;
use super::log::MOST_ENTRIES;
use super::{Action, Change, Kind, Message, ProgressState, Raft, Role, Servers, State};
use proofmark_vocabulary::{Fairness, Temporal};

/// The liveness properties, whose check keeps the state graph in memory.
pub(super) const LIVENESS: &[&str] = &[
    ELECTED,
    COMMITS,
    CATCHES_UP,
    JOINT_IS_LEFT,
    CHANGE_COMPLETES,
    REMOVED_STEPS_DOWN,
    TRANSFER_ENDS,
    STEPS_DOWN,
    CAN_ELECT,
    CAN_COMMIT,
    MAJORITIES_CAN_ELECT,
];
/// The liveness properties that need fairness.
pub(super) const LEADS_TO: &[&str] =
    &[ELECTED, COMMITS, CATCHES_UP, JOINT_IS_LEFT, CHANGE_COMPLETES, REMOVED_STEPS_DOWN, TRANSFER_ENDS, STEPS_DOWN];
pub(super) const ELECTED: &str = "an unopposed, electable candidate is elected";
const COMMITS: &str = "an entry of a stable leader commits";
const CATCHES_UP: &str = "a lagging follower catches up";
const JOINT_IS_LEFT: &str = "a joint configuration is left";
const CHANGE_COMPLETES: &str = "a membership change completes";
pub(super) const TRANSFER_ENDS: &str = "a leadership transfer ends";
pub(super) const REMOVED_STEPS_DOWN: &str = "a removed leader steps down";
pub(super) const STEPS_DOWN: &str = "a leader hears from a quorum or steps down";
const CAN_ELECT: &str = "a leader can be elected";
const CAN_COMMIT: &str = "an entry can commit";
pub(super) const MAJORITIES_CAN_ELECT: &str = "running majorities can elect a leader";

/// The properties that a deadlock of elections violates.
pub(super) const ALWAYS_CAN: &[&str] = &[CAN_ELECT, CAN_COMMIT, MAJORITIES_CAN_ELECT];

pub(super) fn claims(m: &Raft) -> Vec<Temporal<Raft>> {
    let mut claims = vec![
        m.leads_to(ELECTED, stands_alone, |m, s| !s.leaders.get(m.terms.into()).is_empty()),
        m.always_can(CAN_ELECT, Extended::elects),
    ];
    if m.requests > 0 || m.blank {
        claims.push(m.leads_to(COMMITS, has_uncommitted, |_, _| false));
        // A leader that compacts again while its snapshot is under way is owed no end of that.
        if m.window == 0 || m.compactions <= 1 {
            claims.push(m.leads_to(CATCHES_UP, has_lagging, |_, _| false));
        }
        // A full log has no room for the new entry.
        if m.max_entries() < MOST_ENTRIES {
            claims.push(m.always_can(CAN_COMMIT, Extended::commits));
        }
    }
    if m.change == Change::Joint {
        claims.push(m.leads_to(JOINT_IS_LEFT, is_joint, |_, _| false));
    }
    if m.change != Change::None {
        claims.push(m.leads_to(CHANGE_COMPLETES, changes, |_, _| false));
        let over = |m: &Raft, s: &State| !removed_leads(m, s);
        claims.push(Temporal::leads_to(REMOVED_STEPS_DOWN, removed_leads, over, m.all().map(steps_down).collect()));
        claims.push(running_servers_can_elect(m));
    }
    if m.transfers > 0 {
        claims.push(m.leads_to(TRANSFER_ENDS, |m, s| m.all().any(|i| s.transferee.get(i).is_some()), |_, _| false));
    }
    if m.check_quorum {
        // This assumes no fairness of the network, which may stay partitioned.
        let over = |m: &Raft, s: &State| !is_unheard(m, s);
        claims.push(Temporal::leads_to(STEPS_DOWN, is_unheard, over, m.all().map(looks).collect()));
    }
    claims
}

/// A leader keeps checking whether it has heard from a quorum.
fn looks(i: usize) -> Fairness<Raft> {
    Fairness::weak(format!("CheckQuorum({i})"), move |action: &Action| *action == Action::CheckQuorum(i))
}

/// A removed leader eventually steps down.
fn steps_down(i: usize) -> Fairness<Raft> {
    Fairness::weak(format!("StepDown({i})"), move |action: &Action| *action == Action::StepDown(i))
}

fn is_fault(action: &Action) -> bool {
    matches!(action, Action::Crash(_) | Action::Lose(_) | Action::Receive(_, true) | Action::Partition)
}

/// Returns the property that no restart is needed for an election, as long as a majority of each configuration is up.
fn running_servers_can_elect(m: &Raft) -> Temporal<Raft> {
    let extended = Extended::new(m);
    let goal = move |m: &Raft, s: &State| {
        let is_majority_up = m.configurations.iter().all(|configuration| configuration.is_quorum(m.up(s)));
        !is_majority_up || extended.elects(s)
    };

    // Messages may be lost, since those to a crashed server would otherwise fill the network.
    let excluded = |action: &Action| matches!(action, Action::Crash(_) | Action::Restart(_) | Action::Receive(_, true));
    Temporal::always_can(MAJORITIES_CAN_ELECT, goal, Some(Box::new(excluded)))
}

/// A candidate of the greatest term is the only one in it, and a quorum that it reaches would vote for it.
/// Under a bridge, that includes followers of a leader that reaches no quorum, since that leader must step down.
fn stands_alone(m: &Raft, s: &State) -> bool {
    let stood = |i: &usize| s.current_term.get(*i) == m.terms && s.voted_for.get(*i) == Some(*i as u8);
    let mut candidates = m.all().filter(stood);
    let (Some(i), None) = (candidates.next(), candidates.next()) else { return false };
    let last = |i: usize| (s.log[i].last_term(), s.log[i].last_index());
    let nobody_reaches_quorum = || m.all().all(|j| s.role.get(j) != Role::Leader || !m.is_quorum(s, j, m.linked(s, j)));
    let would = |&j: &usize| {
        let free = s.current_term.get(j) < m.terms || s.voted_for.get(j).is_none_or(|vote| usize::from(vote) == i);
        let keeps = m.has_recent_leader(s, j) && !(m.bridge && nobody_reaches_quorum());
        j == i || s.role.get(j) != Role::Down && m.linked(s, i).contains(j) && free && last(j) <= last(i) && !keeps
    };
    s.role.get(i) == Role::Candidate && m.in_force(s, i).is_quorum(m.all().filter(would).collect())
}

/// The leader of the greatest term has an entry of its own that is not committed, and a quorum is up.
fn has_uncommitted(m: &Raft, s: &State) -> bool {
    m.stable_leader(s).is_some_and(|i| s.commit_index.get(i) < s.log[i].last_index() && s.log[i].last_term() == m.terms)
}

/// The leader of the greatest term reaches a member that is up and whose log is not known to be as the leader's, or
/// that does not know all that the leader has committed.
fn has_lagging(m: &Raft, s: &State) -> bool {
    m.stable_leader(s).is_some_and(|i| {
        let lags =
            |j| s.progress[i].matched(j) < s.log[i].last_index() || s.commit_index.get(j) < s.commit_index.get(i);
        m.in_force(s, i).members().intersection(m.reached(s, i)).without(i).iter().any(lags)
    })
}

/// A snapshot or the answer to it was lost, and the leader waits until the transport reports that.
fn is_report_owed(s: &State, i: usize, j: usize) -> bool {
    let progress = s.progress[i];
    let is_between = |message: Message| match message.kind() {
        Kind::InstallSnapshot => (message.from(), message.to()) == (i, j),
        Kind::AppendResponse => (message.from(), message.to()) == (j, i),
        _ => false,
    };
    let is_waiting = progress.state(j) == ProgressState::Snapshot && progress.matched(j) + 1 < progress.next(j);
    is_waiting && !s.network.iter().any(is_between)
}

/// Some leader has heard from no quorum since its last check.
fn is_unheard(m: &Raft, s: &State) -> bool {
    let unheard = |&i: &usize| s.role.get(i) == Role::Leader && !m.is_quorum(s, i, s.active.get(i).with(i));
    m.all().any(|i| unheard(&i))
}

/// The leader of the greatest term is in a joint configuration, and has an entry of its own.
fn is_joint(m: &Raft, s: &State) -> bool {
    m.stable_leader(s).is_some_and(|i| m.in_force(s, i).is_joint() && s.log[i].last_term() == m.terms)
}

/// The leader of the greatest term has a configuration that is joint or not committed, and an entry of its own.
fn changes(m: &Raft, s: &State) -> bool {
    m.stable_leader(s).is_some_and(|i| {
        let pending = s.log[i].configuration(s.commit_index.get(i), s.log[i].last_index()).is_some();
        (pending || m.in_force(s, i).is_joint()) && s.log[i].last_term() == m.terms
    })
}

/// A leader that is no voter of its latest configuration knows that to be committed.
fn removed_leads(m: &Raft, s: &State) -> bool {
    m.all().any(|i| {
        let voters = m.configuration(m.configuration_by_log(s, i)).all_voters();
        let pending = s.log[i].configuration(s.commit_index.get(i), s.log[i].last_index()).is_some();
        s.role.get(i) == Role::Leader && !voters.contains(i) && !pending
    })
}

impl Raft {
    /// Returns the property that, from every state, steps without faults lead to a state where `succeeds` holds.
    fn always_can(&self, name: &'static str, succeeds: fn(&Extended, &State) -> bool) -> Temporal<Self> {
        let extended = Extended::new(self);
        Temporal::always_can(name, move |_, s| succeeds(&extended, s), Some(Box::new(is_fault)))
    }

    pub(super) fn up(&self, s: &State) -> Servers {
        self.all().filter(|&i| s.role.get(i) != Role::Down).collect()
    }

    /// Returns the running servers that a server reaches.
    pub(super) fn reached(&self, s: &State, i: usize) -> Servers {
        self.up(s).intersection(self.linked(s, i))
    }

    /// Returns the leader of the greatest term, if it reaches a quorum of its configuration and waits for no report
    /// from the transport.
    fn stable_leader(&self, s: &State) -> Option<usize> {
        let leads = |&i: &usize| s.role.get(i) == Role::Leader && s.current_term.get(i) == self.terms;
        let is_stable = |i: usize| self.all().all(|j| !is_report_owed(s, i, j));
        self.all().find(leads).filter(|&i| self.in_force(s, i).is_quorum(self.reached(s, i)) && is_stable(i))
    }

    /// Returns the property that the conclusion becomes true if the premise stays true.
    ///
    /// The fairness: a message that is sent repeatedly arrives repeatedly, and servers take their enabled steps.
    /// Timeouts, requests and faults need not happen. A heartbeat response only enables the next request, so both share
    /// one fairness class. With `links=bridge`, leaders also check their quorum, and the minimum election timeout
    /// passes.
    fn leads_to(
        &self,
        name: &'static str,
        premise: fn(&Self, &State) -> bool,
        conclusion: fn(&Self, &State) -> bool,
    ) -> Temporal<Self> {
        let mut fairness = vec![Fairness::weak("the network moves", |action: &Action| {
            matches!(action, Action::Receive(_, false) | Action::Lose(_))
        })];
        for i in self.all() {
            fairness.push(Fairness::weak(format!("server {i} goes on"), move |action: &Action| {
                matches!(*action, Action::BecomeLeader(j) | Action::AdvanceCommit(j) | Action::LeaveJoint(j)
                    | Action::AbortTransfer(j) | Action::Apply(j) if j == i)
            }));
            if self.bridge {
                fairness.push(looks(i));
                fairness
                    .push(Fairness::weak(format!("Expire({i})"), move |action: &Action| *action == Action::Expire(i)));
            }
            if self.async_disk {
                fairness.push(Fairness::weak(format!("Sync({i})"), move |action: &Action| *action == Action::Sync(i)));
            }
            if self.window > 0 && self.compactions > 0 {
                fairness.push(Fairness::strong(format!("server {i} receives a snapshot"), move |action: &Action| {
                    matches!(*action, Action::Receive(message, false)
                        if message.kind() == Kind::InstallSnapshot && message.to() == i)
                }));
            }
            for j in self.all().filter(|&j| j != i) {
                fairness.push(Fairness::strong(format!("server {i} asks server {j}"), move |action: &Action| {
                    matches!(*action, Action::RequestVote(k, l) | Action::Replicate(k, l) | Action::InstallSnapshot(k, l)
                        | Action::HeartbeatResponse(k, l) if (k, l) == (i, j))
                }));
                fairness.push(Fairness::strong(format!("server {j} hears server {i}"), move |action: &Action| {
                    matches!(*action, Action::Receive(message, false) if (message.from(), message.to()) == (i, j)
                        && !matches!(message.kind(), Kind::RequestVoteResponse | Kind::AppendResponse))
                }));
                fairness.push(Fairness::strong(
                    format!("server {i} is answered by server {j}"),
                    move |action: &Action| {
                        matches!(*action, Action::Receive(message, false) if (message.from(), message.to()) == (j, i)
                        && matches!(message.kind(), Kind::RequestVoteResponse | Kind::AppendResponse))
                    },
                ));
            }
        }
        let over = move |m: &Self, s: &State| conclusion(m, s) || !premise(m, s);
        Temporal::leads_to(name, premise, over, fairness)
    }
}
