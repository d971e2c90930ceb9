//! etcd's HTTP API, on processes. The tests in `tests/clients` compare its answers with those of etcd.

mod ranges;

use crate::cluster::{assert_has, in_time, ports, wait_for, wait_until};
use crate::process::{Process, Shell};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rustix::process::Signal;
use serde_json::{Value, json};
use std::io::Read;
use std::sync::mpsc;
use std::time::{Duration, Instant};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWriteExt, BufReader, DuplexStream};
use tokio::net::TcpStream;

struct Cluster {
    nodes: Vec<Node>,
    shell: Shell,
    /// The command line of each node.
    lines: Vec<String>,
}

struct Node {
    process: Process,
    port: u16,
}

/// A request and its answer. The test speaks HTTP itself, since it must see the chunks.
struct Exchange<S = TcpStream>(BufReader<S>);

async fn every_node_answers_and_watches_and_locks_survive_the_leader(protocol: proofmark_impl::kv::Protocol) {
    let mut cluster = Cluster::start(3, &format!("--protocol {}", protocol.name())).await;
    let urls: Vec<_> = cluster.nodes.iter().map(|node| json!([format!("http://127.0.0.1:{}", node.port)])).collect();
    for (version, node) in (1..).zip(&cluster.nodes) {
        let revision = node.put("k", "v").await;
        // A node that is behind its own answers catches up first. If no quorum helps it within a second, it answers
        // from its old state, and only then is it asked again.
        let local = wait_for(async || {
            let start = Instant::now();
            let local = node.ok("kv/range", json!({"key": b64("k"), "serializable": true})).await;
            let has_given_up = number(&local["header"]["revision"]) < revision && start.elapsed().as_secs() >= 1;
            (!has_given_up).then_some(local)
        })
        .await;
        assert_eq!((number(&local["kvs"][0]["version"]), number(&local["header"]["revision"])), (version, revision));
        let read = node.ok("kv/range", json!({"key": b64("k")})).await;
        assert_eq!((number(&read["kvs"][0]["version"]), number(&read["header"]["revision"])), (version, revision));
        assert_eq!(number(&read["header"]["member_id"]), version);
        wait_until(async || {
            let list = node.ok("cluster/member/list", json!({})).await;
            list["members"].as_array().unwrap().iter().map(|member| &member["clientURLs"]).eq(&urls)
        })
        .await;
    }

    let status = async || cluster.nodes[0].ok("maintenance/status", json!({})).await;
    let leader = wait_for(async || status().await.get("leader").map(number)).await;
    let mut leader = cluster.nodes.remove(leader as usize - 1);
    let [one, other] = &cluster.nodes[..] else { unreachable!() };
    let mut watch = one.watch(json!({"key": b64("k"), "start_revision": 5, "prev_kv": true})).await;
    let (holder, waiter) = (leader.lease().await, leader.lease().await);
    let held = leader.ok("lock/lock", json!({"name": b64("l"), "lease": holder})).await;
    let mut waiting = one.queue("l", waiter, 2).await;
    other.put("k", "before").await;
    leader.process.stop(Signal::KILL).await;
    other.put("k", "after").await;

    let events = watch.events(2).await;
    let values = events.iter().map(|event| [&event["prev_kv"]["value"], &event["kv"]["value"]]);
    assert!(values.eq([[&b64("v"), &b64("before")], [&b64("before"), &b64("after")]]), "{events:?}");
    assert_eq!(events[1]["kv"]["version"], "5");
    let released = other.ok("lock/unlock", json!({"key": held["key"]})).await;
    let (status, granted) = waiting.answer().await;
    assert_eq!((status, &granted["key"]), (200, &b64(format!("l/{waiter:x}"))));
    assert_eq!(granted["header"]["revision"], released["header"]["revision"]);
}
with_each_protocol!(every_node_answers_and_watches_and_locks_survive_the_leader);

#[tokio::test]
async fn a_serializable_read_does_not_go_back_behind_a_restart() {
    let mut cluster = Cluster::start(2, "").await;
    cluster.nodes[0].put("k", "v").await;
    for node in &mut cluster.nodes {
        node.process.stop(Signal::KILL).await;
    }
    cluster.nodes[0].process = cluster.shell.start(&cluster.lines[0]);
    cluster.nodes[0].process.prints("recovered the data").await;
    let read = json!({"key": b64("k"), "serializable": true});
    let mut read = cluster.nodes[0].request("kv/range", read).await;
    let _other = cluster.shell.start(&cluster.lines[1]);
    let (status, answer) = read.answer().await;
    assert!(status == 503 || answer["kvs"][0]["value"] == b64("v"), "{status}: {answer}");
}

