//! Each expected failure, and each mutant that repeats a published bug, fails for the reason that the manual gives.

use super::{Claims, assert_no_flaws, case, check_property};
use crate::scope;
use proofmark_harness::check::Counterexample;
use proofmark_harness::registry::{ModelEntry, MutantEntry};
use proofmark_vocabulary::{Link, Value};
use rayon::prelude::*;

/// The steps and the final state that a counterexample must have.
///
/// A pattern matches a text that contains it, and `*` in it stands for any text.
pub(crate) struct Story {
    subject: Subject,
    steps: &'static [&'static str],
    loop_steps: &'static [&'static str],
    absent_steps: &'static [&'static str],
    final_values: &'static [&'static str],
    /// Constants that are changed unless the run is deep.
    reduction: &'static str,
    is_deep_only: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Subject {
    Mutant(&'static str),
    ExpectedFailure { bound: &'static str, property: &'static str },
}

impl Story {
    /// Starts the story of the property that kills a mutant, at the mutant's bound.
    pub(crate) const fn of_mutant(name: &'static str) -> Self {
        Self::of(Subject::Mutant(name))
    }

    /// Starts the story of a failure that a bound expects.
    pub(crate) const fn of_bound(bound: &'static str, property: &'static str) -> Self {
        Self::of(Subject::ExpectedFailure { bound, property })
    }

    const fn of(subject: Subject) -> Self {
        Self {
            subject,
            steps: &[],
            loop_steps: &[],
            absent_steps: &[],
            final_values: &[],
            reduction: "",
            is_deep_only: false,
        }
    }

    /// Requires steps that match these patterns, in this order. Other steps may come between them.
    pub(crate) const fn steps(self, steps: &'static [&'static str]) -> Self {
        Self { steps, ..self }
    }

    /// Requires steps in the loop that match these patterns, in any order.
    pub(crate) const fn repeats(self, loop_steps: &'static [&'static str]) -> Self {
        Self { loop_steps, ..self }
    }

    /// Requires that no step matches one of these patterns.
    pub(crate) const fn without(self, absent_steps: &'static [&'static str]) -> Self {
        Self { absent_steps, ..self }
    }

    /// Requires values such as `rm_state[0] = prepared` in the last state, and in all states of a loop. These patterns
    /// must match the whole of a path and its value.
    pub(crate) const fn ends_with(self, final_values: &'static [&'static str]) -> Self {
        Self { final_values, ..self }
    }

    /// Shortens a long search by changing constants, such as `requests=0`. A deep run searches the bound itself.
    #[allow(dead_code, reason = "only the tables of the main models need it")]
    pub(crate) const fn reduced_by(self, set: &'static str) -> Self {
        Self { reduction: set, ..self }
    }

    /// Leaves a long search to deep runs. A script in `models/behaviours` should have the same steps.
    pub(crate) const fn deep_only(self) -> Self {
        Self { is_deep_only: true, ..self }
    }

    fn check(&self, entry: &ModelEntry) -> Result<(), String> {
        if self.is_deep_only && !scope::is_deep() {
            proofmark_test_support::leave_to_deep(&[format!("the story of {:?} in {}", self.subject, entry.name)]);
            return Ok(());
        }

        let set = if scope::is_deep() { "" } else { self.reduction };
        let judged = match self.subject {
            Subject::Mutant(name) => {
                let property = entry.mutant(name).map_err(|error| error.to_string())?.evidence(Link::Model)[0];
                check_property(&case(entry.name, None, set, Some(name)), property)
            }
            Subject::ExpectedFailure { bound, property } => {
                check_property(&case(entry.name, Some(bound), set, None), property)
            }
        };
        if let Some(found) = &judged.counterexample {
            return self.compare(&found.behaviour).map_err(|flaw| format!("{flaw}\n{}", describe(&found.behaviour)));
        }

        Err(format!("`{}` has no counterexample, and the verdict {:?}", judged.name, judged.verdict))
    }

    fn compare(&self, found: &Counterexample) -> Result<(), String> {
        if self.steps.is_empty() && self.loop_steps.is_empty() && self.final_values.is_empty() {
            return Err("the story requires no step and no value".to_owned());
        }
        let actions: Vec<_> = found.steps.iter().filter_map(|step| step.action.as_deref()).collect();
        let loop_start = found.back_to.unwrap_or(actions.len());

        let mut later = actions.iter();
        for pattern in self.steps {
            if !later.any(|action| contains(action, pattern)) {
                return Err(format!("the step `{pattern}` is missing or out of order"));
            }
        }
        for pattern in self.loop_steps {
            if !actions[loop_start..].iter().any(|action| contains(action, pattern)) {
                return Err(format!("the loop lacks the step `{pattern}`"));
            }
        }
        for pattern in self.absent_steps {
            if actions.iter().any(|action| contains(action, pattern)) {
                return Err(format!("the step `{pattern}` must not occur"));
            }
        }

        for step in &found.steps[loop_start..] {
            let values = values("", &step.state);
            for pattern in self.final_values {
                if !values.iter().any(|value| matches(value, pattern)) {
                    return Err(format!("the behaviour does not end with `{pattern}`"));
                }
            }
        }
        Ok(())
    }
}

