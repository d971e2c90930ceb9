//! Probes that notice faults from inside the nodes. They must see those of the contract, and no others.

use super::{passes, violates};
use fastrand::Rng;
use proofmark_test_support::reports::file_in;
use proofmark_testing::nodes::{Fault, Network, Nodes, Start};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs;
use std::mem::take;
use std::sync::{Arc, Mutex};
use std::time::Duration;

#[test]
fn datagrams_have_each_fault_unless_it_is_excluded() {
    let all = ["batch", "copy", "gap", "late message", "late timer", "restart"];
    sees(&all, Network::Datagrams, |test| test);
    sees(&["gap", "late timer"], Network::Datagrams, |test| {
        test.without([Fault::Batching, Fault::Duplication, Fault::Reordering, Fault::Restart])
    });
    sees(&["batch", "copy"], Network::Datagrams, |test| {
        test.without([Fault::Loss, Fault::Pause, Fault::Reordering, Fault::Restart])
    });
}

#[test]
fn a_reliable_network_loses_nothing_when_the_receiver_restarts() {
    sees(&["batch", "gap", "late message", "late timer", "restart"], Network::Reliable, |test| {
        test.may_crash(|_, id| id == 0).eventually("all arrives", |nodes| {
            let [Some(receiver), Some(sender), ..] = nodes else {
                return false;
            };
            receiver.disk.received[1].len() as u64 == sender.disk.sent
        })
    });
}

#[test]
fn connections_lose_messages_only_between_two_notices() {
    sees(&["batch", "late timer", "notice", "restart"], Network::Connections, |test| test);
    sees(&["notice", "restart"], Network::Connections, |test| test.without([Fault::Batching, Fault::Pause]));
    sees(&["batch", "late timer"], Network::Connections, |test| test.without([Fault::Loss, Fault::Restart]));
}

#[test]
fn crashes_and_clocks_stay_within_their_limits() {
    let down = |nodes: &[Option<&Probe>]| nodes.iter().filter(|node| node.is_none()).count();
    sees(&["batch", "notice"], Network::Connections, |test| {
        test.without([Fault::Restart, Fault::Pause])
            .tolerated_failures(|_| 1)
            .invariant("at most one is down", move |nodes| down(nodes) <= 1)
            .sometimes("one is down", move |nodes| down(nodes) == 1)
            .max_drift(0.1)
            .max_offset(Duration::ZERO)
            .invariant("bounded drift", |nodes| !drifts(nodes, 0.100_001))
            .sometimes("full drift", |nodes| drifts(nodes, 0.099))
    });
    sees(&["batch", "late timer", "notice", "restart"], Network::Connections, |test| {
        test.tolerated_failures(|_| 2)
            .may_crash(move |nodes, _| down(nodes) == 0)
            .may_crash(|_, id| id != 0)
            .invariant("allowed crashes", move |nodes| {
                down(nodes) <= 1 && nodes[0].is_some_and(|probe| probe.start.restarts == 0)
            })
            .max_offset(Duration::ZERO)
            .sometimes("independent clocks", |nodes| drifts(nodes, 2.0))
    });
}

#[test]
fn clocks_start_at_different_times_within_the_stated_bound() {
    let all = ["batch", "late timer", "notice", "restart"];
    sees(&all, Network::Connections, |test| {
        test.max_drift(0.0).sometimes("far apart", |nodes| offset(nodes) == PERIOD * 1_000)
    });
    sees(&all, Network::Connections, |test| {
        test.max_drift(0.0)
            .max_offset(PERIOD / 3)
            .invariant("bounded offset", |nodes| offset(nodes) <= PERIOD / 3)
            .sometimes("full offset", |nodes| offset(nodes) == PERIOD / 3)
    });
}

/// Requires exactly these observations in a search, in the shrinking of a failure, and in the replay of pins.
#[track_caller]
fn sees(expected: &[&str], network: Network, contract: impl Fn(Nodes<Probe, Disk>) -> Nodes<Probe, Disk>) {
    let seen = Seen::default();
    let test = || contract(probes(network, &seen));

    let failing = || test().invariant("few calls", |nodes| nodes.iter().flatten().all(|probe| probe.disk.calls < 4));
    let file = file_in(&violates(failing(), "few calls"));
    assert!(violates(failing().pin_file(&file), "few calls").contains("pinned in"));

    let directory = tempfile::tempdir().unwrap();
    let random = directory.path().join("pin.json");
    fs::write(&random, with_random_events(&file)).unwrap();
    passes(test().invariant("few calls", |_| true).pin_file(random));
    assert_eq!(Vec::from_iter(seen.lock().unwrap().clone()), expected);
}

