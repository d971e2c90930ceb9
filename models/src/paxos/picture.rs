//! The picture of a state: promises, and the votes and chosen values of each slot.

use super::properties::{
    agrees, begins_first, have_same_contents, is_valid, keeps_no_trimmed, learns_chosen, proposes_one, trims_applied,
    votes_safely,
};
use super::scene::value;
use super::{Paxos, Phase, State};
use proofmark_model_parts::Few;
use proofmark_model_parts::words::{listed, numbered};
use proofmark_vocabulary::Picture;
use proofmark_vocabulary::picture::{Cell, Process, Row, Table};

pub(super) fn of(m: &Paxos, s: &State) -> Picture {
    let mut picture = Picture::default();
    note_slots_and_ballots(m, s, &mut picture);
    for i in 0..m.servers {
        draw_server(m, s, i, picture.process(i));
        note_server(m, s, i, &mut picture);
    }
    if m.forwarding {
        picture.process(m.servers).value("submitted", &listed("command", &mut s.submitted.iter()));
    }
    if s.stale {
        picture.note(&"A read has missed a slot that was applied before the read began.");
    }

    let table = picture.table(&"slots");
    for slot in 0..m.slots {
        table.column(&format_args!("slot {slot}"));
    }
    draw_proposals(m, s, table);
    for a in 0..m.servers {
        draw_votes(m, s, a, table.row(&format_args!("accepted by server {a}")));
    }

    let row = table.row(&"chosen");
    for slot in 0..m.slots {
        draw_values(m.chosen(s, slot), row).highlight_if(!agrees(m, s, slot) || !is_valid(m, s, slot));
    }
    for r in 0..m.replicas {
        draw_learned(m, s, r, table.row(&format_args!("learned by server {r}")));
    }
    picture
}

fn draw_server(m: &Paxos, s: &State, i: usize, server: &mut Process) {
    let proposer = s.proposers[i];
    server.down(s.down.contains(i)).role(&match proposer.phase {
        _ if s.lost.contains(i) => "disk lost",
        Phase::Idle => "acceptor",
        Phase::Preparing => "preparing",
        Phase::Leading => "leader",
    });

    let promised = s.memory[i].promised();
    let unsynced = if promised == s.disk[i].promised() { "" } else { ", not synced" };
    server.value("promised", &(numbered("ballot", promised) + unsynced));
    if proposer.phase != Phase::Idle {
        server.value("own ballot", &proposer.ballot);
        server.value("promises from", &listed("server", &mut m.promised(s, proposer.ballot).iter()));
    }
    if i < m.replicas {
        server.value("executed", &listed("command", &mut s.machines[i].contents.values().map(usize::from)));
    }
    if let Some(read) = s.read
        && usize::from(read.server) == i
    {
        server.value("read confirmed by", &listed("server", &mut read.confirmed.iter()));
    }
}

fn draw_proposals(m: &Paxos, s: &State, table: &mut Table) {
    for b in s.prepares.iter() {
        let row = table.row(&format_args!("proposed in ballot {b}"));
        for slot in 0..m.slots {
            let proposed: Few = (0..m.values()).filter(|&v| m.is_proposed(s, b as u8, slot, v as u8)).collect();
            let cell = draw_values(proposed, row).highlight_if(proposed.len() > 1);
            if proposed.iter().any(|v| m.is_chosen_in(s, b as u8, slot, v as u8)) {
                cell.mark(&"chosen");
            }
        }
    }
}

fn draw_votes(m: &Paxos, s: &State, a: usize, row: &mut Row) {
    let record = s.memory[a];
    for slot in 0..m.slots {
        let cell = match record.votes[slot].get() {
            Some((ballot, v)) => row.cell(&format_args!("{} in ballot {ballot}", value(v))).colour(&v),
            None if slot < record.floor.into() => row.cell(&"trimmed"),
            None => row.cell(&""),
        };
        if record.votes[slot] != s.disk[a].votes[slot] {
            cell.mark(&"not synced");
        }
    }
}

fn draw_learned(m: &Paxos, s: &State, r: usize, row: &mut Row) {
    let replica = s.replicas[r];
    for slot in 0..m.slots {
        let cell = match replica.learned.get(slot) {
            Some(v) => row.cell(&value(v)).colour(&v).highlight_if(!m.chosen(s, slot).contains(v.into())),
            None => row.cell(&""),
        };
        if slot < replica.checkpoint.into() {
            cell.mark(&"in checkpoint");
        } else if slot < replica.applied.into() {
            cell.mark(&"applied");
        }
    }
}

fn draw_values(set: Few, row: &mut Row) -> &mut Cell {
    let cell = row.cell(&values(set));
    match set.iter().next() {
        Some(v) if set.len() == 1 => cell.colour(&v),
        _ => cell,
    }
}

fn note_slots_and_ballots(m: &Paxos, s: &State, picture: &mut Picture) {
    for slot in 0..m.slots {
        if !agrees(m, s, slot) {
            picture
                .note(&format_args!("More than one value is chosen for slot {slot}: {}.", values(m.chosen(s, slot))));
        }
        if !is_valid(m, s, slot) {
            picture.note(&format_args!("A value is chosen for slot {slot} that was not submitted or not proposed."));
        }
    }

    let voters: Few = (0..m.servers).filter(|&a| !votes_safely(m, s, a)).collect();
    if !voters.is_empty() {
        let names = listed("Server", &mut voters.iter());
        picture.note(&format_args!("{names} accepted a value, but an earlier ballot chose or may choose another."));
        for a in voters.iter() {
            picture.process(a).highlight_if(true);
        }
    }

    for b in m.all_ballots() {
        if !proposes_one(m, s, b) {
            picture.note(&format_args!("Ballot {b} proposes more than one value for a slot."));
        }
        if !begins_first(m, s, b) {
            picture.note(&format_args!("Ballot {b} is promised, but has not begun."));
        }
    }
}

fn note_server(m: &Paxos, s: &State, i: usize, picture: &mut Picture) {
    let proposer = s.proposers[i];
    let has_promises = proposer.phase != Phase::Leading || m.has_quorum(s, proposer.ballot);
    let keeps_promises = s.promises.iter().all(|of_ballot| of_ballot[i].promised() <= s.memory[i].promised());
    let checks = [
        (has_promises, "leads without the promises of a quorum"),
        (keeps_promises || s.lost.contains(i), "has gone back on a promise"),
        (learns_chosen(m, s, i), "has learned a value that is not chosen"),
        (trims_applied(m, s, i), "has trimmed a slot that is not in every checkpoint"),
        (keeps_no_trimmed(m, s, i), "keeps a value for a slot that it has trimmed"),
    ];
    for (holds, fault) in checks {
        if !holds {
            picture.note(&format_args!("Server {i} {fault}.")).process(i).highlight_if(true);
        }
    }

    for j in i + 1..m.replicas {
        if !have_same_contents(s, i, j) {
            picture.note(&format_args!("Servers {i} and {j} have applied the same slots, with different results."));
            picture.process(i).highlight_if(true);
            picture.process(j).highlight_if(true);
        }
    }
}

fn values(set: Few) -> String {
    set.iter().map(|v| value(v as u8)).collect::<Vec<_>>().join(" and ")
}
