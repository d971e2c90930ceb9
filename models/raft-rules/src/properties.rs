//! The properties of Figure 3 other than Leader Completeness, and how the model refines the replicated log.

use super::{Action, Guard, RaftRules, Role, Server, State, picture, rules, scene};
use proofmark_model_parts::{kinds, off_if};
use proofmark_model_problems::replicated_log::{self, MOST_SERVERS, MOST_VALUES, Prefix, ReplicatedLog};
use proofmark_vocabulary::{Clause, Describe, Picture, Property, Refinement, Scene, Temporal, Value};
use std::sync::Arc;

pub(super) const ELECTION_SAFETY: &str = "election safety";
pub(super) const LOG_MATCHING: &str = "log matching";
pub(super) const STATE_MACHINE_SAFETY: &str = "state machine safety";
pub(super) const TERMS: &str = "terms never decrease";
pub(super) const APPEND_ONLY: &str = "leader append-only";
pub(super) const CONFIGURATIONS: &str = "configurations in force are committed";
pub(super) const OVERLAP: &str = "majorities of successive configurations overlap";
pub(super) const REFINES: &str = "refines replicated-log";

pub(super) fn of_states(m: &RaftRules) -> Vec<Property<RaftRules>> {
    let mut properties = vec![
        Property::always(ELECTION_SAFETY, |_: &RaftRules, s: &State| {
            s.terms.keys().all(|&term| has_one_leader(s, term))
        }),
        Property::always(LOG_MATCHING, |m, s| (0..m.servers).all(|i| matches_leaders(s, i))),
        Property::always(STATE_MACHINE_SAFETY, |m, s| (0..m.servers).all(|i| (0..i).all(|j| agree(s, i, j)))),
        Property::sometimes("can commit", |_, s: &State| s.servers.iter().any(|server| server.commit_index > 0)),
    ];
    if m.changes {
        if !m.at_once {
            properties.push(Property::always(CONFIGURATIONS, |m, s| (0..m.servers).all(|i| is_committed(s, i))));
        }
        properties.push(Property::always(OVERLAP, |m, s| (0..m.servers).all(|i| successive_overlap(m, s, i))));
        let acts_by_new = |m: &RaftRules, s: &State| s.servers.iter().any(|server| m.in_force(server) != m.initial);
        properties.push(Property::sometimes("can change the configuration", acts_by_new));
    }
    properties
}

/// Election Safety: at most one leader can be elected in a given term.
pub(super) fn has_one_leader(s: &State, term: u64) -> bool {
    s.terms.get(&term).is_none_or(|said| said.leaders.len() <= 1)
}

/// Log Matching, from which it follows: each entry comes from the leader of its term, with all entries before it.
pub(super) fn matches_leaders(s: &State, i: usize) -> bool {
    let log = &s.servers[i].log;
    log.terms().iter().all(|(term, last)| s.terms.get(term).is_some_and(|said| said.log.agrees(log, *last)))
}

/// State Machine Safety: no two servers have committed different entries at an index.
pub(super) fn agree(s: &State, i: usize, j: usize) -> bool {
    let (one, other) = (&s.servers[i], &s.servers[j]);
    one.log.agrees(&other.log, one.commit_index.min(other.commit_index))
}

pub(super) fn is_committed(s: &State, i: usize) -> bool {
    s.servers[i].configuration <= s.servers[i].commit_index
}

/// Any majority of a configuration has a server in common with any majority of the next one.
pub(super) fn successive_overlap(m: &RaftRules, s: &State, i: usize) -> bool {
    let configurations = s.servers[i].log.configurations().iter().map(|(_, configuration)| *configuration);
    let all: Vec<_> = std::iter::once(m.initial).chain(configurations).collect();
    all.is_sorted_by(super::Configuration::overlaps)
}

fn terms_never_decrease(_: &RaftRules, before: &State, _: &Action, after: &State) -> bool {
    before.servers.iter().zip(&after.servers).all(|(before, after)| before.current_term <= after.current_term)
}

