//! Verdicts, links and numbers in words.

pub use proofmark_check::text::{
    all_of, bytes, capitalised, changes, count, duration, median, plural, probability, prose, rate,
};
pub use proofmark_engine::internal::explanation::{explanation, reason_and_state};
pub use proofmark_engine::internal::verdict::{boundary_reservation, partly_tested};

use proofmark_check::verdict::{Judgement, PropertyVerdict, Verdict};
use proofmark_conform::interleave::{CaseResult, Explorer};
use proofmark_conform::links::Link;
use proofmark_conform::outcome::{ConformVerdict, Conformance};
use proofmark_registry::mutants::MutantVerdict;

/// Returns the verdict on a model at a bound.
pub const fn verdict(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Ok => "ok",
        Verdict::Vacuous => "vacuous",
        Verdict::Incomplete => "incomplete",
        Verdict::Violated => "violated",
    }
}

/// Returns the reservations about the properties that hold in a check, each as a clause.
pub fn reservations(judgement: &Judgement) -> Vec<String> {
    boundary_reservation(judgement).into_iter().chain(partly_tested(judgement)).collect()
}

/// Returns a model with its bound and its planted bug.
pub fn title(model: &str, bound: &str, mutant: Option<&str>) -> String {
    format!("{model} at {bound}{}", mutant.map_or_default(|mutant| format!(" with {mutant} planted")))
}

/// Returns the option of `conform` that selects a link, such as `--link trace-validation`.
pub fn link_option(link: Link) -> String {
    format!("--link {}", link.hyphenated())
}

/// Returns the reservations about a link that conforms, each as a clause. A single run or a short profile need not show
/// every action and fault.
pub fn link_reservations(found: &Conformance) -> Vec<String> {
    let actions = found.witnessed.iter().filter(|(_, times)| **times == 0).map(|(kind, _)| (*kind).to_owned());
    let faults = found.fired.iter().filter(|(_, times)| **times == 0).map(|(fault, _)| fault.to_string());
    let left_out = found.left_out.iter().map(|(why, times)| format!("{why} {}", count(*times)));
    let lists: [(_, Vec<_>); 3] = [
        ("never witnessed", actions.collect()),
        ("fault never injected", faults.collect()),
        ("left out", left_out.collect()),
    ];
    let lists = lists.into_iter().filter(|(_, names)| found.verdict == ConformVerdict::Ok && !names.is_empty());
    lists.map(|(what, names)| format!("{what}: {}", names.join(", "))).collect()
}

/// Returns the verdict on a property.
pub(crate) const fn property(verdict: PropertyVerdict) -> &'static str {
    match verdict {
        PropertyVerdict::Holds => "holds",
        PropertyVerdict::Violated => "violated",
        PropertyVerdict::Expected => "fails, as expected",
        PropertyVerdict::Unmet => "unmet",
        PropertyVerdict::Unknown => "unknown",
    }
}

/// Returns the verdict of a link.
pub fn conformance(verdict: ConformVerdict) -> &'static str {
    match verdict {
        ConformVerdict::Ok => "conforms",
        ConformVerdict::Diverged => "diverges",
        verdict => verdict.name(),
    }
}

/// Returns the verdict of a case of concurrent code.
pub fn case(verdict: ConformVerdict) -> &'static str {
    match verdict {
        ConformVerdict::Ok => "ok",
        other => conformance(other),
    }
}

/// Describes a link.
pub(super) const fn link_does(link: Link) -> &'static str {
    match link {
        Link::Model => "Checks the model alone.",
        Link::Refinement => {
            "Explores the code of all nodes at small bounds. Each step must be a step of the model or a stuttering step."
        }
        Link::TraceValidation => {
            "Follows simulated runs with faults, or recorded traces. Each must be a behaviour of the model."
        }
        Link::ModelDrivenTests => {
            "Follows paths that cover the model’s steps. The code must be able to take each step."
        }
        Link::ClientHistories => {
            "Checks what clients see in simulated runs with faults. Their histories must be linearizable, and the system \
             must become quiescent."
        }
        Link::Interleavings => {
            "Runs threads in different interleavings. The model must allow every history of calls and responses."
        }
    }
}

/// Returns the number of runs of a link, with its unit.
pub fn runs(link: Link, runs: usize) -> String {
    match link {
        Link::Model | Link::Refinement => plural(runs, "bound", "bounds"),
        Link::TraceValidation | Link::ClientHistories => plural(runs, "run", "runs"),
        Link::ModelDrivenTests => plural(runs, "path", "paths"),
        Link::Interleavings => plural(runs, "case", "cases"),
    }
}

/// Returns the number of steps of the code that a link checked or, for concurrent code, of interleavings.
pub fn judged(link: Link, number: u64) -> String {
    let number = usize::try_from(number).unwrap_or(usize::MAX);
    match link {
        Link::Interleavings => plural(number, "interleaving", "interleavings"),
        _ => plural(number, "step", "steps"),
    }
}

/// Returns the number of interleavings of a case, and how they were chosen.
pub fn interleavings(case: &CaseResult) -> String {
    let number = plural(case.interleavings as usize, "interleaving", "interleavings");
    let threads = plural(case.threads, "thread", "threads");
    let how = match case.explorer {
        Explorer::Loom { .. } if case.verdict != ConformVerdict::Ok => "so far".to_owned(),
        Explorer::Loom { preemptions: None } => "all".to_owned(),
        Explorer::Loom { preemptions: Some(bound) } => {
            format!("all with at most {}", plural(bound, "preemption", "preemptions"))
        }
        Explorer::Shuttle { .. } => "random".to_owned(),
    };
    format!("{number} of {threads}, {how}")
}

/// Returns the verdict on a mutant.
pub const fn mutant(verdict: MutantVerdict) -> &'static str {
    match verdict {
        MutantVerdict::Killed => "killed",
        MutantVerdict::WrongEvidence => "wrong evidence",
        MutantVerdict::Survived => "survived",
        MutantVerdict::Incomplete => "incomplete",
    }
}
