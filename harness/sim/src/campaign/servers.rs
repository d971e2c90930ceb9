//! Starts, stops, pauses and restarts servers.

use crate::campaign::cluster::Main;
use crate::faults::schedule::Injection;
use crate::kernel::event::{EventKind, Status};
use crate::kernel::failure::{Failure, Moment};
use crate::kernel::network::Network;
use crate::kernel::process::Process;
use crate::kernel::world::{self, World};
use proofmark_scenario::FaultKind;
use proofmark_scenario::run::Rule;
use std::rc::Rc;

/// A host that runs a server.
pub(crate) struct Server {
    host: usize,
    main: Main,
    status: Status,
    /// It exists while the status is `Running` or `Stopping`.
    process: Option<Process>,
    /// The time at which a process that was asked to stop is killed.
    grace_end_ms: u64,
}

impl Server {
    pub(crate) fn start(host: usize, main: Main) -> Self {
        let mut server = Self { host, main, status: Status::Running, process: None, grace_end_ms: 0 };
        server.start_process();
        server
    }

    /// Applies the active faults.
    pub(crate) fn inject(&mut self, network: &mut Network) {
        if self.status == Status::Running && world::with(|world| world.faults.is_calm()) {
            return;
        }
        let status = world::with(|world| self.next_status(world));
        if status != self.status {
            self.change(status, network);
        } else if self.process.is_some() {
            world::with(|world| world.hosts[self.host].clock.skew(world.now_ms, &mut world.faults, self.host));
        }
    }

    /// Runs the process for a millisecond, unless it is paused.
    pub(crate) fn tick(&self) {
        let is_paused =
            || world::with(|world| world.faults.server_fault(FaultKind::Pause, self.host).map(Injection::fire));
        if let Some(process) = &self.process
            && is_paused().is_none()
        {
            process.tick();
        }
    }

    /// Stops a process whose `main` has returned. That is a failure unless its disk or a signal is the cause.
    pub(crate) fn reap(&mut self, network: &mut Network) -> Result<(), Failure> {
        let Some(reason) = world::with(|world| world.hosts[self.host].exit.take()) else { return Ok(()) };
        world::with(|world| world.record(self.host, EventKind::Exit(reason.clone())));
        if let Some(process) = self.process.take_if(|_| self.status == Status::Stopping) {
            process.finish();
        } else if !world::with(|world| world.hosts[self.host].has_disk_error) {
            let name = world::with(|world| world.roster.names[self.host].clone());
            let failure = Failure::new(Rule::Exit, format!("{name} exited although its disk works: {reason}"));
            let moment = Some(Moment::now(self.host).into());
            return Err(Failure { moment, origin: reason.replace(char::is_numeric, "").into(), ..failure });
        }
        self.change(Status::Exited, network);
        Ok(())
    }

    pub(crate) fn end_process(&mut self) {
        if let Some(process) = self.process.take() {
            process.kill();
        }
    }

    fn start_process(&mut self) {
        let (host, main) = (self.host, Rc::clone(&self.main));
        let main = async move {
            let reason = main().await;
            world::with(|world| world.hosts[host].exit = Some(reason));
        };
        self.process = Some(Process::start(host, Box::pin(main)));
    }

    fn next_status(&mut self, world: &mut World) -> Status {
        let status = self.status;
        if let Some(fault) = world.faults.server_fault(FaultKind::Crash, self.host) {
            fault.has_fired |= status != Status::Crashed;
            return Status::Crashed;
        }
        if let Some(fault) = world.faults.server_fault(FaultKind::Kill, self.host) {
            fault.has_fired |= status != Status::Killed;
            return Status::Killed;
        }
        if status == Status::Stopping {
            return if world.now_ms < self.grace_end_ms { Status::Stopping } else { Status::Killed };
        }
        if let Some(fault) = world.faults.server_fault(FaultKind::GracefulStop, self.host) {
            fault.has_fired |= status == Status::Running;
            let index = fault.index;
            return match status {
                Status::Running => self.ask_to_stop(world, index),
                Status::Crashed => Status::Killed,
                down => down,
            };
        }
        let mut has = |kind| world.faults.server_fault(kind, self.host).is_some();
        let waits = status == Status::Exited && (has(FaultKind::FailingDisk) || has(FaultKind::FullDisk));
        if waits { Status::Exited } else { Status::Running }
    }

    /// Begins the graceful stop that has this index in the plan.
    fn ask_to_stop(&mut self, world: &mut World, fault: usize) -> Status {
        if !world.hosts[self.host].signals.ask_to_stop(&mut world.wakers) {
            return Status::Killed;
        }
        world.faults.injections[fault].has_signalled = true;
        self.grace_end_ms = world.now_ms + world.options.grace_ms;
        world.faults.delayed_until_ms = world.faults.delayed_until_ms.max(self.grace_end_ms);
        Status::Stopping
    }

    fn change(&mut self, status: Status, network: &mut Network) {
        self.status = status;
        world::with(|world| {
            world.hosts[self.host].is_crashed = status == Status::Crashed;
            if status == Status::Crashed {
                world.device(self.host).lose_power();
            }
            world.record(self.host, EventKind::Server(status));
        });
        match status {
            Status::Running => self.start_process(),
            Status::Stopping => {}
            Status::Killed | Status::Exited | Status::Crashed => self.end_process(),
        }
        world::with(|world| {
            if status == Status::Crashed {
                network.lose_unsent(self.host, world);
            }
            network.collect(world);
        });
    }
}
