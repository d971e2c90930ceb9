//! The picture of a state: promises, and the votes of each ballot.

use super::scene::{acceptor, proposer};
use super::{MOST_ACCEPTORS, Message, SingleDecreePaxos, State};
use proofmark_model_parts::Few;
use proofmark_model_parts::words::{listed, numbered};
use proofmark_vocabulary::Picture;
use proofmark_vocabulary::picture::Row;

/// Summary of the messages of one ballot.
#[derive(Default)]
struct Ballot {
    /// Acceptors that have promised it.
    promised: Few,
    /// Values that were proposed.
    proposed: Few,
    /// Values that each acceptor has accepted.
    votes: [Few; MOST_ACCEPTORS],
    /// Values that any acceptor has accepted.
    accepted: Few,
    /// Values that a quorum has accepted.
    chosen: Few,
}

impl Ballot {
    fn of(m: &SingleDecreePaxos, s: &State, b: u8) -> Self {
        let mut ballot = Self::default();
        for number in s.msgs.iter() {
            match m.message(number) {
                Message::Promise(a, named, _) if named == b => ballot.promised = ballot.promised.with(a),
                Message::Accept(named, value) if named == b => ballot.proposed = ballot.proposed.with(value.into()),
                Message::Accepted(a, named, value) if named == b => {
                    let value = usize::from(value);
                    ballot.votes[a] = ballot.votes[a].with(value);
                    ballot.accepted = ballot.accepted.with(value);
                    if ballot.votes.iter().filter(|votes| votes.contains(value)).count() >= m.quorum {
                        ballot.chosen = ballot.chosen.with(value);
                    }
                }
                _ => {}
            }
        }
        ballot
    }
}

pub(super) fn of(m: &SingleDecreePaxos, s: &State) -> Picture {
    let mut picture = Picture::default();
    let chosen = m.chosen(s);
    let disagree = chosen.len() > 1;
    if disagree {
        picture.note(&format_args!("More than one value is chosen: {}.", listed("value", &mut chosen.iter())));
    }

    let mut wrong_ballots = Few::NONE;
    for b in m.all_ballots() {
        draw_proposer(m, s, b, &mut picture);
        if note_votes(m, s, b, &mut picture) {
            wrong_ballots = wrong_ballots.with(b.into());
        }
    }
    for a in 0..m.acceptors {
        draw_acceptor(m, s, a, &mut picture);
    }

    let table = picture.table(&"votes");
    for a in 0..m.acceptors {
        table.column(&format_args!("acceptor {a}"));
    }
    table.column(&"chosen");
    for b in m.all_ballots() {
        let ballot = Ballot::of(m, s, b);
        let row = table.row(&format_args!("ballot {b}"));
        for a in 0..m.acceptors {
            if ballot.votes[a].is_empty() && ballot.promised.contains(a) {
                row.cell(&"promised");
            } else {
                draw_values(ballot.votes[a], !disagree && wrong_ballots.contains(b.into()), row);
            }
        }
        draw_values(ballot.chosen, disagree, row);
    }
    picture
}

fn draw_proposer(m: &SingleDecreePaxos, s: &State, b: u8, picture: &mut Picture) {
    let ballot = Ballot::of(m, s, b);
    let role = if !ballot.proposed.is_empty() {
        "proposing"
    } else if m.is_sent(s, Message::Prepare(b)) {
        "preparing"
    } else {
        "idle"
    };
    let process = picture.process(proposer(b)).role(&role);
    process.value("promises from", &listed("acceptor", &mut ballot.promised.iter()));
    process.value("proposes", &values(ballot.proposed));

    if !ballot.proposed.is_empty() && !m.has_quorum(s, b) {
        process.highlight_if(true);
        picture.note(&format_args!("Ballot {b} has a proposal, but no quorum has promised it."));
    }
}

fn draw_acceptor(m: &SingleDecreePaxos, s: &State, a: usize, picture: &mut Picture) {
    let process = picture.process(acceptor(m, a));
    process.value("promised", &numbered("ballot", s.max_bal.get(a)));
    match s.max_vbal.get(a).zip(s.max_val.get(a)) {
        Some((b, value)) => process.value("accepted", &format_args!("value {value} in ballot {b}")),
        None => process.value("accepted", &"none"),
    };

    for b in m.all_ballots() {
        if s.max_bal.get(a) < Some(b) && Ballot::of(m, s, b).promised.contains(a) {
            picture.note(&format_args!("Acceptor {a} has gone back on its promise of ballot {b}."));
            picture.process(acceptor(m, a)).highlight_if(true);
        }
    }
}

fn draw_values(set: Few, is_highlighted: bool, row: &mut Row) {
    match set.iter().next() {
        Some(first) => row.cell(&values(set)).colour(&first).highlight_if(is_highlighted),
        None => row.cell(&""),
    };
}

/// Notes what is wrong with the votes of a ballot, and returns whether anything is.
fn note_votes(m: &SingleDecreePaxos, s: &State, b: u8, picture: &mut Picture) -> bool {
    let ballot = Ballot::of(m, s, b);
    let Some(v) = ballot.accepted.iter().next() else { return false };
    let fault = if ballot.accepted.len() > 1 {
        "and so is another value"
    } else if !ballot.proposed.contains(v) {
        "but was not proposed in it"
    } else if !m.is_sent(s, Message::Prepare(b)) {
        "which has not begun"
    } else if !m.voting().safe_at(&m.votes_in(s), b, v) {
        "although no quorum rules out another value in an earlier ballot"
    } else {
        return false;
    };
    picture.note(&format_args!("Value {v} is accepted in ballot {b}, {fault}."));
    true
}

fn values(set: Few) -> String {
    listed("value", &mut set.iter())
}
