//! Runs many plans, and shrinks, saves and reports the first that fails.

use super::gaps::{Coverage, Tally};
use super::plans::{CRASH_IN_CALL, LEADER_REMOVAL, Timing, command, drawn_names, name_of, parse, plan_of};
use crate::Finding;
use crate::report::report;
use proofmark_base::gaps::{Accepted, Gap};
use proofmark_base::limits::processors;
use proofmark_base::parallel::find_first;
use proofmark_base::{lock, variables};
use proofmark_scenario::run::ReportText;
use proofmark_scenario::saved::{self, Requested};
use proofmark_scenario::{Plan, Rng};
use std::fs;
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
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
    /// Whether the plans of half of the seeds have the fault [`LEADER_REMOVAL`].
    pub removes_leaders: bool,
    pinned: &'static [Plan],
    /// The names of the faults that the plans of seeds omit.
    excluded: &'static [String],
    /// The names of the accepted gaps.
    accepted: &'static [String],
}

/// The result of a run.
pub struct Outcome {
    /// The trace, as lines of JSON.
    pub trace: String,
    /// The first thing that went wrong, if anything did.
    pub finding: Option<Finding>,
    /// The parts of the test that it has reached.
    pub coverage: Coverage,
}

/// A campaign while it runs.
struct Search<'a> {
    campaign: &'a Campaign,
    timing: Timing,
    /// The file for the trace of a failure.
    file: &'a Path,
    simulator: Simulator<'a>,
    accepted: Accepted,
    tally: Mutex<Tally>,
}

/// A run that has failed.
struct Failure {
    plan: Plan,
    trace: String,
    finding: Finding,
    has_rebuilt_directory: bool,
}

type Simulator<'a> = &'a (dyn Fn(&Plan) -> Outcome + Sync);

/// Number of seeds that a search may add to close its gaps.
const FURTHER_SEEDS: u64 = 50;
/// Number of runs after which shrinking ends.
const MOST_RUNS: u64 = 200;
/// The real time after which shrinking starts no further run.
const LONGEST_SHRINKING: Duration = Duration::from_mins(5);

impl Campaign {
    /// A campaign of 100 seeds, which shrinks its failure.
    pub const DEFAULT: Self = Self {
        seeds: 100,
        shrinks: true,
        pin_seeds: saved::PIN_SEEDS,
        removes_leaders: false,
        pinned: &[],
        excluded: &[],
        accepted: &[],
    };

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

    /// Omits faults from the plans of seeds. `further` has the names that only this simulator knows.
    ///
    /// # Panics
    /// If a name is unknown.
    #[track_caller]
    pub fn exclude<'a>(&mut self, names: impl IntoIterator<Item = &'a str>, further: &[&'static str]) {
        let known: Vec<_> = drawn_names().chain(further.iter().copied()).collect();
        self.excluded = extended(self.excluded, names);
        for name in self.excluded {
            assert!(known.contains(&name.as_str()), "`{name}` is no fault; use one of {}", known.join(", "));
        }
    }

