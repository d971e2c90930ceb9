//! Runs one plan, and checks the result.

use crate::campaign::clients::Clients;
use crate::campaign::cluster::{Check, Cluster};
use crate::campaign::driver::{Driver, check_all};
use crate::campaign::self_test;
use crate::campaign::simulation::{SOCKET_BUFFER, Simulation};
use crate::faults::aiming::Aiming;
use crate::faults::plans;
use crate::kernel::event::{Event, EventKind};
use crate::kernel::failure::Failure;
use crate::kernel::guard::{self, Disturbed};
use crate::kernel::memory::{self, Gauge};
use crate::kernel::shared::{DeathCause, EscapeCause, Shared};
use crate::kernel::system;
use crate::kernel::world::{self, Options, World};
use proofmark_history::{CheckResult, Limits, Outcome, RecordedHistory, durability};
use proofmark_hooks::{Fence, outside};
use proofmark_scenario::run::{Ending, Errors, Evidence, Finding, Rule};
use proofmark_scenario::{Fault, FaultKind, Nemesis, Plan};
use std::collections::BTreeSet;
use std::mem::take;
use std::num::NonZero;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

/// A finished run.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "these facts are independent")]
pub(crate) struct Run {
    pub(crate) plan: Plan,
    pub(crate) hosts: Vec<String>,
    has_clients: bool,
    /// Whether the cluster has clients and several servers, but no observers.
    pub(crate) lacks_observers: bool,
    /// Whether a cluster without clients has got none of the requested faults, as with partitions of its only host.
    lacks_faults: bool,
    pub(crate) events: Vec<Event>,
    pub(crate) history: RecordedHistory,
    pub(crate) errors: Errors,
    pub(crate) checked: CheckResult,
    /// The findings of the history, and the reason why the trace is undecided.
    pub(crate) findings: Vec<Finding>,
    /// The likeliest cause among the rules that the run breaks.
    pub(crate) failure: Option<Failure>,
    pub(crate) further_failures: Vec<Failure>,
    /// The thing that could not be simulated. Such a run has no failure.
    pub(crate) escape: Option<EscapeCause>,
    /// One of the real files that hosts have used as logs.
    pub(crate) real_log: Option<PathBuf>,
    /// The first real file to which the writes of a host were discarded.
    pub(crate) discarded: Option<PathBuf>,
    /// Whether a crash has lost names that the rules of ext4 might have kept.
    pub(crate) needs_synced_names: bool,
    /// Whether a server has started a thread.
    pub(crate) has_threads: bool,
    /// Whether a thread outside of the run has decided its order.
    is_disturbed: bool,
    may_be_disturbed: bool,
    /// Whether each fault of the plan has changed the run.
    pub(crate) fired: Vec<bool>,
    /// The indices of the graceful stops that were kills, since no process listened for their signal.
    pub(crate) killing_stops: Vec<usize>,
    /// A sentence with the call that excludes the faults of its shrunk failure.
    pub(crate) exclusion: Option<String>,
    /// The kinds of fault of disks, networks and signals that could have changed it.
    pub(crate) occasions: BTreeSet<FaultKind>,
    /// The step of each fault that this run has added to its plan.
    pub(crate) aimed: Vec<&'static str>,
    pub(crate) trace: CheckedTrace,
}

/// The result for the trace that the program has recorded, except a failure.
#[derive(Default)]
pub(crate) struct CheckedTrace {
    /// The reason why it is neither valid nor wrong.
    pub(crate) undecided: Option<String>,
    /// The number of steps of each action that the check has assumed.
    pub(crate) assumed_steps: Vec<(String, u64)>,
    /// The files to save, each with its extension.
    pub(crate) files: Vec<(&'static str, String)>,
}

/// The generator of the faults that a run aims, and those that wait for a datagram. A saved plan has neither.
type Aims<'a> = Option<(&'a Nemesis, &'a [Fault])>;

impl Run {
    /// Runs a valid plan.
    pub(crate) fn of(simulation: &Simulation, plan: &Plan) -> Self {
        Self::undisturbed(simulation, plan, None)
    }

