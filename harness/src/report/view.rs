//! Text of the page. The templates do only the layout.

mod behaviour;
mod code;
mod diagram;
mod divergence;
mod index;
mod matrix;
mod summary;

pub(super) use behaviour::BehaviourView;
pub(super) use code::{LinkView, SystemView};
pub(super) use divergence::drawings;
pub(super) use index::Part;
pub(super) use matrix::{expectation, outcome};
pub(super) use summary::{Section, Summary};

use super::{Checked, Conclusion, Report, Reservation, Tone, format};
use matrix::{MatrixView, reported};
use proofmark_check::verdict::{JudgedAction, JudgedProperty, Judgement, PropertyVerdict};
use proofmark_conform::outcome::ConformVerdict;
use proofmark_registry::mutants::{MutantResult, MutantVerdict};
use proofmark_vocabulary::Counts;

/// The whole page.
pub(super) struct PageView {
    /// Tone of the conclusion.
    pub(super) tone: Tone,
    pub(super) headline: String,
    pub(super) lead: String,
    pub(super) remarks: Vec<Mark>,
    pub(super) models: Vec<ModelView>,
    pub(super) systems: Vec<SystemView>,
    pub(super) mutants: Vec<MutantView>,
    pub(super) mutants_lead: String,
    pub(super) matrices: Vec<MatrixView>,
    /// Commands that run links again.
    pub(super) link_commands: Vec<Entry>,
    pub(super) kinds: Vec<Entry>,
    pub run: Vec<Entry>,
}

/// A verdict in words, with the tone that determines its colour and symbol.
#[derive(Clone)]
pub(super) struct Mark {
    pub(super) tone: Tone,
    pub(super) words: String,
}

/// A name and its text.
pub(super) struct Entry {
    pub(super) name: String,
    pub(super) text: String,
}

/// One model with its checks.
pub(super) struct ModelView {
    pub(super) name: String,
    pub(super) about: String,
    pub(super) checks: Vec<CheckView>,
}

/// One model at one bound.
pub(super) struct CheckView {
    pub(super) anchor: String,
    pub(super) title: String,
    pub(super) bound: String,
    pub(super) mark: Mark,
    pub(super) purpose: String,
    pub(super) constants: Vec<Entry>,
    pub(super) notes: Vec<Mark>,
    pub(super) figures: Vec<Figure>,
    pub(super) distinct: String,
    pub(super) seconds: String,
    pub(super) properties: Vec<PropertyView>,
    pub(super) properties_in_words: String,
    pub(super) behaviours: Vec<BehaviourView>,
    pub(super) actions_in_words: String,
    pub(super) actions: Vec<ActionView>,
    pub(super) command: String,
}

/// One figure of a search, compared with the recorded one.
pub(super) struct Figure {
    pub(super) name: &'static str,
    pub(super) value: String,
    pub(super) note: String,
    pub(super) differs: bool,
}

/// One property.
pub(super) struct PropertyView {
    pub(super) name: String,
    pub(super) kind: &'static str,
    pub(super) mark: Mark,
    /// Anchor of its counterexample; empty if there is none.
    pub(super) anchor: String,
}

/// Coverage of one action.
pub(super) struct ActionView {
    pub(super) name: &'static str,
    pub(super) generated: String,
    pub(super) distinct: String,
    pub(super) share: String,
}

/// One mutant of a model.
pub(super) struct MutantView {
    pub(super) target: String,
    pub(super) name: String,
    pub(super) property: String,
    pub(super) bound: String,
    pub(super) mark: Mark,
    pub(super) seconds: String,
    pub(super) lesson: String,
    pub(super) command: String,
    /// Path of its counterexample below the report's directory.
    pub(super) file: Option<String>,
}

impl PageView {
    pub(super) fn new(report: &Report) -> Self {
        let (systems, matrices) = (SystemView::all(report), MatrixView::all(report));
        let mut models: Vec<ModelView> = Vec::new();
        for (at, check) in report.checks.iter().enumerate() {
            let view = CheckView::new(report, check, at + 1);
            match models.last_mut() {
                Some(model) if model.name == check.judgement.model => model.checks.push(view),
                _ => models.push(ModelView {
                    name: check.judgement.model.clone(),
                    about: check.about.clone(),
                    checks: vec![view],
                }),
            }
        }
        Self {
            tone: report.conclusion().into(),
            headline: headline(report),
            lead: lead(report),
            remarks: remarks(report, &systems, &matrices),
            models,
            link_commands: link_commands(&systems),
            systems,
            mutants: report.mutants_of_models().map(|mutant| MutantView::new(report, mutant)).collect(),
            mutants_lead: mutants_lead(report),
            matrices,
            kinds: kinds(report),
            run: run_facts(report),
        }
        .with_reservations(report)
    }

