//! Runs a system's concurrent code in many interleavings.
//!
//! A system provides cases, each with a few threads that use its code and a check of their history. The system also
//! chooses the explorer: loom for all interleavings, or shuttle for a sample of larger cases. Both are deterministic,
//! so a case meets the same histories in the same order in each run. Each case runs in a child process, since an
//! explorer may abort the process on a failure.
//!
//! A case reports a failure by panicking: through [`unexplained`], in an explorer, or in an assertion of its own. An
//! unknown message from the sources of loom or shuttle makes the case *incomplete*.

mod child;
mod limits;
mod origin;
mod runner;

pub use child::{run as run_here, undecided, unexplained};
pub use limits::limits;
#[doc(inline)]
pub use proofmark_base::panics::{ASSERTIONS, HISTORIES, LEAKS, NO_ABORT, NO_DEADLOCK, RACES};
pub(crate) use runner::verdict_name;
pub use runner::{CaseResult, CaseResults, HistoryError, RUN_CASE, RecordedHistory, Runner};

use crate::alignment::AlignedRun;
use foldhash::quality::FixedState;
use proofmark_base::lock;
use proofmark_check::internal::compact;
use proofmark_vocabulary::Profile;
use std::collections::{BTreeSet, HashSet};
use std::hash::{BuildHasher, Hash};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The concurrent code of a system, as cases.
pub trait Interleavings: Send + Sync {
    /// The cases, in the order in which they are run. A case's name is unlike every other's.
    fn cases(&self) -> Vec<Case>;

    /// The public functions of the concurrent code. Cases report their calls to [`Counter::called`], and the check of
    /// interleavings is *vacuous* unless each of these is called by some case.
    fn functions(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// The names of the cases that are likeliest to notice a mutant: they are run before the others.
    fn first(&self, mutant: &str) -> &'static [&'static str] {
        let _ = mutant;
        &[]
    }

    /// Runs a case in this process, optionally with the bug of a mutant. A failure is reported by a panic on any
    /// thread. Each interleaving and each history must be reported to `count`.
    ///
    /// # Errors
    /// The reason why the case did not finish, as a clause, if the explorer returns at a limit.
    fn explore(&self, case: &str, mutant: Option<&str>, count: &Counter) -> Result<(), String>;

    /// Aligns a history of a case with the model. `history` is in the form that [`Counter::watch`] reads.
    ///
    /// # Errors
    /// If the history cannot be aligned.
    fn beside(&self, case: &str, history: &serde_json::Value) -> Result<AlignedRun, String> {
        let _ = history;
        Err(format!("{case} does not record histories"))
    }
}

/// Selects one history of a case for display.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HistorySelector {
    /// The history of the failing interleaving, or the first history if none fails.
    Wrong,
    /// The distinct history with this number, counted from 1.
    Number(u64),
}

impl HistorySelector {
    /// Returns the argument for the child process.
    fn argument(self) -> String {
        match self {
            HistorySelector::Wrong => format!("{HISTORY}{WRONG}"),
            HistorySelector::Number(number) => format!("{HISTORY}{number}"),
        }
    }

    /// Parses the argument of a child process.
    pub fn of_argument(argument: &str) -> Option<Self> {
        match argument.strip_prefix(HISTORY)? {
            WRONG => Some(HistorySelector::Wrong),
            number => number.parse().ok().filter(|number| *number > 0).map(HistorySelector::Number),
        }
    }

    /// Returns the number of the history to keep.
    const fn number(self) -> u64 {
        match self {
            HistorySelector::Wrong => 1,
            HistorySelector::Number(number) => number,
        }
    }
}

/// A test case: a few threads that use the code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Case {
    /// The name: letters, digits, `-` and `_`.
    pub name: &'static str,
    /// Description in one sentence.
    pub about: &'static str,
    /// Number of threads, including the one that starts the others.
    pub threads: usize,
    /// The explorer that chooses the interleavings.
    pub explorer: Explorer,
    /// The smallest profile of `verify` that runs the case.
    pub profile: Profile,
    /// Recorded number of interleavings in an exhaustive exploration of correct code, if any.
    pub recorded: Option<u64>,
    /// Time after which the case is stopped and reported as *incomplete*.
    pub limit: Duration,
}

/// A method of choosing interleavings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Explorer {
    /// All interleavings, explored by loom.
    Loom {
        /// Maximum number of preemptions; `None` for no limit.
        preemptions: Option<usize>,
    },
    /// Random interleavings, chosen by shuttle.
    Shuttle {
        /// Number of interleavings.
        schedules: u64,
    },
}

