//! The state and the messages of the code, in the types of the model.

use super::group::Group;
use super::requests::{Keys, Request, keys_read, value};
use proofmark_impl::kv::shards::{self as code, AttemptView, Command, Finish, Leader, Prepare, Reads, ShardId, Vote};
use proofmark_impl::kv::{self, RequestOp};
use proofmark_impl::replicated::StateMachine;
use proofmark_models::serializable_transactions::{
    Attempt, AttemptId, Body, Branch, Coordinator, Decision, MOST_SHARDS, Message, Messages, Outcome, Phase, Shard,
    Value, Work,
};
use std::sync::Arc;

pub(super) fn shard(group: &Group) -> Shard {
    let (keys, i, state) = (group.config.keys, group.config.id.index(), &group.shard);
    let read = state.store().query(&kv::Command::Client(Arc::new(keys.get(i))));
    let Some(Outcome::Committed(_, values)) = read.map(|read| keys.outcome(&read)) else {
        panic!("a store answers a read")
    };
    let mut horizons = [(0, 0); MOST_SHARDS];
    for AttemptId { coordinator, epoch, number } in state.horizons().map(id) {
        horizons[usize::from(coordinator)] = (epoch, number);
    }
    let decision = |of: &code::Decision| Decision {
        branch: branch(of.branch),
        writers: of.writers.iter().map(|writer| writer.index()).collect(),
    };
    let coordinator = |leader: &Leader| {
        let attempts = leader.attempts().map(|view| attempt(group, &view)).collect();
        leader.next_attempt().map(|next| Coordinator { next: id(next), attempts })
    };
    Shard {
        value: values[i],
        prepared: state.prepared().iter().map(|(attempt, held)| (id(*attempt), work(held))).collect(),
        finished: state.finished().map(id).collect(),
        horizons,
        epoch: small(state.epoch()),
        decisions: state.decisions().iter().map(|(attempt, of)| (id(*attempt), decision(of))).collect(),
        sessions: state.answers().map(|(session, outcome)| (session as Value, keys.outcome(outcome))).collect(),
        coordinators: group.leaders.iter().filter_map(coordinator).collect(),
    }
}

/// Adds the messages that a group has received, and has not finished with. It includes only this number of its
/// pending operations.
pub(super) fn remember(group: &Group, operations: usize, network: &mut Messages) {
    let (keys, own) = (group.config.keys, group.config.id);
    let origins = group.pending().take(operations).filter_map(|operation| operation.origin);
    for origin in origins.chain(group.leaders.iter().flat_map(Leader::attempts).map(|attempt| attempt.origin)) {
        network.insert(Message::Request(keys.in_model(Request::of_origin(origin))));
    }
    for operation in group.pending().take(operations) {
        match &operation.command {
            Command::Prepare(prepare) => send(keys, own, own, &code::Message::Prepare(prepare.clone()), network),
            Command::Finish(finish) => send(keys, own, own, &code::Message::Finish(*finish), network),
            _ => {}
        }
    }
    for (attempt, writer) in group.leaders.iter().flat_map(Leader::acknowledged) {
        send(keys, writer, own, &code::Message::Acknowledge(attempt), network);
    }
}

/// Adds the messages of the model that a message of the code stands for.
pub(super) fn send(keys: Keys, from: ShardId, to: ShardId, message: &code::Message, network: &mut Messages) {
    let (attempt, participant, body) = match message {
        code::Message::Prepare(Prepare { attempt, work: asked, waits, horizon }) => {
            network.insert(Message::Horizon(id(*horizon)));
            (attempt, to, Body::Prepare { work: work(asked), waits: *waits })
        }
        code::Message::Finish(Finish { attempt, commit, horizon }) => {
            network.insert(Message::Horizon(id(*horizon)));
            (attempt, to, Body::Finish(commit.map(branch)))
        }
        code::Message::Vote(attempt, Vote::Yes { reads, .. }) => (attempt, from, Body::Yes(read(keys, from, reads))),
        code::Message::Vote(attempt, Vote::No) => (attempt, from, Body::No),
        code::Message::Acknowledge(attempt) => (attempt, from, Body::Acknowledge),
        code::Message::Inquire(attempt) => (attempt, from, Body::Inquire),
    };
    network.insert(Message::About(id(*attempt), participant.0 as u8, body));
}

pub(super) fn id(code::AttemptId { coordinator, epoch, number }: code::AttemptId) -> AttemptId {
    AttemptId { coordinator: coordinator.0 as u8, epoch: small(epoch), number: small(number) }
}

pub(super) fn branch(branch: code::Branch) -> Branch {
    if branch == code::Branch::Success { Branch::Success } else { Branch::Failure }
}

pub(super) fn work(work: &code::Work) -> Work {
    let write = |ops: &[RequestOp]| {
        ops.iter().find_map(|op| if let RequestOp::Put(put) = op { Some(value(&put.value)) } else { None })
    };
    Work { success: write(&work.txn.success), failure: write(&work.txn.failure) }
}

/// Returns the value with which a participant has voted.
pub(super) fn read(keys: Keys, participant: ShardId, reads: &Reads) -> Value {
    let results = reads.success.as_ref().unwrap_or(&reads.failure).as_ref().expect("no request exceeds the quota");
    keys.values(keys_read(results))[participant.index()]
}

/// The phase of an attempt that has stopped collecting votes is the operation that it has proposed.
fn attempt(group: &Group, view: &AttemptView) -> Attempt {
    let (keys, mut votes) = (group.config.keys, [None; MOST_SHARDS]);
    for (participant, reads) in &view.votes {
        votes[participant.index()] = Some(read(keys, *participant, reads));
    }
    let proposed = group.proposed.iter().find_map(|(_, operation)| match &operation.command {
        Command::Decide { attempt, outcome, .. } if *attempt == view.id => Some(Phase::Deciding(keys.outcome(outcome))),
        Command::Confirm(attempt) if *attempt == view.id => Some(Phase::Confirming),
        _ => None,
    });
    let phase = if view.is_deciding { proposed.expect("its outcome is proposed") } else { Phase::Voting };
    let request = keys.in_model(Request::of_origin(view.origin));
    Attempt { id: id(view.id), request, is_ordered: view.is_ordered, votes, phase }
}

fn small(number: u64) -> u8 {
    number.try_into().expect("a run has fewer than 256 epochs, and attempts in each")
}
