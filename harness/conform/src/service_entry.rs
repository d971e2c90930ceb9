//! A service and its test suites, as an entry of a registry.

use crate::links::Link;
use crate::outcome::Conformance;
use proofmark_check::Watch;
use proofmark_row::MutantEntry;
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
