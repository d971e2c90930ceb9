//! Backups of a store with shards, and restores with and without shards.

use super::{fill, put, read_all, sharded};
use crate::cluster::{Cluster, assert_has, patient, wait_until};
use crate::restore::sequencer;
use proofmark_impl::kv::{
    Backup, Client, Compare, CompareResult, CompareTarget, KeyRange, KeyValue, Protocol, Rejection, ServeOptions,
    Start, TxnRequest,
};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::task::JoinSet;

fn balance(account: &KeyValue) -> i64 {
    str::from_utf8(&account.value).unwrap().parse().unwrap()
}

/// Moves 1 between random accounts for ever, and counts the commits.
async fn transfer(client: Client, seed: u64, commits: Arc<AtomicU64>) {
    let mut rng = fastrand::Rng::with_seed(seed);
    loop {
        let (first, mut txn) = (rng.u8(..ACCOUNTS), TxnRequest::default());
        for (account, amount) in [(first, -1), ((first + rng.u8(1..ACCOUNTS)) % ACCOUNTS, 1)] {
            let kv = client.get(format!("account/{account}")).await.unwrap().unwrap();
            let target = CompareTarget::Mod(kv.mod_revision);
            txn.compare.push(Compare { key: kv.key.clone(), result: CompareResult::Equal, target });
            txn.success.push(put(kv.key.clone(), (balance(&kv) + amount).to_string()));
        }
        commits.fetch_add(client.txn(txn).await.is_ok_and(|txn| txn.succeeded).into(), Ordering::Relaxed);
    }
}

pub(super) fn restore(file: &[u8], nodes: u16, shards: Option<u16>, change: impl Fn(&mut ServeOptions)) -> Cluster {
    Cluster::start(Protocol::Raft, nodes, |options| {
        (options.shards, options.start) = (shards, Start::Restore(Backup::read(file).unwrap()));
        change(options);
    })
}

#[tokio::test]
async fn a_backup_during_transfers_has_their_total_with_any_number_of_shards() {
    let (cluster, commits) = (sharded(4, 8, |_| {}), Arc::new(AtomicU64::new(0)));
    let success = (0..ACCOUNTS).map(|account| put(format!("account/{account}"), "0")).collect();
    cluster.client.txn(TxnRequest { success, ..TxnRequest::default() }).await.unwrap();
    let mut load: JoinSet<_> = (0..4).map(|seed| transfer(cluster.client.clone(), seed, commits.clone())).collect();
    let (mut files, last_sequencer) = (Vec::new(), sequencer(&cluster).await);
    let backups = if proofmark_test_support::is_deep() { 8 } else { 4 };
    for node in cluster.nodes.values().cycle().take(backups) {
        let before = commits.load(Ordering::Relaxed);
        wait_until(async || commits.load(Ordering::Relaxed) > before + 4).await;
        files.push(Client::new([node.address()], patient()).snapshot().await.unwrap());
    }
    assert!(load.try_join_next().is_none());
    drop((load, cluster));
    let mut versions = 0;
    for (file, (nodes, shards)) in
        files.iter().zip([(3, Some(8)), (1, Some(3)), (1, None), (1, Some(1))].iter().cycle())
    {
        let restored = restore(file, *nodes, *shards, |_| {});
        let accounts = read_all(&restored.client, "").await;
        assert_eq!((accounts.len(), accounts.iter().map(|kv| balance(kv)).sum()), (ACCOUNTS.into(), 0));
        assert!(std::mem::replace(&mut versions, accounts.iter().map(|kv| kv.version).sum()) < versions);
        let (revision, _) = Backup::verify(&file[..]).unwrap();
        assert!(accounts.iter().all(|kv| kv.mod_revision <= revision));
        assert!(restored.client.put("new", "").await.unwrap() > revision + 1);
        assert!(sequencer(&restored).await > last_sequencer);
    }
}

#[tokio::test]
async fn a_store_gets_shards_and_drops_them_unless_it_has_leases_or_exceeds_the_quota() {
    let plain = Cluster::for_large_values(Protocol::Paxos);
    fill(&plain.client, 300).await;
    plain.client.put("large", vec![7; 1_200_000]).await.unwrap();
    let (lease, last_sequencer) = (plain.client.lease_grant(Duration::from_hours(1)).await, sequencer(&plain).await);
    let refusal = restore(&plain.client.snapshot().await.unwrap(), 1, Some(4), |_| {}).node(1).failure().await;
    assert_has(&refusal, "a sharded store has no leases, but the snapshot has 1");
    plain.client.lease_revoke(lease.unwrap().id).await.unwrap();
    let (file, keys) = (plain.client.snapshot().await.unwrap(), read_all(&plain.client, "").await);
    let quota = |bytes| move |options: &mut ServeOptions| options.limits.quota_bytes = bytes;
    assert_has(&restore(&file, 1, Some(4), quota(1_000_000)).node(1).failure().await, "use more shards or a larger");

    let sharded = restore(&file, 4, Some(4), quota(1_250_000));
    assert_eq!(read_all(&sharded.client, "").await, keys);
    let mut watcher = sharded.client.watch(KeyRange::key("new"), sharded.client.put("new", "0").await.unwrap() + 1);
    let (next_sequencer, file) = (sequencer(&sharded).await, sharded.client.snapshot().await.unwrap());
    sharded.client.put("new", "1").await.unwrap();
    assert!(watcher.next().await.unwrap()[0].kv().value == "1" && next_sequencer > last_sequencer);

    assert_has(&restore(&file, 1, None, quota(1_250_000)).node(1).failure().await, "use shards or a larger quota");
    let plain_again = restore(&file, 1, None, |_| {});
    plain_again.client.delete_range(KeyRange::key("new")).await.unwrap();
    assert_eq!(read_all(&plain_again.client, "").await, keys);
    assert!(sequencer(&plain_again).await > next_sequencer);
}

#[tokio::test]
async fn a_backup_above_the_quota_opens_whole_with_its_own_number_of_shards() {
    let source = sharded(1, 2, |_| {});
    fill(&source.client, 200).await;
    let (file, keys) = (source.client.snapshot().await.unwrap(), read_all(&source.client, "").await);
    let lower_quota = |options: &mut ServeOptions| options.limits.quota_bytes = 10_000;
    assert_has(&restore(&file, 1, Some(3), lower_quota).node(1).failure().await, "or --shards 2 as in the snapshot");

    let restored = restore(&file, 3, Some(2), lower_quota);
    assert_eq!(read_all(&restored.client, "").await, keys);
    assert_eq!(restored.client.put("new", "").await, Err(Rejection::QuotaExceeded(10_000).into()));
    restored.client.delete_range(KeyRange::prefix("key/")).await.unwrap();
    restored.client.put("new", "").await.unwrap();
}

const ACCOUNTS: u8 = 12;
