//! Two-phase commit: Gray and Lamport, *Consensus on Transaction Commit* (TODS 2006), section 3.1, and the
//! specification `TwoPhase` of its appendix A.2.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! `actions.rs` has the paper's actions, and `recovery.rs` has an extension. With the constant `crashes`, nodes crash
//! and lose their memory, and the coordinator presumes abort: Mohan, Lindsay and Obermarck, *Transaction Management in
//! the R\* Distributed Database Management System* (TODS 1986), section 3. It keeps no record of an abort, so it treats
//! an unknown transaction as aborted. It forgets a commit once every participant has acknowledged it.
//!
//! The model omits:
//!
//! - The client's request and the coordinator's prepare message, since a participant may prepare at any time.
//! - Lost, repeated and reordered messages. A message stays in the set of sent messages, so it may be received at any
//!   time, repeatedly or never.
//! - Timeouts and inquiries, since the coordinator may abort or answer at any time.
//! - A crash between an action's write and its message, since that has the same effect as losing the message.
//!
//! The model has no log, so the code's log compaction is a stuttering step. Compaction lets a participant forget an old
//! outcome, after which it ignores late prepares and aborts of that transaction. In the model, those messages are never
//! received, and `rm_state` still has the outcome.
//!
//! The model refines [`transaction_commit`]. `distributed-transactions` adds locks and several transactions.

#![forbid(unsafe_code)]

mod actions;
mod catalogue;
mod picture;
mod recovery;
mod scene;

pub use catalogue::Bug;

use proofmark_model_parts::{Map, drawn, guarded, guards, kinds, worded};
use proofmark_model_problems::transaction_commit::{self, Phase, TransactionCommit};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{BitSet, Describe, Fairness, Model, Picture, Property, Refinement, Temporal};

const CRASHED_TAKES_NO_STEPS: &str = "a crashed node takes no steps";
const FORGETS_SAFELY: &str = "the coordinator forgets a decision only when that is safe";
const ANNOUNCES_DECISION: &str = "only the decided outcome is announced";

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
pub struct TwoPhase {
    /// Number of participants (the paper's resource managers), at most [`MOST`].
    pub participants: usize,
    /// Whether nodes crash and restart, and the coordinator forgets ended transactions.
    pub crashes: bool,
    /// The bug.
    pub bug: Option<Bug>,
}

/// Maximum number of participants.
pub const MOST: usize = 16;

/// The variables, which the paper names for the resource managers (`rm`), our participants, and the
/// transaction manager (`tm`), our coordinator.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct State {
    /// `rmState`: the phase of each participant.
    pub rm_state: Map<Phase>,
    /// `tmState`: the coordinator's decision.
    pub tm_state: Decision,
    /// `tmPrepared`: the participants whose yes votes the coordinator has counted.
    pub tm_prepared: BitSet,
    /// `msgs`: the messages that have been sent. Each has a number: a participant's yes vote has the participant's own,
    /// and the others are [`acknowledgement`], [`COMMIT`] and [`ABORT`].
    pub msgs: BitSet,
    /// The nodes that have crashed and not restarted: participants, and [`COORDINATOR`].
    pub down: BitSet,
}

/// Decision of the coordinator.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Decision {
    /// The coordinator has not decided: the paper's `init`.
    #[default]
    Open,
    /// The coordinator has committed.
    Committed,
    /// The coordinator has aborted. With crashes, it keeps no record of the abort or of the votes.
    Aborted,
    /// The coordinator has committed, and has forgotten the transaction after every participant's acknowledgement.
    Ended,
}

/// The coordinator's number among the nodes.
pub const COORDINATOR: usize = MOST;

/// Returns the message `Prepared`, which is a participant's yes vote.
const fn prepared(participant: usize) -> usize {
    participant
}

/// Returns the message by which a participant acknowledges the commit.
pub const fn acknowledgement(participant: usize) -> usize {
    MOST + participant
}

/// The number of the message `Commit` in [`State::msgs`].
pub const COMMIT: usize = 62;
/// The number of the message `Abort`.
pub const ABORT: usize = 63;

