//! Properties of the lock table, and descriptions of its steps and states.

use super::action::{KINDS, STRICT_KINDS};
use super::fair::woken_in_vain;
use super::refinement::ExcludesMutually;
use super::{
    Action, Grant, Guard, LockTable, MOST_KEYS, MOST_OWNERS, Mode, Policy, State, Waiters, of_mode, picture, place,
    scene,
};
use proofmark_model_parts::{drawn, guarded, off_if};
use proofmark_vocabulary::{Describe, Fairness, Picture, Property, Temporal, Value};

pub(super) const SEQUENCERS_INCREASE: &str = "sequencers increase between conflicting grants";
pub(super) const RESPONSES_ARE_CORRECT: &str = "a response is correct when it is sent";
pub(super) const NOTIFIED_OWNER_HOLDS: &str = "an owner that was notified of a grant holds the lock";
pub(super) const DEADLOCK_HAS_VICTIM: &str = "every deadlock has a victim";
pub(super) const CHANGES_ONLY_BY_CONVERSION: &str = "a held lock changes only by upgrade or downgrade";
pub(super) const FAILED_TRY_HAS_NO_EFFECT: &str = "a failed try has no effect";
pub(super) const CANCEL_HAS_NO_EFFECT: &str = "a cancelled request has no effect";
pub(super) const DEADLOCK_HAS_WOUNDED: &str = "every deadlock has a wounded waiter";
pub(super) const IDLE_OWNER_NOT_WOUNDED: &str = "an owner without locks or requests is not wounded";
pub(super) const STAYS_WOUNDED: &str = "an owner stays wounded until it has released its locks";

pub(super) fn of_states(m: &LockTable) -> Vec<Property<LockTable>> {
    let mut properties: Vec<Property<LockTable>> = vec![
        Property::always("compatible modes only", compatible_modes),
        Property::always("the head of the queue is incompatible", head_incompatible),
        Property::always("upgraders come first", upgraders_first),
        Property::always("a grant is never lost", grant_kept),
        Property::always(NOTIFIED_OWNER_HOLDS, known_is_held),
        Property::always("no lost wakeup", no_lost_wakeup),
    ];
    properties.push(match m.policy {
        Policy::Detect => Property::always(DEADLOCK_HAS_VICTIM, cycle_has_victim),
        Policy::WaitDie => Property::always("no cycle of waits", |m, s| !m.has_cycle(s)),
        Policy::WoundWait => Property::always(DEADLOCK_HAS_WOUNDED, cycle_has_wounded),
    });
    if m.policy == Policy::WoundWait {
        properties.push(Property::always(IDLE_OWNER_NOT_WOUNDED, through_is_healed));
    }
    properties.push(Property::sometimes("can hold", |m, s| m.every_holding(s).next().is_some()));
    properties.extend(m.what_can_be());
    if m.eventual && m.modes.contains(&Mode::Exclusive) {
        properties.push(Property::sometimes("can take the key from a woken waiter", woken_in_vain));
    }
    properties
}

impl LockTable {
    /// Returns the `can` properties that the constants allow.
    fn what_can_be(&self) -> Vec<Property<LockTable>> {
        let has = |mode| self.modes.contains(&mode);
        let (many, shared) = (self.owners > 1, has(Mode::Shared));
        let group_meets_writer = self.owners > 2 && self.has_readers_and_writers();
        let candidates: [(bool, Property<LockTable>); 8] = [
            (many, Property::sometimes("can be granted after a wait", |m, s| m.is_granted(s, false))),
            (many && shared, Property::sometimes("can share", |m, s| m.shares(s, |_, _| true))),
            (many && shared, Property::sometimes("can be granted an upgrade", |m, s| m.is_granted(s, true))),
            (group_meets_writer, Property::sometimes("a writer can wait for several readers", group_blocks)),
            (
                group_meets_writer,
                Property::sometimes("a writer can be granted while a reader waits", writer_served_next),
            ),
            (self.can_deadlock(), Property::sometimes("can wait in a cycle", Self::has_cycle)),
            (
                many && has(Mode::IntentionExclusive),
                Property::sometimes("several owners can hold intention-exclusive locks", intend),
            ),
            (
                many && shared && has(Mode::Update) && self.generations > 2,
                Property::sometimes("can join with a new generation", joined_by_new_generation),
            ),
        ];
        candidates.into_iter().filter(|(possible, _)| *possible).map(|(_, property)| property).collect()
    }

