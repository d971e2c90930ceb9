//! The verdict on an outcome at a bound, with the failures that are expected there.

use super::outcome::{Counterexample, Cut, Finding, NO_GOAL, Outcome};
use super::source_location::Place;
use super::{Comparison, Traversal, Undecided, counterexample_file};
use crate::collections::compact;
use crate::control::Engine;
use crate::runtime::memory;
use proofmark_base::exit;
use proofmark_vocabulary::{Constants, Value};
use serde::Serialize;
use std::collections::BTreeMap;

/// The verdict on one model at one bound. A violation beats *incomplete*, which beats *vacuous*.
///
/// Reports have exactly these four values, so this is not [`proofmark_base`]'s verdict, which covers every check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// The search was exhaustive, all properties hold, and exactly the expected failures occurred.
    Ok,
    /// Something was not tested: a `can` unmet, a property of behaviours that all leave the boundary, an action that
    /// never fired, an expected failure that did not fail, no property at all, no state at all.
    Vacuous,
    /// The search was cut and nothing was found.
    Incomplete,
    /// A property that should hold fails.
    Violated,
}

/// The verdict on one property.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum PropertyVerdict {
    /// The property holds.
    Holds,
    /// The property fails but should hold.
    Violated,
    /// The property fails, as the bound expects.
    Expected,
    /// Nothing tested the property: no state satisfies a `can` or the condition of a `leads-to`, all behaviours leave
    /// the model's boundary before it is decided, the model has no states, or an expected failure did not occur.
    Unmet,
    /// The search was cut before it decided the property, or the boundary leaves it undecided.
    Unknown,
}

/// The parameters of a check: a model at a bound, perhaps with a planted bug.
#[derive(Clone, Debug)]
pub struct CheckRequest {
    /// The model's name.
    pub model: String,
    /// The bound's name.
    pub bound: String,
    /// The constants, after `--set`.
    pub constants: Constants,
    /// The planted bug, by its mutant's name.
    pub mutant: Option<String>,
    /// The properties that must fail.
    pub expected: Vec<String>,
    /// The search engine.
    pub engine: Engine,
    /// Number of threads.
    pub threads: usize,
    /// Whether symmetry reduction was used.
    pub symmetry: bool,
}

/// Result of checking one model at one bound. Serialised, it is a line of `--format json`.
#[derive(Clone, Debug, Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "each is an independent fact about the check")]
pub struct Judgement {
    /// The model's name.
    pub model: String,
    /// The bound's name.
    pub bound: String,
    /// The constants by name.
    pub constants: BTreeMap<String, Value>,
    /// `native` or `stateright`.
    pub engine: &'static str,
    /// Number of threads.
    pub threads: usize,
    /// The planted bug, by its mutant's name.
    pub mutant: Option<String>,
    /// Whether symmetry reduction was used.
    pub symmetry: bool,
    /// The verdict.
    pub verdict: Verdict,
    /// Whether the search was exhaustive.
    pub complete: bool,
    /// Reason why it was not exhaustive, or why an exhaustive search has not decided a property.
    pub cut: Option<String>,
    /// The limit or event that has ended the search, if that is the reason which `cut` gives.
    #[serde(skip)]
    pub ended_by: Option<Cut>,
    /// Whether the user stopped the search.
    pub interrupted: bool,
    /// Initial states plus every successor of every distinct state, stutters included.
    pub generated: u64,
    /// Distinct states.
    pub distinct: u64,
    /// States on the longest shortest path; 0 after a depth-first search.
    pub depth: u64,
    /// Successors that the model's boundary kept out: behaviours that leave it were not judged.
    pub left_boundary: u64,
    /// Duration of the search in seconds.
    pub seconds: f64,
    /// The process's high-water mark.
    pub peak_memory_bytes: u64,
    /// Bytes of a state, without what it keeps on the heap.
    pub state_bytes: u64,
    /// The probability that two distinct states shared a fingerprint: see [`Outcome::collision_probability`].
    pub collision_probability: f64,
    /// The properties, in the model's order.
    pub properties: Vec<JudgedProperty>,
    /// The kinds of action, in the model's order.
    pub actions: Vec<JudgedAction>,
    /// Each reason for *vacuous*, as a sentence.
    pub vacuities: Vec<String>,
    /// The method by which states were compared.
    pub comparison: Comparison,
    /// The search whose result this is.
    #[serde(skip_serializing_if = "Traversal::is_default")]
    pub traversal: Traversal,
    /// The liveness properties that are unknown because of the boundary.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub undecided: Vec<Undecided>,
    /// Whether a depth-first search was not asked for, and would probably be faster.
    #[serde(skip)]
    pub favours_depth_first: bool,
}

