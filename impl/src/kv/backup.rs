//! Snapshots for operators: their file format, and their transfer in parts.

mod encoder;
mod load;
pub(super) mod sharded;

use super::history::History;
use super::store::floor::START_OF_2020;
use super::{MAX_STORED_COUNTER, Outcome, Rejection, Response, SnapshotResponse, Store, leases};
use crate::locks::service::Locks;
use crate::replicated::{Bytes, discard};
use encoder::Encoder;
pub(super) use load::Selection;
use proofmark_core::Time;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::io::{self, BufRead, Read};
use std::time::Duration;

/// The keys, leases and locks' data of a store at one revision, read from a snapshot file. For a sharded store, it has
/// the keys of all shards, and the greatest of their revisions.
#[derive(Clone, Debug)]
pub struct Backup {
    /// Invariant: it has all keys of the file that are in `selection`.
    pub(super) store: Box<Store>,
    pub(super) selection: Selection,
    /// The number of keys in the file.
    keys: usize,
    pub(super) checksum: u32,
    /// Whether the file is that of a sharded store.
    pub(super) is_sharded: bool,
    /// The number of parts for each of which the quota held: the shards, or 1.
    pub(super) parts: usize,
    missing_shards: Vec<u16>,
    accepts_missing_shards: bool,
    pub(super) safeguards: Safeguards,
    /// The number of revisions by which the store is ahead of the file.
    pub(super) skipped_revisions: u64,
}

/// The last fields of a file's body. The files of earlier releases lack them, and those releases ignore them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Trailer {
    lineage: Option<u64>,
    safeguards: Safeguards,
}

/// The ways in which the node that saves a file restricts access. A restore needs them too.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Safeguards {
    pub(super) has_roles: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) has_tls: bool,
}

/// The snapshots that clients are downloading from a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Downloads {
    by_id: BTreeMap<u64, Download>,
    /// The greatest size of a part.
    pub(super) part_bytes: usize,
}

/// A snapshot that is encoded as its parts are asked for.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Download {
    encoder: Encoder,
    /// The bytes from the start of the latest part on. A client asks for that part again if the answer is lost.
    buffer: Vec<u8>,
    /// The number of bytes before the buffer.
    offset: u64,
    /// The time of the latest request.
    used: Time,
}

impl Backup {
    /// The greatest size of the snapshot file of a store without shards. It has room for the greatest quota and the
    /// data of the locks. A store with shards can save larger files.
    pub const MAX_BYTES: u64 = 3 << 30;

    /// Reads the contents of a snapshot file.
    ///
    /// # Errors
    /// If they are not a snapshot, are damaged, or have an unknown version.
    pub fn read(file: &[u8]) -> Result<Self, String> {
        let damaged = || DAMAGED.to_owned();
        let (version, rest) = split_header(file)?;
        if version == VERSION_WITH_SHARDS {
            return Self::load_selection(&mut &*file, Selection::All, u64::MAX).map_err(|error| error.to_string());
        }
        let (body, checksum) = rest.split_last_chunk().ok_or_else(damaged)?;
        if crc32fast::hash(file) != CRC_RESIDUE {
            return Err(damaged());
        }
        let ((changes, keys, leases), rest) = postcard::take_from_bytes(body).map_err(|_| damaged())?;
        let leases = leases::Decoded::with_keys(leases, &keys);
        let mut store = Box::new(Store { changes, keys, leases, ..Store::default() });
        if changes > MAX_STORED_COUNTER || !store.has_possible_keys() {
            return Err(damaged());
        }
        store.history = History::after(store.revision());
        let mut trailer = Trailer::default();
        if version > VERSION_WITHOUT_LOCKS {
            let (locks, rest) = postcard::take_from_bytes(rest).map_err(|_| damaged())?;
            store.tail.locks = Locks::restore(locks);
            trailer = Trailer::read(rest)?;
        }
        store.tail.lineage = trailer.lineage;
        Ok(Self {
            selection: Selection::All,
            keys: store.keys.len(),
            store,
            checksum: u32::from_le_bytes(*checksum),
            is_sharded: false,
            parts: 1,
            missing_shards: Vec::new(),
            accepts_missing_shards: false,
            safeguards: trailer.safeguards,
            skipped_revisions: 0,
        })
    }

