//! Writes the workspace whose members are the projects.

use super::{copy, in_directory, of_guides, root, workspace, write};
use crate::{own_crate, released};
use cargo_metadata::{DependencyKind, Metadata, MetadataCommand};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

/// The member that enables the features of third-party crates that our workspace enables. It is never compiled.
const SHARED_FEATURES: &str = "shared-features";

/// Writes the workspace, and returns the directories of the projects in it.
pub(super) fn generate() -> Vec<PathBuf> {
    let directory = workspace();
    let metadata = MetadataCommand::new().manifest_path(root().join("Cargo.toml")).exec().unwrap();
    let sources = of_guides().into_iter().chain(released::releases().into_iter().flat_map(|at| in_directory(&at)));
    let mut projects: Vec<_> = sources.map(|source| add_project(&source)).collect();
    projects.push(own_crate::generate(&metadata));
    write(&directory.join(SHARED_FEATURES).join("Cargo.toml"), shared_features(&metadata));
    write(&directory.join(SHARED_FEATURES).join("src/lib.rs"), "");

    let members = projects.iter().map(|project| slashed(project.strip_prefix(&directory).unwrap()));
    let members: Vec<_> = members.chain([SHARED_FEATURES.to_owned()]).collect();
    let ours = fs::read_to_string(root().join("Cargo.toml")).unwrap();
    let (_, profile) = ours.split_once("\n[profile.dev]").expect("our manifest ends with this profile");
    let manifest = format!("[workspace]\nmembers = {members:?}\nresolver = \"3\"\n\n[profile.dev]{profile}");
    write(&directory.join("Cargo.toml"), manifest);
    // Cargo removes the entries that it does not need.
    fs::copy(root().join("Cargo.lock"), directory.join("Cargo.lock")).unwrap();

    // Our crates and the projects are not optimised. They are named one by one, so that other crates stay as they are.
    let generated = MetadataCommand::new().current_dir(&directory).no_deps().exec().unwrap();
    let mut config = String::from("[profile.dev.package]\n");
    for package in [metadata.workspace_packages(), generated.workspace_packages()].concat() {
        writeln!(config, "{} = {{ opt-level = 0, debug = false }}", package.name).unwrap();
    }
    write(&directory.join(".cargo/config.toml"), config);
    projects
}

/// Returns the directory of a project's copy.
pub(super) fn copy_of(source: &Path) -> PathBuf {
    workspace().join(source.strip_prefix(root()).expect("the project belongs to the repository"))
}

/// Copies a project. Its manifest loses the line `[workspace]`, and its paths to our crates become absolute.
fn add_project(source: &Path) -> PathBuf {
    let member = copy_of(source);
    copy(source, &member);
    let to_root = "../".repeat(source.components().count() - root().components().count());
    let manifest = fs::read_to_string(source.join("Cargo.toml")).unwrap();
    let manifest = manifest.replace(&format!("\"{to_root}"), &format!("\"{}/", slashed(root())));
    write(&member.join("Cargo.toml"), manifest.replace("\n[workspace]", "\n"));
    member
}

/// Returns a manifest with all third-party dependencies of our workspace and their features.
fn shared_features(metadata: &Metadata) -> String {
    let mut features = BTreeMap::<_, BTreeSet<&str>>::new();
    let dependencies = metadata.workspace_packages().into_iter().flat_map(|package| &package.dependencies);
    for dependency in dependencies.filter(|dependency| dependency.path.is_none()) {
        let mut packages = metadata.packages.iter();
        let used =
            packages.rfind(|package| package.name == dependency.name && dependency.req.matches(&package.version));
        // An optional dependency may be unused.
        let Some(used) = used else { continue };
        let platform = dependency.target.as_ref().map(|target| format!("target.'{target}'.")).unwrap_or_default();
        let kind = if dependency.kind == DependencyKind::Build { "build-" } else { "" };
        let table = format!("{platform}{kind}dependencies");
        let enabled = features.entry((table, &dependency.name, &used.version)).or_default();
        enabled.extend(dependency.features.iter().map(String::as_str));
        if dependency.uses_default_features && used.features.contains_key("default") {
            enabled.insert("default");
        }
    }
    let mut manifest = format!("[package]\nname = {SHARED_FEATURES:?}\nedition = \"2024\"\n\n[lib]\ntest = false\n");
    for ((table, name, version), enabled) in features {
        let (alias, enabled) = (format!("{name}-{}-{}", version.major, version.minor), Vec::from_iter(enabled));
        writeln!(manifest, "\n[{table}.{alias}]\npackage = {name:?}\nversion = \"={version}\"").unwrap();
        writeln!(manifest, "default-features = false\nfeatures = {enabled:?}").unwrap();
    }
    manifest
}

/// Returns a path as manifests write it.
fn slashed(path: &Path) -> String {
    path.to_str().expect("cargo takes no other path in a manifest").replace('\\', "/")
}
