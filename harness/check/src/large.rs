//! The search for state spaces that are larger than memory or than one machine. It finds exactly what
//! [`check`](crate::check()) finds, but judges no liveness property. See `docs/internals/search.md` for the design.
//!
//! Every process calls [`search`]. Each is a *worker*: it expands pieces of the frontier and owns some partitions of
//! the visited set. Process 0 is also the *coordinator*, which has the frontier, the counts and the findings.

mod budget;
mod checkpoint;
mod coordinator;
mod files;
mod frontier;
mod messages;
mod partition;
mod paths;
mod rebuild;
mod recheck;
mod runs;
mod width;
mod worker;

use crate::control::{Engine, Identity, Options, Watch};
use crate::identity::Key;
use crate::model::{AnyModel, Claims, OrderedModel};
use crate::results::Outcome;
use crate::search::{Merged, PARTITIONS, SearchState, in_any_order, symmetry};
use coordinator::Coordinator;
use proofmark_vocabulary::Describe;
use rebuild::MakeRebuilders;
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};
use worker::Worker;

/// The most processes of a search: each needs a partition of the visited set.
pub const MOST_PROCESSES: usize = PARTITIONS;

/// Options of a search in addition to [`Options`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Plan {
    /// The place for what does not fit into memory.
    pub disk: Disk,
    /// Least time between two checkpoints; by default 5 seconds.
    pub checkpoint_every: Duration,
    /// Names of what is searched, such as the model and its constants. A checkpoint and all processes must agree on
    /// them, and on the program, the properties, the symmetry and the width of fingerprints.
    pub identity: BTreeMap<String, String>,
    /// Bytes for the tables and buffers of this process; by default what [`Options::memory`] leaves.
    pub buffers: Option<u64>,
}

/// The use of a disk.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Disk {
    /// Everything stays in memory.
    Unused,
    /// Temporary files in this directory take what does not fit into memory.
    Spill(PathBuf),
    /// A new search spills into this directory and writes checkpoints there. It must not hold a checkpoint yet.
    Checkpoint(PathBuf),
    /// The search continues from the checkpoint in this directory, and writes further ones there.
    Resume(PathBuf),
}

/// The connections between the processes of a search.
pub trait Network {
    /// Returns the index of this process.
    fn rank(&self) -> usize;

    /// Returns the number of processes.
    fn size(&self) -> usize;

    /// Sends a message to each process, and waits for one from each. Both lists are in the order of the ranks.
    ///
    /// # Errors
    /// If a process is lost. The text names it.
    fn exchange(&mut self, messages: Vec<Vec<u8>>) -> Result<Vec<Vec<u8>>, String>;

    /// Returns the number of bytes that this process has sent to others.
    fn bytes_sent(&self) -> u64;
}

/// The network of a single process.
pub struct Alone;

/// The end of a search in one process.
#[derive(Clone, Debug)]
pub enum Part {
    /// Process 0 has the result.
    Coordinator(Box<Searched>),
    /// The other processes know only whether they have lost the search.
    Worker(Option<Failure>),
}

/// Result of a search.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Searched {
    /// Counts and findings. Its time includes that of the runs before a checkpoint. After a collision, the `Debug` text
    /// of states is part of their fingerprints.
    pub outcome: Outcome,
    /// The failure that ended the search, if one did. [`Outcome::cut`] then says `Interrupted`.
    pub failure: Option<Failure>,
    /// Memory, disk and network use.
    pub resources: Resources,
    /// Number of distinct states in the last checkpoint.
    pub saved_states: Option<u64>,
}

/// A failure that ends a search as *incomplete*.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Failure {
    /// A file cannot be written or read, as on a full disk.
    Disk(String),
    /// A process was lost.
    Network(String),
}

/// Resources that a search used, summed over its processes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Resources {
    /// Number of processes.
    pub processes: usize,
    /// Peak resident memory.
    pub peak_memory_bytes: u64,
    /// Peak size of all files.
    pub peak_disk_bytes: u64,
    /// Bytes sent between the processes.
    pub network_bytes: u64,
    /// Number of distinct states in the checkpoint that the search continued from.
    pub resumed_states: Option<u64>,
}

/// Searches like [`check`](crate::check()), with a disk or with other processes.
///
/// # Panics
/// If the model panics, as `check` does.
///
/// # Errors
/// If the options, the checkpoint or the other processes do not fit the model, and nothing was explored.
pub fn search<D: Describe>(
    model: &Arc<D>,
    selected: &dyn Fn(&str) -> bool,
    (options, plan): (&Options, &Plan),
    network: &mut dyn Network,
    watch: &dyn Watch,
) -> Result<Part, String> {
    search_as((model, &AnyModel::new(Arc::clone(model))), selected, (options, plan), network, watch)
}

