//! Searches for a behaviour of any model that has the events of a trace, in their order.
//!
//! The first pass needs bounded memory and little time for a correct trace, since it forgets the alternatives of old
//! events. If it fails after it has forgotten any, up to two more passes keep them: first the other
//! explanations of events, then hidden steps too.

mod nearest;
mod observation;
mod symmetry;
mod tally;
#[cfg(test)]
mod tests;
mod window;

pub use observation::value;
pub(super) use observation::{Hidden, Observation, Valued};
pub(super) use window::Search;

use super::shown::beside;
use super::{FileError, Input, Place, TraceResult};
use crate::links::Link;
use crate::mismatch::{Alternative, Mismatch};
use crate::outcome::{Conformance, FoundDivergence};
use proofmark_base::Verdict;
use proofmark_check::AnyModel;
use proofmark_check::distinct::Distinct;
use proofmark_vocabulary::{Model, Value};
use std::collections::BTreeSet;
use tally::Tally;
use window::{Stop, Thoroughness};

/// An event at its turn.
pub(super) struct Step {
    pub(super) place: Place,
    pub(super) event: Box<dyn Observation>,
    /// The reason why the order of the events so far is uncertain, if it is.
    pub(super) doubt: Option<String>,
    /// Whether the trace cannot be ordered beyond this event.
    pub(super) is_last: bool,
}

/// The events of a trace from its start.
pub(super) type Steps<'a> = Box<dyn Iterator<Item = Result<Step, FileError>> + 'a>;

/// A search that has ended.
pub(super) struct Attempt<'a> {
    search: Search<'a>,
    /// Number of events that are explained.
    explained: usize,
    /// The steps of the behaviour that explains them.
    tally: Tally,
    failure: Option<Failure>,
}

/// The event at which a search ended.
pub(super) struct Failure {
    place: Place,
    pub(super) verdict: Verdict,
    pub(super) why: String,
    /// The step that `why` describes, if it describes one.
    nearest: Option<Alternative>,
    /// Whether the search ended without having tried everything.
    is_truncated: bool,
}

