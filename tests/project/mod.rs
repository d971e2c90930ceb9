//! Projects of users, built outside our workspace.
//!
//! Copies of all projects are the members of one generated workspace, which is built once per run. It shares our target
//! directory, lock file and profile, so cargo reuses the crates that it has built for our own tests. A project must
//! name our crates by relative paths.
//!
//! Cargo unifies the features of all that it builds together. With `PROOFMARK_DEEP`, each project is therefore built
//! alone, which shows that its manifest enables all the features that it needs.

mod workspace;

use crate::scope::is_deep;
use cargo_metadata::{Artifact, Message};
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::LazyLock;
use std::{env, fs};

/// The executables of all projects, or the output of the build that failed.
static BUILT: LazyLock<Result<Vec<Artifact>, String>> = LazyLock::new(|| {
    let members = workspace::generate();
    if is_deep() {
        let built = members.iter().map(|member| build(member));
        built.collect::<Result<Vec<_>, _>>().map(|executables| executables.concat())
    } else {
        build(&workspace())
    }
});

/// Runs the tests of the project in a directory of this repository.
pub(crate) fn test(source: &Path) {
    let member = workspace::copy_of(source);
    let is_test = |artifact: &&Artifact| artifact.profile.test && artifact.target.src_path.starts_with(&member);
    let tests: Vec<_> = executables().iter().filter(is_test).filter_map(|test| test.executable.as_ref()).collect();
    assert!(!tests.is_empty(), "{}: no test was built", source.display());
    let passes = |command: &mut Command| {
        let output = command.output().unwrap();
        assert!(output.status.success(), "{}: a user's test fails\n{}", source.display(), printed(&output));
    };
    if is_deep() {
        // This also runs the examples in the project's documentation.
        return passes(&mut cargo("test", &member));
    }
    for test in tests {
        passes(Command::new(test).current_dir(&member).env("CARGO_MANIFEST_DIR", &member));
    }
}

/// The projects are built offline, and a new machine has downloaded only the crates of our lock file.
#[test]
fn projects_need_only_the_crates_of_our_lock_file() {
    // The build completes the lock file of the projects.
    executables();

    let [ours, theirs] = [root(), &workspace()].map(|at| fs::read_to_string(at.join("Cargo.lock")).unwrap());
    let is_missing = |entry: &&str| entry.lines().any(|line| line.starts_with("checksum = ") && !ours.contains(line));
    let missing: Vec<_> = theirs.split("[[package]]").filter(is_missing).collect();
    assert!(missing.is_empty(), "add these crates to the dev-dependencies in Cargo.toml: {}", missing.concat());
}

/// Returns the path of a program of one of the projects.
pub(crate) fn program(name: &str) -> PathBuf {
    let found = executables().iter().find(|artifact| !artifact.profile.test && artifact.target.name == name);
    let path = found.and_then(|artifact| artifact.executable.clone());
    path.unwrap_or_else(|| panic!("no project has a program `{name}`")).into()
}

/// Returns the directory of the generated workspace.
pub(crate) fn workspace() -> PathBuf {
    Path::new(env!("CARGO_TARGET_TMPDIR")).join("users")
}

/// Returns the projects that the guides describe, except the members of our workspaces.
pub(crate) fn of_guides() -> Vec<PathBuf> {
    let is_project = |path: &PathBuf| {
        fs::read_to_string(path.join("Cargo.toml")).is_ok_and(|text| text.lines().any(workspace::is_marker))
    };
    let paths = fs::read_dir(root().join("examples")).unwrap().map(|entry| entry.unwrap().path());
    let mut projects: Vec<_> = paths.filter(is_project).collect();
    projects.sort();

    // No guide describes this one, and its searches take minutes. `.ci/deep nodes` runs them.
    projects.retain(|project| !project.ends_with("protocols"));
    // This one needs an instrumented build. `.ci/run workspaces` tests it.
    projects.retain(|project| !project.ends_with("unchanged-code"));
    projects
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn executables() -> &'static [Artifact] {
    BUILT.as_ref().unwrap_or_else(|printed| panic!("a user's crate no longer builds\n{printed}"))
}

/// Builds programs and tests, and returns their executables.
fn build(directory: &Path) -> Result<Vec<Artifact>, String> {
    let options = ["--bins", "--tests", "--message-format=json-render-diagnostics"];
    let output = cargo("build", directory).args(options).output().unwrap();
    if !output.status.success() {
        return Err(String::from_utf8_lossy(&output.stderr).into_owned());
    }
    let executables = Message::parse_stream(output.stdout.as_slice()).filter_map(|message| match message.unwrap() {
        Message::CompilerArtifact(artifact) if artifact.executable.is_some() => Some(artifact),
        _ => None,
    });
    Ok(executables.collect())
}

fn cargo(subcommand: &str, directory: &Path) -> Command {
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).parent().expect("cargo puts it into the target directory");
    let mut command = Command::new(env!("CARGO"));
    command.args([subcommand, "--offline", "--quiet", "--target-dir"]).arg(target).current_dir(directory);
    // Cargo sets these for a test. Some build scripts, such as that of `ring`, run again when they change.
    for (name, _) in env::vars_os() {
        if name.to_str().is_some_and(|name| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_")) {
            command.env_remove(name);
        }
    }
    command
}

fn printed(output: &Output) -> String {
    [&output.stderr, &output.stdout].map(|text| String::from_utf8_lossy(text)).concat()
}

/// Makes `to` a copy of the directory `from`, without manifests and build artifacts.
fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(to).unwrap().map(Result::unwrap) {
        if !from.join(entry.file_name()).exists() {
            fs::remove_file(entry.path()).or_else(|_| fs::remove_dir_all(entry.path())).unwrap();
        }
    }
    for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
        let (path, copied) = (entry.path(), to.join(entry.file_name()));
        if ["Cargo.toml", "Cargo.lock", "target"].iter().any(|name| path.ends_with(name)) {
            continue;
        }
        if path.is_dir() {
            copy(&path, &copied);
        } else {
            write(&copied, fs::read(&path).unwrap());
        }
    }
}

/// Writes a file unless it has this content already, because cargo would compile it again.
pub(crate) fn write(path: &Path, content: impl AsRef<[u8]>) {
    if fs::read(path).is_ok_and(|known| known == content.as_ref()) {
        return;
    }
    fs::create_dir_all(path.parent().expect("a file is in a directory")).unwrap();
    fs::write(path, content).unwrap();
}
