//! A [`Driver`](crate::driver::Driver) without its types, and the search that tests it.
//!
//! Nothing here is generic, so a user's test compiles only its own closures. The modules are listed from the bottom up.
//! The whole [`Link`] goes only to `model_check`, `pin`, the experiment `scheduling` and the last four rows. The others
//! get the parts that they need, or the `Context` that runs share.
//!
//! | Module | Job |
//! | --- | --- |
//! | `options` | what the user has chosen for the runs, and the tactics of the search |
//! | `kinds`, `generator` | the kinds of an action; generated actions, and how to get one again |
//! | `roles`, `determinism` | what the user has said about the actions; whether the model repeats its answers |
//! | `graph` | the model's states and transitions, by number |
//! | `model_check` | the check of the model's own properties, and those that it leaves undecided |
//! | `record`, `moves` | what happened in a run, and how often for each kind |
//! | `candidates` | the states that explain a run, and the actions that can be requested in all of them |
//! | `exact`, `filter` | the states that comparisons get, and the comparisons, which remove candidates |
//! | `refusals`, `code` | the errors that the user's closures may return, and the closures |
//! | `inbox`, `thread_tags`, `panics` | the panics of a run, those of other threads, and the hook |
//! | `catcher` | that hook for tools without a link |
//! | `map`, `plan`, `swarm`, `chooser` | where the code has been, and what a run requests next |
//! | `job`, `conditions`, `journal` | a run as the search sees it, what runs adapt, and their notes in a child |
//! | `machine`, `context` | where the code runs, and all that runs share |
//! | `stepper`, `run` | the calls of the code, and one run |
//! | `transcript`, `divergence`, `page`, `outcome` | a failure, for people and for files, and the result of a link |
//! | `workers`, `experiments` | many runs on several threads, hangs, and whether a run is to blame |
//! | `starts` | the first steps that have passed, which show if a run fails because of an earlier one |
//! | `shrink`, `pin` | a shorter failure, and a saved one |
//! | `tour_length` | the least number of steps that a tour needs |
//! | `liveness`, `tally`, `progress`, `search` | the tour and the walks, and what they have covered or missed |
//! | `last_words` | code that ends the test's own process |
//! | `test` | the verdict of a `#[test]` function |
//! | `child` | the runs in a child process |
//! | `simulator`, `crashes` | the simulated machines of crash points, and the runs without faults on them |
//! | `recovery`, `symptom`, `incarnation` | the runs before and after a crash, which `proofmark-sim` arranges |

mod candidates;
mod catcher;
mod child;
mod chooser;
pub(crate) mod code;
mod conditions;
mod context;
mod crashes;
mod determinism;
mod divergence;
mod exact;
mod experiments;
pub(crate) mod filter;
mod generator;
mod graph;
mod inbox;
mod incarnation;
mod job;
mod journal;
mod kinds;
mod last_words;
mod late_threads;
mod liveness;
mod machine;
mod map;
mod model_check;
mod moves;
mod options;
mod outcome;
mod page;
mod panics;
mod pin;
mod plan;
mod progress;
mod record;
mod recovery;
mod refusals;
pub(crate) mod roles;
mod run;
mod search;
mod shrink;
mod simulator;
mod starts;
mod stepper;
mod swarm;
mod symptom;
mod tally;
pub mod test;
#[cfg(test)]
pub(crate) mod tests;
mod thread_tags;
mod tour_length;
mod transcript;
mod workers;

pub use catcher::{Catcher, RunPanic};
pub use divergence::{Divergence, KIND};
pub use generator::{Generator, Source, Tree};
pub use inbox::is_channel_error;
pub use incarnation::{Ended, Incarnation, RandomActions, RecoveringLink, Start};
pub use options::Options;
pub use outcome::{Outcome, Path};
pub use pin::Replay;
pub use progress::RunsProgress;
pub use record::{Fatal, FatalKind, Pace};
pub use recovery::Recovery;
pub use simulator::{Simulator, Stage};
pub use symptom::Symptom;
pub use transcript::{Allowed, Failure, Rule, Transcript, TranscriptStep};

