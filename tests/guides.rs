//! The projects that the guides describe, each built outside the workspace with its tests.
//!
//! `.ci/run` tests those that belong to the workspace `recorders`, since they need crates that this one does not.

mod project;

use std::path::Path;

#[test]
fn the_projects_of_the_guides_pass_their_tests() {
    let examples = Path::new(env!("CARGO_MANIFEST_DIR")).join("examples");
    let projects = std::fs::read_dir(examples).unwrap().map(|entry| entry.unwrap().path());
    let manifest = |project: &Path| std::fs::read_to_string(project.join("Cargo.toml")).unwrap();
    let mut projects: Vec<_> = projects.filter(|project| manifest(project).contains("[workspace]")).collect();
    projects.sort();
    assert!(!projects.is_empty());
    for project in projects {
        project::build_and_test(&project, "../..");
    }
}
