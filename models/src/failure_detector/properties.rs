//! Properties of a failure detector: those of Chandra and Toueg, section 3, and of SWIM's incarnations.

use super::{Action, DEATHS, Entry, FailureDetector, Guard, RESTARTS, State, Status, TIMEOUTS, scene};
use proofmark_model_parts::{Few, drawn, guarded, kinds, worded};
use proofmark_vocabulary::{Describe, Fairness, Property, Temporal};

pub(super) const INCARNATIONS_HAVE_CAUSES: &str = "each incarnation is due to a restart or a refutation";
pub(super) const NO_LATER_INCARNATION: &str = "no rumour has a later incarnation than its subject";
pub(super) const PROBES_ALIVE: &str = "only members that are considered alive are probed";
pub(super) const INCARNATIONS_NEVER_DECREASE: &str = "incarnations never decrease between restarts";
pub(super) const OLD_RUMOURS_IGNORED: &str =
    "an old rumour neither overrides a later incarnation nor re-adds a removed member";
pub(super) const SUSPECT_AFTER_INDIRECT: &str = "suspect only after indirect probes fail";
pub(super) const DEAD_IS_FINAL: &str = "dead is final for an incarnation";
pub(super) const ACCUSATION_NEEDS_PROBE: &str = "every accusation starts with a failed probe";
pub(super) const ONLY_SUSPECTS_DIE: &str = "only a suspected incarnation is declared dead";
pub(super) const ONLY_DEAD_REMOVED: &str = "only the dead are removed";
pub(super) const RUMOURS_ONLY_TO_MEMBERS: &str = "rumours are sent only to members";
pub(super) const ONE_PROBE: &str = "one probe at a time";
pub(super) const CRASHED_TAKES_NO_STEPS: &str = "a crashed node takes no steps";
pub(super) const ONLY_CRASHED_RESTARTS: &str = "only a crashed node restarts";
pub(super) const COMPLETENESS: &str = "strong completeness";
pub(super) const ACCURACY: &str = "eventual accuracy";
pub(super) const ALIVE_AGAIN: &str = "a restarted node is alive again everywhere";
pub(super) const SUSPICION_ENDS: &str = "a suspicion ends";
pub(super) const CRASHED_IS_REMOVED: &str = "a crashed node is removed from every member list";
pub(super) const LIVE_NODES_AGREE: &str = "live nodes agree on every node";
pub(super) const DEATH_SPREADS: &str = "gossip spreads a death until the node is removed";
pub(super) const CAN_CONSIDER_ALIVE: &str = "all nodes can come to consider a running node alive";

/// The liveness properties, whose check keeps the state graph in memory.
pub(super) const LIVENESS: &[&str] = &[
    COMPLETENESS,
    ACCURACY,
    ALIVE_AGAIN,
    SUSPICION_ENDS,
    CRASHED_IS_REMOVED,
    CAN_CONSIDER_ALIVE,
    LIVE_NODES_AGREE,
    DEATH_SPREADS,
];

impl State {
    /// Returns whether every running node considers `k` alive.
    pub(super) fn is_alive_everywhere(&self, k: usize) -> bool {
        self.up.iter().all(|i| self.holds(i, k).is_alive())
    }

    /// Returns whether no other running node considers `k` alive.
    pub(super) fn is_alive_nowhere(&self, k: usize) -> bool {
        self.up.iter().all(|i| i == k || !self.holds(i, k).is_alive())
    }

    /// Returns whether no other running node lists `k` as a member.
    pub(super) fn is_listed_nowhere(&self, k: usize) -> bool {
        self.up.iter().all(|i| i == k || !self.holds(i, k).is_member())
    }

    /// Whether the live nodes agree on `k`: alive in its own incarnation if it is up, and else neither alive nor
    /// suspect.
    pub(super) fn is_agreed_on(&self, k: usize) -> bool {
        self.up.iter().all(|i| {
            let held = self.holds(i, k);
            if self.up.contains(k) {
                held == self.holds(k, k)
            } else {
                !matches!(held.status(), Status::Alive | Status::Suspect)
            }
        })
    }

    /// Whether `k` is up in a later incarnation than its first, other nodes are up, and all of them know it.
    fn has_spread_new_incarnation(&self, k: usize) -> bool {
        self.up.contains(k) && self.incarnation(k) > 0 && self.up.len() > 1 && self.is_agreed_on(k)
    }

