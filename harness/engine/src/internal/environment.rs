//! The environment variables that every tool reads in the same way. An empty variable counts as unset.
//!
//! | Variable | Effect |
//! | --- | --- |
//! | `PROOFMARK_PIN` | runs only this saved failure |
//! | `PROOFMARK_SEED` | replaces the test's seed |
//! | `PROOFMARK_TIME_LIMIT` | replaces the test's `time_limit`, with a time such as `90s` or `5m` |
//!
//! # Pins
//! All tests of a command see the same variable, and a saved failure does not name its test. So a tool does this:
//!
//! 1. It asks [`Environment::pin_if`] for a pin of its own kind and model. Without one, the test runs as usual.
//! 2. It replays the pin. If that fails, the test has a real failure, and reports it.
//! 3. If the steps do not fit the test, it calls [`Pin::does_not_fit`], and the test runs as usual.
//! 4. If they pass, it calls [`Pin::passes`], which tells whether the test ends there.

use super::repeat::test_name;
use super::steps::plain;
use super::{reservation, store};
use proofmark_check::counterexample_file::Saved;
use proofmark_child::internal::process::given_arguments;
use std::env;
use std::ffi::OsString;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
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
        Self::from_variables(&|name| env::var_os(name))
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

    fn from_variables(lookup: &dyn Fn(&str) -> Option<OsString>) -> Result<Self, String> {
        let variable = |name: &str| lookup(name).filter(|value| !value.is_empty());
        let text = |name: &str| variable(name).map(|value| plain(value.to_string_lossy().trim()));
        let mut environment = Self::default();

        if let Some(text) = text("PROOFMARK_SEED") {
            let wrong = |_| format!("PROOFMARK_SEED is `{text}`; set it to a whole number of at least 0");
            environment.seed = Some(text.parse().map_err(wrong)?);
        }
        if let Some(text) = text("PROOFMARK_TIME_LIMIT") {
            let wrong = || format!("PROOFMARK_TIME_LIMIT is `{text}`; {TIME_ADVICE}");
            environment.time_limit = Some(parse_time(&text).ok_or_else(wrong)?);
        }
        if let Some(name) = variable("PROOFMARK_PIN") {
            let file = locate(Path::new(&name), variable("PWD"));
            let wrong = |reason| plain(&format!("cannot use PROOFMARK_PIN, which is {}: {reason}", file.display()));
            environment.saved = store::read_pin_or_plan(&file).map_err(wrong)?;
            environment.pin_file = Some(file);
        }
        Ok(environment)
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
    /// Returns whether the test ends, now that the pin has passed, and then prints a warning that says so.
    ///
    /// Only a test that the command names with `--exact` ends. Any other may not be the pin's own, and runs as usual.
    #[must_use]
    pub fn passes(&self) -> bool {
        let ends = is_selected_alone();
        if ends {
            reservation::print(&plain(&format!("it ran only PROOFMARK_PIN, {}", self.file.display())));
        }
        ends
    }

    /// Notes that the test runs as usual, because of a reason such as `its step 3 is not enabled`.
    pub fn does_not_fit(&self, reason: &str) {
        note_unused(&self.file, reason);
    }
}

/// Returns whether the command asks for this test and no other. cargo-nextest starts every test in that way.
pub fn is_selected_alone() -> bool {
    let Some(test) = test_name() else { return false };
    let given = given_arguments();
    let has = |word: &str| given.iter().any(|other| other == word);
    env::var_os("NEXTEST").is_none() && has("--exact") && has(&test)
}

/// Tells a user who has asked for this test that it does not use the pin.
fn note_unused(file: &Path, reason: &str) {
    if is_selected_alone() {
        let note = format!("note: PROOFMARK_PIN, {}, is not used, so the whole check runs: {reason}", file.display());
        // libtest would hide the text of `eprintln!` if the test passes.
        let _ = io::stderr().write_all(format!("{}\n", plain(&note)).as_bytes());
    }
}

/// Returns the absolute path of a pin. Cargo runs a test in its package, but the user means the shell's directory.
fn locate(file: &Path, shell_directory: Option<OsString>) -> PathBuf {
    let in_shell = shell_directory.map(|directory| Path::new(&directory).join(file)).filter(|file| file.exists());
    let file = in_shell.unwrap_or_else(|| file.to_owned());
    std::path::absolute(&file).unwrap_or(file)
}

/// Parses a positive time such as `90s` or `1h30m`. A library for that would add a crate to every user's build.
fn parse_time(mut text: &str) -> Option<Duration> {
    let mut total = Duration::ZERO;
    while !text.is_empty() {
        let (number, rest) = text.split_at(text.find(|c: char| !c.is_ascii_digit() && c != '.')?);
        let (unit, rest) = rest.split_at(rest.find(|c: char| c.is_ascii_digit()).unwrap_or(rest.len()));
        let seconds = match unit.trim() {
            "ms" => 0.001,
            "s" => 1.0,
            "m" | "min" => 60.0,
            "h" => 3_600.0,
            "d" => 86_400.0,
            _ => return None,
        };
        total = total.checked_add(Duration::try_from_secs_f64(number.parse::<f64>().ok()? * seconds).ok()?)?;
        text = rest;
    }
    Some(total).filter(|total| !total.is_zero() && *total <= MAX_TIME)
}

const TIME_ADVICE: &str = "set it to a time above 0 and up to a year, with its unit, such as 90s, 5m or 1h30m";
const MAX_TIME: Duration = Duration::from_secs(366 * 86_400);

#[cfg(test)]
mod tests {
    use super::Environment;
    use std::time::Duration;

    fn read(name: &str, value: &str) -> Result<Environment, String> {
        Environment::from_variables(&|asked| if asked == name { Some(value.into()) } else { None })
    }

    #[test]
    fn a_time_needs_its_unit() {
        for (text, milliseconds) in [("90s", 90_000), ("1h 30m", 5_400_000), ("1.5m", 90_000), (" 250ms", 250)] {
            let limit = read("PROOFMARK_TIME_LIMIT", text).unwrap().time_limit;
            assert_eq!(limit, Some(Duration::from_millis(milliseconds)), "{text}");
        }
        for text in ["90", "0s", "-1s", "5M", "s", "1 30m", "1m30", "99999999999999999999h", "soon"] {
            let error = read("PROOFMARK_TIME_LIMIT", text).unwrap_err();
            assert!(error.starts_with(&format!("PROOFMARK_TIME_LIMIT is `{text}`; set it to")), "{error}");
        }
    }

    #[test]
    fn a_wrong_value_is_named_and_an_empty_one_is_unset() {
        assert_eq!(read("PROOFMARK_SEED", "7").unwrap().seed, Some(7));
        assert_eq!(read("PROOFMARK_SEED", "").unwrap().seed, None);
        assert!(read("PROOFMARK_SEED", "seven").unwrap_err().starts_with("PROOFMARK_SEED is `seven`"));
        assert!(read("PROOFMARK_PIN", "missing.json").unwrap_err().starts_with("cannot use PROOFMARK_PIN"));
    }
}
