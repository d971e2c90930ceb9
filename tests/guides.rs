//! The projects that the guides describe, built outside the workspace with their tests.
//!
//! `.ci/run` tests those that belong to the workspace `recorders`, since they need crates that this one does not.

use crate::project;

#[test]
fn the_projects_of_the_guides_pass_their_tests() {
    let projects = project::of_guides();
    assert!(!projects.is_empty());
    for source in projects {
        project::test(&source);
    }
}
