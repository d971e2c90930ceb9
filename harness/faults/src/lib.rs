//! Fault tests of real processes, on one machine and without privileges.
//!
//! A [`Test`] is read from the file of `proofmark faults`, and runs a [`Plan`] with clients in any language. A program
//! with its own clients and checks can use the parts instead: a [`Cluster`] of [`process`]es on a [`network`], and the
//! [`Schedule`] of a plan. All of them need Unix.

#[cfg(unix)]
mod campaign;
#[cfg(unix)]
mod client;
#[cfg(unix)]
mod clients;
#[cfg(unix)]
mod cluster;
#[cfg(unix)]
mod config;
#[cfg(unix)]
mod error;
mod gaps;
mod helper;
#[cfg(unix)]
mod machine;
#[cfg(target_os = "linux")]
mod namespace;
#[cfg(unix)]
pub mod network;
mod page;
#[cfg(unix)]
pub mod process;
mod progress;
mod record;
#[cfg(unix)]
mod remains;
mod report;
#[cfg(unix)]
mod run;
#[cfg(unix)]
mod site;
#[cfg(unix)]
mod steps;
#[cfg(unix)]
mod template;
mod verdict;

#[cfg(unix)]
pub use cluster::{ActiveFault, Cluster, Impact, Schedule, Step};
pub use helper::run_if_helper;
pub use proofmark_base::Verdict;
pub use proofmark_scenario::Plan;
pub use report::Report;
#[cfg(unix)]
pub use {campaign::Run, campaign::SecondChance, campaign::Watch, config::Test, error::Error};

#[cfg(unix)]
use proofmark_base::lock;

/// Campaigns, for the command line. This is no part of the public API.
#[cfg(unix)]
#[doc(hidden)]
pub mod internal {
    pub use crate::campaign::pool::{Executor, Jobs};
    pub use crate::campaign::search::{Campaign, Event};
    pub use crate::campaign::shrink::shrink;
    pub use crate::campaign::summary::Summary;
    pub use crate::gaps::KINDS;
    pub use proofmark_scenario::saved::quote;
}
