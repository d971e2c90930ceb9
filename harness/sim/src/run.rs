//! Runs one plan, and checks the result.

use crate::aim::Aiming;
use crate::clients::Clients;
use crate::cluster::{Check, Client, Cluster};
use crate::event::{Event, EventKind};
use crate::guard::{self, Heartbeat};
use crate::network::{Cause, Network};
use crate::servers::Process;
use crate::world::{self, World};
use crate::{FaultKind, Plan, Simulation, net};
use proofmark_history::{CheckResult, Limits, Outcome, RecordedHistory, durability};
use proofmark_scenario::run::{self, Ending, Errors, Evidence, Finding, Phase, Rule, Settings};
use proofmark_scenario::{Aim, Nemesis};
use std::backtrace::Backtrace;
use std::mem::take;
use std::num::NonZero;
use std::rc::Rc;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, UNIX_EPOCH};
use tokio::runtime::Handle;
use turmoil::Sim;

/// A finished run.
pub(crate) struct Run {
    pub(crate) plan: Plan,
    pub(crate) hosts: Vec<String>,
    pub(crate) events: Vec<Event>,
    pub(crate) history: RecordedHistory,
    pub(crate) errors: Errors,
    pub(crate) checked: CheckResult,
    /// The findings of the history, and the reason why the trace is undecided.
    pub(crate) findings: Vec<Finding>,
    /// The likeliest cause among the rules that the run breaks.
    pub(crate) failure: Option<Failure>,
    pub(crate) further_failures: Vec<Failure>,
    /// Whether each fault of the plan has changed the run.
    pub(crate) fired: Vec<bool>,
    /// The step of each fault that this run has added to its plan.
    pub(crate) aimed: Vec<&'static str>,
    pub(crate) trace: CheckedTrace,
}

/// The result for the trace that the program has recorded, except a failure.
#[derive(Default)]
pub(crate) struct CheckedTrace {
    /// The reason why it is neither valid nor wrong.
    pub(crate) undecided: Option<String>,
    /// The files to save, each with its extension.
    pub(crate) files: Vec<(&'static str, String)>,
}

/// A [`run::Failure`] with its place in the simulation.
pub(crate) struct Failure {
    pub(crate) rule: Rule,
    pub(crate) explanation: Vec<String>,
    /// The operations that show it.
    pub(crate) operations: Vec<usize>,
    /// The event that shows it.
    pub(crate) event: Option<usize>,
    /// The source line of a panic, or the reason of an exit. Shrinking keeps it.
    pub(crate) origin: Box<str>,
    pub(crate) backtrace: Option<Box<Backtrace>>,
}

/// The parts of a run that is under way.
struct Driver<'a> {
    sim: Sim<'static>,
    network: Network,
    processes: Vec<Process>,
    clients: &'a Rc<Clients>,
    invariants: Vec<Check>,
    heartbeat: &'a Heartbeat,
}

impl Run {
    /// Runs a valid plan.
    pub(crate) fn of(simulation: &Simulation, plan: &Plan) -> Self {
        Self::watch(simulation, plan.clone(), None)
    }

    /// Runs the plan of a seed, and adds the faults that aim at the steps of the program.
    pub(crate) fn of_seed(simulation: &Simulation, nemesis: &Nemesis, seed: u64) -> Self {
        Self::watch(simulation, nemesis.plan(seed), Some(nemesis.aim(seed)))
    }

    fn watch(simulation: &Simulation, plan: Plan, aim: Option<Aim>) -> Self {
        let copy = simulation.clone();
        let latest = Arc::new(Mutex::new(plan.clone()));
        let aiming = aim.map(|aim| Aiming { aim, plan: Arc::clone(&latest) });
        let execute = move |heartbeat: &Heartbeat| Self::execute(&copy, plan, aiming, heartbeat);
        guard::watch(simulation.watchdog, execute).unwrap_or_else(|now_ms| {
            let plan = latest.lock().unwrap_or_else(PoisonError::into_inner).clone();
            let text = format!(
                "Simulated time stands still at {now_ms} ms. A task or a check blocks its thread, or loops without \
                 waiting for a timer or a message. If it only computes for long, raise `Simulation::watchdog`."
            );
            Self { failure: Some(Failure::new(Rule::Hang, text)), ..Self::empty(plan, Vec::new()) }
        })
    }

