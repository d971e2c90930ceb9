//! Access to the HTTP API: TLS, roles, web pages and limits. The limits on time have unit tests in `http::listener`.

use crate::cluster::{address, assert_has, in_time, wait_for, wait_until};
use crate::process::{Process, Shell, send};
use crate::tls::{Authority, save, tls};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use proofmark_impl::drive::Tls;
use proofmark_impl::drive::host::Stream;
use rustix::process::Signal;
use serde_json::json;
use std::io;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// Starts a single node, and returns it with its HTTP address.
async fn start(shell: &Shell, flags: &str) -> (Process, String) {
    let (at, http) = (address(), address());
    let node = shell.start(&format!("serve --id 1 --peers 1={at} --election-timeout 100ms --http {http} {flags}"));
    node.prints("listening on").await;
    (node, http)
}

pub(crate) fn post(path: &str, headers: &str, body: &impl ToString) -> String {
    let body = body.to_string();
    format!("POST /v3/{path} HTTP/1.1\r\n{headers}Connection: close\r\nContent-Length: {}\r\n\r\n{body}", body.len())
}

fn key(key: &str) -> serde_json::Value {
    json!({ "key": BASE64_STANDARD.encode(key) })
}

async fn open(address: &str, tls: Option<&Tls>, request: &str) -> io::Result<Box<dyn Stream>> {
    let mut stream: Box<dyn Stream> = Box::new(TcpStream::connect(address).await?);
    if let Some(tls) = tls {
        stream = tls.connect(address, stream).await?.0;
    }
    stream.write_all(request.as_bytes()).await?;
    stream.flush().await.map(|()| stream)
}

/// Returns what arrives until it has `end`, or until the connection ends.
async fn read_until(stream: &mut Box<dyn Stream>, end: &str) -> String {
    let mut answer = Vec::new();
    while !String::from_utf8_lossy(&answer).contains(end)
        && matches!(in_time(stream.read_buf(&mut answer)).await, Ok(1..))
    {}
    String::from_utf8(answer).unwrap()
}

/// Returns the answer to a request, which is empty if the connection fails.
pub(crate) async fn exchange(address: &str, tls: Option<&Tls>, request: &str) -> String {
    let Ok(mut stream) = open(address, tls, request).await else { return String::new() };
    read_until(&mut stream, "\0").await
}

#[track_caller]
fn assert_answer(answer: &str, status: u16, part: &str) {
    assert!(answer.starts_with(&format!("HTTP/1.1 {status}")) && answer.contains(part), "{answer}");
}

#[tokio::test]
async fn without_tls_only_a_flag_allows_an_address_that_is_not_loopback() {
    let shell = Shell::new(&[]);
    // The port is taken, so the node never listens beyond loopback.
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let line = format!("serve --id 1 --peers 1={} --http 0.0.0.0:{}", address(), taken.local_addr().unwrap().port());
    assert_has(&shell.run(&line, 2).await, "or a loopback address, or --http-insecure");
    if cfg!(target_os = "linux") {
        assert_has(&shell.run(&format!("{line} --http-insecure"), 74).await, "--http: cannot listen on 0.0.0.0");
    }
}

