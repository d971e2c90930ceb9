//! The picture of a state: the resource managers, and the votes in each ballot of their instances.

use super::scene::line;
use super::{Message, Node, PaxosCommit, State, Vote};
use proofmark_model_parts::Few;
use proofmark_model_parts::words::listed;
use proofmark_model_problems::transaction_commit::Phase;
use proofmark_vocabulary::Picture;
use proofmark_vocabulary::picture::{Process, Row};

pub(super) fn of(m: &PaxosCommit, s: &State) -> Picture {
    let mut picture = Picture::default();
    for rm in 0..m.managers {
        let phase = s.rm_state.get(rm);
        let manager = process(m, s, Node::Manager(rm), &mut picture);
        manager.role(&if phase == Phase::Prepared { "in doubt" } else { phase.name() });
        manager.value("vote", &votes(&|vote| m.voted(s, rm, vote)).unwrap_or("none sent"));
    }
    for a in 0..m.acceptors {
        draw_acceptor(m, s, a, &mut picture);
    }
    for b in 0..m.ballots {
        draw_leader(m, s, b, &mut picture);
    }
    picture.value("outcome sent", &outcomes(m.is_sent(s, Message::Commit), m.is_sent(s, Message::Abort)));

    note_outcome(m, s, &mut picture);
    let wrong_instances = select(m, &mut |rm| note_instance(m, s, rm, &mut picture));
    draw_votes(m, s, wrong_instances, &mut picture);
    note_blocking(m, s, &mut picture);
    picture
}

/// Returns the box of a node, which shows whether it is down.
fn process<'a>(m: &PaxosCommit, s: &State, node: Node, picture: &'a mut Picture) -> &'a mut Process {
    picture.process(line(m, node)).down(s.is_down(node))
}

fn draw_acceptor(m: &PaxosCommit, s: &State, a: usize, picture: &mut Picture) {
    let acceptor = process(m, s, Node::Acceptor(a), picture);
    for rm in 0..m.managers {
        let place = m.place(rm, a);
        let promised = s.mbal.get(place);
        let text = match s.bal.get(place).zip(s.val.get(place)) {
            Some((b, vote)) if b == promised => format!("{} in {b}", vote.name()),
            Some((b, vote)) => format!("{} in {b}, promised {promised}", vote.name()),
            None if promised > 0 => format!("promised {promised}"),
            None => "none".to_owned(),
        };
        acceptor.value(&format!("instance {rm}"), &text);
    }
}

/// The first leader only announces the outcome, since the resource managers propose in its ballot.
fn draw_leader(m: &PaxosCommit, s: &State, b: u8, picture: &mut Picture) {
    let leader = process(m, s, Node::Leader(b), picture);
    if b > 0 {
        let role = if (0..m.managers).any(|rm| proposed(m, s, rm, b).is_some()) {
            "proposing"
        } else if (0..m.managers).any(|rm| m.is_sent(s, Message::Prepare(rm, b))) {
            "preparing"
        } else {
            "idle"
        };
        leader.role(&role);
    }
    if m.announcers().contains(&b) {
        leader.value("can send", &outcomes(m.decide_commit(s, b).is_ok(), m.decide_abort(s, b).is_ok()));
    }
}

/// Draws a row for ballot 0 of each instance, and for each later ballot in which something has happened.
fn draw_votes(m: &PaxosCommit, s: &State, wrong_instances: Few, picture: &mut Picture) {
    let table = picture.table(&"votes");
    table.column(&"proposed");
    for a in 0..m.acceptors {
        table.column(&format_args!("acceptor {a}"));
    }
    table.column(&"chosen");

    for rm in 0..m.managers {
        let is_wrong = wrong_instances.contains(rm);
        for b in 0..m.ballots {
            let accepted = |a| votes(&|vote| m.accepted(s, rm, b, vote).contains(a));
            let has_promised = |a| m.promise(s, rm, a, b).is_some();
            let has_answers = (0..m.acceptors).any(|a| has_promised(a) || accepted(a).is_some());
            if b > 0 && !has_answers && proposed(m, s, rm, b).is_none() {
                continue;
            }

            let row = table.row(&format_args!("instance {rm}, ballot {b}"));
            draw_vote(proposed(m, s, rm, b), is_wrong, row);
            for a in 0..m.acceptors {
                if accepted(a).is_none() && has_promised(a) {
                    row.cell(&"promised").highlight_if(is_wrong && !m.promised_ballots_started(s, rm));
                } else {
                    draw_vote(accepted(a), is_wrong, row);
                }
            }
            draw_vote(votes(&|vote| m.is_chosen_in(s, rm, b, vote)), is_wrong, row);
        }
    }
}