    /// Runs the plan of a seed, and aims its faults at the leader, at syncs and at the steps of the program.
    /// `is_for_idle_kinds` says that the nemesis has only the kinds that have not fired, and those that they need.
    pub(crate) fn of_seed(simulation: &Simulation, nemesis: &Nemesis, seed: u64, is_for_idle_kinds: bool) -> Self {
        let mut nemesis = nemesis.clone();
        let duplications = plans::take_duplications(&mut nemesis, seed);
        let mut plan = plans::draw(&nemesis, seed, simulation.preempts);
        if is_for_idle_kinds {
            plans::aim_at_restarts(&mut plan, &nemesis);
        }
        plan.socket_buffer = NonZero::new(SOCKET_BUFFER).filter(|_| simulation.socket_buffer.is_none());
        plan.distinct_instants = simulation.distinct_instants;
        let mut run = Self::undisturbed(simulation, &plan, Some((&nemesis, &duplications)));
        run.lacks_faults = !run.has_clients && run.plan.faults.is_empty() && !nemesis.kinds.is_empty();
        run
    }

    /// Makes a run, which escapes if the self-test has failed or other threads keep disturbing it.
    fn undisturbed(simulation: &Simulation, plan: &Plan, aims: Aims<'_>) -> Self {
        let findings = self_test::findings();
        if let Some(refusal) = findings.refusal.clone() {
            return Self { escape: Some(EscapeCause::Unsupported(refusal)), ..Self::empty(plan.clone(), Vec::new()) };
        }

        let options = Options {
            needs_every_tick: findings.needs_every_tick,
            socket_buffer: simulation.socket_buffer.or(plan.socket_buffer.map(NonZero::get)).unwrap_or(usize::MAX),
            max_memory: Some(memory::Limits::get().resident),
            ..simulation.options()
        };
        let attempt = || Self::attempt(simulation, options.clone(), plan.clone(), aims);
        let mut run = guard::undisturbed(attempt, |run| match run {
            Self { is_disturbed: true, .. } => Disturbed::Yes,
            Self { may_be_disturbed: true, .. } => Disturbed::Perhaps,
            _ => Disturbed::No,
        });
        if let Some(refusal) = Fence::refusal() {
            (run.escape, run.failure) = (Some(EscapeCause::Unsupported(refusal)), None);
        } else if run.is_disturbed && run.escape.is_none() {
            (run.escape, run.failure) = (Some(EscapeCause::Unsupported(DISTURBED.to_owned())), None);
        }
        run
    }

    /// Runs a plan on a thread of its own.
    fn attempt(simulation: &Simulation, options: Options, mut plan: Plan, aims: Aims<'_>) -> Self {
        let (nemesis, duplications) = aims.unzip();
        let mut aiming = Aiming::new(&mut plan, nemesis);
        aiming.duplications = duplications.unwrap_or_default().to_vec();
        let shared = Arc::new(Shared::new(plan));
        shared.gauge.get_or_init(|| Gauge::new(memory::Limits::get()));
        let execute = {
            let (simulation, shared) = (simulation.clone(), Arc::clone(&shared));
            move || {
                World::install(Arc::clone(&shared), options, aiming);
                Self::execute(&simulation, &shared)
            }
        };
        match guard::watch(simulation.watchdog, &shared, execute) {
            // The report would need further memory for the events and the history.
            Ok(run) if run.is_out_of_memory() => Self { escape: run.escape, ..Self::empty(run.plan, Vec::new()) },
            Ok(run) => run,
            Err(now_ms) => Self::hung(&shared, now_ms),
        }
    }

    /// Returns what is known of a run whose thread was abandoned.
    fn hung(shared: &Shared, now_ms: u64) -> Self {
        let empty = Self::empty(shared.plan(), Vec::new());
        if let Some(escape) = shared.escape.get() {
            return Self { escape: Some(escape.clone()), ..empty };
        }
        let hosts = shared.names.get().cloned().unwrap_or_default();
        let run = Self { events: take(&mut shared.events()), ..Self::empty(shared.plan(), hosts) };
        let host = shared.host();
        let name = host.and_then(|host| run.hosts.get(host));
        let mut failure = match shared.death.get().zip(name) {
            Some((death, _)) if death.cause == DeathCause::OutOfMemory => {
                return Self { escape: Some(EscapeCause::OutOfMemory), ..empty };
            }
            Some((death, name)) if death.is_excused => {
                let text = format!("{name} {} {EXCUSED_DEATH}", death.verb());
                return Self { escape: Some(EscapeCause::Unsupported(text)), ..empty };
            }
            Some((death, name)) => {
                let mut failure = Failure::new(Rule::Exit, format!("{name} {} at {now_ms} ms.", death.verb()));
                failure.explanation.extend(death.details());
                failure
            }
            None => hang(name, now_ms),
        };
        let events: Vec<_> = run.events.iter().filter(|event| host.is_none() || event.host == host).collect();
        if !events.is_empty() {
            failure.explanation.push(if host.is_some() { "Its last events:" } else { "The last events:" }.to_owned());
            let last = &events[events.len().saturating_sub(EVENTS_OF_HANG)..];
            failure.explanation.extend(last.iter().map(|event| event.line(&run)));
        }
        Self { failure: Some(failure), ..empty }
    }