    /// Returns whether waits can form a cycle: over two keys, or between two holders that upgrade.
    fn can_deadlock(&self) -> bool {
        let upgrades_conflict = |&held: &Mode| {
            held.is_compatible(held)
                && self.modes.iter().any(|mode| mode.is_stronger(held) && !mode.is_compatible(held))
        };
        self.policy != Policy::WaitDie && self.owners > 1 && (self.keys > 1 || self.modes.iter().any(upgrades_conflict))
    }

    fn has_readers_and_writers(&self) -> bool {
        self.modes.contains(&Mode::Shared) && self.modes.contains(&Mode::Exclusive)
    }

    fn every_holding(&self, s: &State) -> impl Iterator<Item = (usize, usize, Mode)> {
        let (held, keys) = (s.held, self.keys);
        let of_one = move |o| (0..keys).filter_map(move |k| held.get(place(o, k)).map(|mode| (o, k, mode)));
        (0..self.owners).flat_map(of_one)
    }

    /// Every pair of holders of a key, each once.
    fn shares(&self, s: &State, is: impl Fn(Mode, Mode) -> bool) -> bool {
        let with =
            |(o, k, mode): (usize, usize, Mode)| self.holders(s, k).any(|(other, held)| other > o && is(mode, held));
        self.every_holding(s).any(with)
    }

    fn grants(&self, s: &State) -> impl Iterator<Item = (usize, Grant)> {
        let grant = s.grant;
        (0..self.owners).filter_map(move |o| grant.get(o).map(|grant| (o, grant)))
    }

    /// Returns whether a grant is in flight: of an upgrade, or of a new lock.
    fn is_granted(&self, s: &State, upgrade: bool) -> bool {
        self.grants(s).any(|(_, grant)| grant.before.is_some() == upgrade)
    }

    /// The first waiter conflicts with a holder, or has been woken to take the key.
    pub(super) fn first_has_reason_to_wait(&self, s: &State, k: usize) -> bool {
        let waiters = s.waiters[k];
        waiters.first().is_none_or(|(o, mode)| {
            waiters.is_woken() && waiters.retries(o) || self.others(s, o, k).any(|(_, held)| !mode.is_compatible(held))
        })
    }

    fn lines(&self, s: &State) -> impl Iterator<Item = (usize, Waiters)> {
        s.waiters.into_iter().enumerate().take(self.keys)
    }
}

fn compatible_modes(m: &LockTable, s: &State) -> bool {
    !m.shares(s, |mode, other| !mode.is_compatible(other))
}

fn head_incompatible(m: &LockTable, s: &State) -> bool {
    (0..m.keys).all(|k| m.first_has_reason_to_wait(s, k))
}

/// Upgraders are ahead of the queue. Otherwise an upgrader would wait for an owner that waits for it.
pub(super) fn upgraders_first(m: &LockTable, s: &State) -> bool {
    m.lines(s)
        .all(|(k, waiters)| waiters.iter().skip_while(|w| s.mode(w.0, k).is_some()).all(|w| s.mode(w.0, k).is_none()))
}

/// Every holder knows of its lock, or waits for a grant that is in flight.
fn grant_kept(m: &LockTable, s: &State) -> bool {
    m.every_holding(s).all(|(o, k, _)| {
        let comes = s.grant.get(o).is_some_and(|grant| grant.key == k);
        s.known.contains(place(o, k)) || comes && s.asking.contains(o)
    })
}

fn known_is_held(_: &LockTable, s: &State) -> bool {
    s.known.iter().all(|at| s.held.get(at).is_some())
}

/// An owner with a request is in exactly one queue or has a grant in flight; other owners have neither.
pub(super) fn no_lost_wakeup(m: &LockTable, s: &State) -> bool {
    (0..m.owners).all(|o| {
        let places = m.lines(s).flat_map(|(_, waiters)| waiters.iter()).filter(|(other, _)| *other == o).count();
        places + usize::from(s.grant.get(o).is_some()) == usize::from(s.asking.contains(o))
    })
}

