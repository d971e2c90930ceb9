//! Reads what `data/write.sh` has stored, and continues from it. Its arguments are a node's address and the fence file.

use proofmark_impl::kv::{
    Client, ClientOptions, Compare, CompareResult, CompareTarget, Event, KeyRange, PutRequest, RequestOp, TxnRequest,
};
use proofmark_impl::locks;
use proofmark_impl::locks::fence::{Fence, FenceError};
use std::error::Error;
use std::time::Duration;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let [_, address, fence] = <[String; 3]>::try_from(std::env::args().collect::<Vec<_>>()).unwrap();
    let mut options = ClientOptions::default();
    options.timeout = Duration::from_secs(60);
    let client = Client::new([&address], options);
    keys(&client).await?;
    lock(&address, &Fence::new(fence)).await?;
    println!("{}", client.protocol().unwrap());
    client.close().await;
    Ok(())
}

async fn keys(client: &Client) -> Result<(), Box<dyn Error>> {
    let all = client.range(KeyRange::prefix("").into()).await?;
    let stored: Vec<_> = all.kvs.iter().map(|kv| (&kv.key[..], &kv.value[..], kv.version, kv.lease)).collect();
    assert_eq!(stored, [(&b"colour"[..], &b"blue"[..], 2, 0), (b"leased", b"yes", 1, 1)]);
    assert_eq!(all.revision, 6);
    assert_eq!(client.lease_keep_alive(1).await?.ttl_ms, 3_600_000);

    let is_blue =
        Compare { key: "colour".into(), result: CompareResult::Equal, target: CompareTarget::Value("blue".into()) };
    let put = RequestOp::Put(PutRequest { key: "colour".into(), value: "red".into(), lease: 0 });
    let done = client.txn(TxnRequest { compare: vec![is_blue], success: vec![put], failure: Vec::new() }).await?;
    assert_eq!((done.succeeded, done.revision), (true, 7));

    let (mut watcher, mut values) = (client.watch(KeyRange::key("colour"), 1), Vec::new());
    while values.len() < 3 {
        values.extend(watcher.next().await?.into_iter().map(|event| match event {
            Event::Put(kv) => kv.value.clone(),
            Event::Delete(_) => panic!("the key was never deleted"),
        }));
    }
    assert_eq!(values, ["green", "blue", "red"]);
    Ok(())
}

/// The lock has had two holders, and the second has passed the fence.
async fn lock(address: &str, fence: &Fence) -> Result<(), Box<dyn Error>> {
    assert!(matches!(fence.enter(1), Err(FenceError::Stale(_))));
    let client = locks::client::Client::connect([address], locks::client::Options::default()).await?;
    let guard = client.lock("journal").await?;
    assert_eq!(guard.sequencer(), 3);
    drop(fence.enter(guard.sequencer())?);
    guard.release().await?;
    Ok(client.close().await?)
}
