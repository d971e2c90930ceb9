//! The nodes, their clients and what happens to them.

use super::run::{Counts, TIMES, settling};
use super::{Driver, Hosts, Node, Peers, Settings, Simulation};
use crate::faults::{Faults, Rates};
use crate::recorder::Recorder;
use proofmark_conform::history::History;
use proofmark_conform::sim::SimRng;
use proofmark_raft_runs::{Operation, Trace};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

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
    rates: Rate,
    removes_leaders: bool,
    dice: SimRng,
    clients: Clients,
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
struct Rate {
    crashes: u16,
    restarts: u16,
    cuts: u16,
    heals: u16,
    changes: u16,
    requests: u16,
    network: Rates,
}

/// The requests of the clients, and the number of answers.
type Clients = Arc<Mutex<(History<Operation, Vec<u8>>, u64)>>;

const NODES: u64 = 5;
/// Number of steps after which a change of members is given up.
const LONGEST_CHANGE: u32 = 100;

impl<D: Driver> Cluster<D> {
    pub(super) async fn new(
        driver: D,
        seed: u64,
        simulation: &Simulation,
        times: [u64; 3],
        hosts: Option<Hosts>,
        trace: &Trace,
    ) -> Self {
        let Simulation { removes_leaders, leads_on, .. } = *simulation;
        let mut dice = SimRng::of(seed, "cluster");
        let settings = Settings {
            times,
            entries_in_message: 1 + dice.below(20),
            snapshots: [10 + dice.below(40), dice.below(10)],
            leads_on,
        };
        let network = Rates {
            lost: dice.below(100) as u16,
            duplicated: dice.below(100) as u16,
            delay: 1 + dice.below(30 * times[0] / TIMES[0]),
        };
        let rates = Rate {
            crashes: dice.below(15) as u16,
            restarts: 10 + dice.below(100) as u16,
            cuts: dice.below(15) as u16,
            heals: 5 + dice.below(50) as u16,
            changes: dice.below(15) as u16,
            requests: 50 + dice.below(400) as u16,
            network,
        };
        let mut cluster = Self {
            driver: Arc::new(driver),
            settings,
            step: Duration::from_millis(times[2].div_ceil(30)),
            hosts,
            trace: trace.clone(),
            peers: Peers(Arc::default()),
            recorders: BTreeMap::new(),
            network: Faults::new(seed, rates.network),
            rates,
            removes_leaders,
            dice: SimRng::of(seed, "faults"),
            clients: Arc::default(),
            changes: Arc::default(),
            counts: Counts::default(),
            panic: None,
            lost: None,
        };
        for id in 1..=NODES {
            cluster.start(id).await;
        }
        // Several nodes may do this, if they name the same members.
        for id in 1..=1 + cluster.dice.below(3) {
            if let Some(node) = cluster.peers.get(id) {
                node.initialize((1..=3).collect()).await;
            }
        }
        cluster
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

    /// Runs the cluster with faults.
    pub(super) async fn disturb(&mut self, time: Duration) {
        let end = Instant::now() + time;
        self.hosts.iter().for_each(|hosts| hosts.set_faulty(true));
        while Instant::now() < end && self.panic.is_none() {
            self.crash_doomed().await;
            self.break_something().await;
            if self.dice.per_mille(self.rates.changes) {
                self.change_members();
            }
            if self.dice.per_mille(self.rates.requests) {
                let id = 1 + self.dice.below(NODES);
                // Only a leader answers, but any node may think that it is one.
                let leader = self.leader().filter(|_| self.dice.per_mille(900)).unwrap_or(id);
                self.ask(leader);
            }
            sleep(self.step).await;
        }
        self.hosts.iter().for_each(|hosts| hosts.set_faulty(false));
        self.crash_doomed().await;
    }

    /// Crashes the nodes whose store has stopped in the middle of a call.
    async fn crash_doomed(&mut self) {
        for id in self.hosts.as_ref().map(Hosts::doomed).unwrap_or_default() {
            self.crash(id).await;
        }
    }

    /// Lets the first leader crash for good, once it has answered.
    pub(super) async fn fail_over(&mut self) {
        if self.settle().await.is_some() {
            self.lost = self.leader();
            if let Some(leader) = self.lost {
                self.crash(leader).await;
            }
        }
    }

    /// Ends all faults. Returns the time until a new command is answered, unless that takes too long.
    pub(super) async fn settle(&mut self) -> Option<Duration> {
        self.network.set(Rates { delay: 1, ..Rates::default() });
        self.network.heal();
        let lost = self.lost;
        for id in (1..=NODES).filter(|id| Some(*id) != lost) {
            self.start(id).await;
        }
        let (begin, answered) = (Instant::now(), self.answered());
        while begin.elapsed() < settling(self.settings.times) {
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
    pub(super) async fn all_answer(&mut self) -> bool {
        let mut all_answer = true;
        for id in 1..=NODES {
            if let Some(node) = self.peers.get(id) {
                all_answer &= self.check(id, &node, settling(self.settings.times)).await;
            }
        }
        all_answer
    }

    pub(super) fn end(self) -> (Option<String>, History<Operation, Vec<u8>>, Counts) {
        let (history, answered) = std::mem::take(&mut *self.clients.lock().unwrap_or_else(PoisonError::into_inner));
        let changes = self.changes.completed.load(Relaxed);
        let counts = Counts { network: self.network.counts(), changes, answered, ..self.counts };
        (self.panic, history, counts)
    }

    /// Returns the leader of the latest term. Earlier ones may not know yet that they were replaced.
    fn leader(&self) -> Option<u64> {
        self.peers
            .with(|nodes| nodes.iter().filter_map(|(id, node)| Some((node.leads()?, *id))).max())
            .map(|(_, id)| id)
    }

    fn answered(&self) -> u64 {
        self.clients.lock().unwrap_or_else(PoisonError::into_inner).1
    }

    async fn break_something(&mut self) {
        if self.dice.per_mille(self.rates.crashes) {
            let id = 1 + self.dice.below(NODES);
            self.crash(id).await;
        }
        for id in 1..=NODES {
            if self.peers.get(id).is_none() && self.dice.per_mille(self.rates.restarts) {
                self.start(id).await;
            }
        }
        if self.dice.per_mille(self.rates.cuts) {
            self.network.heal();
            let (mut side, one_way) = (self.dice.below(1 << NODES), self.dice.per_mille(200));
            if let Some(leader) = self.leader().filter(|_| self.dice.per_mille(400)) {
                side = 1 << (leader - 1);
            }
            let is_here = |id: u64| side >> (id - 1) & 1 == 1;
            for (from, to) in (1..=NODES).flat_map(|from| (1..=NODES).map(move |to| (from, to))) {
                if is_here(from) != is_here(to) && (!one_way || is_here(from)) {
                    self.network.cut(from, to);
                }
            }
            self.counts.partitions += 1;
        } else if self.dice.per_mille(self.rates.heals) {
            self.network.heal();
        }
    }

    /// The leader makes some nodes members.
    fn change_members(&mut self) {
        let mut members: BTreeSet<u64> = (1..=NODES).filter(|_| self.dice.per_mille(600)).collect();
        let keeps_learners = self.dice.per_mille(500);
        let Some((id, leader)) = self.leader().and_then(|id| Some((id, self.peers.get(id)?))) else { return };
        if !self.removes_leaders || members.is_empty() {
            members.insert(id);
        }
        let changes = Arc::clone(&self.changes);
        if changes.is_underway.swap(true, Relaxed) {
            return;
        }
        let longest = self.step * LONGEST_CHANGE;
        tokio::spawn(async move {
            let completed = timeout(longest, leader.change(members, keeps_learners)).await == Ok(true);
            changes.completed.fetch_add(u64::from(completed), Relaxed);
            changes.is_underway.store(false, Relaxed);
        });
    }

    fn ask(&mut self, id: u64) {
        if self.dice.per_mille(600) {
            self.command(id);
        } else if let Some(query) = self.driver.query(&mut self.dice) {
            self.request(id, Operation::Query(query));
        } else if self.dice.per_mille(100) {
            // Bursts fill batches, and take the log beyond index 255, where keys of the wrong byte order stop sorting.
            (0..self.dice.below(30)).for_each(|_| self.command(id));
        }
    }

    fn command(&mut self, id: u64) {
        let number = self.clients.lock().unwrap_or_else(PoisonError::into_inner).0.len() as u64 + 1;
        let command = self.driver.command(number, &mut self.dice);
        self.request(id, Operation::Command(command));
    }

    fn request(&self, id: u64, operation: Operation) {
        let Some(node) = self.peers.get(id) else { return };
        let (driver, clients) = (Arc::clone(&self.driver), Arc::clone(&self.clients));
        let asked = clients.lock().unwrap_or_else(PoisonError::into_inner).0.invoke(operation.clone());
        tokio::spawn(async move {
            let answer = match operation {
                Operation::Command(command) => driver.write(&node, command).await,
                Operation::Query(query) => driver.read(id, &node, query).await,
            };
            if let Some(answer) = answer {
                let (history, answered) = &mut *clients.lock().unwrap_or_else(PoisonError::into_inner);
                *answered += u64::from(history.respond(asked, answer));
            }
        });
    }
}

/// Time in which a node that has stopped says so.
const SHORTEST_WAIT: Duration = Duration::from_millis(1);
