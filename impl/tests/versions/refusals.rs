//! Directories, peers and clients with other types are refused.

use super::cluster::{DIRECTORY, Host, OnRaft, SNAPSHOT_EVERY, call};
use super::machines::{Map, reordered, v1, v2};
use crate::support::{in_time, read_frame, wait_for, write_frame};
use proofmark_impl::drive::{Connection, Hello, Welcome};
use proofmark_impl::wal::FileSystem;
use std::path::Path;
use tokio::net::{TcpListener, TcpStream};

#[tokio::test]
async fn a_directory_refuses_reordered_commands_and_keeps_its_data() {
    let mut hosts = Host::cluster::<OnRaft, 1>();
    hosts[0].start::<OnRaft, v1::Map>().await.unwrap();
    call(&hosts, v1::Command::Put("colour".into(), "green".into())).await;
    hosts[0].stop().await;
    let before = read_data(&hosts[0]);

    let refusal = hosts[0].start::<OnRaft, reordered::Map>().await.err().unwrap().to_string();
    let change =
        "`Command` is an enum with the variants (Put, Get) here, but an enum with the variants (Get, Put) there";
    assert!(refusal.contains(change) && refusal.contains("`replicated::Upgrade`"), "{refusal}");
    assert_eq!(read_data(&hosts[0]), before);

    hosts[0].start::<OnRaft, v1::Map>().await.unwrap();
    assert_eq!(call(&hosts, v1::Command::Get("colour".into())).await.as_deref(), Some("green"));
    hosts[0].stop().await;
}

#[tokio::test]
async fn a_client_with_other_types_cannot_connect() {
    let [mut host] = Host::cluster::<OnRaft, 1>();
    host.start::<OnRaft, v1::Map>().await.unwrap();
    let address = &host.address;

    let refusal = Connection::<reordered::Command, Option<String>>::open(address, None, None).await.err().unwrap();
    assert!(refusal.to_string().contains("in the commands, `Command` is an enum"), "{refusal}");
    let refusal = Connection::<v1::Command, Option<u64>>::open(address, None, None).await.err().unwrap();
    assert!(refusal.to_string().contains("is `u64` here, but `String` there"), "{refusal}");
    Connection::<v2::Command, Option<String>>::open(address, None, None).await.unwrap();
    host.stop().await;
}

#[tokio::test]
async fn a_node_sends_nothing_to_a_peer_with_other_types() {
    let [mut node, peer] = Host::cluster::<OnRaft, 2>();
    node.start::<OnRaft, v1::Map>().await.unwrap();
    let [mut other] = Host::cluster::<OnRaft, 1>();
    other.start::<OnRaft, reordered::Map>().await.unwrap();

    let same = welcome_of(&node).await;
    assert!(!is_served(&peer, &welcome_of(&other).await).await);
    assert!(is_served(&peer, &same).await);
    assert!(is_served(&peer, without_schema(&same)).await);
    node.stop().await;
    other.stop().await;
}

#[tokio::test]
async fn a_migrated_node_sends_nothing_to_a_peer_without_its_version() {
    let mut hosts = Host::cluster::<OnRaft, 3>();
    hosts[0].start::<OnRaft, v1::Map>().await.unwrap();
    let old = welcome_of(&hosts[0]).await;
    for host in &mut hosts {
        host.start::<OnRaft, Map>().await.unwrap();
    }
    // After these commands, the node has a snapshot of version 2 from which it starts again.
    for _ in 0..=SNAPSHOT_EVERY {
        call(&hosts, v2::Command::Undo("colour".into())).await;
    }
    call(&hosts, v2::Command::Put("colour".into(), "green".into())).await;
    wait_for(async || hosts[0].state().contains("green").then_some(())).await;
    let [node, peer, third] = &mut hosts;
    for host in [&mut *peer, third, &mut *node] {
        host.stop().await;
    }
    // Connections of the stopped nodes still wait at the port.
    while peer.listener.accept().is_ok() {}

    node.start::<OnRaft, Map>().await.unwrap();
    assert!(!is_served(peer, &old).await);
    assert!(!is_served(peer, without_schema(&old)).await);
    assert!(is_served(peer, &welcome_of(node).await).await);
    node.stop().await;
}

fn read_data(host: &Host) -> Vec<Vec<u8>> {
    let files = ["schema.wal", "snapshot.wal", "00000000000000000001.wal"];
    files.iter().map(|name| host.disk.read(&Path::new(DIRECTORY).join(name)).unwrap()).collect()
}

/// Returns a node's answer to a handshake.
async fn welcome_of(host: &Host) -> Vec<u8> {
    let mut stream = TcpStream::connect(&host.address).await.unwrap();
    write_frame(&mut stream, &postcard::to_vec(&Hello::new(None, None)).unwrap()).await;
    read_frame(&mut stream).await.unwrap()
}

/// Returns the part of an answer that a release without schemas sends and reads.
fn without_schema(answer: &[u8]) -> &[u8] {
    let (welcome, schema) = postcard::take_from_bytes::<Result<Welcome, String>>(answer).unwrap();
    assert!(welcome.is_ok() && !schema.is_empty());
    &answer[..answer.len() - schema.len()]
}

/// Answers the next handshake in place of a peer, and returns whether the node then sends anything.
async fn is_served(peer: &Host, welcome: &[u8]) -> bool {
    let listener = TcpListener::from_std(peer.listener.try_clone().unwrap()).unwrap();
    let (mut stream, _) = in_time(listener.accept()).await.unwrap();
    read_frame(&mut stream).await.unwrap();
    write_frame(&mut stream, welcome).await;
    read_frame(&mut stream).await.is_some()
}
