//! Sorts the failures of a campaign: those that load may explain, and those that it has seen before.

use super::pool::Finished;
use crate::report::Report;
use crate::run::Run;
use crate::verdict::{Finding, gaps_of};
use proofmark_base::Verdict;
use proofmark_history::durability::{DIRTY_READ, LOST_ELEMENT};
use proofmark_scenario::run::Rule;
use proofmark_scenario::search::{Distinct, Signature};

/// The distinct failures so far.
#[derive(Default)]
pub(super) struct KnownFailures(Distinct<()>);

impl KnownFailures {
    /// Returns whether a run has failed like an earlier one.
    pub(super) fn contains(&self, run: &Run) -> bool {
        signature(run).is_some_and(|signature| self.0.contains(&signature))
    }

    pub(super) fn add(&mut self, run: &Run) {
        if let Some(signature) = signature(run) {
            self.0.add(signature, ());
        }
    }
}

impl Finished {
    /// Returns whether the other clusters may have caused the result.
    pub(super) fn is_suspect(&self) -> bool {
        let depends_on_load = match &self.result {
            Ok(run) => depends_on_load(&run.report),
            Err(_) => self.job.time_since_faults_began().is_none(),
        };
        depends_on_load && self.clusters > 1
    }

    pub(super) fn has_stalled_alone(&self) -> bool {
        self.result.as_ref().is_ok_and(|run| run.report.record.has_stalled_alone)
    }

    pub(super) fn verdict(&self) -> Option<Verdict> {
        self.result.as_ref().ok().map(|run| run.report.verdict())
    }

    pub(super) fn rule(&self) -> Option<&str> {
        self.result.as_ref().ok()?.report.rule()
    }

    /// Returns the broken rule, or else the verdict, or `error`.
    pub(super) fn outcome(&self) -> &str {
        self.rule().or(self.verdict().map(Verdict::name)).unwrap_or("error")
    }
}

/// Returns whether a busy machine can cause this verdict. It cannot invent an anomaly.
pub(super) fn depends_on_load(report: &Report) -> bool {
    let record = &report.record;
    match report.verdict() {
        _ if report.findings.iter().any(|finding| finding.verdict == Verdict::Diverged) => false,
        Verdict::NotRecovered => !record.has_stalled_alone,
        Verdict::Incomplete => record.is_starved || report.progress.starved.is_some(),
        Verdict::Vacuous => !record.bypasses_links && record.accepted.check(&gaps_of(record)).is_ok(),
        _ => report.is_exit() && record.deaths.iter().all(|death| death.was_killed),
    }
}

/// Makes a run *incomplete* for this reason. Its findings stay in the report, but break no rule.
pub(super) fn leave_undecided(report: &mut Report, reason: &str) {
    report.findings.retain(|finding| finding.verdict != Verdict::Interrupted);
    for finding in &mut report.findings {
        finding.verdict = finding.verdict.max(Verdict::Incomplete);
        finding.rule = None;
    }
    report.findings.insert(0, Finding::new(Verdict::Incomplete, reason));
}

/// Returns the broken rule, for comparisons between runs. Timing decides whether a lost element was acknowledged, so
/// both of its anomalies count as one.
pub(super) fn comparable_rule(run: &Run) -> Option<Rule> {
    match run.report.findings.first()?.rule.clone()? {
        Rule::Anomaly(name) if name == DIRTY_READ => Some(Rule::Anomaly(LOST_ELEMENT.to_owned())),
        rule => Some(rule),
    }
}

fn signature(run: &Run) -> Option<Signature> {
    let rule = comparable_rule(run)?;
    let origin = without_particulars(run.report.origin(), &run.report.record.nodes);
    // Timing is not repeated, so a run that passes without a class of fault would not show that the failure needs it.
    Some(Signature::of(&rule, &origin, &run.plan, |_| true))
}

/// Returns the words of a logged line that are the same in each run: no numbers, paths of data or names of nodes.
fn without_particulars(line: &str, nodes: &[String]) -> String {
    let mut kept = Vec::new();
    for phrase in line.split([' ', '"', '\'']).filter(|phrase| !phrase.contains(crate::site::DIRECTORY_PREFIX)) {
        if is_place_in_source(phrase) {
            kept.push(phrase);
            continue;
        }
        let words = phrase.split(|letter: char| !letter.is_alphanumeric());
        let words = words.filter(|word| !word.is_empty() && word.chars().all(char::is_alphabetic));
        kept.extend(words.filter(|word| nodes.iter().all(|node| node != word)));
    }
    kept.join(" ")
}

/// Returns whether a phrase is like `src/log.rs:12:5`.
fn is_place_in_source(phrase: &str) -> bool {
    let Some((file, line)) = phrase.split_once(':') else { return false };
    let has_extension = file.rsplit_once('.').is_some_and(|(_, extension)| extension.starts_with(char::is_alphabetic));
    has_extension && line.starts_with(char::is_numeric)
}

#[cfg(test)]
mod tests {
    #[test]
    fn an_origin_keeps_its_words_and_its_place_in_the_source() {
        let line = "12:00:01 east 8e9e05 log.go:12: tocommit(71) of 10.0.0.1:80 is not in /tmp/proofmark-faults-aB/wal";
        assert_eq!(super::without_particulars(line, &["east".to_owned()]), "log.go:12: tocommit of is not in");
    }
}
