//! The file and line where a property is stated.

use crate::collections::compact;
use serde::Serialize;
use std::fmt;
use std::path::{Path, PathBuf};

/// The place in the sources where a property is stated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Place {
    /// The file, as the compiler names it: within a workspace, relative to its root.
    pub file: String,
    /// The line that names the property; `None` where the file is not found from the current directory upwards, or no
    /// line of it names the property.
    pub line: Option<usize>,
}

impl Place {
    /// Returns the location of the property with this name and kind. Searches `file`, and the other files if the
    /// model has its own crate or directory (such as `raft/properties.rs` for `raft.rs`). Stateright's properties carry
    /// no location, so this finds the first line that passes the name to a call or, failing that, quotes it. If that
    /// line defines a constant, it finds the first call with the constant.
    pub fn of(file: &str, property: &str, kind: &str) -> Self {
        let sought = if kind == "deadlock" { "fn forbids_deadlock".to_owned() } else { format!("{property:?}") };
        let stated = std::iter::once(file.to_owned()).chain(other_files(file));
        let place = |file: String| line_of(&file, &sought).map(|line| Self { file, line: Some(line) });
        stated.into_iter().find_map(place).unwrap_or_else(|| Self { file: file.to_owned(), line: None })
    }
}

/// Returns the other files of a model: those of its submodules, and then those beside `file`, if the model has that
/// directory or crate to itself.
fn other_files(file: &str) -> Vec<String> {
    let Some(path) = find_file(file) else { return Vec::new() };
    let Some(directory) = path.parent() else { return Vec::new() };
    let siblings = sources_in(directory);
    let models: usize = siblings.iter().map(|path| models_in(path)).sum();
    let is_own_module = directory.with_extension("rs").is_file() && models <= 1;
    let is_own_crate = directory.join("lib.rs").is_file() && models == 1;

    let mut sources = sources_in(&path.with_extension(""));
    if is_own_module || is_own_crate {
        sources.extend(siblings.into_iter().filter(|source| *source != path));
    }
    // The compiler's name of a file may be relative, and the others are named in the same way.
    let named = |source: &PathBuf| Some(Path::new(file).with_file_name(source.strip_prefix(directory).ok()?));
    sources.iter().filter_map(|source| Some(named(source)?.to_str()?.to_owned())).collect()
}

/// Returns the Rust files in a directory, in the order of their names.
fn sources_in(directory: &Path) -> Vec<PathBuf> {
    let paths = std::fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path());
    let mut sources: Vec<_> =
        paths.filter(|path| path.extension().is_some_and(|extension| extension == "rs")).collect();
    compact::sort_by(&mut sources, Ord::cmp);
    sources
}

/// Counts the models that a source file implements.
fn models_in(file: &Path) -> usize {
    let text = std::fs::read_to_string(file).unwrap_or_default();
    text.lines().filter(|line| line.starts_with("impl") && line.contains("Model for ")).count()
}

fn line_of(file: &str, sought: &str) -> Option<usize> {
    let text = find_file(file).and_then(|path| std::fs::read_to_string(path).ok()).unwrap_or_default();
    let lines: Vec<_> = text.lines().map(str::trim).collect();
    let first = |is: &dyn Fn(usize) -> bool| {
        // Comments, mutants and tests name properties that are stated elsewhere.
        let starts = ["//", "property:", "lesson:"];
        let calls = [".killed_by(", ".expect_failure(", ".trust_boundary(", "discovery("];
        let is_other = |line: &str| {
            starts.iter().any(|start| line.starts_with(start)) || calls.iter().any(|call| line.contains(call))
        };
        (0..lines.len()).find(|&at| is(at) && !is_other(lines[at]))
    };
    // The first argument of a call, which may stand on a line of its own.
    let called_with = |argument: &str| {
        let call = format!("({argument}");
        let is_alone = |at: usize| lines[at].starts_with(argument) && at > 0 && lines[at - 1].ends_with('(');
        first(&|at| lines[at].contains(&call) || is_alone(at))
    };
    let named = called_with(sought).or_else(|| first(&|at| lines[at].contains(sought)))?;
    let Some(constant) = constant_at(&lines, named) else { return Some(named + 1) };

    let as_later_argument = format!(", {constant},");
    let claimed = called_with(&format!("{constant},"))
        .or_else(|| called_with(&format!("{constant}[")))
        .or_else(|| first(&|at| lines[at].contains(&as_later_argument)));
    Some(claimed.unwrap_or(named) + 1)
}

/// Returns the name of the constant that a line defines. The definition may have begun on an earlier line.
fn constant_at<'a>(lines: &[&'a str], at: usize) -> Option<&'a str> {
    let continued = lines[..at].iter().rev().take_while(|line| line.ends_with(['=', '(', '[', ','])).count();
    let (_, definition) = lines[at - continued].split_once("const ")?;
    definition.split_once(':').map(|(name, _)| name)
}