#[tokio::test]
async fn without_a_quorum_a_write_times_out_and_a_node_is_unhealthy_but_readable() {
    let mut cluster = Cluster::start(2, "").await;
    cluster.nodes[0].put("k", "v").await;
    let (lease, node) = (cluster.nodes[0].lease().await, &cluster.nodes[0]);
    let read = json!({"key": b64("k"), "serializable": true});
    wait_until(async || node.ok("kv/range", read.clone()).await["count"] == "1").await;
    let request = json!({"create_request": {"key": b64("k")}}).to_string();
    let mut watch = wait_for(async || {
        let mut watch = node.send("POST /v3/watch", "Grpc-Metadata-Hasleader: true\r\n", request.as_bytes()).await;
        (watch.head().await.0 == 200).then_some(watch)
    })
    .await;
    assert_eq!(watch.result().await["created"], true);
    cluster.nodes[1].process.stop(Signal::KILL).await;

    let node = &cluster.nodes[0];
    let mut renewal = node.request("lease/keepalive", json!({"ID": lease})).await;
    let mut put = node.request("kv/put", json!({"key": b64("k")})).await;
    assert_eq!(node.send("GET /health", "", b"").await.answer().await, (503, json!({"health": "false"})));
    assert_eq!(node.ok("kv/range", read).await["kvs"][0]["value"], b64("v"));
    let (status, error) = put.answer().await;
    assert_eq!((status, &error["code"], &error["error"]), (503, &json!(14), &json!("etcdserver: request timed out")));
    // With status 200, clients would take the missing time to live for the end of their lease.
    let (status, error) = renewal.answer().await;
    assert_eq!((status, &error["error"]["grpc_code"]), (503, &json!(14)));
    assert_eq!(watch.message().await.unwrap()["error"]["message"], "etcdserver: no leader");
    assert_eq!(watch.message().await, None);
}

#[tokio::test]
async fn a_lock_request_that_times_out_leaves_no_lease() {
    needs_deep!("the timeout of a lock request");
    let cluster = Cluster::start(2, "").await;
    let status = cluster.nodes[0].ok("maintenance/status", json!({})).await;
    let at = usize::from(status["leader"] == "2");
    let (leader, follower) = (&cluster.nodes[at], &cluster.nodes[1 - at]);
    leader.ok("lease/revoke", json!({"ID": leader.lease().await})).await;
    // The grant stays in the leader's log, and commits when the follower is back.
    crate::process::send(follower.process.id(), Signal::STOP);
    assert_eq!(leader.request("lock/lock", json!({"name": b64("l")})).await.answer().await.0, 503);
    crate::process::send(follower.process.id(), Signal::CONT);
    wait_until(async || leader.send("GET /health", "", b"").await.answer().await.0 == 200).await;
    wait_until(async || {
        let leases = leader.ok("lease/leases", json!({})).await;
        let Some(lease) = leases["leases"].get(0) else { return true };
        let left = leader.ok("lease/timetolive", lease.clone()).await;
        assert!(left["TTL"] == "-1" || number(&left["TTL"]) > 10, "the lease is left to expire");
        false
    })
    .await;
}

#[tokio::test]
async fn a_lock_passes_over_waiters_that_have_gone_or_lost_their_lease() {
    let cluster = Cluster::start(1, "").await;
    let node = &cluster.nodes[0];
    let held = node.ok("lock/lock", json!({"name": b64("l")})).await;
    let gone = node.queue("l", node.lease().await, 2).await;
    let without_lease = node.queue("l", 0, 3).await;
    let (revoked, last) = (node.lease().await, node.lease().await);
    let mut expired = node.queue("l", revoked, 4).await;
    let mut patient = node.queue("l", last, 5).await;

    drop((gone, without_lease));
    wait_until(async || node.contenders("l").await == 3).await;
    wait_until(async || node.ok("lease/leases", json!({})).await["leases"].as_array().unwrap().len() == 4).await;
    node.ok("lease/revoke", json!({"ID": revoked})).await;
    let released = node.ok("lock/unlock", json!({"key": held["key"]})).await;
    assert_eq!(expired.answer().await.1["error"], "mutex: session is expired");
    let granted = patient.answer().await.1;
    assert_eq!(granted["header"]["revision"], released["header"]["revision"]);
    assert_eq!(node.ok("lock/lock", json!({"name": b64("l"), "lease": last})).await["key"], granted["key"]);
}

