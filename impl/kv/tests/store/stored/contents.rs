//! Describes all that a client can learn about a store, in the lines of `tests/data/store/contents.txt`.

use super::sample;
use crate::restore::sequencer_at;
use proofmark_core::NodeId;
use proofmark_impl::drive::{Hello, Peer};
use proofmark_impl::kv::{
    Client, ClientError, Event, KeyRange, KeyValue, LeaseDetails, Member, Rejection, Request, Response, WatchRequest,
};
use proofmark_impl::locks::service::{self, Locks};
use std::time::{Duration, UNIX_EPOCH};

/// The names of the locks in all samples. No request lists them.
const LOCKS: [&str; 5] = ["audit", "held", "job", "journal", "lock"];
/// The length from which a history is described by its checksum.
const LONG_HISTORY: usize = 100;

/// Compares lines with the section of a sample.
pub(super) fn assert_stored(name: &str, found: &[String]) {
    let (expected, found) = (section(name), found.join("\n"));
    assert!(found == expected, "{name} should have:\n{expected}\n\nbut has:\n{found}");
}

/// Does the same for a snapshot file that was restored after the time `started` of [`clock`]. The section has the
/// file's own counters, and the store's must have skipped to the clock. Keys and leases keep their numbers.
pub(super) fn assert_restored(name: &str, found: &[String], started: u64) {
    let counters = ["revision ", "shard ", "the history of ", "the next put ", "the next lease "];
    let floors = started..clock();
    let is_floor = |word: &str| word.trim_end_matches(',').parse().is_ok_and(|number| floors.contains(&number));
    let section = section(name);
    let mut lines = found.to_vec();
    // A store with shards has no revision of its own.
    let is_counter = |line: &str| line != "revision 0" && counters.iter().any(|start| line.starts_with(start));
    for (line, expected) in lines.iter_mut().zip(section.lines()).filter(|(_, expected)| is_counter(expected)) {
        let mut words: Vec<_> = line.split(' ').collect();
        let counter = words.iter().position(|word| is_floor(word));
        let counter = counter.unwrap_or_else(|| panic!("{name} has not skipped to the clock: {line}"));
        words[counter] = expected.split(' ').nth(counter).unwrap_or_default();
        *line = words.join(" ");
    }
    assert_stored(name, &lines);
}

fn section(name: &str) -> String {
    let text = std::fs::read_to_string(sample("contents.txt")).unwrap();
    let sections = text.split("\n\n").map(|section| section.trim_end().split_once('\n').unwrap());
    let mut own = sections.filter(|(names, _)| names.trim_matches(['[', ']']).split(' ').any(|other| other == name));
    own.next().unwrap_or_default().1.to_owned()
}

/// Returns the members, the keys, the history, the leases and the locks of the node at an address.
pub(super) async fn read(client: &Client, at: &str) -> Vec<String> {
    let mut lines = members(client, at).await;
    let all = client.range(KeyRange::prefix("").into()).await.unwrap();
    assert!(!all.more);
    lines.push(format!("revision {}", all.revision));
    lines.extend(all.kvs.iter().map(|kv| format!("key {}", describe(kv))));

    if client.shards().is_some() {
        lines.extend(shards(client).await);
        // A watch has only one key there. The samples have deleted the key `gone`.
        for key in all.kvs.iter().map(|kv| kv.key.clone()).chain(["gone".into()]) {
            lines.extend(history(client, KeyRange::key(key)).await);
        }
    } else {
        lines.extend(history(client, KeyRange::prefix("")).await);
        lines.extend(leases(client).await);
    }

    for name in LOCKS {
        let answer = client.call(Request::Lock(service::Request::Read(name.into()))).await;
        let Ok(Response::Lock(service::Response::View(view))) = answer else { panic!("{answer:?}") };
        if view != Locks::default().view(&name.into()) {
            let service::View { holders, waiters, is_delayed, data, .. } = view;
            let holders = holders.map(|holders| (holders.mode, holders.count, holders.sequencer));
            lines
                .push(format!("lock {name} = {data:?}, holders {holders:?}, {waiters} waiters, delayed: {is_delayed}"));
        }
    }
    lines
}

