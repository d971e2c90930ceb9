//! A snapshot from the data directories of stopped nodes, for a cluster that has lost a quorum for good.

use super::backup::Safeguards;
use super::serve::{remembers_tls, shards_in};
use super::shards::{SalvageReport, Survivors};
use super::{Consensus, Node, ServeError, ServeOptions, Timer, backup};
use crate::drive::{self, Identity, Storage, Testimony};
use crate::wal;
use proofmark_core::{Core, Input, MemoryLog, Output, Time};
use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};

/// The result of [`salvage`].
#[derive(Debug)]
#[non_exhaustive]
pub struct Salvaged {
    /// The contents of the snapshot file.
    pub file: Vec<u8>,
    /// For a store with shards, the account of what the file may lack.
    pub report: Option<SalvageReport>,
    /// The directories that are copies, and may be old. They count for no majority.
    pub copies: Vec<PathBuf>,
    /// The directories that are known to lack data that their nodes once had. They count for no majority.
    pub outdated: Vec<PathBuf>,
}

/// The caller's knowledge of the directories that are copies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Copies {
    /// They may be old backups.
    #[default]
    MayBeOld,
    /// Each was made after its node had stopped for the last time.
    AreCurrent,
}

/// Returns the contents of a snapshot file with every entry in a node's log, committed or not. It lacks acknowledged
/// writes that had not reached this node. With Multi-Paxos, the log ends at its first gap.
///
/// Each path is the directory of a node, or has such directories with the names `node-ID`. They are only read. For a
/// store with shards, give all surviving nodes. The report then says what the file may lack.
///
/// # Errors
/// If a directory is in use, damaged or not that of a node, if the nodes are of different clusters, or if there are
/// several of a store without shards.
pub fn salvage(paths: &[PathBuf], copies: Copies) -> Result<Salvaged, ServeError> {
    let directories: Vec<_> = paths.iter().flat_map(|path| node_directories(path)).collect();
    let (first, others) = directories.split_first().ok_or(ServeError::Settings("no directory is given".to_owned()))?;
    let mut salvaged = Salvaged { file: Vec::new(), report: None, copies: Vec::new(), outdated: Vec::new() };
    let storage = open(first)?;
    let expected = storage.identity().clone();
    let Some(shards) = shards_in(&expected.protocol) else {
        if !others.is_empty() {
            return Err(ServeError::Settings(format!(
                "{} is of a store without shards, where each node has all keys; save one file from each node's \
                 directory, and restore the one with the highest revision",
                first.display()
            )));
        }
        salvaged.note_if_old(first, &storage, copies, &[]);
        return Ok(Salvaged { file: salvage_without_shards(storage, first)?, ..salvaged });
    };
    drop(storage);

    // Any directory may prove another outdated, so all are opened once before the first is decoded.
    let mut testimonies = Vec::new();
    for directory in &directories {
        let storage = open(directory)?;
        check_cluster((directory, storage.identity()), (first, &expected))?;
        testimonies.push(Testimony::of(&storage));
    }

    let (mut survivors, mut safeguards) = (Survivors::new(shards), Safeguards::default());
    for directory in &directories {
        let storage = open(directory)?;
        let identity = storage.identity().clone();
        safeguards = safeguards.with(safeguards_of(&storage));
        let may_be_old = salvaged.note_if_old(directory, &storage, copies, &testimonies);
        let added = survivors.add(&identity, storage.into_records()?, may_be_old);
        added.map_err(|problem| ServeError::Settings(format!("{}: {problem}", directory.display())))?;
    }
    let (file, report) = survivors.finish(safeguards).map_err(ServeError::Settings)?;
    Ok(Salvaged { file, report: Some(report), ..salvaged })
}