use super::isolation::Journal;
use crate::config::Config;
use crate::report::gaps::{self, Gap};
use crate::report::verdict;
use conditions::Conditions;
use context::{Context, Invariants, Label, Properties};
use graph::Graph;
use machine::Machine;
use options::Tactics;
use proofmark_base::Verdict;
use proofmark_check::counterexample_file::Saved;
use proofmark_check::internal::MemoryLimit;
use proofmark_check::verdict::Judgement;
use proofmark_check::{AnyModel, Watch};
use proofmark_vocabulary::{Describe, Formula};
use search::Spent;
use std::panic::Location;
use std::sync::{Arc, Mutex, OnceLock};

/// A model, and the code that it drives.
#[derive(Clone)]
pub struct Link {
    /// The name in messages and saved files.
    name: String,
    model: AnyModel,
    /// The place of `drive!`.
    place: &'static Location<'static>,
    pub(crate) options: Options,
    /// The options of the model's own check.
    pub(crate) config: Config,
    /// The name of the test that has made the driver.
    test: Option<String>,
    pub(crate) code: code::Code,
    pub(crate) roles: roles::Roles,
    machine: Arc<dyn Machine>,
}

impl Link {
    #[track_caller]
    pub(crate) fn new(model: AnyModel, default_name: &str, config: Config) -> Self {
        let mut code = code::Code::default();
        code.panics.aborts = config.panics_abort;
        Self {
            name: config.name.clone().unwrap_or_else(|| default_name.to_owned()),
            model,
            place: Location::caller(),
            options: Options::new(config.options.threads),
            config,
            test: proofmark_base::repeat::test_name(),
            code,
            roles: roles::Roles::default(),
            machine: Arc::new(machine::Real),
        }
    }

    /// Returns the name in messages and saved files.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the model.
    pub fn model(&self) -> &AnyModel {
        &self.model
    }

    /// Returns the place of `drive!`.
    pub fn place(&self) -> &'static Location<'static> {
        self.place
    }

    /// Returns the options of the runs.
    pub fn options(&self) -> &Options {
        &self.options
    }

    /// Changes the settings of the test, as a registry or a command line may. A name in the `Config` replaces the link's.
    #[must_use]
    pub fn configure(mut self, change: impl FnOnce(Config, &mut Options) -> Config) -> Self {
        self.config = change(self.config, &mut self.options);
        self.name = self.config.name.clone().unwrap_or(self.name);
        self
    }

    /// Repeats the pins, checks the model, and tests the code.
    ///
    /// In the phase `runs`, the progress has the steps so far as `generated`, the runs as `distinct`, and the steps that
    /// are known to remain as `queue`.
    ///
    /// # Errors
    /// If the driver lacks a closure, a pin cannot be read, the model is random, or the options do not fit it.
    ///
    /// # Panics
    /// If the model, the runtime, or a closure that selects actions panics.
    pub fn run(&self, watch: &dyn Watch) -> Result<Outcome, String> {
        let mut outcome = self.run_ignoring_gaps(watch)?;
        if outcome.verdict == Verdict::Ok {
            match self.config.accepted.check(&outcome.gaps) {
                Ok(lines) => outcome.coverage.reservations.extend(lines),
                Err(refusal) => return Ok(Outcome { verdict: refusal.verdict, reason: refusal.text, ..outcome }),
            }
        }
        Ok(outcome)
    }

    /// Like [`Self::run`], but only lists the gaps.
    fn run_ignoring_gaps(&self, watch: &dyn Watch) -> Result<Outcome, String> {
        let outcome = self.search_for_divergence(watch)?;
        if outcome.verdict == Verdict::Ok
            && let Some(reason) = self.code.panics.unexplained().or_else(|| self.code.refusals.unnamed())
        {
            return Ok(Outcome { verdict: Verdict::Incomplete, reason, ..outcome });
        }
        Ok(outcome)
    }

    /// Repeats the pins, and then searches. It also ignores the panics and errors that have failed no run.
    fn search_for_divergence(&self, watch: &dyn Watch) -> Result<Outcome, String> {
        self.code.validate()?;
        self.roles.validate()?;
        let mut paths = Vec::new();
        let mut pin_gaps = Vec::new();
        for file in &self.options.pins {
            if let Some(outcome) = pin::judge(self, file, &mut paths, &mut pin_gaps, watch)? {
                return Ok(Outcome { paths, ..outcome });
            }
        }

        let mut outcome = self.explore_and_test(watch)?;
        paths.append(&mut outcome.paths);
        outcome.gaps.append(&mut pin_gaps);
        Ok(Outcome { paths, ..outcome })
    }