    if_mutants! {
        /// Returns the store with which a restored cluster without shards begins.
        #[doc(hidden)]
        pub fn into_store(self) -> Store {
            *self.store
        }
    }

    /// Verifies the checksum of a snapshot file without keeping it in memory. Returns its revision and its number of
    /// keys.
    ///
    /// # Errors
    /// If reading fails, or with [`io::ErrorKind::InvalidData`] if the file is not a snapshot, or has an unknown
    /// version or a wrong checksum. Unlike [`Self::read`], it does not examine the keys.
    pub fn verify(mut file: impl BufRead) -> io::Result<(u64, u64)> {
        let invalid = |problem| io::Error::new(io::ErrorKind::InvalidData, problem);
        let (mut start, mut hasher) = (Vec::new(), crc32fast::Hasher::new());
        file.by_ref().take(START_BYTES).read_to_end(&mut start)?;
        let (version, rest) = split_header(&start).map_err(invalid)?;
        hasher.update(&start);
        let mut end = rest.to_vec();
        while let bytes @ [_, ..] = file.fill_buf()? {
            let count = bytes.len();
            hasher.update(bytes);
            end.drain(..end.len().saturating_sub(sharded::END_BYTES));
            end.extend(&bytes[count.saturating_sub(sharded::END_BYTES)..]);
            file.consume(count);
        }
        let totals = if version == VERSION_WITH_SHARDS {
            end.split_last_chunk::<4>().and_then(|(body, _)| sharded::totals(body))
        } else {
            postcard::from_bytes::<(u64, u64)>(rest).ok().map(|(changes, keys)| (changes.saturating_add(1), keys))
        };
        totals.filter(|_| hasher.finalize() == CRC_RESIDUE).ok_or_else(|| invalid(DAMAGED.to_owned()))
    }

    /// Returns the revision.
    pub fn revision(&self) -> u64 {
        self.store.revision()
    }

    /// Returns the number of keys.
    pub fn keys(&self) -> usize {
        self.keys
    }

    /// Returns the shards whose keys a salvaged file lacks, since no surviving node had a copy of them.
    pub fn missing_shards(&self) -> &[u16] {
        &self.missing_shards
    }

    /// Allows a restore although the file has [missing shards](Self::missing_shards), whose keys are then lost.
    pub fn accept_missing_shards(&mut self) {
        self.accepts_missing_shards = true;
    }

    /// Fails if the file lacks shards, unless that is accepted.
    pub(super) fn check_whole(&self) -> Result<(), String> {
        if self.missing_shards.is_empty() || self.accepts_missing_shards {
            return Ok(());
        }
        Err(format!(
            "the snapshot lacks all keys of {} of {} shards; restore another one, or accept their loss with \
             --accept-missing-shards",
            self.missing_shards.len(),
            self.parts
        ))
    }

    /// Returns the number of shards of the store that has saved the file, if it had any.
    pub fn shards(&self) -> Option<usize> {
        self.is_sharded.then_some(self.parts)
    }

    /// Makes a restored cluster skip at least this many revisions. It skips to its first leader's clock in any case, so
    /// this matters only if that clock is behind. All founders must give the same number.
    ///
    /// It does nothing if the snapshot's revisions already follow a clock. They would overtake that, and the next
    /// restore would then issue lower ones.
    ///
    /// # Errors
    /// If the revision would exceed 2⁶¹.
    pub fn bump_revision(&mut self, revisions: u64) -> Result<(), String> {
        // The other half is left for the cluster, whose snapshots must be readable too.
        let room = (MAX_STORED_COUNTER / 2).saturating_sub(self.revision());
        if revisions > room {
            return Err(format!("a restore of this snapshot can skip at most {room} revisions"));
        }
        if self.revision() > START_OF_2020 {
            return Ok(());
        }
        self.skipped_revisions += revisions;
        self.store.changes += revisions;
        self.store.history = History::after(self.revision());
        Ok(())
    }
}

