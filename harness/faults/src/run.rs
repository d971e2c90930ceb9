//! One run of a test: the start, the faults, the recovery and the final requests.

use crate::clients::{self, Clients, Pause, TICK};
use crate::config::{CONTROL, Test};
use crate::network::LinkFault;
use crate::process::Launch;
use crate::record::{Death, HostLog, InjectedFault, Record};
use crate::site::Site;
use crate::verdict::{kind, seconds};
use crate::{ActiveFault, Cluster, Error, Report, Run, Schedule, Step, Watch, lock};
use proofmark_history::Limits;
use proofmark_scenario::run::{Failure, Phase, Settings, describe};
use proofmark_scenario::{Fault, FaultKind, Plan};
use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitStatus;
use std::sync::Mutex;
use std::thread::{self, sleep};
use std::time::{Duration, Instant};

struct Runner<'a> {
    site: &'a Site<'a>,
    test: &'a Test,
    watch: &'a dyn Watch,
    clients: &'a Mutex<Clients>,
    cluster: Cluster,
    faults: Vec<InjectedFault>,
    /// The faults that have not ended, by their indices in the plan.
    active: BTreeMap<usize, Active>,
    faults_end: Option<Duration>,
    has_started: bool,
    bypasses_links: bool,
    deaths: Vec<Death>,
}

/// A fault that has begun and not ended.
struct Active {
    /// Its index in `Runner::faults`.
    number: usize,
    /// `None` for one of the user's own faults.
    in_cluster: Option<ActiveFault>,
}

/// The reason why a run ends early.
enum Stop {
    Interrupted,
    Death,
    Unrecovered(Failure),
    /// The sentence says which bound was reached.
    Truncated(String),
    Failed(Error),
}

/// Ends the clients' threads when it is dropped, also by a panic.
struct ClientsGuard<'a>(&'a Mutex<Clients>);

