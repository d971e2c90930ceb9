//! Safety and liveness properties of Paxos Commit.

use super::refinement::CommitsTransactions;
use super::{Action, Guard, Message, Node, PaxosCommit, State, Vote, picture, scene};
use proofmark_model_parts::{Few, drawn, guarded, kinds, worded};
use proofmark_model_problems::transaction_commit::{Phase, TransactionCommit};
use proofmark_model_problems::voting::{self, Voting};
use proofmark_vocabulary::{Describe, Fairness, Picture, Property, Temporal};

pub(super) const PROMISED_BALLOTS_STARTED: &str = "acceptors promise only ballots that have started";
pub(super) const CRASHED_TAKES_NO_STEPS: &str = "a crashed node takes no steps";
const NON_TRIVIALITY: &str = "AC4 non-triviality";
pub(super) const ANNOUNCES_CHOSEN_OUTCOME: &str = "only the chosen outcome is announced";
const COMMITS_IN_LATER_BALLOTS: &str = "can commit with votes that later ballots choose";

/// The liveness properties, whose check keeps the state graph in memory.
pub(super) const LIVENESS: &[&str] =
    &[NON_TRIVIALITY, TERMINATION, NON_BLOCKING, CRASHED_MANAGER_BLOCKS_NONE, CAN_STILL_DECIDE];
pub(super) const TERMINATION: &str = "AC5 termination";
/// Name of the property that needs a majority of acceptors.
pub(super) const NON_BLOCKING: &str = "non-blocking";
pub(super) const CRASHED_MANAGER_BLOCKS_NONE: &str = "a crashed resource manager blocks no prepared one";
pub(super) const CAN_STILL_DECIDE: &str = "all participants can still decide";

impl PaxosCommit {
    pub(super) fn state_properties(&self) -> Vec<Property<Self>> {
        let mut properties: Vec<Property<Self>> = vec![
            Property::always("AC1 agreement", |m: &Self, s: &State| {
                !(m.some(s, Phase::Committed) && m.some(s, Phase::Aborted))
            }),
            Property::always("AC3 commit validity", |m, s| !m.is_committed(s) || m.all_voted_yes(s)),
            Property::always("AC3 abort validity", |m, s| !m.is_aborted(s) || m.has_reason_to_abort(s)),
            Property::always(ANNOUNCES_CHOSEN_OUTCOME, |m, s| m.commit_is_chosen(s) && m.abort_is_chosen(s)),
            Property::always("agreement", |m, s| m.in_all_instances(s, Self::agrees)),
            Property::always("validity", |m, s| m.in_all_instances(s, Self::is_valid)),
            Property::always("one value per ballot", |m, s| m.in_all_instances(s, Self::has_one_value_per_ballot)),
            Property::always("votes are safe", |m, s| m.in_all_instances(s, Self::votes_are_safe)),
            Property::always(PROMISED_BALLOTS_STARTED, |m, s| m.in_all_instances(s, Self::promised_ballots_started)),
            Property::sometimes("can commit", |m, s| m.all(s, Phase::Committed)),
            Property::sometimes("can abort by vote", can_abort_by_vote),
            Property::sometimes("can abort by timeout", can_abort_by_timeout),
            Property::sometimes("can be in doubt", can_be_in_doubt),
            Property::sometimes("a later leader adopts the vote of a resource manager", adopts_prepared),
        ];
        // With one acceptor, every accepted value is chosen at once.
        if self.acceptors > 1 {
            properties.push(Property::sometimes(COMMITS_IN_LATER_BALLOTS, |m: &Self, s: &State| {
                m.all(s, Phase::Committed) && (0..m.managers).all(|rm| !m.is_chosen_in(s, rm, 0, Vote::Prepared))
            }));
        }
        if self.crashes > 0 && self.acceptors > self.majority() {
            properties.push(Property::sometimes("can commit while an acceptor is down", commits_without_acceptor));
        }
        if self.crashes > 0 {
            properties
                .push(Property::sometimes("can commit although the first leader is down", commits_without_leader));
        }
        properties
    }

    pub(super) fn step_properties(&self) -> Vec<Temporal<Self>> {
        let mut claims = vec![
            Temporal::step("AC2 stability", stability),
            Temporal::step("a vote is stable", vote_is_stable),
            Temporal::step("late messages are harmless", late_messages),
            Temporal::step("durable promises never decrease", promises_never_decrease),
            Temporal::step("promises counted are for this ballot, from distinct acceptors", promises_counted),
            Temporal::step("a chosen value never changes", chosen_never_changes),
        ];
        if self.crashes > 0 {
            claims.push(Temporal::step(CRASHED_TAKES_NO_STEPS, crashed_takes_no_steps));
        }
        claims
    }

