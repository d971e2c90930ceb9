//! A system with its types erased, as an entry of a registry.

use crate::cluster::Cluster;
use crate::gaps::{Accepted, Gap, Refusal};
use crate::interleave::{self, Interleavings};
use crate::links::{CodeMutant, Link, Linked, Links, links_of};
use crate::steps::{self, Protocol};
use proofmark_row::{BuildResult, ModelEntry, MutantEntry};
use proofmark_vocabulary::{Bound, Constant, Constants};
use std::sync::Arc;

/// A system: code that is linked to its model.
pub struct SystemEntry {
    /// The name on the command line.
    pub name: &'static str,
    /// Description of the code.
    pub about: &'static str,
    /// The cluster of its nodes as a model. Its name is the system's with the suffix `.cluster`.
    pub cluster: ModelEntry,
    /// The links that judge runs.
    pub links: Box<dyn Links>,
    /// The cases of its concurrent code, if it has any.
    pub interleavings: Option<&'static dyn Interleavings>,
    /// The names of the gaps that it accepts, each with the reason.
    pub accepted_gaps: &'static [(&'static str, &'static str)],
}

impl SystemEntry {
    /// Returns the entry of code that is linked to its model.
    #[track_caller]
    pub fn of<S: Linked>() -> Self {
        let cluster = cluster_entry(S::NAME, S::ABOUT, (S::constants(), S::bounds()), S::MUTANTS, |constants, bug| {
            Ok(Box::new(Arc::new(Cluster::of(S::new(constants, bug)?))))
        });
        Self {
            name: S::NAME,
            about: S::ABOUT,
            cluster,
            links: links_of::<S>(),
            interleavings: S::interleavings(),
            accepted_gaps: &[],
        }
    }

    /// Returns the entry of a protocol's code that is checked step by step.
    #[track_caller]
    pub fn of_protocol<P: Protocol>() -> Self {
        Self::with_links::<P>(steps::links_of::<P>())
    }

    /// Returns the same entry as [`Self::of_protocol`], but compiles faster.
    ///
    /// # Panics
    /// Unless the protocol's model has constants. Only then does `check` explore it in place of the links.
    #[track_caller]
    pub fn of_protocol_with_constants<P: Protocol>() -> Self {
        Self::with_links::<P>(steps::links_without_model::<P>())
    }

    #[track_caller]
    fn with_links<P: Protocol>(links: Box<dyn Links>) -> Self {
        let cluster = cluster_entry(P::NAME, P::ABOUT, (P::constants(), P::bounds()), P::MUTANTS, |constants, bug| {
            Ok(Box::new(Arc::new(steps::Cluster::of(P::new(constants, bug)?))))
        });
        Self { name: P::NAME, about: P::ABOUT, cluster, links, interleavings: None, accepted_gaps: P::ACCEPTED_GAPS }
    }

    /// The links that it has, in order.
    pub fn own_links(&self) -> Vec<Link> {
        let of_cases = self.interleavings.map(|_| Link::Interleavings);
        self.links.offered().into_iter().chain(of_cases).collect()
    }

    /// Requires that the system or the user accepts each of these gaps. Returns a line about each.
    ///
    /// # Errors
    /// If one is not accepted.
    pub fn check_gaps(&self, gaps: &[Gap], by_user: &Accepted) -> Result<Vec<String>, Refusal> {
        let mut accepted = by_user.clone();
        accepted.extend(self.accepted_gaps.iter().map(|(name, _)| *name));
        let with_reason = |(line, gap): (String, &Gap)| match self
            .accepted_gaps
            .iter()
            .find(|(name, _)| *name == gap.kind().name || *name == gap.name())
        {
            Some((_, reason)) => format!("{line}, since {reason}"),
            None => line,
        };
        Ok(accepted.check(gaps)?.into_iter().zip(gaps).map(with_reason).collect())
    }

    /// The cases of its concurrent code.
    pub fn cases(&self) -> Vec<interleave::Case> {
        self.interleavings.map_or_default(Interleavings::cases)
    }
}

/// Returns the entry of a system's cluster, whose own check is refinement. Its name is the system's with the suffix
/// `.cluster`.
#[track_caller]
fn cluster_entry<B: Copy + Send + Sync + 'static>(
    system: &'static str,
    about: &'static str,
    (constants, bounds): (Vec<Constant>, Vec<Bound>),
    mutants: &'static [CodeMutant<B>],
    make: fn(&Constants, Option<B>) -> BuildResult,
) -> ModelEntry {
    // Names live as long as the program; there are as many as there are systems.
    let name = Box::leak(format!("{system}.cluster").into_boxed_str());
    let mut entry = ModelEntry::new(name, about, move |constants, name| {
        make(constants, mutants.iter().find(|mutant| Some(mutant.name) == name).map(|mutant| mutant.bug))
    });
    let planted = mutants.iter().map(|mutant| MutantEntry {
        name: mutant.name,
        bound: mutant.bound,
        expected: mutant.expected.to_vec(),
        lesson: mutant.lesson,
    });
    (entry.constants, entry.bounds, entry.mutants) = (constants, bounds, planted.collect());
    entry.target = (system, Link::Refinement);
    entry
}