fn draw_vote(vote: Option<&str>, is_highlighted: bool, row: &mut Row) {
    match vote {
        Some(vote) => row.cell(&vote).colour(&vote).highlight_if(is_highlighted),
        None => row.cell(&""),
    };
}

fn note_outcome(m: &PaxosCommit, s: &State, picture: &mut Picture) {
    let committed = select(m, &mut |rm| s.rm_state.get(rm) == Phase::Committed);
    let aborted = select(m, &mut |rm| s.rm_state.get(rm) == Phase::Aborted);
    if !committed.is_empty() && !aborted.is_empty() {
        note(&format!("The transaction is committed at {}, but aborted at", managers(committed)), aborted, picture);
        highlight(committed, picture);
    }
    if m.is_committed(s) {
        let silent = select(m, &mut |rm| !m.voted(s, rm, Vote::Prepared));
        note("The transaction is committed without a yes from", silent, picture);
    }
    if m.is_aborted(s) && !m.has_reason_to_abort(s) {
        picture.note(&"The transaction is aborted, although nobody has voted no and no later ballot has begun.");
        highlight(aborted, picture);
    }

    if !m.commit_is_chosen(s) {
        let open = select(m, &mut |rm| !m.is_chosen(s, rm, Vote::Prepared));
        note("A leader has sent commit, but no majority has accepted a yes from", open, picture);
    }
    if !m.abort_is_chosen(s) {
        picture.note(&"A leader has sent abort, but no instance has chosen “aborted”.");
    }
}

/// Notes what is wrong with an instance, and returns whether anything is.
fn note_instance(m: &PaxosCommit, s: &State, rm: usize, picture: &mut Picture) -> bool {
    let fault = if !m.agrees(s, rm) {
        "both “prepared” and “aborted” are chosen"
    } else if !m.has_one_value_per_ballot(s, rm) {
        "one ballot proposes both “prepared” and “aborted”"
    } else if !m.is_valid(s, rm) {
        "an acceptor has accepted a value that its ballot did not propose, or a yes that was never sent"
    } else if !m.votes_are_safe(s, rm) {
        "a value is accepted, although no majority rules out the other value in an earlier ballot"
    } else if !m.promised_ballots_started(s, rm) {
        "an acceptor has promised a ballot that has not begun"
    } else {
        return false;
    };
    picture.note(&format_args!("In instance {rm}, {fault}."));
    true
}

fn note_blocking(m: &PaxosCommit, s: &State, picture: &mut Picture) {
    let running = (0..m.acceptors).filter(|&a| !s.is_down(Node::Acceptor(a))).count();
    let is_decided = (0..m.managers).all(|rm| m.is_chosen(s, rm, Vote::Prepared))
        || (0..m.managers).any(|rm| m.is_chosen(s, rm, Vote::Aborted));
    if running < m.majority() && !is_decided {
        let in_doubt = select(m, &mut |rm| s.rm_state.get(rm) == Phase::Prepared);
        note("No majority of the acceptors is up, and no outcome is chosen for", in_doubt, picture);
    }
}

/// Adds a note that ends with the names of the resource managers, unless there are none.
fn note(start: &str, set: Few, picture: &mut Picture) {
    if !set.is_empty() {
        picture.note(&format_args!("{start} {}.", managers(set)));
        highlight(set, picture);
    }
}

fn highlight(set: Few, picture: &mut Picture) {
    for rm in set.iter() {
        picture.process(rm).highlight_if(true);
    }
}

fn select(m: &PaxosCommit, is_member: &mut dyn FnMut(usize) -> bool) -> Few {
    (0..m.managers).filter(|&rm| is_member(rm)).collect()
}

fn managers(set: Few) -> String {
    listed("resource manager", &mut set.iter())
}

fn proposed(m: &PaxosCommit, s: &State, rm: usize, b: u8) -> Option<&'static str> {
    votes(&|vote| m.is_sent(s, Message::Accept(rm, b, vote)))
}

/// Names the votes that meet a condition, if any does.
fn votes(is_included: &dyn Fn(Vote) -> bool) -> Option<&'static str> {
    match Vote::ALL.map(is_included) {
        [false, false] => None,
        [true, false] => Some("prepared"),
        [false, true] => Some("aborted"),
        [true, true] => Some("prepared and aborted"),
    }
}

fn outcomes(commit: bool, abort: bool) -> &'static str {
    match (commit, abort) {
        (false, false) => "none",
        (true, false) => "commit",
        (false, true) => "abort",
        (true, true) => "commit and abort",
    }
}
