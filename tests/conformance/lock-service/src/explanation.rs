//! The actions of the model that can explain an event.

use crate::world::Event;
use proofmark_impl::locks::service::Mode;
use proofmark_model_lock_service::{Action, LockService, Master, Phase, State, Wire};
use proofmark_model_problems::mutual_exclusion;
use proofmark_vocabulary::Model;

/// Returns the sequences of actions, the most likely first. The code may do nothing only where the model cannot act.
pub(crate) fn of(model: &LockService, from: &State, event: Event) -> Vec<Vec<Action>> {
    let first = |choices: &[Action]| first_enabled(model, from, choices).into_iter().collect();
    let actions = match event {
        Event::SendKeepAlive(c) => first(&[Action::KeepAlive(c)]),
        Event::CommitKeepAlive(c) => first(&[Action::Answer(c, Master::Newest)]),
        Event::ReceiveRenewal(c) => vec![Action::Renew(c)],
        Event::ReceiveEnd(c) => vec![Action::LearnEnd(c)],
        Event::Acquire(c, Mode::Exclusive) => first(&[Action::Request(c, mutual_exclusion::Mode::Exclusive)]),
        Event::Acquire(c, Mode::Shared) => first(&[Action::Request(c, mutual_exclusion::Mode::Shared)]),
        Event::Release(c) => first(&[Action::Release(c), Action::Cancel(c)]),
        Event::Resend(c) => vec![Action::Resend(c)],
        Event::Commit(c) => first(&[Action::Receive(c), Action::LoseRequest(c)]),
        Event::CommitAll => {
            let senders = (0..model.clients).filter(|&c| from.wire.get(c) != Wire::None);
            senders.filter_map(|c| first_enabled(model, from, &[Action::Receive(c), Action::LoseRequest(c)])).collect()
        }
        Event::RepeatAcquire(c, attempt) => first(&[Action::AcquireAgain(c, attempt)]),
        Event::RepeatRelease(c, attempt) => first(&[Action::ReleaseAgain(c, attempt)]),
        Event::LoseRequest(c) => vec![Action::LoseRequest(c)],
        Event::LoseGrant(c) => first(&[Action::LoseGrant(c)]),
        Event::ReceiveGrant(c) => first(&[Action::LearnGrant(c)]),
        Event::ReceiveRelease(c) => first(&[Action::LearnRelease(c), Action::LearnEnd(c)]),
        Event::CountDown(c) => first(&[Action::Expire(c, Master::Newest), Action::Checkpoint(c)]),
        Event::EndDelay => vec![Action::EndDelay],
        Event::SendWrite(c) => first(&[Action::Operate(c)]),
        Event::DeliverWrite(c) => first(&[Action::Accept(c), Action::Reject(c)]),
        Event::Tick => {
            let in_jeopardy =
                (0..model.clients).filter(|&c| from.phase.get(c) != Phase::Over && from.lease.get(c) == 0);
            std::iter::once(Action::Tick).chain(in_jeopardy.map(Action::GiveUp)).collect()
        }
        Event::Failover => vec![Action::Failover],
    };
    with_lost_grants(model, from, actions)
}

fn first_enabled(model: &LockService, from: &State, choices: &[Action]) -> Option<Action> {
    let mut candidates = Vec::new();
    model.actions(from, &mut candidates);
    choices.iter().copied().find(|action| candidates.contains(action) && model.next_state(from, *action).is_some())
}

/// The model always sends a grant to a waiter. The code can do so only while the master has that waiter's call.
fn with_lost_grants(model: &LockService, from: &State, actions: Vec<Action>) -> Vec<Vec<Action>> {
    let after = actions.iter().try_fold(*from, |state, action| model.next_state(&state, *action)).unwrap_or(*from);
    let was_served = |&c: &usize| after.grant.get(c).is_some() && !from.cell.holds(c) && from.cell.has_node(c);
    let mut all = vec![actions];
    for c in (0..model.clients).filter(was_served) {
        let with_loss: Vec<_> = all.iter().map(|actions| [actions, &[Action::LoseGrant(c)][..]].concat()).collect();
        all.extend(with_loss);
    }
    all
}
