//! The totals of a search, whether it has tested anything, and its gaps.

use crate::nodes::Fault;
use crate::nodes::checker::{Purpose, Tracking, Witnesses};
use crate::nodes::gaps::{
    FEW_DECISIONS, INEFFECTIVE_FAULT, MOSTLY_KNOWN_FAILURES, NO_FAILOVER, NO_PERMANENT_CRASH, PARTLY_JUDGED,
};
use crate::nodes::measure::{Failover, MAX_TIMEOUTS, Measures};
use crate::nodes::run::{Failed, Finished, Source};
use crate::nodes::test::Test;
use proofmark_base::gaps::Gap;
use proofmark_check::text::{count, plural};
use std::fmt;
use std::time::Duration;

/// The extent of a test that has passed, and two figures by which implementations can be compared.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Coverage {
    /// Number of runs with faults.
    pub runs: u64,
    /// Number of their inputs: starts, messages, timers, requests and notices about connections.
    pub steps: u64,
    /// Number of their log entries, decided transactions or acquisitions of the lock.
    pub decisions: u64,
    /// Messages between nodes for each decision, without faults and with one request at a time.
    pub messages_per_decision: Option<f64>,
    /// The median time from the crash of a leader to the next decision, if messages take no time. A tick counts as a
    /// millisecond. It needs [`Nodes::leaders`](crate::nodes::Nodes::leaders).
    pub failover: Option<Duration>,
    /// A line for each gap that the test has [accepted](crate::nodes::Nodes::accept).
    pub reservations: Vec<String>,
    /// The other lines of its text.
    details: Vec<String>,
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} runs with {} steps", count(self.runs), count(self.steps))?;
        if self.decisions > 0 {
            write!(f, " and {} decisions", count(self.decisions))?;
        }
        self.details.iter().chain(&self.reservations).try_for_each(|line| write!(f, "\n  {line}"))
    }
}

#[derive(Default)]
pub(crate) struct Tally {
    totals: Coverage,
    /// Number of runs that have ended with each known failure.
    known: Vec<u64>,
    measures: Vec<Measures>,

    // These count only the runs with faults that have passed.
    passed: u64,
    deciding_runs: u64,
    /// Number of runs in which a crash may have undone actions of a model, including the partly judged ones.
    uncertain_runs: u64,
    partly_judged_runs: u64,
    messages: u64,
    faults: [u64; Fault::ALL.len()],
    stops: u64,
    witnesses: Witnesses,
}

impl Tally {
    pub(crate) fn new(test: &Test) -> Self {
        Self { known: vec![0; test.known_failures.len()], ..Self::default() }
    }

    pub(crate) fn runs(&self) -> u64 {
        self.totals.runs
    }

    pub(crate) fn steps(&self) -> u64 {
        self.totals.steps
    }

    /// Estimates the number of runs that take this many steps.
    pub(crate) fn runs_for(&self, steps: u64) -> usize {
        (steps.saturating_mul(self.runs()) / self.steps().max(1)) as usize
    }

    pub(crate) fn add_passed(&mut self, source: &Source, run: Finished) {
        if matches!(source, Source::Measurement) {
            return self.measures.push(run.measures);
        }
        self.totals.runs += 1;
        self.totals.steps += run.counts.inputs;
        self.totals.decisions += run.decisions as u64;

        self.passed += 1;
        self.deciding_runs += u64::from(run.early_decisions > 0);
        self.uncertain_runs += u64::from(run.tracking != Tracking::Exact);
        self.partly_judged_runs += u64::from(run.tracking == Tracking::Lost);
        self.messages += run.counts.messages;
        self.stops += run.counts.stops;
        for (total, number) in self.faults.iter_mut().zip(run.counts.faults) {
            *total += number;
        }
        self.witnesses.merge(run.witnesses);
    }

    pub(crate) fn add_known(&mut self, index: usize, failed: &Failed) {
        self.totals.runs += 1;
        self.totals.steps += failed.counts.inputs.max(1);
        self.known[index] += 1;
    }

    /// Returns whether no node has stayed down yet, although some may.
    pub(crate) fn lacks_stop(&self, test: &Test) -> bool {
        self.stops == 0 && test.promises_stops()
    }

    /// Returns the reason why the runs have tested nothing, if so.
    pub(crate) fn vacuity(&self, test: &Test) -> Option<String> {
        let reasons = if self.passed == 0 {
            vec!["no run with faults has reached its end"]
        } else if self.messages == 0 {
            vec!["no node sent a message to another, so the network faults had no effect"]
        } else if test.has(Purpose::Decisions) && self.deciding_runs == 0 {
            vec!["nothing was decided before the faults ended, so they had no effect"]
        } else {
            self.witnesses.missing()
        };
        if reasons.is_empty() { None } else { Some(reasons.join("; ")) }
    }