    /// Adds reservations to the remarks. A run that left out checks does not claim that all have passed.
    fn with_reservations(mut self, report: &Report) -> Self {
        let mut added = Vec::new();
        if !report.left_out.is_empty() {
            added.push(Mark::new(Tone::Open, format!("Left out of this run: {}.", report.left_out.join("; "))));
            if self.tone.is_good() {
                self.headline = "The checks that ran passed".into();
            }
        }
        for Reservation { clause, .. } in &report.reservations {
            added.push(Mark::new(Tone::Open, format!("{}.", format::capitalised(clause))));
        }

        let failures = self.remarks.iter().take_while(|remark| remark.is_failure()).count();
        self.remarks.splice(failures..failures, added);
        self
    }
}

impl ModelView {
    pub(super) fn passing_checks(&self) -> usize {
        self.checks.iter().filter(|check| check.worst_tone() == Tone::Good).count()
    }
}

impl CheckView {
    fn new(report: &Report, check: &Checked, number: usize) -> Self {
        let judgement = &check.judgement;
        let anchor = format!("check-{number}");
        let properties: Vec<_> = judgement
            .properties
            .iter()
            .enumerate()
            .map(|(at, property)| PropertyView::new(property, &format!("{anchor}-{}", at + 1)))
            .collect();
        let behaviours = judgement
            .properties
            .iter()
            .zip(&properties)
            .filter_map(|(property, view)| BehaviourView::new(report, check, property, &view.anchor))
            .collect();
        Self {
            title: check.title(),
            bound: judgement.bound.clone(),
            mark: Mark::new(judgement.verdict.into(), format::verdict(judgement.verdict)),
            purpose: check.purpose.clone(),
            constants: judgement.constants.iter().map(|(name, value)| Entry::new(name, value.to_string())).collect(),
            notes: notes(check),
            figures: figures(check),
            distinct: format::count(judgement.distinct),
            seconds: format::duration(judgement.seconds),
            properties_in_words: properties_in_words(judgement),
            properties,
            behaviours,
            actions_in_words: actions_in_words(judgement),
            actions: judgement.actions.iter().map(|action| ActionView::new(action, judgement)).collect(),
            command: report.command(check),
            anchor,
        }
    }

    /// Returns the tone of the verdict, or that of a failure if a count differs from the recorded one.
    pub(super) fn worst_tone(&self) -> Tone {
        if self.figures.iter().any(|figure| figure.differs) { Tone::Bad } else { self.mark.tone }
    }
}

impl Mark {
    fn new(tone: Tone, words: impl Into<String>) -> Self {
        Self { tone, words: words.into() }
    }

    pub(super) fn is_failure(&self) -> bool {
        Tone::FAILURES.contains(&self.tone)
    }
}

impl Entry {
    fn new(name: &str, text: impl Into<String>) -> Self {
        Self { name: name.to_owned(), text: text.into() }
    }
}

impl PropertyView {
    fn new(property: &JudgedProperty, anchor: &str) -> Self {
        Self {
            name: property.name.clone(),
            kind: property.kind,
            mark: property_mark(property),
            anchor: if property.counterexample.is_some() { anchor.to_owned() } else { String::new() },
        }
    }
}

impl ActionView {
    fn new(action: &JudgedAction, judgement: &Judgement) -> Self {
        let steps = judgement.actions.iter().map(|action| action.generated).sum::<u64>();
        Self {
            name: action.name,
            generated: format::count(action.generated),
            distinct: action.distinct.map_or_else(|| "not counted".to_owned(), format::count),
            share: format!("{:.1}", if steps == 0 { 0.0 } else { action.generated as f64 / steps as f64 * 100.0 }),
        }
    }
}

impl MutantView {
    fn new(report: &Report, mutant: &MutantResult) -> Self {
        let mut mark = outcome(mutant);
        if let (MutantVerdict::WrongEvidence, Some(reported)) = (mutant.verdict, reported(mutant)) {
            mark.words = format!("{}: {reported}", mark.words);
        }
        Self {
            target: mutant.target.clone(),
            name: mutant.mutant.clone(),
            property: mutant.property.clone(),
            bound: mutant.bound.clone(),
            mark,
            seconds: format::duration(mutant.seconds),
            lesson: mutant.lesson.clone(),
            command: report.mutant_command(mutant),
            file: report.files.of_mutant(mutant),
        }
    }
}

