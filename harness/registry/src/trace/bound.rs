//! Tells a trace that leaves a model's bound from one that breaks the model's rules.
//!
//! A model does not say which constant keeps it from a step. So a trace that diverges is followed again with larger
//! constants. If the model then explains the event, the bound was in the way.

use crate::{Case, ModelEntry};
use proofmark_check::{AnyModel, panics};
use proofmark_conform::alignment::AlignmentVerdict;
use proofmark_conform::external_trace::{Input, TraceOptions, TraceResult, follow};
use proofmark_conform::mismatch::Mismatch;
use proofmark_conform::outcome::ConformVerdict;
use proofmark_row::internal::build_beyond_domains;
use proofmark_vocabulary::{Describe, Domain, Model, Value};

/// A trace that diverges.
struct Probe<'a> {
    entry: &'a ModelEntry,
    case: &'a Case,
    inputs: &'a [Input<'a>],
    options: TraceOptions,
    diverged: &'a TraceResult,
}

/// A constant with another value.
type Change = (&'static str, Value);

/// An integer constant.
struct Integer {
    name: &'static str,
    value: i64,
    max: i64,
}

/// The result of a trace with larger constants, from the worst to the best.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Reach {
    NoFurther,
    /// The model works in its initial states, but panics later in the trace, as when a fixed array is full.
    Overflows,
    /// The model explains this number of events, including the one that diverged.
    Events(usize),
    WholeTrace,
}

