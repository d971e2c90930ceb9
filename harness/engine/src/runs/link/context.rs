//! The parts of a link that its runs share, with the graph that has been computed for them.
//!
//! The runs of a round read it at the same time. So its conditions change only between rounds.

use super::code::Code;
use super::conditions::Conditions;
use super::graph::{Graph, Growth, RunGraph, StateId};
use super::job::{Job, Mode};
use super::journal::FatalCall;
use super::machine::Machine;
use super::options::{Options, Paces, Walks};
use super::plan::Plan;
use super::record::Pace;
use crate::runs::isolation::Journal;
use proofmark_base::lock;
use proofmark_check::AnyModel;
use proofmark_vocabulary::StatePredicate;
use std::panic::Location;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

/// The data that all runs of a link share.
pub(super) struct Context {
    pub(super) label: Label,
    /// The model, with the roles of its actions.
    pub(super) graph: Graph,
    pub(super) properties: Properties,
    pub(super) code: Code,
    pub(super) machine: Arc<dyn Machine>,
    pub(super) options: Options,
    pub(super) conditions: Mutex<Conditions>,
    /// The journal, if the runs must keep one.
    pub(super) journal: Option<&'static Journal>,
    /// The call that has ended an earlier process. A run fails there without making it.
    pub(super) fatal_call: OnceLock<FatalCall>,
}

/// The names by which a report refers to a link.
pub(super) struct Label {
    pub(super) name: String,
    /// The place of `drive!`.
    pub(super) place: &'static Location<'static>,
    /// The name of the test that has made the driver.
    pub(super) test: Option<String>,
}

/// The model's own properties, as far as they concern the runs.
pub(super) struct Properties {
    /// The names of those that the model is known to violate.
    pub(super) expected_failures: Vec<String>,
    /// The other invariants, if any run checks them.
    pub(super) invariants: Vec<(&'static str, StatePredicate<AnyModel>)>,
    pub(super) checked: Invariants,
}

/// The runs that check the model's invariants.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Invariants {
    /// The model's own check has not reached every state.
    InAllRuns,
    /// Generated actions leave the states of that check in any case.
    InGeneratedRuns,
}

impl Context {
    /// Returns a run of the search. Half of the walks are hurried.
    pub(super) fn job(&self, initial: StateId, plan: Plan, seed: u64, mode: Mode) -> Job {
        let is_walk = matches!(plan, Plan::Walk { .. } | Plan::Generate { .. });
        let is_hurried = self.can_hurry() && is_walk && seed.is_multiple_of(2);
        Job { initial, plan, seed, mode, pace: if is_hurried { Pace::Hurried } else { Pace::Yielding } }
    }

    /// Returns whether the runs of the search may differ in their pace.
    pub(super) fn can_hurry(&self) -> bool {
        self.code.yields() && self.options.tactics.paces == Paces::Both
    }

    /// Returns whether walks compute only the listed actions that they request.
    pub(super) fn has_lazy_walks(&self) -> bool {
        !self.graph.allows_tour() && self.options.tactics.without_tour == Walks::Lazy
    }

    /// Returns the graph for a run, and the ID of the initial state in that graph.
    pub(super) fn graph_for(&self, job: &Job) -> (RunGraph<'_>, StateId) {
        let is_unbounded = job.plan.is_generated();
        if self.graph.allows_tour() && !is_unbounded {
            return (RunGraph::Shared(&self.graph), job.initial);
        }
        let is_lazy = is_unbounded || (self.has_lazy_walks() && !matches!(job.plan, Plan::Script(_)));
        let initial = vec![self.graph.state(job.initial).clone()];
        let mut graph = Box::new(self.graph.starting_at(initial, Growth { is_lazy, is_unbounded }));
        graph.reserve(job.plan.expected_steps());
        (RunGraph::Own(graph), 0)
    }

    pub(super) fn conditions(&self) -> MutexGuard<'_, Conditions> {
        lock(&self.conditions)
    }
}
