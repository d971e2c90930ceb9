//! An ordered map of keys to values, whose writes are atomic and take time.

use proofmark_openraft::synced;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, mpsc};
use std::thread::{self, JoinHandle};
use std::time::Duration;
use tokio::sync::oneshot;

pub(crate) type Contents = Arc<Mutex<BTreeMap<Vec<u8>, String>>>;

/// Keys with their new values. `None` deletes a key.
pub(crate) type Batch = Vec<(Vec<u8>, Option<String>)>;

/// Decides whether a batch is synced.
pub(crate) type Syncs = fn(&Batch) -> bool;

#[derive(Clone)]
pub(crate) struct Disk {
    pub(crate) contents: Contents,
    writer: Writer,
}

#[derive(Clone)]
enum Writer {
    Slow,
    Thread(mpsc::Sender<(Batch, oneshot::Sender<()>)>),
    Journal { file: Arc<File>, path: PathBuf, syncs: Syncs },
}

impl Disk {
    /// Returns a disk whose writes take 20 ms.
    pub(crate) fn slow(contents: Contents) -> Self {
        Self { contents, writer: Writer::Slow }
    }

    /// Returns a disk whose writes wait for a thread. The thread ends when all clones of the disk are dropped.
    pub(crate) fn with_thread(contents: Contents) -> (Self, JoinHandle<()>) {
        let (sender, batches) = mpsc::channel();
        let disk = Self { contents: Arc::clone(&contents), writer: Writer::Thread(sender) };
        let thread = thread::spawn(move || {
            for (batch, done) in batches {
                change(&contents, batch);
                done.send(()).ok();
            }
        });
        (disk, thread)
    }

    /// Returns a disk that appends each batch to a file. It only reports its syncs, since real ones would take long.
    pub(crate) fn in_directory(directory: &Path, syncs: Syncs) -> io::Result<Self> {
        let path = directory.join("journal");
        let file = File::options().append(true).create(true).open(&path)?;
        let (text, contents) = (fs::read_to_string(&path)?, Contents::default());
        let complete = text.rfind('\n').map_or(0, |at| at + 1);
        file.set_len(complete as u64)?;
        for line in text[..complete].lines() {
            change(&contents, serde_json::from_str(line)?);
        }
        Ok(Self { contents, writer: Writer::Journal { file: Arc::new(file), path, syncs } })
    }

    pub(crate) async fn write(&self, batch: Batch) {
        match &self.writer {
            Writer::Slow => {
                tokio::time::sleep(Duration::from_millis(20)).await;
                change(&self.contents, batch);
            }
            Writer::Thread(batches) => {
                let (done, written) = oneshot::channel();
                batches.send((batch, done)).unwrap();
                written.await.unwrap();
            }
            Writer::Journal { file, path, syncs } => {
                let (file, line) = (Arc::clone(file), serde_json::to_string(&batch).unwrap() + "\n");
                let (path, is_synced) = (path.clone(), syncs(&batch));
                let write = move || {
                    (&*file).write_all(line.as_bytes()).unwrap();
                    if is_synced {
                        synced(&path).unwrap();
                        synced(path.parent().unwrap()).unwrap();
                    }
                };
                tokio::task::spawn_blocking(write).await.unwrap();
                change(&self.contents, batch);
            }
        }
    }
}

fn change(contents: &Contents, batch: Batch) {
    let mut contents = contents.lock().unwrap();
    for (key, value) in batch {
        match value {
            Some(value) => contents.insert(key, value),
            None => contents.remove(&key),
        };
    }
}
