//! Runs many plans, and shrinks, saves and reports the first that fails.

use super::plans::{Timing, parse, plan_of};
use crate::Finding;
use crate::report::report;
use proofmark_child::internal::variables;
use proofmark_scenario::run::ReportText;
use proofmark_scenario::saved::{self, Requested};
use proofmark_scenario::search::{find_first, processors};
use proofmark_scenario::{FaultKind, Plan};
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

/// The runs of a test. It is `Copy`, since the simulations that contain it are.
#[derive(Clone, Copy, Debug)]
pub struct Campaign {
    /// Number of seeds.
    pub seeds: u64,
    /// Whether the failure of a seed is shrunk.
    pub shrinks: bool,
    /// Number of further seeds under which each pinned plan runs.
    pub pin_seeds: u64,
    pinned: &'static [Plan],
}

/// The result of a run.
pub struct Outcome {
    /// The trace, as lines of JSON.
    pub trace: String,
    /// The first thing that went wrong, if anything did.
    pub finding: Option<Finding>,
    /// Number of crashes inside calls of a storage.
    pub crashes_in_calls: u64,
}

/// A run that has failed.
struct Failure {
    plan: Plan,
    trace: String,
    finding: Finding,
}

type Simulator<'a> = &'a (dyn Fn(&Plan) -> Outcome + Sync);

/// Number of runs after which shrinking ends.
const MOST_RUNS: u64 = 200;
/// The real time after which shrinking starts no further run.
const LONGEST_SHRINKING: Duration = Duration::from_mins(5);

impl Campaign {
    /// A campaign of 100 seeds, which shrinks its failure.
    pub const DEFAULT: Self = Self { seeds: 100, shrinks: true, pin_seeds: saved::PIN_SEEDS, pinned: &[] };

    /// Adds a saved plan, which runs before the seeds. Its memory is never freed.
    ///
    /// # Panics
    /// If the simulators cannot run it.
    #[track_caller]
    pub fn pin(&mut self, json: &str) {
        match parse(json) {
            Ok(plan) => self.pinned = [self.pinned, &[plan]].concat().leak(),
            Err(error) => panic!("cannot pin the plan: {error}"),
        }
    }

    /// Fails a test unless the pinned plans and the seeds pass, and the runs that the environment asks for. Those
    /// replace the others only in a test that `--exact` names. The trace of a failure is written to `file`.
    ///
    /// # Panics
    /// With the report, or if a variable has a wrong value.
    #[track_caller]
    pub fn assert_ok(&self, timing: Timing, file: &Path, simulator: Simulator<'_>) {
        let parts = Requested::from_env(self.seeds, !self.pinned.is_empty(), variables::is_selected_alone());
        let parts = parts.unwrap_or_else(|message| panic!("{message}"));
        if let Err(message) = parts.iter().try_for_each(|part| self.run(part.clone(), timing, file, simulator)) {
            panic!("{message}");
        }
        if let Some(clause) = Requested::describe_shortening(&parts, self.seeds) {
            variables::note(&clause);
        }
    }

    fn run(&self, requested: Requested, timing: Timing, file: &Path, simulator: Simulator<'_>) -> Result<(), String> {
        let replay = |plan: &Plan| replay(plan, file, simulator);
        let run_seed = |seed| Failure::of(&plan_of(seed, timing), simulator);
        let failure = match requested {
            Requested::Plan(path) => {
                let plan = saved::read(&path).and_then(|json| parse(&json));
                return replay(&plan.map_err(|error| format!("cannot replay {}: {error}", path.display()))?);
            }
            Requested::Seed(seed) => run_seed(seed),
            Requested::Seeds(0) if self.pinned.is_empty() => {
                return Err("the number of seeds is 0 and no plan is pinned, so nothing would be checked".to_owned());
            }
            Requested::Seeds(seeds) => {
                for pin in self.pinned {
                    replay(pin)?;
                    self.run_variations(pin, timing, file, simulator)?;
                }
                find_first(processors(), seeds, run_seed)
            }
        };
        let Some(mut failure) = failure else { return Ok(()) };
        let shrunk_from = (self.shrinks && failure.finding.is_violation()).then_some(failure.plan.faults.len());
        if shrunk_from.is_some() {
            // A test that is killed meanwhile has at least named the seed.
            saved::note(&format!("seed {} fails by `{}`; shrinking it", failure.plan.seed, failure.finding.evidence));
            failure.shrink(simulator);
        }
        let command = saved::command(&format!("PROOFMARK_SEED={}", failure.plan.seed));
        Err(format!("{}\nseed:   {command}", failure.save(file, shrunk_from)))
    }

