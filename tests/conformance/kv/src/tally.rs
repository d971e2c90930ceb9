//! The verdict of each conformance check, summed over many runs.

use crate::recording::{Counts, Recording};
use crate::{Load, history, locks, mutants, shards, trace};
use proofmark_conform::internal::Plan;
use proofmark_conform::links::Link;
use proofmark_conform::outcome::{ConformVerdict, Conformance, FoundDivergence};
use proofmark_conform::sim::Fault;
use proofmark_impl::kv::Protocol;
use proofmark_mapping_paxos::running;
use proofmark_mapping_services::lock_service::LogJudge;
use std::path::{Path, PathBuf};
use std::time::Instant;

/// The results of a suite so far, one for each link.
pub(crate) struct Tally {
    results: Vec<Conformance>,
    keeps_recordings: bool,
    started: Instant,
}

/// A run with the result of each link.
pub(crate) struct Checked {
    seed: u64,
    pub(crate) recording: Recording,
    pub(crate) results: Vec<Conformance>,
}

/// The runs of a suite on one protocol. Each has its own tally, so that no protocol is vacuous unnoticed.
#[derive(Clone)]
pub(crate) struct Part<'a> {
    /// The name in results and recordings.
    pub(crate) name: String,
    pub(crate) protocol: Protocol,
    pub(crate) load: Load,
    pub(crate) plan: Plan<'a>,
}

impl<'a> Part<'a> {
    /// Returns the parts of a plan. A bug is planted on only one protocol.
    pub(crate) fn all(suite: &str, load: Load, plan: &Plan<'a>) -> Vec<Self> {
        let part = |&protocol: &Protocol| {
            let name = if protocol == Protocol::Raft { suite.to_owned() } else { format!("{suite} on {protocol}") };
            Self { name, protocol, load, plan: plan.clone() }
        };
        let runs = |protocol: &&Protocol| plan.mutant.is_none_or(|mutant| mutants::protocol(mutant) == **protocol);
        let protocols = if load == Load::Shards { &[Protocol::Raft] } else { Protocol::ALL };
        protocols.iter().filter(runs).map(part).collect()
    }
}

impl Checked {
    pub(crate) fn new(seed: u64, recording: Recording, part: &Part<'_>) -> Result<Self, String> {
        let mutant = part.plan.mutant;
        let check = |link: &Link| match (link, part.load) {
            (Link::TraceValidation, Load::Store) if part.protocol == Protocol::Paxos => {
                running::check(&recording.trace)
            }
            (Link::TraceValidation, Load::Store) => trace::check(&recording.trace),
            (Link::TraceValidation, Load::Locks) => locks::trace::check(&recording.trace),
            (_, Load::Store) => Ok(history::check(&recording, mutants::evidence(mutants::OF_STORE, mutant))),
            (_, Load::Locks) => Ok(locks::history::check(&recording)),
            (_, Load::Shards) => shards::history::check(&recording, mutants::evidence(mutants::OF_SHARDS, mutant)),
        };
        let results = part.plan.links.iter().map(check).collect::<Result<_, _>>();
        Ok(Self { seed, results: results.map_err(|error| format!("seed {seed}: {error}"))?, recording })
    }
}

impl Tally {
    /// Returns an empty tally. It is vacuous until these faults and disruptions have occurred.
    pub(crate) fn new(
        Part { name, protocol, load, plan }: &Part<'_>,
        faults: &[Fault],
        disruptions: &[&'static str],
    ) -> Self {
        let begin = |&link: &Link| {
            let kinds = match (link, load) {
                (Link::TraceValidation, Load::Store) if *protocol == Protocol::Paxos => running::KINDS,
                (Link::TraceValidation, Load::Store) => trace::KINDS,
                (Link::TraceValidation, Load::Locks) => LogJudge::KINDS,
                (_, Load::Store) => history::KINDS,
                (_, Load::Locks) => locks::history::KINDS,
                (_, Load::Shards) => shards::history::KINDS,
            };
            Conformance {
                mutant: plan.mutant.map(ToOwned::to_owned),
                witnessed: kinds.iter().chain(disruptions).map(|&kind| (kind, 0)).collect(),
                fired: faults.iter().map(|&fault| (fault, 0)).collect(),
                ..Conformance::new(name, link, 0, 0)
            }
        };
        let results = plan.links.iter().map(begin).collect();
        Self { results, keeps_recordings: plan.keeps_recordings, started: Instant::now() }
    }

    pub(crate) fn add(&mut self, Checked { seed, recording, results }: Checked) {
        for (sum, run) in self.results.iter_mut().zip(results) {
            // Only all runs together must have tested something.
            let is_vacuous = run.verdict == ConformVerdict::Vacuous;
            (sum.runs, sum.steps) = (sum.runs + 1, sum.steps + if is_vacuous { 0 } else { run.steps });
            add_counts(&mut sum.witnessed, &run.witnessed);
            add_counts(&mut sum.witnessed, &recording.disruptions);
            add_counts(&mut sum.compared, &run.compared);
            add_counts(&mut sum.left_out, &run.left_out);
            sum.fired.iter_mut().for_each(|(&fault, times)| *times += recording.fired.of(fault));
            if run.verdict != ConformVerdict::Ok && !is_vacuous {
                let kept = self.keeps_recordings.then(|| keep(&recording, &directory(&sum.system, seed)));
                sum.verdict = run.verdict;
                sum.divergence = run.divergence.map(|found| located(found, seed, kept));
            }
        }
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.results.iter().any(is_failure)
    }

    pub(crate) fn is_vacuous(&self) -> bool {
        self.results.iter().any(is_vacuous)
    }

    pub(crate) fn steps(&self) -> u64 {
        self.results.iter().map(|sum| sum.steps).sum()
    }

    /// Returns the results. A check is incomplete if the user or the failure of another check has stopped it early.
    pub(crate) fn finish(mut self, is_cut_short: bool, needs_coverage: bool) -> Vec<Conformance> {
        // The checks share their runs, so divide the time among them: reports add their times up.
        let seconds = self.started.elapsed().as_secs_f64() / self.results.len() as f64;
        for sum in &mut self.results {
            sum.seconds = seconds;
            if sum.verdict == ConformVerdict::Ok && is_cut_short {
                sum.verdict = ConformVerdict::Incomplete;
            } else if sum.verdict == ConformVerdict::Ok && (needs_coverage || sum.steps == 0) && is_vacuous(sum) {
                (sum.verdict, sum.unwitnessed) = (ConformVerdict::Vacuous, unwitnessed(sum));
            }
        }
        self.results
    }
}

pub(crate) fn is_failure(sum: &Conformance) -> bool {
    matches!(sum.verdict, ConformVerdict::Violated | ConformVerdict::Diverged)
}

fn is_vacuous(sum: &Conformance) -> bool {
    !unwitnessed(sum).is_empty() || sum.fired.values().any(|&times| times == 0)
}

fn unwitnessed(sum: &Conformance) -> Vec<&'static str> {
    let kinds = sum.witnessed.iter().filter(|(_, times)| **times == 0).map(|(&kind, _)| kind);
    kinds.chain((sum.steps < 500).then_some("500 steps")).collect()
}

