//! The picture of a state: the holders and the queue of each key, and the waits-for graph.

use super::properties::{holds_or_waits, no_lost_wakeup, upgraders_first};
use super::{LockTable, Mode, State, place};
use proofmark_model_parts::Few;
use proofmark_model_parts::words::listed;
use proofmark_vocabulary::{BitSet, Picture};

pub(super) fn of(m: &LockTable, s: &State) -> Picture {
    let mut picture = Picture::default();
    for k in 0..m.keys {
        draw_key(m, s, k, &mut picture);
        note_key(m, s, k, &mut picture);
    }
    for o in 0..m.owners {
        draw_owner(m, s, o, &mut picture);
    }
    draw_waits(m, s, &mut picture);

    if !no_lost_wakeup(m, s) {
        picture.note(&"The queues and the grants in flight do not match the owners' requests.");
    }
    if !upgraders_first(m, s) {
        picture.note(&"An upgrading holder is queued behind an owner that does not hold the key.");
    }
    for o in s.wounded.iter() {
        if !holds_or_waits(m, s, o) {
            note_owner(o, "is still wounded, although it neither holds nor waits", &mut picture);
        }
    }
    picture
}

fn draw_owner(m: &LockTable, s: &State, o: usize, picture: &mut Picture) {
    let mut held = Few::NONE;
    for k in 0..m.keys {
        if s.known.contains(place(o, k)) {
            held = held.with(k);
        }
    }

    let asks = s.asking.contains(o);
    let role = if asks {
        "waiting"
    } else if held.is_empty() {
        "idle"
    } else {
        "holding"
    };
    let wounded = if s.wounded.contains(o) { ", wounded" } else { "" };
    let owner = picture.process(o).role(&format_args!("{role}{wounded}"));
    owner.value("holds", &listed("key", &mut held.iter()));

    let wanted = s.waits(o).or(s.grant.get(o).map(|grant| grant.key));
    match (asks, wanted) {
        (true, Some(k)) => {
            owner.value("wants", &format_args!("key {k}"));
        }
        (true, None) => note_owner(o, "waits, but is in no queue and has no grant in flight", picture),
        (false, Some(_)) => note_owner(o, "does not wait, but is in a queue or has a grant in flight", picture),
        (false, None) => {}
    }
}

/// Draws the holders of a key, and behind them its queue.
fn draw_key(m: &LockTable, s: &State, k: usize, picture: &mut Picture) {
    let row = picture.row(&format_args!("key {k}"));
    for (o, mode) in m.holders(s, k) {
        let cell = row.cell(&format_args!("owner {o} ({})", long_name(mode))).colour(&o);
        cell.highlight_if(conflicting_holder(m, s, o, k).is_some());
        let status = if s.known.contains(place(o, k)) { "holds" } else { "granted" };
        match s.sequencer.get(place(o, k)) {
            Some(sequencer) => cell.mark(&format_args!("{status}, sequencer {sequencer}")),
            None => cell.mark(&status),
        };
    }

    let waiters = s.waiters[k];
    for (o, mode) in waiters.iter() {
        let is_woken = waiters.is_woken() && waiters.head() == Some(o);
        row.cell(&format_args!("owner {o} ({})", long_name(mode))).mark(&if is_woken { "woken" } else { "waits" });
    }
}

fn note_key(m: &LockTable, s: &State, k: usize, picture: &mut Picture) {
    for o in 0..m.owners {
        if let Some(other) = conflicting_holder(m, s, o, k) {
            picture.process(o).highlight_if(true);
            if o < other {
                picture.note(&format_args!("Owners {o} and {other} hold key {k} in conflicting modes."));
            }
        }

        let holds = s.mode(o, k).is_some();
        let knows = s.known.contains(place(o, k));
        let will_know = s.asking.contains(o) && s.grant.get(o).is_some_and(|grant| grant.key == k);
        if holds && !knows && !will_know {
            note_owner(o, &format!("was granted key {k}, but will not learn of it"), picture);
        } else if knows && !holds {
            note_owner(o, &format!("believes that it holds key {k}, but the table disagrees"), picture);
        }
    }

    if let Some((o, _)) = s.waiters[k].first()
        && !m.first_has_reason_to_wait(s, k)
    {
        note_owner(o, &format!("is first in the queue of key {k} and conflicts with no holder, but waits"), picture);
    }
}

fn draw_waits(m: &LockTable, s: &State, picture: &mut Picture) {
    let mut deadlocked = Few::NONE;
    for o in 0..m.owners {
        let Some(k) = s.waits(o) else { continue };
        for other in m.waits_for(s, o).iter() {
            let is_on_cycle = blockers(m, s, other).contains(o);
            picture.arrow(o, other, &format_args!("waits for key {k}")).highlight_if(is_on_cycle);
            if is_on_cycle {
                picture.process(o).highlight_if(true);
                deadlocked = deadlocked.with(o);
            }
        }
    }

    if !deadlocked.is_empty() {
        picture.note(&format_args!("Deadlock: {} wait in a cycle.", listed("owner", &mut deadlocked.iter())));
    }
}

/// Returns the owners that an owner waits for, directly or through others.
fn blockers(m: &LockTable, s: &State, o: usize) -> BitSet {
    let mut reached = m.waits_for(s, o);
    for _ in 1..m.owners {
        for other in reached.iter() {
            reached = reached.union(&m.waits_for(s, other));
        }
    }
    reached
}

fn conflicting_holder(m: &LockTable, s: &State, o: usize, k: usize) -> Option<usize> {
    let mode = s.mode(o, k)?;
    m.others(s, o, k).find(|&(_, held)| !mode.is_compatible(held)).map(|(other, _)| other)
}

fn note_owner(o: usize, fault: &str, picture: &mut Picture) {
    picture.note(&format_args!("Owner {o} {fault}.")).process(o).highlight_if(true);
}

const fn long_name(mode: Mode) -> &'static str {
    match mode {
        Mode::IntentionShared => "intention shared",
        Mode::IntentionExclusive => "intention exclusive",
        Mode::Shared => "shared",
        Mode::Update => "update",
        Mode::Exclusive => "exclusive",
    }
}