    /// Returns whether `k` has crashed, and a running node knows of its death while one of that node's running members
    /// does not.
    pub(super) fn is_unknown_death(&self, k: usize) -> bool {
        let is_ignorant = |i| matches!(self.holds(i, k).status(), Status::Alive | Status::Suspect);
        let has_news = |i| self.up.iter().any(|j| self.holds(i, j).is_member() && is_ignorant(j));
        !self.up.contains(k) && self.up.iter().any(|i| self.holds(i, k).status() == Status::Dead && has_news(i))
    }

    /// Returns the entries for `k` in other nodes' tables and in delayed rumours.
    fn said_of(&self, k: usize) -> impl Iterator<Item = Entry> {
        let held = self.table.iter().enumerate().filter(move |(i, _)| *i != k).map(move |(_, of)| of[k]);
        let late = self.late.iter().filter(move |rumour| !rumour.is_none() && rumour.about() == k);
        held.chain(late.map(|rumour| rumour.says())).filter(|said| said.status() != Status::Unknown)
    }

    /// Returns whether some entry or rumour accuses this incarnation of `k`.
    fn is_accused(&self, k: usize, incarnation: u8) -> bool {
        self.said_of(k).any(|said| said.accuses() && said.incarnation() == incarnation)
    }
}

/// State predicates.
impl FailureDetector {
    /// Returns whether a running node has refuted a suspicion, and all entries and rumours have its new incarnation.
    fn has_refuted(s: &State) -> bool {
        s.up.iter().any(|k| {
            let refuted = !s.restarted.contains(k) && s.has_spread_new_incarnation(k);
            refuted && s.said_of(k).all(|said| said.incarnation() == s.incarnation(k))
        })
    }

    /// Returns whether one node still has a member as removed, while another has accepted its later incarnation.
    fn has_rejoined(s: &State) -> bool {
        s.up.iter().any(|k| {
            let removed = |i: usize| s.holds(i, k).status() == Status::Removed;
            let later =
                |i, j: usize| s.holds(j, k).is_alive() && s.holds(j, k).incarnation() > s.holds(i, k).incarnation();
            s.up.iter().filter(|&i| removed(i)).any(|i| s.up.without(k).iter().any(|j| later(i, j)))
        })
    }

    /// Returns the greatest possible incarnation: each is due to a restart, or refutes one wrong timeout.
    pub(super) fn earned(s: &State) -> u8 {
        s.spent.get(TIMEOUTS) + s.spent.get(RESTARTS)
    }

    /// Returns whether no entry or rumour has a later incarnation of `k` than `k` ever had.
    pub(super) fn is_not_ahead(s: &State, k: usize) -> bool {
        s.said_of(k).all(|said| said.incarnation() <= s.issued.get(k))
    }

    /// Returns whether the node considers the target of its probe alive, if it has one.
    pub(super) fn probes_alive(s: &State, i: usize) -> bool {
        s.probe[i].target().is_none_or(|k| s.holds(i, k).is_alive())
    }
}

