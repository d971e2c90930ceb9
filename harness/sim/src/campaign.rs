//! Runs a cluster with many plans, checks each run, and reports the result.

mod clients;
pub(crate) mod cluster;
mod driver;
mod event_text;
mod exclusion;
pub(crate) mod gaps;
mod page;
pub(crate) mod report;
mod run;
mod search;
mod self_test;
mod servers;
pub(crate) mod simulation;
pub(crate) mod statics;
mod test;
#[cfg(feature = "trace")]
mod trace;
mod windows;
