//! Systems and their links: verdicts and coverage.

use super::Mark;
use super::divergence::DivergenceView;
use crate::report::{DriverDetails, Report, Tone, format};
use proofmark_conform::interleave::{CaseResult, limits};
use proofmark_conform::links::Link;
use proofmark_conform::outcome::{ConformVerdict, Conformance, FoundDivergence};
use std::collections::{BTreeMap, BTreeSet};

/// One system, perhaps with a planted bug.
pub(crate) struct SystemView {
    pub(crate) anchor: String,
    pub(crate) title: String,
    pub(crate) notes: Vec<Mark>,
    pub(crate) links: Vec<LinkView>,
    pub(crate) tables: Vec<CoverageView>,
}

/// Result of one link for a system.
pub(crate) struct LinkView {
    /// System and link, for titles.
    pub(crate) in_full: String,
    /// Name of its test case in `JUnit` files, such as `L2`. Repeated runs of a link are numbered, here and in `name`.
    pub(crate) id: String,
    /// Name, such as `trace validation`.
    pub(crate) name: String,
    /// Name with a capital.
    pub(crate) heading: String,
    pub(crate) does: &'static str,
    pub(crate) mark: Mark,
    pub(crate) verdict: ConformVerdict,
    /// Duration in seconds.
    pub(crate) took: f64,
    pub runs: String,
    pub(crate) steps: String,
    pub(crate) seconds: String,
    /// Reasons for the verdict, each as a clause.
    pub(crate) findings: Vec<String>,
    /// Reservations about a link that conforms, or the coverage and reservations of a driver, each as a clause.
    pub(crate) reservations: Vec<String>,
    pub(crate) divergence: Option<DivergenceView>,
    /// Anchor of the divergence; empty if there is none.
    pub(crate) anchor: String,
    /// Command that runs the link again; empty if the report does not know its input.
    pub(crate) command: String,
    /// Lines that follow the reason for a driver's verdict; may be empty.
    pub(crate) advice: String,
}

/// Table of counts by link.
pub(crate) struct CoverageView {
    pub(crate) anchor: String,
    /// Summary in a sentence.
    pub(crate) summary: String,
    pub(crate) caption: String,
    pub(crate) what: &'static str,
    pub(crate) columns: Vec<String>,
    pub(crate) rows: Vec<CountsView>,
    /// Whether the cells are texts, not numbers.
    pub(crate) texts: bool,
}

/// One row of counts. Zero is written as *never*.
pub(crate) struct CountsView {
    pub(crate) name: String,
    pub(crate) counts: Vec<String>,
    seen: bool,
}

impl SystemView {
    /// Returns the systems in the order of the run. A system with a planted bug counts as another one.
    pub(crate) fn all(report: &Report) -> Vec<Self> {
        let mut systems: Vec<(&str, Option<&str>, Vec<&Conformance>)> = Vec::new();
        for found in &report.conformances {
            let (system, mutant) = (found.system.as_str(), found.mutant.as_deref());
            match systems.iter_mut().find(|(name, planted, _)| (*name, *planted) == (system, mutant)) {
                Some((_, _, of_system)) => of_system.push(found),
                None => systems.push((system, mutant, vec![found])),
            }
        }
        (1..)
            .zip(systems)
            .map(|(number, (system, mutant, found))| Self::new(report, number, system, mutant, found))
            .collect()
    }

    fn new(report: &Report, number: usize, system: &str, mutant: Option<&str>, mut found: Vec<&Conformance>) -> Self {
        let anchor = format!("system-{number}");
        found.sort_by_key(|of_link| of_link.link);
        let title = match mutant {
            Some(mutant) => format!("{system}, with the bug {mutant} planted"),
            None => system.to_owned(),
        };
        let seen = Seen { anchor: &anchor, title: &title, links: numbered(&found, Link::name) };
        let ids = numbered(&found, Link::code);
        let links: Vec<_> = (1..)
            .zip(ids.into_iter().zip(&seen.links))
            .map(|(at, ((id, found), (name, _)))| {
                let mut link = LinkView::new(report, &title, [id, name.clone()], found, format!("{anchor}-{at}"));
                if let Some(details) = report.drivers.get(system) {
                    link.add_driver(details);
                }
                if let Some(gaps) = report.gaps.get(&(system.to_owned(), found.link)) {
                    link.set_reason(gaps);
                }
                link
            })
            .collect();
        let mut notes = Vec::new();
        if mutant.is_some() {
            notes.push(Mark::new(Tone::Plain, "This code has a planted bug; a link must catch it."));
        }
        for link in &links {
            notes.extend(link.findings.iter().map(|finding| {
                Mark::new(
                    link.mark.tone,
                    format!("{} in {}: {finding}.", format::capitalised(&link.mark.words), link.name),
                )
            }));
        }
        let tables = [seen.actions(), seen.fields(), seen.faults(), seen.left_out(), seen.cases()];
        Self { notes, tables: tables.into_iter().flatten().collect(), links, title, anchor }
    }
}

