//! The properties, and how the model refines the replicated log.

use super::{Action, MultiPaxos, Server, Slot, State, Step, Value, chosen};
use proofmark_model_parts::each_two;
use proofmark_model_problems::replicated_log::{self, MOST_VALUES, ReplicatedLog};
use proofmark_vocabulary::{Clause, Property, Refinement, Temporal};

pub(super) const AGREEMENT: &str = "agreement";
pub(super) const CHOSEN_AGREEMENT: &str = "agreement on chosen values";
pub(super) const STABLE: &str = "a chosen value never changes";
pub(super) const VALIDITY: &str = "validity";
pub(super) const ONE_VALUE: &str = "one value per ballot";
pub(super) const SAFE: &str = "higher ballots propose the chosen value";
pub(super) const CONFIGURATIONS: &str = "a server's voters are those of its last stop sign";
pub(super) const READS: &str = "reads are linearizable";
const PROMISES: &str = "durable promises never decrease";
pub(super) const FILE: &str = file!();

pub(super) fn of_states(m: &MultiPaxos) -> Vec<Property<MultiPaxos>> {
    let mut properties = vec![
        Property::always(AGREEMENT, |_, s| all_pairs(s, agree)),
        Property::always(ONE_VALUE, |_, s| all_pairs(s, have_one_value)),
        Property::always(SAFE, |_, s| all_pairs(s, votes_safely)),
        Property::always(CHOSEN_AGREEMENT, chosen::agreement),
        Property::always(VALIDITY, chosen::validity),
        Property::sometimes("all servers can learn a value", |_, s: &State| {
            s.servers.iter().all(|server| server.chosen > 0)
        }),
    ];
    if m.budget.changes > 0 {
        properties
            .push(Property::always(CONFIGURATIONS, |m: &MultiPaxos, s| (0..m.servers).all(|i| knows_voters(m, s, i))));
    }
    if m.budget.changes > 0 && m.budget.ballots > 1 {
        properties.push(Property::sometimes("new voters can choose a value", |m: &MultiPaxos, s: &State| {
            let configurations = s.servers.iter().map(|server| (server.chosen, server.configuration()));
            configurations.into_iter().any(|(chosen, last)| last.voters != m.first().voters && chosen > last.slot)
        }));
    }
    properties
}

pub(super) fn of_steps(m: &MultiPaxos) -> Vec<Temporal<MultiPaxos>> {
    let log = ReplicatedLog::of(m.servers, u8::MAX - 1, MOST_VALUES);
    let mut properties = vec![
        Temporal::step(PROMISES, |_, before: &State, Action(i, _): &Action, after: &State| {
            before.servers[*i].durable().promised <= after.servers[*i].durable().promised
        }),
        Temporal::step(STABLE, chosen::is_stable),
        Temporal::refinement("refines replicated-log", LearnsOneLog(log)),
    ];
    if m.budget.reads > 0 {
        properties.push(Temporal::step(READS, |_, s: &State, &Action(i, step): &Action, _| {
            step != Step::ServeRead || s.servers[i].chosen >= Slot::from(s.history.due[i])
        }));
    }
    properties
}

pub(super) fn clauses(m: &MultiPaxos, claim: &str, s: &State) -> Vec<Clause> {
    let holds = match claim {
        AGREEMENT => agree,
        ONE_VALUE => have_one_value,
        SAFE => votes_safely,
        _ => return Vec::new(),
    };
    let both = |i, j| [(i, i), (i, j), (j, i), (j, j)].into_iter().all(|(i, j)| holds(s, i, j));
    each_two(m.servers, |i, j| (format!("servers {i} and {j}"), both(i, j)))
}

fn all_pairs(s: &State, holds: impl Fn(&State, usize, usize) -> bool) -> bool {
    (0..s.servers.len()).all(|i| (0..s.servers.len()).all(|j| holds(s, i, j)))
}

/// Server `j` knows no value to be chosen, now or before a crash, that differs from one that `i` has learned.
pub(super) fn agree(s: &State, i: usize, j: usize) -> bool {
    let (one, other, server) = (s.history.learned[i], s.history.learned[j], &s.servers[j]);
    (one.is_prefix_of(&other) || other.is_prefix_of(&one))
        && server.memory.slots().all(|(slot, vote)| slot > server.chosen || !s.has_learned_other(i, slot, vote.value))
}

pub(super) fn have_one_value(s: &State, i: usize, j: usize) -> bool {
    let other = &s.servers[j].memory;
    s.servers[i].memory.slots().all(|(slot, vote)| other.vote(slot).ballot != vote.ballot || other.vote(slot) == vote)
}

/// P2b of *Paxos Made Simple*; a leader votes for what it proposes. All that server `i` knows was chosen in the ballot
/// that it has promised, or in an earlier one.
pub(super) fn votes_safely(s: &State, i: usize, j: usize) -> bool {
    let Server { chosen, memory, .. } = &*s.servers[i];
    let mut votes = s.servers[j].memory.slots();
    votes.all(|(slot, vote)| {
        slot > *chosen || vote.ballot < memory.promised || !s.has_learned_other(i, slot, vote.value)
    })
}

/// The stop signs that a server has learned have the numbers 1, 2 and so on, and it acts by the last one.
pub(super) fn knows_voters(m: &MultiPaxos, s: &State, i: usize) -> bool {
    let (server, learned) = (&s.servers[i], s.history.learned[i]);
    let stops = || learned.iter().take(server.chosen.into()).filter(|&code| code > m.budget.commands);
    let current = server.configuration();
    stops().count() == usize::from(current.number)
        && stops().last().is_none_or(|last| last == Value::Stop(current).code())
}

/// A server commits a value when it first learns it.
struct LearnsOneLog(ReplicatedLog);

impl Refinement for LearnsOneLog {
    type Concrete = State;
    type Event = Action;
    type Spec = ReplicatedLog;

    fn spec(&self) -> &ReplicatedLog {
        &self.0
    }

    fn abstraction(&self, s: &State) -> replicated_log::State {
        replicated_log::State { committed: s.history.learned }
    }

    fn witness(&self, before: &State, &Action(i, _): &Action, after: &State) -> Vec<replicated_log::Action> {
        let new = after.history.learned[i].iter().skip(before.history.learned[i].len());
        new.map(|value| replicated_log::Action::Commit(i, value)).collect()
    }
}