fn cycle_has_victim(m: &LockTable, s: &State) -> bool {
    !m.has_cycle(s) || (0..m.owners).any(|o| m.take(s, Action::Victim(o)).is_ok())
}

/// An older owner that waits for a younger one has wounded it.
fn cycle_has_wounded(m: &LockTable, s: &State) -> bool {
    !m.has_cycle(s) || (0..m.owners).any(|o| s.wounded.contains(o) && s.waits(o).is_some())
}

fn through_is_healed(m: &LockTable, s: &State) -> bool {
    s.wounded.iter().all(|o| holds_or_waits(m, s, o))
}

pub(super) fn holds_or_waits(m: &LockTable, s: &State, o: usize) -> bool {
    (0..m.keys).any(|k| m.parties(s, k).contains(o))
}

fn intend(m: &LockTable, s: &State) -> bool {
    m.shares(s, |mode, other| mode == Mode::IntentionExclusive && other == mode)
}

/// Two readers hold a key while a writer waits.
fn group_blocks(m: &LockTable, s: &State) -> bool {
    m.lines(s).any(|(k, waiters)| {
        waiters.first().is_some_and(|(_, mode)| mode == Mode::Exclusive)
            && m.holders(s, k).filter(|(_, mode)| *mode == Mode::Shared).count() > 1
    })
}

/// A writer has waited and is granted, and a reader that came later waits.
fn writer_served_next(m: &LockTable, s: &State) -> bool {
    m.grants(s).any(|(o, Grant { key, before })| {
        let writes = before.is_none() && s.mode(o, key) == Some(Mode::Exclusive);
        writes && s.waiters[key].iter().any(|(_, mode)| mode == Mode::Shared)
    })
}

/// Of two holders, one is of a later generation.
fn joined_by_new_generation(m: &LockTable, s: &State) -> bool {
    (0..m.keys).any(|k| {
        let mut sequencers = m.holders(s, k).map(|(o, _)| s.sequencer.get(place(o, k)));
        let first = sequencers.next();
        sequencers.any(|other| Some(other) != first)
    })
}

/// A holding that begins has a greater sequencer than every earlier one that it conflicts with.
fn sequencers_grow(m: &LockTable, before: &State, _: Action, after: &State) -> bool {
    m.every_holding(after).all(|(o, k, mode)| {
        let at = place(o, k);
        let lasts = before.mode(o, k) == Some(mode) && before.sequencer.get(at) == after.sequencer.get(at);
        let conflicting = Mode::ALL.iter().filter(|other| !mode.is_compatible(**other));
        let greatest = conflicting.filter_map(|&other| before.last.get(of_mode(k, other))).max();
        lasts || after.sequencer.get(at) > greatest
    })
}

/// A holding ends only when its owner releases it, or cancels the request while the grant is on its way.
fn only_the_owner(m: &LockTable, before: &State, action: Action, after: &State) -> bool {
    let ended = |&(o, k, _): &(usize, usize, Mode)| after.mode(o, k).is_none();
    m.every_holding(before).filter(ended).all(|(o, k, _)| match action {
        Action::Release(owner, key) => (owner, key) == (o, k),
        Action::Cancel(owner) => owner == o && before.grant.get(o) == Some(Grant { key: k, before: None }),
        _ => false,
    })
}

/// A holding changes its mode only when its owner converts it, is granted an upgrade, or cancels one.
fn conversion_alone(m: &LockTable, before: &State, action: Action, after: &State) -> bool {
    let unlike = |o, k| {
        after.mode(o, k).is_some_and(|mode| Some(mode) != before.mode(o, k))
            || before.sequencer.get(place(o, k)) != after.sequencer.get(place(o, k))
    };
    let changed = |&(o, k, _): &(usize, usize, Mode)| after.mode(o, k).is_some() && unlike(o, k);
    m.every_holding(before).filter(changed).all(|(o, k, _)| match action {
        Action::Upgrade(owner, key, _) | Action::Downgrade(owner, key, _) if (owner, key) == (o, k) => true,
        Action::Cancel(owner) if owner == o => true,
        _ => before.waiters[k].place_of(o).is_some() && after.waiters[k].place_of(o).is_none(),
    })
}

