//! Aligns a recorded trace with the model.

use super::Linked;
use crate::alignment::{AlignedEvent, AlignedInstance, AlignedRun, AlignmentVerdict};
use crate::cluster::{Cluster, Event, arrow};
use crate::mapping::{Mapping, initial};
use crate::trace::{self, LineOf};
use proofmark_core::NodeId;
use proofmark_vocabulary::{Describe, Scene, Value};
use std::collections::BTreeMap;

/// Aligns the lines of a trace with the model.
pub(super) fn align<S: Linked>(
    cluster: &Cluster<S>,
    mapping: &S::Mapping,
    lines: &[LineOf<S::Mapping>],
    nodes: &BTreeMap<NodeId, u64>,
) -> AlignedRun {
    let mut explained = Vec::new();
    let judged = trace::validate(mapping, lines, nodes, Some(&mut explained));
    let initial_value = mapping.spec().value(&initial(mapping));
    let mut aligned = AlignedRun {
        nodes: (0..cluster.setup.configs.len()).map(|node| format!("node {node}")).collect(),
        instances: Vec::new(),
        events: lines.iter().map(|line| event::<S>(line)).collect(),
        verdict: AlignmentVerdict::Explained,
    };
    for step in explained {
        let instance = aligned.instance(&step.instance, &initial_value);
        let code = fields::<S>(&lines[step.at], &step.instance);
        let (actions, model) = (step.actions, Some(step.value));
        aligned.events[step.at].instances.push(AlignedInstance { instance, code, actions, model, allowed: Vec::new() });
    }
    if let Err(mismatch) = judged {
        let (at, why) = (mismatch.at, mismatch.why());
        if let Some(name) = &mismatch.instance {
            let instance = aligned.instance(name, &initial_value);
            let code = fields::<S>(&lines[at], name);
            let (actions, model, allowed) = (Vec::new(), None, mismatch.allowed);
            aligned.events[at].instances.push(AlignedInstance { instance, code, actions, model, allowed });
        }
        let certain = mismatch.certain;
        aligned.verdict =
            if certain { AlignmentVerdict::Diverges(at, why) } else { AlignmentVerdict::Undecided(Some(at), why) };
    }
    aligned
}

fn event<S: Linked>(line: &LineOf<S::Mapping>) -> AlignedEvent {
    let received = if let Event::Receive(envelope) = line.event.trigger() { vec![arrow(envelope)] } else { Vec::new() };
    let sent = line.sent.iter().map(arrow).collect();
    let scene = Scene { sent, received, fault: line.event.fault(), ..Scene::at(line.node.index()) };
    AlignedEvent { event: line.event.in_words(), scene, instances: Vec::new() }
}

fn fields<S: Linked>(line: &LineOf<S::Mapping>, instance: &str) -> BTreeMap<String, Value> {
    let of = line.instances.iter().find(|of| of.instance.to_string() == instance);
    of.map_or_default(|of| of.fields.clone())
}
