//! A snapshot from the data directory of a stopped node, for a cluster that has lost its quorum for good.

use super::{RaftNode, ServeError, ServeOptions, Timer, backup};
use crate::drive::{Opened, Storage};
use crate::raft::{self, Membership, replace_lost_quorum};
use proofmark_core::{Core, Input, MemoryLog, Output, Time};
use std::collections::{BTreeMap, VecDeque};
use std::path::Path;

/// Returns the contents of a snapshot file with every entry in a node's log, committed or not. It lacks acknowledged
/// writes that had not reached this node.
///
/// # Errors
/// If the directory is in use, damaged, or not that of a node.
pub fn salvage(directory: &Path) -> Result<Vec<u8>, ServeError> {
    let no_data = || ServeError::Settings(format!("{} is not the directory of a node (node-ID)", directory.display()));
    // Opening another directory would create a log in it.
    let mut files = directory.read_dir().map_err(|_| no_data())?.flatten();
    files.find(|file| file.path().extension().is_some_and(|extension| extension == "wal")).ok_or_else(no_data)?;
    let Opened::Used(storage) = Storage::open(directory, crate::wal::Options::default())? else {
        return Err(no_data());
    };

    // In memory only, the node becomes a cluster of its own, elects itself, and so commits its whole log.
    let id = storage.identity().node;
    let config = ServeOptions::new(id, BTreeMap::new(), directory).config(storage.identity());
    let mut records = storage.into_records();
    records.extend(replace_lost_quorum(&config.server.log, &records, Membership::new([id], [])));
    let (mut node, _) = RaftNode::recover(&config, &records);
    let mut inputs = VecDeque::from([Input::Fired(Timer::Log(raft::Timer::Election))]);
    while let Some(input) = inputs.pop_front() {
        for output in node.step(Time::default(), input).release(&mut MemoryLog::new()).unwrap_or_default() {
            if let Output::Send { message, .. } = output {
                inputs.push_back(Input::Receive { from: id, message });
            }
        }
    }
    Ok(backup::encode(node.store()))
}