    /// Accepts gaps by their names.
    pub fn accept<'a>(&mut self, names: impl IntoIterator<Item = &'a str>) {
        self.accepted = extended(self.accepted, names);
    }

    /// Returns the plan of a seed. Excluding a fault changes none of the others.
    pub fn plan(&self, seed: u64, timing: Timing) -> Plan {
        let mut plan = plan_of(seed, timing);
        if self.removes_leaders && timing.duration_ms > 0 && Rng::of(seed, &[1]).one_in(2) {
            plan.faults.insert(0, command(LEADER_REMOVAL, timing.duration_ms));
        }
        plan.faults.retain(|fault| self.includes(name_of(fault)));
        plan
    }

    /// Fails a test unless the pinned plans and the seeds pass, and the runs that the environment asks for. Those
    /// replace the others only in a test that `--exact` names. The trace of a failure is written to `file`.
    ///
    /// # Panics
    /// With the report of a failure or of gaps, or if a variable has a wrong value.
    #[track_caller]
    pub fn assert_ok(&self, timing: Timing, file: &Path, simulator: Simulator<'_>) {
        let parts = Requested::from_env(self.seeds, !self.pinned.is_empty(), variables::is_selected_alone());
        let parts = parts.unwrap_or_else(|message| panic!("{message}"));
        if let Err(message) = self.run(&parts, timing, file, simulator) {
            panic!("{message}");
        }
        if let Some(clause) = Requested::describe_shortening(&parts, self.seeds) {
            variables::note(&clause);
        }
    }

    fn run(&self, parts: &[Requested], timing: Timing, file: &Path, simulator: Simulator<'_>) -> Result<(), String> {
        let mut accepted = Accepted::default();
        accepted.extend(self.accepted.iter().map(String::as_str));
        let search = Search { campaign: self, timing, file, simulator, accepted, tally: Mutex::default() };

        let mut gaps = Vec::new();
        for part in parts {
            match part {
                Requested::Plan(path) => {
                    let plan = saved::read(path).and_then(|json| parse(&json));
                    let plan = plan.map_err(|error| format!("cannot replay {}: {error}", path.display()))?;
                    // Beside other parts, the plan may be that of another test.
                    if search.is_vacuous(&plan, 0)? && parts.len() == 1 {
                        lock(&search.tally).vacuous_pins.insert(plan.seed);
                    }
                }
                Requested::Seed(seed) => search.report(search.run_seed(*seed))?,
                Requested::Seeds(seeds) => gaps = search.run_pins_and_seeds(*seeds)?,
            }
        }
        gaps.extend(lock(&search.tally).gaps_of_runs());

        let checked = search.accepted.check(&gaps);
        for line in checked.map_err(|refusal| format!("{}: {}", refusal.verdict.name(), refusal.text))? {
            println!("{line}");
        }
        Ok(())
    }

    fn includes(&self, fault: &str) -> bool {
        !self.excluded.iter().any(|name| name == fault)
    }
}

impl Search<'_> {
    /// Returns the gaps of the seeds, or the report of a failure.
    fn run_pins_and_seeds(&self, seeds: u64) -> Result<Vec<Gap>, String> {
        let Campaign { pinned, pin_seeds, .. } = *self.campaign;
        if seeds == 0 && pinned.is_empty() {
            return Err("the number of seeds is 0 and no plan is pinned, so nothing would be checked".to_owned());
        }
        for pin in pinned {
            if self.is_vacuous(pin, pin_seeds)? {
                lock(&self.tally).vacuous_pins.insert(pin.seed);
            }
        }
        self.report(find_first(processors(), seeds, |seed| self.run_seed(seed)))?;
        if seeds == 0 || self.timing.duration_ms == 0 {
            return Ok(Vec::new());
        }

        // A few seeds can miss a fault by chance.
        let faults = drawn_names().chain(self.campaign.removes_leaders.then_some(LEADER_REMOVAL));
        let faults: Vec<_> = faults.filter(|name| self.campaign.includes(name)).collect();
        let gaps = || lock(&self.tally).gaps_of_search(seeds, &faults);
        for seed in seeds..seeds + FURTHER_SEEDS {
            if self.accepted.check(&gaps()).is_ok() {
                break;
            }
            self.report(self.run_seed(seed))?;
        }
        Ok(gaps())
    }

    /// Runs a saved plan, also under further seeds. Returns whether it should have interrupted a call and never has,
    /// or the report of the first failure.
    ///
    /// Only this fault needs a call at the right moment, which a change of the storage can move.
    fn is_vacuous(&self, plan: &Plan, further_seeds: u64) -> Result<bool, String> {
        let has_interrupted = AtomicBool::new(false);
        let run = |plan: &Plan| {
            let outcome = (self.simulator)(plan);
            has_interrupted.fetch_or(outcome.coverage.effects.contains(CRASH_IN_CALL), Relaxed);
            lock(&self.tally).add_plan(&outcome.coverage);
            Failure::of(plan, outcome)
        };
        if let Some(failure) = run(plan) {
            return Err(failure.save(self.file, None));
        }
        let run_variation = |index| run(&saved::variation(plan, index, self.timing.timeout_ms));
        if let Some(failure) = find_first(processors(), further_seeds, run_variation) {
            let variation = saved::describe_variation(plan, &failure.plan);
            return Err(format!("{}\n{variation}", failure.save(self.file, None)));
        }
        Ok(!has_interrupted.into_inner() && plan.faults.iter().any(|fault| name_of(fault) == CRASH_IN_CALL))
    }

    fn run_seed(&self, seed: u64) -> Option<Failure> {
        let plan = self.campaign.plan(seed, self.timing);
        let outcome = (self.simulator)(&plan);
        lock(&self.tally).add_seed(&outcome.coverage);
        Failure::of(&plan, outcome)
    }

    /// Shrinks and saves the failure of a seed, if there is one, and returns its report.
    fn report(&self, failure: Option<Failure>) -> Result<(), String> {
        let Some(mut failure) = failure else { return Ok(()) };
        let shrinks = self.campaign.shrinks && failure.finding.is_violation();
        let shrunk_from = shrinks.then_some(failure.plan.faults.len());
        if shrinks {
            eprintln!("seed {} fails by `{}`; shrinking it", failure.plan.seed, failure.finding.evidence);
            failure.shrink(self.simulator);
        }
        let command = saved::command(&format!("PROOFMARK_SEED={}", failure.plan.seed));
        Err(format!("{}\nseed:   {command}", failure.save(self.file, shrunk_from)))
    }
}

