//! The memory limit of a test, for work that is no search of this crate.

use super::Options;
use crate::runtime::memory::Share;

/// The resident memory to which a test may grow its process.
///
/// A limit that the user has stated is fixed. The default is shared with other processes, as that of a search is.
#[derive(Clone, Copy)]
pub struct MemoryLimit {
    /// The stated limit, or the [`safe_share`](crate::runtime::memory::safe_share) at the start.
    initial: Option<u64>,
    /// A larger limit, which replaces the initial one.
    raised: u64,
    share: Option<Share>,
}

impl MemoryLimit {
    /// Returns the stated limit, or else the default for the memory that is available now.
    pub fn new(stated: Option<u64>) -> Self {
        Self::with(stated, false)
    }

    /// Returns the limit that a search with these options has, or else the default.
    pub fn of(options: &Options) -> Self {
        Self::with(options.memory, options.shares_memory)
    }

    fn with(limit: Option<u64>, is_shared: bool) -> Self {
        let share = (is_shared || limit.is_none()).then(Share::new);
        Self { initial: limit.or_else(Share::new_limit), raised: 0, share }
    }

    /// Raises the limit to at least this size. A shared limit stays shared.
    #[must_use]
    pub fn at_least(self, bytes: u64) -> Self {
        Self { raised: self.raised.max(bytes), ..self }
    }

    /// Gives a search the initial limit.
    pub fn apply_to(&self, options: &mut Options) {
        options.memory = self.initial;
        options.shares_memory = self.share.is_some();
    }

    /// Returns the limit while no other process grows. It is `u64::MAX` if the platform does not report its memory.
    pub fn whole(&self) -> u64 {
        self.initial.unwrap_or(u64::MAX).max(self.raised)
    }

    /// Returns the limit of this moment, for a process of this size.
    pub fn current(&self, resident: u64) -> u64 {
        let Some((mut share, initial)) = self.share.zip(self.initial) else { return self.whole() };
        share.update(initial, resident);
        share.of(self.whole(), resident)
    }
}
