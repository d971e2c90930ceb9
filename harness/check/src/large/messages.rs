//! Messages between the coordinator and the workers, and among the workers.

use super::Resources;
use super::files::FileRecord;
use super::paths::PathPiece;
use crate::identity::Print;
use crate::model::{Findings, Order};
use crate::paths::Paths;
use crate::search::PieceReport;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A command of the coordinator. All workers get one of the same kind, and each answers with a [`Reply`].
#[derive(Clone, Serialize, Deserialize)]
pub(super) enum Command {
    /// Begin a search with these runs, by partition. With `is_new`, there must be no checkpoint yet.
    Start { identity: Identity, method: Method, runs: RunRecords, is_new: bool },
    /// Add the fingerprints of the initial states.
    Insert(Vec<Print>),
    /// Judge the states of the pieces. With `has_steps`, also send their successors to the partitions. `workers` has
    /// the worker of each piece of the round, in the order of the search.
    Expand { pieces: Vec<PathPiece>, workers: Vec<u8>, findings: Findings, has_steps: bool, level: Level },
    /// Find out which tentative states are new.
    Confirm,
    /// Return the new states of this number of pieces, the oldest first.
    Collect(usize),
    /// Make the visited set durable.
    Save { is_finished: bool },
    /// Delete the files that the last checkpoint does not name.
    Prune,
    /// Return the resources and the counts of refinements.
    Count,
    /// Leave the search. With the error, if it was refused.
    End(Option<String>),
}

/// The way in which all workers search.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Method {
    pub(super) order: Order,
    /// Whether a state's `Debug` text is part of its fingerprint.
    pub(super) by_text: bool,
    /// Whether a sample of the states is compared with `==`.
    pub(super) compares: bool,
}

/// The level that is being expanded.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Level {
    pub(super) depth: u64,
    /// Number of states that wait to be expanded.
    pub(super) width: u64,
}

/// The answer to a command. Fields that the command does not ask for are empty.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Reply {
    /// The reason why the command failed.
    pub(super) halt: Option<Halt>,
    /// Whether the user has interrupted this process.
    pub(super) is_interrupted: bool,
    /// For `Expand`: a report for each piece.
    pub(super) reports: Vec<PieceReport>,
    /// For `Expand`: the paths to the states that the reports name.
    pub(super) paths: Paths,
    /// For `Expand`: the worker's load.
    pub(super) load: Load,
    /// For `Collect`: the new states of each piece.
    pub(super) found: Vec<Vec<PathPiece>>,
    /// For `Save`: the files of the worker's partitions.
    pub(super) runs: RunRecords,
    /// The actions that refinements have witnessed, in answer to `Count`.
    pub(super) witnessed: Witnessed,
    /// The resources that were used, in answer to `Count`.
    pub(super) resources: Resources,
}

/// The load of a worker after a round.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub(super) struct Load {
    /// Number of tentative states of this round.
    pub(super) tentative: u64,
    /// Whether the tentative states fill their part of the memory.
    pub(super) is_full: bool,
    /// Whether a checkpoint would free a good part of the disk.
    pub(super) has_garbage: bool,
    /// The size of the round in percent of its part of the memory.
    pub(super) round_percent: u64,
}

/// A reason to end the search.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Halt {
    /// The memory limit is reached.
    Memory,
    /// A file cannot be used. At the start also: the worker does not fit the search.
    Disk(String),
    /// A process is lost.
    Network(String),
}

/// The names and values that the result of a search depends on.
pub(super) type Identity = BTreeMap<String, String>;

/// The files of the visited set, by partition.
pub(super) type RunRecords = BTreeMap<usize, Vec<FileRecord>>;

/// For each claim, the number of steps that each kind of the specification's actions explains.
pub(super) type Witnessed = Vec<BTreeMap<String, u64>>;

/// A list of bits.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Bits {
    len: usize,
    #[serde(with = "serde_bytes")]
    bytes: Vec<u8>,
}

impl Bits {
    /// Appends zeros, and returns the index of the first.
    pub(super) fn extend(&mut self, count: usize) -> usize {
        self.len += count;
        self.bytes.resize(self.len.div_ceil(8), 0);
        self.len - count
    }

    #[inline]
    pub(super) fn set(&mut self, at: usize) {
        self.bytes[at / 8] |= 1 << (at % 8);
    }

    /// Returns a bit. Those beyond the end are zero, as in the answer of a partition that has failed.
    #[inline]
    pub(super) fn get(&self, at: usize) -> bool {
        self.bytes.get(at / 8).is_some_and(|byte| byte >> (at % 8) & 1 == 1)
    }
}

impl From<String> for Halt {
    fn from(error: String) -> Self {
        Halt::Disk(error)
    }
}

pub(super) fn encode(message: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(message).expect("all lists of a message have a known length")
}

pub(super) fn decode<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Result<T, Halt> {
    postcard::from_bytes(bytes)
        .map_err(|_| Halt::Network("a message is not valid; run the same program on all hosts".to_owned()))
}
