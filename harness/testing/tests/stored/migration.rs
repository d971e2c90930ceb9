//! Files of schema 1 get the field `run` when they are read.

use super::data;
use fastrand::Rng;
use proofmark_check::counterexample_file::{CrashRun, Origin, Run, Saved, ThreadsRun};
use proofmark_engine::internal::store::{file_text, read_pin};
use std::fs;

#[test]
fn a_file_without_a_run_keeps_its_bytes() {
    for file in ["counterexamples/d6af6282/overfull-7ca7cf219b.json", PLAIN].map(data) {
        assert_eq!(file_text(&read_pin(&file).unwrap()), fs::read_to_string(&file).unwrap());
    }
}

#[test]
fn the_constants_of_a_test_become_its_run() {
    let saved = read_pin(&data(THREADS)).unwrap();
    let threads = Some(ThreadsRun { scenario: "; add | add;; 0.1>2 2.3>1".to_owned(), seed: 0 });
    assert_eq!(*saved.run, Run { test: Some("lost_update".to_owned()), threads, ..Run::default() });
    assert!(saved.schema == 2 && saved.constants.is_empty(), "{saved:?}");

    let saved = read_pin(&data(NODES)).unwrap();
    assert_eq!(saved.run.test.as_deref(), Some("nodes::lease::a_lease_must_not_compare_two_clocks"));
    assert!(saved.schema == 2 && saved.constants.is_empty(), "{saved:?}");
    let nodes = saved.run.nodes.unwrap();
    assert_eq!((nodes.servers, nodes.seed, nodes.events.len()), (1, 2_739_041_609_164_731_164, 7));
    assert_eq!(nodes.clocks, [11_001_000_000_000, 0, 0]);
}

#[test]
fn the_lines_of_an_explanation_become_its_run() {
    let flaky = run_of("the code panics\nThe code is flaky: these steps failed in 5 of 10 repetitions.");
    assert_eq!(flaky, Run { is_flaky: true, ..Run::default() });
    assert_eq!(run_of("without a fault, the code hangs").crash_points, Some(CrashRun::default()));
    // The user's own messages are indented.
    assert_eq!(run_of("the code panics\n  The code is flaky"), Run::default());

    let characters =
        ['a', 'n', 'u', '{', '}', ' ', '.', '"', '\'', '\\', '\n', '\r', '\t', '\0', '\u{1b}', 'é', '\u{301}'];
    let mut rng = Rng::with_seed(1);
    for _ in 0..300 {
        let cause: String = (0..rng.usize(..12)).map(|_| characters[rng.usize(..characters.len())]).collect();
        let seed = rng.u64(..);
        let explanation = format!(
            "after a failed call, the code panics\nIt needs the fault `FailingDisk`.\nIt needs the fault `Kill`.\n\
             It did not fail again on the same files. If instances of the code share a `static`, set `threads(1)`.\n\
             Its cause is {cause:?}.\nOrigins of the generated actions, version 1: {seed:x}--+ 0"
        );
        let crash = CrashRun { faults: vec!["FailingDisk".to_owned(), "Kill".to_owned()], causes: vec![cause] };
        let origins = vec![Origin { seed, moves: vec![true, true, false] }, Origin::default()];
        assert_eq!(run_of(&explanation), Run { is_flaky: true, origins, crash_points: Some(crash), ..Run::default() });
    }
}

#[test]
fn a_damaged_file_is_refused_or_survives_being_written_again() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("pin.json");
    let pieces = ["", "0", "-", "+", "\\\\", "é", "\"", "[", "}", ":", "18446744073709551616"];
    let mut rng = Rng::with_seed(1);
    for stored in [THREADS, NODES, GENERATED, CRASH].map(data) {
        // These are the texts of both schemas.
        for text in [fs::read_to_string(&stored).unwrap(), file_text(&read_pin(&stored).unwrap())] {
            for _ in 0..150 {
                let start = text.floor_char_boundary(rng.usize(..text.len()));
                let end = text.floor_char_boundary(start + rng.usize(..3));
                fs::write(&file, [&text[..start], pieces[rng.usize(..pieces.len())], &text[end..]].concat()).unwrap();
                if let Ok(saved) = read_pin(&file) {
                    fs::write(&file, file_text(&saved)).unwrap();
                    assert_eq!(read_pin(&file), Ok(saved));
                }
            }
        }
    }
}

/// Returns the run of a driver's file of schema 1 that has this explanation.
fn run_of(explanation: &str) -> Run {
    let saved = Saved { explanation: Some(explanation.to_owned()), ..read_pin(&data(PLAIN)).unwrap() };
    *saved.migrate().unwrap().run
}

const PLAIN: &str = "driver-pins/d6af6282/pops-newest.json";
const GENERATED: &str = "driver-pins/58a30962/huge-item.json";
const CRASH: &str = "crash-point-pins/d6af6282/unsynced-rename.json";
const THREADS: &str = "thread-pins/f92a1dbb/lost-update.json";
const NODES: &str = "node-pins/87267415/compared-clocks.json";
