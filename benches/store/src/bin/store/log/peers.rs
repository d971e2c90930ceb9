//! The other logs. Like our driver, each gets a batch as one atomic value, so none pays for an index of single records.

use super::compaction::{Compaction, STEADY_SEGMENTS};
use super::{Log, Record, Recovered, SEGMENT_BYTES, index};
use anyhow::{Result, ensure};
use okaywal::{Configuration, Entry, EntryId, LogManager, SegmentReader, WriteAheadLog};
use parking_lot::Mutex;
use protobuf::well_known_types::BytesValue;
use raft_engine::{Config, Engine, LogBatch, MessageExt, ReadableSize};
use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition};
use std::io;
use std::path::Path;
use std::sync::Arc;

/// okaywal with segments of our size. Its checkpoints store nothing, so it reuses a full segment at once.
pub struct Okaywal {
    wal: WriteAheadLog,
    manager: Manager,
}

/// The receiver of okaywal's checkpoints and recovered entries.
#[derive(Clone, Debug, Default)]
pub struct Manager(Arc<Mutex<Recovered>>);

impl Okaywal {
    pub fn open(directory: &Path, manager: Manager) -> Result<Self> {
        let config = Configuration::default_for(directory)
            .preallocate_bytes(SEGMENT_BYTES)
            // The default margin, which keeps the last entry within the preallocated space.
            .checkpoint_after_bytes(u64::from(SEGMENT_BYTES) - (256 << 10))
            // With the default of 16 KiB, a batch of 64 records would take several writes.
            .buffer_bytes(64 << 10);
        Ok(Self { wal: config.open(manager.clone())?, manager })
    }
}

impl Log for Okaywal {
    fn append(&mut self, records: &[Record]) -> Result<()> {
        let mut entry = self.wal.begin_entry()?;
        entry.write_chunk(records.as_flattened())?;
        entry.commit()?;
        Ok(())
    }

    fn recover(self: Box<Self>, directory: &Path) -> Result<Recovered> {
        self.wal.shutdown()?;
        Self::open(directory, self.manager.clone())?.wal.shutdown()?;
        Ok(std::mem::take(&mut self.manager.0.lock()))
    }
}

impl LogManager for Manager {
    fn recover(&mut self, entry: &mut Entry<'_>) -> io::Result<()> {
        self.0.lock().bytes.extend(entry.read_all_chunks()?.unwrap_or_default().concat());
        Ok(())
    }

    fn checkpoint_to(&mut self, last: EntryId, _: &mut SegmentReader, _: &WriteAheadLog) -> io::Result<()> {
        self.0.lock().checkpointed = last.0.try_into().map_err(io::Error::other)?;
        Ok(())
    }
}

/// raft-engine in its steady state, in which it overwrites recycled files.
pub struct RaftEngine {
    engine: Arc<Engine>,
    compaction: Compaction,
    config: Config,
    batch: LogBatch,
    entry: [BytesValue; 1],
}

impl RaftEngine {
    pub fn create(directory: &Path) -> Result<Self> {
        let config = Config {
            dir: directory.to_string_lossy().into_owned(),
            // The records are random.
            batch_compression_threshold: ReadableSize(0),
            target_file_size: ReadableSize(SEGMENT_BYTES.into()),
            purge_threshold: ReadableSize(STEADY_SEGMENTS * u64::from(SEGMENT_BYTES)),
            ..Config::default()
        };
        let engine = Arc::new(Engine::open(config.clone())?);
        Self::write_garbage(&engine, STEADY_SEGMENTS + 1)?;
        engine.purge_expired_files()?;
        // Each of its two queues keeps one file.
        ensure!(engine.get_used_size() <= 2 * SEGMENT_BYTES as usize, "no files were recycled");
        // The current file is still a new one.
        Self::write_garbage(&engine, 1)?;
        Ok(Self {
            engine,
            compaction: Compaction::default(),
            config,
            batch: LogBatch::default(),
            entry: Default::default(),
        })
    }

    fn write_garbage(engine: &Engine, segments: u64) -> Result<()> {
        let mut batch = LogBatch::default();
        for _ in 0..segments * u64::from(SEGMENT_BYTES) / (16 << 10) {
            batch.put(REGION, b"garbage".into(), vec![1; 16 << 10])?;
            engine.write(&mut batch, false)?;
        }
        batch.delete(REGION, b"garbage".into());
        engine.write(&mut batch, true)?;
        Ok(())
    }
}

impl MessageExt for RaftEngine {
    type Entry = BytesValue;

    /// Returns the number of a batch. All batches of a run have the same size.
    fn index(entry: &BytesValue) -> u64 {
        index(&entry.value).div_ceil((entry.value.len() / size_of::<Record>()) as u64)
    }
}

impl Log for RaftEngine {
    fn append(&mut self, records: &[Record]) -> Result<()> {
        records.as_flattened().clone_into(&mut self.entry[0].value);
        self.batch.add_entries::<Self>(REGION, &self.entry)?;
        self.engine.write(&mut self.batch, true)?;
        self.compaction.after_batch(records, || {
            let engine = Arc::clone(&self.engine);
            engine.compact_to(REGION, Self::index(&self.entry[0]) + 1);
            Ok(move || Ok(engine.purge_expired_files().map(drop)?))
        })
    }

    fn recover(mut self: Box<Self>, _: &Path) -> Result<Recovered> {
        let checkpointed = self.compaction.finish()?;
        drop(self.engine);
        let (engine, mut entries) = (Engine::open(self.config)?, Vec::new());
        if let Some(last) = engine.last_index(REGION) {
            engine.fetch_entries_to::<Self>(REGION, checkpointed as u64 + 1, last + 1, None, &mut entries)?;
        }
        Ok(Recovered { checkpointed, bytes: entries.into_iter().flat_map(|entry| entry.value).collect() })
    }
}

/// redb with its default durability, which is one `fdatasync` per transaction.
pub struct Redb(Database);

impl Redb {
    pub fn open(directory: &Path) -> Result<Self> {
        Ok(Self(Database::create(directory.join("redb"))?))
    }
}

impl Log for Redb {
    fn append(&mut self, records: &[Record]) -> Result<()> {
        let transaction = self.0.begin_write()?;
        transaction.open_table(TABLE)?.insert(index(&records[0]), records.as_flattened())?;
        Ok(transaction.commit()?)
    }

    fn recover(self: Box<Self>, directory: &Path) -> Result<Recovered> {
        drop(self);
        let (Self(database), mut bytes) = (Self::open(directory)?, Vec::new());
        for row in database.begin_read()?.open_table(TABLE)?.iter()? {
            bytes.extend_from_slice(row?.1.value());
        }
        Ok(bytes.into())
    }
}

const REGION: u64 = 1;
const TABLE: TableDefinition<u64, &[u8]> = TableDefinition::new("log");
