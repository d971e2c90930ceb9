//! Keeps a node from misreading the bytes of a state machine with other types: those on its disk, and those of peers.
//!
//! The directory has the [`Schema`] of the last program that ran in it. A node appends its schema to its answer to a
//! handshake, and the side that has connected compares that before it sends anything. A node receives only on
//! connections that its peers have made, so this covers both directions.

use super::wire::{encode, invalid};
use super::{Error, Storage};
use crate::replicated::{Schema, Service};
use crate::wal::{SideFile, Wal};
use parking_lot::Mutex;
use proofmark_core::NodeId;
use std::collections::BTreeMap;
use std::io;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Weak};

/// The versions of a node and its peers. The driver shares them with its network.
#[derive(Default)]
pub(super) struct Versions {
    /// The schema, shortened for handshakes. A service without one has types that its own protocol fixes.
    pub(super) schema: Option<Schema>,
    /// The version of the state at the last tick.
    of_state: AtomicU32,
    /// The latest version of each peer to which the node is connected.
    of_peers: Mutex<BTreeMap<NodeId, Weak<PeerVersion>>>,
}

/// The latest version of a peer. It is dropped with the connection, since the peer may come back with another program.
pub(super) struct PeerVersion(u32);

/// A schema that fits the directory, and is not stored there yet.
pub(super) struct NewSchema<'a> {
    schema: &'a Schema,
    /// Whether it replaces another. A new directory has none, nor has one of a release without schemas.
    replaces: bool,
}

impl Versions {
    pub(super) fn new(schema: Option<Schema>, of_state: u32) -> Self {
        let schema = schema.map(|schema| schema.shortened(HANDSHAKE_BYTES));
        Self { schema, of_state: of_state.into(), of_peers: Mutex::default() }
    }

    pub(super) fn set_version_of_state(&self, version: u32) {
        self.of_state.store(version, Ordering::Relaxed);
    }

    /// Checks the schema of a peer to which the node has connected. A release without schemas has version 1.
    pub(super) fn connect(&self, peer: NodeId, schema: Option<&Schema>) -> io::Result<Arc<PeerVersion>> {
        if let Some((own, other)) = self.schema.as_ref().zip(schema) {
            own.check(other)
                .map_err(|error| invalid(format!("node {peer} has other types than this node: {error}")))?;
        }
        let (latest, needed) = (schema.map_or(1, Schema::latest_version), self.of_state.load(Ordering::Relaxed));
        if latest < needed {
            return Err(invalid(format!("node {peer} lacks version {needed} of the state machine; upgrade it")));
        }
        let version = Arc::new(PeerVersion(latest));
        self.of_peers.lock().insert(peer, Arc::downgrade(&version));
        Ok(version)
    }

    pub(super) fn has_version(&self, peer: NodeId, version: u32) -> bool {
        self.of_peers.lock().get(&peer).and_then(Weak::upgrade).is_some_and(|latest| latest.0 >= version)
    }
}

impl<'a> NewSchema<'a> {
    /// Compares a program's schema with the stored one. Returns `None` if there is nothing to store.
    pub(super) fn compare(schema: Option<&'a Schema>, storage: &Storage) -> Result<Option<Self>, Error> {
        let Some(schema) = schema else { return Ok(None) };
        schema.validate().map_err(|problem| refuse(storage, problem))?;
        if storage.is_volatile() {
            return Ok(None);
        }
        let Some(stored) = storage.read_side_file::<Schema>(SideFile::Schema)? else {
            return Ok(Some(Self { schema, replaces: false }));
        };
        let explain = |error| refuse(storage, format!("the directory has other types than this program: {error}"));
        schema.check(&stored).map_err(explain)?;
        Ok((stored != *schema).then_some(Self { schema, replaces: true }))
    }

    /// Returns the records of the checkpoint, if the program can read all data. That may have variants or a version
    /// that the program lacks.
    pub(super) fn take_checkpoint<S: Service>(
        storage: &mut Storage,
        config: &S::Config,
    ) -> Result<Vec<S::Record>, Error> {
        let mut read = || {
            let mut records = storage.take_checkpoint()?;
            let of_checkpoint = records.len();
            records.extend(storage.read_frames()?.into_iter().flatten());
            S::check_snapshot(config, &records).map_err(|problem| refuse(storage, problem))?;
            records.truncate(of_checkpoint);
            records.shrink_to_fit();
            Ok(records)
        };
        read().map_err(|error| match error {
            Error::Format { directory, problem } => Error::Format {
                directory,
                problem: format!("{problem}; start the program that wrote it, or a later one"),
            },
            other => other,
        })
    }

    /// Stores the schema, before the node writes any record with it.
    pub(super) fn store(self, wal: &Wal) -> Result<(), Error> {
        let mut data = Vec::new();
        encode(self.schema, &mut data);
        match wal.side_writer(SideFile::Schema).write(&data) {
            // A node must be able to start on a full disk, since only a checkpoint can free its log.
            Some(Err(error)) if error.is_full() && !self.replaces => {
                tracing::warn!("the types of the state machine are not stored until the next start: {error}");
                Ok(())
            }
            written => Ok(written.unwrap_or(Ok(()))?),
        }
    }
}

fn refuse(storage: &Storage, problem: String) -> Error {
    Error::Format { directory: storage.directory.clone(), problem }
}

/// The size of a schema in a handshake, whose frames have at most 64 KiB.
const HANDSHAKE_BYTES: u64 = 48 << 10;
