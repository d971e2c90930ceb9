//! Writes the workspace whose members are the projects.
//!
//! Cargo reuses a compiled crate if its profile, its features and its path from the root of the workspace are the same.
//! So this workspace has our profile, enables our features, and has symbolic links to our crates at their usual paths.

use super::{copy, of_guides, root, workspace, write};
use crate::own_crate;
use crate::scope::is_deep;
use cargo_metadata::{DependencyKind, Metadata, MetadataCommand, Package};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
#[cfg(unix)]
use std::os::unix::fs::symlink;
#[cfg(windows)]
use std::os::windows::fs::symlink_dir as symlink;
use std::path::{Path, PathBuf};

/// The member that enables the features that our workspace enables. It is never compiled.
const SHARED_FEATURES: &str = "shared-features";

/// Folders whose crates are reused. `impl` is compiled again, because users run it without the feature `mutants`.
const REUSED: &[&str] = &["core", "harness", "recorder", "ring", "vocabulary"];

/// Writes the workspace, and returns the directories of the projects in it.
pub(super) fn generate() -> Vec<PathBuf> {
    let directory = workspace();
    let metadata = MetadataCommand::new().manifest_path(root().join("Cargo.toml")).exec().unwrap();
    link_our_crates(&metadata);

    let mut projects: Vec<_> = of_guides().iter().map(|source| add_project(source)).collect();
    projects.push(own_crate::generate(&metadata));
    let features = shared_features(&metadata) + &reused_dependencies(&metadata);
    write(&directory.join(SHARED_FEATURES).join("Cargo.toml"), features);
    write(&directory.join(SHARED_FEATURES).join("src/lib.rs"), "");

    write(&directory.join("Cargo.toml"), root_manifest(&projects));
    // Cargo removes the entries that it does not need.
    fs::copy(root().join("Cargo.lock"), directory.join("Cargo.lock")).unwrap();

    // Crates that must be compiled are not optimised. A project built alone has other features, and reuses none.
    let generated = MetadataCommand::new().current_dir(&directory).no_deps().exec().unwrap();
    let mut config = String::from("[profile.dev.package]\n");
    for package in generated.workspace_packages() {
        if is_deep() || !is_reused(folder(&generated, package)) {
            writeln!(config, "{} = {{ opt-level = 0, debug-assertions = true }}", package.name).unwrap();
        }
    }
    write(&directory.join(".cargo/config.toml"), config);
    projects
}

/// Makes each of our crates appear in the generated workspace, by a link to its folder or to one above it.
fn link_our_crates(metadata: &Metadata) {
    // A folder sorts before those inside it.
    let folders: BTreeSet<_> = metadata.workspace_packages().iter().map(|package| folder(metadata, package)).collect();
    let mut linked = Vec::new();
    for folder in folders {
        if folder.as_os_str().is_empty() || linked.iter().any(|outer| folder.starts_with(outer)) {
            continue;
        }

        let link = workspace().join(folder);
        // The link of an earlier run may lead to another checkout.
        if link.is_symlink() {
            fs::remove_file(&link).or_else(|_| fs::remove_dir(&link)).unwrap();
        }
        fs::create_dir_all(link.parent().expect("the link is in the workspace")).unwrap();
        symlink(root().join(folder), link).unwrap();
        linked.push(folder);
    }
}

/// Returns the workspace's manifest. Our crates become members as dependencies, but are not default members.
fn root_manifest(projects: &[PathBuf]) -> String {
    let members = projects.iter().map(|project| slashed(project.strip_prefix(workspace()).unwrap()));
    let members: Vec<_> = members.chain([SHARED_FEATURES.to_owned()]).collect();

    let ours = fs::read_to_string(root().join("Cargo.toml")).unwrap();
    let start_of = |table: &str| ours.find(&format!("\n[{table}]")).expect("our manifest has this table");
    let inherited = &ours[start_of("workspace.package")..start_of("package")];
    let profile = &ours[start_of("profile.dev")..];
    format!("[workspace]\nmembers = {members:?}\ndefault-members = {members:?}\nresolver = \"3\"\n{inherited}{profile}")
}

/// Returns the directory of a project's copy.
pub(super) fn copy_of(source: &Path) -> PathBuf {
    workspace().join(source.strip_prefix(root()).expect("the project belongs to the repository"))
}

/// Returns whether a line of a manifest marks a project.
pub(super) fn is_marker(line: &str) -> bool {
    line == "[workspace]"
}

/// Copies a project. Its manifest loses the marker.
fn add_project(source: &Path) -> PathBuf {
    let member = copy_of(source);
    copy(source, &member);
    let manifest = fs::read_to_string(source.join("Cargo.toml")).unwrap();
    let lines: Vec<_> = manifest.lines().filter(|line| !is_marker(line)).collect();
    write(&member.join("Cargo.toml"), lines.join("\n"));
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
        let platform = dependency.target.as_ref().map_or_default(|target| format!("target.'{target}'."));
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

/// Returns manifest tables that depend on the reused crates, with the features that they have in our workspace.
fn reused_dependencies(metadata: &Metadata) -> String {
    let resolved = metadata.resolve.as_ref().expect("the metadata include dependencies");
    let mut tables = String::new();
    for package in metadata.workspace_packages() {
        let folder = folder(metadata, package);
        if is_reused(folder) {
            let features: Vec<_> = resolved[&package.id].features.iter().map(ToString::to_string).collect();
            writeln!(tables, "\n[dependencies.{}]\npath = \"../{}\"", package.name, slashed(folder)).unwrap();
            writeln!(tables, "features = {features:?}").unwrap();
        }
    }
    tables
}

fn is_reused(folder: &Path) -> bool {
    REUSED.iter().any(|reused| folder.starts_with(reused))
}

/// Returns the path of a member's folder from the root of its workspace.
fn folder<'a>(metadata: &Metadata, member: &'a Package) -> &'a Path {
    let directory = member.manifest_path.parent().expect("a manifest is in a directory");
    directory.strip_prefix(&metadata.workspace_root).expect("members are below the root").as_std_path()
}

/// Returns a path as manifests write it.
fn slashed(path: &Path) -> String {
    path.to_str().expect("cargo takes no other path in a manifest").replace('\\', "/")
}