/// Returns the next revision, lease and sequencer. The node has started at the time `started` of [`clock`].
pub(super) async fn write(client: &Client, at: &str, started: u64) -> Vec<String> {
    let mut lines = vec![format!("the next put has revision {}", client.put("next", "1").await.unwrap())];
    assert!(client.compare_and_set("next", Some("1".into()), "2").await.unwrap());
    if client.shards().is_none() {
        let lease = client.lease_grant(Duration::from_hours(1)).await.unwrap();
        lines.push(format!("the next lease is {}", lease.id));
    }
    let sequencer = sequencer_at([at]).await;
    let sequencer =
        if (started..clock()).contains(&sequencer) { "the clock".to_owned() } else { sequencer.to_string() };
    lines.push(format!("the next sequencer is {sequencer}"));
    lines
}

/// Returns the microseconds since 1970, at which the sequencers of a restored store begin.
pub(super) fn clock() -> u64 {
    UNIX_EPOCH.elapsed().unwrap().as_micros() as u64
}

async fn members(client: &Client, at: &str) -> Vec<String> {
    let view = client.member_list().await.unwrap();
    let mut lines = Vec::new();
    for (&id, Member { address, role, .. }) in &view.members {
        lines.push(format!("member {id} at {address}: {role:?}"));
        if id != view.id && knows_directory(client, at, id).await {
            lines.push(format!("the directory of member {id} is known"));
        }
    }
    let numbers = |ids: std::collections::BTreeSet<NodeId>| ids.iter().map(|id| id.0).collect::<Vec<_>>();
    lines.push(format!("voters {:?}, learners {:?}", numbers(view.log.voters), numbers(view.log.learners)));
    lines
}

/// Returns whether node 1 refuses a member that comes without its directory, which it does by its file `peers.wal`.
async fn knows_directory(client: &Client, at: &str, member: NodeId) -> bool {
    let peer = Peer { from: member, to: NodeId(1), address: String::new(), incarnation: None };
    let hello = Hello::new(client.cluster_id(), Some(peer)).with_protocol(&client.protocol().unwrap());
    let Err(refusal) = hello.probe(at, None).await else { return false };
    assert!(refusal.to_string().contains("with another data directory"), "{refusal}");
    true
}

async fn shards(client: &Client) -> Vec<String> {
    let answer = client.call(Request::Shards).await;
    let Ok(Response::Shards(view)) = answer else { panic!("{answer:?}") };
    let mut lines = Vec::new();
    for (number, shard) in view.shards.iter().enumerate() {
        assert_eq!((&shard.replicas[..], shard.is_moving), (&[NodeId(1)][..], false));
        let replica = shard.replica.as_ref().unwrap();
        lines.push(format!("shard {number}: revision {}, {} bytes", replica.revision, replica.db_size));
    }
    lines
}

async fn history(client: &Client, range: KeyRange) -> Vec<String> {
    let mut lines = Vec::new();
    let mut start_revision = 1;
    loop {
        match client.call(Request::Watch(WatchRequest { range: range.clone(), start_revision })).await {
            Ok(Response::Watch(answer)) if answer.events.is_empty() => break,
            Ok(Response::Watch(answer)) => {
                start_revision = answer.next_revision;
                lines.extend(answer.events.iter().map(|event| match event {
                    Event::Put(kv) => format!("put {}", describe(kv)),
                    Event::Delete(kv) => format!("delete {:?} at {}", kv.key, kv.mod_revision),
                }));
            }
            Err(ClientError::Rejected(Rejection::Compacted { oldest })) if oldest > start_revision => {
                start_revision = oldest;
                lines.push(format!("the history of {:?} begins at {oldest}", range.key));
            }
            answer => panic!("{answer:?}"),
        }
    }
    if lines.len() < LONG_HISTORY {
        return lines;
    }
    vec![format!("{} events with the CRC-32 {:08x}", lines.len(), crc32fast::hash(lines.join("\n").as_bytes()))]
}

async fn leases(client: &Client) -> Vec<String> {
    let answer = client.call(Request::LeaseList).await;
    let Ok(Response::LeaseList(ids)) = answer else { panic!("{answer:?}") };
    let mut lines = Vec::new();
    for id in ids {
        let answer = client.call(Request::LeaseDetails { id, keys: true }).await;
        let Ok(Response::LeaseDetails(LeaseDetails { granted_ttl_ms, keys, .. })) = answer else {
            panic!("{answer:?}")
        };
        assert_eq!(client.lease_keep_alive(id).await.unwrap().ttl_ms, granted_ttl_ms);
        lines.push(format!("lease {id} of {granted_ttl_ms} ms with {keys:?}"));
    }
    lines
}

fn describe(KeyValue { key, value, create_revision, mod_revision, version, lease }: &KeyValue) -> String {
    format!("{key:?} = {value:?} at {mod_revision}, created at {create_revision}, version {version}, lease {lease}")
}