#[tokio::test]
async fn a_request_that_a_web_page_could_send_has_no_effect() {
    let shell = Shell::new(&[]);
    let (_node, http) = start(&shell, "--http-url http://kv.example:2379 --http-hosts etcd,etcd.default").await;
    for (headers, cause) in [
        (format!("Host: {http}\r\nOrigin: https://page.example\r\n"), "has the Origin https://page.example"),
        (format!("Host: {http}\r\nSec-Fetch-Site: cross-site\r\n"), "Sec-Fetch-Site"),
        ("Host: page.example:2379\r\nOrigin: http://page.example:2379\r\n".to_owned(), "--http-hosts"),
    ] {
        assert_answer(&exchange(&http, None, &post("kv/put", &headers, &key("a"))).await, 403, cause);
    }
    for (host, revision) in
        [&http, "localhost:2379", "kv.example:2379", "etcd:2379", "etcd.default"].into_iter().zip(2..)
    {
        let answer = exchange(&http, None, &post("kv/put", &format!("Host: {host}\r\n"), &key("a"))).await;
        assert_answer(&answer, 200, &format!(r#""revision":"{revision}""#));
    }
}

#[tokio::test]
async fn heads_bodies_and_connections_are_limited() {
    let shell = Shell::new(&[]);
    let (_node, http) = start(&shell, "--max-clients 2").await;
    let ask = async |request: &str| exchange(&http, None, request).await;
    let announced = "POST /v3/kv/put HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 3145729\r\n\r\n";
    assert_answer(&ask(announced).await, 400, "a body can have 3145728 bytes");
    let chunks = format!("100000\r\n{}\r\n", " ".repeat(1 << 20)).repeat(3);
    let chunked = format!("POST /v3/kv/put HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n{chunks}1\r\n \r\n0\r\n\r\n");
    assert_answer(&ask(&chunked).await, 400, "request is too large");
    let head = format!("GET /version HTTP/1.1\r\nLong: {}", "x".repeat(64 << 10));
    assert_answer(&ask(&head[..64 << 10]).await, 431, "");

    let (watch, mut watches) = (post("watch", "", &json!({ "create_request": key("a") })), Vec::new());
    while watches.len() < 2 {
        let mut stream = wait_for(async || open(&http, None, &watch).await.ok()).await;
        if read_until(&mut stream, "created").await.contains("created") {
            watches.push(stream);
        }
    }
    let put = post("kv/put", "", &key("a"));
    assert_answer(&ask(&put).await, 503, "it has 2 HTTP clients, which is its limit");
    watches.pop();
    wait_until(async || ask(&put).await.starts_with("HTTP/1.1 200")).await;
    assert_has(&read_until(&mut watches[0], "events").await, "events");
}

#[tokio::test]
async fn certificates_and_roles_apply_and_are_reloaded() {
    let (authority, next, shell) = (Authority::new(), Authority::new(), Shell::new(&[]));
    let write_roles = |text| std::fs::write(shell.path("roles"), text).unwrap();
    write_roles("app read,write a/\napp write w/\n");
    let (node, http) =
        start(&shell, &format!("--roles roles {}", save(&shell, "node", &authority.issue("node-1")))).await;
    let (app, put) = (tls(&authority.issue("app")), post("kv/put", "", &key("a/1")));
    let ask = async |path, body| exchange(&http, Some(&app), &post(path, "", &body)).await;
    assert_answer(&ask("kv/put", key("a/1")).await, 200, "revision");
    assert_answer(&ask("cluster/member/list", json!({})).await, 200, &format!("https://{http}"));
    assert_answer(&ask("kv/put", key("w/1")).await, 200, "revision");
    let (mut with_old_value, lock) = (key("w/1"), json!({ "name": BASE64_STANDARD.encode("b") }));
    with_old_value["prev_kv"] = true.into();
    let nested = json!({ "failure": [{ "request_txn": { "success": [{ "request_range": key("b") }] } }] });
    for (path, body) in [
        ("kv/put", key("b")),
        ("kv/range", key("w/1")),
        ("kv/put", with_old_value),
        ("kv/txn", nested),
        ("lock/lock", lock),
    ] {
        assert_answer(&ask(path, body).await, 403, "the certificate of app may not");
    }
    assert_answer(&exchange(&http, Some(&tls(&authority.issue("stranger"))), &put).await, 403, "has no role");
    assert_answer(&exchange(&http, Some(&app), &post("kv/put", "Origin: null\r\n", &key("a/1"))).await, 403, "Origin");
    assert_answer(&exchange(&http, None, &put).await, 400, "this port needs TLS");
    let ([ca, ..], [_, foreign, foreign_key]) = (authority.issue("app"), next.issue("app"));
    assert_eq!(exchange(&http, Some(&tls(&[ca, foreign, foreign_key])), &put).await, "");

    let watch = post("watch", "", &json!({ "create_request": key("a/1") }));
    let mut watch = open(&http, Some(&app), &watch).await.unwrap();
    assert_has(&read_until(&mut watch, "created").await, "created");
    write_roles("app write a/\n");
    save(&shell, "node", &next.issue("node-1"));
    send(node.id(), Signal::HUP);
    node.prints("reloaded the roles").await;
    assert_has(&read_until(&mut watch, "permission denied").await, "permission denied");
    assert_eq!(exchange(&http, Some(&app), &put).await, "");
    assert_answer(&exchange(&http, Some(&tls(&next.issue("app"))), &put).await, 200, "revision");
}

#[tokio::test]
async fn a_denied_lock_leaves_nothing_and_a_role_revokes_the_leases_of_its_keys() {
    let (authority, shell) = (Authority::new(), Shell::new(&[]));
    let write_roles = |text| std::fs::write(shell.path("roles"), text).unwrap();
    write_roles("app read,write a/\napp write w/\napp read r/\nops administer\n");
    let (node, http) =
        start(&shell, &format!("--roles roles {}", save(&shell, "node", &authority.issue("node-1")))).await;
    let [app, ops] = ["app", "ops"].map(|name| tls(&authority.issue(name)));
    let ask = async |tls: &Tls, path, body| exchange(&http, Some(tls), &post(path, "", &body)).await;
    let has_leases = async || ask(&ops, "lease/leases", json!({})).await.contains(r#""leases""#);
    let lock = |name: &str, lease: u8| json!({ "name": BASE64_STANDARD.encode(name), "lease": lease });
    let grant = async |id: u8| ask(&ops, "lease/grant", json!({ "ID": id, "TTL": 3600 })).await;
    wait_until(async || grant(7).await.starts_with("HTTP/1.1 200")).await;
    assert_answer(&ask(&app, "lock/lock", lock("a/l", 7)).await, 200, "key");
    assert_answer(&ask(&app, "lease/revoke", json!({ "ID": 7 })).await, 200, "header");
    assert_answer(&ask(&app, "lease/revoke", json!({ "ID": 7 })).await, 404, "lease not found");
    assert_answer(&ask(&app, "lease/grant", json!({ "ID": 7, "TTL": 1 })).await, 403, "may not choose the ID");
    for name in ["b", "w/l", "r/l"] {
        assert_answer(&ask(&app, "lock/lock", lock(name, 0)).await, 403, "the certificate of app may not");
        assert!(!has_leases().await, "{name}");
    }

    assert_answer(&ask(&app, "lease/grant", json!({ "ID": 0, "TTL": 3600 })).await, 200, "TTL");
    assert_answer(&ask(&app, "lock/lock", lock("a/own", 0)).await, 200, "key");
    let stranger = tls(&authority.issue("stranger"));
    assert_answer(&ask(&stranger, "lease/grant", json!({ "TTL": 3600 })).await, 403, "has no role");

    assert_answer(&grant(8).await, 200, "TTL");
    assert_answer(&ask(&ops, "lock/lock", lock("r/l", 8)).await, 200, "key");
    assert_answer(&ask(&app, "lease/revoke", json!({ "ID": 8 })).await, 403, "a key that it may not write");
    assert_answer(&ask(&app, "lock/lock", lock("a/l", 8)).await, 403, "may not use lease 8");
    assert_has(&ask(&app, "lease/keepalive", json!({ "ID": 8 })).await, "may not use lease 8");

    // A request that loses its rights while it waits leaves the queue.
    assert_answer(&grant(9).await, 200, "TTL");
    assert_answer(&ask(&ops, "lock/lock", lock("a/l", 8)).await, 200, "key");
    let mut waiter = open(&http, Some(&app), &post("lock/lock", "", &lock("a/l", 9))).await.unwrap();
    let is_queued = async || ask(&ops, "kv/range", key("a/l/9")).await.contains("kvs");
    wait_until(async || is_queued().await).await;
    write_roles("ops administer\n");
    send(node.id(), Signal::HUP);
    assert_answer(&read_until(&mut waiter, "\0").await, 403, "has no role");
    assert!(!is_queued().await);
}