fn add_counts(sum: &mut Counts, counts: &Counts) {
    for (kind, times) in counts {
        *sum.entry(kind).or_default() += times;
    }
}

/// Adds the seed to the place of a failure, and the clause that says where its run is kept.
pub(crate) fn located(found: FoundDivergence, seed: u64, kept: Option<String>) -> FoundDivergence {
    let mut at = vec![format!("seed {seed}")];
    at.extend((!found.at.is_empty()).then(|| found.at.clone()));
    at.extend(kept);
    FoundDivergence { at: at.join(", "), seed: Some(seed), ..found }
}

/// Returns the directory for the recording of a failed run.
pub(crate) fn directory(suite: &str, seed: u64) -> PathBuf {
    Path::new(".proofmark/recordings").join(format!("{suite}-{seed}").replace(' ', "-"))
}

/// Saves a recording, and returns a clause that says where.
pub(crate) fn keep(recording: &Recording, directory: &Path) -> String {
    match recording.save(directory) {
        Ok(()) => format!("recorded in {}", directory.display()),
        Err(error) => format!("not recorded ({error})"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn verdict(has_crash: bool, kinds: &[&'static str], steps: u64, is_cut_short: bool) -> ConformVerdict {
        let parts = Part::all("kv", Load::Store, &Plan::new(vec![Link::ClientHistories], 0..1));
        let mut tally = Tally::new(&parts[0], &[Fault::Crash], &[]);
        let (mut recording, mut run) = (Recording::default(), Conformance::new("kv", Link::ClientHistories, 1, steps));
        recording.fired.count(if has_crash { Fault::Crash } else { Fault::Loss });
        run.witnessed = kinds.iter().map(|&kind| (kind, 1)).collect();
        tally.add(Checked { seed: 0, recording, results: vec![run] });
        tally.finish(is_cut_short, true)[0].verdict
    }

    #[test]
    fn a_suite_conforms_only_with_all_faults_all_answers_and_enough_steps() {
        assert_eq!(verdict(true, history::KINDS, 500, false), ConformVerdict::Ok);
        assert_eq!(verdict(false, history::KINDS, 500, false), ConformVerdict::Vacuous);
        assert_eq!(verdict(true, &history::KINDS[1..], 500, false), ConformVerdict::Vacuous);
        assert_eq!(verdict(true, history::KINDS, 499, false), ConformVerdict::Vacuous);
        assert_eq!(verdict(true, history::KINDS, 500, true), ConformVerdict::Incomplete);
    }

    #[test]
    fn a_run_without_steps_counts_only_if_no_run_has_any() {
        for (steps, expected) in [(0, ConformVerdict::Vacuous), (1, ConformVerdict::Ok)] {
            let parts = Part::all("kv", Load::Store, &Plan::new(vec![Link::TraceValidation], 0..2));
            let mut tally = Tally::new(&parts[0], &[], &[]);
            let empty =
                Conformance { verdict: ConformVerdict::Vacuous, ..Conformance::new("kv", Link::TraceValidation, 1, 3) };
            for run in [empty, Conformance::new("kv", Link::TraceValidation, 1, steps)] {
                tally.add(Checked { seed: 0, recording: Recording::default(), results: vec![run] });
            }
            assert_eq!(tally.finish(false, false)[0].verdict, expected);
        }
    }
}
