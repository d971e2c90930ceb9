//! Nodes and messages as parts of the model's state.

use proofmark_conform::cluster::Envelope;
use proofmark_conform::steps::{Event, Node};
use proofmark_core::NodeId;
use proofmark_impl::failure_detector::{Detector, Member, Message, Status, Timer};
use proofmark_models::failure_detector::{self as model, Entry, Probe, State};

pub(super) fn holds(state: &mut State, id: NodeId, node: &Node<Detector>) {
    let i = id.index();
    (state.table[i], state.probe[i]) = Default::default();
    state.table[i][i] = entry(Member { incarnation: 0, status: Status::Alive });
    let suspect = |timer: &Timer| if let Timer::Suspicion(member) = timer { Some(member.index()) } else { None };
    state.timed[i] = node.timers().iter().filter_map(suspect).collect();
    let Some(detector) = node.core() else {
        state.up = state.up.without(i);
        return;
    };
    state.up = state.up.with(i);
    for (other, member) in detector.members() {
        state.table[i][other.index()] = entry(member);
    }
    // The code also probes suspects, to confirm their suspicions. That only changes when these end.
    if let Some(probe) = detector.probe()
        && let (target, Some(helpers)) = (probe.id().target.index(), probe.helpers())
        && state.holds(i, target).status() != model::Status::Suspect
    {
        state.probe[i] = Probe::new(target, helpers.iter().map(|helper| helper.index()).collect());
    }
}

/// Sets the sender's entries to the rumours in its message. A removed member may be reported dead only to itself.
pub(super) fn says(state: &mut State, Envelope { from, to, message }: &Envelope<Message>) {
    for rumour in &message.rumours {
        let said = entry(Member { incarnation: rumour.incarnation, status: rumour.claim.status() });
        let held = &mut state.table[from.index()][rumour.about.index()];
        let is_removed = said.status() == model::Status::Dead && *held == said.to(model::Status::Removed);
        if !(is_removed && rumour.about == *to) {
            *held = said;
        }
    }
}

/// Returns whether the model can represent the incarnations of a step.
pub(super) fn fits(nodes: [&Node<Detector>; 2], event: &Event<Detector>) -> bool {
    let held = nodes.into_iter().filter_map(Node::core).flat_map(Detector::members);
    let said = if let Event::Receive(received) = event { &received.message.rumours[..] } else { &[] };
    let mut all = held.map(|(_, member)| member.incarnation).chain(said.iter().map(|rumour| rumour.incarnation));
    all.all(|incarnation| incarnation < 15)
}

fn entry(Member { incarnation, status }: Member) -> Entry {
    let status = match status {
        Status::Alive => model::Status::Alive,
        Status::Suspect => model::Status::Suspect,
        Status::Dead => model::Status::Dead,
        Status::Removed => model::Status::Removed,
    };
    Entry::new(status, incarnation as u8)
}
