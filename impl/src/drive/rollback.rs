//! Stops a node whose directory has gone back in time, as after the restore of a disk image.
//!
//! Each start of a node is a *run* with a random ID, which is durable before any peer sees it. Each message to a peer
//! carries the end of the sender's synced frames. So a peer that has counted a vote or an acknowledgement has a
//! [`Sighting`] that covers it. Peers store their sightings in the background, and pass them on.
//!
//! A directory knows its own runs, and where each one has ended. A crash loses nothing that was synced, so every
//! sighting is part of that history. If one is not, the directory is *outdated*, and later writes cannot hide that.
//!
//! Only the node itself can compare, since whatever it tells a peer about its present state is stale on arrival. The
//! two ends of a connection exchange their sightings, and both compare before the first message.

mod exchange;

pub(super) use exchange::Witness;

use super::wire::{encode, invalid};
use super::{Error, Storage, host};
use crate::wal::{self, Progress, SideFile, SideWriter, Synced, Wal};
use parking_lot::Mutex;
use proofmark_core::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::Notify;

/// A node's own history, and its sightings of its peers.
pub(super) struct RollbackGuard {
    node: NodeId,
    path: PathBuf,
    /// The ID of the node's directory, once that is durable.
    pub(super) directory: OnceLock<u64>,
    synced: Synced,
    state: Mutex<History>,
    writer: Arc<tokio::sync::Mutex<Writer>>,
    store_soon: Notify,
    found_outdated: Notify,
}

/// A state that a node's directory has reached durably.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Sighting {
    /// The ID of the directory. A second directory under the same node ID must not discredit the first.
    directory: u64,
    /// The number of earlier runs.
    run: u64,
    run_id: u64,
    synced: Progress,
}

/// The sightings that a node passes on.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Sightings {
    /// The sender's present state. It is sent only once the sender has passed the receiver's sightings.
    own: Option<Sighting>,
    others: Vec<(NodeId, Sighting)>,
}

/// The contents of `progress.wal`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct History {
    /// The number of runs before those in `runs`.
    forgotten_runs: u64,
    /// Invariant: all of them are durable. The last is the current one.
    runs: VecDeque<Run>,
    /// The latest state of each peer that has connected to this node.
    seen: BTreeMap<NodeId, Sighting>,
    /// The latest state that other nodes have reported. It is kept apart from `seen`, since an outdated node may have
    /// come further with peers that did not know better.
    reported: BTreeMap<NodeId, Sighting>,
    /// The peer that has proved this directory outdated.
    witness: Option<NodeId>,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Run {
    id: u64,
    /// The end of the log at the start of this run, and so at the end of the one before.
    start: Progress,
}

struct Writer {
    file: SideWriter,
    stored: History,
}

impl RollbackGuard {
    /// Begins a run, or continues the last one if the disk is full.
    pub(super) fn start(storage: &Storage, wal: &Wal, stored: History) -> Result<Self, Error> {
        let (node, path, synced) = (storage.identity.node, storage.directory.clone(), wal.synced());
        let mut state = stored.clone();
        state.begin(Run { id: wal.random(), start: synced.get() });
        let mut writer = Writer { file: wal.side_writer(SideFile::Progress), stored };
        writer.write(state)?;
        Ok(Self {
            node,
            path,
            directory: OnceLock::new(),
            synced,
            state: Mutex::new(writer.stored.clone()),
            writer: Arc::new(writer.into()),
            store_soon: Notify::new(),
            found_outdated: Notify::new(),
        })
    }

    pub(super) fn synced(&self) -> Progress {
        self.synced.get()
    }

    /// Returns the sightings for a peer, without the node's own state.
    fn sightings(&self, peer: NodeId) -> Sightings {
        let state = self.state.lock();
        let mut others = Vec::new();
        for sightings in [&state.seen, &state.reported] {
            let of_others = sightings.iter().rev().filter(|(node, _)| **node != peer).take(SHARED_NODES);
            others.extend(of_others.chain(sightings.get_key_value(&peer)).map(|(node, sighting)| (*node, *sighting)));
        }
        Sightings { own: None, others }
    }

    /// Returns the sightings for a peer whose own ones the node has passed, with its present state.
    pub(super) fn sightings_and_own(&self, peer: NodeId) -> Sightings {
        let sightings = self.sightings(peer);
        let state = self.state.lock();
        let own = self.directory.get().zip(state.runs.back()).map(|(&directory, current)| Sighting {
            directory,
            run: state.forgotten_runs + state.runs.len() as u64 - 1,
            run_id: current.id,
            synced: self.synced(),
        });
        Sightings { own, ..sightings }
    }

