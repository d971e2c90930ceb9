use super::*;
use futures_core::stream::BoxStream;
use object_store::{
    CopyOptions, GetResult, ListResult, MultipartUpload, ObjectMeta, ObjectStoreExt, PutMultipartOptions, PutOptions,
    PutPayload, PutResult,
};
use std::fmt;

async fn append(store: &dyn ObjectStore, sequencer: u64, text: &str) -> Result<()> {
    update(store, &Path::from("report"), sequencer, async |old| [old, text.as_bytes()].concat()).await
}

async fn contents(store: &dyn ObjectStore) -> String {
    String::from_utf8(read(store, &Path::from("report")).await.unwrap().1.contents).unwrap()
}

#[tokio::test]
async fn a_holder_that_is_paused_between_its_check_and_its_write_is_rejected() {
    for exists in [false, true] {
        let (store, path) = (InMemory::new(), Path::from("report"));
        if exists {
            append(&store, 1, "").await.unwrap();
        }
        let paused = update(&store, &path, 1, async |_| {
            append(&store, 2, "new").await.unwrap();
            b"old".to_vec()
        });
        assert_eq!(paused.await.unwrap_err().to_string(), "sequencer 1 is stale: the fence has admitted 2");
        assert_eq!(contents(&store).await, "new");
    }
}

#[tokio::test]
async fn an_update_that_loses_a_race_is_made_on_the_new_contents() {
    for rival in [1, 2] {
        let (store, path) = (InMemory::new(), Path::from("report"));
        // The rival writes the same bytes, so they cannot tell whose update was made.
        let raced = update(&store, &path, 2, async |old| {
            if old.is_empty() {
                append(&store, rival, "a").await.unwrap();
            }
            [old, b"a"].concat()
        });
        raced.await.unwrap();
        assert_eq!(contents(&store).await, "aa");
    }
}

#[tokio::test]
async fn a_put_that_is_repeated_after_its_success_changes_the_object_once() {
    for before in ["", "a"] {
        // Between the two attempts, the same holder or the next one makes further updates.
        for (sequencer, updates) in [(1, 0), (1, 1), (2, 1), (1, 15), (1, 16), (2, 16)] {
            let store = RepeatsPut { store: InMemory::new(), sequencer, updates, is_first: true.into() };
            if !before.is_empty() {
                append(&store.store, 1, before).await.unwrap();
            }
            let result = append(&store, 1, "b").await.map_err(|error| error.to_string());
            assert_eq!(contents(&store).await, format!("{before}b{}", "c".repeat(updates)));
            match updates {
                ..16 => result.unwrap(),
                _ => assert!(result.unwrap_err().contains("too often to tell")),
            }
        }
    }
}

#[tokio::test]
async fn the_first_format_is_read_and_a_truncated_object_is_left_alone() {
    let (store, path) = (InMemory::new(), Path::from("report"));
    store.put(&path, b"\0\0\0\0\0\0\0\x07a"[..].into()).await.unwrap();
    assert!(append(&store, 6, "late").await.is_err());
    append(&store, 7, "b").await.unwrap();
    assert_eq!(contents(&store).await, "ab");
    let whole = store.get(&path).await.unwrap().bytes().await.unwrap();
    for length in 0..whole.len() - 2 {
        store.put(&path, whole.slice(..length).into()).await.unwrap();
        assert_eq!(append(&store, 8, "c").await.unwrap_err().to_string(), "report has no fence");
    }
}

/// A store that loses the answer to its first PUT, so that the library sends it again.
#[derive(Debug)]
struct RepeatsPut {
    store: InMemory,
    /// The sequencer and the number of the updates that arrive before the repetition.
    sequencer: u64,
    updates: usize,
    is_first: std::sync::atomic::AtomicBool,
}

type StoreResult<T> = object_store::Result<T>;

#[async_trait::async_trait]
impl ObjectStore for RepeatsPut {
    async fn put_opts(&self, path: &Path, payload: PutPayload, options: PutOptions) -> StoreResult<PutResult> {
        if self.is_first.swap(false, std::sync::atomic::Ordering::Relaxed) {
            self.store.put_opts(path, payload.clone(), options.clone()).await?;
            // The future of `update` is not `Send`, which this trait requires.
            std::thread::scope(|scope| {
                scope.spawn(|| {
                    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
                    (0..self.updates).for_each(|_| runtime.block_on(append(&self.store, self.sequencer, "c")).unwrap());
                });
            });
        }
        self.store.put_opts(path, payload, options).await
    }

    async fn get_opts(&self, path: &Path, options: GetOptions) -> StoreResult<GetResult> {
        self.store.get_opts(path, options).await
    }

    async fn put_multipart_opts(
        &self,
        path: &Path,
        options: PutMultipartOptions,
    ) -> StoreResult<Box<dyn MultipartUpload>> {
        self.store.put_multipart_opts(path, options).await
    }

    fn delete_stream(&self, paths: BoxStream<'static, StoreResult<Path>>) -> BoxStream<'static, StoreResult<Path>> {
        self.store.delete_stream(paths)
    }

    fn list(&self, prefix: Option<&Path>) -> BoxStream<'static, StoreResult<ObjectMeta>> {
        self.store.list(prefix)
    }

    async fn list_with_delimiter(&self, prefix: Option<&Path>) -> StoreResult<ListResult> {
        self.store.list_with_delimiter(prefix).await
    }

    async fn copy_opts(&self, from: &Path, to: &Path, options: CopyOptions) -> StoreResult<()> {
        self.store.copy_opts(from, to, options).await
    }
}

impl fmt::Display for RepeatsPut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.store.fmt(f)
    }
}
