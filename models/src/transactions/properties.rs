//! Properties of distributed transactions.

use super::refinement::{CommitsTransaction, LogIsReplicated, REFINES};
use super::{Action, Entry, Guard, Kind, Phase, Report, State, Transactions, has, node_of, picture, scene};
use proofmark_model_parts::{drawn, guarded, kinds, worded};
use proofmark_vocabulary::{Describe, Fairness, Picture, Property, Temporal};

pub(super) const CRASHED_TAKES_NO_STEPS: &str = "a crashed node takes no steps";
const NON_TRIVIALITY: &str = "AC4 non-triviality";
pub(super) const FORGETS_SAFELY: &str = "the coordinator forgets a decision only when that is safe";
pub(super) const APPLIED_AT_MOST_ONCE: &str = "a commit is applied at most once";
pub(super) const CAN_COMMIT_ALL: &str = "can commit all transactions";
const CAN_COMMIT_READ_ONLY: &str = "can commit with a read-only participant";
const CAN_COMMIT_AFTER_RESTART: &str = "a participant can commit after it restarts in doubt";

/// The liveness properties, whose check keeps the state graph in memory.
pub(super) const LIVENESS: &[&str] =
    &[NON_TRIVIALITY, "AC5 termination", NON_BLOCKING, ENDED_HOLDS_NO_LOCK, APPLICATION_IS_TOLD];

/// Name of the property that a single coordinator violates.
pub(super) const NON_BLOCKING: &str = "non-blocking";
const ENDED_HOLDS_NO_LOCK: &str = "an ended transaction holds no lock";
pub(super) const REPORTED_ABORT_NEVER_COMMITS: &str = "a transaction reported as aborted never commits";
pub(super) const REPORTED_COMMIT_NEVER_ABORTS: &str = "a transaction reported as committed never aborts";
pub(super) const APPLICATION_IS_TOLD: &str = "the application is told the outcome, or that it is unknown";

pub(super) fn of_states(m: &Transactions) -> Vec<Property<Transactions>> {
    let mut properties: Vec<Property<Transactions>> = vec![
        Property::always("AC1 agreement", |m, s| m.every(|t| agrees(m, s, t))),
        Property::always("AC3 commit validity", |m, s| m.every(|t| commits_with_every_yes(m, s, t))),
        Property::always("AC3 abort validity", |m, s| m.every(|t| aborts_for_a_reason(m, s, t))),
        Property::always("locks held while in doubt", |m, s| m.every(|t| holds_locks_in_doubt(m, s, t))),
        Property::always(FORGETS_SAFELY, |m, s| m.every(|t| forgets_safely(m, s, t))),
        Property::always(APPLIED_AT_MOST_ONCE, |m, s| m.every(|t| is_applied_at_most_once(m, s, t))),
        Property::always(REPORTED_ABORT_NEVER_COMMITS, |m, s| m.every(|t| abort_report_is_correct(m, s, t))),
        Property::always(REPORTED_COMMIT_NEVER_ABORTS, |m, s| m.every(|t| commit_report_is_correct(m, s, t))),
        Property::sometimes("can commit", |m, s| m.some(|t| all_committed(m, s, t))),
        Property::sometimes("can abort by vote", |m, s| m.some(|t| aborted_by_vote(m, s, t))),
        Property::sometimes("can abort by timeout", |m, s| m.some(|t| aborted_by_timeout(m, s, t))),
        Property::sometimes("can report a commit", |m, s: &State| m.some(|t| s.report(t) == Some(Report::Committed))),
        Property::sometimes("can report an abort", |m, s: &State| m.some(|t| s.report(t) == Some(Report::Aborted))),
    ];
    if m.one_phase || m.crashes > 0 {
        properties.push(Property::sometimes("can leave the outcome of a commit unknown", |m, s: &State| {
            m.some(|t| s.report(t) == Some(Report::Unknown) && is_committed(m, s, t))
        }));
    }
    if m.read_only && m.participants > 1 {
        properties
            .push(Property::sometimes(CAN_COMMIT_READ_ONLY, |m, s| m.some(|t| committed_with_read_only(m, s, t))));
    }
    if m.one_phase {
        properties
            .push(Property::sometimes("can commit in one phase", |m, s| m.some(|t| committed_in_one_phase(m, s, t))));
    }
    if m.transactions > 1 {
        properties.push(Property::sometimes(CAN_COMMIT_ALL, |m, s| m.every(|t| all_committed(m, s, t))));
        properties.push(Property::sometimes("transactions can conflict", transactions_conflict));
    }
    if m.crashes > 0 {
        properties.push(Property::sometimes(CAN_COMMIT_AFTER_RESTART, |m, s| m.some(|t| recovered_in_doubt(m, s, t))));
    }
    if m.suspicions > 0 || m.coordinators > 2 && m.crashes > 0 {
        properties.push(Property::sometimes("a new coordinator can finish a commit", |m, s| {
            m.some(|t| finished_by_new_leader(m, s, t))
        }));
    }
    properties
}

