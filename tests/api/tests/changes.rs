//! Changes a small library in one way at a time, and checks that the program reports exactly those that break users.

use std::fs;
use std::path::Path;
use std::process::{Command, Output};
use tempfile::TempDir;

const RELEASED: &str = "
    pub enum Verdict { Ok, Violated { depth: u32 } }
    #[non_exhaustive] pub enum Cause { Time, #[non_exhaustive] Memory { bytes: u64 } }
    pub enum Bug { VotesTwice }
    #[derive(Clone)] pub struct Options { pub threads: usize }
    #[non_exhaustive] pub struct Limits { pub states: u64 }
    pub struct Search { pub depth: u32, seen: u64 }
    impl Search {
        pub const fn seen(&self) -> u64 { 0 }
        pub fn run<W: Watch + Send>(&mut self, watch: W) {}
    }
    impl Iterator for Search { type Item = u8; fn next(&mut self) -> Option<Self::Item> { None } }
    pub trait Watch { fn progress(&self); fn stop(&self) {} }
    pub trait Marker {}
    impl Marker for () {}
    pub fn check(options: &Options) -> Verdict { Verdict::Ok }
    pub mod names { pub use crate::Options; }
    #[macro_export] macro_rules! guards { ($name:ident) => {}; }
";

#[test]
fn a_new_variant_is_a_break() {
    Release::new().assert_breaks(&[
        ("{ Ok,", "{ Ok, Vacuous,", "enum lib::Verdict: added `variant Vacuous`"),
        ("{ Ok,", "{ Ok, #[doc(hidden)] Vacuous,", "enum lib::Verdict: added `variant Vacuous`"),
        ("pub enum Verdict", "#[non_exhaustive] pub enum Verdict", "is now non-exhaustive"),
    ]);
}

#[test]
fn a_new_field_is_a_break() {
    Release::new().assert_breaks(&[
        ("pub threads: usize", "pub threads: usize, pub exact: bool", "struct lib::Options: added `field exact: bool`"),
        ("pub threads: usize", "pub threads: usize, exact: bool", "struct lib::Options: has a new private field"),
        ("{ depth: u32 }", "{ depth: u32, steps: u32 }", "changed `variant Violated { depth: u32 }`"),
    ]);
}

#[test]
fn a_removal_is_a_break() {
    Release::new().assert_breaks(&[
        ("pub fn check", "fn check", "fn lib::check: removed"),
        ("pub const fn seen", "const fn seen", "changed `fn seen(&self) -> u64`"),
        ("pub use crate::Options;", "", "changed `also lib::names::Options`"),
        ("VotesTwice", "ForgetsTerm", "changed `variant VotesTwice`"),
        ("#[derive(Clone)]", "", "changed `is Clone`"),
        ("seen: u64 }", "seen: *const u64 }", "changed `is Send`"),
        ("Marker for ()", "Marker for u8", "changed `impl crate::Marker for ()`"),
        ("($name:ident)", "($name:literal)", "changed `rule ($name:ident)`"),
    ]);
}

#[test]
fn a_changed_signature_is_a_break() {
    Release::new().assert_breaks(&[
        ("options: &Options", "options: &Limits", "fn lib::check: removed or changed `fn(&crate::Options) ->"),
        ("seen(&self) -> u64", "seen(&self) -> u32", "changed `fn seen(&self) -> u64`"),
        ("seen(&self)", "seen(&mut self)", "changed `fn seen(&self) -> u64`"),
        ("const fn seen", "fn seen", "changed `const fn seen`"),
        ("Watch + Send", "Watch + Send + Sync", "changed `fn run<W: Send + crate::Watch>(&mut self, W)`"),
        ("pub states: u64", "pub states: u32", "changed `field states: u64`"),
        ("bytes: u64", "bytes: u32", "changed `Memory has bytes: u64`"),
        ("Item = u8", "Item = u16", "changed `as Iterator: type Item = u8`"),
    ]);
}

#[test]
fn a_new_duty_of_a_trait_is_a_break() {
    Release::new().assert_breaks(&[
        ("fn stop(&self) {}", "fn stop(&self) {} fn pause(&self);", "trait lib::Watch: added `required pause`"),
        ("fn stop(&self) {}", "fn stop(&self);", "trait lib::Watch: added `required stop`"),
        ("fn stop(&self) {}", "fn stop(&self) {} fn note<T>(&self, _: T) {}", "changed `dyn compatible`"),
        ("pub trait Watch", "pub trait Watch: Send", "trait lib::Watch: removed or changed `trait`"),
    ]);
}

#[test]
fn allowed_changes_pass() {
    let changed = edited(&[
        ("{ Time,", "{ Time, Disk,"),
        ("bytes: u64", "bytes: u64, limit: u64"),
        ("VotesTwice", "VotesTwice, ForgetsTerm"),
        ("#[derive(Clone)]", "#[derive(Clone, Debug)]"),
        ("pub states: u64", "pub states: u64, pub seconds: u64"),
        ("seen: u64 }", "seen: u32, pub level: u32 }"),
        ("<W: Watch + Send>(&mut self, watch: W)", "<W: Send>(&mut self, observer: W) where W: Watch"),
        ("fn progress(&self);", "fn progress(&self) {} fn pause(&self) {}"),
        ("pub fn check", "pub struct Plan; pub fn simulate() {} pub const fn check"),
        ("($name:ident) => {};", "($name:ident) => {}; () => {};"),
    ]);
    assert_eq!(Release::new().breaks(&changed, ""), "");
}

