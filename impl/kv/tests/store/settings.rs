//! Settings from a file and the environment, the forms of endpoints, and the metrics of the store.

use crate::cluster::{Cluster, address, assert_has, patient, ports, wait_until};
use crate::process::{Process, Shell, send, suggested};
use proofmark_impl::kv::{Client, Protocol};
use rustix::process::Signal;
use std::fs;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

fn start_with(shell: &Shell, variables: &[(&str, &str)], line: &str) -> Process {
    let mut command = Shell::with_default_signals();
    command.envs(variables.iter().map(|(name, value)| (format!("PROOFMARK_{name}"), value)));
    shell.start_with(command, line)
}

/// Waits until the metrics have all of these lines.
async fn wait_for_metrics(address: &str, lines: &[&str]) {
    wait_until(async || {
        let (mut stream, mut page) = (TcpStream::connect(address).await.unwrap(), String::new());
        stream.write_all(b"GET /metrics HTTP/1.1\r\nHost: node\r\n\r\n").await.unwrap();
        let has = |page: &str, line| page.contains(&format!("\nproofmark_{line}"));
        stream.read_to_string(&mut page).await.is_ok() && lines.iter().all(|line| has(&page, line))
    })
    .await;
}

#[tokio::test]
async fn a_node_takes_its_settings_from_all_sources_and_reports_its_store_in_the_metrics() {
    let (at, metrics) = (address(), address());
    let shell = Shell::new(std::slice::from_ref(&at));
    let directory = shell.directory.path().join("etc");
    fs::create_dir(&directory).unwrap();
    let file = format!("id = 1\npeers = ['1={at}']\ndata-dir = 'data'\nquota = '1MB'\nmetrics = '{at}'\n");
    fs::write(directory.join("node.toml"), file).unwrap();
    let variables = [("CONFIG", "etc/node.toml"), ("QUOTA", "2MB"), ("METRICS", &metrics), ("HISTROY", "1MB")];
    let node = start_with(&shell, &variables, "serve --quota 3MB --election-timeout 100ms");
    assert_has(&node.prints("listening on").await, "ignoring PROOFMARK_HISTROY; did you mean PROOFMARK_HISTORY?");
    assert!(directory.join("data/node-1").exists());

    let client = Client::new([&at], patient());
    client.put("a", "1").await.unwrap();
    client.put("b", "2").await.unwrap();
    let lease = client.lease_grant(Duration::from_hours(1)).await.unwrap();
    let (_watch, mut holder) = (shell.start("kv watch c"), shell.start("lock name -- sleep 120"));
    let size = format!("size_bytes {}\n", client.status().await.unwrap().db_size);
    let store = [&size, "quota_bytes 3000000\n", "revision 3\n", "keys 2\n", "leases 1\n", "wal_sync_seconds_count"];
    wait_for_metrics(&metrics, &store).await;
    wait_for_metrics(&metrics, &["watches 1\n", "locks 1\n", "lock_sessions 1\n", "lock_holders_and_waiters 1\n"])
        .await;
    client.lease_revoke(lease.id).await.unwrap();
    holder.stop(Signal::TERM).await;
    wait_for_metrics(&metrics, &["leases 0\n", "lock_holders_and_waiters 0\n"]).await;
}

#[tokio::test]
async fn the_nodes_of_a_local_cluster_get_its_settings_but_not_its_variables() {
    let port = ports();
    let shell = Shell::new(&[format!("127.0.0.1:{port}")]);
    fs::write(shell.directory.path().join("local.toml"), format!("port = {port}\nquota = '2kB'")).unwrap();
    let variables = [("CONFIG", "local.toml"), ("CLIENT_CERT", "client.pem"), ("CERT", "node.pem")];
    let cluster = start_with(&shell, &variables, "serve --cluster 1 --election-timeout 100ms");
    let output = cluster.prints("Ctrl-C").await;
    assert_has(&output, "ignoring PROOFMARK_CERT, which cannot be used with --cluster");
    let large = format!("kv put a {} --timeout 40s", "x".repeat(2_000));
    assert_has(&shell.run(&large, 3).await, "quota");

    send(output.split("process ").nth(1).unwrap().split(',').next().unwrap().parse().unwrap(), Signal::KILL);
    let restart = suggested(&cluster.prints("have stopped").await).lines().next().unwrap().to_owned();
    let _node = start_with(&shell, &[("CONFIG", "local.toml"), ("CLUSTER", "1")], &restart);
    assert_has(&shell.run(&large, 3).await, "quota");
}

#[tokio::test]
async fn endpoints_may_be_urls_and_have_a_trailing_comma() {
    let cluster = Cluster::start(Protocol::Raft, 1, |_| {});
    let at = cluster.nodes[&1].address();
    let shell = Shell::new(&[format!("http://{at}/"), String::new()]);
    shell.kv("put a 1").await;
    for endpoints in ["@,", "'HTTP://@, @/\r'", "@ --endpoints http://@"] {
        assert_eq!(shell.kv(&format!("get a --endpoints {}", endpoints.replace('@', at))).await, "1\n");
    }
    for (endpoints, cause) in [
        (",", "at least one node"),
        ("https://@", "needs --cacert"),
        ("ftp://@", "HOST:PORT"),
        ("http://@/v3", "HOST:PORT"),
    ] {
        assert_has(&shell.run(&format!("kv get a --endpoints {}", endpoints.replace('@', at)), 2).await, cause);
    }
    for line in ["kv get a", "lock name -- true"] {
        let variables = [("CLIENT_CACERT", "missing.pem"), ("CLIENT_CERT", "b"), ("CLIENT_KEY", "c")];
        start_with(&shell, &variables, line).prints("cannot read missing.pem").await;
    }
}

#[tokio::test]
async fn a_client_says_that_an_endpoint_speaks_http() {
    let (at, metrics, shell) = (address(), address(), Shell::new(&[]));
    let node = shell.start(&format!("serve --id 1 --peers 1={at} --metrics {metrics}"));
    node.prints("listening on").await;
    wait_until(async || {
        let output = shell.run(&format!("kv get a --timeout 500ms --endpoints http://{metrics}"), 4).await;
        output.contains(&format!("{metrics}: this is an HTTP port"))
    })
    .await;
}
