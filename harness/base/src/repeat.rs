//! The command that runs the current test again, for a POSIX shell.
//!
//! Cargo tells a test its package, but neither its target nor its features. Those come from the record that Cargo keeps
//! of each executable. That record is no stable interface, so without it the command selects the whole package.

use super::process::given_arguments;
use serde_json::Value as Json;
use std::backtrace::Backtrace;
use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::{env, fs, thread};

/// The way to run a test again. Use it on the test's own thread, since libtest names that thread after the test.
#[derive(Clone, Debug, Default)]
pub struct Repeat {
    /// The Cargo alias that replaces `test`, such as `test-threads`.
    pub alias: Option<&'static str>,
}

impl Repeat {
    /// Returns the command that runs only the saved failure in this file. The path must be absolute.
    pub fn pin(&self, file: &Path) -> String {
        self.with_variable("PROOFMARK_PIN", &file.to_string_lossy())
    }

    /// Returns the command that runs the test with an environment variable, such as `PROOFMARK_SEED`.
    fn with_variable(&self, name: &str, value: &str) -> String {
        let mut words = vec![format!("{name}={}", quote(value))];
        // The seed may choose the faults that a pin's steps get.
        if let ("PROOFMARK_PIN", Ok(seed)) = (name, env::var("PROOFMARK_SEED")) {
            words.push(format!("PROOFMARK_SEED={}", quote(&seed)));
        }
        // Other flags would build everything again, and perhaps without a `--cfg` that the test needs.
        if let Ok(flags) = env::var("RUSTFLAGS") {
            words.push(format!("RUSTFLAGS={}", quote(&flags)));
        }
        words.extend(self.arguments().iter().map(|word| quote(word)));
        words.join(" ")
    }

    fn arguments(&self) -> Vec<String> {
        let program = env::current_exe().unwrap_or_default();
        let given = given_arguments();
        let test = test_name().filter(|name| is_test(name, &given));
        let is_doc_test = program.file_stem().is_some_and(|name| name == "rust_out");
        let build = options_of_build(&program);

        let mut selection = Vec::new();
        if given.iter().any(|word| word == "--ignored" || word == "--include-ignored") {
            selection.push("--include-ignored".to_owned());
        }
        if let Some(test) = &test {
            selection.extend(["--exact".to_owned(), test.clone()]);
        }

        let mut words = Vec::new();
        match env::var("CARGO_PKG_NAME") {
            Ok(package) if test.is_some() || is_doc_test || build.is_some() => {
                words.extend(["cargo", self.alias.unwrap_or("test"), "-p", &package].map(str::to_owned));
                words.extend(build.unwrap_or_default());
                if is_doc_test {
                    words.push("--doc".to_owned());
                }
                if !selection.is_empty() {
                    words.push("--".to_owned());
                }
                words.extend(selection);
            }
            // Cargo has not started this program as a test.
            _ => {
                words.push(program.to_string_lossy().into_owned());
                words.extend(if test.is_some() { selection } else { given });
            }
        }
        words
    }
}

/// Returns the name of the running test, if it is known.
pub fn test_name() -> Option<String> {
    if let Some(name) = ADOPTED.with_borrow(Clone::clone) {
        return Some(name);
    }
    if let Ok(name) = env::var("NEXTEST_TEST_NAME") {
        return Some(name);
    }
    // The threads of a runtime have names such as `tokio-runtime-worker`.
    let is_path = |name: &str| name.chars().all(|c| c.is_alphanumeric() || "_:#".contains(c));
    thread::current().name().filter(|&name| name != "main" && is_path(name)).map(str::to_owned)
}

/// Returns whether the result of [`test_name`] is certain to select a test. It may be the name of a thread that the user
/// has started, and a command that selects no test passes.
fn is_test(name: &str, given: &[String]) -> bool {
    let has = |word: &str| given.iter().any(|other| other == word);
    if has("--exact") && has(name) {
        return true;
    }
    // Only the frames show that libtest has started this thread. Asking the program with `--list` is no option, since
    // one with a harness of its own would run again.
    thread::current().name() == Some(name) && Backtrace::force_capture().to_string().contains(" test::run_test")
}

/// Makes this thread report for the test with that name, whose own thread will not get the chance.
pub fn report_for(test: Option<String>) {
    ADOPTED.set(test);
}

