//! SWIM: Das, Gupta and Motivala, *SWIM: Scalable Weakly-consistent Infection-style Process Group Membership Protocol*
//! (DSN 2002), as hashicorp/memberlist implements it. It must be an eventually perfect failure detector: Chandra and
//! Toueg, *Unreliable Failure Detectors for Reliable Distributed Systems* (JACM 1996), section 3. The network is
//! partially synchronous, so it becomes timely at an unknown moment: Dwork, Lynch and Stockmeyer, *Consensus in the
//! Presence of Partial Synchrony* (JACM 1988).
//!
//! The model has no clocks. A timeout is a nondeterministic choice, which stands both for a fixed delay and for the
//! threshold of an accrual detector (Hayashibara et al., *The phi accrual failure detector*, SRDS 2004). A ping of a
//! running node can time out only until the network is timely. A ping that is answered in time changes nothing, so it
//! is not a step. SWIM picks the targets of pings and gossip in turn or at random; here they are nondeterministic, and
//! fairness stands for both. The model omits metadata, graceful leaves, and the shortening of a suspicion that other
//! nodes confirm.
//!
//! Wrong timeouts, false deaths, crashes, restarts and late rumours have budgets. Incarnations have none, so a node can
//! always refute an accusation. The model refines no other.

mod bounds;
mod catalogue;
mod mutants;
mod properties;
mod scene;
mod symmetry;
mod view;

pub use mutants::Bug;
pub use view::{Entry, Probe, Rumour, Status};

use proofmark_model_parts::{Few, Map, guards};
use proofmark_row::ModelEntry;
use proofmark_vocabulary::{Model, Property};
use view::MOST_INCARNATION;
use zerocopy::{ByteHash, Immutable, IntoBytes};

/// Maximum number of nodes.
const MOST_NODES: usize = 4;
/// Maximum number of delayed rumours.
const MOST_LATE: usize = 2;

/// The constants, and the bug planted in the model, if any.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each switches an independent feature")]
pub struct FailureDetector {
    /// Number of nodes.
    pub nodes: usize,
    /// Maximum number of helpers that are asked for an indirect probe.
    pub helpers: usize,
    /// Maximum number of timeouts of pings to a running node.
    pub wrong_timeouts: u8,
    /// Maximum number of suspicions that expire before a running node refutes them.
    pub false_deaths: u8,
    /// Maximum number of crashes.
    pub crashes: u8,
    /// Maximum number of restarts.
    pub restarts: u8,
    /// Maximum number of delayed rumours.
    pub late: u8,
    /// Maximum number of duplications of a delayed rumour.
    pub duplicates: u8,
    /// Whether a node's incarnation is on its disk.
    pub durable: bool,
    /// Whether dead nodes are removed from the member list.
    pub removal: bool,
    /// Whether a node remembers the incarnations of removed members.
    pub tombstones: bool,
    /// Whether a running node refutes a rumour that it is dead.
    pub resurrection: bool,
    /// Whether a node always tries to rejoin removed members, or only when it considers no other node alive or suspect.
    pub reconnects: bool,
    /// The bug.
    pub bug: Option<Bug>,
}

/// The variables. A state is hashed as raw bytes, so it must have no implicit padding.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, ByteHash, IntoBytes, Immutable)]
#[repr(C)]
pub struct State {
    /// Each node's entry for every node. Its entry for itself holds its own incarnation.
    pub table: [[Entry; MOST_NODES]; MOST_NODES],
    /// Each node's probe.
    pub probe: [Probe; MOST_NODES],
    /// The rumours that the network has delayed, in descending order.
    pub late: [Rumour; MOST_LATE],
    /// The greatest incarnation that each node ever had: a history variable.
    pub issued: Map<u8, u32>,
    /// Used part of each budget.
    pub spent: Map<u8, u32>,
    /// Members for which each node runs a suspicion timer. It follows from the table, unless a bug is planted.
    pub timed: [Few; MOST_NODES],
    /// The nodes that are up.
    pub up: Few,
    /// The nodes that have restarted: a history variable.
    pub restarted: Few,
    /// Whether the network is timely.
    pub timely: bool,
    /// Padding, which is always 0.
    pub filler: u8,
}

/// Indices into [`State::spent`].
const TIMEOUTS: usize = 0;
const DEATHS: usize = 1;
const CRASHES: usize = 2;
const RESTARTS: usize = 3;
const LATE: usize = 4;
const DUPLICATES: usize = 5;

