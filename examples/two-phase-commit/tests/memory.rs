//! The manual's first program.

use proofmark_test_support::Process;
use std::process::Command;

#[test]
fn the_manual_shows_the_program_and_its_output() {
    let page = include_str!("../../../docs/libraries/two-phase-commit.md");
    let source = include_str!("../src/bin/memory.rs");
    assert!(page.contains(&format!("```rust,ignore\n{source}```")), "the page does not show src/bin/memory.rs");

    // The second run finds the log of the first.
    let directory = tempfile::tempdir().unwrap();
    for _ in 0..2 {
        let output = Process::start(&mut Command::new(env!("CARGO_BIN_EXE_memory")), directory.path()).finish();
        assert!(page.contains(&format!("```text\n{output}```")), "the page does not show this output:\n{output}");
    }
}