/// Searches a model that is given with its type and without.
pub(crate) fn search_as<D: Describe>(
    (model, any): (&Arc<D>, &AnyModel),
    selected: &dyn Fn(&str) -> bool,
    (options, plan): (&Options, &Plan),
    network: &mut dyn Network,
    watch: &dyn Watch,
) -> Result<Part, String> {
    let rebuilders = |order, count| rebuild::rebuilders((model, order), selected, count);
    search_any((any, &rebuilders), selected, (options, plan), network, watch)
}

/// The part of [`search`] that is compiled once for all models.
fn search_any(
    (model, rebuilders): (&AnyModel, &MakeRebuilders<'_>),
    selected: &dyn Fn(&str) -> bool,
    (options, plan): (&Options, &Plan),
    network: &mut dyn Network,
    watch: &dyn Watch,
) -> Result<Part, String> {
    let claims = Claims::new(model, selected);
    refuse_unfit((model, &claims), options, network.size(), watch)?;
    let identity = checkpoint::identity(plan, &claims, options, network.size())?;
    let mut worker = Worker::new(rebuilders, (options, plan), identity, network, watch)?;
    if worker.rank() > 0 {
        return worker.serve().map(Part::Worker);
    }
    let coordinator = RefCell::new(Coordinator::new(worker, plan));
    let started = Instant::now();
    let outcome = loop {
        let key = if coordinator.borrow().has_collision() { Key::Text } else { Key::Hash };
        let ended = in_any_order(&|order, observed| {
            let search = SearchState::new(OrderedModel { any: model, order }, key, &claims, options, watch, started);
            coordinator.borrow_mut().search(search, observed)
        });
        match ended {
            Ok(Ok(outcome)) => break Ok(outcome),
            // This happens at most once: a search by text reports a collision in its outcome.
            Ok(Err(Merged::Certainly(collision))) => coordinator.borrow_mut().start_over(collision),
            Ok(Err(Merged::Perhaps(unsteady))) => unsteady.give_up(),
            Err(refused) => break Err(refused),
        }
    };
    coordinator.into_inner().end(outcome).map(|searched| Part::Coordinator(Box::new(searched)))
}

fn refuse_unfit(
    (model, claims): (&AnyModel, &Claims<AnyModel>),
    options: &Options,
    processes: usize,
    watch: &dyn Watch,
) -> Result<(), String> {
    claims.refuse_duplicate_names()?;
    if options.engine != Engine::Native {
        return Err("only the native engine can use a disk or several processes".to_owned());
    }
    if options.identity == Identity::Exact {
        return Err("an exact search keeps all states in the memory of one process".to_owned());
    }
    if processes > MOST_PROCESSES {
        return Err(format!("a search can have at most {MOST_PROCESSES} processes"));
    }
    if let Some(claim) = claims.list.iter().find(|claim| claim.formula.needs_graph()) {
        return Err(format!(
            "`{}` is a liveness property, which needs all steps in the memory of one process",
            claim.name
        ));
    }
    if !options.symmetry {
        return Ok(());
    }
    symmetry::refuse_unsound(model, claims)?;
    // A search of this size may be hopeless without the reduction, so the user decides.
    match symmetry::find_asymmetry(model, claims, watch) {
        Some(asymmetry) => Err(format!("{}\nleave out --symmetry", asymmetry.lines().join("\n"))),
        None => Ok(()),
    }
}

impl Default for Plan {
    fn default() -> Self {
        Self { disk: Disk::Unused, checkpoint_every: Duration::from_secs(5), identity: BTreeMap::new(), buffers: None }
    }
}

impl Disk {
    /// Returns the directory of the checkpoints, if there are any.
    pub fn checkpoints(&self) -> Option<&PathBuf> {
        match self {
            Disk::Checkpoint(directory) | Disk::Resume(directory) => Some(directory),
            Disk::Unused | Disk::Spill(_) => None,
        }
    }

    /// Returns [`Disk::Resume`] if the directory has a checkpoint, and [`Disk::Checkpoint`] if not.
    pub fn resume_or_start(directory: PathBuf) -> Self {
        if checkpoint::exists(&directory) { Disk::Resume(directory) } else { Disk::Checkpoint(directory) }
    }
}

impl std::fmt::Display for Failure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (Failure::Disk(text) | Failure::Network(text)) = self;
        f.write_str(text)
    }
}

impl Network for Alone {
    fn rank(&self) -> usize {
        0
    }

    fn size(&self) -> usize {
        1
    }

    fn exchange(&mut self, messages: Vec<Vec<u8>>) -> Result<Vec<Vec<u8>>, String> {
        Ok(messages)
    }

    fn bytes_sent(&self) -> u64 {
        0
    }
}
