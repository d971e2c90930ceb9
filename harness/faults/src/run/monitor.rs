//! Checks the history while the faults go on.
//!
//! Most anomalies are certain as soon as they show, and end the run. A missing update may only be late. It suspends the
//! faults for the usual recovery and final reads, and they resume if those find nothing. So these checks only decide
//! when a run ends, and its verdict comes from the check of the whole history.

use super::{Runner, Stop};
use crate::record::{InjectedFault, seconds, span};
use crate::site::Site;
use crate::verdict::allow_prefix;
use proofmark_base::lock;
use proofmark_history::durability::{DIRTY_READ, LOST_ELEMENT, Objects, Updates};
use proofmark_history::{CheckResult, HistoryError, Limits, Operation, Outcome, RecordedHistory};
use proofmark_scenario::run::{FinalReads, is_update};
use std::num::NonZeroUsize;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::Scope;
use std::time::{Duration, Instant};

/// The state of the checks. It does nothing until it is started.
#[derive(Default)]
pub(super) struct Monitor {
    channels: Option<Channels>,
    /// The start and the limits of the current check.
    running: Option<(Instant, Arc<Limits>)>,
    next_check: Option<Instant>,
    latest: Assessment,
    /// Number of suspicions that were not confirmed, and the time at which the last was dismissed.
    dismissals: u32,
    dismissed_at: Option<Instant>,
}

/// The channels to and from the thread that checks.
struct Channels {
    to_checker: Sender<Snapshot>,
    /// The result of each check, and the time that it took.
    assessments: Receiver<(Assessment, Duration)>,
}

/// The run until some time.
struct Snapshot {
    history: RecordedHistory,
    faults: Vec<InjectedFault>,
    /// The age from which an update that a read lacks is likely to be lost.
    tolerated_lag: Duration,
    limits: Arc<Limits>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Assessment {
    #[default]
    Clean,
    /// The check has reached its time limit.
    Undecided,
    /// Only final reads can tell whether updates are lost.
    Suspicious,
    Violated,
}

impl Monitor {
    pub(super) fn start<'a>(&mut self, scope: &'a Scope<'a, '_>, site: &'a Site<'_>) {
        let (to_checker, snapshots) = channel::<Snapshot>();
        let (to_runner, assessments) = channel();
        scope.spawn(move || {
            for snapshot in snapshots {
                let start = Instant::now();
                _ = to_runner.send((snapshot.assess(site), start.elapsed()));
            }
        });
        self.channels = Some(Channels { to_checker, assessments });
        self.next_check = Some(Instant::now() + MIN_INTERVAL);
    }

    /// Ends the thread.
    pub(super) fn stop(&mut self) {
        self.channels = None;
        if let Some((_, limits)) = self.running.take() {
            limits.stop("The faults have ended.");
        }
    }

    /// Returns whether the history has become hard to check.
    pub(super) fn is_overwhelmed(&self) -> bool {
        self.latest == Assessment::Undecided
    }
}

impl Runner<'_> {
    /// Takes the result of the last check, and starts another if that is due.
    pub(super) fn monitor_history(&mut self) -> Result<(), Stop> {
        let timeout = self.timeout();
        let monitor = &mut self.monitor;
        let Some(Channels { to_checker, assessments }) = &monitor.channels else { return Ok(()) };
        let now = Instant::now();

        if let Ok((assessment, took)) = assessments.try_recv()
            && let Some((start, _)) = monitor.running.take()
        {
            if assessment == Assessment::Violated {
                return Err(Stop::Anomaly);
            }
            if monitor.dismissed_at < Some(start) {
                monitor.latest = assessment;
            }
            monitor.next_check = Some(start + MIN_INTERVAL.max(took * INTERVAL_IN_CHECKS));
        }

        if monitor.next_check.take_if(|at| *at <= now).is_some() {
            let limits = Arc::new(Limits::default().with_timeout(MAX_CHECK).with_threads(NonZeroUsize::MIN));
            let history = lock(self.clients).session.snapshot();
            let tolerated_lag = timeout.saturating_mul(LAG_GROWTH.saturating_pow(monitor.dismissals));
            monitor.running = Some((now, limits.clone()));
            // The thread is gone only after a panic, which the end of its scope reports.
            _ = to_checker.send(Snapshot { history, faults: self.faults.clone(), tolerated_lag, limits });
        }
        Ok(())
    }

    /// Makes the final reads now if a loss is likely, and ends the run if they confirm it. No fault may be active.
    pub(super) fn examine_suspicion(&mut self) -> Result<(), Stop> {
        if self.monitor.latest != Assessment::Suspicious {
            return Ok(());
        }
        self.finish_background()?;
        let now = self.site.started.elapsed();
        self.faults_end = Some(now);
        self.watch.progress(&format!("{:>9}  updates may be lost, so the faults are suspended", seconds(now)));
        self.conclude()?;

        let history = lock(self.clients).session.snapshot();
        let (site, faults) = (self.site, &self.faults);
        let checked = self.within_limits(|limits| check(site, faults, &history, limits));
        if !checked.is_ok_and(|checked| checked.anomalies.is_empty()) || self.must_end() {
            return Err(Stop::Concluded);
        }

        self.monitor.latest = Assessment::Clean;
        self.monitor.dismissals += 1;
        self.monitor.dismissed_at = Some(Instant::now());
        self.resume();
        Ok(())
    }

    /// Returns to the faults after a recovery.
    pub(super) fn resume(&mut self) {
        self.watch.progress(&format!("{:>9}  the faults resume", seconds(self.site.started.elapsed())));
        self.faults_end = None;
        lock(self.clients).session.resume_faults();
    }
}

