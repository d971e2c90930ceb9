//! The projects that the guides describe, built outside the workspace with their tests.
//!
//! The other examples are members of this workspace or of `recorders`, and Cargo tests them.

use crate::project;

#[test]
fn the_projects_of_the_guides_pass_their_tests() {
    let projects = project::of_guides();
    assert!(!projects.is_empty());
    for source in projects {
        project::test(&source);
    }
}