/// An upgrading owner keeps its lock until it has the stronger one, and nobody acquires the key meanwhile.
fn upgrade_is_atomic(m: &LockTable, before: &State, action: Action, after: &State) -> bool {
    let begins = match action {
        Action::Upgrade(o, k, _) => before.mode(o, k).is_none() || after.mode(o, k).is_some(),
        _ => true,
    };
    let kept = |(o, k, mode): (usize, usize, Mode)| {
        let Some(wanted) = before.waiters[k].mode_of(o) else { return true };
        let joined = |(other, _): (usize, Mode)| before.mode(other, k).is_none();
        match after.waiters[k].place_of(o) {
            Some(_) => after.mode(o, k) == Some(mode) && !m.others(after, o, k).any(joined),
            None => after.mode(o, k) == Some(mode) || after.mode(o, k) == Some(wanted),
        }
    };
    begins && m.every_holding(before).all(kept)
}

/// Releasing a lock that is not held changes nothing.
fn release_is_idempotent(_: &LockTable, before: &State, action: Action, after: &State) -> bool {
    !matches!(action, Action::Release(o, k) if before.mode(o, k).is_none()) || before == after
}

/// An owner that gains a lock was ahead of all that still wait. The only exception is a new request under eventual
/// fairness, while no upgrader waits and the time of the queue's head is not up.
fn no_barging(m: &LockTable, before: &State, _: Action, after: &State) -> bool {
    let gained = |&(o, k, mode): &(usize, usize, Mode)| before.mode(o, k).is_none_or(|old| mode.is_stronger(old));
    before.held == after.held
        || m.every_holding(after).filter(gained).all(|(o, k, _)| {
            let waiters = before.waiters[k];
            let ahead = waiters.place_of(o).unwrap_or_else(|| match before.mode(o, k) {
                Some(_) => LockTable::upgraders(before, k).count(),
                None => waiters.len(),
            });
            let overtakes = |other| waiters.place_of(o).is_none() && waiters.retries(other) && !waiters.is_due();
            waiters.iter().take(ahead).all(|(other, _)| overtakes(other) || after.waiters[k].place_of(other).is_none())
        })
}

/// A try is granted, and known, and changes nothing else; or it changes nothing.
fn try_leaves_no_trace(_: &LockTable, before: &State, action: Action, after: &State) -> bool {
    let Action::Try(o, k, mode) = action else { return true };
    let granted = after.mode(o, k) == Some(mode) && after.known.contains(place(o, k));
    let quiet = (before.waiters, before.asking, before.wounded) == (after.waiters, after.asking, after.wounded);
    before == after || granted && quiet
}

/// An owner that cancels is in no queue, and holds the same locks as before its request.
fn cancel_leaves_no_trace(m: &LockTable, before: &State, action: Action, after: &State) -> bool {
    let (Action::Cancel(o) | Action::TimeOut(o) | Action::Victim(o) | Action::Die(o)) = action else { return true };
    let had = |k| match before.grant.get(o) {
        Some(grant) if grant.key == k => grant.before,
        _ => before.mode(o, k),
    };
    let forgotten = !after.asking.contains(o) && after.grant.get(o).is_none() && after.waits(o).is_none();
    forgotten && (0..m.keys).all(|k| after.mode(o, k) == had(k))
}

/// An owner that is told that it holds a key in some mode does, whether it is told at once or by a grant; and one that
/// has released does not.
fn answers_are_true(m: &LockTable, before: &State, action: Action, after: &State) -> bool {
    let at_once = match action {
        Action::Request(o, k, mode) | Action::Upgrade(o, k, mode) => {
            after.asking.contains(o) || after.mode(o, k) == Some(mode)
        }
        Action::Downgrade(o, k, mode) => after.mode(o, k) == Some(mode),
        Action::Release(o, k) => after.mode(o, k).is_none(),
        _ => true,
    };
    let is_sent = |&(o, _): &(usize, Grant)| before.grant.get(o) != after.grant.get(o);
    at_once
        && m.grants(after).filter(is_sent).all(|(o, Grant { key, .. })| {
            let asked = before.waiters[key].mode_of(o);
            after.mode(o, key).is_some() && (asked.is_none() || after.mode(o, key) == asked)
        })
}

