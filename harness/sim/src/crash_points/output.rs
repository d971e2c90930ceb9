//! Repeats the runs of a failure last, so that the report can mark what the code prints in them.

use super::failure::Failure;
use super::host::{Hosts, Trial};
use proofmark_base::output;
use proofmark_engine::internal::link::RecoveringLink;
use std::sync::Arc;

/// The incarnations of a failure, with the hosts whose disks have shown it.
pub(super) struct Rerun {
    hosts: Arc<Hosts>,
    trials: Vec<Trial>,
}

impl Rerun {
    pub(super) fn new(hosts: &Arc<Hosts>, failure: &Failure) -> Self {
        let mut trials: Vec<_> = failure.recordings().map(|recording| recording.trial.clone()).collect();
        for (trial, crash) in trials.iter_mut().zip(&failure.crashes) {
            trial.options.announced_point = Some(crash.point);
        }
        Self { hosts: Arc::clone(hosts), trials }
    }

    /// Performs them between the marks. A crash does not interrupt the code, so further lines enclose what follows it.
    pub(super) fn perform(&self, link: &Arc<RecoveringLink>) {
        output::marked(|| {
            for trial in &self.trials {
                if trial.origin.is_some() {
                    println!("{RESTART}");
                }
                self.hosts.record(link, trial);
            }
        });
    }
}

/// Prints the line for the crash point. A thread of the code calls it.
pub(super) fn announce_crash() {
    proofmark_hooks::outside(|| println!("{CRASH}"));
}

const CRASH: &str = "---- the crash point; the code runs on, but nothing before the restart reaches the disk ----";
const RESTART: &str = "---- the restart ----";
