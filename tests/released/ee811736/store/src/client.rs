//! A bank on the store, with or without shards. The first argument is a node's address.
//!
//! With `--write`, it fills an empty store for `data/write.sh`. Otherwise it finds all of that again, and continues.
//! With `--restored`, the store has started from a snapshot file, which has neither members nor events.

use proofmark_core::NodeId;
use proofmark_impl::kv::{
    Client, ClientOptions, Compare, CompareResult, CompareTarget, Condition, KeyRange, Op, OpResult, PutOp, PutRequest,
    RangeOp, Request, RequestOp, Response, Role, SortTarget, Transaction, TxnRequest,
};
use proofmark_impl::locks;
use std::time::Duration;

type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error>>;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let has_flag = |flag: &str| arguments.iter().any(|argument| argument == flag);
    let mut options = ClientOptions::default();
    options.timeout = Duration::from_secs(60);
    let client = Client::new([&arguments[0]], options.clone());
    // The first answer tells the client whether the store has shards.
    client.member_list().await?;
    let mut lock_options = locks::client::Options::default();
    lock_options.network = options;
    let locks = locks::client::Client::connect([&arguments[0]], lock_options).await?;
    if has_flag("--write") {
        write(&client, &locks).await?;
    } else {
        find_keys_and_lock(&client, &locks).await?;
        if !has_flag("--restored") {
            find_members_and_events(&client).await?;
        }
        assert!(!transfer(&client, [(2, "99", "0"), (3, "100", "199")]).await?);
        assert!(transfer(&client, [(0, "70", "60"), (5, "130", "140")]).await?);
        match client.shards() {
            Some(count) => continue_with_shards(&client, count).await?,
            None => continue_without_shards(&client).await?,
        }
    }
    println!("{}", client.protocol().unwrap());
    locks.close().await?;
    client.close().await;
    Ok(())
}

async fn write(client: &Client, locks: &locks::client::Client) -> Result {
    for account in 0..6 {
        client.put(format!("account/{account}"), "100").await?;
    }
    client.put("gone", "soon").await?;
    assert!(transfer(client, [(0, "100", "70"), (5, "100", "130")]).await?);
    if client.shards().is_none() {
        // An ID that a client has chosen gives the snapshot file version 3.
        client.call(Request::LeaseGrantId { id: LEASE, ttl_ms: 3_600_000 }).await?;
        let put = PutRequest { key: "teller".into(), value: "ada".into(), lease: LEASE };
        client.transact(Op::Put(put.into()).into()).await?;
    }
    let mut guard = locks.lock("audit").await?;
    guard.set_data("balanced").await?;
    guard.release().await?;

    // A change of the members soon starts a checkpoint. So the writes above are in that, and those below in the log.
    client.member_add(NodeId(2), "127.0.0.1:27642", true).await?;
    tokio::time::sleep(Duration::from_secs(2)).await;
    client.member_remove(NodeId(2)).await?;
    tokio::time::sleep(Duration::from_secs(2)).await;

    assert!(transfer(client, [(1, "100", "90"), (4, "100", "110")]).await?);
    if client.shards().is_none() {
        let mut keeps_lease = PutOp::default();
        (keeps_lease.key, keeps_lease.value) = ("teller".into(), Some("grace".into()));
        client.transact(Op::Txn(Op::Put(keeps_lease).into()).into()).await?;
    }
    client.delete_range(KeyRange::key("gone")).await?;
    Ok(())
}

async fn find_keys_and_lock(client: &Client, locks: &locks::client::Client) -> Result {
    let mut expected = vec![
        ("account/0", "70", 2, 0),
        ("account/1", "90", 2, 0),
        ("account/2", "100", 1, 0),
        ("account/3", "100", 1, 0),
        ("account/4", "110", 2, 0),
        ("account/5", "130", 2, 0),
    ];
    if client.shards().is_none() {
        expected.push(("teller", "grace", 2, LEASE));
    }
    let all = client.range(KeyRange::prefix("").into()).await?;
    let text = |bytes| str::from_utf8(bytes).unwrap();
    let stored: Vec<_> = all.kvs.iter().map(|kv| (text(&kv.key), text(&kv.value), kv.version, kv.lease)).collect();
    assert_eq!(stored, expected);
    assert_eq!(all.revision, if client.shards().is_some() { 0 } else { 13 });

    let guard = locks.lock("audit").await?;
    assert_eq!(guard.data(), "balanced");
    assert!(guard.sequencer() > 1);
    Ok(guard.release().await?)
}

async fn find_members_and_events(client: &Client) -> Result {
    assert_eq!(client.member_list().await?.members[&NodeId(2)].role, Role::Removed);
    let mut watcher = client.watch(KeyRange::key("account/1"), 1);
    let mut values = Vec::new();
    while values.len() < 2 {
        values.extend(watcher.next().await?.iter().map(|event| event.kv().value.clone()));
    }
    assert_eq!(values, ["100", "90"]);
    Ok(())
}

async fn continue_with_shards(client: &Client, count: u16) -> Result {
    let Response::Shards(view) = client.call(Request::Shards).await? else { panic!("this is no view of the shards") };
    assert_eq!(view.shards.len(), usize::from(count));
    for shard in &view.shards {
        assert_eq!((&shard.replicas[..], shard.is_moving), (&[NodeId(1)][..], false));
    }
    // A key is found only if it is still in the shard that its hash selects.
    for (account, balance) in ["60", "90", "100", "100", "110", "140"].into_iter().enumerate() {
        assert_eq!(client.get(format!("account/{account}")).await?.unwrap().value, balance);
    }
    Ok(())
}

async fn continue_without_shards(client: &Client) -> Result {
    let details = client.call(Request::LeaseDetails { id: LEASE, keys: true }).await?;
    let Response::LeaseDetails(lease) = details else { panic!("this is no lease: {details:?}") };
    assert_eq!(lease.granted_ttl_ms, 3_600_000);
    assert_eq!(lease.keys, ["teller"]);

    let accounts = KeyRange::prefix("account/");
    let mut oldest = RangeOp::from(accounts.clone());
    (oldest.sort_by, oldest.limit) = (SortTarget::Mod, 1);
    let all_exist = Condition::new(accounts, CompareResult::Greater, CompareTarget::Version(0));
    let result = client.transact(Transaction::new(vec![all_exist], vec![Op::Range(oldest)], Vec::new())).await?;
    let [OpResult::Keys(read)] = &result.results[..] else { panic!("this is no read: {result:?}") };
    assert_eq!((result.revision, read.count, read.more), (14, 6, true));
    assert_eq!((&read.kvs[0].key[..], read.kvs[0].mod_revision), (&b"account/2"[..], 4));
    Ok(())
}

/// Changes two accounts from their old to their new balances, if both have the old ones. Returns whether it has.
async fn transfer(client: &Client, changes: [(u8, &'static str, &'static str); 2]) -> Result<bool> {
    let mut request = TxnRequest::default();
    for (account, old, new) in changes {
        let key = || format!("account/{account}").into();
        let target = CompareTarget::Value(old.into());
        request.compare.push(Compare { key: key(), result: CompareResult::Equal, target });
        request.success.push(RequestOp::Put(PutRequest { key: key(), value: new.into(), lease: 0 }));
    }
    Ok(client.txn(request).await?.succeeded)
}

const LEASE: u64 = 7_000;