/// Names the results of links. Further results of the same link get a number.
fn numbered<'a>(found: &[&'a Conformance], name: fn(Link) -> &'static str) -> Vec<(String, &'a Conformance)> {
    let earlier = |at: usize| found[..at].iter().filter(|other| other.link == found[at].link).count();
    let name = |at: usize| match earlier(at) {
        0 => name(found[at].link).to_owned(),
        others => format!("{} ({})", name(found[at].link), others + 1),
    };
    found.iter().enumerate().map(|(at, of_link)| (name(at), *of_link)).collect()
}

impl LinkView {
    fn new(report: &Report, system: &str, [id, name]: [String; 2], found: &Conformance, anchor: String) -> Self {
        let divergence = DivergenceView::new(report, found, &anchor);
        Self {
            in_full: format!("{system}, {name}"),
            id,
            heading: format::capitalised(&name),
            name,
            does: format::link_does(found.link),
            mark: Mark::new(found.verdict.into(), format::conformance(found.verdict)),
            verdict: found.verdict,
            took: found.seconds,
            runs: format::runs(found.link, found.runs),
            steps: match found.link {
                Link::Interleavings => format::judged(found.link, found.steps),
                _ => format::count(found.steps),
            },
            seconds: format::duration(found.seconds),
            findings: findings(found),
            reservations: format::link_reservations(found),
            anchor: if divergence.is_some() { anchor } else { String::new() },
            divergence,
            command: report.link_command(found).unwrap_or_default(),
            advice: String::new(),
        }
    }

    /// Replaces the general texts of model-driven testing by those of a driver.
    fn add_driver(&mut self, details: &DriverDetails) {
        self.does = "Makes the code perform the model’s actions, in a tour and in random walks. The two must agree after each step.";
        self.runs.clone_from(&details.coverage);
        self.command = format!("{} --seed {}", self.command, details.seed);
        self.reservations = vec![format!("checked: {}", details.coverage)];
        self.reservations.extend_from_slice(&details.reservations);

        if let Some(reason) = &details.reason {
            self.set_reason(reason);
        }
        if let Some(divergence) = &mut self.divergence {
            divergence.add_driver(details, &self.command);
        }
    }

    /// Replaces the findings by the first line of a text. The other lines are advice.
    fn set_reason(&mut self, reason: &str) {
        let (finding, advice) = reason.split_once('\n').unwrap_or((reason, ""));
        self.findings = vec![finding.to_owned()];
        advice.clone_into(&mut self.advice);
    }

    /// Returns the text that follows the findings: the divergence, or else the advice.
    pub(crate) fn explanation(&self) -> String {
        self.divergence.as_ref().map_or_else(|| self.advice.clone(), ToString::to_string)
    }
}

impl CoverageView {
    /// Returns the number of rows without a count.
    fn silent(&self) -> usize {
        self.rows.iter().filter(|row| !row.seen).count()
    }
}

/// Summarises the links in a sentence; `None` if none was run.
pub(super) fn lead(report: &Report) -> Option<String> {
    let systems: BTreeSet<_> = report.conformances.iter().map(|found| &found.system).collect();
    let links: BTreeSet<_> = report.conformances.iter().map(|found| found.link).collect();
    let links: Vec<_> = links.into_iter().map(Link::name).collect();
    let (of_threads, of_steps): (Vec<_>, Vec<_>) =
        report.conformances.iter().partition(|found| found.link == Link::Interleavings);
    let steps = of_steps.iter().map(|found| found.steps).sum();
    let interleavings = of_threads.iter().map(|found| found.steps).sum();
    let threads = if of_threads.is_empty() {
        String::new()
    } else {
        format!(" and {}", format::judged(Link::Interleavings, interleavings))
    };
    (!systems.is_empty()).then(|| {
        format!(
            "{} checked by {}: {} steps{threads} of the code, in {}.",
            format::plural(systems.len(), "system", "systems"),
            format::all_of(&links),
            format::count(steps),
            format::duration(report.conformances.iter().map(|found| found.seconds).sum()),
        )
    })
}

/// Lists what keeps links from being ok.
pub(super) fn remarks(systems: &[SystemView]) -> Vec<Mark> {
    let mut remarks = Vec::new();
    for LinkView { mark, in_full, findings, .. } in systems.iter().flat_map(|system| &system.links) {
        let verdict = format::capitalised(&mark.words);
        remarks
            .extend(findings.iter().map(|finding| Mark::new(mark.tone, format!("{verdict}: {in_full}: {finding}."))));
    }
    remarks
}

