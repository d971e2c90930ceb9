//! The preparation of a new node's data directory.

use super::remembered::Remembered;
use super::{Boxed, ServeError, ServeOptions, Start, restore, sharded, shards_in};
use crate::drive::{Hello, Identity, Peer, Rejected, RoleUse, SideValue, Storage, Welcome, host};
use crate::kv::client::{probe, statuses};
use crate::kv::{Backup, ClientOptions, Consensus, Role};
use crate::wal::SideFile;
use proofmark_core::{NodeId, Part};
use std::collections::BTreeMap;
use std::io;
use tokio::time::timeout;

/// Prepares the data directory of a new node as [`ServeOptions::start`] says, and returns the node's identity.
///
/// Call this once for each node, when an operator asks for it. Never call it because [`serve`](super::serve) has found
/// no data: a wrong path or a missing volume would then found an empty cluster.
///
/// # Errors
/// If the directory has data, if the settings are wrong or do not fit the peers that are running, if the snapshot
/// lacks shards whose loss is not [accepted](Backup::accept_missing_shards), or if the disk fails.
/// Nothing is written before all checks have passed.
pub async fn initialize(options: ServeOptions) -> Result<Identity, ServeError> {
    boxed(options).await
}

/// Hides the type of the future, so that it is compiled once.
fn boxed(mut options: ServeOptions) -> Boxed<Result<Identity, ServeError>> {
    Box::pin(async move {
        options.validate().map_err(ServeError::Settings)?;
        Storage::check_unused(&options.directory, &options.wal)?;
        if let Start::Restore(backup) = &options.start {
            backup.check_whole().map_err(ServeError::Settings)?;
            if backup.safeguards.has_roles && options.role_use() == RoleUse::Absent {
                return Err(ServeError::Settings(SNAPSHOT_HAD_ROLES.to_owned()));
            }
            if backup.safeguards.has_tls && options.omits_tls() {
                return Err(ServeError::Settings(SNAPSHOT_HAD_TLS.to_owned()));
            }
        }
        options.check_first_start().await.and_then(|()| options.check_shards()).map_err(ServeError::Settings)?;

        let identity = options.first_identity();
        let backup = match std::mem::replace(&mut options.start, Start::New) {
            Start::Restore(backup) => Some(backup),
            Start::New | Start::Join(_) => None,
        };
        let create = if options.shards.is_some() { sharded::create } else { options.protocol().engine().create };
        host::blocking(move || create(&options, &identity, backup).map(|()| identity)).await
    })
}

/// Writes the directory of a node without shards.
pub(in crate::kv) fn create_on<L: Consensus>(
    options: &ServeOptions,
    identity: &Identity,
    backup: Option<Backup>,
) -> Result<(), ServeError> {
    let records = backup.map(|backup| restore::first_records::<L>(&options.config::<L>(identity), backup));
    write(options, identity, &records.transpose().map_err(ServeError::Settings)?.unwrap_or_default())
}

pub(super) fn write<R: Part>(options: &ServeOptions, identity: &Identity, records: &[R]) -> Result<(), ServeError> {
    let mut side_files = Vec::new();
    if options.role_use() == RoleUse::Given {
        side_files.push(SideValue::new(SideFile::Roles, &true));
    }
    if options.remembered() != Remembered::default() {
        side_files.push(SideValue::new(SideFile::Settings, &options.remembered()));
    }
    Ok(Storage::create_with(&options.directory, options.wal.clone(), identity, records, &side_files)?)
}

