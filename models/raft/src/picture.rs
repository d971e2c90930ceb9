//! The picture of a state: roles, terms, votes, and logs coloured by term.

use super::clients::answers_truly;
use super::properties::{
    acts_by_log, appends_own_log, commits_what_is_committed, holds_lease, in_flight_fits, knows_what_matches,
    lacks_or_loses, leads_completely, logs_match, rejected_is_not_committed, snapshots_configuration,
};
use super::{Change, Command, Entry, Raft, Role, Servers, State};
use proofmark_model_parts::words::{listed, numbered};
use proofmark_vocabulary::Picture;
use proofmark_vocabulary::picture::{Cell, Process, Row};

pub(super) fn of(m: &Raft, s: &State) -> Picture {
    let mut picture = Picture::default();
    note_leaders(m, s, &mut picture);

    let mut missing_indexes = 0_u16;
    for i in m.all() {
        draw_server(m, s, i, picture.process(i));
        let missing = note_missing_entry(m, s, i, &mut picture);
        let mismatched = note_log(m, s, i, &mut picture);
        note_beliefs(m, s, i, &mut picture);
        if m.max_entries() > 0 {
            draw_log(m, s, i, missing.or(mismatched), picture.row(&format_args!("log of server {i}")));
        }
        if let Some(index) = missing {
            missing_indexes |= 1 << index;
        }
    }

    if m.max_entries() > 0 {
        let row = picture.row(&"ever committed");
        for (index, entry) in s.committed.iter() {
            let term = s.committed_in.get(index.into());
            let cell = draw_entry(m, index, entry, row).highlight_if(missing_indexes >> index & 1 == 1);
            if term != entry.term() {
                cell.mark(&format_args!("committed in term {term}"));
            }
        }
    }

    note_cluster(m, s, &mut picture);
    picture
}

fn draw_server(m: &Raft, s: &State, i: usize, server: &mut Process) {
    let role = s.role.get(i);
    if role == Role::Down {
        server.down(true);
    } else {
        server.role(&role.name());
    }

    server.value("term", &s.current_term.get(i));
    let unsynced = if m.is_vote_synced(s, i) { "" } else { ", not synced" };
    server.value("voted for", &(numbered("server", s.voted_for.get(i)) + unsynced));
    if m.max_entries() > 0 {
        server.value("commit index", &s.commit_index.get(i));
    }
    if m.apply_lag {
        server.value("last applied", &s.applied.get(i));
    }
    if m.change != Change::None {
        server.value("voters", &voters(m, s.configuration.get(i)));
    }

    if matches!(role, Role::PreCandidate | Role::Candidate) {
        server.value("votes from", &servers(s.votes.get(i)));
    }
    if m.is_cut(s) {
        server.value("reaches", &servers(m.linked(s, i).without(i)));
    }
    if m.leases && role == Role::Leader {
        server.value("lease", &if holds_lease(m, s, i) { "valid" } else { "none" });
    }
    if s.reading.get(i) > 0 {
        server.value("read index", &s.read_index.get(i));
    }
    if s.transferee.get(i).is_some() {
        server.value("transfers to", &numbered("server", s.transferee.get(i)));
    }

    let proposal = s.proposals.get(i);
    if proposal.request > 0 {
        server.value("response", &format_args!("request {}: {}", proposal.request, proposal.answer.name()));
    }
}

fn draw_log(m: &Raft, s: &State, i: usize, highlighted: Option<u8>, row: &mut Row) {
    let log = s.log[i];
    for index in 1..=log.last_index().max(highlighted.unwrap_or(0)) {
        let cell = match log.get(index) {
            _ if index <= log.snapshot_index() => row.cell(&"in the snapshot"),
            Some(entry) => draw_entry(m, index, entry, row),
            None => row.cell(&"missing"),
        };
        cell.index(index.into()).highlight_if(highlighted == Some(index));

        if m.synced_to(s, i) < index && index <= log.last_index() {
            cell.mark(&"not synced");
        } else if index <= s.commit_index.get(i) {
            cell.mark(&"committed");
        }
    }
}

fn draw_entry<'a>(m: &Raft, index: u8, entry: Entry, row: &'a mut Row) -> &'a mut Cell {
    let term = entry.term();
    let cell = match entry.command() {
        Command::Blank => row.cell(&format_args!("term {term}: blank")),
        Command::Request(number) => row.cell(&format_args!("term {term}: request {number}")),
        Command::Configure(number) => row.cell(&format_args!("term {term}: voters {}", voters(m, number))),
    };
    cell.index(index.into()).colour(&term)
}

