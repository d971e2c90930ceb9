//! Keeps out peers that would make consensus unsafe: those with other settings, and those that have lost their votes.
//!
//! Each data directory has a random ID, which is durable before any peer sees it. A node takes a peer's messages only
//! once the peer's ID is durable in its own directory. So a node that has ever counted a vote or an acknowledgement of
//! a peer refuses that peer with any other directory. Nodes also pass on the IDs that they know, which protects those
//! that have never met the peer.
//!
//! A directory whose disk is full may have no ID yet. Its node is admitted by the peers that know no ID for it.
//!
//! An earlier state of a directory has the right ID, so that is left to the [`RollbackGuard`]. The [`RolesGuard`]
//! stops a node that lacks the roles of its peers.

use super::handshake::OTHER_DIRECTORY;
use super::roles::{RoleUse, RolesGuard};
use super::rollback::{History, RollbackGuard};
use super::wire::{encode, invalid};
use super::{Error, Storage, host};
use crate::replicated::Fingerprint;
use crate::wal::{self, SideFile, SideWriter, Wal};
use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use tokio::sync::{Mutex, OwnedMutexGuard, SetOnce};

/// The checks of a node's peers.
#[derive(Default)]
pub(super) struct Admission {
    node: NodeId,
    fingerprint: Option<Fingerprint>,
    /// `None` for a volatile storage.
    directories: Option<Arc<Mutex<Directories>>>,
    /// `None` for a volatile storage.
    pub(super) rollback: Option<Arc<RollbackGuard>>,
    /// `None` for a volatile storage.
    roles: Option<RolesGuard>,
    path: PathBuf,
    /// The peer that has stopped this node, because it knows it with another directory.
    witness: SetOnce<NodeId>,
}

/// The part of a peer's handshake that decides whether it is admitted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Credentials {
    /// The directories that the sender knows, including its own.
    directories: DirectoryIds,
    fingerprint: Option<Fingerprint>,
    /// Whether the sender has roles. It is sent only if it is true, and is unknown before version 5.
    #[serde(skip_deserializing, skip_serializing_if = "std::ops::Not::not")]
    pub(super) has_roles: bool,
}

struct Directories {
    file: SideWriter,
    /// Invariant: these are the contents of the file. An entry never changes.
    known: DirectoryIds,
    /// The ID that the node's own directory gets, if it has none yet.
    new_id: u64,
    /// The reason why a peer has refused this directory. No other peer may then learn its ID.
    refusal: Option<String>,
}

pub(super) type DirectoryIds = BTreeMap<NodeId, u64>;

impl Admission {
    /// Checks the files beside the log, and only then repairs the log, which it returns too. It needs no free space, so
    /// that a node can start on a full disk.
    pub(super) fn open(
        storage: &mut Storage,
        fingerprint: Option<Fingerprint>,
        roles: RoleUse,
    ) -> Result<(Self, Option<Wal>), Error> {
        let node = storage.identity.node;
        let known: DirectoryIds = storage.read_side_file(SideFile::Peers)?.unwrap_or_default();
        let history = History::read(storage)?;
        let needs_roles = RolesGuard::check(storage, roles)?;
        let Some(wal) = storage.repair()? else { return Ok((Self { node, fingerprint, ..Self::default() }, None)) };

        let own = known.get(&node).copied();
        let file = wal.side_writer(SideFile::Peers);
        let admission = Self {
            node,
            fingerprint,
            directories: Some(Arc::new(Mutex::new(Directories { file, known, new_id: wal.random(), refusal: None }))),
            rollback: Some(Arc::new(RollbackGuard::start(storage, &wal, history)?)),
            roles: Some(RolesGuard::start(storage, &wal, roles, needs_roles)?),
            path: storage.directory.clone(),
            witness: SetOnce::new(),
        };
        admission.share_own_id(own);
        Ok((admission, Some(wal)))
    }

    /// Returns the node's credentials for a peer.
    pub(super) async fn credentials(&self, peer: NodeId) -> io::Result<Credentials> {
        let fingerprint = self.fingerprint.clone();
        let has_roles = self.roles.as_ref().is_some_and(RolesGuard::has_roles);
        let Some(directories) = self.lock().await else {
            return Ok(Credentials { directories: DirectoryIds::new(), fingerprint, has_roles });
        };
        let own = [(self.node, directories.new_id)].into();
        let (directories, _) = learn(directories, own).await?;
        self.share_own_id(directories.known.get(&self.node).copied());
        if let Some(refusal) = &directories.refusal {
            return Err(invalid(refusal.clone()));
        }

        let known = &directories.known;
        let ends = [self.node, peer].into_iter().filter_map(|node| known.get_key_value(&node));
        let directories = known.iter().rev().take(SHARED_IDS).chain(ends).map(|(node, id)| (*node, *id)).collect();
        Ok(Credentials { directories, fingerprint, has_roles })
    }