impl ServeOptions {
    /// Asks the peers whether the settings are wrong, or this node has lost its data, and with it its votes. A node
    /// that joins also learns the number of shards.
    ///
    /// The driver refuses a new directory at every handshake, but only if it knew the old one. This check also covers
    /// directories without an ID and removed members, and fails before the directory is written.
    async fn check_first_start(&mut self) -> Result<(), String> {
        let (id, mut peers) = (self.id, self.network.addresses.clone());
        peers.remove(&id);
        let options = ClientOptions { tls: self.network.tls.clone(), ..ClientOptions::default() };
        let handshakes = probe(peers.values(), &options, options.attempt_timeout);
        let answers = statuses(peers.clone(), &options, Some(self.cluster())).await;
        let welcomes: Vec<_> = handshakes.join_all().await.into_iter().flatten().collect();
        if let Start::Join(cluster) = self.start {
            let mut of_cluster = welcomes.iter().filter(|(_, welcome)| welcome.cluster == cluster);
            self.shards = self.shards.or_else(|| of_cluster.find_map(|(_, welcome)| shards_in(&welcome.protocol)));
        }
        self.check_protocols(welcomes)?;
        let mut errors = answers.values().filter_map(|answer| answer.as_ref().err());
        if answers.values().all(Result::is_err)
            && let Some(error) = errors.find(|error| error.kind() == io::ErrorKind::PermissionDenied)
        {
            return Err(format!("{error}; founders need the same peers and snapshot, and a new member must join"));
        }
        let mut views = answers.values().flatten().filter_map(|status| status.members.get(&id));
        if views.any(|member| member.has_started || member.role == Role::Removed) {
            return Err(format!(
                "the cluster already had a node {id}, but {} has no data; use that node's directory, or remove the \
                 member and add one with a new ID",
                self.directory.display()
            ));
        }
        peers.retain(|peer, _| answers[peer].is_ok());
        self.check_unknown_to(peers, &options).await
    }

    /// Fails if a peer of the same cluster would refuse the new directory. It knows the node's earlier one from their
    /// first handshake, and so before its status shows that the node has started.
    async fn check_unknown_to(&self, peers: BTreeMap<NodeId, String>, options: &ClientOptions) -> Result<(), String> {
        for (to, address) in peers {
            let own = self.network.addresses[&self.id].clone();
            let peer = Peer { from: self.id, to, address: own, incarnation: None };
            let hello = Hello::new(Some(self.cluster()), Some(peer)).with_protocol(&self.protocol_name());
            let answer = timeout(options.attempt_timeout, hello.probe(&address, options.tls.as_ref())).await;
            if let Ok(Err(error)) = answer
                && let Some(Rejected::OtherDirectory(_)) = error.get_ref().and_then(|cause| cause.downcast_ref())
            {
                return Err(format!("node {to} would refuse this node: {error}"));
            }
        }
        Ok(())
    }

    /// Fails if peers answer, and all of them run another protocol. One wrong peer must not keep this node out.
    fn check_protocols(&self, welcomes: Vec<(String, Welcome)>) -> Result<(), String> {
        let found: BTreeMap<_, _> =
            welcomes.into_iter().map(|(address, welcome)| (welcome.protocol, address)).collect();
        let own = self.protocol_name();
        let Some((other, address)) = found.first_key_value().filter(|_| !found.contains_key(&own)) else {
            return Ok(());
        };
        let shards = if shards_in(other).or(self.shards).is_some() { " and the same --shards" } else { "" };
        Err(format!(
            "the node at {address} runs {other}, but this one would run {own}; all members need the same protocol{shards}"
        ))
    }

    fn first_identity(&self) -> Identity {
        let founders =
            if matches!(self.start, Start::Join(_)) { BTreeMap::new() } else { self.network.addresses.clone() };
        Identity { cluster: self.cluster(), node: self.id, founders, protocol: self.protocol_name() }
    }
}

const SNAPSHOT_HAD_ROLES: &str = "the snapshot is of a cluster with roles, without which every certificate would have \
    all rights; give --roles, or turn them off with --roles-insecure";
const SNAPSHOT_HAD_TLS: &str = "the snapshot is of a cluster with TLS, without which anyone who can connect could read \
    its keys; give --cacert, --cert and --key, or turn TLS off with --insecure";