pub(super) fn of_behaviours(m: &Transactions) -> Vec<Temporal<Transactions>> {
    let mut claims = vec![
        Temporal::step("AC2 stability", stability),
        Temporal::step("a vote is stable", vote_is_stable),
        Temporal::step("late messages are harmless", late_messages),
        Temporal::step(CRASHED_TAKES_NO_STEPS, crashed_takes_no_steps),
    ];
    let refines = (0..m.transactions).zip(REFINES);
    claims.extend(refines.map(|(t, name)| Temporal::refinement(name, CommitsTransaction::new(m, t))));
    claims.push(Temporal::refinement("refines replicated-log", LogIsReplicated::new(m)));
    claims.extend([m.ac4(), m.ac5(), m.non_blocking(), m.ended_holds_no_lock(), Transactions::application_is_told()]);
    claims
}

/// Returns whether the participant has aborted or voted no.
pub(super) fn has_aborted(s: &State, t: usize, p: usize) -> bool {
    s.phase(t, p) == Phase::Aborted || s.was_sent(t, Kind::No(p))
}

pub(super) fn has_committed(s: &State, t: usize, p: usize) -> bool {
    s.phase(t, p) == Phase::Committed
}

/// No participant aborts a transaction that another participant or the log has committed.
fn agrees(m: &Transactions, s: &State, t: usize) -> bool {
    !is_committed(m, s, t) || !m.participants_of(s, t).any(|p| has_aborted(s, t, p))
}

/// Returns whether the commit is logged, announced, or applied by a participant.
pub(super) fn is_committed(m: &Transactions, s: &State, t: usize) -> bool {
    s.log.iter().any(|log| has(*log, Entry::Commit(t)))
        || s.was_sent(t, Kind::Commit)
        || (0..m.participants).any(|p| has_committed(s, t, p))
}

fn commits_with_every_yes(m: &Transactions, s: &State, t: usize) -> bool {
    !is_committed(m, s, t) || m.has_every_vote(s, t)
}

/// Returns whether a participant has aborted, or an abort is announced for a transaction that has not committed.
pub(super) fn is_aborted(m: &Transactions, s: &State, t: usize) -> bool {
    s.was_sent(t, Kind::Abort) && !is_committed(m, s, t) || (0..m.participants).any(|p| has_aborted(s, t, p))
}

/// Returns whether a fault was suspected: the leader has timed out, or a new reign has begun since the transaction did.
pub(super) fn is_suspected(s: &State, t: usize) -> bool {
    s.timed_out.contains(t) || s.begun.get(t) < s.logged_reigns()
}

pub(super) fn is_refused(m: &Transactions, s: &State, t: usize) -> bool {
    (0..m.participants).any(|p| s.was_sent(t, Kind::No(p)))
}

fn aborts_for_a_reason(m: &Transactions, s: &State, t: usize) -> bool {
    !is_aborted(m, s, t) || is_refused(m, s, t) || is_suspected(s, t)
}

/// A prepared participant holds its key, unless it is down. It then has no lock table, but serves no requests either.
pub(super) fn holds_key_if_in_doubt(s: &State, t: usize, p: usize) -> bool {
    s.phase(t, p) != Phase::Prepared || s.down.contains(p) || s.holds(t, p)
}

fn holds_locks_in_doubt(m: &Transactions, s: &State, t: usize) -> bool {
    (0..m.participants).all(|p| holds_key_if_in_doubt(s, t, p))
}

/// If the coordinator has forgotten the commit, a participant that voted yes has committed.
pub(super) fn may_be_forgotten(s: &State, t: usize, p: usize) -> bool {
    let forgotten = s.log.iter().any(|log| has(*log, Entry::End(t)));
    !forgotten || !s.was_sent(t, Kind::Yes(p)) || has_committed(s, t, p)
}