/// The actions, named as in the paper.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// The coordinator counts a participant's yes vote.
    TmRcvPrepared(usize),
    /// The coordinator decides to commit.
    TmCommit,
    /// The coordinator decides to abort.
    TmAbort,
    /// A participant votes yes.
    RmPrepare(usize),
    /// A participant votes no: it aborts on its own.
    RmChooseToAbort(usize),
    /// A participant learns that it must commit.
    RmRcvCommitMsg(usize),
    /// A participant learns that it must abort.
    RmRcvAbortMsg(usize),
    /// The coordinator forgets a commit that every participant has acknowledged.
    TmEnd,
    /// The coordinator answers an inquiry about an unknown transaction.
    TmAnswer,
    /// A node crashes, and loses what is not on disk.
    Crash(usize),
    /// A node restarts from its disk.
    Restart(usize),
}

guards! {
    TwoPhase, Never:
    /// `tmState = "init"`, to count a vote.
    OpenToCount = "open-to-count",
    /// `[type |-> "Prepared", rm |-> r] \in msgs`.
    VoteSent = "vote-sent",
    /// `tmState = "init"`, to commit.
    OpenToCommit = "open-to-commit",
    /// `tmPrepared = RM`.
    EveryVoteCounted = "every-vote-counted",
    /// `tmState = "init"`, to abort.
    OpenToAbort = "open-to-abort",
    /// `rmState[r] = "working"`, to prepare.
    WorkingToPrepare = "working-to-prepare",
    /// `rmState[r] = "working"`, to abort.
    WorkingToAbort = "working-to-abort",
    /// `[type |-> "Commit"] \in msgs`.
    CommitSent = "commit-sent",
    /// `[type |-> "Abort"] \in msgs`.
    AbortSent = "abort-sent",
    /// A participant that has committed ignores a late answer.
    NotCommitted = "not-committed",
    /// Every participant has acknowledged the commit.
    EveryCommitAcknowledged = "every-commit-acknowledged",
    /// The coordinator has no record of the transaction, and is not collecting votes.
    NothingOnRecord = "nothing-on-record",
    /// A process that acts or crashes is up.
    Up = "up",
    /// The restarting process is down.
    Down = "down",
}

impl TwoPhase {
    #[inline]
    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::TmRcvPrepared(p) => self.tm_rcv_prepared(s, p),
            Action::TmCommit => self.tm_commit(s),
            Action::TmAbort => self.tm_abort(s),
            Action::RmPrepare(p) => self.rm_prepare(s, p),
            Action::RmChooseToAbort(p) => self.rm_choose_to_abort(s, p),
            Action::RmRcvCommitMsg(p) => self.rm_rcv_commit_msg(s, p),
            Action::RmRcvAbortMsg(p) => self.rm_rcv_abort_msg(s, p),
            Action::TmEnd => self.tm_end(s),
            Action::TmAnswer => self.tm_answer(s),
            Action::Crash(node) => self.crash(s, node),
            Action::Restart(node) => self.restart(s, node),
        }
    }
}

impl Model for TwoPhase {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        actions.extend([Action::TmCommit, Action::TmAbort]);
        if self.crashes {
            actions.extend([Action::TmEnd, Action::TmAnswer]);
            let nodes = (0..self.participants).chain([COORDINATOR]);
            actions.extend(nodes.flat_map(|node| [Action::Crash(node), Action::Restart(node)]));
        }
        for p in 0..self.participants {
            actions.extend([
                Action::TmRcvPrepared(p),
                Action::RmPrepare(p),
                Action::RmChooseToAbort(p),
                Action::RmRcvCommitMsg(p),
                Action::RmRcvAbortMsg(p),
            ]);
        }
    }

    #[inline]
    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("AC1 agreement", agreement),
            Property::always("AC3 commit validity", commit_validity),
            Property::always("AC3 abort validity", abort_validity),
            Property::always(FORGETS_SAFELY, forgets_safely),
            Property::always(ANNOUNCES_DECISION, announces_decision),
            Property::sometimes("can commit", |m, s| m.all(s, |phase| phase == Phase::Committed)),
            Property::sometimes("can abort by vote", can_abort_by_vote),
            Property::sometimes("can abort by timeout", can_abort_by_timeout),
            Property::sometimes("can be in doubt", can_be_in_doubt),
        ]
    }
}

fn agreement(m: &TwoPhase, s: &State) -> bool {
    !(m.some(s, |phase| phase == Phase::Committed) && m.some(s, |phase| phase == Phase::Aborted))
}

/// The coordinator or a participant commits only if every participant has voted yes.
fn commit_validity(m: &TwoPhase, s: &State) -> bool {
    let decided = matches!(s.tm_state, Decision::Committed | Decision::Ended);
    let committed = decided || m.some(s, |phase| phase == Phase::Committed);
    !committed || m.all_voted_yes(s)
}