impl Failure {
    /// Returns the failure of a run, if it has one.
    fn of(plan: &Plan, Outcome { trace, finding, coverage }: Outcome) -> Option<Self> {
        let Coverage { has_rebuilt_directory, .. } = coverage;
        Some(Self { finding: finding?, plan: plan.clone(), trace, has_rebuilt_directory })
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
            let Some(failure) = Self::of(candidate, simulator(candidate)) else { return false };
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
        let mut broken_rule = report(trace, Some(finding), &Accepted::default(), file).unwrap_or_default();
        if self.has_rebuilt_directory {
            broken_rule.push_str("\na crash has discarded all changes to files that `synced` had not reported");
        }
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

/// Returns the number of seeds for a test that loops over them itself. `PROOFMARK_SEEDS` can lower the usual number
/// only in a test that `--exact` names.
///
/// # Panics
/// If the variable is no number.
pub fn requested_seeds(usual: u64) -> u64 {
    match saved::number("PROOFMARK_SEEDS").unwrap_or_else(|message| panic!("{message}")) {
        Some(seeds) if seeds > usual || variables::is_selected_alone() => seeds,
        _ => usual,
    }
}

/// Returns a list with further names. Its memory is never freed.
fn extended<'a>(list: &[String], names: impl IntoIterator<Item = &'a str>) -> &'static [String] {
    list.iter().cloned().chain(names.into_iter().map(str::to_owned)).collect::<Vec<_>>().leak()
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIMING: Timing = Timing { timeout_ms: 20, duration_ms: 600, disk_delay_ms: 30 };

    fn outcome(evidence: Option<&str>) -> Outcome {
        let finding = evidence.map(|evidence| Finding { evidence: evidence.to_owned(), explanation: String::new() });
        let effects = drawn_names().collect();
        let coverage = Coverage { effects, has_answered: true, can_lose_unsynced: true, ..Coverage::default() };
        Outcome { trace: String::new(), finding, coverage }
    }

    /// Runs a campaign whose runs lack some coverage. Returns its refusal, and the number of runs.
    fn refusal(campaign: Campaign, omit: impl Fn(u64, &mut Coverage) + Sync) -> (String, u64) {
        let runs = Mutex::new(0);
        let simulator = |plan: &Plan| {
            *runs.lock().unwrap() += 1;
            let mut outcome = outcome(None);
            omit(plan.seed, &mut outcome.coverage);
            outcome
        };
        let result = campaign.run(&[Requested::Seeds(campaign.seeds)], TIMING, Path::new("unused"), &simulator);
        (result.err().unwrap_or_default(), runs.into_inner().unwrap())
    }

