//! Takes the hosts of a run through its phases, one millisecond at a time.

use crate::campaign::clients::Clients;
use crate::campaign::cluster::{Check, Client, Cluster};
use crate::campaign::servers::Server;
use crate::campaign::simulation::Simulation;
use crate::kernel::event::EventKind;
use crate::kernel::failure::Failure;
use crate::kernel::network::Network;
use crate::kernel::process::Process;
use crate::kernel::{guard, world};
use proofmark_scenario::run::{Phase, Rule, Settings};
use std::mem::take;
use std::rc::Rc;
use std::time::Duration;

/// The parts of a run that is under way.
pub(crate) struct Driver<'a> {
    network: Network,
    servers: Vec<Server>,
    /// The processes of the clients.
    processes: Vec<Process>,
    clients: &'a Rc<Clients>,
    invariants: Vec<Check>,
}

impl<'a> Driver<'a> {
    pub(crate) fn new(clients: &'a Rc<Clients>) -> Self {
        let (network, servers, processes, invariants) = Default::default();
        Self { network, servers, processes, clients, invariants }
    }

    pub(crate) fn start(&mut self, cluster: &mut Cluster, client: Option<&Client>) {
        self.invariants = take(&mut cluster.invariants);
        self.servers
            .extend(take(&mut cluster.servers).into_iter().enumerate().map(|(host, it)| Server::start(host, it)));
        let Some(client) = client else { return };
        for index in 0..cluster.client_names.len() {
            let main = cluster.start_client(client, index, Rc::clone(self.clients));
            self.processes.push(Process::start(self.servers.len() + index, main));
        }
    }

    pub(crate) fn drive(&mut self, duration_ms: u64, simulation: &Simulation) -> Result<(), Failure> {
        (0..duration_ms).try_for_each(|_| self.step())?;
        let session = &self.clients.session;
        let aftermath_ms = world::with(|world| world.faults.delayed_until_ms.saturating_sub(world.now_ms));
        if self.processes.is_empty() {
            // No client shows when the servers have recovered, so they get the whole time.
            world::with(|world| world.record(None, EventKind::Status(FAULTS_END)));
            return (0..aftermath_ms + simulation.recovery_ms() + simulation.quiet_ms()).try_for_each(|_| self.step());
        }

        session.borrow_mut().end_faults(Settings {
            aftermath: Duration::from_millis(aftermath_ms),
            recovery: Duration::from_millis(simulation.recovery_ms()),
            quiet: Duration::from_millis(simulation.quiet_ms()),
            allows_starvation: false,
        });
        let mut begun = Some(Phase::Recovery);
        loop {
            let status = match begun {
                Some(Phase::Recovery) => Some(FAULTS_END),
                Some(Phase::Draining) => Some("the workload ends"),
                Some(Phase::Quiet) => Some("the clients are idle"),
                Some(Phase::Final) => Some("the final requests begin"),
                Some(Phase::Over) => return Ok(()),
                Some(Phase::Faults) | None => None,
            };
            if let Some(text) = status {
                world::with(|world| world.record(None, EventKind::Status(text)));
            } else {
                self.step()?;
                session.borrow_mut().pass(Duration::from_millis(1));
            }
            begun = session.borrow_mut().next_phase()?;
        }
    }

    pub(crate) fn end_processes(&mut self) {
        self.servers.iter_mut().for_each(Server::end_process);
        self.processes.drain(..).for_each(Process::kill);
    }

    /// Simulates one millisecond.
    fn step(&mut self) -> Result<(), Failure> {
        let Self { network, servers, processes, .. } = self;
        world::with(|world| {
            world.shared.check_memory();
            world.update_faults();
            world.stack().reset_connections();
        });
        for server in &mut *servers {
            server.inject(network);
        }
        world::with(|world| network.release(world));
        servers.iter().for_each(Server::tick);
        processes.iter().for_each(Process::tick);
        world::with(|world| network.collect(world));
        // The caller learns the cause by other means.
        if guard::has_panicked() || world::with(|world| world.shared.escape.get().is_some()) {
            return Err(Failure::new(Rule::Panic, String::new()));
        }
        servers.iter_mut().try_for_each(|server| server.reap(network))?;
        check_all(&mut self.invariants)?;
        world::with(|world| {
            world.now_ms += 1;
            world.shared.heartbeat.beat(world.now_ms);
        });
        Ok(())
    }
}

/// Returns the first of the checks that fails, or else a violation that was reported.
pub(crate) fn check_all(checks: &mut [Check]) -> Result<(), Failure> {
    for Check { name, holds } in checks {
        holds().map_err(|text| Failure::new(Rule::Check(name.clone()), text))?;
    }
    world::with(|world| world.test.violation.take()).map_or(Ok(()), Err)
}

const FAULTS_END: &str = "the phase without faults begins";
