//! The same requests go to a real etcd and to our store, and must get the same answers.
//!
//! [`normalise`] removes what differs between any two clusters. The other differences are listed in [`intended`], and
//! the random requests avoid them; one is in [`watches`].
//!
//! `PROOFMARK_SEEDS=FIRST..END` chooses the seeds.

mod borderline;
mod intended;
mod locks;
mod requests;
mod watches;

use crate::http::{Call, mask, mask_identity, number, post};
use crate::servers::{Servers, has_etcd};
use proofmark_test_support::wait_until;
use requests::Generator;
use serde_json::{Value, json};
use std::ops::Range;
use std::{env, fmt, thread};
use watches::Stream;

#[test]
fn random_requests_get_the_answers_of_etcd() {
    if !has_etcd() {
        return;
    }
    for seed in seeds() {
        let (mut pair, mut random) = (Pair::start(seed), Generator::new(seed));
        let mut streams = Vec::new();
        for _ in 0..STEPS {
            random.revision = pair.revision;
            pair.node = random.below(3);
            match random.below(100) {
                0..3 if streams.len() < 4 => streams.push(Stream::open(&mut pair, &mut random)),
                0..5 if !streams.is_empty() => streams.remove(random.below(streams.len())).close(&mut pair),
                5..7 => locks::contend(&mut pair, &mut random),
                7 => grant_with_chosen_id(&mut pair),
                _ => {
                    let (path, body) = random.request();
                    pair.send(path, &body);
                }
            }
        }
        for stream in streams {
            stream.close(&mut pair);
        }
        assert!(pair.revision > 50, "most requests were refused");
        pair.finish();
    }
}

fn seeds() -> Range<u64> {
    let Ok(text) = env::var("PROOFMARK_SEEDS") else { return 0..2 };
    let range = text.split_once("..").and_then(|(first, end)| Some(first.parse().ok()?..end.parse().ok()?));
    range.filter(|range| !range.is_empty()).expect("PROOFMARK_SEEDS must be a range such as 7..8")
}