/// The actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A node's ping of another times out, and it asks these helpers for indirect probes.
    Timeout(usize, usize, Few),
    /// The direct acknowledgement arrives after the timeout.
    Ack(usize),
    /// A helper reaches the target of a node's probe.
    Reach(usize, usize),
    /// The helper relays the acknowledgement to the prober.
    Relay(usize, usize),
    /// The indirect probe through a helper fails.
    Fail(usize, usize),
    /// A node suspects the one that it probes.
    Suspect(usize),
    /// A suspicion expires, and the node declares the member dead.
    Confirm(usize, usize),
    /// A node removes another one that is dead.
    Remove(usize, usize),
    /// A node sends another its entry for a third node, or for the receiver.
    Gossip(usize, usize, usize),
    /// A node sends such a rumour, and the network delays it.
    Delay(usize, usize, usize),
    /// A late rumour arrives.
    Deliver(Rumour),
    /// A late rumour arrives, and a duplicate stays in the network.
    Duplicate(Rumour),
    /// A node joins through a seed, and the two exchange their tables.
    Join(usize, usize),
    /// A node crashes.
    Crash(usize),
    /// A node restarts.
    Restart(usize),
    /// The network becomes timely.
    Stabilise,
}

guards! {
    FailureDetector:
    /// The acting node is up.
    Up = "up",
    /// The receiver is up.
    ReceiverUp = "receiver-up",
    /// The restarting node is down.
    Down = "down",
    /// The node has no other probe in progress.
    Idle = "idle",
    /// The probed node is considered alive.
    HeldAlive = "held-alive",
    /// The answering node is up.
    TargetUp = "target-up",
    /// The indirect probes through all helpers have failed.
    HelpersFailed = "helpers-failed",
    /// The member to be declared dead is suspected in this incarnation.
    Suspected = "suspected",
    /// The member to be removed is considered dead.
    Dead = "dead",
    /// The receiver is a member, or asks about itself; a rumour about another node is about a member.
    Told = "told",
    /// A node that is reported alive is unknown, or known in an earlier incarnation.
    Later = "later",
    /// The accused node is a member.
    Member = "member",
    /// The accused node is not known in a later incarnation.
    NotOlder = "not-older",
    /// The accusation is of a later incarnation, or has a worse status than the receiver's entry.
    Worse = "worse",
    /// A rumour about the receiver is not of an earlier incarnation than its own.
    Accused = "accused",
}

impl State {
    /// Returns the entry of `i` for `k`.
    #[inline]
    pub fn holds(&self, i: usize, k: usize) -> Entry {
        self.table[i][k]
    }

    /// Returns the incarnation of a node; for a crashed one, the incarnation on its disk.
    #[inline]
    pub fn incarnation(&self, k: usize) -> u8 {
        self.table[k][k].incarnation()
    }

    /// Sets an entry. A probe of a node ends if that node's entry changes.
    fn held(mut self, i: usize, k: usize, entry: Entry) -> Self {
        self.table[i][k] = entry;
        if self.probe[i].target() == Some(k) {
            self.probe[i] = Probe::default();
        }
        self
    }

    fn probing(mut self, i: usize, probe: Probe) -> Self {
        self.probe[i] = probe;
        self
    }

    fn spending(self, budget: usize) -> Self {
        Self { spent: self.spent.with(budget, self.spent.get(budget).saturating_add(1).min(15)), ..self }
    }

    /// Returns whether `i` would be wrong to declare `k` dead: `k` is running, and in no later incarnation than `i`
    /// knows.
    fn is_false_death(&self, i: usize, k: usize) -> bool {
        self.up.contains(k) && self.holds(i, k).incarnation() >= self.incarnation(k)
    }

    fn without_rumour(&self, rumour: Rumour) -> Self {
        let mut left = *self;
        if let Some(at) = left.late.iter().position(|&other| other == rumour) {
            left.late[at] = Rumour::default();
            left.late.sort_unstable_by(|one, other| other.cmp(one));
        }
        left
    }
}

