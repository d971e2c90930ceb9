//! Every model has a page, and the map of the models says what the registry and the checker say.

use proofmark::registry;
use proofmark_harness::check::Options;
use proofmark_vocabulary::Profile;
use std::fs;
use std::path::Path;

/// The map of the models has a line for each, with its bounds of `ci` and the bytes of a state.
#[test]
fn the_map_has_every_model() {
    let pages = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/reference/models");
    let map = fs::read_to_string(pages.with_extension("md")).unwrap();
    for row in registry().rows() {
        let name = row.name;
        assert!(pages.join(name).with_extension("md").exists(), "docs/reference/models has no page {name}.md");
        let case = row.case(None, &[], None).expect("its first bound is a choice of its own");
        let bytes = case
            .check(&Options { max_states: Some(1), ..Options::default() }, &())
            .expect("the options fit")
            .state_bytes;
        let bounds = row.bounds.iter().filter(|bound| bound.profile == Profile::Ci).count();
        let (begins, goes_on) = (format!("| [{name}](models/{name}.md) |"), format!("| {bounds} | {bytes} |"));
        let is_told = map.lines().any(|line| line.starts_with(&begins) && line.contains(&goes_on));
        assert!(is_told, "docs/reference/models.md has no line {begins} … {goes_on}");
    }
}
