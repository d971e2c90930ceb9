//! Decides one consistency level.

use super::anomaly::Anomaly;
use super::dependencies::Dependencies;
use super::explain::{self, Explainer, Finding};
use super::key_order::KeyOrder;
use super::levels::Isolation;
use super::search::{self, Refutation};
use super::table::Table;
use super::versions::{Failure, Versions};
use super::{Consistency, Options, RepeatedWrite, Stopped, Workload, cycles, visibility};

/// A history with all that a check needs besides the level.
#[derive(Clone, Copy)]
pub(super) struct Task<'a> {
    pub(super) table: &'a Table,
    pub(super) workload: Workload,
    pub(super) options: &'a Options,
    /// It is called between phases and for each step of a search, and can enforce limits.
    pub(super) must_stop: &'a dyn Fn() -> bool,
}

/// The result for one level.
pub(super) struct Decision {
    /// An example of each kind of anomaly that was found, including the accepted ones.
    pub(super) findings: Vec<Finding>,
    pub(super) end: End,
}

/// The reason why a check ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    /// There is nothing more to find.
    Complete,
    /// It found an anomaly, which may hide others.
    Anomaly,
    Stopped(Stopped),
}

impl Task<'_> {
    /// Checks a level. A search for the order of the versions, or a pass of vector clocks, may take about `work` steps.
    pub(super) fn decide(self, level: Consistency, work: usize) -> Result<Decision, RepeatedWrite> {
        let Self { table, workload, options, must_stop } = self;
        let mut versions = match Versions::infer(table, workload, level.isolation(), options, must_stop) {
            Ok(versions) => versions,
            Err(Failure::Ambiguous(pair)) => return Err(explain::ambiguity(table, &pair)),
            Err(Failure::Limit) => return Ok(Decision { findings: Vec::new(), end: End::Stopped(Stopped::Limit) }),
        };
        if options.accepts(Anomaly::LostUpdate) {
            versions.excuse_lost_updates(workload);
        }
        let key_order = if options.linearizable_keys { KeyOrder::of(table, &versions) } else { KeyOrder::default() };
        let explainer = Explainer { table, versions: &versions, key_order: &key_order, workload };
        let mut findings: Vec<_> = versions.flaws.iter().map(|(&kind, &flaw)| explainer.flaw(kind, flaw)).collect();
        findings.extend(key_order.stale.map(|stale| explainer.stale_read(stale)));
        let end = self.find_cycles(&explainer, level, work, &mut findings).unwrap_or_else(End::Stopped);
        Ok(Decision { findings, end })
    }

    fn find_cycles(
        self,
        explainer: &Explainer,
        level: Consistency,
        work: usize,
        findings: &mut Vec<Finding>,
    ) -> Result<End, Stopped> {
        let Self { table, workload, options, must_stop } = self;
        let versions = explainer.versions;
        if must_stop() {
            return Err(Stopped::Limit);
        }
        let mut dependencies = Dependencies::of(table, versions, workload, level);
        dependencies.add_key_order(explainer.key_order, versions);
        if let Some(cycles) = cycles::find(&dependencies, level, must_stop) {
            findings.extend(cycles.iter().map(|(&anomaly, edges)| explainer.cycle(anomaly, edges)));
            return if cycles.is_empty() || must_stop() { Err(Stopped::Limit) } else { Ok(End::Anomaly) };
        }
        if findings.iter().any(|finding| !options.accepts(finding.kind)) {
            return Ok(End::Anomaly);
        }
        if must_stop() {
            return Err(Stopped::Limit);
        }
        match (level.isolation(), workload) {
            // Any topological order of the graph puts the remaining versions into a valid order.
            (Isolation::Uncommitted | Isolation::Committed, _) | (Isolation::Serial, Workload::ListAppend) => {
                Ok(End::Complete)
            }
            (isolation @ (Isolation::Monotonic | Isolation::Atomic | Isolation::Causal), _) => {
                let miss = visibility::find_miss(self, dependencies, versions, isolation, work)?;
                let end = if miss.is_some() { End::Anomaly } else { End::Complete };
                findings.extend(miss.map(|miss| explainer.miss(miss)));
                Ok(end)
            }
            (Isolation::Snapshot | Isolation::Serial, _) => {
                let refutation = search::refute(dependencies, versions, level.shape(), work, must_stop)?;
                let end = if refutation.is_some() { End::Anomaly } else { End::Complete };
                findings.extend(refutation.map(|refutation| self.explain(explainer, refutation, level)));
                Ok(end)
            }
        }
    }

    /// Explains a refutation. It counts as accepted if it needs an accepted cycle, since some order may have no other.
    fn explain(self, explainer: &Explainer, refutation: Refutation, level: Consistency) -> Finding {
        let accepted = refutation.kinds.iter().copied().find(|&kind| self.options.accepts(kind));
        let found = explainer.refutation(refutation, level);
        if self.options.accepts(found.kind) {
            return found;
        }
        let Some(kind) = accepted else { return found };
        let text = format!("Every order of the writes closes a cycle, but in some it may be a {}.", kind.name());
        let anomaly = crate::Anomaly::new(Anomaly::NoVersionOrder.name()).sentence(text, &found.explained.operations);
        Finding { kind, explained: anomaly }
    }
}