fn victim_on_a_cycle(m: &LockTable, before: &State, action: Action, _: &State) -> bool {
    !matches!(action, Action::Victim(o) if !m.is_youngest_on_cycle(before, o))
}

fn victim_was_wounded(_: &LockTable, before: &State, action: Action, _: &State) -> bool {
    !matches!(action, Action::Die(o) if !before.wounded.contains(o))
}

/// A wounded owner is granted only its earlier requests, and stays wounded until it neither holds nor waits.
fn wounds_last(m: &LockTable, before: &State, action: Action, after: &State) -> bool {
    let refused = match action {
        Action::Request(o, ..) | Action::Try(o, ..) | Action::Upgrade(o, ..) => !before.wounded.contains(o),
        _ => true,
    };
    let party = |&o: &usize| (0..m.keys).any(|k| m.parties(after, k).contains(o));
    (refused || before == after) && before.wounded.iter().filter(party).all(|o| after.wounded.contains(o))
}

impl LockTable {
    /// Returns the fairness of the whole table: grants arrive, victims leave, woken waiters retry, time passes, and
    /// holders that are not blocked release. Releases are strongly fair, since a holder may block again and again.
    fn fair(&self) -> Vec<Fairness<LockTable>> {
        let mut fairness = self.leaves();
        for o in 0..self.owners {
            fairness.push(weakly_fair(Action::Learn(o)));
            if self.eventual {
                fairness.extend([Action::Retry(o), Action::Expire(o)].map(weakly_fair));
            }
            for k in 0..self.keys {
                let release = Action::Release(o, k);
                let includes = move |&action: &Action| matches!(action, Action::Release(..)) && action == release;
                fairness.push(Fairness::strong(format!("{release:?}"), includes));
            }
        }
        fairness
    }

    /// Victims leave.
    fn leaves(&self) -> Vec<Fairness<LockTable>> {
        let of_one = |o| match self.policy {
            Policy::Detect => Some(weakly_fair(Action::Victim(o))),
            Policy::WaitDie => None,
            Policy::WoundWait => Some(weakly_fair(Action::Die(o))),
        };
        (0..self.owners).filter_map(of_one).collect()
    }

    /// Owners differ in age, so each has its own property. A grant must not depend on any timeout or cancellation.
    fn of_behaviours(&self) -> Vec<Temporal<LockTable>> {
        let mut claims = Vec::new();
        for o in 0..self.owners {
            let (asks, holds) = (
                move |_: &LockTable, s: &State| s.asking.contains(o),
                move |_: &LockTable, s: &State| s.mode(o, 0).is_some(),
            );
            let cycle = move |m: &LockTable, s: &State| m.is_youngest_on_cycle(s, o);
            // Under wait-die the youngest never waits.
            if self.owners > 1 && (self.policy != Policy::WaitDie || o + 1 < self.owners) {
                claims.push(Temporal::leads_to(WAITER_ENDS[o], asks, move |m, s| !asks(m, s), self.fair()));
            }
            claims.push(Temporal::leads_to(FREED[o], holds, move |m, s| !holds(m, s), self.fair()));
            if o > 0 && self.can_deadlock() {
                let gone = Temporal::leads_to(CYCLE_GONE[o - 1], cycle, move |m, s| !cycle(m, s), self.leaves());
                claims.push(gone);
            }
        }

        if self.can_deadlock() {
            let no_cycle = |m: &LockTable, s: &State| !m.has_cycle(s);
            let is_no_victim = |&action: &Action| !matches!(action, Action::Victim(_) | Action::Die(_));
            claims.push(Temporal::always_can(RESOLVED, no_cycle, Some(Box::new(is_no_victim))));
        }

        // A blocked owner could leave any deadlock by one of these steps.
        let gives_up = |&action: &Action| {
            matches!(
                action,
                Action::Cancel(_) | Action::TimeOut(_) | Action::Downgrade(..) | Action::BlockedRelease(..)
            )
        };
        let rests = |_: &LockTable, s: &State| s.held == State::default().held && s.asking.is_empty();
        claims.push(Temporal::always_can(CAN_BECOME_QUIESCENT, rests, Some(Box::new(gives_up))));
        claims
    }
}

