//! Idle connections neither stop a node that has few file descriptors, nor keep others out.

use crate::cluster::{address, assert_has, in_time, patient, wait_for, wait_until};
use crate::process::{Process, Shell};
use crate::tls::{Authority, tls};
use crate::wire::hello;
use proofmark_core::NodeId;
use proofmark_impl::drive::{Connection, Peer};
use proofmark_impl::kv::{Call, Client, Outcome, Protocol, Request};
use rustix::process::Signal;
use std::time::Duration;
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

async fn open(address: &str) -> std::io::Result<Connection<Call, Outcome>> {
    Connection::open(address, None, None).await
}

#[tokio::test]
async fn idle_connections_to_the_metrics_stop_neither_the_log_nor_a_scraper() {
    let (at, metrics, shell) = (address(), address(), Shell::new(&[]));
    let node = shell.start_with_files(FILES, &format!("serve --id 1 --peers 1={at} --metrics {metrics}"));
    let client = Client::new([&at], patient());
    client.put("a", "").await.unwrap();
    let flood = flood(&metrics).await;
    fill_segments(&client).await;
    wait_until(async || {
        let (mut stream, mut page) = (TcpStream::connect(&metrics).await.unwrap(), String::new());
        let _ = stream.write_all(b"GET /metrics HTTP/1.1\r\nHost: node\r\n\r\n").await;
        stream.read_to_string(&mut page).await.is_ok() && page.contains("proofmark_is_leader 1")
    })
    .await;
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
    peer_joins_during_a_flood(Some(Authority::new())).await;
}

async fn peer_joins_during_a_flood(authority: Option<Authority>) {
    let (first, second, shell) = (address(), address(), Shell::new(&[]));
    let serve = |id| {
        let files = authority.iter().flat_map(|authority| authority.issue(&format!("node-{id}")));
        let flags = ["cacert", "cert", "key"].into_iter().zip(files).map(|(flag, contents)| {
            std::fs::write(shell.directory.path().join(format!("{flag}-{id}")), contents).unwrap();
            format!("--{flag} {flag}-{id}")
        });
        format!("serve --id {id} --peers 1={first},2={second} {}", flags.collect::<Vec<_>>().join(" "))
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
async fn an_idle_client_is_closed_only_to_make_room_for_another() {
    let (at, shell) = (address(), Shell::new(&[]));
    let node = shell.start_with_files(FILES, &format!("serve --id 1 --peers 1={at}"));
    let is_served = async |client: &Connection<Call, Outcome>| client.call(Request::Status.into()).await.is_ok();
    let (active, mut idle) = (wait_for(async || open(&at).await.ok()).await, Vec::new());
    let refusal = wait_for(async || {
        assert!(is_served(&active).await);
        open(&at).await.map(|client| idle.push(client)).err()
    })
    .await;
    assert_has(&refusal, "the node is busy");
    idle.retain(|client| !client.is_closed());
    let newcomer = wait_for(async || {
        assert!(is_served(&active).await);
        open(&at).await.ok()
    })
    .await;
    assert!(is_served(&newcomer).await && is_served(&active).await);
    assert!(!is_served(&idle[0]).await, "the client that was idle the longest should give way");
    assert!(is_served(idle.last().unwrap()).await);
    assert_stops_cleanly(node).await;
}

#[tokio::test]
async fn silent_peers_make_room_for_a_member_and_time_out() {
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
    let mut node = shell.start_with_files(32, &format!("serve --id 1 --peers 1={}", address()));
    assert_eq!(node.exit().await, Some(2));
    assert_has(&node.output(), "the limit of 32 open files");
    assert!(!shell.directory.path().join("proofmark-data").exists());
}