impl<'a> Attempt<'a> {
    /// Searches for a behaviour with these steps. `limit` is the number of states for the events of one window.
    pub(super) fn run<'s>(
        model: &'a AnyModel,
        hidden: &'a Hidden,
        limit: usize,
        steps: &dyn Fn() -> Steps<'s>,
    ) -> Result<Self, FileError> {
        let pass = |thoroughness| Self::pass(Search::new(model, hidden, limit, thoroughness), limit, steps());
        let mut best = pass(Thoroughness::Nothing)?;
        for thoroughness in [Thoroughness::Events, Thoroughness::Everything] {
            if best.has_succeeded() || !best.search.has_dropped_tasks() {
                break;
            }
            // A later pass may reach its limit at an event that an earlier one has explained.
            best = Some(pass(thoroughness)?).filter(|next| next.explained >= best.explained).unwrap_or(best);
        }

        // The search assumes a step before it tries another explanation of an earlier event, which may need none.
        if best.has_succeeded() && !best.tally.assumed.is_empty() {
            let strict = Self::pass(Search::new(model, &Hidden::None, limit, Thoroughness::Nothing), limit, steps())?;
            if strict.has_succeeded() {
                return Ok(strict);
            }
        }
        Ok(best)
    }

    fn pass(mut search: Search<'a>, limit: usize, steps: Steps<'_>) -> Result<Self, FileError> {
        let mut explained = 0;
        let mut failure = None;
        for step in steps {
            let Step { place, event, doubt, is_last } = step?;
            let stop = if is_last { Err(search.give_up_at(event)) } else { search.advance(event) };
            let Err(stop) = stop else {
                explained += 1;
                continue;
            };
            let nearest = search.nearest();
            let undecided = match stop {
                Stop::NoBehaviour => doubt.or_else(|| nearest.incomparable().map(str::to_owned)),
                Stop::Limit if is_last => doubt,
                Stop::Limit | Stop::WindowExhausted => Some(format!(
                    "the search for an explanation ended after {limit} states, so this event may be correct; raise \
                     --max-states, or record more actions and variables"
                )),
            };
            let verdict = if undecided.is_some() { Verdict::Incomplete } else { Verdict::Diverged };
            let (why, nearest) = if let Some(why) = undecided {
                (why, None)
            } else {
                let nearest = nearest.alternative();
                (nearest.to_string(), Some(nearest))
            };
            failure = Some(Failure { place, verdict, why, nearest, is_truncated: stop != Stop::NoBehaviour });
            break;
        }
        let tally = search.tally();
        Ok(Self { search, explained, tally, failure })
    }

    /// Returns whether all events are explained.
    pub(super) const fn has_succeeded(&self) -> bool {
        self.failure.is_none()
    }

    /// Returns the better of two attempts at one trace. It is no divergence if either search was truncated.
    pub(super) fn or(self, other: Self) -> Self {
        let rank = |attempt: &Self| {
            let verdict = attempt.failure.as_ref().map(|failure| failure.verdict);
            (verdict.is_none(), attempt.explained, verdict == Some(Verdict::Diverged))
        };
        let (mut better, worse) = if rank(&other) > rank(&self) { (other, self) } else { (self, other) };
        if let Some(failure) = better.failure.as_mut().filter(|failure| !failure.is_truncated)
            && worse.failure.is_some_and(|failure| failure.is_truncated)
        {
            (failure.verdict, failure.is_truncated) = (Verdict::Incomplete, true);
            let remark = "with another numbering of the names, the search reached its limit";
            failure.why = format!("{}; {remark}", failure.why);
            if let Some(nearest) = &mut failure.nearest {
                nearest.remarks.push(remark.to_owned());
            }
        }
        better
    }

    /// Returns the result for a trace of so many events. `recorded` are the variables that it has.
    pub(super) fn into_result(
        self,
        name: &str,
        inputs: &[Input<'_>],
        events: usize,
        nodes: &[Value],
        recorded: &BTreeSet<String>,
    ) -> TraceResult {
        let Self { search, explained, tally, failure } = self;
        let mut found = Conformance::new(name, Link::TraceValidation, 1, events as u64);
        if let (Some(failure), Some(event)) = (&failure, search.latest_event()) {
            found.verdict = failure.verdict;
            found.divergence = Some(FoundDivergence {
                at: failure.place.in_inputs(inputs),
                line: Some(failure.place.line),
                evidence: event.action().unwrap_or("state").to_owned(),
                mismatch: Mismatch::Nearest(failure.nearest.iter().cloned().collect()),
                events: explained,
                ..FoundDivergence::new("every event is explained", event.to_string(), failure.why.clone())
            });
        }
        found.witnessed = tally.witnessed;
        if found.verdict == Verdict::Ok && found.witnessed.is_empty() && tally.assumed.is_empty() {
            found.verdict = Verdict::Vacuous;
        }
        let missing = variables(search.model()).into_iter().filter(|variable| !recorded.contains(variable));
        let mut followed = TraceResult::new(found, missing.collect());
        followed.is_refused_by_guard = failure.is_some() && !search.nearest().disabled.is_empty();
        followed.assumed_steps = Some(tally.assumed);
        followed.beside = Some(beside(&search, nodes, failure.as_ref()));
        followed
    }
}

/// Returns the first initial state of a model as a value.
pub(super) fn initial_value(model: &AnyModel) -> Value {
    model.init_states().first().map_or_else(|| Value::record([]), |state| value(model, state))
}

/// Returns the names of the variables of a model.
pub(super) fn variables(model: &AnyModel) -> Vec<String> {
    match initial_value(model) {
        Value::Record(fields) => fields.into_keys().collect(),
        _ => Vec::new(),
    }
}

/// Returns the names of the variables in the first states of a model, which may show a variable only once it is set.
pub(super) fn variables_of_first_states(model: &AnyModel) -> Vec<String> {
    const MAX_STATES: usize = 1000;

    let mut states = Distinct::of(model.init_states());
    let mut names = BTreeSet::new();
    for index in 0..MAX_STATES {
        let Some(state) = states.all().get(index) else { break };
        if let Value::Record(fields) = value(model, state) {
            names.extend(fields.into_keys());
        }
        if states.all().len() < MAX_STATES && model.within_boundary(state) {
            for next in model.next_states(state) {
                states.insert(next);
            }
        }
    }
    names.into_iter().collect()
}