impl FailureDetector {
    fn timeout(&self, s: &State, i: usize, k: usize, helpers: Few) -> Result<State, Guard> {
        self.require(s.up.contains(i), Guard::Up)?;
        self.require(s.probe[i].target().is_none(), Guard::Idle)?;
        self.require(s.holds(i, k).is_alive(), Guard::HeldAlive)?;
        let known = if self.bug == Some(Bug::SuspectsBeforeIndirect) { Self::suspecting(s, i, k, 0) } else { *s };
        let next = known.probing(i, Probe::new(k, helpers));
        Ok(if s.up.contains(k) { next.spending(TIMEOUTS) } else { next })
    }

    /// Ends a probe. memberlist keeps waiting for the direct acknowledgement, and pings again by TCP, while the
    /// indirect probes run.
    fn ack(&self, s: &State, i: usize) -> Result<State, Guard> {
        self.require(s.probe[i].target().is_some_and(|k| s.up.contains(k)), Guard::TargetUp)?;
        Ok(s.probing(i, Probe::default()))
    }

    fn reach(&self, s: &State, i: usize, helper: usize) -> Result<State, Guard> {
        self.require(s.up.contains(helper), Guard::Up)?;
        self.require(s.probe[i].target().is_some_and(|k| s.up.contains(k)), Guard::TargetUp)?;
        Ok(s.probing(i, s.probe[i].reaches(helper)))
    }

    fn relay(&self, s: &State, i: usize, helper: usize) -> Result<State, Guard> {
        self.require(s.up.contains(helper), Guard::Up)?;
        Ok(s.probing(i, Probe::default()))
    }

    fn fail(s: &State, i: usize, helper: usize) -> State {
        s.probing(i, s.probe[i].fails(helper))
    }

    fn suspect(&self, s: &State, i: usize) -> Result<State, Guard> {
        let probe = s.probe[i];
        let failed = probe.waiting().is_empty() && probe.reached().is_empty();
        self.require(failed, Guard::HelpersFailed)?;
        let Some(k) = probe.target() else { return Ok(*s) };
        Ok(Self::suspecting(s, i, k, u8::from(self.bug == Some(Bug::AccuserRaises))))
    }

    fn suspecting(s: &State, i: usize, k: usize, raised: u8) -> State {
        let incarnation = (s.holds(i, k).incarnation() + raised).min(MOST_INCARNATION);
        let mut next = s.held(i, k, Entry::new(Status::Suspect, incarnation));
        next.timed[i] = next.timed[i].with(k);
        next
    }

    /// Declares a suspect dead. A suspicion's timer applies to one incarnation, and ends with it.
    fn confirm(&self, s: &State, i: usize, k: usize) -> Result<State, Guard> {
        self.require(s.up.contains(i), Guard::Up)?;
        self.require(s.holds(i, k).status() == Status::Suspect || self.is_stale_timer(s, i, k), Guard::Suspected)?;
        self.require(self.bug != Some(Bug::SuspicionNeverExpires), Guard::Suspected)?;
        let next = s.held(i, k, s.holds(i, k).to(Status::Dead));
        let next = self.timing(next, i, k);
        Ok(if s.is_false_death(i, k) && !self.is_stale_timer(s, i, k) { next.spending(DEATHS) } else { next })
    }

    /// Returns whether a timer runs for a node that is no longer suspected.
    fn is_stale_timer(&self, s: &State, i: usize, k: usize) -> bool {
        self.bug == Some(Bug::TimerOfMember) && s.timed[i].contains(k) && s.holds(i, k).is_alive()
    }

    /// A timer runs as long as there is a suspicion; the bug stops it only when the member is dead.
    fn timing(&self, mut s: State, i: usize, k: usize) -> State {
        let entry = s.holds(i, k);
        if entry.status() == Status::Suspect {
            s.timed[i] = s.timed[i].with(k);
        } else if !(self.bug == Some(Bug::TimerOfMember) && entry.is_alive()) {
            s.timed[i] = s.timed[i].without(k);
        }
        s
    }

    fn remove(&self, s: &State, i: usize, k: usize) -> Result<State, Guard> {
        self.require(s.up.contains(i), Guard::Up)?;
        self.require(s.holds(i, k).status() == Status::Dead, Guard::Dead)?;
        Ok(self.timing(s.held(i, k, s.holds(i, k).to(Status::Removed)), i, k))
    }

    /// Returns the rumour that `i` would send about `k`; a removed node that it remembers is reported dead.
    fn told(&self, s: &State, i: usize, k: usize) -> Option<Entry> {
        let entry = s.holds(i, k);
        match entry.status() {
            Status::Unknown => None,
            Status::Removed => self.tombstones.then(|| entry.to(Status::Dead)),
            _ => Some(entry),
        }
    }