    /// Computes the graph and tests the code. If the graph is large, some short walks come first.
    fn explore_and_test(&self, watch: &dyn Watch) -> Result<Outcome, String> {
        let Tactics { early_transitions, early_depth, .. } = self.options.tactics;
        let limit = self.options.graph_limit();
        let max_memory = &self.max_memory();
        let mut spent = Spent::default();
        let mut graph = Graph::new(&self.model, &self.roles)?;
        graph.explore_to_depth(early_depth, limit.min(early_transitions), max_memory, watch);
        let is_deep = graph.depth >= early_depth;
        if graph.is_whole() || (limit <= early_transitions && !is_deep) {
            return self.test(graph, max_memory, &spent, watch);
        }

        let mut broken_invariant = None;
        if let Some(outcome) = self.walk_early(graph, max_memory, watch)? {
            spent = Spent { coverage: outcome.coverage.clone(), time: outcome.time };
            match &outcome.divergence {
                // The model's own check explains it better, if it gets that far.
                Some(found) if found.failure.rule == Rule::Invariant => broken_invariant = Some(outcome),
                Some(_) => return Ok(outcome),
                None => {}
            }
        }

        let mut graph = Graph::new(&self.model, &self.roles)?;
        graph.explore(limit, max_memory, watch);
        let outcome = self.test(graph, max_memory, &spent, watch)?;
        if outcome.wrong_model().is_some() || outcome.divergence.is_some() {
            return Ok(outcome);
        }
        Ok(broken_invariant.unwrap_or(outcome))
    }

    /// Takes short walks through the first part of a graph, unless that allows a tour or the limits leave no step.
    fn walk_early(&self, graph: Graph, max_memory: &MemoryLimit, watch: &dyn Watch) -> Result<Option<Outcome>, String> {
        let Options { sample, walk_steps, timeout, .. } = self.options;
        let usual = EARLY_STEPS.min(graph.affordable_steps() / u64::from(EARLY_DIVISOR));
        let steps = sample.or(walk_steps).map_or(usual, |steps| usual.min(steps / u64::from(EARLY_DIVISOR)));
        if graph.allows_tour() || steps == 0 {
            return Ok(None);
        }

        let mut early = self.clone();
        early.options.sample = Some(steps);
        early.options.walk_steps = None;
        early.options.timeout = timeout.map(|timeout| timeout / EARLY_DIVISOR);
        let max_states = &mut early.config.options.max_states;
        *max_states = Some(max_states.unwrap_or(u64::MAX).min(graph.states().len() as u64));
        early.test(graph, max_memory, &Spent::default(), watch).map(Some)
    }

    /// Checks the model, and tests the code.
    fn test(
        &self,
        graph: Graph,
        max_memory: &MemoryLimit,
        spent: &Spent,
        watch: &dyn Watch,
    ) -> Result<Outcome, String> {
        determinism::check_states(&self.model, &graph.expanded_states())?;

        let mut options = self.config.options.clone();
        max_memory.apply_to(&mut options);
        let (model, unchecked) = model_check::check(self, &graph, options, watch)?.unzip();
        if let Some(verdict) = model.as_ref().and_then(outcome::verdict_of_model) {
            let reason = "the model has not passed its own check, so the code was not run";
            return Ok(Outcome { model, ..Outcome::new(verdict, reason) });
        }

        let is_cut = |judgement: &&Judgement| judgement.verdict == proofmark_check::verdict::Verdict::Incomplete;
        let model_cut = model.as_ref().filter(is_cut).map(verdict::incomplete);
        let invariants = if model_cut.is_some() { Invariants::InAllRuns } else { Invariants::InGeneratedRuns };
        let context = self.context(graph, invariants);
        context.conditions().inherit_memory_limit(*max_memory);
        let adapts_to = |failed: &_| experiments::scheduling::adapt_to(self, &context, failed, watch);
        let mut outcome = search::search(&context, spent, &adapts_to, watch);
        let (coverage, gaps) = (&mut outcome.coverage, &mut outcome.gaps);
        match &model {
            Some(judgement) => gaps.extend(verdict::gaps(judgement, &|name| self.model.trusts_boundary(name))),
            None => coverage.reservations.push("the model has no properties of its own".to_owned()),
        }
        gaps.extend(unchecked.into_iter().flatten());
        gaps.extend(self.unused_options());
        if let Some(cut) = model_cut {
            let reason = format!("the check of the model's own properties was cut short: {cut}");
            if outcome.verdict == Verdict::Ok && self.options.sample.is_none() {
                outcome.verdict = Verdict::Incomplete;
                outcome.reason = format!("{reason}\n{MODEL_ADVICE}");
            } else {
                coverage.reservations.push(reason);
            }
        }
        Ok(Outcome { model, ..outcome })
    }

