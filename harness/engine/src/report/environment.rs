//! The [environment variables](proofmark_base::variables) of a test, with the saved failure that they name.
//!
//! # Pins
//! All tests of a command see the same variable, and most saved failures do not name their test. So a tool does this:
//!
//! 1. It asks [`Environment::pin_if`] for a pin of its own kind and model. Without one, the test runs as usual.
//! 2. It replays the pin. If that fails, the test has a real failure, and reports it.
//! 3. If the steps do not fit the test, it calls [`Pin::does_not_fit`], and the test runs as usual.
//! 4. If they pass, it calls [`Pin::passes`], which tells whether the test ends there. A tool whose files name no
//!    model names the test in their `run`, and calls [`Pin::passes_in`]. A flaky failure [never ends
//!    it](Pin::did_not_recur).

pub use proofmark_base::variables::{is_selected_alone, unusable_pin};

use super::store;
use proofmark_base::variables::{Variables, ends_after_pin, note_unused};
use proofmark_check::AnyModel;
use proofmark_check::counterexample_file::{Saved, current_name};
use proofmark_vocabulary::Describe;
use std::path::PathBuf;
use std::time::Duration;

/// The settings that the environment asks for. Each replaces that of the test.
#[derive(Clone, Debug, Default)]
pub struct Environment {
    /// The absolute path in `PROOFMARK_PIN`, for a tool whose files have a format of their own.
    pub pin_file: Option<PathBuf>,
    /// `PROOFMARK_SEED`.
    pub seed: Option<u64>,
    /// `PROOFMARK_TIME_LIMIT`.
    pub time_limit: Option<Duration>,
    /// The content of the pin, unless it is a fault plan.
    saved: Option<Saved>,
}

/// The saved failure that `PROOFMARK_PIN` names.
#[derive(Clone, Debug)]
pub struct Pin {
    /// Its absolute path.
    pub file: PathBuf,
    /// Its content.
    pub saved: Saved,
}

impl Environment {
    /// Reads the variables, and the file of the pin.
    ///
    /// # Errors
    /// With a sentence that names the variable, if one has a wrong value.
    pub fn read() -> Result<Self, String> {
        let Variables { pin_file, seed, time_limit } = Variables::read()?;
        let saved = match &pin_file {
            Some(file) => store::read_pin_or_plan(file).map_err(|reason| unusable_pin(file, &reason))?,
            None => None,
        };
        Ok(Self { pin_file, seed, time_limit, saved })
    }

    /// Like [`Self::read`], for a test that is about to run.
    ///
    /// # Panics
    /// If a variable has a wrong value.
    #[track_caller]
    pub fn of_test() -> Self {
        match Self::read() {
            Ok(environment) => environment,
            Err(error) => panic!("{error}"),
        }
    }

    /// Like [`Self::pin_if`], for a test of a model that may have renamed the pin's property.
    pub(crate) fn pin_of_model_if(&self, model: &AnyModel, is_own: impl FnOnce(&Saved) -> bool) -> Option<Pin> {
        let mut environment = self.clone();
        if let Some(saved) = &mut environment.saved {
            saved.property = current_name(&saved.property, model.claims().iter().map(|claim| claim.name)).to_owned();
        }
        environment.pin_if(is_own)
    }

    /// Returns the pin if `is_own` accepts it, usually by its `kind` and its `model`.
    pub fn pin_if(&self, is_own: impl FnOnce(&Saved) -> bool) -> Option<Pin> {
        let file = self.pin_file.as_ref()?;
        let Some(saved) = self.saved.as_ref().filter(|saved| is_own(saved)) else {
            note_unused(file, "it belongs to another model, property or tool");
            return None;
        };
        Some(Pin { file: file.clone(), saved: saved.clone() })
    }
}

impl Pin {
    /// Returns whether the test ends, now that the pin has passed, and then prints a note that says so.
    ///
    /// Only a test that the command names with `--exact` ends. Any other may not be the pin's own, and runs as usual.
    #[must_use]
    pub fn passes(&self) -> bool {
        ends_after_pin(&self.file)
    }

    /// Like [`Self::passes`], but only the test that has saved the pin ends.
    #[must_use]
    pub fn passes_in(&self, test: Option<&str>) -> bool {
        match self.saved.run.test.as_deref() {
            Some(own) if Some(own) == test => return self.passes(),
            Some(other) => self.does_not_fit(&format!("it passes, but belongs to the test {other}")),
            None => self.does_not_fit("it passes, but does not name its test"),
        }
        false
    }

    /// Notes that the test runs as usual, since the pass of a flaky pin shows little.
    pub fn did_not_recur(&self) {
        self.does_not_fit("its flaky failure did not recur");
    }

    /// Notes that the test runs as usual, because of a reason such as `its step 3 is not enabled`.
    pub fn does_not_fit(&self, reason: &str) {
        note_unused(&self.file, reason);
    }
}