/// Returns the worst of some tones, or `good` if none is that of a failure.
fn worst(tones: impl Iterator<Item = Tone>) -> Tone {
    let tones: Vec<_> = tones.collect();
    Tone::FAILURES.into_iter().find(|tone| tones.contains(tone)).unwrap_or(Tone::Good)
}

/// Moves failures to the front, the worst first, and otherwise keeps the order. This compiles to far less code than
/// a sort for each type.
fn worst_first<T>(items: &mut [T], tone_of: fn(&T) -> Tone) {
    let mut placed = 0;
    for tone in Tone::FAILURES {
        while let Some(offset) = items[placed..].iter().position(|item| tone_of(item) == tone) {
            items[placed..=placed + offset].rotate_right(1);
            placed += 1;
        }
    }
}

fn headline(report: &Report) -> String {
    // A driver's run violates only the properties of its model.
    let mut violated = report.conformances.iter().filter(|found| found.verdict == ConformVerdict::Violated);
    let is_of_code = violated.any(|found| !report.drivers.contains_key(&found.system));
    match report.conclusion() {
        Conclusion::Ok if report.drivers.values().any(|driver| !driver.is_complete) => {
            format!("{} in a sample", sound_headline(report))
        }
        Conclusion::Ok => sound_headline(report).into(),
        Conclusion::Diverged => "The code diverges from its model".into(),
        Conclusion::Violated => match report.count(PropertyVerdict::Violated) {
            0 if is_of_code => "A property of the code is violated".into(),
            0 | 1 => "A property is violated".into(),
            many => format!("{} properties are violated", format::count(many as u64)),
        },
        Conclusion::Survived => "A mutant gave an unexpected result".into(),
        Conclusion::Incomplete => "Incomplete: not all checks were completed".into(),
        Conclusion::Vacuous => "Vacuous: something was never exercised".into(),
        Conclusion::Nothing => "Nothing was checked".into(),
    }
}

/// Returns the headline of a run that is ok. It says *exhaustively* only of models: most links sample runs.
fn sound_headline(report: &Report) -> &'static str {
    let missed = report.mutants.iter().any(|mutant| mutant.verdict != MutantVerdict::Killed);
    match (report.checks.is_empty(), report.conformances.is_empty()) {
        (false, true) if report.selection().is_some() => "The selected properties passed, within the bounds",
        (false, true) => "All checks passed, exhaustively within the bounds",
        (false, false) => "All checks passed, and the code conforms to its model",
        (true, false) => "The code conforms to its model",
        (true, true) if missed => "All mutants gave the expected result",
        (true, true) => "All mutants were killed",
    }
}

/// Summarises the amount of work in one or two sentences.
fn lead(report: &Report) -> String {
    let mut sentences = Vec::new();
    if !report.checks.is_empty() {
        sentences.push(lead_of_models(report));
    }
    sentences.extend(code::lead(report));
    sentences.join(" ")
}

fn lead_of_models(report: &Report) -> String {
    let mut models: Vec<_> = report.checks.iter().map(|check| &check.judgement.model).collect();
    models.dedup();
    let states = report.checks.iter().map(|check| check.judgement.distinct).sum();
    format!(
        "{} at {}: {}, {} distinct states, in {}.",
        format::plural(models.len(), "model", "models"),
        format::plural(report.checks.len(), "bound", "bounds"),
        format::plural(report.properties().count(), "property", "properties"),
        format::count(states),
        format::duration(report.checks.iter().map(|check| check.judgement.seconds).sum()),
    )
}

