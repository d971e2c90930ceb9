//! The manual's first program.

use proofmark_test_support::Process;
use std::process::Command;

#[test]
fn the_manual_shows_the_program_and_its_output() {
    let page = include_str!("../../../docs/libraries/two-phase-commit.md");
    let (source, _) = include_str!("../src/bin/memory.rs").split_once("\n#[tokio::test]").unwrap();
    assert!(page.contains(&format!("```rust,ignore\n{source}```")), "the page does not show src/bin/memory.rs");

    // The second run finds the log of the first.
    let directory = tempfile::tempdir().unwrap();
    for _ in 0..2 {
        let output = Process::start(&mut Command::new(env!("CARGO_BIN_EXE_memory")), directory.path()).finish();
        assert!(page.contains(&format!("```text\n{output}```")), "the page does not show this output:\n{output}");
    }
}

#[test]
fn the_page_of_resources_quotes_code_that_runs() {
    let page = include_str!("../../../docs/libraries/resources.md");
    let sources =
        [include_str!("../src/bin/memory.rs"), include_str!("postgres/guide.rs"), include_str!("postgres/tls.rs")];
    let blocks: Vec<_> = page.split("```").filter_map(|block| block.strip_prefix("rust,ignore\n")).collect();
    assert!(!blocks.is_empty());
    for line in blocks.iter().flat_map(|block| block.lines()) {
        assert!(sources.iter().any(|source| source.contains(line.trim())), "no test has this line: {line}");
    }
}