    fn empty(plan: Plan, hosts: Vec<String>) -> Self {
        Self {
            plan,
            hosts,
            events: Vec::new(),
            history: RecordedHistory::default(),
            errors: Errors::new(),
            checked: CheckResult::valid(),
            findings: Vec::new(),
            failure: None,
            further_failures: Vec::new(),
            fired: Vec::new(),
            aimed: Vec::new(),
            trace: CheckedTrace::default(),
        }
    }

    fn execute(simulation: &Simulation, plan: Plan, aiming: Option<Aiming>, heartbeat: &Heartbeat) -> Self {
        let mut cluster = Cluster::new(plan.seed, &*simulation.setup);
        let mut run = Self::empty(plan, cluster.host_names());
        World::install(&run.plan, &run.hosts, simulation.kinds.contains(&FaultKind::FailingDisk), aiming);
        let (workload, client) = cluster.clients.take().expect("a cluster has clients");
        let clients = Rc::new(Clients::new(workload, &cluster, simulation, &run.plan.traffic));
        let mut driver = None;
        let ended = guard::catch(&run.hosts, || {
            let driver = driver.insert(Driver::new(&mut cluster, &client, &clients, &run.plan, heartbeat));
            driver.drive(run.plan.duration_ms, simulation)
        });
        // A panic or an exit may have followed a reported violation in the same millisecond.
        let ended = check_all(&mut []).and(ended);
        world::with(|world| {
            run.events = take(&mut world.events);
            run.aimed = take(&mut world.aimed);
            run.plan.clone_from(&world.plan);
            run.fired = world.faults.iter().map(|fault| fault.has_fired).collect();
        });
        heartbeat.start_checks();
        run.history = clients.session.borrow_mut().take_history();
        run.errors = clients.session.borrow_mut().take_errors();
        let mut failures = run.check(ended, &mut cluster, &clients).into_iter().flatten();
        run.failure = failures.next();
        run.further_failures = failures.collect();
        heartbeat.beat(world::with(|world| world.now_ms));
        world::drop_tasks(|| drop((driver, client, cluster)));
        run
    }

    /// Runs the checks that follow the run, and returns their failures, the likeliest cause first.
    fn check(&mut self, ended: Result<(), Failure>, cluster: &mut Cluster, clients: &Clients) -> [Option<Failure>; 4] {
        let trace = cluster
            .trace
            .take()
            .and_then(|check| guard::catch(&self.hosts, || check(&self.events, &mut self.trace)).err());
        let anomaly = self.check_history(clients, cluster.client_names.len(), ended.as_ref().err());
        if let Some(reason) = &self.trace.undecided {
            self.findings.push(Finding::undecided("trace", reason));
        }
        match ended {
            Err(failure) if failure.is_out_of_ports() => [trace, anomaly, None, None],
            // Final checks may assume that the faults have ended, so they do not run here.
            Err(failure) if !matches!(failure.rule, Rule::Recovery { .. }) => [trace, Some(failure), anomaly, None],
            recovery => [trace, self.check_finally(&mut cluster.final_checks), anomaly, recovery.err()],
        }
    }

    fn check_finally(&self, checks: &mut [Check]) -> Option<Failure> {
        checks.chunks_mut(1).find_map(|check| {
            let name = check[0].name.clone();
            let failure = guard::catch(&self.hosts, || check_all(check)).err()?;
            Some(if failure.rule == Rule::Panic { Failure { rule: Rule::Check(name), ..failure } } else { failure })
        })
    }

