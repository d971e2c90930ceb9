//! The gaps of recorded histories, traces, links and pins.

pub use proofmark_base::gaps::{Accepted, Gap, Kind, Refusal, Spelling};

/// The gaps of `history`. Each has the verdict of a history that lacks a required observation.
pub mod history {
    use proofmark_base::gaps::{Gap, Kind};
    use proofmark_history::Gap as Found;

    proofmark_base::gap_kinds! {
        UNREAD_COUNTER = "unread-counter", Incomplete,
            "Let the clients read the counter, at least once after the last `add`.";
        NO_TRANSFERS = "no-transfers", Incomplete,
            "Let the clients transfer money between their reads.";
        UNCHECKED_TOTAL = "unchecked-total", Incomplete,
            "Give the expected total with `--total`, or read the balances again.";
        UNSEEN_UPDATES = "unseen-updates", Incomplete,
            "A system that drops all updates would pass too. Read again after the last update.";
        FEW_SUCCESSES = "few-successes", Incomplete,
            "Check why the operations fail, and give the system time between faults.";
        NO_FINAL_READS = "no-final-reads", Incomplete,
            "Read from each node after the system has converged, and mark those reads as `final`.";
        UNCHECKED_ORDER = "unchecked-order", Incomplete,
            "Record the times with a finer clock, as numbers or as dates such as 2026-01-31 12:00:00.125.";
        OVERLAPPING_OPERATIONS = "overlapping-operations", Incomplete,
            "Check the clock, and give each concurrent client its own `process`.";
        CUT_OFF_LINE = "cut-off-line", Incomplete,
            "If the line is complete, end it with a line break.";
        SKIPPED_LINES = "skipped-lines", Incomplete,
            "Repair the line if it is an event. Otherwise remove the lines that are not events.";
    }

    /// Returns the gap that a checker has described in a sentence.
    pub fn of(found: Found, sentence: &str) -> Gap {
        let mut clause = sentence.trim_end_matches('.').to_owned();
        if let Some(first) = clause.get_mut(..1) {
            first.make_ascii_lowercase();
        }
        kind(found).gap(clause)
    }

    fn kind(found: Found) -> Kind {
        match found {
            Found::UnreadCounter => UNREAD_COUNTER,
            Found::NoTransfers => NO_TRANSFERS,
            Found::UncheckedTotal => UNCHECKED_TOTAL,
            Found::UnseenUpdates => UNSEEN_UPDATES,
            Found::FewSuccesses => FEW_SUCCESSES,
            Found::NoFinalReads => NO_FINAL_READS,
            Found::UncheckedOrder => UNCHECKED_ORDER,
            Found::OverlappingOperations => OVERLAPPING_OPERATIONS,
            Found::CutOffLine => CUT_OFF_LINE,
            Found::SkippedLines => SKIPPED_LINES,
        }
    }
}

/// The gaps of `trace`.
pub mod trace {
    use crate::external_trace::TraceResult;
    use proofmark_base::Verdict;
    use proofmark_base::gaps::Gap;
    use proofmark_check::text::plural;

    proofmark_base::gap_kinds! {
        ASSUMED_STEP = "assumed-step", Incomplete,
            "The program may have omitted such a step. Record it, if the program can see it.";
        ASSUMPTION = "assumption", Incomplete,
            "Record the events that would show this.";
        SKIPPED_LINES = "skipped-lines", Incomplete,
            "Check that no event is among the skipped lines, or filter them out.";
    }

    /// Returns the gaps of a trace. It has none unless it conforms.
    pub fn of(result: &TraceResult) -> Vec<Gap> {
        if result.found.verdict != Verdict::Ok {
            return Vec::new();
        }
        let steps = result.assumed_steps.iter().flatten().map(|(action, &times)| {
            let steps = plural(times as usize, "step", "steps");
            ASSUMED_STEP.gap_of(action, format!("the check assumed {steps} of `{action}`"))
        });
        let assumptions = result.assumptions.iter();
        let assumptions =
            assumptions.map(|(name, clause)| ASSUMPTION.gap_of(name, format!("the check assumed that {clause}")));
        let skipped = result.skipped.iter().map(|skipped| SKIPPED_LINES.gap(format!("the check {skipped}")));
        steps.chain(assumptions).chain(skipped).collect()
    }
}

/// The gaps of the links of a system.
pub mod link {
    use crate::outcome::{Conformance, UNJUDGED};
    use proofmark_base::Verdict;
    use proofmark_base::gaps::Gap;
    use proofmark_check::text::count;

    proofmark_base::gap_kinds! {
        UNJUDGED_STEPS = "unjudged-steps", Incomplete,
            "`Protocol::fitted` found them beyond the model's range. Widen that range, or shift their numbers into it.";
    }

    /// Returns the gap of simulated runs that conform. They are a sample, so it is enough that most steps were judged.
    pub fn of_runs(found: &Conformance) -> Option<Gap> {
        unjudged_steps(found, found.steps / 2)
    }

    /// Returns the gap of a recorded trace that conforms. Each of its steps must be judged.
    pub fn of_trace(found: &Conformance) -> Option<Gap> {
        unjudged_steps(found, 0)
    }

    fn unjudged_steps(found: &Conformance, allowed: u64) -> Option<Gap> {
        let unjudged = *found.left_out.get(UNJUDGED)?;
        if found.verdict != Verdict::Ok || unjudged <= allowed {
            return None;
        }
        let (unjudged, all) = (count(unjudged), count(found.steps));
        Some(UNJUDGED_STEPS.gap(format!("the check skipped {unjudged} of {all} steps")))
    }
}

/// The gaps of a stored counterexample.
pub mod pin {
    proofmark_base::gap_kinds! {
        UNMATCHED_ACTION = "unmatched-action", Incomplete,
            "Rename the action in the file too, or remove the file if the model no longer has it.";
    }
}
