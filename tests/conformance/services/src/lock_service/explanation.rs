//! The sequences of model actions that can explain an event.
//!
//! Most events stand for one action. Some stand for one of several, of which the model's state selects the first that
//! is enabled. If none is, the event must be a stuttering step. So the code may do nothing only where the model cannot
//! act either.

use crate::lock_service::world::Event;
use proofmark_impl::locks::service::Mode;
use proofmark_model_problems::mutual_exclusion;
use proofmark_models::locks::service::{Action, LockService, Master, Phase, State, Wire};
use proofmark_vocabulary::Model;

/// Returns the sequences that may explain an event, the most likely first.
pub(crate) fn explain(model: &LockService, before: &State, event: Event) -> Vec<Vec<Action>> {
    let if_enabled = |choices: &[Action]| first_enabled(model, before, choices).into_iter().collect();
    let clients = 0..model.clients;

    let actions = match event {
        // Session leases.
        Event::SendKeepAlive(c) => if_enabled(&[Action::KeepAlive(c)]),
        Event::CommitKeepAlive(c) => if_enabled(&[Action::Answer(c, Master::Newest)]),
        Event::ReceiveRenewal(c) => vec![Action::Renew(c)],
        Event::ReceiveEnd(c) => vec![Action::LearnEnd(c)],
        Event::CountDown(c) => if_enabled(&[Action::Expire(c, Master::Newest), Action::Checkpoint(c)]),

        // Clients send requests.
        Event::Acquire(c, Mode::Exclusive) => if_enabled(&[Action::Request(c, mutual_exclusion::Mode::Exclusive)]),
        Event::Acquire(c, Mode::Shared) => if_enabled(&[Action::Request(c, mutual_exclusion::Mode::Shared)]),
        Event::Release(c) => if_enabled(&[Action::Release(c), Action::Cancel(c)]),
        Event::Resend(c) => vec![Action::Resend(c)],

        // The log commits them. A request that the model's master cannot receive is lost.
        Event::Commit(c) => if_enabled(&[Action::Receive(c), Action::LoseRequest(c)]),
        Event::CommitAll => {
            let senders = clients.filter(|&c| before.wire.get(c) != Wire::None);
            let commit = |c| first_enabled(model, before, &[Action::Receive(c), Action::LoseRequest(c)]);
            senders.filter_map(commit).collect()
        }
        Event::RepeatAcquire(c, attempt) => if_enabled(&[Action::AcquireAgain(c, attempt)]),
        Event::RepeatRelease(c, attempt) => if_enabled(&[Action::ReleaseAgain(c, attempt)]),
        Event::LoseRequest(c) => vec![Action::LoseRequest(c)],

        // Clients receive responses.
        Event::LoseGrant(c) => if_enabled(&[Action::LoseGrant(c)]),
        Event::ReceiveGrant(c) => if_enabled(&[Action::LearnGrant(c)]),
        Event::ReceiveRelease(c) => if_enabled(&[Action::LearnRelease(c), Action::LearnEnd(c)]),

        // Holders write to the resource.
        Event::SendWrite(c) => if_enabled(&[Action::Operate(c)]),
        Event::DeliverWrite(c) => if_enabled(&[Action::Accept(c), Action::Reject(c)]),

        // The grace period is shorter than a tick, so each client in jeopardy gives up at the next one.
        Event::Tick => {
            let in_jeopardy = clients.filter(|&c| before.phase.get(c) != Phase::Over && before.lease.get(c) == 0);
            std::iter::once(Action::Tick).chain(in_jeopardy.map(Action::GiveUp)).collect()
        }
        Event::EndDelay => vec![Action::EndDelay],
        Event::Failover => vec![Action::Failover],
    };
    with_lost_grants(model, before, actions)
}

fn first_enabled(model: &LockService, state: &State, choices: &[Action]) -> Option<Action> {
    let mut candidates = Vec::new();
    model.actions(state, &mut candidates);
    choices.iter().copied().find(|action| candidates.contains(action) && model.next_state(state, *action).is_some())
}

/// Returns the actions, and their continuations in which grants to waiters are lost. The model always sends such a
/// grant. The code can send it only while the master has the waiter's call, which a failover drops.
fn with_lost_grants(model: &LockService, before: &State, actions: Vec<Action>) -> Vec<Vec<Action>> {
    let after = actions.iter().try_fold(*before, |state, action| model.next_state(&state, *action)).unwrap_or(*before);
    let was_waiting = |c: usize| before.cell.has_node(c) && !before.cell.holds(c);
    let granted_waiters = (0..model.clients).filter(|&c| was_waiting(c) && after.grant.get(c).is_some());

    let mut sequences = vec![actions];
    for c in granted_waiters {
        let lose = [Action::LoseGrant(c)];
        let with_loss: Vec<_> = sequences.iter().map(|sequence| [sequence, &lose[..]].concat()).collect();
        sequences.extend(with_loss);
    }
    sequences
}
