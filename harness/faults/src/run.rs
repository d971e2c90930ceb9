//! One run of a test: the start, the faults, the recovery and the final requests.

mod aim;
mod commands;
mod finished;
mod injection;
mod load;
mod machines;
mod monitor;
mod pacing;
mod readiness;
mod stall;
mod watch;

pub use finished::Run;
pub use watch::{SecondChance, Watch};

use crate::client::TICK;
use crate::clients::{self, Clients};
use crate::cluster::Cluster;
use crate::config::{CONTROL, Test};
use crate::error::Error;
use crate::machine::{Machine, Parts};
use crate::network::LinkFault;
use crate::process::Launch;
use crate::record::{Death, InjectedFault, LeftOut, Record};
use crate::report::Report;
use crate::site::Site;
use aim::Aim;
use commands::{Job, problem_of};
use injection::Active;
use load::{Load, Stopwatch};
use monitor::Monitor;
use proofmark_base::lock;
use proofmark_history::{CheckResult, Limits, RecordedHistory};
use proofmark_scenario::run::{Coverage, Failure, Phase, Settings};
use proofmark_scenario::{Fault, Plan};
use readiness::Readiness;
use rustix::process::Signal;
use std::collections::{BTreeMap, VecDeque};
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::Mutex;
use std::thread::{self, sleep};
use std::time::{Duration, Instant};

#[expect(clippy::struct_excessive_bools, reason = "these facts of a run are independent")]
struct Runner<'a> {
    site: &'a Site<'a>,
    test: &'a Test,
    watch: &'a dyn Watch,
    clients: &'a Mutex<Clients>,
    cluster: Cluster,
    /// The plan, with the steps that this run has chosen for its faults.
    plan: Plan,
    is_paced: bool,
    /// The time in the plan.
    clock: Duration,
    /// The end of the part of the plan that has been executed.
    executed_ms: u64,
    /// Whether the rest of the plan is left out.
    is_ending: bool,
    aim: Aim,
    readiness: Readiness,
    monitor: Monitor,
    load: Load,
    faults: Vec<InjectedFault>,
    /// The faults that have not ended, by their indices in the plan.
    active: BTreeMap<usize, Active>,
    /// The time at which the plan last began or ended a fault.
    last_change: Duration,
    /// Number of updates that had succeeded by then.
    updates_at_change: u64,
    /// The commands of the user's faults that have not succeeded.
    jobs: VecDeque<Job>,
    /// The indices in `faults` of the user's faults whose `begin` has started, and whose `end` has not succeeded.
    begun_commands: Vec<usize>,
    /// The nodes that have stopped after an error of their disk.
    awaiting_repair: Vec<(&'a str, &'a Machine)>,
    faults_start: Option<Duration>,
    faults_end: Option<Duration>,
    has_started: bool,
    has_stalled_alone: bool,
    bypasses_links: bool,
    deaths: Vec<Death>,
    notes: Vec<String>,
}

/// The reason why a run ends early.
enum Stop {
    Interrupted,
    Death,
    /// The history has an anomaly that no later operation can mend.
    Anomaly,
    /// The final reads have been made before the end of the plan.
    Concluded,
    Unrecovered(Failure),
    /// The sentence says which bound was reached.
    Truncated(String),
    /// The machine is too busy for a verdict on the recovery, as the text explains.
    Starved(String),
    Failed(Error),
}

/// Ends the clients' threads when it is dropped, also by a panic.
struct ClientsGuard<'a>(&'a Mutex<Clients>);

impl Test {
    /// Runs a plan on a new cluster. No process is left when this returns.
    ///
    /// The program's `main` must begin with [`run_if_helper`](crate::run_if_helper).
    ///
    /// # Errors
    /// If the plan does not fit the test, the cluster does not start, a command fails, or a client breaks the protocol.
    pub fn run(&self, plan: &Plan, watch: &dyn Watch) -> Result<Run, Error> {
        self.validate(plan)?;
        run(self, plan, watch)
    }
}

