//! Traces of two-phase commit with up to 16 participants.

use crate::program::{finish, proofmark};
use std::path::Path;

/// Returns the exit code and the output of `trace`.
fn trace(file: &Path, participants: &str) -> (i32, String) {
    let directory = tempfile::tempdir().unwrap();
    let arguments = format!("trace two-phase-commit --bound textbook --set participants={participants}");
    let (code, out, err) = finish(proofmark(directory.path(), &arguments).arg(file));
    (code, out + &err)
}

/// Participants may abort unrecorded, which makes millions of states possible.
#[test]
fn an_early_commit_is_found_despite_hidden_steps() {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cli/trace.in/early-commit-16.jsonl");
    let (code, output) = trace(&file, "16");
    assert!(code == 30 && output.contains("jsonl:31") && output.contains("every-vote-counted"), "{output}");
}

/// The traces are the benchmarks of the repository `lbinria/TwoPhase` (MIT), and are not part of this one.
#[test]
fn tla_traces_of_a_java_program_get_their_verdicts() {
    let Some(directory) = proofmark_test_support::public_data("traces/two-phase") else { return };
    let expected = std::fs::read_to_string(directory.join("expected.tsv")).unwrap();
    let rows: Vec<Vec<_>> = expected.lines().skip(1).map(|row| row.split('\t').collect()).collect();
    assert!(!rows.is_empty());
    for row in rows {
        let [file, participants, conforms] = row[..] else { panic!("a row has three columns: {row:?}") };
        let (code, output) = trace(&directory.join(file), participants);
        assert_eq!(code, if conforms == "true" { 0 } else { 30 }, "{file}: {output}");
        assert_eq!(output.contains("every-vote-counted"), code == 30, "{file}: {output}");
    }
}
