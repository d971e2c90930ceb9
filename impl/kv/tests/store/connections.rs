//! Idle connections neither stop a node that has few file descriptors, nor keep others out.

use crate::cluster::{Cluster, address, assert_has, in_time, patient, wait_for, wait_until};
use crate::process::{Process, Shell};
use crate::tls::{Authority, save, tls};
use crate::wire::hello;
use proofmark_core::NodeId;
use proofmark_impl::drive::{Connection, Peer};
use proofmark_impl::kv::{Call, Client, Outcome, Protocol, Request, Right, Roles};
use rustix::process::Signal;
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::JoinSet;

/// The limit on the open files of a node.
const FILES: u32 = 128;
/// More connections than the node has descriptors.
const IDLE: usize = 135;

/// Opens `IDLE` connections, which send `greeting` and then nothing.
async fn idle_connections(address: &str, greeting: &[u8]) -> Vec<TcpStream> {
    // Several tests do this at the same time.
    rlimit::increase_nofile_limit(4_096).unwrap();
    let mut streams = Vec::new();
    for _ in 0..IDLE {
        let mut stream = wait_for(async || TcpStream::connect(address).await.ok()).await;
        // The node may close the connection at any time.
        let _ = stream.write_all(greeting).await;
        streams.push(stream);
    }
    streams
}

/// Keeps `IDLE` silent connections open until the result is dropped. It replaces those that the node closes.
async fn flood(address: &str) -> JoinSet<()> {
    let keep_open = |mut stream: TcpStream| {
        let address = address.to_owned();
        async move {
            loop {
                until_closed(stream).await;
                let Ok(next) = TcpStream::connect(&address).await else { return };
                stream = next;
            }
        }
    };
    idle_connections(address, &[]).await.into_iter().map(keep_open).collect()
}

async fn until_closed(mut stream: TcpStream) {
    let _ = stream.read_to_end(&mut Vec::new()).await;
}

/// Writes more than two segments of the log, which needs new files.
async fn fill_segments(client: &Client) {
    for _ in 0..18 {
        client.put("large", vec![0; 1 << 20]).await.unwrap();
    }
}

async fn assert_stops_cleanly(mut node: Process) {
    assert_eq!(node.stop(Signal::TERM).await, Some(0), "{}", node.output());
    assert!(!node.output().contains("Too many open files"), "{}", node.output());
}

/// Returns the metrics, or as much of them as arrives.
pub(crate) async fn scrape(address: &str) -> String {
    let (mut stream, mut page) = (TcpStream::connect(address).await.unwrap(), String::new());
    let _ = stream.write_all(b"GET /metrics HTTP/1.1\r\nHost: node\r\n\r\n").await;
    let _ = stream.read_to_string(&mut page).await;
    page
}

async fn open(address: &str) -> std::io::Result<Connection<Call, Outcome>> {
    Connection::open(address, None, None).await
}

#[tokio::test]
async fn idle_connections_to_the_metrics_stop_neither_the_log_nor_a_scraper() {
    needs_deep!("the flood of the metrics");
    let (at, metrics, shell) = (address(), address(), Shell::new(&[]));
    let node = shell.start_with_files(FILES, &format!("serve --id 1 --peers 1={at} --metrics {metrics}"));
    let client = Client::new([&at], patient());
    client.put("a", "").await.unwrap();
    let flood = flood(&metrics).await;
    fill_segments(&client).await;
    wait_until(async || scrape(&metrics).await.contains("proofmark_is_leader 1")).await;
    drop(flood);
    // No connection takes the place of the last ones, so these must time out.
    for stream in idle_connections(&metrics, b"GET /metr").await {
        in_time(until_closed(stream)).await;
    }
    assert_stops_cleanly(node).await;
}

#[tokio::test]
async fn unfinished_handshakes_stop_neither_the_log_nor_a_peer() {
    peer_joins_during_a_flood(None).await;
}

#[tokio::test]
async fn unfinished_tls_handshakes_stop_neither_the_log_nor_a_peer() {
    needs_deep!("the flood with TLS");
    peer_joins_during_a_flood(Some(Authority::new())).await;
}

async fn peer_joins_during_a_flood(authority: Option<Authority>) {
    let (first, second, shell) = (address(), address(), Shell::new(&[]));
    let serve = |id| {
        let name = format!("node-{id}");
        let flags = authority.as_ref().map(|authority| save(&shell, &name, &authority.issue(&name)));
        format!("serve --id {id} --peers 1={first},2={second} {}", flags.unwrap_or_default())
    };
    let node = shell.start_with_files(FILES, &serve(1));
    node.prints("listening on").await;
    let _flood = flood(&first).await;
    let _peer = shell.start(&serve(2));
    let mut options = patient();
    options.tls = authority.as_ref().map(|authority| tls(&authority.issue("client")));
    options.attempt_timeout = Duration::from_secs(10);
    // Each write needs both nodes.
    fill_segments(&Client::new([&second], options)).await;
    node.prints("unfinished handshakes is reached").await;
    assert_stops_cleanly(node).await;
}