    #[test]
    fn each_gap_fails_unless_it_is_accepted() {
        type Omit = fn(u64, &mut Coverage);
        let cases: [(&str, &str, Omit); 4] = [
            ("incomplete", "no-power-loss", |_, run| run.can_lose_unsynced = false),
            ("vacuous", "ineffective-fault:loss", |_, run| _ = run.effects.remove("loss")),
            ("vacuous", "mostly-vacuous", |seed, run| run.has_answered = seed == 0),
            ("vacuous", "vacuous-pin:70", |seed, run| run.effects.retain(|_| seed < 70)),
        ];
        assert_eq!(cases.len(), crate::sim::KINDS.len());
        for (verdict, name, omit) in cases {
            let mut campaign = Campaign { seeds: 4, pin_seeds: 2, ..Campaign::DEFAULT };
            campaign.pin(&Plan::new(70, 9, vec![command(CRASH_IN_CALL, 9)]).to_json());
            let (text, _) = refusal(campaign, omit);
            assert!(text.starts_with(verdict) && text.ends_with(&format!("`.accept([\"{name}\"])`.")), "{text}");
            campaign.accept([name]);
            assert_eq!(refusal(campaign, omit), (String::new(), 7));
        }
    }

    #[test]
    fn further_seeds_close_a_gap() {
        let campaign = Campaign { seeds: 2, ..Campaign::DEFAULT };
        assert_eq!(refusal(campaign, |seed, run| run.effects.retain(|_| seed == 9)), (String::new(), 10));
        assert_eq!(refusal(campaign, |seed, run| run.has_answered = seed == 5), (String::new(), 6));
    }

    #[test]
    fn an_excluded_fault_is_omitted_and_needs_no_effect() {
        let all = Campaign { seeds: 2, removes_leaders: true, ..Campaign::DEFAULT };
        assert!(refusal(all, |_, _| {}).0.contains("ineffective-fault:leader-removal"));
        for name in drawn_names().chain([LEADER_REMOVAL]) {
            let mut campaign = all;
            campaign.exclude([name, LEADER_REMOVAL], &[LEADER_REMOVAL]);
            let has_it = |campaign: Campaign| {
                let plans = (0..9).map(|seed| parse(&campaign.plan(seed, TIMING).to_json()).unwrap());
                plans.map(|plan| plan.to_json()).any(|json| json.contains(&format!("\"{name}\"")))
            };
            assert!(has_it(all) && !has_it(campaign), "{name}");
            assert_eq!(refusal(campaign, |_, run| _ = run.effects.remove(name)), (String::new(), 2));
        }
    }

    #[test]
    #[should_panic(expected = "`pause` is no fault; use one of crash, partition, ")]
    fn an_unknown_fault_cannot_be_excluded() {
        let mut campaign = Campaign::DEFAULT;
        campaign.exclude(["pause"], &[]);
    }

    #[test]
    fn shrinking_keeps_the_message_of_a_panic_but_not_its_numbers() {
        let simulator = |plan: &Plan| {
            let count = plan.faults.len();
            let explanation = format!("{} at index {count}", if count >= 8 { "a gap" } else { "an overflow" });
            Outcome { finding: Some(Finding { evidence: "panic".to_owned(), explanation }), ..outcome(None) }
        };
        let mut failure = Failure::of(&plan_of(0, TIMING), simulator(&plan_of(0, TIMING))).unwrap();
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
        let mut failure = Failure::of(&plan_of(0, TIMING), simulator(&plan_of(0, TIMING))).unwrap();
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
        let directory = tempfile::tempdir().unwrap();
        let trace = directory.path().join("raft.jsonl");

        let report = campaign.run(&[Requested::Seeds(0)], TIMING, &trace, &simulator).unwrap_err();
        assert!(report.contains("the pinned plan of seed 3, with the seed 151 and a delay of "), "{report}");

        let (_, rest) = report.split_once("PROOFMARK_PLAN='").unwrap();
        let (file, _) = rest.split_once('\'').unwrap();
        let replayed = campaign.run(&[Requested::Plan(file.into())], TIMING, &trace, &simulator).unwrap_err();
        assert!(report.starts_with(&replayed), "{replayed}");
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
            campaign.run(&[requested], TIMING, Path::new("unused"), &simulator).map(|()| seeds.into_inner().unwrap())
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
