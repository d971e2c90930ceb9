//! Clients of the store read, write, compare-and-set and watch registers. The history must be linearizable.

use crate::durability::DURABLE;
use crate::host::{self, FAST_DISK, SLOW_DISK};
use crate::nodes::{self, ALONE, ANY_SIZE, Bugs, Nodes};
use crate::relay::Relay;
use crate::{EVIDENCE, SEEDS, assert_killed, pick, violation, with_faults_of_nodes};
use proofmark_impl::Planted;
use proofmark_impl::drive::Bug;
use proofmark_impl::kv::{
    self, Client, ClientError, ClientOptions, KeyRange, KeyValue, Op, Protocol, PutRequest, RangeRequest, Rejection,
    RequestOp, TxnRequest,
};
use proofmark_sim::{Error, FaultKind, Plan, Reply, Request, Simulation, Value, Verdict, workload};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::sleep;

#[test]
fn on_raft() {
    simulation(Protocol::Raft, None, ANY_SIZE).seeds(SEEDS).assert_ok();
}

#[test]
fn on_paxos() {
    simulation(Protocol::Paxos, None, ANY_SIZE).seeds(SEEDS).assert_ok();
}

/// A leader whose disk stalls steps down with commands in its log. So many writes take effect after their clients have
/// given up, which is rare in a few seeds with all kinds of fault.
#[test]
fn on_one_node_with_a_slow_disk() {
    simulation(Protocol::Raft, None, ALONE).faults([FaultKind::SlowDisk, FaultKind::Kill]).seeds(4 * SEEDS).assert_ok();
}

#[test]
fn mutant_operation_ids_restart() {
    kill(Bug::OperationIdsRestart, FaultKind::Kill, OWN_ANSWER);
}

#[test]
fn mutant_late_sync() {
    kill(Bug::LateSync, FaultKind::Crash, "not-linearizable");
}

