//! Counterexamples, step by step: each action and what it changed.

use super::{Entry, Mark, property_mark};
use crate::report::{Checked, Report, format};
use proofmark_check::verdict::{JudgedProperty, PropertyVerdict};
use proofmark_check::{Counterexample, Step, state_text};
use proofmark_vocabulary::{Change, Value};
use std::collections::BTreeSet;
use std::fmt;

/// A counterexample.
pub(crate) struct BehaviourView {
    pub(crate) id: String,
    pub(crate) anchor: String,
    pub(crate) title: String,
    pub(crate) property: String,
    pub(crate) mark: Mark,
    pub(crate) explanation: String,
    pub(crate) steps: Vec<StepView>,
    /// The space-time diagram, as SVG.
    pub(crate) diagram: Option<String>,
    /// Continuation after the last step; empty for a finite behaviour.
    pub(crate) ending: String,
    /// Place in the source where the property is stated; empty if unknown.
    pub(crate) stated: String,
    /// Commands that show it again, each with a label.
    pub(crate) commands: Vec<Entry>,
    /// Page that shows it step by step; empty if there is none.
    pub(crate) page: String,
    /// Path of its file below the report's directory.
    pub(crate) file: Option<String>,
}

/// One step of a behaviour.
pub(crate) struct StepView {
    pub(crate) words: String,
    /// Whether the loop of a lasso starts here.
    pub(crate) loops: bool,
    pub(crate) fields: Vec<FieldView>,
    /// Lines of a state that is a text: of the first one, and of one whose changes cannot be read from it.
    pub(crate) lines: Vec<LineView>,
    /// Whether the step changed nothing.
    pub(crate) unchanged: bool,
}

/// A field after a step and, if known, before it.
pub(crate) struct FieldView {
    pub(crate) path: String,
    pub(crate) before: Option<String>,
    pub(crate) after: String,
}

/// A line of a state that is a text.
pub(crate) struct LineView {
    pub(crate) text: String,
    pub(crate) changed: bool,
}

impl BehaviourView {
    /// Returns `None` for a property without a counterexample.
    pub(crate) fn new(report: &Report, check: &Checked, property: &JudgedProperty, anchor: &str) -> Option<Self> {
        let kept = property.counterexample.as_ref()?;
        let Counterexample { steps, back_to, explanation } = &kept.behaviour;
        let expected = if property.verdict == PropertyVerdict::Expected { " (expected)" } else { "" };
        let steps_in_words = format::plural(steps.len().saturating_sub(1), "step", "steps");
        Some(Self {
            id: kept.id.clone(),
            anchor: anchor.to_owned(),
            title: format!("Counterexample to “{}”{expected}: {steps_in_words}", property.name),
            property: property.name.clone(),
            mark: property_mark(property),
            explanation: explanation.as_deref().map_or_default(format::explanation),
            steps: (0..steps.len()).map(|at| step(steps, at, *back_to)).collect(),
            diagram: None,
            ending: back_to.map_or_default(|to| ending(to, steps.len())),
            stated: property.stated.as_ref().map_or_default(ToString::to_string),
            commands: vec![
                Entry::new("Reproduce", report.command(check)),
                Entry::new("Replay", format!("{} replay {}", report.run.program, kept.id)),
            ],
            page: report.page_of(&kept.id),
            file: report.files.of_id(&kept.id),
        })
    }
}

impl fmt::Display for BehaviourView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.title)?;
        if !self.explanation.is_empty() {
            writeln!(f, "{}", self.explanation)?;
        }
        for (at, step) in self.steps.iter().enumerate() {
            writeln!(f, "{at:>3}. {}", step.words)?;
            if step.unchanged {
                writeln!(f, "       no change")?;
            }
            for FieldView { path, before, after } in &step.fields {
                match before {
                    Some(before) => writeln!(f, "       {path}: {before} → {after}")?,
                    None if at > 0 && path == "network" => writeln!(f, "       {path}: {after}")?,
                    None => writeln!(f, "       {path} = {after}")?,
                }
            }
            for line in step.lines.iter().filter(|_| !step.unchanged) {
                writeln!(f, "     {} {}", if line.changed { '>' } else { ' ' }, line.text)?;
            }
        }
        if !self.ending.is_empty() {
            writeln!(f, "     … {}", self.ending)?;
        }
        if !self.stated.is_empty() {
            writeln!(f, "Stated in: {}", self.stated)?;
        }
        for Entry { name, text } in &self.commands {
            writeln!(f, "{name}: {text}")?;
        }
        Ok(())
    }
}

/// Describes the loop of a lasso. The initial state is step 0.
fn ending(back_to: usize, steps: usize) -> String {
    if back_to + 1 == steps {
        "stays in this state for ever".to_owned()
    } else {
        format!("back to step {back_to}, for ever")
    }
}

fn step(steps: &[Step], at: usize, back_to: Option<usize>) -> StepView {
    let Step { action, state, .. } = &steps[at];
    let before = at.checked_sub(1).map(|before| &steps[before].state);
    let changes = match (before.and_then(state_text::debug_text), state_text::debug_text(state)) {
        (Some(before), Some(after)) => state_text::changes(&before, &after),
        _ => before.map(|before| before.changes(state)),
    };
    let (mut fields, lines) = match (changes, state) {
        (Some(changes), _) => (changes.into_iter().map(changed).collect(), Vec::new()),
        (None, _) if let Some(fields) = state_text::short_fields(state).filter(|_| at == 0) => {
            (fields.into_iter().map(|(path, text)| initial(&path, &text.into())).collect(), Vec::new())
        }
        (None, Value::Text(text)) => (Vec::new(), lines(text, before)),
        (None, Value::Record(fields)) => {
            (fields.iter().map(|(name, value)| initial(name, value)).collect(), Vec::new())
        }
        (None, other) => (vec![initial("", other)], Vec::new()),
    };
    let messages = before.into_iter().flat_map(|before| state_text::network_changes(before, state));
    fields.extend(messages.map(|message| initial("network", &message.into())));
    StepView {
        words: action.clone().unwrap_or_else(|| "Initial state".to_owned()),
        loops: back_to == Some(at) && at + 1 < steps.len(),
        unchanged: before.is_some_and(|before| before == state || (fields.is_empty() && lines.is_empty())),
        fields,
        lines,
    }
}

fn changed(Change { path, before, after }: Change) -> FieldView {
    let show = |value: Option<Value>| value.map_or_else(|| "absent".to_owned(), |value| value.to_string());
    FieldView { path: named(&path), before: Some(show(before)), after: show(after) }
}

fn initial(name: &str, value: &Value) -> FieldView {
    FieldView { path: named(name), before: None, after: value.to_string() }
}

fn named(path: &str) -> String {
    if path.is_empty() { "state".to_owned() } else { path.to_owned() }
}

/// Splits a text into lines and marks those that the text before it lacks.
fn lines(text: &str, before: Option<&Value>) -> Vec<LineView> {
    let old: Option<BTreeSet<&str>> = match before {
        Some(Value::Text(before)) => Some(before.lines().collect()),
        _ => None,
    };
    text.lines()
        .map(|line| LineView { text: line.to_owned(), changed: old.as_ref().is_some_and(|old| !old.contains(line)) })
        .collect()
}
