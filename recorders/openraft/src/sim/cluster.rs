//! The nodes, their clients and what happens to them.

use super::run::{Counts, Run, Times};
use super::{Driver, Hosts, Node, Peers, RANDOM, Settings, Simulation};
use crate::faults::{Faults, Rates};
use crate::recorder::Recorder;
use proofmark_conform::history::History;
use proofmark_raft_runs::sim::{LEADER_REMOVAL, NODES, Purpose, Schedule, lock};
use proofmark_raft_runs::{Operation, Trace};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until, timeout};

pub(super) struct Cluster<D: Driver> {
    driver: Arc<D>,
    settings: Settings,
    /// The time between two decisions about faults and requests.
    step: Duration,
    /// The processes of the stores, if a `Store` is simulated.
    hosts: Option<Hosts>,
    trace: Trace,
    peers: Peers<D::Node>,
    recorders: BTreeMap<u64, Recorder>,
    network: Faults,
    workload: Workload,
    removes_leaders: bool,
    schedule: Schedule,
    clients: Arc<Mutex<Clients>>,
    changes: Arc<Changes>,
    counts: Counts,
    panic: Option<String>,
    /// The node that does not come back.
    lost: Option<u64>,
}

/// Changes of members.
#[derive(Default)]
struct Changes {
    is_underway: AtomicBool,
    completed: AtomicU64,
}

/// Rates of events, for a thousand steps.
struct Workload {
    changes: u64,
    requests: u64,
}

/// The requests of the clients.
#[derive(Default)]
struct Clients {
    history: History<Operation, Vec<u8>>,
    answered: u64,
}

/// Number of steps after which a change of members is given up.
const LONGEST_CHANGE: u32 = 100;

impl<D: Driver> Cluster<D> {
    /// Returns a cluster whose nodes have not started yet.
    pub(super) fn new(
        driver: D,
        schedule: Schedule,
        simulation: &Simulation,
        times: Times,
        hosts: Option<Hosts>,
        trace: &Trace,
    ) -> Self {
        let Simulation { removes_leaders, .. } = *simulation;
        let mut rng = schedule.rng(Purpose::Settings, &[]);
        let settings =
            Settings { times, entries_in_message: 1 + rng.below(20), snapshots: [10 + rng.below(40), rng.below(10)] };
        let latency = Rates { delay: 1 + rng.below(times.heartbeat * 3 / 5), ..Rates::default() };
        Self {
            driver: Arc::new(driver),
            settings,
            step: Duration::from_millis(times.election_max.div_ceil(30)),
            hosts,
            trace: trace.clone(),
            peers: Peers(Arc::default()),
            recorders: BTreeMap::new(),
            network: Faults::of_schedule(schedule.clone(), latency),
            workload: Workload { changes: 5 + rng.below(20), requests: 50 + rng.below(400) },
            removes_leaders,
            schedule,
            clients: Arc::default(),
            changes: Arc::default(),
            counts: Counts::default(),
            panic: None,
            lost: None,
        }
    }

    /// Runs the cluster for the duration of its plan, and then until it has recovered.
    pub(super) async fn run(mut self, duration_ms: u64, fails_over: bool) -> Run {
        self.initialize().await;
        self.inject_faults(duration_ms).await;
        if fails_over {
            self.fail_over().await;
        }
        let settled = self.settle().await;
        let settled = self.all_answer().await.then_some(settled).flatten();
        let Clients { history, answered } = std::mem::take(&mut *lock(&self.clients));
        let counts = Counts {
            network: self.network.counts(),
            partitions: self.schedule.partitions(),
            changes: self.changes.completed.load(Relaxed),
            answered,
            ..self.counts
        };
        Run { trace: self.trace.text(), history, panic: self.panic, settled, counts }
    }

    async fn initialize(&mut self) {
        RANDOM.set(self.schedule.dice(Purpose::Timeout));
        for id in 1..=NODES {
            self.start(id).await;
        }
        // Several nodes may do this, if they name the same members.
        for id in 1..=1 + self.schedule.rng(Purpose::Members, &[]).below(3) {
            if let Some(node) = self.peers.get(id) {
                node.initialize((1..=3).collect()).await;
            }
        }
    }

    async fn start(&mut self, id: u64) {
        if self.peers.get(id).is_some() {
            return;
        }
        // The simulation has the network of a store, so it can record each response when it is sent.
        let recorder = if self.hosts.is_some() { Recorder::separate } else { Recorder::new };
        let recorder = recorder(&self.trace, id).faults(&self.network).avoiding_defects();
        match self.driver.start(id, &recorder, &self.peers, self.settings).await {
            Ok(node) => self.peers.with(|nodes| drop(nodes.insert(id, node))),
            Err(why) => self.stops(id, &why),
        }
        self.recorders.insert(id, recorder);
    }

    async fn crash(&mut self, id: u64) {
        if let Some(node) = self.peers.with(|nodes| nodes.remove(&id)) {
            self.check(id, &node, SHORTEST_WAIT).await;
            self.recorders[&id].crash();
            self.driver.crash(id).await;
            self.counts.crashes += 1;
        }
    }

    /// Notes if a node has stopped by itself. Returns false if it does not answer in time.
    async fn check(&mut self, id: u64, node: &D::Node, patience: Duration) -> bool {
        let Ok(stopped) = timeout(patience, node.stopped()).await else { return false };
        if let Some(why) = stopped {
            self.stops(id, &why);
        }
        true
    }

    fn stops(&mut self, id: u64, why: &str) {
        self.panic.get_or_insert_with(|| format!("node {id}: {why}"));
    }