/// A participant that voted yes aborts only if the coordinator aborted, after a no vote or a suspected fault.
fn abort_validity(m: &TwoPhase, s: &State) -> bool {
    let aborted = |p| s.msgs.contains(prepared(p)) && s.rm_state.get(p) == Phase::Aborted;
    s.tm_state == Decision::Aborted || !(0..m.participants).any(aborted)
}

/// The coordinator forgets a commit only after every participant has committed.
fn forgets_safely(m: &TwoPhase, s: &State) -> bool {
    s.tm_state != Decision::Ended || m.all(s, |phase| phase == Phase::Committed)
}

/// The coordinator sends only the outcome that it has decided, even if every participant would ignore the other.
fn announces_decision(_: &TwoPhase, s: &State) -> bool {
    announced_commit_is_decided(s) && announced_abort_is_decided(s)
}

fn announced_commit_is_decided(s: &State) -> bool {
    !s.msgs.contains(COMMIT) || matches!(s.tm_state, Decision::Committed | Decision::Ended)
}

/// A forgotten commit is presumed to be an abort. That is harmless, since no participant is in doubt any more.
fn announced_abort_is_decided(s: &State) -> bool {
    !s.msgs.contains(ABORT) || matches!(s.tm_state, Decision::Aborted | Decision::Ended)
}

/// All participants have aborted before the coordinator's decision, so all have voted no.
fn can_abort_by_vote(m: &TwoPhase, s: &State) -> bool {
    s.tm_state == Decision::Open && m.all(s, |phase| phase == Phase::Aborted)
}

/// All participants voted yes, but have aborted.
fn can_abort_by_timeout(m: &TwoPhase, s: &State) -> bool {
    m.all_voted_yes(s) && m.all(s, |phase| phase == Phase::Aborted)
}

/// The coordinator has decided, and all participants are still prepared.
fn can_be_in_doubt(m: &TwoPhase, s: &State) -> bool {
    s.tm_state != Decision::Open && m.all(s, |phase| phase == Phase::Prepared)
}

/// A decision never changes: neither a participant's nor the coordinator's.
fn stability(m: &TwoPhase, before: &State, _: &Action, after: &State) -> bool {
    let kept = |p| !before.rm_state.get(p).is_final() || before.rm_state.get(p) == after.rm_state.get(p);
    let decision_kept = match before.tm_state {
        Decision::Open => true,
        Decision::Committed | Decision::Ended => matches!(after.tm_state, Decision::Committed | Decision::Ended),
        Decision::Aborted => after.tm_state == Decision::Aborted,
    };
    decision_kept && (before.rm_state == after.rm_state || (0..m.participants).all(kept))
}

/// A yes vote is never withdrawn, and a participant that aborted without voting never votes yes.
fn vote_is_stable(m: &TwoPhase, before: &State, _: &Action, after: &State) -> bool {
    let refused = |p| before.rm_state.get(p) == Phase::Aborted && !before.msgs.contains(prepared(p));
    let changes_vote = |p| refused(p) && after.msgs.contains(prepared(p));
    before.msgs == after.msgs || before.msgs.is_subset(&after.msgs) && !(0..m.participants).any(changes_vote)
}

/// Messages to a coordinator that has decided, or to a participant that has finished, change nothing.
fn late_messages(_: &TwoPhase, before: &State, action: &Action, after: &State) -> bool {
    let late = match *action {
        Action::TmRcvPrepared(_) => before.tm_state != Decision::Open,
        Action::RmRcvCommitMsg(p) | Action::RmRcvAbortMsg(p) => before.rm_state.get(p).is_final(),
        _ => false,
    };
    !late || before == after
}

/// A running process acts or crashes; a crashed one only restarts.
fn crashed_takes_no_steps(_: &TwoPhase, before: &State, action: &Action, _: &State) -> bool {
    before.down.contains(action.node()) == matches!(action, Action::Restart(_))
}

/// Returns whether a node has aborted or is down, so that a commit can no longer be expected.
fn has_given_up(m: &TwoPhase, s: &State) -> bool {
    let aborts = s.msgs.contains(ABORT) || m.some(s, |phase| phase == Phase::Aborted);
    aborts || s.tm_state == Decision::Aborted || !s.down.is_empty()
}

