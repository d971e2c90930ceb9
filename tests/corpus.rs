//! A pinned counterexample that no longer shows its bug fails `verify`, which CI runs on all of `tests/corpus`.

use proofmark_harness::corpus::{self, PinnedResult};
use std::path::Path;
use std::process::Command;

const CORPUS: &str = "tests/corpus";

/// A pinned counterexample of sound code would fail if the code had the bug: here the bug is there all along.
#[test]
fn a_bug_that_comes_back_is_noticed() {
    let directory = tempfile::tempdir().unwrap();
    let (source, _) = replayed("2pc-heuristic-decision");
    let blind = directory.path().join("blind.json");
    // The same events, said to be found with a bug that they do not show.
    std::fs::write(&blind, source.replace("2pc-heuristic-decision", "number-wraps")).unwrap();
    let judged = corpus::judge(&proofmark::registry(), &blind).unwrap();
    assert!(matches!(judged, PinnedResult::Blind(_)), "{judged:?}");

    let arguments = "verify two-phase-commit --profile quick --mutant number-wraps --corpus . --junit results.xml";
    let mut verify = Command::new(env!("CARGO_BIN_EXE_proofmark"));
    assert_eq!(verify.args(arguments.split(' ')).current_dir(&directory).output().unwrap().status.code(), Some(31));
    let results = std::fs::read_to_string(directory.path().join("results.xml")).unwrap();
    assert!(results.contains("blind.json did not pass"), "{results}");
}

/// The pinned counterexample of a mutant.
fn replayed(mutant: &str) -> (String, std::path::PathBuf) {
    let files = corpus::files(&Path::new(env!("CARGO_MANIFEST_DIR")).join(CORPUS));
    let texts = files.into_iter().map(|file| (std::fs::read_to_string(&file).unwrap(), file));
    texts.into_iter().find(|(text, _)| text.contains(mutant)).unwrap_or_else(|| panic!("nothing is pinned of {mutant}"))
}
