//! Runs of the correct samples.

use proofmark_openraft::{Counts, Finding, Registers, Run, Simulation, on_all_processors, wrong_answer};

const SEEDS: u64 = 1_000;

/// Returns what is wrong with a run, if anything is.
fn fault(run: &Run) -> Option<Finding> {
    run.finding().or_else(|| wrong_answer(Registers::default(), &run.history))
}

/// Runs all seeds, on all processors. Defects of openraft itself may spoil so many runs, and show by this evidence
/// (`docs/reference/defects.md`).
fn withstands_all_faults(run: impl Fn(u64) -> Run + Sync, spoilt: usize, known: &[&str]) {
    let all: Vec<(Counts, bool)> = on_all_processors(SEEDS, |seed| {
        let run = run(seed);
        let fault = fault(&run);
        assert!(fault.as_ref().is_none_or(|fault| known.contains(&&*fault.evidence)), "seed {seed}: {fault:?}");
        (run.counts, fault.is_none())
    });
    let clean = all.iter().filter(|(_, is_clean)| *is_clean).count();
    println!("{clean} of {} runs are clean", all.len());
    assert!(clean + spoilt >= all.len(), "{clean} of {} runs are clean", all.len());
    let in_runs = |what: fn(&Counts) -> u64| all.iter().filter(|(counts, _)| what(counts) > 0).count();
    let most = all.len() * 4 / 5;
    assert!(in_runs(|counts| counts.network.lost) > most);
    assert!(in_runs(|counts| counts.network.duplicated) > most);
    assert!(in_runs(|counts| counts.partitions) > most);
    assert!(in_runs(|counts| counts.crashes) > most);
    assert!(in_runs(|counts| counts.changes) > most);
    assert!(in_runs(|counts| counts.answered) + spoilt >= all.len());
}

fn repeats(run: impl Fn(u64) -> Run) {
    for seed in 0..20 {
        let (one, same, other) = (run(seed), run(seed), run(seed + 1));
        assert!(one.trace == same.trace, "the runs of seed {seed} differ");
        assert_eq!((one.counts, one.settled), (same.counts, same.settled));
        assert!(one.trace != other.trace);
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
        if cfg!(feature = "single-term-leader") {
            withstands_all_faults(run, 50, &["entry-conflicts", "liveness"]);
        } else {
            withstands_all_faults(run, 10, &["entry-conflicts"]);
        }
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
        withstands_all_faults(run, 10, &["entry-conflicts", "panic"]);
    }

    #[test]
    fn a_seed_decides_the_whole_run() {
        repeats(run);
    }
}