impl Place {
    /// Returns the place with its file relative to the root of the repository, as GitHub names files. A workspace may
    /// be in a subdirectory, and the program may run in any directory of the workspace.
    #[must_use]
    pub fn within_repository(&self) -> Self {
        let in_repository = || {
            let found = find_file(&self.file)?.canonicalize().ok()?;
            let root = found.ancestors().find(|directory| directory.join(".git").exists())?;
            let file = found.strip_prefix(root).ok()?.to_str()?;
            // GitHub separates directories by `/` on every system.
            Some(file.replace('\\', "/"))
        };
        Self { file: in_repository().unwrap_or_else(|| self.file.clone()), line: self.line }
    }
}

/// Finds a file that the compiler names relative to the root of its workspace, from the current directory upwards.
fn find_file(file: &str) -> Option<PathBuf> {
    let here = std::env::current_dir().ok()?;
    here.ancestors().map(|directory| directory.join(file)).find(|path| path.is_file())
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            Some(line) => write!(f, "{}:{line}", self.file),
            None => write!(f, "{}", self.file),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_is_the_first_that_claims_something_by_the_name() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("model.rs");
        let text = "//! No \"lost\" lock.\nalways(\"lost\\tlock\", f)\n[\"lost\", \"late\"]\nalways(\"lost\", g)\n\
                    property: \"lost\"\nstep(\n    \"late\", f)\nlet name = \"told\";\n\
                    fn forbids_deadlock() {}\nstep(FIRST, f)\nconst FIRST: &str = \"first\";\n\
                    pub const SECOND: &str = \"second\";\nmutant.killed_by(\"found\")\n\
                    config.expect_failure(\"found\")\nchecker.assert_no_discovery(\"found\")\n\
                    const LONG: &str =\n    name!(\n    \"new\",\n    \"long\");\nproperty!(always, LONG, f)\n";
        std::fs::write(&path, text).unwrap();
        let file = path.to_str().unwrap();
        let line = |name: &str, kind: &str| Place::of(file, name, kind).line;

        assert_eq!(line("lost", "always"), Some(4));
        assert_eq!(line("lost\tlock", "always"), Some(2));
        assert_eq!(line("late", "step"), Some(7));
        assert_eq!(line("told", "step"), Some(8));
        assert_eq!(line("deadlock", "deadlock"), Some(9));
        assert_eq!(line("first", "step"), Some(10));
        assert_eq!(line("second", "step"), Some(12));
        assert_eq!(line("found", "always"), None);
        assert_eq!(line("long", "always"), Some(20));
        assert_eq!(Place::of(file, "lost", "always").to_string(), format!("{file}:4"));
        assert_eq!(Place::of("no/model.rs", "lost", "always").to_string(), "no/model.rs");
    }

    #[test]
    fn a_file_is_named_from_the_root_of_its_repository() {
        let directory = tempfile::tempdir().unwrap();
        let workspace = directory.path().join("verification/src");
        std::fs::create_dir_all(&workspace).unwrap();
        std::fs::create_dir(directory.path().join(".git")).unwrap();
        std::fs::write(workspace.join("model.rs"), "").unwrap();
        let place = Place { file: workspace.join("model.rs").to_str().unwrap().to_owned(), line: Some(3) };
        assert_eq!(place.within_repository().to_string(), "verification/src/model.rs:3");
        let missing = Place { file: "no/model.rs".to_owned(), line: None };
        assert_eq!(missing.within_repository(), missing);
    }

    #[test]
    fn a_model_of_several_files_states_its_claims_in_any() {
        let directory = tempfile::tempdir().unwrap();
        let at = |name: &str| directory.path().join(name).to_str().unwrap().to_owned();
        std::fs::create_dir(at("raft")).unwrap();
        for (name, text) in [("raft/a.rs", "always(\"won\", f)\n"), ("raft/b.rs", "\nalways(\"lost\", g)\n")] {
            std::fs::write(at(name), text).unwrap();
        }
        let found = |name: &str| Place::of(&at("raft/a.rs"), name, "always").to_string();
        assert_eq!(found("lost"), at("raft/a.rs"), "the directory is no model's own");
        std::fs::write(at("raft.rs"), "").unwrap();
        assert_eq!((found("won"), found("lost")), (at("raft/a.rs") + ":1", at("raft/b.rs") + ":2"));
        assert_eq!(found("drawn"), at("raft/a.rs"));
        assert_eq!(Place::of(&at("raft.rs"), "lost", "always").to_string(), at("raft/b.rs") + ":2");

        for name in ["raft/c.rs", "raft/d.rs"] {
            std::fs::write(at(name), "impl Model for Variant {\n").unwrap();
        }
        assert_eq!(found("lost"), at("raft/a.rs"), "another model may state it");
    }

    #[test]
    fn a_model_with_a_crate_of_its_own_states_its_claims_in_any_file() {
        let directory = tempfile::tempdir().unwrap();
        let at = |name: &str| directory.path().join(name).to_str().unwrap().to_owned();
        std::fs::write(at("lib.rs"), "impl Model for Raft {\n").unwrap();
        std::fs::write(at("liveness.rs"), "eventually(\"won\", f)\n").unwrap();
        let found = || Place::of(&at("lib.rs"), "won", "eventually").to_string();
        assert_eq!(found(), at("liveness.rs") + ":1");
        std::fs::write(at("paxos.rs"), "impl Model for Paxos {\n").unwrap();
        assert_eq!(found(), at("lib.rs"), "another model may state it");
    }
}
