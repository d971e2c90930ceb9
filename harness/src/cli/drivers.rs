//! `conform` and `verify` for drivers, which report as model-driven tests.

pub(super) mod replay;
mod result;

use super::args::{Comparison, Conform};
use super::conform::{Shown, code_of};
use super::human::Extra;
use super::session::{Session, warn_about_comparison};
use super::watch::Watcher;
use super::{CommandResult, Failure, exit, guarded, interrupt};
use proofmark_check::verdict::{self, Judgement};
use proofmark_check::{Fingerprint, Identity, Options, Phase, Progress, Watch};
use proofmark_conform::gaps::Accepted;
use proofmark_conform::links;
use proofmark_engine::internal::link::{Divergence, Link, RunsProgress};
use proofmark_export::RunView;
use proofmark_registry::internal::driver::{self, DriverEntry};
use proofmark_registry::{InputError, Registry};
use result::DriverResult;
use std::time::Instant;

/// The drivers to run, and the options that the command line changes.
#[derive(Default)]
pub(super) struct Plan<'a> {
    pub(super) entries: Vec<&'a DriverEntry>,
    seed: Option<u64>,
    max_threads: Option<usize>,
}

impl<'a> Plan<'a> {
    /// Selects drivers by their names. They keep their own options.
    pub(super) fn new(registry: &'a Registry, selects: impl Fn(&str) -> bool) -> Self {
        Self { entries: driver::all(registry).iter().filter(|entry| selects(entry.name)).collect(), ..Self::default() }
    }

    /// Selects the drivers of `conform`, and refuses options that would have no effect. `has_others` says whether a
    /// system or a service runs too.
    pub(super) fn of_conform(registry: &'a Registry, args: &Conform, has_others: bool) -> Result<Self, InputError> {
        let lacks_link = !args.link.is_empty() && !args.link.contains(&links::Link::ModelDrivenTests);
        let takes_all = args.all && !(lacks_link && has_others);
        let plan = Self::new(registry, |name| takes_all || args.systems.iter().any(|named| named == name));
        let Some(DriverEntry { name, .. }) = plan.entries.first() else {
            if args.threads.is_some() {
                return Err(InputError::new("--threads applies only to drivers, and none is selected"));
            }
            return Ok(plan);
        };

        let unsupported = [
            (lacks_link, "has only model-driven tests; add model-driven-tests to --link"),
            (!args.set.is_empty(), "has no constants; remove --set"),
            (args.mutant.is_some(), "has no mutants; remove --mutant"),
            (args.record.is_some(), "writes no traces; remove --record"),
            (args.guided && !has_others, "has no simulated runs; remove --guided"),
            (args.seeds.is_some() && !has_others, "does not take --seeds; use --seed, or its method `walk_steps`"),
        ];
        if let Some((_, reason)) = unsupported.iter().find(|(is_given, _)| *is_given) {
            return Err(InputError::new(format!("{name} is a driver, which {reason}")));
        }
        Ok(Self { seed: args.seed, max_threads: args.threads.map(usize::from), ..plan })
    }

    /// Builds a driver with the options of the command line.
    fn link(&self, entry: &DriverEntry, comparison: Comparison, accepted: &Accepted) -> Link {
        entry.link().configure(|mut config, options| {
            config = config.accept(accepted.names());
            options.seed = self.seed.unwrap_or(options.seed);
            if let Some(limit) = self.max_threads {
                // A driver may have one thread because its runs share a port, so the number is never raised.
                options.threads = options.threads.min(limit);
                config = config.threads(limit);
            }
            let Options { identity, fingerprint, .. } = comparison.apply_to(Options::default());
            match (identity, fingerprint) {
                (Identity::Exact, _) => config.exact(),
                (Identity::Fingerprints, Fingerprint::Bits64) => config.fingerprints(),
                // A driver has no wider fingerprints, and whole states are at least as safe.
                _ => config,
            }
        })
    }
}

/// Runs the drivers, prints their results, and returns the worst exit code.
pub(super) fn conform(session: &mut Session<'_>, plan: &Plan<'_>, shown: Shown, accepted: &Accepted) -> u8 {
    let mut code = exit::OK;
    for entry in plan.entries.iter().take_while(|_| !interrupt::requested()) {
        let ended = run(session, plan, entry, shown, accepted);
        code = exit::worse(code, session.attempt(ended).unwrap_or(exit::OK));
    }
    session.with_failures(code)
}

fn run(
    session: &mut Session<'_>,
    plan: &Plan<'_>,
    entry: &DriverEntry,
    shown: Shown,
    accepted: &Accepted,
) -> CommandResult {
    let name = entry.name;
    let doing = format!("running {name}");
    let start = Instant::now();
    let link = guarded(&doing, || plan.link(entry, session.comparison, accepted))?;
    let outcome = guarded(&doing, || link.run(&StepWatcher(session.watcher(name.to_owned()))))?;
    let outcome = outcome.map_err(|error| Failure::Usage(format!("{name}: {error}")))?;

    let result = DriverResult::new(&link, &outcome, start.elapsed());
    let mut code = code_of(result.found.verdict);
    if let Some(judgement) = &outcome.model {
        warn_about_comparison(judgement);
        let is_wrong = outcome.wrong_model().is_some();
        if is_wrong {
            code = judgement.exit_code();
        }
        // A check that was cut short is part of the driver's result, where a sample accepts it.
        if is_wrong || judgement.verdict == verdict::Verdict::Ok {
            record_check(session, judgement)?;
        }
    }
    if let Some(divergence) = &outcome.divergence {
        store(session, name, divergence);
    }
    let is_model_cut = outcome.model.as_ref().is_some_and(|judgement| !judgement.complete);
    session.has_sample |= code == exit::OK && (is_model_cut || !outcome.coverage.is_complete);
    result.record(session, shown)?;
    Ok(code)
}

/// Prints the check of a driver's model, stores its counterexamples, and adds it to the reports.
fn record_check(session: &mut Session<'_>, judgement: &Judgement) -> Result<(), Failure> {
    let entry = session.registry.find(&judgement.model)?;
    let Some(case) = session.case(entry, None, &[], None)? else { return Ok(()) };
    // The gaps of the model are among those of its driver.
    let (judgement, extra) = session.run_check(entry, &case, None, |_| Ok((judgement.clone(), Extra::default())))?;

    if !session.is_verbose() || judgement.verdict != verdict::Verdict::Ok {
        return session.show(&judgement, &extra, None);
    }
    session.show_briefly(&judgement, 0, &case);
    Ok(())
}

/// Stores a failure for `replay`, and keeps its run for the report. A repetition could pass, or hang once more.
fn store(session: &mut Session<'_>, name: &str, divergence: &Divergence) {
    let (id, saved) = divergence.saved(name);
    session.keep_one(&id, &saved);

    let aligned = driver::align(&divergence.transcript, Some(&divergence.failure));
    let command = format!("{} replay {id}", session.program);
    session.failed_runs.insert(id.clone(), RunView::new(name, name, id, Some(command), aligned));
}

/// Shows the progress of runs in steps, since a driver does not know how many runs remain.
struct StepWatcher(Watcher);

impl Watch for StepWatcher {
    fn progress(&self, progress: &Progress) {
        if let Some(runs) = RunsProgress::of(progress) {
            self.0.progress(&Progress { phase: Phase::Steps, distinct: runs.steps, ..*progress });
        } else {
            self.0.progress(progress);
        }
    }

    fn interrupted(&self) -> bool {
        self.0.interrupted()
    }
}
