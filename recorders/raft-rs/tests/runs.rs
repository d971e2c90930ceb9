//! Runs of the correct samples.

use proofmark_raft_rs::sample::{Registers, Sample};
use proofmark_raft_rs::sim::{Counts, wrong_answer};
use proofmark_raft_rs::{Run, Simulation, on_all_processors};

/// Returns what is wrong with a run, if anything is.
fn fault(run: &Run) -> Option<String> {
    let found = run.finding().or_else(|| wrong_answer(Registers::default(), &run.history))?;
    Some(format!("{}: {}", found.evidence, found.explanation))
}

#[test]
fn correct_nodes_withstand_all_faults() {
    let all = on_all_processors(crate::seeds(50), |seed| {
        let run = Simulation::new().run(&Sample, seed);
        assert_eq!(fault(&run), None, "seed {seed}");
        run.counts
    });
    let in_runs = |what: fn(&Counts) -> u64| all.iter().filter(|counts| what(counts) > 0).count();
    let (most, many) = (all.len() * 4 / 5, all.len() / 5);
    assert!(in_runs(|counts| counts.lost) > most);
    assert!(in_runs(|counts| counts.duplicated) > most);
    assert!(in_runs(|counts| counts.partitions) > most);
    assert!(in_runs(|counts| counts.crashes) > most);
    assert!(in_runs(|counts| counts.slow_writes) > 2 * many);
    assert!(in_runs(|counts| counts.interrupted_writes) > 2 * many);
    assert!(in_runs(|counts| counts.changes) > most);
    assert!(in_runs(|counts| counts.restored) > many);
    assert_eq!(in_runs(|counts| counts.answered), all.len());
}

#[test]
fn a_seed_decides_the_whole_run() {
    let run = |seed| Simulation::new().run(&Sample, seed);
    let (one, same, other) = (run(7), run(7), run(8));
    assert!(one.trace == same.trace, "the runs of a seed differ");
    assert_eq!((one.counts, one.settled), (same.counts, same.settled));
    assert_ne!(one.trace, other.trace);
}
