//! The message of a failed test, and the files that it refers to.

use crate::Finding;
use crate::finding::NO_STEP;
use proofmark_conform::alignment::{AlignedEvent, AlignmentVerdict};
use proofmark_conform::external_trace::{Input, TraceResult, Traces, VERSION};
use proofmark_conform::gaps::{self, Accepted};
use proofmark_conform::outcome::{ConformVerdict, FoundDivergence};
use proofmark_export::write_trace_page;
use proofmark_mapping_raft_traces::RaftTraces;
use std::fs;
use std::path::Path;

/// Returns the report for a trace that is not valid, or for a run with another finding. Writes the trace to `file`, and
/// its page next to it. A broken rule takes precedence over the finding, which is often its consequence, and both over
/// the gaps of the trace.
pub(crate) fn report(trace: &str, finding: Option<&Finding>, accepted: &Accepted, file: &Path) -> Option<String> {
    let name = file.display().to_string();
    let text = format!("{{\"trace\":{VERSION},\"model\":\"raft\"}}\n{trace}");
    let mut followed = match (RaftTraces.judge(&[Input::text(&name, &text)]), finding) {
        (Ok(followed), _) => followed,
        // The run has failed before its first event.
        (Err(_), Some(Finding { evidence, explanation })) if trace.is_empty() => {
            return Some(format!("{evidence}: {explanation}"));
        }
        (Err(error), _) => return Some(format!("the trace cannot be checked: {error}")),
    };
    match (followed.found.verdict, finding) {
        (ConformVerdict::Ok | ConformVerdict::Vacuous, Some(finding)) => end_with(&mut followed, finding),
        (ConformVerdict::Ok, None) => return refuse_gaps(&followed, accepted),
        (ConformVerdict::Vacuous, None) => return Some(format!("vacuous: {NO_STEP}")),
        _ => {}
    }
    let before = followed.before().join("\n  ");
    let write = || {
        fs::write(file, &text)?;
        followed.beside.map(|beside| write_trace_page(&followed.found, file, &name, beside)).transpose()
    };
    let kept = match write() {
        Ok(Some(page)) => {
            let page = page.display();
            format!("the trace is in {name}\nto see each event beside the rules, open {page} in a browser")
        }
        Ok(None) => format!("the trace is in {name}"),
        Err(error) => format!("the trace cannot be written to {name}: {error}"),
    };
    let Some(found) = &followed.found.divergence else {
        return Some(format!("the trace is neither valid nor wrong: the check is incomplete; {kept}"));
    };
    let [event, why] = [&found.event, &found.explanation].map(|text| text.as_deref().unwrap_or_default());
    Some(format!("{}: {why}\n  {event}\nThe events before it:\n  {before}\n{kept}", found.evidence))
}

/// Returns the report for a valid trace whose gaps are not all accepted.
fn refuse_gaps(followed: &TraceResult, accepted: &Accepted) -> Option<String> {
    let mut gaps = gaps::trace::of(followed);
    if followed.missing.iter().any(|variable| variable == "digest") {
        let reason = "the check assumed that the state machines agree, since no applied entry is recorded";
        gaps.push(gaps::trace::ASSUMPTION.gap_of("digests", reason));
    }
    accepted.check(&gaps).err().map(|refusal| format!("{}: {}", refusal.verdict.name(), refusal.text))
}

/// Adds a finding to a valid trace as its last event, so that the report and the page show it like a broken rule.
fn end_with(followed: &mut TraceResult, Finding { evidence, explanation }: &Finding) {
    followed.found.verdict = ConformVerdict::Diverged;
    followed.found.divergence = Some(FoundDivergence {
        at: "the end of the trace".to_owned(),
        property: evidence.clone(),
        evidence: evidence.clone(),
        event: Some(LAST_EVENT.to_owned()),
        explanation: Some(explanation.clone()),
        ..FoundDivergence::default()
    });
    if let Some(beside) = &mut followed.beside {
        beside.verdict = AlignmentVerdict::Diverges(beside.events.len(), explanation.clone());
        #[expect(clippy::default_trait_access, reason = "the type is in a crate that this one does not name")]
        let scene = Default::default();
        beside.events.push(AlignedEvent { event: LAST_EVENT.to_owned(), scene, instances: Vec::new() });
    }
}

const LAST_EVENT: &str = "the run ends";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_finding_beside_a_valid_trace_is_reported_with_its_page() {
        let start = "{\"node\":\"a\",\"action\":\"Start\",\"state\":{\"voters\":[\"a\"]}}\n";
        assert_eq!(Finding::of_run(start, None, true, "1 s").unwrap().evidence, "vacuous");
        assert_eq!(Finding::of_run(start, Some("it ends"), true, "1 s").unwrap().evidence, "panic");

        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("raft.jsonl");
        let trace = &format!("{start}{}\n", r#"{"node":"a","state":{"role":"candidate","current_term":1}}"#);
        let refusal = report(trace, None, &Accepted::default(), &file).unwrap();
        assert!(refusal.ends_with(r#"`.accept(["assumption:syncs", "assumption:digests"])`."#), "{refusal}");

        let mut accepted = Accepted::default();
        accepted.extend(["assumption"]);
        let finding = |has_settled| Finding::of_run(trace, None, has_settled, "1 s");
        let report_of = |has_settled| report(trace, finding(has_settled).as_ref(), &accepted, &file);
        assert_eq!(report_of(true), None);
        assert!(!file.exists());

        let message = report_of(false).unwrap();
        assert!(message.starts_with("liveness: no command") && message.contains("node a: Start"), "{message}");
        let page = fs::read_to_string(directory.path().join("raft.jsonl.html")).unwrap();
        assert!(page.contains("\"verdict\":\"diverges\"") && page.contains("no command is answered"));
    }
}