/// Lists what keeps a link from being ok, each as a clause.
fn findings(found: &Conformance) -> Vec<String> {
    let mut findings = Vec::new();
    match (found.verdict, &found.divergence) {
        (ConformVerdict::Diverged, Some(FoundDivergence { evidence, .. })) if found.link == Link::ModelDrivenTests => {
            findings.push(format!("the code cannot take a step of the model: “{evidence}”"));
        }
        (ConformVerdict::Diverged, Some(FoundDivergence { at, evidence, .. })) if found.link == Link::Interleavings => {
            findings.push(format!("“{evidence}” fails in {at}"));
        }
        (ConformVerdict::Diverged, Some(FoundDivergence { at, evidence, .. })) => {
            findings.push(format!("the code takes a step that the model does not allow, at {at}: “{evidence}”"));
        }
        (ConformVerdict::Violated, Some(divergence)) => {
            findings.push(format!("“{}” fails at {}", divergence.property, divergence.at));
        }
        (ConformVerdict::Diverged | ConformVerdict::Violated, None) => {
            findings.push("a property of the code fails".to_owned());
        }
        // Its cases give the reasons, below.
        (ConformVerdict::Incomplete, _) if found.link == Link::Interleavings => {}
        (ConformVerdict::Incomplete, _) => findings.push("a limit was reached".to_owned()),
        _ => {}
    }
    let open = [ConformVerdict::Incomplete, ConformVerdict::Vacuous];
    for case in found.cases.iter().filter(|case| open.contains(&case.verdict)) {
        let word = format::conformance(case.verdict);
        let why = case.why.as_deref().unwrap_or("reason unknown");
        findings.push(format!("the case {} is {word}: {}", case.case, why.lines().collect::<Vec<_>>().join(" ")));
    }
    // A link with another verdict need not have exercised everything.
    if found.verdict == ConformVerdict::Vacuous {
        let names = format::all_of(&found.unwitnessed);
        if found.link == Link::Interleavings && !found.unwitnessed.is_empty() {
            findings.push(format!("no case calls {names}"));
        } else if !found.unwitnessed.is_empty() {
            findings.push(format!("action never witnessed: {names}"));
        }
        let silent = found.fired.iter().filter(|(_, times)| **times == 0);
        let silent: Vec<_> = silent.map(|(fault, _)| fault.to_string()).collect();
        if !silent.is_empty() {
            findings.push(format!("fault never injected: {}", silent.join(", ")));
        }
        if findings.is_empty() {
            findings.push("a property or action was never exercised".to_owned());
        }
    }
    findings
}

/// Coverage by the links of one system.
struct Seen<'a> {
    anchor: &'a str,
    title: &'a str,
    links: Vec<(String, &'a Conformance)>,
}