    /// Takes the sightings of a peer, and returns its state if it has sent that. Fails if this node is outdated.
    fn take(&self, peer: NodeId, Sightings { own, others }: Sightings) -> io::Result<Option<Sighting>> {
        let mut state = self.state.lock();
        for (node, sighting) in others {
            if node != self.node {
                keep_latest(&mut state.reported, node, sighting);
            } else if self.directory.get() == Some(&sighting.directory) && !state.includes(sighting, self.synced()) {
                state.witness.get_or_insert(peer);
                self.found_outdated.notify_one();
            }
        }
        if let Some(witness) = state.witness {
            return Err(invalid(self.error(witness).to_string()));
        }

        if let Some(own) = own {
            if state.seen.get(&peer).is_none_or(|known| known.run < own.run) {
                self.store_soon();
            }
            keep_latest(&mut state.seen, peer, own);
        }
        Ok(own)
    }

    /// Notes that a peer has synced more, in the run in which it has connected.
    fn advance(&self, peer: NodeId, sighting: &mut Sighting, synced: Progress) {
        if synced > sighting.synced {
            sighting.synced = synced;
            keep_latest(&mut self.state.lock().seen, peer, *sighting);
        }
    }

    /// Completes when a peer has proved the directory outdated.
    pub(super) async fn outdated(&self) -> Error {
        loop {
            if let Some(witness) = self.state.lock().witness {
                return self.error(witness);
            }
            self.found_outdated.notified().await;
        }
    }

    fn store_soon(&self) {
        self.store_soon.notify_one();
    }

    /// Stores the sightings at intervals, and earlier on request.
    pub(super) async fn keep_storing(self: Arc<Self>) {
        loop {
            let _ = tokio::time::timeout(STORE_INTERVAL, self.store_soon.notified()).await;
            self.store().await;
            // Connections that keep failing must not keep the disk busy.
            tokio::time::sleep(STORE_PAUSE).await;
        }
    }

    /// Writes the state if it has changed. The write continues if the caller is cancelled.
    pub(super) async fn store(&self) {
        let mut writer = self.writer.clone().lock_owned().await;
        let state = self.state.lock().clone();
        if state != writer.stored {
            // An error poisons the log, so the disk's thread reports it.
            let _ = host::blocking(move || writer.write(state)).await;
        }
    }

    fn error(&self, witness: NodeId) -> Error {
        Error::Outdated { directory: self.path.clone(), node: self.node, witness }
    }
}

impl History {
    /// Reads the history of a directory. Fails if a peer has proved that outdated.
    pub(super) fn read(storage: &Storage) -> Result<Self, Error> {
        let history: Self = storage.read_side_file(SideFile::Progress)?.unwrap_or_default();
        let Some(witness) = history.witness else { return Ok(history) };
        Err(Error::Outdated { directory: storage.directory.clone(), node: storage.identity.node, witness })
    }

    /// Returns the states in which a peer's directory has been seen.
    #[cfg(feature = "kv")]
    pub(super) fn sightings_of(&self, peer: NodeId, directory: u64) -> impl Iterator<Item = Sighting> {
        let sightings = [self.seen.get(&peer), self.reported.get(&peer)].into_iter().flatten().copied();
        sightings.filter(move |sighting| sighting.directory == directory)
    }

    fn begin(&mut self, run: Run) {
        self.runs.push_back(run);
        if self.runs.len() > KEPT_RUNS {
            self.runs.pop_front();
            self.forgotten_runs += 1;
        }
    }

    /// Returns whether a sighting is part of the directory's history, which has reached `synced` by now.
    pub(super) fn includes(&self, sighting: Sighting, synced: Progress) -> bool {
        let Some(index) = sighting.run.checked_sub(self.forgotten_runs) else {
            return self.runs.front().is_some_and(|oldest| sighting.synced <= oldest.start);
        };
        let mut runs = self.runs.iter().skip(usize::try_from(index).unwrap_or(usize::MAX));
        runs.next().is_some_and(|run| run.id == sighting.run_id)
            && sighting.synced <= runs.next().map_or(synced, |next| next.start)
    }
}

impl Writer {
    /// Replaces the file, unless the disk is full or the log is closed.
    fn write(&mut self, state: History) -> Result<(), wal::Error> {
        let mut data = Vec::new();
        encode(&state, &mut data);
        if self.file.write_if_possible(&data)? {
            self.stored = state;
        }
        Ok(())
    }
}

fn keep_latest(sightings: &mut BTreeMap<NodeId, Sighting>, node: NodeId, new: Sighting) {
    let known = sightings.entry(node).or_insert(new);
    if new.directory == known.directory && (new.run, new.synced) > (known.run, known.synced) {
        *known = new;
    }
}

/// The first version of the protocol in which peers exchange sightings.
pub(super) const SIGHTINGS_VERSION: u16 = 5;
/// The number of other nodes whose sightings are passed on. The latest members usually have the highest numbers.
const SHARED_NODES: usize = 256;
/// The number of runs that a directory remembers. For earlier ones it compares only the end of the log.
const KEPT_RUNS: usize = 256;
const STORE_INTERVAL: Duration = Duration::from_secs(5);
const STORE_PAUSE: Duration = Duration::from_millis(200);
