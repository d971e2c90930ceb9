//! The course of a run: its seed, and the points at which it leaves the run of that seed.

/// The choices that determine a run, apart from its options.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Course {
    /// Seed of the constants, the clocks, and all choices before the first fork.
    pub(crate) seed: u64,
    /// The forks, in the order of their events.
    pub(crate) forks: Vec<Fork>,
    /// Whether the run ends soon after its faults do. Its end then says nothing about recovery.
    pub(crate) ends_early: bool,
}

/// A point from which a run has other faults and other random choices.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Fork {
    /// Number of events before it.
    pub(crate) events: u64,
    /// Seed of the choices after it.
    pub(crate) seed: u64,
}

impl Course {
    /// Returns the course of a seed's own run.
    pub(crate) fn of(seed: u64) -> Self {
        Self { seed, ..Self::default() }
    }

    /// Returns a course that equals this one up to the fork.
    pub(crate) fn forked(&self, fork: Fork) -> Self {
        let earlier = self.forks.iter().copied().filter(|earlier| earlier.events < fork.events);
        Self { forks: earlier.chain([fork]).collect(), ..Self::of(self.seed) }
    }
}
