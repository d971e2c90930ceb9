//! The limits on time, made short. Each request is in its pipe before the listener sees the connection.

use super::*;
use crate::http::body::Memory;
use tokio::io::{AsyncReadExt, DuplexStream};
use tokio::time::sleep;

const SHORT: Duration = Duration::from_millis(20);

fn rules(idle_time: Duration, body_time: Duration) -> Arc<Rules> {
    let clients = Pool::new("http", "HTTP clients", 1, Duration::ZERO);
    Arc::new(Rules { tls: None, roles: None, hosts: Hosts::named(&[]), clients, idle_time, body_time })
}

/// Answers once the first part of the body is there. `/lock` is silent before its answer, and `/watch` within it.
async fn handle(request: Request<Received>, _: Permissions) -> Response<Body> {
    let path = request.uri().path().to_owned();
    let _ = request.into_body().frame().await;
    if path == "/lock" {
        sleep(10 * SHORT).await;
    }
    let write = |output: crate::http::body::Output| async move {
        output.send(b"first\n".to_vec()).await;
        match &path[..] {
            "/watch" => sleep(10 * SHORT).await,
            "/forever" => std::future::pending().await,
            _ => {}
        }
        output.send(b"last\n".to_vec()).await;
        Ok(())
    };
    Memory::new().stream(write).await
}

async fn connect(rules: &Arc<Rules>, request: &str) -> DuplexStream {
    let ((mut client, server), rules) = (tokio::io::duplex(1 << 20), rules.clone());
    client.write_all(request.as_bytes()).await.unwrap();
    let slot = Pool::for_handshakes("test", "handshakes", 1).try_enter().await.unwrap();
    tokio::spawn(async move { rules.serve(Box::new(server), slot, &handle).await });
    client
}

/// Returns all that arrives until the listener closes the connection.
async fn until_closed(mut client: DuplexStream) -> String {
    let mut answer = String::new();
    timeout(Duration::from_mins(1), client.read_to_string(&mut answer)).await.unwrap().unwrap();
    answer
}

#[tokio::test]
async fn slow_senders_and_idle_connections_are_closed() {
    let exchange = async |request| until_closed(connect(&rules(SHORT, SHORT), request).await).await;
    assert_eq!(exchange("POST /put HTTP/1.1\r\nHost: loc").await, "");
    for unfinished in [
        "POST /put HTTP/1.1\r\nContent-Length: 2\r\n\r\n{",
        "POST /put HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n{\r\n",
        "POST /watch HTTP/1.1\r\nContent-Length: 2\r\n\r\n{",
        "POST /watch HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n",
    ] {
        let answer = exchange(unfinished).await;
        assert!(answer.starts_with("HTTP/1.1 408") && answer.contains("not arrived within 20ms"), "{answer}");
    }
}

#[tokio::test]
async fn a_silent_watch_or_lock_outlasts_all_limits_and_then_its_connection_is_idle() {
    for path in ["/watch", "/lock"] {
        let request = format!("POST {path} HTTP/1.1\r\nContent-Length: 0\r\n\r\n");
        let answer = until_closed(connect(&rules(SHORT, SHORT), &request).await).await;
        assert!(answer.ends_with("last\n\r\n0\r\n\r\n"), "{answer}");
    }
}

#[tokio::test]
async fn an_idle_connection_gives_way_but_one_with_a_stream_does_not() {
    let rules = rules(Duration::from_hours(1), Duration::from_hours(1));
    let slow = connect(&rules, "POST /put HTTP/1.1\r\nContent-Length: 2\r\n\r\n{").await;
    tokio::task::yield_now().await;
    let mut streaming = connect(&rules, "GET /forever HTTP/1.1\r\n\r\n").await;
    assert_eq!(until_closed(slow).await, "");
    streaming.read_u8().await.unwrap();
    let refused = until_closed(connect(&rules, "GET /put HTTP/1.1\r\n\r\n").await).await;
    assert!(refused.starts_with("HTTP/1.1 503") && refused.contains("it has 1 HTTP clients"), "{refused}");
}

#[test]
fn the_url_has_the_node_s_host_if_the_listener_has_none() {
    let default = |bound: &str| url(None, bound.parse().unwrap(), "a.example:7001", None);
    assert_eq!([default("0.0.0.0:2379"), default("[::1]:2379")], ["http://a.example:2379", "http://[::1]:2379"]);
}
