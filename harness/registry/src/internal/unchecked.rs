//! Saved failures that a program can show but not check, because it lacks their model, their driver or their test.

use crate::Registry;
use crate::replay::{model_of, read};
use crate::store::Saved;
use proofmark_check::Step;
use proofmark_conform::alignment::{AlignedEvent, AlignedInstance, AlignedRun, AlignmentVerdict};
use proofmark_vocabulary::{Scene, Value};
use std::collections::BTreeMap;

/// A well-formed file that the registry cannot replay.
pub struct Unchecked {
    /// The file's content. It has at least one step, and its loop is among them.
    pub saved: Saved,
    /// The reason why it cannot be replayed, as a clause.
    pub reason: String,
}

impl Unchecked {
    /// Reads the text of a file. Returns `None` if it is malformed, or the registry has its model or driver.
    pub fn of(registry: &Registry, text: &str) -> Option<Self> {
        let (saved, _) = read(text).ok()?;
        let error = model_of(registry, &saved).err()?.to_string();
        let reason = error.lines().next().unwrap_or_default().to_owned();
        Some(Self { saved, reason })
    }

    /// Returns the violation that the file records, as a clause.
    pub fn claim(&self) -> String {
        match self.saved.property.as_str() {
            "" => "the file names no violated property".to_owned(),
            property => format!("the file says that `{property}` is violated"),
        }
    }

    /// Returns whether the steps have states. A test of nodes records only its events.
    pub fn has_states(&self) -> bool {
        let is_empty = |step: &Step| matches!(&step.state, Value::Record(fields) if fields.is_empty());
        !self.saved.steps.iter().all(is_empty)
    }

    /// Returns the steps as a run, for the explorer.
    pub fn run(&self) -> AlignedRun {
        let Saved { model, steps, back_to, explanation, .. } = &self.saved;
        let has_states = self.has_states();
        let mut events = Vec::new();
        for step in &steps[1..] {
            let mut instances = Vec::new();
            if has_states {
                instances.push(AlignedInstance {
                    instance: 0,
                    code: BTreeMap::new(),
                    actions: Vec::new(),
                    model: Some(step.state.clone()),
                    allowed: Vec::new(),
                });
            }
            let scene = Scene::at(0);
            events.push(AlignedEvent { event: step.action.clone().unwrap_or_default(), scene, instances });
        }

        let mut lines = vec![self.claim()];
        lines.extend(explanation.clone());
        match *back_to {
            Some(start) if start == events.len() => lines.push("the last state stays for ever".to_owned()),
            Some(start) => lines.push(format!("the steps after step {start} repeat for ever")),
            None => {}
        }
        lines.push(format!("not checked again: {}", self.reason));

        AlignedRun {
            nodes: vec!["steps".to_owned()],
            instances: vec![(model.clone(), steps[0].state.clone())],
            events,
            verdict: AlignmentVerdict::Undecided(None, lines.join("\n")),
        }
    }
}

/// Returns whether only a test can repeat a failure, since no registry can hold tests of its kind.
pub fn needs_test(saved: &Saved) -> bool {
    ["nodes", "threads"].contains(&saved.kind.as_str()) || saved.run.crash_points.is_some()
}

/// Returns the failure in the text of a file, if only a test can repeat it.
pub fn failure_of_test(text: &str) -> Option<Saved> {
    let (saved, _) = read(text).ok()?;
    if needs_test(&saved) { Some(saved) } else { None }
}
