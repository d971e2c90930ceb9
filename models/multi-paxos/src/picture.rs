//! The picture of a state: roles, promises, and the votes and chosen values of each slot.

use super::properties::{agree, have_one_value, knows_voters, votes_safely};
use super::{MultiPaxos, Role, Server, Slot, State, Value, Vote, chosen};
use proofmark_vocabulary::Picture;
use proofmark_vocabulary::picture::{Process, Row};

pub(super) fn of(m: &MultiPaxos, s: &State) -> Picture {
    let mut picture = Picture::default();
    let has_conflict = note_conflict(m, s, &mut picture);
    if !chosen::validity(m, s) {
        picture.note(&"A server has accepted a value that was not proposed for that slot.");
    }

    let mut last = m.slots;
    for (i, server) in s.servers.iter().enumerate() {
        last = last.max(server.memory.last());
        draw_server(m, server, picture.process(i));
        if m.budget.changes > 0 && !knows_voters(m, s, i) {
            picture.note(&format_args!("The voters of server {i} are not those of its last stop sign."));
            picture.process(i).highlight_if(true);
        }
    }

    let table = picture.table(&"slots");
    for slot in 1..=last {
        table.column(&format_args!("slot {slot}"));
    }
    for i in 0..m.servers {
        let row = table.row(&format_args!("accepted by server {i}"));
        for slot in 1..=last {
            draw_vote(&s.servers[i], slot, has_conflict && is_disputed(s, slot), row);
        }
    }

    let row = table.row(&"chosen");
    for slot in 1..=last {
        draw_chosen(m, s, slot, has_conflict, row);
    }
    picture
}

fn draw_server(m: &MultiPaxos, server: &Server, process: &mut Process) {
    if server.down {
        process.down(true);
    } else {
        process.role(&match server.role {
            Role::Follower => "follower",
            Role::Candidate => "candidate",
            Role::Leader { .. } => "leader",
        });
    }

    let promised = server.memory.promised;
    let unsynced = if promised == server.durable().promised { "" } else { ", not synced" };
    process.value("promised ballot", &format_args!("{promised}{unsynced}"));
    process.value("slots learned", &server.chosen);
    if m.budget.changes > 0 {
        process.value("voters", &format_args!("{:?}", server.configuration().voters));
    }
    if let Role::Leader { rounds: 1.., reading, .. } = server.role {
        process.value("read", &if reading { "begun" } else { "answered" });
    }
}

fn draw_vote(server: &Server, slot: Slot, is_highlighted: bool, row: &mut Row) {
    let vote = server.memory.vote(slot);
    let cell = if slot <= server.memory.trimmed {
        row.cell(&"snapshot")
    } else if vote == Vote::default() {
        row.cell(&"")
    } else {
        let cell = row.cell(&format_args!("{} in ballot {}", vote.value, vote.ballot));
        cell.colour(&vote.value.code()).highlight_if(is_highlighted)
    };

    if slot <= server.chosen {
        cell.mark(&"learned");
    } else if vote != server.durable().vote(slot) {
        cell.mark(&"not synced");
    }
}

/// Draws the value that a quorum has on disk in one ballot. Later ballots and snapshots replace those votes; then a
/// learned value is drawn, unless a conflict puts it in doubt.
fn draw_chosen(m: &MultiPaxos, s: &State, slot: Slot, has_conflict: bool, row: &mut Row) {
    let mut known = None;
    let mut is_trimmed = false;
    for server in &s.servers {
        let vote = server.durable().vote(slot);
        if chosen::is_chosen(m, s, slot, vote) {
            known = Some(vote.value);
        } else if !has_conflict {
            known = known.or(learned(server, slot));
        }
        is_trimmed |= slot <= server.memory.trimmed;
    }

    match known {
        Some(value) => row.cell(&value).colour(&value.code()),
        None if is_trimmed => row.cell(&"snapshot"),
        None => row.cell(&""),
    };
}

fn learned(server: &Server, slot: Slot) -> Option<Value> {
    (server.memory.trimmed < slot && slot <= server.chosen).then(|| server.memory.vote(slot).value)
}

/// Returns whether a vote for the slot has another value than a second vote, or than a server has ever learned.
fn is_disputed(s: &State, slot: Slot) -> bool {
    for server in &s.servers {
        let vote = server.memory.vote(slot);
        for (j, other) in s.servers.iter().enumerate() {
            let other = other.memory.vote(slot);
            let differs = other != Vote::default() && other.value != vote.value;
            if vote != Vote::default() && (differs || s.has_learned_other(j, slot, vote.value)) {
                return true;
            }
        }
    }
    false
}

/// Notes the gravest conflict between values, and returns whether there is one.
fn note_conflict(m: &MultiPaxos, s: &State, picture: &mut Picture) -> bool {
    let (i, j) = if let Some((i, j)) = find_pair(s, agree) {
        picture.note(&disagreement(s, i, j));
        (i, j)
    } else if let Some((i, j)) = find_pair(s, have_one_value) {
        picture.note(&format_args!("Servers {i} and {j} have accepted different values for one slot in one ballot."));
        (i, j)
    } else if let Some((i, j)) = find_pair(s, votes_safely) {
        picture.note(&format_args!(
            "Server {i} has learned a value, but server {j} has accepted another in the same or a higher ballot."
        ));
        (i, j)
    } else if chosen::agreement(m, s) {
        return false;
    } else {
        picture.note(&"A quorum has chosen a value, but a higher ballot or a learner has another for that slot.");
        return true;
    };

    picture.process(i).highlight_if(true);
    picture.process(j).highlight_if(true);
    true
}

/// Describes how two servers disagree, with the values if both still have them.
fn disagreement(s: &State, i: usize, j: usize) -> String {
    for slot in 1..=s.servers[i].chosen {
        if let (Some(one), Some(other)) = (learned(&s.servers[i], slot), learned(&s.servers[j], slot))
            && one != other
        {
            return format!("For slot {slot}, server {i} has learned {one}, but server {j} has learned {other}.");
        }
    }
    format!("Server {j} has learned a value for a slot, but server {i} once learned another.")
}

/// Returns two servers for which the predicate is false. They are the same only if no different ones will do.
fn find_pair(s: &State, holds: fn(&State, usize, usize) -> bool) -> Option<(usize, usize)> {
    let mut same = None;
    for i in 0..s.servers.len() {
        for j in 0..s.servers.len() {
            if holds(s, i, j) {
                continue;
            }
            if i != j {
                return Some((i, j));
            }
            same = Some((i, j));
        }
    }
    same
}
