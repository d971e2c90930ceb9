//! Safety and liveness properties of failover.

use super::{Action, Decision, Doing, Entry, Failover, Guard, State, Who, of_holding, picture, scene};
use proofmark_model_parts::{Few, drawn, guarded, kinds, worded};
use proofmark_model_problems::transaction_commit::Phase;
use proofmark_vocabulary::{Describe, Fairness, Picture, Property, Temporal};

pub(super) const CRASHED_TAKES_NO_STEPS: &str = "a crashed node takes no steps";
pub(super) const SEQUENCERS_INCREASE: &str = "sequencers increase between conflicting grants";
pub(super) const ANNOUNCES_LOGGED_OUTCOMES: &str = "only logged outcomes are announced";
pub(super) const GRANTS_ONLY_TO_WAITERS: &str = "only a waiting client is granted the lock";

pub(super) const EXCLUSION_AT_SERVER: &str = "mutual exclusion at the server";
pub(super) const CLIENT_AGREES_WITH_LOG: &str = "a client's view of the lock agrees with the log";
pub(super) const EXCLUSION_AT_RESOURCE: &str = "mutual exclusion at the resource";
pub(super) const WRONG_SUSPICION_IS_SAFE: &str = "a wrong suspicion violates no safety property";
pub(super) const MASTER_REPLACED: &str = "a crashed master is replaced";
pub(super) const CRASHED_LOCK_FREED: &str = "a crashed holder's lock is freed";
pub(super) const RELEASED_LOCK_FREED: &str = "a released lock is freed";
pub(super) const TERMINATION: &str = "AC5 termination";
/// Name of the property that needs a second node.
pub(super) const NON_BLOCKING: &str = "non-blocking";
pub(super) const GRANT_NEVER_LOST: &str = "a grant is never lost";
pub(super) const GRANT_IS_VALID: &str = "a grant is valid when it is announced";
pub(super) const SEQUENCERS_KEPT: &str = "the resource never forgets a sequencer";
pub(super) const STEPS_DOWN: &str = "a refused master steps down";
pub(super) const LOCK_CAN_BE_FREE: &str = "the lock can always be free again";
pub(super) const CAN_STILL_DECIDE: &str = "all participants can still decide";
/// The liveness properties, whose check keeps the state graph in memory.
pub(super) const LIVENESS: &[&str] = &[
    MASTER_REPLACED,
    STEPS_DOWN,
    CRASHED_LOCK_FREED,
    RELEASED_LOCK_FREED,
    GRANT_NEVER_LOST,
    TERMINATION,
    NON_BLOCKING,
    LOCK_CAN_BE_FREE,
    CAN_STILL_DECIDE,
];

impl Failover {
    pub(super) fn state_properties(&self) -> Vec<Property<Self>> {
        let mut properties = Vec::new();
        if self.wrong > 0 {
            properties
                .push(Property::always(WRONG_SUSPICION_IS_SAFE, |m: &Self, s: &State| s.wrong == 0 || m.is_safe(s)));
        }
        if self.wrong > 0 && self.nodes > 1 {
            let name = "can fail over on a wrong suspicion while the old master acts";
            properties.push(Property::sometimes(name, |m: &Self, s: &State| {
                Self::takes_over(s) && m.deposed(s).next().is_some()
            }));
        }
        if self.crashes > 0 && self.nodes > 1 {
            properties.push(Property::sometimes("can fail over after a crash", |_: &Self, s: &State| {
                Self::takes_over(s) && s.wrong == 0 && s.crashed > 0
            }));
        }
        if self.clients > 0 {
            self.of_lock(&mut properties);
        }
        if self.participants > 0 {
            self.of_transaction(&mut properties);
        }
        properties
    }

