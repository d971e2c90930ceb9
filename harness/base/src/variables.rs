//! The environment variables that every tool reads in the same way. An empty variable counts as unset.
//!
//! | Variable | Effect |
//! | --- | --- |
//! | `PROOFMARK_PIN` | runs only this saved failure |
//! | `PROOFMARK_SEED` | replaces the test's seed |
//! | `PROOFMARK_TIME_LIMIT` | replaces the test's `time_limit`, with a time such as `90s` or `5m` |

use super::process::given_arguments;
use super::repeat::test_name;
use super::terminal::plain;
use proofmark_input::text::parse_positive_duration;
use std::env;
use std::ffi::OsString;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The values of the variables. Each replaces a setting of the test.
#[derive(Clone, Debug, Default)]
pub struct Variables {
    /// The absolute path in `PROOFMARK_PIN`.
    pub pin_file: Option<PathBuf>,
    /// `PROOFMARK_SEED`.
    pub seed: Option<u64>,
    /// `PROOFMARK_TIME_LIMIT`.
    pub time_limit: Option<Duration>,
}

impl Variables {
    /// Reads the environment.
    ///
    /// # Errors
    /// With a sentence that names the variable, if one has a wrong value.
    pub fn read() -> Result<Self, String> {
        Self::from_lookup(&|name| env::var_os(name))
    }

    fn from_lookup(lookup: &dyn Fn(&str) -> Option<OsString>) -> Result<Self, String> {
        let variable = |name: &str| lookup(name).filter(|value| !value.is_empty());
        let text = |name: &str| variable(name).map(|value| plain(value.to_string_lossy().trim()));
        let mut variables = Self::default();

        if let Some(text) = text("PROOFMARK_SEED") {
            let wrong = |_| format!("PROOFMARK_SEED is `{text}`; set it to a whole number of at least 0");
            variables.seed = Some(text.parse().map_err(wrong)?);
        }
        if let Some(text) = text("PROOFMARK_TIME_LIMIT") {
            let wrong = || format!("PROOFMARK_TIME_LIMIT is `{text}`; {TIME_ADVICE}");
            let time = parse_positive_duration(&text).ok().filter(|time| *time <= MAX_TIME);
            variables.time_limit = Some(time.ok_or_else(wrong)?);
        }
        variables.pin_file = variable("PROOFMARK_PIN").map(|name| locate(Path::new(&name), variable("PWD")));
        Ok(variables)
    }
}

/// Returns the error for a `PROOFMARK_PIN` that no tool could use.
pub fn unusable_pin(file: &Path, reason: &str) -> String {
    plain(&format!("cannot use PROOFMARK_PIN, which is {}: {reason}", file.display()))
}

/// Returns whether the text of a pin is a counterexample, and not a fault plan of the simulator.
pub fn is_counterexample(text: &str) -> bool {
    serde_json::from_str::<serde_json::Value>(text).is_ok_and(|file| file.get("schema").is_some())
}

/// Returns whether the test ends, now that `PROOFMARK_PIN` has passed, and then prints a note that says so.
///
/// Only a test that the command names with `--exact` ends. Any other may not be the pin's own, and runs as usual.
#[must_use]
pub fn ends_after_pin(file: &Path) -> bool {
    let ends = is_selected_alone();
    if ends {
        note(&format!("the test ran only PROOFMARK_PIN, {}", file.display()));
    }
    ends
}

/// Returns whether the command asks for this test and no other. cargo-nextest starts every test in that way.
pub fn is_selected_alone() -> bool {
    let Some(test) = test_name() else { return false };
    let given = given_arguments();
    let has = |word: &str| given.iter().any(|other| other == word);
    env::var_os("NEXTEST").is_none() && has("--exact") && has(&test)
}

/// Tells a user who has asked for this test that it does not use the pin.
pub fn note_unused(file: &Path, reason: &str) {
    if is_selected_alone() {
        note(&format!("PROOFMARK_PIN, {}, is not used, so the whole check runs: {reason}", file.display()));
    }
}

/// Tells a user who has asked for this test what a variable has done to it.
pub fn note(text: &str) {
    // libtest would hide the text of `eprintln!` if the test passes.
    let _ = io::stderr().write_all(format!("note: {}\n", plain(text)).as_bytes());
}

/// Returns the absolute path of a pin. Cargo runs a test in its package, but the user means the shell's directory.
fn locate(file: &Path, shell_directory: Option<OsString>) -> PathBuf {
    let in_shell = shell_directory.map(|directory| Path::new(&directory).join(file)).filter(|file| file.exists());
    let file = in_shell.unwrap_or_else(|| file.to_owned());
    std::path::absolute(&file).unwrap_or(file)
}

const TIME_ADVICE: &str = "set it to a time above 0 and up to a year, with its unit, such as 90s, 5m or 1h30m";
const MAX_TIME: Duration = Duration::from_hours(366 * 24);

#[cfg(test)]
mod tests {
    use super::Variables;
    use std::time::Duration;

    fn read(name: &str, value: &str) -> Result<Variables, String> {
        Variables::from_lookup(&|asked| if asked == name { Some(value.into()) } else { None })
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
    }
}
