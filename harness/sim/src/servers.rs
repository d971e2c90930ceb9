//! Starts, stops and restarts servers, and advances their clocks.

use crate::FaultKind;
use crate::cluster::Server;
use crate::event::EventKind;
use crate::network::{Cause, Network};
use crate::run::Failure;
use crate::world::{self, World};
use proofmark_scenario::run::Rule;
use std::cell::Cell;
use std::future::{pending, poll_fn};
use std::mem::take;
use std::rc::Rc;
use std::task::Poll;
use std::time::Duration;
use tokio::runtime::Handle;
use turmoil::Sim;

/// The process of a server.
pub(crate) struct Process {
    host: usize,
    name: String,
    /// turmoil's software for the host reads it when it starts.
    status: Rc<Cell<Status>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    Running,
    /// The host is up without the process, so it refuses connections and keeps its unsynced writes.
    Killed,
    /// Like `Killed`, until the disk works again.
    Exited,
    Crashed,
}

impl Process {
    pub(crate) fn start(sim: &mut Sim, host: usize, name: &str, main: Server) -> Self {
        let status = Rc::new(Cell::new(Status::Running));
        let process = Self { host, name: name.to_owned(), status: Rc::clone(&status) };
        sim.host(name, move || {
            let main = (status.get() == Status::Running).then(|| main());
            world::with(|world| world.hosts[host].runtime = Some(Handle::current().id()));
            async move {
                if let Some(main) = main {
                    tokio::task::spawn_local(advance_clock(host));
                    let reason = main.await;
                    world::with(|world| world.hosts[host].exit = Some(reason));
                }
                pending().await
            }
        });
        process
    }

    /// Applies the active faults.
    pub(crate) fn inject(&self, sim: &mut Sim, network: &mut Network) {
        if self.status.get() == Status::Running && world::with(|world| world.is_calm()) {
            return;
        }
        let status = world::with(|world| self.next_status(world));
        if status != self.status.get() {
            self.change(status, sim, network);
        } else if status == Status::Running {
            world::with(|world| self.skew_clock(world));
        }
    }

    /// Stops a process whose `main` has returned. That is a failure unless its disk is the cause.
    pub(crate) fn reap(&self, sim: &mut Sim, network: &mut Network) -> Result<(), Failure> {
        let Some(reason) = world::with(|world| world.hosts[self.host].exit.take()) else { return Ok(()) };
        world::with(|world| world.record(self.host, EventKind::Exit(reason.clone())));
        if !world::with(|world| world.hosts[self.host].has_disk_error) {
            let failure = Failure::new(Rule::Exit, format!("{} exited although its disk works: {reason}", self.name));
            return Err(Failure { origin: reason.replace(char::is_numeric, "").into(), ..failure });
        }
        self.change(Status::Exited, sim, network);
        Ok(())
    }

    fn next_status(&self, world: &mut World) -> Status {
        let status = self.status.get();
        if let Some(fault) = world.server_fault(FaultKind::Crash, self.host) {
            fault.has_fired |= status != Status::Crashed;
            return Status::Crashed;
        }
        if let Some(fault) = world.server_fault(FaultKind::Kill, self.host) {
            fault.has_fired |= status != Status::Killed;
            return Status::Killed;
        }
        let mut has = |kind| world.server_fault(kind, self.host).is_some();
        let waits = status == Status::Exited && (has(FaultKind::FailingDisk) || has(FaultKind::FullDisk));
        if waits { Status::Exited } else { Status::Running }
    }

    fn change(&self, status: Status, sim: &mut Sim, network: &mut Network) {
        self.status.set(status);
        let is_crashed = status == Status::Crashed;
        world::with(|world| {
            let host = &mut world.hosts[self.host];
            (host.runtime, host.is_crashed, host.has_disk_error, host.clock_gain_ms) = (None, is_crashed, false, 0);
            if is_crashed {
                self.lose_power(world);
            }
            world.record(self.host, EventKind::Server(status));
        });
        world::drop_tasks(|| if is_crashed { sim.crash(self.name.as_str()) } else { sim.bounce(self.name.as_str()) });
        world::with(|world| {
            network.collect(sim, world, if is_crashed { Cause::Crash(self.host) } else { Cause::Kill });
        });
    }

    fn lose_power(&self, world: &mut World) {
        let torn = world.faults.iter().position(|fault| fault.kind == FaultKind::TornWrite);
        let tearing = torn.map(|_| world.rng(self.host));
        let unsynced = world.hosts[self.host].disk.crash(tearing);
        if unsynced.has_directories {
            world.record(self.host, EventKind::Status("has unsynced changes of a directory"));
        }
        for path in unsynced.files {
            world.record(self.host, EventKind::Unsynced(path));
        }
        if let Some(fault) = torn.filter(|_| unsynced.is_torn) {
            world.faults[fault].has_fired = true;
        }
    }

    fn skew_clock(&self, world: &mut World) {
        let now_ms = world.now_ms;
        let mut gain_ms = world.server_fault(FaultKind::ClockJump, self.host).map_or(0, world::Injection::fire);
        if let Some(fault) = world.server_fault(FaultKind::ClockDrift, self.host)
            && (now_ms - fault.start_ms + 1).is_multiple_of(100)
        {
            fault.has_fired = true;
            gain_ms += 1;
        }
        let host = &mut world.hosts[self.host];
        host.clock_gain_ms += gain_ms;
        host.clock_lead_ms += gain_ms;
        if let Some(task) = host.clock_task.take_if(|_| gain_ms > 0) {
            task.wake();
        }
    }
}

/// Advances the clock of a host whenever a fault requires it. Only a task of its runtime can do that.
async fn advance_clock(host: usize) {
    loop {
        let gain = poll_fn(|context| {
            world::with(|world| {
                let host = &mut world.hosts[host];
                host.clock_task = Some(context.waker().clone());
                if host.clock_gain_ms > 0 { Poll::Ready(take(&mut host.clock_gain_ms)) } else { Poll::Pending }
            })
        });
        // This ends turmoil's step of 1 ms, which would have advanced the clock too.
        tokio::time::advance(Duration::from_millis(gain.await + 1)).await;
    }
}