    fn of_lock(&self, properties: &mut Vec<Property<Self>>) {
        properties.extend([
            Property::always(EXCLUSION_AT_SERVER, |m: &Self, s: &State| m.excludes(s)),
            Property::always(CLIENT_AGREES_WITH_LOG, |m: &Self, s: &State| (0..m.clients).all(|c| Self::is_true(s, c))),
            Property::always(EXCLUSION_AT_RESOURCE, |_, s: &State| !s.overtaken),
            Property::sometimes("can hold the lock", |m: &Self, s: &State| (0..m.clients).any(|c| Self::has(s, c))),
        ]);
        if self.terms() > 1 && self.nodes > 1 {
            properties.extend([
                Property::sometimes("can fail over while the lock is held", |m: &Self, s: &State| {
                    // The grant must come from the first master, or it could be later than the failover.
                    Self::takes_over(s)
                        && s.resource.is_some_and(|(sequencer, c)| {
                            Self::has(s, c.into())
                                && s.log.last == Some(sequencer)
                                && m.teller(s, c.into(), sequencer) == Some(0)
                        })
                }),
                Property::sometimes("can announce a grant of an earlier master", Self::can_announce_inherited_grant),
            ]);
        }
        if self.wrong > 0 && self.requests > 1 && self.nodes > 1 && self.clients > 1 {
            let name = "can have a deposed master's late grant on its way";
            properties.extend([
                Property::sometimes(name, |m: &Self, s: &State| {
                    let held = |c: usize| m.holders(s).any(|holder| holder != c);
                    Self::late(s, |entry| matches!(entry, Entry::Grant(c, _) if held(c.into())))
                }),
                Property::sometimes("a paused holder is fenced off", |m: &Self, s: &State| {
                    (0..m.clients)
                        .any(|c| s.doing.get(c) == Doing::Holding && m.operate(s, c) == Err(Guard::SequencerNotPast))
                }),
            ]);
        }
    }

    fn of_transaction(&self, properties: &mut Vec<Property<Self>>) {
        properties.extend([
            Property::always("AC1 agreement", |m: &Self, s: &State| m.agrees(s)),
            Property::always("AC3 commit validity", Self::commits_by_vote),
            Property::always("AC3 abort validity", Self::aborts_for_a_reason),
            Property::always(ANNOUNCES_LOGGED_OUTCOMES, Self::on_log),
            Property::sometimes("can commit", |m: &Self, s: &State| m.all(s, Phase::Committed)),
            Property::sometimes("can abort by vote", |m: &Self, s: &State| {
                m.all(s, Phase::Aborted) && s.log.decision == Some(Decision::Abort) && !m.suspects_participant(s)
            }),
        ]);
        if self.wrong > 0 || self.crashes > 0 {
            properties.push(Property::sometimes("can abort by timeout", |m: &Self, s: &State| {
                m.all(s, Phase::Aborted) && s.no.is_empty()
            }));
        }
        if self.wrong > 1 && self.nodes > 1 {
            let name = "can have a deposed coordinator's late decision on its way";
            properties.push(Property::sometimes(name, |_: &Self, s: &State| {
                let differs = |decision| s.log.decision.is_some_and(|first| first != decision);
                Self::late(s, |entry| matches!(entry, Entry::Decide(decision) if differs(decision)))
            }));
        }
        if self.terms() > 1 && self.nodes > 1 {
            properties.push(Property::sometimes("can commit by a second coordinator", |m: &Self, s: &State| {
                // The first node has not announced the commit.
                m.all(s, Phase::Committed) && m.announcer(s, Decision::Commit).is_some_and(|n| n != 0)
            }));
        }
    }

    pub(super) fn step_properties(&self) -> Vec<Temporal<Self>> {
        let mut claims = vec![
            Temporal::step("only a suspected master is replaced", only_the_suspected),
            Temporal::step("only a deposed master is refused", only_the_deposed),
        ];
        if self.clients > 0 {
            claims.extend([
                Temporal::step(SEQUENCERS_INCREASE, sequencers_grow),
                Temporal::step("only the owner releases", only_the_owner),
                Temporal::step("only a suspected holder loses the lock", only_suspected_holders),
                Temporal::step(GRANTS_ONLY_TO_WAITERS, only_who_waits),
                Temporal::step(GRANT_IS_VALID, grant_is_true),
                Temporal::step(SEQUENCERS_KEPT, sequencers_kept),
            ]);
        }
        if self.participants > 0 {
            claims.push(Temporal::step("AC2 stability", stability));
        }
        if self.crashes > 0 {
            claims.push(Temporal::step(CRASHED_TAKES_NO_STEPS, down_does_nothing));
        }
        claims
    }
}

/// State predicates.
impl Failover {
    /// Returns whether all safety properties of the lock and the transaction hold.
    fn is_safe(&self, s: &State) -> bool {
        let lock = self.excludes(s) && (0..self.clients).all(|c| Self::is_true(s, c)) && !s.overtaken;
        lock && self.agrees(s) && self.on_log(s) && self.commits_by_vote(s) && self.aborts_for_a_reason(s)
    }

