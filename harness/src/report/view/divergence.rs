//! Divergences: what the model allows beside what the code does.
//!
//! The fields and their values come from the [`Mismatch`] of a divergence, since a value may contain any text.

use super::Entry;
use crate::report::DriverDetails;
use crate::report::{Report, format};
use proofmark_conform::history::Drawing;
use proofmark_conform::links::Link;
use proofmark_conform::mismatch::{Alternative, Mismatch};
use proofmark_conform::outcome::{ConformVerdict, Conformance, FoundDivergence};
use proofmark_vocabulary::{Change, Value};
use std::fmt;

/// One divergence or violation that a link found.
pub(crate) struct DivergenceView {
    pub(crate) anchor: String,
    pub(crate) title: String,
    pub(crate) property: String,
    /// Number of events; 0 if unknown.
    pub(crate) events: usize,
    /// Property, difference and length.
    pub(crate) facts: Vec<Entry>,
    /// Model, then code; empty for a driver.
    pub(crate) sides: Vec<SideView>,
    /// The failed run of a driver, as preformatted lines; otherwise empty.
    pub(crate) text: String,
    /// Picture as markup with escaped text, and the name of its file.
    pub(crate) drawing: Option<(String, String)>,
    /// Commands that show it again, each with a label.
    pub(crate) commands: Vec<Entry>,
    /// Page that shows it step by step; empty if there is none.
    pub(crate) page: String,
    /// Path of its file below the report's directory.
    pub(crate) file: Option<String>,
}

/// One side of a divergence.
pub(crate) struct SideView {
    pub(crate) title: &'static str,
    pub(crate) parts: Vec<PartView>,
}

/// One alternative of a side.
#[derive(Default)]
pub(crate) struct PartView {
    pub(crate) lead: String,
    /// State fields with their values on this side.
    pub(crate) fields: Vec<Entry>,
    /// Differences that are not in a field.
    pub(crate) sentences: Vec<String>,
}

impl DivergenceView {
    /// Returns `None` if the link found none.
    pub(super) fn new(report: &Report, found: &Conformance, anchor: &str) -> Option<Self> {
        let divergence = found.divergence.as_ref()?;
        let verb = if found.verdict == ConformVerdict::Violated { "fails" } else { "diverges" };
        let at = if found.link == Link::Interleavings { "in" } else { "at" };
        let planted = found.mutant.as_ref().map_or_default(|mutant| format!(" with {mutant} planted"));
        Some(Self {
            anchor: anchor.to_owned(),
            title: format!("{}{planted} {verb} in {}, {at} {}", found.system, found.link.name(), divergence.at),
            property: divergence.property.clone(),
            events: divergence.events,
            facts: facts(found.link, divergence),
            sides: sides(found.link, divergence).into(),
            text: String::new(),
            drawing: drawings(found).next().map(|(file, drawing)| (drawing.inline(&format!("{anchor}-history")), file)),
            commands: commands(report, found, divergence),
            page: report.page_of(&divergence.id),
            file: report.files.of_id(&divergence.id),
        })
    }

    /// Shows the failed run of a driver instead of the facts and sides. `command` finds it again.
    pub(super) fn add_driver(&mut self, details: &DriverDetails, command: &str) {
        self.facts.clear();
        self.sides.clear();
        self.text = format!("{}where: {}\n", details.failure.as_deref().unwrap_or_default(), details.place);
        if let Some(entry) = self.commands.iter_mut().find(|entry| entry.name == REPRODUCE) {
            command.clone_into(&mut entry.text);
        }
    }
}

/// Returns the pictures of a link, each with the name of its file.
pub(crate) fn drawings(found: &Conformance) -> impl Iterator<Item = (String, &Drawing)> {
    let drawn = found.divergence.iter().filter_map(|divergence| Some((divergence, divergence.drawing.as_ref()?)));
    drawn.map(|(divergence, drawing)| (format!("{}.svg", divergence.id), drawing))
}

fn facts(link: Link, divergence: &FoundDivergence) -> Vec<Entry> {
    let FoundDivergence { property, evidence, events, .. } = divergence;
    if link == Link::Interleavings {
        // The property is one of the sides.
        return vec![Entry::new("Where", divergence.at.as_str())];
    }
    let mut facts = vec![Entry::new("Property", property)];
    if evidence != property {
        let name = if link == Link::ModelDrivenTests { "Missing step" } else { "Difference" };
        facts.push(Entry::new(name, evidence));
    }
    if *events > 0 {
        facts.push(Entry::new("Steps", format::plural(*events, "event", "events")));
    }
    facts
}