fn contains(text: &str, pattern: &str) -> bool {
    matches(text, &format!("*{pattern}*"))
}

fn matches(text: &str, pattern: &str) -> bool {
    let Some((literal, rest)) = pattern.split_once('*') else { return text == pattern };
    let Some(text) = text.strip_prefix(literal) else { return false };
    (0..=text.len()).filter_map(|start| text.get(start..)).any(|suffix| matches(suffix, rest))
}

/// Returns `PATH = VALUE` for a value and all its parts.
fn values(path: &str, value: &Value) -> Vec<String> {
    let mut lines = vec![format!("{path} = {value}")];
    match value {
        Value::Record(fields) => {
            let dot = if path.is_empty() { "" } else { "." };
            for (name, field) in fields {
                lines.extend(values(&format!("{path}{dot}{name}"), field));
            }
        }
        Value::List(members) => {
            for (index, member) in members.iter().enumerate() {
                lines.extend(values(&format!("{path}[{index}]"), member));
            }
        }
        _ => {}
    }
    lines
}

fn describe(found: &Counterexample) -> String {
    let mut lines = Vec::new();
    for (index, step) in found.steps.iter().enumerate() {
        lines.push(format!("  {index:3} {}", step.action.as_deref().unwrap_or("initially")));
    }
    lines.extend(found.back_to.map(|index| format!("      back to step {index}")));
    lines.extend(found.steps.last().map(|step| format!("      {}", step.state)));
    lines.join("\n")
}

/// Returns whether a mutant's lesson ends with its source, in parentheses.
fn cites_a_source(mutant: &MutantEntry) -> bool {
    mutant.lesson.ends_with(')')
}

fn missing_stories(entry: &ModelEntry, claims: &Claims) -> Vec<String> {
    let published = entry.mutants.iter().filter(|mutant| cites_a_source(mutant));
    let mut subjects: Vec<_> = published.map(|mutant| Subject::Mutant(mutant.name)).collect();
    for bound in &entry.bounds {
        subjects.extend(bound.expected.iter().map(|property| Subject::ExpectedFailure { bound: bound.name, property }));
    }

    subjects.retain(|&subject| claims.stories.iter().all(|story| story.subject != subject));
    subjects.iter().map(|subject| format!("{subject:?} has no story")).collect()
}

#[test]
fn each_expected_failure_and_each_published_bug_has_a_story() {
    assert_no_flaws(missing_stories);
}

#[test]
fn counterexamples_show_their_stories() {
    assert_no_flaws(|entry, claims| {
        let flaw = |story: &Story| story.check(entry).err().map(|flaw| format!("{:?}: {flaw}", story.subject));
        claims.stories.par_iter().filter_map(flaw).collect()
    });
}

#[test]
fn a_counterexample_of_another_story_is_noticed() {
    const STORY: Story = Story::of_mutant("2pc-heuristic-decision").steps(&["decides to commit"]);
    let registry = crate::registry();
    let entry = registry.find("two-phase-commit").unwrap();
    assert_eq!(STORY.ends_with(&["rm_state[*] = aborted"]).check(entry), Ok(()));

    for (story, expected) in [
        (STORY.steps(&["is told to commit", "decides to commit"]), "missing or out of order"),
        (STORY.repeats(&["decides to commit"]), "the loop lacks"),
        (STORY.without(&["participant * aborts"]), "must not occur"),
        (STORY.ends_with(&["tm_state = commit"]), "does not end with"),
        (STORY.steps(&[]), "requires no step"),
    ] {
        let flaw = story.check(entry).unwrap_err();
        assert!(flaw.contains(expected), "{flaw}");
    }
}
