//! Runs of the correct samples.

use proofmark_openraft::{Counts, Finding, Registers, Run, Simulation, on_all_processors, wrong_answer};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Returns what is wrong with a run, if anything is.
fn fault(run: &Run) -> Option<Finding> {
    run.finding().or_else(|| wrong_answer(Registers::default(), &run.history))
}

/// Runs many seeds. Only `known` evidence may occur.
fn withstands_all_faults(run: impl Fn(u64) -> Run + Sync, known: &[&str]) {
    let all: Vec<Counts> = on_all_processors(crate::seeds(40), |seed| {
        let run = run(seed);
        let fault = fault(&run);
        assert!(fault.as_ref().is_none_or(|fault| known.contains(&&*fault.evidence)), "seed {seed}: {fault:?}");
        run.counts
    });
    let in_runs = |what: fn(&Counts) -> u64| all.iter().filter(|counts| what(counts) > 0).count();
    let most = all.len() * 3 / 4;
    assert!(in_runs(|counts| counts.network.lost) > most);
    assert!(in_runs(|counts| counts.network.duplicated) > most);
    assert!(in_runs(|counts| counts.partitions) > most);
    assert!(in_runs(|counts| counts.crashes) > most);
    assert!(in_runs(|counts| counts.changes) > most);
    assert!(in_runs(|counts| counts.answered) > most);
}

fn repeats(run: impl Fn(u64) -> Run) {
    for seed in 0..crate::seeds(5).min(20) {
        let (one, same, other) = (run(seed), run(seed), run(seed + 1));
        assert!(one.trace == same.trace, "the runs of seed {seed} differ");
        assert_eq!((one.counts, one.settled), (same.counts, same.settled));
        assert_ne!(one.trace, other.trace);
    }
}

/// Asserts that a node may restart without its latest truncation, for which openraft requires no sync.
fn may_lose_a_truncation(run: impl Fn(u64) -> Run) {
    let trace = (0..20).find_map(|seed| losing_a_truncation(&run(seed).trace)).expect("some run truncates a log");
    assert_eq!(Finding::of_trace(&trace), None);
}

/// Returns a trace up to the first write after a truncation. Instead of that write, the node restarts with its old log.
fn losing_a_truncation(trace: &str) -> Option<String> {
    // The end of each node's log, and for a node whose latest write is a truncation the end before it.
    let (mut ends, mut truncated) = (BTreeMap::<u64, Value>::new(), BTreeMap::new());
    for (number, line) in trace.lines().enumerate() {
        let event: Value = serde_json::from_str(line).unwrap();
        let (node, state) = (event["node"].as_u64().unwrap(), &event["state"]);
        if event["action"] != "Store" && event["action"] != "Start" {
            continue;
        }
        if let Some(end) = truncated.remove(&node) {
            let restart = json!({ "node": node, "action": "Start", "state": end });
            return Some(format!("{}\n{restart}\n", trace.lines().take(number).collect::<Vec<_>>().join("\n")));
        }
        let Some(last) = state["last_log_index"].as_u64() else { continue };
        let end = json!({ "last_log_index": last, "last_log_term": state["last_log_term"] });
        let longer = ends.insert(node, end).filter(|before| before["last_log_index"].as_u64() > Some(last));
        // A start and a snapshot also show the commit index.
        if let Some(longer) = longer.filter(|_| state["commit_index"].is_null()) {
            truncated.insert(node, longer);
        }
    }
    None
}

#[cfg(feature = "v0_9")]
mod v0_9 {
    use super::*;
    use proofmark_openraft::v0_9::sample::Sample;

    fn run(seed: u64) -> Run {
        Simulation::new().run(Sample::default(), seed)
    }

    #[test]
    fn correct_nodes_withstand_all_faults() {
        // A `System` draws its election timeouts as openraft does, so an election may be tied for ever.
        withstands_all_faults(run, if cfg!(feature = "single-term-leader") { &["liveness"] } else { &[] });
    }

    #[test]
    fn a_seed_decides_the_whole_run() {
        repeats(run);
    }

    #[test]
    fn a_crash_may_undo_a_truncation() {
        may_lose_a_truncation(run);
    }
}

#[cfg(feature = "v0_10")]
mod v0_10 {
    use super::*;
    use proofmark_openraft::v0_10::sample::Sample;

    fn run(seed: u64) -> Run {
        Simulation::new().run_0_10(Sample::default(), seed)
    }

    #[test]
    fn correct_nodes_withstand_all_faults() {
        withstands_all_faults(run, &[]);
    }

    #[test]
    fn a_leader_may_remove_itself() {
        withstands_all_faults(|seed| Simulation::new().removes_leaders().run_0_10(Sample::default(), seed), &[]);
    }

    #[test]
    fn a_seed_decides_the_whole_run() {
        repeats(run);
    }

    #[test]
    fn a_crash_may_undo_a_truncation() {
        may_lose_a_truncation(run);
    }
}