/// Returns a pin with random events, whatever the contract. Users have stored these names, so they must stay.
fn with_random_events(pin: &str) -> String {
    let mut pin: Value = serde_json::from_slice(&fs::read(pin).unwrap()).unwrap();
    let run = pin["run"]["nodes"]["events"].as_array_mut().unwrap();
    run.clear();

    let mut rng = Rng::with_seed(1);
    for number in 1..400 {
        let node = rng.usize(..NODES);
        let to = rng.usize(..NODES);
        let message = json!({"from": node, "to": to, "event": rng.u32(..number), "index": 0});
        let event = match rng.u8(..24) {
            0 => json!({"Duplicate": message}),
            1 => json!({"Lose": message}),
            2 => json!({"LoseAll": {"from": node, "to": to}}),
            3 => json!({"Disconnect": [node, to]}),
            4 | 5 => json!({"Connect": [node, to]}),
            6 => json!({"Tick": node}),
            7 => json!({"Timeout": node}),
            8 => json!("Wait"),
            9 => json!({"Pause": node}),
            10 => json!({"Request": {"node": node, "specification": 0, "random": 0}}),
            11 => json!({"Batch": {"node": node, "inputs": 2}}),
            12 => json!({"Crash": {"node": node, "random": 0}}),
            13 => json!({"CrashInStep": {"node": node, "sent": to.checked_sub(1), "random": 0}}),
            14..17 => json!({"Restart": node}),
            17 => json!("Resume"),
            18 => json!({"Recall": node}),
            _ => json!({"Deliver": message}),
        };
        run.push(json!({"number": number, "event": event}));
    }
    pin.to_string()
}

fn drifts(nodes: &[Option<&Probe>], fraction: f64) -> bool {
    let times = nodes.iter().flatten().map(|probe| probe.start.clock.now());
    times.clone().max() > times.min().map(|least| least.mul_f64(1.0 + fraction))
}

fn offset(nodes: &[Option<&Probe>]) -> Duration {
    let times = nodes.iter().flatten().map(|probe| probe.start.clock.now());
    times.clone().max().unwrap_or_default().abs_diff(times.min().unwrap_or_default())
}

fn probes(network: Network, seen: &Seen) -> Nodes<Probe, Disk> {
    let seen = seen.clone();
    let start = move |start, disk: &mut Disk| Probe::new(start, take(disk), seen.clone());
    let test = Nodes::new(network, start, Probe::outgoing, Probe::receive)
        .sizes([NODES])
        .crash(|probe, disk, _| *disk = take(&mut probe.disk))
        .deadline(PERIOD, |probe| Some(probe.deadline), Probe::fire)
        .call("send", |probe, _| {
            probe.disk.calls += 1;
            probe.broadcast();
        })
        .invariant("no open batch", |nodes| nodes.iter().flatten().all(|probe| !probe.has_input));
    if network != Network::Connections {
        return test;
    }
    test.disconnected(|probe, peer| probe.notice(peer, false)).reconnected(|probe, peer| probe.notice(peer, true))
}

/// The observations of all runs. A panic could go unnoticed, since shrinking ignores other failures than its own.
type Seen = Arc<Mutex<BTreeSet<&'static str>>>;

#[derive(Clone, Copy, Debug)]
struct Message {
    number: u64,
    /// Whether it is the first since the start of its sender or of its connection.
    is_first: bool,
}

#[derive(Default)]
struct Disk {
    calls: u64,
    sent: u64,
    received: [BTreeSet<u64>; NODES],
}

struct Probe {
    start: Start,
    disk: Disk,
    seen: Seen,
    deadline: Duration,
    has_input: bool,
    is_connected: [bool; NODES],
    is_first: [bool; NODES],
    outbox: Vec<(usize, Message)>,
}

impl Probe {
    fn new(start: Start, disk: Disk, seen: Seen) -> Self {
        let probe = Self {
            deadline: start.clock.now() + PERIOD,
            start,
            disk,
            seen,
            has_input: true,
            is_connected: [true; NODES],
            is_first: [true; NODES],
            outbox: Vec::new(),
        };
        probe.note("restart", probe.start.restarts > 0);
        probe
    }

    fn outgoing(&mut self) -> Vec<(usize, Message)> {
        self.has_input = false;
        take(&mut self.outbox)
    }

    fn broadcast(&mut self) {
        self.input();
        self.disk.sent += 1;
        for to in 0..NODES {
            self.outbox.push((to, Message { number: self.disk.sent, is_first: take(&mut self.is_first[to]) }));
        }
    }

    fn fire(&mut self) {
        let now = self.start.clock.now();
        self.note("early timer", now < self.deadline);
        self.note("late timer", now > self.deadline + Duration::from_nanos(2));
        self.deadline = now + PERIOD;
        self.broadcast();
    }

    fn receive(&mut self, from: usize, Message { number, is_first }: Message) {
        self.input();
        let last = self.disk.received[from].last().copied().unwrap_or(0);
        let is_new = self.disk.received[from].insert(number);
        let has_gap = number > last + 1 && !is_first;
        self.note("copy", !is_new);
        self.note("gap", has_gap);
        self.note("late message", number < last);
        self.note("local fault", from == self.start.id && (has_gap || number <= last));
        self.note("message without a connection", !self.is_connected[from]);
    }

    fn notice(&mut self, peer: usize, is_connected: bool) {
        self.input();
        self.note("notice", true);
        self.note("repeated notice", self.is_connected[peer] == is_connected);
        self.is_connected[peer] = is_connected;
        self.is_first[peer] = is_connected;
    }

    fn input(&mut self) {
        self.note("batch", self.has_input);
        self.has_input = true;
    }

    fn note(&self, observation: &'static str, is_made: bool) {
        if is_made {
            self.seen.lock().unwrap().insert(observation);
        }
    }
}

const NODES: usize = 3;
const PERIOD: Duration = Duration::from_secs(1);
