//! Reports of a run: an HTML page, `JUnit` XML, and annotations and a job summary for GitHub.
//!
//! Each format is a pure function of a [`Report`], so the same run gives the same bytes. The command line reads the
//! clock, the environment and the machine. A report takes its facts from typed fields, and not from the words that the
//! results have for people.

mod driver;
mod files;
pub mod format;
pub mod github;
pub mod histories;
pub mod html;
pub mod junit;
mod reservations;
pub mod size;
#[cfg(test)]
mod tests;
mod tone;
mod view;

pub use driver::DriverDetails;
pub use files::{Files, file_in_report};
pub use proofmark_check::text::count;
pub use proofmark_registry::{WriteError, write_atomically};
pub use reservations::Reservation;
pub(crate) use tone::Tone;

use format::link_option;
use proofmark_check::Cut;
use proofmark_check::verdict::{JudgedProperty, Judgement, PropertyVerdict, Verdict};
use proofmark_conform::links::Link;
use proofmark_conform::outcome::{ConformVerdict, Conformance};
use proofmark_registry::mutants::{MutantResult, MutantVerdict};
use proofmark_vocabulary::{Counts, Value};
use std::collections::BTreeMap;

/// Results of one run.
#[derive(Clone, Debug, Default)]
pub struct Report {
    /// The run itself.
    pub run: Run,
    /// Checks of models, each at one bound, in the order of the run.
    pub checks: Vec<Checked>,
    /// Results of links, one for each system and link, in the order of the run.
    pub conformances: Vec<Conformance>,
    /// Results of mutants, one for each mutant and link; empty if the run planted none.
    pub mutants: Vec<MutantResult>,
    /// Pages that show a counterexample step by step, by its ID. Some counterexamples may have none.
    pub pages: BTreeMap<String, String>,
    /// Diagrams by the IDs of their counterexamples.
    pub diagrams: html::Diagrams,
    /// The saved failures in the report's directory.
    pub files: Files,
    /// The name of each system's model, by the name of the system. One page shows both.
    pub models: BTreeMap<String, String>,
    /// The suite of each result of a service, by the name in that result, such as `kv.simulator on paxos`.
    pub suites: BTreeMap<String, String>,
    /// The details of each driver that ran, by its name.
    pub drivers: BTreeMap<String, DriverDetails>,
    /// The text about the gaps that a link has left open, by the name of its system or model, and the link.
    pub gaps: BTreeMap<(String, Link), String>,
    /// The checks that the options of the run have excluded, such as `3 larger bounds`.
    pub left_out: Vec<String>,
    /// Remarks that qualify the results. Each format shows all of them.
    pub reservations: Vec<Reservation>,
}

/// Command, time and machine of a run.
#[derive(Clone, Debug, Default)]
pub struct Run {
    /// Name of the program, with which every command in the report begins.
    pub program: String,
    /// Command line as typed.
    pub command: String,
    /// Version of the program.
    pub version: String,
    /// Start time as shown.
    pub started: String,
    /// Duration in seconds.
    pub seconds: f64,
    /// Machine on which it ran.
    pub machine: Machine,
    /// Options that select properties, such as `--property agreement`. The commands in the report repeat them.
    pub selection: Vec<String>,
    /// Other options of every check that a judgement does not contain, such as `--max-states 1000`. The commands repeat
    /// them too.
    pub options: Vec<String>,
    /// Work that was not done, as a clause such as `2 of 9 bounds were not checked`; `None` if the run was completed.
    pub undone: Option<String>,
}

/// Machine of a run.
#[derive(Clone, Debug, Default)]
pub struct Machine {
    /// Number of processors available to the run.
    pub cores: usize,
    /// Operating system and architecture, such as `linux x86_64`.
    pub system: String,
}

/// Check of a model at a bound, with the descriptions of both.
#[derive(Clone, Debug)]
pub struct Checked {
    /// Result of the check.
    pub judgement: Judgement,
    /// Description of the model and its source; may be empty.
    pub about: String,
    /// Purpose of the bound; may be empty.
    pub purpose: String,
    /// Constants of the bound, without changes by `--set`.
    pub constants: BTreeMap<String, Value>,
    /// Recorded state counts of an exhaustive search with these constants.
    pub recorded: Option<Counts>,
}