fn run(test: &Test, plan: &Plan, watch: &dyn Watch) -> Result<Run, Error> {
    let site = Site::new(test, plan)?;
    let clients = Mutex::new(Clients::new(test, &plan.traffic));
    let mut runner = Runner {
        site: &site,
        test,
        watch,
        clients: &clients,
        cluster: Cluster::new(site.network.clone()),
        plan: plan.clone(),
        aim: Aim::new(test.nodes.each.len(), plan.seed),
        is_paced: plan.is_paced(),
        clock: Duration::ZERO,
        executed_ms: 0,
        is_ending: false,
        readiness: Readiness::new(&site),
        monitor: Monitor::default(),
        load: Load::default(),
        updates_at_change: 0,
        faults: Vec::new(),
        active: BTreeMap::new(),
        last_change: Duration::ZERO,
        jobs: VecDeque::new(),
        begun_commands: Vec::new(),
        awaiting_repair: Vec::new(),
        faults_start: None,
        faults_end: None,
        has_started: false,
        has_stalled_alone: false,
        bypasses_links: false,
        deaths: Vec::new(),
        notes: Vec::new(),
    };
    site.left_out(plan).iter().for_each(|group| watch.progress(&group.explain()));
    let mut ended = runner.start();
    if ended.is_ok() {
        (runner, ended) = thread::scope(|scope| {
            // A panic drops both of these, which ends the threads.
            let mut runner = runner;
            let _guard = ClientsGuard(&clients);
            let (site, clients) = (&site, &clients);
            for index in 0..test.nemesis.clients.len() {
                scope.spawn(move || clients::work(site, clients, index, plan.seed));
            }
            if runner.is_paced || plan.faults.is_empty() {
                runner.monitor.start(scope, site);
            }
            let ended = runner.exercise(plan);
            runner.monitor.stop();
            (runner, ended)
        });
    }

    let mut executed = runner.plan.clone();
    if runner.is_paced || runner.is_ending {
        executed.truncate(runner.executed_ms);
    }
    let record = match runner.finish(plan, ended.err()) {
        Ok(record) => record,
        Err(error) => return Err(error.with_remains(site.host_logs(), site.directory)),
    };
    let traces = test.trace.iter().flat_map(|(_, file)| site.paths(file)).collect();
    Ok(Run { report: Report::new(record), plan: executed, traces, directory: site.directory })
}