    /// Runs a pinned plan under further seeds, and returns the report of the first that fails.
    fn run_variations(&self, pin: &Plan, timing: Timing, file: &Path, simulator: Simulator<'_>) -> Result<(), String> {
        let failure = find_first(processors(), self.pin_seeds, |index| {
            Failure::of(&saved::variation(pin, index, timing.timeout_ms), simulator)
        });
        let Some(failure) = failure else { return Ok(()) };
        Err(format!("{}\n{}", failure.save(file, None), saved::describe_variation(pin, &failure.plan)))
    }
}

/// Runs a saved plan, and returns the report if it fails.
fn replay(plan: &Plan, file: &Path, simulator: Simulator<'_>) -> Result<(), String> {
    let Outcome { trace, finding, crashes_in_calls } = simulator(plan);
    if let Some(finding) = finding {
        return Err(Failure { plan: plan.clone(), trace, finding }.save(file, None));
    }
    // Unlike the other kinds, this one needs a call at the right moment, which a change of the storage can move.
    if crashes_in_calls == 0 && plan.faults.iter().any(|fault| fault.kind == FaultKind::Command) {
        saved::note(&format!("the saved plan of seed {} interrupted no call, so it may test nothing", plan.seed));
    }
    Ok(())
}

impl Failure {
    /// Runs a plan, and returns its failure if it has one.
    fn of(plan: &Plan, simulator: Simulator<'_>) -> Option<Self> {
        let Outcome { trace, finding, .. } = simulator(plan);
        Some(Self { finding: finding?, plan: plan.clone(), trace })
    }

    /// Replaces the run by that of a smaller plan with the same defect.
    fn shrink(&mut self, simulator: Simulator<'_>) {
        let start = Instant::now();
        let mut runs = 0;
        self.plan.clone().shrink(|candidate| {
            if runs == MOST_RUNS || start.elapsed() >= LONGEST_SHRINKING {
                return false;
            }
            runs += 1;
            let Some(failure) = Self::of(candidate, simulator) else { return false };
            let is_same = failure.finding.is_like(&self.finding);
            if is_same {
                *self = failure;
            }
            is_same
        });
    }

