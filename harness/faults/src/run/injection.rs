//! Begins and ends the faults of a plan.

use super::commands::Repeated;
use super::{Runner, Stop};
use crate::cluster::ActiveFault;
use crate::config::StopMethod;
use crate::error::Error;
use crate::machine::Parts;
use crate::progress::{Progress, healthy_nodes, time_to_notice};
use crate::record::{InjectedFault, seconds};
use proofmark_base::lock;
use proofmark_scenario::run::describe;
use proofmark_scenario::{Fault, FaultKind};
use rustix::process::Signal;
use std::time::{Duration, Instant};

/// A fault that has begun and not ended.
pub(super) struct Active {
    /// Its index in `Runner::faults`.
    pub(super) number: usize,
    /// `None` for one of the user's own faults, and for one of a running disk or of clocks.
    pub(super) in_cluster: Option<ActiveFault>,
    /// Whether its victims are down, paused or cut off.
    pub(super) takes_out: bool,
    /// The commands of a graceful stop that have not succeeded, each with its node.
    pub(super) stopping: Vec<(String, Repeated)>,
}

impl Runner<'_> {
    /// Repeats the commands of graceful stops whose nodes still run.
    pub(super) fn advance_stops(&mut self) -> Result<(), Error> {
        for active in self.active.values_mut() {
            for (name, mut command) in std::mem::take(&mut active.stopping) {
                let is_running = self.cluster.process(&name).is_some_and(|process| !process.is_over());
                if is_running && !command.poll().map_err(|error| Error::new(format!("`stop` of {name}: {error}")))? {
                    active.stopping.push((name, command));
                }
            }
        }
        Ok(())
    }

    /// Leaves the faults in place while a majority is stalled that has had time to notice them, until that breaks the
    /// rule of progress. So a plan need not hold each fault for the whole limit.
    pub(super) fn await_progress(&mut self) -> Result<(), Stop> {
        let nemesis = &self.test.nemesis;
        let Some(limit) = nemesis.abilities.progress_ms.map(Duration::from_millis) else { return Ok(()) };
        let timeout = Duration::from_millis(nemesis.timeout_ms);
        let now = self.site.started.elapsed();
        let active: Vec<_> = self.active.values().map(|active| &self.faults[active.number].fault).collect();
        let is_noticed = !active.is_empty() && self.last_change + time_to_notice(timeout) <= now;
        if is_noticed && healthy_nodes(&nemesis.servers, &active).is_some() {
            let has_served = self.await_update(now.saturating_sub(timeout / 2), limit + timeout)?;
            if self.is_paced && !has_served && self.has_stalled(limit) {
                self.is_ending = true;
                self.confirm_lack_of_progress(limit + timeout)?;
            }
        }
        Ok(())
    }

    /// Returns whether the run has broken the rule of progress under its current faults.
    fn has_stalled(&self, limit: Duration) -> bool {
        let now = self.site.started.elapsed();
        let mut faults = self.faults.clone();
        for &number in self.active.values().map(|active| &active.number).chain(&self.begun_commands) {
            faults[number].end = now;
        }
        let clients = lock(self.clients);
        faults.extend(clients.pauses.iter().map(|pause| pause.as_fault(now)));
        let history = clients.session.snapshot();
        drop(clients);
        let stalls = Progress::of(&self.plain_record(history, faults, now), limit).stalls;
        stalls.iter().any(|(_, end)| *end > self.last_change)
    }

    pub(super) fn begin(&mut self, index: usize) -> Result<(), Stop> {
        let planned = self.plan.faults[index].clone();
        // These two kinds are properties of the crashes and of the failing disks.
        if self.site.lacks(&planned) || matches!(planned.kind, FaultKind::TornWrite | FaultKind::DiscardingSync) {
            return Ok(());
        }
        let fault = self.aim(&planned)?;
        // A disk that waits for its moment needs the crash.
        if self.is_ending && planned.moment().is_none() {
            return Ok(());
        }
        // The saved plan waits for the step that this run has chosen.
        if !fault.step.is_empty() {
            self.plan.faults[index].step.clone_from(&fault.step);
        }
        self.executed_ms = self.executed_ms.max(planned.start_ms + 1);
        if fault.kind.restarts() {
            self.note_stop(&fault);
        }
        let start = self.note_change();
        let stops_nodes = fault.kind.restarts() || fault.kind == FaultKind::Pause;
        let had_effect = stops_nodes && !self.is_covered(&fault);
        let spoils_disks = matches!(fault.kind, FaultKind::Crash | FaultKind::Corruption);
        self.announce(&fault, start, stops_nodes && !had_effect && !spoils_disks);
        if fault.kind == FaultKind::PauseClient {
            self.queue_pauses(&fault);
            return Ok(());
        }
        let number = self.faults.len();
        self.faults.push(InjectedFault::new(fault.clone(), start, start, had_effect));
        let takes_out = stops_nodes || fault.isolates(&self.test.nemesis.servers);
        let mut active = Active { number, in_cluster: None, takes_out, stopping: Vec::new() };
        match fault.kind {
            FaultKind::Command => {
                self.active.insert(index, active);
                return self.run_own(number, true);
            }
            FaultKind::Reset => return self.reset(number),
            FaultKind::GracefulStop | FaultKind::Upgrade => {
                active.in_cluster = Some(self.cluster.begin_stop(&fault.hosts));
                active.stopping = self.ask_to_stop(&fault);
            }
            FaultKind::Crash => {
                active.in_cluster = Some(self.cluster.begin_kill(&fault.hosts));
                self.lose_unsynced(number);
            }
            FaultKind::Corruption => {
                active.in_cluster = Some(self.cluster.begin_kill(&fault.hosts));
                self.damage_files(number);
            }
            _ if !Parts::of([&fault]).is_empty() => {
                self.machines(&fault.hosts).iter().for_each(|(_, machine)| machine.begin(number, &fault));
            }
            _ => active.in_cluster = Some(self.cluster.begin(&fault).map_err(Error::from)?),
        }
        self.active.insert(index, active);
        Ok(())
    }

    pub(super) fn end(&mut self, index: usize) -> Result<(), Stop> {
        let Some(number) = self.active.get(&index).map(|active| active.number) else { return Ok(()) };
        if matches!(self.faults[number].fault.kind, FaultKind::GracefulStop | FaultKind::Upgrade) {
            self.await_stop(index)?;
        }
        if self.is_paced {
            self.skip_steps();
        }
        self.faults[number].end = self.note_change();
        if self.active[&index].takes_out {
            let fault = self.faults[number].fault.clone();
            for name in fault.victims(&self.test.nemesis.servers) {
                self.note_return(name, fault.kind.restarts());
            }
        }
        match self.active.remove(&index).and_then(|active| active.in_cluster) {
            Some(active) => {
                let InjectedFault { fault, had_effect, .. } = &mut self.faults[number];
                let impact = self.cluster.end(active);
                let impact = impact.map_err(|error| Error::new(format!("after the {}: {error}", describe(fault))))?;
                *had_effect |= !impact.traffic.is_empty();
                Ok(())
            }
            None if self.faults[number].fault.kind == FaultKind::Command => self.run_own(number, false),
            None => {
                self.end_on_machines(number);
                Ok(())
            }
        }
    }

    fn announce(&self, fault: &Fault, start: Duration, is_covered: bool) {
        let what = match fault.kind {
            FaultKind::PauseClient if !fault.step.is_empty() => {
                format!("client pause of the next client that waits for its `{}`", fault.step)
            }
            FaultKind::PauseClient if lock(self.clients).has_locks() => {
                "client pause of the lock's next holder".to_owned()
            }
            _ => describe(fault),
        };
        let length = match Duration::from_millis(fault.end_ms - fault.start_ms) {
            _ if is_covered => " (no effect: earlier faults cover it)".to_owned(),
            Duration::ZERO => String::new(),
            length if fault.pace.end_after > 0 => format!(", for up to {}", seconds(length)),
            length => format!(", for {}", seconds(length)),
        };
        self.watch.progress(&format!("{:>9}  {what}{length}", seconds(start)));
    }

    /// Leaves a pause to the thread of each client that it hits.
    fn queue_pauses(&self, fault: &Fault) {
        let clients = &mut lock(self.clients);
        let hits_next = clients.has_locks() || !fault.step.is_empty();
        for host in if hits_next { &fault.hosts[..1] } else { &fault.hosts } {
            let mut pause = fault.clone();
            pause.hosts = vec![host.clone()];
            clients.waiting_pauses.push((pause, Instant::now()));
        }
    }

    /// Records the pauses for which no client was ready as faults without effect.
    pub(super) fn drop_waiting_pauses(&mut self) {
        let now = self.site.started.elapsed();
        let missed = |(fault, _)| InjectedFault::new(fault, now, now, false);
        self.faults.extend(lock(self.clients).waiting_pauses.drain(..).map(missed));
    }

    fn reset(&mut self, number: usize) -> Result<(), Stop> {
        let (network, fault) = (&self.site.network, self.faults[number].fault.clone());
        // Clients that connect for each request have no connection most of the time.
        let has_hit = |_: &_| network.reset(&fault.hosts, &fault.peers).is_ok_and(|effect| !effect.is_empty());
        let had_effect = self.wait(RESET_PATIENCE, has_hit)?;
        let now = self.site.started.elapsed();
        self.faults[number] = InjectedFault::new(fault, now, now, had_effect);
        Ok(())
    }

    /// Signals the nodes of a graceful stop or an upgrade. Returns the commands of those that have one instead.
    fn ask_to_stop(&mut self, fault: &Fault) -> Vec<(String, Repeated)> {
        let mut commands = Vec::new();
        for (index, node) in self.test.nodes.each.iter().enumerate() {
            let name = self.site.name(index);
            if !fault.hosts.iter().any(|host| host == name) {
                continue;
            }
            if let (FaultKind::Upgrade, Some(command)) = (fault.kind, &node.upgrade) {
                self.cluster.set_launch(name, self.site.of_start(index, command));
            }
            let Some(process) = self.cluster.process(name) else { continue };
            match &node.stop {
                Some(StopMethod::Command(command)) => {
                    commands.push((name.to_owned(), Repeated::new(self.site.of_user(index, command))));
                }
                Some(StopMethod::Signal(signal)) => process.signal(*signal),
                None => process.signal(Signal::TERM),
            }
        }
        commands
    }

    /// Gives the nodes of the plan's fault with this index time to finish their graceful stop, and kills those that do
    /// not.
    fn await_stop(&mut self, index: usize) -> Result<(), Stop> {
        let number = self.active[&index].number;
        let names = self.faults[number].fault.hosts.clone();
        // A paused node could not stop. If its pause lasts, that goes on after its start.
        for name in &names {
            if let Some(process) = self.cluster.process(name) {
                process.resume();
            }
        }
        let running = |runner: &mut Self| {
            let is_running = |name: &&String| runner.cluster.process(name).is_some_and(|process| !process.is_over());
            names.iter().filter(is_running).cloned().collect::<Vec<_>>()
        };
        let (start, slow) = (self.site.started.elapsed(), running(self));
        self.try_wait(GRACE, |runner| Ok(running(runner).is_empty()))?;
        let (end, stubborn) = (self.site.started.elapsed(), running(self));
        self.cluster.kill(&names);
        if !stubborn.is_empty() {
            self.note_kill(index, stubborn, end);
        } else if start + SLOW_STOP <= end {
            let (slow, start, end) = (slow.join(", "), seconds(start), seconds(end));
            self.notes.push(format!("The plan waited from {start} to {end} for the stop of {slow}."));
        }
        Ok(())
    }

    /// Records that a graceful stop has ended with a kill of these nodes.
    fn note_kill(&mut self, index: usize, nodes: Vec<String>, at: Duration) {
        let Active { number, stopping, .. } = &self.active[&index];
        for name in &nodes {
            let failing = stopping.iter().find(|(node, _)| node == name);
            let cause = failing.map_or(format!("it had not stopped {GRACE:?} after its fault"), |(_, command)| {
                command.problem("its command `stop`", GRACE) + "; see the log of `commands`"
            });
            self.notes.push(format!("{name} was killed at {}: {cause}.", seconds(at)));
        }
        let stop = &mut self.faults[*number];
        stop.had_effect &= nodes.len() < stop.fault.hosts.len();
        let kill = InjectedFault::unplanned_kill(nodes, stop.fault.end_ms, at);
        self.faults.push(kill);
    }

    /// Returns whether active faults keep all nodes of this one down or paused for as long as it would.
    fn is_covered(&self, fault: &Fault) -> bool {
        let covers = |other: &Fault| {
            let is_as_strong = other.kind == fault.kind || other.kind.restarts() && fault.kind != FaultKind::Upgrade;
            is_as_strong && other.end_ms >= fault.end_ms
        };
        let covering = || self.active.values().map(|it| &self.faults[it.number].fault).filter(|other| covers(other));
        fault.hosts.iter().all(|host| covering().any(|other| other.hosts.contains(host)))
    }
}

/// The time for which a reset waits for a connection.
const RESET_PATIENCE: Duration = Duration::from_millis(500);
/// The wait for a stop from which the report mentions it.
const SLOW_STOP: Duration = Duration::from_secs(2);
/// The time that a node still gets to stop when its fault ends.
const GRACE: Duration = Duration::from_secs(10);
