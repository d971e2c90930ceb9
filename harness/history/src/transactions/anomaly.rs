//! The anomalies, named as in Adya's thesis (*Weak Consistency*, MIT 1999) where it has a name for them.

use super::graph::{Edge, Kind};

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
    Cycle {
        real_time: bool,
        cycle: Cycle,
    },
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

impl Anomaly {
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
        Self::Cycle { cycle, real_time: count(Kind::RealTime) > 0 }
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
            Self::Cycle { cycle, real_time } => {
                (match cycle {
                    Cycle::G0 => ["G0", "G0-realtime"],
                    Cycle::G1c => ["G1c", "G1c-realtime"],
                    Cycle::GSingle => ["G-single", "G-single-realtime"],
                    Cycle::GNonadjacent => ["G-nonadjacent", "G-nonadjacent-realtime"],
                    Cycle::G2Item => ["G2-item", "G2-item-realtime"],
                })[usize::from(real_time)]
            }
            Self::NoVersionOrder => "no-version-order",
        }
    }
}
