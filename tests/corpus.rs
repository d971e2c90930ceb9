//! A pinned counterexample that no longer shows its bug fails `verify`, which CI runs on all of `tests/corpus`.

use proofmark_harness::corpus::{self, PinnedResult};
use std::path::Path;

/// A pinned counterexample of sound code would fail if the code had the bug: here the bug is there all along.
#[test]
fn a_bug_that_comes_back_is_noticed() {
    let directory = tempfile::tempdir().unwrap();
    let pinned = corpus::files(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/corpus"));
    let mut texts = pinned.iter().map(|file| std::fs::read_to_string(file).unwrap());
    let source = texts.find(|text| text.contains("2pc-heuristic-decision")).expect("this mutant has a pin");
    let blind = directory.path().join("blind.json");
    // The same events, said to be found with a bug that they do not show.
    std::fs::write(&blind, source.replace("2pc-heuristic-decision", "number-wraps")).unwrap();
    let judged = corpus::judge(&proofmark::registry(), &blind).unwrap();
    assert!(matches!(judged, PinnedResult::Blind(_)), "{judged:?}");

    let arguments = "verify two-phase-commit --profile quick --mutant number-wraps --corpus . --junit results.xml";
    crate::program::expect(directory.path(), arguments, 31);
    let results = std::fs::read_to_string(directory.path().join("results.xml")).unwrap();
    assert!(results.contains("blind.json did not pass"), "{results}");
}