impl Snapshot {
    fn assess(&self, site: &Site<'_>) -> Assessment {
        // The final check reports a value that the workload does not allow.
        let Ok(checked) = check(site, &self.faults, &self.history, &self.limits) else { return Assessment::Clean };
        let final_reads = site.test.workload.build().final_reads();

        // If no read may be stale, the final reads take no time, and they tell a lost update from a stale read.
        let allows_no_lag = final_reads == FinalReads::Fresh || site.test.prefix_after.is_some();
        if allows_no_lag && !checked.anomalies.is_empty() {
            return Assessment::Suspicious;
        }
        if checked.anomalies.iter().any(|anomaly| !NEED_FINAL_READS.contains(&anomaly.name.as_str())) {
            return Assessment::Violated;
        }
        // The final requests of queues and logs change their consumers, so no faults could follow them.
        if let FinalReads::Lagging(objects @ (Objects::Sets | Objects::Lists | Objects::Registers)) = final_reads
            && !allows_no_lag
            && self.lacks_old_update(objects)
        {
            return Assessment::Suspicious;
        }
        if self.limits.advance(0).is_err() { Assessment::Undecided } else { Assessment::Clean }
    }

    /// Returns whether one of the latest reads lacks an update that is older than the tolerated lag.
    fn lacks_old_update(&self, objects: Objects) -> bool {
        let operations = self.history.operations();
        let is_read = |it: &&Operation| it.outcome() == Outcome::Ok && !is_update(it.function(), it.input());
        let reads: Vec<_> = operations.iter().rev().filter(is_read).take(LATEST_READS).collect();
        let Some(earliest) = reads.last() else { return false };

        let horizon = span(earliest).0.saturating_sub(self.tolerated_lag);
        let old = Updates::of(objects, &operations[..operations.partition_point(|it| span(it).0 < horizon)]);
        reads.iter().any(|read| old.are_lacking_from(read))
    }
}

/// Checks a history against the promises of the test.
pub(super) fn check(
    site: &Site<'_>,
    faults: &[InjectedFault],
    history: &RecordedHistory,
    limits: &Limits,
) -> Result<CheckResult, HistoryError> {
    let checked = site.test.workload.build().check(history, limits)?;
    let Some(mildest) = site.test.prefix_after else { return Ok(checked) };
    let stops = site.machines.iter().flat_map(|machine| machine.remarks().ends_after_failure);
    Ok(allow_prefix(mildest, stops.map(|stop| stop.duration_since(site.started)).collect(), faults, history, checked))
}

/// The anomalies that a later read can refute.
const NEED_FINAL_READS: [&str; 3] = [LOST_ELEMENT, DIRTY_READ, "lost-write"];
const MIN_INTERVAL: Duration = Duration::from_millis(500);
/// The checks take at most one in so many seconds.
const INTERVAL_IN_CHECKS: u32 = 20;
const MAX_CHECK: Duration = Duration::from_secs(3);
const LATEST_READS: usize = 4;
/// The tolerated lag is one timeout, and grows by this factor with each dismissed suspicion.
const LAG_GROWTH: u32 = 4;