    /// Returns whether `i` may send `j` a rumour about `k`. Members that are considered dead get rumours too, since
    /// they may be running. A removed node that makes contact gets the rumour about itself, or it could not refute it
    /// (hashicorp/memberlist#311).
    fn tells(&self, s: &State, i: usize, j: usize, k: usize) -> bool {
        if k != j {
            return s.holds(i, j).is_member() && s.holds(i, k).is_member();
        }
        if self.bug == Some(Bug::DeadNotTold) {
            return matches!(s.holds(i, j).status(), Status::Alive | Status::Suspect);
        }
        s.holds(i, j).is_member() || s.holds(j, i).is_member()
    }

    fn gossip(&self, s: &State, i: usize, j: usize, k: usize) -> Result<State, Guard> {
        self.require(s.up.contains(i), Guard::Up)?;
        self.require(self.tells(s, i, j, k), Guard::Told)?;
        let says = self.told(s, i, k).ok_or(Guard::Told)?;
        self.hear(s, Rumour::new(i, j, k, says))
    }

    fn delay(&self, s: &State, i: usize, j: usize, k: usize) -> Result<State, Guard> {
        self.require(s.up.contains(i), Guard::Up)?;
        self.require(self.tells(s, i, j, k), Guard::Told)?;
        let says = self.told(s, i, k).ok_or(Guard::Told)?;
        let mut next = s.spending(LATE);
        next.late[MOST_LATE - 1] = Rumour::new(i, j, k, says);
        next.late.sort_unstable_by(|one, other| other.cmp(one));
        Ok(next)
    }

    /// Delivers a late rumour. It leaves the network even if the receiver ignores it.
    fn deliver(&self, s: &State, rumour: Rumour) -> Result<State, Guard> {
        self.require(s.up.contains(rumour.to()), Guard::ReceiverUp)?;
        Ok(self.hear(s, rumour).unwrap_or(*s).without_rumour(rumour))
    }

    fn duplicate(&self, s: &State, rumour: Rumour) -> Result<State, Guard> {
        Ok(self.hear(s, rumour)?.spending(DUPLICATES))
    }

    /// Applies the override rules of section 4.2. Unlike in the paper, a confirmed death applies only to its
    /// incarnation; otherwise no node could come back.
    fn hear(&self, s: &State, rumour: Rumour) -> Result<State, Guard> {
        let (j, k, says) = (rumour.to(), rumour.about(), rumour.says());
        self.require(s.up.contains(j), Guard::ReceiverUp)?;
        if j == k {
            return self.hear_of_oneself(s, j, says);
        }
        let held = s.holds(j, k);
        if says.is_alive() {
            let known = held.is_member() || self.tombstones && held.status() == Status::Removed;
            let equal = self.bug == Some(Bug::EqualAlive) && held.status() == Status::Suspect;
            let later = says.incarnation() > held.incarnation();
            let later = later || equal && says.incarnation() == held.incarnation();
            let is_ignored = self.bug == Some(Bug::LaterAliveIgnored) && held.is_alive();
            self.require(!known || later && !is_ignored, Guard::Later)?;
        } else {
            let adds = self.bug == Some(Bug::SuspectAdds) && says.status() == Status::Suspect && !held.is_member();
            let any = self.bug == Some(Bug::DeathOfAny) && says.status() == Status::Dead;
            self.require(held.is_member() || adds, Guard::Member)?;
            self.require(says.incarnation() >= held.incarnation() || any, Guard::NotOlder)?;
            let is_worse = says.incarnation() > held.incarnation() || says.status() > held.status() || adds;
            let is_ignored = self.bug == Some(Bug::DeathIgnored) && says.status() == Status::Dead;
            self.require(is_worse && !is_ignored, Guard::Worse)?;
        }
        Ok(self.timing(s.held(j, k, says), j, k))
    }

    /// Refutes an accusation with a later incarnation (section 4.2). A node also refutes an alive rumour with a later
    /// incarnation than its own, which must date from before a restart.
    fn hear_of_oneself(&self, s: &State, j: usize, says: Entry) -> Result<State, Guard> {
        let own = s.incarnation(j);
        let accused = match says.status() {
            Status::Alive => says.incarnation() > own,
            Status::Suspect => says.incarnation() >= own,
            _ => says.incarnation() >= own && self.resurrection,
        };
        let forgotten = self.bug == Some(Bug::EarlierLifeIgnored) && says.incarnation() > own;
        self.require(accused && !forgotten, Guard::Accused)?;
        let raised = u8::from(self.bug != Some(Bug::RefutesInPlace));
        Ok(Self::reborn(s, j, says.incarnation().max(own) + raised))
    }