pub(crate) fn run(test: &Test, plan: &Plan, watch: &dyn Watch) -> Result<Run, Error> {
    let site = Site::new(test)?;
    let clients = Mutex::new(Clients::new(test.workload.build(), test.nemesis.clients.len()));
    let mut runner = Runner {
        site: &site,
        test,
        watch,
        clients: &clients,
        cluster: Cluster::new(site.network.clone()),
        faults: Vec::new(),
        active: BTreeMap::new(),
        faults_end: None,
        has_started: false,
        bypasses_links: false,
        deaths: Vec::new(),
    };
    let left_out = runner.left_out(plan);
    site.explain_absence(&left_out).iter().for_each(|sentence| watch.progress(sentence));
    let ended = runner.start().and_then(|()| {
        thread::scope(|scope| {
            let _guard = ClientsGuard(&clients);
            let (site, clients) = (&site, &clients);
            for index in 0..test.nemesis.clients.len() {
                scope.spawn(move || clients::work(site, clients, index, plan.seed));
            }
            runner.exercise(plan)
        })
    });
    let record = runner.finish(plan, left_out, ended.err())?;
    let traces = test.trace.iter().flat_map(|(_, file)| site.paths(file)).collect();
    Ok(Run { report: Report::new(record), plan: plan.clone(), traces, _directory: site.directory })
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
            self.cluster.start(site.name(index), site.of_node(index, &node.start)).map_err(Error::from)?;
        }
        for (index, node) in nodes.each.iter().enumerate() {
            let name = site.name(index);
            if let Some(command) = &node.ready {
                self.run_until_success(&site.of_node(index, command), &format!("the command `ready` of {name}"), name)?;
            } else if !self.wait(nodes.startup, |_| site.network.is_listening(name, node.ready_port))? {
                let (address, limit) = (site.network.listen_address(name, node.ready_port), nodes.startup);
                let text =
                    format!("{name} does not listen on {address} after {limit:?}; it hangs, or uses another address");
                return Err(site.error(text, &[name]).into());
            }
        }
        nodes.init.iter().zip(1..).try_for_each(|(command, number)| {
            self.run_until_success(&site.of_user(0, command), &format!("command {number} of `init`"), CONTROL)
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
        self.inject(plan)?;
        if let Some(counter) = counter {
            self.bypasses_links = counter.and_then(|counter| network.end(counter)).map_err(Error::from)?.is_empty();
        }
        self.conclude()
    }

    /// Runs the phases without faults.
    fn conclude(&mut self) -> Result<(), Stop> {
        self.watch.progress("waiting for the recovery");
        let has_final_requests = !lock(self.clients).session.workload().final_requests().is_empty();
        let recovery = self.test.recovery;
        let quiet = if has_final_requests { self.test.quiet } else { Duration::ZERO };
        let allows_starvation = lock(self.clients).has_locks();
        lock(self.clients).session.end_faults(Settings { recovery, quiet, allows_starvation, ..Settings::default() });
        let mut has_told = false;
        let mut last = Instant::now();
        loop {
            self.supervise()?;
            let mut clients = lock(self.clients);
            let begun = clients.session.next_phase();
            let is_lagging = clients.session.is_lagging();
            drop(clients);
            match begun.map_err(Stop::Unrecovered)? {
                Some(Phase::Over) => return Ok(()),
                Some(_) => {}
                None => {
                    let time = tick(&mut last);
                    lock(self.clients).session.pass(time);
                }
            }
            if is_lagging && !std::mem::replace(&mut has_told, true) {
                let text = format!("a final read lacks acknowledged updates; repeating it for up to {recovery:?}");
                self.watch.progress(&text);
            }
        }
    }

    fn await_first_success(&mut self) -> Result<(), Stop> {
        let (limit, names) = (self.test.nodes.startup, &self.test.nemesis.clients);
        let has_succeeded = |clients: &Mutex<Clients>| lock(clients).session.has_worked();
        let failure = |this: &Self, time: Duration| {
            let clients = lock(this.clients);
            let has_timed_out = clients.session.errors().values().any(|error| error.contains("in time"));
            let hint = if has_timed_out { FLUSH } else { "" };
            let text =
                format!("no operation has succeeded after {time:?} without faults{}{hint}", clients.latest_error());
            this.site.error(text, &[&names[0], this.site.name(0)])
        };
        if !self.wait(limit.min(PATIENCE), has_succeeded)? {
            if limit > PATIENCE {
                self.watch.progress(&failure(self, PATIENCE).to_string());
            }
            if !self.wait(limit.saturating_sub(PATIENCE), has_succeeded)? {
                return Err(failure(self, limit).into());
            }
        }
        // The other clients may still be starting, or may be waiting for a lock.
        self.wait(PATIENCE, |clients| lock(clients).tried.len() == names.len()).map(drop)
    }

    /// Executes the plan. Its clock stands still during a step, so a slow restart does not shorten the next fault.
    fn inject(&mut self, plan: &Plan) -> Result<(), Stop> {
        let (mut schedule, mut start) = (Schedule::new(plan), Instant::now());
        while !schedule.is_over() || start.elapsed() < Duration::from_millis(plan.duration_ms) {
            self.supervise()?;
            let before = Instant::now();
            match schedule.due(start.elapsed()) {
                Some(Step::Begin(index)) => self.begin(plan, index)?,
                Some(Step::End(index)) => self.end(index)?,
                None => {
                    sleep(TICK);
                    continue;
                }
            }
            start += before.elapsed();
        }
        self.drop_waiting_pauses();
        self.wait(Duration::MAX, |clients| lock(clients).pauses.iter().all(|pause| pause.end.is_some()))?;
        self.faults_end = Some(self.site.started.elapsed());
        Ok(())
    }

    fn begin(&mut self, plan: &Plan, index: usize) -> Result<(), Stop> {
        let fault = &plan.faults[index];
        let start = self.site.started.elapsed();
        if self.is_left_out(fault) {
            return Ok(());
        }
        let is_of_holder = fault.kind == FaultKind::PauseClient && lock(self.clients).has_locks();
        let is_stop = matches!(fault.kind, FaultKind::Kill | FaultKind::Pause);
        let had_effect = is_stop && !is_covered(plan, index);
        let what = if is_of_holder { "client pause of the lock's next holder".to_owned() } else { describe(fault) };
        let length = match Duration::from_millis(fault.end_ms - fault.start_ms) {
            _ if is_stop && !had_effect => " (no effect: earlier faults cover it)".to_owned(),
            Duration::ZERO => String::new(),
            length => format!(", for {}", seconds(length)),
        };
        self.watch.progress(&format!("{:>9}  {what}{length}", seconds(start)));
        if fault.kind == FaultKind::PauseClient {
            let clients = &mut lock(self.clients);
            let hosts = if is_of_holder { &fault.hosts[..1] } else { &fault.hosts };
            for host in hosts {
                let mut pause = fault.clone();
                pause.hosts = vec![host.clone()];
                clients.waiting_pauses.push(pause);
            }
            return Ok(());
        }
        let number = self.faults.len();
        self.faults.push(InjectedFault { fault: fault.clone(), start, end: start, had_effect });
        match fault.kind {
            FaultKind::Command => {
                self.active.insert(index, Active { number, in_cluster: None });
                self.run_own(fault, true)?;
                self.faults[number].had_effect = true;
            }
            FaultKind::Reset => {
                // Clients that connect for each request have no connection most of the time.
                let network = &self.site.network;
                let has_hit = |_: &_| network.reset(&fault.hosts, &fault.peers).is_ok_and(|effect| !effect.is_empty());
                let had_effect = self.wait(RESET_PATIENCE, has_hit)?;
                let now = self.site.started.elapsed();
                self.faults[number] = InjectedFault { fault: fault.clone(), start: now, end: now, had_effect };
            }
            _ => {
                let in_cluster = Some(self.cluster.begin(fault).map_err(Error::from)?);
                self.active.insert(index, Active { number, in_cluster });
            }
        }
        Ok(())
    }

    fn end(&mut self, index: usize) -> Result<(), Stop> {
        let Some(Active { number, in_cluster }) = self.active.remove(&index) else { return Ok(()) };
        self.faults[number].end = self.site.started.elapsed();
        if let Some(active) = in_cluster {
            self.faults[number].had_effect |= !self.cluster.end(active).map_err(Error::from)?.traffic.is_empty();
            return Ok(());
        }
        // If the run ends during these commands, they must still be run.
        self.run_own(&self.faults[number].fault.clone(), false).inspect_err(|_| {
            self.active.insert(index, Active { number, in_cluster: None });
        })
    }

    fn run_own(&mut self, fault: &Fault, is_begin: bool) -> Result<(), Stop> {
        let what = format!("a command of the fault `{}`", fault.name);
        self.site.of_fault(fault, is_begin).iter().try_for_each(|launch| self.run_until_success(launch, &what, CONTROL))
    }

    /// Undoes the user's faults that a run leaves when it ends early. Returns a sentence for each command that fails.
    fn abandon_own_faults(&self) -> Vec<String> {
        let mut failures = Vec::new();
        for active in self.active.values().rev().filter(|active| active.in_cluster.is_none()) {
            let fault = &self.faults[active.number].fault;
            for launch in self.site.of_fault(fault, false) {
                self.watch.progress(&format!("ending the fault `{}`", fault.name));
                let problem = launch.run(LONGEST_UNDOING).map_or_else(|it| Some(format!("fails ({it})")), problem_of);
                let sentence =
                    |it| format!("The fault `{}` may not be undone: a command of its `end` {it}.", fault.name);
                failures.extend(problem.map(sentence));
            }
        }
        failures
    }

    /// Runs a command until it succeeds, within the time limit of a start.
    fn run_until_success(&mut self, launch: &Launch, what: &str, host: &str) -> Result<(), Stop> {
        let start = Instant::now();
        let limit = self.test.nodes.startup;
        let mut has_told = false;
        while let Some(problem) = problem_of(self.execute(launch, start + limit)?) {
            let error = |time: Duration| self.site.error(format!("after {time:?}, {what} still {problem}"), &[host]);
            if start.elapsed() + RETRY >= limit {
                return Err(error(limit).into());
            }
            if start.elapsed() > PATIENCE && !std::mem::replace(&mut has_told, true) {
                self.watch.progress(&error(PATIENCE).to_string());
            }
            self.wait(RETRY, |_| false)?;
        }
        Ok(())
    }

    /// Runs a command once, and returns its status unless the deadline comes first.
    fn execute(&mut self, launch: &Launch, deadline: Instant) -> Result<Option<ExitStatus>, Stop> {
        let process = launch.spawn().map_err(Error::from)?;
        self.wait(deadline.saturating_duration_since(Instant::now()), |_| process.wait(TICK).is_some())?;
        Ok(process.wait(Duration::ZERO))
    }

    /// Waits for a condition, and returns whether it has come to hold within the limit.
    fn wait(&mut self, limit: Duration, condition: impl Fn(&Mutex<Clients>) -> bool) -> Result<bool, Stop> {
        let (mut waited, mut last) = (Duration::ZERO, Instant::now());
        loop {
            self.supervise()?;
            if condition(self.clients) {
                return Ok(true);
            }
            if waited >= limit {
                return Ok(false);
            }
            waited += tick(&mut last);
        }
    }

    /// Returns an error if the run must end.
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
        let mut clients = lock(self.clients);
        clients.failure.take().map(Stop::Failed).or_else(|| clients.overflow().map(Stop::Truncated)).map_or(Ok(()), Err)
    }

    fn note_deaths(&mut self) {
        let at = self.site.started.elapsed();
        let death = |(node, status): (String, ExitStatus)| Death { node, at, status: status.to_string() };
        self.deaths.extend(self.cluster.exits().into_iter().map(death));
    }

    /// Records the pauses for which no client was ready as faults without effect.
    fn drop_waiting_pauses(&mut self) {
        let now = self.site.started.elapsed();
        let missed = |fault| InjectedFault { fault, start: now, end: now, had_effect: false };
        self.faults.extend(lock(self.clients).waiting_pauses.drain(..).map(missed));
    }

    /// Kills the nodes, and checks the history.
    fn finish(mut self, plan: &Plan, left_out: Vec<String>, stop: Option<Stop>) -> Result<Record, Error> {
        let (site, now) = (self.site, self.site.started.elapsed());
        let mut notes = self.abandon_own_faults();
        self.cluster.kill(&self.test.nemesis.servers);
        self.note_deaths();
        let (mut unrecovered, mut truncated, mut is_interrupted) = (None, None, false);
        match stop {
            Some(Stop::Failed(error)) => return Err(Error::new([vec![error.to_string()], notes].concat().join("\n"))),
            Some(Stop::Unrecovered(failure)) => unrecovered = Some(failure),
            Some(Stop::Truncated(sentence)) => truncated = Some(sentence),
            Some(Stop::Interrupted) => is_interrupted = true,
            Some(Stop::Death) | None => {}
        }
        // Retired nodes are not restarted at the end of their faults.
        self.test.nemesis.servers.iter().for_each(|name| self.cluster.retire(name));
        for Active { number, in_cluster } in std::mem::take(&mut self.active).into_values() {
            let impact = in_cluster.and_then(|active| self.cluster.end(active).ok());
            self.faults[number].had_effect |= impact.is_some_and(|impact| !impact.traffic.is_empty());
            self.faults[number].end = now;
        }
        let mut clients = lock(self.clients);
        let paused =
            |Pause { fault, start, end }| InjectedFault { fault, start, end: end.unwrap_or(now), had_effect: true };
        self.faults.extend(clients.pauses.drain(..).map(paused));
        self.faults.sort_by_key(|fault| fault.start);
        let history = clients.session.take_history();
        self.watch.progress("checking the history");
        let (session, operations) = (&mut clients.session, &history);
        let checked = self.within_limits(move |limits| session.workload().check(operations, limits));
        if let (Err(error), true) = (&checked, self.deaths.is_empty()) {
            return Err(Error::new(format!(
                "a client has answered with a value that the workload does not allow: {error}"
            )));
        }
        let log = |(host, log): &(String, crate::process::Log)| HostLog {
            host: host.clone(),
            lines: log.lines().into_iter().map(|line| (line.at, line.text)).collect(),
            omitted: log.omitted(),
        };
        notes.extend(site.explain_absence(&left_out));
        Ok(Record {
            name: self.test.name.clone(),
            workload: self.test.workload.name().to_owned(),
            seed: plan.seed,
            clients: site.clients(),
            history,
            checked,
            errors: clients.session.take_errors(),
            notes,
            left_out,
            accepts_left_out: self.test.accepts_left_out,
            expects_faults: !plan.faults.is_empty() || self.test.asks_for_faults(),
            faults: self.faults,
            faults_end: self.faults_end.unwrap_or(now),
            bypasses_links: self.bypasses_links,
            unrecovered,
            deaths: self.deaths,
            logs: site.logs.iter().map(log).collect(),
            is_interrupted: is_interrupted || self.watch.is_interrupted(),
            truncated,
        })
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

    fn is_left_out(&self, fault: &Fault) -> bool {
        fault.kind.is_of_network() && self.site.unavailable.is_some()
    }

    /// Returns the kinds of fault that the network cannot inject.
    fn left_out(&self, plan: &Plan) -> Vec<String> {
        let faults = plan.faults.iter().filter(|fault| self.is_left_out(fault));
        Vec::from_iter(faults.map(kind).collect::<BTreeSet<_>>())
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
        lock(self.0).session.stop();
    }
}

