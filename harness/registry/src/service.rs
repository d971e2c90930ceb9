//! Services: complete programs that are tested from the outside, with faults injected.
//!
//! Unlike a system, a service has no model of its own, so it has neither refinement nor model-driven tests. Its tests
//! may start processes and listen on ports. They run only when the user names them, and are not part of `verify`.

pub use proofmark_check::{Progress, Watch};

use crate::MutantEntry;
use crate::mutants::{MutantResult, of_link};
use proofmark_conform::links::Link;
use proofmark_conform::outcome::Conformance;
use std::ops::Range;
use std::time::Duration;

/// A service and its test suites.
#[non_exhaustive]
pub struct ServiceEntry {
    /// The name on the command line, which selects all suites.
    pub name: &'static str,
    /// Description of the service.
    pub about: &'static str,
    /// The suites, in the order in which they run.
    pub suites: Vec<Box<dyn Suite>>,
}

/// One way to test a service, such as a simulator or a cluster of processes.
pub trait Suite: Send + Sync {
    /// Returns the name on the command line: that of the service, a dot, and a word.
    fn name(&self) -> &'static str;

    /// Returns a description.
    fn about(&self) -> &'static str;

    /// Returns the links that judge its runs.
    fn links(&self) -> &'static [Link];

    /// Returns the bugs that it must find.
    fn mutants(&self) -> Vec<MutantEntry>;

    /// Returns whether it runs in real time. It then starts at the first seed of a plan, and goes on for its duration.
    fn is_timed(&self) -> bool {
        false
    }

    /// Runs up to the first failure, and returns a result for each link of the plan.
    ///
    /// # Errors
    /// If the suite cannot run, for example because no process can be started.
    fn run(&self, plan: &Plan<'_>, watch: &dyn Watch) -> Result<Vec<Conformance>, String>;
}

/// The settings of a suite's run.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Plan<'a> {
    /// The links, all of which the suite has.
    pub links: Vec<Link>,
    /// The seeds.
    pub seeds: Range<u64>,
    /// The duration of a timed suite, if the user has chosen one.
    pub duration: Option<Duration>,
    /// The planted bug, by the name of one of the suite's mutants.
    pub mutant: Option<&'a str>,
    /// Whether the recordings of a failed run are kept.
    pub keeps_recordings: bool,
}

impl ServiceEntry {
    /// Returns the entry of a service.
    pub fn new(name: &'static str, about: &'static str, suites: Vec<Box<dyn Suite>>) -> Self {
        Self { name, about, suites }
    }

    /// Returns the names of the service and of its suites.
    pub fn names(&self) -> impl Iterator<Item = &'static str> + Clone {
        std::iter::once(self.name).chain(self.suites.iter().map(|suite| suite.name()))
    }
}

impl Plan<'_> {
    /// Returns a plan without a planted bug that keeps no recordings.
    pub fn new(links: Vec<Link>, seeds: Range<u64>) -> Self {
        Self { links, seeds, duration: None, mutant: None, keeps_recordings: false }
    }
}

/// Plants a bug, and runs the links that must report it.
///
/// # Errors
/// If the suite cannot run.
pub fn judge_mutant(suite: &dyn Suite, mutant: &MutantEntry, watch: &dyn Watch) -> Result<Vec<MutantResult>, String> {
    let links = suite.links().iter().copied().filter(|&link| !mutant.evidence(link).is_empty());
    let plan = Plan { mutant: Some(mutant.name), ..Plan::new(links.collect(), 0..MUTANT_SEEDS) };
    let result = |found: &Conformance| {
        let seed = found.divergence.as_ref().and_then(|divergence| divergence.seed);
        let place = seed.map_or_else(|| mutant.bound.to_owned(), |seed| format!("seed {seed}"));
        MutantResult { events: None, ..of_link(mutant, found, place) }
    };
    Ok(suite.run(&plan, watch)?.iter().map(result).collect())
}

/// The number of seeds after which a mutant has survived.
const MUTANT_SEEDS: u64 = 200;

// Former names, which released programs use.
#[doc(hidden)]
pub use self::ServiceEntry as ServiceRow;