    /// Returns whether some resource manager is in this phase.
    pub(super) fn some(&self, s: &State, phase: Phase) -> bool {
        s.rm_state.values(self.managers).any(|found| found == phase)
    }

    pub(super) fn all(&self, s: &State, phase: Phase) -> bool {
        s.rm_state.values(self.managers).all(|found| found == phase)
    }

    pub(super) fn is_committed(&self, s: &State) -> bool {
        self.is_sent(s, Message::Commit) || self.some(s, Phase::Committed)
    }

    pub(super) fn is_aborted(&self, s: &State) -> bool {
        self.is_sent(s, Message::Abort) || self.some(s, Phase::Aborted)
    }

    /// Returns whether the resource manager itself has proposed this value, in ballot 0.
    pub(super) fn voted(&self, s: &State, rm: usize, vote: Vote) -> bool {
        self.is_sent(s, Message::Accept(rm, 0, vote))
    }

    pub(super) fn all_voted_yes(&self, s: &State) -> bool {
        (0..self.managers).all(|rm| self.voted(s, rm, Vote::Prepared))
    }

    /// Returns whether a leader has started a later ballot in the instance, which means that it suspects a fault.
    pub(super) fn is_suspected(&self, s: &State, rm: usize) -> bool {
        (1..self.ballots).any(|b| self.is_sent(s, Message::Prepare(rm, b)))
    }

    /// Returns whether a resource manager has voted no, or a leader has suspected a fault.
    pub(super) fn has_reason_to_abort(&self, s: &State) -> bool {
        (0..self.managers).any(|rm| self.voted(s, rm, Vote::Aborted) || self.is_suspected(s, rm))
    }

    pub(super) fn commit_is_chosen(&self, s: &State) -> bool {
        !self.is_sent(s, Message::Commit) || (0..self.managers).all(|rm| self.is_chosen(s, rm, Vote::Prepared))
    }

    pub(super) fn abort_is_chosen(&self, s: &State) -> bool {
        !self.is_sent(s, Message::Abort) || (0..self.managers).any(|rm| self.is_chosen(s, rm, Vote::Aborted))
    }

    fn in_all_instances(&self, s: &State, holds: impl Fn(&Self, &State, usize) -> bool) -> bool {
        (0..self.managers).all(|rm| holds(self, s, rm))
    }

    pub(super) fn agrees(&self, s: &State, rm: usize) -> bool {
        !(self.is_chosen(s, rm, Vote::Prepared) && self.is_chosen(s, rm, Vote::Aborted))
    }

    /// Accepted values were proposed, and only the resource manager itself votes yes.
    pub(super) fn is_valid(&self, s: &State, rm: usize) -> bool {
        let own = |vote| vote == Vote::Aborted || self.voted(s, rm, Vote::Prepared);
        let proposed = |b, vote| self.is_sent(s, Message::Accept(rm, b, vote)) && own(vote);
        self.all_proposals().all(|(b, vote)| self.accepted(s, rm, b, vote).is_empty() || proposed(b, vote))
    }

    pub(super) fn has_one_value_per_ballot(&self, s: &State, rm: usize) -> bool {
        let proposed = |b, vote| self.is_sent(s, Message::Accept(rm, b, vote));
        (0..self.ballots).all(|b| !Vote::ALL.iter().all(|&vote| proposed(b, vote)))
    }

    pub(super) fn votes_are_safe(&self, s: &State, rm: usize) -> bool {
        let (voting, votes) = self.as_voting(s, rm);
        voting.votes_are_safe(&votes)
    }

    pub(super) fn promised_ballots_started(&self, s: &State, rm: usize) -> bool {
        let promised = |b| (0..self.acceptors).any(|a| self.promise(s, rm, a, b).is_some());
        (1..self.ballots).all(|b| self.is_sent(s, Message::Prepare(rm, b)) || !promised(b))
    }

    fn all_proposals(&self) -> impl Iterator<Item = (u8, Vote)> + use<> {
        (0..self.ballots).flat_map(|b| Vote::ALL.map(|vote| (b, vote)))
    }

