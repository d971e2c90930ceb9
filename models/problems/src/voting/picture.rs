//! The picture of a state: promises, and the votes of each ballot.

use super::{State, Voting};
use proofmark_model_parts::words::{listed, numbered};
use proofmark_vocabulary::picture::Row;
use proofmark_vocabulary::{BitSet, Picture};

pub(super) fn of(m: &Voting, s: &State) -> Picture {
    let mut picture = Picture::default();
    for a in 0..m.acceptors {
        picture.process(a).value("promised", &numbered("ballot", s.max_bal.get(a)));
    }

    let chosen = m.chosen(s);
    let disagree = chosen.len() > 1;
    if disagree {
        picture.note(&format_args!("More than one value is chosen: {}.", values(chosen)));
    }
    let wrong_ballots: Vec<_> = m.all_ballots().filter(|&b| note_votes(m, s, b, &mut picture)).collect();

    let table = picture.table(&"votes");
    for a in 0..m.acceptors {
        table.column(&format_args!("acceptor {a}"));
    }
    table.column(&"chosen");
    for b in m.all_ballots() {
        let row = table.row(&format_args!("ballot {b}"));
        for a in 0..m.acceptors {
            draw_values(select(m, &|v| m.voted_for(s, a, b, v)), wrong_ballots.contains(&b), row);
        }
        draw_values(select(m, &|v| m.chosen_at(s, b, v)), disagree, row);
    }
    picture
}

/// Notes what is wrong with the votes of a ballot, and returns whether anything is.
fn note_votes(m: &Voting, s: &State, b: u8, picture: &mut Picture) -> bool {
    let voted = select(m, &|v| (0..m.acceptors).any(|a| m.voted_for(s, a, b, v)));
    let Some(v) = voted.iter().next() else { return false };

    if voted.len() > 1 {
        picture.note(&format_args!("Ballot {b} has votes for {}.", values(voted)));
    } else if m.safe_at(s, b, v) {
        return false;
    } else {
        picture.note(&format_args!(
            "Ballot {b} has a vote for value {v}, although no quorum rules out another value in an earlier ballot."
        ));
    }
    true
}

fn draw_values(set: BitSet, is_highlighted: bool, row: &mut Row) {
    match set.iter().next() {
        Some(first) => row.cell(&values(set)).colour(&first).highlight_if(is_highlighted),
        None => row.cell(&""),
    };
}

fn select(m: &Voting, is_member: &dyn Fn(usize) -> bool) -> BitSet {
    (0..m.values).filter(|&v| is_member(v)).collect()
}

fn values(set: BitSet) -> String {
    listed("value", &mut set.iter())
}