fn forgets_safely(m: &Transactions, s: &State, t: usize) -> bool {
    (0..m.participants).all(|p| may_be_forgotten(s, t, p))
}

fn is_applied_at_most_once(m: &Transactions, s: &State, t: usize) -> bool {
    (0..m.participants).all(|p| s.times_applied(t, p) <= 1)
}

/// A transaction that is reported as aborted has not committed, so the application may retry it.
pub(super) fn abort_report_is_correct(m: &Transactions, s: &State, t: usize) -> bool {
    s.report(t) != Some(Report::Aborted) || !is_committed(m, s, t)
}

/// A transaction that is reported as committed has committed, and no participant has aborted it.
pub(super) fn commit_report_is_correct(m: &Transactions, s: &State, t: usize) -> bool {
    let aborts = || m.participants_of(s, t).any(|p| has_aborted(s, t, p));
    s.report(t) != Some(Report::Committed) || is_committed(m, s, t) && !aborts()
}

fn all_committed(m: &Transactions, s: &State, t: usize) -> bool {
    (0..m.participants).all(|p| has_committed(s, t, p))
}

pub(super) fn voted_yes(s: &State, t: usize, p: usize) -> bool {
    s.was_sent(t, Kind::Yes(p)) || s.was_sent(t, Kind::Read(p))
}

/// All participants have aborted after a no vote, without a timeout or a change of the leader.
fn aborted_by_vote(m: &Transactions, s: &State, t: usize) -> bool {
    let aborted = (0..m.participants).all(|p| s.phase(t, p) == Phase::Aborted);
    aborted && is_refused(m, s, t) && !is_suspected(s, t) && s.was_sent(t, Kind::Abort)
}

/// All have voted yes, and have aborted after the leader timed out.
fn aborted_by_timeout(m: &Transactions, s: &State, t: usize) -> bool {
    s.timed_out.contains(t) && (0..m.participants).all(|p| s.phase(t, p) == Phase::Aborted && voted_yes(s, t, p))
}

fn committed_with_read_only(m: &Transactions, s: &State, t: usize) -> bool {
    let has = |phase| (0..m.participants).any(|p| s.phase(t, p) == phase);
    has(Phase::ReadOnly) && has(Phase::Committed)
}

fn committed_in_one_phase(m: &Transactions, s: &State, t: usize) -> bool {
    s.is_one_phase(t) && m.participants_of(s, t).all(|p| has_committed(s, t, p))
}

/// Two transactions each hold a key that the other needs. With one participant, one waits for a locked key.
fn transactions_conflict(m: &Transactions, s: &State) -> bool {
    let waits = |t, p| s.was_sent(t, Kind::Prepare) && s.phase(t, p) == Phase::Working;
    if m.participants == 1 {
        return (0..m.transactions).any(|t| waits(t, 0) && s.locks.get(0).is_some());
    }
    s.holds(0, 0) && s.holds(1, 1) && waits(0, 1) && waits(1, 0)
}

fn recovered_in_doubt(m: &Transactions, s: &State, t: usize) -> bool {
    (0..m.participants).any(|p| s.recovered.contains(p) && has_committed(s, t, p))
}

/// A leader has finished a transaction that an earlier leader committed.
fn finished_by_new_leader(_: &Transactions, s: &State, t: usize) -> bool {
    let log = s.longest_log();
    let of_interest = log.iter().map(Entry::of).filter(|entry| match *entry {
        Entry::Commit(of) | Entry::End(of) => of == t,
        Entry::Lead(_) => true,
    });
    let mut since = of_interest.skip_while(|entry| *entry != Entry::Commit(t)).skip(1);
    matches!(since.next(), Some(Entry::Lead(_))) && has(log, Entry::End(t))
}

/// A decision never changes: neither a participant's nor the coordinator's.
fn stability(m: &Transactions, before: &State, _: &Action, after: &State) -> bool {
    let kept = |t: usize, p: usize| !before.phase(t, p).is_final() || before.phase(t, p) == after.phase(t, p);
    let log_kept = (0..m.coordinators).all(|r| before.log[r].is_prefix_of(&after.log[r]));
    log_kept && (before.phases == after.phases || (0..m.transactions).all(|t| (0..m.participants).all(|p| kept(t, p))))
}