impl Seen<'_> {
    fn actions(&self) -> Option<CoverageView> {
        let (anchor, caption) = (format!("{}-actions", self.anchor), self.caption_of_actions());
        let witnessed = |found: &Conformance| counts(&found.witnessed, |&kind| kind.to_owned());
        let table = self.table(anchor, "Model action", caption, witnessed)?;
        let summary = match (table.rows.len(), table.silent()) {
            (1, 0) => "The only model action was witnessed".to_owned(),
            (all, 0) => format!("All {all} model actions were witnessed"),
            (all, silent) => format!("{silent} of {all} model actions were never witnessed"),
        };
        Some(CoverageView { summary, ..table })
    }

    fn caption_of_actions(&self) -> String {
        let asked = |link| self.links.iter().any(|(_, found)| found.link == link);
        let silent = self.links.iter().filter(|(_, found)| found.witnessed.is_empty());
        let silent: Vec<_> = silent.map(|(name, _)| name).collect();
        let mut caption = format!("Steps of {} that each model action explained.", self.title);
        if asked(Link::ModelDrivenTests) {
            caption += " Model-driven tests count the model’s steps that the code took.";
        }
        match silent.as_slice() {
            [] => caption,
            several => format!("{caption} Not counted by {}.", format::all_of(several)),
        }
    }

    fn fields(&self) -> Option<CoverageView> {
        let caption = format!("Comparisons of {} with each field of the model’s state", self.title);
        let compared = |found: &Conformance| counts(&found.compared, |&field| field.to_owned());
        let anchor = format!("{}-fields", self.anchor);
        let table = self.table(anchor, "State field", caption, compared)?;
        let names: Vec<_> = table.rows.iter().map(|row| row.name.as_str()).collect();
        let fields = if names.len() == 1 { "field" } else { "fields" };
        let mut summary = format!("Compared state {fields}: {}", format::all_of(&names));
        if self.links.iter().any(|(_, found)| found.link == Link::Refinement) {
            summary += "; refinement compares whole states at every step";
        }
        Some(CoverageView { summary, ..table })
    }

    fn faults(&self) -> Option<CoverageView> {
        let caption = format!("How often each injected fault had an effect in simulated runs of {}", self.title);
        let fired = |found: &Conformance| counts(&found.fired, ToString::to_string);
        let table = self.table(format!("{}-faults", self.anchor), "Fault", caption, fired)?;
        let summary = match (table.rows.len(), table.silent()) {
            (all, 0) => format!("All {all} kinds of fault were injected"),
            (all, silent) => format!("{silent} of {all} kinds of fault never injected"),
        };
        Some(CoverageView { summary, ..table })
    }

    fn left_out(&self) -> Option<CoverageView> {
        let caption = format!("Steps of the model that {} does not take, by design", self.title);
        let reasons = |found: &Conformance| counts(&found.left_out, |&reason| reason.to_owned());
        let table = self.table(format!("{}-left-out", self.anchor), "Reason", caption, reasons)?;
        let steps = self.links.iter().flat_map(|(_, found)| found.left_out.values()).sum::<u64>();
        let summary = format!(
            "{} left out by design, for {}",
            format::plural(usize::try_from(steps).unwrap_or(usize::MAX), "model step", "model steps"),
            format::plural(table.rows.len(), "reason", "reasons")
        );
        Some(CoverageView { summary, ..table })
    }

    /// Returns the cases of concurrent code.
    fn cases(&self) -> Option<CoverageView> {
        let cases: Vec<_> = self.links.iter().flat_map(|(_, found)| &found.cases).collect();
        let row = |case: &&CaseResult| {
            let recorded = case.recorded.filter(|_| case.differs_from_record());
            let recorded = recorded.map_or_default(|recorded| format!("; recorded: {}", format::count(recorded)));
            let counts = vec![
                format::case(case.verdict).to_owned(),
                format::interleavings(case) + &recorded,
                format::count(case.histories),
                format::duration(case.seconds),
            ];
            CountsView { name: case.case.to_owned(), counts, seen: true }
        };
        let interleavings = cases.iter().map(|case| case.interleavings).sum();
        let summary = format!(
            "{} of concurrent code, {}",
            format::plural(cases.len(), "case", "cases"),
            format::judged(Link::Interleavings, interleavings)
        );
        let limits = limits(cases.iter().copied()).join("; ");
        let limits = if limits.is_empty() { limits } else { format!(". Limits: {limits}") };
        let columns = ["Verdict", "Interleavings", "Histories", "Time"].map(ToOwned::to_owned).to_vec();
        (!cases.is_empty()).then(|| CoverageView {
            anchor: format!("{}-cases", self.anchor),
            summary,
            caption: format!("Cases of concurrent code in {}{limits}", self.title),
            what: "Case",
            columns,
            rows: cases.iter().map(row).collect(),
            texts: true,
        })
    }

    /// Builds a table with a column for each link that has counts; `None` if there is none.
    fn table(
        &self,
        anchor: String,
        what: &'static str,
        caption: String,
        counts: impl Fn(&Conformance) -> Counted,
    ) -> Option<CoverageView> {
        let columns = self.links.iter().map(|(name, found)| (name, counts(found)));
        let columns: Vec<_> = columns.filter(|(_, counted)| !counted.is_empty()).collect();
        let mut rows: Vec<&String> = Vec::new();
        for (row, _) in columns.iter().flat_map(|(_, counted)| counted) {
            if !rows.contains(&row) {
                rows.push(row);
            }
        }
        let times = |row: &String, counted: &Counted| counted.iter().find(|(of, _)| of == row).map(|(_, times)| *times);
        let row = |row: &String| CountsView {
            name: row.clone(),
            counts: columns.iter().map(|(_, counted)| in_words(times(row, counted))).collect(),
            seen: columns.iter().any(|(_, counted)| times(row, counted) > Some(0)),
        };
        let rows: Vec<_> = rows.into_iter().map(row).collect();
        let columns = columns.iter().map(|(name, _)| format::capitalised(name)).collect();
        (!rows.is_empty()).then_some(CoverageView {
            anchor,
            summary: String::new(),
            caption,
            what,
            columns,
            rows,
            texts: false,
        })
    }
}

/// Counts of a link, by name.
type Counted = Vec<(String, u64)>;

fn counts<K>(counted: &BTreeMap<K, u64>, name: impl Fn(&K) -> String) -> Counted {
    counted.iter().map(|(key, &times)| (name(key), times)).collect()
}

fn in_words(times: Option<u64>) -> String {
    match times {
        None => "not counted".to_owned(),
        Some(0) => "never".to_owned(),
        Some(times) => format::count(times),
    }
}