/// Result for one property.
#[derive(Clone, Debug, Serialize)]
pub struct JudgedProperty {
    /// The name.
    pub name: String,
    /// The kind.
    pub kind: &'static str,
    /// The verdict.
    pub verdict: PropertyVerdict,
    /// Place in the source where the property is stated, if known.
    pub stated: Option<Place>,
    /// A counterexample, if the property fails.
    pub counterexample: Option<KeptCounterexample>,
    /// For a refinement, the number of steps explained by each kind of the specification's actions. For a property of
    /// behaviours, if some leave the model's boundary, the number of states in which it was pending, and how many of
    /// these lead out of the boundary.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub witnessed: BTreeMap<&'static str, u64>,
}

/// A counterexample and the ID under which it is kept.
#[derive(Clone, Debug, Serialize)]
pub struct KeptCounterexample {
    /// The ID that `replay` takes: the same for the same counterexample of the same model, bound, constants,
    /// mutant and property.
    pub id: String,
    /// The behaviour.
    #[serde(flatten)]
    pub behaviour: Counterexample,
}

/// The coverage of one kind of action.
#[derive(Clone, Debug, Serialize)]
pub struct JudgedAction {
    /// The kind.
    pub name: &'static str,
    /// Steps of this kind.
    pub generated: u64,
    /// Number of steps that led to a new state; absent if the engine does not count them.
    pub distinct: Option<u64>,
}

impl CheckRequest {
    pub(super) fn constants_by_name(&self) -> BTreeMap<String, Value> {
        compact::collect(self.constants.iter().map(|(name, value)| (name.to_owned(), value.clone())))
    }
}

impl Judgement {
    /// Judges an outcome. `stated` returns the source location of a property with a given name and kind.
    pub fn new(mut request: CheckRequest, outcome: Outcome, stated: &dyn Fn(&str, &str) -> Option<Place>) -> Self {
        request.symmetry &= outcome.comparison.asymmetry.is_none();

        // The engine of `checker!` relies on the order: first one reason for each unmet property, then the others.
        let mut vacuities = Vec::new();
        let has_no_states = outcome.cut.is_none() && outcome.distinct == 0;
        let properties: Vec<_> = outcome
            .properties
            .into_iter()
            .map(|property| {
                let expected = request.expected.contains(&property.name);
                let (verdict, counterexample) = match property.finding {
                    Finding::Violated(found) => {
                        let verdict = if expected { PropertyVerdict::Expected } else { PropertyVerdict::Violated };
                        let id = counterexample_file::id(&request, &property.name, &found);
                        (verdict, Some(KeptCounterexample { id, behaviour: *found }))
                    }
                    Finding::Holds | Finding::Unmet if has_no_states => (PropertyVerdict::Unmet, None),
                    Finding::Unmet if expected && property.kind == "can" => (PropertyVerdict::Expected, None),
                    Finding::Unmet => {
                        vacuities.push(untested(&property.name, property.kind, &property.witnessed));
                        (PropertyVerdict::Unmet, None)
                    }
                    Finding::Holds if expected => {
                        vacuities.push(format!("`{}` was expected to fail but holds", property.name));
                        (PropertyVerdict::Unmet, None)
                    }
                    Finding::Holds => (PropertyVerdict::Holds, None),
                    Finding::Unknown => (PropertyVerdict::Unknown, None),
                };
                let stated = stated(&property.name, property.kind);
                let witnessed = compact::collect(property.witnessed);
                JudgedProperty { name: property.name, kind: property.kind, verdict, stated, counterexample, witnessed }
            })
            .collect();
        if properties.is_empty() {
            vacuities.push("there are no properties to check".to_owned());
        }
        if has_no_states {
            vacuities.push("the model has no initial state within its boundary".to_owned());
        } else if outcome.cut.is_none() {
            let silent = outcome.actions.iter().filter(|action| action.generated == 0 && !action.switched_off);
            vacuities.extend(silent.map(|action| format!("the action `{}` never fired", action.name)));
        }
        let unknown = properties.iter().any(|property| property.verdict == PropertyVerdict::Unknown);
        let verdict = if properties.iter().any(|property| property.verdict == PropertyVerdict::Violated) {
            Verdict::Violated
        } else if outcome.cut.is_some() || unknown {
            Verdict::Incomplete
        } else if vacuities.is_empty() {
            Verdict::Ok
        } else {
            Verdict::Vacuous
        };
        let limit = outcome.cut.as_ref().map(ToString::to_string);
        let undecided = outcome.undecided.first().map(ToString::to_string);
        Self {
            model: request.model.clone(),
            bound: request.bound.clone(),
            constants: request.constants_by_name(),
            engine: match request.engine {
                Engine::Native => "native",
                Engine::Stateright => "stateright",
            },
            threads: request.threads,
            mutant: request.mutant.clone(),
            symmetry: request.symmetry,
            verdict,
            complete: outcome.cut.is_none(),
            interrupted: outcome.cut == Some(Cut::Interrupted),
            cut: outcome.comparison.unresolved.clone().or(limit).or(undecided),
            ended_by: if outcome.comparison.unresolved.is_some() { None } else { outcome.cut },
            generated: outcome.generated,
            distinct: outcome.distinct,
            depth: outcome.depth,
            left_boundary: outcome.left_boundary,
            seconds: outcome.elapsed.as_secs_f64(),
            peak_memory_bytes: memory::high_water(),
            state_bytes: outcome.state_bytes,
            collision_probability: outcome.collision_probability,
            properties,
            actions: outcome
                .actions
                .into_iter()
                .map(|action| JudgedAction {
                    name: action.name,
                    generated: action.generated,
                    distinct: action.distinct,
                })
                .collect(),
            vacuities,
            comparison: outcome.comparison,
            undecided: outcome.undecided,
            traversal: outcome.traversal,
            favours_depth_first: outcome.favours_depth_first,
        }
    }

