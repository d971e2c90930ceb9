//! A durable outbox, which delivers each message again and again until it is acknowledged.
//!
//! Messages have consecutive IDs, and are stored in *segments*. A segment is a file that is named after its first ID.
//! It has a line `+TEXT` for each of its messages, and a line `-ID` for each of them that is acknowledged. Recovery
//! removes a last line that a crash has torn. There are no checksums, so other damage may go unnoticed.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{Error, ErrorKind, Result};
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::fs::{self, File};
use tokio::io::AsyncWriteExt;
use tokio::time::Instant;

/// A queue of messages on disk. After an I/O error or a cancelled call, drop it and open it again.
pub struct Outbox {
    directory: PathBuf,
    options: Options,
    /// First ID of each segment. The last segment is never deleted, since recovery takes `next_id` from it.
    segments: BTreeSet<u64>,
    /// Messages that are not acknowledged, by ID. Each is in a segment.
    pending: BTreeMap<u64, Message>,
    next_id: u64,
}

impl Outbox {
    /// Opens the outbox in an existing directory, which nothing else may use. All pending messages are due at once.
    pub async fn open(directory: impl AsRef<Path>, options: Options) -> Result<Self> {
        let directory = directory.as_ref().to_owned();
        let segments = list_segments(&directory).await?;
        let mut outbox = Self { directory, options, segments, pending: BTreeMap::new(), next_id: 0 };

        for segment in outbox.segments.clone() {
            outbox.recover(segment).await?;
        }
        outbox.sync_directory().await?;
        Ok(outbox)
    }

    /// Stores a message of one line, and returns its ID.
    pub async fn push(&mut self, text: &str) -> Result<u64> {
        if text.contains(['\n', '\0']) {
            return Err(Error::new(ErrorKind::InvalidInput, "a message must not contain a line break or NUL"));
        }

        let id = self.next_id;
        if self.segments.last().is_none_or(|first| id - first >= self.options.segment_size.max(1)) {
            File::create_new(self.path(id)).await?;
            self.sync_directory().await?;
            self.segments.insert(id);
        }

        self.append(id, &format!("+{text}\n")).await?;
        self.enqueue(text);
        Ok(id)
    }

    /// Returns the ID and text of the oldest message that is due. It is due again after the timeout.
    pub fn deliver(&mut self) -> Option<(u64, &str)> {
        let now = Instant::now();
        let (&id, message) = self.pending.iter_mut().find(|(_, message)| message.due <= now)?;
        message.due = now + self.options.timeout;
        Some((id, &message.text))
    }

    /// Ends the deliveries of a message. Does nothing if it is not pending.
    pub async fn acknowledge(&mut self, id: u64) -> Result<()> {
        if !self.pending.contains_key(&id) {
            return Ok(());
        }

        self.append(id, &format!("-{id}\n")).await?;
        self.pending.remove(&id);
        self.delete_finished_segments().await
    }

    /// Returns the IDs of the messages that are not acknowledged, in order.
    pub fn pending(&self) -> Vec<u64> {
        self.pending.keys().copied().collect()
    }

    /// Reads the IDs of all messages on disk. An acknowledged message stays there until its segment is deleted.
    pub async fn stored(&self) -> Result<Vec<u64>> {
        let mut ids = Vec::new();
        for first in list_segments(&self.directory).await? {
            let lines = fs::read_to_string(self.path(first)).await?;
            let messages = lines.lines().filter(|line| line.starts_with('+')).count();
            ids.extend((first..).take(messages));
        }
        Ok(ids)
    }

    /// Replays a segment.
    async fn recover(&mut self, first_id: u64) -> Result<()> {
        let path = self.path(first_id);
        let damaged = || Error::new(ErrorKind::InvalidData, format!("{} is damaged", path.display()));
        let bytes = fs::read(&path).await?;
        let length = bytes.len() - torn_line(&bytes).len();
        let lines = str::from_utf8(&bytes[..length]).map_err(|_| damaged())?;

        self.next_id = first_id;
        for line in lines.split_terminator('\n') {
            if let Some(text) = line.strip_prefix('+') {
                self.enqueue(text);
            } else {
                let id = line.strip_prefix('-').and_then(|id| id.parse().ok()).ok_or_else(damaged)?;
                self.pending.remove(&id);
            }
        }

        // The previous process may have ended in the middle of a write, or before its sync.
        let file = File::options().write(true).open(&path).await?;
        if length < bytes.len() {
            file.set_len(length as u64).await?;
        }
        self.sync(&file).await
    }

    fn enqueue(&mut self, text: &str) {
        self.pending.insert(self.next_id, Message { text: text.to_owned(), due: Instant::now() });
        self.next_id += 1;
    }

    /// Appends a line to the segment of a message.
    async fn append(&self, id: u64, line: &str) -> Result<()> {
        let segment = self.segments.range(..=id).next_back().expect("the message has a segment");
        let mut file = File::options().append(true).open(self.path(*segment)).await?;
        file.write_all(line.as_bytes()).await?;
        file.flush().await?;
        self.sync(&file).await
    }

    /// Deletes old segments without pending messages. This needs no sync: one that comes back is still finished.
    async fn delete_finished_segments(&mut self) -> Result<()> {
        let segments: Vec<u64> = self.segments.iter().copied().collect();
        for &[first, end] in segments.array_windows() {
            if self.pending.range(first..end).next().is_none() {
                fs::remove_file(self.path(first)).await?;
                self.segments.remove(&first);
            }
        }
        Ok(())
    }

    async fn sync_directory(&self) -> Result<()> {
        self.sync(&File::open(&self.directory).await?).await
    }

    async fn sync(&self, file: &File) -> Result<()> {
        if self.options.sync {
            file.sync_all().await?;
        }
        Ok(())
    }

    fn path(&self, segment: u64) -> PathBuf {
        self.directory.join(format!("{segment}.log"))
    }
}

/// The settings of an [`Outbox`].
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// Number of messages in a full segment.
    pub segment_size: u64,
    /// Time from one delivery of a message until it is due again.
    pub timeout: Duration,
    /// Whether each change is synced, so that it also survives a power loss.
    pub sync: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self { segment_size: 10_000, timeout: Duration::from_secs(30), sync: true }
    }
}

struct Message {
    text: String,
    due: Instant,
}

/// Returns the last line if it is unfinished or has a hole. Its end can reach the disk while earlier bytes stay zero.
fn torn_line(segment: &[u8]) -> &[u8] {
    let line = segment.split_inclusive(|&byte| byte == b'\n').next_back().unwrap_or_default();
    if line.ends_with(b"\n") && !line.contains(&0) { &[] } else { line }
}

async fn list_segments(directory: &Path) -> Result<BTreeSet<u64>> {
    let mut segments = BTreeSet::new();
    let mut entries = fs::read_dir(directory).await?;
    while let Some(entry) = entries.next_entry().await? {
        if let Some(first) = entry.file_name().to_str().and_then(|name| name.strip_suffix(".log")?.parse().ok()) {
            segments.insert(first);
        }
    }
    Ok(segments)
}