pub(super) fn of_states(m: &FailureDetector) -> Vec<Property<FailureDetector>> {
    let mut properties = vec![
        Property::always(INCARNATIONS_HAVE_CAUSES, |m: &FailureDetector, s: &State| {
            m.all().all(|k| s.issued.get(k) <= FailureDetector::earned(s))
        }),
        Property::always(NO_LATER_INCARNATION, |m, s| m.all().all(|k| FailureDetector::is_not_ahead(s, k))),
        Property::always(PROBES_ALIVE, |m, s| m.all().all(|i| FailureDetector::probes_alive(s, i))),
    ];
    if m.wrong_timeouts > 0 {
        properties.push(Property::sometimes("can refute a wrong suspicion", |_, s| FailureDetector::has_refuted(s)));
    }
    if m.wrong_timeouts > 0 && m.helpers > 0 {
        let saved = |m: &FailureDetector, s: &State| m.all().any(|i| !s.probe[i].reached().is_empty());
        properties.push(Property::sometimes("an indirect probe can prevent a suspicion", saved));
    }
    if m.false_deaths > 0 {
        let wronged = |m: &FailureDetector, s: &State| {
            // A node that restarts after its death was not declared dead wrongly.
            s.spent.get(DEATHS) > 0
                && m.pairs().any(|(i, k)| s.holds(i, k).status() == Status::Dead && s.is_false_death(i, k))
        };
        properties.push(Property::sometimes("a running node can be declared dead", wronged));
    }
    if m.crashes > 0 {
        let found = |m: &FailureDetector, s: &State| {
            let dead = |i: usize, k| s.up.contains(i) && s.holds(i, k).status() >= Status::Dead;
            m.pairs().any(|(i, k)| !s.up.contains(k) && dead(i, k))
        };
        properties.push(Property::sometimes("can detect a crashed node", found));
    }
    if m.crashes > 0 && m.removal {
        let gone = |m: &FailureDetector, s: &State| {
            let is_removed = |k| s.up.iter().any(|i| s.holds(i, k).status() == Status::Removed);
            m.all().any(|k| !s.up.contains(k) && is_removed(k) && s.is_listed_nowhere(k))
        };
        properties.push(Property::sometimes("can remove a crashed node", gone));
    }
    if m.restarts > 0 {
        let back = |m: &FailureDetector, s: &State| {
            m.all().any(|k| s.restarted.contains(k) && s.has_spread_new_incarnation(k))
        };
        properties.push(Property::sometimes("can restart and be alive again everywhere", back));
    }
    if m.removal && m.nodes > 2 && (m.restarts > 0 || m.false_deaths > 0 && m.resurrection) {
        properties.push(Property::sometimes("can rejoin after removal", |_, s| FailureDetector::has_rejoined(s)));
    }
    properties
}

pub(super) fn of_behaviours(m: &FailureDetector) -> Vec<Temporal<FailureDetector>> {
    let mut claims = vec![
        Temporal::step(INCARNATIONS_NEVER_DECREASE, grow),
        Temporal::step(OLD_RUMOURS_IGNORED, never_later),
        Temporal::step(SUSPECT_AFTER_INDIRECT, after_indirect),
        Temporal::step(DEAD_IS_FINAL, dead_is_final),
        Temporal::step(ACCUSATION_NEEDS_PROBE, once_suspected),
        Temporal::step(ONLY_SUSPECTS_DIE, only_suspected),
        Temporal::step(ONLY_DEAD_REMOVED, only_dead),
        Temporal::step(RUMOURS_ONLY_TO_MEMBERS, only_members),
        Temporal::step(ONE_PROBE, one_probe),
        Temporal::step(CRASHED_TAKES_NO_STEPS, down),
        Temporal::step(ONLY_CRASHED_RESTARTS, life_after_crash),
    ];
    let all_alive = |m: &FailureDetector, s: &State| m.all().all(|k| !s.up.contains(k) || s.is_alive_everywhere(k));
    claims.push(Temporal::eventually_always(ACCURACY, move |m, s| s.timely && all_alive(m, s), m.fairness()));
    claims.push(Temporal::always_can(
        CAN_CONSIDER_ALIVE,
        all_alive,
        Some(Box::new(|action| matches!(action, Action::Crash(_) | Action::Restart(_)))),
    ));
    let all_agreed = |m: &FailureDetector, s: &State| m.all().all(|k| s.is_agreed_on(k));
    claims.push(Temporal::eventually_always(LIVE_NODES_AGREE, move |m, s| s.timely && all_agreed(m, s), m.fairness()));
    if m.crashes > 0 && m.nodes > 2 {
        // Probes are not fair here, so the others must learn of the death by gossip alone.
        let unknown = |m: &FailureDetector, s: &State| m.all().any(|k| s.is_unknown_death(k));
        let gossip = Fairness::weak("Gossip", |action| matches!(action, Action::Gossip(..)));
        claims.push(Temporal::leads_to(DEATH_SPREADS, unknown, move |m, s| !unknown(m, s), vec![gossip]));
    }
    if m.crashes > 0 {
        let held = |m: &FailureDetector, s: &State| m.all().all(|k| s.up.contains(k) || s.is_alive_nowhere(k));
        claims.push(Temporal::eventually_always(COMPLETENESS, held, m.fairness()));
        if m.removal {
            let gone = |m: &FailureDetector, s: &State| m.all().all(|k| s.up.contains(k) || s.is_listed_nowhere(k));
            claims.push(Temporal::eventually_always(CRASHED_IS_REMOVED, gone, m.fairness()));
        }
    }
    if m.crashes > 0 || m.wrong_timeouts > 0 {
        let suspected = |_: &FailureDetector, s: &State| s.holds(0, 1).status() == Status::Suspect;
        claims.push(Temporal::leads_to(SUSPICION_ENDS, suspected, move |m, s| !suspected(m, s), m.fairness()));
    }
    if m.restarts > 0 {
        let again = |_: &FailureDetector, s: &State| !s.up.contains(0) || s.is_alive_everywhere(0);
        let restarted = move |m: &FailureDetector, s: &State| s.restarted.contains(0) && !again(m, s);
        claims.push(Temporal::leads_to(ALIVE_AGAIN, restarted, again, m.fairness()));
    }
    claims
}