    /// Maps an instance to the model `voting`.
    fn as_voting(&self, s: &State, rm: usize) -> (Voting, voting::State) {
        let acceptors = self.acceptors;
        let ballots = usize::from(self.ballots);
        let voting = Voting { acceptors, values: 2, ballots, quorum: self.majority(), bug: None };
        let promised = |a| Some(s.mbal.get(self.place(rm, a)));
        let max_bal = (0..acceptors).map(promised).collect();
        let mut votes = voting::State { max_bal, ..voting::State::default() };
        for (b, vote) in self.all_proposals() {
            for a in self.accepted(s, rm, b, vote).iter() {
                votes.votes.insert(voting.vote(a, b, vote as usize));
            }
        }
        (voting, votes)
    }
}

/// All have committed, and a crashed acceptor had no part in that. A crash after the commit would show nothing.
fn commits_without_acceptor(m: &PaxosCommit, s: &State) -> bool {
    let is_unused = |place| s.mbal.get(place) == 0 && s.bal.get(place).is_none();
    let is_absent = |a| s.is_down(Node::Acceptor(a)) && (0..m.managers).all(|rm| is_unused(m.place(rm, a)));
    m.all(s, Phase::Committed) && (0..m.acceptors).any(is_absent)
}

/// The first leader has crashed without announcing the commit, and the last leader can announce it.
fn commits_without_leader(m: &PaxosCommit, s: &State) -> bool {
    s.is_down(Node::Leader(0)) && !m.is_sent(s, Message::Commit) && m.decide_commit(s, m.last_ballot()).is_ok()
}

/// One resource manager has voted no and all others yes. A leader has announced the abort without a suspicion.
fn can_abort_by_vote(m: &PaxosCommit, s: &State) -> bool {
    m.all(s, Phase::Aborted)
        && m.is_sent(s, Message::Abort)
        && (0..m.managers).filter(|&rm| !m.voted(s, rm, Vote::Prepared)).count() == 1
        && !(0..m.managers).any(|rm| m.is_suspected(s, rm))
}

/// All resource managers voted yes but have aborted, because a later ballot has chosen `Aborted`.
fn can_abort_by_timeout(m: &PaxosCommit, s: &State) -> bool {
    m.all(s, Phase::Aborted) && m.all_voted_yes(s)
}

/// A leader has announced the outcome, and all resource managers are still prepared.
fn can_be_in_doubt(m: &PaxosCommit, s: &State) -> bool {
    m.all(s, Phase::Prepared) && (m.is_sent(s, Message::Commit) || m.is_sent(s, Message::Abort))
}

/// A leader proposes `Prepared`, because a promise has reported the resource manager's vote.
fn adopts_prepared(m: &PaxosCommit, s: &State) -> bool {
    let adopted = |rm| (1..m.ballots).any(|b| m.is_sent(s, Message::Accept(rm, b, Vote::Prepared)));
    (0..m.managers).any(adopted)
}

/// A resource manager's decision never changes. Leaders announce only the chosen outcome, which is stable.
fn stability(m: &PaxosCommit, before: &State, _: &Action, after: &State) -> bool {
    let kept = |rm| !before.rm_state.get(rm).is_final() || before.rm_state.get(rm) == after.rm_state.get(rm);
    before.rm_state == after.rm_state || (0..m.managers).all(kept)
}

/// A resource manager never sends a second, different vote, and never returns to the phase `Working`.
fn vote_is_stable(m: &PaxosCommit, before: &State, _: &Action, after: &State) -> bool {
    let votes = |s: &State, rm| Vote::ALL.map(|vote| m.voted(s, rm, vote));
    let keeps_vote = |rm| votes(before, rm) == [false; 2] || votes(before, rm) == votes(after, rm);
    let works_again = |rm| before.rm_state.get(rm) != Phase::Working && after.rm_state.get(rm) == Phase::Working;
    (before.msgs == after.msgs || (0..m.managers).all(keeps_vote))
        && (before.rm_state == after.rm_state || !(0..m.managers).any(works_again))
}

/// Messages to a resource manager that has finished change nothing.
fn late_messages(_: &PaxosCommit, before: &State, action: &Action, after: &State) -> bool {
    match *action {
        Action::RmRcvCommitMsg(rm) | Action::RmRcvAbortMsg(rm) => {
            !before.rm_state.get(rm).is_final() || before == after
        }
        _ => true,
    }
}

/// A running process acts or crashes; a crashed one only restarts.
fn crashed_takes_no_steps(_: &PaxosCommit, before: &State, action: &Action, _: &State) -> bool {
    before.is_down(action.node()) == matches!(action, Action::Restart(_))
}