/// Lists what keeps the run from being ok, the worst first, then expected failures and mutants.
fn remarks(report: &Report, systems: &[SystemView], matrices: &[MatrixView]) -> Vec<Mark> {
    let violated = report.properties().filter(|(_, property)| property.verdict == PropertyVerdict::Violated);
    let mut remarks: Vec<_> = violated
        .map(|(check, property)| Mark::new(Tone::Bad, format!("Violated: “{}” in {}.", property.name, check.title())))
        .collect();
    let undone = report.run.undone.as_ref();
    remarks.extend(undone.map(|undone| Mark::new(Tone::Open, format!("The run was not completed: {undone}."))));
    let selection = report.selection();
    remarks.extend(
        selection.map(|options| Mark::new(Tone::Open, format!("Only selected properties were checked: {options}"))),
    );
    for check in &report.checks {
        let title = check.title();
        if let Some(doubt) = check.doubt() {
            remarks.push(Mark::new(Tone::Open, format!("Incomplete: {title}: {doubt}.")));
        }
        let vacuities = check.judgement.vacuities.iter().map(|vacuity| format::prose(vacuity));
        remarks.extend(vacuities.map(|vacuity| Mark::new(Tone::Void, format!("Vacuous: {title}: {vacuity}."))));
        if check.other_recorded_counts().is_some() {
            remarks.push(Mark::new(Tone::Bad, format!("State counts differ from the recorded ones: {title}.")));
        }
    }
    remarks.extend(code::remarks(systems));
    let partial =
        report.conformances.iter().filter(|found| found.verdict == ConformVerdict::Ok && !found.unwitnessed.is_empty());
    let partial: Vec<_> = partial.map(|found| format!("{} ({})", found.system, found.link.name())).collect();
    if !partial.is_empty() {
        let text = "The code never took some actions of its model, which a short run does not require";
        remarks.push(Mark::new(Tone::Open, format!("{text}: {}.", partial.join(", "))));
    }
    match report.count(PropertyVerdict::Expected) {
        0 => {}
        some => {
            let failed = format::plural(some, "property", "properties");
            remarks.push(Mark::new(Tone::Expected, format!("{failed} failed, as expected.")));
        }
    }
    if report.mutants_of_models().next().is_some() {
        remarks.push(Mark::new(
            matrix::worst_tone(report.mutants_of_models()),
            format!("Mutants of models: {}", mutants_lead(report)),
        ));
    }
    let of_matrix =
        |matrix: &MatrixView| Mark::new(matrix.lead.tone, format!("{}: {}", matrix.title, matrix.lead.words));
    remarks.extend(matrices.iter().map(of_matrix));
    worst_first(&mut remarks, |remark| remark.tone);
    remarks
}

/// Counts the mutants of models by result.
fn mutants_lead(report: &Report) -> String {
    let results: Vec<_> = report.mutants_of_models().map(|mutant| outcome(mutant).words).collect();
    let count = |words: &str| results.iter().filter(|result| *result == words).count();
    let mut parts = vec![format!("{} of {} killed", count("killed"), results.len())];
    for words in ["killed, unexpectedly", "missed, as expected", "wrong evidence", "survived", "incomplete"] {
        let number = count(words);
        parts.extend((number > 0).then(|| format!("{number} {words}")));
    }
    parts.join("; ") + "."
}

fn property_mark(property: &JudgedProperty) -> Mark {
    Mark::new(property.verdict.into(), format::property(property.verdict))
}

/// Lists what a reader must know about a check besides its verdict, each in a sentence.
fn notes(check: &Checked) -> Vec<Mark> {
    let judgement = &check.judgement;
    let mut notes = Vec::new();
    if let Some(mutant) = &judgement.mutant {
        notes.push(Mark::new(Tone::Plain, format!("This model has the planted bug {mutant}; a property must fail.")));
    }
    if let Some(doubt) = check.doubt() {
        notes.push(Mark::new(Tone::Open, format!("Incomplete: {doubt}.")));
    }
    let vacuities = judgement.vacuities.iter().map(|vacuity| format::prose(vacuity));
    notes.extend(vacuities.map(|vacuity| Mark::new(Tone::Void, format!("Vacuous: {vacuity}."))));
    for property in &judgement.properties {
        if property.verdict == PropertyVerdict::Expected {
            let sentence = format!("“{}” fails, as expected at this bound.", property.name);
            notes.push(Mark::new(Tone::Expected, sentence));
        }
    }
    notes.extend(format::reservations(judgement).into_iter().map(|clause| Mark::new(Tone::Plain, clause + ".")));
    if judgement.symmetry {
        notes.push(Mark::new(
            Tone::Plain,
            "Symmetry reduction: states that differ only by a symmetry of the model count as one.",
        ));
    }
    notes
}

