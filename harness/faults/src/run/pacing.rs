//! Moves the clock of a plan: with real time, and ahead of it when the events of a fault have occurred.

use super::{PATIENT_TIMEOUTS, Runner, Stop};
use crate::client::TICK;
use crate::cluster::{Schedule, Step};
use proofmark_base::lock;
use proofmark_scenario::Pace;
use std::thread::sleep;
use std::time::{Duration, Instant};

impl Runner<'_> {
    /// Executes the plan. Its clock stands still during a step, so a slow restart does not shorten the next fault.
    pub(super) fn inject(&mut self) -> Result<(), Stop> {
        let mut schedule = Schedule::new(&self.plan);
        self.watch.faults_begin();
        self.faults_start = Some(self.site.started.elapsed());

        while let Some((time_ms, step)) = schedule.pop() {
            if !self.must_end() {
                self.await_turn(time_ms, step)?;
            }
            match step {
                Step::Begin(_) if self.must_end() => {}
                Step::Begin(index) => self.begin(index)?,
                Step::End(index) => self.end(index)?,
            }
        }
        if !self.must_end() {
            self.executed_ms = self.plan.duration_ms;
            self.advance_clock(self.plan.duration_ms, 0)?;
        }

        self.finish_background()?;
        self.faults_end = Some(self.site.started.elapsed());
        Ok(())
    }

    /// Waits for the faults that go on beside the plan: the pauses of clients, and the user's commands.
    pub(super) fn finish_background(&mut self) -> Result<(), Stop> {
        lock(self.clients).burst_end = None;
        self.drop_waiting_pauses();
        self.wait(Duration::MAX, |clients| lock(clients).pauses.iter().all(|pause| pause.end.is_some()))?;
        self.await_jobs()
    }

    /// Returns whether no further fault may begin.
    pub(super) fn must_end(&mut self) -> bool {
        self.is_ending |= self.watch.must_end_faults();
        self.is_ending
    }

    /// Notes the start or the end of a fault, and returns its time.
    pub(super) fn note_change(&mut self) -> Duration {
        self.last_change = self.site.started.elapsed();
        self.updates_at_change = lock(self.clients).updates;
        self.last_change
    }

    /// Waits for an update that was invoked after a time. Returns false if the limit comes before that and before the
    /// end of the faults.
    pub(super) fn await_update(&mut self, since: Duration, limit: Duration) -> Result<bool, Stop> {
        self.try_wait(limit, |runner| Ok(runner.must_end() || lock(runner.clients).served_at >= Some(since)))
    }

    pub(super) fn timeout(&self) -> Duration {
        Duration::from_millis(self.test.nemesis.timeout_ms)
    }

    /// Waits until a step is due.
    fn await_turn(&mut self, time_ms: u64, step: Step) -> Result<(), Stop> {
        let (Step::Begin(index) | Step::End(index)) = step;
        let pace = self.plan.faults[index].pace;
        let is_begin = step == Step::Begin(index);
        if is_begin && self.is_too_late(pace) {
            self.is_ending = true;
            return Ok(());
        }

        self.executed_ms = self.executed_ms.max(time_ms);
        if pace.ready {
            let start = Instant::now();
            self.await_ready()?;
            if is_begin && pace.start_after == 0 {
                self.clock = (self.clock + start.elapsed()).min(Duration::from_millis(time_ms));
            }
        }
        self.advance_clock(time_ms, if is_begin { pace.start_after } else { pace.end_after })?;
        let done = lock(self.clients).updates - self.updates_at_change;
        if !is_begin && pace.end_after >= MANY_UPDATES && done < pace.end_after {
            let (kind, wanted) = (self.plan.faults[index].kind, pace.end_after);
            self.notes.push(format!("A {kind} was to last for {wanted} updates, but had time for only {done}."));
        }
        self.await_progress()?;

        if is_begin && pace.ready && self.active.is_empty() && !self.must_end() {
            if self.plan.faults[index].when_serving {
                self.await_service()?;
                // A node that was overdue may have become ready meanwhile.
                self.are_nodes_ready()?;
            }
            self.examine_suspicion()?;
        }
        Ok(())
    }

    fn is_too_late(&mut self, pace: Pace) -> bool {
        let deadline = self.faults_start.unwrap_or_default() + Duration::from_millis(pace.deadline_ms);
        // Each fault adds unknown outcomes, and with too many of those the final check would be undecided.
        let is_hard = self.monitor.is_overwhelmed() && self.test.duration.is_none();
        if is_hard && pace.deadline_ms > 0 {
            self.notes.push("The faults ended early, since the history had become hard to check.".to_owned());
        }
        pace.deadline_ms > 0 && (is_hard || deadline <= self.site.started.elapsed())
    }

    /// Lets the plan's clock run until a time. It skips the rest after this number of updates, unless that is 0.
    fn advance_clock(&mut self, time_ms: u64, updates: u64) -> Result<(), Stop> {
        let target = Duration::from_millis(time_ms);
        let origin = self.clock;
        let length = target.saturating_sub(origin);
        let start = Instant::now();
        lock(self.clients).session.prefer_updates(updates >= MANY_UPDATES);

        loop {
            self.supervise()?;
            self.monitor_history()?;
            if self.plan.faults.is_empty() {
                self.examine_suspicion()?;
            }
            self.clock = origin + start.elapsed();
            self.set_burst(updates);

            let done = lock(self.clients).updates - self.updates_at_change;
            let is_hopeless = updates >= MANY_UPDATES
                && start.elapsed() >= self.timeout() * TRIAL_TIMEOUTS
                && is_out_of_reach(done, updates, start.elapsed(), length);
            if self.clock >= target || updates > 0 && done >= updates || is_hopeless || self.must_end() {
                break;
            }
            sleep(target.saturating_sub(self.clock).min(TICK / 2));
        }

        self.clock = target;
        lock(self.clients).session.prefer_updates(false);
        Ok(())
    }

    /// Keeps the clients from resting in the plan's bursts, and while it waits for updates that the system serves.
    pub(super) fn set_burst(&self, awaited_updates: u64) {
        let mut clients = lock(self.clients);
        let is_planned = self.plan.traffic.until_burst(self.clock.as_millis() as u64) == Some(0);
        let is_serving = clients.served_at >= Some(self.site.started.elapsed().saturating_sub(MAX_BURST_IN_STEP));
        let is_needed = awaited_updates >= MIN_UPDATES_FOR_BURST && is_serving;
        let is_allowed = !self.is_paced || clients.has_room_for_bursts();
        clients.burst_end = (is_allowed && (is_planned || is_needed)).then(|| Instant::now() + MAX_BURST_IN_STEP);
    }

    /// Waits until a system without faults completes an update. Further faults would only hide that it is stuck.
    fn await_service(&mut self) -> Result<(), Stop> {
        if self.await_update(self.last_change, self.timeout() / 4)? {
            return Ok(());
        }
        if self.test.nodes.each.len() == 1 {
            self.intervene()?;
        }
        if !self.await_update(self.last_change, self.timeout() * PATIENT_TIMEOUTS)? {
            self.finish_background()?;
            self.intervene()?;
            self.faults_end = Some(self.site.started.elapsed());
            self.recover()?;
            self.resume();
        }
        Ok(())
    }
}

/// Returns whether even a rate that is higher by half would not give the wanted updates within a limit.
fn is_out_of_reach(done: u64, wanted: u64, elapsed: Duration, limit: Duration) -> bool {
    3 * u128::from(done) * limit.as_millis() < 2 * u128::from(wanted) * elapsed.as_millis()
}

/// The time for which a burst goes on while the plan's clock stands still.
const MAX_BURST_IN_STEP: Duration = Duration::from_millis(500);
/// With fewer updates the clients keep their pace, so that some faults meet an idle node.
const MIN_UPDATES_FOR_BURST: u64 = 4;
/// Number of awaited updates from which the clients make few reads.
const MANY_UPDATES: u64 = 100;
/// The timeouts after which the rate of so many updates is judged.
const TRIAL_TIMEOUTS: u32 = 8;