fn commands(report: &Report, found: &Conformance, divergence: &FoundDivergence) -> Vec<Entry> {
    let program = &report.run.program;
    let reproduce = report.link_command(found).map(|command| Entry::new(REPRODUCE, command));
    let mut commands: Vec<_> = reproduce.into_iter().collect();
    if !divergence.id.is_empty() {
        commands.push(Entry::new("Replay", format!("{program} replay {}", divergence.id)));
        commands.push(Entry::new("Keep as a test", format!("{program} pin {}", divergence.id)));
    }
    commands
}

fn sides(link: Link, divergence: &FoundDivergence) -> [SideView; 2] {
    let event = divergence.event.as_deref().unwrap_or("initial state");
    if link == Link::Interleavings {
        let sentences = divergence.explanation.iter().flat_map(|why| why.lines()).map(ToOwned::to_owned).collect();
        return [
            SideView { title: "Property", parts: vec![PartView::new(&divergence.property)] },
            SideView { title: "Counterexample", parts: vec![PartView { sentences, ..PartView::new(event) }] },
        ];
    }
    let (model_title, code_title) = match link {
        Link::ClientHistories => ("Client history", "Last event of the code"),
        Link::ModelDrivenTests => ("Model requires", "Code does"),
        Link::Model | Link::Refinement | Link::TraceValidation | Link::Interleavings => ("Model allows", "Code does"),
    };
    let mut model = Vec::new();
    let mut code = PartView::new(event);
    match &divergence.mismatch {
        Mismatch::WrongState(changes) if !changes.is_empty() => model.push(wrong_state(changes, &mut code)),
        Mismatch::Nearest(nearest) if !nearest.is_empty() => {
            for (at, step) in nearest.iter().enumerate() {
                model.push(alternative(if at == 0 { "" } else { "or " }, step, &mut code));
            }
        }
        Mismatch::MissingStep { why, action } => {
            code = PartView::new(why);
            model.push(PartView::new(action));
            model.extend(in_words(divergence));
        }
        Mismatch::InWords | Mismatch::WrongState(_) | Mismatch::Nearest(_) => model.extend(in_words(divergence)),
    }
    [SideView { title: model_title, parts: model }, SideView { title: code_title, parts: vec![code] }]
}

/// Returns the model's values of the fields that differ, and adds the code's values to `code`.
fn wrong_state(changes: &[Change], code: &mut PartView) -> PartView {
    let show = |value: &Option<Value>| value.as_ref().map_or_else(|| "nothing".to_owned(), ToString::to_string);
    let mut model = PartView::new(WRONG_STATE);
    for Change { path, before, after } in changes {
        model.add_field(path, show(before));
        code.add_field(path, show(after));
    }
    model
}

/// Returns a step that the model allows, and adds the code's values of the fields that differ to `code`.
fn alternative(conjunction: &str, step: &Alternative, code: &mut PartView) -> PartView {
    let mut model = PartView::new(&format!("{conjunction}{}", step.step));
    for difference in &step.differences {
        if let (Some(in_code), Some(in_model)) = (&difference.code, &difference.model) {
            model.add_field(&difference.field, in_model.to_string());
            code.add_field(&difference.field, in_code.to_string());
        } else {
            model.sentences.push(difference.to_string());
        }
    }
    model.sentences.extend(step.remarks.iter().cloned());
    // Without a field, there is nothing to set beside the code's side.
    if model.fields.is_empty() { PartView::new(&format!("{conjunction}{step}")) } else { model }
}

/// Returns the reason of a divergence, and the model's state if the explanation has one.
fn in_words(divergence: &FoundDivergence) -> Vec<PartView> {
    let (reason, state) = format::reason_and_state(divergence.explanation.as_deref().unwrap_or("no such step"));
    let mut parts = vec![PartView::new(&reason)];
    parts.extend(state.map(|state| PartView::new(&format!("state: {state}"))));
    parts
}

impl PartView {
    fn new(lead: &str) -> Self {
        Self { lead: format::capitalised(lead), ..Self::default() }
    }

    /// Adds a field, unless it is there with this value: the code's side is the same for all alternatives.
    fn add_field(&mut self, name: &str, value: String) {
        if !self.fields.iter().any(|field| field.name == name && field.text == value) {
            self.fields.push(Entry::new(name, value));
        }
    }
}

