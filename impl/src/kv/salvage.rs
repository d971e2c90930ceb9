//! A snapshot from the data directories of stopped nodes, for a cluster that has lost a quorum for good.

mod read_only;

use super::serve::shards_in;
use super::shards::{SalvageReport, Survivors};
use super::{Consensus, Node, ServeError, ServeOptions, Timer, backup};
use crate::drive::{Identity, Storage};
use crate::wal;
use proofmark_core::{Core, Input, MemoryLog, Output, Time};
use read_only::ReadOnly;
use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Returns the contents of a snapshot file with every entry in a node's log, committed or not. It lacks acknowledged
/// writes that had not reached this node. With Multi-Paxos, the log ends at its first gap.
///
/// Each path is the directory of a node, or has such directories with the names `node-ID`. They are only read. For a
/// store with shards, give all surviving nodes. The report then says what the file may lack.
///
/// # Errors
/// If a directory is in use, damaged or not that of a node, if the nodes are of different clusters, or if there are
/// several of a store without shards.
pub fn salvage(paths: &[PathBuf]) -> Result<(Vec<u8>, Option<SalvageReport>), ServeError> {
    let directories: Vec<_> = paths.iter().flat_map(|path| node_directories(path)).collect();
    let (first, others) = directories.split_first().ok_or(ServeError::Settings("no directory is given".to_owned()))?;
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
        return Ok((salvage_without_shards(storage, first)?, None));
    };
    let mut survivors = Survivors::new(shards);
    let mut add = |storage: Storage, directory: &Path| {
        let identity = storage.identity().clone();
        check_cluster((directory, &identity), (first, &expected))?;
        let added = survivors.add(&identity, storage.into_records()?);
        added.map_err(|problem| ServeError::Settings(format!("{}: {problem}", directory.display())))
    };
    add(storage, first)?;
    for directory in others {
        add(open(directory)?, directory)?;
    }
    let (file, report) = survivors.finish().map_err(ServeError::Settings)?;
    Ok((file, Some(report)))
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

/// Locks and reads the directory of a node, without changing it.
fn open(directory: &Path) -> Result<Storage, ServeError> {
    let no_data = format!("{} is not the directory of a node (node-ID)", directory.display());
    if !has_log(directory).map_err(|error| ServeError::Settings(format!("{no_data}: {error}")))? {
        return Err(ServeError::Settings(format!("{no_data}: it has no log")));
    }
    Ok(Storage::open(directory, wal::Options { file_system: Arc::new(ReadOnly), ..wal::Options::default() })?)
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
    Ok(backup::encode(node.store()))
}