    /// Returns the promises of the test that its runs have not checked.
    pub(crate) fn gaps(&self, test: &Test) -> Vec<Gap> {
        let mut gaps = Vec::new();
        if self.failover() == Some(Failover::Never) {
            let nodes = plural(test.measured_size(), "node", "nodes");
            let time = test.time_text(MAX_TIMEOUTS * test.longest_timeout);
            gaps.push(NO_FAILOVER.gap(format!("with {nodes}, nothing is decided for {time} while the leader is down")));
        }
        // Most runs have no such crash, so they would hide a model that can follow none.
        if self.partly_judged_runs * 2 > self.uncertain_runs {
            gaps.push(PARTLY_JUDGED.gap("the model judged only a part of most runs with a crash during a step"));
        }

        if test.has(Purpose::Decisions) && self.deciding_runs * 10 < self.passed {
            let runs = plural(self.deciding_runs as usize, "run", "runs");
            gaps.push(FEW_DECISIONS.gap(format!("only {runs} decided anything before the faults ended")));
        }
        for fault in Fault::ALL.into_iter().filter(|&fault| test.allows(fault) && self.faults[fault as usize] == 0) {
            let name = format!("{fault:?}");
            gaps.push(INEFFECTIVE_FAULT.gap_of(&name, format!("the fault `{name}` never had an effect")));
        }
        if self.lacks_stop(test) {
            gaps.push(NO_PERMANENT_CRASH.gap("no node stayed down, although the test requires progress without some"));
        } else if test.log.members.is_some() && !test.states_failures() {
            gaps.push(NO_PERMANENT_CRASH.gap("no node stayed down, since a test with `members` must say which may"));
        }
        if self.known.iter().sum::<u64>() > self.passed {
            gaps.push(MOSTLY_KNOWN_FAILURES.gap("most runs ended with a known failure"));
        }
        gaps
    }

    pub(crate) fn coverage(&self, test: &Test) -> Coverage {
        let mut coverage = self.totals.clone();
        self.add_faults(test, &mut coverage);
        self.add_measures(test, &mut coverage);

        if self.partly_judged_runs > 0 {
            let runs = plural(self.partly_judged_runs as usize, "run", "runs");
            let line = format!("the model judged only a part of {runs}, since crashes left too many possible states");
            coverage.details.push(line);
        }
        for (text, &runs) in test.known_failures.iter().zip(&self.known) {
            let runs = plural(runs as usize, "run", "runs");
            coverage.details.push(format!("{runs} ended with the known failure {text:?}"));
        }
        coverage
    }

    fn add_faults(&self, test: &Test, coverage: &mut Coverage) {
        let allowed = Fault::ALL.into_iter().filter(|&fault| test.allows(fault));
        let effective = allowed.map(|fault| (fault, self.faults[fault as usize])).filter(|&(_, number)| number > 0);
        let mut counts: Vec<_> = effective.map(|(fault, number)| format!("{fault:?} {}", count(number))).collect();
        if self.stops > 0 {
            counts.push(format!("permanent crashes {}", count(self.stops)));
        }
        if !counts.is_empty() {
            coverage.details.push(format!("faults besides delays: {}", counts.join(", ")));
        }
    }

    fn add_measures(&self, test: &Test, coverage: &mut Coverage) {
        let nodes = plural(test.measured_size(), "node", "nodes");
        let messages: u64 = self.measures.iter().map(|measures| measures.messages).sum();
        let decisions: u64 = self.measures.iter().map(|measures| measures.decisions).sum();
        if decisions > 0 {
            let ratio = messages as f64 / decisions as f64;
            coverage.messages_per_decision = Some(ratio);
            coverage.details.push(format!("with {nodes} and no faults, a decision takes {ratio:.1} messages"));
        }

        if let Some(Failover::Nanos(nanos)) = self.failover() {
            coverage.failover = Some(Duration::from_nanos(nanos));
            let time = test.time_text(nanos);
            coverage.details.push(format!("after a crash of the leader, the next decision takes {time}"));
        }
    }

    /// Returns the median of the measured failovers.
    fn failover(&self) -> Option<Failover> {
        let mut failovers: Vec<_> = self.measures.iter().filter_map(|measures| measures.failover).collect();
        failovers.sort_unstable();
        failovers.get(failovers.len() / 2).copied()
    }
}