/// Result of a run as a whole: the worst of its parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Conclusion {
    /// All checks passed, exhaustively within the bounds.
    Ok,
    /// A property, an action or a kind of fault was never exercised.
    Vacuous,
    /// A search stopped early and found no violation.
    Incomplete,
    /// A mutant gave an unexpected result: it survived, or the wrong evidence reported it.
    Survived,
    /// The code diverges from its model.
    Diverged,
    /// A property of a model or of the code is violated.
    Violated,
    /// Nothing was checked.
    Nothing,
}

impl Report {
    /// Returns the worst result of the run: a violation, a divergence, an unexpected result of a mutant, *incomplete*,
    /// *vacuous*, in this order. A run that checked nothing is never *ok*.
    pub fn conclusion(&self) -> Conclusion {
        let checked = |verdict| self.checks.iter().any(|check| check.judgement.verdict == verdict);
        let linked = |verdict| self.conformances.iter().any(|found| found.verdict == verdict);
        let mut unforeseen = self.mutants.iter().filter(|mutant| !mutant.foreseen).map(|mutant| mutant.verdict);
        let undecided = unforeseen.clone().any(|verdict| verdict == MutantVerdict::Incomplete);
        if checked(Verdict::Violated) || linked(ConformVerdict::Violated) {
            Conclusion::Violated
        } else if linked(ConformVerdict::Diverged) {
            Conclusion::Diverged
        } else if unforeseen.any(|verdict| verdict != MutantVerdict::Incomplete) {
            Conclusion::Survived
        } else if checked(Verdict::Incomplete)
            || linked(ConformVerdict::Incomplete)
            || undecided
            || self.run.undone.is_some()
        {
            Conclusion::Incomplete
        } else if checked(Verdict::Vacuous) || linked(ConformVerdict::Vacuous) {
            Conclusion::Vacuous
        } else if self.checks.is_empty() && self.conformances.is_empty() && self.mutants.is_empty() {
            Conclusion::Nothing
        } else {
            Conclusion::Ok
        }
    }

    /// Returns the options by which the run selected properties; `None` if it checked all.
    fn selection(&self) -> Option<String> {
        if self.run.selection.is_empty() { None } else { Some(self.run.selection.join(" ")) }
    }

    /// Returns the properties of all checks, each with its check.
    fn properties(&self) -> impl Iterator<Item = (&Checked, &JudgedProperty)> {
        self.checks.iter().flat_map(|check| check.judgement.properties.iter().map(move |property| (check, property)))
    }

    /// Returns the file of the page that shows a counterexample step by step; empty if there is none.
    fn page_of(&self, id: &str) -> String {
        if self.pages.contains_key(id) { html::file(id) } else { String::new() }
    }

    /// Returns the number of properties with this verdict.
    fn count(&self, verdict: PropertyVerdict) -> usize {
        self.properties().filter(|(_, property)| property.verdict == verdict).count()
    }

    /// Returns the results of mutants of models, each from the check of its model.
    fn mutants_of_models(&self) -> impl Iterator<Item = &MutantResult> {
        self.mutants.iter().filter(|mutant| mutant.link == Link::Model)
    }

    /// Returns the results of links for mutants of code or, with `in_guards`, for wrong guards of a system's model.
    fn mutants_of_links(&self, in_guards: bool) -> impl Iterator<Item = &MutantResult> {
        self.mutants.iter().filter(move |mutant| mutant.link != Link::Model && mutant.guard.is_some() == in_guards)
    }

    /// Returns the command that repeats a check.
    fn command(&self, check: &Checked) -> String {
        let Judgement { model, bound, constants, engine, threads, mutant, symmetry, .. } = &check.judgement;
        let changed = constants.iter().filter(|(name, value)| check.constants.get(*name) != Some(value));
        let mut words = vec![format!("{} check {model} --bound {bound}", self.run.program)];
        words.extend(format::changes(changed, mutant.as_deref()));
        words.extend((*engine != "native").then(|| format!("--engine {engine}")));
        words.extend(symmetry.then(|| "--symmetry".to_owned()));
        words.push(format!("--threads {threads}"));
        words.extend(self.run.selection.iter().chain(&self.run.options).cloned());
        words.join(" ")
    }

