//! A lamp, with a mutant for each result that a case can have.

mod parts;

pub(crate) use parts::Dark;

use crate::cases::{Bug, CASES};
use parts::{Lamp, Silent, Still};
use proofmark_core::NodeId;
use proofmark_harness::cluster::{Cluster, System};
use proofmark_harness::interleave::{ASSERTIONS, HISTORIES, Interleavings, LEAKS, NO_ABORT, NO_DEADLOCK, RACES};
use proofmark_harness::links::{CodeMutant, Link, Linked};
use proofmark_vocabulary::{Bound, Catalogued, Constant, ConstantError, Constants, Temporal, Value};
use std::convert::Infallible;

/// One lamp, pressed once.
#[derive(Clone, Debug)]
pub(crate) struct Lamps;

const fn mutant(name: &'static str, bug: Bug, expected: &'static [(Link, &'static str)]) -> CodeMutant<Bug> {
    CodeMutant { name, bug, bound: "ci", expected, lesson: "threads meet" }
}

impl System for Lamps {
    type Core = Lamp;
    type Bug = Bug;

    const NAME: &'static str = "lamp";
    const ABOUT: &'static str = "A lamp with a button.";
    const MUTANTS: &'static [CodeMutant<Bug>] = &[
        mutant("loses-a-press", Bug::LosesAPress, &[(Link::Interleavings, HISTORIES)]),
        mutant("locks-crosswise", Bug::LocksCrosswise, &[(Link::Interleavings, NO_DEADLOCK)]),
        mutant("forgets-to-wake", Bug::ForgetsToWake, &[(Link::Interleavings, NO_DEADLOCK)]),
        mutant("locks-crosswise-in-a-crowd", Bug::LocksCrosswiseInACrowd, &[(Link::Interleavings, NO_DEADLOCK)]),
        mutant("races", Bug::Races, &[(Link::Interleavings, RACES)]),
        mutant("leaks", Bug::Leaks, &[(Link::Interleavings, LEAKS)]),
        mutant("asserts", Bug::Asserts, &[(Link::Interleavings, ASSERTIONS)]),
        mutant("aborts", Bug::Aborts, &[(Link::Interleavings, NO_ABORT)]),
        mutant("harmless", Bug::Harmless, &[]),
        mutant("spins", Bug::Spins, &[]),
        mutant("never-ends", Bug::NeverEnds, &[]),
        mutant("stops-loom", Bug::StopsLoom, &[]),
        mutant("stops-shuttle", Bug::StopsShuttle, &[]),
        mutant("writes-while-reading", Bug::WritesWhileReading, &[(Link::Interleavings, ASSERTIONS)]),
        mutant("wrongly-foreseen", Bug::Asserts, &[(Link::Interleavings, NO_DEADLOCK)]),
    ];

    fn constants() -> Vec<Constant> {
        Vec::new()
    }

    fn bounds() -> Vec<Bound> {
        Dark::bounds()
    }

    fn new(_: &Constants, _: Option<Bug>) -> Result<Self, ConstantError> {
        Ok(Self)
    }

    fn configs(&self) -> Vec<()> {
        vec![()]
    }

    fn requests(&self) -> Vec<(NodeId, ())> {
        vec![(NodeId(0), ())]
    }

    fn crashes(&self) -> u32 {
        1
    }

    fn claims(&self) -> Vec<Temporal<Cluster<Self>>> {
        vec![Temporal::can("can be pressed", |_: &Cluster<Self>, state| state.requested == 1)]
    }
}

impl Linked for Lamps {
    type Mapping = Still;
    type Service = Silent;

    fn mapping(&self) -> Still {
        Still(Dark)
    }

    fn with_model_bug(self, bug: Infallible) -> Self {
        match bug {}
    }

    fn guards() -> Vec<(&'static str, [Infallible; 2])> {
        Vec::new()
    }

    fn service(&self) -> Silent {
        Silent
    }

    fn answers((): &(), (): &()) -> bool {
        true
    }

    fn driven() -> Vec<(&'static str, Value)> {
        Vec::new()
    }

    fn sizes() -> &'static [&'static str] {
        &[]
    }

    fn interleavings() -> Option<&'static dyn Interleavings> {
        Some(&CASES)
    }
}
