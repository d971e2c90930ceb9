//! Bad handshakes and frames close only their own connection, and are logged.

use crate::cluster::{Cluster, address, assert_has, in_time, patient, wait_for};
use crate::formats::{lock_requests, requests};
use crate::process::Shell;
use proofmark_core::NodeId;
use proofmark_impl::drive::{Answer, ClusterId, Connection, Hello, Peer, Refusal};
use proofmark_impl::kv::{Call, Client, KeyRange, Outcome, Protocol, Request};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

fn frame(body: &[u8]) -> Vec<u8> {
    [&(body.len() as u32).to_be_bytes(), body].concat()
}

pub(crate) fn hello(protocol: Protocol, cluster: Option<ClusterId>, peer: Option<Peer>) -> Vec<u8> {
    let hello = Hello::new(cluster, peer);
    let hello = if hello.peer.is_some() { hello.with_protocol(protocol.name()) } else { hello };
    frame(&postcard::to_vec(&hello).unwrap())
}

/// Sends bytes, and returns what the node sends until it closes the connection.
async fn exchange(address: &str, bytes: &[u8]) -> Vec<u8> {
    let (mut stream, mut answer) = (TcpStream::connect(address).await.unwrap(), Vec::new());
    // The node may close the connection at any time.
    let _ = stream.write_all(bytes).await.and(stream.shutdown().await);
    let _ = in_time(stream.read_to_end(&mut answer)).await;
    answer
}

with_each_protocol!(each_bad_connection_is_logged_and_counted);
async fn each_bad_connection_is_logged_and_counted(protocol: Protocol) {
    let (at, metrics, shell) = (address(), address(), Shell::new(&[]));
    let node = shell.start(&format!("serve --id 1 --peers 1={at} --metrics {metrics} --protocol {protocol}"));
    let good = wait_for(async || Connection::<Call, Outcome>::open(&at, None, None).await.ok()).await;
    let (cluster, client) = (Some(good.welcome().cluster), hello(protocol, None, None));
    let peer = |to| Some(Peer { from: NodeId(2), to: NodeId(to), address: address(), incarnation: None });
    let cases = [
        (b"GET / HTTP/1.1\r\n\r\n".to_vec(), "this port does not speak HTTP"),
        (b"PING\r\n".to_vec(), "oversized frame: the limit is 65536 bytes"),
        (frame(b"PM"), "malformed handshake"),
        (frame(b"PMRP\x01\x01\0\0\x01\n"), "has a control character"),
        (frame(b"ETCD\x01\x01\0\0"), "not the protocol of proofmark"),
        (frame(b"PMRK\x06\x07\0\0"), "node 1 speaks no later version of the protocol than 5"),
        (frame(b"PMRK\x01\x03\0\0"), "the client speaks only version 3 of the protocol"),
        (hello(protocol, Some(ClusterId(7)), peer(1)), "not to cluster 00000007"),
        (hello(protocol, None, peer(1)), "must name its cluster"),
        (hello(protocol, cluster, peer(3)), "this is node 1, not node 3"),
        ([hello(protocol, cluster, peer(1)), vec![0xff; 4]].concat(), "the limit is 4194314 bytes"),
        ([&client[..], &[0, 0x20, 0, 0]].concat(), "the limit is 1572874 bytes"),
        ([&client[..], &[0, 0, 0, 9]].concat(), "truncated frame"),
        ([client, frame(&[1, 0, 99])].concat(), "malformed frame"),
    ];
    for (bytes, cause) in &cases {
        exchange(&at, bytes).await;
        node.prints(cause).await;
        assert!(matches!(good.call(Request::Status.into()).await, Ok(Ok(Ok(_)))), "{cause}");
    }
    // A later program offers more versions and appends fields. It is accepted with version 5.
    assert_eq!(exchange(&at, &frame(b"PMRK\x01\x06\0\0more")).await[4..6], [0, 5]);
    Client::new([&at], patient()).put("a", "").await.unwrap();
    let page = crate::http_access::exchange(&metrics, None, "GET /metrics HTTP/1.0\r\n\r\n").await;
    assert_has(&page, &format!("proofmark_bad_connections_total {}", cases.len()));
    assert_has(&page, "proofmark_wal_sync_seconds_count");
    assert_has(&String::from_utf8(exchange(&at, &cases[0].0).await).unwrap(), "400 Bad Request");
}

with_each_protocol!(damaged_requests_do_not_stop_a_node);
async fn damaged_requests_do_not_stop_a_node(protocol: Protocol) {
    let mut cluster = Cluster::ready(protocol, 1).await;
    let mut random = fastrand::Rng::with_seed(1);
    // A new member would make the node connect to a random address.
    let adds = |body: &[u8]| {
        postcard::from_bytes::<(u64, Call)>(body)
            .is_ok_and(|(_, call)| matches!(*call.request, Request::MemberAdd { .. }))
    };
    for request in
        requests().into_iter().chain(lock_requests()).chain(crate::transactions::requests()).cycle().take(1_500)
    {
        let mut body = postcard::to_vec(&(1, Call::from(request))).unwrap();
        let at = random.usize(..body.len());
        let greatest_number = [&[0xff; 9][..], &[1]].concat();
        body.splice(at..=at, [vec![random.u8(..20)], Vec::new(), greatest_number][random.usize(..3)].clone());
        if !adds(&body) {
            exchange(cluster.nodes[&1].address(), &[hello(protocol, None, None), frame(&body)].concat()).await;
        }
    }
    assert!(cluster.client.put("a", "").await.unwrap() > 2, "some requests should still be valid");
    cluster.node(1).stop().await;
}

#[tokio::test]
async fn a_client_of_an_earlier_version_is_told_how_to_upgrade() {
    let cluster = Cluster::ready(Protocol::Raft, 1).await;
    let at = cluster.nodes[&1].address();
    let mut hello = Hello::new(None, None);
    for version in 1..=3 {
        hello.versions = 1..=version;
        let refusal = hello.probe(at, None).await.unwrap_err();
        assert_has(&refusal, &format!("the client speaks only version {version} of the protocol"));
        assert_has(&refusal, "upgrade all nodes and clients to release f92a1dbb first");
    }

    // A client of `f92a1dbb` offers these versions.
    hello.versions = 1..=4;
    assert_eq!(hello.probe(at, None).await.unwrap().version, 4);
}

with_each_protocol!(answers_that_a_client_cannot_read_in_time_are_dropped);
async fn answers_that_a_client_cannot_read_in_time_are_dropped(protocol: Protocol) {
    let cluster = Cluster::for_large_values(protocol);
    cluster.client.put("a", vec![0; 1 << 20]).await.unwrap();
    let get = frame(&postcard::to_vec(&(1, Call::from(Request::Range(KeyRange::key("a").into())))).unwrap());
    let mut stream = TcpStream::connect(cluster.nodes[&1].address()).await.unwrap();
    stream.write_all(&[hello(protocol, None, None), get.repeat(500)].concat()).await.unwrap();
    assert_eq!(cluster.client.put("b", "").await, Ok(3));
    let mut dropped = 0;
    for _ in 0..=500 {
        let mut body = vec![0; in_time(stream.read_u32()).await.unwrap() as usize];
        stream.read_exact(&mut body).await.unwrap();
        dropped += u32::from(matches!(postcard::from_bytes(&body), Ok((1, Answer::<Outcome>::Err(Refusal::Unknown)))));
    }
    assert!((300..500).contains(&dropped), "{dropped}");
}