/// Makes a divergence *incomplete* if it is due to the constants, and names those.
pub(super) fn excuse(
    entry: &ModelEntry,
    case: &Case,
    inputs: &[Input<'_>],
    options: &TraceOptions,
    result: &mut TraceResult,
) {
    let mut options = options.clone();
    options.max_states = options.max_states.min(MAX_STATES);
    let probe = Probe { entry, case, inputs, options, diverged: result };
    let reason = probe.within_domains().or_else(|| probe.other_settings()).or_else(|| probe.beyond_domains());
    let Some(reason) = reason else { return };

    result.found.verdict = ConformVerdict::Incomplete;
    if let Some(beside) = &mut result.beside
        && let AlignmentVerdict::Diverges(at, _) = beside.verdict
    {
        beside.verdict = AlignmentVerdict::Undecided(Some(at), reason.clone());
    }
    if let Some(divergence) = &mut result.found.divergence {
        divergence.explanation = Some(reason);
        divergence.mismatch = Mismatch::InWords;
    }
}

impl Probe<'_> {
    /// Raises each constant by one and by much, and then all together.
    fn within_domains(&self) -> Option<String> {
        let mut all = Vec::new();
        for Integer { name, value, max } in self.integers().filter(|constant| constant.value < constant.max) {
            let near: [Change; 1] = [(name, (value + 1).into())];
            let far = [(name, max.min(value.saturating_add(value.max(LARGE_RAISE))).into())];
            let near_reach = self.follow(&near);
            let far_reach = if near_reach == Reach::WholeTrace || near == far { near_reach } else { self.follow(&far) };
            let (changed, reach) = if far_reach > near_reach { (&far, far_reach) } else { (&near, near_reach) };
            if reach.explains_event() {
                return Some(self.advice(changed, reach));
            }
            all.extend(far);
        }

        if all.len() < 2 {
            return None;
        }
        let reach = self.follow(&all);
        if !reach.explains_event() {
            return None;
        }
        for index in (0..all.len()).rev() {
            let raise = all.remove(index);
            if self.follow(&all) < reach {
                all.insert(index, raise);
            }
        }
        Some(self.advice(&all, reach))
    }

    /// Tries the other values of Booleans and choices, if the constants have turned the event's action off. Otherwise
    /// those would select another protocol.
    fn other_settings(&self) -> Option<String> {
        if !self.names_disabled_kind() {
            return None;
        }
        for (name, from) in self.case.constants.iter() {
            let values: Vec<Value> = match self.entry.constants.iter().find(|constant| constant.name == name)?.domain {
                Domain::Boolean => vec![false.into(), true.into()],
                Domain::Choice(words) => words.iter().map(|&word| word.into()).collect(),
                Domain::Integer(..) => continue,
            };
            for to in values.into_iter().filter(|to| to != from) {
                let changed = [(name, to)];
                let reach = self.follow(&changed);
                if reach.explains_event() {
                    return Some(self.advice(&changed, reach));
                }
            }
        }
        None
    }

    /// Raises each constant that already has its largest value.
    fn beyond_domains(&self) -> Option<String> {
        // A panic is weak evidence, and must not overrule a guard that refuses the event.
        if self.diverged.is_refused_by_guard {
            return None;
        }

        let is_in_the_way = |&Integer { name, value, max }: &Integer| {
            value == max && self.follow(&[(name, max.saturating_add(1).into())]) != Reach::NoFurther
        };
        let Integer { name, max, .. } = self.integers().find(is_in_the_way)?;
        Some(format!(
            "the trace leaves the bound `{name}={max}`, and the model allows no larger `{name}`; record a smaller run"
        ))
    }

    fn integers(&self) -> impl Iterator<Item = Integer> {
        self.entry.constants.iter().filter_map(|constant| match (&constant.domain, self.value_of(constant.name)?) {
            (&Domain::Integer(_, max), &Value::Integer(value)) => Some(Integer { name: constant.name, value, max }),
            _ => None,
        })
    }

    fn value_of(&self, constant: &str) -> Option<&Value> {
        self.case.constants.iter().find(|(name, _)| *name == constant).map(|(_, value)| value)
    }

    fn follow(&self, changed: &[Change]) -> Reach {
        let Ok(Some(model)) = panics::isolate(|| self.build(changed)) else { return Reach::NoFurther };
        // A further process could take the step that the guard forbids to the real ones.
        if self.diverged.is_refused_by_guard && initial_value(&model) != initial_value(&self.case.subject.model()) {
            return Reach::NoFurther;
        }

        let result = match panics::isolate(|| follow(self.case.model, &model, self.inputs, &self.options)) {
            Ok(Ok(result)) => result,
            Ok(Err(_)) => return Reach::NoFurther,
            Err(_) => return Reach::Overflows,
        };

        // Zero turns a feature off, such as failovers. A failover that nobody recorded must not excuse a lost lock.
        let was_assumed = |kind| self.diverged.assumed_steps.as_ref().is_some_and(|steps| steps.contains_key(kind));
        let assumes_new_kind = result.assumed_steps.iter().flatten().any(|(kind, _)| !was_assumed(kind));
        let raises_zero = changed.iter().any(|(name, _)| self.value_of(name) == Some(&Value::Integer(0)));
        if assumes_new_kind && raises_zero && !self.names_disabled_kind() {
            return Reach::NoFurther;
        }
        match (&result.found.divergence, &self.diverged.found.divergence) {
            (None, _) => Reach::WholeTrace,
            (Some(now), Some(before)) if now.events > before.events => Reach::Events(now.events),
            _ => Reach::NoFurther,
        }
    }

    /// Returns whether the event that diverged names a kind of action that the constants had turned off.
    fn names_disabled_kind(&self) -> bool {
        let switched_off = self.case.subject.model().switched_off();
        self.diverged.found.divergence.as_ref().is_some_and(|event| switched_off.contains(&event.evidence.as_str()))
    }

    /// Builds the model and takes its first steps, so that one which cannot have these constants at all panics here.
    fn build(&self, changed: &[Change]) -> Option<AnyModel> {
        let model = build_beyond_domains(self.entry, self.case, changed).ok()?.model();
        for next in model.next_states(model.init_states().first()?) {
            model.value(&next);
            model.canonical(&next);
        }
        Some(model)
    }

    fn advice(&self, changed: &[Change], reach: Reach) -> String {
        let old = changed.iter().filter_map(|(name, _)| Some(format!("`{name}={}`", self.value_of(name)?)));
        let new = changed.iter().map(|(name, value)| format!("`{name}={value}`"));
        let explained = if reach == Reach::WholeTrace { "all events are" } else { "this event is" };
        format!(
            "the trace leaves the bound {}, but {explained} explained with {}; if the program may go that far, say so \
             with --set or in the trace's header",
            old.collect::<Vec<_>>().join(" and "),
            new.collect::<Vec<_>>().join(" and ")
        )
    }
}

impl Reach {
    fn explains_event(self) -> bool {
        matches!(self, Self::Events(_) | Self::WholeTrace)
    }
}

fn initial_value(model: &AnyModel) -> Option<Value> {
    model.init_states().first().map(|state| model.value(state))
}

/// The limit of each further search, as in [`TraceOptions::max_states`]. It keeps the report of a real divergence fast.
const MAX_STATES: usize = 1_000;
/// A constant is raised by this amount or doubled, as far as its domain allows.
const LARGE_RAISE: i64 = 16;
