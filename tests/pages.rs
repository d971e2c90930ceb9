//! Every model has a page, the table of models agrees with the checker, and quoted code agrees with its source.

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
    for row in registry().models() {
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

/// A block that is marked `rust,ignore` is not compiled. Each of its lines must occur in a source that is.
#[test]
fn quoted_code_is_in_its_source() {
    let project = ["link", "main", "model", "register", "replica"];
    let project = project.map(|name| format!("examples/primary-backup/src/{name}.rs")).join(" ");
    for (page, sources) in [
        ("docs/concepts/models.md", "models/two-phase-commit/src/lib.rs models/problems/src/consensus.rs"),
        ("docs/how-to/link-code.md", format!("{project} harness/examples/stop_and_wait.rs").as_str()),
        ("docs/operating/lock-service.md", "impl/src/locks/client.rs"),
        ("docs/reference/ring.md", "ring/src/lib.rs"),
        ("docs/reference/store-api.md", "impl/src/kv/client.rs"),
        ("docs/reference/wal.md", "impl/src/wal.rs"),
        ("docs/tutorials/check-code.md", format!("{project} harness/tests/protocol.rs").as_str()),
        (
            "docs/tutorials/ordinary-code.md",
            "examples/ordinary-code/tests/conformance.rs examples/ordinary-code/tests/crashes.rs \
             examples/ordinary-code/tests/model/mod.rs",
        ),
        ("docs/tutorials/replicated-log.md", "examples/key-value/src/lib.rs"),
        ("docs/tutorials/threads.md", "examples/threads/src/lib.rs examples/threads/src/tests.rs"),
    ] {
        let text = read(page);
        let code: String = sources.split(' ').map(read).collect();
        let blocks: Vec<_> = text.split("```").filter_map(|block| block.strip_prefix("rust,ignore\n")).collect();
        assert!(!blocks.is_empty(), "{page} quotes no code");
        for line in blocks.iter().flat_map(|block| block.lines()) {
            assert!(code.contains(line.trim()), "{page} quotes a line that is not in {sources}: {line}");
        }
    }
}

#[test]
fn the_test_of_the_outbox_is_quoted_whole() {
    let source = read("examples/ordinary-code/tests/conformance.rs");
    let test = &source[source.find("#[test]").unwrap()..];
    for page in ["README.md", "docs/tutorials/ordinary-code.md"] {
        assert!(read(page).contains(&format!("\n{test}```")), "{page} does not show this test:\n{test}");
    }
}

fn read(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).unwrap()
}