#[tokio::test]
async fn a_stream_takes_requests_while_it_sends_events() {
    let cluster = Cluster::start(1, "").await;
    let node = &cluster.nodes[0];
    let mut stream = Exchange::open(node.port, "POST /v3/watch", "Transfer-Encoding: chunked\r\n").await;
    stream.write_chunk(r#"{"create_request": {"key": "aw==", "filters": ["NOPUT"], "watch_id": 7}} {"create_"#).await;
    assert_eq!(stream.head().await, (200, None));
    assert_eq!(stream.result().await["watch_id"], "7");
    stream.write_chunk(r#"request": {"key": "bQ=="}}"#).await;
    assert_eq!(stream.result().await["created"], true);

    node.put("k", "v").await;
    let revision = &node.ok("kv/deleterange", json!({"key": b64("k")})).await["header"]["revision"];
    stream.write_chunk(r#"{"progress_request": {}}"#).await;
    assert_eq!(stream.events(1).await, [json!({"type": "DELETE", "kv": {"key": b64("k"), "mod_revision": revision}})]);
    assert_eq!(stream.result().await["watch_id"], "-1");

    stream.write_chunk(r#"{"cancel_request": {}}"#).await;
    assert_eq!(stream.result().await["canceled"], true);
    node.put("m", "unseen").await;
    stream.write_chunk(r#"{"cancel_request": {"watch_id": 7}}"#).await;
    assert_eq!(stream.result().await["canceled"], true);
    stream.write_chunk("").await;
    assert_eq!(stream.message().await, None);
}

#[tokio::test]
async fn watches_are_limited_and_end_with_their_connection_or_the_history() {
    let cluster = Cluster::start(1, "--history 0").await;
    let node = &cluster.nodes[0];
    node.put("k", "1").await;
    let revision = node.put("k", "2").await;
    let mut late = node.watch(json!({"key": b64("k"), "start_revision": revision - 1})).await;
    let cancelled = late.result().await;
    assert_eq!((&cancelled["canceled"], number(&cancelled["compact_revision"])), (&json!(true), revision));
    assert_eq!(late.message().await, None);

    // A cancelled watch keeps its slot, and costs the node nothing else.
    let create = r#"{"create_request": {"key": "aw==", "start_revision": 1}}"#;
    let mut many = Exchange::open(node.port, "POST /v3/watch", "Transfer-Encoding: chunked\r\n").await;
    many.write_chunk(&create.repeat(1_025)).await;
    many.head().await;
    let mut created = 0;
    let refusal = loop {
        match many.result().await {
            result if result["watch_id"] == "-1" => break result,
            result => created += usize::from(result["created"] == true),
        }
    };
    assert_eq!(created, 1_024);
    assert_has(&refusal["cancel_reason"], "too many requests");
    drop(many);
    wait_until(async || {
        let mut watch = node.send("POST /v3/watch", "", create.as_bytes()).await;
        watch.head().await;
        watch.result().await["watch_id"] != "-1"
    })
    .await;
}

#[tokio::test]
async fn a_slow_reader_misses_nothing_and_large_revisions_come_in_fragments() {
    let cluster = Cluster::start(1, "").await;
    let node = &cluster.nodes[0];
    let options = json!({"key": b64("0"), "range_end": b64("9"), "prev_kv": true, "fragment": true});
    let (mut watch, brake) = node.watch(options).await.read_slowly();
    let value = "x".repeat(700_000);
    // This is more than the sockets hold.
    for _ in 0..2 {
        for key in ["0", "1", "2"] {
            node.put(key, &value).await;
        }
    }
    node.ok("kv/deleterange", json!({"key": b64("0"), "range_end": b64("9")})).await;
    drop(brake);

    let (mut revisions, mut last_is_fragment) = (Vec::new(), false);
    while revisions.len() < 9 {
        let result = watch.result().await;
        let events = result["events"].as_array().unwrap();
        revisions.extend(events.iter().map(|event| number(&event["kv"]["mod_revision"])));
        last_is_fragment = result["fragment"] == true;
        assert!(events.len() <= 2);
        assert!(last_is_fragment || !(7..9).contains(&revisions.len()), "a revision is split without notice");
    }
    assert_eq!((revisions, last_is_fragment), (vec![2, 3, 4, 5, 6, 7, 8, 8, 8], false));
}

#[tokio::test]
async fn what_is_unsupported_or_invalid_is_refused_and_changes_nothing() {
    let cluster = Cluster::start(1, "--quota 1MiB").await;
    let node = &cluster.nodes[0];
    let (key, revision) = (b64("k"), node.put("k", "v").await);
    let put = json!({"request_put": {"key": key}});
    let read_at = |revision| json!({"request_range": {"key": key, "revision": revision}});
    let nested = (0..33).fold(json!({}), |txn, _| json!({"success": [{"request_txn": txn}]}));
    let cases = [
        ("kv/put", json!({"key": key, "ttl": 5}), 400, "unknown field `ttl`"),
        ("kv/put?lease=5", json!({"key": key}), 400, "the URL has parameters"),
        ("kv/put", json!({"key": "k"}), 400, "illegal base64 data"),
        ("kv/put", json!({"key": key, "lease": -5}), 404, "etcdserver: requested lease not found"),
        ("kv/put", json!({"key": b64("new"), "ignore_value": true, "lease": 5}), 404, "lease not found"),
        ("kv/put", json!({"key": b64("new"), "ignore_value": true}), 400, "etcdserver: key not found"),
        ("kv/put", json!({"key": key, "value": "AAAA".repeat(400_000)}), 429, "database space exceeded"),
        ("kv/put", json!({"key": key, "value": "AAAA".repeat(600_000)}), 400, "etcdserver: request is too large"),
        ("kv/range", json!({"key": key, "revision": revision + 1}), 400, "is a future revision"),
        ("kv/txn", json!({"success": [{"request_txn": {"success": [read_at(1)]}}]}), 400, "has been compacted"),
        ("kv/txn", json!({"success": [put, read_at(revision)]}), 400, "has been compacted"),
        ("kv/txn", json!({"failure": [put, {"request_txn": {"failure": [put]}}]}), 400, "duplicate key"),
        ("kv/txn", json!({"success": vec![read_at(0); 200]}), 400, "too many operations"),
        ("kv/txn", json!({"compare": [{"key": key, "value": key}], "failure": [put]}), 400, "`target`"),
        ("kv/txn", nested, 400, "32"),
        ("lease/grant", json!({"TTL": i64::MAX}), 400, "etcdserver: too large lease TTL"),
        ("auth/authenticate", json!({"name": "root"}), 412, "etcdserver: authentication is not enabled"),
        ("kv/compaction", json!({"revision": revision}), 501, "--history"),
        ("election/campaign", json!({}), 501, "not supported"),
    ];
    for (path, request, status, text) in cases {
        let answer = node.request(path, request).await.answer().await;
        assert_has(&answer.1["error"], text);
        assert_eq!(answer.0, status, "{path}: {text}");
    }
    assert_eq!(node.ok("kv/range", json!({"key": key, "revision": revision})).await["kvs"][0]["value"], b64("v"));
}

impl Cluster {
    async fn start(size: u16, flags: &str) -> Self {
        let (shell, first, http) = (Shell::new(&[]), ports(), ports());
        let peers: Vec<_> = (0..size).map(|index| format!("{}=127.0.0.1:{}", index + 1, first + index)).collect();
        let (peers, timeout) = (peers.join(","), if size == 1 { "100ms" } else { "1s" });
        let line = |index| {
            let (id, port) = (index + 1, http + index);
            format!("serve --id {id} --peers {peers} --http 127.0.0.1:{port} --election-timeout {timeout} {flags}")
        };
        let lines: Vec<_> = (0..size).map(line).collect();
        let nodes: Vec<_> =
            lines.iter().zip(http..).map(|(line, port)| Node { process: shell.start(line), port }).collect();
        for node in &nodes {
            wait_until(async || node.send("GET /health", "", b"").await.answer().await.0 == 200).await;
        }
        Self { nodes, shell, lines }
    }
}

impl Node {
    async fn send(&self, line: &str, headers: &str, body: &[u8]) -> Exchange {
        let mut exchange =
            Exchange::open(self.port, line, &format!("{headers}Content-Length: {}\r\n", body.len())).await;
        exchange.0.write_all(body).await.unwrap();
        exchange
    }

    async fn request(&self, path: &str, request: Value) -> Exchange {
        self.send(&format!("POST /v3/{path}"), "", request.to_string().as_bytes()).await
    }

    /// Returns the answer to a request that must succeed.
    async fn ok(&self, path: &str, request: Value) -> Value {
        let (status, answer) = self.request(path, request).await.answer().await;
        assert_eq!(status, 200, "{path}: {answer}");
        answer
    }

    async fn put(&self, key: &str, value: &str) -> u64 {
        number(&self.ok("kv/put", json!({"key": b64(key), "value": b64(value)})).await["header"]["revision"])
    }

    async fn lease(&self) -> u64 {
        number(&self.ok("lease/grant", json!({"TTL": 600})).await["ID"])
    }

    async fn watch(&self, options: Value) -> Exchange {
        let mut watch = self.request("watch", json!({"create_request": options})).await;
        assert_eq!(watch.head().await, (200, None));
        assert_eq!(watch.result().await["created"], true);
        watch
    }

    /// Asks for a lock, and waits until the request has this place in the queue.
    async fn queue(&self, name: &str, lease: u64, place: u64) -> Exchange {
        let exchange = self.request("lock/lock", json!({"name": b64(name), "lease": lease})).await;
        wait_until(async || self.contenders(name).await == place).await;
        exchange
    }

    async fn contenders(&self, name: &str) -> u64 {
        let request = json!({"key": b64(format!("{name}/")), "range_end": b64(format!("{name}0")), "count_only": true});
        number(&self.ok("kv/range", request).await["count"])
    }
}

impl Exchange {
    async fn open(port: u16, line: &str, headers: &str) -> Self {
        let mut stream = wait_for(async || TcpStream::connect(("127.0.0.1", port)).await.ok()).await;
        stream
            .write_all(format!("{line} HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\n{headers}\r\n").as_bytes())
            .await
            .unwrap();
        Self(BufReader::new(stream))
    }

    async fn write_chunk(&mut self, text: &str) {
        self.0.write_all(format!("{:x}\r\n{text}\r\n", text.len()).as_bytes()).await.unwrap();
    }

    /// Reads from the socket once a second until the sender is dropped, and then at full speed. A node closes a
    /// connection that takes nothing for five seconds, so a thread does this, however long the test's own work takes.
    fn read_slowly(self) -> (Exchange<DuplexStream>, mpsc::Sender<()>) {
        assert!(self.0.buffer().is_empty());
        let mut socket = self.0.into_inner().into_std().unwrap();
        socket.set_nonblocking(false).unwrap();
        let (reader, mut writer) = tokio::io::duplex(usize::MAX);
        let (brake, released) = mpsc::channel();
        let runtime = tokio::runtime::Handle::current();
        std::thread::spawn(move || {
            let mut buffer = vec![0; 256 << 10];
            while let Ok(length @ 1..) = socket.read(&mut buffer)
                && runtime.block_on(writer.write_all(&buffer[..length])).is_ok()
            {
                let _ = released.recv_timeout(Duration::from_secs(1));
            }
        });
        (Exchange(BufReader::new(reader)), brake)
    }
}

impl<S: AsyncRead + Unpin> Exchange<S> {
    /// Returns the status, and the length of the body unless that is streamed.
    async fn head(&mut self) -> (u16, Option<usize>) {
        let (status, mut length) = (self.line().await[9..12].parse().unwrap(), None);
        loop {
            match self.line().await.to_lowercase().split_once(": ") {
                Some(("content-length", bytes)) => length = Some(bytes.parse().unwrap()),
                Some(_) => {}
                None => return (status, length),
            }
        }
    }

    async fn answer(&mut self) -> (u16, Value) {
        let (status, length) = self.head().await;
        (status, self.json(length.unwrap()).await)
    }

    /// Returns the next chunk, which must be exactly one message.
    async fn message(&mut self) -> Option<Value> {
        let length = usize::from_str_radix(&self.line().await, 16).unwrap();
        let message = if length > 0 { Some(self.json(length).await) } else { None };
        assert_eq!(self.line().await, "");
        message
    }

    async fn result(&mut self) -> Value {
        let mut message = self.message().await.unwrap();
        assert!(message["result"].is_object(), "{message}");
        message["result"].take()
    }

    async fn events(&mut self, count: usize) -> Vec<Value> {
        let mut events = Vec::new();
        while events.len() < count {
            events.append(self.result().await["events"].as_array_mut().unwrap());
        }
        events
    }

    async fn line(&mut self) -> String {
        let mut line = String::new();
        in_time(self.0.read_line(&mut line)).await.unwrap();
        line.trim_end().to_owned()
    }

    async fn json(&mut self, length: usize) -> Value {
        let mut text = vec![0; length];
        in_time(self.0.read_exact(&mut text)).await.unwrap();
        serde_json::from_slice(&text).unwrap()
    }
}

fn b64(text: impl AsRef<[u8]>) -> Value {
    STANDARD.encode(text).into()
}

fn number(value: &Value) -> u64 {
    value.as_str().unwrap_or_else(|| panic!("{value} is no number in a string")).parse().unwrap()
}
