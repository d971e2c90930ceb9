//! The options of the workloads, and their limits.

use proofmark_history::transactions::{self, Consistency};
use std::ops::RangeInclusive;

/// The options of all workloads. Each workload ignores those that its row does not name.
#[derive(Clone, Debug)]
pub(super) struct Options {
    pub(super) consistency: Consistency,
    /// The rules of transactions beyond their level.
    pub(super) rules: transactions::Options,
    /// Whether `rules` accept any anomaly.
    pub(super) accepts_anomalies: bool,
    pub(super) linearizable: bool,
    pub(super) negative_balances: bool,
    /// Number of keys that are in use at a time. Its default depends on the workload.
    pub(super) keys: Option<u64>,
    /// The mean number of writes after which a key is retired.
    pub(super) writes_per_key: u64,
    /// If both are given, the first is at most the second.
    min_steps: Option<u64>,
    max_steps: Option<u64>,
}

impl Options {
    pub(super) fn at_level(consistency: Consistency) -> Self {
        Self { consistency, ..Self::default() }
    }

    /// Sets an option, or changes nothing and returns why it cannot have the value.
    pub(super) fn set(&mut self, option: &str, value: &str, fewest_keys: u64) -> Result<(), String> {
        let flag = || value.parse().map_err(|_| format!("`{option}` is true or false, not `{value}`"));
        let number = |range: RangeInclusive<u64>| {
            let number = value.parse().ok().filter(|number| range.contains(number));
            let (least, most) = range.into_inner();
            number.ok_or_else(|| format!("`{option}` is a whole number from {least} to {most}, not `{value}`"))
        };
        match option {
            "consistency" => self.consistency = value.parse()?,
            "linearizable_keys" => self.rules.linearizable_keys = flag()?,
            "accept" => self.set_accepted(value)?,
            "linearizable" => self.linearizable = flag()?,
            "negative_balances" => self.negative_balances = flag()?,
            "keys" => self.keys = Some(number(fewest_keys..=MOST_KEYS)?),
            "writes_per_key" => self.writes_per_key = number(1..=MOST_WRITES_PER_KEY)?,
            "min_steps" => self.set_steps(Some(number(1..=MOST_STEPS)?), self.max_steps)?,
            "max_steps" => self.set_steps(self.min_steps, Some(number(1..=MOST_STEPS)?))?,
            _ => unreachable!("a row names the unknown option `{option}`"),
        }
        Ok(())
    }

    /// Returns the number of keys, for a workload that has the usual default.
    pub(super) fn key_count(&self) -> u64 {
        self.keys.unwrap_or(KEYS)
    }

    /// Returns the sizes that a transaction may have.
    pub(super) fn steps(&self) -> RangeInclusive<u64> {
        let least = self.min_steps.unwrap_or(1);
        least..=self.max_steps.unwrap_or(STEPS.max(least))
    }

    fn set_steps(&mut self, min_steps: Option<u64>, max_steps: Option<u64>) -> Result<(), String> {
        if let Some((least, most)) = min_steps.zip(max_steps).filter(|(least, most)| least > most) {
            return Err(format!("`min_steps` is {least}, so `max_steps` must be at least that, but it is {most}"));
        }
        self.min_steps = min_steps;
        self.max_steps = max_steps;
        Ok(())
    }

    /// Replaces the accepted anomalies by those in a list with commas.
    fn set_accepted(&mut self, list: &str) -> Result<(), String> {
        let names: Vec<_> = list.split(',').map(str::trim).filter(|name| !name.is_empty()).collect();
        let mut rules = transactions::Options::default();
        rules.linearizable_keys = self.rules.linearizable_keys;
        for name in &names {
            rules.accept(name)?;
        }
        self.rules = rules;
        self.accepts_anomalies = !names.is_empty();
        Ok(())
    }
}

/// Saved plans depend on these values, since they decide the requests of a seed.
impl Default for Options {
    fn default() -> Self {
        Self {
            consistency: Consistency::Serializable,
            rules: transactions::Options::default(),
            accepts_anomalies: false,
            linearizable: false,
            negative_balances: false,
            keys: None,
            writes_per_key: 16,
            min_steps: None,
            max_steps: None,
        }
    }
}

const KEYS: u64 = 4;
const STEPS: u64 = 4;
/// Each client reads all keys at the end of a run.
const MOST_KEYS: u64 = 1_000;
const MOST_STEPS: u64 = 100;
/// A read returns all writes of a list, so the size of a history grows with this number.
const MOST_WRITES_PER_KEY: u64 = 1_000;