impl fmt::Display for DivergenceView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.title)?;
        for Entry { name, text } in &self.facts {
            writeln!(f, "{name}: {text}")?;
        }
        for SideView { title, parts } in &self.sides {
            writeln!(f, "{title}:")?;
            for PartView { lead, fields, sentences } in parts {
                writeln!(f, "  {lead}")?;
                for Entry { name, text } in fields {
                    writeln!(f, "    {name} = {text}")?;
                }
                for sentence in sentences {
                    writeln!(f, "    {sentence}")?;
                }
            }
        }
        f.write_str(&self.text)?;
        for Entry { name, text } in &self.commands {
            writeln!(f, "{name}: {text}")?;
        }
        Ok(())
    }
}

/// Label of the command that runs the link again.
const REPRODUCE: &str = "Reproduce";
/// Heading of the fields in which the code's next state differs.
const WRONG_STATE: &str = "the next state differs from the specification's";

#[cfg(test)]
mod tests {
    use super::*;
    use proofmark_conform::trace::Difference;
    use proofmark_vocabulary::Divergence;

    /// Returns the lines of the model's side and of the code's side.
    fn shown(link: Link, explanation: &str, mismatch: Mismatch) -> [Vec<String>; 2] {
        let event = Some("an event".to_owned());
        let found = FoundDivergence {
            event,
            explanation: Some(explanation.to_owned()),
            mismatch,
            ..FoundDivergence::default()
        };
        sides(link, &found).map(|side| {
            let mut lines = Vec::new();
            for PartView { lead, fields, sentences } in side.parts {
                lines.push(lead);
                lines.extend(fields.iter().map(|field| format!("{} = {}", field.name, field.text)));
                lines.extend(sentences);
            }
            lines
        })
    }

    #[test]
    fn a_wrong_state_is_shown_field_by_field_whatever_its_values_contain() {
        let note = Value::from("a; b is c and should be d");
        let changes = vec![
            Change { path: "tm_state".into(), before: Some("init".into()), after: None },
            Change { path: "note".into(), before: Some("none".into()), after: Some(note.clone()) },
        ];
        let divergence = Divergence::WrongState { changes };
        let [model, code] = shown(Link::Refinement, &divergence.to_string(), Mismatch::from(&divergence));

        assert_eq!(model, ["The next state differs from the specification's", "tm_state = init", "note = none"]);
        assert_eq!(code, ["An event", "tm_state = nothing", &format!("note = {note}")]);
        // The terminal has the same heading.
        assert!(format::explanation(&divergence.to_string()).starts_with(WRONG_STATE));
    }

    #[test]
    fn alternatives_share_the_values_of_the_code() {
        let step = |step: &str, x: i64| Alternative {
            step: step.to_owned(),
            differences: vec![Difference::of_field("x", 1_i64.into(), x.into())],
            remarks: Vec::new(),
        };
        let first = Alternative { remarks: vec!["a remark".to_owned()], ..step("if nothing happened", 0) };
        let last =
            Alternative { differences: Vec::new(), remarks: vec!["no field".to_owned()], ..step("if 2 votes", 0) };
        let nearest = Mismatch::Nearest(vec![first, step("if 1 says: yes", 2), last]);
        let [model, code] = shown(Link::TraceValidation, "", nearest);

        assert_eq!(
            model,
            ["If nothing happened", "x = 0", "a remark", "Or if 1 says: yes", "x = 2", "Or if 2 votes: no field"]
        );
        assert_eq!(code, ["An event", "x = 1"]);
    }

    #[test]
    fn a_missing_step_keeps_its_whole_action() {
        let missing = Mismatch::MissingStep { why: "no event takes this step".into(), action: "a says: yes".into() };
        let [model, code] = shown(Link::ModelDrivenTests, "the step is enabled in 0", missing);

        assert_eq!(model, ["A says: yes", "The step is enabled in 0"]);
        assert_eq!(code, ["No event takes this step"]);
    }

    #[test]
    fn words_are_not_taken_for_fields() {
        let [model, code] = shown(Link::TraceValidation, "no: x is 1 and should be 0, or if y", Mismatch::InWords);

        assert_eq!(model, ["No: x is 1 and should be 0, or if y"]);
        assert_eq!(code, ["An event"]);
    }
}