    /// Checks the history, and returns its first anomaly. `stop` is the failure that has ended the run early.
    fn check_history(&mut self, clients: &Clients, count: usize, stop: Option<&Failure>) -> Option<Failure> {
        let limits = Limits::default().with_threads(NonZero::<usize>::MIN).with_timeout(LONGEST_CHECK);
        match clients.session.borrow().workload().check(&self.history, &limits) {
            Ok(checked) => self.checked = checked,
            Err(error) => return Some(Failure::new(Rule::Workload, error.to_string())),
        }
        if stop.is_some_and(Failure::is_out_of_ports) {
            let anomalies = take(&mut self.checked.anomalies);
            self.checked = CheckResult::undecided(OUT_OF_PORTS);
            self.checked.anomalies = anomalies;
        }
        // A stall stays a failure even if its function has never worked. Shrinking shows whether faults are to blame.
        let ending = if stop.is_some() { Ending::Early } else { Ending::Complete };
        self.findings = Evidence { history: &self.history, checked: &self.checked, clients: count, ending }.findings();
        let Some(Finding::Broken(anomaly)) = self.findings.first() else { return None };
        let mut failure = Failure::from(anomaly.clone());
        failure.explanation.extend_from_slice(&self.checked.notes);
        Some(failure)
    }

    /// Returns whether the history could not have shown a violation, no fault changed the run, or no operation
    /// succeeded before the faults ended. A saved plan may have been shrunk to less than one operation, so its
    /// operations count until the end of the run.
    pub(crate) fn is_vacuous(&self, is_saved: bool) -> bool {
        let end = if is_saved { i64::MAX } else { (self.plan.duration_ms * 1_000_000).cast_signed() };
        let mut operations = self.history.operations().iter();
        let is_tested = operations.any(|it| it.outcome() == Outcome::Ok && it.completion().time() < Some(end));
        self.checked.is_vacuous() || !(self.plan.faults.is_empty() || is_tested && self.fired.contains(&true))
    }

    /// Returns whether its thread was abandoned, so that only its plan is known.
    pub(crate) fn has_hung(&self) -> bool {
        self.hosts.is_empty()
    }

    pub(crate) fn fails_like(&self, other: &Self) -> bool {
        let both = self.failure.as_ref().zip(other.failure.as_ref());
        both.is_some_and(|(one, other)| one.rule.name() == other.rule.name() && one.origin == other.origin)
    }

    /// Returns the index of the event that shows the failure: a record of the trace, the end of the first read that
    /// shows a loss or else of its last operation, or the end of the run.
    pub(crate) fn focus(&self) -> Option<usize> {
        let rule = self.failure.as_ref().map(|failure| failure.rule.name());
        let first_read = rule.and_then(|rule| durability::first_read_of_loss(&self.checked, rule));
        let shows_it = |operation| first_read.map_or_else(|| self.is_involved(operation), |read| read == operation);
        let last = self.events.iter().rposition(|event| match &event.kind {
            EventKind::Complete { operation, outcome, .. } => *outcome == Outcome::Ok && shows_it(*operation),
            _ => false,
        });
        self.failure.as_ref().and_then(|failure| failure.event).or(last).or(self.events.len().checked_sub(1))
    }

    pub(crate) fn is_involved(&self, operation: usize) -> bool {
        self.failure.as_ref().is_some_and(|failure| failure.operations.contains(&operation))
    }

    pub(crate) fn operation(&self, index: usize) -> &proofmark_history::Operation {
        &self.history.operations()[index]
    }
}

impl Failure {
    pub(crate) fn new(rule: Rule, explanation: String) -> Self {
        run::Failure::new(rule, explanation).into()
    }

    /// Returns whether it is a panic of turmoil, which never frees the port of a connection that was not established.
    fn is_out_of_ports(&self) -> bool {
        let is_about_ports =
            ["ports exhausted", "is already connected"].iter().any(|it| self.explanation[0].contains(it));
        self.origin.contains("turmoil") && is_about_ports
    }
}

