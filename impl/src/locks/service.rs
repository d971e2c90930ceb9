//! A replicated lock service, without I/O: Burrows, *The Chubby Lock Service for Loosely-Coupled Distributed Systems*
//! (OSDI 2006), sections 2.4 (locks, sequencers, lock-delay), 2.8 (sessions) and 2.9 (fail-overs). It refines the model
//! `lock-service`. `docs/operating/lock-service.md` is the manual.
//!
//! - [`Locks`] is the state machine. It has no clock, and runs on any [replicated log](crate::replicated).
//! - [`Master`] runs on the leader. Its clock decides when a lease or a lock-delay ends, and it proposes that as a
//!   command. It also holds back the answers for waiters and watchers.
//! - [`Session`] runs on a client. It knows how long the lease is safe to rely on, and which requests to repeat.
//!
//! Unlike in Chubby, a `KeepAlive` is committed. That costs an entry, but a deposed leader cannot extend a lease, so
//! leaders need no leases of their own. Files, caches and access control are omitted.

mod api;
mod bug;
mod countdowns;
mod issuer;
mod journal;
mod lock;
mod master;
mod session;
mod state;

pub use api::*;
pub use bug::Bug;
pub use countdowns::Subject;
pub use issuer::Issuer;
pub use lock::Party;
pub use master::Master;
pub use session::{Phase, Session, Status};
#[cfg(feature = "fence")]
pub(super) use state::RESTORE_SKIP;
pub use state::{Command, Locks, Saved};