/// Returns whether earlier faults keep all nodes of a kill or a pause down or paused for as long as it would.
fn is_covered(plan: &Plan, index: usize) -> bool {
    let fault = &plan.faults[index];
    let covering = plan.faults.iter().enumerate().filter(|&(position, other)| {
        let is_as_strong = other.kind == fault.kind || other.kind == FaultKind::Kill;
        is_as_strong && (other.start_ms, position) < (fault.start_ms, index) && other.end_ms >= fault.end_ms
    });
    fault.hosts.iter().all(|host| covering.clone().any(|(_, other)| other.hosts.contains(host)))
}

/// Sleeps for a tick, and returns the time since `last` that counts towards a limit.
fn tick(last: &mut Instant) -> Duration {
    sleep(TICK);
    // While this program is suspended, as by Ctrl-Z, the clients stand still, and the system cannot recover.
    let before = std::mem::replace(last, Instant::now());
    last.duration_since(before).min(LONGEST_TICK)
}

/// Returns how a command has failed, if it has.
fn problem_of(status: Option<ExitStatus>) -> Option<String> {
    match status {
        Some(status) => (!status.success()).then(|| format!("fails ({status})")),
        None => Some("does not end".to_owned()),
    }
}

const FLUSH: &str = " (does it flush its output?)";
/// The time after which the user is told why the start takes long.
const PATIENCE: Duration = Duration::from_secs(5);
/// The time between two attempts of a command.
const RETRY: Duration = Duration::from_millis(200);
/// The time for which a reset waits for a connection.
const RESET_PATIENCE: Duration = Duration::from_millis(500);
/// The time that each command of a fault's `end` gets when the run ends early.
const LONGEST_UNDOING: Duration = Duration::from_secs(10);
/// The most that one turn of a wait counts towards its limit.
const LONGEST_TICK: Duration = Duration::from_secs(1);
const LONGEST_CHECK: Duration = Duration::from_mins(5);