impl Runner<'_> {
    fn start(&mut self) -> Result<(), Stop> {
        let (site, nodes) = (self.site, &self.test.nodes);
        self.watch.progress("starting the nodes");
        for (index, node) in nodes.each.iter().enumerate() {
            site.write_files(index)?;
            for command in &node.setup {
                let status = self.execute(&site.of_node(index, command), Instant::now() + nodes.startup)?;
                if let Some(problem) = problem_of(status) {
                    let name = site.name(index);
                    return Err(site.error(format!("a command of {name}'s `setup` {problem}"), &[name]).into());
                }
            }
        }
        for (index, node) in nodes.each.iter().enumerate() {
            self.cluster.start(site.name(index), site.of_start(index, &node.start)).map_err(Error::from)?;
        }
        for (index, node) in nodes.each.iter().enumerate() {
            let name = site.name(index);
            if let Some(command) = &node.ready {
                self.run_until_success(site.of_node(index, command), &format!("the command `ready` of {name}"), name)?;
            } else if !nodes.reads_stdin
                && !self.wait(nodes.startup, |_| site.network.is_listening(name, node.ready_port))?
            {
                let (address, limit) = (site.network.listen_address(name, node.ready_port), nodes.startup);
                let text =
                    format!("{name} does not listen on {address} after {limit:?}; it hangs, or uses another address");
                return Err(site.error(text, &[name]).into());
            }
        }
        nodes.init.iter().zip(1..).try_for_each(|(command, number)| {
            self.run_until_success(site.of_user(0, command), &format!("command {number} of `init`"), CONTROL)
        })
    }

    fn exercise(&mut self, plan: &Plan) -> Result<(), Stop> {
        let (Test { nemesis, nodes, .. }, network) = (self.test, &self.site.network);
        self.await_first_success()?;
        self.has_started = true;
        // A delay of nothing counts the traffic between nodes. They can bypass proxies, but not namespaces.
        let is_counted = !nodes.has_namespaces && plan.faults.iter().any(|fault| self.separates_nodes(fault));
        let counter =
            is_counted.then(|| network.begin(LinkFault::Delay(Duration::ZERO), &nemesis.servers, &nemesis.servers));
        self.inject()?;
        if let Some(counter) = counter {
            self.bypasses_links = counter.and_then(|counter| network.end(counter)).map_err(Error::from)?.is_empty();
        }
        self.conclude()
    }

    /// Runs the phases without faults.
    fn conclude(&mut self) -> Result<(), Stop> {
        self.run_phases_until(Phase::Over)
    }

    /// Runs only the first of them.
    fn recover(&mut self) -> Result<(), Stop> {
        self.run_phases_until(Phase::Draining)
    }

    fn run_phases_until(&mut self, goal: Phase) -> Result<(), Stop> {
        self.watch.progress("waiting for the recovery");
        let has_final_requests = !lock(self.clients).session.workload().final_requests().is_empty();
        let recovery = self.test.recovery;
        let quiet = if has_final_requests { self.test.quiet } else { Duration::ZERO };
        let has_locks = lock(self.clients).has_locks();
        let settings = Settings { recovery, quiet, allows_starvation: has_locks, ..Settings::default() };
        lock(self.clients).session.suspend_faults(settings);
        let patience = (recovery / 2).min(Duration::from_millis(self.test.nemesis.timeout_ms) * PATIENT_TIMEOUTS);
        let mut intervention = Some(Instant::now() + patience);
        let mut has_told = false;
        let mut stopwatch = Stopwatch::start(recovery, &self.load.delays);
        loop {
            self.supervise()?;
            let is_recovering = lock(self.clients).session.phase() == Phase::Recovery;
            if intervention.take_if(|at| is_recovering && *at <= Instant::now()).is_some() && self.intervene()? {
                lock(self.clients).session.start_over();
            }
            let mut clients = lock(self.clients);
            let begun = clients.session.next_phase();
            let is_lagging = clients.session.is_lagging();
            drop(clients);
            match begun {
                Err(_) if self.intervene()? => lock(self.clients).session.start_over(),
                Err(failure) => return Err(self.confirm_stall(failure)),
                Ok(Some(phase)) if phase == goal => return Ok(()),
                // No holder releases its lock any more, so those who wait for it would only time out.
                Ok(Some(Phase::Draining)) if has_locks && !has_final_requests => return Ok(()),
                Ok(Some(_)) => {}
                Ok(None) => self.pass_time(&mut stopwatch)?,
            }
            if is_lagging && !std::mem::replace(&mut has_told, true) {
                let text = format!(
                    "a final read lacks acknowledged updates; repeating it for up to {recovery:?} (`recovery`)"
                );
                self.watch.progress(&text);
            }
        }
    }

    fn await_first_success(&mut self) -> Result<(), Stop> {
        let (limit, names) = (self.test.nodes.startup, &self.test.nemesis.clients);
        let has_succeeded = |clients: &Mutex<Clients>| lock(clients).session.has_worked();
        let failure = |this: &Self, time: Duration| {
            let clients = lock(this.clients);
            let hint = if clients.has_timed_out { FLUSH } else { "" };
            let text =
                format!("no operation has succeeded after {time:?} without faults{}{hint}", clients.latest_error());
            this.site.error(text, &[&names[0], this.site.name(0)])
        };
        if !self.wait(limit.min(PATIENCE), has_succeeded)? {
            if limit > PATIENCE {
                self.watch.progress(&failure(self, PATIENCE).to_string());
                self.watch.progress(&format!("waiting for up to {limit:?} (`startup`)"));
            }
            if !self.wait(limit.saturating_sub(PATIENCE), has_succeeded)? {
                return Err(failure(self, limit).into());
            }
        }
        // The other clients may still be starting, or may be waiting for a lock.
        self.wait(PATIENCE, |clients| lock(clients).tried.len() == names.len()).map(drop)
    }

    /// Runs a command once, and returns its status unless the deadline comes first.
    fn execute(&mut self, launch: &Launch, deadline: Instant) -> Result<Option<ExitStatus>, Stop> {
        let process = launch.spawn().map_err(Error::from)?;
        self.wait(deadline.saturating_duration_since(Instant::now()), |_| process.wait(TICK).is_some())?;
        Ok(process.wait(Duration::ZERO))
    }

    /// Waits for a condition, and returns whether it has come to hold within the limit.
    fn wait(&mut self, limit: Duration, condition: impl Fn(&Mutex<Clients>) -> bool) -> Result<bool, Stop> {
        self.try_wait(limit, |runner| Ok(condition(runner.clients)))
    }

    /// Like [`wait`](Self::wait), for a condition that can fail.
    fn try_wait(
        &mut self,
        limit: Duration,
        mut condition: impl FnMut(&mut Self) -> Result<bool, Error>,
    ) -> Result<bool, Stop> {
        let mut stopwatch = Stopwatch::start(limit, &self.load.delays);
        let mut waited = Duration::ZERO;
        loop {
            self.supervise()?;
            if condition(self)? {
                return Ok(true);
            }
            if waited >= limit {
                return Ok(false);
            }
            waited += stopwatch.tick(&self.load.delays);
        }
    }

    /// Lets the commands in the background go on, and returns an error if the run must end.
    fn supervise(&mut self) -> Result<(), Stop> {
        if self.watch.is_interrupted() {
            return Err(Stop::Interrupted);
        }
        self.note_deaths();
        match self.deaths.first() {
            Some(_) if self.has_started => return Err(Stop::Death),
            Some(Death { node, status, .. }) => {
                return Err(self
                    .site
                    .error(format!("{node} has ended before the first fault ({status})"), &[node])
                    .into());
            }
            None => {}
        }
        self.site.machines.iter().for_each(Machine::tick);
        self.measure_load();
        self.restart_repaired()?;
        self.advance_stops()?;
        self.advance_jobs()?;
        let mut clients = lock(self.clients);
        clients.failure.take().map(Stop::Failed).or_else(|| clients.overflow().map(Stop::Truncated)).map_or(Ok(()), Err)
    }

    fn note_deaths(&mut self) {
        let at = self.site.started.elapsed();
        for (node, status) in self.cluster.exits() {
            let was_killed = status.signal() == Some(Signal::KILL.as_raw());
            let death = Death { node, at, status: status.to_string(), was_killed };
            if !self.excuses(&death) {
                self.deaths.push(death);
            }
        }
    }

    /// Kills the nodes, and checks the history.
    fn finish(mut self, plan: &Plan, stop: Option<Stop>) -> Result<Record, Error> {
        let (site, now) = (self.site, self.site.started.elapsed());
        let mut notes = self.abandon_own_faults();
        for &number in &self.begun_commands {
            self.faults[number].end = now;
        }
        self.cluster.kill(&self.test.nemesis.servers);
        self.note_deaths();
        let (mut unrecovered, mut truncated, mut is_interrupted) = (None, None, false);
        let has_early_anomaly = matches!(stop, Some(Stop::Anomaly));
        let is_starved = matches!(stop, Some(Stop::Starved(_)));
        match stop {
            Some(Stop::Failed(error)) => return Err(Error::new([vec![error.to_string()], notes].concat().join("\n"))),
            Some(Stop::Unrecovered(failure)) => {
                if self.watch.is_interrupted() {
                    truncated = Some(format!("The limit of `recovery` had passed. {}", failure.explanation.join(" ")));
                }
                unrecovered = Some(failure);
            }
            Some(Stop::Truncated(sentence) | Stop::Starved(sentence)) => truncated = Some(sentence),
            Some(Stop::Interrupted) => {
                is_interrupted = true;
                if lock(self.clients).session.is_lagging() {
                    truncated = Some("A final read still lacked acknowledged updates.".to_owned());
                }
            }
            Some(Stop::Death | Stop::Anomaly | Stop::Concluded) | None => {}
        }
        // Retired nodes are not restarted at the end of their faults.
        self.test.nemesis.servers.iter().for_each(|name| self.cluster.retire(name));
        for Active { number, in_cluster, .. } in std::mem::take(&mut self.active).into_values() {
            let impact = in_cluster.and_then(|active| self.cluster.end(active).ok());
            self.faults[number].had_effect |= impact.is_some_and(|impact| !impact.traffic.is_empty());
            self.end_on_machines(number);
            self.faults[number].end = now;
        }
        if self.notes.len() > MAX_NOTES {
            let omitted = self.notes.drain(MAX_NOTES / 2..=self.notes.len() - MAX_NOTES / 2).count();
            self.notes.insert(MAX_NOTES / 2, format!("{omitted} notes are left out."));
        }
        let unfollowed = self.gaps_of_machines();
        let mut clients = lock(self.clients);
        self.faults.extend(clients.pauses.iter().map(|pause| pause.as_fault(now)));
        self.faults.sort_by_key(|fault| fault.start);
        let history = clients.session.take_history();
        self.watch.progress("checking the history");
        let faults = &self.faults;
        let checked = self.within_limits(|limits| monitor::check(site, faults, &history, limits));
        if has_early_anomaly && checked.as_ref().is_ok_and(|checked| checked.anomalies.is_empty()) {
            truncated = Some("The run ended at an anomaly that the final check has not confirmed.".to_owned());
        }
        let checked = match checked {
            Ok(checked) => checked,
            Err(error) if self.deaths.is_empty() => {
                let problem = "a client has answered with a value that the workload does not allow";
                return Err(Error::new(format!("{problem}: {error}")));
            }
            Err(error) => CheckResult::undecided(format!("It has an error: {error}")),
        };
        let left_out = site.left_out(plan);
        notes.extend(left_out.iter().map(LeftOut::explain));
        notes.extend(self.aim.remark_on_roles());
        if !is_starved {
            notes.extend(self.remark_on_load(now));
        }
        notes.append(&mut self.notes);
        let nemesis = &self.test.nemesis;
        let faults = std::mem::take(&mut self.faults);
        let record = self.plain_record(history, faults, now);
        Ok(Record {
            checked,
            errors: clients.session.take_errors(),
            notes,
            left_out,
            unfollowed,
            expects_faults: !plan.faults.is_empty() || self.test.asks_for_faults(),
            coverage: Coverage::of(nemesis, record.faults.iter().filter(|it| it.had_effect).map(|it| &it.fault)),
            bypasses_disks: Parts::of(&plan.faults).disk
                && site.machines.iter().map(|it| it.remarks().has_written).max() == Some(false),
            unrecovered,
            is_starved,
            deaths: self.deaths,
            logs: site.host_logs(),
            is_interrupted: is_interrupted || self.watch.is_interrupted(),
            truncated,
            has_early_anomaly,
            ..record
        })
    }

    /// Returns a record of the operations and the faults, without a check of the history and without an ending.
    fn plain_record(&self, history: RecordedHistory, faults: Vec<InjectedFault>, now: Duration) -> Record {
        let Test { name, workload, nemesis, accepted, .. } = self.test;
        Record {
            name: name.clone(),
            workload: workload.name().to_owned(),
            seed: self.plan.seed,
            nodes: nemesis.servers.clone(),
            clients: self.site.clients(),
            known_nodes: self.site.known_nodes(),
            history,
            checked: CheckResult::undecided("It has not been checked."),
            faults,
            timeout: self.timeout(),
            progress: nemesis.abilities.progress_ms.map(Duration::from_millis),
            faults_start: self.faults_start.unwrap_or(now),
            faults_end: self.faults_end.unwrap_or(now),
            accepted: accepted.clone(),
            bypasses_links: self.bypasses_links,
            has_stalled_alone: self.has_stalled_alone,
            delays: self.load.delays.clone(),
            has_only_unfinished_restarts: self.readiness.has_only_unfinished_restarts(),
            has_found_leader: self.aim.has_found_leader(),
            steps: self.aim.steps,
            ..Record::default()
        }
    }

    /// Runs a check that the watch can stop. After an interruption, it gets a moment to check what there is.
    fn within_limits<T: Send>(&self, check: impl FnOnce(&Limits) -> T + Send) -> T {
        let (limits, start) = (&Limits::default().with_timeout(LONGEST_CHECK), Instant::now());
        thread::scope(|scope| {
            let checker = scope.spawn(move || check(limits));
            while !checker.is_finished() {
                if self.watch.is_interrupted() && start.elapsed() > Duration::from_secs(2) {
                    limits.stop("The check was interrupted.");
                }
                self.watch.checking(limits);
                sleep(TICK);
            }
            checker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })
    }

    fn separates_nodes(&self, fault: &Fault) -> bool {
        let has_node = |hosts: &[String]| hosts.iter().any(|host| self.test.nemesis.servers.contains(host));
        has_node(&fault.hosts) && has_node(&fault.peers)
    }
}

impl From<Error> for Stop {
    fn from(error: Error) -> Self {
        Self::Failed(error)
    }
}

impl Drop for ClientsGuard<'_> {
    fn drop(&mut self) {
        let mut clients = lock(self.0);
        clients.session.stop();
        clients.is_over = true;
    }
}

/// Number of notes about single events that a report keeps: the first and the last ones.
const MAX_NOTES: usize = 8;
const FLUSH: &str = " (does it write each answer on a line of its own, and flush it?)";
/// The time after which the user is told why the start takes long.
const PATIENCE: Duration = Duration::from_secs(5);
/// The timeouts after which a system that has not recovered gets help with its failed disks and its damaged nodes.
const PATIENT_TIMEOUTS: u32 = 10;
const LONGEST_CHECK: Duration = Duration::from_mins(5);
