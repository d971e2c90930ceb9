//! A node's recorded role for an arc.

/// A node's phase for an arc, and its view.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Role {
    /// The phase.
    pub phase: Phase,
    /// The view. During a handoff, this is the view in which the receiver owns the arc.
    pub view: u8,
}

/// Phase of a node for an arc.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Phase {
    /// The node has no data of the arc.
    #[default]
    Away,
    /// The node receives copies of the arc's keys.
    Receiving,
    /// The node serves the arc.
    Serving,
    /// The node serves the arc and copies it to the receiver. After a crash, it is `Serving` in the previous view.
    Handing,
    /// The node refuses requests and copies the remaining keys. After a crash, it is `Serving` in the previous view.
    Frozen,
    /// The node has sent the switch, and waits for its confirmation.
    Switched,
    /// Another node owns the arc, and the local data is obsolete.
    Gone,
}

impl Role {
    /// Creates a role.
    #[inline]
    pub const fn new(phase: Phase, view: u8) -> Self {
        Self { phase, view }
    }

    /// Returns whether the role has this phase and view.
    #[inline]
    pub fn is(self, phase: Phase, view: usize) -> bool {
        self.phase == phase && usize::from(self.view) == view
    }

    /// Whether the node serves the arc.
    #[inline]
    pub const fn serves(self) -> bool {
        matches!(self.phase, Phase::Serving | Phase::Handing)
    }

    /// Returns the view in which the node has the arc. Until the switch, a donor has it in the view before the handoff.
    #[inline]
    pub const fn version(self) -> usize {
        match self.phase {
            Phase::Handing | Phase::Frozen => self.view as usize - 1,
            _ => self.view as usize,
        }
    }
}

impl Phase {
    /// Returns the name of the phase.
    pub const fn name(self) -> &'static str {
        match self {
            Phase::Away => "away",
            Phase::Receiving => "receiving",
            Phase::Serving => "serving",
            Phase::Handing => "handing",
            Phase::Frozen => "frozen",
            Phase::Switched => "switched",
            Phase::Gone => "gone",
        }
    }
}
