//! Executions that the explorers leave out.

use super::{CaseResult, Explorer};
use proofmark_check::text::plural;

/// Returns the limits of the explorers that ran these cases, one sentence each: the check of interleavings misses a bug
/// that shows only beyond them.
///
/// Sources: the section *Unsupported features* in the README of loom 0.7, and the documentation of `sync::atomic` of
/// shuttle 0.9.
pub fn limits<'a>(cases: impl IntoIterator<Item = &'a CaseResult>) -> Vec<String> {
    let (loom, shuttle): (Vec<_>, Vec<_>) =
        cases.into_iter().partition(|case| matches!(case.explorer, Explorer::Loom { .. }));
    let mut limits = Vec::new();
    let bounds: Vec<_> = loom.iter().filter_map(|case| case.explorer.preemptions()).collect();
    if let (Some(&least), Some(&most)) = (bounds.iter().min(), bounds.iter().max()) {
        let range = if least == most { String::new() } else { format!("{least} to ") };
        let (bounded, cases) = (bounds.len(), plural(loom.len(), "case", "cases"));
        let preemptions = plural(most, "preemption", "preemptions");
        limits.push(format!("loom: {bounded} of {cases} with at most {range}{preemptions} per interleaving"));
    }
    if !loom.is_empty() {
        limits.push("loom: no load buffering (a load that returns a value stored later)".to_owned());
    }
    if !shuttle.is_empty() {
        limits.push("shuttle: random interleavings, every atomic access sequentially consistent".to_owned());
    }
    limits
}

#[cfg(test)]
mod tests {
    use super::*;
    use proofmark_base::Verdict;

    fn case(explorer: Explorer) -> CaseResult {
        CaseResult {
            case: "pair",
            explorer,
            threads: 2,
            interleavings: 9,
            recorded: None,
            histories: 2,
            verdict: Verdict::Ok,
            evidence: None,
            why: None,
            seconds: 0.0,
        }
    }

    #[test]
    fn only_explorers_that_ran_have_limits() {
        assert_eq!(limits(&[]), Vec::<String>::new());
        assert_eq!(limits(&[case(Explorer::Shuttle { schedules: 9 })]).len(), 1);
        assert_eq!(limits(&[case(Explorer::Loom { preemptions: None })]).len(), 1);
    }

    #[test]
    fn bounds_on_preemptions_are_told() {
        let [of_three, of_two] = [Some(3), Some(2)].map(|preemptions| case(Explorer::Loom { preemptions }));
        let first = |cases: &[CaseResult]| limits(cases).remove(0);
        let told = "loom: 2 of 3 cases with at most 2 to 3 preemptions per interleaving";
        assert_eq!(first(&[of_three.clone(), of_two, case(Explorer::Loom { preemptions: None })]), told);
        assert_eq!(first(&[of_three]), "loom: 1 of 1 case with at most 3 preemptions per interleaving");
    }
}
