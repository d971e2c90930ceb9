//! The anomalies, named as in Adya's thesis (*Weak Consistency*, MIT 1999) where it has a name for them.

use super::graph::{Edge, Kind};
use super::levels::Timing;

/// A kind of anomaly. Reports list them in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Anomaly {
    UnwrittenValue,
    DuplicateElement,
    /// G1a.
    AbortedRead,
    /// G1b.
    IntermediateRead,
    Internal,
    IncompatibleOrder,
    LostUpdate,
    /// A read returns a version that was known to be replaced before the read was invoked.
    StaleRead,
    Cycle {
        timing: Timing,
        cycle: Cycle,
    },
    /// A transaction reads one write of another and misses a second.
    FracturedRead,
    /// A transaction misses a write that causally precedes it.
    CausalityViolation,
    /// Every order of the versions leads to a forbidden cycle.
    NoVersionOrder,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Cycle {
    G0,
    G1c,
    GSingle,
    GNonadjacent,
    G2Item,
}

impl Cycle {
    pub(super) const ALL: [Self; 5] = [Self::G0, Self::G1c, Self::GSingle, Self::GNonadjacent, Self::G2Item];
}

impl Anomaly {
    /// Returns the anomalies that a user can accept.
    pub(super) fn acceptable() -> impl Iterator<Item = Self> {
        let reads = [
            Self::UnwrittenValue,
            Self::DuplicateElement,
            Self::AbortedRead,
            Self::IntermediateRead,
            Self::Internal,
            Self::IncompatibleOrder,
            Self::LostUpdate,
            Self::FracturedRead,
            Self::CausalityViolation,
        ];
        let timings = [Timing::None, Timing::Process, Timing::RealTime].into_iter();
        reads.into_iter().chain(timings.flat_map(|timing| Cycle::ALL.map(|cycle| Self::Cycle { timing, cycle })))
    }

    /// Classifies a cycle of transactions.
    pub(super) fn of_cycle(edges: &[Edge]) -> Self {
        let count = |kind| edges.iter().filter(|edge| edge.kind == kind).count();
        let mut pairs = edges.iter().zip(edges.iter().cycle().skip(1));
        let cycle = match count(Kind::ReadWrite) {
            0 if count(Kind::WriteRead) == 0 => Cycle::G0,
            0 => Cycle::G1c,
            1 => Cycle::GSingle,
            _ if pairs.any(|(edge, next)| edge.kind == Kind::ReadWrite && next.kind == edge.kind) => Cycle::G2Item,
            _ => Cycle::GNonadjacent,
        };
        let timing = edges.iter().map(|edge| edge.kind.timing()).fold(Timing::None, Timing::max);
        Self::Cycle { timing, cycle }
    }

    /// Returns whether a database that is allowed this anomaly is allowed the other too.
    pub(super) fn includes(self, other: Self) -> bool {
        match (self, other) {
            // A cycle that needs the order of time shows less than one that does not.
            (Self::Cycle { timing, cycle }, Self::Cycle { timing: other_timing, cycle: other_cycle }) => {
                cycle == other_cycle && timing <= other_timing
            }
            // The rest are special cases of the first.
            (Self::Cycle { timing, cycle: Cycle::GSingle }, Self::CausalityViolation) => timing <= Timing::Process,
            (Self::Cycle { timing: Timing::None, cycle: Cycle::GSingle }, Self::LostUpdate | Self::FracturedRead)
            | (Self::CausalityViolation, Self::FracturedRead) => true,
            _ => self == other,
        }
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::UnwrittenValue => "unwritten-value",
            Self::DuplicateElement => "duplicate-element",
            Self::AbortedRead => "G1a",
            Self::IntermediateRead => "G1b",
            Self::Internal => "internal",
            Self::IncompatibleOrder => "incompatible-order",
            Self::LostUpdate => "lost-update",
            Self::StaleRead => "stale-read",
            Self::Cycle { cycle, timing } => {
                (match cycle {
                    Cycle::G0 => ["G0", "G0-process", "G0-realtime"],
                    Cycle::G1c => ["G1c", "G1c-process", "G1c-realtime"],
                    Cycle::GSingle => ["G-single", "G-single-process", "G-single-realtime"],
                    Cycle::GNonadjacent => ["G-nonadjacent", "G-nonadjacent-process", "G-nonadjacent-realtime"],
                    Cycle::G2Item => ["G2-item", "G2-item-process", "G2-item-realtime"],
                })[timing as usize]
            }
            Self::FracturedRead => "fractured-read",
            Self::CausalityViolation => "causality-violation",
            Self::NoVersionOrder => "no-version-order",
        }
    }
}
