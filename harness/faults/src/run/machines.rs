//! The disk and clock faults, and the nodes that stop because of them.

use super::{Runner, Stop};
use crate::error::Error;
use crate::gaps::{OUTSIDE_DATA, REFUSED_IO, UNMOVED_TIMER, UNRELIABLE_TRACING};
use crate::machine::Machine;
use crate::record::{Death, InjectedFault, seconds};
use proofmark_base::gaps::Gap;
use proofmark_base::lock;
use proofmark_scenario::{Fault, FaultKind, Moment, Rng};
use std::thread::sleep;
use std::time::{Duration, Instant};

impl<'a> Runner<'a> {
    /// Returns the machines of these nodes, each with its name.
    pub(super) fn machines(&self, names: &[String]) -> Vec<(&'a str, &'a Machine)> {
        let all = self.test.nemesis.servers.iter().zip(&self.site.machines);
        all.filter(|(name, _)| names.contains(name)).map(|(name, machine)| (name.as_str(), machine)).collect()
    }

    /// Waits until a victim of a crash has come to a moment, and returns whether one has. It goes no further.
    pub(super) fn await_moment(&mut self, fault: &Fault, moment: Moment) -> Result<bool, Stop> {
        let machines = self.machines(&fault.hosts);
        let mut skipped = 0;
        if fault.pace.step_within > 0 {
            if fault.hosts.iter().all(|name| self.cluster.process(name).is_none()) {
                return Ok(false);
            }
            // A recovery or a commit has several such moments, and the first is not the only one that matters.
            let mut rng = Rng::of(self.plan.seed, &[MOMENTS, fault.start_ms]);
            let bound = 1 << rng.below(if matches!(moment, Moment::BeforeSync | Moment::AfterSync) { 4 } else { 2 });
            skipped = rng.below(bound);
        }
        for (_, machine) in &machines {
            machine.set_trap(moment, skipped);
        }

        let mut wait = self.begin_step_wait(fault);
        let deadline = Instant::now() + self.timeout();
        while Instant::now() < deadline {
            self.supervise()?;
            if machines.iter().any(|(_, machine)| machine.is_frozen()) {
                // The other threads get time to answer clients.
                sleep(2 * MOMENT_POLL);
                return Ok(true);
            }
            if self.is_step_unlikely(&mut wait)? {
                break;
            }
            sleep(MOMENT_POLL);
        }
        Ok(false)
    }

    /// Ends the fault with this number on the machines that have it.
    pub(super) fn end_on_machines(&mut self, number: usize) {
        for (name, machine) in self.machines(&self.test.nemesis.servers) {
            if let Some(ended) = machine.end(number) {
                let fault = &mut self.faults[number];
                fault.had_effect |= ended.had_effect;
                fault.losses.extend(ended.losses.iter().map(|loss| format!("{name} lost {loss} in a failed sync")));
            }
        }
    }

    /// Undoes the unsynced changes of the victims of the crash with this number, which have just been killed.
    pub(super) fn lose_unsynced(&mut self, number: usize) {
        let machines = self.machines(&self.faults[number].fault.hosts);
        let crash = &mut self.faults[number];
        for (name, machine) in machines {
            crash.losses.extend(machine.crash().iter().map(|loss| format!("{name} lost {loss}")));
        }
        crash.had_effect |= !crash.losses.is_empty();
    }

    /// Damages files of the victims of the corruption with this number, which have just been killed. If it spares some
    /// of them, it is recorded as a kill of all, and a corruption of those that it has damaged.
    pub(super) fn damage_files(&mut self, number: usize) {
        let InjectedFault { fault, start, .. } = &self.faults[number];
        let mut corruption = InjectedFault::new(fault.clone(), *start, *start, true);
        for (name, machine) in self.machines(&std::mem::take(&mut corruption.fault.hosts)) {
            if (machine.is_damaged() || self.can_damage_another())
                && let Some(damage) = machine.damage(&fault.file)
            {
                corruption.fault.hosts.push(name.to_owned());
                corruption.losses.push(format!("on {name}, {damage}"));
            }
        }
        if corruption.fault.hosts.len() == fault.hosts.len() {
            self.faults[number] = corruption;
        } else {
            let kill = &mut self.faults[number].fault;
            kill.kind = FaultKind::Kill;
            kill.file.clear();
            self.faults.extend((!corruption.losses.is_empty()).then_some(corruption));
        }
    }