fn only_suspected(_: &FailureDetector, before: &State, action: &Action, after: &State) -> bool {
    match *action {
        Action::Confirm(i, k) => before.holds(i, k) == after.holds(i, k).to(Status::Suspect),
        _ => true,
    }
}

fn only_dead(_: &FailureDetector, before: &State, action: &Action, after: &State) -> bool {
    match *action {
        Action::Remove(i, k) => before.holds(i, k) == after.holds(i, k).to(Status::Dead),
        _ => true,
    }
}

/// Rumours go only to members, except that a removed node which makes contact gets the rumour about itself.
fn only_members(_: &FailureDetector, before: &State, action: &Action, _: &State) -> bool {
    match *action {
        Action::Gossip(i, j, k) | Action::Delay(i, j, k) => {
            let asks = k == j && before.holds(j, i).is_member();
            asks || before.holds(i, j).is_member() && (k == j || before.holds(i, k).is_member())
        }
        _ => true,
    }
}

fn one_probe(_: &FailureDetector, before: &State, action: &Action, _: &State) -> bool {
    match *action {
        Action::Timeout(i, ..) => before.probe[i].target().is_none(),
        _ => true,
    }
}

fn life_after_crash(_: &FailureDetector, before: &State, action: &Action, _: &State) -> bool {
    match *action {
        Action::Restart(k) => !before.up.contains(k),
        _ => true,
    }
}

/// An incarnation never decreases while its node runs. A durable one also survives a crash, and increases at the
/// restart.
fn grow(m: &FailureDetector, before: &State, action: &Action, after: &State) -> bool {
    m.all().all(|k| {
        let (was, is) = (before.incarnation(k), after.incarnation(k));
        match *action {
            Action::Restart(restarted) if restarted == k => !m.durable || is > was,
            Action::Crash(crashed) if crashed == k => !m.durable || is == was,
            _ => is >= was,
        }
    })
}

/// No action decreases the incarnation of an entry, and a removed member returns only alive and in a later incarnation.
/// A crash is exempt.
fn never_later(m: &FailureDetector, before: &State, action: &Action, after: &State) -> bool {
    m.pairs().all(|(i, k)| {
        let (was, is) = (before.holds(i, k), after.holds(i, k));
        let forgets = was.status() == Status::Unknown || matches!(*action, Action::Crash(crashed) if crashed == i);
        let stays_away = was.status() != Status::Removed || is == was;
        let returns = is.is_alive() && is.incarnation() > was.incarnation();
        forgets || is.incarnation() >= was.incarnation() && (stays_away || returns)
    })
}

/// A probe asks as many helpers as it can, and waits for each until that fails or reaches the target. Apart from
/// gossip, a suspicion begins only when all indirect probes have failed.
fn after_indirect(m: &FailureDetector, before: &State, action: &Action, after: &State) -> bool {
    let asks = match *action {
        Action::Timeout(i, k, _) => {
            let probe = after.probe[i];
            let asked = m.helpers.min(m.can_help(before, i, k).len());
            probe.target() == Some(k) && probe.waiting().len() == asked && probe.reached().is_empty()
        }
        _ => true,
    };
    let waits = m.all().all(|i| {
        let (was, is) = (before.probe[i], after.probe[i]);
        let answered = match *action {
            Action::Fail(of, helper) | Action::Reach(of, helper) if of == i => Few::one(helper),
            _ => Few::NONE,
        };
        let goes_on = was.target().is_some() && was.target() == is.target() && !matches!(action, Action::Timeout(..));
        !goes_on || was.waiting().iter().all(|helper| is.waiting().union(answered).contains(helper))
    });
    let told = matches!(action, Action::Gossip(..) | Action::Deliver(_) | Action::Duplicate(_) | Action::Join(..));
    let suspects = |i: usize, k: usize| {
        let probe = before.probe[i];
        let failed = probe.target() == Some(k) && probe.waiting().is_empty() && probe.reached().is_empty();
        failed && matches!(*action, Action::Suspect(of) if of == i)
    };
    let begins =
        |i: usize, k: usize| after.holds(i, k).status() == Status::Suspect && before.holds(i, k) != after.holds(i, k);
    asks && waits && (told || m.pairs().all(|(i, k)| !begins(i, k) || suspects(i, k)))
}

