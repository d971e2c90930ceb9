//! The drivers of a registry.

mod alignment;

pub use alignment::align;
pub use proofmark_engine::internal::link::{KIND, Replay};

use crate::store::Saved;
use crate::{InputError, Registry};
use proofmark_check::{Watch, panics};
use proofmark_conform::outcome::ConformVerdict;
use proofmark_engine::internal::gaps::{Accepted, partial_pin};
use proofmark_engine::internal::link::{Divergence, Link, Rule};
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

/// A driver with its types erased. The registry has its model under the same name.
pub struct DriverEntry {
    /// The name on the command line.
    pub name: &'static str,
    build: Build,
    /// Held during a replay. The explorer answers several requests at once, but runs may share a port or a file.
    replaying: Mutex<()>,
}

pub(crate) type Build = Arc<dyn Fn() -> Link + Send + Sync>;

impl DriverEntry {
    pub(crate) fn new(name: &'static str, build: Build) -> Self {
        Self { name, build, replaying: Mutex::default() }
    }

    /// Builds the driver, under the name of this entry.
    pub fn link(&self) -> Link {
        (self.build)().configure(|config, _| config.name(self.name))
    }
}

/// Adds a driver that was already built, like [`Registry::driver`].
#[inline]
#[track_caller]
pub fn add(registry: Registry, name: &'static str, about: &'static str, link: Link) -> Registry {
    registry.erased_driver(name, about, Arc::new(move || link.clone()))
}

/// Returns the drivers, in the order in which they were added.
pub fn all(registry: &Registry) -> &[DriverEntry] {
    &registry.drivers
}

/// Returns the driver of that name.
pub fn find<'a>(registry: &'a Registry, name: &str) -> Option<&'a DriverEntry> {
    all(registry).iter().find(|entry| entry.name == name)
}

/// Returns the driver that a file names. A test knows no registry, so its files have the name that `drive!` has chosen.
pub(crate) fn of_file<'a>(registry: &'a Registry, saved: &Saved) -> Result<&'a DriverEntry, InputError> {
    let name = &saved.model;
    if let Some(entry) = find(registry, name) {
        return Ok(entry);
    }

    let has_name = |entry: &&DriverEntry| panics::isolate(|| (entry.build)().name() == name).unwrap_or(false);
    let candidates: Vec<_> = all(registry).iter().filter(has_name).collect();
    match candidates[..] {
        [] => Err(InputError::unknown("driver", name, all(registry).iter().map(|entry| entry.name))),
        [entry] => Ok(entry),
        _ => {
            let names: Vec<_> = candidates.iter().map(|entry| entry.name).collect();
            let advice = format!("write one of these here, or in the test's `Config::name`: {}", names.join(", "));
            Err(InputError::new(format!("several drivers have the model `{name}`")).with([advice]))
        }
    }
}

/// Makes the code repeat the requests of a saved failure.
///
/// # Errors
/// If the file is no failure of one of the drivers, or that driver lacks a closure.
pub fn replay(registry: &Registry, saved: &Saved, watch: &dyn Watch) -> Result<Replay, InputError> {
    let entry = of_file(registry, saved)?;
    let _turn = entry.replaying.lock().unwrap_or_else(PoisonError::into_inner);
    let replayed = entry.link().replay(saved, watch);
    replayed.map_err(|error| InputError::new(format!("cannot replay this failure of {}: {error}", entry.name)))
}

/// Returns the verdict on a run that has not passed.
pub fn verdict_of(divergence: &Divergence) -> ConformVerdict {
    match divergence.failure.rule {
        Rule::Invariant => ConformVerdict::Violated,
        Rule::Undecided => ConformVerdict::Incomplete,
        _ => ConformVerdict::Diverged,
    }
}

/// Returns the name of the model's invariant, or of the rule for runs, that a run breaks.
pub fn property_of(divergence: &Divergence) -> &str {
    let failure = &divergence.failure;
    if failure.rule == Rule::Invariant { &failure.evidence } else { failure.rule.name() }
}

/// The result of a replay, without its steps.
pub struct ReplaySummary {
    /// The verdict.
    pub verdict: ConformVerdict,
    /// The verdict in JSON, which has the same words for the counterexample of a model.
    pub word: &'static str,
    /// The reason. Its first line is complete in itself.
    pub reason: String,
}

impl ReplaySummary {
    /// Summarises the replay of a file. It is *vacuous* if the model has disabled a step, unless that gap is accepted.
    pub fn of_file(replay: &Replay, file: &Path, accepted: &Accepted) -> Self {
        if let Replay::Passes { disabled: Some(clause), .. } = replay
            && let Err(refusal) = accepted.check(&[partial_pin(file, clause)])
        {
            return Self { verdict: ConformVerdict::Vacuous, word: "changed", reason: refusal.text };
        }
        Self::of(replay)
    }

    /// Summarises a replay.
    pub fn of(replay: &Replay) -> Self {
        let (verdict, reason) = match replay {
            Replay::Passes { disabled: Some(clause), .. } => (ConformVerdict::Ok, clause.clone()),
            Replay::Passes { was_flaky: true, .. } => {
                (ConformVerdict::Ok, "these steps pass, but their failure was flaky, so the bug may remain".to_owned())
            }
            Replay::Passes { .. } => (ConformVerdict::Ok, "the code follows the model in these steps".to_owned()),
            Replay::Fails(divergence) => (verdict_of(divergence), divergence.explanation()),
            Replay::Stale(reason) => (ConformVerdict::Vacuous, format!("the file tests nothing: {reason}")),
            Replay::Interrupted => (ConformVerdict::Incomplete, "the replay was interrupted".to_owned()),
        };
        let word = match verdict {
            ConformVerdict::Ok => "harmless",
            ConformVerdict::Vacuous => "changed",
            ConformVerdict::Incomplete => "undecided",
            _ => "reproduced",
        };
        Self { verdict, word, reason }
    }

    /// Returns the first line of the reason.
    pub fn headline(&self) -> &str {
        self.reason.lines().next().unwrap_or_default()
    }
}
