//! Actions and states in words, and the messages that a diagram shows.

use super::properties::{
    CONFIGURATIONS, ELECTION_SAFETY, LOG_MATCHING, OVERLAP, STATE_MACHINE_SAFETY, agree, has_one_leader, is_committed,
    matches_leaders, successive_overlap,
};
use super::{Action, Log, RaftRules, Server, State};
use proofmark_model_parts::{each, each_two};
use proofmark_vocabulary::{BitSet, Clause, Scene, Value};
use std::collections::BTreeMap;

/// Returns an action as a sentence, with these names of the servers and terms.
pub fn words(action: Action, server: impl Fn(usize) -> String, term: impl Fn(u64) -> Value) -> String {
    match action {
        Action::Timeout(i, of) => format!("{} times out and asks for votes in term {}", server(i), term(of)),
        Action::Vote(i, candidate, of) => {
            format!("{} votes for {} in term {}", server(i), server(candidate), term(of))
        }
        Action::CountVote(i, j) => format!("{} counts the vote of {}", server(i), server(j)),
        Action::BecomeLeader(i) => format!("{} becomes leader", server(i)),
        Action::Append(i) => format!("{} appends an entry", server(i)),
        Action::ChangeConfiguration(i, next) => {
            let names = |voters: BitSet| voters.iter().map(&server).collect::<Vec<_>>().join(", ");
            let joint =
                if next.outgoing.is_empty() { String::new() } else { format!(" with {}", names(next.outgoing)) };
            format!("{} appends a configuration of {}{joint}", server(i), names(next.voters))
        }
        Action::Accept(i, of, previous, last) if previous == last => {
            format!("{} finds that its log matches that of term {} up to entry {last}", server(i), term(of))
        }
        Action::Accept(i, of, previous, last) => {
            format!("{} takes entries {} to {last} from the leader of term {}", server(i), previous + 1, term(of))
        }
        Action::CountMatch(i, j, index) => {
            format!("{} learns that the log of {} matches up to entry {index}", server(i), server(j))
        }
        Action::AdvanceCommit(i, index) => format!("{} commits up to entry {index} as leader", server(i)),
        Action::LearnCommit(i, index) => format!("{} learns that entries up to {index} are committed", server(i)),
        Action::ApplyConfiguration(i, index) => format!("{} applies the configuration of entry {index}", server(i)),
        Action::SeeTerm(i, of) => format!("{} hears of term {}", server(i), term(of)),
        Action::StepDown(i) => format!("{} becomes a follower", server(i)),
        Action::DeleteConflict(i, index) => format!("{} deletes its entries from {index} on", server(i)),
        Action::Resume(i) => format!("{} leads its term again", server(i)),
    }
}

/// Returns the state: each variable of the servers as a list.
pub(super) fn value(s: &State) -> Value {
    let mut all: BTreeMap<String, Value> = BTreeMap::new();
    for server in &s.servers {
        let Value::Record(fields) = variables(server, number) else { continue };
        for (name, value) in fields {
            if let Value::List(values) = all.entry(name).or_insert_with(|| Value::List(Vec::new())) {
                values.push(value);
            }
        }
    }
    let terms = s.terms.iter().map(|(term, said)| (term.to_string(), facts(said))).collect();
    all.insert("terms".to_owned(), Value::Record(terms));
    Value::Record(all)
}

/// Returns the variables of one server, with these names of the terms.
pub fn variables(server: &Server, term: impl Fn(u64) -> Value) -> Value {
    Value::record([
        ("role", server.role.name().into()),
        ("current_term", term(server.current_term)),
        ("voted_for", server.voted_for.into()),
        ("log", entries(&server.log, term)),
        ("commit_index", number(server.commit_index)),
        ("votes", server.votes.into()),
        ("match_index", Value::list(server.match_index.iter().copied().map(number))),
        ("configuration", number(server.configuration)),
    ])
}

fn facts(said: &super::Term) -> Value {
    let last = |last: &Option<(u64, u64)>| last.map(|(term, index)| format!("entry {index} of term {term}")).into();
    Value::record([
        ("candidates", Value::list::<Value>(said.candidates.iter().map(last))),
        ("votes", Value::list(said.votes.iter().copied())),
        ("leaders", said.leaders.into()),
        ("log", entries(&said.log, number)),
        ("commit_index", number(said.commit_index)),
        ("matched", Value::list(said.matched.iter().copied().map(number))),
    ])
}