fn weakly_fair(fair: Action) -> Fairness<LockTable> {
    Fairness::weak(format!("{fair:?}"), move |&action: &Action| action == fair)
}

/// States a property of steps. Its condition sees every release as [`Action::Release`].
fn of_step(name: &'static str, holds: fn(&LockTable, &State, Action, &State) -> bool) -> Temporal<LockTable> {
    Temporal::step(name, move |m, before, &action, after| match action {
        Action::BlockedRelease(o, k) => holds(m, before, Action::Release(o, k), after),
        _ => holds(m, before, action, after),
    })
}

/// Returns the properties of steps and behaviours.
pub(super) fn temporal(m: &LockTable) -> Vec<Temporal<LockTable>> {
    let mut claims = vec![
        of_step(RESPONSES_ARE_CORRECT, answers_are_true),
        of_step("only the owner releases", only_the_owner),
        of_step(CHANGES_ONLY_BY_CONVERSION, conversion_alone),
        of_step("upgrade is atomic", upgrade_is_atomic),
        of_step("release is idempotent", release_is_idempotent),
        of_step("no one barges past the queue", no_barging),
        of_step(FAILED_TRY_HAS_NO_EFFECT, try_leaves_no_trace),
        of_step(CANCEL_HAS_NO_EFFECT, cancel_leaves_no_trace),
    ];
    match m.policy {
        Policy::Detect => claims.push(of_step("a victim was on a cycle", victim_on_a_cycle)),
        Policy::WaitDie => {}
        Policy::WoundWait => {
            claims.extend([of_step("a victim was wounded", victim_was_wounded), of_step(STAYS_WOUNDED, wounds_last)]);
        }
    }
    if m.generations > 0 {
        claims.push(of_step(SEQUENCERS_INCREASE, sequencers_grow));
        let of_key = |k| Temporal::refinement(REFINES[k], ExcludesMutually::new(m, k));
        claims.extend((0..m.keys).map(of_key));
    }
    claims.extend(m.of_behaviours());
    claims
}

