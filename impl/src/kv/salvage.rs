//! A snapshot from the data directory of a stopped node, for a cluster that has lost its quorum for good.

use super::serve::shards_in;
use super::{Consensus, Node, ServeError, ServeOptions, Timer, backup};
use crate::drive::{Opened, Storage};
use proofmark_core::{Core, Input, MemoryLog, Output, Time};
use std::collections::{BTreeMap, VecDeque};
use std::path::Path;

/// Returns the contents of a snapshot file with every entry in a node's log, committed or not. It lacks acknowledged
/// writes that had not reached this node. With Multi-Paxos, the log ends at its first gap.
///
/// # Errors
/// If the directory is in use, damaged, not that of a node, or that of a store with shards.
pub fn salvage(directory: &Path) -> Result<Vec<u8>, ServeError> {
    let no_data = || ServeError::Settings(format!("{} is not the directory of a node (node-ID)", directory.display()));
    // Opening another directory would create a log in it.
    let mut files = directory.read_dir().map_err(|_| no_data())?.flatten();
    files.find(|file| file.path().extension().is_some_and(|extension| extension == "wal")).ok_or_else(no_data)?;
    let Opened::Used(storage) = Storage::open(directory, crate::wal::Options::default())? else {
        return Err(no_data());
    };
    if shards_in(&storage.identity().protocol).is_some() {
        return Err(ServeError::Settings(format!(
            "{} has only some replicas of a store with shards, which make no consistent snapshot; start enough of the \
             nodes again, or restore an earlier snapshot",
            directory.display()
        )));
    }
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