/// The terms of the entries. Where a term has many, they are counted.
fn entries(log: &Log, name: impl Fn(u64) -> Value) -> Value {
    const FEW: u64 = 8;
    if log.last_index() <= FEW {
        return Value::list((1..=log.last_index()).map(|index| name(log.term(index))));
    }
    let mut before = 0;
    Value::list(log.terms().iter().map(|&(term, last)| {
        let text = format!("{} of term {}", last - before, name(term));
        before = last;
        text
    }))
}

fn number(number: u64) -> Value {
    (number as usize).into()
}

/// Messages are drawn at the action that receives them, except votes and matches, which are counted later.
pub(super) fn of(before: &State, action: Action, after: &State) -> Scene {
    let term = |i: usize| after.servers[i].current_term;
    let request = |candidate: usize, term: u64| {
        let last = [before, after].into_iter().find_map(|s| s.terms.get(&term)?.candidates[candidate]);
        let (last_term, last) = last.unwrap_or_default();
        format!("RequestVote of term {term}, last entry {last} of term {last_term}")
    };
    let leader = |i: usize, term: u64| {
        before.terms.get(&term).and_then(|said| said.leaders.without(i).iter().next()).unwrap_or(i)
    };
    match action {
        Action::Timeout(i, of) if before != after => Scene::at(i).sends(None, request(i, of)),
        Action::Vote(i, candidate, term) if before != after => {
            Scene::at(i).hears(candidate, request(candidate, term)).sends(candidate, format!("vote in term {term}"))
        }
        Action::CountVote(i, j) if before != after => Scene::at(i).receives(j, format!("vote in term {}", term(i))),
        Action::Accept(i, of, previous, last) if before != after => {
            let text = format!("AppendEntries of term {of}, entries {} to {last}", previous + 1);
            Scene::at(i)
                .receives_at_once(leader(i, of), text)
                .sends(leader(i, of), format!("match up to {last} in term {of}"))
        }
        Action::CountMatch(i, j, index) if before != after && i != j => {
            Scene::at(i).receives(j, format!("match up to {index} in term {}", term(i)))
        }
        Action::LearnCommit(i, index) if before != after => Scene::at(i)
            .receives_at_once(leader(i, term(i)), format!("AppendEntries of term {}, commit index {index}", term(i))),
        Action::Timeout(i, _)
        | Action::Vote(i, ..)
        | Action::CountVote(i, _)
        | Action::BecomeLeader(i)
        | Action::Append(i)
        | Action::ChangeConfiguration(i, _)
        | Action::Accept(i, ..)
        | Action::CountMatch(i, ..)
        | Action::AdvanceCommit(i, _)
        | Action::LearnCommit(i, _)
        | Action::ApplyConfiguration(i, _)
        | Action::SeeTerm(i, _)
        | Action::StepDown(i)
        | Action::DeleteConflict(i, _)
        | Action::Resume(i) => Scene::at(i),
    }
}

pub(super) fn clauses(m: &RaftRules, claim: &str, s: &State) -> Vec<Clause> {
    match claim {
        ELECTION_SAFETY => each(m.terms.min(8) as usize, |at| {
            let term = at as u64 + 1;
            (format!("term {term} has one leader at most"), has_one_leader(s, term))
        }),
        LOG_MATCHING => each(m.servers, |i| {
            (format!("the log of server {i} comes from the leaders of its terms"), matches_leaders(s, i))
        }),
        STATE_MACHINE_SAFETY => {
            each_two(m.servers, |i, j| (format!("servers {i} and {j} have committed the same entries"), agree(s, i, j)))
        }
        CONFIGURATIONS => {
            each(m.servers, |i| (format!("server {i} acts by a committed configuration"), is_committed(s, i)))
        }
        OVERLAP => each(m.servers, |i| {
            (format!("the configurations in the log of server {i} overlap"), successive_overlap(m, s, i))
        }),
        _ => Vec::new(),
    }
}