fn figures(check: &Checked) -> Vec<Figure> {
    let judgement = &check.judgement;
    let recorded = check.comparable();
    let counted = |name, found: u64, of: fn(Counts) -> u64| {
        let recorded = recorded.map(of);
        let note = match recorded {
            None => String::new(),
            Some(recorded) if recorded == found => "as recorded".to_owned(),
            Some(recorded) => format!("recorded: {}", format::count(recorded)),
        };
        let differs = recorded.is_some_and(|recorded| recorded != found);
        Figure { name, value: format::count(found), note, differs }
    };
    let measured = |name, value, note: &str| Figure { name, value, note: note.to_owned(), differs: false };
    let threads = format::plural(judgement.threads, "thread", "threads");
    let compared = match judgement.collision_probability {
        0.0 if judgement.complete => "all states were compared",
        0.0 => "",
        _ => "not all states were compared",
    };
    vec![
        counted("Distinct states", judgement.distinct, |counts| counts.distinct),
        counted("Generated states", judgement.generated, |counts| counts.generated),
        match judgement.known_depth() {
            Some(depth) => counted("Depth", depth, |counts| counts.depth),
            None => measured("Depth", "unknown".to_owned(), "searched depth first"),
        },
        measured("Time", format::duration(judgement.seconds), &format!("{threads}, {} engine", judgement.engine)),
        measured("Generated per second", format::rate(judgement.generated, judgement.seconds), ""),
        measured("Peak memory", format::bytes(judgement.peak_memory_bytes), ""),
        measured("Probability of a missed state", format::probability(judgement.collision_probability), compared),
    ]
}

fn properties_in_words(judgement: &Judgement) -> String {
    let all = judgement.properties.len();
    let count = |verdict| judgement.properties.iter().filter(|property| property.verdict == verdict).count();
    let holds = count(PropertyVerdict::Holds);
    if all == 0 {
        return "none".into();
    }
    let mut parts = vec![if holds == all { format!("all {all} hold") } else { format!("{holds} of {all} hold") }];
    for (verdict, word) in [
        (PropertyVerdict::Violated, "violated"),
        (PropertyVerdict::Expected, "failed as expected"),
        (PropertyVerdict::Unmet, "unmet"),
        (PropertyVerdict::Unknown, "unknown"),
    ] {
        let number = count(verdict);
        parts.extend((number > 0).then(|| format!("{number} {word}")));
    }
    parts.join(", ")
}

fn actions_in_words(judgement: &Judgement) -> String {
    let silent = judgement.actions.iter().filter(|action| action.generated == 0).count();
    match (judgement.actions.len(), silent) {
        (0, _) => "The model does not name its actions, so none is reported as never fired.".into(),
        (1, 0) => "The only action fired".into(),
        (all, 0) => format!("All {all} actions fired"),
        (all, silent) => format!("{silent} of {all} actions never fired"),
    }
}

/// Defines the kinds of property that the page names.
fn kinds(report: &Report) -> Vec<Entry> {
    let used = |kind: &str| report.properties().any(|(_, property)| property.kind == kind);
    [
        ("always", "It holds in every reachable state (an invariant)."),
        ("step", "It holds for every step between reachable states."),
        ("eventually", "Every fair behaviour reaches a state in which it holds."),
        ("eventually-always", "In every fair behaviour, it holds from some state on for ever."),
        ("leads-to", "In every fair behaviour, a state with the first condition is followed by one with the second."),
        ("can", "It holds in some reachable state, which guards against properties that hold vacuously."),
        ("always-can", "From every reachable state, a state in which it holds can be reached."),
        ("refinement", "Every behaviour of the model is a behaviour of a simpler specification."),
        ("deadlock", "Every reachable state has a next step, except those in which a behaviour may end."),
    ]
    .into_iter()
    .filter(|(kind, _)| used(kind))
    .map(|(kind, text)| Entry::new(kind, text))
    .collect()
}

fn link_commands(systems: &[SystemView]) -> Vec<Entry> {
    let links = systems.iter().flat_map(|system| &system.links).filter(|link| !link.command.is_empty());
    links.map(|link| Entry::new(&link.in_full, link.command.as_str())).collect()
}

fn run_facts(report: &Report) -> Vec<Entry> {
    let run = &report.run;
    vec![
        Entry::new("Program", format!("{} {}", run.program, run.version)),
        Entry::new("Started", run.started.clone()),
        Entry::new("Duration", format::duration(run.seconds)),
        Entry::new(
            "Machine",
            format!("{}, {}", format::plural(run.machine.cores, "core", "cores"), run.machine.system),
        ),
    ]
}
