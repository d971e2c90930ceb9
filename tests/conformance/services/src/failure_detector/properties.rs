//! Properties of whole clusters, for the refinement check, and of the client histories of simulated runs.

use super::FailureDetector;
use proofmark_conform::steps::{Cluster, Event, FAULT_FREE_PERIOD, Node, Run, State};
use proofmark_core::NodeId;
use proofmark_impl::failure_detector::{Detector, Member, Status};
use proofmark_vocabulary::Temporal;
use std::collections::BTreeMap;

pub(super) fn of_cluster(cluster: &FailureDetector) -> Vec<Temporal<Cluster<FailureDetector>>> {
    let can = |name, holds: fn(Member) -> bool| {
        Temporal::can(name, move |_, state| detectors(state).flat_map(Detector::members).any(|(_, held)| holds(held)))
    };
    let mut properties = vec![
        Temporal::step(NO_EARLIER_STATE, |_, before, event, after| moves_forward(before, event, after)),
        can("can remove a member", |member| member.status == Status::Removed),
        can("can refute a suspicion", |member| member.incarnation > 0),
    ];
    if cluster.crashes == 0 {
        properties.push(Temporal::always(NO_LATER_INCARNATION, |_, state| is_not_ahead(state)));
    }
    properties
}

fn detectors(state: &State<Detector>) -> impl Iterator<Item = &Detector> {
    state.nodes().filter_map(Node::core)
}

/// Between two crashes, a node's view of a member only goes to a worse status or a later incarnation.
fn moves_forward(before: &State<Detector>, event: &Event<Detector>, after: &State<Detector>) -> bool {
    let [Some(before), Some(after)] = [before, after].map(|state| state.node(event.node()).core()) else { return true };
    before.members().all(|(id, member)| after.member(id) >= Some(member))
}

fn is_not_ahead(state: &State<Detector>) -> bool {
    let own = |id: NodeId| detectors(state).find(|node| node.id() == id).and_then(|node| node.member(id));
    let mut held = detectors(state).flat_map(Detector::members);
    held.all(|(id, member)| member.incarnation <= own(id).map_or(0, |own| own.incarnation))
}

/// Checks each application's member list at the end of a run, as built from the changes that its detector has reported.
pub(super) fn judge(cluster: &FailureDetector, run: &Run<Detector>) -> Result<(), (&'static str, String)> {
    let mut views = vec![BTreeMap::new(); cluster.nodes.into()];
    for step in run.steps() {
        let view = &mut views[step.event.node().index()];
        if matches!(step.event, Event::Restart(_)) {
            *view = cluster.first_members().map(|id| (NodeId(id), Status::Alive)).collect();
        }
        view.extend(step.replies.iter().map(|change| (change.node, change.status)));
    }
    for (node, view) in (0..).zip(&views) {
        for member in (0..cluster.members).filter(|&member| member != node) {
            let (property, expected) =
                if member < cluster.nodes { (ACCURACY, Status::Alive) } else { (COMPLETENESS, Status::Removed) };
            let held = view.get(&NodeId(member));
            if held != Some(&expected) {
                let held = held.map_or_else(|| "unknown".to_owned(), Status::to_string);
                return Err((
                    property,
                    format!("after {FAULT_FREE_PERIOD:?} without faults, node {node} considers node {member} {held}"),
                ));
            }
        }
    }
    Ok(())
}

pub(super) const OF_RUNS: &[&str] = &[ACCURACY, COMPLETENESS];
pub(super) const ACCURACY: &str = "eventually, all running nodes consider each other alive";
pub(super) const COMPLETENESS: &str = "eventually, all nodes remove a crashed member";
pub(super) const NO_EARLIER_STATE: &str = "no member returns to an earlier state";
const NO_LATER_INCARNATION: &str = "no rumour has a later incarnation than its member";
