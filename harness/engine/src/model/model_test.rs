//! A model with the `Config` of its test: runs its searches or random walks, and fails the test by their verdicts.

use super::bound::{self, Bound, Presence};
use super::failure;
use super::model_failure;
use super::search::{ModelCheck, judge};
use crate::config::Config;
use crate::report::environment::{Environment, is_selected_alone};
use crate::report::steps::{plain, plain_lines};
use crate::report::verdict;
use crate::slow_build::SlowBuild;
use crate::summary::Summary;
use proofmark_check::internal::{DEADLOCK, Query, Sought, with_query};
use proofmark_check::simulate::{Walks, simulate};
use proofmark_check::verdict::{Judgement, PropertyVerdict, Verdict};
use proofmark_check::{AnyModel, Options, Outcome, PropertyOutcome, Watch};
use proofmark_vocabulary::Describe;
use std::cell::Cell;
use std::panic::Location;
use std::sync::Arc;

/// The test of one model. Its type is erased, so that an edit of the model compiles little code again.
pub(crate) struct ModelTest {
    pub(super) name: String,
    /// The source file that states the properties.
    file: &'static str,
    model: AnyModel,
    search: Box<TypedSearch>,
    config: Config,
    environment: Environment,
}

/// The search that was compiled for the model's type.
pub(crate) type TypedSearch = dyn Fn(&Arc<Query>, &Selection<'_>, &Options, &dyn Watch) -> Searched;

/// Returns whether the property with a name is checked.
pub(crate) type Selection<'a> = dyn Fn(&str) -> bool + 'a;

type Searched = Result<Outcome, String>;

/// Result of one check of some properties.
#[derive(Clone)]
pub(super) struct Run {
    /// If there is a bound, this judges the states within it as if there were no others.
    pub(super) judgement: Judgement,
    pub(super) query: Arc<Query>,
    pub(super) bound: Option<Bound>,
    /// Whether a violation has ended the check, so that other properties may be undecided.
    pub(super) has_stopped: bool,
}

impl ModelTest {
    /// Returns the test. It does not search yet.
    ///
    /// # Panics
    /// If the options contradict each other, or an environment variable has a wrong value.
    #[track_caller]
    pub(crate) fn new(model: AnyModel, search: Box<TypedSearch>, default_name: &str, mut config: Config) -> Self {
        config.refuse_conflicts();
        let environment = Environment::of_test();
        config.seed = environment.seed.or(config.seed);
        config.options.timeout = environment.time_limit.or(config.options.timeout);

        let name = config.name.clone().unwrap_or_else(|| default_name.to_owned());
        let file = model.file().unwrap_or(Location::caller().file());
        Self { name, file, model, search, config, environment }
    }

    /// Checks all properties, and panics unless the verdict is *ok*.
    #[track_caller]
    pub(crate) fn check(&self) -> Summary {
        if let Some(summary) = self.replay_pin(&|_| true) {
            return summary;
        }
        let run = self.run(&|_| true);
        self.require_ok(&run);
        run.summary()
    }

    /// Replays `PROOFMARK_PIN` if it concerns a selected property that must hold. Returns its counts if that replaces
    /// the search.
    ///
    /// # Panics
    /// If the pin still violates the property.
    #[track_caller]
    pub(super) fn replay_pin(&self, selected: &Selection<'_>) -> Option<Summary> {
        // The pin of another test may lie beyond the bound of this one.
        if self.config.has_bound() && !is_selected_alone() {
            return None;
        }
        let pin = self.environment.pin_of_model_if(&self.model(), |saved| {
            selected(&saved.property)
                && !self.config.expected_failures.contains(&saved.property)
                && model_failure::belongs_to(saved, &self.name, &self.model())
        })?;
        if !model_failure::replay(&pin, &self.name, &self.model(), self.file) {
            return None;
        }
        let states = pin.saved.steps.len() as u64;
        Some(Summary { distinct_states: states, generated_states: states, is_exhaustive: false })
    }

    /// Returns the model with the properties that the test checks.
    pub(super) fn model(&self) -> AnyModel {
        with_query(&self.model, &self.query(None))
    }

    /// Checks the selected properties.
    #[track_caller]
    pub(super) fn run(&self, selected: &Selection<'_>) -> Run {
        let expected: Vec<_> = self.config.expected_failures.iter().filter(|name| selected(name)).cloned().collect();
        self.judge(self.query(None), selected, self.config.options_of_check(), &expected)
    }

    /// Searches for an example of a `sometimes` property. The result has it as the property's counterexample.
    #[track_caller]
    pub(super) fn run_for_example(&self, property: &'static str) -> Run {
        let options = until_first_finding(&self.config.options_of_check());
        self.judge(self.query(Some(Sought::Goal(property))), &|name| name == property, options, &[])
    }

    /// Fails the test unless the verdict is *ok* and the test accepts all its gaps.
    #[track_caller]
    pub(super) fn require_ok(&self, run: &Run) {
        match run.judgement.verdict {
            Verdict::Vacuous => panic!("{}", self.vacuous(run)),
            Verdict::Incomplete => {
                panic!("{}{}", failure::incomplete(&self.name, &run.judgement), self.bound_advice(run))
            }
            Verdict::Ok | Verdict::Violated => {
                let advice = self.advice(&run.judgement);
                failure::require_ok_of(Some(&self.model()), &self.name, &run.judgement, advice);
                self.require_accepted_gaps(&run.judgement);
                self.note_bound(run);
            }
        }
    }

    #[track_caller]
    fn require_accepted_gaps(&self, judgement: &Judgement) {
        let gaps = verdict::gaps(judgement, &|property| self.model.trusts_boundary(property));
        if let Err(refusal) = self.config.accepted.check(&gaps) {
            let verdict = refusal.verdict.name();
            panic!("{} is {verdict}: {}\n{CONFIG_ADVICE}", self.name, plain_lines(&refusal.text));
        }
    }

    /// Returns the message about a run that has left something untested.
    fn vacuous(&self, run: &Run) -> String {
        let Run { judgement, bound, .. } = run;
        match bound {
            Some(bound) if judgement.distinct > 0 && !judgement.properties.is_empty() => format!(
                "{} is vacuous {bound}: {}\nRaise the bound, or change the model so that this can happen within it.",
                self.name,
                plain(&judgement.vacuities.join("; "))
            ),
            _ => failure::vacuous(&self.name, judgement),
        }
    }

    /// Returns the message about a run that has not answered a question. `lack` is a clause that says what is missing.
    pub(super) fn unanswered(&self, run: &Run, lack: &str) -> String {
        match &run.judgement.cut {
            Some(cut) if !run.judgement.complete => {
                format!("{} is incomplete: {}; {lack}{}", self.name, plain(cut), self.bound_advice(run))
            }
            _ => failure::incomplete(&self.name, &run.judgement),
        }
    }

    /// Returns a further line for a test that has reached a limit, if a bound or a smaller one would help.
    fn bound_advice(&self, run: &Run) -> &'static str {
        if run.judgement.complete {
            ""
        } else if self.config.walks.is_some() {
            WALKS_ADVICE
        } else if self.config.has_bound() {
            ""
        } else {
            BOUND_ADVICE
        }
    }

    /// Returns the advice that follows a counterexample, if there is any.
    fn advice(&self, judgement: &Judgement) -> &'static str {
        let mut violated = judgement.properties.iter().filter(|property| property.verdict == PropertyVerdict::Violated);
        let has_deadlock = violated.any(|property| property.kind == DEADLOCK);
        if has_deadlock && !self.model.forbids_deadlock() { DEADLOCK_ADVICE } else { "" }
    }

    /// Names the liveness properties of a run that passes. A behaviour may violate them beyond its bound.
    fn note_bound(&self, run: &Run) {
        let Some(bound) = run.bound else { return };
        let claims = self.model.claims();
        let is_liveness = |name: &str| claims.iter().any(|claim| claim.name == name && claim.formula.needs_graph());
        let holding = run.judgement.properties.iter().filter(|property| property.verdict == PropertyVerdict::Holds);
        let partly_tested = holding.filter(|property| is_liveness(&property.name));
        let names: Vec<_> = partly_tested.map(|property| format!("`{}`", property.name)).collect();
        if !names.is_empty() {
            eprintln!("note: {}: a check {bound} leaves {} only partly tested", self.name, plain(&names.join(", ")));
        }
    }

    fn query(&self, sought: Option<Sought>) -> Arc<Query> {
        let Config { forbids_deadlock, accepts_depth, accepts_states, .. } = self.config;
        Arc::new(Query { forbids_deadlock, accepts_depth, accepts_states, sought, ..Query::default() })
    }

    #[track_caller]
    fn judge(&self, query: Arc<Query>, selected: &Selection<'_>, options: Options, expected: &[String]) -> Run {
        let fail_fast = options.fail_fast;
        let accepted = Cell::new(None);
        let search = |options: &Options| -> Searched {
            let mut outcome = self.explore(&query, selected, options)?;
            let reached = Bound::reached(&self.config, &outcome);
            if reached.is_some() && !has_stopped(&outcome, options) {
                let claims = with_query(&self.model, &query).claims();
                bound::settle(&mut outcome, &claims, &|sought| self.seek(sought, options))?;
                accepted.set(reached.filter(|_| outcome.cut.is_none()));
            }
            Ok(outcome)
        };
        let check = ModelCheck { name: &self.name, file: self.file, search: &search };
        let judgement = judge(&self.name, options, &|options| check.judge(options, expected));

        let bound = accepted.get();
        if let Some(bound) = bound {
            eprintln!("note: {}: checked {bound}, which is not exhaustive", self.name);
        }
        let has_stopped = fail_fast && judgement.verdict == Verdict::Violated;
        Run { judgement, query, bound, has_stopped }
    }

    /// Finds out whether a state within the bound satisfies a condition of a property.
    fn seek(&self, sought: Sought, options: &Options) -> Result<Presence, String> {
        let selected = |name: &str| name == sought.property();
        let outcome = self.explore(&self.query(Some(sought)), &selected, &until_first_finding(options))?;
        if outcome.properties.iter().any(|property| property.counterexample().is_some()) {
            return Ok(Presence::Found);
        }
        let has_reached_bound = Bound::reached(&self.config, &outcome).is_some();
        Ok(match outcome.cut {
            Some(cut) if !has_reached_bound => Presence::Unknown(cut),
            _ => Presence::Absent,
        })
    }

    /// Searches the model, or runs its random walks.
    fn explore(&self, query: &Arc<Query>, selected: &Selection<'_>, options: &Options) -> Searched {
        let watch = SlowBuild { is_optimised: self.config.is_optimised };
        if self.config.walks.is_none() {
            return (self.search)(query, selected, options, &watch);
        }

        let mut walks = Walks::default();
        walks.count = self.config.walks;
        walks.seed = self.config.seed.unwrap_or(walks.seed);
        walks.length = options.max_depth.unwrap_or(walks.length);
        let simulated = simulate(&with_query(&self.model, query), selected, options, &walks, &watch)?;
        Ok(simulated.outcome)
    }
}

