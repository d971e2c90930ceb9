//! Checks the properties of a driver's model, before the code runs.
//!
//! A sample checks a large model only in part. That is an honest test of a safety property, but it says nothing about
//! a goal or a state that must be reachable. So the check goes on for those, and one that stays undecided is a gap.

use super::Link;
use super::graph::Graph;
use crate::model::search::ModelCheck;
use crate::report::gaps::{Gap, UNCHECKED_PROPERTY};
use proofmark_check::verdict::{JudgedProperty, Judgement, PropertyVerdict, Verdict};
use proofmark_check::{Cut, Options, Watch};
use proofmark_vocabulary::Describe;
use std::cell::Cell;
use std::sync::Arc;

/// Returns the result of the check with its gaps, or `None` if the model has nothing to check.
pub(super) fn check(
    link: &Link,
    graph: &Graph,
    mut options: Options,
    watch: &dyn Watch,
) -> Result<Option<(Judgement, Vec<Gap>)>, String> {
    if !link.checks_model() {
        return Ok(None);
    }
    let may_go_on = link.options.sample.is_some() && options.max_states.is_none();
    // The model may be infinite.
    if !graph.is_whole() {
        options.max_states.get_or_insert(graph.states().len() as u64);
    }

    let model = Arc::new(link.model.clone());
    let cut = Cell::new(None);
    let search = |options: &Options| {
        proofmark_check::check(&model, |_| true, options, watch).inspect(|outcome| cut.set(outcome.cut.clone()))
    };
    let file = link.model.file().unwrap_or(link.place.file());
    let check = ModelCheck { name: &link.name, file, search: &search };
    loop {
        let judgement = check.judge(&options, &link.config.expected_failures)?;
        let cut = cut.take();
        let gaps = unchecked_properties(link, &judgement, cut.as_ref());
        let max_states = link.options.max_transitions;
        match cut {
            Some(Cut::States(states))
                if may_go_on && states < max_states && link.config.accepted.check(&gaps).is_err() =>
            {
                options.max_states = Some(max_states.min(GROWTH * states.max(1)));
            }
            _ => return Ok(Some((judgement, gaps))),
        }
    }
}

/// Returns a gap for each property that a check has not tested, because it was cut short.
fn unchecked_properties(link: &Link, judgement: &Judgement, cut: Option<&Cut>) -> Vec<Gap> {
    let Some(reason) = judgement.cut.as_ref().filter(|_| judgement.verdict == Verdict::Incomplete) else {
        return Vec::new();
    };
    // A limit on time or memory is no bound, since it may end the check anywhere.
    let is_bounded = matches!(cut, Some(Cut::States(_) | Cut::Depth(_)));
    let is_sampled = |property: &JudgedProperty| {
        is_bounded && SAFETY.contains(&property.kind) && !link.config.expected_failures.contains(&property.name)
    };

    let unknown = judgement.properties.iter().filter(|property| property.verdict == PropertyVerdict::Unknown);
    let gap = |JudgedProperty { name, .. }: &JudgedProperty| {
        UNCHECKED_PROPERTY.gap_of(name, format!("the check of the model has not decided `{name}` ({reason})"))
    };
    unknown.filter(|property| !is_sampled(property)).map(gap).collect()
}

/// The kinds of property that each state or step tests.
const SAFETY: [&str; 4] = ["always", "step", "refinement", "deadlock"];
/// Factor by which the number of states grows from one check to the next.
const GROWTH: u64 = 8;