    /// Checks the credentials of a peer, and stores the directories that are new. A refused peer changes nothing.
    pub(super) async fn admit(&self, peer: NodeId, credentials: Credentials) -> io::Result<()> {
        let node = self.node;
        if let Some((own, other)) = self.fingerprint.as_ref().zip(credentials.fingerprint.as_ref()) {
            own.check(other)
                .map_err(|error| invalid(format!("nodes {node} and {peer} do not fit together: {error}")))?;
        }

        let Some(mut directories) = self.lock().await else { return Ok(()) };
        check_directory(peer, &credentials.directories, node, &directories.known)?;
        if let Err(error) = check_directory(node, &directories.known, peer, &credentials.directories) {
            directories.refusal = Some(error.to_string());
        }
        if let Some(refusal) = &directories.refusal {
            return Err(invalid(refusal.clone()));
        }

        let needs_entry = credentials.directories.contains_key(&peer) && directories.known.contains_key(&node);
        match learn(directories, credentials.directories).await? {
            (directories, Some(full)) if needs_entry && !directories.known.contains_key(&peer) => {
                Err(io::Error::other(full))
            }
            _ => Ok(()),
        }
    }

    /// Stops the node if a peer knows it with another directory.
    pub(super) async fn stop_if_known_otherwise(&self, peer: NodeId, credentials: &Credentials) {
        if let Some(directories) = self.lock().await
            && check_directory(self.node, &directories.known, peer, &credentials.directories).is_err()
        {
            let _ = self.witness.set(peer);
        }
    }

    /// Learns whether a peer that is admitted has roles, in a cluster with this number of members.
    pub(super) async fn compare_roles(&self, peer: NodeId, has_roles: bool, members: usize) -> io::Result<()> {
        let Some(guard) = &self.roles else { return Ok(()) };
        guard.meet(peer, has_roles, members).await
    }

    /// Completes when a peer has shown that the node must not run.
    pub(super) async fn objection(&self) -> Error {
        let Some((rollback, roles)) = self.rollback.as_ref().zip(self.roles.as_ref()) else {
            return std::future::pending().await;
        };
        tokio::select! {
            biased;
            error = rollback.outdated() => error,
            error = roles.objection() => error,
            &witness = self.witness.wait() => {
                Error::OtherDirectory { directory: self.path.clone(), node: self.node, witness }
            }
        }
    }

    pub(super) async fn store_sightings(&self) {
        if let Some(guard) = &self.rollback {
            guard.store().await;
        }
    }

    /// Waits for a write that is in progress, since that keeps the directory locked.
    pub(super) async fn close(&self) {
        self.store_sightings().await;
        self.lock().await;
        if let Some(guard) = &self.roles {
            guard.close().await;
        }
    }

    fn share_own_id(&self, id: Option<u64>) {
        if let Some((guard, id)) = self.rollback.as_ref().zip(id) {
            guard.directory.get_or_init(|| id);
        }
    }

    async fn lock(&self) -> Option<OwnedMutexGuard<Directories>> {
        Some(self.directories.clone()?.lock_owned().await)
    }
}

/// Fails if a witness knows a node with another directory than the node has now.
fn check_directory(node: NodeId, of_node: &DirectoryIds, witness: NodeId, of_witness: &DirectoryIds) -> io::Result<()> {
    if of_witness.get(&node).is_none_or(|known| of_node.get(&node) == Some(known)) {
        return Ok(());
    }
    Err(invalid(format!(
        "node {witness} knows node {node} {OTHER_DIRECTORY}, so node {node} has lost its votes; start it with \
         its own directory, or remove the member and add one with a new ID; if instead node {witness} runs on a \
         directory of an earlier cluster, correct that, and restart node {node}"
    )))
}

/// Stores the IDs of nodes that have none yet, or also returns the error of a full disk. The write continues if the
/// caller is cancelled.
async fn learn(
    mut directories: OwnedMutexGuard<Directories>,
    mut ids: DirectoryIds,
) -> io::Result<(OwnedMutexGuard<Directories>, Option<wal::Error>)> {
    ids.extend(&directories.known);
    if ids.len() == directories.known.len() {
        return Ok((directories, None));
    }
    host::blocking(move || {
        let mut data = Vec::new();
        encode(&ids, &mut data);
        let written = directories.file.write(&data).ok_or_else(|| io::Error::other("the node has stopped"))?;
        match written {
            Ok(()) => directories.known = ids,
            Err(full @ wal::Error::Full { .. }) => return Ok((directories, Some(full))),
            Err(error) => return Err(io::Error::other(error)),
        }
        Ok((directories, None))
    })
    .await
}

/// The number of other nodes' IDs in a handshake, whose size is limited. The latest members usually have the highest
/// numbers.
const SHARED_IDS: usize = 1_024;
