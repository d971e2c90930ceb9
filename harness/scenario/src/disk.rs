//! The states in which a power loss may leave files.
//!
//! A tool keeps the current contents of its files, and records each change and sync in a `Disk`. At a crash, it picks
//! one of the `CrashStates` and applies its `Outcome`. This module does no I/O.
//!
//! `docs/reference/disks-and-clocks.md` has the rules, and `harness/scenario/src/disk/README.md` their sources.

mod changes;
mod crash;
mod file;
mod mask;
mod names;
mod ranges;
mod space;

pub use {
    changes::{Before, Disk, Durability, Id, PAGE, SECTOR, Settings, Stamp},
    crash::outcome::{FileOutcome, Loss, Lost, Outcome, Patch},
    crash::{Contents, CrashStates, State},
    names::{Name, NameChange, Object},
    space::Space,
};
