//! Recognises a test that schedules the code's tasks itself, by an action that waits for them.
//!
//! Its model says that their work happens only in that action, so correct code differs if they also run between steps.

use crate::runs::link::Link;
use crate::runs::link::code::Scheduling;
use crate::runs::link::context::{Context, Invariants};
use crate::runs::link::graph::Graph;
use crate::runs::link::job::{Job, Mode};
use crate::runs::link::plan::Plan;
use crate::runs::link::record::{Cause, Pace, Record};
use crate::runs::link::roles::Role;
use crate::runs::link::shrink::run_alone;
use proofmark_base::Verdict;
use proofmark_check::Watch;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

/// Returns whether a run has failed only because a task did the work of such an action early. If so, all later runs of
/// the link are hurried.
pub(in crate::runs::link) fn adapt_to(link: &Link, context: &Arc<Context>, failed: &Record, watch: &dyn Watch) -> bool {
    let code = &link.code;
    let is_difference = matches!(failed.cause, Some(Cause::Differs(_) | Cause::Error(_) | Cause::Accepted));
    if !is_difference || !code.yields() || failed.pace == Pace::Hurried || code.scheduling.is_experiment {
        return false;
    }

    let depends_on_pace = (0..TRIALS)
        .all(|_| passes(context, failed, Pace::Hurried, watch) && !passes(context, failed, Pace::Yielding, watch));
    let is_by_test = depends_on_pace && is_early_work(link, failed, watch);
    code.scheduling.is_by_test.store(is_by_test, Relaxed);
    is_by_test
}

/// Returns whether the code conforms if its tasks run only while an action waits, and also if they run between the
/// steps and those actions are internal.
fn is_early_work(link: &Link, failed: &Record, watch: &dyn Watch) -> bool {
    let hurried = experiment(link);
    hurried.code.scheduling.is_by_test.store(true, Relaxed);
    if !hurried.search_for_divergence(watch).is_ok_and(|outcome| outcome.verdict == Verdict::Ok) {
        return false;
    }

    // Otherwise code that waits in all its actions would be excused for any change that one of them can make.
    let waiting = hurried.code.scheduling.waiting_actions().clone();
    if failed.requests.last().is_some_and(|request| waiting.contains(request)) {
        return false;
    }

    let mut lenient = experiment(link);
    lenient.roles.assign(Role::InternalOrRequested, Arc::new(move |action| waiting.contains(action)));
    let Ok(graph) = Graph::new(&lenient.model, &lenient.roles) else { return false };
    passes(&lenient.context(graph, Invariants::InGeneratedRuns), failed, Pace::Yielding, watch)
        && lenient.search_for_divergence(watch).is_ok_and(|outcome| outcome.divergence.is_none())
}

fn experiment(link: &Link) -> Link {
    let mut link = link.clone();
    link.options.pins.clear();
    link.options.marks_output = false;
    link.code.scheduling = Arc::new(Scheduling::of_experiment());
    link
}

/// Repeats the requests of a run.
fn passes(context: &Arc<Context>, run: &Record, pace: Pace, watch: &dyn Watch) -> bool {
    let job =
        Job { initial: run.initial, plan: Plan::Actions(run.requests.clone()), seed: 0, mode: Mode::Search, pace };
    run_alone(context, job, context.options.step_timeout, watch).is_some_and(|record| record.cause.is_none())
}

/// Number of times that each pace must have the same result, so that flaky code is not excused.
const TRIALS: usize = 3;
