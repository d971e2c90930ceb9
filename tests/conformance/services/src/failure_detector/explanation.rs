//! The actions of the model that explain an event.

use super::FailureDetector;
use proofmark_conform::cluster::Envelope;
use proofmark_conform::steps::{Event, Protocol};
use proofmark_impl::failure_detector::{Detector, Kind, Message, Timer};
use proofmark_models::failure_detector::{Action, State};
use proofmark_vocabulary::Model;

pub(super) fn of(
    cluster: &FailureDetector,
    from: &State,
    event: &Event<Detector>,
    sent: &[Envelope<Message>],
) -> Vec<Vec<Action>> {
    let i = event.node().index();
    let actions = match event {
        Event::Receive(received) => of_message(cluster, from, received),
        Event::Fire(_, Timer::Probe) if from.probe[i].target().is_some() => {
            let failures = from.probe[i].waiting().iter().map(|helper| Action::Fail(i, helper));
            failures.chain([Action::Suspect(i)]).collect()
        }
        Event::Fire(_, Timer::Probe) => {
            let asked = sent.iter().filter(|sent| matches!(sent.message.kind, Kind::PingRequest(..)));
            let helpers = asked.map(|sent| sent.to.index()).collect();
            let timeout = cluster.probing.map(|probe| vec![Action::Timeout(i, probe.target.index(), helpers)]);
            return timeout.into_iter().chain([Vec::new()]).collect();
        }
        Event::Fire(_, Timer::Suspicion(member)) => vec![Action::Confirm(i, member.index())],
        Event::Fire(_, Timer::Removal(member)) => vec![Action::Remove(i, member.index())],
        Event::Crash(_) => vec![Action::Crash(i)],
        // A configured member is like a rumour that it is alive in its first incarnation.
        Event::Restart(_) => {
            let members = cluster.first_members().map(usize::from).filter(|&member| member != i);
            [Action::Restart(i)].into_iter().chain(members.map(|member| Action::Gossip(member, i, member))).collect()
        }
        _ => Vec::new(),
    };
    vec![actions]
}

/// Returns an action for each rumour that the model accepts, and then those for an answer to the current probe. The
/// code has no choice here.
fn of_message(cluster: &FailureDetector, from: &State, received: &Envelope<Message>) -> Vec<Action> {
    let (model, sender, i) = (cluster.model(), received.from.index(), received.to.index());
    let (mut state, mut actions) = (*from, Vec::new());
    for rumour in &received.message.rumours {
        let gossip = Action::Gossip(sender, i, rumour.about.index());
        if let Some(next) = model.next_state(&state, gossip) {
            state = next;
            actions.push(gossip);
        }
    }
    let is_current = |id| cluster.probing == Some(id) && state.probe[i].target().is_some();
    let is_awaited = state.probe[i].waiting().contains(sender);
    match received.message.kind {
        Kind::Ack(id, _) if is_current(id) && is_awaited => {
            actions.extend([Action::Reach(i, sender), Action::Relay(i, sender)]);
        }
        Kind::Ack(id, _) if is_current(id) => actions.push(Action::Ack(i)),
        Kind::Nack(id) if is_current(id) && is_awaited => actions.push(Action::Fail(i, sender)),
        _ => {}
    }
    actions
}