    /// Saves the plan, writes the trace to `file`, and returns the report. `shrunk_from` is the number of faults
    /// before shrinking.
    fn save(&self, file: &Path, shrunk_from: Option<usize>) -> String {
        let Self { plan, trace, finding, .. } = self;
        let broken_rule = report(trace, Some(finding), file).unwrap_or_default();
        let mut text = ReportText::from(broken_rule);
        text.add_plan(plan, shrunk_from);
        let plan_file = saved::file_for(plan, "");
        let next_steps = match fs::write(&plan_file, plan.to_json()) {
            Ok(()) => saved::next_steps(&plan_file),
            Err(error) => format!("cannot save {}: {error}\nThe plan:\n{}", plan_file.display(), plan.to_json()),
        };
        format!("{text}\n{next_steps}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Mutex;

    const TIMING: Timing = Timing { timeout_ms: 20, duration_ms: 600, disk_delay_ms: 30 };

    fn outcome(evidence: Option<&str>) -> Outcome {
        let finding = evidence.map(|evidence| Finding { evidence: evidence.to_owned(), explanation: String::new() });
        Outcome { trace: String::new(), finding, crashes_in_calls: 0 }
    }

    #[test]
    fn shrinking_keeps_the_message_of_a_panic_but_not_its_numbers() {
        let simulator = |plan: &Plan| {
            let count = plan.faults.len();
            let explanation = format!("{} at index {count}", if count >= 8 { "a gap" } else { "an overflow" });
            Outcome { finding: Some(Finding { evidence: "panic".to_owned(), explanation }), ..outcome(None) }
        };
        let mut failure = Failure::of(&plan_of(0, TIMING), &simulator).unwrap();
        failure.shrink(&simulator);
        assert_eq!(failure.finding.explanation, "a gap at index 8");
    }

    #[test]
    fn shrinking_keeps_the_evidence_and_is_bounded() {
        let runs = Mutex::new(0);
        let simulator = |plan: &Plan| {
            *runs.lock().unwrap() += 1;
            outcome(Some(if plan.faults.len() >= 8 { "many" } else { "few" }))
        };
        let mut failure = Failure::of(&plan_of(0, TIMING), &simulator).unwrap();
        failure.shrink(&simulator);
        assert_eq!(failure.plan.faults.len(), 8);
        assert_eq!(failure.finding.evidence, "many");
        assert_eq!(*runs.lock().unwrap(), 1 + MOST_RUNS);
    }

    #[test]
    fn a_pin_fails_under_a_further_seed_whose_saved_plan_replays() {
        let mut campaign = Campaign::DEFAULT;
        campaign.pin(&plan_of(3, TIMING).to_json());
        let simulator = |plan: &Plan| outcome((plan.seed >= 151).then_some("rare"));
        let directory = std::env::temp_dir().join(format!("proofmark-pin-{}", std::process::id()));
        fs::create_dir_all(&directory).unwrap();
        let trace = directory.join("raft.jsonl");

        let report = campaign.run(Requested::Seeds(0), TIMING, &trace, &simulator).unwrap_err();
        assert!(report.contains("the pinned plan of seed 3, with the seed 151 and a delay of "), "{report}");

        let (_, rest) = report.split_once("PROOFMARK_PLAN='").unwrap();
        let (file, _) = rest.split_once('\'').unwrap();
        let replayed = campaign.run(Requested::Plan(file.into()), TIMING, &trace, &simulator).unwrap_err();
        assert!(report.starts_with(&replayed), "{replayed}");
        fs::remove_dir_all(directory).unwrap();
    }

    #[test]
    fn the_environment_selects_the_runs() {
        let mut campaign = Campaign { pin_seeds: 1, ..Campaign::DEFAULT };
        campaign.pin(&Plan::new(70, 0, Vec::new()).to_json());
        campaign.pin(&Plan::new(80, 0, Vec::new()).to_json());
        let seeds_of = |campaign: Campaign, requested| {
            let seeds = Mutex::new(Vec::new());
            let simulator = |plan: &Plan| {
                seeds.lock().unwrap().push(plan.seed);
                outcome(None)
            };
            campaign.run(requested, TIMING, Path::new("unused"), &simulator).map(|()| seeds.into_inner().unwrap())
        };
        assert_eq!(seeds_of(campaign, Requested::Seeds(1)), Ok(vec![70, 71, 80, 81, 0]));
        assert_eq!(seeds_of(campaign, Requested::Seed(5)), Ok(vec![5]));
        assert!(seeds_of(Campaign::DEFAULT, Requested::Seeds(0)).unwrap_err().contains("nothing would be checked"));
        let file = std::env::temp_dir().join(format!("proofmark-plan-{}.json", std::process::id()));
        fs::write(&file, plan_of(9, TIMING).to_json()).unwrap();
        assert_eq!(seeds_of(campaign, Requested::Plan(file.clone())), Ok(vec![9]));
        fs::remove_file(&file).unwrap();
        assert!(seeds_of(campaign, Requested::Plan(file)).unwrap_err().starts_with("cannot replay "));
    }
}
