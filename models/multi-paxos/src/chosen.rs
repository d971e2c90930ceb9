//! Properties of the values that acceptors have voted for, whether or not a server has learned them.
//!
//! A value is chosen when an accept quorum has durable votes for it in one ballot. The state has only the last vote of
//! each acceptor, so the properties forbid what would lead to a second choice: a later vote for another value, and the
//! loss of one of the quorum's votes.

use super::{Action, Ballot, MultiPaxos, Server, Slot, State, Value, Vote};
use proofmark_model_parts::Few;

/// No server has learned another value than the chosen one, or votes for another in that ballot or a higher one. This
/// is P2a of *Paxos Made Simple*.
pub(super) fn agreement(m: &MultiPaxos, s: &State) -> bool {
    let is_contradicted = |slot, vote: Vote| {
        s.servers.iter().enumerate().any(|(i, server)| {
            let other = server.memory.vote(slot);
            (other.ballot >= vote.ballot && other.value != vote.value) || s.has_learned_other(i, slot, vote.value)
        })
    };
    let mut votes = s.servers.iter().flat_map(|server| server.durable().slots());
    !votes.any(|(slot, vote)| is_contradicted(slot, vote) && is_chosen(m, s, slot, vote))
}

/// An acceptor whose vote has chosen a value keeps that value, until a snapshot replaces the slot.
pub(super) fn is_stable(m: &MultiPaxos, before: &State, &Action(i, _): &Action, after: &State) -> bool {
    let record = after.servers[i].durable();
    before.servers[i].durable().slots().all(|(slot, old)| {
        let new = record.vote(slot);
        let is_kept = slot <= record.trimmed || (new.ballot >= old.ballot && new.value == old.value);
        is_kept || !is_chosen(m, before, slot, old)
    })
}

/// Each vote is for a no-op, or for a command or stop sign that was proposed for its slot. A command is proposed once,
/// so all its votes are for one slot, and it is learned for no other.
pub(super) fn validity(_: &MultiPaxos, s: &State) -> bool {
    let is_only_in = |slot: Slot, value: Value| {
        s.servers.iter().zip(&s.history.learned).all(|(server, learned)| {
            server.memory.slots().all(|(other, vote)| other == slot || vote.value != value)
                && (1..).zip(learned.iter()).all(|(other, code)| slot == other || code != value.code())
        })
    };
    s.servers.iter().flat_map(|server| server.memory.slots()).all(|(slot, vote)| match vote.value {
        Value::NoOp => true,
        Value::Command(command) => (1..=s.spent.commands).contains(&command) && is_only_in(slot, vote.value),
        Value::Stop(next) => (1..=s.spent.changes).contains(&next.number) && next.slot == slot,
    })
}

/// Returns whether an accept quorum of the slot's voters has this vote on disk.
pub(super) fn is_chosen(m: &MultiPaxos, s: &State, slot: Slot, vote: Vote) -> bool {
    if vote == Vote::default() {
        return false;
    }
    let has_quorum = |voters: Few| {
        voters.iter().filter(|&a| s.servers[a].durable().vote(slot) == vote).count() >= m.accept_size(voters)
    };
    if s.spent.changes == 0 {
        return has_quorum(m.first().voters);
    }
    s.servers.iter().filter_map(|server| known_voters(server, slot, vote.ballot)).any(has_quorum)
}

/// Returns the voters of a slot, if the server has learned the slots before it and the ballot is one of these voters.
fn known_voters(server: &Server, slot: Slot, ballot: Ballot) -> Option<Few> {
    let record = &server.memory;
    if slot <= record.trimmed || slot > server.chosen + 1 {
        return None;
    }

    // A ballot below the one that chose the stop sign belongs to the old voters, and chooses nothing after it.
    for earlier in (record.trimmed + 1..slot).rev() {
        let vote = record.vote(earlier);
        if let Some(configuration) = vote.value.stop() {
            return (ballot >= vote.ballot).then_some(configuration.voters);
        }
    }

    // A snapshot does not name that ballot, but it is at most the promised one.
    (record.base.number == 0 || ballot >= record.promised).then_some(record.base.voters)
}