impl Run {
    /// Returns the counts of a run that has ended by itself or at its bound.
    pub(super) fn summary(&self) -> Summary {
        Summary {
            distinct_states: self.judgement.distinct,
            generated_states: self.judgement.generated,
            is_exhaustive: self.bound.is_none(),
        }
    }
}

/// Returns whether an outcome has a violation that ends its check.
fn has_stopped(outcome: &Outcome, options: &Options) -> bool {
    let is_unexpected =
        |property: &PropertyOutcome| property.counterexample().is_some() && !options.tolerated.contains(&property.name);
    options.fail_fast && outcome.properties.iter().any(is_unexpected)
}

fn until_first_finding(options: &Options) -> Options {
    Options { fail_fast: true, tolerated: Vec::new(), ..options.clone() }
}

const BOUND_ADVICE: &str =
    "\nTo let the test pass on a part of the states, use `up_to_depth`, `up_to_states` or `simulate` of `Config`.";

const CONFIG_ADVICE: &str = "That is a method of `Config`, as in `check!(model, Config::new().accept(…))`.";

const WALKS_ADVICE: &str = "\nTo save time, ask `simulate` for fewer walks, or `up_to_depth` for shorter ones.";

const DEADLOCK_ADVICE: &str = "If a behaviour may end in that state, say so with `ends_only_if` of `Adapted` or \
    `Actors`, or with `Describe::may_end`.";