/// A node is down until it needs a snapshot, and is then killed a few times. Random faults are too short for that.
#[test]
fn mutant_snapshot_not_written() {
    let run = |planted, seed| {
        let kill = |(start, end)| format!(r#"{{"kind":"kill","start_ms":{start},"end_ms":{end},"hosts":["node-3"]}}"#);
        let faults = [(300, 4_000), (4_700, 4_720), (5_400, 5_420)].map(kill).join(",");
        let plan = format!(r#"{{"version":1,"seed":{seed},"duration_ms":5500,"faults":[{faults}]}}"#);
        let simulation = simulation(Protocol::Raft, Some(((planted, Planted::none()), DURABLE)), &[3]);
        simulation.shrinking(false).replay(&Plan::from_json(&plan).unwrap()).unwrap()
    };
    let mut runs = (0..20).map(|seed| (seed, run(Planted::some(Bug::SnapshotNotWritten), seed)));
    let (seed, report) = runs.find(|(_, report)| report.verdict() != Verdict::Ok).expect("the mutant has survived");
    println!("{report}");
    assert_eq!(report.rule(), Some(DURABLE));
    let report = run(Planted::none(), seed);
    assert_eq!(report.verdict(), Verdict::Ok, "{report}");
}

/// A reset loses the leader's answer, and the node forwards the write again.
#[test]
fn mutant_forwards_without_session() {
    let bugs = (Planted::none(), Planted::some(kv::Bug::ForwardsWithoutSession));
    assert_killed(simulation(Protocol::Raft, Some((bugs, ONCE)), &[2]).faults([FaultKind::Reset]), ONCE);
}

/// Checks that a kind of fault makes a bug of the driver violate a property.
#[track_caller]
fn kill(bug: Bug, fault: FaultKind, property: &'static str) {
    let bugs = (Planted::some(bug), Planted::none());
    assert_killed(simulation(Protocol::Raft, Some((bugs, property)), ALONE).faults([fault]), property);
}

fn simulation(protocol: Protocol, mutant: Option<(Bugs, &'static str)>, sizes: &'static [u16]) -> Simulation {
    let planted = mutant.map_or_default(|(bugs, _)| bugs);
    let simulation = Simulation::new(move |cluster| {
        EVIDENCE.set(mutant.map(|(_, property)| property));
        host::install(cluster.seed(), if mutant.is_some() { &[SLOW_DISK] } else { &[FAST_DISK, FAST_DISK, SLOW_DISK] });
        let nodes = nodes::add(cluster, protocol, planted, sizes);
        let (clients, revisions) = (RefCell::new(BTreeMap::new()), Rc::new(Revisions::default()));
        let shared = Rc::clone(&revisions);
        // A client outlasts an operation with an unknown outcome, so that it uses the session of that one again.
        let connect = async move |index: usize| {
            Ok(clients.borrow_mut().entry(index).or_insert_with(|| start_client(&nodes, &shared)).clone())
        };
        let invoke = async move |access: &mut Access, request: &Request| match access {
            Access::Remote(client) => execute(client, request, &revisions).await.or_else(classify),
            Access::Local(relays) => {
                let (request, revisions) = (request.clone(), Rc::clone(&revisions));
                let work = async move |client| execute(&client, &request, &revisions).await.or_else(classify);
                relays[fastrand::usize(..relays.len())].run(work).await?
            }
        };
        // A repeated compare-and-set fails, and so would violate linearizability before any value is written twice.
        if EVIDENCE.get() == Some(ONCE) {
            cluster.clients(CLIENTS, workload::register(), connect, invoke);
        } else {
            cluster.clients(CLIENTS, workload::cas_register(), connect, invoke);
        }
    });
    with_faults_of_nodes(simulation).timeout(TIMEOUT).duration(6 * TIMEOUT)
}

/// The way in which a client reaches the store.
#[derive(Clone)]
enum Access {
    Remote(Client),
    /// Each request goes to the client inside a random node, as one over HTTP does.
    Local(Vec<Rc<Relay>>),
}

/// Returns a client with random settings. It may share its connection with a watcher, or start one inside a node.
fn start_client(Nodes { addresses, relays }: &Nodes, revisions: &Rc<Revisions>) -> Access {
    if fastrand::bool() {
        if fastrand::bool() {
            tokio::task::spawn_local(watch_in_node(
                Rc::clone(&relays[fastrand::usize(..relays.len())]),
                Rc::clone(revisions),
            ));
        }
        return Access::Local(relays.clone());
    }
    let mut addresses = addresses.clone();
    fastrand::shuffle(&mut addresses);
    let mut options = ClientOptions::default();
    // With the longer timeout, the simulator drops the call first.
    options.timeout = pick(&[TIMEOUT, 10 * TIMEOUT]);
    options.attempt_timeout = pick(&[TIMEOUT / 8, TIMEOUT / 4, TIMEOUT / 2]);
    let client = Client::new(addresses, options);
    if fastrand::u8(..4) == 0 {
        tokio::task::spawn_local(watch(client.clone(), Rc::clone(revisions)));
    }
    Access::Remote(client)
}

/// Makes a request in one of the ways that the API has for it.
async fn execute(client: &Client, request: &Request, revisions: &Revisions) -> Result<Reply, ClientError> {
    let (key, value) = (request.key.to_string(), &request.value);
    match request.function {
        "read" => {
            let range = if fastrand::bool() { KeyRange::key(key.clone()) } else { all_keys() };
            let limit = pick(&[0, 4, u64::MAX]);
            let kvs = client.range(RangeRequest { limit, ..range.into() }).await?.kvs;
            Ok(Reply::ok(kvs.iter().find(|kv| kv.key == key).map_or(Value::NIL, |kv| revisions.read(kv))))
        }
        "write" => {
            let put = PutRequest { key: key.into(), value: encode(value).into(), lease: 0 };
            let revision = match fastrand::u8(..3) {
                0 => client.put(put.key, put.value).await?,
                1 => {
                    client
                        .txn(TxnRequest { success: vec![RequestOp::Put(put)], ..TxnRequest::default() })
                        .await?
                        .revision
                }
                _ => client.transact(Op::Put(put.into()).into()).await?.revision,
            };
            revisions.record(revision, value);
            Ok(Reply::ok(value.clone()))
        }
        _ => {
            let [old, new] = value.as_tuple().expect("a `cas` has two values").map(|value| encode(&value));
            let has_set = client.compare_and_set(key, Some(old.into()), new).await?;
            Ok(if has_set { Reply::ok(value.clone()) } else { Reply::fail("the key has another value") })
        }
    }
}

/// Turns the error of a client into the outcome of its operation.
fn classify(error: ClientError) -> Result<Reply, Error> {
    let ClientError::Unknown(reason) = error else { return Ok(Reply::fail(error)) };
    if reason.contains("does not fit the request") {
        violation(OWN_ANSWER, "A client has got the answer to another kind of request.");
    }
    Err(reason.into())
}

/// Watches all keys for ever. Each write changes one, so the events must have consecutive revisions.
async fn watch(client: Client, revisions: Rc<Revisions>) {
    // The empty store has revision 1.
    let mut next = 2;
    let mut watcher = client.watch(all_keys(), next);
    loop {
        match watcher.next().await {
            Ok(events) => {
                for event in events {
                    if event.kv().mod_revision != next {
                        violation(NO_GAPS, format_args!("A watcher has got {event:?} instead of revision {next}."));
                    }
                    revisions.read(event.kv());
                    next += 1;
                }
            }
            Err(ClientError::Rejected(Rejection::Compacted { oldest })) => {
                (next, watcher) = (oldest, client.watch(all_keys(), oldest));
            }
            Err(_) => sleep(TIMEOUT / 8).await,
        }
    }
}

/// Keeps a watcher running inside a node.
async fn watch_in_node(relay: Rc<Relay>, revisions: Rc<Revisions>) {
    loop {
        let revisions = Rc::clone(&revisions);
        _ = relay.run(async move |client| watch(client, revisions).await).await;
        sleep(TIMEOUT / 8).await;
    }
}

/// Pads one value in four with spaces, so that frames of the log have many sizes.
fn encode(value: &Value) -> String {
    let number = value.as_int().expect("a value is a number");
    let width = if number % 4 == 1 { number.unsigned_abs() as usize * 37 % 600 } else { 0 };
    format!("{number:<width$}")
}

fn all_keys() -> KeyRange {
    KeyRange { key: "0".into(), range_end: "\0".into() }
}

/// The value that each revision has written, according to the answers so far. A history of registers does not show when
/// a write gets the answer to another, and rarely when one is repeated. No two writes have the same value.
#[derive(Default)]
struct Revisions(RefCell<BTreeMap<u64, Value>>);

impl Revisions {
    /// Records and returns the value of a key.
    fn read(&self, kv: &KeyValue) -> Value {
        let value = Value::number(String::from_utf8_lossy(&kv.value).trim_end());
        self.record(kv.mod_revision, &value);
        value
    }

    fn record(&self, revision: u64, value: &Value) {
        let mut values = self.0.borrow_mut();
        match values.insert(revision, value.clone()) {
            Some(other) if other != *value => {
                violation(
                    OWN_ANSWER,
                    format_args!("Two answers say that revision {revision} wrote {other} and {value}."),
                );
            }
            None if let Some((other, _)) = values.iter().find(|&(at, other)| *at != revision && other == value) => {
                violation(ONCE, format_args!("Revisions {other} and {revision} both wrote {value}."));
            }
            _ => {}
        }
    }
}

const OWN_ANSWER: &str = "each answer belongs to its request";
const ONCE: &str = "a write takes effect once";
const NO_GAPS: &str = "watches return exactly the changes";

const CLIENTS: usize = 4;
const TIMEOUT: Duration = Duration::from_millis(400);
