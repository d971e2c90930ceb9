//! The totals of a campaign.

use proofmark_scenario::run::Coverage;
use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

/// The totals of a campaign. It prints as a few lines.
#[derive(Default)]
pub struct Summary {
    /// Number of runs whose verdicts count.
    pub runs: u64,
    pub(super) time: Duration,
    pub(super) max_clusters: usize,
    /// Number of the faults in those runs that had an effect.
    pub(super) faults: usize,
    pub(super) coverage: Coverage,
    /// Number of runs that broke each rule.
    pub(super) broken: BTreeMap<String, u64>,
    /// Number of runs with each outcome whose verdicts do not count.
    pub(super) set_aside: BTreeMap<String, u64>,
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "runs: {} in {} s", self.runs, self.time.as_secs())?;
        if self.max_clusters > 1 {
            write!(f, ", up to {} at a time", self.max_clusters)?;
        }
        let per_minute = self.faults as u128 * 60_000 / self.time.as_millis().max(1);
        write!(f, "; faults with an effect: {}, or {per_minute} a minute; {}", self.faults, self.coverage)?;

        for (heading, counts) in [("runs that broke a rule", &self.broken), ("runs set aside", &self.set_aside)] {
            let counts: Vec<_> = counts.iter().map(|(outcome, count)| format!("{count} `{outcome}`")).collect();
            if !counts.is_empty() {
                write!(f, "\n{heading}: {}", counts.join(", "))?;
            }
        }
        Ok(())
    }
}