impl Trailer {
    /// Returns the trailer for a store, or for the control group of one with shards.
    pub(super) fn new(store: &Store, safeguards: Safeguards) -> Self {
        Self { lineage: store.lineage(), safeguards }
    }

    fn read(bytes: &[u8]) -> Result<Self, String> {
        let (lineage, rest) = take_if_present(bytes)?;
        let (has_roles, rest) = take_if_present(rest)?;
        Ok(Self { lineage, safeguards: Safeguards { has_roles, has_tls: take_if_present(rest)?.0 } })
    }
}

impl Safeguards {
    /// Returns those that either node has.
    pub(super) fn with(self, other: Self) -> Self {
        Self { has_roles: self.has_roles || other.has_roles, has_tls: self.has_tls || other.has_tls }
    }
}

impl Downloads {
    pub(super) fn is_full(&self) -> bool {
        self.by_id.len() >= tuned!(Downloads, DOWNLOADS)
    }

    /// Takes a snapshot, and returns its first part.
    pub(super) fn start(&mut self, id: u64, now: Time, store: &Store, safeguards: Safeguards) -> Outcome {
        let encoder = Encoder::new(store, safeguards);
        self.by_id.insert(id, Download { encoder, buffer: Vec::new(), offset: 0, used: now });
        self.part(id, 0, now)
    }

    /// Returns the next part, or the latest one again. The exact number of remaining bytes is known only near the end.
    /// Before that, the answer has a lower bound that is not 0.
    pub(super) fn part(&mut self, id: u64, offset: u64, now: Time) -> Outcome {
        let download = self.by_id.get_mut(&id).ok_or(Rejection::SnapshotNotFound)?;
        let Download { encoder, buffer, .. } = download;
        let received = offset.checked_sub(download.offset).filter(|received| *received <= buffer.len() as u64);
        buffer.drain(..received.ok_or(Rejection::SnapshotNotFound)? as usize);
        (download.offset, download.used) = (offset, now);
        encoder.fill(buffer, self.part_bytes);
        let (part, rest) = buffer.split_at(buffer.len().min(self.part_bytes));
        let (blob, mut remaining_bytes) = (Bytes::copy_from_slice(part), rest.len() as u64);
        if !encoder.is_done() {
            remaining_bytes += encoder.least_bytes().saturating_sub(offset + buffer.len() as u64).max(1);
        }
        if remaining_bytes == 0 {
            discard(self.by_id.remove(&id));
        }
        Ok(Response::Snapshot(SnapshotResponse { id, blob, remaining_bytes }))
    }

    /// Drops the snapshots whose clients have gone.
    pub(super) fn expire(&mut self, now: Time) {
        self.by_id.extract_if(.., |_, download| now - download.used >= tuned!(DownloadIdle, IDLE)).for_each(discard);
    }
}

/// Code that only planted bugs call.
impl Downloads {
    pub(super) fn continue_from(&mut self, store: &Store) {
        self.by_id.values_mut().for_each(|download| download.encoder.store = store.clone());
    }
}

impl Default for Downloads {
    fn default() -> Self {
        Self { by_id: BTreeMap::new(), part_bytes: PART_BYTES }
    }
}

/// Returns the contents of a snapshot file.
pub(super) fn encode(store: &Store, safeguards: Safeguards) -> Vec<u8> {
    let (mut encoder, mut file) = (Encoder::new(store, safeguards), Vec::new());
    while !encoder.is_done() {
        encoder.fill(&mut file, usize::MAX);
    }
    file
}

/// Tells the operator if a restored store or shard begins above its quota.
pub(super) fn warn_if_over_quota(name: impl Display, store: &Store, quota: u64) {
    let size = store.size();
    if size > quota {
        tracing::warn!(
            "{name} gets {size} bytes of the snapshot, but the quota is {quota}; it has all keys, and rejects writes \
             that add data until you delete keys or restart the nodes with a larger --quota"
        );
    }
}