    fn reborn(s: &State, j: usize, incarnation: u8) -> State {
        let incarnation = incarnation.min(MOST_INCARNATION);
        let mut next = *s;
        next.table[j][j] = Entry::new(Status::Alive, incarnation);
        next.issued.set(j, next.issued.get(j).max(incarnation));
        next
    }

    /// memberlist's push and pull: the joining node and its seed exchange all their entries. They begin with their
    /// entries for each other, so that each can refute at once.
    fn join(&self, s: &State, k: usize, seed: usize) -> Result<State, Guard> {
        self.require(s.up.contains(k), Guard::Up)?;
        self.require(s.up.contains(seed), Guard::ReceiverUp)?;
        let accuse = |s: State, i: usize, j: usize| {
            let says = self.told(&s, i, j).map(|says| Rumour::new(i, j, j, says));
            says.and_then(|rumour| self.hear(&s, rumour).ok()).unwrap_or(s)
        };
        let meet = |s: &State, i: usize, j: usize| self.hear(s, Rumour::new(i, j, i, s.holds(i, i)));
        let known = accuse(accuse(*s, seed, k), k, seed);
        let joined = meet(&known, k, seed).unwrap_or(known);
        let both = meet(&joined, seed, k).unwrap_or(joined);
        let tell = |s: State, i: usize, j: usize, other: usize| {
            let says = s.holds(i, other);
            let news = says.is_member().then(|| self.hear(&s, Rumour::new(i, j, other, says)).ok());
            news.flatten().unwrap_or(s)
        };
        let others = self.all().filter(|&other| other != k && other != seed);
        let next = others.fold(both, |s, other| tell(tell(s, seed, k, other), k, seed, other));
        if next == *s { Err(Guard::Later) } else { Ok(next) }
    }

    /// A crash loses all state that is not on disk.
    fn crash(&self, s: &State, k: usize) -> State {
        let mut next = State { up: s.up.without(k), ..*s }.spending(CRASHES);
        let incarnation = if self.durable { s.incarnation(k) } else { 0 };
        next.table[k] = [Entry::default(); MOST_NODES];
        next.table[k][k] = Entry::new(Status::Alive, incarnation);
        next.probe[k] = Probe::default();
        next.timed[k] = Few::NONE;
        next
    }

    fn restart(&self, s: &State, k: usize) -> Result<State, Guard> {
        self.require(!s.up.contains(k), Guard::Down)?;
        let raised = self.durable && self.bug != Some(Bug::RestartsInPlace);
        let next = State { up: s.up.with(k), restarted: s.restarted.with(k), ..s.spending(RESTARTS) };
        Ok(Self::reborn(&next, k, s.incarnation(k) + u8::from(raised)))
    }

    fn take(&self, s: &State, action: Action) -> Result<State, Guard> {
        match action {
            Action::Timeout(i, k, helpers) => self.timeout(s, i, k, helpers),
            Action::Ack(i) => self.ack(s, i),
            Action::Reach(i, helper) => self.reach(s, i, helper),
            Action::Relay(i, helper) => self.relay(s, i, helper),
            Action::Fail(i, helper) => Ok(Self::fail(s, i, helper)),
            Action::Suspect(i) => self.suspect(s, i),
            Action::Confirm(i, k) => self.confirm(s, i, k),
            Action::Remove(i, k) => self.remove(s, i, k),
            Action::Gossip(i, j, k) => self.gossip(s, i, j, k),
            Action::Delay(i, j, k) => self.delay(s, i, j, k),
            Action::Deliver(rumour) => self.deliver(s, rumour),
            Action::Duplicate(rumour) => self.duplicate(s, rumour),
            Action::Join(k, seed) => self.join(s, k, seed),
            Action::Crash(k) => Ok(self.crash(s, k)),
            Action::Restart(k) => self.restart(s, k),
            Action::Stabilise => Ok(State { timely: true, ..*s }),
        }
    }
}

