//! The simulated machines. [`world`] has their state, and [`system`] receives the calls of the C library.

mod clock;
pub(crate) mod event;
pub(crate) mod failure;
pub(crate) mod fence;
pub(crate) mod fs;
pub(crate) mod guard;
pub(crate) mod memory;
pub(crate) mod network;
pub(crate) mod preemption;
pub(crate) mod process;
mod random;
mod roster;
pub(crate) mod shared;
mod signals;
pub(crate) mod socket;
pub(crate) mod system;
pub(crate) mod threads;
pub(crate) mod world;