/// Returns the version of a snapshot file, and the bytes after it.
fn split_header(file: &[u8]) -> Result<(u8, &[u8]), String> {
    match file.strip_prefix(MAGIC).ok_or("this is not a snapshot of the store")?.split_first().ok_or(DAMAGED)? {
        (&version @ VERSION_WITHOUT_LOCKS..=VERSION_WITH_SHARDS, rest) => Ok((version, rest)),
        (version, _) => Err(format!("the snapshot has version {version}, but this program reads versions 1 to 4")),
    }
}

/// Decodes a field that earlier files lack. Also returns the bytes after it.
fn take_if_present<T: DeserializeOwned + Default>(bytes: &[u8]) -> Result<(T, &[u8]), String> {
    if bytes.is_empty() {
        return Ok((T::default(), bytes));
    }
    postcard::take_from_bytes(bytes).map_err(|_| DAMAGED.to_owned())
}

const MAGIC: &[u8; 8] = b"PMKVSNAP";
/// Files of this version are only read. They end after the leases.
const VERSION_WITHOUT_LOCKS: u8 = 1;
/// The version that a store without shards writes. Files of version 2 have the same layout.
const VERSION: u8 = 3;
/// Only a sharded store writes it, with another layout.
const VERSION_WITH_SHARDS: u8 = 4;
/// The first bytes of a file, which have its revision and its number of keys.
const START_BYTES: u64 = 32;
/// The CRC-32 of any bytes that end with the CRC-32 of those before.
const CRC_RESIDUE: u32 = 0x2144_DF1C;
const DAMAGED: &str = "the snapshot is damaged or incomplete";
/// The number of downloads from one node.
pub(super) const DOWNLOADS: usize = 2;
/// The greatest size of a part.
pub(super) const PART_BYTES: usize = 1 << 20;
/// The time without a request after which a download ends.
pub(super) const IDLE: Duration = Duration::from_secs(5);

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kv::{Command, KeyRange, PutRequest, Request};
    use crate::locks::service;
    use crate::replicated::StateMachine;
    use fastrand::Rng;

    fn execute(store: &mut Store, request: Request) {
        store.apply(&Command::Client(request.into())).unwrap();
    }

    /// Returns a store with locks, and with keys in several leases.
    fn store(keys: u16) -> Store {
        let mut store = Store::default();
        execute(&mut store, Request::Lock(service::Request::Open { nonce: 1, lease_ms: 1_000 }));
        (0..9).for_each(|_| execute(&mut store, Request::LeaseGrant { ttl_ms: 1_000 }));
        for number in 0..keys {
            let (key, lease) = (Bytes::from(number.to_string()), u64::from(number % 4));
            execute(&mut store, Request::Put(PutRequest { value: key.clone(), key, lease }));
        }
        store
    }

    fn part(outcome: Outcome) -> SnapshotResponse {
        let Ok(Response::Snapshot(part)) = outcome else { panic!("{outcome:?}") };
        part
    }

    #[test]
    fn the_parts_are_the_file_of_the_first_request_although_some_are_repeated() {
        for (seed, (keys, part_bytes)) in (0..).zip([(0, 1), (50, 1), (50, 7), (2_000, 999), (20_000, 1 << 20)]) {
            let (mut rng, mut store, now) = (Rng::with_seed(seed), store(keys), Time::default());
            let contents =
                (MAGIC, 3_u8, store.changes, &store.keys, &store.leases, store.locks().save(), Trailer::default());
            let mut expected = postcard::to_vec(&contents).unwrap();
            expected.extend(crc32fast::hash(&expected).to_le_bytes());

            let (mut downloads, mut file) = (Downloads { part_bytes, ..Downloads::default() }, Vec::new());
            let mut next = part(downloads.start(1, now, &store, Safeguards::default()));
            execute(&mut store, Request::DeleteRange(KeyRange::prefix("")));
            while next.remaining_bytes > 0 {
                assert!((1..=part_bytes).contains(&next.blob.len()));
                assert!(file.len() + next.blob.len() + next.remaining_bytes as usize <= expected.len());
                let is_lost = rng.u8(..4) == 0;
                file.extend(if is_lost { &[] } else { &next.blob[..] });
                next = part(downloads.part(1, file.len() as u64, now));
            }
            file.extend(next.blob);
            assert!(file == expected && downloads.by_id.is_empty(), "{keys} keys in parts of {part_bytes} bytes");
            assert_eq!(Backup::verify(&file[..]).unwrap(), (u64::from(keys) + 1, u64::from(keys)));
        }
    }

    #[test]
    fn a_wrong_offset_is_refused_but_only_silence_ends_a_download() {
        let (mut downloads, now) = (Downloads { part_bytes: 100, ..Downloads::default() }, Time::default());
        part(downloads.start(1, now, &store(100), Safeguards::default()));
        let second = part(downloads.part(1, 100, now));
        for offset in [0, 99, 1_000, u64::MAX] {
            assert_eq!(downloads.part(1, offset, now), Err(Rejection::SnapshotNotFound));
        }
        downloads.expire(now + IDLE / 2);
        assert_eq!(part(downloads.part(1, 100, now)), second);
        downloads.expire(now + IDLE);
        assert_eq!(downloads.part(1, 100, now), Err(Rejection::SnapshotNotFound));
    }

    #[test]
    fn a_file_has_version_3_and_keeps_a_chosen_lease() {
        for id in [1, 2] {
            let mut store = Store::default();
            execute(&mut store, Request::LeaseGrantId { id, ttl_ms: 1_000 });
            let file = encode(&store, Safeguards::default());
            assert_eq!(file[8], 3);
            assert_eq!(Backup::read(&file).unwrap().store.leases, store.leases);
        }
    }

    #[test]
    fn a_file_with_a_correct_checksum_and_wrong_contents_is_refused_or_works() {
        let mut store = store(5);
        store.tail.locks = Locks::default();
        let file = encode(&store, Safeguards::default());
        let mut refused = 0;
        let mut restored = 0;
        for (at, byte) in (MAGIC.len() + 1..file.len() - 4).flat_map(|at| [(at, 0), (at, 2), (at, 99)]) {
            let mut wrong = file[..file.len() - 4].to_vec();
            wrong[at] = byte;
            wrong.extend(crc32fast::hash(&wrong).to_le_bytes());
            let Ok(Backup { mut store, .. }) = Backup::read(&wrong) else {
                refused += 1;
                continue;
            };
            restored += 1;
            store.step_keys.0 = 0;
            assert_eq!(store.leases.renewals_after(0).count(), store.leases.len());
            for id in store.leases.ids().unwrap() {
                execute(&mut store, Request::LeaseRevoke(id));
            }
            assert!(store.keys.iter().all(|kv| kv.lease == 0), "byte {at} is {byte}");
        }
        assert!(refused > 0 && restored > 0);
    }

    #[test]
    fn a_file_whose_revision_would_overflow_is_refused() {
        let of_one_group = postcard::to_vec(&(MAGIC, VERSION_WITHOUT_LOCKS, u64::MAX, [0_u8; 5])).unwrap();
        let totals = (u64::MAX.to_le_bytes(), 0_u64.to_le_bytes());
        let of_one_shard =
            postcard::to_vec(&(MAGIC, VERSION_WITH_SHARDS, [0_u8, 1], u64::MAX, [0_u8; 2], totals)).unwrap();
        for mut file in [of_one_group, of_one_shard] {
            file.extend(crc32fast::hash(&file).to_le_bytes());
            assert_eq!(Backup::read(&file).unwrap_err(), DAMAGED);
        }
    }

    #[test]
    fn verification_refuses_each_damaged_or_shortened_file() {
        let file = encode(&store(5), Safeguards::default());
        for at in 0..file.len() {
            let mut damaged = file.clone();
            damaged[at] ^= 1 << (at % 8);
            assert!(Backup::verify(&damaged[..]).is_err() && Backup::verify(&file[..at]).is_err(), "byte {at}");
        }
    }
}