    fn empty(plan: Plan, hosts: Vec<String>) -> Self {
        Self { plan, hosts, ..Self::default() }
    }

    fn execute(simulation: &Simulation, shared: &Shared) -> Self {
        let plan = shared.plan();
        system::enter();
        let unseeded = fastrand::get_seed();
        let mut cluster = Cluster::new(plan.seed, &*simulation.setup);
        seed_fastrand(unseeded, plan.seed);
        let mut run = Self::empty(plan, cluster.host_names());
        world::with(|world| world.add_hosts(&run.hosts, cluster.server_names.len()));
        let (workload, client) = cluster.take_clients();
        run.has_clients = client.is_some();
        run.lacks_observers = run.has_clients && cluster.server_names.len() > 1 && cluster.observer.is_none();
        let clients = Rc::new(Clients::new(workload, &cluster, simulation, &run.plan.traffic));
        let mut driver = Driver::new(&clients);
        let ended = guard::catch(&run.hosts, || {
            driver.start(&mut cluster, client.as_ref());
            driver.drive(run.plan.duration_ms, simulation)
        });
        // A panic or an exit may have followed a reported violation in the same millisecond.
        let ended = check_all(&mut []).and(ended);
        world::with(|world| {
            run.events = take(&mut shared.events());
            run.aimed = take(&mut world.aiming.aimed);
            run.plan.clone_from(&world.faults.plan);
            run.fired = world.faults.injections.iter().map(|fault| fault.has_fired).collect();
            let killing_stops = world.faults.injections.iter().filter(|fault| fault.is_killing_stop());
            run.killing_stops = killing_stops.map(|fault| fault.index).collect();
            run.occasions = take(&mut world.faults.occasions);
            run.escape = shared.escape.get().cloned();
            run.discarded = shared.discarded.get().cloned();
            run.has_threads = world.threading.has_threaded_server;
            run.real_log = world.real_logs.first().cloned();
            let has_lost_name = run.events.iter().any(|it| matches!(it.kind, EventKind::Loss { is_name: true, .. }));
            run.needs_synced_names =
                has_lost_name && world.options.disk.durability == proofmark_scenario::disk::Durability::Strict;
        });
        shared.heartbeat.start_checks();
        run.history = clients.session.borrow_mut().take_history();
        run.errors = clients.session.borrow_mut().take_errors();
        // Any failure may be a result of the escape.
        if run.escape.is_none() {
            // The checkers have limits in real time.
            let mut failures = outside(|| run.check(ended, &mut cluster, &clients)).into_iter().flatten();
            run.failure = failures.next();
            run.further_failures = failures.collect();
        }
        shared.heartbeat.beat(world::with(|world| world.now_ms));
        run.is_disturbed = world::with(|world| world.threading.disturbance.load(Ordering::Relaxed));
        driver.end_processes();
        run.may_be_disturbed = world::with(|world| {
            world.threading.may_be_disturbed || world.threading.disturbance.load(Ordering::Relaxed)
        });
        world::drop_tasks(|| drop((driver, client, cluster)));
        // The thread-local values of the hosts are dropped last.
        world::with(|world| world.is_dropping = true);
        run
    }