impl Describe for LockTable {
    fn action_kinds(&self) -> &'static [&'static str] {
        if self.eventual { &KINDS } else { &KINDS[..STRICT_KINDS] }
    }

    fn switched_off(&self) -> Vec<&'static str> {
        let (alone, one_mode) = (self.owners == 1, self.modes.len() == 1);
        off_if(&[
            (one_mode, &["Upgrade", "Downgrade"]),
            (alone, &["Learn", "Cancel", "TimeOut"]),
            (self.policy != Policy::Detect || !self.can_deadlock(), &["Victim"]),
            (self.policy != Policy::WoundWait, &["Die"]),
        ])
    }

    fn action_kind(&self, action: &Action) -> usize {
        action.kind()
    }

    fn action_in_words(&self, action: &Action) -> String {
        match action {
            Action::Request(o, k, mode) => format!("owner {o} requests key {k} in {}", mode.name()),
            Action::Try(o, k, mode) => format!("owner {o} tries key {k} in {}", mode.name()),
            Action::Upgrade(o, k, mode) => format!("owner {o} upgrades key {k} to {}", mode.name()),
            Action::Downgrade(o, k, mode) => format!("owner {o} downgrades key {k} to {}", mode.name()),
            Action::Release(o, k) | Action::BlockedRelease(o, k) => format!("owner {o} releases key {k}"),
            Action::Learn(o) => format!("owner {o} learns of its grant"),
            Action::Cancel(o) => format!("owner {o} cancels what it has asked for"),
            Action::TimeOut(o) => format!("owner {o} has waited too long"),
            Action::Victim(o) => format!("owner {o} is the victim of a cycle"),
            Action::Die(o) => format!("owner {o} is wounded and waits no longer"),
            Action::Retry(o) => format!("owner {o} wakes up and retries"),
            Action::Expire(o) => format!("owner {o} may no longer be overtaken"),
        }
    }

    fn value(&self, s: &State) -> Value {
        let of_key = |k: usize| Value::fields(self.holders(s, k).map(|(o, mode)| (o.to_string(), mode.name().into())));
        let sequencers = |k: usize| {
            let given = |o: usize| s.sequencer.get(place(o, k)).map(|sequencer| (o.to_string(), sequencer.into()));
            Value::fields((0..self.owners).filter_map(given))
        };
        let known = |k: usize| Value::set((0..self.owners).filter(|&o| s.known.contains(place(o, k))));
        let waiter = |(o, mode): (usize, Mode)| Value::Variant(mode.name().to_owned(), Box::new(o.into()));
        let grant = |(o, Grant { key, before }): (usize, Grant)| {
            (o.to_string(), Value::record([("key", key.into()), ("before", before.map(Mode::name).into())]))
        };
        let last = |k: usize| {
            let given = |&mode: &Mode| s.last.get(of_mode(k, mode)).map(|last| (mode.name().to_owned(), last.into()));
            Value::fields(Mode::ALL.iter().filter_map(given))
        };
        let mut fields = vec![
            ("holders", Value::list((0..self.keys).map(of_key))),
            ("known", Value::list((0..self.keys).map(known))),
            ("waiters", Value::list(self.lines(s).map(|(_, waiters)| Value::list(waiters.iter().map(waiter))))),
            ("grants", Value::fields(self.grants(s).map(grant))),
            ("asking", s.asking.into()),
            ("wounded", s.wounded.into()),
            ("sequencers", Value::list((0..self.keys).map(sequencers))),
            ("last", Value::list((0..self.keys).map(last))),
            ("fresh", Value::list((0..self.keys).map(|k| Value::set(s.fresh_generations(k))))),
        ];
        if self.eventual {
            let heads = |is: fn(Waiters) -> bool| {
                Value::set(s.waiters.into_iter().filter(|&w| is(w)).filter_map(Waiters::head))
            };
            fields.extend([("woken", heads(Waiters::is_woken)), ("due", heads(Waiters::is_due))]);
        }
        Value::fields(fields)
    }

    fn canonical(&self, s: &State) -> Option<State> {
        Some(self.with_keys_sorted(s))
    }

    guarded!();
    drawn!();

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        temporal(self)
    }
}

/// From every state, all locks can be released without a cancellation or a timeout.
pub(super) const CAN_BECOME_QUIESCENT: &str = "can always become quiescent";
/// From every state, the steps of victims alone break all cycles of waits.
pub(super) const RESOLVED: &str = "every deadlock is resolved";
/// One name for each owner that can be the youngest on a cycle, which the oldest never is.
pub(super) const CYCLE_GONE: [&str; MOST_OWNERS - 1] = [
    "a deadlock ends if its youngest owner is 1",
    "a deadlock ends if its youngest owner is 2",
    "a deadlock ends if its youngest owner is 3",
];
pub(super) const WAITER_ENDS: [&str; MOST_OWNERS] = [
    "waiter 0 is granted, times out or is cancelled",
    "waiter 1 is granted, times out or is cancelled",
    "waiter 2 is granted, times out or is cancelled",
    "waiter 3 is granted, times out or is cancelled",
];
const FREED: [&str; MOST_OWNERS] = [
    "a released lock is freed",
    "a released lock is freed: owner 1",
    "a released lock is freed: owner 2",
    "a released lock is freed: owner 3",
];
const REFINES: [&str; MOST_KEYS] =
    ["refines mutual-exclusion", "refines mutual-exclusion: key 1", "refines mutual-exclusion: key 2"];

/// The liveness properties, whose check keeps the state graph in memory.
pub(super) const LIVENESS: &[&str] = &[
    CYCLE_GONE[0],
    CYCLE_GONE[1],
    CYCLE_GONE[2],
    WAITER_ENDS[0],
    WAITER_ENDS[1],
    WAITER_ENDS[2],
    WAITER_ENDS[3],
    FREED[0],
    FREED[1],
    FREED[2],
    FREED[3],
    RESOLVED,
    CAN_BECOME_QUIESCENT,
];