#[test]
fn a_type_may_move_to_another_crate_and_get_a_new_name() {
    let release = Release::new();
    let moved = edited(&[(
        "#[derive(Clone)] pub struct Options { pub threads: usize }",
        "#[doc(hidden)] pub use base::Settings as Options;",
    )]);
    let base = "mod private { #[derive(Clone)] pub struct Settings { pub threads: usize } } pub use private::*;";
    assert_eq!(release.breaks(&moved, base), "");
    let grown = base.replace("usize", "usize, pub exact: bool");
    assert_eq!(release.breaks(&moved, &grown), "struct lib::Options: added `field exact: bool`\n");
}

#[test]
fn only_a_hidden_module_named_internal_is_not_listed() {
    let directory = tempfile::tempdir().unwrap();
    for (module, is_listed) in [
        ("#[doc(hidden)] pub mod internal", false),
        ("#[doc(hidden)] pub mod former", true),
        ("pub mod internal", true),
    ] {
        let source = format!("{RELEASED} {module} {{ pub struct Outbox; pub use crate::{{Search, guards}}; }}");
        document(directory.path(), "lib", &source, &[]);
        let listing = String::from_utf8(program(directory.path(), &["list", "lib.json"]).stdout).unwrap();

        assert_eq!(listing.contains("Outbox"), is_listed, "{listing}");
        assert_eq!(listing.contains("macro lib::guards"), is_listed, "{listing}");
        assert!(listing.contains("struct lib::Search"), "{listing}");
    }
}

#[test]
fn only_the_accepted_change_passes() {
    let release = Release::new();
    fs::write(release.0.path().join("accepted"), "# A reason.\nfn lib::check: removed\n").unwrap();
    let changed = edited(&[("pub fn check", "fn check"), ("{ Ok,", "{ Ok, Vacuous,")]);
    assert_eq!(release.breaks(&changed, ""), "enum lib::Verdict: added `variant Vacuous`\n");
}

#[test]
fn an_empty_listing_is_an_error() {
    let release = Release::new();
    fs::write(release.0.path().join("listing"), "").unwrap();
    let output = program(release.0.path(), &["check", "listing", "accepted", "lib.json"]);
    assert_eq!(output.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&output.stderr).contains("the listing is empty"));
}

/// A directory with the listing of [`RELEASED`].
struct Release(TempDir);

impl Release {
    fn new() -> Self {
        let release = Self(tempfile::tempdir().unwrap());
        let directory = release.0.path();
        document(directory, "lib", RELEASED, &[]);
        fs::write(directory.join("listing"), program(directory, &["list", "lib.json"]).stdout).unwrap();
        fs::write(directory.join("accepted"), "").unwrap();
        release
    }

    /// Returns the reported breaks of a new version, which may depend on a crate `base`.
    fn breaks(&self, source: &str, base: &str) -> String {
        let directory = self.0.path();
        let mut arguments = vec!["check", "listing", "accepted", "lib.json"];
        if base.is_empty() {
            document(directory, "lib", source, &[]);
        } else {
            document(directory, "base", base, &[]);
            toolchain("rustc", directory, &["base.rs", "--emit=metadata"]);
            document(directory, "lib", source, &["--extern", "base=libbase.rmeta"]);
            arguments.push("base.json");
        }
        let output = program(directory, &arguments);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(i32::from(!output.stdout.is_empty())), "{errors}");
        String::from_utf8(output.stdout).unwrap()
    }

    fn assert_breaks(&self, cases: &[(&str, &str, &str)]) {
        for &(old, new, expected) in cases {
            let breaks = self.breaks(&edited(&[(old, new)]), "");
            assert!(breaks.contains(expected), "`{old}` became `{new}`, and the report is:\n{breaks}");
        }
    }
}

fn edited(edits: &[(&str, &str)]) -> String {
    edits.iter().fold(RELEASED.to_owned(), |source, (old, new)| {
        assert_eq!(source.matches(old).count(), 1, "{old}");
        source.replace(old, new)
    })
}

/// Writes a crate's JSON, with the options of `.ci/api`.
fn document(directory: &Path, name: &str, source: &str, options: &[&str]) {
    let file = format!("{name}.rs");
    // Rustdoc is faster without the standard library.
    fs::write(directory.join(&file), format!("#![no_std] {source}")).unwrap();
    let json = [&file, "-Zunstable-options", "--output-format=json", "--document-hidden-items", "--out-dir=."];
    toolchain("rustdoc", directory, &[&json, options].concat());
}

fn toolchain(tool: &str, directory: &Path, arguments: &[&str]) {
    let mut command = Command::new(Path::new(env!("CARGO")).with_file_name(tool));
    command.args(["--edition=2024", "--crate-type=lib"]).args(arguments).env("RUSTC_BOOTSTRAP", "1");
    let output = command.current_dir(directory).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

fn program(directory: &Path, arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_proofmark-api")).args(arguments).current_dir(directory).output().unwrap()
}
