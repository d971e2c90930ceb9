//! Correct runs of the library conform. `traces/README.md` describes them.

use super::{Trace, by_server, judge, own_folder, own_runs, public_runs, read, traces_in};
use proofmark_conform::outcome::ConformVerdict;

/// Checks each trace as one file, and as one file for each server in both orders.
fn assert_conform(traces: &[Trace]) {
    for (name, text) in traces {
        // This trace only sets up its server, so the model takes no step.
        let verdict = if name == "case-starts-with-log.ndjson" { ConformVerdict::Vacuous } else { ConformVerdict::Ok };
        let files = by_server(text);
        let reversed = files.iter().rev().cloned().collect();
        for files in [vec![text.clone()], files, reversed] {
            let found = judge(&files);
            assert_eq!(found.verdict, verdict, "{name} in {} files: {:?}", files.len(), found.divergence);
            assert_eq!(found.steps, text.lines().count() as u64, "{name}");
        }
    }
}

#[test]
fn changes_of_state_without_an_event_are_inferred() {
    assert_conform(&traces_in(&own_folder(), "case-"));
}

#[test]
fn random_runs_with_every_feature_conform() {
    assert_conform(&own_runs());
}

#[test]
fn the_shared_traces_conform() {
    assert_conform(&public_runs());
}

#[test]
fn the_file_of_one_server_is_incomplete_and_the_others_are_named() {
    let found = judge(&[read(&own_folder().join("one-server.ndjson"))]);
    assert_eq!(found.verdict, ConformVerdict::Incomplete);
    assert!(found.divergence.unwrap().explanation.unwrap().contains("no events of servers 2 and 3"));
}

/// Whichever file is missing or ends early, another server may be the first that waits in vain.
#[test]
fn a_file_that_is_missing_or_cut_off_is_never_a_divergence() {
    let mut incomplete = 0;
    for (name, text) in own_runs() {
        let files = by_server(&text);
        for (cut, file) in files.iter().enumerate() {
            for kept in [0, file.lines().count() / 2] {
                let mut files = files.clone();
                files[cut] = file.split_inclusive('\n').take(kept).collect();
                let found = judge(&files);
                assert_ne!(found.verdict, ConformVerdict::Diverged, "{name}, {cut}, {kept}: {:?}", found.divergence);
                incomplete += usize::from(found.verdict == ConformVerdict::Incomplete);
            }
        }
    }
    assert!(incomplete > 0);
}

/// The trace begins where the servers restart, so that their logs and some messages are from before it.
#[test]
fn a_trace_that_begins_late_is_never_a_divergence() {
    for (name, text) in own_runs() {
        let from_last_start = |file: &String| {
            let start = file.rfind("\"InitState\"").and_then(|at| file[..at].rfind('\n'));
            file[start.map_or(0, |at| at + 1)..].to_owned()
        };
        let found = judge(&by_server(&text).iter().map(from_last_start).collect::<Vec<_>>());
        assert_ne!(found.verdict, ConformVerdict::Diverged, "{name}: {:?}", found.divergence);
    }
}
