//! Migrations through the user's function.

use super::cluster::{Family, Host, OnPaxos, OnRaft, SNAPSHOT_EVERY, call};
use super::machines::{Map, v1, v2, v3};
use crate::support::wait_for;
use proofmark_core::NodeId;
use proofmark_impl::drive::Refusal;
use proofmark_impl::replicated::{SessionCommand, SessionOutput, Sessions, StateMachine, Upgrade};

#[tokio::test]
async fn raft_upgrades_node_by_node() {
    upgrade_node_by_node::<OnRaft>().await;
}

#[tokio::test]
async fn paxos_upgrades_node_by_node() {
    upgrade_node_by_node::<OnPaxos>().await;
}

#[test]
fn sessions_survive_two_migrations_and_their_snapshots() {
    type Machine = Sessions<Upgrade<v1::Map, Upgrade<v2::Map, v3::Count>>>;
    let put = |value: &str| v3::Command::Put("key".into(), value.into());
    let steps = [
        (put("a"), None, 1),
        (put("b"), Some("a"), 1),
        (v3::Command::Undo("other".into()), None, 2),
        (put("c"), Some("b"), 2),
        (v3::Command::Count, Some("2"), 3),
    ];

    let mut machine = Machine::default();
    let SessionOutput::Opened { session } = machine.apply(&SessionCommand::Open { most: 1 }) else { panic!() };
    for (number, (command, output, version)) in (1..).zip(steps) {
        let command = SessionCommand::Apply { session, number, command };
        let output = SessionOutput::Done(output.map(str::to_owned));
        assert_eq!(machine.apply(&command), output);
        assert_eq!(machine.version_of_state(), version);

        let snapshot = machine.encode_state(Vec::new());
        let (mut restored, rest) = Machine::decode_state(version, &snapshot).unwrap();
        assert!(restored == machine && rest.is_empty());
        assert_eq!(restored.apply(&command), output);
    }
}

#[test]
fn the_state_has_its_old_bytes_until_the_migration() {
    let (mut old, mut new) = (Sessions::<v1::Map>::default(), Sessions::<Map>::default());
    old.apply(&SessionCommand::Open { most: 1 });
    new.apply(&SessionCommand::Open { most: 1 });
    old.apply(&SessionCommand::Apply { session: 1, number: 7, command: v1::Command::Put("a".into(), "b".into()) });
    new.apply(&SessionCommand::Apply { session: 1, number: 7, command: v2::Command::Put("a".into(), "b".into()) });
    assert_eq!(new.encode_state(Vec::new()), postcard::to_vec(&old).unwrap());
}

async fn upgrade_node_by_node<P: Family>() {
    let undo = |key: &str| v2::Command::Undo(key.into());
    let mut hosts = Host::cluster::<P, 3>();
    hosts[0].start::<P, v1::Map>().await.unwrap();
    hosts[1].start::<P, v1::Map>().await.unwrap();
    let old = hosts[2].start::<P, v1::Map>().await.unwrap();
    write_as_old_client(&hosts, "red").await;

    // Until the migration, a node can go back to the old program.
    hosts[0].start::<P, Map>().await.unwrap();
    write_as_old_client(&hosts, "orange").await;
    hosts[0].start::<P, v1::Map>().await.unwrap();
    let new = [hosts[0].start::<P, Map>().await.unwrap(), hosts[1].start::<P, Map>().await.unwrap()];

    // A new leader serves old clients, and holds new commands back while node 3 could not read them.
    wait_for(async || {
        let _ = old.transfer_leadership(NodeId(1)).await;
        let _ = new[1].transfer_leadership(NodeId(1)).await;
        let answer = new[0].call(undo("colour")).await;
        assert!(matches!(answer, Err(Refusal::Busy | Refusal::NotLeader(_))), "{answer:?}");
        (answer == Err(Refusal::Busy) && new[0].call(v2::Command::Get("colour".into())).await.is_ok()).then_some(())
    })
    .await;
    write_as_old_client(&hosts, "green").await;
    wait_for(async || hosts[2].state().contains("green").then_some(())).await;

    hosts[2].start::<P, Map>().await.unwrap();
    assert_eq!(call(&hosts, undo("size")).await, None);

    // Node 3 misses entries and snapshots of version 2, and all nodes recover from their own.
    hosts[2].stop().await;
    write_as_old_client(&hosts, "blue").await;
    write_as_old_client(&hosts, "violet").await;
    for host in hosts.iter_mut().rev() {
        host.start::<P, Map>().await.unwrap();
    }
    assert_eq!(call(&hosts, v1::Command::Get("colour".into())).await.as_deref(), Some("violet"));

    // Only version 2 keeps old values, so a replica that had migrated at another entry would have others.
    let is_settled = |host: &Host| host.state() == hosts[0].state() && host.state().contains("violet");
    wait_for(async || hosts.iter().all(is_settled).then_some(())).await;
    assert!(hosts[0].state().starts_with(r#"New(Map({"colour": ["green", "blue", "#), "{}", hosts[0].state());

    let refusal = hosts[2].start::<P, v1::Map>().await.err().unwrap().to_string();
    assert!(refusal.ends_with("start the program that wrote it, or a later one"), "{refusal}");
    for host in &mut hosts {
        host.stop().await;
    }
}

/// Writes a value so often that the nodes take a snapshot.
async fn write_as_old_client(hosts: &[Host], value: &str) {
    for _ in 0..=SNAPSHOT_EVERY {
        call(hosts, v1::Command::Put("colour".into(), value.into())).await;
    }
}