    /// Whether another node than the first one is the master, and has read the log.
    fn takes_over(s: &State) -> bool {
        let master = &s.nodes[usize::from(s.log.master)];
        s.log.master != 0 && master.term == s.log.term && master.read
    }

    /// Returns whether a new master, once it has read the log, can announce a grant that its predecessor has not.
    fn can_announce_inherited_grant(&self, s: &State) -> bool {
        let n = usize::from(s.log.master);
        let is_new = n != 0 && s.nodes[n].term == s.log.term && !s.nodes[n].read;
        let is_announced = |c| s.log.last.is_some_and(|last| self.teller(s, c, last).is_some());
        let can_announce = |c| self.read_log(s, n).and_then(|after| self.tell_grant(&after, n, c)).is_ok();
        is_new && self.holders(s).any(|c| !is_announced(c) && can_announce(c))
    }

    /// Returns the deposed nodes that still believe they are the master.
    pub(super) fn deposed(&self, s: &State) -> impl Iterator<Item = usize> {
        let (nodes, term) = (s.nodes, s.log.term);
        (0..self.nodes).filter(move |&n| nodes[n].term > 0 && nodes[n].term < term && nodes[n].read)
    }

    /// Whether an entry of an earlier term is on its way to the log.
    fn late(s: &State, is: impl Fn(Entry) -> bool) -> bool {
        s.nodes.iter().any(|node| node.append.is_some_and(|(term, entry)| term < s.log.term && is(entry)))
    }

    /// Returns whether at most one client holds the lock in the log, or believes in a grant that was not revoked.
    pub(super) fn excludes(&self, s: &State) -> bool {
        let revoked = |of: u8| s.log.revoked.contains(of.into());
        let believes = |c| s.doing.get(c) == Doing::Holding && !s.sequencer.get(c).is_some_and(revoked);
        (0..self.clients).filter(|&c| s.log.sequencer.get(c).is_some() || believes(c)).count() <= 1
    }

    /// Whether the client believes that it holds the lock, and does.
    fn has(s: &State, c: usize) -> bool {
        s.doing.get(c) == Doing::Holding && s.log.sequencer.get(c) == s.sequencer.get(c)
    }

    /// Returns whether a client that believes it holds the lock is right, unless its grant was revoked.
    pub(super) fn is_true(s: &State, c: usize) -> bool {
        let revoked = |of: u8| s.log.revoked.contains(of.into());
        s.doing.get(c) != Doing::Holding || Self::has(s, c) || s.sequencer.get(c).is_some_and(revoked)
    }

    pub(super) fn some(&self, s: &State, phase: Phase) -> bool {
        s.phases.values(self.participants).any(|found| found == phase)
    }

    pub(super) fn all(&self, s: &State, phase: Phase) -> bool {
        s.phases.values(self.participants).all(|found| found == phase)
    }

    pub(super) fn agrees(&self, s: &State) -> bool {
        !(self.some(s, Phase::Committed) && self.some(s, Phase::Aborted))
    }

    /// Returns whether every announced outcome is the decision in the log.
    pub(super) fn on_log(&self, s: &State) -> bool {
        Decision::ALL.iter().all(|&told| self.announcer(s, told).is_none() || s.log.decision == Some(told))
    }

    pub(super) fn commits_by_vote(&self, s: &State) -> bool {
        !self.commits(s) || s.yes == Few::below(self.participants)
    }

    pub(super) fn aborts_for_a_reason(&self, s: &State) -> bool {
        !self.aborts(s) || !s.no.is_empty() || self.suspects_participant(s)
    }

    /// Returns whether a commit has been logged, announced or applied.
    pub(super) fn commits(&self, s: &State) -> bool {
        let told = self.announcer(s, Decision::Commit).is_some();
        told || s.log.decision == Some(Decision::Commit) || self.some(s, Phase::Committed)
    }

    pub(super) fn aborts(&self, s: &State) -> bool {
        let told = self.announcer(s, Decision::Abort).is_some();
        told || s.log.decision == Some(Decision::Abort) || self.some(s, Phase::Aborted)
    }
}