    /// Returns the command that runs the same link on a mutant again.
    fn mutant_command(&self, judged: &MutantResult) -> String {
        let program = &self.run.program;
        let MutantResult { target, mutant, bound, link, .. } = judged;
        match link {
            Link::Model => format!("{program} check {target} --bound {bound} --mutant {mutant}"),
            // No command plants a single wrong guard.
            _ if judged.guard.is_some() => format!("{program} mutants {target}"),
            link => format!("{program} conform {target} {} --mutant {mutant}", link_option(*link)),
        }
    }

    /// Returns the command that runs a link again: for a divergence in a simulated run, with its seed alone. `None` if
    /// the report does not know the input, which is a trace from a file or a single seed.
    fn link_command(&self, found: &Conformance) -> Option<String> {
        let Conformance { system, link, mutant, runs, divergence, .. } = found;
        let system = self.suites.get(system).unwrap_or(system);
        let mut words = vec![format!("{} conform {system} {}", self.run.program, link_option(*link))];
        words.extend(format::changes::<&str, &str>([], mutant.as_deref()));
        if matches!(link, Link::TraceValidation | Link::ClientHistories) {
            words.push(match divergence {
                Some(divergence) if divergence.is_guided => format!("--guided --seeds {runs}"),
                Some(divergence) => format!("--seed {}", divergence.seed?),
                None if *runs > 1 => format!("--seeds {runs}"),
                None => return None,
            });
        }
        Some(words.join(" "))
    }
}

impl Checked {
    /// Returns the recorded counts if they are comparable: the search was exhaustive, by the native engine, with the
    /// bound's own constants, without a planted bug and without symmetry reduction.
    fn comparable(&self) -> Option<Counts> {
        let judgement = &self.judgement;
        let same = judgement.complete
            && judgement.engine == "native"
            && judgement.mutant.is_none()
            && !judgement.symmetry
            && judgement.constants == self.constants;
        self.recorded.filter(|_| same)
    }

    /// Returns the recorded state counts if the search found others.
    pub fn other_recorded_counts(&self) -> Option<Counts> {
        let Judgement { generated, distinct, .. } = self.judgement;
        let depth = self.judgement.known_depth();
        let differs =
            |recorded: &Counts| *recorded != Counts { generated, distinct, depth: depth.unwrap_or(recorded.depth) };
        self.comparable().filter(differs)
    }

    /// Returns whether the search stopped at a violation, as it was asked to. Its early end is then no further failure.
    fn has_failed_fast(&self) -> bool {
        self.judgement.verdict == Verdict::Violated && self.judgement.ended_by == Some(Cut::FirstViolation)
    }

    /// Returns the reason why the check is incomplete, as a clause; `None` if it is not.
    fn doubt(&self) -> Option<String> {
        let Judgement { cut, ended_by, properties, engine, .. } = &self.judgement;
        match cut {
            // The words for these two are no whole clause, as in "interrupted".
            Some(cut) if matches!(ended_by, Some(Cut::FirstViolation | Cut::Interrupted)) => {
                Some(format!("the search was {cut}"))
            }
            Some(cut) => Some(cut.clone()),
            None => {
                let unknown = properties.iter().filter(|property| property.verdict == PropertyVerdict::Unknown);
                let names: Vec<_> = unknown.map(|property| format!("“{}”", property.name)).collect();
                (!names.is_empty()).then(|| format!("the {engine} engine does not check {}", names.join(", ")))
            }
        }
    }

    /// Returns the model, its bound and its planted bug, for titles.
    fn title(&self) -> String {
        let Judgement { model, bound, mutant, .. } = &self.judgement;
        match mutant {
            Some(mutant) => format!("{model} at {bound}, with the bug {mutant} planted"),
            None => format!("{model} at {bound}"),
        }
    }
}
