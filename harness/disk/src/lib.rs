//! The states in which a power loss may leave files.
//!
//! This crate is internal to proofmark: do not depend on it directly.
//!
//! A tool keeps the current contents of its files, and records each change and sync in a `Disk`. At a crash, it picks
//! one of the `CrashStates` and applies its `Outcome`. This crate does no I/O.
//!
//! `docs/reference/disks-and-clocks.md` has the rules, and `harness/disk/README.md` their sources.

mod crash;
mod disk;
mod file;
mod mask;
mod names;
mod ranges;
mod space;

pub use {
    crash::outcome::{FileOutcome, Loss, Lost, Outcome, Patch},
    crash::{Contents, CrashStates, State},
    disk::{Before, Disk, Durability, Id, PAGE, SECTOR, Settings, Stamp},
    names::{Name, NameChange, Object},
    space::Space,
};
