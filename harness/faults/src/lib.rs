//! Fault tests of real processes, on one machine and without privileges.
//!
//! A [`Test`] is read from the file of `proofmark faults`, and runs a [`Plan`] with clients in any language. A program
//! with its own clients and checks can use the parts instead: a [`Cluster`] of [`process`]es on a [`network`], and the
//! [`Schedule`] of a plan. All of them need Unix.
//!
//! The source is divided into groups. Each imports only from those above it, which a test enforces.
//!
//! | Group | Content |
//! | --- | --- |
//! | `gaps` | the kinds of gap |
//! | `record` | the plain data of a finished run |
//! | `progress` | the rule that a majority keeps completing updates |
//! | `verdict` | the findings of a record |
//! | `report` | the result of a run as text, JSON and a page |
//! | `remains` | the logs and the directories that a run leaves |
//! | `error` | the error of a test that cannot be run |
//! | `helper` | the program and the names of the helper processes |
//! | `namespace` | Linux's namespaces of users and networks |
//! | `machine` | the traced disk and clocks of a node |
//! | `process` | trees of processes, and their logs |
//! | `network` | proxies and namespaces between the hosts |
//! | `cluster` | the nodes, and the execution of faults |
//! | `client` | the process and the protocol of one client |
//! | `steps` | the lines of logs at which faults start |
//! | `template` | the placeholders in a test's file |
//! | `config` | that file |
//! | `site` | the directory, the network and the logs of one run |
//! | `clients` | the threads of all clients, and their history |
//! | `run` | one run, from the start to the verdict |
//! | `campaign` | many runs, and shrinking |
//! | `bin` | the program for helpers of a test |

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
#[cfg(unix)]
mod helper;
#[cfg(unix)]
mod machine;
#[cfg(target_os = "linux")]
mod namespace;
#[cfg(unix)]
pub mod network;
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
pub use proofmark_base::Verdict;
pub use proofmark_scenario::Plan;
pub use report::Report;
#[cfg(unix)]
pub use {config::Test, error::Error, run::Run, run::SecondChance, run::Watch};

use std::process::ExitCode;

/// Runs a helper and returns its exit code, if this crate has started the process as one.
///
/// Call it first in `main`, before any thread exists. A program that cannot, such as a `#[test]`, needs this crate's
/// program `proofmark-faults-helper` in its own directory, in the one above, on the `PATH`, or where Cargo has built it
/// with the test.
pub fn run_if_helper() -> Option<ExitCode> {
    #[cfg(unix)]
    {
        let result = match helper::requested()?.as_str() {
            helper::SUPERVISOR => process::supervise(),
            helper::TRACED => machine::execute(),
            #[cfg(target_os = "linux")]
            helper::SWITCH => network::run_switch(),
            #[cfg(target_os = "linux")]
            helper::USER_PROBE => process::user::enter_namespace(),
            _ => return None,
        };
        let Err(error) = result else { return Some(ExitCode::SUCCESS) };
        eprintln!("error: {error}");
        Some(ExitCode::FAILURE)
    }
    #[cfg(not(unix))]
    None
}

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