/// Lets our store choose the ID of a lease, and asks etcd for the same one.
fn grant_with_chosen_id(pair: &mut Pair) {
    let ours = Answer::of(pair.call(pair.our_port(), "lease/grant", r#"{"TTL":3600}"#));
    let id = ours.first()["ID"].clone();
    assert!(number(&id) > 0, "{ours}");
    let request = json!({ "TTL": 3600, "ID": id }).to_string();
    let expected = Answer::of(pair.call(pair.etcd_port(), "lease/grant", &request));
    pair.compare("lease/grant", &request, expected, ours);
    pair.send("kv/put", &json!({ "key": "YQ==", "lease": id }).to_string());
}

/// A new etcd and a new cluster of ours, which have had the same requests.
struct Pair {
    etcd: Servers,
    ours: Servers,
    seed: u64,
    /// The index of our node that gets the next request.
    node: usize,
    /// The latest revision that etcd has reported.
    revision: i64,
    last_request: String,
    differences: Vec<String>,
}

#[derive(Clone, PartialEq)]
struct Answer {
    status: u16,
    messages: Vec<Value>,
}

impl Pair {
    /// Starts the servers. Ours run Raft if the seed is even.
    fn start(seed: u64) -> Self {
        let (etcd, ours) = (Servers::etcd(), Servers::store(if seed.is_multiple_of(2) { "raft" } else { "paxos" }));
        Self { etcd, ours, seed, node: 0, revision: 1, last_request: String::new(), differences: Vec::new() }
    }

    fn etcd_port(&self) -> u16 {
        self.etcd.ports[0]
    }

    fn our_port(&self) -> u16 {
        self.ours.ports[self.node]
    }

    /// Sends a request to both stores, compares the answers, and returns etcd's.
    fn send(&mut self, path: &str, body: &str) -> Answer {
        // In a cluster of etcd too, these may report the revision of a follower that lags.
        if body.contains("serializable") || ["timetolive", "keepalive", "leases"].iter().any(|end| path.ends_with(end))
        {
            self.catch_up();
        }
        let [expected, ours] = self.call_both(path, body).map(Answer::of);
        self.compare(path, body, expected.clone(), ours);
        expected
    }

    /// Returns the calls to etcd and to our node.
    fn call_both(&mut self, path: &str, body: &str) -> [Call; 2] {
        [self.etcd_port(), self.our_port()].map(|port| self.call(port, path, body))
    }

    fn call(&mut self, port: u16, path: &str, body: &str) -> Call {
        self.last_request = format!("{path} {body:.2000}");
        Call::send(port, "POST", &format!("/v3/{path}"), body).unwrap()
    }

    fn compare(&mut self, path: &str, body: &str, mut expected: Answer, mut ours: Answer) {
        let revisions = [&expected, &ours].map(|answer| number(&answer.first()["header"]["revision"]));
        self.revision = self.revision.max(revisions[0]);
        // The texts of Go's JSON parser are no part of the API.
        let has_own_text = expected.first()["error"].as_str().is_none_or(|text| text.starts_with("etcdserver: "));
        let node = self.node + 1;
        let report = format!("{path} {body:.2000}\n    etcd: {expected}\n  node {node}: {ours}");
        for message in expected.messages.iter_mut().chain(&mut ours.messages) {
            normalise(path, message);
            mask(message, if has_own_text { &[] } else { &["error", "message"] });
        }
        if expected != ours {
            self.differences.push(report);
            let [etcd, ours] = [self.etcd_port(), self.our_port()].map(|port| revision(port, false));
            assert!(etcd == ours && self.differences.len() < 20, "the stores have diverged");
        }
    }

    /// Waits until our node has all changes, for a request that it answers from its own state.
    fn catch_up(&self) {
        wait_until("our node's revision", || revision(self.our_port(), true) >= Some(self.revision));
    }

    /// Waits until both stores have made a change that no answer reports.
    fn await_next_revision(&mut self) {
        self.revision += 1;
        wait_until("etcd's revision", || revision(self.etcd_port(), false) >= Some(self.revision));
        self.catch_up();
    }

    /// Compares the contents, and fails if any answers have differed.
    fn finish(mut self) {
        for node in 0..3 {
            self.node = node;
            self.send("kv/range", r#"{"key":"AA==","range_end":"AA==","serializable":true}"#);
        }
        self.send("lease/leases", "{}");
        assert!(self.differences.is_empty(), "some answers differ");
    }
}

impl Drop for Pair {
    fn drop(&mut self) {
        if thread::panicking() {
            eprintln!("== PROOFMARK_SEEDS={}..{}, last request: {}", self.seed, self.seed + 1, self.last_request);
            self.differences.iter().for_each(|difference| eprintln!("different answers to {difference}"));
        }
    }
}

impl Answer {
    fn of(call: Call) -> Self {
        let response = call.response().unwrap();
        Self { status: response.status, messages: response.messages().unwrap() }
    }

    fn first(&self) -> &Value {
        self.messages.first().unwrap_or(&Value::Null)
    }
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {:.4000}", self.status, json!(self.messages).to_string())
    }
}

fn revision(port: u16, serializable: bool) -> Option<i64> {
    let answer = post(port, "/v3/kv/range", &json!({ "key": "AA==", "serializable": serializable }))?;
    Some(number(&answer["header"]["revision"]))
}

/// Removes the IDs of the cluster and the node, the term, the time that a lease has left, orders that etcd leaves to a
/// hash table or a clock, and the `cause` that we add to some errors.
fn normalise(path: &str, message: &mut Value) {
    mask_identity(message);
    if let Value::Object(fields) = message {
        fields.remove("cause");
    }
    if path.ends_with("timetolive") && (1..=number(&message["grantedTTL"])).contains(&number(&message["TTL"])) {
        message["TTL"] = "*".into();
    }
    for name in ["keys", "leases"] {
        if let Some(Value::Array(items)) = message.get_mut(name) {
            items.sort_by_key(Value::to_string);
        }
    }
}

const STEPS: usize = 600;