impl From<run::Failure> for Failure {
    fn from(run::Failure { rule, explanation, operations }: run::Failure) -> Self {
        Self { rule, explanation, operations, event: None, origin: Box::default(), backtrace: None }
    }
}

impl<'a> Driver<'a> {
    fn new(
        cluster: &mut Cluster,
        client: &Client,
        clients: &'a Rc<Clients>,
        plan: &Plan,
        heartbeat: &'a Heartbeat,
    ) -> Self {
        let mut builder = turmoil::Builder::new();
        builder.rng_seed(plan.seed).epoch(UNIX_EPOCH).simulation_duration(Duration::MAX);
        // With a full backlog turmoil panics, and it never wakes a writer whose window was full when its peer died.
        builder.tcp_capacity(1 << 24).udp_capacity(1 << 24).ephemeral_ports(10_000..=65_535);
        let mut sim = builder.build();
        let servers = cluster.server_names.iter().zip(take(&mut cluster.servers)).enumerate();
        let processes: Vec<_> =
            servers.map(|(host, (name, main))| Process::start(&mut sim, host, name, main)).collect();
        for (index, name) in cluster.client_names.iter().enumerate() {
            let (host, client) = (processes.len() + index, cluster.start_client(client, index, Rc::clone(clients)));
            sim.client(name.as_str(), async move {
                world::with(|world| world.hosts[host].runtime = Some(Handle::current().id()));
                client.await;
                Ok(())
            });
        }
        let network = world::with(|world| Network::new(&sim, world, &cluster.host_names()));
        Self { sim, network, processes, clients, invariants: take(&mut cluster.invariants), heartbeat }
    }

    fn drive(&mut self, duration_ms: u64, simulation: &Simulation) -> Result<(), Failure> {
        (0..duration_ms).try_for_each(|_| self.step())?;
        let session = &self.clients.session;
        session.borrow_mut().end_faults(Settings {
            aftermath: Duration::from_millis(world::with(|world| world.delayed_until_ms.saturating_sub(world.now_ms))),
            recovery: Duration::from_millis(simulation.recovery_ms()),
            quiet: Duration::from_millis(simulation.quiet_ms()),
            allows_starvation: false,
        });
        let mut begun = Some(Phase::Recovery);
        loop {
            let status = match begun {
                Some(Phase::Recovery) => Some("the phase without faults begins"),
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

    /// Simulates one millisecond.
    fn step(&mut self) -> Result<(), Failure> {
        let Self { sim, network, processes, .. } = self;
        world::with(|world| {
            world.update_faults();
            net::reset_connections(world);
        });
        for process in &*processes {
            process.inject(sim, network);
        }
        world::with(|world| network.release(sim, world));
        let stepped = sim.step();
        world::with(|world| network.collect(sim, world, Cause::Step));
        if stepped.is_err() || guard::has_panicked() {
            return Err(Failure::new(Rule::Panic, stepped.err().map(|error| error.to_string()).unwrap_or_default()));
        }
        processes.iter().try_for_each(|process| process.reap(sim, network))?;
        check_all(&mut self.invariants)?;
        world::with(|world| {
            world.now_ms += 1;
            self.heartbeat.beat(world.now_ms);
        });
        Ok(())
    }
}

/// Returns the first of the checks that fails, or else a violation that was reported.
fn check_all(checks: &mut [Check]) -> Result<(), Failure> {
    for Check { name, holds } in checks {
        holds().map_err(|text| Failure::new(Rule::Check(name.clone()), text))?;
    }
    world::with(|world| world.violation.take()).map_or(Ok(()), Err)
}

const LONGEST_CHECK: Duration = Duration::from_mins(1);
const OUT_OF_PORTS: &str = "A host has used all its ports, since turmoil never frees those of refused and cancelled \
                            connections. Shorten the run, or connect less often.";
