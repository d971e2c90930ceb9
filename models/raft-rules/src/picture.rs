//! The picture of a state: roles, terms, votes, and logs coloured by term.

use super::properties::{agree, has_one_leader, is_committed, matches_leaders, successive_overlap};
use super::{Configuration, RaftRules, Role, Server, State};
use proofmark_model_parts::words::listed;
use proofmark_vocabulary::Picture;
use proofmark_vocabulary::picture::{Process, Row};

/// Maximum number of cells of a log. The logs of a trace can have millions of entries.
const MAX_CELLS: usize = 10;

pub(super) fn of(m: &RaftRules, s: &State) -> Picture {
    let mut picture = Picture::default();
    for (&term, messages) in &s.terms {
        if !has_one_leader(s, term) {
            let leaders = listed("server", &mut messages.leaders.iter());
            picture.note(&format_args!("Term {term} has had more than one leader: {leaders}."));
            for i in messages.leaders.iter() {
                picture.process(i).highlight_if(true);
            }
        }
    }

    let are_short = s.servers.iter().all(|server| server.log.last_index() <= MAX_CELLS as u64);
    for (i, server) in s.servers.iter().enumerate() {
        draw_server(m, server, picture.process(i));
        let conflict = note_conflict(s, i, &mut picture);
        note_log(m, s, i, &mut picture);

        let row = picture.row(&format_args!("log of server {i}"));
        if are_short {
            draw_entries(server, conflict, row);
        } else {
            draw_terms(server, conflict, row);
        }
    }
    picture
}

fn draw_server(m: &RaftRules, server: &Server, process: &mut Process) {
    process.role(&server.role.name());
    process.value("term", &server.current_term);
    process.value("voted for", &listed("server", &mut server.voted_for.into_iter()));
    process.value("commit index", &server.commit_index);
    if m.changes || server.configuration > 0 {
        process.value("voters", &voters(m.in_force(server)));
    }
    if server.role == Role::Candidate {
        process.value("votes from", &listed("server", &mut server.votes.iter()));
    }
}

/// Draws a cell for each entry.
fn draw_entries(server: &Server, conflict: Option<u64>, row: &mut Row) {
    for index in 1..=server.log.last_index() {
        let term = server.log.term(index);
        let cell = match server.log.configurations().iter().find(|(at, _)| *at == index) {
            Some(&(_, configuration)) => row.cell(&format_args!("term {term}: voters {}", voters(configuration))),
            None => row.cell(&format_args!("term {term}")),
        };
        cell.index(index as usize).colour(&term).highlight_if(conflict == Some(index));
        if index <= server.commit_index {
            cell.mark(&"committed");
        }
    }
}

/// Draws a cell for each of the last terms.
fn draw_terms(server: &Server, conflict: Option<u64>, row: &mut Row) {
    let terms = server.log.terms();
    let (omitted, shown) = terms.split_at(terms.len().saturating_sub(MAX_CELLS));
    let mut first = omitted.last().map_or(1, |(_, last)| last + 1);
    for &(term, last) in shown {
        let cell = row.cell(&format_args!("term {term}: entries {first} to {last}"));
        cell.colour(&term).highlight_if(conflict.is_some_and(|index| (first..=last).contains(&index)));
        if last <= server.commit_index {
            cell.mark(&"committed");
        }
        first = last + 1;
    }
}

/// Notes a committed entry on which the server disagrees with another, and returns its index.
fn note_conflict(s: &State, i: usize, picture: &mut Picture) -> Option<u64> {
    let j = (0..s.servers.len()).find(|&j| j != i && !agree(s, i, j))?;
    let index = s.servers[i].log.common(&s.servers[j].log) + 1;
    if i < j {
        picture.note(&format_args!("Servers {i} and {j} have both committed index {index}, but not the same entry."));
    }
    picture.process(i).highlight_if(true);
    Some(index)
}

fn note_log(m: &RaftRules, s: &State, i: usize, picture: &mut Picture) {
    let checks = [
        (matches_leaders(s, i), "has entries of a term, but not the log of that term's leader up to them"),
        (m.at_once || is_committed(s, i), "uses a configuration that it does not know to be committed"),
        (successive_overlap(m, s, i), "has successive configurations whose majorities need not overlap"),
    ];
    for (holds, fault) in checks {
        if !holds {
            picture.note(&format_args!("Server {i} {fault}.")).process(i).highlight_if(true);
        }
    }
}

fn voters(Configuration { voters, outgoing }: Configuration) -> String {
    if outgoing.is_empty() { format!("{voters:?}") } else { format!("{outgoing:?} and {voters:?}") }
}
