//! Runs of the correct samples.

use proofmark_openraft::{Counts, Finding, Registers, Run, Simulation, on_all_processors, wrong_answer};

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
}