fn only_the_suspected(_: &Failover, before: &State, action: &Action, _: &State) -> bool {
    let Action::TakeOver(n) = *action else { return true };
    let master = usize::from(before.log.master);
    n == master || before.suspected.contains(Who::Node(master).number())
}

fn only_the_deposed(_: &Failover, before: &State, action: &Action, _: &State) -> bool {
    let Action::Refuse(n) = *action else { return true };
    before.nodes[n].append.is_none_or(|(term, _)| term < before.log.term)
}

/// A new grant has a greater sequencer than every earlier one.
fn sequencers_grow(m: &Failover, before: &State, _: &Action, after: &State) -> bool {
    let grows =
        |c| before.log.sequencer.get(c) == after.log.sequencer.get(c) || after.log.sequencer.get(c) > before.log.last;
    before.log == after.log || m.holders(after).all(grows)
}

/// Returns the entry that the log appends in this step.
fn taken(before: &State, action: &Action) -> Option<Entry> {
    let Action::Append(n) = *action else { return None };
    before.nodes[n].append.map(|(_, entry)| entry)
}

/// The log records a release only if the holder has released that same grant.
fn only_the_owner(_: &Failover, before: &State, action: &Action, _: &State) -> bool {
    let Some(Entry::Release(c)) = taken(before, action) else { return true };
    before.log.sequencer.get(c.into()).is_none_or(|sequencer| before.released.contains(of_holding(c.into(), sequencer)))
}

fn only_suspected_holders(_: &Failover, before: &State, action: &Action, _: &State) -> bool {
    let Some(Entry::Revoke(c)) = taken(before, action) else { return true };
    before.suspected.contains(Who::Client(c.into()).number())
}

fn only_who_waits(_: &Failover, before: &State, action: &Action, _: &State) -> bool {
    !matches!(*action, Action::Propose(_, Entry::Grant(c, _)) if before.doing.get(c.into()) != Doing::Asking)
}

/// A master announces only the grant in the log. A deposed one may also announce a grant that has ended, since it
/// cannot know that.
fn grant_is_true(m: &Failover, before: &State, action: &Action, _: &State) -> bool {
    let Action::TellGrant(n, c) = *action else { return true };
    let node = &before.nodes[n];
    let told = m.tells(node, c);
    let has_ended = before.released.contains(of_holding(c, told)) || before.log.revoked.contains(told.into());
    before.log.sequencer.get(c) == Some(told) || node.term < before.log.term && has_ended
}

/// The resource's last sequencer never decreases. Otherwise it could not recognise a stale operation.
fn sequencers_kept(_: &Failover, before: &State, _: &Action, after: &State) -> bool {
    let last = |s: &State| s.resource.map(|(last, _)| last);
    last(before) <= last(after)
}

/// A decision never changes: neither a participant's nor the log's.
fn stability(m: &Failover, before: &State, _: &Action, after: &State) -> bool {
    let kept = |p| !before.phases.get(p).is_final() || before.phases.get(p) == after.phases.get(p);
    let log = before.log.decision.is_none() || before.log.decision == after.log.decision;
    log && (before.phases == after.phases || (0..m.participants).all(kept))
}

/// A running process acts or crashes; a crashed one only restarts.
fn down_does_nothing(_: &Failover, before: &State, action: &Action, _: &State) -> bool {
    let down = |who: Who| before.down.contains(who.number());
    action.actor().is_none_or(|who| down(who) == matches!(action, Action::Restart(_)))
}