    /// Returns the depth, unless a depth-first search has left it unknown.
    pub fn known_depth(&self) -> Option<u64> {
        (self.depth > 0 || self.distinct == 0).then_some(self.depth)
    }

    /// The exit code of this judgement alone: 12, 11 or 13 for a violation of safety, of deadlock freedom or
    /// of liveness, in this order where there are several; 130, 20 or 21 for interrupted, incomplete and
    /// vacuous; else 0.
    pub fn exit_code(&self) -> u8 {
        match self.verdict {
            Verdict::Ok => exit::OK,
            Verdict::Vacuous => exit::VACUOUS,
            Verdict::Incomplete if self.interrupted => exit::INTERRUPTED,
            Verdict::Incomplete => exit::INCOMPLETE,
            Verdict::Violated => {
                let violated = self.properties.iter().filter(|p| p.verdict == PropertyVerdict::Violated);
                let order = [exit::DIVERGED, exit::SAFETY, exit::DEADLOCK, exit::LIVENESS];
                let codes: Vec<_> = violated.map(|p| violation_code(p.kind)).collect();
                order.into_iter().find(|code| codes.contains(code)).unwrap_or(exit::SAFETY)
            }
        }
    }
}

/// Returns the reason why a property that was not violated is vacuous.
fn untested(name: &str, kind: &str, witnessed: &[(&'static str, u64)]) -> String {
    if kind == "can" {
        format!("no state satisfies `{name}`")
    } else if witnessed.contains(&NO_GOAL) {
        format!("`{name}` was not tested: no state satisfies its goal")
    } else if witnessed.is_empty() {
        format!("`{name}` was not tested: its condition never holds")
    } else {
        format!("`{name}` was not tested: every behaviour leaves the model's boundary before the property is decided")
    }
}

/// Returns the exit code for a violated property of this kind.
pub fn violation_code(kind: &str) -> u8 {
    match kind {
        "deadlock" => exit::DEADLOCK,
        "always" | "step" | "refinement" | "history" => exit::SAFETY,
        "trace" => exit::DIVERGED,
        _ => exit::LIVENESS,
    }
}