    async fn inject_faults(&mut self, duration_ms: u64) {
        let begin = Instant::now();
        let step_ms = self.step.as_millis() as u64;
        let mut now_ms = 0;
        while now_ms < duration_ms && self.panic.is_none() {
            self.schedule.begin_step(now_ms..now_ms + step_ms, self.leader());
            RANDOM.set(self.schedule.dice(Purpose::Timeout));
            self.crash_doomed().await;
            for id in 1..=NODES {
                if self.schedule.is_down(id) {
                    self.crash(id).await;
                } else {
                    self.start(id).await;
                }
            }
            self.change_members();
            self.ask();
            now_ms += step_ms;
            sleep_until(begin + Duration::from_millis(now_ms)).await;
        }
        self.schedule.end_faults(self.answered());
        self.crash_doomed().await;
    }

    /// Crashes the nodes whose store has stopped in the middle of a call.
    async fn crash_doomed(&mut self) {
        for id in self.hosts.as_ref().map_or_default(Hosts::doomed) {
            self.crash(id).await;
        }
    }

    /// Lets the first leader crash for good, once it has answered.
    async fn fail_over(&mut self) {
        if self.settle().await.is_some() {
            self.lost = self.leader();
            if let Some(leader) = self.lost {
                self.crash(leader).await;
            }
        }
    }

    /// Restarts the nodes. Returns the time until a new command is answered, unless that takes too long.
    async fn settle(&mut self) -> Option<Duration> {
        self.network.set(Rates { delay: 1, ..Rates::default() });
        let lost = self.lost;
        for id in (1..=NODES).filter(|id| Some(*id) != lost) {
            self.start(id).await;
        }
        let (begin, answered) = (Instant::now(), self.answered());
        while begin.elapsed() < self.settings.times.settling() {
            if let Some(leader) = self.leader() {
                self.command(leader);
            }
            sleep(5 * self.step).await;
            if self.answered() > answered {
                return Some(begin.elapsed());
            }
        }
        None
    }

    /// Returns whether no node hangs. A majority can answer commands without it.
    async fn all_answer(&mut self) -> bool {
        let mut all_answer = true;
        for id in 1..=NODES {
            if let Some(node) = self.peers.get(id) {
                all_answer &= self.check(id, &node, self.settings.times.settling()).await;
            }
        }
        all_answer
    }

    /// Returns the leader of the latest term. Earlier ones may not know yet that they were replaced.
    fn leader(&self) -> Option<u64> {
        self.peers
            .with(|nodes| nodes.iter().filter_map(|(id, node)| Some((node.leads()?, *id))).max())
            .map(|(_, id)| id)
    }

    fn answered(&self) -> u64 {
        lock(&self.clients).answered
    }

    /// Sometimes lets the leader make some nodes members.
    fn change_members(&self) {
        let mut rng = self.schedule.rng(Purpose::Members, &[]);
        if rng.below(1_000) >= self.workload.changes {
            return;
        }
        let mut members: BTreeSet<u64> = (1..=NODES).filter(|_| rng.below(10) < 6).collect();
        let keeps_learners = rng.one_in(2);
        let Some((id, leader)) = self.leader().and_then(|id| Some((id, self.peers.get(id)?))) else { return };
        let may_leave = self.removes_leaders || self.schedule.may_remove_itself(id);
        if !may_leave || members.is_empty() {
            members.insert(id);
        }
        let changes = Arc::clone(&self.changes);
        if changes.is_underway.swap(true, Relaxed) {
            return;
        }
        if !members.contains(&id) {
            self.schedule.note(|coverage| _ = coverage.effects.insert(LEADER_REMOVAL));
        }
        let longest = self.step * LONGEST_CHANGE;
        tokio::spawn(async move {
            let completed = timeout(longest, leader.change(members, keeps_learners)).await == Ok(true);
            changes.completed.fetch_add(u64::from(completed), Relaxed);
            changes.is_underway.store(false, Relaxed);
        });
    }

    /// Sometimes lets a client make a request.
    fn ask(&self) {
        let mut rng = self.schedule.rng(Purpose::Client, &[]);
        if rng.below(1_000) >= self.workload.requests {
            return;
        }
        // Only a leader answers, but any node may think that it is one.
        let any = 1 + rng.below(NODES);
        let id = if rng.one_in(10) { any } else { self.leader().unwrap_or(any) };
        if rng.below(10) < 6 {
            self.command(id);
        } else if let Some(query) = self.driver.query(&mut self.schedule.dice(Purpose::Request)) {
            self.request(id, Operation::Query(query));
        } else if rng.one_in(10) {
            // Bursts fill batches, and take the log beyond index 255, where keys of the wrong byte order stop sorting.
            (0..rng.below(30)).for_each(|_| self.command(id));
        }
    }

    fn command(&self, id: u64) {
        let number = lock(&self.clients).history.len() as u64 + 1;
        let command = self.driver.command(number, &mut self.schedule.dice(Purpose::Request));
        self.request(id, Operation::Command(command));
    }

    fn request(&self, id: u64, operation: Operation) {
        let Some(node) = self.peers.get(id) else { return };
        let (driver, clients) = (Arc::clone(&self.driver), Arc::clone(&self.clients));
        let asked = lock(&clients).history.invoke(operation.clone());
        tokio::spawn(async move {
            let answer = match operation {
                Operation::Command(command) => driver.write(&node, command).await,
                Operation::Query(query) => driver.read(id, &node, query).await,
            };
            if let Some(answer) = answer {
                let Clients { history, answered } = &mut *lock(&clients);
                *answered += u64::from(history.respond(asked, answer));
            }
        });
    }
}

/// Time in which a node that has stopped says so.
const SHORTEST_WAIT: Duration = Duration::from_millis(1);
