//! One lock. The lock table's [`Entry`] decides who is granted it, and with which sequencer.

use super::{Holders, Mode, Name, Ticket, View};
use crate::locks::table::entry::{Answer, Entry, Ledger};
use crate::locks::table::{self, OwnerId};
use crate::replicated::Bytes;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) struct Lock {
    pub(super) entry: Entry<()>,
    /// The countdown of the lock-delay, while it runs. Nothing is granted meanwhile.
    pub(super) delay: Option<u64>,
    pub(super) data: Bytes,
}

/// A holder or a waiter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Party {
    /// The number of its session.
    pub session: u64,
    /// Its handle.
    pub handle: u16,
    /// The mode that it holds or waits for.
    pub mode: Mode,
    /// Its sequencer, if it holds the lock.
    pub sequencer: Option<u64>,
}

impl Default for Lock {
    fn default() -> Self {
        Self { entry: Entry::unused(), delay: None, data: Bytes::new() }
    }
}

impl Lock {
    /// Grants the lock if it is free for this mode and nobody waits. Returns whether it did.
    pub(super) fn try_grant(&mut self, owner: OwnerId, mode: Mode, generation: &mut u64) -> bool {
        with_ledger(generation, |ledger| matches!(self.entry.request(owner, mode.into(), ledger), Answer::Granted(_)))
    }

    pub(super) fn enqueue(&mut self, owner: OwnerId, mode: Mode) {
        self.entry.wait(owner, mode.into(), (), &Ledger::default());
    }

    /// Grants the lock to the first waiters, as far as that is possible.
    pub(super) fn serve(&mut self, generation: &mut u64) {
        if self.delay.is_none() {
            with_ledger(generation, |ledger| self.entry.serve(ledger));
        }
    }

    pub(super) fn is_unused(&self) -> bool {
        self.entry.is_unused(crate::Planted::none()) && self.delay.is_none() && self.data.is_empty()
    }

    pub(super) fn parties(&self) -> impl Iterator<Item = Party> {
        let holders = self.entry.holdings().iter().map(|held| (held.owner, held.mode, Some(held.sequencer)));
        let waiters = self.entry.waiters().map(|waiting| (waiting.owner, waiting.mode, None));
        holders.chain(waiters).map(|(owner, mode, sequencer)| {
            let (session, handle) = (owner.number() >> u16::BITS, owner.number() as u16);
            Party { session, handle, mode: mode_of(mode), sequencer }
        })
    }

    pub(super) fn view(&self, name: Name) -> View {
        let holdings = self.entry.holdings();
        let holders = holdings.first().map(|first| Holders {
            mode: mode_of(first.mode),
            sequencer: first.sequencer,
            count: holdings.len() as u64,
        });
        let waiters = self.entry.waiter_count() as u64;
        View { name, holders, waiters, is_delayed: self.delay.is_some(), data: self.data.clone() }
    }
}

impl From<Mode> for table::Mode {
    fn from(mode: Mode) -> Self {
        match mode {
            Mode::Exclusive => Self::X,
            Mode::Shared => Self::S,
        }
    }
}

pub(super) fn mode_of(mode: table::Mode) -> Mode {
    if mode == table::Mode::S { Mode::Shared } else { Mode::Exclusive }
}

/// Returns the owner that stands for a handle of a session.
pub(super) fn owner(session: u64, handle: u16) -> OwnerId {
    OwnerId::new(session << u16::BITS | u64::from(handle))
}

impl Ticket {
    pub(super) fn owner(self) -> OwnerId {
        owner(self.session.number, self.handle)
    }
}

/// All locks share one count of generations, so an unused lock can be forgotten.
fn with_ledger<T>(generation: &mut u64, decide: impl FnOnce(&mut Ledger) -> T) -> T {
    let mut ledger = Ledger { generation: *generation, ..Ledger::default() };
    let result = decide(&mut ledger);
    *generation = ledger.generation;
    result
}