impl Action {
    /// Returns the node that takes the action.
    fn node(self) -> usize {
        match self {
            Action::TmRcvPrepared(_) | Action::TmCommit | Action::TmAbort | Action::TmEnd | Action::TmAnswer => {
                COORDINATOR
            }
            Action::RmPrepare(node)
            | Action::RmChooseToAbort(node)
            | Action::RmRcvCommitMsg(node)
            | Action::RmRcvAbortMsg(node)
            | Action::Crash(node)
            | Action::Restart(node) => node,
        }
    }
}

/// A function from a participant to one of its actions.
type ParticipantAction = fn(usize) -> Action;

impl TwoPhase {
    fn some(&self, s: &State, is: impl Fn(Phase) -> bool) -> bool {
        s.rm_state.values(self.participants).any(is)
    }

    fn all(&self, s: &State, is: impl Fn(Phase) -> bool) -> bool {
        s.rm_state.values(self.participants).all(is)
    }

    fn all_voted_yes(&self, s: &State) -> bool {
        BitSet::below(self.participants).is_subset(&s.msgs)
    }

    /// Returns the fairness of these actions, with one class for each participant.
    fn fairness_of_each(&self, kinds: &[(&str, ParticipantAction)]) -> Vec<Fairness<Self>> {
        let mut classes = Vec::new();
        for &(name, action) in kinds {
            let of_one = |p| self.fairness_of(format!("{name}({p})"), action(p));
            classes.extend((0..self.participants).map(of_one));
        }
        classes
    }

    /// Returns the fairness of one action. It is strong if there are crashes, since they can disable it repeatedly.
    fn fairness_of(&self, name: impl Into<String>, action: Action) -> Fairness<Self> {
        let includes = move |taken: &Action| *taken == action;
        if self.crashes { Fairness::strong(name, includes) } else { Fairness::weak(name, includes) }
    }

    /// If nothing fails, nobody refuses and the coordinator does not give up, all commit.
    fn ac4(&self) -> Temporal<Self> {
        let mut fairness = self.fairness_of_each(&[
            ("RMPrepare", Action::RmPrepare),
            ("TMRcvPrepared", Action::TmRcvPrepared),
            ("RMRcvCommitMsg", Action::RmRcvCommitMsg),
        ]);
        fairness.push(self.fairness_of("TMCommit", Action::TmCommit));
        let all_committed = |m: &Self, s: &State| m.all(s, |phase| phase == Phase::Committed);
        let name = "AC4 non-triviality";
        Temporal::leads_to(name, |_, _| true, move |m, s| all_committed(m, s) || has_given_up(m, s), fairness)
    }

    /// Returns the fairness that lets every participant decide, without the coordinator's restart: the coordinator
    /// eventually aborts or answers, messages arrive, and participants restart and abort if they have not voted.
    fn fairness_to_decide(&self) -> Vec<Fairness<Self>> {
        let mut fairness = self
            .fairness_of_each(&[("RMRcvCommitMsg", Action::RmRcvCommitMsg), ("RMRcvAbortMsg", Action::RmRcvAbortMsg)]);
        fairness.push(self.fairness_of("TMAbort", Action::TmAbort));
        // One class serves all participants, since each of them takes this step at most once.
        fairness.push(Fairness::strong("RMChooseToAbort", |action| matches!(action, Action::RmChooseToAbort(_))));
        if self.crashes {
            fairness.push(self.fairness_of("TMAnswer", Action::TmAnswer));
            fairness.extend(self.fairness_of_each(&[("RMRestart", Action::Restart)]));
        }
        fairness
    }

    /// Once all failures are repaired, every participant decides.
    fn ac5(&self) -> Temporal<Self> {
        let mut fairness = self.fairness_to_decide();
        if self.crashes {
            fairness.push(self.fairness_of("TMRestart", Action::Restart(COORDINATOR)));
        }
        Temporal::leads_to("AC5 termination", |_, _| true, |m, s| m.all(s, Phase::is_final), fairness)
    }

    /// Babaoğlu and Toueg, *Non-Blocking Atomic Commitment* (1993): all participants decide even if the
    /// coordinator stays down. Two-phase commit violates this, which is its known weakness.
    ///
    /// With crashes, the premise is that all participants are prepared. In other states, a participant could learn the
    /// outcome from a peer, which the model omits (Bernstein, Hadzilacos and Goodman, section 7.4).
    fn non_blocking(&self) -> Temporal<Self> {
        let premise = |m: &Self, s: &State| !m.crashes || m.all(s, |phase| phase == Phase::Prepared);
        Temporal::leads_to("non-blocking", premise, |m, s| m.all(s, Phase::is_final), self.fairness_to_decide())
    }
}