/// Candidate actions, limited by the budgets and by a timely network.
impl FailureDetector {
    fn all(&self) -> impl Iterator<Item = usize> + Clone + use<> {
        0..self.nodes
    }

    fn pairs(&self) -> impl Iterator<Item = (usize, usize)> + use<> {
        let nodes = self.nodes;
        (0..nodes).flat_map(move |i| (0..nodes).filter(move |&k| k != i).map(move |k| (i, k)))
    }

    /// Returns the nodes that `i` can ask to ping `k`: the others that it considers alive.
    fn can_help(&self, s: &State, i: usize, k: usize) -> Few {
        self.all().filter(|&helper| helper != i && helper != k && s.holds(i, helper).is_alive()).collect()
    }

    fn of_probe(s: &State, i: usize, actions: &mut Vec<Action>) {
        let probe = s.probe[i];
        let Some(k) = probe.target() else { return };
        actions.extend([Action::Ack(i), Action::Suspect(i)]);
        actions.extend(probe.waiting().iter().map(|helper| Action::Reach(i, helper)));
        actions.extend(probe.reached().iter().map(|helper| Action::Relay(i, helper)));
        let in_time = |helper: usize| s.timely && s.up.contains(helper);
        let waiting = probe.waiting().iter().filter(|&helper| !(in_time(helper) && s.up.contains(k)));
        let reached = probe.reached().iter().filter(|&helper| !in_time(helper));
        actions.extend(waiting.chain(reached).map(|helper| Action::Fail(i, helper)));
    }

    fn of_pair(&self, s: &State, i: usize, k: usize, actions: &mut Vec<Action>) {
        if !s.up.contains(k) || !s.timely && s.spent.get(TIMEOUTS) < self.wrong_timeouts {
            let can_help = self.can_help(s, i, k);
            let asked = if self.bug == Some(Bug::AsksNobody) { 0 } else { self.helpers.min(can_help.len()) };
            let sets = Few::of_size(asked, self.nodes).filter(|set| set.intersection(can_help) == *set);
            actions.extend(sets.map(|helpers| Action::Timeout(i, k, helpers)));
        }
        let in_time = s.timely || s.spent.get(DEATHS) >= self.false_deaths;
        if !s.is_false_death(i, k) || !in_time || self.is_stale_timer(s, i, k) {
            actions.push(Action::Confirm(i, k));
        }
        if self.removal {
            actions.push(Action::Remove(i, k));
        }
        actions.extend(self.all().map(|about| Action::Gossip(i, k, about)));
        if s.spent.get(LATE) < self.late {
            actions.extend(self.all().map(|about| Action::Delay(i, k, about)));
        }
        let knows = |other| matches!(s.holds(i, other).status(), Status::Alive | Status::Suspect);
        let knows_nobody = !self.all().any(|other| other != i && knows(other));
        if !s.holds(i, k).is_member() && (self.reconnects || knows_nobody) {
            actions.push(Action::Join(i, k));
        }
    }
}

impl Model for FailureDetector {
    type State = State;
    type Action = Action;

    /// Initially, all nodes are up and consider each other alive.
    fn init_states(&self) -> Vec<State> {
        let mut start = State { up: Few::below(self.nodes), ..State::default() };
        for (i, k) in self.pairs().chain(self.all().map(|i| (i, i))) {
            start.table[i][k] = Entry::new(Status::Alive, 0);
        }
        vec![start]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        self.all().for_each(|i| Self::of_probe(s, i, actions));
        self.pairs().for_each(|(i, k)| self.of_pair(s, i, k, actions));
        let late = s.late.iter().filter(|rumour| !rumour.is_none());
        actions.extend(late.clone().map(|&rumour| Action::Deliver(rumour)));
        if s.spent.get(DUPLICATES) < self.duplicates {
            actions.extend(late.map(|&rumour| Action::Duplicate(rumour)));
        }
        if s.spent.get(CRASHES) < self.crashes {
            actions.extend(s.up.iter().map(Action::Crash));
        }
        if s.spent.get(RESTARTS) < self.restarts {
            actions.extend(self.all().map(Action::Restart));
        }
        if !s.timely {
            actions.push(Action::Stabilise);
        }
    }

    fn next_state(&self, s: &State, action: Action) -> Option<State> {
        self.take(s, action).ok()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        properties::of_states(self)
    }
}

/// Returns the model as a row of a registry.
pub fn row() -> ModelEntry {
    ModelEntry::of::<FailureDetector>()
}