/// Liveness properties.
impl Failover {
    pub(super) fn liveness(&self) -> Vec<Temporal<Self>> {
        let (mut claims, alone) = (Vec::new(), usize::from(self.crashes) >= self.nodes);
        if self.crashes > 0 {
            let from = |_: &Self, s: &State| !Self::has_master(s);
            claims.push(Temporal::leads_to(MASTER_REPLACED, from, |_, s| Self::has_master(s), self.progress(alone)));
        }
        // Only a wrong suspicion deposes a running master.
        if self.wrong > 0 && self.nodes > 1 {
            // The nodes are symmetric, except that node 0 is the first master, so it stands for any.
            let from = |_: &Self, s: &State| Self::is_refused(s) && Self::is_deposed(s);
            let refuse = Fairness::weak("Refuse(0)", |action| *action == Action::Refuse(0));
            claims.push(Temporal::leads_to(STEPS_DOWN, from, |_, s| !Self::is_deposed(s), vec![refuse]));
        }
        if self.clients > 0 {
            if self.crashes > 0 {
                let from = |m: &Self, s: &State| (0..m.clients).any(|c| Self::crashed_holder(s, c));
                let to = |m: &Self, s: &State| !(0..m.clients).any(|c| Self::crashed_holder(s, c));
                claims.push(Temporal::leads_to(CRASHED_LOCK_FREED, from, to, self.frees(alone)));
            }
            let from = |m: &Self, s: &State| (0..m.clients).any(|c| Self::ended_holder(s, c));
            claims.push(Temporal::leads_to(RELEASED_LOCK_FREED, from, move |m, s| !from(m, s), self.frees(alone)));
            claims.push(self.heard(alone));
            let free = |m: &Self, s: &State| m.holders(s).next().is_none();
            claims.push(Temporal::always_can(LOCK_CAN_BE_FREE, free, Some(Box::new(Self::is_fault))));
        }
        if self.participants > 0 {
            let decided = |m: &Self, s: &State| s.phases.values(m.participants).all(Phase::is_final);
            claims.push(Temporal::leads_to(TERMINATION, |_, _| true, decided, self.decides(true)));
            let up = |m: &Self, s: &State| (0..m.participants).all(|p| Self::has_decided(s, p));
            // The property fails if all nodes can crash. Its premise is then that all participants are prepared, so
            // that the counterexample has none that could learn the outcome from a peer.
            let premise = move |m: &Self, s: &State| !alone || m.all(s, Phase::Prepared);
            claims.push(Temporal::leads_to(NON_BLOCKING, premise, up, self.decides(false)));
            claims.push(Temporal::always_can(CAN_STILL_DECIDE, decided, Some(Box::new(Self::is_fault))));
        }
        claims
    }

    /// Returns the property that a client learns of its grant from some master, unless the grant is revoked. The
    /// clients are symmetric, so client 0 stands for any.
    fn heard(&self, restarts: bool) -> Temporal<Self> {
        let mut fairness = self.frees(restarts);
        let tells = |n: usize| Fairness::weak(format!("TellGrant({n})"), move |a| *a == Action::TellGrant(n, 0));
        fairness.extend((0..self.nodes).map(tells));
        fairness.push(Fairness::weak("Hold", |action| matches!(*action, Action::Hold(0, _))));
        Temporal::leads_to(GRANT_NEVER_LOST, |_, s| Self::is_deaf(s), |_, s| !Self::is_deaf(s), fairness)
    }

    fn is_fault(action: &Action) -> bool {
        matches!(action, Action::Crash(_))
    }

    /// Whether the log's master is up and acts.
    pub(super) fn has_master(s: &State) -> bool {
        let master = &s.nodes[usize::from(s.log.master)];
        master.term == s.log.term && master.read
    }

    /// Returns whether node 0 has sent an entry in its own term, which the log will refuse.
    fn is_refused(s: &State) -> bool {
        let node = &s.nodes[0];
        node.append.is_some_and(|(term, _)| term == node.term && term < s.log.term)
    }

    /// Returns whether node 0 believes that it is the master of a term that has ended.
    pub(super) fn is_deposed(s: &State) -> bool {
        (1..s.log.term).contains(&s.nodes[0].term)
    }

    /// Whether the participant has decided, or is down and need not.
    pub(super) fn has_decided(s: &State, p: usize) -> bool {
        s.phases.get(p).is_final() || s.down.contains(Who::Participant(p).number())
    }

    /// Whether a client holds the lock and has crashed.
    pub(super) fn crashed_holder(s: &State, c: usize) -> bool {
        s.log.sequencer.get(c).is_some() && s.down.contains(Who::Client(c).number())
    }

    /// Returns whether a client holds the lock in the log, and has sent its release.
    pub(super) fn ended_holder(s: &State, c: usize) -> bool {
        s.log.sequencer.get(c).is_some_and(|of| s.released.contains(of_holding(c, of)))
    }

    /// Returns whether client 0 is running and holds the lock, but has not received the grant.
    pub(super) fn is_deaf(s: &State) -> bool {
        let given = s.log.sequencer.get(0);
        given.is_some() && given != s.sequencer.get(0) && !s.down.contains(Who::Client(0).number())
    }