    /// Runs the checks that follow the run, and returns their failures, the likeliest cause first.
    fn check(&mut self, ended: Result<(), Failure>, cluster: &mut Cluster, clients: &Clients) -> [Option<Failure>; 4] {
        let trace = cluster
            .trace
            .take()
            .and_then(|check| guard::catch(&self.hosts, || check(&self.events, &mut self.trace)).err());
        let anomaly = self.check_history(clients, ended.is_err());
        if let Some(reason) = &self.trace.undecided {
            self.findings.push(Finding::undecided("trace", reason));
        }
        match ended {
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

    /// Checks the history, and returns its first anomaly.
    fn check_history(&mut self, clients: &Clients, has_failed: bool) -> Option<Failure> {
        let limits = Limits::default().with_threads(NonZero::<usize>::MIN).with_timeout(LONGEST_CHECK);
        match clients.session.borrow().workload().check(&self.history, &limits) {
            Ok(checked) => self.checked = checked,
            Err(error) => return Some(Failure::new(Rule::Workload, error.to_string())),
        }
        // A stall stays a failure even if its function has never worked. Shrinking shows whether faults are to blame.
        let ending = if has_failed { Ending::Early } else { Ending::Complete };
        self.findings = Evidence { history: &self.history, checked: &self.checked, ending }.findings();
        let Some(Finding::Broken(anomaly)) = self.findings.first() else { return None };
        let mut failure = Failure::from(anomaly.clone());
        failure.explanation.extend_from_slice(&self.checked.notes);
        Some(failure)
    }

    /// Returns whether the history could not have shown a violation, no fault changed the run, or it has clients and
    /// none succeeded before the faults ended. A saved plan may have been shrunk to less than one operation, so its
    /// operations count until the end of the run.
    pub(crate) fn is_vacuous(&self, is_saved: bool) -> bool {
        let end = if is_saved { i64::MAX } else { (self.plan.duration_ms * 1_000_000).cast_signed() };
        let mut operations = self.history.operations().iter();
        let is_tested =
            !self.has_clients || operations.any(|it| it.outcome() == Outcome::Ok && it.completion().time() < Some(end));
        let needs_no_fault = self.plan.faults.is_empty() && !self.lacks_faults;
        self.checked.is_vacuous() || !(needs_no_fault || is_tested && self.fired.contains(&true))
    }

    /// Returns the kind as which the fault with this index is counted and shown. A graceful stop may have been a kill.
    pub(crate) fn actual_kind(&self, index: usize) -> FaultKind {
        if self.killing_stops.contains(&index) { FaultKind::Kill } else { self.plan.faults[index].kind }
    }

    /// Returns the fault with this index, with its [actual kind](Self::actual_kind).
    pub(crate) fn actual_fault(&self, index: usize) -> Fault {
        let mut fault = self.plan.faults[index].clone();
        fault.kind = self.actual_kind(index);
        fault
    }

    pub(crate) fn is_out_of_memory(&self) -> bool {
        self.escape == Some(EscapeCause::OutOfMemory)
    }

    /// Returns whether its thread was abandoned or its memory has run out, so that only its plan is known.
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

fn hang(host: Option<&String>, now_ms: u64) -> Failure {
    let cause = match host {
        Some(name) => format!("A task or a thread of {name} blocks for ever, waits for a lock in C code,"),
        None => "The setup or a check blocks for ever,".to_owned(),
    };
    let text = format!(
        "Simulated time stands still at {now_ms} ms. {cause} or loops without waiting. If it is merely slow, \
         raise `Simulation::watchdog`."
    );
    Failure::new(Rule::Hang, text)
}

/// Seeds this thread's fastrand, unless the setup has done so. This follows the setup, whose temporary files need names
/// that no other run has. `unseeded` is the state before it.
pub(super) fn seed_fastrand(unseeded: u64, seed: u64) {
    let mut earlier = fastrand::Rng::with_seed(unseeded);
    for _ in 0..MOST_DRAWS_OF_SETUP {
        if earlier.get_seed() == fastrand::get_seed() {
            return fastrand::seed(seed);
        }
        earlier.u64(..);
    }
}

const EVENTS_OF_HANG: usize = 10;
const MOST_DRAWS_OF_SETUP: usize = 10_000;
const LONGEST_CHECK: Duration = Duration::from_secs(60);
const EXCUSED_DEATH: &str = "after a disk error or during a graceful stop. That may be correct, but the run cannot \
                             continue. Return from the server's function instead.";
const DISTURBED: &str = "A host waits for a thread that it has not started, such as one of a global pool. Let \
                         each server start its own threads.";