#[tokio::test]
async fn clients_are_refused_before_they_take_the_descriptors_of_the_log() {
    let (at, shell) = (address(), Shell::new(&[]));
    let node = shell.start_with_files(FILES, &format!("serve --id 1 --peers 1={at}"));
    let mut clients = vec![wait_for(async || open(&at).await.ok()).await];
    let refusal = in_time(async {
        loop {
            match open(&at).await {
                Ok(client) => clients.push(client),
                Err(refusal) => return refusal,
            }
        }
    });
    assert_has(&refusal.await, "the node is busy");
    assert_stops_cleanly(node).await;
}

#[tokio::test]
async fn silent_peers_make_room_for_a_member_and_time_out() {
    needs_deep!("the timeout of silent peers");
    let (first, second, shell) = (address(), address(), Shell::new(&[]));
    let serve = |id| format!("serve --id {id} --peers 1={first},2={second}");
    let node = shell.start_with_files(FILES, &serve(1));
    let cluster = wait_for(async || open(&first).await.ok()).await.welcome().cluster;
    let peer = Peer { from: NodeId(2), to: NodeId(1), address: second.clone(), incarnation: None };
    let silent = idle_connections(&first, &hello(Protocol::Raft, Some(cluster), Some(peer))).await;
    let _peer = shell.start(&serve(2));
    Client::new([&second], patient()).put("a", "").await.unwrap();
    for stream in silent {
        in_time(until_closed(stream)).await;
    }
    node.prints("the peer has sent nothing").await;
    assert_stops_cleanly(node).await;
}

#[tokio::test]
async fn a_node_refuses_to_start_without_descriptors_for_its_log() {
    let shell = Shell::new(&[]);
    assert_has(
        &shell.start_after("ulimit -n 32", &format!("serve --id 1 --peers 1={}", address())).finish(2).await,
        "the limit of 32 open files",
    );
    assert!(!shell.path("proofmark-data").exists());
}

/// Returns a client that stays active, as one with a watch does, until the result is dropped.
fn keep_active(client: Connection<Call, Outcome>) -> JoinSet<()> {
    JoinSet::from_iter([async move {
        while client.call(Request::Status.into()).await.is_ok() {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }])
}

#[tokio::test]
async fn operators_and_members_get_in_when_active_clients_fill_all_nodes() {
    let mut local = std::sync::Mutex::new(Vec::new());
    let cluster = Cluster::start(Protocol::Raft, 3, |node| {
        node.network.max_clients = 1;
        local.lock().unwrap().push(node.client());
    });
    let addresses: Vec<_> = cluster.nodes.values().map(|node| node.address().to_owned()).collect();
    let mut active = Vec::new();
    for at in &addresses {
        active.push(keep_active(wait_for(async || open(at).await.ok()).await));
    }
    // Two of these are forwarded.
    for client in local.get_mut().unwrap() {
        client.put("a", "").await.unwrap();
    }
    let shell = Shell::new(&addresses);
    let learner = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let add = format!("member add 4 {} --learner", learner.local_addr().unwrap());
    for command in ["move-leader 2", &add, "member remove 4", "move-leader 3"] {
        shell.kv(command).await;
    }
    shell.healthy().await;
    let cause = "the node is busy: it has 1 clients, which is its limit, and none is idle";
    wait_until(async || {
        // After a stall, an active client may have counted as idle and lost its place.
        for at in &addresses {
            active.extend(open(at).await.map(keep_active));
        }
        shell.ends_with("kv put a 1 --timeout 1s", 4, cause).await
    })
    .await;
}

#[tokio::test]
async fn only_an_administrator_gets_the_room_for_operators() {
    let authority = Authority::new();
    let rights = [("ops".to_owned(), Right::Administer), ("app".to_owned(), Right::Write("".into()))];
    let cluster = authority.cluster(Protocol::Raft, 1, |node| {
        node.roles = Some(Roles::new(rights.clone()));
        node.network.max_clients = 0;
    });
    let open = async |name| {
        let tls = tls(&authority.issue(name));
        Connection::<Call, Outcome>::open_as_operator(cluster.nodes[&1].address(), Some(&tls), None).await
    };
    wait_until(async || open("ops").await.is_ok() && open("node-2").await.is_ok()).await;
    assert_has(&open("app").await.err().unwrap(), "it has 0 clients");
}

#[tokio::test]
async fn the_metrics_count_connections_and_refusals() {
    let (at, metrics, shell) = (address(), address(), Shell::new(&[]));
    let node = shell.start(&format!("serve --id 1 --peers 1={at} --metrics {metrics} --max-clients 1"));
    let started = Instant::now();
    let mut active = keep_active(wait_for(async || open(&at).await.ok()).await);
    for _ in 0..3 {
        // After a stall, the active client counts as idle and gives way.
        wait_for(async || open(&at).await.map(|client| active = keep_active(client)).err()).await;
    }
    let page = scrape(&metrics).await;
    for (name, value) in [("connections", 1), ("connections_limit", 1), ("refused_connections_total", 3)] {
        assert_has(&page, &format!("proofmark_{name}{{kind=\"client\"}} {value}\n"));
    }
    // The node warns at most once in ten seconds.
    let warnings = node.output().matches("the limit of 1 clients is reached").count() as u64;
    assert!((1..=1 + started.elapsed().as_secs() / 10).contains(&warnings), "{}", node.output());
    drop(active);
    wait_until(async || scrape(&metrics).await.contains("proofmark_connections{kind=\"client\"} 0\n")).await;
}