impl Salvaged {
    /// Lists a directory that may lack data of its node, and returns whether it is one.
    fn note_if_old(&mut self, directory: &Path, storage: &Storage, copies: Copies, peers: &[Testimony]) -> bool {
        let own = Testimony::of(storage);
        // Damage to the small file with a peer's proof must not keep the data from being saved.
        let is_outdated =
            matches!(storage.check_not_outdated(), Err(drive::Error::Copied { .. } | drive::Error::Outdated { .. }));
        if is_outdated || peers.iter().any(|peer| own.is_disproved_by(peer)) {
            self.outdated.push(directory.to_owned());
        } else if copies == Copies::MayBeOld && storage.check_original().is_err() {
            self.copies.push(directory.to_owned());
        } else {
            return false;
        }
        true
    }
}

/// Locks and reads the directory of a node without changing it.
fn open(directory: &Path) -> Result<Storage, ServeError> {
    let no_data = format!("{} is not the directory of a node (node-ID)", directory.display());
    if !has_log(directory).map_err(|error| ServeError::Settings(format!("{no_data}: {error}")))? {
        return Err(ServeError::Settings(format!("{no_data}: it has no log")));
    }
    Ok(Storage::read(directory, wal::Options::default())?)
}

/// Returns the directories `node-ID` in a path that have a log, or else the path itself.
fn node_directories(path: &Path) -> Vec<PathBuf> {
    let has_name = |child: &PathBuf| {
        let id = child.file_name().and_then(|name| name.to_str()?.strip_prefix("node-"));
        id.is_some_and(|id| id.parse::<u16>().is_ok())
    };
    // A directory that cannot be listed must be reported, not taken for an empty one.
    let may_have_log = |child: &PathBuf| has_log(child).unwrap_or(true);
    let children = path.read_dir().into_iter().flatten().flatten().map(|child| child.path());
    let mut nodes: Vec<_> = children.filter(has_name).filter(may_have_log).collect();
    nodes.sort();
    if nodes.is_empty() { vec![path.to_owned()] } else { nodes }
}

fn has_log(directory: &Path) -> std::io::Result<bool> {
    Ok(directory.read_dir()?.flatten().any(|file| file.path().extension().is_some_and(|extension| extension == "wal")))
}

/// Damage to the small files that record them must neither keep the data from being saved nor drop a safeguard.
fn safeguards_of(storage: &Storage) -> Safeguards {
    Safeguards { has_roles: storage.needs_roles().unwrap_or(true), has_tls: remembers_tls(storage).unwrap_or(true) }
}

fn check_cluster(one: (&Path, &Identity), other: (&Path, &Identity)) -> Result<(), ServeError> {
    if (one.1.cluster, &one.1.protocol) == (other.1.cluster, &other.1.protocol) {
        return Ok(());
    }
    let [one, other] = [one, other].map(|(directory, Identity { cluster, protocol, .. })| {
        format!("{} is of cluster {cluster} ({protocol})", directory.display())
    });
    Err(ServeError::Settings(format!("{one}, but {other}; give only the directories of one cluster")))
}

fn salvage_without_shards(storage: Storage, directory: &Path) -> Result<Vec<u8>, ServeError> {
    let options = ServeOptions::new(storage.identity().node, BTreeMap::new(), directory);
    let protocol = options.stored_protocol(storage.identity()).map_err(ServeError::Settings)?;
    (protocol.engine().salvage)(storage, &options)
}

/// In memory only, the node becomes a cluster of its own, elects itself, and so commits its whole log.
pub(super) fn salvage_on<L: Consensus>(storage: Storage, options: &ServeOptions) -> Result<Vec<u8>, ServeError> {
    let config = options.config::<L>(storage.identity());
    let safeguards = safeguards_of(&storage);
    let mut records = storage.into_records()?;
    records.extend(L::continue_alone(&config.server.log, &records));
    let (mut node, _) = Node::<L>::recover(&config, &records);
    let mut inputs = VecDeque::from([Input::Fired(Timer::Log(L::ELECTION))]);
    while let Some(input) = inputs.pop_front() {
        for output in node.step(Time::default(), input).release(&mut MemoryLog::new()).unwrap_or_default() {
            if let Output::Send { message, .. } = output {
                inputs.push_back(Input::Receive { from: options.id, message });
            }
        }
    }
    Ok(backup::encode(node.store(), safeguards))
}