/// Returns a text as one word of a shell's command. shlex would exceed the limit on the crates of a user's test.
pub(super) fn quote(text: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "_-./:,+@".contains(c);
    if !text.is_empty() && text.chars().all(is_plain) {
        return text.to_owned();
    }
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// Returns the options of Cargo that select this test executable, which is in `PROFILE/build/PACKAGE/HASH/out`.
fn options_of_build(program: &Path) -> Option<Vec<String>> {
    let unit = program.ancestors().nth(2)?;
    let profile = unit.ancestors().nth(3)?;
    let is_record = |path: &PathBuf| {
        path.extension().is_some_and(|extension| extension == "json")
            && path.file_name().is_some_and(|name| name.to_string_lossy().starts_with("test-"))
    };
    let record = fs::read_dir(unit.join("fingerprint")).ok()?.flatten().map(|entry| entry.path()).find(is_record)?;

    let mut words = options_of_target(record.file_stem()?.to_str()?)?;
    match profile.file_name()?.to_str()? {
        "debug" => {}
        "release" => words.push("--release".to_owned()),
        name => words.extend(["--profile".to_owned(), name.to_owned()]),
    }

    // With `--target`, the profile's directory is one level further from the root of the build.
    let is_root = |directory: &Path| directory.join(".rustc_info.json").exists();
    let above = profile.parent()?;
    if !is_root(above) && above.parent().is_some_and(is_root) {
        words.extend(["--target".to_owned(), above.file_name()?.to_str()?.to_owned()]);
    }

    words.extend(options_of_features(&serde_json::from_slice(&fs::read(record).ok()?).ok()?));
    Some(words)
}

fn options_of_target(record: &str) -> Option<Vec<String>> {
    if record.starts_with("test-lib-") {
        return Some(vec!["--lib".to_owned()]);
    }
    let kinds = [
        ("test-integration-test-", "--test"),
        ("test-bin-", "--bin"),
        ("test-example-", "--example"),
        ("test-bench-", "--bench"),
    ];
    kinds.iter().find_map(|&(start, option)| Some(vec![option.to_owned(), record.strip_prefix(start)?.to_owned()]))
}

fn options_of_features(record: &Json) -> Vec<String> {
    // Each list is JSON within a string.
    let list = |field: &str| -> Vec<String> {
        record[field].as_str().and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default()
    };
    let is_default = |feature: &String| feature == "default";
    let mut features = list("features");

    let mut words = Vec::new();
    if list("declared_features").iter().any(is_default) && !features.iter().any(is_default) {
        words.push("--no-default-features".to_owned());
    }
    features.retain(|feature| !is_default(feature));
    if !features.is_empty() {
        words.extend(["--features".to_owned(), features.join(",")]);
    }
    words
}

thread_local! {
    static ADOPTED: RefCell<Option<String>> = const { RefCell::new(None) };
}

#[cfg(test)]
mod tests {
    use super::{Repeat, options_of_build, quote};
    use std::fs;

    #[test]
    fn the_command_selects_this_test() {
        let command = Repeat { alias: Some("test-threads") }.with_variable("PROOFMARK_SEED", "7");
        assert!(command.starts_with("PROOFMARK_SEED=7 "), "{command}");
        assert!(command.contains(" cargo test-threads -p proofmark-base --lib "), "{command}");
        assert!(command.ends_with(" --exact repeat::tests::the_command_selects_this_test"), "{command}");
    }

    #[test]
    fn the_name_of_another_thread_selects_no_test() {
        let command = || Repeat::default().with_variable("PROOFMARK_SEED", "7");
        let command = std::thread::Builder::new().name("worker".to_owned()).spawn(command).unwrap().join().unwrap();
        assert!(command.contains(" cargo test -p proofmark-base --lib") && !command.contains("worker"), "{command}");
    }

    #[test]
    fn the_command_keeps_the_profile_the_platform_and_the_features() {
        let target = tempfile::tempdir().unwrap();
        let profile = target.path().join("i686-unknown-linux-gnu/release");
        let records = profile.join("build/my-crate/0123abcd/fingerprint");
        fs::create_dir_all(&records).unwrap();
        fs::write(target.path().join(".rustc_info.json"), "").unwrap();
        let record = r#"{"features":"[\"a\", \"b\"]","declared_features":"[\"a\", \"b\", \"default\"]"}"#;
        fs::write(records.join("test-integration-test-my-test.json"), record).unwrap();

        assert_eq!(
            options_of_build(&profile.join("build/my-crate/0123abcd/out/my_test-0123abcd")).unwrap().join(" "),
            "--test my-test --release --target i686-unknown-linux-gnu --no-default-features --features a,b"
        );
        assert_eq!(options_of_build(&profile.join("build/my-crate/4567/out/my_test-4567")), None);
    }

    #[cfg(unix)]
    #[test]
    fn a_shell_reads_a_quoted_text_as_one_word() {
        for text in ["", "a::b", "a (b)", "it's $HOME!", "\\\"`", "~", "*", "a=b", "r#é"] {
            let script = format!("word={0}; printf '[%s]' \"$word\" {0}", quote(text));
            let output = std::process::Command::new("sh").args(["-c", &script]).output().unwrap();
            assert_eq!(String::from_utf8(output.stdout).unwrap(), format!("[{text}][{text}]"));
        }
    }
}
