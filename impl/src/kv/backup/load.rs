//! Reads a snapshot file for one node, within a budget of memory.
//!
//! The file of a sharded store can be larger than the memory of any node. So it is decoded key by key, and a founder
//! keeps only the keys of its own replicas. The file of a store without shards fits one node, and is read whole.

#[cfg(test)]
mod tests;

use super::sharded::{END_BYTES, store_of, totals};
use super::{
    Backup, CRC_RESIDUE, DAMAGED, MAGIC, PART_BYTES, START_BYTES, Trailer, VERSION_WITH_SHARDS, split_header,
    take_if_present,
};
use crate::kv::shards::{ShardId, first_shards, shard_of};
use crate::kv::size::{ITEM_BYTES, Size};
use crate::kv::{KeyValue, MAX_STORED_COUNTER, ServeOptions};
use crate::locks::service::{Locks, Saved};
use crate::replicated::discard;
use proofmark_protocols::internal::ends_early;
use serde::de::DeserializeOwned;
use std::collections::BTreeSet;
use std::io::{self, Read};
use std::sync::Arc;

/// The keys of a file that a [`Backup`] keeps.
#[derive(Clone, Debug)]
pub(in crate::kv) enum Selection {
    All,
    /// The keys of some shards of the new cluster.
    Shards {
        own: BTreeSet<ShardId>,
        /// The bytes that count against the quota, for each shard of the new cluster.
        sizes: Vec<u64>,
    },
    Nothing,
}

/// The keys of a sharded file that have been read so far.
struct Collector {
    selection: Selection,
    /// The selected keys, unless they have exceeded the budget.
    kept: Vec<Arc<KeyValue>>,
    /// The memory that a restore of the selected keys needs, and the memory that it may use.
    needed_bytes: u64,
    budget_bytes: u64,
    keys: usize,
    greatest_mod_revision: u64,
}

/// Decodes consecutive values in postcard's format, and computes the checksum of their bytes.
struct Decoder<'a> {
    file: &'a mut dyn Read,
    buffer: Vec<u8>,
    /// The number of bytes in the buffer that are decoded.
    position: usize,
    hasher: crc32fast::Hasher,
}

impl Backup {
    /// Reads a snapshot file for a founder with these options. Without one, the result may only describe the file.
    ///
    /// This function is public only for the command line. It may change in any release.
    ///
    /// # Errors
    /// If reading fails, with [`io::ErrorKind::InvalidData`] where [`Self::read`] fails, and with
    /// [`io::ErrorKind::OutOfMemory`] if the restore would need more than `memory_bytes`.
    #[doc(hidden)]
    pub fn load(file: &mut dyn Read, founder: Option<&ServeOptions>, memory_bytes: u64) -> io::Result<Self> {
        let selection = match founder {
            None => Selection::Nothing,
            Some(ServeOptions { id, network, shards: Some(shards), .. }) => Selection::Shards {
                own: first_shards(*id, network.addresses.keys().copied(), *shards),
                sizes: vec![0; usize::from(*shards)],
            },
            Some(_) => Selection::All,
        };
        Self::load_selection(file, selection, memory_bytes)
    }

    pub(super) fn load_selection(file: &mut dyn Read, selection: Selection, memory_bytes: u64) -> io::Result<Self> {
        let mut start = Vec::new();
        file.take(START_BYTES).read_to_end(&mut start)?;
        let (version, rest) = split_header(&start).map_err(invalid)?;
        if version == VERSION_WITH_SHARDS {
            return load_sharded(Decoder::new(file, start, MAGIC.len() + 1), Collector::new(selection, memory_bytes));
        }

        let (_, keys) = postcard::from_bytes::<(u64, u64)>(rest).map_err(|_| invalid(DAMAGED))?;
        // To describe the file, it needs only the bytes and the decoded keys.
        let copies = if matches!(selection, Selection::Nothing) { 2 } else { COPIES };
        let mut bytes = start;
        file.take(memory_bytes / copies).read_to_end(&mut bytes)?;
        let length = bytes.len() as u64 + io::copy(file, &mut io::sink())?;
        if keys > length {
            return Err(invalid(DAMAGED));
        }
        check_memory(copies * (length + keys * ITEM_BYTES), memory_bytes)?;
        Self::read(&bytes).map_err(invalid)
    }
}

impl Selection {
    /// Fails unless it has the keys of a founder: those of some of a number of shards, or else all.
    pub(in crate::kv) fn check_covers(&self, shards: Option<(u16, &BTreeSet<ShardId>)>) -> Result<(), String> {
        match (self, shards) {
            (Self::All, _) => Ok(()),
            (Self::Shards { own, sizes }, Some(needed)) if (sizes.len(), own) == (needed.0.into(), needed.1) => Ok(()),
            _ => Err("the snapshot was not read for a first start of this node; start the node again".to_owned()),
        }
    }
}

impl Collector {
    fn new(selection: Selection, budget_bytes: u64) -> Self {
        Self { selection, kept: Vec::new(), needed_bytes: 0, budget_bytes, keys: 0, greatest_mod_revision: 0 }
    }

