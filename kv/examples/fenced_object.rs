//! A fence in an object store with conditional writes, such as S3, Google Cloud Storage or Azure Blob Storage.
//!
//! Each object begins with the greatest sequencer that has written it. A write succeeds only if the object is still the
//! version whose sequencer was checked. This example keeps its objects in memory:
//!
//! ```sh
//! cargo run -p proofmark-kv --example fenced_object
//! ```

use object_store::memory::InMemory;
use object_store::path::Path;
use object_store::{GetOptions, ObjectStore, PutMode, UpdateVersion};
use proofmark_impl::locks::fence::Mark;
use std::error::Error;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let (store, path) = (InMemory::new(), Path::from("report"));
    for (sequencer, text) in [(7, "first holder"), (8, "second holder"), (7, "first holder, late")] {
        match update(&store, &path, sequencer, async |_| text.into()).await {
            Ok(()) => println!("{text}: written"),
            Err(error) => println!("{text}: {error}"),
        }
    }
    Ok(())
}

/// Changes the contents of an object, unless the sequencer is stale. A holder that only reads must write the same
/// contents back, so that former holders are rejected from then on.
async fn update(
    store: &dyn ObjectStore,
    path: &Path,
    sequencer: u64,
    change: impl AsyncFn(&[u8]) -> Vec<u8>,
) -> Result<()> {
    loop {
        let (condition, object) = match store.get_opts(path, GetOptions::default()).await {
            Ok(found) => {
                let version = UpdateVersion { e_tag: found.meta.e_tag.clone(), version: found.meta.version.clone() };
                (PutMode::Update(version), found.bytes().await?)
            }
            Err(object_store::Error::NotFound { .. }) => (PutMode::Create, 0_u64.to_be_bytes().to_vec().into()),
            Err(error) => return Err(error.into()),
        };
        let (greatest, contents) = object.split_first_chunk().ok_or("the object has no sequencer")?;
        Mark::new(u64::from_be_bytes(*greatest)).admit(sequencer)?;
        let changed = [&sequencer.to_be_bytes()[..], &change(contents).await].concat();
        match store.put_opts(path, changed.into(), condition.into()).await {
            Err(object_store::Error::Precondition { .. } | object_store::Error::AlreadyExists { .. }) => {}
            result => return Ok(result.map(drop)?),
        }
    }
}

#[tokio::test]
async fn a_holder_that_is_paused_between_its_check_and_its_write_is_rejected() {
    for exists in [false, true] {
        let (store, path) = (InMemory::new(), Path::from("report"));
        if exists {
            update(&store, &path, 1, async |_| Vec::new()).await.unwrap();
        }
        let paused = update(&store, &path, 1, async |_| {
            update(&store, &path, 2, async |_| b"new".to_vec()).await.unwrap();
            b"old".to_vec()
        });
        assert_eq!(paused.await.unwrap_err().to_string(), "sequencer 1 is stale: the fence has admitted 2");
        let object = store.get_opts(&path, GetOptions::default()).await.unwrap().bytes().await.unwrap();
        assert_eq!(&object[8..], b"new");
    }
}