/// Notes two leaders of one term, and two valid leases.
fn note_leaders(m: &Raft, s: &State, picture: &mut Picture) {
    for term in 0..=m.terms {
        let leaders = s.leaders.get(term.into());
        if leaders.len() > 1 {
            picture.note(&format_args!("Term {term} has had more than one leader: {}.", servers(leaders)));
            for i in leaders.iter() {
                picture.process(i).highlight_if(true);
            }
        }
    }

    for j in m.all() {
        for i in 0..j {
            if m.leases && holds_lease(m, s, i) && holds_lease(m, s, j) {
                picture.note(&format_args!("Servers {i} and {j} both hold a valid lease."));
                picture.process(i).highlight_if(true);
                picture.process(j).highlight_if(true);
            }
        }
    }
}

/// Notes a committed entry that a server must have and lacks, and returns its index.
fn note_missing_entry(m: &Raft, s: &State, i: usize, picture: &mut Picture) -> Option<u8> {
    let mut index = 1;
    while s.committed.get(index).is_some_and(|entry| Raft::has(s, i, index, entry.bits())) {
        index += 1;
    }

    let commit = s.commit_index.get(i);
    let status = if !commits_what_is_committed(s, i) && index <= commit {
        format!("has commit index {commit}")
    } else if !leads_completely(s, i) {
        format!("leads term {}", s.current_term.get(i))
    } else if !lacks_or_loses(m, s, i) {
        "could be elected".to_owned()
    } else {
        return None;
    };

    match s.committed.term(index) {
        0 => picture.note(&format_args!("Server {i} {status}, but no leader has committed entry {index}.")),
        term => {
            picture.note(&format_args!("Server {i} {status}, but lacks the committed entry {index} of term {term}."))
        }
    };
    picture.process(i).highlight_if(true);
    Some(index)
}

/// Notes an entry that breaks Log Matching or the order of terms, and returns its index.
fn note_log(m: &Raft, s: &State, i: usize, picture: &mut Picture) -> Option<u8> {
    let log = s.log[i];
    for j in m.all() {
        if !logs_match(s, i, j) {
            let index = log.common(s.log[j]) + 1;
            if i < j {
                picture.note(&format_args!(
                    "The logs of servers {i} and {j} differ in entry {index}, but have the same term there or later."
                ));
            }
            return Some(index);
        }
    }

    for (index, entry) in log.iter() {
        if entry.term() < log.term(index - 1) {
            picture.note(&format_args!("Entry {index} of server {i} has a lower term than the entry before it."));
            return Some(index);
        }
    }
    None
}

/// Notes a wrong match index, append, configuration, response or snapshot.
fn note_beliefs(m: &Raft, s: &State, i: usize, picture: &mut Picture) {
    let checks = [
        (knows_what_matches(m, s, i), "counts an entry as replicated that the follower does not have on disk"),
        (appends_own_log(s, i), "has sent an append that does not match its own log"),
        (acts_by_log(m, s, i), "uses another configuration than its log says"),
        (!m.answers || answers_truly(s, i), "has given its client a wrong response"),
        (s.log[i].snapshot_index() <= s.commit_index.get(i), "has a snapshot beyond its commit index"),
        (s.applied.get(i) <= s.commit_index.get(i), "has applied an entry beyond its commit index"),
    ];
    for (holds, fault) in checks {
        if !holds {
            picture.note(&format_args!("Server {i} {fault}.")).process(i).highlight_if(true);
        }
    }
}

/// Notes the violations that the properties do not attribute to one server.
fn note_cluster(m: &Raft, s: &State, picture: &mut Picture) {
    let last = s.committed.last_index();
    let term = s.committed_in.get(last.into());
    if s.committed.last_term() < term {
        picture.note(&format_args!(
            "The leader of term {term} committed entry {last} of term {} without an entry of its own term.",
            s.committed.last_term()
        ));
    }

    if !rejected_is_not_committed(m, s) {
        picture.note(&"A request is committed, although its client was told that it is rejected.");
    }
    if !snapshots_configuration(m, s) {
        picture.note(&"A snapshot has another configuration than the committed log has at its index.");
    }
    if m.window > 0 && !in_flight_fits(m, s) {
        picture.note(&"A leader has more appends in flight than its window allows, or an invalid next index.");
    }
}

fn servers(set: Servers) -> String {
    listed("server", &mut set.iter())
}

fn voters(m: &Raft, number: u8) -> String {
    let configuration = m.configuration(number);
    if configuration.is_joint() {
        format!("{:?} and {:?}", configuration.outgoing, configuration.voters)
    } else {
        format!("{:?}", configuration.voters)
    }
}