fn promises_never_decrease(m: &PaxosCommit, before: &State, _: &Action, after: &State) -> bool {
    let places = 0..m.managers * m.acceptors;
    before.mbal == after.mbal || places.into_iter().all(|place| before.mbal.get(place) <= after.mbal.get(place))
}

fn promises_counted(m: &PaxosCommit, before: &State, action: &Action, after: &State) -> bool {
    let promised = |rm, b| (0..m.acceptors).filter(|&a| m.promise(before, rm, a, b).is_some()).count();
    match *action {
        Action::Phase2a(b, instances, _) if before.msgs != after.msgs => {
            instances.iter().all(|rm| promised(rm, b) >= m.majority())
        }
        _ => true,
    }
}

fn chosen_never_changes(m: &PaxosCommit, before: &State, _: &Action, after: &State) -> bool {
    let kept = |rm| Vote::ALL.iter().all(|&vote| !m.is_chosen(before, rm, vote) || m.is_chosen(after, rm, vote));
    before.msgs == after.msgs || (0..m.managers).all(kept)
}

/// Liveness properties.
impl PaxosCommit {
    pub(super) fn liveness(&self) -> Vec<Temporal<Self>> {
        let faults: fn(&Action) -> bool = |action| matches!(action, Action::Crash(_));
        let mut claims = vec![
            self.ac4(),
            self.termination(),
            self.non_blocking(),
            Temporal::always_can(CAN_STILL_DECIDE, Self::all_decided, Some(Box::new(faults))),
        ];
        if self.crashes > 0 && self.managers > 1 {
            claims.push(self.survives_manager_crash());
        }
        claims
    }

    pub(super) fn all_decided(&self, s: &State) -> bool {
        s.rm_state.values(self.managers).all(Phase::is_final)
    }

    /// Returns whether a commit can no longer be expected: there is an abort, a crash or a suspected fault.
    pub(super) fn has_given_up(&self, s: &State) -> bool {
        self.is_aborted(s) || !s.down.is_empty() || (0..self.managers).any(|rm| self.is_suspected(s, rm))
    }

    /// Returns whether a resource manager has decided or is down.
    pub(super) fn is_decided_or_down(s: &State, rm: usize) -> bool {
        s.rm_state.get(rm).is_final() || s.is_down(Node::Manager(rm))
    }

    fn all_running_decided(&self, s: &State) -> bool {
        (0..self.managers).all(|rm| Self::is_decided_or_down(s, rm))
    }

    fn restart_fairness(node: Node) -> Fairness<Self> {
        Fairness::weak(format!("Restart({})", node.number()), move |action| *action == Action::Restart(node))
    }

    /// Returns the assumption that each resource manager receives the announced outcome.
    fn delivery_fairness(&self) -> impl Iterator<Item = Fairness<Self>> {
        (0..self.managers).flat_map(|rm| {
            [
                Fairness::weak(format!("RMRcvCommitMsg({rm})"), move |a| *a == Action::RmRcvCommitMsg(rm)),
                Fairness::weak(format!("RMRcvAbortMsg({rm})"), move |a| *a == Action::RmRcvAbortMsg(rm)),
            ]
        })
    }

    /// Returns the assumption that acceptors accept the proposals of the ballot.
    fn accept_fairness(&self, b: u8) -> impl Iterator<Item = Fairness<Self>> {
        let each = (0..self.managers).flat_map(|rm| (0..self.acceptors).map(move |a| (rm, a)));
        each.map(move |(rm, a)| {
            let name = format!("Phase2b({a}, {b}, {rm})");
            Fairness::weak(
                name,
                move |action| matches!(*action, Action::Phase2b(x, c, y, _) if (x, c, y) == (a, b, rm)),
            )
        })
    }

    /// If nothing fails, nobody refuses and nobody is suspected, all commit.
    fn ac4(&self) -> Temporal<Self> {
        let mut fairness: Vec<_> = self.delivery_fairness().chain(self.accept_fairness(0)).collect();
        let prepares = |rm| Fairness::weak(format!("RMPrepare({rm})"), move |a| *a == Action::RmPrepare(rm));
        fairness.extend((0..self.managers).map(prepares));
        fairness.push(Fairness::weak("Commit(0)", |action| *action == Action::Commit(0)));
        let goal = |m: &Self, s: &State| m.all(s, Phase::Committed) || m.has_given_up(s);
        Temporal::leads_to(NON_TRIVIALITY, |_, _| true, goal, fairness)
    }