/// A node never considers a dead incarnation alive or suspect again, unless it has lost its table in a crash.
fn dead_is_final(m: &FailureDetector, before: &State, _: &Action, after: &State) -> bool {
    m.pairs().all(|(i, k)| {
        let (was, is) = (before.holds(i, k), after.holds(i, k));
        let better = matches!(is.status(), Status::Alive | Status::Suspect);
        was.status() < Status::Dead || !better || is.incarnation() > was.incarnation()
    })
}

/// The first accusation of an incarnation comes from a failed probe.
fn once_suspected(m: &FailureDetector, before: &State, action: &Action, after: &State) -> bool {
    if matches!(action, Action::Suspect(_)) {
        return true;
    }
    m.pairs().all(|(i, k)| {
        let is = after.holds(i, k);
        before.holds(i, k) == is || !is.accuses() || before.is_accused(k, is.incarnation())
    })
}

/// A crashed node sends nothing, and neither its table nor its probe changes.
fn down(m: &FailureDetector, before: &State, action: &Action, after: &State) -> bool {
    let says = match *action {
        Action::Reach(_, helper) | Action::Relay(_, helper) => before.up.contains(helper),
        Action::Gossip(i, ..) | Action::Delay(i, ..) => before.up.contains(i),
        _ => true,
    };
    says && m.all().all(|i| {
        let same = before.table[i] == after.table[i] && before.probe[i] == after.probe[i];
        before.up.contains(i) || matches!(*action, Action::Restart(k) if k == i) || same
    })
}

impl FailureDetector {
    /// Returns the fairness: the network becomes timely, nodes keep probing, gossiping and joining, probes and
    /// suspicions end, and dead members are removed. Late rumours, crashes and restarts need not happen.
    fn fairness(&self) -> Vec<Fairness<Self>> {
        let each = self.all().flat_map(|i| {
            let probes = move |action: &Action| match *action {
                Action::Ack(of)
                | Action::Suspect(of)
                | Action::Reach(of, _)
                | Action::Relay(of, _)
                | Action::Fail(of, _) => of == i,
                _ => false,
            };
            [
                Fairness::weak(
                    format!("Timeout({i})"),
                    move |action| matches!(*action, Action::Timeout(of, ..) if of == i),
                ),
                Fairness::weak(format!("Probe({i})"), probes),
                Fairness::weak(
                    format!("Confirm({i})"),
                    move |action| matches!(*action, Action::Confirm(of, _) if of == i),
                ),
                Fairness::weak(
                    format!("Remove({i})"),
                    move |action| matches!(*action, Action::Remove(of, _) if of == i),
                ),
            ]
        });
        each.chain([
            Fairness::weak("Gossip", |action| matches!(action, Action::Gossip(..))),
            Fairness::weak("Join", |action| matches!(action, Action::Join(..))),
            Fairness::weak("Stabilise", |action| matches!(action, Action::Stabilise)),
        ])
        .collect()
    }
}

impl Describe for FailureDetector {
    kinds! {
        Action:
        Timeout, Ack, Reach, Relay, Fail, Suspect, Confirm, Remove, Gossip, Delay, Deliver, Duplicate, Join, Crash,
        Restart, Stabilise,
    }

    drawn!();
    worded!();
    guarded!();

    fn temporal(&self) -> Vec<Temporal<Self>> {
        of_behaviours(self)
    }

    fn canonical(&self, state: &State) -> Option<State> {
        Some(self.least_alike(state))
    }
}