impl Describe for TwoPhase {
    kinds! {
        Action:
        TMRcvPrepared = Action::TmRcvPrepared(_),
        TMCommit = Action::TmCommit,
        TMAbort = Action::TmAbort,
        RMPrepare = Action::RmPrepare(_),
        RMChooseToAbort = Action::RmChooseToAbort(_),
        RMRcvCommitMsg = Action::RmRcvCommitMsg(_),
        RMRcvAbortMsg = Action::RmRcvAbortMsg(_),
        TMEnd = Action::TmEnd,
        TMAnswer = Action::TmAnswer,
        TMCrash = Action::Crash(COORDINATOR),
        TMRestart = Action::Restart(COORDINATOR),
        RMCrash = Action::Crash(_),
        RMRestart = Action::Restart(_),
    }

    worded!();
    guarded!();
    drawn!();

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let problem = TransactionCommit { participants: self.participants, bug: None };
        vec![
            Temporal::step("AC2 stability", stability),
            Temporal::step("a vote is stable", vote_is_stable),
            Temporal::step("late messages are harmless", late_messages),
            Temporal::step(CRASHED_TAKES_NO_STEPS, crashed_takes_no_steps),
            Temporal::refinement("refines transaction-commit", CommitsTransactions(problem)),
            self.ac4(),
            self.ac5(),
            self.non_blocking(),
        ]
    }

    /// Later editions of `TwoPhase` have one state for a coordinator that has decided.
    fn synonyms(&self) -> &'static [(&'static str, &'static str)] {
        &[("done", "committed"), ("done", "aborted")]
    }

    /// Sorts the participants by all that differs between them: their phase, and whether they voted, acknowledged the
    /// commit, had their vote counted, and are down. So all states of an orbit have the same representative.
    fn canonical(&self, s: &State) -> Option<State> {
        let mut parts = [(Phase::Working, [false; 4]); MOST];
        let parts = &mut parts[..self.participants];
        for (p, part) in parts.iter_mut().enumerate() {
            let voted = s.msgs.contains(prepared(p));
            let acknowledged = s.msgs.contains(acknowledgement(p));
            *part = (s.rm_state.get(p), [voted, acknowledged, s.tm_prepared.contains(p), s.down.contains(p)]);
        }
        parts.sort_unstable();
        let msgs = [COMMIT, ABORT].into_iter().filter(|&m| s.msgs.contains(m)).collect();
        let down = [COORDINATOR].into_iter().filter(|&node| s.down.contains(node)).collect();
        let mut sorted = State { tm_state: s.tm_state, msgs, down, ..State::default() };
        for (p, &(phase, [voted, acknowledged, counted, is_down])) in parts.iter().enumerate() {
            sorted.rm_state = sorted.rm_state.with(p, phase);
            let marks =
                [(voted, &mut sorted.msgs, p), (counted, &mut sorted.tm_prepared, p), (is_down, &mut sorted.down, p)];
            for (is_marked, set, member) in marks {
                if is_marked {
                    set.insert(member);
                }
            }
            if acknowledged {
                sorted.msgs.insert(acknowledgement(p));
            }
        }
        Some(sorted)
    }
}

/// Maps a state to the participants' phases, since the specification has no messages and no coordinator.
struct CommitsTransactions(TransactionCommit);

impl Refinement for CommitsTransactions {
    type Concrete = State;
    type Event = Action;
    type Spec = TransactionCommit;

    fn spec(&self) -> &TransactionCommit {
        &self.0
    }

    fn abstraction(&self, s: &State) -> transaction_commit::State {
        transaction_commit::State { phases: s.rm_state }
    }

    fn witness(&self, _: &State, &event: &Action, _: &State) -> Vec<transaction_commit::Action> {
        match event {
            Action::RmPrepare(p) => vec![transaction_commit::Action::Prepare(p)],
            Action::RmRcvCommitMsg(p) => vec![transaction_commit::Action::Commit(p)],
            Action::RmChooseToAbort(p) | Action::RmRcvAbortMsg(p) => vec![transaction_commit::Action::Abort(p)],
            // Steps of the coordinator, crashes and restarts are stuttering steps.
            _ => vec![],
        }
    }
}

/// Returns the model as a row of a registry.
pub fn row() -> ModelEntry {
    ModelEntry::of::<TwoPhase>()
}
