//! The actions of the model that explain an event.

use super::Sharding;
use super::member::{Command, Member, Message, Request};
use super::view::map_of;
use proofmark_conform::cluster::Envelope;
use proofmark_conform::steps::{Event, Protocol};
use proofmark_impl::sharding;
use proofmark_models::sharding::{Action, Phase, State};
use proofmark_vocabulary::Model;

pub(super) fn of(
    cluster: &Sharding,
    from: &State,
    event: &Event<Member>,
    sent: &[Envelope<Message>],
) -> Vec<Vec<Action>> {
    let node = event.node();
    if let Event::Request(_, Request::Publish(published)) = event {
        vec![vec![Action::Publish(published.number as usize, map_of(&published.view))], Vec::new()]
    } else if cluster.layout.is_router(node) {
        vec![of_router(cluster, from, sent)]
    } else if node == cluster.layout.directory() {
        vec![Vec::new()]
    } else {
        let complete = |first| of_shard(cluster, from, node.index(), first, sent);
        first_actions(cluster, from, event).into_iter().map(complete).collect()
    }
}

fn of_router(cluster: &Sharding, from: &State, sent: &[Envelope<Message>]) -> Vec<Action> {
    let (arcs, goal) = (cluster.layout.arcs, &cluster.goal);
    // A router that crashes holds nothing afterwards, so its view after the step is 0.
    let learned = (0..arcs).filter(|&arc| goal.routers[arc] > from.routers[arc]);
    let sends = data(sent).filter_map(|message| match message {
        sharding::Message::Request { key, command: Command::Write(write), .. } => {
            Some(Action::Send(cluster.number_of(key) % arcs, (*write).into()))
        }
        _ => None,
    });
    learned.map(|arc| Action::Learn(arc, goal.routers[arc].into())).chain(sends).collect()
}

/// Returns the alternative actions for the event itself. A shard may also drop any message.
fn first_actions(cluster: &Sharding, from: &State, event: &Event<Member>) -> Vec<Vec<Action>> {
    let node = event.node().index();
    let (sender, message) = match event {
        Event::Crash(_) => return vec![vec![Action::Crash(node)]],
        Event::Restart(_) => return vec![vec![Action::Restart(node)]],
        Event::Receive(Envelope { from, message: Message::Data(message), .. }) => (*from, message),
        _ => return vec![Vec::new()],
    };
    let taken = match message {
        sharding::Message::Request { view, command: Command::Write(write), .. } => {
            vec![Action::Serve(node, *view as usize, (*write).into())]
        }
        sharding::Message::Copy { handoff, .. } => {
            let receive = |(_, content)| Action::Receive(node, handoff.view as usize, content);
            cluster.copied(message).into_iter().map(receive).collect()
        }
        sharding::Message::Receipt { handoff, .. } => {
            let goal = &cluster.goal;
            let has_switched = goal.roles[node][usize::from(handoff.arc)].phase == Phase::Switched;
            let counts = |(key, _): &(usize, usize)| {
                !from.counted[node].contains(*key) && (has_switched || goal.counted[node].contains(*key))
            };
            let confirmed = cluster.confirmed(from, sender, event.node(), message).into_iter();
            confirmed.filter(counts).map(|(_, content)| Action::Count(node, handoff.view as usize, content)).collect()
        }
        _ => return vec![Vec::new()],
    };
    vec![taken, Vec::new()]
}

/// Adds the actions that take each arc to its role after the step, and then the copies that were sent.
fn of_shard(
    cluster: &Sharding,
    from: &State,
    node: usize,
    mut actions: Vec<Action>,
    sent: &[Envelope<Message>],
) -> Vec<Action> {
    let model = cluster.model();
    let mut state = actions.iter().try_fold(*from, |state, &action| model.next_state(&state, action));
    for arc in 0..cluster.layout.arcs {
        while let Some(action) = state.and_then(|state| towards(&state, &cluster.goal, node, arc)) {
            state = state.and_then(|state| model.next_state(&state, action));
            actions.push(action);
        }
    }
    let copied = data(sent).flat_map(|message| cluster.copied(message));
    actions.extend(copied.map(|(key, _)| Action::Copy(node, key)));
    actions
}

/// Returns the next action on the way from one role to another.
fn towards(state: &State, goal: &State, node: usize, arc: usize) -> Option<Action> {
    let (role, wanted) = (state.roles[node][arc], goal.roles[node][arc]);
    let view = usize::from(role.view);
    if role == wanted || role.view > wanted.view {
        return None;
    }
    let aborts = wanted.view > role.view || wanted.phase == Phase::Serving;
    Some(match role.phase {
        Phase::Serving if wanted.view > role.view => Action::Advance(node, arc),
        Phase::Handing | Phase::Frozen if aborts => Action::Abort(node, arc),
        Phase::Handing => Action::Freeze(node, arc),
        Phase::Frozen => Action::Switch(node, arc),
        Phase::Switched => Action::Finish(node, arc),
        Phase::Receiving if wanted.phase == Phase::Gone => Action::GiveUp(node, view, arc),
        Phase::Receiving => Action::Install(node, view, arc),
        Phase::Gone => Action::CleanUp(node, arc),
        Phase::Serving | Phase::Away => return None,
    })
}

fn data(sent: &[Envelope<Message>]) -> impl Iterator<Item = &sharding::Message<super::member::List>> {
    sent.iter().filter_map(|sent| if let Message::Data(message) = &sent.message { Some(message) } else { None })
}
