//! Divergences: what the model allows beside what the code does.

use super::Entry;
use crate::report::DriverDetails;
use crate::report::{Report, format};
use proofmark_conform::history::Drawing;
use proofmark_conform::links::Link;
use proofmark_conform::outcome::{ConformVerdict, Conformance, FoundDivergence};
use std::fmt;

/// One divergence or violation that a link found.
pub(crate) struct DivergenceView {
    pub(super) id: String,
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
        let planted = found.mutant.as_ref().map_or_else(String::new, |mutant| format!(" with {mutant} planted"));
        Some(Self {
            id: divergence.id.clone(),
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
            file: None,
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
    let explanation = divergence.explanation.as_deref().unwrap_or("no such step");
    let event = divergence.event.as_deref().unwrap_or("initial state");
    if link == Link::Interleavings {
        let part = |lead: &str, sentences| PartView { lead: format::capitalised(lead), fields: Vec::new(), sentences };
        let told = divergence.explanation.iter().flat_map(|why| why.lines()).map(ToOwned::to_owned).collect();
        return [
            SideView { title: "Property", parts: vec![part(&divergence.property, Vec::new())] },
            SideView { title: "Counterexample", parts: vec![part(event, told)] },
        ];
    }
    let (model_title, code_title) = match link {
        Link::ClientHistories => ("Client history", "Last event of the code"),
        Link::ModelDrivenTests => ("Model requires", "Code does"),
        Link::Model | Link::Refinement | Link::TraceValidation | Link::Interleavings => ("Model allows", "Code does"),
    };
    // Model-driven testing puts what the code lacks before the model's action.
    let (event, action) = match event.rsplit_once(": ") {
        Some((event, action)) if link == Link::ModelDrivenTests => (event, Some(action)),
        _ => (event, None),
    };
    let (reason, state) = format::reason_and_state(explanation);
    let differences = differences(&reason);
    let mut fields: Vec<Entry> = Vec::new();
    for Difference { name, code, .. } in differences.iter().flat_map(|alternative| &alternative.differences) {
        if !fields.iter().any(|field| field.name == *name && field.text == *code) {
            fields.push(Entry::new(name, *code));
        }
    }
    let allowed = |Difference { name, model, .. }: &Difference<'_>| Entry::new(name, *model);
    let parts = differences.iter().map(|alternative| PartView {
        lead: format::capitalised(&alternative.lead),
        fields: alternative.differences.iter().map(allowed).collect(),
        sentences: alternative.sentences.iter().map(|&sentence| sentence.to_owned()).collect(),
    });
    let action = action.map(|action| PartView { lead: format::capitalised(action), ..PartView::default() });
    let state = state.map(|state| PartView { lead: format!("State: {state}"), ..PartView::default() });
    let model = SideView { title: model_title, parts: action.into_iter().chain(parts).chain(state).collect() };
    let code = PartView { lead: format::capitalised(event), fields, sentences: Vec::new() };
    [model, SideView { title: code_title, parts: vec![code] }]
}

/// One step that the model allows, and how the code differs from it.
#[derive(Debug, PartialEq)]
struct Alternative<'a> {
    lead: String,
    differences: Vec<Difference<'a>>,
    sentences: Vec<&'a str>,
}

/// Values of a field in the code and in the model.
#[derive(Debug, PartialEq)]
struct Difference<'a> {
    name: &'a str,
    code: &'a str,
    model: &'a str,
}

/// Parses the differences in an explanation, which is prose for the terminal. Unrecognised text is kept as it is.
fn differences(explanation: &str) -> Vec<Alternative<'_>> {
    (0..).zip(explanation.split(OTHERWISE)).map(|(at, text)| alternative(at > 0, text)).collect()
}

fn alternative(another: bool, text: &str) -> Alternative<'_> {
    let lead = |text: &str| if another { format!("or if {text}") } else { text.to_owned() };
    if let Some((told, clauses)) = text.split_once(": ") {
        let (mut differences, mut sentences) = (Vec::new(), Vec::new());
        for clause in clauses.split(';').map(str::trim).filter(|clause| !clause.is_empty()) {
            match difference(clause) {
                Some(difference) => differences.push(difference),
                None => sentences.push(clause),
            }
        }
        if !differences.is_empty() {
            return Alternative { lead: lead(told), differences, sentences };
        }
    }
    Alternative { lead: lead(text), differences: Vec::new(), sentences: Vec::new() }
}

fn difference(clause: &str) -> Option<Difference<'_>> {
    let (name, values) = clause.split_once(" is ")?;
    let (code, model) = values.rsplit_once(" and should be ")?;
    Some(Difference { name, code, model })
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
/// Separator between two alternatives of an explanation.
const OTHERWISE: &str = ", or if ";

#[cfg(test)]
mod tests {
    use super::*;
    use proofmark_vocabulary::{Change, Divergence};

    fn told<'a>(alternative: &'a Alternative<'a>) -> (&'a str, Vec<[&'a str; 3]>, &'a [&'a str]) {
        let differences = alternative.differences.iter().map(|d| [d.name, d.code, d.model]).collect();
        (&alternative.lead, differences, &alternative.sentences)
    }

    #[test]
    fn a_wrong_state_is_told_field_by_field() {
        let change = |path: &str, allowed: &str, found: &str| Change {
            path: path.into(),
            before: Some(allowed.into()),
            after: Some(found.into()),
        };
        let changes = vec![change("tm_state", "init", "committed"), change("down[0]", "false", "true")];
        let explanation = Divergence::WrongState { changes }.to_string();

        assert_eq!(
            differences(&explanation).iter().map(told).collect::<Vec<_>>(),
            [(
                "the specification's actions lead elsewhere",
                vec![["tm_state", "committed", "init"], ["down[0]", "true", "false"]],
                [].as_slice()
            )]
        );
    }

    #[test]
    fn alternatives_are_told_apart() {
        let explanation = "in 0.1, if nothing happened: x is 1 and should be 0; Yes to 2 is not sent there, or if 1 \
                           crashes: x is 1 and should be 2";

        assert_eq!(
            differences(explanation).iter().map(told).collect::<Vec<_>>(),
            [
                ("in 0.1, if nothing happened", vec![["x", "1", "0"]], ["Yes to 2 is not sent there"].as_slice()),
                ("or if 1 crashes", vec![["x", "1", "2"]], [].as_slice()),
            ]
        );
    }

    #[test]
    fn what_is_not_recognised_stays_as_it_is() {
        for explanation in
            ["the specification does not allow \"a\" in [x |-> 0]: every-vote-counted is false", "no: a; b"]
        {
            assert_eq!(
                differences(explanation).iter().map(told).collect::<Vec<_>>(),
                [(explanation, vec![], [].as_slice())]
            );
        }
    }
}