    fn add(&mut self, kv: KeyValue) -> io::Result<()> {
        if kv.lease != 0 || kv.version > MAX_STORED_COUNTER {
            return Err(invalid(DAMAGED));
        }
        self.keys += 1;
        self.greatest_mod_revision = self.greatest_mod_revision.max(kv.mod_revision);

        let bytes = Size::from(&kv).bytes();
        let is_selected = match &mut self.selection {
            Selection::All => true,
            Selection::Shards { own, sizes } => {
                let shard = shard_of(&kv.key, sizes.len() as u16);
                sizes[shard.index()] += bytes;
                own.contains(&shard)
            }
            Selection::Nothing => false,
        };
        if !is_selected {
            return Ok(());
        }

        // Beyond the budget it only counts, so that the error can tell how much is needed.
        self.needed_bytes += COPIES * bytes;
        if self.needed_bytes <= self.budget_bytes {
            self.kept.push(Arc::new(kv));
        } else if !self.kept.is_empty() {
            discard(std::mem::take(&mut self.kept));
        }
        Ok(())
    }
}

impl<'a> Decoder<'a> {
    /// Continues with a file whose first bytes are in `buffer`, at a position among those.
    fn new(file: &'a mut dyn Read, buffer: Vec<u8>, position: usize) -> Self {
        let mut hasher = crc32fast::Hasher::new();
        hasher.update(&buffer);
        Self { file, buffer, position, hasher }
    }

    fn next<T: DeserializeOwned>(&mut self) -> io::Result<T> {
        loop {
            match postcard::take_from_bytes(&self.buffer[self.position..]) {
                Ok((value, rest)) => {
                    self.position = self.buffer.len() - rest.len();
                    return Ok(value);
                }
                Err(error) if ends_early(&error) => {}
                Err(_) => return Err(invalid(DAMAGED)),
            }
            if !self.read_more()? {
                return Err(invalid(DAMAGED));
            }
        }
    }

    /// Returns all remaining bytes, if the file has the right checksum.
    fn finish(mut self) -> io::Result<Vec<u8>> {
        while self.read_more()? {}
        if self.hasher.finalize() == CRC_RESIDUE { Ok(self.buffer) } else { Err(invalid(DAMAGED)) }
    }

    /// Drops the decoded bytes, and at least doubles the others. Returns `false` at the end of the file.
    fn read_more(&mut self) -> io::Result<bool> {
        self.buffer.drain(..std::mem::take(&mut self.position));
        let pending = self.buffer.len();
        if pending > MAX_VALUE_BYTES {
            return Err(invalid(DAMAGED));
        }
        let wanted = pending.max(tuned!(ChunkBytes, PART_BYTES));
        let count = self.file.take(wanted as u64).read_to_end(&mut self.buffer)?;
        self.hasher.update(&self.buffer[pending..]);
        Ok(count > 0)
    }
}

/// Reads a sharded file after its version. The store gets the greatest revision of all shards.
fn load_sharded(mut decoder: Decoder<'_>, mut collector: Collector) -> io::Result<Backup> {
    let (locks, shards): (Option<Saved>, usize) = decoder.next()?;
    let mut revision = 1;
    let mut complete_shards = 0;
    while complete_shards < shards {
        // These are the fields of a `Chunk`.
        let (chunk_revision, keys): (u64, usize) = decoder.next()?;
        for _ in 0..keys {
            collector.add(decoder.next()?)?;
        }
        let has_more: bool = decoder.next()?;
        revision = revision.max(chunk_revision);
        complete_shards += usize::from(!has_more);
    }

    let end = decoder.finish()?;
    let (missing, end) = end.split_last_chunk::<END_BYTES>().ok_or_else(|| invalid(DAMAGED))?;
    let (body, checksum) = end.split_last_chunk().expect("the end has a checksum");
    let (missing_shards, rest) = take_if_present::<Vec<u16>>(missing).map_err(invalid)?;
    let trailer = Trailer::read(rest).map_err(invalid)?;
    let Collector { selection, mut kept, needed_bytes, budget_bytes, keys, greatest_mod_revision } = collector;
    let is_consistent = totals(body) == Some((revision, keys as u64))
        && (greatest_mod_revision..=MAX_STORED_COUNTER).contains(&revision)
        && missing_shards.iter().all(|shard| usize::from(*shard) < shards);
    if !is_consistent {
        return Err(invalid(DAMAGED));
    }
    check_memory(needed_bytes, budget_bytes)?;

    kept.sort_unstable_by(|first, second| first.key.cmp(&second.key));
    if kept.windows(2).any(|pair| pair[0].key == pair[1].key) {
        return Err(invalid(DAMAGED));
    }
    let mut store = Box::new(store_of(kept, revision));
    store.tail.locks = locks.map_or_default(Locks::restore);
    store.tail.lineage = trailer.lineage;
    let checksum = u32::from_le_bytes(*checksum);
    Ok(Backup {
        store,
        selection,
        keys,
        checksum,
        is_sharded: true,
        parts: shards,
        missing_shards,
        accepts_missing_shards: false,
        safeguards: trailer.safeguards,
        skipped_revisions: 0,
    })
}

fn check_memory(needed_bytes: u64, available_bytes: u64) -> io::Result<()> {
    if needed_bytes <= available_bytes {
        return Ok(());
    }
    let (needed, available) = (needed_bytes.div_ceil(1 << 20), available_bytes >> 20);
    let problem = format!("the snapshot needs about {needed} MiB of memory, but only {available} MiB are available");
    Err(io::Error::new(io::ErrorKind::OutOfMemory, problem))
}

fn invalid(problem: impl Into<String>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, problem.into())
}

/// The number of copies of its keys for which a restore needs memory. It has two at a time, such as the store and its
/// first checkpoint, and the allocator may not yet have returned a third.
const COPIES: u64 = 3;
/// A bound on one decoded value, so that a damaged length cannot fill the memory. The largest is the data of the locks.
const MAX_VALUE_BYTES: usize = 64 << 20;