    /// Returns the fairness of failover: a crashed master is suspected, a suspected one is replaced, messages arrive
    /// and, with `restarts`, nodes restart. Requests and releases need not happen.
    fn progress(&self, restarts: bool) -> Vec<Fairness<Self>> {
        let mut fairness = vec![Fairness::weak("TakeOver", |action| matches!(action, Action::TakeOver(_)))];
        for n in 0..self.nodes {
            let name = |kind: &str| format!("{kind}({n})");
            fairness.extend(self.suspects(Who::Node(n)));
            fairness.extend([
                Fairness::weak(name("ReadLog"), move |action| *action == Action::ReadLog(n)),
                Fairness::weak(name("Append"), move |action| *action == Action::Append(n)),
                Fairness::weak(name("Refuse"), move |action| *action == Action::Refuse(n)),
            ]);
            if restarts {
                fairness.push(Self::restarts(Who::Node(n)));
            }
        }
        fairness
    }

    /// Returns the fairness of suspecting a process, if it can crash.
    ///
    /// Right and wrong suspicions are the same action, so this also forces the wrong ones that the budget allows. The
    /// bounds without crashes, and those without wrong suspicions, show that liveness does not depend on that.
    fn suspects(&self, who: Who) -> Option<Fairness<Self>> {
        if self.crashes == 0 {
            return None;
        }
        Some(Fairness::weak(format!("Suspect({})", who.number()), move |action| *action == Action::Suspect(who)))
    }

    fn restarts(who: Who) -> Fairness<Self> {
        Fairness::weak(format!("Restart({})", who.number()), move |action| *action == Action::Restart(who))
    }

    /// Extends [`Self::progress`]: crashed clients are suspected, and masters log revocations and releases. A master
    /// sends one entry at a time, so those need strong fairness.
    fn frees(&self, restarts: bool) -> Vec<Fairness<Self>> {
        let mut fairness = self.progress(restarts);
        fairness.extend((0..self.clients).filter_map(|c| self.suspects(Who::Client(c))));
        for n in 0..self.nodes {
            fairness.extend([
                Fairness::strong(
                    format!("Propose release({n})"),
                    move |action| matches!(*action, Action::Propose(m, Entry::Release(_)) if m == n),
                ),
                Fairness::strong(
                    format!("Propose revoke({n})"),
                    move |action| matches!(*action, Action::Propose(m, Entry::Revoke(_)) if m == n),
                ),
            ]);
        }
        fairness
    }

    /// Extends [`Self::progress`]: crashed participants are suspected, coordinators decide and announce the outcome,
    /// and running participants vote and learn it.
    fn decides(&self, restarts: bool) -> Vec<Fairness<Self>> {
        let mut fairness = self.progress(restarts);
        for n in 0..self.nodes {
            fairness.push(Fairness::strong(
                format!("Propose decision({n})"),
                move |action| matches!(*action, Action::Propose(m, Entry::Decide(_)) if m == n),
            ));
            fairness.push(Fairness::weak(
                format!("TellOutcome({n})"),
                move |action| matches!(*action, Action::TellOutcome(m, _) if m == n),
            ));
        }
        for p in 0..self.participants {
            fairness.extend(self.suspects(Who::Participant(p)));
            fairness.extend([
                Fairness::weak(format!("Vote({p})"), move |action| {
                    *action == Action::Prepare(p) || *action == Action::ChooseToAbort(p)
                }),
                Fairness::weak(format!("Learn({p})"), move |action| matches!(*action, Action::Learn(q, _) if q == p)),
            ]);
            if restarts {
                fairness.push(Self::restarts(Who::Participant(p)));
            }
        }
        fairness
    }
}

impl Describe for Failover {
    kinds! {
        Action:
        Suspect, TakeOver, ReadLog, Append, Refuse,
        ProposeGrant = Action::Propose(_, Entry::Grant(..)),
        ProposeRelease = Action::Propose(_, Entry::Release(_)),
        ProposeRevoke = Action::Propose(_, Entry::Revoke(_)),
        TellGrant, Ask, Hold, Operate, Release,
        ProposeDecision = Action::Propose(_, Entry::Decide(_)),
        TellOutcome, Prepare, ChooseToAbort, Learn, Crash, Restart,
    }

    guarded!();
    drawn!();
    worded!();

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let mut claims = self.step_properties();
        claims.extend(self.refinements());
        claims.extend(self.liveness());
        claims
    }
}
