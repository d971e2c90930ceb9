//! Every model has a page, and quoted code agrees with its source.

use proofmark::registry;
use std::fs;
use std::path::Path;

#[test]
fn the_table_of_models_links_the_page_of_every_model() {
    let table = read("docs/reference/models.md");
    for model in registry().models() {
        let start = format!("| [{}](../../", model.name);
        let row = table.lines().find_map(|line| line.strip_prefix(start.as_str()));
        let row = row.unwrap_or_else(|| panic!("docs/reference/models.md has no row {start}"));
        let (page, _) = row.split_once(['#', ')']).unwrap();
        assert!(read(page).contains(&format!("# {}\n", model.name)), "{page} has no heading {}", model.name);
    }
}

/// A block that is marked `rust,ignore` is not compiled. Each of its lines must occur in a source that is.
#[test]
fn quoted_code_is_in_its_source() {
    let project = ["link", "main", "model", "register", "replica"];
    let project = project.map(|name| format!("examples/primary-backup/src/{name}.rs")).join(" ");
    for (page, sources) in [
        (
            "README.md",
            "examples/ordinary-code/published-storage/tests/all/of_rusty_leveldb.rs \
             examples/ordinary-code/published-storage/tests/all/redb_test.rs",
        ),
        ("docs/concepts/models.md", "models/two-phase-commit/src/actions.rs models/problems/src/consensus.rs"),
        (
            "docs/how-to/crash-points.md",
            "examples/ordinary-code/published-storage/tests/all/redb_test.rs \
             examples/ordinary-code/published-storage/tests/all/of_redb.rs",
        ),
        (
            "docs/how-to/generate.md",
            "examples/ordinary-code/published-logic/tests/bugs/queue.rs \
             examples/ordinary-code/published-logic/tests/bugs/index_map.rs \
             examples/ordinary-code/published-logic/tests/bugs/state_machine.rs",
        ),
        ("docs/how-to/link-code.md", format!("{project} harness/examples/stop_and_wait.rs").as_str()),
        ("docs/libraries/paxos.md", "impl/examples/replicated_map.rs"),
        ("docs/libraries/raft.md", "impl/examples/replicated_map.rs impl/tests/versions/machines.rs"),
        ("docs/operating/lock-service.md", "impl/src/locks/client.rs"),
        ("docs/tutorials/check-code.md", format!("{project} harness/tests/protocol.rs").as_str()),
        (
            "docs/tutorials/ordinary-code.md",
            "examples/ordinary-code/tests/conformance.rs examples/ordinary-code/tests/crashes.rs \
             examples/ordinary-code/tests/model/mod.rs",
        ),
        ("docs/tutorials/omnipaxos.md", "examples/omnipaxos/tests/paxos/tutorial.rs"),
        (
            "docs/tutorials/threads.md",
            "examples/unchanged-code/src/lib.rs examples/unchanged-code/tests/tutorial.rs \
             examples/threads/src/lib.rs examples/threads/src/tests.rs",
        ),
        ("examples/key-value/README.md", "examples/key-value/src/lib.rs"),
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

#[test]
fn the_test_of_the_interner_is_quoted_whole() {
    let source = read("examples/unchanged-code/tests/tutorial.rs");
    let (test, _) = source[source.find("fn interner()").unwrap()..].split_once("\n}\n").unwrap();
    let page = read("docs/tutorials/threads.md");
    assert!(page.contains(&format!("\n{test}\n}}\n```")), "the tutorial does not show this test:\n{test}");
}

fn read(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).unwrap()
}
