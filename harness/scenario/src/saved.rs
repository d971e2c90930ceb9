//! Saves the plan of a failed test, and reads the environment variables that ask a test for a plan or a seed.

mod variation;

pub use variation::{PIN_SEEDS, describe_variation, variation};

use crate::Plan;
use proofmark_base::repeat::test_name;
use std::path::{Path, PathBuf};
use std::{env, fs};

/// A part of the runs of a test.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Requested {
    /// `PROOFMARK_PLAN`: the plan in this file, without shrinking.
    Plan(PathBuf),
    /// `PROOFMARK_SEED`: this seed.
    Seed(u64),
    /// The pinned plans, and this number of seeds: `PROOFMARK_SEEDS`, or else that of the test.
    Seeds(u64),
}

impl Requested {
    /// Reads the environment, and returns the parts in their order. The test has `seeds` seeds, and may have pinned
    /// plans. The variables shorten it only if the command has selected it alone. Otherwise they can only add runs.
    ///
    /// # Errors
    /// If a variable has a wrong value, two of them conflict, or nothing would run.
    pub fn from_env(seeds: u64, has_pinned: bool, is_alone: bool) -> Result<Vec<Self>, String> {
        let file = env::var_os("PROOFMARK_PLAN").filter(|file| !file.is_empty());
        let single = match (file, number("PROOFMARK_SEED")?) {
            (Some(_), Some(_)) => {
                return Err("PROOFMARK_PLAN and PROOFMARK_SEED are both set; unset one of them".to_owned());
            }
            (Some(file), None) => Some(Self::Plan(file.into())),
            (None, seed) => seed.map(Self::Seed),
        };
        match (single, number("PROOFMARK_SEEDS")?) {
            (single, requested) if !is_alone => {
                Ok(single.into_iter().chain([Self::Seeds(seeds.max(requested.unwrap_or(0)))]).collect())
            }
            (Some(single), _) => Ok(vec![single]),
            (None, Some(0)) if !has_pinned => {
                Err("PROOFMARK_SEEDS is 0 and no plan is pinned, so nothing would run".to_owned())
            }
            (None, requested) => Ok(vec![Self::Seeds(requested.unwrap_or(seeds))]),
        }
    }

    /// Returns a clause that says what a test of so many seeds has omitted, if these parts are not all its runs.
    pub fn describe_shortening(parts: &[Self], seeds: u64) -> Option<String> {
        match parts {
            [Self::Plan(_)] => Some("the test ran only the plan in PROOFMARK_PLAN".to_owned()),
            [Self::Seed(_)] => Some("the test ran only the seed in PROOFMARK_SEED".to_owned()),
            [Self::Seeds(fewer)] if *fewer < seeds => {
                Some(format!("PROOFMARK_SEEDS has reduced the test's seeds from {seeds} to {fewer}"))
            }
            _ => None,
        }
    }
}

/// Returns the number in an environment variable, unless that is unset or empty.
///
/// # Errors
/// If it has another value.
pub fn number(variable: &str) -> Result<Option<u64>, String> {
    let Some(value) = env::var_os(variable).filter(|value| !value.is_empty()) else { return Ok(None) };
    let text = value.to_string_lossy();
    text.trim().parse().map(Some).map_err(|_| format!("{variable} is `{text}`; set it to a whole number of at least 0"))
}

/// Returns the text of a saved plan.
///
/// # Errors
/// If the file cannot be read.
pub fn read(file: &Path) -> Result<String, String> {
    let bytes = fs::read(file).map_err(|error| error.to_string())?;
    proofmark_input::text::decode(&bytes).map_err(|error| error.to_string())
}

/// Returns the file for a plan of the running test, and creates its directory, which git ignores. The name consists of
/// the test, the seed and `suffix`. No other plan has it, so the commands of earlier reports stay right.
pub fn file_for(plan: &Plan, suffix: &str) -> PathBuf {
    let directory = env::current_dir().unwrap_or_default().join(".proofmark/sim");
    _ = fs::create_dir_all(&directory).and_then(|()| fs::write(directory.join(".gitignore"), "*\n"));
    let name = format!("{}-{}{suffix}", test_name().as_deref().unwrap_or("run").replace("::", "-"), plan.seed);
    let mut file = directory.join(format!("{name}.json"));
    let mut number = 1;
    while fs::read(&file).is_ok_and(|saved| saved != plan.to_json().as_bytes()) {
        number += 1;
        file = directory.join(format!("{name}-{number}.json"));
    }
    file
}

/// Returns the lines of a report that tell how to replay and pin a saved plan.
pub fn next_steps(file: &Path) -> String {
    let replay = command(&format!("PROOFMARK_PLAN={}", quote(&file.display().to_string())));
    let name = file.file_name().unwrap_or_default().display();
    format!("replay: {replay}\npin:    copy that file next to the test, and add `.pin(include_str!(\"{name}\"))`")
}

/// Returns the command that repeats the running test with a setting such as `PROOFMARK_SEED=7`.
pub fn command(setting: &str) -> String {
    // Cargo passes both on to the test. Without the flags, the replay could lack `tokio_unstable`.
    let flags = env::var("RUSTFLAGS").map_or_default(|flags| format!("RUSTFLAGS={} ", quote(&flags)));
    let package = env::var("CARGO_PKG_NAME").map_or_default(|package| format!(" -p {package}"));
    let filter = test_name().map_or_default(|test| format!(" -- --exact {test} --nocapture"));
    format!("{flags}{setting} cargo test{package}{filter}")
}

/// Returns a text as one word of a shell's command. It has quotes even if it needs none.
pub fn quote(text: &str) -> String {
    let word = shlex::Quoter::new().allow_nul(true).quote(text).expect("shlex refuses only NUL");
    if word == text { format!("'{word}'") } else { word.into_owned() }
}

#[cfg(all(test, unix))]
mod tests {
    use super::quote;
    use std::process::Command;

    #[test]
    fn a_shell_reads_a_quoted_text_as_one_word() {
        assert_eq!(quote("/plans/a-1.json"), "'/plans/a-1.json'");
        for text in ["", "a", "a (b)", "a\nb", "it's $HOME!", "\\\"`", "~", "*", "a^b", "é\u{a0}"] {
            let script = format!("word={0}; printf '[%s]' \"$word\" {0}", quote(text));
            let output = Command::new("sh").args(["-c", &script]).output().unwrap();
            assert_eq!(String::from_utf8(output.stdout).unwrap(), format!("[{text}][{text}]"));
        }
    }
}