    /// Returns the assumption that the leader of the last ballot acts, and that running acceptors answer it.
    fn last_ballot_fairness(&self) -> Vec<Fairness<Self>> {
        let last = self.last_ballot();
        let mut fairness: Vec<_> = self.delivery_fairness().chain(self.accept_fairness(last)).collect();
        for bundle in self.bundles() {
            let first = bundle.iter().next().unwrap_or_default();
            let within = move |b: u8, instances: Few| b == last && instances.contains(first);
            fairness.push(Fairness::weak(
                format!("Phase1a({last}, {first})"),
                move |action| matches!(*action, Action::Phase1a(b, instances) if within(b, instances)),
            ));
            fairness.push(Fairness::weak(
                format!("Phase2a({last}, {first})"),
                move |action| matches!(*action, Action::Phase2a(b, instances, _) if within(b, instances)),
            ));
            fairness.extend((0..self.acceptors).map(|a| {
                Fairness::weak(
                    format!("Phase1b({a}, {last}, {first})"),
                    move |action| matches!(*action, Action::Phase1b(x, b, instances) if x == a && within(b, instances)),
                )
            }));
        }
        let announcer = self.announcers().end - 1;
        fairness
            .push(Fairness::weak(format!("Commit({announcer})"), move |action| *action == Action::Commit(announcer)));
        fairness.push(Fairness::weak(format!("Abort({announcer})"), move |action| *action == Action::Abort(announcer)));
        fairness
    }

    /// Once all failures are repaired, every resource manager decides, whether or not all vote.
    fn termination(&self) -> Temporal<Self> {
        let mut fairness = self.last_ballot_fairness();
        if self.crashes > 0 {
            fairness.extend(self.restartable().map(Self::restart_fairness));
        }
        Temporal::leads_to(TERMINATION, |_, _| true, Self::all_decided, fairness)
    }

    /// Every running resource manager decides, even if earlier leaders and a minority of the acceptors stay down.
    /// Nobody is blocked before the first yes vote, since each may still abort on its own.
    ///
    /// The property fails if crashes can leave no majority. Its premise is then that all are prepared, so that the
    /// counterexample has no resource manager that could abort alone, or learn the outcome from a peer.
    fn non_blocking(&self) -> Temporal<Self> {
        let keeps_majority = self.acceptors >= self.majority() + usize::from(self.crashes);
        let premise = move |m: &Self, s: &State| {
            if keeps_majority { m.some(s, Phase::Prepared) } else { m.all(s, Phase::Prepared) }
        };
        Temporal::leads_to(NON_BLOCKING, premise, Self::all_running_decided, self.last_ballot_fairness())
    }

    /// A prepared resource manager decides although another one stays down, provided that acceptors restart.
    fn survives_manager_crash(&self) -> Temporal<Self> {
        let premise = |m: &Self, s: &State| {
            let is_down = |rm| s.is_down(Node::Manager(rm));
            let is_waiting = |rm| !is_down(rm) && s.rm_state.get(rm) == Phase::Prepared;
            (0..m.managers).any(is_down) && (0..m.managers).any(is_waiting)
        };
        let mut fairness = self.last_ballot_fairness();
        fairness.extend((0..self.acceptors).map(Node::Acceptor).map(Self::restart_fairness));
        Temporal::leads_to(CRASHED_MANAGER_BLOCKS_NONE, premise, Self::all_running_decided, fairness)
    }
}

impl Describe for PaxosCommit {
    kinds! {
        Action:
        RMPrepare = Action::RmPrepare(_),
        RMChooseToAbort = Action::RmChooseToAbort(_),
        RMRcvCommitMsg = Action::RmRcvCommitMsg(_),
        RMRcvAbortMsg = Action::RmRcvAbortMsg(_),
        Phase1a, Phase1b, Phase2a, Phase2b, Commit, Abort,
        RMCrash = Action::Crash(Node::Manager(_)),
        AcceptorCrash = Action::Crash(Node::Acceptor(_)),
        LeaderCrash = Action::Crash(Node::Leader(_)),
        RMRestart = Action::Restart(Node::Manager(_)),
        AcceptorRestart = Action::Restart(_),
    }

    guarded!();
    drawn!();
    worded!();

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let problem = TransactionCommit { participants: self.managers, bug: None };
        let mut claims = self.step_properties();
        claims.push(Temporal::refinement("refines transaction-commit", CommitsTransactions(problem)));
        claims.extend(self.liveness());
        claims
    }
}
