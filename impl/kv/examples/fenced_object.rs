//! A fence in an object store with conditional writes, such as S3, Google Cloud Storage or Azure Blob Storage.
//!
//! Each object begins with the greatest sequencer that has written it. A write succeeds only if the object is still the
//! version whose sequencer was checked. Never delete such an object, since its fence would be lost.
//!
//! `object_store` repeats a PUT after a server error, although the PUT may have succeeded. The repetition then fails
//! its condition, just as if another writer had come first. So an object also lists its latest updates, which tells the
//! two cases apart.
//!
//! This example keeps its objects in memory:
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

/// Changes the contents of an object at most once, unless the sequencer is stale. A holder that only reads must write
/// the same contents back, so that former holders are rejected from then on.
///
/// After the error `Stale`, the change has not been made. After any other error it may have been, or still be.
async fn update(
    store: &dyn ObjectStore,
    path: &Path,
    sequencer: u64,
    change: impl AsyncFn(&[u8]) -> Vec<u8>,
) -> Result<()> {
    let id = fastrand::u64(1..);
    let (mut condition, mut object) = read(store, path).await?;
    loop {
        Mark::new(object.sequencer).admit(sequencer)?;
        let mut updates = object.updates;
        updates.rotate_right(1);
        updates[0] = id;
        let changed = Object { sequencer, updates, contents: change(&object.contents).await };
        match store.put_opts(path, changed.encode().into(), condition.into()).await {
            Err(object_store::Error::Precondition { .. } | object_store::Error::AlreadyExists { .. }) => {}
            result => return Ok(result.map(drop)?),
        }
        let predecessor = object.updates[0];
        (condition, object) = read(store, path).await?;
        if object.updates.contains(&id) {
            return Ok(());
        }
        // If the list still has the update before this one, it would also have this one.
        if !object.updates.contains(&predecessor) {
            return Err(format!("{path} has changed too often to tell whether the update was made; read it").into());
        }
    }
}

/// Returns an object, and the condition for a write that replaces exactly this version.
async fn read(store: &dyn ObjectStore, path: &Path) -> Result<(PutMode, Object)> {
    match store.get_opts(path, GetOptions::default()).await {
        Ok(found) => {
            let version = UpdateVersion { e_tag: found.meta.e_tag.clone(), version: found.meta.version.clone() };
            let object = Object::decode(&found.bytes().await?).ok_or_else(|| format!("{path} has no fence"))?;
            Ok((PutMode::Update(version), object))
        }
        Err(object_store::Error::NotFound { .. }) => Ok((PutMode::Create, Object::default())),
        Err(error) => Err(error.into()),
    }
}

/// An object. It is stored as [`MAGIC`] and these fields, with each number in 8 big-endian bytes.
#[derive(Default)]
struct Object {
    sequencer: u64,
    /// The random IDs of the latest updates, newest first, and then zeros. They also make each version's `ETag` unique
    /// where that is a hash of the bytes, so that a delayed PUT cannot match a later version.
    updates: [u64; 16],
    contents: Vec<u8>,
}

impl Object {
    fn encode(&self) -> Vec<u8> {
        let numbers = [MAGIC, self.sequencer].into_iter().chain(self.updates);
        numbers.flat_map(u64::to_be_bytes).chain(self.contents.iter().copied()).collect()
    }

    /// Also reads the first format, which has only the sequencer before the contents.
    fn decode(mut bytes: &[u8]) -> Option<Self> {
        let mut number = || Some(u64::from_be_bytes(bytes.split_off(..8)?.try_into().ok()?));
        let mut object = Self { sequencer: number()?, ..Self::default() };
        if object.sequencer == MAGIC {
            object.sequencer = number()?;
            for id in &mut object.updates {
                *id = number()?;
            }
        }
        Some(Self { contents: bytes.to_vec(), ..object })
    }
}

/// A number beyond any sequencer, so a program that knows only the first format leaves the object alone.
const MAGIC: u64 = u64::from_be_bytes(*b"fenced-2");

#[cfg(test)]
#[path = "fenced_object/tests.rs"]
mod tests;
