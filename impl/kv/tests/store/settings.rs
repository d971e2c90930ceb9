//! Settings from a file and the environment, the forms of endpoints, and the metrics of the store.

use crate::cluster::{Cluster, address, assert_has, patient, ports, wait_until};
use crate::connections::scrape;
use crate::process::{Process, Shell, send, suggested};
use proofmark_impl::kv::Client;
use rustix::process::Signal;
use std::fs;
use std::time::Duration;
use tokio::net::TcpListener;

fn start_with(shell: &Shell, variables: &[(&str, &str)], line: &str) -> Process {
    let mut command = Shell::with_default_signals();
    command.envs(variables.iter().map(|(name, value)| (format!("PROOFMARK_{name}"), value)));
    shell.start_with(command, line)
}

/// Sends a request as curl does, and returns the response.
async fn http(address: &str, request: &str, body: &str) -> String {
    let headers = format!("Host: {address}\r\nConnection: close\r\nContent-Type: application/x-www-form-urlencoded");
    let request = format!("{request} HTTP/1.1\r\n{headers}\r\nContent-Length: {}\r\n\r\n{body}", body.len());
    crate::http_access::exchange(address, None, &request).await
}

/// Waits until the metrics have all of these lines.
async fn wait_for_metrics(address: &str, lines: &[&str]) {
    wait_until(async || {
        let page = scrape(address).await;
        lines.iter().all(|line| page.contains(&format!("\nproofmark_{line}")))
    })
    .await;
}

#[tokio::test]
async fn a_node_takes_its_settings_from_all_sources_and_reports_its_store_in_the_metrics() {
    let (at, metrics) = (address(), address());
    let shell = Shell::new(std::slice::from_ref(&at));
    let directory = shell.path("etc");
    fs::create_dir(&directory).unwrap();
    let file = format!("id = 1\npeers = ['1={at}']\ndata-dir = 'data'\nquota = '1MB'\nmetrics = '{at}'\n");
    fs::write(directory.join("node.toml"), file).unwrap();
    let variables = [("CONFIG", "etc/node.toml"), ("QUOTA", "2MB"), ("METRICS", &metrics), ("HISTROY", "1MB")];
    assert_eq!(start_with(&shell, &variables, "serve --init").exit().await, Some(0));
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
    let (shell, port) = Shell::with_ports();
    fs::write(shell.path("local.toml"), format!("port = {port}\nquota = '2kB'")).unwrap();
    let variables = [("CONFIG", "local.toml"), ("CLIENT_CERT", "client.pem"), ("METRICS", "127.0.0.1:1")];
    let cluster = start_with(&shell, &variables, "serve --cluster 1 --election-timeout 100ms");
    let output = cluster.prints("Ctrl-C").await;
    assert_has(&output, "ignoring PROOFMARK_METRICS, which cannot be used with --cluster");
    let large = format!("kv put a {} --timeout 40s", "x".repeat(2_000));
    assert_has(&shell.run(&large, 3).await, "quota");

    send(output.split("process ").nth(1).unwrap().split(',').next().unwrap().parse().unwrap(), Signal::KILL);
    let restart = suggested(&cluster.prints("have stopped").await).lines().next().unwrap().to_owned();
    let _node = start_with(&shell, &[("CONFIG", "local.toml"), ("CLUSTER", "1")], &restart);
    assert_has(&shell.run(&large, 3).await, "quota");
}

#[tokio::test]
async fn an_empty_or_misspelt_variable_of_security_stops_nodes_and_clients() {
    let (shell, at) = Shell::with_address();
    let init = format!("serve --init --id 1 --peers 1={at}");
    for (line, variable, cause) in [
        (&init[..], ("ROLES", ""), "PROOFMARK_ROLES is empty"),
        (&init, ("ROLE", "roles"), "rename it to PROOFMARK_ROLES"),
        ("serve --cluster 1", ("ROLES", "roles"), "PROOFMARK_ROLES cannot be used with --cluster"),
        ("kv get a", ("CLIENT_CERT", ""), "PROOFMARK_CLIENT_CERT is empty"),
        ("kv get a", ("ENDPOINT", "127.0.0.1:1"), "rename it to PROOFMARK_ENDPOINTS"),
        ("lock name -- true", ("CLIENT_CA_CERT", "ca.pem"), "rename it to PROOFMARK_CLIENT_CACERT"),
    ] {
        let mut process = start_with(&shell, &[variable], line);
        assert_eq!(process.exit().await, Some(2), "{line}: {}", process.output());
        assert_has(&process.output(), cause);
    }
    assert!(!shell.path("proofmark-data").exists());
    assert_eq!(start_with(&shell, &[("CLIENT_CERT", "")], "kv --help").exit().await, Some(0));
    assert_eq!(start_with(&shell, &[("LOG_LEVEL", "")], &init).exit().await, Some(0));
}

#[tokio::test]
async fn endpoints_may_be_urls_and_have_a_trailing_comma() {
    let cluster = Cluster::single();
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
async fn a_local_cluster_serves_http_on_three_ports_and_its_examples_work() {
    let (port, first) = (ports(), ports());
    let shell = Shell::new(&[format!("127.0.0.1:{port}")]);
    let serve = |http: u16| format!("serve --cluster 3 --port {port} --election-timeout 400ms --http 127.0.0.1:{http}");
    let taken = TcpListener::bind(("127.0.0.1", ports() + 2)).await.unwrap();
    let last = taken.local_addr().unwrap();
    let output = shell.run(&serve(last.port() - 2), 74).await;
    assert!(output.contains(&format!("cannot listen on {last}")) && output.contains("another --http"), "{output}");
    for (http, cause) in [(0, "from 1 to 65533"), (65_534, "from 1 to 65533"), (port - 2, "the nodes use ports")] {
        assert_has(&shell.run(&serve(http), 2).await, cause);
    }
    assert!(!shell.path("proofmark-data").exists());

    let cluster = shell.start(&serve(first));
    let output = cluster.prints("Ctrl-C").await;
    for node in 0..3 {
        let at = format!("127.0.0.1:{}", first + node);
        assert_has(&output, &format!("node {}: 127.0.0.1:{}, http://{at}, ", node + 1, port + node));
        assert_has(&http(&at, "GET /version", "").await, "etcdserver");
    }
    let mut response = String::new();
    for example in output.lines().filter_map(|line| line.strip_prefix("  curl http://")) {
        let words = shlex::split(example).unwrap();
        let (at, path) = words[0].split_once('/').unwrap();
        response = http(at, &format!("POST /{path}"), &words[2]).await;
    }
    assert_has(&response, "aGVsbG8=");
    assert_eq!(shell.kv("get greeting").await, "hello\n");

    let wrong_port = format!("kv get a --timeout 500ms --endpoints http://127.0.0.1:{first}");
    wait_until(async || shell.run(&wrong_port, 4).await.contains("this is an HTTP port")).await;
}
