//! Bugs that are planted in the code of a system, or in the guards of its model.

use proofmark_input::names::InputError;
use proofmark_vocabulary::Link;
use serde::Serialize;

/// A planted bug in a system's code, with the expected result of each link.
#[derive(Clone, Copy, Debug)]
pub struct CodeMutant<B: 'static> {
    /// The name; a real bug bears the slug of its entry in the list of bugs.
    pub name: &'static str,
    /// The bug.
    pub bug: B,
    /// The bound at which refinement explores it: the smallest that shows it.
    pub bound: &'static str,
    /// The evidence by which each link must report the bug. If a link is listed several times, any of these suffices. A
    /// link that is not listed must miss the bug.
    pub expected: &'static [(Link, &'static str)],
    /// Description of the bug in one sentence, with the source if it is a real one.
    pub lesson: &'static str,
}

impl<B: Copy> CodeMutant<B> {
    /// Returns a mutant at the bound `ci`, which every link must miss. Complete it with [`killed_by`](Self::killed_by)
    /// and [`lesson`](Self::lesson()).
    pub const fn new(name: &'static str, bug: B) -> Self {
        Self { name, bug, bound: "ci", expected: &[], lesson: "" }
    }

    /// Names the links that must report the bug, each with its evidence.
    #[must_use]
    pub const fn killed_by(self, expected: &'static [(Link, &'static str)]) -> Self {
        Self { expected, ..self }
    }

    /// Names the smallest bound at which refinement shows the bug, if that is not `ci`.
    #[must_use]
    pub const fn at(self, bound: &'static str) -> Self {
        Self { bound, ..self }
    }

    /// Describes the bug in one sentence, with the source of a real one.
    #[must_use]
    pub const fn lesson(self, lesson: &'static str) -> Self {
        Self { lesson, ..self }
    }
}

/// Returns the bug of the mutant of that name.
///
/// # Errors
/// If there is no such mutant. The message lists the valid names.
pub(crate) fn planted<B: Copy>(
    system: &str,
    mutants: &[CodeMutant<B>],
    name: Option<&str>,
) -> Result<Option<B>, InputError> {
    let Some(name) = name else { return Ok(None) };
    let found = mutants.iter().find(|mutant| mutant.name == name);
    let names = mutants.iter().map(|mutant| mutant.name);
    let found = found.ok_or_else(|| InputError::unknown(&format!("mutant of {system}"), name, names))?;
    Ok(Some(found.bug))
}

/// A change that makes a guard of the model wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum GuardMutation {
    /// The guard is dropped, so the model allows more than the code does.
    Loosened,
    /// The guard never holds, so the model allows less than the code does.
    Tightened,
}