impl Explorer {
    /// The name.
    pub const fn name(self) -> &'static str {
        match self {
            Explorer::Loom { .. } => "loom",
            Explorer::Shuttle { .. } => "shuttle",
        }
    }

    /// Returns the bound on preemptions, if there is one.
    pub const fn preemptions(self) -> Option<usize> {
        match self {
            Explorer::Loom { preemptions } => preemptions,
            Explorer::Shuttle { .. } => None,
        }
    }
}

/// The cases of a profile in the order in which they are run: those first that are likeliest to notice a mutant.
pub fn cases(interleavings: &dyn Interleavings, profile: Profile, mutant: Option<&str>) -> Vec<Case> {
    let mut cases: Vec<_> = interleavings.cases().into_iter().filter(|case| case.profile <= profile).collect();
    let first = mutant.map_or(&[][..], |mutant| interleavings.first(mutant));
    compact::sort_by_key(&mut cases, |case| first.iter().position(|name| *name == case.name).unwrap_or(first.len()));
    cases
}

/// Counts the interleavings and histories of a running case. Clones share their counts. It uses the standard library's
/// primitives, so explorers do not see it.
#[derive(Clone, Default)]
pub struct Counter(Arc<Counts>);

#[derive(Default)]
struct Counts {
    interleavings: AtomicU64,
    histories: Mutex<HashSet<[u64; 2]>>,
    /// The public functions that were called.
    called: Mutex<BTreeSet<String>>,
    /// The selected history, and the callback that receives it.
    wanted: Option<(HistorySelector, OnHistory)>,
    /// Reads the history of the interleaving that runs, as far as it has come.
    now: Mutex<Option<Reader>>,
}

/// Reads a history.
type Reader = Box<dyn Fn() -> serde_json::Value + Send>;
/// Receives a history.
type OnHistory = Box<dyn Fn(serde_json::Value) + Send + Sync>;

impl Counter {
    /// Returns a counter that passes the selected history to `on_history`. If the failing history is selected, it
    /// passes the first one.
    fn selecting(wanted: HistorySelector, on_history: impl Fn(serde_json::Value) + Send + Sync + 'static) -> Self {
        Self(Arc::new(Counts { wanted: Some((wanted, Box::new(on_history))), ..Counts::default() }))
    }

    /// Registers a function that returns the history of the new interleaving so far, in the form that
    /// [`Interleavings::beside`] takes. Any thread may call it at any time.
    pub fn watch(&self, history: impl Fn() -> serde_json::Value + Send + 'static) {
        if self.0.wanted.is_some() {
            *lock(&self.0.now) = Some(Box::new(history));
        }
    }

    /// The history of the interleaving that runs, if it can be read.
    fn now(&self) -> Option<serde_json::Value> {
        lock(&self.0.now).as_ref().map(|read| read())
    }

    /// An interleaving begins.
    pub fn interleaving(&self) {
        self.0.interleavings.fetch_add(1, Ordering::Relaxed);
    }

    /// Records a history, and returns whether it is new. Only new ones need to be checked. Histories are identified by
    /// 128 bits of their hash, so their `Hash` must cover everything that the check reads.
    pub fn history(&self, history: &impl Hash) -> bool {
        let print = SEEDS.map(|seed| FixedState::with_seed(seed).hash_one(history));
        let mut histories = lock(&self.0.histories);
        let is_new = histories.insert(print);
        if is_new
            && let Some((wanted, on_history)) = &self.0.wanted
            && wanted.number() == histories.len() as u64
            && let Some(history) = self.now()
        {
            on_history(history);
        }
        is_new
    }

    /// Records that the case calls one of [`Interleavings::functions`].
    pub fn called(&self, function: &str) {
        let mut called = lock(&self.0.called);
        if !called.contains(function) {
            called.insert(function.to_owned());
        }
    }

    /// Returns the number of interleavings that have begun.
    pub fn interleavings(&self) -> u64 {
        self.0.interleavings.load(Ordering::Relaxed)
    }

    /// Returns the number of distinct histories.
    pub fn histories(&self) -> u64 {
        lock(&self.0.histories).len() as u64
    }
}

const HISTORY: &str = "--history=";
const WRONG: &str = "wrong";
/// The first digits of pi and of e, in hexadecimal.
const SEEDS: [u64; 2] = [0x243f_6a88_85a3_08d3, 0xb7e1_5162_8aed_2a6a];
