//! Every test in the workspace runs, and so does every debug assertion in a folder `src`.
//!
//! To save time, manifests turn off the test executables and doc tests that would be empty, and a package's files in
//! `tests/` are modules of one executable. Cargo does not warn of a test that is added where it no longer looks.

use cargo_metadata::{MetadataCommand, Target};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

#[test]
fn no_test_is_left_out() {
    assert_eq!(left_out(Path::new(env!("CARGO_MANIFEST_DIR"))), Vec::<String>::new());
}

#[test]
fn a_test_that_is_left_out_is_noticed() {
    let directory = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| crate::project::write(&directory.path().join(name), text);
    let package = "[workspace]\n[package]\nname = \"a\"\nedition = \"2024\"\n";
    let test = "#[test]\nfn passes() {}\n";
    write("src/lib.rs", "//! ```text\n//! no example\n//! ```\npub mod outer;\n");
    write("src/outer.rs", "/// ```\n/// let _ = 1;\n/// ```\npub(crate) mod inner;\n");
    write("src/outer/inner.rs", test);
    write("tests/all.rs", "#[path = \"deep/file.rs\"]\nmod included;\n");
    write("tests/deep/file.rs", test);
    write("tests/forgotten.rs", test);

    write("Cargo.toml", package);
    assert_eq!(left_out(directory.path()), Vec::<String>::new());

    let targets = "autotests = false\n[lib]\ntest = false\ndoctest = false\n[[test]]\nname = \"all\"\n";
    write("Cargo.toml", &format!("{package}{targets}"));
    let expected = [("src/outer/inner.rs", TESTS), ("src/outer.rs", EXAMPLES), ("tests/forgotten.rs", TESTS)];
    assert_eq!(left_out(directory.path()), expected.map(|(file, problem)| format!("{file}: {problem}")));
}

#[test]
fn each_crate_with_debug_assertions_enables_them() {
    let manifest = include_str!("../Cargo.toml");
    let marks = ["debug_assert!", "debug_assert_", "debug_assertions", "unsafe {"];
    let needs_them = |file: PathBuf| {
        let text = fs::read_to_string(file).unwrap();
        marks.iter().any(|mark| text.contains(mark))
    };

    for package in MetadataCommand::new().no_deps().exec().unwrap().packages {
        let line = format!("\n{}.debug-assertions = true\n", package.name);
        let is_needed = sources(package.manifest_path.with_file_name("src").as_std_path()).into_iter().any(needs_them);
        assert_eq!(manifest.contains(&line), is_needed, "add or remove this line in Cargo.toml:{line}");
    }
}

const TESTS: &str = "its tests do not run; add it to tests/all.rs, or remove `test = false` from the manifest";
const EXAMPLES: &str =
    "its doc examples do not run; remove `doctest = false` from the manifest, or mark them as `text`";

/// Returns a message for each file of a workspace whose tests or doc examples do not run.
///
/// A file that several packages include needs to be tested by only one of them.
fn left_out(root: &Path) -> Vec<String> {
    let metadata = MetadataCommand::new().current_dir(root).no_deps().exec().unwrap();
    let modules_of = |is_chosen: fn(&Target) -> bool| {
        let targets = metadata.packages.iter().flat_map(|package| &package.targets).filter(|target| is_chosen(target));
        targets.flat_map(|target| modules(target.src_path.as_std_path(), true)).collect::<BTreeSet<_>>()
    };
    let (tested, doc_tested) = (modules_of(|target| target.test), modules_of(|target| target.doctest));
    let mut files = modules_of(|_| true);
    for package in &metadata.packages {
        for name in ["src", "tests", "examples"] {
            files.extend(sources(package.manifest_path.with_file_name(name).as_std_path()));
        }
    }

    let root = root.canonicalize().unwrap();
    let mut messages = Vec::new();
    for file in files {
        let text = fs::read_to_string(&file).unwrap();
        let name = file.strip_prefix(&root).unwrap_or(&file).to_string_lossy().replace('\\', "/");
        if has_test(&text) && !tested.contains(&file) {
            messages.push(format!("{name}: {TESTS}"));
        }
        if has_doc_example(&text) && !doc_tested.contains(&file) {
            messages.push(format!("{name}: {EXAMPLES}"));
        }
    }
    messages
}

/// Returns the Rust files below a directory, except those of other packages.
fn sources(path: &Path) -> Vec<PathBuf> {
    if path.is_dir() && !path.join("Cargo.toml").exists() {
        fs::read_dir(path).unwrap().flat_map(|entry| sources(&entry.unwrap().path())).collect()
    } else if path.extension().is_some_and(|extension| extension == "rs") {
        vec![path.canonicalize().unwrap()]
    } else {
        Vec::new()
    }
}

/// Returns a file and the files of all modules below it.
///
/// The submodules of a crate root, a `mod.rs` or a file named by `#[path]` are beside it: it owns its directory.
fn modules(file: &Path, owns_directory: bool) -> Vec<PathBuf> {
    // A file that a build script generates is not found.
    let Ok(text) = fs::read_to_string(file) else { return Vec::new() };
    let directory = if owns_directory { file.with_file_name("") } else { file.with_extension("") };
    let mut files = vec![file.canonicalize().unwrap()];
    let mut path = None;
    for line in text.lines() {
        if let Some(rest) = line.strip_prefix("#[path = \"") {
            path = rest.strip_suffix("\"]");
        }
        let item = line.strip_prefix("pub").and_then(|rest| rest.split_once(' ')).map_or(line, |(_, item)| item);
        let Some(name) = item.strip_prefix("mod ").and_then(|rest| rest.strip_suffix(';')) else { continue };
        if let Some(path) = path.take() {
            files.extend(modules(&file.with_file_name(path), true));
        } else {
            files.extend(modules(&directory.join(name).with_extension("rs"), false));
            files.extend(modules(&directory.join(name).join("mod.rs"), true));
        }
    }
    files
}

/// Returns whether a file has `#[test]`, or an attribute such as `#[tokio::test]`.
fn has_test(text: &str) -> bool {
    let mut attributes = text.lines().filter_map(|line| line.trim_start().strip_prefix("#[")?.split([']', '(']).next());
    attributes.any(|name| name == "test" || name.ends_with("::test"))
}

/// Returns whether a file's documentation has a block of Rust code, or includes another file.
fn has_doc_example(text: &str) -> bool {
    let lines = || text.lines().map(str::trim_start);
    let comments = lines().filter_map(|line| line.strip_prefix("///").or_else(|| line.strip_prefix("//!")));
    let mut languages = comments.filter_map(|comment| comment.trim().strip_prefix("```")).step_by(2);
    let marks_of_rust = ["rust", "no_run", "should_panic", "compile_fail", "edition"];
    languages.any(|language| language.is_empty() || marks_of_rust.iter().any(|mark| language.starts_with(mark)))
        || lines().any(|line| line.starts_with('#') && line.contains("doc = include_str!"))
}