/// A vote is never withdrawn or changed.
fn vote_is_stable(m: &Transactions, before: &State, _: &Action, after: &State) -> bool {
    let votes = |s: &State, t, p| [Kind::Yes(p), Kind::No(p), Kind::Read(p)].map(|vote| s.was_sent(t, vote));
    let kept = |t, p| !votes(before, t, p).contains(&true) || votes(before, t, p) == votes(after, t, p);
    before.msgs == after.msgs || (0..m.transactions).all(|t| (0..m.participants).all(|p| kept(t, p)))
}

/// Messages about a transaction that a participant has finished change nothing.
fn late_messages(_: &Transactions, before: &State, action: &Action, after: &State) -> bool {
    match *action {
        Action::Prepare(t, p)
        | Action::VoteReadOnly(t, p)
        | Action::CommitAlone(t, p)
        | Action::ReceiveCommit(t, p)
        | Action::ReceiveAbort(t, p) => !before.phase(t, p).is_final() || before == after,
        _ => true,
    }
}

/// A running process acts or crashes; a crashed one only restarts.
fn crashed_takes_no_steps(_: &Transactions, before: &State, action: &Action, _: &State) -> bool {
    before.down.contains(action.node()) == matches!(action, Action::Restart(_))
}

impl Action {
    /// Returns the node that takes the action.
    pub(super) const fn node(self) -> usize {
        match self {
            Action::Begin(r, _)
            | Action::BeginOnePhase(r, ..)
            | Action::Commit(r, _)
            | Action::AbortOnNo(r, _)
            | Action::TimeOut(r, _)
            | Action::Tell(r, _)
            | Action::Answer(r, _)
            | Action::End(r, _)
            | Action::TakeOver(r)
            | Action::Suspect(r) => node_of(r),
            Action::Prepare(_, p)
            | Action::VoteReadOnly(_, p)
            | Action::CommitAlone(_, p)
            | Action::Refuse(_, p)
            | Action::Inquire(_, p)
            | Action::ReceiveCommit(_, p)
            | Action::ReceiveAbort(_, p) => p,
            Action::Crash(node) | Action::Restart(node) => node,
        }
    }
}

/// Returns weak fairness of a class of actions, which suffices because crashes and suspicions are limited.
fn fair(name: impl Into<String>, includes: fn(&Action) -> bool) -> Fairness<Transactions> {
    Fairness::weak(name, includes)
}

impl Transactions {
    fn every(&self, holds: impl FnMut(usize) -> bool) -> bool {
        (0..self.transactions).all(holds)
    }

    fn some(&self, holds: impl FnMut(usize) -> bool) -> bool {
        (0..self.transactions).any(holds)
    }
}

// Liveness properties. Transactions are symmetric, and so are participants, so checking the first one suffices.
impl Transactions {
    /// Returns the fairness of an action of each participant for the first transaction.
    fn fair_of_each(&self, name: &str, action: fn(usize, usize) -> Action) -> impl Iterator<Item = Fairness<Self>> {
        let of_one = move |p| (format!("{name}({p})"), action(0, p));
        let class = |(name, action)| Fairness::weak(name, move |taken: &Action| *taken == action);
        (0..self.participants).map(of_one).map(class).collect::<Vec<_>>().into_iter()
    }

    /// If nobody refuses, nothing fails, nobody is suspected and no other transaction has a key that it needs, the
    /// transaction commits.
    fn ac4(&self) -> Temporal<Self> {
        let votes = |p: usize| {
            Fairness::weak(format!("Vote({p})"), move |taken: &Action| {
                [Action::Prepare(0, p), Action::VoteReadOnly(0, p), Action::CommitAlone(0, p)].contains(taken)
            })
        };
        let mut fairness: Vec<_> = (0..self.participants).map(votes).collect();
        fairness.extend(self.fair_of_each("ReceiveCommit", Action::ReceiveCommit));
        fairness.push(fair("Commit", |a| matches!(a, Action::Commit(_, 0))));
        fairness.push(fair("Tell", |a| matches!(a, Action::Tell(_, 0))));
        let committed = |m: &Self, s: &State| {
            m.participants_of(s, 0).all(|p| matches!(s.phase(0, p), Phase::Committed | Phase::ReadOnly))
        };
        Temporal::leads_to(
            NON_TRIVIALITY,
            |_, s| s.has_begun(0),
            move |m, s| committed(m, s) || cannot_expect_commit(m, s),
            fairness,
        )
    }