    /// Returns whether a node that has ended has behaved well, since its disk has failed or its data is damaged.
    pub(super) fn excuses(&mut self, Death { node, at, status, .. }: &Death) -> bool {
        let Some(&(name, machine)) = self.machines(std::slice::from_ref(node)).first() else { return false };
        let stop = format!("{name} stopped at {} ({status})", seconds(*at));
        if machine.has_failed() {
            self.notes.push(format!("{stop}, after a disk error."));
            self.awaiting_repair.push((name, machine));
        } else if machine.is_damaged() {
            self.notes.push(format!("{stop}, with damaged data. The run went on without it."));
            self.give_up(name);
        } else {
            return false;
        }
        true
    }

    /// Starts the nodes that have stopped after an error of their disk, if that works again.
    pub(super) fn restart_repaired(&mut self) -> Result<(), Error> {
        let repaired: Vec<_> = self.awaiting_repair.extract_if(.., |(_, machine)| !machine.is_failing()).collect();
        for (name, _) in repaired {
            self.cluster.restart(name)?;
            self.note_return(name, true);
        }
        Ok(())
    }

    /// Does what an operator would do for a system that does not recover. A node may stop serving instead of ending.
    /// Returns whether there was anything to do.
    pub(super) fn intervene(&mut self) -> Result<bool, Error> {
        let mut has_acted = false;
        for (name, machine) in self.machines(&self.test.nemesis.servers) {
            if self.cluster.process(name).is_none() || !machine.is_damaged() && !machine.has_failed() {
                continue;
            }
            let now = self.site.started.elapsed();
            self.cluster.kill(&[name.to_owned()]);
            self.faults.push(InjectedFault::unplanned_kill(vec![name.to_owned()], 0, now));
            let sentence = format!("The system had not recovered at {}, so {name}", seconds(now));
            if machine.has_failed() {
                self.notes.push(format!("{sentence} was restarted, since its disk had failed."));
                self.cluster.restart(name)?;
            } else {
                self.notes.push(format!("{sentence} was taken out, since its data is damaged."));
                self.give_up(name);
            }
            has_acted = true;
        }
        Ok(has_acted)
    }

    /// Returns the gaps for what the machines could not follow.
    pub(super) fn gaps_of_machines(&self) -> Vec<Gap> {
        let [mut unfollowed, mut outside, mut timers, mut refused] = [const { Vec::new() }; 4];
        for (name, machine) in self.machines(&self.test.nemesis.servers) {
            let remarks = machine.remarks();
            if let Some(reason) = remarks.unfollowed {
                unfollowed.push(format!("the disk faults and clock faults of {name} are not reliable: {reason}"));
            }
            if let Some(file) = remarks.synced_elsewhere {
                outside.push(format!("{name} has synced {}, which is not in its directory", file.display()));
            }
            if let Some(error) = machine.timer_error() {
                timers.push(format!("a timerfd of {name} has not followed a clock jump: {error}"));
            }
            for call in remarks.refused {
                refused.push(format!("{name} got `ENOSYS` from `{call}`, since such I/O cannot be traced"));
            }
        }

        let kinds =
            [(UNRELIABLE_TRACING, unfollowed), (OUTSIDE_DATA, outside), (UNMOVED_TIMER, timers), (REFUSED_IO, refused)];
        kinds
            .into_iter()
            .filter(|(_, reasons)| !reasons.is_empty())
            .map(|(kind, reasons)| kind.gap(reasons.join("; ")))
            .collect()
    }

    /// Returns whether the damaged nodes would still be a minority with one more.
    fn can_damage_another(&self) -> bool {
        let machines = &self.site.machines;
        let damaged = machines.iter().filter(|machine| machine.is_damaged()).count();
        damaged < self.test.most_damaged && 2 * (damaged + 1) < machines.len()
    }

    /// Goes on without a node, and without the clients that know only that node.
    fn give_up(&mut self, name: &str) {
        self.cluster.retire(name);
        let session = &mut lock(self.clients).session;
        for (client, _) in self.site.known_nodes().iter().enumerate().filter(|(_, nodes)| **nodes == [name]) {
            session.excuse(client);
        }
    }
}

/// The key of the random stream.
const MOMENTS: u64 = 4;
const MOMENT_POLL: Duration = Duration::from_millis(1);