/// Leader Append-Only: a leader never overwrites or deletes entries in its log.
fn leaders_only_append(_: &RaftRules, before: &State, _: &Action, after: &State) -> bool {
    before.servers.iter().zip(&after.servers).all(|(before, after)| {
        let leads = before.role == Role::Leader && after.role == Role::Leader;
        !leads || after.log.agrees(&before.log, before.log.last_index())
    })
}

/// The log of each server up to its commit index. Only one leader appends entries of a term, so the term of an entry
/// stands for its value.
struct CommitsOneLog(RaftRules, ReplicatedLog);

impl Refinement for CommitsOneLog {
    type Concrete = State;
    type Event = Action;
    type Spec = ReplicatedLog;

    fn spec(&self) -> &ReplicatedLog {
        &self.1
    }

    fn abstraction(&self, s: &State) -> replicated_log::State {
        let mut abstracted = replicated_log::State::default();
        for (i, server) in s.servers.iter().enumerate() {
            abstracted.committed[i] = (1..=server.commit_index).map(|index| server.log.term(index) as u8).collect();
        }
        abstracted
    }

    fn reads_same(&self, before: &State, after: &State) -> bool {
        let same = |(before, after): (&Arc<Server>, &Arc<Server>)| {
            before.commit_index == after.commit_index && (before.commit_index == 0 || before.log == after.log)
        };
        before.servers.iter().zip(&after.servers).all(same)
    }

    fn witness(&self, before: &State, _: &Action, after: &State) -> Vec<replicated_log::Action> {
        let committed = |s: &State, i: usize| self.abstraction(s).committed[i];
        let new = |i: usize| {
            let known = committed(before, i).len();
            let values: Vec<_> = Prefix::iter(&committed(after, i)).skip(known).collect();
            values.into_iter().map(move |value| replicated_log::Action::Commit(i, value))
        };
        (0..self.0.servers).flat_map(new).collect()
    }
}

impl Describe for RaftRules {
    kinds! {
        Action:
        Timeout, Vote, CountVote, BecomeLeader, Append, ChangeConfiguration, Accept, CountMatch, AdvanceCommit,
        LearnCommit, ApplyConfiguration, SeeTerm, StepDown, DeleteConflict, Resume,
    }

    fn action_in_words(&self, action: &Action) -> String {
        scene::words(*action, |i| format!("server {i}"), |term| (term as usize).into())
    }

    fn value(&self, state: &State) -> Value {
        scene::value(state)
    }

    fn switched_off(&self) -> Vec<&'static str> {
        off_if(&[
            (!self.changes, &["ChangeConfiguration"]),
            (!self.changes || self.at_once, &["ApplyConfiguration"]),
            // Only the entries of two leaders can conflict.
            (self.changes && (self.candidates == 1 || self.terms == 1), &["DeleteConflict"]),
        ])
    }

    fn guards(&self) -> &'static [&'static str] {
        Guard::NAMES
    }

    fn guard_says(&self, guard: &str) -> Option<&'static str> {
        Guard::says(guard).or_else(|| rules::says(guard))
    }

    fn refusal(&self, state: &State, action: &Action) -> Option<&'static str> {
        self.act(&mut state.clone(), *action).err()
    }

    fn file(&self) -> Option<&'static str> {
        Some(file!())
    }

    fn processes(&self) -> Vec<String> {
        (0..self.servers).map(|i| format!("server {i}")).collect()
    }

    fn scene(&self, before: &State, action: &Action, after: &State) -> Scene {
        scene::of(before, *action, after)
    }

    fn clauses(&self, claim: &str, state: &State) -> Vec<Clause> {
        scene::clauses(self, claim, state)
    }

    fn picture(&self, s: &State) -> Option<Picture> {
        Some(picture::of(self, s))
    }

    fn temporal(&self) -> Vec<Temporal<Self>> {
        let mut claims =
            vec![Temporal::step(TERMS, terms_never_decrease), Temporal::step(APPEND_ONLY, leaders_only_append)];
        if self.servers <= MOST_SERVERS && self.entries <= MOST_VALUES as u64 && self.terms < u8::MAX.into() {
            let log = ReplicatedLog::of(self.servers, u8::MAX - 1, MOST_VALUES);
            claims.push(Temporal::refinement(REFINES, CommitsOneLog(self.clone(), log)));
        }
        claims
    }
}