    /// Returns the fairness that lets a participant decide, without restarts: it times out or asks when in doubt, a
    /// leader aborts or answers, messages arrive, and a replica takes over if there is no leader.
    fn fairness_without_restarts(&self) -> Vec<Fairness<Self>> {
        let mut fairness = vec![
            fair("TimeOut", |a| matches!(a, Action::TimeOut(_, 0))),
            fair("Tell", |a| matches!(a, Action::Tell(_, 0))),
            fair("Answer", |a| matches!(a, Action::Answer(_, 0))),
            fair("TakeOver", |a| matches!(a, Action::TakeOver(_))),
        ];
        fairness.extend(self.fair_of_each("Refuse", Action::Refuse));
        fairness.extend(self.fair_of_each("Inquire", Action::Inquire));
        fairness.extend(self.fair_of_each("ReceiveCommit", Action::ReceiveCommit));
        fairness.extend(self.fair_of_each("ReceiveAbort", Action::ReceiveAbort));
        fairness
    }

    /// Returns the fairness that lets a participant decide, together with the restart of every crashed node.
    fn fairness_with_restarts(&self) -> Vec<Fairness<Self>> {
        let mut fairness = self.fairness_without_restarts();
        if self.crashes > 0 {
            let nodes = (0..self.participants).chain((0..self.coordinators).map(node_of));
            let restarts = |node| Fairness::weak(format!("Restart({node})"), move |a| *a == Action::Restart(node));
            fairness.extend(nodes.map(restarts));
        }
        fairness
    }

    /// Once all failures are repaired, every participant decides.
    fn ac5(&self) -> Temporal<Self> {
        let decided = |m: &Self, s: &State| m.participants_of(s, 0).all(|p| s.phase(0, p).is_final());
        Temporal::leads_to("AC5 termination", |_, s| s.has_begun(0), decided, self.fairness_with_restarts())
    }

    /// Babaoğlu and Toueg, *Non-Blocking Atomic Commitment* (1993): a participant that does not crash decides, whoever
    /// else stays down.
    ///
    /// The property fails if a single coordinator can crash. Its premise is then that all participants are prepared, so
    /// that the counterexample has none that could learn the outcome from a peer.
    fn non_blocking(&self) -> Temporal<Self> {
        let premise = |m: &Self, s: &State| {
            if m.coordinators == 1 && m.crashes > 0 {
                (0..m.participants).all(|p| s.phase(0, p) == Phase::Prepared)
            } else {
                s.has_begun(0) && m.participants_of(s, 0).any(|p| p == 0)
            }
        };
        let decided = |_: &Self, s: &State| s.phase(0, 0).is_final() || s.down.contains(0);
        Temporal::leads_to(NON_BLOCKING, premise, decided, self.fairness_without_restarts())
    }

    /// A transaction that has committed or aborted eventually releases its keys at the participants.
    fn ended_holds_no_lock(&self) -> Temporal<Self> {
        let ended = |m: &Self, s: &State| is_committed(m, s, 0) || is_aborted(m, s, 0);
        let holds = move |m: &Self, s: &State| ended(m, s) && s.holds(0, 0);
        Temporal::leads_to(ENDED_HOLDS_NO_LOCK, holds, |_, s| !s.holds(0, 0), self.fairness_with_restarts())
    }

    /// A running leader reports its decision, or a timeout.
    fn application_is_told() -> Temporal<Self> {
        let fairness = vec![
            fair("TimeOut", |a| matches!(a, Action::TimeOut(_, 0))),
            fair("Tell", |a| matches!(a, Action::Tell(_, 0))),
        ];
        Temporal::leads_to(APPLICATION_IS_TOLD, |_, s| s.has_begun(0), |_, s| s.report(0).is_some(), fairness)
    }
}

/// Returns whether the first transaction may fail to commit, because of a lock conflict, a no vote or a fault.
pub(super) fn cannot_expect_commit(m: &Transactions, s: &State) -> bool {
    let contended = m.participants_of(s, 0).any(|p| s.locks.get(p).is_some_and(|holder| holder != 0));
    contended || is_refused(m, s, 0) || is_suspected(s, 0) || !s.down.is_empty() || !m.has_leader(s)
}

impl Describe for Transactions {
    kinds! {
        Action:
        Begin, Commit, AbortOnNo, TimeOut, Tell, Answer, End, TakeOver, Prepare, Refuse, Inquire, ReceiveCommit,
        ReceiveAbort, BeginOnePhase, CommitAlone, VoteReadOnly, Suspect, Crash, Restart,
    }

    worded!();
    drawn!();
    guarded!();

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        of_behaviours(self)
    }
}