    /// Returns the parts that runs on this graph share, and installs the hook for their panics.
    fn context(&self, graph: Graph, checked: Invariants) -> Arc<Context> {
        let expected_failures = self.config.expected_failures.clone();
        let mut invariants = Vec::new();
        if checked == Invariants::InAllRuns || self.roles.generator.is_some() {
            for claim in self.model.claims() {
                let is_expected = expected_failures.iter().any(|name| name == claim.name);
                if !is_expected && let Formula::Always(holds) = claim.formula {
                    invariants.push((claim.name, holds));
                }
            }
        }

        panics::install_hook();
        Arc::new(Context {
            label: Label { name: self.name.clone(), place: self.place, test: self.test.clone() },
            graph,
            properties: Properties { expected_failures, invariants, checked },
            code: self.code.clone(),
            machine: Arc::clone(&self.machine),
            options: self.options.clone(),
            conditions: Mutex::new(Conditions::new(self.config.options.clone())),
            journal: self.journal(),
            fatal_call: OnceLock::new(),
        })
    }

    /// Returns the journal, if the runs must keep one.
    fn journal(&self) -> Option<&'static Journal> {
        if self.options.child_process { self.machine.journal() } else { None }
    }

    /// Repeats a saved failure.
    ///
    /// # Errors
    /// If the driver lacks a closure, or the file is no failure of a driver.
    ///
    /// # Panics
    /// As [`Self::run`] does.
    pub fn replay(&self, saved: &Saved, watch: &dyn Watch) -> Result<Replay, String> {
        self.code.validate()?;
        self.roles.validate()?;
        pin::replay(self, saved, watch)
    }

    /// Returns a gap for each option that the user has stated, and that cannot have an effect.
    fn unused_options(&self) -> Vec<Gap> {
        let mut gaps = Vec::new();
        let mut add = |name: &str, reason: &str| {
            gaps.push(gaps::UNUSED_OPTION.gap_of(name, format!("`{name}` has no effect, since {reason}")));
        };

        if self.options.sample.is_some() && self.options.walk_steps.is_some() {
            add("walk_steps", "`sample` sets the number of steps");
        }
        if self.options.child_process && self.journal().is_none() {
            add("child_process", "only `Driver::assert_ok` starts a child");
        }
        if !self.checks_model() {
            for name in self.config.options_of_search() {
                add(&format!("Config::{name}"), "it concerns the check of the model, which has no properties");
            }
        }
        gaps
    }

    /// Returns the limit on memory of its `Config`.
    pub fn max_memory(&self) -> MemoryLimit {
        MemoryLimit::of(&self.config.options)
    }

    /// Returns whether the model has anything of its own to check.
    fn checks_model(&self) -> bool {
        !self.model.claims().is_empty() || self.model.forbids_deadlock() || !self.config.expected_failures.is_empty()
    }
}

/// Number of steps of the walks that come before the rest of a large graph.
const EARLY_STEPS: u64 = 1_000;
/// Those walks get at most a tenth of the steps and of the time that the user allows.
const EARLY_DIVISOR: u32 = 10;

const MODEL_ADVICE: &str = "Choose smaller constants, raise the limit as in `drive!(model, Config::new().max_states(N))`, or ask for a `sample`.";
